#include "c_api/batch.hpp"

#include "base/limits.hpp"
#include "c_api/calls.hpp"
#include "c_api/objects.hpp"
#include "c_api/values.hpp"
#include "crdt/json_array.hpp"
#include "crdt/tree/node_place.hpp"
#include "json/text.hpp"
#include "json/values.hpp"

#include <fmt/format.h> // IWYU pragma: keep

#include <set>

namespace weft::c {
namespace {

using batch_kind = write_list::kind;

template <class Add>
weft_code add_to(weft_batch* to, Add add) {
    return guarded([&] {
        auto batch = find<batch_handle>(to);
        std::lock_guard hold(batch->mutex);
        write_list& writes = batch->writes;
        if (writes.refused) std::rethrow_exception(writes.refused);
        try {
            add(writes);
        } catch (...) {
            writes.refused = std::current_exception();
            throw;
        }
    });
}

weft_code add_write(weft_batch* to, batch_kind what, weft_names path, const weft_value& content,
                    std::uint64_t at = 0, std::uint64_t count = 0) {
    return add_to(to, [&](write_list& writes) { writes.add(what, path, content, at, count); });
}

void retain(transaction& to, std::span<const std::string_view> path, const std::set<value>& kept,
            std::optional<type_id> meant) {
    const transaction::blind_reads of_names(to);
    place_below place = place_of(to, path);
    std::vector<value> gone;
    // NOLINTNEXTLINE(bugprone-invalid-enum-default-initialization): none if there is no object
    type_kind kind{};
    visit_object(place.at, [&](const found_object& found) {
        kind = found.type.kind;
        if (meant && is_set(meant->kind) != is_set(kind)) found.refuse(to_string(*meant));
        for_each_member(found, "", [&](const value& one) {
            if (!kept.contains(one)) gone.push_back(one.as_text() ? value(*one.as_text()) : one);
        });
    });
    if (kind == type_kind::map && must(place.at.has_place())) std::erase(gone, value(place_field));
    if (gone.empty()) return;
    if (is_set(kind)) return must(place.at.remove_members(gone));
    for (const value& one : gone) {
        std::string name(*one.as_text());
        must(place.at.field(kind == type_kind::sorted_set ? member_name(name) : name).remove());
    }
}

// A list would take an element such as {"time":5} for a time, and WEFT_JSON means the object.
void check_array_for_list(const untyped_handle& at, const value& array) {
    visit_object(at, [&](const found_object& found) {
        auto elements = found.type.kind == type_kind::list ? elements_of_json(array) : std::nullopt;
        if (!elements || holds_objects(found.there, found.type)) return;
        for (const value& one : *elements) {
            if (one.as_json() || !to_string(one).starts_with('{')) continue;
            throw error{errc::wrong_type,
                        fmt::format("{} is a list, and would not take {:.80} as JSON: write its "
                                    "elements one by one, or delete it first",
                                    at.place(), to_string(one))};
        }
    });
}

void apply_json(std::string_view operations, transaction& to) {
    boost::json::value parsed = must(parse_json(operations, verbatim::values));
    json_writer writer(to);
    if (!parsed.is_array()) return (void)must(writer.apply(parsed));
    for (const auto& one : parsed.get_array()) must(writer.apply(one));
}

} // namespace

void write_list::add(kind what, weft_names path, const weft_value& content, std::uint64_t at,
                     std::uint64_t count) {
    write one{what, 0, lent_value(content), 0, at, count};
    for (; path != nullptr && path[one.depth] != nullptr; ++one.depth)
        bytes_.append(path[one.depth], std::strlen(path[one.depth]) + 1);
    if (one.depth == 0 && what != kind::area && what != kind::json && what != kind::type &&
        what != kind::node && what != kind::kept && what != kind::attribute)
        misuse("the path is empty: it needs a key");
    if (what == kind::edit && content.kind != WEFT_TEXT) misuse("weft_edit takes a text");
    bool has_bytes = content.kind == WEFT_TEXT || content.kind == WEFT_BYTES;
    one.size = has_bytes ? content.size : 0;
    if (bytes_.size() + one.size > 4 * limits::change_bytes_max ||
        writes_.size() > 2 * limits::change_operations_max)
        throw error{errc::over_limit, "the batch is too large for one change: commit it in parts"};
    if (has_bytes) {
        bytes_.append(data_of(content));
        one.content = value::lent(one.content.kind(), {});
    }
    if (what == kind::area) areas_.emplace_back(data_of(content));
    writes_.push_back(std::move(one));
}

void write_list::add(weft_names path, record_write record) {
    add(kind::record, path, weft_null(), records_.size());
    records_.push_back(std::move(record));
}

void write_list::add(node_write edit) {
    add(kind::node, nullptr, weft_null(), nodes_.size());
    nodes_.push_back(std::move(edit));
}

write_list take_writes(weft_batch* batch) {
    const auto handle = find<batch_handle>(batch);
    const std::lock_guard hold(handle->mutex);
    return handle->writes.take();
}

write_list write_list::take() {
    write_list out = std::exchange(*this, {});
    writes_.reserve(std::min<std::size_t>(out.writes_.size(), 1'000));
    bytes_.reserve(std::min<std::size_t>(out.bytes_.size(), 100'000));
    return out;
}

value write_list::read(position& at, std::vector<std::string_view>& path) const {
    const write& one = writes_[at.write++];
    path.clear();
    while (path.size() < one.depth) at.byte += path.emplace_back(&bytes_[at.byte]).size() + 1;
    const std::string_view data(bytes_.data() + at.byte, one.size);
    at.byte += one.size;
    return data.empty() ? one.content.borrowed() : value::lent(one.content.kind(), as_bytes(data));
}

result<void> write_list::check_first(transaction& change) const {
    position next;
    std::vector<std::string_view> path;
    for (const write& one : writes_) {
        if (one.what != kind::record || !records_.at(one.at).is_checked_first) break;
        (void)read(next, path);
        const transaction::blind_reads of_types(change);
        place_below place = place_of(change, path);
        if (place.is_value) return fail(json_value_refusal(std::span(path).first(path.size() - 1)));
        if (auto fits = records_.at(one.at).check(place.at); !fits) return fits;
    }
    return {};
}

void write_list::apply_to(transaction& change) const {
    if (refused) std::rethrow_exception(refused);
    transaction* to = &change;
    std::size_t tried_until = 0; // no new record begins before that write
    std::vector<std::string_view> path;
    std::optional<type_id> next_type;
    std::set<value> kept;
    std::string attribute;
    for (position next; next.write < writes_.size();) {
        const position here = next;
        const write& one = writes_[here.write];
        std::optional<type_id> type = one.depth > 0 ? std::exchange(next_type, {}) : std::nullopt;
        if ((type && one.what == kind::set_register) || (next_type && one.what == kind::json))
            misuse("weft_set_register and weft_ops take no type from weft_batch_type");
        value content = read(next, path);
        const std::string_view data = content.as_text().value_or("");
        if (here.write >= tried_until && next.write < writes_.size() &&
            (one.what == kind::retain || (one.what == kind::set && path.size() > 1 && !type))) {
            const record_run run = record_from(here, path[0]);
            tried_until = run.end.write;
            if (!run.fields.empty() && to->untyped(path[0]).put_if_new(run.fields)) {
                if (one.what == kind::retain) kept.clear();
                next = run.end;
                continue;
            }
        }
        if (one.what == kind::set_register) {
            must(to->apply(
                operation_at(path, type_kind::lww_register, action::write, std::move(content))));
        } else if (one.what == kind::area) {
            to = &change.area(data);
        } else if (one.what == kind::json) {
            apply_json(data, *to);
        } else if (one.what == kind::type) {
            next_type = parse_type(data);
            if (!next_type) misuse("no type '" + std::string(data) + "'; see docs/types.md");
        } else if (one.what == kind::kept) {
            kept.insert(std::move(content));
        } else if (one.what == kind::attribute) {
            attribute = data;
        } else if (one.what == kind::format) {
            must(object_place(place_of(*to, path)).format(one.at, one.count, attribute, content));
        } else if (one.what == kind::record) {
            const transaction::blind_reads of_types(*to);
            place_below place = place_of(*to, path);
            if (place.is_value) throw json_value_refusal(std::span(path).first(path.size() - 1));
            records_.at(one.at).apply(place.at);
        } else if (one.what == kind::node) {
            nodes_.at(one.at).apply(*to);
        } else if (one.what == kind::retain) {
            retain(*to, path, std::exchange(kept, {}), type);
        } else if (!apply_typed(one, path, content, *to)) {
            apply_untyped(one, path, content, type, *to);
        }
    }
}

bool write_list::apply_typed(const write& one, std::span<const std::string_view> path,
                             const value& content, transaction& to) {
    const bool inserts = one.what == kind::edit && one.count == 0 && one.at != UINT64_MAX;
    if (path.size() > 1 || (!inserts && one.what != kind::increment)) return false;
    const transaction::blind_reads of_types(to);
    bool is_there = false;
    must(to.untyped(path[0]).inspect(
        [&](const state_view& now, std::span<const std::string_view> key) {
            is_there =
                now.objects.find(key, {inserts ? type_kind::text : type_kind::counter}) != nullptr;
        }));
    if (!is_there) return false;
    must(inserts ? to.text(path[0]).insert(one.at, *content.as_text())
                 : to.counter(path[0]).increment(*content.as_int()));
    return true;
}

void write_list::apply_untyped(const write& one, std::span<const std::string_view> path,
                               const value& content, std::optional<type_id> type, transaction& to) {
    const transaction::blind_reads of_types(to);
    place_below place = place_of(to, path);
    must(place.untag());
    if (type && !must(place.at.types()).empty()) type.reset();
    if (type) place = place_of(to, path, type);
    if (one.what == kind::erase) return must(place.remove());
    if (one.what == kind::set && !place.is_value && content.as_json())
        check_array_for_list(place.at, content);
    if (one.what == kind::set) return must(place.set(content));
    (void)object_place(place);
    if (one.what == kind::increment) return (void)must(place.at.add_number(content));
    if (one.what == kind::add) return must(place.at.add({&content, 1}));
    if (one.what == kind::remove) {
        if (visit_object(place.at, [](const found_object&) {}) != finding::absent)
            must(place.at.remove_members({&content, 1}));
        return;
    }
    const type_id wanted{one.what == kind::edit ? type_kind::text : type_kind::list};
    if (type && *type != wanted)
        throw error{errc::wrong_type,
                    "that write makes a " + to_string(wanted) + ", and no " + to_string(*type)};
    const untyped_handle items = must(place.at.only(wanted));
    if (one.count > 0) must(items.erase(one.at, one.count));
    must(items.insert(one.at == UINT64_MAX ? std::nullopt : std::optional(one.at), {&content, 1}));
}

extern "C" weft_code weft_batch_new(weft_batch** out) {
    return guarded([&] {
        given(out, "out");
        *out = static_cast<weft_batch*>(hand_out(std::make_shared<batch_handle>()));
    });
}
extern "C" weft_code weft_batch_area(weft_batch* batch, const char* name) {
    return add_write(batch, batch_kind::area, nullptr, weft_text(name));
}
extern "C" weft_code weft_batch_type(weft_batch* batch, const char* type) {
    return add_write(batch, batch_kind::type, nullptr, weft_text(type));
}
extern "C" weft_code weft_set(weft_batch* batch, weft_names path, weft_value content) {
    return add_write(batch, batch_kind::set, path, content);
}
extern "C" weft_code weft_set_register(weft_batch* batch, weft_names path, weft_value content) {
    return add_write(batch, batch_kind::set_register, path, content);
}
extern "C" weft_code weft_increment(weft_batch* batch, weft_names path, int64_t by) {
    return add_write(batch, batch_kind::increment, path, weft_int(by));
}
extern "C" weft_code weft_add(weft_batch* batch, weft_names path, weft_value element) {
    return add_write(batch, batch_kind::add, path, element);
}
extern "C" weft_code weft_edit(weft_batch* batch, weft_names path, uint64_t at, uint64_t count,
                               weft_value text) {
    return add_write(batch, batch_kind::edit, path, text, at, count);
}
extern "C" weft_code weft_format(weft_batch* batch, weft_names path, uint64_t at, uint64_t count,
                                 const char* name, weft_value content) {
    return add_to(batch, [&](write_list& writes) {
        writes.add(batch_kind::attribute, nullptr, weft_text(name));
        writes.add(batch_kind::format, path, content, at, count);
    });
}
extern "C" weft_code weft_insert(weft_batch* batch, weft_names path, uint64_t at,
                                 weft_value element) {
    return add_write(batch, batch_kind::insert, path, element, at);
}
extern "C" weft_code weft_retain(weft_batch* batch, weft_names path, const weft_value* kept,
                                 size_t count) {
    return add_to(batch, [&](write_list& writes) {
        for (std::size_t at = 0; at < count; ++at)
            writes.add(batch_kind::kept, nullptr, given(kept, "kept")[at]);
        writes.add(batch_kind::retain, path, weft_null());
    });
}
extern "C" weft_code weft_remove(weft_batch* batch, weft_names path, weft_value element) {
    return add_write(batch, batch_kind::remove, path, element);
}
extern "C" weft_code weft_delete(weft_batch* batch, weft_names path) {
    return add_write(batch, batch_kind::erase, path, weft_null());
}
extern "C" weft_code weft_write(weft_batch* batch, weft_names path, weft_shape* shape,
                                const weft_value* as_read, const weft_value* edited,
                                weft_names named, uint32_t flags) {
    return add_to(batch, [&](write_list& writes) {
        const char* key = path == nullptr || *path == nullptr ? "" : *path;
        writes.add(path, record_write(key, shape, as_read, edited, named, flags));
    });
}
extern "C" weft_code weft_insert_node(weft_batch* batch, const char* prefix, const char* key,
                                      weft_shape* shape, const weft_value* record, weft_target to) {
    return add_to(batch, [&](write_list& writes) {
        node_write edit(node_write::kind::insert, prefix, key, to);
        if (shape != nullptr || record != nullptr)
            edit.content.emplace(key, shape, nullptr, record, nullptr, WEFT_DOCUMENT);
        writes.add(std::move(edit));
    });
}
extern "C" weft_code weft_move_node(weft_batch* batch, const char* prefix, const char* key,
                                    weft_target to) {
    return add_to(
        batch, [&](write_list& writes) { writes.add({node_write::kind::move, prefix, key, to}); });
}
extern "C" weft_code weft_remove_node(weft_batch* batch, const char* prefix, const char* key) {
    return add_to(batch, [&](write_list& writes) {
        writes.add({node_write::kind::remove, prefix, key, {}});
    });
}
extern "C" weft_code weft_restore_node(weft_batch* batch, const char* prefix, const char* key) {
    return add_to(batch, [&](write_list& writes) {
        writes.add({node_write::kind::restore, prefix, key, {}});
    });
}
extern "C" weft_code weft_ops(weft_batch* batch, const char* json) {
    return add_write(batch, batch_kind::json, nullptr, weft_text(json));
}

} // namespace weft::c
