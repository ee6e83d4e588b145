"""Undo and redo. The rules are tested in C++: tests/replica/undo."""
import gc
import threading

import pytest
import weft


def test_steps_go_back_and_forth(r):
    plant = r.area("plant")
    edits = plant.undo_stack(steps_max=2)
    assert not edits.undo() and edits.undo_label is None
    assert edits.transact("Create", lambda t: t.update({"part:7": {"name": "Arm", "x": 0}}) or 5) == 5
    edits.transact("Rename", lambda t: t["part:7"].update(name="Wing"), ack="disk")
    with edits.group("Drag"):
        for x in range(1, 9):
            edits.transact("Move", lambda t, x=x: t["part:7"].update(x=x))
    assert edits.undo() == weft.UndoReport("Drag", [], [])
    assert (edits.undo_label, edits.redo_label, plant["part:7"].read()) == ("Rename", "Drag", {"name": "Wing", "x": 0})
    assert edits.undo() and not edits.undo()  # the first step has dropped out
    assert edits.redo().label == "Rename" and plant["part:7"]["name"] == "Wing"
    edits.clear()
    assert (edits.undo_label, edits.redo_label) == (None, None)


def test_a_later_write_stays_and_is_reported(r):
    edits = r.undo_stack()
    r["part"] = {"name": "Arm", "x": 0}
    edits.transact("Edit", lambda t: t["part"].update(name="Wing", x=1))
    r["part"]["x"] = 2
    with pytest.raises(weft.Outdated, match="as a whole"):
        edits.undo(whole=True)
    (kept,) = edits.undo().kept
    assert (kept.path, kept.why) == (("part", "x"), "changed") and "somebody else" in str(kept)
    assert r["part"].read() == {"name": "Arm", "x": 2}


def test_a_cursor_is_found_in_restored_text(r):
    edits, note = r.undo_stack(), r.text("note")
    note.append("one two three")
    cursor = note.anchor(6)
    edits.transact("Cut", lambda _: note.erase(4, 4))
    edits.undo()
    assert edits.index(note, cursor) == 6 != note.index(cursor)


def test_what_fails_is_no_step(r):
    edits = r.undo_stack()
    r.area("other")

    def raises(t):
        t["x"] = 1
        raise RuntimeError("no")

    for function, kind, words in ((raises, RuntimeError, "no"),
                                  (lambda t: t.counter("n", at_least=0).increment(), weft.WrongType, "undone"),
                                  (lambda t: t.area("other").update(x=1), weft.InvalidArgument, "area"),
                                  (lambda _: edits.undo(), weft.Error, "inside a transaction"),
                                  (lambda _: (yield), TypeError, "plain function")):
        with pytest.raises(kind, match=words):
            edits.transact("Fails", function)
    with pytest.raises(TypeError, match="label"):
        edits.transact(None, print)
    with pytest.raises(RuntimeError), edits.group("Group"):
        raise RuntimeError("the group ends")
    edits.transact("Alone", lambda t: t.update(y=1))
    assert (edits.undo().label, edits.undo_label, list(r)) == ("Alone", None, [])


def test_threads_take_turns_and_stacks_end_anywhere(r):
    edits = r.undo_stack()

    def work():
        for _ in range(200):
            doomed = [r.undo_stack()]
            edits.transact("Count", lambda t, doomed=doomed: (t.counter("n").increment(), doomed.clear()))
            edits.undo()

    threads = [threading.Thread(target=work) for _ in range(3)]
    for one in threads:
        one.start()
    for one in threads:
        one.join()
    gc.collect()
    assert (r.counter("n").read(), edits.undo_label) == (0, None)
