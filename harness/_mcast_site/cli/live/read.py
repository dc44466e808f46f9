"""``mcast read``: extract facts from pasted command output, and list likely causes with checks and fixes."""

import gc
import json
import re
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace

import click

from _mcast.assumptions import MAX_SHOWN, Assumption, summarize
from _mcast.cli.shared import common
from _mcast.cli.shared.bundled import InputPath
from _mcast.errors import ExitCode
from _mcast.reporting.text.colour import Painter
from _mcast.terminal import fit_terminal, terminal_width, uses_colour, wrap, wrap_lines
from _mcast.text import abbreviate
from _mcast_site.case.reading import Reading, apply_rules, qualify_excerpt
from _mcast_site.diagnosis.cause_types import Cause
from _mcast_site.diagnosis.formatting import format_locations
from _mcast_site.facts.snooping import Members
from _mcast_site.ingest.bundles import Snapshot
from _mcast_site.ingest.file_parser import CAPTURE
from _mcast_site.ingest.load import load_site
from _mcast_site.ingest.outputs.base.parsed_output import OutputSection, ParsedOutput
from _mcast_site.ingest.outputs.base.text import Line
from _mcast_site.model.flows import parse_flow
from ...model.vlan_ranges import merge_ranges
from ..shared.site_options import diagnosed_flow_option

_MAX_FACTS = 12
_MAX_CAUSES = 5
_MAX_UNEXPLAINED = 10
_MAX_QUOTE = 200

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
read standard input. Folders, archives, support reports and pcap captures are read too. For the archives of
mcast collect, mcast diagnose gives a fuller answer.

The exit code is 0 if no fault was found in the areas listed as checked, 1 if a cause matches, and 4 if
nothing was recognised. It is 7 (unverified) if no cause matches but some lines are unexplained, or if the
input is inconclusive, such as a test that was too short.

\b
Examples:
  mcast read complaint.txt
  omping -c 600 -i 1 -q n1 n2 n3 | mcast read -
  mcast read n1.txt n2.txt n3.txt switch.txt
  mcast read --flow 239.1.2.3:5004,from=encoder,to=player encoder.txt player.txt
  (bridge -d mdb show; ip -d link show; iptables-save) | mcast read --json -
"""


@click.command(name="read", help=_EXAMPLES)
@click.argument("files", type=InputPath(readable=False), metavar="FILE...", nargs=-1, required=True)
@diagnosed_flow_option(has_needs=False)
@common.json_option()
@common.all_option(help="List all facts, causes and unexplained lines.")
@common.quiet_option()
def command(
    files: tuple[str, ...], wants_json: bool, show_all: bool, flows: tuple[str, ...] = ()
) -> ExitCode:
    """Parse the input files, and print the facts that they contain and the probable causes of the fault."""
    specified = tuple(map(parse_flow, flows))
    site = load_site(files)
    if site.inputs.snapshots:
        gc.enable()  # parsing large bundles needs the garbage collector
    result = qualify_excerpt(apply_rules(replace(site.outputs(), flows=specified)))
    if wants_json:
        click.echo(json.dumps(result.as_data(), indent=2))
    else:
        for line in _lines(result, wants_all=show_all):
            click.echo(line)
    report_unrecognised(result.exit_code)
    return result.exit_code


def report_unrecognised(exit_code: ExitCode) -> None:
    """Print an error if the exit code means that no input was recognised."""
    if exit_code is ExitCode.BAD_INPUT:
        click.echo(
            "nothing was recognised in the input; see mcast read --help for the supported formats", err=True
        )


def painter() -> Painter:
    """Return a painter that uses colour only on a terminal."""
    return Painter(on=uses_colour())


def file_lines(result: Reading, *, wants_all: bool) -> Iterator[str]:
    """List the facts in each file. Unless ``wants_all`` is true, summarise each bundle in one line."""
    material = result.material
    facts: Counter[Snapshot] = Counter()
    for reading in material.readings:
        member = material.members.get(reading.source)
        if wants_all or (member is not None and member.snapshot is None):
            yield from _reading_lines(reading, wants_all=wants_all)
        elif member is not None and member.snapshot is not None:
            facts[member.snapshot] += len(reading.facts)
    for snapshot, count in facts.items():
        yield f"{snapshot.name}: {count} facts about {snapshot.host or 'a host'}; use --all to list them"
    yield from material.inputs.notes if wants_all else ()


def _lines(result: Reading, *, wants_all: bool) -> Iterator[str]:
    yield from map(fit_terminal, file_lines(result, wants_all=wants_all))
    yield ""
    for line in wrap_lines([result.verdict], terminal_width()):
        yield painter().wrong(line) if result.exit_code is ExitCode.FAILED else line
    if result.exit_code in {ExitCode.PASSED, ExitCode.UNVERIFIED}:
        yield from wrap("  checked:     ", "; ".join(result.checked))
        yield from wrap("  not checked: ", "; ".join(result.not_checked))
    traffic = result.assessment.traffic
    yield from wrap("  traffic:     ", traffic.describe() if traffic.has_cluster or traffic.flows else "")
    if (step := result.assessment.next_step) is not None and (
        len(result.assessment.alternatives) > 1 or result.assessment.needs_transport or not result.faults
    ):
        yield f"  next check:  {step.command}" + (f"  ({step.at})" if step.at else "")
        yield from wrap(" " * 15, step.tells)
    yield from map(fit_terminal, _unexplained_lines(result.unexplained, wants_all=wants_all))
    if result.assumptions:
        yield ""
        yield "assumptions:"
        yield from (
            fit_terminal(f"  {line}")
            for line in summarize(result.assumptions, limit=None if wants_all else MAX_SHOWN)
        )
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
        text = f"{first.text[:_MAX_QUOTE]}..." if is_cut else first.text
        yield f"  {first.location}: {text}" if text else f"  {first.location}"
        yield f"      {first.reason}" + (f" (and {len(similar)} similar)" if similar else "")
    if omitted := len(entries) - sum(map(len, shown)):
        yield f"  and {omitted} more; use --all to list them"


def _reading_lines(reading: ParsedOutput, *, wants_all: bool) -> Iterator[str]:
    yield reading.source or "standard input"
    for section in reading.sections:
        of = f" of {section.host}" if section.host else ""
        unit = "frames" if section.name == CAPTURE else "lines"
        yield f"  {unit} {section.first}-{section.last}: {section.name}{of}"
        yield from _fact_lines(section, wants_all=wants_all)
    if reading.unknown:
        yield f"  not understood: {_ranges(reading.unknown)}"


def _fact_lines(section: OutputSection, *, wants_all: bool) -> Iterator[str]:
    """Format the facts found in one section of the input.

    Membership tables come last because they are long.
    """
    ordered = sorted(section.facts, key=lambda fact: isinstance(fact, Members))
    shown = ordered if wants_all else ordered[:_MAX_FACTS]
    for fact in shown:
        where = f"{fact.where}: " if fact.where not in {"", section.host} else ""
        yield f"      {where}{fact.describe()}"
    if len(shown) < len(ordered):
        yield f"      and {len(ordered) - len(shown)} more facts; use --all to list them"


def _ranges(lines: Sequence[Line]) -> str:
    """Format line numbers, merging consecutive numbers into ranges, for example "line 3, lines 7-9"."""
    runs = merge_ranges((line.number, line.number) for line in lines)
    listed = [
        f"line {first}" if first == last else f"lines {first}-{last}" for first, last in runs[:_MAX_FACTS]
    ]
    more = f" and {len(runs) - _MAX_FACTS} more ranges" if len(runs) > _MAX_FACTS else ""
    return ", ".join(listed) + more


def _cause_lines(number: int, cause: Cause) -> Iterator[str]:
    kind = cause.kind
    yield from wrap(f"{number}. ", f"{kind.title} ({cause.certainty}, score {cause.score})")
    for label, entries in (("+", cause.supports), ("against", cause.against)):
        for evidence in entries:
            locations = abbreviate(format_locations(evidence.facts), 4)
            yield from _labelled(label, f"{evidence.text} [{locations}]")
    at = f"  ({kind.at})" if kind.at else ""
    confirmation = list(_labelled("confirm", f"{kind.command}{at}"))
    if confirmation and kind.command not in confirmation[0]:  # the command must stay on one line
        confirmation = [f"   confirm {kind.command}", *_labelled("", at.strip())]
    if kind.command:
        yield from confirmation
        yield from _labelled("", kind.tells)
    yield from _labelled("fix", kind.remedy)
    if kind.catalogue:
        yield f"   lab     mcast run scenarios/{kind.catalogue}.scenario.yaml"


def _labelled(label: str, text: str) -> Iterable[str]:
    return wrap(f"   {label:<8}", text)
