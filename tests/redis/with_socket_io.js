// Two servers of Socket.IO, each at its own member, with one client each. usage: node with_socket_io.js PORT PORT
const {createAdapter} = require("@socket.io/redis-adapter");
const {randomBytes} = require("crypto");
const {once} = require("events");
const {createServer} = require("http");
const Redis = require("ioredis");
const {Server} = require("socket.io");
const {io} = require("socket.io-client");

async function start(port) {
    const http = createServer().listen(0, "127.0.0.1");
    await once(http, "listening");
    const server = new Server(http, {adapter: createAdapter(new Redis(port), new Redis(port))});
    const client = io(`http://127.0.0.1:${http.address().port}`, {transports: ["websocket"]});
    await new Promise(connected => client.on("connect", connected));
    return {server, client};
}

(async () => {
    const [first, second] = await Promise.all(process.argv.slice(2).map(Number).map(start));
    while (await first.server.of("/").adapter.serverCount() < 2) await new Promise(later => setTimeout(later, 50));
    console.log("sockets:", (await first.server.fetchSockets()).length);
    const picture = randomBytes(500_000);
    const came = new Promise(take => second.client.on("picture", take));
    first.server.emit("picture", picture);
    console.log("same:", picture.equals(await came));
    process.exit(0);
})();
