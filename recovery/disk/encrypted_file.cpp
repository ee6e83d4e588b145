#include "recovery/disk/encrypted_file.hpp"

#include "base/check.hpp"

#include <algorithm>
#include <array>
#include <mutex>
#include <openssl/evp.h>
#include <openssl/rand.h>

namespace weft {
namespace {

constexpr std::size_t cipher_block_bytes = 16;
using cipher_block = std::array<std::byte, cipher_block_bytes>;

// OpenSSL's AES-256 in one mode, in the direction that encrypts.
class aes_encryptor {
public:
    aes_encryptor(const EVP_CIPHER* mode, const store_key& key) {
        WEFT_CHECK(work_ && EVP_EncryptInit_ex(work_.get(), mode, nullptr, octets_of(key.data()),
                                               nullptr) == 1);
    }
    aes_encryptor(const aes_encryptor& other) {
        WEFT_CHECK(work_ && EVP_CIPHER_CTX_copy(work_.get(), other.work_.get()) == 1);
    }
    aes_encryptor& operator=(const aes_encryptor&) = delete;
    ~aes_encryptor() = default;

    // For CFB: goes on behind a stored block.
    void begin(byte_view block) {
        WEFT_CHECK(block.size() >= cipher_block_bytes &&
                   EVP_EncryptInit_ex(work_.get(), nullptr, nullptr, nullptr,
                                      octets_of(block.data())) == 1);
    }
    // `into` may be the place of `from`.
    void apply(byte_view from, std::byte* into) {
        while (!from.empty()) {
            int size = static_cast<int>(std::min<std::size_t>(from.size(), 1U << 30U));
            int done = 0;
            WEFT_CHECK(EVP_EncryptUpdate(work_.get(), octets_of(into), &done,
                                         octets_of(from.data()), size) == 1 &&
                       done == size);
            from = from.subspan(static_cast<std::size_t>(size));
            into += size;
        }
    }

private:
    std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)> work_{EVP_CIPHER_CTX_new(),
                                                                          EVP_CIPHER_CTX_free};
};

// Replaces stored bytes by the content of all that follows their first block.
//
// CFB's key stream for a block is the encryption of the stored block before it (NIST SP 800-38A, 6.3). When
// reading, all those blocks are known, so they are encrypted together. OpenSSL's own CFB takes them one by
// one, which is several times slower.
void decrypt_cfb(aes_encryptor& each_block, bytes& stored) {
    const std::size_t size = stored.size() - cipher_block_bytes;
    std::array<std::byte, 4'096> piece;
    for (std::size_t at = 0; at < size; at += piece.size()) {
        std::size_t count = std::min(piece.size(), size - at);
        std::size_t blocks = (count + cipher_block_bytes - 1) / cipher_block_bytes;
        each_block.apply(byte_view(stored).subspan(at, blocks * cipher_block_bytes), piece.data());
        const std::byte* encrypted = stored.data() + at + cipher_block_bytes;
        for (std::size_t i = 0; i < count; ++i) piece[i] ^= encrypted[i];
        std::copy_n(piece.begin(), count, stored.data() + at);
    }
    stored.resize(size);
}

// The stored bytes that the content at `offset` depends on: a whole block, and the start of its own block.
struct chain_before {
    explicit chain_before(std::uint64_t offset)
        : at(offset - offset % cipher_block_bytes),
          size(cipher_block_bytes + static_cast<std::size_t>(offset % cipher_block_bytes)) {}

    std::uint64_t at;
    std::size_t size;
};

// The content in the bytes that were read from `lead.at` on.
result<bytes> content_behind(const chain_before& lead, result<bytes> got,
                             aes_encryptor& each_block) {
    if (!got) return got;
    if (got->size() <= lead.size) return bytes{};
    decrypt_cfb(each_block, *got);
    got->erase(got->begin(),
               got->begin() + static_cast<std::ptrdiff_t>(lead.size - cipher_block_bytes));
    return got;
}

class encrypted_file final : public file {
public:
    encrypted_file(std::unique_ptr<file> stored, const store_key& key, random_source* seeded)
        : stored_(std::move(stored)), seeded_(seeded), reading_(EVP_aes_256_ecb(), key),
          writing_(EVP_aes_256_cfb128(), key) {}

    result<void> append(byte_view data) override { return append_all({&data, 1}); }

    result<void> append_all(std::span<const byte_view> parts) override {
        auto size = stored_->size();
        if (!size) return fail(size.error());
        bool goes_on = std::exchange(written_to_, 0) == *size;
        bytes out;
        if (*size <= cipher_block_bytes) { // it has no content, and its random bytes may be torn
            if (auto cut = *size == 0 ? result<void>() : stored_->truncate(0); !cut) return cut;
            *size = 0;
            cipher_block first = random_block();
            out.assign(first.begin(), first.end());
            writing_.begin(first);
        } else if (!goes_on) {
            if (auto ready = write_from(*size - cipher_block_bytes); !ready) return ready;
        }
        std::size_t at = out.size();
        std::size_t all = at;
        for (byte_view part : parts) all += part.size();
        out.resize(all);
        for (byte_view part : parts) {
            writing_.apply(part, out.data() + at);
            at += part.size();
        }
        auto done = stored_->append(out);
        if (done) written_to_ = *size + out.size();
        return done;
    }

    result<void> overwrite(std::uint64_t offset, byte_view data) override {
        if (data.empty()) return {};
        written_to_ = 0;
        // Callers write bytes again that a failed sync may have lost. It may have lost the random ones, too.
        if (offset == 0) {
            auto first = stored_->read(0, cipher_block_bytes);
            auto again = first ? stored_->overwrite(0, *first) : fail(first.error());
            if (!again) return again;
        }
        if (auto ready = write_from(offset); !ready) return ready;
        bytes out(data.size());
        writing_.apply(data, out.data());
        return stored_->overwrite(offset + cipher_block_bytes, out);
    }
    bool is_chained() const override { return true; }

    result<bytes> read(std::uint64_t offset, std::size_t size) override {
        return read_into({}, offset, size);
    }

    result<bytes> read_into(bytes spare, std::uint64_t offset, std::size_t size) override {
        chain_before lead(offset);
        auto got = stored_->read_into(std::move(spare), lead.at,
                                      lead.size + std::min(size, SIZE_MAX - lead.size));
        return content_behind(lead, std::move(got), reading_);
    }

    shared_reader reader() override {
        shared_reader stored = stored_->reader();
        if (!stored) return {};
        return [stored = std::move(stored), mutex = std::make_shared<std::mutex>(),
                cipher = std::make_shared<aes_encryptor>(reading_)](std::uint64_t offset,
                                                                    std::size_t size) {
            const chain_before lead(offset);
            auto got = stored(lead.at, lead.size + size);
            const std::lock_guard hold(*mutex);
            return content_behind(lead, std::move(got), *cipher);
        };
    }

    result<std::uint64_t> size() override {
        auto size = stored_->size();
        if (!size) return size;
        return *size - std::min<std::uint64_t>(*size, cipher_block_bytes);
    }

    // A file that gets longer ends in arbitrary bytes, and not in zeros.
    result<void> truncate(std::uint64_t size) override {
        written_to_ = 0;
        if (size == 0) return stored_->truncate(0);
        auto before = stored_->size();
        if (!before) return fail(before.error());
        auto done = stored_->truncate(size + cipher_block_bytes);
        return done && *before <= cipher_block_bytes ? stored_->overwrite(0, random_block()) : done;
    }

    result<file_stat> facts() override { return stored_->facts(); }
    result<void> set_written(std::int64_t at_ns) override { return stored_->set_written(at_ns); }
    result<void> sync() override { return stored_->sync(); }
    void sync_later(std::function<void(result<void>)> done) override {
        stored_->sync_later(std::move(done));
    }
    shared_sync syncer() override { return stored_->syncer(); }

private:
    [[nodiscard]] cipher_block random_block() const {
        cipher_block out;
        if (seeded_ == nullptr) {
            WEFT_CHECK(RAND_bytes(octets_of(out.data()), cipher_block_bytes) == 1);
        } else {
            for (std::byte& one : out) one = static_cast<std::byte>(seeded_->draw());
        }
        return out;
    }

    // Prepares `writing_` for the content at `offset`. Inside a block, the block's start is encrypted again.
    result<void> write_from(std::uint64_t offset) {
        chain_before lead(offset);
        auto got = stored_->read(lead.at, lead.size);
        if (!got) return fail(got.error());
        if (got->size() < lead.size)
            return fail(errc::io_failed, "an encrypted file was shortened while it was in use");
        writing_.begin(*got);
        decrypt_cfb(reading_, *got);
        writing_.apply(*got, got->data());
        return {};
    }

    std::unique_ptr<file> stored_;
    random_source* seeded_;
    aes_encryptor reading_;
    aes_encryptor writing_;
    std::uint64_t written_to_ = 0; // the stored size at which `writing_` goes on; 0: at none
};

} // namespace

std::unique_ptr<file> encrypt_file(std::unique_ptr<file> stored, const store_key& key,
                                   random_source* seeded) {
    return std::make_unique<encrypted_file>(std::move(stored), key, seeded);
}

} // namespace weft
