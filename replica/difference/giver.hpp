#pragma once
#include "replica/difference/lookup_table.hpp"
#include "replica/difference/sliced_work.hpp"
#include "replica/state/state_image.hpp"

// The two sides of a difference are pure: questions and answers are bytes. docs/internals/protocol.md,
// "Differences".
namespace weft {

// The first byte of each question but the first, which is the taker's version vector.
enum class difference_question : std::uint8_t { table, entries, rest };
// The first byte of each block of an answer.
enum class difference_block : std::uint8_t { header, entries, table };

// Answers questions about a frozen state. The first answer has the *new* entries, those with a dot that the
// taker has not seen, and a small table of the *old* ones. Later answers have a larger table, or old entries.
//
//   cost    one pass over the state for each answer; memory of the answer
class difference_giver : public sliced_work {
public:
    // Begins the first answer. All answers together may have `bytes_max`.
    difference_giver(state_image frozen, version_vector taker_has, std::uint64_t salt,
                     std::size_t bytes_max);

    // Begins the next answer. bad_message for what no taker asks.
    [[nodiscard]] result<void> ask(byte_view question);
    // These three hold once it is not busy.
    [[nodiscard]] bool is_too_large() const { return is_too_large_; }
    [[nodiscard]] bool is_mostly_new() const { return new_bytes_ > old_bytes_; }
    [[nodiscard]] const shared_bytes& answer() const { return answer_; }

    void allow(std::size_t bytes_max) { bytes_max_ = bytes_max; }
    [[nodiscard]] const image_header& header() const { return frozen_.header; }

private:
    void add_entry(const state_entry& one);
    void add_block(difference_block kind, byte_view content);
    void end_entries();
    void end_answer(bool with_table);

    state_image frozen_;
    version_vector taker_has_;
    std::uint64_t salt_;
    std::size_t bytes_max_;

    std::uint64_t new_bytes_ = 0; // of the contents of entries, like the next
    std::uint64_t old_bytes_ = 0;
    std::size_t packed_bytes_ = 0; // of all answers, like the next
    std::size_t raw_bytes_ = 0;
    bool is_too_large_ = false;

    lookup_table table_{0};
    byte_writer scratch_;
    byte_writer entries_;           // of the next block
    std::vector<std::string> path_; // of the last of these
    byte_writer blocks_;
    shared_bytes answer_;
};

} // namespace weft
