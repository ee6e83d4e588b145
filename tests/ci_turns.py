#!/usr/bin/env python3
"""Chooses what CI runs beside the tests and lint. Prints the names of the turns.

usage: tests/ci_turns.py [TURN_THAT_CANNOT_RUN...]

Turns whose paths the recent commits changed come first, then the others. Both groups rotate with the number of
commits. A turn is taken if its minutes still fit. The minutes are estimates, so no result depends on a clock."""
import fnmatch
import subprocess
import sys

RECENT_COMMITS = 20
# About what 45 minutes leave after the installation of packages, the tests under sanitizers, and lint.
MINUTES_MAX = 13

# Name, minutes on two cores, and the paths that call for it.
TURNS = [
    ("install", 13, ["include/*", "meson.build", "examples/*", "tests/install/*", "docs/embedding.md"]),
    ("packages", 5, ["debian/*", "CMakeLists.txt", "meson.build", "subprojects/*", "tests/install/*"]),
    ("release", 13, ["replica/*", "recovery/*", "simulator/*", "election/*", "bench/*"]),
    ("tsan", 7, ["replica/runtime/*", "replica/api/*", "replica/state/read_gate.*", "transport/*", "server/http/*"]),
    ("arm64", 9, ["base/*", "replica/state/read_gate.*", "tests/memory_order/*", "tests/other_machine/*"]),
    ("newest", 4, ["transport/*", "json/*", "server/http/*", "tests/newest/*"]),
    ("fuzz", 13, ["*codec*", "transport/wire*", "json/*", "server/import/*", "server/redis/*", "recovery/disk/*",
                  "recovery/stores/*", "tests/fuzz/*"]),
]


def git(*arguments):
    return subprocess.run(["git", *arguments], capture_output=True, text=True).stdout.split()


def choose(changed, commits, turns=TURNS):
    def rotated(group):
        first = (commits // 4 + commits % 4) % max(len(group), 1)
        return group[first:] + group[:first]

    called = [turn for turn in turns if any(fnmatch.filter(changed, pattern) for pattern in turn[2])]
    others = [turn for turn in turns if turn not in called]
    # Every fourth commit begins with the others, so that long work in one folder does not leave them out.
    if commits % 4 == 3:
        called, others = others, called
    chosen, minutes = [], 0
    for name, takes, _ in rotated(called) + rotated(others):
        if minutes + takes <= MINUTES_MAX:
            chosen.append(name)
            minutes += takes
    return chosen


if __name__ == "__main__":
    paths = git("log", f"-{RECENT_COMMITS}", "--name-only", "--format=")
    count = int((git("rev-list", "--count", "HEAD") or [0])[0])
    print(*choose(paths, count, [turn for turn in TURNS if turn[0] not in sys.argv[1:]]))
