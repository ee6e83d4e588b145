#include "c_api/replicas.hpp"

#include "base/system/sockets.hpp"
#include "c_api/calls.hpp"
#include "c_api/queues.hpp"
#include "c_api/resolvers.hpp"
#include "c_api/transactions.hpp"
#include "c_api/values.hpp"
#include "recovery/opening.hpp"
#include "server/config/config_file.hpp"
#include "server/http/routes.hpp"

#include <array>
#include <cstring>
#include <set>

namespace weft::c {
namespace {

constexpr std::array<std::string_view, 2> own_schemes{"own:", "tls+own:"};

// weft_open and weft_serve each take their part of a node's configuration.
configuration read_options(const char* options, bool of_servers,
                           std::vector<strategy> resolvers = {}) {
    const std::set<std::string_view> for_servers{
        "http",      "http_name", "http_idle_s", "probe",   "redis",          "redis_area",
        "redis_ack", "dr",        "health",      "editors", "editors_origin", "editors_history"};
    std::string_view text = options == nullptr ? "" : options;
    configuration out;
    out.options.cluster.clear();
    out.options.resolvers = std::move(resolvers);
    out.log.least = severity::warning;
    out.ack.emplace();
    must(parse_config(text, "options", out));
    if (!out.ack->empty()) out.options.ack = ack_of(out.ack->c_str());
    for (const std::string& name : must(changed_options("", text))) {
        if (for_servers.contains(name) != of_servers && name != "insecure_listen")
            misuse("'" + name + "' is an option of " + (of_servers ? "weft_open" : "weft_serve"));
    }
    return out;
}

std::shared_ptr<offered_streams> add_own_transport(replica_options& options) {
    auto streams = std::make_shared<offered_streams>();
    for (const auto* urls : {&options.peers, &options.join}) {
        for (const std::string& url : *urls)
            for (const std::string_view scheme : own_schemes) {
                if (url.starts_with(scheme))
                    streams->by_name.try_emplace(url.substr(scheme.size()));
            }
    }
    options.transports["own"] =
        over_streams({[streams](const std::string& name) -> result<own_stream> {
            std::lock_guard hold(streams->mutex);
            if (auto offered = std::exchange(streams->by_name[name], std::nullopt))
                return std::move(*offered);
            return fail(errc::unreachable, "weft_link has given no stream for it");
        }});
    return streams;
}

own_stream duplicate(int to_read, int to_write) {
    int reading = duplicate_descriptor(to_read);
    int writing = reading < 0 || to_read == to_write ? reading : duplicate_descriptor(to_write);
    if (writing >= 0)
        return reading == writing ? own_stream(reading) : own_stream(reading, writing);
    int why = last_socket_error();
    if (reading >= 0) close_socket(reading);
    throw error{is_bad_descriptor(why) ? errc::invalid_argument : errc::io_failed,
                "the stream's descriptor: " + system_error_text(why)};
}

weft_replica* hand_out_replica(std::shared_ptr<member> of, std::string area_name) {
    auto handle = std::make_shared<replica_handle>();
    handle->of = std::move(of);
    handle->area_name = std::move(area_name);
    return static_cast<weft_replica*>(hand_out(handle));
}

void open_member(const char* directory, const char* options, const encryption_key& own_key,
                 std::vector<strategy> resolvers, weft_replica** out) {
    check_outside();
    given(out, "out");
    if (*given(directory, "the directory") == 0) misuse("the directory's name is empty");
    configuration how = read_options(options, false, std::move(resolvers));
    encryption_key& key = how.options.dir_key;
    if (own_key.given() && key.given())
        misuse("give either the option 'dir_key' or the key's bytes");
    if (own_key.given()) key = own_key;
    how.options = must(completed_options(directory, how.options));
    must(check_places(how));
    if (how.must_exist) must(check_replica_in(directory));
    auto streams = add_own_transport(how.options);
    how.options.transports["exec"] = over_programs();
    auto log = [to = std::make_shared<event_log>(how.log), least = how.log.least,
                queue = how.log.json ? nullptr : queue_of_log(directory)](const log_event& event) {
        if (event.level >= least && !(queue && queue(event))) (*to)(event);
    };
    auto failure = std::make_shared<failure_notice>();
    how.options.on_failure = [failure](const error& cause) { failure->announce(cause); };
    auto opened = std::make_unique<running>(must(open_replica(directory, how.options, log)),
                                            streams, failure);
    *out = hand_out_replica(std::make_shared<member>(std::move(opened)), "");
}

} // namespace

member::use::use(std::shared_ptr<member> of) : of_(std::move(of)) {
    std::lock_guard hold(of_->mutex_);
    if (of_->is_closing_) throw error{errc::closed, "the replica is closed"};
    ++of_->calls_;
}

member::use::~use() {
    std::lock_guard hold(of_->mutex_);
    if (--of_->calls_ == 0 && of_->is_closing_) of_->changed_.notify_all();
}

result<void> member::close() {
    std::unique_lock hold(mutex_);
    if (std::exchange(is_closing_, true)) {
        changed_.wait(hold, [this] { return !running_; });
        return {};
    }
    hold.unlock();
    running_->queries.request_stop();
    running_->routes.stop_queries();
    {
        std::lock_guard alone(running_->mutex);
        running_->routes.set_health(running_->checks);
        running_->served.reset();
    }
    result<void> closed = running_->opened->close();
    hold.lock();
    changed_.wait(hold, [this] { return calls_ == 0; });
    for (const auto& [queue, end] : running_->watches) end();
    running_.reset();
    changed_.notify_all();
    return closed;
}

replica_call::replica_call(weft_replica* which)
    : handle(find_outside<replica_handle>(which)), open(handle->of) {}

// Opened for each call, so a handle stays good when its area is released and held again.
replica& replica_call::area() {
    if (handle->area_name.empty()) return *open->opened;
    if (!area_) area_ = must(open->opened->open_area(handle->area_name));
    return *area_;
}

http_request replica_call::request(std::string method, std::vector<std::string> path,
                                   weft_names parameters) const {
    path.insert(path.begin(), "v1");
    http_request out{std::move(method), {}, std::move(path), {}, {}};
    std::vector<std::string> all = texts_of(parameters);
    if (all.size() % 2 == 1) misuse("the parameter '" + all.back() + "' has no value");
    for (std::size_t at = 0; at < all.size(); at += 2) {
        if (!is_utf8(all[at]) || !is_utf8(all[at + 1])) misuse("a parameter is not UTF-8");
        if (!out.query.emplace(all[at], all[at + 1]).second)
            misuse("the parameter '" + all[at] + "' is given twice");
    }
    if (!std::ranges::all_of(out.path, is_utf8)) misuse("the path is not UTF-8");
    const route* to = route_of(out);
    if (to != nullptr && !handle->area_name.empty() &&
        std::ranges::count(to->parameters, "area") > 0)
        out.query.try_emplace("area", handle->area_name);
    return out;
}

extern "C" weft_code weft_open(const char* directory, const char* options, weft_replica** out) {
    return guarded([&] { open_member(directory, options, {}, {}, out); });
}

extern "C" weft_code weft_open_with_key(const char* directory, const char* options, const void* key,
                                        size_t key_size, weft_replica** out) {
    return guarded([&] {
        byte_view secret(static_cast<const std::byte*>(key), key == nullptr ? 0 : key_size);
        open_member(directory, options, encryption_key::of_bytes(secret), {}, out);
    });
}

extern "C" weft_code weft_open_with_resolvers(const char* directory, const char* options,
                                              const void* key, size_t key_size,
                                              const weft_resolver* resolvers, size_t count,
                                              weft_replica** out) {
    return guarded([&] {
        const encryption_key own_key =
            key == nullptr
                ? encryption_key()
                : encryption_key::of_bytes({static_cast<const std::byte*>(key), key_size});
        open_member(directory, options, own_key, strategies_of(resolvers, count), out);
    });
}

extern "C" weft_code weft_area(weft_replica* of, const char* name, weft_replica** out) {
    return guarded([&] {
        replica_call call(of);
        given(out, "out");
        must(call.open->opened->open_area(given(name, "the area's name")));
        *out = hand_out_replica(call.handle->of, name);
    });
}

extern "C" weft_code weft_close(weft_replica* replica) {
    return guarded([&] { must(find_outside<replica_handle>(replica)->of->close()); });
}

extern "C" weft_code weft_serve(weft_replica* replica, const char* options,
                                const weft_value** out) {
    return guarded([&] {
        replica_call call(replica);
        configuration how = read_options(options, true);
        std::lock_guard hold(call.open->mutex);
        const servers& made =
            call.open->served.emplace(must(serve(call.open->opened, serve_options_of(how))));
        call.open->routes.set_health(made.health());
        call.open->routes.expects(how.dr);
        boost::json::object places{{"control", made.control_path()},
                                   {"http", made.http_url()},
                                   {"probe", made.probe_url()},
                                   {"redis", made.redis_url()},
                                   {"editors", made.editors_url()}};
        if (out != nullptr)
            *out = hand_out_value([&](value_tree& tree) { return tree.plain(places); });
    });
}

extern "C" weft_code weft_link(weft_replica* replica, const char* name, int to_read, int to_write) {
    return guarded([&] {
        replica_call call(replica);
        own_stream stream = duplicate(to_read, to_write);
        if (name == nullptr) return call.open->opened.accept(std::move(stream));
        std::unique_lock hold(call.open->streams->mutex);
        auto found = call.open->streams->by_name.find(name);
        if (found == call.open->streams->by_name.end())
            throw error{errc::not_found,
                        std::string("neither 'peer' nor 'join' of the options names own:") + name};
        found->second = std::move(stream);
        hold.unlock();
        call.open->opened->network_changed();
    });
}

extern "C" weft_code weft_accept_tls(weft_replica* replica, int to_read, int to_write) {
    return guarded([&] {
        const replica_call call(replica);
        must(call.open->opened.accept_tls(duplicate(to_read, to_write)));
    });
}

} // namespace weft::c
