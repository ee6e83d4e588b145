#!/usr/bin/env python3
"""Times small requests through each interface, beside little and beside much data, and sorts them by their gap.

usage: bench/breadth.py BUILD [RECORDS]    RECORDS is a gzipped file of JSON Lines; without it, they are made up

A row's gap is its time over that of its baseline, at the large size. The baseline is a peer, another row, or else
the row itself at the small size."""
import gzip
import http.client
import itertools
import json
import pathlib
import random
import socket
import sqlite3
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import closing
from dataclasses import dataclass, field
from typing import Any

import weft

BUILD = pathlib.Path(sys.argv[1])
OPS = "ops?ack=memory"
GROWS_FROM = 3  # times the time at the small size
Call = Callable[[int], object]  # gets a number below the size
Rows = Iterator[tuple[str, Call, str]]  # the name, the call, and the name of the baseline


@dataclass
class Line:
    product: str
    quantity: int


@dataclass
class Order:
    owner: str = ""
    lines: list[Line] = field(default_factory=list)


def records() -> list[dict[str, Any]]:
    if len(sys.argv) < 3:
        return [{"name": f"place {number}", "people": number * 7919 % 100_000} for number in range(100_000)]
    with gzip.open(sys.argv[2], "rt", encoding="utf-8") as lines:
        return [json.loads(line) for line in lines]


def microseconds(call: Call, size: int) -> float:
    chance, took = random.Random(1), list[float]()
    while len(took) < 5 or (len(took) < 300 and sum(took) < 0.3):
        at, began = chance.randrange(size), time.perf_counter()
        call(at)
        took.append(time.perf_counter() - began)
    return statistics.median(took) * 1e6


def of_python(r: weft.Replica, peer: sqlite3.Connection, size: int) -> Rows:
    def take_first() -> None:
        number = peer.execute("SELECT n FROM numbers LIMIT 1").fetchone()
        peer.execute("DELETE FROM numbers WHERE n = ?", number)
        peer.execute("INSERT INTO numbers VALUES (?)", number)
        peer.commit()

    def sell(order: Order) -> None:
        order.lines[0].quantity += 1

    count = min(size, 10_000)
    r.set("set").update(range(count))
    r.list("list").extend(range(count))
    r["map"] = {str(at): at for at in range(count)}
    peer.execute("CREATE TABLE numbers (n PRIMARY KEY) WITHOUT ROWID")
    peer.executemany("INSERT INTO numbers VALUES (?)", zip(range(size)))
    places, orders = r.documents(Order, "r:"), r.documents(Order, "order:")
    orders["order:1"] = Order("Ada", [Line(str(at), 1) for at in range(count // 10)])
    first, last, taken = "sqlite3: first row", "sqlite3: last ten rows", "sqlite3: take a row, and put it back"
    yield first, lambda at: peer.execute("SELECT n FROM numbers LIMIT 1").fetchone(), first
    yield last, lambda at: peer.execute("SELECT n FROM numbers ORDER BY n DESC LIMIT 10").fetchall(), last
    yield taken, lambda at: take_first(), taken
    yield "Python: first key", lambda at: next(iter(places)), first
    yield "Python: bool of a collection", lambda at: bool(places), first
    yield "Python: read of a record", lambda at: r.map(f"r:{at}").read(), ""
    yield "Python: field of a record", lambda at: r.map(f"r:{at}")["name"], ""
    yield "Python: bool of a map", lambda at: bool(r.map("map")), first
    yield "Python: first field of a map", lambda at: next(iter(r.map("map"))), first
    yield "Python: first element of a set", lambda at: next(iter(r.set("set"))), first
    yield "Python: first element of a list", lambda at: next(iter(r.list("list"))), first
    counted = "sqlite3: count of rows"
    yield counted, lambda at: peer.execute("SELECT count(*) FROM numbers WHERE n >= 0").fetchone(), counted
    yield "Python: len of a collection", lambda at: len(places), counted
    r.text("text").append("words " * count)
    yield "Python: test for a long text's key", lambda at: "text" in r, ""
    yield "Python: last ten of a list", lambda at: r.list("list")[-10:], last
    yield "Python: pop of a set, and add", lambda at: r.set("set").add(r.set("set").pop()), taken
    yield "Python: popitem of a map, and put", lambda at: r.map("map").update([r.map("map").popitem()]), taken
    yield "Python: element of a list", lambda at: r.list("list")[at % count], ""
    yield "Python: test of a set's element", lambda at: at in r.set("set"), ""
    rows = r.map("order:1").list("lines")
    get = "Python: get of a record with a long list"
    yield get, lambda at: orders["order:1"], get
    yield "Python: edit beside that list", lambda at: orders.edit("order:1", owner=str(at)), get
    yield "Python: edit of one element", lambda at: orders.edit("order:1", sell), get
    yield "Python: assignment of a map in a list", lambda at: rows.__setitem__(0, {"product": "0", "quantity": at}), ""


def of_node(place: str, port: int, size: int) -> Rows:
    def ask(method: str, path: str, body: object = None) -> bytes:
        web.request(method, "/v1/" + path, None if body is None else json.dumps(body),
                    {"Content-Type": "application/json"})
        answer = web.getresponse()
        content = answer.read()
        assert answer.status == 200, content
        return content

    def command(*words: str) -> None:
        subprocess.run([BUILD / "node/weft", *words, "--dir", place], check=True, capture_output=True)

    def redis(*words: bytes) -> None:
        client.write(b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(one), one) for one in words))
        client.flush()
        answer = client.readline()
        assert answer[:1] in b"+:$", answer
        if answer[:1] == b"$":
            client.readline()

    def revert(at: int) -> None:
        change = ask("POST", OPS, [{"op": "set", "key": f"r:{at}", "field": ["name"], "value": "wrong"}])
        command("revert", "--change", json.loads(change)["change"], "--yes")

    with closing(http.client.HTTPConnection("127.0.0.1", port)) as web, socket.socket(socket.AF_UNIX) as link:
        link.connect(place + ".redis")
        client = link.makefile("rwb")
        command("snapshot")
        yield "HTTP: get of a record", lambda at: ask("GET", f"objects/r:{at}"), ""
        yield "HTTP: first ten keys", lambda at: ask("GET", "keys?prefix=r:&limit=10"), ""
        yield "HTTP: add to a set", lambda at: ask("POST", OPS, [{"op": "add", "key": "set", "members": [at]}]), ""
        yield "HTTP: streamed export of one key", lambda at: ask("GET", "export?prefix=r:0"), "HTTP: get of a record"
        yield "HTTP: status", lambda at: ask("GET", "status"), ""
        yield "command: get of a record", lambda at: command("get", f"r:{at}"), ""
        yield "command: revert of one change", revert, ""
        redis(b"SET", b"blob", b"\xff\xfe\x00" * min(size * 2, 150_000))
        yield "Redis: SETRANGE in a long value", lambda at: redis(b"SETRANGE", b"blob", b"0", b"\xff"), ""
        yield "Redis: APPEND to it", lambda at: redis(b"APPEND", b"blob", b"x"), "Redis: SETRANGE in a long value"
        redis(b"HSET", b"hash", *itertools.chain(*((b"%d" % at, b"1") for at in range(min(size, 10_000)))))
        yield "Redis: HLEN", lambda at: redis(b"HLEN", b"hash"), ""
        yield "Redis: HRANDFIELD", lambda at: redis(b"HRANDFIELD", b"hash"), ""


def measure(place: str, some: list[dict[str, Any]]) -> Iterator[tuple[str, float, str]]:
    with weft.open(place, sync="interval", log_level="error") as r, closing(sqlite3.connect(place + ".db")) as peer:
        peer.executescript("PRAGMA journal_mode=WAL; PRAGMA synchronous=OFF")
        for first in range(0, len(some), 1_000):
            r.update({f"r:{at}": one for at, one in enumerate(some[first:first + 1_000], first)})
        yield from ((name, microseconds(call, len(some)), base) for name, call, base in of_python(r, peer, len(some)))
    words = ["serve", "--dir", place, "--sync", "interval", "--http", "127.0.0.1:0", "--redis", f"unix:{place}.redis"]
    with subprocess.Popen([BUILD / "node/weft", *words], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL,
                          text=True) as node:
        try:
            assert node.stdout
            port = int(node.stdout.readline().split("127.0.0.1:")[1].split()[0].rstrip("/,;"))
            yield from ((name, microseconds(call, len(some)), base)
                        for name, call, base in of_node(place, port, len(some)))
        finally:
            node.terminate()


def main() -> None:
    times: dict[str, list[float]] = {}
    baselines = {}
    for program in ([f"{BUILD}/bench/bench_breadth"], ["node", "bench/peers/breadth.js"]):
        for line in subprocess.check_output(program, text=True).splitlines():
            name, _, took, baselines[name] = line.split("\t")
            times.setdefault(name, []).append(float(took))
    everything = records()
    for some in (everything[:100], everything):
        with tempfile.TemporaryDirectory() as folder:
            for name, time_us, baselines[name] in measure(folder + "/a", some):
                times.setdefault(name, []).append(time_us)
    gaps = {name: times[name][1] / (times[base][1] if base else times[name][0])
            for name, base in baselines.items() if base != name}
    print("| request | small, µs | large, µs | baseline | gap | |\n| --- | --- | --- | --- | --- | --- |")
    for name in sorted(gaps, key=gaps.__getitem__, reverse=True):
        (small, large), base = times[name], baselines[name]
        grows = large / small > GROWS_FROM * max(1, times[base][1] / times[base][0] if base else 1)
        print(f"| {name} | {small:.1f} | {large:.1f} | {base or 'the small size'} | {gaps[name]:.1f} | "
              f"{'grows' if grows else ''} |")


if __name__ == "__main__":
    main()
