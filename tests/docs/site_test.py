#!/usr/bin/env python3
"""docs/site/build on a manual of three pages. It needs MkDocs: ./dev setup docs"""
import json
import pathlib
import shutil
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]


class Site(unittest.TestCase):
    def build(self, link):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(ROOT / "docs/site", self.root / "docs/site")
        for name, text in {"README.md": "# weft\n\n[Index](docs/README.md)\n",
                           "docs/README.md": "## Guides\n\n| a | b |\n| --- | --- |\n| [leaving](leave.md) | how |\n",
                           "docs/leave.md": f"# Leave\n\n## The logout, or …?\n\n[`x`]({link}) `[y](code.md)`\n",
                           "code/main.cpp": "int answer;\n", "reference/index.html": "classes"}.items():
            (self.root / name).parent.mkdir(exist_ok=True)
            (self.root / name).write_text(text, encoding="utf-8")
        return subprocess.run(["docs/site/build", "reference", "site"], cwd=self.root, capture_output=True, text=True)

    def page(self, name):
        return (self.root / "site" / name).read_text(encoding="utf-8")

    def test_it_has_a_sidebar_a_search_the_reference_and_linked_sources(self):
        built = self.build("../code")
        self.assertEqual(built.returncode, 0, built.stdout + built.stderr)
        self.assertIn("Leaving", self.page("index.html"))
        self.assertIn("docs/leave.html#the-logout-or-",
                      [one["location"] for one in json.loads(self.page("search/search_index.json"))["docs"]])
        self.assertEqual(self.page("api/index.html"), "classes")
        self.assertIn("answer", self.page("code/main.cpp.html"))

    def test_a_broken_link_fails_it(self):
        for link in ("gone.md", "README.md#gone", "../gone"):
            built = self.build(link)
            self.assertEqual(built.returncode, 1, link)
            self.assertIn("gone", built.stdout)


if __name__ == "__main__":
    unittest.main()
