// The keys with their values, a page at a time. What is on the screen follows the changes that the node tells.
import {showAttachments} from "./attachments.js";
import {edit, follow as followInEditor} from "./editor.js";
import {breakable, byId, command, keep, make, say} from "./elements.js";
import {show as showOutline} from "./outline.js";
import {Refusal, area, linesOf, read, readText, request, rest, tolerate} from "./request.js";
import {count, json, moment, name, parseExactly, readable, stampTime, whole} from "./wording.js";

const page_size = 50;
const short_letters = 60;        // a value up to there is shown whole at once
const preview_letters = 300;     // of a longer one
const key_letters = 120;         // a longer key is folded
const watched_letters = 1 << 20; // after so much of changes to other keys, the page is read again anyway
const typing_ms = 150;
const pause_ms = 700;            // between two readings of a page that changes all the time
const failed_pause_ms = 3000;
const unwatched_pause_ms = 10_000; // where the token allows to read but not to watch
const counting_share = 0.1;        // of the node's time, at most

let prefix = new URLSearchParams(location.search).get("prefix") ?? "";
let pages = [{after: "", first: 1}]; // up to the one that is shown
let page = null;                     // the last one that was read: its `path`, `text`, `objects`, and `next`
let total = null;                    // objects with the prefix, if that is known
let counted = {again: 0};            // for which `state` that holds, and from when on the node may count `again`
let turn = 0;
let watch = new AbortController();

const matches = query => new URLSearchParams({prefix, ...query});
const wantedPath = () => `/v1/objects?${matches({after: pages.at(-1).after, limit: page_size, written: true})}`;

// False from turning to another page or prefix until the node's answer is here.
const isShown = () => page?.path === wantedPath();

// Narrow screens show the cells of a row below each other, and then only `role` says what they are.
function row(object) {
    const words = make("bdi", {}, ...breakable(name(object.key)));
    const folded = object.key.length > key_letters && make("details", {className: "key"}, make("summary", {}, words));
    const key = make("th", {scope: "row", role: "rowheader"}, folded || words, " ", make("small", {}, object.type));
    const button = make("button", {type: "button", className: "edit writing", ariaLabel: `Edit ${name(object.key)}`},
        "Edit");
    const element = make("tr", {role: "row"}, key, make("td", {role: "cell"}),
        make("td", {role: "cell"}, make("bdi"), " ", make("small")), make("td", {role: "cell"}, button));
    button.onclick = () => edit(element.object);
    return element;
}

// A value that is too long for its row: its beginning, and all of it once it is opened.
function longValue(cell) {
    const details = make("details", {}, make("summary", {}, make("bdi", {className: "value"})));
    details.ontoggle = () => {
        details.querySelector("pre")?.remove();
        if (details.open) details.append(make("pre", {dir: "auto"}, whole(cell.value)));
    };
    return details;
}

function fillWritten(cell, {member, hlc}) {
    say(cell.firstChild, ...breakable(member ? name(member) : hlc ? "" : "not known"));
    say(cell.lastChild, hlc ? moment(stampTime(hlc)) : member ? "long ago" : "");
}

// Of a bounded counter: what this member may spend without asking anybody.
function rightsWords({rights, unclaimed_rights, at_least, at_most}) {
    if (rights === undefined) return "";
    const bound = at_most === undefined ? `at least ${json(at_least)}` : `at most ${json(at_most)}`;
    const unclaimed = unclaimed_rights ? `, and ${json(unclaimed_rights)} to claim` : "";
    return ` (${bound}; this member has rights on ${json(rights)}${unclaimed})`;
}

function fill(element, object) {
    const [, cell, written, {firstChild: button}] = element.children;
    element.object = object;
    fillWritten(written, object.written);
    button.hidden = Boolean(object.error);
    const text = object.error ? object.error.detail : readable(object.value) + rightsWords(object);
    if (cell.shown === text) return;
    if (cell.shown !== undefined && !matchMedia("(prefers-reduced-motion: reduce)").matches)
        cell.animate([{backgroundColor: "var(--fresh)"}, {}], 1500);
    cell.shown = text;
    cell.value = object.value;
    if (object.error || text.length <= short_letters) {
        cell.replaceChildren(make("bdi", {className: object.error ? "quiet" : "value"}, ...breakable(text)));
        return;
    }
    if (cell.firstChild?.tagName !== "DETAILS") cell.replaceChildren(longValue(cell));
    say(cell.querySelector("bdi"), ...breakable(text.slice(0, preview_letters)));
    cell.firstChild.ontoggle();
    showAttachments(cell, object.key, text);
}

function showState() {
    const {first} = pages.at(-1);
    const last = first + page.objects.length - 1;
    const state = byId("keys-state");
    if (last >= first) {
        say(state, `${count(first)} to ${count(last)}`);
    } else if (prefix || pages.length > 1) {
        say(state, `No key ${pages.length > 1 ? "further on " : ""}begins with ${json(prefix)}.`);
    } else {
        say(state, "There are no keys yet.", make("span", {className: "writing"}, " Write a first one: ",
            command(`weft set greeting hello --dir DIR${area ? " --area AREA" : ""}`)));
    }
    say(byId("keys-total"), last >= first && total >= last ? ` of ${count(total)}` : "");
    byId("keys-table").hidden = last < first;
    byId("pages").hidden = pages.length === 1 && page.next === null;
    byId("previous").ariaDisabled = pages.length === 1; // a button that is `disabled` loses the focus
    byId("next").ariaDisabled = page.next === null;
}

// What was read for another prefix must not stay below a refusal.
function showNothing() {
    page = null;
    say(byId("keys-total"), "");
    byId("keys-table").hidden = byId("pages").hidden = true;
    showOutline("", []);
}

const showProblem = tolerate(refusal => say(byId("keys-state"), refusal.message));

// Reads the page that is to be shown. Of several readings under way the one that began last counts.
async function load() {
    const mine = ++turn;
    const path = wantedPath();
    const text = await readText(path).catch(error => {
        if (mine !== turn) return;
        if (error instanceof Refusal) showNothing();
        throw error;
    });
    if (mine !== turn || isShown() && page.text === text) return;
    page = {path, text, ...parseExactly(text)};
    keep(byId("keys-table").tBodies[0], page.objects, object => `${object.type} ${object.key}`, row, fill);
    showState();
    showOutline(prefix, page.objects);
    followInEditor(page.objects).catch(showProblem);
}

// The node's status has the total of all keys. For a prefix the node has to count, whenever its state has changed.
export async function countObjects(status) {
    const state = status && `${status.digest} ${status.objects}`;
    if (status && !prefix) {
        total = status.objects;
    } else if (!(state && state === counted.state) && performance.now() >= counted.again) {
        const begun = performance.now();
        const mine = counted = {again: Infinity};
        try {
            const {count: found} = await read(`/v1/keys?${matches({count: true})}`);
            if (mine === counted) [total, mine.state] = [found, state];
        } finally {
            mine.again = begun + (performance.now() - begun) / counting_share;
        }
    }
    if (isShown()) showState();
}

// The longest beginning that all keys of this page have, also those that may yet come between them.
function beginning() {
    if (!isShown() || page.next === null || pages.length === 1) return prefix;
    const [from, to] = [[...pages.at(-1).after], [...page.next]];
    const differs = from.findIndex((letter, at) => letter !== to[at]);
    return from.slice(0, differs < 0 ? from.length : differs).join("");
}

// Waits until a key on this page changes, or until so many others have changed that reading the page is cheaper.
async function change(told) {
    const onPage = key => key > pages.at(-1).after && (!page?.next || key <= page.next);
    let taken = 0;
    for await (const line of linesOf(told)) {
        taken += line.length;
        if (taken > watched_letters || onPage(JSON.parse(line).key)) return;
    }
}

// Shows the page, and reads it again whenever it changed. The node begins to tell of changes before the page is read:
// so none is missed in between.
export async function follow() {
    await load().catch(showProblem);
    for (;;) {
        let pause = pause_ms;
        watch = new AbortController();
        const {signal} = watch;
        try {
            const watched = beginning();
            const told = await request(`/v1/watch?${matches({prefix: watched})}`, {signal}).catch(error => {
                if (error.status !== 403) throw error;
                pause = unwatched_pause_ms;
            });
            await load();
            // The page may end at another key now, beyond those that are watched.
            if (told && beginning().startsWith(watched)) await change(told);
        } catch (error) {
            if (!signal.aborted) {
                pause = failed_pause_ms;
                showProblem(error);
            }
        }
        watch.abort();
        await rest(pause);
    }
}

function turnTo(wanted) {
    pages = wanted;
    watch.abort();
    load().catch(showProblem);
}

let typing = 0;
byId("prefix").value = prefix;
byId("prefix").oninput = event => {
    clearTimeout(typing);
    typing = setTimeout(() => {
        prefix = event.target.value;
        history.replaceState(null, "", `?${new URLSearchParams({...area && {area}, ...prefix && {prefix}})}`);
        total = null;
        counted = {again: 0};
        turnTo([{after: "", first: 1}]);
        if (prefix) countObjects().catch(tolerate(() => {}));
    }, typing_ms);
};
byId("next").onclick = () => {
    if (isShown() && page.next !== null)
        turnTo([...pages, {after: page.next, first: pages.at(-1).first + page.objects.length}]);
};
byId("previous").onclick = () => {
    if (pages.length > 1) turnTo(pages.slice(0, -1));
};
document.addEventListener("visibilitychange", () => document.hidden && watch.abort());
