// The members of the cluster, as this node sees them: a table, and beside it the graph of their links.
import {breakable, byId, command, keep, make, say} from "./elements.js";
import {show as showGraph} from "./graph.js";
import {count, duration, name} from "./wording.js";

const rows_at_first = 12;
let all = false;
let latest = null;

// What a state is called here, and how bad it is.
const states = {
    self: ["this node", "good"],
    active: ["linked", "good"],
    relayed: ["through others", "far"],
    catching_up: ["catching up", "warn"],
    initializing: ["connecting", "warn"],
    paused: ["paused here", "warn"],
    blocked: ["blocked", "bad"],
    stopped: ["stopped", "far"],
    failed: ["away", "bad"],
    away: ["away", "bad"],
};

// The list of members joined with what the links tell. Nodes that were started with --peer have no such list.
export function membersOf(status, cluster, primary) {
    const links = new Map(status.peers.map(peer => [peer.name || peer.url, peer]));
    const listed = new Map((cluster?.members ?? []).map(member => [member.name, member]));
    const names = new Set([status.name, ...listed.keys(), ...links.keys()]);
    return [...names].filter(each => listed.get(each)?.state !== "removed").map(each => {
        const member = listed.get(each);
        // A relayed member is shown by its way, also if the plan has a link with it, unless that link is held up.
        const isHeld = ["paused", "blocked"].includes(links.get(each)?.state);
        const link = member?.state === "relayed" && !isHeld ? undefined : links.get(each);
        const self = each === status.name;
        const stopped = link?.stopped || member?.stopped;
        const named = self ? "self" : stopped ? "stopped" : link?.state ?? member?.state;
        const [state, level] = states[named] ?? [link?.state, "warn"];
        const via = member?.via;
        const late = via ? member.lag !== "normal" : level === "good" && link && link.lag !== "normal";
        return {
            name: each, self, via, stopped, link, primary: each === primary?.primary,
            state: via && !link ? `${late ? "behind, " : ""}through ${name(via)}` : state, level: late ? "warn" : level,
            region: (self ? status.region : member?.region) ?? "", relays: member?.role === "relay",
            only_dials: member?.url === "",
        };
    });
}

function row() {
    const cell = (...parts) => make("td", {}, ...parts, make("small"));
    return make("tr", {},
        make("th", {scope: "row"}, make("bdi"), " ", make("span"), make("small")),
        cell(make("span", {className: "dot"}), make("span")), cell(make("span")),
        make("td", {className: "wide"}));
}

function fill(element, member) {
    const {link} = member;
    const [who, state, behind, trip] = element.children;
    element.className = member.level;
    say(who.children[0], ...breakable(name(member.name)));
    say(who.children[1], member.primary ? "primary" : "");
    say(who.children[2], member.region && name(member.region));
    say(state.children[1], member.state);
    say(state.children[2], link?.stopped ? "" : link?.error ?? "");
    const waits = link && (link.lag_ms > 0 || link.lag_changes > 0);
    say(behind.children[0], waits ? (link.lag_ms > 0 ? duration(link.lag_ms) : "") : link ? "nothing" : "–");
    say(behind.children[1], waits && link.lag_changes > 0 ? count(link.lag_changes, "change") : "");
    const open = link && link.state !== "failed";
    say(trip, open && link.rtt_us > 0 ? duration(link.rtt_us / 1000) : "");
}

const badness = {bad: 0, warn: 1, good: 2, far: 3};

function showTable(members) {
    const sorted = [...members].sort((one, other) => badness[one.level] - badness[other.level] ||
        other.self - one.self || (one.name < other.name ? -1 : 1));
    const shown = all ? sorted : sorted.slice(0, rows_at_first);
    byId("members-table").hidden = false;
    keep(byId("members-table").tBodies[0], shown, member => member.name, row, fill);
    const more = byId("members-more");
    more.hidden = members.length <= rows_at_first;
    say(more, all ? "Show fewer" : `Show all ${count(members.length)} members`);
}

const plans = {
    mesh: "Every member has a link with every other (mesh).",
    star: "All members have a link with the hub (star).",
    tree: "The links are a tree.",
    regions: "Each region has its own links, and some members link the regions.",
    links: "The links are those that were listed.",
};

// Partial members link only with full ones, whatever the plan.
function planWords({plan, members}) {
    const there = members.filter(one => one.state !== "removed");
    const full = there.filter(one => !one.partial);
    if (full.length === there.length) return plans[plan.kind];
    if (full.length === 1) return `Each partial member has a link with ${name(full[0].name)} (star).`;
    return `Partial members have links with full ones. Among the full ones: ${plans[plan.kind]}`;
}

export function show(members, status, cluster) {
    latest = [members, status, cluster];
    if (members.length === 1) {
        say(byId("members-state"), `${name(status.name)} is alone. Start another member with `,
            command(`weft serve --dir DIR --listen URL --join ${status.listen[0] ?? "URL"}`), ".");
    } else {
        say(byId("members-state"), cluster?.members.length > 0 ? planWords(cluster) : "");
    }
    showTable(members);
    showGraph(members, cluster);
}

byId("members-more").onclick = () => {
    all = !all;
    show(...latest);
};
