#include "replica/structs/merging.hpp"

#include "crdt/json_array.hpp"
#include "crdt/sequence/text_difference.hpp"
#include "crdt/sequence/words.hpp"
#include "replica/structs/record_shape.hpp"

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

// The key of each element; empty if it has none. An identity that both versions have stands in for a key.
std::vector<std::string> element_keys(const std::vector<member_tree>& elements,
                                      const std::vector<member_tree>& other_version) {
    std::set<std::int64_t> shared;
    for (const member_tree& one : other_version) {
        if (one.identity != 0) shared.insert(one.identity);
    }
    std::vector<std::string> out;
    for (const member_tree& one : elements) {
        std::string& key = out.emplace_back();
        for (const member_tree& part : one.parts) {
            if (part.is_key) key += fingerprint(part);
        }
        if (key.empty() && shared.contains(one.identity)) key = std::to_string(one.identity);
    }
    return out;
}

// One version of a list.
struct keyed_elements {
    const std::vector<member_tree>& all;
    std::vector<std::string> keys;
};

std::vector<value> identities_of(const keyed_elements& of, const std::set<std::string>& ambiguous) {
    std::vector<value> out;
    for (std::size_t at = 0; at < of.all.size(); ++at) {
        out.push_back(value::of_bytes(
            as_bytes(ambiguous.contains(of.keys[at]) ? fingerprint(of.all[at]) : of.keys[at])));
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
void match_edited(const keyed_elements& before, const keyed_elements& after,
                  const replacement& range, std::vector<bool>& taken,
                  std::vector<std::optional<element_origin>>& out) {
    constexpr std::size_t shift_max = 50;
    struct candidate {
        std::size_t alike, shift, from, to;
    };
    std::vector<candidate> all;
    for (std::size_t to = range.new_first; to < range.new_end; ++to) {
        if (out[to]) continue;
        const member_tree& edited = after.all[to];
        std::size_t same = range.first + to - range.new_first;
        for (std::size_t from = same - std::min(shift_max, same - range.first);
             from < std::min(range.end, same + shift_max); ++from) {
            if (before.keys[from] != after.keys[to]) continue;
            std::size_t alike = likeness(before.all[from], edited);
            bool is_one_thing = edited.parts.size() == 1 ||
                                edited.what == member_tree::form::value ||
                                edited.what == member_tree::form::list;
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

// The single values of a row and of the maps in it, by their paths.
using row_values = std::map<std::string, const member_tree*>;

void add_values(const member_tree& map, const std::string& above, row_values& out) {
    if (map.what == member_tree::form::set || map.what == member_tree::form::list) return;
    for (const member_tree& part : map.parts) {
        if (part.what != member_tree::form::value) {
            add_values(part, above + part.name + '\xff', out);
        } else if (!part.is_absent) {
            out[above + part.name] = &part;
        }
    }
}

row_values values_of_row(const member_tree& row) {
    row_values out;
    add_values(row, "", out);
    return out;
}

// Without a key, a changed string may be the row's name: then this is another row, however alike the rest
// is. So unless the string is only corrected, some string has to stay that no other row has. Where other
// rows have the old or the new string, too, such a number is enough.
class rename_check {
public:
    explicit rename_check(const std::vector<member_tree>& rows) : rows_(rows) {}

    bool is_renamed(const member_tree& row, const member_tree& edited) {
        const row_values wanted = values_of_row(edited);
        bool changes_string = false;
        bool changes_name = false;
        row_values staying;
        for (const auto& [path, was] : values_of_row(row)) {
            const auto same = wanted.find(path);
            if (same == wanted.end() || was->content.as_text() == "") continue;
            const value& content = same->second->content;
            const auto text = name_in(*was);
            if (content == was->content) {
                staying.emplace(path, was);
            } else if (text && was->type.kind != type_kind::text &&
                       !is_correction(*text, content.as_text().value_or(""))) {
                changes_string = true;
                changes_name =
                    changes_name || (uses(path, was->content) == 1 && uses(path, content) == 0);
            }
        }
        return changes_string && std::ranges::none_of(staying, [&](const auto& one) {
                   const value& content = one.second->content;
                   const bool is_number = content.as_text() || content.as_time_ms() ||
                                          value_traits<double>::unwrap(content);
                   return (name_in(*one.second) || (is_number && !changes_name)) &&
                          uses(one.first, content) == 1;
               });
    }

private:
    static std::optional<std::string_view> name_in(const member_tree& part) {
        return part.shape == nullptr || part.shape->is_name ? part.content.as_text() : std::nullopt;
    }
    std::size_t uses(const std::string& path, const value& content) {
        if (uses_.empty()) {
            for (const member_tree& row : rows_) {
                for (const auto& [where, one] : values_of_row(row)) ++uses_[{where, one->content}];
            }
        }
        return uses_[{path, content}];
    }

    const std::vector<member_tree>& rows_;
    std::map<std::pair<std::string, value>, std::size_t> uses_;
};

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

bool is_surely_same_element(const member_tree& element, const member_tree& edited) {
    const std::string key = element_keys({element}, {}).front();
    if (key != element_keys({edited}, {}).front() || likeness(element, edited) == 0) return false;
    const row_values wanted = values_of_row(edited);
    return !key.empty() || std::ranges::all_of(values_of_row(element), [&](const auto& one) {
        const auto same = wanted.find(one.first);
        return !one.second->content.as_text() || same == wanted.end() ||
               same->second->content == one.second->content;
    });
}

std::vector<std::optional<element_origin>> match_elements(const std::vector<member_tree>& before,
                                                          const std::vector<member_tree>& after,
                                                          std::vector<std::size_t>* renamed) {
    if (before.empty()) return std::vector<std::optional<element_origin>>(after.size());
    const keyed_elements old{before, element_keys(before, after)};
    const keyed_elements wanted{after, element_keys(after, before)};
    std::set<std::string> ambiguous{""};
    for (const keyed_elements* version : {&old, &wanted}) {
        std::set<std::string_view> keys;
        for (const std::string& key : version->keys) {
            if (!keys.insert(key).second) ambiguous.insert(key);
        }
    }
    std::vector<value> was = identities_of(old, ambiguous);
    std::vector<value> is = identities_of(wanted, ambiguous);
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
    for (const replacement& range : ranges) match_edited(old, wanted, range, taken, out);
    rename_check rows(before);
    for (std::size_t to = 0; to < out.size(); ++to) {
        std::optional<element_origin>& one = out[to];
        if (!one || !wanted.keys[to].empty() || was[one->at] == is[to] ||
            !rows.is_renamed(before[one->at], after[to]))
            continue;
        if (renamed != nullptr) renamed->push_back(one->at);
        one.reset();
    }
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
