// The part of the editor for a text, a number, or any JSON. parts.js says what a part is.
import {isSteady, make, say} from "./elements.js";
import {dateIn, isPlain, json, parseExactly} from "./wording.js";

const short_letters = 60; // a text up to there has a field of one line
const preview_letters = 300;
const line_end = /\r\n?|\n/g;

export const same = (one, other) =>
    json(one ?? null) === json(other ?? null) && (one === undefined) === (other === undefined);

export function preview(value) {
    const text = json(value);
    return text.length > preview_letters ? `${text.slice(0, preview_letters)} …` : text;
}

// The same place for all operations of a part. `field` is missing for a whole object.
export const operation = (place, what) => ({op: what, ...place});
export const expecting = (place, value) => ({...operation(place, "expect"), ...value !== undefined && {value}});

// Undefined if the text is no JSON.
function jsonIn(text) {
    try {
        return parseExactly(text);
    } catch {
        return undefined;
    }
}

// A browser's fields end each line with "\n". Null if the text has several kinds of line ends, which they would lose.
function lineEndOf(text) {
    const [first = "\n", second] = new Set(text.match(line_end));
    return second ? null : first;
}

// The kind of field that gives a value back as it is.
function kindFor(value, isText) {
    if (typeof value !== "string") return isText ? "text" : /^-?\d+[.e]/i.test(json(value ?? null)) ? "real" : "json";
    return lineEndOf(value) && (isText || isPlain(value.replace(line_end, ""))) ? "text" : "json";
}

// The same input for a field of another kind. What reads as a number or JSON becomes that.
function converted(text, from, to) {
    const value = jsonIn(text);
    if (to !== "text") return from === "text" && value === undefined && text !== "" ? json(text) : text;
    return kindFor(value, false) === "text" ? value : text;
}

// Says what came meanwhile, and asks which value is to stay. `choose` learns whether it is the person's own.
function question(choose) {
    let shownAt = 0;
    const words = make("span");
    // The buttons may appear where a person was about to click on Save.
    const [theirs, mine] = [false, true].map(keepsOwn =>
        make("button", {type: "button", onclick: () => isSteady(shownAt) && choose(keepsOwn)}, "Keep mine"));
    const element = make("p", {className: "news", role: "alert", tabIndex: -1, hidden: true}, words, theirs, mine);
    return {
        element,
        ask(value, who) {
            shownAt = performance.now();
            element.hidden = false;
            say(theirs, value === undefined ? "Leave it deleted" : "Take that");
            say(words, value === undefined ? "This field was deleted meanwhile." :
                `${who} wrote ${preview(value)} meanwhile.`);
        },
    };
}

export function valuePart(label, place, value, type = "register") {
    const isText = type === "text";
    // It is read as the array of what was written concurrently.
    const inside = all => type === "mv_register" && Array.isArray(all) ? all[0] : all;
    const hasSeveral = all => type === "mv_register" && all?.length > 1;
    let base = value;   // what the person knows to be there: a save expects it
    let newest = value; // what is there
    let input = null;
    let start = null;   // what the field held before the person typed
    let lineEnd = "\n";
    const real = make("option", {value: "real"}, "decimal number");
    const kind = make("select", {ariaLabel: `${label}: kind of value`, hidden: isText},
        make("option", {value: "text"}, "text"), real, make("option", {value: "json"}, "number, JSON"));
    const field = make("div", {className: "value-field"}, kind);
    const note = make("div", {className: "quiet"});
    const text = () => input.value.replaceAll("\n", lineEnd);
    const typed = () => `${kind.value} ${input.value}`;
    const touched = () => typed() !== start;
    const asked = question(keepsOwn => {
        base = newest;
        asked.element.hidden = true;
        if (keepsOwn) start = null;
        else begin();
        input.focus();
    });

    function fill(content) {
        const lines = content.split(line_end).length;
        const tag = isText || content.length > short_letters || lines > 1 ? "textarea" : "input";
        if (input?.localName !== tag) {
            const old = input;
            input = make(tag, {
                ariaLabel: label, autocomplete: "off", autocapitalize: "off", spellcheck: false, dir: "auto",
            });
            field.prepend(input);
            if (old === document.activeElement) input.focus();
            old?.remove();
        }
        input.value = content;
        input.rows = Math.min(14, Math.max(3, lines, Math.ceil(content.length / 70)));
        input.kind = kind.value;
    }
    function begin() {
        const now = inside(base);
        kind.value = kindFor(now, isText);
        real.hidden = kind.value !== "real";
        lineEnd = typeof now === "string" && lineEndOf(now) || "\n";
        fill(kind.value === "text" ? now ?? "" : now === undefined ? "" : json(now, dateIn(now) ? 0 : 2));
        start = typed();
        say(note, noteOn(now));
    }
    function noteOn(now) {
        if (now === undefined) return "This field was deleted.";
        if (hasSeveral(base)) return `It holds ${preview(base)}. A change replaces all of these.`;
        return isText && kind.value !== "text" ? "As JSON, because its line ends differ." : dateIn(now) ?? "";
    }
    function wanted() {
        if (kind.value === "text") return text();
        const source = input.value.trim();
        const out = jsonIn(kind.value === "real" && /^-?\d+$/.test(source) ? `${source}.0` : source);
        if (out !== undefined) return out;
        throw new Error(`${preview(input.value)} is no number and no JSON.` +
            (isText ? "" : " Choose “text” to keep it as it is."));
    }
    kind.onchange = () => fill(converted(input.kind === "text" ? text() : input.value, input.kind, kind.value));
    begin();
    return {
        element: make("div", {}, field, note, asked.element),
        touched,
        changes() {
            if (!touched() || same(wanted(), inside(base))) return [];
            return [expecting(place, base), {...operation(place, "set"), value: wanted()}];
        },
        follow(now, who) {
            if (same(now, newest)) return;
            newest = now;
            asked.element.hidden = true;
            if (same(now, base)) return;
            if (touched()) return asked.ask(hasSeveral(now) ? now : inside(now), who);
            base = now;
            begin();
        },
    };
}
