#include "tests/sanitized.hpp"
#include "tests/sim/readings.hpp"
#include "tests/sim/story.hpp"

#include <deque>

// A recorder fills its small disk, through crashes, and then deletes its way out.
namespace weft::sim {
namespace {

class small_disk_world : story {
public:
    explicit small_disk_world(std::uint64_t seed) : random_(seed), a_(add("a", peers())) {
        size_ = 500'000 + random_.below(2'500'000);
        value_bytes_ = std::array{1U, 100U, 1'000U, 4'000U}[random_.below(4)];
        has_random_keys_ = random_.chance(0.4);
        // Beyond 1, the data grows until the disk is full.
        share_ = std::array{0.2, 0.4, 0.55, 0.7, 2.0}[random_.below(5)];
        if (random_.chance(0.6)) areas_.clear();
        for (std::uint64_t left = random_.below(4); left > 0 || areas_.empty();
             left -= left > 0 ? 1 : 0)
            areas_.push_back("site" + std::to_string(areas_.size()));
        a_.options().packed = static_cast<codec>(random_.below(3));
        if (random_.chance(0.5)) a_.options().cache_bytes = size_ / 8;
        if (random_.chance(0.2))
            a_.options().dir_key = encryption_key::of_bytes(noise_of(32, seed));
        a_.options().keep_snapshot_room = random_.chance(0.2);
        if (seed % 3 == 0) a_.options().keep_snapshot_room.reset();
        a_.options().new_cluster = true;
        a_.directory().limit_to(size_);
        start(a_);
        BOOST_TEST_MESSAGE(
            "seed " << seed << ": disk " << size_ << ", values " << value_bytes_ << ", share "
                    << share_ << ", areas " << areas_.size() << " from '" << areas_[0]
                    << "', cache " << a_.options().cache_bytes.value_or(0) << ", room "
                    << a_.options()
                           .keep_snapshot_room.transform([](bool on) { return on ? "on" : "off"; })
                           .value_or("unset"));
    }

    // True if the disk was full for good.
    bool run() {
        bool was_full = false;
        for (int round = 0; round < 2; ++round) {
            if (record_until_refused()) continue;
            was_full = true;
            expect_model();
            delete_until_there_is_room();
        }
        crash();
        expect_model();
        return was_full;
    }

private:
    struct reading {
        std::string area;
        std::string key;
        std::uint64_t number = 0;
    };

    std::vector<std::string> peers() { // which is never there
        return random_.chance(0.3) ? std::vector<std::string>{"b"} : std::vector<std::string>();
    }

    void crash() {
        a_.kill(true);
        start(a_);
    }

    // Each change is acknowledged on the disk before the next, so the model is exact.
    result<void> change(const std::string& area, const std::function<void(transaction&)>& write) {
        auto made = a_->area(area).transact(write);
        if (!made) {
            BOOST_REQUIRE_MESSAGE(made.error().code == errc::disk_full, to_string(made.error()));
            return fail(made.error());
        }
        auto durable = outcome_in<void>(
            *this, [&](const auto& done) { made->when(ack_level::disk(), 20'000, done); });
        BOOST_REQUIRE_MESSAGE(durable, "a write was taken, and found no space");
        if (random_.chance(0.003)) crash();
        return {};
    }

    // The replica gets a few seconds to make room.
    result<void> patiently(const std::function<result<void>()>& attempt) {
        result<void> done = attempt();
        for (int tries = 0; !done && tries < 10; ++tries) {
            run_ms(1'000);
            done = attempt();
        }
        if (!done) done.error().detail += describe_disk();
        return done;
    }

    std::string describe_disk() {
        std::string out = "\n  reserve " + std::to_string(a_->status()->disk.reserve_bytes) +
                          ", free " + std::to_string(a_.directory().space().free) + "\n ";
        for (const std::string& name : a_.directory().names())
            out += " " + name + " " + std::to_string(a_.directory().contents(name).size());
        for (const std::string& area : areas_) {
            const replica_status now = a_->area(area).status().value();
            out += "\n  '" + area + "': log " + std::to_string(now.log_bytes) + ", " +
                   std::to_string(now.log_bytes_since_snapshot) + " of it since the snapshots";
            for (const held_snapshot& one : now.snapshots)
                out += " " + std::to_string(one.what.size_bytes);
            if (now.snapshot_under_way) out += ", and one under way";
        }
        const std::vector<log_event>& events = a_.events();
        for (std::size_t at = events.size() - std::min<std::size_t>(events.size(), 4);
             at < events.size(); ++at)
            out += "\n  " + events[at].what + ": " + events[at].text;
        return out;
    }

    result<void> add_readings() {
        const std::string& area = areas_[random_.below(areas_.size())];
        std::vector<reading> fresh(1 + random_.below(size_ / 50 / (value_bytes_ + 40) + 1));
        for (reading& one : fresh) {
            ++written_;
            one = {area,
                   "r:" + (has_random_keys_ ? letters_of(24, ~written_)
                                            : std::to_string(10'000'000 + written_)),
                   written_};
        }
        auto done = change(area, [&](transaction& t) {
            for (const reading& one : fresh)
                (void)t.lww_register<std::string>(one.key).set(
                    letters_of(value_bytes_, one.number));
        });
        if (done) model_.insert(model_.end(), fresh.begin(), fresh.end());
        return done;
    }

    // Of the area of the oldest one.
    result<void> delete_readings(std::size_t count_max) {
        const std::string area = model_.front().area;
        std::set<std::string> keys;
        for (auto at = model_.begin(); at != model_.end() && keys.size() < count_max; ++at) {
            if (at->area == area) keys.insert(at->key);
        }
        auto done = change(area, [&](transaction& t) {
            for (const std::string& key : keys) (void)t.remove(key);
        });
        if (done) std::erase_if(model_, [&](const reading& one) { return keys.contains(one.key); });
        return done;
    }

    // True if three times the disk went through, and nothing was refused for long.
    bool record_until_refused() {
        const std::uint64_t reading_bytes = value_bytes_ + (has_random_keys_ ? 50 : 25);
        const auto kept =
            static_cast<std::size_t>(share_ * static_cast<double>(size_)) / reading_bytes;
        for (const std::uint64_t last = written_ + 3 * size_ / reading_bytes; written_ < last;) {
            const auto added = patiently([this] { return add_readings(); });
            if (!added) {
                BOOST_TEST(share_ > 0.2, added.error().detail);
                BOOST_TEST(added.error().detail.find("Deletions work") != std::string::npos,
                           added.error().detail);
                BOOST_TEST(a_->status()->disk.remedy != "");
                return false;
            }
            while (model_.size() > kept) {
                if (!patiently([&] { return delete_readings(model_.size() - kept); })) return false;
            }
            run_ms(random_.between(0, 200));
        }
        return true;
    }

    void delete_until_there_is_room() {
        for (std::uint64_t left = random_.chance(0.5) ? 3'000 : 0; left > 0 && !model_.empty();
             --left) {
            if (!delete_readings(1)) break;
        }
        if (random_.chance(0.5)) crash();
        for (bool has_room = false; !has_room && !model_.empty();) {
            const auto done = patiently([this] { return delete_readings(200); });
            BOOST_REQUIRE_MESSAGE(done, (done ? "" : done.error().detail));
            run_ms(random_.between(0, 1'500));
            has_room = a_->status()->disk.remedy.empty();
        }
        const auto added = patiently([this] { return add_readings(); });
        // A larger write than the refused one may still not fit.
        if (!added && !model_.empty()) return delete_until_there_is_room();
        BOOST_REQUIRE_MESSAGE(added, (added ? "" : added.error().detail));
    }

    void expect_model() {
        std::size_t keys = 0;
        for (const std::string& area : areas_) keys += a_->area(area).keys("r:").value().size();
        BOOST_REQUIRE_EQUAL(keys, model_.size());
        for (const reading& one : model_) {
            BOOST_REQUIRE(a_->area(one.area).lww_register<std::string>(one.key).get().value() ==
                          letters_of(value_bytes_, one.number));
        }
    }

    random_generator random_;
    host& a_;
    std::uint64_t size_ = 0;
    std::size_t value_bytes_ = 0;
    bool has_random_keys_ = false;
    double share_ = 0; // of the disk, that the data takes
    std::vector<std::string> areas_{""};
    std::deque<reading> model_; // oldest first
    std::uint64_t written_ = 0;
};

} // namespace

BOOST_AUTO_TEST_SUITE(small_disks)

// WEFT_DISK_SEEDS=300 runs more of them, and WEFT_DISK_SEED=7 one.
BOOST_AUTO_TEST_CASE(worlds_always_recover_by_deleting) {
    const char* count = std::getenv("WEFT_DISK_SEEDS");
    const char* only = std::getenv("WEFT_DISK_SEED");
    const std::uint64_t first =
        only != nullptr ? std::stoull(only) : 1 + tests::this_turn() % 100'000;
    const std::uint64_t seeds_run = only != nullptr    ? 1
                                    : count != nullptr ? std::stoull(count)
                                    : tests::in_parts  ? 3
                                                       : 16;
    std::uint64_t filled = 0;
    for (std::uint64_t seed = first; seed < first + seeds_run; ++seed) {
        BOOST_TEST_CONTEXT("WEFT_DISK_SEED=" << seed) {
            filled += small_disk_world(seed).run() ? 1 : 0;
        }
    }
    BOOST_TEST_MESSAGE(filled << " of " << seeds_run << " disks were full");
    BOOST_TEST(filled >= seeds_run / 8);
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::sim
