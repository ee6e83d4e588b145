#!/usr/bin/env python3
"""What a node costs those who say nothing, do not read, or send too much: real sockets against a real `weft`.

usage: tests/node/bounds_test.py PATH_TO_WEFT [unittest arguments]"""
import json
import pathlib
import re
import resource
import select
import socket
import threading
import time

from program import DATA, PATIENCE_S, USAGE, WEFT, Case, Node, UnixConnection, eventually, main, run

SILENT = 1_000
KIB_EACH_MAX = 16
SILENCE_S = 5
FIRST_BYTE_S = 3
PIECE_MARK = 0xFD


def sanitized():
    return any(mark in pathlib.Path(WEFT).read_bytes() for mark in (b"__asan_init", b"__tsan_init"))


def rss_kib(process):
    return int(re.search(r"VmRSS:\s+(\d+)", pathlib.Path(f"/proc/{process.pid}/status").read_text()).group(1))


def address_of(url):
    if url.startswith("unix:"):
        return socket.AF_UNIX, url.removeprefix("unix:")
    host, port = url.split("//")[1].rsplit(":", 1)
    return socket.AF_INET, (host, int(port))


def connected(url):
    family, where = address_of(url)
    one = socket.socket(family)
    one.settimeout(PATIENCE_S)
    one.connect(where)
    return one


def ended(one):
    """Reads until the other side closes."""
    while one.recv(65536):
        pass
    return True


class Proxy:
    """Stands between two nodes. When it turns deaf it reads nothing more of the one that was dialed, and goes on
    to tell it what the other said last, every second, as one who lives."""

    def __init__(self, test, url):
        self.target = url
        self.deaf = threading.Event()
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.url = f"tcp://127.0.0.1:{self.listener.getsockname()[1]}"
        test.addCleanup(self.listener.close)
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        while True:
            try:
                dialer, _ = self.listener.accept()
            except OSError:
                return
            if self.deaf.is_set():
                dialer.close()
            else:
                threading.Thread(target=self.carry, args=(dialer, connected(self.target)), daemon=True).start()

    def carry(self, dialer, dialed):
        said, last = b"", b""
        try:
            while said or not self.deaf.is_set():
                for ready in select.select([dialer, dialed], [], [], 0.05)[0]:
                    data = ready.recv(1 << 16)
                    if not data:
                        return
                    (dialed if ready is dialer else dialer).sendall(data)
                    said += data if ready is dialer else b""
                while len(said) >= 8 and len(said) >= 8 + int.from_bytes(said[:4], "little"):
                    size = 8 + int.from_bytes(said[:4], "little")
                    frame, said = said[:size], said[size:]
                    if frame[8] != PIECE_MARK:  # a repeated receipt would end the link at once
                        last = frame
            dialer.close()
            while self.deaf.is_set():
                dialed.sendall(last)
                time.sleep(1)
        except OSError:
            return
        finally:
            dialer.close()
            dialed.close()


class Silent(Case):
    def setUp(self):
        super().setUp()
        _, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
        if hard < 2 * SILENT + 100:
            self.skipTest(f"only {hard} open files are allowed here")
        resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))

    def check(self, node, url, greets, silence_s=SILENCE_S):
        for one in [connected(url) for _ in range(50)]:  # what is allocated once is not theirs
            one.close()
        node.status()
        before = rss_kib(node.process)
        begun = time.monotonic()
        held = [connected(url) for _ in range(SILENT)]
        for one in held if greets else []:  # it has taken all of them
            self.assertTrue(one.recv(1, socket.MSG_PEEK))
        node.status()
        each = (rss_kib(node.process) - before) / SILENT
        print(f"{each:.1f} KiB of RSS for each of {SILENT} silent connections at {url}")
        if not sanitized():
            self.assertLess(each, KIB_EACH_MAX)
        self.assertTrue(all(ended(one) for one in held))  # the bound is that of the sockets
        self.assertGreaterEqual(time.monotonic() - begun, silence_s)
        for one in held:
            one.close()

    def test_replication_over_tcp(self):
        node = Node(self, "a")
        self.check(node, node.url, True)
        node.do("incr", "n")
        b = Node(self, "b", "--peer", node.url)
        self.converged(node, b)

    def test_replication_over_unix(self):
        node = Node(self, "a", listen=f"unix:{self.place}/a.link")
        self.check(node, node.url, True)

    def test_links_and_http_over_tls(self):
        secret = self.place / "secret"
        self.assertEqual(run("secret", "new", secret).returncode, 0)
        for scheme in ("tls", "wss"):
            node = Node(self, scheme, "--secret", secret, listen=f"{scheme}://127.0.0.1:0")
            self.check(node, node.url, False, FIRST_BYTE_S)
            friend = Node(self, f"{scheme}-friend", "--secret", secret, "--peer", node.url, listen=None)
            node.do("incr", "n")
            self.converged(node, friend)
        node = Node(self, "http", "--secret", secret, "--http", "0.0.0.0:0", listen=None)
        port = re.search(r"https://[^:]+:(\d+)", node.ready).group(1)
        self.check(node, f"https://127.0.0.1:{port}", False, FIRST_BYTE_S)

    def test_http(self):
        node = Node(self, "a", "--http", "127.0.0.1:0", listen=None)
        self.check(node, node.http_url, False)
        self.assertEqual(node.http("GET", "/v1/status")[0], 200)

    def test_a_request_that_does_not_end(self):
        node = Node(self, "a", "--http", "127.0.0.1:0", listen=None)
        slow = connected(node.http_url)
        slow.sendall(b"GET /v1/status HTTP/1.1\r\nHost: ")
        self.assertTrue(ended(slow))

    def test_who_asked_once_may_be_idle_for_longer(self):
        node = Node(self, "a", "--http", "127.0.0.1:0", listen=None)
        idle = connected(node.http_url)
        idle.sendall(b"GET /v1/keys HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n")
        self.assertIn(b"200 OK", idle.recv(65536))
        begun = time.monotonic()
        self.assertTrue(ended(connected(node.http_url)))
        self.assertGreaterEqual(time.monotonic() - begun, SILENCE_S)
        idle.sendall(b"GET /v1/keys HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n")
        self.assertIn(b"200 OK", idle.recv(65536))


class Listener(Case):
    def test_who_asks_for_no_web_socket_ends_nothing(self):
        node = Node(self, "a", listen="ws://127.0.0.1:0")
        upgrade = (b"Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n"
                   b"Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n")
        for more in (b"", upgrade, b"X-Trace: " + b"a" * 70_000 + b"\r\n"):
            one = connected(node.url)
            one.sendall(b"GET / HTTP/1.1\r\nHost: a\r\n" + more + b"Transfer-Encoding: chunked\r\n\r\n")
            for part in (b"0\r\n", b"\r", b"\n"):
                node.status()  # what was sent before has been read
                try:
                    one.sendall(part)
                except ConnectionError:
                    break  # it is refused already
            one.close()
        friend = Node(self, "b", "--peer", node.url, listen=None)
        node.do("incr", "n")
        self.converged(node, friend)

    def test_a_server_that_gives_no_web_socket_ends_nothing(self):
        listening = socket.create_server(("127.0.0.1", 0))
        self.addCleanup(listening.close)
        listening.settimeout(PATIENCE_S)
        node = Node(self, "a", "--peer", f"ws://127.0.0.1:{listening.getsockname()[1]}", listen=None)
        with listening.accept()[0] as one:
            one.recv(65536)
            for part in (b"HTTP/1.1 50", b"2 Bad Gateway\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n", b"\r", b"\n"):
                try:
                    one.sendall(part)
                except ConnectionError:
                    break  # it is refused already
                node.status()  # what was sent has been read
        eventually("it says why", lambda: "HTTP status 502" in node.events())
        node.do("incr", "n")


class Stalled(Case):
    def test_a_peer_that_does_not_read_is_dropped_and_comes_back(self):
        a = Node(self, "a")
        proxy = Proxy(self, a.url)
        b = Node(self, "b", "--peer", proxy.url)
        a.do("incr", "n")
        self.converged(a, b)
        proxy.deaf.set()
        lines = self.place / "lines"
        lines.write_text("".join(json.dumps({"id": n, "text": f"{n:01000}"}) + "\n" for n in range(20_000)))
        a.do("import", str(lines))  # far more than one link may have on its way
        self.assertLess(a.status()["sending_bytes"], 2 << 20)
        eventually("dropped", lambda: "the peer accepted none of the data that was sent for 30 s" in a.events())
        proxy.deaf.clear()
        self.converged(a, b)


class Budget(Case):
    def test_it_is_shown_and_has_a_least(self):
        a = Node(self, "a", "--buffer-bytes-max", "160MB")
        status = a.status()
        self.assertEqual(status["buffer_bytes_max"], 160 << 20)
        self.assertEqual((status["known_ids"], status["known_ids_max"]), (1, 65_536))
        self.assertRegex(a.do("status"), r"(?m)^buffers +.* of 160.0 MiB: log .*, HTTP ")
        outcome = run("serve", "--dir", self.place / "b", "--buffer-bytes-max", "1MB")
        self.refused(outcome, USAGE, "167772160")

    def test_frames_that_are_not_whole_wait_for_each_other(self):
        a = Node(self, "a", "--buffer-bytes-max", "160MB")
        share = ((160 << 20) - (32 << 20)) // 4
        body = 16 << 20
        opened = [connected(a.url) for _ in range(6)]
        for one in opened:
            one.setblocking(False)
        left = [(one, bytes([0, 0, 0, 1, 0, 0, 0, 0])) for one in opened]  # a length of 16 MiB
        most = 0
        sent = 0
        while left and sent < body * len(opened):  # as much as they take; none of these frames is ever whole
            takers = []
            for one, head in left:
                try:
                    sent += one.send(head or bytes(1 << 20))
                except BlockingIOError:
                    pass
                except ConnectionError:  # closed: it did not say Hello in time
                    continue
                takers.append((one, b""))
            left = takers
            most = max(most, a.status()["arriving_bytes"])
            if not select.select([], [one for one, _ in left], [], 0.05)[1]:
                break
        self.assertGreater(most, 0)
        self.assertLess(most, share + body + (1 << 20))
        for one in opened:
            one.close()
        eventually("given back", lambda: a.status()["arriving_bytes"] == 0)

    def test_an_object_that_no_answer_holds_is_refused(self):
        a = Node(self, "a", listen=None)
        for n in range(9):
            self.assertEqual(a.ops({"op": "put", "key": "m", "field": f"f{n}", "value": "x" * 1_000_000})[0], 200)
        status, body = a.http("GET", "/v1/objects/m")
        self.assertEqual((status, body["error"]["code"]), (413, "over_limit"))
        for words in ("the map 'm', of 9 parts,", str(8 << 20), "through the library"):
            self.assertIn(words, body["error"]["detail"])
        outcome = a.weft("get", "m")
        self.refused(outcome, DATA, "of 9 parts")
        self.assertEqual(a.ops({"op": "set", "key": "one", "value": "\x01" * 1_000_000})[0], 200)
        self.assertEqual(a.value("one"), "\x01" * 1_000_000)  # the largest of one value is no problem

    def test_large_answers_that_are_not_read_have_a_budget(self):
        a = Node(self, "a", "--buffer-bytes-max", "160MB", listen=None)
        for n in range(5):
            self.assertEqual(a.ops({"op": "put", "key": "m", "field": f"f{n}", "value": "x" * 1_000_000})[0], 200)

        def asked():
            raw = socket.socket(socket.AF_UNIX)
            self.addCleanup(raw.close)
            raw.settimeout(PATIENCE_S)
            raw.connect(str(a.dir / "control.sock"))
            raw.sendall(b"GET /v1/objects/m HTTP/1.1\r\nHost: localhost\r\n\r\n")
            return raw
        first, second = asked(), asked()
        self.assertIn(b"503", b"".join(sorted((one.recv(12) for one in (first, second)))))
        self.assertGreater(a.status()["http_bytes"], 5_000_000)
        first.close()
        second.close()
        eventually("given back", lambda: a.http("GET", "/v1/objects/m")[0] == 200)
        eventually("and counted so", lambda: a.status()["http_bytes"] == 0)

    def test_large_bodies_wait_for_each_other(self):
        a = Node(self, "a", "--buffer-bytes-max", "160MB", listen=None)
        begun = []
        for _ in range(12):
            connection = UnixConnection(a.dir / "control.sock")
            connection.putrequest("POST", "/v1/import?ack=memory")
            connection.putheader("Content-Length", str(7 << 20))
            connection.endheaders()
            begun.append(connection)
        a.status()
        self.assertLessEqual(a.status()["http_bytes"], 12 << 20)
        line = json.dumps({"id": "k", "text": "x" * 1000}).encode() + b"\n"
        body = (line * (1 + (7 << 20) // len(line)))[:(7 << 20) - 1] + b"\n"

        def finish(connection):
            connection.send(body)
            answers.append(connection.getresponse().status)
        answers = []
        threads = [threading.Thread(target=finish, args=(one,)) for one in begun]
        for one in threads:
            one.start()
        for one in threads:
            one.join(PATIENCE_S)
        self.assertEqual(answers, [200] * len(begun))
        eventually("given back", lambda: a.status()["http_bytes"] == 0)


class OneRequest(Case):
    """Whatever a request holds, the node answers it, says which limit it is over, and goes on."""

    def setUp(self):
        super().setUp()
        self.node = Node(self, "a", "--http", "127.0.0.1:0", "--probe", "127.0.0.1:0", listen=None)

    def tearDown(self):
        self.assertEqual(self.node.http("GET", "/v1/status")[0], 200)
        self.assertNotIn("http.threw", self.node.events())

    def sockets(self):
        control = f"unix:{self.node.dir}/control.sock"
        probe = re.search(r"probes on (http://\S+)", self.node.ready).group(1)
        return [connected(url) for url in (control, self.node.http_url.rstrip(","), probe)]

    def said(self, one, *parts):
        """The whole answer to a request that arrives in these parts."""
        for part in parts:
            one.sendall(part)
        one.shutdown(socket.SHUT_WR)
        answer = b""
        while more := one.recv(65536):
            answer += more
        one.close()
        return answer.decode()

    def refuses(self, status, words, *request):
        got, body = self.node.http(*request)
        self.assertEqual((got, body["error"]["code"]), (status, "over_limit"), body)
        self.assertIn(words, body["error"]["detail"])

    def test_one_line_of_the_header_may_be_as_long_as_all_of_it(self):
        start = b"GET /livez HTTP/1.1\r\nHost: 127.0.0.1\r\nX-Trace: "
        for one in self.sockets():
            self.assertIn("200 OK", self.said(one, start + b"a" * 130_000 + b"\r\n\r\n"))
        for one in self.sockets():
            answer = self.said(one, start + b"a" * 140_000 + b"\r\n\r\n")
            self.assertIn("431 ", answer)
            self.assertIn("131072", answer)

    def test_a_header_may_have_many_lines(self):
        start = b"GET /livez HTTP/1.1\r\nHost: 127.0.0.1\r\n"
        for one in self.sockets():
            self.assertIn("200 OK", self.said(one, start + b"a: b\r\n" * 20_000 + b"\r\n"))

    def test_a_body_in_chunks_may_arrive_byte_by_byte(self):
        header = b"POST /v1/ops HTTP/1.1\r\nHost: 127.0.0.1\r\nTransfer-Encoding: chunked\r\n\r\n"
        for body, status in ((b"0\r\n\r\n", "400 "), (b"1\r\n[\r\n1\r\n]\r\n0\r\na: b\r\n\r\n", "200 ")):
            for one in self.sockets()[:2]:
                one.sendall(header)
                for byte in body:
                    one.sendall(bytes([byte]))
                    self.node.http("GET", "/v1/keys")  # the byte has been read
                self.assertIn(status, self.said(one))

    def test_headers_behind_the_body_have_an_end(self):
        header = b"POST /v1/ops HTTP/1.1\r\nHost: 127.0.0.1\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n"
        for one in self.sockets()[:2]:
            self.assertIn("431 ", self.said(one, header, b"a: b\r\n" * 100_000))

    def test_who_still_sends_is_told_why_not(self):
        for size in (9 << 20, 30 << 20):
            self.refuses(413, str(8 << 20), "POST", "/v1/ops", b" " * size)
        self.refuses(413, str(20 << 20), "POST", "/v1/apply", b" " * (21 << 20))
        self.refuses(413, "send it in several requests", "POST", "/v1/ops", b" " * (9 << 20))

    def test_a_request_has_a_limit_of_operations(self):
        operations = json.dumps([{"op": "incr", "key": "n"}] * 100_001)
        self.refuses(400, "100001 operations, limit 100000: send them in several requests", "POST", "/v1/ops",
                     operations)

    def test_a_path_has_an_end(self):
        deep = {"op": "put", "key": "k", "value": 1, "field": ["f"] * 1_000_000}
        self.refuses(400, "1000000 names, limit 16", "POST", "/v1/ops", json.dumps([deep]))
        self.refuses(400, "limit 16", "GET", "/v1/objects/k?field=%5B" + "1," * 20_000 + "1%5D")
        self.assertEqual(self.node.ops({**deep, "field": ["f"] * 16})[0], 200)

    def test_a_map_is_converted_a_few_times_in_one_request(self):
        fields = {"id": "m", **{f"f{n}": n for n in range(1000)}}
        self.assertEqual(self.node.http("POST", "/v1/import", json.dumps(fields))[0], 200)
        self.assertEqual(self.node.ops(*[{"op": "convert", "key": "m"}] * 10)[0], 200)
        self.refuses(400, "more than 10 times", "POST", "/v1/ops", json.dumps([{"op": "convert", "key": "m"}] * 50_000))
        self.refuses(400, "limit 100000", "POST", "/v1/ops", json.dumps([{"op": "convert", "key": "m"}] * 100_001))

    def test_what_each_line_of_an_import_repeats_is_short(self):
        lines = '{"id":1}\n' * 500_000
        self.refuses(400, "prefix has 100000 bytes, limit 1024", "POST", "/v1/import?prefix=" + "p" * 100_000, lines)
        self.refuses(400, "key has 100000 bytes, limit 1024", "POST", "/v1/import?key=" + "p" * 100_000, lines)
        status, body = self.node.http("POST", "/v1/import?key=name", lines)
        self.assertEqual((status, len(body["errors"]), body["errors_left_out"]), (200, 10_000, 490_000))

    def test_a_key_that_is_too_long_is_refused_before_each_field_is_tried(self):
        wide = {"id": "k" * 1_000_000, **{f"f{n}": n for n in range(200_000)}}
        status, body = self.node.http("POST", "/v1/import", json.dumps(wide))
        self.assertEqual((status, [one.get("field") for one in body["errors"]]), (200, [None]))
        self.assertIn("key of 1000000 bytes, limit 1024", body["errors"][0]["detail"])

    def test_numbers_at_the_edge(self):
        self.assertEqual(self.node.ops({"op": "incr", "key": "n"}, query=f"?timeout_ms={2**63 - 1}")[0], 200)
        self.refuses(400, "after_s must be at most", "POST", f"/v1/stop?after_s={2**63 - 1}")
        status, body = self.node.http("POST", "/v1/topology", json.dumps({"kind": "tree", "redundancy": 2**32 - 1}))
        self.assertEqual(status, 200, body)
        bounded = {"weft": 1, "key": "b", "type": "bounded_counter", "at_least": -2**62}
        lines = [json.dumps({**bounded, "value": value}) for value in (-2**62, 2**63 - 1)]
        status, body = self.node.http("POST", "/v1/import", "\n".join(lines))
        self.assertEqual((status, body["applied"], body["errors"][0]["code"]), (200, 1, "over_limit"))
        date = '{"id":1,"at":{"$date":"0001-01-01T00:00:1e300Z"}}'
        self.assertEqual(self.node.http("POST", "/v1/import", date)[0], 200)

    def test_a_runbook_is_short_and_flat(self):
        for text in ("a" + ".a" * 4_000 + " = 1", "x = {a" + ".a" * 4_000 + " = 1}"):
            status, body = self.node.http("POST", "/v1/dr", json.dumps({"file": "f", "text": text}))
            self.assertEqual(status, 400)
            self.assertIn("f:1: a name of more than 100 parts", body["error"]["detail"])
        self.refuses(400, "limit 12288", "POST", "/v1/dr", json.dumps({"file": "f", "text": "a" * 20_000}))


if __name__ == "__main__":
    main()
