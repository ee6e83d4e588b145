// How local changes keep the reserve of the disk: replica/storage/disk_budget.hpp.
#include "replica/history/local_changes.hpp"
#include "replica/state/operation_checks.hpp"

namespace weft {

error local_changes::no_space(const std::string& remedy) const {
    return {errc::disk_full, "no space for the log; free some, then writes work again" +
                                 (remedy.empty() ? "" : ". " + remedy)};
}

result<void> local_changes::begin_on_tight_disk() {
    const disk_budget* budget = options_.disk.get();
    if (durability_.is_stuck())
        return fail(no_space(budget != nullptr ? budget->remedy_without_deleting() : ""));
    further_checks_.disk.reset();
    if (budget->is_tight()) further_checks_.disk = disk_use::deletion;
    further_checks_.are_due = further_checks_.are_due || budget->is_tight();
    return {};
}

result<void> local_changes::check_disk(const operation& op) {
    disk_use& use = *further_checks_.disk;
    if (use == disk_use::growth || writes_reserved_) return {};
    use = needs_quota(op) ? disk_use::growth : disk_use::small_deletion;
    if (use == disk_use::growth && options_.disk->is_short())
        return fail(no_space(options_.disk->remedy()));
    return {};
}

bool local_changes::is_too_small_to_delete(std::uint64_t keys, std::uint64_t size) const {
    return options_.disk && !options_.disk->fits(disk_use::small_deletion, 0) &&
           keys < limits::large_deletion_keys && size < limits::large_deletion_bytes &&
           size < history_.state_bytes() / 2 && keys < history_.objects().stored_objects() / 2;
}

result<void> local_changes::claim_disk() {
    const run_encoder& run = history_.own().run();
    const std::uint64_t operations = run.change_operations();
    if (operations == 0) return {};
    constexpr std::uint64_t run_header_bytes = 100; // with that of its record
    disk_budget& budget = *options_.disk;
    const disk_use use = *further_checks_.disk;
    // Compressing it twice pays only where the size may decide something.
    const bool is_small = !budget.is_low() && run.change_bytes() < budget.base_bytes() / 4;
    const std::uint64_t size =
        (is_small ? run.change_bytes() : run.packed_change_bytes(durability_.own_codec())) +
        (run.empty() ? run_header_bytes : 0);
    if (durability_.claim_space(use, size)) return {};
    if (use == disk_use::growth) {
        budget.note_refusal(size);
        return fail(no_space(budget.remedy()));
    }
    if (!budget.fits(disk_use::deletion, run_header_bytes))
        return fail(no_space(budget.remedy_without_deleting()));
    if (use == disk_use::small_deletion) {
        history_.apply_pending();
        const std::uint64_t freed = begun_bytes_ - std::min(begun_bytes_, history_.state_bytes());
        if (is_too_small_to_delete(operations, freed)) {
            return fail(
                no_space("Single deletions have used up their share of the reserve: delete " +
                         std::to_string(limits::large_deletion_keys) +
                         " or more keys in one change, as 'weft delete --prefix' does"));
        }
    }
    if (durability_.claim_space(disk_use::deletion, size)) return {};
    return fail(no_space("This deletion is too large for the reserve: delete fewer keys at once"));
}

} // namespace weft
