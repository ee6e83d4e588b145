#pragma once
#include "base/result.hpp"
#include "node/config.hpp"

#include <boost/json.hpp>

#include <functional>
#include <optional>
#include <string>
#include <string_view>

// One file per command, in node/commands/. Each returns the program's exit status.
namespace weft {

class client;
struct runbook;

enum exit_status : std::uint8_t { done = 0, wrong_usage = 1, data_problem = 2, no_node = 3 };

int run(const serve_command& args);
int run(const repair_command& args);
int run(const rekey_command& args);
int run(const link_command& args);
int run(const snapshot_command& args);
int run(const compact_command& args);
int run(const status_command& args);
int run(const set_command& args);
int run(const incr_command& args);
int run(const expire_command& args);
int run(const transfer_command& args);
int run(const add_command& args);
int run(const remove_command& args);
int run(const insert_command& args);
int run(const convert_command& args);
int run(const edit_command& args);
int run(const put_command& args);
int run(const delete_command& args);
int run(const get_command& args);
int run(const keys_command& args);
int run(const sql_command& args);
int run(const index_command& args);
int run(const tree_command& args);
int run(const rules_command& args);
int run(const export_command& args);
int run(const watch_command& args);
int run(const presence_command& args);
int run(const publish_command& args);
int run(const listen_command& args);
int run(const import_command& args);
int import_from_redis(const import_command& args);
int run(const completion_command& args);
int run(const conflicts_command& args);
int run(const scenario_command& args);
int run(const topology_command& args);
int run(const members_command& args);
int run(const audit_command& args);
int run(const verify_command& args);
int run(const backup_command& args);
int run(const backups_command& args);
int run(const restore_command& args);
int run(const revert_command& args);
int run(const claim_command& args);
int run(const reset_command& args);
int run(const void_command& args);
int run(const primary_command& args);
int run(const primary_run_command& args);
int run(const health_command& args);
int run(const stop_command& args);
int run(const dr_command& args);
int run(const reload_command& args);
int run(const stdio_command& args);
int run(const bundle_command& args);
int run(const apply_command& args);
int run(const secret_command& args);
int run(const token_command& args);
int run(const device_command& args);
int run(const attach_command& args);
int run(const attachment_get_command& args);
int run(const attachments_command& args);
int run(const hold_command& args);
int run(const release_command& args);
int run(const pending_command& args);
int run(const areas_command& args);
int run(const area_move_command& args);
int run(const area_remove_command& args);

// Prints the error on standard error, and returns the exit status for it.
int complain(const error& why);

// invalid_argument if `dir` is a URL: WEFT_DIR may hold one, and some commands need a directory.
[[nodiscard]] result<void> check_directory(const std::string& dir);

// The parameter `field` of GET /v1/objects/KEY for that path of fields; empty for the key itself.
[[nodiscard]] std::string field_parameter(const std::vector<std::string>& fields);
// The value that `text` gives, or else the file that `how` names, without the newline at the file's end. It
// is a JSON scalar if it reads as one, and text otherwise. A file that is not UTF-8 gives its bytes. `how`
// may demand text, or JSON; invalid_argument then says where the value is not JSON. A number that may be a
// code, as 12E45, is refused. So is one that prints differently, as 1.10, if the fields `place` of the key
// hold a text.
[[nodiscard]] result<boost::json::value>
value_from_args(const std::optional<std::string>& text, const write_options& how,
                const std::vector<std::string>* place = nullptr);
// The members of a set: each is a JSON scalar or text, never an array or an object.
[[nodiscard]] result<boost::json::array> members_from_args(const std::vector<std::string>& texts,
                                                           bool as_string);

// not_here_yet while the node lacks the initial state of its common area. Other areas refuse by themselves.
[[nodiscard]] result<void> check_state_is_here(client& node, const std::string& area);
// For commands that read all objects: prints that error as a warning. Notes an area that does not exist, too.
void warn_if_state_is_awaited(client& node, const std::string& area);
bool note_missing_area(client& node, const std::string& area);

// A sibling for people: its value, who wrote it, when, and its dot.
[[nodiscard]] std::string sibling_line(const boost::json::object& one);

// A value for people: text as it is, all else as JSON. `plain_or_dash` gives "-" for null.
[[nodiscard]] std::string plain(const boost::json::value& content);
[[nodiscard]] std::string plain_or_dash(const boost::json::value& content);
// A user's value, as `plain` gives it, but on a terminal a timestamp as a date.
[[nodiscard]] std::string readable(const boost::json::value& content);
// The values as `plain` gives them, with `separator` between them.
[[nodiscard]] std::string plain_list(const boost::json::value& array, const char* separator = ", ");
// "place:1/name": the key and the fields of a conflict, or of an entry of the audit trail.
[[nodiscard]] std::string conflict_place(const boost::json::object& conflict);

// Writes `text` into a file, in the place of what it held. io_failed names the file and the reason.
[[nodiscard]] result<void> write_file(const std::string& path, const std::string& text);
// Writes `text` into a new file that only its owner may read.
[[nodiscard]] result<void> write_secret(const std::string& file, std::string_view text);

// Warns if every user of this machine can read or change the store's key file or its credentials.
void warn_of_exposed(const store_options& store);
// The answer of /v1/pending: "3 changes, and 1 attachment of 2 MB".
[[nodiscard]] std::string pending_text(const boost::json::value& pending);
// What a device may do, from its JSON: "read prices; write tab:7".
[[nodiscard]] std::string grants_text(const boost::json::value& device);
// " --dir-key FILE" for a command that is suggested; empty without a key.
[[nodiscard]] std::string dir_key_words(const encryption_key& key);

// Sends GET /v1/`what` and returns the answer. Fails with unreachable if the node is silent for 10 s.
[[nodiscard]] result<boost::json::value> ask_at_once(const std::string& dir, std::string_view what,
                                                     const std::string& area = {});

// Whether the runbook's `weft` commands parse. If one does not, the error is printed here.
[[nodiscard]] bool understands(const runbook& book, const std::string& dir);
// Whether the node has a primary. Waits until a primary that was just lost is missed, and a little for the
// next one.
[[nodiscard]] result<bool> has_lasting_primary(const std::string& dir);

// Gives each area that the node holds to `take`, as GET /v1/areas has it. not_found: the node is of a release
// without areas.
[[nodiscard]] result<void> each_area(client& node, std::string_view prefix,
                                     const std::function<void(const boost::json::object&)>& take);
// Warns that a bundle or an export (`what`) lacks the bytes of attachments, if that area has any.
void warn_of_attachments(client& node, const std::string& area, const std::string& what);
// " --area NAME" for a command that is suggested; empty for the common area.
[[nodiscard]] std::string area_option(const std::string& area);

// A number of seconds as the whole milliseconds that a parameter such as `timeout_ms` takes.
[[nodiscard]] std::string ms_parameter(double seconds);

// The node that a write goes to, which answers within the --timeout of the write.
[[nodiscard]] result<client> connect_to_write(const write_options& to);
// An operation of POST /v1/ops on that key, with the fields and the type that were given.
[[nodiscard]] boost::json::object operation_on(const std::string& key, const write_options& to,
                                               std::string_view op,
                                               boost::json::object operation = {});
// Commits the operations as one change; gives the node's whole answer.
[[nodiscard]] result<boost::json::value> commit_operations(client& node, const write_options& to,
                                                           boost::json::array operations);
// Has the node commit one operation of POST /v1/ops, to which key and type are added; gives its result.
[[nodiscard]] result<boost::json::value>
commit_operation(const write_options& to, std::string_view op, boost::json::object operation);
// The same for operations that answer nothing: gives the exit status.
int run_operation(const write_options& to, std::string_view op, boost::json::object operation);

// Prints what the node streams at `target`, line by line, for as long as it does; gives the exit status.
int follow(client& node, std::string_view target);
// The same; `print` prints each line.
int follow(client& node, std::string_view target,
           const std::function<void(std::string_view line)>& print);

} // namespace weft
