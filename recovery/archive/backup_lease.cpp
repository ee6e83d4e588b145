#include "recovery/archive/backup_lease.hpp"

#include "recovery/archive/archiver.hpp"
#include "recovery/disk/numbered_file.hpp"
#include "replica/member/engine_port.hpp"

namespace weft {
namespace {

constexpr std::uint64_t holder_bytes_max = 4'096;
constexpr std::int64_t renew_ms = 5'000;
constexpr std::int64_t holder_dead_ms = 30'000; // then its holder is taken for dead
// In some stores several members can write one name. What came last stays, and is there after this time.
constexpr std::int64_t settle_ms = 2'000;

std::string lease_name(std::uint64_t number) { return std::string(leases_prefix) + to_hex(number); }

} // namespace

backup_lease::backup_lease(const std::shared_ptr<engine_port>& from, std::string url,
                           store_options how)
    : engine_(from), archive_(from, std::move(url), std::move(how)),
      self_(from->options().name + " " + to_hex(from->environment().random.draw())) {}

// ---- the objects

result<backup_lease::claim> backup_lease::read(object_store& store) {
    auto all = store.list(leases_prefix);
    if (!all && all.error().code == errc::not_found) return claim{}; // there is no archive yet
    if (!all) return fail(all.error());
    for (auto one = all->rbegin(); one != all->rend(); ++one) {
        auto number = parse_hex(std::string_view(one->name).substr(leases_prefix.size()));
        if (!number || *number == 0) continue;
        auto holder = store.get(one->name, 0, holder_bytes_max);
        if (!holder && holder.error().code == errc::not_found) continue; // it has just ended
        if (!holder) return fail(holder.error());
        return claim{*number, std::string(as_text(*holder))};
    }
    return claim{};
}

result<void> backup_lease::remove_before(object_store& store, std::uint64_t number) {
    auto all = store.list(leases_prefix);
    if (!all) return fail(all.error());
    for (const stored_object& one : *all) {
        if (one.name >= lease_name(number)) continue;
        if (auto removed = store.remove(one.name); !removed) return removed;
    }
    return {};
}

// False if another member was faster.
result<bool> backup_lease::write(object_store& store, const claim& next) {
    auto put = store.put(lease_name(next.number), as_bytes(next.holder));
    if (!put || !*put) return put;
    // Older claims stay where this member may not delete. Only the newest one counts.
    (void)remove_before(store, next.number);
    return true;
}

// ---- how work is done

void backup_lease::later(engine_port& engine, std::int64_t ms, step what) {
    next_ = what;
    if (!timer_) {
        timer_ = engine.run().make_timer([weak = weak_from_this()] {
            auto self = weak.lock();
            auto still = self ? self->engine_.lock() : nullptr;
            if (still && !still->closed()) ((*self).*self->next_)(*still);
        });
    }
    timer_->set(engine.now().after_ms(ms));
}

void backup_lease::answer(const result<bool>& has_lease) {
    if (auto done = std::exchange(done_, nullptr)) done(has_lease);
}

// ---- taking it

void backup_lease::ask(std::function<void(const result<bool>&)> done) {
    done_ = std::move(done);
    if (here_) return answer(true);
    if (auto engine = engine_.lock()) read_claim(*engine);
}

void backup_lease::hurry(engine_port& engine) {
    hurries_ = true;
    if (is_settling_) later(engine, 0, &backup_lease::read_claim);
}

void backup_lease::read_claim(engine_port& /*engine*/) {
    is_settling_ = false;
    archive_.run<claim>([](repository& archive) { return read(archive.store()); }, *this,
                        &backup_lease::found);
}

void backup_lease::found(engine_port& engine, const result<claim>& newest) {
    if (!newest) return answer(fail(newest.error()));
    if (std::exchange(claim_written_, false)) { // and what was written has stayed, or not
        here_ = newest->holder == self_;
        if (here_) later(engine, renew_ms, &backup_lease::renew);
        return answer(here_);
    }
    if (!is_free(engine, *newest)) return answer(false);
    archive_.run<bool>(
        [who = user_of(engine, archive_.place()),
         next = claim{newest->number + 1, self_}](repository& archive) -> result<bool> {
            if (auto opened = archive.open(who); !opened) return fail(opened.error());
            return write(archive.store(), next);
        },
        *this, &backup_lease::wrote);
}

void backup_lease::wrote(engine_port& engine, const result<bool>& first) {
    if (!first || !*first) return answer(first);
    claim_written_ = true;
    is_settling_ = true;
    later(engine, engine.has_other_members() && !hurries_ ? settle_ms : 0,
          &backup_lease::read_claim);
}

// Whether nobody has the lease, or its holder gave no sign for long. What an earlier process of this member
// had is free at once.
bool backup_lease::is_free(engine_port& engine, const claim& newest) {
    if (newest.number == 0 || hurries_) return true;
    if (!watched_ || watched_->first != newest) watched_.emplace(newest, engine.now());
    bool gave_up = newest.holder == self_;
    bool was_here = newest.holder.substr(0, newest.holder.rfind(' ')) == engine.options().name;
    if (was_here && !gave_up) return true;
    return engine.now().ms_since(watched_->second) >= holder_dead_ms * (gave_up ? 2 : 1);
}

// ---- having it

void backup_lease::renew(engine_port& /*engine*/) {
    if (!here_) return;
    archive_.run<bool>(
        [self = self_](repository& archive) -> result<bool> {
            auto newest = read(archive.store());
            if (!newest) return fail(newest.error());
            if (newest->holder != self) return false; // somebody took it over
            return write(archive.store(), {newest->number + 1, self});
        },
        *this, &backup_lease::renewed);
}

void backup_lease::renewed(engine_port& engine, const result<bool>& still_here) {
    if (!here_) return;
    if (still_here) here_ = *still_here;
    if (here_) later(engine, renew_ms, &backup_lease::renew);
}

void backup_lease::end() {
    if (!std::exchange(here_, false)) return;
    auto ended = [self = self_](repository& archive) -> result<bool> {
        auto newest = read(archive.store());
        if (!newest) return fail(newest.error());
        if (newest->holder != self) return false;
        auto removed = remove_before(archive.store(), newest->number + 1);
        return removed ? result<bool>(true) : fail(removed.error());
    };
    // A claim that could not be removed is free after a while.
    archive_.run<bool>(ended, *this, &backup_lease::renewed);
}

void backup_lease::give_up() { here_ = false; }

} // namespace weft
