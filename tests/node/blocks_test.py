#!/usr/bin/env python3
"""Nodes with --cache-bytes: quick starts, damaged blocks, and what erases blocks.

usage: tests/node/blocks_test.py PATH_TO_WEFT [unittest arguments]"""
import shutil

from areas_test import metrics
from program import Case, Node, eventually, main, run
from redis_wire import Door

BUDGET = ("--cache-bytes", "0")
MARK = "Qx7-only-here"


class Blocks(Case):
    def fill(self, node, query=""):
        for number in [*range(9)] * 2:  # twice, so that a checkpoint is worth its time
            text = (MARK if number == 4 else "") + "." * 100
            self.assertEqual(node.ops({"op": "set", "key": f"k:{number}", "value": text}, query=query)[0], 200)

    def marked(self, node):
        return [one for one in node.dir.glob("blocks/*") if MARK.encode() in one.read_bytes()]

    def test_a_damaged_block_is_an_error_at_each_door_and_the_next_start_rebuilds_it(self):
        config = self.place / "weft.toml"
        config.write_text("cache_bytes = 0\n")
        node = Door(self, "a", "--config", config, "--redis-area", "shop")
        self.fill(node, "?area=shop")
        doors = [lambda: node.http("GET", "/v1/objects/k:4?area=shop"),
                 lambda: node.weft("get", "k:4", "--area", "shop").err,
                 lambda: node.weft("sql", "select count(*) from k", "--area", "shop").err,
                 lambda: node("GET", "k:4")]
        for rebuilt, door in enumerate(doors):
            node.stop()
            for file in self.marked(node):
                file.write_bytes(file.read_bytes().replace(MARK.encode(), MARK.upper().encode()))
            node.start().value("k:8", "--area", "shop")
            self.assertEqual(node.events().count("blocks.rebuilding"), rebuilt)
            self.assertRegex(str(door()), r"io_failed.*blocks/.* at byte \d+ is damaged")
            self.assertGreater(node.reap(), 0)
            self.assertIn(MARK, node.start().value("k:4", "--area", "shop"))

    def test_a_damaged_block_of_an_index_is_an_error_and_the_next_start_rebuilds_it(self):
        node = Node(self, "a", *BUDGET)
        node.do("index add", "t:", "n")
        for number in range(9):
            node.ops({"op": "put", "key": f"t:{number}", "field": "n", "value": MARK if number == 4 else "x"})
        self.fill(node)
        node.stop()
        query = ("sql", f"select key from t where n = '{MARK}'")
        (file,) = [one for one in self.marked(node) if MARK.encode() + b"\0\0t:4" in one.read_bytes()
                   and "checkpoint" not in one.name]
        file.write_bytes(file.read_bytes().replace(MARK.encode(), MARK.upper().encode()))
        self.assertRegex(node.start().weft(*query).err, r"io_failed.*blocks/.* is damaged")
        self.assertGreater(node.reap(), 0)
        self.assertIn("t:4", node.start().weft(*query).out)

    def test_status_and_metrics_show_the_cache(self):
        node = Node(self, "a", *BUDGET)
        self.fill(node)
        node.value("k:4")
        cache = node.status()["cache"]
        self.assertTrue(cache["misses"] and cache["disk_bytes"] and cache["writers_waited_us"], cache)
        self.assertLess(cache["hit_share"], 1)
        self.assertRegex(node.weft("status").out, r"hot, with a budget of 0 B.*\n.* % of reads hit")
        self.assertGreater(float(metrics(node)["weft_cache_misses_total"]), 0)

    def test_a_node_has_a_budget_unless_it_is_told_otherwise(self):
        node = Node(self, "a", "--state-bytes-max", "1MB")
        self.fill(node)
        self.assertGreater(node.status()["cache"]["budget_bytes"], 0)
        self.assertNotIn("cache", node.do("status"))
        self.assertFalse((node.dir / "blocks").exists())
        self.assertIsNone(Node(self, "b", "--cache-bytes", "unlimited").status()["cache"])
        self.assertIsNone(Node(self, "c", "--memory-bytes-max", "1GB").status()["cache"])
        self.assertIn("nor 'unlimited'", node.weft("serve", "--cache-bytes", "all").err)

    def test_the_blocks_of_many_areas_leave_descriptors_for_the_log(self):
        node = Node(self, "a", *BUDGET, under=("prlimit", "--nofile=200"))
        for area in range(220):
            self.assertEqual(node.ops({"op": "set", "key": "k", "value": area}, query=f"?area=a{area}")[0], 200)
        node.do("snapshot")
        self.assertEqual(node.value("k", "--area", "a219"), 219)
        eventually("a warning", lambda: "half of 'ulimit -n'" in node.events())

    def test_no_plain_block_stays_in_an_encrypted_directory(self):
        node = Node(self, "a", *BUDGET)
        self.fill(node)
        node.stop()
        self.assertTrue(self.marked(node))
        shutil.copytree(node.dir / "blocks", self.place / "plain")
        run("key", "new", self.place / "key")
        node.do("rekey", "--to", self.place / "key")
        self.assertEqual(self.marked(node), [])
        shutil.copytree(self.place / "plain", node.dir / "blocks", dirs_exist_ok=True)  # as 0.4.0 leaves them
        for _ in range(2):
            self.assertIn(MARK, node.start("--dir-key", self.place / "key").value("k:4"))
            node.stop()
        self.assertEqual((self.marked(node), node.events().count("blocks.rebuilding")), ([], 1))

    def test_a_rekey_waits_for_the_repair_that_needs_the_blocks(self):
        key = self.place / "key"
        self.assertEqual(run("key", "new", key).returncode, 0)
        node = Node(self, "a", *BUDGET, "--dir-key", key)
        self.fill(node)
        node.stop()
        log = min(node.dir.glob("log-*"))
        content = bytearray(log.read_bytes())
        content[300] ^= 1
        log.write_bytes(content)
        self.assertIn("Run 'weft repair' first", node.weft("rekey", "--from", key).err)
        self.assertNotIn("are lost", node.do("repair", "--dir-key", key))
        self.assertIn(MARK, node.start().value("k:4"))

    def test_a_release_erases_the_blocks_of_its_area(self):
        hub = Node(self, "hub")
        gateway = Node(self, "gw", "--join", hub.url, "--hold", "", *BUDGET)
        self.fill(hub, "?area=shop")
        gateway.do("hold", "shop")
        eventually("it has come", lambda: MARK in gateway.weft("get", "k:4", "--area", "shop").out)
        gateway.stop()
        left = {one: one.read_bytes() for one in self.marked(gateway)}
        self.assertTrue(left)
        gateway.start().do("release", "shop")
        gateway.stop()
        self.assertEqual(self.marked(gateway), [])
        for file, content in left.items():  # as 0.4.0 leaves them
            file.write_bytes(content)
        gateway.start().stop()
        self.assertEqual(self.marked(gateway), [])

    def test_a_removed_area_leaves_no_block(self):
        node = Node(self, "a", "--cache-bytes", "64KB")
        for number in range(50):
            node.ops({"op": "set", "key": f"k:{number}", "value": MARK + "." * 5000}, query="?area=shop")
        node.stop()
        self.assertTrue(self.marked(node))
        node.start().do("area remove", "shop", "--yes")
        node.stop()
        self.assertEqual(self.marked(node), [])

    def test_a_start_without_a_budget_erases_the_blocks(self):
        node = Node(self, "a")
        self.fill(node)
        node.stop()
        node.start(*BUDGET).stop()
        self.assertTrue(self.marked(node))
        (node.dir / "blocks/notes.txt").touch()
        self.assertIn(MARK, node.start("--cache-bytes", "unlimited").value("k:4"))
        self.assertEqual([one.name for one in node.dir.glob("blocks/*")], ["notes.txt"])


if __name__ == "__main__":
    main()
