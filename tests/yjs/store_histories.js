// Does crdt/yjs agree with Yjs? usage: node store_histories.js PROGRAM COUNT FIRST_SEED, with store.cpp's program
const assert = require("node:assert/strict");
const {execFileSync} = require("node:child_process");
const Y = require("yjs");
const {chance, contentAt, contentOf, edit, filled, rootsOf} = require("./edits.js");

// Four clients edit, undo, and now and then tell each other what they have. A fifth has stopped listening.
function history(seed) {
    const draw = chance(seed);
    const [updates, versions] = [[], []];
    const [behind, ...docs] = [4, 0, 1, 2, 3].map(number => {
        const doc = new Y.Doc({gc: number > 0});
        doc.clientID = 8 * draw(number < 3 ? 2 ** 28 : 20) + number;
        doc.on("update", (update, origin) => origin === "told" || updates.push(update));
        return doc;
    });
    const undo = new Y.UndoManager(Object.values(rootsOf(docs[1])), {captureTimeout: 0});
    for (let step = 0; step < 200; ++step) {
        const [doc, other] = [draw(docs), draw(docs)];
        const kind = draw(20);
        if (step % 80 === 79) versions.push({snapshot: Y.snapshot(docs[0]), content: contentOf(docs[0])});
        if (kind === 0) draw(2) > 0 ? undo.undo() : undo.redo();
        if (kind > 4) edit(doc, draw);
        if (kind < 1 || kind > 4) continue;
        const told = Y.encodeStateAsUpdate(doc, Y.encodeStateVector(other));
        Y.applyUpdate(other, told, "told");
        if (draw(4) === 0) updates.push(told);
        if (step < 100) Y.applyUpdate(behind, Y.encodeStateAsUpdate(doc), "told");
    }
    const whole = applied(updates);
    for (let i = updates.length - 1; i > 0; --i) {
        const j = draw(i + 1);
        [updates[i], updates[j]] = [updates[j], updates[i]];
    }
    return {seed, updates, behind, whole, versions};
}

// In one transaction: after each, Yjs deletes formats that have no effect yet, which is an edit of its own.
function applied(updates, doc = new Y.Doc()) {
    doc.transact(() => updates.forEach(one => Y.applyUpdate(doc, one)), "told");
    return doc;
}

function checkPieces(pieces, doc, wanted) {
    const before = Y.snapshot(doc);
    for (const one of pieces.slice(0, -1)) Y.applyUpdate(doc, one);
    assert.ok(Y.equalSnapshots(Y.snapshot(doc), before), "nothing shows before the last piece");
    assert.deepEqual(contentOf(applied(pieces.slice(-1), doc)), wanted, "a client that gets pieces");
}

function check({seed, behind, whole, versions}, answer) {
    const [vector, all, rest, merged, news, pieces, restPieces, kept] =
        answer.bytes.map(list => list.map(hex => Buffer.from(hex, "hex")));
    const wanted = contentOf(whole);
    assert.deepEqual(Y.decodeStateVector(vector[0]), Y.decodeStateVector(Y.encodeStateVector(whole)));
    assert.deepEqual(contentOf(applied(all)), wanted, "a new client");
    const [size, sizeInYjs] = [all[0].length, Y.encodeStateAsUpdate(whole).length];
    assert.ok(size <= 1.2 * sizeInYjs, `${size} bytes, and ${sizeInYjs} in Yjs`);
    if (seed % 4 === 0) { // Yjs takes long for these
        assert.ok(pieces.length > 2);
        checkPieces(pieces, new Y.Doc(), wanted);
        checkPieces(restPieces, applied([Y.encodeStateAsUpdate(behind)]), wanted);
        const withHistory = applied(kept, new Y.Doc({gc: false}));
        for (const {snapshot, content} of versions) assert.deepEqual(contentAt(withHistory, snapshot), content);
    }
    assert.deepEqual(contentOf(applied(rest, behind)), wanted, "a client that was behind");
    assert.deepEqual(contentOf(applied(merged)), wanted, "updates that were merged in three groups");
    assert.deepEqual(contentOf(applied(news)), wanted, "what was new in each update");
    assert.deepEqual(filled(answer.content), wanted, "weft's reader");
}

const [program, count, first] = process.argv.slice(2);
for (let done = 0; done < count; done += 20) {
    const some = Array.from({length: Math.min(20, count - done)}, (_, i) => history(Number(first) + done + i));
    const input = some.map(one => [Y.encodeStateVector(one.behind), ...one.updates]
        .map(data => Buffer.from(data).toString("hex")).join(" ")).join("\n");
    const answers = execFileSync(program, {input, encoding: "utf8", maxBuffer: 2 ** 28}).trimEnd().split("\n");
    some.forEach((one, i) => {
        try {
            check(one, JSON.parse(answers[i]));
        } catch (failure) {
            console.log(`seed ${one.seed}`);
            throw failure;
        }
    });
}
console.log(`${count} histories agree with Yjs`);
