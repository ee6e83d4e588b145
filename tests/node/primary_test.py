#!/usr/bin/env python3
"""The primary, what runs on it, how a node tells how it is, and runbooks: real processes, as in node_test.py.

usage: tests/node/primary_test.py PATH_TO_WEFT [unittest arguments]"""
import concurrent.futures
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import threading
import time
import urllib.error
import urllib.request

from program import DATA, DONE, NO_NODE, USAGE, WEFT, Case, Node, clean_environment, eventually, main, reserve_port, run


def asked(url, method="GET"):
    try:
        with urllib.request.urlopen(urllib.request.Request(url, method=method), timeout=30) as answer:
            return answer.status, answer.read().decode()
    except urllib.error.HTTPError as refused:
        return refused.code, refused.read().decode()


class Electing(Case):
    def cluster(self, names, *options, regions=None):
        self.nodes = {}
        for name in names:
            more = ["--join", self.nodes[names[0]].url] if self.nodes else []
            more += ["--region", regions[name]] if regions else []
            self.nodes[name] = Node(self, name, *more, *options)
        if len(names) > 1:  # a member that is alone writes no list
            eventually("all are listed", lambda: len(names) == len(
                json.loads(self.nodes[names[0]].do("members", "--json"))["members"]))
        return list(self.nodes.values())

    def elect(self, names, *how, regions=None):
        nodes = self.cluster(names, regions=regions)
        nodes[0].do("primary enable", *how)
        eventually("all vote", lambda: len(self.primary(nodes[0])["voters"]) == len(names))
        return nodes

    @staticmethod
    def primary(node):
        return json.loads(node.do("primary", "--json"))

    def primary_is(self, node, name):
        eventually(f"{name} is the primary", lambda: self.primary(node)["primary"] == name)


class Primary(Electing):
    def test_another_follows_when_the_primary_is_killed(self):
        a, b, c = self.elect(["a", "b", "c"])
        before = self.primary(a)
        self.assertEqual(before["primary"], "a")
        a.kill()
        eventually("another is the primary", lambda: self.primary(b)["primary"] in ("b", "c"))
        after = eventually("it has caught up", lambda: (now := self.primary(b))["failovers"][0]["caught_up"] and now)
        self.assertGreater(after["token"], before["token"])
        self.assertEqual(after["failovers"][0]["from"], "a")
        self.assertEqual(b.weft("primary check", before["token"]).returncode, DATA)
        self.assertEqual(b.weft("primary check", after["token"]).returncode, DONE)
        self.assertEqual(b.weft("primary is", "a").returncode, DATA)
        self.assertEqual(b.weft("primary is").returncode, DONE)
        a.start()
        self.primary_is(a, after["primary"])
        self.assertIn("WARNING" if len(after["voters"]) < 3 else "voters", c.do("primary"))

    def test_what_is_asked_wrongly_is_refused_with_the_remedy(self):
        (a,) = self.cluster(["a"])
        self.refused(a.weft("primary transfer", "b"), DATA, "weft primary enable")
        self.assertIn("every member takes writes", a.do("primary"))
        self.refused(a.weft("primary enable", "--silence", "0.1", "--heartbeat", "1"), DATA, "4 heartbeats")
        a.do("primary enable")
        self.refused(a.weft("primary enable"), DATA, "has a primary already: 'a'")
        self.refused(a.weft("primary transfer", "b"), DATA, "no voter 'b'; there are a")
        self.refused(a.weft("primary set"), USAGE, "nothing to change")
        self.assertEqual(json.loads(a.do("primary set", "--promote", "lag", "--json"))["settings"]["promote"], "lag")
        a.do("primary disable")
        self.assertFalse(self.primary(a)["enabled"])

    def test_an_observer_is_read_and_not_written(self):
        (a,) = self.cluster(["a"])
        b = Node(self, "b", "--join", a.url, "--read-only")
        a.do("set", "k", "v")
        self.converged(a, b)
        self.assertEqual(b.value("k"), "v")
        self.refused(b.weft("set", "k", "w"), DATA, "read_only", "write at another member")
        self.refused(b.weft("primary enable"), DATA, "observer")

    def test_a_request_for_the_primary_is_led_there(self):
        a = Node(self, "a", "--http", "127.0.0.1:0")
        b = Node(self, "b", "--join", a.url, "--http", "127.0.0.1:0")
        status, answer = b.http("GET", "/v1/keys?at=primary")
        self.assertEqual(status, 503)
        self.assertIn("nobody is the primary", answer["error"]["detail"])
        a.do("primary enable")
        a.do("set", "k", "v", "--ack", "majority")
        eventually("b knows where a serves", lambda: b.http("GET", "/v1/keys?at=primary")[0] == 307)
        status, body = asked(f"{b.http_url}/v1/objects/k?at=primary")  # it follows
        self.assertEqual((status, json.loads(body)["value"]), (200, "v"))
        self.assertEqual(a.http("GET", "/v1/keys?at=primary")[1]["keys"], ["k"])


    def test_who_was_removed_is_the_primary_no_more(self):
        a, b = self.cluster(["a", "b"])
        a.do("primary enable")
        eventually("b knows", lambda: self.primary(b)["primary"] == "a")
        self.refused(a.weft("primary transfer", "b"), DATA, "does not vote yet")
        eventually("a is listed", lambda: b.weft("member remove", "a").returncode == DONE)
        eventually("a is it no more", lambda: not self.primary(a)["here"])
        eventually("b knows that, too", lambda: self.primary(b)["primary"] is None)
        self.assertIn("were removed", b.do("primary"))
        b.do("primary enable")
        self.primary_is(b, "b")

    def test_it_is_not_enabled_before_all_members_were_there(self):
        later = f"unix:{self.place}/later.sock"
        urls = [f"unix:{self.place}/{name}.sock" for name in "ab"]
        a, b = (Node(self, name, "--peer", other, "--peer", later, listen=own)
                for name, own, other in (("a", *urls), ("b", *reversed(urls))))
        for one, other in ((a, "b"), (b, "a")):
            eventually("linked", lambda: (one.peer(other) or {}).get("state") == "active")
            self.refused(one.weft("primary enable"), NO_NODE, later)
            self.assertFalse(self.primary(one)["enabled"])
        Node(self, "c", "--peer", urls[0], "--peer", urls[1], listen=later)
        eventually("it is enabled", lambda: a.weft("primary enable").returncode == DONE)
        self.primary_is(b, "a")

    def test_a_primary_that_nobody_hears_is_none(self):
        a, b = self.cluster(["a", "b"])
        a.do("primary enable")
        eventually("b knows", lambda: self.primary(b)["primary"] == "a")
        a.kill()
        eventually("b does not hear it", lambda: self.primary(b)["primary"] is None)
        self.assertEqual(b.weft("primary is").returncode, DATA)

    def test_a_primary_without_its_voters_says_why_there_is_none(self):
        a, b, c = self.cluster(["a", "b", "c"])
        a.do("primary enable")
        eventually("all vote", lambda: len(self.primary(a)["voters"]) == 3)
        b.stop()
        c.stop()
        eventually("there is none", lambda: self.primary(a)["primary"] is None)
        self.assertIn("voters", self.primary(a)["why"])
        self.assertRegex(a.do("status"), r"(?s)^status +see below.*WARNING +primary: nobody is the primary")

    def test_a_node_that_hangs_is_not_waited_for(self):
        (a,) = self.cluster(["a"])
        a.process.send_signal(signal.SIGSTOP)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            outcomes = list(pool.map(a.weft, ("health", "primary")))
        a.process.send_signal(signal.SIGCONT)
        for outcome in outcomes:
            self.refused(outcome, NO_NODE, "it hangs, or is stopped")


class Programs(Electing):
    """`weft primary run`: one program in the cluster, whatever becomes of its node."""

    def supervise(self, node, *options, script):
        log = open(self.place / "ran", "ab")
        words = [WEFT, "primary", "run", "--dir", node.dir, *options, "--", "sh", "-c", script, "sh", node.dir.name]
        process = subprocess.Popen([str(w) for w in words], stdout=log, stderr=log, env=clean_environment())

        def end():
            log.close()
            process.kill()
            process.wait()

        self.addCleanup(end)
        return process

    def ran(self):
        return (self.place / "ran").read_text()

    def test_a_program_runs_on_the_primary_alone_and_moves_with_the_role(self):
        a, b, c = self.elect(["a", "b", "c"], "--stop", "1", "--silence", "0.5")
        # Each says that it begins and ends; the lock shows two at once.
        script = 'mkdir lock || echo TWICE; echo "begins $1 $WEFT_TOKEN"; trap "echo ends $1; rmdir lock; exit" TERM;' \
                 'while :; do sleep 0.01; done'
        script = f"cd {self.place}; {script}"
        for node in (a, b, c):
            self.supervise(node, script=script)
        eventually("it runs on a", lambda: "begins a" in self.ran())
        b.do("primary transfer", "c")
        eventually("it runs on c", lambda: "begins c" in self.ran())
        self.assertLess(self.ran().index("ends a"), self.ran().index("begins c"))
        c.kill()
        eventually("it ends with its node", lambda: "ends c" in self.ran())
        # A busy machine may have caused more elections, so the beginnings are not counted.
        eventually("it runs elsewhere", lambda: re.search("begins [ab]", self.ran().rpartition("begins c")[2]))
        self.assertNotIn("TWICE", self.ran())
        tokens = [int(t) for t in re.findall(r"begins \w (\d+)", self.ran())]
        self.assertEqual(tokens, sorted(set(tokens)))

    def test_it_ends_as_its_program_does(self):
        (a,) = self.cluster(["a"])
        a.do("primary enable")
        outcome = run("primary", "run", "--dir", a.dir, "--", "sh", "-c", "echo $WEFT_TOKEN; exit 7")
        self.assertEqual(outcome.returncode, 7)
        self.assertEqual(int(outcome.out), self.primary(a)["token"])
        self.assertEqual(run("primary", "run", "--dir", a.dir, "--", "/no/such").returncode, 127)
        self.refused(run("primary", "run", "--dir", a.dir), USAGE, "which program?")
        self.assertEqual(run("primary", "run", "--dir", self.place / "none", "--", "true").returncode, NO_NODE)

    def test_a_program_waits_for_its_node_to_start(self):
        (a,) = self.cluster(["a"])
        a.do("primary enable")
        a.stop()
        waiting = subprocess.Popen([WEFT, "primary", "run", "--dir", a.dir, "--", "sh", "-c", "exit 7"],
                                   stderr=subprocess.PIPE, text=True, env=clean_environment())
        self.assertIn("no node answers", waiting.stderr.readline())
        self.assertIn("waiting for that node", waiting.stderr.readline())
        a.start()
        self.assertEqual(waiting.wait(timeout=30), 7)
        waiting.stderr.close()

    def test_all_that_it_started_ends_whoever_is_killed(self):
        a, b = self.cluster(["a", "b"])
        a.do("primary enable", "--stop", "1")
        # A child in a session of its own, and one that ends half a second after it was told to.
        (self.place / "slow.sh").write_text('trap "sleep 0.5; echo cleaned; exit" TERM; while :; do sleep 0.05; done')
        beats = self.place / "beats"
        script = f'setsid sh -c "while :; do echo b >> {beats}; sleep 0.02; done" & sh {self.place}/slow.sh; echo over'

        def quiet():
            size = beats.stat().st_size
            time.sleep(0.2)
            return size == beats.stat().st_size

        for killed in ("stopped", "killed"):
            one = self.supervise(a, script=script)
            eventually("it runs", lambda: beats.exists() and not quiet())
            if killed == "killed":
                one.kill()
            else:
                one.send_signal(signal.SIGSTOP)  # nobody says any more that the program may go on
            eventually(f"it ends though its supervisor was {killed}", quiet)
            one.kill()
            eventually("it had time to clean up", lambda: "cleaned" in self.ran())
            (self.place / "ran").write_text("")

    def test_a_program_gets_the_time_that_an_operator_gives_it(self):
        a, b, c = self.elect(["a", "b", "c"], "--stop", "0.5")
        script = 'trap "sleep 2; echo done in time; exit" TERM; while :; do sleep 0.05; done'
        self.supervise(a, script=f"echo begins; {script}")
        eventually("it runs", lambda: "begins" in self.ran())
        a.do("primary transfer", "b", "--drain", "20")
        self.assertIn("done in time", self.ran())

    def test_a_program_ends_where_its_node_hangs(self):
        a, b, c = self.elect(["a", "b", "c"], "--stop", "1", "--silence", "0.5")
        script = f"cd {self.place}; echo begins $1; trap 'echo ends $1; exit' TERM; while :; do sleep 0.01; done"
        self.supervise(a, "--once", script=script)
        eventually("it runs", lambda: "begins a" in self.ran())
        a.process.send_signal(signal.SIGSTOP)
        try:
            eventually("it ends", lambda: "ends a" in self.ran())
            eventually("another is the primary", lambda: self.primary(b)["primary"] in ("b", "c"))
        finally:
            a.process.send_signal(signal.SIGCONT)


class NamedJobs(Electing):
    """`weft primary run --job`, as cron starts it on every member."""

    def ask(self, node, *options, script, job="nightly-1"):
        words = [WEFT, "primary", "run", "--dir", node.dir, "--job", job, *options, "--", "sh", "-c", script]
        process = subprocess.Popen([str(w) for w in words], stderr=subprocess.PIPE, text=True, env=clean_environment())

        def end():
            process.kill()
            process.communicate()

        self.addCleanup(end)
        return process

    def ran(self):
        return (self.place / "ran").read_text() if (self.place / "ran").exists() else ""

    def test_the_primary_runs_it_once_and_the_others_end_with_0(self):
        a, b, c = self.elect(["a", "b", "c"])
        script = f"echo $WEFT_AGAIN. >> {self.place}/ran; exit 3"
        early = [self.ask(node, script=script) for node in (b, c)]
        self.assertEqual(self.ask(a, script=script).wait(30), 3)  # the program's own
        self.assertEqual([one.wait(30) for one in early], [0, 0])
        for node in (a, b, c):  # whose cron is late
            late = self.ask(node, script=script)
            self.assertEqual((late.wait(30), late.stderr.read()), (0, ""))
        b.do("primary transfer", "c")
        self.primary_is(c, "c")
        self.assertEqual(self.ask(c, script=script).wait(30), 0)
        self.assertEqual(self.ran(), ".\n")
        self.assertEqual(self.ask(c, script=script, job="nightly-2").wait(30), 3)
        self.assertEqual(self.ran(), ".\n.\n")
        self.assertEqual(a.do("keys"), "")

    def test_the_next_primary_runs_what_the_last_one_did_not_end(self):
        a, b, c = self.elect(["a", "b", "c"], "--stop", "0.5", "--silence", "0.5")
        script = f"echo $$ > {self.place}/pid$WEFT_AGAIN; echo begins$WEFT_AGAIN >> {self.place}/ran; " \
                 f"while ! test -e {self.place}/go; do sleep 0.02; done; echo ends >> {self.place}/ran"
        asked = [self.ask(node, script=script) for node in (a, b, c)]
        careful = self.ask(b, "--once", script=script)
        eventually("it runs", lambda: "begins" in self.ran())
        asked[0].kill()
        a.kill()
        eventually("it runs again", lambda: "begins1" in self.ran())
        first = pathlib.Path("/proc") / (self.place / "pid").read_text().strip()
        eventually("the first run was stopped", lambda: not first.exists())
        (self.place / "go").touch()
        self.assertEqual([one.wait(30) for one in asked[1:]], [0, 0])
        self.assertIn(careful.wait(30), (0, 2))  # it may have looked while nobody ran it
        self.assertEqual(self.ran(), "begins\nbegins1\nends\n")

    def test_a_job_whose_process_was_killed_can_run_again(self):
        (a,) = self.cluster(["a"])
        a.do("primary enable", "--stop", "0.5")
        first = self.ask(a, script=f"echo begins >> {self.place}/ran; sleep 60")
        eventually("it runs", lambda: "begins" in self.ran())
        first.kill()
        once = self.ask(a, "--once", script="true")
        self.assertEqual(once.wait(30), DATA)
        self.assertIn("did not come to its end", once.stderr.read())
        self.assertEqual(self.ask(a, script="exit $WEFT_AGAIN").wait(30), 1)

    def test_a_program_that_cannot_be_run_is_named_with_the_reason(self):
        (a,) = self.cluster(["a"])
        a.do("primary enable")
        self.refused(a.weft("primary run", "--job", "x", "--", "./no-such"), 127,
                     f"./no-such in {os.getcwd()} cannot be run: No such file")
        self.refused(a.weft("primary run", "--job", "y", "--", "no-such"), 127, "PATH")

    def test_a_signal_ends_the_wait_though_news_come_all_the_time(self):
        a, b = self.cluster(["a", "b"])
        a.do("primary enable")
        eventually("b knows", lambda: self.primary(b)["primary"] == "a")
        waiting = self.ask(b, script="true")
        time.sleep(1)
        b.process.send_signal(signal.SIGSTOP)
        time.sleep(2)
        waiting.terminate()
        end = time.monotonic() + 40
        while waiting.poll() is None and time.monotonic() < end:
            waiting.send_signal(signal.SIGUSR1)  # as its own thread does whenever it loses the node
            time.sleep(0.1)
        self.assertIsNotNone(waiting.poll())

    def test_nobody_waits_for_ever(self):
        a, b = self.cluster(["a", "b"])
        self.refused(a.weft("primary run", "--job", "x", "--", "true"), DATA, "weft primary enable")
        a.do("primary enable")
        eventually("b knows", lambda: self.primary(b)["primary"] == "a")
        self.refused(b.weft("primary run", "--job", "x", "--wait", "0.5", "--", "true"), DATA,
                     "nobody has begun 'x'", "'a' is the primary")
        waiting = self.ask(b, script="true")
        status = pathlib.Path(f"/proc/{waiting.pid}/status")
        eventually("it waits", lambda: "Threads:\t1\n" not in status.read_text())
        waiting.terminate()
        self.assertEqual(waiting.wait(30), DATA)
        self.assertIn("may not have run", waiting.stderr.read())
        self.refused(a.weft("primary run", "--job", "", "--", "true"), USAGE, "no name")
        b.kill()
        self.refused(b.weft("primary run", "--job", "x", "--", "true"), NO_NODE, "no node answers")


class Probes(Electing):
    def node(self, *options, config=""):
        port = reserve_port()
        (self.place / "node.toml").write_text(config)
        node = Node(self, "a", "--probe", f"127.0.0.1:{port}", "--config", self.place / "node.toml", *options)
        return node, f"http://127.0.0.1:{port}"

    def test_load_balancers_are_told_what_they_ask(self):
        a, probe = self.node()
        for path, status in (("livez", 200), ("readyz", 200), ("replica", 200), ("primary", 503), ("read-write", 200)):
            self.assertEqual(asked(f"{probe}/{path}")[0], status, path)
        a.do("primary enable")
        self.assertEqual([asked(f"{probe}/{path}")[0] for path in ("primary", "replica")], [200, 503])
        self.assertEqual(asked(f"{probe}/primary", "HEAD")[0], 200)
        # Nothing else is served there.
        for path in ("v1/status", "v1/keys", "", "v1/ops"):
            self.assertEqual(asked(f"{probe}/{path}")[0], 404, path)
        self.assertEqual(asked(f"{probe}/livez", "POST")[0], 404)

    def test_trouble_of_others_is_a_warning_and_own_trouble_makes_unready(self):
        config = '[[health]]\nname = "database"\ntcp = "127.0.0.1:1"\nevery_s = 1\n' \
                 '[[health]]\nname = "files"\nrun = ["test", "-e", "%s"]\nevery_s = 1\nneeded = true\n'
        needed = self.place / "needed"
        a, probe = self.node(config=config % needed)
        report = eventually("all was looked at", lambda: (now := json.loads(asked(f"{probe}/health")[1]))
                            and now["checks"]["files"][0]["status"] == "fail" and now)
        self.assertEqual(report["status"], "fail")
        self.assertEqual(report["checks"]["database"][0]["status"], "warn")
        self.assertEqual(asked(f"{probe}/readyz")[0], 503)
        self.assertEqual(asked(f"{probe}/readyz?exclude=files")[0], 200)
        self.assertIn("[-] files: test: status 1", asked(f"{probe}/readyz?verbose")[1])
        self.assertEqual(a.weft("health").returncode, DATA)
        needed.touch()
        eventually("it is ready again", lambda: asked(f"{probe}/readyz")[0] == 200)
        self.assertEqual(a.weft("health").returncode, DONE)
        self.assertEqual(a.weft("health", "--strict").returncode, DATA)

    def test_a_node_without_others_stays_alive_and_ready(self):  # DataDog, mozmeao 660
        a, b, c = self.cluster(["a", "b", "c"], "--http", "127.0.0.1:0")
        b.kill()
        c.kill()

        def away():
            status, body = a.http("GET", "/health")
            levels = [body["checks"][f"peer:{name}"][0]["status"] for name in ("b", "c")]
            return levels == ["warn", "warn"] and (status, body)

        status, body = eventually("it warns of both", away)
        self.assertTrue(body["ready"])
        self.assertEqual((status, body["status"]), (200, "warn"))
        self.assertEqual([asked(f"{a.http_url}/{path}")[0] for path in ("livez", "readyz")], [200, 200])

    def test_the_lag_of_a_frozen_peer_never_reads_0(self):  # dd-agent 425
        a, b = self.cluster(["a", "b"], "--http", "127.0.0.1:0")
        a.do("set", "k", "v")
        self.converged(a, b)

        def seen():
            text = asked(f"{a.http_url}/metrics")[1]
            return [float(re.search(rf'^weft_{name}\{{peer="b"\}} (.*)$', text, re.M)[1])
                    for name in ("link_up", "peer_lag_seconds")]

        b.process.send_signal(signal.SIGSTOP)
        eventually("the link is down", lambda: seen()[0] == 0)
        lags = []
        eventually("the lag grows", lambda: lags.append(seen()[1]) or lags[-1] > lags[0] + 1)
        self.assertGreater(min(lags), 0)
        b.process.send_signal(signal.SIGCONT)
        eventually("it is back", lambda: seen()[0] == 1)

    def test_metrics_are_what_prometheus_reads(self):
        a, probe = self.node(config='[[health]]\nname = "a \\"quoted\\" name"\nrun = "true"\n')
        a.do("primary enable")
        text = asked(f"{probe}/metrics")[1]
        names = re.findall(r"^(\w+)(?:\{.*\})? [-+0-9.e]+$", text, re.M)
        self.assertEqual(len(names), len([line for line in text.splitlines() if not line.startswith("#")]))
        for name in set(names):
            self.assertEqual(text.count(f"# TYPE {name} "), 1, name)
        self.assertIn('weft_health{check="a \\"quoted\\" name"} 0', text)
        self.assertIn("weft_elections_total 1", text)
        if shutil.which("promtool") is None:
            self.skipTest("no promtool here: './dev setup metrics' installs it")
        checked = subprocess.run(["promtool", "check", "metrics"], input=text, text=True, stderr=subprocess.PIPE)
        self.assertEqual((checked.returncode, checked.stderr), (0, ""))

    def test_a_node_that_is_asked_to_stop_hands_over_and_ends_what_it_does(self):
        a, b, c = self.elect(["a", "b", "c"])
        slow = {}

        def write():
            slow["answer"] = a.ops({"op": "incr", "key": "n"}, query="?ack=replicated=3")

        b.process.send_signal(signal.SIGSTOP)  # the write waits for it
        writer = threading.Thread(target=write)
        writer.start()
        eventually("it waits", lambda: a.status()["objects"] == 1)
        a.do("stop", "--after", "1")
        eventually("it says so", lambda: "drain" in a.http("GET", "/health")[1]["checks"])
        b.process.send_signal(signal.SIGCONT)
        writer.join()
        self.assertEqual(slow["answer"][0], 200)
        self.assertEqual(a.reap(), DONE)
        self.assertIn("primary.hands_over", a.events())
        eventually("another is the primary", lambda: self.primary(b)["primary"] in ("b", "c"))
        self.assertIn("'a' cannot serve: its service stops", self.primary(b)["why"])


class Disasters(Electing):
    north_and_south = {"a": "north", "b": "north", "c": "south", "d": "south", "e": "west"}

    def test_a_value_of_a_runbook_becomes_no_option(self):
        node = Node(self, "a", listen=None)
        book = self.place / "book.toml"

        def run_step(action, why):
            book.write_text(f'[variables]\nwhy = "a reason"\n[[step]]\nname = "note"\n{action}\n')
            return node.weft("dr run", book, "--here", f"--set=why={why}")

        for why in (f"--file={book}", "-", "--", "--help"):
            self.assertEqual(run_step('weft = ["set", "reason", "${why}"]', why).returncode, DONE)
            self.assertEqual(node.value("reason"), why)
        self.assertEqual(run_step('weft = "set number ${why} --ack disk"', "-5").returncode, DONE)
        self.assertEqual(node.value("number"), -5)
        for action in ('weft = "set other ${why} --ack disk"', 'run = ["touch", "${why}"]'):
            self.assertIn("would be read as an option", run_step(action, "--version").err)
        self.assertIn("would be read as an option", run_step('run = ["ls", "${why}"]', "-1").err)
        self.assertEqual(run_step('run = ["expr", "--", "${why}"]', "--version").returncode, DONE)

    def test_the_next_primary_goes_on_with_a_runbook(self):
        a, b, c = self.elect(["a", "b", "c"], "--silence", "0.5", "--stop", "0.5")
        book = self.place / "book.toml"
        book.write_text(f'''
name = "three steps"
[variables]
what = "a word"
[[step]]
name = "first"
run = ["sh", "-c", "echo first ${{what}} >> {self.place}/steps"]
[[step]]
name = "second"
run = ["sh", "-c", "echo second >> {self.place}/steps; test -e {self.place}/go || sleep 1000"]
repeat = true
[[step]]
name = "third"
weft = "set third ${{what}}"
after = {{ weft = "get third" }}
''')
        self.refused(b.weft("dr run", book), DATA, "the variable 'what' has no value", "--set what=")
        self.assertIn("echo first x", b.do("dr run", book, "--set", "what=x", "--dry-run"))
        asks = threading.Thread(target=lambda: b.weft("dr run", book, "--set", "what=x"))
        asks.start()
        steps = self.place / "steps"
        eventually("the second step is under way", lambda: steps.exists() and "second" in steps.read_text())
        (self.place / "go").touch()
        a.kill()
        asks.join()
        now = eventually("it is done", lambda: (s := json.loads(b.do("dr status", "--json")))["runbook"]["done"] and s)
        self.assertEqual([s["state"] for s in now["runbook"]["steps"]], ["done", "done", "done"])
        self.assertEqual(steps.read_text(), "first x\nsecond\nsecond\n")
        self.assertIn(now["runbook"]["by"], ("b", "c"))
        self.assertEqual(c.value("third"), "x")

    def test_a_runbook_runs_again_and_leaves_services_running(self):
        (a,) = self.cluster(["a"])
        a.do("primary enable")
        book = self.place / "book.toml"
        book.write_text(f'''
[[step]]
name = "a service starts"
run = ["sh", "-c", "setsid sleep 30 & test -e {self.place}/there"]
timeout = 20
''')
        refused = a.weft("dr run", book)
        self.assertEqual(refused.returncode, DATA)
        self.assertRegex(refused.out, "failed")
        (self.place / "there").touch()
        self.assertRegex(a.do("dr run", book), "done")
        book.write_text('[[step]]\nname = "one more"\nweft = "incr n"\n')
        self.refused(a.weft("dr run", book), DATA, "once more", "'after'")

    def test_what_a_failed_runbook_did_is_undone(self):
        (a,) = self.cluster(["a"])
        book = self.place / "book.toml"
        book.write_text('undo_on_failure = true\n'
                        '[[step]]\nname = "one"\nweft = "set one 1"\nundo = { weft = "delete one" }\n'
                        '[[step]]\nname = "two"\nbefore = { run = "false" }\nweft = "set two 2"\n'
                        'undo = { weft = "set never-begun 1" }\n')
        outcome = a.weft("dr run", book, "--here")
        self.assertEqual(outcome.returncode, DATA)
        self.assertRegex(outcome.out, r"one +undone")
        self.assertRegex(outcome.out, r"two +failed +before it: false: status 1")
        self.assertEqual(a.do("keys"), "")

    def test_the_status_says_what_it_does_not_count(self):
        a, c = self.cluster(["a", "c"], regions=self.north_and_south)
        a.do("link pause", "c")
        a.do("set", "k", "v", "--area", "site:1")

        def unknown():
            return [one["unknown"] for one in json.loads(a.do("dr status", "--json"))["regions"]]
        eventually("c may have written, also if its own region is lost", lambda: unknown() == [["c"], ["c"]])
        eventually("the area", lambda: '"area":"site:1"' in a.do("dr status", "--json"))

    def test_a_drill_loses_a_region_of_a_copy_and_touches_nothing(self):
        nodes = self.elect(list("abcde"), regions=self.north_and_south)
        a, c = nodes[0], nodes[2]
        a.do("set", "k", "v")
        self.converged(*nodes)
        before = a.status()
        outcome = a.weft("dr drill", "lose-region", "--lose", "north", "--set", "to=d", "--json")
        self.assertEqual(outcome.returncode, DONE, outcome.out + outcome.err)
        report = json.loads(outcome.out)
        self.assertTrue(report["runbook"]["done"])
        self.assertEqual(report["objects"], 1)
        self.assertEqual(report["needed"], [])
        self.assertEqual(a.status()["version_vector"], before["version_vector"])
        self.assertEqual(a.status()["known_ids"], before["known_ids"])
        self.assertEqual(self.primary(c)["primary"], "a")
        self.assertIn("good", a.do("dr status"))
        self.assertEqual(sorted(os.listdir(f"{a.dir}.drills")), ["last.json", "last.txt"])
        self.refused(a.weft("dr drill", "lose-region", "--lose", "east"), DATA, "there are north, south, west")
        kept = a.weft("dr drill", "lose-region", "--lose", "south", "--keep", "--set", "to=b")
        self.assertEqual(kept.returncode, DONE, kept.out + kept.err)
        self.assertIn("1 copy removed", a.do("dr clean"))

    def test_a_drill_that_is_killed_leaves_a_copy_that_can_be_removed(self):
        a, c = self.cluster(["a", "c"], regions=self.north_and_south)
        a.do("set", "k", "v")
        self.converged(a, c)
        book = self.place / "book.toml"
        book.write_text('[[step]]\nname = "never"\nafter = { weft = "get nothing" }\n')
        before = c.status()["version_vector"]
        words = [WEFT, "dr", "drill", book, "--lose", "north", "--dir", a.dir]
        drill = subprocess.Popen([str(w) for w in words], env=clean_environment(), stderr=subprocess.DEVNULL)
        copies = self.place / "a.drills"
        eventually("the copy writes", lambda: list(copies.glob("copy-*/*-a/log-*")))
        self.assertIn("0 copies removed", a.do("dr clean"))
        drill.kill()
        drill.wait()
        self.assertIn("1 copy removed", a.do("dr clean"))
        self.assertEqual(c.status()["version_vector"], before)

    def test_a_drill_runs_no_program_to_undo_a_step_and_tells_of_an_unwritten_report(self):
        a, c = self.cluster(["a", "c"], regions=self.north_and_south)
        self.converged(a, c)
        book, touched = self.place / "book.toml", self.place / "touched"
        book.write_text('undo_on_failure = true\n'
                        f'[[step]]\nname = "one"\nweft = "set one 1"\nundo = {{ run = ["touch", "{touched}"] }}\n'
                        '[[step]]\nname = "two"\nweft = "get nothing"\n')
        outcome = a.weft("dr drill", book, "--lose", "north", "--report", self.place / "nowhere" / "report")
        self.assertEqual(outcome.returncode, DATA)
        self.assertRegex(outcome.out, r"failed +two")
        self.assertFalse(touched.exists())
        self.assertIn("report.txt: No such file", outcome.err)

    def test_a_drill_says_what_took_too_long(self):  # GitLab 2017
        config = self.place / "node.toml"
        config.write_text("[dr]\nrto_s = 1\n")
        a, c = self.cluster(["a", "c"], "--config", config, regions=self.north_and_south)
        self.converged(a, c)
        book = self.place / "book.toml"
        book.write_text('[[step]]\nname = "slow"\nafter = { weft = "get nothing" }\ntimeout = 2\n')
        outcome = a.weft("dr drill", book, "--lose", "north", "--json")
        self.assertEqual(outcome.returncode, DATA)
        wrong = json.loads(outcome.out)["wrong"]
        self.assertRegex(" ".join(wrong), r"did not come to its end.*after \d+ ms, and 1 s are wanted")

    def test_a_drill_fails_where_the_others_need_what_is_lost(self):  # Cloudflare 2023
        config = self.place / "node.toml"
        config.write_text(f'[dr]\nrto_s = 60\n[dr.places]\n"{self.place}/archive" = "north"\n')
        a = Node(self, "a", "--region", "north", "--config", config, "--archive", self.place / "archive")
        b = Node(self, "b", "--region", "south", "--join", a.url)
        a.do("set", "k", "v")
        self.converged(a, b)
        eventually("it is archived", lambda: a.status()["archive"]["complete_until"])
        outcome = a.weft("dr drill", "lose-region", "--lose", "north", "--set", "to=b", "--json")
        self.assertEqual(outcome.returncode, DATA)
        report = json.loads(outcome.out)
        self.assertEqual(report["needed"], [f"the archive {self.place}/archive"])
        self.assertEqual(report["verdict"], "not good enough")


if __name__ == "__main__":
    main()
