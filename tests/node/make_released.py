#!/usr/bin/env python3
"""Writes tests/node/released/VERSION, which released_test.py opens for ever: once, with the program of that release.

usage: tests/node/make_released.py PATH_TO_WEFT VERSION

`clean.tar.gz` is the directory of a node that was stopped, `killed.tar.gz` that of one that was killed,
`partial.tar.gz` that of a partial member, and `member.tar.gz` that of a primary. `archive.tar.gz` is the encrypted
archive of the first two, with its key, and `changes.bundle` holds the changes for a courier.
`expected.json` says what they read.

`office.tar.gz` has the encrypted directories of a member and of its device, with their keys and the member's archive.
They hold attachments, an editor's document, a moved element and a revoked device. The device has a change and an
attachment that the member lacks. `office.json` says what they read.

`packed.tar.gz` is the directory of a killed node with packed keys, an index, and a key that has moved to another area.
`packed.json` says what it reads.

`rules.tar.gz` has the directories of a killed member and of its device, and the member's archive. The member was
compacted, and has packed keys, stored rules, a tree of records with a cycle and a trash, and a plan with a root.
`rules.json` says what it reads."""
import json
import pathlib
import secrets
import sys
import tarfile
import unittest

from all_types import read, write_all_types, write_conflicts, write_format_level_4, written
from program import DONE, Case, Node, eventually, run

VERSION = sys.argv.pop()
OUT = pathlib.Path(__file__).resolve().parent / "released" / VERSION


class Make(Case):
    def archived(self, *nodes):
        eventually("all is archived",
                   lambda: all(n.status()["archive"]["waiting"]["operations"] == 0 for n in nodes))

    def pack(self, name, *parts):
        with tarfile.open(OUT / f"{name}.tar.gz", "w:gz") as out:
            for part in parts:
                out.add(self.place / part, arcname=part)

    def test_write_an_office(self):
        for key in ("dir.key", "archive.key"):
            (self.place / key).touch(0o600)
            (self.place / key).write_text(secrets.token_hex(32) + "\n")
        self.assertEqual(run("secret", "new", self.place / "devices.key").returncode, DONE)
        encrypted = ("--dir-key", self.place / "dir.key")
        office = Node(self, "office", *encrypted, "--archive", self.place / "archive", "--archive-interval", "0.2",
                      "--key", self.place / "archive.key", "--listen-devices", "tls://127.0.0.1:0",
                      "--device-key", self.place / "devices.key", cluster="golden")
        for name in ("tab", "stolen"):
            office.do("device add", name, "--read", "prices", "--write", "site:1",
                      "--file", self.place / f"{name}.invite")
        office.do("device revoke", "stolen")
        office.do("set", "milk", 1.2, "--area", "prices")
        tab = Node(self, "tab", *encrypted, "--invitation", self.place / "tab.invite", listen=None)
        eventually("the device has its areas", lambda: tab.weft("get", "milk", "--area", "prices").out)

        def attach(node, key, *more):
            (self.place / "photo.png").write_text(f"the photo of {key}")
            node.do("attach", key, "photo", self.place / "photo.png", "--area", "site:1", *more)

        # What Yjs encodes for getText("body").insert(0, "Hi") of the client 7.
        update = {"bytes": "01010700040104626f647902486900"}
        steps = [{"do": "serve"}, {"do": "wash"}]
        written(office, {"op": "put", "key": "notes", "field": "yjs.first", "value": update},
                {"op": "insert", "key": "steps", "at": 0, "as": "map", "values": steps})
        written(office, {"op": "move", "key": "steps", "at": 0, "to": 1})
        attach(tab, "in:snapshot", "--kept", 1)
        for node in (office, tab):
            node.do("snapshot")
        attach(tab, "in:log", "--kept", 1)
        tab.do("incr", "visits", 1, "--area", "site:1", "--ack", "replicated=2")
        expected = {area: read(office, area) for area in ("", "prices", "site:1")}
        self.assertEqual(office.stop(), 0)
        attach(tab, "on:device")
        tab.do("incr", "visits", 1, "--area", "site:1")
        self.assertEqual(tab.stop(), 0)
        self.pack("office", "office", "tab", "archive", "dir.key", "archive.key", "devices.key", "stolen.invite")
        (OUT / "office.json").write_text(json.dumps(expected, indent=1, sort_keys=True) + "\n")

    def test_write_packed_keys(self):
        node = Node(self, "packed", "--cache-bytes", "0", cluster="golden")
        areas = ("", "site:1")
        for area in areas:
            node.do("index add", "job:", "state", "--area", area)
            for number in [*range(20)] * 2:  # twice, so that a checkpoint is worth its time
                node.do("put", f"job:{number}", "state", number % 4, "--area", area)
        self.assertEqual(node.stop(), 0)
        self.assertTrue(list(node.dir.glob("blocks/*checkpoint*")))
        node.start().do("area move", "--key", "job:3", "--area", "site:1", "--to", "site:2")
        node.do("delete", "job:3")
        for area in areas:
            node.do("put", "job:0", "state", 3, "--area", area)
        expected = {area: read(node, area) for area in (*areas, "site:2")}
        node.kill()
        self.pack("packed", "packed")
        (OUT / "packed.json").write_text(json.dumps(expected, sort_keys=True) + "\n")

    def test_write_rules_and_a_tree(self):
        self.assertEqual(run("secret", "new", self.place / "devices.key").returncode, DONE)
        depot = Node(self, "depot", "--cache-bytes", "0", "--archive", self.place / "archive", "--archive-interval",
                     "0.2", "--listen-devices", "tls://127.0.0.1:0", "--device-key", self.place / "devices.key",
                     "--advertise-also", "unix:depot.sock", cluster="golden")
        robot = Node(self, "robot", "--join", depot.url, cluster="golden")
        eventually("the robot is listed", lambda: "robot" in depot.do("members"))
        depot.do("topology set", "tree", "--hub", "robot")
        (self.place / "rules.toml").write_text('[[rule]]\nkey = "limit:*"\nresolve = "min"\n')
        depot.do("rules set", self.place / "rules.toml")
        for name, *target in (("body",), ("arm",), ("hand",), ("tail",), ("tip", "--below", "part:tail")):
            depot.do("tree insert", "part:", f"part:{name}", json.dumps({"name": name}), *target)
        self.converged(depot, robot)
        robot.do("link pause", "depot")
        for node, limit, part, parent in ((depot, 5, "arm", "hand"), (robot, 80, "hand", "arm")):
            node.do("tree move", "part:", f"part:{part}", "--below", f"part:{parent}")
            for area in ("", "site:1"):
                node.do("set", "limit:speed", limit, "--area", area)
        robot.do("link resume", "depot")
        self.converged(depot, robot)
        eventually("the named area has both writes", lambda: robot.value("limit:speed", "--area", "site:1") == 5 and
                   depot.do("audit", "--area", "site:1", "--json"))
        depot.do("device add", "tab", "--read", "site:1", "--file", self.place / "tab.invite")
        tab = Node(self, "tab", "--invitation", self.place / "tab.invite", listen=None)
        eventually("the device has the rules", lambda: tab.weft("get", "limit:speed", "--area", "site:1").out == "5\n")
        self.assertEqual(tab.stop(), 0)
        self.archived(depot)
        depot.do("backup", self.place / "archive")
        depot.do("compact")
        depot.do("tree remove", "part:", "part:tail")
        depot.do("tree insert", "part:", "part:head", '{"name":"head"}', "--before", "part:body")
        self.archived(depot)
        expected = {"areas": {area: read(depot, area) for area in ("", "site:1")},
                    "tree": depot.do("tree list", "part:").splitlines()}
        depot.kill()
        self.pack("rules", "depot", "tab", "archive")
        (OUT / "rules.json").write_text(json.dumps(expected, indent=1, ensure_ascii=False, sort_keys=True) + "\n")

    def test_write(self):
        (self.place / "key").write_text("0123456789abcdef" * 4 + "\n")
        archive = ("--archive", self.place / "archive", "--key", self.place / "key", "--archive-interval", "0.2")
        a = Node(self, "clean", *archive, cluster="golden")
        b = Node(self, "killed", *archive, "--peer", a.url, "--region", "north", cluster="golden")
        write_all_types(a, b, self.converged)
        write_format_level_4(a, b, self.converged, "site:1")
        for node in (a, b):
            node.do("snapshot")
        write_format_level_4(a, b, self.converged, "site:2")
        self.archived(a, b)
        a.do("backup", self.place / "archive", "--key", self.place / "key", "--name", "first")
        write_conflicts(a, b, self.converged)
        write_format_level_4(a, b, self.converged)
        self.archived(a, b)
        a.do("backup", self.place / "archive", "--key", self.place / "key", "--name", "second", "--incremental")
        a.do("bundle", OUT / "changes.bundle")
        self.converged(a, b)
        expected = {"digest": a.status()["digest"], "objects": read(a),
                    "areas": {area: read(a, area) for area in ("site:1", "site:2")},
                    "audit": len(a.do("audit", "--json").splitlines()),
                    "conflicts": [json.loads(line)["key"] for line in a.do("conflicts list", "--json").splitlines()]}
        self.assertEqual(read(b), expected["objects"])
        partial = Node(self, "partial", "--peer", a.url, "--hold", "site:1", cluster="golden")
        partial.do("hold", "site:1")
        self.converged(a, partial)
        self.assertEqual(partial.stop(), 0)
        self.assertEqual({node.status()["digest"] for node in (a, b)}, {expected["digest"]})
        b.kill()
        self.assertEqual(a.stop(), 0)

        founder = Node(self, "member")
        other = Node(self, "other", "--join", founder.url)
        founder.do("primary enable")
        elected = eventually("a primary", lambda: json.loads(founder.do("primary", "--json")).get("token"))
        expected["member"] = {"members": ["member", "other"], "token": elected}
        self.assertEqual(other.stop(), 0)
        self.assertEqual(founder.stop(), 0)
        for name in ("clean", "killed", "partial", "member"):
            self.pack(name, name)
        self.pack("archive", "archive", "key")
        (OUT / "expected.json").write_text(json.dumps(expected, indent=1, ensure_ascii=False, sort_keys=True) + "\n")


if __name__ == "__main__":
    OUT.mkdir(parents=True)
    unittest.main()
