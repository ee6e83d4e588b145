"""Programs as they were written against a release."""
import itertools
import pathlib
import subprocess
import sys
import warnings
from dataclasses import dataclass, field, make_dataclass
from typing import Annotated, Any

import pytest
import weft

RELEASED = pathlib.Path(__file__).resolve().parents[1] / "install/released"


def test_a_tablet_of_0_4_0(tmp_path):
    printed = subprocess.check_output([sys.executable, RELEASED / "0.4.0/tablet.py", tmp_path], text=True, timeout=300)
    assert printed.splitlines() == ["Pump 3 12.50 ['mend', 'look']", "image/png b'a pump'", "no wages", "forbidden"]


def test_jobs_of_0_5_0(tmp_path):
    printed = subprocess.check_output([sys.executable, RELEASED / "0.5.0/jobs.py", tmp_path], text=True, timeout=300)
    assert printed.splitlines() == [
        "offline 3 ['job:0', 'job:1', 'job:2']", "['job:1', 'job:2'] True ['job:0'] False", "['job:2'] 2", "device/tab",
        "Job(site='alter Hof', parts=['valve'], signed=Signature(by='tab'))"]


@dataclass
class Line:
    price: int
    count: int
    total: int = field(init=False, default=0)
    is_paid: bool = field(init=False, default=False)

    def __post_init__(self):
        self.total = self.price * self.count


@dataclass
class Note:
    text: str | None = None
    line: Line | None = None


def test_a_computed_field_keeps_its_value_unless_one_is_stored(r):
    r.update({"line:1": {"price": 250, "count": 4}, "line:2": {"price": 1, "count": 1, "total": 0},
              "note:1": {"line": {"price": 2, "count": 3}}})
    lines, notes = r.collection(Line, "line:"), r.collection(Note, "note:")
    for found in (dict(lines), dict(lines.items()), lines.find(), lines.find(weft.where("is_paid") == bool(0))):
        assert [one.total for one in found.values()] == [1000, 0]
    assert notes["note:1"].line.total == notes.find()["note:1"].line.total == 6
    assert lines.edit("line:1", is_paid=True).total == 1000


def test_a_stored_none_stays(r):
    notes = r.collection(make_dataclass("Titled", [("title", str, "")], bases=(Note,)), "note:")
    r["note:1"] = {"title": "Sweep", "text": None, "line": None}
    notes["note:1"] = notes.edit("note:1", text=None)
    assert r["note:1"] == {"title": "Sweep", "text": None, "line": None}
    notes.edit("note:1", text="soon")
    notes.edit("note:1", text=None)
    assert "text" not in r["note:1"]


def test_a_counter_and_a_text_over_a_stored_none_merge(r, other):
    Tally = make_dataclass("Tally", [("n", Annotated[int, weft.Counter] | None),
                                     ("text", Annotated[str, weft.Text] | None)])
    r["tally:1"] = {"n": None, "text": None}
    other.meet()
    r.collection(Tally, "tally:").edit("tally:1", lambda one: Tally(2, "x"))
    other.r.collection(Tally, "tally:")["tally:1"] = Tally(3, "x")
    other.meet()
    assert r.collection(Tally, "tally:")["tally:1"] == Tally(5, "xx")


def test_a_default_is_given_as_declared_and_a_generated_one_is_stored_by_an_edit(r):
    Job = make_dataclass("Job", [("name", str), ("pair", Any, (1, 2)), ("fixed", int, field(default_factory=int)),
                                 ("number", int, field(default_factory=itertools.count().__next__))])
    r["job:1"] = {"name": "weld"}
    jobs = r.collection(Job, "job:")
    assert jobs.edit("job:1", name="sweep") == jobs["job:1"] == Job("sweep", (1, 2), 0, 0)
    assert sorted(r["job:1"]) == ["name", "number"]


def test_a_nested_dataclass_needs_no_fields(r):
    Extra = make_dataclass("Extra", [])
    Job = make_dataclass("Job", [("name", str), ("extra", Extra), ("more", list[Extra])])
    jobs = r.collection(Job, "job:")
    for count in (2, 3, 1):
        jobs["job:1"] = Job("weld", Extra(), [Extra()] * count)
        assert jobs["job:1"] == Job("weld", Extra(), [Extra()] * count)


def test_a_set_can_change_its_kind_of_element(r):
    Tags = make_dataclass("Tags", [("tags", set[Any])])
    tagged = r.collection(Tags, "tags:")
    for tags in ({1}, {"two"}, {3, 4}, {b"five", 6}):
        tagged["tags:1"] = Tags(tags)
        assert tagged["tags:1"].tags == set(r["tags:1"]["tags"]) == tags
    tagged["tags:2"] = Tags({1})
    tagged.edit("tags:2", lambda one: Tags({"two"}))
    assert tagged["tags:2"].tags == {"two"}


def test_a_transaction_goes_on_after_a_refused_record(r):
    r.update({"note:1": {"text": "stays"}, "note:2": 2})

    def change(t):
        notes = t.collection(Note, "note:")
        pytest.raises(weft.InvalidArgument, notes.update, {"note:3": Note("not written"), "note:4": Note()})
        pytest.raises(weft.InvalidArgument, notes.edit, "note:1", text=None)
        pytest.raises(weft.WrongType, notes.__setitem__, "note:2", Note("no map"))
        t["done"] = True

    r.transact(change)
    assert dict(r) == {"note:1": {"text": "stays"}, "note:2": 2, "done": True}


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


def test_a_filter_makes_an_unreadable_record_raise(r):
    r["line:1"] = {"price": "high"}
    with warnings.catch_warnings():
        warnings.filterwarnings("error", "unreadable objects", weft.Warning)
        pytest.raises(weft.Warning, list, r.collection(Line, "line:").values())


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


def test_outline_of_0_6_0(tmp_path):
    printed = subprocess.check_output([sys.executable, RELEASED / "0.6.0/outline.py", tmp_path], text=True, timeout=300)
    assert printed.splitlines() == [
        "[('note:plan', 0), ('note:bread', 1), ('note:milk', 1)]", "['note:milk'] 1", "moved note:milk None",
        "Detach note:plan [(('note:milk', 'title'), 'changed')]", "Whole milk 1", "6 {'bold': True}", "1 2"]
