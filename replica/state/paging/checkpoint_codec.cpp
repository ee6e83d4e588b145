#include "replica/state/paging/checkpoint_codec.hpp"

#include "replica/state/vector_codec.hpp"

namespace weft {
namespace {

enum class checkpoint_record : std::uint8_t {
    hot_keys,
    written_names,
    flat_keys,
    totals,
    index,
    added_entries,
    removed_entries,
    hidden_keys,
    blocks, // of the last index before it, or else of the keys
};

constexpr std::size_t checkpoint_record_bytes = 128U << 10U;

std::vector<const block_table*> tables_of(const keyspace& state) {
    std::vector<const block_table*> out;
    for (const field_index& one : state.indexes()) {
        if (one.entries().table() != nullptr) out.push_back(one.entries().table());
    }
    out.push_back(&state.cold()->table());
    return out;
}

std::uint64_t version_of(const std::shared_ptr<const rules>& all) {
    return all ? all->version() : 0;
}

} // namespace

bool checkpoint_codec::is_on_disk(const keyspace& state) {
    return std::ranges::all_of(tables_of(state), &block_table::is_on_disk);
}

checkpoint_codec::file_list checkpoint_codec::files_of(const keyspace& state) {
    file_list out;
    for (const block_table* table : tables_of(state)) {
        auto files = table->files();
        std::ranges::stable_sort(files, std::greater<>(), &block_table::file_usage::live_bytes);
        for (const auto& one : files) {
            std::erase(out, one.file);
            out.push_back(one.file);
        }
    }
    WEFT_CHECK(is_on_disk(state));
    return out;
}

std::array<bool*, 5> checkpoint_codec::flags_of(keyspace& state) {
    return {&state.had_sums_, &state.had_documents_, &state.had_texts_, &state.expiries_.was_used_,
            &state.expiries_.had_carried_};
}

bytes checkpoint_codec::totals_of(keyspace& state) {
    byte_writer out;
    for (const bool* flag : flags_of(state)) out.u8(*flag ? 1 : 0);
    out.u32(state.root_.kinds());
    const cold_keys& cold = *state.cold_;
    out.varint(state.cold_objects_);
    out.varint(cold.expiring_);
    out.varint(cold.expiring_bytes_);
    out.varint(cold.weight_.state_bytes);
    for (const std::uint64_t word : cold.weight_.digest.words) out.u64(word);
    out.varint(state.expiries_.packed_.objects);
    out.varint(state.expiries_.packed_.state_bytes);
    encode_vector(out,
                  state.expiries_.has_packed() ? state.expiries_.hidden_dots_ : version_vector());
    cold.flat_.tables().encode_to(out);
    return out.take();
}

checkpoint_codec::encoder::encoder(keyspace frozen)
    : totals_(totals_of(frozen)), files_(files_of(frozen)), indexes_(std::move(frozen.indexes_)),
      hidden_(std::exchange(frozen.expiries_.packed_, {}).keys), cold_(std::move(frozen.cold_)),
      hot_(std::move(frozen), checkpoint_record_bytes), flat_(cold_->flat_.records().begin()),
      name_(cold_->written_.begin()), block_(cold_->table_.blocks().begin()),
      next_hidden_(hidden_.begin()) {}

bytes checkpoint_codec::encoder::next() {
    WEFT_CHECK(!is_done_);
    byte_writer out;
    auto begin = [&](checkpoint_record kind) { out.u8(static_cast<std::uint8_t>(kind)); };
    if (!hot_.done()) {
        begin(checkpoint_record::hot_keys);
        out.raw(hot_.next());
    } else if (flat_ != cold_->flat_.records().end()) {
        begin(checkpoint_record::flat_keys);
        for (; flat_ != cold_->flat_.records().end() && out.size() < checkpoint_record_bytes;
             ++flat_) {
            out.text(flat_->key.name());
            out.u32(static_cast<std::uint32_t>(flat_->value.state_bytes()));
            out.text(as_text(flat_->value.content()));
        }
    } else if (name_ != cold_->written_.end()) {
        begin(checkpoint_record::written_names);
        for (; name_ != cold_->written_.end() && out.size() < checkpoint_record_bytes; ++name_)
            out.text(name_->key.name());
    } else if (next_hidden_ != hidden_.end()) {
        begin(checkpoint_record::hidden_keys);
        for (; next_hidden_ != hidden_.end() && out.size() < checkpoint_record_bytes;
             ++next_hidden_) {
            out.zigzag(next_hidden_->key.moment_ms);
            out.text(next_hidden_->key.key.name());
        }
    } else if (block_ != decltype(block_)()) {
        begin(checkpoint_record::blocks);
        write_blocks(out);
    } else if (added_ != ranked_keys::const_iterator()) {
        begin(checkpoint_record::added_entries);
        write_entries(out, added_);
    } else if (removed_ != ranked_keys::const_iterator()) {
        begin(checkpoint_record::removed_entries);
        write_entries(out, removed_);
    } else if (written_indexes_ < indexes_.size()) {
        begin(checkpoint_record::index);
        write_index(out);
    } else {
        begin(checkpoint_record::totals);
        out.raw(totals_);
        is_done_ = true;
    }
    return out.take();
}

void checkpoint_codec::encoder::write_blocks(byte_writer& out) {
    for (; block_ != decltype(block_)() && out.size() < checkpoint_record_bytes; ++block_) {
        const key_block& one = block_->value;
        out.text(block_->key.name());
        out.varint(static_cast<std::uint64_t>(std::ranges::find(files_, one.stored.source) -
                                              files_.begin()));
        out.varint(one.stored.offset);
        out.u32(one.stored.crc);
        out.u32(one.stored.size);
        out.u32(one.raw_bytes);
        out.u8(static_cast<std::uint8_t>(2 * one.marks + (one.has_one_key ? 1 : 0)));
        out.zigzag(one.due_ms == never_ms ? 0 : one.due_ms);
        out.varint((2 * std::uint64_t{one.keys}) + (one.has_only_records ? 1 : 0));
    }
}

void checkpoint_codec::encoder::write_index(byte_writer& out) {
    const field_index& index = indexes_[written_indexes_++];
    const index_entries& entries = index.entries_;
    out.text(index.prefix_);
    out.text(index.field_);
    out.u64(version_of(index.ruled_by_));
    out.u8(index.next_ ? 1 : 0);
    if (index.next_) out.text(*index.next_);
    out.varint(entries.size_);
    out.varint(entries.null_ranks_);
    out.text(""); // the hand begins anew, because it may name a deleted value
    out.u8(entries.table_ ? 1 : 0);
    for (const std::size_t of_kind : index.entries_by_kind_) out.varint(of_kind);
    if (entries.table_) block_ = entries.table_->blocks().begin();
    added_ = entries.added_.begin();
    removed_ = entries.removed_.begin();
}

void checkpoint_codec::encoder::write_entries(byte_writer& out, ranked_keys::const_iterator& at) {
    for (; at != ranked_keys::const_iterator() && out.size() < checkpoint_record_bytes; ++at)
        out.text(index_entries::name_of(rank_less::probe(at->key)));
}

checkpoint_codec::decoder::decoder(cold_keys empty, file_list files, const rules& ruled_by)
    : cold_(std::move(empty)),
      ruled_by_(ruled_by.empty() ? nullptr : std::make_shared<const rules>(ruled_by)) {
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
        case checkpoint_record::flat_keys: read_flat_keys(in, cold_.flat_); break;
        case checkpoint_record::blocks:
            while (!in.at_end()) read_block(in);
            break;
        case checkpoint_record::hidden_keys:
            while (!in.at_end()) {
                const std::int64_t moment_ms = in.zigzag();
                (void)hidden_.find_or_insert(
                    expiry_index::due_key{moment_ms, child_key({as_text(in.raw(in.varint())), {}})},
                    [] { return no_payload{}; });
            }
            break;
        case checkpoint_record::index: read_index(in); break;
        case checkpoint_record::added_entries:
            while (!in.at_end()) read_entry(in, true);
            break;
        case checkpoint_record::removed_entries:
            while (!in.at_end()) read_entry(in, false);
            break;
        case checkpoint_record::totals: read_totals(in); break;
        default: in.reject("a record of an unknown kind");
    }
    return in.good() ? result<void>() : fail(errc::log_damaged, in.problem());
}

bool checkpoint_codec::decoder::has_hot_keys(byte_view record) {
    const checkpoint_record kind{byte_reader(record).u8()};
    return kind == checkpoint_record::hot_keys || kind == checkpoint_record::flat_keys;
}

result<void> checkpoint_codec::decoder::add_late(byte_view record, const part_function& load) {
    WEFT_CHECK(done() && has_hot_keys(record));
    cold_keys& cold = *state_.cold_;
    cold.work_ += UINT32_MAX; // so that the next start has them packed
    byte_reader in(record);
    if (checkpoint_record{in.u8()} == checkpoint_record::hot_keys)
        return read_image_chunk(record.subspan(1), load);
    read_flat_keys(in, cold.flat_);
    if (!in.good()) return fail(errc::log_damaged, in.problem());
    cold.evict(state_, cold.cache_->budget_bytes() / 2, state_.memory_bytes(),
               eviction_time_ms({}));
    return {};
}

void checkpoint_codec::decoder::read_flat_keys(byte_reader& in, flat_keys& into) {
    while (!in.at_end()) {
        const std::string_view key = as_text(in.raw(in.varint()));
        const std::uint32_t state_bytes = in.u32();
        const byte_view content = in.raw(in.varint());
        if (in.good()) into.add(key, flat_record(content, state_bytes));
    }
}

keyspace checkpoint_codec::decoder::take() {
    state_.indexes_ = std::move(indexes_);
    return std::move(state_);
}

void checkpoint_codec::decoder::read_block(byte_reader& in) {
    const std::string_view key = as_text(in.raw(in.varint()));
    const std::uint64_t file = in.varint();
    key_block one;
    one.stored.offset = in.varint();
    one.stored.crc = in.u32();
    one.stored.size = in.u32();
    one.raw_bytes = in.u32();
    const unsigned flags = in.u8();
    one.has_one_key = flags % 2 == 1;
    one.marks = static_cast<std::uint8_t>(flags / 2);
    if (const std::int64_t due_ms = in.zigzag()) one.due_ms = due_ms;
    const std::uint64_t counted = in.varint();
    one.keys = static_cast<std::uint32_t>(counted / 2);
    one.has_only_records = counted % 2 == 1;
    if (counted / 2 > one.raw_bytes || counted < 2 || key <= last_key_ ||
        file >= last_blocks_.size() || one.stored.size == 0 || (index_ && !index_table_))
        in.reject("an impossible block");
    if (!in.good()) return;
    last_key_ = key;
    block_place& last = last_blocks_[file];
    one.stored.source = last.source;
    if (one.stored.offset >= last.offset) last = one.stored;
    (index_ ? *index_table_ : cold_.table_).add(key, std::move(one));
}

void checkpoint_codec::decoder::end_index() {
    if (index_ && keeps_index_) indexes_.push_back(std::move(*index_));
    index_.reset();
}

void checkpoint_codec::decoder::read_index(byte_reader& in) {
    auto text = [&in] { return std::string(as_text(in.raw(in.varint()))); };
    end_index();
    std::string prefix = text();
    field_index& index = index_.emplace(std::move(prefix), text(), ruled_by_);
    keeps_index_ = in.u64() == version_of(ruled_by_);
    index.next_ = in.u8() != 0 ? std::optional(text()) : std::nullopt;
    index.entries_.size_ = in.varint();
    index.entries_.null_ranks_ = in.varint();
    index.entries_.hand_ = text();
    index.entries_.table_ = index_table_ =
        in.u8() != 0 ? std::make_shared<block_table>(cold_.table_.block_bytes(), nullptr) : nullptr;
    last_key_.clear();
    for (std::size_t& of_kind : index.entries_by_kind_) of_kind = in.varint();
}

void checkpoint_codec::decoder::read_entry(byte_reader& in, bool is_added) {
    const auto entry = index_entries::entry_named(as_text(in.raw(in.varint())));
    if (!entry || !index_) return in.reject("an impossible entry of an index");
    index_entries& entries = index_->entries_;
    entries.add(is_added ? entries.added_ : entries.removed_, *entry);
}

void checkpoint_codec::decoder::read_totals(byte_reader& in) {
    for (bool* flag : flags_of(state_)) *flag = in.u8() != 0 || *flag;
    state_.root_.add_kinds(in.u32());
    state_.cold_objects_ = in.varint();
    cold_.expiring_ = in.varint();
    cold_.expiring_bytes_ = in.varint();
    cold_.weight_.state_bytes = in.varint();
    for (std::uint64_t& word : cold_.weight_.digest.words) word = in.u64();
    state_.expiries_.packed_ = {std::move(hidden_), in.varint(), in.varint()};
    state_.expiries_.hidden_dots_.join(decode_vector(in));
    cold_.flat_.tables() = flat_tables::decode_from(in);
    state_.weight_.add(cold_.weight_);
    state_.expiries_.count_cold(cold_.expiring_, cold_.table_.next_ms());
    end_index();
    state_.cold_.reset(new cold_keys(std::move(cold_)));
}

} // namespace weft
