// The devices of the cluster, as this member sees them. On a device: its grants, and why its changes wait.
import {breakable, byId, keep, make, say} from "./elements.js";
import {read, tolerate} from "./request.js";
import {count, duration, moment, name} from "./wording.js";

const page_size = 20;
const typing_ms = 150;

let wanted = page_size;
let turn = 0;

const grantsOf = one => ["read", "write"].filter(verb => one[verb].length > 0)
    .map(verb => `${verb} ${one[verb].map(each => name(each)).join(", ")}`).join("; ") || "no grants";
const waitsOf = one => one.waits.map(({area, why}) => area ? `${name(area)} waits: ${why}` : why);

function contactOf(one) {
    if (!one.linked) return one.heard_ms === null ? "not heard here" : `heard ${duration(one.heard_ms)} ago`;
    const behind = one.lacked_operations > 0 ? `, ${count(one.lacked_operations, "operation")} behind` : "";
    return `linked, ${count(one.areas, "area")}${behind}`;
}

const row = one => make("tr", {}, make("th", {scope: "row"}, make("bdi", {}, ...breakable(name(one.name)))),
    make("td"), make("td", {className: "wide"}));

function fill(element, one) {
    const [, state, grants] = element.children;
    const troubles = [...one.shut_out ? [`shut out: ${one.shut_out}`] : [], ...waitsOf(one)];
    say(state, [contactOf(one), ...troubles].join("; "));
    state.className = troubles.length > 0 ? "problem" : "";
    say(grants, grantsOf(one) + (one.until_ms ? `; until ${moment(new Date(one.until_ms))}` : ""));
}

// Of several readings under way the one that began last counts.
async function load() {
    const mine = ++turn;
    const query = new URLSearchParams({prefix: byId("device-name").value, limit: wanted});
    const {devices, next} = await read(`/v1/devices?${query}`);
    if (mine !== turn) return;
    keep(byId("devices-table").tBodies[0], devices, one => `${one.name} ${one.made_ms}`, row, fill);
    byId("devices-table").hidden = devices.length === 0;
    byId("devices-more").hidden = next === null;
    byId("device-search").hidden = false;
}

// A token with the role `read` gets the totals, and not the list.
const reload = () => load().catch(tolerate(() => {}));

export function show(status) {
    const {device, devices} = status ?? {};
    byId("devices").hidden = !device && !(devices?.enrolled > 0);
    if (device) say(byId("devices-state"), [`This is a device: ${grantsOf(device)}`, ...waitsOf(device)].join(". "));
    if (device || byId("devices").hidden) return;
    const served = devices.listen.length === 0 ? "This member serves none" :
        devices.paused ? "None is served since a restore" :
            `${count(devices.linked)} linked with this member` +
                (devices.waiting > 0 ? `, ${count(devices.waiting)} waiting` : "");
    say(byId("devices-state"), `${count(devices.enrolled, "device")} in the cluster. ${served}.`);
    reload();
}

let typing = 0;
byId("device-name").oninput = () => {
    clearTimeout(typing);
    wanted = page_size;
    typing = setTimeout(reload, typing_ms);
};
byId("device-search").onsubmit = event => event.preventDefault();
byId("devices-more").onclick = () => {
    wanted += page_size;
    reload();
};
