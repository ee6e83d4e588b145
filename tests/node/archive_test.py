#!/usr/bin/env python3
"""Archives, backups, restores and reverts by the program's commands: real processes, as in node_test.py.

usage: tests/node/archive_test.py PATH_TO_WEFT [unittest arguments]"""
import datetime
import gzip
import json
import pathlib
import shlex
import shutil
import subprocess
import threading
import time

import s3_service
from program import DATA, DONE, PATIENCE_S, USAGE, WEFT, Case, Node, eventually, main, run

EXAMPLE = pathlib.Path(__file__).resolve().parents[2] / "examples/backup/run"


def now():
    """A moment that marks, one a second, tell from those before and after it."""
    time.sleep(2.2)
    at = datetime.datetime.now(datetime.timezone.utc).strftime("%Y-%m-%dT%H:%M:%SZ")
    time.sleep(1.2)
    return at


class Archiving(Case):
    def archiving(self, name, *options):
        return Node(self, name, "--archive", self.place / "archive", "--archive-interval", "0.2", *options)

    def archived(self, *nodes):
        """Waits until the archive has all that the nodes have."""
        def done():
            return all(n.status()["archive"]["waiting"]["operations"] == 0 for n in nodes)
        eventually("all is archived", done)

    def weft(self, *words, status=DONE):
        outcome = run(*words)
        self.assertEqual(outcome.returncode, status, outcome.err + outcome.out)
        return outcome.out if status == DONE else outcome.err

    def told(self, *words, status=DONE):
        outcome = run(*words, "--json")
        self.assertEqual(outcome.returncode, status, outcome.err)
        return json.loads(outcome.out)

    def restored(self, name, *options):
        """A node on what was restored into a new directory, and what the restore said."""
        told = self.told("restore", self.place / "archive", "--dir", self.place / name, "--name", name, *options)
        self.assertTrue(told["digest_compared"])
        return Node(self, name), told


class Restores(Archiving):
    def test_others_join_a_restored_cluster_though_no_old_member_comes_back(self):
        a = self.archiving("a")
        b = self.archiving("b", "--join", a.url)
        a.do("incr", "n")
        b.do("incr", "n")
        self.converged(a, b)
        self.archived(a, b)
        a.kill()
        b.kill()
        first, told = self.restored("first")
        Node(self, "second", "--join", first.url, cluster=told["cluster"])
        first.do("insert", "list", "of format level 3")

        def names():
            return sorted(one["name"] for one in json.loads(first.do("members", "--json"))["members"])
        eventually("both are members", lambda: names() == ["first", "second"])

    def test_a_restore_gives_the_commands_that_set_the_plan_again(self):
        a = Node(self, "a")
        b = Node(self, "b", "--join", a.url)

        def plan_at(node):
            eventually("both are members", lambda: len(json.loads(node.do("members", "--json"))["members"]) == 2)
            listed = json.loads(node.do("members", "--json"))
            return listed["plan"], [(one["region"], one["cost"]) for one in listed["members"]]
        plan_at(a)
        a.do("topology set", "tree", "--fan-out", "3")
        a.do("member set", "b", "--region", "far north", "--cost", "7")
        a.do("backup", self.place / "archive")
        before = plan_at(a)
        for node in (a, b):
            node.kill()
            shutil.rmtree(node.dir)
        self.assertRegex(self.weft("restore", self.place / "archive", "--dir", a.dir, "--dry-run"),
                         r"(?s)the backup had: tree, 3 below each.*weft topology set tree --fan-out 3 --dir")
        a, told = self.restored("a")
        Node(self, "b", "--join", a.url, cluster=told["cluster"])
        self.assertNotEqual(plan_at(a), before)
        for command in told["plan_commands"]:
            self.weft(*shlex.split(command)[1:])
        self.assertEqual(plan_at(a), before)

    def test_any_second_and_any_change_comes_back(self):
        a = self.archiving("a")
        b = self.archiving("b", "--peer", a.url)
        a.do("set", "k", "first")
        a.do("incr", "n", "5")
        self.converged(a, b)
        moment = now()
        b.do("set", "k", "second")
        changed = json.loads(subprocess.check_output(
            ["curl", "-sS", "--unix-socket", b.dir / "control.sock", "http://localhost/v1/ops",
             "-d", '[{"op":"delete","key":"n"}]']))["change"]
        self.converged(a, b)
        self.archived(a, b)
        then, told = self.restored("then", "--at", moment)
        self.assertEqual(then.do("get", "k"), "first")
        self.assertEqual(then.value("n"), 5)
        self.assertEqual(told["replica_ids"], {"a": 1, "b": 1} if "b" in told["replica_ids"] else {"a": 1})
        before, _ = self.restored("before", "--before", changed)
        self.assertEqual(before.do("get", "k"), "second")
        self.assertEqual(before.value("n"), 5)
        latest, told = self.restored("latest")
        self.assertEqual(latest.do("get", "k"), "second")
        self.refused(latest.weft("get", "n"), DATA, "not_found")
        self.assertTrue(told["cluster"].startswith("weft-restored-"))
        self.assertEqual(told["left_out_operations"], 0)
        # It is a cluster of its own.
        other = Node(self, "other", "--peer", latest.url)
        eventually("refused", lambda: "cluster" in str([p["error"] for p in other.status()["peers"]]))
        # Only some keys.
        some, _ = self.restored("some", "--prefix", "k")
        self.assertEqual(some.do("keys"), "k")

    def test_a_moment_that_is_not_there_writes_nothing(self):
        a = self.archiving("a")
        a.do("set", "k", "1")
        self.archived(a)
        eventually("a moment", lambda: a.status()["archive"]["complete_until"])
        target = self.place / "none"
        for at, words in (("400d", "every moment from"), ("2199-01-01T00:00:00Z", "every moment from"),
                          ("friday", "there are none"), ("2026-11-22 22:40", "time zone")):
            said = self.weft("restore", self.place / "archive", "--dir", target, "--at", at, status=DATA)
            self.assertIn(words, said)
            self.assertFalse(target.exists())
        self.assertIn("no repository", self.weft("restore", self.place / "nowhere", "--dir", target, status=DATA))
        self.assertIn("is there already", self.weft("restore", self.place / "archive", "--dir", a.dir, status=DATA))

    def test_a_restore_has_all_up_to_its_second(self):
        a = self.archiving("a")
        writes = []  # when each began and ended
        while len(writes) < 20 or writes[-1][1] - writes[0][0] < 3:
            begun = time.time()
            a.do("set", "k", len(writes))
            writes.append((begun, time.time()))
        second = int(writes[-1][1]) - 1
        time.sleep(2)
        self.archived(a)
        moment = datetime.datetime.fromtimestamp(second, datetime.timezone.utc).strftime("%Y-%m-%dT%H:%M:%SZ")
        then, told = self.restored("then", "--at", moment)
        came = int(then.do("get", "k"))
        self.assertGreaterEqual(came, max(i for i, (_, ended) in enumerate(writes) if ended < second))
        self.assertLessEqual(came, max(i for i, (begun, _) in enumerate(writes) if begun <= second))
        self.assertLessEqual(told["complete_until"], moment)

    def test_a_lost_member_comes_back(self):
        a = self.archiving("a")
        b = self.archiving("b", "--peer", a.url)
        b.do("set", "k", "1")
        self.converged(a, b)
        self.archived(a, b)
        b.kill()
        a.do("set", "later", "2")
        self.weft("restore", self.place / "archive", "--dir", self.place / "new", "--replace", "b")
        b.dir.rename(self.place / "lost")
        (self.place / "new").rename(b.dir)
        b.start()
        self.converged(a, b)
        self.assertEqual(b.value("later"), 2)
        b.do("set", "k", "3")
        self.converged(a, b)


class Backups(Archiving):
    def test_kinds_build_on_each_other(self):
        a = Node(self, "a")
        store = self.place / "store"
        self.refused(a.weft("backup", store), DATA, "holds nothing yet")
        a.do("import", "-", stdin="".join(json.dumps({"id": n, "v": n}) + "\n" for n in range(20_000)).encode())
        self.assertIn("full backup was made", a.weft("backup", store, "--incremental", "--name", "mon").err)
        for name, kind in (("tue", "--incremental"), ("wed", "--incremental"), ("thu", "--differential")):
            a.do("set", "day", name)
            a.do("backup", store, kind, "--name", name)
        self.refused(a.weft("backup", store, "--name", "thu"), DATA, "another name")
        listed = self.told("backups", "list", store)
        self.assertEqual([(b["name"], b["kind"], b["needs"]) for b in listed["backups"]],
                         [("mon", "full", None), ("tue", "incremental", "mon"), ("wed", "incremental", "tue"),
                          ("thu", "differential", "mon")])
        self.assertLess(listed["backups"][1]["stored_bytes"], listed["backups"][0]["stored_bytes"] * 0.03)
        self.assertIn("needed by  tue, thu", self.weft("backups", "show", store, "mon"))
        for moment in self.told("backups", "verify", store)["moments"]:
            self.assertTrue(moment["good"] and moment["digest_compared"], moment)
        self.weft("restore", store, "--dir", self.place / "tue", "--at", "tue", "--name", "tue")
        self.assertEqual(Node(self, "tue").do("get", "day"), "tue")
        self.assertIn("tue, thu", self.weft("backups", "delete", store, "mon", status=DATA))
        self.weft("backups", "delete", store, "thu")
        a.do("backup", store, "--name", "new")
        planned = self.weft("backups", "expire", store, "--keep-days", "0", "--dry-run")
        for name in ("mon", "tue", "wed"):
            self.assertIn(f"backup {name} would go", planned)
        self.weft("backups", "expire", store, "--keep-days", "0")
        self.assertEqual([b["name"] for b in self.told("backups", "list", store)["backups"]], ["new"])
        self.weft("backups", "verify", store)

    def test_a_store_that_fails_stops_nobody(self):
        (self.place / "archive").write_text("a file where a directory belongs")
        a = self.archiving("a")
        a.do("set", "k", "1")
        eventually("the failure is told", lambda: a.status()["archive"]["error"])
        self.assertIn("the archive has failed since", a.do("status"))
        self.refused(a.weft("backup", self.place / "archive"), DATA, "archive")
        (self.place / "archive").unlink()
        self.archived(a)
        self.assertIsNone(a.status()["archive"]["error"])

    def test_an_unmounted_disk_gets_no_new_archive(self):
        a = self.archiving("a")
        a.do("set", "k", "1")
        self.archived(a)
        (self.place / "archive").rename(self.place / "elsewhere")
        (self.place / "archive").mkdir()
        a.do("set", "k", "2")
        eventually("it is told", lambda: "mounted" in (a.status()["archive"]["error"] or ""))
        self.assertEqual(list((self.place / "archive").iterdir()), [])
        (self.place / "archive").rmdir()
        (self.place / "elsewhere").rename(self.place / "archive")
        eventually("it goes on", lambda: not a.status()["archive"]["error"])
        self.archived(a)
        self.weft("backups", "verify", self.place / "archive")

    def error_of(self, node):
        return node.status()["archive"]["error"] or ""

    def test_a_start_without_the_disk_begins_no_new_archive(self):
        a = self.archiving("a")
        store = self.place / "archive"
        a.do("set", "k", "1")
        self.archived(a)
        a.stop()
        store.rename(self.place / "unplugged")
        a.start()
        a.do("set", "k", "2")
        eventually("it is told", lambda: "mounted" in self.error_of(a))
        self.assertRegex(a.do("status"), "WARNING +the archive has failed")
        self.refused(a.weft("backup", store), DATA, "mounted", "--new-archive")
        self.refused(run("backups", "expire", store, "--keep-days", "1"), DATA, "mounted")
        self.assertFalse(store.exists())
        (self.place / "unplugged").rename(store)
        eventually("it goes on", lambda: not self.error_of(a))
        self.archived(a)
        self.assertEqual(self.restored("new")[0].value("k"), 2)

    def test_backups_by_hand_and_by_a_schedule_miss_their_disk(self):
        store = self.place / "store"
        config = self.place / "conf.toml"
        config.write_text(f'[backup]\nurl = "{store}"\nevery_s = 1\n')
        a = Node(self, "a", "--config", config)
        a.do("set", "k", "1")
        eventually("the first backup", lambda: run("backups", "list", store).out.count("-full") == 1)
        a.stop()
        store.rename(self.place / "unplugged")
        store.mkdir()  # the mount point
        a.start()
        a.do("set", "k", "2")
        eventually("it is told", lambda: "backup.failed" in a.events() and "mounted" in a.events())
        self.refused(a.weft("backup", store), DATA, "mounted")
        self.assertEqual(list(store.iterdir()), [])

    def test_an_archive_is_replaced_for_all_members(self):
        a = self.archiving("a")
        b = self.archiving("b", "--peer", a.url)
        store = self.place / "archive"
        a.do("set", "k", "1")
        b.do("set", "l", "2")
        self.converged(a, b)
        self.archived(a, b)
        store.rename(self.place / "broken")
        eventually("both miss it", lambda: self.error_of(a) and self.error_of(b))
        a.do("backup", store, "--new-archive")
        eventually("both go on", lambda: not self.error_of(a) and not self.error_of(b))
        b.do("set", "l", "3")
        self.converged(a, b)
        self.archived(a, b)
        self.weft("backups", "verify", store)
        new, _ = self.restored("new")
        self.assertEqual((new.value("k"), new.value("l")), (1, 3))

    def test_clusters_of_one_name_do_not_share_an_archive(self):
        store = self.place / "archive"
        a = self.archiving("a")
        a.do("set", "customer", "Ada")
        self.archived(a)
        b = self.archiving("b")
        self.refused(b.weft("set", "robot", "7"), DATA, "weft restore", "--new-cluster")
        self.assertEqual(b.weft("health").returncode, DATA)
        b.stop()
        b.start("--new-cluster").do("set", "robot", "7")
        eventually("it is told", lambda: "another cluster" in self.error_of(b))
        self.refused(b.weft("backup", store), DATA, "another cluster")
        # One that lost its data is no better: what it writes now has nothing to do with what is there.
        a.kill()
        shutil.rmtree(a.dir)
        a.start()
        eventually("it is told", lambda: "weft restore" in self.error_of(a))
        self.assertEqual(self.restored("new")[0].do("keys"), "customer")

    def test_a_damaged_backup_is_named_and_goes(self):
        a = self.archiving("a")
        store = self.place / "archive"
        self.refused(a.weft("backup", store, "--name", "7d"), DATA, "time")
        a.do("set", "k", "1")
        a.do("backup", store, "--name", "one")
        self.archived(a)
        for part in (store / "states").iterdir():
            part.unlink()
        self.assertIn("one: BROKEN: states/", run("backups", "verify", store).out)
        self.weft("restore", store, "--dir", self.place / "new", "--at", "one")  # by its runs
        (store / "backups/one").write_text("?")
        self.assertIn("damaged: backup 'one'", self.weft("backups", "list", store))
        self.weft("backups", "delete", store, "one")
        self.assertEqual(self.told("backups", "list", store)["backups"], [])

    def test_lost_runs_are_named_and_brought_back(self):
        a = self.archiving("a")
        for n in range(4):
            a.do("set", "k", str(n))
            self.archived(a)
        packs = sorted((self.place / "archive/runs").rglob("*-*"))
        self.assertGreater(len(packs), 2)
        packs[1].unlink()
        said = run("backups", "verify", self.place / "archive")
        self.assertEqual(said.returncode, DATA)
        self.assertIn("missing: operations", said.out)
        self.assertIn("1 of 1 gaps were closed", self.weft("backups", "repair", self.place / "archive"))
        self.weft("backups", "verify", self.place / "archive")
        # A byte that flipped.
        content = bytearray(packs[0].read_bytes())
        content[len(content) // 2] ^= 1
        packs[0].write_bytes(content)
        said = run("backups", "verify", self.place / "archive", "--fast")
        self.assertEqual(said.returncode, DATA)
        self.assertIn("damaged: runs/", said.out)

    def test_by_a_schedule(self):
        (self.place / "conf.toml").write_text(f"""
[archive]
url = "{self.place}/archive"
interval_s = 1
[backup]
every_s = 1
full_every_days = 1
keep_days = 1
""")
        a = Node(self, "a", "--config", self.place / "conf.toml")
        b = Node(self, "b", "--config", self.place / "conf.toml", "--peer", a.url)
        a.do("set", "k", "1")

        def kinds():
            if not (self.place / "archive/repository.weft").exists():
                return []
            return [x["kind"] for x in self.told("backups", "list", self.place / "archive")["backups"]]
        eventually("backups", lambda: len(kinds()) >= 3)
        self.assertEqual(kinds()[:3], ["full", "incremental", "incremental"])
        for node in (a, b):
            self.assertNotIn("backup.failed", node.events())
        self.converged(a, b)

    def test_a_backup_says_what_it_waits_for_without_a_terminal(self):
        a = Node(self, "a")
        store = self.place / "store"
        a.do("set", "k", "1")
        a.do("backup", store)
        a.do("set", "k", "2")
        shutil.rmtree(store / "states")
        (store / "states").write_text("in the way")
        waiting = subprocess.Popen([WEFT, "backup", store, "--dir", a.dir], stdout=subprocess.DEVNULL,
                                   stderr=subprocess.PIPE, text=True)
        self.addCleanup(waiting.kill)
        said = waiting.stderr.readline()
        self.assertIn(f"weft: waiting for {store}, for ", said)
        self.assertIn("/states", said)
        (store / "states").unlink()
        (store / "states").mkdir()
        self.assertEqual(waiting.wait(PATIENCE_S), DONE)
        waiting.stderr.close()

    def test_encrypted(self):
        key = self.place / "key"
        key.write_text("00112233445566778899AABBCCDDEEFF" * 2 + "\r\n")
        a = Node(self, "a", "--archive", self.place / "archive", "--archive-interval", "0.2", "--key", key)
        a.do("set", "k", "a secret")
        self.archived(a)
        for file in (self.place / "archive").rglob("*"):
            self.assertNotIn(b"secret", file.read_bytes() if file.is_file() else b"")
        self.assertIn("encrypted", self.weft("backups", "list", self.place / "archive", status=DATA))
        self.weft("backups", "verify", self.place / "archive", "--key", key)
        key.write_text("ff" * 32)
        self.assertIn("key", self.weft("backups", "list", self.place / "archive", "--key", key, status=DATA))


class Buckets(Archiving):
    def service(self, **how):
        service = s3_service.Service(**how)
        self.addCleanup(service.stop)
        keys = self.place / "keys"
        keys.write_text("[default]\naws_access_key_id = id\naws_secret_access_key = secret\n")
        self.how = ("--s3-endpoint", service.url, "--s3-credentials", keys)
        return service

    def test_two_members_that_begin_one_archive_share_it(self):
        together = threading.Barrier(2)

        def before_put(key):  # both have found nothing there, and each one is told that it was the first
            if key.endswith("/repository.weft"):
                together.wait(PATIENCE_S)
        service = self.service(before_put=before_put)
        a = Node(self, "a")
        b = Node(self, "b", "--peer", a.url)
        a.do("set", "k", "1")
        b.do("set", "l", "2")
        self.converged(a, b)
        a.stop()
        b.stop()
        archive = ("--archive", "s3://bucket/shop", "--archive-interval", "0.2", *self.how)
        a.start(*archive)
        b.start("--peer", a.url, *archive)
        self.archived(a, b)
        for _ in range(2):
            a.do("incr", "n")
            b.do("incr", "n")
            self.converged(a, b)
            self.archived(a, b)
            a.stop()
            b.stop()
            for node in (a, b):
                self.assertNotIn("archive.failed", node.events())
            a.start(*archive)
            b.start("--peer", a.url, *archive)
        self.assertEqual(len([k for k in service.objects if k.startswith("shop/replaced/")]), 2)
        self.weft("backups", "verify", "s3://bucket/shop", *self.how)

    def test_an_object_in_deep_storage_is_named_with_the_remedy(self):
        service = self.service()
        a = Node(self, "a")
        a.do("set", "k", "1")
        a.do("backup", "s3://bucket/shop", "--name", "old", *self.how)
        service.archived.add("shop/backups/old")
        a.do("set", "k", "2")
        a.do("backup", "s3://bucket/shop", "--name", "new", *self.how)
        listed = self.weft("backups", "list", "s3://bucket/shop", *self.how)
        self.assertIn("deep storage (DEEP_ARCHIVE)", listed)
        self.assertRegex(listed, "(?m)^new ")
        service.archived |= {key for key in service.objects if key.startswith("shop/states/")}
        said = self.weft("restore", "s3://bucket/shop", "--dir", self.place / "new", *self.how, status=DATA)
        self.assertIn("restore-object --bucket bucket --key shop/states/", said)

    def test_only_a_file_or_the_environment_has_credentials(self):
        said = run("backups", "list", "s3://bucket/shop", "--s3-endpoint", "http://127.0.0.1:1",
                   environment={"HOME": str(self.place)})
        self.refused(said, DATA, "AWS_ACCESS_KEY_ID", "role", "--s3-credentials")


class Reverts(Archiving):
    def test_a_prefix_goes_back_everywhere(self):
        a = Node(self, "a")
        b = Node(self, "b", "--peer", a.url)
        for n in range(5):
            a.do("set", f"order:{n}", f"v{n}")
        a.do("incr", "visits")
        self.converged(a, b)
        moment = now()
        a.do("delete", "order:1")
        b.do("set", "order:2", "wrong")
        b.do("set", "order:9", "new")
        b.do("incr", "visits")
        self.converged(a, b)
        planned = json.loads(a.do("revert", "--prefix", "order:", "--to", moment, "--dry-run", "--json"))
        self.assertEqual([(k["key"], k["changed_by"]) for k in planned["list"]],
                         [("order:1", ["a"]), ("order:2", ["b"]), ("order:9", ["b"])])
        self.refused(a.weft("get", "order:1"), DATA)
        self.refused(a.weft("revert", "--prefix", "", "--to", moment), DATA, "a prefix is empty", "--all")
        a.do("revert", "--prefix", "order:", "--to", moment)
        self.converged(a, b)
        self.assertEqual([b.do("get", f"order:{n}") for n in range(5)], [f"v{n}" for n in range(5)])
        self.refused(b.weft("get", "order:9"), DATA)
        self.assertEqual(b.value("visits"), 2)
        before = planned["list"][0]["change"]
        a.do("delete", "order:1")
        self.assertIn("nothing to do", a.do("revert", "order:3", "--before", before))
        b.do("revert", "order:1", "--before", before)
        self.assertEqual(b.do("get", "order:1"), "v1")

    def test_what_cannot_go_back_is_refused(self):
        a = Node(self, "a")
        a.do("incr", "stock", "5", "--at-least", "0")
        moment = now()
        a.do("incr", "stock", "5")
        self.refused(a.weft("revert", "stock", "--to", moment), DATA, "bounded_counter 'stock'")
        self.refused(a.weft("revert", "stock", "--to", "300d"), DATA, "--archive")
        self.refused(a.weft("revert", "stock"), DATA, "the moment to go back to is missing")
        self.refused(a.weft("revert", "stocks", "--to", moment), DATA, "no such key")
        self.refused(a.weft("revert", "stock", "--to", "2099-01-01T00:00:00Z"), DATA, "is in the future")
        self.refused(a.weft("revert", "--forget"), DATA, "no revert")
        self.refused(a.weft("revert", "--all", "stock", "--to", moment), USAGE)


class CutOff(Case):
    def write_apart(self):
        """b has no link with a, writes, and archives that."""
        self.url = self.place / "archive"
        options = ("--archive", self.url, "--archive-interval", "0.2")
        a = Node(self, "a", *options)
        b = Node(self, "b", "--join", a.url, *options)
        b.do("set", "first", "1", "--ack", "replicated=2")
        b.do("link pause", "a")
        b.do("set", "order", "paid")
        eventually("archived", lambda: b.status()["only_here"]["operations"] == 0)
        return a, b

    def test_a_restore_names_changes_that_only_one_clock_dates(self):
        a, b = self.write_apart()
        moment = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + 1))

        def doubted():
            a.do("incr", "tick")  # so that there are later marks
            told = run("restore", self.url, "--dir", self.place / "copy", "--at", moment, "--dry-run", "--json")
            return told.returncode == DONE and json.loads(told.out)["by_own_clock"]

        eventually("named", lambda: any(one.startswith("b (") for one in doubted() or []))

    def test_what_only_the_archive_has_of_a_removed_member_is_named(self):
        a, b = self.write_apart()
        b.kill()
        a.do("member remove", "b")
        a.stop()
        a.start()
        eventually("named", lambda: "by 'b', which was removed" in a.events())
        self.refused(a.weft("get", "order"), DATA, "not_found")


class Example(Case):
    def test_it_runs_as_the_readme_says(self):
        places = self.place / "places.jsonl"  # every tenth: sanitizers make all of them take minutes
        with gzip.open(EXAMPLE.parents[1] / "data/cities.jsonl.gz") as all_places:
            places.write_bytes(b"".join(all_places.readlines()[::10]))
        done = subprocess.run([EXAMPLE, WEFT, places], capture_output=True, text=True, timeout=300)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertIn("places on both nodes", done.stdout)


if __name__ == "__main__":
    main()
