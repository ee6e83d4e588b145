#!/usr/bin/env python3
"""Who counts as a member, and a node that starts empty: real processes, as in node_test.py.

usage: tests/node/members_test.py PATH_TO_WEFT [unittest arguments]"""
import json
import os
import re
import signal
import socket

from program import DATA, Case, Node, eventually, main


class Shown(Case):
    def test_an_address_that_the_machine_does_not_have_is_no_healthy_one(self):
        a = Node(self, "a", "--insecure-listen", listen="tcp://198.51.100.7:0")  # RFC 5737: nobody's
        self.assertRegex(a.do("status"), re.escape(a.url) + " .this machine does not have that address now")
        self.assertEqual(a.status()["listen_missing"], [a.url])
        shown = eventually("it warns", lambda: re.search("listen +warn .*", a.do("health")))
        self.assertIn(a.url, shown.group(0))
        self.assertEqual(a.weft("health", "--strict").returncode, DATA)
        b = Node(self, "b", "--http", "127.0.0.1:0")
        self.assertEqual(b.status()["listen_missing"], [])
        eventually("all is well", lambda: re.search("listen +pass +the check passed", b.do("health")))


class OwnUrl(Case):
    """The list of members is the same on every node, so each finds itself in it."""

    def counts_as_three(self, a, b, own):
        eventually("the own URL is known", lambda: "peer.self" in a.events())
        self.assertEqual(len(a.status()["peers"]), 2, own)
        a.do("set", "k", own, "--ack", "majority")
        a.do("set", "k", own, "--ack", "replicated=2")
        self.refused(a.weft("set", "k", "x", "--ack", "replicated=4"), DATA, "of 3 configured members")
        self.converged(a, b)

    def test_over_unix_in_any_spelling(self):
        (self.place / "link").symlink_to(self.place)
        b = Node(self, "b", listen=f"unix:{self.place}/b.sock")
        for number, spelling in enumerate(("{}/{}", "{}/./{}", "{}/link/{}", "{}/link//{}")):
            name = f"a{number}"
            own = "unix:" + spelling.format(self.place, f"{name}.sock")
            a = Node(self, name, "--peer", own, "--peer", b.url, "--peer", f"unix:{self.place}/nobody.sock",
                     listen=f"unix:{self.place}/{name}.sock")
            self.counts_as_three(a, b, own)
            a.stop()
            b.do("member remove", name)

    def test_over_tcp_in_any_spelling(self):
        b = Node(self, "b")
        first = Node(self, "a")
        url = first.url
        first.stop()
        # At 127.0.1.1, which Debian gives the host's name, nobody listens.
        for host in ("127.0.0.1", "localhost", socket.gethostname(), "127.0.1.1"):
            own = url.replace("127.0.0.1", host)
            a = Node(self, "a", "--peer", own, "--peer", b.url, "--peer", f"unix:{self.place}/nobody.sock", listen=url)
            self.counts_as_three(a, b, own)
            a.stop()
            os.unlink(f"{a.dir}.log")


    def test_nodes_of_one_machine_may_share_a_port(self):
        a = Node(self, "a", listen="tcp://127.0.1.1:0")
        b = Node(self, "b", "--peer", a.url, listen=a.url.replace("127.0.1.1", "127.0.1.2"))
        b.do("set", "k", "1", "--ack", "replicated=2")
        self.converged(a, b)


class StartsEmpty(Case):
    def test_removes_that_find_nothing_are_refused_until_the_state_is_here(self):
        a = Node(self, "a")
        lines = "".join(json.dumps({"id": n, "name": f"place {n}"}) + "\n" for n in range(30_000))
        a.do("import", "-", stdin=lines.encode())
        a.do("add", "tags", "red", "blue")
        b = Node(self, "b", "--peer", a.url)
        b.do("add", "tags", "green")
        for command in (("remove", "tags", "red"), ("delete", "29999")):
            # Where the state was here already, it did what it says.
            outcome = b.weft(command[0], *command[1:])
            if outcome.returncode == DATA:
                self.assertIn("outdated", outcome.err)
                self.assertIn("started empty", outcome.err)
                eventually("accepted", lambda: b.weft(command[0], *command[1:]).returncode == 0)
        self.assertFalse(b.status()["awaits_state"])
        self.assertNotIn("awaits", b.do("status"))
        self.assertIn("state.here", b.events())
        self.converged(a, b)
        self.assertEqual(a.value("tags"), ["blue", "green"])
        self.assertEqual(a.weft("get", "29999").returncode, DATA)

    def test_the_state_is_awaited_over_restarts_and_while_no_peer_is_reached(self):
        listen = f"unix:{self.place}/a.sock"
        a = Node(self, "a", listen=listen)
        a.do("add", "tags", "red")
        a.stop()
        b = Node(self, "b", "--peer", listen)
        for end in (b.kill, b.stop, None):
            eventually("nobody is there", lambda: b.status()["peers"][0]["state"] == "failed")
            b.do("add", "tags", "green", "blue")
            b.do("remove", "tags", "blue")
            self.refused(b.weft("remove", "tags", "red"), DATA, "outdated", "started empty")
            if end:
                end()
                b.start()
        a.start()
        eventually("accepted", lambda: b.weft("remove", "tags", "red").returncode == 0)
        self.converged(a, b)
        self.assertEqual(a.value("tags"), ["green"])

    def test_a_pause_does_not_bring_the_state(self):
        listen = f"unix:{self.place}/a.sock"
        a = Node(self, "a", listen=listen)
        a.do("add", "tags", "red")
        a.stop()
        b = Node(self, "b", "--peer", listen)
        b.do("add", "tags", "green")
        for command in ("link pause", "link resume"):
            b.do(command, listen)
            eventually(command, lambda: (b.status()["peers"][0]["state"] == "paused") == (command == "link pause"))
            self.refused(b.weft("remove", "tags", "red"), DATA, "outdated", "started empty")

    def test_the_first_node_of_a_cluster_takes_every_write_once_it_has_met_another(self):
        later = f"unix:{self.place}/later.sock"
        a = Node(self, "a", "--peer", later)
        a.do("add", "tags", "red")
        Node(self, "b", listen=later)
        eventually("it knows that it is the first", lambda: not a.status()["awaits_state"])
        a.do("remove", "tags", "blue")
        self.refused(a.weft("delete", "nothing"), DATA, "not_found")
        self.assertIn("state.none", a.events())

    def test_a_counter_whose_type_nobody_knows_is_not_made(self):
        listen = f"unix:{self.place}/a.sock"
        a = Node(self, "a", listen=listen)
        a.do("incr", "stock", "5", "--at-least", "0")
        a.do("incr", "seats", "5", "--at-most", "5")
        a.process.send_signal(signal.SIGSTOP)
        b = Node(self, "b", "--peer", listen)
        for key, by in ("stock", "-1"), ("seats", "1"):
            self.refused(b.weft("incr", key, by), DATA, "outdated", "--type counter")
        status, answer = b.ops({"op": "set", "key": "buyer", "value": "me"}, {"op": "incr", "key": "stock", "by": -1})
        self.assertGreaterEqual(status, 400)
        self.assertEqual(answer["error"]["code"], "outdated")
        b.do("set", "name", "Oslo")
        self.assertEqual(b.do("incr", "visits", "--type", "counter"), "1")
        self.assertEqual(b.do("incr", "visits"), "2")
        a.process.send_signal(signal.SIGCONT)
        eventually("it knows the counter", lambda: "bound_exceeded" in b.weft("incr", "stock", "-1").err)
        self.converged(a, b)
        self.assertEqual((a.value("stock"), a.value("seats"), a.value("visits")), (5, 5, 2))


    def test_the_first_node_counts_though_its_peers_are_not_there_yet(self):
        a = Node(self, "a", "--peer", f"unix:{self.place}/nobody.sock")
        self.assertEqual(a.do("incr", "visits"), "1")
        self.refused(a.weft("incr", "stock", "-1"), DATA, "outdated", "--type counter")


class Joins(Case):
    def test_a_removed_member_admits_no_new_node(self):
        a = Node(self, "a")
        b = Node(self, "b", "--join", a.url)
        eventually("b is listed", lambda: len(json.loads(a.do("members", "--json"))["members"]) == 2)
        b.stop()
        a.do("member remove", "b")
        b.start()
        eventually("b knows", lambda: "removed" in b.events())
        c = Node(self, "c", "--join", b.url)
        eventually("c is told", lambda: "join at another member" in c.events())
        self.assertTrue(c.status()["awaits_state"])

    def test_an_address_at_which_nobody_answers_is_shown(self):
        a = Node(self, "a", "--join", f"unix:{self.place}/nobody.sock")
        eventually("members names it", lambda: "nobody.sock" in a.do("members"))
        self.assertIn("nobody.sock", a.do("status"))
        a.do("set", "k", "v")
        alone = a.weft("set", "k", "w", "--ack", "majority", "--timeout", "0.5")
        self.assertNotEqual(alone.returncode, 0)
        self.assertIn("the list of members is not here", alone.err)

    def test_a_member_that_was_used_before_may_be_the_hub_at_once(self):
        listen = f"unix:{self.place}/a.sock"
        a = Node(self, "a", listen=listen)
        a.do("set", "k", "v")
        a.stop()
        a.start()
        b = Node(self, "b", "--join", listen)
        eventually("b has joined", lambda: b.weft("get", "k").returncode == 0)
        self.assertIn("star around a", a.do("topology set", "star", "--hub", "a"))
        eventually("b knows", lambda: "plan: star around a" in b.do("topology"))


if __name__ == "__main__":
    main()
