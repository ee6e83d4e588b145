// Real clients of Yjs at real nodes. usage: WEFT=PROGRAM node with_editors.js STORY SEED, in an empty directory
const assert = require("node:assert/strict");
const {once} = require("node:events");
const fs = require("node:fs");
const {setTimeout: sleep} = require("node:timers/promises");
const {isDeepStrictEqual} = require("node:util");
const WebSocket = require("ws");
const Y = require("yjs");
const {chance, contentAt, contentOf, edit, filled, rootsOf} = require("./edits.js");
const {Client, Node, eventually} = require("./nodes.js");

const [plain, hocuspocus, hocuspocus4] = ["y-websocket", "@hocuspocus/provider", "hocuspocus-4"];
const hocuspocus2 = "hocuspocus-2";
const stored = (node, key) => filled(JSON.parse(node.run("get", key, "--yjs", "delta").stdout || "{}"));
const tokenOf = (node, ...words) => node.do("token", "create", ...words).match(/weft_\w+/)[0];
const isSaved = client => client.kind === plain || client.provider.unsyncedChanges === 0;
const saved = client => eventually("it is saved", () => client.provider.synced && isSaved(client));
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
        if (kind !== plain) await writer.refused(/^1000 .* MiB/);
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
    reader.doc.getMap("m").set("later", 1);
    await eventually("it is refused", () => /not whole.*--skip-hidden/.test(a.run("get", "doc", "--yjs", "json").stderr));
    assert.equal(a.do("get", "doc", "--yjs", "json", "--skip-hidden"), '{"m":{"later":1}}');
    const query = () => JSON.parse(a.do("sql", "select yjs_json(json) ->> '$.m.later' from weft('doc')", "--json"));
    assert.deepEqual(query().rows, [[1]]);
    assert.match(`${query().notes}`, /hidden edits/);
    a.do("import", "export");
    await reader.reads("day night");
    assert.equal(a.text("doc"), "day night");
    assert.doesNotMatch(`${query().notes}`, /hidden edits/);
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

// Only the first node has the option for a history.
async function editNestedTypes(draw, hasHistory) {
    const a = await Node.start("a", ...hasHistory ? ["--editors-history"] : []);
    const b = await Node.start("b", ...Node.peers("a"));
    const newDoc = () => Object.assign(new Y.Doc({gc: !hasHistory}), {clientID: draw(2 ** 30)});
    const open = (kind, node) => new Client(kind, node, "doc", {doc: newDoc()}).synced();
    const clients = [await open(hocuspocus, a), await open(plain, a), await open(plain, b), await open(hocuspocus4, b)];
    const inYjs = newDoc();
    const [updates, versions] = [[], []];
    const undos = clients.map(({doc}) => {
        doc.on("update", update => updates.push(update));
        return new Y.UndoManager(Object.values(rootsOf(doc)), {captureTimeout: 0});
    });
    clients[0].text.insert(0, "begun");
    await clients[3].reads("begun");
    for (let step = 0; step < 1200; ++step) {
        if (step % 200 === 0) b.do("link", step % 400 === 0 ? "pause" : "resume", "a");
        const {doc} = draw(clients);
        if (draw(10) === 0) draw(undos)[draw(["undo", "redo"])]();
        if (draw(3) === 0) doc.getMap("m").set("shape", new Y.Map([..."xywhrgb"].map(name => [name, step])));
        edit(doc, draw);
        if (hasHistory && draw(40) === 0) versions.push({snapshot: Y.snapshot(doc), content: contentOf(doc)});
        await sleep(3);
    }
    const agrees = content => isDeepStrictEqual(content, contentOf(inYjs));
    await eventually("all agree with Yjs", () => {
        inYjs.transact(() => updates.splice(0).forEach(one => Y.applyUpdate(inYjs, one)));
        return clients.every(one => agrees(contentOf(one.doc)) && isSaved(one))
            && agrees(stored(a, "doc")) && agrees(stored(b, "doc"));
    });
    assert.deepEqual(clients.flatMap(one => one.refusals), []);
    const sizeInYjs = Y.encodeStateAsUpdate(inYjs).length;
    clients.slice(1).forEach(one => one.leave());
    await b.end(); // so that its last merge comes before that of `a`
    (await b.restart()).do("set", "synced", "1", "--ack", "replicated=2");
    clients[0].connect(a); // its answer says which concurrent entries of maps have lost
    await saved(clients[0]);
    clients[0].doc.getMap("last").set("edit", 1);
    clients[0].doc.getMap("last").clear();
    await saved(clients[0]);
    clients[0].leave();
    await eventually("it is small", () => [a, b].every(one => one.storedBytes("doc") <= 1.2 * sizeInYjs));
    console.log(`${a.storedBytes("doc")} bytes, and ${sizeInYjs} in Yjs`);
    for (const node of [a, b]) {
        const {doc} = await open(plain, node);
        assert.ok(agrees(contentOf(doc)));
        for (const {snapshot, content} of versions) assert.deepEqual(contentAt(doc, snapshot), content);
    }
}
stories.nested_types_have_the_content_and_size_that_yjs_has = draw => editNestedTypes(draw, false);
stories.versions_stay_as_they_were_with_a_history = draw => editNestedTypes(draw, true);

stories.a_document_full_of_deleted_shapes_shrinks = async () => {
    const a = await Node.start("a");
    const filledBefore = new Y.Doc({gc: false});
    for (let i = 0; i < 3000; ++i) filledBefore.getMap("m").set("shape", new Y.Map([..."xywh"].map(name => [name, i])));
    fs.writeFileSync("update", Y.encodeStateAsUpdate(filledBefore));
    a.do("put", "doc", "yjs.old", "--file", "update");
    const client = await new Client(hocuspocus, a, "doc").synced();
    client.text.insert(0, "x");
    await eventually("it is small", () => a.storedBytes("doc") <= 1.2 * Y.encodeStateAsUpdate(client.doc).length);
    assert.deepEqual(stored(a, "doc"), contentOf(client.doc));
};

stories.what_javascript_produces_is_taken = async () => {
    const a = await Node.start("a");
    const nested = depth => depth === 0 ? 1 : [nested(depth - 1)];
    for (const key of ["Plan [draft]", "a|b^c", "100% done", "5%fat ü"]) {
        const writer = await new Client(plain, a, key, {protocols: ["yjs", "other"]}).synced();
        const reader = await new Client(hocuspocus, a, key).synced();
        writer.provider.awareness.setLocalState({picture: "x".repeat(80_000)});
        writer.provider.awareness.setLocalState({initial: "\ud83d"});
        writer.text.insert(0, "see", {title: "\ude00😀\\ud83d\ud83d", deep: nested(500)});
        writer.text.insertEmbed(3, {"\ud83d": 1});
        writer.doc.getMap("m").set("deep", nested(500));
        await eventually("it has come", () => isDeepStrictEqual(contentOf(reader.doc), contentOf(writer.doc))
            && reader.provider.awareness.getStates().get(writer.doc.clientID)?.initial === "\ud83d");
        assert.deepEqual(stored(a, key), {m: {deep: nested(500)}, t: [
            {insert: "see", attributes: {title: "\ufffd😀\\ud83d\ufffd", deep: nested(500)}}, {insert: {"\ufffd": 1}}]});
        assert.equal(writer.line.dials, 1);
    }
    assert.match(a.events(), /a cursor is not shown/);
    new Client(plain, a, "Why?", {area: "site:7"}).text.insert(0, "so");
    await eventually("it is in its area", () => a.text("Why", "--area", "site:7") === "so");
};

// A socket for the document "d". `heard` has the first two numbers of each message.
async function bareHocuspocus(node, options) {
    const socket = new WebSocket(`ws://${node.editors}/hocuspocus`, options);
    const heard = [];
    socket.on("message", data => heard.push(`${data[2]} ${data[3]}`));
    await once(socket, "open");
    return {heard, say: (kind, step, data) => socket.send(Uint8Array.of(1, 100, kind, step, data.length, ...data)),
        hears: what => eventually(`it hears ${what}`, () => heard.includes(what))};
}

stories.no_login_is_needed_without_a_token_and_a_wrong_one_stays_refused = async () => {
    const a = await Node.start("a");
    const foreign = await bareHocuspocus(a, {origin: "https://other.example"});
    foreign.say(0, 0, [0]);
    await eventually("it is reported", () => a.events().includes("has not logged in"));
    const [wrong, without] = [await bareHocuspocus(a), await bareHocuspocus(a)];
    wrong.say(2, 0, Buffer.from("wrong"));
    wrong.say(0, 0, [0]);
    wrong.say(0, 2, updateWith("wrong"));
    await wrong.hears("2 1");
    without.say(0, 0, [0]);
    without.say(0, 2, updateWith("right"));
    await without.hears("8 1");
    assert.deepEqual([a.text("d"), foreign.heard, wrong.heard], ["right", [], ["2 1"]]);
};

stories.a_queued_update_is_not_confirmed_before_the_answer = async () => {
    const a = await Node.start("a");
    const back = await bareHocuspocus(a);
    const queued = updateWith("queued");
    back.say(0, 0, Y.encodeStateVectorFromUpdate(queued));
    for (const update of [queued, [0, 0], queued, [0, 0]]) back.say(0, 2, update);
    const other = new Client(hocuspocus, a, "d");
    await other.reads("queued");
    other.text.insert(0, "later ");
    await saved(other);
    assert.ok(!back.heard.includes("8 1"));
    back.say(0, 1, [0, 0]);
    await back.hears("8 1");
    back.say(2, 0, Buffer.from("wrong"));
    await back.hears("2 1");
    assert.equal(back.heard.filter(one => one === "8 1").length, 2, "the answer, and the update behind the queue");
};

stories.a_deletion_of_a_reader_is_stored_once_it_may_write = async () => {
    const a = await Node.start("a");
    let token = "";
    const client = new Client(hocuspocus, a, "doc", {token: () => token});
    client.text.insert(0, "not so");
    await saved(client);
    client.leave();
    client.text.delete(0, 4);
    token = tokenOf(a, "r", "--role", "read");
    client.connect(a);
    await saved(client);
    token = "";
    await client.provider.sendToken();
    await eventually("it is stored", () => a.text("doc") === "so");
};

stories.an_edit_waits_on_its_socket_until_the_state_has_room = async () => {
    const a = await Node.start("a", "--state-bytes-max", "1000000");
    fs.writeFileSync("large", "x".repeat(600_000));
    for (const field of "abc") a.run("put", "large", field, "--file", "large");
    const client = await new Client(hocuspocus, a, "doc").synced();
    client.text.insert(0, "x".repeat(500_000));
    await client.refused(/^1000 /);
    a.do("delete", "large");
    await saved(client);
    assert.deepEqual([a.text("doc").length, client.line.dials], [500_000, 1]);
};

stories.y_websocket_keeps_its_socket_while_the_state_is_full = async () => {
    const a = await Node.start("a", "--state-bytes-max", "1000000");
    fs.writeFileSync("large", "x".repeat(600_000));
    for (const field of "abc") a.run("put", "large", field, "--file", "large");
    const client = await new Client(plain, a, "doc").synced();
    client.text.insert(0, "x".repeat(500_000));
    await eventually("it is refused", () => a.events().includes("connections.refused"));
    client.text.insert(0, "y");
    a.do("delete", "large");
    await eventually("it is stored", () => a.text("doc").length === 500_001);
    assert.equal(client.line.dials, 1);
};

stories.a_refused_document_leaves_its_socket_open_and_heals = async () => {
    const a = await Node.start("a");
    for (const [kind, size] of [[hocuspocus, 7.6e6], [hocuspocus4, 9e6]]) {
        const page = new Client(kind, a, `page${size}`);
        const notes = new Client(kind, a, `notes${size}`, {beside: page});
        await saved(page);
        page.doc.getMap("m").set("photo", "x".repeat(size));
        await page.refused(/^1000 .* MiB/);
        for (const one of [page, notes]) one.text.insert(0, "typed");
        await saved(notes);
        assert.deepEqual([a.text(notes.key), a.text(page.key), isSaved(page), notes.refusals], ["typed", "", false, []]);
        page.doc.getMap("m").delete("photo");
        await saved(page);
        assert.deepEqual([a.text(page.key), page.line.dials, page.line.sentBytes < 1.1 * size], ["typed", 1, true]);
    }
};

stories.a_socket_with_one_document_is_closed_once_for_each_refusal = async () => {
    const a = await Node.start("a");
    const codesAt = client => client.refusals.map(one => one.slice(0, 4));
    for (const [number, kind] of [hocuspocus, hocuspocus4].entries()) {
        const page = new Client(kind, a, `page${number}`);
        for (const dials of [2, 3]) {
            await saved(page);
            page.refusals = [];
            page.doc.getMap("m").set("photo", "x".repeat(7.6e6));
            await page.refused(/^1000 .* MiB/);
            assert.deepEqual([...new Set(codesAt(page))], ["4413", "1000"]);
            page.doc.getMap("m").delete("photo");
            page.text.insert(0, "x");
            await eventually("it is stored", () => a.text(page.key).length === dials - 1 && isSaved(page));
            assert.equal(page.line.dials, dials);
        }
    }
};

// It would throw, and so end this program, if it got a message that it lacks.
stories.hocuspocus_2_hears_of_a_refusal = async () => {
    const a = await Node.start("a");
    for (const token of [undefined, tokenOf(a, "w", "--role", "write")]) {
        const alone = await new Client(hocuspocus2, a, `alone${!token}`, {token}).synced();
        alone.doc.getMap("m").set("photo", "x".repeat(7.6e6));
        await alone.refused(/^4413 .* MiB/);
        await eventually("it is refused again", () => alone.line.sentBytes > 2 * 7.6e6 && alone.provider.synced);
        await sleep(token ? 7_000 : 0); // until the node no longer waits for the token
        alone.doc.getMap("m").delete("photo");
        alone.text.insert(0, "typed");
        await eventually("it is stored", () => a.text(alone.key) === "typed");
        assert.deepEqual([alone.line.dials, alone.refusals.filter(one => !one.startsWith("4413"))], [2, []]);

        const page = await new Client(hocuspocus2, a, `page${!token}`, {token}).synced();
        const notes = await new Client(hocuspocus2, a, `notes${!token}`, {token, beside: page}).synced();
        page.doc.getMap("m").set("photo", "x".repeat(7.6e6));
        await page.refused(/^\D.* MiB/);
        notes.text.insert(0, "typed");
        await eventually("it is stored", () => a.text(notes.key) === "typed");
        assert.deepEqual([page.line.dials, notes.refusals], [1, []]);
    }
};

stories.hocuspocus_2_goes_on_when_the_state_has_room_again = async () => {
    const a = await Node.start("a", "--state-bytes-max", "1000000");
    fs.writeFileSync("large", "x".repeat(600_000));
    for (const field of "abc") a.run("put", "large", field, "--file", "large");
    const client = await new Client(hocuspocus2, a, "doc").synced();
    client.text.insert(0, "x".repeat(500_000));
    await client.refused(/^1013 /);
    await eventually("it is refused again", () => client.line.sentBytes > 1_000_000);
    a.do("delete", "large");
    await eventually("it is stored", () => a.text("doc").length === 500_000);
    assert.equal(client.line.dials, 2);
};

stories.a_keystroke_before_the_offline_ones_leaves_the_document_readable = async () => {
    const a = await Node.start("a");
    new Client(plain, a, "doc").text.insert(0, "Pump");
    await eventually("it is stored", () => a.text("doc") === "Pump");
    const away = await new Client(plain, a, "doc").synced();
    away.leave();
    away.text.insert(4, " leak");
    let keystroke;
    away.doc.once("update", one => keystroke = one);
    away.text.insert(9, "s");
    const [before, socket] = [a.do("export"), new WebSocket(`ws://${a.editors}/yjs/doc`)];
    await once(socket, "open");
    socket.send(Uint8Array.from([0, 2, keystroke.length, ...keystroke]));
    await eventually("the keystroke is stored", () => a.do("export") !== before);
    assert.equal(a.do("get", "doc", "--yjs", "text"), "Pump");
    away.connect(a);
    await eventually("all is there", () => a.text("doc") === "Pump leaks");
};

stories.a_renewed_token_goes_on_where_the_last_one_ended = async () => {
    const a = await Node.start("a");
    let token = "wrong";
    const other = await new Client(hocuspocus, a, "other").synced();
    const client = new Client(hocuspocus, a, "doc", {beside: other, token: () => token});
    const renew = (name, role) => {
        token = tokenOf(a, name, "--role", role);
        return client.provider.sendToken();
    };
    await client.refused(/not known/);
    await renew("first", "read");
    await saved(client);
    client.text.insert(0, "a");
    await renew("second", "write");
    await saved(client);
    for (const letter of "bcd") {
        client.text.insert(client.text.length, letter);
        await client.provider.sendToken();
    }
    await saved(client);
    a.do("token", "revoke", "second");
    await client.refused(/^1000 .*revoked/);
    client.text.insert(4, "e");
    const third = await new Client(hocuspocus, a, "doc").synced();
    third.text.insert(0, ">");
    await saved(third);
    assert.deepEqual([a.text("doc"), client.text.toString()], [">abcd", "abcde"]);
    await renew("third", "write");
    for (const one of [client, third]) await one.reads(">abcde");
    await saved(client);
    assert.deepEqual([other.line.dials, other.refusals], [1, []]);
};

stories.a_document_of_seven_mebibytes_is_stored_and_comes_in_pieces_that_show_together = async () => {
    const [a, b] = [await Node.start("a"), await Node.start("b", ...Node.peers("a"))];
    const key = "k".repeat(1000);
    const writer = new Client(hocuspocus, a, key);
    writer.text.insert(0, "x".repeat(60_000));
    await saved(writer);
    const early = await new Client(plain, a, key).synced();
    assert.ok(Math.max(...early.line.received) > 60_000);
    for (const letters of ["a😀", "😀b"]) {
        writer.doc.transact(() => {
            writer.text.delete(0, writer.text.length);
            writer.text.insert(0, letters.repeat((7 * 2 ** 20 - 200) / 5), {bold: true});
        });
        await saved(writer);
    }
    await eventually("it has come", () => b.text(key) === writer.text.toString());
    for (const kind of [plain, hocuspocus4]) {
        const reader = new Client(kind, b, key);
        let changes = 0;
        reader.doc.on("update", () => ++changes);
        await reader.synced();
        assert.equal(changes, 1);
        assert.ok(isDeepStrictEqual(reader.text.toDelta(), writer.text.toDelta()));
        assert.ok(Math.max(...reader.line.received, ...early.line.received) < 500_000);
    }
};

stories.a_document_of_many_items_is_refused_under_a_cap_on_memory = async () => {
    const a = await Node.start("a");
    const doc = new Y.Doc();
    doc.getArray("a").push(Array.from({length: 36_000}, () => new Y.Map([..."ABCDEFGHIJ"].map(name => [name, 5]))));
    const writer = new Client(hocuspocus, a, "sheet", {doc});
    await saved(writer);
    writer.leave();
    await a.end();
    a.under = ["prlimit", `--data=${200 * 2 ** 20}`];
    await a.restart();
    assert.match(a.run("get", "sheet", "--yjs", "json").stderr, /needs \d+ MiB of memory/);
    const clients = [new Client(plain, a, "sheet"), new Client(hocuspocus, a, "copy", {doc})];
    for (const one of clients) await one.refused(/MiB of memory/);
    clients.forEach(one => one.leave());
    assert.equal(await a.end(), 0);
};

stories.texts_inside_texts_are_read = async () => {
    const a = await Node.start("a");
    const client = new Client(hocuspocus, a, "doc");
    const fill = (text, parts) => parts.forEach(part => {
        if (typeof part === "string") return text.insert(text.length, part);
        const inner = new Y.XmlText();
        text.insertEmbed(text.length, inner);
        fill(inner, part);
    });
    fill(client.doc.get("root", Y.XmlText), [["Valve 1"], [], ["2 pumps, see ", ["this"], "."], [["one"], ["two"]]]);
    await saved(client);
    const paragraphs = ["Valve 1", "", "2 pumps, see this.", "one\ntwo"];
    assert.equal(a.text("doc"), paragraphs.join("\n"));
    assert.deepEqual(JSON.parse(a.do("get", "doc", "--yjs", "json")), {root: paragraphs});
};

stories[process.argv[2]](chance(process.argv[3])).then(() => process.exit(0));
