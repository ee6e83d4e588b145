"""cache_bytes through the C library."""
import contextlib
import os
import time

import pytest
import weft
from conftest import PATIENCE_S


def test_the_default_budget_and_the_value_that_turns_it_off(tmp_path):
    with weft.open(tmp_path / "d", name="a") as replica:
        assert replica.status()["cache"]["budget_bytes"] == 256 << 20
    with weft.open(tmp_path / "d", cache_bytes="unlimited") as replica:
        assert replica.status()["cache"] is None
    with pytest.raises(weft.InvalidArgument, match="unlimited"):
        weft.open(tmp_path / "d", cache_bytes="all")


def test_a_damaged_block_raises_and_the_next_open_rebuilds_it(tmp_path):
    def opened():
        return weft.open(tmp_path / "d", name="a", cache_bytes=0)

    with opened() as replica:
        for number in [*range(9)] * 30:  # so that a checkpoint is worth its time
            replica.map(f"k{number}")["text"] = ("Qx7-mark" if number == 4 else "") + "." * 100
            if number == 8:
                replica.wait()  # keys are packed in the background, which a busy machine may not reach otherwise
    for file in tmp_path.glob("d/blocks/*"):
        file.write_bytes(file.read_bytes().replace(b"Qx7-mark", b"Qx7-dark"))
    replica = opened()
    for key in ("k4", "k5"):
        with pytest.raises(weft.Error, match="is damaged"):
            replica.map(key).get("text")
    replica.close()
    with opened() as replica:
        assert replica.map("k4")["text"].startswith("Qx7-mark")


def test_blocks_leave_the_last_descriptors_to_the_program(tmp_path):
    resource = pytest.importorskip("resource")
    before = resource.getrlimit(resource.RLIMIT_NOFILE)
    with contextlib.ExitStack() as held:
        r = held.enter_context(weft.open(tmp_path / "a", cache_bytes=0, log_level="error"))
        held.callback(resource.setrlimit, resource.RLIMIT_NOFILE, before)
        resource.setrlimit(resource.RLIMIT_NOFILE, (256, before[1]))
        while held.enter_context(open(os.devnull)).fileno() < 160:
            pass
        areas = [r.area(f"shop:{number}") for number in range(120)]
        for area in areas:
            area["k"] = "x" * 1_000
        r.wait()
        assert all(held.enter_context(open(os.devnull)) for _ in range(32))


def test_one_high_descriptor_does_not_keep_blocks_in_memory(tmp_path):
    resource = pytest.importorskip("resource")
    before = resource.getrlimit(resource.RLIMIT_NOFILE)
    with contextlib.ExitStack() as held:
        held.callback(resource.setrlimit, resource.RLIMIT_NOFILE, before)
        resource.setrlimit(resource.RLIMIT_NOFILE, (256, before[1]))
        held.callback(os.close, os.dup2(held.enter_context(open(os.devnull)).fileno(), 250))
        r = held.enter_context(weft.open(tmp_path / "a", cache_bytes=0))
        for number in range(300):
            r[f"k{number}"] = os.urandom(5_000).hex()
        deadline = time.monotonic() + PATIENCE_S
        while r.status()["cache"]["disk_bytes"] == 0:
            assert time.monotonic() < deadline
            time.sleep(0.05)
