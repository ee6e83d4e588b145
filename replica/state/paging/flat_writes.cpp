// How operations make a flat record, or replace one of its cells. They merge nothing: all others are left to
// the tree.
#include "base/reserved_key.hpp"
#include "replica/state/flat/flat_builder.hpp"
#include "replica/state/flat/flat_dots.hpp"
#include "replica/state/flat/limits.hpp"
#include "replica/state/paging/cold_keys.hpp"
#include "replica/state/undo_log.hpp"

#include <array>

namespace weft {
namespace {

constexpr std::uint64_t block_read_work = 16; // see cold_keys::work
constexpr type_id creations_type{type_kind::remove_wins_map};

path_hash hash_of_path(std::span<const std::string_view> path, type_id type) {
    path_hash out;
    for (std::size_t depth = 0; depth < path.size(); ++depth)
        out =
            out.child(path[depth], depth + 1 == path.size() ? type : container_of(path[depth + 1]));
    return out;
}

// The next version of one record.
class record_edit {
public:
    record_edit(flat_record old, flat_tables& tables)
        : record(std::move(old)), numbers(tables), tables_(&tables),
          top_(record.content(), tables) {}

    // Both give false if the tree has to apply the operation.
    [[nodiscard]] bool write(const operation& op, const value& argument, const operation_seen& seen,
                             hlc stamp) {
        short_vector<byte_view, 4> moving;
        const auto cell = top_.locate(op.path.subspan(1), op.type, &moving);
        if (!cell || cell->form != cell_form::write) return false;
        old_dot_ = top_.dot_in(cell->content);
        if (!seen.covers(old_dot_.at)) return false;
        old_value_ = flat_map::value_in(cell->content);

        const path_hash here = hash_of_path(op.path, op.type);
        growth.add({digest_of_write(here, seen.at, stamp, argument), argument.allocated_bytes()});
        growth.subtract({digest_of_write(here, old_dot_.at, old_dot_.stamp, old_value_),
                         old_value_.allocated_bytes()});
        byte_writer fresh;
        fresh.reserve(argument.content_bytes() + 48);
        write_flat_dot(fresh, {seen.at, stamp}, top_.base(), numbers);
        encode(fresh, argument);
        return replace(cell->content, moving, fresh.view());
    }

    // A document's creations learn of each writer.
    [[nodiscard]] bool note_writer(std::string_view key, const operation_seen& seen) {
        short_vector<byte_view, 4> moving;
        const auto cell = top_.locate({&creations_field, 1}, creations_type, &moving);
        if (!cell) return false;
        byte_reader in(cell->content);
        creation_store made = creation_store::decode_from(in);
        const creation_store::standing write = made.of_write(seen.at.replica, any_seen(seen));
        if (write != creation_store::standing::first)
            return write == creation_store::standing::known;

        old_creations_ = made;
        const object document =
            packed_key{.key = key, .parts = record.content(), .marks = mark_flat, .tables = tables_}
                .decode_fields({});
        made.add(writer_of(document.as<map_store>(), seen.at), any_seen(seen));
        const path_hash here = hash_of_path(std::array{key, creations_field}, creations_type);
        growth.add(weigh(here, made));
        growth.subtract(weigh(here, *old_creations_));
        byte_writer fresh;
        made.encode_to(fresh);
        if (!replace(cell->content, moving, fresh.view())) return false;
        top_ = flat_map(record.content(), *tables_);
        return true;
    }

    // These are the steps that the tree would have noted. So a rollback thaws the key.
    void add_steps(undo_log& undo, const operation& op) {
        if (old_creations_) {
            undo.add(std::array{op.path[0], creations_field}, creations_type);
            undo.steps.back().before = object(std::move(*old_creations_));
        }
        undo.add(op);
        undo.steps.back().before =
            register_store<value>{old_dot_.at, {old_dot_.stamp, std::move(old_value_)}};
    }

    flat_record record;
    flat_tables::numbering numbers; // of `record`
    object_weight growth;           // it wraps around

private:
    bool replace(byte_view cell, const short_vector<byte_view, 4>& moving, byte_view fresh) {
        if (record.content().size() - cell.size() + fresh.size() > limits::flat_record_bytes_max)
            return false;
        record = record.with_cell(cell, moving, fresh,
                                  record.state_bytes() + growth.state_bytes -
                                      std::exchange(counted_bytes_, growth.state_bytes));
        return true;
    }

    const flat_tables* tables_;
    flat_map top_;                    // of `record`, until the write
    std::uint64_t counted_bytes_ = 0; // of `growth`, in `record`
    stamped_dot old_dot_;
    value old_value_;
    std::optional<creation_store> old_creations_;
};

} // namespace

bool keyspace::may_build(std::string_view key) const {
    if (is_reserved(key)) return false;
    if (cold_) return cold_->is_absent(*this, key);
    const auto at = root_.children().lower_bound(child_ref{key, before_all_types});
    return at == root_.children().end() || at->key.name() != key;
}

std::vector<built_step> keyspace::build(std::span<const operation> all, const stamped_dot& first,
                                        undo_log* undo) {
    flat_builder record(all, first);
    // The index of expiries takes note of the first mark.
    if (!record.takes_all() || (record.never_expires() && !may_hold_expiries())) return {};
    flat_tables::numbering numbers(cold_keys::of_state(*this).tables_to_grow());
    const std::optional<bytes> content = record.encode(numbers);
    if (!content || !numbers.commit(cold_->shape_bytes_max())) return {};

    const std::span<const std::string_view> key = all.front().path.first(1);
    object_weight weight = record.weight();
    if (const std::optional<dot>& mark = record.never_expires())
        weight.add(expiries_.weigh_moments(key[0], {type_kind::map}, {{*mark, never_ms}}));
    cold_->add_built(*this, key[0], *content, weight, all.size());
    had_documents_ = had_documents_ || record.is_document();
    if (undo != nullptr) { // a rollback thaws the key, and empties it
        undo->add(key, {type_kind::map});
        undo->steps.back().before = object(map_store());
        undo->add(key, {type_kind::expiry});
        undo->steps.back().before = object(expiry_store());
    }
    return record.take_steps();
}

contested keyspace::pass(const operation& op, const built_step& step) {
    if (op.what == action::insert && shown_.is_wanted) {
        std::vector<shown_change>& changes = shown_.changes.emplace();
        if (step.inserted > 0) changes.push_back({.inserted = step.inserted});
    }
    return step.where;
}

void cold_keys::add_built(keyspace& of, std::string_view key, byte_view content,
                          const object_weight& weight, std::size_t operations) {
    count_operations(operations);
    end_growth(of);
    unpin(key);
    flat_.tables().add_record(content);
    flat_.add(key, flat_record(content, weight.state_bytes));
    for (object_weight* sum : {&of.weight_, &weight_}) sum->add(weight);
    ++of.cold_objects_;
    of.root_.add_kinds(1U << static_cast<unsigned>(type_kind::map));
    for (field_index& one : of.indexes_)
        one.replace(key, {}, map_view(flat_map(content, flat_.tables())));
}

bool cold_keys::overwrite(keyspace& of, const operation& op, const value& argument,
                          const operation_seen& seen, hlc stamp, undo_log* undo) {
    const std::string_view key = op.path[0];
    if (flat_.tables().shapes() == 0 || op.what != action::write || op.path.size() == 1 ||
        op.moment != 0 || argument.content_bytes() > limits::flat_record_bytes_max ||
        key == sweep_.last_written)
        return false;
    const flat_record* old = flat_.records().find(child_ref{key, {}});
    const bool is_packed = old == nullptr;
    if (is_packed) old = pin_packed_flat(of, key);
    if (old == nullptr) return false;
    record_edit edit(*old, flat_.tables());
    if ((op.in_document && !edit.note_writer(key, seen)) ||
        !edit.write(op, argument, seen, stamp) || !edit.numbers.commit())
        return false;

    count_operations(1);
    end_growth(of);
    if (packs_keys()) {
        usage& used = written_.find_or_insert(child_ref{key, {}}, [] { return usage(); });
        if (!std::exchange(used.is_recent, true))
            thawed_bytes_ += old->state_bytes(); // a rollback would
    }
    for (field_index& one : of.indexes_) {
        if (!same_name(one.field(), op.path[1])) continue;
        one.replace(key, map_view(flat_map(old->content(), flat_.tables())),
                    map_view(flat_map(edit.record.content(), flat_.tables())));
    }
    if (undo != nullptr) edit.add_steps(*undo, op);
    for (object_weight* sum : {&of.weight_, &weight_}) sum->add(edit.growth);
    if (is_packed) {
        work_ += block_read_work;
        flat_.add(key, std::move(edit.record));
    } else {
        flat_.replace(key, std::move(edit.record));
    }
    unpin(key);
    return true;
}

} // namespace weft
