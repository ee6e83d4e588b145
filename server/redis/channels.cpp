#include "server/redis/channels.hpp"

#include "base/limits.hpp"
#include "server/redis/arguments.hpp"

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

void send_message_to(redis_client& subscriber, const std::string* pattern, std::string_view channel,
                     std::string_view text) {
    if (subscriber.leaves) return;
    redis_reply_writer& out = subscriber.out;
    if (out.bytes.size() > redis_bounds::unread_messages_bytes_max) {
        subscriber.leaves = true;
    } else {
        out.push(pattern == nullptr ? 3 : 4);
        out.bulk(pattern == nullptr ? "message" : "pmessage");
        if (pattern != nullptr) out.bulk(*pattern);
        out.bulk(channel);
        out.bulk(text);
    }
    subscriber.wake();
}

} // namespace

redis_channels::redis_channels(replica& node, redis_post post, redis_post later)
    : node_(node), post_(std::move(post)), later_(std::move(later)),
      messages_(node.on_message("*", [this](const message_event& one) { take(one); }).value()) {
    post_([this] { send_notes({subscriber_counts::question_for({})}); });
}

void redis_channels::leave() {
    for (const std::string& note : elsewhere_.announce({}, true))
        (void)node_.publish(redis_server_topic, note);
}

// ---- subscribers

void redis_channels::tick() {
    elsewhere_.forget_silent(subscriber_counts::clock::now());
    if (!channels_.empty() && unsent_.empty()) send_notes({elsewhere_.repeat()});
}

// The other servers are notified once the commands that came together have run.
void redis_channels::note_count(std::string_view channel) {
    if (unannounced_.empty())
        post_([this] { send_notes(elsewhere_.announce(std::exchange(unannounced_, {}), false)); });
    auto named = channels_.find(channel);
    unannounced_[std::string(channel)] = named == channels_.end() ? 0 : named->second.size();
}

void redis_channels::take_note(const std::string& member, const std::string& note) {
    if (auto whole = parts_.take(member, note, [this] { close_subscribers_soon({}); }))
        return deliver(whole->channel, whole->text);
    auto next = elsewhere_.take(member, note, node_.name(), subscriber_counts::clock::now());
    if (next == subscriber_counts::answer::ask_it)
        send_notes({subscriber_counts::question_for(member)});
    if (next != subscriber_counts::answer::announce_all || channels_.empty()) return;
    subscriber_counts::counts all;
    for (const auto& [channel, clients] : channels_) all[channel] = clients.size();
    send_notes(elsewhere_.announce(all, true));
}

void redis_channels::subscribe(redis_client& client, std::string_view name, bool is_pattern) {
    (is_pattern ? client.patterns : client.channels).emplace(name);
    (is_pattern ? patterns_ : channels_)[std::string(name)].insert(&client);
    if (!is_pattern) note_count(name);
    update_has_subscribers();
}

void redis_channels::unsubscribe(redis_client& client, const std::string& name, bool is_pattern) {
    if ((is_pattern ? client.patterns : client.channels).erase(name) == 0) return;
    subscribers& all = is_pattern ? patterns_ : channels_;
    all[name].erase(&client);
    if (all[name].empty()) all.erase(name);
    if (!is_pattern) note_count(name);
    update_has_subscribers();
}

void redis_channels::unsubscribe_all(redis_client& client) {
    for (const std::string& name : std::set(client.channels)) unsubscribe(client, name, false);
    for (const std::string& name : std::set(client.patterns)) unsubscribe(client, name, true);
}

// ---- sending

std::size_t redis_channels::check(std::string_view channel, std::string_view text) const {
    if (topic_of(channel).size() > limits::presence_name_bytes_max ||
        text.size() > redis_bounds::message_bytes_max) {
        throw redis_error{
            "ERR weft takes channels of up to " + std::to_string(limits::presence_name_bytes_max) +
            " bytes, and messages of up to " + std::to_string(redis_bounds::message_bytes_max)};
    }
    auto named = channels_.find(channel);
    std::size_t out = named == channels_.end() ? 0 : named->second.size();
    for (const auto& [pattern, all] : patterns_)
        out += matches_pattern(pattern, channel) ? all.size() : 0;
    return out;
}

// This server's subscribers get the message at once, so that it keeps its place among their commands.
result<void> redis_channels::publish(std::string_view channel, std::string_view text,
                                     std::span<const replica* const> written) {
    std::string store;
    std::string_view content = escaped(text, store);
    if (content.size() <= limits::published_bytes_max) {
        if (auto sent = send({topic_of(channel), std::string(content)}, written); !sent)
            return sent;
    } else {
        for (std::string& part : message_parts::split(channel, text)) {
            auto sent = send({std::string(redis_server_topic), std::move(part)}, written);
            if (!sent) return sent;
        }
    }
    deliver(channel, text);
    return {};
}

result<void> redis_channels::send(outgoing what, std::span<const replica* const> written) {
    if (unsent_.empty()) {
        auto sent = send_now(what, written);
        if (sent || sent.error().code != errc::over_budget) return sent;
        later_([this] { send_unsent(); });
    }
    for (const replica* one : written) what.written.insert(one->area_name());
    unsent_.push_back(std::move(what));
    return {};
}

result<void> redis_channels::send_now(const outgoing& what,
                                      std::span<const replica* const> written) {
    std::lock_guard hold(own_mutex_);
    auto sent = node_.publish(what.topic, what.text, written);
    if (sent && what.topic != redis_server_topic)
        own_messages_.insert(hash_of_message(what.topic, what.text));
    return sent;
}

void redis_channels::send_unsent() {
    for (; !unsent_.empty(); unsent_.pop_front()) {
        std::vector<std::shared_ptr<replica>> areas;
        std::vector<const replica*> written;
        for (const std::string& name : unsent_.front().written) {
            if (auto open = node_.open_area(name))
                written.push_back(areas.emplace_back(*open).get());
        }
        auto sent = send_now(unsent_.front(), written);
        if (!sent && sent.error().code == errc::over_budget)
            return later_([this] { send_unsent(); });
    }
}

void redis_channels::send_notes(std::vector<std::string> all) {
    for (std::string& one : all) (void)send({std::string(redis_server_topic), std::move(one)});
}

// ---- receiving

void redis_channels::take(const message_event& message) {
    if (message.missed > 0) close_subscribers_soon({});
    if (message.topic == redis_server_topic) {
        if (message.local) return;
        return post_counted(
            message.text.size(),
            [this, member = message.member, note = message.text] { take_note(member, note); });
    }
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
        for (redis_client* subscriber : named->second)
            send_message_to(*subscriber, nullptr, channel, text);
    }
    for (const auto& [pattern, all] : patterns_) {
        if (!matches_pattern(pattern, channel)) continue;
        for (redis_client* subscriber : all) send_message_to(*subscriber, &pattern, channel, text);
    }
}

void redis_channels::deliver_soon(std::string channel, std::string text) {
    if (!has_subscribers_) return;
    std::size_t size = channel.size() + text.size();
    post_counted(size, [this, channel = std::move(channel), text = std::move(text)] {
        deliver(channel, text);
    });
}

void redis_channels::post_counted(std::size_t size, std::function<void()> what) {
    constexpr std::size_t beside_text = 160;
    if (posted_bytes_ > redis_bounds::unread_messages_bytes_max) return close_subscribers_soon({});
    posted_bytes_ += size + beside_text;
    post_([this, size, what = std::move(what)] {
        posted_bytes_ -= size + beside_text;
        what();
    });
}

void redis_channels::close_subscribers_soon(std::string beginning) {
    if (!has_subscribers_ || (beginning.empty() && closes_all_soon_.exchange(true))) return;
    post_([this, beginning = std::move(beginning)] {
        if (beginning.empty()) closes_all_soon_ = false;
        for (bool are_patterns : {false, true}) {
            for (const auto& [name, clients] : of(are_patterns)) {
                std::string_view known = are_patterns ? beginning_of_pattern(name) : name;
                if (!known.starts_with(beginning) &&
                    !(are_patterns && beginning.starts_with(known)))
                    continue;
                for (redis_client* one : clients) {
                    one->leaves = true;
                    one->wake();
                }
            }
        }
    });
}

} // namespace weft
