#!/usr/bin/env python3
"""An answer is right, or says why not: bounds of requests, words as typed, imports, and what ends.

usage: tests/node/answers_test.py PATH_TO_WEFT [unittest arguments]"""
import json
import random
import select
import socket
import struct
import subprocess
import time
import urllib.parse

from program import DATA, DONE, PATIENCE_S, WEFT, Case, Node, eventually, main, reserve_port, run
from redis_wire import Door, RealRedis, request


class RedisBounds(Case):
    def setUp(self):
        super().setUp()
        self.a = Door(self, "a")

    def test_no_command_copies_without_bound(self):
        self.a("sadd", "s", *[b"%d" % i + b"x" * 100_000 for i in range(10)])
        self.assertEqual(len(self.a("sunion", *["s"] * 1500)), 10)
        self.assertIn("MiB", self.a("srandmember", "s", -100_000))
        self.a("zadd", "z", *[word for i in range(5000) for word in (i, i)])
        self.assertIn("name fewer keys", self.a("zunionstore", "d", 500, *["z"] * 500))

    def test_a_long_string_takes_only_what_is_appended(self):
        parts = [random.Random(i).randbytes(50).hex().encode() for i in range(400)]
        self.a("set", "log", "", "ex", 1000)
        before = self.a.status()["log_bytes"]
        self.assertEqual([self.a("append", "log", one) for one in parts][-1], 40_000)
        self.assertEqual(self.a("get", "log"), b"".join(parts))
        self.assertLess(self.a.status()["log_bytes"] - before, 1_000_000)
        self.assertLess(sum(one.stat().st_size for one in self.a.dir.glob("areas-*")), 4_000_000)
        self.assertEqual([self.a("setrange", "log", 1, "ab"), self.a("getrange", "log", 1, 2)], [40_000, b"ab"])
        self.assertGreater(self.a("ttl", "log"), 0)
        for piece in (b"x", b"\xc3", b"\xa9"):  # a letter in two pieces
            self.a("append", "log", piece)
        self.assertTrue(self.a("get", "log").endswith("xé".encode()))

    def test_a_scan_passes_expired_keys_in_steps(self):
        self.a.client().all([["set", f"gone{i}", 1, "px", 50] for i in range(2500)] + [["set", "here", 1]])
        eventually("expired", lambda: self.a("dbsize") == 1)
        cursor, found = b"0", []
        while not found or cursor != b"0":
            cursor, some = self.a("scan", cursor)
            found += some
        self.assertEqual(found, [b"here"])
        self.assertIn("invalid cursor", self.a("scan", 12345))

    def test_used_cursors_do_not_push_out_a_live_one(self):
        self.a("mset", "a", 1, "b", 2)
        self.a("sadd", "s", *range(2000))
        live, _ = self.a("scan", 0, "count", 1)
        cursors = [0] * 500
        for _ in range(45):
            cursors = [one[0] for one in self.a.client().all([["sscan", "s", at, "count", 1] for at in cursors])]
        self.assertEqual([self.a("scan", live) for _ in range(2)], [[b"0", [b"b", b"s"]]] * 2)

    def test_new_and_missed_keys_are_events(self):
        b = Door(self, "b", "--join", self.a.url)
        ears = [one.client() for one in (self.a, b)]
        for ear in ears:
            eventually("the area is here", lambda ear=ear: ear("dbsize") == 0)
            ear("config", "set", "notify-keyspace-events", "Enm")
            ear("psubscribe", "__keyevent@0__:*")
        for command in ("set a 1", "set a 2", "incr b", "incr b", "hset c f 1 g 2", "hset c h 1", "set c 1", "del a",
                        "sadd a 1 2", "zadd d 1 m", "set e 1"):
            self.a(*command.split())
        # A key that has expired on its way is never new at b.
        eventually("b has e", lambda: b("dbsize") == 5)
        self.a("pexpire", "e", 1)
        eventually("e has expired", lambda: self.a("dbsize") == 4 and b("dbsize") == 4)
        self.a("set", "e", 2)
        for ear in ears:
            self.assertEqual([ear.answer()[2:] for _ in range(7)],
                             [[b"__keyevent@0__:new", key.encode()] for key in "abcadee"])
        self.a("mget", "b", "none")
        self.assertEqual(ears[0].answer()[2:], [b"__keyevent@0__:keymiss", b"none"])

    def test_watch_aborts_only_for_a_change(self):
        other = self.a.client()
        other.all([["sadd", "s", "a"], ["zadd", "z", 1, "a"], ["hset", "h", "f", 1]])
        for words, runs in ((["sadd", "s", "a"], True), (["zadd", "z", 1, "a"], True), (["zadd", "z", 2, "a"], False),
                            (["sadd", "s", "b"], False), (["hset", "h", "f", 2], False), (["expire", "s", 99], False)):
            self.a("watch", "s", "z", "h")
            other(*words)
            self.assertEqual(self.a.own.all([["multi"], ["ping"], ["exec"]])[2] == ["PONG"], runs, words)

    def test_a_key_that_is_taken_at_once_has_expired_first(self):
        listener = self.a.client()
        self.a("config", "set", "notify-keyspace-events", "K$x")
        listener("subscribe", "__keyspace@0__:lease")
        self.a("set", "lease", 1, "px", 20)
        while self.a("set", "lease", 2, "nx") is None:
            pass
        self.assertEqual([listener.answer()[2] for _ in range(3)], [b"set", b"expired", b"set"])

    def test_a_unix_socket(self):
        path = self.place / "redis.sock"
        node = Node(self, "b", "--redis", f"unix:{path}")
        node.kill()
        node.start()
        with socket.socket(socket.AF_UNIX) as client:
            client.connect(str(path))
            client.sendall(request("ping"))
            self.assertEqual(client.recv(100), b"+PONG\r\n")


class RedisMembers(Case):
    def test_subscribers_are_counted_and_get_a_megabyte(self):
        a = Door(self, "a")
        early = a.client()
        early("subscribe", "c")
        b = Door(self, "b", "--join", a.url)
        late = b.client()
        late("subscribe", "c")
        eventually("both count", lambda: a("pubsub", "numsub", "c") == b("pubsub", "numsub", "c") == [b"c", 2])
        pictures = [random.Random(i).randbytes(1 << 20) for i in range(3)]
        for one in pictures:
            a("publish", "c", one)
        self.assertTrue([late.answer()[2] for _ in pictures] == pictures)
        late.close()
        eventually("one is left", lambda: a("pubsub", "numsub", "c") == [b"c", 1])
        staying = b.client()
        staying("subscribe", "c")
        eventually("two again", lambda: a("pubsub", "numsub", "c") == [b"c", 2])
        b.stop()
        eventually("one again", lambda: a("pubsub", "numsub", "c") == [b"c", 1])

    def test_concurrent_appends_do_not_double_a_string(self):
        a = Door(self, "a")
        b = Door(self, "b", "--join", a.url)
        a("set", "k", "x" * 5000)
        eventually("at b", lambda: b("strlen", "k") == 5000)
        b.do("link pause", "a")
        for door in (a, b, a, b):
            door("append", "k", "y")
        b.do("link resume", "a")
        eventually("one string", lambda: len({one.type("k", "--area", "redis:0") for one in (a, b)}) == 1)
        self.assertEqual([a("strlen", "k"), a("append", "k", "y"), a("append", "k", "y")], [5002, 5003, 5004])
        self.assertEqual(a("strlen", "k"), 5004)

    def test_a_flush_that_waits_holds_no_reader(self):
        a = Door(self, "a", "--redis-ack", "majority")
        b = Node(self, "b", "--join", a.url)
        eventually("linked", lambda: (a.peer("b") or {}).get("state") == "active")
        a("sadd", "s", *range(2000))
        waiting = [a.client() for _ in range(3)]
        for one in waiting:
            one.all([["select", 1], ["set", "k", 1]])
        b.kill()
        for one in waiting:
            one.socket.sendall(request("flushdb"))
        self.assertEqual(len(a("smembers", "s")), 2000)

    def test_an_import_names_the_common_area_and_refuses_an_rdb_file(self):
        old = RealRedis(self)
        old.client()("set", "k", "v")
        new = Door(self, "new", "--redis-area", "")
        new.do("import", f"redis://127.0.0.1:{old.port}", "--area", "")
        self.assertEqual(new("get", "k"), b"v")
        self.assertIn("RDB file", new.weft("import", "-", stdin=b"REDIS0010\xfa\x09").err)

    def test_an_import_names_the_other_shards_of_a_cluster(self):
        buses = [reserve_port(), reserve_port()]
        shards = [RealRedis(self, "--cluster-enabled", "yes", "--cluster-port", bus, "--cluster-config-file", bus)
                  for bus in buses]
        first, second = (one.client() for one in shards)
        first("cluster", "addslotsrange", 0, 8191)
        second("cluster", "addslotsrange", 8192, 16383)
        first("cluster", "meet", "127.0.0.1", shards[1].port, buses[1])
        eventually("a cluster", lambda: b"cluster_state:ok" in first("cluster", "info"))
        first("set", "b", "here")
        new = Door(self, "new")
        done = new.weft("import", f"redis://127.0.0.1:{shards[0].port}")
        self.assertEqual((done.returncode, done.out), (DATA, "1 key imported, 0 left out; not read: 1 other server\n"))
        self.assertIn(f":{shards[1].port}", done.err)
        self.assertEqual(new("get", "b"), b"here")


class Backups(Case):
    def test_on_a_mount_without_hard_links(self):
        mount = """#include <errno.h>
            extern "C" int rename(const char*, const char*);
            extern "C" int link(const char*, const char*) { return errno = EPERM, -1; }
            extern "C" int renameat2(int, const char* a, int, const char* b, unsigned how) {
                return how == 0 ? rename(a, b) : (errno = EINVAL, -1); }"""
        library = self.place / "mount.so"
        subprocess.run(["c++", "-shared", "-fPIC", "-xc++", "-", "-o", library], input=mount.encode(), check=True)
        a = Node(self, "a", under=("env", f"LD_PRELOAD={library}", "ASAN_OPTIONS=verify_asan_link_order=0"))
        a.do("set", "k", "1")
        a.do("backup", self.place / "archive")
        self.assertEqual(run("restore", self.place / "archive", "--dir", self.place / "b").returncode, DONE)
        self.assertEqual(Node(self, "b").value("k"), a.value("k"))

    def test_one_that_only_the_node_sees_is_an_error(self):
        private = self.place / "private"
        private.mkdir()
        own_mount = ("unshare", "-rm", "sh", "-c", 'mount -t tmpfs tmpfs "$0" && exec "$@"', str(private))
        if subprocess.run([*own_mount, "true"], capture_output=True).returncode != 0:
            self.skipTest("no file system of its own can be mounted here")
        a = Node(self, "a", under=own_mount)
        a.do("set", "k", "1")
        self.refused(a.weft("backup", private / "archive"), DATA, "PrivateTmp")


class Words(Case):
    def setUp(self):
        super().setUp()
        self.a = Node(self, "a", "--log-bytes-max", "1.5 GiB", "--lag-warning", "1m 30s")

    def test_brackets_and_signs_stay(self):
        for word in ("[draft]", "[1,2]", "[]", "++"):
            self.assertEqual(json.loads(self.a.do("sql", "--json", "--string", "select ?", word))["rows"], [[word]])
            self.a.do("add", "words", "first", word, "--string")
        self.assertEqual(len(self.a.value("words")), 5)
        self.a.do("set", "--", "k", "--x=[a]")
        self.assertEqual(self.a.value("k"), "--x=[a]")

    def test_one_grammar_for_times(self):
        self.a.do("set", "k", "1", "--timeout", "1m 30s")
        self.assertNotIn("is not a valid time", self.a.weft("revert", "k", "--to", "1h 30m", "--dry-run").err)
        self.assertEqual(run("help", "area", "remove").out, run("area", "remove", "--help").out)

    def test_sizes_as_kubernetes_writes_them(self):
        node = Node(self, "sized", "--state-bytes-max", "100Ki", "--log-bytes-max", "2Gi",
                    "--buffer-bytes-max", "256mi", listen=None)
        node.do("set", "fits", "x" * 50_000)
        refusals = [node.weft("set", key, "x" * 60_000).err for key in "ab"]
        self.assertIn("102400", refusals[-1])

    def test_bytes_come_back(self):
        photo = b"\xff\xd8" + random.Random(1).randbytes(500)
        self.a.do("set", "photo", "--file", "-", stdin=photo)
        self.assertEqual(subprocess.run([WEFT, "get", "photo", "--dir", self.a.dir], capture_output=True).stdout, photo)

    def test_formulas_in_csv(self):
        query = "select '=1+1' a, -5 b, '-5' c, '-5-3' d"
        exact = self.a.weft("sql", "--csv", query)
        self.assertEqual(exact.out, "a,b,c,d\n=1+1,-5,-5,-5-3\n")
        self.assertIn("2 texts as", exact.err)
        self.assertEqual(self.a.do("sql", "--spreadsheet", query), "a,b,c,d\n'=1+1,-5,-5,'-5-3")

    def test_a_query_ends_with_its_client(self):
        endless = b"with recursive up(v) as (select 1 union all select v + 1 from up) select count(*) from up"
        for _ in range(30):  # ten seconds each, three at once, would outlast the patience
            with socket.socket(socket.AF_UNIX) as client:
                client.connect(str(self.a.dir / "control.sock"))
                client.sendall(b"POST /v1/sql HTTP/1.1\r\nHost: localhost\r\nContent-Length: %d\r\n\r\n%s" %
                               (len(endless), endless))
        self.assertEqual(self.a.do("sql", "--csv", "select 1 a"), "a\n1")

    def test_the_disaster_report_does_not_wait_behind_queries(self):
        endless = b"with recursive up(v) as (select 1 union all select v + 1 from up) select count(*) from up"
        clients = [self.enterContext(socket.socket(socket.AF_UNIX)) for _ in range(30)]
        for client in clients:
            client.connect(str(self.a.dir / "control.sock"))
            client.sendall(b"POST /v1/sql HTTP/1.1\r\nHost: localhost\r\nContent-Length: %d\r\n\r\n%s" %
                           (len(endless), endless))
        self.assertEqual(self.a.http("GET", "/v1/dr")[0], 200)
        self.assertLess(len(select.select(clients, [], [], 0)[0]), 20, "most queries still wait")

    def test_a_client_that_only_stops_sending_gets_its_answer(self):
        node = Node(self, "tcp", "--http", "127.0.0.1:0")
        address = urllib.parse.urlsplit(node.http_url)

        def ask(query):
            client = socket.create_connection((address.hostname, address.port), PATIENCE_S)
            client.sendall(b"POST /v1/sql HTTP/1.1\r\nHost: localhost\r\nContent-Length: %d\r\n\r\n%s" %
                           (len(query), query))
            return client

        counting = b"with recursive up(v) as (select 1 union all select v + 1 from up %s) select count(*) from up"
        # These keep the short query waiting while the node looks for clients that have left, four times a second.
        endless = [ask(counting % b"") for _ in range(30)]
        with ask(counting % b"limit 20000") as client, client.makefile("rb") as answer:
            client.setsockopt(socket.SOL_SOCKET, socket.SO_OOBINLINE, 1)  # proxies pass no urgent byte
            client.shutdown(socket.SHUT_WR)
            time.sleep(1)
            for leaving in endless:
                leaving.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))  # with a reset
                leaving.close()
            self.assertRegex(answer.read(), rb"(?s)^HTTP/1.1 200 .*20000")

    def test_cells_that_do_not_fit_their_column(self):
        for at, (table, options, values, note) in enumerate((
                ("id,v,\n1,5,x\nid,v,\n2,6,y\n", (), [5, 6], "repeats the header"),
                ('id,v\n1,5\n2,"n/a"\n3,7\n', (), [5, "n/a", 7], "'n/a' in line 3"),
                ("id;v\n1;5,5\n2;7,1\n3;3\n", (), ["5,5", "7,1", "3"], "--comma-numbers"),
                ("id,v\n1,+5\n2,-3\n3,10\n", (), ["+5", -3, 10], "'+5'"),
                ("id,v\n1,05\n2,6\n", ("--numbers", "v"), ["05", 6], "'05' in line 2"))):
            with self.subTest(table):
                told = self.a.weft("import", "-", "--prefix", f"t{at}:", *options, stdin=table.encode())
                self.assertIn(note, told.err)
                rows = json.loads(self.a.do("sql", "--json", f"select v from t{at}"))["rows"]
                self.assertEqual([row[0] for row in rows], values)

    def test_every_letter_is_like_its_other_case(self):
        letters = ("with recursive up(v) as (select 128 union all select v + 1 from up where v < 12000) "
                   "select count(*) n from (select char(v) c from up) where not "
                   "(c like upper(c) and c like lower(c) and upper(c) like c and lower(c) like c)")
        self.assertEqual(self.a.do("sql", "--csv", letters), "n\n0")
        self.a.do("import", "-", "--prefix", "city:", stdin="id,n\nİzmir,1\nJena,2\n".encode())
        for test in ("id like 'izmir'", "key like 'city:iz%'"):
            self.assertEqual(self.a.do("sql", "--csv", f"select n from city where {test}"), "n\n1")

    def test_an_import_names_a_type_that_differs_from_the_stored_one(self):
        def notes(text, *options):
            return self.a.weft("import", "-", "--prefix", "c:", *options, stdin=text.encode()).err

        notes("id,zip,n\n1,01067,1\n2,10115,2\n3,20095,3\n")
        self.assertEqual(notes("id,zip,n\n4,10115,1.5\n", "--types", "text", "--numbers", "id,n"), "")
        self.assertIn("'zip' has numbers here, and text in", notes("id,zip,n\n5,10115,1\n"))
        self.assertIn("'n' has text here, and numbers in", notes('{"id":1,"n":"7"}\n'))
        notes('{"id":6,"at":{"zip":"01"}}\n')
        self.assertIn("'at.zip' has numbers", notes('{"id":7,"at":{"zip":1}}\n'))
        empty = "".join(f"a{i},\n" for i in range(300))
        notes(f"id,rare\n{empty}z,01\n")
        self.assertIn("'rare' has numbers", notes(f"id,rare\n{empty}y,1\n"))

    def test_a_column_has_one_type(self):
        table = ("id,zip,price\n1,00501,10\n2,10001,#DIV/0!\n\ufeffid,zip,price\n3,60601,30\nTotal,,40\n")
        told = self.a.weft("import", "-", "--prefix", "p:", stdin=table.encode())
        self.assertEqual((told.returncode, told.out), (DONE, "4 lines imported, 0 skipped\n"))
        for words in ("all of column zip is text", "'#DIV/0!' in line 3", "line 4 repeats", "line 6 looks like"):
            self.assertIn(words, told.err)
        self.assertEqual(self.a.value("p:3"), {"id": 3, "zip": "60601", "price": 30})


class Endings(Case):
    def areas(self, node):
        return [json.loads(line)["name"] for line in node.do("areas", "--json").splitlines()]

    def test_an_area_is_removed_at_all_members_but_for_what_was_written_meanwhile(self):
        office = Node(self, "office")
        gateway = Node(self, "gateway", "--join", office.url, "--hold", "")
        for name in ("kept", "typo"):
            gateway.do("hold", name)
            gateway.do("set", "door", "open", "--area", name, "--ack", "replicated=2")
        gateway.do("link pause", "office")
        gateway.do("set", "note", "new", "--area", "kept")
        for name in ("kept", "typo"):
            office.do("area remove", name)
        self.assertEqual(self.areas(office), [])
        gateway.do("link resume", "office")
        eventually("one stays", lambda: self.areas(office) == self.areas(gateway) == ["kept"])
        self.assertEqual(office.do("keys", "--area", "kept"), "note")
        office.stop()
        self.assertEqual(self.areas(office.start()), ["kept"])
        self.refused(office.weft("area remove", "typo"), DATA, "no area")

    def test_a_new_bounded_counter_lists_a_removed_area_again(self):
        a = Node(self, "a")
        for key in ("tea", "coffee"):
            a.do("incr", key, "5", "--at-least", "0", "--area", "shop")
            self.assertEqual(self.areas(a), ["shop"])
            a.do("area remove", "shop")
            self.assertEqual(self.areas(a), [])
        self.refused(a.weft("area remove", "shop", "--dry-run"), DATA, "no area")

    def test_reading_an_area_that_does_not_exist_writes_nothing(self):
        a = Node(self, "a")
        a.do("set", "k", "1", "--area", "there")

        def stored():
            return b"".join(one.read_bytes() for one in a.dir.glob("areas-*"))

        for words in (["get", "k"], ["keys"], ["export"], ["sql", "select 1"]):
            self.assertIn("there is no area 'nowhere'", a.weft(*words, "--area", "nowhere").err)
        a.do("incr", "stock", "5", "--at-least", "0", "--area", "read-first")
        a.kill()
        self.assertNotIn(b"nowhere", stored())
        a.start().do("incr", "stock", "-5", "--area", "read-first")  # its rights show that it kept its id
        a.do("keys", "--area", "nowhere")
        a.stop()
        self.assertNotIn(b"nowhere", stored())

    def test_a_presence_entry_ends_unless_it_is_put_again(self):
        a = Node(self, "a")
        a.do("presence put", "stays", "1", "--expire", "300ms")
        a.do("presence put", "stays", "1")
        a.do("presence put", "ada", "online", "--expire", "600ms")
        eventually("gone", lambda: "ada" not in a.do("presence"))
        self.assertIn("stays", a.do("presence"))

    def test_a_member_that_stopped_is_no_warning(self):
        a = Node(self, "a")
        b = Node(self, "b", "--join", a.url)
        eventually("linked", lambda: (a.peer("b") or {}).get("state") == "active")
        b.stop()
        eventually("stopped", lambda: a.peer("b")["stopped"])
        self.assertRegex(a.do("status"), r"(?s)^status +all is well.*\nb\b.* stopped ")
        self.assertEqual(a.weft("health", "--strict").returncode, DONE)
        b.start()
        eventually("linked", lambda: a.peer("b")["state"] == "active")
        b.kill()
        eventually("away", lambda: "1 peer away" in a.do("status"))


if __name__ == "__main__":
    main()
