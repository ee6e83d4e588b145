#!/usr/bin/env python3
"""Real clients of Redis go through every group of commands. Each must print at weft what it prints at a real Redis.

usage: tests/node/redis_clients_test.py PATH_TO_WEFT [unittest arguments]"""
import pathlib
import subprocess

from program import PATIENCE_S, PYTHON, Case, clean_environment, main, needs
from redis_wire import Door, RealRedis

ROOT = pathlib.Path(__file__).resolve().parents[2]
PROGRAMS = ROOT / "tests/redis"
COMMANDS = (PROGRAMS / "commands.txt").read_bytes()


class Clients(Case):
    def printed(self, words, *ports, stdin=b""):
        needs("npm" if words[0] == "node" else words[0])
        outcome = subprocess.run([*words, *map(str, ports)], input=stdin, capture_output=True, timeout=PATIENCE_S,
                                 env=clean_environment(NODE_PATH=str(ROOT / "build/npm/tests/redis/node_modules")))
        self.assertEqual(outcome.returncode, 0, outcome.stderr.decode())
        return outcome.stdout.decode("latin-1").splitlines()

    def same_at_both(self, *words, stdin=b""):
        wanted = self.printed(words, RealRedis(self).port, stdin=stdin)
        self.assertGreater(len(wanted), 10)
        self.assertEqual(self.printed(words, Door(self, "a").port, stdin=stdin), wanted)

    def test_redis_cli(self):
        self.same_at_both("redis-cli", "--no-raw", "-p", stdin=COMMANDS)

    def test_redis_cli_in_version_3(self):
        self.same_at_both("redis-cli", "--no-raw", "-3", "-p", stdin=COMMANDS)

    def test_hiredis(self):
        needs("hiredis", "pkg-config", "hiredis")
        subprocess.run(["c++", PROGRAMS / "with_hiredis.cpp", "-o", self.place / "client", "-lhiredis"], check=True)
        self.same_at_both(self.place / "client", stdin=COMMANDS + b"subscribe news\n")

    def test_python(self):
        needs("redis for Python", PYTHON, "-c", "import redis")
        self.same_at_both(PYTHON, PROGRAMS / "with_python.py")

    def test_ioredis(self):
        self.same_at_both("node", PROGRAMS / "with_ioredis.js")

    def test_the_cache_of_django(self):
        needs("django-redis", PYTHON, "-c", "import django_redis")
        self.same_at_both(PYTHON, PROGRAMS / "with_django.py")

    def test_a_session_of_express_goes_on_at_another_member(self):
        a = Door(self, "a")
        b = Door(self, "b", "--join", a.url)
        self.assertEqual(self.printed(["node", PROGRAMS / "with_express.js"], a.port, b.port),
                         ["1", "2", "3", "sessions: 1", "expires: true", "bye", "1"])

    def test_socket_io_finds_all_sockets_and_broadcasts_500_kb(self):
        a = Door(self, "a")
        b = Door(self, "b", "--join", a.url)
        self.assertEqual(self.printed(["node", PROGRAMS / "with_socket_io.js"], a.port, b.port),
                         ["sockets: 2", "same: true"])


if __name__ == "__main__":
    main()
