// Who is the primary, how far archive and backup have come, and what is on the disk.
import {byId, command, keepTerms, make, say} from "./elements.js";
import {age, bytes, count, duration, moment, name} from "./wording.js";

const timeOf = text => make("time", {dateTime: text, title: text}, moment(new Date(text)));
const amount = part => part.changes > 0 ? `${count(part.changes, "change")}, ${bytes(part.bytes)}` : "nothing";

function lastChange({failovers: [last]}) {
    if (!last?.from) return null;
    const missing = last.missing_operations;
    return `from ${name(last.from)} to ${name(last.to)}, after ${duration(last.elected_after_ms)}` +
        (missing > 0 ? `; ${count(missing, "operation")} of ${name(last.from)} will come when it is back` : "");
}

export function showPrimary(now) {
    const [, words, list] = byId("primary").children;
    if (!now.enabled) {
        say(words, "Nobody is the primary, and nobody has to be: every member takes writes. ",
            "For a job that must run in one place only: ", command("weft primary enable"), ".");
    } else {
        say(words, now.primary ? "" : `Nobody is the primary: ${now.why}. Every member still takes writes.`);
    }
    keepTerms(list, now.enabled ? [
        ["Primary", now.primary && `${name(now.primary)}${now.here ? " (this node)" : ""}`],
        ["Since", now.primary && now.since && make("span", {}, timeOf(now.since), `, because ${now.why}`)],
        ["Votes", now.voters.map(one => name(one.name) + (one.self || one.linked || one.relayed ? "" : " (away)"))
            .join(", ")],
        ["Last change", lastChange(now)],
    ] : []);
}

function cacheTerms(cache) {
    const words = reason => reason.replaceAll("_", " ");
    const {bytes: all = 0, by_reason = {}, largest = []} = cache?.unpackable ?? {};
    return [
        ["Cache", cache?.disk_bytes > 0 && `${bytes(cache.hot_bytes)} hot, with a budget of ` +
            `${bytes(cache.budget_bytes)}; ${bytes(cache.disk_bytes)} on disk`],
        ["Cannot be packed", all > 0 && `${bytes(all)}: ` +
            Object.entries(by_reason).map(([why, size]) => `${words(why)} ${bytes(size)}`).join(", ")],
        ["Largest of these", largest.map(one => name(one.key) + (one.area ? ` in ${name(one.area)}` : "") +
            ` (${bytes(one.bytes)}, ${words(one.reason)})`).join(", ")],
    ];
}

export function showDisk(status, health) {
    const free = health?.checks.disk?.[0].observedValue;
    const snapshot = status.snapshots.at(-1);
    keepTerms(byId("disk").querySelector("dl"), [
        ["Free", status.disk_full ? "nothing: writes are refused" : free !== undefined && bytes(free)],
        ["Log", `${bytes(status.log_bytes)}, at most about ${bytes(status.log_bytes_max)}`],
        ["It is kept", [...new Set(status.log_held.map(part => part.why))].join("; ")],
        ["Snapshot", status.snapshot_under_way ? `is being written: ${bytes(status.snapshot_bytes_written)}` :
            snapshot ? `${bytes(snapshot.bytes)}, and ${bytes(status.log_bytes_since_snapshot)} of log since` :
                "none yet"],
        ["Memory", bytes(status.memory_bytes) +
            (status.memory_bytes_max > 0 ? ` of ${bytes(status.memory_bytes_max)}` : "") + " for all areas"],
        ["State", `${bytes(status.state_bytes)} with no key packed, of at most ${bytes(status.state_bytes_max)}`],
        ...cacheTerms(status.cache),
    ]);
}

function newestWords(backups) {
    const {newest, late} = backups ?? {};
    if (!newest) return late ? "none, and one is overdue" : "none yet";
    return make("span", {}, timeOf(newest), `, ${age(new Date(newest))} ago`, late ? ": the next one is overdue" : "");
}

// `backup` is the last attempt of this process. A schedule can fail before it makes one.
function failureWords({backup, backups, backup_failure}) {
    const ended = !backups?.error && backup?.ended;
    return backup_failure && make("span", {}, ...ended ? [timeOf(ended), ": "] : [], backup_failure);
}

export function showArchive(status) {
    const {archive, backup, backups, rpo, only_here} = status;
    const [, words, list] = byId("archive").children;
    const isPartial = status.areas.partial || status.device;
    if (archive) say(words, "");
    else if (isPartial) say(words, "Only full members archive and make backups. Their pages tell of them.");
    else say(words, "There is no archive: what is deleted by mistake, or lost with all machines, cannot be brought ",
        "back. Start every member with ", command("--archive URL"), ".");
    const until = archive?.complete_until;
    keepTerms(list, [
        ["Place", archive && name(archive.url)],
        ["Complete until", until && make("span", {}, timeOf(until), `, ${age(new Date(until))} ago`)],
        ["Waits to be copied", archive && amount(archive.waiting)],
        ["Fails", archive?.error],
        ["Last backup", !isPartial && newestWords(backups)],
        ["Under way", backup?.under_way && `${backup.doing}: ${bytes(backup.done_bytes)} of ${bytes(backup.all_bytes)}`],
        ["Backup failed", failureWords(status)],
        ["Verified", backups?.verified && make("span", {}, timeOf(backups.verified), `: ${backups.damage ?? "good"}`)],
        ["RPO", rpo && `${rpo.missed ? "misses" : "within"} its target of ${rpo.target_s} s`],
        ["Only on this machine", amount(only_here)],
    ]);
}
