#pragma once
#include "replica/storage/checkpoint.hpp"

namespace weft {

class core;
class driver;

// Decides when an area writes a checkpoint, and writes it a record at a time. It needs no timer, because a
// core of that size steps each second. Loop thread only.
//
// A state that fits its budget has no blocks. Its checkpoint is of a copy that is packed whole, so it is
// written only in quiet times and at a close.
//
// A checkpoint replaces the old one once its blocks, and the log and the audit trail before it, are durable.
// Nothing waits for it, and a failure is only a warning.
class checkpointer {
public:
    // The start has ended, and nobody else uses the core yet.
    checkpointer(driver& of, core& started, block_store& store);

    void before_step(core& locked);
    void after_step();
    // At a clean close, when the log is whole. Blocks.
    void write_last(bool member_closes);
    // Gives up the checkpoint under way. Nothing else may be called afterwards, except `write_last`.
    void stop() { attempt_.reset(); }
    // Removes the checkpoint, which has old values and keeps old files. The next step begins a new one.
    void discard();

private:
    // How far a state has come.
    struct progress {
        std::uint64_t work = 0;
        log_index at{};
        std::uint64_t replacements = 0;
        std::uint64_t operations = 0;
        std::uint64_t hot_bytes = 0; // that a start from there has to load

        // In the units of cold_keys::work.
        [[nodiscard]] std::uint64_t work_since(const progress& before) const;
    };
    struct attempt;
    using attempt_step = void (checkpointer::*)(const result<void>&);

    [[nodiscard]] static progress progress_of(const core& of);
    [[nodiscard]] bool is_due(const core& of, bool is_idle) const;
    [[nodiscard]] checkpoint freeze(core& of) const;
    void poll(core& locked);
    // Calls `next`, unless the present attempt was given up by then.
    [[nodiscard]] std::function<void(const result<void>&)> then(attempt_step next);
    [[nodiscard]] bool has_room_for_copy(const keyspace& state) const;
    // False once the copy is packed as far as it can be.
    [[nodiscard]] bool pack_some(keyspace& copy) const;
    void pack_copy(const result<void>& before);
    void write_some(const result<void>& before);
    void sync_next(const result<void>& before);
    void finish(const result<void>& before);
    void give_up(const error& why);
    void warn(const error& why);

    driver& driver_;
    block_store& store_;
    std::shared_ptr<attempt> attempt_;
    std::optional<progress> saved_;  // of the checkpoint on the disk
    std::uint64_t replacements_ = 0; // of the state, at the last step
    hlc oldest_change_;
    progress polled_;
    instant next_poll_;
    instant not_before_;
    instant verifies_at_ = instant::never(); // the snapshot that the start has not read
    bool is_idle_ = false;
    bool has_polled_ = false;
    bool has_warned_ = false;
    bool knows_damage_ = false;
};

} // namespace weft
