#!/usr/bin/env python3
"""Takes a program out of a page of the manual.

usage: page_program.py first|all|TEXT PAGE OUT.cpp

It takes the first ```cpp block, all of them, or those that contain TEXT. So that a test shares nothing with anybody,
paths in /tmp become paths in the working directory, and the tutorial's address comes from the variable OFFICE."""
import pathlib
import re
import sys

which, page, out = sys.argv[1:]
blocks: list[str] = re.findall(r"```cpp\n(.*?)```", pathlib.Path(page).read_text(encoding="utf-8"), re.S)
program = "\n".join({"all": blocks, "first": blocks[:1]}.get(which) or [one for one in blocks if which in one])
program = program.replace("/tmp/", "./").replace('"tls://127.0.0.1:7411"', 'std::getenv("OFFICE")')
pathlib.Path(out).write_text(program, encoding="utf-8")
