"""Parse pasted text into sections, facts and unrecognised lines.

The text may contain several outputs from several hosts, with or without prompts or headings between them. A
section starts at a line that matches the start of a known format, and ends at the next section or prompt. If
other commands print the same line, the command or the following lines must also identify the format.
No parser reads the output of an unknown command. No input causes an error. Unrecognised lines are kept with
their line numbers.
"""

import json
import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import pairwise

from _mcast.secrets import redact
from _mcast.terminal import replace_unprintable
from _mcast_site.facts.gaps import Gap, GapKind
from _mcast_site.facts.host_filters import HostFilter
from _mcast_site.facts.host_multicast import HostAddress
from _mcast_site.facts.names import join_names
from _mcast_site.facts.observation import Place
from _mcast_site.facts.patterns import ProbeFigures
from _mcast_site.facts.probes import PeerSilent
from . import embedded_configs
from .base.commands import is_unknown_command, normalise_command
from .base.output_format import Block, OutputFormat, ParseContext, build_prefilter
from .base.parallel_shell import split_by_host
from .base.parsed_output import OutputSection, ParsedOutput
from .base.signatures import signature_lines
from .base.silence import silent_commands
from .base.symptoms import (
    affects_forwarding,
    find_symptom,
    is_harmless_command,
    is_prose,
    is_resource_command,
    unknown_gaps,
)
from .base.terminal_cleanup import pager_lines
from .base.text import Line, numbered_lines, parse_heading, parse_prompt
from .base.truncation import cut_outputs
from .cluster import cluster_status, corosync, daemon_state, link_status, services
from .cluster.logs.uneventful import mark_uneventful
from .firewall import firewall_log, firewalls, front_ends
from .hosts import (
    adapters,
    addresses,
    join_errors,
    kernel_settings,
    linux,
    memberships,
    routing,
    sockets,
    system,
    tunnels,
)
from .probes import listen_summary, ping, probe_reports, tcpdump
from .routing import daemons, frr, router_groups, router_interfaces
from .switching import (
    catalyst_hardware,
    cisco,
    fastpath,
    hp,
    mac_tables,
    nexus,
    port_channels,
    port_details,
    port_status,
    querier_detail,
    small_switches,
    switch_log,
    switch_time,
    switches,
    system_mtu,
    vrp,
)

FORMATS: tuple[OutputFormat, ...] = (
    *probe_reports.FORMATS,
    *linux.FORMATS,
    *addresses.FORMATS,
    *routing.FORMATS,
    *adapters.FORMATS,
    *sockets.FORMATS,
    *system.FORMATS,
    *daemon_state.FORMATS,
    *listen_summary.FORMATS,
    *firewalls.FORMATS,
    *firewall_log.FORMATS,
    *front_ends.FORMATS,
    *tcpdump.FORMATS,
    *memberships.FORMATS,
    *kernel_settings.FORMATS,
    *join_errors.FORMATS,
    *corosync.FORMATS,
    *cluster_status.FORMATS,
    *link_status.FORMATS,
    *services.FORMATS,
    *tunnels.FORMATS,
    *cisco.FORMATS,
    *nexus.FORMATS,
    *catalyst_hardware.FORMATS,
    *router_interfaces.FORMATS,
    *router_groups.FORMATS,
    *frr.FORMATS,
    *daemons.FORMATS,
    *querier_detail.FORMATS,
    *hp.FORMATS,
    *vrp.FORMATS,
    *switches.FORMATS,
    *small_switches.FORMATS,
    *fastpath.FORMATS,
    *port_channels.FORMATS,
    *port_status.FORMATS,
    *port_details.FORMATS,
    *system_mtu.FORMATS,
    *mac_tables.FORMATS,
    *switch_log.FORMATS,
    *switch_time.FORMATS,
    *ping.FORMATS,
)
_MAY_BEGIN = build_prefilter(FORMATS)
_BY_COMMAND = tuple(shape for shape in FORMATS if shape.command is not None)
_JSON = re.compile(r"^\s*(?:\[\s*(?:\{|$|\]$)|\{\s*(?:\"|$))")
_NOISE = re.compile(
    r"^\{master(?::\d+)?\}$|^\[edit[\w .-]*\]$|^\^[CZ]$|^<\?xml "
    r"|^Flags: [A-Z] --? |^ *[\d.]+ s +(?:IGMP|MLD) |^# Please read the \S+\.conf\.5 manual page$"
)
"""Matches lines of pasted input that are always ignored.

The pattern covers the routing engine and edit level markers of Junos, table legends, the live output of
``mcast listen``, and the first line of the default corosync.conf.
"""
_SWITCH_OUTPUT = ("show ", "display ", "mctl ", "ovs-appctl ", "/interface ")
_TYPED_RULES = "typed iptables commands"
_MAX_JSON_ATTEMPTS = 50
"""The maximum number of failed attempts to parse JSON in one input. After that, JSON is no longer tried."""
_MAX_LINE_LENGTH = 4000
"""The maximum line length, in characters, of any supported output format other than JSON."""
_SIGNATURE_LINES = 40
"""The number of lines, from the first line of an output, in which the signature of its format must appear."""


@dataclass(slots=True, kw_only=True)
class _Part:
    """A block of input lines that is still being collected.

    If ``shape`` (the output format) is None, the block is JSON, a configuration or unrecognised text.
    """

    shape: OutputFormat | None
    host: str
    command: str
    lines: list[Line]
    is_json: bool = False


def read(
    text: str,
    source: str = "",
    *,
    host: str = "",
    command: str = "",
    parse: embedded_configs.Parse | None = None,
) -> ParsedOutput:
    """Parse pasted command output. ``source`` is the name used in line references, typically a file name.

    For a member of a bundle, ``host`` is the host that it came from, and ``command`` is the command that
    printed it or the path of the file. If the command is known, the text is not searched for prompts.
    ``parse`` replaces the function that parses the configurations in the text.
    """
    command = normalise_command(command)
    lines = _with_names(_dedent(numbered_lines(text)))
    sections: list[OutputSection] = []
    unknown: list[Line] = []
    gaps: list[Gap] = []
    unparsed: list[Block] = []
    incidental: set[int] = set()
    lines, parts = (lines, _parts(lines, host, command)) if command else _pasted_parts(lines, host)
    for part in parts:
        block = Block(lines=tuple(part.lines), source=source, host=part.host, command=part.command)
        understood: set[int] = set()
        for name, context in _contexts(part, block):
            understood |= context.understood
            if context.understood:
                sections.append(_section(name, context))
                gaps += _gaps(name, context, lines)
        if not understood:
            unparsed.append(block)
        incidental.update(_incidental(part, understood))
        unknown += [line for line in part.lines if line.text.strip("-=_* ") and line.number not in understood]
    signature = set(signature_lines(lines, {line.number for line in unknown}))
    unknown = sorted((line for line in unknown if line.number not in signature), key=lambda line: line.number)
    sections.sort(key=lambda section: section.first)
    gaps += (*unknown_gaps(unknown, source, incidental), *silent_commands(lines, source, command))
    reading = ParsedOutput(source=source, sections=tuple(sections), unknown=tuple(unknown), gaps=tuple(gaps))
    reading = embedded_configs.with_configurations(reading, lines, unparsed, parse)
    if not command:
        reading = _with_log_fragments(reading, parts)
        typed = (
            _section(_TYPED_RULES, context) for context in firewalls.read_typed_rules(lines, source, host)
        )
        reading = replace(reading, sections=(*reading.sections, *typed))
    gaps = [*mark_uneventful(reading, lines), *cut_outputs(lines, source, pager_lines(text))]
    reading = replace(reading, gaps=tuple(gaps))
    reading = replace(reading, log_contexts=corosync.read_contexts(reading, lines, host))
    return resolve_omping_hosts((reading,))[0]


def _with_log_fragments(reading: ParsedOutput, parts: Iterable[_Part]) -> ParsedOutput:
    """Add the log messages that the unrecognised lines contain."""
    unknown = {line.number for line in reading.unknown}
    by_host: dict[str, list[Line]] = {}
    for part in parts:
        by_host.setdefault(part.host, []).extend(line for line in part.lines if line.number in unknown)
    for host, lines in by_host.items():
        context = corosync.read_fragments(Block(lines=tuple(lines), source=reading.source, host=host))
        if context.understood:
            gaps = [gap for gap in reading.gaps if gap.at is None or gap.at.line not in context.understood]
            reading = replace(
                reading,
                sections=(*reading.sections, _section(context.name, context)),
                unknown=tuple(line for line in reading.unknown if line.number not in context.understood),
                gaps=(*gaps, *context.gaps),
            )
    return reading


def _gaps(name: str, context: ParseContext, lines: Sequence[Line]) -> Iterator[Gap]:
    """Yield a ``Gap`` for each possible problem in a parsed section that the extracted facts do not cover.

    The result includes the gaps that the parser reported, and signs of problems in the other lines that the
    parser accepted.
    """
    yield from context.gaps
    if context.is_evaluated:
        return
    reported = {gap.at.line for gap in context.gaps if gap.at is not None and gap.kind is GapKind.UNEXPLAINED}
    if name.startswith(_SWITCH_OUTPUT):
        unused = sorted(context.understood - {fact.at.line for fact in context.facts if fact.at is not None})
        features = (number for number in unused if affects_forwarding(lines[number - 1].text))
        if places := join_names(str(Place(source=context.block.source, line=number)) for number in features):
            yield Gap(
                kind=GapKind.NOT_CHECKED, reason=replace_unprintable(f"the switch settings at {places}")
            )
    for number in sorted(context.understood - reported):
        if reason := find_symptom(name, lines[number - 1].text):
            yield Gap(
                kind=GapKind.UNEXPLAINED, reason=reason, at=Place(source=context.block.source, line=number)
            )


def _incidental(part: _Part, understood: set[int]) -> Iterator[int]:
    """Yield the numbers of the lines in an input block that matter to the diagnosis only if they report an
    error.

    These lines belong to recognised switch output, or to the output of a command unrelated to the network.
    """
    if understood and part.shape is not None and part.shape.name.startswith(_SWITCH_OUTPUT):
        last = max(understood)
    elif part.shape is None and is_resource_command(part.command):
        last = part.lines[-1].number
    elif part.shape is None and is_harmless_command(part.command):
        last = part.lines[0].number
    else:
        return
    for line in part.lines:
        if line.number > last and not line.text:
            return
        yield line.number


def resolve_omping_hosts(readings: Sequence[ParsedOutput]) -> tuple[ParsedOutput, ...]:
    """Determine the host on which each omping run was made, using the peer names in all parsed inputs.

    The host is taken from the prompt or command line if possible. Otherwise, because omping lists its peers
    but not the local host, the host is the only name that appears in other runs but not in the run itself.
    """
    runs = [section for reading in readings for section in reading.sections if section.name == "omping"]
    all_nodes = tuple(dict.fromkeys(peer for run in runs for peer in _peers(run)))
    several = all_nodes if len(runs) > 1 else ()
    return tuple(
        replace(
            reading,
            sections=tuple(
                _named(section, all_nodes, several) if section.name == "omping" else section
                for section in reading.sections
            ),
        )
        for reading in readings
    )


def _contexts(part: _Part, block: Block) -> Iterable[tuple[str, ParseContext]]:
    if part.shape is not None:
        return [(context.name or part.shape.name, context) for context in part.shape.read(block)]
    if not part.is_json:
        return []
    try:
        data = json.loads("\n".join(line.text for line in block.lines))
    except ValueError, RecursionError:
        return []
    context = ParseContext(block=block)
    if linux.read_json(context, data):
        return [("JSON of bridge or ip", context)]
    daemons.read_json(context, data)
    return [("JSON of mctl or FRRouting", context)]


def _section(name: str, context: ParseContext) -> OutputSection:
    return OutputSection(
        name=name,
        host=context.block.host,
        first=min(context.understood),
        last=max(context.understood),
        facts=tuple(
            replace(fact, words=redact(fact.words)) if isinstance(fact, HostFilter) else fact
            for fact in context.facts
        ),
        command=context.block.command,
    )


def _pasted_parts(lines: Sequence[Line], host: str) -> tuple[tuple[Line, ...], list[_Part]]:
    """Return the lines without the host prefixes of a parallel shell, and the blocks that they form."""
    labelled = split_by_host(lines, _starts_output, _HOST_BEFORE)
    bare = {line.number: line for block in labelled for line in block.lines}
    parts = _parts([line for line in lines if line.number not in bare], host, "")
    for block in labelled:
        parts += _parts(block.lines, block.host, normalise_command(block.command))
    return tuple(bare.get(line.number, line) for line in lines), parts


def _parts(lines: Sequence[Line], host: str, command: str) -> list[_Part]:
    """Split pasted input into blocks, at prompts and at the first line of each known output format."""
    parts: list[_Part] = []
    is_pasted = not command
    open_part = _selected(host, command, parts)
    if open_part is not None and not _JSON.match(lines[0].text):
        open_part.lines += lines
        return parts
    of_hosts: dict[str, _Part] = {}
    skip_to = 0
    tries = _MAX_JSON_ATTEMPTS
    for at, line in enumerate(lines):
        if at < skip_to:
            continue
        if (before := _HOST_BEFORE.match(line.text)) is not None:
            rest = replace(line, text=line.text[before.end() :])
            if before["host"] not in of_hosts:
                shape = _identified_format((rest,), 0, "", None)
                part = _Part(shape=shape, host=before["host"], command="", lines=[])
                of_hosts[before["host"]] = part
                parts.append(part)
            of_hosts[before["host"]].lines.append(rest)
            continue
        parsed_prompt = parse_prompt(line.text) if is_pasted else None
        if parsed_prompt is not None:
            host, command, open_part = parsed_prompt.host or host, parsed_prompt.command, None
            open_part = _selected(host, normalise_command(command), parts)
            skip_to = at + 1 if open_part else _unknown_output_end(lines, at + 1, command)
            parts.append(_Part(shape=None, host=host, command=command, lines=list(lines[at + 1 : skip_to])))
            continue
        if _NOISE.match(line.text) and not any(_candidates(line.text)):
            continue
        if tries and _JSON.match(line.text) and (after := _json_end(lines, at)):
            parts.append(
                _Part(shape=None, host=host, command=command, lines=list(lines[at:after]), is_json=True)
            )
            skip_to, open_part = after, None
            continue
        tries -= tries > 0 and _JSON.match(line.text) is not None
        begun = _identified_format(lines, at, command, open_part.shape if open_part is not None else None)
        if begun is not None and (open_part is None or begun is not open_part.shape):
            open_part = _Part(shape=begun, host=host, command=command, lines=[])
            parts.append(open_part)
        elif (
            begun is None
            and is_pasted
            and not embedded_configs.CONFIG_START.match(line.text)
            and (named := _heading(lines, at))
            and not _names_entry(lines, at, open_part)
        ):
            host, command, open_part = named, "", None
            continue
        elif open_part is None or (
            open_part.shape is not None and embedded_configs.CONFIG_START.match(line.text)
        ):
            open_part = _Part(shape=None, host=host, command=command, lines=[])
            parts.append(open_part)
        open_part.lines.append(line)
    return [part for part in parts if part.lines]


def _unknown_output_end(lines: Sequence[Line], start: int, command: str) -> int:
    """Return the index of the line after the output of an unknown command, or else ``start``.

    The output ends at a prompt, or at a paragraph of the surrounding message. A known log message ends it
    too, because any program can print or display such a message.
    """
    if is_harmless_command(command) or not is_unknown_command(command):
        return start
    for at in range(start, len(lines)):
        text = lines[at].text
        starts_paragraph = not lines[at - 1].text and (is_prose(text) or _heading(lines, at))
        is_message = any(shape.holds for shape in _candidates(text))  # only logs have no fixed line start
        if starts_paragraph or is_message or parse_prompt(text) is not None:
            return at
    return len(lines)


def _selected(host: str, command: str, parts: list[_Part]) -> _Part | None:
    """Append and return a new output block if the command determines the format. Otherwise return None."""
    for shape in _BY_COMMAND if command else ():
        if shape.command is not None and shape.command.match(command):
            parts.append(_Part(shape=shape, host=host, command=command, lines=[]))
            return parts[-1]
    return None


_HOST_BEFORE = re.compile(
    r"^(?:[\w./-]*/)?(?P<host>[A-Za-z0-9][\w.-]*?)(?:\.(?:txt|log|out))?: ?"
    r"(?=[^\s:]+ +: +(?:(?:uni|multi|broad)cast, |waiting for response|joined \(S,G\)|response message))"
)
"""Matches the host or file name prefix that pdsh, clush and grep add to each line of omping's output."""
_ONE_VALUE = re.compile(r"^(?:sudo )?cat (?P<path>/(?:proc/sys|sys)/\S+)$")


def _with_names(lines: Sequence[Line]) -> tuple[Line, ...]:
    """Add the file path to each number that ``cat`` printed from a file in /proc/sys or /sys.

    The resulting line looks like the output of ``grep .`` for the same file.
    """
    found = list(lines)
    for at, (line, following) in enumerate(pairwise(lines)):
        if "cat /" in line.text and following.text.isdigit():
            parsed_prompt = parse_prompt(line.text)
            if parsed_prompt is not None and (match := _ONE_VALUE.match(parsed_prompt.command)) is not None:
                found[at + 1] = replace(following, text=f"{match['path']}:{following.text}")
    return tuple(found)


def _dedent(lines: Sequence[Line]) -> tuple[Line, ...]:
    """Remove the common indentation from command outputs that were indented when they were pasted."""
    found: list[Line] = []
    margin = 0
    inside = False  # in a section without a margin, whose indentation is significant
    for line in lines:
        text = line.text
        indent = len(text) - len(text.lstrip())
        if text and indent < margin:
            margin = 0
        if not text:
            inside = False
        elif not margin and not inside:
            bare = text[indent:]
            inside = _starts_section(bare) or embedded_configs.NEIGHBOURS_START.match(bare) is not None
            margin = indent if inside else 0
        found.append(replace(line, text=text[margin:]) if margin else line)
    return tuple(found)


def _candidates(text: str) -> Iterator[OutputFormat]:
    """Yield the output formats that can start with the given line."""
    if text and len(text) <= _MAX_LINE_LENGTH and _MAY_BEGIN(text):
        yield from (shape for shape in FORMATS if shape.begins.search(text))


def _identified_format(
    lines: Sequence[Line], at: int, command: str, current: OutputFormat | None
) -> OutputFormat | None:
    """Return the format of the output that starts at line ``at``, or None if no output starts there.

    ``current`` is the format of the preceding lines. It is returned if the line can continue that output.
    """
    text = lines[at].text
    if not text or len(text) > _MAX_LINE_LENGTH:
        return None
    if current is not None and (current.begins.search(text) or (current.keeps and current.keeps.match(text))):
        return current
    for shape in _candidates(text):
        if shape.signature is None or shape.signature.search(command):
            return shape
        if _has_signature(shape.signature, lines[at : at + _SIGNATURE_LINES]):
            return shape
    return None


def _has_signature(signature: re.Pattern[str], lines: Sequence[Line]) -> bool:
    """Return whether one of the lines before the next prompt matches the signature of a format."""
    for position, line in enumerate(lines):
        if signature.search(line.text[:_MAX_LINE_LENGTH]):
            return not any(parse_prompt(earlier.text) for earlier in lines[: position + 1])
    return False


def _heading(lines: Sequence[Line], at: int) -> str:
    """Return the host name from a heading line that is followed by output in a known format.

    Return an empty string for any other line.
    """
    named = parse_heading(lines[at].text)
    marked = lines[at].text.startswith(("==", "--", "##", "**"))
    if at and not marked and lines[at - 1].text and parse_prompt(lines[at - 1].text) is None:
        return ""
    following = next((line for line in lines[at + 1 : at + 4] if line.text), None)
    if not named or following is None:
        return ""
    return named if _starts_section(following.text) else ""


def _names_entry(lines: Sequence[Line], at: int, part: _Part | None) -> bool:
    """Return whether a word names an indented entry of a command's output, such as a zone of firewalld."""
    if part is None or part.shape is None or part.shape.command is None or not part.command:
        return False
    following = lines[at + 1].text
    return following.startswith(" ") and part.shape.begins.search(following) is not None


def _starts_section(text: str) -> bool:
    """Return whether a line is a prompt, or the first line of a known output or configuration."""
    return _starts_output(text) or parse_prompt(text) is not None


def _starts_output(text: str) -> bool:
    return any(_candidates(text)) or embedded_configs.CONFIG_START.match(text) is not None


def _json_end(lines: Sequence[Line], at: int) -> int:
    """Return the index of the line after the JSON value that starts at line ``at``.

    Return 0 if no valid JSON value starts there.
    """
    text = "\n".join(line.text for line in lines[at:])
    try:
        _, end = json.JSONDecoder().raw_decode(text.lstrip())
    except ValueError, RecursionError:
        return 0
    end += len(text) - len(text.lstrip())
    return at + text.count("\n", 0, end) + 1


def _named(section: OutputSection, all_nodes: Sequence[str], several: Sequence[str]) -> OutputSection:
    peers = _peers(section)
    missing = [name for name in several if name not in peers]
    listed = [name for name in probe_reports.node_arguments(section.command) if name not in peers]
    # The name above the first of several outputs does not apply to outputs that list it as a peer.
    host = section.host if section.host not in peers else ""
    if host not in all_nodes:
        host = next((names[0] for names in (listed, missing) if len(names) == 1), host)
    facts = tuple(
        replace(fact, where=host) if isinstance(fact, ProbeFigures | PeerSilent) else fact
        for fact in section.facts
    )
    if facts and section.host and host != section.host and section.host not in peers:
        # Link the prompt's host name, used for pasted rules and addresses, to the name that peers use.
        facts = (*facts, HostAddress(where=section.host, at=facts[0].at, address=host))
    return replace(section, host=host, facts=facts)


def _peers(section: OutputSection) -> tuple[str, ...]:
    return tuple(fact.peer for fact in section.facts if isinstance(fact, ProbeFigures | PeerSilent))
