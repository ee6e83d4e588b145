#include "recovery/archive/holder_wait.hpp"

#include "recovery/archive/delayed_steps.hpp"
#include "replica/links/poll_callers.hpp"
#include "replica/state/device_list.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h> // IWYU pragma: keep (has fmt::join from version 11 on)

#include <algorithm>
#include <map>
#include <optional>

namespace weft {
namespace {

constexpr std::int64_t holder_wait_ms = 5'000;
constexpr std::int64_t holder_pause_ms = 20;

class holder_wait : public std::enable_shared_from_this<holder_wait> {
public:
    holder_wait(const std::shared_ptr<engine_port>& area, dot own,
                std::function<void(const result<void>&)> done)
        : area_(area), own_(own), deadline_(area->now().after_ms(holder_wait_ms)),
          done_(std::move(done)) {}

    void begin(const std::vector<std::string>& names) {
        for (const std::string& name : names) awaited_[name];
        delayed_.start(area_.lock()->run(), weak_from_this());
        look();
    }

private:
    void look() {
        const auto area = area_.lock();
        if (!area || area->closed()) return;
        const version_vector here = area->position().seen;
        std::erase_if(awaited_,
                      [&](const auto& one) { return one.second && here.covers(*one.second); });
        if (awaited_.empty() || area->now() >= deadline_) return finish(*area);
        std::vector<std::string> asked;
        for (auto& [name, had] : awaited_) {
            if (had) continue;
            if (!is_device_name(name)) {
                asked.push_back(name);
            } else if (auto stated = area->applied_at_device(name);
                       stated && stated->covers(own_)) {
                had = std::move(stated);
            }
        }
        area->ask_members(std::move(asked), deadline_.ms_since(area->now()),
                          [weak = weak_from_this()](poll_outcome heard) {
                              if (const auto self = weak.lock()) self->take(std::move(heard));
                          });
    }

    void take(poll_outcome heard) {
        const auto area = area_.lock();
        if (!area) return;
        for (const auto& [name, answer] : heard.answers) {
            if (answer && answer->applied.covers(own_)) awaited_[name] = answer->applied;
            // Without a list of members, only the member itself can tell that it is no holder.
            if (!answer && answer.error().code == errc::not_held) awaited_.erase(name);
            if (!answer) refusals_.try_emplace(name, answer.error().detail);
        }
        sessions_ = std::move(heard.lease);
        delayed_.add(area->now().after_ms(holder_pause_ms), [this] { look(); });
    }

    void finish(engine_port& area) {
        area.let_go(this);
        if (awaited_.empty()) return done_({});
        std::vector<std::string> names;
        for (const auto& [name, had] : awaited_) {
            const auto why = refusals_.find(name);
            names.push_back("'" + name + "'" +
                            (why == refusals_.end() ? "" : " (" + why->second + ")"));
        }
        done_(fail(errc::unreachable,
                   fmt::format("nothing was written: this revert changes counters, texts or lists, "
                               "and is not in sync with {}. "
                               "An undo or a revert there would count twice. Run it again when "
                               "they are linked with this member, or give --force",
                               fmt::join(names, ", "))));
    }

    std::weak_ptr<engine_port> area_;
    dot own_;
    instant deadline_;
    std::function<void(const result<void>&)> done_;
    // By name: what it had when it was found to have `own_`.
    std::map<std::string, std::optional<version_vector>> awaited_;
    std::map<std::string, std::string> refusals_; // why a member could not be asked at first
    detour_lease sessions_;
    delayed_steps delayed_;
};

} // namespace

void wait_for_holders(const std::shared_ptr<engine_port>& area, const std::set<replica_id>& writers,
                      dot own, std::function<void(const result<void>&)> done) {
    std::vector<std::string> names = area->other_holders();
    const auto common = area->member();
    for (const replica_id id : writers) {
        const std::string name = area->member_of(id);
        auto may_write = [&](locked_state& locked) {
            return std::ranges::any_of(
                devices_named(locked.objects(), name.substr(device_name_prefix.size())),
                [&](const listed_device& one) {
                    return one.settings.grants.may_write(area->area());
                });
        };
        if (is_device_name(name) && common && common->with_state(may_write)) names.push_back(name);
    }
    const auto wait = std::make_shared<holder_wait>(area, own, std::move(done));
    area->keep(wait);
    wait->begin(names);
}

} // namespace weft
