#include "tests/sim/area_model.hpp"

#include "replica/driver.hpp"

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
    bool sealed = area.engine().with_core([&](core& c) {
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
    }
    return {};
}

// Only a write that has seen another one undoes it.
bool area_model::is_undone(const area_write& write, const write_set& all) const {
    auto undoes = [&](const area_write& later) {
        if (!all[later.number] || !later.seen[write.number]) return false;
        if (write.what == write_kind::insert)
            return later.what == write_kind::erase && later.key == write.number;
        if (later.key != write.key) return false;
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
    }
    if (stock < 0) return "its stock is oversold by " + std::to_string(-stock);
    if (stock != found.stock)
        return "its stock is " + std::to_string(found.stock) + ", not " + std::to_string(stock);
    std::map<std::string, std::string> wanted;
    for (const auto& [key, texts] : left)
        put_sorted(wanted, key, std::vector(texts.begin(), texts.end()));
    if (sum != 0) wanted["sum"] = std::to_string(sum);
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

} // namespace weft::sim
