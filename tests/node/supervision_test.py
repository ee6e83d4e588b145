#!/usr/bin/env python3
"""Which node may be the primary, and what becomes of a program under `weft primary run` at signals.

usage: tests/node/supervision_test.py PATH_TO_WEFT [unittest arguments]"""
import json
import os
import signal
import subprocess

import primary_test
from program import DATA, DONE, WEFT, Node, clean_environment, eventually, main


class Fitness(primary_test.Electing):
    def checked_cluster(self):
        self.nodes = {}
        for name, priority in (("a", 300), ("b", 200), ("c", 100)):
            (self.place / f"{name}.works").touch()
            config = self.place / f"{name}.toml"
            config.write_text(f'[[health]]\nname = "renderer"\nrun = ["test", "-e", "{self.place}/{name}.works"]\n'
                              "every_s = 1\nneeded = true\n")
            self.nodes[name] = Node(self, name, "--config", config, "--priority", priority,
                                    *(["--join", self.nodes["a"].url] if self.nodes else []))
        a = self.nodes["a"]
        eventually("all are listed", lambda: len(json.loads(a.do("members", "--json"))["members"]) == 3)
        a.do("primary enable", "--failback", "1")
        eventually("all vote", lambda: len(self.primary(a)["voters"]) == 3)
        return self.nodes.values()

    def test_an_unready_primary_is_replaced_until_it_is_ready_again(self):
        a, b, _ = self.checked_cluster()
        (self.place / "a.works").unlink()
        eventually("b serves", lambda: self.primary(b)["here"])
        self.assertEqual(self.primary(b)["why"], "'a' cannot serve: the check 'renderer' fails")
        self.refused(b.weft("primary transfer", "a"), DATA, "'a' has not got the role", "weft health")
        (self.place / "a.works").touch()
        eventually("a serves", lambda: self.primary(a)["here"])

    def test_a_primary_that_drains_hands_over_at_once(self):
        a, b, _ = self.checked_cluster()
        a.http("POST", "/v1/stop?after_s=600")
        eventually("b serves", lambda: self.primary(b)["here"])
        self.assertIsNone(a.process.poll())

    def test_a_stop_does_not_move_the_role_out_of_its_region(self):
        a, b, _ = self.elect(["a", "b", "c"], "--stay-in-region", regions={"a": "east", "b": "west", "c": "south"})
        self.assertEqual(a.stop(), DONE)
        eventually("the role is vacant", lambda: "region 'east'" in self.primary(b)["why"])
        a.start()
        eventually("a serves", lambda: self.primary(a)["here"])


class Signals(primary_test.Electing):
    def supervise(self, node, script, *options, under=()):
        words = [*under, WEFT, "primary", "run", "--dir", node.dir, *options, "--", "sh", "-c", script, node.dir.name]
        with open(self.place / "ran", "ab") as log:
            process = subprocess.Popen([str(w) for w in words], stdout=log, stderr=log, env=clean_environment(),
                                       cwd=self.place, start_new_session=True)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def await_line(self, line):
        eventually(f"it says {line}", lambda: line in (self.place / "ran").read_text())

    def test_the_program_ends_if_the_whole_group_is_killed_or_stopped(self):
        a, = self.elect(["a"], "--stop", "1")
        for sent in (signal.SIGKILL, signal.SIGSTOP):
            one = self.supervise(a, f'trap "echo ends {sent.name}; exit" TERM; echo begins {sent.name};'
                                    "while :; do sleep 0.01; done")
            self.await_line(f"begins {sent.name}")
            os.killpg(one.pid, sent)
            self.await_line(f"ends {sent.name}")

    def test_the_successor_waits_for_the_program_of_a_killed_command(self):
        a, b, _ = self.elect(["a", "b", "c"], "--stop", "20", "--failback", "never")
        first = self.supervise(a, 'trap "sleep 0.5; echo ends a; exit" TERM; echo begins a;'
                                  "while :; do sleep 0.01; done")
        self.supervise(b, "echo begins b")
        self.await_line("begins a")
        os.killpg(first.pid, signal.SIGKILL)
        a.do("primary transfer", "b", "--drain", "20")
        self.await_line("begins b")
        self.assertRegex((self.place / "ran").read_text(), "(?s)ends a.*begins b")

    def test_a_job_that_was_ended_while_its_command_was_stopped_runs_again(self):
        a, = self.elect(["a"], "--stop", "1")
        one = self.supervise(a, '[ "$WEFT_AGAIN" ] && echo completes && exit; trap "echo ends; exit 9" TERM;'
                                "echo begins; while :; do sleep 0.01; done", "--job", "nightly")
        self.await_line("begins")
        os.killpg(one.pid, signal.SIGSTOP)
        self.await_line("ends")
        os.killpg(one.pid, signal.SIGCONT)
        self.await_line("completes")
        self.assertEqual(one.wait(), DONE)

    def test_a_stop_that_waits_for_nobody_still_hands_over(self):
        a, b, c = self.cluster(["a", "b", "c"], "--stop-wait", "0")
        a.do("primary enable", "--stop", "3600")
        eventually("all vote", lambda: len(self.primary(a)["voters"]) == 3)
        for node in (b, c):
            self.supervise(node, "echo goes on")
        self.assertEqual(a.stop(), DONE)
        self.await_line("goes on")

    def test_ignored_signals_stay_ignored(self):
        a, = self.elect(["a"])
        one = self.supervise(a, "kill -HUP $$; kill -INT $$; echo lives; until [ -e end ]; do sleep 0.01; done; exit 7",
                             under=["sh", "-c", 'trap "" HUP INT; exec "$@"', "sh"])
        self.await_line("lives")
        one.send_signal(signal.SIGHUP)
        one.send_signal(signal.SIGINT)
        a.do("set", "x", "1")  # gives the signals time
        (self.place / "end").touch()
        self.assertEqual(one.wait(), 7)

    def test_a_fenced_program_does_not_wait_for_that_of_a_dead_primary(self):
        a, b, c = self.elect(["a", "b", "c"], "--stop", "3600")
        for node in (b, c):
            self.supervise(node, "echo fenced", "--fenced")
            self.supervise(node, "echo fenced job", "--fenced", "--job", "nightly")
            self.supervise(node, "echo too early")
        a.kill()
        self.await_line("fenced\n")
        self.await_line("fenced job")
        self.assertNotIn("too early", (self.place / "ran").read_text())


if __name__ == "__main__":
    main()
