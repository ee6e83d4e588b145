"""Calls that give a part of a long object give what the whole would."""
import itertools
from dataclasses import dataclass, field

import pytest

import weft


@dataclass
class Order:
    owner: str
    lines: list[int]
    totals: dict[str, int] = field(default_factory=dict)


def test_slices_are_those_of_a_list(r):
    model = [1, "two", {"n": 3}, [4], {"time": 5}, None]
    r["l"] = model
    r.list("live").extend(model)
    for start, stop in itertools.product([None, -9, -6, -2, 0, 2, 6, 9], repeat=2):
        assert r.list("live")[start:stop] == r.list("l")[start:stop] == model[start:stop]
    assert r.list("live")[::-2] == model[::-2] and r.list("none")[-3:] == []


def test_a_loop_over_keys_sees_none_that_it_adds(r):
    names = [f"k{at:02}" for at in range(20)]
    r.update(dict.fromkeys(names, 1))
    seen = []
    for key in r:
        seen.append(key)
        r["new " + key] = r.pop(key)
    assert seen == names


@pytest.mark.parametrize("size", [0, 3, 4, 5, 40])
def test_a_loop_over_an_object_sees_it_as_it_was(r, size):
    r["m"], r["s"] = {f"k{at:02}": at for at in range(size)}, {(at, "x") for at in range(size)}
    r.list("l").extend([at] for at in range(size))
    for view, add in ((r.map("m"), lambda one: r.map("m").update({f"new {one}": 1})),
                      (r.set("s"), lambda one: r.set("s").add((*one, 1))),
                      (r.list("l"), lambda one: r.list("l").insert(0, one))):
        before, seen = view.read(), []
        assert r.transact(lambda _, view=view: len(list(view))) == size
        for one in view:
            seen.append(one)
            add(one)
        assert (set(seen) == before and len(seen) == size) if isinstance(before, set) else seen == list(before)


def test_a_set_gives_arrays_as_tuples(r):
    r["s"] = {(1, (2,))}
    assert list(r.set("s")) == [(1, (2,))] == [r.set("s").pop()] and not r.set("s")


def test_elements_that_python_takes_for_equal_come_once(r):
    for one in (0.0, -0.0, 1.5, 2.5, 3.5, 4.5):
        r.set("s").add(one)
    assert sorted(r.set("s")) == [0.0, 1.5, 2.5, 3.5, 4.5]


def test_a_member_that_awaits_its_state_lists_no_keys(tmp_path):
    with weft.open(tmp_path / "new", join="inproc:nobody", stop_wait_s=0) as new:
        new["own"] = {"a": 1}
        orders = new.documents(Order, "o:")
        for call in (lambda: iter(new), new.read, lambda: bool(orders), lambda: iter(new.map("other"))):
            pytest.raises(weft.NotHereYet, call)
        assert list(new.map("own")) == ["a"]


def test_a_write_does_not_copy_its_object_for_a_loop(r):
    resource = pytest.importorskip("resource")
    r["m"] = {"a": 1, "b": 2}
    r.text("t").append("x" * 2_000_000)
    before, loops = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss, []
    for _ in range(500):
        loops.append(iter(r.map("m")))
        r.text("t").insert(0, "y")
    assert resource.getrusage(resource.RUSAGE_SELF).ru_maxrss - before < 200_000  # KiB; copies would take 1 GB
    assert all(list(one) == ["a", "b"] for one in loops)


def test_pop_and_bool_empty_an_object(r):
    r["s"], r["m"] = {3, 1, 2}, {"b": 2, "a": 1}
    assert sorted(r.set("s").pop() for _ in range(3)) == [1, 2, 3]
    assert r.map("m") and [r.map("m").popitem(), r.map("m").popitem()] == [("a", 1), ("b", 2)]
    assert not r.map("m") and not r.documents(Order, "o:")
    for take in (r.set("s").pop, r.map("m").popitem, r.popitem):
        with pytest.raises(KeyError):
            take()


def test_an_edit_of_one_field_leaves_long_fields_alone(r):
    orders = r.documents(Order, "o:")
    orders["o:1"] = Order("Ada", list(range(9)), {str(at): at for at in range(9)})
    expected = Order("Grace", list(range(9)), {str(at): at for at in range(9)})
    assert orders and orders.edit("o:1", owner="Grace") == orders["o:1"] == expected
    assert orders.edit("o:1", lines=[7]).lines == orders["o:1"].lines == [7]
