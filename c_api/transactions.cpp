#include "c_api/transactions.hpp"

#include "c_api/batch.hpp"
#include "c_api/calls.hpp"
#include "c_api/replicas.hpp"
#include "c_api/resolvers.hpp"
#include "replica/types/devices.hpp"

namespace weft::c {
namespace {

struct open_transaction {
    const member* of;
    transaction* change;
    std::exception_ptr failure = nullptr; // of the first commit that failed in it
};
thread_local open_transaction* inside = nullptr;

weft_change* hand_out_change(commit made) {
    auto handle = std::make_shared<change_handle>();
    handle->made = std::move(made);
    return static_cast<weft_change*>(hand_out(handle));
}

template <class Change>
void make_change(replica& in, std::vector<std::string> areas, Change change, weft_change** out) {
    std::ranges::sort(areas);
    areas.erase(std::unique(areas.begin(), areas.end()), areas.end());
    std::erase(areas, in.area_name());
    if (areas.empty()) return give_change(in, must(in.transact(change)), out);
    commit made = must(in.transact(std::move(areas), change));
    if (out != nullptr) *out = hand_out_change(std::move(made));
}

// An error that is returned leaves an open transaction as it was; one that is thrown fails it.
result<void> commit_batch(weft_replica* replica, weft_batch* which, weft_change** out) {
    const write_list writes = take_writes(which);
    if (transaction* part = open_part(replica)) {
        if (out != nullptr)
            misuse("inside weft_transact a commit gives no change: `out` must be null");
        auto checked = writes.check_first(*part);
        if (checked) writes.apply_to(*part);
        return checked;
    }
    replica_call call(replica);
    // It stands for the earlier changes, and a device needs no grant to wait for those.
    if (writes.empty() && out != nullptr && is_device_name(call.area().name())) {
        *out = hand_out_change(must(call.area().last_commit()));
        return {};
    }
    make_change(call.area(), writes.areas(), [&](transaction& t) { writes.apply_to(t); }, out);
    return {};
}

} // namespace

void give_change(replica& in, commit made, weft_change** out) {
    if (out == nullptr) return;
    *out =
        hand_out_change(made.end() > made.id().counter ? std::move(made) : must(in.last_commit()));
}

void transaction_body::run(const member& of, weft_replica* replica, transaction& t) {
    open_transaction now{&of, &t};
    auto leave = [](open_transaction*) { inside = nullptr; };
    const std::unique_ptr<open_transaction, decltype(leave)> entered(inside = &now);
    const std::uint64_t errors = errors_of_thread();
    const weft_code code = given(function, "the transaction's function")(replica, context);
    if (now.failure) std::rethrow_exception(now.failure);
    if (code == WEFT_OK) return;
    returned = code;
    throw error{errc::aborted,
                "the transaction's function returned " + std::to_string(code) +
                    (errors == errors_of_thread() ? "" : std::string(" after: ") + weft_why())};
}

bool is_in_transaction() { return inside != nullptr; }

void check_outside() {
    if (is_in_resolver())
        throw error{
            errc::nested_transaction,
            "a resolver cannot call a replica: its result must depend only on the siblings"};
    if (inside == nullptr) return;
    throw error{errc::nested_transaction, "inside a transaction only objects are read and written, "
                                          "and only those of its own replica: "
                                          "make this call before or after it"};
}

transaction* open_part(weft_replica* area) {
    if (inside == nullptr) return nullptr;
    if (is_in_resolver()) check_outside();
    auto handle = find<replica_handle>(area);
    if (handle->of.get() != inside->of) check_outside();
    transaction& part = inside->change->area(handle->area_name);
    if (part.failure()) throw error(*part.failure());
    return &part;
}

ack_level ack_of(const char* text) {
    auto level = parse_ack(given(text, "ack"));
    if (!level)
        misuse(std::string("ack must be memory, disk, replicated=K or majority, not '") + text +
               "'");
    return *level;
}

extern "C" weft_code weft_commit(weft_replica* replica, weft_batch* batch, weft_change** out) {
    return guarded([&] {
        result<void> checked;
        try {
            checked = commit_batch(replica, batch, out);
        } catch (...) {
            if (inside != nullptr && !inside->failure && !is_in_resolver())
                inside->failure = std::current_exception();
            throw;
        }
        must(std::move(checked));
    });
}

extern "C" weft_code weft_transact(weft_replica* replica, weft_names areas,
                                   weft_code (*body)(weft_replica*, void*), void* context,
                                   weft_change** out) {
    transaction_body function{body, context};
    return function.outcome(guarded([&] {
        replica_call call(replica);
        given(body, "the transaction's function");
        later_frees until_the_end;
        make_change(
            call.area(), texts_of(areas),
            [&](transaction& t) { function.run(*call.handle->of, replica, t); }, out);
    }));
}

extern "C" weft_code weft_wait(weft_change* change, const char* ack, int64_t timeout_ms) {
    return guarded([&] {
        must(find_outside<change_handle>(change)->made.wait(ack_of(ack), wait_ms(timeout_ms)));
    });
}

} // namespace weft::c
