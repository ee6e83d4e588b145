// The routes about attachments.
#include "json/places.hpp"
#include "json/text.hpp"
#include "replica/api/attachments.hpp"
#include "replica/api/weak_replica.hpp"
#include "replica/state/shown_objects.hpp"
#include "server/http/api.hpp"
#include "server/http/byte_range.hpp"
#include "server/http/routes.hpp"

#include <boost/url.hpp>

#include <algorithm>
#include <array>

namespace weft {
namespace json = boost::json;
namespace {

constexpr std::size_t attachments_listed_max = 1'000; // in one answer
constexpr std::int64_t attachment_wait_ms = 30'000;
constexpr std::int64_t attachment_check_ms = 1'000; // between two looks at whether bytes still come

json::object json_of_attachment(const attachment_status& one) {
    auto names = [](const std::vector<std::string>& all) {
        return json::array(all.begin(), all.end());
    };
    return {{"sha256", one.sha256},
            {"size", one.size},
            {"state", one.is_here     ? "here"
                      : one.is_wanted ? "wanted"
                                      : "on_demand"},
            {"bytes_here", one.bytes_here},
            {"only_here", one.only_here},
            {"attached_by", names(one.attached_by)},
            {"kept_by", names(one.kept_by)},
            {"keys", names(one.keys)}};
}

http_response totals_of_attachments(const replica& node) {
    auto all = attachments_by_area(node);
    if (!all) return refusal(all.error());
    json::array out;
    for (const attachment_totals& one : *all) {
        out.push_back(json::object{{"area", one.area},
                                   {"count", one.count},
                                   {"bytes", one.bytes},
                                   {"missing", one.missing},
                                   {"wanted", one.wanted},
                                   {"only_here", one.only_here}});
    }
    return ok(json::object{{"areas", std::move(out)}});
}

http_response page_of_attachments(const replica& area, const http_request& request) {
    auto most = page_limit(request, attachments_listed_max);
    auto all =
        most ? list_attachments(area, request.parameter("after"), *most + 1) : fail(most.error());
    if (!all) return refusal(all.error());
    json::value next = all->size() > *most ? json::value((*all)[*most - 1].sha256) : json::value();
    all->resize(std::min(all->size(), *most));
    json::array page;
    for (const attachment_status& one : *all) page.push_back(json_of_attachment(one));
    return ok(json::object{{"attachments", std::move(page)}, {"next", std::move(next)}});
}

http_response answer_collect(const replica& area, const http_request& request) {
    collect_options how;
    auto unused_ms = number(request, "unused_ms", how.unused_ms);
    auto dry_run = unused_ms ? flag(request, "dry_run") : fail(unused_ms.error());
    auto done = dry_run ? collect_attachments(area, {*unused_ms, *dry_run}) : fail(dry_run.error());
    if (!done) return refusal(done.error());
    return ok(
        json::object{{"area", area.area_name()},
                     {"freed", done->freed},
                     {"freed_bytes", done->freed_bytes},
                     {"unarchived", done->unarchived},
                     {"waiting", done->waiting},
                     {"waiting_bytes", done->waiting_bytes},
                     {"next_ms", done->waiting == 0 ? json::value() : json::value(done->next_ms)}});
}

// ---- which attachment

// The place that the path and the parameter `field` name, and the value there if it stands in a list.
struct named_place {
    attachment_place where;
    std::optional<value> element = {};
};

// The parameter `field` as an array; null without it.
json::value fields_of_attachment(const http_request& request) {
    auto field = request.find_parameter("field");
    if (!field) return nullptr;
    auto parsed = parse_json(*field);
    if (parsed && parsed->is_array()) return std::move(*parsed);
    return json::array(1, json::string(*field));
}

result<named_place> place_in_request(const replica& area, const http_request& request) {
    const json::value below = fields_of_attachment(request);
    auto found = find_below(area, request.path[2], below.is_null() ? nullptr : &below);
    if (!found) return fail(found.error());
    named_place out{{request.path[2]}};
    auto read =
        found->at.inspect([&](const state_view& now, std::span<const std::string_view> path) {
            out.where.fields.assign(path.begin() + 1, path.end());
            if (found->is_value)
                out.element = content_of_list(now, path).at(*found->position).value_or(value());
        });
    if (!read) return fail(read.error());
    return out;
}

// A write needs no first state, unless it names a position in a list.
result<named_place> place_of_upload(const replica& area, const http_request& request) {
    auto found = place_in_request(area, request);
    if (found || found.error().code != errc::not_here_yet) return found;
    named_place out{{request.path[2]}};
    const json::value below = fields_of_attachment(request);
    if (below.is_null()) return out;
    for (const json::value& part : below.get_array()) {
        if (!part.is_string()) return found;
        out.where.fields.emplace_back(part.get_string().subview());
    }
    return out;
}

// A reference can be copied or guessed. So an access token with a prefix also needs that the file was
// attached under one of its keys. Its refusal does not say whether the area has the file.
result<attachment_status> permitted_attachment(const replica& area, const grant& by,
                                               const std::string& sha256) {
    auto out = find_attachment(area, sha256);
    if (by.prefix.empty() || (!out && out.error().code != errc::not_found)) return out;
    if (out)
        std::erase_if(out->keys,
                      [&](const std::string& key) { return !key.starts_with(by.prefix); });
    if (out && !out->keys.empty()) return out;
    return fail(errc::forbidden,
                "this access token reaches only files that were attached under keys that "
                "begin with '" +
                    by.prefix + "'");
}

result<attachment> asked_attachment(const replica& area, const http_request& request) {
    const std::string sha256(request.parameter("sha256"));
    result<attachment> there = fail(errc::not_found, "");
    if (request.path.size() == 3) {
        auto place = place_in_request(area, request);
        there = !place ? fail(place.error())
                : place->element
                    ? attachment::parse(std::as_const(*place->element).as_text().value_or(""))
                    : attachment_at(area, place->where);
        if (sha256.empty() || (there && there->sha256 == sha256)) return there;
        there = attachment_under(area, request.path[2], sha256);
        if (!there) return there;
    }
    auto listed = permitted_attachment(area, request.by, sha256);
    if (!listed) return fail(listed.error());
    return attachment{sha256, listed->size,
                      there && !there->media_type.empty() ? there->media_type : media_type_of("")};
}

// ---- conditions: RFC 9110, 13.1

constexpr std::string_view false_condition = "the condition does not hold: ";

// Whether a list of entity tags matches a place that holds something. `sha256` is empty if that is no file.
bool matches_tags(std::string_view list, const std::string& sha256, bool takes_weak) {
    if (list == "*,") return true;
    const std::string tag = '"' + sha256 + '"';
    for (std::size_t at = 0; !sha256.empty() && (at = list.find(tag, at)) != list.npos; ++at) {
        if (takes_weak || !list.substr(0, at).ends_with("W/")) return true;
    }
    return false;
}

result<void> check_conditions(const std::string& if_match, const std::string& if_none_match,
                              const result<attachment>& there) {
    if (!there && there.error().code == errc::not_here_yet) return fail(there.error());
    const bool exists = there || there.error().code != errc::not_found;
    const std::string sha256 = there ? there->sha256 : "";
    if (exists ? (if_match.empty() || matches_tags(if_match, sha256, false)) &&
                     !matches_tags(if_none_match, sha256, true)
               : if_match.empty())
        return {};
    return fail(errc::outdated, std::string(false_condition) +
                                    (there ? "the ETag is now " + sha256 : there.error().detail));
}

http_response refusal_of_transfer(const error& why) {
    return why.detail.starts_with(false_condition) ? refusal(412, why) : refusal(why);
}

// ---- downloads

// Types that a browser only shows or plays. All others are offered for download, as plain bytes.
bool is_harmless_type(std::string_view type) {
    constexpr std::array harmless = std::to_array<std::string_view>(
        {"image/avif", "image/gif", "image/jpeg", "image/png", "image/webp", "audio/mp4",
         "audio/mpeg", "audio/ogg", "audio/wav", "video/mp4", "video/webm", "text/plain"});
    return std::ranges::count(harmless, type) > 0;
}

http_response header_of_download(const attachment& what, std::string_view name) {
    bool is_shown = is_harmless_type(what.media_type);
    http_response out{200, {}, is_shown ? what.media_type : media_type_of("")};
    if (out.type == "text/plain") out.type += "; charset=utf-8";
    std::string disposition = is_shown ? "inline" : "attachment";
    if (!name.empty())
        disposition +=
            "; filename*=UTF-8''" + boost::urls::encode(name, boost::urls::unreserved_chars);
    out.headers = {{"Content-Security-Policy", "sandbox; default-src 'none'; media-src 'self'"},
                   {"Content-Disposition", std::move(disposition)},
                   {"Accept-Ranges", "bytes"},
                   {"Cache-Control", "private, no-cache"},
                   {"ETag", '"' + what.sha256 + '"'}};
    return out;
}

// Gives the bytes of one range, piece by piece.
struct download : std::enable_shared_from_this<download> {
    download(std::shared_ptr<replica> of, std::string hash, attachment_reader from)
        : area(std::move(of)), sha256(std::move(hash)), reader(std::move(from)) {}

    // It is refused once no byte has come for `wait_ms`.
    void next(const api::reply_function& reply, std::int64_t silent_ms = 0) {
        std::int64_t step_ms = std::min(wait_ms - silent_ms, attachment_check_ms);
        reader.next(step_ms, [self = shared_from_this(), reply,
                              waited_ms = silent_ms + step_ms](const result<bytes>& data) {
            if (data) {
                std::size_t size = std::min<std::uint64_t>(data->size(), self->left);
                self->left -= size;
                return reply({200, std::string(as_text(*data).substr(0, size))});
            }
            auto now = data.error().code == errc::not_here_yet && self->wait_ms > 0
                           ? find_attachment(*self->area, self->sha256)
                           : fail(data.error());
            if (!now) return reply(refusal(now.error()));
            if (std::exchange(self->bytes_here, now->bytes_here) < now->bytes_here)
                return self->next(reply);
            waited_ms < self->wait_ms ? self->next(reply, waited_ms) : reply(refusal(data.error()));
        });
    }

    std::shared_ptr<replica> area;
    std::string sha256;
    attachment_reader reader;
    std::uint64_t left = 0;
    std::uint64_t bytes_here = 0;
    std::int64_t wait_ms = 0;
};

void answer_download(const replica& area, const http_request& request,
                     const api::reply_function& reply) {
    auto wants_info = flag(request, "info");
    auto wait_ms = wants_info ? wait_parameter(request, "wait_ms", attachment_wait_ms)
                              : fail(wants_info.error());
    auto what = wait_ms ? asked_attachment(area, request) : fail(wait_ms.error());
    auto status = what ? permitted_attachment(area, request.by, what->sha256) : fail(what.error());
    if (!status) return reply(refusal(status.error()));
    if (request.query.contains("kept")) {
        auto answer = [reply](json::value asked) {
            return [reply, asked = std::move(asked)](const result<void>& kept) {
                reply(kept ? ok(json::object{{"kept", asked}}) : refusal(kept.error()));
            };
        };
        if (const auto level = parse_ack(request.parameter("kept")))
            return when_kept(area, *what, *level, *wait_ms,
                             answer(json::value(request.parameter("kept"))));
        auto members = number<std::uint32_t>(request, "kept", 0);
        if (!members) return reply(refusal(members.error()));
        return when_kept(area, *what, *members, *wait_ms, answer(*members));
    }
    if (*wants_info) {
        json::object out = json_of_attachment(*status);
        out["media_type"] = what->media_type;
        out["reference"] = what->text();
        return reply(ok(out));
    }
    http_response head = header_of_download(*what, request.parameter("name"));
    const std::string tag = '"' + what->sha256 + '"';
    if (auto holds = check_conditions(request.content.if_match, "", what); !holds)
        return reply(refusal_of_transfer(holds.error()));
    if (matches_tags(request.content.if_none_match, what->sha256, true)) {
        head.status = 304;
        return reply(std::move(head));
    }
    bool is_same = request.content.if_range.empty() || request.content.if_range == tag;
    auto asked = is_same ? range_in_header(request.content.range, what->size) : std::nullopt;
    const std::string of_size = "/" + std::to_string(what->size);
    if (asked && asked->first == asked->end) {
        http_response out =
            refusal(416, {errc::invalid_argument, "the range lies outside of the attachment's " +
                                                      std::to_string(what->size) + " bytes"});
        out.headers = {{"Content-Range", "bytes *" + of_size}};
        return reply(std::move(out));
    }
    const byte_range range = asked.value_or(byte_range{0, what->size});
    if (asked) {
        head.status = 206;
        head.headers.emplace_back("Content-Range", "bytes " + std::to_string(range.first) + "-" +
                                                       std::to_string(range.end - 1) + of_size);
    }
    auto kept = weak_replica(area).lock();
    auto reader = kept ? attachment_reader::open(area, *what, range.first) : fail(kept.error());
    if (!reader) return reply(refusal(reader.error()));
    reader->set_piece_bytes(request.content.piece_bytes);
    auto rest = std::make_shared<download>(*kept, what->sha256, *reader);
    head.length = rest->left = range.end - range.first;
    rest->bytes_here = status->bytes_here;
    rest->wait_ms = *wait_ms;
    head.more = [rest](const api::reply_function& then) { rest->next(then); };
    // HEAD fetches nothing, unless it asks for a wait.
    const bool only_header = request.content.only_header;
    if (only_header && (*wait_ms == 0 || !request.query.contains("wait_ms")))
        return reply(std::move(head));
    // The first piece comes before the header, so that missing bytes get a status of their own.
    rest->next([head = std::move(head), reply, only_header](http_response first) {
        if (first.status != 200) return reply(std::move(first));
        http_response out = head;
        if (!only_header) out.body = std::move(first.body);
        reply(std::move(out));
    });
}

// Clients send the types of forms when nobody has named one.
std::string stated_media_type(const http_request& request) {
    if (auto given = request.find_parameter("type")) return std::string(*given);
    return request.content.type.starts_with("application/x-www-form-urlencoded")
               ? ""
               : request.content.type;
}

} // namespace

void api::attachments(const http_request& request, const reply_function& reply) {
    if (request.path[1] == "collect") return reply(answer_collect(area_of(request), request));
    if (request.method == "PUT") return reply(begin_upload(request));
    if (request.path.size() == 3 || request.query.contains("sha256"))
        return answer_download(area_of(request), request, reply);
    auto by_area = flag(request, "areas");
    if (!by_area) return reply(refusal(by_area.error()));
    reply(*by_area ? totals_of_attachments(node_) : page_of_attachments(area_of(request), request));
}

// ---- uploads

http_response api::begin_upload(const http_request& request) {
    if (auto may = permit_write(request.by, request.path[2]); !may) return refusal(may.error());
    if (request.content.type.starts_with("multipart/form-data")) {
        return refusal({errc::invalid_argument,
                        "the body must be the file itself, and no form: with curl, use -T FILE"});
    }
    auto wanted = awaited_by(request);
    auto members = wanted ? number<std::uint32_t>(request, "kept", 0) : fail(wanted.error());
    auto in_document = members ? flag(request, "document") : fail(members.error());
    auto writes_reference = !in_document                          ? in_document
                            : request.query.contains("reference") ? flag(request, "reference")
                                                                  : true;
    auto place = writes_reference ? place_of_upload(area_of(request), request)
                                  : fail(writes_reference.error());
    if (place && place->element)
        place = fail(errc::wrong_type, "a value in a list cannot take an attachment: name a field");
    if (!place) return refusal(place.error());
    const content_headers& headers = request.content;
    upload_options how{stated_media_type(request), headers.length, *writes_reference, *in_document,
                       headers.piece_bytes != SIZE_MAX};
    if (!headers.if_match.empty() || !headers.if_none_match.empty())
        how.condition = std::bind_front(check_conditions, headers.if_match, headers.if_none_match);
    auto upload = attachment_upload::begin(area_of(request), place->where, std::move(how));
    if (!upload) return refusal_of_transfer(upload.error());

    // What is done so far. Each step answers before the next one is taken.
    struct progress {
        attachment_upload upload;
        std::optional<attached> made = {};
        bool is_kept = false;
    };
    auto so_far = std::make_shared<progress>(progress{std::move(*upload), {}, *members == 0});
    http_response out{100, {}};
    out.take = [this, request, so_far, wanted = *wanted,
                members = *members](const std::string& piece, const reply_function& reply) {
        auto go_on = [reply](const result<void>& done) {
            reply(done ? http_response{100, {}} : refusal_of_transfer(done.error()));
        };
        if (!piece.empty()) return so_far->upload.append(as_bytes(piece), go_on);
        if (!so_far->made) {
            return so_far->upload.finish([so_far, go_on](result<attached> made) {
                if (!made) return go_on(fail(made.error()));
                so_far->made = std::move(*made);
                go_on({});
            });
        }
        const auto& [what, change] = *so_far->made;
        if (!std::exchange(so_far->is_kept, true))
            return when_kept(area_of(request), what, members, wanted.timeout_ms, go_on);
        acknowledge(request, change, wanted,
                    ok(json::object{{"reference", what.text()},
                                    {"sha256", what.sha256},
                                    {"size", what.size},
                                    {"media_type", what.media_type},
                                    {"change", to_string(change.id())}}),
                    reply);
    };
    return out;
}

} // namespace weft
