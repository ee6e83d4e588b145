#pragma once
#include "replica/runtime/connections.hpp"
#include "replica/runtime/write_order.hpp"
#include "replica/step/effect.hpp"

#include <memory>
#include <optional>

namespace weft {

class driver;

// Gives a core its links, and performs its effects on them. What happens on a link goes back to the driver as
// an event. Loop thread only, except where `connections` says otherwise.
class link_effects {
public:
    link_effects(driver& of, write_order& writes, std::size_t buffer_bytes_max)
        : driver_(of), writes_(writes), table_(buffer_bytes_max) {}

    void start();
    // `device` and `detour` are as in link_up.
    void adopt(std::unique_ptr<link> fresh, std::optional<peer_id> peer,
               std::shared_ptr<device_account> device = {},
               std::shared_ptr<const detour_up> detour = {});
    [[nodiscard]] connections& table() { return table_; }

    void perform(send_message& what);
    void perform(close_link& what) { table_.close(what.session, what.instead); }
    void perform(share_dictionaries& what);
    void perform(pack_link& what);

private:
    void on_drained(session_id id);

    driver& driver_;
    write_order& writes_;
    connections table_;
};

} // namespace weft
