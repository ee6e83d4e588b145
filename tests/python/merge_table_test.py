"""What concurrent edits of texts and lists give. A new rule of merging has to pass the whole table."""
from dataclasses import dataclass, field
from typing import Annotated

import pytest
import weft


@dataclass
class Line:
    product: str
    size: str = ""
    quantity: Annotated[int, weft.Counter] = 0
    note: str = ""


@dataclass
class KeyedLine:
    product: Annotated[str, weft.Key]
    quantity: Annotated[int, weft.Counter] = 0


@dataclass
class Signature:
    by: str = ""
    passed: bool = True
    comment: str = ""


@dataclass
class Job:
    note: Annotated[str, weft.Text] = ""
    photos: Annotated[list[str], weft.List] = field(default_factory=list)
    lines: list[Line] = field(default_factory=list)
    keyed: list[KeyedLine] = field(default_factory=list)
    signed: Annotated[Signature | None, weft.Whole] = None


class Either(tuple):
    """The order of concurrent insertions depends on the replicas' ids."""


def apart(r, other, write, read, base, ours, theirs):
    write(r, base)
    other.meet()
    write(r, ours)
    write(other.r, theirs)
    other.meet()
    assert read(r) == read(other.r)
    return read(r)


def record(name):
    def merge(r, other, *versions):
        def write(at, content):
            at.documents(Job, "")["job"] = Job(**{name: content})
        return apart(r, other, write, lambda at: getattr(at.documents(Job, "")["job"], name), *versions)
    return merge


def form(r, other, as_read, meanwhile, typed):
    jobs = r.collection(Job, "")
    jobs["job"] = Job(meanwhile)
    try:
        jobs.save("job", Job(as_read), Job(typed))
    except weft.Outdated:
        return weft.Outdated
    return jobs["job"].note


def formatted(r, other, base, ours, theirs):
    """*Stars* mark what is bold, and @ is an embedded picture. The assigned strings have no format."""
    parts = []
    for number, words in enumerate(base.split("*")):
        for at, some in enumerate(words.split("@")):
            parts += [{"embedded": "picture"}] * (at > 0)
            parts += [{"text": some, **({"attributes": {"bold": True}} if number % 2 else {})}] * (some != "")

    def write(at, text):
        if text is parts:
            assert at.ask("POST", "import", body={"weft": 1, "key": "rich", "type": "text", "parts": parts})["applied"]
        elif text is not None:
            at.text("rich").assign(text.replace("@", "\ufffc"))

    def read(at):
        stored, = at.ask("GET", "objects", prefix="rich", **{"as": "exported"})["objects"]
        return "".join(("*{}*" if "attributes" in one else "{}").format(one.get("text", "@"))
                       for one in stored.get("parts") or [{"text": stored["value"]}])
    return apart(r, other, write, read, parts, ours, theirs)


def checklist(r, other, *versions):
    """A tool puts maps without a key. A title with ! is done."""
    def write(at, titles):
        steps = [{"title": one.rstrip("!"), "done": one.endswith("!")} for one in titles.split(", ")]
        at.apply({"op": "put", "key": "job", "field": "steps", "as": "map", "value": steps})

    def read(at):
        return ", ".join(one["title"] + "!" * one["done"] for one in at["job"]["steps"].read())
    return apart(r, other, write, read, *versions)


note, photos, lines, keyed, signed = map(record, ("note", "photos", "lines", "keyed", "signed"))
tea, cake, bun = KeyedLine("tea", 2), KeyedLine("cake", 1), KeyedLine("bun", 3)

# How it is written, what both had, what each of them made of it, and the result.
TABLE = [
    (note, "Not yet inspected.", "Roof damaged, needs repair.", "Cellar is dry and tidy.",
     Either(("Roof damaged, needs repair.Cellar is dry and tidy.",
             "Cellar is dry and tidy.Roof damaged, needs repair."))),
    (note, "Order 12 bolts", "Order 15 bolts", "Order 22 bolts", Either(("Order 15 22 bolts", "Order 22 15 bolts"))),
    (note, "Order 123 bolts", "Order 12 bolts", "Order 23 bolts", Either(("Order 12 23 bolts", "Order 23 12 bolts"))),
    (note, "Close the vallve now.", "Close the valve now.", "Close the valve now.", "Close the valve now."),
    (note, "Vallve.", "Valve.", "Valve.", "Valve."),
    (note, "Die Tüür klemmmt", "Die Tür klemmt", "Die Tür klemmt oft", "Die Tür klemmt oft"),
    (note, "Close the vallve now.", "Close the valve now.", "Close the tap now.", "Close the tap now."),
    (note, "the valvbe", "the valve", "the valve", "the valve"),
    (note, "the seventeen carts", "the seven carts", "the seventy carts",
     Either(("the seven seventy carts", "the seventy seven carts"))),
    (note, "on Monday", "on May", "on Friday", Either(("on May Friday", "on Friday May"))),

    (form, "Order 12 bolts", "Order 15 bolts", "Buy 12 screws", "Buy 15 screws"),
    (form, "Order 12 bolts", "Order 15 bolts", "Order 22 bolts", weft.Outdated),
    (form, "a red car", "a red old car", "a blue bus", "a blue old bus"),
    (form, "the vallve", "the valve", "the valve", "the valve"),
    (form, "the vallve", "the valve", "the tap", weft.Outdated),
    (form, "", "one", "two", "one two"),
    (form, "", "Pump 3", "2 valves", "Pump 3 2 valves"),
    (form, "", "Seen.\n", "Dry.", "Seen.\nDry."),
    (form, "Count: ", "Count: 5", "Count: 7", weft.Outdated),

    (formatted, "See the *manual* today.", "Read the manual first.", None, "Read the *manual* first."),
    (formatted, "*Stop* pump", "Start fan", None, "*Start* fan"),
    (formatted, "See @ today.", "Read @ first.", None, "Read @ first."),
    (formatted, "See@", "Read@", None, "Read@"),
    (formatted, "The *vallve* leaks.", "The valve leaks.", "The valve leaks.", "The *valve* leaks."),
    (formatted, "*Site*\nNot yet seen.", "Site\nRoof is wet.", "Site\nHall was dry.",
     Either(("*Site*\nRoof is wet.Hall was dry.", "*Site*\nHall was dry.Roof is wet."))),

    (checklist, "Close the vavle, Drain", "Close the valve, Drain", "Close the vavle!, Drain",
     "Close the valve!, Drain"),
    (checklist, "teh pump, Drain", "The pump., Drain", "teh pump!, Drain", "The pump.!, Drain"),
    (checklist, "Close the valve, Drain", "Close the main valve, Drain", "Close the valve!, Drain",
     "Close the main valve!, Drain"),
    (checklist, "cake, tea", "milk, tea", "cake!, tea", "milk, tea"),
    (checklist, "milk, tea", "milk and honey, tea", "milk!, tea", "milk and honey, tea"),
    (checklist, "Check pump 101, tea", "Check pump 102, tea", "Check pump 101!, tea", "Check pump 102, tea"),
    (checklist, "Check pump A, tea", "Check pump B, tea", "Check pump A!, tea", "Check pump B, tea"),
    (checklist, "Sweep the north hall, tea", "Sweep the south hall, tea", "Sweep the north hall!, tea",
     "Sweep the south hall, tea"),
    (checklist, "unlock door, tea", "lock door, tea", "unlock door!, tea", "lock door, tea"),
    (checklist, "Room ٢٠١, tea", "Room ٢٠٢, tea", "Room ٢٠١!, tea", "Room ٢٠٢, tea"),
    (checklist, "买牛乃和面包, tea", "买牛奶和面包, tea", "买牛乃和面包!, tea", "买牛奶和面包!, tea"),
    (checklist, "买牛奶, tea", "买牛肉, tea", "买牛奶!, tea", "买牛肉, tea"),
    (checklist, "a, b, c", "b, c, a", "a!, b, c", "b, c, a!"),

    (photos, [], ["one"], ["two"], Either((["one", "two"], ["two", "one"]))),
    (lines, [Line("tea", "S", 2, "with milk"), Line("cake", "L", 1, "no nuts")], [Line("cake", "L", 2, "no nuts")],
     [Line("tea", "S", 7, "with milk"), Line("cake", "L", 1, "no nuts")], [Line("cake", "L", 2, "no nuts")]),
    (keyed, [tea, cake, bun], [cake, bun, tea], [tea, cake, bun], [cake, bun, tea]),
    (keyed, [tea, cake, bun], [bun, cake, tea], [bun, cake, tea], [bun, cake, tea]),
    (keyed, [tea, cake, bun], [bun, cake, tea], [bun], [bun]),
    (keyed, [tea], [], [KeyedLine("tea", 9)], []),
    (signed, Signature("Ada", False, "leaks"), None, Signature("Ada", False, "leaks badly"),
     Either((None, Signature("Ada", False, "leaks badly")))),
]


@pytest.mark.parametrize("merge, base, ours, theirs, wanted", TABLE)
def test_two_edits_merge(r, other, merge, base, ours, theirs, wanted):
    assert merge(r, other, base, ours, theirs) in (wanted if isinstance(wanted, Either) else [wanted])
