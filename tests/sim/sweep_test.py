#!/usr/bin/env python3
"""`./dev sim --minutes`, with the real simulator. usage: sweep_test.py SIM_MAIN"""
import pathlib
import re
import subprocess
import sys
import unittest

PROGRAM = sys.argv.pop(1)
SMALL = ["--minutes", "60", "--seed", "1", "--replicas", "3", "--ms", "2000"]


def sweep(*args):
    return subprocess.run([sys.executable, pathlib.Path(__file__).with_name("sweep.py"), PROGRAM, *args], text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT)


class Sweep(unittest.TestCase):
    def test_good_worlds_are_counted(self):
        done = sweep(*SMALL, "--seeds", "3")
        self.assertEqual((done.returncode, done.stdout.splitlines()[-1]), (0, "3 worlds from seed 1 on, 0 failed"))

    def test_each_failure_is_in_a_group_and_has_a_replay_that_fails(self):
        done = sweep(*SMALL, "--seeds", "12", "--lying-disks")
        self.assertEqual(done.returncode, 2, done.stdout)
        replays = re.findall(r"^    \./dev sim (.*)", done.stdout, re.M)
        self.assertEqual(sum(map(int, re.findall(r"^(\d+) x ", done.stdout, re.M))), len(replays))
        self.assertIn(f"on, {len(replays)} failed", done.stdout)
        again = subprocess.run([PROGRAM, *replays[0].split(), "--until-failure"], capture_output=True)
        self.assertEqual(again.returncode, 2)

    def test_a_wrong_option_is_no_failed_world(self):
        done = sweep(*SMALL, "--arias")
        self.assertEqual(done.returncode, 1)
        self.assertIn("unknown option --arias", done.stdout)


unittest.main()
