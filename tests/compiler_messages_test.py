#!/usr/bin/env python3
"""What the compiler says to programs with typical mistakes: it names the remedy, and not only weft's insides.

usage: tests/compiler_messages_test.py COMPILER..."""
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parent.parent
PROGRAM = """
struct plain { std::string name; };
struct pointing { const char* name; };
template <> struct weft::fields<pointing> {
    static constexpr auto list = std::tuple(weft::field("name", &pointing::name));
};
struct place { double lat, lon; };
template <> struct weft::fields<place> {
    static constexpr auto list = std::tuple(field("lat", &place::lat), field("lon", &place::lon).formerly("lat"));
};
struct job { int n; };
template <> struct weft::fields<job> { static constexpr auto list = std::tuple(field("n", &job::n)); };
void use(weft::replica& r, weft::frozen_state& now) { %s }
"""


class Mistakes(unittest.TestCase):
    compiler: list[str] = []

    @classmethod
    def setUpClass(cls):
        """Precompiles weft.hpp, which takes most of each compilation. Both compilers find it by -include."""
        place = tempfile.TemporaryDirectory()
        cls.addClassCleanup(place.cleanup)
        header = pathlib.Path(place.name, "all.hpp")
        header.write_text("#include <weft/weft.hpp>\n")
        options = [word for word in cls.compiler if "ccache" not in word]
        options += ["-std=c++23", f"-I{ROOT}/include", f"-I{ROOT}"]
        subprocess.run([*options, "-x", "c++-header", header, "-o", f"{header}.gch"], check=True, timeout=300)
        cls.options = [*options, "-include", header]

    def said(self, mistake):
        command = [*self.options, "-fsyntax-only", "-x", "c++", "-"]
        outcome = subprocess.run(command, input=PROGRAM % mistake, capture_output=True, text=True, timeout=300)
        return outcome.returncode == 0, outcome.stderr

    def test_without_a_mistake_it_compiles(self):
        self.assertEqual(self.said('(void)r.lww_register<std::string>("x").get(); (void)now.size();'), (True, ""))

    def said_of_headers(self, *flags):
        command = [self.options[0], f"-I{ROOT}/include", f"-I{ROOT}", *flags, "-x", "c++", "-"]
        text = "".join(f"#include <weft/{name}.hpp>\n" for name in ("weft", "async")) + "int main() {}\n"
        return subprocess.run(command, input=text, capture_output=True, text=True, timeout=300).stderr

    def test_a_program_needs_no_exceptions_and_is_told_of_an_old_standard_or_of_debug_containers(self):
        self.assertEqual(self.said_of_headers("-std=c++20", "-fsyntax-only", "-fno-exceptions"), "")
        errors = set(re.findall("error: (.*)", self.said_of_headers("-std=c++17", "-fsyntax-only")))
        self.assertEqual(len(errors), 1)
        self.assertIn("weft needs C++20", errors.pop())
        self.assertIn("program_has_glibcxx_debug_but_weft_was_built_without_it",
                      self.said_of_headers("-std=c++20", "-D_GLIBCXX_DEBUG", "-Wl,--gc-sections", "-o", "/dev/null"))

    def test_a_type_that_weft_cannot_keep(self):
        for mistake in ('r.lww_register<plain>("x");', 'r.set<const char*>("x");', 'r.map("x").put(pointing{"a"});',
                        'for (auto one : now.objects()) (void)one.get<plain>();'):
            with self.subTest(mistake):
                compiles, words = self.said(mistake)
                self.assertFalse(compiles)
                self.assertIn("In the place of const char* and std::string_view say std::string",
                              words.replace('" "', ""))

    def test_an_update_that_takes_a_copy(self):
        def updates(*kinds):
            return "\n".join(f"(void){call}[]({kind} one) {{ (void)one.n; }});" for kind in kinds
                             for call in ('r.map("x").update<job>(', 'r.documents<job>("").update("x", '))

        self.assertEqual(self.said(updates("job&", "const job&", "auto&", "auto&&")), (True, ""))
        forwards = '(void)r.map("x").update<job>([](auto&& one) { [](job&) {}(std::forward<decltype(one)>(one)); });'
        self.assertEqual(self.said(forwards), (True, ""))
        compiles, words = self.said(updates("job", "auto"))
        self.assertTrue(compiles, words)
        self.assertEqual(len(set(re.findall(r":(\d+):\d+: warning: .*update writes nothing", words))), 4, words)

    def test_two_members_under_one_name(self):
        compiles, words = self.said('r.map("x").put(place{1, 2});')
        self.assertFalse(compiles)
        self.assertIn("have the same name, now or formerly", words)

    def test_several_texts_where_one_is_taken(self):
        takers = ['r.lww_register<std::string>("x").set(%s)', 'r.mv_register<std::string>("x").set(%s)',
                  'r.map("x").put("tags", %s)', 'r.map("x").get(%s)', 'r.map("x").remove_field(%s)',
                  'r.set<std::string>("x").contains(%s)', 'r.list<std::string>("x").replace(0, %s)',
                  'r.text("x").append(%s)', 'r.text("x").insert(0, %s)', 'r.text("x").assign(%s)', 'r.counter(%s)',
                  'r.lww_register<int>(%s)', 'r.map(%s)', 'r.remove(%s)', 'r.keys(%s)', 'r.subscribe_key(%s, nullptr)',
                  'r.subscribe_prefix(%s, nullptr)', 'now.objects(%s)']
        # The compiler says it once for each number of texts, so each mistake has another one.
        mistakes = [taker % ("{" + ", ".join(['"a"'] * count) + "}") for count, taker in enumerate(takers, 2)]
        compiles, words = self.said(" ".join(f"(void){mistake};" for mistake in mistakes))
        self.assertFalse(compiles)
        refusals = re.findall("error: static assertion failed.*: weft takes one text here", words.replace('" "', ""))
        self.assertEqual(len(refusals), len(takers))
        self.assertIn("For a part of a text write std::string(first, last)", words.replace('" "', ""))

    def test_a_new_kind_of_message_needs_a_verdict_for_devices(self):
        with tempfile.TemporaryDirectory() as place:
            header = pathlib.Path(place, "transport/message.hpp")
            header.parent.mkdir()
            text = (ROOT / "transport/message.hpp").read_text()
            before, after = text.split("using message =")
            header.write_text(before + "struct new_message {};\nusing message =" +
                              after.replace("std::variant<", "std::variant<new_message, ", 1))
            command = [self.options[0], "-std=c++23", f"-I{place}", f"-I{ROOT}", "-fsyntax-only",
                       ROOT / "replica/links/device_gate.cpp"]
            outcome = subprocess.run(command, capture_output=True, text=True, timeout=300, check=False)
        self.assertNotEqual(outcome.returncode, 0)
        for gate in ("inward_gate", "outward_gate"):
            self.assertRegex(outcome.stderr, rf"error: .*\n.*std::visit\({gate}")
        self.assertIn("new_message", outcome.stderr)

    def test_a_pointer_is_not_true(self):
        for mistake in ('r.map("x").put("n", &now);', 'r.map("x").put("n", L"wide");', 'r.map("x").put("n", plain{});'):
            with self.subTest(mistake):
                compiles, words = self.said(mistake)
                self.assertFalse(compiles)
                self.assertIn("weft keeps bool, numbers, std::string", words)

    def test_a_reference_to_a_replica_that_nobody_keeps(self):
        self.assertEqual(self.said('(void)(**weft::open_replica("x", {})).counter("n").increment();'), (True, ""))
        compiles, words = self.said('weft::replica& one = **weft::open_replica("x", {}); (void)one;')
        self.assertTrue(compiles)
        if "clang" in self.compiler[-1]:
            self.assertIn("'one' will be destroyed at the end of the full-expression", words)

    def test_a_struct_whose_fields_are_not_described(self):
        compiles, words = self.said('(void)r.map("x").put(plain{"a"});')
        self.assertFalse(compiles)
        self.assertIn("has_fields", words)


if __name__ == "__main__":
    Mistakes.compiler = sys.argv[1:]
    unittest.main(argv=sys.argv[:1])
