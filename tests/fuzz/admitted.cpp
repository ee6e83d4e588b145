#include "base/check.hpp"
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"
#include "replica/state/state_join.hpp"
#include "server/http/api.hpp"
#include "tests/fuzz/made_up_operations.hpp"
#include "tests/fuzz/targets.hpp"
#include "tests/sim/cluster.hpp"

#include <cstdio>
#include <cstdlib>

// Devices write whatever the input wants into the data of a member, which takes the runs that it would admit.
// The result must be shown, saved, read back, joined and reverted. WEFT_FUZZ_PRINT shows what happens.
namespace weft::fuzz {
namespace {

constexpr std::string_view honest_data = R"([
    {"op":"put","key":"t:map","field":"f","value":1}, {"op":"incr","key":"t:map","field":"n","by":2},
    {"op":"add","key":"t:map","field":"s","members":["text"]},
    {"op":"set","key":"t:map","field":"x","type":"text","value":"abc"},
    {"op":"put","key":"t:document","type":"remove_wins_map","value":{"f":1,"x":"y"},"expire_ms":90000000},
    {"op":"set","key":"t:list","type":"list","as":"map","value":[{"f":1},{"f":2}]},
    {"op":"set","key":"t:text","type":"text","value":"abcd"}, {"op":"incr","key":"t:counter","by":3},
    {"op":"add","key":"t:set","members":[1,2]}, {"op":"set","key":"t:sum","value":1},
    {"op":"incr","key":"t:sum","by":1}, {"op":"incr","key":"t:grows","type":"grow_counter","by":1}])";

// Any of these may be refused by then.
constexpr std::array<std::string_view, 10> honest_changes{
    R"([{"op":"put","key":"t:map","field":"f","value":7}])",
    R"([{"op":"put","key":"t:document","field":"f","value":7}])",
    R"([{"op":"insert","key":"t:list","at":1,"as":"map","values":[{"f":3}]}])",
    R"([{"op":"reverse","key":"t:list"}])",
    R"([{"op":"insert","key":"t:text","at":2,"values":["x"]}])",
    R"([{"op":"set","key":"t:text","value":"ad"}])",
    R"([{"op":"incr","key":"t:counter","by":1},{"op":"incr","key":"t:sum","by":1}])",
    R"([{"op":"delete","key":"t:map"}])",
    R"([{"op":"delete","key":"t:document"}])",
    R"([{"op":"delete","key":"t:list"}])"};

void check_saved(const state_image& state) {
    state.objects.check_invariants();
    state_image again;
    again.header.digest = state.objects.digest();
    again.header.objects = state.objects.stored_objects();
    version_vector seen = state.header.vector();
    for (image_chunks chunks(state.objects, 256); !chunks.done();) {
        bytes chunk = chunks.next();
        WEFT_CHECK(read_image_chunk(chunk, [&](image_part&& part) {
                       return load_received(again.objects, seen, std::move(part));
                   }).has_value());
    }
    WEFT_CHECK(check_received(again).has_value());
}

class lied_to_member {
public:
    explicit lied_to_member(byte_view script)
        : in_(script), world_({.seed = 1}), member_(world_.add("a", {})) {
        member_.options().snapshot_interval_ms = 0;
        start();
        WEFT_CHECK(ask("POST", "/v1/ops", honest_data).status == 200);
        WEFT_CHECK(member_->sorted_set("t:ranks").set("m", 1.0).has_value());
        WEFT_CHECK(ask("POST", "/v1/indexes?prefix=t:&field=f").status == 200);
        world_.run_ms(20);
    }

    void play() {
        const boost::json::value shown_before = values();
        const state_image before = image();
        const std::size_t runs_before = member_.read_log()->all.size();
        write_what_the_input_says();
        show_all();
        join_other_order(before, runs_before);
        if (in_.left() % 2 == 1) (void)ask("POST", "/v1/snapshot");
        restart();

        http_response reverted =
            ask("POST", "/v1/revert",
                R"({"all":true,"skip":true,"to":")" + to_string(before.header.vector()) + R"("})");
        WEFT_CHECK(reverted.status == 200);
        if (reverted.body.find(R"("skipped":0)") != std::string::npos)
            WEFT_CHECK(values() == shown_before);
        show_all();
        check_saved(image());
    }

private:
    void start() {
        WEFT_CHECK(member_.start().has_value());
        routes_.emplace(*member_);
    }
    void restart() {
        const state_image last = image();
        routes_.reset();
        WEFT_CHECK(member_.stop().has_value());
        start();
        WEFT_CHECK(member_.applied() != last.header.vector() ||
                   member_.digest() == last.objects.digest());
        WEFT_CHECK(member_.count("snapshot.damaged") == 0 && !member_.failed());
    }
    [[nodiscard]] state_image image() {
        world_.run_ms(10);
        return driver_of(*member_).with_core([](core& c) { return c.data.history.image(); });
    }

    // Each answer is JSON, and none says that the node has failed.
    http_response ask(const char* method, const std::string& target, std::string_view body = "") {
        std::optional<http_response> out;
        routes_->answer(*taken_apart({method, target, std::string(body)}),
                        [&](http_response got) { out = std::move(got); });
        WEFT_CHECK(world_.run_until([&] { return out.has_value(); }, 60'000));
        if (prints_)
            std::printf("%s %s %s\n  %u %s\n", method, target.c_str(), std::string(body).c_str(),
                        out->status, out->body.c_str());
        boost::system::error_code wrong;
        (void)boost::json::parse(out->body, wrong, {}, {.max_depth = 200});
        WEFT_CHECK(!wrong && out->status != 500);
        return std::move(*out);
    }
    // What readers see of all objects.
    [[nodiscard]] boost::json::value values() {
        boost::json::value all =
            boost::json::parse(ask("GET", "/v1/objects").body, {}, {.max_depth = 200});
        for (auto& one : all.at("objects").as_array())
            one.as_object().erase("document"); // names its creation
        return all;
    }

    void show_all() {
        member_.check_invariants();
        for (const char* target : {"/v1/objects?as=exported", "/v1/objects?written=true",
                                   "/v1/conflicts?all=true", "/v1/audit", "/v1/tables"})
            WEFT_CHECK(ask("GET", target).status == 200);
        for (std::string_view key : tests::made_up_keys)
            (void)ask("GET", "/v1/objects/" + std::string(key) + "?siblings=true");
        (void)ask("GET", "/v1/objects/t:text?items=true");
        for (const char* query : {"select * from t", "select count(*) from t where f = 1"})
            (void)ask("POST", "/v1/sql", query);
    }

    void write_what_the_input_says() {
        constexpr int runs_max = 60;
        // The third device writes texts as the same author as the member.
        const replica_id twin{static_cast<std::uint64_t>(member_->id()) ^
                              (std::uint64_t{1} << 60U)};
        std::array<tests::run_forger, 3> devices{
            tests::run_forger(replica_id{1}, "device/one"),
            tests::run_forger(replica_id{UINT64_MAX}, "device/two"),
            tests::run_forger(twin, "device/twin")};
        auto now_ms = static_cast<std::int64_t>(member_->wall_ms());
        tests::operation_maker make(
            in_, {member_->id(), member_->id(), devices[0].id, devices[1].id}, now_ms);
        for (int runs = 0; runs < runs_max && !in_.at_end() && in_.good(); ++runs) {
            std::size_t who = make.below(8);
            if (who == 7) {
                (void)ask("POST", "/v1/ops", honest_changes.at(make.below(honest_changes.size())));
                continue;
            }
            tests::run_forger& device = devices.at(who / 3);
            for (std::size_t left = 1 + make.below(8) / 6; left > 0; --left) make.add_to(device);
            version_vector causes;
            for (const version_vector all = member_.applied(); const auto& e : all.entries()) {
                if (std::size_t how = make.below(4); how > 0)
                    causes.advance(e.replica, how > 1 ? e.counter : make.below(e.counter + 1));
            }
            const std::array stamps{hlc::at_ms(member_->wall_ms()), hlc{}, hlc{UINT64_MAX},
                                    hlc::at_ms(member_->wall_ms() + 50'000)};
            shared_bytes run = device.draft(stamps.at(make.below(stamps.size())), causes);
            if (make.below(8) == 0) { // so that every run can come of it
                bytes bent(run.view.begin(), run.view.end());
                bent[bent.size() - 1 - make.below(bent.size())] ^= std::byte{in_.u8()};
                run = shared_bytes(std::move(bent));
            }
            if (offer(run, device.who.member) && read_run_header(run.view)->origin == device.id)
                device.keep(run);
        }
        world_.run_ms(make.below(4) == 0 ? 3'000 : 10);
        WEFT_CHECK(image().header.newest.ms() <=
                   member_->wall_ms()); // no device has moved the clock
    }

    bool offer(const shared_bytes& run, const std::string& device) {
        auto header = read_run_header(run.view);
        if (!header) return false;
        admission judged = driver_of(*member_).with_core(
            [&](core& c) { return c.data.history.judge(*header, run, device, 10); });
        if (!judged.is_admitted()) return false;
        if (prints_) print(*judged.run);
        std::optional<bool> is_taken;
        member_->take_bundle(
            encode_bundle({member_.options().cluster, 0, device, header->origin, {}, {}, {run}}),
            [&](const result<bundle_outcome>& done) { is_taken = done && done->changes > 0; });
        WEFT_CHECK(world_.run_until([&] { return is_taken.has_value(); }) && *is_taken);
        return true;
    }
    static void print(const decoded_run& run) {
        std::string out = "run " + to_string(dot{run.header.origin, run.header.first}) + " after";
        for (const auto& e : run.changes[0].dependencies)
            out += " " + to_string(dot{e.replica, e.counter});
        for (const operation& op : run.operations) {
            out += "\n  " + std::string(to_string(op.what)) + " " + to_string(op.type);
            for (std::string_view name : op.path) out += " " + to_string(weft::value(name));
            out += " " + to_string(op.argument) + " by " + std::to_string(op.amount) + " moment " +
                   std::to_string(op.moment) + (op.in_document ? " in a document" : "");
        }
        std::puts(out.c_str());
    }

    // Another member takes the runs in the latest order that their causes allow. Its state may differ.
    void join_other_order(const state_image& before, std::size_t runs_before) {
        const state_image here = image();
        std::vector<bytes> left = member_.read_log()->all;
        left.erase(left.begin(), left.begin() + static_cast<std::ptrdiff_t>(runs_before));
        state_image there = before;
        state_image half = before;
        for (const std::size_t middle = left.size() / 2; !left.empty();) {
            const version_vector has = there.header.vector();
            auto next = std::ranges::find_if(left.rbegin(), left.rend(), [&](const bytes& one) {
                auto run = decode_run(one);
                auto is_ready = [&](const change_view& change) {
                    return std::ranges::all_of(change.dependencies, [&](auto e) {
                        return has.covers({e.replica, e.counter});
                    });
                };
                return (*run)->header.first == has.at((*run)->header.origin) + 1 &&
                       std::ranges::all_of((*run)->changes, is_ready);
            });
            shared_bytes run(std::move(*next));
            left.erase(std::prev(next.base()));
            WEFT_CHECK(apply_run(there, *read_run_header(run.view), run).has_value());
            if (left.size() == middle) half = there;
        }
        check_saved(here);
        check_saved(there);
        state_join join({half.objects, half.header.vector()}, {here.objects, here.header.vector()});
        while (!join.done()) join.step(1'000);
        check_saved({here.header, join.take()});
    }

    byte_reader in_;
    const bool prints_ = std::getenv("WEFT_FUZZ_PRINT") != nullptr;
    sim::cluster world_;
    sim::host& member_;
    std::optional<api> routes_;
};

} // namespace

void admitted(byte_view data) { lied_to_member(data).play(); }

} // namespace weft::fuzz
