"""A program of 0.4.0: a tablet is a device of an office, reports an inspection with a photo, and is revoked.

usage: tablet.py FOLDER"""
import copy
import sys
from dataclasses import dataclass, field
from decimal import Decimal
from typing import Annotated

import weft


@dataclass
class Step:
    name: Annotated[str, weft.Key]
    done: bool = False


@dataclass
class Inspection:
    site: Annotated[str, weft.Formerly("place")]
    cost: Decimal = Decimal(0)
    photo: weft.Attachment | None = None
    steps: list[Step] = field(default_factory=list)


place = sys.argv[1]
with weft.open(f"{place}/office", name="office", listen_devices="inproc:office", dir_key=bytes(range(32))) as office:
    invitation = office.add_device("tab", write="site:1")
    with weft.open(f"{place}/tab", invitation=invitation) as tablet:
        site = tablet.area("site:1")
        site.wait_until_synced()
        photo = site.attach("inspection:1", None, b"a pump", media_type="image/png", write=False)
        mine = site.documents(Inspection, "inspection:")
        mine["inspection:1"] = Inspection("Pump 3", Decimal("12.50"), photo, [Step("look"), Step("mend")])
        as_read = mine["inspection:1"]
        edited = copy.deepcopy(as_read)
        edited.steps.reverse()
        mine.save("inspection:1", as_read, edited)
        site.wait_until_kept(photo)
        tablet.wait("replicated=2")

        theirs = office.area("site:1").documents(Inspection, "inspection:")["inspection:1"]
        print(theirs.site, theirs.cost, [step.name for step in theirs.steps])
        print(theirs.photo.media_type, office.area("site:1").read_attachment(theirs.photo))
        try:
            tablet.area("wages")["boss"] = 0
        except weft.Forbidden:
            print("no wages")
        with tablet.watch_waiting() as waits:
            office.revoke_device("tab")
            print(waits.next()[0].code)
