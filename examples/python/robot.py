#!/usr/bin/env python3
"""A robot that does the tasks which office.cpp hands out. Start both in any order.

usage: robot.py DIR    keeps its replica in DIR/r2d2"""
import sys
from dataclasses import dataclass, field
from pathlib import Path
from typing import Annotated

import weft


@dataclass
class Task:
    title: str
    done: bool = False
    minutes: Annotated[int, weft.Counter] = 0
    workers: set[str] = field(default_factory=set)


def finish(task: Task) -> None:
    task.done = True
    task.minutes += 10
    task.workers.add("r2d2")


def work(place: Path) -> None:
    with weft.open(place / "r2d2", name="r2d2", join=f"unix:{place}/office.sock") as r:
        r.wait_until_synced(timeout=None)
        tasks = r.collection(Task, "task:")
        changes = r.watch("task:")  # before the read, so that no task is missed
        while all(task.done for task in tasks.values()):
            changes.next()
        for (key,) in r.sql("select key from task where not done order by key"):
            print("finished", tasks.edit(key, finish).title)


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    work(Path(sys.argv[1]).absolute())
