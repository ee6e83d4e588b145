#pragma once
#include "replica/attachments/part_link.hpp"
#include "replica/state/limits.hpp"

#include <map>
#include <utility>

namespace weft {

// Asks peers for the last byte of parts, or for a proof, to see that they still have the files that their
// notes promise.
class part_roll_call {
public:
    part_roll_call() = default;
    explicit part_roll_call(part_frame::step question) : question_(question) {}

    void add(part_id part, part_link_id at) { unasked_.emplace(std::move(part), at); }
    // Sends some requests.
    void ask(const part_links& links) {
        while (!unasked_.empty() && asked_.size() < limits::parts_asked_max) {
            const auto& [part, at] = *asked_.insert(unasked_.extract(unasked_.begin())).position;
            if (auto link = links.find(at); link != links.end())
                link->second.send({question_, part, part.size - 1}, {});
        }
        for (const auto& [part, at] : asked_) has_failed_ = has_failed_ || !links.contains(at);
    }
    void take(part_link_id from, const part_frame& answer) {
        auto found = asked_.find(answer.part);
        if (found == asked_.end() || found->second != from) return;
        if (answer.what == part_frame::step::lacking) has_failed_ = true;
        if (question_ == part_frame::step::ask
                ? answer.what == part_frame::step::data
                : answer.what == part_frame::step::is_kept &&
                      answer.offset == static_cast<std::uint32_t>(question_))
            asked_.erase(found);
    }

    // A peer lacks a part, or its link has ended.
    [[nodiscard]] bool has_failed() const { return has_failed_; }
    [[nodiscard]] bool is_complete() const { return unasked_.empty() && asked_.empty(); }
    [[nodiscard]] std::size_t parts_left() const { return unasked_.size() + asked_.size(); }

private:
    part_frame::step question_ = part_frame::step::ask;
    std::map<part_id, part_link_id> unasked_;
    std::map<part_id, part_link_id> asked_;
    bool has_failed_ = false;
};

} // namespace weft
