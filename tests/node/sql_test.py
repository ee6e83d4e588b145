#!/usr/bin/env python3
"""SQL and indexes with real nodes.

usage: tests/node/sql_test.py PATH_TO_WEFT [unittest arguments]"""
import csv
import io
import json
import os
import pty
import select
import subprocess
import urllib.parse

from program import DATA, DONE, PATIENCE_S, USAGE, WEFT, Case, Node, clean_environment, eventually, main

TASKS = [{"id": 1, "title": "Sweep", "due": 3, "done": False}, {"id": 2, "title": "Charge", "due": 12, "done": True},
         {"id": 3, "title": 'Say "hi", twice\n', "done": False}]


class WithTasks(Case):
    def setUp(self):
        super().setUp()
        self.a = Node(self, "a")
        self.a.do("import", "-", "--prefix", "task:", stdin="\n".join(map(json.dumps, TASKS)).encode())


class Asking(WithTasks):
    def test_a_table_csv_json_and_parameters(self):
        self.assertEqual(self.a.do("sql", "select title, due from task where due is not null order by due"),
                         "title   due\nSweep     3\nCharge   12")
        self.assertEqual(list(csv.reader(io.StringIO(self.a.do("sql", "select title, due from task", "--csv")))),
                         [["title", "due"], ["Sweep", "3"], ["Charge", "12"], [TASKS[2]["title"], ""]])
        self.assertEqual(json.loads(self.a.do("sql", "--json", "select key from task where due > ? and title = ?",
                                              "-2", "Charge")), {"columns": ["key"], "rows": [["task:2"]], "notes": []})
        self.assertEqual(self.a.do("sql", "--csv", "select typeof(?) t", "3", "--string"), "t\ntext")
        self.assertNotIn("\x1b", self.a.do("sql", "select char(27) || '[2J'"))

    def test_slips_are_named(self):
        self.refused(self.a.weft("sql", "select from task"), DATA, "syntax error")
        self.refused(self.a.weft("sql", "delete from task"), DATA, "only reads")
        self.refused(self.a.weft("sql", "--watch"), USAGE, "QUERY")
        self.refused(self.a.weft("sql", "--watch", "select from task"), DATA, "syntax error")
        self.assertIn("no key begins with 'tasks:'; tables with rows: task",
                      self.a.weft("sql", "select * from tasks").err)
        self.assertIn("field 'titel'", self.a.weft("sql", "select titel from task").err)
        self.refused(self.a.weft("sql", "select hex(zeroblob(1500000)) from task"), DATA, "only 2 fit")

    def test_a_script_as_an_editor_saves_it(self):
        script = ("\ufeff-- it's; a comment\r\n.mode csv\r\nselect ';' a;select\r\n 2 b;\r\n\r\n.tables\r\n"
                  ".schema task\r\n/* ; */ select 3 c")
        self.assertEqual(self.a.do("sql", stdin=script.encode()).splitlines(),
                         ["a", ";", "b", "2", "task", "task (key, json, done, due, id, title)", "c", "3"])
        self.refused(self.a.weft("sql", stdin=b"selec 1;\nselect 2;"), DATA, "syntax error")

    def talk(self, *steps):
        """Types each text at a terminal, and waits for the text beside it."""
        near, far = pty.openpty()
        self.addCleanup(os.close, near)
        process = subprocess.Popen([WEFT, "sql", "--dir", self.a.dir], stdin=far, stdout=far, stderr=far,
                                   env=clean_environment(XDG_STATE_HOME=str(self.place), TERM="xterm"))
        self.addCleanup(process.kill)
        os.close(far)
        for typed, wanted in [("", ""), *steps]:
            os.write(near, typed.encode())
            seen = b""
            while wanted.encode() not in seen or not seen.endswith(b"> "):
                self.assertTrue(select.select([near], [], [], PATIENCE_S)[0], seen)
                seen += os.read(near, 4096)
        os.write(near, b".quit\n")
        self.assertEqual(process.wait(PATIENCE_S), DONE)

    def test_the_prompt_goes_on_after_an_error_and_keeps_its_history(self):
        self.talk(("selec;\n", "syntax error"), ("select 6 * 7,\n", "...> "), ("upper('aö');\n", "AÖ"))
        self.talk(("\x1b[A\n", "AÖ"))

    def test_a_watch_prints_each_other_answer(self):
        watch = subprocess.Popen([WEFT, "sql", "--dir", self.a.dir, "--json", "--watch",
                                  "select key from task where done = ? order by due", "0"],
                                 stdout=subprocess.PIPE, env=clean_environment())
        self.enterContext(watch)
        self.addCleanup(watch.kill)
        self.assertEqual(json.loads(watch.stdout.readline())["rows"], [["task:3"], ["task:1"]])
        b = Node(self, "b", "--peer", self.a.url)
        b.do("put", "task:1", "title", "Sweep again")
        b.do("put", "task:3", "due", "4")
        self.assertEqual(json.loads(watch.stdout.readline())["rows"], [["task:1"], ["task:3"]])
        self.assertEqual(self.a.stop(), DONE)

    def test_http_takes_plain_sql_and_a_token_sees_its_prefix(self):
        self.assertEqual(self.a.http("POST", "/v1/sql", "select count(*) from task")[1]["rows"], [[3]])
        self.a.do("put", "other:1", "x", "1")
        token = self.a.do("token create", "one", "--role", "read", "--prefix", "task:1")
        header = {"Authorization": f"Bearer {token}"}
        body = json.dumps({"query": "select key from weft('')"})
        self.assertEqual(self.a.http("POST", "/v1/sql", body, header)[1]["rows"], [["task:1"]])
        self.assertEqual(self.a.http("GET", "/v1/tables", None, header)[1]["tables"], ["task"])
        other = "/v1/watch?" + urllib.parse.urlencode({"sql": "select 1", "prefix": "other:"})
        self.assertEqual(self.a.http("GET", other, None, header)[0], 403)
        self.assertEqual(self.a.http("POST", "/v1/indexes?prefix=task:1&field=due", None, header)[0], 403)


class Indexes(WithTasks):
    def test_all_members_keep_one_and_the_plan_names_it(self):
        b = Node(self, "b", "--peer", self.a.url)
        query = "select title from task where due = 3"
        self.assertEqual(self.a.do("sql", "--plan", query), "SCAN task: all keys, for no index has due")
        memory = r"\d+ B" if "WEFT_CACHE_BYTES" in os.environ else "120 B"  # packed entries take less
        self.assertRegex(self.a.do("index add", "task:", "due"), rf"task: +due +ready +3 +{memory}")
        self.assertRegex(self.a.do("status"), rf"index +task: due, 3 keys, {memory}")
        eventually("b has it", lambda: b.do("sql", "--plan", query) == "SCAN task: the index of due")
        self.assertEqual(b.do("sql", query), "title\nSweep")
        self.assertIn("index of due", b.do("sql", ".schema"))
        self.refused(b.weft("index remove", "task:", "title"), DATA, "there are task: due")
        b.do("index remove", "task:", "due")
        eventually("a has none", lambda: "no indexes" in self.a.do("index list"))

    def test_areas(self):
        site = ("--area", "site")
        self.a.do("put", "task:9", "due", "1", *site)
        self.a.do("index add", "task:", "due", *site)
        self.assertEqual(self.a.status()["indexes"], [])
        b = Node(self, "b", "--join", self.a.url, "--hold", "site", listen=None)
        query = "select 1 from task where due = 1"
        eventually("the area", lambda: "the index" in b.weft("sql", "--plan", query, *site).out)
        self.assertEqual(b.do("sql", "select key from task where due = 1", *site), "key\ntask:9")
        self.refused(b.weft("sql", "select * from task", "--area", "other"), DATA, "not_held")


if __name__ == "__main__":
    main()
