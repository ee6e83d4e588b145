#include "replica/presence/presence_records.hpp"

#include "base/limits.hpp"
#include "replica/types/presence_event.hpp"

#include <xxhash.h>

#include <algorithm>

namespace weft {
namespace {

// The numbers are part of the protocol.
enum class record_kind : std::uint8_t { links = 1, step = 2, published = 3 };

constexpr std::uint64_t record_age_ms_max = 86'400'000; // a greater age is read as this one
// A step or message may be larger than its content by this much: names, numbers, and later fields.
constexpr std::size_t record_fields_bytes_max = 1'024;

void write_presence_record(byte_writer& out, record_kind kind, std::int64_t age_ms,
                           byte_view content) {
    out.u8(static_cast<std::uint8_t>(kind));
    out.varint(static_cast<std::uint64_t>(std::max<std::int64_t>(age_ms, 0)));
    out.varint(content.size());
    out.raw(content);
}

result<void> check_label(std::string_view label, const char* what) {
    if (label.empty() || !is_utf8(label)) {
        return fail(errc::invalid_argument,
                    std::string(what) + " is empty or not UTF-8: give a text");
    }
    if (label.size() <= limits::presence_name_bytes_max) return {};
    return fail(errc::over_limit,
                std::string(what) + " has " + std::to_string(label.size()) + " bytes, limit " +
                    std::to_string(limits::presence_name_bytes_max) + ": take a shorter one");
}

std::string read_member_name(byte_reader& in) {
    std::string_view name = in.text(limits::name_bytes_max);
    if (name.empty()) in.reject("a member without a name");
    return std::string(name);
}

std::uint64_t read_record_number(byte_reader& in) {
    std::uint64_t number = in.varint();
    if (number == 0 || number > INT64_MAX) in.reject("a number that is 0 or too large");
    return number;
}

void read_nonces(byte_reader& in, std::vector<std::uint64_t>& into) {
    for (std::size_t left = in.count(8); left > 0; --left) into.push_back(in.u64());
}

// The list may be left out.
std::vector<earlier_write> read_earlier_writes(byte_reader& in) {
    std::vector<earlier_write> out;
    std::size_t count = in.at_end() ? 0 : in.count(10);
    if (count > earlier_writes_max) in.reject("too many earlier writes");
    for (; count > 0 && in.good(); --count)
        out.push_back({in.varint(), {replica_id{in.u64()}, in.varint()}});
    return out;
}

void write_earlier_writes(byte_writer& out, const std::vector<earlier_write>& all) {
    if (all.empty()) return;
    out.varint(all.size());
    for (const earlier_write& one : all) {
        out.varint(one.area);
        out.u64(static_cast<std::uint64_t>(one.last.replica));
        out.varint(one.last.counter);
    }
}

result<presence_step> read_presence_step(byte_view content) {
    byte_reader in(content);
    presence_step out;
    out.member = read_member_name(in);
    out.began_ms = in.varint();
    out.life = in.u64();
    out.number = read_record_number(in);
    for (std::size_t left = in.count(2); left > 0 && in.good(); --left) {
        std::string name(in.text(limits::presence_name_bytes_max));
        if (!out.entries.emplace(std::move(name), decode_value(in)).second)
            in.reject("a duplicate entry");
    }
    out.after = read_earlier_writes(in);
    if (!in.good()) return fail(errc::bad_message, in.problem());
    if (auto good = check_entries(out.entries); !good) return fail(good.error());
    out.encoded.assign(content.begin(), content.end());
    return out;
}

result<published_message> read_published(byte_view content) {
    byte_reader in(content);
    published_message out;
    out.member = read_member_name(in);
    out.life = in.u64();
    out.number = read_record_number(in);
    out.topic = in.text(limits::presence_name_bytes_max);
    out.text = in.text(limits::published_bytes_max);
    out.after = read_earlier_writes(in);
    if (!in.good()) return fail(errc::bad_message, in.problem());
    if (auto good = check_published(out.topic, out.text); !good) return fail(good.error());
    out.encoded.assign(content.begin(), content.end());
    return out;
}

} // namespace

std::uint64_t hash_of_area(std::string_view name) {
    return XXH3_64bits(name.data(), name.size()) | 1U;
}

std::shared_ptr<const presence_step> encode_step(presence_step what) {
    byte_writer out;
    out.text(what.member);
    out.varint(what.began_ms);
    out.u64(what.life);
    out.varint(what.number);
    out.varint(what.entries.size());
    for (const auto& [name, content] : what.entries) {
        out.text(name);
        encode(out, content);
    }
    write_earlier_writes(out, what.after);
    what.encoded = out.take();
    return std::make_shared<const presence_step>(std::move(what));
}

std::shared_ptr<const published_message> encode_published(published_message what) {
    byte_writer out;
    out.text(what.member);
    out.u64(what.life);
    out.varint(what.number);
    out.text(what.topic);
    out.text(what.text);
    write_earlier_writes(out, what.after);
    what.encoded = out.take();
    return std::make_shared<const published_message>(std::move(what));
}

result<void> check_entries(const presence_entries& all) {
    if (all.size() > limits::presence_entries_max) {
        return fail(errc::over_limit, "a member's presence may have at most " +
                                          std::to_string(limits::presence_entries_max) +
                                          " entries: remove one first");
    }
    std::size_t size = 0;
    for (const auto& [name, content] : all) {
        if (auto good = check_label(name, "the name of an entry"); !good) return good;
        auto text = content.as_text();
        if (text && !is_utf8(*text)) {
            return fail(errc::invalid_argument,
                        "entry '" + name + "' is text that is not UTF-8: put it as bytes");
        }
        if (content.is_absent() || content.as_object())
            return fail(errc::invalid_argument, "entry '" + name + "' has no value: remove it");
        size += name.size() + content.content_bytes();
    }
    if (size <= limits::presence_bytes_max) return {};
    return fail(errc::over_limit,
                "a member's presence would have " + std::to_string(size) + " bytes, limit " +
                    std::to_string(limits::presence_bytes_max) +
                    ": every update sends all of it. Keep large values in objects");
}

result<void> check_topic(std::string_view topic) { return check_label(topic, "the topic"); }

result<void> check_published(std::string_view topic, std::string_view text) {
    if (auto good = check_topic(topic); !good) return good;
    if (topic.ends_with('*')) {
        return fail(errc::invalid_argument,
                    "the topic '" + std::string(topic) +
                        "' ends with '*', which listeners use for many topics: name one topic");
    }
    if (text.size() > limits::published_bytes_max) {
        return fail(errc::over_limit, "a message of " + std::to_string(text.size()) +
                                          " bytes, limit " +
                                          std::to_string(limits::published_bytes_max) +
                                          ": keep the content in an object, and publish its key");
    }
    if (is_utf8(text)) return {};
    return fail(errc::invalid_argument, "the message is not UTF-8: encode bytes as text first");
}

void write_record(byte_writer& out, const link_news& news) {
    byte_writer content;
    for (const auto* nonces : {&news.linked, &news.unlinked}) {
        content.varint(nonces->size());
        for (std::uint64_t nonce : *nonces) content.u64(nonce);
    }
    write_presence_record(out, record_kind::links, 0, content.view());
}

void write_record(byte_writer& out, const presence_step& step, std::int64_t age_ms) {
    write_presence_record(out, record_kind::step, age_ms, step.encoded);
}

void write_record(byte_writer& out, const published_message& what, std::int64_t age_ms) {
    write_presence_record(out, record_kind::published, age_ms, what.encoded);
}

result<presence_records> decode_presence_records(byte_view records) {
    auto refuse = [](const std::string& why) {
        return fail(errc::bad_message, "presence: " + why);
    };
    presence_records out;
    byte_reader in(records);
    while (in.good() && !in.at_end()) {
        auto kind = static_cast<record_kind>(in.u8());
        auto age_ms = static_cast<std::int64_t>(std::min(in.varint(), record_age_ms_max));
        std::size_t content_max = kind == record_kind::step ? 2 * limits::presence_bytes_max
                                                            : limits::published_bytes_max;
        byte_view content = in.raw(in.varint());
        if (content.size() > content_max + record_fields_bytes_max)
            in.reject("a record that is too large");
        if (!in.good()) break;
        if (kind == record_kind::links) {
            byte_reader news(content);
            read_nonces(news, out.news.linked);
            read_nonces(news, out.news.unlinked);
            if (!news.good()) return refuse(news.problem());
        } else if (kind == record_kind::step) {
            auto step = read_presence_step(content);
            if (!step) return refuse(step.error().detail);
            out.steps.push_back({std::make_shared<const presence_step>(std::move(*step)), age_ms});
        } else if (kind == record_kind::published) {
            auto one = read_published(content);
            if (!one) return refuse(one.error().detail);
            out.published.push_back(
                {std::make_shared<const published_message>(std::move(*one)), age_ms});
        }
    }
    if (!in.good()) return refuse(in.problem());
    return out;
}

} // namespace weft
