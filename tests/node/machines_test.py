#!/usr/bin/env python3
"""A node in a container, under limits, and on a machine that sleeps.

usage: tests/node/machines_test.py PATH_TO_WEFT [unittest arguments]"""
import concurrent.futures
import pathlib
import random
import subprocess

from program import WEFT, Case, Node, eventually, main
from redis_wire import Door

MIB = 1 << 20
SANITIZED = any(mark in pathlib.Path(WEFT).read_bytes() for mark in (b"__asan_init", b"__tsan_init"))


class Joining(Case):
    def test_a_first_member_names_the_remedy_and_the_silent_address(self):
        silent = f"unix:{self.place}/b.sock"
        a = Node(self, "a", "--join", silent)
        for command in ("status", "health"):
            self.assertIn("--new-cluster", a.weft(command).out)
        a.stop()
        a.start("--new-cluster")
        self.assertNotIn("all is well", a.do("status"))
        self.assertIn(f"{silent} has never answered", a.do("health"))
        Node(self, "b", listen=silent)
        eventually("all is well", lambda: "all is well" in a.do("status"))


class OtherMachine(Case):
    def setUp(self):
        super().setUp()
        if SANITIZED:
            self.skipTest("sanitizers replace the same functions, and take all addresses")
        library = self.place / "shim.so"
        source = pathlib.Path(__file__).with_name("machine_shim.c")
        subprocess.run(["cc", "-shared", "-fPIC", source, "-o", library, "-ldl"], check=True)
        self.under = ("env", f"LD_PRELOAD={library}", f"MACHINE={self.place}")

    def limit_within(self, name, most="max", high="max", slab=0):
        files = {"cgroup": "0::/", "memory.max": most, "memory.high": high, "memory.current": 900 * MIB,
                 "memory.stat": f"slab_reclaimable {slab}"}
        for file, content in files.items():
            (self.place / file).write_text(f"{content}\n")
        return Node(self, name, under=self.under).status()["memory_bytes_max"] // MIB

    def test_the_states_get_what_a_cgroup_has_left(self):
        self.assertEqual(self.limit_within("full", most=1000 * MIB), 34)
        self.assertEqual(self.limit_within("high", most=9000 * MIB, high=1000 * MIB), 34)
        self.assertEqual(self.limit_within("slab", most=1000 * MIB, slab=100 * MIB), 84)

    def test_cached_names_do_not_count_in_a_cgroup_of_version_1(self):
        files = {"cgroup": "4:memory:/", "memory.limit_in_bytes": 1000 * MIB, "memory.usage_in_bytes": 900 * MIB,
                 "memory.kmem.usage_in_bytes": 100 * MIB, "memory.stat": "total_inactive_file 0"}
        for file, content in files.items():
            (self.place / file).write_text(f"{content}\n")
        self.assertEqual(Node(self, "a", under=self.under).status()["memory_bytes_max"] // MIB, 84)

    def test_the_default_budget_is_half_of_a_cgroup(self):
        self.limit_within("first", most=9000 * MIB, high=1000 * MIB)
        self.assertEqual(Node(self, "a", under=self.under).status()["cache"]["budget_bytes"], 500 * MIB)

    def test_by_default_a_node_holds_more_than_its_memory_unless_the_keys_expire(self):
        content = b"x" * 100_000
        node = Door(self, "a", under=("prlimit", f"--data={320 * MIB}"))
        self.assertEqual({node("set", f"kept{key}", content) for key in range(4_000)}, {"OK"})
        answers = (node("set", key, content, "ex", 3600) for key in range(4_000))
        self.assertRegex(next(one for one in answers if one != "OK"), "^OOM.*Keys that expire")
        self.assertEqual(node("get", "kept0"), content)

    def test_by_default_a_cache_of_expiring_keys_is_not_packed(self):
        node = Door(self, "a", under=("prlimit", f"--data={320 * MIB}"))
        answers = (node("set", key, b"x" * 100_000, "ex", 3600) for key in range(4_000))
        self.assertRegex(next(one for one in answers if one != "OK"), "^OOM")
        self.assertEqual(node.status()["cache"]["disk_bytes"], 0)

    def test_under_ulimit_d_the_threads_of_a_packing_node_leave_room(self):
        noise = random.Random(1).randbytes(100_000)
        node = Door(self, "a", under=("prlimit", f"--data={256 * MIB}"))
        self.assertEqual({node("set", key, noise) for key in range(2_000)}, {"OK"})
        node.do("snapshot")
        node.do("backup", self.place / "backups")
        status = pathlib.Path(f"/proc/{node.process.pid}/status").read_text()
        self.assertLess(int(status.split("VmData:")[1].split()[0]), 190 * 1024)

    def test_a_request_that_cannot_fit_is_refused_and_changes_nothing(self):
        def mark(count):
            return node.ops(*({"op": "put", "key": f"page:{key}", "field": "seen", "value": 1} for key in range(count)))

        node = Node(self, "a", "--cache-bytes", "16MB", under=("prlimit", f"--data={256 * MIB}"))
        for key in range(3_000):
            node.ops({"op": "put", "key": f"page:{key}", "field": "body", "value": "x" * 100_000}, query="?ack=memory")
        self.assertRegex(node.weft("sql", "select * from page").err, "over_limit.*page by page")
        self.assertRegex(str(mark(3_000)), "over_limit.*write fewer keys in one change")
        self.assertNotIn("seen", node.value("page:0"))
        self.assertEqual(mark(100)[0], 200)
        self.assertEqual(node.do("sql", "select count(*) as n from page where seen", "--csv").split(), ["n", "100"])
        # What a deletion unpacks leaves the state at once, but is kept for a rollback.
        self.assertRegex(str(node.ops(*({"op": "delete", "key": f"page:{key}"} for key in range(3_000)))), "over_limit")
        self.assertEqual(node.status()["objects"], 3_000)
        node.do("delete", "--prefix", "page:", "--yes")
        self.assertEqual(node.status()["objects"], 0)

    def test_under_ulimit_writes_are_refused(self):
        noise = random.Random(1).randbytes(100_000)
        for name, limit in (("data", 256), ("as", 600)):
            node = Door(self, name, "--cache-bytes", "unlimited", under=("prlimit", f"--{name}={limit * MIB}"))
            answers = (node("set", key, noise) for key in range(10_000))
            self.assertIn("OOM", next(one for one in answers if one != "OK"))
            node.do("snapshot")
            self.assertEqual(node("get", 0), noise)

    def test_under_ulimit_v_records_have_room_and_a_full_node_can_use_all_its_threads(self):
        def import_from(first):  # one import of all would outlast a command's time on a busy machine
            records = self.place / "records.jsonl"
            records.write_text("".join(f'{{"id":"r:{n}","name":"customer number {n}","visits":{n},"town":"Berlin"}}\n'
                                       for n in range(first, first + 100_000)))
            return node.weft("import", records)
        node = Door(self, "a", "--cache-bytes", "unlimited", under=("prlimit", f"--as={512 * MIB}"))
        large = "with recursive c(x) as (select 1 union all select x + 1 from c) select zeroblob(400) from c order by x"
        self.assertIn("more than 85 MiB", node.weft("sql", large).err)
        self.assertIn("over_budget", next(one.err for one in map(import_from, range(0, 900_000, 100_000))
                                          if one.returncode != 0))
        jobs = [("sql", "select sum(visits) from r")] * 2 + [("snapshot",), ("backup", self.place / "backups")]
        with concurrent.futures.ThreadPoolExecutor(len(jobs)) as pool:
            list(pool.map(lambda job: node.weft(*job), jobs))
        self.assertEqual(node("keys", "x*"), [])
        self.assertGreater(node.status()["objects"], 265_000)

    def test_under_ulimit_v_each_large_query_gets_the_whole_sixth_in_its_turn(self):
        node = Node(self, "a", under=("prlimit", f"--as={1536 * MIB}"))
        sorts_100_mb = ("with recursive n(i) as (select 1 union all select i + 1 from n where i < 1000) "
                        "select count(*) as n, max(length(t)) from "
                        "(select hex(zeroblob(50000)) || i as t from n order by -i limit 1000)")
        with concurrent.futures.ThreadPoolExecutor(3) as pool:
            for answer in pool.map(lambda query: node.do("sql", query, "--csv"), [sorts_100_mb] * 3):
                self.assertIn("1000,100004", answer)

    def test_under_ulimit_started_programs_keep_the_environment(self):
        seen, config = self.place / "seen", self.place / "node.toml"
        config.write_text(f'[[health]]\nname = "own"\nrun = ["sh", "-c", "env > {seen}.new; mv {seen}.new {seen}"]\n')
        Node(self, "a", "--config", config, under=("env", "MALLOC_ARENA_MAX=2", "prlimit", f"--as={4096 * MIB}"))
        eventually("the check has run", seen.exists)
        self.assertIn("MALLOC_ARENA_MAX=2", seen.read_text().splitlines())
        self.assertNotIn("WEFT_OUTER", seen.read_text())

    def test_keys_that_expired_in_a_sleep_are_removed(self):
        node = Door(self, "a", under=self.under)
        node("set", "cached", 1, "ex", 3600)
        before = node.status()["memory_bytes"]
        node("set", "large", "x" * 500_000, "ex", 3600)
        (self.place / "slept").touch()
        eventually("removed", lambda: node("dbsize") == 0 and node.status()["memory_bytes"] < before + 100_000)

    def test_no_session_is_resumed_once_its_certificate_has_expired(self):
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-days", "1", "-subj", "/CN=a",
                        "-addext", "subjectAltName=DNS:b", "-keyout", "key", "-out", "cert"],
                       cwd=self.place, check=True, capture_output=True)
        keys = ("--tls-cert", self.place / "cert", "--tls-ca", self.place / "cert", "--tls-key", self.place / "key")
        a = Node(self, "a", *keys, listen="tls://127.0.0.1:0", under=self.under)
        b = Node(self, "b", *keys, "--peer", a.url, listen=None)
        for links in (1, 2):
            eventually("a link", lambda links=links: a.events().count("session.active") == links)
            b.do("link pause", "a")
            if links == 2:
                self.assertNotIn("refused", a.events())
                (self.place / "slept").touch()
            b.do("link resume", "a")
        eventually("the refusal", lambda: "it expired" in b.events())
        self.assertEqual(a.events().count("session.open"), 2)

    def test_a_sleep_ends_the_life_of_a_presence_entry(self):
        node = Node(self, "a", under=self.under)
        node.do("presence put", "mood", "awake", "--expire", "1h")
        self.assertIn("awake", node.do("presence"))
        (self.place / "slept").touch()
        eventually("it has expired", lambda: "awake" not in node.do("presence"))


if __name__ == "__main__":
    main()
