#include "tests/sim/area_model.hpp"

#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"

#include <algorithm>
#include <set>

namespace weft::sim {
namespace {

using write_kind = area_write::kind;

constexpr std::size_t tags_and_notes = 3;
constexpr std::size_t word_size = 5; // of the text: a dot and four digits

struct viewed_objects : object_scope {
    explicit viewed_objects(view_access& all) : object_scope(all, {}) {}
};

std::string random_letters(random_generator& random, std::size_t count) {
    std::string out;
    while (out.size() < count) out += static_cast<char>('a' + random.below(26));
    return out;
}

std::string note_key(std::size_t which) { return "note" + std::to_string(which); }

std::string word_of(std::size_t write) { return "." + std::to_string(10'000 + write).substr(1); }

std::string lease_key(std::size_t lease) { return "lease" + std::to_string(lease); }

// Leases are documents, maps and sorted sets in turn. Each write adds its word as a field or a member.
result<void> write_to_lease(transaction& t, std::size_t lease, std::size_t write) {
    std::string key = lease_key(lease);
    if (lease % 3 == 0) return t.remove_wins_map(key).put({{word_of(write), value(true)}});
    if (lease % 3 == 1) return t.map(key).put(word_of(write), value(true));
    return t.sorted_set(key).set(word_of(write), 1);
}

result<std::vector<std::string>> words_of_lease(replica& area, std::size_t lease) {
    if (lease % 3 != 2) return area.map(lease_key(lease)).names();
    auto members = area.sorted_set(lease_key(lease)).by_rank();
    if (!members) return fail(members.error());
    std::vector<std::string> out;
    for (const scored_member& one : *members) out.push_back(one.member);
    return out;
}

std::string line_of_rank(double score, const std::string& member) {
    return member + "=" + std::to_string(static_cast<std::int64_t>(score)) + " ";
}

template <class Texts>
void put_sorted(std::map<std::string, std::string>& into, const std::string& key, Texts texts) {
    std::sort(texts.begin(), texts.end());
    for (const std::string& one : texts) into[key] += one + " ";
}

std::vector<std::string> words_in(const std::string& text) {
    std::vector<std::string> out;
    for (std::size_t at = 0; at < text.size(); at += word_size)
        out.push_back(text.substr(at, word_size));
    return out;
}

} // namespace

std::string tell_writes(const write_set& some) {
    std::string out;
    for (std::size_t i = 0; i < some.size(); ++i) {
        if (some[i]) out += (out.empty() ? "" : ",") + std::to_string(i);
    }
    return out;
}

area_content content_of(replica& area) {
    area_content out;
    bool sealed = driver_of(area).with_core([&](core& c) {
        state_view now = c.view();
        state_view whole{now.objects, now.self, now.conflicts, now.rights};
        view_access access(whole);
        viewed_objects all(access);
        auto journal = all.set<std::int64_t>("journal").elements();
        for (std::int64_t number : *journal) out.writes.set(static_cast<std::size_t>(number));
        if (std::int64_t sum = *all.counter("sum").read(); sum != 0)
            out.objects["sum"] = std::to_string(sum);
        put_sorted(out.objects, "tags", *all.set<std::string>("tags").elements());
        for (std::size_t i = 0; i < tags_and_notes; ++i)
            put_sorted(out.objects, note_key(i), *all.mv_register<std::string>(note_key(i)).get());
        if (std::string text = *all.text("text").str(); !text.empty()) out.objects["text"] = text;
        put_sorted(out.objects, "document", *all.map("document").names());
        auto ranks = all.sorted_set("board").by_rank();
        for (const scored_member& one : *ranks)
            out.objects["board"] += line_of_rank(one.score, one.member);
        out.stock = all.bounded_counter("stock").read().value_or(area_model::first_stock);
        return c.data.history.own().is_sealed();
    });
    auto status = area.status();
    out.durable = sealed && status && status->durable.covers(status->vector);
    return out;
}

area_model::area_model(std::size_t areas, random_generator random) {
    for (std::size_t i = 0; i < areas; ++i) {
        names_.push_back(i == 0 ? "" : "s" + std::to_string(i) + ":" + random_letters(random, 6));
        marks_.push_back(random_letters(random, 8));
    }
}

std::string area_model::title(std::size_t area) const {
    return area == 0 ? "the common area" : names_[area];
}

bool area_model::shows(std::size_t area, byte_view data) const {
    std::string_view text = as_text(data);
    return text.find(names_[area]) != std::string_view::npos ||
           text.find(marks_[area]) != std::string_view::npos;
}

area_write area_model::draw(std::size_t area, const area_content& has, random_generator& random) {
    area_write out;
    out.area = area;
    out.seen = has.writes;
    out.what =
        static_cast<write_kind>(random.below(static_cast<std::size_t>(write_kind::give) + 1));
    out.key = static_cast<std::size_t>(random.below(tags_and_notes));
    out.amount = random.between(1, 30);
    out.padding = static_cast<std::size_t>(random.below(random.chance(0.1) ? 3'000 : 40));
    auto text = has.objects.find("text");
    std::size_t words = text == has.objects.end() ? 0 : text->second.size() / word_size;
    if (out.what == write_kind::erase && words == 0) out.what = write_kind::insert;
    if (out.what == write_kind::insert)
        out.at = word_size * static_cast<std::size_t>(random.below(words + 1));
    if (out.what == write_kind::erase) {
        out.at = word_size * static_cast<std::size_t>(random.below(words));
        out.key = std::stoul(text->second.substr(out.at + 1, word_size - 1));
    }
    return out;
}

std::string area_model::note_of(const area_write& write) const {
    return marks_[write.area] + word_of(write.number) + std::string(write.padding, '-');
}

std::string area_model::tag_of(const area_write& write) const {
    return marks_[write.area] + std::to_string(write.key);
}

result<void> area_model::perform(const area_write& write, transaction& t) const {
    auto listed = t.set<std::int64_t>("journal").add(static_cast<std::int64_t>(write.number));
    if (!listed) return listed;
    auto note = t.mv_register<std::string>(note_key(write.key));
    switch (write.what) {
        case write_kind::count: return t.counter("sum").increment(write.amount);
        case write_kind::tag: return t.set<std::string>("tags").add(tag_of(write));
        case write_kind::untag: return t.set<std::string>("tags").remove_element(tag_of(write));
        case write_kind::note: return note.set(note_of(write));
        case write_kind::delete_note: return note.remove();
        case write_kind::insert: return t.text("text").insert(write.at, word_of(write.number));
        case write_kind::erase: return t.text("text").erase(write.at, word_size);
        case write_kind::sell: return t.bounded_counter("stock").decrement(write.amount);
        case write_kind::give: return t.bounded_counter("stock").transfer(write.to, write.amount);
        case write_kind::file:
            return t.remove_wins_map("document").put({{word_of(write.number), value(true)}});
        case write_kind::discard: return t.remove("document");
        case write_kind::score:
            return t.sorted_set("board").increment(tag_of(write),
                                                   static_cast<double>(write.amount));
        case write_kind::unscore: return t.sorted_set("board").remove_member(tag_of(write));
        case write_kind::lease:
            if (auto made = write_to_lease(t, write.number, write.number); !made) return made;
            return t.untyped(lease_key(write.number)).expire_at(write.moment_ms);
        case write_kind::renew: return t.untyped(lease_key(write.key)).expire_at(write.moment_ms);
        case write_kind::touch: return write_to_lease(t, write.key, write.number);
        case write_kind::drop: return t.remove(lease_key(write.key));
    }
    return {};
}

void area_model::add(area_write committed) {
    if (committed.what == write_kind::lease) committed.key = committed.number;
    if (committed.what == write_kind::file) {
        committed.creations = living_creations(committed.seen);
        if (committed.creations.none()) committed.creations.set(committed.number);
    }
    writes_.push_back(committed);
}

write_set area_model::living_creations(const write_set& all) const {
    write_set out;
    for (const area_write& write : writes_) {
        if (all[write.number] && write.creations[write.number] && !is_undone(write, all))
            out.set(write.number);
    }
    return out;
}

// Only a write that has seen another one undoes it.
bool area_model::is_undone(const area_write& write, const write_set& all) const {
    auto undoes = [&](const area_write& later) {
        if (!all[later.number] || !later.seen[write.number]) return false;
        if (write.what == write_kind::insert)
            return later.what == write_kind::erase && later.key == write.number;
        if (write.what == write_kind::file) return later.what == write_kind::discard;
        if (later.key != write.key) return false;
        if (write.what == write_kind::score) return later.what == write_kind::unscore;
        if (write.what == write_kind::lease || write.what == write_kind::renew)
            return later.what == write_kind::renew;
        if (write.what == write_kind::tag)
            return later.what == write_kind::tag || later.what == write_kind::untag;
        return later.what == write_kind::note || later.what == write_kind::delete_note;
    };
    return std::any_of(writes_.begin() + static_cast<std::ptrdiff_t>(write.number), writes_.end(),
                       undoes);
}

std::string area_model::check(std::size_t area, const area_content& found) const {
    if ((found.writes >> writes_.size()).any()) return "it has a write that was never committed";
    std::map<std::string, std::set<std::string>> left;
    std::map<std::string, double> scores;
    write_set creations = living_creations(found.writes);
    std::int64_t sum = 0;
    std::int64_t stock = first_stock;
    for (const area_write& write : writes_) {
        if (!found.writes[write.number]) continue;
        std::string which = "it has write " + std::to_string(write.number);
        if (write.area != area) return which + ", which is of " + title(write.area);
        if (write_set lacks = write.seen & ~found.writes; lacks.any())
            return which + " without its causes " + tell_writes(lacks);
        if (write.what == write_kind::count) sum += write.amount;
        if (write.what == write_kind::sell) stock -= write.amount;
        if (write.what == write_kind::tag && !is_undone(write, found.writes))
            left["tags"].insert(tag_of(write));
        if (write.what == write_kind::note && !is_undone(write, found.writes))
            left[note_key(write.key)].insert(note_of(write));
        if (write.what == write_kind::insert && !is_undone(write, found.writes))
            left["text"].insert(word_of(write.number));
        if ((write.creations & creations).any()) left["document"].insert(word_of(write.number));
        if (write.what == write_kind::score && !is_undone(write, found.writes))
            scores[tag_of(write)] += static_cast<double>(write.amount);
    }
    if (stock < 0) return "its stock is oversold by " + std::to_string(-stock);
    if (stock != found.stock)
        return "its stock is " + std::to_string(found.stock) + ", not " + std::to_string(stock);
    std::map<std::string, std::string> wanted;
    for (const auto& [key, texts] : left)
        put_sorted(wanted, key, std::vector(texts.begin(), texts.end()));
    if (sum != 0) wanted["sum"] = std::to_string(sum);
    std::set<std::pair<double, std::string>> ranks;
    for (const auto& [member, score] : scores) ranks.emplace(score, member);
    for (const auto& [score, member] : ranks) wanted["board"] += line_of_rank(score, member);
    // The model knows the words of the text. Equal digests show that their order is the same everywhere.
    auto read = found.objects;
    if (auto text = read.extract("text")) put_sorted(read, "text", words_in(text.mapped()));
    for (const auto& [key, text] : read) wanted.try_emplace(key);
    for (const auto& [key, text] : wanted) {
        if (read[key] == text) continue;
        return key + " reads '" + read[key].substr(0, 80) + "', and in the model '" +
               text.substr(0, 80) + "'";
    }
    return {};
}

// Leases.

std::vector<std::size_t> area_model::leases_in(replica& area, const write_set& has) const {
    std::vector<std::size_t> out;
    for (const area_write& write : writes_) {
        if (write.what != write_kind::lease || !has[write.number]) continue;
        auto words = words_of_lease(area, write.number);
        if (words && !words->empty()) out.push_back(write.number);
    }
    return out;
}

std::string area_model::check_leases(replica& area, const write_set& has, time_bounds now) const {
    for (const area_write& write : writes_) {
        if (write.what != write_kind::lease || !has[write.number]) continue;
        if (std::string wrong = check_lease(area, write, has, now); !wrong.empty())
            return lease_key(write.number) + " " + wrong;
    }
    return {};
}

std::string area_model::check_lease(replica& area, const area_write& lease, const write_set& has,
                                    time_bounds now) const {
    std::int64_t moment_ms = 0; // the latest of those that no renewal has replaced
    std::int64_t last_ms = 0;   // of all
    bool dropped = false;
    bool doubted = false;
    std::set<std::string> wanted;
    for (const area_write& write : writes_) {
        if (!has[write.number] || write.what < write_kind::lease || write.key != lease.number)
            continue;
        dropped = dropped || write.what == write_kind::drop;
        doubted = doubted || (write.what == write_kind::renew && write.number < doubted_);
        if (write.what == write_kind::lease || write.what == write_kind::touch)
            wanted.insert(word_of(write.number));
        if (write.what != write_kind::lease && write.what != write_kind::renew) continue;
        last_ms = std::max(last_ms, write.moment_ms);
        if (!is_undone(write, has)) moment_ms = std::max(moment_ms, write.moment_ms);
    }
    auto read = words_of_lease(area, lease.number);
    if (!read)
        return read.error().code == errc::not_here_yet
                   ? ""
                   : "cannot be read: " + to_string(read.error());
    std::set<std::string> words(read->begin(), read->end());
    if (std::int64_t end_ms = dropped || doubted ? last_ms : moment_ms;
        end_ms < now.earliest_ms && !words.empty())
        return "is read " + std::to_string(now.earliest_ms - end_ms) + " ms after it has expired";
    if (dropped) return words.contains(word_of(lease.number)) ? "is read after its removal" : "";
    if (doubted || moment_ms <= now.latest_ms || words == wanted) return {};
    return "has " + std::to_string(words.size()) + " of its " + std::to_string(wanted.size()) +
           " fields, " + std::to_string(moment_ms - now.latest_ms) + " ms before it expires";
}

} // namespace weft::sim
