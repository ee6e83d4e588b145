#!/usr/bin/env python3
"""Objects by prefix: what `weft export` writes, `weft import` makes again; and the small commands of every day.

usage: tests/node/export_test.py PATH_TO_WEFT [unittest arguments]"""
import json
import subprocess

from program import DATA, DONE, USAGE, WEFT, Case, Node, eventually, main, run

# One of each type, and values that JSON does not have or that look like another.
OBJECTS = [
    {"op": "set", "key": "r/text", "value": "a \"b\"\nгрузовик"}, {"op": "set", "key": "r/null", "value": None},
    {"op": "set", "key": "r/int", "value": -9223372036854775808},
    {"op": "set", "key": "r/uint", "value": 18446744073709551615},
    {"op": "set", "key": "r/real", "value": 0.1}, {"op": "set", "key": "r/whole", "value": 3.0},
    {"op": "set", "key": "r/bytes", "value": {"bytes": "00ff"}}, {"op": "set", "key": "r/time", "value": {"time": -5}},
    {"op": "set", "key": "r/nan", "value": {"real": "nan"}},
    {"op": "set", "key": "r/like", "value": {"x": {"time": 1.5}}},
    {"op": "set", "key": "r/json", "value": {"b": [1, {"a": None}], "a": 3.0}},
    {"op": "set", "key": "mv", "type": "mv_register", "value": "x"},
    {"op": "incr", "key": "counter", "by": -7}, {"op": "incr", "key": "grown", "type": "grow_counter", "by": 7},
    {"op": "incr", "key": "stock", "by": 9, "at_least": 2},
    {"op": "set", "key": "on", "type": "flag", "value": True},
    {"op": "set", "key": "off", "type": "disable_wins_flag", "value": False},
    {"op": "add", "key": "tags", "members": ["red", "5"]},
    {"op": "add", "key": "ids", "type": "set<int>", "members": [5, 7]},
    {"op": "add", "key": "seen", "type": "grow_set<string>", "members": ["a"]},
    {"op": "put", "key": "map", "field": "n", "value": {"bytes": "01"}},
    {"op": "incr", "key": "map", "field": ["deep", "n"], "type": "counter", "by": 5},
    {"op": "add", "key": "map", "field": ["deep", "s"], "type": "set<string>", "members": ["x"]},
]


class Export(Case):
    def setUp(self):
        super().setUp()
        self.node = Node(self, "a")

    def write(self, *operations):
        status, answer = self.node.ops(*operations)
        self.assertEqual(status, 200, answer)

    def test_all_types_come_back_exactly(self):
        for one in OBJECTS:
            self.write(one)
        exported = self.node.do("export")
        lines = [json.loads(line) for line in exported.split("\n")]
        self.assertEqual({line["key"] for line in lines}, {one["key"] for one in OBJECTS})
        self.assertEqual({line["weft"] for line in lines}, {1})
        other = Node(self, "b")
        for _ in range(2):  # the second time nothing is other than it was
            outcome = other.weft("import", "-", stdin=exported.encode())
            self.assertEqual((outcome.returncode, outcome.err), (DONE, ""))
            self.assertEqual(outcome.out, f"{len(lines)} lines imported, 0 skipped\n")
            self.assertEqual(other.do("export"), exported)
        self.assertEqual(other.status()["digest"] == self.node.status()["digest"], False)  # other writes made them
        for key in ("r/uint", "r/json", "r/like", "map", "ids"):
            self.assertEqual(other.do("get", key, "--json"), self.node.do("get", key, "--json"))

    def test_a_prefix_and_what_stands_there_stays(self):
        self.write(*({"op": "set", "key": f"p{n:04}", "value": "x" * 3000} for n in range(900)))  # several pages
        self.write({"op": "add", "key": "q", "members": ["old"]})
        out = self.node.do("export", "p")
        self.assertEqual([json.loads(line)["key"] for line in out.split("\n")], [f"p{n:04}" for n in range(900)])
        outcome = self.node.weft("import", "-", "--prefix", "copy/", stdin=self.node.do("export", "q").encode())
        self.assertEqual(outcome.returncode, DONE, outcome.err)
        self.assertEqual(self.node.value("copy/q"), ["old"])
        outcome = self.node.weft("export", "all.jsonl")
        self.assertEqual((outcome.returncode, outcome.out), (DONE, ""))
        self.assertIn("no key begins with 'all.jsonl'", outcome.err)

    def test_an_export_is_of_the_moment_at_which_it_began(self):
        self.write({"op": "incr", "key": "a", "by": 1000}, {"op": "incr", "key": "z", "by": 0})
        self.write(*({"op": "set", "key": f"m{n:04}", "value": "x" * 3000} for n in range(900)))  # more than buffers
        before = self.node.do("export")
        with subprocess.Popen([WEFT, "export", "--dir", self.node.dir], stdout=subprocess.PIPE,
                              text=True) as export:
            first = export.stdout.readline()
            self.write({"op": "incr", "key": "a", "by": -1}, {"op": "incr", "key": "z", "by": 1},
                       {"op": "delete", "key": "m0899"})
            self.assertEqual(first + export.stdout.read(), before + "\n")
        self.assertEqual(export.returncode, DONE)

    def test_an_export_that_is_cut_off_fails(self):
        self.write(*({"op": "set", "key": f"m{n:04}", "value": "x" * 3000} for n in range(900)))
        with subprocess.Popen([WEFT, "export", "--dir", self.node.dir], stdout=subprocess.PIPE,
                              stderr=subprocess.PIPE, text=True) as export:
            export.stdout.readline()
            self.node.kill()
            self.assertIn("the export is incomplete", export.communicate()[1])
        self.assertNotEqual(export.returncode, DONE)

    def test_the_route_ends_with_a_closing_line(self):
        self.assertEqual(self.node.http("GET", "/v1/export"), (200, {"end": True}))
        self.assertEqual(self.node.http("GET", "/v1/export?after=a")[0], 400)

    def test_a_format_of_a_later_release_is_named(self):
        outcome = self.node.weft("import", "-", stdin=b'{"weft":2,"key":"a","type":"register","value":1}\n')
        self.assertEqual((outcome.returncode, outcome.out), (DATA, "0 lines imported, 1 skipped\n"))
        self.assertIn("format 2, and this weft reads 1", outcome.err)

    def test_values_by_prefix(self):
        self.write(*({"op": "set", "key": f"p{n}", "value": n} for n in range(3)),
                   {"op": "set", "key": "größe", "value": "東京"}, {"op": "set", "key": "z", "value": "end"})
        self.assertEqual(self.node.do("keys", "p", "--values"), "p0  0\np1  1\np2  2")
        self.assertEqual([json.loads(line) for line in self.node.do("keys", "p", "--json").split("\n")],
                         [{"key": f"p{n}", "type": "register", "value": n} for n in range(3)])
        status, page = self.node.http("GET", "/v1/objects?prefix=p&limit=2")
        self.assertEqual((status, [o["value"] for o in page["objects"]], page["next"]), (200, [0, 1], "p1"))
        status, page = self.node.http("GET", "/v1/objects?prefix=p&limit=2&after=p1")
        self.assertEqual(([o["value"] for o in page["objects"]], page["next"]), ([2], None))
        self.assertEqual(self.node.http("GET", "/v1/objects?as=xml")[0], 400)
        self.assertEqual(self.node.do("keys", "--count"), "5")


class Everyday(Case):
    def test_a_command_waits_for_a_node_that_was_just_started(self):
        place = self.place / "a"
        node = subprocess.Popen([WEFT, "serve", "--dir", place, "--name", "a"], stdout=subprocess.PIPE)
        self.addCleanup(node.communicate)
        self.addCleanup(node.kill)
        outcome = run("incr", "n", "--dir", place)
        self.assertEqual((outcome.returncode, outcome.out), (DONE, "1\n"), outcome.err)

    def test_version(self):
        version = run("--version").out.strip()
        self.assertRegex(version, r"^weft \d+\.\d+\.\d+")
        node = Node(self, "a", listen=None)
        self.assertEqual("weft " + node.status()["version"], version)
        self.assertIn(node.status()["version"], node.do("status"))

    def test_values_of_files(self):
        node = Node(self, "a", "--state-bytes-max", "100MB", listen=None)
        self.assertEqual(node.status()["state_bytes_max"], 100 << 20)
        path = self.place / "f"
        for content, value in ((b"two\nlines\n", "two\nlines"), (b"\xff\x00", {"bytes": "ff00"}), (b"5\n", 5),
                               (b"", "")):
            path.write_bytes(content)
            node.do("set", "k", "--file", path)
            self.assertEqual(node.value("k"), value)
            node.do("put", "m", "f", "--file", "-", stdin=content)
            self.assertEqual(node.value("m"), {"f": value})
        self.refused(node.weft("set", "k"), USAGE, "--file")
        self.refused(node.weft("set", "k", "--file", self.place / "none"), DATA, "No such file")
        path.write_bytes(b"x" * ((1 << 20) + 2))
        self.refused(node.weft("set", "k", "--file", path), DATA, "1048576 bytes")

    def test_status_says_that_a_stopped_node_does_not_answer(self):
        node = Node(self, "a", listen=None)
        subprocess.run(["kill", "-STOP", str(node.process.pid)], check=True)
        outcome = node.weft("status")
        subprocess.run(["kill", "-CONT", str(node.process.pid)], check=True)
        self.assertEqual((outcome.returncode, outcome.out), (3, ""))
        self.assertIn("has not answered for 10 s", outcome.err)
        eventually("it goes on", lambda: node.weft("status").returncode == DONE)


if __name__ == "__main__":
    main()
