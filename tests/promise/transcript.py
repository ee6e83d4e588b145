#!/usr/bin/env python3
"""Plays scenario.py on a build, and compares what it prints with the transcript of the last release.

usage: tests/promise/transcript.py BUILD_FOLDER [--record]

With --record, the build must be that of the release."""
import difflib
import hashlib
import os
import pathlib
import re
import subprocess
import sys
import tempfile

import differences

RELEASE = "711fcb8"
HERE = pathlib.Path(__file__).resolve().parent
RECORDED = HERE / f"transcript-{RELEASE}.txt"


def play(build):
    environment = {name: text for name, text in os.environ.items() if not name.startswith("WEFT_")}
    environment.update(PYTHONPATH=str(build / "python"), PYTHONUTF8="1", PYTHONDONTWRITEBYTECODE="1", TZ="UTC")
    with tempfile.TemporaryDirectory(dir="/tmp") as place:  # short, for sockets
        return subprocess.check_output([sys.executable, HERE / "scenario.py", build / "node/weft"], cwd=place,
                                       env=environment, encoding="utf-8")


def sections(transcript):
    return dict(re.findall(r"^## ([^\n]*)\n(.*?)(?=^## |\Z)", transcript, re.M | re.S))


def differing_sections(recorded, played):
    """Their diffs. Each name has a checksum of today's text, so that a line of the list allows only that text."""
    old, new = sections(recorded), sections(played)
    out = {}
    for name in {**old, **new}:
        before, now = old.get(name, ""), new.get(name, "")
        if before != now:
            diff = difflib.unified_diff(before.splitlines(True), now.splitlines(True), RELEASE, "today")
            out[f"transcript: {name}, {hashlib.sha256(now.encode()).hexdigest()[:8]}"] = "".join(diff)
    return out


def main(arguments):
    if not arguments or arguments[1:] not in ([], ["--record"]):
        return __doc__
    played = play(pathlib.Path(arguments[0]).resolve())
    if "--record" in arguments:
        RECORDED.write_text(played, encoding="utf-8")
        return 0
    found = differing_sections(RECORDED.read_text(encoding="utf-8"), played)
    problems = differences.problems(RELEASE, found, ["transcript: "])
    for what, diff in found.items():
        if any(what in problem for problem in problems):
            print(what, diff, sep="\n")
    print(f"{len(sections(played))} sections, of which {len(found)} differ", *problems, sep="\n")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
