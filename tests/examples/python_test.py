"""examples/python, under pytest or with the package that this Python has installed.

usage: tests/examples/python_test.py PATH_TO_OFFICE"""
import os
import pathlib
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[2]
ROBOT = ROOT / "examples/python/robot.py"


def share_a_board(program):
    with tempfile.TemporaryDirectory() as place:
        for _ in range(2):  # the second run finds the data of the first
            office = subprocess.Popen([program, place], stdout=subprocess.PIPE, text=True,
                                      env={**os.environ, "LD_PRELOAD": ""})
            try:
                robot = subprocess.check_output([sys.executable, ROBOT, place], text=True, timeout=300)
                assert robot == "finished Sweep\nfinished Count bolts\n"
                assert office.communicate(timeout=300)[0] == \
                    "Sweep: done by r2d2 in 15 minutes\nCount bolts: done by r2d2 in 10 minutes\n"
                assert office.returncode == 0
            finally:
                office.kill()


def test_python_and_cpp_share_a_task_board():
    share_a_board(os.environ["WEFT_BUILD"] + "/examples/example_board")


if __name__ == "__main__":
    share_a_board(sys.argv[1])
