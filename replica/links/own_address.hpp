#pragma once
#include "base/env.hpp"
#include "base/ids.hpp"

#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace weft {

// The URL at which other members reach this replica.
//
//   given    an operator gave the URL, or a listener is bound to one address. That URL never changes
//   learned  a listener at all addresses of the machine (0.0.0.0, [::]) does not know which of them lead
//            here. So the replica asks a linked member (address_message). It asks again after it lost a link
//            with another machine, because its own machine may have a new address
class own_address {
public:
    own_address() = default;
    // `advertised` may be empty.
    own_address(const std::string& advertised, std::span<const std::string> listening,
                std::vector<std::string> also = {});
    // The first address; empty if there is none, or if it is not known yet.
    [[nodiscard]] const std::string& url() const { return url_; }
    // That one, and the further addresses that an operator gave. Each stands once.
    [[nodiscard]] std::vector<std::string> all() const;
    [[nodiscard]] bool is_dialable() const { return !url_.empty() || !also_.empty(); }
    // The listener whose address is to be learned; empty if the replica knows where it is reached.
    [[nodiscard]] const std::string& unknown() const { return unknown_; }

    // The URL at which others reach another service of this machine, such as https://0.0.0.0:7480. A wildcard
    // host is replaced by the host of `url`. Empty while that host is not known.
    [[nodiscard]] std::string beside(const std::string& served) const;

    // Takes the URL that the replica stated in an earlier run, if its port is the same. It holds until a
    // better one is learned.
    void recall(const std::string& stated);
    // Whether the member behind a link with that URL may know a better address. A member on this machine
    // knows no address that works from other machines.
    [[nodiscard]] bool learns_from(const std::string& link) const;
    // Whether to ask somebody on that link now. If so, nobody else is asked for a while.
    [[nodiscard]] bool asks(session_id session, bool only_one, instant now);
    // A member says that this URL leads here. True if the own URL has changed.
    [[nodiscard]] bool learn(const std::string& url);
    // A member found no URL that leads here. True the first time, when that is to be reported.
    [[nodiscard]] bool missed() {
        return !unknown_.empty() && !is_dialable() && !std::exchange(reported_miss_, true);
    }
    // A link with that URL ended.
    void lost_link(const std::string& url, bool was_last);

private:
    std::string url_;
    std::vector<std::string> also_;
    std::string wildcard_listener_; // the listener at all addresses; empty if an address was given
    std::string unknown_;
    session_id last_asked_{};
    instant next_question_;
    unsigned questions_ = 0;
    bool reported_miss_ = false;
};

// Whether a URL names all addresses of a machine, as tcp://0.0.0.0:7411 does.
[[nodiscard]] bool is_wildcard_url(std::string_view url);

// The URL of a listener at all addresses, with the host of the URL `from` in their place. Empty if other
// members cannot use that host.
[[nodiscard]] std::string with_host_of(std::string_view wide, std::string_view from);

} // namespace weft
