import copy
import math
import operator
import time
from datetime import datetime, timedelta, timezone

import pytest
import weft
from conftest import written

NOON = datetime(2026, 5, 1, 12, 0, 0, 123000, timezone.utc)
VALUES = [None, True, 0, -2**63, 2**64 - 1, 2.0, math.inf, "", "007", "a\0é😀", b"", b"\xff\0", NOON, [],
          [1, 2.0, "é", {"time": 5}], {"time": 5}, {"a": {"b": {1, 2}}}, {(1, 2)}, {b"x"}, {NOON}]


@pytest.mark.parametrize("value", VALUES, ids=repr)
def test_values_come_back_as_they_were(r, value):
    r["alone"] = value
    r["map"] = {"field": value}
    assert r["alone"] == r["map"]["field"] == value
    assert repr(r.read()) == repr({"alone": value, "map": {"field": value}})
    assert repr(r.pop("alone")) == repr(value) and "alone" not in r


@pytest.mark.parametrize("value, text", [
    (2**64, "64 bits"), (-2**63 - 1, "64 bits"), ([2**64], "64 bits"),
    (datetime(2026, 1, 1), "time zone"), (object(), "cannot store"),
    ([b"x"], "JSON"), ([math.nan], "JSON"), ([{1: 2}], "str"), ({1: 2}, "str"), ({"a\0": 1}, "null"),
    ("\ud800", "surrogate"), ({1, "a"}, "another kind"), ("x" * 2**21, "limit")], ids=lambda one: ascii(one)[:20])
def test_a_value_that_cannot_be_stored_changes_nothing(r, value, text):
    with pytest.raises(Exception, match=text):
        r.update(good=1, bad=value)
    r["next"] = 1
    assert r == {"next": 1}


def follow_model(chance, live, model, steps):
    def outcome(step, *arguments):
        try:
            return step(*arguments)
        except LookupError as error:
            return KeyError if isinstance(error, KeyError) else IndexError
        except ValueError:
            return ValueError

    for _ in range(600):
        step, i, j = chance.choice(steps), chance.randint(-4, 4), chance.randint(-4, 4)
        assert outcome(step, live, i, j) == outcome(step, model, i, j), (steps.index(step), i, j)
        assert live.read() == model and live == model and len(live) == len(model)


@pytest.mark.parametrize("where", [lambda r: r, lambda r: r.area("x").map("a").map("b")])
@pytest.mark.parametrize("how", [lambda r, work: work(r), lambda r, work: r.transact(work, areas=["x"])])
def test_a_map_is_a_dict(r, chance, where, how):
    how(r, lambda t: follow_model(chance, where(t), {}, [
        lambda m, i, j: operator.setitem(m, str(i), j), lambda m, i, j: operator.delitem(m, str(i)),
        lambda m, i, j: m[str(i)], lambda m, i, j: m.get(str(i)), lambda m, i, j: m.pop(str(i)),
        lambda m, i, j: m.pop(str(i), None), lambda m, i, j: m.setdefault(str(i), j), lambda m, i, j: str(i) in m,
        lambda m, i, j: m.update({str(i): None}, inner={str(j): {i}}), lambda m, i, j: i == j and m.clear(),
        lambda m, i, j: m.setdefault("set", set()).add(i), lambda m, i, j: m.setdefault("map", {}).update(n=i)]))


def test_a_set_is_a_set(r, chance):
    operators = [operator.ior, operator.iand, operator.isub, operator.ixor, operator.or_, operator.sub, operator.le]
    follow_model(chance, r.set("s"), set(), [
        lambda s, i, j: s.add(i), lambda s, i, j: s.discard(i), lambda s, i, j: s.remove(i), lambda s, i, j: i in s,
        lambda s, i, j: s.update([i], [j]), lambda s, i, j: i == j and s.clear(),
        *(lambda s, i, j, one=one: one(s, {i, j}) for one in operators)])


def test_a_list_is_a_list(r, chance):
    follow_model(chance, r.list("l"), [], [
        lambda s, i, j: s.append({"time": i}), lambda s, i, j: s.insert(i, j), lambda s, i, j: s.pop(i),
        lambda s, i, j: s.remove(i), lambda s, i, j: s[i], lambda s, i, j: s[i:j], lambda s, i, j: s.reverse(),
        lambda s, i, j: operator.setitem(s, i, j), lambda s, i, j: operator.setitem(s, slice(i, j), [b"x", j]),
        lambda s, i, j: operator.delitem(s, slice(i, j, 2)), lambda s, i, j: operator.iadd(s, [i, j]),
        lambda s, i, j: i == j and s.clear(), lambda s, i, j: s.index(i)])


def test_a_text_counts_code_points(r):
    text = r.text("t")
    text.assign("😀 hello")
    text.replace(2, 5, "hi")
    text.append("!?")
    text.erase(5)
    text.insert(1, ",")
    assert (str(text), len(text), r["t"]) == ("😀, hi!", 6, "😀, hi!")
    pytest.raises(IndexError, text.insert, -1, "x")
    pytest.raises(weft.InvalidArgument, text.insert, 7, "x")
    pytest.raises(TypeError, text.append, (4, "x"))


def test_a_text_has_formats_and_cursors(r):
    text = r.map("page").text("body")
    assert (text.parts(), text.anchor(0), text.index("end")) == ([], "start", 0)
    text.append("😀 one two")
    cursor, ahead = text.anchor(6), text.anchor(6, behind=False)
    text.format(2, 7, "bold", True)
    text.format(6, 3, "link", {"to": "x"})
    text.format(5, 1, "bold", None)
    assert text.parts() == [("😀 ", {}, None), ("one", {"bold": True}, None), (" ", {}, None),
                            weft.TextPart("two", {"bold": True, "link": {"to": "x"}})]
    text.insert(6, "and ")
    text.insert(0, ">")
    assert (text.index(cursor), text.index(ahead)) == (7, 11)
    with pytest.raises(weft.InvalidArgument, match="no anchor"):
        text.index("7")
    for past_the_end in (lambda: text.anchor(99), lambda: text.format(0, 99, "bold", True)):
        pytest.raises(weft.InvalidArgument, past_the_end)
    r["number"] = 1
    for misuse in (r.text("number").parts, lambda: r.text("number").anchor(0),
                   lambda: r.text("number").format(0, 0, "bold", True)):
        pytest.raises(weft.WrongType, misuse)


def test_no_change_of_a_copy_is_lost_silently(r):
    r.update(json=[{"n": 1}], a={"n": 1}, b={"n": 2}, tags={"x"})
    pytest.raises(TypeError, r["json"].append, 2)
    pytest.raises(TypeError, r["json"][0].update, n=2)
    pytest.raises(TypeError, copy.copy, r["a"])
    copy.deepcopy(r["json"])[0].clear()
    with pytest.raises(TypeError, match="live view"):
        r["a"], r["b"] = r["b"], r["a"]
    r["json"] += [2]
    r["tags"] |= {"y"}
    r["a"]["n"] += 2
    assert r == dict(json=[{"n": 1}, 2], a={"n": 3}, b={"n": 2}, tags={"x", "y"})


def test_another_type_is_refused_with_wefts_text(r):
    r.counter("n").increment(2)
    for misuse in (lambda: r.update(n=3), lambda: r.update(n={}), lambda: r.set("n").add(1), r.map("n").read,
                   lambda: r.list("n").append(1), lambda: r.text("n").append("x"), lambda: 1 in r.set("n")):
        with pytest.raises(weft.WrongType, match="'n' holds") as raised:
            misuse()
        assert raised.value.code == "wrong_type"
    assert r["n"] == 2


@pytest.mark.parametrize("misuse", [
    "r.set('map').clear()", "r['map'] = set()", "r.set('map').__iand__({1})", "r.list('map').pop()",
    "r.list('map').clear()", "r.list('map')[0] = 1", "len(r.set('map'))", "r.map('set').clear()", "r['set'] = {}",
    "len(r.map('set'))", "r.list('text').pop()", "r.text('string').assign('x')", "r['list'] = [{'time': 5}]",
    "r['list'] = [{'bytes': 'aa'}]", "r['rows'] = 5", "r['rows'][0] = 5"])
def test_a_write_that_would_lose_something_is_refused(r, misuse):
    r.update(map={"0": "a"}, set={"a"}, string="a")
    r.text("text").assign("a")
    r.list("list").append(1)
    r.apply({"op": "insert", "key": "rows", "as": "map", "values": [{"n": 1}]})
    before = written(r)
    pytest.raises(weft.WrongType, exec, misuse, {"r": r})
    assert written(r) == before


def test_a_list_takes_a_whole_new_content(r):
    r.list("l").append(1)
    r["l"] = [1, {"time": 5, "n": 1}, "{"]
    assert isinstance(r["l"], weft.List) and r["l"] == [1, {"time": 5, "n": 1}, "{"]


def test_operations_take_numbers_that_json_lacks(r):
    r.apply({"op": "set", "key": "x", "value": -math.inf})
    assert r["x"] == -math.inf


def test_bounds_and_the_types_of_http(r):
    r.counter("stock", at_least=0).increment(2)
    r.counter("stock").decrement()
    r.counter("stock").increment()
    pytest.raises(weft.BoundExceeded, r.counter("stock").decrement, 3)
    r.apply({"op": "put", "key": "top", "type": "sorted_set", "field": "ann", "value": 3},
            {"op": "add", "key": "s", "type": "remove_wins_set", "members": [b"a", b"b"]},
            {"op": "set", "key": "mv", "type": "mv_register", "value": NOON})
    r["top"]["bob"] = 1
    r["top"] = {"bob": 2}
    r["s"].remove(b"a")
    assert r == {"stock": 2, "top": {"bob": 2}, "s": {b"b"}, "mv": [NOON]} and b"a" not in r["s"]


def test_what_has_expired_is_gone_for_every_read(r):
    r.update(a=1, b={"n": 1}, c={1}, stays=1)
    r.expire("stays", timedelta(days=1))
    r.expire("stays", None)
    for key in "cba":
        r.expire(key, 0.001)
    while "a" in r:
        time.sleep(0.001)
    assert (list(r), len(r), len(r.map("b")), 1 in r.set("c"), "n" in r.map("b")) == (["stays"], 1, 0, False, False)
    assert "expires_at_ms" not in r.ask("GET", "objects", "stays")


def test_a_loop_passes_over_keys_that_went(r):
    r.update(a=1, b=2, c=3)
    assert [(value, r.pop("b", None)) for value in r.values()] == [(1, 2), (3, None)]


def test_concurrent_writes_merge(r, other):
    r.update(m={"a": 0, "b": 0}, s={"old"})
    r.text("t").assign("-")
    other.meet()
    for name, one in (("a", r), ("b", other.r)):
        one.counter("n").increment()
        one["m"][name] = 1
        one["s"] = {name}
        one.text("t").insert(int(name == "b"), name)
        one.list("l").append(1)
    other.meet()
    assert r.read() == other.r.read()
    assert [r[key] for key in "nmstl"] == [2, {"a": 1, "b": 1}, {"a", "b"}, "a-b", [1, 1]]


def test_a_new_member_writes_before_it_can_read(r, other):
    r["old"] = 1
    other.r.counter("n").increment()
    other.r["m"] = {"a": {1}}
    for read in (lambda t: t.get("old"), list, len, lambda t: t.transact(list), lambda t: 1 in t.set("s"),
                 lambda t: t.sql("select 1")):
        pytest.raises(weft.NotHereYet, read, other.r)
    pytest.raises(TimeoutError, other.r.wait_until_synced, 0.01)
    other.meet()
    assert (r["n"], r["m"], other.r["old"]) == (1, {"a": {1}}, 1)


def test_a_moved_object_keeps_concurrent_edits_and_stands_once(r, other):
    r.apply({"op": "insert", "key": "l", "as": "map", "values": [{"n": 1}, {"n": 2}, {"n": 3}]})
    other.meet()
    r.list("l").move(0, -1)
    other.r.apply({"op": "set", "key": "l", "field": [0, "seen"], "value": True})
    other.r.list("l").move(0, 1)
    other.meet()
    rows = r.list("l")
    assert rows == [{"n": 2}, {"n": 1, "seen": True}, {"n": 3}] and len(rows) == 3 and rows[-1] == {"n": 3}
    rows.reverse()
    del rows[1]
    assert rows == [{"n": 3}, {"n": 2}]
    rows.append(7)
    pytest.raises(IndexError, rows.move, 0, 3)
    pytest.raises(weft.WrongType, rows.move, 2, 0).match("register")


def test_a_watch_gives_no_delta_that_a_whole_list_holds_already(r):
    r.apply({"op": "insert", "key": "l", "as": "text", "values": ["a", "b"]})
    with r.watch("l") as changes:
        r.apply({"op": "move", "key": "l", "at": 1, "to": 0},
                {"op": "insert", "key": "l", "field": [0], "values": ["?"]})
        *_, whole, inner = next(changes).changes
        assert (whole["now"], inner["now"], "delta" in inner) == (["b?", "a"], "b?", False)
        r.apply({"op": "insert", "key": "l", "field": [0], "values": ["!"]})
        assert next(changes).changes[0]["delta"] == [{"retain": 2}, {"insert": "!"}]


def test_a_document_of_an_editor_is_read():
    with weft.open("editors", name="editors") as replica:
        replica["notes"] = {"yjs.a": bytes([1, 1, 7, 0, 4, 1, 1]) + b"t\x02hi\0"}
        assert (replica.ask("GET", "yjs/notes"), replica.ask("GET", "yjs/notes", root="t")) == ({"t": "hi"}, "hi")


def test_new_dicts_read_the_same_as_dicts_that_replace_others(r, chance):
    def some_dict(depth):
        return {name: some_dict(depth + 1) if depth < 2 and chance.random() < 0.3
                else chance.choice([1, "x" * 30, None, 2.5, b"\xff", [1, 2], {7}, "y" * 5_000])
                for name in chance.sample("abcdef", chance.randint(1, 3))}

    for number in range(100):
        content = {"first": number, **some_dict(0)}
        r[f"old:{number}"] = {"gone": 1}
        r.update({f"new:{number}": content, f"old:{number}": content, f"last:{number}": content})
        assert [r[f"{which}:{number}"].read() for which in ("new", "old", "last")] == [content] * 3
