#include "recovery/archive/area_backup_run.hpp"

#include "recovery/archive/member_areas.hpp"
#include "replica/areas/held_area.hpp"
#include "replica/driver.hpp"
#include "replica/replica.hpp"

namespace weft {
namespace {

constexpr std::int64_t area_busy_ms = 200; // until another backup of the area may have ended

} // namespace

area_backup_run::area_backup_run(const std::shared_ptr<driver>& member, backup_means means,
                                 backup_options options, area_backups earlier, listener whom)
    : member_(member), means_(std::move(means)), options_(std::move(options)),
      earlier_(std::move(earlier)), listener_(std::move(whom)), areas_(held_areas(*member)) {
    options_.name.clear(); // an area may have a backup of that name already
}

void area_backup_run::begin() {
    timer_ = member_.lock()->run().make_timer([weak = weak_from_this()] {
        if (auto self = weak.lock()) self->next();
    });
    next();
}

void area_backup_run::next() {
    auto member = member_.lock();
    if (!member || member->closed()) return;
    if (at_ == areas_.size()) {
        listener_.progress(sums_);
        return listener_.done(std::move(made_));
    }
    sums_.doing = "copying area " + std::to_string(at_ + 1) + " of " +
                  std::to_string(areas_.size()) + ", " + areas_[at_];
    listener_.progress(sums_);
    back_up_one(*member);
}

void area_backup_run::back_up_one(driver& member) {
    auto closed = hash_of_closed_area(member, areas_[at_]);
    if (closed && reuse(*closed)) return area_done();
    auto area = open_held_area(member, areas_[at_]);
    if (!area) return leave_out(area.error());
    open_ = std::move(*area);
    driver& engine = open_->engine();
    if (engine.closed()) return leave_out(engine.why_closed());
    bool unchanged = engine.with_core(
        [this](core& c) { return reuse(area_hash(c.data.history.seen(), c.state().digest())); });
    if (unchanged) return area_done();
    begin_area_backup(engine.shared_from_this(), means_, options_,
                      [weak = weak_from_this()](const result<made_backup>& made) {
                          if (auto self = weak.lock()) self->take(made);
                      });
}

// True if the area needs no new backup.
bool area_backup_run::reuse(std::uint64_t hash) {
    auto before = earlier_.find(areas_[at_]);
    if (before == earlier_.end() || before->second.name.empty()) return hash == 0;
    if (before->second.hash != hash) return false;
    made_.insert(*before);
    ++sums_.areas;
    return true;
}

void area_backup_run::take(const result<made_backup>& made) {
    auto member = member_.lock();
    if (!member || member->closed()) return;
    if (made) {
        made_[areas_[at_]] = {
            made->status.name, area_hash(made->moment.vector(), made->moment.digest), {}};
        ++sums_.areas;
        sums_.stored_bytes += made->status.stored_bytes;
        sums_.reused_bytes += made->status.reused_bytes;
        return area_done();
    }
    errc why = made.error().code;
    if (why == errc::locked) return timer_->set(member->now().after_ms(area_busy_ms));
    if (why == errc::log_damaged || why == errc::closed) return leave_out(made.error());
    open_.reset();
    listener_.done(fail(in_area(areas_[at_], made.error())));
}

void area_backup_run::leave_out(const error& why) {
    made_[areas_[at_]].left_out = why.detail;
    area_done();
}

// Links and callers come between two areas.
void area_backup_run::area_done() {
    open_.reset();
    ++at_;
    member_.lock()->run().post([weak = weak_from_this()] {
        if (auto self = weak.lock()) self->next();
    });
}

result<void> check_none_left_out(const std::string& name, const area_backups& all) {
    std::string first;
    std::size_t count = 0;
    for (const auto& [area, part] : all) {
        if (part.name.empty() && count++ == 0) first = "area '" + area + "': " + part.left_out;
    }
    if (count == 0) return {};
    return fail(errc::log_damaged,
                "backup '" + name + "' was made, but without " +
                    (count == 1 ? "" : std::to_string(count) + " areas. The first is ") + first);
}

} // namespace weft
