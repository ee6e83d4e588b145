#include "server/redis/server_messages.hpp"

#include "base/codec.hpp"
#include "base/limits.hpp"
#include "server/redis/arguments.hpp"
#include "server/redis/bounds.hpp"

namespace weft {
namespace {

// An escape makes three bytes of one.
constexpr std::size_t note_bytes_max = limits::published_bytes_max / 3 - 64;
constexpr std::chrono::seconds server_silence_max{3 * redis_bounds::access_token_check_s + 1};

enum note_kind : std::uint8_t { part_note = 1, changed_note, all_note, repeat_note, question_note };

byte_writer begin_note(note_kind kind, std::uint64_t number) {
    byte_writer out;
    out.u8(kind);
    out.varint(number);
    return out;
}

std::string end_note(const byte_writer& note) {
    std::string store;
    return std::string(escaped(as_text(note.view()), store));
}

void write_sized(byte_writer& out, std::string_view raw) {
    out.varint(raw.size());
    out.raw(as_bytes(raw));
}

std::string_view read_sized(byte_reader& in) { return as_text(in.raw(in.varint())); }

} // namespace

std::vector<std::string> message_parts::split(std::string_view channel, std::string_view text) {
    byte_writer whole;
    write_sized(whole, channel);
    write_sized(whole, text);
    std::vector<std::string> out;
    for (std::string_view rest = as_text(whole.view()); !rest.empty();) {
        std::string_view piece = rest.substr(0, note_bytes_max);
        rest.remove_prefix(piece.size());
        byte_writer note = begin_note(part_note, out.size());
        note.u8(rest.empty() ? 1 : 0);
        write_sized(note, piece);
        out.push_back(end_note(note));
    }
    return out;
}

std::optional<message_parts::message> message_parts::take(const std::string& member,
                                                          std::string_view part,
                                                          const std::function<void()>& on_loss) {
    std::string store;
    byte_reader in(as_bytes(unescaped(part, store)));
    if (in.u8() != part_note) return std::nullopt;
    std::uint64_t number = in.varint();
    bool is_last = in.u8() != 0;
    begun& so_far = begun_[member];
    if (number != so_far.parts) on_loss();
    if (number == 0) so_far = {};
    bool follows = number == so_far.parts++;
    so_far.content += read_sized(in);
    if (follows && !is_last && so_far.content.size() < 2 * redis_bounds::message_bytes_max)
        return std::nullopt;
    std::string content = std::move(begun_.extract(member).mapped().content);
    byte_reader whole(as_bytes(content));
    message out{std::string(read_sized(whole)), std::string(read_sized(whole))};
    return follows && whole.good() && whole.at_end() ? std::optional(std::move(out)) : std::nullopt;
}

std::vector<std::string> subscriber_counts::announce(const counts& changed, bool are_all) {
    std::vector<std::string> out;
    byte_writer note = begin_note(are_all ? all_note : changed_note, ++number_);
    for (const auto& [channel, count] : changed) {
        if (note.size() + channel.size() > note_bytes_max) {
            out.push_back(end_note(note));
            note = begin_note(changed_note, ++number_);
        }
        write_sized(note, channel);
        note.varint(count);
    }
    out.push_back(end_note(note));
    return out;
}

std::string subscriber_counts::repeat() const { return end_note(begin_note(repeat_note, number_)); }

std::string subscriber_counts::question_for(std::string_view member) {
    byte_writer note = begin_note(question_note, 0);
    write_sized(note, member);
    return end_note(note);
}

subscriber_counts::answer subscriber_counts::take(const std::string& member, std::string_view note,
                                                  std::string_view own_name,
                                                  clock::time_point now) {
    std::string store;
    byte_reader in(as_bytes(unescaped(note, store)));
    std::uint8_t kind = in.u8();
    std::uint64_t number = in.varint();
    if (kind == question_note) {
        std::string_view asked = read_sized(in);
        if (asked.empty()) others_.erase(member); // it has started
        return asked.empty() || asked == own_name ? answer::announce_all : answer::none;
    }
    if (kind != changed_note && kind != all_note && kind != repeat_note) return answer::none;
    peer_server& from = others_[member];
    from.heard = now;
    if (kind == repeat_note) return number == from.number ? answer::none : answer::ask_it;
    if (kind == all_note) from.channels.clear();
    bool follows = kind == all_note || number == from.number + 1;
    if (follows) from.number = number;
    while (in.good() && !in.at_end()) {
        std::string channel(read_sized(in));
        std::size_t count = in.varint();
        count == 0 ? (void)from.channels.erase(channel) : (void)(from.channels[channel] = count);
    }
    return answer::none; // if it does not follow, the next repeat shows that
}

void subscriber_counts::forget_silent(clock::time_point now) {
    std::erase_if(others_,
                  [&](const auto& one) { return now - one.second.heard > server_silence_max; });
}

std::size_t subscriber_counts::of(std::string_view channel) const {
    std::size_t out = 0;
    for (const auto& [member, one] : others_) {
        if (auto found = one.channels.find(channel); found != one.channels.end())
            out += found->second;
    }
    return out;
}

void subscriber_counts::each_channel(const std::function<void(const std::string&)>& visit) const {
    for (const auto& [member, one] : others_) {
        for (const auto& [channel, count] : one.channels) visit(channel);
    }
}

} // namespace weft
