#!/usr/bin/env python3
"""Who is let in: links with a secret and with certificates, and HTTP from other machines with tokens.

usage: tests/node/access_test.py PATH_TO_WEFT [unittest arguments]"""
import http.client
import http.server
import json
import os
import pathlib
import re
import select
import socket
import ssl
import stat
import subprocess
import threading
import time

from program import DATA, DONE, NO_NODE, USAGE, Case, Node, clean_environment, eventually, main, run


def own_address():
    """An address of this machine that is not loopback, or None."""
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as asks:  # it sends nothing
        try:
            asks.connect(("192.0.2.1", 9))
        except OSError:
            return None
        return asks.getsockname()[0]


class Guarded(Case):
    def setUp(self):
        super().setUp()
        self.secret = self.place / "secret"
        self.assertEqual(run("secret", "new", self.secret).returncode, DONE)

    def node(self, name, *options, **more):
        return Node(self, name, "--secret", self.secret, *options, **more)


class Links(Guarded):
    def test_members_with_one_secret_converge_over_each_kind_of_link(self):
        for scheme in ("tls", "wss"):
            with self.subTest(scheme):
                a = self.node(f"{scheme}-a", listen=f"{scheme}://127.0.0.1:0")
                b = self.node(f"{scheme}-b", "--peer", a.url)
                a.do("incr", "visits")
                b.do("incr", "visits")
                eventually("both count", lambda: a.value("visits") == b.value("visits") == 2)

    def test_another_secret_is_told_on_both_sides(self):
        a = self.node("a", listen="tls://127.0.0.1:0")
        other = self.place / "other"
        run("secret", "new", other)
        b = Node(self, "b", "--secret", other, "--peer", a.url)
        eventually("who dials says why", lambda: "need the same secret" in b.events())
        eventually("so does the other", lambda: "it has another secret" in a.events())
        self.assertEqual(b.status()["peers"][0]["state"], "failed")

    def test_a_secret_file_is_for_its_owner_and_never_replaced(self):
        self.assertEqual(stat.S_IMODE(self.secret.stat().st_mode), 0o600)
        before = self.secret.read_text()
        self.refused(run("secret", "new", self.secret), DATA, "it stays as it is")
        self.assertEqual(self.secret.read_text(), before)
        self.assertNotEqual(run("secret", "new").out, before)

    def test_a_certificate_is_for_the_member_that_it_names(self):
        def openssl(*words):
            subprocess.run(["openssl", *map(str, words)], cwd=self.place, check=True, capture_output=True)
        openssl("req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", 2,
                "-subj", "/CN=our authority", "-keyout", "ca.key", "-out", "ca.pem")
        for name in ("berlin", "oslo"):
            openssl("req", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", f"/CN={name}",
                    "-keyout", f"{name}.key", "-out", f"{name}.csr")
            openssl("x509", "-req", "-in", f"{name}.csr", "-CA", "ca.pem", "-CAkey", "ca.key", "-CAcreateserial",
                    "-days", 2, "-out", f"{name}.pem")

        def files(name):
            return ["--tls-cert", self.place / f"{name}.pem", "--tls-key", self.place / f"{name}.key", "--tls-ca",
                    self.place / "ca.pem"]
        berlin = Node(self, "berlin", *files("berlin"), listen="tls://127.0.0.1:0")
        oslo = Node(self, "oslo", *files("oslo"), "--peer", berlin.url)
        oslo.do("set", "x", "1")
        eventually("it came", lambda: berlin.weft("get", "x").returncode == DONE)
        lima = Node(self, "lima", *files("oslo"), "--peer", berlin.url)
        eventually("both say why", lambda: "its certificate is for 'oslo'" in berlin.events()
                   and "its certificate is for 'oslo'" in json.dumps(lima.status()))

        # Also the owner of a certificate lets in nobody else who has it.
        oslo.stop()
        oslo = Node(self, "oslo", *files("oslo"), listen="tls://127.0.0.1:0")
        Node(self, "rome", *files("oslo"), "--peer", oslo.url)
        eventually("oslo says why", lambda: "its certificate is for 'oslo'" in oslo.events())
        self.assertNotIn("session.open rome", oslo.events())

    def test_the_documented_certificate_opens_in_a_browser(self):
        page = pathlib.Path(__file__, "../../../docs/security.md").resolve().read_text()
        commands = re.search(r"^openssl req -x509.*?(?=^weft serve)", page, re.MULTILINE | re.DOTALL).group(0)
        subprocess.run(["bash", "-ec", commands], cwd=self.place, check=True, capture_output=True)
        files = [word for name in ("cert berlin.pem", "key berlin.key", "ca ca.pem")
                 for word in ("--tls-" + name.split()[0], self.place / name.split()[1])]
        berlin = Node(self, "berlin", *files, "--http", "0.0.0.0:0", listen="tls://127.0.0.1:0")
        port = re.search(r"https://\S+:(\d+)", berlin.ready).group(1)
        # The algorithms for signatures that browsers offer: none of them goes with an ed25519 key.
        browser = subprocess.run(
            ["openssl", "s_client", "-connect", f"127.0.0.1:{port}", "-CAfile", self.place / "ca.pem", "-purpose",
             "sslserver", "-verify_hostname", "berlin", "-verify_return_error", "-sigalgs",
             "ECDSA+SHA256:RSA-PSS+SHA256:RSA+SHA256:ECDSA+SHA384:RSA-PSS+SHA384:RSA-PSS+SHA512"],
            input=b"", capture_output=True)
        self.assertIn(b"Verify return code: 0 (ok)", browser.stdout, browser.stderr)
        names = subprocess.run(["openssl", "x509", "-in", self.place / "berlin.pem", "-noout", "-ext",
                                "subjectAltName"], capture_output=True).stdout
        self.assertIn(b"DNS:berlin", names)  # browsers do not look at the common name
        oslo = Node(self, "oslo", "--secret", self.secret, "--peer", berlin.url)
        eventually("a stranger stays out", lambda: oslo.status()["peers"][0]["state"] == "failed")

    def test_a_file_that_is_no_key_ends_the_start(self):
        wrong = self.place / "wrong"
        wrong.write_text("short\n")
        for options, why in ((["--secret", self.place / "missing"], "missing"), (["--secret", wrong], "32 characters"),
                             (["--tls-cert", wrong, "--tls-ca", wrong], "PEM")):
            with self.subTest(why):
                outcome = run("serve", "--dir", self.place / "x", "--listen", "tls://127.0.0.1:0", *options)
                self.refused(outcome, USAGE, why)

    def test_what_comes_with_the_greeting_is_read(self):
        """Between the two, what the listener says within 0.1 s arrives at once."""
        a = self.node("a", listen="tls://127.0.0.1:0")
        a.do("set", "x", "1")
        proxy = socket.create_server(("127.0.0.1", 0))
        self.addCleanup(proxy.close)

        def carry():
            dialer, _ = proxy.accept()
            port = int(a.url.rsplit(":", 1)[1])
            with dialer, socket.create_connection(("127.0.0.1", port)) as listener:
                while True:
                    ready = select.select([dialer, listener], [], [])[0]
                    if listener in ready:
                        time.sleep(0.1)
                    for one in ready:
                        said = one.recv(1 << 20)
                        if not said:
                            return
                        (listener if one is dialer else dialer).sendall(said)
        threading.Thread(target=carry, daemon=True).start()
        b = self.node("b", "--peer", f"tls://127.0.0.1:{proxy.getsockname()[1]}")
        eventually("it came", lambda: b.weft("get", "x").returncode == DONE)
        self.assertNotIn("session.closed", b.events() + a.events())

    def test_what_others_reach_is_refused_without_tls(self):
        for option, where in (("--listen", "tcp://0.0.0.0:0"), ("--listen", "ws://0.0.0.0:0"),
                              ("--http", "0.0.0.0:0")):
            with self.subTest(where):
                outcome = run("serve", "--dir", self.place / "x", option, where)
                self.refused(outcome, USAGE, "other machines", "weft secret new")
        outcome = run("serve", "--dir", self.place / "x", "--listen", "tls://127.0.0.1:0")
        self.refused(outcome, USAGE, "weft secret new")


class Tokens(Guarded):
    def setUp(self):
        super().setUp()
        self.a = self.node("a", "--http", "0.0.0.0:0")
        self.url = re.sub(r"//[^:]+", "//127.0.0.1", re.search(r"https://\S+", self.a.ready).group(0))

    def token(self, name, *options):
        file = self.place / name
        self.a.do("token create", name, "--file", file, *options)
        return file

    def connection(self):
        host, port = self.url.removeprefix("https://").split(":")
        return http.client.HTTPSConnection(host, int(port), context=ssl._create_unverified_context(), timeout=60)

    def ask(self, target, **headers):
        connection = self.connection()
        connection.request("GET", target, headers=headers)
        answer = connection.getresponse()
        return answer.status, answer.read().decode()

    def far(self, command, *words, token):
        return run("--url", self.url, "--token-file", token, *command.split(), *words)

    def test_another_machine_works_as_the_control_socket_does(self):
        boss = self.token("boss", "--role", "operate")
        self.assertEqual(self.far("set", "x", "1", token=boss).returncode, DONE)
        self.assertEqual(self.far("get", "x", token=boss).out, "1\n")
        self.assertEqual(run("get", "x", "--url", self.url, "--token-file", boss).out, "1\n")
        environment = clean_environment(WEFT_DIR=self.url, WEFT_TOKEN_FILE=str(boss))
        self.assertEqual(run("get", "x", environment=environment).out, "1\n")
        self.assertIn('"name":"a"', self.far("status --json", token=boss).out)

    def test_a_restore_pauses_the_tokens_that_it_brings_back(self):
        stolen, kept = self.token("stolen"), self.token("kept")
        self.a.do("set", "x", "1")
        self.a.do("backup", self.place / "backups")
        self.a.stop()
        said = run("restore", self.place / "backups", "--dir", self.place / "b", "--name", "b").out
        self.assertRegex(said, r"\ntokens +2, paused: .*'weft token resume'")
        self.a = self.node("b", "--http", "0.0.0.0:0")
        self.url = re.sub(r"//[^:]+", "//127.0.0.1", re.search(r"https://\S+", self.a.ready).group(0))
        self.assertIn("'weft token resume'", self.far("get", "x", token=kept).err)
        self.assertEqual(self.a.do("token list").count("  paused"), 2)
        self.assertEqual(self.far("get", "x", token=self.token("new")).out, "1\n")
        self.a.do("token revoke", "stolen")
        self.assertNotIn("paused", self.a.do("token resume"))
        self.assertEqual(self.far("get", "x", token=kept).out, "1\n")
        self.assertIn("it was revoked", self.far("get", "x", token=stolen).err)

    def test_a_role_and_a_prefix_limit_a_token(self):
        self.a.do("set", "user:1", "Ada")
        self.a.do("set", "other", "secret")
        reads = self.token("reads")
        writes = self.token("writes", "--role", "write", "--prefix", "user:")
        self.assertEqual(self.far("keys", token=reads).out, "other\nuser:1\n")
        self.refused(self.far("set", "x", "1", token=reads), DATA, "forbidden", "may read", "may write")
        self.assertEqual(self.far("keys", token=writes).out, "user:1\n")
        self.assertEqual(self.far("keys --count", token=writes).out, "1\n")
        self.assertEqual(self.far("export", token=writes).out.count("\n"), 1)
        self.assertEqual(self.far("set", "user:2", "Bob", token=writes).returncode, DONE)
        for command, words in (("get", ["other"]), ("set", ["other", "x"]), ("keys", ["other"]), ("status", []),
                               ("delete", ["other"]), ("watch", ["other"])):
            with self.subTest(command):
                self.refused(self.far(command, *words, token=writes), DATA, "forbidden", "user:")
        for target, status in (("/metrics", 403), ("/health", 403), ("/livez", 200)):
            self.assertEqual(self.ask(target, Authorization=f"Bearer {writes.read_text().strip()}")[0], status, target)
        self.assertEqual(self.a.value("other"), "secret")
        outcome = run("import", "-", "--prefix", "x:", "--url", self.url, "--token-file", writes, stdin=b'{"id":1}')
        self.assertIn("forbidden", outcome.err)

    def other_server(self, status, **headers):
        """Starts an HTTP server that is no node. Gives its port, and the Authorization of each request so far."""
        heard = []

        class Listener(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                heard.append(self.headers["Authorization"])
                self.send_response(status)
                for name, text in {**headers, "Content-Length": "0"}.items():
                    self.send_header(name, text)
                self.end_headers()

            def log_message(self, *_):
                pass
        server = http.server.ThreadingHTTPServer(("0.0.0.0", 0), Listener)
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        return server.server_port, heard

    def test_no_token_goes_unencrypted_to_another_machine(self):
        own = own_address()
        if own is None:
            self.skipTest("this machine has no network")
        file = self.token("one")
        port, heard = self.other_server(301, Location="https://elsewhere.invalid/")
        for host in (own, f"[::ffff:{own}]"):
            url = f"http://{host}:{port}"
            self.refused(run("keys", "--url", url, "--token-file", file), DATA, "unencrypted", f"https://{host}:{port}")
            self.refused(run("watch", "--url", url, "--token-file", file), DATA, "unencrypted")
        self.assertEqual(heard, [])
        here, there = f"http://localhost:{port}", f"http://{own}:{port}"
        on_purpose = clean_environment(WEFT_INSECURE_HTTP="1", WEFT_TOKEN_FILE=str(file))
        for outcome in (run("keys", "--url", here, "--token-file", file),
                        run("keys", "--url", there, "--token-file", file, "--insecure-http"),
                        run("--url", there, "--insecure-http", "--token-file", file, "keys"),
                        run("keys", "--url", there, environment=on_purpose)):
            self.refused(outcome, DATA, "301", "https://elsewhere.invalid/")
        self.assertEqual(set(heard), {f"Bearer {file.read_text().strip()}"})

    def test_a_secret_that_others_can_read_is_told(self):
        file = self.token("one")
        self.assertNotIn("secret.exposed", self.a.events())
        self.assertEqual(self.far("keys", token=file).err, "")
        for one in (file, self.secret):
            one.chmod(0o644)
        self.assertIn(f"chmod 600 {file}", self.far("keys", token=file).err)
        key = self.place / "archive.key"
        key.write_text("ab" * 32 + "\n")
        key.chmod(0o604)
        config = self.place / "weft.toml"
        config.write_text(f'secret = "{self.secret}"\n[archive]\nurl = "{self.place}/archive"\nkey_file = "{key}"\n')
        b = Node(self, "b", "--config", config)
        for one in (key, self.secret):
            eventually("it says how to end that", lambda: f"secret.exposed {one}" in b.events()
                       and f"chmod 600 {one}\n" in b.events())
        self.assertIn("warning secret.exposed", b.events())
        self.assertIn("chmod 600", run("backups", "list", self.place / "archive", "--key-file", key).err)

    def test_a_node_that_speaks_http_on_purpose_gets_its_token(self):
        own = own_address()
        if own is None:
            self.skipTest("this machine has no network")
        plain = Node(self, "plain", "--http", "0.0.0.0:0", "--insecure-listen")
        port = re.search(r"http://\S+:(\d+)", plain.ready).group(1)
        file = self.place / "plain.token"
        plain.do("token create", "one", "--role", "operate", "--file", file)
        plain.do("set", "x", "5")
        outcome = run("get", "x", "--url", f"http://{own}:{port}", "--token-file", file)
        self.assertEqual((outcome.returncode, outcome.out.strip()), (DONE, "5"), outcome.err)

        # One that is silent, or does not ask for a token, is shown none.
        port, heard = self.other_server(400)
        url = f"http://{own}:{port}"
        self.refused(run("get", "x", "--url", url, "--token-file", file), DATA, "unencrypted")
        self.assertEqual(heard, [None])

    def test_who_may_read_does_not_see_the_tokens(self):
        tokens = "%00weft-access"
        self.token("payments", "--role", "operate")

        def ask(file, target):
            return self.ask(target, Authorization=f"Bearer {file.read_text().strip()}")
        limited = [self.token("reads"), self.token("writes", "--role", "write"),
                   self.token("some", "--role", "operate", "--prefix", "user:")]
        made = self.a.http("POST", "/v1/tokens", json.dumps({"name": "odd", "role": "operate", "prefix": "\0"}))[1]
        limited.append(self.place / "odd")
        limited[-1].write_text(made["token"])
        for file in limited:
            for target in (f"objects/{tokens}", f"objects/{tokens}?field=tokens", f"conflicts/{tokens}",
                           f"audit?key={tokens}", f"objects?prefix={tokens}", f"keys?prefix={tokens}",
                           f"watch?prefix={tokens}",
                           "objects/%00weft-nothing", "objects/%00weft"):
                with self.subTest(token=file.name, target=target):
                    status, answer = ask(file, f"/v1/{target}")
                    self.assertEqual((status, "payments" in answer), (403, False), answer)
        for listed in ("keys", "objects", "keys?prefix=%00", "objects?prefix=%00&as=exported", "conflicts?all=true"):
            self.assertNotIn("weft-access", ask(limited[0], f"/v1/{listed}")[1])
        # Whoever may do everything may look at it, too.
        self.assertIn("payments", ask(self.token("boss", "--role", "operate"), f"/v1/objects/{tokens}")[1])
        self.assertEqual(self.a.http("GET", f"/v1/objects/{tokens}")[0], 200)

    def test_nobody_writes_where_the_tokens_are(self):
        writes = self.token("writes", "--role", "write")
        for key in ("\0weft-access", "\0weft"):
            record = json.dumps({"id": key, "tokens": {"x": 1}}).encode()
            outcome = run("import", "-", "--url", self.url, "--token-file", writes, stdin=record)
            self.assertIn("weft's own", outcome.err)
            self.assertEqual(self.a.ops({"op": "put", "key": key, "field": "tokens", "value": 1})[0], 400)

    def test_who_asks_for_http_is_told_that_it_is_https(self):
        outcome = run("status", "--url", self.url.replace("https:", "http:"))
        self.assertIn("this port speaks HTTPS: begin the URL with https://", outcome.err)

    def test_curl_knows_the_node_by_the_pin(self):
        outcome = self.a.weft("token create", "one")
        self.assertRegex(outcome.out, r"^weft_\w+\n$")  # scripts take it from there
        pin = re.search(r"sha256//\S+", outcome.err).group(0)
        self.assertIn(pin, self.a.do("token create", "two", "--file", self.place / "two"))

        def curl(pin):
            return subprocess.run(["curl", "-sk", "--pinnedpubkey", pin, f"{self.url}/"], capture_output=True)
        self.assertIn(b"<html", curl(pin).stdout)
        self.assertEqual(curl("sha256//" + "A" * 43 + "=").returncode, 90)  # CURLE_SSL_PINNEDPUBKEYNOTMATCH

    def test_a_pin_is_that_of_the_changed_secret(self):
        run("secret", "new", self.place / "fresh")
        before = self.a.weft("token create", "before").err
        os.replace(self.place / "fresh", self.secret)
        names = iter(range(1000))
        eventually("it has another pin", lambda: self.a.weft("token create", next(names)).err != before)

    def test_only_hashes_are_kept_and_a_revocation_ends_a_watch(self):
        file = self.token("watcher")
        secret = re.match(r"weft_([0-9a-f]{64})_[0-9a-f]{32}\n", file.read_text()).group(1)
        self.a.do("snapshot")
        for kept in self.a.dir.iterdir():
            if kept.is_file():
                self.assertNotIn(secret.encode(), kept.read_bytes())
        self.assertIn("watcher  read", self.a.do("token list"))
        words = ["watch", "--url", self.url, "--token-file", str(file)]
        watch = subprocess.Popen([run.__globals__["WEFT"], *words], stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                                 text=True, env=clean_environment())
        self.addCleanup(watch.kill)
        eventually("it watches", lambda: self.a.do("set", "x", str(time.time())) == ""
                   and select.select([watch.stdout], [], [], 0.1)[0])
        self.a.do("token revoke", "watcher")
        out, err = watch.communicate(timeout=60)
        self.assertIn("unauthenticated", err + out)
        self.refused(self.far("get", "x", token=file), DATA, "unauthenticated", "revoked")
        self.refused(self.a.weft("token revoke", "watcher"), DATA, "there are none")

    def test_a_token_holds_at_every_member(self):
        b = self.node("b", "--http", "0.0.0.0:0", listen="tls://127.0.0.1:0")
        c = self.node("c", "--peer", b.url)
        file = self.place / "one"
        c.do("token create", "one", "--file", file)
        url = re.sub(r"//[^:]+", "//127.0.0.1", re.search(r"https://\S+", b.ready).group(0))
        eventually("b knows it", lambda: run("keys", "--url", url, "--token-file", file).returncode == DONE)

    def test_without_a_token_there_is_only_the_page(self):
        outcome = run("keys", "--url", self.url, "--token-file", self.token("one"))
        self.assertEqual(outcome.returncode, DONE)
        status, page = self.ask("/")
        self.assertEqual((status, "<html" in page), (200, True))
        for target in ("/v1/keys", "/metrics", "/v1/watch"):
            self.assertEqual(self.ask(target)[0], 401, target)
        self.assertEqual(self.ask("/v1/keys", Authorization="Bearer weft_" + "0" * 64)[0], 401)
        self.assertEqual(self.ask("/v1/keys", Authorization="Basic eDp5")[0], 401)
        stranger = self.connection()
        stranger.putrequest("POST", "/v1/import")
        stranger.putheader("Content-Length", str(7 << 20))
        stranger.endheaders()  # and nothing of the body
        self.assertEqual(stranger.getresponse().status, 401)
        plain = http.client.HTTPConnection(*self.url.removeprefix("https://").split(":"), timeout=60)
        plain.request("GET", "/")
        self.assertIn("https://", plain.getresponse().read().decode())

    def test_a_node_that_is_not_the_one_of_the_token_gets_nothing(self):
        file = self.token("one")
        other = self.place / "other"
        run("secret", "new", other)
        b = Node(self, "b", "--secret", other, "--http", "0.0.0.0:0")
        url = re.sub(r"//[^:]+", "//127.0.0.1", re.search(r"https://\S+", b.ready).group(0))
        self.refused(run("keys", "--url", url, "--token-file", file), NO_NODE, "another key")
        self.refused(run("keys", "--url", "https://127.0.0.1:1", "--token-file", file), NO_NODE, "--http")
        self.refused(run("keys", "--url", url, "--token-file", os.devnull), DATA, "no access token in it")


if __name__ == "__main__":
    main()
