"""Hide the secrets of the programs' environment in pytest's own reports.

A test sees the real output of its programs, so its traceback and its captured output can quote a secret.
"""

import re
from collections.abc import Generator
from typing import Any

import pytest

from ..secrets import hide_known_secrets

_CUT = re.compile(r"(\.\.\.|^E? +(?:[-+] )?)")
"""Matches the places where pytest may have shortened a value: an ellipsis, and the margin of a diff."""


@pytest.hookimpl(wrapper=True)
def pytest_runtest_logreport(report: pytest.TestReport) -> Generator[None]:
    """Hide the secrets before the terminal, the JUnit file or the xdist controller receives a report."""
    report.longrepr = _hide(report.longrepr)
    report.sections = [(title, hide_known_secrets(text)) for title, text in report.sections]
    return (yield)


def _hide(part: Any) -> Any:
    """Return a part of a traceback without the secrets. Its objects are changed in place."""
    if isinstance(part, str):
        return "\n".join(map(_hide_shortened, hide_known_secrets(part).split("\n")))
    if type(part) in {list, tuple}:
        return type(part)(map(_hide, part))
    if hasattr(part, "toterminal"):
        for name, value in vars(part).items():
            setattr(part, name, _hide(value))
    return part


def _hide_shortened(line: str) -> str:
    """Hide what remains of the secrets in a line that pytest may have shortened."""
    if _CUT.search(line) is None:
        return line
    return "".join(hide_known_secrets(piece, is_fragment=True) for piece in _CUT.split(line))
