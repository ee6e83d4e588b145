#pragma once
#include "base/bytes.hpp"
#include "base/codec.hpp"
#include "clock/dot.hpp"
#include "replica/types/presence_event.hpp"

#include <functional>
#include <memory>
#include <string>
#include <vector>

// The records inside a Presence message: docs/internals/protocol.md, "Presence and messages". The member that
// makes a step or a message encodes it once. Relays pass these bytes on.
namespace weft {

// The last change that a sender had made in an area. Its record is told only where that change is applied.
struct earlier_write {
    std::uint64_t area = 0; // 0: the record's own area. Else hash_of_area of another
    dot last;

    auto operator<=>(const earlier_write&) const = default;
};
inline constexpr std::size_t earlier_writes_max = 17;
[[nodiscard]] std::uint64_t hash_of_area(std::string_view name); // never 0

// All entries of one member at one moment. A restart begins another *life* of the member.
struct presence_step {
    std::string member;
    std::uint64_t began_ms = 0; // the member's wall clock at the first step of this life
    std::uint64_t life = 0;     // random
    std::uint64_t number = 0;   // counts the steps of the life, from 1
    presence_entries entries;
    std::vector<earlier_write> after = {}; // when the entries were put
    bytes encoded = {};                    // all fields above

    bool operator==(const presence_step&) const = default;
};

struct published_message {
    std::string member;
    std::uint64_t life = 0;   // random
    std::uint64_t number = 0; // counts the messages of the life, from 1
    std::string topic;
    std::string text;
    std::vector<earlier_write> after = {};
    bytes encoded = {}; // all fields above

    bool operator==(const published_message&) const = default;
};

// These two fill in `encoded`.
[[nodiscard]] std::shared_ptr<const presence_step> encode_step(presence_step what);
[[nodiscard]] std::shared_ptr<const published_message> encode_published(published_message what);

// Why a member may not have these entries, or may not publish that. Readers refuse the same.
[[nodiscard]] result<void> check_entries(const presence_entries& all);
[[nodiscard]] result<void> check_topic(std::string_view topic);

// How the links of the sender have changed. Each peer is named by the process nonce of its Hello.
struct link_news {
    std::vector<std::uint64_t> linked;
    std::vector<std::uint64_t> unlinked;

    bool operator==(const link_news&) const = default;
};

// These three append one record. `age_ms` is for how long members have held the step or message so far.
void write_record(byte_writer& out, const link_news& news);
void write_record(byte_writer& out, const presence_step& step, std::int64_t age_ms);
void write_record(byte_writer& out, const published_message& what, std::int64_t age_ms);

struct presence_records {
    template <class Record>
    struct aged {
        std::shared_ptr<const Record> what;
        std::int64_t age_ms = 0;
    };
    link_news news;
    std::vector<aged<presence_step>> steps;
    std::vector<aged<published_message>> published;
};

// bad_message for a record that is cut short or beyond the limits. Records of unknown kinds, and bytes behind
// the known fields of a record, are passed over.
[[nodiscard]] result<presence_records> decode_presence_records(byte_view records);

// Says whether an own record may leave that names these writes.
using leave_test = std::function<bool(const std::vector<earlier_write>&)>;

} // namespace weft
