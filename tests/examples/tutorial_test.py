"""Follows docs/tutorial.md, with its program in C++ and in Python. It runs each command of the page's ```console
blocks, and compares the output. There, … stands for any text, and siblings may come in any order."""
import contextlib
import os
import pathlib
import re
import shlex
import socket
import subprocess
import sys
import tempfile

import pytest

PAGE = (pathlib.Path(__file__).resolve().parents[2] / "docs/tutorial.md").read_text(encoding="utf-8")
BUILD = pathlib.Path(os.environ["WEFT_BUILD"])
PATIENCE_S = 300


def blocks(language):
    return re.findall(rf"```{language}\n(.*?)```", PAGE, re.S)


def steps():
    """(command, lines of its output)."""
    for step in re.split(r"^\$ ", "".join(blocks("console")), flags=re.M)[1:]:
        command, *lines = step.splitlines()
        yield command, lines


def differs(stated, printed):
    rest = printed.splitlines()
    for line in stated:
        pattern = ".*".join(map(re.escape, line.split("…")))
        may_be_later = line.startswith(("conflict in", "   "))
        found = [one for one in (rest if may_be_later else rest[:1]) if re.fullmatch(pattern, one)]
        if not found:
            return True
        rest.remove(found[0])
    return bool(rest)


def test_other_output_is_noticed():
    assert not differs(["a … c", "   2", "   1"], "a b c\n   1\n   2\n")
    assert differs(["a", "b"], "b\na\n") and differs(["a"], "a\nb\n") and differs(["…"], "")


@pytest.mark.parametrize("language", ["cpp", "python"])
def test_the_tutorial_prints_what_it_says(language):
    with contextlib.ExitStack() as stack:
        place = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        # The port stays ours while the office is stopped, and the office can listen there.
        kept = stack.enter_context(socket.socket())
        kept.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        kept.bind(("127.0.0.1", 0))
        port = str(kept.getsockname()[1])
        (place / "office.toml").write_text(blocks("toml")[0].replace("7411", port))
        (place / "jobs.py").write_text("\n\n".join(blocks("python")).replace("7411", port))
        programs = {"weft": [BUILD / "node/weft"],
                    "./jobs": [sys.executable, "jobs.py"] if language == "python"
                    else [BUILD / "examples/example_tutorial"]}
        assert len(list(steps())) > 15
        first_start_offline = ("./jobs carl add job:5 Paint", ["job:5 Paint: nobody, 0 min"])
        for command, stated in (*steps(), first_start_offline):
            program, *words = (one for one in shlex.split(command) if one != "&" and not one.startswith("2>"))
            environment = {**os.environ, "OFFICE": f"tls://127.0.0.1:{port}"}
            if programs[program][0] != sys.executable:
                environment["LD_PRELOAD"] = ""
            how = {"args": [*programs[program], *words], "cwd": place, "env": environment, "text": True,
                   "stdout": subprocess.PIPE}
            if command.endswith("&"):
                server = stack.enter_context(subprocess.Popen(**how, stderr=subprocess.DEVNULL))
                stack.callback(server.kill)
                printed = server.stdout.readline()
            else:
                printed = subprocess.run(**how, stderr=subprocess.STDOUT, timeout=PATIENCE_S, check=False).stdout
            assert not differs(stated, printed), f"$ {command}\n{printed}"
