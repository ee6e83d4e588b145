#include "recovery/archive/area_backup_run.hpp"

#include "recovery/archive/member_areas.hpp"
#include "replica/api/replica.hpp"
#include "replica/areas/held_area.hpp"
#include "replica/runtime/driver.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::int64_t area_busy_ms = 200; // until another backup of the area may have ended
constexpr int backup_ends_max = 8;

// Runs `use` with each core while all are locked. They come in the order in which transactions lock them.
void with_each_locked(std::span<driver* const> all,
                      const std::function<void(driver&, core&)>& use) {
    if (all.empty()) return;
    all.front()->with_core([&](core& c) {
        with_each_locked(all.subspan(1), use);
        use(*all.front(), c);
    });
}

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
    if (at_ == areas_.size() && !has_end_ && ++ends_taken_ > backup_ends_max) {
        return listener_.done(
            fail(errc::outdated,
                 "the log is cut before the backup has all areas at one moment; raise "
                 "--log-bytes-max, or make the backup when less is written"),
            {});
    }
    if (at_ == areas_.size() && !has_end_) take_end(*member);
    if (at_ == areas_.size()) {
        sums_.areas = static_cast<std::uint64_t>(
            std::ranges::count_if(made_, [](const auto& one) { return !one.second.name.empty(); }));
        listener_.progress(sums_);
        return listener_.done(made_, ends_.at("").moment);
    }
    if (!ends_.empty()) return close_one();
    sums_.doing = "copying area " + std::to_string(at_ + 1) + " of " +
                  std::to_string(areas_.size()) + ", " + areas_[at_];
    listener_.progress(sums_);
    back_up_one(*member);
}

void area_backup_run::end_again() {
    has_end_ = false;
    next();
}

std::uint64_t area_backup_run::hash_in_backup(const std::string& area) const {
    auto part = made_.find(area);
    return part == made_.end() ? 0 : part->second.hash;
}

// A closed area cannot change before the next turn of the loop, and the open ones are locked.
void area_backup_run::take_end(driver& member) {
    ends_ = {{"", {}}};
    std::vector<driver*> engines{&member};
    for (const std::string& name : held_areas(member)) {
        bool is_left_out = made_.contains(name) && made_[name].name.empty();
        if (is_left_out || hash_of_closed_area(member, name) == hash_in_backup(name)) continue;
        auto area = open_held_area(member, name);
        if (!area || (*area)->engine().closed()) {
            made_[name] = {{}, 0, (area ? (*area)->engine().why_closed() : area.error()).detail};
            continue;
        }
        engines.push_back(&(*area)->engine());
        ends_[name].area = std::move(*area);
    }
    bool doubted = member.with_core([](core& c) { return c.data.marks.is_clock_doubted(); });
    with_each_locked(engines, [&, now_ms = member.wall_ms()](driver& engine, core& c) {
        history& kept = c.data.history;
        kept.seal();
        ends_[engine.area()].moment = {now_ms, doubted, kept.tail().end(), kept.heads(),
                                       kept.objects().digest()};
        c.data.durability.ask_for_sync(); // only what is durable is copied
        c.basics.step.again();
    });
    areas_.clear();
    for (auto& [name, end] : ends_) {
        if (end.area && area_hash(end.moment.vector(), end.moment.digest) != hash_in_backup(name)) {
            areas_.push_back(name);
        } else {
            end.area.reset();
        }
    }
    at_ = 0;
    has_end_ = true;
}

void area_backup_run::close_one() {
    open_end& end = ends_.at(areas_[at_]);
    if (end.area) open_ = std::move(end.area);
    if (open_->engine().closed()) return leave_out(open_->engine().why_closed());
    auto part = made_.find(areas_[at_]);
    backup_options closing = options_;
    closing.kind = backup_kind::incremental;
    begin_area_backup(
        open_->engine().shared_from_this(), means_, closing,
        [weak = weak_from_this(), wanted = end.moment.vector()](const result<made_backup>& made) {
            auto self = weak.lock();
            if (!self) return;
            // The log lacked some runs, so the area's state was copied, and that is newer.
            if (made && made->moment.vector() != wanted) self->has_end_ = false;
            self->take(made);
        },
        backup_end{part == made_.end() ? "" : part->second.name, end.moment});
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
        sums_.areas += ends_.empty() ? 1 : 0;
        sums_.stored_bytes += made->status.stored_bytes;
        sums_.reused_bytes += made->status.reused_bytes;
        return area_done();
    }
    errc why = made.error().code;
    if (why == errc::locked) return timer_->set(member->now().after_ms(area_busy_ms));
    if (why == errc::log_damaged || why == errc::closed) return leave_out(made.error());
    open_.reset();
    listener_.done(fail(in_area(areas_[at_], made.error())), {});
}

void area_backup_run::leave_out(const error& why) {
    made_[areas_[at_]] = {{}, 0, why.detail};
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
