#include "replica/second_writing.hpp"

#include "base/reserved_key.hpp"
#include "replica/object_content.hpp"
#include "replica/state/vector_codec.hpp"

#include <algorithm>
#include <array>

namespace weft {
namespace {

constexpr std::string_view rewritten_field = "rewritten"; // below archive_key, by member

// The dots of what the operation changes: of one element of a set, or of the whole object.
std::vector<dot> dots_at(const object& there, const operation& op) {
    std::vector<dot> out;
    const auto* elements = std::get_if<add_wins_store<value>>(&there.data());
    if (elements != nullptr && op.what == action::remove_element) {
        const dot_set* one = elements->find(op.argument);
        if (one != nullptr) one->for_each_dot([&](dot at) { out.push_back(at); });
    } else {
        there.for_each_dot([&](dot at) { out.push_back(at); });
    }
    return out;
}

edits_again& edits_of(const operation& op, replica_id writer, made_again& so_far) {
    std::string where = to_string(op.type) + '\0' + to_string(writer);
    for (std::string_view part : op.path) (where += '\0') += part;
    return so_far.texts.try_emplace(std::move(where), author_of(writer)).first->second;
}

} // namespace

second_writing::second_writing(const replica_options& options, const own_ids& ids, history& history,
                               local_changes& changes, enlisting& enlisting)
    : options_(options), ids_(ids), history_(history), changes_(changes), enlisting_(enlisting) {}

result<std::optional<std::size_t>> second_writing::write_again(dot last, const change_view& old,
                                                               const version_vector& seen,
                                                               made_again& so_far,
                                                               std::uint64_t wall_ms) {
    if (history_.applied().covers(last)) return std::nullopt;
    if (so_far.upto.covers(last)) {
        for (const operation& op : old.operations) {
            if (op.what == action::insert)
                edits_of(op, last.replica, so_far).pass_over(*op.argument.as_binary());
        }
        return std::nullopt;
    }
    std::size_t left_out = 0;
    auto written = changes_.make(wall_ms, [&] {
        for (const operation& op : old.operations) {
            if (!is_reserved(op.path.front()) &&
                !apply_again(op, old.stamp, seen, last.replica, so_far))
                ++left_out;
        }
        so_far.upto.advance(last.replica, last.counter);
        if (!options_.area.empty()) { // an area has no list of members
            byte_writer upto;
            encode_vector(upto, so_far.upto);
            return changes_.write_reserved(
                archive_key,
                {{std::string(rewritten_field), options_.name}, value::of_bytes(upto.view())});
        }
        return enlisting_.write_catalogue(
            std::vector{write_of_rewritten(options_.name, so_far.upto)});
    });
    if (!written) return fail(written.error());
    return left_out;
}

version_vector second_writing::done_in_area() const {
    std::array<std::string_view, 3> path{archive_key, rewritten_field, options_.name};
    auto content = newest_bytes_in(history_.state().find(path, {type_kind::lww_register}));
    if (!content) return {};
    byte_reader in(*content);
    return decode_vector(in);
}

// False if it is left out.
bool second_writing::apply_again(const operation& op, hlc stamp, const version_vector& seen,
                                 replica_id writer, made_again& so_far) {
    // It would bring back a part of what has expired, or go into another document than its own.
    if (history_.state().is_hidden(op.path.front())) return false;
    const creation_store* document = history_.state().creations_of(op.path.front());
    if (op.in_document && document != nullptr &&
        std::ranges::none_of(document->all(), [&](const auto& one) {
            return seen.covers(one.at) || one.at.replica == writer || one.at.replica == ids_.id();
        }))
        return false;
    const object* there = history_.state().find_record(op.path, op.type);
    bool newer = false;
    if (there != nullptr) {
        std::vector<dot> dots = dots_at(*there, op);
        newer = std::any_of(dots.begin(), dots.end(),
                            [&](dot at) { return at.replica != ids_.id() && !seen.covers(at); });
    }
    operation again;
    again.path = op.path;
    again.type = op.type;
    again.what = op.what;
    again.argument = op.argument;
    again.amount = op.amount;
    again.in_document = op.in_document;
    again.moment = op.moment;
    if (op.what == action::reset && is_register(op.type.kind))
        return true; // the write behind it counts
    switch (op.what) {
        case action::forget: return true;
        case action::write:
        case action::resolve: {
            if (op.type.kind == type_kind::expiry) {
                expiry_store moments = history_.state().moments_of(op.path.front());
                auto is_newer = [&](const auto& one) {
                    return one.at.replica != ids_.id() && !seen.covers(one.at) && one.payload > 0;
                };
                if (std::ranges::any_of(moments, is_newer) && moment_in(op) < moments.moment_ms())
                    return false;
                break;
            }
            if (!is_register(op.type.kind) || op.argument.is_absent()) return false;
            const auto* newest =
                there == nullptr ? nullptr : latest(there->as<register_store<value>>());
            if (newer && newest != nullptr && newest->payload.at > stamp) return false;
            again.what = action::write;
            break;
        }
        case action::enable:
        case action::disable:
        case action::add: break;
        case action::increment:
            if (is_register(op.type.kind))
                again.argument = describe(op).argument; // a fraction, if any
            if (!op.extra) break;
            again.extra = std::make_unique<operation_extra>();
            again.extra->spec = op.extra->spec;
            break;
        case action::remove:
        case action::remove_element:
        case action::reset:
        case action::retract:
            if (newer || there == nullptr) return there == nullptr;
            if (op.what == action::retract) again.what = action::remove;
            break;
        case action::insert:
        case action::erase: {
            history_.apply_pending();
            const sequence& items =
                sequence_items_in(history_.objects().find_record(op.path, op.type));
            edits_again& edits = edits_of(op, writer, so_far);
            byte_view edit = *op.argument.as_binary();
            auto made = op.what == action::insert ? edits.insert(edit, items, author_of(ids_.id()))
                                                  : edits.erase(edit, items, author_of(ids_.id()));
            if (!made) return false;
            again.argument = value::of_bytes(*made);
            break;
        }
        case action::create:
            if (op.type.kind == type_kind::remove_wins_map) break;
            return false;
        case action::transfer: return false;
    }
    return changes_.apply(std::move(again)).has_value();
}

} // namespace weft
