"""What Python programs expect of a library: logging, warnings, the DB-API, and messages in their own words."""
import logging
import re
import subprocess
import sys
import threading
import warnings

import pytest
import weft
from conftest import PATIENCE_S
from weft._errors import OPTIONS, in_pythons_words


def test_events_go_to_the_logger(caplog, capfd):
    heard = threading.Event()
    caplog.set_level(logging.INFO, "weft")
    caplog.handler.addFilter(lambda record: record.levelno < logging.WARNING or heard.set() or True)
    with weft.open("a", name="a", peer="inproc:nobody", stop_wait_s=0):
        assert heard.wait(PATIENCE_S)
    assert {(one.name, one.directory) for one in caplog.records} == {("weft", "a")}
    assert {"INFO", "WARNING"} <= {one.levelname for one in caplog.records}
    assert any(one.event == "peer.unreachable" and "inproc:nobody" in one.getMessage() for one in caplog.records)
    assert capfd.readouterr().err == ""


def test_a_note_of_sql_is_a_warning_at_the_callers_line(r):
    r["task:1"] = {"title": "Weld"}
    with pytest.warns(weft.Warning, match="titel") as caught:
        assert r.sql("select titel from task").fetchall() == [(None,)]
    assert caught[0].filename == __file__


def test_the_db_api():
    pytest.raises(weft.Error, weft.connect, "a").match("no such directory")
    with weft.open("a") as r:
        r["task:1"] = {"title": "Weld", "day": "2026-01-02", "n": 1}
        shared = weft.connect(r)
        shared.close()
        pytest.raises(weft.InterfaceError, shared.cursor)
        assert len(r) == 1
    connection = weft.connect("a")
    cursor = connection.cursor()
    pytest.raises(weft.ProgrammingError, cursor.fetchone)
    cursor.execute("select title, n, ? from task where day = ?", [weft.Binary(b"x"), weft.Date(2026, 1, 2)])
    assert [one[1] for one in cursor.description] == [weft.STRING, weft.NUMBER, weft.BINARY]
    assert cursor.description[0][1] != weft.NUMBER and cursor.fetchall() == [("Weld", 1, b"x")]
    assert cursor.execute("select ?", [weft.TimestampFromTicks(2)]).fetchone() == (2000,)
    pytest.raises(weft.ProgrammingError, cursor.execute, "selec")
    pytest.raises(weft.ProgrammingError, cursor.fetchall)
    pytest.raises(weft.NotSupportedError, cursor.executemany, "select ?", [[1]])
    second = connection.cursor().execute("select 1")
    cursor.close()
    pytest.raises(weft.InterfaceError, cursor.execute, "select 1")
    connection.close()
    pytest.raises(weft.InterfaceError, second.fetchall)
    weft.open("a").close()


def test_open_waits_for_a_directory_that_is_being_closed(r):
    pytest.raises(weft.Locked, weft.open, "a", lock_wait=0.01).match("lock_wait")
    threading.Timer(0.2, r.close).start()
    weft.open("a", lock_wait=PATIENCE_S).close()


def test_messages_name_pythons_options(r):
    pytest.raises(ValueError, weft.open, "b", http="127.0.0.1:0").match("Replica.serve")
    assert "--" not in str(pytest.raises(weft.Error, weft.open, "b", listen="tls://127.0.0.1:0").value)
    pytest.raises(ValueError, r.wait, 5).match("timeout=")
    assert r.ask("GET", "/v1/status")["name"] == "a"
    text = "'a --join b' holds: use --join, or run 'weft claim --name x' or weft serve --secret FILE (--hold)"
    assert in_pythons_words(text) == text.replace("use --join", "use join=").replace("(--hold)", "(hold=)")
    for name in OPTIONS:
        with pytest.raises(ValueError) as refused:
            weft.open("b", **{name: [[1]]})
        assert not re.search("unknown|did you mean", str(refused.value))


def test_a_timeout_names_why_the_link_is_refused():
    options = dict(stop_wait_s=0, log_level="error")
    with weft.open("one/data", listen="inproc:same", **options), \
            weft.open("two/data", join="inproc:same", **options) as second:
        while not any(one["error"] for one in second.status()["peers"]):
            pass
        pytest.raises(weft.TimedOut, second.wait_until_synced, 0).match("name")


@pytest.mark.parametrize("program", [
    """import os, shutil, weft
r = weft.open("a")
r["x"] = 1
while os.path.exists("a"):
    shutil.rmtree("a", ignore_errors=True)""",
    """import sys, weft, pytest
_testcapi = pytest.importorskip("_testcapi")
r = weft.open("a")
assert 0 == _testcapi.run_in_subinterp(
    f"import sys; sys.path[:] = {sys.path!r}\\ntry: import weft\\nexcept ImportError: pass\\nelse: 1 / 0")
r.transact(lambda t: t.update(list=[1]))
assert r["list"] == [1]"""], ids=["a removed directory", "a second interpreter"])
def test_it_ends_without_a_traceback(program):
    done = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, timeout=PATIENCE_S)
    if "Skipped" in done.stderr:
        pytest.skip("this Python lacks _testcapi")
    assert done.returncode == 0 and "Traceback" not in done.stderr, done.stderr


def test_the_connection_of_an_area_outlives_its_close(r):
    connection = r.connection()
    for cursor in (connection.cursor(), r.sql("select 1")):
        cursor.close()
        connection.close()
        assert cursor.execute("select 2").fetchall() == [(2,)]


def test_a_table_without_rows_is_no_warning(r):
    r["price:1"] = {"cents": 1}
    with warnings.catch_warnings():
        warnings.simplefilter("error")
        for cursor in (r.sql("select title from task"), r.area("shop").sql("select cents from price")):
            assert cursor.notes


@pytest.mark.parametrize("set_up, printed", [
    ("", "Z info session.active"), ("logging.basicConfig()", "Z info session.active"),
    ("logging.basicConfig(level='INFO')", "INFO:weft:session.active"),
    ("logging.disable()", None), ("logging.getLogger('weft').setLevel('ERROR')", None)])
def test_log_level_prints_each_event_once(set_up, printed):
    program = f"""import logging, weft
{set_up}
with weft.open("a", name="a", listen="inproc:a"), weft.open("b", peer="inproc:a", log_level="info") as b:
    b["k"] = 1
    b.wait("replicated=2", 300)
    b.wait_until_synced(300)"""
    said = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, check=True).stderr
    lines = [line for line in said.splitlines() if line.endswith("session.active a")]
    assert [printed in line for line in lines] == ([True] if printed else [])
