#!/usr/bin/env python3
"""Encrypted directories, with real nodes and commands.

usage: tests/node/encryption_test.py PATH_TO_WEFT [unittest arguments]"""
import json
import os
import pathlib
import secrets
import struct
import tarfile
import threading

from program import DATA, DONE, USAGE, Case, Node, eventually, main, run

MARK = "qzmarkqz"
RELEASED = pathlib.Path(__file__).resolve().parent / "released"


def contents(folder):
    return {str(file.relative_to(folder)): file.read_bytes() for file in folder.rglob("*") if file.is_file()}


def marked(folder):
    return sorted(name for name, content in contents(folder).items() if MARK.encode() in content or MARK in name)


class Keyed(Case):
    def key(self, name="dir.key"):
        file = self.place / name
        file.touch(0o600)
        file.write_text(secrets.token_hex(32) + "\n")
        return file

    def node(self, name, key, *options):
        return Node(self, name, "--codec", "none", *(["--dir-key", key] if key else []), *options)

    def done(self, *words):
        outcome = run(*words)
        self.assertEqual(outcome.returncode, DONE, outcome.out + outcome.err)
        return outcome


class Directories(Keyed):
    def test_no_file_shows_what_a_plain_member_of_the_cluster_shows(self):
        key = self.key()
        shared = ("--cluster", MARK, "--region", MARK)
        plain = self.node("plain", None, *shared)
        secret = self.node(MARK, key, "--join", plain.url, *shared)
        third = self.node("third", None, "--join", plain.url, *shared)
        eventually("a list", lambda: len(plain.http("GET", "/v1/members")[1]["members"]) == 3)
        plain.do("primary enable")
        eventually("all vote", lambda: len(secret.http("GET", "/v1/primary")[1]["voters"]) == 3)
        third.kill()
        secret.do("link pause", "plain")
        for one in (plain, secret):
            one.do("set", MARK, "--type", "mv_register", MARK + one.dir.name)
            one.do("set", MARK, MARK, "--area", MARK)
        secret.do("link resume", "plain")
        self.converged(plain, secret)
        for one in (plain, secret):
            eventually("a conflict", lambda one=one: MARK in one.do("audit", "--json"))
            one.do("snapshot")
            one.do("set", MARK + "2", MARK, "--ack", "disk")
        self.assertLessEqual({"areas", "audit", "identity", "log", "snapshot", "votes"},
                             {name.partition("-")[0].partition(".")[0] for name in marked(plain.dir)})
        before = secret.status()
        self.assertIn(f"with the key {before['dir_key']}", secret.do("status"))
        self.assertIsNone(plain.status()["dir_key"])
        secret.kill()
        self.assertEqual(marked(secret.dir), [])
        self.assertEqual(secret.start().status()["replica_id"], before["replica_id"])
        self.assertEqual(secret.value(MARK, "--area", MARK), MARK)
        secret.stop()
        self.assertEqual(marked(secret.dir), [])

        # Releases up to 0.3.0 refuse an identity of a version that they do not know.
        guard = (secret.dir / "identity.weft").read_bytes()
        self.assertEqual(struct.unpack("<8sII4x8s", guard), (b"weft-id\n", 1000, 8, bytes.fromhex(before["dir_key"])))
        self.assertEqual({name for name in contents(secret.dir) if not name.endswith(".enc-" + before["dir_key"])},
                         {"identity.weft", "lock"})

    def test_a_wrong_or_missing_key_is_named_and_changes_nothing(self):
        key, other = self.key(), self.key("other.key")
        plain, secret = self.node("plain", None), self.node("secret", key)
        for one in (plain, secret):
            one.stop()
        before = contents(self.place)
        for command in (["serve"], ["serve", "--repair"], ["repair"], ["stdio", "--open"]):
            self.refused(run(*command, "--dir", secret.dir), DATA, "wrong_key", "no key was given", "--dir-key")
            self.refused(run(*command, "--dir", secret.dir, "--dir-key", other), DATA, f"{other} holds the key")
            self.refused(run(*command, "--dir", plain.dir, "--dir-key", key), DATA, "not encrypted", "weft rekey")
        self.refused(run("rekey", "--dir", secret.dir, "--to", other), DATA, "--from")
        self.refused(run("rekey", "--dir", plain.dir, "--from", key, "--to", other), DATA, "Leave out --from")
        self.refused(run("rekey", "--dir", secret.dir), USAGE, "--to FILE")
        for file, words in (("", "is empty"), (self.place / "none", "openssl rand"), (f"{plain.dir}.log", "digits")):
            self.refused(run("serve", "--dir", self.place / "new", "--dir-key", file), USAGE, words)
        typed = run("serve", "--dir", self.place / "new", "--dir-key", key.read_text().strip())
        self.refused(typed, USAGE, "name of its file")
        self.assertNotIn(key.read_text().strip(), typed.err)
        self.assertEqual(contents(self.place), before)
        self.assertFalse((self.place / "new").exists())

    def test_the_key_may_come_from_a_configuration_and_from_a_pipe(self):
        key, pipe, config = self.key(), self.place / "pipe", self.place / "weft.toml"
        config.write_text(f'dir_key = "{key}"\n')
        first = self.node("a", None, "--config", config, "--cluster", "shop")
        first.do("set", "k", MARK)
        first.stop()
        self.assertEqual(marked(first.dir), [])
        os.mkfifo(pipe)
        threading.Thread(target=pipe.write_text, args=[key.read_text()], daemon=True).start()
        again = self.node("a", pipe, "--repair")
        self.assertEqual((again.status()["cluster"], again.value("k")), ("shop", MARK))

    def test_a_key_that_others_can_get_is_warned_of(self):
        (self.place / "a").mkdir()
        key = self.key("a/dir.key")
        key.chmod(0o644)
        one = self.node("a", key)
        for event in ("secret.exposed", "directory.key_inside"):
            eventually(event, lambda event=event: event in one.events())

    def test_a_damaged_directory_is_repaired_with_its_key(self):
        key = self.key()
        one = self.node("a", key, "--cluster", "shop")
        for number in range(20):
            one.do("set", f"k{number}", MARK, "--ack", "disk")
        one.stop()
        log = next(one.dir.glob("log-*"))
        content = bytearray(log.read_bytes())
        content[len(content) // 2] ^= 1
        log.write_bytes(content)
        self.refused(run("serve", "--dir", one.dir, "--dir-key", key), DATA, "log_damaged")
        out = self.done("repair", "--dir", one.dir, "--dir-key", key).out
        self.assertIn(f"put aside: {next(one.dir.glob('log-*.damaged*')).name}\n", out)
        self.assertEqual(marked(one.dir), [])
        self.assertEqual(one.start().value("k0"), MARK)


class Rekey(Keyed):
    def test_a_member_stays_itself_through_all_three_changes(self):
        first, second = self.key(), self.key("new.key")
        one = self.node("a", None)
        one.do("incr", "stock", 10, "--at-least", 0)
        one.do("set", MARK, MARK, "--area", MARK)
        one.do("snapshot")
        own_id = one.status()["replica_id"]
        self.refused(run("rekey", "--dir", one.dir, "--to", first), DATA, "in use")
        one.stop()
        (one.dir / "notes.txt").write_text("mine")
        (one.dir / "0123456789abcdef.bundle").write_text(MARK)
        for old, new in ((None, first), (first, second), (second, None)):
            words = ["rekey", "--dir", one.dir, *(["--from", old] if old else []), *(["--to", new] if new else [])]
            report = json.loads(self.done(*words, "--json").out)
            self.assertEqual((report["other_files"], report["files"] > 3), (["notes.txt"], True))
            self.assertEqual(marked(one.dir) == [], new is not None)
            self.assertIn("nothing to do", self.done(*words).out)
            one = self.node("a", new)
            self.assertEqual((one.status()["replica_id"], one.status()["dir_key"]), (own_id, report["dir_key"]))
            one.do("incr", "stock", -1)
            self.assertEqual(one.value(MARK, "--area", MARK), MARK)
            one.stop()
        self.assertEqual((one.dir / "notes.txt").read_text(), "mine")

    def test_a_key_inside_the_directory_is_refused(self):
        self.node("a", None).stop()
        self.refused(run("rekey", "--dir", self.place / "a", "--to", self.key("a/my.weft.key")), DATA, "elsewhere")

    def test_what_each_release_wrote_can_be_encrypted(self):
        key = self.key()
        for version in sorted(RELEASED.iterdir()):
            with self.subTest(version=version.name):
                with tarfile.open(version / "killed.tar.gz") as packed:
                    packed.extractall(self.place)
                (self.place / "killed").rename(self.place / version.name)
                self.done("rekey", "--dir", self.place / version.name, "--to", key)
                one = self.node(version.name, key)
                expected = json.loads((version / "expected.json").read_text())
                if "export" in expected:
                    self.assertEqual(one.weft("export").out, expected["export"])
                else:
                    self.assertEqual(one.status()["digest"], expected["digest"])
                one.stop()


class Recovery(Keyed):
    def test_a_copy_without_a_key_has_to_be_allowed(self):
        key = self.key()
        config = self.place / "nightly.toml"
        config.write_text(f'[backup]\nurl = "{self.place}/nightly"\nevery_s = 86400\n')
        for words in (("--archive", self.place / "open"), ("--config", config)):
            self.refused(run("serve", "--dir", self.place / "a", "--name", "a", "--dir-key", key, *words), USAGE,
                         "without a key", "--key-file", "--plain-store")
        one = self.node("a", key, "--archive", self.place / "open", "--plain-store")
        one.do("set", "k", 1)  # an empty replica has nothing to back up
        self.refused(one.weft("backup", self.place / "one"), DATA, "without a key", "--plain-store")
        self.assertEqual(list((self.place / "one").rglob("*")), [])
        one.do("backup", self.place / "one", "--plain-store")
        one.do("backup", self.place / "two", "--key-file", key)
        self.node("b", key, "--archive", self.place / "closed", "--key-file", key)
        self.node("c", None, "--archive", self.place / "plain")

    def test_a_key_that_encrypts_nothing_is_warned_of(self):
        one = self.node("a", None, "--key-file", self.key())
        eventually("a warning", lambda: "archive.key_unused" in one.events())
        one.do("set", "k", 1)
        self.assertIn("not encrypted", self.done("backup", self.place / "b", "--dir", one.dir, "--key-file", "").err)

    def test_a_restore_makes_an_encrypted_directory(self):
        key, archive = self.key(), self.place / "archive"
        one = self.node("a", None)
        one.do("set", MARK, MARK, "--area", MARK)
        one.do("backup", archive)
        out = self.done("restore", archive, "--dir", self.place / "b", "--dir-key", key).out
        self.assertIn(f"--dir-key {key}", out)
        self.refused(run("restore", archive, "--dir", self.place / "b"), DATA, "new or empty")
        self.done("dr", "run", "restore", "--dir", self.place / "c", "--dir-key", key, "--set", f"archive={archive}",
                  "--set", f"into={self.place / 'c'}", "--set", "cluster=again")
        for name in "bc":
            self.assertEqual(marked(self.place / name), [])
            self.assertEqual(self.node(name, key).value(MARK, "--area", MARK), MARK)

    def test_a_drill_writes_nothing_readable(self):
        key, book = self.key(), self.place / "book.toml"
        one = self.node("a", key, "--archive", self.place / "archive", "--key-file", key)
        one.do("set", MARK, MARK, "--area", MARK)
        one.do("set", MARK, MARK)
        one.do("backup", self.place / "archive", "--key-file", key)
        drills = pathlib.Path(f"{one.dir}.drills")
        look = json.dumps(["sh", "-c", f"ls {drills}/copy-*/0-a/log-* && ! grep -r qz[m]ark {drills}"])
        book.write_text(f'[[step]]\nname = "write"\nweft = "set drilled {MARK} --dir {one.dir}"\n'
                        f'[[step]]\nname = "look"\nbefore = {{ run = {look} }}\n')
        report = json.loads(one.do("dr drill", book, "--lose", "none", "--json"))
        self.assertEqual((report["verdict"], report["left_out"], report["notes"]), ("good", [], []))
        self.assertEqual(one.weft("get", "drilled").returncode, DATA)

        self.refused(one.weft("dr drill", "restore", "--lose", "all", "--keep"), DATA, "--keep needs --dir-key")
        one.do("dr drill", "restore", "--lose", "all")
        one.do("dr drill", "restore", "--lose", "all", "--keep", "--dir-key", key)
        kept = next(drills.glob("copy-*/restored"))
        self.assertEqual(marked(drills), [])
        self.assertIn("opens", self.done("repair", "--dir", kept, "--dir-key", key).out)


if __name__ == "__main__":
    main()
