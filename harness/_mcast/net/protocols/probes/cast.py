"""The addressing modes of probe tools, which plans use without importing the tools."""

from enum import Enum


class AnswerCast(Enum):
    """The addressing mode of an answer: unicast, multicast or broadcast.

    BROADCAST corresponds to omping's ``ipbc`` mode.
    """

    UNICAST = "unicast"
    MULTICAST = "multicast"
    BROADCAST = "broadcast"

    __hash__ = object.__hash__
    """Hash enum members by identity, which is faster than the default of hashing the member name on every
    call.
    """
