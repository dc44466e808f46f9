"""Parse one input file, as a configuration for the model or as facts for the diagnosis."""

import hashlib
import re
from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from enum import Enum, auto
from functools import cached_property
from pathlib import Path

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.config.cluster import ClusterConfig
from _mcast.errors import HarnessError, ScenarioError
from _mcast.net.wire.malformed import Malformed
from _mcast.scenario.cluster_config.read import read as read_cluster
from _mcast.scenario.source.decoding import decode
from _mcast.scenario.source.reader import MAX_DEPTH
from _mcast.secrets import redact
lazy from _mcast.net.protocols.listening.listener import Listener
lazy from _mcast.net.wire import pcap
from ..facts.gaps import Gap, GapKind
from ..facts.observation import Place
from ..model.devices import Device
from .bundles import STDIN, InputFileError, Member, MemberKind
from .bundles.file_sets import NetworkFiles
from .bundles.limits import MAX_CONFIGURATION_BYTES
from .bundles.model import PastedPart
from .bundles.service_files import service_of
from .configs.base.line_coverage import LineCoverage, LineStatus
from .configs.base.line_rules import Impact
from .configs.base.platform import Platform
from .configs.facts import spanned_line_numbers
from .configs.linux.hosts import cluster_text
from .configs.linux.keyfile_values import mark_trailing_blanks
from .configs.pasted import with_host
from .configs.read import Configuration, detect_platform, read_all
from .configs.syntax.nesting import find_excess_nesting
from .configs.unsupported import unsupported_format
from .draft.evidence import Evidence
from .draft.neighbours.netbox import with_commas
from .draft.outputs import Outputs, outputs
from .host_inputs import RunningState
from .outputs.base.log_lines import is_log_line
from .outputs.base.parsed_output import OutputSection, ParsedOutput
from .outputs.base.terminal_cleanup import (
    TYPOGRAPHY_MARK,
    has_pasted_spaces,
    mark_typography,
    with_ascii_spaces,
)
from .outputs.base.text import Line, numbered_lines, parse_prompt
from .outputs.firewall.nft_scripts import FLUSH_RULESET
from .outputs.log_stream import read_log
from .outputs.read import read
from .outputs.switching.switch_log import is_switch_message
lazy from ..diagnosis.listener_facts import facts_from_summary

CAPTURE = "packet capture"
"""The name of the section that represents a capture file."""

MAX_OUTPUT_BYTES = 100_000_000
"""The maximum size of a text file that is not a log. Parsing a larger file would take minutes."""
_LONG_LOG_BYTES = 1 << 19
_MAX_SWITCH_LOG_BYTES = 1 << 23
_SAMPLED_LINES = 200
_LOG_SHARE = 0.9
_SAVED_FILE = re.compile(
    r"(?:^|/)etc/(?:sysconfig|iptables|nftables|network|corosync)"
    r"|(?:rules\.v[46]|\.rules|\.nft|\.nmconnection|(?:nftables|corosync)\.conf)$"
)
_OUTPUTS = Platform(name="outputs", title="outputs", read=lambda _coverage, _device: None, marks=())
"""A placeholder for the device platform of an input file that contains only command output."""


class FileStatus(Enum):
    """The result of parsing a file as a configuration."""

    CONFIGURATION = auto()
    """The file contains configurations, firewall listings or neighbour tables."""
    OUTPUT = auto()
    """The file contains only other command output, which the diagnosis evaluates."""
    LOG = auto()
    """The file is a log or a capture, which the diagnosis evaluates."""
    SERVICE = auto()
    """The file configures Ceph or firewalld. ``Site`` reads it together with the related files."""
    EMPTY = auto()
    UNRECOGNISED = auto()
    UNSUPPORTED = auto()
    """The file is in a known format that has no parser."""
    UNREADABLE = auto()
    INVALID = auto()
    """The file is a cluster configuration that corosync or cman would reject."""
    UNUSED = auto()
    """The file was not parsed, because the model does not use it."""


@dataclass(frozen=True, kw_only=True)
class InputFile:
    """An input file and the configurations in it.

    ``problem`` explains any other status than ``CONFIGURATION``. ``output_lines`` holds the numbers of the
    lines that belong to firewall listings or neighbour tables.
    """

    member: Member
    name: str
    """The name of the member, or the key that pairs the file with its other version in a comparison."""
    status: FileStatus = FileStatus.CONFIGURATION
    problem: str = ""
    error: HarnessError | None = None
    text: str = ""
    configurations: tuple[Configuration, ...] = ()
    cluster: ClusterConfig | None = None
    evidence: Evidence = field(default_factory=Evidence)
    output_lines: frozenset[int] = frozenset()

    @property
    def path(self) -> Path:
        """The path of the file, including any archives that contain it."""
        return Path(self.member.name)

    @property
    def assumption(self) -> Assumption:
        """The assumption that reports why the file was not used."""
        return AssumptionCode.FILE_NOT_READ.assumption(file=self.member.name, reason=self.problem)

    @cached_property
    def digest(self) -> bytes:
        """The SHA-256 digest of the file, or empty bytes if the file cannot be read."""
        return digest_of(self.member)

    @cached_property
    def lines(self) -> tuple[str, ...]:
        """The lines of the file, split in the same way as in the parsers so that line numbers match."""
        return tuple(line.text for line in numbered_lines(self.text)) if self.text else ()

    @property
    def is_switch(self) -> bool:
        """Whether the file configures a switch."""
        return any(found.platform.profile for found in self.configurations)

    @property
    def network_tool(self) -> str:
        """The value of ``--network-tool`` with which the file was parsed."""
        return self.configurations[0].device.tooling.specified if self.configurations else ""

    @property
    def hosts(self) -> tuple[str, ...]:
        """The host names of the file's devices."""
        return tuple(found.device.host for found in self.configurations if found.device.host)


def digest_of(member: Member) -> bytes:
    """Return the SHA-256 digest of a file, or empty bytes if the file cannot be read."""
    digest = hashlib.sha256()
    try:
        if isinstance(member, PastedPart):  # An edit of another device changes the number of blank lines.
            return hashlib.sha256("\n".join(filter(None, member.lines())).encode()).digest()
        with member.open() as stream:
            while chunk := stream.read(1 << 18):
                digest.update(chunk)
    except InputFileError:
        return b""
    return digest.digest()


def unreadable(member: Member, error: InputFileError) -> Assumption:
    """Return the assumption for a file that cannot be read."""
    reason = str(error).removeprefix(member.name).lstrip(": ").removeprefix("is ")
    return AssumptionCode.FILE_NOT_READ.assumption(file=member.name, reason=reason)


class FileParser:
    """Parses the files of one command, and keeps the results so that no text is parsed twice.

    The diagnosis and the model share the parsed configurations, so callers must not modify them. ``problems``
    lists the captures that could be read only in part.
    """

    def __init__(self, network_tool: str = "") -> None:
        self.network_tool = network_tool
        self.problems: list[Assumption] = []
        self._outputs: dict[Member, ParsedOutput] = {}
        self._files: dict[tuple[Member, object, str], InputFile] = {}
        self._configurations: dict[tuple[str, str, str], tuple[Configuration, ...]] = {}

    def copy(self) -> FileParser:
        """Return a parser that starts with the results of this one, and keeps further results to itself."""
        parser = FileParser(self.network_tool)
        parser.problems = list(self.problems)
        parser._outputs, parser._files = dict(self._outputs), dict(self._files)
        parser._configurations = dict(self._configurations)
        return parser

    def output(self, member: Member) -> ParsedOutput:
        """Return the facts in a file of any kind. Raises InputFileError."""
        if member not in self._outputs:
            self._outputs[member] = self._parse_output(member, "" if member.name == STDIN else member.name)
        return self._outputs[member]

    def file(self, member: Member, platform: str = "") -> InputFile:
        """Return the configurations in a file. ``platform`` overrides the detection of the platform."""
        key = member, member.opener, platform  # an edited copy of a member differs only in its opener
        if key not in self._files:
            file = self._read_file(member, platform)
            if platform and _is_other_kind(self.file(member), file):
                file = self.file(member)
            self._files[key] = file
        return self._files[key]

    def _read_file(self, member: Member, platform: str) -> InputFile:
        file = InputFile(member=member, name=member.name)
        if member.kind in {MemberKind.LOG, MemberKind.CAPTURE} and not (member.is_named or member.command):
            problem = "logs and captures are not imported; use mcast diagnose"
            return replace(file, status=FileStatus.LOG, problem=problem)
        try:
            text = _read_text(member, MAX_CONFIGURATION_BYTES)
            if service_of(member):
                return replace(file, status=FileStatus.SERVICE)
            return self._parse_file(file, text, _platform_of(member, text, platform))
        except InputFileError as error:
            problem = unreadable(member, error).reason
            return replace(
                file, status=FileStatus.UNREADABLE, problem=problem, error=error if member.is_named else None
            )
        except ScenarioError as error:
            problem = f"this file is invalid and is ignored: {redact(error.problems[0].message)}"
            return replace(file, status=FileStatus.INVALID, problem=problem, error=error, text=text)

    def _parse_output(self, member: Member, source: str) -> ParsedOutput:
        if member.kind is MemberKind.CAPTURE:
            return _parse_capture(member, source, self.problems)
        if service := service_of(member):
            return service_output(member, source, service)
        if member.kind is MemberKind.LOG if member.snapshot else is_long_log(member):
            with member.open() as stream:
                return read_log(stream, source, host=member.host, collected_at=member.collected_at)
        text = _read_text(member, MAX_OUTPUT_BYTES)
        return read(with_commas(text), source, host=member.host, command=member.command, parse=self._read_all)

    def _read_all(self, text: str, source: str, platform: str) -> tuple[Configuration, ...]:
        # The diagnosis passes the lines that it found, and the platform that it detected for a host's file.
        plain = "\n".join(line.text for line in numbered_lines(text)).rstrip()
        detected = detect_platform(plain) if platform else None
        is_detected = detected is not None and detected.name == platform and not detected.profile
        key = source, plain, "" if is_detected else platform
        if key not in self._configurations:
            self._configurations[key] = read_all(text, source, platform, self.network_tool)
        return self._configurations[key]

    def _parse_file(self, file: InputFile, text: str, platform: str) -> InputFile:
        member, lines = file.member, numbered_lines(with_commas(text))
        if not text.strip():
            return replace(file, status=FileStatus.EMPTY, problem="this file is empty")
        if not platform and (unsupported := unsupported_format(text)):
            return replace(file, status=FileStatus.UNSUPPORTED, problem=unsupported)
        beside = outputs(lines, member.name, member.command)
        if isinstance(member, RunningState):
            parsed: tuple[Configuration, ...] = (member.configuration,)
        elif beside.lines:
            parsed = _parse_remainder(beside, lines, member.name, platform, self.network_tool)
        else:
            parsed = self._read_all(text, member.name, platform)
        if not parsed or not (platform or any(map(_has_used_lines, parsed))):
            return self._without_configuration(file, text)
        host = ""
        if len(parsed) == 1:
            host = member.host if member.command and member.host else parsed[0].device.host or member.host
            parsed = (with_host(parsed[0], host),)
        evidence = beside.evidence.of(host)
        cluster = _valid_cluster(parsed[0])
        for configuration in parsed:
            _add_output_coverage(beside, lines, configuration.coverage)
        if parsed[0].platform is _OUTPUTS:
            _mark_diagnosed(self.output(member), parsed[0].coverage)
        return replace(
            file,
            text=text,
            configurations=parsed,
            cluster=cluster,
            evidence=evidence,
            output_lines=beside.lines,
        )

    def _without_configuration(self, file: InputFile, text: str) -> InputFile:
        if file.member.command:
            problem = "this file is not in a recognised format"
        elif "\0" not in text and self.output(file.member).sections:
            problem = "this file contains command output but no configuration; use mcast diagnose"
            return replace(file, status=FileStatus.OUTPUT, problem=problem)
        else:
            problem = "this file is not in a recognised configuration format"
        if mark := TYPOGRAPHY_MARK.search(text):
            line = text.count("\n", 0, mark.start()) + 1
            problem += f"; retype line {line}, which contains the typographic character {mark[0]}"
        return replace(file, status=FileStatus.UNRECOGNISED, problem=problem)


def _read_text(member: Member, limit: int) -> str:
    """Return the text of a file. Raises InputFileError if it exceeds ``limit`` bytes or is nested too deeply.

    A host's own file is protected from the repair of typography, except for the spaces of a pasted copy.
    """
    text = member.text(limit)
    if line := find_excess_nesting(text):
        raise InputFileError(f"{member.name} is nested more than {MAX_DEPTH} levels deep in line {line}")
    if not _is_host_file(member):
        return text
    if may_be_pasted_copy(member) and has_pasted_spaces(text):
        text = with_ascii_spaces(text)
    return mark_trailing_blanks(mark_typography(text))


def _is_host_file(member: Member) -> bool:
    return isinstance(member, NetworkFiles) or bool(member.path or _SAVED_FILE.search(member.name))


def may_be_pasted_copy(member: Member) -> bool:
    """Return whether a member is a host's file whose typographic spaces can come from copying it.

    The files of a snapshot come directly from the host, whose programs do not repair them.
    """
    return _is_host_file(member) and member.snapshot is None


def service_output(member: Member, source: str, service: str) -> ParsedOutput:
    """Return the file of a service, such as Ceph, as a recognised configuration that has no facts."""
    section = OutputSection(
        name=f"{service} configuration",
        host=member.host,
        first=1,
        last=max(1, sum(1 for _ in member.lines())),
        facts=(),
        is_configuration=True,
    )
    reason = f"the settings of {service}, which the diagnosis rules do not evaluate"
    gap = Gap(kind=GapKind.NOT_CHECKED, reason=reason)
    return ParsedOutput(source=source, sections=(section,), unknown=(), gaps=(gap,))


def _valid_cluster(found: Configuration) -> ClusterConfig | None:
    """Return the cluster configuration in a file, if any. Raises ScenarioError if it is invalid."""
    text = cluster_text(LineCoverage(source=found.coverage.source, lines=found.coverage.lines))
    if not text:
        return None
    cluster = found.device.cluster
    if cluster is None or cluster.errors or cluster.rejections or cluster.text.split() != text.split():
        # The errors may come from the text around a pasted file, so the file is parsed again on its own.
        cluster = read_cluster(text, Path(found.coverage.source))
    return replace(cluster, text=text.strip("\n"))


def _is_other_kind(detected: InputFile, forced: InputFile) -> bool:
    """Return whether the specified platform is not meant for a file, as a switch's is not for a host."""
    if detected.is_switch == forced.is_switch:
        return False
    used = _count_used_lines(forced)
    if not used and (detected.error is not None or not detected.member.is_named):
        return True
    return _count_used_lines(detected) > used


def _count_used_lines(file: InputFile) -> int:
    return sum(configuration.coverage.counts()[LineStatus.USED] for configuration in file.configurations)


def _platform_of(member: Member, text: str, chosen: str) -> str:
    """Return the platform whose parser reads a file, or an empty string to detect the platform.

    The platform that the user specified does not apply to a host's files, whose formats are known.
    """
    if chosen and not member.command:
        return chosen
    if not member.platforms:
        return ""
    detected = detect_platform(text)
    return "" if detected is not None and detected.name in member.platforms else member.platforms[0]


def _has_used_lines(configuration: Configuration) -> bool:
    """Return whether the parser used any line of a configuration.

    If no line was used, the input may be command output that only resembles a configuration.
    """
    coverage = configuration.coverage
    # An excerpt may refer to VLANs only by names that it does not define.
    is_excerpt = configuration.platform.names_vlans and any(
        clause.text.startswith("protocols ") for _, clause in coverage.all_clauses()
    )
    return configuration.platform is _OUTPUTS or is_excerpt or coverage.counts()[LineStatus.USED] > 0


def _parse_remainder(
    beside: Outputs, lines: Sequence[Line], name: str, platform: str, network_tool: str
) -> tuple[Configuration, ...]:
    """Parse the configuration that remains in a file after the command output is removed.

    The remaining text is not necessarily a configuration.
    """
    rest = "\n".join("" if line.number in beside.lines else line.text for line in lines)
    if detect_platform(rest) is not None and (parsed := read_all(rest, name, platform, network_tool)):
        return parsed
    coverage = LineCoverage(source=name, lines=numbered_lines(rest))
    for line in coverage.lines:
        if parse_prompt(line.text) is not None or line.text.lstrip().startswith("#"):
            coverage.mark_irrelevant(line)
    return (Configuration(platform=_OUTPUTS, device=Device(platform=_OUTPUTS.name), coverage=coverage),)


def _add_output_coverage(beside: Outputs, lines: Sequence[Line], coverage: LineCoverage) -> None:
    """Record the lines of command output in the line coverage of the configuration file that
    contains them.
    """
    if not beside.lines:
        return
    numbers = {line.number for line in coverage.lines}
    last = max(
        (line.number for line in lines if line.text.strip() and line.number not in beside.lines), default=0
    )
    is_last = last in numbers or not last
    coverage.lines = [line for line in lines if line.number in numbers or (is_last and line.number > last)]
    for line in coverage.lines:
        if line.number in beside.used:
            coverage.mark_used(line)
        elif line.number in beside.lines:
            coverage.note(line, LineStatus.WITHOUT_INFLUENCE)
        elif FLUSH_RULESET.fullmatch(line.text) and line.number < min(beside.lines):
            coverage.assess(
                line, Impact.ON_CHANGE, "the line decides whether the rules that are already loaded remain"
            )


def _mark_diagnosed(reading: ParsedOutput, coverage: LineCoverage) -> None:
    """Mark the command output that only the diagnosis parses. Its findings become assumptions instead."""
    parsed = spanned_line_numbers(section for section in reading.sections if not section.is_configuration)
    parsed.difference_update(line.number for line in reading.unknown)
    for line in coverage.lines:
        if line.number in parsed:
            coverage.mark_irrelevant(line)


def is_long_log(member: Member) -> bool:
    """Return whether a standalone file is a long log, judging by its content instead of its name.

    The name is unreliable, because terminal sessions are also saved as log files.
    """
    with member.open() as stream:
        head = stream.read(_LONG_LOG_BYTES)
    if len(head) < _LONG_LOG_BYTES:
        return False
    lines = decode(head, "replace").splitlines()
    sample = lines[:: 1 + len(lines) // _SAMPLED_LINES]
    # The streaming parser keeps only the latest messages of switches.
    if member.size <= _MAX_SWITCH_LOG_BYTES and any(map(is_switch_message, sample)):
        return False
    return sum(map(is_log_line, sample)) >= _LOG_SHARE * len(sample)


def _parse_capture(member: Member, source: str, problems: list[Assumption]) -> ParsedOutput:
    """Analyse a capture as ``mcast listen --read`` does. The section's range counts frames, not lines."""
    listener, count, began_s, last_s = Listener(), 0, 0.0, 0.0
    with member.open() as stream:
        pcap.reject_pcapng(stream, member.name, InputFileError)
    with member.open() as stream:
        try:
            for count, record in enumerate(pcap.read(stream), start=1):
                began_s = record.time_s if count == 1 else began_s
                last_s = max(last_s, record.time_s - began_s)
                listener.receive(record.frame, last_s)
        except Malformed as error:
            if not count:
                raise InputFileError(f"{member.name}: {error}") from error
            reason = f"{error}; only the first {count} frames were read"
            problems.append(AssumptionCode.FILE_NOT_READ.assumption(file=member.name, reason=reason))
    found = facts_from_summary(listener.summary(last_s), member.host or member.name)
    facts = tuple(replace(fact, at=Place(source=source, line=1)) for fact in found)
    section = OutputSection(name=CAPTURE, host=member.host, first=1, last=count, facts=facts)
    gap = Gap(kind=GapKind.NOT_CHECKED, reason="any unicast packets in capture files")
    return ParsedOutput(source=source, sections=(section,) if count else (), unknown=(), gaps=(gap,))
