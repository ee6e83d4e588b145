// A place to ask in SQL.
import {byId, make, say} from "./elements.js";
import {Refusal, Silence, readText} from "./request.js";
import {count, name} from "./wording.js";

const rows_shown = 200;
const patience_ms = 30_000;
const letters_shown = 300;

let turn = 0;

// Numbers stay as the node wrote them: JavaScript would round those beyond 53 bits.
class Numeral {
    constructor(text) {
        this.text = text;
    }
}
const exactly = (_, content, how) => typeof content === "number" ? new Numeral(how?.source ?? `${content}`) : content;

function cell(content) {
    if (content === null) return make("td", {className: "quiet"}, "null");
    if (content instanceof Numeral) return make("td", {className: "number"}, content.text);
    const text = typeof content === "string" ? content : JSON.stringify(content);
    return make("td", {}, make("bdi", {}, name(text.slice(0, letters_shown))), text.length > letters_shown ? "…" : "");
}

function show({columns, rows, notes}) {
    const table = byId("answer");
    // `select *` has the whole record as its second column, which would push the fields out of view.
    const order = [...columns.keys()].sort((one, other) => (columns[one] === "json") - (columns[other] === "json"));
    const isNumber = at => rows.length > 0 && rows.every(row => row[at] === null || row[at] instanceof Numeral);
    table.tHead.replaceChildren(make("tr", {}, ...order.map(at =>
        make("th", {scope: "col", className: isNumber(at) ? "number" : ""}, make("bdi", {}, name(columns[at]))))));
    table.tBodies[0].replaceChildren(...rows.slice(0, rows_shown).map(row =>
        make("tr", {}, ...order.map(at => cell(row[at])))));
    table.hidden = false;
    const size = count(rows.length, "row") + (rows.length > rows_shown ? `, the first ${rows_shown} are shown` : "");
    say(byId("ask-state"), [size, ...notes.map(note => name(note))].join(". ") + ".");
}

// Of several questions under way the one that was asked last counts.
async function ask() {
    const mine = ++turn;
    say(byId("ask-problem"), "");
    say(byId("ask-state"), "Asking…");
    try {
        const body = JSON.stringify({query: byId("query").value});
        const text = await readText("/v1/sql", {method: "POST", body, signal: AbortSignal.timeout(patience_ms)});
        if (mine === turn) show(JSON.parse(text, exactly));
    } catch (error) {
        if (!(error instanceof Refusal || error instanceof Silence)) throw error;
        if (mine !== turn) return;
        byId("answer").hidden = true;
        say(byId("ask-state"), "");
        say(byId("ask-problem"), error instanceof Refusal ? name(error.message) : "The node did not answer.");
    }
}

byId("ask-form").onsubmit = event => {
    event.preventDefault();
    ask();
};
byId("query").onkeydown = event => {
    if (event.key === "Enter" && (event.ctrlKey || event.metaKey)) byId("ask-form").requestSubmit();
};
