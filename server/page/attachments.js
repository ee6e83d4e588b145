// The attachments that an object names: images are shown, and every file is offered for download.
import {make, say} from "./elements.js";
import {inArea, pathTo, read, request, rest, tolerate} from "./request.js";
import {bytes} from "./wording.js";

const reference = /weft-attachment:1:([0-9a-f]{64}):(\d+):([a-z0-9!#$&^_.+-]+\/[a-z0-9!#$&^_.+-]+)/g;
const shown_types = /^image\/(avif|gif|jpeg|png|webp)$/; // none of them can hold a script
const shown_bytes_max = 16 << 20;
const shown_max = 8; // of one object
const awaited_ms = 2000;

// The node may want a token, which only a request of this script can send.
async function fetched(path, type) {
    const answer = await request(path, {signal: undefined});
    return URL.createObjectURL(new Blob([await answer.blob()], {type}));
}

// A member that fetches on demand is not made to fetch a file just because its key is listed.
async function showImage(figure, note, path, type) {
    for (;;) {
        const {state, bytes_here, size: all} = await read(`${path}&info`);
        const share = state === "wanted" ? `${Math.floor(100 * bytes_here / all)} % here` : "not here";
        say(note, state === "here" ? "" : share);
        if (state === "here") break;
        await rest(awaited_ms);
        if (!figure.isConnected) return;
    }
    const image = make("img", {alt: "attached image", src: await fetched(path, type)});
    image.onload = image.onerror = () => URL.revokeObjectURL(image.src);
    figure.prepend(image);
}

function figureOf(key, [, sha256, size, type]) {
    const ending = type.match(/\/([a-z0-9]{2,4})$/)?.[1];
    const file = `${key}${ending ? `.${ending}` : ""}`;
    const path = inArea(`${pathTo("/v1/attachments", key)}?${new URLSearchParams({sha256, name: file})}`);
    const link = make("a", {href: path, download: file}, `${type}, ${bytes(Number(size))}`);
    const note = make("small");
    const figure = make("figure", {}, make("figcaption", {}, link, " ", note));
    const showRefusal = tolerate(refusal => say(note, refusal.message));
    link.onclick = event => {
        if (sessionStorage.getItem("token") === null) return;
        event.preventDefault();
        fetched(path, "application/octet-stream").then(href => {
            make("a", {href, download: file}).click();
            setTimeout(() => URL.revokeObjectURL(href), awaited_ms);
        }).catch(showRefusal);
    };
    if (shown_types.test(type) && size <= shown_bytes_max) showImage(figure, note, path, type).catch(showRefusal);
    return figure;
}

// Puts them behind the value in `cell`. `text` is the value as JSON.
export function showAttachments(cell, key, text) {
    const found = key === "." || key === ".." ? [] : [...text.matchAll(reference)].slice(0, shown_max);
    const names = found.map(([whole]) => whole).join();
    const before = cell.querySelector(".attachments");
    if (before?.names === names) return;
    before?.remove();
    if (names) cell.append(make("div", {className: "attachments", names}, ...found.map(one => figureOf(key, one))));
}
