#!/usr/bin/env python3
"""Many keys deleted and brought back, and nodes that hang: real processes, as in node_test.py.

usage: tests/node/commands_test.py PATH_TO_WEFT [unittest arguments]"""
import json
import os
import pty
import shlex
import signal
import socket
import subprocess
import time

from program import DATA, NO_NODE, USAGE, WEFT, Case, Node, clean_environment, eventually, main, run


class Deletions(Case):
    def setUp(self):
        super().setUp()
        self.a = Node(self, "a")
        lines = "".join(json.dumps({"id": n, "v": 1}) + "\n" for n in range(2500))
        self.a.do("import", "-", "--prefix", "tmp:", stdin=lines.encode())
        self.a.do("set", "kept", "1")

    def test_all_keys_of_a_prefix_go(self):
        planned = self.a.do("delete", "--prefix", "tmp:", "--dry-run")
        self.assertIn("2500 keys would be deleted", planned)
        self.assertEqual(self.a.do("keys", "--count"), "2501")
        self.assertIn("2500 keys deleted, in 3 changes", self.a.do("delete", "--prefix", "tmp:"))
        self.assertEqual(self.a.do("keys"), "kept")
        self.assertIn("0 keys deleted", self.a.do("delete", "--prefix", "tmp:"))

    def test_several_keys_go_and_others_are_named(self):
        self.a.do("incr", "stock", "5", "--at-least", "0")
        outcome = self.a.weft("delete", "tmp:1", "stock", "tmp:2", "nothing", "tmp:3")
        self.assertEqual(outcome.returncode, DATA)
        self.assertIn("3 keys deleted", outcome.out)
        self.assertIn("'nothing'", outcome.err)
        self.assertIn("cannot be removed", outcome.err)
        self.assertEqual(self.a.do("keys", "tmp:", "--count"), "2497")
        told = json.loads(self.a.do("delete", "tmp:4", "tmp:5", "--json"))
        self.assertEqual((told["keys"], told["changes"], told["refused"]), (2, 1, []))
        self.assertEqual(self.a.do("delete", "tmp:6"), "")
        self.refused(self.a.weft("delete", "tmp:6"), DATA, "no object 'tmp:6'")

    def test_a_dry_run_counts_what_would_go(self):
        self.a.do("incr", "stock", "5", "--at-least", "0")
        self.a.do("incr", "tmp:10:count")
        self.a.do("put", "tmp:100", "note", "x")
        for words, keys in ((("tmp:1", "tmp:1"), 1), (("stock", "tmp:2"), 1), (("--prefix", "sto"), 0),
                            (("tmp:3", "--field", "nothing"), 0),
                            (("tmp:3", "--type", "counter"), 0), (("--prefix", "tmp:10", "--type", "counter"), 1),
                            (("--prefix", "tmp:10", "--field", "note"), 1)):
            with self.subTest(words):
                planned, done = (self.a.weft("delete", *words, "--json", *more) for more in (["--dry-run"], []))
                self.assertEqual([json.loads(one.out)["keys"] for one in (planned, done)], [keys, keys])
                self.assertEqual(planned.returncode, done.returncode)
        self.a.do("delete", "tmp:4", "tmp:4")

    def test_nothing_goes_by_accident(self):
        self.refused(self.a.weft("delete"), USAGE, "--prefix")
        self.refused(self.a.weft("delete", "--prefix", ""), USAGE, "--all")
        self.refused(self.a.weft("delete", "tmp:1", "--prefix", "tmp:"), USAGE)
        self.refused(self.a.weft("delete", "tmp:1", "--dryrun"), USAGE, "--dry-run")
        ours, theirs = pty.openpty()
        words = [WEFT, "delete", "--prefix", "tmp:", "--dir", self.a.dir]
        for said, left in ((b"\n", "2500"), (b"n\n", "2500"), (b"y\n", "0")):
            asked = subprocess.Popen(words, stdin=theirs, stdout=subprocess.DEVNULL, stderr=theirs,
                                     env=clean_environment())
            os.write(ours, said)
            asked.wait(60)
            self.assertEqual(self.a.do("keys", "tmp:", "--count"), left)
            self.assertIn(b"Delete 2500 keys that begin with 'tmp:'? [y/N]", os.read(ours, 10_000))
        os.close(ours)
        os.close(theirs)

    def test_over_http_a_page_goes_with_each_request(self):
        self.a.do("incr", "tmp:stock", "5", "--at-least", "0")
        deleted, after = 0, ""
        while after is not None:
            status, answer = self.a.http("DELETE", f"/v1/objects?prefix=tmp:&after={after}")
            self.assertEqual(status, 200)
            deleted, after = deleted + answer["deleted"], answer["next"]
        self.assertEqual(deleted, 2500)
        self.assertEqual([one["key"] for one in answer["refused"]], ["tmp:stock"])
        self.assertEqual(self.a.do("keys"), "kept\ntmp:stock")
        self.assertEqual(self.a.http("DELETE", "/v1/objects")[0], 400)


class Reverts(Case):
    """A mass deletion, and what colleagues wrote since."""

    def setUp(self):
        super().setUp()
        self.a = Node(self, "a")
        self.b = Node(self, "b", "--peer", self.a.url)
        for n in range(4):
            self.a.ops({"op": "put", "key": f"order:{n}", "field": "state", "value": "open"},
                       {"op": "put", "key": f"order:{n}", "field": "sum", "value": n})
        self.a.do("add", "order:tags", "red", "green")
        self.a.do("incr", "order:count", "4")
        self.a.do("set", "order:note", "first")
        self.converged(self.a, self.b)
        _, answer = self.a.ops(*({"op": "delete", "key": key} for key in self.a.do("keys", "order:").split()
                                 if key != "order:note"))
        self.accident = answer["change"]
        self.converged(self.a, self.b)
        self.b.do("put", "order:9", "state", "new")  # a new order …
        self.b.do("put", "order:1", "state", "paid")  # … one that was begun anew …
        self.b.do("incr", "order:count", "1")
        self.b.do("set", "order:note", "second")  # … and what was never deleted
        self.converged(self.a, self.b)

    def expect_all_there(self):
        self.converged(self.a, self.b)
        self.assertEqual(self.b.value("order:0"), {"state": "open", "sum": 0})
        self.assertEqual(self.b.value("order:1"), {"state": "paid", "sum": 1})
        self.assertEqual(self.b.value("order:9"), {"state": "new"})
        self.assertEqual(sorted(self.b.value("order:tags")), ["green", "red"])
        self.assertEqual(self.b.value("order:count"), 5)
        self.assertEqual(self.b.value("order:note"), "second")

    def test_one_change_is_undone(self):
        told = self.a.do("revert", "--change", self.accident)
        self.assertRegex(told, r"a +deleted .* 6 +1\n")
        self.assertRegex(told, r"b +wrote ")
        self.assertIn("look again as they would without that change", told)
        self.expect_all_there()
        self.assertIn("nothing to do", self.a.do("revert", "--change", self.accident, "order:0", "--yes"))

    def test_only_deletions_are_undone(self):
        words = ("--prefix", "order:", "--before", self.accident, "--deleted")
        planned = json.loads(self.b.do("revert", *words, "--dry-run", "--json"))
        self.assertEqual((planned["keys"], planned["returning"], planned["going"]), (6, 4, 0))
        self.assertEqual([(one["member"], one["did"], one["keys"]) for one in planned["who"]],
                         [("a", "deleted", 6), ("b", "wrote", 2)])
        self.b.do("revert", *words)
        self.expect_all_there()
        self.assertIn("nothing was deleted", self.a.do("revert", *words))

    def test_what_came_after_the_summary_stays(self):
        words = ("--prefix", "order:", "--before", self.accident)
        planned = self.a.do("revert", *words, "--dry-run")
        self.assertIn("newer than that moment, and would be deleted; --deleted", planned)
        asked = {"prefixes": ["order:"], "dry_run": True, "before": self.accident}
        _, plan = self.a.http("POST", "/v1/revert", json.dumps(asked))
        self.a.do("set", "order:10", "later")
        asked = {"prefixes": ["order:"], "to": plan["to"], "since": plan["since"]}
        status, _ = self.a.http("POST", "/v1/revert", json.dumps(asked))
        self.assertEqual(status, 200)
        self.assertEqual(self.a.do("get", "order:10"), "later")
        self.assertEqual(self.a.do("get", "order:note"), "first")
        self.refused(self.a.weft("get", "order:9"), DATA)

    def test_what_is_wrong_is_refused(self):
        self.refused(self.a.weft("revert", "--change", "yesterday"), DATA, "yesterday")
        self.refused(self.a.weft("revert", "--change", self.accident, "--to", "1h"), USAGE)
        self.refused(self.a.weft("revert", "--change", self.accident, "kept"), DATA, "wrote no such key")


class Messages(Case):
    def test_a_command_in_a_message_can_be_pasted(self):
        a = Node(self, "a")

        def words_in(said, command):
            return shlex.split(said[said.index(f"weft {command} "):].split("\n")[0])[2:]
        a.do("set", "it's 1", "one")
        a.do("revert", *words_in(a.do("delete", "--prefix", "it's "), "revert"))
        a.do("convert", *words_in(a.weft("edit", "it's 1").err, "convert"))
        self.assertEqual((a.type("it's 1"), a.value("it's 1")), ("text", "one"))
        a.do("apply", *words_in(a.do("bundle", self.place / "for oslo"), "apply"))
        a.do("backup", self.place / "backups")
        restored = run("restore", self.place / "backups", "--dir", self.place / "new one", "--name", "la paz")
        self.assertEqual(words_in(restored.out, "serve"), ["--dir", str(self.place / "new one"), "--name", "la paz"])

    def test_a_file_that_cannot_be_written_is_named_with_its_folder(self):
        a = Node(self, "a")
        a.do("topology set", "mesh")
        for words in (("bundle", "no-such/x"), ("topology", "--svg", "no-such/x")):
            self.assertIn(f"no-such/x in {os.getcwd()}: No such file", a.weft(*words).err)

    def test_each_address_that_was_not_reached_has_a_line(self):
        a = Node(self, "a", "--join", f"unix:{self.place}/nobody")
        eventually("it is named", lambda: f"has not reached\n  unix:{self.place}/nobody: " in a.do("members"))


class Silence(Case):
    """Each command ends at a node that takes connections and says nothing."""

    COMMANDS = ("get k", "set k 1", "incr k", "keys", "delete k", "delete --prefix k", "export", "watch", "snapshot",
                "verify", "members", "topology", "conflicts list", "audit", "claim", "revert --all --to 1h",
                "backup /tmp/nowhere", "stop", "status", "health", "primary", "link pause oslo", "dr status",
                "token list", "reload", "put k 0 v", "import -", "primary run --job j -- true",
                "primary run --once -- true")

    def expect_end(self, directory):
        began = time.monotonic()
        running = {words: subprocess.Popen([WEFT, "--dir", directory, *words.split()], stdin=subprocess.DEVNULL,
                                           stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True,
                                           env=clean_environment()) for words in self.COMMANDS}
        for words, one in running.items():
            with self.subTest(words):
                err = one.communicate(timeout=120)[1]
                self.assertEqual(one.returncode, NO_NODE, err)
                self.assertIn("it hangs, or is stopped", err)
        self.assertLess(time.monotonic() - began, 100)

    def test_a_node_that_is_stopped(self):
        a = Node(self, "a")
        a.process.send_signal(signal.SIGSTOP)
        try:
            outcome = a.weft("incr", "visits", "--timeout", "1")
            self.refused(outcome, NO_NODE, "has not answered for 3 s", "whether it did what was asked is not known")
            self.expect_end(a.dir)
        finally:
            a.process.send_signal(signal.SIGCONT)

    def test_what_takes_connections_and_says_nothing(self):
        (self.place / "b").mkdir()
        with socket.socket(socket.AF_UNIX) as silent:
            silent.bind(str(self.place / "b/control.sock"))
            silent.listen(200)
            self.expect_end(self.place / "b")

    def test_a_node_that_only_takes_long_is_waited_for(self):
        a = Node(self, "a")
        a.do("set", "k", "1")
        b = Node(self, "b", "--peer", a.url)
        self.converged(a, b)
        a.process.send_signal(signal.SIGSTOP)
        try:
            outcome = b.weft("set", "k", "2", "--ack", "replicated=2", "--timeout", "12")
        finally:
            a.process.send_signal(signal.SIGCONT)
        self.refused(outcome, DATA, "timed_out")


if __name__ == "__main__":
    main()
