#!/usr/bin/env python3
"""Archives, backups, restores and repairs of areas by the program's commands: real processes.

usage: tests/node/area_archive_test.py PATH_TO_WEFT [unittest arguments]"""
import json

import s3_service
from program import DATA, DONE, Case, Node, eventually, main, run
from rollback import files_of, restore_in_place


class Areas(Case):
    def weft(self, *words, status=DONE):
        outcome = run(*words)
        self.assertEqual(outcome.returncode, status, outcome.err + outcome.out)
        return outcome.out + outcome.err

    def told(self, *words):
        outcome = run(*words, "--json")
        self.assertEqual(outcome.returncode, DONE, outcome.err + outcome.out)
        return json.loads(outcome.out)

    def restored(self, url, name, *options):
        told = self.told("restore", url, "--dir", self.place / name, "--name", name, *options)
        return Node(self, name), told

    def test_a_backup_has_all_areas_or_one(self):
        url = self.place / "backups"
        hub = Node(self, "hub")
        for area in ("site:1", "Site:1"):
            hub.do("set", "door", area, "--area", area)
        self.assertIn("with 2 areas", hub.do("backup", url, "--name", "all"))
        hub.do("set", "door", "later", "--area", "site:1")
        hub.do("backup", url, "--area", "site:1", "--name", "one")
        self.assertEqual(self.told("backups", "list", url)["areas"], ["Site:1", "site:1"])
        self.assertIn("one", self.weft("backups", "list", url, "--area", "site:1"))
        self.assertIn("2 of 2 areas: good", self.weft("backups", "verify", url))

        copy, told = self.restored(url, "all", "--at", "all")
        self.assertEqual((told["areas"], told["objects"]), (2, 2))
        self.assertEqual(copy.value("door", "--area", "site:1"), "site:1")
        copy, told = self.restored(url, "one", "--at", "one", "--area", "site:1")
        self.assertEqual(told["areas"], 1)
        self.assertEqual(copy.value("door", "--area", "site:1"), "later")
        self.assertIn("has no area 'site:2'", run("restore", url, "--dir", self.place / "no", "--area", "site:2").err)

        hub.do("revert", "door", "--to", "all", "--archive", url, "--area", "site:1", "--yes")
        self.assertEqual(hub.value("door", "--area", "site:1"), "site:1")

        for part in (url / "areas/%53ite%3a1/states").iterdir():
            part.write_bytes(part.read_bytes()[:-1])
        self.assertIn("area Site:1", self.weft("backups", "verify", url, status=DATA))
        self.assertIn("--without-area", self.weft("restore", url, "--dir", self.place / "rest", status=DATA))
        self.assertEqual(self.restored(url, "rest", "--without-area", "Site:1")[1]["areas"], 1)

    def test_the_only_holder_is_rolled_back_and_writes(self):
        url = self.place / "archive"
        hub = Node(self, "hub", "--archive", url, "--archive-interval", "0.2")

        def archive():
            return hub.status()["archive"]

        hub.do("incr", "sold", "--area", "shop")
        hub.stop()
        snapshot = files_of(hub)
        hub.start()
        hub.do("set", "order:1", "tea", "--area", "shop")
        hub.do("incr", "sold", "10", "--area", "shop")
        hub.do("backup", url, "--name", "lost")
        hub.stop()
        restore_in_place(hub, snapshot)
        url.rename(self.place / "unplugged")  # so that it writes before it learns of the rest
        hub.start()
        hub.do("incr", "sold", "100", "--area", "shop")
        eventually("the archive is missed", lambda: archive()["error"])
        (self.place / "unplugged").rename(url)

        eventually("the lost changes are named",
                   lambda: "1 backup and 2 changes of area 'shop'" in str(archive()["only_there"]))
        eventually("the archive goes on", lambda: not archive()["error"] and archive()["complete_until"])
        until = archive()["complete_until"]
        eventually("its time moves", lambda: hub.do("incr", "clock") and archive()["complete_until"] > until)
        self.assertIn("timeline 1 ended", self.weft("backups", "list", url, "--area", "shop"))
        self.assertIn("1 of 1 area: good", self.weft("backups", "verify", url))
        latest, told = self.restored(url, "latest")
        self.assertEqual((latest.value("sold", "--area", "shop"), told["ended_changes"]), (101, 2))
        self.assertEqual(self.restored(url, "lost", "--at", "lost")[0].value("sold", "--area", "shop"), 11)

        self.assertIn("order:1", self.weft("backups", "timelines", url, "--export", self.place / "lost.jsonl"))
        changes = [json.loads(line) for line in (self.place / "lost.jsonl").read_text().splitlines()]
        self.assertEqual([(one["area"], one["origin"], one["keys"][0]["key"]) for one in changes],
                         [("shop", "hub", "order:1"), ("shop", "hub", "sold")])
        self.assertIn("tea", str(changes[0]))
        self.assertEqual(self.told("backups", "timelines", url, "--drop")["dropped"], 2)
        eventually("nothing is left to warn of", lambda: not archive()["only_there"])

    def test_a_revert_that_finds_no_past_says_why_for_the_log_and_for_the_archive(self):
        url = self.place / "backups"
        hub = Node(self, "hub", "--archive", url, "--archive-interval", "3600")
        hub.do("set", "first", "word")
        hub.do("backup", url)
        hub.do("set", "door", "open", "--area", "young")
        too_early = ("revert", "--all", "--to", "10m", "--area", "young")
        outcome = hub.weft(*too_early)
        self.refused(outcome, DATA, "own log does not reach back", ". Also, ")
        self.assertNotIn("mounted", outcome.err)
        self.refused(hub.weft(*too_early, "--archive", self.place / "nowhere"), DATA, "nowhere: no repository")
        self.refused(hub.weft("revert", "--all", "--to", "yesterday"), DATA, "30m", "there is no backup 'yesterday'")

    def test_an_office_archives_its_gateway_in_an_encrypted_bucket(self):
        key = self.place / "key"
        key.touch(0o600)
        key.write_text("5a" * 32)
        service = s3_service.Service()
        self.addCleanup(service.stop)
        keys = self.place / "keys"
        keys.write_text("[default]\naws_access_key_id = id\naws_secret_access_key = secret\n")
        store = ["--key-file", key, "--s3-endpoint", service.url, "--s3-credentials", keys]
        url = "s3://bucket/shop"
        hub = Node(self, "hub", "--archive", url, "--archive-interval", "0.2", *store)
        gateway = Node(self, "gw", "--join", hub.url, "--hold", "site:1")
        gateway.do("set", "door", "open", "--area", "site:1")
        eventually("the office has it", lambda: "open" in hub.weft("get", "door", "--area", "site:1").out)
        eventually("the gateway has its state",
                   lambda: "not_here_yet" not in gateway.weft("backup", self.place / "no").err)
        self.refused(gateway.weft("backup", self.place / "no"), DATA, "partial member")
        hub.do("set", "last", "word", "--area", "office")
        self.assertEqual(hub.stop(), DONE)  # which waits for the archive
        self.assertIn("2 of 2 areas: good", self.weft("backups", "verify", url, *store))
        copy, _ = self.restored(url, "copy", *store)
        self.assertEqual(copy.value("door", "--area", "site:1"), "open")
        self.assertEqual(copy.value("last", "--area", "office"), "word")

    def test_a_damaged_volume_is_repaired(self):
        hub = Node(self, "hub")
        for area in ("a", "b"):
            hub.do("set", "k", "value of " + area, "--area", area)
        hub.stop()
        segment = next(hub.dir.glob("areas-*.weft"))
        segment.write_bytes(segment.read_bytes().replace(b"value of a", b"VALUE of a"))
        self.assertIn("weft repair", self.weft("serve", "--dir", hub.dir, "--name", "hub", status=DATA))
        self.weft("repair", "--dir", hub.dir, "--dry-run", status=DATA)
        self.assertIn("put aside: areas-", self.weft("repair", "--dir", hub.dir))
        self.assertEqual(hub.start().value("k", "--area", "b"), "value of b")


if __name__ == "__main__":
    main()
