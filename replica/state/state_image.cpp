#include "replica/state/state_image.hpp"

#include "base/check.hpp"
#include "base/limits.hpp"
#include "replica/state/part_codec.hpp"
#include "replica/state/path_codec.hpp"
#include "replica/state/vector_codec.hpp"

#include <algorithm>
#include <map>
#include <set>

namespace weft {

version_vector image_header::vector() const {
    version_vector out;
    for (const image_origin& o : origins) out.advance(o.id, o.counter);
    return out;
}

namespace {

void encode(byte_writer& out, const std::vector<vector_chain::link>& chain) {
    out.varint(chain.size());
    for (const vector_chain::link& one : chain) {
        out.u64(static_cast<std::uint64_t>(one.owner));
        out.varint(one.changes.size() * 2 + (one.alone ? 1 : 0));
        for (const auto& e : one.changes) {
            out.u64(static_cast<std::uint64_t>(e.replica));
            out.varint(e.counter);
        }
    }
}

vector_chain decode_chain(byte_reader& in) {
    std::vector<vector_chain::link> chain;
    std::set<replica_id> owners;
    for (std::size_t left = in.count(9); left > 0 && in.good(); --left) {
        vector_chain::link& one = chain.emplace_back();
        one.owner = replica_id{in.u64()};
        if (!owners.insert(one.owner).second) in.reject("the dependencies of one id twice");
        std::uint64_t size = in.varint();
        one.alone = size % 2 == 1;
        for (size /= 2; size > 0 && in.good(); --size) {
            replica_id replica{in.u64()};
            if (!one.changes.empty() && !(one.changes.back().replica < replica))
                in.reject("dependencies out of order");
            one.changes.push_back({replica, in.varint()});
        }
    }
    vector_chain out;
    if (in.good()) out.assign(std::move(chain));
    return out;
}

// Whole vectors in the order of their size, so that each is like the one before.
vector_chain chain_of(std::vector<std::pair<replica_id, version_vector>> all) {
    std::stable_sort(all.begin(), all.end(), [](const auto& a, const auto& b) {
        return a.second.size() < b.second.size();
    });
    vector_chain out;
    for (auto& [owner, vector] : all) out.open(owner) = std::move(vector);
    return out;
}

} // namespace

error too_many_origins() {
    return {errc::over_limit, "a cluster holds at most " +
                                  std::to_string(limits::vector_entries_max) +
                                  " replica ids, and this would be one too many"};
}

void apply_change(state_image& to, replica_id origin, const change_view& change,
                  const key_filter& wanted, std::vector<dropped_write>* dropped) {
    version_vector& seen = to.header.dependencies.open(origin);
    for (const auto& e : change.dependencies) seen.advance(e.replica, e.counter);
    std::uint64_t counter = change.first;
    for (const operation& op : change.operations) {
        dot at{origin, counter++};
        if (wanted && !wanted(op.path.front())) continue;
        if (to.objects.apply(op, at, change.stamp, seen, nullptr).dropped && dropped != nullptr)
            dropped->insert(dropped->end(), to.objects.dropped().begin(),
                            to.objects.dropped().end());
    }
}

result<void> apply_run(state_image& to, const run_header& header, const shared_bytes& run,
                       std::vector<dropped_write>* dropped) {
    auto& origins = to.header.origins;
    auto at = std::lower_bound(origins.begin(), origins.end(), header.origin,
                               [](const image_origin& o, replica_id id) { return o.id < id; });
    bool known = at != origins.end() && at->id == header.origin;
    std::uint64_t expected = (known ? at->counter : 0) + 1;
    if (header.end <= expected) return {};
    if (!known && origins.size() >= limits::vector_entries_max) return fail(too_many_origins());
    if (header.first != expected || header.previous != (known ? at->last : run_hash{})) {
        return fail(errc::dot_reused, "run " + to_string(dot{header.origin, header.first}) +
                                          " of this replica's log does not continue the state that "
                                          "it is added to: two histories under one replica id");
    }
    if (!known) at = origins.insert(at, image_origin{header.origin, 0, {}, {}});
    auto decoded = decode_run(header, run.view);
    WEFT_CHECK(decoded.has_value()); // it was applied here before
    if (const auto& who = header.who) at->who = *who;
    for (const change_view& change : (*decoded)->changes)
        apply_change(to, header.origin, change, {}, dropped);
    at->counter = header.end - 1;
    at->last = hash_of(run.view);
    return {};
}

bytes encode(const image_header& header) {
    byte_writer out;
    out.text(header.cluster);
    out.u64(static_cast<std::uint64_t>(header.at));
    out.u64(header.newest.raw);
    out.u64(header.objects);
    out.u64(header.digest.words[0]);
    out.u64(header.digest.words[1]);
    out.varint(header.origins.size());
    for (const image_origin& o : header.origins) {
        out.u64(static_cast<std::uint64_t>(o.id));
        out.varint(o.counter);
        out.u64(static_cast<std::uint64_t>(o.last));
        out.text(o.who.member);
        out.text(o.who.region);
        out.u64(static_cast<std::uint64_t>(o.who.predecessor));
    }
    encode(out, vector_chain(header.dependencies).links());
    encode_vector(out, header.floor);
    return out.take();
}

result<image_header> decode_image_header(byte_view data, image_format format) {
    bool whole = format == image_format::whole_vectors;
    std::vector<std::pair<replica_id, version_vector>> dependencies;
    byte_reader in(data);
    image_header out;
    out.cluster = in.text(limits::name_bytes_max);
    out.at = log_index{in.u64()};
    out.newest = hlc{in.u64()};
    out.objects = in.u64();
    out.digest.words = {in.u64(), in.u64()};
    std::size_t origins = in.count(whole ? 28 : 27);
    if (origins > limits::vector_entries_max) in.reject("more origins than a cluster can have");
    for (; origins > 0 && in.good(); --origins) {
        image_origin o;
        o.id = replica_id{in.u64()};
        o.counter = in.varint();
        o.last = run_hash{in.u64()};
        o.who.member = in.text(limits::name_bytes_max);
        o.who.region = in.text(limits::name_bytes_max);
        o.who.predecessor = replica_id{in.u64()};
        if (o.counter == 0 || (!out.origins.empty() && !(out.origins.back().id < o.id)))
            in.reject("origins out of order");
        if (whole) dependencies.emplace_back(o.id, decode_vector(in, o.id));
        out.origins.push_back(std::move(o));
    }
    out.dependencies = whole ? chain_of(std::move(dependencies)) : decode_chain(in);
    out.floor = decode_vector(in);
    if (in.good() && !in.at_end()) in.reject("bytes after the end");
    if (!in.good()) return fail(errc::bad_message, "header of a state image: " + in.problem());
    return out;
}

// ---- writing

void encode_part_type(byte_writer& out, type_id type, const object* content) {
    const auto* moments =
        content == nullptr ? nullptr : std::get_if<expiry_store>(&content->data());
    if (content != nullptr && content->summed() != nullptr) {
        out.u8(summed_register_byte);
    } else if (moments != nullptr && moments->has_carried()) {
        out.u8(carried_expiry_byte);
    } else {
        encode(out, type);
    }
}

image_chunks::level::level(const key_window::place& first, const key_window::place& behind)
    : end(behind), at(first), fetched(first) {
    fetch_next();
}

void image_chunks::level::step() {
    if (++at == fetched) fetch_next();
}

// Values lie anywhere in memory. In a short loop the processor waits for many of them at once.
void image_chunks::level::fetch_next() {
    std::array<const object*, 32> next{};
    std::size_t count = 0;
    for (; count < next.size() && fetched != end; ++fetched) next[count++] = &fetched->value;
    for (std::size_t i = 0; i < count; ++i) next[i]->fetch();
}

image_chunks::image_chunks(keyspace frozen, std::size_t bytes_target)
    : frozen_(std::move(frozen)), bytes_target_(bytes_target) {
    enter(frozen_, frozen_.window({}));
}

void image_chunks::enter(const keyspace& of, key_window next) {
    window_ = std::move(next);
    timers_ = &(window_.decoded ? *window_.decoded : of).expiries();
    path_.clear();
    if (window_.at != window_.end) levels_.emplace_back(window_.at, window_.end);
}

// Enters a map, or writes a part. False if the rest of its object has to wait for the next chunk.
[[gnu::always_inline]] inline bool image_chunks::write_next(byte_writer& out) {
    const level& here = levels_.back();
    const object& one = here.at->value.unhidden();
    if (const auto* map = std::get_if<map_store>(&one.data())) {
        levels_.emplace_back(map->children().begin(), map->children().end());
    } else {
        encode_part_type(out, here.at->key.type(), &one);
        write_path(out);
        write_part(out, one);
        if (!std::holds_alternative<std::monostate>(inside_)) return false;
        step(out);
    }
    leave_what_is_done(out);
    return true;
}

void image_chunks::pack(const keyspace& of, key_window entries, byte_writer& out,
                        byte_writer* field_sizes) {
    constexpr std::size_t usual_depth = 4;
    image_chunks one;
    one.levels_.reserve(usual_depth);
    one.path_.reserve(usual_depth);
    one.enter(of, std::move(entries));
    std::string_view field;
    for (std::size_t begin = out.size(); !one.done(); (void)one.write_next(out)) {
        if (field_sizes == nullptr || one.levels_.size() != 2) continue;
        const std::string_view before = std::exchange(field, one.levels_[1].at->key.name());
        if (!before.empty() && before != field)
            field_sizes->varint(out.size() - std::exchange(begin, out.size()));
    }
    if (field_sizes != nullptr) field_sizes->varint(0);
}

bytes image_chunks::next() {
    WEFT_CHECK(!done());
    byte_writer out;
    out.reserve(bytes_target_);
    path_.clear();
    fill(out);
    return out.take();
}

void image_chunks::fill(byte_writer& out) {
    while (!levels_.empty() && out.size() < bytes_target_ && write_next(out)) {
        if (!levels_.empty() || window_.next.empty()) continue;
        // Packed keys are copied as they are. Only one that may have to be split is decoded.
        enter(frozen_, frozen_.window(window_.next, [&](byte_view parts) {
            const bool fits = out.size() + parts.size() < bytes_target_;
            if (fits) out.raw(parts);
            return fits;
        }));
    }
}

// A timer is written where an entry of type `expiry` would lie.
void image_chunks::step(byte_writer& out) {
    level& here = levels_.back();
    if (levels_.size() > 1 || !timers_->has_timers()) return here.step();
    if (here.at.timer()) timer_ = timers_->timer_at(here.at);
    const child_ref expiry{here.at->key.name(), {type_kind::expiry}};
    here.step();
    if (timer_.empty() || (!here.done() && child_less()(here.at->key, expiry))) return;
    encode(out, expiry.type);
    encode_path_lead(out, {1, 1}); // the key of the part before
    path_.resize(1);
    std::exchange(timer_, {}).encode_to(out);
}

void image_chunks::leave_what_is_done(byte_writer& out) {
    while (levels_.back().done()) {
        levels_.pop_back();
        if (levels_.empty()) return;
        step(out);
    }
}

void image_chunks::write_path(byte_writer& out) {
    std::size_t kept = 0;
    auto name_at = [&](std::size_t i) { return levels_[i].at->key.name(); };
    while (kept < path_.size() && kept < levels_.size() && path_[kept] == name_at(kept)) ++kept;
    encode_path_lead(out, {kept, levels_.size()});
    path_.resize(kept);
    for (std::size_t i = kept; i < levels_.size(); ++i) {
        path_.push_back(name_at(i));
        out.text(path_.back());
    }
}

// As the fragment of the whole store that comes next, in the store's own encoding.
void image_chunks::write_part(byte_writer& out, const object& leaf) {
    if (const auto* adds = std::get_if<add_wins_store<value>>(&leaf.data()))
        return write_elements(out, *adds);
    if (const auto* marks = std::get_if<remove_wins_elements>(&leaf.data()))
        return write_elements(out, marks->marks());
    if (const auto* rights = std::get_if<bounded_store>(&leaf.data()))
        return write_rows(out, *rights);
    if (const auto* items = std::get_if<sequence_store>(&leaf.data()))
        return write_items(out, *items);
    const summed_register* sums = leaf.summed();
    const auto* writes = sums != nullptr ? &sums->writes() : leaf.writes();
    if (writes == nullptr || writes->size() <= 1) return leaf.encode_to(out);
    const auto* from = std::get_if<std::size_t>(&inside_);
    std::size_t at = from == nullptr ? 0 : *from;
    register_store<value> fragment;
    std::size_t size = out.size();
    do {
        const auto& entry = *(writes->begin() + static_cast<std::ptrdiff_t>(at++));
        fragment.insert(entry);
        size += 32 + entry.payload.content.content_bytes();
    } while (at < writes->size() && size < bytes_target_);
    if (sums == nullptr) {
        fragment.encode_to(out);
    } else { // the first part has the rows
        summed_register(fragment, from == nullptr ? sums->rows() : std::vector<sum_row>())
            .encode_to(out);
    }
    inside_ = at < writes->size() ? place(at) : place();
}

void image_chunks::write_items(byte_writer& out, const sequence_store& items) {
    const auto* from = std::get_if<item_id>(&inside_);
    std::size_t left = bytes_target_ - std::min(bytes_target_, out.size());
    auto rest = items.encode_part(out, from == nullptr ? std::nullopt : std::optional(*from),
                                  std::max<std::size_t>(left, 1));
    inside_ = rest ? place(*rest) : place();
}

void image_chunks::write_rows(byte_writer& out, const bounded_store& rights) {
    const auto* from = std::get_if<std::size_t>(&inside_);
    std::size_t skip = from == nullptr ? 0 : *from;
    std::size_t at = 0;
    std::size_t size = out.size();
    bounded_store fragment;
    for (const bounded_store::instance& counter : rights.instances()) {
        for (const bounded_store::row& r : counter.rows) {
            if (at++ < skip) continue;
            if (!fragment.empty() && size >= bytes_target_) {
                fragment.encode_to(out);
                inside_ = at - 1;
                return;
            }
            fragment.join(counter.spec, r);
            size += 48 + 16 * r.sent.size();
        }
    }
    fragment.encode_to(out);
    inside_ = place();
}

template <class Store>
void image_chunks::write_elements(byte_writer& out, const Store& elements) {
    using iterator = typename Store::map_type::const_iterator;
    const auto* from = std::get_if<iterator>(&inside_);
    iterator at = from == nullptr ? elements.begin() : *from;
    byte_writer content;
    std::size_t count = 0;
    do {
        encode(content, at->key);
        at->value.encode_to(content);
        ++count;
    } while (++at != elements.end() && out.size() + content.size() < bytes_target_);
    out.u8(1); // partial: says nothing about other elements
    out.varint(count);
    out.raw(content.view());
    inside_ = at != elements.end() ? place(at) : place();
}

// ---- reading

result<void> read_image_chunk(byte_view chunk,
                              const std::function<result<void>(image_part&&)>& part) {
    byte_reader in(chunk);
    std::vector<std::string_view> path;
    std::vector<std::string_view> spare; // the memory of the last part's path
    while (in.good() && !in.at_end()) {
        const std::size_t begin = in.position();
        const part_type form = decode_part_type(chunk, in);
        path_lead lead = decode_path_lead(in, path.size());
        path.resize(lead.kept);
        for (std::size_t i = lead.kept; i < lead.size; ++i) path.push_back(decode_path_name(in, i));
        if (is_container(form.of.kind)) in.reject("a map has no content of its own");
        if (form.of.kind == type_kind::bounded_counter && lead.size > 1)
            in.reject("bounded_counter in a map");
        if (!may_lie_at(form.of.kind, path)) in.reject("a part at a path where none can be");
        if (!in.good()) break;
        image_part out{{}, form.of, decode_part_content(in, form)};
        out.path.swap(spare);
        if (const auto* moments = std::get_if<expiry_store>(&out.fragment.data());
            moments != nullptr && moments->has_carried() != form.carries)
            in.reject("an expiry of another form than its type says");
        if (is_set(out.type.kind) && !out.fragment.is_partial())
            in.reject("a set that is not a part");
        if (out.fragment.empty()) in.reject("a part that holds nothing");
        if (const auto* adds = std::get_if<add_wins_store<value>>(&out.fragment.data())) {
            for (const auto& e : *adds) {
                if (e.value.empty()) in.reject("element without a dot");
                if (!admits(out.type.element, e.key))
                    in.reject("element of another kind than the set's");
            }
        } else if (const auto* marks = std::get_if<remove_wins_elements>(&out.fragment.data())) {
            for (const auto& e : marks->marks()) {
                if (e.value.empty()) in.reject("element without a dot");
                if (!admits(out.type.element, e.key))
                    in.reject("element of another kind than the set's");
            }
        }
        if (!in.good()) break;
        out.path = path;
        out.encoded = chunk.subspan(begin, in.position() - begin);
        out.kept_names = lead.kept;
        out.ends_chunk = in.at_end();
        if (auto taken = part(std::move(out)); !taken) return taken;
        spare.swap(out.path); // NOLINT(bugprone-use-after-move): any content will do
    }
    if (!in.good()) return fail(errc::bad_message, "chunk of a state image: " + in.problem());
    return {};
}

std::string_view first_key_in_chunk(byte_view chunk) {
    if (chunk.empty()) return {};
    byte_reader in(chunk);
    (void)decode_part_type(chunk, in);
    (void)decode_path_lead(in, 0);
    return decode_path_name(in, 0);
}

result<void> check_seen(const version_vector& seen, const image_part& part) {
    bool unseen = false;
    part.fragment.for_each_dot([&](dot d) { unseen = unseen || !seen.covers(d); });
    if (!unseen) return {};
    return fail(errc::log_damaged, "the received state holds operations beyond its version vector");
}

result<void> load_received(keyspace& into, const version_vector& seen, image_part&& part) {
    auto good = check_seen(seen, part);
    if (good) into.load(part.path, part.type, std::move(part.fragment));
    return good;
}

result<void> check_received(const state_image& theirs) {
    const keyspace& objects = theirs.objects;
    if (objects.digest() != theirs.header.digest ||
        objects.stored_objects() != theirs.header.objects) {
        return fail(errc::log_damaged, "the received state does not match its digest: digest " +
                                           to_string(objects.digest()) + ", stated " +
                                           to_string(theirs.header.digest));
    }
    if (objects.has_holes())
        return fail(errc::log_damaged,
                    "a text or list of the received state lacks some of its items");
    return {};
}

} // namespace weft
