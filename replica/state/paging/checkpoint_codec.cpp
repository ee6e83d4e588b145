#include "replica/state/paging/checkpoint_codec.hpp"

namespace weft {
namespace {

enum class checkpoint_record : std::uint8_t { hot_keys, written_names, blocks, totals };

constexpr std::size_t checkpoint_record_bytes = 128U << 10U;

} // namespace

std::array<bool*, 4> checkpoint_codec::flags_of(keyspace& state) {
    return {&state.had_sums_, &state.had_documents_, &state.expiries_.was_used_,
            &state.expiries_.had_carried_};
}

bytes checkpoint_codec::totals_of(keyspace& state) {
    byte_writer out;
    for (const bool* flag : flags_of(state)) out.u8(*flag ? 1 : 0);
    out.u32(state.root_.kinds());
    out.varint(state.cold_objects_);
    out.varint(state.cold_->expiring_);
    out.varint(state.cold_->weight_.state_bytes);
    for (const std::uint64_t word : state.cold_->weight_.digest.words) out.u64(word);
    return out.take();
}

checkpoint_codec::encoder::encoder(keyspace frozen)
    : totals_(totals_of(frozen)), cold_(std::move(frozen.cold_)),
      hot_(std::move(frozen), checkpoint_record_bytes), name_(cold_->written_.begin()),
      block_(cold_->table_.blocks().begin()) {
    WEFT_CHECK(cold_->table_.is_on_disk());
}

bytes checkpoint_codec::encoder::next() {
    WEFT_CHECK(!is_done_);
    byte_writer out;
    auto begin = [&](checkpoint_record kind) { out.u8(static_cast<std::uint8_t>(kind)); };
    if (!hot_.done()) {
        begin(checkpoint_record::hot_keys);
        out.raw(hot_.next());
    } else if (name_ != cold_->written_.end()) {
        begin(checkpoint_record::written_names);
        for (; name_ != cold_->written_.end() && out.size() < checkpoint_record_bytes; ++name_)
            out.text(name_->key.name());
    } else if (block_ != cold_->table_.blocks().end()) {
        begin(checkpoint_record::blocks);
        write_blocks(out);
    } else {
        begin(checkpoint_record::totals);
        out.raw(totals_);
        is_done_ = true;
    }
    return out.take();
}

void checkpoint_codec::encoder::write_blocks(byte_writer& out) {
    const block_table& table = cold_->table_;
    for (; block_ != table.blocks().end() && out.size() < checkpoint_record_bytes; ++block_) {
        const key_block& one = block_->value;
        const auto file =
            std::ranges::find(table.files(), one.stored.source, &block_table::file_usage::file);
        out.text(block_->key.name());
        out.varint(static_cast<std::uint64_t>(file - table.files().begin()));
        out.varint(one.stored.offset);
        out.u32(one.stored.crc);
        out.u32(one.stored.size);
        out.u32(one.raw_bytes);
        out.u8(one.has_one_key ? 1 : 0);
        out.zigzag(one.due_ms == never_ms ? 0 : one.due_ms);
    }
}

checkpoint_codec::decoder::decoder(cold_keys empty,
                                   std::vector<std::shared_ptr<const block_source>> files)
    : cold_(std::move(empty)) {
    for (auto& one : files) last_blocks_.push_back({std::move(one)});
}

result<void> checkpoint_codec::decoder::add(byte_view record) {
    WEFT_CHECK(!done());
    byte_reader in(record);
    switch (static_cast<checkpoint_record>(in.u8())) {
        case checkpoint_record::hot_keys:
            return read_image_chunk(in.raw(in.left()), [this](image_part&& part) {
                state_.load(part.path, part.type, std::move(part.fragment));
                return result<void>();
            });
        case checkpoint_record::written_names:
            while (!in.at_end())
                (void)cold_.written_.find_or_insert(child_ref{as_text(in.raw(in.varint())), {}},
                                                    [] { return cold_keys::usage(); });
            break;
        case checkpoint_record::blocks:
            while (!in.at_end()) read_block(in);
            break;
        case checkpoint_record::totals: read_totals(in); break;
        default: in.reject("a record of an unknown kind");
    }
    return in.good() ? result<void>() : fail(errc::log_damaged, in.problem());
}

void checkpoint_codec::decoder::read_block(byte_reader& in) {
    const std::string_view key = as_text(in.raw(in.varint()));
    const std::uint64_t file = in.varint();
    key_block one;
    one.stored.offset = in.varint();
    one.stored.crc = in.u32();
    one.stored.size = in.u32();
    one.raw_bytes = in.u32();
    one.has_one_key = in.u8() != 0;
    if (const std::int64_t due_ms = in.zigzag()) one.due_ms = due_ms;
    if (key <= last_key_ || file >= last_blocks_.size() || one.stored.size == 0)
        in.reject("an impossible block");
    if (!in.good()) return;
    last_key_ = key;
    block_place& last = last_blocks_[file];
    one.stored.source = last.source;
    if (one.stored.offset >= last.offset) last = one.stored;
    cold_.table_.add(key, std::move(one));
}

void checkpoint_codec::decoder::read_totals(byte_reader& in) {
    for (bool* flag : flags_of(state_)) *flag = in.u8() != 0 || *flag;
    state_.root_.add_kinds(in.u32());
    state_.cold_objects_ = in.varint();
    cold_.expiring_ = in.varint();
    cold_.weight_.state_bytes = in.varint();
    for (std::uint64_t& word : cold_.weight_.digest.words) word = in.u64();
    state_.weight_.add(cold_.weight_);
    state_.expiries_.count_cold(cold_.expiring_, cold_.table_.next_ms());
    state_.cold_.reset(new cold_keys(std::move(cold_)));
}

} // namespace weft
