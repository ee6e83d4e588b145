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

    def test_voters_that_are_all_copies_name_no_primary(self):
        a = Node(self, "a")
        nodes = [a, Node(self, "b", "--join", a.url), Node(self, "c", "--join", a.url)]
        eventually("enabled", lambda: a.weft("primary enable").returncode == DONE)
        for node in nodes:
            eventually("three vote", lambda at=node: len(json.loads(at.weft("primary", "--json").out)["voters"]) == 3)
        for node in nodes:
            node.stop()
        for node in nodes:
            shutil.copytree(node.dir, self.place / "copy")
            shutil.rmtree(node.dir)
            shutil.move(self.place / "copy", node.dir)
        told = [json.loads(node.start().weft("primary", "--json").out) for node in nodes]
        self.assertEqual([one["primary"] for one in told], [None] * 3)
        self.assertIn("weft primary enable --again", told[0]["why"])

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
        office.stop()
        till.stop()
        self.assertIn("no other member will get this write", till.start().weft("set", "sale", "pie").err)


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
        door.stop()
        self.assertIn("--memory-bytes-max", door.start().weft("set", "k", "1", "--area", "other").err)

    def test_refused_writes_free_more_than_one_write_may(self):
        a = Door(self, "a", "--state-bytes-max", "100KB")
        b = Door(self, "b", "--join", a.url)
        eventually("it takes writes", lambda: b("SET", "first", 1) == "OK")
        b.client().all([["SET", f"page:{i}", "x" * 100] for i in range(2_500)])
        eventually("they arrived", lambda: a("DBSIZE") == 2_501)
        b.stop()
        a.client().all([["PEXPIRE", f"page:{i}", 1] for i in range(2_500)])
        eventually("there is room", lambda: a("SET", "new", 1) == "OK")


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
            # The peers may have more of an object that was written here.
            self.assertEqual(node.ops({"op": "expect", "key": "k", "value": 1}, query=query)[0], 200)
            status, answer = node.ops({"op": "expect", "key": "m", "value": {"f": 1}}, query=query)
            self.assertIn("not_here_yet", json.dumps(answer))
        self.assertIn("not_here_yet", node.weft("delete", "--prefix", "p:", "--yes").err)
        self.assertIn("warning: objects may be missing", node.weft("export").err)
        node.do("import", "-", "--prefix", "p:", "--key", "id", stdin=b'{"id":1,"name":"Ada"}\n')
        self.assertIn("--new-cluster", node.weft("incr", "stock", "5", "--at-least", "0").err)
        node.stop()
        with_peer = node.words
        node.words = [word for word in with_peer if word != "--join" and "nobody" not in str(word)]
        self.assertFalse(node.start().status()["awaits_state"])
        node.stop()
        node.words = with_peer
        self.assertTrue(node.start().status()["awaits_state"])
        node.stop()
        node.start("--new-cluster").do("incr", "stock", "5", "--at-least", "0")

    def test_a_full_member_that_met_only_one_gateway_waits_for_the_areas_of_the_other(self):
        office = Node(self, "office")
        north, south = (Node(self, name, "--join", office.url, "--hold", name) for name in ("north", "south"))
        north.do("hold", "north")
        north.do("set", "limit", "75", "--area", "north", "--ack", "replicated=2")
        eventually("listed", lambda: "north" in south.do("members"))
        north.stop()
        office.stop()
        shutil.rmtree(office.dir)
        office.start("--join", south.url)
        eventually("the common area", lambda: not office.status()["awaits_state"])
        self.assertIn("not_here_yet", office.weft("get", "limit", "--area", "north").err)
        north.start("--join", office.url)
        eventually("the area", lambda: office.weft("get", "limit", "--area", "north").out == "75\n")
        eventually("no more areas", lambda: "not_found" in office.weft("get", "limit", "--area", "new").err)


class AwayHolders(Case):
    def office_and_tablet(self, *options):
        office = Node(self, "office", *options)
        tablet = Node(self, "tablet", "--join", office.url, "--hold", "open")
        tablet.do("hold", "open")
        tablet.do("set", "hello", "1", "--area", "open", "--ack", "replicated=2")
        return office, tablet

    def test_a_move_leaves_what_a_holder_may_have_edited(self):
        office, tablet = self.office_and_tablet()
        status, _ = office.ops({"op": "insert", "key": "job:steps", "as": "map", "values": [{"title": "Pump"}]},
                               {"op": "set", "key": "job:lease", "value": 1, "expire_ms": 3_600_000},
                               {"op": "put", "key": "job:note", "type": "remove_wins_map", "value": {"n": 1}},
                               query="?area=open")
        self.assertEqual(status, 200)

        def left(source, target):
            told = office.weft("area move", "--prefix", "job:", "--area", source, "--to", target, "--json")
            return [one["key"] for one in json.loads(told.out)["left"]]

        tablet.stop()
        eventually("away", lambda: not is_linked(office, "tablet"))
        self.assertEqual(left("open", "billing"), ["job:lease", "job:steps"])
        self.assertEqual(left("billing", "open"), ["job:note"])
        tablet.start()
        eventually("all move", lambda: not left("open", "billing"))

    def test_the_wait_ends_though_most_holders_are_partial_and_away(self):
        office, tablet = self.office_and_tablet("--expired-wait", "2")
        laptop = Node(self, "laptop", "--join", office.url, "--hold", "open")
        laptop.do("hold", "open")
        laptop.do("set", "hello", "2", "--area", "open", "--ack", "replicated=2")
        tablet.stop()
        laptop.stop()
        office.do("set", "lease", "1", "--expire", "1s", "--area", "open")
        eventually("removed", lambda: "expiry.removed_without_holder" in office.events())


class Messages(Case):
    def test_order_holds_in_an_area_that_was_taken_after_a_message(self):
        a = Door(self, "a")
        b = Door(self, "b", "--join", a.url, "--hold", "redis:0")
        b.do("hold", "redis:0")
        sender, listener, reader = a.client(), b.client(), b.client()
        listener("SUBSCRIBE", "changed")
        eventually("linked", lambda: is_linked(a, "b") and is_linked(b, "a"))
        sender("SELECT", 1)
        for price in range(30):
            sender("SET", "price", price)
            sender("PUBLISH", "changed", "price")
            listener.answer()
            if price == 0:
                b.do("hold", "redis:1")
                reader("SELECT", 1)
            self.assertEqual(reader("GET", "price"), str(price).encode())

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
