#include "recovery/archive/area_backup_run.hpp"

#include "replica/api/replica.hpp"
#include "replica/areas/held_area.hpp"
#include "replica/member/engine_port.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::int64_t area_busy_ms = 200; // until another backup of the area may have ended
constexpr int backup_ends_max = 8;

} // namespace

area_backup_run::area_backup_run(const std::shared_ptr<engine_port>& member, backup_means means,
                                 backup_options options, area_backups earlier, listener observer)
    : member_(member), means_(std::move(means)), options_(std::move(options)),
      earlier_(std::move(earlier)), listener_(std::move(observer)), areas_(member->held_areas()) {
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
                 "the log was truncated before the backup had all areas at one moment; raise "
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

// A closed area cannot change before the next task of the loop, and the open ones are locked.
void area_backup_run::take_end(engine_port& member) {
    ends_ = {{"", {}}};
    std::vector<engine_port*> engines{&member};
    for (const std::string& name : member.held_areas()) {
        bool is_left_out = made_.contains(name) && made_[name].name.empty();
        if (is_left_out || member.hash_of_closed_area(name) == hash_in_backup(name)) continue;
        auto area = member.open_area(name);
        if (!area || engine_port::of(**area).closed()) {
            made_[name] = {
                {}, 0, (area ? engine_port::of(**area).why_closed() : area.error()).detail};
            continue;
        }
        engines.push_back(&engine_port::of(**area));
        ends_[name].area = std::move(*area);
    }
    std::vector<time_mark> moments = engine_port::mark_together(engines);
    for (std::size_t i = 0; i < engines.size(); ++i)
        ends_[engines[i]->area()].moment = std::move(moments[i]);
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
    if (engine_port::of(*open_).closed()) return leave_out(engine_port::of(*open_).why_closed());
    auto part = made_.find(areas_[at_]);
    backup_options closing = options_;
    closing.kind = backup_kind::incremental;
    begin_area_backup(
        engine_port::of(*open_).shared(), means_, closing,
        [weak = weak_from_this(), wanted = end.moment.vector()](const result<made_backup>& made) {
            auto self = weak.lock();
            if (!self) return;
            // The log lacked some runs, so the area's state was copied, and that is newer.
            if (made && made->moment.vector() != wanted) self->has_end_ = false;
            self->take(made);
        },
        backup_end{part == made_.end() ? "" : part->second.name, end.moment});
}

void area_backup_run::back_up_one(engine_port& member) {
    auto closed = member.hash_of_closed_area(areas_[at_]);
    if (closed && reuse(*closed)) return area_done();
    auto area = member.open_area(areas_[at_]);
    if (!area) return leave_out(area.error());
    open_ = std::move(*area);
    engine_port& engine = engine_port::of(*open_);
    if (engine.closed()) return leave_out(engine.why_closed());
    bool unchanged = engine.with_state([this](locked_state& locked) {
        return reuse(area_hash(locked.seen(), locked.objects().digest()));
    });
    if (unchanged) return area_done();
    begin_area_backup(engine.shared(), means_, options_,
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
