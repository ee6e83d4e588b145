#!/usr/bin/env python3
"""Each job of a store that is larger than the memory of its processes.

usage: tests/node/large_store_test.py PATH_TO_WEFT [unittest arguments]

With WEFT_LARGE=1 it has 300,000 orders, and each process runs under a limit of 400 MB."""
import json
import os
import pathlib
import re
import subprocess
import time

from program import WEFT, Case, Node, clean_environment, eventually, main

LARGE = "WEFT_LARGE" in os.environ
# The small store has long notes, so that it takes 110 MB when it is unpacked, and is still quick to make.
ORDERS, NOTE, BUDGET, PEAK_MB_MAX = (300_000, "leave it at the back door", "16MB", 400) if LARGE else \
                                    (4_000, "leave it at the back door " * 1_000, "2MB", 100)
LIMIT = ("prlimit", f"--data={PEAK_MB_MAX * 10**6}") if LARGE else ()
PATIENCE_S = 900 if LARGE else 180
SANITIZED = subprocess.run(["grep", "-q", "__[at]san_init", WEFT]).returncode == 0  # it keeps what was freed


def order(number):
    lines = [{"product": f"product {(number + at) % 311}", "quantity": at, "cents": 199 * at} for at in range(1, 6)]
    return {"id": 1_000_000 + number, "customer": f"customer {number % 977}", "state": "open", "note": NOTE,
            "placed": number, "paid": False, "lines": lines}


def key(number):
    return f"order:{1_000_000 + number}"


class LargeStore(Case):
    def setUp(self):
        super().setUp()
        self.began = time.monotonic()

    def node(self, name, *options):
        return Node(self, name, "--cache-bytes", BUDGET, *options, under=LIMIT)

    def check_peak(self, job, peak_kb):
        print(f"{job}: {peak_kb // 1000} MB, at {time.monotonic() - self.began:.0f} s", flush=True)
        self.assertTrue(SANITIZED or peak_kb < PEAK_MB_MAX * 1000, job)

    def done(self, job, *nodes):
        for node in nodes:
            status = pathlib.Path(f"/proc/{node.process.pid}/status").read_text()
            self.check_peak(f"{job}, {node.dir.name}", int(re.search(r"VmHWM:\s+(\d+)", status)[1]))

    def done_with_buffers(self, job, node):
        """For jobs whose buffers are as large as the small store. The node starts again, and keeps little log."""
        if LARGE:
            self.done(job, node)
        node.stop()
        node.start("--log-bytes-max", "64KB")

    def command(self, *words):
        """Gives the file with its output."""
        output = self.place / "output"
        with output.open("w") as out:
            process = subprocess.Popen(map(str, [*LIMIT, WEFT, *words]), stdout=out, env=clean_environment())
        _, status, used = os.wait4(process.pid, 0)
        process.returncode = os.waitstatus_to_exitcode(status)
        self.assertEqual(process.returncode, 0, words)
        self.check_peak(f"weft {words[0]}", used.ru_maxrss)
        return output

    def wait_for(self, node, event):
        end = time.monotonic() + PATIENCE_S
        while event not in node.events():
            self.assertTrue(time.monotonic() < end and node.process.poll() is None, node.events())
            time.sleep(0.1)

    def check_orders(self, node, wanted):
        count = placed = 0
        with self.command("export", "order:", "--dir", node.dir).open() as lines:
            for count, line in enumerate(lines, 1):
                self.assertIn(f'"customer {(count - 1) % 977}"', line)
                placed += int(re.search(r'"placed"\D+(\d+)', line)[1])
        self.assertEqual((count, placed), (ORDERS, wanted))
        self.assertEqual(node.value(key(ORDERS // 2)), order(ORDERS // 2))

    def drop_log(self, node):
        """Afterwards the log has none of the earlier changes."""
        runs = []
        for _ in range(3):
            node.do("set", "filler", os.urandom(40_000).hex())
            runs.append(int(re.search(r"log run (\d+)", self.command("snapshot", "--dir", node.dir).read_text())[1]))
        eventually("the log is dropped", lambda: min(node.dir.glob("log-*")).name >= f"log-{runs[0]:016x}")

    def test_no_job_needs_the_whole_state(self):
        placed = ORDERS * (ORDERS - 1) // 2
        with (self.place / "orders.jsonl").open("w") as out:
            out.writelines(json.dumps(order(number)) + "\n" for number in range(ORDERS))
        a = self.node("a")
        self.command("import", self.place / "orders.jsonl", "--prefix", "order:", "--arrays", "list", "--dir", a.dir)
        self.assertGreater(a.status()["state_bytes"], PEAK_MB_MAX * 10**6)
        self.check_orders(a, placed)
        self.done_with_buffers("import and export", a)

        self.assertEqual(a.http("GET", "/v1/keys?count=true"), (200, {"count": ORDERS}))
        last = a.do("sql", "select key from [order] order by key desc limit 1", "--csv")
        self.assertEqual(last.split(), ["key", key(ORDERS - 1)])
        self.done("keys and SQL", a)

        for name in "kept", "unused":
            (self.place / name).write_text(name * 100)
            a.do("attach", f"z:{name}", "file", self.place / name)
        a.do("delete", "z:unused")
        collected = self.command("attachments", "collect", "--unused", "0", "--json", "--dir", a.dir)
        self.assertEqual(json.loads(collected.read_text())["freed"], 1)
        eventually("one file is erased", lambda: len(list((a.dir / "attachments").iterdir())) == 1)
        self.assertEqual(a.do("attachment get", "z:kept", "file", "-o", "-"), "kept" * 100)
        self.done("collect", a)

        self.drop_log(a)
        self.done("snapshot", a)
        b = self.node("b", "--join", a.url)
        self.wait_for(b, "transfer.done")
        self.converged(a, b)
        self.done("new member", a, b)
        self.command("verify", "--dir", b.dir)
        self.done("verify", a, b)

        b.stop()
        for number in range(1, ORDERS, ORDERS // 200):
            self.assertEqual(a.ops({"op": "set", "key": key(number), "field": "placed", "value": number + 1})[0], 200)
        placed += 200
        self.drop_log(a)
        b.start()
        self.wait_for(b, "by a difference")
        self.converged(a, b)
        self.assertEqual(b.value(key(1))["placed"], 2)
        self.done("difference", a, b)
        b.stop()

        archive = self.place / "archive"
        backup = json.loads(self.command("backup", archive, "--json", "--dir", a.dir).read_text())["name"]
        self.done_with_buffers("backup", a)
        a.do("delete", key(7))
        self.command("revert", key(7), "--to", backup, "--archive", archive, "--yes", "--force", "--dir", a.dir)
        self.assertEqual(a.value(key(7)), order(7))
        self.done("revert", a)
        a.stop()

        self.command("backups", "verify", archive, "--cache-bytes", BUDGET)
        self.command("restore", archive, "--dir", self.place / "c", "--cache-bytes", BUDGET)
        c = self.node("c")
        self.assertEqual(c.value(key(7)), order(7))
        c.do("set", "lost", "in the repair")
        c.do("set", "also", "lost")
        c.stop()

        log = max(c.dir.glob("log-*"))
        log.write_bytes(log.read_bytes().replace(b"in the repair", b"IN THE REPAIR"))
        self.assertIn("repaired", self.command("repair", "--dir", c.dir, "--cache-bytes", BUDGET).read_text())
        self.done("start after the repair", c.start())
        self.check_orders(c, placed)

    def test_one_small_change_of_a_peer_does_not_unpack_all_its_keys_at_once(self):
        a = Node(self, "a")
        b = self.node("b", "--join", a.url)
        keys = [f"k{number}" for number in range(1_200)]
        for one in keys:
            a.ops({"op": "put", "key": one, "field": "note", "value": "x" * 100_000}, query="?ack=replicated=2")
        self.assertEqual(a.ops(*({"op": "put", "key": one, "field": "n", "value": 1} for one in keys))[0], 200)
        self.converged(a, b)
        self.assertGreater(b.status()["state_bytes"], 120 * 10**6)
        self.done("one change", b)

    def test_a_start_with_a_smaller_budget_does_not_load_all_that_was_hot(self):
        node = Node(self, "a", "--cache-bytes", "240MB")
        for number in range(1_600):
            node.ops({"op": "set", "key": f"k{number}", "value": f"{number:04}" * 25_000}, query="?ack=memory")
        node.do("snapshot")
        eventually("a checkpoint", lambda: any(one.stat().st_size > 10**5
                                               for one in node.dir.glob("blocks/*checkpoint.weft")))
        node.kill()
        node = self.node("a")
        self.assertEqual((node.status()["objects"], node.value("k1599")), (1_600, "1599" * 25_000))
        self.assertNotIn("blocks.rebuilding", node.events())
        self.done("a smaller budget", node)

    def backup_of_an_area(self):
        """It has 60 MB that do not compress."""
        node = self.node("a")
        for number in range(600):
            written = {"op": "set", "key": f"k{number}", "value": os.urandom(50_000).hex()}
            self.assertEqual(node.ops(written, query="?area=shop&ack=memory")[0], 200)
        node.do("backup", self.place / "archive")
        node.stop()
        return self.place / "archive"

    def test_a_named_area_is_restored_and_checked_in_parts(self):
        budget = ("--dir", self.place / "b", "--cache-bytes", BUDGET)
        self.assertIn("restored 600 objects", self.command("restore", self.backup_of_an_area(), *budget).read_text())
        self.assertIn("opens", self.command("repair", "--dry-run", *budget).read_text())

    def test_temporary_blocks_give_way_to_the_result_on_a_small_disk(self):
        small = self.place / "small"
        small.mkdir()
        own_mount = ("unshare", "-rm", "sh", "-c", 'mount -t tmpfs -o size=90m tmpfs "$0" && exec "$@"', small)
        if subprocess.run([*own_mount, "true"], capture_output=True).returncode != 0:
            self.skipTest("no file system of its own can be mounted here")
        done = subprocess.run([*own_mount, WEFT, "restore", self.backup_of_an_area(), "--dir", small / "b",
                               "--cache-bytes", BUDGET], capture_output=True, text=True)
        self.assertIn("restored 600 objects", done.stdout, done.stderr)


if __name__ == "__main__":
    main()
