// Asks the node how it is while somebody looks, and shows the answers.
import * as areas from "./areas.js";
import "./ask.js";
import * as conflicts from "./conflicts.js";
import * as devices from "./devices.js";
import {byId, say} from "./elements.js";
import * as keys from "./keys.js";
import {membersOf, show as showMembers} from "./members.js";
import {show as showOverview, showSilence} from "./overview.js";
import * as presence from "./presence.js";
import {Refusal, area, inArea, read, rest, tolerate, untilAnswered} from "./request.js";
import {showArchive, showDisk, showPrimary} from "./roles.js";
import {moment, name} from "./wording.js";

const every_ms = 1500;
const refused_every_ms = 15_000; // where the token does not allow all of it: what a role allows changes rarely

let node = "The node";
let answered = new Date();

// `problem` is why there was no answer, null if there was one.
function showContact(problem) {
    if (problem?.status === 401) return;
    document.body.classList.toggle("silent", problem !== null);
    say(byId("contact-text"), problem ? "no answer" : "live");
    const banner = byId("silence");
    banner.hidden = !problem;
    if (!problem) return say(banner, "");
    const why = problem instanceof Refusal ? `It says: ${problem.message}.` :
        "Does it still run, and can this machine reach it?";
    say(banner, `${node} has not answered since ${moment(answered)}. What you see below is from then. ${why}`);
    showSilence(node);
}

function showNames(status) {
    node = name(status.name);
    say(byId("node"), node);
    say(byId("cluster"), `${status.region ? `${name(status.region)} · ` : ""}cluster ${name(status.cluster)}`);
    say(byId("version"), `weft ${status.version}, replica ${status.replica_id}`);
}

let shownFor = null;

// Conflicts follow from the state and the rules, so they are asked for when one of these has changed.
async function lookAtConflicts(status) {
    conflicts.showAges();
    const now = status ? `${status.digest} ${status.rules_version}` : null;
    if (status && now === shownFor) return;
    await conflicts.look();
    shownFor = now;
}

// What the node tells; null where the token does not allow it, and then why. Throws where there is no answer.
async function ask() {
    const refused = [];
    const [status, cluster, primary, health] = await Promise.all(
        ["/v1/status", "/v1/members", "/v1/primary", "/v1/health"].map(path => read(path).catch(error => {
            if (error.status !== 403) throw error;
            refused.push(error.message);
            return null;
        })));
    return {status, cluster, primary, health, refused};
}

function show({status, cluster, primary, health, refused}) {
    const members = status ? membersOf(status, cluster, primary) : [];
    showOverview({status, health, primary, members, refused});
    byId("members").hidden = byId("archive").hidden = byId("disk").hidden = !status;
    byId("primary").hidden = !primary;
    if (primary) showPrimary(primary);
    if (status) {
        showNames(status);
        showMembers(members, status, cluster);
        showArchive(status);
        showDisk(status, health);
    }
    areas.show(status?.areas);
    devices.show(status);
    if (status) conflicts.lookAtRules(status).catch(tolerate(() => {}));
    if (status) presence.look().catch(tolerate(() => {}));
    showArea(status).catch(tolerate(conflicts.showRefusal));
}

// An area has a status of its own, with its count of objects and its digest.
async function showArea(ofNode) {
    const status = area && ofNode ? await read(inArea("/v1/status")) : ofNode;
    keys.countObjects(status).catch(tolerate(() => {}));
    await lookAtConflicts(status);
}

async function follow() {
    for (;;) {
        let pause_ms = every_ms;
        const answers = await ask().catch(showContact);
        if (answers) {
            answered = new Date();
            showContact(null);
            if (answers.refused.length > 0) pause_ms = refused_every_ms;
            try {
                show(answers);
            } catch (error) {
                reportError(error); // a part that cannot be shown does not end the others
            }
        }
        await rest(pause_ms);
    }
}

// Nobody sees a button for writing whose token may only read, or where the node may not write.
async function askForRights() {
    const {writes} = await untilAnswered(() => read("/v1/rights"));
    document.body.classList.toggle("writes", writes);
}

askForRights().catch(tolerate(() => {}));
keys.follow();
follow();
