"""A program of 0.5.0: a tablet writes jobs offline, lists them in pages, and uploads them. The office reassigns one.

usage: jobs.py FOLDER"""
import sys
from dataclasses import dataclass, field
from typing import Annotated

import weft


@dataclass
class Signature:
    by: str = ""


@dataclass
class Job:
    site: str
    parts: Annotated[list[str], weft.List] = field(default_factory=list)
    signed: Annotated[Signature | None, weft.Whole] = None


def open_office():
    return weft.open(f"{sys.argv[1]}/office", name="office", listen_devices="inproc:office", cache_bytes=0)


with open_office() as office:
    invitation = office.add_device("tab", write="tech:1")
with weft.open(f"{sys.argv[1]}/tab", invitation=invitation, cache_bytes="unlimited") as tablet:
    jobs = tablet.area("tech:1").documents(Job, "job:")
    for number, site in enumerate(["Zeche", "alter Hof", "Café"]):
        jobs[f"job:{number}"] = Job(site, ["valve"] * number, Signature("tab"))
    print(tablet.pending().state, tablet.pending().changes, tablet.area("tech:1").pending_keys())

    with open_office() as office:
        tablet.wait_until_uploaded(60)
        tablet.area("tech:1").wait_until_synced()
        first = jobs.page(order_by=weft.folded("site"), first=2)
        second = jobs.page(order_by=weft.folded("site"), first=2, start_after=first.cursor)
        print(list(first.rows), first.has_more, list(second.rows), second.has_more)
        print(list(jobs.find(weft.search("cafe", "site"))), jobs.count(weft.where("parts").contains("valve")))
        print(office.area("tech:1").documents(Job, "job:").last_write("job:1", "site").member)
        office.area("tech:1").move("job:1", "tech:2")
        print(office.area("tech:2").documents(Job, "job:")["job:1"])
