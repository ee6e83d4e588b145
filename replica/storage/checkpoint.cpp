#include "replica/storage/checkpoint.hpp"

#include "base/compress.hpp"
#include "base/format_level.hpp"
#include "base/frame.hpp"
#include "base/limits.hpp"
#include "base/unreadable_block.hpp"

// Each record is a u32 stored size, a u32 raw size, the bytes, and a u32 CRC-32C that continues the one
// before.
namespace weft {
namespace {

// Raise it with each change to the records, to blocks, or to which keys are resident.
constexpr std::uint32_t checkpoint_layout = 5;

bytes first_record_of(const checkpoint& content, const block_store::file_list& files) {
    byte_writer out;
    out.u32(checkpoint_layout);
    out.u32(format_level);
    out.varint(content.base ? static_cast<std::uint64_t>(*content.base) + 1 : 0);
    out.u64(content.oldest_change.raw);
    out.text(as_text(content.removals));
    out.varint(files.size());
    for (const auto& one : files) out.u64(one->number());
    out.raw(encode(content.image.header));
    return out.take();
}

result<block_store::file_list> read_first_record(byte_view record, block_store& store,
                                                 checkpoint& into) {
    byte_reader in(record);
    const std::uint32_t layout = in.u32();
    const std::uint32_t level = in.u32();
    if (layout != checkpoint_layout || level > format_level)
        return fail(errc::outdated, "the checkpoint is of another release");
    if (const std::uint64_t base = in.varint()) into.base = log_index{base - 1};
    into.oldest_change = hlc{in.u64()};
    const byte_view removals = in.raw(in.varint());
    into.removals.assign(removals.begin(), removals.end());
    block_store::file_list files;
    for (std::size_t left = in.count(sizeof(std::uint64_t)); left > 0; --left) {
        auto opened = store.open_file(in.u64());
        if (!opened) return fail(opened.error());
        files.push_back(std::move(*opened));
    }
    auto header = decode_image_header(in.raw(in.left()), newest_image_format);
    if (!header) return fail(header.error());
    into.image.header = std::move(*header);
    return files;
}

struct checkpoint_records {
    std::unique_ptr<file> from;
    std::string path;
    std::uint64_t offset = 0;
    std::uint32_t crc = 0;

    result<bytes> next() {
        const auto sizes = from->read(offset, 2 * sizeof(std::uint32_t));
        if (!sizes) return fail(sizes.error());
        byte_reader front(*sizes);
        const std::uint32_t stored_bytes = front.u32();
        const std::uint32_t raw_bytes = front.u32();
        const auto rest = from->read(offset + sizes->size(), stored_bytes + sizeof crc);
        if (!rest) return fail(rest.error());
        byte_reader in(*rest);
        const byte_view stored = in.raw(stored_bytes);
        crc = crc32c(stored, crc32c(*sizes, crc));
        if (in.u32() != crc || !in.good())
            return fail(errc::log_damaged, path + ": damaged at byte " + std::to_string(offset));
        offset += sizes->size() + rest->size();
        if (stored_bytes == raw_bytes) return bytes(stored.begin(), stored.end());
        return decompress(codec::lz4, stored, raw_bytes);
    }
};

} // namespace

result<checkpoint> read_checkpoint(const std::shared_ptr<block_store>& store,
                                   const std::shared_ptr<key_cache>& cache, const rules& ruled_by,
                                   bool may_pack) try {
    const std::string name = block_folder::checkpoint_name(store->prefix());
    auto opened = store->folder()->open(name);
    if (!opened) return fail(opened.error());
    checkpoint_records in{std::move(*opened), store->folder()->path_of(name)};
    checkpoint out;
    const auto first = in.next();
    auto files = first ? read_first_record(*first, *store, out) : fail(first.error());
    if (!files) return fail(files.error());
    checkpoint_codec::decoder state(cold_keys(cache, store), *files, ruled_by);
    // A larger budget may have left more hot keys than this one allows. They come last, when the table is
    // there to take them. This has the `offset` and `crc` of their first record.
    std::optional<std::pair<std::uint64_t, std::uint32_t>> late;
    while (!state.done()) {
        const std::pair place(in.offset, in.crc);
        const auto record = in.next();
        if (record && may_pack && checkpoint_codec::decoder::has_hot_keys(*record) &&
            state.hot_bytes() > cache->budget_bytes()) {
            late = late.value_or(place);
            continue;
        }
        if (auto added = record ? state.add(*record) : fail(record.error()); !added)
            return fail(added.error());
    }
    // This finds a file that is older, or that went on otherwise in a copy of the directory.
    for (const block_place& last : state.last_blocks()) (void)last.source->read(last);
    store->note_checkpoint(std::move(*files));
    if (late) {
        std::tie(in.offset, in.crc) = *late;
        const auto load = part_loader(state.state(), {cache, store});
        auto record = in.next();
        for (; record && checkpoint_codec::decoder::has_hot_keys(*record); record = in.next()) {
            if (auto added = state.add_late(*record, load); !added) return fail(added.error());
        }
        if (!record) return fail(record.error());
    }
    out.image.objects = state.take();
    return out;
} catch (const unreadable_block& why) {
    return fail(why.error());
}

checkpoint_writer::checkpoint_writer(block_store& store, checkpoint content)
    : store_(store), files_(checkpoint_codec::files_of(content.image.objects)),
      header_(first_record_of(content, files_)), records_(std::move(content.image.objects)) {}

checkpoint_writer::~checkpoint_writer() {
    if (!out_) return;
    store_.distrust(files_, false);
    out_ = syncing_ = nullptr;
    (void)store_.folder()->remove(fresh_name());
}

std::string checkpoint_writer::fresh_name() const {
    return block_folder::checkpoint_name(store_.prefix()) + ".new";
}

result<void> checkpoint_writer::write_some() {
    if (out_) return append(records_.next());
    (void)store_.folder()->make(false); // perhaps all keys are resident
    (void)store_.folder()->remove(fresh_name());
    auto made = store_.folder()->create(fresh_name());
    if (!made) return fail(made.error());
    out_ = std::move(*made);
    return append(header_);
}

result<void> checkpoint_writer::append(byte_view record) {
    const bytes shorter =
        record.size() <= limits::run_bytes_max ? compress(codec::lz4, record) : bytes();
    const byte_view stored = !shorter.empty() && shorter.size() < record.size() ? shorter : record;
    byte_writer out;
    out.u32(static_cast<std::uint32_t>(stored.size()));
    out.u32(static_cast<std::uint32_t>(record.size()));
    out.raw(stored);
    crc_ = crc32c(out.view(), crc_);
    out.u32(crc_);
    auto room = store_.folder()->check_room(out.size(), true);
    auto written = room ? out_->append(out.view()) : room;
    if (written) store_.folder()->note_appended(fresh_name(), out.size());
    return written;
}

file* checkpoint_writer::next_to_sync() {
    WEFT_CHECK(is_written());
    if (syncing_ == out_) return nullptr;
    for (syncing_.reset(); !syncing_;)
        syncing_ = synced_ < files_.size() ? store_.take_unsynced(*files_[synced_++]) : out_;
    return syncing_.get();
}

void checkpoint_writer::note_failed_sync() {
    if (syncing_ != out_) store_.distrust({files_[synced_ - 1]}, true);
}

result<block_store::file_list> checkpoint_writer::commit() {
    WEFT_CHECK(out_ && syncing_ == out_);
    out_ = syncing_ = nullptr;
    auto done =
        store_.folder()->rename(fresh_name(), block_folder::checkpoint_name(store_.prefix()));
    if (!done) return fail(done.error());
    return files_;
}

} // namespace weft
