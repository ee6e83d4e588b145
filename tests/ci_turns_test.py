#!/usr/bin/env python3
"""What CI chooses."""
import unittest

from ci_turns import MINUTES_MAX, TURNS, choose

MINUTES = {name: minutes for name, minutes, _ in TURNS}
EVERYWHERE = ["include/weft/weft.hpp", "replica/runtime/driver.cpp", "base/frame.cpp", "json/value.cpp"]


class Turns(unittest.TestCase):
    def test_a_changed_path_calls_for_its_turn(self):
        for path, turn in [("debian/rules", "packages"), ("tests/fuzz/http.cpp", "fuzz"), ("base/frame.cpp", "arm64")]:
            self.assertEqual([choose([path], commits)[0] for commits in range(3)], [turn] * 3)

    def test_every_turn_comes_and_the_minutes_fit(self):
        for changed in ([], ["debian/rules"], ["replica/links/acks.cpp"], EVERYWHERE):
            chosen = [choose(changed, commits) for commits in range(100, 124)]
            self.assertEqual({name for names in chosen for name in names}, set(MINUTES))
            for names in chosen:
                self.assertTrue(0 < sum(MINUTES[name] for name in names) <= MINUTES_MAX, names)


unittest.main()
