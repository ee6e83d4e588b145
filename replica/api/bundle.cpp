#include "replica/types/bundle.hpp"

#include "base/codec.hpp"
#include "base/frame.hpp"
#include "base/limits.hpp"
#include "replica/bundle_facts.hpp"
#include "replica/core.hpp"
#include "replica/resets/log_search.hpp"
#include "replica/runtime/driver.hpp"
#include "replica/state/area_level.hpp"
#include "replica/state/change_codec.hpp"
#include "replica/state/vector_codec.hpp"

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>

namespace weft {
namespace {

constexpr std::string_view bundle_mark = "weftbndl"; // before each frame
constexpr std::uint8_t bundle_format = 1;
constexpr std::uint8_t raised_bundle_format = 2; // the same layout, which 0.6.0 refuses
constexpr std::string_view held_ending = ".bundle";
// How often kept bundles are tried again: a link may bring what they wait for.
constexpr std::int64_t kept_poll_ms = 1'000;
constexpr std::size_t log_slice_bytes = 1U << 20U; // of the log, read at a time

result<bundle_content> decode(const shared_bytes& body) {
    byte_reader in(body.view);
    const std::uint8_t format = in.u8();
    if (in.good() && format != bundle_format && format != raised_bundle_format)
        return fail(errc::incompatible, "a bundle of format " + std::to_string(format) +
                                            ", which a later release wrote");
    bundle_content out;
    out.is_raised = format == raised_bundle_format;
    out.cluster = in.text(limits::name_bytes_max);
    out.cluster_id = in.u64();
    out.member = in.text(limits::name_bytes_max);
    out.id = replica_id{in.u64()};
    out.since = decode_vector(in);
    out.has = decode_vector(in);
    std::size_t runs = in.count(1);
    for (std::size_t i = 0; i < runs && in.good(); ++i) {
        std::uint64_t size = in.varint();
        std::size_t at = in.position();
        (void)in.raw(size);
        if (in.good()) out.runs.push_back(body.part(at, size));
    }
    if (in.good() && !in.at_end()) in.reject("unexpected bytes after the end");
    if (!in.good()) return fail(errc::bad_message, "a damaged bundle: " + in.problem());
    return out;
}

} // namespace

version_vector bundle_content::upto() const {
    version_vector out = since;
    for (const shared_bytes& run : runs) {
        if (auto header = read_run_header(run.view)) out.advance(header->origin, header->end - 1);
    }
    return out;
}

bytes encode_bundle(const bundle_content& what) {
    byte_writer out;
    out.u8(what.is_raised ? raised_bundle_format : bundle_format);
    out.text(what.cluster);
    out.u64(what.cluster_id);
    out.text(what.member);
    out.u64(static_cast<std::uint64_t>(what.id));
    encode_vector(out, what.since);
    encode_vector(out, what.has);
    out.varint(what.runs.size());
    for (const shared_bytes& run : what.runs) {
        out.varint(run.view.size());
        out.raw(run.view);
    }
    byte_view mark = as_bytes(bundle_mark);
    bytes all(mark.begin(), mark.end());
    append_frame(all, out.view());
    return all;
}

result<std::size_t> first_bundle_bytes(byte_view data) {
    if (!as_text(data).starts_with(bundle_mark))
        return fail(errc::bad_message, "it is no bundle: 'weft bundle FILE' writes one");
    byte_reader in(data.subspan(bundle_mark.size()));
    std::uint64_t size = in.u32();
    std::size_t whole = bundle_mark.size() + limits::frame_header_bytes + size;
    if (in.good() && size <= limits::frame_bytes_max && whole <= data.size()) return whole;
    return fail(errc::bad_message, "the bundle is cut off or damaged: of " + std::to_string(whole) +
                                       " bytes there are " + std::to_string(data.size()));
}

result<std::vector<bundle_content>> read_bundles(const shared_bytes& data) {
    std::vector<bundle_content> out;
    for (std::size_t at = 0; at < data.view.size() || out.empty();) {
        auto whole = first_bundle_bytes(data.view.subspan(at));
        if (!whole) return fail(whole.error());
        frame_decoder frames;
        frames.add(data.view.subspan(at + bundle_mark.size(), *whole - bundle_mark.size()));
        auto body = frames.next();
        if (!body) return fail(errc::bad_message, "a damaged bundle: " + body.error().detail);
        auto content = decode(shared_bytes(std::move(**body)));
        if (!content) return fail(content.error());
        out.push_back(std::move(*content));
        at += *whole;
    }
    return out;
}

// ---- making one

namespace {

// Reads the log a slice at a time, so that others get their turn.
class bundle_maker : public std::enable_shared_from_this<bundle_maker> {
public:
    bundle_maker(std::weak_ptr<driver> of, version_vector since, std::size_t bytes_max,
                 std::function<void(result<bundle_content>)> done)
        : driver_(std::move(of)), bytes_max_(bytes_max), done_(std::move(done)) {
        made_.since = std::move(since);
    }

    void begin(driver& here) {
        run_log& log = here.log();
        bool there = here.on_loop([&] {
            const core& c = here.unlocked_core();
            made_.cluster = here.options().cluster;
            made_.cluster_id = c.links.membership.listed().id;
            made_.member = c.name();
            made_.id = c.identity().id;
            made_.has = c.applied();
            at_ = c.data.history.first_beyond(made_.since);
            return made_.since.covers(c.data.history.floor());
        });
        if (!there || !made_.since.covers(log.floor())) {
            return done_(
                fail(errc::outdated,
                     "the log does not go back so far: bring a backup instead ('weft backup', "
                     "'weft restore'), or link the two once"));
        }
        at_ = std::max({at_, log.first(), log.seek(made_.since)});
        go_on(here);
    }

private:
    void go_on(driver& here) {
        run_log& log = here.log();
        auto runs = log.read(at_, log_slice_bytes);
        if (!runs) return done_(fail(runs.error()));
        for (const shared_bytes& run : *runs) {
            at_ = next(at_);
            auto header = read_run_header(run.view);
            if (!header) return done_(fail(header.error()));
            if (made_.since.at(header->origin) >= header->end - 1) continue;
            made_.runs.push_back(run);
            bytes_ += run.view.size();
            if (bytes_ >= bytes_max_) break;
        }
        here.with_core([&](core& c) {
            made_.is_raised = is_raised(c.state());
            for (const shared_bytes& run : *runs) {
                if (auto header = read_run_header(run.view))
                    c.data.ids.note_sent({header->origin, header->end - 1}, {});
            }
        });
        if (at_ >= log.end() || bytes_ >= bytes_max_) {
            if (auto added = add_causes(here); !added) return done_(fail(added.error()));
            return done_(std::move(made_));
        }
        here.run().post([self = shared_from_this()] {
            auto still = self->driver_.lock();
            if (still && !still->closed()) return self->go_on(*still);
            self->done_(fail(errc::closed, "the replica is closed"));
        });
    }

    // A change may build on an id of which the bundle has no run. Then the run that it builds on goes first,
    // so that a receiver notices if it has another history of that id.
    result<void> add_causes(driver& here) {
        version_vector causes;
        for (const shared_bytes& run : made_.runs) {
            auto decoded = decode_run(run.view);
            if (!decoded) return fail(decoded.error());
            for (const change_view& change : (*decoded)->changes) {
                for (const auto& e : change.dependencies) causes.advance(e.replica, e.counter);
            }
        }
        version_vector upto = made_.upto();
        std::vector<shared_bytes> first;
        for (const auto& e : causes.entries()) {
            if (upto.at(e.replica) > made_.since.at(e.replica)) continue;
            auto run = logged_run_with(here, {e.replica, e.counter});
            if (!run) return fail(run.error());
            if (!*run || bytes_ + (*run)->view.size() > bytes_max_) continue;
            bytes_ += (*run)->view.size();
            first.push_back(std::move(**run));
        }
        made_.runs.insert(made_.runs.begin(), first.begin(), first.end());
        return {};
    }

    std::weak_ptr<driver> driver_;
    std::size_t bytes_max_;
    std::function<void(result<bundle_content>)> done_;
    bundle_content made_;
    std::size_t bytes_ = 0;
    log_index at_{};
};

} // namespace

void make_bundle(const std::shared_ptr<driver>& here, version_vector since, std::size_t bytes_max,
                 std::function<void(result<bundle_content>)> done) {
    if (here->with_core([&](core& c) { return write_bundle_facts(c, here->wall_ms()); }))
        here->happened(woken{});
    if (here->closed()) return done(fail(here->why_closed()));
    auto maker = std::make_shared<bundle_maker>(here, std::move(since), bytes_max, std::move(done));
    maker->begin(*here);
}

// ---- taking them

namespace {

// Whether the error is no fault of the bundle, so that a later try may work.
bool may_work_later(errc why) {
    return why == errc::disk_full || why == errc::io_failed || why == errc::over_budget ||
           why == errc::closed;
}

// Compares the newest run of each id that is here already with the log: the core knows only recent runs.
result<void> check_known_runs(driver& here, const bundle_content& brought) {
    version_vector applied = here.with_core([](core& c) { return c.applied(); });
    std::map<replica_id, std::pair<dot, run_hash>> newest;
    for (const shared_bytes& run : brought.runs) {
        auto header = read_run_header(run.view);
        if (!header || !applied.covers({header->origin, header->end - 1})) continue;
        newest[header->origin] = {{header->origin, header->first}, hash_of(run.view)};
    }
    for (const auto& [origin, theirs] : newest) {
        auto ours = logged_run_with(here, theirs.first);
        if (!ours) return fail(ours.error());
        if (!*ours || hash_of((*ours)->view) == theirs.second) continue;
        return fail(errc::dot_reused, "run " + to_string(theirs.first) +
                                          " of the bundle differs from the one here: two histories "
                                          "under one replica id. " +
                                          std::string(fork_remedy));
    }
    return {};
}

} // namespace

void bundle_shelf::start() {
    driver_.with_core([](core& c) { read_bundle_facts(c); });
    disk& files = driver_.environment().files;
    auto names = files.list();
    for (const std::string& name : names ? *names : std::vector<std::string>()) {
        if (!name.ends_with(held_ending)) continue;
        waiting_[name] = {};
        if (auto opened = files.open(name)) bytes_ += (*opened)->size().value_or(0);
    }
    take_those_kept();
}

result<bundle_outcome> bundle_shelf::take(const shared_bytes& data) {
    auto done = try_to_take(data);
    if (!done) return fail(done.error());
    if (!done->outcome.waits_for.empty()) {
        if (auto kept = keep(data, done->missing); !kept) return fail(kept.error());
    }
    take_those_kept();
    return done->outcome;
}

result<bundle_shelf::taken> bundle_shelf::try_to_take(const shared_bytes& data) {
    auto all = read_bundles(data);
    if (!all) return fail(all.error());
    taken out;
    for (bundle_content& one : *all) {
        if (one.cluster == driver_.options().cluster) {
            if (auto same = check_known_runs(driver_, one); !same) return fail(same.error());
        }
        auto answer = std::make_shared<brought_runs::answer>();
        driver_.happened(brought_runs{std::move(one), answer});
        if (answer->refused) return fail(*answer->refused);
        out.outcome.changes += answer->changes;
        out.outcome.known += answer->known;
        if (answer->waits_for.empty()) continue;
        out.outcome.waits_for = std::move(answer->waits_for);
        out.missing = answer->missing;
        break; // the next bundles in the file build on this one
    }
    return out;
}

result<void> bundle_shelf::keep(const shared_bytes& data, dot missing) {
    std::string name =
        to_hex(static_cast<std::uint64_t>(hash_of(data.view))) + std::string(held_ending);
    if (waiting_.contains(name)) return {};
    if (bytes_ + data.view.size() > limits::held_bundles_bytes_max) {
        return fail(errc::over_budget,
                    "more than " + std::to_string(limits::held_bundles_bytes_max >> 20U) +
                        " MiB of bundles wait for earlier bundles already: apply those first");
    }
    disk& files = driver_.environment().files;
    auto made = files.create(name);
    if (!made) return fail(made.error());
    auto written = (*made)->append(data.view);
    if (written) written = (*made)->sync();
    if (written) written = files.sync_directory();
    if (!written) {
        (void)files.remove(name);
        return written;
    }
    bytes_ += data.view.size();
    waiting_[name] = missing;
    retry_later();
    return {};
}

void bundle_shelf::retry_later() {
    if (waiting_.empty() || driver_.closed()) return;
    if (!next_retry_) {
        next_retry_ = driver_.environment().run.make_timer([weak = driver_.weak_from_this()] {
            if (auto here = weak.lock(); here && !here->closed()) here->bundles().take_those_kept();
        });
    }
    next_retry_->set(driver_.environment().time.now().after_ms(kept_poll_ms));
}

void bundle_shelf::take_those_kept() {
    disk& files = driver_.environment().files;
    for (bool more = true; more && !driver_.closed();) {
        more = false;
        for (auto at = waiting_.begin(); at != waiting_.end();) {
            auto& [name, missing] = *at;
            bool may =
                driver_.on_loop([&] { return driver_.unlocked_core().applied().covers(missing); });
            if (!may) {
                ++at;
                continue;
            }
            auto opened = files.open(name);
            auto size = opened ? (*opened)->size() : result<std::uint64_t>(fail(opened.error()));
            auto data = size ? (*opened)->read(0, *size) : result<bytes>(fail(size.error()));
            auto done = data ? try_to_take(shared_bytes(std::move(*data)))
                             : result<taken>(fail(data.error()));
            if (done && !done->outcome.waits_for.empty()) missing = done->missing;
            if (done ? !done->outcome.waits_for.empty() : may_work_later(done.error().code)) {
                ++at;
                continue;
            }
            if (!done) {
                driver_.environment().events.on(
                    {severity::warning, "bundle.dropped",
                     name + ", which waited for earlier bundles: " + to_string(done.error())});
            }
            (void)files.remove(name);
            bytes_ -= std::min(bytes_, size ? *size : 0);
            at = waiting_.erase(at);
            more = true; // another may build on it
        }
    }
    retry_later();
}

} // namespace weft
