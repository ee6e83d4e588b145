#include "replica/difference/giver.hpp"

#include "base/compress.hpp"
#include "base/frame.hpp"
#include "replica/difference/limits.hpp"
#include "replica/state/path_codec.hpp"

#include <algorithm>

namespace weft {

difference_giver::difference_giver(state_image frozen, version_vector taker_has, std::uint64_t salt,
                                   std::size_t bytes_max)
    : frozen_(std::move(frozen)), taker_has_(std::move(taker_has)), salt_(salt),
      bytes_max_(bytes_max) {
    frozen_.header.floor = {}; // a join does not read it
    then([this] { add_block(difference_block::header, encode(frozen_.header)); });
    for_each_entry(frozen_.objects, [this](const state_entry& one) {
        std::uint64_t hash = one.hash(scratch_, salt_);
        spend_bytes(scratch_.size());
        if (one.is_within(taker_has_)) {
            old_bytes_ += scratch_.size();
            table_.add(hash);
        } else {
            new_bytes_ += scratch_.size();
            add_entry(one);
        }
    });
    then([this] { end_answer(true); });
}

result<void> difference_giver::ask(byte_view question) {
    byte_reader in(question);
    auto kind = static_cast<difference_question>(in.u8());
    std::vector<std::uint64_t> wanted;
    if (kind > difference_question::rest) in.reject("unknown kind");
    if (kind == difference_question::table) table_ = lookup_table(in.varint());
    while (kind == difference_question::entries && !in.at_end()) wanted.push_back(in.u64());
    if (!in.at_end() || !std::ranges::is_sorted(wanted)) in.reject("unexpected bytes");
    if (!in.good()) return fail(errc::bad_message, "question about a difference: " + in.problem());
    answer_ = {};
    for_each_entry(
        frozen_.objects, [this, kind, wanted = std::move(wanted)](const state_entry& one) {
            if (!one.is_within(taker_has_)) return;
            std::uint64_t hash = one.hash(scratch_, salt_);
            spend_bytes(scratch_.size());
            if (kind == difference_question::table) table_.add(hash);
            if (kind == difference_question::rest || std::ranges::binary_search(wanted, hash))
                add_entry(one);
        });
    then([this, kind] { end_answer(kind == difference_question::table); });
    return {};
}

void difference_giver::add_entry(const state_entry& one) {
    auto kept =
        static_cast<std::size_t>(std::ranges::mismatch(path_, one.path).in1 - path_.begin());
    encode_part_type(entries_, one.type, one.whole);
    encode_path_lead(entries_, {kept, one.path.size()});
    path_.resize(kept);
    for (std::string_view name : std::span(one.path).subspan(kept))
        entries_.text(path_.emplace_back(name));
    one.encode_to(entries_);
    if (entries_.size() >= limits::snapshot_chunk_bytes) end_entries();
}

void difference_giver::end_entries() {
    add_block(difference_block::entries, entries_.view());
    entries_.clear();
    path_.clear();
}

void difference_giver::add_block(difference_block kind, byte_view content) {
    std::size_t before = blocks_.size();
    bytes packed = compress(codec::zstd, content);
    blocks_.u8(static_cast<std::uint8_t>(kind));
    blocks_.varint(content.size());
    blocks_.varint(packed.size());
    blocks_.raw(packed);
    blocks_.u32(crc32c(content));
    packed_bytes_ += blocks_.size() - before;
    raw_bytes_ += content.size();
    if (packed_bytes_ <= std::min(bytes_max_, limits::difference_bytes_max) &&
        raw_bytes_ <= limits::difference_raw_bytes_max && content.size() <= limits::run_bytes_max)
        return;
    is_too_large_ = true;
    stop();
}

void difference_giver::end_answer(bool with_table) {
    if (entries_.size() > 0 || !with_table) end_entries();
    if (with_table) {
        scratch_.clear();
        scratch_.varint(old_bytes_);
        table_.encode_to(scratch_);
        add_block(difference_block::table, scratch_.view());
    }
    answer_ = shared_bytes(blocks_.take());
    scratch_ = entries_ = {};
}

} // namespace weft
