#!/usr/bin/env python3
"""Counts what `meson test` ran in a build directory: the cases where a program reports them, else
the program as one. Prints how to replay each failure and leaves "passed failed" in build/tally, then
what failed, a line each. Below a Python program stand its failed cases, each with its error."""
import json
import os
import pathlib
import re
import sys

CASES_MAX = 10  # that are named of one program
ERROR_LETTERS_MAX = 400
SLOWEST_SHOWN = 10


def shortened(text):
    half = ERROR_LETTERS_MAX // 2
    return text if len(text) <= ERROR_LETTERS_MAX else f"{text[:half]} ... {text[-half:]}"


def error_of(traceback):
    """The place in the test, the exception's first line, and its last one if it has several, as a diff does."""
    last = traceback.rpartition("Traceback (most recent call last):\n")[2]
    places = re.findall(r'^  File ".*", line (\d+), in test_', last, re.M)
    lines = [line for line in last.splitlines() if line.strip()]
    first = next((at for at, line in enumerate(lines) if not line.startswith(" ")), len(lines))
    message = lines[first:first + 1] + lines[first + 1:][-1:]
    return "".join(f"line {number}: " for number in places[:1]) + " ... ".join(map(shortened, message))


def pytest_failures(output):
    """A line for each failed case in pytest's report: the place in the test, and the error."""
    out = []
    for name, report in re.findall(r"^_+ (\S[^\n]*?) _+$\n(.*?)(?=^_+ \S|^=+ |\Z)", output, re.M | re.S):
        places = re.findall(r"_test\.py:(\d+): in test_", report, re.M)
        error = " ".join(re.findall(r"^E +(.*)", report, re.M))
        out.append(f"{name}: " + "".join(f"line {number}: " for number in places[:1]) + shortened(error))
    return out


def python_failures(test):
    """A line for each failed case in the report. A program that was ended has no report: then its last line."""
    streams = [test.get("stdout") or "", test.get("stderr") or ""]
    report = r"^={70}\n(?:FAIL|ERROR): ([^\n]*)\n.*?^-{70}\n(.*?)(?=^={70}$|^-{70}\nRan |\Z)"
    cases = [case for stream in streams for case in re.findall(report, stream, re.M | re.S)]
    lines = [re.sub(r"^\w+ \(__main__\.(.*?)\)", r"\1", name) + f": {error_of(traceback)}" for name, traceback in cases]
    lines += pytest_failures(streams[0])
    if not lines:
        return [f"last output: {shortened(stream.strip().splitlines()[-1])}" for stream in streams if stream.strip()]
    return lines[:CASES_MAX] + [f"and {len(lines) - CASES_MAX} more"] * (len(lines) > CASES_MAX)


def logged_tests(build):
    """`./dev test` runs `meson test` twice, with a log each."""
    logs = sorted(build.glob("meson-logs/testlog*.json"))
    return [json.loads(line) for log in logs for line in log.read_text().splitlines()]


def tally(build):
    passed, skipped, failures = 0, 0, []
    for test in logged_tests(build):
        name = test["name"].split("/")[-1].split(" ")[-1]
        output = test.get("stdout") or ""
        program = " ".join(arg for arg in test["command"] if not arg.startswith("--"))
        cases = len(re.findall(r'Entering test case "', output))
        failed = sorted(set(re.findall(r'error: in "([^"]+)"', output)))
        passed += cases - min(cases, len(failed))
        failures += [f"{program} --run_test={case}" for case in failed]
        counts = re.search(r"^(\d+) passed, \d+ failed, (\d+) skipped$", output, re.M)  # of tests/node/program.py
        if counts:
            passed += int(counts[1])
            skipped += int(counts[2])
        if test["result"] == "SKIP":
            skipped += 1
        elif test["result"] in ("OK", "EXPECTEDFAIL"):
            passed += 0 if cases or counts else 1
        elif not failed:
            is_python = any(arg.endswith((".py", "/run_pytest")) for arg in test["command"])
            details = python_failures(test) if is_python else []
            failures.append("\n    ".join([f"{program}    ({name}: {test['result']})", *details]))
    return passed, skipped, failures


def sanitizer_reports(build):
    """Prints the reports that any process of the tests has left, and gives a line for each kind."""
    kinds = {}
    for file in sorted(build.glob("meson-logs/sanitizer.*")):
        report = file.read_text(errors="replace")
        if found := re.search(r"^SUMMARY: .*|^.*(runtime error|CHECK failed): .*", report, re.M):
            if kinds.setdefault(found[0], file) == file:
                print(report)
    return [f"{file}: {shortened(kind)}" for kind, file in kinds.items()]


def slowest(build):
    """The cases, and the programs that name none, that took longest: seconds and name."""
    out = []
    for test in logged_tests(build):
        name = test["name"].split("/")[-1].split(" ")[-1]
        output = test.get("stdout") or ""
        cases = [(case, int(us) / 1e6)
                 for case, us in re.findall(r'Leaving test case "([^"]+)"; testing time: (\d+)us', output)]
        cases += [(case, float(seconds)) for case, seconds in re.findall(r"^    (\S+) took ([\d.]+) s$", output, re.M)]
        out += [(seconds, f"{name}: {case}") for case, seconds in cases] or [(test["duration"], name)]
    return sorted(out, reverse=True)[:SLOWEST_SHOWN]


def main():
    print("the slowest tests:")
    for seconds, name in slowest(pathlib.Path(sys.argv[1])):
        print(f"{seconds:8.1f} s  {name}")
    passed, skipped, failures = tally(pathlib.Path(sys.argv[1]))
    for test in logged_tests(pathlib.Path(sys.argv[1])):
        cases = re.findall(r"^SKIPPED (.*)", test.get("stdout") or "", re.M)
        for case in ["all"] if test["result"] == "SKIP" else cases:
            print(f"skipped: {test['name']}: {case}")
    for command in failures:
        print(f"replay: RC_PARAMS='{os.environ.get('RC_PARAMS', '')}' {command}")
    failures += sanitizer_reports(pathlib.Path(sys.argv[1]))
    print(f"{passed} cases passed, {len(failures)} failed, {skipped} skipped")
    lines = [f"{passed} {len(failures)}"] + failures
    pathlib.Path("build/tally").write_text("\n".join(lines) + "\n")
    return 1 if failures else 0


sys.exit(main())
