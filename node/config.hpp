#pragma once
#include "node/archive_args.hpp"
#include "recovery/fail_over.hpp"
#include "replica/types/options.hpp"
#include "replica/types/status.hpp"
#include "server/config/configuration.hpp"
#include "server/serve_options.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

// The parsed arguments of each command. docs/commands.md describes every command.
namespace weft {

struct serve_command : configuration {
    std::string dir;
    bool repair = false;     // repair a damaged directory first
    std::string config_file; // the command line overrides it
};

struct repair_command {
    std::string dir;
    std::string cluster; // empty: the directory's own
    bool dry_run = false;
    encryption_key dir_key;
    std::optional<std::uint64_t> cache_bytes;
};

struct rekey_command {
    std::string dir;
    encryption_key from;
    encryption_key to;
    bool json = false;
};

struct link_command {
    std::string dir;
    std::string peer;
    std::string action; // pause, resume or redial
};

struct snapshot_command {
    std::string dir;
    std::optional<std::string> area; // nothing: all that the node holds
};

struct compact_command {
    std::string dir;
    std::string area; // empty: all that the node holds
    bool yes = false;
    bool json = false;
};

struct stdio_command {
    std::string dir;
    bool opens = false; // the directory, if no node runs there
    std::string cluster;
    encryption_key dir_key;
};

struct reload_command {
    std::string dir;
};

struct status_command {
    std::string dir;
    std::string area;
    bool json = false;
};

// What all commands that write have in common.
struct write_options {
    std::string dir;
    std::string area; // empty: the common one
    std::string key;
    std::vector<std::string> fields; // below the key
    std::string type;
    std::string ack;
    double timeout_s = 30;
    bool as_string = false;     // values are text, whatever they look like
    bool as_json = false;       // values are JSON; an array or object is one value
    std::string file;           // that holds the value; "-" for standard input
    bool in_document = false;   // the key must be a remove_wins_map that is there
    std::int64_t expire_ms = 0; // the object's life from now on; 0: its expiry stays as it is
    std::string key_field = {}; // set and put
};

struct expire_command {
    write_options to;
    std::int64_t after_ms = 0; // 0: never
};

struct set_command {
    write_options to;
    std::optional<std::string> value;
};

struct incr_command {
    write_options to;
    std::string by = "1"; // a JSON number
    std::string at_least;
    std::string at_most;
};

struct transfer_command {
    write_options to;
    std::int64_t amount = 0;
    std::string member;
};

struct add_command {
    write_options to;
    std::vector<std::string> members;
};

struct remove_command {
    write_options to;
    std::vector<std::string> members;
    std::optional<std::uint64_t> at = {}; // a position in a list or text, instead of members
    std::uint64_t count = 1;
};

struct insert_command {
    write_options to;
    std::vector<std::string> members;
    std::optional<std::uint64_t> at = {}; // nothing: at the end
    std::string as = {};                  // the type of the objects to make; empty: plain values
};

struct convert_command {
    write_options to;
};

struct edit_command {
    write_options to;
};

struct put_command {
    write_options to;
    std::string field;
    std::optional<std::string> value;
};

struct delete_command {
    write_options to;                       // without a key
    std::vector<std::string> members = {};  // the keys to delete
    std::optional<std::string> prefix = {}; // instead of `members`: all keys with this prefix
    bool dry_run = false;
    bool yes = false; // ask for no confirmation
    bool json = false;
};

struct get_command {
    std::string dir;
    std::string area;
    std::string key;
    std::vector<std::string> fields; // below the key
    std::string type;
    bool json = false;
    bool siblings = false;
    std::string yjs = {}; // the form in which a document of editors is read
    std::string root = {};
    bool skip_hidden = false;
};

struct attach_command {
    write_options to;               // `type` is the media type
    std::vector<std::string> words; // the fields, then the file
    std::uint32_t kept = 0;
    bool json = false;
};

struct attachment_get_command {
    std::string dir;
    std::string area;
    std::vector<std::string> words; // the key, then the fields
    std::string sha256;
    std::string output; // empty or "-": standard output
    double timeout_s = 30;
    bool json = false;
};

struct attachments_command {
    std::string dir;
    std::optional<std::string> area; // nothing: all areas
    bool json = false;
    bool collects = false;
    std::optional<double> unused_s;
    bool dry_run = false;
};

// 'weft conflicts': what to list, or how to settle one.
struct conflicts_command {
    enum class what : std::uint8_t { list, show, resolve, watch };
    what asked = what::list;
    write_options to;        // where; its key is the prefix of list and watch
    bool all = false;        // also conflicts that a rule resolved
    std::uint64_t limit = 0; // of list: no more than that; 0: all
    bool json = false;
    std::uint64_t take = 0; // the number of a sibling
    std::optional<std::string> value;
    std::string merge_file; // "-" for standard input
    bool remove = false;
    std::string seen; // the conflict's id when the decision was made
    std::string who;
};

struct audit_command {
    std::string dir;
    std::string area;
    std::string since;
    std::string until;
    std::string key;
    std::string prefix;
    std::string strategy;
    std::string replica;
    bool json = false;
};

// How a plan is reported.
struct plan_report {
    std::string svg;  // where the picture goes, if anywhere
    std::string from; // the member whose change the picture shows; empty for the first
    bool json = false;
};

struct scenario_command {
    std::string file;
    bool simulate = false; // else only compared
    plan_report how;
};

// Shows the plan of a running cluster, or sets another.
struct topology_command {
    std::string dir;
    std::optional<plan_shape> set;
    bool dry_run = false;
    plan_report how;
};

struct members_command {
    enum class what : std::uint8_t { list, change, remove };
    what asked{};
    std::string dir;
    std::string name;
    member_settings settings;
    bool json = false;
    bool all = false; // also those that were removed
    bool via = false;
};

// The primary of the cluster.
struct primary_command {
    enum class what : std::uint8_t { show, enable, set, disable, transfer, check, is };
    what asked{};
    std::string dir;
    bool json = false;
    // For enable and set: the settings that the user named.
    std::optional<std::string> promote;
    std::optional<double> failback_s; // below 0: never
    std::optional<double> stop_s;
    std::optional<double> heartbeat_s;
    std::optional<double> silence_s;
    std::optional<bool> stay_in_region;
    bool again = false;
    std::string name; // of transfer and is
    double drain_s = 0;
    std::uint64_t fencing_token = 0; // for check
};

struct dr_command {
    enum class what : std::uint8_t { status, run, drill, list, show, clean, fail_over };
    what asked{};
    std::string dir;
    fail_over_options target;
    std::string book; // the name of a shipped runbook, or a file
    std::map<std::string, std::string> variables;
    bool dry_run = false;
    bool here = false;   // run: by this command, and not by the primary
    std::string lose;    // drill: the region
    std::string report;  // drill: a second place for the report
    bool keep = false;   // drill: keep the copy of the data
    store_options store; // how ${archive} is reached
    encryption_key
        dir_key; // run: of the directories that it restores or repairs; drill: of the copy
    bool json = false;
};

struct health_command {
    std::string dir;
    bool json = false;
    bool strict = false; // a warning counts, too
};

struct stop_command {
    std::string dir;
    std::uint64_t after_s = 0;
    bool when_idle = false;
};

// Runs a program only while the node is the primary.
struct primary_run_command {
    std::string dir;
    std::vector<std::string> program; // and its arguments
    bool once = false;                // exit when the node loses the role
    std::string job;                  // if not empty, it runs once in the cluster under that name
    double wait_s = 3'600;            // how long to wait for somebody to begin that job
    bool fenced = false;              // as in job_options
};

struct keys_command {
    std::string dir;
    std::string area;
    std::string prefix;
    bool count = false;
    bool values = false;
    bool json = false;
};

struct sql_command {
    std::string dir;
    std::string area;
    std::optional<std::string> query; // nothing: queries come from standard input
    std::vector<std::string> values;  // of its parameters
    bool as_string = false;
    bool csv = false;
    bool spreadsheet = false; // CSV in which no text is a formula
    bool json = false;
    bool plan = false;
    bool watch = false;
};

struct index_command {
    enum class what : std::uint8_t { list, add, remove };
    what asked{};
    std::string dir;
    std::string area;
    std::string prefix;
    std::string field;
    bool json = false;
};

struct tree_command {
    enum class what : std::uint8_t { list, insert, move, remove, restore, purge };
    what asked{};
    write_options to; // its key may be empty for `list` and `purge`
    std::string prefix;
    std::string record = "{}";
    std::optional<std::string> below;
    std::optional<std::string> before;
    std::optional<std::string> after;
    bool at_top = false;
    std::optional<std::uint64_t> index;
    std::optional<std::uint64_t> levels;
    std::string label;
    bool json = false;
    bool yes = false;
};

struct rules_command {
    std::string dir;
    std::optional<std::string> file; // of rules to store
    bool dry_run = false;
    bool json = false;
};

struct export_command {
    std::string dir;
    std::string area;
    std::string prefix;
};

struct watch_command {
    std::string dir;
    std::string area;
    std::string prefix;
    std::string from; // "now", "state" or a position
    bool presence = false;
};

struct presence_command {
    enum class what : std::uint8_t { show, put, remove, clear };
    what asked{};
    write_options to; // without a key
    std::string name; // of the entry
    std::optional<std::string> value;
    bool json = false;
};

struct publish_command {
    write_options to; // without a key
    std::string topic;
    std::optional<std::string> text;
};

struct listen_command {
    std::string dir;
    std::string area;
    std::string topic; // empty: all
    bool json = false;
};

struct import_command {
    std::string dir;
    std::string area;
    bool names_area = false; // also if it is the common one
    std::string file;        // "-" for standard input
    std::string prefix;
    std::string key_field; // empty: "id", or "_id" where there is no other
    std::string encoding;  // empty: UTF-8
    std::string repeated;  // "merge" or "refuse", which is the default
    bool all_is_text = false;
    std::vector<std::string> numbers;       // columns of a table, as record_shape has them
    std::vector<std::string> comma_numbers; // the same
    std::string ack;
    double timeout_s = 30;
    std::uint64_t batch_lines = 1'000;
    std::string arrays; // "set" or "value", which is the default
    std::string type;   // of the records: "map", which is the default, or "remove_wins_map"
    std::int64_t expire_ms = 0;
    bool progress = false;
    bool json = false;
};

// 'weft bundle' writes changes into a file, and 'weft apply' takes them from files.
struct bundle_command {
    std::string dir;
    std::string area;
    std::string file; // "-" for standard output
    std::string since;
};
struct apply_command {
    std::string dir;
    std::string area;
    std::vector<std::string> files; // "-" for standard input
};

// Makes the secret of a cluster.
struct secret_command {
    std::string file;    // empty: standard output
    bool is_key = false; // for encryption, and no secret for links
};

// Manages the access tokens with which other machines use the nodes.
struct token_command {
    enum class what : std::uint8_t { list, create, revoke, resume };
    what asked{};
    std::string dir;
    std::string name;
    std::string role = "read";
    std::string prefix;
    std::string file; // for a new one; empty: standard output
    bool json = false;
};

struct device_command {
    enum class what : std::uint8_t { list, add, set, revoke, resume };
    what asked{};
    std::string dir;
    std::string prefix; // list
    std::string name;   // list: empty for all
    std::vector<std::string> read;
    std::vector<std::string> write;
    std::vector<std::string> add_read;
    std::vector<std::string> add_write;
    std::vector<std::string> remove;
    std::vector<std::string> addresses;
    std::optional<std::uint64_t> max_area_bytes;
    std::optional<std::uint64_t> max_attachment_bytes;
    std::optional<std::uint64_t> max_areas;
    std::optional<std::uint64_t> max_ids;
    std::optional<std::uint64_t> max_bytes_per_s;
    std::optional<double> for_s;
    bool allow = false;
    resume_options decided; // resume
    std::string file;       // for the invitation; empty: standard output
    bool json = false;
};

struct verify_command {
    std::string dir;
    std::optional<std::string> area; // nothing: all that the node holds
    std::string peer;                // empty: all
    bool only_linked = false;
    bool json = false;
};

struct claim_command {
    std::string dir;
    std::string area;
    std::vector<std::string> gone;
};

struct reset_command {
    std::string dir;
    std::string area;
    std::string from;
    bool dry_run = false;
    bool accept_loss = false;
    bool accept_own_loss = false;
    bool write_again = false;
    bool yes = false; // print no summary, and ask for no confirmation
    bool json = false;
};

struct void_command { // without `retry` and `drop` it lists the void changes
    std::string dir;
    std::string area;
    std::string retry; // a change, or "all"
    std::string drop;
    bool yes = false;
    bool json = false;
};

struct hold_command {
    std::string dir;
    std::vector<std::string> areas;
    bool no_wait = false;
    std::optional<double> timeout_s; // nothing: until they are here
};

struct release_command {
    std::string dir;
    std::vector<std::string> areas;
    double timeout_s = 30; // for each
    bool accept_loss = false;
};

struct pending_command {
    std::string dir;
    bool keys = false;
    bool wait = false;
    double timeout_s = 30;
    bool json = false;
};

struct area_remove_command {
    std::string dir;
    std::string area;
    std::string ack;
    double timeout_s = 30;
    bool yes = false;
    bool dry_run = false;
};

struct areas_command {
    std::string dir;
    std::string prefix; // of their names
    bool json = false;
};

struct area_move_command {
    write_options from; // without a key
    std::string prefix;
    std::vector<std::string> keys; // instead of a prefix
    std::string to;
    bool force = false;
    bool if_synced = false;
    bool strip_prefix = false;
    bool dry_run = false;
    bool yes = false; // print no summary, and ask for no confirmation
    bool json = false;
};

struct completion_command {
    std::string script;
};

using command = std::variant<
    serve_command, repair_command, link_command, snapshot_command, compact_command, status_command,
    set_command, incr_command, expire_command, transfer_command, add_command, remove_command,
    put_command, delete_command, get_command, keys_command, export_command, watch_command,
    import_command, completion_command, conflicts_command, audit_command, verify_command,
    claim_command, scenario_command, topology_command, members_command, backup_command,
    backups_command, restore_command, revert_command, primary_command, primary_run_command,
    health_command, stop_command, dr_command, secret_command, token_command, reload_command,
    bundle_command, apply_command, insert_command, convert_command, edit_command, hold_command,
    release_command, pending_command, areas_command, area_move_command, area_remove_command,
    presence_command, publish_command, listen_command, sql_command, index_command, tree_command,
    reset_command, void_command, stdio_command, rekey_command, device_command, attach_command,
    attachment_get_command, attachments_command, rules_command>;

// Gives the command. If help was asked for (0) or the usage is wrong (1), it prints the text and gives that
// exit status instead.
[[nodiscard]] std::variant<command, int> parse_command_line(int count, const char* const* argv);

} // namespace weft
