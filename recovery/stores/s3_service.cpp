#include "recovery/stores/s3_service.hpp"

#include "base/system/machine.hpp"
#include "recovery/stores/s3_credentials.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <random>
#include <thread>

namespace weft {
namespace {

// Services allow 15 minutes. A clock that is less wrong than this is never the cause.
constexpr std::int64_t clock_error_s_min = 60;

std::int64_t unix_now_s() {
    return std::chrono::duration_cast<std::chrono::seconds>(
               std::chrono::system_clock::now().time_since_epoch())
        .count();
}

// "Sat, 19 Dec 2026 22:16:27 GMT"; -1 if it is not of that form.
std::int64_t parse_http_date(std::string_view text) {
    constexpr std::string_view months = "JanFebMarAprMayJunJulAugSepOctNovDec";
    std::tm parts{};
    std::array<char, 4> month{};
    if (std::sscanf(std::string(text).c_str(), "%*3s, %2d %3s %4d %2d:%2d:%2d", &parts.tm_mday,
                    month.data(), &parts.tm_year, &parts.tm_hour, &parts.tm_min,
                    &parts.tm_sec) != 6)
        return -1;
    std::size_t at = months.find(month.data());
    if (at == std::string_view::npos) return -1;
    parts.tm_mon = static_cast<int>(at / 3);
    parts.tm_year -= 1900;
    return utc_seconds(parts);
}

bool worth_another_try(const s3_reply& reply) {
    constexpr std::array passing{408U, 429U, 500U, 502U, 503U, 504U};
    constexpr std::array<std::string_view, 5> passing_codes{"SlowDown", "RequestTimeout",
                                                            "InternalError", "OperationAborted",
                                                            "ConditionalRequestConflict"};
    unsigned status = reply.answer.status;
    if (status < 300) return !reply.done; // what stands in it is an error, or it was cut off
    return std::find(passing.begin(), passing.end(), status) != passing.end() ||
           std::find(passing_codes.begin(), passing_codes.end(), reply.code()) !=
               passing_codes.end();
}

// Some services take no bucket in the path: "Please use virtual hosted style to access."
bool wants_bucket_in_host(const s3_reply& refused) {
    for (std::string_view field : {"Code", "Message"}) {
        std::string_view text = refused.document.text_of(field);
        auto has = [&](std::string_view part) { return text.find(part) != std::string_view::npos; };
        if (has("PathStyle") || (has("irtual") && (has("ost") || has("tyle")))) return true;
    }
    return false;
}

std::string_view right_for(const s3_request& request) {
    if (request.query.contains("list-type")) return "s3:ListBucket";
    if (request.method == "GET")
        return "s3:GetObject, and s3:ListBucket where what is missing looks forbidden";
    if (request.method != "DELETE") return "s3:PutObject";
    return request.query.contains("uploadId") ? "s3:AbortMultipartUpload" : "s3:DeleteObject";
}

} // namespace

s3_service::s3_service(s3_settings settings, s3_credentials credentials,
                       std::unique_ptr<s3_connection> connection)
    : settings_(std::move(settings)), credentials_(std::move(credentials)),
      connection_(std::move(connection)), random_(std::random_device{}()) {}

result<std::unique_ptr<s3_service>> s3_service::open(s3_settings settings) {
    auto credentials = find_s3_credentials(settings.credentials_file);
    if (!credentials) return fail(credentials.error());
    auto connection = open_s3_connection(settings.endpoint, settings.quiet_ms_max);
    if (!connection) return fail(connection.error());
    return std::unique_ptr<s3_service>(
        new s3_service(std::move(settings), std::move(*credentials), std::move(*connection)));
}

// One try, as the settings are by now.
result<s3_answer> s3_service::exchange(const s3_request& request, std::uint64_t body_bytes_max) {
    s3_request sent = request;
    sent.path = settings_.root_path + (request.path.empty() ? "" : "/") + request.path;
    if (sent.path.empty()) sent.path = "/";
    sent.headers["host"] = settings_.host;
    sign(sent, credentials_, settings_.region, unix_now_s() + clock_error_s_);
    return connection_->exchange(sent, body_bytes_max);
}

result<s3_reply> s3_service::ask(const s3_request& request, const expected& expect) {
    s3_request sent = request;
    if (std::string sum = request.method == "PUT" ? content_md5(request.body) : ""; !sum.empty())
        sent.headers["content-md5"] = sum;
    s3_reply out;
    for (unsigned tries = 1;; ++tries) {
        bool maybe_stale = connection_->used();
        auto answer = exchange(sent, expect.body_bytes_max);
        std::string why;
        if (answer) {
            out.answer = std::move(*answer);
            std::int64_t there_s = parse_http_date(out.answer.header("date"));
            if (there_s > 0) clock_ms_ = static_cast<std::uint64_t>(there_s) * 1'000;
            bool fine = out.answer.status < 300;
            out.document = {};
            if (!fine || !expect.document.empty())
                out.document = read_xml(as_text(out.answer.body)).value_or(xml_document{});
            out.done = fine && out.document.root == expect.document;
            if (!fine && tries < settings_.tries) {
                auto mended = mend_cause(out);
                if (!mended) return fail(mended.error());
                if (*mended) continue;
            }
            if (!worth_another_try(out) || tries == settings_.tries) return out;
            out.repeated = true;
            why = refusal(request, out).value().detail;
        } else {
            errc code = answer.error().code;
            bool passing = code == errc::unreachable || code == errc::link_lost;
            why = where(request) + ": " + answer.error().detail;
            if (!passing || tries == settings_.tries) {
                return fail(
                    passing ? errc::unreachable : code,
                    why + (passing ? ", at the last of " + std::to_string(tries) + " tries" : ""));
            }
            if (code == errc::link_lost) out.repeated = true;
            if (maybe_stale) continue; // the next one gets a fresh connection
        }
        pause(tries, why);
    }
}

// Tries to mend the cause of a refusal. Returns whether the request should be sent again.
result<bool> s3_service::mend_cause(const s3_reply& refused) {
    const s3_answer& answer = refused.answer;
    std::string before = settings_.endpoint.host;
    std::string region(refused.document.text_of("Region"));
    if (region.empty()) region = answer.header("x-amz-bucket-region");
    bool mended = move_to_region(settings_, region);
    if (settings_.may_name_bucket_in_host && wants_bucket_in_host(refused)) {
        name_bucket_in_host(settings_);
        mended = true;
    }
    if (mended && settings_.endpoint.host != before) {
        auto fresh = open_s3_connection(settings_.endpoint, settings_.quiet_ms_max);
        if (!fresh) return fail(fresh.error());
        connection_ = std::move(*fresh);
    }
    if (mended || (answer.status != 400 && answer.status != 401 && answer.status != 403))
        return mended;

    std::int64_t there = parse_http_date(answer.header("date"));
    std::int64_t error_s = there - unix_now_s();
    if (there >= 0 && std::abs(error_s - clock_error_s_) >= clock_error_s_min) {
        clock_error_s_ = error_s;
        return true;
    }
    auto fresh = find_s3_credentials(settings_.credentials_file);
    if (!fresh || *fresh == credentials_) return false;
    credentials_ = std::move(*fresh);
    return true;
}

void s3_service::pause(unsigned tries, const std::string& why) {
    if (on_wait_) on_wait_(why);
    std::uint64_t ms = std::min<std::uint64_t>(
        settings_.pause_ms_max, std::uint64_t{settings_.pause_ms_min} << std::min(tries - 1, 20U));
    std::this_thread::sleep_for(std::chrono::milliseconds(ms - random_.below(ms / 2 + 1)));
}

std::string s3_service::where(const s3_request& request) const {
    return "s3://" + settings_.bucket + (request.path.empty() ? "" : "/") + request.path;
}

// Text of the service on one line, without what it may repeat of our credentials.
std::string s3_service::without_secrets(std::string_view foreign) const {
    std::string out(foreign);
    constexpr std::string_view mask = "***";
    for (const std::string& hidden :
         {credentials_.key_id, credentials_.secret, credentials_.session_token}) {
        std::size_t at = hidden.empty() ? std::string::npos : out.find(hidden);
        for (; at != std::string::npos; at = out.find(hidden, at + mask.size()))
            out.replace(at, hidden.size(), mask);
    }
    for (char& c : out) c = static_cast<unsigned char>(c) < ' ' ? ' ' : c;
    return presentable(std::move(out), 300);
}

// What to do about an object that cannot be read before the service has copied it back.
std::string s3_service::how_to_bring_back(const s3_request& request, const s3_reply& reply) const {
    std::string kind = without_secrets(reply.document.text_of("StorageClass"));
    bool by_itself =
        !reply.document.text_of("AccessTier").empty(); // it then stays where it is read
    return "a rule of the bucket moved it to deep storage" +
           (kind.empty() ? "" : " (" + kind + ")") +
           ". Bring it back, which takes hours: aws s3api restore-object --bucket " +
           settings_.bucket + " --key " + request.path + " --restore-request " +
           (by_itself ? "'{}'" : "Days=7") + "; and let the rule leave out " + where({}) +
           (settings_.prefix.empty() ? "" : "/" + settings_.prefix);
}

tl::unexpected<error> s3_service::refusal(const s3_request& request, const s3_reply& reply) const {
    std::string_view code = reply.code();
    std::string text = where(request) + ": " + settings_.host + " refuses " + request.method +
                       " with HTTP " + std::to_string(reply.answer.status);
    if (!code.empty())
        text += ", " + without_secrets(code) + ": " +
                without_secrets(reply.document.text_of("Message"));
    if (reply.answer.status < 300 && code.empty())
        text += " and an answer that is cut off or empty";

    if (code == "InvalidObjectState")
        return fail(errc::forbidden, text + "; " + how_to_bring_back(request, reply));

    std::string region = without_secrets(reply.document.text_of("Region"));
    if (region.empty()) region = without_secrets(reply.answer.header("x-amz-bucket-region"));
    if (!region.empty() && region != settings_.region) {
        text += "; the bucket is in the region " + region + ", and not in " + settings_.region +
                ": set the region, in AWS_REGION for example";
    } else if (reply.answer.status < 400 && reply.answer.status >= 300) {
        std::string target = without_secrets(reply.answer.header("location"));
        if (!target.empty()) text += "; it sends requests on to " + target + ": name that endpoint";
    } else if (code == "RequestTimeTooSkewed") {
        text += "; the clock of this machine is wrong: set it, by NTP for example";
    } else if (code == "SignatureDoesNotMatch" || code == "InvalidAccessKeyId") {
        text += "; the key id or the secret is not right";
    } else if (code == "ExpiredToken" || code == "ExpiredTokenException" ||
               code == "InvalidToken" || code == "InvalidTokenId" ||
               code == "TokenRefreshRequired" || reply.answer.status == 401) {
        text += "; get new credentials. A node reads a file of them again by itself, but not its "
                "environment";
    } else if (code == "NoSuchBucket") {
        text += "; make the bucket first";
    } else if (reply.answer.status == 403) {
        text += "; the credentials need the permission " + std::string(right_for(request));
    }
    return fail(errc::io_failed, std::move(text));
}

} // namespace weft
