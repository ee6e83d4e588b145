#include "replica/runtime/slow_strategies.hpp"

#include "base/limits.hpp"
#include "base/thread_safety.hpp"

#include <functional>
#include <map>
#include <memory>
#include <string>

namespace weft {
namespace {

class watch {
public:
    explicit watch(env& environment)
        : time_(environment.time), run_(environment.run), events_(environment.events) {}

    [[nodiscard]] instant now() const { return time_.now(); }
    // `of` is what it was asked about.
    void report_if_slow(const std::string& name, instant began,
                        const std::function<std::string()>& of) {
        instant ended = time_.now();
        std::int64_t took_ms = ended.ms_since(began);
        if (took_ms < limits::strategy_ms_slow) return;
        mutex_lock hold(mutex_);
        auto [place, fresh] = reported_at_.try_emplace(name, ended);
        if (!fresh && ended.ms_since(place->second) < limits::strategy_slow_report_ms) return;
        place->second = ended;
        std::string text = name + " took " + std::to_string(took_ms) + " ms for " + of();
        run_.post([&events = events_, text] {
            events.on({severity::warning, "conflict.slow_strategy", text});
        });
    }

private:
    time_source& time_;
    loop& run_;
    event_sink& events_;
    checked_mutex mutex_; // reads come from any thread
    std::map<std::string, instant> reported_at_ WEFT_GUARDED_BY(mutex_);
};

// Calls it under the watch, which is notified also if it throws.
template <class Function>
auto timed(watch& by, const std::string& name, const std::function<std::string()>& of,
           const Function& asked) {
    instant began = by.now();
    try {
        auto made = asked();
        by.report_if_slow(name, began, of);
        return made;
    } catch (...) {
        by.report_if_slow(name, began, of);
        throw;
    }
}

strategy timed_strategy(const std::shared_ptr<watch>& by, const strategy& inner) {
    strategy out = inner;
    out.resolve = [by, inner](const conflict& what) {
        auto of = [&what] {
            return std::to_string(what.siblings.size()) + " siblings of '" + what.path.front() +
                   "'";
        };
        return timed(*by, inner.name, of, [&] { return inner.resolve(what); });
    };
    return out;
}

} // namespace

strategy watched(const strategy& one, env& environment) {
    return timed_strategy(std::make_shared<watch>(environment), one);
}

rules watched(const rules& all, env& environment) {
    auto by = std::make_shared<watch>(environment);
    auto strategy_of = [&by](const strategy& inner) { return timed_strategy(by, inner); };
    auto check_of = [&](const rule& one) {
        auto violated = [by, inner = *one.check, key = one.key](const value& read) {
            auto of = [&key] { return "a value of '" + (key.empty() ? "*" : key) + "'"; };
            return timed(*by, "the check " + inner.name, of, [&] { return inner.violated(read); });
        };
        return bound_check{one.check->name, violated, one.check->is_missing};
    };
    return all.with_functions(strategy_of, check_of);
}

} // namespace weft
