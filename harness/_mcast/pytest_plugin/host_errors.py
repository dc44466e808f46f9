"""Decide whether a problem of this host skips a test or fails it."""

from __future__ import annotations

import pytest

from ..errors import FOLDER_OPTION, HarnessError, HostError, WriteError


def may_skip(config: pytest.Config, error: HarnessError | None) -> bool:
    """Return whether an error only shows that this host lacks a feature, and the user permits a skip."""
    return isinstance(error, HostError) and error.is_skippable and not config.getoption("--harness-require")


def with_pytest_remedy(error: HarnessError | None) -> HarnessError | None:
    """Return an error whose remedy names pytest's option for the run folders instead of mcast's."""
    if isinstance(error, WriteError):
        return WriteError(error.missing, error.cure.replace(FOLDER_OPTION, "--harness-folder DIR"))
    return error
