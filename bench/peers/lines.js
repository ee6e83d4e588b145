// The bytes that Yjs and Loro exchange after a break: a version vector, and the update that answers it.
// Reads {"before", "meanwhile"} from standard input: lists of transactions of weft's HTTP operations.
const fs = require('fs');
const zlib = require('zlib');
const Y = require('yjs');
const { LoroDoc } = require('loro-crdt');

// A set is a map of its elements.
function perform(doc, operations) {
  const values = doc.getMap('values');
  const set = doc.getMap('set');
  for (const { op, key, value, members } of operations) {
    if (op === 'set') values.set(key, value);
    if (op === 'delete') values.delete(key);
    if (op === 'add') members.forEach((member) => set.set(member, true));
  }
}

function sizeOf(vector, update) {
  return vector.length + Math.min(update.length, zlib.deflateRawSync(update).length);
}

function byYjs({ before, meanwhile }) {
  const doc = new Y.Doc();
  const write = (operations) => doc.transact(() => perform(doc, operations));
  before.forEach(write);
  const vector = Y.encodeStateVector(doc);
  meanwhile.forEach(write);
  return sizeOf(vector, Y.encodeStateAsUpdateV2(doc, vector));
}

function byLoro({ before, meanwhile }) {
  const doc = new LoroDoc();
  const write = (operations) => {
    perform(doc, operations);
    doc.commit();
  };
  before.forEach(write);
  const from = doc.oplogVersion();
  meanwhile.forEach(write);
  return sizeOf(from.encode(), doc.export({ mode: 'update', from }));
}

const work = JSON.parse(fs.readFileSync(0, 'utf8'));
console.log(JSON.stringify([byYjs(work), byLoro(work)]));
