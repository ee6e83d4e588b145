import hashlib
import pathlib
import random
from dataclasses import dataclass, field

import pytest
import weft
from conftest import PATIENCE_S


@dataclass
class Visit:
    place: str
    photo: weft.Attachment | None = None
    more: list[weft.Attachment] = field(default_factory=list)


@pytest.fixture
def office():
    with weft.open("office", name="office", listen="inproc:office", stop_wait_s=0, timeout=PATIENCE_S) as opened:
        yield opened


@pytest.mark.parametrize("size", [0, 1, (8 << 20) + 1])
def test_files_and_bytes_reach_another_member(office, size):
    data = random.Random(size).randbytes(size)
    pathlib.Path("pump.jpg").write_bytes(data)
    with weft.open("laptop", name="laptop", peer="inproc:office", stop_wait_s=0, timeout=PATIENCE_S) as laptop:
        photo = laptop.area("site").attach("note", "photo", pathlib.Path("pump.jpg"))
        assert (photo.sha256, photo.size, photo.media_type) == (hashlib.sha256(data).hexdigest(), size, "image/jpeg")
        other = laptop.area("site").attach("note", ["a", "b"], data[::-1], media_type="text/plain")
        for one in (photo, other):
            laptop.area("site").wait_until_kept(one, timeout=PATIENCE_S)
    site = office.area("site")
    assert site["note"] == {"photo": photo, "a": {"b": other}}
    assert site.read_attachment(site["note"]["photo"]) == data
    site.save_attachment(other, "copy")
    assert pathlib.Path("copy").read_bytes() == data[::-1]
    pytest.raises(weft.NotFound, office.read_attachment, photo)


@pytest.mark.parametrize("as_bytes", [False, True])
def test_the_level_of_the_replica_covers_the_bytes(office, as_bytes):
    file = pathlib.Path("walk.mp4")
    file.write_bytes(random.Random(1).randbytes(9 << 20))
    with weft.open("gate", name="gate", peer="inproc:office", ack="majority", stop_wait_s=0,
                   timeout=PATIENCE_S) as gate:
        video = gate.attach("report", "video", file.read_bytes() if as_bytes else file)
        assert office.read_attachment(video, timeout=0) == file.read_bytes()


def test_an_attachment_is_a_field_of_a_dataclass(office):
    visits = office.collection(Visit, "visit:")
    photo, more = (office.attach("visit:1", None, data, write=False) for data in (b"a", bytearray(b"b")))
    assert "visit:1" not in office
    visits["visit:1"] = Visit("pump", photo, [more])
    found = visits["visit:1"]
    assert (found.photo.size, office.read_attachment(found.more[0])) == (1, b"b")
    assert office.ask("POST", "collect", unused_ms=0)["freed"] == 0
    del visits["visit:1"]
    assert office.ask("POST", "collect", unused_ms=0)["freed"] == 2


def test_mistakes(office):
    with pytest.raises(weft.Error, match="missing"):
        office.attach("k", None, "missing")
    pytest.raises(weft.InvalidArgument, office.read_attachment, "pump.jpg")
    pytest.raises(weft.InvalidArgument, office.read_attachment, None)
    pytest.raises(weft.TimedOut, office.wait_until_kept, office.attach("k", None, b"x"), timeout=0.01)
