"""A plugin of pytest that prints the line which tests/tally.py counts."""


def pytest_terminal_summary(terminalreporter):
    counts = [f"{len(terminalreporter.stats.get(kind, []))} {kind}" for kind in ("passed", "failed", "skipped")]
    terminalreporter.write_line(", ".join(counts))
