#!/usr/bin/env python3
"""What CI chooses."""
import pathlib
import subprocess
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


class Clock(unittest.TestCase):
    def ci(self, minute, *turns):
        """The output of `./dev ci` if its first steps end at that minute. Other steps only print their names."""
        script = f"""source ./dev
                     cmd_setup() {{ :; }}
                     steps_of_every_commit() {{ SECONDS={minute * 60}; passed=7; }}
                     step() {{ echo "ran $1"; }}
                     cmd_ci "$@" """
        return subprocess.run(["bash", "-c", script, "ci", *turns], cwd=pathlib.Path(__file__).parent.parent,
                              capture_output=True, text=True, check=True).stdout

    def test_a_turn_that_would_begin_late_is_skipped_and_named(self):
        output = self.ci(51)
        self.assertNotIn("ran ", output)
        self.assertRegex(output, r"\n(\w+) +skipped: .* --only \1\n7 passed, 0 failed\n$")

    def test_a_turn_runs_in_time_or_if_it_was_asked_for(self):
        for output in (self.ci(49), self.ci(51, "fuzz")):
            self.assertIn("ran ", output)
            self.assertNotIn("skipped", output)


unittest.main()
