#include "replica/areas/area_frame.hpp"

#include "base/limits.hpp"
#include "replica/types/area_status.hpp"
#include "transport/message.hpp"

#include <algorithm>

namespace weft {
namespace {

void write_fields(byte_writer&, std::monostate) {}
void write_fields(byte_writer& out, const area_standing& what) {
    out.text(what.area);
    out.u64(what.hash);
}
void write_fields(byte_writer& out, const channel_open& what) { write_fields(out, what.of); }
void write_fields(byte_writer& out, const channel_data& what) {
    out.reserve(2 + what.area.size() + what.body.size());
    out.text(what.area);
    out.raw(what.body);
}
void write_fields(byte_writer& out, const channel_close& what) {
    write_fields(out, what.of);
    out.u8(what.idle ? 1 : 0);
}
void write_fields(byte_writer& out, const area_offer& what) {
    out.u8(static_cast<std::uint8_t>(what.ends));
    out.varint(what.areas.size());
    for (const area_standing& one : what.areas) write_fields(out, one);
}
void write_fields(byte_writer& out, const area_withdrawal& what) { out.text(what.area); }
void write_fields(byte_writer& out, const change_parts& what) {
    out.u64(what.number);
    out.varint(what.parts.size());
    for (const part_place& one : what.parts) {
        out.text(one.area);
        out.u64(static_cast<std::uint64_t>(one.last.replica));
        out.varint(one.last.counter);
    }
    if (what.unsure) out.u8(1);
}
void write_fields(byte_writer& out, const device_terms& what) {
    out.text(what.settings);
    out.varint(what.waits.size());
    for (const device_wait& one : what.waits) {
        out.text(one.area);
        out.u8(static_cast<std::uint8_t>(one.why.code));
        out.text(std::string_view(one.why.detail).substr(0, notice_bytes_max));
    }
    if (what.restored_ms > 0 || what.accepted_loss_ms) out.varint(what.restored_ms);
    if (what.accepted_loss_ms) out.varint(*what.accepted_loss_ms);
    if (!what.accepted_loss_ms || !what.conflict_rules) return;
    out.varint(what.conflict_rules->revision);
    out.u64(what.conflict_rules->version);
    out.text(as_text(what.conflict_rules->content));
}
void write_fields(byte_writer& out, const part_frame& what) {
    constexpr std::size_t fields_bytes_max = 48;
    out.reserve(fields_bytes_max + what.part.area.size() + what.data.size());
    out.u8(static_cast<std::uint8_t>(what.what));
    out.text(what.part.area);
    out.raw(what.part.hash);
    out.u32(what.part.size);
    out.u32(what.offset);
    out.raw(what.data);
}
void write_fields(byte_writer& out, const area_comparison& what) {
    out.varint(what.number);
    out.u8(what.is_answer ? 1 : 0);
}

std::string read_area_name(byte_reader& in, bool may_be_common = false) {
    std::string_view name = in.text(limits::name_bytes_max);
    if (!(name.empty() && may_be_common) && !check_area_name(name)) in.reject("invalid area name");
    return std::string(name);
}

area_standing read_standing(byte_reader& in) { return {read_area_name(in), in.u64()}; }

area_offer read_offer(byte_reader& in) {
    area_offer out;
    out.ends = std::min(static_cast<offers_end>(in.u8()), offers_end::whole);
    std::size_t count = in.count(10);
    if (count > offered_areas_max) in.reject("too many areas in one offer");
    for (; count > 0 && in.good(); --count) out.areas.push_back(read_standing(in));
    return out;
}

change_parts read_change_parts(byte_reader& in) {
    change_parts out;
    out.number = in.u64();
    std::size_t count = in.count(10);
    if (count > limits::change_areas_max) in.reject("a change of too many parts");
    for (; count > 0 && in.good(); --count)
        out.parts.push_back({read_area_name(in, true), {replica_id{in.u64()}, in.varint()}});
    out.unsure = !in.at_end() && in.u8() == 1;
    return out;
}

device_terms read_device_terms(byte_reader& in) {
    device_terms out{std::string(in.text(limits::batch_bytes_target)), {}};
    for (std::size_t count = in.count(4); count > 0 && in.good(); --count) {
        std::string area = read_area_name(in);
        std::uint8_t code = in.u8();
        bool is_known = code <= static_cast<std::uint8_t>(errc::wrong_key);
        out.waits.push_back(
            {std::move(area),
             {is_known ? errc{code} : errc::incompatible, std::string(in.text(notice_bytes_max))}});
    }
    if (in.good() && !in.at_end()) out.restored_ms = in.varint();
    if (in.good() && !in.at_end()) out.accepted_loss_ms = in.varint();
    if (!in.good() || in.at_end()) return out;
    stored_rules& told = out.conflict_rules.emplace();
    told.revision = in.varint();
    told.version = in.u64();
    const byte_view content = in.raw(in.varint());
    told.content.assign(content.begin(), content.end());
    return out;
}

constexpr std::uint8_t part_frame_index = 8;

// A step of a later release is passed over.
area_frame read_part_frame(byte_reader& in) {
    part_frame out{part_frame::step{in.u8()}, {}};
    if (out.what > part_frame::step::is_kept) return {};
    out.part.area = read_area_name(in, true);
    std::ranges::copy(in.raw(out.part.hash.size()), out.part.hash.begin());
    out.part.size = in.u32();
    out.offset = in.u32();
    if (out.part.size > limits::attachment_part_bytes ||
        std::uint64_t{out.offset} + in.left() > out.part.size)
        in.reject("more bytes than a part has");
    byte_view data = in.raw(in.left());
    out.data.assign(data.begin(), data.end());
    return out;
}

} // namespace

bool is_part_frame(byte_view content) {
    return !content.empty() && content.front() == std::byte{part_frame_index};
}

// The first byte is the frame's place in area_frame.
bytes encode_area_frame(const area_frame& what) {
    byte_writer out;
    out.u8(static_cast<std::uint8_t>(what.index()));
    std::visit([&](const auto& fields) { write_fields(out, fields); }, what);
    return out.take();
}

result<area_frame> decode_area_frame(byte_view content) {
    byte_reader in(content);
    area_frame out;
    switch (in.u8()) {
        case 1: out = channel_open{read_standing(in)}; break;
        case 2: {
            std::string area = read_area_name(in);
            byte_view body = in.raw(in.left());
            out = channel_data{std::move(area), bytes(body.begin(), body.end())};
            break;
        }
        case 3: out = channel_close{read_standing(in), in.u8() != 0}; break;
        case 4: out = read_offer(in); break;
        case 5: out = area_withdrawal{read_area_name(in)}; break;
        case 6: out = read_change_parts(in); break;
        case 7: out = read_device_terms(in); break;
        case part_frame_index: out = read_part_frame(in); break;
        case 9: out = area_comparison{in.varint(), in.u8() != 0}; break;
        default: break;
    }
    if (!in.good()) return fail(errc::bad_message, "a frame about an area: " + in.problem());
    return out;
}

} // namespace weft
