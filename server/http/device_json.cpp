#include "server/http/device_json.hpp"

namespace weft {
namespace json = boost::json;
namespace {

json::object settings_and_waits(const device_settings& settings,
                                const std::vector<device_wait>& waits) {
    const auto& [read, write] = settings.grants;
    return {
        {"read", json::array(read.begin(), read.end())},
        {"write", json::array(write.begin(), write.end())},
        {"max_area_bytes", settings.quota.area_bytes},
        {"max_attachment_bytes", settings.quota.attachment_bytes_or_default()},
        {"max_areas", settings.quota.areas},
        {"max_ids", settings.quota.ids},
        {"max_bytes_per_s", settings.quota.bytes_per_s},
        {"until_ms", settings.until_ms == 0 ? json::value() : json::value(settings.until_ms)},
        {"shut_out", settings.shut_out.empty() ? json::value() : json::value(settings.shut_out)},
        {"waits", json_of(waits)}};
}

} // namespace

json::array json_of(const std::vector<device_wait>& waits) {
    json::array out;
    for (const device_wait& one : waits)
        out.push_back(json::object{
            {"area", one.area},
            {"code", to_string(one.why.code)},
            {"why", one.why.detail},
            {"refusal", one.area.empty() ? json::value(to_string(one.refusal)) : json::value()}});
    return out;
}

json::object json_of(const device_status& device) {
    json::object out{
        {"name", device.name},
        {"made_ms", device.made_ms},
        {"made_at", device.made_at},
        {"linked", device.linked},
        {"url", device.url.empty() ? json::value() : json::value(device.url)},
        {"heard_ms", device.heard_ms < 0 ? json::value() : json::value(device.heard_ms)},
        {"areas", device.areas},
        {"lacked_operations", device.lacked_operations}};
    for (auto& field : settings_and_waits(device.settings, device.waits))
        out[field.key()] = std::move(field.value());
    out["recovery"] = device.recovery == device_recovery::none
                          ? json::value()
                          : json::value(to_string(device.recovery));
    out["accepts_loss"] = device.accepts_loss;
    out["other_rules"] = device.other_rules;
    return out;
}

json::object json_of(const device_totals& totals) {
    return {{"listen", json::array(totals.listening.begin(), totals.listening.end())},
            {"enrolled", totals.enrolled},
            {"linked", totals.linked},
            {"waiting", totals.waiting},
            {"refused", totals.refused},
            {"offences", totals.offences},
            {"paused", totals.paused},
            {"other_rules", json_of(totals.other_rules)}};
}

json::object json_of(const devices_with_other_rules& all) {
    return {{"count", all.count}, {"first", json::array(all.first.begin(), all.first.end())}};
}

json::object json_of(const own_device_status& own) {
    return settings_and_waits(own.settings, own.waits);
}

} // namespace weft
