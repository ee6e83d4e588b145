#!/usr/bin/env python3
"""Runs simulated worlds on all cores for some minutes, and groups the failures by message.

usage: ./dev sim --minutes N [--seed FIRST] [--seeds MOST] [options of the worlds; default: --mixed]"""
import argparse
import collections
import concurrent.futures
import itertools
import os
import pathlib
import re
import subprocess
import sys
import time

SEED_FILE = pathlib.Path(__file__).resolve().parents[1] / "seed"
WORLDS_PER_SEED = 1_000_000
PROGRESS_S = 10
Failure = collections.namedtuple("Failure", "seed kind message replay")


def run_world(program, seed, options, env=None):
    """How that world fails, or None."""
    done = subprocess.run([program, str(seed), "--until-failure", *options], env=env, text=True, errors="replace",
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    if done.returncode == 0:
        return None
    found = [re.search(rf"^ *{label}: (.*)", done.stdout, re.M) for label in ("failure", "WRONG", "replay")]
    if not all(found):
        raise SystemExit(done.stdout or f"{program} ended with status {done.returncode}")
    failure = Failure(seed, *(one[1] for one in found))
    check = re.search(r".*(check failed|Assertion).*", done.stdout)
    return failure._replace(kind=check[0], message=check[0]) if check and failure.kind == "aborted" else failure


def sweep(run, seeds, seconds):
    """The number of worlds that ran, and their failures. Ctrl-C ends it early."""
    cores = len(os.sched_getaffinity(0))
    started = shown = time.monotonic()
    worlds, failures = 0, []
    with concurrent.futures.ThreadPoolExecutor(cores) as pool:
        running = {pool.submit(run, seed) for seed in itertools.islice(seeds, cores)}
        try:
            while running:
                done, running = concurrent.futures.wait(running, PROGRESS_S, concurrent.futures.FIRST_COMPLETED)
                worlds += len(done)
                failures += filter(None, (one.result() for one in done))
                now = time.monotonic()
                if now - started < seconds:
                    running |= {pool.submit(run, seed) for seed in itertools.islice(seeds, len(done))}
                if now - shown >= PROGRESS_S:
                    shown = now
                    print(f"{now - started:.0f} of {seconds:.0f} s: {worlds} worlds, {len(failures)} failed",
                          flush=True)
        except KeyboardInterrupt:
            print("interrupted")
    return worlds, failures


def report(failures):
    groups = collections.defaultdict(list)
    for one in sorted(failures):
        groups[one.kind].append(one)
    for group in sorted(groups.values(), key=len, reverse=True):
        print(f"\n{len(group)} x {group[0].message}")
        for one in group:
            print(f"    {one.replay}")


def main():
    parser = argparse.ArgumentParser(usage=__doc__.split("usage: ")[1], allow_abbrev=False)
    parser.add_argument("program", help=argparse.SUPPRESS)
    parser.add_argument("--minutes", type=float, required=True)
    parser.add_argument("--seed", type=int, default=int(SEED_FILE.read_text()) * WORLDS_PER_SEED)
    parser.add_argument("--seeds", type=int, default=0)
    args, options = parser.parse_known_args()
    if not args.minutes > 0 or args.seeds < 0:
        parser.error("--minutes and --seeds must be above 0")
    for before, word in zip(["", *options], options):
        if word.isdigit() and before not in ("--replicas", "--ms", "--events", "--cache-bytes"):
            parser.error(f"with --minutes, give the first seed as --seed {word}")
    seeds = itertools.islice(itertools.count(args.seed), args.seeds or None)
    worlds, failures = sweep(lambda seed: run_world(args.program, seed, options or ["--mixed"]), seeds,
                             60 * args.minutes)
    report(failures)
    print(f"\n{worlds} worlds from seed {args.seed} on, {len(failures)} failed")
    return 2 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
