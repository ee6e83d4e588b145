#!/usr/bin/env python3
"""Plants each violation that tidy.py forbids and asks that it is found, where it is, and nothing else."""
import contextlib
import io
import pathlib
import tempfile
import unittest

import tidy

CLEAN = {
    "base/meson.build": "base_sources = files('bytes.cpp')\n",
    "base/bytes.hpp": "#pragma once\n#include <vector>\n",
    "base/bytes.cpp": '#include "base/bytes.hpp"\n',
    "clock/dot.hpp": '#pragma once\n#include "base/bytes.hpp"\nusing dots = std::vector<int>;\n',
    "crdt/meson.build": "crdt_sources = files('set.cpp')\n",
    "crdt/set.cpp": '#include "clock/dot.hpp"\n',
}


class TidyTest(unittest.TestCase):
    def check(self, planted, compiling=False):
        """The lines that tidy prints for a clean tree with these files planted in it."""
        with tempfile.TemporaryDirectory() as root:
            for path, text in {**CLEAN, **planted}.items():
                file = pathlib.Path(root, path)
                file.parent.mkdir(parents=True, exist_ok=True)
                file.write_text(text)
            out = io.StringIO()
            with contextlib.redirect_stdout(out):
                status = tidy.main([root] + ([] if compiling else ["--no-compile"]))
            lines = out.getvalue().splitlines()[:-1]
            self.assertEqual(status, 1 if lines else 0)
            return lines

    def finds(self, path, line, rule, planted, compiling=False):
        lines = self.check(planted, compiling)
        self.assertEqual(len(lines), 1, lines)
        self.assertTrue(lines[0].startswith(f"{path}:{line}: "), lines)
        self.assertIn(rule, lines[0])

    def set_with(self, text):
        return {"crdt/set.cpp": '#include "clock/dot.hpp"\n' + text}

    def test_a_clean_tree_is_clean(self):
        self.assertEqual(self.check({}, compiling=True), [])

    def test_a_lower_layer_may_not_include_a_higher(self):
        planted = {"base/bytes.cpp": '#include "base/bytes.hpp"\n#include "clock/dot.hpp"\n'}
        self.finds("base/bytes.cpp", 2, "base may not include clock/dot.hpp", planted)

    def test_only_named_files_outside_the_engine_reach_the_core(self):
        def tree(folder, name, text):
            return {f"{folder}/meson.build": f"files('{name}')\n", f"{folder}/{name}": text}

        for call in ("e.with_core(f);", "e.with_open_core(f);", "e.unlocked_core();", "driver_of(r);", "core& c;"):
            self.finds("health/watch.cpp", 1, "reaches the core", tree("health", "watch.cpp", call + "\n"))
        self.assertEqual(self.check(tree("recovery", "open_replica.cpp", "core& c;\n")), [])
        for folder, header, rule in [("health", "replica/runtime/driver.hpp", "the engine's own"),
                                     ("node", "replica/member/engine_port.hpp", "not for applications")]:
            planted = {header: "#pragma once\n", **tree(folder, "watch.cpp", f'#include "{header}"\n')}
            self.finds(f"{folder}/watch.cpp", 1, rule, planted)

    def test_the_library_respects_the_signals_locale_and_flags_of_its_program(self):
        for code, rule in [(" std::thread(work).join();", "start_thread"), (" std::jthread a([] {});", "start_thread"),
                           ("net::thread_pool aside{1};", "with_signals_blocked"), ("std::strtod(a, b);", "locale"),
                           ("std::snprintf(a, 1, b);", "locale")]:
            self.finds("crdt/set.cpp", 2, rule, self.set_with(code + "\n"))
        self.assertEqual(self.check(self.set_with("std::thread idle; c_locale plain; std::strtod(a, b);\n")), [])
        planted = {"include/weft/weft.hpp": '#include "base/bytes.hpp"\n', "base/bytes.hpp": "void f() { throw 1; }\n",
                   "tests/install/app.cpp": "#include <weft/weft.hpp>\n"}
        self.assertIn("base/bytes.hpp:1: throw: programs without exceptions include this header", self.check(planted))

    def test_only_tests_unpack_a_whole_state(self):
        def tree(folder, text):
            return {f"{folder}/meson.build": "files('walk.cpp')\n", f"{folder}/walk.cpp": text}

        for call in ("state.root();", "state->root();", "state.whole();"):
            self.finds("find/walk.cpp", 1, "unpacks the whole state", tree("find", call + "\n"))
            self.assertEqual(self.check(tree("tests", call + "\n")), [])
        self.assertEqual(self.check(tree("find", "state.root_of(key); is_root();\n")), [])

    def test_replica_sees_only_what_a_link_is(self):
        planted = {
            "transport/link.hpp": "#pragma once\n",
            "transport/tcp.hpp": "#pragma once\n",
            "replica/meson.build": "files('driver.cpp')\n",
            "replica/driver.cpp": '#include "transport/link.hpp"\n#include "transport/tcp.hpp"\n',
        }
        self.finds("replica/driver.cpp", 2, "may not include transport/tcp.hpp", planted)

    def test_a_part_of_the_core_includes_only_parts_before_it(self):
        parts = {
            "replica/meson.build": "files('core.cpp', 'clocks.cpp')\n",
            "replica/core.cpp": '#include "replica/parts.hpp"\n#include "replica/beats.hpp"\n',
            "replica/parts.hpp": '#include "replica/peers.hpp"\n'
                                 "struct all {\n    all(int seed);\n    weft::clocks clocks;\n    peers others;\n};\n",
            "replica/clocks.hpp": "#pragma once\n",
            "replica/clocks.cpp": '#include "replica/clocks.hpp"\n',
            "replica/peers.hpp": '#include "replica/clocks.hpp"\n',
            "replica/beats.hpp": '#include "replica/peers.hpp"\n',
        }
        self.assertEqual(self.check(parts), [])
        unknown = {"replica/parts.hpp": parts["replica/parts.hpp"].replace("peers others", "peer_table others")}
        self.finds("replica/parts.hpp", 1, "no part replica/peer_table.hpp", {**parts, **unknown})
        for name in ("peers", "beats", "parts"):
            planted = {"replica/clocks.cpp": f'#include "replica/clocks.hpp"\n#include "replica/{name}.hpp"\n'}
            self.finds("replica/clocks.cpp", 2, f"{name}.hpp reaches a part that stands behind", {**parts, **planted})

    def test_the_folders_of_the_engine_point_one_way(self):
        def tree(source, header):
            return {"replica/meson.build": f"files('{source}')\n", f"replica/{header}": "",
                    f"replica/{source}": f'#include "replica/{header}"\n'}

        self.assertEqual(self.check(tree("api/a.cpp", "links/b.hpp")), [])
        self.assertEqual(self.check(tree("areas/a.cpp", "api/replica.hpp")), [])
        for source, header in [("links/a.cpp", "api/replica.hpp"), ("a.cpp", "api/replica.hpp"),
                               ("areas/a.cpp", "api/handles.hpp"), ("links/a.cpp", "b.hpp")]:
            self.finds(f"replica/{source}", 1, "a higher folder", tree(source, header))
        self.finds("replica/new/a.cpp", 1, "its place", tree("new/a.cpp", "types/b.hpp"))

    def test_a_class_of_the_engine_has_few_members(self):
        def engine(name, count):
            members = "".join(f"    std::function<void(int)> m{n}_{{}};\n" for n in range(count - 1))
            text = (f"\nclass {name} {{\npublic:\n    int get() const {{ return 1; }}\n    void set(int to = 0);\n"
                    f"private:\n    struct inner {{ int a; int b; }};\n    "
                    "inner one_ WEFT_GUARDED_BY(mutex_) = make();\n"
                    f"{members}}};\n")
            return {"replica/meson.build": "files('large.cpp')\n", "replica/large.cpp": text}
        self.assertEqual(self.check(engine("large", 30)), [])
        self.finds("replica/large.cpp", 2, "large has 31 members", engine("large", 31))
        self.assertEqual(self.check(engine("replica_status", 31)), [])
        grouped = engine("large", 30)
        grouped["replica/large.cpp"] = grouped["replica/large.cpp"].replace(
            "inner one_ WEFT_GUARDED_BY(mutex_) = make();",
            "struct {\n        int a = 0;\n        struct { int b; int c; } more;\n    } one_;")
        self.finds("replica/large.cpp", 2, "large has 32 members", grouped)

    def test_an_include_is_a_path_in_the_repository(self):
        self.finds("crdt/set.cpp", 2, "not a path", self.set_with('#include "set.hpp"\n'))

    def test_foreign_headers_stay_in_their_files(self):
        for name in ("boost/asio.hpp", "capnp/message.h", "zlib.h", "xxhash.hpp", "unistd.h", "CLI/CLI.hpp"):
            planted = {"base/bytes.cpp": f'#include "base/bytes.hpp"\n#include <{name}>\n'}
            self.finds("base/bytes.cpp", 2, f"<{name}> is allowed only in", planted)

    def test_foreign_headers_are_not_in_headers(self):
        planted = {
            "transport/tcp.hpp": "#pragma once\n#include <boost/asio.hpp>\n",
            "tests/meson.build": "files('tcp_test.cpp')\n",
            "tests/tcp_test.cpp": '#include "transport/tcp.hpp"\n#include <boost/asio.hpp>\n',
        }
        self.finds("transport/tcp.hpp", 2, "only in transport/*.cpp", planted)

    def test_unknown_libraries_are_named(self):
        self.finds("crdt/set.cpp", 2, "not a library", self.set_with("#include <absl/strings>\n"))

    def test_nothing_bypasses_the_environment(self):
        for text in (
            "auto t = std::chrono::system_clock::now();",
            "std::random_device device;",
            "std::uniform_int_distribution<int> die;",
            "int n = rand();",
            "auto t = ::time (nullptr);",
            "std::this_thread::sleep_for(ms);",
            "std::shuffle(a, b, c);",
        ):
            self.finds("crdt/set.cpp", 2, "bypasses the environment", self.set_with(text + "\n"))

    def test_words_in_comments_and_strings_are_free(self):
        text = '// rand() is not used\nauto s = "steady_clock";\nint x = stamp.time(); int y = operand(1);\n'
        self.assertEqual(self.check(self.set_with(text)), [])

    def test_what_only_linux_has_stays_in_its_files(self):
        for text in ("int fd = open(path, O_PATH);", 'auto f = read("/proc/stat");', "return ::getrandom(to, 8, 0);"):
            self.finds("node/set.cpp", 2, "only Linux has", {
                "node/meson.build": "files('set.cpp')\n", "node/set.cpp": '#include "clock/dot.hpp"\n' + text + "\n"})

    def test_the_system_is_reached_only_through_its_folder(self):
        rules = {"#include <unistd.h>": "allowed only in base/system", "#include <windows.h>": "allowed only in",
                 "#ifdef _WIN32": "put what differs", 'auto* home = std::getenv("HOME");': "UTF-8",
                 "std::ifstream in(name);": "native_path", "bool is = std::filesystem::exists(name);": "native_path"}
        for text, rule in rules.items():
            for path in ("recovery/a.cpp", "c_api/a.cpp", "base/system/windows/a.cpp"):
                planted = {path: text + "\n", "units/library/a.cc": f'#include "{path}"\n'}
                if path.startswith("base/system/"):
                    self.assertEqual(self.check(planted), [])
                else:
                    self.finds(path, 1, rule, planted)
        self.assertEqual(self.check(self.set_with("std::ifstream in(\n    native_path(name));\n")), [])
        self.finds("crdt/set.cpp", 2, "for one system only", {
            "base/system/linux/calls.hpp": "", **self.set_with('#include "base/system/linux/calls.hpp"\n')})

    def test_names_say_something(self):
        planted = {"crdt/set_utils.hpp": "#pragma once\n", **self.set_with('#include "crdt/set_utils.hpp"\n')}
        self.finds("crdt/set_utils.hpp", 1, "'utils'", planted)

    def test_long_lines_and_files_are_found(self):
        self.finds("crdt/set.cpp", 2, "columns", self.set_with("// " + "a" * 120 + "\n"))
        self.finds("crdt/set.cpp", 702, "lines", self.set_with("\n" * 701))

    def test_marks_are_found(self):
        self.finds("crdt/set.cpp", 2, "open an issue", self.set_with("// TO" + "DO: later\n"))

    def test_dead_files_are_found(self):
        self.finds("crdt/map.cpp", 1, "no meson.build", {"crdt/map.cpp": ""})
        self.finds("crdt/map.hpp", 1, "nothing includes", {"crdt/map.hpp": ""})

    def test_a_source_is_in_one_unit(self):
        planted = {"crdt/map.cpp": "", "units/library/crdt.cc": '#include "crdt/map.cpp"\n'}
        self.assertEqual(self.check(planted), [])
        for text, rule in [('#include "crdt/map.cpp"\n', "in units/library/crdt.cc already"),
                           ('#include "crdt/gone.cpp"\n', "not a path")]:
            self.finds("units/library/more.cc", 1, rule, {**planted, "units/library/more.cc": text})

    def test_a_planted_bug_must_fit(self):
        table = "tests/sim/planted/bugs.py"
        self.finds(table, 1, "0 times", {table: 'BUGS = [("b", "crdt/set.cpp", "no such text", "")]\n'})

    def test_versions_must_agree(self):
        planted = {
            "include/weft/version.hpp": "#pragma once\n#define WEFT_VERSION_MAJOR 0\n"
                                        "#define WEFT_VERSION_MINOR 2\n#define WEFT_VERSION_PATCH 0\n",
            "tests/meson.build": "files('version_test.cpp')\n",
            "tests/version_test.cpp": '#include "include/weft/version.hpp"\n',
            "meson.build": "project('weft',\n  version: '0.2.0-dev')\n",
            "debian/changelog": "weft (0.1.9) UNRELEASED; urgency=medium\n",
        }
        self.finds("debian/changelog", 1, "its version is 0.1.9, that of include/weft/version.hpp 0.2.0", planted)

    def test_a_header_must_compile_by_itself(self):
        planted = {"clock/dot.hpp": "#pragma once\nstd::vector<int> dots();\n"}
        self.finds("clock/dot.hpp", 1, "does not compile by itself", planted, compiling=True)


if __name__ == "__main__":
    unittest.main()
