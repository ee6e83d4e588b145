#!/usr/bin/env python3
"""What commands do to the elements of a list while another member edits them, and what a revert says.

usage: tests/node/tool_edits_test.py PATH_TO_WEFT [unittest arguments]"""
import json
import time

from program import Case, Node, eventually, main


class Elements(Case):
    def merged(self, before, after, *options):
        """The list, after `a` has put `after` while `b` marked the first element."""
        self.a = a = Node(self, "a")
        self.b = b = Node(self, "b", "--peer", a.url)
        a.ops({"op": "put", "key": "o", "field": "lines", "value": before, "as": "map"})
        eventually("b has it", lambda: b.weft("get", "o").returncode == 0)
        b.do("link pause", "a")
        b.ops({"op": "set", "key": "o", "field": ["lines", 0, "gift"], "value": True})
        a.do("put", "o", "lines", "--json", json.dumps(after), *options)
        b.do("link resume", "a")
        eventually("they are equal", lambda: a.status()["digest"] == b.status()["digest"])
        return a.value("o")["lines"]

    def test_common_fields_do_not_make_another_product_an_edit(self):
        tea, rice, milk = ({"product": name, "unit": "kg", "n": 1} for name in ("tea", "rice", "milk"))
        self.assertEqual(self.merged([tea, rice], [milk, rice]), [milk, rice])
        self.assertRegex(self.a.do("audit") + self.b.do("audit"), r"o/lines/element#[0-9a-f]{4}\b")

    def test_a_string_of_its_own_keeps_the_element(self):
        after = {"product": "tea", "note": "black"}
        self.assertEqual(self.merged([{"product": "tea", "note": "green"}], [after]), [{**after, "gift": True}])

    def test_a_key_field_follows_an_element_that_is_moved_and_edited(self):
        after = [{"sku": 3, "name": "tea"}, {"sku": 2, "name": "rice"}, {"sku": 1, "name": "chai"}]
        got = self.merged([{"sku": 1, "name": "tea"}, after[1]], after, "--key-field", "sku")
        self.assertEqual(got, [*after[:2], {**after[2], "gift": True}])
        mistyped = self.a.weft("put", "o", "lines", "--json", json.dumps(after), "--key-field", "SKU")
        self.assertIn("no element has the key field 'SKU'", mistyped.err)
        for field, value in (("lines", [{"p": {"sku": 1}}]), (["lines", 0], {"SKU": 1})):
            answer = self.a.ops({"op": "set", "key": "o", "field": field, "value": value, "key_field": "sku"})
            self.assertIn("no element has the key field", str(answer))


class Registers(Case):
    def merged(self, first, later):
        """Both members, after they have each applied an operation while they were apart."""
        a = Node(self, "a")
        b = Node(self, "b", "--peer", a.url)
        a.ops({"op": "set", "key": "met", "value": 1})
        eventually("b has it", lambda: b.weft("get", "met").returncode == 0)
        b.do("link pause", "a")
        a.ops(first)
        time.sleep(0.01)
        b.ops(later)
        b.do("link resume", "a")
        eventually("they are equal", lambda: a.status()["digest"] == b.status()["digest"])
        return a, b

    def test_an_array_that_loses_a_photo_is_a_conflict(self):
        photos = [f"weft-attachment:1:{digit * 64}:1:image/png" for digit in "12"]
        for node in self.merged(*({"op": "set", "key": "i", "field": "photos", "value": [one]} for one in photos)):
            self.assertEqual(node.status()["conflicts_waiting"], 1)

    def test_a_later_value_gets_no_expiry_of_a_concurrent_one(self):
        trial = {"op": "set", "key": "plan", "value": "trial", "expire_ms": 3_600_000}
        for node in self.merged(trial, {"op": "set", "key": "plan", "value": "paid"}):
            shown = node.do("get", "plan", "--json")
            self.assertIn("paid", shown)
            self.assertNotIn("expires", shown)


class Documents(Case):
    def test_a_value_that_looks_like_a_map_answers_to_its_field(self):
        node = Node(self, "a")
        node.ops({"op": "put", "key": "run", "type": "remove_wins_map", "value": {"best": {"time": 95}}})
        self.assertEqual(node.do("get", "run", "--field", "best", "--field", "time"), "95")
        self.assertIn("no object", node.weft("get", "run", "--field", "best", "--field", "lap").err)
        expect = {"op": "expect", "key": "run", "field": ["best", "time"]}
        for more, status in (({"value": 95}, 200), ({"value": 9}, 409), ({}, 409)):
            self.assertEqual(node.ops({**expect, **more})[0], status)
        node.ops({"op": "incr", "key": "run", "field": ["best", "time"], "by": 2})
        node.do("put", "run", "--field", "best", "lap", 3)
        self.assertEqual(node.value("run"), {"best": {"time": 97, "lap": 3}})


class Reverts(Case):
    def last_change(self, node):
        (origin, counter), = node.status()["version_vector"].items()
        return f"{origin}:{counter}"

    def test_a_record_with_later_fields_is_not_called_deleted(self):
        node = Node(self, "a")
        node.do("put", "k", "x", 1)
        preview = ("revert", "--change", self.last_change(node), "--dry-run")
        self.assertIn("be deleted", node.do(*preview))
        node.do("put", "k", "y", 2)
        self.assertRegex(node.do(*preview), "k +change")

    def test_an_expired_key_is_not_called_back(self):
        node = Node(self, "a")
        node.ops({"op": "set", "key": "k", "value": 1, "expire_ms": 1000}, {"op": "set", "key": "j", "value": 1})
        node.ops({"op": "delete", "key": "k"}, {"op": "delete", "key": "j"})
        deletion = self.last_change(node)
        time.sleep(1.1)
        self.assertIn("1 key is there again", node.do("revert", "--all", "--deleted", "--before", deletion))
        self.assertEqual(node.do("keys"), "j")


if __name__ == "__main__":
    main()
