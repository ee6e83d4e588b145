// The areas that this node holds, and the choice of the one whose keys and conflicts the page shows.
import {breakable, byId, keep, make, say} from "./elements.js";
import {area, read, tolerate} from "./request.js";
import {bytes, count, name} from "./wording.js";

const page_size = 20;
const holders_shown = 4;
const typing_ms = 150;
const states = {here: "here", not_here_yet: "not here yet", releasing: "being released", stopped: "stopped"};

let prefix = "";
let wanted = page_size;
let turn = 0;

const linkTo = (chosen, ...words) =>
    make("a", {href: chosen ? `?${new URLSearchParams({area: chosen})}` : location.pathname}, ...words);

function row(one) {
    const link = linkTo(one.name, make("bdi", {}, ...breakable(name(one.name))));
    if (one.name === area) link.ariaCurrent = "true";
    return make("tr", {}, make("th", {scope: "row"}, link), make("td"), make("td"), make("td", {className: "wide"}));
}

function fill(element, one) {
    const [, state, size, holders] = element.children;
    const more = one.holders.length - holders_shown;
    say(state, [
        states[one.state] ?? one.state, one.error,
        one.conflicts_waiting > 0 && count(one.conflicts_waiting, "conflict waits", "conflicts wait"),
        one.only_here > 0 && `${count(one.only_here, "operation")} only here`,
    ].filter(Boolean).join("; "));
    state.className = one.state === "stopped" ? "problem" : "";
    say(size, `${count(one.objects, "object")}, ${bytes(one.disk_bytes)}`);
    say(holders, one.holders.slice(0, holders_shown).map(each => name(each)).join(", ") +
        (more > 0 ? ` and ${count(more)} more` : ""));
}

// Of several readings under way the one that began last counts.
async function load() {
    const mine = ++turn;
    const {areas, next} = await read(`/v1/areas?${new URLSearchParams({prefix, limit: wanted})}`);
    if (mine !== turn) return;
    keep(byId("areas-table").tBodies[0], areas, one => one.name, row, fill);
    byId("areas-table").hidden = areas.length === 0;
    byId("areas-more").hidden = next === null;
}

const showProblem = tolerate(refusal => say(byId("areas-state"), refusal.message));

// `totals` is what the node's status says; without them the token does not allow the list, but an area can be named.
export function show(totals) {
    byId("areas").hidden = Boolean(totals) && totals.held === 0 && !totals.partial && !area;
    if (!totals || byId("areas").hidden) return;
    say(byId("areas-state"), `This ${totals.partial ? "partial" : "full"} member holds ` +
        `${count(totals.held, "area")} beside the common one, with ${count(totals.objects, "object")}.`);
    load().catch(showProblem);
}

let typing = 0;
byId("area-name").oninput = event => {
    clearTimeout(typing);
    typing = setTimeout(() => {
        prefix = event.target.value;
        wanted = page_size;
        load().catch(showProblem);
    }, typing_ms);
};
byId("area-form").onsubmit = event => {
    event.preventDefault();
    location.assign(linkTo(byId("area-name").value.trim()).href);
};
byId("areas-more").onclick = () => {
    wanted += page_size;
    load().catch(showProblem);
};
if (area) {
    say(byId("area-shown"), "Keys and conflicts are those of ", make("bdi", {}, name(area)), ". ",
        linkTo("", "Show the common area"));
    for (const title of ["keys-title", "conflicts-title", "ask-title"]) byId(title).append(" in ", make("bdi", {}, name(area)));
}
