#!/usr/bin/env python3
"""Opens what released versions wrote: tests/node/released/VERSION holds two directories of each, and what their keys
read.

usage: tests/node/released_test.py PATH_TO_WEFT [unittest arguments]

`clean.tar.gz` is the directory of a node that was stopped, `killed.tar.gz` that of one that was killed. Each version
wrote its own; they are never written again. make_released.py says what else there is from 0.1.0 on."""
import hashlib
import json
import pathlib
import re
import tarfile
import urllib.parse

from all_types import read
from program import DONE, Case, Node, eventually, main, run

RELEASED = pathlib.Path(__file__).resolve().parent / "released"


class Released(Case):
    def has_objects(self, node, objects):
        for key, want in objects.items():
            status, got = node.http("GET", "/v1/objects/" + urllib.parse.quote(key, safe=""))
            self.assertEqual(status, 200, key)
            self.assertEqual({name: got.get(name) for name in want}, want)

    def has_areas(self, node, expected):
        for area, objects in expected.get("areas", {}).items():
            self.assertEqual(read(node, area), objects)

    def reads_as_written(self, node, expected):
        self.has_objects(node, expected["objects"])
        self.has_areas(node, expected)
        self.assertEqual(node.status()["digest"], expected["digest"])
        self.assertEqual(len(node.do("audit", "--json").splitlines()), expected["audit"])
        listed = [json.loads(line)["key"] for line in node.do("conflicts list", "--json").splitlines()]
        self.assertEqual(listed, expected["conflicts"])

    def unpack(self, version, name):
        with tarfile.open(version / f"{name}.tar.gz") as packed:
            packed.extractall(self.place)

    def opens(self, version):
        expected = json.loads((version / "expected.json").read_text())
        for name in ("clean", "killed"):  # each alone: a peer would give back what is missing
            self.unpack(version, name)
            node = Node(self, name, cluster="golden")
            self.reads_as_written(node, expected)
            self.assertEqual(node.stop(), 0)
        first = Node(self, "clean", cluster="golden")
        nodes = [first, Node(self, "killed", "--peer", first.url, cluster="golden")]
        before = expected["objects"].pop("counter")["value"]
        first.do("incr", "counter", 1)
        self.converged(*nodes)
        expected["digest"] = first.status()["digest"]
        for node in nodes:
            self.assertEqual(node.stop(), 0)
            self.reads_as_written(node.start(), expected)
            self.assertEqual(node.value("counter"), before + 1)

    def test_format_level_4(self):
        """Areas, run format 3, and the types that need it, each in a snapshot and in the log behind it."""
        self.opens_level(4)

    def test_format_level_5(self):
        """Moments that writes set or carry, each in a snapshot and in the log behind it."""
        self.opens_level(5)

    def opens_level(self, level):
        formats = RELEASED.parent / "formats"
        with tarfile.open(formats / f"level_{level}.tar.gz") as packed:
            packed.extractall(self.place / "a")
        node = Node(self, "a")
        for area, objects in json.loads((formats / f"level_{level}.json").read_text()).items():
            self.assertEqual([json.loads(line) for line in node.do("export", "--area", area).splitlines()], objects)

    def test_703d77f(self):
        self.opens(RELEASED / "703d77f")

    def test_0_1_0(self):
        self.opens(RELEASED / "0.1.0")

    def test_0_2_0(self):
        self.opens(RELEASED / "0.2.0")

    def test_0_3_0(self):
        self.opens(RELEASED / "0.3.0")

    def test_0_4_0(self):
        self.opens(RELEASED / "0.4.0")

    def test_0_5_0(self):
        self.opens(RELEASED / "0.5.0")

    def test_0_6_0(self):
        self.opens(RELEASED / "0.6.0")

    def test_stored_rules_and_a_tree_of_0_6_0(self):
        expected = json.loads((RELEASED / "0.6.0/rules.json").read_text("utf-8"))
        self.unpack(RELEASED / "0.6.0", "rules")
        told = run("restore", self.place / "archive", "--dir", self.place / "new")
        self.assertEqual(told.returncode, DONE, told.err)
        depot = Node(self, "depot", "--cache-bytes", "0", cluster="golden")
        for node in (depot, Node(self, "new")):
            self.has_areas(node, expected)
            self.assertEqual(node.value("limit:speed"), 5)  # the later write is 80
            self.assertEqual(node.do("tree list", "part:").splitlines(), expected["tree"])
        listed = json.loads(depot.do("members", "--json"))
        self.assertEqual((listed["plan"]["kind"], listed["root"]), ("tree", "robot"))
        self.assertEqual(Node(self, "tab", listen=None).value("limit:speed", "--area", "site:1"), 5)

    def test_packed_keys_of_0_5_0(self):
        self.has_packed_keys(RELEASED / "0.5.0")

    def test_packed_keys_of_0_6_0(self):
        self.has_packed_keys(RELEASED / "0.6.0")

    def has_packed_keys(self, version):
        self.unpack(version, "packed")
        for budget in ("0", "0", "unlimited"):
            node = Node(self, "packed", "--cache-bytes", budget, cluster="golden")
            self.has_areas(node, {"areas": json.loads((version / "packed.json").read_text())})
            for area in ("", "site:1"):
                found = node.do("sql", "select key from job where state = 3", "--csv", "--area", area)
                self.assertCountEqual(found.split()[1:], [f"job:{number}" for number in (0, 7, 11, 15, 19)])
            self.assertEqual(node.stop(), 0)
            self.assertEqual(node.events().count("blocks.rebuilding"), 2)  # the first start, for each area

    def test_the_archive_of_0_5_0(self):
        self.restores(RELEASED / "0.5.0")

    def test_the_archive_of_0_6_0(self):
        self.restores(RELEASED / "0.6.0")

    def test_the_archive_of_0_4_0(self):
        self.restores(RELEASED / "0.4.0")

    def test_the_archive_of_0_3_0(self):
        self.restores(RELEASED / "0.3.0")

    def test_the_archive_of_0_1_0(self):
        self.restores(RELEASED / "0.1.0")

    def test_the_archive_of_0_2_0(self):
        self.restores(RELEASED / "0.2.0")

    def restores(self, version):
        expected = json.loads((version / "expected.json").read_text())
        self.unpack(version, "archive")
        archive = (self.place / "archive", "--key", self.place / "key")
        checked = run("backups", "verify", *archive)
        self.assertEqual(checked.returncode, DONE, checked.out + checked.err)
        for moment, counter in (("first", 15), ("second", 315), ("latest", 315)):
            told = run("restore", *archive, "--dir", self.place / moment, "--at", moment, "--json")
            self.assertEqual(told.returncode, DONE, told.err)
            self.assertTrue(json.loads(told.out)["digest_compared"])
            node = Node(self, moment)
            self.assertEqual(node.value("counter"), counter)
        self.has_objects(node, expected["objects"])
        self.has_areas(node, expected)

    def test_bundles(self):
        for version in (RELEASED / name for name in ("0.1.0", "0.2.0", "0.3.0", "0.4.0", "0.5.0", "0.6.0")):
            node = Node(self, version.name, cluster="golden")
            node.do("apply", version / "changes.bundle")
            self.assertEqual(node.status()["digest"], json.loads((version / "expected.json").read_text())["digest"])

    def test_a_partial_member_of_0_2_0(self):
        self.is_partial(RELEASED / "0.2.0")

    def test_a_partial_member_of_0_3_0(self):
        self.is_partial(RELEASED / "0.3.0")

    def test_a_partial_member_of_0_4_0(self):
        self.is_partial(RELEASED / "0.4.0")

    def test_a_partial_member_of_0_5_0(self):
        self.is_partial(RELEASED / "0.5.0")

    def test_a_partial_member_of_0_6_0(self):
        self.is_partial(RELEASED / "0.6.0")

    def is_partial(self, version):
        self.unpack(version, "partial")
        node = Node(self, "partial", cluster="golden")
        self.assertEqual(read(node, "site:1"), json.loads((version / "expected.json").read_text())["areas"]["site:1"])
        self.assertIn("not_held", node.weft("keys", "--area", "site:2").err)

    def test_a_member_and_primary_of_0_1_0(self):
        self.is_member_and_primary(RELEASED / "0.1.0")

    def test_a_member_and_primary_of_0_2_0(self):
        self.is_member_and_primary(RELEASED / "0.2.0")

    def test_a_member_and_primary_of_0_3_0(self):
        self.is_member_and_primary(RELEASED / "0.3.0")

    def test_a_member_and_primary_of_0_4_0(self):
        self.is_member_and_primary(RELEASED / "0.4.0")

    def test_a_member_and_primary_of_0_5_0(self):
        self.is_member_and_primary(RELEASED / "0.5.0")

    def test_a_member_and_primary_of_0_6_0(self):
        self.is_member_and_primary(RELEASED / "0.6.0")

    def is_member_and_primary(self, version):
        expected = json.loads((version / "expected.json").read_text())["member"]
        self.unpack(version, "member")
        node = Node(self, "member")
        listed = json.loads(node.do("members", "--json"))["members"]
        self.assertEqual(sorted(one["name"] for one in listed), expected["members"])
        found = json.loads(node.do("primary", "--json"))
        self.assertTrue(found["enabled"])
        self.assertGreaterEqual(found["failovers"][-1]["token"], expected["token"])

    def has_photo(self, node, key):
        node.do("attachment get", key, "photo", "--area", "site:1", "--output", self.place / "copy")
        self.assertEqual((self.place / "copy").read_text(), f"the photo of {key}")

    def reads_as_the_office(self, node, version):
        for area, objects in json.loads((version / "office.json").read_text()).items():
            self.assertEqual(read(node, area), objects)
        self.assertEqual(node.value("steps"), [{"do": "wash"}, {"do": "serve"}])
        self.assertEqual(node.do("get", "notes", "--yjs", "text"), "Hi")
        for key in ("in:snapshot", "in:log"):
            self.has_photo(node, key)

    def test_an_encrypted_office_of_0_4_0_and_its_device(self):
        self.is_office_with_device(RELEASED / "0.4.0")

    def test_an_encrypted_office_of_0_5_0_and_its_device(self):
        self.is_office_with_device(RELEASED / "0.5.0")

    def test_an_encrypted_office_of_0_6_0_and_its_device(self):
        self.is_office_with_device(RELEASED / "0.6.0")

    def is_office_with_device(self, version):
        self.unpack(version, "office")
        encrypted = ("--dir-key", self.place / "dir.key")
        office = Node(self, "office", *encrypted, "--listen-devices", "tls://127.0.0.1:0",
                      "--device-key", self.place / "devices.key", cluster="golden")
        self.reads_as_the_office(office, version)
        door = ("--peer", re.search(r"devices on (\S+)", office.ready).group(1))
        tab = Node(self, "tab", *encrypted, *door, listen=None)
        self.assertEqual(tab.value("milk", "--area", "prices"), 1.2)
        eventually("what only the device had has come", lambda: office.value("visits", "--area", "site:1") == 2)
        self.has_photo(office, "on:device")
        stolen = Node(self, "stolen", "--invitation", self.place / "stolen.invite", *door, listen=None)
        eventually("the revoked device is refused", lambda: "revoked" in stolen.do("status"))

    def test_the_archive_of_an_office_of_0_4_0(self):
        self.restores_the_office(RELEASED / "0.4.0")

    def test_the_archive_of_an_office_of_0_5_0(self):
        self.restores_the_office(RELEASED / "0.5.0")

    def test_the_archive_of_an_office_of_0_6_0(self):
        self.restores_the_office(RELEASED / "0.6.0")

    def restores_the_office(self, version):
        self.unpack(version, "office")
        told = run("restore", self.place / "archive", "--key", self.place / "archive.key", "--dir", self.place / "new")
        self.assertEqual(told.returncode, DONE, told.err)
        self.reads_as_the_office(Node(self, "new"), version)


class LastCommit:
    """The cases for what the last commit of a release wrote into `folder`. What the files hold is given as exports."""

    folder: pathlib.Path

    def setUp(self):
        super().setUp()
        self.expected = self.recorded("expected")

    def recorded(self, name):
        return json.loads((self.folder / f"{name}.json").read_text("utf-8"))

    def unpack(self, name):
        with tarfile.open(self.folder / f"{name}.tar.gz") as packed:
            packed.extractall(self.place)

    def restored(self, name, *options):
        told = run("restore", self.place / "archive", "--dir", self.place / name, "--name", name, *options)
        self.assertEqual(told.returncode, DONE, told.err)
        return Node(self, name)

    def exports(self, node, common):
        for area, lines in {"": common, **self.expected["areas"]}.items():
            self.assertEqual(node.weft("export", "--area", area).out, lines)

    def test_directories(self):
        for name in ("clean", "killed"):
            self.unpack(name)
            self.exports(Node(self, name, cluster="golden"), self.expected["export"])
        self.unpack("partial")
        partial = Node(self, "partial", cluster="golden")
        self.assertEqual(partial.weft("export", "--area", "site:1").out, self.expected["partial"])

    def test_the_archive(self):
        self.unpack("archive")
        self.exports(self.restored("latest"), self.expected["export"])
        moment = self.expected["archive"]
        self.exports(self.restored("earlier", "--at", moment["at"]), moment["export"])

    def test_a_hub_and_a_killed_device_with_unsent_work(self):
        def file_at(node, field):
            node.do("attachment get", "visit", field, "--area", "tab", "--output", self.place / "copy")
            return (self.place / "copy").read_bytes()

        self.unpack("devices")
        encrypted = ("--dir-key", self.place / "dir.key")
        hub = Node(self, "hub", *encrypted, "--listen-devices", "tls://127.0.0.1:0",
                   "--device-key", self.place / "devices.key")
        for node in (hub, self.restored("new")):
            content = [node.weft("export", "--area", area).out for area in ("", "prices", "tab")]
            self.assertEqual([*content, node.weft("get", "notes", "--yjs", "text").out],
                             json.loads((self.place / "expected.json").read_text()))
            self.assertEqual(file_at(node, "photo"), bytes(range(256)) * 40)
        self.assertEqual([one["name"] for one in json.loads(hub.do("devices", "--json"))["devices"]], ["tab"])
        Node(self, "tab", *encrypted, "--peer", re.search(r"devices on (\S+)", hub.ready).group(1), listen=None)
        eventually("the unsent change has come", lambda: hub.value("visits", "--area", "tab") == 11)
        self.assertEqual(file_at(hub, "late"), b"taken offline\n" * 100)


class LastCommitOf040(LastCommit, Case):
    folder = RELEASED / "b74fd09"


class LastCommitOf060(LastCommit, Case):
    folder = RELEASED / "d268644"

    def test_blocks_checkpoints_and_packed_indexes_of_a_killed_node(self):
        """packed.json has, for each area, the SHA-256 of its export and of the answer to a query by the index."""
        self.unpack("packed")
        node = Node(self, "packed", "--cache-bytes", "65536")
        query = 'select id from "order:" where shop = 7 order by id'
        for area, checksum in self.recorded("packed").items():
            exported = node.weft("export", "--area", area).stdout
            found = node.weft("sql", query, "--json", "--area", area).stdout
            self.assertEqual(hashlib.sha256(exported + found).hexdigest(), checksum, area)

    def test_a_decided_conflict_a_tree_with_a_broken_cycle_and_a_formatted_text(self):
        expected = self.recorded("edited")
        self.unpack("edited")
        node = Node(self, "edited")
        self.assertEqual(node.weft("get", "place:1", "--field", "name").out, expected["name"])
        nodes = node.http("GET", "/v1/tree?prefix=part:")[1]["nodes"]
        self.assertEqual(sorted([one["key"], one.get("parent"), one.get("index")] for one in nodes), expected["tree"])
        self.assertEqual(node.http("GET", "/v1/objects/notes?parts=true")[1]["parts"], expected["parts"])


if __name__ == "__main__":
    main()
