#!/usr/bin/env python3
"""Counts the instructions of single operations with callgrind. Fails if one takes 3 % more than
bench/instructions.json records for the same compiler and kind of processor, or if a small request grows with
the data beside it.

usage: bench/instructions.py [--write]      --write records the counts"""
import concurrent.futures
import json
import pathlib
import platform
import re
import subprocess
import sys

BUILD = pathlib.Path("build/release")
RECORD = pathlib.Path("bench/instructions.json")
OPERATIONS = ["write", "read", "remote change", "INCR", "SADD", "HSET", "SET", "put record", "update record",
              "frozen read", "state transfer", "get order", "update order", "packed get order", "packed update order",
              "remote record", "update indexed order"]
MORE_MAX = 0.03
# Rows of bench_breadth that take at most twice the instructions beside thirty times the data.
SMALL_REQUESTS = ["edit in a list of maps, after a move", "move in a list of maps",
                  "move in a list of maps, and its undo", "format of a word",
                  "format of a word, with a subscriber", "write among subscribers of other keys",
                  "C: first field of a map", "C: size of a map",
                  "C: first field of a listing"]
Work = tuple[str, ...]  # a row of bench_breadth and its size, or an operation of counted_work
# Work, and how many times the instructions of which other work it may take.
BOUNDS: list[tuple[Work, float, Work]] = [
    *(((name, "3000"), 2, (name, "100")) for name in SMALL_REQUESTS),
    # A hundred rows would be one page, and a row that moves changes two.
    (("update, until a live result shows it", "9000"), 2, ("update, until a live result shows it", "300")),
    (("update of one element", "3000"), 2, ("get of a record with a long list", "3000")),
    (("update of one entry", "3000"), 2, ("get of a record with a long dictionary", "3000")),
    (("dry revert of a change of one key", "3000"), 0.4, ("dry revert of a change of keys all over the store", "3000")),
    (("APPEND",), 1.2, ("SETRANGE",))]
ON_OTHER_THREADS = ("update, until", "dry revert")  # how the names of such rows begin


def count(name: str, *size: str) -> int:
    profile = BUILD / f"bench/callgrind.{'_'.join((*name.split(), *size))}"
    program = BUILD / ("bench/bench_breadth" if size else "bench/counted_work")
    options = ["--toggle-collect=*::counted(*"]
    if all_threads := name.startswith(ON_OTHER_THREADS):
        options = [f"--{when}=(anonymous namespace)::counted(std::function<void ()> const&)"
                   for when in ("zero-before", "dump-after")]
    done = subprocess.run(["valgrind", "--tool=callgrind", f"--callgrind-out-file={profile}", *options,
                           str(program), name, *size], capture_output=True, text=True)
    counts = pathlib.Path(f"{profile}.1") if all_threads else profile
    collected = int(counts.read_text().split("totals:")[1]) if done.returncode == 0 else 0
    if collected == 0:
        raise SystemExit(f"{name}: nothing was counted\n{done.stdout}{done.stderr}")
    return collected // int(done.stdout)


def stays_small(bound: tuple[Work, float, Work]) -> bool:
    work, times, other = bound
    own, baseline = count(*work), count(*other)
    print(f"{work[0]:40} {own:9}, beside {baseline:9}" + ("" if own <= times * baseline else ": too many"))
    return own <= times * baseline


def main() -> int:
    with concurrent.futures.ThreadPoolExecutor(2) as pool:
        if not all(list(pool.map(stays_small, BOUNDS))):
            return 1
    command = json.loads((BUILD / "compile_commands.json").read_text())[0]["command"].split(" -")[0].split()
    version = subprocess.run([*command, "-v"], capture_output=True, text=True, check=True).stderr
    compiler = re.findall(r"\w+ version [\d.]+", version)[0] + " on " + platform.machine()
    records = json.loads(RECORD.read_text())
    with concurrent.futures.ThreadPoolExecutor() as pool:
        counts = dict(zip(OPERATIONS, pool.map(count, OPERATIONS)))
    if "--write" in sys.argv:
        records[compiler] = counts
        RECORD.write_text(json.dumps(records, indent=2) + "\n")
    if compiler not in records:
        print(f"{counts}\nnot compared: {RECORD} has no counts for {compiler}; --write records them")
        return 0
    more = {name: counts[name] / records[compiler][name] - 1 for name in OPERATIONS}
    for name in OPERATIONS:
        print(f"{name:20} {counts[name]:6}, recorded {records[compiler][name]:6}: {more[name]:+.1%}")
    if max(more.values()) < MORE_MAX:
        return 0
    print(f"{MORE_MAX:.0%} more is too much: see callgrind_annotate {BUILD}/bench/callgrind.NAME")
    return 1


if __name__ == "__main__":
    sys.exit(main())
