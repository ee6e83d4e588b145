#include "replica/state/index_cursor.hpp"

namespace weft {

void index_cursor::load(const key_block& block) {
    if (serial_ == block.serial) return;
    serial_ = 0;
    names_.clear();
    for (block_reader& in = reader_.emplace(block); const auto one = in.next();)
        names_.push_back(one->key);
    serial_ = block.serial;
}

bool index_cursor::take(std::string_view name) {
    packed_ = index_entries::entry_named(name).value();
    if (of_->removed_.find(*packed_) != nullptr) packed_.reset();
    return packed_.has_value();
}

// Goes on to the first packed entry that was not removed.
void index_cursor::find_packed() {
    for (packed_.reset(); block_ != of_->table_->blocks().end(); ++block_, at_ = 0) {
        for (load(block_->value); at_ < names_.size(); ++at_) {
            if (take(names_[at_])) return;
        }
    }
}

bool index_cursor::is_packed_next() const {
    return packed_ && (added_ == of_->added_.end() || rank_less()(*packed_, added_->key));
}

const ranked_key* index_cursor::lesser() const {
    if (packed_ && is_packed_next()) return &*packed_;
    return added_ == of_->added_.end() ? nullptr : &added_->key;
}

const ranked_key* index_cursor::first_from(const rank_probe& place) {
    added_ = of_->added_.lower_bound(place);
    if (!of_->table_) return lesser();
    const std::string name = index_entries::name_of(place);
    block_ = of_->table_->blocks().lower_bound(child_ref{name, {}});
    if (block_ != of_->table_->blocks().end()) {
        load(block_->value);
        at_ = static_cast<std::size_t>(std::ranges::lower_bound(names_, std::string_view(name)) -
                                       names_.begin());
    }
    find_packed();
    return lesser();
}

const ranked_key* index_cursor::next() {
    if (is_packed_next()) {
        ++at_;
        find_packed();
    } else {
        ++added_;
    }
    return lesser();
}

// Of `added` and the last packed entry before `end`.
const ranked_key* index_cursor::greater(const ranked_keys::entry* added, std::string_view end) {
    const block_table::block_map& blocks = of_->table_->blocks();
    const auto around = blocks.lower_bound(child_ref{end, {}});
    packed_.reset();
    for (const auto* block = around == blocks.end() ? blocks.last() : &*around;
         block != nullptr && !packed_; block = blocks.last_below(block->key)) {
        load(block->value);
        for (auto at = std::ranges::lower_bound(names_, end); at != names_.begin(); --at) {
            if (take(*std::prev(at))) break;
        }
    }
    if (packed_ && (added == nullptr || rank_less()(added->key, *packed_))) return &*packed_;
    return added == nullptr ? nullptr : &added->key;
}

const ranked_key* index_cursor::last() {
    const ranked_keys::entry* added = of_->added_.last();
    if (of_->table_) return greater(added, "\xFF");
    return added == nullptr ? nullptr : &added->key;
}

const ranked_key* index_cursor::last_below(const rank_probe& place) {
    const ranked_keys::entry* added = of_->added_.last_below(place);
    if (of_->table_) return greater(added, index_entries::name_of(place));
    return added == nullptr ? nullptr : &added->key;
}

} // namespace weft
