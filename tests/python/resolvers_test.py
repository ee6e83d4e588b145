"""Resolvers in Python, and beside those of C and C++."""
import contextvars
import dataclasses
import decimal
import gc
import json
import os
import pathlib
import re
import signal
import socket
import subprocess
import sys
import threading
from typing import Annotated

import pytest
import weft
from conftest import ON_WINDOWS, PATIENCE_S, Other

HERE = pathlib.Path(__file__).resolve().parent
BUILD = pathlib.Path(os.environ["WEFT_BUILD"])


@dataclasses.dataclass
class Bid:
    robot: str
    metres: float


@dataclasses.dataclass
class Task:
    claim: Annotated[Bid | None, weft.Whole] = None


@weft.resolver("nearest", Bid)
def nearest(siblings):
    """A tie gives a bid that nobody wrote."""
    best = min(siblings, key=lambda one: one.value.metres).value
    return Bid("tie", best.metres) if sum(one.value.metres == best.metres for one in siblings) > 1 else best


@pytest.fixture
def contested():
    """Opens "a" with a stored rule for one resolver, and lets it and "b" write concurrently."""
    opened = []

    def make(resolver, write, **rule):
        a = weft.open("a", name="a", stop_wait_s=0, timeout=PATIENCE_S, resolvers=[resolver], rules_revision=1,
                      rule=[{"key": "task:*", "resolve": f"custom({resolver.name})", **rule}])
        other = Other(a)
        opened.extend([a, other])
        other.meet()
        write(a, other.r)
        other.meet()
        return a, other
    yield make
    opened[0].close()
    opened[1].r.close()


def five_and_eighty(a, b):
    a["task:1"], b["task:1"] = 5, 80


def test_each_call_computes_in_the_context_of_open(contested):
    margin = contextvars.ContextVar("margin", default=0)

    @weft.resolver("mean", int)
    def mean(siblings):
        made = round(decimal.Decimal(sum(one.value for one in siblings)) / 2, 0) + margin.get()
        decimal.getcontext().rounding = decimal.ROUND_DOWN  # no later call may notice that
        return int(made)

    with decimal.localcontext() as arithmetic:
        arithmetic.rounding = decimal.ROUND_HALF_UP
        margin.set(100)
        a, other = contested(mean, five_and_eighty)
        a["task:2"], other.r["task:2"] = 1, 4
        other.meet()
        assert (a["task:1"], a["task:2"], arithmetic.rounding) == (143, 103, decimal.ROUND_HALF_UP)


@pytest.mark.skipif(ON_WINDOWS, reason="its programs are not built there")
def test_three_languages_read_the_same(contested, chance):
    bids = {f"task:{number:03}": [{"robot": name, "metres": chance.randrange(4) / 2, "battery": number}
                                  for name in ("r1", "é\"2")] for number in range(100)}

    def write(*members):
        for key, both in bids.items():
            for member, bid in zip(members, both, strict=True):
                member.ask("POST", "ops", body=json.dumps([{"op": "put", "key": key, "field": "claim", "value": bid}]))
    a, _ = contested(nearest, write, field="claim")
    wanted = [{"robot": "tie", "metres": one["metres"]} if one["metres"] == other["metres"]
              else min(one, other, key=lambda bid: bid["metres"]) for one, other in bids.values()]
    assert [a[key]["claim"] for key in bids] == wanted
    assert a.collection(Task, "task:")["task:000"].claim.metres == wanted[0]["metres"]
    a.close()
    plain = {**os.environ, "LD_PRELOAD": ""}  # a sanitized program brings its own runtime
    in_cpp, in_c = (subprocess.check_output([BUILD / f"tests/resolver_in_{name}", "a"], env=plain)
                    for name in ("cpp", "c"))
    assert in_cpp == in_c
    assert [json.loads(line) for line in in_c.splitlines()] == wanted


def test_a_result_is_computed_once_and_a_resolver_knows_the_writers(contested):
    calls = []

    @weft.resolver("of a", int)
    def of_a(siblings):
        calls.append(sorted(siblings, key=lambda one: one.member))
        return next(one for one in siblings if one.member == "a")
    a, _ = contested(of_a, five_and_eighty)
    assert [a["task:1"] for _ in range(3)] == [5, 5, 5]
    assert [[(one.member, one.value, one.stamp > 0) for one in call] for call in calls] == [
        [("a", 5, True), ("b", 80, True)]]


def test_an_optional_type_sees_a_remove(contested):
    @weft.resolver("gone wins", int | None)
    def gone_wins(siblings):
        return next(one for one in siblings if one.value is None)

    def write(a, b):
        a["task:1"] = 5
        del a["task:1"]
        b["task:1"] = 80
    a, _ = contested(gone_wins, write, keeps_removes=True)
    assert "task:1" not in a


@pytest.mark.parametrize(("does", "says"), [
    (lambda _: 1 / 0, "it raised ZeroDivisionError"),
    (lambda _: sys.exit(3), "it raised SystemExit"),
    (lambda _: "five", "must be int"),
    (lambda _: 2 ** 70, "more than 64 bits"),
    (lambda opened: opened[0]["other"], "a resolver cannot call a replica"),
    (lambda opened: opened[0].close(), "a resolver cannot call a replica"),
    (lambda opened: opened[0].transact(list), "a resolver cannot call a replica"),
])
def test_a_resolver_that_fails_harms_nothing(contested, caplog, does, says):
    opened = []

    def write(a, b):
        opened.append(a)
        five_and_eighty(a, b)
    a, _ = contested(weft.resolver("own", int)(lambda _: does(opened)), write)
    assert [one.key for one in a.conflicts()] == ["task:1"]
    assert a.transact(lambda _: a["task:1"]) in (5, 80)
    a["task:1"] = 6
    assert (a["task:1"], a.conflicts()) == (6, [])
    a.close()
    assert says in "".join(one.getMessage() for one in caplog.records if one.event == "conflict.strategy_failed")


@pytest.mark.parametrize("odd", [{"robot": "r2"}, {"robot": "r2", "metres": "far"}, 7])
def test_a_sibling_of_another_type_is_not_overwritten(contested, odd):
    def write(*members):
        for member, bid in zip(members, ({"robot": "r1", "metres": 1}, odd), strict=True):
            member.ask("POST", "ops", body=json.dumps([{"op": "put", "key": "task:1", "field": "claim", "value": bid}]))
    a, _ = contested(nearest, write)
    # The second message comes if the sibling that is shown meanwhile is no record at all.
    with pytest.raises(weft.Error, match="cannot be decided here|cannot be read as the requested type"):
        a.collection(Task, "task:").edit("task:1", claim=Bid("r3", 2))
    assert len(a.ask("GET", "conflicts", all="true")["conflicts"][0]["siblings"]) == 2


def test_a_step_cannot_remove_what_its_undo_could_not_decide(contested):
    def write(a, b):
        a["task:1"], b["task:1"] = {"claim": 5}, {"claim": 80, "note": "x"}
    _, other = contested(weft.resolver("lowest", int)(lambda all: min(one.value for one in all)), write)
    edits = other.r.undo_stack()
    for removal in (lambda t: t.pop("task:1"), lambda t: t["task:1"].pop("claim")):
        with pytest.raises(weft.Error, match="cannot be decided here"):
            edits.transact("Remove", removal)
    edits.transact("Remove", lambda t: t["task:1"].pop("note"))
    assert edits.undo() and other.r["task:1"]["note"] == "x"


def test_a_resolver_may_drop_the_last_reference_to_a_watch(contested):
    watches = []

    @weft.resolver("tidy", int)
    def tidy(_):
        watches.clear()
        gc.collect()
        return 5

    def write(a, b):
        watches.append(a.watch("task:"))
        five_and_eighty(a, b)
    assert contested(tidy, write)[0]["task:1"] == 5


@pytest.mark.parametrize("raised", [KeyboardInterrupt, TimeoutError])
def test_a_signal_in_a_resolver_reaches_the_caller_and_changes_no_result(contested, request, raised):
    def handle(*_):
        raise raised
    before = signal.signal(signal.SIGINT, handle)
    request.addfinalizer(lambda: signal.signal(signal.SIGINT, before))
    interrupts = [signal.SIGINT]

    @weft.resolver("own", int)
    def own(_):
        if threading.current_thread() is not threading.main_thread():
            raise ValueError("so nothing is cached")
        if interrupts:
            signal.raise_signal(interrupts.pop())
        return 42
    a, _ = contested(own, five_and_eighty)
    with pytest.raises(raised):
        a["task:1"]
    assert a["task:1"] == 42


def test_a_new_value_that_equals_a_sibling_keeps_its_other_fields(contested):
    def write(*members):
        for member, metres in zip(members, (1, 2), strict=True):
            bid = {"robot": "r", "metres": metres, "battery": 9}
            member.ask("POST", "ops", body=json.dumps([{"op": "put", "key": "task:1", "field": "claim", "value": bid}]))
    a, _ = contested(weft.resolver("own", Bid)(lambda _: Bid("r", 1.0)), write)
    assert a["task:1"]["claim"] == {"robot": "r", "metres": 1, "battery": 9}


def test_a_watch_is_dropped_without_waiting_for_a_resolver(r):
    entered, dropped, waits = threading.Event(), threading.Event(), []

    @weft.resolver("slow", int)
    def slow(_):
        entered.set()
        waits.append(dropped.wait(PATIENCE_S))
        return 5
    rule = [{"key": "task:*", "resolve": "custom(slow)"}]
    with weft.open("c", name="c", peer="own:a", stop_wait_s=0, resolvers=[slow], rule=rule) as c:
        watch = c.watch("other:")
        five_and_eighty(c, r)
        near, far = socket.socketpair()
        with near, far:
            r.link(near)
            c.link(far, "a")
        assert entered.wait(PATIENCE_S)
        del watch
        dropped.set()
    assert all(waits)


def test_a_late_exit_handler_cannot_open_with_resolvers():
    code = ("import atexit; atexit.register(lambda: weft.open('d', resolvers=[weft.resolver('own', int)(max)]));"
            "import weft")
    assert "Python is exiting" in subprocess.run([sys.executable, "-c", code], capture_output=True, text=True,
                                                 check=False).stderr


def test_what_cannot_work_is_refused():
    with pytest.raises(TypeError, match="weft.resolver"):
        weft.open("d", resolvers=[min])
    with pytest.raises(weft.InvalidArgument, match="two resolvers are called 'nearest'"):
        weft.open("d", resolvers=[nearest, nearest])
    with pytest.raises(weft.InvalidArgument, match="cannot be called 'max'"):
        weft.open("d", resolvers=[weft.resolver("max", int)(max)])
    with pytest.raises(weft.InvalidArgument, match="take no resolver"):
        weft.open("d", resolvers=[weft.resolver("own", set[int])(max)])
    with pytest.raises(weft.InvalidArgument, match="has no resolver 'nearer'"):
        weft.open("d", resolvers=[nearest], rule=[{"resolve": "custom(nearer)"}])


def test_the_check_finds_a_result_that_depends_on_the_order():
    siblings = [weft.Written(Bid("r1", 2)), weft.Written(Bid("r2", 2), "b"), weft.Written(Bid("r3", 9))]
    weft.check_resolver(nearest, siblings)
    with pytest.raises(weft.InvalidArgument, match=r"r1.* for siblings 1, 2, 3, but .*r2.* for siblings 2, 1, 3"):
        weft.check_resolver(weft.resolver("own", Bid)(lambda all: min(all, key=lambda one: one.value.metres)), siblings)
    with pytest.raises(weft.Error, match="IndexError"):
        weft.check_resolver(weft.resolver("own", Bid)(lambda all: all[3]), siblings)


def test_eight_threads_work_while_conflicts_arrive_and_survive_fork_and_exit():
    done = subprocess.run([sys.executable, HERE / "resolver_crowd.py", "10000"], capture_output=True, text=True,
                          timeout=2 * PATIENCE_S, check=False)
    assert (done.returncode, done.stdout) == (0, "10000\n"), done.stderr


def test_the_workers_of_the_manual_reach_one_replica(r, capsys, monkeypatch):
    page = (HERE.parents[1] / "docs/details/python.md").read_text("utf-8")
    code = re.search(r"```python\n(import json\n.*?)```", page, re.S)[1]
    address = r.serve(http="127.0.0.1:0")["http"]
    monkeypatch.setenv("WEFT_ACCESS_TOKEN", r.ask("POST", "tokens", body={"name": "web", "role": "write"})["token"])
    exec(code.replace("http://127.0.0.1:7480", address.rstrip("/")), {})
    assert capsys.readouterr().out.splitlines() == re.findall(r"print\(.*  # (.*)", code) != []


def test_packed_writes_that_a_resolver_has_clamped_are_counted_until_they_are_overwritten():
    def opened():
        return weft.open("c", stop_wait_s=0, resolvers=[weft.resolver("clamp", int)(lambda _: 100)], cache_bytes=0,
                         rule=[{"key": "t:*", "resolve": "custom(clamp)", "max": 100}])
    with opened() as r:
        for number in range(2_000):
            r[f"t:{number}"] = 500
    with opened() as r:
        assert (r["t:7"], r.status()["conflicts"]) == (100, 2_000)
        r["t:7"] = 5
        assert (r["t:7"], r.status()["conflicts"]) == (5, 1_999)
        r.set_rules([{"key": "t:*", "resolve": "max"}])
        assert (r["t:8"], r.status()["conflicts"]) == (500, 0)
