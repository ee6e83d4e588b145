#include "base/bytes.hpp"
#include "base/reserved_key.hpp"
#include "base/system/process.hpp"
#include "json/text.hpp"
#include "node/client.hpp"
#include "node/commands.hpp"
#include "node/progress_line.hpp"
#include "node/redis_import/redis_records.hpp"
#include "node/terminal.hpp"
#include "server/import/import.hpp"
#include "server/redis/arguments.hpp"
#include "server/redis/bounds.hpp"

#include <cmath>
#include <set>

namespace weft {
namespace json = boost::json;
namespace {

// Hands the keys of one database after another to the node, and counts what becomes of them.
class redis_import {
public:
    redis_import(const import_command& args, client& node, std::uint64_t all_keys)
        : args_(args), node_(node), all_keys_(all_keys),
          progress_(args.progress || is_terminal(standard_error)) {}

    result<void> import_database(redis_link& from, int database, const std::string& area) {
        database_ = database;
        last_key_.reset();
        refused_.clear();
        node_.use_area(area);
        redis_record_sink to{
            [this](const std::string& key, const std::string& line) { return take(key, line); },
            [this](const std::string& key, const std::string& why) {
                count_key(key);
                leave_out(key, why);
            }};
        // The last request holds no lines: it waits for the acknowledgement of all before.
        return read_redis_database(from, database, to)
            .and_then([&] { return send("memory"); })
            .and_then([&] { return send(args_.ack); });
    }

    void leave_out_database(int database, std::uint64_t keys) {
        progress_.clear();
        print_error("weft: database " + std::to_string(database) + " is left out with its " +
                    counted(keys, "key") + ": weft has " + std::to_string(redis_bounds::databases) +
                    " databases. Name it in the URL, and give it an --area");
        keys_seen_ += keys;
        left_out_ += keys;
    }

    void leave_out_shard(const std::string& address) {
        print_error("weft: this is one server of a Redis Cluster, and the keys of " + address +
                    " are left out: import redis://" + address + ", too");
        shards_left_out_.emplace_back(address);
    }

    // Gives the exit status.
    int summary() {
        progress_.clear();
        if (args_.json) {
            print_raw(to_text(json::object{{"imported", imported_},
                                           {"left_out", left_out_},
                                           {"servers_left_out", shards_left_out_},
                                           {"errors", errors_}}));
        } else {
            print_line(counted(imported_, "key") + " imported, " + std::to_string(left_out_) +
                       " left out" +
                       (shards_left_out_.empty()
                            ? ""
                            : "; not read: " + counted(shards_left_out_.size(), "other server")));
        }
        return left_out_ == 0 && shards_left_out_.empty() ? done : data_problem;
    }

private:
    void count_key(const std::string& key) {
        keys_seen_ += std::exchange(last_key_, key) == key ? 0 : 1;
    }

    result<void> take(const std::string& key, const std::string& line) {
        constexpr std::size_t bytes_at_once = 1U << 20U;
        if (keys_.size() == args_.batch_lines || lines_.size() + line.size() > bytes_at_once) {
            if (auto sent = send("memory"); !sent) return sent;
        }
        count_key(key);
        lines_.append(line).append("\n");
        keys_.push_back(key);
        return {};
    }

    result<void> send(const std::string& ack) {
        auto answer = node_.ask(
            "POST",
            target_of({"import"},
                      {{"prefix", args_.prefix},
                       {"key", "key"},
                       {"line", "1"},
                       {"ack", ack},
                       {"expire_ms", args_.expire_ms == 0 ? "" : std::to_string(args_.expire_ms)},
                       {"timeout_ms", ms_parameter(args_.timeout_s)}}),
            std::exchange(lines_, {}));
        if (!answer) return fail(answer.error());
        for (const json::value& one : answer->at("errors").as_array()) {
            const std::string& key = keys_.at(one.at("line").to_number<std::size_t>() - 1);
            leave_out(key, std::string(one.at("detail").as_string()));
        }
        keys_.clear();
        imported_ = keys_seen_ - left_out_;
        if (progress_.due()) {
            progress_.show(std::to_string(keys_seen_) + " of " + counted(all_keys_, "key") + ", " +
                           std::to_string(std::llround(static_cast<double>(keys_seen_) /
                                                       progress_.seconds())) +
                           "/s");
        }
        return {};
    }

    void leave_out(const std::string& key, const std::string& why) {
        if (!refused_.insert(key).second || ++left_out_ > import_refusals_max) return;
        std::string store;
        std::string_view name = escaped_name(key, store);
        errors_.push_back(
            {{"database", database_}, {"key", name}, {"detail", escaped(why, store)}});
        progress_.clear();
        print_error("weft: database " + std::to_string(database_) + ", '" + presentable(key, 100) +
                    "' did not come over: " + presentable(why, 300));
    }

    const import_command& args_;
    client& node_;
    std::uint64_t all_keys_;
    progress_line progress_;
    int database_ = 0;
    std::optional<std::string> last_key_;
    std::string lines_;
    std::vector<std::string> keys_; // of each line
    std::set<std::string> refused_; // of this database
    std::uint64_t keys_seen_ = 0;   // keys, as the next two
    std::uint64_t imported_ = 0;
    std::uint64_t left_out_ = 0;
    json::array errors_;
    json::array shards_left_out_;
};

} // namespace

int import_from_redis(const import_command& args) {
    if (!args.encoding.empty())
        return complain({errc::invalid_argument,
                         "--encoding is for files: the bytes of a Redis are imported as they are"});
    auto node = client::connect(args.dir);
    if (!node) return complain(node.error());
    auto from = redis_link::open(args.file);
    if (!from) return complain(from.error());
    auto databases = redis_databases_of(*from);
    if (!databases) return complain(databases.error());
    std::uint64_t all_keys = 0;
    for (auto [database, keys] : *databases) all_keys += keys;
    auto shards = other_shards_of(*from);
    if (!shards) return complain(shards.error());
    redis_import work(args, *node, all_keys);
    for (const std::string& one : *shards) work.leave_out_shard(one);
    for (auto [database, keys] : *databases) {
        bool is_named = args.names_area && database == from->database().value_or(0);
        if (!is_named && database >= redis_bounds::databases) {
            work.leave_out_database(database, keys);
            continue;
        }
        auto brought = work.import_database(
            *from, database,
            is_named ? args.area : std::string(redis_area_prefix) + std::to_string(database));
        if (brought) continue;
        (void)work.summary();
        return complain(brought.error());
    }
    return work.summary();
}

} // namespace weft
