#!/usr/bin/env python3
"""Nodes whose programs were built for different processors work in one cluster, and open each other's files.

usage: tests/node/two_processors.py PATH_TO_WEFT PATH_TO_OTHER_WEFT"""
import pathlib
import sys

from all_types import read, write_all_types, write_conflicts, write_format_level_4
from program import WEFT, Case, Node, main

OTHER = pathlib.Path(sys.argv.pop(1)).resolve()
AREAS = ("", "site:1")


class TwoProcessors(Case):
    def test_both_write_all_types_and_read_the_same(self):
        self.write_and_swap(WEFT, OTHER)

    def test_with_the_roles_swapped(self):
        self.write_and_swap(OTHER, WEFT)

    def write_and_swap(self, first, second):
        a = Node(self, "a", program=first)
        b = Node(self, "b", "--peer", a.url, program=second)
        write_all_types(a, b, self.converged)
        for area in AREAS:
            write_format_level_4(a, b, self.converged, area)
        b.do("snapshot")
        write_conflicts(a, b, self.converged)
        b.do("set", "long", "--file", "-", stdin="äöü".join(map(str, range(20_000))).encode())  # checksums in lanes
        self.converged(a, b)
        expected = [read(a, area) for area in AREAS]
        digest = a.status()["digest"]
        self.assertEqual([read(b, area) for area in AREAS], expected)
        self.assertEqual(a.stop(), 0)
        self.assertEqual(b.stop(), 0)
        for name, program in (("a", second), ("b", first)):
            alone = Node(self, name, program=program)
            self.assertEqual([read(alone, area) for area in AREAS], expected)
            self.assertEqual(alone.status()["digest"], digest)
            self.assertEqual(alone.stop(), 0)


if __name__ == "__main__":
    main()
