#!/usr/bin/env python3
"""Texts and lists by command and over HTTP.

usage: tests/node/text_test.py PATH_TO_WEFT [unittest arguments]"""
import json
import os
import subprocess

from program import DATA, DONE, USAGE, WEFT, Case, Node, eventually, main

# What an editor does: others write meanwhile, one line changes, and line ends change on their own.
EDITOR = """#!/bin/sh
WEFT_DIR={dir} {weft} insert note 'Monday. ' --at 0
sed -i 's/noon/one/' "$1"
printf 'Bring bread.\\r\\n' >> "$1"
"""


class Texts(Case):
    def setUp(self):
        super().setUp()
        self.node = Node(self, "a")

    def edit(self, script, *words):
        editor = os.path.join(self.place, "editor")
        with open(editor, "w", encoding="utf-8") as out:
            out.write(script)
        os.chmod(editor, 0o755)
        return subprocess.run([WEFT, "edit", *words], capture_output=True, text=True, check=False, timeout=60,
                              env={**os.environ, "WEFT_DIR": self.node.dir, "VISUAL": "", "EDITOR": editor})

    def test_a_list_by_position(self):
        self.node.do("insert", "todo", "bread", "5", "[1,2]")
        self.node.do("insert", "todo", "eggs", "--at", "0")
        self.assertEqual(self.node.value("todo"), ["eggs", "bread", 5, "[1,2]"])
        self.node.do("remove", "todo", "--at", "1", "--count", "2")
        self.node.do("insert", "todo", "[1,2]", "--json")
        self.assertEqual(self.node.do("get", "todo"), "eggs\n[1,2]\n[1,2]")
        self.assertEqual(self.node.value("todo"), ["eggs", "[1,2]", [1, 2]])
        self.node.do("set", "todo", "--json", '["eggs","milk"]')
        self.assertEqual(self.node.value("todo"), ["eggs", "milk"])
        for words, status, why in ((["remove", "todo", "--at", "2"], DATA, "past the end"),
                                   (["remove", "todo"], USAGE, "--at N"),
                                   (["insert", "todo", "x", "--at", "-1"], USAGE, "--at"),
                                   (["set", "todo", "milk"], DATA, "is a list")):
            outcome = self.node.weft(*words)
            self.assertEqual(outcome.returncode, status, words)
            self.assertIn(why, outcome.err)

    def test_objects_in_a_list(self):
        self.node.do("insert", "todo", "--as", "map", '{"title":"Read","tags":["a"]}', '{"title":"Write"}')
        self.node.do("insert", "todo", "plain", "--at", "1")
        self.node.do("put", "todo", "done", "true", "--field", "0")
        self.node.do("set", "todo", "Write it", "--field", "2", "--field", "title")
        self.assertEqual(self.node.do("incr", "todo", "3", "--field", "2", "--field", "votes"), "3")
        self.node.do("put", "todo", "1", "other")
        wanted = [{"title": "Read", "tags": ["a"], "done": True}, "other", {"title": "Write it", "votes": 3}]
        self.assertEqual(self.node.value("todo"), wanted)
        self.node.do("insert", "todo", "hello", "--as", "text")
        self.node.do("insert", "todo", "5", "--as", "counter")
        wanted += ["hello", 5]
        self.assertEqual(self.node.value("todo"), wanted)
        self.node.do("insert", "todo", "--as", "map", '{"a":1}', "--at", "0")
        self.node.do("delete", "todo", "--field", "0")
        self.node.do("insert", "todo", "x", "--at", "0")
        self.node.do("delete", "todo", "--field", "0")
        self.assertEqual(self.node.value("todo"), wanted)
        for words, why in ((["put", "todo", "a", "1", "--field", "1"], "is a value: it has no fields or elements"),
                           (["put", "todo", "x", "1"], "a position, counted from 0"),
                           (["put", "todo", "9", "1"], "past the end"),
                           (["incr", "todo", "--field", "1"], "is a value"),
                           (["insert", "todo", "x", "--as", "map"], "'x'")):
            outcome = self.node.weft(*words)
            self.assertEqual(outcome.returncode, DATA, words)
            self.assertIn(why, outcome.err)

        self.assertEqual(self.node.weft("insert", "todo", "x", "--as", "thing").returncode, USAGE)

        exported = self.node.do("export")
        other = Node(self, "b")
        for _ in range(2):
            outcome = other.weft("import", "-", stdin=exported.encode())
            self.assertEqual((outcome.returncode, outcome.err), (DONE, ""))
            self.assertEqual(other.value("todo"), wanted)
        self.assertEqual(other.do("export"), exported)

        _, answer = self.node.ops({"op": "remove", "key": "todo", "at": 0}, {"op": "remove", "key": "todo", "at": 3},
                                  {"op": "set", "key": "todo", "field": [1, "title"], "value": "spoiled"})
        self.assertEqual(self.node.value("todo"), ["other", {"title": "spoiled", "votes": 3}, "hello"])
        self.node.do("revert", "todo", "--before", answer["change"])
        self.assertEqual(self.node.value("todo"), wanted)
        self.node.do("delete", "todo")
        self.node.do("revert", "todo", "--before", answer["change"])
        self.assertEqual(self.node.value("todo"), wanted)

    def test_a_list_that_is_set_to_what_it_reads_keeps_its_objects(self):
        self.node.do("insert", "todo", "--as", "map", '{"t":"one","n":1}', '{"t":"two"}')
        self.node.do("insert", "todo", "plain", "--at", "1")
        before = self.node.do("export")
        self.node.do("set", "todo", "--json", '[{"n":1,"t":"one"}, "plain", {"t":"two"}]')
        self.assertEqual(self.node.do("export"), before)
        self.node.do("set", "todo", "--json", '[{"t":"two"}, {"t":"new"}, {"t":"one","n":1}]')
        self.node.do("put", "todo", "t", "second", "--field", "0")
        self.node.do("put", "todo", "n", "2", "--field", "2")
        self.assertEqual(self.node.value("todo"), [{"t": "second"}, {"t": "new"}, {"t": "one", "n": 2}])

    def test_what_lies_below_a_key_is_read_and_edited(self):
        self.node.do("put", "page", "body", "Meet at noon.")
        self.node.do("convert", "page", "--type", "text")
        done = self.edit("#!/bin/sh\nsed -i s/noon/one/ \"$1\"\n", "page", "--field", "body")
        self.assertEqual((done.returncode, done.stderr), (DONE, ""))
        self.assertEqual(self.node.do("get", "page", "--field", "body"), "Meet at one.")
        self.node.do("insert", "list", "a", "--as", "text")
        self.node.do("insert", "list", "5")
        self.assertEqual(self.node.do("get", "list", "--field", "1"), "5")
        self.assertEqual(self.node.do("get", "list", "--field", "0"), "a")
        self.assertIn("past the end", self.node.weft("get", "list", "--field", "2").err)
        self.assertIn("no object", self.node.weft("get", "page", "--field", "none").err)

    def test_long_lists_and_much_formatting_are_imported_and_come_back(self):
        numbers = list(range(100_001))
        rich = [{"text": "word "}, {"text": "bold ", "attributes": {"bold": True}}] * 5_000
        lines = [json.dumps({"weft": 1, "key": "long", "type": "list", "value": numbers}),
                 json.dumps({"weft": 1, "key": "rich", "type": "text", "parts": rich}, separators=(",", ":"))]
        outcome = self.node.weft("import", "-", stdin="\n".join(lines).encode())
        self.assertEqual((outcome.returncode, outcome.err), (DONE, ""))
        self.assertEqual(self.node.value("long"), numbers)
        self.assertEqual(self.node.do("export", "rich"), lines[1])
        _, answer = self.node.ops({"op": "delete", "key": "long"})
        self.node.do("revert", "long", "--before", answer["change"])
        self.assertEqual(self.node.value("long"), numbers)

    def test_an_editor_merges_with_what_others_write(self):
        self.node.do("set", "note", "Meet at noon.\n", "--type", "text")
        done = self.edit(EDITOR.format(dir=self.node.dir, weft=WEFT), "note")
        self.assertEqual((done.returncode, done.stderr), (DONE, ""))
        self.assertEqual(self.node.value("note"), "Monday. Meet at one.\nBring bread.\n")
        self.assertIn("nothing was changed", self.edit("#!/bin/sh\n", "note").stderr)
        self.assertEqual(self.edit("#!/bin/sh\necho new > \"$1\"\n", "fresh").returncode, DONE)
        self.assertEqual(self.node.value("fresh"), "new\n")

    def test_an_editor_keeps_the_format_of_unchanged_words(self):
        def line(first, last):
            parts = [{"text": first}, {"text": "manual", "attributes": {"link": "/pump"}}, {"text": last}]
            return json.dumps({"weft": 1, "key": "note", "type": "text", "parts": parts}, separators=(",", ":"))
        self.node.weft("import", "-", stdin=line("See the ", " today.").encode())
        self.assertEqual(self.edit("#!/bin/sh\necho 'Read the manual first.' > \"$1\"\n", "note").returncode, DONE)
        self.assertEqual(self.node.do("export", "note"), line("Read the ", " first."))

    def test_what_an_editor_saved_is_kept_where_it_cannot_be_merged(self):
        self.node.do("set", "note", "x", "--type", "text")
        for script, why in (("#!/bin/sh\necho mine > \"$1\"; exit 3\n", "failed"),
                            ("#!/bin/sh\nprintf '\\377' > \"$1\"\n", "not UTF-8"),
                            (f"#!/bin/sh\necho mine > \"$1\"; WEFT_DIR={self.node.dir} {WEFT} stop\n",
                             "unreachable|closed")):
            done = self.edit(script, "note")
            self.assertNotEqual(done.returncode, DONE)
            self.assertRegex(done.stderr, why)
            kept = done.stderr.split("kept in ")[1].split("\n")[0]
            self.assertTrue(os.path.getsize(kept) > 0)
            os.remove(kept)

    def test_values_are_converted_and_come_back_from_an_export(self):
        self.node.do("set", "tags", "--json", '["a",["b"],{"c":1}]')
        self.node.do("set", "note", "hello")
        self.assertEqual(self.node.do("convert", "tags"), "1 converted")
        self.assertEqual(self.node.do("convert", "note", "--type", "text"), "1 converted")
        self.assertEqual(self.node.value("tags"), ["a", ["b"], {"c": 1}])
        outcome = self.node.weft("edit", "tags")
        self.assertIn("is a list, not a text", outcome.err)
        exported = self.node.do("export")
        formatted = {"weft": 1, "key": "rich", "type": "text", "parts": [
            {"text": "plain "}, {"text": "bold", "attributes": {"bold": True}}, {"embedded": {"image": "cat.png"}}]}
        exported += "\n" + json.dumps(formatted, separators=(",", ":"))
        other = Node(self, "b")
        outcome = other.weft("import", "-", stdin=exported.encode())
        self.assertEqual((outcome.returncode, outcome.err), (DONE, ""))
        self.assertEqual(sorted(other.do("export").split("\n")), sorted(exported.split("\n")))

    def test_arrays_of_a_file_become_lists(self):
        lines = b'{"id":1,"tags":["b","a","b"],"in":{"deep":[[1],2]}}\n'
        outcome = self.node.weft("import", "-", "--arrays", "list", stdin=lines)
        self.assertEqual((outcome.returncode, outcome.err), (DONE, ""))
        self.assertEqual(self.node.value("1")["tags"], ["b", "a", "b"])
        self.node.do("set", "x", "1")  # another key stays what it is
        status, answer = self.node.ops({"op": "insert", "key": "1", "field": "tags", "at": 1, "values": ["new"]})
        self.assertEqual(status, 200, answer)
        self.assertEqual(self.node.value("1")["tags"], ["b", "new", "a", "b"])

    def test_a_revert_brings_a_text_back(self):
        other = Node(self, "b", "--peer", self.node.url)
        self.node.do("set", "note", "one two three", "--type", "text")
        self.node.do("insert", "todo", "bread", "milk")
        status, answer = self.node.ops({"op": "remove", "key": "note", "at": 3, "count": 4},
                                       {"op": "insert", "key": "note", "at": 0, "values": ["zero "]},
                                       {"op": "remove", "key": "todo", "at": 0}, {"op": "delete", "key": "todo"})
        self.assertEqual(status, 200, answer)
        self.assertEqual(self.node.value("note"), "zero one three")
        self.node.do("revert", "note", "todo", "--before", answer["change"])
        self.assertEqual(self.node.value("note"), "one two three")
        self.assertEqual(self.node.value("todo"), ["bread", "milk"])
        eventually("the other has it, too", lambda: other.status()["digest"] == self.node.status()["digest"])
        self.assertEqual(other.value("note"), "one two three")


if __name__ == "__main__":
    main()
