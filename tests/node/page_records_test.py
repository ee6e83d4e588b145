#!/usr/bin/env python3
"""A person works on the page with the records of a C++ application.

usage: WEFT_RECORD_PROGRAM=PATH tests/node/page_records_test.py PATH_TO_WEFT [unittest arguments]"""
import json
import os
import re
import subprocess

import page_test
from program import PATIENCE_S, Node, eventually, main

setUpModule = page_test.setUpModule


class Records(page_test.Page):
    def application(self, what):
        """What the struct reads after `what`. The node must not run meanwhile."""
        done = subprocess.run([os.environ["WEFT_RECORD_PROGRAM"], self.place / "berlin", what], capture_output=True,
                              text=True, timeout=PATIENCE_S, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout.splitlines()

    def test_a_struct_reads_and_edits_a_list_whose_element_was_edited(self):
        self.assertEqual(self.application("put"), ["2 tae, 1 tags", "1 cake, 0 tags"])
        node = self.node("berlin")
        lines = node.value("order")["lines"]
        lines[0]["item"] = "tea"
        lines.append({"item": "milk", "count": 5, "tags": ["cold", "oat"]})
        self.browser.open(node.http_url)
        self.browser.click('button[aria-label="Edit order"]')
        self.browser.write("#editor-parts [aria-label=lines]", json.dumps(lines))
        self.browser.click("#editor-save")
        eventually("saved", lambda: node.value("order")["lines"] == lines)
        self.clean()
        self.browser.open("about:blank")
        node.stop()
        self.assertEqual(self.application("count"), ["3 tea, 1 tags", "2 cake, 0 tags", "6 milk, 2 tags"])

    def test_a_time_is_shown_as_a_date_and_the_rate_claims_only_what_was_seen(self):
        node = self.node("berlin")
        node.do("put", "job", "due", '{"time":1798648765399}', "--json")
        node.do("set", "text", '{"time":5}', "--string")
        self.browser.open(node.http_url)
        eventually("the date", lambda: '{"due":2026-12-30T16:39:25.399Z}' in self.browser.text("body"))
        self.assertIn(r'"{\"time\":5}"', self.browser.text("body"))
        eventually("the rate", lambda: re.search(r"in the last \d+ s", self.browser.text("body")))

    def test_the_rest_of_the_record_stands_beside_a_conflict(self):
        self.application("put")
        a = self.node("berlin")
        b = Node(self, "oslo", "--peer", a.url)
        self.converged(a, b)
        b.do("link pause", "berlin")
        eventually("apart", lambda: b.peer("berlin")["state"] == "paused")
        for node, result in ((a, "baked"), (b, "sold out")):
            node.ops({"op": "set", "key": "order", "field": ["lines", 1, "state"], "value": result,
                      "type": "mv_register"})
        b.do("link resume", "berlin")
        self.converged(a, b)
        for width in (1280, 360):
            self.browser.open(a.http_url, width)
            self.reads("#conflicts h3", "order / lines / element / state")
            self.reads("#conflicts section:first-child", "The rest of order / lines / element", "item", '"cake"')
            self.reads("#conflicts section:last-child", "The rest of order", "customer", '"Ada"')
            self.assertNotIn("baked", self.browser.text("#conflicts .record"))
            self.clean()


if __name__ == "__main__":
    main()
