#include "replica/member/rules_file.hpp"

#include "base/codec.hpp"
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"
#include "replica/storage/small_file.hpp"

namespace weft {
namespace {

constexpr std::string_view rules_file_name = "rules.weft";
constexpr std::string_view unfinished_rules_file = "rules.weft.new";
constexpr std::uint8_t format_with_options = 2;
constexpr std::int64_t write_rules_again_ms = 5'000;

bytes bytes_of_kept(const kept_rules& kept) {
    byte_writer out;
    const bool has_options = kept.former != former_options();
    out.u8(has_options ? format_with_options : 1);
    out.varint(kept.restored_ms);
    out.varint(kept.set.revision);
    out.u64(kept.set.version);
    out.text(as_text(kept.set.content));
    if (has_options) {
        out.u8(kept.former.members_have_none ? 1 : 0);
        out.u8(kept.former.version ? 1 : 0);
        if (kept.former.version) out.u64(*kept.former.version);
        out.varint(kept.former.replaces.first);
        out.u64(kept.former.replaces.second);
    }
    out.u64(static_cast<std::uint64_t>(hash_of(out.view())));
    return out.take();
}

} // namespace

kept_rules read_kept_rules(env& environment) {
    const auto content = read_file(environment.files, rules_file_name);
    if (!content && content.error().code == errc::not_found) return {};
    kept_rules out;
    if (content) {
        byte_reader in(*content);
        const std::uint8_t format = in.u8();
        out.restored_ms = in.varint();
        out.set.revision = in.varint();
        out.set.version = in.u64();
        const byte_view set = in.raw(in.varint());
        out.set.content.assign(set.begin(), set.end());
        if (format == format_with_options) {
            out.former.members_have_none = in.u8() != 0;
            if (in.u8() != 0) out.former.version = in.u64();
            out.former.replaces = {in.varint(), in.u64()};
        }
        if (in.good() && bytes_of_kept(out) == *content) return out;
    }
    environment.events.on({severity::warning, "rules.damaged",
                           environment.files.place() + "/" + std::string(rules_file_name) +
                               " cannot be read. A member has the rules in its data, too. A device "
                               "reads by its options until it has linked"});
    return {};
}

void rules_file::store() {
    const kept_rules now = common_.with_core([](core& c) {
        const rule_keeper& keeper = c.common->rule_keeper;
        return kept_rules{to_stored(c.conflicts().rules()), keeper.restored_ms(), keeper.former()};
    });
    const bytes content = bytes_of_kept(now);
    disk& files = common_.files();
    const auto there = read_file(files, rules_file_name);
    if (there ? *there == content : now == kept_rules() && there.error().code == errc::not_found)
        return;
    const auto written =
        replace_file(files, rules_file_name, unfinished_rules_file, content, file_sync::durable);
    if (written) return;
    common_.with_core([&](core& c) {
        c.basics.step.report_rate_limited(severity::warning, "rules.not_stored",
                                          std::string(rules_file_name), written.error().detail);
    });
    if (!again_) again_ = common_.run().make_timer([this] { store(); });
    again_->set(common_.now().after_ms(write_rules_again_ms));
}

} // namespace weft
