// The first screen: is everything all right, and if not, what is to be done?
import {breakable, byId, command, draw, keep, make, say} from "./elements.js";
import * as rates from "./rates.js";
import {area} from "./request.js";
import {age, bytes, count, duration, name, nodeTimeIs} from "./wording.js";

const link = (to, words) => make("a", {href: `#${to}`}, words);

// The page shows the conflicts of one area only.
function whereConflictsWait(status) {
    const common = area ? make("a", {href: `${location.pathname}#conflicts`}, "Settle those of the common area") :
        link("conflicts", "Settle them here");
    return [...status?.conflicts_waiting > 0 ? [common, ". "] : [],
        ...status?.areas.conflicts_waiting > 0 ? [link("areas", "See in which areas they wait"), "."] : []];
}

// What to do about a check that does not pass, where the node's own words do not say it.
const remedies = {
    loop: () => ["Restart the node: nothing else helps."],
    disk: () => ["Delete data, or make space on its disk. It takes writes again by itself."],
    memory: () => [
        "Delete what is not needed, or restart the node with a larger ", command("--state-bytes-max"), "."],
    members: () => ["They are behind other members: ", link("members", "see the members"), "."],
    state: () => ["It is ready once a peer has sent its state: ", link("members", "see the members"), "."],
    areas: () => ["The other areas work. ", link("areas", "See the areas"), "."],
    archive: () => ["Writers go on, and the log is kept for it. Check the place, and the rights to write there."],
    backup: () => ["Check the place, then make one: ", command("weft backup URL"), "."],
    rpo: () => ["Check the archive and the links to other regions."],
    conflicts: whereConflictsWait,
    rules: () => ["Compare ", command("weft rules"), " here and there."],
    primary: () => ["Writes go on at every member. ", link("primary", "See who votes"), "."],
};

function problemOf([check, {status, output, observedValue, componentType}], ofNode) {
    const waiting = count(observedValue ?? 0, "waits for a person", "wait for a person");
    return {
        level: componentType === "node" ? status : "warn", title: name(check),
        text: check === "conflicts" ? waiting : output, remedy: remedies[check]?.(ofNode) ?? [],
    };
}

// Of many that are away one line is enough: the table of members has them on top.
function problemOfPeers(peers) {
    const names = peers.map(([check]) => name(check.slice("peer:".length)));
    const more = names.length > 5 ? ` and ${count(names.length - 5)} more` : "";
    return {
        level: "warn", title: names.length > 1 ? `${count(names.length)} members` : names[0],
        text: names.length > 1 ? `away or behind: ${names.slice(0, 5).join(", ")}${more}` : peers[0][1].output,
        remedy: ["What is missing there is sent once it can be taken. ", link("members", "See the members"), "."],
    };
}

function problemsOf(status, health) {
    const bad = Object.entries(health.checks).map(([check, [one]]) => [check, one])
        .filter(([, one]) => one.status !== "pass");
    const isPeer = ([check]) => check.startsWith("peer:");
    const problems = bad.filter(one => !isPeer(one)).map(one => problemOf(one, status));
    const peers = bad.filter(isPeer);
    if (peers.length > 0) problems.push(problemOfPeers(peers));
    if (status?.unclaimed_counters > 0) {
        problems.push({
            level: "warn", title: "counters", remedy: ["Claim them: ", command("weft claim"), "."],
            text: `${count(status.unclaimed_counters, "has", "have")} rights of an earlier life of this node`,
        });
    }
    return problems.sort((one, other) => (other.level === "fail") - (one.level === "fail"));
}

function showProblems(problems) {
    keep(byId("problems"), problems, one => one.title,
        () => make("li", {}, make("b"), ": ", make("bdi"), make("p")),
        (item, {level, title, text, remedy}) => {
            item.className = level;
            say(item.children[0], title);
            say(item.children[1], text);
            say(item.children[2], ...remedy);
        });
}

function showChecks(health) {
    const checks = Object.entries(health.checks);
    const passed = checks.filter(([, [one]]) => one.status === "pass").length;
    byId("checks").hidden = false;
    say(byId("checks-count"), `${count(passed)} of ${count(checks.length, "check")} pass`);
    keep(byId("checks-list"), checks, ([check]) => check, () => make("li", {}, make("b"), " ", make("bdi")),
        (item, [check, [one]]) => {
            item.className = one.status;
            say(item.firstChild, name(check));
            say(item.lastChild, one.output);
        });
}

// Each figure: its label, the figure, more about it, and whether it is a reason to worry.
function archiveFigure(archive) {
    if (!archive) return ["Archive", "none", ""];
    if (archive.error) return ["Archive", "fails", `for ${age(new Date(archive.failing_since))}`, true];
    if (archive.late) return ["Archive", "is behind", "it does not advance", true];
    const {changes} = archive.waiting;
    return ["Archive", "works", changes > 0 ? count(changes, "change waits", "changes wait") : "has all changes"];
}

function diskFigure(status, health) {
    const disk = health?.checks.disk?.[0];
    const free = disk?.observedValue;
    return ["Free on the disk", status.disk_full ? "nothing" : free === undefined ? "not known" : bytes(free),
        `the log takes ${bytes(status.log_bytes)}`, disk && disk.status !== "pass"];
}

function conflictsFigure(status) {
    const waiting = status.conflicts_waiting + status.areas.conflicts_waiting;
    const decided = status.conflicts + status.areas.conflicts - waiting;
    const byRules = decided > 0 ? `${count(decided)} decided by rules` : "";
    if (waiting === 0) return ["Conflicts", decided > 0 ? "none waits" : "none", byRules];
    return ["Conflicts", count(waiting), `for you to settle${byRules && `; ${byRules}`}`, true];
}

function figuresOf(status, members, primary, health) {
    const away = members.filter(one => one.level === "bad").length;
    const last = status.peers.reduce((one, peer) => peer.lag_ms > (one?.lag_ms ?? 0) ? peer : one, null);
    return {
        members: ["Members", count(members.length), away > 0 ? `${count(away)} away` : "", away > 0],
        lag: ["Furthest behind", last ? duration(last.lag_ms) : "nobody", last ? breakable(name(last.name)) : "",
            last && last.lag !== "normal"],
        conflicts: conflictsFigure(status),
        primary: ["Primary", primary?.primary ? breakable(name(primary.primary)) : "nobody",
            primary?.enabled === false ? "none is wanted" : "", primary?.enabled && !primary.primary],
        archive: archiveFigure(status.archive),
        disk: diskFigure(status, health),
        changes: ["Changes per second", ...rates.words()],
        keys: ["Objects", count(status.objects + status.areas.objects), status.areas.held > 0 ?
            `in ${count(status.areas.held + 1, "area")}` : `${bytes(status.memory_bytes)} of memory`],
    };
}

const sections = {lag: "members", changes: "keys"}; // of figures that have none of their own

function showFigures(figures) {
    keep(byId("figures"), Object.entries(figures), ([place]) => place,
        ([place]) => make("li", {}, make("a", {href: `#${sections[place] ?? place}`},
            make("span"), make("b"), make("small"))),
        (item, [, [label, figure, more, worries]]) => {
            item.className = worries ? "warn" : "";
            [label, figure, more].forEach((text, at) => say(item.firstChild.children[at], ...[text].flat()));
        });
}

let rateLine = null;

// Below the figure of changes per second: how it was in the last minutes.
function showRates() {
    if (!rateLine) {
        rateLine = draw("path");
        document.querySelector("#figures [href='#keys']").append(draw("svg", {
            viewBox: `0 0 ${rates.width} ${rates.height}`, preserveAspectRatio: "none", "aria-hidden": true,
        }, rateLine));
    }
    rateLine.setAttribute("d", rates.line());
}

function showVerdict(level, first, more) {
    byId("overview").className = level;
    say(byId("verdict"), first);
    say(byId("verdict-more"), more);
    document.title = `${first} · weft`;
}

function judge(health, problems) {
    const node = name(health.serviceId);
    if (!health.ready) return showVerdict("fail", `${node} cannot serve`, "Send clients to another member meanwhile.");
    if (problems.length === 0)
        return showVerdict("pass", `All is well with ${node}`, "It takes reads and writes, and nothing waits for you.");
    showVerdict("warn", `${node} works, and ${count(problems.length, "thing needs", "things need")} attention`, "");
}

export const showSilence = node => showVerdict("fail", `${node} does not answer`, "");

// What the node answered, null for what it did not tell, and why it did not.
export function show({status, health, primary, members, refused}) {
    if (health) {
        nodeTimeIs(new Date(health.checks.loop[0].time));
        const problems = problemsOf(status, health);
        showProblems(problems);
        judge(health, problems);
        showChecks(health);
    } else {
        showVerdict("", "You may see a part of this node", `The node says: ${refused[0]}`);
    }
    if (!status) return;
    rates.note(status.changes);
    showFigures(figuresOf(status, members, primary, health));
    showRates();
}
