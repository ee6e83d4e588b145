#include "crdt/sequence/format_index.hpp"

#include "crdt/sequence/format_marks.hpp"

#include <algorithm>
#include <array>
#include <mutex>

namespace weft {
namespace {

// The values of one attribute along a text.
class attribute_values {
public:
    // Takes the marks in the order of the text. `now` holds behind the mark.
    void append(item_id item, const format_mark& mark, const value& now) {
        if (mark.pair >= highest_) lone_end_ = is_newest_end(mark) ? item : no_item;
        highest_ = std::max(highest_, mark.pair);
        if (now == value_before(steps_.end())) return;
        steps_.push_back({item, values_.size()});
        values_.push_back(now);
    }

    // Takes a mark of a pair that is newer than all others, its end first. False for any other mark.
    [[nodiscard]] bool insert(const sequence& items, item_id item, const format_mark& mark) {
        effect_.clear();
        if (is_newest_end(mark)) {
            highest_ = mark.pair;
            newest_ = lone_end_ = item;
            return true;
        }
        if (mark.what != format_mark::role::begins || mark.pair != highest_ ||
            lone_end_ == no_item || !items.precedes(item, lone_end_))
            return false;
        cover(items, item, std::exchange(lone_end_, no_item), mark);
        newest_ = item;
        return true;
    }

    [[nodiscard]] std::uint64_t highest_rank() const { return highest_.rank; }
    [[nodiscard]] const value& at(const sequence& items, std::uint32_t position) const {
        return value_before(behind(items, position));
    }
    [[nodiscard]] bool is_all(const sequence& items, std::uint32_t first, std::uint32_t end,
                              const value& content) const {
        for (auto next = behind(items, first); first < end; ++next) {
            const std::uint32_t upto = next == steps_.end() ? end : place_of(items, next->mark);
            if (std::exchange(first, upto) < upto && value_before(next) != content) return false;
            if (next == steps_.end()) break;
        }
        return true;
    }
    // Null if the effect of that mark is not known.
    [[nodiscard]] const std::vector<shown_change>* effect_of(item_id mark) const {
        static const auto& nothing = *new std::vector<shown_change>();
        if (mark == lone_end_) return &nothing;
        return mark == newest_ ? &effect_ : nullptr;
    }

private:
    struct step { // from this mark on, the attribute has `values_[number]`
        item_id mark;
        std::size_t number = 0;
    };
    using place = std::vector<step>::const_iterator;

    static std::uint32_t place_of(const sequence& items, item_id mark) {
        return items.position_of(mark).points;
    }
    [[nodiscard]] bool is_newest_end(const format_mark& mark) const {
        return mark.what == format_mark::role::ends && mark.pair > highest_;
    }
    [[nodiscard]] place behind(const sequence& items, std::uint32_t position) const {
        return std::ranges::partition_point(
            steps_, [&](const step& one) { return place_of(items, one.mark) <= position; });
    }
    [[nodiscard]] std::size_t number_before(place next) const {
        return next == steps_.begin() ? 0 : std::prev(next)->number;
    }
    [[nodiscard]] const value& value_before(place next) const {
        return values_[number_before(next)];
    }

    void cover(const sequence& items, item_id begin, item_id end, const format_mark& mark) {
        const auto first =
            std::ranges::partition_point(std::as_const(steps_), [&](const step& one) {
                return items.precedes(one.mark, begin);
            });
        auto next = first;
        for (std::uint32_t from = place_of(items, begin);; ++next) {
            const bool is_inside = next != steps_.end() && items.precedes(next->mark, end);
            const std::uint32_t upto = place_of(items, is_inside ? next->mark : end);
            if (from < upto && value_before(next) != *mark.content) {
                if (effect_.empty() || effect_.back().at + effect_.back().formatted != from)
                    effect_.push_back(
                        {.at = from, .attributes = {{std::string(mark.attribute), *mark.content}}});
                effect_.back().formatted += upto - from;
            }
            if (!is_inside) break;
            from = upto;
        }
        const std::array both{step{begin, values_.size()}, step{end, number_before(next)}};
        steps_.insert_range(steps_.erase(first, next), both);
        values_.push_back(*mark.content);
    }

    std::vector<step> steps_; // in the order of the text
    std::vector<value> values_{value()};
    pair_name highest_;
    item_id lone_end_ = no_item; // the end of that pair, if it has no other mark
    item_id newest_ = no_item;   // was inserted last, with this effect
    std::vector<shown_change> effect_;
};

using values_by_attribute = std::map<std::string, attribute_values, std::less<>>;

attribute_values& values_of(values_by_attribute& all, std::string_view attribute) {
    const auto found = all.find(attribute);
    return found == all.end() ? all[std::string(attribute)] : found->second;
}

values_by_attribute attributes_in(const sequence& items) {
    values_by_attribute out;
    open_formats open;
    for_each_format_mark(items, [&](item_id item, const format_mark& mark, std::uint32_t) {
        open.pass(mark);
        values_of(out, mark.attribute).append(item, mark, open.value_of(mark.attribute));
    });
    return out;
}

} // namespace

struct format_index::shared {
    std::mutex mutex; // copies of a text share the sequence until one of them changes it
    std::optional<values_by_attribute> attributes;
};

format_index::format_index() = default;
format_index::format_index(const format_index& other)
    : shared_(other.shared_ ? std::make_unique<shared>() : nullptr) {}
format_index::format_index(format_index&& other) noexcept = default;
format_index::~format_index() = default;

format_index& format_index::operator=(format_index other) noexcept {
    shared_ = std::move(other.shared_);
    return *this;
}

void format_index::add(const sequence& items, const item_run& run) {
    if (!shared_ && run.is_paired_mark()) shared_ = std::make_unique<shared>();
    if (!shared_ || !shared_->attributes || run.deleted) return;
    const auto mark = format_mark::of({items.mark_at(run.first), 2});
    if (mark && !values_of(*shared_->attributes, mark->attribute).insert(items, run.first, *mark))
        drop();
}

void format_index::drop() {
    if (shared_) shared_->attributes.reset();
}

auto format_index::read(const sequence& items, auto reader) const {
    if (!shared_) return reader(attributes_in(items));
    const std::scoped_lock lock(shared_->mutex);
    if (!shared_->attributes) shared_->attributes = attributes_in(items);
    return reader(*shared_->attributes);
}

std::optional<std::uint64_t> format_index::rank_to_exceed(const sequence& items,
                                                          std::uint32_t first, std::uint32_t end,
                                                          std::string_view attribute,
                                                          const value& content) const {
    return read(items, [&](const values_by_attribute& all) -> std::optional<std::uint64_t> {
        static const auto& unset = *new attribute_values();
        const auto found = all.find(attribute);
        const attribute_values& values = found == all.end() ? unset : found->second;
        if (values.is_all(items, first, end, content)) return std::nullopt;
        return values.highest_rank();
    });
}

std::vector<shown_change> format_index::effect_of(const sequence& items, item_id mark) const {
    const auto own = format_mark::of({items.mark_at(mark), 2});
    if (!own) return {};
    const auto by_a_pass = [&] { return shown_by(items, {&mark, 1}, marks_change::came); };
    // An index that is built now knows nothing of the time before a beginning.
    if (own->what != format_mark::role::ends && !(shared_ && shared_->attributes))
        return by_a_pass();
    return read(items, [&](const values_by_attribute& all) {
        const auto* known = all.find(own->attribute)->second.effect_of(mark);
        return known == nullptr ? by_a_pass() : *known;
    });
}

text_attributes format_index::beginning_at(const sequence& items, std::uint32_t position) const {
    return read(items, [&](const values_by_attribute& all) {
        text_attributes out;
        for (const auto& [attribute, values] : all) {
            const value& now = values.at(items, position);
            if (now != (position == 0 ? value() : values.at(items, position - 1)))
                out.emplace(attribute, now);
        }
        return out;
    });
}

} // namespace weft
