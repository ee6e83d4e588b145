#pragma once
#include "replica/api/attachments.hpp"
#include "tests/sim/story.hpp"

#include <optional>

// Attachments in stories.
namespace weft::sim {

inline bytes noise_of(std::size_t size, std::uint64_t seed) {
    random_generator random(seed);
    bytes out(size + 3);
    for (std::size_t at = 0; at < size; at += 4)
        store_u32(&out[at], static_cast<std::uint32_t>(random.next()));
    out.resize(size);
    return out;
}

template <class Outcome, class Start>
result<Outcome> outcome_in(simulation& s, Start begin) {
    auto out = std::make_shared<std::optional<result<Outcome>>>();
    begin([out](result<Outcome> how) { *out = std::move(how); });
    BOOST_REQUIRE(s.run_until([&] { return out->has_value(); }, 1'000'000));
    return std::move(**out);
}

inline result<attached> try_attach(simulation& s, host& at, std::string_view area,
                                   const attachment_place& where, byte_view data,
                                   const upload_options& how = {}) {
    auto upload = attachment_upload::begin(at->area(area), where, how);
    if (!upload) return fail(upload.error());
    auto stored = outcome_in<void>(s, [&](const auto& done) { upload->append(data, done); });
    if (!stored) return fail(stored.error());
    return outcome_in<attached>(s, [&](const auto& done) { upload->finish(done); });
}

inline attachment attach_in(simulation& s, host& at, std::string_view area,
                            const attachment_place& where, byte_view data) {
    auto made = try_attach(s, at, area, where, data);
    BOOST_REQUIRE_MESSAGE(made, to_string(made ? error{} : made.error()));
    return made->what;
}

inline result<bytes> read_in(simulation& s, host& at, std::string_view area, const attachment& what,
                             std::int64_t timeout_ms = 0) {
    auto reader = attachment_reader::open(at->area(area), what);
    if (!reader) return fail(reader.error());
    for (bytes out;;) {
        auto part = outcome_in<bytes>(s, [&](const auto& done) { reader->next(timeout_ms, done); });
        if (!part) return part;
        if (part->empty()) return out;
        out.insert(out.end(), part->begin(), part->end());
    }
}

// All fields are empty while the area does not list it.
inline attachment_status status_at(host& at, std::string_view area, const attachment& what) {
    return find_attachment(at->area(area), what.sha256).value_or(attachment_status{});
}

inline std::vector<std::string> part_files_of(host& at) {
    std::vector<std::string> out = at.directory().names();
    std::erase_if(out, [](const std::string& name) { return !name.starts_with("attachments/"); });
    return out;
}

template <class Outcome>
bool fails_with(const result<Outcome>& outcome, errc code, std::string_view words = "") {
    bool fits = !outcome && outcome.error().code == code &&
                outcome.error().detail.find(words) != std::string::npos;
    if (!fits)
        BOOST_TEST_MESSAGE((outcome ? std::string("it succeeded") : to_string(outcome.error())));
    return fits;
}

} // namespace weft::sim
