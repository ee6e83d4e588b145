#!/usr/bin/env python3
"""Checks the manual: every link and anchor leads somewhere, the index names every page, the limits are current."""
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
import urllib.parse

ROOT = pathlib.Path(__file__).resolve().parents[2]
PAGES = sorted({*ROOT.glob("*.md"), *ROOT.glob("*/README.md"), *ROOT.glob("docs/**/*.md"),
                *ROOT.glob("examples/**/*.md")})


def prose(page):
    """The page without its code blocks."""
    return re.sub(r"^ *```.*?^ *```$", "", page.read_text(encoding="utf-8"), flags=re.M | re.S)


def anchors(page):
    """As GitHub makes them: a repeated heading gets -1, -2 and so on."""
    text = prose(page)
    found = set(re.findall(r'<a id="([^"]+)">', text))
    for heading in re.findall(r"^#+ (.*)", text, re.M):
        words = re.sub(r"\]\([^)]*\)", "", heading).strip().lower()
        anchor = plain = re.sub(r"[^\w -]", "", words).replace(" ", "-")
        repeats = 0
        while anchor in found:
            repeats += 1
            anchor = f"{plain}-{repeats}"
        found.add(anchor)
    return found


def links(page):
    """(link, file, anchor) of each link into the repository."""
    for link in re.findall(r'\]\(([^)\s]+)(?: "[^"]*")?\)', re.sub(r"`[^`\n]*`", "", prose(page))):
        url = urllib.parse.urlsplit(link)
        if not url.scheme:
            yield link, (page.parent / urllib.parse.unquote(url.path)).resolve() if url.path else page, url.fragment


def broken_links(page):
    return [link for link, file, anchor in links(page)
            if not file.exists() or (anchor and file.suffix == ".md" and anchor not in anchors(file))]


class Links(unittest.TestCase):
    maxDiff = None

    def test_every_link_and_anchor_exists(self):
        self.assertEqual([f"{page.relative_to(ROOT)}: {link}" for page in PAGES for link in broken_links(page)], [])

    def test_the_index_names_every_page(self):
        named = {file for _, file, _ in links(ROOT / "docs/README.md")}
        pages = {*ROOT.glob("docs/*.md"), *ROOT.glob("docs/internals/*.md")} - {ROOT / "docs/README.md"}
        self.assertEqual(pages - named, set())

    def test_broken_links_are_found(self):
        page = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "page.md")
        page.write_text("# A `b`, 0.1\n# A b 01\n```sh\n# code\n```\n"
                        "[1](#a-b-01) [2](page.md#a-b-01-1) [3](#code) [`4`](gone.md) `[5](code.md)`\n")
        self.assertEqual(broken_links(page), ["#code", "gone.md"])


def events_in(source):
    """Each string of the form word.word is taken for an event, so that no way of reporting one is missed."""
    code = re.sub(r"^\s*(//|#include).*", "", source, flags=re.M)
    found = set(re.findall(r'"([a-z_]+(?:\.[a-z_]+)+)"', code))
    return {one for one in found if not re.search(r"\.(weft(\.\w+)?|sock|toml|html|json|com|log|md|js)$", one)}


class Errors(unittest.TestCase):
    maxDiff = None
    NO_EVENTS = {"control.port", "identity.done", "kmem.usage_in_bytes"}  # they are names of files
    BUILT_EVENTS = {"lag.normal", "lag.warning", "lag.critical"}

    def rows(self, heading):
        """The names in the tables below that heading. Each must have a meaning and a remedy."""
        part = prose(ROOT / "docs/errors.md").partition(f"\n## {heading}\n")[2].partition("\n## ")[0]
        rows = re.findall(r"^\| `([a-z_.]+)` \|(.*)\|$", part, re.M)
        for name, cells in rows:
            self.assertTrue(all(cell.strip() for cell in cells.split(" | ")[-2:]), name)
        return {name for name, _ in rows}

    def test_the_page_has_the_error_codes_of_the_code(self):
        codes = (ROOT / "base/result.hpp").read_text().partition("enum class errc")[2].partition("};")[0]
        self.assertEqual(self.rows("Error codes"), set(re.findall(r"^    (\w+),", codes, re.M)))

    def test_the_page_has_the_events_of_the_code(self):
        folders = ("base c_api clock crdt election find health json node recovery replica resolve server "
                   "topology transport")
        reported = set().union(*(events_in(file.read_text(encoding="utf-8")) for folder in folders.split()
                                 for file in (ROOT / folder).rglob("*.[ch]pp")))
        self.assertEqual(self.rows("Events"), reported - self.NO_EVENTS | self.BUILT_EVENTS)

    def test_events_are_told_from_files_and_comments(self):
        self.assertEqual(events_in('#include "a.hpp"\n// "b.c"\nwarn("link.lost", "identity.weft");'), {"link.lost"})


class Limits(unittest.TestCase):
    def limits(self, root, *args):
        return subprocess.run([sys.executable, root / "docs/limits.py", *args], text=True, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT)

    def test_the_pages_state_the_limits_of_the_header(self):
        checked = self.limits(ROOT, "--check")
        self.assertEqual(checked.returncode, 0, checked.stdout)

    def test_a_changed_limit_makes_the_pages_stale_until_the_script_runs(self):
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (root / "docs").mkdir()
        (root / "base").mkdir()
        shutil.copy(ROOT / "docs/limits.py", root / "docs")
        (root / "README.md").write_text('[1 MiB](docs/limits.md "body_bytes_max")')
        (root / "base/limits.hpp").write_text("// HTTP.\n"
                                              "inline constexpr std::size_t body_bytes_max = 2U << 20U; // a request\n"
                                              "// Of a function.\nconstexpr int twice(int n) { return 2 * n; }\n"
                                              "inline constexpr std::size_t keys_max = 7;\n"
                                              "inline constexpr std::size_t old_bytes = body_bytes_max;\n")
        self.assertEqual(self.limits(root, "--check").returncode, 1)
        self.assertEqual(self.limits(root).returncode, 0)
        self.assertEqual(self.limits(root, "--check").returncode, 0)
        self.assertIn("[2 MiB]", (root / "README.md").read_text())
        page = (root / "docs/limits.md").read_text()
        self.assertIn("| `body_bytes_max` | 2 MiB | a request |", page)
        self.assertNotIn("old_bytes", page)
        self.assertIn("| `keys_max` | 7 |  |", page)

        (root / "api/http").mkdir(parents=True)
        (root / "api/http/limits.hpp").write_text("inline constexpr std::size_t all_bytes_max = 2 * body_bytes_max;\n")
        self.assertEqual(self.limits(root, "--check").returncode, 1)
        self.assertEqual(self.limits(root).returncode, 0)
        self.assertIn("| `all_bytes_max` | 4 MiB |", (root / "docs/limits.md").read_text())


if __name__ == "__main__":
    unittest.main()
