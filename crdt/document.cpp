#include "crdt/document.hpp"

#include "crdt/object.hpp"

#include <algorithm>
#include <map>

namespace weft {
namespace {

using creation = creation_store::creation;
using document_writer = creation_store::writer;
using writer_progress = creation_store::progress;

void append_place(std::string& place, const child_key& child) {
    place += std::to_string(child.name().size()) + ":";
    place += child.name();
    place += static_cast<char>(child.type().kind);
}

void find_progress(const map_store& in, replica_id who, std::string& place,
                   std::vector<writer_progress>& out) {
    for (const auto& child : in.children()) {
        const auto* map = std::get_if<map_store>(&child.value.data());
        const auto* counter = std::get_if<counter_store>(&child.value.data());
        const auto* items = std::get_if<sequence_store>(&child.value.data());
        const auto* row = counter == nullptr ? nullptr : counter->find(who);
        std::uint64_t clock = items == nullptr ? 0 : items->items().next_clock(author_of(who));
        if (map == nullptr && row == nullptr && clock == 0) continue;
        std::size_t size = place.size();
        append_place(place, child.key);
        if (map != nullptr) find_progress(*map, who, place, out);
        if (row != nullptr) out.push_back({place, row->last_op, row->sum});
        if (clock != 0) out.push_back({place, clock, 0});
        place.resize(size);
    }
}

writer_progress progress_at(const document_writer& of, const std::string& place) {
    auto found = std::ranges::lower_bound(of.before, place, {}, &writer_progress::place);
    return found != of.before.end() && found->place == place ? *found : writer_progress{};
}

// For each writer, the operations that are lost: from `first` on, and before `end` if `end` is set.
struct lost_stretches {
    struct stretch {
        const document_writer* first = nullptr;
        const document_writer* end = nullptr;
    };
    std::map<replica_id, stretch> all;

    [[nodiscard]] bool covers(dot d) const {
        auto found = all.find(d.replica);
        if (found == all.end()) return false;
        const auto& [first, end] = found->second;
        return d.counter >= first->first.counter &&
               (end == nullptr || d.counter < end->first.counter);
    }

    void take_from(counter_store& counter, const std::string& place) const {
        for (const auto& [who, lost] : all) {
            const auto* row = counter.find(who);
            if (row == nullptr) continue;
            writer_progress upto = lost.end == nullptr ? writer_progress{{}, row->last_op, row->sum}
                                                       : progress_at(*lost.end, place);
            if (covers({who, upto.at})) counter.join(counter_store({who, 0, 0, upto.at, upto.sum}));
        }
    }

    void take_from(sequence_store& items, const std::string& place) const {
        std::vector<item_range> ranges;
        for (const auto& [who, lost] : all) {
            std::uint64_t first = progress_at(*lost.first, place).at;
            std::uint64_t end = items.items().next_clock(author_of(who));
            if (lost.end != nullptr) end = std::min(end, progress_at(*lost.end, place).at);
            if (first < end) ranges.push_back({author_of(who), first, end});
        }
        if (ranges.empty()) return;
        shown_effect unused{.is_wanted = false};
        items.erase(ranges, nullptr, unused);
        items.tidy();
    }

    void take_from(map_store& map, std::string& place) const {
        map.change_children([&](const child_key& key, object& child) {
            type_kind kind = key.type().kind;
            if (kind == type_kind::remove_wins_map) return;
            std::size_t size = place.size();
            append_place(place, key);
            if (is_container(kind)) {
                take_from(child.as<map_store>(), place);
            } else if (std::holds_alternative<counter_store>(child.data())) {
                take_from(child.as<counter_store>(), place);
            } else {
                if (is_sequence(kind)) take_from(child.as<sequence_store>(), place);
                child.join(object::of_type(kind), nothing_seen{}, any_seen(*this));
            }
            place.resize(size);
        });
    }
};

bool is_removed(const creation& one, const map_store& other, const any_seen& their_seen) {
    const creation_store* theirs = other.creations();
    return their_seen.covers(one.at) && (theirs == nullptr || !theirs->has(one.at));
}

lost_stretches stretches_lost(const creation_store& before, const map_store& other,
                              const any_seen& their_seen) {
    lost_stretches lost;
    for (const creation& one : before.all()) {
        bool goes = is_removed(one, other, their_seen);
        for (const document_writer& w : one.writers) {
            auto& stretch = lost.all[w.first.replica];
            const document_writer*& earliest = goes ? stretch.first : stretch.end;
            if (earliest == nullptr || w.first < earliest->first) earliest = &w;
        }
    }
    std::erase_if(lost.all, [](const auto& e) { return e.second.first == nullptr; });
    return lost;
}

} // namespace

const document_writer* creation::find(replica_id who) const {
    auto found = std::ranges::find(writers, who, [](const writer& w) { return w.first.replica; });
    return found == writers.end() ? nullptr : &*found;
}

bool creation_store::has(dot at) const {
    return std::ranges::find(all_, at, &creation::at) != all_.end();
}

creation_store::standing creation_store::of_write(replica_id who, const any_seen& seen) const {
    standing out = standing::dead;
    for (const creation& one : all_) {
        if (!seen.covers(one.at)) continue;
        if (one.find(who) == nullptr) return standing::first;
        out = standing::known;
    }
    return out;
}

std::uint64_t creation_store::newest_beginning(replica_id who) const {
    std::uint64_t out = 0;
    for (const creation& one : all_) {
        const writer* known = one.find(who);
        out = std::max(out, known == nullptr ? UINT64_MAX : known->first.counter);
    }
    return out;
}

void creation_store::create(dot fresh) {
    auto place = std::ranges::find_if(all_, [&](const creation& one) { return fresh < one.at; });
    if (!has(fresh)) all_.insert(place, {fresh, {}});
}

void creation_store::add(const writer& fresh, const any_seen& seen) {
    for (creation& one : all_) {
        if (!seen.covers(one.at) || one.find(fresh.first.replica) != nullptr) continue;
        one.writers.insert(std::ranges::find_if(
                               one.writers, [&](const writer& w) { return fresh.first < w.first; }),
                           fresh);
    }
}

void creation_store::join(const creation_store& other, const any_seen& my_seen,
                          const any_seen& their_seen) {
    std::erase_if(
        all_, [&](const creation& one) { return their_seen.covers(one.at) && !other.has(one.at); });
    for (const creation& theirs : other.all_) {
        if (!my_seen.covers(theirs.at)) create(theirs.at);
        const only_seen this_one{theirs.at};
        for (const writer& one : theirs.writers) add(one, any_seen(this_one));
    }
}

void creation_store::encode_to(byte_writer& out) const {
    out.varint(all_.size());
    for (const creation& one : all_) {
        encode(out, one.at);
        out.varint(one.writers.size());
        for (const writer& w : one.writers) {
            encode(out, w.first);
            out.varint(w.before.size());
            for (const progress& p : w.before) {
                out.text(p.place);
                out.varint(p.at);
                out.zigzag(p.sum);
            }
        }
    }
}

creation_store creation_store::decode_from(byte_reader& in) {
    creation_store out;
    for (std::size_t left = in.count(10); left > 0 && in.good(); --left) {
        creation one{decode_dot(in), {}};
        if (!out.empty() && !(out.all_.back().at < one.at)) in.reject("creations out of order");
        for (std::size_t writers = in.count(10); writers > 0 && in.good(); --writers) {
            writer w{decode_dot(in), {}};
            if (!one.writers.empty() && !(one.writers.back().first.replica < w.first.replica))
                in.reject("writers out of order");
            for (std::size_t places = in.count(3); places > 0 && in.good(); --places) {
                progress p{std::string(in.text(in.left())), in.varint(), in.zigzag()};
                if (!w.before.empty() && w.before.back().place >= p.place)
                    in.reject("places out of order");
                w.before.push_back(std::move(p));
            }
            one.writers.push_back(std::move(w));
        }
        out.all_.push_back(std::move(one));
    }
    return out;
}

document_writer writer_of(const map_store& document, dot first) {
    document_writer out{first, {}};
    std::string place;
    find_progress(document, first.replica, place, out.before);
    std::ranges::sort(out.before, {}, &writer_progress::place);
    return out;
}

bool loses_creations(const map_store& document, const map_store& other,
                     const any_seen& their_seen) {
    const creation_store* mine = document.creations();
    return mine != nullptr && std::ranges::any_of(mine->all(), [&](const creation& one) {
               return is_removed(one, other, their_seen);
           });
}

std::function<bool(dot)> unseen_losses(const map_store& document, const map_store& other,
                                       const any_seen& their_seen) {
    return [lost = stretches_lost(*document.creations(), other, their_seen), &their_seen](dot one) {
        return lost.covers(one) && !their_seen.covers(one);
    };
}

void end_creations(map_store& document, const map_store& other, const any_seen& their_seen) {
    if (!loses_creations(document, other, their_seen)) return;
    const creation_store before = *document.creations(); // the map's children move below
    lost_stretches lost = stretches_lost(before, other, their_seen);
    std::string place;
    lost.take_from(document, place);
}

} // namespace weft
