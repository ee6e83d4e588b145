#include "replica/history/indexes.hpp"

#include "base/limits.hpp"
#include "base/reserved_key.hpp"

#include <algorithm>

namespace weft {
namespace {

// An index is a register of the map `indexes_key`. Its name is the field, a zero byte, and the prefix.
std::string name_of_index(std::string_view prefix, std::string_view field) {
    return std::string(field) + '\0' + std::string(prefix);
}

} // namespace

indexes::indexes(step_context& step, const arbiter& arbiter, history& history,
                 local_changes& changes)
    : step_(step), arbiter_(arbiter), history_(history), changes_(changes) {}

// Members that add indexes at the same time may pass the limit together. Then the first by name count.
std::vector<indexes::named> indexes::wanted() const {
    std::vector<named> out;
    const object* list = history_.objects().resident().find({indexes_key, {type_kind::map}});
    if (list == nullptr) return out;
    for (const auto& one : list->as<map_store>().children()) {
        std::string_view name = one.key.name();
        std::size_t zero = name.find('\0');
        if (one.value.live() && zero != name.npos && out.size() < limits::indexes_max)
            out.push_back({name.substr(zero + 1), name.substr(0, zero)});
    }
    return out;
}

result<void> indexes::add(std::string_view prefix, std::string_view field) {
    if (field.empty() || field.find('\0') != field.npos)
        return fail(errc::invalid_argument, "an index needs the name of a field");
    if (field == "key")
        return fail(errc::invalid_argument,
                    "'key' needs no index: objects are in the order of their keys already");
    history_.apply_pending();
    std::vector<named> all = wanted();
    if (std::ranges::count(all, named{prefix, field}) > 0) return {};
    if (all.size() == limits::indexes_max) {
        return fail(errc::over_limit, "there are " + std::to_string(all.size()) +
                                          " indexes already; remove one of them first");
    }
    return changes_.write_reserved(indexes_key, {{name_of_index(prefix, field)}, value(true)});
}

result<void> indexes::remove(std::string_view prefix, std::string_view field) {
    history_.apply_pending();
    std::string others;
    for (const named& one : wanted()) {
        if (one == named{prefix, field})
            return changes_.write_reserved(indexes_key, {{name_of_index(prefix, field)}, {}});
        others += (others.empty() ? "" : ", ") + std::string(one.prefix) + " ";
        others += one.field;
    }
    return fail(errc::not_found, "no index " + std::string(prefix) + " " + std::string(field) +
                                     "; there are " + (others.empty() ? "none" : others));
}

std::vector<index_status> indexes::status() const {
    std::vector<index_status> out;
    for (const named& one : wanted()) {
        index_status& reported = out.emplace_back(
            index_status{.prefix = std::string(one.prefix), .field = std::string(one.field)});
        for (const field_index& kept : history_.objects().indexes()) {
            if (one != named{kept.prefix(), kept.field()}) continue;
            reported.ready = kept.is_whole();
            reported.finds_field = kept.entries().has_ranks();
            reported.entries = kept.entries().size();
            reported.memory_bytes = kept.entries().memory_bytes();
        }
    }
    return out;
}

void indexes::follow_list() {
    std::vector<field_index>& kept = history_.indexes();
    std::vector<named> missing = wanted();
    const rules& all = arbiter_.conflicts().rules();
    for (auto at = kept.begin(); at != kept.end();) {
        const bool stays =
            at->follow(all) && std::erase(missing, named{at->prefix(), at->field()}) > 0;
        at = stays ? std::next(at) : kept.erase(at);
    }
    for (const named& one : missing) {
        kept.emplace_back(std::string(one.prefix), std::string(one.field),
                          all.empty() ? nullptr : std::make_shared<const rules>(all));
    }
}

void indexes::tick() {
    follow_list();
    std::vector<field_index>& kept = history_.indexes();
    auto next = std::ranges::find(kept, false, &field_index::is_whole);
    if (next == kept.end()) {
        next_slice_ = instant::never();
    } else if (next_slice_ == instant::never() || step_.now >= next_slice_) {
        history_.build_index(*next, limits::keys_indexed_at_once);
        next_slice_ = step_.now.after_ms(1);
    }
}

} // namespace weft
