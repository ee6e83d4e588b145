#pragma once
#include "find/last_write.hpp"  // IWYU pragma: export
#include "find/live_change.hpp" // IWYU pragma: export
#include "find/query.hpp"       // IWYU pragma: export
#include "replica/api/replica.hpp"
#include "replica/api/weak_replica.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace weft {

// Gets the objects of a query, one in each call.
using object_visitor = std::function<void(const frozen_object&)>;

// Some rows of a result, and where they end.
template <class Struct>
struct result_page : page_end {
    std::vector<keyed<Struct>> rows;
};

// The part of live_result that does not depend on the struct.
class live_objects {
public:
    live_objects(const weak_replica& of, object_query asked);

    // Visits the result as it is now, in the order of the query.
    [[nodiscard]] result<void> for_each(const object_visitor& visit) const;
    // The same, and it says where the result ends.
    [[nodiscard]] result<page_end> page(const object_visitor& visit) const;
    // As live_result::count.
    [[nodiscard]] result<std::size_t> count() const;
    // As live_result::on_count.
    [[nodiscard]] result<scoped_subscription>
    on_count(std::function<void(std::size_t)> callback) const;
    // As live_result::on_change.
    [[nodiscard]] result<scoped_subscription> on_change(live_callback callback) const;
    // The same. If the result is empty at first, `begins_empty` is called.
    [[nodiscard]] result<scoped_subscription> on_change(live_callback callback,
                                                        std::function<void()> begins_empty) const;
    // Gives the differences since the last call with this `seen`, in the caller's thread, and then the gaps.
    // `seen` is null at first. The gaps are left out if nothing has changed.
    [[nodiscard]] result<std::optional<result_gaps>> take_changes(std::shared_ptr<const void>& seen,
                                                                  const live_callback& visit) const;
    // As live_result::gaps.
    [[nodiscard]] result<result_gaps> gaps() const;
    // As live_result::on_gaps.
    [[nodiscard]] result<scoped_subscription>
    on_gaps(std::function<void(const result_gaps&)> callback) const;

private:
    class state;
    std::shared_ptr<state> state_;
};

// The result of a query, kept current. Copies share one result. It may outlive its replica; calls then fail
// with `closed`.
//
//   cost    making one reads the collection, or what an index names. Then only changed objects are read, and
//           never under the replica's lock. It keeps the keys that match, and no content
//   threads every call from any thread, also from callbacks; not inside a transaction
template <has_fields Struct>
class live_result {
public:
    explicit live_result(live_objects of) : objects_(std::move(of)) {}

    // The result now, with all changes that were committed before this call.
    [[nodiscard]] result<std::vector<keyed<Struct>>> items() const {
        std::vector<keyed<Struct>> out;
        auto read = objects_.for_each(appender_to(out));
        if (!read) return fail(read.error());
        return out;
    }
    // The same, with the cursor for the next page.
    [[nodiscard]] result<result_page<Struct>> page() const {
        std::vector<keyed<Struct>> rows;
        auto end = objects_.page(appender_to(rows));
        if (!end) return fail(end.error());
        return result_page<Struct>{std::move(*end), std::move(rows)};
    }

    // As collection_handle::count, so `first` and `start_after` do not limit it. The first call reads all
    // matches, and the result keeps their keys from then on.
    [[nodiscard]] result<std::size_t> count() const { return objects_.count(); }
    // Calls `callback` with `count` once at first, and then whenever it changes.
    [[nodiscard]] result<scoped_subscription>
    on_count(std::function<void(std::size_t)> callback) const {
        return objects_.on_count(std::move(callback));
    }

    // Calls `callback` with each object of the result as `inserted`, and then with each difference. The calls
    // end with the returned subscription, which may outlive this object. Nothing waits for a slow callback:
    // it gets the differences between what it saw last and what is there when it is called.
    [[nodiscard]] result<scoped_subscription> on_change(live_callback callback) const {
        return objects_.on_change(std::move(callback));
    }

    // Calls `callback` with the whole result at first, also if it is empty, and then whenever it changes.
    // The subscription keeps a copy of the rows, and reads only those that change.
    [[nodiscard]] result<scoped_subscription>
    on_items(std::function<void(const std::vector<keyed<Struct>>&)> callback) const {
        struct follower {
            decltype(callback) show;
            live_list<Struct> rows = {};
        };
        auto kept = std::make_shared<follower>(follower{std::move(callback)});
        return objects_.on_change(
            [kept](const live_change& change) {
                kept->rows.apply(change);
                if (change.is_last) kept->show(kept->rows);
            },
            [kept] { kept->show(kept->rows); });
    }

    // What the result lacks now: unreadable objects, and whether its area has come.
    [[nodiscard]] result<result_gaps> gaps() const { return objects_.gaps(); }
    // Calls `callback` with `gaps` once at first, and then whenever they change.
    [[nodiscard]] result<scoped_subscription>
    on_gaps(std::function<void(const result_gaps&)> callback) const {
        return objects_.on_gaps(std::move(callback));
    }

private:
    static object_visitor appender_to(std::vector<keyed<Struct>>& rows) {
        return [&rows](const frozen_object& one) {
            rows.push_back({std::string(one.borrowed_key()), one.get<Struct>().value()});
        };
    }

    live_objects objects_;
};

// Gives the objects of one state to `visit`, in the order of the query.
[[nodiscard]] result<void> find_objects(const weak_replica& in, object_query asked,
                                        const object_visitor& visit, result_gaps* gaps = nullptr);
// The same, and it says where they end.
[[nodiscard]] result<page_end> find_page(const weak_replica& in, object_query asked,
                                         const object_visitor& visit, result_gaps* gaps = nullptr);
// As collection_handle::count.
[[nodiscard]] result<std::size_t> count_objects(const weak_replica& in, const object_query& asked,
                                                result_gaps* gaps = nullptr);

// The maps whose keys begin with a prefix, as structs. Given by replica::collection. It holds no objects:
// each call reads the replica. Keys are whole keys, with the prefix.
//
//   auto tasks = r.collection<task>("task:");
//   tasks.put("task:7", {.title = "Charge", .owner = "r2d2"});
//   auto mine = tasks.live(weft::where(&task::owner) == "r2d2", weft::order_by(&task::due), weft::first(10));
//
//   errors  invalid_argument for a key without the prefix; else as map_handle
template <has_fields Struct>
class collection_handle {
public:
    // Nothing if there is no such map.
    [[nodiscard]] result<std::optional<Struct>> get(std::string_view key) const {
        if (auto good = check(key); !good) return fail(good.error());
        return map_at(key).template get<Struct>();
    }
    // Writes the members that differ. Inside a transaction, use t.map(key).put(content) instead, and for
    // documents t.remove_wins_map(key).put(content).
    result<void> put(std::string_view key, const Struct& content) const {
        auto good = check(key);
        if (good && has_documents_)
            return document_handle(access_, object_path().child(key)).put(content);
        return good ? map_at(key).put(content) : good;
    }
    // As map_handle::update: tasks.update("task:7", [](task& one) { one.done = true; });
    template <std::invocable<Struct&> Change>
    result<void> update(std::string_view key, Change change) const {
        auto good = check(key);
        return good ? map_at(key).template update<Struct>(std::move(change)) : good;
    }
    // Makes the compiler warn of a forgotten `&`.
    template <std::invocable<Struct&> Change>
        requires struct_codec::takes_copy<Change, Struct>
    [[deprecated("the function takes a copy of the record, so update writes nothing: add an &")]]
    result<void> update(std::string_view key, Change change) const {
        return update(key, [&](Struct& content) { return change(content); });
    }
    // Updates the object, or creates it: as map_handle::upsert.
    template <std::invocable<Struct&> Change>
    result<void> upsert(std::string_view key, Change change) const {
        auto good = check(key);
        if (good && has_documents_)
            return document_handle(access_, object_path().child(key))
                .template upsert<Struct>(std::move(change));
        return good ? map_at(key).template upsert<Struct>(std::move(change)) : good;
    }
    // Saves a form, as map_handle::update.
    result<void> update(std::string_view key, const Struct& as_read, const Struct& edited) const {
        auto good = check(key);
        return good ? map_at(key).update(as_read, edited) : good;
    }
    // Removes the map of that key, as far as this replica has seen it.
    result<void> remove(std::string_view key) const {
        auto good = check(key);
        return good ? map_at(key).remove() : good;
    }

    // `find` and `live` take any number of conditions, which must all hold, any number of orders,
    // `first` and `start_after`. Without arguments they give all objects, in the order of their keys.
    // `find` also takes a pointer to result_gaps, which then names the objects with an unreadable field.
    // Without it, such an object is wrong_type. Only those of devices and of newer programs are left out,
    // with an event. A named area that has not come is then not_here_yet. Before the first state of the
    // common area, `find` gives this member's own writes, and an event says so.
    template <class... Parts>
    [[nodiscard]] result<std::vector<keyed<Struct>>> find(Parts... parts) const {
        std::vector<keyed<Struct>> out;
        result_gaps* gaps = nullptr;
        (take_gaps(gaps, parts), ...);
        auto read = find_objects(of_, filling(out, query_of(std::move(parts)...)), {}, gaps);
        if (!read) return fail(read.error());
        return out;
    }
    // As `find`, with the cursor for the next page. A row that does not change is on exactly one page,
    // whatever is written between the pages.
    //
    //   auto next = tasks.page(weft::order_by(&task::due), weft::first(20), weft::start_after(last.cursor));
    template <class... Parts>
    [[nodiscard]] result<result_page<Struct>> page(Parts... parts) const {
        std::vector<keyed<Struct>> rows;
        result_gaps* gaps = nullptr;
        (take_gaps(gaps, parts), ...);
        auto end = find_page(of_, filling(rows, query_of(std::move(parts)...)), {}, gaps);
        if (!end) return fail(end.error());
        return result_page<Struct>{std::move(*end), std::move(rows)};
    }
    // How many objects meet the conditions, on all pages. It reads only the fields of the conditions, so it
    // also counts an object that `find` leaves out for another, unreadable field. Of result_gaps it fills in
    // `is_complete`.
    template <class... Parts>
    [[nodiscard]] result<std::size_t> count(Parts... parts) const {
        result_gaps* gaps = nullptr;
        (take_gaps(gaps, parts), ...);
        return count_objects(of_, query_of(std::move(parts)...), gaps);
    }
    // As `find`, but the result is kept current.
    template <class... Parts>
    [[nodiscard]] live_result<Struct> live(Parts... parts) const {
        static_assert(!(std::is_pointer_v<Parts> || ...), "a live result has gaps() and on_gaps()");
        object_query asked = query_of(std::move(parts)...);
        asked.check = [left_out = asked.left_out](const frozen_object& one) {
            Struct content{};
            return one.read_into(content, left_out.get());
        };
        return live_result<Struct>({of_, std::move(asked)});
    }

    // Who wrote the value that a member has now, and when: `tasks.last_write("task:7", &task::owner)`.
    // Further pointers lead into nested structs. Nothing if the member has no field, as an empty optional.
    //
    //   errors  not_found: no such object. wrong_type: counters, texts, sets, lists and maps do not record it
    template <class T, class Owner, class... Inner>
    [[nodiscard]] result<std::optional<write_stamp>>
    last_write(std::string_view key, T Owner::* member, Inner... inner) const {
        static_assert(std::same_as<Owner, Struct> &&
                          std::is_object_v<inner_member_type<T, Inner...>>,
                      "last_write needs a member of the collection's struct");
        if (auto good = check(key); !good) return fail(good.error());
        return last_write_of(of_, key,
                             std::array{stored_member_of(member), stored_member_of(inner)...});
    }

private:
    friend class replica;
    collection_handle(const replica& of, access_ref access, std::string prefix, bool has_documents)
        : of_(of), access_(std::move(access)), prefix_(std::move(prefix)),
          has_documents_(has_documents) {}

    [[nodiscard]] result<void> check(std::string_view key) const {
        if (key.starts_with(prefix_)) return {};
        return fail(errc::invalid_argument, "the key lacks this collection's prefix '" + prefix_ +
                                                "': give '" + prefix_ + std::string(key) + "'");
    }
    [[nodiscard]] map_handle map_at(std::string_view key) const {
        return {access_, object_path().child(key)};
    }

    static void add(object_query& to, condition<Struct> part) {
        to.test = object_test::both(std::move(to.test), std::move(part.test));
    }
    static void add(object_query& to, ordering<Struct> part) {
        to.order.push_back(std::move(part.by));
    }
    static void add(object_query& to, first_objects part) { to.count = part.count; }
    static void add(object_query& to, page_start part) { to.cursor = std::move(part.cursor); }
    template <std::predicate<const Struct&> Function>
    static void add(object_query& to, Function part) {
        add(to, where<Struct>(std::move(part)));
    }
    static object_query filling(std::vector<keyed<Struct>>& rows, object_query asked) {
        asked.check = [&rows, left_out = asked.left_out](const frozen_object& one) {
            rows.push_back({std::string(one.borrowed_key()), Struct{}});
            auto failure = one.read_into(rows.back().content, left_out.get());
            if (failure) rows.pop_back();
            return failure;
        };
        return asked;
    }
    static void add(object_query& /*to*/, result_gaps* /*part*/) {}
    template <class Part>
    static void take_gaps(result_gaps*& gaps, const Part& part) {
        if constexpr (std::is_pointer_v<Part>) gaps = part;
    }
    template <class... Parts>
    [[nodiscard]] object_query query_of(Parts... parts) const {
        object_query out{prefix_};
        (add(out, std::move(parts)), ...);
        return out;
    }

    weak_replica of_;
    access_ref access_;
    std::string prefix_;
    bool has_documents_;
};

template <has_fields Struct>
collection_handle<Struct> replica::collection(std::string prefix) const {
    return {*this, access_, std::move(prefix), false};
}
template <has_fields Struct>
collection_handle<Struct> replica::documents(std::string prefix) const {
    return {*this, access_, std::move(prefix), true};
}

} // namespace weft
