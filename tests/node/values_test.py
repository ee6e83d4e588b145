#!/usr/bin/env python3
"""Numbers that add up, documents and expiry, by commands and over HTTP.

usage: tests/node/values_test.py PATH_TO_WEFT [unittest arguments]"""
import json

from program import DATA, DONE, USAGE, WEFT, Case, Node, clean_environment, eventually, main, run

LONG_AGO_MS = 1_000_000_000_000
DOCUMENT = ("--type", "remove_wins_map")


class Values(Case):
    def setUp(self):
        super().setUp()
        self.node = Node(self, "a")
        self.do = self.node.do

    def get(self, key, *words):
        return json.loads(self.do("get", key, "--json", *words))

    def let_pass(self, key):
        """The key's moment is over, without any wait."""
        status, answer = self.node.ops({"op": "expire", "key": key, "expires_at_ms": LONG_AGO_MS})
        self.assertEqual(status, 200, answer)

    def exported(self):
        return [json.loads(line) for line in self.do("export").splitlines()]

    def test_a_code_is_not_stored_as_a_number(self):
        for words in (["set", "k"], ["put", "k", "f"], ["add", "k"], ["remove", "k"], ["insert", "k"]):
            self.refused(self.node.weft(*words, "12E45"), DATA, "--string", "12E+45")
        self.assertEqual(self.exported(), [])
        for words, stored in ((["12E45", "--string"], "12E45"), (["12E45", "--json"], 12e45), (["12E+45"], 12e45),
                              (["1.5e3"], 1500.0), (["1e-3"], 0.001), (["19.90"], 19.9), (["true"], True)):
            self.do("set", "k", *words)
            self.assertEqual(self.node.value("k"), stored)

    def test_a_number_that_prints_differently_replaces_no_text(self):
        for words in (["set", "k"], ["set", "mv", "--type", "mv_register"], ["put", "m", "f"],
                      ["put", "m", "f", "--field", "in"], ["set", "m", "--field", "g"]):
            self.do(*words, "1.9", "--string")
            before = self.exported()
            self.refused(self.node.weft(*words, "1.10"), DATA, "the number 1.1", "--string", "--json")
            self.assertEqual(self.exported(), before)
            self.do(*words, "1.10", "--json")
            self.do(*words, "1.20")
        self.assertEqual(self.node.value("m"), {"f": 1.2, "g": 1.2, "in": {"f": 1.2}})

    def test_a_document_keeps_its_capitals_or_is_refused(self):
        self.refused(self.node.weft("put", "d", '{"a": {"code": {"bytes": "AB"}}}', *DOCUMENT), DATA, "lower case")
        rows = {"op": "put", "key": "d", "type": "remove_wins_map", "as": "map",
                "value": {"c": [{"x": {"bytes": "AB"}}]}}
        self.assertEqual(self.node.ops(rows)[0], 400)
        self.do("put", "d", '{"hash": {"bytes": "ab"}}', *DOCUMENT)
        self.do("put", "d", '{"hash": {"bytes": "CD"}}', *DOCUMENT)
        self.do("put", "d", "bytes", "AB", "--field", "code")
        wanted = {"hash": {"bytes": "cd"}, "code": {"bytes": "AB"}}
        self.do("put", "d", json.dumps(wanted), *DOCUMENT)
        self.assertEqual(self.node.value("d"), wanted)


class Numbers(Values):
    def test_incr_adds_to_what_is_there(self):
        self.do("set", "n", 5)
        self.assertEqual(self.do("incr", "n"), "6")
        self.assertEqual(self.do("incr", "n", "-0.25"), "5.75")
        self.do("set", "n", 0)
        self.assertEqual(self.do("incr", "n", 2), "2")
        self.do("put", "user", "age", 41)
        self.assertEqual(self.do("incr", "user", "--field", "age"), "42")
        self.assertEqual(self.do("incr", "fresh"), "1")
        self.assertEqual(self.do("incr", "weight", "0.5"), "0.5")
        self.node.kill()
        self.node.start()
        self.assertEqual([self.node.type(key) for key in ("n", "fresh", "weight")],
                         ["register", "counter", "register"])
        self.assertEqual((self.node.value("n"), self.node.value("user")), (2, {"age": 42}))

    def test_what_is_no_number_is_refused_with_the_cause(self):
        self.do("set", "name", "Ada")
        self.refused(self.node.weft("incr", "name"), DATA, "kind string", "set it to a number first")
        self.do("incr", "visits")
        self.refused(self.node.weft("incr", "visits", "0.5"), DATA, "counter", "a register takes fractions")
        for wrong in ("1,5", "nan", "1e999", "five"):
            self.refused(self.node.weft("incr", "n", wrong), USAGE, wrong)

    def test_a_revert_leaves_later_increments(self):
        self.do("set", "n", 5)
        _, added = self.node.ops({"op": "incr", "key": "n", "by": 3})
        self.do("incr", "n", 100)
        self.do("revert", "--change", added["change"], "--yes")
        self.assertEqual(self.node.value("n"), 105)

    def test_concurrent_increments_add_up(self):
        other = Node(self, "b", "--peer", self.node.url)
        self.do("set", "n", 10)
        self.converged(self.node, other)
        self.assertEqual(run("link", "pause", "a", "--dir", other.dir).returncode, DONE)
        self.do("incr", "n", 1)
        other.do("incr", "n", 2)
        self.assertEqual(run("link", "resume", "a", "--dir", other.dir).returncode, DONE)
        self.converged(self.node, other)
        self.assertEqual((self.node.value("n"), other.value("n")), (13, 13))


class Documents(Values):
    def test_only_a_put_of_the_whole_creates_one(self):
        self.refused(self.node.weft("put", "note", "title", "x", *DOCUMENT), DATA, "never put")
        self.refused(self.node.weft("put", "note", "title", *DOCUMENT), DATA, "no JSON object")
        self.do("put", "note", '{"title": "Shopping", "by": {"name": "Ada"}}', *DOCUMENT)
        self.do("put", "note", "done", "false")
        self.assertEqual(self.get("note")["type"], "remove_wins_map")
        self.assertEqual(self.node.value("note"), {"by": {"name": "Ada"}, "done": False, "title": "Shopping"})
        self.do("delete", "note")
        self.refused(self.node.weft("incr", "note", "--field", "views", "--document"), DATA, "was removed")
        self.assertEqual(self.do("keys"), "")

    def test_an_open_editor_does_not_write_into_the_next_one(self):
        self.do("put", "note", "{}", *DOCUMENT)
        editor = self.place / "editor"
        editor.write_text(f'#!/bin/sh\nexport WEFT_DIR="{self.node.dir}"\n"{WEFT}" delete note\n'
                          f'"{WEFT}" put note "{{}}" --type remove_wins_map\n'
                          'echo Eggs >>"$1"\n')
        editor.chmod(0o755)
        edited = run("edit", "note", "--field", "body", "--dir", self.node.dir,
                     environment=clean_environment(VISUAL=str(editor), TMPDIR=str(self.place)))
        self.refused(edited, DATA, "was removed")
        self.assertEqual(self.node.value("note"), {})

    def test_a_plain_map_is_not_taken_for_one(self):
        self.do("put", "plain", "a", 1)
        self.refused(self.node.weft("delete", "plain", *DOCUMENT), DATA, "remove_wins_map")
        self.assertEqual(self.node.ops({"op": "delete", "key": "plain", "document": True})[0], 404)

    def test_import_makes_them_and_an_export_keeps_them(self):
        self.do("import", "-", "--prefix", "note:", *DOCUMENT, stdin=b'{"id":1,"title":"A"}\n')
        self.do("put", "empty", "{}", *DOCUMENT)
        lines = self.do("export")
        other = Node(self, "b")
        other.do("import", "-", stdin=lines.encode())
        self.assertEqual([other.type(key) for key in ("note:1", "empty")], ["remove_wins_map"] * 2)
        self.assertEqual(other.do("export"), lines)


class Expiry(Values):
    def test_each_write_takes_a_time(self):
        self.do("set", "s", "x", "--expire", "30m")
        self.do("put", "p", "f", 1, "--expire", "1h 30m")
        self.do("add", "a", "x", "--expire", "1.5 hours")
        self.do("incr", "i", "--expire", "900")
        self.do("import", "-", "--prefix", "r", "--expire", "2d", stdin=b'{"id":1}\n')
        self.do("set", "s", "y")  # keeps it
        self.do("snapshot")
        self.node.stop()
        self.node.start()
        for key, minutes in {"s": 30, "p": 90, "a": 90, "i": 15, "r1": 2880}.items():
            self.assertTrue(minutes - 10 < self.get(key)["expires_in_ms"] / 60_000 <= minutes, key)
        self.do("persist", "s")
        self.assertNotIn("expires_at_ms", self.get("s"))
        self.do("expire", "s", "7d")
        self.assertGreater(self.get("s")["expires_in_ms"], 6 * 86_400_000)

    def test_wrong_words_are_named(self):
        self.do("set", "k", 1)
        for wrong in ("soon", "0", "3M", "5 5", "1,5h", "9999999w"):
            self.refused(self.node.weft("expire", "k", wrong), USAGE, wrong)
        self.refused(self.node.weft("expire", "missing", "1m"), DATA, "no object")
        self.refused(self.node.weft("incr", "stock", 5, "--at-least", 0, "--expire", "1m"), DATA, "do not expire")
        self.assertEqual(self.do("keys"), "k")

    def test_it_goes_by_itself(self):
        self.do("set", "k", 1, "--expire", "50ms")
        eventually("it is gone", lambda: self.node.weft("get", "k").returncode == DATA)

    def test_what_has_expired_is_nowhere(self):
        self.do("incr", "gone", 7)
        self.do("set", "stays", 1, "--expire", "1d")
        self.let_pass("gone")
        self.assertEqual((self.do("keys"), self.do("keys", "--count")), ("stays", "1"))
        self.assertEqual(self.node.status()["objects"], 1)
        self.assertIn("expired_objects", self.node.status())
        self.assertEqual([(one["key"], "expires_at_ms" in one) for one in self.exported()], [("stays", True)])
        self.refused(self.node.weft("persist", "gone"), DATA, "no object")
        self.assertEqual(self.do("incr", "gone"), "1")
        self.assertNotIn("expires_at_ms", self.get("gone"))

    def test_a_deleted_key_loses_its_expiry(self):
        self.do("set", "k", 1, "--expire", "1h")
        self.do("delete", "k")
        self.do("add", "tags", "x", "--expire", "1h")
        self.do("remove", "tags", "x")
        self.do("set", "k", 2)
        self.do("add", "tags", "y")
        self.assertEqual([one.get("expires_at_ms") for one in self.exported()], [None, None])

    def test_a_backup_restores_it_hidden(self):
        self.do("set", "gone", 1)
        self.do("set", "stays", 2, "--expire", "1d")
        self.let_pass("gone")
        self.do("backup", self.place / "archive")
        self.assertEqual(run("restore", self.place / "archive", "--dir", self.place / "b").returncode, DONE)
        restored = Node(self, "b")
        self.assertEqual(restored.do("export"), self.do("export"))

    def test_a_sorted_set_is_exported_reverted_and_moved(self):
        for member, score in (("ann", 2), ("", "-0.5"), ("bob", 1)):
            self.do("put", "x:best", member, score, "--type", "sorted_set")
        self.assertEqual(self.get("x:best")["value"], {"": -0.5, "bob": 1, "ann": 2})
        self.assertEqual(self.node.weft("put", "x:best", "cy", "much", "--type", "sorted_set").returncode, DATA)
        before = self.exported()
        _, deleted = self.node.ops({"op": "delete", "key": "x:best"})
        self.do("revert", "--change", deleted["change"], "--yes")
        self.assertEqual(self.exported(), before)
        moved = run("area", "move", "--prefix", "x:", "--to", "x", "--yes", "--dir", self.node.dir)
        self.assertEqual(moved.returncode, DONE, moved.err)
        self.do("import", "-", stdin=self.do("export", "--area", "x").encode())
        self.assertEqual(self.exported(), before)

    def test_a_move_and_a_revert_keep_all_three(self):
        self.do("put", "x:note", '{"n": 1}', *DOCUMENT, "--expire", "1d")
        self.do("incr", "x:note", "--field", "n")
        before = self.exported()
        _, deleted = self.node.ops({"op": "delete", "key": "x:note"})
        self.do("revert", "--change", deleted["change"], "--yes")
        self.assertEqual(self.exported(), before)
        _, hid = self.node.ops({"op": "expire", "key": "x:note", "expires_at_ms": LONG_AGO_MS})
        undone = self.node.weft("revert", "--change", hid["change"], "--yes")
        if undone.returncode != DONE:  # it is removed within seconds
            self.assertIn("has expired since. --before", undone.err)
            self.do("revert", "x:note", "--before", hid["change"], "--yes")
        self.assertEqual(self.exported(), before)
        moved = run("area", "move", "--prefix", "x:", "--to", "x", "--yes", "--dir", self.node.dir)
        self.assertEqual(moved.returncode, DONE, moved.err)
        self.assertEqual(json.loads(self.do("export", "--area", "x")), before[0])


if __name__ == "__main__":
    main()
