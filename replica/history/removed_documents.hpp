#pragma once
#include "base/codec.hpp"
#include "clock/version_vector.hpp"
#include "replica/step/step_context.hpp"

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>

namespace weft {

// Tells people which edits a removed document has taken along, and how to get them back. For that it keeps,
// for the documents that were removed last, a moment that has all known writes and not the remove.
class removed_documents {
public:
    // `before` is the state just before the remove. It replaces what was known of that key.
    void note_remove(std::string_view key, version_vector before);
    // The document was moved away, so the state before its next remove has only a fragment of it.
    void note_moved(std::string_view key) { entry(key).is_moved = true; }
    // `moment` is a state that had the write. An empty `writer` only makes the moment later.
    void note_write(std::string_view key, const std::string& writer, const version_vector& moment);

    // Reports what is new, but not more often than every few seconds, unless it is the last chance.
    void report(step_context& step, const std::string& area, bool is_last = false);
    [[nodiscard]] instant due() const { return unreported_.empty() ? instant::never() : next_; }

    // A checkpoint keeps what a replay of the log before it would have noted.
    void save(byte_writer& out) const;
    void load(byte_reader& in);

private:
    struct document {
        version_vector moment;
        bool has_remove = false; // the moment has all that the remove has seen
        bool is_moved = false;
        std::optional<version_vector> fragment = {}; // the state before the remove of a moved one
        std::set<std::string> writers = {};
        std::uint64_t used = 0;
    };
    document& entry(std::string_view key);

    std::map<std::string, document, std::less<>> all_;
    std::set<std::string, std::less<>> unreported_;
    std::uint64_t uses_ = 0;
    instant next_;
};

} // namespace weft
