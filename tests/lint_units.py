#!/usr/bin/env python3
"""clang-tidy on many files in little time. Prints the findings; exits 1 if there are any.

usage: tests/lint_units.py [--units N] FILE...

The sources of one folder are checked together, 16 at a time, because most of the time goes into the headers of
libraries. That leaves out the static analyzer and the check of includes, which see only a main file: tests/lint_one
has them. With --units, only so many groups are checked: those of the files that are named first.
Needs the tree configured in build/lint."""
import argparse
import concurrent.futures
import json
import os
import pathlib
import re
import shlex
import subprocess
import sys

BUILD = pathlib.Path("build/lint").resolve()
SOURCES_MAX = 16
CHECKS = "-clang-analyzer-*,-misc-include-cleaner,-bugprone-suspicious-include"


def units_of(files):
    """Lists of sources, each with the compiler's options. A header is checked with the source of its name."""
    options = {}
    for entry in json.loads((BUILD / "compile_commands.json").read_text()):
        kept = [word for word in shlex.split(entry["command"]) if word.startswith(("-I", "-D", "--std="))]
        options[os.path.relpath(BUILD / entry["file"])] = (entry["output"].split(".p/")[0], kept)
    groups = {}
    for path in dict.fromkeys(files):
        source = re.sub(r"\.hpp$", ".cpp", path)
        if source in options:
            program, kept = options[source]
            groups.setdefault((os.path.dirname(source), program), (kept, {}))[1][source] = None
        elif path.endswith(".hpp") and not path.startswith(("tests/install/", "base/system/windows/")):
            kept = ["-std=c++23", "-I.", f"-I{os.getcwd()}", f"-I{os.getcwd()}/include"]
            groups.setdefault((os.path.dirname(path), None), (kept, {}))[1][path] = None
    return [(kept, list(sources)[first:first + SOURCES_MAX]) for kept, sources in groups.values()
            for first in range(0, len(sources), SOURCES_MAX)]


def findings_in(number, kept, sources):
    unit = BUILD / f"lint_unit_{number}.cpp"
    unit.write_text("".join(f'#include "{os.path.abspath(source)}"\n' for source in sources))
    own = "|".join(re.escape(source[:-4]) for source in sources)
    ran = subprocess.run(["clang-tidy-22", "--quiet", f"--config-file={os.getcwd()}/.clang-tidy", f"--checks={CHECKS}",
                          f"--header-filter=/({own})\\.[ch]pp$", unit, "--", "-w", *kept],
                         cwd=BUILD, capture_output=True, text=True)
    found = [line for line in ran.stdout.splitlines() if re.search(r"(error|warning): ", line)]
    return found or [f"{sources[0]}: clang-tidy failed: {ran.stderr[-400:]}"] * (ran.returncode != 0)


def main():
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("--units", type=int)
    parser.add_argument("files", nargs="*")
    args = parser.parse_args()
    units = units_of(args.files)
    checked = units[:args.units]
    status = 0
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        for (_, sources), found in zip(checked, pool.map(lambda n: findings_in(n, *checked[n]), range(len(checked)))):
            print(f"    {os.path.dirname(sources[0])}: {len(sources)} files", *found, sep="\n", flush=True)
            status |= bool(found)
    if left_out := sum(len(sources) for _, sources in units[len(checked):]):
        print(f"    {left_out} more files are beyond the limit of {args.units} groups; ./dev lint checks them, too")
    return status


sys.exit(main())
