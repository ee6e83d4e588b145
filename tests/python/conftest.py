import os
import pathlib
import random
import re
import socket
import sys
import tempfile

import pytest
import weft

PATIENCE_S = 300
ON_WINDOWS = sys.platform == "win32"


def written(r):
    """The version vector, which shows a change only once that is logged."""
    r.wait()
    return r.status()["version_vector"]


@pytest.fixture(autouse=True)
def place(monkeypatch):
    with tempfile.TemporaryDirectory() as folder:  # short, for sockets
        monkeypatch.chdir(folder)
        yield pathlib.Path(folder)
        monkeypatch.undo()  # Windows cannot remove the working directory


@pytest.fixture
def r():
    with weft.open("a", name="a", stop_wait_s=0, timeout=PATIENCE_S, trust_local_users=ON_WINDOWS) as opened:
        yield opened


@pytest.fixture
def chance():
    given = re.search(r"seed=(\d+)", os.environ.get("RC_PARAMS", ""))
    return random.Random(int(given[1]) if given else 1)


class Other:
    """A second member, which is linked only during `meet`."""

    def __init__(self, first):
        self.first, self.meetings = first, 0
        self.open()

    def open(self):
        self.r = weft.open("b", name="b", peer="own:a", stop_wait_s=0, log_level="error")

    def meet(self):
        self.meetings += 1
        both = {"a": self.first, "b": self.r}
        watches = [self.first.watch("met:b"), self.r.watch("met:a")]
        for name, one in both.items():
            one[f"met:{name}"] = self.meetings
        near, far = socket.socketpair()
        with near, far:
            self.first.link(near)
            self.r.link(far, "a")
        assert all(one.next(PATIENCE_S) for one in watches)
        self.r.wait_until_synced(PATIENCE_S)
        self.r.close()
        self.open()


@pytest.fixture
def other(r):
    made = Other(r)
    yield made
    made.r.close()
