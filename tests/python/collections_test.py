import enum
import itertools
import warnings
from dataclasses import dataclass, field, make_dataclass, replace
from typing import Annotated, Any, Literal

import pytest
import weft
from conftest import written


class State(enum.IntEnum):
    OPEN = 0
    PAID = 1


@dataclass
class Line:
    product: str | None = None
    quantity: Annotated[int, weft.Counter] = 0


@dataclass
class Order:
    customer: str
    state: State = State.OPEN
    price: float = 0.0
    note: Annotated[str, weft.Text] = ""
    lines: list[Line] = field(default_factory=list)
    tags: set[str] = field(default_factory=set)
    sizes: list[int] = field(default_factory=list)
    by_day: dict[int, Line] = field(default_factory=dict)
    before: "Order | None" = None


@pytest.mark.parametrize("kind", [weft.Area.collection, weft.Area.documents])
def test_any_order_replaces_any_other(r, chance, kind):
    def some():
        return chance.choices(range(3), k=chance.randrange(5))

    def line():
        return Line(chance.choice([None, "tea"]), chance.randint(-1, 1))

    def order():
        return Order(chance.choice("ab"), chance.choice(list(State)), chance.random(), "".join(map(str, some())),
                     [line() for _ in some()], set(map(str, some())), some(), {day: line() for day in some()},
                     order() if chance.random() < 0.3 else None)

    orders = kind(r, Order, "order:")
    for turn in range(200):
        wanted = order()
        if turn % 2:
            orders.edit("order:1", lambda one: vars(one).update(vars(wanted)))
        else:
            orders["order:1"] = wanted
        assert orders == {"order:1": wanted}
    before = written(r)
    orders["order:1"] = wanted
    assert written(r) == before
    assert orders.pop("order:1") == wanted and len(r) == 0


def test_edits_of_two_members_both_stay(r, other):
    def sell(order):
        order.lines[0].quantity += 1
        order.lines.append(Line("cake"))

    r.collection(Order, "order:")["order:1"] = Order("Ada", lines=[Line("tea", 1)])
    del r["order:1"]["state"]
    r["order:1"]["newer"] = 1
    r.documents(Order, "gone:")["gone:1"] = Order("Bo")
    other.meet()
    r.collection(Order, "order:").edit("order:1", sell, state=State.PAID)
    other.r.collection(Order, "order:").edit("order:1", sell, price=2)
    r.documents(Order, "gone:").clear()
    other.r.documents(Order, "gone:").edit("gone:1", price=1)
    other.meet()
    assert r.collection(Order, "order:")["order:1"] == \
        Order("Ada", State.PAID, 2, lines=[Line("tea", 3), Line("cake"), Line("cake")])
    assert r["order:1"]["newer"] == 1 and "gone:1" not in r


def test_a_new_member_puts_before_its_first_state(r, other):
    for quantity in (2, 3):
        other.r.collection(Line, "line:")["line:1"] = Line("tea", quantity)
    other.meet()
    assert r["line:1"] == {"product": "tea", "quantity": 3}


def test_dataclasses_as_people_write_them(r):
    Note = make_dataclass("Note", [("text", str | None)])

    @dataclass(frozen=True)
    class Job:
        more: dict[str, Any]
        counts: dict[str, int | None]
        note: Note = field(default_factory=lambda: Note("default"))
        state: Literal["new", "done"] = field(init=False, default="new")

    jobs = r.collection(Job, "job:")
    jobs["job:1"] = Job({"l": [1]}, {}, Note(None))
    jobs.edit("job:1", lambda one: replace(one, counts={"k": None}))
    jobs.edit("job:1", lambda one: one.more["l"].append(2), state="done")
    assert vars(jobs["job:1"]) == dict(more={"l": [1, 2]}, counts={"k": None}, note=Note(None), state="done")
    pytest.raises(weft.WrongType, jobs.edit, "job:1", state="gone")
    pytest.raises(TypeError, jobs.edit, "job:1", stat="done")
    pytest.raises(weft.WrongType, jobs.edit, "job:1", note=make_dataclass("More", ["n"], bases=(Note,))("", 1))
    pytest.raises(weft.InvalidArgument, r.collection(Note, "").update, n=Note(None))
    r.documents(Note, "")["n"] = Note(None)
    assert r.documents(Note, "")["n"] == Note(None)


def test_an_edit_keeps_what_missing_fields_read_as(r):
    Point = make_dataclass("Point", [("x", int, 0), ("y", int, 0), ("z", int, 0)])
    Named = make_dataclass("Named", [("name", str), ("n", int, 0)])
    Robot = make_dataclass("Robot", [("kind", str), ("goal", Point | None),
                                     ("at", Point, field(default_factory=lambda: Point(5, 6))),
                                     ("owner", Named, field(default_factory=lambda: Named("Ada")))])
    robots = r.collection(Robot, "robot:")
    r["robot:1"] = {"kind": "arm", "goal": None}
    assert robots.edit("robot:1", lambda one: setattr(one.at, "x", 1)) == robots["robot:1"]
    assert r["robot:1"] == {"kind": "arm", "goal": None, "at": {"x": 1, "y": 6}}
    robots.edit("robot:1", lambda one: setattr(one.owner, "n", 1), goal=Point(1, 2))
    assert robots["robot:1"] == Robot("arm", Point(1, 2), Point(1, 6), Named("Ada", 1))


@pytest.mark.parametrize("fields", [{"name": "x"}, {"size": 1}, {"lines": [Line("tea")]}], ids=str)
def test_a_missing_text_gives_no_other_field_its_type(r, fields):
    Page = make_dataclass("Page", [("title", str), ("body", Annotated[str, weft.Text], ""), ("name", str, ""),
                                   ("size", int, 0), ("lines", list[Line], field(default_factory=list))])
    r["page:1"] = {"title": "a"}
    pages = r.collection(Page, "page:")
    pages.edit("page:1", **fields)
    assert pages["page:1"] == Page("a", **fields)
    pytest.raises(weft.WrongType, r["page:1"].text(*fields).append, "y")


def test_what_does_not_fit_is_named(r):
    orders = r.collection(Order, "order:")
    r.update({"order:1": {"customer": "Ada", "price": "3,49"}, "order:2": {"price": 1}, "else": 1,
              "order:4": {"customer": "Ada", "note": "a string"}})
    for misuse, text in [(lambda: orders["order:1"], "'order:1' field 'price' is '3,49', but must be float"),
                         (lambda: orders.get("order:2"), "'customer' is missing"),
                         (lambda: orders.update({"order:3": Order(7)}), "must be str"),
                         (lambda: orders.update({"3": Order("Ada")}), "must begin with"),
                         (lambda: orders.edit("order:3", price=1), "order:3"),
                         (lambda: orders.pop("else"), "else"),
                         (lambda: r.collection(dict, ""), "needs a dataclass"),
                         (lambda: r.collection(make_dataclass("Odd", [("z", complex)]), ""), "Odd.z"),
                         (lambda: r.collection(make_dataclass("Odd", [("z", list[Line | None])]), ""), "Odd.z"),
                         (lambda: r.collection(make_dataclass("Odd", [("z", list[list[Line]])]), ""), "Odd.z"),
                         (lambda: orders.edit("order:4", note="more"), "convert it first")]:
        with pytest.raises((TypeError, ValueError, KeyError), match=text):
            misuse()
    assert list(r) == ["else", "order:1", "order:2", "order:4"]


@dataclass
class Tile:
    area: str
    depth: int = 7
    note: str = ""
    visits: Annotated[int, weft.Counter] = 0


def visit(tile):
    tile.visits += 1


@pytest.mark.parametrize("kind", ["collection", "documents"])
def test_two_upserts_that_create_one_object_keep_both_changes(r, other, kind):
    def tiles(member):
        return getattr(member, kind)(Tile, "tile:")

    other.meet()
    assert tiles(r).upsert("tile:1", visit, area="dock", depth=5) == Tile("dock", 5, "", 1)
    tiles(other.r).upsert("tile:1", visit, area="dock", note="oil")
    other.meet()
    assert tiles(r)["tile:1"] == tiles(other.r)["tile:1"] == Tile("dock", 5, "oil", 2)
    assert tiles(r).upsert("tile:1", visit, depth=7) == tiles(r)["tile:1"] == Tile("dock", 7, "oil", 3)


def test_an_upsert_that_cannot_make_its_object_writes_nothing(r):
    tiles = r.collection(Tile, "tile:")
    with pytest.raises(weft.WrongType, match="area"):
        tiles.upsert("tile:1", visit)
    with pytest.raises(weft.InvalidArgument, match="prefix"):
        tiles.upsert("task:1", area="dock")
    with pytest.raises(ZeroDivisionError):
        tiles.upsert("tile:1", lambda _: 1 / 0, area="dock")
    with pytest.raises(KeyError):
        tiles.edit("tile:1", area="dock")
    assert "tile:1" not in r
    assert "task:1" not in r


def test_an_upsert_that_gives_a_default_writes_no_other_field(r, other):
    other.meet()
    r.collection(Tile, "tile:").upsert("tile:1", area="dock", note="oil")
    r.wait()
    deep = make_dataclass("Depth", [("depth", int, 7), ("note", str, "")])
    other.r.collection(deep, "tile:").upsert("tile:1", depth=7)
    other.meet()
    assert r["tile:1"] == {"area": "dock", "depth": 7, "note": "oil"}


def test_an_upsert_stores_generated_defaults(r):
    now = [1]

    @dataclass
    class Visit:
        seen: int = field(default_factory=lambda: now[0])
        notes: list[str] = field(default_factory=list)
        number: int = 0

        def __post_init__(self):
            self.number = self.number or now[0] + 10

    r.collection(Visit, "visit:").upsert("visit:1")
    assert r["visit:1"] == {"seen": 1, "number": 11}


@dataclass
class PricedLine:
    price: int
    count: int
    total: int = field(init=False, default=0)
    is_paid: bool = field(init=False, default=False)

    def __post_init__(self):
        self.total = self.price * self.count


@dataclass
class Note:
    text: str | None = None
    line: PricedLine | None = None


def test_a_computed_field_keeps_its_value_unless_one_is_stored(r):
    r.update({"line:1": {"price": 250, "count": 4}, "line:2": {"price": 1, "count": 1, "total": 0},
              "note:1": {"line": {"price": 2, "count": 3}}})
    lines, notes = r.collection(PricedLine, "line:"), r.collection(Note, "note:")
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


def test_a_filter_makes_a_fragment_raise(r):
    r["order:1"] = {"price": 1.5}
    with warnings.catch_warnings():
        warnings.filterwarnings("error", "unreadable objects", weft.Warning)
        pytest.raises(weft.Warning, list, r.collection(Order, "order:").values())
