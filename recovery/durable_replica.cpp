#include "base/check.hpp"
#include "base/descriptors.hpp"
#include "base/first_directory.hpp"
#include "base/one_line.hpp"
#include "base/path_text.hpp"
#include "base/system/files.hpp"
#include "base/system/machine.hpp"
#include "base/system/process.hpp"
#include "base/system/threads.hpp"
#include "clock/system_time.hpp"
#include "recovery/accept_stream.hpp"
#include "recovery/archive/empty_start.hpp"
#include "recovery/disk/identity.hpp"
#include "recovery/disk/key_guard.hpp"
#include "recovery/disk/numbered_file.hpp"
#include "recovery/disk/posix_disk.hpp"
#include "recovery/disk/silent_events.hpp"
#include "recovery/open_replica.hpp"
#include "recovery/opening.hpp"
#include "recovery/rekey.hpp"
#include "recovery/repair_areas.hpp"
#include "recovery/scratch_blocks.hpp"
#include "recovery/working_memory.hpp"
#include "replica/api/replica_probe.hpp"
#include "replica/devices/own_device.hpp"
#include "replica/member/engine_port.hpp"
#include "replica/state/limits.hpp"
#include "transport/adapter/adapter.hpp"
#include "transport/asio_loop.hpp"
#include "transport/http_proxy.hpp"
#include "transport/inproc.hpp"
#include "transport/lan/lan.hpp"
#include "transport/tcp.hpp"
#include "transport/tls.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <future>
#include <openssl/crypto.h>
#include <stdexcept>
#include <thread>

namespace weft {
namespace {

// A replica in a global closes after the handlers of atexit, and may still need OpenSSL then. OpenSSL
// registers its handler at its first use, so this runs before the program's own constructors.
[[gnu::constructor(101)]] void keep_openssl_at_exit() {
    (void)OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, nullptr);
}

// Most applications allocate with glibc, which keeps freed memory between blocks that are in use. So the
// memory of a removed state, or of a peak, would stay with the process. This class gives it back to the
// system once the use has stopped growing.
class freed_memory {
public:
    // On the loop, like all that follows.
    freed_memory(loop& run, time_source& time, replica& of)
        : run_(run), time_(time), probe_(of), next_(run.make_timer([this] { poll(); })) {
        poll();
    }

private:
    void poll() {
        constexpr std::uint64_t much = std::uint64_t{32} << 20U;
        if (application_has_freed_memory()) return;
        std::uint64_t state = probe_.state_bytes();
        std::uint64_t resident = resident_bytes();
        std::uint64_t overhead =
            resident - std::min(state, resident); // includes the application's memory
        bool grows = overhead > last_overhead_ + much / 4;
        last_overhead_ = overhead;
        if (gave_back_) {
            usual_overhead_ = overhead;
            gave_back_ = false;
        } else if (!grows && overhead > usual_overhead_ + std::max(much, usual_overhead_ / 4)) {
            run_.call_application(
                give_back_freed_memory); // it may take a while, and the loop goes on
            gave_back_ = true;
        }
        next_->set(time_.now().after_ms(5'000));
    }

    loop& run_;
    time_source& time_;
    replica_probe probe_;
    std::unique_ptr<timer> next_;
    bool gave_back_ = false;           // at the last check
    std::uint64_t last_overhead_ = 0;  // memory beside the state
    std::uint64_t usual_overhead_ = 0; // the same after some was given back
};

// These files are read again, and these stores opened, long after the start.
void resolve_paths(replica_options& options) {
    const first_directory home;
    tls_files& tls = options.tls;
    for (std::string* path : {&options.device_key, &tls.secret, &tls.cert, &tls.key, &tls.ca,
                              &options.archive.url, &options.backups.url})
        *path = home.resolve(*path);
    for (store_options* store : {&options.archive.store, &options.backups.store}) {
        for (std::string* path : {&store->key_file, &store->credentials_file, &store->ca_file})
            *path = home.resolve(*path);
        if (store->key_file.empty() && !store->key.secret() && !store->key.file().empty())
            store->key_file = home.resolve(store->key.file());
    }
}

result<std::optional<http_proxy>> take_proxy(replica_options& options) {
    if (options.proxy.empty()) return std::nullopt;
    auto parsed = http_proxy::parse(std::exchange(options.proxy, {}));
    if (!parsed) return fail(parsed.error());
    return std::move(*parsed);
}

// Null if the options name none.
result<std::shared_ptr<tls_keys>> load_keys(const tls_files& files, event_sink& events) {
    if (!files.given()) return nullptr;
    return tls_keys::load(files, [&events](const log_event& event) { events.on(event); });
}

// Fills the registry, and takes what is for it out of the options. Gives the transport `lan:`, or null if the
// application has replaced it.
result<lan_transport*> add_transports(transport_registry& all, const transport_context& with,
                                      replica_options& options,
                                      const std::shared_ptr<tls_keys>& keys) {
    auto proxy = take_proxy(options);
    if (!proxy) return fail(proxy.error());
    auto add = [&](const char* scheme, std::unique_ptr<transport> how) {
        if (*proxy) dial_through(*how, **proxy);
        if (options.trust_local_users) trust_local_users(*how);
        all.add(scheme, std::move(how));
    };
    add("tcp", make_tcp_transport(with.run, with.arriving, with.events));
    add("unix", make_unix_transport(with.run, with.arriving, with.events));
    add("ws", make_ws_transport(with.run, with.arriving, with.events));
    add("tls", make_tls_transport(with.run, with.arriving, keys, with.events));
    add("wss", make_wss_transport(with.run, with.arriving, keys, with.events));
    add("tls+ws", make_tls_ws_transport(with.run, with.arriving, keys, with.events));
    add("tls+wss", make_tls_wss_transport(with.run, with.arriving, keys, with.events));
    add("inproc", make_inproc_transport(with.run, process_hub()));
    lan_transport* lan = nullptr;
    if (!options.transports.contains("lan")) {
        if (url_scheme(options.advertise) == "lan" ||
            std::ranges::count(options.advertise_also, "lan", url_scheme) > 0 ||
            std::ranges::count(options.peers, "lan", url_scheme) > 0)
            return fail(errc::invalid_argument,
                        "lan: is no member's address, and works only with --join");
        auto made = make_lan_transport(with, all,
                                       {options.join, options.cluster, options.new_cluster, keys});
        lan = made.get();
        all.add("lan", std::move(made));
    }
    for (const auto& [scheme, make] : std::exchange(options.transports, {})) {
        auto refuse = [&name = scheme](const std::string& why) {
            return fail(errc::invalid_argument, "the transport '" + name + "': " + why);
        };
        if (scheme.empty() || scheme.find(':') != scheme.npos)
            return refuse("name its scheme without the colon, such as \"serial\"");
        try {
            auto made = make ? make(with) : nullptr;
            if (!made) return refuse("it is null");
            // A built-in scheme stays, such as tls+ws beside an own ws, and so does the application's.
            const std::string secured = std::string(tls_prefix) + scheme;
            if (auto with_tls = made->under_tls(keys); with_tls && !all.knows(secured + ":"))
                all.add(secured, std::move(with_tls));
            all.add(scheme, std::move(made));
        } catch (const std::exception& why) {
            return refuse(why.what());
        }
    }
    return lan;
}

// In the place of add_transports. A device dials only where the member must prove its key, or inside this
// process: so nobody else gets its token.
result<lan_transport*> add_transports_of_device(transport_registry& all,
                                                const transport_context& with,
                                                replica_options& options, const std::string& pin) {
    options.transports.clear();
    auto proxy = take_proxy(options);
    if (!proxy) return fail(proxy.error());
    all.add("inproc", make_inproc_transport(with.run, process_hub()));
    if (pin.empty()) return nullptr;
    for (const char* scheme : tls_schemes) {
        auto how = make_transport_of_device(with, scheme, pin);
        if (*proxy) dial_through(*how, **proxy);
        all.add(scheme, std::move(how));
    }
    return nullptr;
}

// Fills the registry of the listeners for devices. Gives their keys; null if all are inside this process.
result<std::shared_ptr<tls_keys>> add_transports_for_devices(transport_registry& all,
                                                             const transport_context& with,
                                                             const replica_options& options) {
    all.add("inproc", make_inproc_transport(with.run, process_hub()));
    for (const std::string& url : options.listen_devices) {
        if (url_scheme(url) == "inproc") continue;
        if (std::ranges::count(tls_schemes, url_scheme(url)) == 0)
            return fail(errc::invalid_argument,
                        "--listen-devices " + url + ": devices need TLS, as in tls://0.0.0.0:7412");
        if (options.device_key.empty()) {
            return fail(errc::invalid_argument,
                        "--listen-devices needs --device-key FILE. 'weft secret new FILE' makes "
                        "one; give the same file to all members that serve devices");
        }
    }
    if (options.device_key.empty()) return nullptr;
    auto keys = tls_keys::load({.secret = options.device_key},
                               [to = with.events](const log_event& event) { to->on(event); });
    if (!keys) return fail(keys.error().code, "--device-key " + keys.error().detail);
    auto of_members = tls_keys::load({.secret = options.tls.secret}, [](const log_event&) {});
    if (of_members && (*of_members)->pin() == (*keys)->pin()) {
        return fail(errc::invalid_argument,
                    "--device-key is the cluster's secret, so a new secret would lock all devices "
                    "out: make another with 'weft secret new FILE'");
    }
    for (const char* scheme : tls_schemes)
        all.add(scheme, make_transport_for_devices(with, scheme, *keys));
    return keys;
}

// On the loop.
void start_discovery(lan_transport& lan, replica& of) {
    auto member = [&of]() -> std::optional<lan_member> {
        engine_port& port = engine_port::of(of);
        if (port.closed()) return std::nullopt;
        std::optional<std::uint64_t> list = port.own_list();
        return lan_member{list.has_value(), list.value_or(0), of.listening(), port.knows_removal()};
    };
    lan.start(
        {member, [&of] { of.network_changed(); },
         [&of](std::string text) { engine_port::of(of).set_discovery_warning(std::move(text)); }});
}

} // namespace

// Destroyed from the last to the first: the replica before the environment that it borrows.
struct durable_replica::parts {
    home_process home;
    asio_loop run;
    system_time time;
    system_random random;
    // Gives events to the application, which may take long to write them somewhere.
    struct sink final : event_sink {
        explicit sink(loop& run) : run_(run) {}
        std::function<void(const log_event&)> on_event;
        std::atomic<bool> is_opening{false};
        void on(const log_event& event) override {
            if (!on_event || application_ended_) return print(event);
            // The start is one task of the loop, and other events wait for its end.
            if (is_opening && event.what.starts_with("blocks.")) return on_event(event);
            if (waiting_ >= limits::log_events_waiting_max) {
                ++left_out_;
                return;
            }
            ++waiting_;
            run_.call_application([this, event] {
                --waiting_;
                if (application_ended_) return print(event);
                if (std::size_t lost = left_out_.exchange(0); lost > 0) {
                    on_event(
                        {severity::warning, "events.left_out",
                         std::to_string(lost) +
                             " events were dropped, because the event callback took too long"});
                }
                on_event(event);
            });
        }

        // Stops calling `on_event`: what it uses may be destroyed after this.
        void end_application() { application_ended_ = true; }

    private:
        static void print(const log_event& event) {
            if (event.level >= severity::warning)
                offer_line(standard_error, one_line("weft: " + event.what + ": " + event.text));
        }

        loop& run_;
        std::atomic<bool> application_ended_{false};
        std::atomic<std::size_t> waiting_{0};
        std::atomic<std::size_t> left_out_{0};
    } events{run};
    std::optional<transport_registry> transports{std::in_place, run};
    std::optional<transport_registry> device_transports{std::in_place,
                                                        run}; // with a budget of their own
    std::unique_ptr<disk> files;
    std::unique_ptr<replica> opened;
    std::optional<freed_memory> freed;
    std::shared_ptr<tls_keys> keys; // of a member
    tls_entrance entrance;          // made when it is first needed

    // Timers and links belong to the loop, so they go there.
    template <class Task>
    auto on_loop(Task task) {
        std::promise<decltype(task())> done;
        auto outcome = done.get_future();
        run.post([&] { done.set_value(task()); });
        return outcome.get();
    }

    // Waits until the application was told of all that happened so far, unless that takes long.
    void wait_for_events() {
        auto behind = std::make_shared<std::promise<void>>();
        auto all = behind->get_future();
        run.call_application([behind] { behind->set_value(); });
        (void)all.wait_for(std::chrono::seconds(1));
    }

    ~parts() {
        if (opened) (void)opened->close();
        on_loop([&] {
            freed.reset();
            entrance = nullptr;
            opened.reset();
            transports.reset();
            device_transports.reset();
            return true;
        });
        wait_for_events();
        run.stop();
    }
};

// In a forked child the replica has no threads or files, so nothing is destroyed. A callback of the replica
// cannot wait for the loop to end, so another thread destroys it. Subscribers and the event function are not
// called again, because the callback may free what they use.
void durable_replica::end::operator()(parts* owned) const {
    if (owned->home.left()) return;
    if (owned->run.in_loop_thread() || owned->run.in_application_call()) {
        owned->events.end_application();
        if (owned->opened) engine_port::of(*owned->opened).end_events();
        start_thread([owned] { delete owned; }).detach();
    } else {
        delete owned;
    }
}

durable_replica::durable_replica(std::unique_ptr<parts, end> owned) : parts_(std::move(owned)) {}
durable_replica::durable_replica(durable_replica&&) noexcept = default;
durable_replica& durable_replica::operator=(durable_replica&&) noexcept = default;
durable_replica::~durable_replica() = default;

void accept_stream(replica& at, own_stream stream, std::string peer, const stream_options& how) {
    auto* run = dynamic_cast<asio_loop*>(&engine_port::of(at).run());
    if (run == nullptr) return;
    run->post([run, weak = std::weak_ptr(engine_port::of(at).shared()),
               kept = std::make_shared<own_stream>(std::move(stream)), peer = std::move(peer),
               timeouts = timeouts_of(how)] {
        auto port = weak.lock();
        if (!port || port->closed()) return;
        event_sink& events = port->environment().events;
        auto made = link_over_stream({*run, port->transports().arriving(), &events},
                                     std::move(*kept), peer, timeouts);
        if (!made)
            return events.on({severity::warning, "connections.refused", made.error().detail});
        port->adopt(std::move(*made));
    });
}

void durable_replica::accept(own_stream stream, std::string peer) const {
    accept(std::move(stream), std::move(peer), {});
}

void durable_replica::accept(own_stream stream, std::string peer, const stream_options& how) const {
    if (!parts_->home.left()) accept_stream(get(), std::move(stream), std::move(peer), how);
}

result<void> durable_replica::accept_tls(own_stream stream, std::string peer,
                                         const stream_options& how) const {
    if (parts_->home.left()) return fail(errc::closed, "the replica belongs to the parent process");
    if (!parts_->keys)
        return fail(errc::invalid_argument,
                    peer +
                        ": this member has no secret and no certificate, so it cannot accept TLS. "
                        "'weft secret new FILE' makes a secret; give it to every member");
    parts_->run.post([&p = *parts_, kept = std::make_shared<own_stream>(std::move(stream)),
                      peer = std::move(peer), timeouts = timeouts_of(how)] {
        if (!p.opened) return;
        auto adopt = [&port = engine_port::of(*p.opened)](std::unique_ptr<link> fresh) {
            if (!port.closed()) port.adopt(std::move(fresh));
        };
        if (!p.entrance)
            p.entrance =
                make_tls_entrance({p.run, p.transports->arriving(), &p.events}, p.keys, adopt);
        p.entrance(std::move(*kept), peer, timeouts);
    });
    return {};
}

replica& durable_replica::get() const {
    WEFT_CHECK(parts_ && parts_->opened);
    return *parts_->opened;
}

result<durable_replica> open_replica(std::string directory, replica_options options,
                                     std::function<void(const log_event&)> on_event) {
    auto completed = completed_options(directory, std::move(options));
    if (!completed) // not_found is for a directory without a replica
        return fail(completed.error().code == errc::not_found ? errc::invalid_argument
                                                              : completed.error().code,
                    completed.error().detail);
    options = std::move(*completed);
    if (auto safe = check_listeners(options); !safe)
        return fail(safe.error().code,
                    safe.error().detail +
                        ". In C++ these are the options `tls` and `insecure_listen`");
    resolve_paths(options);
    auto invited = find_invitation(directory, options.dir_key, options.invitation);
    if (!invited) return fail(invited.error());
    std::unique_ptr<durable_replica::parts, durable_replica::end> made;
    try {
        made.reset(new durable_replica::parts);
    } catch (const std::runtime_error& why) { // no descriptors left
        return fail(errc::io_failed, std::string("the replica's loop cannot begin: ") + why.what());
    }
    durable_replica::parts& p = *made;
    p.events.on_event = std::move(on_event);
    p.transports->arriving()->set_limit(limits::buffer_share(options.buffer_bytes_max));
    p.device_transports->arriving()->set_limit(limits::buffer_share(options.buffer_bytes_max));
    p.device_transports->arriving()->set_links_max(limits::device_links_max);
    const transport_context with{p.run, p.transports->arriving(), &p.events};
    const auto keys = *invited ? nullptr : load_keys(options.tls, p.events);
    p.keys = keys.value_or(nullptr);
    result<lan_transport*> added;
    if (!keys) {
        added = fail(keys.error());
    } else if (*invited) {
        added = add_transports_of_device(*p.transports, with, options, (*invited)->pin);
    } else {
        added = add_transports(*p.transports, with, options, p.keys);
    }
    result<std::shared_ptr<tls_keys>> device_keys;
    if (!options.listen_devices.empty())
        device_keys = add_transports_for_devices(
            *p.device_transports, {p.run, p.device_transports->arriving(), &p.events}, options);
    for (const store_options* store : {&options.archive.store, &options.backups.store}) {
        for (const std::string* file : {&store->key_file, &store->credentials_file}) {
            if (auto warning = exposed_secret(*file)) p.events.on(*warning);
        }
    }
    if (auto warning = unsuitable_directory(directory)) p.events.on(*warning);
    p.run.start(); // the end of `parts` runs there
    if (!added) return fail(added.error());
    if (!device_keys) return fail(device_keys.error());
    auto engine = std::make_shared<std::weak_ptr<engine_port>>(); // only for the loop
    auto stop = [&run = p.run, engine](const error& why) {
        run.post([engine, why] {
            if (const auto open = engine->lock()) open->fail_stop(why);
        });
    };
    auto files = open_with_key(std::move(directory), options.dir_key, p.events, p.run, stop);
    if (!files) return fail(files.error());
    p.files = std::move(*files);
    p.wait_for_events(); // so that none is delivered beside those of a rebuild
    auto opened = p.on_loop([&] {
        replica_home home{{p.time, p.random, *p.files, p.run, p.events}, *p.transports, {}};
        home.writers_can_wait = true;
        home.device_transports = &*p.device_transports;
        if (*device_keys) home.device_pin = [keys = *device_keys] { return keys->pin(); };
        p.events.is_opening = true;
        auto outcome = open_replica(std::move(home), options);
        p.events.is_opening = false;
        if (outcome) *engine = engine_port::of(**outcome).shared();
        return outcome;
    });
    p.wait_for_events();
    if (!opened) return fail(opened.error());
    p.opened = std::move(*opened);
    p.on_loop([&] {
        if (*added != nullptr) start_discovery(**added, *p.opened);
        p.freed.emplace(p.run, p.time, *p.opened);
        return true;
    });
    await_archive(engine_port::of(*p.opened));
    return durable_replica(std::move(made));
}

std::string member_name_in(const std::string& directory) { return member_name_in(directory, {}); }

std::string member_name_in(const std::string& directory, const encryption_key& key) {
    if (!check_replica_in(directory)) return {};
    asio_loop run; // nothing here waits for it
    silent_events nobody;
    auto files = open_with_key(directory, key, nobody, run);
    if (!files) return {};
    auto who = load_identity(**files);
    auto here = (*files)->facts();
    return who && *who && here && same_directory((*who)->where, *here) ? (*who)->member : "";
}

result<void> check_replica_in(const std::string& directory) {
    std::string why = "no such directory";
    if (path_exists(directory)) {
        asio_loop run; // nothing here waits for it
        auto files = open_posix_disk(directory, run);
        if (!files) return fail(files.error());
        auto names = (*files)->list();
        if (!names) return fail(names.error());
        if (std::any_of(names->begin(), names->end(), is_weft_file)) return {};
        why = "no replica is there";
    }
    return fail(errc::not_found,
                path_text(directory) + ": " + why +
                    "; perhaps its disk is not mounted, or the replica is in another directory");
}

result<durable_replica> open_existing_replica(std::string directory, replica_options options,
                                              std::function<void(const log_event&)> on_event) {
    if (auto there = check_replica_in(directory); !there) return fail(there.error());
    return open_replica(std::move(directory), std::move(options), std::move(on_event));
}

result<repair_report> repair_replica(const std::string& directory, const replica_options& options,
                                     bool dry_run) {
    if (auto there = check_replica_in(directory); !there) return fail(there.error());
    asio_loop run; // nothing here waits for it
    system_time time;
    system_random random;
    silent_events nobody;
    auto files = open_with_key(directory, options.dir_key, nobody, run);
    if (!files) return fail(files.error());
    scratch_blocks scratch(directory, options.cache_bytes);
    return scratch.run([&] {
        engine_options paged(options);
        paged.cache = scratch.cache;
        paged.blocks = scratch.store;
        return repair_member(env{time, random, **files, run, nobody}, paged, dry_run);
    });
}

result<rekey_report> rekey(const std::string& directory, const rekey_options& options) {
    if (auto there = check_replica_in(directory); !there) return fail(there.error());
    if (lies_in(options.to.file(), directory)) {
        return fail(errc::invalid_argument, path_text(options.to.file()) +
                                                " lies in the directory that it would encrypt. "
                                                "Keep the key elsewhere, best on another device");
    }
    asio_loop run; // nothing here waits for it
    auto files = open_posix_disk(directory, run);
    if (!files) return fail(files.error());
    // A rekey erases the blocks, which may be the only good copy. It reports all other errors itself.
    const auto blocks = (*files)->folder(blocks_folder, false);
    if (blocks && !(*blocks)->list().value_or(std::vector<std::string>()).empty()) {
        const auto own = completed_options(directory, {.cluster = "", .dir_key = options.from});
        const auto checked = own ? repair_replica(directory, *own, true) : fail(own.error());
        if (checked && checked->needed)
            return fail(errc::log_damaged, describe(*checked).front() +
                                               ". Nothing was changed. Run 'weft repair' first");
    }
    return rekey(**files, options);
}

} // namespace weft
