#include "base/limits.hpp"
#include "health/health.hpp"

#include <algorithm>
#include <charconv>
#include <utility>
#include <vector>

// https://prometheus.io/docs/instrumenting/exposition_formats/ and its naming rules: seconds, bytes, counters
// end in _total.
namespace weft {
namespace {

std::string escaped(std::string_view text) {
    std::string out;
    for (char c : text) {
        if (c == '\n') {
            out += "\\n";
        } else {
            if (c == '\\' || c == '"') out += '\\';
            out += c;
        }
    }
    return out;
}

std::string number_text(double number) {
    std::array<char, 32> digits{};
    auto end = std::to_chars(digits.data(), digits.data() + digits.size(), number).ptr;
    return {digits.data(), end};
}

using labels = std::vector<std::pair<std::string_view, std::string>>;

class text_format {
public:
    // Begins a metric; its samples follow.
    void gauge(std::string_view name, std::string_view help) { begin(name, help, "gauge"); }
    void counter(std::string_view name, std::string_view help) { begin(name, help, "counter"); }
    void sample(double number, const labels& of = {}) {
        out_ += name_;
        for (std::size_t i = 0; i < of.size(); ++i) {
            out_ += i == 0 ? '{' : ',';
            out_ += std::string(of[i].first) + "=\"" + escaped(of[i].second) + '"';
        }
        if (!of.empty()) out_ += '}';
        out_ += ' ' + number_text(number) + '\n';
    }
    void gauge(std::string_view name, std::string_view help, double number) {
        gauge(name, help);
        sample(number);
    }
    void counter(std::string_view name, std::string_view help, double number) {
        counter(name, help);
        sample(number);
    }
    [[nodiscard]] std::string take() { return std::move(out_); }

private:
    void begin(std::string_view name, std::string_view help, std::string_view type) {
        name_ = "weft_" + std::string(name);
        out_ += "# HELP " + name_ + ' ' + std::string(help) + '\n';
        out_ += "# TYPE " + name_ + ' ' + std::string(type) + '\n';
    }

    std::string name_;
    std::string out_;
};

double seconds(std::uint64_t ms) { return static_cast<double>(ms) / 1'000; }
double seconds(std::int64_t ms) { return static_cast<double>(ms) / 1'000; }
double whole(std::uint64_t number) { return static_cast<double>(number); }

void add_links(text_format& out, const std::vector<link_progress>& links) {
    if (links.empty()) return;
    out.gauge("link_waiting_bytes", "Bytes of all open areas that wait for the link with a peer.");
    for (const link_progress& one : links)
        out.sample(whole(one.waiting_bytes), {{"peer", one.peer}});
    out.gauge("link_remaining_seconds", "How long they take at the rate that the link delivers.");
    for (const link_progress& one : links) {
        if (one.remaining_ms) out.sample(seconds(*one.remaining_ms), {{"peer", one.peer}});
    }
}

void add_usage(text_format& out, const std::vector<link_usage>& usage) {
    if (usage.empty()) return;
    out.gauge("link_today_bytes", "Bytes to and from a peer today, in UTC.");
    for (const link_usage& one : usage) out.sample(whole(one.today_bytes), {{"peer", one.peer}});
    out.gauge("link_month_bytes", "Bytes to and from a peer in this month, in UTC.");
    for (const link_usage& one : usage) out.sample(whole(one.month_bytes), {{"peer", one.peer}});
}

void add_reach(text_format& out, const replica_status& status) {
    if (status.peers.empty() && status.distant.empty()) return;
    out.gauge("member_reached", "Whether changes reach a member, over a link or through others.");
    for (const peer_status& p : status.peers) {
        const bool linked = p.state == peer_state::active || p.state == peer_state::catching_up;
        if (!status.way_to(p.name).empty()) continue;
        out.sample(linked ? 1 : 0, {{"member", p.name.empty() ? p.url : p.name}});
    }
    for (const distant_member& one : status.distant)
        out.sample(one.state == member_state::away ? 0 : 1, {{"member", one.name}});
}

void add_peers(text_format& out, const std::vector<peer_status>& peers) {
    auto each = [&](auto sample) {
        for (const peer_status& peer : peers)
            out.sample(sample(peer), {{"peer", peer.name.empty() ? peer.url : peer.name}});
    };
    if (peers.empty()) return;
    out.gauge("link_up", "Whether a peer is linked, and was heard within three heartbeats.");
    each([](const peer_status& p) {
        bool linked = p.state == peer_state::active || p.state == peer_state::catching_up;
        return linked && p.silent_ms < std::int64_t{3} * limits::heartbeat_ms ? 1 : 0;
    });
    out.gauge("peer_lag_seconds",
              "Replication lag: for how long a peer has lacked a change that this node has.");
    each([](const peer_status& p) { return seconds(p.lag_ms); });
    out.gauge("peer_lag_operations",
              "Operations of this node's log that a peer has not confirmed.");
    each([](const peer_status& p) { return whole(p.lag_ops); });
    out.gauge("peer_lag_bytes", "Bytes of this node's log that a peer has not confirmed.");
    each([](const peer_status& p) { return whole(p.lag_bytes); });
    out.gauge("peer_round_trip_seconds", "Round-trip time of the last heartbeat.");
    each([](const peer_status& p) { return static_cast<double>(p.rtt_us) / 1e6; });
    out.gauge("peer_state_differs",
              "Whether a peer holds another state though it saw the same changes.");
    each([](const peer_status& p) { return p.digest_mismatch ? 1 : 0; });
    out.counter("peer_received_bytes_total", "Bytes of frames from a peer.");
    each([](const peer_status& p) { return whole(p.bytes_in); });
    out.counter("peer_sent_bytes_total", "Bytes of frames to a peer.");
    each([](const peer_status& p) { return whole(p.bytes_out); });
    out.counter("peer_received_changes_total", "Changes that were received from a peer.");
    each([](const peer_status& p) { return whole(p.changes_in); });
    out.counter("peer_sent_changes_total", "Changes that were sent to a peer.");
    each([](const peer_status& p) { return whole(p.changes_out); });
}

void add_cache(text_format& out, const cache_status& cache) {
    out.gauge("cache_limit_bytes", "Budget for hot and decoded keys.", whole(cache.budget_bytes));
    out.gauge("cache_hot_bytes", "Memory of the keys and index entries that could be packed.",
              whole(cache.hot_bytes));
    out.gauge("cache_disk_bytes", "Blocks and checkpoints on disk.", whole(cache.disk_bytes));
    out.counter("cache_hits_total", "Reads of single keys that needed no block.",
                whole(cache.hits));
    out.counter("cache_misses_total", "Reads of single keys that needed a block.",
                whole(cache.misses));
    out.counter("cache_writers_waited_seconds_total", "Time for which packing has stopped an area.",
                whole(cache.writers_waited_us) / 1e6);
}

void add_storage(text_format& out, const health_facts& now) {
    const replica_status& status = now.status;
    out.gauge("objects", "Objects, not counting weft's internal ones.", whole(status.objects));
    out.gauge("objects_expired", "Objects that have expired, and are not removed yet.",
              whole(status.expired_objects));
    out.gauge("state_bytes", "Memory of the state.", whole(status.state_bytes));
    out.gauge("state_limit_bytes", "Limit of the state's memory.", whole(status.state_bytes_max));
    out.gauge("memory_bytes", "Memory of the states of all areas.", whole(status.memory_bytes));
    out.gauge("memory_limit_bytes", "Limit of the memory of all areas; 0 if there is none.",
              whole(status.memory_bytes_max));
    if (status.cache) add_cache(out, *status.cache);
    out.gauge("log_bytes", "The log on disk.", whole(status.log_bytes));
    out.gauge("log_limit_bytes", "Limit of the log that is kept for members that are away.",
              whole(status.log_bytes_max));
    out.gauge("log_since_snapshot_bytes", "Log since the newest snapshot.",
              whole(status.log_bytes_since_snapshot));
    out.gauge("buffer_limit_bytes", "Limit of the memory for buffers.",
              whole(status.buffer_bytes_max));
    out.gauge("buffer_bytes", "Memory in buffers, by kind of buffer.");
    for (auto [place, bytes] : {std::pair{"log", status.log_tail_bytes},
                                {"held_back", status.held_back_bytes},
                                {"sending", status.sending_bytes},
                                {"arriving", status.arriving_bytes},
                                {"vectors", status.vector_bytes}})
        out.sample(whole(bytes), {{"place", place}});
    if (now.disk_bytes > 0) {
        out.gauge("disk_free_bytes", "Free space on the data directory's file system.",
                  whole(now.disk_free_bytes));
        out.gauge("disk_bytes", "Size of the data directory's file system.", whole(now.disk_bytes));
    }
    out.gauge("disk_freeable_bytes", "What a compaction can free at most.",
              whole(status.disk.freeable_bytes));
    out.gauge("disk_full", "Whether writes are refused for lack of space.",
              status.disk_full ? 1 : 0);
    out.gauge("only_here_bytes", "Changes that no other member and no archive has confirmed.",
              whole(status.only_here.bytes));
    out.gauge("writers_waiting", "Callers that wait for the log.", whole(status.writers_waiting));
    if (status.archive) {
        const archive_status& archive = *status.archive;
        out.gauge("archive_complete_timestamp_seconds",
                  "Time up to which the archive has all changes of this node.",
                  seconds(archive.complete_ms));
        out.gauge("archive_waiting_bytes", "Bytes of changes that are not archived yet.",
                  whole(archive.waiting.bytes));
        out.gauge("archive_failing", "Whether the last attempt to archive failed.",
                  archive.error.empty() ? 0 : 1);
    }
    if (status.backup || status.backups) {
        const backup_record record = status.backups.value_or(backup_record());
        out.gauge("backup_under_way", "Whether a backup is being made.",
                  status.backup && status.backup->under_way ? 1 : 0);
        out.gauge("backup_failed", "Whether the last attempt to make a backup failed.",
                  backup_failure(status).empty() ? 0 : 1);
        out.gauge("backup_last_success_timestamp_seconds",
                  "When the newest backup was made; 0 if there is none.",
                  seconds(record.newest_ms));
        out.gauge("backup_verified_timestamp_seconds",
                  "When the schedule last verified the backups; 0 if it never has.",
                  seconds(record.verified_ms));
        out.gauge("backup_damaged", "Whether that verification failed.",
                  record.damage.empty() ? 0 : 1);
    }
    if (now.targets.rto_s != 0)
        out.gauge("rto_target_seconds", "The time that a failover may take.",
                  whole(now.targets.rto_s));
    if (now.targets.rpo_s != 0) {
        out.gauge("rpo_target_seconds", "The greatest age of a change that a disaster may take.",
                  whole(now.targets.rpo_s));
        out.gauge("rpo_seconds",
                  "Age of the oldest change that neither another region nor the archive has.",
                  seconds(now.rpo_ms));
    }
}

// Totals only: a label for each of 100,000 areas would flood Prometheus.
void add_areas(text_format& out, const area_totals& areas) {
    out.gauge("partial", "Whether this member holds only the areas that it names.",
              areas.partial ? 1 : 0);
    out.gauge("areas_held", "Held areas, not counting the common area.", whole(areas.held));
    out.gauge("areas_open", "Held areas that are in memory.", whole(areas.open));
    out.gauge("areas_not_here_yet", "Held areas whose state has not come.",
              whole(areas.not_here_yet));
    out.gauge("areas_stopped", "Held areas that an error has stopped.", whole(areas.stopped));
    out.gauge("areas_objects", "Objects in the held areas.", whole(areas.objects));
    out.gauge("areas_objects_expired",
              "Objects in the held areas that have expired, and are not removed yet.",
              whole(areas.expired_objects));
    out.gauge("areas_largest_state_bytes", "Memory of the state of the largest held area.",
              whole(areas.largest_state_bytes));
    out.gauge("areas_disk_bytes", "What the held areas take on the disk.", whole(areas.disk_bytes));
    out.gauge("areas_only_here_operations",
              "Operations in areas that no other member and no archive has confirmed.",
              whole(areas.only_here));
    out.gauge("areas_conflicts_waiting", "Conflicts in areas that wait for a person.",
              whole(areas.conflicts_waiting));
}

void add_attachments(text_format& out, const attachment_traffic& files) {
    out.gauge("attachments_wanted", "Attachments that this replica has yet to fetch.",
              whole(files.wanted));
    out.gauge("attachments_wanted_bytes", "What is missing of them.", whole(files.wanted_bytes));
    out.gauge("attachments_stuck",
              "Attachments that nobody gives this replica, or that nobody takes from it.",
              whole(files.stuck));
}

// Totals only, as for areas.
void add_devices(text_format& out, const replica_status& status) {
    if (status.device) {
        out.gauge("device_waits", "On a device: its areas that wait, or 1 if members refuse it.",
                  whole(status.device->waits.size()));
    }
    const device_totals& devices = status.devices;
    if (devices.enrolled == 0 && devices.listening.empty()) return;
    out.gauge("devices_enrolled", "Devices of the cluster.", whole(devices.enrolled));
    out.gauge("devices_linked", "Devices that are linked with this member.", whole(devices.linked));
    out.gauge("devices_waiting", "Linked devices that this member makes wait.",
              whole(devices.waiting));
    out.gauge("devices_paused", "Whether this member serves no device after a restore.",
              devices.paused ? 1 : 0);
    out.counter("devices_refused_total", "Links that were refused at the listeners for devices.",
                whole(devices.refused));
    out.counter("devices_offences_total", "Links that were closed for what a device sent.",
                whole(devices.offences));
}

void add_primary(text_format& out, const primary_status& primary) {
    if (!primary.jobs.empty()) {
        out.gauge("job_running", "Whether a job of the primary runs at this node.");
        for (const job_status& job : primary.jobs)
            out.sample(job.is_running ? 1 : 0, {{"name", job.name}});
        out.gauge("job_failures",
                  "How often in a row a job of the primary has thrown an exception.");
        for (const job_status& job : primary.jobs) out.sample(job.failures, {{"name", job.name}});
    }
    if (!primary.enabled) return;
    out.gauge("primary", "Whether this node is the primary.", primary.here ? 1 : 0);
    out.gauge("primary_known", "Whether this node knows of a primary.",
              primary.name.empty() ? 0 : 1);
    out.gauge("primary_token", "The highest fencing token.", whole(primary.token));
    out.gauge("primary_since_timestamp_seconds", "When the current primary took the role.",
              seconds(primary.since_ms));
    out.gauge("voters", "Members that elect the primary.", whole(primary.voters.size()));
    out.gauge("voters_linked", "Voters that this node is linked with, including itself.",
              whole(static_cast<std::uint64_t>(
                  std::count_if(primary.voters.begin(), primary.voters.end(),
                                [](const voter_status& one) { return one.linked; }))));
    out.counter("elections_total", "How often somebody became the primary.",
                whole(primary.elections));
    if (primary.past.empty()) return;
    const failover& last = primary.past.front();
    out.gauge("last_failover_timestamp_seconds", "When the newest primary was elected.",
              seconds(last.elected_ms));
    out.gauge("last_failover_duration_seconds",
              "How long there was no primary during the last failover.",
              seconds(last.elected_ms - std::min(last.missed_ms, last.elected_ms)));
    out.gauge("last_failover_missing_operations",
              "Operations of the old primary that the new one lacked when it took over.",
              whole(last.missing));
}

} // namespace

std::string metrics_of(const health_facts& now, const health_report& report, std::uint64_t now_ms,
                       bool alive) {
    const replica_status& status = now.status;
    text_format out;
    out.gauge("info", "Identity of this node, in the labels.");
    out.sample(1, {{"name", status.name},
                   {"cluster", status.cluster},
                   {"region", status.region},
                   {"replica_id", to_string(status.id)}});
    out.gauge("alive", "Whether the event loop responds and the log is usable.", alive ? 1 : 0);
    out.gauge("ready", "Whether clients may be sent here.", report.ready() ? 1 : 0);
    out.gauge("time_seconds", "This machine's clock.", seconds(now_ms));
    out.gauge("clock_behind_seconds",
              "How far this machine's clock is behind those of most other members.",
              seconds(status.clock_behind_ms));
    out.gauge("health", "Result of each health check: 0 pass, 1 warn, 2 fail.");
    for (const health_finding& one : report.findings)
        out.sample(static_cast<double>(one.level), {{"check", one.name}});
    add_storage(out, now);
    add_areas(out, status.areas);
    add_devices(out, status);
    add_attachments(out, status.attachments);
    add_peers(out, status.peers);
    add_reach(out, status);
    add_links(out, status.links);
    add_usage(out, status.usage);
    out.gauge("conflicts", "Conflicts between concurrent writes in the current state.",
              whole(status.conflicts));
    out.gauge("conflicts_waiting", "Conflicts that wait for a person.",
              whole(status.conflicts_waiting));
    out.gauge("known_ids", "Replica ids that are known.", whole(status.known_ids));
    add_primary(out, now.primary);
    return out.take();
}

} // namespace weft
