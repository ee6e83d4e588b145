// A dialog in which a person changes one object. What others write meanwhile is told, and never replaced unseen.
import {breakable, byId, isSteady, make, say} from "./elements.js";
import {partOf} from "./parts.js";
import {Refusal, Silence, read, readText} from "./request.js";
import {preview, same} from "./value.js";
import {name, parseExactly, writtenWords} from "./wording.js";

const saving_ms = 30_000;

const dialog = byId("editor");
// What is open: the `object` and its `exported` form as they were last seen, its `part`, and the promise that this is
// `made`. Null once the dialog is closed, so that a step which is still under way writes nothing.
let current = null;

// A list of objects calls a document a map, and an export does not.
const kindOf = type => type === "remove_wins_map" ? "map" : type;
const isLike = object => one => one.key === object.key && kindOf(one.type) === kindOf(object.type);
const post = (path, content) =>
    readText(path, {method: "POST", body: JSON.stringify(content), signal: AbortSignal.timeout(saving_ms)});

// The node gives all objects of one key in one page.
async function objectsOf(key, as = "") {
    const asked = new URLSearchParams({prefix: key, limit: 1, ...as ? {as} : {written: true}});
    return parseExactly(await readText(`/v1/objects?${asked}`)).objects.filter(one => one.key === key);
}

// Undefined if the object is gone.
const readAgain = async (object, as) => (await objectsOf(object.key, as)).find(isLike(object));

// A write of one type beside a field of another would make a conflict of both.
function checkType(exported, {field: path = [], type: wanted = "register"}) {
    let map = exported;
    for (const [depth, field] of path.entries()) {
        const there = map?.fields?.filter(one => one.field === field) ?? [];
        map = there.find(({type = "register"}) => type === (depth < path.length - 1 ? "map" : wanted));
        if (map || there.length === 0) continue;
        throw new Error(`Not saved: somebody has made ${name(field)} a ${there[0].type ?? "register"} meanwhile. ` +
            "Copy what you typed, press Cancel, and edit it again.");
    }
}

// Whether members wrote differently at the same time, and a person has to choose. A write would settle that unseen.
async function hasConflict({key}) {
    const {conflicts} = await read(`/v1/conflicts?${new URLSearchParams({prefix: key, limit: 100})}`);
    return conflicts.some(one => one.key === key && one.type !== "bounded_counter"
        && !["bound", "type_clash"].includes(one.kind));
}

function close() {
    current = null;
    dialog.close();
}

function tell(words) {
    say(byId("editor-problem"), words);
    if (words) byId("editor-problem").scrollIntoView({block: "nearest"});
}

function showProblem(error) {
    if (error.status === 401)
        return tell("Not saved: the node no longer takes your token. Copy what you typed, press Cancel, and sign in.");
    tell(error instanceof Silence ? "The node did not answer: this may be saved or not." :
        error instanceof Refusal ? `Not saved: ${error.message}` : error.message);
}

// Takes note of what is there now. While the object is gone, the fields stay as they were.
async function take(edited, now) {
    if (edited !== current || !edited.part || now?.error) return;
    if (byId("editor-deleted").hidden) edited.deletedAt = performance.now();
    byId("editor-deleted").hidden = Boolean(now);
    say(byId("editor-written"), now ? writtenWords(now.written) : "It was deleted.");
    if (!now || JSON.stringify(now) === JSON.stringify(edited.object)) return;
    edited.object = now;
    edited.part.follow(now.value, now.written?.member ? name(now.written.member) : "Somebody");
    const exported = await readAgain(now, "exported");
    if (exported && edited.object === now) edited.exported = exported;
}

// The objects that the page shows were read again.
export async function follow(objects) {
    const edited = current;
    if (!edited) return;
    await edited.made; // a part that is still being made gets the value from before this reading
    await take(edited, objects.find(isLike(edited.object)) ?? await readAgain(edited.object));
}

export function edit(object) {
    current = {object};
    byId("editor-save").hidden = byId("editor-deleted").hidden = true;
    byId("editor-parts").replaceChildren();
    say(byId("editor-title"), ...breakable(name(object.key)), " ", make("small", {}, object.type));
    say(byId("editor-written"), writtenWords(object.written));
    tell("");
    dialog.showModal();
    current.made = makePart(current).catch(showProblem);
}

async function makePart(edited) {
    const {object} = edited;
    const [waits, exported] = await Promise.all([hasConflict(object), readAgain(object, "exported")]);
    if (edited !== current) return;
    if (!exported) return tell("This was deleted just now.");
    if (waits) {
        const link = make("a", {href: "#conflicts", onclick: close}, "Choose under Conflicts");
        return byId("editor-parts").append("Members wrote different values here at the same time. ", link, " first.");
    }
    edited.exported = exported;
    edited.part = partOf(object.key, [], object.value, kindOf(object.type) === "map" ? exported : object);
    byId("editor-parts").append(edited.part.element);
    byId("editor-save").hidden = false;
    edited.part.element.querySelector("input:enabled, textarea")?.focus();
}

// Leads the person to a question that is not answered yet. False if there is none.
function showQuestion() {
    const isDeleted = !byId("editor-deleted").hidden;
    const question = isDeleted ? byId("editor-deleted") : dialog.querySelector(".news:not([hidden])");
    if (!question) return false;
    tell(isDeleted ? "Not saved: this was deleted meanwhile." :
        "Not saved: somebody changed this meanwhile. Choose which value stays.");
    question.scrollIntoView({block: "center"});
    question.focus();
    return true;
}

async function save(edited) {
    const [waits, exported] = await Promise.all([hasConflict(edited.object), readAgain(edited.object, "exported")]);
    await take(edited, await readAgain(edited.object));
    if (edited !== current || showQuestion()) return;
    const {document} = edited.object;
    const operations = edited.part.changes().map(one => ({...one, ...document && {document}}));
    if (operations.length === 0) return close();
    for (const one of operations) checkType(exported, one);
    if (waits) return tell("Not saved: members wrote different values here. Choose under Conflicts first.");
    try {
        await post("/v1/ops", operations);
        if (edited === current) close();
    } catch (error) {
        if (["outdated", "not_found"].includes(error.code)) await take(edited, await readAgain(edited.object));
        if (edited === current && !showQuestion()) throw error;
    }
}

// An import writes the object with all its fields and their types. The person's changes wait for Save.
async function revive(edited) {
    const {object, exported} = edited;
    const there = await objectsOf(object.key);
    if (edited !== current) return;
    let now = there.find(isLike(object));
    if (!now && there.length > 0) return tell(`Not brought back: this key holds a ${there[0].type} now.`);
    if (!now) {
        // An access token for some keys allows only an import under their prefix.
        const path = `/v1/import?${new URLSearchParams({prefix: object.key})}`;
        const {errors: [error]} = JSON.parse(await post(path, {...exported, key: ""}));
        now = await readAgain(object);
        if (!now) tell(`Not brought back: ${error?.detail ?? "it has expired."}`);
        else if (!same(now.value, object.value)) tell(`It is back only as ${preview(now.value)}. ${error?.detail ?? ""}`);
    }
    if (now) byId("editor-save").focus();
    await take(edited, now);
}

// One step that writes at a time.
async function perform(step, button) {
    const edited = current;
    if (!edited?.part || edited.isBusy) return;
    edited.isBusy = button.ariaDisabled = true;
    tell("");
    await step(edited).catch(error => edited === current && showProblem(error));
    edited.isBusy = button.ariaDisabled = false;
}

byId("editor-form").onsubmit = event => {
    event.preventDefault();
    perform(save, byId("editor-save"));
};
byId("editor-revive").onclick = event => isSteady(current?.deletedAt) && perform(revive, event.target);
byId("editor-cancel").onclick = close;
// The key Escape closes at once only where nothing is lost.
dialog.oncancel = event => {
    if (!current?.part?.touched() || !event.cancelable) return close();
    event.preventDefault();
    tell("This is not saved yet. “Cancel” forgets it.");
};
addEventListener("beforeunload", event => current?.part?.touched() && event.preventDefault());
