// Requests to the node that served this page. Where it wants a token, all are refused until a person has given one.
// That loads the page anew, so nothing of the old token stays, and none of its writes is sent.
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
const token = sessionStorage.getItem("token");
let signedOut = null; // the refusal, once the node has asked for another token

// The area whose keys and conflicts the page shows; empty for the common one. Choosing another loads the page anew.
export const area = new URLSearchParams(location.search).get("area") ?? "";
const of_an_area = /^\/v1\/(audit|conflicts|import|keys|objects|ops|rights|sql|tree|watch)(?![a-z])/;
export const inArea = path => area ? `${path}${path.includes("?") ? "&" : "?"}${new URLSearchParams({area})}` : path;

// The answer of the node, if it is a good one. `how` is that of fetch. Throws a Refusal or Silence, as all here do.
export async function request(path, how = {}) {
    if (signedOut) throw signedOut;
    const answer = await orSilence(fetch(of_an_area.test(path) ? inArea(path) : path, {
        cache: "no-store", signal: AbortSignal.timeout(patience_ms), ...how,
        headers: token === null ? {} : {Authorization: `Bearer ${token}`},
    }));
    if (answer.ok) return answer;
    const refusal = new Refusal(answer.status, await answer.json().then(body => body.error, () => null));
    if (answer.status === 401) signOut(refusal);
    throw refusal;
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

function signOut(refusal) {
    signedOut = refusal;
    say(byId("admission-why"), token === null ? refusal.message : `The node refuses this token: ${refusal.message}`);
    document.querySelector("main").hidden = byId("contact").hidden = byId("silence").hidden = true;
    document.title = "Sign in · weft";
    byId("admission").hidden = false;
    byId("token").focus();
}

byId("admission").onsubmit = event => {
    event.preventDefault();
    sessionStorage.setItem("token", byId("token").value.trim());
    location.reload();
};
byId("forget").hidden = token === null;
byId("forget").onclick = () => {
    sessionStorage.removeItem("token");
    location.reload();
};
