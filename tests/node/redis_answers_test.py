#!/usr/bin/env python3
"""Random commands go to a real redis-server and to weft, and the answers must be the same.

usage: [WEFT_SEED=N] [WEFT_COMMANDS=N] tests/node/redis_answers_test.py PATH_TO_WEFT [unittest arguments]"""
import os
import random
import re

from program import Case, main
from redis_wire import Door, Error, RealRedis

SEED = int(os.environ.get("WEFT_SEED", "1"))
COMMANDS = int(os.environ.get("WEFT_COMMANDS", "6000"))
YEAR_2100 = 4_102_444_800

# What a word in capitals stands for. No key expires while the test runs, unless it does so at once.
WORDS = {
    "S": ["s1", "s2", b"\xac\xed\x00\x05s", ""], "H": ["h1", "h2", "\0h"], "E": ["e1", "e2", "\x7fe"],
    "Z": ["z1", "z2", "z\xe9"], "L": ["level"],
    "F": ["a", "b", "c", "d", "", "5", "-1", b"\xff\x00", "\x7f41", "\0x", "\x7f\x1e=a"],
    "M": ["a", "b", "c", "dd", "", "5"],
    "V": ["x", "hello world", "", "0", "7", "-3", "007", "+1", " 1", "1.5", "1e2", "true", "null", "{}", "\xe9\r\n",
          b"\x80\x00\xff", "9223372036854775807", "-9223372036854775808", "9223372036854775808", "-0"],
    "I": [0, 1, 1, 2, 3, -1, -1, -2, 5, 100, -100], "BIG": [1, -1, 7, 1000, 2 ** 63 - 1, -2 ** 63],
    "R": [0, 1, -1, 2, 0.5, -2.25, 100, "1e3"], "SCORE": [0, 1, 1, 2, -1, 0.5, 0.1, 1e-7, 3e20, "inf", "-inf", "+inf"],
    "EDGE": [0, 1, 2, "(0", "(1", "(2", "-inf", "+inf", "(inf", 0.5],
    "LEX": ["-", "+", "[a", "(a", "[c", "(dd", "[", "b"],
    "AT": [YEAR_2100, YEAR_2100 + 5, YEAR_2100 + 9, 1, 0, -5],
    "MS": [YEAR_2100 * 1000 + 499, YEAR_2100 * 1000 + 500, 1],
    "DB": [0, 1, 16], "P": ["*", "s*", "?1", "[sh]?", "[^s]*", "[a-e]*", "\\s1", "*2*", "", "a"],
    "W": [1, -1, 2, 0.5, -2.25], "IF": ["nx", "xx", "gt", "lt"], "ZIF": ["nx", "xx", "gt", "lt", "ch"],
    "AGG": ["sum", "min", "max"],
}
WORDS["K"] = WORDS["S"] + WORDS["H"] + WORDS["E"] + WORDS["Z"]
SLIPS = ["x", "", "1.5", "-1", "0", "nan", "nx", "limit", "99999999999999999999"]

# [a b] is there or not; a* is there one to three times.
FORMS = """
set S V; set S V; set K V [nx] [get]; set K V [xx] [get] [keepttl]; set S V exat AT; set S V pxat MS [get]; setnx S V
mset S V [S V]; msetnx S V S V; get S; get S; mget K*; getset S V; getdel S; getex S [persist]; getex S exat AT
incr S; decr S; incrby S BIG; decrby S BIG; incrbyfloat f R; get f; append S V; setrange S I V; getrange S I I; strlen S
substr S I I; setex S 0 V; psetex S -1 V; set S V ex 0
del K*; unlink K; exists K*; touch K*; type K; expireat K AT [IF]; pexpireat K MS [IF]; expire K -1 [IF]; persist K
expiretime K; pexpiretime K; rename K K; renamenx K K; copy K K [replace]; copy K K db DB [replace]; move K DB; keys P
select DB
hset H F V [F V] [F V]; hset H F V; hmset H F V; hsetnx H F V; hget H F; hmget H F*; hdel H F*; hlen H; hexists H F
hstrlen H F; hkeys H; hvals H; hgetall H; hincrby H F BIG; hincrbyfloat hf M R; hgetall hf; hrandfield H 100
sadd E F*; sadd E F*; srem E F*; smove E E F; smembers E; sismember E F; smismember E F*; scard E; spop E 100
srandmember E 100; sinter E*; sunion E*; sdiff E*; sinterstore K E*; sunionstore K E*; sdiffstore K E*
sintercard 2 E E [limit I]
zadd Z SCORE M [SCORE M] [SCORE M]; zadd Z SCORE M SCORE M; zadd Z [ZIF] [ZIF] SCORE M [SCORE M]
zadd Z [ZIF] incr SCORE M; zincrby Z SCORE M; zrem Z M*; zscore Z M; zmscore Z M*; zcard Z; zrank Z M; zrevrank Z M
zrange Z I I [rev] [withscores]; zrange Z 0 -1 withscores; zrange Z EDGE EDGE byscore [rev] [limit I I] [withscores]
zrevrange Z I I [withscores]; zrangebyscore Z EDGE EDGE [withscores] [limit I I]
zrevrangebyscore Z EDGE EDGE [limit I I]
zrangestore K Z I I [rev]; zrangestore K Z EDGE EDGE byscore [limit I I]; zcount Z EDGE EDGE; zremrangebyrank Z I I
zremrangebyscore Z EDGE EDGE; zpopmin Z [I]; zpopmax Z [I]; zmpop 2 Z Z min [count I]; zmpop 1 Z max; zrandmember Z 100
zunion 2 Z Z [weights W W] [aggregate AGG] [withscores]; zinter 2 Z Z [weights W W] [aggregate AGG] [withscores]
zdiff 2 Z Z [withscores]; zunionstore K 2 Z Z [aggregate AGG]; zinterstore K 2 Z Z; zdiffstore K 2 Z Z
zintercard 2 Z Z [limit I]
zadd L 0 M 0 M; zrange L LEX LEX bylex [rev] [limit I I]; zrangebylex L LEX LEX [limit I I]; zrevrangebylex L LEX LEX
zlexcount L LEX LEX; zremrangebylex L LEX LEX
ping [V]; echo V; watch K; unwatch; publish F V; nothing [V] [V]
"""
FORMS = [form.strip() for form in re.split("[;\n]", FORMS) if form.strip()]
UNORDERED = set("keys hkeys hvals hgetall hrandfield smembers spop srandmember sinter sunion sdiff zrandmember".split())
# A slip in these could draw by chance, let a key expire soon, make more digits than a double has, or leave
# scores that are not all the same.
WITHOUT_SLIPS = re.compile(r"^(spop|srandmember|[hz]randfield|zrandmember|zunion|zinter |"
                           r"incrbyf|hincrbyf|p?expire|p?setex)|L|ex 0|exat|pxat")


def draw(chance):
    form = chance.choice(FORMS)
    may_slip = not WITHOUT_SLIPS.search(form)
    form = re.sub(r"\[(.*?)\]", lambda found: found.group(1) if chance.random() < 0.4 else "", form)
    form = re.sub(r"(\w+)\*", lambda found: f"{found.group(1)} " * chance.randint(1, 3), form)
    words = [chance.choice(WORDS["K" if word in "SHEZ" and chance.random() < 0.05 else word]) if word in WORDS else word
             for word in form.split()]
    if may_slip and len(words) > 1 and chance.random() < 0.06:
        at = chance.randrange(1, len(words) + 1)
        words[at:at + chance.randint(0, 1)] = chance.choice([[], [chance.choice(SLIPS)]])
    return words


def in_order(words, answer):
    if words[0] not in UNORDERED or isinstance(answer, Error):
        return answer
    kind, all = answer if isinstance(answer, tuple) else ("*", answer)
    if words[0] == "hgetall" and kind == "*":
        all = list(zip(all[::2], all[1::2]))
    return kind, sorted(all)


class Answers(Case):
    def setUp(self):
        super().setUp()
        self.door = Door(self, "a")
        self.real, self.ours = RealRedis(self).client(), self.door.client()

    def answers(self, client, commands, as_transaction):
        if not as_transaction:
            return [in_order(*pair) for pair in zip(commands, client.all(commands))]
        *queued, last = client.all([["multi"], *commands, ["exec"]])
        return queued + ([in_order(*pair) for pair in zip(commands, last)] if isinstance(last, list) else [last])

    def compare(self, seed):
        chance = random.Random(seed)
        past = []
        while len(past) < COMMANDS:
            commands = [draw(chance) for _ in range(chance.choice([1, 1, 3, 12]))]
            as_transaction = chance.random() < 0.15
            if as_transaction:
                commands = [words for words in commands if words[0] != "watch"]
            else:
                commands.append(["unwatch"])  # weft's WATCH compares contents, and Redis' any write
                commands.append(["keys", "*"])
            past += commands
            wanted = self.answers(self.real, commands, as_transaction)
            got = self.answers(self.ours, commands, as_transaction)
            named = [["multi"], *commands, *commands] if as_transaction else commands
            for words, one, other in zip(named + [["exec"]], wanted, got):
                if repr(one) != repr(other):
                    about = [old for old in past if set(old[1:3]) & set(words[1:3])]
                    self.fail(f"seed {seed}: {words}\nRedis: {one!r}\nweft:  {other!r}\nbefore: {about[-12:]}")
            self.assertEqual(len(wanted), len(got))
        self.assertNotIn("threw", self.door.events())

    def test_in_version_2(self):
        self.compare(SEED)

    def test_in_version_3(self):
        for client in (self.real, self.ours):
            client("hello", 3)
        self.compare(SEED + 1_000_000)

    def test_pipelines_of_one_kind_of_write(self):
        chance = random.Random(SEED)
        keys = ["a", "b", "c"]
        names = [*keys, 1, 2, b"\xff", "a name of some length", "x" * 600]
        for _ in range(300):
            key = chance.choice(keys)
            commands = [chance.choice([["del", key], ["expireat", key, YEAR_2100], ["expireat", key, 1],
                                       ["incr", key], ["hincrby", key, "a", 1]])]
            for kind, words in chance.choices([("set", 1), ("sadd", 1), ("hset", 2)], [1, 5, 5], k=2):
                commands += [[kind, chance.choice(keys), *chance.choices(names, k=words)]
                             for _ in range(chance.randint(1, 8))]
            commands += [[read, key] for read in ("get", "smembers", "hgetall", "expiretime") for key in keys]
            self.assertEqual(self.answers(self.ours, commands, False), self.answers(self.real, commands, False),
                             commands)

    def test_every_command_about_data_is_drawn_or_has_a_test_of_its_own(self):
        own = set("auth hello client quit reset multi exec discard wait info config command time hscan sscan zscan "
                  "scan pexpire ttl pttl randomkey flushdb flushall subscribe psubscribe unsubscribe punsubscribe "
                  "pubsub dbsize".split())
        self.assertEqual({name.decode() for name in self.ours("command", "list")} - own,
                         {form.split()[0] for form in FORMS} - {"nothing"})

    def test_commands_have_the_number_of_words_that_redis_has(self):
        for ours in self.ours("command"):
            self.assertEqual(ours[:2], self.real("command", "info", ours[0])[0][:2])

    def test_lines_as_people_type_them_and_broken_requests(self):
        real = RealRedis(self)
        for text in (b"ping\n", b"\r\n  echo \"a\\x41\\n b\"  \r\n", b"echo 'it\\'s'\n", b"*0\r\n*-1\r\nping\n",
                     b"echo \"open\n",
                     b"echo \"a\"b\n", b"*x\r\n", b"*1\r\n+ping\r\n", b"*1\r\n$-1\r\n", b"*1\r\n$x\r\n", b"a" * 70_000):
            clients = real.client(), self.door.client()
            for client in clients:
                client.socket.sendall(text)
            self.assertEqual(repr(clients[0].answer()), repr(clients[1].answer()), text[:30])


if __name__ == "__main__":
    main()
