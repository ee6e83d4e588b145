#include "replica/difference/taker.hpp"

#include "base/compress.hpp"
#include "base/frame.hpp"
#include "replica/difference/limits.hpp"

#include <algorithm>

namespace weft {

difference_taker::difference_taker(state_image mine, std::uint64_t salt, bool takes_any_cluster,
                                   const paging& pages)
    : salt_(salt), pagers_{job_pager(pages), job_pager(pages), job_pager(pages), job_pager(pages)},
      takes_any_cluster_(takes_any_cluster) {
    found_.mine = std::move(mine);
}

void difference_taker::refuse(const std::string& why) {
    failure_ = error{errc::bad_message, "a difference: " + why};
    stop();
}

// ---- reading

void difference_taker::take(bytes answer) {
    answer_ = std::move(answer);
    unread_ = byte_reader(answer_);
    question_.clear();
    repeat([this] {
        read_block();
        return unread_.at_end();
    });
    then([this] { asked_ == difference_question::table ? compare() : split(); });
}

void difference_taker::read_block() {
    auto kind = static_cast<difference_block>(unread_.u8());
    std::uint64_t size = unread_.varint();
    byte_view packed = unread_.raw(unread_.varint());
    std::uint32_t checksum = unread_.u32();
    if (kind > difference_block::table ||
        (kind == difference_block::header) == giver_has_.has_value())
        unread_.reject("a block of the wrong kind");
    if (size > limits::difference_raw_bytes_max - raw_bytes_) unread_.reject("too large");
    if (!unread_.good()) return refuse(unread_.problem());
    raw_bytes_ += size;
    auto content = decompress(codec::zstd, packed, size);
    if (!content) return refuse(content.error().detail);
    if (crc32c(*content) != checksum) return refuse("the checksum of a block does not match");
    if (auto read = read_content(kind, *content); !read) refuse(read.error().detail);
}

result<void> difference_taker::read_content(difference_block kind, byte_view content) {
    if (kind == difference_block::header) {
        auto header = decode_image_header(content, image_format::differences);
        if (!header) return fail(header.error());
        if (takes_any_cluster_) header->cluster = found_.mine.header.cluster;
        if (header->cluster != found_.mine.header.cluster)
            return fail(errc::bad_message, "it is of another cluster");
        found_.theirs.header = std::move(*header);
        giver_has_ = found_.theirs.header.vector();
        return {};
    }
    if (kind == difference_block::table) {
        byte_reader in(content);
        old_bytes_ = in.varint();
        table_.decode_from(in);
        if (!in.good() || !in.at_end()) return fail(errc::bad_message, "a table of another size");
        return {};
    }
    return read_image_chunk(content, [this](image_part&& part) {
        pagers_.only_theirs.before_part(found_.only_theirs, part.path.front());
        return load_received(found_.only_theirs, *giver_has_, std::move(part));
    });
}

// ---- comparing

bool difference_taker::may_be_equal(const state_entry& mine) {
    return mine.is_within(*giver_has_) &&
           !std::ranges::binary_search(new_names_, mine.name_hash(scratch_));
}

void difference_taker::compare() {
    new_names_.clear();
    for_each_entry(found_.only_theirs, [this](const state_entry& one) {
        new_names_.push_back(one.name_hash(scratch_));
    });
    then([this] { std::ranges::sort(new_names_); });
    for_each_entry(found_.mine.objects, [this](const state_entry& one) {
        if (!may_be_equal(one)) return;
        table_.subtract(one.hash(scratch_, salt_));
        spend_bytes(scratch_.size());
    });
    then([this] { choose_question(); });
}

void difference_taker::choose_question() {
    constexpr double cells_per_hash = 2.5; // the first estimate may be a third too low
    byte_writer out;
    auto ask = [&](difference_question kind) {
        asked_ = kind;
        out.u8(static_cast<std::uint8_t>(kind));
    };
    double cells = (cells_per_hash * table_.estimate()) + (2 * static_cast<double>(table_.cells()));
    if (auto listed = table_.list()) {
        only_mine_ = std::move(listed->subtracted);
        if (listed->added.empty()) return split();
        ask(difference_question::entries);
        for (std::uint64_t hash : listed->added) out.u64(hash);
    } else if (cells > limits::difference_cells_max ||
               2 * cells * lookup_table::cell_bytes > static_cast<double>(old_bytes_)) {
        ask(difference_question::rest);
    } else {
        table_ = lookup_table(static_cast<std::size_t>(cells));
        ask(difference_question::table);
        out.varint(table_.cells());
    }
    question_ = out.take();
}

// ---- rebuilding

void difference_taker::split() {
    auto note = [this](const state_entry& one) {
        if (one.type.kind == type_kind::remove_wins_map) documents_.emplace(one.path.front());
        found_.keys.emplace(one.path.front());
    };
    found_.equal = found_.mine.objects;
    for_each_entry(found_.mine.objects, [this, note](const state_entry& one) {
        bool is_equal = asked_ != difference_question::rest && may_be_equal(one);
        if (is_equal && !only_mine_.empty()) {
            is_equal = !std::ranges::binary_search(only_mine_, one.hash(scratch_, salt_));
            spend_bytes(scratch_.size());
        }
        if (is_equal) return;
        note(one);
        take_from_equal(one);
    });
    then([this] { found_.theirs.objects = found_.equal; });
    for_each_entry(found_.only_theirs, [this, note](const state_entry& one) {
        note(one);
        const read_scope pins(found_.equal);
        if (one.element == nullptr && found_.equal.find_record(one.path, one.type) != nullptr)
            return refuse("it has an entry twice");
        pagers_.theirs.before_part(found_.theirs.objects, one.path.front());
        one.copy_to(found_.theirs.objects);
    });
    then([this] { verify(); });
    then([this] { add_documents(); });
}

void difference_taker::take_from_equal(const state_entry& one) {
    pagers_.only_mine.before_part(found_.only_mine, one.path.front());
    one.copy_to(found_.only_mine);
    pagers_.equal.before_part(found_.equal, one.path.front());
    found_.equal.unload(one.path, one.type, one.element);
}

void difference_taker::verify() {
    if (auto whole = check_received(found_.theirs); !whole) refuse(whole.error().detail);
}

// What a document loses in a join depends on its creations. So where these differ, all of it is joined.
void difference_taker::add_documents() {
    auto add = [this](const state_entry& one) {
        pagers_.only_theirs.before_part(found_.only_theirs, one.path.front());
        one.copy_to(found_.only_theirs);
        take_from_equal(one);
    };
    for (const std::string& key : documents_) for_each_entry(found_.equal, add, key);
}

} // namespace weft
