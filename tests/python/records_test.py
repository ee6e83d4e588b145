"""Dataclasses through the library's shapes: keys, former names, forms, queries, further types and conflicts."""
import copy
import enum
import pathlib
import pickle
import uuid
from dataclasses import dataclass, field, make_dataclass
from datetime import date, datetime, timedelta, timezone
from decimal import Decimal
from typing import Annotated, Any, NewType

import pytest
import weft
from conftest import ON_WINDOWS, written
from weft import where

RULES = [{"field": "result"}]


@dataclass
class Line:
    product: Annotated[str, weft.Key]
    count: Annotated[int, weft.Counter] = 0


@dataclass
class NewLine(Line):
    note: str = ""


@dataclass
class Order:
    name: str
    lines: list[Line] = field(default_factory=list)


@dataclass
class NewOrder:
    customer: Annotated[str, weft.Formerly("name")]
    items: Annotated[list[NewLine], weft.Formerly("lines")] = field(default_factory=list)


class State(enum.Enum):
    OPEN = "open"
    DONE = "done"


@dataclass
class Job:
    result: str
    state: State = State.OPEN
    due: date | None = None
    minutes: Annotated[int, weft.Counter] = 0
    price: Decimal = Decimal(0)


def test_rows_keep_their_unknown_fields_and_concurrent_edits(r, other):
    def rework(order):
        order.lines = [Line("bun", 4), order.lines[1]]
        order.name = "Grace"

    r.documents(NewOrder, "o")["o"] = NewOrder("Ada", [NewLine(name, 1, name[0]) for name in ("tea", "cake", "bun")])
    other.meet()
    r.documents(Order, "o").edit("o", rework)
    other.r.documents(NewOrder, "o").edit("o", lambda one: [setattr(line, "count", 6) for line in one.items[1:]])
    other.meet()
    assert r.documents(NewOrder, "o")["o"] == NewOrder("Grace", [NewLine("bun", 9, "b"), NewLine("cake", 6, "c")])


def test_random_dataclasses_read_back(r, chance):
    def some_type(depth):
        """A type, and a function that makes a value of it."""
        def few(make):
            return [make() for _ in range(chance.randrange(3))]

        def number():
            return chance.randrange(3)

        plain = [(int, number), (str, lambda: "ab"[:number()]), (Annotated[int, weft.Counter], number),
                 (Annotated[str, weft.Text], lambda: "xyz"[number():]), (set[int], lambda: set(few(number))),
                 (tuple[int, ...], lambda: tuple(few(number))), (int | None, lambda: number() or None)]
        if depth == 0 or chance.random() < 0.5:
            return chance.choice(plain)
        kind, make = some_record(depth - 1)
        return chance.choice([(kind, make), (list[kind], lambda: few(make)),
                              (kind | None, lambda: make() if number() else None),
                              (dict[int, kind], lambda: {number(): one for one in few(make)})])

    def some_record(depth):
        first = chance.choice([int, Annotated[int, weft.Key]])
        members = [(first, lambda: chance.randrange(4)), *(some_type(depth) for _ in range(chance.randrange(4)))]
        kind = make_dataclass("Some", [(f"m{at}", one) for at, (one, _) in enumerate(members)])
        return kind, lambda: kind(*(make() for _, make in members))

    for number in range(60):
        kind, make = some_record(3)
        key = f"k{number}:"
        records = r.collection(kind, key)
        records[key] = make()
        for _ in range(6):
            wanted = make()
            chance.choice([lambda: records.update({key: wanted}), lambda: records.edit(key, lambda one: wanted),
                           lambda: records.save(key, records[key], wanted)])()
            assert records[key] == wanted and records.find() == {key: wanted}
        before = written(r)
        records[key] = wanted
        assert written(r) == before


def test_a_form_keeps_what_others_wrote_and_is_refused_under_a_rule():
    with weft.open("a", rule=RULES) as r:
        jobs = r.documents(Job, "job:")
        jobs["job:1"] = as_read = Job("open")
        jobs.edit("job:1", result="fail", minutes=5)
        pytest.raises(weft.Outdated, jobs.save, "job:1", as_read, Job("pass")).match("'result' has changed")
        jobs.save("job:1", as_read, Job("open", State.DONE, minutes=2))
        assert jobs["job:1"] == Job("fail", State.DONE, minutes=7)
        pytest.raises(weft.InvalidArgument, jobs.save, "job:1", as_read, as_read)
        pytest.raises(weft.NotFound, jobs.save, "job:2", as_read, copy.copy(as_read))


def test_stored_rules_hold_without_an_option():
    with weft.open("a") as r:
        r["stock"] = 12
        wanted = [{"key": "stock", "max": 9}]
        assert r.set_rules(wanted, dry_run=True)["waiting_then"] == 1
        assert r.rules()["revision"] == 0
        assert r.set_rules(wanted)["rules"] == ["stock: at most 9"]
        pytest.raises(weft.InvalidArgument, r.set_rules, [*wanted, {"resolve": 1}]).match("rule 2: ")
    with weft.open("a") as r:
        assert len(r.conflicts()) == 1
        assert r.set_rules([])["revision"] == 2
        assert r.conflicts() == []


def test_conflicts_are_listed_and_settled(r, other):
    noon = datetime(2026, 5, 1, 12, tzinfo=timezone.utc)
    r["first"] = 1
    other.meet()
    for one, value in ((r, noon), (other.r, b"x")):
        one.apply(*({"op": "set", "key": key, "field": "result", "type": "mv_register",
                     "value": str(value) if key == "d" else value} for key in ("a/1", "b", "c", "d")))
    other.meet()
    taken, given, removed, confirmed = r.conflicts()
    assert (taken.key, taken.field, taken.kind, taken.waits) == ("a/1", ("result",), "write_write", True)
    assert {one.member: one.value for one in taken.siblings} == {"a": noon, "b": b"x"}
    r.resolve(taken, take=next(one for one in taken.siblings if one.member == "b"), who="Ann")
    r.resolve(given, value=None)
    r.resolve(removed, remove=True)
    pytest.raises(weft.InvalidArgument, r.resolve, confirmed)
    records = r.collection(make_dataclass("Result", [("result", Any)]), "d")
    records.edit("d", lambda one: None)
    assert r.conflicts() == [confirmed] == r.conflicts("d", all=True)
    records.edit("d", result=1)
    pytest.raises((weft.Outdated, weft.NotFound), r.resolve, confirmed, value=1)
    assert (r.conflicts(), r["a/1"], r["b"], "c" in r) == ([], {"result": [b"x"]}, {"result": [None]}, False)


def test_naming_a_field_settles_its_conflict_with_the_value_that_is_shown(place):
    options = dict(rule=RULES, stop_wait_s=0, log_level="error")
    for name, result in (("a", "pass"), ("b", "fail")):
        with weft.open(name, name=name, **options) as one:
            one.collection(Job, "job:")["job:1"] = Job(result)
    with weft.open("a", listen="inproc:a", **options) as a, a.watch_conflicts() as conflicts, \
            weft.open("b", peer="inproc:a", **options):
        next(conflicts)
        jobs = a.collection(Job, "job:")
        shown = jobs["job:1"]
        jobs.save("job:1", shown, copy.copy(shown))
        assert len(a.conflicts()) == 1
        jobs.edit("job:1", result=shown.result)
        assert a.conflicts() == [] and jobs["job:1"] == shown


def test_find_selects_and_orders(r):
    jobs = r.collection(Job, "job:")
    jobs.update({f"job:{n}": Job(str(n % 2), due=date(2026, 1, 9 - n), minutes=n) for n in range(1, 5)})
    r["job:5"] = {"result": "1"}
    jobs.edit("job:2", state=State.DONE)

    def found(*conditions, **more):
        return "".join(key[-1] for key in jobs.find(*conditions, **more))

    assert found(where("result") == "1", order_by="-minutes", first=2) == "31"
    assert found(where("state") == State.OPEN, order_by=["result", "due"]) == "4531"
    assert found((where("minutes") < 1.5) | ~(where("due") >= date(2026, 1, 6))) == "145"
    assert found(where("due") == None) == "5"  # noqa: E711
    assert jobs.find(where("minutes") == 0) == {"job:5": Job("1")}
    for misuse, text in [(lambda: jobs.find(where("resutl") == ""), "no field 'resutl'"),
                         (lambda: jobs.find(where("minutes") == "5"), "must be int"),
                         (lambda: jobs.find(where("price") > Decimal(9)), "in Python"),
                         (lambda: jobs.find(order_by="price"), "in Python"),
                         (lambda: jobs.find(1 < where("minutes") < 3), "with &"),
                         (lambda: jobs.find(lambda job: True), "weft.where")]:
        pytest.raises((TypeError, ValueError), misuse).match(text)


def test_an_unreadable_record_hides_no_other_and_can_be_mended(r):
    jobs = r.collection(Job, "job:")
    r.update({"job:1": {"state": "open"}, "job:2": {"result": "x", "state": "newer"}, "job:4": {"result": "good"}})
    for listing in (lambda: dict(jobs.items()), lambda: {"job:4": [*jobs.values()][0]}, jobs.find,
                    lambda: jobs.find(first=1)):
        with pytest.warns(weft.Warning, match="'job:.' field") as caught:
            assert listing() == {"job:4": Job("good")}
        assert caught[0].filename == __file__
    r["job:3"] = {"result": {"a": 1}}
    gaps = weft.Gaps()
    assert len(jobs.find(gaps=gaps)) == 1 and sorted(gaps.unreadable) == ["job:1", "job:2", "job:3"]
    pytest.raises(weft.WrongType, dict, jobs)
    jobs.edit("job:1", result="supplied")
    jobs.edit("job:2", state=State.DONE)
    del jobs["job:3"]
    assert list(jobs.values()) == [Job("supplied"), Job("x", State.DONE), Job("good")]


@pytest.mark.parametrize("name, stored", [("result", 5), ("state", 1.5), ("due", "soon"), ("minutes", "3,49"),
                                          ("price", "3,49"), ("result", {"a": 1})])
def test_a_list_raises_for_a_record_that_it_would_need(r, name, stored):
    jobs = r.collection(Job, "job:")
    r.update({"job:1": {"result": "a"}, "job:2": {"result": "b", name: stored}, "job:3": {"result": "c"}})
    for listing in (jobs.find, lambda: jobs.page(first=2), lambda: dict(jobs.items()), lambda: list(jobs.values())):
        pytest.raises(weft.WrongType, listing).match(f"'job:2' field '{name}'")
    assert list(jobs.find(first=1)) == ["job:1"]
    assert list(jobs.find(gaps=weft.Gaps())) == ["job:1", "job:3"]


def test_a_list_looks_no_further_than_its_result_and_works_in_a_transaction(r):
    def results(t):
        return [one.result for one in t.collection(Job, "job:").values()]

    jobs = r.collection(Job, "job:")
    r.update({"job:1": {"result": "a"}, "job:2": {"state": "open"}, "job:3": {"result": "c"}})
    with pytest.warns(weft.Warning):
        assert r.transact(results) == ["a", "c"]
    r["job:4"] = {"result": "d", "due": 20250101}
    with pytest.warns(weft.Warning):
        pytest.raises(weft.WrongType, r.transact, results).match("'job:4' field 'due'")
        assert list(jobs.find(first=2)) == ["job:1", "job:3"]
    pytest.raises(weft.WrongType, jobs.find, where("due") >= date(2025, 1, 1)).match("'job:4' field 'due'")


def test_a_new_member_edits_and_finds_its_own_records(other):
    jobs = other.r.collection(Job, "job:")
    jobs["job:1"] = Job("own")
    jobs.edit("job:1", state=State.DONE)
    for read in (jobs.find, lambda: list(jobs.values()), lambda: jobs.edit("job:2", result="")):
        pytest.raises(weft.NotHereYet, read)
    gaps = weft.Gaps()
    assert jobs.find(gaps=gaps) == {"job:1": Job("own", State.DONE)} and not gaps.is_complete


needs_numpy = pytest.mark.skipif(ON_WINDOWS, reason="NumPy does not start under Wine 8")


def everyday_values():
    import numpy
    return [(Decimal, Decimal("1.10"), "1.10"), (uuid.UUID, uuid.UUID(int=5), "00000000-0000-0000-0000-000000000005"),
            (date, date(2026, 1, 2), "2026-01-02"), (timedelta, timedelta(seconds=-1, microseconds=1), -999_999),
            (tuple[float, str], (59.9, "N"), [59.9, "N"]), (tuple[date, ...], (date(2026, 1, 2),), ["2026-01-02"]),
            (NewType("UserId", int), 7, 7), (list[Decimal], [Decimal("2.50")], ["2.50"]),
            (set[tuple[int, int]], {(1, 2)}, {(1, 2)}), (numpy.float32, numpy.float32(0.5), 0.5),
            (numpy.int8, numpy.int8(-3), -3), (numpy.bool_, numpy.bool_(True), True)]


@needs_numpy
def test_everyday_types_come_back_as_they_were(r):
    for number, (kind, value, stored) in enumerate(everyday_values()):
        Row = make_dataclass("Row", [("x", kind), ("maybe", kind | None, None)])
        key = f"row{number}"
        r.collection(Row, key)[key] = Row(value, value)
        assert repr(r.collection(Row, key)[key]) == repr(Row(value, value)) and r[key]["x"] == stored
        r[key] = {} if isinstance(stored, set) else r[key]
        r[key] = {"x": "no such value"}
        pytest.raises(weft.WrongType, r.collection(Row, key).get, key)


@needs_numpy
def test_values_are_converted_only_without_a_loss(r):
    import numpy
    Row = make_dataclass("Row", [("n", int, 0), ("day", date | None, None), ("pair", tuple[int, int], (0, 0)),
                                 ("small", numpy.int8 | None, None), ("price", Decimal, Decimal(0))])
    rows = r.collection(Row, "")
    r["row"] = {"price": 3.49}
    assert rows.edit("row", n=numpy.int64(5)).price == Decimal("3.49") and type(rows["row"].n) is int
    for fields in ({"day": datetime(2026, 1, 2, 3)}, {"pair": (1, 2, 3)}, {"small": 1.5}, {"price": 1.1}):
        pytest.raises(weft.WrongType, rows.edit, "row", **fields)


def test_what_is_stored_in_another_spelling_keeps_it(r):
    Row = make_dataclass("Row", [("months", dict[int, int]), ("reals", set[float]), ("whole", set[int])])
    rows = r.collection(Row, "")
    r["row"] = {"months": {"01": 1, "02": 2, "03": 3}, "reals": {1, 2}, "whole": {1.0, 2.0}}
    rows["row"] = as_read = rows["row"]
    edited = copy.deepcopy(as_read)
    del edited.months[1]
    edited.months[2] = 5
    edited.reals.remove(1)
    edited.whole.remove(2)
    rows.save("row", as_read, edited)
    assert r["row"].read() == {"months": {"02": 5, "03": 3}, "reals": {2}, "whole": {1.0}}
    r["row"]["months"]["3"] = 4
    pytest.raises(weft.WrongType, rows.get, "row").match("two names")


def test_a_form_saves_a_price_that_is_stored_as_a_number():
    with weft.open("a", rule=[{"field": "price"}]) as r:
        rows = r.collection(make_dataclass("Row", [("price", Decimal)]), "")
        for stored in (1.5, 3, "1e2"):
            r["row"] = {"price": stored}
            as_read, edited = pickle.loads(pickle.dumps(rows["row"].price)), rows["row"]
            edited.price += 1
            rows.save("row", type(edited)(as_read), edited)
            assert Decimal(r["row"]["price"]) == Decimal(str(stored)) + 1


def test_a_second_spelling_is_refused_where_it_would_be_another_value(r):
    class Code(str):
        pass

    weft.register_converter(Code, str.lower, Code)
    Line = make_dataclass("Line", [("code", Annotated[Code | None, weft.Key])])
    upper = str(uuid.UUID(int=10)).upper()
    for kind, stored in [(uuid.UUID, upper), (date, "2026-W01-1"), (set[Code], {"A"}), (list[Line], [{"code": "A"}])]:
        r["row"] = {"x": stored}
        refused = pytest.raises(weft.WrongType, r.collection(make_dataclass("Row", [("x", kind)]), "").get, "row")
        assert kind is date or refused.match("store it as '(a|0.*a)'")
        del r["row"]
    pytest.raises(TypeError, r.collection, make_dataclass("Row", [("x", set[Decimal])]), "")


def test_a_transaction_goes_on_after_a_record_has_met_a_register(r):
    def work(t):
        pytest.raises(weft.WrongType, t.collection(Job, "job:").update, {"job:1": Job("new")})
        t.collection(Job, "job:")["job:2"] = Job("new")

    r["job:1"] = 5
    r.transact(work)
    assert r["job:1"] == 5 and r["job:2"]["result"] == "new"


def test_a_converter_adds_a_type(r):
    Row = make_dataclass("Row", [("paths", dict[str, pathlib.PurePosixPath])])
    pytest.raises(TypeError, r.collection, Row, "").match("register_converter")
    weft.register_converter(pathlib.PurePosixPath, str, pathlib.PurePosixPath)
    r.collection(Row, "")["row"] = wanted = Row({"home": pathlib.PurePosixPath("/a/b")})
    assert r.collection(Row, "")["row"] == wanted and r["row"] == {"paths": {"home": "/a/b"}}


def test_what_tools_have_stored_reads_as_it_did(r):
    Row = make_dataclass("Row", [("more", Any), ("sizes", list[int]), ("lines", list[Line])])
    r["row"] = {"more": {"a": {"b": 1}}, "lines": [{"product": "tea", "count": 2}]}
    r["row"].list("sizes").extend([1, 2])
    rows = r.collection(Row, "row")
    assert rows["row"] == Row({"a": {"b": 1}}, [1, 2], [Line("tea", 2)])
    before = written(r)
    rows["row"] = rows["row"]
    assert written(r) == before
    rows.edit("row", lambda one: one.sizes.append(3))
    assert isinstance(r["row"]["sizes"], weft.List) and r["row"]["sizes"] == [1, 2, 3]
    pytest.raises(weft.WrongType, rows.edit, "row", lines=[]).match("weft convert")
    r["row"]["more"]["tags"] = {b"x"}
    assert rows["row"].more == {"a": {"b": 1}, "tags": {b"x"}}
    r.apply({"op": "set", "key": "order", "value": {"name": "Ada"}})
    assert r.collection(Order, "order")["order"] == Order("Ada")


def test_two_fields_under_one_name_are_refused(r):
    Row = make_dataclass("Row", [("name", str), ("title", Annotated[str, weft.Formerly("name")])])
    pytest.raises(weft.InvalidArgument, r.collection, Row, "").match("'title'.*'name'")
