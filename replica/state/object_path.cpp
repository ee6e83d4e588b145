#include "replica/state/object_path.hpp"

#include "crdt/member_name.hpp"
#include "crdt/sequence/object_name.hpp"

namespace weft {

std::string shown(std::span<const std::string_view> path) {
    std::string out = "'" + std::string(path.front()) + "'";
    for (std::string_view field : path.subspan(1))
        out += is_object_name(field) ? " element"
                                     : (is_member_name(field) ? " member '" : " field '") +
                                           std::string(member_in(field)) + "'";
    return out;
}

object_path object_path::child(std::string_view name) const {
    if (!has_key_) return object_path(name);
    object_path out(key_);
    out.fields_.reserve(fields_.size() + 1);
    out.fields_.insert(out.fields_.end(), fields_.begin(), fields_.end());
    out.fields_.emplace_back(name);
    return out;
}

object_path::parts::parts(const object_path& of) {
    if (of.fields_.size() < few_.size()) {
        few_[0] = of.key_;
        for (std::size_t i = 0; i < of.fields_.size(); ++i) few_[i + 1] = of.fields_[i];
        all_ = std::span(few_).first(of.fields_.size() + 1);
    } else {
        many_.push_back(of.key_);
        many_.insert(many_.end(), of.fields_.begin(), of.fields_.end());
        all_ = many_;
    }
}

} // namespace weft
