#!/usr/bin/env python3
"""Deleting frees the disk, and a full disk has a way out.

usage: tests/node/disk_test.py PATH_TO_WEFT [unittest arguments]"""
import base64
import json
import os
import re
import resource
import subprocess

from program import DATA, Case, Node, eventually, main

READING_BYTES = 4_000
UNITS = {"B": 1, "KiB": 1 << 10, "MiB": 1 << 20}


def readings(first, count):
    return [{"op": "set", "key": f"r:{n:05}", "value": base64.b64encode(os.urandom(READING_BYTES * 3 // 4)).decode()}
            for n in range(first, first + count)]


def deletions(first, count):
    return [{"op": "delete", "key": f"r:{n:05}"} for n in range(first, first + count)]


def disk_check(node):
    return node.http("GET", "/v1/health")[1]["checks"]["disk"][0]


class Failure(Case):
    def test_the_node_exits_with_an_error_and_has_all_at_its_next_start(self):
        node = Node(self, "a", under=("env", "--ignore-signal=XFSZ"))
        node.do("set", "kept", "1")
        resource.prlimit(node.process.pid, resource.RLIMIT_FSIZE, (1, 1))
        refused = node.weft("set", "lost", "1")
        self.assertEqual(refused.returncode, DATA)
        self.assertIn("io_failed", refused.err)
        self.assertEqual(node.reap(), DATA)
        self.assertEqual(node.start().value("kept"), 1)


class Compaction(Case):
    def test_the_status_says_what_the_command_frees(self):
        node = Node(self, "a", "--cache-bytes", "1MB", listen=None)
        for area in ("", "site"):
            for first in range(0, 1_000, 100):
                self.assertEqual(node.ops(*readings(first, 100), query=f"?area={area}")[0], 200)
            node.do("snapshot")
            self.assertEqual(node.ops(*deletions(50, 950), query=f"?area={area}")[0], 200)
        self.assertRegex(node.do("status"), r"disk +'weft compact' can free up to 1\d\.\d MiB")

        done = node.weft("compact", "--area", "site")
        self.assertIn("'weft revert' can go back before now only with an archive", done.err)
        self.assertRegex(done.out, r"^freed \d+\.\d MiB; logs, snapshots and blocks now take \d+\.\d MiB\n$")
        report = json.loads(node.do("compact", "--json"))
        self.assertEqual((report["areas"], report["kept"]), (2, []))
        self.assertLess(report["after_bytes"], 1_500_000)
        self.assertLess(sum(one.stat().st_size for one in node.dir.rglob("*")), 2_000_000)
        self.assertNotIn("can free", node.do("status"))
        node.kill()
        node.start()
        for area in ("", "site"):
            self.assertEqual(len(node.do("keys", "--area", area).split()), 50)

    def test_it_names_the_member_for_which_the_log_stays(self):
        a = Node(self, "a")
        b = Node(self, "b", "--join", a.url)
        b.do("set", "k", "v")
        self.converged(a, b)
        b.stop()
        a.do("set", "k", "w")
        self.assertRegex(a.do("compact"), r"\nkept [\d.]+ \w+ of log: not confirmed by 'b'$")


class SmallVolume(Case):
    def open(self, size, *options):
        """The volume outlives the node, because another process keeps its mount namespace."""
        small = self.place / "a"
        small.mkdir()
        keeper = subprocess.Popen(
            ["unshare", "-rm", "sh", "-c", f'mount -t tmpfs -o size={size} tmpfs "$0" && echo && exec cat', small],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.addCleanup(keeper.communicate)
        if not keeper.stdout.readline():
            self.skipTest("no file system of its own can be mounted here")
        self.inside = ("nsenter", "-t", str(keeper.pid), "-U", "-m", "--preserve-credentials")
        node = Node(self, "a", *options, under=self.inside, listen=None)
        # Under that name the node's files are seen from outside, and its log of events stays where it is.
        (self.place / "seen").symlink_to(f"/proc/{keeper.pid}/root{small}")
        node.dir = self.place / "seen"
        return node

    def fill(self, node, first=0):
        """Gives the number of readings, and the refusal."""
        for count in range(first, 10_000, 10):
            status, answer = node.ops(*readings(count, 10))
            if status != 200:
                self.assertEqual(status, 507, answer)
                return count, json.dumps(answer)
        raise AssertionError("the disk does not fill")

    def test_deleting_as_much_as_the_error_says_is_enough(self):
        node = self.open(16 << 20, "--no-keep-snapshot-room", "--snapshot-log-bytes", "0")
        count, _ = self.fill(node)
        self.assertGreater(count * READING_BYTES, 0.9 * (16 << 20))
        amount = re.compile(r"delete about ([\d.]+) (\w+) of the")
        advice = eventually("advice", lambda: amount.search(disk_check(node)["output"]))
        wanted = min(count, int(1.01 * float(advice[1]) * UNITS[advice[2]] / READING_BYTES))
        self.assertEqual(node.ops(*deletions(0, wanted))[0], 200)
        eventually("room", lambda: node.ops(*readings(20_000, 500))[0] == 200)
        self.assertEqual(len(node.do("keys").split()), count - wanted + 500)

    def test_health_warns_while_a_snapshot_still_fits(self):
        node = self.open(16 << 20)
        for first in range(0, 1_700, 10):  # 41 % of the volume
            eventually("taken", lambda first=first: node.ops(*readings(first, 10))[0] == 200)
        eventually("a warning", lambda: "the next snapshot of the common area needs" in disk_check(node)["output"])
        node.do("compact")

    def test_with_room_for_a_snapshot_a_small_deletion_is_enough(self):
        node = self.open(16 << 20, "--snapshot-log-bytes", "0")
        count, refusal = self.fill(node)
        self.assertIn("--no-keep-snapshot-room", refusal)
        eventually("noted", (node.dir / "room.weft").exists)
        node.stop()
        node.start()
        count, _ = self.fill(node, first=count)
        self.assertTrue(0.4 < count * READING_BYTES / (16 << 20) < 0.5, count)
        self.assertEqual(node.ops(*deletions(0, count // 5))[0], 200)
        eventually("room", lambda: node.ops(*readings(20_000, 100))[0] == 200)

    def test_a_fast_writer_does_not_take_the_room_for_a_snapshot(self):
        node = self.open(14 << 20, "--snapshot-log-bytes", "0")
        batches = [readings(first, 40) for first in range(0, 2_000, 40)]
        taken = next(n for n, batch in enumerate(batches) if node.ops(*batch)[0] != 200)
        advice = eventually("advice", lambda: re.search("delete about .*", disk_check(node)["output"]))
        self.assertNotIn("so that a new snapshot fits", advice[0])
        self.assertEqual(node.ops(*deletions(0, taken * 8))[0], 200)
        eventually("room", lambda: node.ops(*readings(20_000, 40))[0] == 200)

    def test_a_node_that_starts_more_than_half_full_takes_writes(self):
        node = self.open(16 << 20, "--no-keep-snapshot-room", "--snapshot-log-bytes", "0")
        for first in range(0, 2_400, 10):  # 57 % of the volume
            self.assertEqual(node.ops(*readings(first, 10))[0], 200)
        node.stop()
        node.words.remove("--no-keep-snapshot-room")
        node.start()
        for first in range(2_400, 3_000, 10):
            self.assertEqual(node.ops(*readings(first, 10))[0], 200)
        node.stop()
        node.start("--keep-snapshot-room")
        eventually("a refusal", lambda: node.ops(*readings(0, 10))[0] == 507)

    def test_a_volume_without_a_free_byte_says_how_many_to_add(self):
        node = self.open(16 << 20, "--no-keep-snapshot-room", "--snapshot-log-bytes", "0")
        self.fill(node)
        node.kill()
        with open(node.dir / "filler", "wb", buffering=0) as file, self.assertRaises(OSError):
            while True:  # as if a release without a reserve had written on
                file.write(b"x" * 4096)
        node.start()
        refused = node.weft("delete", "--prefix", "r:", "--yes")
        self.assertEqual(refused.returncode, DATA)
        added = int(re.search(r"add (\d+) bytes to this disk", refused.err)[1])
        self.assertLess(added, 1 << 20)
        larger = f"remount,size={(16 << 20) + added}"
        subprocess.run([*self.inside, "mount", "-o", larger, self.place / "a"], check=True)
        eventually("deleted", lambda: node.weft("delete", "--prefix", "r:", "--yes").returncode == 0)
        eventually("room", lambda: node.ops(*readings(0, 1_000))[0] == 200)


if __name__ == "__main__":
    main()
