#include "replica/links/own_address.hpp"

#include "transport/registry.hpp"

#include <algorithm>
#include <utility>

namespace weft {
namespace {

constexpr std::int64_t ask_ms = 6'000; // longer than a dial may take
constexpr unsigned doublings_max = 4;

// The host of a URL without brackets; empty for one that has none, such as unix:/path.
std::string_view host_of(std::string_view url) {
    if (url.find("://") == url.npos) return {};
    std::string_view rest = url_rest(url);
    rest = rest.substr(0, rest.find('/'));
    if (rest.starts_with('[')) return rest.substr(1, std::max<std::size_t>(rest.find(']'), 1) - 1);
    return rest.substr(0, rest.rfind(':'));
}

// 0.0.0.0, ::, 0
bool is_every_address(std::string_view host) {
    return !host.empty() && host.find_first_not_of("0:.") == host.npos;
}

// Also a URL without a host, such as unix:/path.
bool only_this_machine(std::string_view host) {
    return host.empty() || host.starts_with("127.") || host == "::1" || host == "localhost";
}

} // namespace

bool is_wildcard_url(std::string_view url) { return is_every_address(host_of(url)); }

own_address::own_address(const std::string& advertised, std::span<const std::string> listening,
                         std::vector<std::string> also)
    : url_(advertised), also_(std::move(also)) {
    const auto wide = is_wildcard_url;
    if (wide(url_)) url_.clear(); // nobody is reached there
    if (!url_.empty()) return;
    auto local = [](const std::string& url) { return only_this_machine(host_of(url)); };
    auto narrow = std::find_if_not(listening.begin(), listening.end(),
                                   [&](auto& url) { return wide(url) || local(url); });
    if (narrow == listening.end())
        narrow = std::find_if_not(listening.begin(), listening.end(), wide);
    if (narrow != listening.end()) url_ = *narrow;
    // Others on this machine reach a local listener; for all others one at all addresses is better.
    if (!url_.empty() && !local(url_)) return;
    if (auto found = std::find_if(listening.begin(), listening.end(), wide);
        found != listening.end())
        unknown_ = wildcard_listener_ = *found;
}

std::vector<std::string> own_address::all() const {
    std::vector<std::string> out;
    if (!url_.empty()) out.push_back(url_);
    for (const std::string& one : also_) {
        if (std::ranges::count(out, one) == 0) out.push_back(one);
    }
    return out;
}

std::string own_address::beside(const std::string& served) const {
    return is_every_address(host_of(served)) ? with_host_of(served, url_) : served;
}

void own_address::recall(const std::string& stated) {
    if (!unknown_.empty() && only_this_machine(host_of(url_)) &&
        with_host_of(unknown_, stated) == stated)
        url_ = stated;
}

bool own_address::learns_from(const std::string& link) const {
    return only_this_machine(host_of(url_)) || !only_this_machine(host_of(link));
}

bool own_address::asks(session_id session, bool only_one, instant now) {
    if (unknown_.empty() || now < next_question_ || (session == last_asked_ && !only_one))
        return false;
    last_asked_ = session;
    next_question_ = now.after_ms(ask_ms << std::min(questions_++, doublings_max));
    return true;
}

bool own_address::learn(const std::string& url) {
    if (unknown_.empty()) return false;
    bool local = only_this_machine(host_of(url));
    // A local URL is taken only while no better one is known.
    if (local && !url_.empty() && !only_this_machine(host_of(url_))) return false;
    if (!local) {
        unknown_.clear();
        questions_ = 0;
    }
    reported_miss_ = false;
    return std::exchange(url_, url) != url;
}

void own_address::lost_link(const std::string& url, bool was_last) {
    if (!was_last && only_this_machine(host_of(url))) return;
    unknown_ = wildcard_listener_;
    if (!was_last) return; // links that come and go do not speed up the asking
    next_question_ = {};
    questions_ = 0;
}

std::string with_host_of(std::string_view wide, std::string_view from) {
    std::string_view host = host_of(from);
    std::string_view rest = url_rest(wide);
    std::size_t colon = rest.rfind(':');
    // An IPv6 address with a zone is valid on one network link only.
    if (host.empty() || host.find('%') != host.npos || colon == rest.npos) return {};
    bool is_v6 = host.find(':') != host.npos;
    return std::string(url_scheme(wide)) + "://" + (is_v6 ? "[" : "") + std::string(host) +
           (is_v6 ? "]" : "") + std::string(rest.substr(colon));
}

} // namespace weft
