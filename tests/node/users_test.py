#!/usr/bin/env python3
"""Nodes of several users on one machine: services, root, and members of one group. As root.

usage: tests/node/users_test.py PATH_TO_WEFT [unittest arguments]"""
import os
import re
import shutil
import subprocess
import unittest

from program import DATA, NO_NODE, PATIENCE_S, WEFT, Case, Node, clean_environment, eventually, main, run

SERVICE = "nobody"
GROUP = "games"


def as_user(name, *groups):
    groups = [f"--groups={','.join(groups)}"] if groups else ["--clear-groups"]
    return ["setpriv", f"--reuid={name}", "--regid=nogroup", *groups]


def run_as(user, *words):
    return subprocess.run([str(w) for w in [*as_user(user), WEFT, *words]], capture_output=True, text=True,
                          timeout=PATIENCE_S, env=clean_environment())


@unittest.skipUnless(os.geteuid() == 0, "only root can be several users")
class Users(Case):
    def setUp(self):
        super().setUp()
        self.place.chmod(0o755)

    def home_of(self, user, name):
        home = self.place / name
        home.mkdir()
        shutil.chown(home, user)
        return home

    def service(self):
        """A node that was in use and has ended."""
        self.home_of(SERVICE, "a")
        node = Node(self, "a", under=as_user(SERVICE))
        node.do("set", "x", "1")
        node.do("primary enable")
        self.assertEqual(node.stop(), 0)
        return node

    def test_a_common_group_gets_only_what_a_folder_shares_with_it(self):
        for name, mode, of_folders, of_socket in (("own", 0o755, 0o700, 0o600), ("shared", 0o2775, 0o750, 0o660)):
            home = self.home_of(SERVICE, name)
            shutil.chown(home, group="nogroup")
            home.chmod(mode)
            node = Node(self, f"{name}/data", "--redis", f"unix:{home}/redis.sock",
                        under=["sh", "-c", 'umask 022; exec "$@"', "sh", *as_user(SERVICE)])
            node.do("set", "x", "1")
            node.do("backup", home / "backups")
            self.assertEqual([(home / one).stat().st_mode & 0o777 for one in ("data", "backups", "redis.sock")],
                             [of_folders, of_folders, of_socket])

    def test_what_root_writes_belongs_to_the_service(self):
        node = self.service()
        by_hand = Node(self, "a")
        by_hand.do("set", "x", "2")
        said = run_as(SERVICE, "get", "x", "--dir", node.dir)
        self.assertEqual((said.stdout, said.stderr), ("2\n", ""))
        self.assertEqual(by_hand.stop(), 0)
        self.assertEqual({path.owner() for path in node.dir.rglob("*")}, {SERVICE})
        node.start()
        self.assertEqual(node.do("get", "x"), "2")

    def test_a_file_that_root_left_is_named_with_the_command_that_gives_it_back(self):
        node = self.service()
        left = [path for path in node.dir.iterdir() if path.name != "control.sock"]
        self.assertGreater(len(left), 3)
        for path in [node.dir, *left]:
            with self.subTest(path.name):
                shutil.chown(path, "root", "root")
                path.chmod(0o700)
                said = run_as(SERVICE, "serve", "--dir", node.dir, "--name", "a")
                self.assertEqual(said.returncode, DATA, said.stderr)
                self.assertIn(f"{path} belongs to 'root'", said.stderr)
                command = re.search(r"as root: (.*)", said.stderr).group(1)
                self.assertEqual(command, f"chown -R {SERVICE} {node.dir}")
                subprocess.run(["sh", "-c", command], check=True)
                node.start()
                self.assertEqual(node.do("get", "x"), "1")
                self.assertEqual(node.stop(), 0)

    def test_an_archive_that_is_to_be_made_for_a_service_is_named_with_the_command_that_makes_it(self):
        self.home_of(SERVICE, "a")
        for archive in (self.place / "shared", self.place / "srv" / "shared"):
            with self.subTest(archive):
                node = Node(self, "a", "--archive", archive, "--archive-interval", "0.1", under=as_user(SERVICE))
                node.do("set", "x", "1")
                command = eventually("it says what to do", lambda: re.search(
                    f"as root: (.* {re.escape(str(archive))});", node.events())).group(1)
                self.assertEqual(command, f"install -d -o {SERVICE} {archive}")
                subprocess.run(["sh", "-c", command], check=True)
                eventually("the archive has all", lambda: node.status()["archive"]["waiting"]["operations"] == 0)
                self.assertEqual(node.stop(), 0)

    def test_the_files_that_commands_of_root_write_belong_to_whose_folder_it_is(self):
        home = self.home_of(SERVICE, "files")
        node = Node(self, "a")
        run("secret", "new", home / "secret")
        node.do("token create", "x", "--file", home / "token")
        node.do("bundle", home / "bundle")
        (home / "kept").touch()
        node.do("bundle", home / "kept")  # which is root's already
        self.assertEqual({path.name: path.owner() for path in home.iterdir()},
                         {"secret": SERVICE, "token": SERVICE, "bundle": SERVICE, "kept": "root"})

    def test_a_secret_of_another_user_is_named(self):
        home = self.home_of(SERVICE, "a")
        for option, name in (("--secret", "secret"), ("--config", "weft.toml"), ("--key-file", "key")):
            path = self.place / name
            path.write_text("")
            path.chmod(0o600)
            with self.subTest(option):
                said = run_as(SERVICE, "serve", "--dir", home, "--archive", home / "archive", option, path)
                self.assertNotEqual(said.returncode, 0)
                self.assertIn(f"as root: chown {SERVICE} {path}", said.stderr)

    def test_who_may_not_ask_a_node_hears_who_may(self):
        node = Node(self, "a")
        node.dir.chmod(0o755)
        said = run_as(SERVICE, "status", "--dir", node.dir)
        self.assertEqual(said.returncode, NO_NODE)
        self.assertIn("only 'root'", said.stderr)

    def test_a_group_shares_an_archive(self):
        for mode in (0o2770, 0o770):
            archive = self.place / f"archive{mode}"
            archive.mkdir()
            shutil.chown(archive, "root", GROUP)
            archive.chmod(mode)
            members = []
            for user in ("daemon", "bin", "root"):
                name = f"{user}{mode}"
                self.home_of(user, name)
                members.append(Node(self, name, "--archive", archive, "--archive-interval", "0.1",
                                    "--trust-local-users", *(["--join", members[0].url] if members else []),
                                    cluster=f"c{mode}",
                                    under=["sh", "-c", 'umask 077; exec "$0" "$@"', *as_user(user, GROUP)]))
            for number, node in enumerate(members):
                node.do("set", f"k{number}", "1")
                node.do("backup", archive)
            for user in ("daemon", "bin"):
                said = subprocess.run([*as_user(user, GROUP), WEFT, "backups", "verify", archive], text=True,
                                      capture_output=True, timeout=PATIENCE_S, env=clean_environment())
                self.assertEqual(said.returncode, 0, said.stdout + said.stderr)
            for path in archive.rglob("*"):
                self.assertEqual(path.group(), GROUP, path)
                self.assertEqual(path.stat().st_mode & 0o7777, 0o2770 if path.is_dir() else 0o640, path)

    def test_data_of_another_user_goes_on_once_it_is_given(self):
        """As systemd does with the data of a dynamic user, once the unit names a user of its own."""
        self.home_of("daemon", "a")
        before = Node(self, "a", under=as_user("daemon"))
        before.do("set", "x", "1")
        known = before.status()["replica_id"]
        self.assertEqual(before.stop(), 0)
        before.dir.rename(self.place / "weft")
        (self.place / "weft").rename(before.dir)
        for path in [before.dir, *before.dir.rglob("*")]:
            shutil.chown(path, SERVICE)
        after = Node(self, "a", under=as_user(SERVICE))
        self.assertEqual(after.do("get", "x"), "1")
        self.assertEqual(after.status()["replica_id"], known)


if __name__ == "__main__":
    main()
