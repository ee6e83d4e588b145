#pragma once
#include "server/http/request.hpp"

#include <chrono>
#include <string>
#include <string_view>
#include <vector>

namespace weft {

// The names by which browsers and proxies reach the HTTP port of this machine. A page of another site can
// make its own name lead to 127.0.0.1 ("DNS rebinding"), and is then a page of this node for the browser. So
// a request without an access token has to ask for a name that no other site has.
//
//   always      localhost, names that end in .localhost, and addresses, which nobody can make lead elsewhere
//   this host   its name, NAME.local, and what /etc/hosts has on the lines with its name. No name server is
//               asked: the other site could answer
//   `also`      what --http-name says
class own_names {
public:
    explicit own_names(const std::vector<std::string>& also, std::string hosts_file = "/etc/hosts");

    // `host` as the header Host has it: perhaps with a port, in any case, with a dot at its end.
    [[nodiscard]] bool has(std::string_view host);

private:
    void refresh();

    std::vector<std::string> also_;
    std::string hosts_file_;
    std::vector<std::string> found_;
    std::chrono::steady_clock::time_point next_refresh_;
};

// invalid_argument: that is no name of a host, but a URL for example.
[[nodiscard]] result<void> check_http_name(std::string_view name);

// Who can send requests to an entrance. It is the owner of the control socket, or every program on this
// machine (which includes a browser that shows pages of other sites), or everybody. In the last case each
// request needs an access token.
enum class asked_by : std::uint8_t { owner, this_machine, everybody };

// Fails with forbidden if a browser sends the request for a page of another site. For `this_machine` it also
// fails if the request has no access token and asks for a host that is not in `names`. The error then names
// `url` as the way to the node.
//
// Browsers say in Sec-Fetch-Site who sends a request, and older ones in Origin. A proxy may have put a Host
// of its own into the request; then X-Forwarded-Host says which one the browser asked for.
[[nodiscard]] result<void> check_sender(const raw_request& from, asked_by senders,
                                        bool has_access_token, own_names& names,
                                        const std::string& url);

} // namespace weft
