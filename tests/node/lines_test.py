#!/usr/bin/env python3
"""--rate, --first, and what the status says of a link.

usage: tests/node/lines_test.py PATH_TO_WEFT [unittest arguments]"""
import json
import random

from program import Case, Node, eventually, main, run


class Lines(Case):
    def test_an_alarm_passes_an_upload_that_the_status_shows_and_that_outlives_its_sender(self):
        config = self.place / "weft.toml"
        config.write_text('rate = "4KB/s"\nfirst = ["alarms"]\n')
        office = Node(self, "office")
        gateway = Node(self, "gateway", "--peer", office.url, "--config", config)
        eventually("a link", lambda: gateway.status()["links"])
        gateway.do("set", "photo", "--file", "-", stdin=b"\xff" + random.Random(1).randbytes(1_000_000))
        eventually("a rate", lambda: any(link["bytes_per_s"] for link in gateway.status()["links"]))
        gateway.do("set", "fire", "true", "--area", "alarms")
        eventually("the alarm", lambda: office.weft("get", "fire", "--area", "alarms").out == "true\n")

        [link] = gateway.status()["links"]
        self.assertEqual((link["peer"], link["pieces"]), ("office", True))
        self.assertTrue(0 < link["waiting_bytes"] < 1_010_000 and link["remaining_ms"] > 0, link)
        self.assertRegex(gateway.do("status"), r"WAITING +TIME LEFT\noffice .*\d (s|min)")

        gateway.kill()
        gateway.start("--rate", "0", "--first", "", "--first", "alarms")
        self.converged(office, gateway)
        eventually("that nothing waits", lambda: [one["waiting_bytes"] for one in gateway.status()["links"]] == [0])

    def test_a_metered_gateway_takes_a_difference_and_counts_its_bytes(self):
        config = self.place / "weft.toml"
        config.write_text('line = "metered"\ncatch_up = "auto"\nkeep_alive_s = "2m"\n')
        office = Node(self, "office")
        for seed in range(20):
            office.do("set", "photo", "--file", "-", stdin=b"\xff" + random.Random(seed).randbytes(20_000))
        gateway = Node(self, "gateway", "--join", office.url, "--config", config)
        self.converged(office, gateway)
        self.assertEqual(gateway.do("link redial"), "dialing")
        eventually("the count", lambda: [20_000 < one["month_bytes"] < 60_000 for one in office.status()["usage"]]
                   == [True])
        gateway.kill()
        eventually("that it is away", lambda: not office.status()["links"])
        self.assertRegex(office.do("status"), r"(?s)all is well.*TODAY +THIS MONTH\ngateway ")

    def test_a_simulation_shows_the_lag_and_the_bytes_of_lines(self):
        file, picture = self.place / "fleet.toml", self.place / "fleet.svg"
        scenario = ('simulation = {seconds = 60, loss_percent = 2.5}\nplan = {kind = "star", hub = "depot"}\n'
                    'member = [{name = "depot", changes_per_minute = 60}, {name = "van", count = 2, metered = true}]\n'
                    'line = [{member = "van", kbit_per_s = 9.6, delay_ms = 300},'
                    ' {member = "van-2", break_every_s = 30, break_s = 15}]\n')
        file.write_text(scenario)
        found = json.loads(run("topology", "simulate", file, "--json", "--svg", picture).out)["members"]
        self.assertTrue(300 < max(found["van-1"]["lag_ms"]) < 5_000 < max(found["van-2"]["lag_ms"]), found)
        self.assertGreater(sum(found["van-1"]["bytes"]), 6_000)
        self.assertEqual(picture.read_text().count("<polyline"), 6)
        file.write_text(scenario.replace("van-2", "bus"))
        self.assertIn("no member is named 'bus'", run("topology", "simulate", file).err)

    def test_wrong_settings_are_refused(self):
        serve = ("serve", "--dir", self.place / "a")
        for rate in ("20", "64kbit", "64kb/s", "fast"):
            self.refused(run(*serve, "--rate", rate), 1, "bytes a second", "20KB")
        self.refused(run(*serve, "--line", "thin"), 1, "metered")
        self.refused(run(*serve, "--first", "no name"), 1, "--first")
        config = self.place / "weft.toml"
        config.write_text("rate = 20\n")
        self.refused(run(*serve, "--config", config), 1, "weft.toml:1", "at least 1KB")


if __name__ == "__main__":
    main()
