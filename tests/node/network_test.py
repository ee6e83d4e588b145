#!/usr/bin/env python3
"""Six real nodes, each in a network namespace of its own: links are cut, nodes are isolated and killed. Skipped,
with the reason, where namespaces are not allowed.

usage: tests/node/network_test.py PATH_TO_WEFT [unittest arguments]"""
import itertools
import os
import pathlib
import re
import socket
import subprocess
import sys
import time

from program import DATA, USAGE, WEFT, Case, Node, clean_environment, eventually, main, run

NAMES = "abcdef"
NET = "10.91.7"


def system(*words):
    outcome = subprocess.run(words, capture_output=True, text=True)
    if outcome.returncode != 0:
        raise OSError(f"{' '.join(words)}: {outcome.stderr.strip()}")


class Refused(Case):
    """What ends a start, so that a supervisor sees it."""

    def serve(self, *words):
        return run("serve", "--dir", self.place / "a", "--insecure-listen", *words)

    def test_a_port_of_another_process_may_become_free(self):
        with socket.create_server(("127.0.0.1", 0)) as other:
            where = f"127.0.0.1:{other.getsockname()[1]}"
            for words in (("--listen", f"tcp://{where}"), ("--http", where), ("--probe", where)):
                self.refused(self.serve(*words), DATA, where, "another process listens there")

    def test_a_port_that_the_node_itself_has_is_no_other_process(self):
        with socket.create_server(("127.0.0.1", 0)) as free:
            where = f"127.0.0.1:{free.getsockname()[1]}"
        for words in (("--listen", f"tcp://{where}"), ("--http", where), ("--probe", where)):
            outcome = self.serve("--listen", f"tcp://{where}", *words)
            self.refused(outcome, DATA, where, "this process listens there itself")
            self.assertNotIn("another process", outcome.err)

    def test_the_web_page_may_be_at_a_name_of_this_machine(self):
        self.refused(self.serve("--http", "no-such-name.invalid:0"), USAGE, "no-such-name.invalid")
        node = Node(self, "a", "--http", f"{socket.gethostname()}:0")
        self.assertIn("http://", node.ready)

    def test_an_address_that_no_machine_has_is_a_wrong_option(self):
        for words in (("--listen", "tcp://224.0.0.1:7411"), ("--http", "255.255.255.255:7480"),
                      ("--probe", "0.1.2.3:7481")):
            self.refused(self.serve(*words), USAGE, words[1].rpartition(":")[0].removeprefix("tcp://"))


class Spaces(Case):
    def setUp(self):
        super().setUp()
        self.switch = f"weft{os.getpid()}"
        try:  # what this test needs of the machine; what fails after it is a fault of the test
            self.make_space(self.switch)
            system("ip", "netns", "exec", self.switch, "nft", "list ruleset")
        except OSError as why:  # also where a program is missing
            self.skipTest(f"network namespaces do not work here: {why}")

    def make_space(self, space):
        system("ip", "netns", "add", space)
        self.addCleanup(subprocess.run, ["ip", "netns", "del", space], capture_output=True)
        system("ip", "-n", space, "link", "set", "lo", "up")


class Names(Spaces):
    """Nodes of one machine that has its own files in /etc."""

    def node(self, name, *words, **more):
        begin = 'for file in "$0"/*; do mount --bind "$file" "/etc/${file##*/}" || exit 99; done; exec "$@"'
        return Node(self, name, *words, **more,
                    under=("ip", "netns", "exec", self.switch, "sh", "-c", begin, self.place / "etc"))

    def etc(self, **files):
        (self.place / "etc").mkdir()
        for name, text in files.items():
            (self.place / "etc" / name.replace("_", ".")).write_text(text)

    def linked(self, node, names):
        eventually(f"linked with {names}", lambda: {p["name"] for p in node.status()["peers"]
                                                    if p["state"] == "active"} == set(names))

    def test_a_name_with_two_addresses_is_listened_at_by_both(self):
        self.etc(hosts="127.0.0.1 localhost\n::1 localhost ip6-localhost\n")
        a = self.node("a", listen="tcp://localhost:0")
        port = a.url.rpartition(":")[2]
        self.node("b", "--peer", f"tcp://127.0.0.1:{port}", listen=None)
        self.node("c", "--peer", f"tcp://[::1]:{port}", listen=None)
        self.linked(a, "bc")

    def test_a_silent_name_server_delays_only_its_own_names(self):
        self.etc(hosts="127.0.0.1 localhost peerb\n", nsswitch_conf="hosts: files dns\n",
                 resolv_conf="nameserver 127.0.0.1\noptions timeout:30 attempts:5\n")  # it asks for minutes
        deaf = subprocess.Popen(["ip", "netns", "exec", self.switch, sys.executable, "-c",
                                 "import socket, sys; s = socket.socket(type=socket.SOCK_DGRAM); "
                                 "s.bind(('127.0.0.1', 53)); print(flush=True); sys.stdin.read()"],
                                stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.addCleanup(deaf.communicate)
        deaf.stdout.readline()
        b = self.node("b")
        port = b.url.rpartition(":")[2]
        a = self.node("a", "--peer", "tcp://gone1.example:7411", "--peer", "tcp://gone2.example:7411",
                      "--peer", f"tcp://peerb:{port}", listen=None)
        self.linked(a, "b")
        b.kill()
        self.linked(a, "")
        b.words[b.words.index("--listen") + 1] = f"tcp://127.0.0.1:{port}"
        b.start()
        self.linked(a, "b")
        self.assertEqual(a.stop(), 0)


class Tour(Spaces):
    """Two machines. The tour has both on one, and says what the second one says elsewhere."""

    def test_its_lines_link_two_machines_over_tls(self):
        text = (pathlib.Path(__file__).resolve().parents[2] / "docs/tour.md").read_text()
        lines = re.search(r"```sh\n(weft secret new .*?)```", text, re.S).group(1).splitlines()
        self.assertIn("elsewhere: tls://rome:7413", lines[2])
        lines = [line.partition("#")[0].rstrip(" &").replace("//127.0.0.1", "//rome") for line in lines]
        other = self.switch + "o"
        self.make_space(other)
        system("ip", "-n", self.switch, "link", "add", "name", "net", "type", "veth", "peer", "name", "net",
               "netns", other)
        for number, space in enumerate((self.switch, other), 1):
            system("ip", "-n", space, "address", "add", f"{NET}.{number}/24", "dev", "net")
            system("ip", "-n", space, "link", "set", "net", "up")
        hosts = self.place / "hosts"
        hosts.write_text(f"127.0.0.1 localhost\n{NET}.1 rome\n")
        (self.place / "weft").symlink_to(WEFT)
        begin = f'mount --bind {hosts} /etc/hosts && cd {self.place} && PATH=.:$PATH exec "$@"'
        subprocess.run(["sh", "-c", f"cd {self.place} && ./{lines[0]}"], check=True)
        for space, line in ((self.switch, lines[1]), (other, lines[2])):
            words = ["ip", "netns", "exec", space, "sh", "-c", begin, "sh", *line.split()]
            node = subprocess.Popen(words, stdout=subprocess.PIPE, text=True, env=clean_environment())
            self.addCleanup(node.communicate)
            self.addCleanup(node.terminate)
            self.assertIn("ready: ", node.stdout.readline())
        self.assertEqual(run("set", "x", "1", "--dir", self.place / "rome").returncode, 0)
        eventually("kyiv has it", lambda: run("get", "x", "--dir", self.place / "kyiv").out == "1\n")


class Network(Spaces):
    """A switch, and a cable from it to each node."""

    def setUp(self):
        super().setUp()
        self.connect_all()

    def space(self, name):
        return f"{self.switch}{name}"

    def connect_all(self):
        system("ip", "-n", self.switch, "link", "add", "name", "switch0", "type", "bridge")
        system("ip", "-n", self.switch, "link", "set", "switch0", "up")
        for number, name in enumerate(NAMES, 1):
            space = self.space(name)
            self.make_space(space)
            system("ip", "-n", self.switch, "link", "add", "name", f"to-{name}", "type", "veth", "peer", "name", "net",
                   "netns", space)
            system("ip", "-n", self.switch, "link", "set", f"to-{name}", "master", "switch0", "up")
            system("ip", "-n", space, "address", "add", f"{NET}.{number}/24", "dev", "net")
            system("ip", "-n", space, "link", "set", "net", "up")
            system("ip", "netns", "exec", space, "nft", "add table inet test; "
                   "add chain inet test in { type filter hook input priority 0; }")

    def address(self, name):
        return f"{NET}.{NAMES.index(name) + 1}"

    def cut(self, one, other):
        for here, there in ((one, other), (other, one)):
            system("ip", "netns", "exec", self.space(here), "nft",
                   f"add rule inet test in ip saddr {self.address(there)} drop")

    def heal(self, *names):
        for name in names:
            system("ip", "netns", "exec", self.space(name), "nft", "flush chain inet test in")

    def plug(self, name, state):
        system("ip", "-n", self.switch, "link", "set", f"to-{name}", state)

    def cluster(self):
        nodes = {}
        for name in NAMES:
            words = ["--join", nodes["a"].url] if nodes else []
            nodes[name] = Node(self, name, "--insecure-listen", *words, listen=f"tcp://{self.address(name)}:7411",
                               under=("ip", "netns", "exec", self.space(name)))
        for name, node in nodes.items():
            eventually("everybody is linked with everybody", lambda: self.linked(node) == set(NAMES) - {name})
        return nodes

    def linked(self, node):
        return {p["name"] for p in node.status()["peers"] if p["state"] == "active"}

    def count(self, node, key):
        return node.weft("get", key).out.strip()

    def passes(self, sender, receiver):
        """A change of one comes to the other; says how fast, and asserts nothing about that."""
        count = sender.do("incr", "passed")
        begun = time.monotonic()
        eventually("it came", lambda: self.count(receiver, "passed") == count)
        print(f"{time.monotonic() - begun:.3f} s from one to the other")

    def container(self, name, *words):
        """Listens at all addresses, as in a container."""
        return Node(self, name, "--insecure-listen", *words, listen="tcp://0.0.0.0:7411",
                    under=("ip", "netns", "exec", self.space(name)))

    def state_of(self, node, name):
        return next((m["state"] for m in node.http("GET", "/v1/members")[1]["members"] if m["name"] == name), None)

    def cannot_be_dialed(self, name):
        system("ip", "netns", "exec", self.space(name), "nft",
               "add rule inet test in tcp flags & (syn | ack) == syn reject with tcp reset")

    def test_members_that_listen_everywhere_learn_where_they_are_reached(self):
        join = "--join", f"tcp://{self.address('a')}:7411"
        a, b, c = self.container("a"), self.container("b", *join), self.container("c", *join)
        eventually("b and c are linked", lambda: self.linked(b) == {"a", "c"})
        urls = {m["name"]: m["url"] for m in b.http("GET", "/v1/members")[1]["members"]}
        self.assertEqual(urls, {name: f"tcp://{self.address(name)}:7411" for name in "abc"})
        a.kill()
        self.passes(b, c)
        b.stop()
        b.start()  # with the address that the list has
        eventually("b and c are linked again", lambda: self.linked(c) == {"b"})
        self.assertNotIn("member.no_address", b.events() + c.events())

    def test_members_that_cannot_be_dialed_are_told_and_not_behind(self):
        for name in "bc":
            self.cannot_be_dialed(name)
        join = "--join", f"tcp://{self.address('a')}:7411"
        a, b, c = self.container("a"), self.container("b", *join), self.container("c", *join)
        for node in (b, c):
            eventually("it is told what to do", lambda: re.search("member.no_address.*--advertise", node.events()))
        self.passes(b, c)
        eventually("a has their links", lambda: self.linked(a) == {"b", "c"})
        eventually("nobody expects their link", lambda: self.state_of(b, "c") == self.state_of(c, "b") == "relayed")
        self.assertIsNone(b.peer("c"))  # so it cannot count as behind

    def test_an_address_that_comes_after_the_start_is_used(self):
        system("ip", "-n", self.space("a"), "address", "flush", "dev", "net")
        where = self.address("a")
        a = Node(self, "a", "--insecure-listen", "--http", f"{where}:7480", "--probe", f"{where}:7481",
                 listen=f"tcp://{where}:7411", under=("ip", "netns", "exec", self.space("a")))
        a.do("incr", "n")
        eventually("it says so of all three", lambda: a.events().count("listen.address_missing") == 3)
        b = Node(self, "b", "--join", a.url, listen=None, under=("ip", "netns", "exec", self.space("b")))
        system("ip", "-n", self.space("a"), "address", "add", f"{where}/24", "dev", "net")
        eventually("b has joined", lambda: self.count(b, "n") == "1")
        eventually("it says so", lambda: a.events().count("listen.address_here") == 3)

    def test_a_cut_link_is_gone_round_and_used_again(self):
        nodes = self.cluster()
        a, b = nodes["a"], nodes["b"]
        self.cut("a", "b")
        self.passes(a, b)
        self.passes(b, a)
        eventually("the link is down", lambda: "b" not in self.linked(a) and "a" not in self.linked(b))
        self.assertGreater(a.peer("b")["lag_ms"], 0)
        self.passes(a, b)
        self.heal("a", "b")
        eventually("the link is used again", lambda: "b" in self.linked(a))
        self.converged(*nodes.values())

    def test_an_isolated_node_goes_on_and_loses_nothing(self):
        nodes = self.cluster()
        lonely = nodes["f"]
        self.plug("f", "down")
        for node in nodes.values():
            node.do("incr", "n", "10")
        eventually("the others are equal", lambda: self.count(nodes["e"], "n") == "50")
        self.assertEqual(self.count(lonely, "n"), "10")
        eventually("nobody is there", lambda: not self.linked(lonely))
        self.plug("f", "up")
        eventually("all came", lambda: {self.count(node, "n") for node in nodes.values()} == {"60"})
        self.converged(*nodes.values())

    def test_a_tree_that_falls_apart_syncs_over_one_bridge_between_leaves(self):
        nodes = self.cluster()
        self.assertIn("tree from a", nodes["a"].do("topology set", "tree", "--fan-out", 2, "--hub", "a"))
        eventually("a tree", lambda: sum(len(self.linked(node)) for node in nodes.values()) == 10)
        tree = {name: self.linked(node) for name, node in nodes.items()}

        def side(name, without):
            return {name}.union(*(side(other, name) for other in tree[name] - {without}))
        below = next(name for name in sorted(tree["a"]) if len(tree[name]) > 1)
        halves = side("a", below), side(below, "a")
        bridge = tuple(min(name for name in half if len(tree[name]) == 1) for half in halves)
        for pair in itertools.product(*halves):
            if pair != bridge:
                self.cut(*pair)
        self.passes(nodes["a"], nodes[below])
        eventually("the bridge is linked", lambda: bridge[1] in self.linked(nodes[bridge[0]]))
        nodes[below].do("incr", "n", "--ack", "replicated=6")
        self.heal(*NAMES)
        eventually("only the tree is left", lambda: {name: self.linked(node) for name, node in nodes.items()} == tree)
        self.converged(*nodes.values())

    def test_a_killed_hub_and_a_killed_leaf_lose_nothing_that_was_acknowledged(self):
        nodes = self.cluster()
        nodes["a"].do("topology set", "star", "--hub", "c")
        leaf = nodes["b"]
        eventually("a star", lambda: self.linked(leaf) == {"c"})
        expected = 0
        living = dict(nodes)
        for down in ("c", "e"):
            living.pop(down).kill()
            for node in living.values():
                expected += 1
                node.do("incr", "n", "--ack", "majority")  # four of six are enough
        for down in ("c", "e"):
            nodes[down].start()
        eventually("all came", lambda: {self.count(node, "n") for node in nodes.values()} == {str(expected)})
        self.converged(*nodes.values())


if __name__ == "__main__":
    main()
