#!/usr/bin/env python3
"""Plays day.txt with an office and two tablets, as three processes, and checks all that they answer.

usage: play.py OFFICE-PROGRAM TABLET-PROGRAM

In day.txt, `NAME> COMMAND` is typed into a program. The next line is its answer, unless the answer is "ok".
`NAME [PART] TEXT` waits until that part of a tablet's screen shows the text."""
import contextlib
import itertools
import pathlib
import queue
import re
import secrets
import subprocess
import sys
import tempfile
import threading
import time

PATIENCE_S = 300  # only ends a play that hangs
STEP = re.compile(r"(\w+)(> | (?=\[))(.*)")


class Program:
    """A running office or tablet."""

    def __init__(self, command: list[str], folder: pathlib.Path) -> None:
        self.process = subprocess.Popen(command, cwd=folder, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                        encoding="utf-8")
        self.screen: dict[str, str] = {}
        self.lines: queue.Queue[str] = queue.Queue()
        threading.Thread(target=self.listen, daemon=True).start()

    def listen(self) -> None:
        for line in self.process.stdout or ():
            self.lines.put(line.rstrip())
        self.lines.put("")

    def next_line(self) -> str:
        line = ""
        with contextlib.suppress(queue.Empty):
            line = self.lines.get(timeout=PATIENCE_S)
        if not line:
            sys.exit(f"{self.process.args!r} has ended or hangs. Its screen shows {self.screen}")
        if line.startswith("["):
            self.screen[line.split()[0]] = line
        return line

    def ask(self, command: str) -> str:
        print(command, file=self.process.stdin, flush=True)
        while (line := self.next_line()).startswith("["):
            pass
        return line

    def expect(self, command: str, expected: str) -> None:
        """Tries again after "not now", as a person would."""
        deadline = time.monotonic() + PATIENCE_S
        while (answer := self.ask(command)) != expected:
            if not answer.startswith("not now") or time.monotonic() > deadline:
                sys.exit(f"expected: {expected}\nanswered: {answer}")
            time.sleep(0.1)

    def wait_for(self, shown: str) -> None:
        while shown not in self.screen.values():
            self.next_line()

    def close(self) -> None:
        if self.process.stdin:
            self.process.stdin.close()
        try:
            if self.process.wait(PATIENCE_S) != 0:
                sys.exit(f"{self.process.args!r} ended with {self.process.returncode}")
        finally:
            self.process.kill()


def start(name: str, folder: pathlib.Path) -> Program:
    office, tablet = (str(pathlib.Path(path).resolve()) for path in sys.argv[1:])
    key = folder / f"{name}.key"
    key.touch(0o600)
    key.write_text(secrets.token_hex(32))
    if name == "office":
        return Program([office, name, key.name, "tls://127.0.0.1:0"], folder)
    return Program([tablet, name, key.name, name, f"{name}.invite"], folder)


def play(lines: list[str], folder: pathlib.Path, cleanup: contextlib.ExitStack) -> None:
    programs: dict[str, Program] = {}
    for line, following in itertools.pairwise([*lines, ""]):
        print(line, flush=True)
        if step := STEP.match(line):
            name, kind, text = step.groups()
            if name not in programs:
                programs[name] = cleanup.enter_context(contextlib.closing(start(name, folder)))
            if kind == "> ":
                is_answer = following and not following.startswith("#") and not STEP.match(following)
                programs[name].expect(text, following if is_answer else "ok")
            else:
                programs[name].wait_for(text)


def main() -> None:
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    day = pathlib.Path(__file__).with_name("day.txt").read_text(encoding="utf-8")
    with tempfile.TemporaryDirectory(prefix="weft-day-") as place, contextlib.ExitStack() as cleanup:
        folder = pathlib.Path(place)
        (folder / "roof.jpg").write_bytes(secrets.token_bytes(3_000_000))
        play(day.splitlines(), folder, cleanup)


if __name__ == "__main__":
    main()
