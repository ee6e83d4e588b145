#!/usr/bin/env python3
"""Six nodes with everything switched on at once: two regions, an archive, a primary, TLS, lists and texts, and the
chapters of soak_chapters.py. One node of each region is a partial member. For as long as asked nodes are killed,
isolated and restarted with wrong clocks, links are cut and disks filled, while every node writes. At the end nothing
acknowledged may be missing, and all must be equal.

usage: tests/node/soak.py PATH_TO_WEFT MINUTES [SEED]"""
import json
import pathlib
import random
import shutil
import statistics
import subprocess
import sys
import threading
import time
import unittest

from network_test import NAMES, Network, system
from program import DONE, PATIENCE_S, Node, eventually, run
from soak_chapters import CHAPTERS, FULL, REDIS_PORT, User, areas_at_start

MINUTES = float(sys.argv.pop(1)) if len(sys.argv) > 1 else 1
SEED = int(sys.argv.pop(1)) if len(sys.argv) > 1 else 1
DISK_MB = 400
KEPT = 50  # elements of each node's own list
TYPES_S = 0.2  # between two edits of the shared text by one node: people type in it, not machines


class Writer(threading.Thread):
    """Writes at one node, small transactions one after the other, and remembers what was acknowledged."""

    def __init__(self, node, name):
        super().__init__(daemon=True)
        self.node, self.name, self.ends = node, name, False
        self.acknowledged = self.done = self.tried = self.refused = 0  # the first is the number of the last one
        self.rng = random.Random(name)
        self.typed = 0.0

    def run(self):
        while not self.ends:
            self.tried += 1
            own = f"own:{self.name}"
            changes = [{"op": "incr", "key": "all"}, {"op": "set", "key": own, "value": self.tried},
                       {"op": "insert", "key": f"list:{self.name}", "values": [self.tried]}]
            if self.tried > KEPT:
                changes.append({"op": "remove", "key": f"list:{self.name}", "at": 0})
            if time.monotonic() > self.typed + TYPES_S:
                self.typed = time.monotonic()
                changes.append({"op": "insert", "key": "note", "type": "text", "at": 0, "values": [f"{self.name} "]})
                if self.rng.random() < 0.1:
                    changes.append({"op": "set", "key": "note", "value": "begun anew "})
            try:
                status, _ = self.node.ops(*changes, query="?timeout_ms=5000")
            except (OSError, ValueError):  # it is down, or was killed meanwhile
                time.sleep(0.2)
                continue
            if status == 200:
                self.acknowledged = self.tried
                self.done += 1
            else:
                self.refused += 1
                time.sleep(0.1)
            time.sleep(0.005 * self.rng.random())


class Soak(Network):
    def connect_all(self):
        super().connect_all()
        self.secret = self.place / "secret"
        run("secret", "new", self.secret)
        self.archive = self.place / "archive"

    def begin(self, name, url):
        disk = self.place / name
        disk.mkdir()
        system("mount", "-t", "tmpfs", "-o", f"size={DISK_MB}m", "tmpfs", str(disk))
        self.addCleanup(subprocess.run, ["umount", "-l", str(disk)], capture_output=True)
        words = ["--join", url] if url else []
        if name in FULL:
            words += ["--archive", self.archive, "--archive-interval", "2"]
        else:
            words += [word for area in areas_at_start(name) for word in ("--hold", area)]
        return Node(self, name, "--secret", self.secret, "--region", "north" if name in "abc" else "south",
                    "--redis", f"127.0.0.1:{REDIS_PORT}", "--redis-ack", "disk", "--snapshot-log-bytes", "8M",
                    "--log-bytes-max", "64M", *words, listen=f"tls://{self.address(name)}:7411",
                    under=("ip", "netns", "exec", self.space(name)))

    def measure(self, nodes):
        out = {}
        for name, node in nodes.items():
            if node.process.poll() is None:
                text = pathlib.Path(f"/proc/{node.process.pid}/status").read_text()
                out[name] = int(text.split("VmRSS:")[1].split()[0]) / 1024
        return out

    def trouble(self, nodes, rng):
        """One fault, and what ends it."""
        name, other = rng.sample(NAMES, 2)
        node = nodes[name]
        kind = rng.choice(["kill", "isolate", "cut", "fill", "clock", "pause"])
        if kind == "isolate":
            self.plug(name, "down")
            return f"isolate {name}", lambda: self.plug(name, "up")
        if kind == "cut":
            self.cut(name, other)
            return f"cut {name}-{other}", lambda: self.heal(name, other)
        if kind == "fill":
            junk = self.place / name / "junk"
            with open(junk, "wb") as out:
                try:
                    while True:
                        out.write(bytes(1 << 20))
                except OSError:
                    pass
            return f"fill {name}", junk.unlink
        if kind == "pause":
            node.process.send_signal(19)
            return f"pause {name}", lambda: node.process.send_signal(18)
        node.kill()
        library = next(pathlib.Path("/usr/lib").glob("*/faketime/libfaketime.so.1"), None)
        if kind == "clock" and library:
            plain = node.words
            wrong = [f"LD_PRELOAD={library}", f"FAKETIME={rng.choice(['+300s', '-300s'])}"]
            node.words = [*plain[:4], "env", *wrong, *plain[4:]]

            def again():
                node.start()
                node.words = plain
            return f"clock {name}", again
        return f"kill {name}", node.start

    def set_clocks_right(self, nodes):
        """Restarts the nodes that run with a wrong clock. What has expired depends on the clocks."""
        for node in nodes.values():
            if any(word.startswith("FAKETIME=") for word in node.process.args):
                node.kill()
                node.start()

    def check_primary(self, nodes):
        def agreed():
            named = {node.http("GET", "/v1/primary")[1]["primary"] for node in nodes.values()}
            return len(named) == 1 and named.pop() in list(FULL)
        eventually("all name the same full member as the primary", agreed)

    def check_archive(self, nodes):
        nodes["a"].do("backup", self.archive)
        verified = run("backups", "verify", self.archive)
        self.assertEqual(verified.returncode, DONE, verified.out + verified.err)

    def test_everything_at_once(self):
        nodes = {}
        for name in NAMES:
            nodes[name] = self.begin(name, nodes["a"].url if nodes else None)
        nodes["a"].do("topology set", "regions")
        nodes["a"].do("set", "note", "begun ", "--type", "text")
        eventually("all have it", lambda: all(n.weft("get", "note").out.startswith("begun") for n in nodes.values()))
        nodes["a"].do("primary enable")
        chapters = [chapter(self, nodes) for chapter in CHAPTERS]
        writers = [Writer(node, name) for name, node in nodes.items()]
        users = [User(name, chapters, SEED) for name in NAMES]
        for thread in writers + users:
            thread.start()
        rng = random.Random(SEED)
        memory, begun = [], time.monotonic()
        while time.monotonic() < begun + 60 * MINUTES and not any(user.failure for user in users):
            time.sleep(1 + 4 * rng.random())
            what, end = self.trouble(nodes, rng)
            time.sleep(1 + 9 * rng.random())
            end()
            memory.append(self.measure(nodes))
            seconds = time.monotonic() - begun
            print(f"{seconds:6.0f} s  {what:12}  {sum(w.done for w in writers):8,} acknowledged, "
                  f"{max(memory[-1].values()):.0f} MB at most", flush=True)
        for thread in writers + users:
            thread.ends = True
        for thread in writers + users:
            thread.join(PATIENCE_S)
            self.assertFalse(thread.is_alive(), f"a request to {thread.name} is not answered")
        for user in users:
            if user.failure:
                raise user.failure
        self.converged(*nodes.values())
        total = 0
        for writer in writers:
            last = nodes["a"].value(f"own:{writer.name}")
            self.assertGreaterEqual(last, writer.acknowledged, f"a write of {writer.name} is lost")
            tail = nodes["f"].value(f"list:{writer.name}")
            self.assertGreaterEqual(tail[-1], writer.acknowledged)
            self.assertEqual(tail, sorted(tail))
            total += last
            print(f"{writer.name}: {writer.tried:,} tried, {writer.refused:,} refused")
        self.assertGreaterEqual(nodes["a"].value("all"), sum(w.done for w in writers))
        self.assertLessEqual(nodes["a"].value("all"), total)
        self.set_clocks_right(nodes)
        for chapter in chapters:
            with self.subTest(type(chapter).__name__):
                print(f"{type(chapter).__name__}: {chapter.check()}", flush=True)
        self.check_primary(nodes)
        self.check_archive(nodes)
        half = len(memory) // 2
        early, late = ([max(each.values()) for each in part] for part in (memory[:half], memory[half:]))
        if half > 0:
            print(f"memory of the largest node: {statistics.median(early):.0f} MB in the first half, "
                  f"{statistics.median(late):.0f} MB in the second")
        for name in NAMES:
            used = shutil.disk_usage(self.place / name).used >> 20
            print(f"{name}: {used} MB on disk, {json.dumps(nodes[name].status()['conflicts'])} conflicts")


if __name__ == "__main__":
    program = unittest.main(exit=False, argv=[sys.argv[0], "Soak.test_everything_at_once"],
                            testRunner=unittest.TextTestRunner(sys.stdout))
    sys.exit(0 if program.result.wasSuccessful() else 1)
