"""Threads, signals, fork, garbage and exit. Each program is a process of its own, so a hang is a failure."""
import os
import re
import subprocess
import sys
import textwrap

import pytest
import weft
from conftest import ON_WINDOWS, PATIENCE_S

needs_fork = pytest.mark.skipif(ON_WINDOWS, reason="Windows has no fork")
BEGINNING = """
import gc, itertools, os, signal, sys, threading, time, weft
def start(work):
    thread = threading.Thread(target=work, daemon=True)
    thread.start()
    return thread
r = weft.open("a", stop_wait_s=0, log_level="error")
"""


def run(program):
    if ON_WINDOWS:
        program = re.sub(r"unix:(\.\./)?", "inproc:", program).replace("control.sock", "control.port")
    done = subprocess.run([sys.executable, "-c", BEGINNING + textwrap.dedent(program)], capture_output=True,
                          text=True, timeout=PATIENCE_S)
    assert (done.returncode, done.stderr) == (0, "")
    with weft.open("a") as r:
        return r.read()


def test_a_write_that_has_returned_outlives_its_process():
    assert run("""
        for n in range(20):
            r[f"order:{n}"] = n
        os._exit(0)
    """) == {f"order:{n}": n for n in range(20)}


@pytest.mark.skipif(ON_WINDOWS, reason="it finds the log in /proc")
def test_a_failed_disk_stops_the_replica_and_not_the_interpreter():
    assert run("""
        import logging, pathlib, queue
        r.close()
        failures = queue.SimpleQueue()
        r = weft.open("a", stop_wait_s=0, log_level="error", on_failure=failures.put)
        logging.disable()
        r["kept"] = 1
        changes = r.watch("other")
        for one in list(pathlib.Path("/proc/self/fd").iterdir()):
            if one.exists() and one.resolve().parent == pathlib.Path("a").resolve() and "log" in one.resolve().name:
                os.dup2(os.open(os.devnull, os.O_RDONLY), int(one.name))
        causes = []
        for call in (lambda: r.counter("n").increment(), lambda: r["kept"], changes.next, r.close):
            try:
                call()
            except weft.OperationalError as why:
                causes.append(why)
        causes.append(failures.get())
        assert len(causes) == 5 and {why.code for why in causes} == {"io_failed"}, causes
        assert failures.empty()
        weft.open("a", log_level="error", on_failure=failures.put).close()
        assert failures.empty()
    """) == {"kept": 1}


@pytest.mark.skipif(ON_WINDOWS, reason="it finds the log in /proc")
def test_the_clients_of_a_failed_replica_are_told():
    run("""
        import contextlib, json, logging, pathlib, socket, urllib.error, urllib.request
        logging.disable()
        servers = r.serve(http="127.0.0.1:0", redis="127.0.0.1:0")
        def redis(command):
            client = socket.create_connection(("127.0.0.1", int(servers["redis"].rpartition(":")[2])))
            client.sendall(command + b"\\r\\n")
            return client.makefile("rb")
        watches = [urllib.request.urlopen(f"{servers['http']}/v1/watch?{query}")
                   for query in ("prefix=", "area=site", "conflicts=true", "tree=part:")]
        subscriber = redis(b"subscribe news")
        assert subscriber.readline() == b"*3\\r\\n"
        r["kept"] = 1
        for one in list(pathlib.Path("/proc/self/fd").iterdir()):
            if one.exists() and one.resolve().parent == pathlib.Path("a").resolve() and "log" in one.resolve().name:
                os.dup2(os.open(os.devnull, os.O_RDONLY), int(one.name))
        with contextlib.suppress(weft.OperationalError):
            r["lost"] = 1
        for one in watches:
            assert "error" in json.loads(one.read().splitlines()[-1])
        assert subscriber.read().endswith(b":1\\r\\n")
        for command in (b"ping", b"subscribe news", b"wait 1 1"):
            assert b"open it again" in redis(command).readline()
        try:
            sys.exit(urllib.request.urlopen(f"{servers['http']}/v1/primary").read())
        except urllib.error.HTTPError as refusal:
            assert json.load(refusal)["error"]["code"] == "io_failed"
        with contextlib.suppress(weft.OperationalError):
            r.close()
    """)


@pytest.mark.skipif(ON_WINDOWS, reason="Windows has no signal masks")
def test_no_thread_of_the_package_takes_a_signal_that_the_program_waits_for():
    run("""
        other = weft.open("b", stop_wait_s=0, log_level="error", on_failure=print)
        signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
        os.kill(os.getpid(), signal.SIGTERM)
        assert signal.sigwait([signal.SIGTERM]) == signal.SIGTERM
    """)


def test_threads_meet_in_transactions():
    assert run("""
        sys.setswitchinterval(1e-5)
        def add(t):
            before = t.get("n", 0)
            time.sleep(0)
            t["n"] = before + 1
        def work():
            for _ in range(200):
                with r.watch() as changes:
                    r.transact(add, areas=["x"])
                    r.counter("c").increment()
                    r.area("x").list("l").insert(0, len(r))
                    changes.next()
        for one in [start(work) for _ in range(4)]:
            one.join()
        """) == {"n": 800, "c": 800}


def test_only_a_write_that_waits_lets_other_threads_run():
    run("""
        import socket
        r.close()
        r = weft.open("a", ack="memory", stop_wait_s=0, log_level="error")
        sys.setswitchinterval(1000)
        silent = socket.create_server(("127.0.0.1", 0))
        for attempt in itertools.count():  # a first write waits only just after the start
            new = weft.open(f"b{attempt}", peer=f"tcp://127.0.0.1:{silent.getsockname()[1]}", stop_wait_s=0,
                            ack="memory", log_level="error")
            go, ran = threading.Event(), []
            start(lambda go=go, ran=ran: ran.append(go.wait()))
            go.set()
            for n in range(100):
                r["n"] = r.get("n")
            assert not ran
            new["n"] = 1
            if ran:
                break
            assert attempt < 10
        """)


@pytest.mark.parametrize("wait", [
    "next(r.watch())", "new.wait('majority', None)", "new.wait_until_synced(None)",
    "r.sql('with recursive c(n) as (select 1 union all select n + 1 from c) select max(n) from c')",
    # Python misses a signal that comes just before a sleep begins, until that sleep ends.
    "r.transact(lambda t: (t.update(lost=1), [time.sleep(0.01) for _ in itertools.count()]))"])
def test_ctrl_c_ends_a_wait(wait):
    assert run(f"""
        signal.signal(signal.SIGINT, signal.default_int_handler)
        new = weft.open("b", peer="own:nobody", stop_wait_s=0, log_level="error")
        new["n"] = 1
        try:
            press = signal.raise_signal if os.name == "nt" else lambda number: os.kill(os.getpid(), number)
            threading.Timer(0.2, press, [signal.SIGINT]).start()
            {wait}
        except KeyboardInterrupt as error:
            r["ended"] = not isinstance(error.__context__, weft.Error)
        """) == {"ended": True}


@pytest.mark.parametrize("work", ["r.counter('c').increment()", "r.transact(lambda t: time.sleep(0.001))",
                                  "r.watch().next()", "r.sql('select 1')", "r.wait()"])
def test_exit_saves_the_writes_beside_daemon_threads(work):
    assert run(f"""
        def work():
            while True:
                {work}
        start(work), start(work)
        time.sleep(0.1)
        r["last"] = 1
        """)["last"] == 1


def test_exit_does_not_wait_for_an_endless_transaction():
    assert run("""
        inside = threading.Event()
        def endless(t):
            t["half"] = 1
            while True:
                inside.set()
        changes = r.watch()
        start(lambda: r.transact(endless))
        inside.wait()
        """) == {}


@needs_fork
def test_a_forked_child_leaves_the_replica_to_its_parent():
    assert run("""
        r["before"] = 1
        changes = r.watch()
        with r:
            if os.fork() == 0:
                try:
                    r["child"] = 1
                except weft.Closed:
                    # A fork may catch the address sanitizer's allocator locked.
                    if "asan" not in os.environ.get("LD_PRELOAD", ""):
                        weft.open("b")["own"] = 1
                    sys.exit(7)
            r["status"] = os.waitstatus_to_exitcode(os.wait()[1])
            assert next(changes).key == "status"
        """) == {"before": 1, "status": 7}


@pytest.mark.skipif("asan" in os.environ.get("LD_PRELOAD", ""), reason="a fork may catch its allocator locked")
@needs_fork
def test_a_child_of_multiprocessing_keeps_its_writes_and_never_hangs_in_sql():
    run("""
        import multiprocessing
        def child():
            global own
            own = weft.open("b", log_level="error")
            own.sql("select 1")
            own.counter("n").increment()
        r.sql("select 1")
        start(lambda: [r.sql("select randomblob(9000)") and 0 for _ in itertools.count()])
        for _ in range(20):
            one = multiprocessing.get_context("fork").Process(target=child)
            one.start(), one.join()
        assert weft.open("b", log_level="error")["n"] == 20
        """)


def test_relative_paths_keep_their_meaning_after_a_chdir():
    assert run("""
        os.mkdir("elsewhere")
        other = weft.open("b", archive={"url": "archive"}, listen="unix:b.sock", log_level="error")
        far = weft.open("c", peer="unix:late.sock", new_cluster=True, log_level="error")
        os.chdir("elsewhere")
        other["k"] = 1
        other.serve()
        assert os.path.exists("../b/control.sock")
        other.area("site")["k"] = 1
        other.close()
        with weft.open("../d", listen="unix:../late.sock", log_level="error") as late:
            late["k"] = 2
            while "k" not in far:
                time.sleep(0.05)
        far.close()
        r["left"] = os.listdir(".") + [one for one in os.listdir("..") if one.endswith(".sock")]
        r["archived"] = len(os.listdir("../archive")) > 0
        """) == {"left": [], "archived": True}


def test_garbage_goes_in_any_order():
    run("""
        for turn, order in enumerate(itertools.permutations(range(4))):
            one = weft.open("b")
            assert one.counter("n").read() == turn
            one.counter("n").increment()
            parts = [one, one.watch(), one.area("x").map("m"), one.batch()]
            one.cycle = one if turn % 2 else None
            del one
            def drop(t):
                for at in order:
                    parts[at] = None
                    gc.collect()
            drop(r) if turn % 3 else r.transact(drop)
        """)
