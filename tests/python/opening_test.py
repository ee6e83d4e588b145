"""C++, C, Python and the program open a directory by the same rules. Each way gives whether it opened, and a text."""
import base64
import ctypes
import json
import os
import pathlib
import re
import shutil
import socket
import subprocess

import pytest
import weft

BUILD = pathlib.Path(os.environ.get("WEFT_BUILD", ""))
pytestmark = pytest.mark.skipif(not (BUILD / "build.ninja").exists(), reason="it needs the programs of a build")
PLAIN = {name: text for name, text in os.environ.items() if name != "LD_PRELOAD"}


def command(*words):
    return subprocess.check_output([BUILD / "node/weft", *words], env=PLAIN, text=True)


def by_cpp(options):
    done = subprocess.run([BUILD / "tests/open_program", "d", *(str(word) for one in options.items() for word in one)],
                          capture_output=True, text=True, env=PLAIN)
    return done.returncode == 0, done.stdout + done.stderr * ("listen" in options)


def by_c(options):
    library = BUILD / ("node/weft_c.dll" if os.name == "nt" else "c_api/libweft_c.so")
    c, handle = ctypes.CDLL(str(library)), ctypes.c_void_p()
    c.weft_why.restype = ctypes.c_char_p
    text = "\n".join(f"{name} = {json.dumps(value)}" for name, value in options.items())
    if c.weft_open(b"d", text.encode(), ctypes.byref(handle)) != 0:
        return False, c.weft_why().decode()
    assert c.weft_serve(handle, b"", None) == 0
    status = json.loads(command("status", "--dir", "d", "--json"))
    c.weft_close(handle)
    c.weft_free(handle)
    return True, "{name} {cluster}".format(**status)


def by_python(options):
    try:
        with weft.open("d", **options) as opened:
            return True, "{name} {cluster}".format(**opened.status())
    except weft.Error as why:
        return False, str(why)


def by_program(options):
    words = [f"--{name.replace('_', '-')}" + ("" if value is True else f"={value}") for name, value in options.items()]
    with subprocess.Popen([BUILD / "node/weft", "serve", "--dir", "d", *words], stdout=subprocess.PIPE,
                          stderr=subprocess.PIPE, text=True, env=PLAIN) as node:
        ready = re.match(r"ready: (\S+) .* of cluster (\S+),", node.stdout.readline())
        node.terminate()
        said = node.communicate()[1]
    return bool(ready), " ".join(ready.groups()) if ready else said


@pytest.fixture(params=[by_cpp, by_c, by_python, by_program])
def opens(request):
    return request.param


def test_a_listener_without_tls_needs_consent(opens):
    is_open, said = opens({"listen": "tcp://0.0.0.0:0"})
    assert not is_open and "neither encrypts" in said
    is_open, said = opens({"listen": "tcp://0.0.0.0:0", "insecure_listen": True})
    assert is_open and "neither encrypts" not in said


def test_a_new_directory_gets_a_name(opens):
    assert opens({}) == (True, f"{socket.gethostname()}-d"[:64] + " weft")


def test_a_restored_directory_keeps_its_cluster(opens, r, place):
    r["k"] = 1
    r.serve()
    command("backup", place / "backups", "--dir", "a")
    command("restore", "backups", "--dir", "d")
    is_open, said = opens({})
    assert is_open and " weft-restored-" in said


def test_an_invitation_may_be_a_file_and_an_encrypted_copy_remembers_it(opens, place):
    command("secret", "new", "door.key")
    command("key", "new", "dir.key")
    with weft.open("hub", listen_devices="tls://127.0.0.1:0", device_key="door.key") as hub:
        (place / "invite").write_text(hub.add_device("tab", read="a"))
        assert opens({"invitation": "invite", "dir_key": "dir.key"}) == (True, "device/tab weft")
        shutil.copytree(shutil.move("d", "old"), "d")
        assert opens({"dir_key": "dir.key"}) == (True, "device/tab weft")


def test_a_secret_in_the_wrong_place_is_not_printed():
    for options in ({"join": "weft-invitation-1:31415926535"}, {"dir_key": int("31415926535" * 7)}):
        is_open, said = by_python(options)
        assert not is_open and "31415926535" not in said


@pytest.mark.parametrize("option", ["dir_key", "secret", "invitation"])
def test_no_error_prints_a_key(opens, option, chance):
    key = chance.randbytes(32)
    encoded = [encode(key).decode() for encode in (base64.b64encode, base64.urlsafe_b64encode, base64.b32encode)]
    for text in (*encoded, key.hex(), "0x" + key.hex(), key.hex(":"), key.hex()[1:], repr(key), str(list(key))):
        is_open, said = opens({option: text})
        assert not is_open and text[6:20] not in said
    assert "missing/of-this-machine.key" in opens({option: "missing/of-this-machine.key"})[1]
