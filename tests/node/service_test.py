#!/usr/bin/env python3
"""A node as a service: what it tells systemd, its log, and a configuration that is read again.

usage: tests/node/service_test.py PATH_TO_WEFT [unittest arguments]"""
import json
import pathlib
import re
import signal
import socket
import subprocess

from program import DATA, PATIENCE_S, WEFT, Case, Node, clean_environment, eventually, main, needs, run

ROOT = pathlib.Path(__file__).resolve().parents[2]


class Notified(Case):
    """Listens where systemd does."""

    def setUp(self):
        super().setUp()
        self.socket = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self.addCleanup(self.socket.close)
        self.socket.settimeout(PATIENCE_S)
        self.socket.bind(str(self.place / "notify"))

    def told(self, wanted):
        while True:
            lines = self.socket.recv(10_000).decode().split("\n")
            if wanted in lines:
                return lines

    def serve(self, *options, **variables):
        environment = [f"{name}={text}" for name, text in variables.items()]
        return Node(self, "a", *options, under=["env", f"NOTIFY_SOCKET={self.place / 'notify'}", *environment])

    def test_it_says_when_it_is_ready_lives_and_stops(self):
        node = self.serve(WATCHDOG_USEC="300000")
        self.assertTrue(any(line.startswith("STATUS=ready: a") for line in self.told("READY=1")))
        self.told("WATCHDOG=1")
        self.told("WATCHDOG=1")
        node.process.terminate()
        self.told("STOPPING=1")
        self.assertEqual(node.reap(), 0)

    def test_a_start_that_takes_longer_is_told(self):
        self.serve()
        self.assertTrue(any(line.startswith("EXTEND_TIMEOUT_USEC=") for line in self.told("WATCHDOG=1")))
        self.told("READY=1")

    def test_a_stop_that_waits_for_clients_tells_that_it_takes_longer(self):
        node = self.serve("--http", "127.0.0.1:0", WATCHDOG_USEC="1500000")
        self.told("READY=1")
        client = socket.create_connection(node.http_url.removeprefix("http://").split(":"))
        self.addCleanup(client.close)
        client.sendall(b"GET /v1/watch HTTP/1.1\r\nHost: localhost\r\n\r\n")
        self.assertTrue(client.recv(1))
        asked = subprocess.Popen([WEFT, "stop", "--dir", node.dir, "--when-idle"], stdout=subprocess.DEVNULL)
        self.addCleanup(asked.wait)
        self.addCleanup(asked.kill)
        self.told("STOPPING=1")
        for _ in range(3):
            lines = self.told("WATCHDOG=1")
            more = next(line for line in lines if line.startswith("EXTEND_TIMEOUT_USEC="))
            self.assertGreaterEqual(int(more.split("=")[1]), 10_000_000)
        self.assertIsNone(node.process.poll())
        client.close()
        self.assertEqual(node.reap(), 0)

    def test_a_stop_that_waits_for_a_member_tells_it_too(self):
        hub = Node(self, "hub")
        node = self.serve("--peer", hub.url, "--stop-wait", "1")
        self.told("READY=1")
        node.do("set", "x", "1")
        eventually("the hub has it", lambda: hub.weft("get", "x").returncode == 0)
        hub.process.send_signal(signal.SIGSTOP)
        self.addCleanup(hub.process.send_signal, signal.SIGCONT)
        node.do("set", "x", "2")
        node.process.terminate()
        self.told("STOPPING=1")
        self.assertTrue(any(line.startswith("EXTEND_TIMEOUT_USEC=") for line in self.told("WATCHDOG=1")))
        self.assertEqual(node.reap(), 0)

    def test_a_reload_is_told_from_its_begin_to_its_end(self):
        config = self.place / "weft.toml"
        config.write_text('log_level = "info"\n')
        node = self.serve("--config", config)
        self.told("READY=1")
        node.process.send_signal(signal.SIGHUP)
        self.assertTrue(any(line.startswith("MONOTONIC_USEC=") for line in self.told("RELOADING=1")))
        self.told("READY=1")

    def test_the_unit_is_sound(self):
        needs("systemd-analyze")
        unit = (ROOT / "debian/weft.service").read_text()
        copy = self.place / "weft.service"
        copy.write_text(unit.replace("/usr/bin/weft", "/bin/true"))
        outcome = subprocess.run(["systemd-analyze", "verify", copy], capture_output=True, text=True)
        self.assertEqual((outcome.returncode, outcome.stderr), (0, ""))

    def test_the_unit_starts_again_until_a_file_is_there(self):
        unit = (ROOT / "debian/weft.service").read_text()
        given_up = re.findall(r"^RestartPreventExitStatus=(.*)$", unit, re.M)
        for option in ("--secret", "--tls-cert", "--key-file", "--s3-credentials"):
            with self.subTest(option):
                place = "s3://bucket" if option == "--s3-credentials" else self.place / "archive"
                outcome = run("serve", "--dir", self.place / "a", "--archive", place, option, self.place / "missing")
                self.assertNotEqual(outcome.returncode, 0)
                self.assertIn(str(self.place / "missing"), outcome.err)
                self.assertNotIn(str(outcome.returncode), " ".join(given_up).split())

    def test_the_unit_misses_the_data_that_was_there(self):
        """Runs the commands of the unit as systemd does, with other paths."""
        unit = (ROOT / "debian/weft.service").read_text()
        (self.place / "weft.toml").write_text('name = "a"\n')

        def command(name):
            line = re.search(rf"^{name}=-?\+?(.*)$", unit, re.M).group(1)
            return line.replace("/etc/weft", str(self.place)).replace("/usr/bin/weft", str(WEFT))
        kept = re.search(r"^EnvironmentFile=-/etc/weft/(.*)$", unit, re.M).group(1)

        def start():
            variables = {"WEFT_DIR": str(self.place / "data"), "WEFT_MUST_EXIST": ""}
            if (self.place / kept).exists():
                variables.update([(self.place / kept).read_text().strip().split("=", 1)])
            words = [word for word in command("ExecStart").replace(
                "$WEFT_MUST_EXIST", variables["WEFT_MUST_EXIST"]).split(" ") if word]
            node = subprocess.Popen(words, env=clean_environment(**variables), text=True,
                                    stdout=subprocess.PIPE, stderr=subprocess.PIPE)
            self.addCleanup(node.communicate)
            self.addCleanup(node.kill)
            return node

        first = start()
        self.assertIn("ready: ", first.stdout.readline())
        subprocess.run(["sh", "-c", command("ExecStartPost")], check=True)
        first.terminate()
        first.wait(PATIENCE_S)
        again = start()
        self.assertIn("ready: ", again.stdout.readline())
        again.terminate()
        again.wait(PATIENCE_S)
        (self.place / "data").rename(self.place / "unplugged")
        (self.place / "data").mkdir()
        said = start().communicate(timeout=PATIENCE_S)
        self.assertEqual(said[0], "")
        self.assertIn("mounted", said[1])
        self.assertIn(f"/etc/weft/{kept}", said[1])
        self.assertEqual(list((self.place / "data").iterdir()), [])


class Stopping(Case):
    def test_when_a_stop_is_over_linked_members_have_the_last_change(self):
        hub = Node(self, "hub")
        laptop = Node(self, "laptop", "--peer", hub.url, "--sync", "interval")
        for n in range(6):
            laptop.do("set", "saved", str(n))
            if n % 2 == 0:
                self.assertIn("has stopped", laptop.do("stop"))
                self.assertEqual(laptop.reap(), 0)
            else:
                self.assertEqual(laptop.stop(), 0)  # SIGTERM
            self.assertEqual(hub.do("get", "saved"), str(n))
            laptop.start()

    def test_a_member_that_hangs_stops_no_stop(self):
        hub = Node(self, "hub")
        laptop = Node(self, "laptop", "--peer", hub.url, "--stop-wait", "0.3")
        laptop.do("set", "saved", "1")
        eventually("both have it", lambda: hub.weft("get", "saved").returncode == 0)
        hub.process.send_signal(signal.SIGSTOP)
        laptop.do("set", "saved", "2")
        self.assertEqual(laptop.stop(), 0)
        hub.process.send_signal(signal.SIGCONT)
        laptop.start()
        eventually("the change comes later", lambda: hub.do("get", "saved") == "2")


class Configured(Case):
    def setUp(self):
        super().setUp()
        self.config = self.place / "weft.toml"

    def test_peers_and_logs_change_at_once_and_the_rest_is_named(self):
        b = Node(self, "b")
        self.config.write_text('log_level = "info"\n')
        a = Node(self, "a", "--config", self.config)
        self.assertEqual(a.do("reload"), "nothing changed")
        self.config.write_text('log_level = "info"\nlog_format = "json"\nlog_bytes_max = 5000000\n'
                               f'peer = ["{b.url}"]\n')
        said = a.do("reload")
        self.assertIn("changed: log_format, peer", said)
        self.assertIn("needs a restart: log_bytes_max", said)
        a.do("set", "x", "1")
        eventually("b has it", lambda: b.weft("get", "x").returncode == 0)
        last = eventually("a line of JSON", lambda: a.events().splitlines()[-1].startswith("{")
                          and a.events().splitlines()[-1])
        self.assertEqual(set(json.loads(last)), {"time", "level", "event", "text"})
        self.assertNotIn("lag.", a.events())
        self.config.write_text(f'log_level = "info"\npeer = ["{b.url}", "tcp://127.0.0.1:1", "tls://127.0.0.1:1"]\n')
        self.refused(a.weft("reload"), DATA, "weft secret new")
        self.assertEqual([p["url"] for p in a.status()["peers"] if p["configured"]], [b.url])
        self.config.write_text("")
        a.do("reload")
        eventually("no peer", lambda: not [p for p in a.status()["peers"] if p["configured"]])

    def test_a_wrong_file_changes_nothing(self):
        self.config.write_text("")
        a = Node(self, "a", "--config", self.config)
        self.config.write_text("per = []\n")
        self.refused(a.weft("reload"), DATA, "weft.toml:1", "peer")
        self.assertEqual(Node(self, "b").weft("reload").returncode, DATA)

    def test_what_a_restart_would_refuse_is_refused_at_once(self):
        self.config.write_text("")
        a = Node(self, "a", "--config", self.config)
        for text, why in (('http_name = "https://x"', "invalid host name"),
                          ('listen = "tcp://0.0.0.0:0"', "can be reached from other machines")):
            self.config.write_text(text)
            self.refused(a.weft("reload"), DATA, why)
        self.config.write_text('http_name = "x.example"')
        for _ in range(2):
            self.assertIn("needs a restart: http_name", a.do("reload"))
        self.config.write_text("")
        self.assertNotIn("restart", a.do("reload"))

    def test_a_level_leaves_out_what_matters_less(self):
        quiet = Node(self, "quiet", "--log-level", "error", "--peer", "tcp://127.0.0.1:1")
        loud = Node(self, "loud", "--log-format", "json", "--peer", "tcp://127.0.0.1:1")
        eventually("it says who is not reached", lambda: "peer.unreachable" in loud.events())
        self.assertEqual(quiet.events(), "")
        for line in loud.events().splitlines():
            json.loads(line)

    def test_a_closed_terminal_stops_no_node(self):
        a = Node(self, "a")
        a.process.send_signal(signal.SIGHUP)
        eventually("it says what it did", lambda: "config.reloaded" in a.events())
        a.do("set", "x", "1")
        self.assertEqual(clean_environment().get("NOTIFY_SOCKET"), None)


if __name__ == "__main__":
    main()
