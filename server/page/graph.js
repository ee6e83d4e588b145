// The members and their links as a picture: relays inside, all others around them.
import {byId, draw, keep, make, say} from "./elements.js";
import {duration, name} from "./wording.js";

const width = 620;     // the picture is not scaled where there is room for it
const side = 110;      // from the middle to the members at the left and right: leaves room for their names
const row_height = 23; // of a name
const letters_max = 23;
const far_kinds = ["planned", "down", "open"]; // as sortLinks names them
const members_max = 100; // a picture of more members is unreadable

// Who is planned to have a link with whom, as pairs of names.
function linksOf(members, cluster) {
    if (!cluster || cluster.members.length === 0) return [];
    if (cluster.links) return cluster.links;
    return members.flatMap((one, at) => members.slice(at + 1)
        .filter(other => !one.only_dials || !other.only_dials).map(other => [one.name, other.name]));
}

// The links that no line of this node's own peers stands for: those that work, planned ones that do not, and planned
// ones of which nothing is known.
function sortLinks(members, planned, cluster) {
    const byName = new Map(members.map(one => [one.name, one]));
    const key = ends => JSON.stringify([...ends].sort());
    const open = cluster?.open_links ?? [];
    const works = new Set(open.map(key));
    const reports = one => one.self || (cluster.knows_links && (one.via || one.link?.state === "active") );
    const isDrawn = ends => ends.every(end => byName.has(end)) &&
        !(ends.some(end => byName.get(end).self) && ends.some(end => byName.get(end).link));
    const others = planned.filter(ends => isDrawn(ends) && !works.has(key(ends)));
    const isDown = ends => ends.some(end => reports(byName.get(end)));
    return {open: open.filter(isDrawn), down: others.filter(isDown), planned: others.filter(ends => !isDown(ends))};
}

// Members of one relay, then of one region, stand side by side. Each has a height of its own, so that names do not
// meet; a relay stands between the members that it serves and the middle.
function place(members, links) {
    const near = new Map(members.map(one => [one.name, []]));
    for (const [one, other] of links) {
        near.get(one)?.push(other);
        near.get(other)?.push(one);
    }
    let inside = members.filter(one => one.relays && members.length > 2);
    if (inside.length === 0 && members.length > 8) inside = members.filter(one => one.self);
    const relays = new Set(inside.map(one => one.name));
    const groupOf = one => `${near.get(one.name).find(other => relays.has(other)) ?? ""}\n${one.region}\n${one.name}`;
    const around = members.filter(one => !relays.has(one.name)).sort((a, b) => groupOf(a) < groupOf(b) ? -1 : 1);
    const right = Math.ceil(around.length / 2);
    const tall = Math.max(90, right * row_height / 2);
    const places = new Map();
    around.forEach((one, at) => {
        const [rank, of, sign] = at < right ? [at, right, 1] : [around.length - 1 - at, around.length - right, -1];
        const y = (2 * rank + 1) / of - 1;
        places.set(one.name, {x: sign * side * Math.sqrt(1 - y * y * 0.8), y: y * tall, sign});
    });
    const taken = [];
    for (const one of inside) {
        const served = near.get(one.name).filter(other => !relays.has(other)).map(other => places.get(other));
        const mean = axis => served.reduce((sum, at) => sum + (at?.[axis] ?? 0), 0) / (served.length || 1) * 0.6;
        const at = {x: mean("x"), y: mean("y"), sign: 0};
        while (taken.some(other => Math.abs(other.y - at.y) < 32 && Math.abs(other.x - at.x) < 90)) at.y += 32;
        taken.push(at);
        places.set(one.name, at);
    }
    return {places, tall};
}

function label(member) {
    const late = member.link?.lag !== "normal" && member.link?.lag_ms > 0;
    const more = member.self ? "this node" : member.level === "bad" || member.stopped ? member.state :
        late ? `${duration(member.link.lag_ms)} behind` : member.level === "warn" ? member.state : "";
    const letters = [...name(member.name)];
    const room = letters_max - (more && more.length + 1);
    return [letters.length > room ? `${letters.slice(0, room - 1).join("")}…` : letters.join(""), more && ` ${more}`];
}

// What the lines mean, as far as they are there.
const meanings = {
    good: "linked with this node", busy: "linked, and changes are on their way", warn: "behind, paused or not ready",
    bad: "away", open: "a link between others", down: "planned, but down", planned: "planned between others",
};

function showLegend(drawn) {
    keep(byId("legend"), Object.keys(meanings).filter(kind => drawn.has(kind)), kind => kind, kind => {
        const line = draw("path", {d: "M0 5H34", class: far_kinds.includes(kind) ? kind : `link ${kind}`});
        const picture = draw("svg", {class: "lines", viewBox: "0 0 34 10", "aria-hidden": true}, line);
        return make("li", {}, picture, meanings[kind]);
    }, () => {});
}

export function show(members, cluster) {
    const readable = members.length > 1 && members.length <= members_max;
    byId("graph").hidden = !readable;
    if (!readable) return;
    const links = linksOf(members, cluster);
    const {places, tall} = place(members, links);
    const svg = byId("links");
    svg.setAttribute("viewBox", `${-width / 2} ${-tall - 24} ${width} ${2 * tall + 48}`);
    if (!svg.firstChild) svg.append(...far_kinds.map(kind => draw("path", {class: kind})), draw("g"), draw("g"));
    const [own, dots] = [...svg.children].slice(far_kinds.length);

    const here = members.find(one => one.self);
    const line = (a, b) => `M${a.x.toFixed()} ${a.y.toFixed()}L${b.x.toFixed()} ${b.y.toFixed()}`;
    const far = sortLinks(members, links, cluster);
    far_kinds.forEach((kind, at) => {
        const path = svg.children[at];
        path.setAttribute("d", far[kind].map(([one, other]) => line(places.get(one), places.get(other))).join(""));
        path.style.opacity = Math.min(1, 0.2 + 60 / far[kind].length);
    });
    const drawn = new Set(far_kinds.filter(kind => far[kind].length > 0));
    keep(own, members.filter(one => one.link && !one.link.stopped), one => one.name, () => draw("path"), (path, one) => {
        path.setAttribute("d", line(places.get(here.name), places.get(one.name)));
        const busy = one.link.changes_in_per_s + one.link.changes_out_per_s > 0;
        path.setAttribute("class", `link ${one.level}${busy && one.level !== "bad" ? " busy" : ""}`);
        drawn.add(busy && one.level === "good" ? "busy" : one.level);
    });
    showLegend(drawn);
    keep(dots, members, one => one.name,
        () => draw("g", {}, draw("title"), draw("circle"), draw("text", {}, draw("tspan"), draw("tspan"))),
        (group, one) => {
            const [title, circle, text] = group.children;
            const {x, y, sign} = places.get(one.name);
            group.setAttribute("class", `${one.level}${one.primary ? " primary" : ""}${sign ? "" : " inside"}`);
            group.setAttribute("transform", `translate(${x.toFixed()} ${y.toFixed()})`);
            circle.setAttribute("r", one.self ? 8 : 6);
            text.setAttribute("x", 14 * sign);
            text.setAttribute("y", sign ? 4 : -12);
            text.setAttribute("text-anchor", ["end", "middle", "start"][sign + 1]);
            const [who, more] = label(one);
            say(title, `${name(one.name)}: ${one.state}`);
            say(text.firstChild, who);
            say(text.lastChild, more);
        });
    say(byId("graph-caption"), links.length > 0 ? "" : "This node knows only its own links.");
}
