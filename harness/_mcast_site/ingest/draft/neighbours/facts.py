"""Converts neighbour tables and cabling files to facts for the diagnosis."""

from collections.abc import Sequence
from dataclasses import replace

from _mcast_site.facts.observation import Place
from _mcast_site.facts.traffic import LldpNeighbour
from _mcast_site.ingest.outputs.base.parsed_output import OutputSection, ParsedOutput
from _mcast_site.ingest.outputs.base.text import Line
from _mcast_site.model.neighbours import DiscoveredNeighbour
from ...configs.facts import spanned_line_numbers
from ..outputs import LEGEND, parse_outputs, stated_cabling


def add_neighbours(reading: ParsedOutput, lines: Sequence[Line], host: str) -> ParsedOutput:
    """Add a section for each neighbour table. ``host`` is the local device unless a prompt names one."""
    sections = []
    for part, table in parse_outputs(lines, reading.source):
        if table.neighbours:
            sections.append(_section("neighbour table", table.neighbours, part, host))
    if not sections:
        return reading
    taken = spanned_line_numbers(sections)
    taken.update(line.number for line in lines if LEGEND.match(line.text))
    return replace(
        reading,
        sections=tuple(sorted((*reading.sections, *sections), key=lambda section: section.first)),
        unknown=tuple(line for line in reading.unknown if line.number not in taken),
        gaps=tuple(gap for gap in reading.gaps if gap.at is None or gap.at.line not in taken),
    )


def cabling_facts(lines: Sequence[Line], source: str) -> ParsedOutput | None:
    """Return the links in a cabling file, or None for any other input."""
    stated = stated_cabling(lines, source)
    if stated is None or not stated.neighbours:
        return None
    section = replace(_section("cabling", stated.neighbours, lines, ""), host="")
    return ParsedOutput(source=source, sections=(section,), unknown=())


def _section(
    name: str, neighbours: Sequence[DiscoveredNeighbour], lines: Sequence[Line], host: str
) -> OutputSection:
    facts = tuple(
        LldpNeighbour(
            where=entry.host or host,
            at=Place(source=entry.source, line=entry.line),
            interface=entry.port,
            neighbour=entry.name.partition("(")[0] or entry.address,
            port=entry.far_port,
            address=entry.address,
            is_cut=entry.is_cut,
            is_stated=entry.is_stated,
        )
        for entry in neighbours
    )
    first, last = lines[0].number, lines[-1].number
    return OutputSection(name=name, host=facts[0].where, first=first, last=last, facts=facts)
