"""Two nodes write objects of every type, with every kind of value, and conflicts."""
import urllib.parse

from program import eventually

VALUES = {"null": None, "true": True, "int": -9007199254740993, "largest": 2**64 - 1, "double": -0.5,
          "nan": {"real": "nan"}, "text": "Zürich, 東京, 👩‍🚀", "empty": "", "bytes": {"bytes": "00ff10"},
          "time": {"time": 1764000000123}, "json": {"a": [1, {"b": None}], "c": "ü"}}


def written(node, *operations):
    status, answer = node.ops(*operations)
    assert status == 200, answer


def write_all_types(a, b, converged):
    written(a, *[{"op": "set", "key": f"register:{name}", "value": value, "type": "register"}
                 for name, value in VALUES.items()])
    written(a, *[{"op": "put", "key": "map:1", "field": name, "value": value} for name, value in VALUES.items()])
    written(a, {"op": "put", "key": "map:1", "field": ["a", "b", "c"], "value": "deep"},
            {"op": "incr", "key": "map:1", "field": ["a", "n"], "by": 5},
            {"op": "add", "key": "map:1", "field": "tags", "members": ["x", "y"]})
    for i, node in enumerate((a, b)):
        written(node, {"op": "incr", "key": "counter", "by": 7 + i}, {"op": "incr", "key": "down", "by": -3},
                {"op": "add", "key": "set", "members": [f"m{i}", "both", 3, 2.5]},
                {"op": "add", "key": "set:remove", "members": ["a", f"r{i}"], "type": "remove_wins_set<string>"},
                {"op": "add", "key": "set:grow", "members": [i, 9], "type": "grow_set<int>"})
    written(a, {"op": "incr", "key": "stock", "by": 100, "at_least": 0})
    written(a, {"op": "set", "key": "flag", "value": True, "type": "flag"},
            {"op": "set", "key": "flag:disable", "value": False, "type": "disable_wins_flag"},
            {"op": "incr", "key": "counter:grow", "by": 4, "type": "grow_counter"})
    converged(a, b)
    written(a, {"op": "transfer", "key": "stock", "amount": 30, "to": b.status()["replica_id"]})
    converged(a, b)
    written(b, {"op": "incr", "key": "stock", "by": -5}, {"op": "remove", "key": "set", "members": ["m0"]},
            {"op": "remove", "key": "set:remove", "members": ["a"]})
    a.do("insert", "note", "Hello world", "--type", "text")
    a.do("insert", "list", "one", "two", 3)
    a.do("insert", "todo", "--as", "map", '{"title": "Read", "done": false}')
    converged(a, b)
    b.do("put", "todo", "done", "true", "--field", 0)
    written(a, {"op": "remove", "key": "note", "at": 0, "count": 6})
    written(b, {"op": "remove", "key": "list", "at": 1, "count": 1})
    converged(a, b)


def write_conflicts(a, b, converged):
    a.do("link pause", b.dir.name)
    written(a, {"op": "insert", "key": "note", "at": 5, "values": ["! 👩‍🚀"]})
    written(b, {"op": "insert", "key": "note", "at": 0, "values": ["Dear "]})
    for i, (node, name) in enumerate(((a, "Wien"), (b, "Vienna"))):
        written(node, {"op": "set", "key": "conflict:open", "value": name, "type": "mv_register"},
                {"op": "set", "key": "conflict:settled", "value": name, "type": "mv_register"},
                {"op": "set", "key": "last", "value": name, "type": "register"},
                {"op": "incr", "key": "counter", "by": 100 * (i + 1)})
    written(a, {"op": "set", "key": "clash", "value": 1, "type": "register"})
    written(b, {"op": "incr", "key": "clash", "by": 1})
    a.do("link resume", b.dir.name)
    converged(a, b)
    a.do("conflicts resolve", "conflict:settled", "--take", 1, "--who", "Ada")
    written(b, {"op": "delete", "key": "register:empty"})
    converged(a, b)


def write_format_level_4(a, b, converged, area=""):
    """What came with 0.2.0: documents, sums in registers, sorted sets, expiries and an index."""
    def at(node, command, *words):
        node.do(command, *words, "--area", area)

    at(a, "put", "doc:1", '{"title": "Shopping", "shop": "Bäckerei"}', "--type", "remove_wins_map")
    at(a, "put", "doc:2", '{"title": "Gone"}', "--type", "remove_wins_map")
    at(a, "set", "price", 0.1, "--type", "register")
    at(a, "add", "for:long", "x", "--expire", "36500d")
    at(a, "index add", "doc:", "title")
    eventually("the other member has it", lambda: b.weft("get", "for:long", "--area", area).returncode == 0)
    a.do("link pause", b.dir.name)
    at(a, "delete", "doc:2")
    at(b, "put", "doc:2", "title", "Written meanwhile")
    for node, fraction in ((a, 0.2), (b, 1e-9)):
        at(node, "incr", "price", fraction)
        at(node, "put", "best", node.dir.name, -fraction, "--type", "sorted_set")
    a.do("link resume", b.dir.name)
    converged(a, b)
    eventually("both read the same", lambda: read(a, area) == read(b, area))


def read(node, area=""):
    out = {}
    for key in node.do("keys", "--area", area).splitlines():
        _, out[key] = node.http("GET", f"/v1/objects/{urllib.parse.quote(key, safe='')}?area={area}")
        for of_this_node in ("rights", "items", "expires_in_ms"):
            out[key].pop(of_this_node, None)
    return out
