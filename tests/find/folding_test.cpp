#include "base/random.hpp"
#include "find/folding.hpp"

#include <boost/test/unit_test.hpp>

#include <array>

namespace weft {

BOOST_AUTO_TEST_SUITE(folding)

namespace {

bool finds(std::string_view typed, std::string_view text) {
    std::string searchable;
    append_searchable(searchable, text);
    return search_words(typed).are_in(searchable);
}

} // namespace

BOOST_AUTO_TEST_CASE(case_accents_and_other_forms_of_a_letter_go) {
    for (const auto& [text, folded] : std::to_array<std::pair<const char*, const char*>>({
             {"@AZ[`az{ Alter HOF @AZ[", "@az[`az{ alter hof @az["},
             {"Ölmühle, Straße", "olmuhle, strasse"},
             {"Cafe\u0301 CAFÉ", "cafe cafe"},
             {"Łódź Ærø İstanbul ırmak Đà Nẵng", "lodz aero istanbul irmak da nang"},
             {"ΟΔΌΣ οδός Ёлка", "οδοσ οδοσ елка"},
             {"ﬁ Ａ 𝐁 ½", "fi a b 1\u20442"},
             {"Zu\u00ADcker", "zucker"},
             {"\u05E9\u05C1\u05B8", "\u05E9"},
             {"कुल", "कुल"},
             {"A\xFF\xC3", "a\xFF\xC3"},
         }))
        BOOST_TEST(fold_text(text) == folded);
}

BOOST_AUTO_TEST_CASE(apostrophes_and_symbols_hide_no_word) {
    BOOST_TEST(
        (finds("xian", "Xi’an") && finds("ndjamena", "N'Djamena") && finds("xi`an", "Xian")));
    BOOST_TEST(
        (finds("oneill neill", "O´Neill") && !finds("ian", "Xi’an") && !finds("xia", "Xi an")));
    BOOST_TEST((finds("123", "Заказ №123") && finds("no123", "№123") && finds("№123", "No. 123")));
    BOOST_TEST((finds("pro", "Pump™Pro") && finds("pumptm", "Pump™Pro") && !finds("23", "№123")));
    BOOST_TEST(fold_text("Xi’an №5") == "xi’an no5");
    BOOST_TEST(fold_for_order("L’Aquila ‘a") == "l'aquila 'a");
}

BOOST_AUTO_TEST_CASE(canonically_equivalent_texts_are_found_and_ordered_alike) {
    for (const auto& [one, other] : std::to_array<std::pair<const char*, const char*>>(
             {{"\u0E01\u0E48\u0E38\u0E21", "\u0E01\u0E38\u0E48\u0E21"},
              {"\u0915\u094D\u093C\u0924", "\u0958\u094D\u0924"},
              {"\u0F40\u0F74\u0F73", "\u0F40\u0F71\u0F72\u0F74"}})) {
        BOOST_TEST((finds(one, other) && finds(other, one)));
        BOOST_TEST(fold_for_order(one) == fold_for_order(other));
        BOOST_TEST(fold_text(one) != fold_text(other));
    }
}

BOOST_AUTO_TEST_CASE(a_search_finds_what_fold_text_finds_and_pieces_compare_as_the_whole) {
    constexpr std::array pieces{"a", "B",      "'",      "’",      "№",      "1",
                                " ", "\u0E01", "\u0E48", "\u0E38", "\u0301", "\xE2"};
    random_generator dice(1);
    auto text = [&](std::uint64_t pieces_max) {
        std::string out;
        for (std::uint64_t left = dice.below(pieces_max); left > 0; --left)
            out += pieces.at(dice.below(pieces.size()));
        return out;
    };
    for (int left = 20'000; left > 0; --left) {
        const std::string typed = text(4);
        const std::string start = text(8);
        const std::string one = start + text(4);
        const std::string other = start + text(4);
        BOOST_REQUIRE(finds(typed, one) || !search_words(typed).are_in(fold_text(one)));
        BOOST_REQUIRE((compare_for_order(one, other) <=> 0) ==
                      (fold_for_order(one) <=> fold_for_order(other)));
    }
}

BOOST_AUTO_TEST_CASE(each_typed_word_begins_a_word) {
    BOOST_TEST((finds("cafe", "Das Café") && finds("CAF da", "Das Café") && finds(" ,", "")));
    BOOST_TEST((!finds("afe", "Café") && !finds("cafe bar", "Café") && !finds("hle", "Mühle")));
    BOOST_TEST((finds("hof", "Bahnhof (Hof)") && finds("l'eau", "L’Eau") && finds("12", "A-123")));
    BOOST_TEST(
        (finds("京", "東京都") && finds("tower", "東京Tower") && finds("タワー", "Tokyoﾀﾜｰ")));
    BOOST_TEST((finds("เทพ", "กรุงเทพ") && finds("서우", "서울") && !finds("울", "서울")));
    BOOST_TEST(
        (finds("カード", "カード") && !finds("カート", "カード") && finds("bar", "foo\u200Bbar")));
    BOOST_TEST((finds("o'zbek", "O\u02BBzbek") &&
                finds("\u0639\u0644\u06CC", "\u0639\u0640\u0644\u064A")));
    for (std::size_t before = 0; before < 20; ++before) {
        const std::string text =
            std::string(before, 'b') + "bab ab" + std::string(19 - before, 'c');
        BOOST_TEST(
            (finds("a", text.c_str()) && finds("ab", text.c_str()) && !finds("bc", text.c_str())));
    }
    BOOST_TEST((finds("🔥", "hot🔥") && !finds("🔥", "cold") && !finds("ква", "Москва")));
}

BOOST_AUTO_TEST_CASE(texts_fold_piece_by_piece_and_compare_as_their_folded_forms) {
    constexpr std::array pieces{"a",  "A",      "ä",       "ss", "ß",   "\u0301",
                                "한", "\uFDFA", "aaaaaaa", "𝐀",  "\xFF"};
    random_generator dice(1);
    auto text = [&] {
        std::pair<std::string, std::string> out;
        for (std::uint64_t left = dice.below(8); left > 0; --left) {
            const char* piece = pieces.at(dice.below(pieces.size()));
            out = {out.first + piece, out.second + fold_text(piece)};
        }
        return out;
    };
    for (int left = 5'000; left > 0; --left) {
        const auto [a, folded_a] = text();
        const auto [b, folded_b] = text();
        BOOST_REQUIRE_EQUAL(fold_text(a), folded_a);
        BOOST_REQUIRE((compare_folded(a + a, folded_a + b) <=> 0) == (folded_a <=> folded_b));
    }
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft
