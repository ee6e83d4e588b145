#include "base/compress.hpp"
#include "base/frame.hpp"
#include "crdt/text.hpp"
#include "election/primary_record.hpp"
#include "recovery/disk/envelope.hpp"
#include "replica/areas/area_frame.hpp"
#include "replica/presence/presence_records.hpp"
#include "replica/state/change_codec.hpp"
#include "replica/state/state_image.hpp"
#include "tests/sim/cluster.hpp"
#include "tests/sim/workload.hpp"
#include "transport/message.hpp"
#include "transport/pieces/piece_frame.hpp"

#include <cstdio>
#include <filesystem>
#include <fstream>
#include <map>

// Writes the corpora that the fuzz targets start from: bytes of a simulated cluster at work. Say which
// folder; a file is named after what it holds.
using namespace weft;

namespace {

constexpr std::size_t of_a_kind = 6;
constexpr std::size_t file_bytes_max = 4096;

class corpus {
public:
    explicit corpus(std::filesystem::path at) : at_(std::move(at)) {}

    void keep(const std::string& target, const std::string& kind, byte_view data) {
        std::size_t& kept = kept_[target + '/' + kind];
        if (kept == of_a_kind || data.size() > file_bytes_max) return;
        auto folder = at_ / target;
        std::filesystem::create_directories(folder);
        std::ofstream out(folder / (kind + '_' + std::to_string(kept++)), std::ios::binary);
        out.write(reinterpret_cast<const char*>(data.data()),
                  static_cast<std::streamsize>(data.size()));
    }

private:
    std::filesystem::path at_;
    std::map<std::string, std::size_t> kept_;
};

bytes after(std::byte first, byte_view rest) {
    bytes out{first};
    out.insert(out.end(), rest.begin(), rest.end());
    return out;
}

// A part of a change in two areas, and an operation with an escape.
void keep_runs_of_format_3(corpus& out) {
    static constexpr std::string_view key = "k";
    for (type_kind kind : {type_kind::map, type_kind{200}}) {
        operation op;
        op.path = {&key, 1};
        op.type = {kind};
        op.what = action::remove;
        run_encoder encoder;
        encoder.begin_change({9}, {});
        encoder.add(op);
        encoder.end_change();
        if (kind == type_kind::map) encoder.join({7, 2});
        out.keep("run", "format_3", encoder.seal(replica_id{1}, 5, run_hash{7}, {}, codec::none));
    }
}

// Increments of registers, a document and an expiry, in runs and in a state.
bool keep_values(corpus& out) {
    sim::cluster world({.seed = 7});
    sim::host& a = world.add("a", {"b"});
    sim::host& b = world.add("b", {"a"});
    if (!a.start() || !b.start()) return false;
    for (sim::host* one : {&a, &b, &a}) {
        world.run_ms(2'000);
        auto done = (*one)->transact([](transaction& t) {
            document_handle note = t.remove_wins_map("note");
            (void)note.put({{"n", 1}});
            (void)note.lww_register("n").increment(0.5);
            (void)note.text("t").append("x");
            (void)note.counter("c").increment();
            (void)note.expire_after(std::chrono::hours(1));
        });
        if (!done) return false;
    }
    world.run_ms(2'000);
    auto runs = a.read_log();
    if (!runs) return false;
    for (const bytes& run : runs->all) out.keep("run", "values", run);
    auto keep_state = [&](const keyspace& state) {
        out.keep("snapshot", "values", after(std::byte{2}, image_chunks(state, 4'000).next()));
    };
    return a->read(keep_state).has_value();
}

// A record with a cell of each form, and no damage.
bool keep_flat_record(corpus& out) {
    sim::cluster world({.seed = 7});
    sim::host& a = world.add("a", {});
    if (!a.start()) return false;
    document_handle order = a->remove_wins_map("order");
    (void)order.put({{"n", 1}, {"note", "at the door"}});
    (void)order.lww_register("n").increment(2);
    (void)order.map("address").put("city", "Oslo");
    (void)order.text("t").append("x");
    (void)order.set("tags").add("new");
    (void)order.list("lines").push_back(7);
    if (auto line = order.list("lines").insert_object(1, type_kind::map))
        (void)line->map().put("cents", 199);
    auto keep_state = [&](const keyspace& state) {
        out.keep("flat", "order", after(std::byte{0}, image_chunks(state, 4'000).next()));
    };
    return a->read(keep_state).has_value();
}

} // namespace

int main(int count, char** words) {
    if (count != 2) {
        std::fprintf(stderr, "usage: make_corpus FOLDER\n");
        return 1;
    }
    corpus out(words[1]);
    sim::cluster world({.seed = 7});
    bytes stream;
    world.network().on_frame = [&](const std::string&, const std::string&, byte_view body) {
        auto decoded = decode_message(shared_bytes(bytes(body.begin(), body.end())));
        if (!decoded) return;
        out.keep("message", "kind" + std::to_string(decoded->index()), body);
        if (stream.size() < 2000) append_frame(stream, body);
    };
    world.add("a", {"b"});
    world.add("b", {"a"}, sync_policy::interval);
    std::vector<replica_id> ids;
    for (const auto& one : world.all()) {
        if (!one->start()) return 2;
        ids.push_back((*one)->id());
    }
    sim::workload load(world.random().fork(), {.large = 0, .burst = 0});
    for (int i = 0; i < 60; ++i) {
        (void)load.write(*world.at(i % 2 == 0 ? "a" : "b"), ids);
        world.run_ms(20);
    }
    world.at("a")->snapshot([](const result<snapshot_info>&) {});
    world.run_ms(1'000);
    auto looked = world.at("a")->read([&](const keyspace& state) {
        for (image_chunks chunks(state, 500); !chunks.done();)
            out.keep("snapshot", "chunk", after(std::byte{2}, chunks.next()));
    });
    if (!looked) return 2;
    (void)world.at("a").stop();
    (void)world.at("a").start();
    world.run_ms(1'000);

    out.keep("frame", "stream", after(std::byte{200}, stream));
    out.keep("frame", "in_small_pieces", after(std::byte{3}, stream));
    for (const auto& one : world.all()) {
        auto runs = one->read_log();
        if (!runs) return 2;
        for (const bytes& run : runs->all) {
            auto header = read_run_header(run);
            out.keep("run", header->first == 1 ? "first" : "later", run);
        }
        for (const std::string& name : one->directory().names()) {
            const bytes& content = one->directory().contents(name);
            byte_view some = byte_view(content).first(std::min(content.size(), file_bytes_max - 1));
            if (name == "identity.weft") out.keep("identity", "identity", content);
            if (name.starts_with("snapshot-")) {
                out.keep("snapshot", "whole", after(std::byte{0}, content));
                auto header = unwrap("weft-sn\n", content);
                if (header) out.keep("snapshot", "header_v2", after(std::byte{3}, header->body));
            }
            if (name.starts_with("audit-")) out.keep("audit", "raw", after(std::byte{0}, some));
            if (name.starts_with("log-")) out.keep("segment", "raw", after(std::byte{0}, some));
        }
    }
    keep_runs_of_format_3(out);
    if (!keep_values(out) || !keep_flat_record(out)) return 2;
    digests_message digests{7, {{"", "b", {1, 2}}, {"b", "", {3, 4}}}, false};
    out.keep("message", "digests", encode_message(digests));
    for (const area_frame& frame :
         std::vector<area_frame>{area_offer{{{"a", 7}}, offers_end::last},
                                 part_frame{part_frame::step::data, {"a", {}, 9}, 3, bytes(4)},
                                 change_parts{9, {{"a", {replica_id{2}, 1}}}}})
        out.keep("message", "area",
                 encode_message(area_message{shared_bytes(encode_area_frame(frame))}));
    byte_writer records;
    write_record(records, link_news{{7, 8}, {9}});
    write_record(records, *encode_step({"a", 5, 6, 1, {{"at", 4.5}, {"name", "Ada"}}}), 20);
    write_record(records, *encode_published({"a", 6, 1, "door", "open"}), 0);
    out.keep("message", "presence",
             encode_message(presence_message{shared_bytes(records.take()), 1'100, 0}));
    version_vector vector{{replica_id{1}, 2}, {replica_id{3}, 4}};
    for (const check_message& check :
         {check_message{5, check_begin{vector}}, check_message{5, check_answer{vector}},
          check_message{5, check_digest{7, {1, 2}, {3, 4}}},
          check_message{5, error{errc::timed_out, "why"}}})
        out.keep("message", "check", encode_message(check));
    primary_record record;
    record.wanted = {"a", "b"};
    record.holder = "a";
    record.past.push_back({9, "b", "a", "it was killed", 1, 2, 3, {replica_id{4}, 5}, 6});
    hard_state vote{
        9, voter_id{1}, 9, voter_id{1}, {{9, 2}, {{voter_id{1}, "a"}}, encode_record(record)}};
    out.keep("ballot", "vote", after(std::byte{0}, encode_hard_state(vote)));
    out.keep("ballot", "entry", after(std::byte{1}, encode_entry(vote.newest)));
    out.keep("ballot", "record", after(std::byte{2}, as_bytes(vote.newest.content)));
    raft_message append;
    append.what = raft_step::append;
    append.group = append.term = 9;
    append.from = voter_id{1};
    append.to = voter_id{2};
    append.entry = encode_entry(vote.newest);
    append.successors = {voter_id{2}};
    out.keep("message", "raft", encode_message(append));
    snapshot_ref ref{log_index{9}, 100};
    out.keep("message", "state_request", encode_message(state_request{ref, 10, 20}));
    shared_bytes part(bytes(7, std::byte{3}));
    out.keep("message", "state_chunk", encode_message(state_chunk{ref, 10, part}));
    frame_name name = frame_name::of({&part, 1});
    byte_writer pieces;
    for (const piece_frame& frame : std::vector<piece_frame>{
             line_rate{5'000}, line_priority{"a"}, line_receipt{9}, frame_begin{name, true},
             frame_piece{name.id(), 0, part.view.first(3)}, line_probe{true},
             frame_piece{name.id(), 3, part.view.subspan(3)}, frame_begin{{1, 9'000}},
             frame_piece{1, 0, part.view}, frame_cancel{1}, frame_begin{{1, 9'000}, true}}) {
        bytes body = encode_piece_frame(frame);
        pieces.u8(static_cast<std::uint8_t>(body.size()));
        pieces.raw(body);
    }
    out.keep("pieces", "frames", pieces.view());
    weft::text one;
    byte_writer told;
    (void)one.insert(author_id{1}, 0, "hello \xC3\xA9\xF0\x9F\x98\x80", &told);
    (void)one.insert(author_id{2}, 5, " there", &told);
    (void)one.format(author_id{1}, 2, 6, "bold", true, &told);
    (void)one.embed(author_id{3}, 4, 7, &told);
    (void)one.erase(1, 3, &told);
    out.keep("text", "saved", after(std::byte{0}, one.encoded()));
    out.keep("text", "edits", after(std::byte{1}, told.view()));
    std::string text = "the same words, the same words, the same words, and then some others";
    for (codec which : {codec::none, codec::lz4, codec::zstd, codec::gzip}) {
        bytes packed = compress(which, as_bytes(text));
        bytes head{static_cast<std::byte>(which), static_cast<std::byte>(text.size())};
        head.insert(head.end(), packed.begin(), packed.end());
        out.keep("unpack", std::string(to_string(which)), head);
    }
    return 0;
}
