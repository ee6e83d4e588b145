#include "recovery/archive/empty_start.hpp"

#include "recovery/archive/archive_worker.hpp"
#include "recovery/archive/known_archives.hpp"
#include "recovery/archive/parcel.hpp"
#include "replica/state/shown_objects.hpp"

#include <chrono>
#include <thread>

namespace weft {
namespace {

constexpr std::int64_t peers_poll_ms = 20;
constexpr std::int64_t answer_wait_ms = 10'000; // then a silent store counts as one that fails
constexpr std::int64_t ask_again_ms = 1'000;
constexpr std::chrono::seconds open_wait(2);

struct archive_owner {
    std::string
        doubt; // why the data there is not known to be this cluster's; empty if it is, or there is none
    bool is_namesake = false;
};

result<archive_owner> find_owner(repository& archive, const repository_user& who) {
    auto about = read_about(archive.store());
    if (!about && about.error().code == errc::not_found) return archive_owner();
    auto opened = about ? archive.open(who) : fail(about.error());
    if (opened) return archive_owner();
    if (is_transient(opened.error())) return fail(opened.error());
    for (std::string_view prefix : {backups_prefix, parcels_prefix, runs_prefix}) {
        auto some = archive.store().list(prefix);
        if (!some) return fail(some.error());
        if (!some->empty()) return archive_owner{opened.error().detail, archive.is_of_namesake()};
    }
    return archive_owner();
}

bool has_objects(engine_port& member) {
    return !member.held_areas().empty() || member.with_state([](locked_state& now) {
        return count_users_objects(now.objects(), nullptr);
    }) > 0;
}

class empty_start : public std::enable_shared_from_this<empty_start> {
public:
    empty_start(const std::shared_ptr<engine_port>& member, const std::string& url,
                const store_options& how, std::string place)
        : member_(*member), archive_(member, url, how), place_(std::move(place)),
          answers_by_(member->now().after_ms(answer_wait_ms)),
          poll_(member->run().make_timer([this] { shared_from_this()->poll(); })) {
        member_.set_empty_start(true, false);
        poll_->set(member_.now());
    }

private:
    // The state of a peer may show that the archive is this cluster's. Until it is here and the archive was
    // asked again, writes are taken as at any new member.
    void poll() {
        const bool comes = member_.awaits_data();
        const bool awaits = comes || member_.position().awaits_initial_sync;
        // A small state comes between two polls.
        const bool has_come = std::exchange(awaited_, awaits) && !awaits;
        is_outdated_ = is_outdated_ || has_come || comes;
        if (comes || (has_come && !member_.position().applied.empty())) has_news_ = true;
        if (!is_asking_ && !comes && (is_outdated_ || member_.now() >= asks_at_)) ask();
        publish();
        poll_->set(member_.now().after_ms(awaits || is_pending() ? peers_poll_ms : ask_again_ms));
    }

    void ask() {
        is_asking_ = true;
        asks_anew_ = std::exchange(is_outdated_, false);
        asks_at_ = instant::never();
        archive_.run<archive_owner>([who = user_of(member_, place_)](
                                        repository& archive) { return find_owner(archive, who); },
                                    *this, &empty_start::decide);
    }

    // A store that fails must not stop the service. It is asked again, for it may yet say that the data is
    // lost.
    void decide(engine_port& /*member*/, const result<archive_owner>& found) {
        is_asking_ = false;
        answers_by_ = {};
        asks_anew_ = false;
        has_news_ = has_news_ && is_outdated_;
        if (found) doubt_ = found->doubt;
        // With the data of its peers, a wrong URL or key is no more than a failure of the archive.
        if (found && (doubt_.empty() || (!found->is_namesake && has_objects(member_)))) {
            poll_->cancel();
            member_.set_empty_start(false, false);
            return member_.let_go(this);
        }
        asks_at_ = std::min(
            asks_at_, member_.now().after_ms(doubt_.empty() ? member_.options().archive.interval_ms
                                                            : ask_again_ms));
        publish();
    }

    [[nodiscard]] bool is_pending() const {
        return member_.now() < answers_by_ ||
               (!doubt_.empty() && (awaited_ || is_outdated_ || asks_anew_));
    }

    void publish() {
        const bool is_held = !doubt_.empty() && !has_news_;
        if (const std::pair now(is_pending(), is_held); std::exchange(shown_, now) != now)
            member_.set_empty_start(now.first, now.second);
        if (is_held && member_.now() >= reports_at_) {
            reports_at_ = instant::never();
            member_.environment().events.on(
                {severity::error, "archive.restore_needed",
                 why_restore_is_awaited(member_.options().name) + " (" + doubt_ + ")"});
        }
    }

    engine_port& member_;
    archive_worker archive_;
    std::string place_;
    instant answers_by_; // until the first answer
    instant asks_at_;
    instant reports_at_ =
        member_.now().after_ms(ask_again_ms); // a peer with the state usually comes before
    std::unique_ptr<timer> poll_;
    std::string doubt_;
    std::pair<bool, bool> shown_{true, false};
    bool awaited_ = false;
    bool is_asking_ = false;
    bool has_news_ = false; // a state is on its way, or has come since the archive was last asked
    bool is_outdated_ = false; // the last answer, by what the peers have said since
    bool asks_anew_ = false;   // for that reason
};

} // namespace

void guard_empty_start(const std::shared_ptr<engine_port>& member) {
    const engine_options& options = member->options();
    const bool archives = !options.archive.url.empty();
    if (options.new_cluster || (!archives && options.backups.every_ms == 0)) return;
    const std::string& url = archives ? options.archive.url : options.backups.url;
    const store_options& how = archives ? options.archive.store : options.backups.store;
    auto store = member->archive().open(url, how);
    if (!store || known_archive(member->files(), (*store)->place()) != 0) return;
    if (!has_objects(*member))
        member->keep(std::make_shared<empty_start>(member, url, how, (*store)->place()));
}

void await_archive(engine_port& member) {
    const auto until = std::chrono::steady_clock::now() + open_wait;
    while (member.awaits_archive() && std::chrono::steady_clock::now() < until)
        std::this_thread::sleep_for(std::chrono::milliseconds(1));
}

} // namespace weft
