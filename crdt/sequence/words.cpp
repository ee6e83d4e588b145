#include "crdt/sequence/words.hpp"

#include "base/whole_characters.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::size_t word_bytes_max = 100;
constexpr char32_t zero_width_joiner = 0x200D;
constexpr char32_t embedded_value = 0xFFFC;

enum class character_class : std::uint8_t {
    separator,
    digit,
    letter,
    word,     // by itself
    modifier, // of the character in front
};

// 0 behind the end.
char32_t code_point_at(std::string_view text, std::size_t at) {
    return at < text.size() ? first_character(text.substr(at)).code : 0;
}

character_class class_of_character(char32_t code) {
    using enum character_class;
    auto in = [code](char32_t first, char32_t last) { return code >= first && code <= last; };
    if (in('0', '9') || in(0xFF10, 0xFF19)) return digit;
    if (code < 0xC0) return in('a', 'z') || in('A', 'Z') || code == '_' ? letter : separator;
    if (in(0x300, 0x36F) || in(0x200C, zero_width_joiner) || in(0x20D0, 0x20FF) ||
        in(0x3099, 0x309A) || in(0xFE00, 0xFE0F) || in(0x1F3FB, 0x1F3FF))
        return modifier;
    if (in(0x2000, 0x206F) || in(0x20A0, 0x20CF) || in(0x3000, 0x3003) || in(0xFF01, 0xFF20))
        return separator;
    if (code == embedded_value) return word;
    if (in(0x1F1E6, 0x1F1FF)) return letter; // two make a flag
    // Thai to Burmese, Khmer, symbols, Chinese and Japanese, and emoji.
    return in(0xE00, 0x109F) || in(0x1780, 0x17FF) || in(0x2100, 0x9FFF) || in(0xF900, 0xFAFF) ||
                   in(0xFF61, 0xFF9F) || code >= 0x1F000
               ? word
               : letter;
}

character_class class_at(std::string_view text, std::size_t at) {
    return class_of_character(code_point_at(text, at));
}

// With its modifiers.
std::size_t end_of_character(std::string_view text, std::size_t at) {
    for (bool goes_on = true; goes_on && at < text.size();) {
        const bool joins = code_point_at(text, at) == zero_width_joiner;
        at += character_bytes(text[at]);
        goes_on = joins || class_at(text, at) == character_class::modifier;
    }
    return std::min(at, text.size());
}

// `first` if no word of letters or digits begins there.
std::size_t end_of_word(std::string_view text, std::size_t first) {
    using enum character_class;
    character_class last = separator;
    std::size_t at = first;
    while (at < text.size()) {
        const char32_t code = code_point_at(text, at);
        const character_class now = class_of_character(code);
        const std::size_t next = end_of_character(text, at);
        if (now != digit && now != letter) {
            const std::u32string_view joiners = last == digit    ? U".,:/-"
                                                : last == letter ? U"'\u2019"
                                                                 : U"+-";
            if (joiners.find(code) == joiners.npos ||
                class_at(text, next) != (last == letter ? letter : digit))
                break;
        }
        last = now;
        at = next;
    }
    return at;
}

} // namespace

std::vector<std::string_view> text_tokens(std::string_view text) {
    std::vector<std::string_view> out;
    std::size_t long_end = 0; // of a run that is too long for a word
    for (std::size_t at = 0; at < text.size(); at += out.back().size()) {
        std::size_t end = at < long_end ? at : end_of_word(text, at);
        if (end - at > word_bytes_max) long_end = end;
        if (end == at || at < long_end) end = end_of_character(text, at);
        out.push_back(text.substr(at, end - at));
    }
    return out;
}

bool is_word_token(std::string_view token) {
    return class_at(token, 0) != character_class::separator || end_of_word(token, 0) > 0;
}

bool has_digit(std::string_view text) {
    for (std::size_t at = 0; at < text.size(); at += character_bytes(text[at])) {
        const char32_t code = code_point_at(text, at);
        auto counts_from = [code](char32_t zero) { return code >= zero && code <= zero + 9; };
        // Arabic, Persian, Thai and Lao. Each Indian script has its digits at the same place in its block.
        if (class_of_character(code) == character_class::digit || counts_from(0x660) ||
            counts_from(0x6F0) || counts_from(0xE50) || counts_from(0xED0) ||
            (code >= 0x900 && code < 0xE00 && counts_from((code & ~0x7FU) + 0x66)))
            return true;
    }
    return false;
}

bool is_unspaced(std::string_view text) {
    return class_at(text, 0) == character_class::word && end_of_character(text, 0) == text.size();
}

bool is_sentence_break(std::string_view token, std::string_view next) {
    if (token == "\n" || next == "\n" || next == "\r") return true;
    if (token == "." || token == "!" || token == "?") return next == " ";
    return token == "。" || token == "！" || token == "？";
}

} // namespace weft
