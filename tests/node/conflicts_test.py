#!/usr/bin/env python3
"""Conflicts, as an operator meets them: rules in a file, a queue, people who decide, a trail of it all.

usage: tests/node/conflicts_test.py PATH_TO_WEFT [unittest arguments]"""
import json
import shutil
import subprocess
import threading
from urllib.parse import quote

from program import DATA, DONE, USAGE, WEFT, Case, Node, clean_environment, eventually, main, run
from redis_wire import Door
from watch_test import Watch

RULES = """
region = "eu"

[[rule]]
key = "place:*"
field = "name"
resolve = "priority(oslo) > last_writer_wins"

[[rule]]
key = "kept:*"
resolve = "manual"
keeps_removes = true

[[rule]]
key = "gone:*"
resolve = "priority(oslo)"
keeps_removes = true

[[rule]]
key = "stock"
type = "counter"
min = 0
"""


class Pair(Case):
    """Two nodes with the same rules, which write while they are apart."""

    def setUp(self):
        super().setUp()
        self.config = self.place / "weft.toml"
        self.config.write_text(RULES)
        self.a = Node(self, "berlin", "--config", self.config)
        self.b = Node(self, "oslo", "--config", self.config, "--region", "north", "--peer", self.a.url)
        self.linked()

    def linked(self):
        eventually("linked", lambda: (self.b.peer("berlin") or {}).get("state") == "active")

    def apart(self, at_a, at_b):
        self.b.do("link pause", "berlin")
        eventually("apart", lambda: self.b.peer("berlin")["state"] == "paused")
        at_a(self.a)
        at_b(self.b)
        self.b.do("link resume", "berlin")
        self.alike()

    def alike(self):
        def same():
            one, other = self.a.status(), self.b.status()
            return all(one[what] == other[what] for what in ("version_vector", "digest"))
        eventually("both have all", same)

    def write(self, key, type="mv_register"):
        self.apart(lambda a: a.do("set", key, "ours", "--type", type),
                   lambda b: b.do("set", key, "theirs", "--type", type))

    def queue(self, node, *words):
        return [json.loads(line) for line in node.do("conflicts list", "--json", *words).splitlines()]

    def trail(self, node, *words):
        return [json.loads(line) for line in node.do("audit", "--json", *words).splitlines()]


class Settling(Pair):
    def test_a_rule_of_the_file_decides_on_both(self):
        self.apart(lambda a: a.do("put", "place:1", "name", "Wien"),
                   lambda b: b.do("put", "place:1", "name", "Vienna"))
        for node in (self.a, self.b):
            self.assertEqual(node.value("place:1"), {"name": "Vienna"})
            self.assertEqual(self.queue(node), [])
            [found] = self.queue(node, "--all")
            self.assertEqual((found["kind"], found["strategy"], found["result"]),
                             ("write_write", "priority(oslo)", ["Vienna"]))
            [entry] = self.trail(node, "--prefix", "place:")
            self.assertEqual((entry["outcome"], entry["field"], entry["result"]),
                             ("resolved", ["name"], ["Vienna"]))
        self.assertIn("priority(oslo) gives \"Vienna\"", self.a.do("conflicts show", "place:1"))
        self.assertIn("priority(oslo) gives \"Vienna\"", self.b.do("audit"))

    def test_json_is_shown_as_it_was_written(self):
        written = r'["\u00e9",1e400,{"a":1,"a":2}]'
        self.apart(lambda a: a.do("put", "place:1", "name", "Wien"),
                   lambda b: b.do("put", "place:1", "name", "--json", written))
        for words in ("conflicts list --all", "conflicts show place:1", "audit", "get place:1 --siblings"):
            for more in ((), ("--json",)):
                out = self.a.do(words, *more)
                self.assertEqual(out.count(written), 1 if words.startswith("get") and not more else 2, out)

    def test_what_waits_is_settled_by_a_person(self):
        self.write("k")
        for node in (self.a, self.b):
            self.assertEqual(sorted(node.value("k")), ["ours", "theirs"])
            self.assertEqual(node.status()["conflicts_waiting"], 1)
        [found] = self.queue(self.a)
        mine = next(s for s in found["siblings"] if s["value"] == "ours")
        self.assertEqual((mine["member"], mine["region"]), ("berlin", "eu"))
        self.assertIn("waiting for a person: ", self.a.do("status"))
        self.b.do("conflicts resolve", "k", "--take", mine["n"], "--who", "Ada", "--seen", found["id"])
        self.alike()
        for node in (self.a, self.b):
            self.assertEqual(node.value("k"), ["ours"])
            self.assertEqual(self.queue(node, "--all"), [])
            [waits, settled] = self.trail(node, "--key", "k")
            self.assertEqual((waits["outcome"], settled["outcome"], settled["who"], settled["strategy"]),
                             ("waits", "settled", "Ada", "manual"))
        self.refused(self.a.weft("conflicts resolve", "k", "--take", "1"), DATA, "not_found")
        self.refused(self.a.weft("conflicts resolve", "k", "--take", "1", "--seen", found["id"]), DATA,
                     "outdated", "look again")

    def test_the_ways_to_settle(self):
        for words, expected, stdin in [(("--value", "both"), ["both"], None), (("--value", "7"), [7], None),
                                       (("--value", "7", "--string"), ["7"], None),
                                       (("--value", ""), [""], None),
                                       (("--merge", "-"), ["merged by hand"], b"merged by hand\n")]:
            self.write("k")
            self.a.do("conflicts resolve", "k", *words, stdin=stdin)
            self.assertEqual(self.a.value("k"), expected)
            self.alike()
        self.write("k")
        merged = self.place / "merged"
        merged.write_text("5")
        self.a.do("conflicts resolve", "k", "--merge", merged)
        self.assertEqual(self.a.value("k"), [5])
        self.alike()
        self.write("k")
        self.a.do("conflicts resolve", "k", "--remove")
        self.refused(self.a.weft("get", "k"), DATA, "not_found")
        self.refused(self.a.weft("conflicts resolve", "k"), USAGE, "--take")
        self.refused(self.a.weft("conflicts resolve", "k", "--take", "1", "--remove"), USAGE, "excludes")
        who = {entry["who"] for entry in self.trail(self.a, "--strategy", "manual") if entry["who"]}
        self.assertEqual(len(who), 1)  # the user's name

    def test_a_remove_is_kept_where_the_rule_says(self):
        self.a.do("set", "kept:1", "old")
        self.alike()
        self.apart(lambda a: a.do("delete", "kept:1"), lambda b: b.do("set", "kept:1", "new"))
        [found] = self.queue(self.b)
        self.assertEqual(found["kind"], "delete_write")
        self.assertEqual(self.b.value("kept:1"), "new")
        siblings = json.loads(self.b.do("get", "kept:1", "--siblings", "--json"))["siblings"]
        self.assertEqual(sorted(s.get("value", "removed") for s in siblings), ["new", "removed"])
        self.assertIn("removed  berlin (eu)", self.b.do("get", "kept:1", "--siblings"))
        removal = next(s["n"] for s in found["siblings"] if s.get("removed"))
        self.b.do("conflicts resolve", "kept:1", "--take", removal)
        self.alike()
        for node in (self.a, self.b):
            self.assertEqual(node.do("keys"), "")

    def test_types_and_bounds(self):
        self.apart(lambda a: a.do("incr", "x"), lambda b: b.do("set", "x", "text"))
        [clash] = self.queue(self.a)
        self.assertEqual([s["value"] for s in clash["siblings"]], ["register", "counter"])
        lines = self.a.do("conflicts list", "x").splitlines()
        self.assertTrue(lines[0].startswith("x  type_clash, waits for "), lines)
        self.assertEqual(lines[1:], ["   1 register", "   2 counter"])
        self.a.do("incr", "x", "--type", "counter")
        self.refused(self.a.weft("conflicts resolve", "x", "--take", "2", "--seen", clash["id"]), DATA, "outdated")
        self.a.do("conflicts resolve", "x", "--take", "2", "--who", "Ada", "--seen", self.queue(self.a)[0]["id"])
        self.alike()
        self.assertEqual(self.b.value("x"), 2)
        self.assertIn("x  type_clash: register, counter; settled by Ada: counter", self.b.do("audit", "--key", "x"))
        self.a.do("incr", "stock", "3")
        self.alike()
        self.apart(lambda a: a.do("incr", "stock", "-2"), lambda b: b.do("incr", "stock", "-2"))
        [over] = self.queue(self.b)
        self.assertEqual((over["kind"], over["failed"]), ("bound", ["bound_exceeded: -1 is below 0"]))
        self.assertEqual([self.a.status()[f"conflicts_{what}"] for what in ("out_of_bounds", "failing")], [1, 0])
        self.assertIn("1 value outside of what a rule allows", self.a.do("status"))
        self.assertIn("conflict.bound_crossed", self.a.events())
        self.assertNotIn("strategy_failed", self.a.events())
        self.refused(self.b.weft("conflicts resolve", "stock", "--value", "-5"), DATA, "-5 is below 0")
        self.b.do("conflicts resolve", "stock", "--value", "0")
        self.alike()
        self.assertEqual((self.a.value("stock"), self.queue(self.a)), (0, []))

    def test_a_trail_and_a_queue_survive_kill_9(self):
        self.write("k")
        before = self.trail(self.b)
        self.b.kill()
        self.b.start()
        self.linked()
        self.assertEqual(self.trail(self.b), before)
        self.assertEqual(len(self.queue(self.b)), 1)

    def test_other_rules_decide_anew_what_is_open_and_nothing_else(self):
        self.write("over")
        self.b.do("conflicts resolve", "over", "--take", "1", "--who", "Ada")
        self.alike()
        self.write("open")
        before = self.trail(self.b)
        self.assertEqual([e["outcome"] for e in before], ["waits", "settled", "waits"])
        self.config.write_text(RULES + '[[rule]]\nkey = "o*"\nresolve = "max"\n')
        self.b.kill()
        self.b.start()
        eventually("decided anew", lambda: len(self.trail(self.b)) == 4)
        after = self.trail(self.b)
        self.assertEqual(after[:3], before)
        self.assertEqual((after[3]["key"], after[3]["strategy"], after[3]["result"]), ("open", "max", ["theirs"]))
        for _ in range(2):  # under the same rules nothing comes of a start, and nothing of a log that is replayed
            self.b.kill()
            self.b.start()
            self.linked()
            self.assertEqual(self.trail(self.b), after)

    def test_who_watches_sees_it_open_and_close(self):
        watch = subprocess.Popen([WEFT, "conflicts", "watch", "--dir", self.a.dir], stdout=subprocess.PIPE,
                                 env=clean_environment(), text=True)
        self.addCleanup(watch.wait)
        self.addCleanup(watch.stdout.close)
        self.addCleanup(watch.kill)
        lines = []
        threading.Thread(target=lambda: lines.extend(iter(watch.stdout.readline, "")), daemon=True).start()

        def opened():
            self.write("w")
            self.a.do("conflicts resolve", "w", "--value", "one", "--who", "Ada")
            self.alike()
            return len(lines) >= 2
        eventually("a conflict was told", opened)
        events = [json.loads(line) for line in list(lines)]
        self.assertEqual([e["event"] for e in events[-2:]], ["opened", "closed"])
        self.assertEqual((events[-1]["who"], events[-1]["key"]), ("Ada", "w"))

    def test_a_long_queue_comes_in_pages(self):
        def write(node, text):
            lines = [json.dumps({"key": f"q:{n:04}", "type": "mv_register", "value": text}) for n in range(30)]
            lines += [json.dumps({"key": "large", "field": [f"f{n}"], "type": "mv_register",
                                  "value": text + "x" * 900_000}) for n in range(12)]
            for line in lines:
                entry = json.loads(line)
                words = {"key": entry["key"], "type": entry["type"], "op": "set", "value": entry["value"]}
                if "field" in entry:
                    words["field"] = entry["field"]
                status, answer = node.http("POST", "/v1/ops", json.dumps([words]))
                self.assertEqual(status, 200, answer)
        self.apart(lambda a: write(a, "ours"), lambda b: write(b, "theirs"))
        self.assertEqual(len(self.queue(self.a, "q:")), 30)
        pages, after, sizes = [], "", []
        while after is not None:
            status, page = self.a.http("GET", f"/v1/conflicts?prefix=q:&limit=7&after={quote(after)}")
            self.assertEqual(status, 200)
            pages += [one["key"] for one in page["conflicts"]]
            sizes.append(len(page["conflicts"]))
            after = page["next"]
        self.assertEqual((pages, sizes), ([f"q:{n:04}" for n in range(30)], [7, 7, 7, 7, 2]))
        status, page = self.a.http("GET", "/v1/conflicts/large")  # 22 MB of them
        self.assertEqual(status, 200)
        self.assertLess(len(json.dumps(page)), 7 << 20)
        self.assertEqual(json.loads(page["next"])[0], "large")
        self.assertEqual(len(self.a.do("conflicts show", "large", "--json").splitlines()), 12)
        outcome = self.a.weft("conflicts list", "q:", "--limit", "3", "--json")
        self.assertEqual(len(outcome.out.splitlines()), 3)
        self.assertIn("there are more", outcome.err)
        for bad in ("x", "[]", '["k"]', '["k","coin"]', "[1,null]"):
            self.assertEqual(self.a.http("GET", f"/v1/conflicts?after={quote(bad)}")[0], 400, bad)
        self.refused(self.a.weft("conflicts list", "--limit", "0"), USAGE, "--limit")

    def test_a_rule_that_takes_the_remove_reads_as_absent(self):
        self.a.do("set", "gone:1", "old", "--type", "mv_register")
        self.alike()
        self.apart(lambda a: a.do("set", "gone:1", "new", "--type", "mv_register"),
                   lambda b: b.do("delete", "gone:1"))
        for node in (self.a, self.b):
            [found] = self.queue(node, "--all")
            self.assertEqual((found["strategy"], found["result"]), ("priority(oslo)", []))
            self.refused(node.weft("get", "gone:1"), DATA, "not_found")
            self.assertIn("removed", node.do("get", "gone:1", "--siblings"))

    def test_a_map_whose_remove_wins_is_absent_for_every_reader(self):
        self.a.do("put", "gone:1", "name", "Ada")
        self.a.do("put", "gone:2", "name", "Bo")
        self.alike()
        self.apart(lambda a: a.do("put", "gone:1", "name", "Grace"), lambda b: b.do("delete", "gone:1"))
        self.refused(self.a.weft("get", "gone:1"), DATA, "not_found")
        self.assertIn("removed", self.a.do("get", "gone:1", "--siblings"))
        self.assertEqual(self.a.do("keys").split(), ["gone:2"])
        self.assertNotIn("gone:1", self.a.do("export"))
        self.assertEqual(self.a.do("sql", "--csv", "select key from gone").split(), ["key", "gone:2"])
        self.refused(self.a.weft("delete", "gone:1"), DATA, "not_found")
        redis = Door(self, "rome", "--config", self.config, "--peer", self.a.url, "--redis-area", "")
        self.converged(self.a, redis)
        self.assertEqual([redis("keys", "*"), redis("dbsize"), redis("hgetall", "gone:1")], [[b"gone:2"], 1, []])

    def test_over_http(self):
        self.write("k")
        status, found = self.a.http("GET", "/v1/conflicts?prefix=k")
        self.assertEqual((status, len(found["conflicts"]), found["next"]), (200, 1, None))
        one = found["conflicts"][0]
        for body in ("[]", "{}", '{"id": 5}', json.dumps({"id": one["id"]}),
                     json.dumps({"id": one["id"], "take": 3}),
                     json.dumps({"id": one["id"], "take": 1, "value": 2}),
                     json.dumps({"id": one["id"], "value": 1 << 64}),
                     json.dumps({"id": one["id"], "take": 1, "who": "x" * 300})):
            status, answer = self.a.http("POST", "/v1/conflicts/k", body)
            self.assertEqual((status, answer["error"]["code"]), (400, "invalid_argument"), body)
        stale = json.dumps({"id": "0" * 16, "take": 1})
        status, answer = self.a.http("POST", "/v1/conflicts/k", stale)
        self.assertEqual((status, answer["error"]["code"]), (409, "outdated"))
        good = json.dumps({"id": one["id"], "value": "x", "who": "Ada"})
        status, answer = self.a.http("POST", "/v1/conflicts/k?ack=majority", good)
        self.assertEqual(status, 200)
        self.assertEqual(self.a.http("GET", "/v1/conflicts/k")[0], 404)
        pages, start = [], ""
        while start is not None:
            status, page = self.a.http("GET", f"/v1/audit?limit=1&from={start}")
            pages += page["entries"]
            start = page["next"]
        self.assertEqual([e["outcome"] for e in pages], ["waits", "settled"])
        self.assertEqual(self.a.http("GET", "/v1/audit?since=x")[0], 400)

    def test_siblings_of_the_fields_of_a_map_are_given(self):
        self.apart(lambda a: a.do("put", "place:1", "name", "Wien"),
                   lambda b: b.do("put", "place:1", "name", "Vienna"))
        self.a.do("put", "place:1", "size", "2")
        fields = self.a.http("GET", "/v1/objects/place:1?siblings=true")[1]["field_siblings"]
        self.assertEqual([(f["field"], f["type"]) for f in fields], [(["name"], "register")])
        self.assertEqual(sorted(s["value"] for s in fields[0]["siblings"]), ["Vienna", "Wien"])
        text = self.a.do("get", "place:1", "--siblings")
        self.assertIn("name  register\n", text)
        self.assertIn('"Vienna"  oslo (north)', text)
        self.a.do("incr", "n")
        outcome = self.a.weft("get", "n", "--siblings")
        self.assertNotEqual(outcome.returncode, DONE)
        self.assertIn("a counter has no siblings", outcome.err)

    def test_the_trail_is_asked_by_time_strategy_and_replica(self):
        self.write("k")
        self.a.do("set", "k", "over")
        self.alike()
        self.assertEqual(len(self.trail(self.a, "--since", "1h")), 2)
        self.assertEqual(self.trail(self.a, "--until", "1h"), [])
        self.assertEqual(self.trail(self.a, "--since", "2999-01-01T00:00:00Z"), [])
        self.assertEqual(len(self.trail(self.a, "--since", "2001-01-01T00:00:00.500Z")), 2)
        self.assertEqual([e["outcome"] for e in self.trail(self.a, "--strategy", "overwritten")], ["settled"])
        for writer in ("berlin", "oslo", self.b.status()["replica_id"]):
            self.assertEqual(len(self.trail(self.a, "--replica", writer)), 2, writer)
        self.assertEqual(self.trail(self.a, "--replica", "rome"), [])
        for time in ("yesterday", "2026-02-30T00:00:00Z", "2026-01-01T24:00:00Z"):
            self.refused(self.a.weft("audit", "--since", time), USAGE, "is not a valid time")

    def test_what_others_wrote_makes_no_line_of_its_own(self):
        key = "k\x1b[2J\u009b1m\u202e\0"
        self.apart(lambda a: a.ops({"op": "set", "key": key, "type": "mv_register", "value": "ours"}),
                   lambda b: b.ops({"op": "set", "key": key, "type": "mv_register", "value": "theirs"}))
        forged = 'Bob: "b"\n2026-11-22T22:40:13.871Z  pay  write_write: "a" of berlin; settled by Eve'
        listed = self.b.do("conflicts list")
        [found] = self.queue(self.b)
        status, _ = self.b.http("POST", f"/v1/conflicts/{quote(key)}",
                                json.dumps({"id": found["id"], "take": 1, "who": forged + "\0"}))
        self.assertEqual(status, 200)
        self.alike()
        told = self.a.do("audit")
        self.assertEqual(len(told.splitlines()), 2)
        self.assertIn("settled by Bob: \"b\"\\n2026-", told)
        for text in (told, listed, self.a.do("keys")):
            self.assertIn("k\\u001b[2J\\u009b1m\\u202e\\u0000", text)
            for steers in "\x1b\u009b\u202e\0":
                self.assertNotIn(steers, text)
        self.assertEqual({entry["key"] for entry in self.trail(self.a)}, {key})

    def test_text_says_why_something_waits(self):
        self.a.do("incr", "stock", "-3")
        self.assertIn("waits for a person (bound_exceeded: -3 is below 0)", self.a.do("audit"))

    def test_a_merge_that_is_no_text_says_so(self):
        self.write("k")
        merged = self.place / "merged"
        merged.write_bytes(b"caf\xe9")
        self.refused(self.a.weft("conflicts resolve", "k", "--merge", merged), DATA, "merged: it is no UTF-8")
        refused = self.a.weft("conflicts list", "--limit", "0")
        self.refused(refused, USAGE, "--limit", "not a whole number from 1 to 4294967296")

    def test_a_page_goes_on_where_an_entry_begins(self):
        for key in ("k1", "k2"):
            self.write(key)
        first = self.a.http("GET", "/v1/audit?limit=1")[1]
        self.assertEqual((len(first["entries"]), first["damaged"]), (1, []))
        rest = self.a.http("GET", f"/v1/audit?from={first['next']}")[1]
        self.assertEqual((len(rest["entries"]), rest["damaged"]), (1, []))
        for inside in (31, first["next"] + 3):
            status, answer = self.a.http("GET", f"/v1/audit?from={inside}")
            self.assertEqual((status, answer["error"]["code"]), (400, "invalid_argument"))


class Configuration(Case):
    def config(self, text):
        path = self.place / "weft.toml"
        path.write_text(text)
        return path

    def test_the_command_line_has_the_last_word(self):
        path = self.config('name = "file"\nregion = "eu"\nsync = "interval"\n'
                           'listen = ["tcp://127.0.0.1:0"]\naudit_days = 1\n')
        node = Node(self, "a", "--config", path, "--region", "north", listen=None)
        status = node.status()
        self.assertEqual((status["name"], status["region"], status["sync"]), ("a", "north", "interval"))
        self.assertEqual(len(status["listen"]), 1)

    def test_what_is_wrong_is_said_with_its_line(self):
        for text, line, why in [("nmae = 1", 1, "no option 'nmae'; did you mean 'name'? There are: ack, advertise"),
                                ("\nname = 5", 2, "text in quotes"),
                                ('\n\n[[rule]]\nresolve = "coin"', 4, "no strategy 'coin'; there are"),
                                ('[[rule]]\nkey = "a*b"', 1, "'*' is allowed only at the end"),
                                ("[[rule]]\nsize = 1", 2, "no part of a rule 'size'"),
                                ("[[rule]]\nreslove = 1", 2, "did you mean 'resolve'?"),
                                ('[[rule]]\nresolve = "dominanec"', 2, "did you mean 'dominance'?"),
                                ('[[rule]]\nkey="a"\n[[rule]]\nkey="b"\n[[rule]]\nkey="a"', 5, "to the same"),
                                ('[[rule]]\nfield="na*"', 1, "name each field in a rule of its own"),
                                ("[rule]\n", 1, "two brackets"), ("sync = 'often'", 1, "commit"),
                                ("audit_days = 0", 1, "a whole number from 1 to 36500"),
                                ("audit_bytes_max = 10", 1, "a whole number from 2097152 to"),
                                ('[[rule]]\ntype = "set"', 1, "rules are for register and mv_register"),
                                ("log_bytes_max = -1", 1, "a whole number"), ("name =", 1, "invalid TOML")]:
            outcome = run("serve", "--dir", self.place / "a", "--config", self.config(text))
            self.assertEqual(outcome.returncode, USAGE, text)
            self.assertIn(f"weft.toml:{line}: ", outcome.err, text)
            self.assertIn(why, outcome.err, text)
        outcome = run("serve", "--dir", self.place / "a", "--config", self.place / "missing")
        self.assertEqual(outcome.returncode, USAGE)
        self.assertIn("cannot be read", outcome.err)
        outcome = run("serve", "--dir", self.place / "a", "--config", self.place)
        self.assertEqual(outcome.returncode, USAGE)
        self.assertIn("cannot be read: it is a directory", outcome.err)

    def test_who_has_other_rules_is_named(self):
        a = Node(self, "a", "--read-only", "--config", self.config('[[rule]]\nresolve = "max"'))
        b = Node(self, "b", "--read-only", "--config", self.config('[[rule]]\nresolve = "min"'), "--peer", a.url)
        eventually("linked", lambda: (b.peer("a") or {}).get("state") == "active")
        self.assertTrue(b.peer("a")["other_rules"])
        self.assertIn("a settles conflicts by other rules", b.do("status"))
        eventually("said", lambda: "conflict.other_rules" in a.events())
        self.assertIn("'b' has other conflict rules", a.weft("health").out)
        self.converged(a, b)
        self.assertEqual(b.do("verify").splitlines()[0], "a: equal")
        self.assertIn("'a' has other conflict rules", b.do("verify"))
        compared, = json.loads(b.do("verify", "--json"))["peers"]
        self.assertEqual((compared["outcome"], compared["other_rules"]), ("equal", True))
        self.assertEqual(b.stop(), DONE)

    def test_a_sender_of_bundles_with_other_rules_is_named(self):
        a = Node(self, "a", "--config", self.config('[[rule]]\nresolve = "max"'))
        b = Node(self, "b")
        a.do("set", "limit", "5")
        a.do("bundle", self.place / "a.bundle")
        b.do("apply", self.place / "a.bundle")
        self.assertIn("rules: 'a' has other conflict rules", b.do("status"))

    def test_each_restore_names_the_rules_of_its_backup(self):
        a, backups = Node(self, "a"), self.place / "backups"
        a.do("set", "limit", "5", "--area", "shop")
        a.do("backup", backups, "--name", "plain")
        a.stop()
        a.start("--config", self.config('[[rule]]\nkey = "limit"\nresolve = "min"'))
        a.do("set", "other", "1")
        a.do("backup", backups, "--name", "ruled")

        def restore(*words):
            outcome = run("restore", backups, "--dir", self.place / "copy", "--dry-run", *words)
            self.assertEqual(outcome.returncode, DONE, outcome.err)
            return outcome.out
        for words in [(), ("--at", "ruled"), ("--area", "shop"), ("--replace", "a")]:
            self.assertIn("made under conflict rules", restore(*words), words)
            self.assertEqual(json.loads(restore("--json", *words))["rules"], ["limit: min"], words)
        self.assertNotIn("rules", restore("--at", "plain"))
        self.assertIn("made under conflict rules", restore().splitlines()[-1], "a runbook shows that line")
        vector = ",".join(f"{id}:{n}" for id, n in a.status()["version_vector"].items())
        self.assertIn("made under conflict rules", restore("--at", "{" + vector + "}"))

        a.stop()
        a.start()
        self.assertNotEqual(a.weft("backup", backups, "--name", "ruled").returncode, DONE)
        self.assertIn("made under conflict rules", restore(), "a refused backup changes nothing")
        note = min((backups / "rules/backups/a").iterdir())
        note.write_bytes(b"damaged")
        self.assertIn("made under conflict rules", restore())

    def test_an_archiving_member_without_rules_does_not_hide_those_of_another(self):
        archive = self.place / "archive"
        a = Node(self, "a", "--config", self.config('[[rule]]\nresolve = "min"'))
        a.do("set", "limit", "5")
        change = a.ops({"op": "set", "key": "limit", "value": 6})[1]["change"]
        a.stop()
        a.start("--archive", archive)
        eventually("archived", lambda: a.status()["archive"]["complete_until"])
        b = Node(self, "b", "--join", a.url, "--archive", archive)
        eventually("archived", lambda: b.status()["archive"]["complete_until"])
        self.assertEqual((b.stop(), a.stop()), (DONE, DONE))
        for words in [(), ("--before", change)]:
            outcome = run("restore", archive, "--dir", self.place / "copy", "--dry-run", *words)
            self.assertIn("rule       *: min", outcome.out, outcome.err)


class UnderRules(Pair):
    def restart(self, rules):
        self.a.stop()
        self.config.write_text(rules)
        self.a.start()

    def test_an_export_begins_with_the_value_that_is_read(self):
        self.apart(lambda a: a.do("set", "limit", "5", "--type", "mv_register"),
                   lambda b: b.do("set", "limit", "80", "--type", "mv_register"))
        for how, exported in [("min", [5, 80]), ("max", [80, 5]), ("sum", [85, 80, 5]), ("manual", [80, 5])]:
            self.restart(f'[[rule]]\nresolve = "{how}"')
            self.assertEqual(json.loads(self.a.do("export"))["value"], exported, how)

    def test_a_watch_that_resumes_under_other_rules_begins_with_the_state(self):
        self.write("name")
        watch = Watch(self, self.a, **{"from": "state"})
        watch.until(lambda line: line.get("state") == "complete")
        self.a.do("set", "later", "1")
        self.assertEqual(Watch(self, self.a, **{"from": watch.position}).line()["key"], "later")
        self.assertEqual(Watch(self, self.b, **{"from": watch.position}).line()["key"], "later")
        self.assertEqual(Watch(self, self.a, **{"from": "0"}).line()["changes"][0]["what"], "write")
        watch.close()
        self.restart('[[rule]]\nresolve = "min"')
        again = Watch(self, self.a, **{"from": watch.position})
        self.assertEqual(again.line(), {"state": "begins"})
        again.until(lambda line: line.get("state") == "complete")
        self.a.do("set", "last", "1")
        self.assertEqual(Watch(self, self.a, **{"from": again.position}).line()["key"], "last")


class Stored(Pair):
    MIN = '[[rule]]\nkey = "limit"\nresolve = "min"\n'

    def setUp(self):
        super().setUp()
        self.apart(lambda a: a.do("set", "limit", "5"), lambda b: b.do("set", "limit", "80"))
        eventually("the rules of the options are stored",
                   lambda: self.a.status()["rules_revision"] == self.b.status()["rules_revision"] == 1)

    def file(self, text):
        (self.place / "rules.toml").write_bytes(text.encode())
        return self.place / "rules.toml"

    def test_rules_are_tried_set_and_restored(self):
        self.assertIn("revision 1, stored in the cluster: 4 rules", self.a.do("rules"))
        rules = self.file("\ufeff" + self.MIN.replace("\n", "\r\n"))
        self.assertRegex(self.a.do("rules set", rules, "--dry-run"), r"1 value would read.*\n.*\n- +limit +80 +5\n")
        self.assertEqual(self.a.value("limit"), 80)
        self.assertIn("revision 2, stored in the cluster: 1 rule\n  limit: min", self.a.do("rules set", rules))
        self.assertEqual(self.a.value("limit"), 5)
        eventually("oslo follows", lambda: self.b.value("limit") == 5)
        self.assertTrue(json.loads(self.b.do("rules", "--json"))["overrides"])

        self.a.do("backup", self.place / "backups")
        restored = run("restore", self.place / "backups", "--dir", self.place / "copy", "--name", "copy")
        self.assertIn("revision 2 of the stored conflict rules", restored.out)
        self.assertEqual(Node(self, "copy").value("limit"), 5)

    def test_a_bad_file_is_refused_whole_with_its_line(self):
        for text, why in [('[[rule]]\nresolve = "nearest"', "5: no strategy 'nearest'"),
                          ('[[rules]]\nresolve = "max"', "4: expected only [[rule]] tables"),
                          (self.MIN, "4: rules 'limit: min' and"), ("[[rule", "4: invalid TOML")]:
            outcome = self.a.weft("rules set", self.file(self.MIN + text))
            self.assertNotEqual(outcome.returncode, DONE)
            self.assertIn(f"rules.toml:{why}", outcome.err)
        self.assertEqual(self.a.status()["rules_revision"], 1)

    def test_the_settings_of_the_route_give_the_same_rules_again(self):
        self.a.do("rules set", self.file(RULES.replace('region = "eu"', "") + "max = 5.0\n" +
                                         '[[rule]]\nresolve = "custom(own) > max"\ncheck = "even"'))
        _, before = self.a.http("GET", "/v1/rules")
        _, after = self.a.http("POST", "/v1/rules", json.dumps(before["settings"]))
        self.assertEqual((after["revision"], after["version"]), (3, before["version"]))
        self.assertIn("to 5.0", " ".join(after["rules"]))
        for body in ["", "{}", "[1]", '[{"reslove": "min"}]', '[{"min": "1"}]', '[{"type": "set"}]']:
            self.assertEqual(self.a.http("POST", "/v1/rules", body)[0], 400, body)

    def test_a_node_without_the_function_neither_overwrites_nor_exports(self):
        self.a.do("set", "other", "1")
        self.a.do("rules set", self.file('[[rule]]\nresolve = "custom(nearest) > max"\ncheck = "even"'))
        self.assertIn("lacks functions that the rules name: 'even', 'nearest'", self.a.weft("health").out)
        self.assertIn("lacks the resolver 'nearest'", self.a.weft("set", "limit", "81").err)
        outcome = self.a.weft("export")
        self.assertEqual((outcome.returncode, json.loads(outcome.out)["key"]), (DATA, "other"))
        self.assertIn("limit", outcome.err)
        self.a.do("conflicts resolve", "limit", "--value", "6")
        self.a.do("set", "limit", "7")

    def test_a_node_without_the_function_converts_no_conflict(self):
        self.apart(lambda a: a.ops({"op": "set", "key": "j", "value": {"a": 5}}),
                   lambda b: b.ops({"op": "set", "key": "j", "value": {"a": 80}}))
        self.apart(lambda a: a.do("set", "words", "ours"), lambda b: b.do("set", "words", "theirs"))
        self.a.do("rules set", self.file('[[rule]]\nresolve = "custom(nearest)"\n[[rule]]\nkey = "n"\nmax = inf'))
        for key, to in (("j", "map"), ("words", "text")):
            outcome = self.a.weft("convert", key, "--type", to)
            self.assertIn("lacks the resolver", outcome.err, outcome.out)

    def test_an_area_is_restored_with_its_rules_from_any_backup(self):
        def limit_in(name, backups, *words):
            run("restore", self.place / backups, "--dir", self.place / name, "--name", name, *words)
            return Node(self, name).value("limit", "--area", "x")
        self.a.do("set", "first", "1", "--area", "x")
        eventually("oslo has the area", lambda: self.b.weft("get", "first", "--area", "x").returncode == DONE)
        self.apart(lambda a: a.do("set", "limit", "5", "--area", "x"),
                   lambda b: b.do("set", "limit", "80", "--area", "x"))
        eventually("both values are here", lambda: self.a.value("limit", "--area", "x") == 80)
        self.a.do("rules set", self.file(self.MIN))
        self.a.do("backup", self.place / "alone", "--area", "x")
        self.assertEqual(limit_in("one", "alone"), 5)
        for name in ("whole", "unnoted"):
            self.a.do("backup", self.place / name)
        shutil.rmtree(self.place / "unnoted/rules")  # as 0.5.0 writes it
        self.assertEqual(limit_in("two", "unnoted", "--area", "x"), 5)
        self.a.do("rules set", self.file(self.MIN.replace("min", "sum")))
        self.a.do("backup", self.place / "whole", "--area", "x")
        self.assertEqual(limit_in("three", "whole"), 85)

    def test_a_disk_that_went_back_learns_the_newer_rules(self):
        self.a.do("rules set", self.file(self.MIN.replace("min", "sum")))
        eventually("oslo follows", lambda: self.b.value("limit") == 85)
        self.b.stop()
        shutil.copytree(self.b.dir, self.place / "earlier")
        self.b.start()
        self.a.do("rules set", self.file(self.MIN))
        eventually("oslo follows", lambda: self.b.value("limit") == 5)
        self.b.stop()
        newer = (self.b.dir / "rules.weft").read_bytes()
        shutil.rmtree(self.b.dir)
        shutil.copytree(self.place / "earlier", self.b.dir)
        (self.b.dir / "rules.weft").write_bytes(newer)
        self.a.stop()
        self.assertEqual(self.b.start().value("limit"), 85, "the state corrects the file")
        self.a.start("--peer", self.b.url)
        eventually("it catches up", lambda: self.b.value("limit") == 5)

    def test_a_member_that_rejoins_takes_the_rules_of_the_cluster(self):
        c = Node(self, "cork", "--join", self.a.url)
        self.a.do("set", "seen", "1", "--ack", "replicated=3")
        c.stop()
        self.a.do("member remove", "cork")
        self.a.do("rules set", self.file(self.MIN))
        c.start()
        eventually("it is told", lambda: "member.removed" in c.events())
        for _ in range(2):
            c.do("rules set", self.file(self.MIN.replace("min", "sum")))
        self.assertEqual(c.value("limit"), 85)
        c.stop()
        c.start("--rejoin")
        eventually("it is back", lambda: "rejoin.done" in c.events())
        self.converged(self.a, c)
        self.assertEqual([(one.value("limit"), one.status()["rules_revision"]) for one in (self.a, c)], [(5, 2)] * 2)

    def test_the_kept_rules_are_encrypted_and_may_be_damaged(self):
        key = self.place / "dir.key"
        run("key", "new", key)
        self.a.do("rules set", self.file(self.MIN))
        self.a.stop()
        kept = self.a.dir / "rules.weft"
        kept.write_bytes(kept.read_bytes()[:-1])
        self.assertEqual(self.a.start().value("limit"), 5)
        self.assertIn("rules.damaged", self.a.events())
        self.a.stop()
        self.assertIn(b"limit", kept.read_bytes())
        outcome = run("rekey", "--dir", self.a.dir, "--to", key)
        self.assertEqual(outcome.returncode, DONE, outcome.err)
        self.assertFalse([one for one in self.a.dir.glob("*rules*") if b"limit" in one.read_bytes()])
        self.assertEqual(self.a.start("--dir-key", key).value("limit"), 5)
        self.assertEqual(self.a.events().count("rules.damaged"), 1)


if __name__ == "__main__":
    main()
