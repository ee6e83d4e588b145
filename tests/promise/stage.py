"""The replicas of scenario.py, and how their answers are printed: without times, ids, or the words of errors."""
import collections.abc
import contextlib
import dataclasses
import http.client
import json
import re
import shlex
import shutil
import socket
import subprocess
import sys
import time
import warnings

import weft

PROGRAM = sys.argv[1]
PATIENCE_S = 120
# Fields of JSON that differ between runs, or that are written for people.
MASKED = re.compile(r'("(?:change|hlc|dot|id|document|items|detail|reason|\w+_ms)": ?)("(?:[^"\\]|\\.)*"|\d{4,})')


def section(name):
    print(f"## {name}")


def plain(value):
    """Without live views, and with sets in order."""
    if hasattr(value, "read"):
        return plain(value.read())
    if dataclasses.is_dataclass(value):
        return plain(vars(value))
    if isinstance(value, collections.abc.Mapping):
        return {key: plain(one) for key, one in value.items()}
    if isinstance(value, collections.abc.Set):
        return ("set", *sorted(value, key=repr))
    return [plain(one) for one in value] if isinstance(value, list) else value


def show(what, call, *arguments, **options):
    """Prints the result of a call in Python, or the class and code of its error, and the classes of its warnings."""
    with warnings.catch_warnings(record=True) as warned:
        warnings.simplefilter("always")
        try:
            outcome = repr(plain(call(*arguments, **options)))
        except Exception as error:
            outcome = f"raises {type(error).__name__} {getattr(error, 'code', '')}".rstrip()
    print(f"{what} -> {outcome}", *(f"and warns {one.category.__name__}" for one in warned))


def print_output(output):
    for line in MASKED.sub(r"\1…", output.decode(errors="backslashreplace")).splitlines(True):
        print("    " + line, end="" if line.endswith("\n") else " (no newline)\n")


def wait_until(claim, check):
    end = time.monotonic() + PATIENCE_S
    while time.monotonic() < end:
        with contextlib.suppress(weft.Error):
            if check():
                return
        time.sleep(0.01)
    sys.exit(f"not within {PATIENCE_S} s: {claim}")


class Site:
    """One replica. Python reaches it as `r`, and commands and HTTP through its control socket."""

    def __init__(self, name, **options):
        self.name = name
        self.r = weft.open(name, name=name, stop_wait_s=0, log_level="error", timeout=PATIENCE_S, **options)
        self.r.serve()

    def run(self, line, stdin=""):
        return subprocess.run([PROGRAM, *shlex.split(line), "--dir", self.name], input=stdin.encode(),
                              capture_output=True, timeout=PATIENCE_S)

    def command(self, *lines, stdin="", output=True):
        """Prints each command's exit status, its error code, and what it writes into a pipe."""
        for line in lines:
            done = self.run(line, stdin)
            codes = re.findall(r"^weft: ([a-z_]+): ", done.stderr.decode(), re.M) if done.returncode else []
            print(f"{self.name}$ weft {line} -> {done.returncode}", *codes[:1])
            print_output(done.stdout if output else b"")

    def http(self, method, target, body=None, headers={}):
        with contextlib.closing(http.client.HTTPConnection("localhost")) as connection:
            connection.sock = socket.socket(socket.AF_UNIX)
            connection.sock.settimeout(PATIENCE_S)
            connection.sock.connect(f"{self.name}/control.sock")
            connection.request(method, target, body, headers)
            answer = connection.getresponse()
            print(f"{self.name}: {method} {target}", *filter(None, [headers, body]), "->", answer.status)
            print_output(answer.read())

    def ops(self, *operations):
        self.http("POST", "/v1/ops", json.dumps(operations))

    def is_linked(self):
        return any(peer["state"] == "active" for peer in self.r.status()["peers"])

    def meet(self, other, *areas):
        """Waits until both have the same changes. It uses no wait of weft's, because those are what is compared."""
        for name in areas:
            both = [site.r.area(name) if name else site.r for site in (self, other)]

            def are_equal():
                for one in both:
                    one.wait_until_synced(PATIENCE_S)
                    one.wait("disk", PATIENCE_S)  # a vector shows a change only once that is logged
                return both[0].status()["version_vector"] == both[1].status()["version_vector"]
            wait_until(f"{self.name} and {other.name} are equal in '{name}'", are_equal)

    @contextlib.contextmanager
    def apart_from(self, other, area, meets_again=True):
        """Cuts the link that this site dials. Before and afterwards, both are equal in that area."""
        self.meet(other, area)
        self.run(f"link pause {other.name}").check_returncode()
        wait_until("the link is down", lambda: not self.is_linked())
        yield
        self.run(f"link resume {other.name}").check_returncode()
        if meets_again:
            self.meet(other, area)


def let_clocks_advance():
    """So that the next write has a later stamp than all before it, at any site."""
    time.sleep(0.005)


def two_members():
    """Random replica ids decide the order of concurrent insertions. So this draws until the office's come first."""
    for _ in range(40):
        office = Site("office", listen="unix:office.sock", listen_devices="inproc:office",
                      rule=[{"key": "price:*", "resolve": "manual"}])
        branch = Site("branch", peer="unix:office.sock", rule=[{"key": "price:*", "resolve": "manual"}])
        office.r.text("order").append(">")
        with branch.apart_from(office, ""):
            office.r.text("order").append("1")
            branch.r.text("order").append("2")
        if office.r["order"] == ">12":
            return office, branch
        for site in (branch, office):
            site.r.close()
            shutil.rmtree(site.name)
    sys.exit("the office's insertions never come first")
