#include "replica/detours/detour_frame.hpp"

#include "base/codec.hpp"
#include "base/limits.hpp"
#include "replica/links/limits.hpp"
#include "replica/types/area_status.hpp"
#include "transport/message.hpp"

namespace weft {
namespace {

void write_step(byte_writer&, std::monostate) {}
void write_step(byte_writer& out, const detour_open& what) {
    for (const std::string* name : {&what.from, &what.to, &what.area}) out.text(*name);
    out.u8(static_cast<std::uint8_t>(what.purpose));
    out.u8(what.relays);
}
void write_step(byte_writer& out, const detour_data& what) {
    out.u8(what.is_last ? 1 : 0);
    out.raw(what.part);
}
void write_step(byte_writer& out, const detour_credit& what) { out.varint(what.size); }
void write_step(byte_writer& out, const detour_close& what) {
    out.raw(encode_message(notice_message{what.code, what.detail, true}));
}
void write_step(byte_writer& out, const survey_question& what) {
    out.u8(what.only ? 1 : 0);
    if (what.only) {
        out.varint(what.only->size());
        for (const std::string& name : *what.only) out.text(name);
    }
    out.varint(what.buckets.size());
    for (std::uint64_t sum : what.buckets) out.u64(sum);
}
void write_step(byte_writer& out, const survey_answer& what) {
    out.varint(what.unequal.size());
    for (std::uint64_t place : what.unequal) out.varint(place);
    out.varint(what.areas.size());
    for (const area_standing& one : what.areas) {
        out.text(one.area);
        out.u64(one.hash);
    }
}

template <class Read>
auto read_survey_list(byte_reader& in, Read read_one) {
    std::vector<decltype(read_one())> out;
    std::size_t left = in.count(1);
    if (left > limits::areas_max) in.reject("a list is too long");
    for (; left > 0 && in.good(); --left) out.push_back(read_one());
    return out;
}

std::string read_surveyed_area(byte_reader& in) {
    const std::string_view name = in.text(limits::name_bytes_max);
    if (name.empty() || !check_area_name(name)) in.reject("invalid area name");
    return std::string(name);
}

detour_open read_open(byte_reader& in) {
    detour_open out;
    for (std::string* name : {&out.from, &out.to, &out.area})
        *name = in.text(limits::name_bytes_max);
    out.purpose = detour_purpose{in.u8()};
    out.relays = in.u8();
    if (out.from.empty() || out.to.empty() || out.from == out.to || !is_utf8(out.from) ||
        !is_utf8(out.to))
        in.reject("a detour needs two members");
    if (!out.area.empty() && !check_area_name(out.area)) in.reject("invalid area name");
    if (out.purpose > detour_purpose::votes)
        out.purpose = detour_purpose::background; // of a later release
    return out;
}

bytes read_rest(byte_reader& in) {
    if (in.left() == 0 || in.left() > limits::detour_credit_bytes)
        in.reject("no content, or too much");
    const byte_view rest = in.raw(in.left());
    return {rest.begin(), rest.end()};
}

detour_data read_data(byte_reader& in) {
    const bool is_last = in.u8() != 0;
    return {read_rest(in), is_last};
}

detour_close read_close(byte_reader& in) {
    auto said = decode_message(shared_bytes(read_rest(in)));
    if (auto* notice = said ? std::get_if<notice_message>(&*said) : nullptr)
        return {notice->code, presentable(std::move(notice->detail), notice_bytes_max)};
    in.reject("the end of a detour has no Notice");
    return {};
}

survey_question read_question(byte_reader& in) {
    survey_question out;
    if (in.u8() != 0) out.only = read_survey_list(in, [&] { return read_surveyed_area(in); });
    out.buckets = read_survey_list(in, [&] { return in.u64(); });
    return out;
}

survey_answer read_answer(byte_reader& in) {
    survey_answer out;
    out.unequal = read_survey_list(in, [&] { return in.varint(); });
    out.areas =
        read_survey_list(in, [&] { return area_standing{read_surveyed_area(in), in.u64()}; });
    return out;
}

} // namespace

bytes encode_detour_frame(const detour_frame& frame) {
    byte_writer out;
    out.u8(static_cast<std::uint8_t>(frame.what.index()));
    out.varint(frame.number);
    out.varint(frame.sequence);
    std::visit([&](const auto& what) { write_step(out, what); }, frame.what);
    return out.take();
}

// Bytes behind the last field are left for later releases.
result<detour_frame> decode_detour_frame(byte_view data) {
    byte_reader in(data);
    const std::uint8_t kind = in.u8();
    detour_frame out{in.varint(), {}, in.varint()};
    switch (kind) {
        case 1: out.what = read_open(in); break;
        case 2: out.what = read_data(in); break;
        case 3: out.what = detour_credit{in.varint()}; break;
        case 4: out.what = read_close(in); break;
        case 5: out.what = read_question(in); break;
        case 6: out.what = read_answer(in); break;
        default: break;
    }
    if (!in.good()) return fail(errc::bad_message, "a frame of a detour: " + in.problem());
    return out;
}

} // namespace weft
