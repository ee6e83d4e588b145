// Records that are found or followed by a query.
#include "c_api/calls.hpp"
#include "c_api/queues.hpp"
#include "c_api/records.hpp"
#include "c_api/replicas.hpp"
#include "find/collection.hpp"
#include "find/shape_query.hpp"

namespace weft::c {
namespace {

using answer_parts = std::vector<std::pair<std::string_view, weft_value>>;

named_sort_keys sort_keys_by(weft_sort_key key_of, void* context) {
    if (key_of == nullptr) return {};
    return [key_of, context](const std::string& name, std::string_view text) {
        const std::string ended(text);
        for (std::string key((16 * text.size()) + 64, '\0');;) {
            const std::int64_t size =
                key_of(context, name.c_str(), ended.c_str(), ended.size(), key.data(), key.size());
            if (size < 0) throw error{errc::aborted, "the sort key '" + name + "' has failed"};
            if (std::cmp_less(size, key.size()))
                return key.substr(0, static_cast<std::size_t>(size));
            key.resize(static_cast<std::size_t>(size) + 1);
        }
    };
}

shape_query query_by(const char* prefix, const whole_shape& shape, const char* query,
                     weft_sort_key key_of, void* context) {
    return must(parse_query(given(prefix, "the prefix"), shape.top, query == nullptr ? "{}" : query,
                            sort_keys_by(key_of, context)));
}

std::optional<unreadable_object> read_record(const frozen_object& one, const whole_shape& shape,
                                             value_tree& tree, weft_value& into,
                                             std::optional<element_fragment>* left_out) {
    return one.with_fields(
        [&](const stored_fields& fields) { into = record_of(tree, fields, shape); }, left_out);
}

void add_gaps(answer_parts& to, value_tree& tree, const result_gaps& gaps) {
    auto unreadable = [&](const unreadable_object& one) {
        return object_of(tree, {{"key", tree.text(one.key)},
                                {"field", tree.text(one.field)},
                                {"why", tree.text(one.why().detail)}});
    };
    to.emplace_back("unreadable", tree.array(gaps.unreadable, unreadable));
    to.emplace_back("is_complete", tree.scalar(gaps.is_complete));
}

weft_value answer_to(shape_query asked, const weak_replica& area, const whole_shape& shape,
                     value_tree& tree) {
    result_gaps gaps;
    if (asked.only_counts) {
        const std::size_t count = must(count_objects(area, asked, &gaps));
        return object_of(
            tree, {{"count", tree.scalar(count)}, {"is_complete", tree.scalar(gaps.is_complete)}});
    }
    std::vector<std::pair<std::string, weft_value>> records;
    asked.check = [&, left_out = asked.left_out](const frozen_object& one) {
        weft_value record{};
        auto failure = read_record(one, shape, tree, record, left_out.get());
        if (!failure) records.emplace_back(one.borrowed_key(), record);
        return failure;
    };
    std::optional<page_end> end;
    if (asked.is_page) {
        end = must(find_page(area, std::move(asked), {}, &gaps));
    } else {
        must(find_objects(area, std::move(asked), {}, &gaps));
    }
    answer_parts answer{
        {"records", tree.fields(records, [](const std::string&, weft_value one) { return one; })}};
    add_gaps(answer, tree, gaps);
    if (end) {
        answer.emplace_back("cursor", tree.text(end->cursor));
        answer.emplace_back("has_more", tree.scalar(end->has_more));
    }
    return object_of(tree, answer);
}

// Makes the events of weft_live.
class followed_query {
public:
    followed_query(live_objects of, std::shared_ptr<const whole_shape> shape, bool only_counts)
        : shape_(std::move(shape)), live_(std::move(of)), only_counts_(only_counts) {}

    const weft_value* operator()() { return only_counts_ ? next_count() : next_changes(); }

private:
    const weft_value* next_count() {
        const std::size_t now = must(live_.count());
        if (std::exchange(count_, now) == now) return nullptr;
        return hand_out_value(
            [now](value_tree& tree) { return object_of(tree, {{"count", tree.scalar(now)}}); });
    }

    const weft_value* next_changes() {
        auto tree = std::make_shared<value_tree>();
        std::vector<weft_value> changes;
        const auto gaps = must(live_.take_changes(seen_, [&](const live_change& one) {
            answer_parts parts{{"what", tree->text(to_string(one.what))},
                               {"key", tree->text(one.key)},
                               {"at", tree->scalar(one.at)},
                               {"from", tree->scalar(one.from)}};
            if (one.object) {
                weft_value& record = parts.emplace_back("record", weft_value{}).second;
                (void)read_record(*one.object, *shape_, *tree, record,
                                  nullptr); // `check` has passed
            }
            changes.push_back(object_of(*tree, parts));
        }));
        if (!gaps || (std::exchange(gaps_, gaps) == gaps && changes.empty())) return nullptr;
        answer_parts event{{"changes", tree->array(changes, [](weft_value one) { return one; })}};
        add_gaps(event, *tree, *gaps);
        tree->root = object_of(*tree, event);
        return static_cast<const weft_value*>(hand_out(tree, &tree->root));
    }

    std::shared_ptr<const whole_shape> shape_; // the query borrows it
    live_objects live_;
    bool only_counts_;
    // What the last event has told.
    std::shared_ptr<const void> seen_;
    std::optional<result_gaps> gaps_;
    std::optional<std::size_t> count_;
};

} // namespace

extern "C" weft_code weft_find(weft_replica* replica, const char* prefix, weft_shape* shape,
                               const char* query, const weft_value** out) {
    return weft_find_sorted(replica, prefix, shape, query, nullptr, nullptr, out);
}

extern "C" weft_code weft_find_sorted(weft_replica* replica, const char* prefix, weft_shape* shape,
                                      const char* query, weft_sort_key key_of, void* context,
                                      const weft_value** out) {
    return guarded([&] {
        given(out, "out");
        auto by = find<shape_handle>(shape)->shape;
        replica_call call(replica);
        shape_query asked = query_by(prefix, *by, query, key_of, context);
        *out = hand_out_value([&](value_tree& tree) {
            return answer_to(std::move(asked), weak_replica(call.area()), *by, tree);
        });
    });
}

extern "C" weft_code weft_live(weft_replica* replica, const char* prefix, weft_shape* shape,
                               const char* query, weft_sort_key key_of, weft_record_check accepts,
                               void* context, weft_queue** out) {
    return guarded([&] {
        given(out, "out");
        auto by = find<shape_handle>(shape)->shape;
        replica_call call(replica);
        shape_query asked = query_by(prefix, *by, query, key_of, context);
        const bool only_counts = asked.only_counts;
        if (only_counts) asked.count = 0;
        asked.check = [by, accepts, context, left_out = asked.left_out](const frozen_object& one) {
            value_tree tree;
            auto failure = read_record(one, *by, tree, tree.root, left_out.get());
            if (failure || accepts == nullptr) return failure;
            const std::string key(one.borrowed_key());
            const int verdict = accepts(context, key.c_str(), &tree.root);
            if (verdict < 0) throw error{errc::aborted, "the check of '" + key + "' has failed"};
            if (verdict == 0) failure = {key, "", "a value that the application refuses"};
            return failure;
        };
        const live_objects live(weak_replica(call.area()), std::move(asked));
        (void)must(live.gaps()); // as for a wrong cursor
        *out = queue_on_touch(call, prefix, followed_query(live, by, only_counts));
    });
}

} // namespace weft::c
