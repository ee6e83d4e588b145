// The commands of Redis for hashes, which are maps of registers.
#include "replica/state/flat/limits.hpp"
#include "replica/state/shown_objects.hpp"
#include "server/redis/elements.hpp"

#include <algorithm>
#include <cmath>

namespace weft {
namespace {

// As shown_flat_register; nothing also where the hash lacks such a register.
std::optional<value> flat_field_at(redis_database& in, std::string_view key,
                                   std::string_view name) {
    std::optional<value> out = shown_flat_register(in.state(), std::array{key, name}, {});
    if (out && out->is_absent()) out.reset();
    return out;
}

bool lacks_flat_field(redis_database& in, std::string_view key, std::string_view name) {
    const map_view hash(in.state().objects.flat_map_of(key));
    return hash && !hash.find(name);
}

// No rule hides a field of a flat record.
std::size_t count_fields(redis_database& in, std::string_view key) {
    const map_view flat(in.state().objects.flat_map_of(key));
    if (!flat)
        return redis_elements(in.find_as(key, redis_type::hash), &in.state().conflicts).size();
    std::size_t out = 0;
    flat.for_each([&out](const field_view&) { ++out; });
    return out;
}

// The content of a field. It is valid until the next write.
struct found_field {
    // Without `needs_entry`, `there` may stay null.
    found_field(redis_database& in, std::string_view key, std::string_view name,
                bool needs_entry = false) {
        if (auto flat = needs_entry ? std::nullopt : flat_field_at(in, key, name)) {
            content = &(made = std::move(*flat));
            return;
        }
        if (lacks_flat_field(in, key, name)) return;
        const child_entry* hash = in.find_as(key, redis_type::hash);
        there = hash == nullptr ? nullptr
                                : first_shown(hash->value.as<map_store>(), {&key, 1}, name,
                                              &in.state().conflicts);
        if (there != nullptr) content = &in.content(*hash, *there, made);
    }
    found_field(const found_field&) = delete;
    found_field& operator=(const found_field&) = delete;

    [[nodiscard]] std::string_view bytes() {
        return content == nullptr ? "" : bytes_of(*content, store);
    }
    void answer(redis_reply_writer& out) { content == nullptr ? out.null() : out.bulk(bytes()); }

    const child_entry* there = nullptr;
    const value* content = nullptr;
    value made;
    std::string store;
};

const child_entry* field_at(redis_database& in, std::string_view key, std::string_view name) {
    const child_entry* hash = in.find_as(key, redis_type::hash);
    return hash == nullptr
               ? nullptr
               : first_shown(hash->value.as<map_store>(), {&key, 1}, name, &in.state().conflicts);
}

void answer_field(redis_call& c, const child_entry& hash, const child_entry& field) {
    value made;
    std::string store;
    c.out.bulk(bytes_of(c.db().content(hash, field, made), store));
}

// False, with nothing done, unless the hash is new and becomes a flat record.
bool put_new_hash(redis_call& c) {
    const std::size_t count = (c.size() / 2) - 1;
    if (count > limits::flat_fields_max || !c.db().state().objects.may_build(c.key(1)))
        return false;
    std::vector<untyped_field> fields;
    fields.reserve(count);
    for (std::size_t at = 2; at < c.size(); at += 2)
        fields.push_back({c.field(at), c.content(at + 1)});
    return c.db().change().untyped(c.key(1)).put_if_new(fields);
}

std::size_t put_fields(redis_call& c) {
    if (c.size() % 2 == 1) c.refuse_count();
    std::string_view key = c.key(1);
    for (std::size_t at = 4; at < c.size(); at += 2) { // a refusal comes before the first write
        (void)c.field(at);
        check_value_size(c.args[at + 1].size());
    }
    if (c.size() > 4 && put_new_hash(c)) return (c.size() / 2) - 1;
    std::size_t added = 0;
    for (std::size_t at = 2; at < c.size(); at += 2) {
        std::string_view name = c.field(at);
        const bool is_flat =
            c.db().state().objects.is_flat(key) && flat_field_at(c.db(), key, name);
        const child_entry* there = is_flat ? nullptr : field_at(c.db(), key, name);
        added += !is_flat && there == nullptr ? 1 : 0;
        c.db().put({key, name}, there, c.content(at + 1));
    }
    return added;
}

void put_new_field(redis_call& c) {
    c.out.count(field_at(c.db(), c.key(1), c.field(2)) == nullptr ? put_fields(c) : 0);
}

void get_fields(redis_call& c) {
    c.reads(c.size());
    c.out.array(c.size() - 2);
    for (std::size_t at = 2; at < c.size(); ++at)
        found_field(c.db(), c.key(1), c.field(at)).answer(c.out);
}

void delete_fields(redis_call& c) {
    std::string_view key = c.key(1);
    std::vector<std::string_view> names;
    for (std::size_t at = 2; at < c.size(); ++at) names.push_back(c.field(at));
    std::size_t removed = 0;
    for (std::string_view name : names) {
        if (field_at(c.db(), key, name) == nullptr) continue;
        c.db().must(c.db().change().map(key).remove_field(name));
        ++removed;
    }
    c.db().tidy(key);
    c.out.count(removed);
}

// As list_fields. False, with nothing done, unless the hash is a flat record of plain registers.
bool list_flat_fields(redis_call& c, bool names, bool values) {
    const state_view& now = c.db().state();
    const map_view hash(now.objects.flat_map_of(c.key(1)));
    if (!hash || now.conflicts.rules().has_bounds()) return false;
    std::vector<std::pair<stamped_dot, field_view>> all;
    bool is_plain = true;
    hash.for_each([&](const field_view& one) {
        is_plain = is_plain && one.is_flat_write() && one.type() == type_id{};
        if (is_plain) all.emplace_back(one.flat_write(), one);
    });
    if (!is_plain) return false;
    c.reads(all.size());
    std::ranges::stable_sort(all, {}, [](const auto& one) { // as redis_elements::order_as_redis
        return std::pair(one.first.stamp, one.first.at.counter);
    });
    names&& values ? c.out.map(all.size()) : c.out.array(all.size());
    std::string store;
    for (const auto& [write, field] : all) {
        if (names) answer_name(c.out, value::lent(value_kind::text, as_bytes(field.name())));
        if (values) c.out.bulk(bytes_of(field.written(), store));
    }
    return true;
}

template <bool Names, bool Values>
void list_fields(redis_call& c) {
    if (list_flat_fields(c, Names, Values)) return;
    const child_entry* hash = c.db().find_as(c.key(1), redis_type::hash);
    redis_elements fields(hash, &c.db().state().conflicts);
    c.reads(fields.size());
    std::vector<redis_element> all = fields.all(c);
    (Names && Values) ? c.out.map(all.size()) : c.out.array(all.size());
    for (const redis_element& one : all) {
        if (Names) answer_name(c.out, one.name);
        if (Values) answer_field(c, *hash, *one.entry);
    }
}

void add_to_field(redis_call& c) {
    std::int64_t by = c.integer(3);
    found_field now(c.db(), c.key(1), c.field(2), true);
    add_integer(c, {c.key(1), c.field(2)}, now.there, now.content, by,
                "hash value is not an integer");
}

void add_fraction_to_field(redis_call& c) {
    auto by = long_real_in(c.args[3]);
    if (!by) refuse("value is not a valid float");
    if (std::isinf(*by)) refuse("value is NaN or Infinity");
    found_field now(c.db(), c.key(1), c.field(2), true);
    add_real(c, {c.key(1), c.field(2)}, now.there, now.content, *by, "hash value is not a float");
}

using enum redis_command::flag;
constexpr std::array hash_table = std::to_array<redis_command>({
    {"hset", -4, writes | redis_command::one_element,
     [](redis_call& c) { c.out.count(put_fields(c)); }},
    {"hmset", -4, writes,
     [](redis_call& c) {
         (void)put_fields(c);
         c.out.ok();
     }},
    {"hsetnx", 4, writes, put_new_field},
    {"hget", 3, reads,
     [](redis_call& c) { found_field(c.db(), c.key(1), c.field(2)).answer(c.out); }},
    {"hmget", -3, reads, get_fields},
    {"hdel", -3, writes, delete_fields},
    {"hlen", 2, reads, [](redis_call& c) { c.out.count(count_fields(c.db(), c.key(1))); }},
    {"hexists", 3, reads,
     [](redis_call& c) { c.out.truth(field_at(c.db(), c.key(1), c.field(2)) != nullptr); }},
    {"hstrlen", 3, reads,
     [](redis_call& c) { c.out.count(found_field(c.db(), c.key(1), c.field(2)).bytes().size()); }},
    {"hkeys", 2, reads, list_fields<true, false>},
    {"hvals", 2, reads, list_fields<false, true>},
    {"hgetall", 2, reads, list_fields<true, true>},
    {"hincrby", 4, writes, add_to_field},
    {"hincrbyfloat", 4, writes, add_fraction_to_field},
    {"hrandfield", -2, reads,
     [](redis_call& c) { draw_with_values(c, redis_type::hash, "withvalues", answer_field); }},
    {"hscan", -3, reads, [](redis_call& c) { scan_key(c, redis_type::hash, answer_field); }},
});

} // namespace

std::span<const redis_command> hash_commands() { return hash_table; }

} // namespace weft
