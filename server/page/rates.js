// How many changes a second come to the node: two of its answers tell, and the last minutes make a line.
import {count, duration} from "./wording.js";

const kept_ms = 180_000;
const mean_ms = 5000; // a figure that jumps with every answer cannot be read
const shown_ms_min = 20_000;
export const width = 180;
export const height = 20;

let seen = []; // at which time there were how many changes

export function note(changes) {
    const at = performance.now();
    if (changes < seen.at(-1)?.changes) seen = []; // the node was started again
    seen = [...seen.filter(one => at - one.at <= kept_ms), {at, changes}];
}

const between = (from, to) => (to.changes - from.changes) / (to.at - from.at) * 1000;
const text = rate => rate < 10 ? String(Math.round(rate * 10) / 10) : count(Math.round(rate));

// The figure, and the most of the time that the page has seen, in words.
export function words() {
    const last = seen.at(-1);
    const before = seen.findLast(one => last.at - one.at >= mean_ms) ?? seen[0];
    if (seen.length < 2) return ["–", ""];
    const most = Math.max(...rates());
    const span = duration(Math.max(1000, Math.round((last.at - seen[0].at) / 1000) * 1000));
    return [text(between(before, last)), `${most > 0 ? `at most ${text(most)}` : "none"} in the last ${span}`];
}

const rates = () => seen.slice(1).map((one, at) => between(seen[at], one));

// The path of a line in a picture of `width` and `height`: the newest is at the right, the oldest soon at the left.
export function line() {
    const most = Math.max(1, ...rates());
    const last = seen.at(-1).at;
    const span_ms = Math.max(shown_ms_min, last - seen[0].at);
    const x = one => (width * (1 - (last - one.at) / span_ms)).toFixed(1);
    return rates().map((rate, at) =>
        `${at ? "L" : "M"}${x(seen[at + 1])} ${(height - 1 - (height - 2) * rate / most).toFixed(1)}`).join("");
}
