"""Inform ``open_lab`` about the options that it ignores when a test calls it without the fixtures."""

from __future__ import annotations

from collections.abc import Generator

import pytest

from ..testing.ignored_options import IGNORED_OPTIONS
from .shared import FIXTURE


class OwnLabsPlugin:
    """The hook for a session in which ``options`` have been specified."""

    def __init__(self, options: tuple[str, ...]) -> None:
        self._options = options

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_protocol(self, item: pytest.Item) -> Generator[None, object, object]:
        """Publish the options during the set-up, the call and the teardown of a test."""
        token = IGNORED_OPTIONS.set(() if item.get_closest_marker(FIXTURE) else self._options)
        try:
            return (yield)
        finally:
            IGNORED_OPTIONS.reset(token)
