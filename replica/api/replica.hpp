#pragma once
#include "base/duration.hpp"
#include "replica/api/commit.hpp"        // IWYU pragma: export
#include "replica/api/finding_types.hpp" // IWYU pragma: export
#include "replica/api/frozen_state.hpp"
#include "replica/api/presence_handle.hpp"
#include "replica/api/scoped_subscription.hpp"
#include "replica/api/transaction.hpp"
#include "replica/api/untyped.hpp" // IWYU pragma: export (what t.untyped gives)
#include "replica/types/access.hpp"
#include "replica/types/bundle.hpp"
#include "replica/types/missed_changes.hpp"
#include "replica/types/options.hpp"
#include "replica/types/peer_progress.hpp"
#include "replica/types/primary_status.hpp"
#include "replica/types/primary_task.hpp"
#include "replica/types/region_exposure.hpp"
#include "replica/types/reset.hpp"
#include "replica/types/status.hpp"
#include "replica/types/subscription.hpp"

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>

namespace weft {

class core;
class driver;
class elector;
struct catalogue_write;
struct primary_request;

// One copy of the keyspace, running: it logs, syncs and talks to its peers. Made by open_replica
// (recovery/open_replica.hpp). As a scope it gives handles on its objects.
//
//   threads  every call may come from any thread, also from callbacks. Transactions exclude each other and
//            reads. A replica may be destroyed in a callback, and then closes once the callback has returned.
//            Subscribers get no further events, but answers that were asked for still come
//   callbacks  run one after the other, in order, where replica_options::callbacks says. A slow callback
//              delays other callbacks, and nothing else. "On the loop" below means: as such a callback
//   waiting  a callback may make calls that wait, unless the application runs the loop itself
//            (asio_loop::run). Calls that wait are refused on such a loop, in tasks posted to a loop, and
//            inside a transaction
//   times    a call that takes milliseconds also takes a std::chrono duration, which is rounded up
//   errors   every call of a closed replica: closed. After a failure of the disk every call gives its cause,
//            which is io_failed: see replica_options::on_failure
class replica final : public object_scope, private store_access {
public:
    explicit replica(std::shared_ptr<driver> engine);
    ~replica() override; // closes
    replica(const replica&) = delete;
    replica& operator=(const replica&) = delete;

    // Runs `change` with a transaction and commits it, all or nothing, as one change. `change` takes a
    // transaction& and returns void or result<void>. An error or a refused write rolls everything back. So
    // does an exception, which is passed on.
    // Inside `change`, write through the transaction: t.counter("n"), not r.counter("n"). A write through the
    // replica is refused with nested_transaction, and the whole transaction fails with it. Reads through the
    // replica see what the transaction wrote.
    // While more than limits::unlogged_bytes_max of changes wait for the log, the call waits first. On a loop
    // that the application runs itself it cannot wait. There it is over_budget once twice as much is waiting.
    //
    //   auto done = r.transact([](weft::transaction& t) {
    //       t.counter("visits").increment();
    //       t.set<std::string>("tags").add("red");
    //   });
    //   if (done) done->wait(weft::ack_level::majority());
    template <class Change>
    result<commit> transact(Change change) {
        static_assert(std::is_invocable_v<Change&, transaction&>,
                      "transact takes a function of the transaction: "
                      "r.transact([&](weft::transaction& t) { ... })");
        return transact_erased([&](transaction& t) -> result<void> {
            if constexpr (std::is_void_v<decltype(change(t))>) {
                change(t);
                return {};
            } else {
                return change(t);
            }
        });
    }

    // The same over several areas. `t` belongs to this area, and t.area(name) gives each of `areas`. The
    // change is all or nothing at each member that holds several of them.
    // All members must be able to read a change that writes both the common area and another area;
    // incompatible names the members that cannot. A call that involves the common area may first wait for the
    // loop, which writes one such change before the next.
    //
    //   r.transact({"site:7", "site:42"}, [](weft::transaction& t) {
    //       t.area("site:7").counter("pumps").decrement();
    //       t.area("site:42").counter("pumps").increment();
    //   });
    template <class Change>
    result<commit> transact(std::initializer_list<std::string_view> areas, Change change) {
        return transact(std::vector<std::string>(areas.begin(), areas.end()), std::move(change));
    }
    template <class Change>
    result<commit> transact(std::vector<std::string> areas, Change change) {
        return transact_jointly(std::move(areas), [&](transaction& t) -> result<void> {
            if constexpr (std::is_void_v<decltype(change(t))>) {
                change(t);
                return {};
            } else {
                return change(t);
            }
        });
    }

    // An area of this member, as a replica of its own: docs/areas.md. The empty name is the common area.
    // Calls about objects, changes, conflicts, snapshots, bundles and `verify` apply to that area. Calls
    // about members, links with peers, access tokens, the primary and `close` apply to the whole member.
    // on_area and on_primary_change are refused at an area. The result keeps the area in memory, and so does
    // each handle and subscription made from it. The result for the common area must not outlive this
    // replica. Inside a transaction use transaction::area instead.
    //
    //   r.area("site:42").map("door").put("state", "open");
    //
    //   not_held      from every call, if this member does not hold the area; names who does
    //   not_here_yet  from reads of what is missing, until the area's state has come
    [[nodiscard]] replica area(std::string_view name) const;
    // The same as a shared pointer. An error is returned here, and not by later calls.
    [[nodiscard]] result<std::shared_ptr<replica>> open_area(std::string_view name) const;
    // Empty for the common area.
    [[nodiscard]] const std::string& area_name() const;
    // not_here_yet while this is an area whose state has not come. Call it before reading all objects.
    [[nodiscard]] result<void> check_synced() const;
    // wrong_cluster, with the remedy, if this member knows that it was removed from its cluster. Its writes
    // still succeed, and no other member gets them.
    [[nodiscard]] result<void> check_member() const;
    // The other members that hold this area, and have no link with this member that is up to date.
    // Devices are no holders, and are never named.
    [[nodiscard]] result<std::vector<std::string>> holders_without_link() const;
    // The areas that this member holds, by name, without the common one. Opens none.
    [[nodiscard]] result<std::vector<area_status>> areas() const;

    // Makes a partial member hold one more area, also after restarts. The member may write there at once. The
    // area's state arrives in one step once a full member is linked. Does nothing if the area is held
    // already.
    result<void> hold(std::string_view area);
    // Calls `done` once, on the loop, when the state of the area is here; "" is the common area. timed_out
    // says what it waits for. It waits for no other area, and for no attachment.
    void when_synced(std::string_view area, std::int64_t timeout_ms,
                     std::function<void(result<void>)> done);
    template <class Rep, class Period>
    void when_synced(std::string_view area, std::chrono::duration<Rep, Period> timeout,
                     std::function<void(result<void>)> done) {
        when_synced(area, to_ms(timeout), std::move(done));
    }
    // Blocks until the state of the area is here; otherwise like when_synced.
    [[nodiscard]] result<void> wait_until_synced(std::string_view area,
                                                 std::int64_t timeout_ms = 30'000);
    template <class Rep, class Period>
    [[nodiscard]] result<void> wait_until_synced(std::string_view area,
                                                 std::chrono::duration<Rep, Period> timeout) {
        return wait_until_synced(area, to_ms(timeout));
    }
    // A partial member gives an area up. It stops writing there, and gives its rights on bounded counters to
    // a full member. Once that member has everything on its disk, the area is erased from all files here.
    // Nothing is deleted for others. `done` is called once, on the loop.
    //
    //   timed_out          no full member confirmed it in time; the area is still held
    //   invalid_argument   this is a full member         not_held
    void release(std::string_view area, std::int64_t timeout_ms,
                 std::function<void(result<void>)> done);
    result<void> release(std::string_view area, std::int64_t timeout_ms = 30'000);
    template <class Rep, class Period>
    void release(std::string_view area, std::chrono::duration<Rep, Period> timeout,
                 std::function<void(result<void>)> done) {
        release(area, to_ms(timeout), std::move(done));
    }
    template <class Rep, class Period>
    result<void> release(std::string_view area, std::chrono::duration<Rep, Period> timeout) {
        return release(area, to_ms(timeout));
    }
    // Ends an area at all members: deletes its objects, and takes it off the list. Partial members release
    // it. What others write there concurrently or later stays, and the area is then listed again. Bounded
    // counters cannot be deleted; they show again in that case. Blocks, so it is not for the loop.
    //
    //   not_found   there is no such area         not_held; not_here_yet
    result<commit> remove_area(std::string_view name);
    // Calls back when an area's state has come, when it is released, and when it stops.
    [[nodiscard]] result<subscription_id> on_area(area_callback callback);

    // From now on, an increment of a new name that states no type creates a register instead of a counter.
    // This holds for this area, at all members. It is the default in areas whose names begin with "redis:".
    result<commit> count_in_registers();
    // Declares that this area gets many small changes for which nobody waits. Changes that follow each other
    // closely then gather for up to a millisecond before they go to the log and to other members.
    void prefer_throughput();

    // A commit that stands for all changes that this replica has made in this area, under its current id.
    // Waiting for it waits for them all. Its `id` is the newest operation, and it has no stamp. A device has
    // no common area, so there it stands for all areas, and is refused inside a transaction. It never covers
    // the bytes of attachments.
    [[nodiscard]] result<commit> last_commit() const;

    // Whether all work of this device or member is uploaded, in all areas and with all attachments, and
    // what is left: docs/pending.md. It opens no area.
    [[nodiscard]] result<pending_status> pending() const;
    // The same without waiting; `done` is called once, on the loop.
    void pending(std::function<void(result<pending_status>)> done) const;
    // Calls back at once, and then whenever that changes, at most ten times a second. Refused at an area.
    [[nodiscard]] result<scoped_subscription> on_pending(pending_callback callback);
    // Calls `done` once, on the loop, when pending_status::uploaded holds. timed_out says what is left.
    void when_uploaded(std::int64_t timeout_ms,
                       std::function<void(result<pending_status>)> done) const;
    // The same, waited for.
    [[nodiscard]] result<void> wait_until_uploaded(std::int64_t timeout_ms = 30'000) const;
    template <class Rep, class Period>
    [[nodiscard]] result<void>
    wait_until_uploaded(std::chrono::duration<Rep, Period> timeout) const {
        return wait_until_uploaded(to_ms(timeout));
    }
    // A page of the keys of this area whose changes or files are not uploaded.
    [[nodiscard]] result<pending_page> pending_keys(const pending_range& range = {}) const;

    // Whether that level of acknowledgement can ever be reached here. invalid_argument if it needs more
    // members than are configured. `commit::wait` gives the same error, but only after the change is made.
    [[nodiscard]] result<void> check(ack_level level) const;

    // Reads one stable state: `visitor` runs while nothing changes. It may also read through handles. If it
    // writes, both the write and this read are refused.
    result<void> read(const std::function<void(const keyspace&)>& visitor) const;
    // The same with a state_view, which also has the conflicts and this replica's id.
    result<void> read(const std::function<void(const state_view&)>& visitor) const override;
    result<void> read_object(std::string_view key,
                             const std::function<void(const state_view&)>& visitor) const override;
    [[nodiscard]] result<void> check_known(const object_path& where) const override;

    // The whole state of this area as it is now, to be read at leisure while others write.
    [[nodiscard]] result<frozen_state> freeze() const;
    // The states of these areas of one member at one moment: a change in several of them is in all or in
    // none. The areas must be sorted by name.
    [[nodiscard]] static result<std::vector<frozen_state>>
    freeze_together(std::span<const std::shared_ptr<replica>> areas);
    // The keys with that prefix, in order, each once. O(answer).
    [[nodiscard]] result<std::vector<std::string>> keys(std::string_view prefix = "") const;
    template <std::size_t N>
        requires(N > 1)
    auto keys(const char* const (&several)[N]) const { // refused
        return keys(one_text(several));
    }

    // Answers one query in SQLite's SQL about the state as it is now: find/sql.hpp.
    [[nodiscard]] result<sql_answer> sql(std::string_view query) const;
    [[nodiscard]] result<sql_answer> sql(std::string_view query, const sql_options& how) const;
    // The maps whose keys have this prefix, as structs, with queries and live results: find/collection.hpp.
    template <has_fields Struct>
    [[nodiscard]] collection_handle<Struct> collection(std::string prefix) const;
    // The same with documents: a removed object stays removed, whatever others change in it meanwhile.
    template <has_fields Struct>
    [[nodiscard]] collection_handle<Struct> documents(std::string prefix) const;
    // The same documents as a tree whose nodes can move: find/tree.hpp.
    template <has_fields Struct>
    [[nodiscard]] tree_handle<Struct> tree(std::string prefix) const;
    // An index orders the keys with that prefix by one field, at every member that holds this area. Each
    // member builds it in the background, and `status` says when it is ready. An index changes no answer.
    // add_index does nothing if the index exists; remove_index is not_found if it does not.
    result<commit> add_index(std::string_view prefix, std::string_view field);
    result<commit> remove_index(std::string_view prefix, std::string_view field);

    // The conflicts of this area that wait for a person, ordered by path. With `all`, also those that a rule
    // has resolved. `areas` says which other areas have any.
    [[nodiscard]] result<std::vector<open_conflict>> conflicts(std::string_view prefix = "",
                                                               bool all = false) const;
    // Settles one conflict: transaction::resolve as a transaction of its own.
    result<commit> resolve(const conflict& seen, const resolution& how);
    // A page of this area's audit trail: what was decided here, when, by whom. `done` is called once, on the
    // loop, or at once if the replica is closed.
    void audit(audit_query asked, std::function<void(result<audit_page>)> done);
    // The same, waited for.
    [[nodiscard]] result<audit_page> audit(audit_query asked);

    // Calls back for every change, local and remote, of that key or prefix, in log order.
    // With start_with::state it begins with all that is there.
    [[nodiscard]] result<subscription_id> subscribe_key(std::string key, change_callback callback,
                                                        start_with first = start_with::changes);
    // The same for all keys with that prefix. The empty prefix covers all keys of this area.
    [[nodiscard]] result<subscription_id> subscribe_prefix(std::string prefix,
                                                           change_callback callback,
                                                           start_with first = start_with::changes);
    // These overloads refuse a braced list of texts at compile time, and say why: each call takes one text.
    template <std::size_t N>
        requires(N > 1)
    auto subscribe_key(const char* const (&several)[N], const change_callback& callback,
                       start_with first = start_with::changes) {
        return subscribe_key(std::string(one_text(several)), callback, first);
    }
    template <std::size_t N>
        requires(N > 1)
    auto subscribe_prefix(const char* const (&several)[N], const change_callback& callback,
                          start_with first = start_with::changes) {
        return subscribe_prefix(std::string(one_text(several)), callback, first);
    }
    // For following changes at one's own pace, or for resuming after an interruption. `position` is the
    // position after the newest change. `changes_since` gives some of the changes after a position, and the
    // position from which to go on. `done` is called once, on the loop, or at once if the replica is closed.
    [[nodiscard]] result<change_position> position() const;
    void changes_since(change_position since, std::string prefix,
                       std::function<void(result<missed_changes>)> done) const;
    // Calls back once at first, and then soon after objects with that prefix have changed or expired. One
    // call stands for any number of changes, so this costs writers far less than a subscription.
    [[nodiscard]] result<scoped_subscription> on_touch(std::string prefix,
                                                       std::function<void()> callback);
    // Calls back when a conflict of this area opens, changes or closes, also one that a rule resolves.
    [[nodiscard]] result<subscription_id> subscribe_conflicts(conflict_callback callback);
    // Ends a subscription; scoped_subscription does that by itself. From any thread. Once this has returned,
    // the callback is not called any more, and what it uses may be freed.
    // If the callback is running, this waits for it. So the caller must not hold a lock that the callback
    // takes. Called from a callback, this returns at once. Inside a transaction, the end of the transaction
    // waits instead. It does not wait in tasks posted to a loop with threads of its own (asio_loop::start).
    void unsubscribe(subscription_id id);

    // Presence is state that holds only now, and is never logged: docs/presence.md. Each area has its own
    // presence and its own messages, among its holders. A read_only replica has both, too.
    //
    //   r.presence().put("at", position);
    //   auto seen = r.on_presence([](const weft::presence_event& e) { ... }); // ends with `seen`
    [[nodiscard]] presence_handle presence() const;
    // Calls back for each member that is present now, and then whenever the entries of a member change. This
    // member counts, too. A slow callback gets only the newest entries of each member.
    [[nodiscard]] result<scoped_subscription> on_presence(presence_callback callback);
    // Sends a text of up to limits::published_bytes_max to the subscribers at all members that links reach
    // now, this one included. It does not wait, and nobody confirms the message. Subscribers get it only
    // after this member's earlier changes in this area.
    //
    //   over_budget   no link takes messages as fast as they are published; this one was not sent
    result<void> publish(std::string_view topic, std::string_view text);
    // The same. Subscribers also get it only after this member's earlier changes in `also`, up to 16 other
    // areas, where they hold these.
    result<void> publish(std::string_view topic, std::string_view text,
                         std::span<const replica* const> also);
    // Calls back once for each message of that topic. "door:*" stands for all topics that begin with "door:".
    // A callback that is limits::messages_waiting_bytes_max behind misses the oldest messages, and
    // message_event::missed counts them.
    [[nodiscard]] result<scoped_subscription> on_message(std::string topic,
                                                         message_callback callback);

    // Writes a snapshot of this area and waits until it is durable; writes go on meanwhile. The replica
    // also takes them by itself (replica_options).
    result<snapshot_info> snapshot();
    // The same without waiting; `done` is called once, on the loop, or at once if the replica is closed.
    void snapshot(std::function<void(result<snapshot_info>)> done);

    // Checks whether this replica and its peers hold equal states. It recounts the whole state, and compares
    // it with that of `peer`. An empty `peer` means all peers that are linked or configured, and the
    // members that relays reach. verify_members also names those that are left out.
    // It covers only this area, and neither devices nor the bytes of attachments.
    // Both sides compare frozen copies, at a version vector that both reach, while writes go on. A copy costs
    // memory for the pages that are overwritten meanwhile.
    // Waits for all outcomes, at most limits::check_queue_ms_max, and check_ms_max for each GiB.
    // not_found lists the known peers.
    //
    //   unreachable   no way leads to the peer    timed_out   what it has did not come here, or it is slow
    //   incompatible  it is older than checks     outdated    a state transfer came between
    //   over_limit    it compares with others     link_lost, dot_reused
    [[nodiscard]] result<std::vector<peer_verification>> verify(std::string_view peer = "");
    // The same without waiting; `done` is called once, on the loop, or at once if nothing can be asked.
    void verify(std::string_view peer,
                std::function<void(result<std::vector<peer_verification>>)> done);

    // Claims the rights on bounded counters of all earlier replica ids of this member, and of the members
    // that are `gone` for good (names, or URLs of peers). It covers the counters of this area.
    // A new id normally inherits the rights of the earlier ones. A claim is needed after the directory was
    // copied, moved to another machine or restored, after the end of its log was lost, and at the replacement
    // of a lost member.
    // Claim only at the one copy that lives on. No process may ever start again from another copy, nor under
    // the name of a member that is gone.
    //
    // Takes effect, on all counters, when every other known member is linked and nothing that was done under
    // those ids is missing here. Waits for that at most limits::check_ms_max.
    //
    //   timed_out         names the members, or what is missing; nothing was claimed
    //   invalid_argument  one that is gone is linked            not_found   there was never such a member
    //   bound_exceeded    another member spent what would come here: claim there
    result<void> claim_rights(const std::vector<std::string>& gone = {});
    // The same without waiting; `done` is called once, on the loop, or at once if the replica is closed.
    void claim_rights(std::vector<std::string> gone, std::function<void(result<void>)> done);

    // Replaces this replica's state of this area by that of a linked member, while reads and writes go on:
    // the remedy for a fork, and for states that differ. Changes that only this replica has are kept. Those
    // on this side of a fork are void: this member's are written again, and other members that have them
    // follow by themselves. The replica takes a new id, and inherits no rights on bounded counters.
    // On a device nothing stays that the member lacks: its own such changes are listed as void.
    //
    //   unreachable    no way leads to that member. incompatible: its release is too old
    //   outdated       something would be lost (reset_options::accept_loss), or a reset is in progress
    //   link_lost, disk_full   nothing was changed; call again
    result<reset_summary> reset(const reset_options& asked);
    void reset(reset_options asked, std::function<void(result<reset_summary>)> done);
    // This area's void changes that were not written again, oldest first. They stay listed across restarts.
    result<std::vector<void_change>> void_changes();
    void void_changes(std::function<void(result<std::vector<void_change>>)> done);
    // Writes listed changes again, or drops them: those with these first dots, or else all. Gives how many.
    // A change that is refused again stays listed. not_found if one is not listed.
    result<std::uint64_t> settle_void(void_action what, const std::vector<dot>& which = {});
    void settle_void(void_action what, std::vector<dot> which,
                     std::function<void(result<std::uint64_t>)> done);

    // The members of the cluster, and the plan that links them. All members have the same list. The list
    // begins when the first member joins (replica_options::join), or when a plan is set. Then every member
    // adds itself.
    //
    // Over a metered link, this member is not told who else is reached. So the call asks the neighbour, at
    // most once for each keep-alive, and later calls show the answer.
    [[nodiscard]] result<cluster_status> cluster() const;
    // The same, but it waits up to limits::map_answer_ms_max for that answer. If none is needed, `done` is
    // called at once.
    void ask_cluster(std::function<void(result<cluster_status>)> done) const;
    // Links all members by another plan, while everything goes on. invalid_argument if the members cannot
    // be linked so.
    result<commit> set_topology(const plan_shape& shape);
    // Changes a member's entry in the list. Settings that are not given stay. not_found lists the members.
    result<commit> set_member(const std::string& name, const member_settings& what);
    // Tells all members where programs reach this one by HTTP.
    void advertise_http(const std::string& url);
    // Removes a member for good. Its links are closed, no log is kept for it, and it no longer counts for
    // `majority`. Its changes stay. invalid_argument: the name is this replica's own.
    result<commit> remove_member(const std::string& name);

    // Access tokens allow the use of the cluster's nodes over HTTP from other machines. A token is identified
    // by a hash, which the caller computes. It is valid at a member from when this change arrives there until
    // its revocation arrives.
    result<commit> allow_access_token(const std::string& hash, access_token what);
    // Takes access_token::name. not_found names the tokens.
    result<commit> revoke_access_token(const std::string& name);
    // All access tokens that are not revoked, by hash.
    [[nodiscard]] result<std::map<std::string, access_token>> access_tokens() const;
    // The token, if it gives access here. unauthenticated: it is unknown or revoked. forbidden: paused.
    [[nodiscard]] result<access_token> check_access_token(std::string_view hash) const;
    // Ends the pause of the tokens that a restore has brought back. Repeat later revocations first.
    result<commit> resume_access_tokens();

    // ---- devices: docs/devices.md. A name may be given with or without device_name_prefix

    // What add_device gives.
    struct invited {
        std::string invitation; // a secret. Only its hash is kept, so it cannot be shown again
        std::vector<std::string> addresses; // that it names
        commit made;
    };
    // Lets a device in, at all members that serve devices. This member must be one of them. Without
    // `addresses`, the invitation names replica_options::advertise_devices, or this member's listeners.
    result<invited> add_device(std::string_view name, device_settings allowed,
                               std::vector<std::string> addresses = {});
    // Edits the settings of a device. `edit` runs inside a transaction. The change acts on open links.
    result<commit> change_device(std::string_view name,
                                 const std::function<void(device_settings&)>& edit);
    // Closes the device's links, and refuses its invitation for good. Its name can be added again.
    result<commit> revoke_device(std::string_view name);
    // The devices of the cluster, sorted by name. With `name`, only that one, or not_found.
    [[nodiscard]] result<std::vector<device_status>> devices(std::string_view name = "") const;
    // A part of that list, for large fleets.
    [[nodiscard]] result<std::vector<device_status>> list_devices(const device_range& range) const;
    // A restore may bring back devices that were revoked, so members then serve none. This ends that pause.
    // not_found if there is none.
    result<commit> resume_devices();
    // The same, with a decision for devices that cannot heal without one. That needs no pause.
    result<commit> resume_devices(const resume_options& decided);
    // On a device: calls back when changes begin to wait, when the reason changes, and when they go on. The
    // first call comes at once if something waits. `reset` gives such changes up.
    [[nodiscard]] result<subscription_id> on_waiting(waiting_callback callback);
    // On a device: as `release`, but the changes that no member has confirmed are erased, too.
    result<void> discard(std::string_view area);
    void discard(std::string_view area, std::function<void(result<void>)> done);

    // Every replica takes writes. A primary is for work that may happen in one place only: docs/failover.md.
    // Set replica_options::primary, or call enable_primary at one member. `again` is for when most voters are
    // lost for good. change_primary and disable_primary work at every member. Each waits, or calls `done`.
    //
    //   invalid_argument   there is a primary already; an observer cannot be it
    result<void> enable_primary(const primary_settings& how = {}, bool again = false);
    void enable_primary(const primary_settings& how, bool again,
                        std::function<void(result<void>)> done);
    result<void> change_primary(const primary_settings& how);
    void change_primary(const primary_settings& how, std::function<void(result<void>)> done);
    result<void> disable_primary();
    void disable_primary(std::function<void(result<void>)> done);
    // Hands the role to the voter `to`, once the primary's jobs have ended and `to` has all changes. The jobs
    // get `drain_ms`. aborted: `to` is away, unfit or too far behind, and the role has stayed.
    result<void> transfer_primary(std::string to, std::int64_t drain_ms = 5'000);
    void transfer_primary(std::string to, std::int64_t drain_ms,
                          std::function<void(result<void>)> done);
    template <class Rep, class Period>
    void transfer_primary(std::string to, std::chrono::duration<Rep, Period> drain,
                          std::function<void(result<void>)> done) {
        transfer_primary(std::move(to), to_ms(drain), std::move(done));
    }
    // If this replica is the primary, hands the role to the next member in line, if there is one.
    result<void> leave_primary();
    void leave_primary(std::function<void(result<void>)> done);
    // Says whether this member can do the work of the primary. An unfit primary hands the role to a fit voter
    // at once, and keeps it only while there is none. weft::health and a full disk have a say of their own.
    void set_fit_for_primary(bool is_fit, std::string why = "its application says so");
    // For weft::serve. Gives the primary a runbook, as UTF-8 of at most half of limits::runbook_bytes_max.
    // The primary finds it in primary().runbook, and records its progress there. One runbook runs at a time.
    void run_runbook(std::string text, std::function<void(result<void>)> done);
    // Records that progress at most voters, for a later primary. outdated: another member is the primary.
    void note_runbook(std::string text, bool runs, std::function<void(result<void>)> done);
    // For each region: what would be missing now if all its members were lost, as far as this member knows.
    // The archive counts as lost with `archive_region`. Inside a transaction only the common area counts.
    // It counts changes, and not the bytes of attachments. What devices have does not count as safe.
    // Where the caller can wait, relayed members are asked, but not over metered links.
    [[nodiscard]] result<std::vector<region_exposure>>
    exposure(const std::optional<std::string>& archive_region = {}) const;
    // Who is the primary, as it is known here. Costs a lock and a copy.
    [[nodiscard]] primary_status primary() const;
    // Calls back when the primary changes: to another member, to nobody, or to or from this replica.
    [[nodiscard]] result<subscription_id> on_primary_change(primary_callback callback);
    // stale_token if a primary with a higher fencing token is known. The holder of `token` must then do
    // nothing more as the primary. Success proves nothing, because a newer primary may be unknown here. So a
    // guarded resource remembers the highest token that it has accepted.
    [[nodiscard]] result<void> check_fencing_token(std::uint64_t token) const;
    // Proves that this replica is still the primary of `token`, and that every later primary will have all
    // that it has written in this term. Call it before you answer a client. It takes two round trips.
    // After stale_token or timed_out, the writes stay, but a successor may have acted without them.
    [[nodiscard]] result<void> confirm_primary(std::uint64_t token,
                                               std::int64_t timeout_ms = 5'000);
    // The same with a callback.
    void confirm_primary(std::uint64_t token, std::int64_t timeout_ms,
                         std::function<void(result<void>)> done);
    // Runs `job` in a thread of its own whenever this replica is the primary. Unless it is `fenced`, it
    // starts only when the jobs of earlier primaries have had their time to end. When the role ends, the job
    // is asked to stop. If it has not returned after primary_settings::stop_ms, health::alive fails.
    //
    //   auto nightly = r.while_primary([&](std::uint64_t token, std::stop_token stop) {
    //       while (!stop.stop_requested()) pay_next(token);
    //   });
    [[nodiscard]] result<primary_task> while_primary(primary_task::function job,
                                                     job_options how = {});
    // The same with callbacks on the loop. The returned function ends the job. Call it once, from any thread:
    // when the job has stopped as it was asked to, or when it is to run no more. A slow callback of another
    // kind delays `stop`. If the role ends before `start` could be called, neither is called.
    [[nodiscard]] std::function<void()> add_primary_job(primary_job what, job_options how = {});
    // Call it at every member: the primary runs `job` once for this name, and all calls wait for its end.
    //
    //   aborted     it was interrupted, and `at_most_once` is set
    //   timed_out   no primary has begun it within `wait_ms`; not_found if the cluster elects none
    [[nodiscard]] result<once_outcome>
    once(const std::string& name, const primary_task::function& job, const once_options& how = {});

    // add_peer links with another peer, as if its URL had been among replica_options::peers from the start,
    // and remove_peer ends that. A peer that is removed may still dial this replica; to keep it out:
    // remove_member.
    result<void> add_peer(const std::string& url);
    // Whether add_peer takes that URL; invalid_argument says why not.
    [[nodiscard]] result<void> check_peer(const std::string& url) const;
    // Stops dialing a peer that add_peer or the options named. not_found names the peers.
    result<void> remove_peer(std::string_view name_url_or_id);
    // Calls `done` once, on the loop, when a peer has everything that is here now, or this replica has
    // everything that the peer has now; see peer_wait. timed_out says whether there is a link at all.
    // The peer can be any member: one without a link is asked through relays.
    // At the member this covers all areas that both hold, and at an area only that one. For a full member,
    // `until_it_has_all` also waits for the attachments that are only here.
    void when_peer(std::string_view name_url_or_id, peer_wait what, std::int64_t timeout_ms,
                   std::function<void(result<void>)> done);
    template <class Rep, class Period>
    void when_peer(std::string_view name_url_or_id, peer_wait what,
                   std::chrono::duration<Rep, Period> timeout,
                   std::function<void(result<void>)> done) {
        when_peer(name_url_or_id, what, to_ms(timeout), std::move(done));
    }
    // The same, waited for.
    [[nodiscard]] result<void> wait_for_peer(std::string_view name_url_or_id, peer_wait what,
                                             std::int64_t timeout_ms = 30'000);
    template <class Rep, class Period>
    [[nodiscard]] result<void> wait_for_peer(std::string_view name_url_or_id, peer_wait what,
                                             std::chrono::duration<Rep, Period> timeout) {
        return wait_for_peer(name_url_or_id, what, to_ms(timeout));
    }
    // Calls back whenever a peer has received everything that is here, or has sent everything that it has.
    // At the member this covers what when_peer covers. At an area it covers the changes of that area.
    [[nodiscard]] result<subscription_id> on_peer_progress(progress_callback callback);

    // A bundle holds changes as bytes. `make_bundle` gives the changes that a replica at `since` lacks. A
    // large log needs several bundles: ask again with `upto()` of the last one, until a bundle has no runs.
    // A bundle is of one area, and lacks the bytes of attachments.
    // Bundles may be taken in any order, twice, or only in part. `done` is called once, on the loop.
    void make_bundle(version_vector since, std::function<void(result<bundle_content>)> done) const;
    // Applies bundles, as encode_bundle wrote them. bad_message if they are damaged.
    void take_bundle(bytes data, std::function<void(result<bundle_outcome>)> done);
    // What a member is known to have of this area, for the `since` of a bundle. Give its name, URL or id.
    // A relayed member is asked as in `exposure`. not_found names the peers.
    [[nodiscard]] result<version_vector> known_to(std::string_view member) const;

    // Stops and restarts replication with one peer, given by name, URL or id; not_found names the peers.
    result<void> pause_peer(std::string_view peer);
    // Undoes pause_peer.
    result<void> resume_peer(std::string_view peer);
    // Says that the machine's network has changed or is back. Peers without a link are dialed at once, and
    // links that do not answer within 3 s are made anew. It does not wait.
    void network_changed();

    // A copy of this replica's counters and of the state of its peers, as `weft status` shows them.
    // Counts such as `objects` and `only_here` are of this area; `areas` has the totals of the others.
    [[nodiscard]] result<replica_status> status() const;
    [[nodiscard]] std::vector<std::string> listening() const; // URLs with the ports really bound
    // The id under which this replica writes this area now. It may change at a restart, and at a reset.
    [[nodiscard]] replica_id id() const;
    // The replica id under which another member writes now, for rights on bounded counters. A new process may
    // have a new one, so ask each time. Members without a link are known, too, once something of them came.
    //
    //   not_found          there is no such member, or its id has not arrived yet
    //   invalid_argument   it is not linked, and has written under several ids of which none is known to be
    //                      the present one: names them; or it is this replica
    [[nodiscard]] result<replica_id> id_of(std::string_view member) const;
    [[nodiscard]] const std::string& name() const; // of this member
    [[nodiscard]] bool read_only() const;          // it takes no local writes
    [[nodiscard]] std::uint64_t wall_ms() const;   // Unix milliseconds, by its clock

    // A clean stop. First the replica refuses writes, and gives up the role of the primary. It waits until
    // all linked peers and the archive have what is here, at most replica_options::close_ms_max. Then it logs
    // the open run, syncs, writes the end mark, closes links, and ends every wait with `closed`.
    // It waits for no attachment, and succeeds offline: wait_until_uploaded says whether all has left.
    // From any thread, but not inside a transaction. A second call waits for the first. Once it has returned,
    // no callback runs, and subscribers get no more events. Answers that were already handed to
    // replica_options::callbacks still run there.
    // From a callback on weft's threads it only requests the close, which follows the callback. On a loop
    // that the application runs itself it waits for no peer. The directory is free once this object is
    // destroyed.
    result<void> close();
    // The same without waiting; `done` is called once, on the loop.
    void close_then(std::function<void(result<void>)> done);

private:
    friend driver& driver_of(const replica& of) { return *of.driver_; } // for weft's own parts
    friend class area_set;
    friend class presence_handle;
    friend class scoped_subscription;
    friend class touch_feed;
    friend class tree_access;
    friend class weak_replica;
    void warn(const char* event, const std::string& subject,
              const std::string& text) const override;

    // The constructor for `area`. The new replica keeps `kept` alive, and its handles use `objects`.
    replica(const std::shared_ptr<replica>& kept, const access_ref& objects);
    // A replica whose destructor does not close the driver.
    [[nodiscard]] static std::shared_ptr<replica> view_of(std::shared_ptr<driver> engine);
    // The driver of the common area. Once that is gone: this replica's own driver, which is closed by then.
    [[nodiscard]] std::shared_ptr<driver> member() const;
    [[nodiscard]] result<void> check_alone() const;
    // Freezes the areas that `into` lacks, each under the locks of all before it.
    [[nodiscard]] static result<void> freeze_rest(std::span<const std::shared_ptr<replica>> areas,
                                                  std::vector<frozen_state>& into);
    [[nodiscard]] static frozen_state frozen(core& of);
    [[nodiscard]] result<void> may_write();
    // Runs `use` with the locked core. With `sends` it is refused inside a transaction.
    result<void> with_presence(bool sends, const std::function<result<void>(core&)>& use) const;
    [[nodiscard]] commit commit_of(dot first, std::uint64_t end, hlc stamp,
                                   bool waited_for = true) const;
    void when_peer_now(std::string_view peer, peer_wait what, std::int64_t timeout_ms,
                       std::function<void(result<void>)> done);
    // With `waited_for` false the commit does not refer to the driver, so that threads do not contend for the
    // driver's reference count.
    result<commit> transact_erased(const std::function<result<void>(transaction&)>& change,
                                   bool waited_for = true);
    // Waits for replica_options::ack.
    result<commit> acknowledged(result<commit> made) const;
    [[nodiscard]] result<void> check_own_level(const core& locked) const;
    friend class attachment_commits;
    result<commit> transact_jointly(std::vector<std::string> areas,
                                    const std::function<result<void>(transaction&)>& change);
    template <class Event, class Begin>
    result<subscription_id> subscribe(std::function<void(const Event&)> callback, Begin begin);
    result<commit>
    change_members(const std::function<result<std::vector<catalogue_write>>(const core&)>& how);
    result<commit>
    change_access(const std::function<result<std::vector<catalogue_write>>(core&)>& how);
    result<commit> change_tokens(const std::vector<catalogue_write>& writes);
    [[nodiscard]] result<peer_id> peer_of(std::string_view name_url_or_id) const;
    result<void> command(std::string_view peer, bool pause);
    void ask_primary(const std::function<void(elector&, std::function<void(result<void>)>)>& what,
                     std::function<void(result<void>)> done);
    void request_primary(primary_request what, std::function<void(result<void>)> done);
    error refuse_inside(const std::string& what);
    result<void> write(operation&& op) override;
    result<void> together(const std::function<result<void>(store_access&)>& what) override;

    lifetime_token life_;        // of this object
    lifetime_token change_life_; // of the transaction that is open
    std::shared_ptr<driver> driver_;
    std::shared_ptr<replica> kept_;
    bool owns_ = true; // the destructor closes the driver
};

} // namespace weft
