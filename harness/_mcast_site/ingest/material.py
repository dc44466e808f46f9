"""The facts in all input files, with a way to quote their lines without secrets."""

import re
from collections.abc import Callable, Container, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.secrets import redact_lines
from _mcast.terminal import replace_unprintable
from ..facts.firewall import FirewallRules
from ..facts.flows import FlowSpecified
from ..facts.gaps import GapKind
from ..facts.identities import LearnedAddress
from ..facts.log_context import LogContext
from ..facts.observation import Fact
from ..model.firewall import may_drop
from ..model.flows import Flow
from .bundles import STDIN, InputFileError, Inputs, Member, MemberKind
from .bundles.service_files import is_proxmox_service_file
from .file_parser import MAX_OUTPUT_BYTES, FileParser, service_output, unreadable
from .host_inputs import applied_network_files, unsourced_files
from .outputs.base.log_lines import is_log_line
from .outputs.base.parsed_output import ParsedOutput
from .outputs.base.text import numbered_lines
from .outputs.log_stream import LogOutput, redact_message
from .outputs.read import read, resolve_omping_hosts
from .unused_corosync import UNUSED, bystander_files, unused_corosync_files

LineKey = tuple[str, int]
"""The source and the number of an input line."""
_EBTABLES = frozenset({("bridge", "filter"), ("bridge", "nat"), ("bridge", "broute")})
_FORWARDING_TABLE = re.compile(r"bridge(?: -\w+)* fdb show")


@dataclass(frozen=True, slots=True, kw_only=True)
class Material:
    """The parsed inputs of a case. ``members`` maps the source of each reading to its file.

    ``problems`` lists the members that could not be parsed completely.
    """

    inputs: Inputs
    readings: tuple[ParsedOutput, ...]
    members: Mapping[str, Member]
    problems: tuple[Assumption, ...] = ()
    flows: tuple[Flow, ...] = ()

    @property
    def facts(self) -> tuple[Fact, ...]:
        """The facts of all files, and the flows that the user specified."""
        parsed = (fact for reading in self.readings for fact in reading.facts)
        return (*parsed, *(FlowSpecified(flow=flow) for flow in self.flows))

    @property
    def log_contexts(self) -> tuple[LogContext, ...]:
        """The summaries of all logs, including those that no parser recognises."""
        return tuple(context for reading in self.readings for context in reading.log_contexts)

    @property
    def is_recognised(self) -> bool:
        """Whether any part of the input is in a known format."""
        return any(reading.sections for reading in self.readings)

    def quote(self, lines: Iterable[LineKey]) -> dict[LineKey, str]:
        """Return the redacted text of input lines. The text is empty for a line that cannot be quoted."""
        quotes = dict.fromkeys(lines, "")
        wanted: dict[str, set[int]] = {}
        for source, number in quotes:
            wanted.setdefault(source, set()).add(number)
        for reading in self.readings:
            if numbers := wanted.get(reading.source):
                texts = self._redacted(reading, numbers)
                quotes |= {
                    (reading.source, number): replace_unprintable(texts.get(number, "")) for number in numbers
                }
        return quotes

    def _redacted(self, reading: ParsedOutput, numbers: Container[int]) -> Mapping[int, str]:
        if isinstance(reading, LogOutput):
            return reading.quotes
        member = self.members.get(reading.source)
        if member is None or member.kind is MemberKind.CAPTURE:
            return {}
        # Log lines are independent of each other, so those that are not quoted need no redaction.
        lines = []
        for line in numbered_lines(member.text(MAX_OUTPUT_BYTES)):
            if not is_log_line(line.text):
                lines.append(line.text)
            else:
                lines.append(redact_message(line.text) if line.number in numbers else "")
        return dict(enumerate(redact_lines(lines), start=1))


def parse_members(
    inputs: Inputs, parser: FileParser, on_progress: Callable[[str], None], flows: tuple[Flow, ...] = ()
) -> Material:
    """Parse every member. Raises InputFileError if a file that the user named cannot be read."""
    members = {"" if member.name == STDIN else member.name: member for member in inputs.members}
    readings: list[ParsedOutput] = []
    problems: list[Assumption] = []
    applied_files = applied_network_files(inputs)
    unsourced = unsourced_files(inputs)
    for member in members.values():
        if member.name in unsourced:
            continue
        on_progress(replace_unprintable(f"reading {member.name}"))
        try:
            reading = parser.output(member)
        except InputFileError as error:
            if member.is_named:
                raise
            problems.append(unreadable(member, error))
        else:
            if not reading.sections and is_proxmox_service_file(member):
                reading = service_output(member, reading.source, "Proxmox VE")
            readings.append(_as_applied(reading) if member in applied_files else reading)
    readings = [_without_repeated_rules(reading, readings, members) for reading in readings]
    for member in inputs.kernel_state:
        if _FORWARDING_TABLE.fullmatch(member.command) and (table := _learned_addresses(member, parser)):
            members[member.name] = member
            readings.append(table)
    problems += parser.problems
    readings += _failures(inputs, members)
    unused, reason = unused_corosync_files(inputs, readings, has_flows=bool(flows)), UNUSED
    if not unused and (bystanders := bystander_files(inputs, readings)):
        hosts = ", ".join(sorted(set(bystanders.values())))
        unused, reason = (
            set(bystanders),
            f"corosync is not evaluated on the hosts outside the cluster: {hosts}",
        )
    if unused:
        readings = [reading for reading in readings if reading.source not in unused]
        inputs = replace(
            inputs,
            members=tuple(member for member in inputs.members if member.name not in unused),
            unread=tuple(gap for gap in inputs.unread if gap.name not in unused),
            guesses=(*inputs.guesses, AssumptionCode.INPUT_CHOICE.assumption(file="cluster", reason=reason)),
        )
    return Material(
        inputs=inputs,
        readings=resolve_omping_hosts(readings),
        members=members,
        problems=tuple(problems),
        flows=flows,
    )


def _as_applied(reading: ParsedOutput) -> ParsedOutput:
    """Turn the unevaluated lines of a network file into assumptions, because their results are recorded."""
    gaps = []
    for gap in reading.gaps:
        if gap.kind is GapKind.NOT_UNDERSTOOD:
            reason = f"{gap.reason}, but the archive records the resulting state"
            gaps.append(replace(gap, kind=GapKind.GUESS, reason=reason))
        else:
            gaps.append(gap)
    return replace(reading, gaps=tuple(gaps))


def _without_repeated_rules(
    reading: ParsedOutput, readings: Sequence[ParsedOutput], members: Mapping[str, Member]
) -> ParsedOutput:
    """Remove the doubts about the rules of ebtables-nft if nft lists them too, in an evaluated form."""
    member = members.get(reading.source)
    if member is None or member.command != "ebtables-nft-save":
        return reading
    drops = 0
    for other in readings:
        for fact in other.facts:
            if isinstance(fact, FirewallRules) and fact.where == member.host:
                drops += sum(
                    len(table.find(may_drop)) for table in fact.listing.tables if table.key in _EBTABLES
                )
    gaps = tuple(gap for gap in reading.gaps if gap.kind is not GapKind.IF_MATCHED)
    return replace(reading, gaps=gaps) if drops >= len(reading.gaps) - len(gaps) else reading


def _learned_addresses(member: Member, parser: FileParser) -> ParsedOutput | None:
    """Return the learned addresses in a forwarding table, if any. Only a replica reads its other entries."""
    try:
        reading = parser.output(member)
    except InputFileError:
        return None
    facts = tuple(fact for fact in reading.facts if isinstance(fact, LearnedAddress))
    if not facts:
        return None
    section = replace(reading.sections[0], facts=facts)
    return ParsedOutput(source=reading.source, sections=(section,), unknown=())


def _failures(inputs: Inputs, members: Container[str]) -> Iterator[ParsedOutput]:
    """Parse the errors of failed commands that left no output. They can show that corosync is stopped."""
    for gap in inputs.unread:
        if gap.status == "failed" and gap.name not in members:
            reading = read(gap.detail, gap.name, host=gap.host, command=gap.command)
            if reading.facts:
                yield replace(reading, unknown=(), gaps=())
