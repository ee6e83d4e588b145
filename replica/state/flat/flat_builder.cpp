#include "replica/state/flat/flat_builder.hpp"

#include "replica/state/flat/flat_dots.hpp"
#include "replica/state/flat/table_writer.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr type_id built_map_type{type_kind::map};

bool is_field_name(std::string_view name) { return container_of(name).kind == type_kind::map; }

} // namespace

[[gnu::flatten]] flat_builder::flat_builder(std::span<const operation> all,
                                            const stamped_dot& first)
    : all_(all), base_(first), last_path_(all.front().path.first(1)) {
    if (all.size() > limits::flat_cells_max) return;
    nodes_.reserve(2 * all.size());
    steps_.reserve(all.size());
    nodes_.push_back({last_path_.front(), built_map_type, cell_form::map});
    for (const operation& op : all) {
        built_step step;
        step.where.came_or_went = step.where.came = steps_.empty();
        if (op.moment != 0 || !add(op, step)) return;
        steps_.push_back(step);
    }
}

bool flat_builder::add(const operation& op, built_step& step) {
    const auto index = static_cast<number>(steps_.size());
    if (op.path.size() == 1) {
        if (index == 0 || never_ || op.type.kind != type_kind::expiry || op.what != action::write ||
            op.in_document || op.argument.as_time_ms() != never_ms)
            return false;
        never_ = dot_of(index);
        return true;
    }
    if (op.what == action::create) {
        add_child(0, {creations_field, op.type, cell_form::saved});
        return index == 0 && op.type.kind == type_kind::remove_wins_map && !op.in_document;
    }
    if (op.in_document != is_document() || !is_field_name(op.path.back()) ||
        !enter(op.path.first(op.path.size() - 1), step))
        return false;
    if (!first_field_) first_field_ = dot_of(index);
    if (op.what == action::insert) return op.type.kind == type_kind::list && add_list(op, step);
    add_child(last_map_, {op.path.back(), op.type, cell_form::write, index});
    return op.what == action::write && is_register(op.type.kind) && !op.argument.is_absent() &&
           op.argument.content_bytes() <= limits::flat_record_bytes_max;
}

bool flat_builder::add_list(const operation& op, built_step& step) {
    const byte_view edit = op.argument.as_binary().value_or(byte_view());
    if (edit.size() > 4 * limits::flat_record_bytes_max) return false; // a cell holds no names
    byte_reader in(edit);
    insertion what = decode_insertion(in, author_of(base_.at.replica));
    if (!in.good() || what.goes_on || what.run.after != no_item || what.run.before != no_item ||
        !what.run.text.empty() || what.run.kind == item_kind::mark ||
        nodes_.size() + what.values.size() > 2 * limits::flat_cells_max)
        return false;
    add_child(last_map_,
              {op.path.back(), op.type, cell_form::list, static_cast<number>(lists_.size())});
    for (item_id item{author_of(base_.at.replica), 0}; const value& element : what.values) {
        const std::optional<std::string_view> name = element.as_object();
        if (name && *name != object_name(static_cast<std::uint8_t>(type_kind::map), item))
            return false;
        nodes_.push_back({name.value_or(""), built_map_type, cell_form::map});
        ++item.clock;
    }
    step.inserted = static_cast<std::uint32_t>(what.values.size());
    lists_.push_back({std::move(what), dot_of(steps_.size())});
    return true;
}

// Finds or adds that map, which becomes `last_map_`.
bool flat_builder::enter(std::span<const std::string_view> map, built_step& step) {
    auto is_same = [](std::string_view a, std::string_view b) { // mostly they share their bytes
        return a.size() == b.size() && (a.data() == b.data() || same_name(a, b));
    };
    if (std::ranges::equal(map.subspan(1), last_path_.subspan(1), is_same)) return true;
    last_path_ = map;
    last_map_ = 0;
    for (std::size_t depth = 1; depth < map.size(); ++depth) {
        const std::string_view name = map[depth];
        if (!is_field_name(name)) return false;
        number child = nodes_[last_map_].first_child;
        while (child != 0 && !same_name(nodes_[child].name, name)) child = nodes_[child].next;
        if (child == 0) child = add_child(last_map_, {name, built_map_type, cell_form::map});
        last_map_ = child;
        if (nodes_[child].form == cell_form::map) continue;
        ++depth; // to the element
        if (nodes_[child].form != cell_form::list || depth == map.size() ||
            !is_object_name(map[depth]))
            return false;
        const std::uint64_t position = item_in_object_name(map[depth]).clock;
        if (position >= lists_[nodes_[child].made_by].what.values.size()) return false;
        last_map_ = child + 1 + static_cast<number>(position);
        if (!same_name(nodes_[last_map_].name, map[depth])) return false;
        if (nodes_[last_map_].first_child == 0) step.where.in_list = true;
    }
    return true;
}

flat_builder::number flat_builder::add_child(number to, const node& child) {
    const auto out = static_cast<number>(nodes_.size());
    nodes_.push_back(child);
    nodes_.back().head = first_bytes(child.name);
    nodes_.back().next = std::exchange(nodes_[to].first_child, out);
    return out;
}

std::optional<bytes> flat_builder::encode(flat_tables::numbering& numbers) {
    constexpr std::size_t usual_cell_bytes = 24;
    numbers_ = &numbers;
    out_.reserve(usual_cell_bytes * nodes_.size());
    write_flat_base(out_, base_, numbers);
    out_.u8(never_ ? 1 : 0);
    if (never_) write_flat_dot(out_, {*never_, base_.stamp}, base_, numbers);
    if (!write_cell(nodes_.front(), {})) return std::nullopt;
    return out_.take();
}

bool flat_builder::write_map(const node& map, const path_hash& here) {
    short_vector<const node*, limits::flat_fields_max> fields;
    for (number child = map.first_child; child != 0; child = nodes_[child].next)
        fields.push_back(&nodes_[child]);
    if (fields.size() > limits::flat_fields_max) return false;
    std::ranges::sort(fields, [](const node* a, const node* b) {
        return a->head != b->head ? a->head < b->head : a->name < b->name;
    });
    shape_.clear();
    shape_.reserve(fields.size());
    for (const node* one : fields) {
        if (!shape_.empty() && shape_.back().head == one->head &&
            shape_.back().key.name() == one->name)
            return false;
        shape_.emplace_back(child_key({one->name, one->type}), one->form, one->head);
    }
    table_writer table(out_, fields.size());
    table.set_head(numbers_->number_of(shape_));
    return std::ranges::all_of(
        fields, [&](const node* one) { return write_cell(*one, here) && table.end_cell(); });
}

bool flat_builder::write_cell(const node& one, const path_hash& above) {
    const path_hash here = above.child(one.name, one.type);
    weight_.state_bytes += here.entry_bytes;
    if (one.form == cell_form::map) return write_map(one, here);
    if (one.form == cell_form::list) return write_list(one, above, here);
    if (one.form == cell_form::write) {
        const value& content = all_[one.made_by].argument;
        const dot at = dot_of(one.made_by);
        weight_.add({digest_of_write(here, at, base_.stamp, content), content.allocated_bytes()});
        write_flat_dot(out_, {at, base_.stamp}, base_, *numbers_);
        weft::encode(out_, content);
        return true;
    }
    creation_store made;
    made.create(base_.at);
    const only_seen creation{base_.at};
    if (first_field_) made.add({*first_field_, {}}, any_seen(creation));
    weight_.add(weigh(here, made));
    made.encode_to(out_);
    return true;
}

bool flat_builder::write_list(const node& one, const path_hash& above, const path_hash& here) {
    const auto& [what, at] = lists_[one.made_by];
    sequence_store items;
    shown_effect unused{.is_wanted = false};
    items.insert(at, what, nothing_seen{}, nullptr, unused);
    weight_.add(weigh(here, items));

    const path_hash objects = above.child(one.name, {type_kind::list_objects});
    bool has_objects = false;
    write_flat_dot(out_, {at, base_.stamp}, base_, *numbers_);
    table_writer table(out_, what.values.size());
    table.set_head(what.values.size());
    for (const node* map = &one; const value& element : what.values) {
        if ((++map)->first_child == 0) {
            out_.u8(0);
            weft::encode(out_, element);
        } else {
            has_objects = true;
            out_.u8(static_cast<std::uint8_t>(cell_form::map));
            weft::encode(out_, built_map_type);
            if (!write_cell(*map, objects)) return false;
        }
        if (!table.end_cell()) return false;
    }
    if (has_objects) weight_.state_bytes += objects.entry_bytes;
    return true;
}

} // namespace weft
