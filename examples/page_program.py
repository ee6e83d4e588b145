#!/usr/bin/env python3
"""Takes a program out of a page of the manual.

usage: page_program.py first|all PAGE OUT.cpp

It takes the first ```cpp block, or all of them. So that a test shares nothing with anybody, paths in /tmp become
paths in the working directory, and the tutorial's address comes from the variable OFFICE."""
import pathlib
import re
import sys

which, page, out = sys.argv[1:]
blocks: list[str] = re.findall(r"```cpp\n(.*?)```", pathlib.Path(page).read_text(encoding="utf-8"), re.S)
program = "\n".join(blocks if which == "all" else blocks[:1])
program = program.replace("/tmp/", "./").replace('"tls://127.0.0.1:7411"', 'std::getenv("OFFICE")')
pathlib.Path(out).write_text(program, encoding="utf-8")
