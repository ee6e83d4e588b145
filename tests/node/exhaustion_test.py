#!/usr/bin/env python3
"""No rule, watch or request exhausts a node.

usage: tests/node/exhaustion_test.py PATH_TO_WEFT [unittest arguments]"""
import contextlib
import json
import os
import pathlib
import re
import time
import unittest

from program import WEFT, Case, Node, UnixConnection, eventually, main
from redis_wire import Door, request

MIB = 1 << 20
MEMORY_BYTES = 512 * MIB
ROUTES = pathlib.Path(__file__).parents[2] / "server/http/routes.cpp"
IS_SANITIZED = any(mark in WEFT.read_bytes() for mark in (b"__asan_init", b"__tsan_init"))
measures = unittest.skipIf(IS_SANITIZED, "a sanitizer has its own needs of memory and time")


def status_bytes(node, name):
    text = pathlib.Path(f"/proc/{node.process.pid}/status").read_text()
    return int(re.search(name + r":\s+(\d+)", text)[1]) << 10


def processor_s(node, work):
    clock = (~node.process.pid << 3) | 2  # what clock_getcpuclockid gives on Linux
    before = time.clock_gettime(clock)
    work()
    return time.clock_gettime(clock) - before


def routes():
    """The method, the path and the parameters of each route, and whether it takes a body."""
    table = " ".join(ROUTES.read_text().split())
    for method, name, parts, rest in re.findall(r'\{"([A-Z]+)", "([\w-]+)", (\d), ((?:[^{}]|\{[^}]*\})*)\}', table):
        path = f"/v1/{name}" + "/k" * (int(parts) - 2)
        yield method, path, re.findall(r'"(\w+)"', rest), rest.endswith("true")


def filled(size, first, each, last):
    return (first + each * ((size - len(first) - len(last)) // len(each)) + last).ljust(size)


class Requests(Case):
    def applies(self, node, *operations):
        status, answer = node.ops(*operations)
        self.assertEqual(status, 200, answer)

    def sets_rules(self, node, rules, query=""):
        status, answer = node.http("POST", "/v1/rules" + query, json.dumps(rules))
        self.assertEqual(status, 200, answer)

    def trail(self, node):
        return [json.loads(line) for line in node.do("audit", "--json").splitlines()]

    def status_of(self, node, method, target, body=None):
        with contextlib.closing(UnixConnection(node.dir / "control.sock")) as connection:
            connection.request(method, target, body=body)
            answer = connection.getresponse()
            if answer.status >= 400:
                self.assertLess(len(answer.read()), MIB // 2, "a refusal is small")
            return answer.status


@measures
class LargestInputs(Requests):
    def setUp(self):
        super().setUp()
        self.node = Door(self, "a", listen=None, under=("prlimit", f"--data={MEMORY_BYTES}"))

    def tearDown(self):
        self.applies(self.node, {"op": "set", "key": "still", "value": "taken"})
        self.assertNotRegex(self.node.events(), "threw|bad_alloc")

    def test_each_route(self):
        all_routes = list(routes())
        self.assertEqual(len(all_routes), ROUTES.read_text().count("as::"))
        for method, path, parameters, takes_body in all_routes:
            with self.subTest(method=method, path=path):
                most = (20 if path == "/v1/apply" else 8) * MIB
                bodies = [filled(most, b"[", b"0,", b"0]")]
                if takes_body:
                    bodies += [filled(most, b"[", b"{},", b"{}]"), filled(most, b'{"text":"', b"x", b'"}'),
                               filled(most, b'[{"resolve":"', b"custom(", b')"}]'), b"[" * most]
                for body in bodies:
                    self.status_of(self.node, method, path, body)
                is_streamed = (method, path) == ("PUT", "/v1/attachments/k")
                beyond = self.status_of(self.node, method, path, b" " * (most + 1))
                self.assertEqual(beyond, 200 if is_streamed else 413)
                for name in parameters:
                    self.assertNotEqual(self.status_of(self.node, method, f"{path}?{name}=" + "x" * 130_000), 431)
                self.assertEqual(self.status_of(self.node, method, f"{path}?area=" + "x" * 140_000), 431)

    def test_each_redis_command(self):
        def first_line(name, count, arguments):
            client = self.node.client()
            with contextlib.closing(client):
                client.socket.sendall(b"*%d\r\n$%d\r\n%s\r\n" % (count + 1, len(name), name))
                client.socket.sendall(arguments)
                return client.input.readline()

        def encoded(*words):
            return len(words), request(*words).partition(b"\r\n")[2]

        names = self.node("command", "list")
        self.assertGreater(len(names), 100)
        largest = [encoded("k", *[b"x" * MIB] * 31, 1), encoded("k", *range(MIB - 2, 0, -1))]
        for name in names:
            with self.subTest(name=name):
                for count, arguments in largest:
                    self.assertRegex(first_line(name, count, arguments), rb"^(?!-ERR Protocol error)[-+:$*]")
                self.assertRegex(first_line(name, MIB, b""), rb"^-ERR Protocol error")
                self.assertRegex(first_line(name, 1, b"$%d\r\n" % (32 * MIB + 1)), rb"^-ERR Protocol error")


class Rules(Requests):
    @measures
    def test_conflicts_that_wait_stay_packed_also_after_a_start(self):
        node = Node(self, "a", "--cache-bytes", "8MB", listen=None)
        for first in range(0, 1_000, 10):
            self.applies(node, *({"op": "set", "key": f"page:{n:04}", "value": f"{n:0200000}"}
                                 for n in range(first, first + 10)))
        node.do("snapshot")
        node.stop()
        node.start()
        for query in ("?dry_run=true", ""):
            self.sets_rules(node, [{"key": "page:*", "max": 5}], query)
        for _ in range(2):
            self.assertEqual(node.status()["conflicts_waiting"], 1_000)
            self.assertLess(status_bytes(node, "VmHWM"), 150 * MIB)  # the values have 190
            node.stop()
            node.start()
        self.assertEqual(node.http("GET", "/v1/conflicts?limit=1")[1]["conflicts"][0]["key"], "page:0000")
        self.applies(node, {"op": "set", "key": "page:0000", "value": 3}, {"op": "delete", "key": "page:0500"})
        self.assertEqual(node.status()["conflicts_waiting"], 998)
        self.sets_rules(node, [])
        self.assertEqual(node.status()["conflicts"], 0)

    def test_a_decision_that_stays_is_not_recorded_again(self):
        node = Node(self, "a", listen=None)
        rules = [{"key": "stock:*", "min": 0}]
        self.sets_rules(node, rules)
        self.applies(node, *({"op": "set", "key": f"stock:{n}", "value": -n} for n in (1, 2, 3)))
        eventually("recorded", lambda: len(self.trail(node)) == 3)
        before = self.trail(node)
        self.sets_rules(node, [*rules, {"key": "other:*", "resolve": "max"}])
        for end in (node.kill, node.stop):
            end()
            self.assertEqual(self.trail(node.start()), before)
        self.sets_rules(node, [*rules, {"key": "stock:1", "min": -1}])
        eventually("the one change is recorded", lambda: len(self.trail(node)) > 3)
        self.assertEqual([(one["key"], one["outcome"]) for one in self.trail(node)[3:]], [("stock:1", "settled")])

    def test_options_that_go_back_to_earlier_rules_record_nothing_again(self):
        config = self.place / "weft.toml"
        rule = '[[rule]]\nkey = "stock"\nmin = 0\n'
        config.write_text(rule)
        node = Node(self, "a", "--config", config, listen=None)
        self.applies(node, {"op": "set", "key": "stock", "value": -1})
        before = eventually("recorded", lambda: self.trail(node))
        for text in (rule + '[[rule]]\nkey = "other"\nresolve = "max"\n', rule):
            node.stop()
            config.write_text(text)
            self.assertEqual(self.trail(node.start()), before)

    def test_a_second_crossing_that_a_crash_cut_off_comes_back(self):
        node = Node(self, "a", listen=None)
        rules = [{"key": "stock", "min": 0}]
        sizes = []
        for more in ([], [{"key": "other", "resolve": "max"}]):
            self.sets_rules(node, rules + more)
            for value in (-1, 1):
                self.applies(node, {"op": "set", "key": "stock", "value": value})
            eventually("recorded", lambda: len(self.trail(node)) == 2 * len(sizes) + 2)
            file, = node.dir.glob("audit-*")
            sizes.append(file.stat().st_size)
        node.kill()
        os.truncate(file, sizes[0])
        self.assertEqual([one["outcome"] for one in self.trail(node.start())], ["waits", "settled"] * 2)

    def test_a_watch_that_would_miss_conflicts_of_new_rules_ends(self):
        node = Node(self, "a", listen=None)
        for n in range(40):
            self.applies(node, {"op": "set", "key": f"n:{n}", "value": "x" * 1_000_000})
        watch = UnixConnection(node.dir / "control.sock")
        self.addCleanup(watch.close)
        watch.request("GET", "/v1/watch?conflicts=true&prefix=n:9")
        lines = watch.getresponse()
        self.sets_rules(node, [{"key": "n:*", "max": 5}])
        self.assertEqual(json.loads(lines.readline())["error"]["code"], "outdated")

    def test_a_rule_that_changes_very_many_decisions_records_some_and_says_so(self):
        node = Node(self, "a", listen=None)
        self.applies(node, *({"op": "set", "key": f"n:{n}", "value": 9} for n in range(10_007)))
        self.sets_rules(node, [{"key": "n:*", "max": 5}])
        eventually("a warning", lambda: re.search("audit.left_out.* 7 more", node.events()))
        self.assertEqual(node.status()["conflicts_waiting"], 10_007)


def add_siblings(test, node, count):
    test.applies(node, {"op": "place", "prefix": "f:", "key": "f:all", "value": {}})
    for first in range(0, count, 1_000):
        test.applies(node, *({"op": "place", "prefix": "f:", "key": f"f:{n}", "value": {"name": f"{n:0100}"},
                              "below": "f:all"} for n in range(first, first + 1_000)))


class Trees(Requests):
    def test_a_client_that_reads_late_gets_all_of_a_large_tree(self):
        node = Node(self, "a", listen=None)
        count = 70_000  # over 8 MiB of lines
        add_siblings(self, node, count)
        watch = UnixConnection(node.dir / "control.sock")
        self.addCleanup(watch.close)
        watch.request("GET", "/v1/watch?tree=f:")
        lines = watch.getresponse()
        keys = [json.loads(lines.readline())["key"]]
        self.applies(node, {"op": "trash", "prefix": "f:", "key": "f:7"})
        self.assertLess(node.status()["http_bytes"], 2 * MIB)
        keys += [json.loads(lines.readline())["key"] for _ in range(count)]
        self.assertEqual(keys, ["f:all", *(f"f:{n}" for n in range(count))])
        last = json.loads(lines.readline())
        self.assertEqual((last["what"], last["key"], last["is_last"]), ("removed", "f:7", True))


@measures
class TenTimesAsMany(Requests):
    """Processor time. A busy machine makes it larger, so the least of several attempts counts."""

    def check(self, count, cost_s):
        least_s = {count: float("inf"), 10 * count: float("inf")}
        for attempt in range(8):
            for size, before_s in least_s.items():
                node = Node(self, f"{size}-{attempt}", listen=None)
                least_s[size] = min(before_s, cost_s(node, size))
                node.kill()
            ratio = least_s[10 * count] / least_s[count]
            if ratio <= 12:
                break
        print(f"{self.id()}: {least_s} s, {ratio:.1f} times")
        self.assertLessEqual(ratio, 12)

    def test_rules(self):
        def cost_s(node, count):
            def work():
                self.sets_rules(node, [{"key": f"c{n}:*", "field": "address", "resolve": "max"} for n in range(count)])
                for area in range(50):
                    self.assertEqual(node.ops({"op": "incr", "key": "n"}, query=f"?area=a{area}")[0], 200)
            return processor_s(node, work)
        self.check(100, cost_s)

    def test_siblings(self):
        def cost_s(node, count):
            def work():
                for after in range(0, count, 100):
                    page = f"/v1/tree?prefix=f:&below=f:all&after=f:{after}&limit=100"
                    self.assertEqual(node.http("GET", page)[0], 200)
                self.applies(node, {"op": "trash", "prefix": "f:", "key": "f:all"})
                self.assertEqual(node.http("DELETE", "/v1/tree?prefix=f:")[0], 200)
            add_siblings(self, node, count)
            return processor_s(node, work)
        self.check(5_000, cost_s)

    def test_conflicts(self):
        def cost_s(node, count):
            def work():
                for most, query in ((5, "?dry_run=true"), (5, ""), (6, ""), (9, "")):
                    self.sets_rules(node, [{"key": "n:*", "max": most}], query)
            self.applies(node, *({"op": "set", "key": f"n:{n}", "value": 9} for n in range(count)))
            return processor_s(node, work)
        self.check(5_000, cost_s)


if __name__ == "__main__":
    main()
