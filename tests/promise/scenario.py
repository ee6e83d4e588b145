"""What programs do with two members that are apart, and with devices that go offline. transcript.py runs it.

It uses only what the last release has, and prints the same on each run. After a change, record it from that release."""
import copy
import json
import pathlib
import random
from dataclasses import dataclass, field
from datetime import datetime, timezone
from typing import Annotated

import weft
from stage import PATIENCE_S, Site, let_clocks_advance, section, show, two_members, wait_until

WORDS = "the pump valve leaks again, order 12 bolts today. Café naïve 水".split()
chance = random.Random(5)


@dataclass
class Step:
    name: Annotated[str, weft.Key]
    done: bool = False


@dataclass
class Job:
    title: str
    note: Annotated[str, weft.Text] = ""
    minutes: Annotated[int, weft.Counter] = 0
    owner: str | None = None
    tags: set[str] = field(default_factory=set)
    parts: Annotated[list[str], weft.List] = field(default_factory=list)
    steps: list[Step] = field(default_factory=list)


def below(count):
    return int(chance.random() * count)  # only random() gives the same numbers in all versions of Python


def words(count):
    return [WORDS[below(len(WORDS))] for _ in range(count)]


def edited(before):
    out = list(before)
    for _ in range(1 + below(2)):
        at = below(len(out) + 1)
        out[at:at + below(3)] = words(below(3))
    return out


def random_edits(count):
    """A list of words, and two edits of it."""
    return [(base, edited(base), edited(base)) for base in [words(4 + below(5)) for _ in range(count)]]


def random_text_edits(count):
    return [tuple(map(" ".join, case)) for case in random_edits(count)]


def merge(name, cases, write, read=lambda r, key: r[key]):
    """Each case is a value that both members have, what the office makes of it, and what the branch does."""
    section(name)
    keys = [f"{name}:{number}" for number in range(len(cases))]
    for key, case in zip(keys, cases):
        write(office.r, key, case[0])
    with branch.apart_from(office, ""):
        for column, site in enumerate((office, branch), 1):
            let_clocks_advance()
            for key, case in zip(keys, cases):
                write(site.r, key, case[column])
    for key, case in zip(keys, cases):
        show(" | ".join(map(repr, case)), read, office.r, key)


def values():
    section("values in a pipe")
    office.r.update({"v:int": 7, "v:real": 1.5, "v:none": None, "v:flag": True, "v:text": "two\nlines, \"ü\"",
                     "v:bytes": b"a\xff", "v:time": datetime(2026, 1, 2, 3, 4, 5, 6000, timezone.utc),
                     "v:array": [1, "x"], "v:set": {"b", "a"}, "v:map": {"n": 1, "in": {"deep": b"\x01"}}})
    for key in office.r.names("v:"):
        show(key, office.r.get, key)
        office.command(f"get {key}")
    office.command("keys v:", "keys v: --count", "keys v: --values", "keys v: --values --json", "export v:")
    section("commands that write")
    office.command("set w:zip 01234", "set w:n 12", "incr w:n 3", "incr w:count", "add w:tags red 7",
                   "remove w:tags red", "insert w:list a b", "remove w:list --at 0", "put w:map size 1e3",
                   "set w:gone 1", "delete w:gone", "expire w:n 1h", "persist w:n", "export w:")
    section("import and SQL")
    office.command("import - --prefix city: --key name", stdin="name,people,zip\r\nOslo,700000,0150\r\nKöln,,50667\r\n",
                   output=False)
    office.command(*(f"sql 'select * from city order by key'{form}" for form in ("", " --csv", " --json")))
    for query in ("select sum(people) from city", "select mayor from city", "select * from town", "delete from city"):
        show(query, lambda: office.r.sql(query).fetchall())


def texts():
    def assign(r, key, text):
        r.text(key).assign(text)
    merge("texts", [("Fix the pump", "Fix the old pump", "Fix the pump today"), ("12", "15", "22"),
                    ("Order 12 bolts", "Order 15 bolts", "Order 22 bolts"), ("One. Two.", "One.", "One. Two more."),
                    ("Close the vallve", "Close the valve", "Close the valve"), ("a\nb\n", "a\nx\nb\n", "a\nb\ny\n"),
                    ("Order 12 bolts", "Buy 12 screws", "Order 15 bolts"), ("👍 ok", "👎 ok", "👍 fine")], assign)
    merge("random texts", random_text_edits(30), assign)
    section("formatted texts")
    parts = [{"text": "See the "}, {"text": "manual", "attributes": {"link": "/pump"}}, {"text": " today."}]
    for number, text in enumerate(["Read the manual today.", "Read the manual first.", "See the manuals today."]):
        line = json.dumps({"weft": 1, "key": f"rich:{number}", "type": "text", "parts": parts})
        office.run("import -", line + "\n").check_returncode()
        assign(office.r, f"rich:{number}", text)
    office.command("export rich:")


def forms():
    jobs = office.r.collection(Job, "form:")

    def save(before, meanwhile, typed):
        key = f"form:{len(jobs)}"
        jobs[key] = before
        as_read = jobs[key]
        jobs[key] = meanwhile
        jobs.save(key, as_read, typed)
        return jobs[key]

    for name, cases in {"texts in forms": [("Order 12 bolts", "Order 15 bolts", "Buy 12 screws"), ("", "one", "two"),
                                           ("Order 12 bolts", "Order 15 bolts", "Buy 12 bolts"),
                                           ("Order 12 bolts", "Order 15 bolts", "Order 22 bolts")],
                        "random texts in forms": random_text_edits(20)}.items():
        section(name)
        for case in cases:
            show(" | ".join(map(repr, case)), lambda: save(*(Job("t", note) for note in case)).note)
    section("forms")
    show("other fields", save, Job("a", minutes=1), Job("a", minutes=3, owner="kim"), Job("b", minutes=6, tags={"x"}))
    show("the same field", save, Job("a"), Job("b"), Job("c"))
    show("a removed element", save, Job("a", steps=[Step("s")]), Job("a"), Job("a", steps=[Step("s", True)]))
    show("a removed record", jobs.save, "form:none", Job("a"), Job("b"))
    office.r["form:odd"] = {"title": 5}
    show("an unreadable record", jobs.get, "form:odd")
    show("a search beside it", lambda: list(jobs.find(weft.where("note") == "", order_by="-title")))


def lists():
    def put_job(r, key, parts):
        r.collection(Job, "")[key] = Job("t", parts=parts)
    merge("random lists", random_edits(20), put_job, lambda r, key: r.collection(Job, "")[key].parts)

    def checklist(text):
        return [{"title": title.rstrip("!"), "done": title.endswith("!")} for title in text.split(", ")]
    cases = [("Close the vavle, Drain", "Close the valve, Drain", "Close the vavle!, Drain"),
             ("cake, tea", "milk, tea", "cake!, tea"), ("a, b, c", "c, a, b", "a, b, c!"), ("a, b", "b", "a!, b"),
             ("a, b", "x, a, b", "a, b!, y")]
    for name, more in {"lists of maps": {}, "lists of maps with a key": {"key_field": "title"}}.items():
        merge(name, cases, lambda r, key, text: r.apply(
            {"op": "put", "key": key, "field": "steps", "as": "map", "value": checklist(text), **more}))


def documents():
    section("documents and maps, apart")
    job = Job("Pump", "It leaks", 5, tags={"old"}, steps=[Step("drain")])
    for kind in ("documents", "collection"):
        getattr(office.r, kind)(Job, "").update({f"d:{kind}:{name}": copy.deepcopy(job) for name in ("edited", "gone")})
    with branch.apart_from(office, ""):
        for kind in ("documents", "collection"):
            here, there = (getattr(site.r, kind)(Job, "") for site in (office, branch))
            here.edit(f"d:{kind}:edited", title="Pump 3", minutes=15, tags=set(), steps=[Step("drain", True)])
            del here[f"d:{kind}:gone"]
            let_clocks_advance()
            there.edit(f"d:{kind}:edited", title="Pump 4", minutes=7, tags={"old", "new"}, note="It leaks oil")
            there.edit(f"d:{kind}:gone", owner="kim")
        office.r["price:tea"] = 3
        let_clocks_advance()
        branch.r["price:tea"] = 4
        branch.command("set alone 1 --ack majority --timeout 0.05")
        show("a wait for the other member", branch.r.wait, "replicated=2", 0.05)
    branch.command("export d:")
    section("conflicts")
    conflict, = office.r.conflicts("price:")
    show("siblings", lambda: sorted((one.member, one.value) for one in conflict.siblings))
    office.command("get price:tea")
    show("resolve", office.r.resolve, conflict, value=5)
    show("resolve again", office.r.resolve, conflict, value=6)
    office.command("get price:tea --json", "conflicts list price: --json")
    section("documents by HTTP")
    for name in ("seconds", "time"):
        office.ops({"op": "put", "key": f"run:{name}", "type": "remove_wins_map", "value": {"best": {name: 95}}})
        office.command(f"get run:{name} --field best --field {name}")
        office.ops({"op": "put", "key": f"run:{name}", "field": ["best", "lap"], "value": 3})
        office.http("GET", f"/v1/objects/run:{name}")


def refusals():
    section("refused commands")
    office.command("get nothing", "get v:map --field nothing", "incr v:set", "add v:int x", "set '' 1", "set k --what",
                   "set k '{' --json", "remove w:list --at 9", "incr stock 5 --at-least 0", "incr stock -6",
                   "incr w:n 9223372036854775807", "expire nothing 1h", "delete nothing", "sql selec",
                   "link pause nobody", "member remove nobody", "device revoke nobody", "primary is",
                   "attachment get v:int -o copy", "import nothing.csv")
    section("refused requests")
    for operation in ({"op": "jump", "key": "k"}, {"op": "expect", "key": "v:int", "value": 8},
                      {"op": "delete", "key": "nothing"}, {"op": "incr", "key": "stock", "by": -6},
                      {"op": "add", "key": "v:int", "members": [1]},
                      {"op": "put", "key": "nothing", "field": "f", "value": 1, "document": True}):
        office.ops({"op": "set", "key": "half", "value": 1}, operation)
    for request in ("GET /v1/objects/half", "GET /v1/nothing", "PATCH /v1/ops", "POST /v1/ops [", "GET /v1/status?x=1"):
        office.http(*request.split())
    section("refused calls")
    r = office.r
    show("a missing key", r.__getitem__, "nothing")
    show("a long key", r.update, {"k" * 1025: 1})
    show("a large value", r.update, {"k": "x" * (2**20 + 1)})
    show("a large number", r.update, {"k": 2**64})
    show("a time without a zone", r.update, {"k": datetime(2026, 1, 2)})
    show("another type", r.set("v:int").add, 1)
    show("beyond a list", r.list("w:list").pop, 9)
    show("beyond a text", r.text("order").insert, 99, "x")
    show("beyond a bound", r.counter("stock", at_least=0).decrement, 6)
    show("an open directory", weft.open, "office")
    show("an unknown option", weft.open, "other", colour="red")
    show("an unknown acknowledgement", r.wait, "paper")


def device(name, grants, **options):
    return Site(name, invitation=office.r.add_device(name, **grants), **options)


def pending(site):
    show(f"pending at {site.name}", lambda: {name: value for name, value in vars(site.r.pending()).items()
                                             if name not in ("reason", "last_contact")})


def files():
    section("files")
    jobs = office.r.area("jobs")
    pathlib.Path("plan.txt").write_text("the plan of the pump\n")
    office.command("attach job:1 plan plan.txt --area jobs", "attachment get job:1 plan --area jobs -o -")
    path = "/v1/attachments/job:1?field=plan&area=jobs"
    for headers in ({}, {"Range": "bytes=4-7"}, {"Range": "bytes=99-"}, {"If-Match": '"other"'}):
        office.http("GET", path, headers=headers)
    renamed = jobs.attach("draft:2", "photo", b"a photo of the draft")
    jobs["job:2"] = {"photo": renamed}
    del jobs["draft:2"]
    branch.meet(office, "jobs")
    show("at the other member", branch.r.area("jobs").read_attachment, renamed, PATIENCE_S)

    for name, options in {"eager": {}, "lazy": {"attachments_on_demand": True}}.items():
        section(f"files of an offline device that is {name}")
        tab = device(name, {"read": "jobs"}, **options)
        tab.meet(office, "jobs")
        if name == "eager":
            tab.r.area("jobs").read_attachment(jobs["job:1"]["plan"], PATIENCE_S)
        wait_until("no file is under way", lambda: tab.r.pending().incoming_attachments == 0)
        with tab.apart_from(office, "jobs"):
            show("the photo of a renamed record", tab.r.area("jobs").read_attachment, renamed, 0.2)
            for method in ("HEAD", "GET"):
                tab.http(method, f"{path}&wait_ms={200 if options else PATIENCE_S * 1000}")
        tab.r.close()


def offline_device():
    section("a device's refusals")
    office.r.area("prices")["tea"] = 3
    tab = device("tab", {"read": "prices", "write": "jobs"})
    tab.meet(office, "jobs", "prices")
    tab.command("get tea --area prices", "set tea 0 --area prices", "get x --area wages", "get v:int", "devices")
    show("a write without a grant", tab.r.area("prices").update, tea=0)
    section("a device that is offline")
    jobs = tab.r.area("jobs")
    jobs.read_attachment(jobs["job:1"]["plan"], PATIENCE_S)
    kept = jobs.attach("job:3", "photo", b"uploaded before")
    tab.r.wait_until_uploaded(PATIENCE_S)
    with tab.apart_from(office, "jobs"):
        show("the wait for a file that was kept", jobs.wait_until_kept, kept, timeout=0.2)
        jobs["job:1"]["report"] = "done"
        photo = jobs.attach("job:4", "photo", b"taken offline")
        office.r.area("jobs")["job:1"]["owner"] = "kim"
        jobs.wait("disk", PATIENCE_S)
        pending(tab)
        show("its keys", jobs.pending_keys)
        show("the wait for the upload", tab.r.wait_until_uploaded, 0.05)
        tab.command("pending --keys --json")
        show("a guarded move", office.r.area("jobs").move, "job:1", "done", if_synced=True)
    section("a device that is back")
    show("the wait for the upload", tab.r.wait_until_uploaded, PATIENCE_S)
    show("its photo at the office", office.r.area("jobs").read_attachment, photo, PATIENCE_S)
    office.command("export --area jobs")
    section("a revoked device")
    office.command("device revoke tab")
    wait_until("it knows", lambda: tab.r.pending().state == "blocked")
    tab.command("get tea --area prices", "set late 1 --area jobs")
    show("the wait for the upload", tab.r.wait_until_uploaded, 0.05)
    tab.r.close()


def quotas():
    section("setting quotas")
    for line in ("add q1", "set q1 --max-area-bytes 20GB", "set q1 --max-attachment-bytes 9MB",
                 "add q2 --max-area-bytes 1MB", "set q2 --max-areas 3", "set q2 --max-area-bytes much", "add q2"):
        office.command(f"device {line}", output=line.startswith("set"))  # an invitation is random
        listed = office.r.ask("GET", "devices", line.split()[1])
        show("its quotas", lambda: {name: value for name, value in listed.items() if name.startswith("max_")})
    section("a device beyond its quota")
    office.r.area("small")["first"] = 1
    pathlib.Path("large.bin").write_bytes(bytes(2_000))
    tab = device("full", {"write": "small", "max_area_bytes": 10_000, "max_attachment_bytes": 1_000})
    with tab.apart_from(office, "small", meets_again=False):
        show("a write that fits here", tab.r.area("small").update, second="x" * 100)
        office.r.area("small")["large"] = "x" * 20_000
    wait_until("the office refuses it", tab.r.waits)
    show("why it waits", lambda: [(one.area, one.code) for one in tab.r.waits()])
    wait_until("it has the large value", lambda: "large" in tab.r.area("small"))
    show("a write into the full area", tab.r.area("small").update, third="x" * 100)
    tab.command("set third 3 --area small", "attach plan large.bin --area small")
    office.command("keys --area small", "device set full --max-area-bytes 1MB")
    tab.meet(office, "small")
    office.command("keys --area small")
    tab.r.close()


@dataclass
class Part:
    name: str = ""
    count: int = 0


def trees():
    section("a tree of records")
    here, there = (site.r.tree(Part, "part:") for site in (office, branch))
    for name, below in (("body", None), ("arm", "part:body"), ("leg", "part:body"), ("hand", "part:arm")):
        here.insert(f"part:{name}", Part(name), below=below)
    show("a move below itself", here.move, "part:arm", below="part:hand")
    show("a key that exists", here.insert, "part:arm", Part())
    show("a missing parent", here.move, "part:arm", below="part:nothing")
    office.command("tree list part:", "tree move part: part:arm", "tree restore part: part:nothing")
    section("a tree of records, apart")
    with branch.apart_from(office, ""):
        here.move("part:arm", below="part:leg")
        let_clocks_advance()
        there.move("part:leg", below="part:arm")
        there.remove("part:hand")
        here.records.edit("part:hand", count=2)
    for tree in (here, there):
        show("its rows", lambda: [tuple(row) for row in tree.view().rows()])
    show("who yielded, and the trash", lambda: (here.view().yielded(), here.view().trash()))
    office.command("tree restore part: part:hand", "tree list part:", "tree remove part: part:leg", "tree purge part:")
    show("what is left", lambda: list(here.records))


def undo():
    section("undo")
    edits, parts = office.r.undo_stack(), office.r.documents(Part, "spare:")

    def take_back(call, **options):
        report = call(**options)
        return report.label, [(one.path, one.why) for one in report.kept], parts["spare:1"]
    show("without a step", lambda: bool(edits.undo()))
    parts.upsert("spare:1", name="bolt")
    edits.transact("Restock", lambda t: parts.edit("spare:1", name="nut", count=5))
    show("an undo", take_back, edits.undo)
    show("a redo", take_back, edits.redo)
    branch.meet(office, "")
    branch.r.documents(Part, "spare:").edit("spare:1", count=6)
    branch.meet(office, "")
    show("a whole undo after another's write", take_back, edits.undo, whole=True)
    show("an undo after another's write", take_back, edits.undo)


def stored_rules():
    section("stored rules")
    pathlib.Path("rules.toml").write_text('[[rule]]\nkey = "limit:*"\nresolve = "min"\n')
    with branch.apart_from(office, ""):
        office.r["limit:speed"] = 5
        let_clocks_advance()
        branch.r["limit:speed"] = 80
    office.command("rules set rules.toml --dry-run", "get limit:speed")
    office.command("rules set rules.toml", output=False)
    branch.meet(office, "")
    wait_until("the branch has the rules", lambda: branch.r.rules()["revision"] == office.r.rules()["revision"])
    branch.command("get limit:speed", "rules set nothing.toml")
    show("an unknown strategy", office.r.set_rules, [{"key": "k", "resolve": "dice"}])
    office.command("compact", output=False)
    office.command("get limit:speed")


office, branch = two_members()
with office.r, branch.r:
    for chapter in (values, texts, forms, lists, documents, refusals, files, offline_device, quotas, trees, undo,
                    stored_rules):
        chapter()
