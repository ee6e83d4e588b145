#!/usr/bin/env python3
"""Presence and messages with real nodes.

usage: tests/node/presence_test.py PATH_TO_WEFT [unittest arguments]"""
import json
import re
import subprocess
import threading

from program import (DATA, DONE, PATIENCE_S, USAGE, WEFT, Case, Node, UnixConnection, clean_environment, eventually,
                     main, run)

SITE = ("--area", "site")
STEERING = "a\x1b[2J\nb\u202e"


def present(node, *words):
    return {one["member"]: one["entries"] for one in json.loads(node.do("presence", "--json", *words))["members"]}


def sees(node, wanted, *words):
    eventually(f"{node.dir.name} sees {wanted}", lambda: present(node, *words) == wanted)


class Stream:
    """An answer without end. Once it is made, the node tells it of what comes."""

    def __init__(self, test, node, target):
        connection = UnixConnection(node.dir / "control.sock")
        test.addCleanup(connection.close)
        connection.request("GET", target)
        self.answer = connection.getresponse()
        test.addCleanup(self.answer.close)
        test.assertEqual(self.answer.status, 200)

    def line(self):
        return json.loads(self.answer.readline())


class Follower:
    """A command that prints lines without end."""

    def __init__(self, test, node, *words):
        self.lines = []
        process = subprocess.Popen([WEFT, *words, "--dir", node.dir], stdout=subprocess.PIPE, text=True,
                                   env=clean_environment())
        reader = threading.Thread(target=lambda: self.lines.extend(line.rstrip("\n") for line in process.stdout))
        reader.start()
        test.addCleanup(process.stdout.close)
        test.addCleanup(reader.join, PATIENCE_S)
        test.addCleanup(process.wait)
        test.addCleanup(process.kill)


class Line(Case):
    """a - hub - b"""

    def setUp(self):
        super().setUp()
        self.hub = Node(self, "hub")
        self.a, self.b = (Node(self, name, "--peer", self.hub.url, listen=None) for name in "ab")
        eventually("all are linked", lambda: [p["state"] for p in self.hub.status()["peers"]] == ["active"] * 2)

    def test_entries_pass_the_hub_and_are_not_logged(self):
        self.a.do("presence put", "state", "charging")
        self.a.do("presence put", "at", "--json", "[4, 2]")
        self.a.do("presence put", "zip", "123", "--string")
        self.b.do("presence put", "load", "0.5")
        sees(self.b, {"a": {"at": [4, 2], "state": "charging", "zip": "123"}, "b": {"load": 0.5}})
        self.assertRegex(self.b.do("presence"), r"(?m)^a +\d+ ms +at +\[4,2\]")
        self.assertRegex(self.b.do("presence"), r"(?m)^b +self +load +0.5")
        self.a.do("presence remove", "at")
        self.b.do("presence clear")
        sees(self.hub, {"a": {"state": "charging", "zip": "123"}})
        self.assertEqual(self.hub.status()["presence"]["members"], 1)
        self.assertEqual(self.hub.status()["version_vector"], {})
        self.a.stop()
        sees(self.b, {})
        self.assertIn("nobody is present", self.a.start().do("presence"))

    def test_a_watch_begins_with_who_is_present_and_tells_of_a_killed_member(self):
        self.a.do("presence put", "at", 1)
        sees(self.b, {"a": {"at": 1}})
        watch = Follower(self, self.b, "watch", "--presence")
        eventually("the first line", lambda: watch.lines)
        self.a.do("presence put", "at", 2)
        eventually("the second line", lambda: len(watch.lines) == 2)
        self.a.kill()
        eventually("the last line", lambda: len(watch.lines) == 3)
        self.assertEqual([(one["member"], one["entries"], one["gone"]) for one in map(json.loads, watch.lines)],
                         [("a", {"at": 1}, False), ("a", {"at": 2}, False), ("a", {}, True)])

    def test_messages_come_once_in_order_to_who_listens_at_the_time(self):
        early = Stream(self, self.b, "/v1/messages")
        self.a.do("publish", "door", "before")
        self.assertEqual(early.line()["text"], "before")
        doors, own = Stream(self, self.b, "/v1/messages?topic=door*"), Stream(self, self.a, "/v1/messages?topic=door")
        self.a.do("publish", "window", "open")
        self.a.do("publish", "door", "17")
        self.a.do("publish", "door:2", "--file", "-", stdin=b"two\nlines\n")
        self.assertEqual(self.a.http("POST", "/v1/messages", '{"topic":"door","text":""}')[0], 200)
        self.assertEqual(doors.line(), {"member": "a", "topic": "door", "text": "17", "local": False, "missed": 0})
        self.assertEqual([doors.line()["text"] for _ in range(2)], ["two\nlines", ""])
        self.assertTrue(own.line()["local"])
        self.assertEqual(self.b.status()["presence"]["messages_received"], 5)

    def test_what_others_wrote_stays_text(self):
        plain, as_json = Follower(self, self.b, "listen"), Follower(self, self.b, "listen", "--json")

        def both_hear():
            self.a.do("publish", "topic" + STEERING, STEERING)
            return plain.lines and as_json.lines
        eventually("both listen", both_hear)
        shown = "a\\u001b[2J\\nb\\u202e"
        self.assertEqual(plain.lines[0], f"topic{shown}  a  {shown}")
        self.assertEqual(json.loads(as_json.lines[0])["text"], STEERING)
        self.a.do("presence put", "name/" + STEERING, STEERING)
        sees(self.b, {"a": {"name/" + STEERING: STEERING}})
        self.assertEqual(self.b.do("presence").split("\n")[1].split()[-2:], ["name/" + shown, shown])


class Areas(Case):
    def test_only_holders_of_an_area_take_part(self):
        hub = Node(self, "hub")
        one, two, other = (Node(self, name, "--join", hub.url, "--hold", area, listen=None)
                           for name, area in (("one", "site"), ("two", "site"), ("other", "elsewhere")))
        heard = Stream(self, two, "/v1/messages?area=site")
        one.do("presence put", "at", 1, *SITE)
        sees(two, {"one": {"at": 1}}, *SITE)
        self.assertEqual(present(two), {})
        one.do("publish", "door", "common")
        one.do("publish", "door", "of the site", *SITE)
        self.assertEqual(heard.line()["text"], "of the site")
        for words in (["presence"], ["publish", "door", "open"], ["listen"], ["watch", "--presence"]):
            self.refused(other.weft(*words, *SITE), DATA, "not_held")
        two.do("release", "site")
        self.assertEqual(heard.line()["error"]["code"], "not_held")


class Refusals(Case):
    def test_commands_say_what_is_wrong(self):
        a = Node(self, "a", listen=None)
        self.refused(a.weft("presence put", "at", "x" * 9000), DATA, "over_limit", "Keep large values in objects")
        self.refused(a.weft("presence put", "", "x"), USAGE, "empty")
        self.refused(a.weft("presence put", "at"), USAGE, "VALUE")
        self.refused(run("presence", *SITE, "put", "at", 1, "--dir", a.dir), USAGE, "options go after 'put'")
        self.refused(a.weft("publish", "door"), USAGE, "TEXT")
        self.refused(a.weft("publish", "door*", "open"), DATA, "name one topic")
        self.refused(a.weft("publish", "door", "--file", "-", stdin=b"\xff"), DATA, "not UTF-8")
        self.refused(a.weft("publish", "door", "x" * 70_000), DATA, "over_limit", "publish its key")
        self.refused(a.weft("watch", "--presence", "--from", "now"), USAGE, "excludes")
        for method, target, body in (("POST", "/v1/presence/at", "5"), ("POST", "/v1/presence/at", '{"valu":5}'),
                                     ("POST", "/v1/presence/%ff", '{"value":5}'), ("POST", "/v1/messages", "{}"),
                                     ("POST", "/v1/messages", '{"topic":"t","text":5}'),
                                     ("GET", "/v1/watch?presence=true&prefix=a", None),
                                     ("GET", "/v1/messages?topic=", None)):
            with self.subTest(target=target, body=body):
                self.assertEqual(a.http(method, target, body)[0], 400)
        self.assertEqual(present(a), {})

    def test_tokens_apply(self):
        secret = self.place / "secret"
        run("secret", "new", secret)
        a = Node(self, "a", "--secret", secret, "--http", "0.0.0.0:0", listen=None)
        url = re.sub(r"//[^:]+", "//127.0.0.1", re.search(r"https://\S+", a.ready).group(0))
        for name, *options in (["reader"], ["writer", "--role", "write"], ["narrow", "--role", "write", "--prefix=k"]):
            a.do("token create", name, "--file", self.place / name, *options)

        def far(token, *words):
            return run(*words, "--url", url, "--token-file", self.place / token)
        writes = (["presence", "put", "at", "1"], ["presence", "remove", "at"], ["presence", "clear"],
                  ["publish", "door", "open"])
        for words in writes:
            self.assertEqual(far("writer", *words).returncode, DONE)
            self.refused(far("reader", *words), DATA, "forbidden")
        self.assertEqual(far("reader", "presence").returncode, DONE)
        for words in (*writes, ["presence"], ["listen"], ["watch", "--presence"]):
            self.refused(far("narrow", *words), DATA, "forbidden")


if __name__ == "__main__":
    main()
