#include "simulator/spread.hpp"

#include "simulator/planned_world.hpp"
#include "transport/message.hpp"

#include <algorithm>
#include <map>

namespace weft::sim {
namespace {

constexpr const char* key = "change";
constexpr std::int64_t patience_ms = 60'000;

class spreading {
public:
    explicit spreading(const spread_scenario& what)
        : what_(what), planned_(what, false), world_(planned_.world()) {}

    result<spread> run() {
        auto first = planned_.start();
        if (!first) return fail(first.error());
        watch();
        spread out;
        auto came = spread_one(*first);
        if (!came) return fail(came.error());
        out.arrivals_ms = std::move(*came);
        out.messages = messages_;
        out.duplicates = duplicates_;
        for (const member& m : what_.members) {
            const sent_counts& by = sent_[m.name];
            out.messages_by.push_back(by.messages);
            out.bytes_by.push_back(by.bytes);
            out.bytes += by.bytes;
            if (by.bytes <= out.busiest_bytes) continue;
            out.busiest = m.name;
            out.busiest_bytes = by.bytes;
        }
        if (what_.dies.empty()) return out;
        world_.at(what_.dies).kill(false);
        auto again = spread_one(*first);
        if (!again) return fail(again.error());
        out.recovered_ms = *std::max_element(again->begin(), again->end());
        return out;
    }

private:
    void watch() {
        for (const auto& one : world_.all()) {
            std::size_t place = index_of_.size();
            index_of_[one->name()] = place;
            (void)(*one)->subscribe_key(key, [this, place](const change_event&) {
                arrivals_ms_[place] =
                    static_cast<double>((world_.timeline().now().ns - written_at_.ns)) / 1e6;
                ++arrived_;
            });
        }
        arrivals_ms_.resize(index_of_.size());
        world_.network().on_frame = [this](const std::string& from, const std::string& to,
                                           byte_view body) {
            auto decoded = decode_message(shared_bytes(bytes(body.begin(), body.end())));
            if (!decoded || !std::holds_alternative<runs_message>(*decoded)) return;
            ++messages_;
            ++sent_[from].messages;
            sent_[from].bytes += body.size();
            if (arrivals_ms_[index_of_.at(to)] >= 0) ++duplicates_;
        };
    }

    // When a change came to each member, in the order of the scenario.
    result<std::vector<double>> spread_one(std::size_t origin) {
        std::fill(arrivals_ms_.begin(), arrivals_ms_.end(), -1);
        arrived_ = 0;
        written_at_ = world_.timeline().now();
        auto done = world_.at(what_.members[origin].name)->counter(key).increment();
        if (!done) return fail(done.error());
        std::size_t living = 0;
        for (const auto& one : world_.all()) living += one->up() ? 1 : 0;
        if (!world_.run_until([&] { return arrived_ == living; }, patience_ms)) {
            return fail(errc::timed_out, "after " + std::to_string(patience_ms / 1000) +
                                             " s the change was at " + std::to_string(arrived_) +
                                             " of " + std::to_string(living) + " members");
        }
        std::vector<double> out;
        for (const member& m : what_.members) out.push_back(arrivals_ms_[index_of_.at(m.name)]);
        return out;
    }

    const spread_scenario& what_;
    planned_world planned_;
    simulation& world_;
    std::map<std::string, std::size_t> index_of_;
    std::vector<double> arrivals_ms_;
    std::size_t arrived_ = 0;
    instant written_at_;
    struct sent_counts {
        std::uint64_t messages = 0;
        std::uint64_t bytes = 0;
    };
    std::map<std::string, sent_counts> sent_; // by each member
    std::uint64_t messages_ = 0;
    std::uint64_t duplicates_ = 0;
};

} // namespace

result<spread> simulate_spread(const spread_scenario& what) { return spreading(what).run(); }

} // namespace weft::sim
