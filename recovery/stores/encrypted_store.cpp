#include "recovery/stores/encrypted_store.hpp"

#include <algorithm>
#include <optional>

namespace weft {
namespace {

constexpr std::uint64_t stored_block_bytes = encrypted_block_bytes + encrypted_tag_bytes;
constexpr std::uint64_t content_bytes_max = 1ULL << 60U; // so that no sum below overflows

class encrypted_store final : public object_store {
public:
    encrypted_store(std::unique_ptr<object_store> inner, const store_key& key)
        : inner_(std::move(inner)), key_(key) {}

    result<bool> put(std::string_view name, byte_view content) override {
        return inner_->put(name, encrypt_object(key_, name, content));
    }

    result<bytes> get(std::string_view name, std::uint64_t offset, std::uint64_t size) override {
        bool known = opener_ && opened_ == name;
        auto content = read(name, offset, size);
        if (!content && known && content.error().code == errc::log_damaged) {
            opener_.reset(); // it may have been removed and written again since its header was read
            content = read(name, offset, size);
        }
        return content;
    }

    result<std::vector<stored_object>> list(std::string_view prefix,
                                            std::string_view after) override {
        auto all = inner_->list(prefix, after);
        if (!all) return all;
        for (stored_object& one : *all)
            one.size_bytes = decrypted_size(one.size_bytes).value_or(one.size_bytes);
        return all;
    }

    result<void> remove(std::string_view name) override { return inner_->remove(name); }
    std::optional<std::uint64_t> clock_ms() const override { return inner_->clock_ms(); }
    std::string place() const override { return inner_->place(); }
    void tell_waits(std::function<void(const std::string& why)> callback) override {
        inner_->set_wait_callback(std::move(callback));
    }

private:
    [[nodiscard]] tl::unexpected<error> named(std::string_view name, const error& why) const {
        return fail(why.code, place() + "/" + std::string(name) + ": " + why.detail);
    }

    // Makes `opener_` that of the object, whose header is in `content`.
    result<void> open(std::string_view name, byte_view content) {
        opener_.reset();
        auto opener = object_opener::read(key_, name, content);
        if (!opener) return named(name, opener.error());
        opener_ = *opener;
        opened_ = name;
        return {};
    }

    result<bytes> read(std::string_view name, std::uint64_t offset, std::uint64_t size) {
        offset = std::min(offset, content_bytes_max);
        size = std::min(size, content_bytes_max);
        std::uint64_t first = offset / encrypted_block_bytes;
        std::uint64_t end =
            (offset + std::max<std::uint64_t>(size, 1) - 1) / encrypted_block_bytes + 1;
        bool with_header = first == 0;
        if (!with_header && !(opener_ && opened_ == name)) {
            auto header = inner_->get(name, 0, encrypted_header_bytes);
            if (!header) return header;
            if (auto opened = open(name, *header); !opened) return fail(opened.error());
        }
        // One byte more than is needed tells whether the last block of these is the last of all.
        std::uint64_t from = with_header ? 0 : encrypted_header_bytes + first * stored_block_bytes;
        std::uint64_t until = encrypted_header_bytes + end * stored_block_bytes + 1;
        auto stored = inner_->get(name, from, until - from);
        if (!stored) return stored;
        byte_view left = *stored;
        if (with_header) {
            if (auto opened = open(name, left); !opened) return fail(opened.error());
            left = left.subspan(encrypted_header_bytes);
        } else if (left.empty()) {
            return check_end(name, first);
        }
        bytes out;
        for (std::uint64_t number = first; number < end; ++number) {
            std::size_t taken = std::min<std::size_t>(left.size(), stored_block_bytes);
            bool last = taken == left.size();
            auto opened = opener_->open({number, last, left.first(taken)}, out);
            if (!opened) return named(name, opened.error());
            left = left.subspan(taken);
            if (last) break;
        }
        std::size_t before =
            std::min<std::size_t>(out.size(), offset - first * encrypted_block_bytes);
        out.erase(out.begin(), out.begin() + static_cast<std::ptrdiff_t>(before));
        if (out.size() > size) out.resize(size);
        return out;
    }

    // Nothing, if the object really ends before block `first`, and was not cut off there.
    result<bytes> check_end(std::string_view name, std::uint64_t first) {
        auto all = inner_->list(name);
        if (!all) return fail(all.error());
        std::uint64_t size =
            !all->empty() && all->front().name == name ? all->front().size_bytes : 0;
        std::uint64_t last =
            (size - std::min<std::uint64_t>(size, encrypted_header_bytes + 1)) / stored_block_bytes;
        if (last >= first) return named(name, {errc::log_damaged, "it changes while it is read"});
        std::uint64_t from = encrypted_header_bytes + last * stored_block_bytes;
        auto stored = inner_->get(name, from, stored_block_bytes);
        if (!stored) return stored;
        bytes ignored;
        if (auto opened = opener_->open({last, true, *stored}, ignored); !opened)
            return named(name, opened.error());
        return bytes{};
    }

    std::unique_ptr<object_store> inner_;
    store_key key_;
    std::string opened_; // the object that was read last, most often in parts, and its opener
    std::optional<object_opener> opener_;
};

} // namespace

std::unique_ptr<object_store> open_encrypted_store(std::unique_ptr<object_store> inner,
                                                   const store_key& key) {
    return std::make_unique<encrypted_store>(std::move(inner), key);
}

} // namespace weft
