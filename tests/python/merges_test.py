"""Fields that are marked with weft.List and weft.Whole."""
from dataclasses import dataclass, field, make_dataclass, replace
from datetime import datetime, timezone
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
