#!/usr/bin/env python3
"""Who is let in on loopback: the node's user and root, and others only with a token or a secret. As root.

usage: tests/node/loopback_test.py PATH_TO_WEFT [unittest arguments]"""
import base64
import codecs
import contextlib
import http.client
import importlib
import io
import json
import os
import pathlib
import pwd
import re
import shutil
import signal
import socket
import struct
import subprocess
import unittest
import unittest.mock

from program import DONE, PATIENCE_S, WEFT, Case, Node, clean_environment, eventually, main, needs, reserve_port
from redis_wire import Client, request
from users_test import as_user, run_as

DOCS = pathlib.Path(__file__).resolve().parents[2] / "docs"
SERVICE, STRANGER = "nobody", "daemon"
BOTH_WAYS = "weft token create.*--trust-local-users"


@contextlib.contextmanager
def sockets_of(user):
    """A socket belongs to the effective user that makes it."""
    codecs.lookup("idna")  # another user may be unable to read Python's modules
    os.seteuid(pwd.getpwnam(user).pw_uid)
    try:
        yield
    finally:
        os.seteuid(0)


def connect(user, port, host="127.0.0.1"):
    with sockets_of(user):
        return socket.create_connection((host, port), PATIENCE_S)


def ask(user, port, target, body=None, host="127.0.0.1", **headers):
    client = http.client.HTTPConnection("127.0.0.1", port)
    with connect(user, port, host) as client.sock:
        client.request("GET" if body is None else "POST", target, body, headers)
        answer = client.getresponse()
        return answer.status, answer.read().decode()


def first_frame_for_editor(user, port, query=""):
    """The opcode and the content of the answer to Yjs' first question."""
    with connect(user, port) as client, client.makefile("rb") as answer:
        client.sendall(f"GET /yjs/notes{query} HTTP/1.1\r\nHost: localhost\r\nUpgrade: websocket\r\n"
                       "Connection: Upgrade\r\nSec-WebSocket-Version: 13\r\n"
                       "Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n".encode())
        while answer.readline().strip():
            pass
        client.sendall(b"\x82\x84\0\0\0\0" + b"\0\0\1\0")
        kind, size = answer.read(2)
        return kind & 15, answer.read(size)


def block_of(page, language, word):
    blocks = re.findall(rf"```{language}\n(.*?)```", (DOCS / page).read_text(), re.S)
    return next(one for one in blocks if word in one)


@unittest.skipUnless(os.geteuid() == 0, "only root can be several users")
class Loopback(Case):
    def node(self, name, *options, user=SERVICE, **more):
        self.place.chmod(0o755)
        (self.place / name).mkdir()
        shutil.chown(self.place / name, user)
        return Node(self, name, *options, under=as_user(user), **more)

    def service(self, *options, host="127.0.0.1"):
        node = self.node("a", "--http", f"{host}:0", "--redis", f"{host}:0", "--editors", f"{host}:0", *options)
        self.http, self.redis, self.editors = (int(re.search(rf"{scheme}://\S+:(\d+)", node.ready)[1])
                                               for scheme in ("http", "redis", "ws"))
        node.do("set", "salary", "5000")
        return node

    def token(self, node, role):
        path = self.place / f"{role}.token"
        node.do("token create", role, "--role", role, "--file", path)
        shutil.chown(path, STRANGER)
        return path.read_text().strip()

    def redis_client(self, user):
        with sockets_of(user):
            return Client(self, self.redis)

    def check_served(self, user):
        self.assertEqual(ask(user, self.http, "/v1/objects/salary")[0], 200)
        self.assertEqual(self.redis_client(user)("set", "x", user), "OK")
        self.assertEqual(first_frame_for_editor(user, self.editors)[0], 2)

    def test_the_own_user_and_root_need_no_token(self):
        node = self.service()
        self.check_served(SERVICE)
        self.check_served("root")
        self.assertNotIn("connections.refused", node.events())

    def test_the_option_admits_everybody(self):
        node = self.service("--trust-local-users")
        self.check_served(STRANGER)
        other = self.node("b", "--join", node.url, user=STRANGER)
        eventually("the data arrives", lambda: other.weft("get", "salary").returncode == DONE)

    def test_another_user_needs_a_token_for_http(self):
        node = self.service()
        for target, body in (("/v1/objects/salary", None), ("/v1/watch", None), ("/v1/health", None),
                             ("/v1/tokens", '{"name":"mine","role":"operate"}'), ("/v1/ops", " " * 2_000_000),
                             ("/v1/import", '{"key":"salary","value":1}')):
            status, text = ask(STRANGER, self.http, target, body, Authorization="Basic cHJveHk6")
            self.assertEqual(status, 401, target)
            self.assertRegex(text, "another user.*" + BOTH_WAYS)
        self.assertRegex(node.events(), "connections.refused.*--http.*another user")
        bearer = "Bearer " + self.token(node, "read")
        self.assertEqual(ask(STRANGER, self.http, "/v1/objects/salary", Authorization=bearer)[0], 200)
        self.assertEqual(ask(STRANGER, self.http, "/v1/ops", "[]", Authorization=bearer)[0], 403)

    def test_probes_metrics_and_the_page_stay_open(self):
        self.service()
        for target in ("/livez", "/readyz", "/health", "/metrics", "/replica", "/read-write", "/"):
            self.assertEqual(ask(STRANGER, self.http, target)[0], 200, target)

    def test_another_user_needs_a_token_for_redis(self):
        node = self.service()
        client = self.redis_client(STRANGER)
        self.assertRegex(client("set", "x", "1"), "^NOAUTH.*" + BOTH_WAYS)
        self.assertRegex(client("hello", "3"), "^NOAUTH.*" + BOTH_WAYS)
        self.assertRegex(client("auth", "default", "any"), "^WRONGPASS.*" + BOTH_WAYS)
        self.assertRegex(self.redis_client(STRANGER)("del", *range(20)), BOTH_WAYS)
        self.assertEqual([client("auth", self.token(node, "write")), client("set", "x", "1")], ["OK", "OK"])

    def test_another_user_needs_a_token_to_edit(self):
        node = self.service()
        kind, content = first_frame_for_editor(STRANGER, self.editors)
        self.assertEqual((kind, content[:2]), (8, struct.pack(">H", 4401)))
        self.assertRegex(content[2:].decode(), BOTH_WAYS + "$")
        self.assertEqual(first_frame_for_editor(STRANGER, self.editors, "?token=" + self.token(node, "write"))[0], 2)

    def test_a_member_of_another_user_is_refused_and_learns_why(self):
        for scheme, host in (("tcp", "LOCALHOST"), ("ws", "localhost")):
            node = self.node(scheme, "--insecure-listen", listen=f"{scheme}://{host}:0")
            node.do("set", "salary", "5000")
            other = self.node(f"other-{scheme}", "--peer", node.url, user=STRANGER)
            for one in (node, other):
                eventually("it says why", lambda one=one: re.search(
                    "another user.*--secret.*--trust-local-users", one.events()))
            self.assertEqual(node.status()["peers"], [])
            self.assertNotEqual(other.weft("get", "salary").returncode, DONE)
            own = self.node(f"own-{scheme}", "--peer", node.url)
            eventually("the data arrives", lambda own=own: own.weft("get", "salary").returncode == DONE)

    def test_members_of_two_users_link_with_a_secret(self):
        self.place.chmod(0o777)
        self.assertEqual(run_as(SERVICE, "secret", "new", self.place / "secret").returncode, DONE)
        (self.place / "secret").chmod(0o644)
        node = self.node("a", "--secret", self.place / "secret", listen="tls://127.0.0.1:0")
        node.do("set", "salary", "5000")
        other = self.node("b", "--secret", self.place / "secret", "--peer", node.url, user=STRANGER, listen=None)
        eventually("the data arrives", lambda: other.weft("get", "salary").returncode == DONE)

    def test_a_client_that_has_closed_is_not_taken_for_root(self):
        node = self.service()
        body = b'[{"op":"set","key":"salary","value":1}]'
        node.process.send_signal(signal.SIGSTOP)
        os.waitpid(node.process.pid, os.WUNTRACED)
        for resets in (0, 1):
            for port, sent in ((self.http, b"POST /v1/ops HTTP/1.1\r\nHost: localhost\r\nContent-Length: %d\r\n\r\n%s"
                                % (len(body), body)), (self.redis, request("set", "x", "1"))):
                with connect(STRANGER, port) as client:
                    client.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", resets, 0))
                    client.sendall(sent)
        node.process.send_signal(signal.SIGCONT)
        for option in ("--http", "--redis"):
            eventually("it is refused", lambda option=option: re.search(option + ".*has closed before", node.events()))
        self.assertIn("5000", ask("root", self.http, "/v1/objects/salary")[1])
        self.assertIsNone(self.redis_client("root")("get", "x"))

    def test_a_client_that_has_only_ended_its_sending_is_known(self):
        node = self.service()
        node.process.send_signal(signal.SIGSTOP)
        os.waitpid(node.process.pid, os.WUNTRACED)
        client = self.redis_client(SERVICE)
        client.socket.sendall(request("set", "x", "1"))
        client.socket.shutdown(socket.SHUT_WR)
        node.process.send_signal(signal.SIGCONT)
        self.assertEqual(client.answer(), "OK")

    def test_a_socket_of_ipv6_that_dials_ipv4_is_known(self):
        self.check_users_at("127.0.0.1", "::ffff:127.0.0.1")

    def test_users_are_known_over_ipv6(self):
        self.check_users_at("[::1]", "::1")

    def check_users_at(self, listens, dials):
        try:
            socket.create_server(("::1", 0), family=socket.AF_INET6).close()
        except OSError:
            self.skipTest("this machine has no IPv6")
        self.service(host=listens)
        self.assertEqual([ask(user, self.http, "/v1/status", host=dials)[0] for user in (SERVICE, STRANGER)],
                         [200, 401])

    def test_a_system_that_cannot_tell_users_apart_refuses_the_start(self):
        all_are_nobody = ["unshare", "--user", "--map-user=65534"]
        needs("user namespaces", *all_are_nobody, "true")
        for option, place in (("--http", "127.0.0.1:0"), ("--redis", "127.0.0.1:0"), ("--editors", "127.0.0.1:0"),
                              ("--listen", "tcp://127.0.0.1:0")):
            done = subprocess.run([*all_are_nobody, WEFT, "serve", "--dir", self.place / "a", option, place],
                                  capture_output=True, text=True, timeout=PATIENCE_S, env=clean_environment())
            self.assertNotEqual(done.returncode, DONE)
            self.assertRegex(done.stderr, "does not tell which user.*--trust-local-users")
        Node(self, "b", "--trust-local-users", "--http", "127.0.0.1:0", under=all_are_nobody)
        Node(self, "c", "--probe", "127.0.0.1:0", listen=None, under=all_are_nobody)

    # ---- The manual's recipes

    def test_a_person_uses_the_service_with_a_token_that_root_made(self):
        node = self.service()
        recipe = block_of("operations.md", "sh", "my.token").replace("/var/lib/weft", str(node.dir))
        make, use = recipe.replace("7480", str(self.http)).replace("sudo ", "").strip().rsplit("\n", 1)
        environment = clean_environment(PATH=f"{WEFT.parent}:{os.environ['PATH']}", USER=STRANGER)
        for under, script in (([], make), (as_user(STRANGER), use)):
            done = subprocess.run([*under, "sh", "-ec", script], cwd=self.place, env=environment,
                                  capture_output=True, text=True, timeout=PATIENCE_S)
            self.assertEqual(done.returncode, DONE, done.stderr)

    def test_a_web_worker_of_another_user(self):
        node = self.service()
        importlib.import_module("urllib.request")
        program = block_of("details/python.md", "python", "urllib").replace("7480", str(self.http))
        with (unittest.mock.patch.dict(os.environ, WEFT_ACCESS_TOKEN=self.token(node, "write"), no_proxy="*"),
              contextlib.redirect_stdout(io.StringIO()) as printed, sockets_of(STRANGER)):
            exec(program, {})
        self.assertEqual(printed.getvalue(), "[['task:7', 'Charge']]\n")

    def test_a_proxy_gives_its_users_the_rights_of_its_token(self):
        needs("nginx")
        node = self.service("--http-name", "weft.example.com")
        port = reserve_port()
        recipe = block_of("http.md", "nginx", "proxy_pass").replace("7480", str(self.http))
        recipe = recipe.replace("/etc/nginx", str(self.place)).replace("TOKEN", self.token(node, "write"))
        bare = re.sub(r".*(auth_basic|Authorization).*\n", "", recipe).replace("location /", "location /v1/status")
        (self.place / "weft.users").write_text("ada:{PLAIN}secret\n")
        (self.place / "nginx.conf").write_text(
            f"daemon off; user {STRANGER}; pid {self.place}/nginx.pid; error_log stderr; events {{}}\n"
            f"http {{ access_log off; server {{ listen 127.0.0.1:{port}; {recipe} {bare} }} }}")
        proxy = subprocess.Popen(["nginx", "-c", self.place / "nginx.conf"], stderr=subprocess.DEVNULL)
        self.addCleanup(proxy.wait)
        self.addCleanup(proxy.terminate)
        eventually("nginx listens", (self.place / "nginx.pid").exists)
        browser = {"Host": "weft.example.com", "Origin": "http://weft.example.com"}
        write = '[{"op":"set","key":"salary","value":6000}]'
        self.assertRegex(ask("root", port, "/v1/status", **browser)[1], BOTH_WAYS)
        self.assertEqual(ask("root", port, "/v1/ops", write, **browser)[0], 401)
        browser["Authorization"] = "Basic " + base64.b64encode(b"ada:secret").decode()
        self.assertEqual(ask("root", port, "/v1/ops", write, **browser)[0], 200)
        self.assertEqual(ask("root", port, "/v1/tokens", json.dumps({"name": "mine"}), **browser)[0], 403)
        self.assertEqual(node.do("get", "salary"), "6000")


if __name__ == "__main__":
    main()
