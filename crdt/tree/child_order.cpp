#include "crdt/tree/child_order.hpp"

#include <algorithm>
#include <bit>
#include <optional>

// An entry is the parent, parent_end, the numbers of the sort key, a zero byte, and the id.
namespace weft {
namespace {

constexpr char parent_end = '\xFD'; // no byte of UTF-8, so no parent's entries lie inside another's

// A number's first byte says its sign and length, so that numbers compare as their bytes do.
constexpr unsigned first_small = 0x40; // 0 to 127 take this byte alone
constexpr unsigned first_large = 0xC0;

void append_number(std::string& out, std::int64_t number) {
    const auto bits = static_cast<std::uint64_t>(number);
    if (bits < first_large - first_small)
        return out.push_back(static_cast<char>(first_small + bits));
    const auto size = (static_cast<unsigned>(std::bit_width(number < 0 ? ~bits : bits)) + 7) / 8;
    out.push_back(static_cast<char>(number < 0 ? first_small - 1 - size : first_large + size));
    for (unsigned left = size; left > 0; --left)
        out.push_back(static_cast<char>(bits >> (8 * (left - 1))));
}

std::int64_t take_number(std::string_view& rest) {
    const unsigned first = static_cast<unsigned char>(rest.front());
    rest.remove_prefix(1);
    if (first_small <= first && first < first_large) return first - first_small;
    const bool is_negative = first < first_small;
    const unsigned size = is_negative ? first_small - 1 - first : first - first_large;
    std::uint64_t bits = is_negative ? UINT64_MAX : 0;
    for (const char one : rest.substr(0, size)) bits = bits << 8U | static_cast<unsigned char>(one);
    rest.remove_prefix(size);
    return static_cast<std::int64_t>(bits);
}

std::string first_of_parent(std::string_view parent) { return std::string(parent) + parent_end; }
// No number begins with this byte.
std::string end_of_parent(std::string_view parent) { return first_of_parent(parent) + '\xFF'; }

// Most comparisons end at the score, and so read no text.
double score_of_parent(std::string_view parent) {
    return static_cast<double>(hash_of(parent) >> 12U);
}

auto is_before_text(std::string_view parent, std::string_view text) {
    return [score = score_of_parent(parent), text](const score_order::entry& one) {
        return one.score != score ? one.score < score : one.name.name() < text;
    };
}

} // namespace

std::string node_entry::text_of(std::string_view parent, const child_node& child) {
    std::string out;
    out.reserve(parent.size() + (4 * child.position.size()) + (3 * child.id.size()) + 3);
    out.append(parent) += parent_end;
    for (const std::int64_t number : child.sort_key()) append_number(out, number);
    out += '\0';
    return out += child.id;
}

std::string_view node_entry::parent() const { return text_.substr(0, text_.find(parent_end)); }

std::string_view node_entry::id() const {
    std::string_view rest = text_.substr(parent().size() + 1);
    while (rest.front() != '\0') (void)take_number(rest);
    return rest.substr(1);
}

child_node node_entry::child() const {
    std::string_view rest = text_.substr(parent().size() + 1);
    child_node out;
    out.position.reserve(rest.size());
    while (rest.front() != '\0') out.position.push_back(take_number(rest));
    out.id = rest.substr(1);
    out.position.resize(out.position.size() - out.id.size() - 1);
    return out;
}

void child_order::insert(node_entry fresh) {
    entries_.insert({score_of_parent(fresh.parent()), child_key({fresh.text(), {}})});
}

void child_order::erase(node_entry old) {
    entries_.erase(score_of_parent(old.parent()), old.text());
}

std::size_t child_order::count_before(std::string_view text) const {
    return entries_.rank_of(score_of_parent(node_entry(text).parent()), text);
}

std::optional<node_entry> child_order::child_after(std::string_view parent,
                                                   std::string_view text) const {
    std::optional<node_entry> out;
    entries_.for_each_from(is_before_text(parent, text), [&](const score_order::entry& one) {
        const node_entry found(one.name.name());
        if (found.text() == text) return true;
        if (found.parent() == parent) out = found;
        return false;
    });
    return out;
}

std::optional<node_entry> child_order::child_before(std::string_view parent,
                                                    std::string_view text) const {
    const score_order::entry* last = entries_.last_before(is_before_text(parent, text));
    if (last == nullptr || node_entry(last->name.name()).parent() != parent) return std::nullopt;
    return node_entry(last->name.name());
}

bool child_order::has_children(std::string_view parent) const {
    return first_child(parent).has_value();
}

std::size_t child_order::child_count(std::string_view parent) const {
    return count_before(end_of_parent(parent)) - count_before(first_of_parent(parent));
}

std::size_t child_order::index_of(node_entry child) const {
    return count_before(child.text()) - count_before(first_of_parent(child.parent()));
}

std::vector<child_node> child_order::children(std::string_view parent, std::size_t first,
                                              std::size_t end) const {
    const std::size_t base = count_before(first_of_parent(parent));
    const std::size_t count = count_before(end_of_parent(parent)) - base;
    std::vector<child_node> out;
    for (const auto& one :
         entries_.between(base + std::min(first, count), base + std::min(end, count)))
        out.push_back(node_entry(one.name.name()).child());
    return out;
}

std::optional<node_entry> child_order::first_child(std::string_view parent) const {
    return child_after(parent, first_of_parent(parent));
}

std::optional<node_entry> child_order::next_sibling(node_entry of) const {
    return child_after(of.parent(), of.text());
}

std::optional<node_entry> child_order::previous_sibling(node_entry of) const {
    return child_before(of.parent(), of.text());
}

std::optional<node_entry> child_order::last_child(std::string_view parent) const {
    return child_before(parent, end_of_parent(parent));
}

std::vector<node_entry> child_order::entries_below(std::string_view parent) const {
    const std::string first = first_of_parent(parent);
    std::vector<node_entry> out;
    entries_.for_each_from(is_before_text(parent, first), [&](const score_order::entry& one) {
        if (!one.name.name().starts_with(first)) return false;
        out.emplace_back(one.name.name());
        return true;
    });
    return out;
}

void child_order::for_each_parent(const std::function<void(std::string_view parent)>& visit) const {
    std::optional<std::string_view> last;
    entries_.for_each_from([](const score_order::entry&) { return false; },
                           [&](const score_order::entry& one) {
                               const std::string_view parent = node_entry(one.name.name()).parent();
                               if (std::exchange(last, parent) != parent) visit(parent);
                               return true;
                           });
}

} // namespace weft
