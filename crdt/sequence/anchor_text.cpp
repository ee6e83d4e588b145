// The text form of an anchor.
#include "crdt/sequence/sequence_target.hpp"

#include <charconv>

namespace weft {
namespace {

constexpr std::string_view behind_lead = "after-";
constexpr std::string_view in_front_lead = "before-";

} // namespace

std::string to_string(const text_anchor& anchor) {
    if (anchor.item == no_item) return anchor.behind ? "end" : "start";
    return std::string(anchor.behind ? behind_lead : in_front_lead) +
           std::to_string(static_cast<std::uint64_t>(anchor.item.author)) + "-" +
           std::to_string(anchor.item.clock);
}

result<text_anchor> parse_anchor(std::string_view text) {
    if (text == "start" || text == "end") return text_anchor{no_item, text == "end"};
    text_anchor out{{}, text.starts_with(behind_lead)};
    auto number_behind = [&](std::size_t dash) {
        std::uint64_t number = 0;
        if (dash != std::string_view::npos)
            std::from_chars(text.data() + dash + 1, text.data() + text.size(), number);
        return number;
    };
    const std::uint64_t author = number_behind(text.find('-'));
    out.item = {author_id{author}, number_behind(text.rfind('-'))};
    if (author <= author_id_max && out.item.clock < UINT32_MAX && to_string(out) == text)
        return out;
    return fail(
        errc::invalid_argument,
        "that is no anchor: give the text as weft has returned it, or \"start\" or \"end\"");
}

} // namespace weft
