"""Describe the error that has ended a replay or a replica, for the report of a case."""

from _mcast.engine.runner.backends import without_backend_option
from _mcast.errors import HarnessError
from _mcast.secrets import redact
from _mcast.terminal import replace_unprintable


def describe_error(error: HarnessError) -> str:
    """Join the first two lines of an error, so that they can be part of a sentence."""
    # The scenario is generated, so the location of its problem would not help the user.
    lines = without_backend_option(error.first_message).splitlines()
    text = "; ".join(line.strip() for line in lines[:2])
    return replace_unprintable(redact(text.removesuffix(".")))
