// What people read: numbers with their units, times, and the text of users with nothing invisible in it.

// Intl would take as long to load as the rest of the page.
const grouped = number => String(number).replace(/\B(?=(\d{3})+$)/g, ",");
const inShort = number => String(Number(number.toPrecision(3)));

export const count = (number, one, many = `${one}s`) =>
    grouped(number) + (one ? ` ${number === 1 ? one : many}` : "");

export function bytes(number) {
    const units = ["bytes", "KiB", "MiB", "GiB", "TiB"];
    let unit = 0;
    for (; number >= 1000 && unit < units.length - 1; ++unit) number /= 1024;
    return `${inShort(number)}\u00a0${units[unit]}`; // they stay in one line
}

export function duration(ms) {
    if (ms > 0 && ms < 1) return `${Math.round(ms * 1000)} µs`;
    if (ms < 1000) return `${ms < 10 ? Math.round(ms * 10) / 10 : Math.round(ms)} ms`;
    if (ms < 10_000) return `${Math.round(ms / 100) / 10} s`;
    const [length, unit] = [[1e3, "s"], [60e3, "min"], [3600e3, "hours"], [86400e3, "days"]]
        .findLast(([length]) => ms >= 2 * length);
    return `${grouped(Math.floor(ms / length))} ${unit}`;
}

export function moment(date) {
    const time = [date.getHours(), date.getMinutes(), date.getSeconds()]
        .map(part => String(part).padStart(2, "0")).join(":");
    const day = date.toDateString();
    return day === new Date().toDateString() ? time : `${day}, ${time}`;
}

// Who wrote an object last, and when, as far as the node knows that.
export const stampTime = hlc => new Date(hlc.replace(/Z.*/, "Z"));
export const writtenWords = ({member, hlc} = {}) => member || hlc ?
    `Last written${member ? ` by ${name(member)}` : ""}${hlc ? `, ${moment(stampTime(hlc))}` : ""}` : "";

// How far the node's clock is ahead of this browser's, so that "3 s ago" is true on any machine.
let ahead_ms = 0;
export function nodeTimeIs(date) {
    ahead_ms = date - Date.now();
}
export const age = date => duration(Math.max(1000, Date.now() + ahead_ms - date));

const unseen = /[\0-\x1f\x7f-\x9f\xad\u061c\u180e\u200b\u200e\u200f\u2028-\u202e\u2060-\u206f\ufeff]/g;
const escaped = character => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;

// A value as JSON. What one cannot see, or what turns the direction of text, is written as an escape.
export const json = (value, indent) =>
    JSON.stringify(value, null, indent).replace(unseen, found => found === "\n" && indent ? found : escaped(found));

// A timestamp, {"time": Unix milliseconds}, as a date in UTC; null for any other value.
export function dateIn(value) {
    const isTime = Number.isInteger(value?.time) && Object.keys(value).length === 1;
    const date = new Date(isTime ? value.time : NaN);
    return isNaN(date) ? null : date.toISOString().replace(".000Z", "Z");
}

// A value as JSON, but with each timestamp as a date without quotes. Strings are matched too, to leave them alone.
export const readable = (value, indent) => json(value, indent).replace(
    /"(?:[^"\\]|\\.)*"|\{\s*"time": ?(-?\d+)\s*\}/g, (found, ms) => ms && dateIn({time: Number(ms)}) || found);

// Whether one sees all of a text, and a browser's fields keep it as it is.
export const isPlain = text => text.replace(/[\n\t]/g, "").search(unseen) < 0;

// A name or key: as it is if that shows all of it, otherwise as JSON.
export function name(text) {
    const hides = text === "" || text.search(unseen) >= 0 || /^["\s]|\\|\s$/.test(text);
    return hides ? json(text) : text;
}

// A value for reading: text of several lines as such, everything else as JSON, so that "5" is not taken for 5.
export const whole = value => typeof value === "string" && value.includes("\n")
    ? value.replace(unseen, found => "\n\t".includes(found) ? found : escaped(found)) : readable(value, 2);

// Numbers that JavaScript would round stay as they were written, where the browser can do that.
export const parseExactly = text => JSON.parse(text, (_, value, context) =>
    typeof value === "number" && context && JSON.rawJSON && String(value) !== context.source
        ? JSON.rawJSON(context.source) : value);
