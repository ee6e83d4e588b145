#pragma once
#include "base/check.hpp"
#include "base/frame.hpp"
#include "base/limits.hpp"
#include "recovery/disk/envelope.hpp"
#include "recovery/disk/snapshot.hpp"

#include <array>

struct XXH3_state_s;

// The records of a snapshot's file, and how they are written. Only snapshot.cpp uses this.
namespace weft::snapshot_format {

inline constexpr std::string_view snapshot_magic = "weft-sn\n";
// Of a record: checksum, kind and length, raw length, codec.
inline constexpr std::size_t header_bytes = 13;

enum class chunk_kind : std::uint8_t { objects = 0, end = 1 };

// XXH3-128 over all chunks as they are stored, one after another.
class whole_hash {
public:
    whole_hash();
    void add(byte_view stored);
    [[nodiscard]] std::array<std::uint64_t, 2> words() const;

private:
    std::shared_ptr<XXH3_state_s> state_;
};

// Covers the place of a record, so that an intact one that stands elsewhere is not taken for it.
inline std::uint32_t record_crc(log_index at, std::uint64_t offset, byte_view fields,
                                byte_view stored) {
    byte_writer place;
    place.u64(static_cast<std::uint64_t>(at));
    place.u64(offset);
    return crc32c(stored, crc32c(fields, crc32c(place.view())));
}

// What stands before the stored bytes of a record.
inline bytes record_header(log_index at, std::uint64_t offset, chunk_kind kind, codec packed,
                           std::size_t raw_bytes, byte_view stored) {
    byte_writer fields;
    fields.u32(static_cast<std::uint32_t>(kind) << 30U | static_cast<std::uint32_t>(stored.size()));
    fields.u32(static_cast<std::uint32_t>(raw_bytes));
    fields.u8(static_cast<std::uint8_t>(packed));
    byte_writer out;
    out.u32(record_crc(at, offset, fields.view(), stored));
    out.raw(fields.view());
    return out.take();
}

// Writes the file of one snapshot under the name that it has until it is whole. Without `begin`, it only
// counts the bytes.
class snapshot_writer {
public:
    snapshot_writer(disk& files, state_image image)
        : files_(files), at_(image.header.at), header_(encode(image.header)),
          chunks_(std::move(image.objects), limits::snapshot_chunk_bytes) {}

    result<void> begin() {
        (void)files_.remove(fresh_name()); // of an attempt before
        auto made = files_.create(fresh_name());
        if (!made) return fail(made.error());
        out_ = std::move(*made);
        return append(
            wrap(snapshot_magic, static_cast<std::uint32_t>(newest_image_format), header_));
    }
    [[nodiscard]] std::uint64_t header_bytes() const {
        return envelope_front_bytes + header_.size();
    }
    // A chunk, or what ends the file.
    result<void> write_some() {
        WEFT_CHECK(!ended_);
        if (!chunks_.done()) return append_record(chunk_kind::objects, chunks_.next());
        ended_ = true;
        byte_writer end;
        end.u64(count_);
        for (std::uint64_t word : whole_.words()) end.u64(word);
        return append_record(chunk_kind::end, end.view());
    }
    [[nodiscard]] bool ended() const { return ended_; }
    [[nodiscard]] std::uint64_t size() const { return size_; }
    [[nodiscard]] file& out() { return *out_; }
    // Once it is whole and synced; then the directory has to be.
    result<void> make_visible() { return files_.rename(fresh_name(), snapshot_name(at_)); }
    void give_up() {
        if (!out_) return;
        out_.reset();
        (void)files_.remove(fresh_name()); // or the next start does it
    }
    [[nodiscard]] snapshot_info written() const { return {at_, size_}; }
    [[nodiscard]] keyspace take_state() { return chunks_.take(); }

private:
    std::string fresh_name() const { return snapshot_name(at_) + ".new"; }

    result<void> append(byte_view data) {
        auto written = out_->append(data);
        if (written) size_ += data.size();
        return written;
    }

    result<void> append_record(chunk_kind kind, byte_view content) {
        compress_behind(packed_, 0, codec::lz4, content);
        bool pays = packed_.size() < content.size();
        byte_view stored = pays ? byte_view(packed_) : content;
        if (kind == chunk_kind::objects) {
            whole_.add(stored);
            ++count_;
        }
        bytes header = record_header(at_, size_, kind, pays ? codec::lz4 : codec::none,
                                     content.size(), stored);
        std::array<byte_view, 2> parts{header, stored};
        auto written = out_ ? out_->append_all(parts) : result<void>();
        if (written) size_ += header.size() + stored.size();
        return written;
    }

    disk& files_;
    log_index at_;
    bytes header_;
    image_chunks chunks_;
    bytes packed_; // the chunk before: memory for the next one
    std::unique_ptr<file> out_;
    std::uint64_t size_ = 0;
    std::uint64_t count_ = 0; // of chunks
    whole_hash whole_;
    bool ended_ = false;
};

} // namespace weft::snapshot_format
