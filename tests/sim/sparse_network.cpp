#include "tests/sim/sparse_network.hpp"

#include "tests/sim/scenario.hpp"

#include <algorithm>
#include <numeric>
#include <tuple>

namespace weft::sim {
namespace {

constexpr std::int64_t field_m = 100;
constexpr std::int64_t radio_range_m = 35;
constexpr std::int64_t stride_m = 15;

} // namespace

sparse_network::sparse_network(random_generator random, std::size_t count)
    : random_(random), kind_(static_cast<layout>(random_.below(layout_names.size()))),
      one_way_(random_.chance(0.4) ? 0.4 : 0), joins_by_(count) {
    const std::size_t half = count / 2;
    for (std::size_t host = 0; host < count; ++host)
        places_.push_back({random_.between(0, field_m), random_.between(0, field_m)});
    for (std::size_t host = 1; host < count; ++host) {
        joins_by_[host] = kind_ == layout::clients ? 0
                          : kind_ == layout::tree  ? static_cast<std::size_t>(random_.below(host))
                                                   : host - 1;
        pairs_.emplace_back(host, joins_by_[host]);
        if (kind_ != layout::bridge) continue;
        for (std::size_t other = host < half ? 0 : half; other + 1 < host; ++other)
            pairs_.emplace_back(host, other);
    }
    if (kind_ == layout::ring && count > 2) pairs_.emplace_back(count - 1, 0);
    if (kind_ == layout::radios) pair_radios();
    draw_dials(true);
}

// Each radio also reaches the nearest earlier one, so that none is lost.
void sparse_network::pair_radios() {
    auto squared_distance = [this](std::size_t a, std::size_t b) {
        const std::int64_t x = places_[a].x - places_[b].x;
        const std::int64_t y = places_[a].y - places_[b].y;
        return (x * x) + (y * y);
    };
    pairs_.clear();
    for (std::size_t host = 1; host < places_.size(); ++host) {
        std::size_t& nearest = joins_by_[host];
        for (std::size_t other = 0; other < host; ++other) {
            if (squared_distance(host, other) < squared_distance(host, nearest)) nearest = other;
        }
        for (std::size_t other = 0; other < host; ++other) {
            if (other == nearest || squared_distance(host, other) <= radio_range_m * radio_range_m)
                pairs_.emplace_back(host, other);
        }
    }
}

void sparse_network::draw_dials(bool lets_all_join) {
    dials_.clear();
    for (const auto& [later, earlier] : pairs_) add_dials(later, earlier, lets_all_join);
}

void sparse_network::add_dials(std::size_t later, std::size_t earlier, bool lets_later_dial) {
    const bool is_one_way = random_.chance(one_way_);
    const bool later_dials = lets_later_dial || random_.chance(0.5);
    if (!is_one_way || later_dials) dials_.push_back({host_name(later), host_name(earlier)});
    if (!is_one_way || !later_dials) dials_.push_back({host_name(earlier), host_name(later)});
}

void sparse_network::shuffle() {
    std::vector<std::size_t> to(places_.size());
    std::iota(to.begin(), to.end(), std::size_t{0});
    for (std::size_t left = to.size(); left > 1; --left)
        std::swap(to[left - 1], to[random_.below(left)]);
    for (auto& [one, other] : pairs_) std::tie(one, other) = std::pair(to[one], to[other]);
    draw_dials(false);
}

void sparse_network::connect(const std::vector<bool>& full) {
    std::vector<std::size_t> joined; // full hosts
    std::vector<bool> is_reached(full.size());
    auto reach = [&](std::size_t host) {
        if (!is_reached[host] && full[host]) joined.push_back(host);
        is_reached[host] = true;
    };
    reach(static_cast<std::size_t>(std::ranges::find(full, true) - full.begin()));
    std::size_t next = 0;
    for (std::size_t host = 0; host < full.size(); ++host) {
        for (; next < joined.size(); ++next) {
            for (const auto& [one, other] : pairs_) {
                if (one == joined[next] || other == joined[next]) reach(one + other - joined[next]);
            }
        }
        if (is_reached[host]) continue;
        add_dials(host, joined[random_.below(joined.size())], false);
        reach(host);
    }
}

void sparse_network::change() {
    if (kind_ == layout::radios) {
        for (place& one : places_) {
            one.x += random_.between(-stride_m, stride_m);
            one.y += random_.between(-stride_m, stride_m);
        }
        pair_radios();
    }
    draw_dials(false);
}

} // namespace weft::sim
