"""Uses the Redis at a port with python3-redis, and prints what it gets."""
import pickle
import sys

import redis

r = redis.Redis(port=int(sys.argv[1]), db=1, client_name="tester")
print(r.ping(), r.client_getname(), r.info()["redis_mode"], r.config_get("databases"), len(r.time()))
print(r.client_info()["name"], len(r.client_list(_type="normal")))
print(r.set(b"\xac\xed", pickle.dumps([1, 2]), ex=1000), pickle.loads(r.get(b"\xac\xed")), r.ttl(b"\xac\xed") > 900)
print(r.set("a", 1, nx=True), r.set("a", 2, nx=True), r.incr("a"), r.incrbyfloat("f", 0.1), r.incrbyfloat("f", 0.2))
print(r.mset({f"k{n}": n for n in range(50)}), sorted(r.scan_iter("k1*")), r.rename("k1", "one"), r.type("one"))
print(r.hset("h", mapping={"x": 1, "y": "two"}), r.hincrby("h", "x"), sorted(r.hscan_iter("h")))
print(r.sadd("s", 1, 2, "c"), sorted(r.smembers("s")), r.srem("s", 2), r.scard("s"))
print(r.zadd("z", {"ann": 2, "bob": 0.1}), r.zincrby("z", 0.2, "bob"), r.zrevrange("z", 0, -1, withscores=True))
print(r.pipeline().incr("a").hgetall("nothing").execute(), r.pipeline(transaction=False).incr("a").get("a").execute())

tries = []


def double(pipe):
    tries.append(int(pipe.get("a")))
    if len(tries) == 1:
        r.incr("a")
    pipe.multi()
    pipe.set("a", tries[-1] * 2)


print(r.transaction(double, "a"), tries, r.get("a"))
ear = r.pubsub()
ear.psubscribe("n*")
print(ear.get_message(timeout=60), r.publish("news", b"\xff"), ear.get_message(timeout=60), r.wait(0, 0))
try:
    r.sadd("a", 1)
except redis.ResponseError as why:
    print(why)
print(r.dbsize(), r.flushdb(), r.dbsize())
