#include "server/import/import.hpp"

#include "base/bytes.hpp"
#include "base/limits.hpp"
#include "base/plain_text.hpp"
#include "base/reserved_key.hpp"
#include "crdt/json_scanner.hpp"
#include "json/exported_object.hpp"
#include "json/extended.hpp"
#include "json/text.hpp"
#include "json/writer.hpp"
#include "replica/api/caller_acknowledges.hpp"
#include "server/import/record_key.hpp"
#include "server/import/record_source.hpp"
#include "server/import/type_changes.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace weft {
namespace json = boost::json;
namespace {

struct record {
    std::uint64_t line = 0;
    std::string key; // without the batch's prefix, whose copies could take too much memory
    json::object fields;
    bool is_object = false; // written by 'weft export', with its type
};

// Checks the key before any transaction. Otherwise a bad key would have each field of its record tried alone.
result<void> check_key(const import_batch& batch, std::string_view key) {
    std::size_t size = batch.prefix.size() + key.size();
    if (size > limits::key_bytes_max)
        return fail(errc::over_limit, "key of " + std::to_string(size) + " bytes, limit " +
                                          std::to_string(limits::key_bytes_max));
    std::string_view begins = batch.prefix.empty() ? key : std::string_view(batch.prefix);
    if (begins.starts_with(reserved_prefix.front()) && is_reserved(batch.prefix + std::string(key)))
        return fail(errc::invalid_argument,
                    "keys with this prefix are weft's own: choose another key");
    return {};
}

// The first name that occurs twice among the fields of the outermost object.
std::optional<std::string> repeated_name(std::string_view text) {
    std::set<std::string, std::less<>> names;
    for (fields_of_text fields(text); fields.next();) {
        auto name = parse_json(fields.name());
        if (!name || !name->is_string()) return std::nullopt;
        auto [at, is_new] = names.emplace(name->get_string());
        if (!is_new) return *at;
    }
    return std::nullopt;
}

result<record> parse_record(std::string_view text, const import_batch& batch,
                            const json::storage_ptr& where) {
    verbatim keeps =
        batch.arrays == import_batch::array_form::set ? verbatim::nothing_else : verbatim::arrays;
    auto parsed = parse_json(text, keeps, where);
    std::optional<std::string> mended;
    if (!parsed) mended = with_numbers_of_python(text);
    if (mended) {
        text = *mended;
        parsed = parse_json(text, keeps, where);
    }
    if (!parsed) {
        auto twice = repeated_name(text);
        return twice ? fail(errc::invalid_argument, "the field '" + presentable(*twice, 100) +
                                                        "' is there twice in one object")
                     : fail(parsed.error());
    }
    json::object* fields = parsed->if_object();
    if (fields == nullptr) return fail(errc::invalid_argument, "not a JSON object");
    if (is_exported(*fields)) {
        auto exact = parse_json(text, verbatim::values, parsed->storage());
        const json::value& name = fields->at("key");
        if (!exact || !name.is_string())
            return fail(errc::invalid_argument, "an exported object whose key is no text");
        if (auto fits = check_key(batch, name.get_string()); !fits) return fail(fits.error());
        return record{0, std::string(name.get_string()), std::move(exact->as_object()), true};
    }
    if (const auto plain = with_plain_arrays(text)) {
        parsed = parse_json(*plain, keeps, where);
        if (!parsed) return fail(parsed.error());
        fields = parsed->if_object();
    }
    auto key = key_of_record(*fields, batch.key_field);
    if (!key) return fail(key.error());
    if (auto fits = check_key(batch, *key); !fits) return fail(fits.error());
    return record{0, std::move(*key), std::move(*fields)};
}

bool is_fault_of_line(errc code);

// Sets the batch's expiry. It skips a record that wrote nothing, and a bounded counter, which cannot expire.
result<void> let_expire(transaction& change, const import_batch& batch, const std::string& key) {
    if (batch.expire_ms == 0) return {};
    const transaction::blind_reads of_types(change);
    untyped_handle written = change.untyped(key);
    auto types = written.types();
    if (!types) return fail(types.error());
    if (types->empty() || types->front().kind == type_kind::bounded_counter) return {};
    return written.expire_after(std::chrono::milliseconds(batch.expire_ms));
}

// Gives how many fields were of another kind.
result<std::size_t> put_record(transaction& change, const import_batch& batch,
                               const std::string& key, const json::object& fields) {
    bool to_lists = batch.arrays == import_batch::array_form::list;
    auto put = json_writer(change).put_fields(key, fields, to_lists, batch.as_documents);
    if (!put) return put;
    if (auto set = let_expire(change, batch, key); !set) return fail(set.error());
    return put;
}

result<void> put_exported(transaction& change, const import_batch& batch, const std::string& key,
                          const json::object& from) {
    auto written = write_exported(change, key, from);
    return written ? let_expire(change, batch, key) : written;
}

// Writes each field of a refused record in a transaction of its own, and notes the fields that are refused.
// False if no field fits; the caller then refuses the whole record.
bool import_fields(replica& into, const std::string& key, const record& from,
                   const import_batch& batch, import_outcome& out) {
    std::vector<import_outcome::refused_line> refused;
    std::size_t done = 0;
    for (const auto& field : from.fields) {
        std::size_t replaced = 0;
        auto written = into.transact([&](transaction& change) -> result<void> {
            json::object one;
            one.emplace(field.key(), field.value());
            auto put = put_record(change, batch, key, one);
            if (!put) return fail(put.error());
            replaced = *put;
            return {};
        });
        if (written) {
            ++done;
            out.fields_replaced += replaced;
            out.note(*written);
        } else if (is_fault_of_line(written.error().code)) {
            refused.push_back({from.line, written.error(), std::string(field.key())});
        } else {
            out.stopped = written.error();
            return true;
        }
    }
    if (done == 0) return false;
    ++out.applied;
    for (auto& one : refused) out.refuse(std::move(one));
    return true;
}

// Writes an exported object that is too large for one transaction in parts, each with some fields or
// elements.
bool import_parts(replica& into, const std::string& key, const record& from,
                  const import_batch& batch, import_outcome& out) {
    std::vector<json::object> parts = parts_of_exported(from.fields);
    if (parts.size() < 2) return false;
    for (const json::object& part : parts) {
        auto written = into.transact(
            [&](transaction& change) { return put_exported(change, batch, key, part); });
        if (!written && !is_fault_of_line(written.error().code)) out.stopped = written.error();
        if (!written) return false;
        out.note(*written);
    }
    ++out.applied;
    return true;
}

bool is_fault_of_line(errc code) {
    return code == errc::invalid_argument || code == errc::over_limit || code == errc::wrong_type ||
           code == errc::incompatible;
}

std::vector<std::string> notes_on_types(replica& into, const import_batch& batch,
                                        const std::vector<record>& records) {
    type_changes found;
    for (const record& one : records) {
        if (!one.is_object) found.add_imported(batch.prefix + one.key, one.fields);
    }
    (void)into.read([&](const keyspace& state) { found.add_stored(state, batch.prefix); });
    return found.notes();
}

bool by_line(const import_outcome::refused_line& a, const import_outcome::refused_line& b) {
    return a.line < b.line;
}

result<std::string> decoded_body(std::string_view body, const std::string& encoding) {
    auto source = text_source::of(body, "the body", encoding);
    if (!source) return fail(source.error());
    text_window whole(std::move(*source));
    while (whole.more()) {
    }
    if (auto good = whole.end(); !good) return fail(good.error());
    return std::string(whole.rest());
}

} // namespace

import_outcome import_lines(replica& into, const import_batch& batch) {
    const caller_acknowledges by_request;
    import_outcome out;
    json::monotonic_resource memory;
    std::vector<record> records;
    key_counter keys(batch.merges_repeated);
    std::uint64_t line = batch.first_line;
    for (std::string_view rest = batch.lines; !rest.empty(); ++line) {
        std::string_view text = rest.substr(0, rest.find('\n'));
        rest.remove_prefix(std::min(text.size() + 1, rest.size()));
        if (text.find_first_not_of(" \t\r") == std::string_view::npos) continue;
        auto parsed = parse_record(text, batch, &memory);
        // A large exported object takes several lines.
        if (parsed && !parsed->is_object) {
            if (auto is_new = keys.add(parsed->key, text); !is_new) parsed = fail(is_new.error());
        }
        if (parsed) {
            parsed->line = line;
            records.push_back(std::move(*parsed));
        } else {
            out.refuse({line, parsed.error(), {}});
        }
    }

    out.keys_repeated = keys.keys_repeated();
    out.notes = notes_on_types(into, batch, records);

    // [first, end) is tried as one transaction; `at` is where it was refused.
    std::size_t end = records.size();
    for (std::size_t first = 0; first < records.size();) {
        std::size_t at = first;
        std::size_t replaced = 0;
        auto done = into.transact([&](transaction& change) {
            result<void> written;
            for (; at < end && written; ++at) {
                const record& one = records[at];
                std::string key = batch.prefix + one.key;
                if (one.is_object) {
                    written = put_exported(change, batch, key, one.fields);
                    continue;
                }
                auto put = put_record(change, batch, key, one.fields);
                if (put) replaced += *put;
                if (!put) written = fail(put.error());
            }
            return written;
        });
        if (done) {
            out.applied += end - first;
            out.fields_replaced += replaced;
            out.note(*done);
            first = end;
            end = records.size();
        } else if (!is_fault_of_line(done.error().code)) {
            out.stopped = done.error();
            break;
        } else if (--at == first) {
            const record& alone = records[first];
            std::string key = batch.prefix + alone.key;
            bool partly = alone.is_object ? done.error().code == errc::over_limit &&
                                                import_parts(into, key, alone, batch, out)
                                          : alone.fields.size() > 1 &&
                                                import_fields(into, key, alone, batch, out);
            if (out.stopped) break;
            if (!partly) out.refuse({records[first].line, done.error(), {}});
            ++first;
            end = records.size();
        } else {
            end = at;
        }
    }
    std::sort(out.refused.begin(), out.refused.end(), by_line);
    return out;
}

result<import_outcome> import_text(replica& into, import_batch batch, record_shape wanted,
                                   bool has_key_option) {
    constexpr std::uint64_t no_limit = UINT64_MAX;
    const auto text = decoded_body(batch.lines, std::exchange(wanted.encoding, {}));
    if (!text) return fail(text.error());
    batch.lines = *text;
    const bool of_objects = trimmed(batch.lines, json_blank).starts_with('{');
    auto source = record_source::of(batch.lines, "the body", wanted, has_key_option);
    // If no line is a record, import_lines reports the reason for each line.
    bool for_table = !wanted.numbers.empty() || !wanted.comma_numbers.empty();
    if (!source && of_objects && !for_table) return import_lines(into, batch);
    if (!source) return fail(source.error());
    batch.key_field = source->key_field();
    if (of_objects && source->is_lines()) return import_lines(into, batch);
    auto all = source->next(no_limit);
    if (!all) return fail(all.error());
    if (!all->last) {
        auto more = source->next(1);
        if (!more) return fail(more.error());
        if (!more->lines.empty() || !more->refused.empty())
            return fail(errc::over_limit, "the records are too long for one request: send them in "
                                          "parts, or use 'weft import'");
    }
    batch.lines = all->text;
    import_outcome out = import_lines(into, batch);
    for (auto& one : out.refused) one.line = all->lines[one.line - 1];
    for (auto& one : all->refused) out.refuse({one.line, std::move(one.why), {}});
    std::stable_sort(out.refused.begin(), out.refused.end(), by_line);
    out.keys_repeated = source->keys().keys_repeated();
    out.text_columns = source->text_columns();
    std::ranges::copy(source->notes(), std::back_inserter(out.notes));
    return out;
}

json::object json_of(const import_outcome& outcome, bool whole) {
    json::array errors;
    for (const auto& refused : outcome.refused) {
        json::object one{{"line", refused.line},
                         {"code", to_string(refused.why.code)},
                         {"detail", refused.why.detail}};
        if (refused.field) one["field"] = *refused.field;
        errors.push_back(std::move(one));
    }
    json::object out{{"applied", outcome.applied}, {"errors", std::move(errors)}};
    auto count = [&](std::string_view name, std::uint64_t number) {
        if (whole || number > 0) out[name] = number;
    };
    count("errors_left_out", outcome.refused_left_out);
    count("skipped", outcome.skipped);
    count("fields_left_out", outcome.fields_left_out);
    count("fields_replaced", outcome.fields_replaced);
    count("keys_repeated", outcome.keys_repeated);
    json::array columns;
    for (const text_column& one : outcome.text_columns)
        columns.push_back({{"name", one.name},
                           {"value", one.example},
                           {"number", one.as_number},
                           {"option", one.decimal_comma ? "comma_numbers" : "numbers"}});
    if (whole || !columns.empty()) out["text_columns"] = std::move(columns);
    if (!outcome.notes.empty())
        out["notes"] = json::array(outcome.notes.begin(), outcome.notes.end());
    return out;
}

} // namespace weft
