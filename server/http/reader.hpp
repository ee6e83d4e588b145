#pragma once
#include "base/limits.hpp"
#include "server/gzip_text.hpp"
#include "server/http/api.hpp"

#include <boost/beast/http/basic_parser.hpp>
#include <boost/version.hpp>

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace weft {

// Reads one request from the bytes of a connection, however they arrive. It keeps only the headers that weft
// uses, so only the size of the whole header bounds the others. A body in gzip is unpacked as it arrives, and
// has the limits of one that is not packed.
class http_reader final : private boost::beast::http::basic_parser<true> {
public:
    http_reader();

    // Consumes bytes from the front of `arrived`, and gives their number. After 0, call again with more bytes
    // behind the same ones.
    [[nodiscard]] std::size_t take(std::string_view arrived);

    [[nodiscard]] bool has_header() const { return is_header_done(); }
    [[nodiscard]] bool is_whole() const { return is_done(); }
    // The answer to bytes that are no request, or one over a limit. Nothing more can be taken then.
    [[nodiscard]] const std::optional<http_response>& refused() const { return refused_; }

    // These need the header.
    [[nodiscard]] bool stays_open() const { return keep_alive(); }        // after the answer
    [[nodiscard]] bool waits_to_go_on() const { return waits_to_go_on_; } // Expect: 100-continue
    // HEAD: `release` gives the request as GET, and the answer is sent without its body.
    [[nodiscard]] bool wants_only_header() const { return wants_only_header_; }
    [[nodiscard]] const std::string& authorization() const { return authorization_; }
    // How long the body is, unpacked, or the most that it may have if that is not known yet.
    [[nodiscard]] std::size_t body_bytes() const;
    [[nodiscard]] raw_request release() { return std::exchange(request_, {}); }
    // Whether the body is an attachment. It has no limit here: the request is released after its header, and
    // the caller takes the body away as it comes.
    [[nodiscard]] bool is_upload() const { return is_upload_; }
    [[nodiscard]] std::string& body() { return request_.body; }

private:
    using verb = boost::beast::http::verb;
    using field = boost::beast::http::field;
    using error_code = boost::system::error_code;
    using text = boost::beast::string_view;

    void on_request_impl(verb known, text method, text target, int version,
                         error_code& failure) override;
    void on_response_impl(int status, text reason, int version, error_code& failure) override;
    void on_field_impl(field known, text name, text content, error_code& failure) override;
#if BOOST_VERSION >= 109000
    void on_trailer_field_impl(field known, text name, text content, error_code& failure) override {
        on_field_impl(known, name, content, failure);
    }
#endif
    void on_header_impl(error_code& failure) override;
    void on_body_init_impl(const boost::optional<std::uint64_t>& length,
                           error_code& failure) override;
    std::size_t on_body_impl(text part, error_code& failure) override;
    void on_chunk_header_impl(std::uint64_t size, text extensions, error_code& failure) override;
    std::size_t on_chunk_body_impl(std::uint64_t left, text part, error_code& failure) override;
    void on_finish_impl(error_code& failure) override;
    void refuse(http_response answer, error_code& failure);
    [[nodiscard]] http_response body_over_limit() const;
    std::size_t take_body(text part, error_code& failure);

    raw_request request_;
    std::string authorization_;
    std::string encoding_;              // of the body
    std::unique_ptr<gzip_text> unpack_; // null where it is not packed
    bool waits_to_go_on_ = false;
    bool wants_only_header_ = false;
    bool is_upload_ = false;
    bool is_partial_body_ = false; // it has Content-Range
    std::size_t body_bytes_max_ = limits::http_body_bytes_max;
    std::size_t late_bytes_ = 0; // of headers behind the body
    std::optional<http_response> refused_;
};

} // namespace weft
