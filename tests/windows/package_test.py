#!/usr/bin/env python3
"""The packages for Windows, under Wine and outside the checkout.

usage: tests/windows/package_test.py WEFT_OF_LINUX FOLDER_OF_PACKAGES [unittest arguments]"""
import concurrent.futures
import contextlib
import os
import pathlib
import re
import shutil
import socket
import ssl
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests/node"))
from program import NO_NODE, PATIENCE_S, USAGE, Case, Node, main, run
from proxy import web_certificate

PACKAGES = pathlib.Path(sys.argv.pop(1)).resolve()
TOOLS = ROOT / "build/windows-root"
PYTHON = TOOLS / "conda/python.exe"


class Package(Case):
    def setUp(self):
        super().setUp()
        shutil.unpack_archive(next(PACKAGES.glob("*-windows-*.zip")), self.place)
        self.unpacked = next(self.place.glob("weft-*"))
        self.weft = self.unpacked / "bin/weft.exe"

    def wine(self, *words, status=0, **variables):
        """Without the toolchain's DLLs in the path."""
        # Wine's desktop would inherit the pipes of the program that starts it, and keep them open.
        variables["WINEDLLOVERRIDES"] = "explorer.exe="
        done = subprocess.run([TOOLS / "bin/run", *words], cwd=self.place, input="", capture_output=True,
                              encoding="utf-8", errors="replace", env={**os.environ, "WINEPATH": "", **variables},
                              timeout=20 * PATIENCE_S)
        text = done.stdout + done.stderr
        self.assertEqual(done.returncode, status, text)
        return text

    def serve(self):
        node = self.enterContext(subprocess.Popen([TOOLS / "bin/run", self.weft, "serve", "--dir", "node"],
                                                  cwd=self.place, stdout=subprocess.PIPE))
        self.addCleanup(node.kill)
        self.assertIn(b"ready: ", node.stdout.readline())

    def test_the_commands_work_beside_a_node_of_linux(self):
        run("secret", "new", self.place / "secret")
        hub = Node(self, "hub", "--secret", self.place / "secret", listen="tls://127.0.0.1:0")
        said = self.wine(PYTHON, self.unpacked / "check.py", "--peer", hub.url, "--secret", "secret")
        self.assertIn("all checks passed", said)
        self.assertEqual([hub.value("/東京"), hub.value("visits"), hub.value("sold", "--area", "sales")],
                         ["Tee für zwei", 7, 1])

    def test_the_check_needs_no_other_machine(self):
        self.assertIn("all checks passed", self.wine(PYTHON, self.unpacked / "check.py"))

    def test_a_false_server_gets_no_token(self):
        context, _ = web_certificate(self.place)
        context.maximum_version = ssl.TLSVersion.TLSv1_3

        def listen(door):
            with door, context.wrap_socket(door.accept()[0], server_side=True) as secured:
                with contextlib.suppress(ConnectionError):
                    return secured.recv(1000)

        door = socket.create_server(("127.0.0.1", 0))
        door.settimeout(PATIENCE_S)
        self.serve()
        file = self.place / "node/control.port"
        file.write_text(re.sub(r"port \d+", f"port {door.getsockname()[1]}", file.read_text()))
        with concurrent.futures.ThreadPoolExecutor() as pool:
            heard = pool.submit(listen, door)
            self.assertIn("another key", self.wine(self.weft, "status", "--dir", "node", status=NO_NODE))
            self.assertFalse(heard.result())

    def test_a_runbook_runs_commands(self):
        self.serve()
        (self.place / "greet.toml").write_text('[[step]]\nname = "greet"\nweft = ["set", "greeting", "to 東京"]\n')
        self.wine(self.weft, "dr", "run", "greet.toml", "--dir", "node")
        self.assertEqual(self.wine(self.weft, "get", "greeting", "--dir", "node"), "to 東京\n")

    def test_commands_say_what_they_cannot_do(self):
        for words in (["edit", "k"], ["stdio"], ["primary", "run", "--", "pay"]):
            self.assertIn("needs Linux", self.wine(self.weft, "--dir", ".", *words, status=USAGE))
        self.assertIn("at お店/", self.wine(self.weft, "status", status=NO_NODE, WEFT_DIR="お店"))
        self.assertIn("at お店/", self.wine(self.weft, "--dir", "お店", "status", status=NO_NODE))

    def test_the_c_example_runs(self):
        at = self.unpacked
        subprocess.run([TOOLS / "bin/cc", at / "examples/two_replicas.c", "-I", at / "include", at / "lib/weft_c.lib",
                        "-o", at / "bin/app.exe"], cwd=ROOT / "build/windows", check=True)
        self.assertEqual(self.wine(at / "bin/app.exe"), "berlin counts 7, first tag red\n")

    def test_the_wheel_passes_the_tests_of_python(self):
        self.wine(PYTHON, "-m", "pip", "install", "--no-index", "--target", "site", next(PACKAGES.glob("*amd64.whl")))
        for folder in ("tests/python", "tests/install/released", "docs"):
            shutil.copytree(ROOT / folder, self.place / folder)
        for name in ("README.md", "pyproject.toml"):
            shutil.copy(ROOT / name, self.place)
        # The programs lie where those tests expect them in a build.
        (self.place / "build.ninja").touch()
        shutil.copytree(self.weft.parent, self.place / "node")
        for file in [ROOT / "build/windows/tests/open_program.exe", *TOOLS.glob("conda/Library/bin/*.dll")]:
            (self.place / "tests" / file.name).symlink_to(file)
        said = self.wine(PYTHON, "-m", "pytest", "-q", "-rfEs", "--capture=sys", "--tb=short", "tests/python",
                         PYTHONPATH=f"Z:{self.place}/site", WEFT_BUILD=f"Z:{self.place}", WEFT_SKIP_MISSING="1")
        print(*re.findall(r"^(?:SKIPPED|\d+ passed).*", said, re.M), sep="\n")


main()
