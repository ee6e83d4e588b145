#!/usr/bin/env python3
"""Runs a commit's own tests of Python, C and the program against a build of today.

usage: tests/promise/released_tests.py BUILD_FOLDER COMMIT [--all | FILE...]

Without --all, it leaves out each file that `./dev test` runs unchanged, with unchanged support code."""
import ast
import concurrent.futures
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys

import differences

ROOT = pathlib.Path(__file__).resolve().parents[2]
FILES = ["tests/node/*_test.py", "tests/c/*_test.py", "tests/python/*_test.py", "tests/examples/python_test.py",
         "tests/examples/tutorial_test.py"]
# What those tests may read. Their programs in C++ are not compiled again: they are the build's.
SUPPORT = ["tests", "examples", "docs", "debian", "README.md", "pyproject.toml", "include/weft/weft.h",
           ":!*_test.cpp", ":!*.hpp", ":!tests/seed", ":!tests/turn"]
PYTEST = ("tests/python/", "tests/examples/")
FILE_SECONDS_MAX = 1800


def git(*words):
    return subprocess.check_output(["git", "-C", ROOT, *words])


def support_of(tree, file):
    """The file with the modules that it imports, and the names of files and folders in their strings."""
    modules, names = set(), set()
    waiting = [file, *(["tests/python/conftest.py"] if file.startswith(PYTEST) else [])]
    while waiting:
        module = waiting.pop()
        if module in modules or not (tree / module).exists():
            continue
        modules.add(module)
        for node in ast.walk(ast.parse((tree / module).read_bytes())):
            if isinstance(node, (ast.Import, ast.ImportFrom)):
                imported = [node.module] if isinstance(node, ast.ImportFrom) else [one.name for one in node.names]
                waiting += [f"{folder}/{name}.py" for name in imported
                            for folder in (os.path.dirname(module), "tests/node")]
            elif isinstance(node, ast.Constant) and isinstance(node.value, str) and " " not in node.value:
                names.update(node.value.split("/"))
    return modules, names - {"tests", "docs", "node", "weft"}  # nearly all name these


def has_changed(tree, file, changed):
    """In doubt it has: a string that names any folder above a changed file counts."""
    modules, names = support_of(tree, file)
    return any(path in modules or (not path.endswith("_test.py") and names & set(path.split("/"))) for path in changed)


def counts(output):
    """How many cases passed, failed and were skipped."""
    found = re.search(r"^(\d+) passed, (\d+) failed, (\d+) skipped$", output, re.M)
    return [int(number) for number in found.groups()] if found else [0, 0, 0]


def failed_cases(file, status, output):
    """A file that ends without its summary fails as a whole, so that one listed case cannot hide the later ones."""
    names = [re.sub(r"^test\w+ \(\w+\.([\w.]+)\)", r"\1", line)  # the values of a subtest stay
             for line in re.findall(r"^(?:FAIL|ERROR): (.*)", output, re.M)]
    names += re.findall(r"^(?:FAILED|ERROR) \S*?::(.+?)(?: - .*)?$", output, re.M)
    is_complete = any(counts(output)) and len(names) >= counts(output)[1] and status == (1 if names else 0)
    return {f"{file}::{name}" for name in names + ([] if is_complete else ["(the whole file)"])}


def commands_of(build, tree, file):
    """Each with its environment. A file runs as often, and with such arguments, as today's file of that name."""
    if file.startswith(PYTEST):
        return [([tree / "tests/python/run_pytest", build], {"WEFT_TESTS": os.path.relpath(file, "tests/python")})]
    tests = json.loads((build / "meson-info/intro-tests.json").read_text())
    found = [([test["cmd"][0], tree / file, *test["cmd"][2:]], test["env"]) for test in tests
             if len(test["cmd"]) > 1 and test["cmd"][1].endswith(file)]
    return found or [([sys.executable, tree / file, "node/weft"], {})]


def run_file(build, tree, file):
    all_passed, all_failed = 0, set()
    for number, (command, environment) in enumerate(commands_of(build, tree, file), 1):
        log = tree / f"{file}.{number}.log"
        with log.open("w") as out:
            status = subprocess.call(["timeout", str(FILE_SECONDS_MAX), *command], cwd=build, stdout=out, stderr=out,
                                     stdin=subprocess.DEVNULL, env={**os.environ, **environment})
        output = log.read_text(errors="replace")
        passed, _, skipped = counts(output)
        failed = failed_cases(file, status, output)
        more = f", {len(failed)} fail, {skipped} are skipped: see {os.path.relpath(log)}" if failed or skipped else ""
        print(f"{file}: {passed} pass{more}", flush=True)
        all_passed += passed
        all_failed |= failed
    return all_passed, all_failed


def unpack(commit):
    tree = ROOT / "build/promise" / commit[:7]
    shutil.rmtree(tree, ignore_errors=True)
    (tree / "build").mkdir(parents=True)
    subprocess.run(["tar", "--extract", "--directory", tree], input=git("archive", commit), check=True)
    (tree / "build/npm").symlink_to(ROOT / "build/npm")
    return tree


def main(build, name, *wanted):
    commit = git("rev-parse", f"{name}^{{commit}}").decode().strip()
    differences.listed(commit, differences.LIST.read_text())  # a mistake there is better found before the tests
    tree = unpack(commit)
    files = sorted(str(path.relative_to(tree)) for pattern in FILES for path in tree.glob(pattern))
    if not files or set(wanted) - {"--all", *files}:
        sys.exit(f"{name} has no such test file\n{__doc__}")
    changed = git("diff", "--name-only", "--no-renames", "--diff-filter=a", commit, "--", *SUPPORT).decode().split()
    chosen = files if "--all" in wanted else wanted or [file for file in files if has_changed(tree, file, changed)]
    print(f"running {len(chosen)} of the {len(files)} test files of {commit[:7]}", flush=True)
    with concurrent.futures.ThreadPoolExecutor(2 * os.cpu_count()) as pool:
        results = list(pool.map(lambda file: run_file(pathlib.Path(build).resolve(), tree, file), chosen))
    problems = differences.problems(commit, [case for _, failed in results for case in failed], chosen)
    print(*problems, f"{sum(passed for passed, _ in results)} passed, {len(problems)} failed", sep="\n")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]) if len(sys.argv) > 2 else __doc__)
