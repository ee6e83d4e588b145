#pragma once
#include "base/random.hpp"
#include "topology/shape.hpp"

#include <array>
#include <string>
#include <string_view>
#include <vector>

namespace weft::sim {

enum class layout : std::uint8_t { chain, ring, clients, bridge, tree, radios };
inline constexpr std::array<std::string_view, 6> layout_names = {
    "chain", "ring", "clients of one hub", "two groups with one bridge", "tree", "moving radios"};

// Who can dial whom among the hosts a, b, c and so on. It is always connected.
class sparse_network {
public:
    sparse_network(random_generator random, std::size_t count);

    [[nodiscard]] layout kind() const { return kind_; }
    [[nodiscard]] const std::vector<planned_link>& dials() const { return dials_; }
    // An earlier host that this one can dial at first. Not for the first host.
    [[nodiscard]] std::size_t joins_by(std::size_t host) const { return joins_by_.at(host); }
    // Radios take other places. In other layouts, the pairs stay, but it changes who of them can dial.
    void change();
    // The hosts swap their places at random, so that most links break at once.
    void shuffle();
    // Adds as few pairs as it takes to connect the hosts that are `full` without the others, and to let each
    // other host reach one of them. The next change takes these pairs away again.
    void connect(const std::vector<bool>& full);
    [[nodiscard]] bool is_two_way() const { return one_way_ == 0; }

private:
    struct place {
        std::int64_t x = 0;
        std::int64_t y = 0;
    };

    void pair_radios();
    void draw_dials(bool lets_all_join);
    void add_dials(std::size_t later, std::size_t earlier, bool lets_later_dial);

    random_generator random_;
    layout kind_;
    double one_way_; // the share of the pairs of which only one can dial
    std::vector<std::size_t> joins_by_;
    std::vector<place> places_;
    std::vector<std::pair<std::size_t, std::size_t>> pairs_; // the later host first
    std::vector<planned_link> dials_;
};

} // namespace weft::sim
