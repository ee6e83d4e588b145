#!/usr/bin/env python3
"""Writes docs/command-list.md from the help of the program. With --check it only says whether the page is current.

usage: docs/command_list.py PATH_TO_WEFT [--check]"""
import pathlib
import re
import subprocess
import sys
from collections.abc import Iterator

PAGE = pathlib.Path(__file__).with_name("command-list.md")
SHARED = {
    "node": ["--dir", "--token-file", "--tls-ca", "--insecure-http"],
    "store": ["--key-file", "--s3-endpoint", "--s3-region", "--s3-credentials", "--s3-ca", "--s3-path-style"],
    "wait": ["--ack", "--timeout"],
}
INTRODUCTION = """# All commands and options

`weft COMMAND --help` explains each option, and [Commands](commands.md) what they share.
`docs/command_list.py` writes this page. `--url` is another name for `--dir`, for a node on another machine.
Three words stand for several options:
"""


def help_of(words: list[str]) -> tuple[str, dict[str, list[str]]]:
    """What follows the command in its usage, and the lines below each heading."""
    text = subprocess.check_output([sys.argv[1], *words, "--help"], text=True)
    usage, _, rest = text.partition("\nUsage: ")[2].partition("\n")
    parts = {name: re.findall(r"^  (\S.*)", lines, re.M)
             for name, lines in re.findall(r"^(\w.*):\n((?:  .*\n)+)", rest, re.M) if not name.startswith("Example")}
    return usage.partition("[OPTIONS]")[2], parts


def entries(above: list[str], line: str) -> Iterator[str]:
    name, summary = re.split(r"  +", line, maxsplit=1)
    words = [*above, name.split(",")[0]]
    usage, parts = help_of(words)
    if " SUBCOMMAND" not in usage:
        names = re.findall(r"^(?:-\w,)?(--[\w-]+)", "\n".join(sum(parts.values(), [])), re.M)
        groups = [group for group, options in SHARED.items() if set(options) <= set(names)]
        covered = {"--help", *(option for group in groups for option in SHARED[group])}
        options = [f"*{group}*" for group in groups] + [f"`{one}`" for one in names if one not in covered]
        yield f"- **`{' '.join(words)}{usage.replace(' [SUBCOMMAND]', '')}`**: {summary}. {' '.join(options)}".strip()
    for below in parts.get("Subcommands", []):
        yield from entries(words, below)


def page() -> str:
    lines = [INTRODUCTION, *(f"- *{group}*: `{' '.join(options)}`" for group, options in SHARED.items())]
    for heading, commands in help_of([])[1].items():
        if heading != "Options":
            lines += [f"\n## {heading}\n", *(entry for one in commands for entry in entries([], one))]
    return "\n".join(lines) + "\n"


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    if "--check" not in sys.argv:
        PAGE.write_text(page())
    elif PAGE.read_text() != page():
        sys.exit(f"{PAGE} is not current: run docs/command_list.py {sys.argv[1]}")
