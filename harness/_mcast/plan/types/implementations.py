"""The implementations of a probe tool that a lab can run."""

from enum import Enum


class Made(Enum):
    """The implementation of a probe tool that a lab runs: the harness's built-in version or the installed
    program.
    """

    NATIVE = "native"
    SYSTEM = "system"
