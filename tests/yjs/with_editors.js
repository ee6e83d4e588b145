// Real clients of Yjs at real nodes. usage: WEFT=PROGRAM node with_editors.js STORY SEED, in an empty directory
const assert = require("node:assert/strict");
const {once} = require("node:events");
const fs = require("node:fs");
const {setTimeout: sleep} = require("node:timers/promises");
const {isDeepStrictEqual} = require("node:util");
const WebSocket = require("ws");
const Y = require("yjs");
const {chance, contentOf, edit, filled} = require("./edits.js");
const {Client, Node, eventually} = require("./nodes.js");

const [plain, hocuspocus, hocuspocus4] = ["y-websocket", "@hocuspocus/provider", "hocuspocus-4"];
const stored = (node, key) => filled(JSON.parse(node.run("get", key, "--yjs", "delta").stdout || "{}"));
const tokenOf = (node, ...words) => node.do("token", "create", ...words).match(/weft_\w+/)[0];
const isSaved = client => client.kind === plain || client.provider.unsyncedChanges === 0;
function updateWith(text) {
    const doc = new Y.Doc();
    doc.getText("t").insert(0, text);
    return Y.encodeStateAsUpdate(doc);
}

const stories = {};

stories.three_nodes_agree_through_cuts_and_kills = async draw => {
    const names = ["a", "b", "c"];
    const others = name => names.filter(one => one !== name);
    const nodes = await Promise.all(names.map(name => Node.start(name, ...Node.peers(...others(name)))));
    const links = how => nodes.forEach(one => others(one.name).forEach(other => one.do("link", how, other)));
    const clients = [[plain], [hocuspocus], [hocuspocus4], [plain], [hocuspocus4, {sessionAwareness: true}]]
        .map(([kind, options], i) => new Client(kind, nodes[i % 3], "doc", options));
    await Promise.all(clients.map(one => one.synced()));
    for (let round = 0; round < 2; ++round) {
        links("pause");
        for (let i = 0; i < 300; ++i) {
            edit(draw(clients).doc, draw);
            if (round === 0 && i === 100) assert.notDeepEqual(contentOf(clients[0].doc), contentOf(clients[1].doc));
            if (i > 100 && draw(30) === 0) draw(clients).connect(draw(nodes));
            await sleep(3);
        }
        const killed = draw(nodes);
        await killed.end("SIGKILL");
        clients.forEach(one => edit(one.doc, draw));
        await killed.restart();
        links("resume");
    }
    clients[0].doc.getMap("m").set("large", "x".repeat(2_500_000));
    const agrees = content => isDeepStrictEqual(content, contentOf(clients[0].doc));
    await eventually("all agree", () => clients.every(one => agrees(contentOf(one.doc)) && isSaved(one))
        && nodes.every(one => agrees(stored(one, "doc"))));
    assert.ok(agrees(contentOf((await new Client(plain, nodes[2], "doc").synced()).doc)));
    assert.deepEqual(clients.flatMap(one => one.refusals).filter(why => !why.startsWith("1013")), []);
    for (const one of nodes) assert.equal(await one.end(), 0);
};

stories.cursors_pass_between_members_and_leave = async () => {
    const [a, b] = [await Node.start("a"), await Node.start("b", ...Node.peers("a"))];
    a.do("set", "linked", "1", "--ack", "replicated=1");
    const clients = [new Client(plain, a, "doc"), new Client(hocuspocus, b, "doc"), new Client(hocuspocus4, a, "doc")];
    const namesAt = one => [...one.provider.awareness.getStates().values()].map(state => state.name).sort().join();
    clients.forEach((one, i) => one.provider.awareness.setLocalState({name: `n${i}`}));
    await eventually("all see all", () => clients.every(one => namesAt(one) === "n0,n1,n2"));
    clients[0].provider.shouldConnect = false;
    clients[0].provider.ws.terminate(); // without a word
    await eventually("one is gone", () => namesAt(clients[1]) === "n1,n2");
    clients[0].provider.connect();
    await eventually("it is back", () => namesAt(clients[1]) === "n0,n1,n2");
};

stories.what_is_saved_survives_a_kill_and_a_reconnect_writes_nothing = async () => {
    const a = await Node.start("a");
    const writer = await new Client(hocuspocus, a, "a/b ü").synced();
    for (let i = 0; i < 700; ++i) {
        writer.text.insert(i, "x");
        while (!isSaved(writer)) await sleep(1);
    }
    writer.leave();
    await a.end("SIGKILL");
    await a.restart();
    assert.equal(a.text("a/b ü"), "x".repeat(700));
    const fields = a.fields("a/b ü");
    assert.ok(fields.length <= 256, `${fields.length} fields`);
    writer.connect(a);
    await eventually("it is saved", () => writer.provider.synced && isSaved(writer));
    await new Client(plain, a, "a/b ü").reads("x".repeat(700));
    assert.deepEqual(a.fields("a/b ü"), fields);
};

stories.a_bad_or_large_update_closes_the_connection_and_stores_nothing = async () => {
    const a = await Node.start("a");
    const good = updateWith("abc");
    const root = [1, 1, 116];
    const bad = {
        "cut off": good.subarray(0, -2),
        "with a tail": [...good, 0],
        "of version 2": Y.convertUpdateFormatV1ToV2(good),
        "no UTF-8": [1, 1, 7, 0, 4, ...root, 1, 255, 0],
        "no JSON": [1, 1, 7, 0, 5, ...root, 3, ...Buffer.from("1,2"), 0],
        "an unknown type": [1, 1, 7, 0, 7, ...root, 9, 0],
        "its own future": [1, 1, 7, 0, 132, 7, 0, 1, 97, 0],
        "options that are no object": [1, 1, 7, 0, 9, ...root, 1, 103, 126, 0],
        "no length": [1, 1, 7, 0, 4, ...root, 0, 0],
    };
    const watcher = await new Client(plain, a, "doc").synced();
    for (const [what, update] of Object.entries(bad)) {
        const socket = new WebSocket(`ws://${a.editors}/yjs/doc`);
        await once(socket, "open");
        socket.send(Uint8Array.from([0, 2, update.length, ...update]));
        const [code, reason] = await once(socket, "close");
        assert.match(`${code} ${reason}`, /^4400 invalid Yjs update/, what);
    }
    for (const [kind, size] of [[plain, 9e6], [hocuspocus, 7.5e6]]) {
        const writer = await new Client(kind, a, "doc").synced();
        writer.text.insert(0, "x".repeat(size));
        await writer.refused(/^4413 .* MiB/);
        writer.leave();
    }
    assert.equal(a.do("keys"), "");
    for (let i = 0; i < 3; ++i) { // deleted content does not count
        watcher.text.delete(0, watcher.text.length);
        watcher.text.insert(0, `${i}`.repeat(4e6));
        await eventually("it is stored", () => a.text("doc") === watcher.text.toString());
    }
    assert.deepEqual(watcher.refusals, []);
    watcher.text.delete(4, watcher.text.length - 4);
    watcher.leave();
    await eventually("the deleted content is gone", () => /^.{1,1000}\n$/.test(a.run("export").stdout));
    a.do("set", "number", "1");
    await new Client(plain, a, "number").refused(/^4400 'number' holds a/);
};

stories.tokens_roles_and_prefixes_apply = async () => {
    const a = await Node.start("a", "--editors-origin", "https://Wiki.example/");
    const token = tokenOf(a, "w", "--role", "write", "--prefix", "note:");
    const reads = tokenOf(a, "r", "--role", "read");
    const origin = "https://other.example";
    for (const kind of [plain, hocuspocus]) {
        const key = `note:${kind}`;
        await new Client(kind, a, key, {origin}).refused(/another site needs an access token/);
        await new Client(kind, a, key, {origin: "null"}).refused(/another site/);
        await new Client(kind, a, key, {origin: "http://localhost.other.example"}).refused(/another site/);
        await new Client(kind, a, key, {token: "wrong"}).refused(/not known/);
        await new Client(kind, a, "secret", {token}).refused(/begin with 'note:'/);
        await new Client(kind, a, key, {origin: "https://wiki.example"}).synced();
        await new Client(kind, a, key, {origin: "http://localhost:5173"}).synced();
        const [writer, reader] = [new Client(kind, a, key, {token, origin}), new Client(kind, a, key, {token: reads})];
        writer.text.insert(0, "one");
        await reader.reads("one");
        reader.text.insert(0, "not ");
        await eventually("it is reported", () => a.events().includes("only reads"));
        writer.text.insert(3, " two");
        await reader.reads("not one two");
        assert.deepEqual([a.text(key), isSaved(reader)], ["one two", kind === plain]);
    }
    const revoked = await new Client(plain, a, "note:1", {token}).synced();
    a.do("token", "revoke", "w");
    await revoked.refused(/^4401/);
};

stories.other_machines_need_tls_and_a_token = async () => {
    const a = await Node.start("a");
    const token = tokenOf(a, "w", "--role", "write");
    a.do("secret", "new", "secret");
    await a.end();
    assert.match(a.run("serve", "--dir", "a", "--editors", "0.0.0.0:0").stderr, /--editors .* needs TLS/);
    Object.assign(a, {editors: "0.0.0.0:0", options: ["--secret", "secret"]});
    await a.restart();
    a.editors = a.editors.replace("0.0.0.0", "127.0.0.1");
    const [failure] = await once(new WebSocket(`ws://${a.editors}/yjs/doc?token=${token}`), "error");
    assert.match(failure.message, /400/);
    await new Client(plain, a, "doc", {scheme: "wss"}).refused(/^4401 this address needs an access token/);
    new Client(hocuspocus, a, "doc", {scheme: "wss", token}).text.insert(0, "x".repeat(200_000));
    await new Client(plain, a, "doc", {scheme: "wss", token}).reads("x".repeat(200_000));
};

stories.an_area_is_answered_once_its_state_is_here = async () => {
    const a = await Node.start("a");
    const writer = new Client(plain, a, "doc", {area: "site:7"});
    writer.text.insert(0, "pump");
    await eventually("it is stored", () => a.text("doc", "--area", "site:7") === "pump");
    writer.leave();
    await a.end();
    const b = await Node.start("b", ...Node.peers("a"), "--hold", "site:7");
    await new Client(hocuspocus, b, "doc", {area: "site:8"}).refused(/site:8/);
    const readers = [plain, hocuspocus].map(kind => new Client(kind, b, "doc", {area: "site:7"}));
    for (const one of readers) await one.refused(/^1013 the state of area/);
    await a.restart();
    for (const one of readers) assert.equal((await one.synced()).text.toString(), "pump");
    assert.equal(a.do("keys"), "");
    b.do("release", "site:7");
    await eventually("they are closed", () => readers.every(one => !one.provider.synced));
};

stories.fields_that_others_write_are_followed = async () => {
    const a = await Node.start("a");
    const put = (field, data) => {
        fs.writeFileSync("update", data);
        a.do("put", "doc", field, "--file", "update");
    };
    const client = await new Client(plain, a, "doc").synced();
    put("yjs.bad", Uint8Array.of(1, 2, 3));
    put("yjs.imported", updateWith("imported"));
    a.do("put", "doc", "title", "Notes");
    await client.reads("imported");
    await eventually("it is reported", () => /editors.bad_field.*yjs.bad/.test(a.events()));
    for (let i = 0; a.fields("doc").includes("yjs.imported"); ++i) {
        for (let k = 0; k < 100; ++k, await sleep(4)) client.text.insert(0, "x");
        assert.ok(i < 100, "the updates are merged");
    }
    assert.ok(["yjs.bad", "title"].every(one => a.fields("doc").includes(one)));
    a.do("delete", "doc");
    await eventually("an open editor brings it back", () => a.text("doc") === client.text.toString());
};

stories.edits_beside_a_delete_are_reported_and_can_be_brought_back = async () => {
    const [a, b] = [await Node.start("a"), await Node.start("b", ...Node.peers("a"))];
    const append = async (node, words) => {
        const client = await new Client(hocuspocus, node, "doc").synced();
        client.text.insert(client.text.length, words);
        await eventually("it is saved", () => isSaved(client));
        client.leave();
    };
    await append(a, "day ");
    await eventually("it has come", () => b.text("doc") === "day");
    fs.writeFileSync("export", a.do("export"));
    b.do("link", "pause", "a");
    await append(b, "night");
    a.do("delete", "doc");
    b.do("link", "resume", "a");
    await eventually("it is refused", () => /build on content/.test(a.run("get", "doc", "--yjs", "json").stderr));
    const reader = await new Client(plain, a, "doc").synced();
    await eventually("it is reported", () => a.events().includes("editors.hidden_edits"));
    a.do("import", "export");
    await reader.reads("day night");
};

stories.commands_and_sql_read_the_content = async () => {
    const a = await Node.start("a");
    const {doc, text} = new Client(plain, a, "note:1");
    const paragraph = words => {
        const made = new Y.XmlElement("p");
        made.insert(0, words ? [new Y.XmlText(words)] : []);
        return made;
    };
    doc.transact(() => {
        text.insert(0, "Pump 😀", {bold: true});
        doc.getMap("m").set("done", true);
        doc.getXmlFragment("x").insert(0, ["one", "", "two"].map(paragraph));
    });
    await eventually("it is stored", () => a.text("note:1") === "Pump 😀\none\n\ntwo");
    const read = (form, root) => JSON.parse(a.do("get", "note:1", "--yjs", form, "--root", root));
    assert.deepEqual([read("json", "t"), read("json", "m"), read("json", "x")[0], read("delta", "t")],
        ["Pump 😀", {done: true}, {name: "p", attributes: {}, children: ["one"]}, text.toDelta()]);
    assert.match(a.run("get", "note:1", "--yjs", "text", "--root", "m").stderr, /read it as JSON/);
    assert.match(a.run("get", "note:1", "--yjs", "json", "--root", "n").stderr, /it has 'm', 't', 'x'/);
    assert.match(a.run("get", "note:1").stderr, /--yjs text/);
    a.do("put", "note:2", "title", "no document");
    const query = "select key, yjs_text(json, 't') t, yjs_json(json) ->> '$.m.done' done from weft('note:')";
    assert.deepEqual(JSON.parse(a.do("sql", query, "--json")).rows, [["note:1", "Pump 😀", 1], ["note:2", null, null]]);
};

stories[process.argv[2]](chance(process.argv[3])).then(() => process.exit(0));
