"""The statements of block-structured configurations, and their recording in ``LineCoverage``."""

import re
from collections.abc import Iterable
from dataclasses import dataclass, field

from _mcast_site.ingest.outputs.base.text import Line
from ..base.line_coverage import LineCoverage

_UNINDENTED_BLOCKS = {
    r"(?:no |undo |default )?(?:\S+ )?access-list": r"(?:(?:seq(?:uence)? )?\d+ )?(?:permit|deny|remark)",
    r"class-map": r"match",
    r"policy-map": r"class|assign-queue|mark|set (?:dscp|cos|queue)|police\S*|drop",
    r"spanning-tree mst configuration": r"instance|name|revision",
    r"vpc domain": r"peer-keepalive|peer detection|role priority|system-mac|system-priority",
    r"(?:radius|tacacs)[- ]server": r"name|key(?! chain)|timeout|retransmit|source-ip|usage|priority|primary",
    r"logging": r"description|level",
    r"line": r"exec-timeout|(?:no )?autobaud|history|password",
    r"crypto key pubkey-chain": r"user-key|key-string",
    r"telemetry": r"enable$",
    r"ip dhcp pool": r"network \d\S+|address low|default-router|dns-server|domain-name|lease",
    r"router bgp": r"bgp|network \d\S+|neighbor|maximum-paths|redistribute|address-family",
    r"router (?:ospf|rip)": r"(?:no )?enable$|network \d\S+|router-id|passive-interface|redistribute",
}
"""The headers of blocks that some platforms print without indentation, and the statements in each block."""
_BLOCK_HEADER = re.compile("|".join(rf"({header})(?!\S)" for header in _UNINDENTED_BLOCKS))
_MAX_CONTEXT = 8
"""The maximum number of enclosing blocks that are recorded for a statement."""


def record(coverage: LineCoverage, found: Iterable[Statement], negation: str = "no") -> None:
    """Record configuration statements in ``LineCoverage``, each with its enclosing blocks."""
    block: tuple[str, ...] = ()
    members = None
    for statement in found:
        text = statement.format(negation)
        if members is None or not members.match(text):
            block, members = (), None
        # Without indentation, a statement is a sibling of its header.
        pending: list[tuple[Statement, tuple[str, ...]]] = [(statement, block)]
        while pending:
            current, context = pending.pop()
            own = current.format(negation)
            coverage.record(current.line, own, context)
            pending.extend((child, (*context[:_MAX_CONTEXT], own)) for child in current.children)
        if not block and (members := _block_members(text)):
            block = (text,)


def _block_members(text: str) -> re.Pattern[str] | None:
    """Return a pattern for the unindented statements of a block, or None if a line opens no such block."""
    header = _BLOCK_HEADER.match(text)
    if header is None or header.lastindex is None:
        return None
    members = list(_UNINDENTED_BLOCKS.values())[header.lastindex - 1]
    return re.compile(rf"(?:{members})(?!\S)")


def about(coverage: LineCoverage, statement: Statement, *names: str) -> None:
    """Record that a configuration block and all its lines apply to the named interfaces or VLANs."""
    coverage.about(statement.line, *names)
    for child in statement.children:
        about(coverage, child, *names)


@dataclass(slots=True, kw_only=True)
class Statement:
    """A configuration line and the statements nested under it.

    ``words`` omits the ``no`` of a negated line. ``is_default`` is true if the line resets a setting to its
    default, as in ``default ip igmp snooping vlan 1``.
    """

    line: Line
    words: tuple[str, ...]
    is_no: bool = False
    is_default: bool = False
    children: list[Statement] = field(default_factory=list)

    def begins(self, *words: str) -> bool:
        """Return whether the statement starts with ``words``."""
        return self.words[: len(words)] == words

    def after(self, *words: str) -> tuple[str, ...] | None:
        """Return the tokens that follow ``words``, or None if the statement does not start with ``words``."""
        return self.words[len(words) :] if self.begins(*words) else None

    def format(self, negation: str = "no") -> str:
        """Return the statement with single spaces. ``negation`` is the platform's keyword for ``no``."""
        prefix = (negation,) if self.is_no else ("default",) if self.is_default else ()
        return " ".join((*prefix, *self.words))

    @property
    def rest(self) -> str:
        """The original text of the configuration line after its first keyword."""
        before = 2 if self.is_no or self.is_default else 1
        return "".join(self.line.text.split(maxsplit=before)[before:])
