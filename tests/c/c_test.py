#!/usr/bin/env python3
"""The C interface, from programs in C99. tests/c/abi has its symbols and numbers: lines are only ever added there.

usage: tests/c/c_test.py PATH_TO_WEFT PATH_TO_LIBRARY 'COMPILER [OPTION...]' [unittest arguments]"""
import pathlib
import re
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests/node"))
from program import PATIENCE_S, WEFT, Case, clean_environment, main

LIBRARY = pathlib.Path(sys.argv.pop(1)).resolve()
COMPILER = sys.argv.pop(1).split()
ABI = (ROOT / "tests/c/abi").read_text().splitlines()


class Interface(Case):
    @classmethod
    def setUpClass(cls):
        cls.programs = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        released = ROOT / "tests/install/released/0.6.0"
        for name, source, headers in [("cases", ROOT / "tests/c/cases.c", ROOT / "include"),
                                      ("editing", ROOT / "tests/c/editing.c", ROOT / "include"),
                                      ("two_replicas", ROOT / "examples/c/two_replicas.c", ROOT / "include"),
                                      ("outline", released / "outline.c", released)]:
            subprocess.run([*COMPILER, "-x", "c", "-std=c99", "-pedantic", "-Wall", "-Wextra", "-Werror", "-pthread",
                            "-D_POSIX_C_SOURCE=200809L", f"-I{headers}", source, "-x", "none", LIBRARY,
                            f"-Wl,-rpath,{LIBRARY.parent}", "-o", cls.programs / name], check=True)

    def output(self, program, *words):
        done = subprocess.run([self.programs / program, *words], cwd=self.place, capture_output=True, text=True,
                              timeout=5 * PATIENCE_S, env=clean_environment(WEFT=str(WEFT)))
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def test_the_example_does_what_the_readme_does(self):
        self.assertEqual(self.output("two_replicas"), "berlin counts 7, first tag red\n")

    def test_trees_undo_and_cursors(self):
        self.assertEqual(self.output("editing"), "done\n")

    def test_a_program_with_the_header_of_0_6_0_runs(self):
        self.assertEqual(self.output("outline").splitlines(), [
            "note:plan", "  note:milk", "undone: Detach", "2 notes, revision 1, the longest is Whole milk"])

    def test_symbols_and_numbers_are_pinned(self):
        header = (ROOT / "include/weft/weft.h").read_text()
        symbols = subprocess.check_output(["nm", "--dynamic", "--defined-only", LIBRARY], text=True)
        exported = re.findall(r" [^A] (\w+)", symbols)
        self.assertCountEqual(exported + re.findall(r"WEFT_\w+ = \d+", header), ABI)
        self.assertCountEqual(exported, re.findall(r"^(?:weft_code|const \w+\*) (weft_\w+)\(", header, re.M))
        for number, name in enumerate(self.output("cases").split()):
            self.assertIn(f"WEFT_{name.upper()} = {number}", ABI)
        self.assertIn("[libweft_c.so.1]", subprocess.check_output(["readelf", "--dynamic", LIBRARY], text=True))


for case in re.findall(r"^    CASE\((\w+)\)", (ROOT / "tests/c/cases.c").read_text(), re.M):
    setattr(Interface, f"test_{case}", lambda self, name=case: self.assertEqual(self.output("cases", name), ""))

if __name__ == "__main__":
    main()
