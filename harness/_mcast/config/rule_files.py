"""Files of firewall rules as the real tools read them, and the errors that these tools report."""

from __future__ import annotations

import re
from dataclasses import dataclass
from enum import Enum, auto


class Requirement(Enum):
    """The kind of object that a rule needs, and that the real host may have although a lab does not."""

    INTERFACE = auto()
    IP_SET = auto()
    OTHER = auto()
    """A kernel module, a user, a name, or an object that another file declares."""


@dataclass(frozen=True, slots=True, kw_only=True)
class RuleFile:
    """The input of nft, iptables-restore or ip6tables-restore. ``tool`` lacks the suffix "-restore".

    ``numbers`` holds the position of each line in the user's file.
    """

    tool: str
    lines: tuple[str, ...]
    numbers: tuple[int, ...]


@dataclass(frozen=True, slots=True, kw_only=True)
class LoadError:
    """An error that a tool reported for a rule file.

    ``line`` counts the lines of the ``RuleFile`` from 1, and is 0 if the error concerns the whole file.
    ``subject`` is the text that the message refers to. ``requirement`` is None if the error would occur
    on any host with the same version of the tool.
    """

    line: int
    message: str
    subject: str = ""
    requirement: Requirement | None = None
    is_worked_around: bool = False
    """Whether the line was then loaded with a stand-in for the missing object."""

    @property
    def cause(self) -> tuple[str, str]:
        """The value that is equal for the same error in another line or file."""
        return self.message, self.subject


def count_open_braces(text: str) -> int:
    """Return the number of braces that a line of nft opens, minus the number that it closes."""
    code = re.sub(r'"[^"]*"|#.*', "", text)
    return code.count("{") - code.count("}")
