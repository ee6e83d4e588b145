#!/usr/bin/env python3
"""The commands, probes and page against an application that calls weft::serve: examples/shop.

usage: tests/node/embedded_test.py PATH_TO_WEFT PATH_TO_EXAMPLE_SHOP [unittest arguments]"""
import re
import subprocess
import sys
import urllib.request

from page_test import Browser
from program import PATIENCE_S, WEFT, Case, Node, eventually, main

SHOP = sys.argv.pop(1)


class Office(Node):
    def start(self):
        self.log = open(f"{self.dir}.log", "ab")
        self.process = subprocess.Popen([SHOP, self.dir.parent, "127.0.0.1:0"], stdout=subprocess.PIPE,
                                        stderr=self.log, text=True)
        for line in self.process.stdout:
            if found := re.search(r"http://\S+", line):
                self.http_url = found.group(0)
                return
        raise AssertionError(f"it does not serve: {self.events()}")


class Embedded(Case):
    def setUp(self):
        super().setUp()
        self.office = Office(self, "office")

    def tearDown(self):
        self.office.do("stop")
        self.assertEqual(self.office.reap(), 0, self.office.events())
        self.assertFalse((self.office.dir / "control.sock").exists())

    def fetch(self, path):
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with direct.open(self.office.http_url + path, timeout=PATIENCE_S) as answer:
            return answer.status, answer.read().decode()

    def test_commands_and_probes_answer(self):
        self.assertEqual({peer["name"] for peer in self.office.status()["peers"]}, {"north", "south"})
        self.assertIn("Ada Lovelace", self.office.do("sql", "--area", "shop:north", 'select customer from "order"'))
        self.assertEqual(self.fetch("/readyz")[0], 200)
        self.assertIn("weft_objects", self.fetch("/metrics")[1])

    def test_a_node_links_through_the_control_socket(self):
        self.office.do("set", "motto", "fresh")
        other = Node(self, "laptop", "--join", f"exec:{WEFT} stdio --dir {self.office.dir}")
        eventually("the office's data", lambda: "fresh" in other.weft("get", "motto").out)

    def test_the_page_shows_the_data(self):
        browser = Browser()
        self.addCleanup(browser.close)
        browser.open(self.office.http_url + "/?area=shop:north")
        eventually("the order", lambda: all(text in browser.text() for text in ("order:1", "Ada Lovelace", "south")))
        self.assertEqual(browser.errors(), [])


if __name__ == "__main__":
    main()
