#pragma once
#include "replica/state/keyspace.hpp"
#include "replica/state/paging/packed_key.hpp"

#include <atomic>
#include <memory>
#include <optional>
#include <span>
#include <string>

namespace weft {

// A packed record, decoded when it is first needed. Several threads may read or copy it at once.
class unpacked_record {
public:
    unpacked_record() = default;
    unpacked_record(const unpacked_record& other) : root_(copy_of(other.load())) {}
    unpacked_record(unpacked_record&& other) noexcept : root_(other.replace(nullptr)) {}
    unpacked_record& operator=(const unpacked_record& other) {
        if (this != &other) destroy(replace(copy_of(other.load())));
        return *this;
    }
    unpacked_record& operator=(unpacked_record&& other) noexcept {
        destroy(replace(other.replace(nullptr)));
        return *this;
    }
    ~unpacked_record() { destroy(load()); }

    [[nodiscard]] bool is_decoded() const { return load() != nullptr; } // by `get`
    // A map with the record as its only child.
    [[nodiscard]] const map_store& get(const packed_key& record) const;

private:
    using root = std::shared_ptr<const map_store>;

    [[nodiscard]] const root* load() const { return root_.load(std::memory_order_acquire); }
    // No other thread reads an object that is moved or assigned to.
    const root* replace(const root* fresh) noexcept {
        const root* old = load();
        root_.store(fresh, std::memory_order_relaxed);
        return old;
    }
    [[nodiscard]] static const root* copy_of(const root* one) {
        return one == nullptr ? nullptr : clone(*one);
    }
    static void destroy(const root* one) noexcept {
        if (one != nullptr) [[unlikely]]
            release(one);
    }
    [[nodiscard]] static const root* clone(const root& one);
    static void release(const root* one) noexcept;

    // Owned. It is a single word, because a scan copies each object, and most are never unpacked.
    mutable std::atomic<const root*> root_ = nullptr;
};

// A top-level object of a keyspace that does not change meanwhile. A packed record is decoded only as far as
// it is read. What it gives is valid while it lives. Several threads may read it at once.
class scanned_object {
public:
    scanned_object() = default;
    // `entry` lies in `decoded`, or in `state` if that is null. It may be null itself.
    scanned_object(const keyspace& state, std::shared_ptr<const keyspace> decoded,
                   const child_entry* entry)
        : entry_(entry), around_(&(decoded ? *decoded : state).resident()),
          kept_(std::move(decoded)) {}
    // Empty unless that key is a packed record, and decoding it whole would cost more.
    [[nodiscard]] static scanned_object record_at(const keyspace& state, std::string_view key);

    explicit operator bool() const { return entry_ != nullptr || record_ != nullptr; }
    // `key` and `type` decode nothing.
    [[nodiscard]] std::string_view key() const {
        return record_ != nullptr ? record_->key : entry_->key.name();
    }
    [[nodiscard]] type_id type() const {
        return record_ != nullptr ? type_id{type_kind::map} : entry_->key.type();
    }
    // If not, what it gives lies in the keyspace itself.
    [[nodiscard]] bool is_packed() const { return kept_ != nullptr; }
    // Whether `key` is valid only while this object lives.
    [[nodiscard]] bool has_short_lived_key() const {
        return record_ != nullptr ? record_->lies_in_block() : is_packed();
    }
    // As packed_key::is_record. False for a key that is not packed.
    [[nodiscard]] bool is_record() const { return record_ != nullptr; }
    // Whether it is a flat record.
    [[nodiscard]] bool is_flat() const { return record_ != nullptr && record_->is_flat(); }

    // The object. Of a map it has at least the fields whose names are `wanted`, and may lie in `made`.
    template <class Filter>
    [[nodiscard]] const object& with(const Filter& wanted, std::optional<object>& made) const {
        if (entry_ != nullptr) [[likely]]
            return entry_->value;
        if (unpacked_.is_decoded()) return entry().value;
        return made.emplace(record_->decode_fields(std::cref(wanted)));
    }
    // The same as a view, which is of no map if the object is none. A flat record is read in place.
    template <class Filter>
    [[nodiscard]] map_view fields(const Filter& wanted, std::optional<object>& made) const {
        if (is_flat()) return map_view(flat_map(record_->parts, *record_->tables));
        const auto* map = std::get_if<map_store>(&with(wanted, made).data());
        return map == nullptr ? map_view() : map_view(*map);
    }
    // The whole object.
    [[nodiscard]] const child_entry& entry() const {
        if (entry_ == nullptr) [[unlikely]]
            return *around().children().begin();
        return *entry_;
    }
    // A map with all objects of its key.
    [[nodiscard]] const map_store& around() const {
        return entry_ != nullptr ? *around_ : unpacked_.get(*record_);
    }

private:
    friend class scan_cursor;

    const child_entry* entry_ = nullptr; // null for a packed record
    const map_store* around_ = nullptr;
    const packed_key* record_ = nullptr;
    std::shared_ptr<const void> kept_;
    unpacked_record unpacked_;
};

// Walks the top-level objects with keys from `first` up to, and without, `end`. That includes those that
// readers do not see. Unlike key_cursor, it leaves records packed, and says nothing about moments.
class scan_cursor {
public:
    scan_cursor(const keyspace& of, std::string_view first, std::string end);

    explicit operator bool() const { return static_cast<bool>(now_); }
    // Valid until the next step. A copy stays valid.
    const scanned_object& operator*() const { return now_; }
    const scanned_object* operator->() const { return &now_; }
    scan_cursor& operator++();
    // Steps over the packed record at which it stands, and over further ones, and gives their number. Whole
    // blocks of records are not read. It stops soon after `most` records.
    [[nodiscard]] std::size_t skip_records(std::size_t most = SIZE_MAX);

private:
    void enter(std::string_view first);
    void settle();

    const keyspace* of_;
    std::string end_;
    key_window window_;
    std::span<const packed_key> records_;
    scanned_object now_;
};

} // namespace weft
