#include "base/codec.hpp"
#include "base/limits.hpp"
#include "transport/kj_clang.hpp" // NOLINT(misc-include-cleaner): for the headers below
#include "transport/message.hpp"
// The schema's tables; here and not a source by itself, so that clang sees kj_clang.hpp before it.
#include "transport/wire.capnp.c++"
#include "transport/words.hpp"

#include <capnp/message.h>

#include <algorithm>
#include <cstring>
#include <optional>

namespace weft {
namespace {

static_assert(word_bytes == sizeof(capnp::word));

// Remembers the first rule that a message breaks.
class reading_rules {
public:
    // `size`, or 0 and a broken rule if it is above `size_max`.
    std::size_t bounded(std::size_t size, std::size_t size_max, std::string_view what) {
        if (size <= size_max) return size;
        broken(std::string(what) + " of " + std::to_string(size) + ", limit " +
               std::to_string(size_max));
        return 0;
    }

    std::string text(capnp::Text::Reader from, std::size_t bytes_max, std::string_view what) {
        std::string out(from.begin(), bounded(from.size(), bytes_max, what));
        if (!is_utf8(out)) broken(std::string(what) + " is not UTF-8");
        return out;
    }

    // The elements that `read` makes; they are in strict order of `id`, and none has counter 0.
    template <class Element, class List, class Read, class Id>
    std::vector<Element> sorted(List from, std::string_view what, Read read, Id id) {
        std::vector<Element> out;
        std::size_t size = bounded(from.size(), limits::vector_entries_max, what);
        out.reserve(size);
        for (std::size_t i = 0; i < size; ++i) {
            out.push_back(read(from[static_cast<capnp::uint>(i)]));
            if (out.back().counter == 0) broken(std::string(what) + " has a counter of 0");
            if (i > 0 && !(id(out[i - 1]) < id(out[i]))) {
                broken(std::string(what) + " is not strictly sorted");
            }
        }
        return out;
    }

    std::vector<version_vector::entry> entries(capnp::List<wire::Entry>::Reader from,
                                               std::string_view what) {
        return sorted<version_vector::entry>(
            from, what,
            [](wire::Entry::Reader e) {
                return version_vector::entry{replica_id{e.getReplica()}, e.getCounter()};
            },
            [](const version_vector::entry& e) { return e.replica; });
    }

    version_vector vector(capnp::List<wire::Entry>::Reader from, std::string_view what) {
        auto sorted_entries = entries(from, what);
        version_vector out;
        if (broken_) return out; // out of order, each insertion would move what is there
        for (const auto& e : sorted_entries) out.advance(e.replica, e.counter);
        return out;
    }

    std::vector<member_format> formats(capnp::List<wire::MemberFormat>::Reader from) {
        std::vector<member_format> out(bounded(from.size(), limits::vector_entries_max, "formats"));
        for (std::size_t i = 0; i < out.size(); ++i) {
            auto stated = from[static_cast<capnp::uint>(i)];
            out[i] = {text(stated.getMember(), limits::name_bytes_max, "formats: member"),
                      stated.getLevel(), stated.getVersion()};
        }
        return out;
    }

    std::vector<replica_id> ids(capnp::List<std::uint64_t>::Reader from, std::string_view what) {
        std::vector<replica_id> out;
        std::size_t size = bounded(from.size(), limits::vector_entries_max, what);
        out.reserve(size);
        for (std::size_t i = 0; i < size; ++i)
            out.push_back(replica_id{from[static_cast<capnp::uint>(i)]});
        return out;
    }

    std::vector<replica_id> sorted_ids(capnp::List<std::uint64_t>::Reader from,
                                       std::string_view what) {
        std::vector<replica_id> out = ids(from, what);
        if (!std::is_sorted(out.begin(), out.end())) broken(std::string(what) + " is not sorted");
        return out;
    }

    void broken(std::string rule) {
        if (!broken_) broken_ = std::move(rule);
    }
    [[nodiscard]] const std::optional<std::string>& first_broken() const { return broken_; }

private:
    std::optional<std::string> broken_;
};

message read(wire::Hello::Reader from, reading_rules& rules) {
    hello_message m;
    m.protocol_min = from.getProtocolMin();
    m.protocol_max = from.getProtocolMax();
    m.cluster = rules.text(from.getCluster(), limits::name_bytes_max, "hello: cluster");
    m.id = replica_id{from.getId()};
    m.name = rules.text(from.getName(), limits::name_bytes_max, "hello: name");
    m.process_nonce = from.getProcessNonce();
    m.applied = rules.sorted<origin_state>(
        from.getApplied(), "hello: applied",
        [](wire::OriginState::Reader o) {
            return origin_state{replica_id{o.getOrigin()}, o.getCounter(), run_hash{o.getLast()}};
        },
        [](const origin_state& o) { return o.origin; });
    m.codecs = from.getCodecs();
    m.features = from.getFeatures();
    m.clock = hlc{from.getClock()};
    m.floor = rules.vector(from.getFloor(), "hello: floor");
    m.rules_version = from.getRulesVersion();
    m.formats = rules.formats(from.getFormats());
    m.rights = rules.sorted_ids(from.getRights(), "hello: rights");
    m.claims = rules.sorted_ids(from.getClaims(), "hello: claims");
    m.cluster_id = from.getClusterId();
    m.joins = from.getJoins();
    m.named = from.getNamed();
    m.url = rules.text(from.getUrl(), limits::url_bytes_max, "hello: url");
    m.region = rules.text(from.getRegion(), limits::name_bytes_max, "hello: region");
    m.observer = from.getObserver();
    m.keep_alive_ms = from.getKeepAliveMs();
    m.rules_revision = from.getRulesRevision();
    m.token = rules.text(from.getToken(), limits::name_bytes_max, "hello: token");
    return m;
}

message read(wire::Interest::Reader from, reading_rules& rules) {
    interest_message m;
    m.only_own = from.getOnlyOwn();
    m.except = rules.ids(from.getExcept(), "interest: except");
    if (m.only_own && !m.except.empty()) rules.broken("interest: onlyOwn with exceptions");
    m.applied = rules.vector(from.getApplied(), "interest: applied");
    m.resend = from.getResend();
    return m;
}

shared_bytes part_of(const shared_bytes& body, capnp::Data::Reader run) {
    if (run.size() == 0) return {};
    auto* first = reinterpret_cast<const std::byte*>(run.begin());
    return body.part(static_cast<std::size_t>(first - body.view.data()), run.size());
}

message read(capnp::List<capnp::Data>::Reader from, const shared_bytes& body,
             reading_rules& rules) {
    runs_message m;
    std::size_t runs = rules.bounded(from.size(), limits::vector_entries_max, "runs");
    m.runs.reserve(runs);
    for (std::size_t i = 0; i < runs; ++i) {
        m.runs.push_back(part_of(body, from[static_cast<capnp::uint>(i)]));
    }
    return m;
}

message read(wire::Ack::Reader from, reading_rules& rules) {
    ack_message m;
    m.applied = rules.entries(from.getApplied(), "ack: applied");
    m.durable = rules.entries(from.getDurable(), "ack: durable");
    m.taken_bytes = from.getTakenBytes();
    m.waiting = from.getWaiting();
    return m;
}

message read(wire::Relay::Reader from, reading_rules& rules) {
    relay_message m;
    m.awaited = rules.ids(from.getAwaited(), "relay: awaited");
    std::size_t size =
        rules.bounded(from.getConfirmed().size(), limits::vector_entries_max, "relay: confirmed");
    for (std::size_t i = 0; i < size; ++i) {
        auto one = from.getConfirmed()[static_cast<capnp::uint>(i)];
        m.confirmed.push_back({rules.text(one.getMember(), limits::name_bytes_max, "relay: member"),
                               replica_id{one.getOrigin()}, one.getCounter()});
    }
    return m;
}

message read(wire::Removals::Reader from, reading_rules& rules) {
    removals_message m;
    std::size_t size = rules.bounded(from.getAll().size(), limits::vector_entries_max, "removals");
    for (std::size_t i = 0; i < size; ++i) {
        auto one = from.getAll()[static_cast<capnp::uint>(i)];
        m.all.push_back({rules.text(one.getMember(), limits::name_bytes_max, "removals: member"),
                         {replica_id{one.getBy().getReplica()}, one.getBy().getCounter()},
                         rules.vector(one.getKnown(), "removals: known")});
    }
    return m;
}

message read(wire::Address::Reader from, reading_rules& rules) {
    return address_message{rules.text(from.getListens(), limits::url_bytes_max, "address: listens"),
                           rules.text(from.getReached(), limits::url_bytes_max, "address: reached"),
                           rules.text(from.getFailed(), notice_bytes_max, "address: failed")};
}

message read(wire::Heartbeat::Reader from, reading_rules& rules) {
    heartbeat_message m;
    m.ping = from.getPing();
    m.pong = from.getPong();
    m.clocks.newest = hlc{from.getClock()};
    m.clocks.wall_ms = from.getWallMs();
    m.clocks.agreed_ms = from.getAgreedMs();
    m.clocks.clocks = from.getClocks();
    std::size_t ahead = rules.bounded(from.getAhead().size(), limits::clocks_ahead_max, "ahead");
    for (std::size_t i = 0; i < ahead; ++i) {
        wire::ClockAhead::Reader one = from.getAhead()[static_cast<capnp::uint>(i)];
        m.clocks.ahead.push_back(
            {rules.text(one.getMember(), limits::name_bytes_max, "ahead: member"), one.getAheadMs(),
             one.getAgeMs()});
    }
    m.applied = rules.vector(from.getApplied(), "heartbeat: applied");
    m.applied_hash = from.getAppliedHash();
    m.digest = {from.getDigestLow(), from.getDigestHigh()};
    m.formats = rules.formats(from.getFormats());
    return m;
}

std::optional<errc> code_named(std::string_view name) {
    for (std::uint8_t i = 0; to_string(errc{i}) != "unknown"; ++i) {
        if (to_string(errc{i}) == name) return errc{i};
    }
    return std::nullopt;
}

error read_error(capnp::Text::Reader code, capnp::Text::Reader detail, reading_rules& rules) {
    std::string name = rules.text(code, limits::name_bytes_max, "notice: code");
    error out{errc::incompatible, rules.text(detail, notice_bytes_max, "notice: detail")};
    if (auto known = code_named(name)) {
        out.code = *known;
    } else {
        out.detail = name + ": " + out.detail;
    }
    return out;
}

message read(wire::Notice::Reader from, reading_rules& rules) {
    error why = read_error(from.getCode(), from.getDetail(), rules);
    return notice_message{why.code, std::move(why.detail), from.getFatal()};
}

message read(wire::Digests::Reader from, reading_rules& rules) {
    digests_message m;
    m.applied_hash = from.getAppliedHash();
    auto ranges = from.getRanges();
    std::size_t count = rules.bounded(ranges.size(), limits::digest_ranges_max, "digests: ranges");
    for (std::size_t i = 0; i < count; ++i) {
        auto range = ranges[static_cast<capnp::uint>(i)];
        range_digest r;
        r.first = rules.text(range.getFirst(), limits::key_bytes_max, "digests: first");
        r.end = rules.text(range.getEnd(), limits::key_bytes_max, "digests: end");
        r.digest = {range.getDigestLow(), range.getDigestHigh()};
        if (!r.end.empty() && r.end <= r.first) rules.broken("digests: a range without keys");
        m.ranges.push_back(std::move(r));
    }
    m.found = from.getFound();
    return m;
}

message read(wire::Check::Reader from, reading_rules& rules) {
    check_message m;
    m.number = from.getNumber();
    switch (from.which()) {
        case wire::Check::BEGIN:
            m.step = check_begin{rules.vector(from.getBegin(), "check: begin")};
            break;
        case wire::Check::ANSWER:
            m.step = check_answer{rules.vector(from.getAnswer(), "check: answer")};
            break;
        case wire::Check::DIGEST: {
            auto digest = from.getDigest();
            m.step = check_digest{digest.getAppliedHash(),
                                  {digest.getCountedLow(), digest.getCountedHigh()},
                                  {digest.getKeptLow(), digest.getKeptHigh()}};
            break;
        }
        case wire::Check::ENDED:
            m.step = read_error(from.getEnded().getCode(), from.getEnded().getDetail(), rules);
            break;
        default: m.step = error{errc::incompatible, "a step of a check that is not known here"};
    }
    return m;
}

snapshot_ref read(wire::Snapshot::Reader from) { return {log_index{from.getAt()}, from.getSize()}; }

message read(wire::StateRequest::Reader from, reading_rules& rules) {
    state_request m{read(from.getSnapshot()), from.getFrom(), from.getUntil()};
    if (m.until < m.from) {
        rules.broken("state request: until before from");
    } else {
        rules.bounded(m.until - m.from, limits::transfer_window_bytes, "state request: bytes");
    }
    return m;
}

message read(wire::StateChunk::Reader from, const shared_bytes& body, reading_rules& rules) {
    state_chunk m{read(from.getSnapshot()), from.getOffset(), part_of(body, from.getData())};
    rules.bounded(m.data.view.size(), limits::transfer_chunk_bytes, "state chunk: bytes");
    bool inside = m.offset <= m.snapshot.size && m.data.view.size() <= m.snapshot.size - m.offset &&
                  !m.data.view.empty();
    if (!inside) rules.broken("state chunk: not in its snapshot");
    return m;
}

message read(wire::Presence::Reader from, const shared_bytes& body, reading_rules& rules) {
    presence_message m{part_of(body, from.getRecords()), from.getSent(), from.getTaken()};
    rules.bounded(m.records.view.size(), limits::presence_frame_bytes_max, "presence: bytes");
    return m;
}

message read(wire::Difference::Reader from, const shared_bytes& body, reading_rules& rules) {
    using step = difference_message::step;
    if (from.getWhat() > static_cast<std::uint8_t>(step::lost))
        return unknown_message{static_cast<std::uint16_t>(wire::Message::DIFFERENCE), false};
    difference_message m{step{from.getWhat()}, from.getNumber(), from.getRound(),
                         from.getOffset(),     from.getSize(),   part_of(body, from.getData())};
    if (m.what == step::part &&
        (m.data.view.empty() || m.offset > m.size || m.data.view.size() > m.size - m.offset))
        rules.broken("difference: bytes that are not in its answer");
    return m;
}

message read(wire::Fork::Reader from, reading_rules& rules) {
    if (from.getWhat() > static_cast<std::uint8_t>(fork_message::step::cannot_heal))
        return unknown_message{static_cast<std::uint16_t>(wire::Message::FORK), false};
    fork_message m{fork_message::step{from.getWhat()},
                   rules.vector(from.getVerdicts(), "fork: verdicts")};
    m.points.resize(
        rules.bounded(from.getPoints().size(), limits::vector_entries_max, "fork: points"));
    for (std::size_t i = 0; i < m.points.size(); ++i) {
        wire::OriginState::Reader o = from.getPoints()[static_cast<capnp::uint>(i)];
        m.points[i] = {replica_id{o.getOrigin()}, o.getCounter(), run_hash{o.getLast()}};
        if (o.getCounter() == 0) rules.broken("fork: points has a counter of 0");
    }
    capnp::Data::Reader findings = from.getFindings();
    m.findings.resize(rules.bounded(findings.size(), limits::vector_entries_max, "fork: findings"));
    for (std::size_t i = 0; i < m.findings.size(); ++i) {
        m.findings[i] = finding{findings[i]};
        if (m.findings[i] > finding::beyond) rules.broken("fork: an unknown finding");
    }
    m.stamps = rules.vector(from.getStamps(), "fork: stamps");
    m.knows_all_holders = from.getKnowsAllHolders();
    m.archived = rules.vector(from.getArchived(), "fork: archived");
    m.archive_unknown = from.getArchiveUnknown();
    m.writers.resize(rules.bounded(from.getWriters().size(), fork_writers_max, "fork: writers"));
    for (capnp::uint i = 0; i < m.writers.size(); ++i)
        m.writers[i] = rules.text(from.getWriters()[i], limits::name_bytes_max, "fork: a writer");
    m.number = from.getNumber();
    return m;
}

message read(wire::Raft::Reader from, reading_rules& rules) {
    if (from.getWhat() > static_cast<std::uint8_t>(raft_step::take_over))
        return unknown_message{static_cast<std::uint16_t>(wire::Message::RAFT), false};
    raft_message m;
    m.what = raft_step{from.getWhat()};
    m.answer = from.getAnswer();
    m.granted = from.getGranted();
    m.handed_over = from.getHandedOver();
    m.group = from.getGroup();
    m.from = voter_id{from.getFrom()};
    m.to = voter_id{from.getTo()};
    m.term = from.getTerm();
    m.newest = {from.getNewestTerm(), from.getNewestIndex()};
    m.committed = from.getCommitted();
    m.ping = from.getPing();
    rules.bounded(from.getEntry().size(), limits::raft_entry_bytes_max, "raft: entry");
    auto* first = reinterpret_cast<const std::byte*>(from.getEntry().begin());
    m.entry.assign(first, first + from.getEntry().size());
    std::size_t successors =
        rules.bounded(from.getSuccessors().size(), limits::voters_max, "raft: successors");
    for (std::size_t i = 0; i < successors; ++i)
        m.successors.push_back(voter_id{from.getSuccessors()[static_cast<capnp::uint>(i)]});
    m.operation = {replica_id{from.getOperationReplica()}, from.getOperationCounter()};
    m.load = from.getLoad();
    m.fitness = std::min(fitness{from.getFitness()}, fitness::unfit);
    return m;
}

message read(wire::Message::Reader from, const shared_bytes& body, reading_rules& rules) {
    switch (from.which()) {
        case wire::Message::UNIMPLEMENTED: return unknown_message{from.getUnimplemented(), true};
        case wire::Message::HELLO: return read(from.getHello(), rules);
        case wire::Message::INTEREST: return read(from.getInterest(), rules);
        case wire::Message::RUN: return runs_message{{part_of(body, from.getRun())}};
        case wire::Message::RUNS: return read(from.getRuns(), body, rules);
        case wire::Message::ACK: return read(from.getAck(), rules);
        case wire::Message::HEARTBEAT: return read(from.getHeartbeat(), rules);
        case wire::Message::NOTICE: return read(from.getNotice(), rules);
        case wire::Message::DIGESTS: return read(from.getDigests(), rules);
        case wire::Message::CHECK: return read(from.getCheck(), rules);
        case wire::Message::RELAY: return read(from.getRelay(), rules);
        case wire::Message::REMOVALS: return read(from.getRemovals(), rules);
        case wire::Message::ADDRESS: return read(from.getAddress(), rules);
        case wire::Message::PRESENCE: return read(from.getPresence(), body, rules);
        case wire::Message::FORK: return read(from.getFork(), rules);
        case wire::Message::DIFFERENCE: return read(from.getDifference(), body, rules);
        case wire::Message::PREFACE:
            return preface_message{from.getPreface().getFormats(), from.getPreface().getApplied()};
        case wire::Message::LINK_MAP: return link_map_message{part_of(body, from.getLinkMap())};
        case wire::Message::DETOUR: return detour_message{part_of(body, from.getDetour())};
        case wire::Message::RAFT: return read(from.getRaft(), rules);
        case wire::Message::STATE_REQUEST: return read(from.getStateRequest(), rules);
        case wire::Message::STATE_CHUNK: return read(from.getStateChunk(), body, rules);
        default: return unknown_message{static_cast<std::uint16_t>(from.which()), false};
    }
}

// The segments of an aligned body. Cap'n Proto 0.9.2 trusts the table's count, which wraps to 0 for
// 0xFFFFFFFF, and adds up sizes that may overflow; so it never sees the table.
result<std::vector<kj::ArrayPtr<const capnp::word>>> segments_of(byte_view body) {
    if (body.size() < 2 * word_bytes || body.size() % word_bytes != 0) {
        return fail(errc::bad_message, "body of " + std::to_string(body.size()) +
                                           " bytes is not a segment table and whole words");
    }
    std::uint64_t count = std::uint64_t{load_u32(body.data())} + 1;
    if (count > limits::message_segments_max) {
        return fail(errc::bad_message, std::to_string(count) + " segments, limit " +
                                           std::to_string(limits::message_segments_max));
    }
    std::uint64_t at = words_for(4 * (1 + static_cast<std::size_t>(count)));
    std::uint64_t words = body.size() / word_bytes;
    std::vector<kj::ArrayPtr<const capnp::word>> segments;
    for (std::uint64_t i = 0; i < count && at <= words; ++i) {
        std::uint64_t size = load_u32(body.data() + 4 * (1 + i));
        auto* first = reinterpret_cast<const capnp::word*>(body.data()) + at;
        at += size;
        if (at <= words) segments.emplace_back(first, size);
    }
    if (at != words || segments.size() != count) {
        return fail(errc::bad_message, "the segment table does not add up to the body's " +
                                           std::to_string(words) + " words");
    }
    return segments;
}

shared_bytes aligned(shared_bytes body) {
    if (reinterpret_cast<std::uintptr_t>(body.view.data()) % word_bytes == 0) return body;
    return shared_bytes(bytes(body.view.begin(), body.view.end()));
}

} // namespace

result<message> decode_message(shared_bytes body) {
    if (!body.view.empty() && body.view.front() == bare_run_mark)
        return runs_message{{body.part(1, body.view.size() - 1)}, true};
    if (!body.view.empty() && body.view.front() == area_mark)
        return area_message{body.part(1, body.view.size() - 1)};
    body = aligned(std::move(body));
    auto segments = segments_of(body.view);
    if (!segments) return fail(segments.error());

    capnp::ReaderOptions options;
    options.traversalLimitInWords = limits::message_words_max;
    options.nestingLimit = limits::message_nesting_max;
    try {
        capnp::SegmentArrayMessageReader reader({segments->data(), segments->size()}, options);
        reading_rules rules;
        message out = read(reader.getRoot<wire::Message>(), body, rules);
        if (const auto& rule = rules.first_broken()) return fail(errc::bad_message, *rule);
        return out;
    } catch (const kj::Exception& thrown) {
        return fail(errc::bad_message, std::string("malformed: ") + thrown.getDescription().cStr());
    }
}

} // namespace weft
