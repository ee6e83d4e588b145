#include "json/fields.hpp"
#include "server/http/api.hpp"
#include "server/http/device_json.hpp"

#include <algorithm>

// The routes that invite, change, revoke and list devices.
namespace weft {
namespace json = boost::json;
namespace {

// The body of a request that adds or changes a device.
struct device_edit {
    std::string name;
    std::vector<std::string> addresses;
    bool replaces_grants = false;
    device_grants grants;
    device_grants added;
    std::vector<std::string> removed;
    std::optional<std::uint64_t> area_bytes;
    std::optional<std::uint64_t> attachment_bytes;
    std::optional<std::uint64_t> areas;
    std::optional<std::uint64_t> ids;
    std::optional<std::uint64_t> bytes_per_s;
    std::optional<std::uint64_t> for_ms;
    bool allow = false;

    [[nodiscard]] result<void> check_removed(const device_settings& from) const {
        for (const std::string& entry : removed) {
            if (std::ranges::count(from.grants.read, entry) +
                    std::ranges::count(from.grants.write, entry) ==
                0)
                return fail(errc::not_found, "the device has no grant '" + entry +
                                                 "'; 'weft devices' shows its grants");
        }
        return {};
    }

    void apply(device_settings& to, std::uint64_t wall_ms) const {
        if (replaces_grants) to.grants = grants;
        for (auto* list : {&to.grants.read, &to.grants.write})
            std::erase_if(*list, [this](const std::string& entry) {
                return std::ranges::count(removed, entry) > 0;
            });
        to.grants.read.insert(to.grants.read.end(), added.read.begin(), added.read.end());
        to.grants.write.insert(to.grants.write.end(), added.write.begin(), added.write.end());
        const bool stays_joint =
            area_bytes && (!name.empty() || to.quota.attachment_bytes_or_default() == 0);
        to.quota = {area_bytes.value_or(to.quota.area_bytes), areas.value_or(to.quota.areas),
                    ids.value_or(to.quota.ids), bytes_per_s.value_or(to.quota.bytes_per_s),
                    to.quota.attachment_bytes};
        if (attachment_bytes || stays_joint)
            to.quota.attachment_bytes = attachment_bytes.value_or(0);
        if (for_ms) to.until_ms = *for_ms == 0 ? 0 : wall_ms + *for_ms;
        if (allow) to.shut_out.clear();
    }
};

field_reader large_count(std::string_view name, std::optional<std::uint64_t>& into) {
    return [name, &into](const json::value& input) -> result<void> {
        boost::system::error_code bad;
        auto number = input.to_number<std::int64_t>(bad);
        if (bad || number < 0) return fail(wrong_field(name, "a whole number"));
        into = static_cast<std::uint64_t>(number);
        return {};
    };
}

result<device_edit> read_device_edit(std::string_view body, bool adds) {
    device_edit out;
    auto all_grants = [&out](std::string_view name,
                             std::vector<std::string>& into) -> field_reader {
        return [&out, read = texts(name, into)](const json::value& input) {
            out.replaces_grants = true;
            return read(input);
        };
    };
    std::map<std::string_view, field_reader> fields{
        {"read", all_grants("read", out.grants.read)},
        {"write", all_grants("write", out.grants.write)},
        {"max_area_bytes", large_count("max_area_bytes", out.area_bytes)},
        {"max_attachment_bytes", large_count("max_attachment_bytes", out.attachment_bytes)},
        {"max_areas", large_count("max_areas", out.areas)},
        {"max_ids", large_count("max_ids", out.ids)},
        {"max_bytes_per_s", large_count("max_bytes_per_s", out.bytes_per_s)},
        {"for_ms", large_count("for_ms", out.for_ms)}};
    if (adds) {
        fields.insert(
            {{"name", text("name", out.name)}, {"addresses", texts("addresses", out.addresses)}});
    } else {
        fields.insert({{"add_read", texts("add_read", out.added.read)},
                       {"add_write", texts("add_write", out.added.write)},
                       {"remove", texts("remove", out.removed)},
                       {"allow", flag("allow", out.allow)}});
    }
    if (auto read = read_fields(body, fields); !read) return fail(read.error());
    return out;
}

result<commit> resume_as_asked(replica& node, std::string_view body) {
    if (body.find_first_not_of(" \t\r\n") == body.npos) return node.resume_devices();
    resume_options decided;
    auto read = read_fields(body, {{"accept_loss", flag("accept_loss", decided.accept_loss)},
                                   {"devices", texts("devices", decided.devices)},
                                   {"gone", texts("gone", decided.gone)}});
    return read ? node.resume_devices(decided) : fail(read.error());
}

http_response page_of_devices(const replica& node, const http_request& request) {
    constexpr std::size_t devices_listed_max = 1'000; // in one answer
    auto most = page_limit(request, devices_listed_max);
    if (!most) return refusal(most.error());
    auto listed = node.list_devices(
        {std::string(request.parameter("prefix")), std::string(request.parameter("after")), *most});
    if (!listed) return refusal(listed.error());
    json::array page;
    for (const device_status& one : *listed) page.push_back(json_of(one));
    json::value next;
    if (listed->size() >= *most && !listed->empty()) {
        auto more =
            node.list_devices({std::string(request.parameter("prefix")), listed->back().name, 1});
        if (more && !more->empty()) next = listed->back().name;
    }
    return ok(json::object{{"devices", std::move(page)}, {"next", std::move(next)}});
}

} // namespace

void api::devices(const http_request& request, const reply_function& reply) {
    std::string name = request.path.size() == 3 ? request.path[2] : "";
    if (request.method == "GET" && name.empty()) return reply(page_of_devices(node_, request));
    const bool resumes = request.path[1] == "resume";
    if (resumes && name != "devices")
        return reply(
            refusal(404, {errc::not_found,
                          "no such path; there are /v1/resume/devices and /v1/resume/tokens"}));
    auto listed = name.empty() || resumes ? std::vector<device_status>() : node_.devices(name);
    if (!listed) return reply(refusal(listed.error()));
    if (request.method == "GET") return reply(ok(json_of(listed->front())));
    auto wanted = awaited_by(request);
    if (!wanted) return reply(refusal(wanted.error()));
    auto answer = [&](const result<commit>& done, const json::object& then) {
        if (!done) return reply(refusal(done.error()));
        last_ = *done;
        acknowledge(*wanted, ok(then), reply);
    };
    if (resumes) return answer(resume_as_asked(node_, request.body), {{"paused", false}});
    if (request.method == "DELETE")
        return answer(node_.revoke_device(name), {{"revoked", listed->front().name}});

    auto edit = read_device_edit(request.body, name.empty());
    if (!edit) return reply(refusal(edit.error()));
    std::uint64_t wall_ms = node_.wall_ms();
    auto now_of = [this](std::string_view which) {
        auto found = node_.devices(which);
        return found ? json_of(found->front()) : json::object{{"name", which}};
    };
    if (!name.empty()) {
        if (auto good = edit->check_removed(listed->front().settings); !good)
            return reply(refusal(good.error()));
        auto changed =
            node_.change_device(name, [&](device_settings& to) { edit->apply(to, wall_ms); });
        return answer(changed, now_of(name));
    }
    device_settings settings;
    edit->apply(settings, wall_ms);
    auto added = node_.add_device(edit->name, std::move(settings), edit->addresses);
    if (!added) return reply(refusal(added.error()));
    json::object out = now_of(edit->name);
    out["invitation"] = added->invitation;
    out["addresses"] = json::array(added->addresses.begin(), added->addresses.end());
    answer(added->made, out);
}

} // namespace weft
