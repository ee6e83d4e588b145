#include "crdt/tree/node_place.hpp"

#include "base/limits.hpp"
#include "crdt/json_scanner.hpp"

#include <algorithm>
#include <charconv>
#include <optional>
#include <tuple>
#include <utility>

namespace weft {
namespace {

bool is_plain_in_json(char one) {
    return static_cast<unsigned char>(one) >= ' ' && one != '"' && one != '\\';
}

// Reads the JSON of places. Each move reads two such texts, which is too slow with the general parser.
class place_reader {
public:
    explicit place_reader(std::string_view text) : rest_(text) {}

    // None if the text is malformed.
    std::vector<node_place> read() && {
        std::vector<node_place> out;
        out.reserve(places_max);
        for (char before = '['; out.size() < places_max && take(before); before = ',') {
            auto parent = take_parent();
            auto position = parent && take(',') ? take_position() : std::nullopt;
            const auto rank = position && take(',') ? take_whole_number() : std::nullopt;
            if (!parent || !position || !rank || *rank > place_rank_max) return {};
            out.push_back({std::move(*parent), std::move(*position), *rank});
        }
        if (!take(']') || rest_.find_first_not_of(json_blank) != std::string_view::npos)
            out.clear();
        return out;
    }

private:
    bool is_next(char wanted) {
        while (!rest_.empty() && rest_.front() <= ' ' &&
               json_blank.find(rest_.front()) != std::string_view::npos)
            rest_.remove_prefix(1);
        return rest_.starts_with(wanted);
    }
    bool take(char wanted) {
        if (!is_next(wanted)) return false;
        rest_.remove_prefix(1);
        return true;
    }

    std::optional<std::int64_t> take_whole_number() {
        if (take('0')) return 0;
        std::int64_t out = 0;
        const auto [end, failure] = std::from_chars(rest_.data(), rest_.data() + rest_.size(), out);
        rest_.remove_prefix(static_cast<std::size_t>(end - rest_.data()));
        return failure == std::errc() && out > 0 ? std::optional(out) : std::nullopt;
    }

    std::optional<std::string> take_string() {
        const std::size_t end = take('"') ? json_closing_quote(rest_, 0) : rest_.size();
        if (end >= rest_.size()) return std::nullopt;
        const std::string_view content = rest_.substr(0, end);
        rest_.remove_prefix(end + 1);
        if (std::ranges::all_of(content, is_plain_in_json)) return std::string(content);
        if (check_json("[\"" + std::string(content) + "\"]", nullptr)) return std::nullopt;
        return json_unescaped(content);
    }

    std::optional<std::string> take_parent() {
        if (!is_next('"')) {
            const std::int64_t number = take_whole_number().value_or(2);
            return number > 1 ? std::nullopt
                              : std::optional<std::string>(number == 0 ? tree_top : tree_trash);
        }
        auto id = take_string();
        return id && id->size() <= limits::key_bytes_max && is_utf8(*id) ? id : std::nullopt;
    }

    std::optional<child_position> take_position() {
        const auto text = take_string();
        return text ? parse_child_position(*text) : std::nullopt;
    }

    std::string_view rest_;
};

void append_parent(std::string& out, const std::string& parent) {
    if (parent == tree_top || parent == tree_trash) {
        out += parent == tree_top ? '0' : '1';
    } else if (std::ranges::all_of(parent, is_plain_in_json)) {
        out.append(1, '"').append(parent) += '"';
    } else {
        out += to_string(value(parent));
    }
}

} // namespace

value encode_places(std::span<const node_place> places, bool is_quiet) {
    WEFT_CHECK(places.size() <= places_max);
    std::string out = "[";
    out.reserve(48 * places.size());
    for (const node_place& one : places) {
        if (out.size() > 1) out += ',';
        append_parent(out, one.parent);
        out.append(",\"")
            .append(child_position_text(one.position))
            .append("\",")
            .append(std::to_string(one.rank));
    }
    return out += is_quiet ? "] " : "]";
}

std::vector<node_place> decode_places(const value& stored) {
    return place_reader(stored.as_text().value_or(stored.as_json().value_or(""))).read();
}

bool is_quiet_place(const value& stored) { return stored.as_text().value_or("").ends_with("] "); }

const register_store<value>::entry* standing_place(const register_store<value>& writes) {
    auto weight_of = [](const value& stored) {
        const std::vector<node_place> places = decode_places(stored);
        return std::pair(places.empty() ? 0 : places.front().rank, !is_quiet_place(stored));
    };
    std::pair<std::int64_t, bool> heaviest{0, false};
    for (const auto& one : writes) {
        if (is_present(one.payload.content))
            heaviest = std::max(heaviest, weight_of(one.payload.content));
    }
    const register_store<value>::entry* out = nullptr;
    for (const auto& one : writes) {
        const value& content = one.payload.content;
        if (!is_present(content) || (is_quiet_place(content) && weight_of(content) < heaviest))
            continue;
        if (out == nullptr || std::tie(out->payload.at, out->at) < std::tie(one.payload.at, one.at))
            out = &one;
    }
    return out;
}

} // namespace weft
