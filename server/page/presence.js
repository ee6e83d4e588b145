// Who is present in the area that the page shows, with their entries.
import {breakable, byId, keep, make, say} from "./elements.js";
import {inArea, readText} from "./request.js";
import {name, parseExactly, readable} from "./wording.js";

const rows_max = 100;

function row(entry) {
    return make("tr", {}, make("th", {scope: "row"}, make("bdi", {}, ...breakable(name(entry.member)))),
        make("td", {}, make("bdi", {}, ...breakable(name(entry.name)))),
        make("td", {}, make("bdi", {className: "value"})));
}

export async function look() {
    const {members} = parseExactly(await readText(inArea("/v1/presence")));
    const all = members.flatMap(({member, entries}) =>
        Object.entries(entries).map(([entry, value]) => ({member, name: entry, value})));
    byId("presence").hidden = all.length === 0;
    say(byId("presence-state"), all.length > rows_max ? `The first ${rows_max} of ${all.length} entries.` : "");
    keep(byId("presence-table").tBodies[0], all.slice(0, rows_max), one => JSON.stringify([one.member, one.name]), row,
        (element, one) => say(element.lastChild.firstChild, ...breakable(readable(one.value))));
}
