// Requests to the node that served this page. Where it wants a token, they wait until a person has given one.
import {byId, say} from "./elements.js";

// The node answered, and said no.
export class Refusal extends Error {
    constructor(status, error) {
        super(error?.detail ?? `the node answered ${status}`);
        this.status = status;
        this.code = error?.code;
    }
}

// There was no answer, or not all of it.
export class Silence extends Error {}
const orSilence = promise => promise.catch(cause => {
    throw new Silence(cause.message, {cause});
});

// An error handler for requests that nobody awaits. It shows a refusal, and ignores silence, which the page shows
// elsewhere. Any other error is a bug of the page, and is reported.
export const tolerate = showRefusal => error => {
    if (error instanceof Refusal) showRefusal(error);
    else if (!(error instanceof Silence)) reportError(error);
};

const patience_ms = 5000;
const retry_ms = 3000;
let token = sessionStorage.getItem("token");
let admission = null;

// The area whose keys and conflicts the page shows; empty for the common one. Choosing another loads the page anew.
export const area = new URLSearchParams(location.search).get("area") ?? "";
const of_an_area = /^\/v1\/(audit|conflicts|keys|objects|ops|sql|tree|watch)(?![a-z])/;
export const inArea = path => area ? `${path}${path.includes("?") ? "&" : "?"}${new URLSearchParams({area})}` : path;

// The answer of the node, if it is a good one. `how` is that of fetch. Throws a Refusal or Silence, as all here do.
export async function request(path, how = {}) {
    for (;;) {
        const used = token;
        const answer = await orSilence(fetch(of_an_area.test(path) ? inArea(path) : path, {
            cache: "no-store", signal: AbortSignal.timeout(patience_ms), ...how,
            headers: used === null ? {} : {Authorization: `Bearer ${used}`},
        }));
        if (answer.status !== 401) closeAdmission();
        if (answer.ok) return answer;
        const error = await answer.json().then(body => body.error, () => null);
        if (answer.status !== 401) throw new Refusal(answer.status, error);
        if (used === token) await admitted(used === null ? error?.detail ?? "" : `The node refuses this token: ${error?.detail ?? ""}`);
    }
}

export const readText = async (path, how) => orSilence((await request(path, how)).text());
export const read = async path => JSON.parse(await readText(path));

// The lines of an answer without end, as they come.
export async function* linesOf(answer) {
    const reader = answer.body.pipeThrough(new TextDecoderStream()).getReader();
    let begun = "";
    for (;;) {
        const {value, done} = await orSilence(reader.read());
        if (done) return;
        const lines = (begun + value).split("\n");
        begun = lines.pop();
        yield* lines.filter(line => line !== "");
    }
}

// A path that ends in a key. A browser takes "." and ".." out of every path, however they are written.
export function pathTo(place, key) {
    if (key === "." || key === "..") throw new Error(`a browser cannot ask for the key "${key}", the command weft can`);
    return `${place}/${encodeURIComponent(key)}`;
}

// Waits for `ms`, and then until the page is visible.
export async function rest(ms) {
    await new Promise(done => setTimeout(done, ms));
    if (document.hidden) await new Promise(done => document.addEventListener("visibilitychange", done, {once: true}));
}

// What `ask` gives, as soon as the node answers. For readings that nothing else would repeat.
export async function untilAnswered(ask) {
    for (;;) {
        try {
            return await ask();
        } catch (error) {
            if (!(error instanceof Silence)) throw error;
        }
        await rest(retry_ms);
    }
}

function closeAdmission() {
    byId("admission").hidden = true;
    byId("forget").hidden = token === null;
    document.querySelector("main").hidden = false;
}

// Until a token was given; all requests wait for the same one.
function admitted(why) {
    admission ??= new Promise(done => {
        const form = byId("admission");
        say(byId("admission-why"), why);
        form.hidden = false;
        document.querySelector("main").hidden = true;
        byId("token").focus();
        form.onsubmit = event => {
            event.preventDefault();
            token = byId("token").value;
            byId("token").value = "";
            say(byId("admission-why"), "");
            sessionStorage.setItem("token", token);
            admission = null;
            done();
        };
    });
    return admission;
}

byId("forget").onclick = () => {
    sessionStorage.removeItem("token");
    location.reload();
};
