"""Programs as they were written against a release."""
import pathlib
import subprocess
import sys

RELEASED = pathlib.Path(__file__).resolve().parents[1] / "install/released"


def test_a_tablet_of_0_4_0(tmp_path):
    printed = subprocess.check_output([sys.executable, RELEASED / "0.4.0/tablet.py", tmp_path], text=True, timeout=300)
    assert printed.splitlines() == ["Pump 3 12.50 ['mend', 'look']", "image/png b'a pump'", "no wages", "forbidden"]
