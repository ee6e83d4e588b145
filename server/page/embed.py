#!/usr/bin/env python3
"""Writes a C++ source with the files of the web page in it, so that the program needs nothing beside it.

usage: embed.py OUTPUT FILE..."""
import pathlib
import sys

LITERAL_MAX = 60_000  # compilers need not take longer ones


def literals(text: str) -> str:
    parts = [text[at:at + LITERAL_MAX] for at in range(0, len(text), LITERAL_MAX)]
    return "\n".join(f'R"page-file({part})page-file"' for part in parts)


def main(output: str, files: list[str]) -> None:
    entries = [f'{{"{pathlib.Path(name).name}", {literals(pathlib.Path(name).read_text("utf-8"))}}}'
               for name in files]
    pathlib.Path(output).write_text(
        '#include "server/http/page.hpp"\nnamespace weft {\n'
        "const std::map<std::string_view, std::string_view>& page_files() {\n"
        "static const std::map<std::string_view, std::string_view> all = {" + ",\n".join(entries)
        + "};\nreturn all;\n}\n} // namespace weft\n", "utf-8")


main(sys.argv[1], [name for name in sys.argv[2:] if not name.endswith(".py")])
