// Undo and redo.
#include "c_api/batch.hpp"
#include "c_api/calls.hpp"
#include "c_api/objects.hpp"
#include "c_api/replicas.hpp"
#include "c_api/transactions.hpp"
#include "crdt/sequence/sequence_target.hpp"
#include "replica/undo/undo_stack.hpp"

#include <algorithm>
#include <mutex>
#include <optional>

namespace weft::c {
namespace {

// It must end before its replica, so the replica's close ends it.
struct open_stack {
    std::mutex mutex; // taken before the replica's lock
    std::optional<undo_stack> steps;
    std::vector<undo_group> groups;
};

struct undo_handle final : owned {
    static constexpr const char* noun = "undo stack";

    void on_free() override try {
        const auto there = of.lock();
        if (!there) return;
        const member::use open(there);
        std::unique_lock hold(open->mutex);
        auto end = open->watches.extract(stack.get());
        hold.unlock();
        if (end) end.mapped()();
    } catch (const error&) { // the replica's close ends the stack
        return;
    }

    weft_replica* area = nullptr;
    std::weak_ptr<member> of;
    const std::shared_ptr<open_stack> stack = std::make_shared<open_stack>();
};

// One call on a stack, outside of a transaction.
struct undo_call {
    explicit undo_call(weft_undo_stack* which)
        : handle(find_outside<undo_handle>(which)), on_replica(handle->area),
          alone(handle->stack->mutex) {}

    [[nodiscard]] undo_stack& steps() const {
        std::optional<undo_stack>& kept = handle->stack->steps;
        if (!kept) misuse("the handle of the undo stack was freed");
        return *kept;
    }

    std::shared_ptr<undo_handle> handle;
    replica_call on_replica;
    std::lock_guard<std::mutex> alone;
};

template <class Change>
void make_step(undo_call& call, const char* label, Change change, weft_change** out) {
    give_change(call.on_replica.area(),
                must(call.steps().transact(given(label, "the label"), change)), out);
}

weft_value label_or_null(value_tree& memory, const std::optional<std::string>& label) {
    return label ? memory.text(*label) : memory.scalar({});
}

weft_value value_of_report(value_tree& memory, const undo_report& report) {
    auto text = [&](const std::string& one) { return memory.text(one); };
    auto kept = [&](const kept_part& one) {
        return object_of(memory, {{"path", memory.array(one.path, text)},
                                  {"why", memory.text(to_string(one.why))},
                                  {"text", memory.text(to_string(one))}});
    };
    return object_of(memory,
                     {{"label", label_or_null(memory, report.label)},
                      {"kept", memory.array(report.kept, kept)},
                      {"missing_attachments", memory.array(report.missing_attachments, text)}});
}

weft_code take_back(weft_undo_stack* stack, bool is_redo, std::uint32_t flags,
                    const weft_value** report, weft_change** out) {
    return guarded([&] {
        if ((flags & ~std::uint32_t{WEFT_WHOLE}) != 0)
            misuse("this call does not know the flags " + std::to_string(flags));
        undo_call call(stack);
        const undo_options how{.whole = flags != 0};
        undo_report done = must(is_redo ? call.steps().redo(how) : call.steps().undo(how));
        give_change(call.on_replica.area(), std::move(done.change), out);
        if (report != nullptr)
            *report =
                hand_out_value([&](value_tree& memory) { return value_of_report(memory, done); });
    });
}

} // namespace

extern "C" weft_code weft_undo_stack_new(weft_replica* replica, uint64_t steps_max,
                                         uint64_t bytes_max, weft_undo_stack** out) {
    return guarded([&] {
        given(out, "out");
        replica_call call(replica);
        undo_limits limits;
        if (steps_max > 0)
            limits.steps_max =
                static_cast<std::size_t>(std::min<std::uint64_t>(steps_max, SIZE_MAX));
        if (bytes_max > 0)
            limits.bytes_max =
                static_cast<std::size_t>(std::min<std::uint64_t>(bytes_max, SIZE_MAX));
        auto handle = std::make_shared<undo_handle>();
        handle->area = replica;
        handle->of = call.handle->of;
        handle->stack->steps.emplace(call.area(), limits);
        const std::lock_guard hold(call.open->mutex);
        call.open->watches[handle->stack.get()] = [stack = handle->stack] {
            const std::lock_guard alone(stack->mutex);
            stack->steps.reset();
        };
        *out = static_cast<weft_undo_stack*>(hand_out(handle));
    });
}

extern "C" weft_code weft_commit_step(weft_undo_stack* stack, const char* label, weft_batch* batch,
                                      weft_change** out) {
    return guarded([&] {
        const write_list writes = take_writes(batch);
        undo_call call(stack);
        make_step(call, label, [&](transaction& t) { writes.apply_to(t); }, out);
    });
}

extern "C" weft_code weft_transact_step(weft_undo_stack* stack, const char* label,
                                        weft_code (*body)(weft_replica*, void*), void* context,
                                        weft_change** out) {
    transaction_body function{body, context};
    return function.outcome(guarded([&] {
        later_frees until_the_end; // the body may free the stack
        undo_call call(stack);
        make_step(
            call, label,
            [&](transaction& t) {
                function.run(*call.on_replica.handle->of, call.handle->area, t);
            },
            out);
    }));
}

extern "C" weft_code weft_begin_group(weft_undo_stack* stack, const char* label) {
    return guarded([&] {
        const undo_call call(stack);
        call.handle->stack->groups.push_back(call.steps().group(given(label, "the label")));
    });
}

extern "C" weft_code weft_end_group(weft_undo_stack* stack) {
    return guarded([&] {
        const undo_call call(stack);
        std::vector<undo_group>& groups = call.handle->stack->groups;
        if (groups.empty()) misuse("no group is open: weft_begin_group opens one");
        groups.pop_back();
    });
}

extern "C" weft_code weft_undo(weft_undo_stack* stack, uint32_t flags, const weft_value** report,
                               weft_change** out) {
    return take_back(stack, false, flags, report, out);
}

extern "C" weft_code weft_redo(weft_undo_stack* stack, uint32_t flags, const weft_value** report,
                               weft_change** out) {
    return take_back(stack, true, flags, report, out);
}

extern "C" weft_code weft_undo_labels(weft_undo_stack* stack, const weft_value** out) {
    return guarded([&] {
        given(out, "out");
        const undo_call call(stack);
        *out = hand_out_value([&](value_tree& memory) {
            return object_of(memory, {{"undo", label_or_null(memory, call.steps().undo_label())},
                                      {"redo", label_or_null(memory, call.steps().redo_label())}});
        });
    });
}

extern "C" weft_code weft_undo_clear(weft_undo_stack* stack) {
    return guarded([&] { undo_call(stack).steps().clear(); });
}

extern "C" weft_code weft_undo_index(weft_undo_stack* stack, weft_names path, const char* anchor,
                                     uint64_t* out) {
    return guarded([&] {
        given(out, "out");
        const text_anchor parsed = must(parse_anchor(given(anchor, "the anchor")));
        undo_call call(stack);
        const std::vector<std::string> owned = texts_of(path);
        const std::vector<std::string_view> names(owned.begin(), owned.end());
        *out =
            must(call.steps().index(object_place(place_of(call.on_replica.area(), names)), parsed));
    });
}

} // namespace weft::c
