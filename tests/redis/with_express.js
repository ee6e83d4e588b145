// Two servers of Express keep their sessions at two ports of Redis. One visitor goes from one to the other.
const { once } = require("events");
const { promisify } = require("util");
// It is an ES module, and those are not looked up in NODE_PATH.
const { RedisStore } = require(`${process.env.NODE_PATH}/connect-redis/dist/connect-redis.js`);
const express = require("express");
const session = require("express-session");
const { createClient } = require("redis");

async function serve(port) {
  const client = await createClient({ url: `redis://127.0.0.1:${port}` }).connect();
  const store = new RedisStore({ client });
  const app = express();
  app.use(session({ store, secret: "for this test", resave: false, saveUninitialized: false }));
  app.get("/", (request, answer) => answer.send(String((request.session.visits = (request.session.visits ?? 0) + 1))));
  app.get("/leave", (request, answer) => request.session.destroy(() => answer.send("bye")));
  const server = app.listen(0, "127.0.0.1");
  await once(server, "listening");
  return { client, store, url: `http://127.0.0.1:${server.address().port}` };
}

async function main() {
  const [a, b] = await Promise.all(process.argv.slice(2).map(serve));
  let cookie = "";
  async function visit(at, path) {
    const answer = await fetch(at.url + path, { headers: { cookie } });
    cookie = answer.headers.get("set-cookie")?.split(";")[0] ?? cookie;
    console.log(await answer.text());
    while ((await at.client.wait(1, 0)) < 1); // 0 until the members have met
  }
  for (const at of [a, b, a]) await visit(at, "/");
  console.log("sessions:", await promisify(b.store.length).call(b.store));
  console.log("expires:", String((await b.client.ttl((await b.client.keys("sess:*"))[0])) > 0));
  await visit(b, "/leave");
  await visit(a, "/");
  process.exit(0);
}
main();
