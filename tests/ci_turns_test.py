#!/usr/bin/env python3
"""What CI runs.

usage: tests/ci_turns_test.py BUILD_FOLDER [unittest arguments]"""
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

from sanitizer_turns import ASAN, PARTLY_UNDER_ASAN, TURNS, WITHOUT_ASAN, introspect, others

BUILD = sys.argv.pop(1)
ROOT = pathlib.Path(__file__).resolve().parent.parent
TURN_COUNT = len(re.search(r"^turns=\((.*)\)", (ROOT / "dev").read_text(), re.M)[1].split())
EVERY_RUN = ["test", "released", "test tidy", "lint turn", "site", "site_test"]


def ci(number, *words, failing=""):
    """`./dev ci` with that number in tests/turn. Each step only prints its command, and takes an hour."""
    script = f"""source "$1"; cd "$2"; mkdir tests; echo {number} >tests/turn; unset WEFT_SKIP_MISSING
                 cmd_setup() {{ :; }}; build_ahead() {{ :; }}; tests/docs/site_test.py() {{ dev site_test; }}
                 dev() {{ echo "ran $*"; echo "$* before ${{WEFT_TURN:-}}."
                     SECONDS=$((SECONDS + 3600)); [[ $* != "{failing}" ]]; }}
                 cmd_ci "${{@:3}}" """
    with tempfile.TemporaryDirectory() as place:
        done = subprocess.run(["bash", "-c", script, "dev", ROOT / "dev", place, *words], capture_output=True,
                              text=True)
    done.steps = re.findall(r"^ran (.*)", done.stdout, re.M)
    return done


class Turns(unittest.TestCase):
    maxDiff = None

    def test_each_run_has_a_turn_however_late_it_is_and_every_turn_comes(self):
        of_turns = []
        for number in range(100, 100 + TURN_COUNT):
            steps = ci(number).steps
            self.assertEqual(steps[:len(EVERY_RUN)], EVERY_RUN)
            self.assertGreater(len(steps), len(EVERY_RUN))
            of_turns += steps[len(EVERY_RUN):]
        self.assertCountEqual(of_turns, ci(0, "--only", "all").steps)

    def test_a_failed_turn_fails_the_run_and_the_summary_has_its_time(self):
        done = ci(1, failing="tsan")
        self.assertEqual(done.returncode, 1)
        self.assertRegex(done.stdout, r"(?s)\ntsan +0 passed +1 failed +\d{4} s\n.*\n\d+ passed, 1 failed\n$")

    def test_a_file_without_a_number_is_refused(self):
        self.assertIn("tests/turn must hold a number", ci("next").stderr)

    def test_each_test_has_one_turn_of_asan_or_an_excuse(self):
        run = [step.split()[1] for number in range(TURN_COUNT) for step in ci(number).steps if step.startswith("asan ")]
        placed = [name for turn in run for name in ASAN[turn].split()] + list(WITHOUT_ASAN)
        tests = [test["name"] for test in introspect(BUILD, "tests")]
        if "python" not in tests:  # Python's headers are optional
            tests += ["python", "python_example", "tutorial", "transcript"]
        self.assertCountEqual(tests, placed, "see tests/sanitizer_turns.py")
        self.assertLessEqual(set(TURNS["tsan"].split()), set(tests))

    def test_the_plain_run_leaves_out_only_what_the_turn_of_that_run_has_whole(self):
        tests = introspect(BUILD, "tests")
        for number in range(TURN_COUNT):
            done = ci(number)
            turn = re.search(r"^test before (.*)\.$", done.stdout, re.M)[1]
            left_out = {test["name"] for test in tests} - set(others(BUILD, turn))
            self.assertEqual(bool(left_out), f"asan {turn}" in done.steps)
            self.assertLessEqual(left_out, set(ASAN.get(turn, "").split()))
        self.assertIn("\ntest before .\n", ci(0, "all").stdout)
        for test in tests:
            scripts = [pathlib.Path(word) for word in test["cmd"] if word.endswith("_test.py")]
            if any("san_init" in one.read_text() for one in scripts) and test["name"] not in WITHOUT_ASAN:
                self.assertIn(test["name"], PARTLY_UNDER_ASAN.split())

    def test_each_fuzz_target_has_one_turn(self):
        halves = [step.split()[1] for step in ci(0, "--only", "all").steps if step.startswith("fuzz ")]
        script = 'source ./dev; for half; do fuzz_targets_of "$half"; done'
        run = subprocess.check_output(["bash", "-c", script, "ci", *halves], cwd=ROOT, text=True).split()
        built = re.search(r"foreach target : \[(.*?)\]", (ROOT / "tests/fuzz/meson.build").read_text(), re.S)[1]
        self.assertCountEqual(run, re.findall(r"\w+", built))

    def test_a_report_of_a_sanitizer_fails_tests_that_have_passed(self):
        place = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        os.makedirs(place / "build/meson-logs")
        for report, status in [("WARNING: a note", 0), ("...\nSUMMARY: ThreadSanitizer: data race", 1)]:
            (place / "build/meson-logs/sanitizer.7").write_text(report)
            done = subprocess.run([sys.executable, ROOT / "tests/tally.py", "build"], cwd=place, capture_output=True)
            self.assertEqual(done.returncode, status)


class PrecompiledHeaders(unittest.TestCase):
    def test_a_system_header_that_is_updated_with_an_old_date_removes_them(self):
        with tempfile.TemporaryDirectory() as place:
            header = pathlib.Path(place, "include/stdio.h")
            made = pathlib.Path(place, "units/libprecompiled_tests.a.p/precompiled_tests.cc.o")
            for path in (header, made):
                path.parent.mkdir(parents=True)
                path.touch()
            os.utime(header, (1, 1))

            def stays(made_ns_after_the_update):
                os.utime(made, ns=(0, header.stat().st_ctime_ns + made_ns_after_the_update))
                subprocess.run(["bash", "-c", 'source "$1"; drop_stale_precompiled "$2" "$2/include"', "dev",
                                ROOT / "dev", place], check=True)
                return made.exists()

            self.assertTrue(stays(10 ** 10))
            self.assertFalse(stays(-10 ** 10))


class LastLine(unittest.TestCase):
    def test_it_counts_the_cases_and_tidy(self):
        dev = ROOT / "dev"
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
