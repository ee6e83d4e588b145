// What the text types of other libraries take for the same editing traces: see bench/text.cpp. Prints one JSON
// object a line: {library, trace, measure, value}. Times are in milliseconds, and sizes in KB. Of several ways to do
// the same, the best one counts.
//
//   NODE_PATH=build/npm/bench/peers/node_modules node bench/peers/text.js FOLDER
'use strict'
const { execFileSync } = require('child_process')
const fs = require('fs')
const path = require('path')
const zlib = require('zlib')

const folder = process.argv[2]
const load = name => JSON.parse(zlib.gunzipSync(fs.readFileSync(path.join(folder, name + '.json.gz'))))

// The traces count in code points, all of these libraries in UTF-16 units; the two agree in the sequential
// traces, and `checkEnd` would tell if they did not.
//
// `batch` is the number of edits in a transaction: the fastest of 1, 100 and all. WEFT_BATCH tries another.
// `take` applies one delta, and `takeAll` several in one call.
// An encoding that `forgets` cannot merge edits that were made before it was saved.
const yjsEncodings = Y => ['', 'V2'].map(version => ({
  save: d => Y['encodeStateAsUpdate' + version](d.doc),
  open: (make, bytes) => { const d = make(9); Y['applyUpdate' + version](d.doc, bytes); return d }
}))
const yjs = () => {
  const Y = require('yjs')
  return {
    make: id => {
      const doc = new Y.Doc({ gc: true })
      doc.clientID = id
      return { doc, text: doc.getText('t') }
    },
    insert: (d, at, s) => d.text.insert(at, s),
    remove: (d, at, n) => d.text.delete(at, n),
    together: (d, f) => d.doc.transact(f),
    tell: (d, f) => d.doc.on('update', (u, origin) => { if (origin !== 'told') f(u) }),
    take: (d, u) => Y.applyUpdate(d.doc, u, 'told'),
    batch: 100,
    encodings: yjsEncodings(Y),
    read: d => d.text.toString()
  }
}
const ywasm = () => {
  const Y = require('ywasm')
  return {
    make: id => {
      const doc = new Y.YDoc({ clientID: id })
      return { doc, text: doc.getText('t') }
    },
    insert: (d, at, s) => d.text.insert(at, s, undefined, d.open),
    remove: (d, at, n) => d.text.delete(at, n, d.open),
    together: (d, f) => { d.open = d.doc.beginTransaction(); f(); d.open.commit(); d.open.free(); d.open = undefined },
    tell: (d, f) => d.doc.onUpdate(u => { if (!d.taking) f(u) }),
    take: (d, u) => { d.taking = true; Y.applyUpdate(d.doc, u); d.taking = false },
    batch: 100,
    encodings: yjsEncodings(Y),
    read: d => d.text.toString()
  }
}
const loro = () => {
  const { LoroDoc } = require('loro-crdt')
  return {
    make: id => {
      const doc = new LoroDoc()
      doc.setPeerId(String(id))
      return { doc, text: doc.getText('t') }
    },
    insert: (d, at, s) => { d.text.insert(at, s); if (d.each) d.doc.commit() },
    remove: (d, at, n) => { d.text.delete(at, n); if (d.each) d.doc.commit() },
    together: (d, f) => { f(); d.doc.commit() },
    tell: (d, f) => { d.each = true; d.doc.subscribeLocalUpdates(f) },
    take: (d, u) => d.doc.import(u),
    batch: Infinity,
    encodings: ['snapshot', 'update', 'shallow-snapshot'].map(mode => ({
      forgets: mode === 'shallow-snapshot',
      save: d => d.doc.export({ mode, frontiers: d.doc.oplogFrontiers() }),
      open: (make, bytes) => { const d = make(9); d.doc.import(bytes); return d }
    })),
    read: d => d.text.toString()
  }
}
const jsonJoy = () => {
  const { Model } = require('json-joy/lib/json-crdt')
  const { Patch } = require('json-joy/lib/json-crdt-patch')
  const start = () => {
    const model = Model.create(undefined, 70000)
    model.api.root('')
    model.api.flush()
    return model
  }
  const base = start().toBinary()
  const of = model => ({ model, text: model.api.str([]) })
  return {
    make: id => of(Model.fromBinary(base).fork(70000 + id)),
    insert: (d, at, s) => { d.text.ins(at, s); d.told && d.told(d.model.api.flush().toBinary()) },
    remove: (d, at, n) => { d.text.del(at, n); d.told && d.told(d.model.api.flush().toBinary()) },
    together: (d, f) => { f(); d.model.api.flush() },
    tell: (d, f) => { d.told = f },
    take: (d, u) => d.model.applyPatch(Patch.fromBinary(u)),
    batch: 100,
    encodings: [{ save: d => d.model.toBinary(), open: (make, bytes) => of(Model.fromBinary(bytes)) }],
    read: d => d.text.view()
  }
}
// Through its WebAssembly handle, which spares the copy of the document that `change` makes for JavaScript.
const automerge = () => {
  const A = require('@automerge/automerge')
  const base = A.save(A.from({ t: '' }))
  const open = (id, bytes) => {
    const doc = A.getBackend(A.load(bytes, { actor: '0' + id }))
    doc.resetDiffCursor()
    return { doc, text: doc.get('_root', 't') }
  }
  const splice = (d, ...edit) => {
    d.doc.splice(d.text, ...edit)
    if (d.told) { d.doc.commit(); d.told(d.doc.getLastLocalChange()) }
  }
  return {
    make: id => open(id, base),
    insert: (d, at, s) => splice(d, at, 0, s),
    remove: (d, at, n) => splice(d, at, n, ''),
    together: (d, f) => { f(); d.doc.commit() },
    tell: (d, f) => { d.told = f },
    takeAll: (d, all) => d.doc.applyChanges(all), // each call takes time in the size of the document
    batch: Infinity,
    encodings: ['save', 'saveNoCompress'].map(call => ({ save: d => d.doc[call](), open: (make, bytes) => open(9, bytes) })),
    read: d => d.doc.text(d.text)
  }
}
const libraries = { yjs, ywasm, 'loro-crdt': loro, 'json-joy': jsonJoy, automerge }

const ms = f => {
  const began = process.hrtime.bigint()
  f()
  return Number(process.hrtime.bigint() - began) / 1e6
}
const median = all => all.sort((a, b) => a - b)[all.length >> 1]
const checkEnd = (library, trace, is) => {
  if (is !== trace.endContent) throw new Error(library + ': another text at the end of ' + trace.name)
}

function edit (lib, d, patches) {
  for (const [at, removed, added] of patches) {
    if (removed > 0) lib.remove(d, at, removed)
    if (added !== '') lib.insert(d, at, added)
  }
}

function takeAll (lib, d, deltas) {
  if (lib.take) for (const u of deltas) lib.take(d, u)
  else if (deltas.length > 0) lib.takeAll(d, deltas)
}

function editSaveAndLoad (name, lib, trace, note) {
  const patches = trace.txns.flatMap(t => t.patches)
  const batch = Number(process.env.WEFT_BATCH || lib.batch)
  const d = lib.make(1)
  if (trace.startContent) lib.insert(d, 0, trace.startContent)
  note('local', ms(() => {
    for (let at = 0; at < patches.length; at += batch) lib.together(d, () => edit(lib, d, patches.slice(at, at + batch)))
  }))
  checkEnd(name, trace, lib.read(d))
  for (const { save, open, forgets } of lib.encodings) {
    const saved = save(d)
    const sizes = { bytes: saved.length, zstd: execFileSync('zstd', ['-3', '-c'], { input: saved }).length }
    for (const [measure, size] of Object.entries(sizes)) {
      note('least_' + measure, size / 1000)
      if (!forgets) note(measure, size / 1000)
    }
    // Some libraries decode only at the first edit. Loads are repeated, as weft's are, so that the code is warm.
    let text
    const loadOnce = () => {
      const loaded = open(lib.make, saved)
      text = lib.read(loaded)
      lib.together(loaded, () => lib.insert(loaded, text.length >> 1, 'x'))
    }
    const times = []
    for (let spent = 0; spent < 1000 && times.length < 21; spent += times.at(-1)) times.push(ms(loadOnce))
    note('load', median(times))
    checkEnd(name, trace, text)
  }
}

function deltas (name, lib, trace, note) {
  const patches = trace.txns.flatMap(t => t.patches)
  const told = []
  const writer = lib.make(1)
  lib.tell(writer, u => told.push(u))
  note('local_deltas', ms(() => edit(lib, writer, patches)))
  const reader = lib.make(2)
  note('remote_deltas', ms(() => takeAll(lib, reader, told)))
  checkEnd(name, trace, lib.read(reader))
}

// Two people: each has a document, and a transaction is made once what its parents name has come there.
function concurrent (name, lib, trace, note) {
  const docs = [lib.make(1), lib.make(2)]
  const told = [[], []] // by writer: what each transaction of theirs told
  let now
  docs.forEach((d, who) => lib.tell(d, u => told[who][now].push(u)))
  const taken = [0, 0] // how many transactions of the other are here
  const order = [[], []] // by writer: the transactions' numbers
  const catchUp = (who, upTo) => {
    const other = 1 - who
    const news = []
    while (taken[who] < order[other].length && order[other][taken[who]] <= upTo) {
      news.push(...told[other][order[other][taken[who]]])
      ++taken[who]
    }
    takeAll(lib, docs[who], news)
  }
  note('concurrent', ms(() => {
    trace.txns.forEach(({ agent, parents, patches }, i) => {
      now = i
      told[agent][i] = []
      for (const p of parents) if (trace.txns[p].agent !== agent) catchUp(agent, p)
      edit(lib, docs[agent], patches)
      order[agent].push(i)
    })
    for (const who of [0, 1]) catchUp(who, Infinity)
  }))
  for (const d of docs) checkEnd(name, trace, lib.read(d))
}

const only = process.env.WEFT_PEERS ? process.env.WEFT_PEERS.split(',') : Object.keys(libraries)
const jobs = [['sveltecomponent', editSaveAndLoad], ['automerge-paper', editSaveAndLoad], ['automerge-paper', deltas],
  ['friendsforever', concurrent]]
for (const [name, run] of jobs) {
  const trace = { name, ...load(name) }
  for (const library of only) {
    const best = {}
    run(library, libraries[library](), trace, (measure, value) => { best[measure] = Math.min(value, best[measure] ?? value) })
    for (const [measure, value] of Object.entries(best)) console.log(JSON.stringify({ library, trace: name, measure, value }))
  }
}
