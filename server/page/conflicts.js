// Conflicts that wait for a person: their values side by side, and a button to keep one.
import {byId, isSteady, keep, keepTerms, make, say} from "./elements.js";
import {Silence, pathTo, read, readText, tolerate, untilAnswered} from "./request.js";
import {count, duration, json, moment, name, parseExactly, readable, stampTime, whole} from "./wording.js";

const settled_max = 10;         // settled conflicts that stay on the page, with their outcome
const settling_ms = 30_000;
const record_ms = 5_000;
const short_letters = 40;       // values up to there stand side by side on a phone, too
const preview_letters = 300;
const fields_max = 12;          // of a record, that are shown beside a conflict
let wanted = 5;

const isElement = part => part?.startsWith("\x7f");
const pathWords = path => path.map(part => isElement(part) ? "element" : name(part)).join(" / ");
const placeOf = one => pathWords([one.key, ...one.field ?? []]);
const isClash = one => one.kind === "type_clash";
const isCount = one => one.kind === "bound" && one.type.endsWith("counter");
const keyOf = one => JSON.stringify([one.key, one.field ?? [], isClash(one) ? "" : one.type]);

// What happens when one is kept, said before it does.
function consequence(one) {
    const place = placeOf(one);
    if (isClash(one))
        return `Objects of several types are called ${place}. You keep one, and the others are deleted on all members.`;
    if (one.kind === "bound")
        return `${one.failed.join("; ").replace(/^\w+: /, "")}. What you write replaces it on all members.`;
    if (one.kind === "delete_write")
        return "One member wrote it while another removed it. What you keep holds on all members.";
    return `The value that you keep replaces the ${one.siblings.length > 2 ? "others" : "other"} on all members.`;
}

// The text of a sibling, by lines. Where siblings share some of them, those that not all have are marked.
function showValue(into, sibling, one) {
    const textOf = each => each.removed ? "removed" : isClash(one) ? each.value : whole(each.value);
    const others = one.siblings.filter(each => each !== sibling).map(each => new Set(textOf(each).split("\n")));
    const lines = textOf(sibling).split("\n");
    const isShared = line => others.every(other => other.has(line));
    const marks = lines.some(isShared);
    into.className = sibling.removed ? "removed" : "";
    into.replaceChildren(...lines.flatMap((line, at) =>
        [marks && !isShared(line) ? make("mark", {}, line) : line, at < lines.length - 1 ? "\n" : ""]));
}

// A card that has moved may have taken the place of what a person was pointing at.
const layout = new ResizeObserver(() => {
    for (const card of byId("conflicts-list").children) {
        if (card.top !== card.offsetTop) Object.assign(card, {top: card.offsetTop, movedAt: performance.now()});
    }
});
for (const id of ["silence", "overview", "conflicts"]) layout.observe(byId(id));

// `clicks` counts the pointer's clicks in a row, and is 0 for the keyboard.
async function settle(card, how, button, clicks) {
    if (!card.conflict || button.ariaDisabled || clicks > 1) return;
    const problem = card.querySelector(".problem");
    if (!isSteady(card.changedAt)) return say(problem, "This conflict has changed just now. Look again.");
    if (clicks > 0 && !isSteady(card.movedAt)) return say(problem, "This conflict has moved just now. Look again.");
    say(problem, "");
    button.ariaDisabled = "true";
    const {id, key} = card.conflict;
    const who = byId("who-name").value.trim();
    const body = JSON.stringify({id, ...how, ...who && {who}});
    try {
        await readText(pathTo("/v1/conflicts", key), {method: "POST", body, signal: AbortSignal.timeout(settling_ms)});
        await look();
    } catch (error) {
        if (error.code === "outdated") await look().catch(tolerate(showRefusal));
        say(problem, error instanceof Silence ? "The node did not answer: this may be settled or not." :
            `Not settled: ${error.message}`);
    }
    button.ariaDisabled = null;
}

function newSibling(card) {
    const button = make("button", {type: "button", className: "writing"});
    const column = make("li", {}, make("pre", {dir: "auto"}), make("p", {className: "quiet"}), button);
    button.onclick = event => settle(card, {take: column.number}, button, event.detail);
    return column;
}

function fillSibling(column, sibling, one) {
    const [value, writer, button] = column.children;
    const {member, region, hlc} = sibling;
    column.number = sibling.n;
    showValue(value, sibling, one);
    if (!isClash(one)) {
        const time = hlc && moment(stampTime(hlc));
        const by = member && (isCount(one) ? `added by ${name(member)}` : name(member));
        say(writer, [by, region && name(region), time].filter(Boolean).join(" · "));
    }
    say(button, sibling.removed ? "Keep it removed" : "Keep this");
    button.ariaLabel = [button.textContent, sibling.removed ? "" : json(sibling.value).slice(0, preview_letters),
        member && `of ${name(member)}`].filter(Boolean).join(" ");
    button.hidden = isCount(one) || one.kind === "bound" && one.siblings.length === 1;
}

// What lies outside a bound needs a new value. It is a number where those that are there are.
function boundForm(card) {
    const input = make("input", {required: true, autocomplete: "off"});
    const button = make("button", {}, "Write this");
    const form = make("form", {className: "writing"}, make("label", {}, "Another value ", input), button);
    // The key Enter in the field clicks the button, too.
    button.onclick = event => {
        event.preventDefault();
        if (!form.reportValidity()) return;
        const isText = card.conflict.siblings.some(sibling => typeof sibling.value === "string");
        try {
            settle(card, {value: isText ? input.value : parseExactly(input.value)}, button, event.detail);
        } catch {
            say(card.querySelector(".problem"), "That is no number.");
        }
    };
    return form;
}

function newCard(one) {
    const card = make("article", {}, make("h3", {}, make("bdi", {}, placeOf(one)), " ", make("small")), make("p"),
        make("ul"), make("p", {className: "problem", role: "alert"}), make("div", {className: "record"}));
    if (one.kind === "bound") card.querySelector(".problem").before(boundForm(card));
    return card;
}

export function showAges() {
    for (const card of byId("conflicts-list").children) {
        if (card.conflict) say(card.querySelector("small"), `waits for ${duration(performance.now() - card.openedAt)}`);
    }
}

function fillCard(card, one) {
    const [, what, siblings] = card.children;
    const changed = card.conflict?.id !== one.id;
    card.conflict = one;
    card.openedAt = performance.now() - one.age_ms;
    if (one.field) showRecord(card.lastChild, one);
    if (!changed) return;
    card.changedAt = card.movedAt = performance.now();
    say(what, consequence(one));
    const isShort = one.siblings.every(({value}) => json(value ?? null).length < short_letters);
    siblings.className = isShort ? "short" : "";
    keep(siblings, one.siblings, sibling => sibling.dot, () => newSibling(card),
        (column, sibling) => fillSibling(column, sibling, one));
    if (isClash(one)) showObjects(siblings, one);
}

// The other fields of one map on the way to a conflict; null if it has none, or cannot be read.
async function restOf(one, depth) {
    const above = one.field.slice(0, depth);
    const asked = new URLSearchParams({type: "map", ...depth > 0 && {field: JSON.stringify(above)}});
    const text = await readText(`${pathTo("/v1/objects", one.key)}?${asked}`).catch(tolerate(() => {}));
    const fields = Object.entries(text ? parseExactly(text).value : {}).filter(([field]) => field !== one.field[depth]);
    return fields.length === 0 ? null : {title: `The rest of ${pathWords([one.key, ...above])}`, fields};
}

// What a person needs to decide: the rest of the record, from the innermost map outwards. It is read again when the
// conflict changes, and else at most every few seconds.
async function showRecord(into, one) {
    if (into.readFor === one.id && performance.now() - into.readAt < record_ms) return;
    Object.assign(into, {readFor: one.id, readAt: performance.now()});
    const depths = one.field.map((_, depth) => depth).filter(depth => !isElement(one.field[depth])).reverse();
    const maps = await Promise.all(depths.map(depth => restOf(one, depth).catch(() => null)));
    if (into.readFor !== one.id) return;
    const cut = text => text.length > preview_letters ? `${text.slice(0, preview_letters)} …` : text;
    keep(into, maps.filter(Boolean), map => map.title,
        map => make("section", {}, make("h4", {}, make("bdi", {}, map.title)), make("dl"), make("p", {className: "quiet"})),
        (section, {fields}) => {
            const [, terms, more] = section.children;
            keepTerms(terms, fields.slice(0, fields_max).map(([field, value]) => [name(field), cut(readable(value))]));
            say(more, fields.length > fields_max ? `and ${count(fields.length - fields_max, "more field")}` : "");
        });
}

// The siblings of a clash are types: what each object holds is asked for.
function showObjects(siblings, one) {
    const field = one.field && {field: JSON.stringify(one.field)};
    one.siblings.forEach(async ({value: type}, at) => {
        const path = `${pathTo("/v1/objects", one.key)}?${new URLSearchParams({type, ...field})}`;
        const text = await untilAnswered(() => readText(path)).catch(tolerate(() => {}));
        const [, holds] = siblings.children[at]?.children ?? [];
        if (text && holds) say(holds, `holds ${readable(parseExactly(text).value).slice(0, preview_letters)}`);
    });
}

// What the audit trail says of a conflict that is not listed any more; null if it still waits, or nobody knows.
async function outcomeOf(one) {
    const asked = new URLSearchParams({key: one.key, since: one.since_ms});
    const trail = await untilAnswered(() => read(`/v1/audit?${asked}`)).catch(tolerate(() => {}));
    const last = trail?.entries.findLast(entry => keyOf(entry) === keyOf(one));
    if (!last || last.outcome === "waits") return null;
    const by = last.who ? ` by ${name(last.who)}` : last.strategy === "overwritten" ? " by a later write" : "";
    const now = last.result.map(value => readable(value).slice(0, preview_letters)).join(", ") || "removed";
    return ` was settled${by}: ${now}`;
}

// Turns the card of a conflict that left the list into a line with its outcome. If the list is only a part of all
// conflicts, this one may still wait, and only have made room for others.
async function close(card, listIsWhole) {
    const one = card.conflict;
    card.conflict = null;
    const outcome = await outcomeOf(one) ?? (listIsWhole ? " is settled." : null);
    if (outcome === null) return card.remove();
    const hadFocus = card.contains(document.activeElement);
    const line = make("p", {tabIndex: -1}, make("bdi", {}, placeOf(one)), outcome);
    card.replaceChildren(line);
    card.className = "settled";
    if (hadFocus) line.focus();
}

let begun = 0;
let shown = 0;

// Reads and shows the conflicts. New ones come last, so that nothing moves away below a finger.
export async function look() {
    const mine = ++begun;
    const {conflicts, next} = parseExactly(await readText(`/v1/conflicts?limit=${wanted}`));
    if (mine < shown) return;
    shown = mine;
    const list = byId("conflicts-list");
    const open = new Map(conflicts.map(one => [keyOf(one), one]));
    for (const card of [...list.children].filter(each => each.conflict)) {
        const key = keyOf(card.conflict);
        if (open.has(key)) fillCard(card, open.get(key));
        else close(card, next === null);
        open.delete(key);
    }
    for (const one of open.values()) {
        const card = newCard(one);
        fillCard(card, one);
        list.append(card);
    }
    for (const card of [...list.querySelectorAll(".settled")].slice(0, -settled_max)) card.remove();
    showAges();
    byId("conflicts-more").hidden = next === null;
    byId("who").hidden = conflicts.length === 0;
    say(byId("conflicts-state"), conflicts.length > 0 ? "" : "None waits for a person.");
}

let rulesShown = null;

// The rules in force, which are asked for when they have changed.
export async function lookAtRules(status) {
    const now = `${status.rules_revision} ${status.rules_version}`;
    if (now === rulesShown) return;
    const {revision, rules} = await read("/v1/rules");
    rulesShown = now;
    byId("rules").hidden = revision === 0 && rules.length === 0;
    say(byId("rules-count"), `${count(rules.length, "rule")} in force: `,
        revision > 0 ? `revision ${revision}, stored in the cluster` : "this node's own");
    byId("rules-list").replaceChildren(...rules.map(one => make("li", {}, make("bdi", {}, name(one)))));
}

export const showRefusal = error => say(byId("conflicts-state"), error.message);

byId("conflicts-more").onclick = () => {
    wanted += 20;
    look().catch(tolerate(showRefusal));
};
byId("who-name").value = sessionStorage.getItem("who") ?? "";
byId("who-name").onchange = event => sessionStorage.setItem("who", event.target.value);
