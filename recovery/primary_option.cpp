#include "recovery/primary_option.hpp"

#include "replica/api/replica.hpp"
#include "replica/api/weak_replica.hpp"
#include "replica/member/elector.hpp"
#include "replica/member/engine_port.hpp"
#include "replica/state/primary_copy.hpp"

namespace weft {
namespace {

constexpr std::int64_t option_poll_ms = 100;
constexpr std::int64_t enable_again_ms = 1'000;

class primary_option : public std::enable_shared_from_this<primary_option> {
public:
    explicit primary_option(replica& member)
        : member_(member), port_(engine_port::of(member)),
          timer_(port_.run().make_timer([this] { shared_from_this()->poll(); })) {
        timer_->set(port_.now());
    }

private:
    // A member that has not answered may belong to a group that has a primary, or may begin one.
    void poll() {
        auto member = member_.lock();
        auto status = member ? (*member)->status() : fail(member.error());
        if (!status || port_.finishing()) return;
        if (port_.with_state([](locked_state& now) { return read_primary(now.objects()).group; }) !=
            0)
            return port_.let_go(this); // also if it was disabled
        if (status->awaits_state || status->awaits_archive || !status->join_warnings.empty())
            return timer_->set(port_.now().after_ms(option_poll_ms));
        port_.election().enable(port_.options().primary.value_or(primary_settings()), false,
                                [weak = weak_from_this()](const result<void>&) {
                                    if (auto self = weak.lock())
                                        self->timer_->set(
                                            self->port_.now().after_ms(enable_again_ms));
                                });
    }

    weak_replica member_;
    engine_port& port_;
    std::unique_ptr<timer> timer_;
};

} // namespace

void enable_primary_by_option(replica& member) {
    engine_port& port = engine_port::of(member);
    if (port.options().primary && !port.options().observes() && !port.options().is_device() &&
        !port.options().stands_in)
        port.keep(std::make_shared<primary_option>(member));
}

} // namespace weft
