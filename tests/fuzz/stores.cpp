#include "base/check.hpp"
#include "base/codec.hpp"
#include "recovery/archive/repository_format.hpp"
#include "recovery/disk/envelope.hpp"
#include "recovery/stores/encrypted_store.hpp"
#include "recovery/stores/s3_document.hpp"
#include "tests/fuzz/targets.hpp"

#include <algorithm>
#include <map>

namespace weft::fuzz {
namespace {

class objects_in_memory final : public object_store {
public:
    explicit objects_in_memory(std::map<std::string, bytes>& all) : all_(all) {}

    result<bool> put(std::string_view name, byte_view content) override {
        return all_.emplace(name, bytes(content.begin(), content.end())).second;
    }
    result<bytes> get(std::string_view name, std::uint64_t offset, std::uint64_t size) override {
        auto found = all_.find(std::string(name));
        if (found == all_.end()) return fail(errc::not_found, std::string(name));
        byte_view left =
            byte_view(found->second).subspan(std::min<std::uint64_t>(offset, found->second.size()));
        left = left.first(std::min<std::uint64_t>(size, left.size()));
        return bytes(left.begin(), left.end());
    }
    result<std::vector<stored_object>> list(std::string_view prefix,
                                            std::string_view after) override {
        std::vector<stored_object> out;
        for (const auto& [name, content] : all_)
            if (name.starts_with(prefix) && name > after) out.push_back({name, content.size()});
        return out;
    }
    result<void> remove(std::string_view name) override {
        all_.erase(std::string(name));
        return {};
    }
    std::string place() const override { return "memory"; }

private:
    std::map<std::string, bytes>& all_;
};

std::string in_entities(std::string_view text) {
    std::string out;
    for (char c : text) {
        switch (c) {
            case '&': out += "&amp;"; break;
            case '<': out += "&#x3c;"; break;
            case '>': out += "&gt;"; break;   // XML forbids "]]>" in text
            case '\r': out += "&#13;"; break; // XML reads a bare one as a line feed
            default: out += c;
        }
    }
    return out;
}

} // namespace

// What was read is the same when it is written and read again.
void xml(byte_view data) {
    auto document = read_xml(as_text(data));
    if (!document) return;
    (void)read_s3_page(*document);
    for (const xml_document::field& one : document->fields) {
        auto again = read_xml("<a><b>" + in_entities(one.text) + "</b></a>");
        WEFT_CHECK(again.has_value() && again->text_of("b") == one.text);
    }
}

// An object, and what the input changes of it as it is stored. Each read gives what was written there, or an
// error; and no error if nothing was changed.
void object(byte_view data) {
    byte_reader in(data);
    std::uint64_t size = in.u32() % (3 * encrypted_block_bytes);
    std::uint64_t changed_at = in.u32();
    std::byte change{in.u8()};
    std::uint64_t cut = in.u32();
    byte_view pattern = in.raw(8);
    if (!in.good()) return;
    bytes content(size);
    for (std::size_t at = 0; at < size; ++at) content[at] = pattern[at % pattern.size()];

    constexpr store_key key{std::byte{9}};
    std::map<std::string, bytes> stored;
    auto store = open_encrypted_store(std::make_unique<objects_in_memory>(stored), key);
    WEFT_CHECK(store->put("a", content).value());
    bytes& there = stored.at("a");
    bool whole = change == std::byte{0} && cut >= there.size();
    there[changed_at % there.size()] ^= change;
    there.resize(std::min<std::uint64_t>(cut, there.size()));
    while (in.left() >= 8) {
        std::uint64_t offset = in.u32() % (4 * encrypted_block_bytes);
        std::uint64_t wanted = in.u32() % (4 * encrypted_block_bytes);
        auto read = store->get("a", offset, wanted);
        WEFT_CHECK(read.has_value() || !whole);
        if (!read) continue;
        byte_view expected = byte_view(content).subspan(std::min(offset, size));
        WEFT_CHECK(equal(*read, expected.first(std::min<std::uint64_t>(wanted, expected.size()))));
    }
    stored["a"].assign(data.begin(), data.end());
    WEFT_CHECK(!store->get("a", 0, 1).has_value());
}

// What was read is the same when it is written and read again. The envelopes are made here, for no input
// finds their checksums.
void repository(byte_view data) {
    if (data.empty()) return;
    byte_view body = data.subspan(1);
    auto same = [](const auto& read, const auto& decode) {
        if (!read) return;
        auto again = decode(encode(*read));
        WEFT_CHECK(again.has_value() && *again == *read);
    };
    switch (std::to_integer<unsigned>(data[0]) % 7) {
        case 0: same(decode_about(wrap("weft-rp\n", 1, body)), decode_about); break;
        case 1: same(decode_mark_batch(wrap("weft-ms\n", 1, body)), decode_mark_batch); break;
        case 2: same(decode_manifest(wrap("weft-bk\n", 1, body)), decode_manifest); break;
        case 3:
            (void)weft::unpack({replica_id{1}, 2, 1, run_hash{3}}, wrap("weft-rs\n", 1, body));
            break;
        case 4: {
            chunk_packer packer;
            packer.add(body);
            state_part part = packer.pack(codec::lz4);
            WEFT_CHECK(unpack_chunks(part, packer.content(), [&](byte_view chunk) -> result<void> {
                           WEFT_CHECK(equal(chunk, body));
                           return {};
                       }).has_value());
            break;
        }
        case 6: same(decode_timeline_note(wrap("weft-tl\n", 1, body)), decode_timeline_note); break;
        default: {
            std::string_view name = as_text(body);
            if (auto pack = parse_pack_name(name))
                WEFT_CHECK(parse_pack_name(to_string(*pack)) == pack);
            if (auto marks = parse_mark_batch_name(name))
                WEFT_CHECK(parse_mark_batch_name(to_string(*marks)) == marks);
        }
    }
}

} // namespace weft::fuzz
