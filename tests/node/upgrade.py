#!/usr/bin/env python3
"""Upgrades clusters of the previous release, member by member, while programs write and read at every member. At the
end all members must be equal, and nothing that was acknowledged may be missing. Devices and commands of each release
work at a member of the other.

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

from program import PATIENCE_S, WEFT, Case, Node, eventually, main, reserve_port, run

OLDER = pathlib.Path(sys.argv.pop(1)).resolve()
ORDERS = sys.argv[1:] or ["".join(order) for order in itertools.permutations("abc")]
del sys.argv[1:]
BETWEEN_WRITES = 100  # acknowledged by each writer before the next member is upgraded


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

    def ask(self, program, *words):
        """Runs a command of that program at this node."""
        return subprocess.check_output([program, *map(str, words), "--dir", self.dir], text=True)

    def own(self, *words):
        """Runs a command of the release that the node runs."""
        return self.ask(self.program, *words)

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
    def cluster(self, names):
        urls = {name: f"tcp://127.0.0.1:{reserve_port()}" for name in names}

        def start(name):
            peers = [word for other in names if other != name for word in ("--peer", urls[other])]
            return Member(self, name, *peers, listen=urls[name])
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
        members[order[0]].do("insert", "notes", "written", "--type", "text")
        self.converged(*members.values())
        print(f"{order}{' (killed)' if kill else ''}: {sum(len(w.acknowledged) for w in writers)} changes, "
              f"{sum(r.reads for r in readers)} reads", flush=True)

    def test_member_by_member_under_load(self):
        for number, order in enumerate(ORDERS):
            with self.subTest(order=order):
                self.setUp()
                self.upgraded_under_load(order, kill=number % 2 == 1)
                self.doCleanups()

    def test_a_tree_keeps_its_root_and_links_and_calls_no_running_member_away(self):
        members = {}
        for name in "abcdefg":
            join = ("--join", members["a"].url) if members else ()
            members[name] = Member(self, name, *join, listen=f"tcp://127.0.0.1:{reserve_port()}")

        def links():
            return {name: {peer["name"] for peer in member.status()["peers"] if peer["state"] == "active"}
                    for name, member in members.items()}
        eventually("a mesh", lambda: all(len(others) == 6 for others in links().values()))
        members["a"].own("topology", "set", "tree", "--fan-out", 2, "--hub", "g")
        eventually("a tree", lambda: sum(map(len, links().values())) == 12)
        tree = links()
        for name, member in members.items():
            self.upgrade(member, kill=name < "d")
            eventually("it is the same tree", lambda: links() == tree)
            member.do("incr", "n", "--ack", "replicated=7")
            for upgraded in (one for one in members.values() if one.program == WEFT):
                eventually("nobody is away", lambda one=upgraded: "away" not in one.do("members"))
        self.assertIn("tree from g", members["a"].do("topology"))
        self.converged(*members.values())

    def test_status_and_members_of_each_release_work_at_a_node_of_the_other(self):
        office = Member(self, "office")
        ship = Member(self, "ship", "--join", office.url, program=WEFT)
        for node in (office, ship):
            eventually("both are listed", lambda: len(node.http("GET", "/v1/members")[1].get("members", [])) == 2)
            eventually("they are linked", lambda: self.is_linked(node, 1))
        for node, program in ((office, WEFT), (ship, OLDER)):
            with self.subTest(node=node.dir.name):
                for command in ("status", "members"):
                    printed = node.ask(program, command)
                    self.assertIn("office", printed)
                    self.assertIn("ship", printed)
                self.assertEqual(json.loads(node.ask(program, "status", "--json"))["name"], node.dir.name)
                listed = json.loads(node.ask(program, "members", "--json"))["members"]
                self.assertCountEqual([one["name"] for one in listed], ["office", "ship"])

    def devices_at(self, program):
        """An old and a new device share an area. Each side is killed and upgraded while work is unsent."""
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


if __name__ == "__main__":
    main()
