#include "server/http/archive_json.hpp"

#include "clock/time_text.hpp"
#include "json/fields.hpp"
#include "server/http/or_null.hpp"

#include <array>

namespace weft {
namespace json = boost::json;

json::value time_or_null(std::uint64_t unix_ms) {
    if (unix_ms == 0) return nullptr;
    return json::string(time_text(unix_ms));
}

std::string digest_text(bool compared, std::uint64_t changes_since) {
    if (!compared) return "no member's digest is known for it";
    if (changes_since == 0) return "the digest is that of a member at the same moment";
    return "the digest was that of a member " + std::to_string(changes_since) +
           (changes_since == 1 ? " change" : " changes") + " before the end";
}

json::object json_of(const missing_part& part) {
    return {{"operations", part.operations}, {"changes", part.changes}, {"bytes", part.bytes}};
}

json::object json_of(const archive_status& now) {
    return {{"url", now.place},
            {"complete_until", time_or_null(now.complete_ms)},
            {"waiting", json_of(now.waiting)},
            {"error", text_or_null(now.error)},
            {"failing_since", time_or_null(now.failing_since_ms)},
            {"late", now.late},
            {"missing", json::array(now.missing.begin(), now.missing.end())},
            {"gaps", json::array(now.gaps.begin(), now.gaps.end())},
            {"only_there", json::array(now.only_there.begin(), now.only_there.end())}};
}

json::object json_of(const backup_status& now) {
    return {{"name", now.name},
            {"kind", now.kind},
            {"url", now.place},
            {"under_way", now.under_way},
            {"doing", now.doing},
            {"done_bytes", now.done_bytes},
            {"all_bytes", now.all_bytes},
            {"stored_bytes", now.stored_bytes},
            {"reused_bytes", now.reused_bytes},
            {"begun", time_or_null(now.begun_ms)},
            {"ended", time_or_null(now.ended_ms)},
            {"moment", time_or_null(now.moment_ms)},
            {"areas", now.areas},
            {"note", now.note},
            {"error", text_or_null(now.error)}};
}

json::object json_of(const backup_record& now) {
    return {{"newest", time_or_null(now.newest_ms)},
            {"scheduled", now.late_from_ms != 0},
            {"late", now.late},
            {"error", text_or_null(now.error)},
            {"verified", time_or_null(now.verified_ms)},
            {"damage", text_or_null(now.damage)}};
}

json::object json_of(const store_options& store) {
    json::object out{{"key_file", store.key_file}, {"endpoint", store.endpoint},
                     {"region", store.region},     {"credentials_file", store.credentials_file},
                     {"ca_file", store.ca_file},   {"path_style", store.path_style}};
    if (store.plain) out["plain"] = true; // 0.6.0 refuses the field
    return out;
}

result<void> read_store_options(const json::value& input, store_options& into) {
    return read_fields(input,
                       {{"key_file", text("key_file", into.key_file)},
                        {"endpoint", text("endpoint", into.endpoint)},
                        {"region", text("region", into.region)},
                        {"credentials_file", text("credentials_file", into.credentials_file)},
                        {"ca_file", text("ca_file", into.ca_file)},
                        {"path_style", flag("path_style", into.path_style)},
                        {"plain", flag("plain", into.plain)}});
}

json::object json_of(const backup_request& asked) {
    json::object out{{"url", asked.url},
                     {"kind", to_string(asked.options.kind)},
                     {"name", asked.options.name},
                     {"codec", to_string(asked.options.packed)},
                     {"store", json_of(asked.options.store)}};
    if (asked.new_archive) out["new_archive"] = true;
    return out;
}

result<backup_request> read_backup_request(std::string_view body) {
    backup_request out;
    std::string kind(to_string(out.options.kind));
    std::string packed(to_string(out.options.packed));
    std::string key;
    auto store = [&](const json::value& input) {
        return read_store_options(input, out.options.store);
    };
    auto read = read_fields(body, {{"url", text("url", out.url)},
                                   {"kind", text("kind", kind)},
                                   {"name", text("name", out.options.name)},
                                   {"codec", text("codec", packed)},
                                   {"scratch", flag("scratch", out.options.scratch)},
                                   {"key", text("key", key)},
                                   {"new_archive", flag("new_archive", out.new_archive)},
                                   {"store", store}});
    if (!read) return fail(read.error());
    if (!key.empty()) out.options.store.key = encryption_key::of_bytes(as_bytes(key));
    bool known = false;
    for (auto one : {backup_kind::full, backup_kind::differential, backup_kind::incremental}) {
        if (kind != to_string(one)) continue;
        out.options.kind = one;
        known = true;
    }
    if (!known) return fail(wrong_field("kind", "full, differential or incremental"));
    auto codec = parse_codec(packed);
    if (!codec) return fail(wrong_field("codec", "none, lz4, zstd or gzip"));
    out.options.packed = *codec;
    if (out.url.empty())
        return fail(wrong_field("url", "given: a directory, or s3://bucket/prefix"));
    return out;
}

json::object json_of(const revert_request& asked) {
    json::object out{{"keys", json::array(asked.keys.begin(), asked.keys.end())},
                     {"prefixes", json::array(asked.prefixes.begin(), asked.prefixes.end())},
                     {"all", asked.all},
                     {"to", asked.to.at},
                     {"before", asked.to.before},
                     {"archive", asked.archive},
                     {"store", json_of(asked.store)},
                     {"dry_run", asked.dry_run}};
    if (!asked.change.empty()) out["change"] = asked.change;
    if (asked.deleted) out["deleted"] = true;
    if (!asked.since.empty()) out["since"] = asked.since;
    if (asked.skip) out["skip"] = true;
    if (asked.force) out["force"] = true;
    return out;
}

result<revert_request> read_revert_request(std::string_view body) {
    revert_request out;
    auto store = [&](const json::value& input) { return read_store_options(input, out.store); };
    auto read = read_fields(body, {{"keys", texts("keys", out.keys)},
                                   {"prefixes", texts("prefixes", out.prefixes)},
                                   {"all", flag("all", out.all)},
                                   {"to", text("to", out.to.at)},
                                   {"before", text("before", out.to.before)},
                                   {"change", text("change", out.change)},
                                   {"deleted", flag("deleted", out.deleted)},
                                   {"since", text("since", out.since)},
                                   {"skip", flag("skip", out.skip)},
                                   {"force", flag("force", out.force)},
                                   {"archive", text("archive", out.archive)},
                                   {"store", store},
                                   {"dry_run", flag("dry_run", out.dry_run)}});
    if (!read) return fail(read.error());
    return out;
}

json::object json_of(const revert_deed& one) {
    return {{"member", one.member},
            {"did", one.deleted ? "deleted" : "wrote"},
            {"keys", one.keys},
            {"changes", one.changes},
            {"first_change", to_string(one.first)},
            {"begun", time_or_null(one.first_ms)},
            {"ended", time_or_null(one.last_ms)}};
}

json::object json_of(const revert_report& done) {
    constexpr std::array ways = {"changes", "returns", "goes", "expired"};
    json::array list;
    for (const reverted_key& one : done.list) {
        list.push_back(json::object{
            {"key", one.key},
            {"way", ways.at(static_cast<std::size_t>(one.what))},
            {"changed_by", json::array(one.members.begin(), one.members.end())},
            {"change", one.last.counter == 0 ? json::value() : json::value(to_string(one.last))},
            {"changed", time_or_null(one.last_ms)}});
    }
    json::array deeds;
    for (const revert_deed& one : done.deeds) deeds.push_back(json_of(one));
    return {
        {"moment", time_or_null(done.moment_ms)},
        {"keys", done.keys},
        {"returning", done.returning},
        {"expired", done.expired},
        {"going", done.going},
        {"other_areas", done.other_areas},
        {"unseen_operations", done.unseen_operations},
        {"late_devices", done.late_devices},
        {"unread_writers", json::array(done.unread_writers.begin(), done.unread_writers.end())},
        {"list", std::move(list)},
        {"who", std::move(deeds)},
        {"to", done.to},
        {"since", done.since},
        {"operations", done.operations},
        {"kept", done.kept},
        {"returned_attachments", done.returned_attachments},
        {"lost_attachments", done.lost_attachments},
        {"lost_attachment_names",
         json::array(done.lost_attachment_names.begin(), done.lost_attachment_names.end())},
        {"skipped", done.skipped},
        {"skipped_objects", json::array(done.skipped_objects.begin(), done.skipped_objects.end())},
        {"took_ms", done.took_ms}};
}

} // namespace weft
