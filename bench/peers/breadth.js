// What Loro, as WebAssembly, takes for two rows of bench/support/breadth.cpp. Prints as that program does.
'use strict'
const { LoroDoc, LoroMap } = require('loro-crdt')

const rows = {
  'Loro: move in a list of maps': (doc, size) => {
    const list = doc.getMovableList('l')
    for (let at = 0; at < size; ++at) list.insertContainer(at, new LoroMap()).set('n', 0)
    return at => list.move(at, (at * 31 + 7) % size)
  },
  'Loro: format of a word': (doc, size) => {
    doc.configTextStyle({ size: { expand: 'after' } })
    const text = doc.getText('t')
    for (let at = 0; at < size; ++at) text.insert(at * 7919 % (at + 1) * 6, 'words ')
    let turn = 0
    const format = at => text.mark({ start: at * 6, end: at * 6 + 5 }, 'size', ++turn)
    for (let at = 0; at < size; at += 10) format(at)
    return format
  }
}

function microseconds (prepare, size) {
  const doc = new LoroDoc()
  const call = prepare(doc, size)
  doc.commit()
  let seed = 42
  const rounds = Array.from({ length: 7 }, () => {
    const began = performance.now()
    let calls = 0
    for (; calls < 500 && performance.now() - began < 50; ++calls) {
      call((seed = seed * 48271 % 2147483647) % size)
      doc.commit()
    }
    return 1000 * (performance.now() - began) / calls
  })
  return rounds.sort((a, b) => a - b)[3]
}

for (const [name, prepare] of Object.entries(rows)) {
  microseconds(prepare, 1000) // warms the compiler up
  for (const size of [100, 10000]) console.log([name, size, microseconds(prepare, size), name].join('\t'))
}
