"""Trees of records."""
import contextlib
import os
import pathlib
import subprocess
from dataclasses import dataclass, field

import pytest
import weft
from conftest import ON_WINDOWS, PATIENCE_S


@dataclass
class Part:
    name: str = ""
    tags: set[str] = field(default_factory=set)


def drawn(tree):
    now = tree.view()
    return " ".join("." * row.depth + now[row.key].name for row in now.rows())


def robot(area):
    tree = area.tree(Part, "part:")
    tree.insert("part:body", Part("body", {"steel"}))
    for name, parent in (("arm", "body"), ("hand", "arm"), ("head", "body")):
        tree.insert(f"part:{name}", Part(name), below=f"part:{parent}")
    return tree


def test_nodes_move_go_to_the_trash_and_come_back(r):
    tree = robot(r.area("plant"))
    tree.move("part:head", before="part:arm")
    tree.insert("part:leg", Part("leg"), after="part:head")
    tree.insert("part:dock", Part("dock"), index=0)
    tree.move("part:hand", below="part:body", index=1)
    assert drawn(tree) == "dock body .head .hand .leg .arm"
    assert (tree.children(), tree.parent("part:leg"), tree.parent("part:dock")) == (
        ["part:dock", "part:body"], "part:body", None)

    then = tree.view()
    tree.remove("part:body")
    now = tree.view()
    assert (now.trash(), now.part_of("part:leg"), now.index("part:leg"), len(now)) == (["part:body"], "trash", 2, 6)
    assert then.rows(levels=1) == [("part:dock", 0), ("part:body", 0)]
    assert dict(then)["part:body"] == Part("body", {"steel"}) and then.get("part:none") is None and 5 not in then
    tree.restore("part:body")
    del tree.records["part:body"]
    assert (tree.view().orphans(), tree.view().yielded()) == (["part:arm", "part:hand", "part:head", "part:leg"], [])
    for key in ("part:arm", "part:leg", "part:hand"):
        tree.remove(key)
    assert (tree.purge("part:arm"), tree.empty_trash(), list(tree.records)) == (1, 2, ["part:dock", "part:head"])


def test_a_late_edit_brings_a_moved_node_back_into_trees_and_live_results(r, other):
    tree = robot(r)
    other.meet()
    with tree.records.live_count() as count:
        r.move("part:head", "store")
        assert drawn(tree) == "body .arm ..hand"
        while count.next(PATIENCE_S) != 3:
            pass
        other.r.tree(Part, "part:").records.edit("part:head", tags={"late"})
        other.meet()
        assert set(tree.view()) == set(tree.records) == {"part:body", "part:arm", "part:hand", "part:head"}
        assert count.next(PATIENCE_S) == 4


def test_refusals(r):
    tree = robot(r)
    for call, kind, words in (
            (lambda: tree.move("part:body", below="part:hand"), weft.InvalidArgument, "one of its descendants"),
            (lambda: tree.insert("part:arm", Part()), weft.InvalidArgument, "exists already"),
            (lambda: tree.insert("arm", Part()), weft.InvalidArgument, "prefix"),
            (lambda: tree.insert("part:x", {"name": "x"}), (weft.WrongType, TypeError), "Part"),
            (lambda: tree.move("part:x"), weft.NotFound, "does not exist"),
            (lambda: tree.children("part:x"), KeyError, "does not exist"),
            (lambda: tree.move("part:arm", below="part:head", after="part:head"), weft.InvalidArgument, "one of"),
            (lambda: tree.move("part:arm", index=-1), weft.InvalidArgument, "negative"),
            (lambda: tree.purge("part:arm"), weft.InvalidArgument, "not in the trash"),
            (lambda: tree.purge(None), TypeError, "empty_trash"),
            (lambda: r.transact(lambda _: tree.empty_trash()), weft.Error, "inside a transaction")):
        with pytest.raises(kind, match=words):
            call()
    assert drawn(tree) == "body .arm ..hand .head"


def test_a_transaction_reads_its_own_edits_and_rolls_them_back(r):
    tree = robot(r)

    def change(_):
        tree.move("part:hand", below="part:head")
        assert tree.children("part:head") == ["part:hand"]
        raise RuntimeError("no")

    with pytest.raises(RuntimeError):
        r.transact(change)
    assert tree.children("part:head") == []


def test_assignments_and_conversions_keep_a_place(r):
    tree = robot(r)
    tree.records["part:hand"] = Part("claw")
    tree.records.edit("part:arm", name="wing")
    r["part:head"] = {"name": "eye", "zoom": 2}
    r.update({"part:head": {"name": "eye", "lens": {"_place": "[0,\"0\",0]"}}})
    r["part:head"] = {"name": "eye", "lens": {}}
    r.apply({"op": "convert", "key": "part:hand", "type": "text"})
    assert drawn(tree) == "body .wing ..claw .eye"
    assert sorted(r["part:head"]) == ["_place", "name"] and isinstance(r["part:hand"]["_place"], str)
    with pytest.raises(weft.WrongType):
        r["part:hand"].text("_place").append("x")

    r["shelf"] = {"_place": "top left", "size": 1}  # a field of the application
    r["shelf"] = {"size": 2}
    assert r["shelf"].read() == {"size": 2}


@pytest.mark.parametrize("trash", [False, True])
def test_a_mirror_follows_a_watch(r, chance, trash):
    tree = r.tree(Part, "n:")
    children, records, steps = {None: []}, {}, 0

    def is_current():
        now = tree.view()
        return children[None] == (now.trash() if trash else now.children()) and all(
            key in now and children[key] == now.children(key) and one == now[key] for key, one in records.items())

    with tree.watch(trash=trash) as watch:
        assert watch.next(PATIENCE_S) == []
        for turn in range(150):
            key, other = (f"n:{chance.randrange(8)}" for _ in range(2))
            with contextlib.suppress(weft.InvalidArgument, weft.NotFound, KeyError):
                chance.choice([lambda: tree.insert(key, Part(key)), lambda: tree.move(key, below=other),
                               lambda: tree.move(key, before=other), lambda: tree.remove(key),
                               lambda: tree.restore(key), lambda: tree.records.edit(key, name=str(turn))])()
            while chance.random() < 0.5 and not is_current():
                for one in watch.next(PATIENCE_S):
                    steps += 1
                    if one.what != "inserted":
                        assert children[one.source_parent].pop(one.source) == one.key
                    if one.what == "removed":
                        assert (children.pop(one.key), one.record) == ([], None)
                        del records[one.key]
                    else:
                        children[one.parent].insert(one.at, one.key)
                        children.setdefault(one.key, [])
                        records[one.key] = one.record
    assert steps > 3


def test_an_unreadable_record_is_still_a_node(r):
    tree = robot(r)
    r["part:arm"]["name"] = 5
    with tree.watch() as watch:
        assert {one.key: one.record for one in watch.next(PATIENCE_S)}["part:arm"] is None
    with pytest.raises(weft.WrongType, match="name"):
        tree.view()["part:arm"]


def test_the_directory_is_free_although_handles_live():
    with weft.open("a", name="a") as first:
        tree, edits = robot(first.area("plant")), first.area("plant").undo_stack()
        view, watch = tree.view(), tree.watch()
        edits.transact("Remove", lambda _: tree.remove("part:head"))
    with weft.open("a") as second:
        assert drawn(second.area("plant").tree(Part, "part:")) == "body .arm ..hand"
    assert view.children("part:arm") == ["part:hand"]
    for call in (tree.view, edits.undo, lambda: [watch.next(0) for _ in range(2)]):
        with pytest.raises(weft.Closed):
            call()


@pytest.mark.skipif(ON_WINDOWS, reason="the C++ program is built only for Linux")
def test_cpp_and_python_edit_one_tree_and_each_undoes_its_own_steps(place):
    url = f"unix:{place}/python.sock"
    program = pathlib.Path(os.environ["WEFT_BUILD"]) / "tests/tree_program"
    with (weft.open("python", name="python", listen=url, stop_wait_s=0) as r,
          subprocess.Popen([program, "cpp", url], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True,
                           env={**os.environ, "LD_PRELOAD": ""}) as cpp):
        def other(command):
            print(command, file=cpp.stdin, flush=True)
            return cpp.stdout.readline().strip()

        tree, edits = robot(r), r.undo_stack()
        assert other("meet") == "body .arm ..hand .head"
        other("insert camera head")
        assert other("move head hand") == "body .arm ..hand ...head ....camera"
        edits.transact("Insert", lambda _: tree.insert("part:leg", Part("leg"), before="part:arm"))
        edits.transact("Rename", lambda _: tree.records.edit("part:head", name="turret"))
        edits.transact("Move", lambda _: tree.move("part:arm", below="part:head"))
        assert drawn(tree) == "body .leg .turret ..arm ...hand"

        assert other("meet") == drawn(tree)
        assert len(tree.view().yielded()) == 1  # which one is up to the clocks
        assert [edits.undo().kept for _ in range(3)] == [[]] * 3
        assert other("meet") == drawn(tree)
        assert "camera" in drawn(tree) and "leg" not in drawn(tree) and tree.parent("part:arm") == "part:body"
        edits.redo()
        other("undo")
        other("undo")
        assert other("meet") == drawn(tree) == "body .leg .arm ..hand .head"
        cpp.stdin.close()
        assert cpp.wait(PATIENCE_S) == 0
