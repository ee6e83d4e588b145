#!/usr/bin/env python3
"""What CI chooses."""
import pathlib
import subprocess
import tempfile
import unittest

from ci_turns import TURNS, USUAL_MINUTES, choose

EVERYWHERE = ["include/weft/weft.hpp", "replica/runtime/driver.cpp", "base/frame.cpp", "json/value.cpp"]


class Turns(unittest.TestCase):
    def test_a_changed_path_calls_for_its_turn(self):
        for path, turn in [("debian/rules", "packages"), ("tests/fuzz/http.cpp", "fuzz"), ("base/frame.cpp", "arm64")]:
            self.assertEqual([choose([path], commits) for commits in range(3)], [turn] * 3)

    def test_the_servers_and_bindings_call_for_sanitized_processes(self):
        for path in ("server/serve.cpp", "node/main.cpp", "c_api/batch.cpp", "python/weft/_sql.py"):
            self.assertEqual(choose([path], 0), "asan")

    def test_every_turn_has_a_time_that_fits_behind_the_other_steps(self):
        self.assertEqual([name for name, _ in TURNS], [name for name, took in USUAL_MINUTES.items() if 45 + took <= 70])

    def test_every_turn_comes(self):
        for changed in ([], ["debian/rules"], ["replica/links/acks.cpp"], EVERYWHERE):
            chosen = [choose(changed, commits) for commits in range(100, 100 + 4 * len(TURNS))]
            self.assertEqual(set(chosen), {name for name, _ in TURNS})


class Clock(unittest.TestCase):
    def ci(self, minute, *turns):
        """The output of `./dev ci` if its first steps end at that minute. Other steps only print their names."""
        script = f"""source ./dev
                     cmd_setup() {{ :; }}
                     tests/ci_turns.py() {{ echo asan 20; }}
                     steps_of_every_commit() {{ SECONDS={minute * 60}; passed=7; }}
                     step() {{ echo "ran $1"; }}
                     cmd_ci "$@" """
        return subprocess.run(["bash", "-c", script, "ci", *turns], cwd=pathlib.Path(__file__).parent.parent,
                              capture_output=True, text=True, check=True).stdout

    def test_a_turn_that_would_end_late_is_skipped_and_named(self):
        output = self.ci(51)
        self.assertNotIn("ran ", output)
        self.assertRegex(output, r"\n(\w+) +skipped: .* --only \1\n7 passed, 0 failed\n$")

    def test_a_turn_runs_in_time_or_if_it_was_asked_for(self):
        for output in (self.ci(49), self.ci(51, "fuzz")):
            self.assertIn("ran ", output)
            self.assertNotIn("skipped", output)


class LastLine(unittest.TestCase):
    def test_it_counts_the_cases_and_tidy(self):
        dev = pathlib.Path(__file__).resolve().parent.parent / "dev"
        for tests, tidy, line in [("echo 7 0 >build/tally", "true", "8 passed, 0 failed"),
                                  ("echo 7 0 >build/tally", "false", "7 passed, 1 failed"),
                                  ("echo 5 2 >build/tally; false", "true", "6 passed, 2 failed"),
                                  ("false", "true", "1 passed, 1 failed")]:
            script = f"""source "$1"; cd "$2"; mkdir build
                         cmd_setup() {{ :; }}; configure() {{ :; }}; run_all_tests() {{ {tests}; }}
                         cmd_test"""
            with tempfile.TemporaryDirectory() as place:
                done = subprocess.run(["bash", "-c", script, tidy, dev, place], capture_output=True, text=True)
            self.assertEqual((done.stdout.splitlines()[-1], done.returncode == 0), (line, line.endswith(" 0 failed")))


unittest.main()
