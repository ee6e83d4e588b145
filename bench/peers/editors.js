// weft's server for editors beside @hocuspocus/server, which stores nothing here. Medians of interleaved rounds.
// usage: node editors.js WEFT [ROUNDS]
//
// The clients are bare WebSockets with updates made beforehand, so that the servers are measured, and not Yjs in
// the clients. Each client waits for the confirmation of one keystroke before it sends the next, or keeps several
// under way.
const assert = require("node:assert/strict");
const {spawn} = require("node:child_process");
const {once} = require("node:events");
const fs = require("node:fs");
const os = require("node:os");
const {setTimeout: sleep} = require("node:timers/promises");
const decoding = require("lib0/decoding");
const encoding = require("lib0/encoding");
const WebSocket = require("ws");
const Y = require("yjs");

const [weft, rounds = 5] = process.argv.slice(2);
const servers = {
    weft: dir => [weft, ["serve", "--dir", dir, "--editors", "127.0.0.1:0"]],
    hocuspocus: () => ["node", ["-e", `const server = new (require("@hocuspocus/server").Server)(
        {address: "127.0.0.1", port: 0, quiet: true});
        server.listen().then(() => console.log("ws://127.0.0.1:" + server.address.port))`]],
};

async function measured(name, work) {
    const dir = fs.mkdtempSync(`${os.tmpdir()}/weft-bench-`);
    const server = spawn(...servers[name](dir), {stdio: ["ignore", "pipe", "ignore"]});
    const url = `${await once(server.stdout, "data")}`.match(/ws:\/\/[\d.:]+/)[0];
    const out = await work(`${url}/hocuspocus`, server.pid);
    server.kill("SIGKILL");
    await once(server, "exit");
    fs.rmSync(dir, {recursive: true});
    return out;
}

const message = (name, kind, step, payload) => encoding.encode(out => {
    encoding.writeVarString(out, name);
    encoding.writeUint8Array(out, Uint8Array.of(kind, step));
    encoding.writeVarUint8Array(out, payload);
});

async function connect(url, name) {
    const socket = new WebSocket(url).on("error", () => {});
    await once(socket, "open");
    socket.send(message(name, 2, 0, new Uint8Array()));
    await once(socket, "message");
    socket.on("message", data => {
        const read = decoding.createDecoder(data);
        decoding.readVarUint8Array(read);
        const [kind, step] = decoding.readUint8Array(read, 2);
        if (kind === 8) socket.emit("saved");
        if (kind === 0 && step > 0) socket.emit(step === 1 ? "answer" : "update", decoding.readVarUint8Array(read));
    });
    socket.send(message(name, 0, 0, Uint8Array.of(0)));
    await once(socket, "answer");
    return socket;
}

function keystrokes(name, count) {
    const doc = new Y.Doc();
    const out = [];
    doc.on("update", update => out.push(message(name, 0, 2, update)));
    for (let i = 0; i < count; ++i) doc.getText("t").insert(i, "x");
    return out;
}

// Updates a second, until all clients have all of them.
const relayed = under_way => async url => {
    const [clients, each] = [50, 200];
    const sockets = await Promise.all(Array.from({length: clients}, () => connect(url, "doc")));
    const unsent = sockets.map(() => keystrokes("doc", each));
    const heard = sockets.map(socket => {
        const updates = [];
        socket.on("update", update => updates.push(update));
        return updates;
    });
    const began = performance.now();
    await Promise.all(sockets.map((socket, i) => new Promise(resolve => {
        let saved = 0;
        const send = count => unsent[i].splice(0, count).forEach(one => socket.send(one));
        socket.on("saved", () => ++saved === each ? resolve() : send(1));
        send(under_way);
    })));
    await Promise.all(sockets.map(socket => (socket.ping(), once(socket, "pong"))));
    const seconds = (performance.now() - began) / 1000;
    const doc = new Y.Doc();
    heard[0].forEach(update => Y.applyUpdate(doc, update));
    assert.ok(doc.getText("t").length >= (clients - 1) * each, "the updates were relayed");
    return clients * each / seconds;
};

// MiB of the server, with a client in each of 1,000 documents. Each has 2,000 characters in 100 pieces.
async function memory(url, pid) {
    const doc = new Y.Doc();
    for (let i = 0; i < 100; ++i) doc.getText("t").insert(i * 7, "twenty characters...");
    const sockets = [];
    for (let i = 0; i < 1000; ++i) {
        sockets.push(await connect(url, `doc:${i}`));
        sockets[i].send(message(`doc:${i}`, 0, 2, Y.encodeStateAsUpdate(doc)));
        await once(sockets[i], "saved");
    }
    await sleep(3000);
    return fs.readFileSync(`/proc/${pid}/status`, "utf8").match(/VmRSS:\s+(\d+)/)[1] / 1024;
}

async function main() {
    const median = all => all.sort((a, b) => a - b)[all.length >> 1];
    console.log("| measure | weft | Hocuspocus | ratio |\n| --- | --- | --- | --- |");
    for (const [title, work] of [["updates a second, 1 under way at each client", relayed(1)],
        ["updates a second, 10 under way at each client", relayed(10)], ["MiB with 1,000 open documents", memory]]) {
        const rows = [];
        while (rows.length < rounds) rows.push([await measured("weft", work), await measured("hocuspocus", work)]);
        const both = [0, 1].map(i => Math.round(median(rows.map(row => row[i]))).toLocaleString("en"));
        console.log(`| ${title} | ${both.join(" | ")} | ${median(rows.map(([a, b]) => a / b)).toFixed(2)} |`);
    }
    process.exit(0);
}

main();
