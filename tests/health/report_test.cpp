#include "health/health.hpp"

#include <boost/test/unit_test.hpp>

#include <algorithm>

// What a replica says of itself, judged.
namespace weft {
namespace {

health_facts well() {
    health_facts out;
    out.status.name = "berlin";
    out.status.state_bytes_max = 100;
    out.disk_bytes = 100ULL << 30U;
    out.disk_free_bytes = 50ULL << 30U;
    return out;
}

peer_status peer(const std::string& name, peer_state state) {
    peer_status out;
    out.name = name;
    out.state = state;
    return out;
}

health_report judged(const health_facts& now) { return {findings_of(now)}; }

health_level level_of(const health_facts& now, const std::string& name) {
    for (const health_finding& one : findings_of(now)) {
        if (one.name == name) return one.level;
    }
    throw std::runtime_error("no finding " + name);
}

} // namespace

BOOST_AUTO_TEST_SUITE(health_reports)

BOOST_AUTO_TEST_CASE(what_an_archive_lacks_or_has_alone_is_named) {
    auto finding = [](const archive_status& of) {
        health_facts now = well();
        now.status.archive = of;
        health_report report = judged(now);
        return *std::ranges::find(report.findings, "archive", &health_finding::name);
    };
    for (auto which :
         {&archive_status::missing, &archive_status::only_there, &archive_status::gaps}) {
        archive_status status;
        (status.*which).emplace_back("operations 4 to 9");
        BOOST_TEST(finding(status).text.ends_with("operations 4 to 9"));
        BOOST_TEST((finding(status).level == health_level::pass) ==
                   (which == &archive_status::gaps));
    }
}

BOOST_AUTO_TEST_CASE(trouble_of_others_is_a_warning_and_never_makes_unready) {
    health_facts now = well();
    now.status.peers = {peer("oslo", peer_state::failed), peer("lima", peer_state::paused)};
    now.status.archive = archive_status{};
    now.status.archive->place = "s3://b";
    now.status.archive->error = "refused";
    now.status.conflicts_waiting = 3;
    now.status.clock_behind_ms = 90'000;
    now.primary.enabled = true; // and nobody is it
    now.status.log_bytes_max = 100;
    now.status.log_bytes = 80;
    health_report report = judged(now);
    BOOST_TEST(report.ready());
    BOOST_TEST((report.level() == health_level::warn));
    for (const char* name : {"peer:oslo", "log", "archive", "conflicts", "clock", "primary"})
        BOOST_TEST((level_of(now, name) == health_level::warn), name);
    // Who is away and had everything is not behind.
    peer_status away = peer("riga", peer_state::failed);
    away.lag = lag_level::critical;
    away.lag_ms = 60'000;
    for (std::uint64_t lacks : {0U, 3U}) {
        away.lag_ops = lacks;
        health_facts then = well();
        then.status.peers = {away};
        auto all = findings_of(then);
        bool behind = std::any_of(all.begin(), all.end(), [](const health_finding& one) {
            return one.text.find("behind") != std::string::npos;
        });
        BOOST_TEST(behind == (lacks > 0));
    }
    // Who was paused by an operator is no trouble.
    BOOST_TEST(std::none_of(report.findings.begin(), report.findings.end(),
                            [](const health_finding& one) { return one.name == "peer:lima"; }));
}

BOOST_AUTO_TEST_CASE(own_trouble_makes_unready_unless_it_is_left_out) {
    auto unready = [](const char* name, const auto& spoil) {
        health_facts now = well();
        spoil(now);
        health_report report = judged(now);
        BOOST_TEST(!report.ready(), name);
        BOOST_TEST((report.level() == health_level::fail), name);
        BOOST_TEST(report.ready({name}), name);
    };
    unready("disk", [](health_facts& now) { now.status.disk_full = true; });
    unready("memory", [](health_facts& now) { now.status.state_bytes = 100; });
    unready("state", [](health_facts& now) { now.status.awaits_state = true; });
    unready("drain", [](health_facts& now) { now.draining = "it stops"; });
}

BOOST_AUTO_TEST_CASE(a_lone_node_hears_the_true_reason_for_its_long_log) {
    health_facts now = well();
    now.status.log_bytes_max = now.status.log_bytes = 100;
    now.status.log_held = {{0, 9, 100, "until there are two snapshots"}};
    now.status.disk.snapshot_bytes = 40ULL << 30U;
    const std::vector<health_finding> found = findings_of(now);
    BOOST_TEST(
        found.at(0).text.starts_with("the next snapshot of the common area needs about 40.0 GiB"));
    BOOST_TEST(found.at(1).text.find("other members") == std::string::npos);
    now.status.disk.spare_bytes = 11ULL << 30U;
    now.status.log_held = {{0, 9, 100, "not confirmed by 'b'"}};
    BOOST_TEST((level_of(now, "disk") == health_level::pass));
    BOOST_TEST(findings_of(now).at(1).text.find("other members") != std::string::npos);
}

BOOST_AUTO_TEST_CASE(what_runs_short_warns_before_it_ends) {
    health_facts now = well();
    BOOST_TEST((judged(now).level() == health_level::pass));
    now.status.state_bytes = 91;
    BOOST_TEST((level_of(now, "memory") == health_level::warn));
    now.disk_free_bytes = 1ULL << 30U;
    BOOST_TEST((level_of(now, "disk") == health_level::warn));
    BOOST_TEST(judged(now).ready());
}

BOOST_AUTO_TEST_CASE(a_link_that_is_down_shows_in_the_metrics_with_its_lag) { // dd-agent 425
    health_facts now = well();
    now.status.peers = {peer("oslo", peer_state::failed)};
    now.status.peers.front().lag_ms = 2'500;
    std::string text = metrics_of(now, judged(now), 1'000, true);
    BOOST_TEST(text.find("weft_link_up{peer=\"oslo\"} 0\n") != std::string::npos);
    BOOST_TEST(text.find("weft_peer_lag_seconds{peer=\"oslo\"} 2.5\n") != std::string::npos);
    BOOST_TEST(text.find("weft_ready 1\n") != std::string::npos);
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft
