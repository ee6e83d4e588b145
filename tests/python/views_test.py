"""Live views write into lists of dataclasses, and the records stay what a dataclass or a struct can edit."""
from dataclasses import dataclass, field
from datetime import datetime, timezone
from typing import Annotated

import pytest
import weft

NOON = datetime(2026, 5, 1, 12, tzinfo=timezone.utc)


@dataclass
class Finding:
    code: str
    seen: Annotated[int, weft.Counter] = 0
    tags: set[str] = field(default_factory=set)
    at: datetime | None = None


@dataclass
class Job:
    visits: Annotated[int, weft.Counter] = 0
    findings: list[Finding] = field(default_factory=list)


@pytest.fixture
def jobs(r):
    made = r.documents(Job, "job:")
    made["job:1"] = Job(3, [Finding("rust", 1), Finding("dent", 2)])
    return made


def counted_everywhere(jobs, key="job:1"):
    """An edit of each element is refused if one of them is a plain value."""
    def count(job):
        for one in job.findings:
            one.seen += 1
            one.tags.add("checked")

    jobs.edit(key, count)
    return [(one.code, one.seen) for one in jobs[key].findings]


def test_each_way_to_add_a_dict_makes_a_map(r, jobs):
    findings = r["job:1"]["findings"]
    findings.append({"code": "crack", "seen": 5})
    findings.insert(0, {"code": "leak"})
    findings[1:2] = [{"code": "hole"}]
    with r.batch() as batch:
        batch.map("job:1").list("findings").append({"code": "mould"})
    assert counted_everywhere(jobs) == [("leak", 1), ("hole", 1), ("dent", 3), ("crack", 6), ("mould", 1)]


def test_a_key_field_keeps_an_element_that_is_moved_and_edited(r, jobs, other):
    other.meet()
    other.r["job:1"]["findings"][1] = {"code": "dent", "seen": 12}
    first, dent = r["job:1"].read()["findings"]
    r["job:1"]["findings"].assign([{**dent, "by": "ada"}, {**first, "by": "ada"}], key_field="code")
    other.meet()
    assert (jobs["job:1"].findings[0].code, jobs["job:1"].findings[0].seen) == ("dent", 12)


@pytest.mark.parametrize("write", ["element", "slice", "list", "record"])
def test_an_assigned_element_keeps_a_concurrent_increment(r, jobs, other, write):
    other.meet()
    other.r["job:1"]["findings"][1] = {"code": "dent", "seen": 12}
    record = r["job:1"].read()
    record["findings"][1]["tags"] = {"deep"}
    if write == "element":
        r["job:1"]["findings"][1] = record["findings"][1]
    elif write == "slice":
        r["job:1"]["findings"][:] = record["findings"]
    elif write == "list":
        r["job:1"]["findings"] = record["findings"]
    else:
        r["job:1"] = record
    other.meet()
    assert jobs["job:1"].findings == [Finding("rust", 1), Finding("dent", 12, {"deep"})]


def test_a_record_takes_what_it_gave(r, jobs):
    for _ in range(2):  # without and with what JSON lacks
        record = jobs["job:1"]
        r["job:1"] = r["job:1"].read()
        assert jobs["job:1"] == record
        r.pop("job:2", None)
        r["job:2"] = r["job:1"].read()
        assert r["job:2"].read() == r["job:1"].read()
        assert r.collection(Job, "job:")["job:2"] == record
        r["job:1"]["findings"].append({"code": "crack", "tags": {"b", "a"}, "at": NOON})
    assert jobs["job:1"].findings[-1] == Finding("crack", 0, {"a", "b"}, NOON)
    assert counted_everywhere(r.collection(Job, "job:"), "job:2") == [("rust", 2), ("dent", 3), ("crack", 1)]


def test_what_a_field_cannot_hold_is_refused_and_nothing_is_written(r, jobs):
    with pytest.raises(weft.WrongType, match="is a counter, which cannot hold"):
        r["job:1"]["findings"] = [{"code": "rust", "seen": "often"}]
    with pytest.raises(TypeError, match="JSON"):
        r["job:1"]["findings"].append({"code": "crack", "at": NOON, "times": [NOON]})
    assert jobs["job:1"] == Job(3, [Finding("rust", 1), Finding("dent", 2)])
