#include "find/live_count.hpp"

#include "find/matches.hpp"

namespace weft {

// As in a live result, the state is frozen only if a change matters.
result<std::size_t> live_count::now(replica& of) {
    auto taken = touched_.take(of);
    if (!taken) return fail(taken.error());
    note_touched(*taken);
    if (!reads_all_ && keys_to_read_.empty()) return keys_.size();
    std::optional<frozen_state> state;
    taken = touched_.take(of, &state);
    if (!state) return fail(taken.error());
    note_touched(*taken);
    read(*state);
    WEFT_CHECK(keys_.size() <= state->view().objects.objects());
    return keys_.size();
}

void live_count::note_touched(const touched_keys& keys) {
    reads_all_ = reads_all_ || keys.is_all();
    keys.for_each([this](std::string_view key, bool matters) {
        if (matters && !reads_all_) keys_to_read_.emplace_back(key);
    });
}

void live_count::read(const frozen_state& state) {
    const std::vector<std::string> keys = std::exchange(keys_to_read_, {});
    if (std::exchange(reads_all_, true)) { // stays set if a function of the application throws
        keys_.clear();
        matches::each_key(state, asked_,
                          [this](std::string_view key) { keys_.emplace_hint(keys_.end(), key); });
    }
    for (const std::string& key : keys) {
        keys_.erase(key);
        if (const auto one = state.find_map(key); one && asked_.test.surely_holds(*one))
            keys_.insert(key);
    }
    reads_all_ = false;
}

} // namespace weft
