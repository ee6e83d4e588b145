#!/usr/bin/env python3
"""Chooses what CI runs beside the tests and lint. Prints the name of one turn, and its usual minutes.

usage: tests/ci_turns.py [TURN_THAT_CANNOT_RUN...]

Turns whose paths the recent commits changed come first, then the others. Both groups rotate with the number of
commits."""
import fnmatch
import subprocess
import sys

RECENT_COMMITS = 20

# Name, and the paths that call for it.
TURNS = [
    ("install", ["include/*", "meson.build", "examples/*", "tests/install/*", "docs/install.md", "packaging/*"]),
    ("packages", ["debian/*", "CMakeLists.txt", "meson.build", "pyproject.toml", "subprojects/*", "tests/install/*",
                  "units/*"]),
    ("release", ["replica/*", "recovery/*", "simulator/*", "election/*", "bench/*"]),
    ("asan", ["server/*", "node/*", "c_api/*", "python/*"]),
    ("tsan", ["replica/runtime/*", "replica/api/*", "replica/state/read_gate.*", "transport/*", "server/http/*"]),
    ("arm64", ["base/*", "replica/state/read_gate.*", "tests/memory_order/*", "tests/other_machine/*"]),
    ("newest", ["transport/*", "json/*", "server/http/*", "tests/newest/*", "environment.yml"]),
    ("fuzz", ["*codec*", "transport/wire*", "json/*", "server/import/*", "server/redis/*", "recovery/disk/*",
              "recovery/stores/*", "tests/fuzz/*"]),
    ("windows", ["base/system/*", "packaging/windows/*", "tests/windows/*", "transport/*", "recovery/disk/*"]),
]
# On two cores, after the steps of every commit. Estimated from the builds that each turn needs.
USUAL_MINUTES = {"install": 22, "packages": 15, "release": 20, "asan": 18, "tsan": 12, "arm64": 15, "newest": 7,
                 "fuzz": 20, "windows": 25}


def git(*arguments):
    return subprocess.run(["git", *arguments], capture_output=True, text=True).stdout.split()


def choose(changed, commits, turns=TURNS):
    def rotated(group):
        first = (commits // 4 + commits % 4) % max(len(group), 1)
        return group[first:] + group[:first]

    called = [turn for turn in turns if any(fnmatch.filter(changed, pattern) for pattern in turn[1])]
    others = [turn for turn in turns if turn not in called]
    # Every fourth commit begins with the others, so that long work in one folder does not leave them out.
    if commits % 4 == 3:
        called, others = others, called
    return (rotated(called) + rotated(others))[0][0]


if __name__ == "__main__":
    paths = git("log", f"-{RECENT_COMMITS}", "--name-only", "--format=")
    count = int((git("rev-list", "--count", "HEAD") or [0])[0])
    chosen = choose(paths, count, [turn for turn in TURNS if turn[0] not in sys.argv[1:]])
    print(chosen, USUAL_MINUTES[chosen])
