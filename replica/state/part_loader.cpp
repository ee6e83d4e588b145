// Loads a state from its image, within a budget.
#include "replica/state/flat/record_outline.hpp"
#include "replica/state/paging/cold_keys.hpp"
#include "replica/state/paging/part_inserter.hpp"
#include "replica/state/state_image.hpp"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

namespace weft {
namespace {

// One key that arrives in the form in which image_chunks::pack would write it. It borrows from the chunk.
// Its parts go into an outline for as long as that takes them, and then into a tree aside.
class arriving_key {
public:
    arriving_key(const image_part& first, record_outline& outline)
        : key_(first.path.front()), parts_(first.encoded.first(0)), outline_(&outline) {
        outline.clear();
    }
    arriving_key(const arriving_key&) = delete;
    arriving_key& operator=(const arriving_key&) = delete;
    ~arriving_key() = default;

    [[nodiscard]] std::string_view key() const { return key_; }

    // False, with nothing taken, if the part does not continue that form.
    [[nodiscard]] bool add(image_part& part) {
        const std::string_view field = part.path.size() > 1 ? part.path[1] : "";
        const bool is_new_field = !field.empty() && field != field_;
        // packed_key finds the key in the first part, and a field's name in the first part of that field.
        const bool has_usual_lead = parts_.empty() || is_new_field
                                        ? part.kept_names == (parts_.empty() ? 0 : 1)
                                        : part.kept_names > 0;
        if (!has_usual_lead || !moments_.empty()) return false;
        if (part.type.kind == type_kind::expiry) {
            moments_ = std::move(part.fragment.as<expiry_store>());
        } else if (outline_ == nullptr || !outline_->add(part.path, part.type, part.fragment)) {
            if (!is_whole(part.fragment) || !tree().add(part.path, part.type, part.fragment))
                return false;
        }
        if (is_new_field && !std::exchange(field_, field).empty())
            field_sizes_.varint(parts_.size() - std::exchange(field_begin_, parts_.size()));
        parts_ = {parts_.data(), parts_.size() + part.encoded.size()};
        return true;
    }

    // Gives nothing if the key has to be hot. The result lives as long as this object and the chunk.
    [[nodiscard]] std::optional<packed_key> count_as_cold(keyspace& of) {
        if (outline_ != nullptr && !outline_->empty()) {
            outline_->finish();
            if (auto out = cold_keys::count_unlisted(of, key_, *outline_, moments_, flat_))
                return out;
        }
        tree().finish();
        field_sizes_.varint(0);
        return cold_keys::count_unlisted(
            of, objects_, moments_,
            {.key = key_, .parts = parts_, .field_sizes = field_sizes_.view()}, flat_);
    }

    // Afterwards the keyspace has what it would have after a `load` of each part.
    void make_hot(keyspace& in) {
        tree().finish();
        objects_.change_children([&](const child_key& name, object& whole) {
            (void)in.put({key_, name.type()},
                         std::exchange(whole, object::of_type(name.type().kind)));
        });
        if (!moments_.empty()) in.load({&key_, 1}, {type_kind::expiry}, {std::move(moments_)});
    }

private:
    part_inserter& tree() {
        if (outline_ != nullptr) std::exchange(outline_, nullptr)->move_to(inserter_);
        return inserter_;
    }

    // keyspace::load notes the others for keyspace::has_holes.
    static bool is_whole(const object& fragment) {
        const auto* items = std::get_if<sequence_store>(&fragment.data());
        return items == nullptr || items->items().is_whole();
    }

    std::string_view key_;
    byte_view parts_;
    record_outline* outline_; // null once the tree has the parts
    map_store objects_;
    part_inserter inserter_{objects_, 0};
    expiry_store moments_;
    std::string_view field_;
    std::size_t field_begin_ = 0;
    byte_writer field_sizes_;
    bytes flat_;
};

// Once the state is beyond its budget, a key that came into the tree would only be packed again. So such a
// key is checked and hashed aside, and goes into a block: as a flat record, or in the bytes in which it has
// come. Every other key, and the last one of each chunk, is loaded part by part.
class image_loader {
public:
    image_loader(keyspace& into, paging pages, key_filter wanted)
        : into_(into), pager_(std::move(pages)), wanted_(std::move(wanted)) {}

    void take(image_part& part) {
        const std::string_view key = part.path.front();
        if (arriving_ && arriving_->key() != key) pack_arrived();
        if (!wanted_ || wanted_(key)) {
            if (!arriving_ && may_skip_tree(key)) arriving_.emplace(part, outline_);
            if (!arriving_ || !arriving_->add(part)) load(part);
        }
        if (!part.ends_chunk) return;
        load_arrived(); // the next chunk may have more of it
        list_packed();
    }

private:
    [[nodiscard]] bool may_skip_tree(std::string_view key) const {
        return pager_.is_packing() && (packed_.empty() || packed_.back().key < key) &&
               into_.cold()->is_unknown(into_, key);
    }

    void load(image_part& part) {
        const std::string_view key = part.path.front();
        load_arrived();
        if (!packed_.empty() && key <= packed_.back().key) list_packed(); // a thaw has to find it
        pager_.before_part(into_, key);
        into_.load(part.path, part.type, std::move(part.fragment));
    }

    void load_arrived() {
        if (!arriving_) return;
        pager_.before_part(into_, arriving_->key());
        arriving_->make_hot(into_);
        arriving_.reset();
    }

    void pack_arrived() {
        const std::optional<packed_key> cold = arriving_->count_as_cold(into_);
        if (!cold) return load_arrived();
        packed_.push_back(*cold);
        made_.raw(made_part_of(packed_.back()));
        arriving_.reset();
    }

    // What does not lie in the chunk.
    static byte_view& made_part_of(packed_key& one) {
        return one.is_flat() ? one.parts : one.field_sizes;
    }

    void list_packed() {
        if (packed_.empty()) return;
        std::uint64_t state_bytes = 0;
        byte_view left = made_.view();
        for (packed_key& one : packed_) {
            byte_view& made = made_part_of(one);
            made = left.first(made.size());
            left = left.subspan(made.size());
            state_bytes += one.state_bytes;
        }
        cold_keys::list_counted(into_, packed_);
        packed_.clear();
        made_.clear();
        pager_.note_packed(state_bytes);
    }

    keyspace& into_;
    job_pager pager_;
    key_filter wanted_;
    record_outline outline_;
    std::optional<arriving_key> arriving_;
    // Keys of this chunk that are counted, and in no block yet. The next member has what was made for them.
    std::vector<packed_key> packed_;
    byte_writer made_;
};

} // namespace

std::function<result<void>(image_part&&)> part_loader(keyspace& into, paging pages,
                                                      key_filter wanted) {
    return [loader = std::make_shared<image_loader>(into, std::move(pages), std::move(wanted))](
               image_part&& part) -> result<void> {
        loader->take(part);
        return {};
    };
}

} // namespace weft
