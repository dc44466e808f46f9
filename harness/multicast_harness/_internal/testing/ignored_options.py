"""Warn that ``open_lab`` ignores pytest's options.

The plugin provides the options, because a lab does not import pytest.
"""

from __future__ import annotations

import warnings
from contextvars import ContextVar

IGNORED_OPTIONS: ContextVar[tuple[str, ...]] = ContextVar("ignored_options", default=())
"""The options of the current test that only the fixtures apply."""


def warn_about_ignored_options() -> None:
    """Issue a warning at the ``with`` statement that has called ``open_lab``, if it ignores any option."""
    if options := IGNORED_OPTIONS.get():
        warnings.warn(
            f"open_lab ignores {', '.join(options)}; pass arguments to open_lab, or use the mcast_lab "
            "fixture, which also adds the lab's state and a replay command to a failure",
            stacklevel=4,
        )
