import dataclasses
import datetime
import json
import math
import subprocess
import sys
from typing import Annotated

import pytest
import weft
from conftest import PATIENCE_S


@pytest.fixture
def hub():
    with weft.open("hub", name="hub", listen_devices="inproc:door", stop_wait_s=0, timeout=PATIENCE_S) as opened:
        yield opened


def test_devices_are_added_changed_listed_and_revoked(hub):
    hub.add_device("user:1", read="prices", write=["a", "b"], lifetime=datetime.timedelta(days=1), max_areas=5)
    for number in range(1_001):
        hub.add_device(f"till:{number}")
    assert len(hub.devices()) == 1_002
    [one] = hub.devices("user:")
    assert (one.read, one.write, one.linked) == (["prices"], ["a", "b"], False)
    assert one.until > datetime.datetime.now(datetime.timezone.utc)
    changed = hub.change_device("user:1", remove="b", add_read="c", lifetime=math.inf)
    assert (changed.read, changed.write, changed.until) == (["c", "prices"], ["a"], None)
    hub.revoke_device("user:1")
    assert hub.devices("user:") == hub.waits() == []
    pytest.raises(weft.NotFound, hub.revoke_device, "user:1")
    pytest.raises(weft.NotFound, hub.resume_devices)
    pytest.raises(weft.NotFound, hub.resume_devices, accept_loss=True, devices="nobody")
    pytest.raises(weft.InvalidArgument, hub.resume_devices, accept_loss=True, devices=[])
    hub.resume_devices(accept_loss=True)
    pytest.raises(weft.InvalidArgument, hub.add_device, "x", lifetime=0)
    pytest.raises(weft.InvalidArgument, hub.add_device, "x", max_area=1)


def test_a_device_hears_of_a_wait_and_gives_up(hub):
    with weft.open("d", invitation=hub.add_device("d", write="a"), timeout=PATIENCE_S, stop_wait_s=0) as device:
        area = device.area("a")
        area.wait_until_synced(PATIENCE_S)
        pytest.raises(weft.Forbidden, device.area, "other")
        device.ask("POST", "link", "hub", "pause")
        area["k"] = 1
        hub.change_device("d", read="a")
        with device.watch_waiting() as waits:
            device.ask("POST", "link", "hub", "resume")
            assert [(one.area, one.code) for one in waits.next(PATIENCE_S)] == [("a", "forbidden")]
            assert area.reset()["listed"] == 1
            assert waits.next(PATIENCE_S) == []
        [change] = area.void_changes()
        assert ("k" in area, change.keys[0]["key"]) == (False, "k")
        pytest.raises(weft.Forbidden, area.retry_void, change)
        assert area.drop_void(change) == 1
        device.wait(timeout=PATIENCE_S)  # it writes nothing, so it needs no grant


def test_a_device_cannot_stop_the_lists_of_a_member(hub):
    sales = hub.area("a").collection(dataclasses.make_dataclass("Sale", [("cents", int)]), "sale:")
    with weft.open("d", invitation=hub.add_device("d", write="a"), timeout=PATIENCE_S) as device:
        device.area("a").wait_until_synced(PATIENCE_S)
        device.area("a")["sale:1"] = {"cents": "3,49"}
        device.wait_until_uploaded(PATIENCE_S)
    for listing in (sales.find, lambda: sales.find(weft.where("cents") > 0), lambda: dict(sales.items())):
        with pytest.warns(weft.Warning, match="'sale:1' field 'cents'"):
            assert listing() == {}
    hub.area("a")["sale:2"] = {"cents": "3,49"}
    pytest.raises(weft.WrongType, sales.find).match("'sale:2'")


@dataclasses.dataclass
class Renamed:
    cents: Annotated[int, weft.Formerly("price")] = 0
    by_day: dict[str, int] = dataclasses.field(default_factory=dict)


@pytest.mark.parametrize("fields", [{"price": "3,49"}, {"by_day": {"a\0b": "x"}}, {"by_day": 5}])
def test_a_device_stops_no_list_by_any_name_of_a_field(hub, fields):
    area = hub.area("a")
    area["sale:1"] = {"cents": 5}
    with weft.open("d", invitation=hub.add_device("d", write="a"), timeout=PATIENCE_S) as device:
        device.area("a").wait_until_synced(PATIENCE_S)
        device.ask("POST", "import", body=json.dumps({"id": 1, **fields}), area="a", prefix="sale:")
        device.wait_until_uploaded(PATIENCE_S)
    sales = area.collection(Renamed, "sale:")
    for listing in (sales.find, lambda: sales.find(weft.where("cents") > 0), lambda: dict(sales.items())):
        with pytest.warns(weft.Warning, match="'sale:1' field"):
            assert listing() == {}


def test_void_changes_stay_pending_if_a_start_has_to_close_areas(hub):
    others = [f"b:{number}" for number in range(12)]
    with weft.open("d", invitation=hub.add_device("d", write=["a", *others]), timeout=PATIENCE_S) as device:
        for name in ["a", *others]:
            device.area(name).wait_until_synced(PATIENCE_S)
        device.ask("POST", "link", "hub", "pause")
        device.area("a")["k"] = 1
        hub.change_device("d", read="a", write=others)
        with device.watch_waiting() as waits:
            device.ask("POST", "link", "hub", "resume")
            waits.next(PATIENCE_S)
        assert device.area("a").reset()["listed"] == 1
    subprocess.run([sys.executable, "-c", """if True:
        import os, weft
        device = weft.open("d", cache_bytes=64 << 20)
        areas = [device.area(f"b:{number}") for number in range(12)]
        for area in areas:
            for key in "klmn":
                area[key] = "x" * 850_000
            area.wait("disk")
        os._exit(0)"""], check=True)
    hub.close()
    with weft.open("d", cache_bytes=64 << 20, stop_wait_s=0) as device, device.watch_pending() as answers:
        while answers.next(PATIENCE_S).void_changes != 1:
            pass


def test_a_record_is_reassigned_with_its_photo(hub):
    hub.add_device("tab", write="tech:1")
    old, new = hub.area("tech:1"), hub.area("tech:2")
    photo = old.attach("job", "photo", b"a pump")
    with pytest.raises(weft.OperationalError, match="only if synced.*'device/tab'"):
        old.move("job", "tech:2", if_synced=True)
    old.expire("job", 3600)
    with pytest.raises(weft.OperationalError, match="'device/tab'.*force=True"):
        old.move("job", "tech:2")
    old.move("job", "tech:2", force=True)
    assert (new["job"]["photo"], new.read_attachment(photo)) == (photo, b"a pump")
    pytest.raises(weft.NotFound, old.move, "job", "tech:2")
