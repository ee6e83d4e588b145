#!/usr/bin/env python3
"""The checks of this folder can fail."""
import unittest

from differences import problems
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

    def test_a_break_is_allowed_by_a_line_that_names_the_gain(self):
        line = "abcdef1 | transcript: files, 5d41402a | broken: users can import Windows-1252\n"
        self.assertEqual(problems("abcdef1", ["transcript: files, 5d41402a"], ["transcript: "], line), [])
        self.assertIn("remove", problems("abcdef1", [], ["transcript: "], line)[0])

    def test_a_line_needs_its_reason(self):
        for reason in ("", "corrected:", "broken:", "broken: nicer", "changed: it is nicer now"):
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


unittest.main()
