#include "recovery/stores/s3_store.hpp"

#include "recovery/stores/s3_service.hpp"

#include <algorithm>
#include <limits>

namespace weft {
namespace {

// Larger objects go up in parts of this size, or of a larger one where they would be too many.
constexpr std::uint64_t part_bytes_min = 8U << 20U;
constexpr std::uint64_t parts_max = 10'000;
constexpr std::uint64_t refusal_bytes_max = 1U << 20U;

bool is_not_there(const s3_reply& reply) {
    return reply.answer.status == 404 && reply.code() != "NoSuchBucket";
}

// A service, or a proxy before it, that does not know If-None-Match.
bool knows_no_conditions(const s3_reply& reply) {
    return reply.answer.status == 501 ||
           (reply.answer.status == 400 && reply.code() == "NotImplemented");
}

std::string in_xml(std::string_view text) {
    std::string out;
    for (char c : text) {
        if (c == '&') {
            out += "&amp;";
        } else if (c == '<') {
            out += "&lt;";
        } else {
            out += c;
        }
    }
    return out;
}

class s3_store final : public object_store {
public:
    explicit s3_store(std::unique_ptr<s3_service> service) : service_(std::move(service)) {}

    // All members write the same objects, so most are there already: to ask first saves sending them.
    result<bool> put(std::string_view name, byte_view content) override {
        if (auto good = check_object_name(name); !good) return fail(good.error());
        std::string key = key_of(name);
        auto there = exists(key);
        if (!there) return fail(there.error());
        if (*there) return false;
        if (content.size() > part_bytes_min) return put_in_parts(key, content);
        return put_if_absent({.method = "PUT", .path = key, .body = content}, {}, content);
    }

    result<bytes> get(std::string_view name, std::uint64_t offset, std::uint64_t size) override {
        if (auto good = check_object_name(name); !good) return fail(good.error());
        std::string key = key_of(name);
        bytes out;
        for (;;) {
            std::uint64_t wanted =
                std::min(size - out.size(), service_->settings().answer_bytes_max);
            auto part = read(key, offset + out.size(), wanted);
            if (!part) return part;
            bool ends = part->size() < wanted;
            if (out.empty()) {
                out = std::move(*part);
            } else {
                out.insert(out.end(), part->begin(), part->end());
            }
            if (ends || out.size() == size) return out;
        }
    }

    result<std::vector<stored_object>> list(std::string_view prefix,
                                            std::string_view after) override {
        const std::string& root = service_->settings().prefix;
        std::vector<stored_object> out;
        s3_request request{.method = "GET", .path = {}};
        request.query = {{"list-type", "2"}, {"encoding-type", "url"}, {"prefix", key_of(prefix)}};
        if (!after.empty()) request.query["start-after"] = key_of(after);
        for (bool more = true; more;) {
            auto reply = service_->ask(request, {.document = "ListBucketResult"});
            if (!reply) return fail(reply.error());
            if (!reply->done) return service_->refusal(request, *reply);
            auto page = read_s3_page(reply->document);
            if (!page) return fail(page.error());
            // Where a service gives no continuation token, the last key says where to go on. One that knows
            // only the first version of lists takes it as `marker`.
            std::string field =
                page->continuation_token.empty() ? "start-after" : "continuation-token";
            std::string next = page->continuation_token;
            if (next.empty() && !page->objects.empty()) next = page->objects.back().name;
            more = page->more;
            if (more && (next.empty() || next == request.query[field])) {
                return fail(errc::io_failed,
                            place() + ": " + service_->settings().host +
                                " gives the same page of its list again and again");
            }
            request.query[field] = next;
            if (page->continuation_token.empty()) request.query["marker"] = next;
            for (stored_object& one : page->objects) {
                if (!one.name.starts_with(root)) continue;
                one.name.erase(0, root.size());
                bool ours =
                    one.name.starts_with(prefix) && one.name > after && check_object_name(one.name);
                if (ours) out.push_back(std::move(one));
            }
        }
        // Some services, and some kinds of buckets, have an order of their own.
        std::sort(out.begin(), out.end(),
                  [](const stored_object& a, const stored_object& b) { return a.name < b.name; });
        return out;
    }

    result<void> remove(std::string_view name) override {
        if (auto good = check_object_name(name); !good) return good;
        s3_request request{.method = "DELETE", .path = key_of(name)};
        auto reply = service_->ask(request, {});
        if (!reply) return fail(reply.error());
        if (!reply->done && !is_not_there(*reply)) return service_->refusal(request, *reply);
        return {};
    }

    std::optional<std::uint64_t> clock_ms() const override { return service_->clock_ms(); }
    void tell_waits(std::function<void(const std::string& why)> callback) override {
        service_->set_wait_callback(std::move(callback));
    }
    std::string place() const override {
        const s3_settings& settings = service_->settings();
        std::string out = "s3://" + settings.bucket + "/" + settings.prefix;
        out.pop_back();
        return out;
    }

private:
    [[nodiscard]] std::string key_of(std::string_view name) const {
        return service_->settings().prefix + std::string(name);
    }

    // A refused HEAD gives no reason. Without the right to list the bucket, it is refused even if the object
    // is absent. So a refusal counts as absent, and the `put` that follows learns the reason.
    result<bool> exists(const std::string& key) {
        auto reply = service_->ask({.method = "HEAD", .path = key}, {});
        if (!reply) return fail(reply.error());
        return reply->done;
    }

    result<bytes> read(const std::string& key, std::uint64_t offset, std::uint64_t size) {
        constexpr auto highest =
            static_cast<std::uint64_t>(std::numeric_limits<std::int64_t>::max());
        if (offset >= highest) offset = highest - 1;
        // A range cannot be empty, so at least one byte is asked for.
        std::uint64_t last =
            offset + std::min(std::max<std::uint64_t>(size, 1), highest - offset) - 1;
        s3_request request{.method = "GET", .path = key};
        request.headers["range"] = "bytes=" + std::to_string(offset) + "-" + std::to_string(last);
        auto reply =
            service_->ask(request, {.body_bytes_max = last - offset + 1 + refusal_bytes_max});
        if (!reply) return fail(reply.error());
        if (reply->answer.status == 416) return bytes{}; // it begins at the end or after it
        if (is_not_there(*reply))
            return fail(errc::not_found, place_of(key) + ": there is no such object");
        if (!reply->done) return service_->refusal(request, *reply);
        bytes out = std::move(reply->answer.body);
        if (reply->answer.status == 200) { // all of it
            auto before = static_cast<std::ptrdiff_t>(std::min<std::uint64_t>(offset, out.size()));
            out.erase(out.begin(), out.begin() + before);
        }
        if (out.size() > size) out.resize(static_cast<std::size_t>(size));
        return out;
    }

    [[nodiscard]] std::string place_of(const std::string& key) const {
        return "s3://" + service_->settings().bucket + "/" + key;
    }

    // Whether the object is what this call wanted to write. Tells who was first where an answer was lost.
    result<bool> holds(const std::string& key, byte_view content) {
        for (std::uint64_t at = 0;; at += part_bytes_min) {
            auto part = read(key, at, part_bytes_min);
            if (!part) return fail(part.error());
            std::uint64_t left = content.size() - std::min<std::uint64_t>(at, content.size());
            std::uint64_t size = std::min(part_bytes_min, left);
            if (part->size() != size) return false;
            if (size == 0) return true;
            if (!equal(*part, content.subspan(static_cast<std::size_t>(at),
                                              static_cast<std::size_t>(size))))
                return false;
        }
    }

    // Sends the request that creates the object. False if an object of that name exists.
    result<bool> put_if_absent(s3_request request, std::string_view document, byte_view content) {
        if (knows_conditions_) request.headers["if-none-match"] = "*";
        auto reply = service_->ask(request, {.document = document});
        if (!reply) return fail(reply.error());
        if (knows_conditions_ && knows_no_conditions(*reply)) {
            knows_conditions_ = false;
            request.headers.erase("if-none-match");
            auto there = exists(request.path);
            if (!there) return there;
            return *there ? result<bool>(false)
                          : put_if_absent(std::move(request), document, content);
        }
        if (reply->done) return true;
        // An upload that was completed at an earlier try is no longer known: 404.
        bool taken = reply->answer.status == 412;
        if (reply->repeated && (taken || is_not_there(*reply))) {
            auto ours = holds(request.path, content);
            if (ours || ours.error().code != errc::not_found) return ours;
        } else if (taken) {
            return false;
        }
        return service_->refusal(request, *reply);
    }

    result<bool> put_in_parts(const std::string& key, byte_view content) {
        s3_request begin{.method = "POST", .path = key, .query = {{"uploads", ""}}};
        auto begun = service_->ask(begin, {.document = "InitiateMultipartUploadResult"});
        if (!begun) return fail(begun.error());
        std::string upload(begun->document.text_of("UploadId"));
        if (!begun->done || upload.empty()) return service_->refusal(begin, *begun);
        auto outcome = finish_upload(key, upload, content);
        if (outcome && *outcome) return true;
        s3_request abort{.method = "DELETE", .path = key, .query = {{"uploadId", upload}}};
        auto aborted = service_->ask(abort, {});
        bool gone = aborted && (aborted->done || is_not_there(*aborted));
        if (!outcome && !gone) {
            return fail(outcome.error().code,
                        outcome.error().detail +
                            "; the parts that were sent stay until a rule of the bucket "
                            "removes unfinished uploads");
        }
        return outcome;
    }

    result<bool> finish_upload(const std::string& key, const std::string& upload,
                               byte_view content) {
        std::uint64_t part_bytes = std::max(part_bytes_min, content.size() / parts_max + 1);
        std::string parts = "<CompleteMultipartUpload>";
        std::uint64_t number = 0;
        for (byte_view left = content; !left.empty();) {
            std::string name = std::to_string(++number);
            byte_view part = left.first(
                static_cast<std::size_t>(std::min<std::uint64_t>(part_bytes, left.size())));
            left = left.subspan(part.size());
            s3_request request{.method = "PUT", .path = key, .body = part};
            request.query = {{"partNumber", name}, {"uploadId", upload}};
            auto reply = service_->ask(request, {});
            if (!reply) return fail(reply.error());
            if (!reply->done) return service_->refusal(request, *reply);
            parts += "<Part><PartNumber>" + name + "</PartNumber><ETag>" +
                     in_xml(reply->answer.header("etag")) + "</ETag></Part>";
        }
        parts += "</CompleteMultipartUpload>";
        if (!knows_conditions_) {
            auto there = exists(key); // it may have come while the parts went up
            if (!there) return there;
            if (*there) return false;
        }
        s3_request complete{.method = "POST", .path = key, .query = {{"uploadId", upload}}};
        complete.body = as_bytes(parts);
        return put_if_absent(std::move(complete), "CompleteMultipartUploadResult", content);
    }

    std::unique_ptr<s3_service> service_;
    bool knows_conditions_ = true; // whether the service knows If-None-Match, as far as is known
};

} // namespace

result<std::unique_ptr<object_store>> open_s3_store(s3_settings settings) {
    auto service = s3_service::open(std::move(settings));
    if (!service) return fail(service.error());
    return std::make_unique<s3_store>(std::move(*service));
}

} // namespace weft
