#!/usr/bin/env python3
"""The memory of a node with data of several shapes, each ten times as large as its --cache-bytes.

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

    def __init__(self, weft: str, directory: str, cache_mib: int, *options: str) -> None:
        self.weft, self.directory, self.cache_mib = weft, directory, cache_mib
        self.url = f"unix:{directory}.sock"
        self.process = subprocess.Popen(
            [weft, "serve", "--dir", directory, "--name", pathlib.Path(directory).name, "--listen", self.url,
             "--cache-bytes", str(cache_mib << 20), "--http", "127.0.0.1:0", "--redis", "127.0.0.1:0",
             "--log-level", "warning", *options], stdout=subprocess.PIPE, text=True)
        assert self.process.stdout
        ports = dict(re.findall(r"(\w+)://127.0.0.1:(\d+)", self.process.stdout.readline()))
        self.http_port = int(ports["http"])
        self.redis = socket.create_connection(("127.0.0.1", int(ports["redis"]))).makefile("rwb")

    def __enter__(self) -> "Node":
        return self

    def __exit__(self, *_: object) -> None:
        self.process.kill()
        self.process.wait()

    def ask(self, target: str, body: object = None, status: int = 200) -> Any:
        link = http.client.HTTPConnection("127.0.0.1", self.http_port)
        link.request("GET" if body is None else "POST", "/v1/" + target, None if body is None else json.dumps(body))
        answer = link.getresponse()
        assert answer.status == status, answer.read()
        return json.load(answer)

    def run(self, *words: str) -> None:
        subprocess.run([self.weft, *words, "--dir", self.directory], check=True, stdout=subprocess.DEVNULL)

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
        return sum(one["state_bytes"] for one in [self.ask("status"), *self.ask("areas")["areas"]])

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


def large_areas(node: Node, size: int) -> Check:
    """Each gets 5 MB in one change."""
    count = node.fill(size, lambda at: node.ask(f"ops?area=a{at}", [
        {"op": "set", "key": f"k{n}", "value": scattered(at + n) * 600} for n in range(BATCH)]))

    def check(again: Node) -> None:
        assert all(again.ask(f"objects/k7?area=a{at}")["value"] == scattered(at + 7) * 600 for at in range(count))
    return check


def put_tiles(node: Node, at: int, mark: str) -> None:
    node.ask("ops?ack=memory", [
        {"op": "put", "key": f"tile:{n:08}", "field": "cells", "value": mark + scattered(n) * 120}
        for n in numbers(at)])


def imported_twice(node: Node, size: int) -> Check:
    """Two members write the same records before they meet."""
    other = (node.weft, node.directory + "2", node.cache_mib)
    count = node.fill(size * 6 // 10, lambda at: put_tiles(node, at, "b"))
    with Node(*other) as second:
        for at in range(count):
            put_tiles(second, at, "a")
        second.ask("ops?ack=disk", [])
    with Node(*other, "--peer", node.url) as second:
        while node.ask("status")["digest"] != second.ask("status")["digest"]:
            time.sleep(0.2)
    winner = node.ask("objects/tile:00000007")["value"]

    def check(again: Node) -> None:
        assert again.ask("objects/tile:00000007")["value"] == winner
        assert again.ask("status")["objects"] == count * BATCH
    return check


def decided_conflicts(node: Node, size: int) -> Check:
    """The same under a rule, so that each record has a conflict."""
    rules = pathlib.Path(node.directory + ".toml")
    rules.write_text('[[rule]]\nkey = "tile:*"\nresolve = "max"\n')
    node.run("rules", "set", str(rules))
    check_records = imported_twice(node, size)

    def check(again: Node) -> None:
        check_records(again)
        assert again.ask("objects/tile:00000007")["value"]["cells"][0] == "b"
        assert again.ask("status")["conflicts"] == again.ask("status")["objects"]
    return check


def moved_documents(node: Node, size: int) -> Check:
    """They leave an area in which a device may write."""
    node.run("device", "add", "tab", "--write", "tech", "--file", node.directory + ".invite")
    count = node.fill(size, lambda at: node.ask("ops?ack=memory&area=tech", [
        {"op": "put", "key": f"job:{n:08}", "type": "remove_wins_map", "value": {"title": scattered(n) * 120}}
        for n in numbers(at)]))
    node.run("area", "move", "--prefix", "job:", "--area", "tech", "--to", "done")

    def check(again: Node) -> None:
        assert again.ask("status?area=tech")["expired_objects"] == count * BATCH
        assert again.ask("status?area=done")["objects"] == count * BATCH
    return check


def select_all(node: Node, size: int) -> Check:
    """A query asks for everything, and is refused."""
    count = node.fill(size, lambda at: put_tiles(node, at, "a"))

    def check(again: Node) -> None:
        assert again.ask("sql", {"query": "select * from tile"}, 400)["error"]["code"] == "over_limit"
        assert again.ask("status")["objects"] == count * BATCH
    return check


def lowered_budget(node: Node, size: int) -> Check:
    """A second member with a twenty times larger budget writes and is killed. It then gets the usual budget."""
    place = node.directory + "2"
    with Node(node.weft, place, 20 * node.cache_mib) as roomy:
        count = roomy.fill(size * 5 // 4, lambda at: put_tiles(roomy, at, "a"))
        roomy.run("snapshot")
        while not any(pathlib.Path(place).glob("blocks/*checkpoint.weft")):
            time.sleep(0.2)
    node.directory = place

    def check(again: Node) -> None:
        assert again.ask("status")["objects"] == count * BATCH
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


SHAPES: list[Callable[[Node, int], Check]] = [
    registers, expiring, large_values, areas, large_areas, imported_twice, decided_conflicts, moved_documents,
    select_all, lowered_budget, till, huge_sets]


def measure(shape: Callable[[Node, int], Check], weft: str, cache_mib: int) -> str:
    with tempfile.TemporaryDirectory() as place:
        subprocess.run([weft, "secret", "new", f"{place}/key"], check=True, capture_output=True)
        options = ("--listen-devices", "tls://127.0.0.1:0", "--device-key", f"{place}/key")
        with Node(weft, f"{place}/a", cache_mib, *options) as node:
            began = time.monotonic()
            check = shape(node, 10 * (cache_mib << 20))
            for area in ("", "redis:0"):
                node.ask(f"ops?area={area}&ack=disk", [])
            row = f"| {shape.__name__} | {time.monotonic() - began:.0f} | {node.peak_mb()} |"
        with Node(weft, node.directory, cache_mib, *options) as again:
            check(again)
            return f"{row} {again.peak_mb()} |"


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
