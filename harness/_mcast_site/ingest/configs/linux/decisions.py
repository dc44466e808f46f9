"""Tracks the provisional coverage status of each configuration line until all files of a host are parsed.

A line can contain several settings, can be repeated by a template, and can depend on later lines for its
relevance. The most severe status of each line is finally recorded in ``LineCoverage``.
"""

import re
from collections.abc import Callable
from dataclasses import dataclass, field

from _mcast_site.ingest.outputs.base.text import Line
from ..base.line_coverage import LineCoverage, LineStatus, worst_status
from ..base.line_rules import Impact
from ..base.notes import CodedNote, Note, NoteCode
from .option_effects import rule_for

UNKNOWN_TEXT = "this text is not part of a known host configuration"
OTHER_HOST = "this line belongs to another host"
"""The prefix of the note that marks pasted lines as belonging to a different host."""
UNKNOWN_COMMAND = "the effect of this command is not evaluated"
COMMAND_WORDS = 2
"""The hook keyword or prompt, and the program. Any argument of an unknown program may be a secret."""
_REASONS: tuple[tuple[str, Note], ...] = (
    (
        r"\b(?:(?:ip6?|eb|arp)tables|nft|ufw|firewall-cmd)\b",
        "firewall commands in a hook are not evaluated",
    ),
    (r"\bzone\b", CodedNote(NoteCode.UNKNOWN_ZONE)),
    (r"\btc\b|qdisc", "traffic control is not modelled"),
    (r"\bsysctl\b|/proc/sys/|rp_?filter|ReversePath", "this kernel parameter is not modelled"),
    (r"isolated|protected", "port isolation is not modelled"),
    (
        r"link[-_]down|activation-?(?:mode|policy)|unmanaged|\b(?:link|ifconfig)\b.*\bdown\b|\bifdown\b",
        "this line can leave the interface down, which is not modelled",
    ),
    (r"\broutes?\d*\b|\brule\b|routing-(?:policy|rules)", "the host's routing tables are not modelled"),
)
_HOOK = re.compile(r"\s*(?:pre-|post-)?up\s", re.IGNORECASE)
_GATEWAY = re.compile(
    r"\s*(?:ip(?:v[46])?[46._]+)?(?:gateway|defroute|defaultgw|never-default|(?:route.)?metric)",
    re.IGNORECASE,
)
_ROUTING_REASON = "routes affect only traffic between subnets"
_DEFAULT_REASON = "this setting is not modelled and could affect cluster traffic"
UNKNOWN_INTERFACE = "cannot determine which interface this setting applies to"


@dataclass(slots=True, kw_only=True)
class Decision:
    """The provisional status of one configuration line, and the interfaces that the line configures."""

    line: Line
    fate: LineStatus = LineStatus.WITHOUT_INFLUENCE
    note: Note = ""
    interfaces: dict[str, None] = field(default_factory=dict)
    is_host_wide: bool = False
    """Whether the configuration line can also affect interfaces that the line does not name."""
    impact: Impact = Impact.NONE
    """The possible impact on traffic of changing a configuration line that has no influence on a working
    network.
    """
    conditions: list[tuple[Callable[[], bool], Note]] = field(default_factory=list)
    option: str | None = None
    """The text to look up in the table of effects, if it differs from the line."""
    item: tuple[str, ...] = ()
    """The address or route that the line configures, if the line does not name it."""

    def add(self, fate: LineStatus, note: Note = "") -> None:
        """Record the status of one setting in the configuration line. The most severe status is kept."""
        if fate is not self.fate and worst_status((fate, self.fate)) is fate:
            self.fate, self.note = fate, note
        elif fate is self.fate:
            self.note = self.note or note

    def matters_on_change(self, reason: str) -> LineStatus:
        """Record that the configuration line is harmless on a working network, but that a change to it may
        disrupt traffic.
        """
        self.impact = Impact.ON_CHANGE
        self.add(LineStatus.WITHOUT_INFLUENCE, reason)
        return LineStatus.WITHOUT_INFLUENCE

    def matters_for_routing(self) -> None:
        """Record that the line affects only traffic between subnets."""
        if self.impact is Impact.NONE:
            self.impact = Impact.ROUTING
            self.add(LineStatus.WITHOUT_INFLUENCE, _ROUTING_REASON)

    def doubt(self, reason: Note) -> None:
        """Mark the configuration line as not understood."""
        self.add(LineStatus.NOT_UNDERSTOOD, reason)

    def doubt_if(self, condition: Callable[[], bool], reason: Note) -> None:
        """Register a condition under which the configuration line is marked as not understood.

        The condition is evaluated after all files have been parsed.
        """
        self.conditions.append((condition, reason))

    def write(self, coverage: LineCoverage) -> None:
        """Record the final status of the configuration line in the given ``LineCoverage``."""
        for condition, reason in self.conditions:
            if condition():
                self.doubt(reason)
        self._classify(coverage)
        if self.fate is LineStatus.NOT_UNDERSTOOD and not self.note:
            text = self.line.text[:400]
            reasons = (reason for pattern, reason in _REASONS if re.search(pattern, text, re.IGNORECASE))
            self.note = next(reasons, "")
            if not self.note and _HOOK.match(self.line.text):
                self.note = UNKNOWN_COMMAND
                coverage.limit_quote(self.line, COMMAND_WORDS)
            self.note = self.note or _DEFAULT_REASON
        if _GATEWAY.match(self.line.text):
            self.matters_for_routing()
        if self.fate is not LineStatus.NOT_UNDERSTOOD and self.impact is not Impact.NONE:
            coverage.assess(self.line, self.impact, self.note)
        coverage.note(self.line, self.fate, self.note)
        if self.interfaces and not self.is_host_wide:
            coverage.about(self.line, *self.interfaces)

    def _classify(self, coverage: LineCoverage) -> None:
        """Apply the table of effects to a line that is neither stored nor rejected for a specific reason."""
        if self.fate is LineStatus.USED or (self.fate is LineStatus.NOT_UNDERSTOOD and self.note):
            return
        option = " ".join(self.line.text.partition(" #")[0].split()) if self.option is None else self.option
        rule = rule_for(option)
        if rule is not None or self.item:
            coverage.record(self.line, option, (*(() if self.is_host_wide else self.interfaces), *self.item))
        if rule is not None and rule.impact in {Impact.NONE, Impact.ON_CHANGE}:
            self.fate, self.note = LineStatus.WITHOUT_INFLUENCE, self.note or rule.reason
            self.impact = rule.impact if self.impact is Impact.NONE else self.impact


def used_if(is_stored: bool) -> LineStatus:
    """Return the line status for a relevant setting: "used" if it was stored, otherwise "not understood"."""
    return LineStatus.USED if is_stored else LineStatus.NOT_UNDERSTOOD


def harmless_if(is_harmless: object) -> LineStatus:
    """Return the line status for a setting that the parser does not store.

    The status is "without influence" if ``is_harmless`` is true, and "not understood" otherwise.
    """
    return LineStatus.WITHOUT_INFLUENCE if is_harmless else LineStatus.NOT_UNDERSTOOD
