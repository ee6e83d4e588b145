// How local_changes takes a new record in one call. It refuses nothing: where `apply` might, it declines.
#include "replica/history/local_changes.hpp"
#include "replica/state/operation_checks.hpp"
#include "replica/state/withdrawn_maps.hpp"

#include <array>

namespace weft {
namespace {

// More than the operations take in a run. Nothing if a name or value is not valid, or needs more care.
[[gnu::flatten]] std::optional<std::size_t> run_bytes_if_plain(std::span<const operation> all) {
    constexpr std::size_t beside_content = 16; // of a name or an operation
    std::size_t out = 0;
    std::span<const std::string_view> last;
    for (const operation& op : all) {
        for (std::size_t depth = 0; const std::string_view name : op.path) {
            out += beside_content + name.size();
            const bool is_checked = depth < last.size() && name.data() == last[depth].data() &&
                                    name.size() == last[depth].size();
            ++depth;
            if (!is_checked && (!is_valid_name(name) || name == emptied_field)) return std::nullopt;
        }
        last = op.path;
        if (!check_value(op)) return std::nullopt;
        out += beside_content + op.argument.content_bytes();
    }
    return out;
}

} // namespace

bool local_changes::create(std::string_view key, bool is_document, const field_lister& list) {
    constexpr std::uint64_t state_bytes_each =
        2'048; // more than an operation adds beside its content
    if (!is_start_marked() || further_checks_.disk || !history_.state().may_build(key))
        return false;
    const std::array creations{key, creations_field};
    std::vector<operation>& all = new_record_;
    all.clear();
    if (is_document) { // as create_document
        all.push_back(operation_at(creations, type_kind::remove_wins_map, action::create));
        all.push_back(
            operation_at({&key, 1}, type_kind::expiry, action::write, value::of_time_ms(never_ms)));
    }
    const std::size_t first_field = all.size();
    if (!list(ids_.id(), all) || all.size() < 2) return false;
    for (operation& op : std::span(all).subspan(first_field)) op.in_document = is_document;

    const std::optional<std::size_t> size = run_bytes_if_plain(all);
    return size && history_.own().has_room(all.size(), *size) &&
           history_.state_bytes() + (4 * *size) + (all.size() * state_bytes_each) <
               allowed_bytes_ &&
           (!further_checks_.are_due || check_further(all.front())) && history_.build_own(all);
}

} // namespace weft
