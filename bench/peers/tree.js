// What Loro's tree, as WebAssembly, takes for the work of bench/trees.cpp. Prints one JSON object with that program's
// counters.
'use strict'
const assert = require('assert')
const { LoroDoc } = require('loro-crdt')

const NODES = 10000
const PARENTS = 500
let seed = 42
const below = end => (seed = seed * 48271 % 2147483647) % end

function microsecondsEach (count, work) {
  const began = performance.now()
  for (let at = 0; at < count; ++at) work(at)
  return 1000 * (performance.now() - began) / count
}

const doc = new LoroDoc()
const tree = doc.getTree('scene')
const ids = []
const move = (node, parent) => {
  tree.move(ids[node], ids[parent])
  doc.commit()
}
const figures = {}
figures.insert_us = microsecondsEach(NODES, at => {
  const node = tree.createNode(at ? ids[below(Math.min(at, PARENTS))] : undefined)
  node.data.set('name', 'part ' + at)
  ids.push(node.id)
  doc.commit()
})
const away = doc.fork()
const from = doc.version()
figures.move_us = microsecondsEach(100000, () => move(PARENTS + below(NODES - PARENTS), below(PARENTS)))
figures.snapshot_kb = doc.export({ mode: 'snapshot' }).length / 1000

away.getTree('scene').move(ids[PARENTS - 1], undefined)
away.commit()
const late = away.export({ mode: 'update', from })
figures.old_move_us = microsecondsEach(1, () => {
  doc.import(late)
  assert.equal(tree.roots().length, 2)
})
figures.subtree_move_us = microsecondsEach(20000, () => {
  const node = 1 + below(PARENTS - 1)
  move(node, below(node))
})
console.log(JSON.stringify(figures))
