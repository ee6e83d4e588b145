#include "server/editors/cursors.hpp"

#include "crdt/yjs/item.hpp"
#include "server/editors/limits.hpp"

#include <charconv>

namespace weft {

std::string editor_cursor::text() const {
    return std::to_string(client) + ' ' + std::to_string(clock) + ' ' + state;
}

std::optional<editor_cursor> editor_cursor::parse(std::string_view text) {
    editor_cursor out;
    for (std::uint64_t* number : {&out.client, &out.clock}) {
        auto [end, failure] = std::from_chars(text.data(), text.data() + text.size(), *number);
        text.remove_prefix(static_cast<std::size_t>(end - text.data()));
        if (failure != std::errc() || !text.starts_with(' ')) return std::nullopt;
        text.remove_prefix(1);
    }
    out.state = text;
    std::vector<editor_cursor> checked;
    return decode_cursors(encode_cursors({out}), checked) ? std::optional(out) : std::nullopt;
}

result<void> decode_cursors(byte_view update, std::vector<editor_cursor>& into) {
    byte_reader in(update);
    result<void> out;
    for (std::size_t left = std::min(in.count(4), limits::editor_cursors_max);
         left > 0 && in.good(); --left) {
        editor_cursor one{yjs::read_number(in), yjs::read_number(in),
                          std::string(yjs::read_json(in))};
        if (one.state.size() > limits::editor_cursor_bytes_max) {
            out = fail(errc::over_limit,
                       "the awareness state of a client has more than " +
                           std::to_string(limits::editor_cursor_bytes_max >> 10U) + " KiB");
        } else if (in.good()) {
            into.push_back(std::move(one));
        }
    }
    if (!in.good())
        return fail(errc::invalid_argument, "invalid awareness update: " + in.problem());
    return out;
}

bytes encode_cursors(const std::vector<editor_cursor>& some) {
    byte_writer out;
    out.varint(some.size());
    for (const editor_cursor& one : some) {
        out.varint(one.client);
        out.varint(one.clock);
        out.text(one.state);
    }
    return out.take();
}

bool cursor_table::take(const editor_cursor& one, const void* owner) {
    auto known = by_client_.find(one.client);
    if (known == by_client_.end()) {
        if (by_client_.size() >= limits::editor_cursors_max) return false;
    } else {
        const editor_cursor& before = known->second.cursor;
        bool leaves = one.clock == before.clock && one.is_gone() && !before.is_gone();
        if (one.clock <= before.clock && !leaves) return false;
    }
    by_client_[one.client] = {one, owner};
    return true;
}

std::vector<editor_cursor> cursor_table::remove_owner(const void* owner) {
    std::vector<editor_cursor> out;
    for (auto& [client, one] : by_client_) {
        if (one.owner != owner) continue;
        one = {{client, one.cursor.clock}};
        out.push_back(one.cursor);
    }
    return out;
}

std::vector<editor_cursor> cursor_table::all() const {
    std::vector<editor_cursor> out;
    out.reserve(by_client_.size());
    for (const auto& [client, one] : by_client_) out.push_back(one.cursor);
    return out;
}

std::vector<editor_cursor> cursor_table::owned_here() const {
    std::vector<editor_cursor> out;
    for (const auto& [client, one] : by_client_) {
        if (one.owner != nullptr) out.push_back(one.cursor);
    }
    return out;
}

void cursor_table::tick() {

    for (auto& [client, one] : by_client_) ++one.age_s;
    std::erase_if(by_client_, [](const auto& one) {
        constexpr int kept_s = 30; // clients renew theirs after 15 s
        return one.second.age_s > kept_s;
    });
}

} // namespace weft
