#!/usr/bin/env python3
"""The library for Windows, under Wine, beside nodes of Linux.

usage: tests/windows/library_test.py WEFT_OF_LINUX WINE APPLICATION.EXE [unittest arguments]"""
import base64
import contextlib
import pathlib
import random
import re
import shutil
import socket
import subprocess
import sys
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).parent.parent / "node"))
from program import PATIENCE_S, Case, Node, eventually, main, run

APPLICATION = [sys.argv.pop(1), sys.argv.pop(1)]


def for_windows(word):
    return "Z:" + str(word).replace("/", "\\") if isinstance(word, pathlib.Path) else str(word)


class Application:
    def __init__(self, test):
        self.process = subprocess.Popen(APPLICATION, stdin=subprocess.PIPE, stdout=subprocess.PIPE, encoding="utf-8")
        test.addCleanup(self.kill)

    def ask(self, *words):
        print(*map(for_windows, words), sep="\t", file=self.process.stdin, flush=True)
        return self.process.stdout.readline().strip()

    def do(self, *words):
        answer = self.ask(*words)
        assert answer and not answer.startswith("failed: "), f"{words[:3]}: {answer}"
        return answer

    def open(self, directory, **options):
        return self.do("open", directory, *(word for pair in options.items() for word in pair))

    def kill(self):
        """Gives what it had still printed."""
        self.process.kill()
        if self.process.stdout.closed:
            return ""
        with self.process:
            return self.process.stdout.read()


class Library(Case):
    def setUp(self):
        super().setUp()
        self.place /= "お店 の データ"
        self.place.mkdir()
        self.key, self.secret = self.place / "鍵 1", self.place / "秘密 1"
        self.assertEqual(run("key", "new", self.key).returncode, 0)
        self.assertEqual(run("secret", "new", self.secret).returncode, 0)
        self.photo = self.place / "写真 1.jpg"
        self.photo.write_bytes(random.Random(1).randbytes(3_000_000))
        self.app = Application(self)

    def expect_photo(self, save):
        copy = self.place / "写し 1.jpg"
        copy.write_text("an older file")
        save(copy)
        self.assertTrue(copy.read_bytes() == self.photo.read_bytes())

    def device_of_hub(self):
        hub = Node(self, "hub", "--listen-devices", "tls://127.0.0.1:0", "--device-key", self.secret)
        hub.do("device add", "till", "--write", "shop", "--file", self.place / "招待")
        own_id = self.app.open(self.place / "till", invitation=self.place / "招待", key=self.key)
        eventually("its grant", lambda: self.app.ask("put", "shop", "note:1", "Tee für 東京") == "ok")
        return hub, own_id

    def test_an_encrypted_device_syncs_records_and_photos(self):
        hub, _ = self.device_of_hub()
        self.app.do("attach", "shop", "note:1", self.photo)
        eventually("the upload", lambda: self.app.do("uploaded") == "yes")
        self.assertEqual(hub.value("note:1", "--area", "shop")["title"], "Tee für 東京")
        self.expect_photo(lambda copy: hub.do("attachment get", "note:1", "photo", "-o", copy, "--area", "shop"))

        self.photo.write_bytes(random.Random(2).randbytes(500_000))
        hub.do("attach", "note:1", "photo", self.photo, "--area", "shop")
        hub.do("set", "note:1", "--field", "title", "Kaffee", "--area", "shop")
        eventually("the edit", lambda: self.app.do("get", "shop", "note:1") == "Kaffee")
        self.expect_photo(lambda copy: self.app.do("save", "shop", "note:1", copy))
        stored = b"".join(file.read_bytes() for file in (self.place / "till").rglob("*") if file.is_file())
        self.assertGreater(len(stored), 500_000)
        self.assertFalse(b"Kaffee" in stored or self.photo.read_bytes()[1000:1032] in stored)

    def test_a_member_accepts_links_and_keeps_its_port(self):
        for scheme in ("tls", "wss"):
            self.app.open(self.place / f"on {scheme}", name="win", listen=f"{scheme}://127.0.0.1:0", secret=self.secret)
            url = self.app.do("url")
            node = Node(self, scheme, "--peer", url, "--secret", self.secret, listen=None)
            node.do("incr", "n", "3")
            self.app.do("put", "", "note:1", scheme)
            eventually("one way", lambda: self.app.ask("count", "", "n") == "3")
            eventually("the other way", lambda: scheme in node.weft("get", "note:1").out)
            second = Application(self).ask("open", self.place / "b", "name", "b", "listen", url, "secret", self.secret)
            self.assertIn("another process listens there", second)
            self.app.do("close")

    def expect_to_survive_kills(self, area, own_id, **options):
        chance = random.Random(3)
        for _ in range(20):
            last = self.app.do("count_up", area, "n")
            time.sleep(chance.random() / 10)
            acknowledged = int(re.findall(r"(\d+)\n", f"{last}\n{self.app.kill()}")[-1])
            self.app = Application(self)
            self.assertEqual(self.app.open(self.place / "till", **options), own_id)
            self.assertIn(int(self.app.do("count", area, "n")) - acknowledged, (0, 1))

    def test_a_member_keeps_its_id_and_its_writes_over_kills(self):
        self.expect_to_survive_kills("", self.app.open(self.place / "till", name="win"), name="win")

    def test_a_device_keeps_its_id_and_its_writes_over_kills(self):
        hub, own_id = self.device_of_hub()
        self.expect_to_survive_kills("shop", own_id, key=self.key)
        eventually("the upload", lambda: self.app.do("uploaded") == "yes")
        self.assertEqual(str(hub.value("n", "--area", "shop")), self.app.do("count", "shop", "n"))

    def test_a_second_open_is_locked_and_a_copy_gets_a_new_id(self):
        own, copy = self.place / "own", self.place / "copy"
        own_id = self.app.open(own, name="win")
        self.app.do("put", "", "note:1", "kept")
        self.assertRegex(Application(self).ask("open", own, "name", "win"), r"locked.*in use by process \d+")
        self.app.do("close")
        shutil.copytree(own, copy)
        self.assertNotEqual(self.app.open(copy, name="win"), own_id)
        self.assertEqual(self.app.do("get", "", "note:1"), "kept")
        self.assertEqual(self.app.open(own, name="win"), own_id)

    def test_each_system_opens_the_directory_and_the_archive_of_the_other(self):
        def expect_on_linux(node):
            self.assertEqual(node.value("note:1", "--area", "aux")["title"], "Ölmühle")
            self.expect_photo(lambda copy: node.do("attachment get", "note:1", "photo", "-o", copy, "--area", "aux"))

        def expect_on_windows():
            self.assertEqual(self.app.do("count", "aux", "n"), "7")
            self.assertIn("ÖLMÜHLE", self.app.do("sql", "aux", "select upper(title) from note"))
            self.expect_photo(lambda copy: self.app.do("save", "aux", "note:1", copy))

        # Windows reserves the names con and aux.
        self.app.open(self.place / "con", name="con", key=self.key, archive=self.place / "保存 1", cache=0)
        self.app.do("put", "aux", "note:1", "Ölmühle")
        self.app.do("attach", "aux", "note:1", self.photo)
        restore = ["restore", self.place / "保存 1", "--dir", self.place / "r", "--as-cluster", "copy"]
        eventually("the archive", lambda: "1 attachment" in run(*restore, "--dry-run").out)
        self.app.do("close")
        self.assertEqual(run(*restore).returncode, 0)
        expect_on_linux(Node(self, "r", cluster="copy"))

        node = Node(self, "con", "--dir-key", self.key, "--cache-bytes", "0")
        expect_on_linux(node)
        node.do("incr", "n", "7", "--area", "aux")
        node.do("backup", self.place / "保存 2", "--plain-store")
        node.stop()
        self.app.open(self.place / "con", name="con", key=self.key, cache=0)
        expect_on_windows()
        self.app.do("restore", self.place / "保存 2", self.place / "復元")
        self.app.open(self.place / "復元", name="win", cluster="copy")
        expect_on_windows()

    def test_what_needs_linux_is_refused_at_the_start(self):
        for option, url in [("listen", "unix:a"), ("peer", "unix:a"), ("peer", "exec:ssh a"), ("join", "lan:")]:
            answer = self.app.ask("open", self.place / "a", "name", "a", "secret", self.secret, option, url)
            self.assertIn(url.split(":")[0] + ": needs Linux", answer)

    def test_a_large_write_crosses_a_slow_link(self):
        """Windows does not say how much of a socket's buffer has left, so a slow link can look stalled."""
        node = Node(self, "hub")
        door = socket.create_server(("127.0.0.1", 0))
        door.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        door.settimeout(PATIENCE_S)
        self.app.open(self.place / "a", name="a", peer=f"tcp://127.0.0.1:{door.getsockname()[1]}")

        def carry(source, target):
            due = time.monotonic()
            with contextlib.suppress(OSError):
                while some := source.recv(2000):
                    target.sendall(some)
                    due = max(due, time.monotonic() - 1) + len(some) / 16_000
                    time.sleep(max(due - time.monotonic(), 0))

        with door, door.accept()[0] as near, socket.create_connection(node.url[6:].split(":")) as far:
            for ends in ((near, far), (far, near)):
                threading.Thread(target=carry, args=ends, daemon=True).start()
            self.app.do("put", "", "note:1", base64.b64encode(self.photo.read_bytes()[:600_000]).decode())
            time.sleep(35)  # longer than a link may stall; a second link would not be carried
            eventually("the upload", lambda: self.app.do("uploaded") == "yes")


main()
