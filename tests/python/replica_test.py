import asyncio
import inspect
import os
import pathlib
import re
import socket
import subprocess

import pytest
import weft
from conftest import PATIENCE_S

ROOT = pathlib.Path(__file__).resolve().parents[2]


def command(*words):
    return subprocess.check_output([os.environ["WEFT_BUILD"] + "/node/weft", *words], text=True,
                                   env={**os.environ, "LD_PRELOAD": ""})


def test_a_batch_is_all_or_nothing(r):
    def fill(last):
        with r.batch(ack="disk") as b:
            b["task:7"].update(state="done")
            b.area("x").counter("n").increment()
            b.set("none").discard(1)
            assert r == r.area("x") == {}
            last(b)
        return b

    pytest.raises(ZeroDivisionError, fill, lambda b: 1 / 0)
    pytest.raises(weft.WrongType, fill, lambda b: b.set("task:7").add(1))
    pytest.raises(weft.InvalidArgument, fill, lambda b: b["task:7"].get("state"))
    pytest.raises(weft.Closed, fill(id).update, late=1)
    pytest.raises(weft.Closed, r.batch().update, forgotten=1)
    assert (r, r.area("x")) == ({"task:7": {"state": "done"}}, {"n": 1})


def test_a_transaction_is_all_or_nothing(r):
    def move(last):
        def body(t):
            t.area("x")["n"] = t.pop("n")
            return last(t)
        return r.transact(body, areas=["x"], ack="disk")

    r["n"] = 1
    pytest.raises(ZeroDivisionError, move, lambda t: 1 / 0)
    pytest.raises(TypeError, move, lambda t: asyncio.sleep(0))
    for misuse in (lambda t: t.transact(id), lambda t: t.sql("select 1"), lambda t: t.area("y"), weft.Area.wait,
                   lambda t: r.close(), lambda t: pytest.raises(weft.WrongType, t.area("x").set("n").add, 1)):
        pytest.raises(weft.Error, move, misuse)
    assert move(lambda t: t.area("x")["n"]) == 1 and r == {}


def test_a_wait_covers_the_writes_so_far(other):
    for area in (other.r.area("x"), other.r):
        area["n"] = 1
        other.r.wait("disk", None)
        status = area.status()
        assert status["durable_vector"] == status["version_vector"] != {}
    pytest.raises(weft.TimedOut, other.r.wait, "majority", 0.01)
    pytest.raises(weft.TimedOut, asyncio.run, other.r.wait_async("majority", 0.01))
    pytest.raises(ValueError, other.r.batch, ack="disc")


def test_a_partial_member_joins_over_tls(place):
    command("secret", "new", "s")
    with weft.open("hub", listen="tls://127.0.0.1:0", secret=place / "s") as hub, \
            weft.open("robot7", join=hub.status()["listen"], secret="s", hold="") as robot:
        hub.area("x")["n"] = 1
        robot.wait_until_synced(PATIENCE_S)
        pytest.raises(weft.NotHeld, robot.area, "x")
        robot.hold("x").wait_until_synced(PATIENCE_S)
        robot.area("x")["n"] += 1
        robot.release("x", PATIENCE_S)
        asyncio.run(robot.wait_async("majority", PATIENCE_S))
        hub.serve()
        assert command("get", "--dir", "hub", "--area", "x", "n") == "2\n"
        assert robot.status()["name"].endswith("-robot7")


def test_an_own_stream_has_tls_and_a_member_has_two_addresses(r):
    command("secret", "new", "s")
    near, far = socket.socketpair()
    with near, far, weft.open("hub", name="hub", secret="s", advertise="tls://127.0.0.1:1",
                              advertise_also="tls://127.0.0.1:2") as hub, \
            weft.open("arm", name="arm", secret="s", join="tls+own:hub") as arm:
        with pytest.raises(weft.InvalidArgument, match="no secret"):
            r.accept_tls(far)
        arm.link(near, "hub")
        hub.accept_tls(far)
        arm.wait_until_synced(PATIENCE_S)
        arm["n"] = 1
        arm.wait("replicated=2", PATIENCE_S)
        assert hub["n"] == 1
        hub.serve()
        assert "tls://127.0.0.1:1,tls://127.0.0.1:2" in command("members", "--dir", "hub")


def test_a_backup_is_restored(place):
    with weft.open("a", archive={"url": place / "archive"}) as r:
        r.area("x")["m"] = {"tags": {"é"}}
        r.serve()
        command("backup", "--dir", "a", place / "archive")
    command("restore", "--dir", "b", place / "archive")
    with weft.open("b") as r:
        assert r.area("x") == {"m": {"tags": {"é"}}}


def test_mistakes_at_opening_are_named(r):
    pytest.raises(weft.Locked, weft.open, "a")
    pytest.raises(ValueError, weft.open, "b", jion="x").match("join")
    pytest.raises(ValueError, weft.open, "b\0c")
    r.close()
    pytest.raises(weft.Closed, r.get, "n")


@pytest.mark.filterwarnings("ignore:pandas only supports")
def test_pandas_reads_sql(r):
    if "WEFT_SKIP_MISSING" in os.environ:
        pytest.importorskip("pandas")
    import pandas
    r.update({"city:1": {"name": "Lima", "people": 9}, "city:2": {"name": "Oslo", "people": 1}})
    frame = pandas.read_sql("select name, people from city where people > ?", r.connection(), params=[2])
    assert frame.to_dict("records") == [{"name": "Lima", "people": 9}]
    r.update(sum=frame.people.sum(), any=frame.people.any(), mean=frame.people.astype("float32")[0])
    assert repr((r["sum"], r["any"], r["mean"])) == "(9, True, 9.0)"
    rows = r.sql("select name from city order by name")
    assert (rows.rowcount, rows.fetchone(), rows.fetchmany(5), rows.fetchone()) == (2, ("Lima",), [("Oslo",)], None)
    pytest.raises(weft.InvalidArgument, r.sql, "selec")


def test_watches_give_events_until_the_close(r):
    r["task:0"] = {"n": 0}
    changes, messages, present = r.watch("task:"), r.listen("alarm*"), r.watch_presence()
    rows = r.watch_sql("select n from task where n > ?", [0])
    assert changes.next(0.01) is None and next(rows) == []
    r.update({"else": 1, "task:1": {"n": 1}})
    r.publish("alarm:1", "fire")
    r.ask("POST", "presence", "room", body={"value": "lab"})
    assert next(changes)[:3] == ("task:1", "a", True) and next(rows) == [(1,)]
    assert next(messages)["text"] == "fire" and any(one["entries"] == {"room": "lab"} for one in present)
    r.close()
    assert list(changes) == []


def test_async_for_survives_a_cancel_and_ends_with_a_close(r):
    async def follow():
        changes, later, keys = r.watch(), asyncio.get_running_loop().call_later, []
        with pytest.raises(asyncio.TimeoutError):
            await asyncio.wait_for(anext(changes), 0.01)
        later(0.01, r.counter("n").increment)
        async for change in changes:
            keys.append(change.key)
            later(0.01, changes.close)
        return keys

    assert asyncio.run(follow()) == ["n"]


def test_the_project_file_has_the_version_of_the_library():
    assert f'version = "{weft.__version__.replace("-", ".")}"' in (ROOT / "pyproject.toml").read_text()


def test_all_that_is_public_has_a_docstring():
    for one in map(vars(weft).get, weft.__all__):
        methods = [part for name, part in vars(one).items() if inspect.isfunction(part) and name[0] != "_"]
        assert all(part.__doc__ for part in [one, *methods]), one


@pytest.mark.filterwarnings("ignore:pandas only supports")
@pytest.mark.parametrize("page", ["README.md", "docs/python.md", "docs/devices.md", "docs/pending.md",
                                  "docs/resolvers.md"])
def test_the_pages_print_what_they_say(page, capsys):
    code = "".join(re.findall(r"```python\n(.*?)```", (ROOT / page).read_text("utf-8"), re.S))
    if os.name == "nt":
        code = re.sub(r".*pandas.*", "", code)  # its NumPy does not start under Wine 8
        with socket.create_server(("127.0.0.1", 0)) as free:
            code = re.sub(r"unix:\w+\.sock", f"tcp://127.0.0.1:{free.getsockname()[1]}", code)
        code = code.replace('listen="tcp:', 'trust_local_users=True, listen="tcp:')  # Wine cannot tell who connects
    exec(code, {"__name__": __name__})
    assert capsys.readouterr().out.splitlines() == re.findall(r"print\(.*  # (.*)", code) != []


def test_a_key_is_a_file_or_bytes(place):
    key, file = bytes(range(32)), place / "dir.key"
    file.touch(0o600)
    file.write_text(key.hex())
    with weft.open("d", dir_key=key, cluster="shop") as first:
        first["k"] = "qzmarkqz"
    assert not any(b"qzmarkqz" in one.read_bytes() for one in (place / "d").iterdir())
    for same in (file, "dir.key", bytearray(key), file.read_bytes()):
        with weft.open("d", dir_key=same) as again:
            assert again["k"] == "qzmarkqz"
    for wrong in (None, bytes(32)):
        with pytest.raises(weft.WrongKey, match="dir_key="):
            weft.open("d", dir_key=wrong)
    for empty in (b"", ""):
        pytest.raises(weft.InvalidArgument, weft.open, "e", dir_key=empty)
    assert not (place / "e").exists()
