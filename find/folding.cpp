#include "find/folding.hpp"

#include "base/check.hpp"
#include "base/whole_characters.hpp"

#include <utf8proc.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <utility>

namespace weft {
namespace {

using code_range = std::pair<char32_t, char32_t>;

bool is_among(char32_t code, std::span<const code_range> all) {
    return std::ranges::any_of(
        all, [code](code_range one) { return code >= one.first && code <= one.second; });
}

utf8proc_category_t category_of(char32_t code) {
    return utf8proc_category(static_cast<utf8proc_int32_t>(code));
}

// The marks that all scripts share, and the points of Hebrew and Arabic. Other marks stay, because in Hindi,
// Thai or Japanese they make another word.
bool is_accent(char32_t code) {
    constexpr auto blocks = std::to_array<code_range>(
        {{0x0300, 0x06FF}, {0x1AB0, 0x1AFF}, {0x1DC0, 0x1DFF}, {0x20D0, 0x20FF}, {0xFE20, 0xFE2F}});
    constexpr char32_t tatweel = 0x0640; // it only stretches an Arabic word
    return code == tatweel || (is_among(code, blocks) && category_of(code) == UTF8PROC_CATEGORY_MN);
}

// Unicode does not take these letters apart, but people type them so. Empty for all others.
std::string_view plain_letters_of(char32_t code) {
    switch (code) {
        case U'æ': return "ae";
        case U'ð':
        case U'đ': return "d";
        case U'ħ': return "h";
        case U'ı': return "i";
        case U'ł': return "l";
        case U'ø': return "o";
        case U'œ': return "oe";
        case U'ŧ': return "t";
        case U'þ': return "th";
        case U'\u02BB': // apostrophes that count as letters, as in Uzbek and Ukrainian
        case U'\u02BC': return "'";
        case U'\u06A9': return "\u0643"; // the Persian forms of kaf and yeh
        case U'\u06CC': return "\u064A";
        default: return {};
    }
}

std::string fold_character(char32_t code) {
    if (code == U'\u200B') return " "; // a space without width, which utf8proc would drop
    // NOLINTNEXTLINE(clang-analyzer-optin.core.EnumCastOutOfRange): the options are flags
    constexpr auto how = static_cast<utf8proc_option_t>(UTF8PROC_DECOMPOSE | UTF8PROC_COMPAT |
                                                        UTF8PROC_CASEFOLD | UTF8PROC_IGNORE);
    std::array<utf8proc_int32_t, 32> parts{};
    int unused = 0;
    const auto count = utf8proc_decompose_char(static_cast<utf8proc_int32_t>(code), parts.data(),
                                               parts.size(), how, &unused);
    WEFT_CHECK(count >= 0 && count <= std::ssize(parts));
    std::string out;
    for (const utf8proc_int32_t part : std::span(parts).first(static_cast<std::size_t>(count))) {
        const std::string_view plain = plain_letters_of(static_cast<char32_t>(part));
        out += plain;
        if (!plain.empty() || is_accent(static_cast<char32_t>(part))) continue;
        append_utf8(out, static_cast<char32_t>(part));
    }
    return out;
}

// A folded character that is no longer than the character itself, so that it can take its place.
struct short_fold {
    std::array<char, 3> text{};
    std::uint8_t size = UINT8_MAX; // if it is longer
};

// For the first `Count` characters, made at the first use. Asking utf8proc for each character of a text would
// take most of a search's time.
template <char32_t Count>
const short_fold* short_folds() {
    static const short_fold* const all = [] {
        auto* out = new short_fold[Count]; // for the life of the process
        for (char32_t code = 0; code < Count; ++code) {
            const std::string folded = fold_character(code);
            if (folded.size() > (code < 0x800 ? 2U : 3U)) continue;
            std::ranges::copy(folded, out[code].text.begin());
            out[code].size = static_cast<std::uint8_t>(folded.size());
        }
        return out;
    }();
    return all;
}

// Texts are read eight bytes at a time.
constexpr std::uint64_t each_byte = 0x0101'0101'0101'0101;
constexpr std::uint64_t top_bits = each_byte * 0x80;

std::uint64_t eight_bytes_at(const char* at) {
    std::uint64_t out = 0;
    std::memcpy(&out, at, sizeof out);
    return out;
}

// The top bit of a byte is set in the first sum from 'A' on, and in the second behind 'Z'.
std::uint64_t lower_ascii(std::uint64_t eight) {
    const std::uint64_t capitals =
        (eight + (each_byte * (0x80 - 'A'))) & ~(eight + (each_byte * (0x7F - 'Z')));
    return eight | ((capitals & top_bits) >> 2U);
}

// Takes characters from `text` while they have a short_fold, and gives the end of what it has written.
char* fold_short(std::string_view& text, char* to) {
    const short_fold* const of_two_bytes = short_folds<0x800>();
    const char* at = text.data();
    const char* const end = at + text.size();
    auto bits = [&at](int which) { return static_cast<unsigned char>(at[which]) & 0x3FU; };
    while (at != end) {
        const auto lead = static_cast<unsigned char>(*at);
        if (lead < 0x80 && end - at >= 8 && (eight_bytes_at(at) & top_bits) == 0) {
            const std::uint64_t eight = lower_ascii(eight_bytes_at(at));
            std::memcpy(to, &eight, sizeof eight);
            at += 8;
            to += 8;
            continue;
        }
        const short_fold* known = of_two_bytes + lead;
        int size = 1;
        if (lead >= 0xC2 && lead < 0xE0 && end - at >= 2 && !begins_character(at[1])) {
            known = of_two_bytes + ((lead & 0x1FU) << 6U | bits(1));
            size = 2;
        } else if (lead >= 0xE0 && lead < 0xF0 && end - at >= 3 && !begins_character(at[1]) &&
                   !begins_character(at[2]) && (lead > 0xE0 || bits(1) >= 0x20)) {
            known = short_folds<0x10000>() + ((lead & 0x0FU) << 12U | bits(1) << 6U | bits(2));
            size = 3;
        } else if (lead >= 0x80) {
            break;
        }
        const std::uint8_t folded_size = known->size;
        if (folded_size > size) break;
        std::memcpy(to, known, sizeof *known);
        to += folded_size;
        at += size;
    }
    text = {at, end};
    return to;
}

// As text.find(word, at). That would stop at each equal first byte, which in Cyrillic is every other one.
// This compares two bytes of the word with eight places at once.
std::size_t find_word(std::string_view text, std::string_view word, std::size_t at) {
    const std::size_t last = word.size() - 1;
    const std::size_t early = last > 1 ? 1 : 0;
    auto differences = [&](std::size_t which) {
        return eight_bytes_at(text.data() + at + which) ^
               (each_byte * static_cast<unsigned char>(word[which]));
    };
    for (; at + last + 8 <= text.size(); at += 8) {
        const std::uint64_t both = differences(early) | differences(last);
        if (((both - each_byte) & ~both & top_bits) == 0) continue; // no byte is zero
        const std::size_t found = text.substr(0, at + last + 8).find(word, at);
        if (found != std::string_view::npos) return found;
    }
    return text.find(word, at);
}

enum class word_role : std::uint8_t {
    divider,
    letter,   // or a digit or mark
    unspaced, // a word may begin before and behind it
};

word_role role_of_first(std::string_view text) {
    // Thai, Lao, Tibetan and Myanmar; Khmer; Tai and Balinese; Chinese, Japanese and Yi; Javanese;
    // more Chinese.
    constexpr auto without_spaces = std::to_array<code_range>({{0x0E00, 0x109F},
                                                               {0x1780, 0x17FF},
                                                               {0x1950, 0x1B7F},
                                                               {0x2E80, 0xA4CF},
                                                               {0xA980, 0xA9FF},
                                                               {0xF900, 0xFAFF},
                                                               {0x20000, 0x3FFFF}});
    const auto [code, size] = first_character(text);
    if (size == 0) return word_role::letter;
    const utf8proc_category_t kind = category_of(code);
    if (kind == UTF8PROC_CATEGORY_SO) return word_role::unspaced; // such as emoji
    if (kind > UTF8PROC_CATEGORY_NO) return word_role::divider;
    return code >= without_spaces[0].first && is_among(code, without_spaces) ? word_role::unspaced
                                                                             : word_role::letter;
}

bool begins_word(std::string_view text, std::size_t at) {
    if (at == 0) return true;
    std::size_t before = at - 1;
    while (before > 0 && at - before < 4 && !begins_character(text[before])) --before;
    return role_of_first(text.substr(before)) != word_role::letter ||
           role_of_first(text.substr(at)) == word_role::unspaced;
}

// Folding has taken the voicing marks off the kana, so a match must not end before one.
bool ends_before_voicing(std::string_view rest) {
    return rest.starts_with("\u3099") || rest.starts_with("\u309A");
}

const utf8proc_property_t& property_of(char32_t code) {
    return *utf8proc_get_property(static_cast<utf8proc_int32_t>(code));
}

// Calls `visit` with the place, the code and the size of each character whose first byte `may_begin` it.
template <class Filter, class Visit>
void each_character(std::string_view text, Filter may_begin, Visit visit) {
    for (std::size_t at = 0; at < text.size(); ++at) {
        if (!may_begin(static_cast<unsigned char>(text[at]))) continue;
        if (const auto [code, size] = first_character(text.substr(at)); size > 0)
            visit(at, code, size);
    }
}

// Puts the marks behind each letter of a folded text into their canonical order (UAX 15). Folding has taken
// all letters apart, and has dropped the marks below U+0700.
void order_marks(std::span<char> folded) {
    const std::string_view text(folded.data(), folded.size());
    std::vector<std::pair<int, std::string>> run; // by combining class
    std::size_t begin = 0;
    std::size_t end = 0;
    auto end_run = [&] {
        if (run.size() > 1) {
            std::ranges::stable_sort(run, {}, &std::pair<int, std::string>::first);
            for (const auto& [order, mark] : run) begin += mark.copy(&folded[begin], mark.size());
        }
        run.clear();
    };
    each_character(
        text, [](unsigned char lead) { return lead >= 0xDC; },
        [&](std::size_t at, char32_t code, std::size_t size) {
            const int order = property_of(code).combining_class;
            if (order == 0) return;
            if (at != end) end_run();
            if (run.empty()) begin = at;
            run.emplace_back(order, text.substr(at, size));
            end = at + size;
        });
    end_run();
}

bool ends_with_mark(std::string_view text) {
    std::size_t last = text.size() - 1;
    while (last > 0 && !begins_character(text[last])) --last;
    const auto [code, size] = first_character(text.substr(last));
    return size > 0 && property_of(code).combining_class != 0;
}

// Makes fold_for_order of fold_text.
void finish_for_order(std::string& folded) {
    order_marks(folded);
    if (folded.find('\xE2') == std::string::npos) return;
    std::size_t end = 0;
    for (std::string_view left = folded; !left.empty();) {
        const bool is_curly = left.starts_with("\u2018") || left.starts_with("\u2019");
        folded[end++] = is_curly ? '\'' : left.front();
        left.remove_prefix(is_curly ? 3 : 1);
    }
    folded.resize(end);
}

// A sort of SQLite cannot be interrupted, so the texts are folded only up to their first difference.
int compare_in_pieces(std::string_view a, std::string_view b, bool is_for_order) {
    struct side {
        std::string_view left;
        std::string folded = {};

        void fold_more(bool finishes) {
            if (!folded.empty()) return;
            while (!left.empty() && (folded.empty() || (finishes && ends_with_mark(folded)))) {
                std::size_t size = std::min<std::size_t>(8, left.size());
                while (size < left.size() && !begins_character(left[size])) ++size;
                append_folded(folded, left.substr(0, size));
                left.remove_prefix(size);
            }
            if (finishes) finish_for_order(folded);
        }
    };
    if (a == b) return 0;
    for (side one{a}, other{b};;) {
        one.fold_more(is_for_order);
        other.fold_more(is_for_order);
        const std::size_t size = std::min(one.folded.size(), other.folded.size());
        if (size == 0 || one.folded.compare(0, size, other.folded, 0, size) != 0)
            return one.folded.compare(other.folded);
        one.folded.erase(0, size);
        other.folded.erase(0, size);
    }
}

// With the accents that people type for one.
bool is_apostrophe(char32_t code) {
    return std::u32string_view(U"'`\u00B4\u02BB\u02BC\u2018\u2019\uFF07\u1FEF\u1FFD").find(code) !=
           std::u32string_view::npos;
}

// Whether some byte may begin an apostrophe, a symbol or a mark that folding keeps. It has no branch, so that
// the compiler tests many bytes at once.
bool may_be_respelled(std::string_view text) {
    std::uint8_t found = 0;
    for (const char one : text) {
        const auto lead = static_cast<std::uint8_t>(one);
        for (const bool fits :
             {lead == '\'', lead == '`', lead == 0xC2, lead == 0xCA, lead >= 0xDC})
            found |= static_cast<std::uint8_t>(fits);
    }
    return found != 0;
}

// The other way to type a text, folded: without apostrophes, with symbols such as № and ™ as words of their
// own, and with ordered marks. Nothing if that is `folded`, the fold_text of it.
std::optional<std::string> respelled(std::string_view text, std::string_view folded) {
    if (!may_be_respelled(text)) return std::nullopt;
    std::string plain;
    std::size_t done = 0;
    each_character(
        text, [](unsigned char lead) { return lead == '\'' || lead == '`' || lead >= 0xC2; },
        [&](std::size_t at, char32_t code, std::size_t size) {
            const utf8proc_property_t& about = property_of(code);
            const bool is_symbol = about.category == UTF8PROC_CATEGORY_SO && about.decomp_type != 0;
            if (!is_symbol && !is_apostrophe(code)) return;
            plain += text.substr(done, at - done);
            if (is_symbol) plain.append(" ").append(text.substr(at, size)).append(" ");
            done = at + size;
        });
    std::string out = done == 0 ? std::string(folded) : fold_text(plain.append(text.substr(done)));
    order_marks(out);
    return out == folded ? std::nullopt : std::optional(std::move(out));
}

// The longest word comes first, because it rules out most texts.
std::vector<std::string> words_in(std::string_view folded) {
    std::vector<std::string> out;
    bool is_in_word = false;
    for (std::string_view left = folded; !left.empty();) {
        const std::string_view one =
            left.substr(0, std::max<std::size_t>(first_character(left).size, 1));
        left.remove_prefix(one.size());
        const bool goes_on = std::exchange(is_in_word, role_of_first(one) != word_role::divider);
        if (is_in_word) (goes_on ? out.back() : out.emplace_back()) += one;
    }
    std::ranges::sort(out, std::greater<>(), &std::string::size);
    return out;
}

} // namespace

// `to` always has room for the rest of the text, and for one more short_fold.
void append_folded(std::string& to, std::string_view text) {
    std::size_t end = to.size();
    to.resize(end + text.size() + sizeof(short_fold));
    for (;;) {
        end = static_cast<std::size_t>(fold_short(text, &to[end]) - to.data());
        if (text.empty()) break;
        const auto [code, size] = first_character(text);
        const std::string folded = size == 0 ? std::string(1, text[0]) : fold_character(code);
        to.resize(to.size() + folded.size());
        end += folded.copy(&to[end], folded.size());
        text.remove_prefix(std::max<std::size_t>(size, 1));
    }
    to.resize(end);
}

std::string fold_text(std::string_view text) {
    std::string out;
    append_folded(out, text);
    return out;
}

int compare_folded(std::string_view a, std::string_view b) {
    return compare_in_pieces(a, b, false);
}

std::string fold_for_order(std::string_view text) {
    std::string out = fold_text(text);
    finish_for_order(out);
    return out;
}

int compare_for_order(std::string_view a, std::string_view b) {
    return compare_in_pieces(a, b, true);
}

void append_searchable(std::string& to, std::string_view text) {
    const std::size_t begin = to.size();
    append_folded(to, text);
    const auto other = respelled(text, std::string_view(to).substr(begin));
    to += ' ';
    if (other) to.append(*other) += ' ';
}

search_words::search_words(std::string_view typed) {
    const std::string folded = fold_text(typed);
    words_ = words_in(folded);
    if (const auto other = respelled(typed, folded)) respelled_ = words_in(*other);
}

bool search_words::are_in(std::string_view folded) const {
    auto begins_some_word = [folded](const std::string& word) {
        std::size_t at = find_word(folded, word, 0);
        while (at != std::string_view::npos &&
               (!begins_word(folded, at) || ends_before_voicing(folded.substr(at + word.size()))))
            at = find_word(folded, word, at + 1);
        return at != std::string_view::npos;
    };
    return std::ranges::all_of(words_, begins_some_word) ||
           (!respelled_.empty() && std::ranges::all_of(respelled_, begins_some_word));
}

std::string composed(std::string_view text) {
    utf8proc_uint8_t* made = nullptr;
    const auto size =
        utf8proc_map(reinterpret_cast<const utf8proc_uint8_t*>(text.data()), std::ssize(text),
                     &made, static_cast<utf8proc_option_t>(UTF8PROC_STABLE | UTF8PROC_COMPOSE));
    const std::unique_ptr<void, decltype(&std::free)> owner(made, &std::free);
    return size < 0 ? std::string() : std::string(made, made + size);
}

} // namespace weft
