#!/usr/bin/env python3
"""--rate, --first, and what the status says of a link.

usage: tests/node/lines_test.py PATH_TO_WEFT [unittest arguments]"""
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

    def test_wrong_settings_are_refused(self):
        serve = ("serve", "--dir", self.place / "a")
        for rate in ("20", "64kbit", "64kb/s", "fast"):
            self.refused(run(*serve, "--rate", rate), 1, "bytes a second", "20KB")
        self.refused(run(*serve, "--first", "no name"), 1, "--first")
        config = self.place / "weft.toml"
        config.write_text("rate = 20\n")
        self.refused(run(*serve, "--config", config), 1, "weft.toml:1", "at least 1KB")


if __name__ == "__main__":
    main()
