#!/usr/bin/env python3
"""What users wrote reaches a terminal escaped, and pipes as it is: keys, values, names and texts of errors.

usage: tests/node/terminal_test.py PATH_TO_WEFT [unittest arguments]"""
import json
import os
import pty
import subprocess
import threading

from program import DONE, PATIENCE_S, USAGE, WEFT, Case, Node, clean_environment, eventually, main, run

# Clears the screen, sets the title, does both with C1 characters, turns the writing, and ends the line.
EVIL = "a\x1b[2Jb\x1b]0;owned\x07c\x9b2Jd\x7fe\u202ef\u2028g\rh"
STEERING = [chr(c) for c in (*range(10), *range(11, 32), *range(0x7F, 0xA0), 0x2028, 0x202E)]


class Terminal:
    """A command whose standard output and error are one terminal."""

    def __init__(self, test, *words):
        ours, theirs = pty.openpty()
        self.said = b""
        self.process = subprocess.Popen([WEFT, *map(str, words)], stdin=subprocess.DEVNULL, stdout=theirs,
                                        stderr=theirs, env=clean_environment())
        os.close(theirs)
        self.reader = threading.Thread(target=self.read, args=(ours,), daemon=True)
        self.reader.start()
        test.addCleanup(self.end)

    def read(self, ours):
        while True:
            try:
                part = os.read(ours, 1 << 16)
            except OSError:  # the command ended
                break
            if not part:
                break
            self.said += part
        os.close(ours)

    def text(self):
        return self.said.decode().replace("\r\n", "\n")  # the terminal puts \r there

    def end(self):
        if self.process.poll() is None:
            self.process.kill()
        self.process.wait()
        self.reader.join()


class Shown(Case):
    def setUp(self):
        super().setUp()
        self.a = Node(self, "a")
        self.a.ops({"op": "set", "key": "key:" + EVIL, "value": "value " + EVIL},
                   {"op": "put", "key": "map", "field": "field " + EVIL, "value": "value " + EVIL},
                   {"op": "add", "key": "set", "members": [EVIL]})

    def test_a_person_sees_through_whom_a_member_is_reached(self):
        here, _ = (Node(self, name, "--join", self.a.url, "--hold", "site") for name in ("here", "there"))
        eventually("it is reached", lambda: " a\n" in here.do("members", "--via") + "\n")
        shown = Terminal(self, "members", "--dir", here.dir)
        shown.process.wait(60)
        shown.end()
        self.assertRegex(shown.text(), r"(?m)^there +relayed .* a$")

    def test_tabs_of_a_file_stay_tabs(self):
        book = self.place / "book"
        book.write_text("a\tb" + EVIL + "\n\tc\n")
        shown = Terminal(self, "dr", "show", book)
        shown.process.wait(PATIENCE_S)
        shown.reader.join()
        self.assertTrue(shown.text().startswith("a\tba\\u001b[2J"), shown.text())
        self.assertTrue(shown.text().endswith("\n\tc\n"), shown.text())

    def check(self, text, *words):
        self.assertEqual([c for c in STEERING if c in text], [], f"{words}: {text!r}")

    def shown(self, *words):
        terminal = Terminal(self, *words, "--dir", self.a.dir)
        terminal.process.wait(60)
        terminal.reader.join()
        self.check(terminal.text(), words)
        return terminal.text()

    def test_only_a_terminal_shows_a_time_as_a_date(self):
        self.a.ops({"op": "set", "key": "seen", "value": {"time": -5}},
                   {"op": "put", "key": "job", "field": "due", "value": {"time": -5}},
                   {"op": "add", "key": "days", "members": [{"time": -5}]})
        for words in (["get", "seen"], ["get", "job"], ["get", "days"], ["keys", "seen", "--values"]):
            with self.subTest(words):
                self.assertIn("1969-12-31T23:59:59.995Z", self.shown(*words))
                self.assertIn('{"time":-5}', self.a.do(*words))

    def test_nothing_steers_a_terminal(self):
        key = "key:" + EVIL
        for words in (["get", key], ["get", key, "--json"], ["get", key, "--siblings"], ["get", "map"], ["get", "set"],
                      ["get", "map", "--siblings", "--json"], ["keys"], ["keys", "--values"], ["keys", "--json"],
                      ["export"], ["get", key, "--field", EVIL], ["incr", key], ["add", key, EVIL], ["delete", EVIL],
                      ["conflicts", "list"], ["audit"], ["status"], ["members"], ["watch", "--no-such" + EVIL]):
            with self.subTest(words):
                self.assertTrue(self.shown(*words) or words[0] in ("conflicts", "audit", "delete"))

    def test_json_on_a_terminal_is_the_same_json(self):
        for words in (["get", "map", "--json"], ["keys", "--json"], ["export"]):
            with self.subTest(words):
                piped = self.a.do(words[0], *words[1:])
                self.assertIn("\u202e", piped)
                shown = self.shown(*words).splitlines()
                self.assertEqual(list(map(json.loads, shown)), list(map(json.loads, piped.split("\n"))))

    def test_a_watch_steers_nothing_either(self):
        watch = Terminal(self, "watch", "--from", "state", "--dir", self.a.dir)
        eventually("it tells the state", lambda: "complete" in watch.text())
        self.assertIn("\\u202e", watch.text())
        self.check(watch.text(), "watch")

    def test_content_goes_into_a_pipe_as_it_is(self):
        self.assertEqual(run("get", "key:" + EVIL, "--dir", self.a.dir).stdout.decode(), f"value {EVIL}\n")

    def test_a_bundle_is_not_for_a_terminal(self):
        terminal = Terminal(self, "bundle", "-", "--dir", self.a.dir)
        self.assertEqual(terminal.process.wait(60), USAGE)
        piped = subprocess.run([WEFT, "bundle", "-", "--dir", self.a.dir], capture_output=True, env=clean_environment())
        self.assertEqual(piped.returncode, DONE)

    def test_events_steer_nothing(self):
        for form in ("text", "json"):
            with self.subTest(form):
                secret = self.place / f"secret {form}\u202e\x1b[2J"
                run("secret", "new", secret)
                secret.chmod(0o644)
                node = Terminal(self, "serve", "--dir", self.place / form, "--secret", secret, "--log-format", form)
                eventually("it is ready", lambda: "ready:" in node.text())
                self.assertIn("secret.exposed", node.text())
                self.check(node.text(), form)


if __name__ == "__main__":
    main()
