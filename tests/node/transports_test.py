#!/usr/bin/env python3
"""Links through programs and proxies, and members that only exchange bundles.

usage: tests/node/transports_test.py PATH_TO_WEFT [unittest arguments]"""
import base64
import contextlib
import os
import shutil
import sys
import time

from program import DONE, NO_NODE, USAGE, WEFT, Case, Node, eventually, main, reserve_port, run
from proxy import proxy_to, web_certificate


class Linked(Case):
    def arrives(self, source, target, *area):
        text = os.urandom(50_000).hex()
        source.do("set", "k", text, "--string", *area)
        eventually("it arrives", lambda: target.weft("get", "k", *area).out.strip() == text)

    @staticmethod
    def fails_with(node, words):
        eventually(words, lambda: words in str(node.status()["peers"]))
        node.kill()


class Programs(Linked):
    def test_a_member_joins_through_a_program_whose_address_stays_its_own(self):
        far = Node(self, "far $x", listen=None)
        command = f"exec:{WEFT} stdio --dir '{far.dir}'"
        near = Node(self, "near", "--join", command, listen=None)
        self.arrives(near, far, "--area", "site:1")
        far.kill()
        self.refused(far.weft("stdio", stdin=b""), NO_NODE, "weft serve", "--open")
        self.arrives(far.start(), near)
        eventually("both are listed", lambda: len(near.http("GET", "/v1/members")[1]["members"]) == 2)
        self.assertNotIn("exec:", far.do("members", "--json"))
        self.assertIn("own options", near.weft("member set", "near", "--advertise", command).err)
        for option in ("--advertise", "--listen"):
            self.refused(run("serve", "--dir", self.place / "other", option, command), USAGE, "exec:")

    def test_a_directory_without_a_node_is_opened_for_the_link(self):
        near = Node(self, "near", "--peer", f"exec:{WEFT} stdio --open --dir {self.place}/far", "--new-cluster")
        near.do("set", "k", "v", "--ack", "replicated=2")
        near.stop()
        eventually("it is closed", lambda: run("repair", "--dry-run", "--dir", self.place / "far").returncode == DONE)
        self.assertEqual(Node(self, "far").value("k"), "v")
        self.fails_with(Node(self, "typo", "--peer", "exec:no-such-program"), "cannot be run")

    def test_a_program_that_is_no_member_is_reported_and_ended(self):
        self.fails_with(Node(self, "echo", "--peer", "exec:cat"), "the line echoes")
        hung_up = self.place / "hung-up"
        script = f"trap 'touch {hung_up}' HUP; echo Welcome home; sleep 100 & wait"
        node = Node(self, "banner", "--peer", f'exec:sh -c "{script}"')
        eventually("the log has the reason", lambda: "begins with 'Welcom'" in node.events())
        eventually("the program is ended", hung_up.exists)
        node.stop()

    def test_a_program_cannot_make_our_errors_non_blocking_and_its_children_end(self):
        child, script = self.place / "child", self.place / "login.py"
        script.write_text("import os, subprocess, sys\n"
                          "os.set_blocking(2, False)\n"
                          "left = subprocess.Popen(['sleep', '1000'], stdin=subprocess.DEVNULL, stdout=2)\n"
                          "open(sys.argv[1], 'w').write(str(left.pid))\n"
                          "sys.exit('me@far: Permission denied (publickey).')\n")
        node = Node(self, "near", "--peer", f"exec:{sys.executable} {script} {child}")
        eventually("the pause is announced", lambda: "peer.login_refused" in node.events())
        self.assertIn("\nme@far: Permission denied (publickey).\n", "\n" + node.events())
        self.assertIn("the program said: me@far: Permission denied", node.status()["peers"][0]["error"])
        self.assertTrue(os.get_blocking(node.log.fileno()))

        def has_ended():
            with contextlib.suppress(OSError), open(f"/proc/{child.read_text()}/stat") as stat:
                return stat.read().split()[2] == "Z"
            return True
        eventually("the program's child has ended", has_ended)

    def test_an_opened_directory_dials_nobody_and_keeps_its_address(self):
        office = Node(self, "office")
        far = Node(self, "far", "--join", office.url, "--region", "north")
        other = Node(self, "other", "--join", office.url)
        eventually("all are listed", lambda: len(far.http("GET", "/v1/members")[1]["members"]) == 3)
        self.converged(office, far, other)
        far.stop()
        office.stop()
        links_before = other.events().count("session.open far")
        office.start("--peer", f"exec:{WEFT} stdio --open --dir {far.dir}")
        office.do("set", "k", "v", "--ack", "replicated=3")
        time.sleep(7)  # by then it would have dialed, and stated its address
        listed = {one["name"]: one for one in office.http("GET", "/v1/members")[1]["members"]}
        self.assertEqual((listed["far"]["url"], listed["far"]["region"]), (far.url, "north"))
        self.assertEqual(other.events().count("session.open far"), links_before)


class Addresses(Linked):
    def test_a_member_is_reached_at_a_further_address_from_a_flag_or_a_file(self):
        deaf, first, second = (f"tcp://127.0.0.1:{reserve_port()}" for _ in range(3))
        config = self.place / "weft.toml"
        config.write_text(f'advertise_also = ["{second}"]\n')
        office = Node(self, "office")
        Node(self, "flag", "--join", office.url, "--advertise", deaf, "--advertise-also", first, listen=first)
        Node(self, "file", "--join", office.url, "--advertise", deaf, "--config", config, listen=second)
        van = Node(self, "van", "--join", office.url, listen=None)
        eventually("both are linked", lambda: {first, second} <= {one["url"] for one in van.status()["peers"]})
        self.assertIn(f" {deaf},{first} ", van.do("members"))
        self.assertEqual(van.http("GET", "/v1/members")[1]["members"][0]["other_urls"], [second])
        self.assertNotIn("warning", van.events())

    def test_addresses_that_nobody_can_dial_are_refused(self):
        for urls, words in ((["tcp://0.0.0.0:7411"], "name one of them"), (["exec:ssh gw"], "own options"),
                            (["lan:"], "only with --join"), (["radio:1"], "no transport"),
                            ([f"tcp://host:{port}" for port in range(1, 9)], "the limit is 7")):
            flags = [word for url in urls for word in ("--advertise-also", url)]
            self.refused(run("serve", "--dir", self.place / "a", *flags), USAGE, words)


class Proxies(Linked):
    def secret(self, name):
        run("secret", "new", self.place / name)
        return "--secret", self.place / name

    def test_a_program_carries_tls_to_a_listener_and_its_refused_login_is_noticed(self):
        secret, script = self.secret("secret"), self.place / "pipe.py"
        script.write_text("import os, select, socket, sys\n"
                          "far = socket.create_connection(('127.0.0.1', int(sys.argv[1]))).detach()\n"
                          "while data := os.read(one := select.select([0, far], [], [])[0][0], 4096):\n"
                          "    os.write(far if one == 0 else 1, data)\n")
        office = Node(self, "office", *secret, listen="tls://127.0.0.1:0")
        url = f"tls+exec:{sys.executable} {script} {office.url.rsplit(':', 1)[1]}"
        self.arrives(office, Node(self, "gateway", "--peer", url, *secret, listen=None))
        denied = Node(self, "denied", "--peer", "tls+exec:sh -c 'echo Access denied >&2; exit 255'", *secret)
        eventually("the pause is announced", lambda: "peer.login_refused" in denied.events())

    def test_the_secret_is_proved_through_a_proxy_that_ends_tls(self):
        tls, certificate = web_certificate(self.place)
        secret, trusts = self.secret("secret"), ("env", f"SSL_CERT_FILE={certificate}")
        office = Node(self, "office", *secret, listen="tls+ws://127.0.0.1:0")
        port = proxy_to(self, office.url, lambda one: tls.wrap_socket(one, server_side=True))
        url = f"tls+wss://localhost:{port}/weft"
        gateway = Node(self, "gateway", "--peer", url, *secret, under=trusts)
        self.arrives(office, gateway)
        self.arrives(gateway, office)

        self.fails_with(Node(self, "wrong", "--peer", url, *self.secret("other"), under=trusts), "secret")
        self.refused(run("serve", "--dir", self.place / "none", "--peer", url), USAGE, "no secret")
        self.fails_with(Node(self, "untrusting", "--peer", url, *secret), "SSL_CERT_FILE")
        by_address = url.replace("localhost", "127.0.0.1")
        self.fails_with(Node(self, "misnamed", "--peer", by_address, *secret, under=trusts), "web proxy")
        Node(self, "plain", "--peer", office.url.removeprefix("tls+"))
        eventually("a plain WebSocket is refused", lambda: "speaks no TLS" in office.events())
        self.assertEqual([one["name"] for one in office.status()["peers"]], ["gateway"])

    def test_an_http_proxy_gets_the_name_and_the_password(self):
        def connect(near):
            request = near.recv(4096)
            good = request.startswith(b"CONNECT office.invalid:7411 ") and base64.b64encode(b"me:p@ss") in request
            refusal = b"HTTP/1.1 401 Wrong\r\n\r\n" if b"Basic" in request else b"HTTP/1.1 407 Who\r\n\r\n"
            near.sendall(b"HTTP/1.1 100 Continue\r\n\r\n" + (b"HTTP/1.1 200 OK\r\n\r\n" if good else refusal))
            if not good:
                raise OSError
            return near
        secret = self.secret("secret")
        office = Node(self, "office", *secret, listen="tls://127.0.0.1:0")
        at, dials = f"127.0.0.1:{proxy_to(self, office.url, connect)}", ("--peer", "tls://office.invalid:7411", *secret)
        self.arrives(office, Node(self, "gateway", *dials, "--proxy", f"http://me:p%40ss@{at}"))
        self.fails_with(Node(self, "stranger", *dials, "--proxy", f"http://{at}"), "status 407")
        forgetful = Node(self, "forgetful", *dials, "--proxy", f"http://me:old@{at}")
        self.fails_with(forgetful, "refuses the user and password")
        self.assertIn("peer.login_refused", forgetful.events())
        self.refused(run("serve", "--dir", self.place / "none", "--proxy", at), USAGE, "http://HOST:PORT")

    def test_layers_that_together_take_longer_than_one_answer_may(self):
        def late_tunnel(near):
            near.recv(4096)
            for answer in (b"100 Continue", b"100 Continue", b"100 Continue", b"200 OK"):
                time.sleep(1.5)
                near.sendall(b"HTTP/1.1 " + answer + b"\r\n\r\n")
            return near
        secret = self.secret("secret")
        office = Node(self, "office", *secret, listen="tls+ws://127.0.0.1:0")
        proxy = f"http://127.0.0.1:{proxy_to(self, office.url, late_tunnel)}"
        self.arrives(office, Node(self, "gateway", "--peer", office.url, *secret, "--proxy", proxy))


class WithoutALink(Linked):
    def test_a_bundle_tells_the_release_of_all_who_wrote(self):
        office, ship, file = Node(self, "office"), Node(self, "ship"), self.place / "out.bundle"
        self.arrives(Node(self, "branch", "--peer", office.url), office)
        office.do("bundle", file)
        written = office.status()["version_vector"]
        office.do("bundle", self.place / "again.bundle")
        self.assertEqual(office.status()["version_vector"], written)
        ship.do("apply", file)
        ship.stop()
        self.assertEqual(ship.start().status()["older_members"], [])
        ship.do("insert", "todo", "refuel")
        ship.do("set", "pass", "1", "--expire", "1h")
        self.assertEqual(ship.do("keys").split(), ["k", "pass", "todo"])
        ship.do("backup", self.place / "backup")
        ship.stop()
        shutil.rmtree(ship.dir)
        ship.do("restore", self.place / "backup", "--replace", "ship")
        ship.start().do("insert", "todo", "paint")
        self.assertEqual(ship.status()["older_members"], [])

    def test_a_bundle_gives_a_partial_member_its_area(self):
        office, ship = Node(self, "office"), Node(self, "ship", "--hold", "site:1")
        office.do("set", "k", "v", "--area", "site:1")
        office.do("bundle", self.place / "out.bundle", "--area", "site:1")
        ship.do("apply", self.place / "out.bundle", "--area", "site:1")
        eventually("it is here", lambda: ship.status()["areas"]["not_here_yet"] == 0)
        self.assertEqual(ship.do("keys", "--area", "site:1"), "k")

    def test_a_member_that_reaches_only_a_partial_one_keeps_that_link(self):
        office = Node(self, "office", listen=f"unix:{self.place}/office.sock")
        gateway = Node(self, "gateway", "--join", office.url, "--hold", "site:1")
        self.arrives(office, gateway, "--area", "site:1")
        os.remove(self.place / "office.sock")
        sensor = Node(self, "sensor", "--join", gateway.url, "--hold", "site:1", listen=None)
        eventually("it tries the office", lambda: (sensor.peer("office") or {}).get("error"))
        self.assertIn("only with partial members", sensor.weft("health").out)
        self.assertNotIn("the plan has no such link", sensor.events())


if __name__ == "__main__":
    main()
