// Uses the Redis at a port with ioredis, and prints what it gets.
const { once } = require("events");
const Redis = require("ioredis");

async function main() {
  const r = new Redis({ port: Number(process.argv[2]), db: 1, connectionName: "tester" });
  const show = async (...answers) => console.log(JSON.stringify(await Promise.all(answers)));
  const bytes = Buffer.from([0xac, 0xed, 0]);
  await show(r.ping(), r.client("getname"), r.config("get", "databases"));
  await show(r.set(bytes, bytes, "EX", 1000), r.getBuffer(bytes), r.persist(bytes), r.ttl(bytes));
  await show(r.mset({ a: 1, b: "two" }), r.incr("a"), r.append("b", "!"), r.mget("a", "b", "c"));
  await show(r.scanStream({ match: "b*" }).toArray().then((pages) => pages.flat()));
  await show(r.hset("h", { x: 1 }), r.hincrbyfloat("h", "x", 0.25), r.hgetall("h"));
  await show(r.sadd("s", "a", "b"), r.srem("s", "a"), r.smembers("s"));
  await show(r.zadd("z", 2, "ann", 1, "bob"), r.zincrby("z", 3, "bob"), r.zrange("z", 0, -1, "WITHSCORES"));
  await show(r.multi().incr("a").get("a").exec(), r.pipeline().incr("a").exists("c").exec());
  const other = r.duplicate();
  await r.watch("a");
  await other.incr("a");
  await show(r.multi().incr("a").exec(), r.incr("b").catch((why) => why.message));
  await other.subscribe("news");
  await show(once(other, "message"), r.publish("news", "hello"), r.wait(0, 0));
  await show(r.dbsize(), r.flushdb(), r.quit(), other.quit());
}
main();
