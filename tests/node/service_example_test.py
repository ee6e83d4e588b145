#!/usr/bin/env python3
"""A program that embeds weft has the life of a node: examples/service/service.cpp.

usage: tests/node/service_example_test.py PATH_TO_WEFT PATH_TO_EXAMPLE [unittest arguments]"""
import importlib.machinery
import json
import pathlib
import socket
import subprocess
import sys
import types

from program import PATIENCE_S, WEFT, Case, clean_environment, eventually, main

EXAMPLE = sys.argv.pop(1)
DEMO = pathlib.Path(__file__).resolve().parents[2] / "examples/service/run"
demo = types.ModuleType("demo")
importlib.machinery.SourceFileLoader("demo", str(DEMO)).exec_module(demo)


class Embedded(Case):
    def service(self):
        out = demo.Service(EXAMPLE, str(WEFT), self.place)
        self.addCleanup(lambda: out.kill(*out.running))
        return out

    def whole_service(self):
        service = self.service()
        for name in demo.REGIONS:
            service.start(name)
        service.weft(service.whole(), "dr", "fail-over", "--to", "ada")
        return service

    def test_the_demo(self):
        done = subprocess.run([DEMO, EXAMPLE, WEFT], capture_output=True, text=True, env=clean_environment())
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertEqual(done.stdout.count("clients waited"), 4)

    def test_it_notifies_its_supervisor_and_hands_over_at_a_stop(self):
        service = self.service()
        manager = self.enterContext(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
        manager.bind(str(self.place / "notify"))
        manager.settimeout(PATIENCE_S)
        service.start("ada", clean_environment(NOTIFY_SOCKET=str(self.place / "notify"), WATCHDOG_USEC="3000000"))
        self.assertRegex(manager.recv(4096).decode(), r"^READY=1\nSTATUS=ready: ada ")
        self.assertEqual(manager.recv(4096), b"WATCHDOG=1")
        for name in ("bo", "cy", "di"):
            service.start(name)
        eventually("four are ready", lambda: all(service.probe(name, "/readyz") for name in service.running))
        self.assertFalse(json.loads(service.weft("ada", "primary", "--json"))["enabled"])
        service.start("ed")
        service.weft(service.whole(), "dr", "fail-over", "--to", "ada")
        manager.setblocking(False)
        while self.drained(manager):
            pass
        service.running["ada"].terminate()
        manager.settimeout(PATIENCE_S)
        eventually("it says that it stops", lambda: manager.recv(4096) == b"STOPPING=1")
        self.assertEqual(service.running.pop("ada").wait(), 0)
        eventually("bo is the primary", lambda: service.probe("bo", "/primary"))
        now = json.loads(service.weft("bo", "primary", "--json"))
        self.assertEqual(now["url"], f"127.0.0.1:{service.ports['bo'] + 2}")
        self.assertIn("stop", now["failovers"][0]["why"])

    @staticmethod
    def drained(manager):
        try:
            return manager.recv(4096)
        except BlockingIOError:
            return None

    def test_its_primary_works_through_runbooks(self):
        service = self.whole_service()
        words = ["dr", "run", "move-primary", "--set", "from=ada", "--set", "to=cy", "--json"]
        done = json.loads(service.weft("ed", *words))
        self.assertEqual((done["done"], done["by"]), (True, "cy"))

        book, gate = self.place / "book.toml", self.place / "gate"
        book.write_text(f'[[step]]\nname = "first"\ncall = "announce before"\n'
                        f'[[step]]\nname = "gate"\nafter = {{ run = ["test", "-e", "{gate}"] }}\ntimeout = 600\n'
                        f'[[step]]\nname = "last"\ncall = ["announce", "after"]\n')
        words = [WEFT, "dr", "run", book, "--json", "--dir", self.place / "ed"]
        with subprocess.Popen(words, stdout=subprocess.PIPE) as asking:
            self.addCleanup(asking.kill)
            eventually("the first step is kept", lambda: json.loads(
                service.weft("di", "dr", "status", "--json"))["runbook"]["steps"][0]["said"] == "the customers know")
            service.kill("cy")
            gate.touch()
            self.assertTrue(json.loads(asking.communicate(timeout=PATIENCE_S)[0])["done"])
        self.assertEqual([(name, line) for _, name, line in service.lines if line.startswith("announced")],
                         [("cy", "announced before"), ("di", "announced after")])

        book.write_text('[[step]]\nname = "wrong"\ncall = "shout"\n')
        with self.assertRaisesRegex(RuntimeError, "no such function"):
            service.weft("ed", "dr", "run", book)

    def test_a_drill_says_when_the_job_ran_again(self):
        service = self.whole_service()
        words = ["dr", "drill", "lose-region", "--lose", "north", "--set", "to=cy", "--json"]
        report = json.loads(service.weft("ada", *words))
        self.assertTrue(report["job_is_fenced"])
        self.assertGreaterEqual(report["job_ms"], report["rto_ms"])


if __name__ == "__main__":
    main()
