#pragma once
#include "replica/areas/held_area.hpp"

namespace weft {

// Decides when the confirmations of each area are written for the next start. A new confirmation may wait.
// One that was taken back is written at once, so that the file never confirms too much. Loop thread only.
class confirmation_store {
public:
    explicit confirmation_store(area_set& areas) : areas_(areas) {}

    void on_news(driver& engine, const core_glance& glance);
    void store(driver& engine, bool may_wait = false);
    // When `store_all` has to be called.
    [[nodiscard]] instant due() const { return due_; }
    void store_all();

private:
    area_set& areas_;
    instant due_ = instant::never();
};

void read_confirmations(driver& engine, bool were_complete);
[[nodiscard]] bool is_confirmed(driver& engine);
[[nodiscard]] area_pending pending_while_closed(area_set& areas, const held_area& area);
[[nodiscard]] bool lacks_confirmation(area_set& areas, const held_area& area);

} // namespace weft
