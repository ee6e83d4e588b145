#include "base/check.hpp"
#include "base/compress.hpp"
#include "base/frame.hpp"
#include "base/limits.hpp"
#include "crdt/text.hpp"
#include "crdt/value.hpp"
#include "election/primary_record.hpp"
#include "json/values.hpp"
#include "replica/areas/area_frame.hpp"
#include "replica/presence/presence_records.hpp"
#include "tests/fuzz/targets.hpp"
#include "transport/message.hpp"

#include <algorithm>

namespace weft::fuzz {

// The first byte says how large the pieces are. What comes out, framed again, is what went in.
void frame(byte_view data) {
    if (data.empty()) return;
    std::size_t piece = 1 + static_cast<std::size_t>(data[0]);
    data = data.subspan(1);
    frame_decoder decoder;
    bytes again;
    for (std::size_t at = 0; at < data.size(); at += piece) {
        decoder.add(data.subspan(at, std::min(piece, data.size() - at)));
        for (;;) {
            auto body = decoder.next();
            if (!body) return;
            if (!*body) break;
            append_frame(again, **body);
            WEFT_CHECK(again.size() <= data.size());
            WEFT_CHECK(equal(again, data.first(again.size())));
        }
    }
}

namespace {

// What a relay passes on is read as the same. So is a step or message that is encoded anew.
void check_presence_records(byte_view records) {
    auto first = decode_presence_records(records);
    if (!first) return;
    auto check = [](const auto& all, auto presence_records::* place, auto encode_anew) {
        for (const auto& [what, age_ms] : all) {
            for (const auto& one : {what, encode_anew(*what)}) {
                byte_writer out;
                write_record(out, *one, age_ms);
                auto second = decode_presence_records(out.view());
                WEFT_CHECK(second.has_value() && *((*second).*place).at(0).what == *one);
            }
        }
    };
    check(first->steps, &presence_records::steps, encode_step);
    check(first->published, &presence_records::published, encode_published);
}

} // namespace

void message(byte_view data) {
    auto first = decode_message(shared_bytes(bytes(data.begin(), data.end())));
    if (!first) return;
    const auto* unknown = std::get_if<unknown_message>(&*first);
    if (unknown != nullptr && !unknown->answer) return; // only the peer's release could write it
    if (const auto* of_area = std::get_if<area_message>(&*first)) {
        if (auto frame = decode_area_frame(of_area->content.view))
            WEFT_CHECK(decode_area_frame(encode_area_frame(*frame)) == *frame);
    }
    if (const auto* unlogged = std::get_if<presence_message>(&*first))
        check_presence_records(unlogged->records.view);
    bytes written = encode_message(*first);
    auto second = decode_message(shared_bytes(written));
    WEFT_CHECK(second.has_value() && second->index() == first->index());
    WEFT_CHECK(encode_message(*second) == written);
}

// By the first byte: a ballot, an entry, or its content.
void ballot(byte_view data) {
    if (data.empty()) return;
    byte_view rest = data.subspan(1);
    switch (std::to_integer<unsigned>(data[0]) % 3) {
        case 0:
            if (auto read = decode_hard_state(rest))
                WEFT_CHECK(equal(encode_hard_state(*read), rest));
            break;
        case 1:
            if (auto read = decode_entry(rest)) WEFT_CHECK(equal(encode_entry(*read), rest));
            break;
        default:
            if (auto read = decode_record(as_text(rest))) {
                auto again = decode_record(encode_record(*read));
                WEFT_CHECK(again.has_value() && *again == *read);
            }
    }
}

// Codec and declared size, then the stream.
void unpack(byte_view data) {
    byte_reader in(data);
    auto which = static_cast<codec>(in.u8() % 4);
    std::uint64_t declared = in.varint();
    byte_view packed = in.raw(in.left());
    if (!in.good()) return;
    auto raw = decompress(which, packed, declared);
    if (!raw) return;
    WEFT_CHECK(raw->size() == declared && declared <= limits::run_bytes_max);
    auto again = decompress(which, compress(which, *raw), declared);
    WEFT_CHECK(again.has_value() && *again == *raw);
}

// By the first byte: a saved one, or edits of one that has some text already. What is read can be edited,
// joined and saved like any other.
void text(byte_view data) {
    if (data.empty()) return;
    byte_view rest = data.subspan(1);
    weft::text known;
    for (std::uint64_t author = 1; author < 4; ++author)
        (void)known.insert(author_id{author}, known.size() / 2, "some text");
    weft::text read = known;
    if (data[0] == std::byte{0}) {
        auto saved = weft::text::decoded(rest);
        if (!saved) return;
        WEFT_CHECK(equal(saved->encoded(), rest));
        read = std::move(*saved);
    } else {
        (void)read.take(rest); // what came before a fault in it was taken
    }
    read.items().check_invariants();
    (void)read.parts();
    std::size_t size = read.size();
    if (size < 1'000'000) WEFT_CHECK(read.insert(author_id{5}, size / 2, "x").has_value());
    if (size > 2) WEFT_CHECK(read.erase(size / 2, 2).has_value());
    WEFT_CHECK(weft::text::decoded(read.encoded()).has_value());
    known.join(read);
    known.items().check_invariants();
}

void value(byte_view data) {
    byte_reader in(data);
    weft::value read = decode_value(in);
    if (in.good()) {
        byte_writer out;
        encode(out, read);
        byte_reader again(out.view());
        WEFT_CHECK(decode_value(again) == read && again.good() && again.at_end());
        boost::json::object around{{"value", json_of(read)}};
        auto text = parse_json(to_text(around), verbatim::values);
        WEFT_CHECK(text.has_value());
        auto back = value_of(text->at("value"));
        // An object may read as one of those that stand for what JSON cannot say.
        bool special = read.kind() == value_kind::json && back && back->kind() != read.kind();
        WEFT_CHECK(back.has_value() && (*back == read || special));
    }
    for (verbatim keeps :
         {verbatim::nothing_else, verbatim::arrays, verbatim::values, verbatim::parts}) {
        auto json = parse_json(as_text(data), keeps);
        if (!json) continue;
        WEFT_CHECK(parse_json(to_text(*json), keeps) == json);
        if (auto made = value_of(*json)) WEFT_CHECK(value_of(json_of(*made)) == *made);
    }
}

} // namespace weft::fuzz
