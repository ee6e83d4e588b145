#!/usr/bin/env python3
"""What a peak took goes back to the system, though the node that had it is quiet again.

usage: tests/node/memory_test.py PATH_TO_WEFT [unittest arguments]"""
import json
import pathlib
import re
import select
import socket
import unittest

from program import WEFT, Case, Node, UnixConnection, eventually, main

KEYS = 20_000
CLIENTS = 300
# A node that holds so little has some 20 MiB; the peaks below take 100 to 400.
QUIET_BYTES = 72 << 20


def resident_bytes(node):
    text = pathlib.Path(f"/proc/{node.process.pid}/status").read_text()
    return int(re.search(r"VmRSS:\s+(\d+)", text).group(1)) << 10


class Budget(Case):
    def test_a_write_that_adds_nothing_is_taken_also_first_after_a_start(self):
        node = Node(self, "a", listen=None)
        node.do("set", "filler", "x" * 100_000)
        node.do("set", "k", "hello")
        node.stop()
        node.start("--memory-bytes-max", "50KB")
        self.assertIn("over_budget", node.weft("set", "new", "1").err)
        node.do("set", "k", "hi")
        self.assertEqual(node.do("keys").split(), ["filler", "k"])


# The memory of sanitized programs is kept on purpose, to find who uses it too late.
@unittest.skipIf(b"__asan_init" in WEFT.read_bytes(), "a sanitizer keeps what was freed")
class Peaks(Case):
    def setUp(self):
        super().setUp()
        self.node = Node(self, "a", listen=None)

    def apply(self, operation):
        """Does it to all keys."""
        connection = UnixConnection(self.node.dir / "control.sock")
        for first in range(0, KEYS, 1_000):
            some = [{"key": f"k{n:06d}", **operation} for n in range(first, first + 1_000)]
            connection.request("POST", "/v1/ops?ack=memory", json.dumps(some))
            answer = connection.getresponse()
            self.assertEqual(answer.status, 200, answer.read())
            answer.read()
        connection.close()

    def write(self, content):
        self.apply({"op": "set", "value": content})

    def ask(self, target):
        """Sends a request, and takes nothing of the answer yet."""
        client = socket.socket(socket.AF_UNIX)
        self.addCleanup(client.close)
        client.connect(str(self.node.dir / "control.sock"))
        client.sendall(f"GET {target} HTTP/1.1\r\nHost: localhost\r\n\r\n".encode())
        return client

    def comes_back(self):
        eventually("the memory comes back", lambda: resident_bytes(self.node) < QUIET_BYTES)

    def test_what_many_watchers_took_comes_back(self):
        self.write("x" * 100)
        watchers = [self.ask("/v1/watch?from=state") for _ in range(CLIENTS)]
        eventually("the node works for them", lambda: resident_bytes(self.node) > QUIET_BYTES)
        self.write("y" * 100)
        readable, _, _ = select.select(watchers, [], [], 1)
        for watcher in readable:
            watcher.recv(1 << 20)
        for watcher in watchers:
            watcher.close()
        self.comes_back()

    def test_what_was_deleted_comes_back(self):
        self.write("x" * 5_000)
        self.assertGreater(resident_bytes(self.node), QUIET_BYTES)
        self.apply({"op": "delete"})
        self.comes_back()


if __name__ == "__main__":
    main()
