"""The summary of skipped tests at the end of ``make test``.

Write a skip reason as "problem; fix: remedy", which is also the format of HostError. ``_REMEDIES`` covers the
reasons that have no such remedy, or whose own remedy would start a service.
"""

import re
from collections import Counter

import pytest

_REMEDIES = {
    r"CAP_NET_ADMIN|\broot\b": "run the tests as root",
    r"\bnft\b|iptables": "sudo .ci/install iptables nftables",
    r"setpriv": "sudo .ci/install util-linux",
    r"original omping": "build omping from its source and put it in PATH",
    r"netdev_max_backlog": "sudo sysctl net.core.netdev_max_backlog=1000",
}
_INSTALL = re.compile(r"(?:sudo )?apt-get install ([\w.+-]+)")


def explain(reason: str) -> tuple[str, str]:
    """Split a skip reason into the problem and its remedy. The remedy is empty if none is known."""
    problem, _, remedy = " ".join(reason.removeprefix("Skipped: ").split()).partition("; fix: ")
    if not remedy and (install := _INSTALL.search(problem)):
        problem = problem[: install.start()].rstrip(": ") or f"{install[1]} is not installed"
        remedy = install[0]
    remedy = remedy or next((text for pattern, text in _REMEDIES.items() if re.search(pattern, problem)), "")
    return problem, _INSTALL.sub(r"sudo .ci/install \1", remedy)


def write_skip_summary(reporter: pytest.TerminalReporter) -> None:
    """Print the skips, grouped by reason. With xdist, the controller has the reports of all workers."""
    counts = Counter(
        explain(report.longrepr[2] if isinstance(report.longrepr, tuple) else str(report.longrepr))
        for report in reporter.stats.get("skipped", ())
    )
    if not counts:
        return
    reporter.section("skipped tests")
    for (problem, remedy), count in sorted(counts.items(), key=lambda entry: (-entry[1], entry[0])):
        reporter.line(f"{count:4} skipped: {problem}")
        reporter.line(f"     fix: {remedy or 'unknown; list these tests with make test ARGS=-rs'}")
