#pragma once
#include "replica/history/arbiter.hpp"
#include "replica/history/copy_keeper.hpp"
#include "replica/history/history.hpp"
#include "replica/history/local_changes.hpp"
#include "replica/history/own_ids.hpp"
#include "replica/types/engine_options.hpp"

#include <span>
#include <string>
#include <vector>

namespace weft {

// Owns nothing. Settles a conflict as a person says, by operations of the open change.
class resolutions {
public:
    resolutions(const engine_options& options, const own_ids& ids, const arbiter& arbiter,
                history& history, local_changes& changes, copy_keeper& copies);

    // `seen` is the conflict as the person saw it. outdated: it is another one by now, and nothing was done.
    [[nodiscard]] result<void> resolve(const conflict& seen, const resolution& how);

private:
    struct piece; // of an object, and what writes it again

    [[nodiscard]] result<void> check_bound(std::span<const std::string_view> path, type_id type,
                                           const value& chosen) const;
    [[nodiscard]] result<void> set_counter(std::span<const std::string_view> path, type_id type,
                                           std::int64_t amount);
    [[nodiscard]] result<void> find_content(const object& here, type_id type,
                                            std::vector<std::string>& path,
                                            std::vector<piece>& out) const;
    [[nodiscard]] result<void> resolve_creations(const conflict& seen, const resolution& how);
    [[nodiscard]] result<void> resolve_clash(const conflict& seen, const resolution& how);

    const engine_options& options_;
    const own_ids& ids_;
    const arbiter& arbiter_;
    history& history_;
    local_changes& changes_;
    copy_keeper& copies_;
};

} // namespace weft
