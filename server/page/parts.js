// What a person changes in the editor: one part for each value, counter, flag or set, and for a record one for each of
// its fields. Each part has
//
//   element     what is shown
//   changes()   the operations that it asks for, none if nothing was changed. Throws where that cannot be written
//   touched()   whether a person has changed something
//   follow(now, who)   takes what is there now, undefined for nothing. What a person has begun stays. Where saving
//                      would replace what came meanwhile, the part shows an element `.news` until the person has chosen
import {keep, make, say} from "./elements.js";
import {expecting, operation, preview, same, valuePart} from "./value.js";
import {json, name, parseExactly} from "./wording.js";

const members_max = 200; // of a set, that are shown to be taken out
const fieldOf = (map, field) => map && Object.hasOwn(map, field) ? map[field] : undefined;

function flagPart(label, place, value) {
    let base = value;
    let isChosen = false; // the box then stays as it is, whatever others write
    const box = make("input", {type: "checkbox", checked: value, onchange: () => isChosen = touched()});
    const touched = () => box.checked !== (base ?? false);
    return {
        element: make("label", {className: "choice"}, box, " on"), touched,
        changes: () => touched() ? [{...operation(place, "set"), value: box.checked}] : [],
        follow(now) {
            if (!isChosen) box.checked = now ?? false;
            base = now;
        },
    };
}

// Others may count at the same time, so a person says how much to add.
function counterPart(label, place, value) {
    const now = make("b", {}, json(value));
    const input = make("input", {inputMode: "numeric", ariaLabel: `${label}: add`, placeholder: "0", size: 8});
    const sum = make("span", {className: "quiet"});
    const amount = () => {
        const text = input.value.trim().replace("−", "-");
        if (!/^[+-]?\d*$/.test(text)) throw new Error(`${json(input.value)} is no whole number.`);
        return BigInt(text.replace(/^\+/, "").replace(/^-?$/, "0"));
    };
    function showSum() {
        try {
            say(sum, amount() === 0n ? "" : ` makes ${BigInt(now.textContent) + amount()}`);
        } catch {
            say(sum, "");
        }
    }
    input.oninput = showSum;
    return {
        element: make("label", {className: "choice"}, now, " and add ", input, sum),
        touched: () => input.value.trim() !== "",
        changes: () => amount() === 0n ? [] : [{...operation(place, "incr"), by: parseExactly(String(amount()))}],
        follow(value) {
            say(now, json(value ?? 0));
            showSum();
        },
    };
}

// Others may add and take out other members at the same time: both hold.
function setPart(label, place, value, type) {
    const grows = type.startsWith("grow_set");
    const list = make("ul", {className: "members"});
    const input = make("input", {ariaLabel: `${label}: add`, placeholder: "Add one", autocomplete: "off",
        autocapitalize: "off", spellcheck: false});
    const more = make("p", {className: "quiet"});
    const fresh = []; // that a person added
    const unwanted = new Set(); // that a person took out, also if others remove and add them meanwhile
    let base = value ?? [];
    const isText = /<string>/.test(type);
    const written = text => {
        if (isText) return text;
        try {
            return parseExactly(text);
        } catch {
            if (type.includes("<")) throw new Error(`${json(text)} does not fit into a ${type}.`);
            return text;
        }
    };
    const shown = () => new Map([...list.children].map(item => [item.member, item.querySelector("input")]));
    function newItem(one) {
        const text = json(one);
        const box = make("input", {type: "checkbox", checked: !unwanted.has(text), disabled: grows});
        box.onchange = () => box.checked ? unwanted.delete(text) : unwanted.add(text);
        return Object.assign(make("li", {}, make("label", {className: "choice"}, box, " ",
            make("bdi", {}, typeof one === "string" ? name(one) : text))), {member: text, content: one});
    }
    function show() {
        const all = [...base.slice(0, members_max), ...fresh.filter(one => !base.some(other => same(one, other)))];
        keep(list, all, one => json(one), newItem, () => {});
        const left = base.length - members_max;
        say(more, left > 0 ? `and ${left} more, which the command weft takes out` : "");
    }
    function add() {
        if (input.value === "") return;
        const one = written(input.value);
        const there = shown().get(json(one));
        unwanted.delete(json(one));
        if (there) there.checked = true;
        else fresh.push(one);
        input.value = "";
        show();
    }
    const button = make("button", {type: "button"}, "Add");
    const problem = make("span", {className: "problem", role: "alert"});
    const tryToAdd = () => {
        try {
            say(problem, "");
            add();
        } catch (error) {
            say(problem, error.message);
        }
    };
    button.onclick = tryToAdd;
    input.onkeydown = event => {
        if (event.key !== "Enter" || input.value === "") return;
        event.preventDefault();
        tryToAdd();
    };
    show();
    const isThere = one => base.some(other => same(one, other));
    const changed = wanted => [...list.children]
        .filter(item => item.querySelector("input").checked === wanted && isThere(item.content) !== wanted)
        .map(item => item.content);
    return {
        element: make("div", {}, list, more, make("p", {className: "value-field"}, input, button), problem),
        touched: () => input.value !== "" || changed(true).length + changed(false).length > 0,
        changes() {
            add();
            return [["add", changed(true)], ["remove", changed(false)]].filter(([, members]) => members.length > 0)
                .map(([what, members]) => ({...operation(place, what), members}));
        },
        follow(now) {
            base = now ?? [];
            show();
        },
    };
}

// A field that is not in `map` yet.
function newField(key, path, map) {
    const input = make("input", {ariaLabel: "Name of the new field", placeholder: "New field", autocomplete: "off",
        autocapitalize: "off", spellcheck: false});
    const value = valuePart("Value of the new field", {}, "");
    return {
        element: make("div", {className: "field"}, input, value.element),
        touched: () => input.value !== "" || value.touched(),
        changes() {
            if (input.value === "" && !value.touched()) return [];
            if (input.value === "") throw new Error("The new field needs a name.");
            const there = fieldOf(map, input.value);
            if (there !== undefined)
                throw new Error(`The field ${name(input.value)} exists already, and holds ${preview(there)}.`);
            const place = {key, field: [...path, input.value]};
            const [, {value: wanted} = {value: ""}] = value.changes();
            return [expecting(place), {...operation(place, "put"), value: wanted}];
        },
        follow(now) {
            map = now;
        },
    };
}

// A record, or a map in it. `fields` say of which type each is; `value` is what they hold.
function mapPart(key, path, value, fields) {
    const names = fields.map(one => one.field);
    const isPlace = field => path.length === 0 && field === "_place"; // in a tree of records, which only a move writes
    const parts = fields.filter((one, at) => names.indexOf(one.field) === at && !isPlace(one.field)).map(one => {
        const part = partOf(key, [...path, one.field], fieldOf(value, one.field), one);
        const follow = (now, who) => part.follow(fieldOf(now, one.field), who);
        return {...part, follow, element: make("div", {className: "field"},
            make("bdi", {}, name(one.field)), part.element)};
    });
    const all = [...parts, newField(key, path, value)];
    return {
        element: make("div", {className: "fields"}, ...all.map(part => part.element)),
        touched: () => all.some(part => part.touched()),
        changes: () => all.flatMap(part => part.changes()),
        follow: (now, who) => all.forEach(part => part.follow(now, who)),
    };
}

// The part for an object or a field, which `exported` describes as an export does.
export function partOf(key, path, value, {type = "register", fields}) {
    const place = {key, type, ...path.length > 0 && {field: path}};
    const label = name(path.at(-1) ?? key);
    if (type === "map" || type === "remove_wins_map") return mapPart(key, path, value, fields ?? []);
    if (type === "sorted_set") return mapPart(key, path, value, Object.keys(value).map(field => ({field})));
    if (type.endsWith("counter")) return counterPart(label, place, value);
    if (type.endsWith("flag")) return flagPart(label, place, value);
    if (/^(grow_|remove_wins_)?set/.test(type)) return setPart(label, place, value, type);
    return valuePart(label, place, value, type);
}
