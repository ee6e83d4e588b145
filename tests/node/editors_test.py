#!/usr/bin/env python3
"""The server for editors: the stories of tests/yjs/with_editors.js, and examples/editors in a browser.

usage: tests/node/editors_test.py PATH_TO_WEFT [unittest arguments]"""
import base64
import os
import pathlib
import re
import subprocess

import page_test
from program import PATIENCE_S, WEFT, Case, clean_environment, eventually, main, needs

ROOT = pathlib.Path(__file__).resolve().parents[2]
STORIES = ROOT / "tests/yjs/with_editors.js"

setUpModule = page_test.setUpModule


def with_modules_of(folder):
    return clean_environment(WEFT=str(WEFT), NODE_PATH=str(ROOT / "build/npm" / folder / "node_modules"))


class Stories(Case):
    def tell(self, story):
        if "cap_on_memory" in story and b"__asan_init" in WEFT.read_bytes():
            self.skipTest("a sanitizer needs more addresses than the cap allows")
        needs("npm")
        done = subprocess.run(["node", STORIES, story, (ROOT / "tests/seed").read_text().strip()], cwd=self.place,
                              env=with_modules_of("tests/yjs"), capture_output=True, text=True,
                              timeout=10 * PATIENCE_S, check=False)
        events = "".join(one.read_text() for one in self.place.glob("*.log"))
        self.assertEqual(done.returncode, 0, done.stderr[-3000:] + events[-3000:])
        self.assertNotRegex(events, "editors.threw|Sanitizer|runtime error")


for name in re.findall(r"^stories\.(\w+) =", STORIES.read_text(), re.M):
    setattr(Stories, f"test_{name}", lambda self, story=name: self.tell(story))


class Example(page_test.Page):
    def type(self, site, text):
        self.browser.click(f"#{site} .cm-content")
        self.browser.press(*text)

    def content(self, site):
        script = """const copy = document.querySelector(arguments[0]).cloneNode(true);
            copy.querySelectorAll(".cm-ySelectionCaret").forEach(one => one.remove());
            return [...copy.children].map(line => line.textContent).join("\\n")"""
        return self.browser.run(script, f"#{site} .cm-content")

    def test_both_sides_of_a_cut_type_and_then_agree(self):
        needs("npm")
        example = self.enterContext(subprocess.Popen(["node", ROOT / "examples/editors/start.js", "0"], text=True,
                                                     env=with_modules_of("examples/editors"), stdout=subprocess.PIPE))
        self.addCleanup(example.terminate)
        self.browser.open(re.search(r"http://\S+", example.stdout.readline()).group())
        self.reads("#berlin", "connected")
        self.reads("#oslo", "connected")
        self.type("berlin", "Shift notes\ue007")
        eventually("it has come", lambda: self.content("oslo") == "Shift notes\n")
        self.browser.element("#oslo .cm-ySelectionCaret")

        self.browser.click("#link")
        self.reads("#state", "cut")
        self.type("berlin", "Pump 3 leaks. ")
        self.type("oslo", "Valve 7 is new. ")
        self.assertNotIn("Valve", self.content("berlin"))
        self.assertNotIn("Pump", self.content("oslo"))
        self.browser.click("#link")
        eventually("both agree", lambda: self.content("berlin") == self.content("oslo"))
        self.assertTrue(all(words in self.content("oslo") for words in ("Pump 3 leaks.", "Valve 7 is new.")))
        self.clean()
        if picture := os.environ.get("WEFT_SCREENSHOT"):
            pathlib.Path(picture).write_bytes(base64.b64decode(self.browser.call("GET", "/screenshot")))


if __name__ == "__main__":
    main()
