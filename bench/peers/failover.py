#!/usr/bin/env python3
"""How long after its primary was killed, or has hung, does a cluster acknowledge a write again? weft beside etcd.

Three members of each, with their default settings. They link through proxies that delay all bytes, and the end of
a connection, by half a round trip. Clients ask the two others every 10 ms, without that delay.

usage: bench/peers/failover.py PATH_TO_WEFT [--times N] [--round-trips MS...]   needs Debian's etcd-server"""
import argparse
import asyncio
import contextlib
import json
import pathlib
import signal
import socket
import statistics
import subprocess
import tempfile
import time
from collections.abc import Awaitable, Callable, Coroutine
from typing import Any

ASKS_EVERY_S = 0.01
PATIENCE_S = 60
tasks: set[asyncio.Task[Any]] = set()


def in_background(work: Coroutine[Any, Any, Any]) -> asyncio.Task[Any]:
    task = asyncio.create_task(work)
    tasks.add(task)
    task.add_done_callback(tasks.discard)
    return task


def free_port() -> int:
    """The system gives it to nobody else for a minute, because a connection to it has just ended."""
    with socket.create_server(("127.0.0.1", 0)) as server, socket.create_connection(server.getsockname()):
        server.accept()[0].close()
        return int(server.getsockname()[1])


async def pass_on(source: asyncio.StreamReader, to: asyncio.StreamWriter, delay_s: float) -> None:
    line: asyncio.Queue[tuple[float, bytes]] = asyncio.Queue()

    async def deliver() -> None:
        while True:
            due, data = await line.get()
            await asyncio.sleep(due - time.monotonic())
            if not data or to.is_closing():
                return to.close()
            to.write(data)

    in_background(deliver())
    with contextlib.suppress(OSError):
        while data := await source.read(1 << 16):
            line.put_nowait((time.monotonic() + delay_s, data))
    line.put_nowait((time.monotonic() + delay_s, b""))


class Member:
    def __init__(self, place: pathlib.Path, name: str) -> None:
        self.dir, self.name = place / name, name
        self.client, self.peer, self.proxy = free_port(), free_port(), free_port()

    async def open_proxy(self, delay_s: float) -> asyncio.AbstractServer:
        async def connect(source: asyncio.StreamReader, to: asyncio.StreamWriter) -> None:
            try:
                back, onward = await asyncio.open_connection("127.0.0.1", self.peer)
            except OSError:
                return to.close()
            in_background(pass_on(source, onward, delay_s))
            in_background(pass_on(back, to, delay_s))

        return await asyncio.start_server(connect, "127.0.0.1", self.proxy)

    def start(self, words: list[str]) -> None:
        self.process = subprocess.Popen(words, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()

    async def ask(self, method: str, path: str, body: str = "") -> Any:
        """The JSON of an answer with the status 200; else None."""
        with contextlib.suppress(OSError):
            answer, to = await asyncio.open_connection("127.0.0.1", self.client)
            with contextlib.closing(to):
                to.write(f"{method} {path} HTTP/1.0\r\nHost: localhost\r\nContent-Length: {len(body)}\r\n\r\n{body}"
                         .encode())
                head, _, content = (await answer.read()).partition(b"\r\n\r\n")
                return json.loads(content) if head[9:12] == b"200" else None
        return None


class Weft:
    def __init__(self, program: str) -> None:
        self.program = program

    def words(self, one: Member, members: list[Member]) -> list[str]:
        joins = [] if one is members[0] else ["--join", f"tcp://127.0.0.1:{members[0].proxy}"]
        return [self.program, "serve", "--dir", str(one.dir), "--name", one.name, *joins,
                "--listen", f"tcp://127.0.0.1:{one.peer}", "--advertise", f"tcp://127.0.0.1:{one.proxy}",
                "--http", f"127.0.0.1:{one.client}"]

    async def leads(self, one: Member) -> bool:
        now = await one.ask("GET", "/v1/primary")
        if now and not now["enabled"] and one.name == "a":
            await one.ask("POST", "/v1/primary", '{"enable":true}')
        return bool(now and now["here"] and sum(voter["linked"] for voter in now["voters"]) == 3)

    async def writes(self, one: Member) -> bool:
        return bool(await one.ask("POST", "/v1/ops?at=primary&ack=majority", '[{"op":"set","key":"k","value":1}]'))


class Etcd:
    def words(self, one: Member, members: list[Member]) -> list[str]:
        client = f"http://127.0.0.1:{one.client}"
        return ["etcd", "--name", one.name, "--data-dir", str(one.dir), "--listen-client-urls", client,
                "--advertise-client-urls", client, "--listen-peer-urls", f"http://127.0.0.1:{one.peer}",
                "--initial-advertise-peer-urls", f"http://127.0.0.1:{one.proxy}",
                "--initial-cluster", ",".join(f"{m.name}=http://127.0.0.1:{m.proxy}" for m in members)]

    async def leads(self, one: Member) -> bool:
        status = await one.ask("POST", "/v3/maintenance/status", "{}")
        return bool(status and status.get("leader") == status["header"]["member_id"])

    async def writes(self, one: Member) -> bool:
        return bool(await one.ask("POST", "/v3/kv/put", '{"key":"aw==","value":"aw=="}'))


async def first_of(members: list[Member], holds: Callable[[Member], Awaitable[bool]],
                   every_s: float) -> tuple[Member, float]:
    """Asks again and again, without waiting for earlier answers. Gives who said yes first, and when it was asked."""
    found: asyncio.Future[tuple[Member, float]] = asyncio.get_running_loop().create_future()

    async def ask(one: Member, at: float) -> None:
        if await holds(one) and not found.done():
            found.set_result((one, at))

    asked, end = [], time.monotonic() + PATIENCE_S
    while not found.done() and time.monotonic() < end:
        asked += [in_background(ask(one, time.monotonic())) for one in members]
        await asyncio.wait([found], timeout=every_s)
    for task in asked:
        task.cancel()
    return found.result()


async def measure(system: Weft | Etcd, round_trip_ms: int, times: int) -> None:
    with tempfile.TemporaryDirectory(prefix="weft-failover-") as place, contextlib.ExitStack() as ends:
        members = [Member(pathlib.Path(place), name) for name in "abc"]
        for one in members:
            ends.callback((await one.open_proxy(round_trip_ms / 2000)).close)
            one.start(system.words(one, members))
            ends.callback(one.kill)
        for fault in (signal.SIGKILL, signal.SIGSTOP):
            took, served = [], []
            for _ in range(times):
                await first_of(members, system.leads, 0.5)
                await asyncio.sleep(2.5)  # until the member that has returned is up to date
                old, _ = await first_of(members, system.leads, 0.5)
                began = time.monotonic()
                old.process.send_signal(fault)
                _, asked = await first_of([one for one in members if one is not old], system.writes, ASKS_EVERY_S)
                took.append(1000 * (time.monotonic() - began))
                served.append(1000 * (asked - began))
                old.kill()
                old.start(system.words(old, members))
            print(f"{type(system).__name__.lower()}, {round_trip_ms} ms, {fault.name}: acknowledged after "
                  f"{statistics.median(took):.0f} ms (median), {max(took):.0f} ms (worst)"
                  + (f"; accepted after {statistics.median(served):.0f}, {max(served):.0f} ms"
                     if isinstance(system, Weft) else ""), flush=True)


async def main() -> None:
    words = argparse.ArgumentParser(usage=__doc__)
    words.add_argument("weft")
    words.add_argument("--times", type=int, default=10)
    words.add_argument("--round-trips", type=int, nargs="+", default=[0, 30, 150])
    given = words.parse_args()
    for round_trip_ms in given.round_trips:
        await asyncio.gather(measure(Weft(given.weft), round_trip_ms, given.times),
                             measure(Etcd(), round_trip_ms, given.times))


if __name__ == "__main__":
    asyncio.run(main())
