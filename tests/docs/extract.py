#!/usr/bin/env python3
"""Turns the ```cpp blocks of pages into Boost.Test cases, one a block.

usage: extract.py PAGE... OUT

A line `expression;  // -> result` becomes a check that the expression prints as `result`. Lines of
#include move to the top. Every block must state at least one result. A block without #include
continues the page's first block that has one: that block's lines run before its own.
"""

import re
import sys

STATED = re.compile(r"^(?P<indent>\s*)(?P<expression>[^\s].*);\s*// -> (?P<result>.*\S)\s*$")
STARTS = re.compile(r"^\s*(auto|const|return|if|for|while|using|\}|\{)\b")

PRELUDE = r"""
#include <boost/test/unit_test.hpp>

#include <concepts>
#include <optional>
#include <string>
#include <vector>

namespace {

// How the page writes a result.
std::string shown(bool b) { return b ? "true" : "false"; }
template <std::integral I>
std::string shown(I number) { return std::to_string(number); }
std::string shown(const std::string& text) { return '"' + text + '"'; }
std::string shown(const weft::value& v) { return to_string(v); }
template <class T>
std::string shown(const std::vector<T>& all) {
    std::string out;
    for (const T& item : all) out += (out.empty() ? "" : ", ") + shown(item);
    return '{' + out + '}';
}
template <class T>
std::string shown(const std::optional<T>& content) { return content ? shown(*content) : "nothing"; }

} // namespace

BOOST_AUTO_TEST_SUITE(types_doc_test)
"""


def blocks(page):
    """(heading, number of the first line, lines) of each ```cpp block."""
    heading, start, lines = "", 0, None
    for number, line in enumerate(page.splitlines(), 1):
        if lines is not None:
            if line.strip() == "```":
                yield heading, start, lines
                lines = None
            else:
                lines.append(line)
        elif line.startswith("#"):
            heading = line.lstrip("# ").strip()
        elif line.strip() == "```cpp":
            start, lines = number + 1, []
    if lines is not None:
        sys.exit(f"line {start}: a block that does not end")


def name_of(heading, start):
    words = re.sub(r"[^a-z0-9]+", "_", heading.lower()).strip("_")
    return f"{words or 'page'}_at_line_{start}"


def is_whole(lines):
    return any(line.startswith("#include") for line in lines)


def in_source_tree(include):
    """An installed <weft/crdt/set.hpp> is "crdt/set.hpp" here."""
    return re.sub(r"<weft/(.+/.+)>", r'"\1"', include)


def body_of(source, start, lines):
    body, checks = [f'#line {start} "{source}"'], 0
    for number, line in enumerate(lines, start):
        stated = STATED.match(line)
        if not stated:
            if "->" in line and "//" in line and re.search(r"//\s*->", line):
                sys.exit(f"{source}:{number}: a result must stand behind one whole expression;")
            body.append("" if line.startswith("#include") else line)
            continue
        if STARTS.match(line):
            sys.exit(f"{source}:{number}: a result behind something that is no expression")
        checks += 1
        expected = stated["result"].replace("\\", "\\\\").replace('"', '\\"')
        body.append(f'#line {number} "{source}"')
        body.append(f'BOOST_TEST(shown({stated["expression"]}) == "{expected}");')
    if checks == 0:
        sys.exit(f"{source}:{start}: a block without a result")
    return body


def read_page(page_path):
    """The #include lines and the test cases of one page."""
    source = page_path.replace("\\", "/").lstrip("./")
    with open(page_path, encoding="utf-8") as file:
        page = file.read()
    includes, cases = set(), []
    setup = next((body_of(source, start, lines) for _, start, lines in blocks(page) if is_whole(lines)), [])
    for heading, start, lines in blocks(page):
        includes.update(in_source_tree(line.strip()) for line in lines if line.startswith("#include"))
        body = ([] if is_whole(lines) else setup) + body_of(source, start, lines)
        cases.append("\n".join([f"BOOST_AUTO_TEST_CASE({name_of(heading, start)}) {{", *body, "}"]))
    if not cases:
        sys.exit(f"{source}: no ```cpp block")
    return includes, cases


def main():
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    *page_paths, out_path = sys.argv[1:]
    includes, cases = set(), []
    for page_includes, page_cases in map(read_page, page_paths):
        includes |= page_includes
        cases += page_cases
    with open(out_path, "w", encoding="utf-8") as file:
        file.write("\n".join(sorted(includes)) + "\n" + PRELUDE + "\n")
        file.write("\n\n".join(cases) + "\n\nBOOST_AUTO_TEST_SUITE_END()\n")


if __name__ == "__main__":
    main()
