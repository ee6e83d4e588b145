#!/usr/bin/env python3
"""Backups and the archive cannot stop unnoticed, and a restore outlasts trouble of its store.

usage: tests/node/protection_test.py PATH_TO_WEFT [unittest arguments]"""
import contextlib
import json
import pathlib
import re
import shutil
import subprocess

import s3_service
from program import DATA, DONE, Case, Node, UnixConnection, eventually, main, run

MANUAL = pathlib.Path(__file__).resolve().parents[2] / "docs/health.md"
ALERTS = re.findall(r"^\| `([^`]*weft_(?:backup|archive|rpo)_[^`]*)` \|", MANUAL.read_text(), re.MULTILINE)


class Bucket(Case):
    def setUp(self):
        super().setUp()
        self.service = s3_service.Service()
        self.addCleanup(self.service.stop)
        self.give_key("first")
        self.store = ["--s3-endpoint", self.service.url, "--s3-credentials", self.place / "credentials"]

    def give_key(self, key_id):
        path = self.place / "credentials"
        path.touch(0o600)
        path.write_text(f"[default]\naws_access_key_id = {key_id}\naws_secret_access_key = secret\n")

    def archiving(self, more=""):
        config = self.place / "weft.toml"
        config.write_text(f'[archive]\nurl = "s3://bucket/shop"\ninterval_s = 1\nendpoint = "{self.service.url}"\n'
                          f'credentials_file = "{self.place}/credentials"\n{more}')
        return Node(self, "a", "--config", config)

    def archived(self, node):
        def has_all():
            archive = node.status()["archive"]
            return archive["complete_until"] and not archive["error"] and not archive["waiting"]["operations"]
        eventually("all is archived", has_all)


class Alerts(Bucket):
    def firing(self, node, minutes):
        """The metrics in the manual's alerts that fire, if the node's metrics stay as they are for so long."""
        with contextlib.closing(UnixConnection(node.dir / "control.sock")) as connection:
            connection.request("GET", "/metrics")
            text = connection.getresponse().read().decode()
        samples = {name: float(value) for name, value in re.findall(r"^(\w+) (\S+)$", text, re.MULTILINE)}
        now = samples["weft_time_seconds"]  # the clock of promtool begins at 0
        series = [{"series": name, "values": f"{value - now * ('_timestamp_' in name):.3f}+0x{minutes}"}
                  for name, value in samples.items() if re.match("weft_(backup|archive|rpo)_", name)]

        def has_count(alert, count):
            expected = {"expr": f"count({alert}) or vector(0)", "eval_time": f"{minutes}m",
                        "exp_samples": [{"labels": "{}", "value": count}]}
            path = self.place / "alert.json"
            path.write_text(json.dumps({"tests": [{"interval": "1m", "input_series": series,
                                                   "promql_expr_test": [expected]}]}))
            return subprocess.run(["promtool", "test", "rules", path], capture_output=True).returncode == 0
        for alert in ALERTS:
            self.assertTrue(has_count(alert, 0) or has_count(alert, 1), alert)
        return {re.search(r"weft_\w+", alert).group() for alert in ALERTS if has_count(alert, 1)}

    def test_each_one_fires_also_after_a_restart(self):
        if shutil.which("promtool") is None:
            self.skipTest("no promtool here: './dev setup metrics' installs it, as CI does")
        a = self.archiving("[backup]\nevery_s = 1\nverify_every_days = 1\n[dr]\nrpo_s = 4\n")
        a.do("set", "k", "1")
        eventually("a verification", lambda: a.status()["backups"]["verified"])
        self.archived(a)
        eventually("no alert fires", lambda: not self.firing(a, 0))
        a.stop()
        for key, content in list(self.service.objects.items()):
            if "/states/" in key:
                self.service.objects[key] = content[:-1]
            if "/verified/" in key:
                del self.service.objects[key]
        a.start()
        eventually("the damage is found", lambda: a.status()["backups"]["damage"])
        self.service.refuses = lambda request, key: request.command == "PUT" and (403, "AccessDenied")
        a.do("set", "k", "2")
        every = {re.search(r"weft_\w+", alert).group() for alert in ALERTS}
        self.assertEqual(len(every), 5)
        for _ in ("this process", "the next one"):
            eventually("all fire", lambda: self.firing(a, 26 * 60) == every)
            self.assertNotIn("weft_backup_last_success_timestamp_seconds", self.firing(a, 0))
            self.assertEqual(a.weft("health", "--strict").returncode, DATA)
            # A backup that was under way when the store began to refuse waits for it, and has not failed yet.
            for words in ("no backup can be made|waiting for the store: .*AccessDenied", "the RPO misses",
                          "the verification failed"):
                self.assertRegex(a.do("status"), words)
            a.kill()
            a.start()

    def test_a_backup_by_hand_is_remembered(self):
        a = Node(self, "a")
        a.do("set", "k", "1")
        self.assertIsNone(a.status()["backups"])
        a.do("backup", self.place / "store")
        newest = a.status()["backups"]["newest"]
        a.stop()
        self.assertEqual(a.start().status()["backups"]["newest"], newest)

    def test_the_rpo_covers_areas_and_other_regions(self):
        config = self.place / "weft.toml"
        config.write_text("[dr]\nrpo_s = 2\n")
        a = Node(self, "a", "--config", config, "--region", "north", "--new-cluster")
        near = Node(self, "near", "--join", a.url, "--region", "north")
        far = Node(self, "far", "--join", a.url, "--region", "south")
        eventually("all have joined", lambda: a.peer("near") and a.peer("far"))
        a.do("set", "k", "1", "--area", "site", "--ack", "replicated=3")
        self.converged(a, near, far)
        eventually("nothing is exposed", lambda: a.status()["rpo"]["age_ms"] == 0)
        far.kill()
        a.do("set", "k", "2", "--area", "site", "--ack", "replicated=2")
        eventually("the target is missed", lambda: a.status()["rpo"]["missed"])
        far.start()
        eventually("it is kept again", lambda: a.status()["rpo"]["age_ms"] == 0)


class EmptyStarts(Case):
    def test_a_wrong_key_or_name_holds_an_empty_member(self):
        key = self.place / "key"
        run("key", "new", key)
        store = ["--archive", self.place / "store", "--archive-interval", "0.2"]
        a = Node(self, "a", *store, "--key-file", key, cluster="shop")
        a.do("set", "k", "1")
        joined = Node(self, "joined", *store, "--key-file", key, "--join", a.url, cluster="shop")
        eventually("a new member is ready", lambda: joined.weft("health").returncode == DONE)
        joined.do("set", "k", "2", "--ack", "majority")
        a.do("backup", self.place / "store")
        for name, more, cluster in (("keyless", [], "shop"), ("nameless", ["--key-file", key], None)):
            empty = Node(self, name, *store, *more, cluster=cluster)
            self.refused(empty.weft("set", "k", "3"), DATA, "weft restore")

    def test_the_table_primary_elects_one(self):
        config = self.place / "weft.toml"
        config.write_text('service_url = "shop:80"\n[primary]\nsilence_s = 1.5\nfailback_s = "never"\n[dr]\n')
        a = Node(self, "a", "--config", config)
        now = eventually("it serves", lambda: (now := a.http("GET", "/v1/primary")[1])["here"] and now)
        self.assertEqual([now["settings"][name] for name in ("silence_s", "failback_s", "stay_in_region")],
                         [1.5, None, True])
        eventually("its URL is known", lambda: a.http("GET", "/v1/primary")[1]["url"] == "shop:80")
        a.do("backup", self.place / "store")
        said = run("restore", self.place / "store", "--dir", self.place / "b").out
        command = said[said.index("weft primary enable"):].splitlines()[0].split()[1:]
        b = Node(self, "b")
        self.assertEqual(run(*command).returncode, DONE, command)
        self.assertEqual(b.http("GET", "/v1/primary")[1]["settings"], now["settings"])


class Stores(Bucket):
    def test_a_renewed_key_is_read_after_401(self):
        a = self.archiving()
        self.archived(a)
        self.give_key("second")
        self.service.refuses = lambda request, key: \
            "=first/" in request.headers["Authorization"] and (401, "Unauthorized")
        a.do("set", "k", "1")
        self.archived(a)

    def test_a_restore_waits_for_a_store_that_is_busy(self):
        a = self.archiving()
        a.do("set", "k", "1")
        a.do("backup", "s3://bucket/shop")  # with the options of the archive
        a.stop()
        refusals = [(503, "SlowDown")] * 9  # more than the tries of one call
        self.service.refuses = lambda request, key: "/states/" in key and refusals and refusals.pop()
        done = run("restore", "s3://bucket/shop", *self.store, "--dir", self.place / "b", "--name", "b")
        self.assertEqual((done.returncode, refusals), (DONE, []), done.err)
        self.assertEqual(Node(self, "b").value("k"), 1)

    def test_files_of_a_nas_are_passed_over(self):
        store = self.place / "store"
        a = Node(self, "a", "--archive", store)
        a.do("set", "k", "1")
        a.do("backup", store)
        a.stop()
        for folder in [store, *(one for one in store.rglob("*") if one.is_dir())]:
            (folder / "@eaDir").mkdir()
            (folder / "@eaDir/x@SynoEAStream").write_bytes(bytes(160))
            (folder / "Thumbs.db").write_bytes(b"picture")
        self.assertIn("that weft has not written", run("backups", "verify", store).out)
        for words in (["backups", "verify", store], ["backups", "verify", store, "--fast"],
                      ["backups", "expire", store, "--keep-days", "0"], ["restore", store, "--dir", self.place / "b"]):
            done = run(*words)
            self.assertEqual(done.returncode, DONE, done.err + done.out)
        self.assertEqual(Node(self, "b").value("k"), 1)

    def test_a_damaged_note_of_rules_fails_the_verification(self):
        store = self.place / "store"
        rules = self.place / "rules.toml"
        rules.write_text('rules_revision = 1\n[[rule]]\nkey = "limit:*"\nresolve = "min"\n')
        a = Node(self, "a", "--config", rules)
        a.do("set", "limit:1", "5", "--area", "site")
        a.do("backup", store, "--area", "site")
        note = next(one for one in (store / "rules").rglob("*") if one.is_file())
        note.write_bytes(note.read_bytes()[:-1])
        for more in ([], ["--area", "site"], ["--fast"]):
            done = run("backups", "verify", store, *more)
            self.assertEqual(done.returncode, DATA, more)
            self.assertIn(note.name, done.out)
        shutil.rmtree(store / "rules")
        a.do("backup", store, "--area", "site")
        self.assertEqual(run("backups", "verify", store).returncode, DONE)
        self.assertTrue(note.parent.exists())


if __name__ == "__main__":
    main()
