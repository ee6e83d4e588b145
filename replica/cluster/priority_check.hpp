#pragma once
#include "replica/history/history.hpp"
#include "replica/history/initial_sync.hpp"
#include "replica/links/membership.hpp"
#include "replica/links/peers.hpp"
#include "replica/links/sessions.hpp"
#include "replica/step/step_context.hpp"
#include "replica/types/engine_options.hpp"

#include <map>
#include <set>
#include <string>

namespace weft {

// Compares the names in the priorities of the conflict rules with the cluster. Reports, once each, a name
// that nobody has, and a region that an operator has set but that rules do not see. It changes no decision.
class priority_check {
public:
    priority_check(const engine_options& options, step_context& step, const history& history,
                   const initial_sync& initial_sync, const membership& membership,
                   const peers& peers, const sessions& sessions);

    // Call when the rules have changed.
    void begin();
    void tick() {
        if (!listed_by_.empty()) check();
    }
    [[nodiscard]] instant due() const { return has_waited_ ? instant::never() : names_due_; }

private:
    void check();
    void check_regions();
    void check_names();
    [[nodiscard]] std::set<std::string_view> known_names() const;
    [[nodiscard]] bool is_device(std::string_view name) const;
    void warn(std::string_view name, const std::string& text);

    const engine_options& options_;
    step_context& step_;
    const history& history_;
    const initial_sync& initial_sync_;
    const membership& membership_;
    const peers& peers_;
    const sessions& sessions_;

    rules rules_; // `listed_by_` points into them
    std::map<std::string_view, const rule*>
        listed_by_;                               // for each name, the first rule that lists it
    std::map<const rule*, std::size_t> warnings_; // how many each rule has had
    std::set<std::string> reported_;
    std::uint64_t seen_news_ = 0;
    instant names_due_ = instant::never();
    bool has_waited_ = false; // for members that start at the same time
};

} // namespace weft
