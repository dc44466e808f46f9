"""``mcast read``: extract facts from pasted command output, and list likely causes with checks and fixes."""

from __future__ import annotations

import json
import os
import re
import shlex
import sys
import textwrap
from collections.abc import Container, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

import click

from multicast_harness._secrets import redact_lines
from multicast_harness.assumptions import Assumption, AssumptionKind
from multicast_harness.diagnostics.diagnosis import Cause, Evidence, diagnose, verdict
from multicast_harness.diagnostics.diagnosis._gaps import Gap, GapKind
from multicast_harness.diagnostics.diagnosis._review import review
from multicast_harness.diagnostics.diagnosis.diagnose import certainty
from multicast_harness.diagnostics.diagnosis.facts import Members
from multicast_harness.diagnostics.diagnosis.formatting import (
    cause_data,
    describe_fact,
    fact_data,
    format_locations,
)
from multicast_harness.errors import ExitCode
from multicast_harness.ingest.outputs.base._log_lines import is_log_line
from multicast_harness.ingest.outputs.base.text import Line, numbered_lines
from multicast_harness.ingest.outputs.read import ParsedOutput, Section, read, resolve_omping_hosts
from multicast_harness.reporting.text.colour import Painter
from multicast_harness.scenario.source.decoding import decode

_STDIN = "-"
_WIDTH = 108
_MAX_FACTS = 12
_MAX_CAUSES = 5
_MAX_BYTES = 100_000_000
"""The maximum size of an input file in bytes. Parsing a larger file would take minutes."""
_MAX_UNEXPLAINED = 10
_MAX_QUOTE = 200
_PCAP = tuple(bytes.fromhex(magic) for magic in ("d4c3b2a1", "a1b2c3d4", "4d3cb2a1", "a1b23c4d", "0a0d0d0a"))
"""Magic numbers of capture files: pcap (both byte orders, microseconds and nanoseconds) and pcapng."""

_EXAMPLES = """Diagnose a fault from pasted command output and configurations. The matching causes are listed
with the best match first, each with a command to confirm it and a fix.

The command recognises the output of omping, asmping, ssmping, mcfirst, mcast listen and tcpdump; bridge and
ip (also with -j), netstat -gn and sysctl; iptables -S, -L and -save, nft list ruleset, and firewall logs;
corosync's log, configuration and tools, pvecm, pcs and crm_mon; and the show commands of Cisco IOS, IOS XR
and NX-OS, Arista, Huawei, H3C, Junos, FastIron, ProCurve, ArubaOS-Switch, AOS-CX, Dell N-series, NETGEAR,
UniFi, SONiC, FRRouting, Open vSwitch and RouterOS. Configurations are read with the same parsers as in mcast
import.

A file can contain the output of several commands from several hosts, with or without prompts, and the text
may be quoted or indented. More output gives a better diagnosis. Unrecognised lines are listed. Use "-" to
read standard input.

The exit code is 0 if no fault was found in the areas listed as checked, 1 if a cause matches, and 4 if
nothing was recognised. It is 7 (unverified) if no cause matches but some lines are unexplained.

\b
Examples:
  mcast read complaint.txt
  omping -c 600 -i 1 -q n1 n2 n3 | mcast read -
  mcast read n1.txt n2.txt n3.txt switch.txt
  (bridge -d mdb show; ip -d link show; iptables-save) | mcast read --json -
"""


@dataclass(frozen=True, slots=True, kw_only=True)
class _Result:
    """The diagnosis that ``mcast read`` produces, with lists of the topics that were and were not checked.

    ``quotes`` holds the redacted lines of each input file that the report quotes.
    """

    readings: tuple[ParsedOutput, ...]
    causes: tuple[Cause, ...]
    verdict: str
    checked: tuple[str, ...]
    not_checked: tuple[str, ...]
    unexplained: tuple[Assumption, ...]
    quotes: Mapping[str, Sequence[str]]

    @property
    def exit_code(self) -> ExitCode:
        if not _recognised(self.readings):
            return ExitCode.BAD_INPUT
        if any(cause.kind.fault for cause in self.causes):
            return ExitCode.FAILED
        return ExitCode.UNVERIFIED if self.unexplained else ExitCode.PASSED


@click.command(name="read", help=_EXAMPLES)
@click.argument("files", metavar="FILE...", nargs=-1, required=True)
@click.option("--json", "wants_json", is_flag=True, help="Print the result as JSON.")
@click.option("--all", "wants_all", is_flag=True, help="List all facts, causes and unexplained lines.")
def command(files: tuple[str, ...], wants_json: bool, wants_all: bool) -> ExitCode:
    """Parse the input files, and print the facts that they contain and the probable causes of the fault."""
    result = _diagnose([("" if name == _STDIN else name, _load(name)) for name in files])
    if wants_json:
        click.echo(json.dumps(_data(result), indent=2))
    else:
        for line in _lines(result, wants_all=wants_all):
            click.echo(line)
    if result.exit_code is ExitCode.BAD_INPUT:
        click.echo(
            "nothing was recognised in the input; see mcast read --help for the supported formats", err=True
        )
    return result.exit_code


def _diagnose(texts: Sequence[tuple[str, str]]) -> _Result:
    """Diagnose a sequence of (file name, text) pairs."""
    readings = resolve_omping_hosts(tuple(read(text, source) for source, text in texts))
    facts = tuple(fact for reading in readings for fact in reading.facts)
    gaps = tuple(gap for reading in readings for gap in reading.gaps)
    causes = diagnose(facts)
    scope = review(facts, causes, gaps)
    recognised = _recognised(readings)
    unexplained = [gap for gap in scope.unexplained if recognised or gap.kind is GapKind.UNEXPLAINED]
    quoted = {(gap.at.source, gap.at.line) for gap in unexplained if gap.at is not None}
    quoted.update((reading.source, line.number) for reading in readings for line in reading.unknown)
    sources = {source for source, _ in quoted}
    quotes = {
        source: _redacted(source, text, quoted) for source, text in reversed(texts) if source in sources
    }
    sentence = verdict(facts, causes, recognised=recognised, gaps=gaps)
    is_unverified = recognised and unexplained and not any(cause.kind.fault for cause in causes)
    return _Result(
        readings=readings,
        causes=causes,
        verdict=f"unverified: {sentence}" if is_unverified else sentence,
        checked=(*scope.checked, "warnings and errors in the text") if recognised else (),
        not_checked=scope.not_checked if recognised else (),
        unexplained=tuple(sorted((_quote(gap, quotes) for gap in unexplained), key=_importance)),
        quotes=quotes,
    )


def _redacted(source: str, text: str, quoted: Container[tuple[str, int]]) -> list[str]:
    """Return the lines of an input file with their secrets removed.

    Log lines are independent of each other, so log lines that the report does not quote are skipped.
    """
    return redact_lines(
        line.text if (source, line.number) in quoted or not is_log_line(line.text) else ""
        for line in numbered_lines(text)
    )


def _quote(gap: Gap, quotes: Mapping[str, Sequence[str]]) -> Assumption:
    assert gap.at is not None, "a fact parsed from text must have a line number"
    return Assumption(
        kind=AssumptionKind.NOT_PARSED if gap.kind is GapKind.NOT_UNDERSTOOD else AssumptionKind.NOT_MODELLED,
        file=gap.at.source or _STDIN,
        line=gap.at.line,
        reason=_printable(gap.reason),
        text=_printable(quotes[gap.at.source][gap.at.line - 1]).strip(),
    )


def _printable(text: str) -> str:
    return text if text.isprintable() else "".join(char if char.isprintable() else " " for char in text)


def _importance(entry: Assumption) -> tuple[bool, str, int]:
    """Return a sort key that lists input lines that report a problem first, and unparsed lines last."""
    return entry.kind is AssumptionKind.NOT_PARSED, entry.file, entry.line


def _recognised(readings: Sequence[ParsedOutput]) -> bool:
    return any(reading.sections for reading in readings)


def _load(name: str) -> str:
    """Read one file, replacing bytes that cannot be decoded."""
    if name == _STDIN:
        data = sys.stdin.buffer.read(_MAX_BYTES + 1)
    else:
        try:
            with Path(name).open("rb") as file:
                data = file.read(_MAX_BYTES + 1)
        except OSError as error:
            message = f"{name}: {(error.strerror or str(error)).lower()}"
            raise click.BadParameter(message, param_hint="FILE") from error
    if data.startswith(_PCAP):
        message = f"{name} is a packet capture; to analyse it, run: mcast listen --read {shlex.quote(name)}"
        raise click.BadParameter(message, param_hint="FILE")
    if len(data) > _MAX_BYTES:
        message = f"{name} is larger than 100 MB; shorten it, for example with tail -c 50M"
        raise click.BadParameter(message, param_hint="FILE")
    return decode(data, "replace")


def _data(result: _Result) -> dict[str, object]:
    return {
        "verdict": result.verdict,
        "causes": [cause_data(cause) for cause in result.causes],
        "checked": list(result.checked),
        "not_checked": list(result.not_checked),
        "unexplained": [entry.as_data() for entry in result.unexplained],
        "files": [
            {
                "file": reading.source or _STDIN,
                "sections": [
                    {
                        "what": section.name,
                        "host": section.host,
                        "lines": [section.first, section.last],
                        "verified": section.verified,
                        "facts": [fact_data(fact) for fact in section.facts],
                    }
                    for section in reading.sections
                ],
                "not_understood": [
                    {"line": line.number, "text": _printable(result.quotes[reading.source][line.number - 1])}
                    for line in reading.unknown
                ],
            }
            for reading in result.readings
        ],
    }


def _lines(result: _Result, *, wants_all: bool) -> Iterator[str]:
    painter = Painter(on=sys.stdout.isatty() and "NO_COLOR" not in os.environ)
    for reading in result.readings:
        yield from _reading_lines(reading, wants_all=wants_all)
    yield ""
    yield painter.wrong(result.verdict) if result.exit_code is ExitCode.FAILED else result.verdict
    if result.exit_code in {ExitCode.PASSED, ExitCode.UNVERIFIED}:
        yield from _wrapped("  checked:     ", "; ".join(result.checked))
        yield from _wrapped("  not checked: ", "; ".join(result.not_checked))
    yield from _unexplained_lines(result.unexplained, wants_all=wants_all)
    causes = result.causes
    shown = causes if wants_all else causes[:_MAX_CAUSES]
    for number, cause in enumerate(shown, start=1):
        yield ""
        yield from _cause_lines(number, cause)
    if len(shown) < len(causes):
        yield ""
        yield f"{len(causes) - len(shown)} less likely causes are not shown; use --all to list them"


def _unexplained_lines(entries: Sequence[Assumption], *, wants_all: bool) -> Iterator[str]:
    """Format the input lines that the diagnosis does not explain.

    Unless ``wants_all`` is true, lines that differ only in their numbers are merged.
    """
    groups: dict[object, list[Assumption]] = {}
    for entry in entries:
        key = entry if wants_all else (entry.reason, re.sub(r"\d+", "", entry.text))
        groups.setdefault(key, []).append(entry)
    shown = list(groups.values())[: None if wants_all else _MAX_UNEXPLAINED]
    if shown:
        yield ""
        yield "unexplained:"
    for first, *similar in shown:
        is_cut = len(first.text) > _MAX_QUOTE and not wants_all
        yield f"  {first.location}: {first.text[:_MAX_QUOTE] + '...' if is_cut else first.text}"
        yield f"      {first.reason}" + (f" (and {len(similar)} similar)" if similar else "")
    if omitted := len(entries) - sum(map(len, shown)):
        yield f"  and {omitted} more; use --all to list them"


def _reading_lines(reading: ParsedOutput, *, wants_all: bool) -> Iterator[str]:
    yield reading.source or "standard input"
    for section in reading.sections:
        of = f" of {section.host}" if section.host else ""
        form = "" if section.verified else " (unverified: this output format is not documented)"
        yield f"  lines {section.first}-{section.last}: {section.name}{of}{form}"
        yield from _fact_lines(section, wants_all=wants_all)
    if reading.unknown:
        yield f"  not understood: {_ranges(reading.unknown)}"


def _fact_lines(section: Section, *, wants_all: bool) -> Iterator[str]:
    """Format the facts found in one section of the input.

    Membership tables come last because they are long.
    """
    ordered = sorted(section.facts, key=lambda fact: isinstance(fact, Members))
    shown = ordered if wants_all else ordered[:_MAX_FACTS]
    for fact in shown:
        where = f"{fact.where}: " if fact.where not in {"", section.host} else ""
        yield f"      {where}{describe_fact(fact)}"
    if len(shown) < len(ordered):
        yield f"      and {len(ordered) - len(shown)} more facts; use --all to list them"


def _ranges(lines: Sequence[Line]) -> str:
    """Format line numbers, merging consecutive numbers into ranges, for example "line 3, lines 7-9"."""
    runs: list[list[int]] = []
    for line in lines:
        if runs and line.number == runs[-1][1] + 1:
            runs[-1][1] = line.number
        else:
            runs.append([line.number, line.number])
    listed = [
        f"line {first}" if first == last else f"lines {first}-{last}" for first, last in runs[:_MAX_FACTS]
    ]
    more = f" and {len(runs) - _MAX_FACTS} more ranges" if len(runs) > _MAX_FACTS else ""
    return ", ".join(listed) + more


def _cause_lines(number: int, cause: Cause) -> Iterator[str]:
    kind = cause.kind
    sure = certainty(cause) if kind.fault else "note"
    yield from _wrapped(f"{number}. ", f"{kind.title} ({sure}, score {cause.score})")
    for label, entries in (("for", cause.supports), ("against", cause.against)):
        for evidence in entries:
            yield from _labelled(label, f"{evidence.text} [{_where(evidence)}]")
    at = f"  ({kind.at})" if kind.at else ""
    yield from _labelled("confirm", f"{kind.command}{at}")
    yield from _labelled("", kind.tells)
    yield from _labelled("fix", kind.remedy)
    if kind.catalogue:
        yield from _labelled("lab", f"mcast run scenarios/{kind.catalogue}.scenario.yaml")


def _where(evidence: Evidence) -> str:
    found = format_locations(evidence.facts)
    return ", ".join(found[:4]) + (f" and {len(found) - 4} more" if len(found) > 4 else "")


def _labelled(label: str, text: str) -> Iterable[str]:
    return _wrapped(f"   {label:<8}", text)


def _wrapped(start: str, text: str) -> Iterable[str]:
    return textwrap.wrap(
        text,
        width=_WIDTH,
        initial_indent=start,
        subsequent_indent=" " * len(start),
        break_long_words=False,
        break_on_hyphens=False,
    )
