// The commands of Redis for channels.
#include "server/redis/call.hpp"
#include "server/redis/hub.hpp"

namespace weft {
namespace {

void confirm_subscription(redis_call& c, const std::optional<std::string_view>& name) {
    c.out.push(3);
    c.out.bulk(c.command.name);
    c.out.bulk_or_null(name);
    c.out.count(c.client.subscriptions());
}

template <bool IsPattern>
void subscribe_to(redis_call& c) {
    c.hub.check_failure();
    if (c.client.subscriptions() + c.size() - 1 > redis_bounds::subscriptions_max)
        refuse("a client has at most " + std::to_string(redis_bounds::subscriptions_max) +
               " subscriptions");
    for (std::size_t at = 1; at < c.size(); ++at) (void)c.pattern(at);
    for (std::string_view name : c.args.subspan(1)) {
        c.hub.channels.subscribe(c.client, name, IsPattern);
        c.hub.note_subscription(name);
        confirm_subscription(c, name);
    }
}

template <bool IsPattern>
void unsubscribe_from(redis_call& c) {
    std::vector<std::string> names(c.args.begin() + 1, c.args.end());
    const auto& all = IsPattern ? c.client.patterns : c.client.channels;
    if (names.empty()) names.assign(all.begin(), all.end());
    if (names.empty()) confirm_subscription(c, std::nullopt);
    for (const std::string& name : names) {
        c.hub.channels.unsubscribe(c.client, name, IsPattern);
        confirm_subscription(c, name);
    }
}

void publish_message(redis_call& c) {
    if (c.client.role == access_role::read)
        throw redis_error{"NOPERM this user has no permissions to run the 'publish' command"};
    std::size_t reached = c.hub.channels.check(c.args[1], c.args[2]);
    if (c.hub.in_transaction) {
        c.hub.publish_later(c.args[1], c.args[2]);
    } else if (c.hub.channels.is_held_up()) {
        throw not_just_now{};
    } else if (auto sent = c.hub.publish(c.args[1], c.args[2]); !sent) {
        refuse(to_string(sent.error()));
    }
    c.out.count(reached);
}

void describe_channels(redis_call& c) {
    const redis_channels::subscribers& named = c.hub.channels.of(false);
    if (c.is_subcommand("numpat", 0, 0)) return c.out.count(c.hub.channels.of(true).size());
    if (c.is_subcommand("numsub", 0, SIZE_MAX)) {
        c.out.array(2 * (c.size() - 2));
        for (std::string_view name : c.args.subspan(2)) {
            auto found = named.find(name);
            c.out.bulk(name);
            c.out.count((found == named.end() ? 0 : found->second.size()) +
                        c.hub.channels.elsewhere().of(name));
        }
        return;
    }
    if (!c.is_subcommand("channels", 0, 1)) c.refuse_subcommand();
    std::set<std::string_view> names;
    auto take = [&](const std::string& name) {
        if (c.size() == 2 || matches_pattern(c.pattern(2), name)) names.insert(name);
    };
    for (const auto& [name, all] : named) take(name);
    c.hub.channels.elsewhere().each_channel(take);
    c.out.array(names.size());
    for (std::string_view name : names) c.out.bulk(name);
}

using enum redis_command::flag;
constexpr std::array message_table = std::to_array<redis_command>({
    {"subscribe", -2, whole_node | while_subscribed, subscribe_to<false>, 0, 0, 0},
    {"psubscribe", -2, whole_node | while_subscribed, subscribe_to<true>, 0, 0, 0},
    {"unsubscribe", -1, while_subscribed, unsubscribe_from<false>, 0, 0, 0},
    {"punsubscribe", -1, while_subscribed, unsubscribe_from<true>, 0, 0, 0},
    {"publish", 3, whole_node, publish_message, 0, 0, 0},
    {"pubsub", -2, whole_node, describe_channels, 0, 0, 0},
});

} // namespace

std::span<const redis_command> message_commands() { return message_table; }

} // namespace weft
