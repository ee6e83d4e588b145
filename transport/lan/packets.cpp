#include "transport/lan/packets.hpp"

#include "base/check.hpp"
#include "base/codec.hpp"
#include "transport/limits.hpp"

#include <algorithm>
#include <map>

namespace weft {
namespace {

using dns_name = std::vector<std::string>; // its labels, in lower case

// RFC 1035, 3.2.2, and RFC 2782.
// NOLINTNEXTLINE(performance-enum-size): a packet has 16 bits there, and any value
enum class dns_type : std::uint16_t { a = 1, ptr = 12, txt = 16, srv = 33, any = 255 };

constexpr std::uint32_t dns_response = 0x8000;
constexpr std::uint32_t dns_authoritative = 0x0400;
constexpr std::uint32_t dns_opcode_and_error = 0x780F;
constexpr std::uint32_t dns_internet = 1;
constexpr std::uint32_t dns_cache_flush = 0x8000; // no other host has records of that name
constexpr std::uint32_t dns_life_s = 120;
constexpr std::size_t dns_name_bytes_max = 255;
constexpr std::size_t dns_pointers_max = 32; // in one name

dns_name service_name() { return {"_weft", "_tcp", "local"}; }
dns_name list_of_services() { return {"_services", "_dns-sd", "_udp", "local"}; }

bool is_instance(const dns_name& name) {
    return name.size() == 4 && dns_name(name.begin() + 1, name.end()) == service_name();
}

// ---- reading

std::uint32_t read_big(byte_reader& in, int size_bytes) {
    std::uint32_t out = 0;
    for (int i = 0; i < size_bytes; ++i) out = out << 8U | in.u8();
    return out;
}

std::string in_lower_case(std::string_view text) {
    std::string out(text);
    for (char& c : out) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
    return out;
}

// `in` reads `packet`. A pointer must lead further back than the one before it, so that no name loops.
dns_name read_name(byte_reader& in, byte_view packet) {
    dns_name out;
    std::size_t floor = in.position();
    std::size_t size = 1;
    std::size_t pointers = 0;
    byte_reader elsewhere(packet);
    byte_reader* from = &in;
    while (std::size_t length = from->u8()) {
        if (length >= 0xC0) {
            std::size_t to = (length & 0x3FU) << 8U | from->u8();
            if (!from->good() || to >= floor || ++pointers > dns_pointers_max) {
                in.reject("a wrong pointer");
                return {};
            }
            floor = to;
            elsewhere = byte_reader(packet.subspan(to));
            from = &elsewhere;
        } else if (size += 1 + length; length > 63 || size > dns_name_bytes_max) {
            in.reject("a name is too long");
            return {};
        } else {
            out.push_back(in_lower_case(as_text(from->raw(length))));
        }
    }
    if (!from->good()) in.reject("a name is cut short");
    return out;
}

// Of several strings with one key, the first counts: RFC 6763, 6.4.
void read_texts(byte_reader& in, std::size_t end, lan_instance& into) {
    std::map<std::string, std::string> values;
    while (in.good() && in.position() < end) {
        std::string_view text = as_text(in.raw(in.u8()));
        values.emplace(in_lower_case(text.substr(0, 2)),
                       text.substr(std::min<std::size_t>(2, text.size())));
    }
    into.proof = values["m="];
    into.list_proof = values["l="];
}

void read_question(byte_reader& in, byte_view packet, lan_packet& into) {
    dns_name name = read_name(in, packet);
    auto type = static_cast<dns_type>(read_big(in, 2));
    (void)read_big(in, 2);
    if (name == service_name() || name == list_of_services()) {
        into.asks_for_all = into.asks_for_all || type == dns_type::ptr || type == dns_type::any;
    } else if (is_instance(name) || (name.size() == 2 && name[1] == "local")) {
        into.asked.push_back(name[0]);
    }
}

void read_record(byte_reader& in, byte_view packet, std::vector<std::string>& known,
                 std::map<std::string, lan_instance>& found) {
    dns_name name = read_name(in, packet);
    auto type = static_cast<dns_type>(read_big(in, 2));
    (void)read_big(in, 2);
    std::uint32_t life_s = read_big(in, 4);
    std::size_t end = read_big(in, 2);
    end += in.position();
    if (type == dns_type::ptr && name == service_name()) {
        dns_name target = read_name(in, packet);
        if (is_instance(target) && life_s >= dns_life_s / 2)
            known.push_back(target[0]); // RFC 6762, 7.1
    } else if (type == dns_type::srv && life_s > 0 && is_instance(name)) {
        (void)read_big(in, 4); // priority and weight
        found[name[0]].port = static_cast<std::uint16_t>(read_big(in, 2));
    } else if (type == dns_type::txt && is_instance(name)) {
        read_texts(in, end, found[name[0]]);
    }
    if (in.position() > end) return in.reject("a record is longer than it says");
    (void)in.raw(end - in.position());
}

// ---- writing

void write_big(byte_writer& out, std::size_t number, unsigned size_bytes) {
    while (size_bytes-- > 0) out.u8(static_cast<std::uint8_t>(number >> (8U * size_bytes)));
}

void write_counted(byte_writer& out, std::string_view text) {
    WEFT_CHECK(text.size() <= UINT8_MAX);
    write_big(out, text.size(), 1);
    out.raw(as_bytes(text));
}

bytes name_bytes(const dns_name& name) {
    byte_writer out;
    for (const std::string& label : name) write_counted(out, label);
    out.u8(0);
    return out.take();
}

byte_writer begin_packet(std::uint32_t flags, std::size_t questions, std::size_t answers,
                         std::size_t id = 0) {
    byte_writer out;
    for (std::size_t field : {id, std::size_t{flags}, questions, answers}) write_big(out, field, 2);
    write_big(out, 0, 4); // no other sections
    return out;
}

// Other members still offer the service, so a goodbye leaves out the record that lists it.
constexpr std::size_t records_for(std::uint32_t life_s) { return life_s == 0 ? 4 : 5; }

bytes with_records(byte_writer out, const lan_instance& own, std::uint32_t address,
                   std::uint32_t life_s, std::uint32_t flush) {
    dns_name instance = service_name();
    instance.insert(instance.begin(), own.label);
    const dns_name host{own.label, "local"};
    byte_writer place;
    write_big(place, 0, 4); // priority and weight
    write_big(place, own.port, 2);
    place.raw(name_bytes(host));
    byte_writer texts;
    write_counted(texts, "m=" + own.proof);
    if (!own.list_proof.empty()) write_counted(texts, "l=" + own.list_proof);
    byte_writer ip;
    write_big(ip, address, 4);

    auto record = [&](const dns_name& name, dns_type type, byte_view data) {
        out.raw(name_bytes(name));
        write_big(out, static_cast<std::size_t>(type), 2);
        write_big(out, dns_internet | (type == dns_type::ptr ? 0 : flush), 2);
        write_big(out, life_s, 4);
        write_big(out, data.size(), 2);
        out.raw(data);
    };
    record(service_name(), dns_type::ptr, name_bytes(instance));
    record(instance, dns_type::srv, place.view());
    record(instance, dns_type::txt, texts.view());
    record(host, dns_type::a, ip.view());
    if (life_s > 0) record(list_of_services(), dns_type::ptr, name_bytes(service_name()));
    return out.take();
}

} // namespace

std::optional<lan_packet> parse_lan_packet(byte_view data) {
    if (data.size() > limits::lan_packet_bytes_max) return std::nullopt;
    byte_reader in(data);
    (void)read_big(in, 2); // an id
    std::uint32_t flags = read_big(in, 2);
    std::uint32_t questions = read_big(in, 2);
    std::uint32_t records = 0;
    for (int section = 0; section < 3; ++section) records += read_big(in, 2);
    lan_packet query;
    std::map<std::string, lan_instance> found;
    for (; questions > 0 && in.good(); --questions) read_question(in, data, query);
    for (; records > 0 && in.good(); --records) read_record(in, data, query.known, found);
    if (!in.good() || (flags & dns_opcode_and_error) != 0) return std::nullopt;
    if ((flags & dns_response) == 0) return query;
    lan_packet response;
    for (auto& [label, one] : found) {
        one.label = label;
        if (one.port != 0) response.answers.push_back(std::move(one));
    }
    return response;
}

bytes lan_question() {
    byte_writer out = begin_packet(0, 1, 0);
    out.raw(name_bytes(service_name()));
    write_big(out, static_cast<std::size_t>(dns_type::ptr), 2);
    write_big(out, dns_internet, 2);
    return out.take();
}

bytes lan_answer(const lan_instance& own, std::uint32_t address, bool goodbye) {
    const std::uint32_t life_s = goodbye ? 0 : dns_life_s;
    return with_records(begin_packet(dns_response | dns_authoritative, 0, records_for(life_s)), own,
                        address, life_s, dns_cache_flush);
}

// RFC 6762, 6.7: the id and the questions are repeated, records live briefly, and flush no cache.
bytes lan_one_shot_answer(const lan_instance& own, std::uint32_t address, byte_view query) {
    constexpr std::uint32_t life_s = 10;
    byte_reader in(query);
    const std::uint32_t id = read_big(in, 2);
    (void)read_big(in, 2);
    const std::uint32_t questions = read_big(in, 2);
    (void)in.raw(6);
    const std::size_t first = in.position();
    lan_packet unused;
    for (std::uint32_t i = 0; i < questions; ++i) read_question(in, query, unused);
    byte_writer out =
        begin_packet(dns_response | dns_authoritative, questions, records_for(life_s), id);
    out.raw(query.subspan(first, in.position() - first));
    return with_records(std::move(out), own, address, life_s, 0);
}

} // namespace weft
