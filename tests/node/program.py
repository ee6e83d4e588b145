"""What the tests of the program share: nodes as processes, commands, HTTP over the control socket."""
import contextlib
import http.client
import json
import os
import pathlib
import re
import shutil
import socket
import subprocess
import sys
import tempfile
import time
import unittest

# The first argument of the test program is the program to test.
WEFT = pathlib.Path(sys.argv.pop(1)).resolve()
PATIENCE_S = 60  # a bound for what should take milliseconds, on a loaded machine under sanitizers
PYTHON = os.environ.get("WEFT_PYTHON", "/usr/bin/python3")  # the one that has the packages of ./dev setup

DONE, USAGE, DATA, NO_NODE = 0, 1, 2, 3


def needs(name, *trial):
    """An outside program, or what the command `trial` tries. Where ./dev cannot install it, the test is skipped."""
    if subprocess.run(trial, capture_output=True).returncode == 0 if trial else shutil.which(name):
        return
    raise (unittest.SkipTest if "WEFT_SKIP_MISSING" in os.environ else AssertionError)(f"{name} is not installed")


def eventually(claim, check):
    """Polls until `check` gives something true, and gives that. Most checks start a command, so the pauses grow."""
    begun = time.monotonic()
    while (waited_s := time.monotonic() - begun) < PATIENCE_S:
        found = check()
        if found:
            return found
        time.sleep(min(0.02 + waited_s / 4, 0.3))
    raise AssertionError(f"not within {PATIENCE_S} s: {claim}")


def run(*words, stdin=None, environment=None, timeout_s=PATIENCE_S):
    # The search for leaks and long stacks of allocations would take half of a short command's time. Nodes keep both.
    quickly = os.environ.get("ASAN_OPTIONS", "") + ":detect_leaks=0:malloc_context_size=3"
    outcome = subprocess.run([WEFT, *map(str, words)], input=stdin, capture_output=True, timeout=timeout_s,
                             env=environment or clean_environment(ASAN_OPTIONS=quickly))
    outcome.out = outcome.stdout.decode()
    outcome.err = outcome.stderr.decode()
    return outcome


def clean_environment(**more):
    kept = {name: text for name, text in os.environ.items() if name not in ("WEFT_DIR", "WEFT_AREA")}
    return {**kept, **more}


RESERVED = []  # descriptors of bound sockets, the oldest first


def reserve_port(port=0):
    """The system then gives that port to nobody who asks for any port. A server that names it can listen there."""
    with socket.socket() as holder:
        holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        holder.bind(("127.0.0.1", port))
        RESERVED.append(os.dup(holder.fileno()))
        if len(RESERVED) > 100:
            os.close(RESERVED.pop(0))
        return holder.getsockname()[1]


class UnixConnection(http.client.HTTPConnection):
    def __init__(self, path):
        super().__init__("localhost", timeout=PATIENCE_S)
        self.path = path

    def connect(self):
        self.sock = socket.socket(socket.AF_UNIX)
        self.sock.settimeout(PATIENCE_S)
        self.sock.connect(str(self.path))


class Node:
    """One `weft serve` in a directory of its own."""

    def __init__(self, test, name, *options, listen="tcp://127.0.0.1:0", cluster=None,
                 under=(), program=WEFT):
        self.dir = test.place / name
        self.words = [*under, program, "serve", "--dir", self.dir, "--name", name, *options]
        self.words += ["--listen", listen] if listen else []
        self.words += ["--cluster", cluster] if cluster else []
        # So that any test without a budget of its own can run on packed keys.
        if "WEFT_CACHE_BYTES" in os.environ and program == WEFT and "--cache-bytes" not in options:
            self.words += ["--cache-bytes", os.environ["WEFT_CACHE_BYTES"]]
        self.process, self.ready = None, ""
        test.addCleanup(self.kill)
        self.start()

    def start(self, *more):
        self.log = open(f"{self.dir}.log", "ab")
        self.process = subprocess.Popen([str(w) for w in [*self.words, *more]], stdout=subprocess.PIPE,
                                        stderr=self.log, env=clean_environment(), text=True)
        self.ready = self.process.stdout.readline()
        if not self.ready.startswith("ready: "):
            raise AssertionError(f"not ready: {self.ready!r} {self.events()}")
        found = re.search(r"listening on ([^,]+)", self.ready).group(1)
        self.url = found if found != "nothing" else None
        found = re.search(r"http://[^\s,]+", self.ready)
        self.http_url = found.group(0) if found else None
        return self

    def events(self):
        return pathlib.Path(f"{self.dir}.log").read_text()

    def kill(self):
        if self.process and self.process.poll() is None:
            self.process.kill()
        self.reap()

    def stop(self):
        self.process.terminate()
        return self.reap()

    def reap(self):
        status = self.process.wait(PATIENCE_S)
        for port in re.findall(r"127\.0\.0\.1:(\d+)", self.ready):  # the node may come back there
            with contextlib.suppress(OSError):  # or another node of this test has taken its place
                reserve_port(int(port))
        self.process.stdout.close()
        self.log.close()
        return status

    def weft(self, command, *words, stdin=None):
        return run(*command.split(), "--dir", self.dir, *words, stdin=stdin)

    def do(self, command, *words, stdin=None):
        outcome = self.weft(command, *words, stdin=stdin)
        if outcome.returncode != DONE:
            raise AssertionError(f"{command} {words}: {outcome.returncode} {outcome.err}")
        return outcome.out.rstrip("\n")

    def value(self, key, *words):
        return json.loads(self.do("get", key, "--json", *words))["value"]

    def type(self, key, *words):
        return json.loads(self.do("get", key, "--json", *words))["type"]

    def status(self):
        return json.loads(self.do("status", "--json"))

    def peer(self, name):
        return next((p for p in self.status()["peers"] if p["name"] == name), None)

    def http(self, method, target, body=None, headers={}):
        connection = UnixConnection(self.dir / "control.sock")
        try:
            connection.request(method, target, body=body, headers=headers)
            answer = connection.getresponse()
            return answer.status, json.loads(answer.read() or "null")
        finally:
            connection.close()

    def ops(self, *operations, query=""):
        return self.http("POST", f"/v1/ops{query}", json.dumps(operations))


class Case(unittest.TestCase):
    def setUp(self):
        # Short, because the path of a socket may have 107 bytes.
        self.place = pathlib.Path(tempfile.mkdtemp(prefix="weft-", dir="/tmp"))
        self.addCleanup(shutil.rmtree, self.place, True)

    def converged(self, *nodes):
        def same():
            states = [n.status() for n in nodes]
            return len({(s["digest"], json.dumps(s["version_vector"], sort_keys=True)) for s in states}) == 1
        eventually("equal vectors and digests", same)

    def refused(self, outcome, status, *words):
        self.assertEqual(outcome.returncode, status, outcome.err)
        self.assertEqual(outcome.out, "")
        for word in words:
            self.assertIn(word, outcome.err)


class TimedResult(unittest.TextTestResult):
    """Counts the cases that passed, and prints how long each one took, for tests/tally.py."""

    passed = 0

    def addSuccess(self, test):
        super().addSuccess(test)
        self.passed += 1

    def startTest(self, test):
        self.started = time.monotonic()
        super().startTest(test)

    def stopTest(self, test):
        super().stopTest(test)
        self.stream.writeln(f"    {test.id().removeprefix('__main__.')} took {time.monotonic() - self.started:.1f} s")


def main():
    """Runs the tests of the file that calls it; ends with the counts and the exit status."""
    runner = unittest.TextTestRunner(sys.stdout, verbosity=2, resultclass=TimedResult)
    program = unittest.main(exit=False, testRunner=runner)
    result = program.result

    def cases(outcomes):
        return {getattr(test, "test_case", test).id() for test, _ in outcomes}  # a subtest counts as its case

    failed = cases(result.failures + result.errors)
    skipped = cases(result.skipped) - failed
    for test, why in result.skipped:
        print(f"SKIPPED {test.id().replace('__main__.', '')}: {why}")
    print(f"{result.passed} passed, {len(failed)} failed, {len(skipped)} skipped")
    sys.exit(1 if failed else 0)
