#!/usr/bin/env python3
"""The memory of a node with data of several shapes, each four times as large as its --cache-bytes.

usage: bench/shapes.py [SHAPE ...] [--weft PROGRAM] [--cache MIB]

Each shape is written, the node is killed, and after a start the data is read and compared."""
import argparse
import http.client
import json
import pathlib
import re
import socket
import subprocess
import tempfile
import time
from collections.abc import Callable
from typing import Any

BATCH = 1_000
Check = Callable[["Node"], None]


class Node:
    """A process of `weft serve`, with one HTTP client and one Redis client."""

    def __init__(self, weft: str, directory: str, cache_mib: int) -> None:
        self.process = subprocess.Popen(
            [weft, "serve", "--dir", directory, "--cache-bytes", str(cache_mib << 20), "--http", "127.0.0.1:0",
             "--redis", "127.0.0.1:0", "--log-level", "warning"], stdout=subprocess.PIPE, text=True)
        assert self.process.stdout
        ports = dict(re.findall(r"(\w+)://127.0.0.1:(\d+)", self.process.stdout.readline()))
        self.http_port = int(ports["http"])
        self.redis = socket.create_connection(("127.0.0.1", int(ports["redis"]))).makefile("rwb")

    def ask(self, target: str, operations: list[dict[str, Any]] | None = None) -> Any:
        link = http.client.HTTPConnection("127.0.0.1", self.http_port)
        link.request("GET" if operations is None else "POST", "/v1/" + target,
                     None if operations is None else json.dumps(operations))
        answer = link.getresponse()
        assert answer.status == 200, answer.read()
        return json.load(answer)

    def call(self, commands: list[str]) -> list[str]:
        """Sends them in one pipeline. No answer may be an array."""
        for words in map(str.split, commands):
            self.redis.write(f"*{len(words)}\r\n".encode() + "".join(f"${len(w)}\r\n{w}\r\n" for w in words).encode())
        self.redis.flush()
        out = []
        for _ in commands:
            line = self.redis.readline().decode().rstrip()
            assert line[0] != "-", line
            out.append(self.redis.readline().decode().rstrip() if line[0] == "$" and line != "$-1" else line[1:])
        return out

    def state_bytes(self) -> int:
        return sum(one["state_bytes"] for one in self.ask("areas")["areas"])

    def fill(self, size: int, write: Callable[[int], object]) -> int:
        """Calls `write` with 0, 1, 2 and so on, until the states have that size. Gives the number of calls."""
        calls = 0
        while self.state_bytes() < size:
            write(calls)
            calls += 1
        return calls

    def peak_mb(self) -> int:
        status = pathlib.Path(f"/proc/{self.process.pid}/status").read_text()
        return int(re.findall(r"VmHWM:\s+(\d+)", status)[0]) * 1024 // 10**6


def numbers(batch: int) -> range:
    return range(batch * BATCH, (batch + 1) * BATCH)


def scattered(number: int) -> str:
    return f"{number * 2_654_435_761 % 2**32:08x}"


def registers(node: Node, size: int, expiry: str = "") -> Check:
    count = node.fill(size, lambda at: node.call([f"set {scattered(n)} {n:040} {expiry}" for n in numbers(at)]))

    def check(again: Node) -> None:
        assert again.call(["dbsize"]) == [str(count * BATCH)]
        for at in range(0, count, 10):
            assert again.call([f"get {scattered(n)}" for n in numbers(at)]) == [f"{n:040}" for n in numbers(at)]
    return check


def expiring(node: Node, size: int) -> Check:
    return registers(node, size, "ex 86400")


def large_values(node: Node, size: int) -> Check:
    count = node.fill(size, lambda at: node.call([f"set {at} {scattered(at) * 60_000}"]))

    def check(again: Node) -> None:
        assert all(again.call([f"get {at}"]) == [scattered(at) * 60_000] for at in range(count))
    return check


def areas(node: Node, size: int) -> Check:
    """Each has 1 MB."""
    count = node.fill(size, lambda at: node.ask(f"ops?area=a{at}&ack=memory", [
        {"op": "set", "key": f"k{n}", "value": scattered(at + n) * 110} for n in range(BATCH)]))

    def check(again: Node) -> None:
        assert all(again.ask(f"objects/k7?area=a{at}")["value"] == scattered(at + 7) * 110 for at in range(count))
    return check


def till(node: Node, size: int) -> Check:
    """It keeps its newest receipts, and deletes an old one for each new one."""
    def sell(at: int) -> None:
        node.call([f"hset r:{n:09} cents {n} lines {scattered(n) * 50}" for n in numbers(at)])

    kept = node.fill(size, sell)
    for at in range(2 * kept):
        sell(kept + at)
        node.call([f"del r:{n:09}" for n in numbers(at)])

    def check(again: Node) -> None:
        first = 2 * kept * BATCH
        assert again.call(["dbsize", f"exists r:{first - 1:09}", f"hget r:{first:09} cents"]) == \
            [str(kept * BATCH), "0", str(first)]
    return check


def huge_sets(node: Node, size: int) -> Check:
    count = node.fill(size, lambda at: node.call([f"sadd s{at % 4} " + " ".join(map(scattered, numbers(at)))]))

    def check(again: Node) -> None:
        assert sum(map(int, again.call([f"scard s{at}" for at in range(4)]))) == count * BATCH
    return check


SHAPES: list[Callable[[Node, int], Check]] = [registers, expiring, large_values, areas, till, huge_sets]


def measure(shape: Callable[[Node, int], Check], weft: str, cache_mib: int) -> str:
    with tempfile.TemporaryDirectory() as place:
        node = Node(weft, place, cache_mib)
        try:
            began = time.monotonic()
            check = shape(node, 4 * (cache_mib << 20))
            for area in ("", "redis:0"):
                node.ask(f"ops?area={area}&ack=disk", [])
            row = f"| {shape.__name__} | {time.monotonic() - began:.0f} | {node.peak_mb()} |"
            node.process.kill()
            node.process.wait()
            node = Node(weft, place, cache_mib)
            check(node)
            return f"{row} {node.peak_mb()} |"
        finally:
            node.process.kill()
            node.process.wait()


def main() -> None:
    by_name = {one.__name__: one for one in SHAPES}
    words = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    words.add_argument("shapes", nargs="*", default=list(by_name), help=", ".join(by_name))
    words.add_argument("--weft", default="build/release/node/weft")
    words.add_argument("--cache", type=int, default=64, metavar="MIB")
    given = words.parse_args()
    print("| shape | writing, s | peak, MB | peak of a start and reads, MB |\n| --- | --- | --- | --- |")
    for name in given.shapes:
        print(measure(by_name[name], given.weft, given.cache), flush=True)


if __name__ == "__main__":
    main()
