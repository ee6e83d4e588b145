// Begins the answers that have no end. server/http/watch.cpp sends them.
#include "base/limits.hpp"
#include "base/reserved_key.hpp"
#include "json/text.hpp"
#include "replica/api/replica_probe.hpp"
#include "server/http/api.hpp"
#include "server/http/conflict_json.hpp"
#include "server/http/device_json.hpp"
#include "server/http/pending_api.hpp"
#include "server/http/presence_api.hpp"
#include "server/http/routes.hpp"
#include "server/http/sql_api.hpp"
#include "server/http/tree_api.hpp"

namespace weft {
namespace {

// New rules report conflicts only up to limits::rule_events_bytes_max. A watch of other keys than those must
// not stay silent, so it ends well before that.
class rule_change_burst {
public:
    explicit rule_change_burst(std::uint64_t rules_version) : rules_version_(rules_version) {}

    bool may_be_cut_after(const conflict_event& event) {
        if (std::exchange(rules_version_, event.rules_version) != event.rules_version) {
            size_bytes_ = 0;
        } else if (!size_bytes_ ||
                   event.now.what.path < last_path_) { // those of new rules come in order
            size_bytes_.reset();
            return false;
        }
        last_path_ = event.now.what.path;
        *size_bytes_ += sizeof(event);
        for (const sibling& one : event.now.what.siblings)
            *size_bytes_ += sizeof(one) + (one.content ? one.content->content_bytes() : 0);
        return *size_bytes_ > limits::rule_events_bytes_max / 4;
    }

private:
    std::uint64_t rules_version_;
    std::optional<std::size_t> size_bytes_; // since the rules have changed
    std::vector<std::string> last_path_;
};

} // namespace

bool api::is_watch(const http_request& request) {
    return request.method == "GET" &&
           (request.path == std::vector<std::string>{"v1", "watch"} ||
            request.path == std::vector<std::string>{"v1", "messages"} ||
            request.path == std::vector<std::string>{"v1", "primary", "jobs"});
}

result<void> api::check_watch(std::string_view authorization) const {
    if (auto runs = replica_probe(node_).check_failure(); !runs || authorization.empty())
        return runs;
    return admit(authorization).transform([](const grant&) {});
}

result<api::watching> api::watch(const http_request& asked, change_callback on_change,
                                 std::function<void(std::string line)> on_line,
                                 const std::function<void(error why)>& on_end) {
    const route& to = *route_of(asked);
    if (auto good = check_request(asked, to); !good) return fail(good.error());
    auto allowed = permitted(asked, to);
    if (!allowed) return fail(allowed.error());
    if (auto runs = check_watch({}); !runs) return fail(runs.error());
    http_request& request = *allowed;
    if (request.path[1] == "primary") return watching{run_on_primary(request, on_line), nullptr};
    std::string area(request.parameter("area"));
    if (area.empty() || !area_pattern_of(request).empty())
        return watch_area(request, std::move(on_change), std::move(on_line), on_end);
    // Subscribes before the area is opened, so that a release between the two is not missed.
    auto ends = on_end_of(std::move(area), on_end);
    if (!ends) return fail(ends.error());
    std::string_view from = request.parameter("from");
    auto entered = enter_area(request, !from.empty() && from != "now");
    auto made = entered ? watch_area(request, std::move(on_change), std::move(on_line), on_end)
                        : result<watching>(fail(entered.error()));
    if (!made) {
        node_.unsubscribe(*ends);
        return made;
    }
    made->end = [this, end = std::move(made->end), id = *ends, kept = request.area] {
        node_.unsubscribe(id);
        end();
    };
    return made;
}

result<api::watching> api::watch_area(const http_request& request, change_callback on_change,
                                      std::function<void(std::string line)> on_line,
                                      const std::function<void(error why)>& on_end) {
    replica& area = area_of(request);
    constexpr std::uint32_t alive_s_max = 3'600;
    auto alive_s = number<std::uint32_t>(request, "alive", 0);
    if (!alive_s || (request.find_parameter("alive") && *alive_s == 0) || *alive_s > alive_s_max) {
        return fail(errc::invalid_argument, "alive must be a whole number of seconds from 1 to " +
                                                std::to_string(alive_s_max) + ", not '" +
                                                std::string(request.parameter("alive")) + "'");
    }
    auto until = [&area,
                  alive_s = *alive_s](result<subscription_id> made,
                                      std::shared_ptr<change_feed> feed) -> result<watching> {
        if (!made) return fail(made.error());
        return watching{[&area, id = *made] { area.unsubscribe(id); }, std::move(feed), alive_s};
    };
    auto while_kept = [alive_s = *alive_s](result<scoped_subscription> made) -> result<watching> {
        if (!made) return fail(made.error());
        auto kept = std::make_shared<scoped_subscription>(std::move(*made));
        return watching{[kept] { kept->end(); }, nullptr, alive_s};
    };
    if (request.find_parameter("tree")) {
        auto made = watch_tree(area, request, on_line);
        if (made) made->alive_s = *alive_s;
        return made;
    }
    if (request.find_parameter("sql")) {
        if (sql_watches_.use_count() > static_cast<long>(limits::sql_watches_max)) {
            return fail(errc::over_limit, std::to_string(limits::sql_watches_max) +
                                              " queries are watched here already: end one first");
        }
        auto end = watch_sql(area, request, sql_turns_, std::move(on_line), on_end);
        if (!end) return fail(end.error());
        return watching{[end = std::move(*end), counted = sql_watches_] { end(); }, nullptr,
                        *alive_s};
    }
    auto of_presence = flag(request, "presence");
    if (!of_presence) return fail(of_presence.error());
    if (*of_presence || request.path[1] == "messages") {
        return while_kept((*of_presence ? watch_presence : watch_messages)(area, request, on_line));
    }
    std::string prefix(request.parameter("prefix"));
    auto of_waits = flag(request, "waiting");
    if (!of_waits) return fail(of_waits.error());
    auto of_pending = flag(request, "pending");
    if (!of_pending) return fail(of_pending.error());
    if ((*of_waits || *of_pending) && !prefix.empty())
        return fail(errc::invalid_argument,
                    "pending work and waits are about whole areas: watch them without a "
                    "prefix, and with a token that has none");
    if (*of_pending) {
        return while_kept(area.on_pending(
            [on_line](const pending_status& now) { on_line(to_text(json_of(now)) + "\n"); }));
    }
    if (*of_waits) {
        return until(
            area.on_waiting([on_line = std::move(on_line)](const std::vector<device_wait>& all) {
                on_line(to_text(boost::json::object{{"waits", json_of(all)}}) + "\n");
            }),
            nullptr);
    }
    auto of_conflicts = flag(request, "conflicts");
    if (!of_conflicts) return fail(of_conflicts.error());
    if (*of_conflicts) {
        if (request.find_parameter("from")) {
            return fail(errc::invalid_argument,
                        "the parameter 'from' is not supported for a watch of conflicts: GET "
                        "/v1/conflicts lists the open ones, and the watch reports later ones");
        }
        const auto status = area.status();
        if (!status) return fail(status.error());
        auto made = area.subscribe_conflicts([on_line = std::move(on_line), on_end, prefix,
                                              burst = std::make_shared<rule_change_burst>(
                                                  status->rules_version)](
                                                 const conflict_event& event) {
            if (burst->may_be_cut_after(event)) {
                return on_end({errc::outdated, "the rules have changed, and too many conflicts "
                                               "with them: list the conflicts, and watch again"});
            }
            const std::string& key = event.now.what.path.front();
            if (key.starts_with(prefix) && !is_reserved(key))
                on_line(watch_line(event, event.rules_version));
        });
        return until(std::move(made), nullptr);
    }
    // Changes between opening the feed and subscribing are read from the log.
    auto feed = change_feed::open(area, prefix, request.find_parameter("from"));
    if (!feed) return fail(feed.error());
    return until(area.subscribe_prefix(std::move(prefix), std::move(on_change)), std::move(*feed));
}

} // namespace weft
