#!/usr/bin/env python3
"""Plans of links: for members that need not exist, and for running nodes that joined each other.

usage: tests/node/topology_test.py PATH_TO_WEFT [unittest arguments]"""
import contextlib
import json
import os
import pathlib
import signal
import xml.etree.ElementTree

from program import DATA, DONE, NO_NODE, USAGE, Case, Node, UnixConnection, eventually, main, run

EXAMPLES = pathlib.Path(__file__).resolve().parents[2] / "examples" / "topologies"


class Plan(Case):
    def scenario(self, text):
        path = self.place / "scenario.toml"
        path.write_bytes(text.encode())
        return path

    def test_each_example_is_planned_and_drawn(self):
        for example in sorted(EXAMPLES.glob("*.toml")):
            with self.subTest(example=example.name):
                picture = self.place / "plan.svg"
                outcome = run("topology", "plan", example, "--svg", picture, "--json")
                self.assertEqual(outcome.returncode, DONE, outcome.err)
                answer = json.loads(outcome.out)
                chosen = answer["plans"][0]
                self.assertTrue(chosen["chosen"])
                self.assertEqual((chosen["links"], chosen["cut_off"]), (len(answer["links"]), 0))
                drawn = xml.etree.ElementTree.parse(picture).getroot()
                circles = drawn.findall("{http://www.w3.org/2000/svg}circle")
                members = {name for link in answer["links"] for name in link}
                self.assertEqual(len(circles), len(members))

    def test_each_example_is_simulated(self):
        for example in sorted(EXAMPLES.glob("*.toml")):
            name = example.stem
            with self.subTest(example=name):
                picture = self.place / "spread.svg"
                smaller = self.scenario(example.read_text().replace("count = 996", "count = 196"))
                # Under a sanitizer, 200 members compute for most of a minute.
                outcome = run("topology", "simulate", smaller, "--svg", picture, "--json", timeout_s=900)
                self.assertEqual(outcome.returncode, DONE, outcome.err)
                answer = json.loads(outcome.out)
                if name == "fleet":  # its members write, so the answer is their traffic
                    self.assertEqual(len(answer["members"]), 7)
                    continue
                arrivals = answer["arrivals_ms"].values()
                self.assertLess(min(arrivals), 0.01)
                self.assertEqual(max(arrivals), answer["max_ms"])
                self.assertEqual(sum(one["bytes"] for one in answer["sent"].values()), answer["bytes"])
                self.assertEqual(answer["recovered_ms"] is None, name != "hub")
                if name == "hub":
                    self.assertLess(answer["recovered_ms"], 2000)
                if name != "robots":  # its lines lose packets
                    self.assertEqual(answer["duplicates"], 0)
                drawn = xml.etree.ElementTree.parse(picture).getroot()
                self.assertIn("members that have the change", "".join(drawn.itertext()))

    def test_a_scenario_says_who_reaches_whom(self):
        text = '[[member]]\nname = "depot"\n[[member]]\nname = "robot"\ncount = 3\n{}[[reach]]\nmember = "robot"\n'

        def simulate(reach, writes="", *words):
            return run("topology", "simulate", self.scenario(text.format(writes) + reach), "--json", *words)
        spread = json.loads(simulate('to = "depot"\none_way = true\n', "", "--from", "robot-1").out)
        self.assertEqual((spread["sent"]["robot-1"]["messages"], spread["sent"]["depot"]["messages"]), (1, 2))
        self.refused(simulate('to = "robot"\n'), DATA, "1 of 4 members")
        moving = simulate('to = "depot"\nfrom_s = 100\n', "changes_per_minute = 6\n")
        self.assertEqual(moving.returncode, DONE, moving.err)
        self.assertTrue(85_000 < max(json.loads(moving.out)["members"]["depot"]["lag_ms"]) < 120_000)
        self.refused(simulate('to = "nobody"\n'), DATA, "nobody")
        self.refused(simulate(""), DATA, ":6: ", "`to`")

    def test_plans_are_compared_in_a_table(self):
        text = '[plan]\nkind = "star"\nhub = "b"\n' + "".join(f'[[member]]\nname = "{name}"\n' for name in "abc")
        for saved in (text, text.replace("\n", "\r\n"), "\ufeff" + text):  # as editors save it
            outcome = run("topology", "plan", self.scenario(saved))
            self.assertEqual(outcome.returncode, DONE, outcome.err)
            self.assertRegex(outcome.out, r"(?m)^> star +2 +1\.3, 2 .* b, 2 links$")
            self.assertRegex(outcome.out, r"(?m)^  mesh +3 +1\.0, 1 ")

    def test_partial_members_stand_at_the_ends(self):
        members = '[[member]]\nname = "gw"\ncount = 7\npartial = true\n[[member]]\nname = "office"\n'
        path, picture = self.scenario(members), self.place / "plan.svg"
        outcome = run("topology", "plan", path, "--svg", picture)
        self.assertRegex(outcome.out, r"(?m)^> mesh +7 .* office, 7 links$")
        self.assertIn("7 partial members depend on office alone: gw-1, gw-2, gw-3, gw-4, gw-5 and 2 more", outcome.out)
        self.assertIn("gw-1, partial", "".join(xml.etree.ElementTree.parse(picture).getroot().itertext()))
        self.assertEqual(json.loads(run("topology", "plan", path, "--json").out)["depends_on"]["gw-7"], "office")
        outcome = run("topology", "simulate", path, "--json")
        self.assertEqual(outcome.returncode, DONE, outcome.err)
        self.assertEqual(json.loads(outcome.out)["duplicates"], 0)
        path = self.scenario('[plan]\nkind = "star"\nhub = "gw-1"\n' + members)
        for command in ("plan", "simulate"):
            self.refused(run("topology", command, path), DATA, "'gw-1' cannot be the hub", "partial")

    def test_names_stay_text_in_the_picture(self):
        picture = self.place / "plan.svg"
        path = self.scenario('[[member]]\nname = "<script>&\\"\\u0001"\n[[member]]\nname = "b"\n')
        self.assertEqual(run("topology", "plan", path, "--svg", picture).returncode, DONE)
        drawn = xml.etree.ElementTree.parse(picture).getroot()
        self.assertIn('<script>&" ', [text.text for text in drawn.iter("{http://www.w3.org/2000/svg}text")])

    def test_what_is_wrong_is_said_with_its_line(self):
        for text, *words in (
                ("[[member]]\nname = \"a\"\nregoin = \"x\"\n", ":3: ", "regoin", "region"),
                ("[plan]\nkind = \"ring\"\n[[member]]\nname = \"a\"\n", ":2: ", "tree"),
                ("[plan]\nkind = \"tree\"\nfan_out = 1\n[[member]]\nname = \"a\"\n", ":3: ", "from 2"),
                ("[plan]\nkind = \"links\"\nlinks = [[\"a\"]]\n[[member]]\nname = \"a\"\n", ":3: ", "pairs"),
                ("[[member]]\nname = \"a\"\n[[member]]\nname = \"a\"\n", "two members are named 'a'"),
                ("[[member]]\nname = \"a\"\ncount = 5000\n", "5000", "star or a tree"),
                ("[plan]\nhub = \"b\"\n[[member]]\nname = \"a\"\n", "no member 'b'"),
                ("", "no [[member]]"), ("{}", "TOML")):
            self.refused(run("topology", "plan", self.scenario(text)), DATA, *words)
        cut = '[plan]\nkind = "links"\nlinks = [["m-1", "m-2"]]\n[[member]]\nname = "m"\ncount = 3\n'
        self.refused(run("topology", "simulate", self.scenario(cut)), DATA, "1 of 3 members would be cut off")
        self.refused(run("topology", "plan", self.scenario('[[member]]\nname = "a"\n'), "--svg",
                         self.place / "none" / "x.svg"), DATA, "No such file or directory")
        self.refused(run("topology", "plan", self.place / "none.toml"), DATA, "none.toml", "cannot be read")
        self.refused(run("topology", "plan", self.scenario("[[member]]\nname = \"a\"\n"), "--svg", self.place / "x.svg",
                         "--from", "nobody"), DATA, "nobody")
        self.refused(run("topology", "plan"), USAGE, "FILE")


class Live(Case):
    def cluster(self, *names):
        """Nodes of which each but the first knows the address of the first alone."""
        first = Node(self, names[0])
        rest = [Node(self, name, "--join", first.url, "--region", "north") for name in names[1:]]
        nodes = {name: node for name, node in zip(names, [first, *rest])}
        for node in nodes.values():
            eventually("all are listed", lambda: len(self.members(node)) == len(names))
        return nodes

    def members(self, node):
        return {m["name"]: m for m in json.loads(node.do("members", "--json"))["members"]}

    def linked(self, node):
        return [name for name, m in self.members(node).items() if m["state"] == "linked"]

    def test_nodes_join_follow_a_star_and_outlive_its_hub(self):
        nodes = self.cluster("a", "b", "c", "d")
        a, b, c, d = nodes.values()
        self.assertEqual(self.members(a)["b"]["url"], b.url)
        self.assertEqual(self.members(a)["b"]["region"], "north")
        self.assertEqual(a.do("keys"), "")  # the list is no key of a user
        tried = a.do("topology set", "star", "--hub", "b", "--dry-run")
        self.assertRegex(tried, r"nothing was changed[^\n]*star around b\n.*\n> star +3 ")
        self.assertIn("plan: mesh", a.do("topology"))
        picture = self.place / "star.svg"
        a.do("topology set", "star", "--hub", "b", "--svg", picture)
        xml.etree.ElementTree.parse(picture)
        for node in (a, c, d):
            eventually("a star", lambda: self.linked(node) == ["b"])
        self.assertIn("plan: star around b", d.do("topology"))
        self.assertIn("relayed", d.do("members"))
        self.assertEqual(a.do("incr", "n", "--ack", "majority"), "1")
        self.assertEqual(a.do("incr", "n", "--ack", "replicated=4"), "2")
        b.kill()
        self.assertEqual(a.do("incr", "n", "--ack", "replicated=3"), "3")
        eventually("it came through another", lambda: d.do("get", "n") == "3")
        b.start()
        eventually("the hub is back", lambda: self.linked(d) == ["b"])
        self.converged(*nodes.values())

    def test_partial_members_are_listed_with_the_member_that_they_depend_on(self):
        office = Node(self, "office")
        gw1, _ = (Node(self, f"gw{i}", "--join", office.url, "--hold", f"site:{i}") for i in (1, 2))
        eventually("all are listed", lambda: len(self.members(gw1)) == 3)
        eventually("the other one is reached", lambda: self.members(gw1)["gw2"]["via"] == "office")
        listed = self.members(gw1)
        self.assertEqual({name: (m["partial"], m["observer"], m["depends_on"]) for name, m in listed.items()},
                         {"gw1": (True, True, "office"), "gw2": (True, True, "office"), "office": (False, False, "")})
        self.assertRegex(gw1.do("members"), r"(?m)^gw2 +relayed +partial ")
        for command in ("members", "topology"):
            self.assertIn("2 partial members depend on office alone: gw1, gw2", gw1.do(command))
        self.assertEqual(json.loads(gw1.do("members", "--json"))["links"], [["gw1", "office"], ["gw2", "office"]])
        self.refused(office.weft("topology set", "star", "--hub", "gw1"), DATA, "'gw1' cannot be the hub")
        self.refused(gw1.weft("primary enable"), DATA, "'gw1' is a partial member")

    def test_a_member_behind_a_relay_is_reported_as_it_is(self):
        office = Node(self, "office")
        here, there = (Node(self, name, "--join", office.url, "--hold", "site") for name in ("here", "there"))
        eventually("it is reached", lambda: self.members(here).get("there", {}).get("via") == "office")
        self.assertRegex(here.do("members", "--via"), r"(?m)^there +relayed .* office$")
        self.assertRegex(here.do("members"), r"(?m)^MEMBER .* IDS$")  # a pipe gets the columns of 0.5.0
        self.assertEqual(json.loads(office.do("members", "--json"))["open_links"],
                         [["here", "office"], ["office", "there"]])
        self.refused(here.weft("claim", "--gone", "there"), DATA, "'there' is not gone")
        there.stop()
        eventually("it has stopped", lambda: "there (stopped)" in here.do("status"))
        self.assertIn("all is well", here.do("status"))
        there.start()
        eventually("it is back", lambda: self.members(here)["there"]["via"] == "office")
        there.kill()
        eventually("a warning", lambda: "members: 'there' is away" in here.do("status"))
        self.assertEqual(self.members(here)["there"]["state"], "away")
        with contextlib.closing(UnixConnection(here.dir / "control.sock")) as connection:
            connection.request("GET", "/metrics")
            metrics = connection.getresponse().read().decode()
        self.assertIn('weft_member_reached{member="there"} 0', metrics)

    def test_commands_reach_a_member_behind_a_relay(self):
        office = Node(self, "office")
        here, there = (Node(self, name, "--join", office.url, "--hold", "site", "--region", name)
                       for name in ("here", "there"))
        eventually("it is reached", lambda: self.members(here).get("there", {}).get("via") == "office")
        for node in (here, there):
            node.do("set", "seen", "yes", "--area", "site")
        eventually("it is compared", lambda: "there: equal in 1 area" in here.weft("verify").out)
        self.assertEqual(here.do("verify", "--peer", "there"), "there: equal\nthere: equal in 1 area")
        self.assertNotIn("there", here.do("verify", "--linked"))
        there.do("set", "task", "sweep", "--area", "site")
        self.assertEqual(here.http("GET", "/v1/link/there?until=gave_all&wait_ms=30000")[0], 200)
        self.assertEqual(here.do("get", "task", "--area", "site"), "sweep")
        eventually("all have answered", lambda: here.http("GET", "/v1/dr")[1]["regions"][0]["unknown"] == [])
        there.kill()
        done = here.weft("verify", "--json")
        self.assertEqual((done.returncode, done.err.count("there: not compared")), (0, 1))
        found = json.loads(done.out)
        self.assertEqual([[one["peer"] for one in found[key]] for key in ("peers", "left_out")],
                         [["office"], ["there"]])

    def damaged_behind_a_relay(self, how):
        """`there` cannot open its area a, and has sound areas b and c."""
        office = Node(self, "office")
        here, there = (Node(self, name, how, office.url, "--codec", "none", listen=None) for name in ("here", "there"))
        there.do("set", "k", "v")
        mark = os.urandom(2_000).hex()
        for area in "abc":
            there.do("set", "k", mark if area == "a" else area, "--string", "--area", area)
            there.do("set", "later", "v", "--area", area)
        eventually("it is compared", lambda: "there: equal in 3 areas" in here.weft("verify", "--peer", "there").out)
        file = there.dir / "areas-0000000000000000.weft"
        there.stop()
        office.process.send_signal(signal.SIGSTOP)  # or it could have the area opened before the damage
        data = file.read_bytes()
        there.start()
        with open(file, "r+b") as damaged:
            damaged.seek(data.index(mark[2_000:2_016].encode()))
            damaged.write(b"!" * 8)
        self.assertNotEqual(there.weft("get", "k", "--area", "a").returncode, DONE)
        office.process.send_signal(signal.SIGCONT)
        return here

    def names_the_damaged_area(self, here, *words):
        """It judges the first answer that has the sound areas, because a slow member is left out."""
        def with_the_rest():
            done = here.weft("verify", *words)
            return "there: equal in 2 areas" in done.out and done

        done = eventually("the rest", with_the_rest)
        self.assertEqual((done.returncode, "there, area a: not compared" in done.out), (NO_NODE, True),
                         done.out + done.err)

    def test_verify_names_the_damaged_area_of_a_relayed_member_without_a_list(self):
        here = self.damaged_behind_a_relay("--peer")
        self.names_the_damaged_area(here, "--peer", "there")

    def test_verify_goes_on_behind_the_damaged_area_of_a_relayed_member(self):
        here = self.damaged_behind_a_relay("--join")
        self.names_the_damaged_area(here)

    def test_a_member_is_changed_and_removed(self):
        nodes = self.cluster("a", "b", "c")
        a, b, c = nodes.values()
        self.assertIn("south", a.do("member set", "b", "--region", "south", "--cost", "7"))
        eventually("everywhere", lambda: self.members(c)["b"]["cost"] == 7)
        b.stop()
        b.start()  # what it states of itself does not undo that
        eventually("it is back", lambda: "b" in self.linked(c))
        self.assertEqual(self.members(c)["b"]["region"], "south")
        self.refused(a.weft("member remove", "nobody"), DATA, "not_found", "a, b, c")
        self.refused(a.weft("member remove", "a"), DATA, "itself")
        self.refused(a.weft("member set", "b"), USAGE, "--region")
        a.do("member remove", "b")
        eventually("nobody is linked with it", lambda: (self.linked(a), self.linked(c)) == (["c"], ["a"]))
        self.assertEqual(self.members(c)["b"]["state"], "removed")
        eventually("it is told", lambda: "removed from this cluster" in b.events())
        self.refused(a.weft("incr", "n", "--ack", "replicated=3"), DATA, "2 configured members")

    def test_a_removed_member_comes_back_with_what_only_it_has(self):
        nodes = self.cluster("a", "b", "c")
        a, b, c = nodes.values()
        a.do("incr", "n", "--ack", "replicated=3")
        c.stop()
        a.do("member remove", "c")
        c.start()
        eventually("it is told", lambda: "member.removed" in c.events())
        c.do("set", "late", "mine")
        c.do("incr", "n", "5")
        c.stop()
        refused = run(*c.words[1:], "--rejoin", "--cluster", "another")
        self.assertIn("wrong_cluster", refused.err)
        self.assertEqual(list(c.dir.glob("rejoin-*")), [])
        c.start("--rejoin")
        eventually("it is a member again", lambda: "c" in self.linked(b))
        eventually("what it had is here", lambda: (b.do("get", "n"), b.weft("get", "late").out) == ("6", "mine\n"))
        self.assertIn("rejoin.done", c.events())
        self.converged(a, b, c)

    def test_the_lag_of_a_peer_is_told_and_kept(self):
        a = Node(self, "a", "--lag-warning", "1", "--lag-critical", "2")
        b = Node(self, "b", "--join", a.url)
        eventually("linked", lambda: self.linked(a) == ["b"])
        a.do("import", "-", stdin="".join(json.dumps({"id": n}) + "\n" for n in range(1_000)).encode())
        self.converged(a, b)
        eventually("no lag", lambda: a.peer("b")["lag_changes"] == 0)
        a.do("pending", "--wait")  # for a peer that is away, only what is on its disk counts
        b.kill()
        a.do("set", "k", "v")
        eventually("it is told", lambda: "lag.critical" in a.events())
        away = a.peer("b")
        self.assertEqual((away["lag"], away["lag_changes"]), ("critical", 1))
        self.assertGreater(away["lag_bytes"], 0)
        over = away["lag_over_ms"]["minute"]
        self.assertGreaterEqual(over["max"], 2_000)
        self.assertLessEqual(over["p50"], over["max"])
        b.start()
        eventually("it is told again", lambda: "lag.normal" in a.events())

    def test_what_an_operator_set_is_checked_and_taken_back(self):
        a, b = self.cluster("a", "b").values()
        self.refused(a.weft("member set", "b", "--url", "nowhere"), DATA, "nowhere")
        a.do("member set", "b", "--url", "tcp://127.0.0.1:9", "--cost", "5")
        self.assertEqual(self.members(a)["b"]["url"], "tcp://127.0.0.1:9")
        a.do("member set", "b", "--reset")
        self.assertEqual((self.members(a)["b"]["url"], self.members(a)["b"]["cost"]), (b.url, 1))
        self.refused(a.weft("topology set", "star", "--hub", "x", "--dry-run"), DATA, "no member 'x'", "a, b")
        b.stop()
        a.do("member remove", "b")
        self.assertNotRegex(a.do("members"), r"(?m)^b ")
        self.assertIn("1 removed member left out", a.do("members"))
        self.assertRegex(a.do("members", "--all"), r"(?m)^b +removed")

    def test_two_members_that_only_dial_make_a_mesh_with_a_third(self):
        a = Node(self, "a")
        rest = [Node(self, name, "--join", a.url, listen=None) for name in "bc"]
        for node in rest:
            eventually("all are listed", lambda: len(self.members(node)) == 3)
        self.assertRegex(a.do("topology"), r"> mesh +2 ")
        self.assertEqual(rest[0].do("incr", "n", "--ack", "replicated=3"), "1")
        rest[0].do("incr", "seats", "10", "--at-least", "0")
        rest[0].do("transfer", "seats", "4", "c")  # without a link
        eventually("they are there", lambda: rest[1].weft("incr", "seats", "-4").returncode == DONE)
        a.do("topology set", "mesh")

    def test_a_cluster_of_peers_gets_a_list_by_one_command(self):
        a = Node(self, "a")
        b = Node(self, "b", "--peer", a.url)
        c = Node(self, "c", "--peer", a.url, "--peer", b.url)
        self.assertIn("nobody joined yet", a.do("members"))
        self.assertIn("nobody joined yet", a.do("topology"))
        self.assertEqual(json.loads(a.do("topology", "--json")), {"plans": [], "links": []})
        for node in (b, c):
            eventually("it is linked", lambda: node.status()["peers"][0]["state"] == "active")
        self.assertRegex(c.do("topology set", "star", "--hub", "b", "--dry-run"), r"> star +2 ")
        self.refused(c.weft("topology set", "star", "--hub", "x"), DATA, "no member 'x'; there are: a, b, c")
        c.do("topology set", "star", "--hub", "b")
        for node in (a, b, c):
            eventually("all are listed", lambda: len(self.members(node)) == 3)


if __name__ == "__main__":
    main()
