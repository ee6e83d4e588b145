#pragma once
#include "replica/state/change_codec.hpp"

#include <deque>
#include <initializer_list>
#include <string>
#include <vector>

namespace weft::tests {

// Writes runs under one replica id, of whatever a test wants.
class run_forger {
public:
    explicit run_forger(replica_id of = replica_id{5}, std::string name = "device/tab7")
        : id(of), who{std::move(name), "", {}} {}

    // Adds an operation to the next run. Its other fields can be set until then.
    operation& add(std::vector<std::string> path, type_kind kind, action what,
                   value argument = {}) {
        const auto& names = names_.emplace_back(std::move(path));
        const auto& views = paths_.emplace_back(names.begin(), names.end());
        operation& out =
            operations_.emplace_back(operation_at(views, kind, what, std::move(argument)));
        out.extra = std::make_unique<operation_extra>();
        return out;
    }
    // The next run: one change, which has seen `causes`. It counts as written only after `keep`.
    [[nodiscard]] shared_bytes draft(hlc stamp, const version_vector& causes = {}) {
        run_encoder out;
        out.begin_change(stamp, causes.above({}, id));
        for (const operation& op : operations_) out.add(op);
        out.end_change();
        if (joint) out.join(*joint);
        operations_.clear();
        paths_.clear();
        names_.clear();
        return shared_bytes(out.seal(id, next, last, who, codec::none));
    }
    void keep(const shared_bytes& run) {
        next = read_run_header(run.view)->end;
        last = hash_of(run.view);
    }
    [[nodiscard]] shared_bytes write(hlc stamp, const version_vector& causes = {}) {
        shared_bytes out = draft(stamp, causes);
        keep(out);
        return out;
    }

    replica_id id;
    incarnation who;
    std::uint64_t next = 1;
    run_hash last{};
    std::optional<joint_part> joint;

private:
    std::deque<std::vector<std::string>> names_;
    std::deque<std::vector<std::string_view>> paths_;
    std::deque<operation> operations_;
};

} // namespace weft::tests
