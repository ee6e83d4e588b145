#include "server/import/type_changes.hpp"

#include "base/plain_text.hpp"
#include "base/reserved_key.hpp"
#include "json/text.hpp"
#include "replica/state/field_value.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace weft {
namespace {

constexpr std::string_view of_text = "text";
constexpr std::string_view of_numbers = "numbers";
constexpr std::string_view of_truth = "true or false";

} // namespace

void type_changes::add_imported(std::string key, const boost::json::object& fields) {
    if (keys_.size() < sample_records) keys_.push_back(std::move(key));
    add_fields("", fields);
}

void type_changes::add_fields(const std::string& above, const boost::json::object& fields) {
    std::string name = above;
    for (const auto& field : fields) {
        const boost::json::value& cell = field.value();
        name.replace(above.size(), name.npos, field.key());
        if (string_in(cell)) {
            ++imported_[name][of_text];
        } else if (cell.is_number() || cell.is_bool()) {
            ++imported_[name][cell.is_bool() ? of_truth : of_numbers];
        } else if (cell.is_object()) {
            add_fields(name + '.', cell.get_object());
        }
    }
}

void type_changes::add_record(const std::string& above, const object& stored) {
    constexpr std::size_t fields_max = 1'000;
    const auto* fields = std::get_if<map_store>(&stored.data());
    if (fields == nullptr) return;
    std::size_t seen = 0;
    for (const child_entry& field : fields->children()) {
        if (++seen > fields_max) return;
        if (!field.value.live()) continue;
        std::string name = above + std::string(field.key.name());
        if (!is_register(field.key.type().kind)) {
            add_record(name + '.', field.value);
            continue;
        }
        if (!imported_.contains(name)) continue;
        value made;
        const value* cell = single_value(field.value, field.key.type(), made);
        value_kind kind = cell == nullptr ? value_kind::null : cell->kind();
        if (kind == value_kind::text) ++stored_[name][of_text];
        if (kind == value_kind::integer || kind == value_kind::real) ++stored_[name][of_numbers];
        if (kind == value_kind::boolean) ++stored_[name][of_truth];
    }
}

void type_changes::add_stored(const keyspace& state, std::string_view prefix) {
    for (const std::string& key : keys_) {
        if (const child_entry* there = first_live(state.root_of(key), key))
            add_record("", there->value);
    }
    auto at = key_cursor::with_prefix(state, prefix);
    for (std::size_t read = 0; read < searched_records_max && at; ++read, ++at) {
        if (read >= sample_records && stored_.size() == imported_.size()) break;
        std::string_view key = at->key.name();
        bool is_of_other_table = prefix.empty() && key.find(':') != std::string_view::npos;
        if (!is_reserved(key) && !is_of_other_table) add_record("", at->value);
    }
}

std::vector<std::string> type_changes::notes() const {
    constexpr std::size_t notes_max = 20;
    auto most_common = [](const type_counts& all) {
        return std::ranges::max_element(all, {}, [](const auto& one) { return one.second; })->first;
    };
    std::vector<std::string> out;
    for (const auto& [name, types] : imported_) {
        auto before = stored_.find(name);
        if (before == stored_.end() || out.size() == notes_max) continue;
        std::string_view had = most_common(before->second);
        if (had == most_common(types)) continue;
        out.push_back(fmt::format(
            "'{}' has {} here, and {} in the records that were stored. Queries tell these apart. "
            "For one type, import all tables with --types text, and name columns of numbers with "
            "--numbers",
            presentable(name, 100), most_common(types), had));
    }
    return out;
}

} // namespace weft
