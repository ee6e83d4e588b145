#!/usr/bin/env python3
"""How well does the simulator find bugs? Builds it once from a copy of the sources with every bug of bugs.py
behind a switch, and runs seeds with one after the other switched on. A seed finds a bug if it fails with the bug
and passes without.

usage: tests/sim/planted/plant.py [--check] [--seeds N] [--minutes N] [NAME...]
  --check      only looks whether every bug still fits the sources
  --seeds N    how many seeds a bug may take (default 2000)
  --minutes N  how long to search after the build (default 30); the bugs take turns
  NAME         only these bugs"""
import argparse
import concurrent.futures
import functools
import os
import pathlib
import re
import shutil
import subprocess
import sys
import time

from bugs import (ARCHIVE_BUGS, AREA_BUGS, AREA_PRESENCE_BUGS, BUGS, ELECTION_BUGS, FEATURE_BUGS, HEALING_BUGS,
                  MAP_BUGS, PAGING_BUGS, PLAN_BUGS, PRESENCE_BUGS, RELAY_BUGS, VALUE_BUGS)

ROOT = pathlib.Path(__file__).resolve().parents[3]
PLACE = ROOT / "build" / "planted"
SEEDS_PER_TURN = 10
SWITCH = """#pragma once
#include <cstdlib>
// Which bug is switched on: 1 for the first, 0 for none.
inline const int weft_planted = [] {
    const char* which = std::getenv("WEFT_PLANTED");
    return which == nullptr ? 0 : std::atoi(which);
}();
"""


ALL = BUGS + PLAN_BUGS + ARCHIVE_BUGS + ELECTION_BUGS + AREA_BUGS + VALUE_BUGS + PRESENCE_BUGS + AREA_PRESENCE_BUGS
ALL += FEATURE_BUGS + HEALING_BUGS + MAP_BUGS + PAGING_BUGS + RELAY_BUGS
NAMES = list(dict.fromkeys(name for name, *_ in ALL))  # one bug may stand at several places
# The option of the worlds in which a bug is looked for, if they need one.
WORLDS = {name: "--plans" for name, *_ in PLAN_BUGS} | {name: "--areas" for name, *_ in AREA_BUGS}
WORLDS |= {name: "--values" for name, *_ in VALUE_BUGS}
WORLDS |= {name: "--presence" for name, *_ in PRESENCE_BUGS}
WORLDS |= {name: "--presence --areas" for name, *_ in AREA_PRESENCE_BUGS}
WORLDS |= {name: "--features all" for name, *_ in FEATURE_BUGS + HEALING_BUGS}
WORLDS |= {name: "--reach" for name, *_ in MAP_BUGS}
WORLDS |= {name: "--relays" for name, *_ in RELAY_BUGS}
# Those that tests find, with seeds of their own: which program, and which of its tests.
BY_TESTS = {name: ("test_sim", "simulated_archive,simulated_revert") for name, *_ in ARCHIVE_BUGS}
BY_TESTS |= {name: ("test_replica_state", "paging/packing_cannot_be_observed") for name, *_ in PAGING_BUGS}
BY_TESTS |= {name: ("test_election", "raft_voters") if path.startswith("election/") else
             ("test_sim", "simulated_election") for name, path, *_ in ELECTION_BUGS}


def planted_sources():
    """The text of each file that has bugs, with all of them in it."""
    texts = {}
    for name, path, text, planted in ALL:
        source = (ROOT / path).read_text()
        if source.count(text) != 1:
            raise SystemExit(f"bug {name} does not fit {path} any more: its text stands there "
                             f"{source.count(text)} times. Change tests/sim/planted/bugs.py")
        fresh = texts.get(path, source)
        if fresh.count(text) != 1:
            raise SystemExit(f"bug {name} overlaps another one in {path}")
        texts[path] = fresh.replace(text, planted.replace("PLANTED", f"(weft_planted == {NAMES.index(name) + 1})"))
    return texts


def write_if_other(path, text):
    if not path.exists() or path.read_text() != text:
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)


def build(programs):
    """Builds sim_main and these programs of tests/.
    Only what changed is written, so that a second time little is compiled."""
    source, out = PLACE / "source", PLACE / "out"
    planted = planted_sources()
    listed = subprocess.run(["git", "-C", ROOT, "ls-files", "-co", "--exclude-standard"], check=True,
                            capture_output=True, text=True).stdout.split("\n")
    names = {name for name in listed if (ROOT / name).is_file()}
    for name in names:
        path, target = ROOT / name, source / name
        if name in planted:
            write_if_other(target, planted[name])
        elif not target.exists() or target.read_bytes() != path.read_bytes():
            target.parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(path, target)
    for target in source.rglob("*"):
        if target.is_file() and str(target.relative_to(source)) not in names | {"planted.hpp"}:
            target.unlink()
    write_if_other(source / "planted.hpp", SWITCH)
    if not (out / "build.ninja").exists():
        subprocess.run(["meson", "setup", "--buildtype", "release", "-Dexamples=false", "-Dwerror=false",
                        f"-Dcpp_args=-include {source}/planted.hpp", out, source], check=True)
    subprocess.run(["ninja", "-C", out, "tests/sim_main", *(f"tests/{one}" for one in programs)], check=True)
    return out / "tests" / "sim_main"


def run(command, number):
    """What the command reports as wrong with that bug switched on, or with none for 0."""
    done = subprocess.run(command, text=True, errors="replace", stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          env={**os.environ, "WEFT_PLANTED": str(number), "WEFT_WORLDS": "all"})
    if done.returncode == 0:
        return []
    return (re.findall(r'error: in "(.*?)"', done.stdout) or re.findall(r"WRONG: (.*)", done.stdout) or
            [f"ended with status {done.returncode}"])


def hunt(program, name, seeds, deadline, without_bug):
    """How one of these seeds shows the bug; None if none does. Tests have seeds of their own, and run once."""
    number = NAMES.index(name) + 1
    for seed in seeds:
        if time.monotonic() >= deadline or (name in BY_TESTS and seed > 1):
            break
        if name in BY_TESTS:
            command = (program.with_name(BY_TESTS[name][0]), f"--run_test={BY_TESTS[name][1]}", "--color_output=no")
            return next((f"test {case}" for case in run(command, number) if case not in without_bug(command)), None)
        command = (program, str(seed), "--until-failure", *WORLDS.get(name, "").split())
        wrong = run(command, number)
        if wrong and not without_bug(command):
            return f"seed {seed:5}  {wrong[0][:110]}"
    return None


def search(program, names, seeds_max, minutes):
    """Prints each bug as it is found. Returns the others."""
    deadline = time.monotonic() + 60 * minutes
    without_bug = functools.cache(lambda command: run(command, 0))
    left = list(names)
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        for first in range(1, seeds_max + 1, SEEDS_PER_TURN):
            seeds = range(first, min(first + SEEDS_PER_TURN, seeds_max + 1))
            hunts = {name: pool.submit(hunt, program, name, seeds, deadline, without_bug) for name in left}
            for name, found in hunts.items():
                if found.result():
                    left.remove(name)
                    print(f"{name:40} {found.result()}", flush=True)
            if time.monotonic() >= deadline:
                print("the time is over")
                break
            if set(left) <= set(BY_TESTS):
                break
            print(f"after seed {seeds[-1]}: {len(left)} bugs left", flush=True)
    return left


def main():
    words = argparse.ArgumentParser(usage=__doc__.split("usage: ")[1])
    words.add_argument("--check", action="store_true")
    words.add_argument("--seeds", type=int, default=2000)
    words.add_argument("--minutes", type=float, default=30)
    words.add_argument("names", nargs="*")
    given = words.parse_args()
    unknown = set(given.names) - set(NAMES)
    if unknown:
        raise SystemExit(f"no such bug: {', '.join(sorted(unknown))}")
    if given.check:
        print(f"{len(NAMES)} bugs fit {len(planted_sources())} files")
        return 0
    names = list(dict.fromkeys(given.names)) or NAMES
    program = build(sorted({BY_TESTS[name][0] for name in names if name in BY_TESTS}))
    missed = search(program, names, given.seeds, given.minutes)
    for name in missed:
        print(f"{name:40} NOT FOUND")
    print(f"{len(names) - len(missed)} of {len(names)} found")
    return 1 if missed else 0


if __name__ == "__main__":
    sys.exit(main())
