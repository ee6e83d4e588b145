#!/usr/bin/env python3
"""Devices as real processes, over TLS: invitations, grants, revocations, and what a wrong server gets.

usage: tests/node/devices_test.py PATH_TO_WEFT [unittest arguments]"""
import json
import os
import pathlib
import re
import resource
import shutil
import signal
import socket
import ssl
import subprocess
import urllib.parse
import urllib.request

from program import DATA, PATIENCE_S, USAGE, WEFT, Case, Node, clean_environment, eventually, main, run
from proxy import proxy_to, web_certificate


class DeviceCase(Case):
    def setUp(self):
        super().setUp()
        self.key = self.new_secret("devices.key")
        self.hub = self.member("hub")

    def new_secret(self, name):
        self.assertEqual(run("secret", "new", self.place / name).returncode, 0)
        return self.place / name

    def member(self, name, *options, door="tls://127.0.0.1:0", key=None):
        node = Node(self, name, "--listen-devices", door, "--device-key", key or self.key, *options)
        node.door = re.search(r"devices on (\S+)", node.ready).group(1)
        return node

    def invite(self, name, *options):
        file = self.place / f"{name}.invite"
        self.hub.do("device add", name, "--file", file, *options)
        return file

    def device(self, name, *grants, options=()):
        return Node(self, name, "--invitation", self.invite(name, *grants), *options, listen=None)

    def reads(self, node, area, key, value):
        def has_it():
            got = node.weft("get", key, "--area", area, "--json")
            return got.returncode == 0 and json.loads(got.out)["value"] == value
        eventually(f"{key} is {value} in {area}", has_it)

    def listed(self, name):
        return json.loads(self.hub.do("devices", name, "--json"))


class Listener(DeviceCase):
    def dial(self):
        made = socket.create_connection(("127.0.0.1", urllib.parse.urlparse(self.hub.door).port), PATIENCE_S)
        self.addCleanup(made.close)
        return made

    def test_a_dial_that_was_given_up_gets_no_handshake(self):
        out = ssl.MemoryBIO()
        with self.assertRaises(ssl.SSLWantReadError):
            ssl.create_default_context().wrap_bio(ssl.MemoryBIO(), out, server_hostname="hub").do_handshake()
        self.hub.process.send_signal(signal.SIGSTOP)
        try:
            os.waitpid(self.hub.process.pid, os.WUNTRACED)
            given_up = self.dial()
            given_up.sendall(out.read())
            given_up.shutdown(socket.SHUT_WR)
        finally:
            self.hub.process.send_signal(signal.SIGCONT)
        self.assertRaises(ConnectionResetError, given_up.recv, 1)

    def test_a_device_links_behind_more_than_a_thousand_dials(self):
        resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
        self.hub.do("set", "k", "1", "--area", "a")
        for _ in range(1_100):
            self.dial().sendall(b"\x16\x03\x01")
        self.reads(self.device("tab", "--read", "a"), "a", "k", 1)
        self.assertNotIn("connections already", self.hub.events())


class Life(DeviceCase):
    def test_quotas_for_state_and_attachments(self):
        def quotas(verb, name, *options):
            self.hub.do(f"device {verb}", name, *options)
            return [self.listed(name)[field] // 10**6 for field in ("max_area_bytes", "max_attachment_bytes")]
        self.assertEqual(quotas("add", "a"), [256, 4000])
        self.assertEqual(quotas("set", "a", "--max-area-bytes", "1000000000"), [1000, 4000])
        self.assertIn("--max-attachment-bytes", self.hub.weft("device set", "a", "--max-area-bytes", 10**9).err)
        self.assertEqual(quotas("set", "a", "--max-attachment-bytes", "0"), [1000, 0])
        self.assertEqual(quotas("add", "b", "--max-area-bytes", "256000000"), [256, 0])
        self.assertEqual(quotas("set", "b", "--max-attachment-bytes", "9MB"), [256, 9])
        self.assertEqual(quotas("add", "c"), [256, 4000])
        self.assertEqual(quotas("set", "c", "--max-area-bytes", "1MB"), [1, 0])

    def test_advice_quotes_names_and_health_warns_of_a_quota(self):
        self.hub.do("set", "k", "x" * 9_000, "--area", "a")
        tab = self.device("R&D", "--write", "a", "--read", "p;q", "--max-area-bytes", "10kB")
        self.assertIn("weft device set 'R&D' --add-write 'p;q'", tab.weft("set", "k", "1", "--area", "p;q").err)
        for node in (tab, self.hub):
            eventually("it warns", lambda: "device set 'R&D' --max-area-bytes" in node.weft("health").out)

    def test_the_remedy_for_a_moved_record_brings_all_of_it_back(self):
        for key in ("job:1", "job:2"):
            self.hub.ops({"op": "put", "key": key, "type": "remove_wins_map", "value": {"title": "Pump"}},
                         query="?area=a")
        tab = self.device("tab", "--write", "a")
        self.reads(tab, "a", "job:2", {"title": "Pump"})
        tab.do("link pause", "hub")
        eventually("it has no link", lambda: not self.listed("tab")["linked"])
        tab.do("put", "job:1", "report", "done", "--area", "a")
        self.hub.do("area move", "--key", "job:1", "--key", "job:2", "--area", "a", "--to", "b")
        self.hub.do("device set", "tab", "--remove", "a")
        eventually("nothing is kept", lambda: json.loads(
            self.hub.do("status", "--area", "a", "--json"))["expired_objects"] == 0)
        self.hub.do("device set", "tab", "--add-write", "a")
        tab.do("link resume", "hub")
        eventually("it is reported", lambda: "weft revert job:1" in self.hub.events())
        moment = re.search(r"--deleted --to '(.*?)'", self.hub.events())[1]
        self.hub.do("revert", "job:1", "--area", "a", "--deleted", "--to", moment, "--yes")
        self.assertEqual(self.hub.value("job:1", "--area", "a"), {"title": "Pump", "report": "done"})

    def test_collect_frees_the_bytes_of_a_dropped_change(self):
        self.hub.do("set", "k", "1", "--area", "a")
        tab = self.device("tab", "--write", "a")
        self.reads(tab, "a", "k", 1)
        tab.do("link pause", "hub")
        eventually("it has no link", lambda: not self.listed("tab")["linked"])
        tab.do("attach", "photo", self.key, "--area", "a")
        self.hub.do("device set", "tab", "--read", "a")
        tab.do("link resume", "hub")
        eventually("it waits", lambda: self.listed("tab")["waits"])
        tab.weft("reset", "--area", "a", "--yes")
        self.refused(tab.weft("attachments collect", "--unused", "0"), DATA, "void changes")
        tab.do("void", "--area", "a", "--drop", "all")
        self.assertIn("not for long enough", tab.do("attachments collect"))
        self.assertIn("would free 1", tab.do("attachments collect", "--unused", "0", "--dry-run"))
        self.assertIn("freed 1", tab.do("attachments collect", "--unused", "0"))
        self.assertEqual(list((tab.dir / "attachments").iterdir()), [])

    def test_a_rejoin_keeps_files_and_revocations_and_no_other_decision(self):
        branch = self.member("branch", "--join", self.hub.url)
        self.hub.do("token create", "laptop", "--role", "read")
        self.invite("stolen")
        eventually("it joins", lambda: "stolen" in branch.weft("devices").out and "branch" in self.hub.do("members"))
        self.hub.stop()
        branch.do("attach", "report", "photo", self.key, "--area", "site")
        branch.do("device revoke", "stolen")
        branch.do("token revoke", "laptop")
        branch.do("device add", "friend")
        branch.stop()
        self.hub = self.member("hub")
        self.hub.do("member remove", "branch")
        self.member("branch", "--join", self.hub.url, "--rejoin")
        eventually("the file has come", lambda: self.hub.weft(
            "attachment get", "report", "photo", "--area", "site", "-o", self.place / "copy").returncode == 0)
        eventually("both are revoked", lambda: "laptop" not in self.hub.do("token list"))
        self.assertNotRegex(self.hub.do("devices"), "stolen|friend")


class Readers(DeviceCase):
    def test_a_device_follows_its_area_and_nothing_else(self):
        self.hub.do("set", "milk", "1.2", "--area", "prices")
        self.hub.do("set", "offer", "1", "--area", "prices")
        self.hub.do("set", "boss", "9", "--area", "wages")
        tab = self.device("tab7", "--read", "prices")
        self.reads(tab, "prices", "milk", 1.2)  # by the state
        self.hub.do("set", "milk", "1.3", "--area", "prices")
        self.reads(tab, "prices", "milk", 1.3)  # by the log
        for words in (("get", "boss", "--area", "wages"), ("get", "boss"), ("keys",), ("hold", "wages"),
                      ("set", "milk", "0", "--area", "prices"), ("delete", "milk", "--area", "prices"),
                      ("set", "x", "1"), ("index add", "p:", "f", "--area", "prices"), ("devices",)):
            with self.subTest(words):
                self.refused(tab.weft(*words), DATA, "forbidden")
        self.assertRegex(tab.do("status"), r"(?m)^device +read prices$")
        eventually("its Ack", lambda: re.search(r"tab7 +read prices +- +linked +1 +0", self.hub.do("devices")))
        self.assertEqual(self.hub.status()["peers"], [])
        for node in (self.hub, tab):
            self.assertEqual(node.weft("health").returncode, 0)

        tab.kill()
        tab.words = [word for word in tab.words if "invit" not in str(word)]  # the directory remembers it
        tab.start()
        self.hub.do("expire", "offer", "100ms", "--area", "prices")

        def status_in_prices(node):
            return json.loads(node.do("status", "--area", "prices", "--json"))
        eventually("the hub has removed the expired object, and the device knows",
                   lambda: all((one["objects"], one["expired_objects"]) == (1, 0)
                               for one in map(status_in_prices, (self.hub, tab))))
        self.assertEqual(list(status_in_prices(tab)["version_vector"]), [status_in_prices(self.hub)["replica_id"]])

    def test_grants_change_and_a_revocation_closes_the_link(self):
        for area in ("prices", "manuals", "site:north:1"):
            self.hub.do("set", "k", "1", "--area", area)
        tab = self.device("tab7", "--read", "prices", "--write", "tab:7")
        self.reads(tab, "prices", "k", 1)
        self.assertEqual(self.hub.do("device set", "tab7", "--read", "manuals"),
                         "tab7: read manuals (before: read prices; write tab:7)")
        self.reads(tab, "manuals", "k", 1)
        self.assertIn("no more changes come", tab.do("areas"))
        self.hub.do("device set", "tab7", "--add-read", "site:north:*")
        eventually("it may take the area", lambda: tab.weft("hold", "site:north:1").returncode == 0)
        self.reads(tab, "site:north:1", "k", 1)
        self.refused(self.hub.weft("device set", "tab7", "--remove", "prices"), DATA, "no grant 'prices'")

        self.hub.do("device revoke", "tab7")
        eventually("the device says why it has no link", lambda: "was revoked" in tab.do("status"))
        self.assertEqual(self.hub.status()["devices"]["linked"], 0)
        self.assertEqual(tab.value("k", "--area", "manuals"), 1)

    def test_a_server_with_another_key_gets_no_token(self):
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                        "-subj", "/CN=weft", "-keyout", "other.key", "-out", "other.pem"], cwd=self.place, check=True,
                       capture_output=True)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.place / "other.pem", self.place / "other.key")
        with socket.create_server(("127.0.0.1", 0)) as listener:
            listener.settimeout(PATIENCE_S)
            tab = self.device("tab7", "--read", "prices", "--address", f"tls://127.0.0.1:{listener.getsockname()[1]}")
            accepted, _ = listener.accept()
            accepted.settimeout(PATIENCE_S)
            try:
                with context.wrap_socket(accepted, server_side=True) as secured:
                    got = secured.recv(4096)
            except (ssl.SSLError, ConnectionError):  # the device has left already
                got = b""
            self.assertEqual(got, b"")
            eventually("the device says why", lambda: "another key than the invitation" in tab.events())

    def test_one_invitation_fits_every_member_with_the_key(self):
        self.hub.do("set", "k", "1", "--area", "prices")
        file = self.invite("tab7", "--read", "prices")
        for scheme in ("wss", "tls+ws"):
            with self.subTest(scheme):
                second = self.member(f"second-{scheme}", "--join", self.hub.url, door=f"{scheme}://127.0.0.1:0")
                self.reads(second, "prices", "k", 1)
                tab = Node(self, "tab7", "--invitation", file, "--peer", second.door, listen=None)
                self.hub.do("set", "by", scheme, "--area", "prices")
                self.reads(tab, "prices", "by", scheme)
                tab.kill()
                second.kill()
        self.assertIsNone(self.listed("tab7")["heard_ms"])

    def test_a_member_is_no_device_and_a_device_no_member(self):
        secret = self.new_secret("cluster.secret")
        guarded = Node(self, "guarded", "--secret", secret, listen="tls://127.0.0.1:0")
        tab = self.device("tab7", "--read", "prices", "--address", guarded.url)
        eventually("the device is refused", lambda: "another key" in tab.events())
        stray = Node(self, "stray", "--secret", self.key, "--peer", self.hub.door, listen=None)
        eventually("the member gets no link",
                   lambda: "peer.unreachable" in stray.events() or "no Hello" in stray.do("status"))
        self.assertEqual((guarded.status()["peers"], self.hub.status()["peers"]), ([], []))

    def test_a_login_server_makes_invitations_over_http(self):
        self.hub.kill()
        self.hub.start("--http", "127.0.0.1:0")
        wanted = {"name": "user:7", "read": ["a"], "for_ms": 10**8}
        status, made = self.hub.http("POST", "/v1/devices", json.dumps(wanted))
        self.assertEqual((status, made["read"]), (200, ["a"]))
        self.assertGreater(made["until_ms"], made["made_ms"])
        self.hub.do("set", "k", "1", "--area", "a")
        config = self.place / "device.toml"
        config.write_text(f'invitation = "{made["invitation"]}"\n')
        self.reads(Node(self, "user:7", "--config", config, listen=None), "a", "k", 1)
        target = "/v1/devices/" + urllib.parse.quote("user:7", safe="")
        self.assertNotIn("invitation", self.hub.http("GET", target)[1])
        for role, prefix, status in (("write", "", 403), ("operate", "user:", 403), ("operate", "", 200)):
            token = self.hub.do("token create", role + prefix, "--role", role, "--prefix", prefix)
            self.assertEqual(self.hub.http("DELETE", target, headers={"Authorization": f"Bearer {token}"})[0], status)

    def test_what_is_wrong_is_said(self):
        def serve(*words):
            return run("serve", "--dir", self.place / "x", *words)
        file = self.invite("tab7", "--read", "prices")
        self.assertEqual(file.stat().st_mode & 0o077, 0)
        self.refused(serve("--listen-devices", "tls://127.0.0.1:0"), USAGE, "--device-key")
        self.refused(serve("--listen-devices", "tcp://127.0.0.1:0", "--device-key", self.key), USAGE, "need TLS")
        self.refused(serve("--listen-devices", "tls://127.0.0.1:0", "--device-key", self.key, "--secret", self.key),
                     USAGE, "is the cluster's secret")
        self.refused(serve("--invitation", self.key), USAGE, "devices.key", "weft device add")
        self.refused(serve("--invitation", file, "--listen", "tcp://127.0.0.1:0"), USAGE, "only a member")
        self.refused(serve("--invitation", file, "--name", "other"), USAGE, "leave the name out")
        self.refused(self.hub.weft("device add", "tab7"), DATA, "already")
        self.refused(self.hub.weft("device add", "tab8", "--file", file), DATA, "exists")
        self.refused(self.hub.weft("device add", "tab8", "--read", "a*b"), DATA, "the grant 'a*b'")
        self.refused(self.hub.weft("device add", "tab8", "--address", "exec:program"), DATA, "no transport")
        self.refused(self.hub.weft("device revoke", "tab8"), DATA, "no device 'tab8'")
        self.refused(Node(self, "plain").weft("device add", "tab8"), DATA, "--listen-devices")


class Writers(DeviceCase):
    def test_what_a_device_writes_offline_reaches_both_members(self):
        second = self.member("second", "--join", self.hub.url)
        self.hub.do("set", "k", "1", "--area", "tab:7")
        self.reads(second, "tab:7", "k", 1)
        tab = self.device("tab7", "--write", "tab:7", "--address", self.hub.door, "--address", second.door)
        self.reads(tab, "tab:7", "k", 1)
        tab.do("incr", "n", "--area", "tab:7", "--ack", "replicated=2")
        for member in (self.hub, second):
            member.process.send_signal(signal.SIGSTOP)
        operations = [{"op": "set", "key": kind, "type": kind, "value": value} for kind, value in (
            ("register", "v"), ("mv_register", 1), ("flag", True), ("text", "abc"), ("list", [1, 2]))]
        operations += [{"op": "add", "key": kind, "type": kind, "members": [1]}
                       for kind in ("set", "remove_wins_set", "grow_set")]
        operations += [{"op": "incr", "key": "n", "by": 1}, {"op": "incr", "key": "k", "by": 1},
                       {"op": "incr", "key": "g", "type": "grow_counter", "by": 1},
                       {"op": "put", "key": "map", "field": "f", "value": 1, "expire_ms": 10**8},
                       {"op": "put", "key": "doc", "type": "remove_wins_map", "value": {"f": 1}}]
        self.assertEqual(tab.http("POST", "/v1/ops?area=tab:7&ack=disk", json.dumps(operations))[0], 200)
        tab.kill()
        self.hub.kill()
        tab.start()
        tab.do("incr", "n", "--area", "tab:7")
        second.process.send_signal(signal.SIGCONT)
        self.reads(second, "tab:7", "n", 3)
        self.hub.start("--join", second.url)

        def digest(node):
            return json.loads(node.do("status", "--area", "tab:7", "--json"))["digest"]
        eventually("all three are equal", lambda: digest(self.hub) == digest(second) == digest(tab))
        self.assertEqual(self.hub.value("doc", "--area", "tab:7"), {"f": 1})

    def test_changes_wait_and_both_sides_say_why(self):
        self.hub.do("set", "k", "1", "--area", "tab:7")
        tab = self.device("tab7", "--write", "tab:7", "--max-area-bytes", "10kB")
        self.reads(tab, "tab:7", "k", 1)
        tab.do("link pause", "hub")
        eventually("it has no link", lambda: not self.listed("tab7")["linked"])
        tab.do("incr", "n", "--area", "tab:7")
        self.hub.do("set", "large", "x" * 14_000, "--area", "tab:7")
        tab.do("link resume", "hub")
        eventually("the device says why", lambda: re.search("WAITS.*--max-area-bytes", tab.do("status")))
        self.assertIn("--max-area-bytes", self.hub.do("devices"))
        self.hub.do("device set", "tab7", "--max-area-bytes", "1MB")
        self.reads(self.hub, "tab:7", "n", 1)

    def test_a_copied_device_starts_and_finds_nothing_wrong_with_its_member(self):
        rules = self.place / "rules.toml"
        rules.write_text('[[rule]]\nkey = "r"\nresolve = "max"\n')
        self.hub.kill()
        self.hub.start("--config", rules)
        self.hub.do("set", "k", "1", "--area", "tab:7")
        tab = self.device("tab7", "--write", "tab:7", options=("--config", rules))
        self.reads(tab, "tab:7", "k", 1)
        self.assertNotRegex(tab.do("status") + tab.events(), "(?i)warning|older")
        tab.stop()
        shutil.copytree(tab.dir, self.place / "copy")
        tab.dir = self.place / "copy"
        tab.words = [tab.words[0], "serve", "--dir", tab.dir]
        tab.start()
        tab.do("incr", "k", "--area", "tab:7")
        self.reads(self.hub, "tab:7", "k", 2)

    def test_a_revert_of_deletions_brings_back_a_moved_document(self):
        self.invite("tab7", "--write", "a")  # so the emptied document stays
        self.hub.ops({"op": "put", "key": "job", "type": "remove_wins_map", "value": {"t": "Pump"}}, query="?area=a")
        later = self.hub.ops({"op": "set", "key": "k", "value": 1}, query="?area=a")[1]["change"]
        self.hub.do("area move", "--key", "job", "--area", "a", "--to", "b")
        self.hub.do("revert", "--all", "--deleted", "--before", later, "--yes", "--area", "a")
        self.assertEqual(self.hub.value("job", "--area", "a"), {"t": "Pump"})

    def test_a_revert_skips_what_only_grows(self):
        self.hub.do("set", "k", "kept", "--area", "tab:7")
        self.hub.do("incr", "g", "--type", "grow_counter", "--area", "tab:7")
        tab = self.device("tab7", "--write", "tab:7")
        self.reads(tab, "tab:7", "g", 1)
        deleted = tab.ops({"op": "delete", "key": "k"}, query="?area=tab:7")[1]["change"]
        tab.do("incr", "g", "--area", "tab:7", "--ack", "replicated=2")
        revert = ("revert", "--all", "--before", deleted, "--yes", "--area", "tab:7")
        self.refused(self.hub.weft(*revert), DATA, "--skip")
        self.assertIn("1 object cannot go back, and was left out:\n  grow_counter 'g'", self.hub.do(*revert, "--skip"))
        self.reads(tab, "tab:7", "k", "kept")


class IdleAreas(DeviceCase):
    def fill(self, node, area, count):
        values = [os.urandom(400_000).hex() for _ in range(count)]
        for number, text in enumerate(values):
            self.assertEqual(node.ops({"op": "set", "key": f"k{number}", "value": text}, query=f"?area={area}")[0], 200)

    def test_damage_at_the_member_takes_uploaded_back(self):
        tab = self.device("tab", "--write", "a")
        self.fill(self.hub, "before", 1)
        mark = os.urandom(20).hex()
        tab.do("set", "k", mark, "--area", "a")
        for _ in range(3):  # so that the area's summary lies apart from the mark
            tab.do("set", "more", os.urandom(20_000).hex(), "--area", "a")
        tab.do("pending", "--wait")
        self.fill(self.hub, "behind", 14)
        tab.stop()
        self.hub.stop()
        (file,) = [one for one in self.hub.dir.glob("areas-*") if mark.encode() in one.read_bytes()]
        file.write_bytes(file.read_bytes().replace(mark.encode(), mark[::-1].encode()))
        self.hub = self.member("hub", door=self.hub.door)
        tab.start()
        eventually("the device keeps its work", lambda: not json.loads(tab.do("pending", "--json"))["uploaded"])


class Restores(DeviceCase):
    def metrics(self):
        with urllib.request.urlopen(self.hub.http_url + "/metrics", timeout=PATIENCE_S) as answer:
            return answer.read().decode()

    def replace_hub(self):
        self.hub.kill()
        shutil.rmtree(self.hub.dir)
        restored = run("restore", self.place / "backups", "--dir", self.hub.dir, "--replace", "hub")
        self.assertIn("weft devices resume", restored.out, restored)
        self.hub = self.member("hub", "--http", "127.0.0.1:0", door=self.hub.door)

    def test_after_a_reset_the_changes_of_a_device_are_there_once(self):
        self.hub.do("incr", "n", "100", "--area", "a")
        tab = self.device("tab7", "--write", "a")
        self.hub.do("backup", self.place / "backups")
        self.hub.do("incr", "n", "1000", "--area", "a")
        self.reads(tab, "a", "n", 1100)
        tab.do("incr", "n", "--area", "a", "--ack", "replicated=2")
        self.replace_hub()
        self.hub.do("devices resume")
        eventually("the device says it", lambda: re.search("WAITS.*member lacks.*weft reset", tab.do("status")))
        self.assertRegex(tab.weft("health").out, "device.*area 'a' waits")
        self.refused(tab.weft("reset", "--area", "a", "--yes"), DATA, "--accept-loss")
        self.refused(self.hub.weft("reset", "--area", "a", "--yes"), USAGE, "--from")
        done = tab.do("reset", "--area", "a", "--yes", "--accept-loss", "--write-again")
        self.assertIn("1 void change written again", done)
        for node in (self.hub, tab):
            self.reads(node, "a", "n", 101)
        eventually("nothing waits", lambda: tab.status()["device"]["waits"] == [])

    def test_ten_devices_with_photos_heal_by_commands_at_the_office(self):
        areas = [f"tab:{i}" for i in range(10)]
        for area in [*areas, "all"]:
            self.hub.do("incr", "n", "100", "--area", area)
        tabs = [self.device(f"tab{i}", "--write", area, "--write", "all") for i, area in enumerate(areas)]
        self.hub.do("backup", self.place / "backups")
        self.hub.do("incr", "n", "1000", "--area", "all")
        for tab, area in zip(tabs, areas):
            self.reads(tab, area, "n", 100)
            self.reads(tab, "all", "n", self.hub.value("n", "--area", "all"))
            (self.place / area).write_bytes(os.urandom(100_000))
            tab.do("attach", "report", "photo", self.place / area, "--area", area, "--kept", 1)
            for written in (area, "all"):
                tab.do("incr", "n", "--area", written, "--ack", "replicated=2")
        tabs[0].stop()
        self.replace_hub()
        self.hub.do("devices resume")
        for area in areas[1:]:
            self.reads(self.hub, area, "n", 101)
        eventually("they ask", lambda: self.hub.do("devices").count("resume --accept-loss") == 9)
        self.assertIn("9 waiting, 1 not heard", self.hub.do("devices"))
        self.hub.do("devices resume", "--accept-loss")
        tabs[0].start()
        eventually("all have healed", lambda: "10 healed" in self.hub.do("devices"))
        self.assertEqual(self.hub.value("n", "--area", "all"), 110)

        def digests(node, area):
            return [json.loads(node.do("status", "--area", one, "--json"))["digest"] for one in (area, "all")]
        for tab, area in zip(tabs, areas):
            self.hub.do("attachment get", "report", "photo", "--area", area, "--output", self.place / f"{area}.copy")
            self.assertEqual((self.place / f"{area}.copy").read_bytes(), (self.place / area).read_bytes())
            eventually("they are equal", lambda: digests(tab, area) == digests(self.hub, area))

    def test_no_device_is_served_before_an_operator_agrees(self):
        self.hub.do("set", "k", "1", "--area", "a")
        tab, stolen = self.device("tab7", "--read", "a"), self.device("stolen", "--read", "a")
        self.reads(stolen, "a", "k", 1)
        self.hub.do("backup", self.place / "backups")
        self.hub.do("device revoke", "stolen")
        self.replace_hub()
        self.hub.do("set", "k", "2", "--area", "a")
        for node in (tab, stolen):
            eventually("it is told why", lambda node=node: "weft devices resume" in node.do("status"))
        self.assertIn("PAUSED", self.hub.do("devices"))
        self.assertIn("weft devices resume", self.hub.weft("health").out)
        self.assertIn("weft_devices_paused 1", self.metrics())
        self.hub.do("device revoke", "stolen")
        self.hub.do("devices resume")
        self.reads(tab, "a", "k", 2)
        eventually("the other is refused", lambda: "was revoked" in stolen.do("status"))
        self.assertEqual(stolen.value("k", "--area", "a"), 1)
        self.assertIn("weft_devices_linked 1", self.metrics())
        self.refused(self.hub.weft("devices resume"), DATA, "not paused")


class Lines(DeviceCase):
    def writes_through(self, member, invitation, *options, under=()):
        tab = Node(self, "tab7", "--invitation", invitation, "--line", "metered", *options, listen=None, under=under)
        tab.do("incr", "n", "--area", "a", "--ack", "replicated=2")
        member.do("incr", "n", "--area", "a")
        self.reads(tab, "a", "n", 2)

    def test_a_metered_device_behind_a_web_proxy_that_ends_tls(self):
        tls, certificate = web_certificate(self.place)
        self.hub = self.member("behind", door="tls+ws://127.0.0.1:0")
        port = proxy_to(self, self.hub.door, lambda one: tls.wrap_socket(one, server_side=True))
        invitation = self.invite("tab7", "--write", "a", "--address", f"tls+wss://localhost:{port}/weft")
        self.writes_through(self.hub, invitation, under=("env", f"SSL_CERT_FILE={certificate}"))

    def test_a_metered_device_dials_through_an_http_proxy(self):
        def connect(near):
            near.recv(4096)
            near.sendall(b"HTTP/1.1 200 OK\r\n\r\n")
            return near
        invitation = self.invite("tab7", "--write", "a", "--address", "tls://hub.invalid:7412")
        port = proxy_to(self, self.hub.door, connect)
        self.writes_through(self.hub, invitation, "--proxy", f"http://127.0.0.1:{port}")


class Pending(DeviceCase):
    def test_the_command(self):
        tab = self.device("tab", "--write", "jobs")
        tab.do("set", "old", 1, "--area", "jobs")
        self.assertRegex(tab.do("pending", "--wait", "--timeout", PATIENCE_S), "uploaded +yes\n.*\nlast contact")
        self.hub.kill()
        tab.do("set", "job:2", 1, "--area", "jobs")
        tab.do("attach", "job:1", "photo", __file__, "--area", "jobs")
        late = tab.weft("pending", "--wait", "--timeout", "0.1", "--json", "--keys")
        left = json.loads(late.out)
        self.assertEqual((late.returncode, left["state"], left["uploaded"], left["changes"], left["attachment_bytes"]),
                         (DATA, "offline", False, 2, os.path.getsize(__file__)))
        self.assertEqual(left["keys"], [{"area": "jobs", "key": "job:1"}, {"area": "jobs", "key": "job:2"}])
        self.assertRegex(tab.do("pending", "--keys"), r"(?s)NO: 2 changes, 1 attachment of .*\njobs +job:2$")
        self.assertRegex(tab.do("status"), "pending +2 changes")

    def test_an_own_file_that_has_lost_its_bytes_is_not_uploaded(self):
        tab = self.device("tab", "--write", "jobs")
        tab.do("set", "old", 1, "--area", "jobs", "--ack", "replicated=2", "--timeout", PATIENCE_S)
        tab.do("link pause", "hub")
        tab.do("attach", "job:1", "photo", __file__, "--area", "jobs")
        tab.stop()
        for part in (tab.dir / "attachments").rglob("*"):
            if part.is_file():
                part.unlink()
        tab.start()
        eventually("the change is uploaded", lambda: json.loads(tab.do("pending", "--json"))["changes"] == 0)
        self.assertRegex(tab.do("pending"), "NO: .*1 attachment")

    def test_work_under_an_earlier_name_counts(self):
        node = Node(self, "old")
        node.do("set", "k", 1)
        node.stop()
        node.words[node.words.index("--name") + 1] = "new"
        node.start()
        self.assertEqual(json.loads(node.do("pending", "--json"))["changes"], 1)

    def test_a_file_that_the_archive_cannot_give_back_is_reported(self):
        node = Node(self, "a", "--archive", self.place / "store", "--archive-interval", 1, "--http", "127.0.0.1:0")
        node.do("attach", "job", "photo", __file__)
        node.do("backup", self.place / "store")
        node.stop()
        shutil.rmtree(node.dir / "attachments")
        part, = self.place.glob("store/**/attachments/parts/*")
        part.write_bytes(bytes(part.stat().st_size))
        node.start()
        eventually("the event", lambda: "attachment.not_returned" in node.events())
        eventually("it is stuck", lambda: node.status()["attachments"]["stuck"] == 1)
        eventually("a warning", lambda: re.search("WARNING +attachments: .*The archive cannot", node.do("status")))
        with urllib.request.urlopen(node.http_url + "/metrics") as metrics:
            self.assertIn(b"weft_attachments_stuck 1", metrics.read())


class Manual(DeviceCase):
    def test_the_steps_after_a_restore(self):
        def commands_under(heading, page):
            text = (pathlib.Path(__file__).resolve().parents[2] / "docs" / page).read_text()
            section = re.split(r"\n##+ ", text.partition(f"# {heading}\n")[2])[0]
            return re.findall(r"```sh\n(.*?)```", section, re.S)

        let_in, accept = commands_under("After a restore", "devices.md")
        reset, settle = commands_under("Reset a device by hand", "situations.md")

        def follow(commands):
            subprocess.run(["sh", "-ec", commands], cwd=self.place, check=True, stdin=subprocess.DEVNULL,
                           stdout=subprocess.DEVNULL, env=clean_environment(PATH=f"{WEFT.parent}:{os.defpath}"))

        def waits(field):
            return [one[field] for one in tab.status()["device"]["waits"]]

        area = ("--area", "tab:7")
        self.invite("tab9", "--read", "prices")
        tab = self.device("d", "--write", "tab:7")
        self.hub.do("backup", self.place / "backups")
        self.hub.do("set", "hint", "the valve", *area)
        self.reads(tab, "tab:7", "hint", "the valve")
        tab.do("incr", "hours", 5, *area, "--ack", "replicated=2")
        tab.do("attach", "report", "photo", __file__, *area, "--kept", 1)
        self.hub.kill()
        shutil.rmtree(self.hub.dir)
        self.hub.do("restore", self.place / "backups", "--replace", "hub")
        self.hub = self.member("hub", door=self.hub.door)
        eventually("the pause", lambda: waits("refusal") == ["paused"])
        follow(let_in)
        eventually("the wait", lambda: waits("area") == ["tab:7"])
        follow(reset)
        follow(settle)
        follow(accept)
        self.reads(self.hub, "tab:7", "hours", 5)
        self.hub.do("attachment get", "report", "photo", *area, "--output", self.place / "copy")
        self.assertEqual((self.place / "copy").read_bytes(), pathlib.Path(__file__).read_bytes())
        self.assertIn("the valve", (self.place / "tab7.jsonl").read_text())


if __name__ == "__main__":
    main()
