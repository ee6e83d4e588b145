#!/usr/bin/env python3
"""Trees of records through the commands, HTTP and the web page, and what other tools do to them.

usage: tests/node/tree_test.py PATH_TO_WEFT [unittest arguments]"""
import base64
import http.client
import json
import os
import pathlib
import re
import ssl

import page_test
from program import DATA, USAGE, Case, Node, UnixConnection, eventually, main, run

setUpModule = page_test.setUpModule

ROBOT = """\
part:body  "Body"
├─ part:arm  "Arm"
│  └─ part:hand  "Hand"
└─ part:head  "Head"
part:dock  "Dock\""""


def place(key, **more):
    return {"op": "place", "prefix": "part:", "key": f"part:{key}", **more}


def build_robot(node, query=""):
    status, answer = node.ops(*(place(name, value={"name": name.title()}, below=parent and f"part:{parent}")
                                for name, parent in (("body", None), ("arm", "body"), ("hand", "arm"),
                                                     ("head", "body"), ("dock", None))), query=query)
    assert status == 200, answer


class Commands(Case):
    def setUp(self):
        super().setUp()
        self.a = Node(self, "a")
        build_robot(self.a)

    def test_a_tree_is_drawn_and_rearranged(self):
        a = self.a
        self.assertEqual(a.do("tree list", "part:"), ROBOT)
        self.assertEqual(a.do("tree list", "part:", "part:body", "--levels", "1", "--label", "none"),
                         "part:arm  (+1)\npart:head")
        a.do("tree insert", "part:", "part:eye", '{"title":"\\u001b[31m\\nEye"}', "--before", "part:hand")
        a.do("tree move", "part:", "part:dock", "--top", "--index", "0")
        a.do("tree move", "part:", "part:head", "--below", "part:dock")
        a.do("tree remove", "part:", "part:arm")
        a.do("delete", "part:dock")
        self.assertEqual(a.do("tree list", "part:").splitlines(), [
            'part:body  "Body"', "", "In the trash:", 'part:arm  "Arm"', r'├─ part:eye  "\u001b[31m\nEye"',
            '└─ part:hand  "Hand"', "", "Orphans, whose parents were deleted:", 'part:head  "Head"'])
        self.assertEqual(json.loads(a.do("tree list", "part:", "--json").splitlines()[-1]), {
            "key": "part:head", "label": "Head", "depth": 0, "parent": "part:dock", "index": 0, "children": 0,
            "yielded": False, "part": "orphans"})
        a.do("tree restore", "part:", "part:head")
        self.assertEqual(a.do("tree purge", "part:", "part:eye"), "1 node purged")
        self.assertEqual(a.do("tree purge", "part:", "--json"), '{"purged":2}')
        self.assertEqual(a.do("keys"), "part:body\npart:head")

    def test_refusals_say_what_to_do(self):
        for command, words, status, said in (
                ("move", ["part:arm"], USAGE, "--below KEY"), ("insert", ["part:x", "Arm"], USAGE, "JSON object"),
                ("move", ["part:arm", "--top", "--after", "part:head"], USAGE, "excludes"),
                ("move", ["part:body", "--below", "part:hand"], DATA, "one of its descendants"),
                ("remove", ["arm"], DATA, "give 'part:arm'"), ("restore", ["part:x"], DATA, "does not exist"),
                ("purge", [""], USAGE, "the key is empty"), ("move", ["part:arm", "--below", ""], USAGE, "is empty"),
                ("purge", ["part:arm"], DATA, "remove it first"), ("list", ["part:x"], DATA, "does not exist")):
            with self.subTest(command=command, words=words):
                self.refused(self.a.weft(f"tree {command}", "part:", *words), status, said)
        self.assertIn("'weft tree insert' makes one", self.a.weft("tree list", "none:").err)
        self.assertEqual(self.a.do("tree list", "part:"), ROBOT)

    def test_a_long_chain_is_drawn_in_pages_and_short_lines(self):
        self.a.ops(*({"op": "place", "prefix": "n", "key": f"n{at}", "below": f"n{at - 1}" if at else "", "value": {}}
                     for at in range(2500)), query="?area=deep")
        lines = self.a.do("tree list", "n", "--area", "deep").splitlines()
        self.assertEqual((len(lines), lines[-1].strip()), (2500, "└─ [depth 2499] n2499"))
        self.assertLess(len(lines[-1]), 200)

    def test_a_move_that_has_yielded_is_marked(self):
        b = Node(self, "b", "--peer", self.a.url)
        self.converged(self.a, b)
        b.do("link pause", "a")
        eventually("apart", lambda: b.peer("a")["state"] == "paused")
        self.a.do("tree move", "part:", "part:head", "--below", "part:dock")
        b.do("tree move", "part:", "part:dock", "--below", "part:head")
        b.do("link resume", "a")
        self.converged(self.a, b)
        self.assertEqual(self.a.do("tree list", "part:"), b.do("tree list", "part:"))
        self.assertEqual(b.do("tree list", "part:").count("would close a cycle"), 1)

    def test_tools_keep_places(self):
        a = self.a
        exported = a.do("export")
        for kind in ("text", "list", "set", "map"):
            a.do("convert", "part:hand", "--type", kind)
        self.assertEqual(json.loads(a.do("get", "part:hand", "--field", "_place", "--json"))["type"], "register")
        a.do("put", "part:arm", "weight", "2")
        self.assertEqual(a.ops({"op": "put", "key": "part:arm", "type": "remove_wins_map", "value": {"x": 1}})[0], 200)
        a.do("import", "-", "--prefix", "part:", "--key", "id", "--type", "remove_wins_map",
             stdin=b'{"id":"hand","weight":1}\n')
        self.assertEqual(a.do("tree list", "part:"), ROBOT)

        b = Node(self, "b", cluster="other")
        b.do("import", "-", stdin=exported.encode())
        self.assertEqual(b.do("tree list", "part:"), ROBOT)
        self.assertEqual(b.type("part:hand"), "remove_wins_map")
        table = a.do("sql", "select substr(key, 6) as id, name, _place from part", "--csv")
        for arrays in ("value", "list", "set"):
            b.do("import", "-", "--prefix", "part:", "--key", "id", "--arrays", arrays, "--area", arrays,
                 stdin=table.encode())
            self.assertEqual(b.do("tree list", "part:", "--area", arrays), ROBOT)


class Routes(Case):
    def test_pages_and_a_watch(self):
        a = Node(self, "a")
        build_robot(a)
        keys, page = [], {"next": ""}
        while page["next"] is not None:
            page = a.http("GET", f"/v1/tree?prefix=part:&limit=2&after={page['next']}")[1]
            keys += [one["key"][5:] for one in page["nodes"]]
        self.assertEqual((keys, page["size"]), (["body", "arm", "hand", "head", "dock"], 5))

        watch = UnixConnection(a.dir / "control.sock")
        self.addCleanup(watch.close)
        watch.request("GET", "/v1/watch?tree=part:")
        lines = watch.getresponse()
        self.assertEqual([json.loads(lines.readline())["is_last"] for _ in range(5)], [False] * 4 + [True])
        a.ops(place("hand", after="part:body"))
        self.assertEqual(json.loads(lines.readline()), {
            "what": "moved", "key": "part:hand", "label": "Hand", "parent": None, "at": 1, "from_parent": "part:arm",
            "from": 0, "is_last": True})

        for target, code in (("tree", "invalid_argument"), ("tree?prefix=part:&part=bin", "invalid_argument"),
                             ("tree?prefix=part:&below=part:body&after=part:hand", "outdated"),
                             ("tree?prefix=part:&below=%ff", "invalid_argument"),
                             ("watch?tree=part:&from=now", "invalid_argument")):
            self.assertEqual(a.http("GET", f"/v1/{target}")[1]["error"]["code"], code, target)
        for wrong in (place("arm", below=5), place("arm", before="part:head", index=1), place("arm", index=-1),
                      place("arm", field="x"), place("x", value=[1]), {"op": "trash", "key": "part:arm"}):
            self.assertEqual(a.ops(wrong)[0], 400, wrong)

    def test_a_token_must_cover_the_whole_prefix(self):
        secret = self.place / "secret"
        run("secret", "new", secret)
        a = Node(self, "a", "--secret", secret, "--http", "0.0.0.0:0")
        url = re.sub(r"//[^:]+", "//127.0.0.1", re.search(r"https://\S+", a.ready).group(0))
        build_robot(a)
        a.do("tree remove", "part:", "part:head")
        for name, role, prefix in (("narrow", "write", "part:h"), ("reads", "read", "part:"), ("wide", "write", "pa")):
            a.do("token create", name, "--file", self.place / name, "--role", role, "--prefix", prefix)

        def far(token, command, *words):
            return run("--url", url, "--token-file", self.place / token, "tree", command, "part:", *words)

        edits = (("move", "part:hand", "--top"), ("insert", "part:hip"), ("remove", "part:hand"),
                 ("restore", "part:hand"), ("purge", "part:head"), ("purge",))
        for words in (("list",), ("list", "part:hand"), *edits):
            self.refused(far("narrow", *words), DATA, "forbidden", "part:h")
        for words in edits:
            self.refused(far("reads", *words), DATA, "forbidden", "may read")
        self.assertIn("part:hand", far("reads", "list").out)
        for words in edits:
            self.assertEqual(far("wide", *words).err, "")
        self.assertEqual(self.watch_status(url, "narrow"), 403)
        self.assertEqual(self.watch_status(url, "reads"), 200)

    def watch_status(self, url, token):
        host, port = url.removeprefix("https://").split(":")
        connection = http.client.HTTPSConnection(host, int(port), context=ssl._create_unverified_context())
        self.addCleanup(connection.close)
        bearer = (self.place / token).read_text().strip()
        connection.request("GET", "/v1/watch?tree=part:", headers={"Authorization": f"Bearer {bearer}"})
        return connection.getresponse().status


class Outline(page_test.Page):
    def test_a_tree_folds_follows_changes_and_shows_names_as_text(self):
        node = self.node("berlin")
        build_robot(node, "?area=plant")
        hostile = "<img src=x onerror=alert(1)>"
        node.ops(place("eye", value={"name": hostile}, below="part:head"), place("old", value={}),
                 {"op": "trash", "prefix": "part:", "key": "part:old"},
                 *(place(f"bolt{at}", value={}, below="part:dock") for at in range(250)), query="?area=plant")
        for width in (360, 1280):
            self.browser.open(f"{node.http_url}?area=plant", width)
            self.browser.write("#prefix", "part:")
            self.reads("#outline", "257 nodes", "Body", "2 children", "In the trash")
            self.assertNotIn("Arm", self.browser.text("#outline"))
            for name in ("Body", "Arm", "Head", "In the trash"):
                self.browser.click("#outline summary", name)
            self.reads("#outline", "Hand", hostile, "part:old")
            self.shows(0, "#outline img")
            self.clean()
        if "WEFT_SCREENSHOT" in os.environ:
            self.browser.run("document.getElementById('keys').scrollIntoView()")
            pathlib.Path(os.environ["WEFT_SCREENSHOT"]).write_bytes(
                base64.b64decode(self.browser.call("GET", "/screenshot")))

        node.ops(place("hand", below="part:head"), query="?area=plant")
        eventually("the move", lambda: re.search(r"Head.*Hand", self.browser.text("#outline"), re.S))
        self.browser.click("#outline summary", "Dock")
        self.reads("#outline", "part:bolt199")
        self.browser.click("#outline button:not([hidden])")
        self.reads("#outline", "part:bolt249")

        self.browser.write("#prefix", "part:bolt")  # no tree has this prefix
        self.reads("#keys-total", "250")
        self.shows(1, "#outline[hidden]")
        self.clean()


if __name__ == "__main__":
    main()
