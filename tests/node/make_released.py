#!/usr/bin/env python3
"""Writes tests/node/released/VERSION, which released_test.py opens for ever: once, with the program of that release.

usage: tests/node/make_released.py PATH_TO_WEFT VERSION

`clean.tar.gz` is the directory of a node that was stopped, `killed.tar.gz` that of one that was killed,
`partial.tar.gz` that of a partial member, and `member.tar.gz` that of a primary. `archive.tar.gz` is the encrypted
archive of the first two, with its key, and `changes.bundle` holds the changes for a courier.
`expected.json` says what they read."""
import json
import pathlib
import sys
import tarfile
import unittest

from all_types import read, write_all_types, write_conflicts, write_format_level_4
from program import Case, Node, eventually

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

    def test_write(self):
        OUT.mkdir(parents=True)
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
    unittest.main()
