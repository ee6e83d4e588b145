#include "recovery/archive/restored_rules.hpp"

#include "base/reserved_key.hpp"
#include "clock/hlc.hpp"
#include "resolve/rule_codec.hpp"

#include <array>

namespace weft {

stored_rules stored_rules_at(object_store& from, const wanted_moment& when, std::uint64_t wall_ms,
                             std::uint64_t now_ms) {
    auto archive = archive_reader::open(from);
    if (!archive) return {};
    const bool is_of_one_area = !when.before.empty() || parse_vector(when.at);
    const auto found =
        is_of_one_area ? archive->at_time(wall_ms) : find_moment(*archive, when, now_ms);
    if (!found) return {};
    const auto built = rebuild(*archive, *found, when.is_latest(),
                               [](std::string_view key) { return key == rules_key; });
    return built ? stored_rules_in(built->image.objects) : stored_rules();
}

result<void> store_rules_in(state_image& common, identity& who, replica_id by,
                            const stored_rules& set, std::uint64_t now_ms) {
    who.earlier.add(by, true);
    const std::vector<catalogue_write> writes = writes_of(set, common.objects);
    auto done = apply_first_change(common, by, who.member, now_ms, [&](run_encoder& run) {
        for (const catalogue_write& one : writes) {
            const std::array<std::string_view, 2> path{rules_key, one.fields.front()};
            run.add(operation_at(path, type_kind::lww_register,
                                 one.content ? action::write : action::remove,
                                 one.content.value_or(value())));
        }
    });
    common.header.floor = common.header.vector();
    return done;
}

void report_rules(const keyspace& common, rule_note noted, restore_report& to) {
    const stored_rules stored = stored_rules_in(common);
    if (stored.revision > 0) {
        noted = note_of(decode_rules(stored.content, {}).value_or(rules()));
        noted.version = stored.version;
    }
    to.rules_revision = stored.revision;
    to.rules_version = noted.version;
    to.rules = std::move(noted.rules);
}

result<void> apply_first_change(state_image& image, replica_id by, const std::string& member,
                                std::uint64_t now_ms,
                                const std::function<void(run_encoder&)>& fill) {
    run_encoder run;
    const version_vector seen = image.header.vector();
    hybrid_clock clock(image.header.newest);
    run.begin_change(clock.stamp(now_ms), seen.entries());
    fill(run);
    run.end_change();
    const shared_bytes sealed(run.seal(by, 1, {}, {member, "", {}}, codec::none));
    auto header = read_run_header(sealed.view);
    if (!header) return fail(header.error());
    if (auto applied = apply_run(image, *header, sealed); !applied) return applied;
    image.header.newest = clock.last();
    image.header.objects = image.objects.objects();
    image.header.digest = image.objects.digest();
    return {};
}

} // namespace weft
