#!/usr/bin/env python3
"""The Python package beside sqlite3, lmdb and pycrdt: operations a second, as medians of five interleaved rounds.

usage: bench/python.py OTHER...    ./dev bench python calls it with each Python that has some of them"""
import random
import sqlite3
import statistics
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import closing
from dataclasses import dataclass
from typing import Annotated, Any

import weft

CHANCE = random.Random(1)
ITEMS = [(f"{number:08}", CHANCE.randbytes(100)) for number in CHANCE.sample(range(10**8), 100_000)]
KEYS = [key for key, _ in CHANCE.sample(ITEMS, len(ITEMS))]
SYNCED = ITEMS[:2_000]
# Twenty letters at a time, at random places.
TYPED = [at + more for size in range(0, 20_000, 20) for at in [CHANCE.randint(0, size)] for more in range(20)]
Rates = Iterator[tuple[str, float]]


def rate(work: Callable[[Any], object], inputs: Sequence[Any]) -> float:
    begun = time.perf_counter()
    for one in inputs:
        work(one)
    return len(inputs) / (time.perf_counter() - begun)


@dataclass
class Line:
    product: str
    quantity: Annotated[int, weft.Counter]


@dataclass
class Order:
    customer: str
    lines: list[Line]


def of_records(r: weft.Replica) -> Rates:
    def sell(order: Order) -> None:
        order.lines[3].quantity += 1

    orders, keys = r.documents(Order, "order:"), [f"order:{number}" for number in range(1000)]
    order = Order("Ada", [Line(f"product {number}", 1) for number in range(10)])
    yield "records of ten rows, put", rate(lambda key: orders.update({key: order}), keys)
    yield "such records, read", rate(lambda key: orders[key], keys * 3)
    yield "such records, one field edited", rate(lambda key: orders.edit(key, customer="Grace"), keys)
    yield "such records, one row edited", rate(lambda key: orders.edit(key, sell), keys)


def of_weft(place: str) -> Rates:
    def put(item: tuple[str, bytes]) -> None:
        r[item[0]] = item[1]

    def spin() -> None:
        while not done.is_set():
            pass

    with weft.open(place) as r:
        yield "durable writes", rate(put, SYNCED)
    with weft.open(place, ack="memory") as r:
        rate(put, ITEMS)
        r.wait()
        yield "reads by key", rate(lambda key: r[key], KEYS)
        text, counter, done = r.text("text"), r.counter("counter"), threading.Event()
        yield "letters typed", rate(lambda at: text.insert(at, "x"), TYPED)
        assert len(text) == len(TYPED)
        yield from of_records(r)
        threading.Thread(target=spin).start()
        yield "increments beside a busy thread", rate(counter.increment, [1] * 100_000)
        done.set()


def of_sqlite3(place: str) -> Rates:
    with closing(sqlite3.connect(f"{place}/db", isolation_level=None)) as db:
        db.executescript("pragma journal_mode = wal; pragma synchronous = full;"
                         "create table t (key text primary key, value blob) without rowid")
        yield "durable writes", rate(lambda item: db.execute("replace into t values (?, ?)", item), SYNCED)
        db.execute("begin").executemany("replace into t values (?, ?)", ITEMS).execute("commit")
        yield "reads by key", rate(lambda key: db.execute("select value from t where key = ?", [key]).fetchone(), KEYS)


def of_lmdb(place: str) -> Rates:
    import lmdb

    def put(items: Sequence[tuple[str, bytes]]) -> None:
        with db.begin(write=True) as change:
            for key, value in items:
                change.put(key.encode(), value)

    def get(key: str) -> object:
        with db.begin() as state:
            return state.get(key.encode())

    with lmdb.open(place, map_size=2**30, sync=True) as db:
        yield "durable writes", rate(put, [[one] for one in SYNCED])
        put(ITEMS)
        yield "reads by key", rate(get, KEYS)
        with db.begin() as state:
            yield "reads of one snapshot", rate(lambda key: state.get(key.encode()), KEYS)


def of_pycrdt(place: str) -> Rates:
    import pycrdt

    text = pycrdt.Doc().get("text", type=pycrdt.Text)
    yield "letters typed", rate(lambda at: text.insert(at, "x"), TYPED)
    assert len(text) == len(TYPED)


def main() -> None:
    known = {"weft": of_weft, "sqlite3": of_sqlite3, "lmdb": of_lmdb, "pycrdt": of_pycrdt}
    systems = {name: known[name] for name in ["weft", *sys.argv[1:]]}
    rows: dict[str, dict[str, list[float]]] = {}
    for _ in range(5):
        for name, measure in systems.items():
            with tempfile.TemporaryDirectory(dir="build") as place:
                for row, found in measure(place):
                    rows.setdefault(row, {}).setdefault(name, []).append(found)
    print(f"| a second | {' | '.join(systems)} |\n{'| --- ' * (len(systems) + 1)}|")
    for row, rates in rows.items():
        cells = [f"{statistics.median(rates[name]):,.0f}" if name in rates else "" for name in systems]
        print(f"| {row} | {' | '.join(cells)} |")


if __name__ == "__main__":
    main()
