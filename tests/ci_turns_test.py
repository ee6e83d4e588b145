#!/usr/bin/env python3
"""What CI chooses."""
import unittest

from ci_turns import TURNS, choose

EVERYWHERE = ["include/weft/weft.hpp", "replica/runtime/driver.cpp", "base/frame.cpp", "json/value.cpp"]


class Turns(unittest.TestCase):
    def test_a_changed_path_calls_for_its_turn(self):
        for path, turn in [("debian/rules", "packages"), ("tests/fuzz/http.cpp", "fuzz"), ("base/frame.cpp", "arm64")]:
            self.assertEqual([choose([path], commits) for commits in range(3)], [turn] * 3)

    def test_every_turn_comes(self):
        for changed in ([], ["debian/rules"], ["replica/links/acks.cpp"], EVERYWHERE):
            chosen = [choose(changed, commits) for commits in range(100, 128)]
            self.assertEqual(set(chosen), {name for name, _ in TURNS})


unittest.main()
