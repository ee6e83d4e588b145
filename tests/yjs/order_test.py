#!/usr/bin/env python3
"""Are texts and lists in the order in which Yjs has them? And do documents of editors agree with it?

usage: order_test.py ORDER-PROGRAM STORE-PROGRAM NODE-MODULES"""
import os
import pathlib
import shutil
import subprocess
import sys
import unittest

PROGRAM, STORE_PROGRAM, MODULES = sys.argv[1:4]
HISTORIES = pathlib.Path(__file__).with_name("histories.js")
if "WEFT_SKIP_MISSING" in os.environ and not shutil.which("npm"):
    sys.exit(77)  # Meson counts it as skipped


class Order(unittest.TestCase):
    def test_2000_random_histories_have_one_order(self):
        self.assertTrue(shutil.which("node") and os.path.isdir(MODULES + "/yjs"), "run ./dev setup test first")
        made = subprocess.run(["node", HISTORIES, "2000", "1"], env={**os.environ, "NODE_PATH": MODULES},
                              stdout=subprocess.PIPE, check=True)
        done = subprocess.run([PROGRAM], input=made.stdout, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              check=False)
        self.assertEqual(done.stdout.decode()[:2000], "2000 histories have the same order as in Yjs\n")

    def test_the_store_agrees_in_200_random_histories(self):
        first = 1000 * int(HISTORIES.parent.with_name("seed").read_text())
        done = subprocess.run(["node", HISTORIES.with_name("store_histories.js"), STORE_PROGRAM, "200", str(first)],
                              env={**os.environ, "NODE_PATH": MODULES}, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, check=False)
        self.assertEqual(done.stdout.decode()[:4000], "200 histories agree with Yjs\n")


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
