#pragma once
#include "base/env.hpp"
#include "transport/arrivals.hpp"
#include "transport/link.hpp"

#include <map>

namespace weft {

// URL scheme -> transport, filled explicitly by whoever builds the node. Loop thread only.
class transport_registry {
public:
    explicit transport_registry(loop& event_loop); // must outlive it
    ~transport_registry();

    // The memory budget that the links of all transports share.
    [[nodiscard]] const std::shared_ptr<arrivals>& arriving() const { return arriving_; }

    // Replaces an earlier transport of that scheme.
    void add(std::string scheme, std::unique_ptr<transport> how);

    // invalid_argument, naming the known schemes, if the URL has none of them.
    [[nodiscard]] result<std::unique_ptr<listener>>
    listen(std::string_view url, std::function<void(std::unique_ptr<link>)> on_link);

    // As transport::dial. The same error comes through `done`.
    void dial(std::string_view url, std::uint32_t timeout_ms,
              std::function<void(result<std::unique_ptr<link>>)> done);

    // Whether the URL's scheme is known; the error names the remedy.
    [[nodiscard]] result<void> check(std::string_view url) const;
    // Whether there is a transport for the URL's scheme.
    [[nodiscard]] bool knows(std::string_view url) const;
    // The schemes whose transports are private.
    [[nodiscard]] std::vector<std::string> private_schemes() const;

private:
    [[nodiscard]] result<transport*> find(std::string_view url) const;

    loop& loop_;
    std::shared_ptr<arrivals> arriving_ = std::make_shared<arrivals>();
    std::map<std::string, std::unique_ptr<transport>, std::less<>> transports_;
    std::shared_ptr<void> alive_ = std::make_shared<char>(); // posted tasks look whether it is gone
};

// Before the scheme of an own stream, it asks for weft's TLS.
inline constexpr std::string_view tls_prefix = "tls+";

// Whether links to that URL have weft's TLS.
[[nodiscard]] bool has_tls(std::string_view url);

// The two halves of "scheme:rest" or "scheme://rest"; without a colon the scheme is empty.
[[nodiscard]] std::string_view url_scheme(std::string_view url);
// What follows the scheme, without the colon and the two slashes.
[[nodiscard]] std::string_view url_rest(std::string_view url);

} // namespace weft
