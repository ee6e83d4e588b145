#include "replica/structs/merging.hpp"

#include "crdt/json_array.hpp"
#include "crdt/sequence/text_difference.hpp"
#include "crdt/sequence/words.hpp"

#include <algorithm>
#include <map>
#include <set>

namespace weft {
namespace {

std::string fingerprint(const member_tree& of) {
    std::vector<std::string> parts;
    parts.reserve(of.parts.size());
    for (const member_tree& one : of.parts) parts.push_back(one.name + '\xff' + fingerprint(one));
    if (of.what != member_tree::form::list) std::ranges::sort(parts); // containers may be unordered
    byte_writer out;
    out.varint(of.is_absent ? 0 : 1);
    encode(out, of.content);
    for (const std::string& one : parts) out.text(one);
    return std::string(as_text(out.view()));
}

// Empty if the element has no key.
std::string element_key(const member_tree& element) {
    std::string out;
    for (const member_tree& part : element.parts) {
        if (part.is_key) out += fingerprint(part);
    }
    return out;
}

std::vector<value> identities_of(const std::vector<member_tree>& elements,
                                 const std::set<std::string>& ambiguous) {
    std::vector<value> out;
    for (const member_tree& one : elements) {
        std::string key = element_key(one);
        if (ambiguous.contains(key)) key = fingerprint(one);
        out.push_back(value::of_bytes(as_bytes(key)));
    }
    return out;
}

// Counts the equal entries of two dictionaries. Texts count more, because names and ids are texts.
std::size_t likeness_by_names(const member_tree& one, const member_tree& other) {
    std::size_t out = 0;
    for (const member_tree& entry : one.parts) {
        auto same = std::ranges::find(other.parts, entry.name, &member_tree::name);
        if (same != other.parts.end() && is_same_content(entry, *same))
            out += entry.content.as_text() ? 3 : 1;
    }
    return out;
}

// Counts the equal members. Earlier ones count more, because names and ids come first.
std::size_t likeness(const member_tree& one, const member_tree& other) {
    if (one.what == member_tree::form::dictionary) return likeness_by_names(one, other);
    std::size_t size = std::min(one.parts.size(), other.parts.size());
    std::size_t out = 0;
    for (std::size_t at = 0; at < size; ++at)
        out += is_same_content(one.parts[at], other.parts[at]) ? size - at : 0;
    return out;
}

// Pairs the edited elements of a replaced range, the most alike first.
void match_edited(const std::vector<member_tree>& before, const std::vector<member_tree>& after,
                  const replacement& range, std::vector<bool>& taken,
                  std::vector<std::optional<element_origin>>& out) {
    constexpr std::size_t shift_max = 50;
    struct candidate {
        std::size_t alike, shift, from, to;
    };
    std::vector<candidate> all;
    for (std::size_t to = range.new_first; to < range.new_end; ++to) {
        if (out[to]) continue;
        const std::string key = element_key(after[to]);
        std::size_t same = range.first + to - range.new_first;
        for (std::size_t from = same - std::min(shift_max, same - range.first);
             from < std::min(range.end, same + shift_max); ++from) {
            if (element_key(before[from]) != key) continue;
            std::size_t alike = likeness(before[from], after[to]);
            bool is_one_thing = after[to].parts.size() == 1 ||
                                after[to].what == member_tree::form::value ||
                                after[to].what == member_tree::form::list;
            if (alike > 0 || (from == same && is_one_thing))
                all.push_back({alike, std::max(from, same) - std::min(from, same), from, to});
        }
    }
    std::ranges::sort(all, [](const candidate& x, const candidate& y) {
        return std::tie(y.alike, x.shift, x.from, x.to) < std::tie(x.alike, y.shift, y.from, y.to);
    });
    for (const candidate& one : all) {
        if (taken[one.from] || out[one.to]) continue;
        taken[one.from] = true;
        out[one.to] = element_origin{one.from};
    }
}

// Whether two insertions at one place would join to one word. Two numbers get no space, because they are two
// answers to one question.
bool need_space_between(std::string_view one, std::string_view other) {
    const std::size_t tokens = text_tokens(one).size() + text_tokens(other).size();
    if (tokens == 2 && has_digit(one) && has_digit(other)) return false;
    const std::string both = std::string(one) + std::string(other);
    return std::ranges::none_of(text_tokens(both), [&](std::string_view token) {
        return token.data() == both.data() + one.size();
    });
}

std::optional<std::string> merge_edits(std::string_view base, std::string_view ours,
                                       std::string_view theirs, text_grain grain) {
    struct edit {
        std::pair<std::size_t, std::size_t> erased;
        std::string_view inserted;
        bool operator==(const edit&) const = default;
    };
    std::vector<edit> all;
    for (std::string_view side : {theirs, ours}) {
        for (const replacement& one : text_difference(base, side, grain))
            all.push_back(
                {{one.first, one.end}, side.substr(one.new_first, one.new_end - one.new_first)});
    }
    std::ranges::stable_sort(all, {}, &edit::erased);
    all.erase(std::unique(all.begin(), all.end()), all.end());
    std::string out;
    std::size_t reached = 0;
    const edit* last = nullptr;
    for (const edit& one : all) {
        const auto& [erased, inserted] = one;
        const auto [first, end] = erased;
        if (last != nullptr && last->erased == erased && first == end &&
            need_space_between(last->inserted, inserted))
            out += ' ';
        last = &one;
        if (first >= reached) {
            out += base.substr(reached, first - reached);
        } else if (first + 1 < reached || base[first] != ' ') { // two neighbours may share a space
            return std::nullopt;
        }
        out += inserted;
        reached = std::max(reached, end);
    }
    out += base.substr(reached);
    // Edits that meet without a space would make a word that nobody wrote.
    std::set<std::string_view> written{" "};
    for (std::string_view side : {theirs, ours}) {
        for (std::string_view token : text_tokens(side)) written.insert(token);
    }
    for (std::string_view token : text_tokens(out)) {
        if (!written.contains(token)) return std::nullopt;
    }
    return out;
}

} // namespace

bool is_same_content(const member_tree& one, const member_tree& other) {
    if (one.is_absent != other.is_absent || one.content != other.content ||
        one.parts.size() != other.parts.size())
        return false;
    if (one.what == member_tree::form::set || one.what == member_tree::form::dictionary)
        return fingerprint(one) == fingerprint(other);
    return std::ranges::equal(one.parts, other.parts, is_same_content);
}

std::vector<std::optional<element_origin>> match_elements(const std::vector<member_tree>& before,
                                                          const std::vector<member_tree>& after) {
    if (before.empty()) return std::vector<std::optional<element_origin>>(after.size());
    std::set<std::string> ambiguous{""};
    for (const auto* elements : {&before, &after}) {
        std::set<std::string> keys;
        for (const member_tree& one : *elements) {
            if (auto [key, is_new] = keys.insert(element_key(one)); !is_new) ambiguous.insert(*key);
        }
    }
    std::vector<value> was = identities_of(before, ambiguous);
    std::vector<value> is = identities_of(after, ambiguous);
    std::vector<replacement> ranges = element_difference(was, is);
    ranges.push_back({was.size(), was.size(), is.size(), is.size()});
    std::vector<std::optional<element_origin>> out(after.size());
    std::multimap<value, std::size_t> left;
    std::size_t from = 0;
    for (const replacement& range : ranges) {
        for (; from < range.first; ++from)
            out[range.new_first - (range.first - from)] = element_origin{from};
        for (; from < range.end; ++from) left.emplace(was[from], from);
    }
    std::vector<bool> taken(before.size());
    for (std::size_t to = 0; to < out.size(); ++to) {
        auto same = left.lower_bound(is[to]);
        if (out[to] || same == left.end() || same->first != is[to]) continue;
        out[to] = element_origin{same->second, true};
        taken[same->second] = true;
        left.erase(same);
    }
    for (const replacement& range : ranges) match_edited(before, after, range, taken, out);
    std::size_t reached = 0;
    for (auto& one : out) {
        if (!one || one->moved) continue;
        one->moved = one->at < reached;
        reached = std::max(reached, one->at);
    }
    return out;
}

// Whole sentences come first, so that words which one side wrote together stay together where they can.
std::optional<std::string> merge_texts(std::string_view base, std::string_view ours,
                                       std::string_view theirs) {
    auto out = merge_edits(base, ours, theirs, text_grain::sentences);
    return out ? out : merge_edits(base, ours, theirs, text_grain::words);
}

std::vector<value> merge_elements(const value& base, const member_tree& ours, const value& stored) {
    auto elements_in = [](const value& array) {
        return elements_of_json(array).value_or(std::vector<value>());
    };
    auto as_read = [&](const value& array) {
        std::vector<value> all = elements_in(ours.reread == nullptr ? array : ours.reread(array));
        for (value& one : all) {
            if (auto whole = whole_number(one)) one = *whole;
        }
        return all;
    };
    const std::vector<value> was = as_read(base);
    const std::vector<value> is = as_read(stored);
    // For each element of `was`: where it stands now, or would stand.
    std::vector<std::size_t> place;
    std::vector<bool> is_in_place(was.size(), true);
    std::multimap<value, std::size_t> fresh; // or moved
    std::vector<replacement> theirs = element_difference(was, is);
    theirs.push_back({was.size() + 1, was.size() + 1, is.size() + 1, is.size() + 1});
    for (const replacement& one : theirs) {
        while (place.size() < one.first)
            place.push_back(one.new_first - (one.first - place.size()));
        for (; place.size() < one.end; place.push_back(one.new_end))
            is_in_place[place.size()] = false;
        for (std::size_t at = one.new_first; at < one.new_end; ++at) fresh.emplace(is[at], at);
    }
    const std::vector<value> wanted = elements_in(ours.content);
    std::vector<bool> erased(is.size());
    std::multimap<std::size_t, value> inserted;
    for (const replacement& one : element_difference(was, as_read(ours.content))) {
        for (std::size_t at = one.first; at < one.end; ++at) {
            if (is_in_place[at]) {
                erased[place[at]] = true;
            } else if (auto moved = fresh.extract(was[at])) {
                erased[moved.mapped()] = true;
            }
        }
        for (std::size_t at = one.new_first; at < one.new_end; ++at)
            inserted.emplace(place[one.first], wanted[at]);
    }
    const std::vector<value> kept = elements_in(stored);
    std::vector<value> out;
    auto next = inserted.begin();
    for (std::size_t at = 0; at <= kept.size(); ++at) {
        for (; next != inserted.end() && next->first == at; ++next) out.push_back(next->second);
        if (at < kept.size() && !erased[at]) out.push_back(kept[at]);
    }
    return out;
}

} // namespace weft
