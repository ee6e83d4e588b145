#!/usr/bin/env python3
"""What `./dev package` makes, as somebody uses it who has nothing else.

usage: tests/install/downloads_test.py build/packages/weft [unittest arguments]"""
import os
import pathlib
import re
import shutil
import socket
import ssl
import subprocess
import sys

TESTS = pathlib.Path(__file__).resolve().parents[1]
sys.path.insert(0, str(TESTS / "node"))
from program import WEFT, Case, Node, main


class Downloads(Case):
    def unpacked(self, pattern):
        (archive,) = WEFT.parent.glob(pattern)
        shutil.unpack_archive(archive, self.place)
        return self.place / archive.name.removesuffix(".tar.gz")

    def test_the_static_program_warns_of_a_limit_of_addresses(self):
        self.assertNotIn("memory.address_limit", Node(self, "a").events())
        self.assertIn("memory.address_limit", Node(self, "b", under=("prlimit", f"--as={6 << 30}")).events())

    def test_the_checksums_hold(self):
        checked = subprocess.check_output(["sha256sum", "--check", "SHA256SUMS"], cwd=WEFT.parent, text=True)
        self.assertEqual(len(checked.splitlines()), 5)

    def test_the_licences_that_the_notices_refer_to_are_inside(self):
        licences = self.unpacked("weft-[0-9]*.tar.gz") / "licenses"
        self.assertIn("END OF TERMS AND CONDITIONS", (licences / "common-licenses/LGPL-2.1").read_text())
        self.assertRegex((licences / "SOURCES").read_text(), r"\nglibc \d")

    def test_the_libraries_need_no_glibc_newer_than_2_34(self):
        library = self.unpacked("weft-c-*.tar.gz") / "lib/libweft_c.so.1"
        versions = re.findall(r"GLIBC_2\.(\d+)", subprocess.check_output(["readelf", "-V", library], text=True))
        self.assertEqual(max(map(int, versions)), 34)
        self.assertEqual(len(list(WEFT.parent.glob("*manylinux_2_34_*.whl"))), 1)

    def test_the_authorities_of_other_distributions_are_found(self):
        certificate, key = self.place / "web.pem", self.place / "web.key"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=web", "-addext",
                        "subjectAltName=IP:127.0.0.1", "-keyout", key, "-out", certificate],
                       check=True, capture_output=True)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(certificate, key)
        for number, bundle in enumerate(("etc/pki/tls/certs/ca-bundle.crt", "etc/ssl/cert.pem")):
            root = self.place / f"root{number}"
            (root / bundle).parent.mkdir(parents=True)
            shutil.copy(certificate, root / bundle)
            shutil.copy(WEFT, root)
            weft = ["unshare", *["--map-root-user"] * (os.geteuid() != 0), f"--root={root}", "/weft"]
            subprocess.run([*weft, "secret", "new", "/secret"], check=True, capture_output=True)
            with socket.create_server(("127.0.0.1", 0)) as web:
                url = f"tls+wss://127.0.0.1:{web.getsockname()[1]}"
                with subprocess.Popen([*weft, "serve", "--dir", "/data", "--secret", "/secret", "--peer", url],
                                      env={"PATH": os.environ["PATH"]}, stdout=subprocess.DEVNULL) as node:
                    try:
                        with tls.wrap_socket(web.accept()[0], server_side=True) as dialed:
                            self.assertEqual(dialed.recv(3), b"GET")
                    finally:
                        node.kill()

    def test_the_static_program_has_its_encodings_inside(self):
        node = Node(self, "a")
        shutil.copy(WEFT, self.place)
        (self.place / "table").write_bytes("id,price\n1,5 €\n".encode("cp1252"))
        subprocess.run(["unshare", *["--map-root-user"] * (os.geteuid() != 0), f"--root={self.place}", "/weft",
                        "import", "/table", "--dir", "/a", "--encoding", "CP1252"], check=True, capture_output=True)
        self.assertEqual(node.value("1"), {"id": 1, "price": "5 €"})

    def test_a_c_program_needs_only_the_archive(self):
        folder = self.unpacked("weft-c-*.tar.gz")
        library = folder / "lib/libweft_c.so.1"
        needed = re.findall(r"NEEDED.*\[(\w+)", subprocess.check_output(["readelf", "-d", library], text=True))
        self.assertEqual(set(needed) - {"libm", "ld"}, {"libc"})
        commands = "cc -std=c99 examples/two_replicas.c -Iinclude -Llib -lweft_c -Wl,-rpath,$PWD/lib && ./a.out"
        self.assertEqual(subprocess.check_output(commands, shell=True, cwd=folder, text=True),
                         "berlin counts 7, first tag red\n")
        done = subprocess.run([TESTS / "c/c_test.py", WEFT, library, "cc"], capture_output=True, text=True)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_the_wheel_needs_nothing_else(self):
        (wheel,) = WEFT.parent.glob("weft_sync-*-cp310-abi3-manylinux*.whl")
        python = self.place / "env/bin/python"
        subprocess.run([sys.executable, "-m", "venv", self.place / "env"], check=True)
        subprocess.run([python, "-m", "pip", "install", "--quiet", "--no-index", wheel], check=True)
        self.assertEqual(subprocess.check_output([python.with_name("weft"), "--version"]),
                         subprocess.check_output([WEFT, "--version"]))
        loaded = subprocess.check_output(["ldd", *self.place.rglob("_native.abi3.so")], text=True)
        foreign = {name for name, path in re.findall(r"(\w+)\S* => (\S+)", loaded) if "/env/" not in path}
        self.assertEqual(foreign - {"libm"}, {"libc"})
        subprocess.run([python, TESTS / "examples/python_test.py", WEFT.parents[1] / "release/examples/example_board"],
                       cwd=self.place, check=True)
        # The wheel may be built by a newer Python than this one, which has Debian's pytest.
        (installed,) = self.place.glob("env/lib/*/site-packages")
        subprocess.run(["/usr/bin/python3", "-B", "-m", "pytest", "-q", "-p", "no:cacheprovider", "objects_test.py",
                        "collections_test.py", "process_test.py", "habits_test.py"], cwd=TESTS / "python", check=True,
                       env={**os.environ, "PYTHONPATH": str(installed)})

    def test_two_nodes_sync_in_an_empty_root(self):
        root = self.place / "root"
        inside = root / self.place.relative_to("/")
        inside.mkdir(parents=True)
        shutil.copy(self.unpacked("weft-[0-9]*.tar.gz") / "weft", root)
        under = ["unshare", *["--map-root-user"] * (os.geteuid() != 0), f"--root={root}"]
        subprocess.run([*under, "/weft", "secret", "new", "/secret"], check=True, capture_output=True)

        def node(name, *options):
            (self.place / name).symlink_to(inside / name)
            return Node(self, name, "--secret", "/secret", *options, listen="tls://127.0.0.1:0", under=under,
                        program="/weft")

        a = node("a")
        b = node("b", "--join", a.url)
        for one in (a, b):
            subprocess.run([*under, "/weft", "incr", "--dir", one.dir, "visits"], check=True, capture_output=True)
        self.converged(a, b)
        self.assertEqual((a.value("visits"), b.value("visits"), a.stop(), b.stop()), (2, 2, 0, 0))


if __name__ == "__main__":
    main()
