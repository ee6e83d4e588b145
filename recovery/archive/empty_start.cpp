#include "recovery/archive/empty_start.hpp"

#include "recovery/archive/archive_worker.hpp"
#include "recovery/archive/known_archives.hpp"
#include "replica/state/shown_objects.hpp"

#include <chrono>
#include <thread>

namespace weft {
namespace {

constexpr std::int64_t peers_poll_ms = 20;
constexpr std::int64_t peers_wait_ms = 10'000;  // for a peer that has the state
constexpr std::int64_t answer_wait_ms = 10'000; // then a silent store counts as one that fails
constexpr std::int64_t ask_again_ms = 1'000;
constexpr std::chrono::seconds open_wait(2);

class empty_start : public std::enable_shared_from_this<empty_start> {
public:
    empty_start(const std::shared_ptr<engine_port>& member, const std::string& url,
                const store_options& how, std::string place)
        : member_(*member), archive_(member, url, how), place_(std::move(place)),
          started_(member->now()), poll_(member->run().make_timer([this] { poll(); })),
          silence_(member->run().make_timer([this] { member_.set_empty_start(false, is_held_); })) {
    }

    void begin() {
        member_.set_empty_start(true, false);
        poll_->set(member_.now());
    }

private:
    // The state of a peer shows whether the archive is this cluster's.
    void poll() {
        if (member_.awaits_data()) {
            is_held_ = false;
            member_.set_empty_start(true, false);
        }
        if (member_.awaits_data() || (member_.position().awaits_initial_sync &&
                                      member_.now().ms_since(started_) < peers_wait_ms))
            return poll_->set(member_.now().after_ms(peers_poll_ms));
        silence_->set(member_.now().after_ms(answer_wait_ms));
        archive_.run<bool>(
            [who = user_of(member_, place_)](repository& archive) -> result<bool> {
                auto about = read_about(archive.store());
                if (!about && about.error().code == errc::not_found) return false;
                auto opened = about ? archive.open(who) : fail(about.error());
                if (!opened && is_transient(opened.error())) return fail(opened.error());
                return !opened && archive.is_of_namesake();
            },
            *this, &empty_start::decide);
    }

    // A store that fails must not stop the service. It is asked again, for it may yet say that the data is
    // lost.
    void decide(engine_port& /*member*/, const result<bool>& is_of_namesake) {
        silence_->cancel();
        const bool was_held = std::exchange(is_held_, is_of_namesake.value_or(is_held_));
        member_.set_empty_start(false, is_held_);
        if (is_held_ && !was_held)
            member_.environment().events.on(
                {severity::error, "archive.restore_needed",
                 place_ + ": " + why_restore_is_awaited(member_.options().name)});
        if (is_of_namesake && !is_held_) return member_.let_go(this);
        poll_->set(member_.now().after_ms(is_held_ ? ask_again_ms
                                                   : member_.options().archive.interval_ms));
    }

    engine_port& member_;
    archive_worker archive_;
    std::string place_;
    instant started_;
    std::unique_ptr<timer> poll_;
    std::unique_ptr<timer> silence_;
    bool is_held_ = false;
};

} // namespace

void guard_empty_start(const std::shared_ptr<engine_port>& member) {
    const replica_options& options = member->options();
    const bool archives = !options.archive.url.empty();
    if (options.new_cluster || (!archives && options.backups.every_ms == 0) ||
        !member->held_areas().empty())
        return;
    const std::string& url = archives ? options.archive.url : options.backups.url;
    const store_options& how = archives ? options.archive.store : options.backups.store;
    auto store = member->archive().open(url, how);
    if (!store || known_archive(member->files(), (*store)->place()) != 0) return;
    if (member->with_state(
            [](locked_state& now) { return count_users_objects(now.objects(), nullptr); }) > 0)
        return;
    auto guard = std::make_shared<empty_start>(member, url, how, (*store)->place());
    guard->begin();
    member->keep(std::move(guard));
}

void await_archive(engine_port& member) {
    const auto until = std::chrono::steady_clock::now() + open_wait;
    while (member.awaits_archive() && !member.position().awaits_initial_sync &&
           std::chrono::steady_clock::now() < until)
        std::this_thread::sleep_for(std::chrono::milliseconds(1));
}

} // namespace weft
