#!/usr/bin/env python3
"""Who a replica is after its directory was copied, restored, cut, wiped or cloned: real `weft` processes.

usage: tests/node/identity_test.py PATH_TO_WEFT [unittest arguments]"""
import json
import os
import shutil
import signal
import struct

from program import DATA, DONE, Case, Node, eventually, main, run
from rollback import IDENTITY, VOLATILE, files_of, restore_in_place, sealed, write_identity, write_in_place


def put_back(name, source, target):
    """One file over another, as `cp`, `cp -a` and `rsync -a` do it."""
    if name == "cp":
        return shutil.copyfile(source, target)
    if name == "cp -a":
        return shutil.copy2(source, target)
    old, new = source.stat(), target.stat()
    if (old.st_size, old.st_mtime_ns) != (new.st_size, new.st_mtime_ns):
        os.replace(shutil.copy2(source, target.with_suffix(".part")), target)
    return target


class Identity(Case):
    def pair(self):
        b = Node(self, "b")
        a = Node(self, "a", "--peer", b.url)
        a.do("add", "s", "1")
        self.converged(a, b)
        return a, b

    def id_of(self, node):
        return node.status()["replica_id"]

    def copied(self, node, name, *options):
        """A node of that name in a copy of the directory, not started yet."""
        shutil.copytree(node.dir, self.place / name, ignore=shutil.ignore_patterns(*VOLATILE))
        copy = Node.__new__(Node)
        copy.dir = self.place / name
        copy.words = [*node.words]
        for option, word in (("--dir", copy.dir), ("--name", name), *options):
            copy.words[copy.words.index(option) + 1] = word
        copy.process = None
        self.addCleanup(copy.kill)
        return copy

    def test_a_directory_is_locked_by_its_process(self):
        a = Node(self, "a")
        for _ in range(2):
            second = run("serve", "--dir", a.dir, "--name", "a")
            self.refused(second, DATA, "locked", str(a.dir), f"process {a.process.pid}")
        before = self.id_of(a)
        a.kill()  # and by nothing that outlives it
        a.start()
        self.assertEqual(self.id_of(a), before)

    def test_a_copy_takes_an_id_of_its_own_before_it_writes(self):
        a, b = self.pair()
        before = self.id_of(a)
        for state in ("running", "stopped"):
            if state == "stopped":
                self.assertEqual(a.stop(), DONE)
            copy = self.copied(a, f"copy-of-{state}").start()
            self.assertNotEqual(self.id_of(copy), before)
            self.assertRegex(copy.events(), r"identity\.new .* is a copy: ")
            copy.do("add", "t", f"of the copy of one {state}")
            self.assertEqual(copy.status()["version_vector"][before], 1)
            self.converged(copy, b)
            copy.stop()
        a.start()
        self.assertEqual(self.id_of(a), before)  # the original is not touched by it
        a.do("add", "s", "2")
        self.converged(a, b)
        self.assertEqual(b.value("s"), [1, 2])
        self.assertEqual(b.value("t"), ["of the copy of one running", "of the copy of one stopped"])
        self.assertEqual(b.status()["known_ids"], 4)  # of a, b and the two copies: none is retired
        self.assertRegex(b.do("status"), r"(?m)^ids +4 of 65536$")

    def test_a_restored_directory_takes_a_new_id_and_gets_back_what_it_lacks(self):
        a, b = self.pair()
        before = self.id_of(a)
        a.stop()
        backup = self.place / "backup"
        shutil.copytree(a.dir, backup)
        a.start()
        a.do("add", "s", "2")
        self.converged(a, b)
        a.kill()
        shutil.rmtree(a.dir)
        shutil.copytree(backup, a.dir)
        a.start()
        self.assertNotEqual(self.id_of(a), before)
        a.do("add", "s", "3")
        self.converged(a, b)
        self.assertEqual(a.value("s"), [1, 2, 3])
        self.assertEqual(a.status()["version_vector"][before], 3)  # two adds and a start mark

    def test_a_restored_seller_claims_the_rights_of_its_old_id(self):
        a, b = self.pair()
        a.do("incr", "seats", "10", "--at-least", "0")
        self.converged(a, b)
        a.stop()
        backup = self.place / "backup"
        shutil.copytree(a.dir, backup)
        shutil.rmtree(a.dir)
        shutil.copytree(backup, a.dir)
        a.start()
        self.refused(a.weft("incr", "seats", "-1"), DATA, "bound_exceeded", "10 are of ids", "weft claim")
        whole = json.loads(a.do("get", "seats", "--json"))
        self.assertEqual((whole["rights"], whole["unclaimed_rights"]), (0, 10))
        self.assertIn("weft claim", a.do("status"))
        self.refused(a.weft("claim", "--gone", "b"), DATA, "'b' is not gone")
        self.refused(a.weft("claim", "--gone", "c"), DATA, "never a member 'c'")
        self.assertEqual(a.http("POST", "/v1/claim", json.dumps({"gone": "b"}))[0], 400)
        a.do("claim")
        self.assertEqual(a.do("incr", "seats", "-10"), "0")
        self.assertNotIn("weft claim", a.do("status"))

    def test_what_was_sold_since_a_copy_was_made_is_not_sold_again_by_the_copy(self):
        for number, how in enumerate(("cp", "cp -a", "rsync -a")):
            a = Node(self, f"a{number}")
            before = self.id_of(a)
            a.do("incr", "seats", "10", "--at-least", "0")
            backup = self.place / f"backup{number}"
            shutil.copytree(a.dir, backup, ignore=shutil.ignore_patterns("control.sock"))  # while it runs
            a.do("incr", "seats", "-10")
            a.kill()
            for source in backup.iterdir():
                put_back(how, source, a.dir / source.name)
            a.start()
            self.assertEqual(a.value("seats"), 10, how)
            self.assertNotEqual(self.id_of(a), before, how)
            self.refused(a.weft("incr", "seats", "-1"), DATA, "bound_exceeded", "10 are of ids", "weft claim")

    def test_a_cut_log_is_told_and_the_id_changes(self):
        a, b = self.pair()
        before = self.id_of(a)
        a.do("add", "s", "2")
        self.converged(a, b)
        a.kill()
        log = a.dir / "log-0000000000000000.weft"
        whole = log.read_bytes()
        write_in_place(log, whole[:len(whole) // 4])  # far before what is known to have been durable
        self.refused(run(*a.words[1:]), DATA, "log_damaged", str(log), "weft repair")
        write_in_place(log, whole.rstrip(b"\0")[:-3])  # in what was written last
        # Alone it has lost it; what its peer has of it comes back.
        url = a.words[a.words.index("--peer") + 1]
        a.words[a.words.index("--peer") + 1] = "tcp://127.0.0.1:1"
        a.start()
        self.assertEqual((a.value("s"), a.status()["version_vector"][before]), ([1], 1))
        a.stop()
        a.words[a.words.index("--peer") + 1] = url
        a.start()
        self.assertRegex(a.events(), rf"log\.tail_cut .*{log}")
        self.assertNotEqual(self.id_of(a), before)
        a.do("add", "s", "3")
        self.converged(a, b)
        self.assertEqual(a.value("s"), [1, 2, 3])
        self.assertEqual(a.status()["version_vector"][before], 2)

    def test_a_directory_that_must_hold_a_replica(self):
        config = self.place / "weft.toml"
        config.write_text("must_exist = true\n")
        empty = self.place / "empty"
        empty.mkdir()
        for directory in (empty, self.place / "typo"):
            for words in (["--must-exist"], ["--must-exist", "--repair"], ["--config", config]):
                self.refused(run("serve", "--dir", directory, *words), DATA, "mounted", "--must-exist")
            self.refused(run("repair", "--dir", directory), DATA, "mounted")
        self.assertEqual(list(empty.iterdir()), [])
        self.assertFalse((self.place / "typo").exists())
        a = Node(self, "a")
        a.do("add", "s", "1")
        a.stop()
        a.start("--must-exist")
        self.assertEqual(a.value("s"), [1])

    def test_a_wiped_directory_under_the_same_name(self):
        a, b = self.pair()
        before = self.id_of(a)
        a.kill()
        shutil.rmtree(a.dir)
        a.start()
        self.assertNotEqual(self.id_of(a), before)
        a.do("add", "s", "2")
        self.converged(a, b)
        self.assertEqual(a.value("s"), [1, 2])
        self.assertEqual(b.peer("a")["replica_id"], self.id_of(a))

    def test_a_peer_that_knows_more_of_our_dots_than_we_do(self):
        a, b = self.pair()
        before = self.id_of(a)
        a.stop()
        old = files_of(a)
        a.start()
        a.do("add", "s", "2")
        a.do("add", "s", "3")
        self.converged(a, b)
        a.kill()
        restore_in_place(a, old)
        a.start()
        self.assertNotIn("identity.new", a.events().split("node.stopping")[-1])
        eventually("a new id", lambda: self.id_of(a) != before)
        self.assertRegex(a.events(), r"identity\.changed .*'b' knows operation 4 .*comes back from there")
        self.converged(a, b)
        self.assertEqual(a.value("s"), [1, 2, 3])
        a.do("add", "s", "4")
        self.converged(a, b)
        self.assertEqual(b.value("s"), [1, 2, 3, 4])
        self.assertEqual(b.status()["version_vector"][before], 4)  # three adds and a start mark

    def test_a_fork_heals_by_itself(self):
        a, b = self.pair()
        before = self.id_of(a)
        a.stop()
        old = files_of(a)
        a.start()
        a.do("add", "t", "seen by b")
        self.converged(a, b)
        a.kill()
        b.words[b.words.index("--listen") + 1] = b.url
        b.kill()
        restore_in_place(a, old)
        a.start("--memory-bytes-max", "1MB")
        self.assertEqual(self.id_of(a), before)
        a.do("add", "t", "not seen by b")  # the same dot
        a.process.send_signal(signal.SIGSTOP)
        b.start()
        for number in range(3):  # the state that it takes is over its budget
            b.do("set", f"large{number}", "--file", "-", stdin=b"x" * 500_000)
        a.process.send_signal(signal.SIGCONT)
        eventually("healed", lambda: "reset.done" in a.events())
        self.assertNotEqual(self.id_of(a), before)
        self.converged(a, b)
        self.assertEqual(b.value("t"), ["not seen by b", "seen by b"])
        eventually("active", lambda: a.peer("b")["state"] == b.peer("a")["state"] == "active")

    def cloned(self, node, name):
        """As a cloned virtual machine: nothing tells the directory from the original."""
        clone = self.copied(node, name)
        clone.start()
        clone.stop()
        taken = files_of(clone)[IDENTITY]
        original = files_of(node)[IDENTITY]
        body = taken[20:36] + original[36:44] + taken[44:]
        write_identity(clone.dir / IDENTITY, sealed(taken[:8], struct.unpack("<I", taken[8:12])[0], body))
        return clone

    def test_two_live_nodes_with_one_id_fence_each_other_off(self):
        a, b = self.pair()
        before = self.id_of(a)
        b.words += ["--peer", a.url]
        a.stop()
        clone = self.cloned(a, "clone")
        a.words[a.words.index("--listen") + 1] = a.url
        clone.words[clone.words.index("--peer") + 1] = a.url
        a.start()
        clone.start()
        self.assertEqual(self.id_of(clone), before)

        def refused(one):
            return next((p for p in one.status()["peers"] if "duplicate_replica" in (p["error"] or "")), None)
        told = eventually("the clone is refused", lambda: refused(clone))
        for text in (told["error"], a.events(), clone.events()):
            self.assertIn("duplicate_replica" if text is told["error"] else "two live replicas have the id " + before,
                          text)
            self.assertIn("identity.weft", text)
        self.assertNotEqual(told["state"], "active")
        self.assertIn("identity.weft", clone.do("status"))
        # The remedy, as it says.
        clone.stop()
        (clone.dir / IDENTITY).unlink()
        clone.start()
        self.assertNotEqual(self.id_of(clone), before)
        clone.do("add", "s", "2")
        a.do("add", "s", "3")
        self.converged(a, b, clone)
        self.assertEqual(b.value("s"), [1, 2, 3])

    def test_two_live_nodes_with_one_id_that_both_wrote(self):
        a, hub = self.pair()
        before = self.id_of(a)
        a.stop()
        clone = self.cloned(a, "clone")
        url = clone.words[clone.words.index("--peer") + 1]
        clone.words[clone.words.index("--peer") + 1] = "tcp://127.0.0.1:1"  # nobody is there
        clone.start()
        clone.do("add", "t", "of the clone")
        clone.do("add", "t", "of the clone, too")
        clone.stop()
        self.assertEqual(self.id_of(a.start()), before)
        a.do("add", "t", "of the original")  # the same dot
        self.converged(a, hub)
        clone.words[clone.words.index("--peer") + 1] = url
        clone.start()
        eventually("the fork is told", lambda: "session.blocked" in hub.events() and "dot_reused" in hub.events())
        # The copy gives way, and writes its changes again.
        a.do("add", "t", "more of the original", "--ack", "memory")
        everything = ["more of the original", "of the clone", "of the clone, too", "of the original"]
        eventually("all is at the hub", lambda: hub.value("t") == everything)
        self.converged(a, hub, clone)
        eventually("active", lambda: a.peer("b")["state"] == hub.peer("a")["state"] == "active")

    def test_a_fork_that_cannot_heal_by_itself_is_reset(self):
        a, hub = self.pair()
        a.do("incr", "seats", "1", "--at-least", "0")
        self.converged(a, hub)
        a.stop()
        clone = self.cloned(a, "clone")
        url = clone.words[clone.words.index("--peer") + 1]
        clone.words[clone.words.index("--peer") + 1] = "tcp://127.0.0.1:1"  # nobody is there
        clone.start()
        clone.do("incr", "visits", "10")
        clone.do("incr", "seats", "-1")
        clone.stop()
        a.start().do("incr", "seats", "-1")
        self.converged(a, hub)
        (clone.dir / IDENTITY).unlink()  # so it does not know whether its changes have left
        a.stop()
        clone.words[clone.words.index("--name") + 1] = "a"
        clone.words[clone.words.index("--peer") + 1] = url
        clone.start()
        eventually("the remedy is shown", lambda: "weft reset --from" in clone.do("status"))
        plan = json.loads(clone.do("reset", "--from", "b", "--dry-run", "--json"))
        self.assertEqual((plan["listed"], plan["lost_operations"], plan["void_ids"][0]["member"]), (0, 0, "a"))
        self.assertIn("is linked", clone.weft("reset", "--from", "nobody").err)
        done = clone.weft("reset", "--from", "b")
        self.assertEqual(done.returncode, DATA, done.err)
        self.assertRegex(done.out, "(?s)void changes would be written again.*1 void change listed")
        self.converged(hub, clone)
        self.assertEqual((hub.value("visits"), hub.value("seats")), (10, 0))
        self.assertIn("oversold", clone.do("void"))
        listed = json.loads(clone.do("void", "--json"))
        self.assertEqual(listed["keys"][0]["changes"][0]["amount"], -1)
        self.assertEqual(clone.weft("void", "--retry", listed["change"]).returncode, DATA)
        self.assertIn("1 change dropped", clone.do("void", "--drop", "all"))
        self.assertEqual(clone.do("void", "--json").strip(), "")

    def test_a_third_keeps_both_off(self):
        a, b = self.pair()
        before = self.id_of(a)
        a.stop()
        clone = self.cloned(a, "clone")
        a.start()
        clone.start()
        eventually("kept off", lambda: "duplicate_replica" in a.events() and "duplicate_replica" in clone.events())
        self.assertIn("two live replicas have the id " + before, b.events())
        clone.stop()
        (clone.dir / IDENTITY).unlink()
        clone.start()
        eventually("linked again", lambda: a.peer("b")["state"] == clone.peer("b")["state"] == "active")
        self.converged(a, b)


if __name__ == "__main__":
    main()
