#!/usr/bin/env python3
"""Ordinary data stays within --cache-bytes, and the status names what does not.

usage: tests/node/budget_test.py PATH_TO_WEFT [unittest arguments]"""
from devices_test import DeviceCase
from program import Case, Node, eventually, main

BUDGET_BYTES = 128 << 10
BUDGET = ("--cache-bytes", str(BUDGET_BYTES))


class Budget(Case):
    def write(self, node, operations):
        self.assertEqual(node.ops(*operations)[0], 200)

    def test_data_that_two_sites_have_imported_is_packed(self):
        a, b = Node(self, "a", *BUDGET), Node(self, "b", *BUDGET)
        for node in a, b:
            self.write(node, ({"op": "put", "key": f"cell:{number}", "field": "site", "value": node.dir.name * 200}
                              for number in range(2_000)))
        b.stop()
        self.converged(a, b.start("--peer", a.url))
        self.assertGreater(a.status()["state_bytes"], 6 * BUDGET_BYTES)
        eventually("the keys are packed", lambda: a.status()["memory_bytes"] < 2 * BUDGET_BYTES)
        self.assertEqual(a.value("cell:7"), {"site": "b" * 200})

    def test_the_status_says_what_cannot_be_packed(self):
        def unpackable():
            return node.status()["cache"]["unpackable"]

        node = Node(self, "a", "--cache-bytes", "0")
        node.do("incr", "seats", "9", "--at-least", "0")
        self.write(node, ({"op": "set", "key": f"k:{number}", "value": number} for number in range(50)))
        eventually("a key is named", lambda: unpackable()["largest"])
        (named,) = unpackable()["largest"]
        self.assertEqual((named["area"], named["key"], named["reason"]), ("", "seats", "bounded_counter"))
        self.assertEqual(unpackable()["by_reason"]["bounded_counter"], named["bytes"])
        self.assertRegex(node.do("status"), r"unpackable .*bounded counter.*\n.*its largest +'seats'")


class MovedDocuments(DeviceCase):
    def test_they_are_packed_and_still_take_a_late_edit(self):
        def status():
            return self.hub.http("GET", "/v1/status?area=tech")[1]

        self.hub.kill()
        self.hub = self.member("office", *BUDGET)
        self.hub.ops(*({"op": "put", "key": f"job:{number}", "type": "remove_wins_map", "value": {"title": "valve"}}
                       for number in range(2_000)), query="?area=tech")
        tab = self.device("tab", "--write", "tech")
        self.reads(tab, "tech", "job:1999", {"title": "valve"})
        tab.do("link pause", "office")
        eventually("it has no link", lambda: not self.listed("tab")["linked"])
        tab.do("put", "job:7", "report", "done", "--area", "tech")
        self.hub.do("area move", "--prefix", "job:", "--area", "tech", "--to", "done")
        eventually("they are packed", lambda: status()["memory_bytes"] < 4 * BUDGET_BYTES)
        self.assertEqual((status()["objects"], status()["expired_objects"]), (0, 2_000))
        tab.do("link resume", "office")
        self.reads(self.hub, "tech", "job:7", {"report": "done"})
        self.hub.stop()
        self.hub.start()
        self.assertEqual((status()["objects"], status()["expired_objects"]), (1, 1_999))
        self.assertNotIn("blocks.rebuilding", self.hub.events())


if __name__ == "__main__":
    main()
