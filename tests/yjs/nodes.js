// Nodes with --editors, and real clients of them. $WEFT is the program.
const assert = require("node:assert/strict");
const {spawn, spawnSync} = require("node:child_process");
const {once} = require("node:events");
const fs = require("node:fs");
const {setTimeout: sleep} = require("node:timers/promises");
const WebSocket = require("ws");
const Y = require("yjs");
const {WebsocketProvider} = require("y-websocket");

const patience_ms = 60000;
const processes = new Set();
process.setMaxListeners(0); // each provider listens for the exit
process.on("exit", () => processes.forEach(one => one.kill("SIGKILL")));

async function eventually(claim, holds) {
    for (const end = Date.now() + patience_ms; !holds(); await sleep(30)) assert.ok(Date.now() < end, claim);
}

// In the working directory. Nodes link by their names.
class Node {
    static async start(name, ...options) {
        const made = Object.assign(new Node(), {name, options, editors: "127.0.0.1:0"});
        return made.restart();
    }
    static peers = (...names) => names.flatMap(one => ["--peer", `unix:${process.cwd()}/${one}.sock`]);

    async restart() {
        const listen = ["--listen", Node.peers(this.name)[1], "--editors", this.editors];
        const words = ["serve", "--dir", this.name, "--name", this.name, ...listen, ...this.options];
        if (process.env.WEFT_CACHE_BYTES) words.push("--cache-bytes", process.env.WEFT_CACHE_BYTES);
        const [program, ...before] = [...this.under ?? [], process.env.WEFT];
        this.process = spawn(program, [...before, ...words],
            {stdio: ["ignore", "pipe", fs.openSync(`${this.name}.log`, "a")]});
        processes.add(this.process);
        const [ready] = await Promise.race([once(this.process.stdout, "data"), once(this.process, "exit")]);
        assert.match(`${ready}`, /editors on/, this.events());
        this.editors = `${ready}`.match(/editors on wss?:\/\/([\d.:]+)/)[1];
        return this;
    }
    async end(signal = "SIGTERM") {
        this.process.kill(signal);
        return (await once(this.process, "exit"))[0];
    }
    events() { return fs.readFileSync(`${this.name}.log`, "utf8"); }
    run(...words) {
        const env = {...process.env, WEFT_DIR: this.name, ASAN_OPTIONS: `${process.env.ASAN_OPTIONS ?? ""}:detect_leaks=0`};
        return spawnSync(process.env.WEFT, words, {env, encoding: "utf8", maxBuffer: 2 ** 28});
    }
    do(...words) {
        const done = this.run(...words);
        assert.equal(done.status, 0, done.stderr);
        return done.stdout.trimEnd();
    }
    text(key, ...words) { return this.run("get", key, "--yjs", "text", ...words).stdout.trimEnd(); }
    fields(key) { return Object.keys(JSON.parse(this.do("get", key, "--json")).value); }
    storedBytes(key) {
        return Object.values(JSON.parse(this.do("get", key, "--json")).value)
            .reduce((sum, one) => sum + (one.bytes?.length ?? 0) / 2, 0);
    }
}

// `kind` is "y-websocket", or the npm name of a Hocuspocus provider. What went wrong is kept in `refusals`.
// With the option `beside` it shares the socket of that client.
class Client {
    refusals = [];
    line = {dials: 0, sentBytes: 0, received: []};
    constructor(kind, node, key, options = {}) {
        Object.assign(this, {kind, key, options, doc: options.doc ?? new Y.Doc()});
        this.text = this.doc.getText("t");
        this.connect(node);
    }
    connect(node) {
        this.leave();
        const {area, token, origin, scheme = "ws", protocols, beside, ...more} = this.options;
        const {line} = this;
        const query = {...area && {area}};
        class Socket extends WebSocket {
            constructor(url) {
                super(url, protocols, {origin, rejectUnauthorized: false});
                this.on("error", () => {}); // one that is closed while it connects
                this.on("message", data => line.received.push(data.byteLength));
                ++line.dials;
            }
            send(data) {
                line.sentBytes += data.length;
                super.send(data);
            }
        }
        const closed = ({code, reason}) => `${reason ?? ""}` && code !== 1006 && this.refusals.push(`${code} ${reason}`);
        if (this.kind === "y-websocket") {
            this.provider = new WebsocketProvider(`${scheme}://${node.editors}/yjs`, this.key, this.doc,
                {WebSocketPolyfill: Socket, disableBc: true, params: {...query, ...token && {token}}});
            return this.provider.on("connection-close", event => event && closed(event));
        }
        const {HocuspocusProvider, HocuspocusProviderWebsocket} = require(this.kind);
        this.socket = beside?.socket ?? new HocuspocusProviderWebsocket({WebSocketPolyfill: Socket,
            delay: 100, minDelay: 50, maxDelay: 500,
            url: `${scheme}://${node.editors}/hocuspocus?${new URLSearchParams(query)}`});
        this.provider = new HocuspocusProvider({...more, websocketProvider: this.socket, name: this.key, token,
            document: this.doc, onClose: ({event}) => closed(event),
            onAuthenticationFailed: ({reason}) => this.refusals.push(reason)});
        this.provider.attach?.(); // version 2 attaches by itself
    }
    leave() {
        this.provider?.awareness.destroy();
        this.provider?.destroy();
        this.socket?.destroy();
        this.provider = this.socket = undefined;
    }
    async synced() {
        await eventually("a client is synced", () => this.provider.synced);
        return this;
    }
    reads(text) { return eventually(`a client reads '${text}'`, () => this.text.toString() === text); }
    refused(pattern) { return eventually(`${pattern}`, () => this.refusals.some(one => pattern.test(one))); }
}

module.exports = {Client, Node, eventually};
