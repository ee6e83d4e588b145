#pragma once
#include <tl/expected.hpp>

#include <concepts>
#include <cstdint>
#include <exception>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

// Clang warns where what a call gives is used after its owner. GCC has no such attribute.
#ifdef __clang__
#define WEFT_BORROWED [[clang::lifetimebound]]
#else
#define WEFT_BORROWED
#endif

namespace weft {

// What failed, for programs. The text of an `error` is for people.
enum class errc : std::uint8_t {
    invalid_argument,   // a key, field, text, option or URL that is not well formed
    over_limit,         // a bound of base/limits.hpp would be crossed
    wrong_type,         // the object or value there has another type
    not_found,          // no such object, field, peer or file
    outdated,           // what a caller decided on has changed since it was read
    bound_exceeded,     // beyond the local rights of a bounded counter, or beyond a rule's bound
    nested_transaction, // a transaction was started inside a transaction
    aborted,            // the transaction's function asked to roll back
    closed,             // the replica, link or file is closed
    over_budget,        // the state or memory budget is full
    timed_out,          // unknown, not rolled back
    bad_frame,          // length or checksum of a frame
    bad_message,        // a frame that is not a protocol message
    bad_run,            // a run whose bytes do not decode
    dot_reused,         // one origin, one counter, two contents
    duplicate_replica,  // two live replicas with one id
    wrong_cluster,      // the peer belongs to another cluster
    incompatible,       // no common protocol version, codec or format
    clock_ahead,        // a peer's clock is too far from ours
    unreachable,        // nobody answers at that address
    link_lost,          // the link broke or fell silent
    io_failed,          // the operating system refused
    disk_full,          // no space left
    log_damaged,        // a log record before the durable mark is unreadable
    locked,             // another process holds the directory
    stale_token,        // the fencing token is of an earlier primary
    read_only,          // this replica takes no local writes
    unauthenticated,    // the request has no access token, or one that the node does not know
    forbidden,          // an access token, or the grants of a device, do not allow this
    not_held,           // this member does not hold that area
    not_here_yet,       // this member holds the area, and its state has not come yet
    wrong_key,          // a directory's key is missing or wrong, or the directory has none
};

// What a caller does about an error.
enum class reaction : std::uint8_t { correct_call, retry, reconnect, drop_session, stop_replica };

[[nodiscard]] std::string_view to_string(errc code);
// What a caller should do about an error with that code.
[[nodiscard]] reaction reaction_to(errc code);

// Why a call failed: a code for programs, and a text for people.
struct error {
    errc code;
    // Where, why and the remedy: "tcp://db2:7411 frame 12: body 9 MiB, limit 4 MiB"
    std::string detail;

    bool operator==(const error&) const = default;
};

// "over_limit: key of 1,025 bytes, limit 1,024"
[[nodiscard]] std::string to_string(const error& failure);

// A T, or the error that stands in its place.
//
//   if (auto n = r.counter("n").read()) use(*n); else complain(to_string(n.error()));
//   use(r.counter("n").read().value()); // throws the error
//
// Without a T, `value()`, `*` and `->` throw tl::bad_expected_access<weft::error>: its what() is the text of
// the error, "timed_out: ...". What is taken out of a temporary is a T of its own, so that
// `for (auto& key : *r.keys())` works. But `->` only lends: before C++23 `for (auto& p : r.status()->peers)`
// reads freed memory, so name that result first. Clang warns there.
template <class T>
using result = tl::expected<T, error>;

// Throw for a result: its error, or that it holds none.
[[noreturn]] void throw_failure(const error& why);
[[noreturn]] void throw_no_failure(); // error() was called on a result that has a value
// Throws std::invalid_argument. Headers call it, because Clang refuses `throw` under -fno-exceptions.
[[noreturn]] void throw_invalid_argument(const char* why);

#ifdef _GLIBCXX_DEBUG
// That macro changes the layout of the standard containers. Only a weft that was built with it defines this
// function, so the linker refuses a mixture, and names the cause.
bool program_has_glibcxx_debug_but_weft_was_built_without_it();
inline const bool debug_containers_match =
    program_has_glibcxx_debug_but_weft_was_built_without_it();
#endif

// Whether T is a tl::expected, with any type of error.
template <class T>
inline constexpr bool is_expected = false;
template <class T, class E>
inline constexpr bool is_expected<tl::expected<T, E>> = true;

} // namespace weft

namespace tl {

template <>
class bad_expected_access<weft::error> : public std::exception {
public:
    explicit bad_expected_access(weft::error why)
        : why_(std::move(why)), text_(weft::to_string(why_)) {}

    [[nodiscard]] const char* what() const noexcept override { return text_.c_str(); }
    [[nodiscard]] const weft::error& error() const& { return why_; }
    [[nodiscard]] weft::error& error() & { return why_; }
    [[nodiscard]] weft::error error() && { return std::move(why_); }

private:
    weft::error why_;
    std::string text_;
};

// weft::result: it has what the general template has, checks each access, and gives no references into
// temporaries.
template <class T>
class expected<T, weft::error> {
    struct nothing {
        bool operator==(const nothing&) const = default;
    };
    using content = std::conditional_t<std::is_void_v<T>, nothing, T>;
    template <class U>
    static constexpr bool is_content =
        !std::is_void_v<T> && !weft::is_expected<std::remove_cvref_t<U>> &&
        !std::same_as<std::remove_cvref_t<U>, in_place_t> &&
        !std::same_as<std::remove_cvref_t<U>, unexpected<weft::error>>;

public:
    using value_type = T;
    using error_type = weft::error;
    using unexpected_type = unexpected<weft::error>;

    expected()
        requires std::is_default_constructible_v<content>
        : content_(std::in_place) {}
    template <class U = content>
        requires(is_content<U> && std::is_constructible_v<content, U>)
    explicit(!std::is_convertible_v<U, content>) expected(U&& from)
        : content_(std::in_place, std::forward<U>(from)) {}
    template <class U>
        requires std::is_constructible_v<content, const U&>
    explicit(!std::is_convertible_v<const U&, content>)
        expected(const expected<U, weft::error>& from) {
        from ? void(content_.emplace(*from)) : void(error_ = from.error());
    }
    template <class U>
        requires std::is_constructible_v<content, U>
    explicit(!std::is_convertible_v<U, content>) expected(expected<U, weft::error>&& from) {
        from ? void(content_.emplace(std::move(*from))) : void(error_ = std::move(from.error()));
    }
    template <class E>
        requires std::is_constructible_v<weft::error, const E&>
    expected(const unexpected<E>& why) : error_(why.value()) {}
    template <class E>
        requires std::is_constructible_v<weft::error, E>
    expected(unexpected<E>&& why) : error_(std::move(why.value())) {}
    template <class... Arguments>
        requires std::is_constructible_v<content, Arguments...>
    explicit expected(in_place_t /*here*/, Arguments&&... arguments)
        : content_(std::in_place, std::forward<Arguments>(arguments)...) {}
    template <class... Arguments>
    explicit expected(unexpect_t /*here*/, Arguments&&... arguments)
        : error_{std::forward<Arguments>(arguments)...} {}

    template <class... Arguments>
    content& emplace(Arguments&&... arguments) {
        return content_.emplace(std::forward<Arguments>(arguments)...);
    }
    void swap(expected& other) { std::swap(*this, other); }

    [[nodiscard]] bool has_value() const noexcept { return content_.has_value(); }
    explicit operator bool() const noexcept { return content_.has_value(); }

    const content& operator*() const& WEFT_BORROWED { return held(); }
    content& operator*() & WEFT_BORROWED { return held(); }
    content operator*() && { return std::move(held()); }
    const content* operator->() const WEFT_BORROWED { return &held(); }
    content* operator->() WEFT_BORROWED { return &held(); }

    std::add_lvalue_reference_t<const T> value() const& WEFT_BORROWED {
        return static_cast<std::add_lvalue_reference_t<const T>>(held());
    }
    std::add_lvalue_reference_t<T> value() & WEFT_BORROWED {
        return static_cast<std::add_lvalue_reference_t<T>>(held());
    }
    T value() && { return static_cast<T>(std::move(held())); }

    [[nodiscard]] const weft::error& error() const& WEFT_BORROWED { return why(); }
    [[nodiscard]] weft::error& error() & WEFT_BORROWED { return why(); }
    [[nodiscard]] weft::error error() && { return std::move(why()); }

    template <class U>
    content value_or(U&& otherwise) const& {
        return content_ ? *content_ : static_cast<content>(std::forward<U>(otherwise));
    }
    template <class U>
    content value_or(U&& otherwise) && {
        return content_ ? std::move(*content_) : static_cast<content>(std::forward<U>(otherwise));
    }

    // As of tl::expected.
    template <class Next>
    auto and_then(Next&& next) & {
        return chain(*this, std::forward<Next>(next));
    }
    template <class Next>
    auto and_then(Next&& next) const& {
        return chain(*this, std::forward<Next>(next));
    }
    template <class Next>
    auto and_then(Next&& next) && {
        return chain(std::move(*this), std::forward<Next>(next));
    }
    template <class Next>
    auto map(Next&& next) & {
        return convert(*this, std::forward<Next>(next));
    }
    template <class Next>
    auto map(Next&& next) const& {
        return convert(*this, std::forward<Next>(next));
    }
    template <class Next>
    auto map(Next&& next) && {
        return convert(std::move(*this), std::forward<Next>(next));
    }
    template <class Next>
    auto transform(Next&& next) & {
        return map(std::forward<Next>(next));
    }
    template <class Next>
    auto transform(Next&& next) const& {
        return map(std::forward<Next>(next));
    }
    template <class Next>
    auto transform(Next&& next) && {
        return std::move(*this).map(std::forward<Next>(next));
    }
    template <class Next>
    auto map_error(Next&& next) & {
        return convert_error(*this, std::forward<Next>(next));
    }
    template <class Next>
    auto map_error(Next&& next) const& {
        return convert_error(*this, std::forward<Next>(next));
    }
    template <class Next>
    auto map_error(Next&& next) && {
        return convert_error(std::move(*this), std::forward<Next>(next));
    }
    template <class Next>
    auto transform_error(Next&& next) & {
        return map_error(std::forward<Next>(next));
    }
    template <class Next>
    auto transform_error(Next&& next) const& {
        return map_error(std::forward<Next>(next));
    }
    template <class Next>
    auto transform_error(Next&& next) && {
        return std::move(*this).map_error(std::forward<Next>(next));
    }
    template <class Next>
    expected or_else(Next&& next) & {
        return recover(*this, std::forward<Next>(next));
    }
    template <class Next>
    expected or_else(Next&& next) const& {
        return recover(*this, std::forward<Next>(next));
    }
    template <class Next>
    expected or_else(Next&& next) && {
        return recover(std::move(*this), std::forward<Next>(next));
    }

private:
    // Calls `next` with the content of `self`, or without an argument if T is void.
    template <class Self, class Next>
    static decltype(auto) call(Self&& self, Next&& next) {
        if constexpr (std::is_void_v<T>)
            return std::invoke(std::forward<Next>(next));
        else
            return std::invoke(std::forward<Next>(next), *std::forward<Self>(self));
    }
    template <class Self, class Next>
    static auto chain(Self&& self, Next&& next) {
        using out = std::remove_cvref_t<decltype(call(std::forward<Self>(self), next))>;
        if (!self) return out(unexpect, std::forward<Self>(self).error());
        return out(call(std::forward<Self>(self), next));
    }
    template <class Self, class Next>
    static auto convert(Self&& self, Next&& next) {
        using made = std::decay_t<decltype(call(std::forward<Self>(self), next))>;
        using out = expected<made, weft::error>;
        if (!self) return out(unexpect, std::forward<Self>(self).error());
        if constexpr (std::is_void_v<made>) {
            call(std::forward<Self>(self), next);
            return out();
        } else {
            return out(in_place, call(std::forward<Self>(self), next));
        }
    }
    template <class Self, class Next>
    static auto convert_error(Self&& self, Next&& next) {
        using made = std::decay_t<decltype(std::invoke(next, std::forward<Self>(self).error()))>;
        using out = expected<T, std::conditional_t<std::is_void_v<made>, monostate, made>>;
        if (self) {
            if constexpr (std::is_void_v<T>)
                return out();
            else
                return out(in_place, *std::forward<Self>(self));
        } else if constexpr (std::is_void_v<made>) {
            std::invoke(next, std::forward<Self>(self).error());
            return out(unexpect, monostate{});
        } else {
            return out(unexpect, std::invoke(next, std::forward<Self>(self).error()));
        }
    }
    template <class Self, class Next>
    static expected recover(Self&& self, Next&& next) {
        if (self) return std::forward<Self>(self);
        if constexpr (std::is_void_v<decltype(std::invoke(next,
                                                          std::forward<Self>(self).error()))>) {
            // The error of a temporary is passed as a copy, because it is returned afterwards.
            using passed = std::conditional_t<std::is_lvalue_reference_v<Self>,
                                              decltype(self.error()), weft::error>;
            std::invoke(next, static_cast<passed>(self.error()));
            return std::forward<Self>(self);
        } else {
            return std::invoke(next, std::forward<Self>(self).error());
        }
    }

    [[nodiscard]] const content& held() const {
        if (!content_) weft::throw_failure(error_);
        return *content_;
    }
    [[nodiscard]] content& held() { return const_cast<content&>(std::as_const(*this).held()); }
    [[nodiscard]] const weft::error& why() const {
        if (content_) weft::throw_no_failure();
        return error_;
    }
    [[nodiscard]] weft::error& why() {
        return const_cast<weft::error&>(std::as_const(*this).why());
    }

    std::optional<content> content_;
    weft::error error_{}; // of a result without content
};

} // namespace tl

namespace weft {

// Makes an error that converts to any result: `return fail(errc::not_found, "no such peer");`
[[nodiscard]] tl::unexpected<error> fail(errc code, std::string detail);
[[nodiscard]] tl::unexpected<error> fail(error failure);

} // namespace weft
