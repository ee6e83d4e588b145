"""A program of 0.6.0: two people edit an outline. It has undo, live results, and a stored rule with a resolver.

usage: outline.py FOLDER"""
import sys
from dataclasses import dataclass

import weft


@dataclass
class Note:
    title: str = ""
    stars: int = 0


@weft.resolver("longest", str)
def longest(siblings):
    return max(siblings, key=lambda one: (len(one.value), one.value))


def open_member(name, **options):
    return weft.open(f"{sys.argv[1]}/{name}", name=name, resolvers=[longest], **options)


with open_member("ann", listen="inproc:ann") as ann:
    ann.set_rules([{"key": "note:*", "field": "title", "resolve": "custom(longest)"}])
    notes = ann.tree(Note, "note:")
    notes.insert("note:plan", Note("Plan"))
    notes.insert("note:milk", Note("Milk"), below="note:plan")
    notes.insert("note:bread", Note("Bread"), before="note:milk")
    print([(key, depth) for key, depth in notes.view().rows()])

    starred = weft.where("stars") > 0
    notes.records.upsert("note:milk", stars=2)
    with notes.records.live(starred) as rows, notes.records.live_count(starred) as count:
        print(list(rows.next()), count.next())

    edits = ann.undo_stack()
    with notes.watch() as changes:
        changes.next()
        with edits.group("Detach"):
            edits.transact("Move", lambda t: notes.move("note:milk"))
            first = changes.next()[0]
            edits.transact("Rename", lambda t: notes.records.edit("note:milk", title="Oat milk"))
        print(first.what, first.key, first.parent)
    notes.records.edit("note:milk", title="Soy milk")
    report = edits.undo()
    print(report.label, notes.parent("note:milk"), [(part.path, part.why) for part in report.kept])

    with open_member("bob", peer="inproc:ann") as bob:
        bob.wait_for_peer("ann", "gave_all")
        bob.ask("POST", "link", "ann", "pause")
        bob.tree(Note, "note:").records.edit("note:milk", title="Whole milk")
        notes.records.edit("note:milk", title="Milk")
        bob.ask("POST", "link", "ann", "resume")
        bob.wait_for_peer("ann", "gave_all")
        print(bob.tree(Note, "note:").view()["note:milk"].title, bob.rules()["revision"])

    text = ann.text("list")
    text.append("Buy milk")
    text.format(4, 4, "bold", True)
    cursor = text.anchor(4)
    text.insert(0, "> ")
    print(text.index(cursor), text.parts()[1].attributes)

    notes.remove("note:bread")
    purged = notes.empty_trash()
    ann.compact()
    print(purged, len(notes.records))
