#include "find/folding.hpp"

#include "base/check.hpp"
#include "base/one_line.hpp"

#include <utf8proc.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdint>
#include <cstring>
#include <functional>
#include <mutex>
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
        std::array<utf8proc_uint8_t, 4> encoded{};
        out.append(encoded.begin(), encoded.begin() + utf8proc_encode_char(part, encoded.data()));
    }
    return out;
}

// A folded character that is no longer than the character itself, so that it can take its place.
struct short_fold {
    std::array<char, 3> text{};
    std::uint8_t size = UINT8_MAX; // if it is longer
};

// The Basic Multilingual Plane in pages, each made at its first use. Asking utf8proc for each character would
// take most of a search's time.
const short_fold& short_fold_of(char32_t code) {
    constexpr char32_t page_size = 256;
    struct page {
        std::atomic<const short_fold*> entries;
        std::once_flag made;
    };
    static std::array<page, 256> pages;
    page& its = pages[code / page_size];
    if (its.entries.load(std::memory_order_acquire) == nullptr) [[unlikely]] {
        std::call_once(its.made, [&its, first = code / page_size * page_size] {
            auto* entries = new short_fold[page_size]; // for the life of the process
            for (char32_t at = 0; at < page_size; ++at) {
                const std::string folded = fold_character(first + at);
                if (folded.size() > (first < 0x800 ? 2U : 3U)) continue;
                std::ranges::copy(folded, entries[at].text.begin());
                entries[at].size = static_cast<std::uint8_t>(folded.size());
            }
            its.entries.store(entries, std::memory_order_release);
        });
    }
    return its.entries.load(std::memory_order_acquire)[code % page_size];
}

// Copies the ASCII with which `text` begins in lower case, and gives its size. `to` has room for `text`.
std::size_t fold_ascii(std::string_view text, char* to) {
    constexpr std::uint64_t each = 0x0101'0101'0101'0101;
    std::size_t at = 0;
    for (std::uint64_t eight = 0; at + sizeof eight <= text.size(); at += sizeof eight) {
        std::memcpy(&eight, &text[at], sizeof eight);
        if ((eight & (each * 0x80)) != 0) break;
        // The top bit of a byte is set in the first sum from 'A' on, and in the second behind 'Z'.
        const std::uint64_t capitals =
            (eight + (each * (0x80 - 'A'))) & ~(eight + (each * (0x7F - 'Z')));
        eight |= (capitals & (each * 0x80)) >> 2U;
        std::memcpy(to + at, &eight, sizeof eight);
    }
    for (; at < text.size() && static_cast<unsigned char>(text[at]) < 0x80; ++at)
        to[at] =
            text[at] >= 'A' && text[at] <= 'Z' ? static_cast<char>(text[at] - 'A' + 'a') : text[at];
    return at;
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

bool is_continuation_byte(char one) { return (static_cast<unsigned char>(one) & 0xC0U) == 0x80; }

bool begins_word(std::string_view text, std::size_t at) {
    if (at == 0) return true;
    std::size_t before = at - 1;
    while (before > 0 && at - before < 4 && is_continuation_byte(text[before])) --before;
    return role_of_first(text.substr(before)) != word_role::letter ||
           role_of_first(text.substr(at)) == word_role::unspaced;
}

// Folding has taken the voicing marks off the kana, so a match must not end before one.
bool ends_before_voicing(std::string_view rest) {
    return rest.starts_with("\u3099") || rest.starts_with("\u309A");
}

} // namespace

// `to` always has room for the rest of the text, and for one more short_fold.
void append_folded(std::string& to, std::string_view text) {
    std::size_t end = to.size();
    to.resize(end + text.size() + sizeof(short_fold));
    while (!text.empty()) {
        if (static_cast<unsigned char>(text[0]) < 0x80) {
            const std::size_t size = fold_ascii(text, &to[end]);
            end += size;
            text.remove_prefix(size);
            continue;
        }
        const auto [code, size] = first_character(text);
        if (size == 0) {
            to[end++] = text[0];
        } else if (const short_fold known = size < 4 ? short_fold_of(code) : short_fold();
                   known.size <= size) {
            std::memcpy(&to[end], known.text.data(), known.text.size());
            end += known.size;
        } else {
            const std::string folded = fold_character(code);
            to.resize(to.size() + folded.size());
            end += folded.copy(&to[end], folded.size());
        }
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
    struct side {
        std::string_view left;
        std::string folded = {};

        void fold_more() {
            while (folded.empty() && !left.empty()) {
                std::size_t size = std::min<std::size_t>(8, left.size());
                while (size < left.size() && is_continuation_byte(left[size])) ++size;
                append_folded(folded, left.substr(0, size));
                left.remove_prefix(size);
            }
        }
    };
    if (a == b) return 0;
    for (side one{a}, other{b};;) {
        one.fold_more();
        other.fold_more();
        const std::size_t size = std::min(one.folded.size(), other.folded.size());
        if (size == 0 || one.folded.compare(0, size, other.folded, 0, size) != 0)
            return one.folded.compare(other.folded);
        one.folded.erase(0, size);
        other.folded.erase(0, size);
    }
}

search_words::search_words(std::string_view typed) {
    const std::string folded = fold_text(typed);
    bool is_in_word = false;
    for (std::string_view left = folded; !left.empty();) {
        const std::string_view one =
            left.substr(0, std::max<std::size_t>(first_character(left).size, 1));
        left.remove_prefix(one.size());
        const bool goes_on = std::exchange(is_in_word, role_of_first(one) != word_role::divider);
        if (is_in_word) (goes_on ? words_.back() : words_.emplace_back()) += one;
    }
    // The longest word rules out most texts.
    std::ranges::sort(words_, std::greater<>(), &std::string::size);
}

bool search_words::are_in(std::string_view folded) const {
    return std::ranges::all_of(words_, [folded](const std::string& word) {
        std::size_t at = folded.find(word);
        while (at != std::string_view::npos &&
               (!begins_word(folded, at) || ends_before_voicing(folded.substr(at + word.size()))))
            at = folded.find(word, at + 1);
        return at != std::string_view::npos;
    });
}

} // namespace weft
