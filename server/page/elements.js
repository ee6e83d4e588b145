// Elements made by script. Text becomes text nodes and nothing else, so what users wrote is never read as HTML.

export const byId = id => document.getElementById(id);

export function make(tag, properties = {}, ...children) {
    const element = Object.assign(document.createElement(tag), properties);
    element.append(...children);
    return element;
}

export function draw(tag, attributes = {}, ...children) {
    const element = document.createElementNS("http://www.w3.org/2000/svg", tag);
    for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
    element.append(...children);
    return element;
}

// Sets the element's content to texts and elements. If it shows that text already, it is left alone, so that a
// selection stays and a screen reader does not repeat it.
export function say(element, ...parts) {
    if (element.textContent !== parts.map(part => part.textContent ?? part).join("")) element.replaceChildren(...parts);
}

// The text with <wbr> after the signs that separate words, so that a long line can break there.
export const breakable = text => text.split(/(?<=[-:/,;=&?@_|}\]])(?=[^\s,}\]])|(?<=\.)(?=[^\s\d])/)
    .flatMap((part, at) => at > 0 ? [make("wbr"), part] : [part]);

// A click that cannot be taken back counts only once a person has had the time to see what it is about.
const steady_ms = 700;
export const isSteady = since => performance.now() - since >= steady_ms;

export const command = words => make("code", {}, words);

// Makes the children of `parent` one for each item, in this order. A child stays as long as its item does, and with it
// the focus, the selection and what is open in it.
export function keep(parent, items, keyOf, create, update) {
    const kept = new Map([...parent.children].map(child => [child.itemKey, child]));
    const wanted = new Map(items.map(item => [keyOf(item), item]));
    for (const [key, child] of kept) if (!wanted.has(key)) child.remove();
    let place = parent.firstElementChild;
    for (const [key, item] of wanted) {
        let child = kept.get(key);
        if (!child) {
            child = create(item);
            child.itemKey = key;
        }
        update(child, item);
        if (child === place) place = place.nextElementSibling;
        else parent.insertBefore(child, place);
    }
}

// Fills a <dl>. Each entry is a term and what is to be said of it: text, an element, or nothing.
export function keepTerms(list, entries) {
    keep(list, entries.filter(([, what]) => what), ([term]) => term,
        ([term]) => make("div", {}, make("dt", {}, term), make("dd")),
        (pair, [, what]) => say(pair.lastChild, what));
}
