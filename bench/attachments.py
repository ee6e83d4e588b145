#!/usr/bin/env python3
"""Attachments with real processes: beside many slow clients, among many files, and over a far link.

usage: bench/attachments.py [clients|files|far ...] [--weft PROGRAM] [--rounds N]"""
import argparse
import contextlib
import http.client
import json
import os
import pathlib
import queue
import re
import socket
import statistics
import subprocess
import tempfile
import threading
import time
from collections.abc import Callable, Iterator

Figures = dict[str, float]


class Node:
    """A process of `weft serve`, with HTTP on loopback."""

    def __init__(self, weft: str, directory: str, *options: str) -> None:
        self.weft, self.dir = weft, directory
        self.process = subprocess.Popen([weft, "serve", "--dir", directory, "--http", "127.0.0.1:0", *options],
                                        stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
        assert self.process.stdout
        self.ports = dict(re.findall(r"(\w+)://127.0.0.1:(\d+)", self.process.stdout.readline()))

    def run(self, *words: str) -> None:
        subprocess.run([self.weft, *words, "--dir", self.dir], check=True, capture_output=True)

    def ask(self, method: str, target: str, body: bytes | None = None) -> bytes:
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", int(self.ports["http"]), timeout=60)) as line:
            line.request(method, "/v1/" + target, body)
            answer = line.getresponse()
            assert answer.status == 200, answer.read()
            return answer.read()

    def attach(self, count: int) -> None:
        for number in range(count):
            self.ask("PUT", f"attachments/photo:{number}?area=a&ack=memory", os.urandom(2_000))

    def wait_for_files(self, count: int) -> None:
        """Looks at the folder, because a request would cost the node time."""
        folder = self.dir + "/attachments"
        while not os.path.isdir(folder) or sum(".new-" not in name for name in os.listdir(folder)) != count:
            time.sleep(0.1)

    def processor_s(self) -> float:
        fields = pathlib.Path(f"/proc/{self.process.pid}/stat").read_text().rsplit(")", 1)[1].split()
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")

    def memory_mb(self, field: str) -> float:
        status = pathlib.Path(f"/proc/{self.process.pid}/status").read_text()
        return int(re.findall(field + r":\s+(\d+)", status)[0]) * 1024 / 1e6


class Site:
    """The nodes of one round, of which the first serves devices."""

    def __init__(self, weft: str, stack: contextlib.ExitStack) -> None:
        self.weft, self.stack = weft, stack
        self.place = stack.enter_context(tempfile.TemporaryDirectory())
        self.nodes: list[Node] = []
        subprocess.run([weft, "secret", "new", self.place + "/key"], check=True, capture_output=True)
        self.hub = self.start("hub", "--listen-devices", "tls://127.0.0.1:0", "--device-key", self.place + "/key")

    def start(self, name: str, *options: str) -> Node:
        self.nodes.append(Node(self.weft, f"{self.place}/{name}", "--name", name, *options))
        self.stack.callback(self.stack.enter_context(self.nodes[-1].process).kill)
        return self.nodes[-1]

    def offline_device(self, port: str) -> Node:
        file = self.place + "/invitation"
        self.hub.run("device", "add", "tab", "--write", "a", "--file", file, "--address", f"tls://127.0.0.1:{port}")
        out = self.start("tab", "--invitation", file)
        out.ask("POST", "ops?area=a&ack=replicated%3D2", json.dumps([{"op": "set", "key": "k", "value": 1}]).encode())
        out.run("link", "pause", "hub")
        return out

    def settled_processor_s(self) -> float:
        """Of all nodes, once they are idle."""
        before = -1.0
        while (now := sum(one.processor_s() for one in self.nodes)) - before > 0.03:
            before = now
            time.sleep(0.5)
        return now


def clients(new_site: Callable[[], Site]) -> Figures:
    site = new_site()
    before_mb = site.hub.memory_mb("VmRSS")
    site.hub.ask("PUT", "attachments/video", os.urandom(20 << 20))
    for number in range(250):
        slow = site.stack.enter_context(socket.socket())
        slow.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 8192)
        slow.settimeout(60)
        slow.connect(("127.0.0.1", int(site.hub.ports["http"])))
        head = b" /v1/attachments/video HTTP/1.1\r\nHost: 127.0.0.1\r\n"
        if number < 50:  # each stalls just before the end of a part
            slow.sendall(b"PUT" + head + b"Content-Length: 20000000\r\n\r\n" + bytes(4_100_000))
        else:
            slow.sendall(b"GET" + head + b"\r\n")
            assert b" 200" in slow.recv(12)
    photo = os.urandom(3_000_000)
    began = time.monotonic()
    site.hub.ask("PUT", "attachments/photo", photo)
    between = time.monotonic()
    assert site.hub.ask("GET", "attachments/photo") == photo
    return {"a photo goes up beside 250 slow clients, s": between - began,
            "it comes down, s": time.monotonic() - between,
            "the node has grown by, MB": site.hub.memory_mb("VmHWM") - before_mb}


def costs_ms(site: Site, count: int) -> Figures:
    out: Figures = {}

    @contextlib.contextmanager
    def measured(name: str) -> Iterator[None]:
        before = site.settled_processor_s()
        yield
        out[name] = (site.settled_processor_s() - before) * 1000 / count

    tab = site.offline_device(site.hub.ports["tls"])
    with measured("attaching"):
        tab.attach(count)
    with measured("syncing"):
        tab.run("link", "resume", "hub")
        site.hub.wait_for_files(count)
    with measured("backing up"):
        site.hub.run("backup", site.place + "/backups")
    site.hub.run("delete", "--prefix", "photo:1", "--area", "a", "--yes")  # about half of them
    with measured("collecting"):
        site.hub.run("attachments", "collect", "--unused", "0")
        for node in site.nodes:
            node.wait_for_files(sum(not str(number).startswith("1") for number in range(count)))
    return out


def files(new_site: Callable[[], Site]) -> Figures:
    few, many = costs_ms(new_site(), 2_000), costs_ms(new_site(), 20_000)
    return {**{f"{name}, processor ms for each of 2,000 files": few[name] for name in few},
            **{f"{name}, ratio at 20,000 files": many[name] / few[name] for name in few}}


def pass_on_late(source: socket.socket, sink: socket.socket) -> None:
    """One direction of a link with a round trip of 300 ms."""
    under_way: queue.Queue[tuple[float, bytes]] = queue.Queue()

    def take() -> None:
        with contextlib.suppress(OSError):
            while data := source.recv(1 << 16):
                under_way.put((time.monotonic() + 0.15, data))
        under_way.put((0, b""))

    threading.Thread(target=take, daemon=True).start()
    with contextlib.suppress(OSError):
        for due, data in iter(under_way.get, (0, b"")):
            time.sleep(max(0, due - time.monotonic()))
            sink.sendall(data)
        sink.shutdown(socket.SHUT_RDWR)


def far(new_site: Callable[[], Site]) -> Figures:
    site = new_site()
    relay = site.stack.enter_context(socket.create_server(("127.0.0.1", 0)))

    def serve() -> None:
        with contextlib.suppress(OSError):
            while True:
                ends = relay.accept()[0], socket.create_connection(("127.0.0.1", int(site.hub.ports["tls"])))
                for way in (ends, ends[::-1]):
                    threading.Thread(target=pass_on_late, args=way, daemon=True).start()

    threading.Thread(target=serve, daemon=True).start()
    tab = site.offline_device(str(relay.getsockname()[1]))
    tab.attach(1_000)
    began = time.monotonic()
    tab.run("link", "resume", "hub")
    site.hub.wait_for_files(1_000)
    return {"files a second over a round trip of 300 ms": 1_000 / (time.monotonic() - began)}


def main() -> None:
    measures = {one.__name__: one for one in (clients, files, far)}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("names", nargs="*", default=list(measures))
    parser.add_argument("--weft", default=str(pathlib.Path(__file__).parent.parent / "build/release/node/weft"))
    parser.add_argument("--rounds", type=int, default=3)
    args = parser.parse_args()
    for name in args.names:
        rounds = []
        for _ in range(args.rounds):
            with contextlib.ExitStack() as stack:
                rounds.append(measures[name](lambda: Site(args.weft, stack)))
        for row in rounds[0]:
            print(f"{row:<56}{statistics.median(one[row] for one in rounds):8.2f}", flush=True)


if __name__ == "__main__":
    main()
