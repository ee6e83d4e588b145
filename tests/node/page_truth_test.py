#!/usr/bin/env python3
"""What the web page says is true, and stays so while the cluster changes.

usage: tests/node/page_truth_test.py PATH_TO_WEFT [unittest arguments]"""
import re

import page_test
import s3_service
from program import Node, eventually, main, run

setUpModule = page_test.setUpModule

LAST_BACKUP = r"Last backup\n[^\n]*\d\d:\d\d:\d\d"


class Backups(page_test.Page):
    def pair(self, *archive):
        options = ("--archive", *archive, "--archive-interval", "0.2")
        a = self.node("berlin", *options)
        b = self.node("oslo", "--join", a.url, *options)
        a.do("set", "k", "1")
        self.converged(a, b)
        return a, b

    def shows_a_backup(self, node):
        self.browser.open(node.http_url)
        eventually("the backup", lambda: re.search(LAST_BACKUP, self.browser.text("#archive")))

    def test_the_last_backup_is_that_of_any_member_also_after_a_restart(self):
        a, b = self.pair(self.place / "archive")
        self.browser.open(b.http_url)
        self.reads("#archive", "Last backup\nnone")
        a.do("backup", self.place / "archive")
        self.shows_a_backup(b)
        a.stop()
        self.shows_a_backup(a.start())

    def test_a_failure_is_shown_while_it_lasts(self):
        archive = self.place / "archive"
        (self.place / "disk").mkdir()
        (self.place / "file").touch()

        def lead_to(name):  # in one step, and so that nobody can make a directory there meanwhile
            (self.place / "link").symlink_to(name)
            (self.place / "link").replace(archive)
        lead_to("disk")
        a, b = self.pair(archive)
        a.do("backup", archive)
        lead_to("file")
        a.do("set", "k", "2")
        self.assertNotEqual(a.weft("backup", archive).returncode, 0)
        self.shows_a_backup(a)
        self.reads("#archive", "Backup failed")
        self.reads("#figures", "Archive\nfails")
        lead_to("disk")
        b.do("backup", archive)
        self.reads("#overview", "All is well", "Archive\nworks")
        self.assertNotIn("fail", self.browser.text("#archive").lower())

    def test_a_backup_in_the_archive_ends_no_failure_at_another_place(self):
        a, b = self.pair(self.place / "archive")
        (self.place / "file").touch()
        self.assertNotEqual(b.weft("backup", self.place / "file/offsite").returncode, 0)
        a.do("backup", self.place / "archive")
        self.shows_a_backup(b)
        self.reads("#archive", "Backup failed", "offsite")

    def test_a_device_says_nothing_of_backups_and_offers_only_what_it_may_write(self):
        run("secret", "new", self.place / "key")
        a = self.node("berlin", "--listen-devices", "tls://127.0.0.1:0", "--device-key", self.place / "key")
        for area in "prices", "jobs":
            a.do("set", "first", "1", "--area", area)
        a.do("device add", "tab7", "--read", "prices", "--write", "jobs", "--file", self.place / "invitation")
        device = Node(self, "tab7", "--invitation", self.place / "invitation", "--http", "127.0.0.1:0", listen=None)
        for area, writes in ("prices", False), ("jobs", True):
            eventually(area, lambda area=area: device.weft("get", "first", "--area", area).returncode == 0)
            self.assertIs(device.http("GET", f"/v1/rights?area={area}")[1]["writes"], writes)
            self.browser.open(f"{device.http_url}/?area={area}")
            self.reads("#keys-table", "first", *["Edit"] * writes)
            self.reads("#archive", "Only full members")
            self.assertEqual("Edit" in self.browser.text("#keys"), writes)
            self.assertNotIn("Last backup", self.browser.text("#archive"))

    def test_a_bucket_that_cannot_be_written_for_a_while(self):
        service = s3_service.Service()
        self.addCleanup(service.stop)
        keys = self.place / "keys"
        keys.write_text("[default]\naws_access_key_id = id\naws_secret_access_key = secret\n")
        store = ("s3://bucket/shop", "--s3-endpoint", service.url, "--s3-credentials", keys)
        a, b = self.pair(*store)
        a.do("backup", *store)
        self.shows_a_backup(b)
        self.reads("#archive", "s3://bucket/shop")
        service.refuses = lambda request, _: request.command == "PUT" and (403, "AccessDenied", "Access Denied")
        b.do("set", "k", "2")
        self.reads("#figures", "Archive\nfails")
        self.reads("#archive", "Fails", "AccessDenied")
        self.assertRegex(self.browser.text("#archive"), LAST_BACKUP)
        self.assertNotIn("secret", self.browser.text())
        service.refuses = lambda *_: None
        self.reads("#overview", "All is well", "Archive\nworks")


class Figures(page_test.Page):
    def test_the_age_of_a_conflict_goes_on_without_writes(self):
        a, _ = self.apart()
        self.browser.open(a.http_url)
        self.reads("#conflicts", "waits for")
        self.browser.run("const now = performance.now.bind(performance); performance.now = () => now() + 3 * 3600e3")
        self.reads("#conflicts", "waits for 3 hours")

    def test_a_clash_in_a_field_shows_what_each_type_holds(self):
        a = self.node("berlin")
        a.ops({"op": "put", "key": "k", "field": "f", "value": "text"},
              {"op": "incr", "key": "k", "field": "f", "type": "counter", "by": 5})
        self.browser.open(a.http_url)
        self.reads("#conflicts", 'holds "text"', "holds 5")

    def test_the_total_under_a_prefix_follows_the_changes(self):
        a = self.node("berlin")
        b = Node(self, "oslo", "--join", a.url)
        a.ops(*({"op": "set", "key": f"place:{n:03}", "value": n} for n in range(300)))
        self.converged(a, b)
        self.browser.open(a.http_url)
        self.browser.write("#prefix", "place:")
        self.reads("#keys", "1 to 50 of 300")
        b.do("delete", "--prefix", "place:2", "--yes")
        self.reads("#keys", "1 to 50 of 200")
        a.ops({"op": "delete", "key": "place:199"}, {"op": "set", "key": "other", "value": 1})
        self.reads("#keys", "1 to 50 of 199")

    def test_the_page_of_an_area_leads_to_the_conflicts_of_the_common_one(self):
        a, _ = self.apart()
        a.do("set", "door", "open", "--area", "site")
        self.browser.open(a.http_url + "/?area=site")
        link = self.browser.element("#problems a", "Settle")
        self.browser.call("POST", f"/element/{link[page_test.ELEMENT]}/click", {})
        self.reads("#conflicts", "visits", "Keep this")


class Looks(page_test.Page):
    def test_the_prefix_outlives_a_reload_and_the_last_page_keeps_the_focus(self):
        a = self.node("berlin")
        a.ops(*({"op": "set", "key": f"{kind}&{n:02}", "value": n} for kind in "ab" for n in range(60)))
        self.browser.open(a.http_url)
        self.browser.write("#prefix", "b&")
        self.reads("#keys", "1 to 50 of 60")
        self.browser.call("POST", "/refresh", {})
        self.reads("#keys", "1 to 50 of 60", "b&00")
        for _ in range(2):
            self.browser.click("#next")
            self.reads("#keys", "51 to 60 of 60")
        self.assertEqual(self.browser.run("return document.activeElement.id"), "next")
        self.clean()

    def test_a_long_key_is_folded_and_a_whole_record_comes_behind_its_fields(self):
        a = self.node("berlin")
        a.do("set", "k" * 900, "1")
        a.do("put", "place:1", "name", "Wien")
        self.browser.open(a.http_url, 390, 720)
        height = "return arguments[0].offsetHeight"
        self.assertLess(self.browser.run(height, self.browser.element("#keys-table tbody tr")), 150)
        self.browser.click("#keys-table summary")
        self.assertGreater(self.browser.run(height, self.browser.element("#keys-table tbody tr")), 300)
        self.browser.write("#query", "select * from place")
        self.browser.click("#ask button")
        self.reads("#answer", "Wien")
        self.assertEqual(self.browser.text("#answer thead").split(), ["key", "name", "json"])
        self.clean()


if __name__ == "__main__":
    main()
