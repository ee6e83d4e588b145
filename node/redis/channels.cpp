#include "node/redis/channels.hpp"

#include "base/limits.hpp"
#include "node/redis/words.hpp"

namespace weft {
namespace {

// A star at the end is escaped, because listeners of weft read it as a wildcard.
std::string topic_of(std::string_view channel) {
    std::string store;
    std::string out(escaped_name(channel, store));
    if (out.ends_with('*'))
        out.replace(out.size() - 1, 1,
                    "\x7F"
                    "2A");
    return out;
}

std::uint64_t hash_of_message(std::string_view topic, std::string_view text) {
    return hash_of(topic) * 31 + hash_of(text);
}

void send_message_to(redis_client& whom, const std::string* pattern, std::string_view channel,
                     std::string_view text) {
    if (whom.leaves) return;
    redis_reply_writer& out = whom.out;
    if (out.bytes.size() > redis_bounds::unread_messages_bytes_max) {
        whom.leaves = true;
    } else {
        out.push(pattern == nullptr ? 3 : 4);
        out.bulk(pattern == nullptr ? "message" : "pmessage");
        if (pattern != nullptr) out.bulk(*pattern);
        out.bulk(channel);
        out.bulk(text);
    }
    whom.wake();
}

} // namespace

redis_channels::redis_channels(replica& node, redis_post post)
    : node_(node), post_(std::move(post)),
      messages_(node.on_message("*", [this](const message_event& one) { take(one); }).value()) {}

void redis_channels::subscribe(redis_client& who, std::string_view name, bool is_pattern) {
    (is_pattern ? who.patterns : who.channels).emplace(name);
    (is_pattern ? patterns_ : channels_)[std::string(name)].insert(&who);
    update_has_subscribers();
}

void redis_channels::unsubscribe(redis_client& who, const std::string& name, bool is_pattern) {
    if ((is_pattern ? who.patterns : who.channels).erase(name) == 0) return;
    subscribers& all = is_pattern ? patterns_ : channels_;
    all[name].erase(&who);
    if (all[name].empty()) all.erase(name);
    update_has_subscribers();
}

void redis_channels::unsubscribe_all(redis_client& who) {
    for (const std::string& name : std::set(who.channels)) unsubscribe(who, name, false);
    for (const std::string& name : std::set(who.patterns)) unsubscribe(who, name, true);
}

std::size_t redis_channels::check(std::string_view channel, std::string_view text) const {
    std::string store;
    if (topic_of(channel).size() > limits::presence_name_bytes_max ||
        escaped(text, store).size() > limits::published_bytes_max) {
        throw redis_error{
            "ERR weft takes channels of up to " + std::to_string(limits::presence_name_bytes_max) +
            " bytes, and messages of up to " + std::to_string(limits::published_bytes_max)};
    }
    auto named = channels_.find(channel);
    std::size_t out = named == channels_.end() ? 0 : named->second.size();
    for (const auto& [pattern, all] : patterns_)
        out += matches_pattern(pattern, channel) ? all.size() : 0;
    return out;
}

// This door's subscribers get the message at once, so that it keeps its place among their commands.
result<void> redis_channels::publish(std::string_view channel, std::string_view text,
                                     std::span<const replica* const> written) {
    std::string store;
    std::string topic = topic_of(channel);
    std::string_view content = escaped(text, store);
    {
        std::lock_guard hold(own_mutex_);
        if (auto sent = node_.publish(topic, content, written); !sent) return sent;
        own_messages_.insert(hash_of_message(topic, content));
    }
    deliver(channel, text);
    return {};
}

void redis_channels::take(const message_event& message) {
    if (message.local || message.missed > 0) {
        std::lock_guard hold(own_mutex_);
        auto own = message.local ? own_messages_.find(hash_of_message(message.topic, message.text))
                                 : own_messages_.end();
        bool is_own = own != own_messages_.end();
        if (is_own) own_messages_.erase(own);
        // It is not known which messages were missed. So the hashes are cleared once there are more of them
        // than messages can be waiting.
        if (message.missed > 0 && own_messages_.size() > limits::messages_waiting_bytes_max / 16)
            own_messages_.clear();
        if (is_own) return;
    }
    std::string store;
    std::string channel(unescaped(message.topic, store));
    deliver_soon(std::move(channel), std::string(unescaped(message.text, store)));
}

void redis_channels::deliver(std::string_view channel, std::string_view text) {
    if (auto named = channels_.find(channel); named != channels_.end()) {
        for (redis_client* whom : named->second) send_message_to(*whom, nullptr, channel, text);
    }
    for (const auto& [pattern, all] : patterns_) {
        if (!matches_pattern(pattern, channel)) continue;
        for (redis_client* whom : all) send_message_to(*whom, &pattern, channel, text);
    }
}

void redis_channels::deliver_soon(std::string channel, std::string text) {
    constexpr std::size_t beside_text = 160;
    std::size_t size = channel.size() + text.size() + beside_text;
    if (!has_subscribers_ || posted_bytes_ > redis_bounds::unread_messages_bytes_max) return;
    posted_bytes_ += size;
    post_([this, size, channel = std::move(channel), text = std::move(text)] {
        posted_bytes_ -= size;
        deliver(channel, text);
    });
}

} // namespace weft
