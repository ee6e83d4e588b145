#include "replica/history/expiry_reports.hpp"

#include "base/reserved_key.hpp"
#include "replica/state/object_content.hpp"
#include "replica/state/vector_codec.hpp"

#include <array>

namespace weft {

// Two processes under one name may have reported concurrently. Then the newest report counts.
holder_report report_of(const keyspace& state, const std::string& member) {
    const std::array<std::string_view, 2> path{expiry_reports_key, member};
    auto content = newest_bytes_in(state.find(path, {type_kind::lww_register}));
    if (!content) return {};
    byte_reader in(*content);
    holder_report out;
    out.upto_ms = in.zigzag();
    out.hidden = decode_vector(in);
    out.before_jump_ms = in.zigzag();
    bool is_sane = std::min(out.upto_ms, out.before_jump_ms) >= 0 &&
                   std::max(out.upto_ms, out.before_jump_ms) < map_timer::unset;
    return in.good() && is_sane ? out : holder_report();
}

catalogue_write write_of(const std::string& member, const holder_report& what) {
    if (what == holder_report()) return {{member}, std::nullopt};
    byte_writer out;
    out.zigzag(what.upto_ms);
    encode_vector(out, what.hidden);
    out.zigzag(what.before_jump_ms);
    return {{member}, value::of_bytes(out.view())};
}

} // namespace weft
