"""Compares the differences from a release that a check has found with those that differences.txt allows."""
import pathlib
import re

LIST = pathlib.Path(__file__).with_name("differences.txt")


def listed(commit, text):
    out = set()
    for number, line in enumerate(text.splitlines(), 1):
        if not line.strip() or line.startswith("#"):
            continue
        parts = re.fullmatch(r"([0-9a-f]{7,40}) \| (.+?) \| (corrected|added|broken): +\S+ .+", line)
        if not parts:
            raise ValueError(f"{LIST.name}:{number}: expected COMMIT | WHAT | KIND: A SENTENCE, "
                             "where KIND is corrected, added or broken")
        if parts[1][:7] == commit[:7]:
            out.add(parts[2])
    return out


def problems(commit, found, checked, text=None):
    """What is wrong with the list. The check has looked at all that begins with one of the strings `checked`."""
    allowed = {what for what in listed(commit, LIST.read_text() if text is None else text)
               if what.startswith(tuple(checked))}
    return ([f"not in {LIST.name}: {commit[:7]} | {what} |" for what in sorted(set(found) - allowed)] +
            [f"remove from {LIST.name}, because it does not occur: {what}" for what in sorted(allowed - set(found))])
