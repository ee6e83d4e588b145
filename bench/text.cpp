#include "crdt/text.hpp"

#include "base/compress.hpp"
#include "base/frame.hpp"
#include "bench/support/support.hpp"
#include "replica/state/change_codec.hpp"
#include "tests/seeds.hpp"
#include "transport/message.hpp"

#include <boost/json.hpp>
#include <zlib.h>

#include <array>
#include <cstdlib>
#include <map>

// Replays how people really wrote: the editing traces of the folder that WEFT_TRACES names, in the format of
// github.com/josephg/editing-traces. Without that folder one made-up writer stands for each.
// bench/texts.py runs other libraries on the same traces.
using namespace weft;

namespace {

struct patch {
    std::uint32_t at = 0;
    std::uint32_t erased = 0;
    std::string inserted;
};
struct edit { // of a trace that several wrote: made where these edits had been seen
    std::size_t writer = 0;
    std::vector<std::size_t> parents;
    std::vector<patch> patches;
};
struct trace {
    std::string start;
    std::string end;
    std::vector<edit> edits;

    template <class Each>
    void each_patch(Each each) const {
        for (const edit& e : edits) {
            for (const patch& p : e.patches) each(p);
        }
    }
};

// Types words, sometimes deletes the last letters, and sometimes goes elsewhere.
trace made_up() {
    trace out;
    random_generator random(7);
    std::string text;
    std::size_t at = 0;
    for (std::size_t left = bench::sized(100'000); left > 0; --left) {
        if (random.chance(0.02)) at = random.below(text.size() + 1);
        edit one;
        if (random.chance(0.25) && at > 0) {
            one.patches.push_back({static_cast<std::uint32_t>(--at), 1, ""});
            text.erase(at, 1);
        } else {
            std::string letter(1, static_cast<char>('a' + random.below(26)));
            one.patches.push_back({static_cast<std::uint32_t>(at), 0, letter});
            text.insert(at++, letter);
        }
        out.edits.push_back(std::move(one));
    }
    out.end = text;
    return out;
}

trace read_trace(const std::string& file) {
    std::string text;
    if (gzFile in = gzopen(file.c_str(), "rb")) {
        std::array<char, 65'536> part;
        for (int size = 0; (size = gzread(in, part.data(), part.size())) > 0;)
            text.append(part.data(), static_cast<std::size_t>(size));
        gzclose(in);
    }
    if (text.empty()) {
        std::fprintf(stderr, "%s cannot be read\n", file.c_str());
        std::exit(2);
    }
    boost::json::value all = boost::json::parse(text);
    trace out;
    if (const auto* start = all.as_object().if_contains("startContent"))
        out.start = start->as_string();
    out.end = all.at("endContent").as_string();
    for (const auto& txn : all.at("txns").as_array()) {
        edit one;
        if (const auto* writer = txn.as_object().if_contains("agent"))
            one.writer = writer->to_number<std::size_t>();
        if (const auto* parents = txn.as_object().if_contains("parents")) {
            for (const auto& parent : parents->as_array())
                one.parents.push_back(parent.to_number<std::size_t>());
        }
        for (const auto& p : txn.at("patches").as_array()) {
            one.patches.push_back({p.at(0).to_number<std::uint32_t>(),
                                   p.at(1).to_number<std::uint32_t>(),
                                   std::string(p.at(2).as_string())});
        }
        out.edits.push_back(std::move(one));
    }
    return out;
}

constexpr std::array names = {"automerge-paper", "rustcode", "sveltecomponent", "friendsforever"};

const trace& trace_of(const benchmark::State& state) {
    static std::map<std::int64_t, trace> read;
    auto [at, fresh] = read.try_emplace(state.range(0));
    const char* folder = std::getenv("WEFT_TRACES");
    if (fresh)
        at->second =
            folder == nullptr
                ? made_up()
                : read_trace(std::string(folder) + "/" +
                             names.at(static_cast<std::size_t>(state.range(0))) + ".json.gz");
    return at->second;
}

void must_read(const trace& from, const std::string& text) {
    if (text == from.end) return;
    std::fprintf(stderr, "another text at the end of a trace\n");
    std::exit(2);
}

void edit_text(text& to, const trace& from, std::uint32_t offset, byte_writer* told,
               const std::function<void()>& each) {
    author_id me{1};
    from.each_patch([&](const patch& p) {
        if (p.erased > 0) (void)to.erase(p.at + offset, p.erased, told);
        if (!p.inserted.empty()) (void)to.insert(me, p.at + offset, p.inserted, told);
        if (each) each();
    });
}

text begun(const trace& from, byte_writer* told = nullptr) {
    text out;
    (void)out.insert(author_id{1}, 0, from.start, told);
    return out;
}

void sequential(benchmark::internal::Benchmark* of) {
    of->ArgName("trace")->DenseRange(0, 2)->Unit(benchmark::kMillisecond);
}

// How long do all edits take, one by one, without telling anybody?
void local(benchmark::State& state) {
    const trace& from = trace_of(state);
    text last;
    for (auto _ : state) {
        last = begun(from);
        edit_text(last, from, 0, nullptr, {});
    }
    must_read(from, last.str());
    state.counters["memory_bytes"] = static_cast<double>(last.items().memory_bytes());
    state.counters["runs"] = static_cast<double>(last.items().runs());
    state.counters["characters"] = static_cast<double>(last.size());
}
BENCHMARK(local)->Apply(sequential);

// The same edits ten times, each time behind the text that is there.
void local_tenfold(benchmark::State& state) {
    const trace& from = trace_of(state);
    for (auto _ : state) {
        text t;
        for (int i = 0; i < 10; ++i) {
            auto offset = static_cast<std::uint32_t>(t.size());
            (void)t.insert(author_id{1}, offset, from.start);
            edit_text(t, from, offset, nullptr, {});
        }
        benchmark::DoNotOptimize(t);
    }
}
BENCHMARK(local_tenfold)->Apply(sequential);

// What editors cannot beat: characters in one array with a gap where the last edit was.
class gap_buffer {
public:
    void insert(std::size_t at, std::string_view what) {
        if (room_.size() - used_ < what.size()) grow(what.size());
        move_gap(at);
        std::copy(what.begin(), what.end(), room_.begin() + static_cast<std::ptrdiff_t>(gap_));
        gap_ += what.size();
        used_ += what.size();
    }
    void erase(std::size_t at, std::size_t count) {
        move_gap(at);
        used_ -= count; // what stands behind the gap goes into it
    }
    [[nodiscard]] std::string str() {
        move_gap(used_);
        return room_.substr(0, used_);
    }

private:
    void grow(std::size_t by) {
        std::string larger(2 * (room_.size() + by), '\0');
        std::copy_n(room_.begin(), gap_, larger.begin());
        std::copy(room_.end() - static_cast<std::ptrdiff_t>(used_ - gap_), room_.end(),
                  larger.end() - static_cast<std::ptrdiff_t>(used_ - gap_));
        room_ = std::move(larger);
    }
    void move_gap(std::size_t to) {
        std::size_t size = room_.size() - used_;
        char* all = room_.data();
        if (to < gap_) {
            std::copy_backward(all + to, all + gap_, all + gap_ + size);
        } else {
            std::copy(all + gap_ + size, all + to + size, all + gap_);
        }
        gap_ = to;
    }

    std::string room_;
    std::size_t gap_ = 0;
    std::size_t used_ = 0;
};

// The trace that is ASCII alone.
void local_gap_buffer(benchmark::State& state) {
    const trace& from = trace_of(state);
    std::string last;
    for (auto _ : state) {
        gap_buffer t;
        t.insert(0, from.start);
        from.each_patch([&](const patch& p) {
            if (p.erased > 0) t.erase(p.at, p.erased);
            if (!p.inserted.empty()) t.insert(p.at, p.inserted);
        });
        last = t.str();
    }
    must_read(from, last);
}
BENCHMARK(local_gap_buffer)->ArgName("trace")->Arg(0)->Unit(benchmark::kMillisecond);

// With an encoded delta of each edit, as others are sent it; and how long these take elsewhere.
void local_deltas(benchmark::State& state) {
    const trace& from = trace_of(state);
    std::size_t sent = 0;
    for (auto _ : state) {
        std::vector<bytes> told;
        byte_writer one;
        text t = begun(from);
        edit_text(t, from, 0, &one, [&] { told.push_back(one.take()); });
        sent = told.size();
    }
    state.counters["deltas"] = static_cast<double>(sent);
}
BENCHMARK(local_deltas)->Apply(sequential);

void remote_deltas(benchmark::State& state) {
    const trace& from = trace_of(state);
    std::vector<bytes> told;
    byte_writer one;
    text writer = begun(from, &one);
    bytes start = one.take();
    edit_text(writer, from, 0, &one, [&] { told.push_back(one.take()); });
    text last;
    for (auto _ : state) {
        last = {};
        (void)last.take(start);
        for (const bytes& each : told) (void)last.take(each);
    }
    must_read(from, last.str());
}
BENCHMARK(remote_deltas)->Apply(sequential);

void save(benchmark::State& state) {
    const trace& from = trace_of(state);
    text t = begun(from);
    edit_text(t, from, 0, nullptr, {});
    bytes saved;
    for (auto _ : state) saved = t.encoded();
    state.counters["bytes"] = static_cast<double>(saved.size());
    state.counters["zstd_bytes"] = static_cast<double>(compress(codec::zstd, saved).size());
}
BENCHMARK(save)->Apply(sequential);

// From saved bytes to readable text.
void read_saved(benchmark::State& state) {
    const trace& from = trace_of(state);
    text t = begun(from);
    edit_text(t, from, 0, nullptr, {});
    bytes saved = t.encoded();
    std::string read;
    for (auto _ : state) read = text::saved_str(saved).value();
    must_read(from, read);
}
BENCHMARK(read_saved)->Apply(sequential);

// From saved bytes to a text that has been read, and has taken its first edit.
void load(benchmark::State& state) {
    const trace& from = trace_of(state);
    text t = begun(from);
    edit_text(t, from, 0, nullptr, {});
    bytes saved = t.encoded();
    std::string read;
    std::size_t memory = 0;
    for (auto _ : state) {
        auto loaded = text::decoded(saved);
        read = loaded->str();
        memory = loaded->items().memory_bytes();
        (void)loaded->insert(author_id{9}, loaded->size() / 2, "x");
    }
    must_read(from, read);
    state.counters["memory_bytes"] = static_cast<double>(memory);
}
BENCHMARK(load)->Apply(sequential);

// Two people in one text, each edit made where what it names had arrived, until both have everything.
void concurrent(benchmark::State& state) {
    const trace& from = trace_of(state);
    std::array<text, 2> at;
    for (auto _ : state) {
        at = {};
        std::array<std::vector<std::size_t>, 2> made; // numbers of edits
        std::array<std::size_t, 2> taken{};           // of the other's
        std::vector<bytes> told(from.edits.size());
        auto catch_up = [&](std::size_t self, std::size_t up_to) {
            const auto& theirs = made[1 - self];
            for (; taken[self] < theirs.size() && theirs[taken[self]] <= up_to; ++taken[self])
                (void)at[self].take(told[theirs[taken[self]]]);
        };
        byte_writer one;
        for (std::size_t i = 0; i < from.edits.size(); ++i) {
            const edit& e = from.edits[i];
            for (std::size_t parent : e.parents) {
                if (from.edits[parent].writer != e.writer) catch_up(e.writer, parent);
            }
            for (const patch& p : e.patches) {
                if (p.erased > 0) (void)at[e.writer].erase(p.at, p.erased, &one);
                if (!p.inserted.empty())
                    (void)at[e.writer].insert(author_id{e.writer + 1}, p.at, p.inserted, &one);
            }
            told[i] = one.take();
            made[e.writer].push_back(i);
        }
        for (std::size_t self : {0U, 1U}) catch_up(self, SIZE_MAX);
    }
    for (const text& each : at) must_read(from, each.str());
}
BENCHMARK(concurrent)->ArgName("trace")->Arg(3)->Unit(benchmark::kMillisecond);

// How many bytes go to another replica for one typed letter, frame and message included, in runs of so many
// changes?
void letter_on_the_wire(benchmark::State& state) {
    const author_id writer = author_of(replica_id{7});
    random_generator random(seeds::bench);
    std::uint64_t now_ms = 1'700'000'000'000;
    sequence items;
    items.insert({.first = {writer, 0}, .text = "a"});
    std::size_t frame = 0;
    for (auto _ : state) {
        run_encoder run;
        for (std::int64_t i = 0; i < state.range(0); ++i) {
            item_id next{writer, items.next_clock(writer)};
            std::string typed(1, static_cast<char>('a' + static_cast<char>(random.below(26))));
            item_run letter{.first = next, .after = {writer, next.clock - 1}, .text = typed};
            byte_writer edit;
            encode_insertion(edit, letter, goes_on(items, letter));
            items.insert(letter);
            std::string_view path[] = {"notes"};
            operation op;
            op.path = path;
            op.type = {type_kind::text};
            op.what = action::insert;
            op.argument = value::of_bytes(edit.view());
            run.begin_change(hlc::at_ms(now_ms += 50 + random.below(300)), {});
            run.add(op);
            run.end_change();
        }
        runs_message message{{}, true};
        message.runs.emplace_back(run.seal(replica_id{7}, 100'000, run_hash{1}, {}, codec::lz4));
        bytes out;
        append_frame(out, encode_message(message));
        frame = out.size();
    }
    state.counters["bytes_each"] = static_cast<double>(frame) / static_cast<double>(state.range(0));
}
BENCHMARK(letter_on_the_wire)->ArgName("changes")->Arg(1)->Arg(100);

} // namespace
