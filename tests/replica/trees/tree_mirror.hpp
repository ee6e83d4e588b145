#pragma once
#include "include/weft/weft.hpp"

#include <boost/test/unit_test.hpp>

#include <map>
#include <string>
#include <vector>

namespace weft::tree_tests {

struct part {
    std::string name;
    int weight = 0;

    static constexpr auto weft_fields =
        std::tuple(field("name", &part::name), field("weight", &part::weight));
    bool operator==(const part&) const = default;
};

// Rows as "P(A(c) B) Q", with the keys behind their colons.
inline std::string drawn(const std::vector<tree_row>& rows) {
    std::string out;
    std::size_t depth = 0;
    for (const tree_row& row : rows) {
        if (row.depth > depth) {
            out += '(';
        } else if (!out.empty()) {
            out += std::string(depth - row.depth, ')') + ' ';
        }
        out += row.key.substr(row.key.find(':') + 1);
        depth = row.depth;
    }
    return out + std::string(depth, ')');
}

inline std::vector<tree_row> subtrees(const tree_view& of, const std::vector<std::string>& roots) {
    std::vector<tree_row> out;
    for (const std::string& root : roots) {
        out.push_back({root, 0});
        for (const tree_row& row : of.rows(root)) out.push_back({row.key, row.depth + 1});
    }
    return out;
}

// The whole tree, as "P(B) Q - A(c) ? x": the trash follows "-", and the orphans follow "?".
inline std::string drawn(const tree_view& now) {
    std::string out = drawn(now.rows());
    if (!now.trash().empty()) out += " - " + drawn(subtrees(now, now.trash()));
    if (!now.orphans().empty()) out += " ? " + drawn(subtrees(now, now.orphans()));
    return out;
}

// What a widget would hold. It requires that each change fits it, and never closes a cycle.
class tree_mirror {
public:
    void apply(const tree_change& change) {
        using kind = live_change::kind;
        ++changes;
        BOOST_REQUIRE((change.what == kind::inserted) != nodes_.contains(change.key));
        if (change.what != kind::inserted) {
            std::vector<std::string>& list = nodes_.at(change.from_parent).children;
            BOOST_REQUIRE(list.at(change.from) == change.key);
            list.erase(list.begin() + static_cast<std::ptrdiff_t>(change.from));
        }
        if (change.what == kind::removed) {
            BOOST_REQUIRE(nodes_.at(change.key).children.empty() && !change.object);
            nodes_.erase(change.key);
            return;
        }
        for (std::string at = change.parent; change.what == kind::moved && !at.empty();
             at = nodes_.at(at).parent)
            BOOST_REQUIRE(at != change.key);
        std::vector<std::string>& list = nodes_.at(change.parent).children;
        BOOST_REQUIRE(change.at <= list.size());
        list.insert(list.begin() + static_cast<std::ptrdiff_t>(change.at), change.key);
        nodes_[change.key].parent = change.parent;
        nodes_[change.key].content = change.get<part>();
    }

    [[nodiscard]] std::size_t size() const { return nodes_.size() - 1; }
    // Whether it has the nodes below `roots`, in their order and with their content.
    [[nodiscard]] bool shows(const tree_view& now, const std::vector<std::string>& roots) const {
        return nodes_.at("").children == roots && std::ranges::all_of(nodes_, [&](const auto& one) {
                   return one.first.empty() ||
                          (one.second.children == now.children(one.first) &&
                           one.second.content == now.template get<part>(one.first));
               });
    }

    std::size_t changes = 0;

private:
    struct node {
        std::string parent;
        std::vector<std::string> children;
        std::optional<part> content;
    };
    std::map<std::string, node> nodes_{{"", {}}};
};

} // namespace weft::tree_tests
