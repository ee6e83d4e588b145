"""What the users of soak.py do in each chapter while nodes fail, and what must be true afterwards."""
import collections
import contextlib
import ctypes
import http.client
import json
import random
import threading
import time

from network_test import NAMES
from program import eventually
from redis_wire import Client, Error

FULL, PARTIAL = "abde", "cf"
SHARED = "shared"  # an area that all members hold
ROAMING = "roaming"  # an area that the partial members take and give up
REDIS_AREA = "redis:0"
REDIS_PORT = 6379  # on loopback, in the network namespace of each node
CLONE_NEWNET = 0x40000000


def site_of(name):
    return f"site:{name}"


def areas_at_start(partial):
    return [SHARED, REDIS_AREA, site_of(partial)]


class User(threading.Thread):
    """Takes a step in each chapter at one node, again and again. A failed assertion ends it."""

    def __init__(self, name, chapters, seed):
        super().__init__(name=name, daemon=True)
        self.chapters, self.rng = chapters, random.Random(f"{name}{seed}")
        self.ends, self.failure = False, None

    def run(self):
        try:
            while not self.ends:
                for chapter in self.chapters:
                    chapter.step(self.name, self.rng)
                    time.sleep(0.03 * self.rng.random())
        except Exception as failure:
            self.failure = failure


class Tally:
    """Counts the writes of each node. One that was sent and not acknowledged may have happened or not."""

    def __init__(self):
        self.done, self.unsure = dict.fromkeys(NAMES, 0), dict.fromkeys(NAMES, 0)

    def note(self, name, status):
        if status == 200:
            self.done[name] += 1
        elif status not in (Chapter.NOT_SENT, Chapter.NOT_HELD):
            self.unsure[name] += 1

    def check(self, test, counted, names=NAMES):
        done = sum(self.done[name] for name in names)
        test.assertGreater(done, 0, f"no write of {names} was acknowledged")
        test.assertGreaterEqual(counted, done, f"a write of {names} is lost")
        test.assertLessEqual(counted, done + sum(self.unsure[name] for name in names),
                             f"a write of {names} counts twice")

    def __str__(self):
        return f"{sum(self.done.values()):,} acknowledged, {sum(self.unsure.values()):,} unsure"


class Chapter:
    """`step(name, rng)` is called by the user of each node, during the faults. `check()` is called once after them,
    and returns a line for the report."""
    NOT_SENT, NO_ANSWER, NOT_HELD = "not sent", "no answer", 421

    def __init__(self, test, nodes):
        self.test, self.nodes = test, nodes

    def ask(self, name, method, target, body=None):
        """The status and the answer, also of a node that is down."""
        try:
            status, answer = self.nodes[name].http(method, target, body and json.dumps(body))
        except (ConnectionRefusedError, FileNotFoundError):
            return self.NOT_SENT, None
        except (OSError, ValueError, http.client.HTTPException):
            return self.NO_ANSWER, None
        self.test.assertNotEqual(status, 400, f"{name} {target} {body}: {answer}")
        return status, answer

    def write(self, name, *operations, area=SHARED):
        return self.ask(name, "POST", f"/v1/ops?area={area}&timeout_ms=5000", operations)[0]

    def read(self, name, target):
        status, answer = self.ask(name, "GET", target)
        self.test.assertEqual(status, 200, f"{name} {target}: {answer}")
        return answer

    def objects(self, name, prefix, area=SHARED):
        page = self.read(name, f"/v1/objects?area={area}&prefix={prefix}&limit=10000")
        self.test.assertIsNone(page["next"])
        return {one["key"]: one for one in page["objects"]}

    def values(self, name, prefix, area=SHARED):
        return {key: one["value"] for key, one in self.objects(name, prefix, area).items()}

    def converged(self, area, names=NAMES):
        def same():
            states = [self.read(name, f"/v1/status?area={area}") for name in names]
            return all(one[part] == states[0][part] for one in states for part in ("version_vector", "digest"))
        eventually(f"equal vectors and digests in {area}", same)


class Areas(Chapter):
    """Each change moves a pump from one area to another. The partial members take and give up the roaming area."""
    TURNS = 0.05  # the share of a partial member's steps that take or give up

    def __init__(self, test, nodes):
        super().__init__(test, nodes)
        self.tallies = {area: Tally() for area in [ROAMING, *map(site_of, PARTIAL)]}
        self.releases = dict.fromkeys(PARTIAL, 0)
        for name in PARTIAL:
            nodes[name].do("hold", ROAMING, *areas_at_start(name))

    def step(self, name, rng):
        if name in PARTIAL and rng.random() < self.TURNS:
            return self.take_or_give_up(name)
        areas = rng.sample(list(self.tallies) if name in FULL else [site_of(name), ROAMING], 2)
        status = self.write(name, *(one for area, by in zip(areas, (-1, 1)) for one in (
            {"op": "incr", "area": area, "key": "pumps", "by": by},
            {"op": "incr", "area": area, "key": f"moves:{name}"})))
        for area in areas:
            self.tallies[area].note(name, status)

    def take_or_give_up(self, name):
        if self.ask(name, "GET", f"/v1/keys?area={ROAMING}&count=true")[0] == self.NOT_HELD:
            self.ask(name, "POST", f"/v1/hold/{ROAMING}")  # the next steps write there before the state has come
        elif self.ask(name, "POST", f"/v1/release/{ROAMING}?timeout_ms=2000")[0] == 200:
            self.releases[name] += 1

    def check(self):
        keeper, leaver = PARTIAL
        for name in PARTIAL:
            self.nodes[name].do("hold", ROAMING)
        self.nodes[leaver].do("release", ROAMING)
        for area, holder in ((ROAMING, keeper), *((site_of(name), name) for name in PARTIAL)):
            self.converged(area, FULL + holder)
            moves = self.values(holder, "moves:", area)
            for name in NAMES if area == ROAMING else FULL + holder:
                self.tallies[area].check(self.test, moves.get(f"moves:{name}", 0), name)
        pumps = [self.values("a", "pumps", area)["pumps"] for area in self.tallies]
        self.test.assertEqual(sum(pumps), 0, f"a change in two areas is there in part: {pumps}")
        for name, more in ((keeper, [ROAMING]), (leaver, [])):
            held = [one["name"] for one in self.read(name, "/v1/areas")["areas"]]
            self.test.assertCountEqual(held, areas_at_start(name) + more)
        self.test.assertGreater(sum(self.releases.values()), 0, "no area was given up during the faults")
        return f"{sum(self.releases.values())} releases; in the roaming area {self.tallies[ROAMING]}"


class Documents(Chapter):
    """Each node makes documents and deletes its oldest, while the others write into those that are about to go."""
    KEPT = 5

    def __init__(self, test, nodes):
        super().__init__(test, nodes)
        self.made = dict.fromkeys(NAMES, 0)
        self.edits = Tally()

    def make_next(self, name):
        """A change that was not acknowledged is repeated by the next call. So the oldest document may be gone
        already: it is put first, because deleting a missing key is refused."""
        new, oldest = (f"doc:{name}:{self.made[name] - age}" for age in (0, self.KEPT))
        puts = [{"op": "put", "key": key, "type": "remove_wins_map", "value": {"title": key}} for key in (new, oldest)]
        status = self.write(name, *puts, {"op": "delete", "key": oldest})
        self.made[name] += status == 200
        return status == 200

    def step(self, name, rng):
        self.make_next(name)
        owner = rng.choice(NAMES)
        status, page = self.ask(name, "GET", f"/v1/keys?area={SHARED}&prefix=doc:{owner}:")
        if status == 200 and page["keys"]:  # behind a cut, their owner has deleted them long ago
            edit = {"op": "put", "key": rng.choice(page["keys"]), "field": name, "value": "read", "document": True}
            self.edits.note(name, self.write(name, edit))

    def check(self):
        for name in NAMES:
            eventually(f"{name} makes a last document", lambda: self.make_next(name))
        self.converged(SHARED)
        wanted = {f"doc:{name}:{number}" for name, end in self.made.items() for number in range(end - self.KEPT, end)}
        for name in NAMES:
            titles = {key: fields.get("title") for key, fields in self.values(name, "doc:").items()}
            self.test.assertEqual(titles, {key: key for key in wanted}, f"at {name}")
        self.test.assertGreater(sum(self.edits.done.values()), 0)
        return f"{sum(self.made.values()):,} made; edits: {self.edits}"


class Expiry(Chapter):
    """Brief keys expire, and are written again after that. A lasting key gets a later moment with each write."""
    BRIEF_KEYS, BRIEF_MS, LASTING_MS = 50, 2_000, 7 * 86_400_000

    def __init__(self, test, nodes):
        super().__init__(test, nodes)
        self.acknowledged = {}  # the newest moment of each node's lasting key
        self.hidden = 0  # seen during the run, because a linked cluster removes expired keys within seconds

    def step(self, name, rng):
        now_ms = int(time.time() * 1000)  # the right time, whatever the node's clock says
        brief, lasting = f"brief:{name}:{rng.randrange(self.BRIEF_KEYS)}", f"lasting:{name}"
        moment = now_ms + self.LASTING_MS
        if self.write(name, {"op": "set", "key": brief, "value": now_ms},
                      {"op": "expire", "key": brief, "expires_at_ms": now_ms + self.BRIEF_MS},
                      {"op": "set", "key": lasting, "value": moment},
                      {"op": "expire", "key": lasting, "expires_at_ms": moment}) == 200:
            self.acknowledged[name] = moment
        if not self.hidden:
            status, area = self.ask(name, "GET", f"/v1/status?area={SHARED}")
            if status == 200 and area["expired_objects"]:
                self.hidden = area["expired_objects"]

    def check(self):
        self.converged(SHARED)
        for name in NAMES:
            eventually(f"the brief keys have expired at {name}", lambda: not self.objects(name, "brief:"))
            lasting = self.objects(name, "lasting:")
            for writer in NAMES:
                one = lasting[f"lasting:{writer}"]
                self.test.assertEqual(one["expires_at_ms"], one["value"])
                self.test.assertGreaterEqual(one["value"], self.acknowledged[writer])
        self.test.assertGreater(self.hidden, 0)
        return "the brief keys have expired, and the lasting ones have not"


class Registers(Chapter):
    """All nodes increment two registers. One of the two is also set and deleted."""

    def __init__(self, test, nodes):
        super().__init__(test, nodes)
        self.tally = Tally()

    def step(self, name, rng):
        level = rng.choices([{"op": "incr"}, {"op": "set", "value": 0}, {"op": "delete"}], [18, 1, 1])[0]
        self.tally.note(name, self.write(name, {"op": "incr", "key": "total", "type": "register", "by": 0.5},
                                         {**level, "key": "level", "type": "register"}))

    def check(self):
        self.converged(SHARED)
        self.tally.check(self.test, 2 * self.values("f", "total")["total"])
        # A write replaces all increments that it has seen, also those of replica ids that have ended.
        self.nodes["a"].do("set", "level", 100, "--area", SHARED)
        self.converged(SHARED)
        for node in self.nodes.values():
            node.do("incr", "level", "--area", SHARED)
        self.converged(SHARED)
        self.test.assertEqual(self.values("f", "level"), {"level": 100 + len(NAMES)})
        return str(self.tally)


class Presence(Chapter):
    """Each node shows a growing number in the shared area, and each partial member also in its site."""

    def __init__(self, test, nodes):
        super().__init__(test, nodes)
        self.shown = dict.fromkeys(NAMES, 0)

    def show_next(self, name):
        self.shown[name] += 1
        for area in [SHARED, site_of(name)] if name in PARTIAL else [SHARED]:
            self.ask(name, "POST", f"/v1/presence/step?area={area}", {"value": self.shown[name]})

    def step(self, name, rng):
        self.show_next(name)

    def seen(self, name, area):
        members = self.read(name, f"/v1/presence?area={area}")["members"]
        return {one["member"]: one["entries"]["step"] for one in members}

    def check(self):
        for name in NAMES:
            self.show_next(name)  # a node that has just restarted has no entries
        for name in NAMES:
            eventually(f"{name} sees the last step of everybody", lambda: self.seen(name, SHARED) == self.shown)
        for name in FULL:
            for partial in PARTIAL:
                eventually(f"{name} sees {partial} alone in its site",
                           lambda: self.seen(name, site_of(partial)) == {partial: self.shown[partial]})
        return f"{sum(self.shown.values()):,} steps"


class Questions(Chapter):
    """All nodes write, delete and let expire the same tasks. Each answer by the index must equal one without it."""
    TASKS, STATES = 200, ["open", "taken", "done"]
    INDEXED = "select key from task where state = ?1"
    SCANNED = "select key from task where +state = ?1"  # the sign hides the column from the planner
    BOTH = f"select 'indexed', key from ({INDEXED}) union all select 'scanned', key from ({SCANNED})"

    def __init__(self, test, nodes):
        super().__init__(test, nodes)
        self.answered = dict.fromkeys(NAMES, 0)
        nodes["a"].do("index add", "task:", "state", "--area", SHARED)

    def step(self, name, rng):
        put = {"op": "put", "field": "state", "value": rng.choice(self.STATES)}
        change = rng.choices([put, {**put, "expire_ms": 3_000}, {"op": "delete"}], [8, 1, 1])[0]
        self.write(name, {**change, "key": f"task:{rng.randrange(self.TASKS)}"})
        self.answered[name] += self.keys_in(name, rng.choice(self.STATES)) is not None

    def sql(self, name, query, state, plan=False):
        return self.ask(name, "POST", f"/v1/sql?area={SHARED}", {"query": query, "parameters": [state], "plan": plan})

    def keys_in(self, name, state):
        """Asks both ways in one query, which reads one frozen state. Gives None if the node does not answer."""
        status, answer = self.sql(name, self.BOTH, state)
        if status != 200:
            return None
        keys = collections.defaultdict(list)
        for way, key in answer["rows"]:
            keys[way].append(key)
        self.test.assertCountEqual(keys["indexed"], keys["scanned"], f"the index of {name} is wrong for '{state}'")
        return sorted(keys["indexed"])

    def scans(self, name, query):
        return "all keys" in str(self.sql(name, query, "open", plan=True)[1]["rows"])

    def agrees_with_objects(self, name, state):
        tasks = self.values(name, "task:")
        return self.keys_in(name, state) == sorted(key for key, task in tasks.items() if task["state"] == state)

    def check(self):
        self.converged(SHARED)
        for name in NAMES:
            self.test.assertGreater(self.answered[name], 0)
            eventually(f"{name} uses the index", lambda: not self.scans(name, self.INDEXED))
            self.test.assertTrue(self.scans(name, self.SCANNED))
            self.test.assertTrue(self.values(name, "task:"))
            for state in self.STATES:  # a task may expire between the two reads
                eventually(f"SQL at {name} gives the tasks that are {state}",
                           lambda: self.agrees_with_objects(name, state))
        return f"{sum(self.answered.values()):,} answered"


@contextlib.contextmanager
def inside(space):
    """The calling thread makes its sockets in that network namespace."""
    def enter(file):
        if ctypes.CDLL(None, use_errno=True).setns(file.fileno(), CLONE_NEWNET) != 0:
            raise RuntimeError(f"setns {file.name}: errno {ctypes.get_errno()}")
    with open("/proc/thread-self/ns/net") as home, open(f"/run/netns/{space}") as there:
        enter(there)
        try:
            yield
        finally:
            enter(home)


class Redis(Chapter):
    """One MULTI counts in a string, a hash and a sorted set, so every member must always read the same sum in all
    three. A second sorted set is written and emptied by all."""

    def __init__(self, test, nodes):
        super().__init__(test, nodes)
        self.tally = Tally()
        self.clients = {}

    def transact(self, name, *commands):
        """A status as of HTTP, and the answers."""
        try:
            if name not in self.clients:
                with inside(self.test.space(name)):
                    self.clients[name] = Client(self.test, REDIS_PORT)
        except OSError:
            return self.NOT_SENT, None
        try:
            answers = self.clients[name].all([["MULTI"], *commands, ["EXEC"]])[-1]
        except (OSError, EOFError, ValueError):
            self.clients.pop(name).close()
            return self.NO_ANSWER, None
        if isinstance(answers, Error) or any(isinstance(one, Error) for one in answers):
            return 500, answers
        return 200, answers

    def step(self, name, rng):
        player = f"player:{rng.randrange(30)}"
        game = rng.choice([["ZADD", "game", rng.randrange(100), player], ["ZINCRBY", "game", 1.5, player],
                           ["ZINCRBY", "game", -1, player], ["ZREM", "game", player], ["ZPOPMIN", "game"]])
        self.tally.note(name, self.transact(name, ["INCR", "hits"], ["HINCRBY", "hits_at", name, 1],
                                            ["ZINCRBY", "board", 1, f"team:{rng.randrange(5)}"], game)[0])
        self.counts(name)

    def counts(self, name):
        """The hits of each node, and both sorted sets. Gives None if the node does not answer."""
        status, answers = self.transact(name, ["GET", "hits"], ["HGETALL", "hits_at"],
                                        *(["ZRANGE", key, 0, -1, "WITHSCORES"] for key in ("board", "game")))
        if status != 200:
            return None
        hits_at, board, game = ([(member.decode(), float(number)) for member, number in zip(flat[::2], flat[1::2])]
                                for flat in answers[1:])
        for pairs in (hits_at, board):
            self.test.assertEqual(sum(number for _, number in pairs), int(answers[0] or 0), f"at {name}: {answers}")
        for pairs in (board, game):
            self.test.assertEqual(pairs, sorted(pairs, key=lambda pair: pair[::-1]), f"the order at {name}")
        return dict(hits_at), board, game

    def check(self):
        self.converged(REDIS_AREA)
        first, *others = [eventually(f"{name} answers", lambda: self.counts(name)) for name in NAMES]
        for other in others:
            self.test.assertEqual(other, first)
        for name in NAMES:
            self.tally.check(self.test, first[0].get(name, 0), name)
        return str(self.tally)


CHAPTERS = [Areas, Documents, Expiry, Registers, Presence, Questions, Redis]
