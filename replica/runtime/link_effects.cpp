#include "replica/runtime/link_effects.hpp"

#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"
#include "transport/pieces/packed_link.hpp"

namespace weft {

void link_effects::start() {
    table_.use_pieces(driver_.environment(), driver_.options());
    table_.set_listener(
        {.owner = driver_.weak_from_this(),
         .happened = [this](decltype(event::what) what) { driver_.happened(std::move(what)); },
         .drained = [this](session_id id) { on_drained(id); }});
}

void link_effects::on_drained(session_id id) {
    if (driver_.on_loop([&] { return driver_.unlocked_core().waits_for_room(id); }))
        table_.is_of_device(id) ? driver_.happened(link_drained{id}) : driver_.happened(woken{});
    driver_.host().on_link_drained();
}

void link_effects::adopt(std::unique_ptr<link> fresh, std::optional<peer_id> peer,
                         std::shared_ptr<device_account> device,
                         std::shared_ptr<const detour_up> detour) {
    link_up up{{},
               peer,
               fresh->peer(),
               fresh->certified(),
               std::move(device),
               std::move(detour),
               fresh->timeouts()};
    session_id id = up.session = up.detour ? table_.add_detour(std::move(fresh))
                                           : table_.add(std::move(fresh), up.device != nullptr);
    driver_.happened(std::move(up));
    table_.start(id);
}

void link_effects::perform(send_message& what) {
    if (!driver_.has_failed() && writes_.may_send(what)) table_.send(what.session, what.what);
}

void link_effects::perform(share_dictionaries& what) {
    if (packed_link* wire = table_.packer(what.session)) wire->know(std::move(what.known));
}

void link_effects::perform(pack_link& what) {
    packed_link* wire = table_.packer(what.session);
    if (wire != nullptr && driver_.options().packed != codec::none)
        wire->begin_packing(what.shared);
}

} // namespace weft
