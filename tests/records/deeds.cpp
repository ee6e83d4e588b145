#include "tests/records/deeds.hpp"

#include "json/text.hpp"

#include <algorithm>
#include <sstream>

namespace weft::records {
namespace {

// The element that a path is, or lies in; empty if there is none.
std::string element_of(const std::string& path) {
    std::size_t slash = path.find('/');
    if (std::ranges::count(list_names, path.substr(0, slash)) == 0) return "";
    return path.substr(0, path.find('/', slash + 1));
}

template <class Map>
std::optional<typename Map::mapped_type> lookup(const Map& in, const std::string& path) {
    auto found = in.find(path);
    if (found == in.end()) return std::nullopt;
    return std::make_optional(found->second);
}

std::string words_for(const std::optional<json::value>& one) {
    return one ? to_text(*one) : "nothing";
}

void add_fields(flat_order& to, const std::string& above, const json::object& fields) {
    for (const auto& [name, one] : fields) {
        std::string path = above + std::string(name);
        if (is_new_name(name)) to.renamed.insert(above);
        if (is_new_name(name) || std::ranges::count(list_names, path) > 0) continue;
        if (name == "visits" || name == "count") {
            to.counters[path] = one.as_int64();
        } else if (name == "notes") {
            std::istringstream words(one.as_string().c_str());
            for (std::string word; words >> word;) to.values[path + '/' + word] = true;
        } else if (name == "tags" || name == "photos") {
            for (const json::value& each : one.as_array()) {
                if (!to.values.emplace(path + '/' + each.as_string().c_str(), true).second)
                    throw violation(to_text(each) + " stands twice");
            }
        } else if (one.is_object() && name != "approval") {
            if (one.as_object().empty()) throw violation(path + " is shown, and holds nothing");
            add_fields(to, path + '/', one.as_object());
        } else {
            to.values[path] = one;
        }
    }
}

} // namespace

std::set<std::string> reordered(const std::vector<std::string>& before,
                                const std::vector<std::string>& after) {
    std::set<std::string> out;
    for (auto first = before.begin(); first != before.end(); ++first) {
        auto place = std::ranges::find(after, *first);
        for (auto second = first + 1; second != before.end() && place != after.end(); ++second) {
            if (std::ranges::find(after, *second) < place) out.insert({*first, *second});
        }
    }
    return out;
}

flat_order::flat_order(const stored_order& from) : is_there(!from.content.is_null()) {
    if (!is_there) return;
    add_fields(*this, "", from.content.as_object());
    for (const auto& [list, objects] : from.objects) {
        for (std::size_t at = 0; at < objects.size(); ++at) {
            const std::string& path = lists[list].emplace_back(list + '/' + objects[at]);
            if (!values.emplace(path, true).second) throw violation(path + " stands twice");
            add_fields(*this, path + '/', from.content.at(list).at(at).as_object());
        }
    }
}

void check_ownership(const flat_order& one) {
    std::set<std::string> seen;
    std::map<std::string, std::string> owners; // by element
    for (const auto& [path, content] : one.values) {
        if (!content.is_string()) continue;
        std::string text(content.as_string());
        if (!seen.insert(text).second) throw violation(text + " stands twice");
        // A value is OWNER.FIELD.NUMBER
        std::string owner = text.substr(0, text.find('.'));
        if (owners.try_emplace(element_of(path), owner).first->second != owner &&
            !path.starts_with("slots"))
            throw violation(text + " stands in " + owners[element_of(path)]);
        if (text.find('.' + path.substr(path.rfind('/') + 1) + '.') == text.npos)
            throw violation(text + " stands in the field " + path);
    }
}

void record_deeds::note(std::size_t member, const flat_order& before, const flat_order& after) {
    member_deeds& own = members_.at(member);
    own.removed_record = own.removed_record || (before.is_there && !after.is_there);
    for (const auto& [path, content] : before.values) {
        if (after.values.contains(path)) continue;
        own.last[path].reset();
        own.removed.insert(path);
        if (path.starts_with("slots"))
            own.moved.insert(path); // an empty element moves as a new one
    }
    for (const auto& [path, content] : after.values) {
        if (lookup(before.values, path) != content) own.last[path] = content;
    }
    for (const auto& [path, count] : before.counters) {
        if (after.counters.contains(path)) continue;
        own.added.erase(path);
        own.removed.insert(path);
    }
    for (const auto& [path, count] : after.counters) {
        if (lookup(before.counters, path) != count)
            own.added[path] += count - lookup(before.counters, path).value_or(0);
    }
    for (const auto& [name, elements] : after.lists)
        own.moved.merge(reordered(lookup(before.lists, name).value_or(elements), elements));
}

void record_deeds::note_moves(std::size_t member, const flat_order& in,
                              const std::set<std::string>& ids) {
    for (const auto& [path, one] : in.values) {
        if (path.ends_with("/id") && ids.contains(one.as_string().c_str()))
            members_.at(member).moved.insert(path.substr(0, path.rfind('/')));
    }
}

void record_deeds::note_resolution(std::size_t member, const std::string& path,
                                   const flat_order& after) {
    members_.at(member).last[path] = lookup(after.values, path);
}

void record_deeds::check_element(const std::string& path, const flat_order& merged,
                                 const deeds_that_count& all) const {
    auto any = [&](auto did) {
        return std::ranges::any_of(all, [&](const member_deeds* one) { return did(*one); });
    };
    bool is_shown = merged.values.contains(path);
    bool was_moved = any([&](const member_deeds& one) { return one.moved.contains(path); });
    bool has_content =
        std::ranges::any_of(merged.values,
                            [&](const auto& one) { return one.first.starts_with(path + '/'); }) ||
        merged.counters.contains(path + "/count") || merged.renamed.contains(path + '/');
    if (!any([&](const member_deeds& one) { return one.removed.contains(path); })) {
        bool is_known = base_.values.contains(path) ||
                        any([&](const member_deeds& one) { return one.last.contains(path); });
        bool may_be_empty = path.starts_with("slots") && was_moved;
        if (is_shown != is_known && (is_shown || !may_be_empty))
            throw violation(path +
                            (is_shown ? " was never inserted" : " is gone, and nobody removed it"));
    } else if (is_shown && (!was_moved || !has_content)) {
        throw violation(path + " was removed, and is there without a concurrent move and edit");
    }
}

void record_deeds::check_value(const std::string& path, const flat_order& merged,
                               const deeds_that_count& all) const {
    std::vector<std::optional<json::value>> allowed;
    bool is_removed = false;
    bool may_keep_remove =
        false; // also of a write that the member did not read, because a rule hid it
    for (const member_deeds* one : all) {
        auto last = lookup(one->last, path);
        if (last && *last) allowed.push_back(*last);
        is_removed = is_removed || (last && !*last);
        may_keep_remove =
            may_keep_remove || (!last && (one->removed_record || !one->removed.empty()));
    }
    bool is_register =
        !path.starts_with("tags") && !path.starts_with("notes") && !path.starts_with("photos");
    bool remove_may_win = is_register && how_.keeps_removes && how_.rule != "manual";
    auto of_office = all.empty() || all.front() != members_.data()
                         ? std::nullopt
                         : lookup(all.front()->last, path);
    if (how_.rule.starts_with("priority") && of_office && *of_office) {
        allowed = {*of_office};
    } else if (allowed.empty()) {
        allowed = {is_removed ? std::nullopt : lookup(base_.values, path)};
    } else if (remove_may_win &&
               (is_removed || (may_keep_remove && !base_.values.contains(path)))) {
        allowed.emplace_back();
    }
    // A struct that empties the optional takes concurrent edits of it along.
    const bool is_emptied = std::ranges::any_of(all, [](const member_deeds* one) {
        return one->removed.contains("seal/by") || one->removed.contains("seal/role");
    });
    if (path.starts_with("seal/") && is_emptied && !merged.values.contains("seal/by") &&
        !merged.values.contains("seal/role"))
        allowed.emplace_back();
    auto found = lookup(merged.values, path);
    if (std::ranges::count(allowed, found) > 0) return;
    std::string wanted;
    for (const auto& one : allowed) wanted += (wanted.empty() ? "" : " or ") + words_for(one);
    throw violation(path + " holds " + words_for(found) + ", and not " + wanted);
}

void record_deeds::check_counter(const std::string& path, const flat_order& merged,
                                 const deeds_that_count& all) const {
    std::int64_t base = lookup(base_.counters, path).value_or(0);
    std::int64_t added = 0;
    for (const member_deeds* one : all) {
        if (one->removed.contains(path)) base = 0;
        added += lookup(one->added, path).value_or(0);
    }
    expect_same("the counter " + path, lookup(merged.counters, path).value_or(0), base + added);
}

void record_deeds::check_order(const flat_order& merged, const deeds_that_count& all) const {
    for (const auto& [name, elements] : base_.lists) {
        std::vector<std::string> unmoved = elements;
        for (const member_deeds* one : all)
            std::erase_if(unmoved,
                          [&](const std::string& path) { return one->moved.contains(path); });
        if (!reordered(unmoved, lookup(merged.lists, name).value_or(unmoved)).empty())
            throw violation("elements of " + name + " that nobody moved have another order");
    }
}

std::set<std::string> record_deeds::lost_writes(const flat_order& merged) const {
    const bool is_removed_document = how_.documents && base_.is_there &&
                                     std::ranges::any_of(members_, &member_deeds::removed_record);
    std::set<std::string> out;
    for (const member_deeds& one : members_) {
        for (const auto& [path, written] : one.last) {
            if (!written || !written->is_string() || lookup(merged.values, path) == written)
                continue;
            const bool is_in_view =
                element_of(path).empty() || merged.values.contains(element_of(path));
            if ((is_removed_document && !one.removed_record) ||
                (is_in_view ? how_.rule == "manual"
                            : !how_.keeps_removes && !one.removed.contains(element_of(path))))
                out.emplace(written->as_string());
        }
    }
    return out;
}

void record_deeds::check(const flat_order& merged) const {
    check_ownership(merged);
    // The remove of a document takes all concurrent edits along.
    bool is_removed =
        base_.is_there && std::ranges::any_of(members_, &member_deeds::removed_record);
    deeds_that_count all;
    for (const member_deeds& one : members_) {
        if (!how_.documents || !is_removed || one.removed_record) all.push_back(&one);
    }
    std::set<std::string> values;
    std::set<std::string> counters;
    for (const flat_order* one : {&base_, &merged}) {
        for (const auto& each : one->values) values.insert(each.first);
        for (const auto& each : one->counters) counters.insert(each.first);
    }
    for (const member_deeds* one : all) {
        for (const auto& each : one->last) values.insert(each.first);
        for (const auto& each : one->added) counters.insert(each.first);
    }
    auto is_in_view = [&](const std::string& path) {
        return element_of(path).empty() || merged.values.contains(element_of(path));
    };
    for (const std::string& path : values) {
        if (element_of(path) == path) {
            check_element(path, merged, all);
        } else if (is_in_view(path)) {
            check_value(path, merged, all);
        }
    }
    for (const std::string& path : counters) {
        if (is_in_view(path)) check_counter(path, merged, all);
    }
    check_order(merged, all);
}

} // namespace weft::records
