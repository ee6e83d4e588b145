"""The protocol of Redis without a library, a node with that door, and a real redis-server."""
import re
import socket
import subprocess

from program import PATIENCE_S, Node, eventually, needs, reserve_port


class Error(str):
    """An answer that begins with '-'."""

    def __repr__(self):
        return f"Error({str(self)!r})"


def request(*words):
    parts = [word if isinstance(word, bytes) else str(word).encode() for word in words]
    return b"*%d\r\n" % len(parts) + b"".join(b"$%d\r\n%s\r\n" % (len(part), part) for part in parts)


class Client:
    """Answers are str (a status), Error, int, bytes, None or list. Those of version 3 are (kind, content)."""

    def __init__(self, test, port, wrap=lambda plain: plain):
        self.socket = wrap(socket.create_connection(("127.0.0.1", port), PATIENCE_S))
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.input = self.socket.makefile("rb")
        test.addCleanup(self.close)

    def close(self):
        self.input.close()
        self.socket.close()

    def answer(self):
        line = self.input.readline()
        if not line:
            raise EOFError
        kind, rest = line[:1].decode(), line[1:-2].decode("latin-1")
        if kind in "+-:":
            return {"+": str, "-": Error, ":": int}[kind](rest)
        if kind in ",_":
            return kind, rest
        size = int(rest)
        if size < 0:
            return None if kind == "$" else (kind, None)
        if kind in "$=":
            content = self.input.read(size + 2)[:-2]
        elif kind == "%":
            content = [[self.answer(), self.answer()] for _ in range(size)]
        else:
            content = [self.answer() for _ in range(size)]
        return content if kind in "$*" else (kind, content)

    def __call__(self, *words):
        return self.all([words])[0]

    def all(self, commands):
        """As a pipeline."""
        self.socket.sendall(b"".join(request(*words) for words in commands))
        return [self.answer() for _ in commands]

    def has_ended(self):
        try:
            return self.input.read() == b""
        except ConnectionResetError:
            return True


class Door(Node):
    """A node that speaks Redis. Calling it sends a command."""

    def __init__(self, test, name, *options, host="127.0.0.1", **more):
        self.test = test
        super().__init__(test, name, "--redis", f"{host}:0", *options, **more)

    def start(self, *more):
        super().start(*more)
        self.port = int(re.search(r"rediss?://[\d.]+:(\d+)", self.ready).group(1))
        self.own = None
        return self

    def client(self, *wrap):
        return Client(self.test, self.port, *wrap)

    def __call__(self, *words):
        self.own = self.own or self.client()
        return self.own(*words)


class RealRedis:
    def __init__(self, test, *options):
        needs("redis-server")
        self.test = test
        self.port = reserve_port()
        log = test.place / f"redis-{self.port}.log"
        log.touch()
        process = subprocess.Popen(["redis-server", "--bind", "127.0.0.1", "--port", str(self.port), "--save", "",
                                    "--dir", test.place, "--logfile", log, *map(str, options)])
        test.addCleanup(process.wait)
        test.addCleanup(process.kill)
        eventually("Redis is ready", lambda: "Ready to accept" in log.read_text())

    def client(self):
        return Client(self.test, self.port)
