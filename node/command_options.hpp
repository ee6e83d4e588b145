#pragma once
#include "node/config.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

namespace CLI { // NOLINT(readability-identifier-naming): CLI11 names it
class App;
class Option;
class Validator;
} // namespace CLI

// Declares the commands and their options to CLI11, grouped by topic.
namespace weft {

// Called once the command line was read. Its argument is a function that makes the chosen command.
using chosen_command = std::function<void(std::function<command()>)>;

// Adds a command below `of`, which calls `on_parsed` once its arguments are parsed.
CLI::App& new_command(CLI::App& of, const std::string& name, const std::string& does,
                      std::function<void()> on_parsed);
// The same for a command whose options fill a `Command`. Both returned objects live as long as `of`.
template <class Command>
std::pair<CLI::App&, Command&> new_command(CLI::App& of, const chosen_command& chosen,
                                           const std::string& name, const std::string& does) {
    auto args = std::make_shared<Command>();
    CLI::App& made =
        new_command(of, name, does, [chosen, args] { chosen([args] { return command(*args); }); });
    return {made, *args};
}

// A subcommand inherits the examples of its parent. This keeps only those that show the subcommand itself.
void keep_own_examples(CLI::App& all);

void describe_directory(CLI::App& app, const chosen_command& chosen);
void describe_topology(CLI::App& app, const chosen_command& chosen);
void describe_members(CLI::App& app, const chosen_command& chosen);
void describe_archive(CLI::App& app, const chosen_command& chosen);
void describe_conflicts(CLI::App& app, const chosen_command& chosen);
void describe_rules(CLI::App& app, const chosen_command& chosen);
void describe_primary(CLI::App& app, const chosen_command& chosen);
void describe_health(CLI::App& app, const chosen_command& chosen);
void describe_bundles(CLI::App& app, const chosen_command& chosen);
void describe_texts(CLI::App& app, const chosen_command& chosen);
void describe_expiry(CLI::App& app, const chosen_command& chosen);
void describe_reload(CLI::App& app, const chosen_command& chosen);
void describe_access(CLI::App& app, const chosen_command& chosen);
void describe_devices(CLI::App& app, const chosen_command& chosen);
void describe_attachments(CLI::App& app, const chosen_command& chosen);
void describe_dr(CLI::App& app, const chosen_command& chosen);
void describe_areas(CLI::App& app, const chosen_command& chosen);
void describe_reset(CLI::App& app, const chosen_command& chosen);
void describe_finding(CLI::App& app, const chosen_command& chosen);
void describe_trees(CLI::App& app, const chosen_command& chosen);
void describe_watching(CLI::App& app, const chosen_command& chosen);

// The options of 'serve' for the archive.
void add_archive_options(CLI::App& serve, archive_options& into);
// The options of 'serve' for elections, --http-name, --probe, --redis and --editors.
void add_primary_options(CLI::App& serve, serve_command& into);
// The options for reaching an object store.
void add_store_options(CLI::App& to, store_options& store);

// --dir, for commands that work on the directory itself.
void dir_option(CLI::App& to, std::string& dir);
// --cache-bytes, which takes a size or `unlimited`.
void cache_option(CLI::App& to, std::optional<std::uint64_t>& cache_bytes, const char* help);
// The same, for a command that builds a state without a node.
void job_cache_option(CLI::App& to, std::optional<std::uint64_t>& cache_bytes);
// An option that names the key file of a directory.
CLI::Option& key_option(CLI::App& to, const char* name, encryption_key& into, const char* what);
// --dir, --token-file, --tls-ca and --insecure-http, for commands that talk to a node. The node may run on
// another machine, so --dir also takes its URL. --url is another name for --dir, unless `also_url` is false
// because the command has a --url of its own.
CLI::Option& node_options(CLI::App& to, std::string& dir, bool also_url = true);
// --dir, and --area with WEFT_AREA, for commands about one area. Without an area the first form means the
// common one, and the second form all that the node holds.
void node_and_area(CLI::App& to, std::string& dir, std::string& area);
void node_and_areas(CLI::App& to, std::string& dir, std::string& pattern);
void node_and_area(CLI::App& to, std::string& dir, std::optional<std::string>& area);
// --hold of 'serve'.
void add_hold_option(CLI::App& serve, std::vector<std::string>& into);
// The options of 'serve' for a device, and for a member that serves devices.
void add_device_options(CLI::App& serve, replica_options& into);
// --attachments-on-demand of 'serve'.
void add_attachment_options(CLI::App& serve, replica_options& into);
// --first and --rate of 'serve'.
void add_line_options(CLI::App& serve, replica_options& into);
// The keys that a command is about, as an argument or by --prefix.
void prefix_option(CLI::App& to, std::string& into);
// The options of 'serve' for TLS, and for what it logs.
void add_tls_options(CLI::App& serve, tls_files& into);
void add_log_options(CLI::App& serve, log_settings& into);
// --type.
void type_option(CLI::App& to, std::string& type);
// For commands that write to one object: KEY, --type, --document, --dir, --area, --ack and --timeout.
void one_key_options(CLI::App& to, write_options& how);
void key_field_option(CLI::App& to, write_options& how);
// The same without KEY and --document.
void many_keys_options(CLI::App& to, write_options& how);
// --yes, for a command that asks before it acts.
void yes_option(CLI::App& to, bool& yes);
// --field: what lies below the key.
void field_option(CLI::App& to, std::vector<std::string>& fields);
// --yjs and its options, after the other options of `get`.
void yjs_options(CLI::App& get, get_command& args);
// --as: the type of objects that are put into a list.
void as_option(CLI::App& to, std::string& type);
// --at and --count, instead of MEMBER.
void position_options(CLI::App& to, std::optional<std::uint64_t>& at, std::uint64_t& count);
// --expire.
void expire_option(CLI::App& to, std::int64_t& life_ms);
// N, --at-least and --at-most of 'incr'.
void amount_and_bound(CLI::App& incr, incr_command& args);
// All options of 'import'.
void import_options(CLI::App& lines, import_command& args);
// --type of 'import'.
void type_of_records(CLI::App& lines, std::string& type);
// --ack and --timeout of a write.
void ack_options(CLI::App& to, std::string& ack, double& timeout_s);
// --string, and --json beside it for one value.
void as_string(CLI::App& to, bool& flag);
void as_string_or_json(CLI::App& to, write_options& how);
// VALUE, or the file that holds it.
void value_or_file(CLI::App& to, std::optional<std::string>& value, write_options& how);
// A number of seconds.
[[nodiscard]] CLI::Validator seconds(double most);
// A whole number of these units, or a length of time, which is rounded up to them.
[[nodiscard]] CLI::Validator whole_units(std::int64_t unit_s, std::int64_t most);
// A number of bytes, perhaps with a unit: 128MB.
[[nodiscard]] CLI::Validator size_in_bytes();
// A whole number as people write it.
[[nodiscard]] CLI::Validator whole(std::int64_t least, std::int64_t most);
// Makes a path absolute, since the node may run in another directory. Leaves a URL as it is.
[[nodiscard]] CLI::Validator whole_path();

} // namespace weft
