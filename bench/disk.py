#!/usr/bin/env python3
"""How much disk a store needs. A recorder keeps the newest readings, and deletes an old one for each new one.

usage: bench/disk.py [--weft PROGRAM] [--data MIB]

Each recorder runs on volumes of several sizes, and on one that is ample. The volumes are tmpfs mounts, so the
script starts itself again in a mount namespace of its own."""
import argparse
import base64
import os
import shutil
import subprocess
import sys
import tempfile
import time

from shapes import Node

READING_BYTES = 4_000
READINGS_AT_ONCE = 50
TURNS = 5  # how often all data is replaced
AMPLE = 40.0
SIZES = (AMPLE, 4.0, 3.0, 2.5, 2.0)  # of the volume, by that of the data
PATIENCE_S = 10


def try_batch(node: Node, area: str, first: int, kept: int) -> bool:
    numbers = range(first, first + READINGS_AT_ONCE)
    ops = [{"op": "set", "key": f"r:{n:08}", "value": base64.b64encode(os.urandom(READING_BYTES * 3 // 4)).decode()}
           for n in numbers]
    ops += [{"op": "delete", "key": f"r:{n - kept:08}"} for n in numbers if n >= kept]
    try:
        node.ask(f"ops?area={area}&timeout_ms=3000", ops)
    except AssertionError as refused:
        if "disk_full" not in str(refused) and "timed_out" not in str(refused):
            raise
        return False
    return True


def record(node: Node, area: str, data_bytes: int, is_ample: bool) -> str:
    """Gives the cell of the table."""
    kept = data_bytes // READING_BYTES
    refusals, peak_bytes = 0, 0
    for first in range(0, (1 + TURNS) * kept, READINGS_AT_ONCE):
        give_up = time.monotonic() + PATIENCE_S
        refusals += not (is_taken := try_batch(node, area, first, kept))
        while not is_taken:
            if time.monotonic() > give_up:
                return f"full after {first / kept:.2f} x"
            time.sleep(0.1)
            is_taken = try_batch(node, area, first, kept)
        peak_bytes = max(peak_bytes, shutil.disk_usage(node.directory).used)
        time.sleep(0.01)
    return f"peak {peak_bytes / data_bytes:.1f} x" if is_ample else f"{refusals} refused"


def measure(weft: str, area: str, cache_mib: int, data_bytes: int, size: float) -> str:
    with tempfile.TemporaryDirectory() as place:
        directory = os.path.join(place, "recorder")
        os.mkdir(directory)
        subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={int(size * data_bytes)}", "none", directory], check=True)
        try:
            with Node(weft, directory, cache_mib) as node:
                return record(node, area, data_bytes, size == AMPLE)
        finally:
            subprocess.run(["umount", "-l", directory], check=True)


def main() -> None:
    words = argparse.ArgumentParser(description=__doc__)
    words.add_argument("--weft", default="build/release/node/weft")
    words.add_argument("--data", type=int, default=32, metavar="MIB")
    given = words.parse_args()
    if "WEFT_OWN_MOUNTS" not in os.environ:
        os.execvpe("unshare", ["unshare", "-rm", sys.executable, *sys.argv], {**os.environ, "WEFT_OWN_MOUNTS": "1"})
    print("| store | " + " | ".join("ample" if size == AMPLE else f"{size:g} x" for size in SIZES) + " |")
    for area in ("", "readings"):
        for cache_mib in (8 * given.data, given.data // 8):
            cells = [measure(given.weft, area, cache_mib, given.data << 20, size) for size in SIZES]
            name = ("named area" if area else "common area") + (", packed" if cache_mib < given.data else "")
            print(f"| {name} | " + " | ".join(cells) + " |", flush=True)


if __name__ == "__main__":
    main()
