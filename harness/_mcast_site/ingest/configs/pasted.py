"""Locates the device configurations in pasted input and passes each configuration to its parser.

The input may contain files of several hosts, whole or partial switch configurations, command output and
prose. The parsers receive one device at a time, without the command output and the prose.
"""

import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import replace

from _mcast_site.facts.gaps import Gap, GapKind
from _mcast_site.facts.observation import Place
from _mcast_site.model.devices import State
from ..outputs.base.log_lines import is_log_line
from ..outputs.base.output_format import Block
from ..outputs.base.parsed_output import ParsedOutput
from ..outputs.base.symptoms import is_prose
from ..outputs.base.text import Line, parse_prompt
from .base.line_coverage import LineCoverage
from .base.platform import Platform
from .facts import JUNOS_FRAGMENT, MIN_USED_LINES, merge_configurations, spanned_line_numbers, used_lines
from .linux.file_splitting import ONE_FILE_PER_INTERFACE, split_host_files
from .read import Configuration, detect_platform, join_lines, read_all
from .unsupported import OPENWRT, UCI_SECTION

_SWITCH_SETTING = re.compile(
    r"^[ \t]*(?:interface|vlan|set|hostname|sysname)\s+\S|^[ \t]*\w+\s*\{\s*$|^/interface ", re.MULTILINE
)
"""Matches a line that occurs only in switch configurations, never in command output or prose."""
_SNOOPING = re.compile(r"\b(?:igmp|mld)[ -]?snooping\b")
_SHOW = re.compile(r"(?:sh(?:ow?)?|dis(?:play)?|more|cat) ")
_MULTICAST_SETTING = re.compile(r"igmp|multicast|\bpim\b", re.IGNORECASE)
_SHOWS_CONFIGURATION = re.compile(
    r"(?:sh|dis)\w* (?:run|derived|cu)\S*(?: all)?(?P<filter> (?:int|vlan)| ?\| ?(?:s|i|b))?"
)
"""Matches a command that prints a switch's configuration, or the part of it that ``filter`` selects."""
_SECTION = re.compile(r"\s*(?:interface|vlan) ")
_DEVICE_LINE = re.compile(r"\s*(?:hostname|sysname|version|ver) ")
_HEADING = re.compile(r"[=*-]{2,} .* [=*-]{2,}$")
_LAST_CHARACTER = {"corosync": "}", "cman": ">"}


def add_configurations(
    reading: ParsedOutput,
    lines: Sequence[Line],
    blocks: Sequence[Block],
    parse: Callable[[str, str, str], Sequence[Configuration]] | None = None,
) -> ParsedOutput:
    """Parse the device configurations in ``lines`` and add them to the parsed command output.

    ``blocks`` contains the lines that are not command output. ``parse`` replaces ``read_all``, and may
    return shared objects.
    """
    parse = parse or read_all
    reading = _with_unsupported(reading, lines)
    output = _output_lines(reading)
    rest = [line for line in lines if line.number not in output and not is_log_line(line.text)]
    if not reading.sections and not any(block.host for block in blocks):
        # A plain file is one block, even if one of its comments looks like a prompt.
        blocks = [Block(lines=tuple(rest), source=reading.source)]
    found = []
    taken: set[int] = set()
    for (host, platform, _), file in _host_files(lines, blocks).items():
        for configuration in filter(used_lines, parse(_complete(platform, file), reading.source, platform)):
            found.append((with_host(configuration, host or configuration.device.host), file, False))
            taken.update(line.number for line in file)
    junos = spanned_line_numbers(section for section in reading.sections if section.name == JUNOS_FRAGMENT)
    for host, session in _sessions(line for line in rest if line.number not in taken):
        text = join_lines(session)
        # Next to command output, unknown lines may be further output that resembles a configuration.
        has_settings = _SWITCH_SETTING.search(text) is not None
        if reading.sections and not has_settings and _SNOOPING.search(text) is None:
            continue
        for configuration in parse(text, reading.source, ""):
            used = [session[line.number - 1] for line in used_lines(configuration)]
            if all(line.number in junos or _is_context(line) for line in used):
                continue  # Only the output parser accepts VLAN names whose numbers are not in the text.
            is_enough = len(used) >= MIN_USED_LINES and (has_settings or not reading.sections)
            is_whole = is_enough and (has_settings or bool(configuration.device.ports))
            if configuration.platform.profile and (is_enough or _SNOOPING.search(join_lines(used))):
                device = configuration.device
                device = replace(device, host=device.host or host or _host_of(session, blocks))
                if _omits_snooping_settings(session, used):
                    device.snooping = replace(device.snooping, state=State.UNKNOWN)
                found.append((replace(configuration, device=device), session, not is_whole))
    return merge_configurations(reading, found)


def with_host(found: Configuration, host: str) -> Configuration:
    """Return a copy of a configuration whose device has the given host name."""
    return replace(found, device=replace(found.device, host=host))


def _omits_snooping_settings(session: Sequence[Line], used: Sequence[Line]) -> bool:
    """Return whether a switch configuration is an excerpt that has no multicast settings.

    The platform's snooping defaults apply only if the whole configuration lacks such settings. An excerpt is
    recognised by the filter in its command, or by starting with an interface or VLAN and containing
    neither the host name nor the software version.
    """
    if _MULTICAST_SETTING.search(join_lines(used)):
        return False
    prompts = filter(None, (parse_prompt(line.text) for line in session))
    commands = [match for prompt in prompts if (match := _SHOWS_CONFIGURATION.match(prompt.command))]
    if commands:
        return all(command["filter"] for command in commands)
    return _SECTION.match(used[0].text) is not None and not any(
        _DEVICE_LINE.match(line.text) for line in session
    )


def _with_unsupported(reading: ParsedOutput, lines: Sequence[Line]) -> ParsedOutput:
    """Report a configuration in an unsupported format at its first line."""
    text = join_lines(lines)
    if (section := UCI_SECTION.search(text)) is None:
        return reading
    at = Place(source=reading.source, line=lines[text.count("\n", 0, section.start())].number)
    return replace(reading, gaps=(*reading.gaps, Gap(kind=GapKind.UNEXPLAINED, reason=OPENWRT, at=at)))


def _is_context(line: Line) -> bool:
    """Return whether a line only introduces configuration text, like a show command or a Junos ``[edit]``
    line.
    """
    typed = parse_prompt(line.text)
    return line.text.lstrip().startswith("[edit") or (
        typed is not None and _SHOW.match(typed.command) is not None
    )


def _output_lines(reading: ParsedOutput) -> set[int]:
    """Return the line numbers that were parsed as command output."""
    outputs = (section for section in reading.sections if section.name != JUNOS_FRAGMENT)
    return spanned_line_numbers(outputs) - {line.number for line in reading.unknown}


def _host_of(session: Sequence[Line], blocks: Sequence[Block]) -> str:
    """Return the host name from the heading above a terminal session, or "" if no heading names a host."""
    numbers = {line.number for line in session}
    return next((block.host for block in blocks if block.host and block.lines[0].number in numbers), "")


def _sessions(lines: Iterable[Line]) -> Iterator[tuple[str, list[Line]]]:
    """Split a terminal log into one session per device.

    A new session starts where a command that displays information is entered at the prompt of a different
    device.
    """
    host = ""
    session: list[Line] = []
    for line in lines:
        typed = parse_prompt(line.text)
        if typed is not None and typed.host not in {"", host} and _SHOW.match(typed.command):
            if host:
                yield host, session
                session = []
            host = typed.host
        session.append(line)
    yield host, session


def _host_files(lines: Sequence[Line], blocks: Sequence[Block]) -> dict[tuple[str, str, int], list[Line]]:
    """Return the lines of the host and cluster configuration files, grouped by host and platform.

    The network files of a host are parsed together, because they may refer to each other. Each cluster file
    is parsed separately, so its key also contains its first line number.
    """
    files: dict[tuple[str, str, int], list[Line]] = {}
    for block in blocks:
        for host, platform, file in _files_in(block):
            first = file[0].number
            if platform.name in ONE_FILE_PER_INTERFACE and first > 1 and parse_prompt(lines[first - 2].text):
                file.insert(
                    0, lines[first - 2]
                )  # The command separates the files and may name the interface.
            key = (host, platform.name, first if platform.name in _LAST_CHARACTER else 0)
            files.setdefault(key, []).extend(file)
    return files


def _files_in(block: Block) -> Iterator[tuple[str, Platform, list[Line]]]:
    """Yield the host and cluster configuration files in a block of pasted input.

    Each file includes the comments and the heading above it.
    """
    lines = [line for line in block.lines if not is_log_line(line.text)]
    positions = {line.number: position for position, line in enumerate(lines)}
    start = 0
    for part in split_host_files(LineCoverage(source=block.source, lines=lines), ""):
        if not part.lines:
            continue
        end = positions[part.lines[-1].number] + 1
        platform = detect_platform(join_lines(part.lines))
        if platform is None:
            start = end if part.kind else start
            continue
        if not platform.profile and (file := _trim(lines[start:end], platform)):
            if platform.name in _LAST_CHARACTER:
                end = positions[file[-1].number] + 1
            yield part.host or block.host, platform, file
        start = end


def _trim(lines: list[Line], platform: Platform) -> list[Line]:
    """Remove the prose and the headings that surround a pasted configuration file."""
    closing = _LAST_CHARACTER.get(platform.name)
    closings = [position for position, line in enumerate(lines) if closing and line.text.endswith(closing)]
    if closings and (closing == ">" or join_lines(lines).count("{") <= join_lines(lines).count("}")):
        lines = lines[: closings[-1] + 1]
    kept = [position for position, line in enumerate(lines) if line.text and not _is_decoration(line.text)]
    if not kept:
        return []
    return [
        replace(line, text="") if _is_decoration(line.text) else line
        for line in lines[kept[0] : kept[-1] + 1]
    ]


def _is_decoration(text: str) -> bool:
    return (text[:1].isupper() and is_prose(text)) or _HEADING.match(text) is not None


def _complete(platform: str, file: Sequence[Line]) -> str:
    """Join the lines of a pasted configuration file into text that can be parsed.

    A fragment of cluster.conf is wrapped in the root element that the parser needs.
    """
    text = join_lines(file)
    if platform == "cman" and re.search(r"<cluster[\s>]", text) is None:
        return f'<cluster name="unnamed" config_version="1">{text}</cluster>'
    return text
