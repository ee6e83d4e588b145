#!/usr/bin/env python3
"""Attachments with real processes: the commands, HTTP, access tokens, and what other features say of them.

usage: tests/node/attachments_test.py PATH_TO_WEFT [unittest arguments]"""
import hashlib
import json
import pathlib
import random
import re
import shutil
import socket
import subprocess

import s3_service
from program import DATA, DONE, USAGE, WEFT, Case, Node, UnixConnection, eventually, main, run

PART = 4 << 20


class AttachmentCase(Case):
    def file(self, name, size):
        path = self.place / name
        numbers = random.Random(name)
        with path.open("wb") as out:
            for left in range(size, 0, -PART):
                out.write(numbers.randbytes(min(left, PART)))
        return path

    def same(self, one, other):
        self.assertEqual(*(hashlib.sha256(path.read_bytes()).hexdigest() for path in (one, other)))

    def ask(self, node, method, target, body=None, **headers):
        connection = UnixConnection(node.dir / "control.sock")
        self.addCleanup(connection.close)
        connection.request(method, target, body, {name.replace("_", "-"): text for name, text in headers.items()})
        answer = connection.getresponse()
        answer.body = answer.read()
        return answer


class Commands(AttachmentCase):
    def test_200_mb_pass_over_a_hub_in_little_memory(self):
        is_sanitized = b"__asan_init" in WEFT.read_bytes() or b"__tsan_init" in WEFT.read_bytes()
        hub = Node(self, "hub")
        left, right = (Node(self, name, "--peer", hub.url, "--hold", "user:7") for name in ("left", "right"))
        video = self.file("video.mp4", 20_000_000 if is_sanitized else 200_000_000)
        for area in ("", "user:7"):
            reference = left.do("attach", "note:1", "video", video, "--area", area, "--kept", "1", "--timeout", "60")
            self.assertRegex(reference, rf"^weft-attachment:1:[0-9a-f]{{64}}:{video.stat().st_size}:video/mp4$")
            eventually("the reference has come", lambda: reference in right.weft("get", "note:1", "--area", area).out)
            right.do("attachment get", "note:1", "video", "--area", area, "--output", self.place / "copy")
            self.same(video, self.place / "copy")
            link = f"http://localhost/v1/attachments/note:1?field=video&area={area}"
            subprocess.run(["curl", "-sSf", "--unix-socket", hub.dir / "control.sock", "-o", self.place / "got", link],
                           check=True)
            self.same(video, self.place / "got")
        self.assertRegex(right.do("attachments"), r"\(common\) +1 +\S+ MiB +1 +0 +0\nuser:7 +1")
        self.assertRegex(left.do("attachments", "--area", "user:7"), r"here +note:1 +left +hub ")
        for node in () if is_sanitized else (hub, left, right):
            status = pathlib.Path(f"/proc/{node.process.pid}/status").read_text()
            self.assertLess(int(re.search(r"VmHWM:\s+(\d+)", status).group(1)), 64 << 10, node.dir.name)

    def test_release_hands_the_bytes_over_and_erases_them(self):
        hub = Node(self, "hub")
        laptop = Node(self, "laptop", "--peer", hub.url, "--hold", "user:7")
        video = self.file("video.mp4", 3 * PART)
        laptop.do("attach", "k", video, "--area", "user:7", "--kept", "1", "--timeout", "60")
        next((hub.dir / "attachments").iterdir()).unlink()  # its note is wrong now
        laptop.do("release", "user:7")
        self.assertEqual(list((laptop.dir / "attachments").iterdir()), [])
        hub.do("attachment get", "k", "--area", "user:7", "-o", self.place / "copy", "--timeout", "0")
        self.same(video, self.place / "copy")

    def test_the_note_of_a_removed_member_does_not_count(self):
        a = Node(self, "a")
        b = Node(self, "b", "--peer", a.url)
        a.do("attach", "k", self.file("photo.jpg", 10), "--kept", "1", "--timeout", "60")
        b.stop()
        a.do("member remove", "b")
        eventually("it is only here", lambda: re.search(r"only here +k +a +a ", a.do("attachments", "--area", "")))

    def test_pipes_empty_files_and_mistakes(self):
        a = Node(self, "a")
        data = self.file("data", PART + 7).read_bytes()
        made = json.loads(a.do("attach", "log", "-", "--json", stdin=data))
        self.assertEqual((made["sha256"], made["size"]), (hashlib.sha256(data).hexdigest(), len(data)))
        for words in (["log"], ["--sha256", made["sha256"][:12]]):
            a.do("attachment get", *words, "-o", self.place / "copy")
            self.assertEqual((self.place / "copy").read_bytes(), data)
        a.do("attach", "a/b ü", "x", "y", self.file("empty", 0))
        self.assertEqual(a.do("attachment get", "a/b ü", "x", "y"), "")
        self.assertEqual([one["only_here"] for one in map(json.loads, a.do("attachments", "--json").splitlines())], [2])

        a.do("set", "plain", "1")
        self.refused(a.weft("attach", "k", self.place / "missing"), DATA, "missing")
        self.refused(a.weft("attach", "k", self.place), DATA, "is a directory")
        self.refused(a.weft("attach", "a/b ü", self.place / "data"), DATA, "name a field")
        self.refused(a.weft("attach", "k", self.place / "data", "--type", "jpeg"), DATA, "media type")
        with (self.place / "huge").open("wb") as huge:
            huge.truncate((4 << 30) + 1)
        self.refused(a.weft("attach", "k", self.place / "huge"), DATA, "4 GiB")
        self.refused(a.weft("attach", "k", self.file("1.jpg", 1), self.file("2.jpg", 1)), USAGE, "attach each")
        self.refused(a.weft("attach", "k", "f", self.place / "1.jpg", "--document"), DATA, "no document")
        self.refused(a.weft("attachment get", "plain"), DATA, "no reference")
        self.refused(a.weft("attachment get", "nothing"), DATA, "not_found")
        self.refused(a.weft("attachment get", "--sha256", made["sha256"], "--area", "other"), DATA, "not_found")
        self.refused(a.weft("attachment get"), USAGE, "--sha256")

    def test_what_has_only_references_says_so(self):
        a, b = Node(self, "a"), Node(self, "b")
        a.do("attach", "note:1", "photo", self.file("photo.jpg", 1000))
        for words in (("export",), ("bundle", self.place / "bundle")):
            self.assertIn("lacks the bytes of 1 attachment", a.weft(*words).err)
        b.do("apply", self.place / "bundle")
        self.refused(b.weft("attachment get", "note:1", "photo", "-o", self.place / "copy", "--timeout", "0.1"),
                     DATA, "not_here_yet", "0 of 1000 bytes", "'a'")
        self.assertEqual([one for one in self.place.iterdir() if one.name == "copy" or one.suffix == ".part"], [])
        self.assertRegex(b.do("attachments", "--area", ""), "wanted, 0 %")

    def test_rekey_converts_the_parts(self):
        a = Node(self, "a")
        photo = self.file("photo.jpg", 1000)
        a.do("attach", "k", photo, "--area", "site")
        a.stop()
        key = self.place / "key"
        key.write_text("5a" * 32)
        [part] = (a.dir / "attachments").iterdir()
        plain = part.read_bytes()
        self.assertEqual(run("rekey", "--dir", a.dir, "--to", key).returncode, 0)
        part.write_bytes(plain)  # as if it was copied from another member
        self.refused(run("rekey", "--dir", a.dir, "--from", key), DATA, "Move them away")
        part.unlink()
        [part] = (a.dir / "attachments").iterdir()
        self.assertNotIn(photo.read_bytes()[:16], part.read_bytes())
        a.start("--dir-key", key).do("attachment get", "k", "--area", "site", "-o", self.place / "copy")
        self.same(photo, self.place / "copy")


class Guards(AttachmentCase):
    def setUp(self):
        super().setUp()
        self.node = Node(self, "a")

    def begin(self, method, key, headers=""):
        """A client that has sent only the header of its request."""
        client = socket.socket(socket.AF_UNIX)
        self.addCleanup(client.close)
        client.connect(str(self.node.dir / "control.sock"))
        client.sendall(f"{method} /v1/attachments/{key} HTTP/1.1\r\nHost: localhost\r\n{headers}\r\n".encode())
        return client

    def begin_upload(self, key, size, headers=""):
        client = self.begin("PUT", key, f"Content-Length: {size}\r\nExpect: 100-continue\r\n{headers}")
        self.assertIn(b" 100 ", client.recv(100))
        return client

    def test_slow_clients_shut_nobody_out(self):
        photo = self.file("photo", 1_200_000).read_bytes()
        self.ask(self.node, "PUT", "/v1/attachments/video", photo[::-1])
        for _ in range(90):
            self.begin_upload("slow", PART).sendall(bytes(150_000))
            self.assertIn(b" 200", self.begin("GET", "video").recv(12))
        self.assertEqual(self.ask(self.node, "PUT", "/v1/attachments/photo", photo).status, 200)
        self.assertEqual(self.ask(self.node, "GET", "/v1/attachments/photo").body, photo)

    def test_conditions_hold_when_the_reference_is_written(self):
        def status(method, body=None, **headers):
            return self.ask(self.node, method, "/v1/attachments/plan", body, **headers).status
        tag = f'"{hashlib.sha256(b"1").hexdigest()}"'
        self.assertEqual(status("PUT", b"1", If_Match="*"), 412)
        self.assertEqual([status("PUT", b"1", If_None_Match="*") for _ in range(2)], [200, 412])
        self.assertEqual([status("GET", If_Match=tag), status("GET", If_Match="W/" + tag)], [200, 412])
        self.assertEqual([status("GET", If_None_Match=one) for one in ("*", "W/" + tag, '"x"')], [304, 304, 200])
        overtaken = self.begin_upload("plan", 1, f"If-Match: {tag}\r\n")
        self.assertEqual(status("PUT", b"2", If_Match='"x", ' + tag), 200)
        overtaken.sendall(b"3")
        self.assertIn(b" 412", overtaken.recv(12))
        self.assertEqual(self.node.do("attachment get", "plan"), "2")

    def test_a_revoked_token_does_not_finish(self):
        token = self.node.do("token create", "laptop", "--role", "write")
        client = self.begin_upload("k", 1, f"Authorization: Bearer {token}\r\n")
        self.node.do("token revoke", "laptop")
        client.sendall(b"1")
        self.assertIn(b" 401", client.recv(12))
        self.assertEqual(self.node.do("keys"), "")

    def test_a_linked_target_is_replaced_whole_or_not_at_all(self):
        photo, copy, link = self.file("photo", 100), self.place / "copy", self.place / "link"
        link.symlink_to("copy")
        self.node.do("attach", "k", photo)
        self.node.do("attachment get", "k", "-o", link)
        next((self.node.dir / "attachments").iterdir()).unlink()
        self.refused(self.node.weft("attachment get", "k", "-o", link, "--timeout", "0"), DATA, "not_here_yet")
        self.same(photo, copy)
        self.assertTrue(link.is_symlink())
        self.assertEqual(self.ask(self.node, "HEAD", "/v1/attachments/k?wait_ms=0").headers["Content-Length"], "100")

    def test_head_waits_for_the_file_only_if_it_is_asked_to(self):
        self.node.do("attach", "k", self.file("photo", 100))
        there = self.ask(self.node, "HEAD", "/v1/attachments/k?wait_ms=60000")
        self.assertEqual((there.status, there.headers["Content-Length"], there.body), (200, "100", b""))
        next((self.node.dir / "attachments").iterdir()).unlink()
        self.assertEqual([self.ask(self.node, "HEAD", f"/v1/attachments/k{query}").status
                          for query in ("?wait_ms=50", "")], [503, 200])

    def test_plain_parts_beside_a_key_are_reported(self):
        self.node.do("attach", "k", self.file("photo", 100))
        shutil.copytree(self.node.dir / "attachments", self.place / "b" / "attachments")
        (self.place / "key").write_text(random.Random(1).randbytes(32).hex())
        self.assertRegex(Node(self, "b", "--dir-key", self.place / "key").events(), "directory.leftovers.*attachments/")

    def test_verify_names_a_collected_file_that_the_repository_lacks(self):
        self.node.do("attach", "k", self.file("photo", 100))
        self.node.do("delete", "k")
        self.node.do("attachments collect", "--unused", "0")
        self.node.do("backup", self.place / "store")
        self.assertIn("only a reference", run("backups", "verify", self.place / "store").out)


class Backups(AttachmentCase):
    def told(self, *words):
        outcome = run(*words)
        self.assertEqual(outcome.returncode, DONE, outcome.err + outcome.out)
        return outcome.out

    def restores(self, photo, url, name, *options, key=()):
        self.assertIn("1 attachment", self.told("restore", url, "--dir", self.place / name, "--name", name, *options,
                                                "--as-cluster", name, *key))
        copy = Node(self, name, "--cluster", name, *key)
        copy.do("attachment get", "k", "--area", "site", "-o", self.place / "copy", "--timeout", "0")
        self.same(photo, self.place / "copy")

    def test_a_backup_and_an_archive_in_encrypted_s3_restore_equal_bytes(self):
        key, keys = self.place / "key", self.place / "keys"
        key.touch(0o600)
        key.write_text("5a" * 32)
        keys.write_text("[default]\naws_access_key_id = id\naws_secret_access_key = secret\n")
        service = s3_service.Service()
        self.addCleanup(service.stop)
        store = ["--key-file", key, "--s3-endpoint", service.url, "--s3-credentials", keys]
        a = Node(self, "a", "--archive", "s3://bucket/shop", "--archive-interval", "0.2", *store)
        photo = self.file("photo.jpg", PART + 1)
        a.do("attach", "k", photo, "--area", "site")
        a.do("backup", self.place / "backups")
        self.assertEqual(a.stop(), DONE)  # which waits for the archive
        self.restores(photo, "s3://bucket/shop", "from-s3", *store, key=("--dir-key", key))
        self.restores(photo, self.place / "backups", "from-directory")

        part = next((self.place / "backups").glob("areas/site/attachments/parts/*"))
        part.unlink()
        for options in ((), ("--fast",)):
            checked = run("backups", "verify", self.place / "backups", *options)
            self.assertEqual(checked.returncode, DATA)
            self.assertIn(part.name, checked.out + checked.err)

    def test_collect_frees_and_a_revert_brings_back(self):
        a = Node(self, "a", "--archive", self.place / "archive", "--archive-interval", "0.2")
        photo = self.file("photo.jpg", 1000)
        a.do("attach", "k", photo, "--area", "site")
        self.assertIn("nothing to free", a.do("attachments collect"))
        a.do("backup", self.place / "archive", "--name", "before")
        a.do("delete", "k", "--area", "site")
        self.assertIn("site: 1 attachment (1000 B) unused", a.do("attachments collect"))
        self.assertIn("site: would free 1 attachment", a.do("attachments collect", "--unused", "0", "--dry-run"))
        freed = json.loads(a.do("attachments collect", "--unused", "0", "--area", "site", "--json"))
        self.assertEqual(freed["freed"], 1)
        eventually("it is erased", lambda: not list((a.dir / "attachments").iterdir()))
        self.assertIn("1 attachment came back", a.do("revert", "k", "--area", "site", "--to", "before", "--yes"))
        a.do("attachment get", "k", "--area", "site", "-o", self.place / "copy", "--timeout", "0")
        self.same(photo, self.place / "copy")

    def test_a_second_revert_brings_the_file_from_a_backup(self):
        a = Node(self, "a")
        photo = self.file("photo.jpg", 1000)
        a.do("attach", "k", photo)
        a.do("backup", self.place / "backups", "--name", "before")
        deletion = json.loads(a.do("delete", "k", "--json"))["first_change"]
        a.do("attachments collect", "--unused", "0")
        eventually("it is erased", lambda: not list((a.dir / "attachments").iterdir()))
        self.assertIn("--archive URL", a.weft("revert", "k", "--before", deletion).err)
        told = a.do("revert", "k", "--deleted", "--to", "before", "--archive", self.place / "backups")
        self.assertIn("1 attachment came back", told)
        a.do("attachment get", "k", "-o", self.place / "copy", "--timeout", "0")
        self.same(photo, self.place / "copy")

    def test_verify_names_a_bare_reference_and_fails_if_a_backup_has_lost_all_files(self):
        a = Node(self, "a")
        backups = self.place / "backups"
        a.do("attach", "k", self.file("photo.jpg", 1000), "--area", "site")
        a.do("set", "copy", a.value("k", "--area", "site"))
        a.do("backup", backups)
        told = run("backups", "verify", backups)
        self.assertEqual(told.returncode, DONE, told.out)
        self.assertIn("only a reference: the attachment of 'copy'", told.out)
        shutil.rmtree(backups / "areas/site/attachments")
        told = run("backups", "verify", backups)
        self.assertEqual(told.returncode, DATA, told.out)
        self.assertIn("1 of 1 area: BROKEN", told.out)

    def test_a_new_member_attaches_before_its_first_link(self):
        url = f"unix:{self.place}/hub.sock"
        till = Node(self, "till", "--join", url, "--hold", "site")
        photo = self.file("photo.jpg", 1000)
        till.do("attach", "k", "photo", photo, "--area", "site")
        self.refused(till.weft("attachment get", "other", "--area", "site", "-o", "-"), DATA, "not_here_yet")
        hub = Node(self, "hub", listen=url)
        get = ("attachment get", "k", "photo", "--area", "site", "-o", self.place / "copy")
        eventually("it has come", lambda: hub.weft(*get).returncode == DONE)
        self.same(photo, self.place / "copy")


class Http(AttachmentCase):
    def setUp(self):
        super().setUp()
        self.node = Node(self, "a")

    def put(self, target, body, **headers):
        answer = self.ask(self.node, "PUT", "/v1/attachments/" + target, body, **headers)
        self.assertEqual(answer.status, 200, answer.body)
        return json.loads(answer.body)

    def get(self, target, **headers):
        return self.ask(self.node, "GET", "/v1/attachments" + target, **headers)

    def test_ranges(self):
        data = self.file("data", 2 * PART + 100).read_bytes()
        size = len(data)
        tag = '"%s"' % self.put("k?field=video", data, Content_Type="video/mp4")["sha256"]
        for asked, first, end in (("0-0", 0, 1), (f"{PART - 2}-{PART + 2}", PART - 2, PART + 3), ("5-", 5, size),
                                  ("-10", size - 10, size), (f"{size - 1}-{10 ** 30}", size - 1, size),
                                  (f"-{size + 1}", 0, size)):
            with self.subTest(asked):
                got = self.get("/k?field=video", Range="bytes=" + asked, If_Range=tag)
                self.assertEqual((got.status, got.headers["Content-Range"]), (206, f"bytes {first}-{end - 1}/{size}"))
                self.assertTrue(got.body == data[first:end])
        for asked in (f"bytes={size}-", "bytes=-0"):
            got = self.get("/k?field=video", Range=asked)
            self.assertEqual((got.status, got.headers["Content-Range"]), (416, f"bytes */{size}"))
        for headers in ({}, {"Range": "bytes=3-1"}, {"Range": "bytes=0-1,5-6"}, {"Range": "lines=1-2"},
                        {"Range": "bytes=0-1", "If_Range": '"other"'}):
            got = self.get("/k?field=video", **headers)
            self.assertTrue((got.status, got.body) == (200, data), headers)
        self.assertEqual(self.get("/k?field=video", If_None_Match=tag).status, 304)
        head = self.ask(self.node, "HEAD", "/v1/attachments/k?field=video")
        self.assertEqual((head.headers["Content-Length"], head.headers["Content-Type"]), (str(size), "video/mp4"))

    def test_a_browser_runs_nothing(self):
        for stated, sent, disposition in (("text/html", "application/octet-stream", "attachment"),
                                          ("image/svg+xml", "application/octet-stream", "attachment"),
                                          ("text/javascript", "application/octet-stream", "attachment"),
                                          ("image/png", "image/png", "inline")):
            self.put("k", b"<script>alert(1)</script>", Content_Type=stated)
            got = self.get("/k?name=a%0D%0Ab.txt").headers
            self.assertEqual((got["Content-Type"], got["X-Content-Type-Options"]), (sent, "nosniff"))
            self.assertEqual(got["Content-Disposition"], disposition + "; filename*=UTF-8''a%0D%0Ab.txt")
            self.assertTrue(got["Content-Security-Policy"].startswith("sandbox; default-src 'none'"))

    def test_a_reference_in_json_keeps_its_media_type(self):
        made = self.put("k?reference=false", b"photo", Content_Type="image/png")
        self.node.ops({"op": "set", "key": "k", "value": [{"photo": made["reference"]}]})
        got = self.get("/k?sha256=" + made["sha256"])
        self.assertEqual((got.body, got.headers["Content-Type"]), (b"photo", "image/png"))

    def test_a_token_with_a_prefix_reaches_only_what_was_attached_under_its_keys(self):
        secret = self.put("boss:1", b"wages")
        token = self.node.do("token create", "t", "--role", "write", "--prefix", "user:7:").split()[-1]
        bearer = {"Authorization": "Bearer " + token}
        own = self.put("user:7:a", b"photo", **bearer)
        self.assertEqual(self.get("/user:7:a", **bearer).body, b"photo")
        self.node.do("set", "user:7:copied", secret["reference"])
        self.node.do("set", "user:7:guessed", secret["reference"].replace(secret["sha256"], "0" * 64))
        for target in ("", "?areas", "?sha256=" + own["sha256"], "/boss:1", "/user:7:copied", "/user:7:copied?info",
                       "/user:7:guessed", "/user:7:copied?sha256=" + secret["sha256"]):
            self.assertEqual(self.get(target, **bearer).status, 403, target)
        self.assertEqual(self.get("/user:7:a?sha256=" + secret["sha256"], **bearer).status, 404)
        self.assertEqual(self.ask(self.node, "PUT", "/v1/attachments/boss:2", b"x", **bearer).status, 403)
        self.put("boss:3", b"photo")
        self.assertEqual(json.loads(self.get("/user:7:a?info", **bearer).body)["keys"], ["user:7:a"])

    def test_an_upload_that_breaks_off_leaves_nothing(self):
        folder = self.node.dir / "attachments"
        with socket.socket(socket.AF_UNIX) as client:
            client.connect(str(self.node.dir / "control.sock"))
            client.sendall(b"PUT /v1/attachments/k HTTP/1.1\r\nHost: localhost\r\nContent-Length: 9000000\r\n\r\n")
            client.sendall(b"HEAD " * 1_200_000)
            eventually("a part is stored", lambda: list(folder.glob("*")))
        eventually("it is removed", lambda: not list(folder.glob("*")))
        self.assertEqual(self.node.do("keys"), "")
        self.assertEqual(self.put("k", iter([b"\x1f\x8b", b"chunks"]))["size"], 8)
        for headers in ({"Content_Encoding": "gzip"}, {"Content_Range": "bytes 5-5/6"}):
            self.assertEqual(self.ask(self.node, "PUT", "/v1/attachments/k", b"x", **headers).status, 400)


if __name__ == "__main__":
    main()
