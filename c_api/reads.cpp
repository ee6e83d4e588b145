// Reads of a path.
#include "c_api/reads.hpp"

#include "c_api/calls.hpp"
#include "c_api/objects.hpp"
#include "c_api/replicas.hpp"
#include "c_api/transactions.hpp"
#include "c_api/values.hpp"
#include "json/values.hpp"
#include "replica/state/shown_objects.hpp"

#include <mutex>

namespace weft::c {
namespace {

weft_value named(value_tree& tree, weft_value container, type_id type) {
    weft_value name = tree.text(to_string(type));
    container.data = name.data;
    container.size = name.size;
    return container;
}

// `shown` is what json_of gave for the object. Only the object tells {"time":5} from a map with that field.
weft_value typed(value_tree& tree, const boost::json::value& shown, const listed_object& of,
                 std::vector<std::string_view>& path, const conflict_index& rules) {
    auto below = [&](const boost::json::value& one, const listed_object& child,
                     std::string_view name) {
        path.push_back(name);
        weft_value out = typed(tree, one, child, path, rules);
        path.pop_back();
        return out;
    };
    auto leaf = [&](const boost::json::value& one) {
        return one.is_object() ? tree.scalar(must(value_of(one))) : tree.plain(one);
    };
    if (of.there == nullptr)
        return shown.is_structured() ? named(tree, tree.plain(shown), of.type) : tree.plain(shown);
    if (const auto* map = std::get_if<map_store>(&of.there->data())) {
        auto field = [&](std::string_view called, const auto& one) {
            if (of.type.kind == type_kind::sorted_set) return leaf(one);
            const child_entry* child = first_shown(*map, path, called, &rules);
            return child == nullptr ? tree.plain(one)
                                    : below(one, {map, &child->value, child->key.type()}, called);
        };
        return named(tree, tree.fields(shown.as_object(), field), of.type);
    }
    if (!shown.is_array()) return leaf(shown);
    std::optional<boost::json::array> names =
        object_names(*of.around, *of.there, of.type, path, rules);
    std::size_t at = 0;
    auto element = [&](const auto& one) {
        const boost::json::string* inner = names ? names->at(at++).if_string() : nullptr;
        return inner == nullptr
                   ? leaf(one)
                   : below(one, object_in_list(*of.around, path, *inner, rules), *inner);
    };
    return named(tree, tree.array(shown.get_array(), element), of.type);
}

std::optional<weft_value> typed_content(value_tree& tree, const listed_object& of,
                                        std::span<const std::string_view> at,
                                        const conflict_index& rules) {
    std::vector<std::string_view> path(at.begin(), at.end());
    auto shown = json_of(*of.around, *of.there, of.type, path, rules);
    if (!shown) return std::nullopt;
    return typed(tree, *shown, of, path, rules);
}

std::optional<weft_value> content_of(value_tree& tree, const found_object& of, bool with_items) {
    bool is_map = std::holds_alternative<map_store>(of.there.data());
    if (!with_items && (is_map || is_set(of.type.kind) || of.type.kind == type_kind::list))
        return named(tree, tree.text({}, is_map ? WEFT_OBJECT : WEFT_ARRAY), of.type);
    return typed_content(tree, {&of.around, &of.there, of.type}, of.path, of.now.conflicts);
}

// As typed_content, but in place. Nothing unless the flat map has only plain registers and such maps.
std::optional<weft_value> flat_content(value_tree& tree, const map_view& map) {
    std::vector<std::pair<std::string_view, weft_value>> all;
    bool is_plain = true;
    map.for_each([&](const field_view& one) {
        std::optional<weft_value> content;
        if (one.is_flat_write() && one.type() == type_id{}) content = tree.scalar(one.written());
        if (one.type().kind == type_kind::map) content = flat_content(tree, one.map());
        is_plain = is_plain && content;
        if (is_plain) all.emplace_back(one.name(), *content);
    });
    if (!is_plain) return std::nullopt;
    return named(tree,
                 tree.fields(all, [](std::string_view, const weft_value& made) { return made; }),
                 {type_kind::map});
}

// A flat record, or one of its registers. Nothing if that has to be read as a tree.
std::optional<weft_value> read_flat(value_tree& tree, const state_view& now,
                                    std::span<const std::string_view> path, bool with_items) {
    if (path.size() > 1) {
        const std::optional<value> content = shown_flat_register(now, path, {});
        return content && !content->is_absent() ? std::optional(tree.scalar(*content))
                                                : std::nullopt;
    }
    const map_view map(now.objects.flat_map_of(path[0]));
    if (!map || now.conflicts.rules().has_bounds()) return std::nullopt;
    return with_items ? flat_content(tree, map)
                      : named(tree, tree.text({}, WEFT_OBJECT), {type_kind::map});
}

[[noreturn]] void refuse_early(const std::string& what) {
    throw error{errc::not_here_yet, what + " yet: this replica awaits the state of its peers"};
}

void visit_known(const untyped_handle& at,
                 const std::function<void(const found_object&)>& visitor) {
    if (visit_object(at, visitor) == finding::not_here_yet)
        refuse_early("nothing under " + at.place());
}

weft_value texts_of(value_tree& tree, const std::vector<std::string>& all) {
    return tree.array(all, [&](const std::string& one) { return tree.text(one); });
}

weft_value element_of_list(value_tree& tree, const found_object& list, const value& element) {
    const auto name = element.as_object();
    if (!name) return tree.scalar(element);
    std::vector<std::string_view> path(list.path.begin(), list.path.end());
    const listed_object inner = object_in_list(list.around, path, *name, list.now.conflicts);
    const boost::json::value shown =
        json_of_element(list.around, element, path, list.now.conflicts);
    path.push_back(*name);
    return typed(tree, shown, inner, path, list.now.conflicts);
}

weft_value range_of_list(value_tree& tree, const found_object& list, std::int64_t first,
                         std::int64_t end) {
    const list_content all = content_of_list(list.now, list.path);
    const std::int64_t size = all.size();
    for (std::int64_t* one : {&first, &end})
        *one = std::clamp<std::int64_t>(*one + (*one < 0 ? size : 0), 0, size);
    std::vector<value> elements;
    if (first < end) {
        all.for_each(static_cast<std::uint32_t>(first),
                     [&](item_id, std::string_view character, const value* one) {
                         elements.push_back(one == nullptr ? value(character) : *one);
                         return ++first < end;
                     });
    }
    return tree.array(elements, [&](const value& one) { return element_of_list(tree, list, one); });
}

void refuse_negative(std::int64_t first, std::int64_t end) {
    if (std::min(first, end) < 0) misuse("only a list counts positions from its end");
}

// The elements of a list or set, or the fields of a map, at these positions.
weft_value range_of(value_tree& tree, const untyped_handle& at, std::int64_t first,
                    std::int64_t end) {
    weft_value out = tree.text({}, WEFT_ARRAY);
    visit_known(at, [&](const found_object& one) {
        if (one.type.kind == type_kind::list)
            return (void)(out = range_of_list(tree, one, first, end));
        refuse_negative(first, end);
        std::vector<weft_value> members;
        auto take = [&](const value& member) {
            if (first-- <= 0) members.push_back(tree.scalar(member));
        };
        for_each_member(one, "", take, static_cast<std::size_t>(end));
        out = tree.array(members, std::identity());
        if (is_set(one.type.kind)) out = named(tree, out, one.type);
    });
    return out;
}

struct listing_handle final : owned {
    static constexpr const char* noun = "listing";
    listing_handle(const frozen_state& of, std::span<const std::string_view> path, std::string keys)
        : state(of), prefix(std::move(keys)) {
        if (!path.empty()) object = object_place(place_of(state, path));
    }

    weft_value next(value_tree& tree, std::uint64_t count) {
        const std::scoped_lock hold(mutex);
        if (object) {
            const auto end =
                taken + static_cast<std::int64_t>(std::min<std::uint64_t>(count, UINT32_MAX));
            const weft_value out = range_of(tree, *object, taken, end);
            taken += static_cast<std::int64_t>(out.count);
            return out;
        }
        std::vector<std::string> keys;
        for_each_shown_key(state.view(), prefix, last, [&](std::string_view key) {
            if (keys.size() < count) keys.emplace_back(key);
            return keys.size() < count;
        });
        if (!keys.empty()) last = keys.back();
        return texts_of(tree, keys);
    }

    const frozen_state state;
    const std::string prefix;
    std::optional<untyped_handle> object; // else it lists keys
    std::mutex mutex;                     // for the next two
    std::int64_t taken = 0;
    std::string last;
};

std::vector<std::string_view> names_in(weft_names path) {
    std::vector<std::string_view> out;
    for (weft_names at = path; at != nullptr && *at != nullptr; ++at) out.emplace_back(*at);
    return out;
}

// One read of an area: in this thread's transaction, or alone.
class reading {
public:
    reading(weft_replica* which, weft_names path) : part_(open_part(which)), path_(path) {
        if (part_ == nullptr) call_.emplace(which);
    }

    [[nodiscard]] bool is_of_area() const { return path_ == nullptr || *path_ == nullptr; }
    [[nodiscard]] place_below place() { return place_of(scope(), names_in(path_)); }
    void visit(const std::function<void(const found_object&)>& visitor) {
        visit_known(object_place(place()), visitor);
    }
    void visit_keys(std::string_view prefix, const member_visitor& visitor) {
        visit_state([&](const state_view& now) { for_each_key(now, prefix, visitor); });
    }
    [[nodiscard]] std::size_t count_keys(std::string_view prefix) {
        std::size_t out = 0;
        visit_state([&](const state_view& now) { out = count_shown_keys(now, prefix, false); });
        return out;
    }
    void visit_state(const std::function<void(const state_view&)>& visitor) {
        bool awaits_state = false;
        must(scope().untyped("").inspect([&](const state_view& now, auto) {
            awaits_state = now.awaits_state;
            visitor(now);
        }));
        if (awaits_state) refuse_early("not all keys are known");
    }
    // Null if nothing is there.
    [[nodiscard]] const weft_value* get(bool with_items) {
        auto tree = std::make_shared<value_tree>();
        if (!read_quickly(*tree, with_items)) {
            std::optional<weft_value> found = read_any(*tree, with_items);
            if (!found) return nullptr;
            tree->root = *found;
        }
        weft_value* address = &tree->root;
        return static_cast<const weft_value*>(hand_out(std::move(tree), address));
    }

private:
    [[nodiscard]] const object_scope& scope() {
        if (part_ != nullptr) return *part_;
        return call_->area();
    }
    // The most common reads take no lock: a key with a register that no rule decides, a flat record, and one
    // of its fields.
    bool read_quickly(value_tree& into, bool with_items) {
        if (!call_ || is_of_area() || (path_[1] != nullptr && path_[2] != nullptr)) return false;
        const bool has_field = path_[1] != nullptr;
        const std::array<std::string_view, 2> names{path_[0], has_field ? path_[1] : ""};
        const auto path = std::span(names).first(has_field ? 2 : 1);
        const bool is_synced = call_->area().check_synced().has_value();
        must(call_->area().read_object(path[0], [&](const state_view& now) {
            const type_id type{type_kind::lww_register};
            const object* there = has_field ? nullptr : now.objects.find(path, type);
            if (there == nullptr) {
                if (is_synced)
                    into.root = read_flat(into, now, path, with_items).value_or(weft_value{});
            } else if (!now.conflicts.read(path, type, *there->writes())) {
                into.root = into.scalar(latest(*there->writes())->payload.content);
            }
        }));
        return into.root.data != nullptr;
    }
    std::optional<weft_value> read_any(value_tree& tree, bool with_items) {
        place_below found = place();
        if (const value* inner = found.inner_value()) return tree.scalar(*inner);
        std::optional<weft_value> out;
        visit_known(found.at, [&](const found_object& one) {
            if (!found.is_value) {
                out = content_of(tree, one, with_items);
            } else if (one.type.kind == type_kind::list) {
                if (auto element = content_of_list(one.now, one.path).at(*found.position))
                    out = tree.scalar(*element);
            }
        });
        if (out || !found.position || found.is_value) return out;
        // An object in a list may have no content.
        visit_object(found.list, [&](const found_object& list) {
            auto all = content_of(tree, list, true);
            if (all && *found.position < all->count) out = all->items[*found.position];
        });
        return out;
    }

    transaction* part_;
    std::optional<replica_call> call_;
    weft_names path_;
};

} // namespace

std::optional<weft_value> content_of(value_tree& tree, const map_store& around,
                                     const child_entry& field,
                                     std::span<const std::string_view> path,
                                     const conflict_index& rules) {
    return typed_content(tree, {&around, &field.value, field.key.type()}, path, rules);
}

extern "C" weft_code weft_get(weft_replica* replica, weft_names path, const weft_value** out) {
    return guarded([&] {
        given(out, "out");
        reading read(replica, path);
        const weft_value* found = read.get(true);
        if (found == nullptr)
            throw error{errc::not_found, "nothing under " + read.place().at.place()};
        *out = found;
    });
}

extern "C" weft_code weft_peek(weft_replica* replica, weft_names path, const weft_value** out) {
    return guarded([&] {
        given(out, "out");
        *out = reading(replica, path).get(false);
    });
}

extern "C" weft_code weft_keys(weft_replica* replica, weft_names path, const char* prefix,
                               const weft_value** out) {
    return guarded([&] {
        given(out, "out");
        given(prefix, "the prefix");
        reading read(replica, path);
        std::vector<std::string> names;
        auto take = [&](const value& name) { names.emplace_back(*name.as_text()); };
        if (read.is_of_area()) {
            read.visit_keys(prefix, take);
        } else {
            read.visit([&](const found_object& one) {
                if (!std::holds_alternative<map_store>(one.there.data())) one.refuse("map");
                for_each_member(one, prefix, take);
            });
        }
        *out = hand_out_value([&](value_tree& tree) { return texts_of(tree, names); });
    });
}

extern "C" weft_code weft_range(weft_replica* replica, weft_names path, int64_t first, int64_t end,
                                const weft_value** out) {
    return guarded([&] {
        given(out, "out");
        reading read(replica, path);
        *out = hand_out_value([&](value_tree& tree) {
            if (!read.is_of_area()) return range_of(tree, object_place(read.place()), first, end);
            refuse_negative(first, end);
            std::vector<std::string> keys;
            std::int64_t at = 0;
            read.visit_state([&](const state_view& now) {
                for_each_shown_key(now, "", {}, [&](std::string_view key) {
                    if (at >= first && at < end) keys.emplace_back(key);
                    return ++at < end;
                });
            });
            return texts_of(tree, keys);
        });
    });
}

extern "C" weft_code weft_listing_new(weft_replica* replica, weft_names path, const char* prefix,
                                      weft_listing** out) {
    return guarded([&] {
        given(out, "out");
        const std::vector<std::string_view> names = names_in(path);
        if (*given(prefix, "the prefix") != 0 && !names.empty())
            misuse("only a listing of keys takes a prefix");
        // A frozen state does not know that the state of the peers is awaited.
        if (reading read(replica, path); read.is_of_area()) {
            read.visit_state([](const state_view&) {});
        } else {
            read.visit([](const found_object&) {});
        }
        const frozen_state now = must(replica_call(replica).area().freeze());
        *out = static_cast<weft_listing*>(
            hand_out(std::make_shared<listing_handle>(now, names, prefix)));
    });
}

extern "C" weft_code weft_listing_next(weft_listing* listing, uint64_t count,
                                       const weft_value** out) {
    return guarded([&] {
        given(out, "out");
        const auto of = find<listing_handle>(listing);
        *out = hand_out_value([&](value_tree& tree) { return of->next(tree, count); });
    });
}

extern "C" weft_code weft_count(weft_replica* replica, weft_names path, uint64_t* out) {
    return guarded([&] {
        given(out, "out");
        reading read(replica, path);
        std::uint64_t count = 0;
        auto take = [&](const value&) { ++count; };
        if (read.is_of_area()) {
            count = read.count_keys("");
        } else {
            read.visit([&](const found_object& one) {
                if (one.type.kind == type_kind::list) {
                    count = content_of_list(one.now, one.path).size();
                } else if (one.type.kind == type_kind::text) {
                    count = one.there.as<sequence_store>().items().size().points;
                } else if (one.type.kind == type_kind::add_wins_set) {
                    count = one.there.as<add_wins_store<value>>().size();
                } else if (one.type.kind == type_kind::map &&
                           one.there.as<map_store>().holds_only(type_kind::lww_register)) {
                    count = count_shown(one.there.as<map_store>(), one.path, &one.now.conflicts);
                } else {
                    for_each_member(one, "", take);
                }
            });
        }
        *out = count;
    });
}

extern "C" weft_code weft_count_keys(weft_replica* replica, const char* prefix, uint64_t* out) {
    return guarded([&] {
        given(out, "out");
        *out = reading(replica, nullptr).count_keys(given(prefix, "the prefix"));
    });
}

extern "C" weft_code weft_parts(weft_replica* replica, weft_names path, const weft_value** out) {
    return guarded([&] {
        given(out, "out");
        const std::vector<text_part> parts =
            must(object_place(reading(replica, path).place()).parts());
        *out = hand_out_value([&](value_tree& tree) {
            auto scalar = [&](std::string_view, const value& content) {
                return tree.scalar(content);
            };
            return tree.array(parts, [&](const text_part& part) {
                const bool is_text = part.embedded.is_absent();
                const std::array<std::pair<std::string_view, weft_value>, 2> both{
                    {{is_text ? "text" : "embedded",
                      is_text ? tree.text(part.text) : tree.scalar(part.embedded)},
                     {"attributes", tree.fields(part.attributes, scalar)}}};
                return tree.fields(both,
                                   [](std::string_view, const weft_value& made) { return made; });
            });
        });
    });
}

extern "C" weft_code weft_anchor(weft_replica* replica, weft_names path, uint64_t at, int behind,
                                 const weft_value** out) {
    return guarded([&] {
        given(out, "out");
        const text_anchor made =
            must(object_place(reading(replica, path).place()).anchor(at, behind != 0));
        *out = hand_out_value([&](value_tree& tree) { return tree.text(to_string(made)); });
    });
}

extern "C" weft_code weft_index(weft_replica* replica, weft_names path, const char* anchor,
                                uint64_t* out) {
    return guarded([&] {
        given(out, "out");
        const text_anchor parsed = must(parse_anchor(given(anchor, "the anchor")));
        *out = must(object_place(reading(replica, path).place()).index(parsed));
    });
}

extern "C" weft_code weft_contains(weft_replica* replica, weft_names path, weft_value element,
                                   int* out) {
    return guarded([&] {
        given(out, "out");
        const value wanted = lent_value(element);
        bool is_there = false;
        reading(replica, path).visit([&](const found_object& one) {
            if (!is_set(one.type.kind)) one.refuse("set");
            if (one.type.kind == type_kind::remove_wins_set) {
                const flag_store* marks = one.there.as<remove_wins_elements>().marks().find(wanted);
                is_there = marks != nullptr && all_enabled(*marks);
            } else {
                is_there = one.there.as<add_wins_store<value>>().find(wanted) != nullptr;
            }
        });
        *out = is_there ? 1 : 0;
    });
}

} // namespace weft::c
