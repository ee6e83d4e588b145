"""For resolvers_test.py: eight threads read and write in two areas while conflicts arrive. Meanwhile the process
forks, and it exits while they run.

usage: resolver_crowd.py CONFLICTS [busy]      with `busy`, a further thread only computes"""
import os
import random
import socket
import sys
import threading
import time
import warnings
from functools import partial

import weft

EACH = int(sys.argv[1]) // 2
AREAS = ("north", "south")
warnings.simplefilter("ignore", DeprecationWarning)  # of fork beside threads


@weft.resolver("lowest", int)
def lowest(siblings):
    return min(one.value for one in siblings)


def move(key, other, one):
    one.counter("sum").increment(other[key])
    other.counter("sum").increment(-one[key])


def work(areas, chance):
    try:
        while True:
            one, other = chance.sample(AREAS, 2)
            key = f"limit:{chance.randrange(EACH)}"
            if (read := areas[one][key]) != 5:
                faults.append(f"{key} reads {read}")
            if chance.random() < 0.01:
                areas[one].sql("select count(*) from \"limit\" where key like 'limit:99%'")
            areas[one].transact(partial(move, key, areas[other]), areas=[other])
    except weft.Closed:
        pass
    except Exception as why:
        faults.append(repr(why))


def compute():
    while True:
        sum(range(1000))


def fork():
    child = os.fork()
    if child == 0:
        with weft.open(f"child{os.getpid()}", resolvers=[lowest], stop_wait_s=0) as own:
            own["k"] = 1
        weft.check_resolver(lowest, [weft.Written(1), weft.Written(2)])
        os._exit(0)
    assert os.waitpid(child, 0)[1] == 0


def meet():
    near, far = socket.socketpair()
    with near, far:
        a.link(near)
        b.link(far, "a")


def conflicts():
    return a.status()["areas"]["conflicts"]


def write_all(member, limit):
    for name in AREAS:
        area = member.area(name)
        for number in range(EACH):
            area[f"limit:{number}"] = limit


faults = []
a = weft.open("a", name="a", resolvers=[lowest], rule=[{"key": "limit:*", "resolve": "custom(lowest)"}],
              rules_revision=1, stop_wait_s=0)
b = weft.open("b", name="b", peer="own:a", stop_wait_s=0, log_level="error")
write_all(a, 5)
write_all(b, 80)
for seed in range(8):
    threading.Thread(target=work, args=({name: a.area(name) for name in AREAS}, random.Random(seed)),
                     daemon=True).start()
if "busy" in sys.argv:
    threading.Thread(target=compute, daemon=True).start()
began = time.monotonic()
meet()
while conflicts() < 2 * EACH and not faults:
    if hasattr(os, "fork"):
        fork()
    if time.monotonic() - began > 1 and b.status()["peers"][0]["state"] != "active":
        meet()  # a slow machine may lose the link
        print("linked again", file=sys.stderr)
        time.sleep(5)
print(f"after {time.monotonic() - began:.2f} s", file=sys.stderr)
print(faults or conflicts())
