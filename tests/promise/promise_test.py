#!/usr/bin/env python3
"""The checks of this folder can fail."""
import pathlib
import tempfile
import unittest

from differences import problems
from released_tests import failed_cases, has_changed
from transcript import differing_sections


class List(unittest.TestCase):
    LINE = "abcdef1 | a.py::one | corrected: it gave 3 for 1 + 1\n"

    def test_a_line_allows_only_its_own_difference_from_its_own_release(self):
        self.assertEqual(problems("abcdef123", ["a.py::one"], ["a.py"], self.LINE), [])
        self.assertEqual(problems("abcdef1", ["a.py::one", "a.py::two"], ["a.py"], self.LINE),
                         ["not in differences.txt: abcdef1 | a.py::two |"])
        self.assertEqual(len(problems("1234567", ["a.py::one"], ["a.py"], self.LINE)), 1)

    def test_a_line_without_a_difference_fails_the_check_that_has_looked(self):
        self.assertIn("remove", problems("abcdef1", [], ["a.py"], self.LINE)[0])
        self.assertEqual(problems("abcdef1", [], ["b.py"], self.LINE), [])

    def test_a_line_needs_its_reason(self):
        for reason in ("", "corrected:", "changed: it is nicer now"):
            self.assertRaises(ValueError, problems, "abcdef1", [], [], f"abcdef1 | a.py::one | {reason}")


class Transcript(unittest.TestCase):
    def test_a_line_does_not_cover_a_second_change_of_its_section(self):
        recorded = "## reads\nget: not_found\n## writes\nset: 0\n"
        self.assertEqual(differing_sections(recorded, recorded), {})
        first, = differing_sections(recorded, recorded.replace("not_found", "not_held"))
        second, = differing_sections(recorded, recorded.replace("not_found", "outdated"))
        self.assertRegex(first, "^transcript: reads, ")
        self.assertNotEqual(first, second)

    def test_a_missing_section_differs(self):
        self.assertEqual(len(differing_sections("## reads\nget: 1\n", "## writes\nset: 0\n")), 2)


class ReleasedTests(unittest.TestCase):
    def test_a_file_runs_if_it_or_its_support_has_changed(self):
        tree = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (tree / "tests/node").mkdir(parents=True)
        for name, code in {"a_test": "from b_test import x\nopen('docs/tour.md')", "b_test": "import program",
                           "program": "run('tests/yjs/start.js')", "c_test": ""}.items():
            (tree / f"tests/node/{name}.py").write_text(code)
        for path, runs in {"tests/node/a_test.py": True, "tests/node/b_test.py": True, "tests/node/program.py": True,
                           "docs/tour.md": True, "tests/yjs/required.js": True, "tests/node/c_test.py": False,
                           "docs/why.md": False}.items():
            self.assertEqual(has_changed(tree, "tests/node/a_test.py", [path]), runs, path)

    def test_failed_cases_are_named_and_a_crash_is_no_pass(self):
        summary = "3 passed, 1 failed, 0 skipped\n"
        for status, output, names in [(0, "3 passed, 0 failed, 0 skipped\n", []),
                                      (1, "FAIL: test_a (__main__.A.test_a) [x]\n" + summary, ["A.test_a [x]"]),
                                      (1, "ERROR: setUpClass (m.A)\n" + summary, ["setUpClass (m.A)"]),
                                      (1, summary + "FAILED f.py::test_b[x y] - assert 1\n", ["test_b[x y]"]),
                                      (-11, summary + "ERROR f.py::test_b\n", ["test_b", "(the whole file)"]),
                                      (1, summary, ["(the whole file)"]), (0, "", ["(the whole file)"])]:
            self.assertEqual(failed_cases("f.py", status, output), {f"f.py::{name}" for name in names})


unittest.main()
