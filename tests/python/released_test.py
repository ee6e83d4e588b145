"""A program as it was written against the manual of 0.6.0."""
import pathlib
import subprocess
import sys

RELEASED = pathlib.Path(__file__).resolve().parents[1] / "install/released"


def test_outline_of_0_6_0(tmp_path):
    printed = subprocess.check_output([sys.executable, RELEASED / "0.6.0/outline.py", tmp_path], text=True, timeout=300)
    assert printed.splitlines() == [
        "[('note:plan', 0), ('note:bread', 1), ('note:milk', 1)]", "['note:milk'] 1", "moved note:milk None",
        "Detach note:plan [(('note:milk', 'title'), 'changed')]", "Whole milk 1", "6 {'bold': True}", "1 2"]
