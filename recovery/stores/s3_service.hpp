#pragma once
#include "base/random.hpp"
#include "recovery/stores/s3_connection.hpp"
#include "recovery/stores/s3_document.hpp"
#include "recovery/stores/s3_settings.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace weft {

struct s3_reply {
    s3_answer answer;
    xml_document document = {}; // of an answer that should be one, and of a refusal
    bool done = false;          // status 2xx, and the document that was expected
    bool repeated = false;      // the service may have done it already at an earlier try

    [[nodiscard]] std::string_view code() const { return document.text_of("Code"); } // of a refusal
};

// Sends requests to an S3 service. It signs them, tries again while that may help, and explains refusals. It
// also mends some causes of a refusal. It corrects a wrong local clock by the service's time, and reads
// refused credentials again. If no region was given, it takes the one that the service names. It moves the
// bucket into the host name if the service asks for that.
class s3_service {
public:
    // invalid_argument   no credentials, or certificates that cannot be read
    [[nodiscard]] static result<std::unique_ptr<s3_service>> open(s3_settings settings);

    struct expected {
        std::string_view document = {}; // name of the outermost element; empty: no XML
        std::uint64_t body_bytes_max = 16U << 20U;
    };
    // The last answer, also where it is a refusal. `request.path` is a key, or empty for the bucket.
    //
    //   unreachable   no answer, in any try
    [[nodiscard]] result<s3_reply> ask(const s3_request& request, const expected& expect);

    // Turns a refusal into an error that says where, why, and the remedy.
    [[nodiscard]] tl::unexpected<error> refusal(const s3_request& request,
                                                const s3_reply& reply) const;

    // Sets the callback that gets the reason before each pause.
    void set_wait_callback(std::function<void(const std::string& why)> callback) {
        on_wait_ = std::move(callback);
    }

    // The time in the last answer, in Unix milliseconds; nothing if there was none.
    [[nodiscard]] std::optional<std::uint64_t> clock_ms() const { return clock_ms_; }
    [[nodiscard]] const s3_settings& settings() const { return settings_; }

private:
    s3_service(s3_settings settings, s3_credentials credentials,
               std::unique_ptr<s3_connection> connection);
    [[nodiscard]] std::string where(const s3_request& request) const;
    [[nodiscard]] std::string without_secrets(std::string_view foreign) const;
    [[nodiscard]] std::string how_to_bring_back(const s3_request& request,
                                                const s3_reply& reply) const;
    [[nodiscard]] result<s3_answer> exchange(const s3_request& request,
                                             std::uint64_t body_bytes_max);
    [[nodiscard]] result<bool> mend_cause(const s3_reply& refused);
    void pause(unsigned tries, const std::string& why);

    s3_settings settings_;
    s3_credentials credentials_;
    std::unique_ptr<s3_connection> connection_;
    std::int64_t clock_error_s_ = 0; // to be added to this machine's time
    std::optional<std::uint64_t> clock_ms_;
    random_generator random_;
    std::function<void(const std::string& why)> on_wait_;
};

} // namespace weft
