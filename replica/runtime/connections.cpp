#include "replica/runtime/connections.hpp"

#include "base/limits.hpp"
#include "replica/core.hpp"

#include <algorithm>
#include <utility>

namespace weft {
namespace {

constexpr std::int64_t count_links_ms = 1'000; // how often links are asked what they have taken

} // namespace

session_id connections::add(std::unique_ptr<link> fresh) {
    session_id id{next_session_++};
    links_[id] = std::move(fresh);
    return id;
}

void connections::start(session_id id) {
    auto found = links_.find(id);
    if (found == links_.end()) return;
    // Links may tell something after their owner is gone.
    auto while_owned = [owner = listener_.owner](auto then) {
        return [owner, then](auto&&... what) {
            if (auto alive = owner.lock()) then(std::forward<decltype(what)>(what)...);
        };
    };
    found->second->start({
        .on_frame = while_owned([this, id](bytes body) { on_frame(id, std::move(body)); }),
        .on_drained = while_owned([this, id] {
            if (!links_.contains(id)) return;
            drained_.insert(id);
            listener_.drained();
        }),
        .on_closed = while_owned([this, id](const error& why) {
            if (links_.erase(id) > 0) listener_.happened(link_down{id, why});
        }),
        .on_progress = while_owned([this, id] { heard_.insert(id); }),
    });
}

void connections::on_frame(session_id id, bytes body) {
    auto found = links_.find(id);
    if (found == links_.end()) return;
    std::size_t size = body.size() + limits::frame_header_bytes;
    auto decoded = decode_message(shared_bytes(std::move(body)));
    if (decoded) return listener_.happened(received{id, std::move(*decoded), size});
    const error& why = decoded.error();
    found->second->send(encode_message(notice_message{why.code, why.detail, true}));
    found->second->close();
    links_.erase(found);
    listener_.happened(link_down{id, why});
}

void connections::send(session_id id, const message& what) {
    auto found = links_.find(id);
    if (found == links_.end()) return;
    constexpr std::size_t large_bytes = 16U << 10U; // below it, a copy costs less than parts
    const auto* runs = std::get_if<runs_message>(&what);
    std::size_t run_bytes = 0;
    for (std::size_t i = 0; runs != nullptr && i < runs->runs.size(); ++i)
        run_bytes += runs->runs[i].view.size();
    std::vector<shared_bytes> parts;
    bytes whole;
    if (run_bytes >= large_bytes) {
        parts = encode_in_parts(*runs);
    } else {
        whole = encode_message(what);
    }
    sent& counted = sent_[id];
    counted.bytes += whole.size() + limits::frame_header_bytes;
    for (const shared_bytes& part : parts) counted.bytes += part.view.size();
    counted.owed = counted.owed || std::holds_alternative<runs_message>(what) ||
                   std::holds_alternative<state_chunk>(what);
    std::size_t before = found->second->queued_bytes();
    if (parts.empty()) {
        found->second->send(std::move(whole));
    } else {
        found->second->send_parts(std::move(parts));
    }
    queued_since_check_ += std::max(found->second->queued_bytes(), before) - before;
    if (queued_since_check_ >= limits::batch_bytes_target) check_queues();
}

// Runs are sent only within the budget for buffers. Answers are not limited so: a peer that asks and never
// reads could fill the memory. Over the budget, the link with the longest queue is closed.
void connections::check_queues() {
    queued_since_check_ = 0;
    std::size_t most = limits::buffer_share(buffer_bytes_max_) + limits::frame_bytes_max;
    std::size_t queued = 0;
    for (const auto& [id, wire] : links_) queued += wire->queued_bytes();
    while (queued > most) {
        auto longest =
            std::max_element(links_.begin(), links_.end(), [](const auto& a, const auto& b) {
                return a.second->queued_bytes() < b.second->queued_bytes();
            });
        session_id id = longest->first;
        error why{errc::over_limit, longest->second->peer() +
                                        ": the peer does not read, and what waits for all is over "
                                        "the budget for buffers"};
        queued -= longest->second->queued_bytes();
        close(id, notice_message{why.code, why.detail, true});
        listener_.happened(link_down{id, why});
    }
}

void connections::close(session_id id, const std::optional<notice_message>& instead) {
    auto found = links_.find(id);
    if (found == links_.end()) return;
    if (instead) {
        found->second->close_with(encode_message(*instead));
    } else {
        found->second->close();
    }
    links_.erase(found);
}

void connections::report_to(core& decisions, instant now) {
    for (const auto& [id, what] : sent_)
        decisions.links.sessions.count_sent(id, what.bytes, what.owed, now);
    sent_.clear();
    if (now >= next_count_) {
        next_count_ = now.after_ms(count_links_ms);
        for (const auto& [id, wire] : links_)
            decisions.links.sessions.count_taken(id, wire->taken_bytes(), now);
    }
    for (session_id id : std::exchange(heard_, {})) decisions.links.sessions.count_heard(id, now);
    for (session_id id : std::exchange(drained_, {}))
        decisions.links.sessions.count_drained(id, now);
}

} // namespace weft
