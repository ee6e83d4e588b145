#!/usr/bin/env python3
"""The page that a node serves, as a person sees it: in a headless Chromium, by mouse and by keyboard.

usage: tests/node/page_test.py PATH_TO_WEFT [unittest arguments]"""
import contextlib
import http.client
import http.server
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import threading
import time
import unittest
import urllib.parse
import urllib.request

from program import PATIENCE_S, Case, Node, eventually, main, needs, reserve_port, run

ELEMENT = "element-6066-11e4-a52e-4f735466cecf"  # the name that WebDriver gives to references
TAB, ENTER, SPACE = "\ue004", "\ue007", " "
FLAGS = ["--headless=new", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking",
         "--disable-component-update", "--disable-sync"]
STEADY_S = 0.8  # the page takes no click on what it has shown for less than 0.7 s; any longer time does as well

# The page may move an element while the mouse is on its way to it. A click that lands elsewhere then does nothing.
AIM = """if (window.aim === undefined) for (const kind of ["mousedown", "click"]) addEventListener(kind, event => {
        if (!window.aim) return;
        if (!window.aim.contains(event.target)) {
            event.preventDefault();
            event.stopImmediatePropagation();
        } else if (kind === "click") {
            window.aim = null;
        }
    }, true);
    window.aim = arguments[0]"""


class Browser:
    """Chromium, driven by the W3C WebDriver protocol."""

    def __init__(self):
        programs = {name: shutil.which(name) for name in ("chromium", "chromedriver")}
        for name in programs:
            needs(name)
        self.profile = tempfile.mkdtemp(prefix="weft-browser-")
        self.port = reserve_port()  # with 0 it takes a port that is free for IPv6, and needs it for IPv4, too
        self.driver = subprocess.Popen([programs["chromedriver"], f"--port={self.port}"], stdout=subprocess.PIPE,
                                       text=True)
        if not any("successfully on port" in line for line in self.driver.stdout):
            raise AssertionError(f"chromedriver ended with status {self.driver.wait(PATIENCE_S)}")
        self.session = ""
        flags = [*FLAGS, f"--user-data-dir={self.profile}", *["--no-sandbox"] * (os.geteuid() == 0)]
        made = self.call("POST", "/session", {"capabilities": {"alwaysMatch": {
            "goog:loggingPrefs": {"browser": "ALL"}, "acceptInsecureCerts": True,
            "goog:chromeOptions": {"binary": programs["chromium"], "args": flags}}}})
        self.session = f"/session/{made['sessionId']}"

    def close(self):
        try:
            self.call("DELETE", "")
        finally:
            self.driver.terminate()
            self.driver.wait(PATIENCE_S)
            self.driver.stdout.close()
            shutil.rmtree(self.profile, True)

    def call(self, method, path, body=None):
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=PATIENCE_S)
        try:
            connection.request(method, self.session + path, None if body is None else json.dumps(body))
            answer = json.loads(connection.getresponse().read())["value"]
        finally:
            connection.close()
        if isinstance(answer, dict) and "error" in answer:
            raise AssertionError(f"{method} {path}: {answer['error']}: {answer['message']}")
        return answer

    def run(self, script, *arguments):
        return self.call("POST", "/execute/sync", {"script": script, "args": arguments})

    def devtools(self, command, **parameters):
        return self.call("POST", "/goog/cdp/execute", {"cmd": command, "params": parameters})

    def open(self, url, width=1280, height=900, **media):
        """`media` is what the system prefers, as prefers_color_scheme="dark"."""
        self.devtools("Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1,
                      mobile=width < 500)
        features = [{"name": name.replace("_", "-"), "value": value} for name, value in media.items()]
        self.devtools("Emulation.setEmulatedMedia", features=features)
        self.call("POST", "/url", {"url": url})

    def text(self, selector="body"):
        """What is to be read there; empty if there is no such place."""
        script = "const it = document.querySelector(arguments[0]); return it?.checkVisibility() ? it.innerText : ''"
        return self.run(script, selector)

    def element(self, selector, text=""):
        """The first that is shown and contains the text."""
        script = """return [...document.querySelectorAll(arguments[0])]
            .find(one => one.checkVisibility() && one.innerText.includes(arguments[1]))"""
        return eventually(f"{selector} {text!r}", lambda: self.run(script, selector, text))

    def click(self, selector, text=""):
        """Exactly one click arrives at the element, and none elsewhere. It is a fault if the page replaces it."""
        found = self.element(selector, text)

        def hits():
            self.run(AIM, found)
            try:
                self.call("POST", f"/element/{found[ELEMENT]}/click", {})
            except AssertionError as failure:
                if "element click intercepted" not in str(failure):
                    raise
            return self.run("const missed = window.aim; if (missed) window.aim = null; return !missed")
        eventually(f"a click on {selector} {text!r}", hits)

    def write(self, selector, text):
        where = f"/element/{self.element(selector)[ELEMENT]}"
        self.call("POST", where + "/clear", {})
        self.call("POST", where + "/value", {"text": text})

    def press(self, *keys):
        steps = [{"type": kind, "value": key} for key in keys for kind in ("keyDown", "keyUp")]
        self.call("POST", "/actions", {"actions": [{"type": "key", "id": "keyboard", "actions": steps}]})

    def errors(self):
        """What the console said since it was last asked."""
        return [line["message"] for line in self.call("POST", "/se/log", {"type": "browser"})
                if line["level"] in ("WARNING", "SEVERE")]


class StandIn(http.server.ThreadingHTTPServer):
    """Answers in the place of a node: some paths itself, the rest by asking the node. Watchers are told nothing,
    and their answer ends at once: so the page reads its keys again and again."""

    daemon_threads = True
    request_queue_size = 64  # a browser opens more connections at once than the default of 5

    def __init__(self, test, node, answers=(), refused=(), token=None, posts=False):
        super().__init__(("127.0.0.1", 0), Answer)
        self.node, self.answers, self.refused, self.token = node, dict(answers), refused, token
        self.posts = posts  # whether it passes them on
        self.held = {}  # by a part of the URL
        self.url = f"http://127.0.0.1:{self.server_address[1]}"
        threading.Thread(target=self.serve_forever, daemon=True).start()
        test.addCleanup(self.server_close)
        test.addCleanup(self.shutdown)
        test.addCleanup(lambda: [hold.over.set() for hold in self.held.values()])

    def hold(self, part):
        """From now on, the answers to requests with that in their URL wait until the hold is over."""
        self.held = {**self.held, part: Hold()}
        return self.held[part]

    def handle_error(self, request, address):
        if not isinstance(sys.exc_info()[1], ConnectionError):  # a browser that leaves a page hangs up
            super().handle_error(request, address)


class Hold:
    def __init__(self):
        self.asked, self.over = threading.Event(), threading.Event()

    def reached(self):
        eventually("a request that is held", self.asked.is_set)


class Answer(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_message(self, *_):
        pass

    def do_GET(self):
        for part, hold in self.server.held.items():
            if part in self.path:
                hold.asked.set()
                hold.over.wait()
        place = self.path.split("?")[0]
        token = self.server.token and f"Bearer {self.server.token}"
        if token and place.startswith("/v1/") and self.headers["Authorization"] != token:
            self.refuse(401, "unauthenticated", "no such token")
        elif place in self.server.refused:
            self.refuse(403, "forbidden", "this token is for keys that begin with user:")
        elif place == "/v1/watch":
            self.give(200, b"")
        elif place in self.server.answers:
            self.give(200, json.dumps(self.server.answers[place]).encode())
        else:
            self.pass_on("GET")

    def pass_on(self, method, body=None):
        there = http.client.HTTPConnection(urllib.parse.urlsplit(self.server.node.http_url).netloc, timeout=PATIENCE_S)
        with contextlib.closing(there):
            there.request(method, self.path, body)
            answer = there.getresponse()
            self.give(answer.status, answer.read(), answer.headers)

    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        if self.server.posts:
            self.pass_on("POST", body)
        else:
            self.refuse(403, "forbidden", "this token only reads")

    def refuse(self, status, code, detail):
        self.give(status, json.dumps({"error": {"code": code, "detail": detail}}).encode())

    def give(self, status, body, headers={}):
        self.send_response(status)
        self.send_header("Content-Type", headers.get("Content-Type", "application/json"))
        if "Content-Security-Policy" in headers:
            self.send_header("Content-Security-Policy", headers["Content-Security-Policy"])
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


def setUpModule():
    Page.browser = Browser()
    unittest.addModuleCleanup(Page.browser.close)


class Page(Case):
    """One browser for all tests; each has nodes of its own."""

    browser = None

    def setUp(self):
        super().setUp()
        self.browser.errors()

    def tearDown(self):
        self.browser.open("about:blank")  # nobody asks a node that is being stopped

    def node(self, name, *options):
        return Node(self, name, "--http", "127.0.0.1:0", *options)

    def linked(self, node, *names):
        eventually(f"linked with {names}", lambda: set(names) <= {
            peer["name"] for peer in node.http("GET", "/v1/status")[1]["peers"] if peer["state"] == "active"})

    def fifty(self, node):
        """The node's page with a tree of fifty members below oslo, of which 48 are made up."""
        Node(self, "oslo", "--join", node.url)
        eventually("two members", lambda: len(node.http("GET", "/v1/members")[1]["members"]) == 2)
        self.linked(node, "oslo")
        status, cluster = node.status(), node.http("GET", "/v1/members")[1]
        oslo = cluster["members"][1]
        cluster["members"] += [{**oslo, "name": f"shop-{n}", "state": "relayed", "via": "oslo"} for n in range(48)]
        cluster["plan"]["kind"] = "tree"
        cluster["links"] = [["oslo", one["name"]] for one in cluster["members"] if one is not oslo]
        cluster["open_links"] = cluster["links"][:-1]
        cluster["members"][-1].update(state="away", via="")
        oslo["role"] = "relay"
        return StandIn(self, node, {"/v1/status": status, "/v1/members": cluster})

    def reads(self, selector, *words):
        """Waits until all of the words are to be read there."""
        def all_there():
            text = self.browser.text(selector)
            return all(word in text for word in words)
        try:
            eventually(words, all_there)
        except AssertionError as failure:
            seen, errors = self.browser.text(selector), self.browser.errors()
            raise AssertionError(f"{words} in {selector}: {seen!r}, {errors}") from failure

    def offers(self, *words):
        """Waits for a conflict, and until it takes clicks: one that has just appeared does not."""
        self.reads("#conflicts", *words)
        time.sleep(STEADY_S)

    def keeps(self, selector, text=""):
        """Clicks a button of a conflict, and again if the page says that its layout has just changed."""
        def is_taken():
            self.browser.click(selector, text)
            if "Look again" not in self.browser.text("#conflicts"):
                return True
            time.sleep(STEADY_S)
            return False
        eventually("a click that counts", is_taken)

    def edit(self, key):
        self.browser.click(f'button[aria-label="Edit {key}"]')
        self.browser.element("#editor-save")

    def save(self):
        self.browser.click("#editor-save")
        eventually("saved", lambda: not self.browser.text("#editor"))

    def apart(self, *keys):
        """Two nodes that wrote different values while they could not hear each other."""
        a = self.node("berlin", "--region", "eu")
        b = self.node("oslo", "--peer", a.url)
        eventually("linked", lambda: (b.peer("berlin") or {}).get("state") == "active")
        b.do("link pause", "berlin")
        eventually("apart", lambda: b.peer("berlin")["state"] == "paused")
        for key, (ours, theirs) in keys:
            a.ops({"op": "set", "key": key, "value": ours, "type": "mv_register"})
            b.ops({"op": "set", "key": key, "value": theirs, "type": "mv_register"})
        a.do("set", "visits", "many")
        b.do("incr", "visits")
        b.do("link resume", "berlin")
        self.converged(a, b)
        return a, b

    def shows(self, number, selector):
        """Waits until there are exactly so many."""
        script = "return document.querySelectorAll(arguments[0]).length"
        eventually(f"{number} of {selector}", lambda: self.browser.run(script, selector) == number)

    def clean(self):
        """Nothing went wrong in the browser, and nothing stands out of the window."""
        self.assertEqual(self.browser.errors(), [])
        width = "return document.documentElement[arguments[0]]"
        self.assertEqual(self.browser.run(width, "scrollWidth"), self.browser.run(width, "clientWidth"))


class Look(Page):
    def test_a_node_alone_says_what_to_do_first(self):
        a = self.node("berlin")
        self.browser.open(a.http_url)
        self.reads("#overview", "All is well with berlin", "It takes reads and writes")
        self.reads("#members", "berlin is alone", f"--join {a.url}")
        self.reads("#conflicts", "None waits for a person")
        self.reads("#primary", "weft primary enable")
        self.reads("#archive", "--archive URL")
        self.reads("#keys", "weft set greeting hello")
        a.do("set", "greeting", "hello")
        self.reads("#keys-table", "greeting", '"hello"')
        self.clean()

    def test_areas_are_listed_and_one_is_chosen(self):
        a = self.node("berlin")
        a.do("set", "greeting", "hello")
        self.browser.open(a.http_url, width=400)
        self.reads("#keys-table", "greeting")
        self.assertEqual(self.browser.text("#areas"), "")
        a.do("set", "door", "open", "--area", "site:42")
        a.do("set", "pump", "on", "--area", "a&b")
        self.reads("#areas", "holds 2 areas", "site:42", "1 object")
        self.browser.open(a.http_url + "/?area=site:42", width=400)
        self.reads("#keys", "Keys in site:42", "door", '"open"', "1 to 1 of 1")
        a.do("set", "door", "shut", "--area", "site:42")
        self.reads("#keys-table", '"shut"')
        self.clean()
        self.browser.write("#area-name", "a&b" + ENTER)
        self.reads("#keys", "Keys in a&b", "pump")
        link = self.browser.element("#area-shown a")
        self.browser.call("POST", f"/element/{link[ELEMENT]}/click", {})
        self.reads("#keys-table", "greeting")

    def test_devices_are_listed_and_found(self):
        run("secret", "new", self.place / "key")
        a = self.node("berlin", "--listen-devices", "tls://127.0.0.1:0", "--device-key", self.place / "key")
        a.do("device add", "tab7", "--read", "prices", "--file", self.place / "invitation")
        for number in range(20):
            a.http("POST", "/v1/devices", json.dumps({"name": f"till:{number:02}", "write": ["a&b"]}))
        device = Node(self, "tab7", "--invitation", self.place / "invitation", "--http", "127.0.0.1:0", listen=None)
        self.browser.open(a.http_url, width=1000)
        self.reads("#devices", "21 devices", "1 linked with this member", "linked, 1 area", "write a&b", "Show more")
        self.browser.write("#device-name", "till:19")
        self.reads("#devices-table", "till:19", "not heard here")
        self.clean()
        a.do("device revoke", "tab7")
        self.browser.open(device.http_url, width=400)
        self.reads("#devices", "This is a device: read prices", "was revoked")

    def test_members_links_lag_archive_and_primary(self):
        a = self.node("berlin", "--region", "eu", "--archive", self.place / "archive", "--archive-interval", "1")
        b = Node(self, "oslo", "--join", a.url, "--region", "north")
        Node(self, "lima", "--join", a.url)
        eventually("three members", lambda: len(a.http("GET", "/v1/members")[1]["members"]) == 3)
        self.linked(a, "oslo", "lima")
        a.do("primary enable", "--silence", "20")  # berlin stays the primary on a slow machine, too
        self.browser.open(a.http_url)
        self.reads("#overview", "All is well", "Members\n3", "Primary\nberlin", "checks pass")
        self.reads("#members-table", "berlin primary\neu", "this node", "oslo\nnorth", "linked", "nothing")
        self.reads("#graph", "berlin this node", "oslo", "lima")
        self.shows(2, "#links .link.good")
        self.reads("#primary", "berlin (this node)", "berlin, lima, oslo")
        self.reads("#archive", str(self.place / "archive"), "Waits to be copied\nnothing")

        a.do("link pause", "lima")
        self.reads("#members-table", "paused here")
        b.kill()
        self.reads("#verdict", "needs attention")
        self.reads("#problems", "oslo")
        self.reads("#members-table", "away")
        self.shows(1, "#links .link.bad")
        self.browser.click("summary", "checks pass")
        self.reads("#checks", "peer:oslo")
        self.clean()

    def test_a_node_that_goes_away_and_comes_back(self):
        a = Node(self, "berlin", "--http", f"127.0.0.1:{reserve_port()}")
        a.do("set", "k", "before")
        self.browser.open(a.http_url)
        self.reads("#keys-table", "before")
        self.reads("#node", "berlin")  # the name comes with another answer than the keys
        self.assertEqual(self.browser.text("#silence"), "")
        a.kill()
        self.reads("#silence", "berlin has not answered since")
        self.assertIn("before", self.browser.text("#keys-table"))
        a.start()
        a.do("set", "k", "after")
        self.reads("#contact", "live")
        self.reads("#keys-table", "after")
        self.assertEqual(self.browser.text("#silence"), "")

    def test_fifty_members_are_readable_at_any_width(self):
        shown = self.fifty(self.node("berlin"))
        self.browser.open(shown.url)
        self.reads("#figures", "Members\n50")
        self.reads("#graph", "shop-0", "shop-47")
        drawn = "return document.querySelector(arguments[0]).getAttribute('d')"
        lines = [self.browser.run(drawn, f"#links .{kind}").count("M") for kind in ("open", "down", "planned")]
        self.assertEqual(lines, [47, 1, 0])
        self.reads("#legend", "a link between others", "planned, but down")
        self.reads("#members-table", "shop-47", "away", "through oslo")
        overlaps = """const all = [...document.querySelectorAll('#links text')].map(one => one.getBoundingClientRect());
            return all.filter((a, at) => all.slice(at + 1).some(b =>
                a.left < b.right && b.left < a.right && a.top + 3 < b.bottom - 3 && b.top + 3 < a.bottom - 3)).length"""
        self.assertEqual(self.browser.run(overlaps), 0)
        self.assertNotIn("shop-46", self.browser.text("#members-table"))
        self.browser.click("button", "Show all 50 members")
        self.reads("#members-table", "shop-46")
        self.clean()
        self.browser.open(shown.url, width=375)
        self.reads("#members-table", "oslo", "shop-0")
        self.assertEqual(self.browser.text("#graph"), "")
        self.clean()

    def test_colours_and_motion_are_those_that_the_system_prefers(self):
        a = self.node("berlin")
        b = Node(self, "oslo", "--join", a.url)
        self.linked(a, "oslo")
        style = "const it = document.querySelector(arguments[0]); return it && getComputedStyle(it)[arguments[1]]"

        def motion():
            b.ops({"op": "incr", "key": "visits"})  # a link is busy for some seconds after a change
            return self.browser.run(style, "#links .busy", "animationName")
        brightness = {}
        for scheme in ("light", "dark"):
            self.browser.open(a.http_url, prefers_color_scheme=scheme, prefers_reduced_motion="no-preference")
            brightness[scheme] = [sum(map(int, re.findall(r"\d+", self.browser.run(style, "body", what))[:3]))
                                  for what in ("backgroundColor", "color")]
        (paper, ink), (night, chalk) = brightness["light"], brightness["dark"]
        self.assertTrue(paper > 600 > 200 > ink and night < 200 < 600 < chalk, brightness)
        self.assertEqual(eventually("a busy link", motion), "flow")
        self.browser.open(a.http_url, prefers_reduced_motion="reduce")
        self.assertEqual(eventually("a busy link", motion), "none")
        self.clean()

    def test_a_star_presence_rights_and_a_member_that_stopped(self):
        a = self.node("berlin")
        shop = Node(self, "shop", "--join", a.url, "--hold", "")
        self.linked(a, "shop")
        a.do("incr", "stock", "5", "--at-least", "0")
        shop.do("presence put", "till", "<b>open</b>")
        self.browser.open(a.http_url, width=400)
        self.reads("#members-state", "(star)")
        self.reads("#presence", "shop", "till", "<b>open</b>")
        self.reads("#keys-table", "at least 0; this member has rights on 5")
        shop.stop()
        self.reads("#members-table", "stopped")
        self.shows(0, "#links .link")
        self.reads("#overview", "All is well")
        self.clean()

    def test_rates_disk_and_log(self):
        a = self.node("berlin")
        self.browser.open(a.http_url)
        self.reads("#figures", "Changes per second\n0", "Free on the disk", "the log takes")
        self.reads("#disk", "Free", "Log", "at most about", "Snapshot\nnone yet")
        writes = iter(range(10_000))
        rate = r"Changes per second\n(0\.[1-9]|[1-9])"
        eventually("a rate", lambda: a.do("set", "k", next(writes)) or re.search(rate, self.browser.text("#figures")))
        a.do("snapshot")
        self.reads("#disk", "of log since")
        self.clean()

    def test_the_lines_between_members_have_a_legend(self):
        a = self.node("berlin")
        b = Node(self, "oslo", "--join", a.url)
        Node(self, "lima", "--join", a.url)
        self.linked(a, "oslo", "lima")
        self.browser.open(a.http_url)
        self.reads("#legend", "linked with this node", "a link between others")
        self.assertNotIn("away", self.browser.text("#legend"))
        b.kill()
        self.reads("#legend", "away")
        colours = "return [...document.querySelectorAll(arguments[0])].map(one => getComputedStyle(one).stroke)"
        eventually("each colour is told", lambda: set(self.browser.run(colours, "#links .link"))
                   <= set(self.browser.run(colours, "#legend .link")))

    def test_no_word_is_cut_in_two(self):
        a = self.node("berlin", "--archive", self.place / "archive")
        Node(self, "lima-warehouse-02.example.com", "--join", a.url, "--region", "south-america")
        self.linked(a, "lima-warehouse-02.example.com")
        a.do("primary enable", "--silence", "20")
        a.ops(*[{"op": "set", "key": key, "value": value} for key, value in (
            ("customer:00000000000000000042:address", "Stephansplatz 1, 1010 Wien"),
            ("configuration", {"retries": 3, "hosts": ["db1.example.com", "db2.example.com"], "timeout_ms": 1500}))])
        cut = r"""const found = [], walk = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
            while (walk.nextNode()) for (const word of walk.currentNode.data.matchAll(/[\p{L}\p{N}]+/gu)) {
                const range = document.createRange();
                range.setStart(walk.currentNode, word.index);
                range.setEnd(walk.currentNode, word.index + word[0].length);
                if (new Set([...range.getClientRects()].map(one => one.top)).size > 1) found.push(word[0]);
            }
            const left = document.querySelector("#links").getBoundingClientRect().left, outside = ({x}) => x < left;
            return found.concat([...document.querySelectorAll("#links text")]
                .filter(one => outside(one.getBoundingClientRect())).map(one => one.textContent))"""
        for width in (1280, 800, 375):
            self.browser.open(a.http_url, width=width)
            self.reads("#members-table", "lima-warehouse-02.example.com", "linked")
            self.reads("#keys-table", "customer", "configuration")
            self.assertEqual(self.browser.run(cut), [], width)
            self.clean()


class Keys(Page):
    def test_who_wrote_a_key_last_and_when(self):
        a = self.node("berlin")
        b = Node(self, "oslo", "--join", a.url)
        b.do("set", "greeting", "hello")
        b.do("incr", "visits")
        a.do("set", "name", "Ada")
        self.converged(a, b)
        self.browser.open(a.http_url)
        row = "return [...document.querySelectorAll('#keys-table tbody tr')].map(row => row.innerText)"
        time_of_day = r"\d\d:\d\d:\d\d"
        for key, member in ("greeting", "oslo"), ("visits", "oslo"), ("name", "berlin"):
            eventually(key, lambda: any(re.search(f"^{key}.*{member}.*{time_of_day}", text, re.S)
                                        for text in self.browser.run(row)))
        a.do("incr", "visits")
        eventually("another", lambda: any(re.search("^visits.*berlin", text, re.S) for text in self.browser.run(row)))
        self.clean()

    def test_pages_a_prefix_and_what_changes(self):
        a = self.node("berlin")
        a.ops(*[{"op": "set", "key": f"user:{n:03}", "value": n} for n in range(120)],
              {"op": "set", "key": "a/b?c=d&e", "value": "odd"},
              {"op": "set", "key": "long", "value": "word " * 400 + "end"})
        self.browser.open(a.http_url)
        self.reads("#keys", "1 to 50 of 122", "a/b?c=d&e", "user:047")
        self.browser.click("button", "Next")
        self.reads("#keys", "51 to 100 of 122", "user:048")
        a.do("set", "user:050", "new")
        self.reads("#keys-table", '"new"')
        self.browser.click("button", "Next")
        self.reads("#keys", "101 to 122 of 122", "user:119")
        self.browser.click("button", "Previous")
        self.reads("#keys", "51 to 100")
        self.browser.write("#prefix", "user:01")
        self.reads("#keys", "1 to 10 of 10", "user:019")
        a.do("set", "user:01x", "inserted")
        self.reads("#keys-table", "inserted")
        self.browser.write("#prefix", "nobody")
        self.reads("#keys-state", 'No key begins with "nobody"')
        self.browser.write("#prefix", "long")
        self.reads("#keys-table", "word word")
        self.browser.click("summary", "word")
        self.reads("#keys-table pre", "word end")
        a.do("set", "long", "other " * 400 + "end")
        self.reads("#keys-table pre", "other end")
        self.clean()

    def test_each_prefix_without_keys_is_named(self):
        a = self.node("berlin")
        self.browser.open(a.http_url)
        self.reads("#keys-state", "There are no keys yet")
        for prefix in "no", "nobody":  # the node's answer is the same for both
            self.browser.write("#prefix", prefix)
            self.reads("#keys-state", f'No key begins with "{prefix}"')

    def test_a_page_that_comes_slowly_is_turned_once_and_watched_as_a_whole(self):
        a = self.node("berlin")
        a.ops(*[{"op": "set", "key": f"user:{n:03}", "value": n} for n in range(120)])
        page = StandIn(self, a)
        self.browser.open(page.url)
        self.reads("#keys", "1 to 50 of 120")
        second = page.hold("after=user%3A049")
        self.browser.run("performance.clearResourceTimings()")
        self.browser.click("button", "Next")
        self.browser.click("button", "Next")
        watches = """return performance.getEntriesByType("resource").filter(one => one.startTime > arguments[0])
                .map(one => new URL(one.name)).filter(url => url.pathname === "/v1/watch")
                .map(url => url.searchParams.get("prefix"))"""
        turned = self.browser.run("return performance.now()")
        for prefix in eventually("a watch", lambda: self.browser.run(watches, turned)):
            self.assertTrue("user:050".startswith(prefix), prefix)
        second.over.set()
        self.reads("#keys", "51 to 100 of 120", "user:050")

    def test_text_of_users_is_text(self):
        a = self.node("berlin")
        family = "\U0001f469\u200d\U0001f467 \u05e9\u05dc\u05d5\u05dd"  # an emoji of several characters, and Hebrew
        shown = {
            '<img src=x onerror="document.title=1">': r'"<img src=x onerror=\"document.title=1\">"',
            "</script><script>document.title=1</script>": '"</script><script>document.title=1</script>"',
            "abc\u202egnp.exe": r'"abc\u202egnp.exe"',
            "one\ntwo\t\0": r'"one\ntwo\t\u0000"',
            family: f'"{family}"',
            "w" * 500: '"' + "w" * 250,
            9007199254740993: "9007199254740993",
        }
        a.ops(*[{"op": "set", "key": f"{number}{value}", "value": value} for number, value in enumerate(shown)])
        for width in (1280, 375):
            self.browser.open(a.http_url, width=width)
            self.reads("#keys-table", *shown.values(), "0<img src=x onerror", r'"2abc\u202egnp.exe"', "5" + "w" * 500)
            self.assertEqual(self.browser.run("return document.querySelectorAll('img, body script').length"), 0)
            self.reads("#verdict", "berlin")  # the title comes with it
            self.assertIn("berlin", self.browser.run("return document.title"))
            self.clean()


class Files(Page):
    def test_images_are_shown_and_other_files_are_offered(self):
        a = self.node("berlin")
        (self.place / "dot.gif").write_bytes(bytes.fromhex(
            "47494638396101000100800000ff0000ffffff2c00000000010001000002024401003b"))
        (self.place / "trap.svg").write_text("<svg xmlns='http://www.w3.org/2000/svg' onload='alert(1)'/>")
        a.do("attach", "note:1", "photo", self.place / "dot.gif")
        a.do("attach", "note:1", "plan", self.place / "trap.svg")
        widths = "return [...document.images].map(one => one.naturalWidth)"
        for width in (1280, 375):
            self.browser.open(a.http_url, width=width)
            self.reads(".attachments", "image/gif, 35", "image/svg+xml")
            eventually("one image is shown", lambda: self.browser.run(widths) == [1])
            self.clean()
        link = self.browser.run("return arguments[0].href", self.browser.element(".attachments a", "svg"))
        with urllib.request.urlopen(link) as answer:
            self.assertEqual(answer.read(), (self.place / "trap.svg").read_bytes())
            self.assertTrue(answer.headers["Content-Disposition"].startswith("attachment"))


class Ask(Page):
    def test_an_answer_a_slip_and_text_of_users(self):
        a = self.node("berlin")
        a.do("put", "task:1", "title", "<img src=x>")
        a.do("put", "task:1", "n", "9007199254740993")
        for width in (1280, 375):
            self.browser.open(a.http_url, width=width)
            self.browser.write("#query", "select title, n, due from task")
            self.browser.click("#ask button")
            self.reads("#ask", "<img src=x>", "9007199254740993", "null", "1 row", "field 'due'")
            self.clean()
        self.browser.write("#query", "selec")
        self.browser.click("#ask button")
        self.reads("#ask-problem", "syntax error")
        self.assertEqual(self.browser.text("#answer"), "")


class Edit(Page):
    def test_a_document_shows_its_fields(self):
        a = self.node("berlin")
        a.do("put", "order", '{"state": "new"}', "--type", "remove_wins_map")
        self.browser.open(a.http_url)
        self.edit("order")
        self.browser.write("#editor-parts [aria-label=state]", "paid")
        self.save()
        self.assertEqual((a.type("order"), a.value("order")), ("remove_wins_map", {"state": "paid"}))

    def test_texts_numbers_and_json(self):
        a = self.node("berlin")
        a.ops({"op": "set", "key": "greeting", "value": "hello"}, {"op": "set", "key": "price", "value": 12.5},
              {"op": "set", "key": "big", "value": 9007199254740993}, {"op": "set", "key": "zip", "value": "01010"})
        self.browser.open(a.http_url)
        for key, written, read in (("greeting", "<b>hi</b> \u05e9", "<b>hi</b> \u05e9"), ("price", "13.25", 13.25),
                                   ("big", "9007199254740995", 9007199254740995), ("zip", "02020", "02020"),
                                   ("price", '{"net": 10, "tax": [1, 2]}', {"net": 10, "tax": [1, 2]})):
            self.edit(key)
            self.browser.write("#editor-parts input", written)
            self.browser.press(ENTER)
            eventually(key, lambda: a.value(key) == read)
            eventually("closed", lambda: not self.browser.text("#editor"))
            # The next editor begins with the value in the table.
            self.reads("#keys-table", json.dumps(read, ensure_ascii=False, separators=(",", ":")))
        self.edit("big")
        self.browser.write("#editor-parts input", "many")
        self.browser.press(ENTER)
        self.reads("#editor-problem", '"many" is no number')
        self.browser.click("#editor-cancel")
        self.assertEqual(a.value("big"), 9007199254740995)
        self.clean()

    def test_counters_sets_flags_and_records(self):
        a = self.node("berlin")
        a.ops({"op": "incr", "key": "visits", "by": 41}, {"op": "add", "key": "tags", "members": ["red", "green"]},
              {"op": "set", "key": "open", "type": "flag", "value": True},
              {"op": "put", "key": "user", "field": "name", "value": "Ada"},
              {"op": "put", "key": "user", "field": ["home", "city"], "value": "Wien"},
              {"op": "incr", "key": "user", "field": "visits", "by": 3})
        self.browser.open(a.http_url)
        self.edit("visits")
        self.browser.write("#editor-parts input", "-2")
        self.reads("#editor-parts", "41", "makes 39")
        a.do("incr", "visits", "10")
        self.reads("#editor-parts", "51", "makes 49")
        self.save()
        self.assertEqual(a.value("visits"), 49)
        self.edit("tags")
        self.browser.click("#editor-parts label", "red")
        self.browser.write("#editor-parts [placeholder='Add one']", "dark blue")
        a.do("add", "tags", "white")
        self.reads("#editor-parts", "white")
        self.save()
        self.assertEqual(a.value("tags"), ["dark blue", "green", "white"])
        self.edit("open")
        self.browser.click("#editor-parts label")
        self.save()
        self.assertIs(a.value("open"), False)
        self.edit("user")
        self.browser.write("#editor-parts [aria-label=city]", "Graz")
        self.browser.write("#editor-parts [aria-label='visits: add']", "1")
        self.browser.write("#editor-parts > .fields > .field:last-child > [placeholder='New field']", "email")
        self.browser.write("#editor-parts > .fields > .field:last-child [aria-label='Value of the new field']", "a@b.c")
        self.save()
        self.assertEqual(a.value("user"), {"email": "a@b.c", "home": {"city": "Graz"}, "name": "Ada", "visits": 4})
        self.assertEqual(len(json.loads(a.do("get", "user", "--json"))["types"]), 1)
        self.clean()

    def test_the_members_of_a_set_keep_the_focus_while_others_write(self):
        a = self.node("berlin")
        a.do("add", "tags", "red")
        self.browser.open(a.http_url)
        self.edit("tags")
        self.browser.click("#editor-parts label", "red")
        a.do("add", "tags", "blue")
        self.reads("#editor-parts", "blue")
        self.browser.press(SPACE)  # red is in again
        self.shows(2, "#editor-parts :checked")

    def test_what_is_written_while_the_editor_opens_is_shown(self):
        a = self.node("berlin")
        a.do("incr", "visits", "41")
        page = StandIn(self, a)
        self.browser.open(page.url)
        self.reads("#keys-table", "41")
        opening = page.hold("/v1/conflicts?prefix=visits")
        # The editor waits for that answer as long as this test does.
        self.browser.run("AbortSignal.timeout = () => new AbortController().signal")
        self.browser.click('button[aria-label="Edit visits"]')
        opening.reached()
        a.do("incr", "visits", "100")
        self.reads("#keys-table", "141")
        opening.over.set()
        self.reads("#editor-parts", "141")

    def test_what_somebody_else_writes_meanwhile_is_told_first(self):
        a = self.node("berlin")
        a.do("set", "greeting", "hello")
        self.browser.open(a.http_url)
        self.edit("greeting")
        a.do("set", "greeting", "moin")
        eventually("taken", lambda: self.browser.run("return document.querySelector('#editor-parts input').value")
                   == "moin")
        self.browser.write("#editor-parts input", "servus")
        a.do("set", "greeting", "salut")
        self.reads("#editor", 'berlin wrote "salut" meanwhile')
        time.sleep(STEADY_S)
        self.browser.click("#editor-parts button", "Keep mine")
        self.save()
        self.assertEqual(a.value("greeting"), "servus")
        self.clean()
        # A page that is not told of changes learns of them when it saves.
        page = StandIn(self, a, posts=True)
        self.browser.open(page.url)
        self.edit("greeting")
        page.hold("/v1/watch").reached()  # the page reads no keys while it waits for this answer
        self.browser.write("#editor-parts input", "hallo")
        a.do("set", "greeting", "ciao")
        self.browser.click("#editor-save")
        self.reads("#editor", "Not saved", 'berlin wrote "ciao" meanwhile')
        self.assertEqual(a.value("greeting"), "ciao")
        time.sleep(STEADY_S)
        self.browser.click("#editor-parts button", "Take that")
        self.assertEqual(self.browser.run("return document.querySelector('#editor-parts input').value"), "ciao")

    def test_who_may_only_read_sees_no_editor(self):
        a = self.node("berlin")
        a.do("set", "greeting", "hello")
        for role, editors in ("write", 1), ("read", 0):
            a.do("token create", role, "--role", role, "--file", self.place / role)
            self.browser.open(a.http_url)
            self.browser.run("sessionStorage.setItem('token', arguments[0])", (self.place / role).read_text().strip())
            self.browser.open(a.http_url)
            self.reads("#keys-table", '"hello"')
            shown = "return [...document.querySelectorAll('.edit')].filter(one => one.checkVisibility()).length"
            rights = "return performance.getEntriesByName(location.href + 'v1/rights')[0]?.responseEnd > 0"
            eventually("the rights", lambda: self.browser.run(rights))
            eventually(f"{editors} editors", lambda: self.browser.run(shown) == editors)
        self.browser.run("sessionStorage.clear()")


class Settle(Page):
    def test_values_stand_side_by_side_and_a_click_keeps_one(self):
        a, b = self.apart(("<b>place</b>", ("Wien", "Vienna")),
                          ("order", ({"zip": 1010, "city": "Wien"}, {"zip": 1010, "city": "Vienna"})))
        self.browser.open(a.http_url)
        self.reads("#verdict", "1 thing needs attention")
        self.reads("#problems", "3 wait for a person")
        self.offers("<b>place</b>", '"Wien"', "berlin · eu", '"Vienna"', "oslo", "Keep this")
        tops = """return [...document.querySelectorAll('article')].find(one => one.innerText.includes('place'))
            .querySelectorAll('li').values().map(one => one.getBoundingClientRect().top).toArray()"""
        self.assertEqual(len(set(self.browser.run(tops))), 1)
        marked = "return [...document.querySelectorAll('mark')].map(one => one.innerText.trim())"
        self.assertEqual(sorted(self.browser.run(marked)), ['"city": "Vienna"', '"city": "Wien"'])
        self.browser.click('button[aria-label="Edit order"]')
        self.reads("#editor", "Members wrote different values here")
        self.browser.click("#editor a", "Choose under Conflicts")
        self.browser.write("#who-name", "Ada")
        self.keeps('button[aria-label*=\'"Wien" of berlin\']')
        self.reads("#conflicts", '<b>place</b> was settled by Ada: "Wien"')
        self.converged(a, b)
        self.assertEqual(b.value("<b>place</b>"), ["Wien"])
        self.reads("#conflicts", "register", 'holds "many"', "counter", "holds 1")
        self.clean()

    def test_conflicts_that_rules_have_decided_are_counted_too(self):
        config = self.place / "weft.toml"
        config.write_text('[[rule]]\nkey = "limit:*"\nresolve = "min"\n')
        a, _ = self.apart(*((f"limit:{n}", (5, 80)) for n in range(3)))
        a.stop()
        self.browser.open(a.start("--config", config).http_url)
        self.reads("#figures", "Conflicts\n1", "for you to settle; 3 decided by rules")
        a.do("conflicts resolve", "visits", "--take", "1")
        self.reads("#figures", "Conflicts\nnone waits", "3 decided by rules")
        self.reads("#rules", "revision 1, stored in the cluster")
        a.do("rules set", config)
        self.reads("#rules", "revision 2, stored in the cluster")
        self.browser.click("#rules summary", "1 rule in force: revision 2, stored in the cluster")
        self.reads("#rules", "limit:*: min")
        self.clean()

    def test_the_keyboard_is_enough(self):
        a, b = self.apart(("place", ("Wien", "Vienna")))
        b.do("delete", "visits")
        self.converged(a, b)
        self.browser.open(a.http_url)
        self.offers("Keep this")
        focused = "return document.activeElement.getAttribute('aria-label') ?? ''"
        for _ in range(40):
            self.browser.press(TAB)
            if '"Vienna"' in self.browser.run(focused):
                break
        self.assertNotEqual(self.browser.run("return getComputedStyle(document.activeElement).outlineStyle"), "none")
        self.browser.press(ENTER)
        self.reads("#conflicts", 'place was settled by berlin: "Vienna"', "None waits for a person")
        self.assertIn("was settled", self.browser.run("return document.activeElement.innerText"))
        self.assertEqual(a.value("place"), ["Vienna"])
        self.clean()

    def test_what_somebody_else_settled_says_so(self):
        a, b = self.apart(("place", ("Wien", "Vienna")))
        self.browser.open(a.http_url)
        self.reads("#conflicts", "Keep this")
        b.do("conflicts resolve", "place", "--value", "Wean", "--who", "Bo")
        self.reads("#conflicts", 'place was settled by Bo: "Wean"')
        self.clean()

    def test_a_bound_that_was_crossed_takes_another_value(self):
        rules = self.place / "weft.toml"
        rules.write_text('[[rule]]\nkey = "seats"\ntype = "counter"\nmax = 100\n')
        a = self.node("berlin", "--config", rules)
        a.do("incr", "seats", "120")
        self.browser.open(a.http_url)
        self.offers("seats", "120 is above 100", "added by berlin")
        self.browser.write("article input", "many")
        self.browser.press(ENTER)
        self.reads("#conflicts", "That is no number")
        self.browser.write("article input", "90")
        self.browser.press(ENTER)
        self.reads("#conflicts", "seats was settled by berlin: 90")
        self.assertEqual(a.value("seats"), 90)
        self.clean()


class Tokens(Page):
    def test_a_wrong_and_a_right_token(self):
        a = self.node("berlin")
        a.do("set", "user:1", "Ada")
        page = StandIn(self, a, token="right")
        self.browser.open(page.url)
        self.reads("body", "This node asks for a token")
        self.assertNotIn("Conflicts", self.browser.text())
        self.browser.write("#token", "wrong")
        self.browser.press(ENTER)
        self.reads("#admission", "The node refuses this token: no such token")
        self.browser.write("#token", "right")
        self.browser.press(ENTER)
        self.reads("body", "All is well", "user:1", "Forget the token")
        self.browser.open(page.url)
        self.reads("body", "All is well")
        self.browser.click("button", "Forget the token")
        self.reads("body", "This node asks for a token")

    def test_a_token_that_only_reads_says_so_where_one_writes(self):
        a = self.node("berlin")
        a.do("set", "name", "Ada")
        a.do("incr", "name", "--type", "counter")
        self.browser.open(StandIn(self, a).url)
        self.offers("Keep this")
        self.keeps("article button", "Keep this")
        self.reads("#conflicts", "Not settled: this token only reads")
        self.assertIn("Keep this", self.browser.text("#conflicts"))

    def test_a_token_for_some_keys_shows_those(self):
        a = self.node("berlin")
        a.do("set", "user:1", "Ada")
        page = StandIn(self, a, token="some", refused=("/v1/status", "/v1/members", "/v1/primary", "/v1/health"))
        self.browser.open(page.url)
        self.browser.write("#token", "some")
        self.browser.press(ENTER)
        self.reads("#keys", "user:1", "1 to 1 of 1")
        self.reads("#conflicts", "None waits for a person")
        self.reads("#overview", "this token is for keys that begin with user:")
        self.assertNotIn("has not answered", self.browser.text())


class Speed(Page):
    def test_the_first_view_of_many_keys_and_members(self):
        # Reported, not asserted: from the request for the page until health, members and keys are painted.
        a = self.node("berlin")
        page = self.fifty(a)
        for first in range(0, 100_000, 20_000):
            status, answer = a.ops(*[{"op": "set", "key": f"key:{n:06}", "value": n}
                                     for n in range(first, first + 20_000)])
            self.assertEqual(status, 200, answer)
        page.answers["/v1/status"]["objects"] = a.status()["objects"]
        seen = """const look = () => document.querySelectorAll('tbody tr').length >= 62 &&
                document.querySelector('#checks-list li') ? setTimeout(() => { window.seen_ms = performance.now(); })
                : requestAnimationFrame(look);
            requestAnimationFrame(look);"""
        script = self.browser.devtools("Page.addScriptToEvaluateOnNewDocument", source=seen)
        self.addCleanup(self.browser.devtools, "Page.removeScriptToEvaluateOnNewDocument", **script)
        times = []
        for _ in range(5):
            self.browser.open(page.url)
            times.append(eventually("the first view", lambda: self.browser.run("return window.seen_ms")))
            self.reads("#keys", "1 to 50 of 100,000", "key:000049")
            self.reads("#figures", "Members\n50")
        print(f"first view of 100,000 keys and 50 members: {', '.join(f'{ms:.0f}' for ms in times)} ms")


if __name__ == "__main__":
    main()
