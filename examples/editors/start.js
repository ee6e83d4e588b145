// Starts two nodes, and serves a page with an editor for each. Ctrl-C ends all, and removes the data.
//
//   npm install && npm start [PORT]        $WEFT is the program, if `weft` is not in the PATH
const {execFile, spawn} = require("node:child_process");
const {once} = require("node:events");
const fs = require("node:fs");
const http = require("node:http");
const os = require("node:os");
const path = require("node:path");
const {promisify} = require("node:util");
const esbuild = require("esbuild");

const weft = process.env.WEFT ?? "weft";
const place = fs.mkdtempSync(path.join(os.tmpdir(), "weft-editors-"));
const nodes = [];
process.on("exit", () => {
    for (const one of nodes) one.kill("SIGKILL");
    fs.rmSync(place, {recursive: true, maxRetries: 5});
});
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit());

// Gives the URL for its editors.
async function startNode(name, ...options) {
    const words = ["serve", "--dir", `${place}/${name}`, "--name", name, "--editors", "127.0.0.1:0", ...options];
    const node = spawn(weft, [...words, "--log-level", "error"], {stdio: ["ignore", "pipe", "inherit"]});
    nodes.push(node);
    node.on("exit", () => process.exit(1)).on("error", () => {
        console.error(`cannot run '${weft}': put it into the PATH, or name it in $WEFT`);
        process.exit(1);
    });
    return `${await once(node.stdout, "data")}`.match(/ws:\/\/[\d.:]+/)[0];
}

async function main() {
    const urls = {
        berlin: await startNode("berlin", "--listen", `unix:${place}/link`),
        oslo: await startNode("oslo", "--peer", `unix:${place}/link`),
    };
    const script = esbuild.buildSync({entryPoints: [`${__dirname}/page.js`], bundle: true, write: false,
        nodePaths: process.env.NODE_PATH?.split(path.delimiter), define: {URLS: JSON.stringify(urls)}});
    const link = how => promisify(execFile)(weft, ["link", how, "berlin", "--dir", `${place}/oslo`]);
    const answers = {
        "GET /": () => link("resume").then(() => ["text/html", fs.readFileSync(`${__dirname}/index.html`)]),
        "GET /page.js": () => ["text/javascript", script.outputFiles[0].text],
        "POST /cut": () => link("pause").then(() => ["text/plain", ""]),
        "POST /mend": () => link("resume").then(() => ["text/plain", ""]),
    };
    const server = http.createServer(async (request, response) => {
        const answer = answers[`${request.method} ${request.url}`];
        if (!answer) return response.writeHead(404).end();
        const [type, body] = await answer();
        response.writeHead(200, {"Content-Type": `${type}; charset=utf-8`}).end(body);
    });
    await once(server.listen(Number(process.argv[2] ?? 8080), "127.0.0.1"), "listening");
    console.log(`Open http://127.0.0.1:${server.address().port}/`);
    console.log(`Read along with: ${weft} get notes --yjs text --dir ${place}/oslo`);
}

main();
