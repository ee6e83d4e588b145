"""Live results and sort keys."""
import asyncio
import os
import select
import shutil
import signal
import subprocess
import sys
import threading
from dataclasses import dataclass
from decimal import Decimal

import pytest
import weft
from conftest import ON_WINDOWS, PATIENCE_S
from weft import collated, where

TOWNS = ["Arboga", "Oxelösund", "Ystad", "Åmål", "Ängelholm", "Örebro"]


@dataclass
class Task:
    name: str = ""
    due: int = 3
    price: Decimal = Decimal(0)


def swedish(text):
    return text.translate(str.maketrans("ÅÄÖ", "[\\]"))


def fill_towns(r):
    towns = r.collection(Task, "town:")
    towns.update({f"town:{9 - at}": Task(name) for at, name in enumerate(TOWNS)})
    return towns


def names(rows):
    return [one.name for one in rows.values()]


@pytest.mark.parametrize("first", [None, 4])
def test_rows_and_differences_follow_find(r, chance, first):
    tasks = r.collection(Task, "task:")
    r.ask("POST", "indexes", prefix="task:", field="due")
    asked = where("due") >= 2
    rows, keys, count = None, [], None
    with tasks.live(asked, order_by="-due", first=first) as live, tasks.live_count(asked) as counted:
        for _ in range(60):
            for _ in range(chance.randint(1, 3)):
                key, how = f"task:{chance.randrange(12)}", chance.randrange(8)
                if how == 0:
                    r.pop(key, None)
                elif how == 1:  # unreadable, and so they take no place
                    r[key] = {"name": 5} if chance.random() < 0.5 else {"price": "much"}
                else:
                    r[key] = {"name": chance.choice("ab"), "due": chance.randrange(6)}
            gaps = weft.Gaps()
            wanted = list(tasks.find(asked, order_by="-due", first=first, gaps=gaps).items())
            while (rows is None or list(rows.items()) != wanted
                   or (not first and live.gaps.unreadable.keys() != gaps.unreadable.keys())):
                rows = live.next(PATIENCE_S)
                assert rows is not None
                for one in live.changes:
                    if one.what != "inserted":
                        assert keys.pop(one.source) == one.key
                    if one.what != "removed":
                        keys.insert(one.at, one.key)
                assert keys == list(rows)
            while count != tasks.count(asked):
                count = counted.next(PATIENCE_S)
                assert count is not None


def test_only_what_changes_is_told_and_built(r):
    tasks = r.collection(Task, "task:")
    live = tasks.live(where("due") < 5)
    assert live.next(0) == {}
    tasks.update({"task:1": Task("a"), "task:2": Task("b")})
    before = live.next(PATIENCE_S)
    tasks["task:3"] = Task(due=9)
    assert live.next(0.1) is None
    tasks.edit("task:2", name="c")
    assert select.select([live], [], [], PATIENCE_S)[0]
    now = live.next(PATIENCE_S)
    assert now["task:1"] is before["task:1"] and live.changes == [weft.Difference("changed", "task:2", 1, 1)]
    r.close()
    assert list(live) == []


def test_a_live_result_serves_asyncio_and_ends_from_another_thread(r):
    tasks = r.area("shop").collection(Task, "task:")

    async def follow():
        async for rows in tasks.live():
            if rows:
                return rows
            tasks["task:1"] = Task("a")
        return None

    assert asyncio.run(asyncio.wait_for(follow(), PATIENCE_S)) == {"task:1": Task("a")}
    live = tasks.live(order_by=collated("name", swedish))
    threading.Timer(0.05, live.close).start()
    assert len(list(live)) <= 1
    with pytest.raises(weft.InvalidArgument, match="cursor"):
        tasks.live(start_after="00")


def test_a_release_ends_a_live_result():
    with weft.open("hub", listen="tcp://127.0.0.1:0", trust_local_users=ON_WINDOWS) as hub, \
            weft.open("robot", join=hub.status()["listen"], hold="x") as robot:
        hub.area("x")["task:1"] = {"name": "a"}
        robot.area("x").wait_until_synced(PATIENCE_S)
        tasks = robot.area("x").collection(Task, "task:")
        both = tasks.live(), tasks.live_count()
        robot.release("x", PATIENCE_S)
        for one in both:
            pytest.raises(weft.NotHeld, list, one)


def test_a_transaction_closes_a_live_result_whose_sort_key_waits(r):
    towns, entered, may_go_on = fill_towns(r), threading.Event(), threading.Event()

    def slowly(text):
        if text == "Lund":
            entered.set()
            assert may_go_on.wait(PATIENCE_S)
        return text

    live = towns.live(order_by=collated("name", slowly))
    reader = threading.Thread(target=list, args=(live,))
    reader.start()
    towns["town:0"] = Task("Lund")
    assert entered.wait(PATIENCE_S)
    pytest.raises(weft.OperationalError, r.transact, lambda _: live.next(0))
    r.transact(lambda _: live.close())
    may_go_on.set()
    reader.join()


@pytest.mark.skipif(ON_WINDOWS, reason="it has no such signal")
def test_a_signal_handler_closes_the_replica_during_a_sort(r):
    towns, is_closing = fill_towns(r), threading.Event()

    def signalling(text):
        if not is_closing.is_set():
            os.kill(os.getpid(), signal.SIGUSR1)
            assert is_closing.wait(PATIENCE_S)
        return text

    former = signal.signal(signal.SIGUSR1, lambda *_: (is_closing.set(), r.close()))
    try:
        assert len(towns.find(order_by=collated("name", signalling))) == len(TOWNS)
    finally:
        signal.signal(signal.SIGUSR1, former)
    pytest.raises(weft.Closed, len, towns)


def test_a_function_orders_pages_and_live_results(r):
    towns = fill_towns(r)
    for function in swedish, lambda text: swedish(text).encode() * 100:
        by, page, found = collated("name", function), weft.Page({}, "", True), []
        while page.has_more:
            page = towns.page(order_by=by, first=4, start_after=page.cursor)
            found += names(page.rows)
        assert found == TOWNS
    with pytest.raises(weft.InvalidArgument, match="cursor"):
        towns.page(order_by=collated("name", swedish), first=1, start_after=page.cursor)
    with towns.live(order_by=collated("-name", swedish), first=2) as live:
        assert names(live.next(0)) == ["Örebro", "Ängelholm"]
        towns["town:0"] = Task("Östersund")
        assert names(live.next(PATIENCE_S)) == ["Östersund", "Örebro"]


def test_the_exception_of_a_sort_key_is_raised(r):
    towns = fill_towns(r)
    with pytest.raises(TypeError, match="str or bytes"):
        towns.find(order_by=collated("name", len))
    with pytest.raises(weft.InvalidArgument, match="no locale xx_XX"):
        towns.find(order_by=collated("name", "xx_XX"))
    live = towns.live(order_by=collated("name", {name: name for name in TOWNS}.__getitem__))
    assert len(live.next(0)) == len(TOWNS)
    towns["town:0"] = Task("Lund")
    with pytest.raises(KeyError, match="Lund"):
        live.next(PATIENCE_S)


@pytest.mark.skipif(not shutil.which("localedef") or not os.path.exists("/usr/share/i18n/locales/sv_SE"),
                    reason="the sources of locales are not installed")
def test_a_locale_orders_collections_and_sql(r, place, monkeypatch):
    subprocess.run(["localedef", "-i", "sv_SE", "-f", "UTF-8", str(place / "sv_SE.UTF-8")], check=True,
                   env={"PATH": os.environ["PATH"]})
    monkeypatch.setenv("LOCPATH", str(place))
    assert names(fill_towns(r).find(order_by=collated("name", "sv-SE"))) == TOWNS
    assert [name for name, in r.sql("select name from town order by sort_key(name, 'sv_SE')")] == TOWNS
    assert list(r.sql("select sort_key(?, 'sv_SE') = sort_key(?, 'sv_SE')", ["A\u030ake", "\u00c5ke"])) == [(1,)]


def bytes_read_by(work):
    def so_far():
        with open("/proc/self/io") as file:
            return int(file.read().split()[1])

    before = so_far()
    return work(), so_far() - before


@pytest.mark.skipif(sys.platform != "linux", reason="it reads /proc")
@pytest.mark.parametrize("size", [300, 9000])
def test_counts_and_listings_read_little_of_a_store_on_disk(chance, size):
    count = 6_000_000 // size
    options = {"name": "a", "cache_bytes": 1 << 20, "stop_wait_s": 0}
    with weft.open("a", **options) as r:
        r.ask("POST", "indexes", prefix="task:", field="due")
        for begin in range(0, count, 100):
            r.collection(Task, "task:").update({f"task:{at:05}": Task(chance.randbytes(size // 2).hex(), at % 2)
                                                for at in range(begin, min(begin + 100, count))})
        r["shop:1"], r["subscribers"] = 1, chance.randbytes(300_000).hex()
    with weft.open("a", **options) as r:
        tasks = r.collection(Task, "task:")
        for work, wanted in [(lambda: len(tasks), count), (tasks.count, count),
                             (lambda: tasks.count(where("due") < 1), count // 2),
                             (lambda: r.sql("select count(*) from task").fetchone()[0], count),
                             (lambda: r.sql("select count(*) from task where due = 1").fetchone()[0], count // 2),
                             (lambda: r.names("shop:"), ["shop:1"])]:
            answers = [bytes_read_by(work) for _ in range(5)]  # a background check may read meanwhile
            assert all(answer == wanted for answer, _ in answers)
            assert min(read for _, read in answers) < 400_000
