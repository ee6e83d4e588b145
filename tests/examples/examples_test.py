#!/usr/bin/env python3
"""Runs the example programs and reads what they print. usage: examples_test.py BUILD-FOLDER [unittest arguments]"""
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import threading
import unittest

BUILD = os.path.abspath(sys.argv.pop(1))
ROOT = pathlib.Path(__file__).resolve().parents[2]
INSPECTIONS = ROOT / "examples/inspections"
PATIENCE_S = 600  # only ends a program that hangs: the simulations compute for long under sanitizers


def program(name):
    return os.path.join(BUILD, "example_" + name)


class Examples(unittest.TestCase):
    def setUp(self):
        # Short, because the path of a socket may have 107 bytes.
        self.place = tempfile.mkdtemp(prefix="weft-examples-", dir="/tmp")
        self.addCleanup(shutil.rmtree, self.place, ignore_errors=True)

    def start(self, name, *arguments, stdin=subprocess.DEVNULL):
        """All files of the program are in this test's own directory."""
        process = subprocess.Popen([program(name), *arguments], stdin=stdin, stdout=subprocess.PIPE,
                                   stderr=subprocess.PIPE, text=True, cwd=self.place,
                                   env={**os.environ, "TMPDIR": self.place})
        self.enterContext(process)
        self.addCleanup(process.kill)
        return process

    def lines_of(self, process):
        """What it prints until it ends, which must be with status 0."""
        try:
            out, err = process.communicate(timeout=PATIENCE_S)
        except subprocess.TimeoutExpired:
            process.kill()
            self.fail(f"{process.args} did not end within {PATIENCE_S} s: {process.communicate()}")
        self.assertEqual(process.returncode, 0, f"{process.args} printed {out!r}\n{err.rstrip()}")
        return out.splitlines()

    def output(self, name, *arguments):
        return self.lines_of(self.start(name, *arguments))

    def test_counter_adds_both_and_keeps_it(self):
        self.assertEqual(self.output("counter"), ["berlin has 7", "after a restart: 7"])

    def test_inventory_never_sells_an_eleventh_seat(self):
        lines = self.output("inventory")
        self.assertIn("north again: bound_exceeded", lines)
        self.assertEqual(lines[-1], "10 seats sold, 0 left")

    def test_a_simulated_till_keeps_its_sale(self):
        self.assertEqual(self.output("simulator"), ["the shop counts 3"])

    def test_history_and_undo(self):
        self.assertEqual(self.output("history"), [
            "office wrote job:1", "Undo Finish", "planned", "'job:1' field 'state' was changed by somebody else", "0",
            "Drag", "Ada cancelled it"])

    def test_the_inspections_pass_their_own_tests(self):
        self.assertEqual(self.output("inspections_tests"), ["60 runs passed, 0 failed"])

    def play(self, folder):
        return subprocess.run([sys.executable, folder / "play.py", program("inspections_office"),
                               program("inspections_tablet")], capture_output=True, encoding="utf-8")

    def test_a_day_of_inspections(self):
        played = self.play(INSPECTIONS)
        self.assertEqual(played.returncode, 0, played.stdout + played.stderr)
        self.assertIn("logged out, and erased the data", played.stdout)

    def test_a_wrong_answer_ends_the_day(self):
        shutil.copy(INSPECTIONS / "play.py", self.place)
        pathlib.Path(self.place, "day.txt").write_text("office> revoke nobody\n")
        played = self.play(pathlib.Path(self.place))
        self.assertEqual(played.returncode, 1)
        self.assertIn("answered: error: not_found", played.stderr)

    def test_the_second_tutorial_quotes_the_inspections(self):
        sources = " ".join(word for file in INSPECTIONS.glob("*.*") for word in file.read_text("utf-8").split())
        blocks = re.findall(r"```(?:cpp|text)\n(.*?)```", (ROOT / "docs/device-tutorial.md").read_text("utf-8"), re.S)
        self.assertGreater(len(blocks), 20)
        self.assertEqual([block for block in blocks if " ".join(block.split()) not in sources], [])

    def test_a_fleet_goes_round_a_dead_relay_and_is_restored(self):
        lines = self.output("fleet")
        relay = re.search(r"the relay (r\d) dies", "\n".join(lines))[1]
        after = lines[lines.index(f"the depot has the report; the fleet has gone round {relay}") + 1:]
        self.assertCountEqual(map(str.strip, after[:5]), {"depot", "r1", "r2", "r3", "r4", "r5"} - {relay})
        self.assertEqual(after[5:], ["the restored depot reads: r4 has the task, and the speed limit is 5"])

    def test_the_fleet_passes_its_own_tests(self):
        self.assertEqual(self.output("fleet_tests"), ["the fleet's tests have passed"])

    def test_the_pages_on_fleets_and_resolvers_quote_tested_code(self):
        files = [*ROOT.glob("examples/robots/fleet*"), ROOT / "tests/c/cases.c"]
        sources = "".join(word for file in files for word in file.read_text("utf-8").split())
        pages = "".join((ROOT / "docs" / name).read_text("utf-8") for name in ("fleet-tutorial.md", "resolvers.md"))
        blocks = re.findall(r"```(?:cpp|c)\n(.*?)```", pages, re.S)
        self.assertGreater(len(blocks), 15)
        self.assertEqual([block for block in blocks if "".join(block.split()) not in sources], [])

    def test_three_plans_are_compared(self):
        lines = self.output("compare")
        self.assertEqual([line.split()[:2] for line in lines[1:]], [["mesh", "1225"], ["star", "49"], ["tree", "49"]])

    def test_each_gateway_holds_its_own_site(self):
        self.assertEqual([line.strip() for line in self.output("sites") if line.startswith(" ")], [
            "office reads site:2: 20 pumps", "gw1 reads site:2: not_held",
            "gw2 reads site:2: 25 pumps", "office reads site:2: 20 pumps",
            "office reads site:2: 25 pumps",
            "gw3 reads site:3: 30 pumps",
            "gw1 reads site:2: 26 pumps", "office reads site:1: 9 pumps",
            "gw1 reads site:2: not_held", "office reads site:2: 26 pumps"])

    def test_two_people_write_one_note(self):
        self.assertEqual(self.output("notes", self.place),
                         ["Meet at the harbour at one.", "Meet at the harbour at noon.", "both have 2 things to buy",
                          'tagged trip: "Boat"', 'tagged trip: "Tax"'])

    def test_two_people_rearrange_one_robot(self):
        merged = ["  Body", "    Arm", "      Hand", "        Camera"]
        self.assertEqual(self.output("scene", self.place), [
            "At first:", "  Body", "    Camera", "    Arm", "      Hand",
            "Bob's move was the later one, and has yielded:", *merged,
            "removed part:camera at 0 below part:hand", "removed part:hand at 0 below part:arm",
            "inserted part:hand at 0 below part:arm", "inserted part:camera at 0 below part:hand",
            "Ann sees:", *merged])

    def test_two_versions_of_a_till_keep_what_the_other_wrote(self):
        self.assertEqual([line.strip() for line in self.output("shop") if line.startswith(" ")], [
            "shop:north order:1 Ada: 2 tea at 350; 1 cake at 420",
            "shop:north order:2 Bob: 1 tea at 350",
            "shop:south order:1 Cyd: 3 cake at 420",
            "total 2730 cents; in stock 17 tea, 16 cake",
            "9 more cakes: bound_exceeded",
            "shop:north order:1 Ada Lovelace: 3 tea at 300 (regular guest); 1 cake at 420",
            "shop:south order:1 Cyd: 3 cake at 420",
            "total 2580 cents; in stock 15 tea, 16 cake",
            "the old till bills Ada Lovelace 13.20 euros"])

    def test_conflicts_under_each_strategy(self):
        lines = self.output("conflicts")
        ours, theirs = '"Spreeathen"', '"Berlin an der Spree"'

        def siblings(one, other):
            return [f"  sibling  {one} of berlin (eu)", f"  sibling  {other} of oslo (north)"]

        def resolved(rule, reads, strategy, written=(ours, theirs)):
            return [rule, *siblings(*written), f"  reads    {reads}",
                    f"  audit    write_write resolved by {strategy}: {reads}"]

        self.assertEqual(lines, [
            *resolved("last_writer_wins", theirs, "last_writer_wins"),
            *resolved("priority(eu) > last_writer_wins", ours, "priority(eu)"),
            *resolved("dominance > last_writer_wins", theirs, "last_writer_wins"),
            *resolved("min", theirs, "min"),
            *resolved("max", ours, "max"),
            *resolved("union", f"{theirs} and {ours}", "union"),
            *resolved("longest", theirs, "longest"),
            "manual", *siblings(ours, theirs), f"  reads    {ours}",
            "  audit    write_write waits by manual: nothing",
            f"  audit    write_write settled by manual of Ada: {ours}",
            *resolved("max", "120", "max", (120, 45)),
            *resolved("sum", "165", "sum", (120, 45)),
            *resolved("average > manual", "82.5", "average", (120, 45)),
            *resolved("dominance > min", "45", "min", (120, 45)),
        ])

    def chat(self, name, other, *lines):
        with tempfile.TemporaryFile("w+") as typed:
            typed.writelines(f"{line}\n" for line in lines)
            typed.seek(0)
            urls = [f"unix:{self.place}/{who}.sock" for who in (name, other)]
            return self.start("chat", f"{self.place}/{name}", name, *urls, stdin=typed)

    def test_chat_between_two_processes(self):
        ann, bob = self.chat("ann", "bob", "hello from ann"), self.chat("bob", "ann", "hello from bob")
        self.assertEqual(self.lines_of(ann), ["bob: hello from bob", "bob: bye"])
        self.assertEqual(self.lines_of(bob), ["ann: hello from ann", "ann: bye"])

    def test_chat_prints_lines_that_came_before_its_subscription(self):
        said = ["ann: yes", "ann: no", "ann: yes", "ann: bye"]
        ann, bob = self.chat("ann", "bob", "yes", "no", "yes"), self.chat("bob", "ann")
        self.assertEqual(self.lines_of(bob), said)
        self.assertEqual(self.lines_of(ann), ["bob: bye"])
        # In a directory that is opened again, all of them came before.
        again = self.chat("bob", "ann")
        limit = threading.Timer(PATIENCE_S, again.kill)
        limit.start()
        self.addCleanup(limit.cancel)
        self.assertEqual([again.stdout.readline().rstrip() for _ in said], said)

    def test_all_robots_show_and_no_task_is_left(self):
        *floor, legend, news, counts = self.output("robots", "6")
        self.assertRegex(legend, r"^Ada: \S+  Bob: \S+  Cyd: \S+  Dee: ")
        self.assertRegex(news, r"has done task:|has expired")
        self.assertIn("D", "".join(floor))
        self.assertNotIn("*", "".join(floor))
        self.assertRegex(counts, r"^6 tasks: [0-6] done, [0-6] expired$")

    def test_a_line_of_the_applications_own(self):
        self.assertEqual(self.output("own_line"), ["the shore counts 7 waves"])

    def test_a_radio_beside_tcp_whose_whole_transport_is_in_the_manual(self):
        self.assertEqual(self.output("radio"), ["the office counts 7 waves"])
        transport = (ROOT / "examples/radio/transport.hpp").read_text()
        self.assertLessEqual(len(transport.splitlines()), 40)
        self.assertIn(transport[transport.index("// Joins"):], (ROOT / "docs/transports.md").read_text())

    def test_a_device_from_invitation_to_revocation(self):
        self.assertEqual(self.output("devices"), ["milk costs 1.20", "the till hears: revoked"])

    def test_the_sync_indicator_and_the_logout(self):
        self.assertEqual(self.output("pending"), ["offline, unsent changes: 1", "0", "1"])

    def test_attachments(self):
        self.assertEqual(self.output("attachments"), ["The pump leaks."])

    def test_finding(self):
        self.assertEqual(self.output("finding"), ["3 sites", "page: alter Hof; Ölmühle;", "page: Zeche;"])

    def test_trees_of_records(self):
        for _ in range(2):  # the second run finds the data of the first
            self.assertEqual(self.output("trees"), ["Body", "  Head", "  Arm", "    Hand", "      Camera"])

    def test_event_loop(self):
        self.assertEqual(self.output("event_loop"), ["sale 1 is on the disk", "sale 2 is on the disk"])

    def test_readme(self):
        for _ in range(2):  # the second run finds the data of the first
            self.assertEqual(self.output("readme"), ["Fix the old pump today, 45 minutes"])


if __name__ == "__main__":
    unittest.main()
