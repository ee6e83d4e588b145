#!/usr/bin/env python3
"""Areas with real nodes: an office that holds all, and gateways that hold their part.

usage: tests/node/areas_test.py PATH_TO_WEFT [unittest arguments]"""
import json
import subprocess

from program import (DATA, DONE, PATIENCE_S, USAGE, WEFT, Case, Node, UnixConnection, clean_environment, eventually,
                     main, run)

SITE, OTHER = "site:42", "site:43"
HERE, THERE = ("--area", SITE), ("--area", OTHER)


def areas(node):
    return {one["name"]: one for one in map(json.loads, node.do("areas", "--json").splitlines())}


def reads(node, key, wanted, *words):
    def has_it():
        outcome = node.weft("get", key, "--json", *words)
        return outcome.returncode == DONE and json.loads(outcome.out)["value"] == wanted
    eventually(f"{key} is {wanted!r} at {node.dir.name}", has_it)


def metrics(node):
    connection = UnixConnection(node.dir / "control.sock")
    try:
        connection.request("GET", "/metrics")
        lines = connection.getresponse().read().decode().splitlines()
    finally:
        connection.close()
    return dict(line.rsplit(" ", 1) for line in lines if not line.startswith("#"))


class Alone(Case):
    """One full member."""

    def setUp(self):
        super().setUp()
        self.node = Node(self, "hub", listen=None)

    def test_each_command_writes_in_its_area_alone(self):
        do = self.node.do
        do("set", "door", "open", *HERE)
        do("put", "pump", "speed", 3, *HERE)
        do("add", "tags", "red", "blue", *HERE)
        do("remove", "tags", "red", *HERE)
        do("insert", "todo", "oil", "paint", *HERE)
        self.assertEqual(do("incr", "visits", 2, *HERE), "2")
        self.assertEqual(do("incr", "visits"), "1")
        do("import", "-", "--prefix", "meter:", *HERE, stdin=b'{"id":1}\n{"id":2}\n')
        edited = run("edit", "notes", "--dir", self.node.dir, *HERE,
                     environment=clean_environment(VISUAL="echo hello >"))
        self.assertEqual(edited.returncode, DONE, edited.err)
        self.assertIn("--area site:42", do("delete", "--prefix", "meter:2", *HERE))
        wanted = {"door": "open", "meter:1": {"id": 1}, "notes": "hello\n", "pump": {"speed": 3}, "tags": ["blue"],
                  "todo": ["oil", "paint"], "visits": 2}
        for restart in (self.node.kill, self.node.stop):
            restart()
            self.node.start()
            listed = map(json.loads, do("keys", "--json", *HERE).splitlines())
            self.assertEqual({one["key"]: one["value"] for one in listed}, wanted)
            self.assertEqual(do("keys"), "visits")
            self.assertEqual(areas(self.node)[SITE]["objects"], len(wanted))
        do("import", "-", *THERE, stdin=do("export", *HERE).encode())
        self.assertEqual(do("export", *THERE), do("export", *HERE))

    def test_the_area_comes_from_the_option_or_the_environment(self):
        def at_site(*words):
            return run(*words, environment=clean_environment(WEFT_DIR=str(self.node.dir), WEFT_AREA=SITE))
        self.assertEqual(at_site("set", "door", "open").returncode, DONE)
        self.assertEqual(self.node.value("door", *HERE), "open")
        self.refused(at_site("get", "door", "--area", ""), DATA, "not_found")
        self.refused(at_site("get", "door", *THERE), DATA, "not_found")
        self.assertEqual(run(*HERE, "--dir", self.node.dir, "get", "door").out, "open\n")
        self.assertEqual(at_site("health").returncode, DONE)
        self.refused(at_site("health", *HERE), USAGE, "--area")
        self.refused(at_site(*HERE, "health"), USAGE, "--area")
        self.refused(at_site("get", "door", "--area", "two words"), USAGE, "--area")
        self.refused(run("serve", "--dir", self.place / "x", "--hold", "a,b"), USAGE, "--hold")
        self.assertEqual(list(areas(self.node)), [SITE])  # a read leaves no trace

    def test_a_full_member_holds_all_and_releases_none(self):
        self.assertIn("0 objects", self.node.do("hold", SITE))
        self.refused(self.node.weft("release", SITE), DATA, "invalid_argument")

    def test_operations_in_several_areas_are_all_or_nothing(self):
        take = {"op": "incr", "key": "pumps", "by": -1}
        give = {"op": "incr", "key": "pumps", "area": OTHER}
        status, answer = self.node.ops(take, give, query=f"?area={SITE}")
        self.assertEqual((status, answer["results"]), (200, [-1, 1]))
        wrong = {"op": "expect", "key": "pumps", "value": 7, "area": ""}
        self.assertEqual(self.node.ops(take, give, wrong, query=f"?area={SITE}")[0], 409)
        self.assertEqual(self.node.ops({**give, "area": 5})[0], 400)
        self.assertEqual(self.node.ops({**give, "area": "a b"})[0], 400)
        self.node.kill()
        self.node.start()
        self.assertEqual([self.node.value("pumps", *where) for where in (HERE, THERE)], [-1, 1])

    def test_areas_are_listed_in_pages(self):
        for name in ("a", "b:1", "b:2", "b/3"):
            self.node.do("incr", "n", "--area", name)
        page = self.node.http("GET", "/v1/areas?prefix=b&limit=2")[1]
        self.assertEqual(([one["name"] for one in page["areas"]], page["next"]), (["b/3", "b:1"], "b:1"))
        page = self.node.http("GET", "/v1/areas?prefix=b&after=b:1")[1]
        self.assertEqual(([one["name"] for one in page["areas"]], page["next"]), (["b:2"], None))
        self.assertEqual(self.node.http("GET", "/v1/areas/b%2F3")[1]["objects"], 1)
        self.assertIn("snapshots of 4 areas", self.node.do("snapshot"))
        self.assertNotIn("areas", self.node.do("snapshot", "--area", "a"))
        self.assertEqual(self.node.status()["areas"]["objects"], 4)
        self.assertRegex(self.node.do("status"), r"areas +4 beside the common one")
        self.assertRegex(self.node.do("status", "--area", "a"), r"\narea +a\n")
        self.assertEqual(metrics(self.node)["weft_areas_held"], "4")

    def test_a_revert_stays_in_its_area(self):
        for where in ((), HERE):
            self.node.do("set", "door", "open", *where)
        self.node.do("delete", "door")
        first = json.loads(self.node.do("delete", "--prefix", "d", "--json", *HERE))["first_change"]
        self.node.do("revert", "--all", "--deleted", "--before", first, *HERE)
        self.assertEqual(self.node.value("door", *HERE), "open")
        self.assertEqual(self.node.do("keys"), "")

    def test_bundles_and_conflicts_are_of_one_area(self):
        config = self.place / "manual.toml"
        config.write_text('[[rule]]\nkey = "door"\nresolve = "manual"\n')
        far = Node(self, "far", "--config", config, listen=None)
        self.node.do("set", "door", "open", *HERE)
        far.do("set", "door", "shut", *HERE)
        bundle = self.place / "bundle"
        self.assertIn("--area site:42", self.node.do("bundle", bundle, *HERE))
        for wrong in ((), THERE):
            self.refused(far.weft("apply", bundle, *wrong), DATA, "--area site:42")
        far.do("apply", bundle, *HERE)
        self.assertIn("common area alone", self.node.weft("bundle", self.place / "common").err)
        self.assertIn("door", far.do("conflicts list", *HERE))
        self.assertEqual(far.do("conflicts list", "--json"), "")
        self.assertIn("1 waiting conflict; see: weft conflicts list --area site:42", far.weft("conflicts list").err)
        self.assertEqual(areas(far)[SITE]["conflicts_waiting"], 1)
        self.assertIn("conflict waits", far.weft("area move", "--all", "--to", OTHER, *HERE).out)
        far.do("conflicts resolve", "door", "--value", "ajar", "--who", "ada", *HERE)
        self.assertEqual(far.value("door", *HERE), "ajar")
        eventually("the decision", lambda: "settled by ada" in far.do("audit", *HERE))
        self.assertEqual(far.do("audit"), "")

    def test_tokens_hold_in_areas(self):
        def bearer(*words):
            return {"Authorization": "Bearer " + self.node.do("token create", *words).split()[0]}
        writer, narrow = bearer("w", "--role", "write"), bearer("n", "--role", "write", "--prefix", "door")
        for target in (f"/v1/hold/{SITE}", f"/v1/release/{SITE}", f"/v1/move?prefix=a&to={SITE}"):
            self.assertEqual(self.node.http("POST", target, headers=writer)[0], 403, target)
        for key, status in (("door", 200), ("pump", 403)):
            body = json.dumps([{"op": "set", "key": key, "value": 1, "area": SITE}])
            self.assertEqual(self.node.http("POST", "/v1/ops", body, narrow)[0], status)
        self.node.do("set", "pump", 1, *HERE)
        self.assertEqual(self.node.http("GET", f"/v1/keys?area={SITE}", headers=narrow)[1]["keys"], ["door"])
        self.assertEqual(self.node.http("GET", "/v1/areas", headers=narrow)[0], 403)
        self.assertEqual(self.node.http("GET", "/v1/areas", headers=writer)[0], 200)


def exported(key, kind, **content):
    return {"weft": 1, "key": key, "type": kind, **content}


EVERY_TYPE = [
    exported("s:register", "register", value={"bytes": "00ff"}),
    exported("s:json", "register", value=[1, {"a": None}]),
    exported("s:mv", "mv_register", value=["one"]),
    exported("s:counter", "counter", value=-5),
    exported("s:grow", "grow_counter", value=5),
    exported("s:flag", "flag", value=False),
    exported("s:off", "disable_wins_flag", value=True),
    exported("s:set", "set<string>", value=["a", "b"]),
    exported("s:strict", "remove_wins_set<int>", value=[1, 2]),
    exported("s:only", "grow_set", value=[1, "b"]),
    exported("s:text", "text", parts=[{"text": "Read "}, {"text": "mé", "attributes": {"bold": True}},
                                      {"embedded": 7}]),
    exported("s:blank", "text", value=""),
    exported("s:none", "list", value=[]),
    exported("s:list", "list", elements=[
        {"value": 1}, {"type": "counter", "value": 3}, {"value": "x"}, {"type": "map", "fields": []},
        {"type": "set<int>", "value": [4]},
        {"type": "map", "fields": [{"field": "deep", "type": "list", "elements": [{"type": "text", "value": "t"}]}]}]),
    exported("s:map", "map", fields=[
        {"field": "a", "value": 1}, {"field": "a", "type": "counter", "value": 2},
        {"field": "in", "type": "map", "fields": [{"field": "notes", "type": "text", "value": "deep"}]}]),
    exported("s:twice", "counter", value=1),
    exported("s:twice", "list", value=[1, 2]),
]


class Move(Case):
    def setUp(self):
        super().setUp()
        self.node = Node(self, "hub", listen=None)

    def fill(self, records):
        self.node.do("import", "-", stdin="\n".join(map(json.dumps, records)).encode())

    def test_every_type_keeps_its_value_there_and_back(self):
        self.fill([*EVERY_TYPE, exported("t", "counter", value=1)])
        self.node.do("insert", "s:list", "first", "--at", 0)
        self.node.do("remove", "s:list", "--at", 3)
        before = self.node.do("export", "s:")
        self.assertIn("16 keys", self.node.do("area move", "--prefix", "s:", "--to", SITE, "--dry-run"))
        self.assertEqual((self.node.do("export", "s:"), areas(self.node)), (before, {}))
        said = self.node.do("area move", "--prefix", "s:", "--to", SITE).splitlines()
        self.assertEqual(["would move" in line for line in said], [True, False])
        self.node.kill()
        self.node.start()
        self.assertEqual((self.node.do("export", *HERE), self.node.do("keys")), (before, "t"))
        self.node.do("area move", "--all", "--to", "", "--yes", *HERE)
        self.assertEqual((self.node.do("export", "s:"), self.node.do("keys", *HERE)), (before, ""))

    def test_what_cannot_move_is_named_and_stays(self):
        self.node.do("incr", "s:stock", 5, "--at-least", 0)
        for key in ("s:", "s:door", "s:taken"):
            self.node.do("set", key, "old")
        self.node.do("set", "taken", "new", *HERE)
        for part in range(3):  # more than one change holds
            self.node.ops(*({"op": "put", "key": "s:large", "field": f"{part}.{n}", "value": "x" * 1_000_000}
                            for n in range(3)))
        outcome = self.node.weft("area move", "--prefix", "s:", "--to", SITE, "--strip-prefix", "--json")
        self.assertEqual(outcome.returncode, DATA, outcome.err)
        left = ["s:", "s:large", "s:stock", "s:taken"]
        self.assertEqual([one["key"] for one in json.loads(outcome.out)["left"]], left)
        self.assertEqual(self.node.do("keys").split(), left)
        self.assertEqual(self.node.do("keys", "--values", *HERE).split(), ["door", "old", "taken", "new"])
        self.refused(self.node.weft("area move", "--to", SITE), USAGE, "--prefix")
        self.refused(self.node.weft("area move", "--all", "--to", SITE, *HERE), DATA, "already")

    def test_a_move_that_is_killed_loses_and_doubles_nothing(self):
        self.fill(exported(f"s:{n:04}", "counter", value=n) for n in range(3000))
        before = self.node.do("export")
        after = ""
        for ack in ("disk", "memory"):  # the second batch may be lost, but only as a whole
            after = self.node.http("POST", f"/v1/move?prefix=s:&to={SITE}&limit=700&ack={ack}&after={after}")[1]["next"]
        self.node.kill()
        self.node.start()
        self.assertIn(self.node.do("keys", "--count", *HERE), ("700", "1400"))
        self.assertEqual(self.node.do("export", *HERE) + "\n" + self.node.do("export"), before)
        self.node.do("area move", "--prefix", "s:", "--to", SITE, "--yes")
        self.assertEqual((self.node.do("export", *HERE), self.node.do("keys")), (before, ""))


class Sites(Case):
    """A full member and a partial one."""

    def setUp(self):
        super().setUp()
        self.hub = Node(self, "hub", listen=f"unix:{self.place}/hub.sock")
        self.gateway = Node(self, "gw42", "--join", self.hub.url, "--hold", SITE, listen=None)
        self.gateway.do("hold", SITE)

    def watch(self, node, *words):
        """`weft watch`, once it has begun."""
        process = subprocess.Popen([WEFT, "watch", "--dir", node.dir, "--from", "now", *words], text=True,
                                   stdout=subprocess.PIPE, stderr=subprocess.PIPE, env=clean_environment())
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        self.assertIn("position", process.stdout.readline())
        return process

    def test_a_gateway_holds_takes_and_releases(self):
        hub, gateway = self.hub, self.gateway
        gateway.do("set", "door", "open", *HERE)
        reads(hub, "door", "open", *HERE)
        hub.do("set", "door", "shut", *THERE)
        self.refused(gateway.weft("get", "door", *THERE), DATA, "not_held", "hub")
        self.refused(gateway.weft("keys", *THERE), DATA, "not_held")
        self.assertEqual(gateway.http("GET", f"/v1/watch?area={OTHER}")[0], 421)
        self.assertEqual(gateway.do("hold", OTHER), "site:43 is here: 1 object")
        self.assertEqual(gateway.value("door", *THERE), "shut")
        eventually("both holders", lambda: sorted(areas(hub)[OTHER]["holders"]) == ["gw42", "hub"])
        self.assertRegex(gateway.do("areas"), r"site:43 +here +(gw42, hub|hub, gw42) +1 ")
        self.assertIn("hub: equal in 2 areas", gateway.do("verify"))
        gateway.kill()
        gateway.start()
        gateway.do("set", "last", "word", "--ack", "memory", *THERE)
        gateway.do("release", OTHER)
        self.assertEqual(hub.do("keys", *THERE), "door\nlast")
        gateway.kill()
        gateway.start()
        self.refused(gateway.weft("get", "door", *THERE), DATA, "not_held")
        self.refused(gateway.weft("release", OTHER), DATA, "not_held")
        self.assertEqual(list(areas(gateway)), [SITE])
        eventually("one holder", lambda: areas(hub)[OTHER]["holders"] == ["hub"])
        self.assertIn("1 area that no peer holds", hub.do("verify"))
        compared = json.loads(hub.do("verify", "--peer", "gw42", "--json"))["areas"]
        self.assertEqual([(one["area"], one["peers"][0]["outcome"]) for one in compared], [(SITE, "equal")])

    def test_without_the_office_an_area_is_not_here_and_is_not_released(self):
        hub, gateway = self.hub, self.gateway
        hub.do("set", "door", "shut", *THERE)
        hub.stop()
        self.assertIn("not_here_yet", gateway.do("hold", OTHER, "--no-wait"))
        self.refused(gateway.weft("hold", OTHER, "--timeout", 0.1), DATA, "timed_out", "stays held")
        for words in (["get", "door"], ["keys"], ["keys", "--count"], ["export"], ["conflicts list"],
                      ["watch", "--from", "state"], ["delete", "--all"], ["area move", "--all", "--to", SITE]):
            self.refused(gateway.weft(*words, *THERE), DATA, "not_here_yet")
        self.assertEqual(gateway.http("GET", f"/v1/objects/door?area={OTHER}")[0], 503)
        gateway.do("incr", "visits", *THERE)
        health = gateway.http("GET", "/v1/health")[1]
        self.assertEqual((health["ready"], health["checks"]["areas"][0]["status"]), (True, "warn"))
        self.assertEqual(metrics(gateway)["weft_areas_not_here_yet"], "1")
        self.assertIn("1 area not here yet", gateway.do("status"))
        gateway.do("set", "door", "open", *HERE)
        self.assertGreater(areas(gateway)[SITE]["only_here"], 0)
        self.refused(gateway.weft("release", SITE, "--timeout", 0.1), DATA, "timed_out")
        gateway.do("set", "door", "ajar", *HERE)
        gateway.kill()
        hub.start()
        gateway.start()
        gateway.do("hold", OTHER)
        self.assertEqual(gateway.do("keys", *THERE), "door\nvisits")
        reads(hub, "door", "ajar", *HERE)
        reads(hub, "visits", 1, *THERE)

    def test_a_request_that_changes_nothing_waits_for_those_before(self):
        gateway = self.gateway
        gateway.do("link pause", "hub")
        eventually("the pause", lambda: gateway.peer("hub")["state"] == "paused")
        outcome = gateway.weft("import", "-", "--ack", "replicated=2", "--timeout", 0.1, *HERE, stdin=b'{"id":1}')
        self.assertIn("timed_out", outcome.err)
        gateway.ops({"op": "incr", "key": "n"}, {"op": "incr", "key": "n", "area": SITE}, query="?ack=memory")
        self.assertEqual(gateway.ops(query="?ack=replicated=2&timeout_ms=100")[0], 504)
        gateway.do("link resume", "hub")
        self.assertEqual(gateway.ops(query=f"?ack=replicated=2&area={SITE}")[0], 200)
        self.assertEqual(self.hub.do("keys", *HERE), "1\nn")

    def test_a_watch_tells_its_area_and_ends_with_the_release(self):
        watch = self.watch(self.gateway, *HERE)
        self.hub.do("set", "common", 1)
        self.hub.do("set", "door", "open", *HERE)
        self.assertEqual(json.loads(watch.stdout.readline())["key"], "door")
        self.gateway.do("release", SITE)
        self.assertEqual(watch.wait(PATIENCE_S), DATA)
        self.assertIn("not_held", watch.stderr.read())

    def test_rights_are_given_in_an_area_and_return_with_the_release(self):
        hub, gateway = self.hub, self.gateway
        hub.do("incr", "stock", 10, "--at-least", 0, *HERE)
        gateway.do("set", "door", "open", *HERE)
        reads(hub, "door", "open", *HERE)
        hub.do("transfer", "stock", 4, "gw42", *HERE)
        eventually("the rights", lambda: gateway.weft("incr", "stock", -1, *HERE).returncode == DONE)
        gateway.do("claim", *HERE)
        gateway.do("release", SITE)
        self.assertEqual(hub.do("incr", "stock", -9, *HERE), "0")

    def test_moved_keys_reach_only_who_holds_their_area(self):
        for key in ("site:42:door", "site:43:door"):
            self.hub.do("incr", key)
        reads(self.gateway, "site:43:door", 1)
        for area in (SITE, OTHER):
            self.hub.do("area move", "--prefix", f"{area}:", "--to", area, "--strip-prefix")
        reads(self.gateway, "door", 1, *HERE)
        eventually("an empty common area", lambda: self.gateway.do("keys") == "")
        self.assertEqual(list(areas(self.gateway)), [SITE])

    def test_a_reload_takes_new_areas_and_releases_none(self):
        self.hub.do("set", "door", "shut", *THERE)
        config = self.place / "gw.toml"
        config.write_text(f'join = "{self.hub.url}"\nhold = "{SITE}"\n')
        node = Node(self, "gw", "--config", config, listen=None)
        config.write_text(f'join = "{self.hub.url}"\nhold = ["a b"]\n')
        self.refused(node.weft("reload"), DATA, "gw.toml")
        config.write_text(f'join = "{self.hub.url}"\nhold = ["{OTHER}"]\n')
        self.assertEqual(node.do("reload"), "changed: hold")
        reads(node, "door", "shut", *THERE)
        self.assertEqual(list(areas(node)), [SITE, OTHER])
        config.write_text(f'join = "{self.hub.url}"\nhold = "*"\n')
        self.assertEqual(node.do("reload"), "needs a restart: hold")

    def test_the_empty_name_holds_the_common_area_alone(self):
        node = Node(self, "bare", "--join", self.hub.url, "--hold", "", listen=None)
        self.assertTrue(node.status()["areas"]["partial"])
        self.refused(node.weft("keys", *HERE), DATA, "not_held")


if __name__ == "__main__":
    main()
