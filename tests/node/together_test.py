#!/usr/bin/env python3
"""The chapters together, as a bike rental uses them. An office holds everything and archives it. Three stations each
hold their own area, where a service speaks Redis. A dashboard asks the office in SQL. Links are cut, a station and
the office are lost, and wrong deletions are undone.

usage: tests/node/together_test.py PATH_TO_WEFT [unittest arguments]"""
import contextlib
import json
import select
import shutil
import socket
import threading

from program import DATA, DONE, Case, Node, eventually, main, run
from redis_wire import Door

SITES = ["site:1", "site:2", "site:3"]
BIKES = 10  # at each station
DAY_S = 86_400


class Line:
    """Carries all links to the office. While it is cut, it closes each connection."""

    def __init__(self, test):
        self.target = None
        self.is_cut = False
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.url = f"tcp://127.0.0.1:{self.listener.getsockname()[1]}"
        test.addCleanup(self.listener.close)
        threading.Thread(target=self.accept, daemon=True).start()

    def lead_to(self, node):
        self.target = ("127.0.0.1", int(node.url.rpartition(":")[2]))

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self.carry, args=(self.listener.accept()[0],), daemon=True).start()

    def carry(self, dialer):
        with dialer, contextlib.suppress(OSError):
            if self.is_cut or not self.target:
                return
            with socket.create_connection(self.target) as dialed:
                while not self.is_cut:
                    for ready in select.select([dialer, dialed], [], [], 0.05)[0]:
                        data = ready.recv(1 << 16)
                        if not data or self.is_cut:
                            return
                        (dialed if ready is dialer else dialer).sendall(data)


class Station(Door):
    """A partial member, and what its service does."""

    def __init__(self, test, area):
        self.area = area
        super().__init__(test, area.replace("site:", "station"), "--join", test.line.url, "--hold", area,
                         "--redis-area", area, "--redis-ack", "disk", listen=None)
        self.do("hold", area)  # waits for the area's state
        self.here("presence put", "dock", "open")

    def here(self, command, *words):
        return self.do(command, *words, "--area", self.area)

    def change(self, *commands):
        answers = self.client().all([["MULTI"], *commands, ["EXEC"]])[-1]
        self.test.assertIsInstance(answers, list)
        self.test.assertEqual([one for one in answers if isinstance(one, str) and one != "OK"], [])

    def rent(self, bike, rider, km):
        self.change(["HSET", f"bike:{bike}", "state", "out"], ["HINCRBY", f"bike:{bike}", "km", km],
                    ["SREM", "free", bike], ["ZINCRBY", "riders", km, rider], ["INCR", "rentals"],
                    ["SET", f"session:{rider}", bike, "EX", DAY_S])


class BikeRental(Case):
    def setUp(self):
        super().setUp()
        self.archive = self.place / "archive"
        self.line = Line(self)
        self.open_office()
        self.stations = [Station(self, area) for area in SITES]
        for number, station in enumerate(self.stations, 1):
            for bike in range(BIKES):
                station.change(["HSET", f"bike:{bike}", "state", "free", "km", 0], ["SADD", "free", bike])
            for bike in range(number):
                station.rent(bike, "ada", 5)
            station.here("put", "ticket:1", '{"what":"flat tyre","hours":1}', "--type", "remove_wins_map")
            self.office.do("index add", "bike:", "state", "--area", station.area)
        self.settled()

    def open_office(self):
        # Without --advertise the stations would learn the office's own port, and dial around the line.
        self.office = Node(self, "office", "--advertise", self.line.url, "--archive", self.archive,
                           "--archive-interval", "0.2")
        self.line.lead_to(self.office)

    def lose(self, node):
        node.kill()
        shutil.rmtree(node.dir)

    def cut(self):
        self.line.is_cut = True
        eventually("no station is linked", lambda: all(s.peer("office")["state"] == "failed" for s in self.stations))

    def settled(self):
        """Waits until each station and the office are equal in the station's area."""
        def state(node, area):
            status = node.http("GET", f"/v1/status?area={area}")[1]
            return status.get("version_vector"), status.get("digest")
        for one in self.stations:
            eventually(f"{one.area} is equal", lambda: state(one, one.area) == state(self.office, one.area))

    def rows(self, node, area, query):
        status, answer = node.http("POST", f"/v1/sql?area={area}", query)
        self.assertEqual(status, 200, answer)
        return answer["rows"]

    def dashboard(self):
        """The bikes that are out at each site, and their kilometres. A query reads one area, so each is asked."""
        return [self.rows(self.office, area, "select count(*), sum(km) from bike where state = 'out'")[0]
                for area in SITES]

    def uses_the_index(self, node, area):
        plan = node.do("sql", "--plan", "select key from bike where state = 'out'", "--area", area)
        return "index" in plan and "all keys" not in plan

    def docks(self, area):
        members = self.office.http("GET", f"/v1/presence?area={area}")[1]["members"]
        return {one["member"]: one["entries"]["dock"] for one in members}

    def exported(self, node, area):
        return node.do("export", "--area", area).splitlines()

    def test_the_office_sees_all_stations_and_each_station_only_itself(self):
        first, second, _ = self.stations
        self.assertEqual(self.dashboard(), [[1, 5], [2, 10], [3, 15]])
        for node in (self.office, first):
            eventually("the index is ready", lambda: self.uses_the_index(node, first.area))
        self.refused(first.weft("sql", "select * from bike", "--area", second.area), DATA, "not_held", "office")
        eventually("the station is present in its area", lambda: self.docks(second.area) == {"station2": "open"})

        first.rent(7, "bob", 1)
        self.settled()
        sessions = "select key from session order by key"
        self.assertEqual(self.rows(self.office, first.area, sessions), [["session:ada"], ["session:bob"]])
        self.assertEqual(first("PEXPIRE", "session:bob", 50), 1)
        eventually("the session has ended", lambda: self.rows(self.office, first.area, sessions) == [["session:ada"]])
        eventually("it has ended at the station", lambda: first("GET", "session:bob") is None)

    def test_both_sides_of_a_cut_go_on_and_merge(self):
        first = self.stations[0]
        self.cut()
        first.rent(5, "bob", 8)
        self.assertEqual(first("HINCRBY", "ticket:1", "hours", 2), 3)
        first.here("presence put", "dock", "full")
        for words in (("incr", "rentals", 100), ("incr", "bike:5", 2, "--field", "km"), ("delete", "ticket:1"),
                      ("incr", "riders", 4, "--field", "ada")):
            self.office.do(*words, "--area", first.area)
        self.assertEqual(self.dashboard()[0], [1, 5])
        self.assertGreater(first.http("GET", f"/v1/areas/{first.area}")[1]["only_here"], 0)

        self.line.is_cut = False
        self.settled()
        self.assertEqual(self.dashboard(), [[2, 15], [2, 10], [3, 15]])
        self.assertEqual(first("GET", "rentals"), b"102")
        self.assertEqual(first("ZRANGE", "riders", 0, -1, "WITHSCORES"), [b"bob", b"8", b"ada", b"9"])
        self.assertEqual(first("EXISTS", "ticket:1"), 0, "the edit of a deleted document leaves no scrap")
        eventually("the newest presence has come", lambda: self.docks(first.area) == {"station1": "full"})

    def test_a_new_machine_replaces_a_lost_station(self):
        area = SITES[1]
        before = self.exported(self.stations[1], area)
        self.lose(self.stations[1])
        new = self.stations[1] = Station(self, area)
        self.assertEqual(self.exported(new, area), before)
        self.assertEqual([json.loads(line)["name"] for line in new.do("areas", "--json").splitlines()], [area])
        self.assertGreater(new("TTL", "session:ada"), 0)
        eventually("the new machine has built the index", lambda: self.uses_the_index(new, area))

        new.rent(9, "ada", 1)
        self.settled()
        self.assertEqual(self.office.value("rentals", "--area", area), 3)
        self.assertEqual(self.dashboard(), [[1, 5], [3, 11], [3, 15]])

    def test_a_restored_office_gets_from_the_stations_what_the_archive_lacks(self):
        first, second, third = self.stations
        self.office.do("set", "balance", 900, "--area", "accounts")  # no station holds this area
        self.office.do("backup", self.archive)
        first.rent(6, "bob", 2)  # the archive may have this one
        self.settled()
        self.line.target = None  # another process may get the port
        self.lose(self.office)
        second.rent(6, "bob", 3)
        third.here("delete", "ticket:1")

        restored = run("restore", self.archive, "--dir", self.office.dir, "--replace", "office")
        self.assertEqual(restored.returncode, DONE, restored.err)
        self.open_office()
        self.settled()
        self.assertEqual(self.dashboard(), [[2, 7], [3, 13], [3, 15]])
        self.assertEqual([self.office.value("rentals", "--area", area) for area in SITES], [2, 3, 3])
        self.assertEqual([self.rows(self.office, area, "select count(*) from ticket") for area in SITES],
                         [[[1]], [[1]], [[0]]])
        self.assertEqual(self.office.value("balance", "--area", "accounts"), 900)
        eventually("the index is back", lambda: self.uses_the_index(self.office, first.area))
        eventually("presence is back", lambda: self.docks(third.area) == {"station3": "open"})
        self.office.do("backup", self.archive)
        self.assertIn("4 of 4 areas: good", run("backups", "verify", self.archive).out)

    def test_a_wrong_deletion_at_the_office_is_undone_as_its_message_says(self):
        third = self.stations[2]
        told = self.office.weft("delete", "--prefix", "bike:", "--area", third.area, "--yes")
        self.settled()
        self.assertEqual(third("KEYS", "bike:*"), [])
        third.change(["HSET", "bike:new", "state", "out", "km", 1])
        self.settled()

        advice = (told.out + told.err).partition("to bring them back: weft ")[2]
        self.office.do(*advice.split())
        self.settled()
        self.assertEqual(len(third("KEYS", "bike:*")), BIKES + 1)
        self.assertEqual(self.dashboard(), [[1, 5], [2, 10], [4, 16]])

    def test_a_flushdb_at_a_station_is_undone_at_the_office(self):
        second = self.stations[1]
        second.change(*(["HSET", f"ride:{n}", "km", n] for n in range(1000)))  # so FLUSHDB takes several changes
        self.settled()
        before = self.exported(second, second.area)
        self.office.do("backup", self.archive, "--name", "evening")
        self.assertEqual(second("FLUSHDB"), "OK")
        self.assertEqual(second("SET", "notice", "closed"), "OK")
        self.settled()
        self.assertEqual(self.dashboard(), [[1, 5], [0, None], [3, 15]])

        revert = ("revert", "--all", "--deleted", "--to", "evening", "--area", second.area)
        self.assertRegex(self.office.do(*revert, "--dry-run"), r"station2 +deleted")
        self.office.do(*revert, "--yes")
        self.settled()
        self.assertEqual(self.dashboard(), [[1, 5], [2, 10], [3, 15]])
        self.assertEqual(second("GETDEL", "notice"), b"closed")
        # An export has the types and the moments of expiry, too.
        self.assertEqual(self.exported(second, second.area), before)


if __name__ == "__main__":
    main()
