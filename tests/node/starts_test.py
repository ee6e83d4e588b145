#!/usr/bin/env python3
"""A start leaves old log and idle areas unread, and damage there is still found.

usage: tests/node/starts_test.py PATH_TO_WEFT [unittest arguments]"""
import os

from program import Case, Node, eventually, main, run


class Plain(Case):
    def key(self):
        return ()

    def filled(self, query="", *flags, writes=30):
        node = Node(self, "a", *self.key(), *flags)
        for _ in range(writes):
            self.assertEqual(node.ops({"op": "set", "key": "k", "value": os.urandom(100_000).hex()}, query=query)[0],
                             200)
        return node

    def start_damaged(self, node, pattern):
        node.stop()
        file = min(node.dir.glob(pattern))
        content = bytearray(file.read_bytes())
        content[1_500_000] ^= 1
        file.write_bytes(content)
        node.start()  # a start that read this byte would refuse
        eventually("the damage is found", lambda: node.status()["damage"])
        self.assertRegex(node.weft("health").out, file.name.split(".")[0] + "(?s:.*)weft.repair")
        node.do("set", "later", "1")

    def test_damage_in_old_log_blocks_only_the_peer_that_needs_it(self):
        node = self.filled()
        node.do("snapshot")
        self.start_damaged(node, "log-*")
        peer = Node(self, "b", "--join", node.url)
        eventually("the peer is told", lambda: "cannot read its log" in peer.events())
        self.assertIn("blocked", [one["state"] for one in peer.status()["peers"]])
        value = node.value("k")
        peer.stop()
        node.stop()
        node.do("repair", *self.key())
        peer.start("--peer", node.start().url)
        self.converged(node, peer)
        self.assertEqual((peer.value("k"), peer.value("later"), node.status()["damage"]), (value, 1, None))

    def test_the_archive_goes_on_behind_damage_in_what_it_has(self):
        archive = self.place / "archive"
        node = self.filled("", "--archive", archive, "--plain-store", "--archive-interval", "1")
        node.do("snapshot")
        node.do("backup", archive, "--plain-store")
        self.start_damaged(node, "log-*")
        node.stop()
        self.assertEqual(run("restore", archive, "--dir", self.place / "b").returncode, 0)
        self.assertEqual(Node(self, "b").value("later"), 1)

    def test_damage_in_old_log_of_an_area_stops_only_the_next_start(self):
        node = self.filled("?area=idle", writes=12)  # more would let the volume move live bytes to the damaged place
        node.do("snapshot", "--area", "idle")
        value = node.value("k", "--area", "idle")
        self.start_damaged(node, "areas-*")
        self.assertEqual(node.value("k", "--area", "idle"), value)
        node.stop()
        self.assertIn("weft repair", node.weft("serve", *self.key()).err)


class Encrypted(Plain):
    def key(self):
        file = self.place / "dir.key"
        if not file.exists():
            run("key", "new", file)
        return ("--dir-key", file)


if __name__ == "__main__":
    main()
