// One editor for each site. Berlin's speaks y-websocket, and Oslo's Hocuspocus.
import {HocuspocusProvider} from "@hocuspocus/provider";
import {EditorView, minimalSetup} from "codemirror";
import {yCollab} from "y-codemirror.next";
import {WebsocketProvider} from "y-websocket";
import * as Y from "yjs";

function showEditor(site, user, connect) {
    const doc = new Y.Doc();
    const provider = connect(doc);
    const section = document.getElementById(site);
    provider.awareness.setLocalStateField("user", user);
    provider.on("status", ({status}) => { section.querySelector("output").textContent = status; });
    const extensions = [minimalSetup, EditorView.lineWrapping, yCollab(doc.getText("body"), provider.awareness),
        EditorView.contentAttributes.of({"aria-label": `notes in ${user.name}`})];
    new EditorView({parent: section, extensions});
}

// Without disableBc, two tabs of this browser would sync past the nodes.
showEditor("berlin", {name: "Berlin", color: "#b3401f", colorLight: "#b3401f33"},
    doc => new WebsocketProvider(`${URLS.berlin}/yjs`, "notes", doc, {disableBc: true}));
showEditor("oslo", {name: "Oslo", color: "#1f5fb3", colorLight: "#1f5fb333"},
    doc => new HocuspocusProvider({url: `${URLS.oslo}/hocuspocus`, name: "notes", document: doc}));

document.getElementById("link").onchange = async ({target}) => {
    const isLinked = target.checked;
    await fetch(isLinked ? "/mend" : "/cut", {method: "POST"});
    document.getElementById("state").textContent = isLinked ? "The sites are linked." : "The link is cut.";
};
