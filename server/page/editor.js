// A dialog in which a person changes one object. What others write meanwhile is told, and never replaced unseen.
import {breakable, byId, make, say} from "./elements.js";
import {partOf} from "./parts.js";
import {Refusal, Silence, read, readText, untilAnswered} from "./request.js";
import {name, parseExactly, writtenWords} from "./wording.js";

const steady_ms = 700; // saving is refused until a person has had so long to see the value that it replaces
const saving_ms = 30_000;

const dialog = byId("editor");
let object = null; // the object being edited, as it was last seen
let part = null;
let changedAt = -Infinity;
let opened = null; // the promise that `part` is made

// A list of objects calls a document a map, and an export does not.
const kindOf = type => type === "remove_wins_map" ? "map" : type;
const isSame = one => one.key === object.key && kindOf(one.type) === kindOf(object.type);

async function readAgain(as = "") {
    const asked = new URLSearchParams({prefix: object.key, limit: 1, ...as ? {as} : {written: true}});
    return parseExactly(await readText(`/v1/objects?${asked}`)).objects.find(isSame);
}

// Whether members wrote differently at the same time, and a person has to choose. A write would settle that unseen.
async function hasConflict() {
    const asked = new URLSearchParams({prefix: object.key, limit: 100});
    const {conflicts} = await read(`/v1/conflicts?${asked}`);
    return conflicts.some(one => one.key === object.key && one.type !== "bounded_counter"
        && !["bound", "type_clash"].includes(one.kind));
}

function sendToConflicts() {
    const link = make("a", {href: "#conflicts", onclick: () => dialog.close()}, "Choose under Conflicts");
    show(null, "Members wrote different values here at the same time. ", link, " first.");
}

// There is nothing to save where there is no part.
function show(wanted, ...content) {
    part = wanted;
    byId("editor-save").hidden = !part;
    byId("editor-parts").replaceChildren(...content);
}

// Takes note of what is there now; `now` is undefined if the object is gone.
function take(now) {
    if (now?.error) return;
    object = {...object, value: now?.value, written: now?.written};
    if (part.follow(now?.value, now?.written?.member ? name(now.written.member) : "Somebody"))
        changedAt = performance.now();
    say(byId("editor-written"), now ? writtenWords(now.written) : "It was deleted.");
}

// The objects that the page shows were read again.
export async function follow(objects) {
    if (!dialog.open) return;
    const opening = opened;
    await opening; // a part that is still being made gets the value from before this reading
    if (opening !== opened) return;
    if (!dialog.open || !part) return;
    const mine = object;
    const now = objects.find(isSame) ?? await readAgain();
    if (mine.key === object.key && dialog.open && part) take(now);
}

export function edit(wanted) {
    opened = open(wanted);
    return opened;
}

async function open(wanted) {
    object = wanted;
    changedAt = -Infinity;
    show(null);
    say(byId("editor-title"), ...breakable(name(object.key)), " ", make("small", {}, object.type));
    say(byId("editor-written"), writtenWords(object.written));
    say(byId("editor-problem"), "");
    dialog.showModal();
    try {
        const [waits, described] = await Promise.all([
            hasConflict(), kindOf(object.type) === "map" && readAgain("exported")]);
        if (object !== wanted || !dialog.open) return;
        if (waits) return sendToConflicts();
        const fresh = partOf(object.key, [], object.value, described || object);
        show(fresh, fresh.element);
        part.element.querySelector("input:enabled, textarea")?.focus();
    } catch (error) {
        showProblem(error);
    }
}

function showProblem(error) {
    say(byId("editor-problem"), error instanceof Silence ? "The node did not answer: this may be saved or not." :
        error instanceof Refusal ? `Not saved: ${error.message}` : error.message);
}

async function save() {
    if (performance.now() - changedAt < steady_ms)
        return say(byId("editor-problem"), "Somebody has changed this just now. Look again.");
    const operations = part.changes();
    if (operations.length === 0) return dialog.close();
    if (await hasConflict())
        return say(byId("editor-problem"), "Not saved: members wrote different values here. Choose under Conflicts first.");
    try {
        const body = JSON.stringify(object.document ? operations.map(one => ({...one, document: object.document})) : operations);
        await readText("/v1/ops", {method: "POST", body, signal: AbortSignal.timeout(saving_ms)});
        dialog.close();
    } catch (error) {
        if (error.code !== "outdated") throw error;
        take(await readAgain());
        say(byId("editor-problem"), "Not saved: somebody changed this meanwhile. Look again.");
    }
}

byId("editor-form").onsubmit = async event => {
    event.preventDefault();
    const button = byId("editor-save");
    if (!part || button.ariaDisabled) return;
    button.ariaDisabled = "true";
    say(byId("editor-problem"), "");
    await save().catch(showProblem);
    button.ariaDisabled = null;
};
byId("editor-cancel").onclick = () => dialog.close();
// The key Escape closes at once only where nothing is lost.
dialog.oncancel = event => {
    if (!part?.touched()) return;
    event.preventDefault();
    say(byId("editor-problem"), "This is not saved yet. “Cancel” forgets it.");
};

// Nobody sees an editor whose token may only read, or at a member that takes no writes.
export async function askForRights() {
    const rights = await untilAnswered(() => read("/v1/rights"));
    document.body.classList.toggle("writes", rights.writes === true);
}
