#include "server/redis/call.hpp"

#include "base/limits.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <unordered_map>

namespace weft {
namespace {

constexpr std::size_t command_name_bytes_max = 24;

void check_name_size(std::string_view raw, std::string_view name, std::size_t most,
                     const char* what) {
    if (name.size() <= most) return;
    refuse(std::string(what) + " has " + std::to_string(raw.size()) + " bytes" +
           (name.size() == raw.size() ? ""
                                      : ", " + std::to_string(name.size()) +
                                            " once those that are not UTF-8 are escaped") +
           "; weft takes up to " + std::to_string(most));
}

std::string_view kept_name(redis_call& c, std::string_view raw) {
    std::string store;
    std::string_view name = escaped_name(raw, store);
    return store.empty() ? name : c.escapes.emplace_front(std::move(store));
}

} // namespace

const std::vector<const redis_command*>& all_redis_commands() {
    static const auto& all = *new auto([] {
        std::vector<const redis_command*> out;
        for (auto group : {connection_commands(), server_commands(), key_commands(),
                           string_commands(), hash_commands(), set_commands(),
                           sorted_set_commands(), score_range_commands(), message_commands()}) {
            for (const redis_command& one : group) out.push_back(&one);
        }
        return out;
    }());
    return all;
}

const redis_command* find_redis_command(std::string_view name) {
    using name_hash = decltype([](std::string_view of) noexcept { return hash_of(of); });
    static const auto& by_name = *new auto([] {
        std::unordered_map<std::string_view, const redis_command*, name_hash> out;
        for (const redis_command* one : all_redis_commands()) out[one->name] = one;
        return out;
    }());
    std::array<char, command_name_bytes_max> lower{};
    if (name.size() > lower.size()) return nullptr;
    std::ranges::transform(name, lower.begin(), [](char c) { return small_letter(c); });
    auto found = by_name.find({lower.data(), name.size()});
    return found == by_name.end() ? nullptr : found->second;
}

// ---- refusals

void refuse(std::string_view why) { throw redis_error{"ERR " + std::string(why)}; }
void refuse_syntax() { refuse("syntax error"); }

std::string wrong_count_of(std::string_view name) {
    return "wrong number of arguments for '" + std::string(name) + "' command";
}

void redis_call::refuse_count() const { refuse(wrong_count_of(command.name)); }

void redis_call::refuse_time() const {
    refuse("invalid expire time in '" + std::string(command.name) + "' command");
}

void redis_call::refuse_subcommand() const {
    if (is(1, "help")) refuse("docs/redis.md of weft lists the subcommands that there are");
    std::string upper(command.name);
    for (char& c : upper) c = static_cast<char>(c - 'a' + 'A');
    refuse("unknown subcommand '" + std::string(args[1].substr(0, 128)) + "'. Try " + upper +
           " HELP.");
}

bool redis_call::is_subcommand(std::string_view lower, std::size_t least, std::size_t most) const {
    if (!is(1, lower)) return false;
    if (size() - 2 >= least && size() - 2 <= most) return true;
    refuse(wrong_count_of(std::string(command.name) + "|" + std::string(lower)));
}

// ---- bounds

void redis_call::reads_many(std::size_t elements) const {
    if (may_move_aside) throw too_much_at_once{};
    std::size_t most = command.is(redis_command::writes) ? redis_bounds::elements_in_write_max
                                                         : redis_bounds::elements_max;
    if (elements <= most) return;
    refuse("this command would look at more than " + std::to_string(most) +
           " elements; name fewer keys");
}

void redis_call::gathers(std::size_t size) {
    constexpr std::size_t beside_element = 64;
    gathered_bytes += size + beside_element;
    if (may_move_aside && gathered_bytes > redis_bounds::read_bytes_at_once)
        throw too_much_at_once{};
    if (gathered_bytes <= redis_bounds::gathered_bytes_max()) return;
    refuse("this command needs more than " +
           std::to_string(redis_bounds::gathered_bytes_max() >> 20U) +
           " MiB for its elements; ask for fewer, or scan");
}

void redis_call::writes(std::size_t elements) const {
    if (!command.is(redis_command::writes) || elements <= limits::change_operations_max) return;
    refuse("over_limit: one command writes at most " +
           std::to_string(limits::change_operations_max) + " elements");
}

// ---- arguments

std::string_view redis_call::key(std::size_t at) {
    std::string_view name = kept_name(*this, args[at]);
    check_name_size(args[at], name, limits::key_bytes_max, "the key");
    if (name.starts_with(client.prefix)) return name;
    throw redis_error{
        "NOPERM this user has no permissions to access one of the keys used as arguments"};
}

std::vector<std::string_view> redis_call::keys(std::size_t first, std::size_t end,
                                               std::size_t step) {
    reads((end - first) / step);
    std::vector<std::string_view> all;
    for (std::size_t at = first; at < end; at += step) all.push_back(key(at));
    return all;
}

std::string_view redis_call::field(std::size_t at) {
    std::string_view name = kept_name(*this, args[at]);
    check_name_size(args[at], name, limits::field_bytes_max, "the field");
    return name;
}

std::string_view redis_call::member(std::size_t at) {
    std::string store;
    std::string_view name = escaped(args[at], store);
    check_name_size(args[at], name, limits::field_bytes_max - member_mark.size(), "the member");
    return escapes.emplace_front(member_name(name));
}

value redis_call::content(std::size_t at) const {
    check_value_size(args[at].size());
    return value_for(args[at]);
}

std::int64_t redis_call::integer(std::size_t at) const {
    return integer(at, INT64_MIN, "value is not an integer or out of range");
}

std::int64_t redis_call::integer(std::size_t at, std::int64_t least, std::string_view why) const {
    auto number = integer_in(args[at]);
    if (!number || *number < least) refuse(why);
    return *number;
}

double redis_call::real(std::size_t at) const {
    auto number = real_in(args[at]);
    if (!number) refuse("value is not a valid float");
    return *number;
}

int redis_call::database(std::size_t at) const {
    std::int64_t number = integer(at);
    if (number < INT32_MIN || number > INT32_MAX)
        refuse("value is out of range, value must between -2147483648 and 2147483647");
    if (number < 0 || number >= redis_bounds::databases) refuse("DB index is out of range");
    return static_cast<int>(number);
}

std::string_view redis_call::pattern(std::size_t at) const {
    constexpr std::size_t quick_bytes_max = 64; // a match costs the product of both lengths
    check_name_size(args[at], args[at], redis_bounds::pattern_bytes_max, "the pattern");
    if (may_move_aside && args[at].size() > quick_bytes_max) throw too_much_at_once{};
    return args[at];
}

std::int64_t redis_call::moment(std::size_t at, std::int64_t unit_ms, bool from_now) const {
    std::int64_t ms = 0;
    if (__builtin_mul_overflow(integer(at), unit_ms, &ms) ||
        __builtin_add_overflow(ms, from_now ? db().latest_now_ms() : 0, &ms))
        refuse_time();
    return std::min(ms, never_ms - 1);
}

// ---- numbers

void add_integer(redis_call& c, redis_path where, const child_entry* there, const value* now,
                 std::int64_t by, std::string_view if_no_number) {
    std::string store;
    std::optional<std::int64_t> has = now == nullptr ? 0 : now->as_int();
    if (!has) has = integer_in(bytes_of(*now, store));
    if (!has) refuse(if_no_number);
    std::int64_t sum = 0;
    if (__builtin_add_overflow(*has, by, &sum)) refuse("increment or decrement would overflow");
    c.db().add(where, there, *has, by);
    c.out.integer(sum);
}

// Redis adds as long double and prints 17 decimals, so that 0.1 and 0.2 give 0.3. The width of long double
// depends on the processor. Members agree all the same, because only doubles and integers are replicated.
void add_real(redis_call& c, redis_path where, const child_entry* there, const value* now,
              long double by, std::string_view if_no_number) {
    std::string store;
    std::optional<long double> has = now == nullptr ? 0 : long_real_in(bytes_of(*now, store));
    if (!has) refuse(if_no_number);
    if (!std::isfinite(static_cast<double>(*has + by)))
        refuse("increment would produce NaN or Infinity");
    auto is_whole = [](long double number) {
        return std::abs(number) < 0x1p62L && std::trunc(number) == number;
    };
    if (is_whole(*has) && is_whole(by)) {
        c.db().add(where, there, static_cast<std::int64_t>(*has), static_cast<std::int64_t>(by));
        return c.out.bulk(std::to_string(static_cast<std::int64_t>(*has + by)));
    }
    double sum = real_in(fmt::format("{:.17f}", *has + by)).value_or(0);
    c.db().raise(where, there, static_cast<double>(*has), sum);
    c.out.bulk(bytes_of(sum, store));
}

} // namespace weft
