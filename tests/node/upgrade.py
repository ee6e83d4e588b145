#!/usr/bin/env python3
"""Upgrades clusters of an older release, member by member, while programs write and read at every member. At the end
all members must be equal, and nothing that was acknowledged may be missing. Then an old program is started by mistake,
and a reader comes back that was off during an upgrade. Devices of each release work at a member of the other.

usage: tests/node/upgrade.py PATH_TO_WEFT PATH_TO_OLDER_WEFT [ORDER...]

An ORDER names the members as they are upgraded, such as `cab`; without any, all six are tried. Each second one kills
the old processes instead of stopping them."""
import itertools
import json
import os
import pathlib
import subprocess
import sys
import threading
import time

from program import DATA, PATIENCE_S, WEFT, Case, Node, eventually, main, reserve_port, run

OLDER = pathlib.Path(sys.argv.pop(1)).resolve()
ORDERS = sys.argv[1:] or ["".join(order) for order in itertools.permutations("abc")]
del sys.argv[1:]
BETWEEN_WRITES = 100  # acknowledged by each writer before the next member is upgraded

# 0.1.0 says its version, and reads all types. What came before it does not.
READS_LESS = subprocess.run([OLDER, "--version"], capture_output=True, check=False).returncode != 0
HAS_DEVICES = b"--invitation" in subprocess.run([OLDER, "serve", "--help"], capture_output=True, check=False).stdout


class Member(Node):
    """A node that runs one release after the other in its directory."""

    def __init__(self, test, name, *options, program=OLDER, **more):
        self.program = program
        super().__init__(test, name, *options, **more)

    def start(self, *more):
        self.words[0] = self.program
        return super().start(*more)

    def status(self):
        return self.http("GET", "/v1/status")[1]

    def own(self, *words):
        """Runs a command of the release that the node runs."""
        return subprocess.check_output([self.program, *map(str, words), "--dir", self.dir], text=True)

    def read(self, key):
        status, got = self.http("GET", f"/v1/objects/{key}")
        return got if status == 200 else None


class Writer(threading.Thread):
    """Writes at one member, one change after the other, and remembers what was acknowledged."""

    def __init__(self, member):
        super().__init__(daemon=True)
        self.member, self.ends = member, False
        self.tried, self.acknowledged = 0, []

    def run(self):
        name = self.member.dir.name
        while not self.ends:
            self.tried += 1
            changes = [{"op": "add", "key": f"written:{name}", "members": [self.tried]}, {"op": "incr", "key": "all"},
                       {"op": "set", "key": f"newest:{name}", "value": self.tried},
                       {"op": "put", "key": "map", "field": [name, str(self.tried % 50)], "value": self.tried}]
            try:
                status, _ = self.member.ops(*changes)
            except (OSError, ValueError):  # it is being upgraded
                time.sleep(0.02)
                continue
            if status == 200:
                self.acknowledged.append(self.tried)


class Reader(threading.Thread):
    """Reads at one member. What one process has shown never goes back."""

    def __init__(self, member):
        super().__init__(daemon=True)
        self.member, self.ends, self.reads, self.faults = member, False, 0, []

    def run(self):
        process, newest = None, {}
        while not self.ends:
            if self.member.process is not process:
                process, newest = self.member.process, {}
            for key in ("newest:a", "newest:b", "newest:c"):
                try:
                    got = self.member.read(key)
                except (OSError, ValueError):
                    time.sleep(0.02)
                    break
                if self.member.process is not process:
                    break
                if got is not None:
                    if got["value"] < newest.get(key, 0):
                        self.faults.append(f"{key} at {self.member.dir.name}: {newest[key]}, then {got['value']}")
                    newest[key] = got["value"]
                    self.reads += 1


class Upgrade(Case):
    def cluster(self, names, program=OLDER):
        urls = {name: f"tcp://127.0.0.1:{reserve_port()}" for name in names}

        def start(name):
            peers = [word for other in names if other != name for word in ("--peer", urls[other])]
            return Member(self, name, *peers, program=program, listen=urls[name])
        return {name: start(name) for name in names}

    def upgrade(self, member, kill=False):
        if kill:
            member.kill()
        else:
            member.stop()
        member.program = WEFT
        member.start()

    def is_linked(self, member, others):
        return sum(peer["state"] == "active" for peer in member.status()["peers"]) >= others

    def can_write_texts(self, member, key):
        return eventually("texts are written once all members are upgraded",
                          lambda: member.weft("insert", key, "written", "--type", "text").returncode == 0)

    def upgraded_under_load(self, order, kill):
        members = self.cluster("abc")
        writers = [Writer(member) for member in members.values()]
        readers = [Reader(member) for member in members.values()]
        for each in writers + readers:
            each.start()

        def go_on():
            want = [len(writer.acknowledged) + BETWEEN_WRITES for writer in writers]
            eventually("every member takes writes",
                       lambda: all(len(writer.acknowledged) >= end for writer, end in zip(writers, want)))
        for name in order:
            go_on()
            self.upgrade(members[name], kill)
            eventually("it is linked with the others", lambda: self.is_linked(members[name], 2))
        go_on()
        for each in writers + readers:
            each.ends = True
        for each in writers + readers:
            each.join(PATIENCE_S)
        self.converged(*members.values())
        self.assertEqual([reader.faults for reader in readers], [[], [], []])
        self.assertTrue(all(reader.reads > 0 for reader in readers))
        for member in members.values():
            for writer in writers:
                there = set(member.read(f"written:{writer.member.dir.name}")["value"])
                self.assertEqual(set(writer.acknowledged) - there, set(), "acknowledged, and gone")
                self.assertLessEqual(len(there), writer.tried)
            written = sum(len(member.read(f"written:{name}")["value"]) for name in members)
            self.assertEqual(member.read("all")["value"], written, "a change came in parts, or twice")
        self.can_write_texts(members[order[0]], "notes")
        self.converged(*members.values())
        print(f"{order}{' (killed)' if kill else ''}: {sum(len(w.acknowledged) for w in writers)} changes, "
              f"{sum(r.reads for r in readers)} reads", flush=True)

    def test_member_by_member_under_load(self):
        for number, order in enumerate(ORDERS):
            with self.subTest(order=order):
                self.setUp()
                self.upgraded_under_load(order, kill=number % 2 == 1)
                self.doCleanups()

    def tree_of_older_members(self):
        """Gives the members, and a function for their links. Older releases ignore the hub of a tree."""
        if b"--fan-out" not in subprocess.run([OLDER, "topology", "set", "--help"], capture_output=True,
                                              check=False).stdout:
            self.skipTest("that release has no trees")
        members = {}
        for name in "abcdefg":
            join = ("--join", members["a"].url) if members else ()
            members[name] = Member(self, name, *join, listen=f"tcp://127.0.0.1:{reserve_port()}")

        def links():
            return {name: {peer["name"] for peer in member.status()["peers"] if peer["state"] == "active"}
                    for name, member in members.items()}
        eventually("a mesh", lambda: all(len(others) == 6 for others in links().values()))
        members["a"].own("topology", "set", "tree", "--fan-out", 2)
        eventually("a tree", lambda: sum(map(len, links().values())) == 12)
        return members, links

    def test_a_tree_keeps_its_links_and_calls_no_running_member_away(self):
        members, links = self.tree_of_older_members()
        tree = links()
        leaf = min(name for name in tree if len(tree[name]) == 1)
        members["a"].own("topology", "set", "tree", "--fan-out", 2, "--hub", leaf)
        for name, member in members.items():
            self.upgrade(member, kill=name < "d")
            eventually("it is the same tree", lambda: links() == tree)
            member.do("incr", "n", "--ack", "replicated=7")
            for upgraded in (one for one in members.values() if one.program == WEFT):
                eventually("nobody is away", lambda one=upgraded: "away" not in one.do("members"))
        self.assertIn(f"the hub '{leaf}' is ignored", members["a"].weft("topology").err)
        self.converged(*members.values())

    def test_an_older_member_dials_the_first_of_two_addresses_and_passes_both_on(self):
        first, second = (f"tcp://127.0.0.1:{reserve_port()}" for _ in range(2))
        office = Member(self, "office")
        ship = Member(self, "ship", "--join", office.url, "--listen", second, "--advertise", first,
                      "--advertise-also", second, program=WEFT, listen=first)
        older = Member(self, "older", "--join", office.url, listen=None)
        newer = Member(self, "newer", "--join", office.url, program=WEFT, listen=None)
        eventually("it dials", lambda: (older.peer("ship") or {}).get("url") == first)
        eventually("both are listed", lambda: f"{first},{second}" in newer.do("members"))
        ship.do("incr", "n", "--ack", "replicated=4")
        self.assertNotIn("warning", ship.events() + older.events())

    def test_a_new_root_waits_for_the_last_older_member(self):
        members, links = self.tree_of_older_members()
        tree = links()
        leaf = min(name for name in tree if len(tree[name]) == 1)
        for name in "abcdef":
            self.upgrade(members[name])
        said = members["f"].do("topology set", "tree", "--fan-out", 2, "--hub", leaf)
        self.assertRegex(said, f"the root '{leaf}' waits until these members are upgraded: .*g")
        self.converged(*members.values())
        eventually("it is the same tree", lambda: links() == tree)
        self.upgrade(members["g"])
        eventually("the root relays", lambda: len(links()[leaf]) == 2 and sum(map(len, links().values())) == 12)
        self.assertIn(f"tree from {leaf}", members["g"].do("topology"))

    def test_an_older_member_passes_stored_rules_on_and_is_reported(self):
        left = Member(self, "left", program=WEFT)
        older = Member(self, "older", "--peer", left.url, listen=f"tcp://127.0.0.1:{reserve_port()}")
        right = Member(self, "right", "--peer", older.url, program=WEFT, listen=None)
        self.converged(left, older, right)
        older.stop()
        for member, limit in ((left, 5), (right, 80)):
            member.do("set", "limit", limit)
        older.start()
        self.converged(left, older, right)
        (self.place / "rules.toml").write_text('[[rule]]\nkey = "limit"\nresolve = "min"\n')
        left.do("rules set", self.place / "rules.toml")
        eventually("the rules pass the older member", lambda: right.value("limit") == 5)
        self.assertEqual(older.read("limit")["value"], 80)
        for member in (left, right):
            eventually("it is reported", lambda one=member: "'older' has other rules" in one.do("rules"))
        self.upgrade(older, kill=True)
        self.assertEqual(older.value("limit"), 5)
        eventually("nobody differs", lambda: "warning" not in left.do("rules") + right.do("rules"))

    def test_an_older_member_is_reported_where_a_device_may_have_a_priority(self):
        rules = self.place / "rules.toml"
        rules.write_text('[[rule]]\nresolve = "priority(hq) > min"\n')
        run("secret", "new", self.place / "devices.key")
        hub = Member(self, "hub", "--listen-devices", f"tls://127.0.0.1:{reserve_port()}",
                     "--device-key", self.place / "devices.key", program=WEFT)
        older = Member(self, "older", "--peer", hub.url, "--config", rules)
        self.converged(hub, older)
        hub.do("rules set", rules)
        self.assertNotIn("warning", hub.do("rules"))
        hub.do("device add", "tab", "--write", "jobs", "--file", self.place / "tab.invite")
        eventually("it is reported", lambda: "'older' runs an earlier release" in hub.weft("health").out)

    def devices_at(self, program):
        """An old and a new device share an area. Each side is killed and upgraded while work is unsent."""
        if not HAS_DEVICES:
            self.skipTest("that release has no devices")
        run("secret", "new", self.place / "devices.key")
        hub = Member(self, "hub", "--listen-devices", f"tls://127.0.0.1:{reserve_port()}",
                     "--device-key", self.place / "devices.key", program=program)
        hub.own("incr", "visits", 0, "--area", "jobs")
        tabs, photos = [], {}
        for name, release in (("old", OLDER), ("new", WEFT)):
            invitation = self.place / f"{name}.invite"
            hub.own("device", "add", name, "--write", "jobs", "--file", invitation)
            tabs.append(Member(self, name, "--invitation", invitation, program=release, listen=None))
            eventually("it has its area", lambda: tabs[-1].read("visits?area=jobs"))

        def work(*nodes):
            for node in nodes:
                key = f"job:{len(photos)}"
                photos[key] = os.urandom(1_500_000)
                (self.place / "photo").write_bytes(photos[key])
                node.own("attach", key, "photo", self.place / "photo", "--area", "jobs")
                node.own("incr", "visits", "--area", "jobs")

        def all_have_everything():
            for node in (hub, *tabs):
                eventually("each change has come once", lambda: node.read("visits?area=jobs")["value"] == len(photos))
                for key, content in photos.items():
                    node.own("attachment", "get", key, "photo", "--area", "jobs", "--output", self.place / "copy")
                    self.assertEqual((self.place / "copy").read_bytes(), content)
            eventually("equal digests", lambda: 1 == len(
                {json.loads(node.own("status", "--area", "jobs", "--json"))["digest"] for node in (hub, *tabs)}))
            for tab in tabs:
                if tab.program == WEFT:
                    tab.do("pending", "--wait")

        work(hub, *tabs)
        all_have_everything()
        hub.kill()
        work(*tabs)
        self.upgrade(tabs[0], kill=True)
        for tab in tabs:
            self.assertIn("NO: ", tab.do("pending"))
        hub.start()
        all_have_everything()
        work(hub, *tabs)
        self.upgrade(hub, kill=True)
        all_have_everything()

    def test_devices_of_both_releases_at_an_old_member(self):
        self.devices_at(OLDER)

    def test_devices_of_both_releases_at_a_new_member(self):
        self.devices_at(WEFT)

    def started_by_mistake(self, has_text):
        members = self.cluster("ab", program=WEFT)
        a = members["a"]
        self.can_write_texts(members["b"], "notes") if has_text else a.do("set", "price", 1)
        self.converged(*members.values())
        old = Member(self, "old", "--peer", a.url)
        if has_text:
            eventually("it is told why it gets nothing",
                       lambda: any("too old" in (peer["error"] or "") for peer in old.status()["peers"]))
            eventually("others show it", lambda: a.peer("old"))
            self.assertIn("Upgrade", a.peer("old")["error"])
        else:
            eventually("it gets what it can read", lambda: old.read("price"))
        a.do("insert", "notes", " and goes on", "--type", "text")
        members["b"].do("set", "json", '{"a": [1]}')
        old.stop()
        a.do("insert", "notes", " after it", "--type", "text")
        self.converged(*members.values())

    def test_an_old_program_that_is_started_by_mistake_stops_nobody(self):
        if not READS_LESS:
            self.skipTest("that release reads all types")
        self.started_by_mistake(has_text=True)

    def test_such_a_program_gets_what_it_can_read(self):
        if not READS_LESS:
            self.skipTest("that release reads all types")
        self.started_by_mistake(has_text=False)

    def test_a_reader_that_was_off_is_told_what_to_do(self):
        if not READS_LESS:
            self.skipTest("that release reads all types")
        members = self.cluster("ab")
        a = members["a"]
        a.do("set", "price", 1)
        display = Member(self, "display", "--peer", a.url)
        eventually("it shows the price", lambda: display.read("price"))
        display.stop()
        for member in members.values():
            self.upgrade(member)
        refused = a.weft("insert", "notes", "hello", "--type", "text")
        self.assertIn("try again", refused.err, "a running reader would come back now")
        self.can_write_texts(a, "notes")
        a.do("set", "price", 2)
        display.start()
        eventually("it is told why it gets nothing",
                   lambda: any("too old" in (peer["error"] or "") for peer in display.status()["peers"]))
        self.upgrade(display)
        eventually("it goes on", lambda: (display.read("price") or {}).get("value") == 2)
        self.converged(display, *members.values())

    def test_a_reader_that_still_runs_holds_back_new_types_until_it_is_taken_out(self):
        if not READS_LESS:
            self.skipTest("that release reads all types")
        members = self.cluster("ab")
        a, b = members.values()
        a.do("set", "price", 1)
        display = Member(self, "display", "--peer", a.url)
        eventually("it shows the price", lambda: display.read("price"))
        for member in members.values():
            self.upgrade(member)
        eventually("all members know it", lambda: b.status()["older_members"] == ["display"])
        self.refused(b.weft("insert", "notes", "hello", "--type", "text"), DATA, "'display'", "weft member remove")
        a.do("set", "price", 2)
        eventually("it goes on", lambda: display.read("price")["value"] == 2)
        display.stop()
        self.assertIn("display", b.do("members"))
        b.do("member remove", "display")
        self.can_write_texts(a, "notes")
        self.assertEqual(a.status()["older_members"], [])


if __name__ == "__main__":
    main()
