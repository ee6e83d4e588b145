#include "recovery/archive/local_past.hpp"

#include "replica/member/engine_port.hpp"
#include "replica/storage/block_store.hpp"

namespace weft {
namespace {

constexpr std::size_t loop_read_bytes = 1U << 20U; // on the loop

error too_old(const std::string& what) {
    return {errc::not_found, "this replica's own log and snapshots do not reach back to " + what};
}

error came_as_state() {
    return {errc::not_found, "some changes of that moment came here in a state or a difference, "
                             "and the snapshot that held them is gone"};
}

} // namespace

// An empty `next` follows the last chunk. A key may go on in the next chunk.
result<void> local_past::built::take_chunk(bytes next) {
    const bytes taken = std::exchange(chunk, std::move(next));
    const std::string_view first = first_key_in_chunk(taken);
    const std::string_view last = first_key_in_chunk(chunk);
    const auto behind = prefixes.lower_bound(first);
    bool is_wanted =
        first.empty() || (behind != prefixes.end() && (last.empty() || *behind <= last));
    for (std::size_t size = 0; !is_wanted && size < first.size(); ++size)
        is_wanted = prefixes.contains(first.substr(0, size));
    return is_wanted ? read_image_chunk(taken, load) : result<void>();
}

void local_past::build(callback done) {
    done_ = std::move(done);
    auto engine = engine_.lock();
    if (!engine) return;
    if (auto chosen = choose_start(*engine); !chosen) return finish(fail(chosen.error()));
    auto held = engine->hold_log(next_, "a state of the past");
    if (!held) return finish(fail(held.error()));
    hold_ = *held;
    pages_ = paging_of(engine->options());
    built_->load = part_loader(built_->start.objects, pages_, wanted_);
    read_state();
}

// Starts from the newest snapshot before the moment. Without one, the log must hold the whole history up to
// the moment.
result<void> local_past::choose_start(engine_port& engine) {
    const auto& kept = engine.snapshots().kept();
    for (auto one = kept.rbegin(); one != kept.rend(); ++one) {
        std::string name = snapshot_name(one->at);
        auto opened = engine.environment().files.open(name);
        if (!opened) return fail(opened.error());
        auto source = std::make_unique<snapshot_source>(
            **opened, engine.environment().files.place() + "/" + name, one->at);
        auto header = source->header(engine.options().cluster);
        if (!header) return fail(header.error());
        if (!upto_.covers(header->vector())) continue;
        snapshot_ = std::move(*opened);
        source_ = std::move(source);
        built_->start.header = std::move(*header);
        next_ = one->at;
        read_ = built_->start.header.vector();
        return {};
    }
    next_ = engine.log().first();
    bool whole = next_ == log_index{} && (is_exact_ || engine.position().floor.empty());
    return whole ? result<void>{} : fail(too_old("that moment"));
}

void local_past::on_worker(std::function<result<void>(built&)> job, std::function<void()> then) {
    worker_.run(
        [what = built_, job = std::move(job)] {
            if (what->failed) return;
            if (auto did = job(*what); !did) what->failed = did.error();
        },
        [weak = weak_from_this(), then = std::move(then)] {
            auto self = weak.lock();
            if (!self || !self->done_) return;
            if (self->built_->failed) return self->finish(fail(*self->built_->failed));
            then();
        });
}

// Reads one piece of the snapshot in each task of the loop.
void local_past::read_state() {
    std::vector<snapshot_source::stored_chunk> chunks;
    for (std::size_t read = 0; source_ && read < loop_read_bytes;) {
        auto chunk = source_->next_stored();
        if (!chunk) return finish(fail(chunk.error()));
        if (!*chunk) {
            source_.reset();
            break;
        }
        read += (*chunk)->stored.size();
        chunks.push_back(std::move(**chunk));
    }
    auto load = [chunks = std::move(chunks)](built& into) -> result<void> {
        for (const auto& one : chunks) {
            auto raw = decompress(one.packed, one.stored, one.raw_bytes);
            if (!raw) return fail(raw.error());
            if (auto read = into.take_chunk(std::move(*raw)); !read) return read;
        }
        return {};
    };
    on_worker(std::move(load), [this] {
        if (source_) return read_state();
        auto begin = [wanted = wanted_, pages = pages_](built& what) -> result<void> {
            if (auto read = what.take_chunk({}); !read) return read;
            what.state = std::make_shared<past>(std::move(what.start), wanted, pages);
            return {};
        };
        on_worker(begin, [this] { read_log(); });
    });
}

// Applies the runs that hold changes of the moment, and skips the others.
void local_past::read_log() {
    auto engine = engine_.lock();
    if (!engine || engine->closed()) return;
    std::vector<shared_bytes> wanted;
    std::size_t size = 0;
    while (size < loop_read_bytes && next_ < engine->log().end() && !read_.covers(upto_)) {
        auto runs = engine->log().read(next_, loop_read_bytes);
        if (!runs) return finish(fail(runs.error()));
        for (shared_bytes& run : *runs) {
            auto header = read_run_header(run.view);
            if (!header) return finish(fail(header.error()));
            size += run.view.size();
            next_ = next(next_);
            if (header->first > upto_.at(header->origin)) continue;
            if (header->first > read_.at(header->origin) + 1) return finish(fail(came_as_state()));
            read_.advance(header->origin, header->end - 1);
            wanted.push_back(std::move(run));
        }
    }
    bool last = next_ >= engine->log().end() || read_.covers(upto_);
    auto take = [wanted = std::move(wanted), upto = upto_](built& what) -> result<void> {
        for (const shared_bytes& run : wanted) {
            if (auto taken = what.state->take(run, upto); !taken) return taken;
        }
        return {};
    };
    on_worker(std::move(take), [this, last] {
        if (!last) return read_log();
        if (built_->state->applied().covers(upto_)) return finish(std::move(built_->state));
        finish(fail(errc::not_found, "this replica does not have everything of that moment"));
    });
}

void local_past::finish(result<std::shared_ptr<past>> outcome) {
    auto engine = engine_.lock();
    if (engine && hold_) engine->release_log(*hold_);
    hold_.reset();
    source_.reset();
    if (engine && done_) std::exchange(done_, {})(std::move(outcome));
}

} // namespace weft
