// The keys of a prefix as an outline that folds, if they are a tree of records. A fold is read when it is opened, and
// again after changes.
import {breakable, byId, keep, make, say} from "./elements.js";
import {linesOf, read, request, rest, tolerate} from "./request.js";
import {count, name} from "./wording.js";

const page_size = 200;  // children that "Show more" adds
const pause_ms = 700;   // between two readings of a tree that changes all the time
const failed_pause_ms = 3000;

let prefix = null; // of the tree that is followed
let watch = new AbortController();

const showProblem = tolerate(refusal => say(byId("outline-state"), refusal.message));

// The children of a node, or the first level of a part. `range` has parameters of GET /v1/tree.
function fold(range) {
    const more = make("button", {type: "button", hidden: true}, "Show more");
    const element = make("div", {range, wanted: page_size, nodes: [], turn: 0}, make("ul"), more);
    more.onclick = () => {
        element.wanted += page_size;
        load(element).catch(showProblem);
    };
    return element;
}

function words({key, label, children, yielded}) {
    const notes = [children > 0 && count(children, "child", "children"), yielded && "its last move would close a cycle"];
    const note = notes.filter(Boolean).join("; ");
    return [...label ? [make("bdi", {}, ...breakable(name(label))), " "] : [],
        make("bdi", {className: label ? "value quiet" : "value"}, ...breakable(name(key))),
        ...note ? [" ", make("small", {}, note)] : []];
}

function folding(range) {
    const details = make("details", {}, make("summary"), fold(range));
    details.ontoggle = () => details.open && load(details.lastChild).catch(showProblem);
    return details;
}

function fillNode(item, node) {
    const folds = node.children > 0;
    if (!item.firstChild || folds !== (item.firstChild.tagName === "DETAILS"))
        item.replaceChildren(folds ? folding({below: node.key}) : make("p"));
    say(folds ? item.firstChild.firstChild : item.firstChild, ...words(node));
}

// Reads a fold, and the open ones in it. Of several readings under way the one that began last counts.
async function load(element) {
    const mine = ++element.turn;
    const nodes = [];
    let page = {next: ""};
    while (page.next !== null && nodes.length < element.wanted) {
        const query = {...element.range, prefix, levels: 1, after: page.next, limit: page_size};
        // A node that was purged or moved meanwhile is no problem: the watch tells of that.
        page = await read(`/v1/tree?${new URLSearchParams(query)}`).catch(error => {
            if (!["not_found", "outdated"].includes(error.code)) throw error;
        });
        if (!page || mine !== element.turn) return;
        nodes.push(...page.nodes);
    }
    Object.assign(element, {nodes, size: page.size});
    keep(element.firstChild, nodes, node => node.key, () => make("li"), fillNode);
    element.lastChild.hidden = page.next === null;
    for (const {firstChild: details} of [...element.firstChild.children]) if (details.open) await load(details.lastChild);
}

async function loadAll([top, ...apart]) {
    await load(top);
    for (const details of apart) {
        await load(details.lastChild);
        details.hidden = details.lastChild.nodes.length === 0;
    }
    if (!top.isConnected) return;
    // Under a prefix that is too short or too long, each parent seems deleted.
    const folds = [top, ...apart.map(details => details.lastChild)];
    byId("outline").hidden = !apart[1].hidden && !folds.some(one => one.nodes.some(node => node.children > 0));
    say(byId("outline-state"), count(top.size ?? 0, "node"));
}

async function follow(signal) {
    const parts = [fold({part: "top"}), folding({part: "trash"}), folding({part: "orphans"})];
    say(parts[1].firstChild, "In the trash");
    say(parts[2].firstChild, "Orphans, whose parents were deleted");
    byId("outline-parts").replaceChildren(...parts);
    while (!signal.aborted) {
        const round = new AbortController();
        const end = () => round.abort();
        signal.addEventListener("abort", end);
        let pause = pause_ms;
        try {
            // The node begins to tell of changes before the tree is read: so none is missed in between.
            const told = await request(`/v1/watch?${new URLSearchParams({prefix})}`, {signal: round.signal});
            await loadAll(parts);
            for await (const line of linesOf(told)) if ("key" in JSON.parse(line)) break;
        } catch (error) {
            pause = failed_pause_ms;
            if (!signal.aborted) showProblem(error);
        }
        end();
        signal.removeEventListener("abort", end);
        await rest(pause);
    }
}

// `objects` are one page of the keys that begin with `wanted`. The outline stays while other pages are turned to.
export function show(wanted, objects) {
    if (wanted === prefix) return;
    watch.abort();
    byId("outline").hidden = true;
    byId("outline-parts").replaceChildren();
    prefix = wanted !== "" && objects.some(object => typeof object.value?._place === "string") ? wanted : null;
    if (prefix === null) return;
    watch = new AbortController();
    follow(watch.signal);
}
