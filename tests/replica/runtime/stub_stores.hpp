#pragma once
#include "replica/storage/identity_store.hpp"
#include "replica/storage/log.hpp"

#include <utility>
#include <vector>

// A log and an identity in memory.
namespace weft::tests {

struct log_of_names final : run_log {
    bool full = false;
    std::vector<shared_bytes> runs;
    std::size_t synced = 0;

    result<void> append(std::span<const shared_bytes> more) override {
        if (full) return fail(errc::disk_full, "no space");
        runs.insert(runs.end(), more.begin(), more.end());
        return {};
    }
    void sync_later(std::function<void(result<log_index>)> done) override {
        synced = runs.size();
        done(end());
    }
    std::optional<begun_sync> append_and_begin_sync(std::span<const shared_bytes>,
                                                    log_index) override {
        return std::nullopt;
    }
    log_index end_sync(const begun_sync&, const result<void>&) override { return durable_end(); }
    result<std::vector<shared_bytes>> read(log_index, std::size_t) override { return runs; }
    log_index seek(const version_vector&) const override { return {}; }
    log_index first() const override { return {}; }
    version_vector floor() const override { return {}; }
    droppable find_cut(log_index, const version_vector&, std::uint64_t, bool) const override {
        return {};
    }
    void drop_later(log_index) override {}
    log_index end() const override { return log_index{runs.size()}; }
    log_index durable_end() const override { return log_index{synced}; }
    std::uint64_t size_bytes() const override { return 0; }
    result<void> close_clean() override { return {}; }
};

struct slow_identities final : identity_store {
    std::function<void(result<void>)> under_way;

    void store_later(const replica_identity&, std::function<void(result<void>)> done) override {
        under_way = std::move(done);
    }
    void finish() { std::exchange(under_way, nullptr)({}); }
    result<void> store(const replica_identity&) override { return {}; }
};

} // namespace weft::tests
