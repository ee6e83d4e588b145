#!/usr/bin/env python3
"""The bytes that pass between an office and a gateway, with and without `--line metered`: catch-ups beside Yjs and
Loro, a quiet month, a new link, and single changes. `million` times a difference of a large state instead.

usage: bench/lines.py [catch_ups|quiet|new_link|changes|million ...] [--weft PROGRAM]
"""
import argparse
import base64
import concurrent.futures
import contextlib
import http.client
import json
import os
import pathlib
import random
import re
import socket
import subprocess
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any, Literal

ROOT = pathlib.Path(__file__).resolve().parent.parent
METERED = ("--line", "metered")
PACKET_BYTES = 126  # of TCP and IP for a packet and for its acknowledgement, and of a TLS record
Changes = list[list[dict[str, Any]]]


def wait_for(what: str, holds: Callable[[], object]) -> None:
    end = time.monotonic() + 120
    while not holds():
        if time.monotonic() > end:
            raise TimeoutError(what)
        time.sleep(0.05)


class Node:
    def __init__(self, words: list[str]) -> None:
        self.process = subprocess.Popen(words, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
        assert self.process.stdout is not None
        ready = self.process.stdout.readline()
        self.ports = [int(port) for port in re.findall(r"127\.0\.0\.1:(\d+)", ready)]
        self.control = re.findall(r"control socket ([^,\n]+)", ready)[0]

    def ask(self, route: str, body: object = None) -> dict[str, Any]:
        with contextlib.closing(http.client.HTTPConnection("localhost")) as connection:
            connection.sock = socket.socket(socket.AF_UNIX)
            connection.sock.connect(self.control)
            connection.request("GET" if body is None else "POST", "/v1/" + route,
                               None if body is None else json.dumps(body))
            answer = connection.getresponse()
            if answer.status != 200:
                raise RuntimeError(answer.read())
            return dict(json.load(answer))

    def write(self, changes: Changes) -> None:
        for operations in changes:
            self.ask("ops?ack=memory", operations)

    def cpu_s(self) -> float:
        fields = pathlib.Path(f"/proc/{self.process.pid}/stat").read_text().split()
        return (int(fields[13]) + int(fields[14])) / os.sysconf("SC_CLK_TCK")

    def stop(self) -> None:
        self.process.terminate()
        self.process.wait()


class Proxy:
    """Counts what passes, in both directions."""

    def __init__(self, target: int) -> None:
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.sizes: list[int] = []
        self.ends: list[socket.socket] = []
        self.is_up = True
        threading.Thread(target=self.accept, args=(target,), daemon=True).start()

    def accept(self, target: int) -> None:
        while True:
            with contextlib.suppress(OSError):
                near = self.listener.accept()[0]
                if not self.is_up:
                    near.close()
                    continue
                self.ends = [near, socket.create_connection(("127.0.0.1", target))]
                for ends in (self.ends, self.ends[::-1]):
                    threading.Thread(target=self.copy, args=ends, daemon=True).start()

    def copy(self, source: socket.socket, sink: socket.socket) -> None:
        with contextlib.suppress(OSError):
            sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while data := source.recv(1 << 16):
                self.sizes.append(len(data))
                sink.sendall(data)
            sink.shutdown(socket.SHUT_WR)


class Pair(contextlib.ExitStack):
    """An office, and a gateway that reaches it through a proxy."""

    def __init__(self, weft: str, scheme: str = "tcp") -> None:
        super().__init__()
        self.weft, self.scheme = weft, scheme
        self.place = self.enter_context(tempfile.TemporaryDirectory())
        subprocess.run([weft, "secret", "new", f"{self.place}/secret"], check=True, capture_output=True)
        self.office = self.start("office", "--listen", f"{scheme}://127.0.0.1:0")
        self.proxy = Proxy(self.office.ports[0])

    def __exit__(self, *failure: Any) -> Literal[False]:
        super().__exit__(*failure)
        return False

    def start(self, name: str, *options: str) -> Node:
        node = Node([self.weft, "serve", "--dir", f"{self.place}/{name}", "--name", name,
                     "--secret", f"{self.place}/secret", *options])
        self.callback(node.stop)
        return node

    def link(self, *options: str) -> None:
        url = f"{self.scheme}://127.0.0.1:{self.proxy.listener.getsockname()[1]}"
        self.gateway = self.start("gateway", "--peer", url, *options)
        self.settle()

    def settle(self) -> None:
        def is_equal() -> bool:
            here, there = self.gateway.ask("status"), self.office.ask("status")
            return bool(here["links"] and here["version_vector"] == there["version_vector"])

        wait_for("equal states", is_equal)
        time.sleep(2)  # for the first heartbeats, and the last acknowledgements

    @contextlib.contextmanager
    def broken(self) -> Iterator[None]:
        self.proxy.is_up = False
        for end in self.proxy.ends:
            with contextlib.suppress(OSError):
                end.shutdown(socket.SHUT_RDWR)
        wait_for("the break", lambda: not self.gateway.ask("status")["links"])
        yield
        self.proxy.sizes.clear()
        self.proxy.is_up = True
        self.gateway.ask("redial", {})


def in_changes(operations: list[dict[str, Any]]) -> Changes:
    return [operations[at:at + 1000] for at in range(0, len(operations), 1000)]


def values(keys: range, times: int = 1) -> Changes:
    """Of 100 random letters each."""
    noise = random.Random(times)
    return [change for _ in range(times) for change in in_changes(
        [{"op": "set", "key": f"part:{key:07}", "value": base64.b64encode(noise.randbytes(75)).decode()}
         for key in keys])]


def elements(numbers: range) -> Changes:
    return in_changes([{"op": "add", "key": "set", "members": [f"tag {number}"]} for number in numbers])


def row(title: str, sizes: list[float]) -> str:
    return f"| {title} | " + " | ".join(f"{size / 1000:,.1f} KB" if size < 1e6 else f"{size / 1e6:,.1f} MB"
                                        for size in sizes) + " |"


def catch_ups(weft: str) -> str:
    removals = [[{"op": "delete", "key": f"part:{key:07}"} for key in range(7, 200_000, 10_000)]]
    out = ["| while the gateway is away | weft, metered | weft, log | Yjs | Loro |", "| --- " * 5 + "|"]
    for title, before, meanwhile in (
            ("1,000 values are written 200 times each", values(range(1000)), values(range(1000), 200)),
            ("of 200,000 values, 200 are written 200 times, and 20 removed", values(range(200_000)),
             values(range(0, 200_000, 1000), 200) + removals),
            ("a set of 100,000 gets 100 more elements", elements(range(100_000)), elements(range(100_000, 100_100)))):
        sizes: list[float] = []
        for options in (METERED, ()):
            with Pair(weft) as pair:
                pair.office.write(before)
                pair.link(*options)
                with pair.broken():
                    pair.office.write(meanwhile)
                pair.settle()
                sizes.append(sum(pair.proxy.sizes))
        others = subprocess.run(["node", ROOT / "bench/peers/lines.js"], stdout=subprocess.PIPE, text=True, check=True,
                                input=json.dumps({"before": before, "meanwhile": meanwhile}),
                                env={**os.environ, "NODE_PATH": str(ROOT / "build/npm/bench/peers/node_modules")})
        out.append(row(title, sizes + json.loads(others.stdout)))
    return "\n".join(out)


def quiet(weft: str, options: tuple[str, ...]) -> float:
    with Pair(weft) as pair:
        pair.link("--hold", "", *options)
        time.sleep(5)
        pair.proxy.sizes.clear()
        time.sleep(150)  # three keep-alives
        return (sum(pair.proxy.sizes) + PACKET_BYTES * len(pair.proxy.sizes)) * 30 * 86400 / 150


def new_link(weft: str, options: tuple[str, ...]) -> float:
    with Pair(weft, "tls") as pair:
        pair.link("--hold", "", *options)
        for number in range(3, 101):
            other = pair.start(f"shop-{number}", "--join", f"tls://127.0.0.1:{pair.office.ports[0]}", "--hold", "")
            while len(pair.office.ask("members")["members"]) < number:
                time.sleep(0.02)
            other.stop()
        pair.settle()
        with pair.broken():
            pass
        pair.settle()
        return sum(pair.proxy.sizes)


def changes(weft: str, options: tuple[str, ...]) -> float:
    noise = random.Random(1)
    with Pair(weft) as pair:
        pair.link("--catch-up", "log", *options)
        pair.proxy.sizes.clear()
        for number in range(10_000):
            reading = {"sensor": f"hall-{number % 20}", "time": 1_800_000_000 + number, "unit": "celsius",
                       "temperature": round(noise.gauss(21, 2), 1), "humidity": noise.randrange(30, 60),
                       "battery": 100 - number // 200, "door_open": noise.random() < 0.1, "status": "ok"}
            pair.gateway.ask("ops?ack=disk", [{"op": "put", "key": f"reading:{number}", "field": field, "value": value}
                                              for field, value in reading.items()])
        pair.settle()
        return sum(pair.proxy.sizes)


def million(weft: str) -> str:
    with Pair(weft) as pair:
        pair.office.write(values(range(1_000_000)))
        pair.link(*METERED)
        nodes = (pair.office, pair.gateway)
        out = []
        for times in range(50, 55):
            with pair.broken():
                pair.office.write(values(range(0, 1_000_000, 10_000), times))
                before = [node.cpu_s() for node in nodes]
            waits_s: tuple[list[float], ...] = ([], [])
            for _ in range(400):
                for node, waits in zip(nodes, waits_s, strict=True):
                    began = time.perf_counter()
                    node.write([[{"op": "incr", "key": "probe"}]])
                    waits.append(time.perf_counter() - began)
                time.sleep(0.005)
            pair.settle()
            sides = zip(("giver", "taker"), nodes, before, waits_s, strict=True)
            out.append("; ".join(f"{side} {node.cpu_s() - was:.2f} s, longest write {1000 * max(waits):.1f} ms"
                                 for side, node, was, waits in sides))
        return "\n".join(out)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("parts", nargs="*", default=["catch_ups", "quiet", "new_link", "changes"])
    parser.add_argument("--weft", default=str(ROOT / "build/release/node/weft"))
    asked = parser.parse_args()
    measures = {quiet: "a quiet month, with TCP, IP and TLS",
                new_link: "a new link with TLS, in a cluster of 100, if nothing was missed",
                changes: "10,000 single changes of a record with eight fields"}
    with concurrent.futures.ThreadPoolExecutor(3) as pool:
        rows = {title: [pool.submit(measure, asked.weft, options) for options in (METERED, ())]
                for measure, title in measures.items() if measure.__name__ in asked.parts}
        for table in (catch_ups, million):
            if table.__name__ in asked.parts:
                print(table(asked.weft), flush=True)
        if rows:
            print("\n| | metered | unmetered |\n| --- | --- | --- |")
        for title, sizes in rows.items():
            print(row(title, [size.result() for size in sizes]))


if __name__ == "__main__":
    main()
