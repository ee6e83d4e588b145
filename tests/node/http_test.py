#!/usr/bin/env python3
"""HTTP and WebSocket as browsers, proxies and other programs speak them.

usage: tests/node/http_test.py PATH_TO_WEFT [unittest arguments]"""
import gzip
import json
import re
import signal
import socket
import ssl
import subprocess
import threading
import time
import zlib

from program import DONE, NO_NODE, PATIENCE_S, USAGE, WEFT, Case, Node, clean_environment, eventually, main, run

BODY_BYTES_MAX = 8 << 20


def address(url):
    host, port = re.search(r"//(.+):(\d+)", url).groups()
    return host, int(port)


def ask(url, request):
    """All that is answered to these bytes, until the other side ends the connection."""
    with socket.create_connection(address(url), PATIENCE_S) as client:
        client.sendall(request)
        answer = b""
        while more := client.recv(65536):
            answer += more
        return answer


def header(method, target, **fields):
    lines = {"Host": "localhost", "Connection": "close", **{name.replace("_", "-"): text for name, text in
                                                            fields.items()}}
    return "\r\n".join([f"{method} {target} HTTP/1.1", *(f"{n}: {t}" for n, t in lines.items()), "", ""]).encode()


def status_of(answer):
    return int(answer.split(b" ", 2)[1])


def body_of(answer):
    return answer.partition(b"\r\n\r\n")[2]


class Doors(Case):
    """One node that can be reached in each way."""

    def setUp(self):
        super().setUp()
        self.node = Node(self, "a", "--http", "127.0.0.1:0", "--probe", "127.0.0.1:0", listen="ws://127.0.0.1:0")
        self.http, self.probe = re.findall(r"http://[\d.:]+", self.node.ready)

    def ask(self, method, target, body=b"", **fields):
        if body or method == "POST":
            fields = {"Content-Length": len(body), **fields}
        answer = ask(self.http, header(method, target, **fields) + body)
        return status_of(answer), json.loads(body_of(answer) or "null")


class Names(Doors):
    def test_the_machine_answers_to_its_own_names(self):
        name = socket.gethostname()
        first = name.partition(".")[0]
        for host in (name, name.upper(), f"{name}:7480", f"{name}.", f"{first}.local", f"{first}.local:7480",
                     "localhost", "Localhost:1", "weft.localhost:80", "127.1.2.3", "[::1]:80", "192.0.2.7:8080"):
            with self.subTest(host):
                self.assertEqual(self.ask("GET", "/v1/status", Host=host)[0], 200)
                self.assertEqual(status_of(ask(self.http, header("GET", "/", Host=host))), 200)

    def test_any_other_name_may_be_one_that_a_page_made_lead_here(self):
        name = socket.gethostname()
        for host in ("evil.example", f"{name}.evil.example", "127.evil.example", "localhost.evil.example", "",
                     "a b"):
            with self.subTest(host):
                status, answer = self.ask("GET", "/v1/status", Host=host)
                self.assertEqual((status, answer["error"]["code"]), (403, "forbidden"))
                self.assertIn(f"open {self.http} on it", answer["error"]["detail"])
                self.assertIn("--http-name", answer["error"]["detail"])
                self.assertEqual("has no Host header" in answer["error"]["detail"], host == "")

    def test_a_proxy_passes_on_a_name_that_the_node_was_told(self):
        config = self.place / "weft.toml"
        config.write_text('http_name = "third.example"\n')
        for options, names in ((["--http-name", "weft.example.com", "--http-name", "Other.example."],
                                ["weft.example.com", "WEFT.example.com:443", "other.example"]),
                               (["--config", config], ["third.example"])):
            node = Node(self, names[0], "--http", "127.0.0.1:0", *options, listen=None)
            for name in names:
                with self.subTest(name):
                    self.assertEqual(status_of(ask(node.http_url, header("GET", "/v1/status", Host=name))), 200)
            self.assertEqual(status_of(ask(node.http_url, header("GET", "/v1/status", Host="x.example"))), 403)
        outcome = run("serve", "--dir", self.place / "x", "--http-name", "https://weft.example.com")
        self.refused(outcome, USAGE, "--http-name", "give only the name")
        self.refused(run("serve", "--dir", self.place / "x", "--http", "127.0.0.1:99999999999"), USAGE, "99999999999")

    def test_a_token_is_enough_under_any_name(self):
        token = self.node.do("token create", "proxy", "--role", "read").split()[-1]
        self.assertEqual(self.ask("GET", "/v1/keys", Host="x.example", Authorization=f"Bearer {token}")[0], 200)
        self.assertEqual(self.ask("GET", "/v1/keys", Host="x.example", Authorization="Bearer weft_0")[0], 401)
        # This is for a proxy that asks for a password, and says nothing here.
        self.assertEqual(self.ask("GET", "/v1/keys", Authorization="Basic eDp5")[0], 200)
        self.assertEqual(self.ask("GET", "/v1/keys", Host="x.example", Authorization="Basic eDp5")[0], 403)


class Pages(Doors):
    write = json.dumps([{"op": "incr", "key": "n"}]).encode()

    def writes(self, **fields):
        return self.ask("POST", "/v1/ops", self.write, **fields)[0]

    def test_a_page_of_another_site_is_refused(self):
        here = self.http.removeprefix("http://")
        for fields in ({"Origin": "https://evil.example"}, {"Origin": "null"},
                       {"Origin": "http://localhost:3000", "Host": here},
                       {"Origin": "https://evil.example", "Host": here, "X-Forwarded-Host": "weft.example.com"},
                       {"Sec-Fetch-Site": "cross-site", "Sec-Fetch-Mode": "no-cors"},
                       {"Sec-Fetch-Site": "cross-site", "Sec-Fetch-Mode": "navigate"},  # a form
                       {"Sec-Fetch-Site": "same-site", "Origin": "http://localhost:3000", "Host": "localhost"}):
            with self.subTest(fields):
                self.assertEqual(self.writes(**fields), 403)
        self.assertEqual(self.node.do("keys"), "")
        image = {"Sec-Fetch-Site": "cross-site", "Sec-Fetch-Mode": "no-cors"}
        self.assertEqual(self.ask("GET", "/v1/watch", **image)[0], 403)
        self.assertEqual(self.node.http("POST", "/v1/ops", self.write, headers=image)[0], 403)

    def test_its_own_page_works_also_behind_a_proxy(self):
        here = self.http.removeprefix("http://")
        for fields in ({"Origin": self.http, "Host": here}, {"Origin": "http://localhost", "Host": "localhost:80"},
                       {"Origin": "https://localhost", "Host": "localhost:443"},
                       {"Origin": "http://localhost:8080", "Host": "localhost"},  # nginx with $host
                       {"Origin": "https://weft.example.com", "Host": here, "X-Forwarded-Host": "weft.example.com"},
                       {"Origin": "https://weft.example.com", "Host": here, "Sec-Fetch-Site": "same-origin"}):
            with self.subTest(fields):
                self.assertEqual(self.writes(**fields), 200)
        # A link of another site leads to the page.
        opened = header("GET", "/", **{"Sec-Fetch-Site": "cross-site", "Sec-Fetch-Mode": "navigate"})
        self.assertEqual(status_of(ask(self.http, opened)), 200)
        # A proxy may lead to the control socket, too, and puts its own Host.
        self.assertEqual(self.node.http("POST", "/v1/ops", self.write, headers={"Origin": "http://box"})[0], 200)

    def test_a_page_gets_no_link(self):
        upgrade = {"Connection": "Upgrade", "Upgrade": "websocket", "Sec-WebSocket-Version": "13",
                   "Sec-WebSocket-Key": "dGhlIHNhbXBsZSBub25jZQ=="}
        for origin in ("https://evil.example", self.node.url.replace("ws:", "http:"), "null", ""):
            with self.subTest(origin):
                answer = ask(self.node.url, header("GET", "/", Origin=origin, **upgrade))
                self.assertEqual(status_of(answer), 403)
                self.assertIn(b"no web page", answer)
        eventually("the node says so", lambda: "a web page asks for a link" in self.node.events())
        b = Node(self, "b", "--peer", self.node.url)
        eventually("members link", lambda: b.peer("a") and b.peer("a")["state"] == "active")


class Answers(Doors):
    def test_the_answer_to_head_ends_with_its_header(self):
        long = "/" + "x" * 140_000
        for url, target, status in ((self.http, "/", 200), (self.http, "/v1/watch", 405), (self.http, "/x", 404),
                                    (self.http, "/v1/objects?as=exported", 200), (self.http, long, 431),
                                    (self.http, "/%zz", 400), (self.probe, "/livez", 200), (self.probe, "/x", 404),
                                    (self.probe, long, 431), (self.node.url, "/", 426)):
            with self.subTest(f"{url}{target[:30]}"):
                answer = ask(url, header("HEAD", target))
                self.assertEqual((status_of(answer), body_of(answer)), (status, b""))
        self.assertEqual(body_of(ask(self.http, header("HEAD", "/", Host="evil.example"))), b"")
        self.assertIn(b"--http", ask(self.node.url, header("GET", "/")))

    def test_a_client_that_still_sends_is_told_that_its_body_is_too_large(self):
        with socket.create_connection(address(self.http), PATIENCE_S) as client:
            client.sendall(header("POST", "/v1/import", **{"Content-Length": 1 << 30}))
            for _ in range(8):  # seconds: longer than a silent connection is kept
                client.sendall(b" " * 65536)
                time.sleep(1)
            answer = client.recv(65536)
        self.assertEqual(status_of(answer), 413)
        self.assertEqual(answer.count(b"HTTP/1.1"), 1)

    def test_curl_shows_that_a_body_is_too_large(self):
        large = self.place / "large"
        large.write_bytes(b" " * (BODY_BYTES_MAX + 1))
        for words in ([], ["-H", "Expect:"], ["-H", "Transfer-Encoding: chunked"]):
            with self.subTest(words):
                said = subprocess.run(["curl", "-sS", *words, "--data-binary", f"@{large}", f"{self.http}/v1/import"],
                                      capture_output=True, timeout=PATIENCE_S)
                self.assertEqual((said.returncode, said.stderr), (0, b""))
                self.assertEqual(json.loads(said.stdout)["error"]["code"], "over_limit")


class Texts(Doors):
    def write(self, *operations):
        return self.ask("POST", "/v1/ops", json.dumps([{"key": "t", **one} for one in operations]).encode())

    def test_formats_and_cursors(self):
        self.write({"op": "set", "type": "text", "value": "one two"})
        anchors = self.ask("GET", "/v1/objects/t?anchors=4,7")[1]["anchors"]
        anchors += self.ask("GET", "/v1/objects/t?anchors=0&behind=false")[1]["anchors"]
        self.write({"op": "format", "at": 4, "count": 3, "name": "link", "value": {"to": "x"}},
                   {"op": "insert", "at": 0, "values": ["> "]})
        read = self.ask("GET", f"/v1/objects/t?parts=true&indexes={','.join(anchors)}")[1]
        self.assertEqual(read["indexes"], [6, 9, 2])
        self.assertEqual(read["parts"], [{"text": "> one ", "attributes": {}},
                                         {"text": "two", "attributes": {"link": {"to": "x"}}}])

    def test_mistakes_are_named(self):
        self.write({"op": "set", "type": "text", "value": "one"}, {"op": "insert", "key": "l", "values": [1]})
        bold = {"op": "format", "at": 0, "count": 1, "name": "bold", "value": True}
        for (status, answer), words in (
                (self.ask("GET", "/v1/objects/t?anchors=x"), "no position"),
                (self.ask("GET", "/v1/objects/t?anchors=4"), "past the end"),
                (self.ask("GET", "/v1/objects/t?indexes=4"), "no anchor"),
                (self.ask("GET", "/v1/objects/l?parts=true"), "list"),
                (self.write({"op": "format", "at": 0, "count": 1, "name": "bold"}), "null to take it away"),
                (self.write({**bold, "key": "l"}), "list"),
                (self.write({**bold, "key": "l", "type": "list"}), "only a text")):
            self.assertEqual(status // 100, 4, answer)
            self.assertIn(words, answer["error"]["detail"])


class Packed(Doors):
    lines = b'{"id":1,"x":"a"}\n{"id":2,"x":"b"}\n'

    def imports(self, body, encoding="gzip", target="/v1/import?prefix=p:"):
        return self.ask("POST", target, body, **{"Content-Encoding": encoding})

    def test_an_import_is_taken_as_gzip(self):
        half = len(self.lines) // 2
        for body, encoding in ((gzip.compress(self.lines), "gzip"), (gzip.compress(self.lines), "X-GZIP"),
                               (gzip.compress(self.lines[:half]) + gzip.compress(self.lines[half:]), "gzip"),
                               (self.lines, "identity")):
            with self.subTest(encoding):
                self.assertEqual(self.imports(body, encoding), (200, {"applied": 2, "errors": []}))
        self.assertEqual(self.node.value("p:2"), {"id": 2, "x": "b"})
        packed = gzip.compress(self.lines)
        chunks = b"".join(b"%x\r\n%s\r\n" % (len(part), part) for part in (packed[:7], packed[7:])) + b"0\r\n\r\n"
        answer = ask(self.http, header("POST", "/v1/import", Transfer_Encoding="chunked", Content_Encoding="gzip")
                     + chunks)
        self.assertIn(b'"applied":2', answer)
        self.assertEqual(self.imports(b""), (200, {"applied": 0, "errors": []}))

    def test_other_routes_take_it_too(self):
        operations = gzip.compress(json.dumps([{"op": "incr", "key": "n"}]).encode())
        self.assertEqual(self.imports(operations, target="/v1/ops")[0], 200)
        self.assertEqual(self.node.value("n"), 1)

    def test_who_does_not_say_so_is_told_the_header(self):
        for target in ("/v1/import", "/v1/ops", "/v1/apply"):
            status, answer = self.ask("POST", target, gzip.compress(self.lines))
            self.assertEqual(status, 400)
            self.assertIn("Content-Encoding: gzip", answer["error"]["detail"])

    def test_what_comes_out_is_bounded(self):
        blank = b" " * (BODY_BYTES_MAX // 2)
        self.assertEqual(self.imports(gzip.compress(blank))[0], 200)
        for size in (BODY_BYTES_MAX + 1, 1 << 30):
            packer = zlib.compressobj(9, zlib.DEFLATED, 31)
            bomb = b"".join(packer.compress(b" " * min(1 << 20, size - at)) for at in range(0, size, 1 << 20))
            status, answer = self.imports(bomb + packer.flush())
            self.assertEqual((status, answer["error"]["code"]), (413, "over_limit"))
            self.assertIn("when it is unpacked", answer["error"]["detail"])

    def test_what_cannot_be_unpacked_is_refused(self):
        for encoding in ("br", "deflate", "gzip, gzip"):
            answer = ask(self.http, header("POST", "/v1/import", Content_Encoding=encoding, Content_Length=1) + b"x")
            self.assertEqual(status_of(answer), 415)
            self.assertIn(b"Accept-Encoding: gzip\r\n", answer)
        packed = gzip.compress(self.lines)
        for body, why in ((self.lines, "not valid gzip"), (packed + b"more", "not valid gzip"),
                          (packed[:-9], "in the middle")):
            status, answer = self.imports(body)
            self.assertEqual(status, 400)
            self.assertIn(why, answer["error"]["detail"])
        self.assertEqual(self.node.do("keys"), "")


class Alive(Doors):
    def lines(self, query):
        """The lines of a watch, as they come."""
        with socket.create_connection(address(self.http), PATIENCE_S) as client:
            client.sendall(header("GET", f"/v1/watch?{query}"))
            for line in client.makefile("rb"):
                if line.startswith(b"{"):
                    yield json.loads(line)

    def test_a_watch_gives_signs_of_life(self):
        for query in ("alive=1", "alive=1&conflicts=true", "alive=1&from=state"):
            with self.subTest(query):
                told = [line for line, _ in zip(self.lines(query), range(5))]
                self.assertGreaterEqual(told.count({"alive": True}), 2)
        watch = self.lines("alive=1&prefix=k")
        self.assertEqual(next(watch), {"alive": True})
        self.node.do("set", "k", "1")
        self.assertEqual(next(line for line in watch if line != {"alive": True})["key"], "k")
        for wrong in ("0", "", "-1", "3601", "30s"):
            status, answer = self.ask("GET", f"/v1/watch?alive={wrong}")
            self.assertEqual(status, 400)
            self.assertIn("from 1 to 3600", answer["error"]["detail"])

    def test_a_watch_command_notices_a_node_that_hangs(self):
        watch = subprocess.Popen([WEFT, "watch", "--dir", self.node.dir], stdout=subprocess.PIPE,
                                 stderr=subprocess.PIPE, text=True, env=clean_environment())
        self.addCleanup(watch.kill)
        self.node.do("set", "k", "1")
        time.sleep(6)  # it hears one sign of life
        self.node.process.send_signal(signal.SIGSTOP)
        try:
            out, err = watch.communicate(timeout=PATIENCE_S)
        finally:
            self.node.process.send_signal(signal.SIGCONT)
        self.assertEqual(watch.returncode, NO_NODE)
        self.assertIn("has not answered for 20 s", err)
        self.assertNotIn("alive", out)


class Greetings(Case):
    """What a proxy sees of those who dial."""

    def greeted(self, scheme, *client):
        """By which names `client` greets, with {} in the place of the host and port."""
        subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "2", "-subj", "/CN=x",
                        "-keyout", "key.pem", "-out", "cert.pem"], cwd=self.place, check=True, capture_output=True)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.place / "cert.pem", self.place / "key.pem")
        names = []
        context.sni_callback = lambda _socket, name, _context: names.append(name)
        listening = socket.create_server(("127.0.0.1", 0))
        self.addCleanup(listening.close)

        def serve():
            while True:
                try:
                    with listening.accept()[0] as one:
                        context.wrap_socket(one, server_side=True).close()
                except ssl.SSLError:
                    continue
                except OSError:
                    if listening.fileno() < 0:
                        return
        threading.Thread(target=serve, daemon=True).start()
        port = listening.getsockname()[1]
        for host in ("127.0.0.1", "localhost"):
            client[0](f"{scheme}://{host}:{port}")
            eventually("it dials", lambda: names)
            yield names.copy()
            names.clear()

    def test_links_and_clients_name_the_host_that_they_dial(self):
        secret = self.place / "secret"
        self.assertEqual(run("secret", "new", secret).returncode, DONE)
        started = []

        def link(url):
            for node in started:
                node.kill()
            started.append(Node(self, f"n{len(started)}", "--secret", secret, "--peer", url, listen=None))
        for scheme in ("tls", "wss"):
            with self.subTest(scheme):
                self.assertEqual([set(names) for names in self.greeted(scheme, link)], [{None}, {"localhost"}])
                started.pop().kill()
        with self.subTest("--url"):
            said = self.greeted("https", lambda url: run("keys", "--url", url))
            self.assertEqual([set(names) for names in said], [{None}, {"localhost"}])

    def test_the_host_of_a_web_socket(self):
        listening = socket.create_server(("127.0.0.1", 0))
        self.addCleanup(listening.close)
        port = listening.getsockname()[1]
        Node(self, "a", "--peer", f"ws://localhost:{port}/path", listen=None)
        with listening.accept()[0] as one:
            asked = one.recv(65536)
        self.assertTrue(asked.startswith(b"GET /path HTTP/1.1\r\n"))
        self.assertIn(b"\r\nHost: localhost:%d\r\n" % port, asked)
        self.assertNotIn(b"Origin", asked)


class Writes(Case):
    """Who wrote what, and writes that must not replace what somebody else wrote."""

    def written(self, node):
        objects = node.http("GET", "/v1/objects?written=true")[1]["objects"]
        return {one["key"]: (one["written"]["member"], one["written"]["hlc"]) for one in objects}

    def test_the_newest_write_of_each_object(self):
        a = Node(self, "a")
        b = Node(self, "b", "--join", a.url)
        a.ops({"op": "set", "key": "name", "value": "Ada"}, {"op": "incr", "key": "visits"},
              {"op": "put", "key": "user", "field": "city", "value": "Wien"})
        self.converged(a, b)
        writes = {"visits": {"op": "incr"}, "tags": {"op": "add", "members": ["x"]},
                  "open": {"op": "set", "type": "flag", "value": True},
                  "user": {"op": "put", "field": "age", "value": 3},
                  "notes": {"op": "insert", "type": "text", "values": ["hello"]}}
        stamps = {key: b.ops({"key": key, **write})[1]["hlc"] for key, write in writes.items()}
        self.converged(a, b)
        for node in a, b:
            known = self.written(node)
            self.assertEqual(known.pop("name")[0], "a")
            self.assertEqual(known, {key: ("b", stamp) for key, stamp in stamps.items()})
        self.assertEqual(a.http("GET", "/v1/objects?written=true&as=exported")[0], 400)

    def test_the_log_tells_it_also_after_a_restart(self):
        a = Node(self, "a")
        stamps = []
        for n in range(3):
            stamps.append(a.ops({"op": "incr", "key": f"n{n}"})[1]["hlc"])
            a.ops(*[{"op": "set", "key": f"k{k}", "value": k} for k in range(100)])
            time.sleep(1.1)  # for a mark of its own
        self.assertEqual([self.written(a)[f"n{n}"][1] for n in range(3)], stamps)
        a.stop()
        a.start()
        self.assertEqual([self.written(a)[f"n{n}"][1] for n in range(3)], stamps)

    def test_a_write_that_expects_what_was_read(self):
        a = Node(self, "a")
        for what, value, other in (({"key": "name"}, "Ada", "Bo"), ({"key": "n"}, 9007199254740993, 9007199254740992),
                                   ({"key": "json"}, {"b": [1, 2.5], "a": None}, {"b": [1, 2.5]}),
                                   ({"key": "user", "field": ["home", "city"]}, "Wien", "Graz")):
            expect, write = {"op": "expect", **what}, {"op": "set", **what}
            self.assertEqual(a.ops(expect, {**write, "value": value})[0], 200)
            self.assertEqual(a.ops({**expect, "value": value}, {**write, "value": value})[0], 200)
            for outdated in expect, {**expect, "value": other}:
                status, answer = a.ops({"op": "set", "key": "beside", "value": 1}, outdated)
                self.assertEqual((status, answer["error"]["code"]), (409, "outdated"), outdated)
        self.assertEqual(a.http("GET", "/v1/objects/beside")[0], 404)

    def test_what_a_request_may_do(self):
        a = Node(self, "a", "--http", "127.0.0.1:0")
        self.assertEqual(a.http("GET", "/v1/rights")[1], {"role": "operate", "prefix": "", "writes": True})
        reader = Node(self, "reader", "--read-only", "--join", a.url)
        self.assertIs(reader.http("GET", "/v1/rights")[1]["writes"], False)

    def test_changes_are_counted_wherever_they_come_from(self):
        a = Node(self, "a")
        b = Node(self, "b", "--join", a.url)
        self.converged(a, b)
        before = a.status()["changes"]
        for n in range(5):
            a.do("set", "k", n)
            b.do("set", "l", n)
        eventually("ten changes", lambda: a.status()["changes"] >= before + 10)


if __name__ == "__main__":
    main()
