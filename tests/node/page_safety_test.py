#!/usr/bin/env python3
"""The web page writes what a person has chosen, and nothing else.

usage: tests/node/page_safety_test.py PATH_TO_WEFT [unittest arguments]"""
import json
import re
import time

import page_test
from page_test import ENTER, STEADY_S, StandIn
from program import Node, eventually, main, run

setUpModule = page_test.setUpModule

IN_VIEW = """const {top, bottom} = arguments[0].getBoundingClientRect();
    return top >= 0 && bottom <= innerHeight"""
NEW_FIELD = "#editor-parts > .fields > .field:last-child"


def field(name):
    return f"#editor-parts [aria-label='{name}']"


class Editor(page_test.Page):
    def typed(self, name):
        return self.browser.run("return arguments[0].value", self.browser.element(field(name)))

    def choose(self, selector, kind):
        self.browser.run("arguments[0].value = arguments[1]; arguments[0].dispatchEvent(new Event('change'))",
                         self.browser.element(selector), kind)

    def test_save_is_refused_until_the_person_has_chosen(self):
        a = self.node("berlin")
        b = Node(self, "oslo", "--join", a.url)
        a.do("put", "place", json.dumps({"admin": "old", **{f"field{n}": n for n in range(22)}}),
             "--type", "remove_wins_map")
        self.converged(a, b)
        self.browser.open(a.http_url, 390, 720)
        self.edit("place")
        self.browser.write(field("admin"), "MINE")
        self.browser.run("arguments[0].scrollIntoView()", self.browser.element("#editor-save"))
        for theirs in "THEIRS", "THEIRS AGAIN":
            b.do("put", "place", "admin", theirs)
            self.reads("#editor", f'oslo wrote "{theirs}" meanwhile')
            time.sleep(STEADY_S)
            for _ in range(2):
                self.browser.click("#editor-save")
                eventually("an answer", lambda: "Not saved" in self.browser.text("#editor")
                           or not self.browser.text("#editor"))
                self.assertEqual(a.value("place")["admin"], theirs)
                self.assertTrue(self.browser.run(IN_VIEW, self.browser.element(".news")))
            self.browser.click("#editor button", "Keep mine")
        self.save()
        self.assertEqual(a.value("place")["admin"], "MINE")
        self.clean()

    def test_a_deleted_object_comes_back_whole_or_not_at_all(self):
        a = self.node("berlin")
        a.do("put", "place", '{"name": "Wien", "population": 1, "area": 414.0}', "--type", "remove_wins_map")
        for key in "place", "map":
            a.ops({"op": "incr", "key": key, "field": "visits", "by": 3},
                  {"op": "add", "key": key, "field": "tags", "members": ["old"]},
                  {"op": "put", "key": key, "field": "population", "value": 1},
                  {"op": "put", "key": key, "field": ["home", "street"], "value": "Ring"})
        a.do("set", "population", "1")
        self.browser.open(a.http_url)
        for key in "map", "place", "population":
            def exported(key=key):
                return a.http("GET", f"/v1/objects?prefix={key}&as=exported")[1]["objects"]
            before = exported()
            self.edit(key)
            self.browser.write(field("population"), "5")
            a.do("delete", key)
            self.reads("#editor", "deleted meanwhile")
            time.sleep(STEADY_S)
            self.browser.click("#editor-save")
            eventually("an answer", lambda: "Not saved" in self.browser.text("#editor")
                       or not self.browser.text("#editor"))
            self.assertEqual(exported(), [])
            self.browser.click("#editor button", "Bring it back")
            self.shows(1, "#editor-deleted[hidden]")
            self.assertEqual(exported(), before)
            self.save()
            self.assertEqual(a.value(key) if key == "population" else a.value(key)["population"], 5)

    def test_a_field_that_was_deleted_meanwhile_is_asked_about(self):
        a = self.node("berlin")
        a.do("put", "place", '{"name": "Wien", "zip": "1010", "note": "x"}', "--type", "remove_wins_map")
        self.browser.open(a.http_url)
        self.edit("place")
        self.browser.write(field("zip"), "1020")
        a.ops(*({"op": "delete", "key": "place", "field": name} for name in ("zip", "note")))
        self.reads("#editor .news:not([hidden])", "This field was deleted meanwhile")
        time.sleep(STEADY_S)
        self.browser.click("#editor button", "Keep mine")
        self.save()
        self.assertEqual(a.value("place"), {"name": "Wien", "zip": "1020"})

    def test_a_button_that_has_just_appeared_takes_no_click(self):
        a = self.node("berlin")
        a.do("set", "color", "blue")
        self.browser.open(a.http_url)
        self.edit("color")
        self.browser.write(field("color"), "MINE")
        self.browser.run("window.clock = performance.now(); performance.now = () => window.clock")
        a.do("set", "color", "THEIRS")
        self.browser.click("#editor button", "Take that")
        self.assertEqual(self.typed("color"), "MINE")
        a.do("delete", "color")
        self.browser.click("#editor button", "Bring it back")
        self.browser.click("#editor-save")
        self.reads("#editor-problem", "Not saved: this was deleted")
        a.do("put", "color", "name", "red")
        self.browser.run("window.clock += 1000")
        self.browser.click("#editor button", "Bring it back")
        self.reads("#editor-problem", "this key holds a map now")
        self.assertEqual(json.loads(a.do("get", "color", "--json"))["types"], ["map"])

    def test_a_field_that_has_another_type_now_is_not_written(self):
        a = self.node("berlin")
        a.ops({"op": "incr", "key": "k", "field": "c"}, {"op": "put", "key": "k", "field": "other", "value": 1})
        self.browser.open(a.http_url)
        self.edit("k")
        self.browser.write(field("c: add"), "2")
        a.ops({"op": "delete", "key": "k", "field": "c"}, {"op": "put", "key": "k", "field": "c", "value": "text"})
        self.browser.click("#editor-save")
        self.reads("#editor-problem", "has made c a register")
        self.assertEqual(a.http("GET", "/v1/conflicts")[1]["conflicts"], [])

    def test_a_tick_stays_while_others_write_back_and_forth(self):
        a = self.node("berlin")
        flag = {"op": "set", "key": "k", "field": "open", "type": "flag"}
        tags = {"key": "k", "field": "tags", "members": ["red"]}
        a.ops({**flag, "value": True}, {"op": "add", **tags, "members": ["blue", "red"]})
        self.browser.open(a.http_url)
        self.edit("k")
        for words in " on", "red":
            self.browser.click("#editor-parts label", words)
        for value, what in (False, "remove"), (True, "add"):
            a.ops({**flag, "value": value}, {"op": what, **tags})
            eventually("the change", lambda value=value: ("red" in self.browser.text("#editor")) == value)
        self.save()
        self.assertEqual((a.value("k").get("open", False), a.value("k")["tags"]), (False, ["blue"]))

    def test_all_values_that_a_rule_keeps_are_shown(self):
        config = self.place / "weft.toml"
        config.write_text('[[rule]]\nkey = "both"\nresolve = "union"\n')
        a, _ = self.apart(("both", ("A", "B")))
        a.do("rules set", config)
        self.browser.open(a.http_url)
        self.edit("both")
        self.reads("#editor", '"A"', '"B"', "replaces all of these")

    def test_a_number_that_is_typed_before_its_kind_is_chosen_is_a_number(self):
        a = self.node("berlin")
        a.do("put", "place", "name", "Wien")
        self.browser.open(a.http_url)
        self.edit("place")
        self.browser.write(f"{NEW_FIELD} > input", "rank")
        self.browser.write(field("Value of the new field"), "5")
        self.choose(f"{NEW_FIELD} select", "json")
        self.choose(field("name: kind of value"), "json")
        self.assertEqual(self.typed("name"), '"Wien"')
        self.save()
        self.assertEqual(a.value("place"), {"name": "Wien", "rank": 5})

    def test_a_decimal_number_stays_one(self):
        a = self.node("berlin")
        a.ops({"op": "set", "key": "price", "value": 12.0}, {"op": "set", "key": "count", "value": 12})
        self.browser.open(a.http_url)
        for key, kind in ("price", float), ("count", int):
            self.edit(key)
            self.browser.write(field(key), "13")
            self.save()
            self.assertEqual((a.value(key), type(a.value(key))), (13, kind))

    def test_line_ends_stay(self):
        a = self.node("berlin")
        texts = {"crlf": "one\r\ntwo\r\nend", "cr": "one\rtwo\rend", "mixed": "one\r\ntwo\nend"}
        objects = {f"{kind}-{name}": (kind, text) for kind in ("text", "register") for name, text in texts.items()}
        a.ops(*({"op": "set", "key": key, "type": kind, "value": text} for key, (kind, text) in objects.items()))
        self.browser.open(a.http_url)
        for key, (kind, text) in objects.items():
            self.edit(key)
            self.browser.run("arguments[0].value = arguments[0].value.replace('end', 'end!')",
                             self.browser.element(field(key)))
            self.save()
            self.assertEqual((a.type(key), a.value(key)), (kind, text + "!"))

    def test_a_new_field_whose_name_is_taken_says_so(self):
        a = self.node("berlin")
        a.do("put", "place", "name", "Wien")
        self.browser.open(a.http_url)
        self.edit("place")
        self.browser.write(f"{NEW_FIELD} > input", "name")
        self.browser.write(field("Value of the new field"), "Graz" + ENTER)
        eventually("an answer", lambda: self.browser.text("#editor-problem"))
        self.assertEqual(self.browser.text("#editor-problem"), 'The field name exists already, and holds "Wien".')
        self.assertEqual(a.value("place"), {"name": "Wien"})

    def test_cancel_stops_a_save_that_has_not_written_yet(self):
        a = self.node("berlin")
        a.do("set", "color", "blue")
        a.do("set", "other", "1")
        page = StandIn(self, a, posts=True)
        self.browser.open(page.url)
        self.browser.run("AbortSignal.timeout = () => new AbortController().signal")
        self.edit("color")
        slow = page.hold("/v1/conflicts?prefix=color")
        self.browser.write(field("color"), "CANCELLED" + ENTER)
        slow.reached()
        self.browser.click("#editor-cancel")
        slow.over.set()
        self.edit("other")
        self.browser.write(field("other"), "2")
        self.save()
        self.assertEqual((a.value("color"), a.value("other")), ("blue", 2))

    def test_a_field_keeps_the_focus_while_others_write_it_and_the_place_in_a_tree_is_no_field(self):
        a = self.node("berlin")
        a.ops({"op": "place", "prefix": "part:", "key": "part:arm", "value": {"name": "Arm"}})
        self.browser.open(a.http_url)
        self.edit("part:arm")
        self.assertNotIn("_place", self.browser.text("#editor"))
        for theirs in "Hand", "two\nlines":
            a.do("put", "part:arm", "name", theirs)
            focused = "return document.activeElement.value"
            eventually("the new value", lambda theirs=theirs: self.browser.run(focused) == theirs)


class Conflicts(page_test.Page):
    def press_mouse(self, place, count):
        for kind in "mousePressed", "mouseReleased":
            self.browser.devtools("Input.dispatchMouseEvent", type=kind, button="left", clickCount=count, **place)

    def middle_of(self, selector):
        script = """arguments[0].scrollIntoView({block: "center"});
            const {x, y, width, height} = arguments[0].getBoundingClientRect();
            return {x: x + width / 2, y: y + height / 2}"""
        return self.browser.run(script, self.browser.element(selector))

    def keeps_later(self, selector):
        """The page's clock goes on only here, so the speed of this machine decides nothing."""
        def is_taken():
            self.browser.run("window.clock += 60_000")
            self.browser.click(selector)
            return "Look again" not in self.browser.text("#conflicts")
        eventually("a click that counts", is_taken)

    def test_a_click_that_was_meant_for_another_card_settles_nothing(self):
        a, _ = self.apart(("cfg:e0", ("1\n2\n3", "4\n5\n6")), ("cfg:e1", ("wrong", "right")))
        self.browser.open(a.http_url)
        self.offers("cfg:e0", "cfg:e1")
        self.browser.run("window.clock = performance.now(); performance.now = () => window.clock")
        self.keeps_later("article button")
        self.reads("#conflicts", "cfg:e0 was settled")
        self.browser.call("POST", "/execute/async", {
            "script": "requestAnimationFrame(() => requestAnimationFrame(arguments[0]))", "args": []})
        wrong = "article button[aria-label*=wrong]"
        self.press_mouse(self.middle_of(wrong), 1)
        eventually("an answer", lambda: re.search("Look again|cfg:e1 was settled", self.browser.text("#conflicts")))
        self.assertCountEqual(a.value("cfg:e1"), ["wrong", "right"])
        self.browser.run("window.clock += 60_000")
        self.press_mouse(self.middle_of(wrong), 2)  # the second half of a double click
        self.keeps_later("article button[aria-label*=right]")
        self.reads("#conflicts", "cfg:e1 was settled")
        self.assertEqual(a.value("cfg:e1"), ["right"])


class SignIn(page_test.Page):
    """Over HTTPS, where the node itself asks for a token."""

    def setUp(self):
        super().setUp()
        run("secret", "new", self.place / "secret")
        self.a = Node(self, "berlin", "--http", "0.0.0.0:0", "--secret", self.place / "secret", listen=None)
        self.url = "https://127.0.0.1:" + re.search(r"https://\S+:(\d+)", self.a.ready).group(1)
        self.a.do("set", "cfg:color", "blue")
        self.a.do("set", "place:42", "Wien")
        self.browser.open(self.url)
        self.reads("#admission", "This node asks for a token")

    def sign_in(self, name, *options, around=""):
        self.a.do("token create", name, "--file", self.place / name, *options)
        self.browser.write("#token", around + (self.place / name).read_text().strip() + around + ENTER)
        self.reads("#keys-table", "place:42")

    def test_a_cancelled_edit_is_not_written_at_the_next_sign_in(self):
        self.sign_in("first", "--role", "write")
        self.edit("cfg:color")
        self.browser.write(field("cfg:color"), "CANCELLED")
        self.a.do("token revoke", "first")
        self.browser.click("#editor-save")
        self.reads("#editor-problem", "Not saved", "sign in")
        self.browser.click("#editor-cancel")
        self.sign_in("second", "--role", "write")
        self.edit("place:42")
        self.browser.write(field("place:42"), "Graz")
        self.save()
        self.assertEqual((self.a.value("cfg:color"), self.a.value("place:42")), ("blue", "Graz"))

    def test_nothing_of_the_old_token_stays(self):
        self.a.do("incr", "cfg:color", "--type", "counter")
        self.sign_in("first", "--role", "write")
        self.browser.write("#query", "select key from cfg")
        self.browser.click("#ask button")
        self.reads("#ask-state", "row")
        self.reads("#conflicts", "cfg:color")
        self.a.do("token revoke", "first")
        self.reads("#admission", "The node refuses this token")
        self.sign_in("second", "--role", "read", "--prefix", "place:42")
        self.reads("#overview", "You may see a part of this node")
        self.assertNotIn("cfg:color", self.browser.run("return document.body.textContent"))
        self.assertEqual(self.browser.text("#figures"), "")
        self.assertNotIn("Edit", self.browser.text("#keys"))

    def test_a_token_for_one_key_brings_it_back(self):
        self.sign_in("narrow", "--role", "write", "--prefix", "place:42")
        self.edit("place:42")
        self.a.do("delete", "place:42")
        self.reads("#editor", "deleted meanwhile")
        time.sleep(STEADY_S)
        self.browser.click("#editor button", "Bring it back")
        self.shows(1, "#editor-deleted[hidden]")
        self.assertEqual(self.a.value("place:42"), "Wien")

    def test_a_reader_sees_no_button_that_writes(self):
        self.reads("#admission", "weft token create")
        self.a.do("incr", "place:42", "--type", "counter")
        self.sign_in("reader", "--role", "read", "--prefix", "place:", around=" ")
        self.reads("#conflicts", "place:42", "counter")
        buttons = "return [...document.querySelectorAll('button')].filter(one => one.checkVisibility())"
        self.assertEqual(self.browser.run(buttons + ".map(one => one.innerText)"),
                         ["Show its keys", "Ask", "Forget the token"])
        self.browser.write("#prefix", "cfg:")
        self.reads("#keys-state", "'cfg:' does not")
        self.assertEqual(self.browser.text("#keys-table") + self.browser.text("#keys-total"), "")
        self.browser.write("#prefix", "place:4")
        self.reads("#keys", "place:42", "1 to 2")


if __name__ == "__main__":
    main()
