#include "server/import/import.hpp"

#include "base/error_names.hpp"
#include "base/shell_word.hpp"
#include "base/system/process.hpp"
#include "json/text.hpp"
#include "node/client.hpp"
#include "node/commands.hpp"
#include "node/progress_line.hpp"
#include "node/redis_import/redis_link.hpp"
#include "node/terminal.hpp"
#include "server/import/record_source.hpp"

#include <algorithm>
#include <cmath>
#include <functional>
#include <future>

namespace weft {
namespace json = boost::json;
namespace {

std::string progress_of(std::uint64_t lines, const record_source::batch& newest,
                        const record_source& from, double seconds) {
    std::string out = counted(lines, "line") + ", " +
                      std::to_string(std::llround(static_cast<double>(lines) / seconds)) + "/s";
    if (from.packed_bytes() == 0 || newest.packed_bytes_read == 0) return out;
    double part =
        static_cast<double>(newest.packed_bytes_read) / static_cast<double>(from.packed_bytes());
    return out + ", " + std::to_string(std::llround(part * 100)) + "%, " +
           std::to_string(std::llround(seconds / part - seconds)) + " s left";
}

// " --numbers a,b --numbers 'c, d'"
std::string options_for(const std::vector<text_column>& columns, bool comma) {
    std::string option = comma ? " --comma-numbers " : " --numbers ";
    std::string together;
    std::string alone;
    for (const text_column& one : columns) {
        if (one.decimal_comma != comma) continue;
        if (one.name.find(',') != std::string::npos)
            alone += option + word_for_shell(one.name);
        else
            together += (together.empty() ? "" : ",") + one.name;
    }
    return (together.empty() ? "" : option + word_for_shell(together)) + alone;
}

// What the user may not have expected.
void explain(const import_outcome& outcome, const import_command& args) {
    for (const std::string& note : outcome.notes) print_error("weft: " + args.file + ": " + note);
    if (outcome.text_columns.empty()) return;
    std::string columns;
    for (const text_column& one : outcome.text_columns)
        columns += (columns.empty() ? "" : ", ") + one.name + " ('" + one.example + "')";
    print_error("weft: " + args.file + ": kept as text, though it looks like numbers: " + columns +
                ". To read it as numbers, import again with" +
                options_for(outcome.text_columns, false) + options_for(outcome.text_columns, true));
}

std::string summary_of(const import_outcome& outcome) {
    std::string out = counted(outcome.applied, "line") + " imported, " +
                      std::to_string(outcome.skipped) + " skipped";
    if (outcome.fields_left_out > 0)
        out += ", " + counted(outcome.fields_left_out, "field") + " left out";
    if (outcome.fields_replaced > 0)
        out += ", " + counted(outcome.fields_replaced, "field") + " of another kind written over";
    return out;
}

// Adds what the node did with a batch, and reports each refusal.
void add(import_outcome& to, const json::value& answer, const record_source::batch& batch,
         const std::function<void(const import_outcome::refused_line&)>& on_refusal) {
    auto count = [&](std::string_view name) {
        const json::value* found = answer.as_object().if_contains(name);
        return found == nullptr ? 0 : found->to_number<std::uint64_t>();
    };
    std::vector<import_outcome::refused_line> refused;
    for (const auto& one : batch.refused) refused.push_back({one.line, one.why, {}});
    for (const json::value& one : answer.at("errors").as_array()) {
        const json::value* field = one.as_object().if_contains("field");
        refused.push_back(
            {batch.lines.at(one.at("line").to_number<std::size_t>() - 1),
             {errc_named(one.at("code").as_string()), std::string(one.at("detail").as_string())},
             field == nullptr ? std::nullopt : std::optional(std::string(field->as_string()))});
    }
    std::stable_sort(refused.begin(), refused.end(),
                     [](const auto& a, const auto& b) { return a.line < b.line; });
    for (auto& one : refused) {
        on_refusal(one);
        to.refuse(std::move(one));
    }
    to.refused_left_out += count("errors_left_out");
    to.skipped += count("errors_left_out");
    to.applied += count("applied");
    to.fields_replaced += count("fields_replaced");
    const json::value* notes = answer.as_object().if_contains("notes");
    if (notes == nullptr) return;
    for (const json::value& one : notes->as_array()) {
        std::string note(one.as_string());
        if (std::ranges::count(to.notes, note) == 0) to.notes.push_back(std::move(note));
    }
}

} // namespace

int run(const import_command& args) {
    if (is_redis_url(args.file)) return import_from_redis(args);
    auto node = client::connect(args.dir, args.area);
    if (!node) return complain(node.error());
    record_shape wanted;
    if (!args.key_field.empty()) wanted.key_field = args.key_field;
    wanted.merges_repeated = args.repeated == "merge";
    wanted.encoding = args.encoding;
    wanted.all_is_text = args.all_is_text;
    wanted.numbers = args.numbers;
    wanted.comma_numbers = args.comma_numbers;
    auto source = record_source::open(args.file, wanted, !args.key_field.empty());
    if (!source) return complain(source.error());
    progress_line progress(args.progress || is_terminal(standard_error));
    import_outcome all;
    auto on_refusal = [&](const import_outcome::refused_line& one) {
        progress.clear();
        print_error("weft: " + args.file + " line " + std::to_string(one.line) + ": " +
                    to_string(one.why) + (one.field ? "; the other fields are imported" : ""));
    };
    auto summary = [&] {
        progress.clear();
        all.keys_repeated = source->keys().keys_repeated();
        all.text_columns = source->text_columns();
        std::ranges::copy(source->notes(), std::back_inserter(all.notes));
        if (args.json)
            print_raw(to_text(json_of(all, true)));
        else
            print_line(summary_of(all));
        explain(all, args);
    };

    // While the node applies one batch, the next is read and unpacked.
    auto read = [&] { return source->next(args.batch_lines); };
    auto coming = std::async(std::launch::async, read);
    for (;;) {
        auto batch = coming.get();
        if (!batch) {
            summary();
            return complain(batch.error());
        }
        bool last = batch->last && batch->lines.empty();
        if (!last) coming = std::async(std::launch::async, read);
        // The last request holds no lines: it waits for the acknowledgement of all before.
        auto answer = node->ask(
            "POST",
            target_of({"import"},
                      {{"prefix", args.prefix},
                       {"key", source->key_field()},
                       {"line", "1"},
                       {"arrays", args.arrays},
                       {"repeated", args.repeated},
                       {"type", args.type},
                       {"expire_ms", args.expire_ms == 0 ? "" : std::to_string(args.expire_ms)},
                       {"ack", last ? args.ack : "memory"},
                       {"timeout_ms", ms_parameter(args.timeout_s)}}),
            batch->text);
        if (!answer) {
            if (!last) coming.wait();
            summary();
            return complain(answer.error());
        }
        add(all, *answer, *batch, on_refusal);
        if (last) break;
        if (progress.due())
            progress.show(
                progress_of(all.applied + all.skipped, *batch, *source, progress.seconds()));
    }
    summary();
    return all.skipped + all.fields_left_out == 0 ? done : data_problem;
}

} // namespace weft
