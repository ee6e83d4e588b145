#include "replica/member/rules_file.hpp"

#include "base/codec.hpp"
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"
#include "replica/storage/small_file.hpp"

namespace weft {
namespace {

constexpr std::string_view rules_file_name = "rules.weft";
constexpr std::string_view unfinished_rules_file = "rules.weft.new";
constexpr std::uint8_t rules_file_format = 1;
constexpr std::int64_t write_rules_again_ms = 5'000;

bytes bytes_of_kept(const kept_rules& kept) {
    byte_writer out;
    out.u8(rules_file_format);
    out.varint(kept.restored_ms);
    out.varint(kept.set.revision);
    out.u64(kept.set.version);
    out.text(as_text(kept.set.content));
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
        (void)in.u8();
        out.restored_ms = in.varint();
        out.set.revision = in.varint();
        out.set.version = in.u64();
        const byte_view set = in.raw(in.varint());
        out.set.content.assign(set.begin(), set.end());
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
        return kept_rules{to_stored(c.conflicts().rules()), c.common->rule_keeper.restored_ms()};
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
