#include "find/collection.hpp"

#include "base/unreadable_block.hpp"
#include "find/left_out.hpp"
#include "find/live_count.hpp"
#include "find/matches.hpp"
#include "replica/api/touch_feed.hpp"

#include <exception>
#include <mutex>

namespace weft {
namespace {

void visit_rows(const frozen_state& state, const shown_rows& rows, const object_visitor& visit) {
    for (const shown_row& row : rows.rows()) visit(state.find_map(row.place.key.name()).value());
}

std::vector<std::string> fields_read_by(const object_query& asked) {
    std::vector<std::string> out = asked.test.fields;
    for (const member_order& by : asked.order) {
        out.push_back(by.member.field);
        out.insert(out.end(), by.member.former.begin(), by.member.former.end());
    }
    return out;
}

result<frozen_state> state_for_query(replica& of, const std::string& prefix, result_gaps* gaps) {
    if (gaps != nullptr) return touch_feed::freeze(of, gaps->is_complete);
    if (auto here = of.check_synced(); !here) return fail(here.error());
    bool is_complete = true;
    auto state = touch_feed::freeze(of, is_complete);
    if (state && !is_complete) touch_feed::warn_of_first_state(of, prefix);
    return state;
}

result<page_end> run_query(const weak_replica& in, object_query asked, matches::use how,
                           const object_visitor& visit, result_gaps* gaps) try {
    auto open = in.lock();
    if (!open) return fail(open.error());
    auto start = start_of(asked);
    if (!start) return fail(start.error());
    auto state = state_for_query(**open, asked.prefix, gaps);
    if (!state) return fail(state.error());
    matches found(std::move(asked), std::move(*start), how);
    found.read_all(*state);
    found.show(*state);
    if (gaps != nullptr) {
        gaps->unreadable = found.unreadable();
    } else if (!found.unreadable().empty()) {
        for (const unreadable_object& one : found.unreadable()) {
            if (auto may = check_left_out(*state, one); !may) return fail(may.error());
        }
        touch_feed::warn(**open, found.asked().prefix, found.unreadable().front());
    }
    touch_feed::warn(**open, std::exchange(*found.asked().left_out, {}));
    if (visit) visit_rows(*state, *found.shown(), visit);
    return how == matches::use::page ? found.end_of_page(*state) : page_end();
} catch (const unreadable_block& why) {
    return fail(why.error());
}

} // namespace

result<void> find_objects(const weak_replica& in, object_query asked, const object_visitor& visit,
                          result_gaps* gaps) {
    auto done = run_query(in, std::move(asked), matches::use::once, visit, gaps);
    return done ? result<void>() : fail(done.error());
}

result<page_end> find_page(const weak_replica& in, object_query asked, const object_visitor& visit,
                           result_gaps* gaps) {
    return run_query(in, std::move(asked), matches::use::page, visit, gaps);
}

result<std::size_t> count_objects(const weak_replica& in, const object_query& asked,
                                  result_gaps* gaps) try {
    auto open = in.lock();
    if (!open) return fail(open.error());
    auto state = state_for_query(**open, asked.prefix, gaps);
    if (!state) return fail(state.error());
    return matches::count(*state, asked);
} catch (const unreadable_block& why) {
    return fail(why.error());
}

class live_objects::state {
public:
    // The rows of the result, and the state from which they were read.
    struct moment {
        std::shared_ptr<const shown_rows> rows;
        frozen_state objects;
        result_gaps gaps;
    };

    state(weak_replica of, object_query asked)
        : of_(std::move(of)), start_(start_of(asked)),
          found_(std::move(asked), start_.value_or(std::nullopt), matches::use::live),
          touched_(found_.asked().prefix, fields_read_by(found_.asked())) {}

    [[nodiscard]] const weak_replica& of() const { return of_; }
    [[nodiscard]] const std::string& prefix() const { return found_.asked().prefix; }

    [[nodiscard]] result<std::size_t> count() try {
        auto open = readable();
        if (!open) return fail(open.error());
        std::lock_guard hold(mutex_);
        return count_.now(**open);
    } catch (const unreadable_block& why) {
        return fail(why.error());
    }

    // Brings the result up to date. Gives nothing if `known` is still the result.
    [[nodiscard]] result<std::optional<moment>> now(const shown_rows* known = nullptr,
                                                    result<page_end>* end = nullptr) try {
        auto open = readable();
        if (!open) return fail(open.error());
        std::lock_guard hold(mutex_);
        // Freezing the state slows writers down, so the touched keys are checked first. Mostly none of them
        // matters.
        auto taken = touched_.take(**open);
        if (!taken) return fail(taken.error());
        note_touched(*taken);
        if (!reads_all_ && keys_to_read_.empty() && known == found_.shown().get())
            return std::nullopt;

        std::optional<frozen_state> objects;
        taken = touched_.take(**open, &objects);
        if (!objects) return fail(taken.error());
        note_touched(*taken);
        read(*objects, end);
        if (!found_.unreadable().empty())
            touch_feed::warn(**open, prefix(), found_.unreadable().front());
        touch_feed::warn(**open, std::exchange(*found_.asked().left_out, {}));
        return moment{found_.shown(), *objects, {found_.unreadable(), touched_.is_complete()}};
    } catch (const unreadable_block& why) {
        return fail(why.error());
    }

private:
    [[nodiscard]] result<std::shared_ptr<replica>> readable() const {
        if (!start_) return fail(start_.error());
        auto open = of_.lock();
        if (!open || !touch_feed::is_inside_call(**open)) return open;
        return fail(errc::nested_transaction,
                    "a live result cannot be read in a transaction: read it outside of the "
                    "transaction, or use `find` inside");
    }
    void note_touched(const touched_keys& keys) {
        reads_all_ = reads_all_ || keys.is_all();
        if (reads_all_) return;
        keys.for_each([this](std::string_view key, bool matters) {
            if (!keys_to_read_.empty() && keys_to_read_.back() == key) return;
            if (matters || found_.shows(key)) keys_to_read_.emplace_back(key);
        });
    }
    void read(const frozen_state& objects, result<page_end>* end) {
        // If a value_traits of the application throws, the next call begins anew.
        bool all = std::exchange(reads_all_, true);
        std::vector<std::string> keys = std::exchange(keys_to_read_, {});
        if (all) {
            found_.read_all(objects);
        } else {
            for (const std::string& key : keys) found_.read_again(objects, key);
        }
        found_.show(objects);
        if (end != nullptr) *end = found_.end_of_page(objects);
        reads_all_ = false;
    }

    const weak_replica of_;
    const result<std::optional<ranked_key>> start_;
    std::mutex mutex_; // guards the members below; taken before the replica's lock
    matches found_;
    touch_feed touched_;
    live_count count_{found_.asked()};
    std::vector<std::string> keys_to_read_;
    bool reads_all_ = true;
};

// The first reading may take long, so it runs in the caller's thread and not in a callback. If it fails,
// later calls report the error.
live_objects::live_objects(const weak_replica& of, object_query asked)
    : state_(std::make_shared<state>(of, std::move(asked))) {
    (void)state_->now();
}

result<void> live_objects::for_each(const object_visitor& visit) const try {
    auto now = state_->now();
    if (!now) return fail(now.error());
    visit_rows(now->value().objects, *now->value().rows, visit);
    return {};
} catch (const unreadable_block& why) {
    return fail(why.error());
}

result<page_end> live_objects::page(const object_visitor& visit) const try {
    result<page_end> end;
    auto now = state_->now(nullptr, &end);
    if (!now) return fail(now.error());
    visit_rows(now->value().objects, *now->value().rows, visit);
    return end;
} catch (const unreadable_block& why) {
    return fail(why.error());
}

result<std::size_t> live_objects::count() const { return state_->count(); }

result<scoped_subscription>
live_objects::on_count(std::function<void(std::size_t)> callback) const {
    auto open = state_->of().lock();
    if (!open) return fail(open.error());
    if (auto now = state_->count(); !now) return fail(now.error());
    auto deliver = [kept = state_, last = std::make_shared<std::optional<std::size_t>>(),
                    callback = std::move(callback)] {
        if (const auto now = kept->count(); now && std::exchange(*last, *now) != *now)
            callback(*now);
    };
    return (*open)->on_touch(state_->prefix(), std::move(deliver));
}

result<std::optional<result_gaps>> live_objects::take_changes(std::shared_ptr<const void>& seen,
                                                              const live_callback& visit) const
    try {
    const auto* before = static_cast<const shown_rows*>(seen.get());
    auto now = state_->now(before);
    if (!now) return fail(now.error());
    if (!*now || (*now)->rows.get() == before) return std::nullopt;
    const shown_rows nothing_yet;
    for (live_change& one : differences(before != nullptr ? *before : nothing_yet, *(*now)->rows)) {
        if (one.what != live_change::kind::removed) one.object = (*now)->objects.find_map(one.key);
        visit(one);
    }
    seen = (*now)->rows;
    return std::move((*now)->gaps);
} catch (const unreadable_block& why) {
    return fail(why.error());
}

result<result_gaps> live_objects::gaps() const {
    auto now = state_->now();
    if (!now) return fail(now.error());
    return std::move(now->value().gaps);
}

result<scoped_subscription>
live_objects::on_gaps(std::function<void(const result_gaps&)> callback) const {
    auto open = state_->of().lock();
    if (!open) return fail(open.error());
    struct reported {
        std::shared_ptr<const shown_rows> rows;
        std::optional<result_gaps> gaps;
    };
    auto deliver = [kept = state_, last = std::make_shared<reported>(),
                    callback = std::move(callback)] {
        auto now = kept->now(last->rows.get());
        if (!now || !*now) return;
        last->rows = (*now)->rows;
        if (std::exchange(last->gaps, (*now)->gaps) != (*now)->gaps) callback((*now)->gaps);
    };
    return (*open)->on_touch(state_->prefix(), std::move(deliver));
}

result<scoped_subscription> live_objects::on_change(live_callback callback) const {
    return on_change(std::move(callback), {});
}

result<scoped_subscription> live_objects::on_change(live_callback callback,
                                                    std::function<void()> begins_empty) const {
    auto open = state_->of().lock();
    if (!open) return fail(open.error());
    if (auto now = state_->now(); !now) return fail(now.error());
    const auto nothing_yet = std::make_shared<const shown_rows>();
    auto delivered = std::make_shared<std::shared_ptr<const shown_rows>>(nothing_yet);
    auto deliver = [kept = state_, delivered, nothing_yet, callback = std::move(callback),
                    begins_empty = std::move(begins_empty)] {
        auto still = kept->of().lock();
        auto now = kept->now(delivered->get());
        if (!still || !now || !*now) return;
        auto before = std::exchange(*delivered, (*now)->rows);
        if (begins_empty && before == nothing_yet && (*delivered)->empty()) return begins_empty();
        std::exception_ptr thrown; // the other differences are delivered all the same
        for (live_change& one : differences(*before, **delivered)) {
            if (touch_feed::has_subscription_ended(**still)) break;
            if (one.what != live_change::kind::removed)
                one.object = (*now)->objects.find_map(one.key);
            try {
                callback(one);
            } catch (...) {
                thrown = std::current_exception();
            }
        }
        if (thrown) std::rethrow_exception(thrown);
    };
    return (*open)->on_touch(state_->prefix(), std::move(deliver));
}

} // namespace weft
