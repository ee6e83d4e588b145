#!/usr/bin/env python3
"""Runs bench/trees.cpp and Loro's tree in turns, and prints the medians as the table of docs/benchmarks.md.

usage: bench/trees.py [ROUNDS]    5 if not given"""
import json
import os
import pathlib
import statistics
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parent.parent
ROWS = {
    "insert_us": "insert a node, µs",
    "move_us": "move a leaf, µs",
    "subtree_move_us": "move a subtree, µs",
    "old_move_us": "merge a move that is 100,000 moves old, µs",
    "snapshot_kb": "saved after 100,000 moves, KB",
    "first_read_us": "first reading of the tree, µs",
}
Figures = dict[str, float]


def run_weft() -> Figures:
    printed = subprocess.check_output([ROOT / "build/release/bench/bench_trees", "--benchmark_format=json"],
                                      stderr=subprocess.DEVNULL)
    found: Figures = json.loads(printed)["benchmarks"][0]
    return found


def run_loro() -> Figures:
    modules = {"NODE_PATH": str(ROOT / "build/npm/bench/peers/node_modules")}
    found: Figures = json.loads(subprocess.check_output(["node", ROOT / "bench/peers/tree.js"],
                                                        env={**os.environ, **modules}))
    return found


def median_of(rounds: list[Figures], name: str) -> str:
    if name not in rounds[0]:
        return ""
    middle = statistics.median(one[name] for one in rounds)
    return f"{middle:,.{1 if middle < 100 else 0}f}"


def main() -> None:
    rounds = [(run_weft(), run_loro()) for _ in range(int(sys.argv[1]) if len(sys.argv) > 1 else 5)]
    print("| 10,000 nodes | weft | Loro, as WebAssembly |\n| --- | --- | --- |")
    for name, title in ROWS.items():
        print("|", " | ".join([title, *(median_of([one[side] for one in rounds], name) for side in (0, 1))]), "|")


if __name__ == "__main__":
    main()
