#include "replica/devices/device_rules.hpp"

#include "base/check.hpp"
#include "replica/core.hpp"
#include "replica/state/device_list.hpp"

#include <utility>

namespace weft {

void device_rules::hear(core& common, const hello_message& hello, const std::string& token_hash) {
    follow(common, false);
    by_name_[hello.name] = {hello.rules_version, token_hash};
    others_.erase(hello.name);
    if (hello.rules_version != own_version_) others_.insert(hello.name);
    if (differs(hello.name) && !lacked_by(hello)) {
        common.basics.step.report_rate_limited(
            severity::warning, "conflict.other_rules", hello.name,
            "the device settles conflicts by other rules than this member: both may read the same "
            "siblings differently");
    }
}

void device_rules::follow(core& common, bool rereads) {
    const std::uint64_t version = common.conflicts().rules().version();
    if (std::pair(common.conflicts().rules().revision(), version) !=
        std::pair(own_.revision, own_version_))
        own_ = to_stored(common.conflicts().rules());
    if (std::exchange(own_version_, version) != version) {
        others_.clear();
        for (const auto& [name, one] : by_name_) {
            if (one.version != version) others_.insert(name);
        }
        rereads = true;
    }
    if (!rereads) return;
    for (auto at = others_.begin(); at != others_.end();) {
        const std::string_view name = std::string_view(*at).substr(device_name_prefix.size());
        if (find_device(common.state(), name, by_name_.at(*at).token_hash)) {
            ++at;
        } else {
            by_name_.erase(*at);
            at = others_.erase(at);
        }
    }
}

std::optional<stored_rules> device_rules::lacked_by(const hello_message& hello) const {
    const bool has_them = hello.rules_revision == own_.revision &&
                          (own_.revision == 0 || hello.rules_version == own_.version);
    if (has_them) return std::nullopt;
    return own_;
}

devices_with_other_rules device_rules::totals() const {
    constexpr std::size_t named_max = 10;
    devices_with_other_rules out{others_.size()};
    for (auto at = others_.begin(); at != others_.end() && out.first.size() < named_max; ++at)
        out.first.push_back(*at);
    return out;
}

void device_rules::check_invariants() const {
    for (const auto& [name, one] : by_name_)
        WEFT_CHECK(differs(name) == (one.version != own_version_));
    for (const std::string& name : others_) WEFT_CHECK(by_name_.contains(name));
}

} // namespace weft
