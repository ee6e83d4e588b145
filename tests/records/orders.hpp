#pragma once
#include "find/collection.hpp"

#include <cmath>
#include <map>
#include <set>

// An order in two versions of a program. Version 2 renames, retypes and adds members, also in elements.
namespace weft::records {

template <int Version>
struct line {
    std::string id;
    std::string note = {};
    std::int64_t count = 0;
    std::optional<std::string> colour = {}; // of version 2
    bool operator==(const line&) const = default;
};
struct remark { // has no key
    std::string id;
    std::string text = {};
    bool operator==(const remark&) const = default;
};
struct slot { // can be empty
    std::optional<std::string> mark = {};
    bool operator==(const slot&) const = default;
};
struct seal {
    std::string by;
    std::string role;
    bool operator==(const seal&) const = default;
};
template <int Version>
struct order {
    std::string name = {};
    std::conditional_t<Version == 1, double, std::int64_t> price = 0; // euros; cents
    std::optional<std::string> due = {};
    std::optional<records::seal> seal = {};
    std::int64_t visits = 0;
    std::string notes = {};
    std::set<std::string> tags = {};
    std::map<std::string, std::string> labels = {};
    std::vector<line<Version>> lines = {};
    std::vector<remark> remarks = {};
    std::vector<slot> slots = {};
    std::optional<std::string> extra = {}; // of version 2
    std::vector<std::string> photos = {};
    std::optional<records::seal> approval = {};
    bool operator==(const order&) const = default;
};

inline std::int64_t cents_of(double euros) { return std::llround(euros * 100); }
inline double euros_of(std::int64_t cents) { return static_cast<double>(cents) / 100; }

} // namespace weft::records

namespace weft {

template <>
struct fields<records::line<1>> {
    using of = records::line<1>;
    static constexpr auto list = std::tuple(field("id", &of::id).as_key(), field("note", &of::note),
                                            field("count", &of::count).as_counter());
};
template <>
struct fields<records::line<2>> {
    using of = records::line<2>;
    static constexpr auto list =
        std::tuple(field("id", &of::id).as_key(), field("comment", &of::note).formerly("note"),
                   field("count", &of::count).as_counter(), field("colour", &of::colour));
};
template <>
struct fields<records::remark> {
    using of = records::remark;
    static constexpr auto list = std::tuple(field("id", &of::id), field("text", &of::text));
};
template <>
struct fields<records::slot> {
    static constexpr auto list = std::tuple(field("mark", &records::slot::mark));
};
template <>
struct fields<records::seal> {
    using of = records::seal;
    static constexpr auto list = std::tuple(field("by", &of::by), field("role", &of::role));
};
template <>
struct fields<records::order<1>> {
    using of = records::order<1>;
    static constexpr auto list = std::tuple(
        field("name", &of::name), field("price", &of::price), field("due", &of::due),
        field("seal", &of::seal), field("visits", &of::visits).as_counter(),
        field("notes", &of::notes).as_text(), field("tags", &of::tags),
        field("labels", &of::labels), field("lines", &of::lines), field("remarks", &of::remarks),
        field("slots", &of::slots), field("photos", &of::photos).as_list(),
        field("approval", &of::approval).as_whole());
};
template <>
struct fields<records::order<2>> {
    using of = records::order<2>;
    static constexpr auto list = std::tuple(
        field("customer", &of::name).formerly("name"),
        field("cents", &of::price).formerly<double>("price", records::cents_of, records::euros_of),
        field("deadline", &of::due).formerly("due"), field("seal", &of::seal),
        field("visits", &of::visits).as_counter(), field("notes", &of::notes).as_text(),
        field("tags", &of::tags), field("labels", &of::labels),
        field("items", &of::lines).formerly("lines"), field("remarks", &of::remarks),
        field("slots", &of::slots), field("extra", &of::extra),
        field("photos", &of::photos).as_list(), field("approval", &of::approval).as_whole());
};

} // namespace weft
