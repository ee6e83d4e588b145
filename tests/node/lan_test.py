#!/usr/bin/env python3
"""`--join lan:` with real nodes. Multicast is sent only inside network namespaces that the test makes; where that
is not allowed, the tests are skipped. They print how long the members took, and do not judge it.

usage: tests/node/lan_test.py PATH_TO_WEFT [unittest arguments]"""
import subprocess
import time

from network_test import Spaces, system
from program import DONE, PYTHON, USAGE, Case, Node, eventually, main, run

EVERYWHERE = "tls://0.0.0.0:7411"
GROUP = """
import socket, sys
group = ("224.0.0.251", 5353)
udp = socket.socket(type=socket.SOCK_DGRAM)
udp.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
udp.bind(group)
own = socket.inet_aton(sys.argv[1])
udp.setsockopt(socket.IPPROTO_IP, socket.IP_ADD_MEMBERSHIP, socket.inet_aton(group[0]) + own)
udp.setsockopt(socket.IPPROTO_IP, socket.IP_MULTICAST_IF, own)
print("ready", flush=True)
"""
# Prints the sender and the bytes of each packet.
LISTENER = GROUP + """
while True:
    packet, sender = udp.recvfrom(9000)
    print(sender[0], packet.hex(), flush=True)
"""
# Repeats the packets of others as its own: whole, cut short, and with a pointer that loops.
PARROT = GROUP + """
while True:
    packet, sender = udp.recvfrom(9000)
    if sender[0] != sys.argv[1]:
        for wrong in (packet, packet[:-3], packet[:12] + bytes([192, 12]) + packet[14:], b"", bytes(9001)):
            udp.sendto(wrong, group)
        print("repeated", flush=True)
"""
ONE_SHOT = GROUP.replace("udp.bind(group)", "") + r"""
import select
while not select.select([udp], [], [], 0.2)[0]:
    udp.sendto(b"id\0\0\0\1" + bytes(6) + b"\5_weft\4_tcp\5local\0\0\x0c\0\1", group)
print(udp.recv(9000).hex(), flush=True)
"""
BROWSER = """
import sys, zeroconf
def changed(zeroconf, service_type, name, state_change):
    found = state_change.name == "Added" and zeroconf.get_service_info(service_type, name, 50_000)
    print(state_change.name, *((*found.parsed_addresses(), found.port) if found else ()), flush=True)
zeroconf.ServiceBrowser(zeroconf.Zeroconf([sys.argv[1]]), "_weft._tcp.local.", handlers=[changed])
print("ready", flush=True)
sys.stdin.read()
"""


def new_secret(file):
    run("secret", "new", file)
    return file


class Refused(Case):
    """These end before anything is sent."""

    def test_what_cannot_work_is_refused_with_the_remedy(self):
        keyed = ("--secret", new_secret(self.place / "secret"))
        for words, remedy in ((("--join", "lan:"), "weft secret new"),
                              ((*keyed, "--peer", "lan:"), "only with --join"),
                              ((*keyed, "--advertise", "lan:", "--join", "lan:"), "only with --join"),
                              ((*keyed, "--join", "lan"), "write lan:"),
                              ((*keyed, "--listen", "lan:"), "--listen tls://0.0.0.0"),
                              ((*keyed, "--join", "lan://host:7411"), "lan:eth0")):
            self.refused(run("serve", "--dir", self.place / "a", *words), USAGE, remedy)


class Lan(Spaces):
    """A switch. Each machine has a cable to it, and no route beyond its subnet."""

    def setUp(self):
        super().setUp()
        system("ip", "-n", self.switch, "link", "add", "name", "switch0", "type", "bridge", "mcast_snooping", "0")
        system("ip", "-n", self.switch, "link", "set", "switch0", "up")
        self.addresses = {}
        self.secret = new_secret(self.place / "secret")

    def on(self, machine):
        """The words that run a command on that machine, which is made at the first call."""
        space = self.switch + machine
        if machine not in self.addresses:
            self.make_space(space)
            system("ip", "-n", self.switch, "link", "add", "name", f"to-{machine}", "type", "veth", "peer", "name",
                   "net", "netns", space)
            system("ip", "-n", self.switch, "link", "set", f"to-{machine}", "master", "switch0", "up")
            system("ip", "-n", space, "link", "set", "net", "up")
            self.give_address(machine, f"10.91.8.{len(self.addresses) + 1}")
        return ("ip", "netns", "exec", space)

    def give_address(self, machine, address):
        system("ip", "-n", self.switch + machine, "-4", "address", "flush", "dev", "net")
        system("ip", "-n", self.switch + machine, "address", "add", f"{address}/24", "dev", "net")
        self.addresses[machine] = address

    def member(self, name, *words, machine=None, secret=None, listen=EVERYWHERE, join="lan:"):
        keys = () if "--tls-cert" in words else ("--secret", secret or self.secret)
        return Node(self, name, *keys, *(("--join", join) if join else ()), *words, listen=listen,
                    under=self.on(machine or name))

    def script(self, machine, text):
        """Runs a Python program there. Gives a function that reads the lines that it has printed."""
        under = self.on(machine)
        file = self.place / f"{machine}.out"
        with file.open("w") as out:
            process = subprocess.Popen([*under, PYTHON, "-c", text, self.addresses[machine]], stdin=subprocess.PIPE,
                                       stdout=out)
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        eventually("the program runs", lambda: "ready" in file.read_text())
        return lambda: [line for line in file.read_text().splitlines() if line != "ready"]

    @staticmethod
    def listed(node):
        return {one["name"]: one for one in node.http("GET", "/v1/members")[1]["members"]}

    def one_cluster(self, *nodes):
        names = {one.dir.name for one in nodes}
        eventually("all list each other", lambda: all(set(self.listed(one)) == names for one in nodes))

    def spread(self, key, *nodes):
        for one in nodes:
            self.assertEqual(one.ops({"op": "incr", "key": key})[0], 200)
        eventually("all have all writes", lambda: all(
            one.http("GET", f"/v1/objects/{key}")[1].get("value") == len(nodes) for one in nodes))

    @staticmethod
    def warns(node, words):
        eventually(words, lambda: any(words in one for one in node.status()["join_warnings"]))


class Members(Lan):
    def test_five_form_one_cluster_and_find_each_other_again_at_other_addresses(self):
        for name in "abcde":
            self.on(name)
        began = time.monotonic()
        nodes = [self.member(name, *(["--new-cluster"] if name == "c" else [])) for name in "abcde"]
        self.one_cluster(*nodes)
        print(f"one cluster after {time.monotonic() - began:.1f} s")
        self.spread("first", *nodes)
        nodes[2].words.remove("--new-cluster")
        for subnet, stopped in ((9, False), (10, True)):
            for one in nodes if stopped else ():
                one.kill()
            began = time.monotonic()
            for number, name in enumerate("abcde"):
                self.give_address(name, f"10.91.{subnet}.{50 - number}")
            for one in nodes if stopped else ():
                one.start()
            self.spread(f"in{subnet}", *nodes)
            print(f"writes spread {time.monotonic() - began:.1f} s after the change; stopped meanwhile: {stopped}")
            urls = {name: f"tls://{address}:7411" for name, address in self.addresses.items()}
            eventually("the new addresses", lambda urls=urls: urls == {
                name: one["url"] for name, one in self.listed(nodes[0]).items()})
            print(f"the list is right after {time.monotonic() - began:.1f} s")
        for one in nodes:
            eventually("no warning", lambda one=one: one.status()["join_warnings"] == [])

    def test_strangers_are_never_dialed_and_wrong_packets_do_no_harm(self):
        repeated = self.script("parrot", PARROT)
        strangers = [self.member("x", "--new-cluster", secret=new_secret(self.place / "other")),
                     self.member("y", "--new-cluster", "--cluster", "other")]
        for machine in ("x", "y", "parrot"):
            system(*self.on(machine), "nft", "add table inet test; add chain inet test in "
                   "{ type filter hook input priority 0; }; add rule inet test in tcp dport 7411 counter")
        b = self.member("b")
        self.warns(b, "Other weft nodes do, but their secret or their cluster's name")
        eventually("no advice to found a cluster", lambda: "--new-cluster" not in str(b.status()["join_warnings"]))
        a, c = self.member("a", "--new-cluster"), self.member("c")
        self.one_cluster(a, b, c)
        self.spread("n", a, b, c)
        self.assertTrue(repeated())
        for machine in ("x", "y", "parrot"):
            self.assertIn("counter packets 0 ", subprocess.check_output([*self.on(machine), "nft", "list ruleset"],
                                                                        text=True), machine)
        self.assertEqual([self.listed(one) for one in strangers], [{}, {}])

    def test_only_members_of_a_cluster_answer_and_no_packet_names_one(self):
        heard = self.script("listener", LISTENER)
        shop = ("--cluster", "bakery")
        unasked = self.member("z", "--new-cluster", *shop, join=None)
        waiting = [self.member(name, *shop) for name in ("till1", "till2")]
        for one in waiting:
            for words in ("no member answers on net", "UDP port 5353", "--new-cluster"):
                self.warns(one, words)
        self.assertEqual({bytes.fromhex(line.split()[1])[2] for line in heard()}, {0}, "only questions")
        self.one_cluster(*waiting, self.member("office", "--new-cluster", *shop))
        self.assertNotIn(self.addresses["z"], {line.split()[0] for line in heard()})
        self.assertEqual(self.listed(unasked), {})
        packets = b"".join(bytes.fromhex(line.split()[1]) for line in heard())
        self.assertIn(b"m=", packets)
        for word in (b"till", b"office", b"bakery"):
            self.assertNotIn(word, packets)

    def test_members_share_a_machine_only_dial_or_have_other_addresses_too(self):
        a = self.member("a", "--new-cluster", listen="tls://0.0.0.0:0")
        beside = self.member("beside", machine="a", listen=f"tls://{self.addresses['a']}:7500", join="lan:net")
        laptop = self.member("laptop", listen=None)
        system(*self.on("deaf"), "nft", "add table inet test; add chain inet test in "
               "{ type filter hook input priority 0; }; add rule inet test in udp dport 5353 drop")
        deaf = self.member("deaf", "--join", beside.url)
        self.one_cluster(a, beside, laptop, deaf)
        self.spread("n", a, beside, laptop, deaf)
        for one in (a, beside, laptop, deaf):
            eventually("no warning", lambda one=one: one.status()["join_warnings"] == [])

    def test_members_are_found_beside_forty_other_networks(self):
        self.on("a")
        for i in range(40):
            system(*self.on("a"), "sh", "-ec", f"ip link add br{i} up type veth peer name far{i}; "
                   f"ip link set far{i} up; ip address add 172.18.{i}.1/24 dev br{i}")
        b = self.member("b", "--new-cluster")
        self.one_cluster(self.member("a"), b)

    def test_members_of_one_machine_need_no_network(self):
        a = self.member("a", "--new-cluster")
        system(*self.on("a"), "sh", "-ec", "ip link set lo up; ip -4 address flush dev net")
        beside = self.member("beside", machine="a", listen="tls://0.0.0.0:7500", join="lan:net")
        self.one_cluster(a, beside)
        self.give_address("a", self.addresses["a"])
        self.spread("n", a, beside, self.member("c"))

    def test_a_one_shot_question_is_answered_by_unicast(self):
        self.member("a", "--new-cluster")
        answer = bytes.fromhex(eventually("an answer", self.script("asker", ONE_SHOT))[0])
        name = b"\5_weft\4_tcp\5local\0\0\x0c\0\1"
        self.assertEqual(answer[:60], b"id\x84\0\0\1\0\5\0\0\0\0" + 2 * name + b"\0\0\0\x0a")

    def test_members_with_certificates_find_each_other(self):
        def openssl(*words):
            subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", *words], cwd=self.place,
                           check=True, capture_output=True)
        openssl("-subj", "/CN=authority", "-keyout", "ca.key", "-out", "ca.pem")
        nodes = []
        for name in "ab":
            openssl("-subj", f"/CN={name}", "-keyout", f"{name}.key", "-out", f"{name}.pem", "-CA", "ca.pem",
                    "-CAkey", "ca.key")
            nodes.append(self.member(name, "--tls-cert", self.place / f"{name}.pem", "--tls-key",
                                     self.place / f"{name}.key", "--tls-ca", self.place / "ca.pem",
                                     *([] if nodes else ["--new-cluster"])))
        self.one_cluster(*nodes)

    def test_a_second_cluster_with_the_same_name_and_secret_is_reported(self):
        a, b = self.member("a", "--new-cluster"), self.member("b")
        self.one_cluster(a, b)
        self.on("c")
        system("ip", "-n", self.switch, "link", "set", "to-c", "nomaster")
        c = self.member("c", "--new-cluster")
        c.do("topology set", "mesh")
        c.do("set", "k", 1, "--ack", "majority")
        c.stop()
        c.words.remove("--new-cluster")
        system("ip", "-n", self.switch, "link", "set", "to-c", "master", "switch0")
        c.start()
        for one in (a, b):
            self.warns(one, f"tls://{self.addresses['c']}:7411 belongs to a second cluster")
        eventually("an event", lambda: "lan.other_cluster" in a.events())
        c.kill()
        eventually("the warning ends", lambda: a.status()["join_warnings"] == [])

    def test_a_removed_member_does_not_answer(self):
        a, b = self.member("a", "--new-cluster"), self.member("b")
        self.one_cluster(a, b)
        a.do("member remove", "b")
        eventually("b knows it", lambda: "member.removed" in b.events())
        a.stop()
        b.stop()
        b.start("--new-cluster")
        self.warns(self.member("c"), "no member answers on net")

    def test_a_browser_lists_the_members(self):
        if subprocess.run([PYTHON, "-c", "import zeroconf"], capture_output=True).returncode != 0:
            self.skipTest("python3-zeroconf is not installed")
        a, b = self.member("a", "--new-cluster"), self.member("b")
        self.one_cluster(a, b)
        seen = self.script("a", BROWSER)  # which shares the port with the node there
        eventually("both", lambda: {f"Added {self.addresses[name]} 7411" for name in "ab"} <= set(seen()))
        self.assertEqual(b.stop(), DONE)
        eventually("its goodbye", lambda: "Removed" in seen())


class Hindrances(Lan):
    def test_each_is_named_and_the_node_goes_on_when_it_ends(self):
        a = self.member("a", "--new-cluster")
        a.stop()
        a.start()
        self.assertNotIn("cluster.not_new", a.events())
        under = self.on("b")
        system("ip", "-n", self.switch + "b", "-4", "address", "flush", "dev", "net")
        hog = subprocess.Popen([*under, PYTHON, "-c", "import socket, sys; s = socket.socket(type=socket.SOCK_DGRAM); "
                                "s.bind(('', 5353)); print(flush=True); sys.stdin.read()"],
                               stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.addCleanup(hog.kill)
        hog.stdout.readline()
        b = self.member("b")
        self.warns(b, "no interface is up with an IPv4 address")
        self.give_address("b", self.addresses["b"])
        self.warns(b, "another mDNS program does not share it")
        system(*self.on("a"), "nft", "add table inet test; add chain inet test in "
               "{ type filter hook input priority 0; }; add rule inet test in tcp dport 7411 reject with tcp reset")
        hog.communicate()
        self.warns(b, f"a member answers, but its link fails: tls://{self.addresses['a']}:7411")
        system(*self.on("a"), "nft", "flush ruleset")
        self.one_cluster(a, b)
        self.assertEqual(b.events().count("lan.unusable"), 1)

    def test_a_wrong_interface_and_a_wrong_listener_are_named(self):
        self.warns(self.member("a", join="lan:eth9"), "no interface named eth9")
        b = self.member("b", "--new-cluster", listen="wss://0.0.0.0:7411")
        eventually("a warning", lambda: "lan.not_announced" in b.events())


if __name__ == "__main__":
    main()
