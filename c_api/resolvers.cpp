// Resolvers whose functions are in C, or behind it.
#include "c_api/resolvers.hpp"

#include "base/system/threads.hpp"
#include "c_api/calls.hpp"
#include "c_api/records.hpp"
#include "c_api/transactions.hpp"
#include "c_api/values.hpp"
#include "replica/structs/typed_siblings.hpp"
#include "resolve/decision_cache.hpp"
#include "resolve/decision_pass.hpp"
#include "resolve/order_check.hpp"

#include <algorithm>
#include <span>
#include <thread>

namespace weft::c {
namespace {

// The type of a resolver's values, as the one member of a record.
class resolved_type {
public:
    explicit resolved_type(const weft_resolver& of) {
        shape_type& type = members_.emplace_back().type;
        members_.front().name = struct_codec::sibling_field;
        if (of.shape == nullptr && of.member != nullptr)
            misuse("a resolver's member needs a shape");
        if (of.shape == nullptr) return;
        shape_ = find<shape_handle>(of.shape)->shape;
        type = of.member == nullptr ? shape_->top : type_of_member(of.member);
        type.is_whole = type.what != member_tree::form::value;
    }
    resolved_type(const resolved_type&) = delete;
    resolved_type& operator=(const resolved_type&) = delete;

    [[nodiscard]] const shape_type& holder() const { return holder_; }
    [[nodiscard]] bool is_optional() const { return members_.front().type.is_optional; }
    // Throws wrong_type if the value has another type.
    [[nodiscard]] member_tree fit(const weft_value& content) const {
        member_tree data{.what = member_tree::form::dictionary};
        data.parts.push_back(plain_data_of(content));
        data.parts.front().name = struct_codec::sibling_field;
        return std::move(
            must(fit_to_shape(holder_, std::move(data), "the resolver's")).parts.front());
    }

private:
    [[nodiscard]] const shape_type& type_of_member(const std::string& name) const {
        const auto found = std::ranges::find(*shape_->top.members, name, &shape_member::name);
        if (found == shape_->top.members->end()) misuse("the shape has no member '" + name + "'");
        const shape_type& type = found->type;
        if (type.stored_as != type_kind::lww_register || type.what == member_tree::form::set ||
            type.what == member_tree::form::list)
            misuse("counters, texts, sets and lists merge by themselves, and take no resolver");
        if (type.what != member_tree::form::value && !type.is_whole)
            misuse("the member '" + name +
                   "' merges field by field: store it as {\"whole\": TYPE}");
        return type;
    }

    std::shared_ptr<const whole_shape> shape_;
    std::vector<shape_member> members_;
    shape_type holder_{.what = member_tree::form::record, .members = &members_};
};

// One call of a resolver's function. A weft_decision points to it.
struct open_decision {
    const resolved_type& type;
    value_tree tree = {};
    std::vector<weft_sibling> siblings = {};
    std::vector<member_tree> as_read = {};
    std::optional<member_tree> made = {};
    std::optional<error> failure = {};
};
thread_local open_decision* deciding = nullptr;

open_decision& decision_of(weft_decision* which) {
    if (which == nullptr || static_cast<void*>(which) != deciding)
        misuse("a decision is valid only in the call of the resolver that got it");
    return *deciding;
}

result<std::optional<member_tree>> ask_function(const weft_resolver& who, open_decision& now) {
    later_frees frees;
    auto leave = [](open_decision*) { deciding = nullptr; };
    std::unique_ptr<open_decision, decltype(leave)> entered(deciding = &now);
    const std::uint64_t errors = errors_of_thread();
    const weft_code code = who.function(now.siblings.data(), now.siblings.size(),
                                        reinterpret_cast<weft_decision*>(&now), who.context);
    entered.reset();
    // This thread may hold the replica's lock, or be one that a close waits for.
    if (!frees.kept.empty()) {
        start_thread([kept = std::exchange(frees.kept, {})] {
            for (const auto& one : kept) one->on_free();
        }).detach();
    }
    if (!now.failure && code == WEFT_OK) return std::move(now.made);
    const std::string returned =
        "it returned " + std::string(weft_code_name(code)) +
        (errors == errors_of_thread() ? "" : std::string(" after: ") + weft_why());
    return fail(code == WEFT_INCOMPATIBLE ? errc::incompatible : errc::aborted,
                now.failure ? now.failure->detail : returned);
}

strategy strategy_of(const weft_resolver& who, std::shared_ptr<const resolved_type> type) {
    given(who.function, "a resolver's function");
    auto resolve = [who, type = std::move(type)](const conflict& what) {
        open_decision now{*type};
        auto read = [&now](const sibling& one, const stored_fields& from) {
            member_tree member = std::move(read_by_shape(from, now.type.holder()).parts.front());
            now.siblings.push_back({value_of_member(now.tree, member), one.member.c_str(),
                                    one.region.c_str(), one.stamp.raw});
            return now.as_read.emplace_back(std::move(member));
        };
        auto ask = [&] { return ask_function(who, now); };
        return struct_codec::resolve_typed(what, {type->is_optional(), read, ask});
    };
    return must(struct_codec::make_typed_strategy(given(who.name, "a resolver's name"), resolve));
}

} // namespace

bool is_in_resolver() { return deciding != nullptr; }

std::vector<strategy> strategies_of(const weft_resolver* all, std::size_t count) {
    std::vector<strategy> out;
    if (count > 0) given(all, "the resolvers");
    for (const weft_resolver& one : std::span(all, count)) {
        strategy fresh = strategy_of(one, std::make_shared<resolved_type>(one));
        if (std::ranges::count(out, fresh.name, &strategy::name) > 0)
            misuse("two resolvers are called '" + fresh.name + "'");
        fresh.resolve = with_decision_cache(std::move(fresh.resolve));
        out.push_back(std::move(fresh));
    }
    return out;
}

extern "C" weft_code weft_decide(weft_decision* decision, const weft_value* content) {
    return guarded([&] {
        open_decision& now = decision_of(decision);
        for (std::size_t at = 0; at < now.siblings.size(); ++at) {
            if (content != &now.siblings[at].value) continue;
            now.made = now.as_read[at]; // it may lack a member that has no default
            return;
        }
        try {
            now.made = now.type.fit(*given(content, "the result"));
        } catch (const error& why) {
            now.failure = why;
            throw;
        }
    });
}

extern "C" weft_code weft_fail(weft_decision* decision, const char* why) {
    return guarded([&] { decision_of(decision).failure = {errc::aborted, given(why, "why")}; });
}

extern "C" weft_code weft_after_pass(void (*function)()) {
    return function != nullptr && decision_pass::call_at_end(function) ? WEFT_OK : WEFT_NOT_FOUND;
}

extern "C" weft_code weft_check_resolver(const weft_resolver* checked, const weft_sibling* siblings,
                                         size_t count) {
    return guarded([&] {
        check_outside();
        const auto type = std::make_shared<resolved_type>(*given(checked, "the resolver"));
        std::vector<sibling> all;
        for (const weft_sibling& one : std::span(given(siblings, "the siblings"), count)) {
            all.push_back({{},
                           hlc{one.stamp},
                           std::nullopt,
                           one.member == nullptr ? "" : one.member,
                           one.region == nullptr ? "" : one.region});
            value content = must(struct_codec::register_value(type->fit(one.value)));
            if (!content.is_absent()) all.back().content = std::move(content);
        }
        must(check_resolver(strategy_of(*checked, type), all));
    });
}

} // namespace weft::c
