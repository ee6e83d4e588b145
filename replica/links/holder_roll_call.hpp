#pragma once
#include "replica/links/expiry.hpp"
#include "replica/links/forks.hpp"
#include "replica/links/holder_poll.hpp"

#include <map>
#include <optional>
#include <string>

namespace weft {

// Finds out for a device whether changes that it has, and that this member lacks, are anywhere else: at
// another holder of the area, or in an archive. If they were, they would count twice once the device has
// written them again.
class holder_roll_call {
public:
    holder_roll_call(const engine_options& options, const step_context& step,
                     const history& history, sessions& of_members, detours& detours, expiry& expiry,
                     forks& forks)
        : options_(options), step_(step), history_(history), of_members_(of_members),
          detours_(detours), expiry_(expiry), forks_(forks) {}

    // Begins the roll call for a device's question, or goes on with it. True while the answer should wait.
    [[nodiscard]] bool delays(const session& asker, const fork_message& question);
    // Ends it. Says for an operator why some change may be elsewhere; nothing if none is.
    [[nodiscard]] std::optional<std::string> end(const session& asker);
    void forget(session_id asker) { calls_.erase(asker); }
    // Whether the other holders need channels.
    [[nodiscard]] bool is_under_way() const { return !calls_.empty(); }
    void check_invariants(const sessions& of_devices) const;

private:
    struct call {
        instant began;
        std::vector<std::string> writers; // as in fork_message
        holder_poll poll;
    };
    struct doubt {
        std::string why;
        std::int64_t patience_ms = 0; // for which a call waits for it to end
    };
    [[nodiscard]] std::vector<std::string> unheard(const session& asker, call& asked);
    [[nodiscard]] std::vector<const session*> witnesses(const call& asked) const;
    [[nodiscard]] std::optional<doubt> find_doubt(const session& asker, call& asked);
    [[nodiscard]] std::optional<doubt> find_absent(const session& asker, call& asked);
    [[nodiscard]] bool has_changes_of(const session& asker, const version_vector& there) const;

    const engine_options& options_;
    const step_context& step_;
    const history& history_;
    sessions& of_members_;
    detours& detours_;
    expiry& expiry_;
    forks& forks_;

    std::map<session_id, call> calls_;
};

} // namespace weft
