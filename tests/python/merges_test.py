"""How fields merge, with and without weft.List and weft.Whole."""
from dataclasses import dataclass, field, make_dataclass, replace
from datetime import datetime, timezone
from decimal import Decimal
from typing import Annotated

import pytest
import weft


@dataclass
class Lap:
    time: int = 0


@dataclass
class Signature:
    by: Annotated[str, weft.Formerly("name")] = ""
    at: datetime | None = None
    ink: bytes = b""
    tags: set[str] = field(default_factory=set)
    best: Lap = field(default_factory=Lap)
    laps: list[Lap] = field(default_factory=list)


@dataclass
class Survey:
    photos: Annotated[list[str], weft.List] = field(default_factory=list)
    signed: Annotated[Signature | None, weft.Whole] = None
    depths: Annotated[list[float | None], weft.List] | None = None


def test_marked_fields_read_as_they_were_written(r):
    surveys = r.documents(Survey, "s:")
    signed = Signature("Ada", datetime(2026, 1, 2, tzinfo=timezone.utc), b"\0\xff", {"x", "y"}, Lap(5), [Lap(7)])
    for one in (Survey(["a", "a"], signed, [1.0, None]), Survey([], Signature(), []), Survey()):
        surveys["s:1"] = one
        assert surveys["s:1"] == one


def test_a_form_merges_a_list_and_replaces_what_is_whole(r):
    surveys = r.documents(Survey, "s:")
    first = surveys["s:1"] = Survey(["a", "b"], Signature("Ada"))
    surveys.edit("s:1", photos=["a", "b", "c"], signed=Signature("Bob"))
    surveys.save("s:1", first, replace(first, photos=["x", "b"], signed=Signature("Ada", ink=b"1")))
    assert surveys["s:1"] == Survey(["x", "b", "c"], Signature("Ada", ink=b"1"))


def test_a_list_changes_an_old_array_only_if_that_is_empty(r):
    surveys = r.collection(Survey, "s:")
    r["s:1"], r["s:2"] = {"photos": ["a"]}, {"photos": []}
    assert surveys["s:1"].photos == ["a"]
    with pytest.raises(weft.WrongType, match="weft convert"):
        surveys.edit("s:1", photos=["a", "b"])
    surveys.edit("s:2", photos=["b"])
    assert surveys["s:2"].photos == ["b"]


@pytest.mark.parametrize("mark", [weft.List, weft.Whole])
def test_a_mark_on_another_type_is_refused(r, mark):
    with pytest.raises(TypeError, match="Wrong.n: weft"):
        r.collection(make_dataclass("Wrong", [("n", Annotated[int, mark])]), "w:")


@pytest.mark.parametrize("inner, content", [
    (dict[str, str], {"bytes": "AB"}), (dict[str, str], {"real": "nan"}), (bytes, b"\xab"),
    (dict[str, dict[str, str]], {"deep": {"bytes": "AB"}})])
def test_a_nested_dict_is_not_taken_for_the_value_that_it_looks_like(r, inner, content):
    kind = make_dataclass("Port", [("labels", Annotated[dict[str, inner], weft.Whole])])
    ports = r.collection(kind, "p:")
    ports["p:1"] = kind({"unit": content})
    assert ports["p:1"] == kind({"unit": content})


def test_a_whole_dict_is_replaced_by_one_with_empty_entries(r):
    kind = make_dataclass("Groups", [("all", Annotated[dict[str, set[str]], weft.Whole])])
    groups = r.collection(kind, "g:")
    groups["g:1"] = kind({"a": {"x"}, "b": set()})
    groups["g:1"] = kind({"b": set(), "c": set()})
    assert "a" not in groups["g:1"].all


@dataclass
class Row:
    what: str = ""
    done: bool = False


@dataclass
class Checklist:
    rows: list[Row] = field(default_factory=list)
    photos: list[weft.Attachment] = field(default_factory=list)
    signed: Signature | None = None


def merged(r, other, first, mine, theirs):
    r.documents(Checklist, "c:")["c:1"] = first
    other.meet()
    r.documents(Checklist, "c:").edit("c:1", mine)
    other.r.documents(Checklist, "c:").edit("c:1", theirs)
    other.meet()
    return r.documents(Checklist, "c:")["c:1"]


@pytest.mark.parametrize("change, wanted", [
    (lambda one: setattr(one.rows[0], "what", "valve B"), Row("valve B", True)),
    (lambda one: one.rows.append(Row("valve B", one.rows.pop().done)), Row("valve B")),
])
def test_only_the_same_object_keeps_its_tick_under_a_new_name(r, other, change, wanted):
    now = merged(r, other, Checklist([Row("valve A")]), change, lambda one: setattr(one.rows[0], "done", True))
    assert now.rows == [wanted]


def test_attachments_merge_without_a_mark(r, other):
    one, two = (weft.Attachment(f"weft-attachment:1:{digit * 64}:1:image/png") for digit in "12")
    now = merged(r, other, Checklist(), lambda it: it.photos.append(one), lambda it: it.photos.append(two))
    assert sorted(now.photos) == [one, two]
    assert r.documents(Checklist, "c:").count(weft.where("photos").contains(two)) == 1


def test_an_emptied_optional_stays_empty(r, other):
    now = merged(r, other, Checklist(signed=Signature("Ada")), lambda one: setattr(one, "signed", None),
                 lambda one: setattr(one.signed.best, "time", 5))
    assert now.signed is None


def test_a_price_is_no_name_of_a_row(r):
    line = make_dataclass("Line", [("article", int), ("price", Decimal), ("count", int)])
    order = make_dataclass("Order", [("lines", list[line])])
    orders = r.documents(order, "o:")
    orders["o:1"] = order([line(17, Decimal("1.50"), 2)])
    orders.save("o:1", order([line(17, Decimal("1.50"), 1)]), order([line(17, Decimal("9.99"), 1)]))
    assert orders["o:1"].lines == [line(17, Decimal("9.99"), 2)]
