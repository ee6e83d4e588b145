"""Pages, searches, counts and last writes, compared with a plain list."""
from dataclasses import dataclass, field
from datetime import datetime, timedelta, timezone
from typing import Annotated

import pytest
import weft
from weft import folded, search, where

TEXTS = {"Bahn": "bahn", "Zeche": "zeche", "alter Hof": "alter hof", "Ölmühle": "olmuhle", "Café": "cafe"}


@dataclass
class Address:
    city: Annotated[str, weft.Formerly("town")] = "Bahn"


@dataclass
class Site:
    name: str = "Zeche"
    state: int = 2
    note: Annotated[str, weft.Text] = ""
    tags: set[str] = field(default_factory=set)
    floors: list[int] = field(default_factory=list)
    doors: Annotated[list[int], weft.List] = field(default_factory=list)
    place: Address = field(default_factory=Address)
    office: Address | None = None


CONDITIONS = [
    (search("", "name"), lambda one: True),
    (search("HOF caf", "name", "note", "tags"), lambda one: {"alter Hof", "Café"} <= {one.name, one.note, *one.tags}),
    (~search("olm", "place.city"), lambda one: one.place.city != "Ölmühle"),
    (where("state").is_one_of({1, 3}), lambda one: one.state in (1, 3)),
    (where("state").is_one_of([2.0]), lambda one: one.state == 2),
    (where("tags").contains("Bahn"), lambda one: "Bahn" in one.tags),
    (where("floors").contains(1) | where("doors").contains(1), lambda one: 1 in one.floors + one.doors),
    (where("place.city") == "Bahn", lambda one: one.place.city == "Bahn"),
    (where("office.city") != "Bahn", lambda one: one.office != Address()),
]
ORDERS = [((), lambda one: 0), ("name", lambda one: one.name), ("-state", lambda one: -one.state),
          ([folded("place.city"), "state"], lambda one: (TEXTS[one.place.city], one.state))]


@pytest.mark.parametrize("indexes", [(), ("name", "state")])
def test_pages_and_counts_are_those_of_a_plain_list(r, chance, indexes):
    for name in indexes:
        r.ask("POST", "indexes", prefix="s:", field=name)
    sites, model = r.collection(Site, "s:"), {}
    for number in range(10, 70):
        a, b, c, d = chance.choices(list(TEXTS), k=4)
        i, j, k = chance.choices(range(4), k=3)
        if number % 10 == 0:
            r[f"s:{number}"], model[f"s:{number}"] = {"unknown": 1}, Site()
        else:
            sites[f"s:{number}"] = model[f"s:{number}"] = \
                Site(a, i, b, {c}, [j], [k], Address(d), Address(a) if j else None)
    for condition, holds in CONDITIONS:
        matches = [key for key in model if holds(model[key])]
        assert sites.count(condition) == len(matches)
        for order, rank in ORDERS:
            page, seen = weft.Page({}, "", True), []
            while page.has_more:
                page = sites.page(condition, order_by=order, first=chance.randint(1, 9), start_after=page.cursor)
                seen += page.rows.items()
            assert seen == [(key, model[key]) for key in sorted(matches, key=lambda key: rank(model[key]))]


def test_unreadable_records_take_no_place_on_a_page(r):
    sites, gaps = r.collection(Site, "s:"), weft.Gaps()
    for number, state in enumerate([1, "x", 2, 3]):
        r[f"s:{number}"] = {"state": state}
    page = sites.page(first=2, gaps=gaps)
    assert (list(page.rows), list(gaps.unreadable)) == (["s:0", "s:2"], ["s:1"])
    assert list(sites.find(start_after=page.cursor)) == ["s:3"]


@pytest.mark.parametrize("is_indexed", [False, True])
def test_a_field_of_another_type_decides_no_condition_and_no_order(r, is_indexed):
    sites = r.collection(Site, "s:")
    r.update({f"s:{number:03}": {"state": number} for number in range(500)})
    if is_indexed:
        r.ask("POST", "indexes", prefix="s:", field="state")
    r["s:x"] = {"state": "3,49", "name": "Bahn", "place": {"city": 1}}
    for condition in (where("state") < 3, where("state") == 3, where("state").is_one_of([3, 4]),
                      where("place.city") == "Zeche"):
        pytest.raises(weft.WrongType, sites.find, condition).match("'s:x' field")
        gaps = weft.Gaps()
        assert "s:x" not in sites.find(condition, gaps=gaps) and list(gaps.unreadable) == ["s:x"]
    pytest.raises(weft.WrongType, sites.find, order_by="state", first=1)
    assert list(sites.find(where("name") == "Zeche", where("state") == 3)) == ["s:003"]


def test_a_wrong_query_is_refused_in_words(r):
    sites = r.collection(Site, "s:")
    for misuse, text in [(lambda: sites.find(search("1", "state")), "needs strings"),
                         (lambda: sites.find(where("name").contains("a")), "use weft.search"),
                         (lambda: sites.find(where("floors").contains("a")), "must be int"),
                         (lambda: sites.find(where("place.town") == ""), "no field 'place.town'"),
                         (lambda: where("name").is_one_of("ab"), "several values"),
                         (lambda: sites.page(first=0), "at least 1"),
                         (lambda: sites.page(first=1, start_after="s:1"), "cursor")]:
        with pytest.raises((weft.Error, TypeError), match=text):
            misuse()


def test_the_last_write_is_found_under_a_former_name(r):
    sites = r.collection(Site, "s:")
    r["s:1"] = {"place": {"town": "Hof"}}
    stamp = sites.last_write("s:1", "place.city")
    assert stamp.member == "a" and abs(stamp.time - datetime.now(timezone.utc)) < timedelta(days=1)
    assert sites.last_write("s:1", "name") is None
    sites.edit("s:1", note="a text")
    with pytest.raises(weft.WrongType, match="does not record"):
        sites.last_write("s:1", "note")
    with pytest.raises(KeyError):
        sites.last_write("s:2", "name")
