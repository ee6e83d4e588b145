#include "server/http/reader.hpp"

#include "base/limits.hpp"

#include <boost/asio/buffer.hpp>
#include <boost/beast/core/string.hpp>
#include <boost/beast/http/error.hpp>

#include <algorithm>

namespace weft {
namespace http = boost::beast::http;
namespace {

// The shortest end of a body in chunks: "0", and two ends of lines. Beast 1.81 asserts that it sees all of
// that once it has seen the first line of it.
constexpr std::size_t last_chunk_bytes = 5;

// A byte of gzip stands for so many at most.
constexpr std::size_t gzip_ratio_max = 1'032;

// The header that comes first counts, if one comes twice.
void keep_first(std::string& into, std::string_view content) {
    if (into.empty()) into = content;
}

} // namespace

http_reader::http_reader() {
    header_limit(limits::http_header_bytes_max);
    body_limit(boost::none); // until the header says what is asked
}

std::size_t http_reader::take(std::string_view arrived) {
    bool in_chunks = has_header() && chunked();
    if (arrived.empty() || refused_ || is_whole() ||
        (in_chunks && arrived.size() < last_chunk_bytes))
        return 0;
    error_code failure;
    std::size_t size = put(boost::asio::buffer(arrived), failure);
    if (failure == http::error::need_more) failure = {};
    if (refused_) return size;
    // The line before a chunk and the headers behind the last one have no limit of their own.
    bool endless = !failure && size == 0 && arrived.size() >= limits::http_header_bytes_max;
    // The client of a HEAD takes no body, whatever is wrong with the request.
    if (!has_header() && request_.method.empty() && arrived.starts_with("HEAD "))
        wants_only_header_ = true;
    if (endless || failure == http::error::header_limit) {
        refused_ = refusal(
            431, {errc::over_limit, "the request's header is too large: it may have at most " +
                                        std::to_string(limits::http_header_bytes_max) + " bytes"});
    } else if (failure == http::error::body_limit) {
        refused_ = body_over_limit();
    } else if (failure) {
        refused_ = refusal(400, {errc::invalid_argument, "not HTTP: " + failure.message()});
    }
    return size;
}

std::size_t http_reader::body_bytes() const {
    std::uint64_t stated = content_length().value_or(body_bytes_max_);
    if (chunked() || stated >= body_bytes_max_) return body_bytes_max_;
    return std::min<std::size_t>(unpack_ ? stated * gzip_ratio_max : stated, body_bytes_max_);
}

http_response http_reader::body_over_limit() const {
    return refusal(413, {errc::over_limit, "the body is too large: it may have at most " +
                                               std::to_string(body_bytes_max_) + " bytes" +
                                               (unpack_ ? " when it is unpacked" : "") +
                                               ": send it in several requests"});
}

// Nothing more is read.
void http_reader::refuse(http_response answer, error_code& failure) {
    refused_ = std::move(answer);
    failure = http::error::bad_value;
}

void http_reader::on_request_impl(verb known, text method, text target, int /*version*/,
                                  error_code& /*failure*/) {
    wants_only_header_ = known == verb::head;
    request_.method = wants_only_header_ ? text("GET") : method;
    request_.content.only_header = wants_only_header_;
    request_.target = target;
}

void http_reader::on_field_impl(field known, text name, text content, error_code& failure) {
    if (has_header()) { // it stands behind the body: too late to be obeyed
        late_bytes_ += name.size() + content.size();
        if (late_bytes_ > limits::http_header_bytes_max) failure = http::error::header_limit;
        return;
    }
    if (known == field::host) keep_first(request_.host, content);
    if (known == field::origin) keep_first(request_.origin, content);
    if (known == field::authorization) keep_first(authorization_, content);
    if (known == field::content_type) keep_first(request_.content.type, content);
    if (known == field::content_range) is_partial_body_ = true;
    if (known == field::range) keep_first(request_.content.range, content);
    if (known == field::if_range) keep_first(request_.content.if_range, content);
    if (known == field::if_none_match) request_.content.if_none_match += std::string(content) + ",";
    if (known == field::if_match) request_.content.if_match += std::string(content) + ",";
    if (known == field::content_encoding)
        encoding_ += (encoding_.empty() ? "" : ", ") + std::string(content);
    if (boost::beast::iequals(name, "X-Forwarded-Host"))
        keep_first(request_.forwarded_host, content);
    if (boost::beast::iequals(name, "Sec-Fetch-Site")) keep_first(request_.fetch_site, content);
    if (boost::beast::iequals(name, "Sec-Fetch-Mode")) keep_first(request_.fetch_mode, content);
    if (known == field::expect) waits_to_go_on_ = boost::beast::iequals(content, "100-continue");
}

// Only a bundle and an attachment may be larger than a transaction.
void http_reader::on_header_impl(error_code& failure) {
    is_upload_ = request_.method == "PUT" && request_.target.starts_with("/v1/attachments/");
    if (is_upload_) {
        if (auto stated = content_length()) request_.content.length = *stated;
        if (!is_partial_body_ &&
            (encoding_.empty() || boost::beast::iequals(encoding_, "identity")))
            return;
        return refuse(refusal(400, {errc::invalid_argument,
                                    "an attachment is stored as it is sent: "
                                    "send all of it, without Content-Range and Content-Encoding"}),
                      failure);
    }
    if (request_.target.starts_with("/v1/apply")) body_bytes_max_ = limits::frame_bytes_max;
    body_limit(body_bytes_max_);
    bool has_body = chunked() || content_length().value_or(0) > 0;
    if (has_body && !encoding_.empty() && !boost::beast::iequals(encoding_, "identity")) {
        if (!boost::beast::iequals(encoding_, "gzip") &&
            !boost::beast::iequals(encoding_, "x-gzip"))
            return refuse(refusal(415, {errc::invalid_argument,
                                        "unsupported encoding: send the body uncompressed, or with "
                                        "Content-Encoding: gzip"}),
                          failure);
        unpack_ = std::make_unique<gzip_text>();
    }
    if (content_length().value_or(0) > body_bytes_max_) failure = http::error::body_limit;
}

void http_reader::on_body_init_impl(const boost::optional<std::uint64_t>& length,
                                    error_code& /*failure*/) {
    if (!is_upload_) request_.body.reserve(static_cast<std::size_t>(length.value_or(0)));
}

std::size_t http_reader::take_body(text part, error_code& failure) {
    if (!unpack_) {
        request_.body.append(part.data(), part.size());
        return part.size();
    }
    auto outcome = unpack_->put({part.data(), part.size()}, request_.body, body_bytes_max_);
    if (outcome == gzip_text::outcome::too_large) refuse(body_over_limit(), failure);
    if (outcome == gzip_text::outcome::damaged)
        refuse(refusal(400, {errc::invalid_argument, "the body is not valid gzip"}), failure);
    return part.size();
}

std::size_t http_reader::on_body_impl(text part, error_code& failure) {
    return take_body(part, failure);
}

std::size_t http_reader::on_chunk_body_impl(std::uint64_t /*left*/, text part,
                                            error_code& failure) {
    return take_body(part, failure);
}

void http_reader::on_response_impl(int /*status*/, text /*reason*/, int /*version*/,
                                   error_code& /*failure*/) {}
void http_reader::on_chunk_header_impl(std::uint64_t /*size*/, text /*extensions*/,
                                       error_code& /*failure*/) {}
void http_reader::on_finish_impl(error_code& failure) {
    if (unpack_ && !unpack_->finished())
        refuse(refusal(400, {errc::invalid_argument,
                             "the body ends in the middle of the gzip stream: send it again"}),
               failure);
}

} // namespace weft
