// Random edits of a Yjs document, and its content in the form of `weft get --yjs delta`.
const Y = require("yjs");
const {isDeepStrictEqual} = require("node:util");

// Gives a function for a whole number below its argument, or for one element of an array.
function chance(seed) {
    let state = BigInt(seed);
    return among => {
        state = (state * 6364136223846793005n + 1442695040888963407n) % 2n ** 64n;
        const drawn = Number(state >> 33n);
        return Array.isArray(among) ? among[drawn % among.length] : drawn % among;
    };
}

const rootsOf = doc => ({a: doc.getArray("a"), m: doc.getMap("m"), t: doc.getText("t"), x: doc.getXmlFragment("x")});

function valueBy(draw) {
    return draw([() => draw(2 ** 30) - 2 ** 29, () => 2 ** 40, () => 0.1, () => -1.5, () => "ß\"😀\n", () => null,
        () => false, () => ({list: [1, {deep: true}], "": "x"}), () => Uint8Array.of(0, 255), () => new Y.Map(),
        () => new Y.Array(), () => new Y.Text("inner"), () => new Y.Doc({guid: `sub${draw(5)}`})])();
}

// Yjs clients differ even without a server once half of an emoji is formatted. So edits take whole ones.
function editText(text, draw) {
    const characters = text.toDelta().flatMap(({insert}) => typeof insert === "string" ? [...insert] : ["?"]);
    const first = draw(characters.length + 1);
    const [at, length] = [characters.slice(0, first), characters.slice(first, first + 1 + draw(4))]
        .map(some => some.join("").length);
    const format = {[draw(["bold", "link"])]: draw([true, null, {to: "é"}])};
    draw([() => text.insert(at, draw(["a", "word ", "😀", "ñ😀😀z", "\ufeff"])), () => text.insert(text.length, "e"),
        () => text.insert(at, "f", format), () => text.format(at, length, format), () => text.delete(at, length),
        () => text.insertEmbed(at, {image: "i"})])();
}

function edit(doc, draw) {
    let type = draw(Object.values(rootsOf(doc)));
    while (!(type instanceof Y.Text) && draw(3) > 0) {
        const held = type instanceof Y.Map ? [...type.values()] : type.toArray();
        const inner = held.filter(one => one instanceof Y.AbstractType);
        if (inner.length > 0) type = draw(inner);
    }
    if (type instanceof Y.Text) return editText(type, draw);
    if (type instanceof Y.Map) return draw(4) > 0 ? type.set(`k${draw(3)}`, valueBy(draw)) : type.delete(`k${draw(3)}`);
    const at = draw(type.length + 1);
    if (draw(4) === 0) return type.delete(at, Math.min(1 + draw(3), type.length - at));
    if (type instanceof Y.Array) return type.insert(at, [valueBy(draw), valueBy(draw), valueBy(draw)]);
    if (type instanceof Y.XmlElement && draw(3) === 0) return type.setAttribute("level", draw(3));
    type.insert(at, [draw(2) > 0 ? new Y.XmlElement("p") : new Y.XmlText("leaf")]);
}

function deltaOf(text) {
    const out = [];
    for (const {insert, attributes} of text.toDelta()) {
        const last = out.at(-1);
        const continues = typeof insert === "string" && typeof last?.insert === "string";
        if (continues && isDeepStrictEqual(last.attributes, attributes)) last.insert += insert;
        else out.push({insert, ...attributes && {attributes}});
    }
    return out;
}

function shown(one) {
    if (one instanceof Y.Text) return deltaOf(one);
    if (one instanceof Y.XmlElement)
        return {name: one.nodeName, attributes: one.getAttributes(), children: one.toArray().map(shown)};
    if (one instanceof Y.Array || one instanceof Y.XmlFragment) return one.toArray().map(shown);
    if (one instanceof Y.Map) return Object.fromEntries([...one].map(([key, held]) => [key, shown(held)]));
    if (one instanceof Uint8Array) return {bytes: Buffer.from(one).toString("hex")};
    return one instanceof Y.Doc ? {subdocument: one.guid} : one;
}

// Updates do not say which type an empty root has, so such roots are left out.
const filled = roots => Object.fromEntries(Object.entries(roots).filter(([, one]) => Object.keys(one ?? {}).length));
const contentOf = doc => filled(Object.fromEntries(Object.entries(rootsOf(doc)).map(([k, one]) => [k, shown(one)])));
const contentAt = (doc, snapshot) => contentOf(Y.createDocFromSnapshot(doc, snapshot));

module.exports = {chance, contentAt, contentOf, edit, filled, rootsOf};
