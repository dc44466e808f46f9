"""Finds and parses command output in input that may also contain a configuration.

The output must be removed before the configuration is parsed, because lines such as ``interface Ethernet1
detected ...`` look like settings.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from ..outputs.base.text import Line, parse_prompt
from ..outputs.firewall.nft_scripts import expanded_definitions
from .evidence import Evidence, ParsedListing
from .firewall import rule_texts
from .neighbours import columns as neighbour_columns
from .neighbours import containerlab, netbox
from .neighbours import details as neighbour_details
from .neighbours import tables as neighbour_tables

_READERS = (neighbour_tables, neighbour_columns, neighbour_details, rule_texts)
_ANY = re.compile("|".join(f"(?:{reader.BEGINS.pattern})" for reader in _READERS), re.MULTILINE)
LEGEND = re.compile(
    r"^\s*(?:Capability codes:|\([A-Z]\) [A-Z]\w+.*\([A-Z]\) |[A-Za-z] - [A-Z][\w -]+,"
    r"|-{20,}$|LLDP (?:neighbors:|Remote Devices? Information)|Last table change time|Number of table \S+ +:"
    r"|Total (?:cdp )?(?:entries|neighbors) displayed)",
    re.IGNORECASE,
)
"""Matches the legends, headings, separator lines and totals that surround a neighbour table."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Outputs:
    """The neighbour tables and firewall listings found in one input file.

    ``evidence`` holds the parsed data. ``lines`` contains the numbers of all lines of command output, and
    ``used`` contains the numbers of the lines that the parsers used.
    """

    evidence: Evidence
    used: frozenset[int]
    lines: frozenset[int]


def outputs(lines: Sequence[Line], source: str, command: str = "") -> Outputs:
    """Parse all neighbour tables and firewall listings in the input, which ``command`` may have printed."""
    if (stated := stated_cabling(lines, source)) is not None:
        entries = frozenset(neighbour.line for neighbour in stated.neighbours)
        return Outputs(evidence=stated, used=entries, lines=frozenset(line.number for line in lines))
    evidence = Evidence()
    used: set[int] = set()
    theirs: set[int] = set()
    if any(_ANY.match(line.text) for line in lines):
        for part, reading in parse_outputs(lines, source, command):
            evidence.neighbours.extend(reading.neighbours)
            evidence.rules.extend(reading.rules)
            used |= reading.used
            theirs.update(line.number for line in part)
        nft = [rules for rules in evidence.rules if rules.tool == "nft"]
        if nft and not any("$" in line for rules in nft for line in rules.lines):
            definitions = expanded_definitions(lines, theirs)
            used |= definitions
            theirs |= definitions
        theirs.update(line.number for line in lines if LEGEND.match(line.text))
    return Outputs(evidence=evidence, used=frozenset(used), lines=frozenset(theirs))


def stated_cabling(lines: Sequence[Line], source: str) -> Evidence | None:
    """Parse a containerlab topology or a NetBox export. Return None for any other input."""
    text = "\n".join(line.text for line in lines)
    reader = next((reader for reader in (containerlab, netbox) if reader.MARK.search(text)), None)
    found: Evidence | None = None if reader is None else reader.read(text, source)
    if found is not None and not (found.neighbours or found.ignored):
        found.ignore(source, 0, "the file contains no network links")
    return found


def parse_outputs(
    lines: Sequence[Line], source: str, command: str = ""
) -> Iterator[tuple[Sequence[Line], ParsedListing]]:
    """Yield the lines of each neighbour table or firewall listing, together with the parsed result."""
    for host, typed, part in _command_outputs(lines):
        at = 0
        while at < len(part):
            reader = next(
                (candidate for candidate in _READERS if candidate.BEGINS.match(part[at].text)), None
            )
            if reader is None:
                at += 1
                continue
            if reader is rule_texts:
                reading = rule_texts.read(part, at, host, source, typed or command)
            else:
                reading = reader.read(part, at, host, source)
            length = max(1, reading.length)
            yield part[at : at + length], reading
            at += length


def _command_outputs(lines: Sequence[Line]) -> Iterator[tuple[str, str, Sequence[Line]]]:
    """Split a terminal log at prompts.

    Yield each group of lines with the host name and the command from the most recent prompt.
    """
    host, command, first = "", "", 0
    for at, line in enumerate(lines):
        typed = parse_prompt(line.text)
        if typed is not None:
            yield host, command, lines[first:at]
            host, command, first = typed.host or host, typed.command, at + 1
    yield host, command, lines[first:]
