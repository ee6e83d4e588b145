#!/usr/bin/env python3
"""What the program promises where two features meet: names, memory, first starts, and messages after writes.

usage: tests/node/guarantees_test.py PATH_TO_WEFT [unittest arguments]"""
import json
import shutil

from program import DONE, Case, Node, eventually, main
from redis_wire import Door


def without_name(node):
    at = node.words.index("--name")
    del node.words[at:at + 2]


def is_linked(node, other):
    return (node.peer(other) or {}).get("state") == "active"


class Names(Case):
    def test_a_directory_keeps_its_name_and_a_copy_does_not(self):
        north = Node(self, "north")
        before = north.status()["replica_id"]
        north.stop()
        without_name(north)
        status = north.start().status()
        self.assertEqual((status["name"], status["replica_id"]), ("north", before))
        north.stop()
        shutil.copytree(north.dir, self.place / "copy")
        north.words[north.words.index("--dir") + 1] = north.dir = self.place / "copy"
        self.assertTrue(north.start().status()["name"].endswith("-copy"))

    def test_a_removed_member_warns_at_each_write(self):
        office = Node(self, "office")
        till = Node(self, "till", "--join", office.url)
        eventually("listed", lambda: "till" in office.do("members") and "office" in till.do("members"))
        self.assertEqual(till.weft("set", "sale", "tea").err, "")
        office.do("member remove", "till")
        eventually("it knows", lambda: "removed" in till.weft("set", "sale", "cake").err)
        for words in (["set", "sale", "bun"], ["incr", "sales", "--area", "shop"]):
            outcome = till.weft(*words)
            self.assertEqual(outcome.returncode, DONE)
            self.assertIn("no other member will get this write", outcome.err)


class Memory(Case):
    def fill(self, door):
        self.assertTrue(any("OOM" in str(door("SET", f"page:{i}", "x" * 10_000)) for i in range(500)))

    def test_health_and_status_name_a_full_area(self):
        door = Door(self, "a", "--state-bytes-max", "200KB")
        self.fill(door)
        eventually("a warning", lambda: "area 'redis:0' takes 10" in door.weft("health", "--strict").out)
        self.assertIn("area 'redis:0' is full", door.do("status"))

    def test_one_budget_bounds_all_areas(self):
        door = Door(self, "a", "--memory-bytes-max", "200KB")
        self.fill(door)
        eventually("refused", lambda: "--memory-bytes-max" in door.weft("set", "k", "1", "--area", "other").err)
        self.assertIn("all areas together", door.weft("health").out)


class FirstStart(Case):
    def test_expect_is_refused_and_plain_writes_work_until_the_state_is_here(self):
        node = Node(self, "a", "--join", f"unix:{self.place}/nobody.sock")
        for query in ("", "?area=site:1"):
            status, answer = node.ops({"op": "expect", "key": "limit"}, {"op": "set", "key": "limit", "value": 1},
                                      query=query)
            self.assertNotEqual(status, 200)
            self.assertIn("--new-cluster", json.dumps(answer))
            for operation in ({"op": "set", "key": "k", "value": 1, "expire_ms": 3_600_000},
                              {"op": "put", "key": "m", "field": "f", "value": 1},
                              {"op": "add", "key": "s", "members": [1]},
                              {"op": "insert", "key": "l", "values": [1]}):
                self.assertEqual(node.ops(operation, query=query)[0], 200, operation)
        node.do("import", "-", "--prefix", "p:", "--key", "id", stdin=b'{"id":1,"name":"Ada"}\n')
        self.assertIn("--new-cluster", node.weft("incr", "stock", "5", "--at-least", "0").err)
        node.stop()
        node.start("--new-cluster").do("incr", "stock", "5", "--at-least", "0")


class Messages(Case):
    def test_a_redis_subscriber_reads_what_was_written_before_the_message(self):
        a = Door(self, "a")
        b = Door(self, "b", "--join", a.url)
        eventually("linked", lambda: is_linked(a, "b") and is_linked(b, "a"))
        a("SET", "price", 0)
        eventually("it arrived", lambda: b("GET", "price") == b"0")
        listener = b.client()
        listener("SUBSCRIBE", "changed")
        for price in range(1, 40):
            a("SET", "price", price)
            a("PUBLISH", "changed", "price")
            listener.answer()
            self.assertEqual(b("GET", "price"), str(price).encode())


main()
