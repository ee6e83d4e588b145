#!/usr/bin/env python3
"""The Redis server of real nodes: what it shares with the other doors, how it merges, whom it lets in, and the import.

usage: tests/node/redis_test.py PATH_TO_WEFT [unittest arguments]"""
import json
import socket
import ssl
import subprocess
import threading
import time

from program import DATA, DONE, NO_NODE, Case, Node, clean_environment, eventually, main, reserve_port, run
from redis_wire import Door, RealRedis, request

AREA = ("--area", "redis:0")
SPRING = b"\xac\xed\x00\x05t\x00\x03key"


def scanned(client, *words, options=(), between=lambda: None):
    cursor, found = 0, []
    while cursor != b"0":
        cursor, some = client(*words, cursor, *options)
        found += some
        between()
    return found


class OneMember(Case):
    def setUp(self):
        super().setUp()
        self.a = Door(self, "a")

    def test_what_newer_libraries_send_at_their_start(self):
        hello, *others = self.a.client().all([
            ["HELLO", 3, "SETNAME", "shop"], ["CLIENT", "SETINFO", "LIB-NAME", "redis-py(django_v5)"],
            ["CLIENT", "SETINFO", "LIB-VER", "6.4.0"], ["CLIENT", "MAINT_NOTIFICATIONS", "ON"], ["COMMAND", "DOCS"],
            ["CONFIG", "GET", "databases"], ["CLUSTER", "SLOTS"], ["CLIENT", "GETNAME"], ["GET", "x"], ["RESET"],
            ["GET", "x"]])
        self.assertEqual(dict(hello[1])[b"proto"], 3)
        self.assertEqual(others,
                         ["OK", "OK", "ERR unknown subcommand 'MAINT_NOTIFICATIONS'. Try CLIENT HELP.", ("%", []),
                                  ("%", [[b"databases", b"16"]]),
                                  "ERR unknown command 'CLUSTER', with args beginning with: 'SLOTS' ", b"shop",
                                  ("_", ""), "RESET", None])
        self.a("set", "x", 1, "ex", 1000)
        for line in (b"redis_version:7.0.15", b"loading:0", b"db0:keys=1,expires=1"):
            self.assertIn(line, self.a("info"))
        self.assertEqual(len(self.a("time")), 2)
        self.assertEqual(self.a("quit"), "OK")
        self.assertTrue(self.a.own.has_ended())

    def test_all_doors_show_one_object(self):
        self.a.client().all([["set", "name", "Łódź"], ["incrby", "n", 5], ["hset", "h", "f", 1, "g", "x"],
                             ["sadd", "tags", "b", "a"], ["zadd", "best", 2, "ann", 1.5, "bob"],
                             ["set", SPRING, SPRING]])
        self.assertEqual([self.a.value(key, *AREA) for key in ("name", "n", "h", "tags", "best")],
                         ["Łódź", 5, {"f": 1, "g": "x"}, ["a", "b"], {"bob": 1.5, "ann": 2}])
        self.assertEqual(self.a("keys", b"\xac\xed*"), [SPRING])
        self.a.do("incr", "n", *AREA)
        self.a.do("incr", "new", *AREA)
        self.a.do("put", "best", "cy", 9, "--type", "sorted_set", *AREA)
        self.a.do("expire", "name", "1h", *AREA)
        self.assertEqual([self.a("get", "n"), self.a("incr", "new"), self.a("zrange", "best", -1, -1)],
                         [b"6", 2, [b"cy"]])
        self.assertEqual(self.a.type("new", *AREA), self.a.type("n", *AREA))
        self.assertAlmostEqual(self.a("ttl", "name"), 3600, delta=120)

    def test_objects_of_weft_read_as_the_nearest_type(self):
        self.a.do("set", "words", "hello", "--type", "text", *AREA)
        self.a.do("incr", "count", 4, "--type", "counter", *AREA)
        self.a.do("insert", "row", "x", *AREA)
        self.assertEqual([self.a("get", "words"), self.a("incr", "count"), self.a("type", "row")],
                         [b"hello", 5, "list"])
        self.assertRegex(self.a("get", "row"), "^WRONGTYPE")
        self.assertEqual(self.a("del", "words", "count", "row"), 3)

    def test_flushing_clears_one_database_and_nothing_else(self):
        self.a.do("set", "precious", 1)
        self.a.client().all([["set", f"k{n}", n] for n in range(700)] + [["select", 3], ["set", "other", 1]])
        self.assertEqual([self.a("flushdb"), self.a("dbsize"), self.a("randomkey")], ["OK", 0, None])
        self.assertEqual([self.a.value("other", "--area", "redis:3"), self.a("flushall"), self.a.value("precious")],
                         [1, "OK", 1])
        self.assertEqual(self.a.weft("get", "other", "--area", "redis:3").returncode, DATA)

    def test_ok_means_that_the_write_is_on_the_disk(self):
        self.assertEqual(set(self.a.client().all([["set", f"k{n}", n] for n in range(1000)])), {"OK"})
        status = json.loads(self.a.do("status", "--json", *AREA))
        self.assertEqual(status["durable_vector"], status["version_vector"])
        self.assertLess(status["log_runs"], 50, "a pipeline shares its syncs")
        client = self.a.client()
        for _ in range(20):
            client("incr", "n")
        self.a.kill()
        self.assertEqual(self.a.start().value("n", *AREA), 20)

    def test_another_area_and_another_acknowledgement(self):
        b = Door(self, "b", "--redis-area", "shop", "--redis-ack", "disk")
        self.assertEqual(b.client().all([["incr", "n"], ["get", "n"], ["incr", "n"]]), [1, b"1", 2])
        b.kill()
        self.assertEqual(b.start().value("n", "--area", "shop"), 2)
        for options, why in ((["--redis-ack", "soon"], "--redis-ack must be"),
                             (["--redis-area", "redis:2"], "database 2")):
            self.assertIn(why, run("serve", "--dir", self.place / "c", "--redis", "127.0.0.1:0", *options).err)

    def test_a_site_whose_area_has_not_come(self):
        site = Door(self, "site", "--join", f"unix:{self.place}/away", "--hold", "shop", "--redis-area", "shop")
        self.assertIn(b"loading:1", site("info", "persistence"))
        outcome = site.weft("put", "ticket", "hours", 4, "--document", "--area", "shop")
        self.refused(outcome, DATA, "not_here_yet")
        site.do("incr", "sold", "--area", "shop")
        office = Node(self, "office", listen=f"unix:{self.place}/away")
        eventually("the area is here", lambda: b"loading:0" in site("info", "persistence"))
        self.assertEqual(site("incr", "sold"), 2)
        eventually("one number", lambda: office.weft("get", "sold", "--area", "shop").out == "2\n")
        self.assertEqual(office.type("sold", "--area", "shop"), "register")

    def test_a_site_is_told_that_it_lacks_the_area_of_its_door(self):
        site = Door(self, "site", "--join", self.a.url, "--hold", "shop")
        eventually("a warning", lambda: "Give --redis-area one of the areas of --hold" in site.events())

    def test_a_key_expires(self):
        self.a.client().all([["set", "brief", 1, "px", 1], ["hset", "h", "f", 1], ["pexpire", "h", 1],
                             ["setex", "long", 900, 1]])
        eventually("both are gone", lambda: self.a("keys", "*") == [b"long"])
        self.assertEqual([self.a("pttl", "brief"), self.a("incr", "brief"), self.a("ttl", "brief")], [-2, 1, -1])

    def test_a_full_door_takes_writes_again_when_its_keys_expire_or_are_deleted(self):
        b = Door(self, "b", "--state-bytes-max", "2MB")
        for commands in ([["flushdb"]], [["del", *range(40)]], [["pexpire", n, 1] for n in range(40)]):
            answers = [b("set", n, "v" * 100_000, "ex", 900) for n in range(40)]
            self.assertRegex(answers[-1], "^OOM")
            b.client().all(commands)
            eventually("there is room", lambda: b("set", "x", "v" * 900_000) == "OK")
            self.assertEqual([b("dbsize"), b("del", "x")], [1, 1])

    def test_small_collections_and_answers_about_commands_are_as_redis_has_them(self):
        commands = [line.split() for line in (
            "hset h z 1 a 2 m 3", "hset h b 4", "hgetall h", "hkeys h", "hscan h 0", "sadd s 10 9 -2", "smembers s",
            "sscan s 0", "zadd z 1 one 2 two 3 three", "zscan z 0", "command getkeys zunionstore d 2 a b weights 1 2",
            "command getkeys zmpop 1 a min", "command getkeys mset a 1 b 2", "config get DATABASE*", "auth default x",
            "client list type pubsub")]
        self.assertEqual(self.a.client().all(commands), RealRedis(self).client().all(commands))

    def test_a_scan_gives_all_that_stays_while_others_change(self):
        names = {b"k%d" % n for n in range(300)}
        self.a.client().all([command for name in names for command in (
            ["set", name, 1], ["hset", "h", name, 1], ["sadd", "s", name], ["zadd", "z", 1, name])])
        churn = iter(range(10 ** 6))
        self.assertEqual(sorted(scanned(self.a, "scan", options=("match", "k*", "count", 7),
                                        between=lambda: self.a("set", f"a{next(churn)}", 1))), sorted(names))
        self.assertEqual(scanned(self.a, "scan", options=("type", "zset")), [b"z"])
        self.assertEqual(set(scanned(self.a, "sscan", "s")), names)
        for command in ("hscan", "zscan"):
            self.assertEqual(set(scanned(self.a, command, command[0])[::2]), names)

    def test_watch_compares_what_was_read(self):
        other = self.a.client()
        for change, wanted in ((["set", "x", 2], ("*", None)), (["set", "y", 2], [3]), (["del", "x"], ("*", None))):
            self.a("watch", "x")
            other(*change)
            self.assertEqual(self.a.own.all([["multi"], ["incr", "x"], ["exec"]])[2], wanted)
        self.assertEqual(self.a.own.all([["multi"], ["incr", "x"], ["discard"], ["get", "x"]]),
                         ["OK", "QUEUED", "OK", None])

    def test_limits_are_named_and_spoil_no_neighbour_in_a_pipeline(self):
        before, key, value, after = self.a.client().all(
            [["incr", "n"], ["set", "k" * 1025, 1], ["set", "v", "v" * (2 ** 20 + 1)], ["incr", "n"]])
        self.assertEqual((before, key, after), (1, "ERR the key has 1025 bytes; weft takes up to 1024", 2))
        self.assertIn("1048576 bytes", value)

    def test_a_client_that_reads_nothing_and_a_large_read_hold_up_nobody(self):
        self.a("sadd", "s", *range(3000))
        self.a("set", "large", "v" * 100_000)
        deaf, half = self.a.client(), self.a.client()
        deaf.socket.sendall(request("get", "large") * 300 + request("smembers", "s") + request("echo", "last"))
        half.socket.sendall(b"*2\r\n$3\r\nget\r\n$1")
        self.assertEqual(self.a("ping"), "PONG")
        *_, members, last = [deaf.answer() for _ in range(302)]
        self.assertEqual((len(members), last), (3000, b"last"))

    def test_a_web_page_cannot_make_a_browser_write(self):
        browser = self.a.client()
        browser.socket.sendall(b"POST / HTTP/1.1\r\nHost: localhost\r\n\r\nset x 1\r\n")
        self.assertTrue(browser.has_ended())
        self.assertIsNone(self.a("get", "x"))


class Members(Case):
    def setUp(self):
        super().setUp()
        self.a = Door(self, "a")
        self.b = Door(self, "b", "--join", self.a.url)
        self.settle()

    def settle(self, *nodes):
        """Until each has what the others have written so far."""
        nodes = nodes or (self.a, self.b)
        self.marks = getattr(self, "marks", 0) + 1
        for number, node in enumerate(nodes):
            self.assertEqual(node("set", f"mark{number}", self.marks), "OK")
        for node in nodes:
            eventually("all marks came", lambda: node("mget", *(f"mark{n}" for n in range(len(nodes))))
                       == [b"%d" % self.marks] * len(nodes))

    def apart(self, at_a, at_b):
        """Both members write while their link is paused. The writes of b have the later stamps."""
        self.settle()
        self.b.do("link pause", "a")
        self.a.client().all([line.split() for line in at_a.split(";")])
        written_ms = time.time_ns() // 10**6
        eventually("the next millisecond", lambda: time.time_ns() // 10**6 > written_ms)
        self.b.client().all([line.split() for line in at_b.split(";")])
        self.b.do("link resume", "a")
        self.settle()

    def everywhere(self, command, wanted):
        for node in (self.a, self.b):
            self.assertEqual(node(*command.split()), wanted, command)

    def test_the_table_of_what_merging_means(self):
        self.a.client().all([line.split() for line in (
            "set n 10", "set reset 10", "sadd s kept gone", "hset h old 1", "zadd z 1 m", "set t 1", "set gone 1",
            "set word a")])
        self.apart("incr n; set reset 0; srem s kept gone; del h; zincrby z 2 m; expire t 500; del gone; setnx lock a;"
                   "hincrby g f 2; append word b; set clash 1",
                   "incrby n 5; incr reset; sadd s kept; hset h new 2; zincrby z 4 m; expire t 9000; setnx lock b;"
                   "hincrby g f 3; append word c; sadd clash x")
        for command, wanted in (("get n", b"16"), ("get reset", b"1"), ("smembers s", [b"kept"]),
                                ("hgetall h", [b"new", b"2"]),
                                ("zscore z m", b"7"), ("get gone", None), ("get lock", b"b"), ("hget g f", b"5"),
                                ("get word", b"ac"), ("type clash", self.a("type", "clash"))):
            self.everywhere(command, wanted)
        self.assertGreater(self.a("ttl", "t"), 8000)
        self.assertEqual(self.a("del", "clash"), 1)
        self.settle()
        self.everywhere("exists clash", 0)

    def test_fractions_add_up_also_where_their_sum_is_whole(self):
        self.a("set", "sum", 0)
        self.apart(*["incrbyfloat sum 100.5; incrbyfloat sum 0.5; incrbyfloat sum 1; incr sum"] * 2)
        self.everywhere("get sum", b"206")

    def test_a_burst_of_messages_waits_for_the_link(self):
        self.assertEqual(set(self.a.client().all([["publish", "news", "m" * 60_000]] * 300)), {0})

    def test_what_was_deleted_stays_deleted(self):
        keys = "k h s z"
        self.a.client().all([line.split() for line in ("incr k", "hset h f 1", "sadd s m", "zincrby z 1 m")])
        self.settle()
        self.b.stop()
        self.a("del", *keys.split())
        self.b.start()
        self.settle()
        self.everywhere(f"exists {keys}", 0)

    def test_three_members_count_while_one_restarts_and_one_is_cut_off(self):
        c = Door(self, "c", "--join", self.a.url)
        self.settle(self.a, self.b, c)

        def count(node, times):
            answers = node.client().all([["incr", "visits"]] * times)
            self.assertTrue(all(isinstance(one, int) for one in answers))
        for step in range(10):
            if step == 2:
                for other in "ab":
                    c.do("link pause", other)
            if step == 5:
                self.b.stop()
                self.b.start()
            if step == 8:
                for other in "ab":
                    c.do("link resume", other)
            all_at_once = [threading.Thread(target=count, args=(node, 1000)) for node in (self.a, self.b, c)]
            for step_of in (threading.Thread.start, threading.Thread.join):
                for one in all_at_once:
                    step_of(one)
        self.settle(self.a, self.b, c)
        self.assertEqual([node("get", "visits") for node in (self.a, self.b, c)], [b"30000"] * 3)

    def test_wait_counts_the_others(self):
        self.assertEqual(Door(self, "alone")("wait", 1, 50), 0)
        self.a("set", "x", 1)
        self.assertEqual([self.a("wait", 1, 0), self.b("get", "x")], [1, b"1"])
        self.assertEqual(self.a("wait", 5, 50), 1)
        self.b.do("link pause", "a")
        self.a("set", "x", 2)
        self.assertEqual(self.a("wait", 1, 50), 0)

    def test_messages_and_keyspace_events_reach_the_other_member(self):
        ear = self.b.client()
        self.assertEqual(ear("subscribe", "news"), [b"subscribe", b"news", 1])
        self.assertEqual(self.b("pubsub", "numsub", "news"), [b"news", 1])
        self.assertRegex(ear("get", "x"), "^ERR Can't execute 'get'")
        self.a("publish", "news", SPRING)
        self.assertEqual(ear.answer(), [b"message", b"news", SPRING])
        self.a.do("publish", "news", "from weft")
        self.assertEqual(ear.answer(), [b"message", b"news", b"from weft"])
        self.assertEqual(self.b("config", "set", "notify-keyspace-events", "EA"), "OK")
        ear("psubscribe", "__keyevent@0__:*")
        for command, event in (("set k 1", "set"), ("incr k", "incrby"), ("del k", "del"), ("hset k f 1", "hset"),
                               ("pexpire k 1500", "expire"), ("ping", "expired")):
            self.a(*command.split())
            self.assertEqual(ear.answer()[2:], [f"__keyevent@0__:{event}".encode(), b"k"])
        self.assertEqual(ear("unsubscribe"), [b"unsubscribe", b"news", 1])
        self.assertEqual([ear("punsubscribe")[2], ear("exists", "k")], [0, 0])


def certificate(place):
    subprocess.run("openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=a "
                   "-addext subjectAltName=DNS:a,DNS:localhost -keyout a.key -out a.pem".split(),
                   cwd=place, check=True, capture_output=True)
    return place / "a.pem", place / "a.key"


class FromOutside(Case):
    def setUp(self):
        super().setUp()
        pem, key = certificate(self.place)
        self.a = Door(self, "a", "--tls-cert", pem, "--tls-key", key, "--tls-ca", pem, host="0.0.0.0")
        self.trust = ssl.create_default_context(cafile=pem)

    def client(self):
        return self.a.client(lambda plain: self.trust.wrap_socket(plain, server_hostname="a"))

    def token(self, name, *options):
        self.a.do("token create", name, "--file", self.place / name, *options)
        return (self.place / name).read_text().strip()

    def test_nothing_without_tls_and_nothing_before_auth(self):
        self.assertIn("speaks TLS", self.a("ping"))
        self.assertIn("--insecure-listen", run("serve", "--dir", self.place / "b", "--redis", "0.0.0.0:0").err)
        stranger = self.client()
        for command in (["get", "x"], ["ping"], ["info"], ["subscribe", "x"], ["multi"], ["hello", 3]):
            self.assertRegex(stranger(*command), "^NOAUTH")
        self.assertRegex(stranger("auth", "guess"), "^WRONGPASS")
        stranger.socket.sendall(b"*2\r\n$4\r\nauth\r\n$100000\r\n")
        self.assertIn("unauthenticated bulk length", stranger.answer())
        self.assertTrue(stranger.has_ended())

    def test_a_token_has_its_role_and_its_prefix_and_ends(self):
        writer, reader = self.client(), self.client()
        self.assertEqual(writer.all([["auth", self.token("w", "--role", "write")],
                                     ["mset", "a:1", "v" * 90_000, "b:1", 2]]),
                         ["OK", "OK"])
        reader("hello", 2, "auth", "default", self.token("r", "--role", "read", "--prefix", "a:"))
        self.assertEqual([reader("keys", "*"), len(reader("get", "a:1")), reader("randomkey")],
                         [[b"a:1"], 90_000, b"a:1"])
        for command in (["get", "b:1"], ["set", "a:1", 1], ["flushdb"], ["psubscribe", "*"], ["sunion", "a:2", "b:2"]):
            self.assertRegex(reader(*command), "^NOPERM")
        self.a.do("token revoke", "r")
        self.assertTrue(reader.has_ended())
        self.assertEqual(writer("reset"), "RESET")
        self.assertRegex(writer("get", "a:1"), r"^NOAUTH Authentication required\. .*weft token create")


class Importing(Case):
    def test_a_database_comes_over_and_says_what_stays_behind(self):
        real, a = RealRedis(self, "--requirepass", "se@cret", "--databases", 20), Door(self, "a")
        old = real.client()
        old.all([["auth", "se@cret"], ["set", SPRING, SPRING], ["set", "", ""], ["set", "n", 5, "ex", 5000],
                 ["set", "zip", "007"],
                 ["set", "json", '{"$bytes":"AA=="}'], ["hset", "h", "", "x", b"\xff", b"\x00\xfe", "n", 3, "\0", "{}"],
                 ["sadd", "s", b"\xff", "", *range(900)], ["zadd", "z", "-inf", "a", 0.1, b"\xfe", 3, ""],
                 ["expire", "s", 7000],
                 ["rpush", "queue", 1], ["zadd", "long", 1, "m" * 1500, 2, "fits"],
                 *(["hset", "wide", n, "v" * 100_000] for n in range(90)),
                 ["set", "k" * 2000, 1], ["set", "huge", "v" * (2 ** 20 + 1)],
                 *(["set", f"key:{n}", n] for n in range(450)), ["select", 2], ["set", "two", 2], ["select", 19],
                 ["set", "far", 1], ["select", 0]])
        url = f"redis://:se%40cret@127.0.0.1:{real.port}"
        outcome = a.weft("import", url, "--progress")
        self.assertEqual((outcome.returncode, outcome.out), (DATA, "460 keys imported, 5 left out\n"), outcome.err)
        for words in ("'queue' did not come over: it is a list", "'huge' did not come over: it has 1048577 bytes",
                      "One has 1500 bytes", "1024",
                      "database 19"):
            self.assertIn(words, outcome.err)
        for command in (["mget", SPRING, "", "n", "zip", "json", "key:449"], ["zrange", "z", 0, -1, "withscores"],
                        ["ttl", "h"], ["hlen", "wide"], ["zscore", "long", "fits"]):
            self.assertEqual(a(*command), old(*command))
        for command in (["hgetall", "h"], ["smembers", "s"]):
            self.assertEqual(sorted(a(*command)), sorted(old(*command)))
        self.assertAlmostEqual(a("ttl", "s"), 7000, delta=120)
        self.assertEqual([a("incr", "n"), a.value("two", "--area", "redis:2")], [6, 2])
        self.assertEqual(json.loads(a.do("import", f"{url}/19", "--area", "far", "--json"))["imported"], 1)
        self.refused(a.weft("import", f"redis://127.0.0.1:{real.port}"), DATA, "NOAUTH", "REDISCLI_AUTH")
        self.assertNotIn("wrong",
                         a.weft("import", f"redis://:wrong@127.0.0.1:{real.port}").err.replace("WRONGPASS", ""))

    def test_over_tls_and_from_what_is_no_redis(self):
        pem, key = certificate(self.place)
        port, a = reserve_port(), Node(self, "a")
        real = RealRedis(self, "--tls-port", port, "--tls-cert-file", pem, "--tls-key-file", key,
                         "--tls-auth-clients", "no")
        real.client()("set", "x", 1)
        self.refused(a.weft("import", f"rediss://localhost:{port}"), NO_NODE, "certificate")
        trusting = clean_environment(SSL_CERT_FILE=str(pem))
        self.assertEqual(run("import", "--dir", a.dir, f"rediss://localhost:{port}", environment=trusting).returncode,
                         DONE)
        self.assertEqual(a.value("x", *AREA), 1)
        self.refused(a.weft("import", f"redis://127.0.0.1:{reserve_port()}"), NO_NODE, "refused")
        with socket.create_server(("127.0.0.1", 0)) as other:
            def greet():
                with other.accept()[0] as link:
                    link.recv(100)
                    link.sendall(b"HTTP/1.1 400 Bad Request\r\n\r\n")
            threading.Thread(target=greet).start()
            self.assertIn("does not answer as Redis",
                          a.weft("import", f"redis://127.0.0.1:{other.getsockname()[1]}").err)


if __name__ == "__main__":
    main()
