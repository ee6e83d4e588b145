#!/usr/bin/env python3
"""The Redis server beside Redis, both under redis-benchmark. In the part `durable` both answer after a
sync of the disk. In the others Redis syncs its log each second, and weft each 20 ms.

usage: bench/redis_server.py [--rounds N] [--weft PROGRAM] [part...]      parts: pipelined single second memory
                                                                                  durable"""
import argparse
import contextlib
import csv
import pathlib
import socket
import statistics
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass

COMMANDS = {"SET": "set key:__rand_int__ xxx", "GET": "get key:__rand_int__", "INCR": "incr counter:__rand_int__",
            "HSET": "hset myhash element:__rand_int__ xxx", "SADD": "sadd myset element:__rand_int__",
            "ZADD": "zadd myzset __rand_int__ element:__rand_int__"}
KEYS = 100_000
Figures = dict[str, float]


@dataclass
class Server:
    port: int
    pid: int

    def ask(self, *words: str) -> str:
        return subprocess.run(["redis-cli", "-p", str(self.port), *words], capture_output=True,
                              text=True).stdout.strip()

    def load(self, command: str, requests: int, pipeline: int) -> tuple[float, float]:
        """Requests a second, and the 99th percentile in milliseconds."""
        printed = subprocess.run(["redis-benchmark", "--csv", "-p", str(self.port), "-c", "50", "-P", str(pipeline),
                                  "-n", str(requests), "-r", str(KEYS), *command.split()],
                                 capture_output=True, text=True, check=True).stdout
        row = next(csv.DictReader(printed.splitlines()))
        return float(row["rps"]), float(row["p99_latency_ms"])

    def resident_mb(self) -> float:
        return int(pathlib.Path(f"/proc/{self.pid}/statm").read_text().split()[1]) * 4096 / 1e6


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as taken:
        return int(taken.getsockname()[1])


def wait_until(holds: Callable[[], bool]) -> None:
    end = time.monotonic() + 120
    while not holds():
        if time.monotonic() > end:
            raise SystemExit("a server does not do what it should")
        time.sleep(0.005)


@contextlib.contextmanager
def servers(weft: str | None, count: int, is_durable: bool = False) -> Iterator[list[Server]]:
    """Members of weft, or a Redis with its replicas."""
    with contextlib.ExitStack() as ends:
        made: list[Server] = []
        link = f"tcp://127.0.0.1:{free_port()}"
        for number in range(count):
            port, place = free_port(), ends.enter_context(tempfile.TemporaryDirectory())
            if weft:
                words = [weft, "serve", "--dir", place, "--name", f"m{number}", "--redis", f"127.0.0.1:{port}",
                         "--sync", "commit" if is_durable else "interval", "--join" if made else "--listen", link]
            else:
                words = ["redis-server", "--bind", "127.0.0.1", "--port", str(port), "--dir", place, "--save", "",
                         "--appendonly", "yes", "--appendfsync", "always" if is_durable else "everysec",
                         "--auto-aof-rewrite-percentage", "0", "--repl-diskless-sync-delay", "0"]
                words += ["--replicaof", "127.0.0.1", str(made[0].port)] if made else []
            log = ends.enter_context(tempfile.TemporaryFile("a+"))
            process = ends.enter_context(subprocess.Popen(words, stdout=log, stderr=log))
            ends.callback(process.kill)
            made.append(Server(port, process.pid))
            wait_until(lambda: process.poll() is not None or made[0].ask("set", "ready", str(number)) == "OK"
                       and made[-1].ask("get", "ready") == str(number))
            if process.poll() is not None:
                log.seek(0)
                raise SystemExit(f"{words[0]} has ended:\n{log.read()}")
        yield made


def pipelined(weft: str | None) -> Figures:
    with servers(weft, 1) as (one,):
        return {f"{name}, pipeline of 16 (1/s)": one.load(command, 600_000, 16)[0] for name,
                command in COMMANDS.items()}


def single(weft: str | None) -> Figures:
    out = {}
    with servers(weft, 1) as (one,):
        for name, command in COMMANDS.items():
            out[f"{name}, no pipeline (1/s)"], out[f"{name}, no pipeline, p99 (ms)"] = one.load(command, 100_000, 1)
    return out


def durable(weft: str | None) -> Figures:
    with servers(weft, 1, is_durable=True) as (one,):
        return {"durable SET, pipeline of 16 (1/s)": one.load(COMMANDS["SET"], 600_000, 16)[0],
                "durable SET, no pipeline (1/s)": one.load(COMMANDS["SET"], 100_000, 1)[0]}


def second(weft: str | None) -> Figures:
    requests = 1_000_000
    with servers(weft, 2) as (first, other):
        began = time.monotonic()
        first.load(COMMANDS["SET"], requests, 16)
        first.ask("set", "last", "1")
        wait_until(lambda: other.ask("get", "last") == "1")
        return {"SET until a second one has all (1/s)": requests / (time.monotonic() - began)}


def memory(weft: str | None) -> Figures:
    lines = "".join(f"set key:{number:012} {number:x<100}\r\n" for number in range(1_000_000))
    with servers(weft, 1) as (one,):
        subprocess.run(["redis-cli", "-p", str(one.port), "--pipe"], input=lines, text=True, check=True,
                       capture_output=True)
        wait_until(lambda: one.ask("dbsize") == "1000001")
        time.sleep(5)  # both give back what they needed for the writing
        return {"a million strings of 100 bytes (MB resident)": one.resident_mb()}


def main() -> None:
    parts = {part.__name__: part for part in (pipelined, single, durable, second, memory)}
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--weft", default="build/release/node/weft")
    parser.add_argument("parts", nargs="*")
    given = parser.parse_args()
    print("| measure | Redis | weft | weft to Redis |\n| --- | --- | --- | --- |")
    for name in given.parts or parts:
        rounds = [(parts[name](None), parts[name](given.weft)) for _ in range(given.rounds)]
        for measure in rounds[0][0]:
            theirs, ours = (statistics.median(pair[side][measure] for pair in rounds) for side in (0, 1))
            ratios = sorted(pair[1][measure] / pair[0][measure] for pair in rounds)
            digits = 2 if theirs < 100 else 0
            print(f"| {measure} | {theirs:,.{digits}f} | {ours:,.{digits}f} | {statistics.median(ratios):.2f} "
                  f"({ratios[0]:.2f} to {ratios[-1]:.2f}) |", flush=True)


if __name__ == "__main__":
    main()
