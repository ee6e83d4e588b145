#!/usr/bin/env python3
"""A drill changes nothing real, and its verdict is that of the real disaster.

usage: tests/node/drill_test.py PATH_TO_WEFT [unittest arguments]"""
import json
import os
import time

from program import DATA, DONE, WEFT, Case, Node, eventually, main, run

SHOP = ("--area", "shop:1")


class Drilled(Case):
    def cluster(self, *options, dr="", **regions):
        """Full members in these regions, with an object in the common area and one in another."""
        config = self.place / "weft.toml"
        config.write_text("[dr]\n" + dr)
        nodes = []
        for name, region in regions.items():
            join = ["--join", nodes[0].url] if nodes else []
            nodes.append(Node(self, name, "--region", region, "--config", config, *join, *options))
        self.linked(*nodes)
        for area in ((), SHOP):
            nodes[0].do("set", "limit", 75, *area, "--ack", f"replicated={len(nodes)}")
        return nodes

    @staticmethod
    def linked(*nodes):
        for one in nodes if len(nodes) > 1 else []:
            Drilled.linked_with_all(one, len(nodes))

    @staticmethod
    def linked_with_all(node, count):
        eventually("all are linked", lambda: count <= sum(
            m["state"] in ("self", "linked") for m in node.http("GET", "/v1/members")[1]["members"]))

    @staticmethod
    def voters(node):
        return "".join(sorted(one["name"] for one in node.http("GET", "/v1/primary")[1]["voters"]))

    def elect(self, *nodes):
        nodes[0].do("primary enable", "--stop", "0.5")
        eventually("all vote", lambda: all(len(self.voters(one)) == len(nodes) for one in nodes))

    def drill(self, node, status, *words):
        outcome = node.weft("dr drill", *words, "--json")
        self.assertEqual(outcome.returncode, status, outcome.out + outcome.err)
        return json.loads(outcome.out)

    def for_real(self, node, *words):
        outcome = node.weft("dr run", *words)
        self.assertEqual(outcome.returncode, DONE, outcome.out + outcome.err)

    def book(self, *steps):
        """Each step is a dictionary. A list is a weft command."""
        def part(name, what):
            kind, words = ("weft", what) if isinstance(what, list) else ("run", what)
            action = f"{kind} = {json.dumps([str(word) for word in words])}"
            return action if name == "does" else f"{name} = {{ {action} }}"
        path = self.place / "book.toml"
        path.write_text("undo_on_failure = true\n" + "".join(
            f'[[step]]\nname = "{at}"\n' + "".join(part(*one) + "\n" for one in step.items())
            for at, step in enumerate(steps)))
        return path

    def restore(self, archive, *more):
        new = self.place / "new"
        return run("dr", "run", "restore", "--here", "--dir", new, "--set", f"archive={archive}",
                   "--set", f"into={new}", "--set", "cluster=again", *more)

    @staticmethod
    def regions(node):
        return {one["region"]: one for one in node.http("GET", "/v1/dr")[1]["regions"]}


class Runbooks(Drilled):
    def test_a_region_is_lost_and_returns(self):
        a, b, c = self.cluster(a="north", b="south", c="south")
        till = Node(self, "till", "--region", "south", "--join", b.url, "--hold", "shop:1")
        eventually("the till has its area", lambda: till.weft("get", "limit", *SHOP).returncode == DONE)
        self.elect(a, b, c)
        report = self.drill(b, DONE, "lose-region", "--lose", "north", "--set", "to=b")
        self.assertEqual((report["members"], report["objects"]), (4, 2))
        self.refused(till.weft("dr drill", "lose-region", "--lose", "north"), DATA, "at a full member")
        a.kill()
        self.for_real(b, "lose-region", "--set", "to=b")
        b.do("primary is", "b")
        self.assertEqual(b.value("limit", *SHOP), 75)
        till.kill()
        self.linked(a.start(), b, c)
        self.for_real(b, "return", "--set", "to=a")
        self.for_real(b, "move-primary", "--set", "from=a", "--set", "to=c")
        c.do("primary is", "c")

    def test_most_voters_are_lost(self):
        a, b, c = self.cluster(a="north", b="north", c="south")
        self.elect(a, b, c)
        self.assertIn("without region 'north' no majority", c.do("dr status"))
        self.assertNotIn("without region 'south'", c.do("dr status"))
        self.drill(c, DONE, "lose-majority", "--lose", "north")
        a.kill()
        b.kill()
        self.for_real(c, "lose-majority")
        now = json.loads(c.do("primary", "--json"))
        self.assertEqual((now["primary"], now["settings"]["stop_s"]), ("c", 0.5))
        self.assertEqual(c.value("limit", *SHOP), 75)

    def test_everything_is_lost_but_an_encrypted_archive(self):
        archive, key = self.place / "archive", self.place / "key"
        key.touch(0o600)
        key.write_text(os.urandom(32).hex())
        a, b = self.cluster("--archive", archive, "--key-file", key, a="north", b="south")
        a.do("backup", archive, "--key-file", key)
        report = self.drill(a, DONE, "restore", "--lose", "all")
        self.assertEqual(report["objects"], 2)
        self.assertIn(f"--key-file={key}", " ".join(report["notes"]))
        a.kill()
        b.kill()
        self.assertEqual(self.restore(archive).returncode, DATA)
        self.assertEqual(self.restore(archive, "--key-file", key).returncode, DONE)
        self.assertIn("is there already", self.restore(archive, "--key-file", key).out)
        self.assertEqual(Node(self, "new").value("limit", *SHOP), 75)

    def test_without_a_backup_the_drill_fails_like_the_restore(self):
        (a,) = self.cluster(a="north")
        self.drill(a, DONE, self.book({"before": ["get", "limit"]}), "--lose", "none")
        self.assertIn("no archive and no backup", self.drill(a, DATA, "restore", "--lose", "all")["wrong"][0])
        self.assertIn("not good enough", a.do("dr status"))
        self.drill(a, DATA, "restore", "--lose", "all", "--set", f"archive={self.place}/archive")
        self.assertEqual(self.restore(self.place / "archive").returncode, DATA)
        stranger = Node(self, "stranger")
        stranger.do("set", "k", "v")
        stranger.do("backup", self.place / "other")
        report = self.drill(a, DATA, "restore", "--lose", "all", "--set", f"archive={self.place}/other")
        self.assertIn("no change of this cluster", report["wrong"][0])


class Truth(Drilled):
    def test_commands_act_on_the_copy_or_are_left_out(self):
        a, b = self.cluster(a="north", b="south")
        archive, made = self.place / "archive", self.place / "made"
        for name in ("one", "two"):
            b.do("backup", archive, "--name", name)

        def real():
            return (b.status()["backup"], b.do("export"), b.do("export", *SHOP), made.exists(),
                    {path: path.read_bytes() for path in archive.rglob("*") if path.is_file()})
        before = real()
        harmful = [["backups", "delete", archive, "one"], ["backup", archive], ["stop", "--dir", b.dir],
                   ["bundle", made], ["topology", "--svg", made], ["primary", "run", "--", "touch", made],
                   ["member", "set", "a", "--url", a.url], ["set", "k", 1, "--dir", archive]]
        book = self.book(
            {"does": ["--dir", b.dir, "set", "k", 1, *SHOP], "after": ["get", "k", *SHOP],
             "undo": ["delete", "limit", "--dir", b.dir]},
            {"before": (WEFT, "set", "script", 1, "--dir", b.dir), "after": ["get", "script"]},
            {"before": harmful[0], "does": ["restore", archive, "--dir", made, "--replace", "a"],
             "after": harmful[1], "undo": harmful[0]},
            *({"does": one} for one in harmful),
            {"does": ["get", "limit", "--dir", a.dir]})
        report = self.drill(b, DATA, book, "--lose", "north")
        self.assertEqual([one["state"] for one in report["runbook"]["steps"]],
                         ["undone", "done", "done"] + ["left out"] * len(harmful) + ["failed"], report)
        self.assertEqual((len(report["left_out"]), len(report["outside_checks"])), (len(harmful), 1))
        self.assertEqual(real(), before)

    def test_missing_changes_of_an_area_count(self):
        a, b = self.cluster(dr="rpo_s = 1", a="north", b="south")
        eventually("nothing is missing", lambda: self.regions(a)["north"]["parts"] == [])
        a.do("backup", self.place / "archive")
        b.stop()
        for _ in range(3):
            a.do("incr", "sold", *SHOP)
        north = self.regions(a)["north"]
        self.assertEqual(north["unknown"], ["b"])
        self.assertEqual([part["operations"] for part in north["parts"] if part["area"] == "shop:1"], [3])
        time.sleep(1.1)
        report = self.drill(a, DATA, "restore", "--lose", "all")
        self.assertEqual([part["operations"] for part in report["missing"]["parts"] if part["area"]], [3])
        self.assertIn("would be missing, and 1 s are wanted", report["wrong"][0])
        a.stop()
        self.assertIn("shop:1", [part["area"] for part in self.regions(a.start())["north"]["parts"]])

    def test_a_primary_that_outlives_its_majority_does_not_pass(self):
        c, a, b = self.cluster(c="south", a="north", b="north")
        self.elect(c, a, b)
        report = self.drill(c, DATA, self.book({"before": ["get", "limit"]}, {"before": ["primary", "is"]}),
                            "--lose", "north")
        self.assertEqual(report["needed"], ["2 of the 3 members that elect the primary"])

    def test_a_typo_and_a_backup_inside_the_directory_do_not_pass(self):
        (a,) = self.cluster(a="north")
        for step in ({"does": ["get", "limit"], "undo": ["delet", "k"]}, {"does": ["keys", "--dir", "/typo"]}):
            self.drill(a, DATA, self.book(step), "--lose", "none")
        (self.place / "link").symlink_to(a.dir)
        a.do("backup", self.place / "link" / "inside")
        self.drill(a, DATA, "restore", "--lose", "all")

    def test_a_third_region_gets_a_voter(self):
        a, b, c = self.cluster(a="north", b="north", c="south")
        self.elect(a, b, c)
        d = Node(self, "d", "--region", "west", "--join", a.url)
        eventually("all know", lambda: {self.voters(one) for one in (a, b, c, d)} in ({"acd"}, {"bcd"}))
        self.assertTrue(all(one["majority_left"] for one in self.regions(a).values()))

    def test_voters_that_only_dial_have_no_majority_without_their_relay(self):
        (hub,) = self.cluster(h="middle")
        a, b = (Node(self, name, "--region", name, "--join", hub.url, listen=None) for name in "ab")
        self.linked_with_all(hub, 3)
        self.elect(hub, a, b)
        for node in (hub, a):
            eventually("only the relay is needed", lambda node=node: ["middle"] == [
                name for name, one in self.regions(node).items() if not one["majority_left"]])

    def test_a_member_that_released_an_area_has_no_copy_of_it(self):
        (hub,) = self.cluster(hub="north")
        a = Node(self, "a", "--region", "north", "--join", hub.url, listen=None)
        shop = Node(self, "shop", "--region", "south", "--join", hub.url, "--hold", SHOP[1], listen=None)
        self.linked_with_all(hub, 3)

        def is_exposed(node):
            return any(part["area"] == SHOP[1] for part in self.regions(node)["north"]["parts"])
        hub.do("set", "limit", 76, *SHOP, "--ack", "replicated=3")
        eventually("the shop has a copy", lambda: not is_exposed(hub) and not is_exposed(a))
        shop.do("release", SHOP[1])
        eventually("only the north has it", lambda: is_exposed(hub) and is_exposed(a))


if __name__ == "__main__":
    main()
