#!/usr/bin/env python3
"""Replays editing traces on weft's texts and on other libraries, in interleaved rounds, and writes the table and the
plot of docs/benchmarks.md.

usage: bench/texts.py TRACES [--rounds N] [--without LIBRARY]...
  TRACES      a folder with automerge-paper.json.gz, rustcode.json.gz, sveltecomponent.json.gz and
              friendsforever.json.gz, in the format of github.com/josephg/editing-traces
  --rounds N  5 if not given. ywasm and automerge, which take minutes, run in the first one only
  --without LIBRARY  leaves one out"""
import argparse
import collections
import json
import math
import os
import pathlib
import re
import statistics
import subprocess
import tempfile
from html import escape

ROOT = pathlib.Path(__file__).resolve().parent.parent
BUILD = ROOT / "build/release/bench"
PAGE = ROOT / "docs/benchmarks.md"
BEGIN, END = "<!-- made by ./dev bench texts: begin -->", "<!-- made by ./dev bench texts: end -->"
TRACES = ["automerge-paper", "rustcode", "sveltecomponent", "friendsforever"]
LIBRARIES = ["yjs", "ywasm", "loro-crdt", "json-joy", "automerge"]
SLOW = ["ywasm", "automerge"]
PAPER = "automerge-paper"
# What one row of the table says, and how it is called where it is measured.
ROWS = [
    ("one by one, ms", PAPER, "local"), ("the same with an encoded delta each, ms", PAPER, "local_deltas"),
    ("these deltas applied elsewhere, ms", PAPER, "remote_deltas"),
    ("two people at once (friendsforever), ms", "friendsforever", "concurrent"),
    ("load, read and make one edit, ms", PAPER, "load"),
    ("the same of a small text (sveltecomponent), ms", "sveltecomponent", "load"),
    ("saved, KB", PAPER, "bytes"), ("saved and packed with Zstd, KB", PAPER, "zstd"),
    ("saved, if older edits need not merge, KB", PAPER, "least_bytes"),
    ("the same packed with Zstd, KB", PAPER, "least_zstd"),
]
Figures = dict[tuple[str, str, str], float]


def run_weft(traces: str) -> Figures:
    with tempfile.NamedTemporaryFile() as out:
        subprocess.run([BUILD / "bench_text", f"--benchmark_out={out.name}", "--benchmark_out_format=json",
                        "--benchmark_min_time=0.2"], env={**os.environ, "WEFT_TRACES": traces}, check=True,
                       stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        found = json.loads(pathlib.Path(out.name).read_text())["benchmarks"]
    figures: Figures = {}
    for one in found:
        if one["name"].startswith("letter_on_the_wire"):
            figures["weft", one["name"].split(":")[1], "letter_bytes"] = one["bytes_each"]
            continue
        name, trace = re.match(r"(\w+)/trace:(\d)", one["name"]).groups()  # type: ignore[union-attr]
        figures["weft", TRACES[int(trace)], name] = one["real_time"]
        counters = {"bytes": 1e3, "zstd_bytes": 1e3, "memory_bytes": 1e3}
        for counter, scale in counters.items():
            if counter in one:
                called = "zstd" if counter == "zstd_bytes" else counter
                figures["weft", TRACES[int(trace)], called] = one[counter] / scale
    for size in ("bytes", "zstd"):  # weft has one encoding
        figures["weft", PAPER, f"least_{size}"] = figures["weft", PAPER, size]
    return figures


def run_others(traces: str, libraries: list[str]) -> Figures:
    figures: Figures = {}
    for library in libraries:  # each in its own process, so that none collects the garbage of another
        printed = subprocess.check_output(
            ["node", ROOT / "bench/peers/text.js", traces], text=True,
            env={**os.environ, "NODE_PATH": str(ROOT / "build/npm/bench/peers/node_modules"), "WEFT_PEERS": library})
        for one in map(json.loads, printed.splitlines()):
            figures[library, one["trace"], one["measure"]] = one["value"]
    return figures


def shown(number: float) -> str:
    return f"{number:,.0f}" if number >= 100 else f"{number:.3g}"


def table(medians: Figures, libraries: list[str]) -> str:
    lines = ["| | weft | " + " | ".join(libraries) + " | weft compared with the best |",
             "| --- |" + " --- |" * (len(libraries) + 2)]
    for label, trace, measure in ROWS:
        cells = [medians[library, trace, measure] for library in ["weft", *libraries]]
        ratio = min(cells[1:]) / cells[0]
        beside = f"{100 / ratio:.0f} % of its {'time' if label.endswith('ms') else 'size'}"
        lines.append(f"| {label} | " + " | ".join(map(shown, cells)) + f" | {beside} |")
    gap = medians["weft", PAPER, "local"] / medians["weft", PAPER, "local_gap_buffer"]
    tenfold = medians["weft", PAPER, "local_tenfold"] / medians["weft", PAPER, "local"]
    lines += ["", f"Applying edits one at a time is {gap:.1f} times slower than a plain gap buffer, which keeps no "
              f"merge data. Ten times as many edits take {tenfold:.1f} times as long. The text takes "
              f"{medians['weft', PAPER, 'memory_bytes']:,.0f} KB of memory. One typed letter takes "
              f"{medians['weft', '1', 'letter_bytes']:.0f} bytes to another replica, and "
              f"{medians['weft', '100', 'letter_bytes']:.1f} in runs of 100 changes."]
    return "\n".join(lines)


def plot(medians: Figures) -> str:
    """Bars on a logarithmic axis, in groups."""
    labels = ["one by one", "with a delta each", "deltas applied elsewhere", "two people at once"]
    groups = [(label, trace, measure) for label, (_, trace, measure) in zip(labels, ROWS)]
    colours = {"weft": "#b3432b", "json-joy": "#2b6cb3", "loro-crdt": "#4d8f4d", "yjs": "#8a6fb3", "ywasm": "#999",
               "automerge": "#c9962b"}
    colours = {name: colour for name, colour in colours.items() if (name, PAPER, "local") in medians}
    values = [medians[library, trace, measure] for _, trace, measure in groups for library in colours]
    low, high = math.floor(math.log10(min(values))), math.ceil(math.log10(max(values)))
    left, top, bar, width = 300, 60, 17, 420
    height = top + len(groups) * (bar * len(colours) + 18) + 40

    def at(value: float) -> float:
        return left + width * (math.log10(value) - low) / (high - low)

    out = [f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 840 {height}" font-family="DejaVu Sans, sans-serif" '
           'font-size="13" fill="#333">', "  <title>How long texts take</title>",
           f'  <rect width="840" height="{height}" rx="6" fill="#fbfaf7"/>',
           '  <text x="20" y="28" font-size="15" font-weight="bold">How people wrote, replayed: milliseconds, '
           "less is better</text>"]
    for power in range(low, high + 1):
        x = at(10.0 ** power)
        out.append(f'  <path d="M{x:.0f} {top - 8} V{height - 34}" stroke="#ddd9cf"/>')
        out.append(f'  <text x="{x:.0f}" y="{height - 14}" text-anchor="middle">{10.0 ** power:g}</text>')
    y = top
    for label, trace, measure in groups:
        out.append(f'  <text x="{left - 80}" y="{y + 44}" text-anchor="end">{escape(label)}</text>')
        for library, colour in colours.items():
            value = medians[library, trace, measure]
            out.append(f'  <text x="{left - 8}" y="{y + 12}" text-anchor="end" font-size="11">{library}</text>')
            out.append(f'  <rect x="{left}" y="{y + 1}" width="{at(value) - left:.1f}" height="{bar - 3}" '
                       f'fill="{colour}"/>')
            out.append(f'  <text x="{at(value) + 6:.1f}" y="{y + 12}" font-size="11">{shown(value)}</text>')
            y += bar
        y += 18
    return "\n".join([*out, "</svg>", ""])


def main() -> None:
    words = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    words.add_argument("traces")
    words.add_argument("--rounds", type=int, default=5)
    words.add_argument("--without", action="append", default=[], choices=LIBRARIES)
    given = words.parse_args()
    libraries = [library for library in LIBRARIES if library not in given.without]
    rounds: dict[tuple[str, str, str], list[float]] = collections.defaultdict(list)
    for number in range(given.rounds):
        print(f"round {number + 1} of {given.rounds}", flush=True)
        others = run_others(given.traces, [x for x in libraries if x not in SLOW or number == 0])
        for key, value in {**run_weft(given.traces), **others}.items():
            rounds[key].append(value)
    medians = {key: statistics.median(all_values) for key, all_values in rounds.items()}
    (ROOT / "docs/benchmarks-text.svg").write_text(plot(medians))
    page = PAGE.read_text()
    before, rest = page.split(BEGIN)
    PAGE.write_text(before + BEGIN + "\n" + table(medians, libraries) + "\n" + END + rest.split(END)[1])
    print(table(medians, libraries))


if __name__ == "__main__":
    main()
