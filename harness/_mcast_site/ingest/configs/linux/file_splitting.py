"""Splits pasted input into host configuration files, and identifies the format and host of each file.

The host name is taken from a prompt or heading. A file starts after ``cat FILE`` at a prompt, after a heading
with the file name (``==> FILE <==``, ``# /etc/systemd/...``), or at a line that is characteristic of a file
format.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass, field

from _mcast_site.ingest.outputs.base.text import Line, parse_prompt
from ..base.line_coverage import LineCoverage
from .decisions import COMMAND_WORDS, UNKNOWN_COMMAND

_NAME = re.compile(
    r"^(?:#+|=+>|:+|\*+|-+)? ?"
    r"(?P<name>/[\w.@/+:-]{1,200}|[\w.@+-]{1,80}\.(?:conf|yaml|netdev|network|nmconnection)"
    r"|(?:[\w./-]{0,80}/)?ifcfg-[\w.@-]+(?::\d+)?)"
    r" ?(?:<=+|:|\*+|-+)?$"
)
_HOST = re.compile(
    r"^(?:[=*-]{2,} ?(?:on |node |host )?(?P<framed>[A-Za-z][\w.-]*) ?[=*-]{2,}"
    r"|(?:on|node|host) (?P<said>[A-Za-z][\w.-]*):|(?P<bare>[A-Za-z][\w-]*\d):)$"
)
_SHOWS = re.compile(r"^(?:sudo )?(?:(?:cat|less|more|head|tail|vi|vim|nano) .*[/.]|ovs-vsctl (?:show|list))")
_WRITES = re.compile(r"^(?:sudo )?(?:cat|tee)\b(?=.*<<).{0,80}?(?P<name>/[\w.@/+-]+)")
_READ_ONLY = re.compile(
    r"(?:sudo )?(?:|exit|logout|clear|(?:cat|less|more|head|tail|vi|vim|nano|grep|ls|cd|pwd|hostname|uname"
    r"|pveversion|(?:ip6?|eb)tables(?:-nft|-legacy)?-save|nft(?: -\w+)* list|ovs-vsctl (?:show|list)"
    r"|ip6?tables(?: -t \w+| -[nvx]+)* -[nvx]*[LS][nvx]*|lldpctl|lldpcli show|netplan get"
    r"|pvecm (?:status|nodes)|brctl show\w*|nmcli(?: -\S+)* [cd]\w* s(?:how|h|tatus)?)(?: [^;&|>]*)?"
    r"|nmcli(?: [cd]\w*)?|(?:ip|bridge)(?: -\S+)* \w+(?: (?:show|list)\b[^;&|>]*)?)"
    r"(?: ?\| ?(?:grep|less|more|head|tail)\b[^;&|>]*)*"
)
"""Matches read-only shell commands.

Any other command at a prompt may have changed the host's configuration.
"""
ONE_FILE_PER_INTERFACE = frozenset({"systemd-networkd", "networkmanager", "ifcfg"})
_WRITTEN = "EOF"
"""The delimiter of a here-document in a script that writes files."""
_NETPLAN_DROP_IN = re.compile(r"/10-netplan-(?P<interface>[\w.-]+)\.netdev\.d/[^/]+\.conf")
"""Matches the path of a file that extends the .netdev file which netplan generates for an interface."""
_BY_NAME = (
    ("linux-ifupdown", re.compile(r"/interfaces(?:$|\.d/|\.new|\.bak)|\binterfaces$")),
    ("systemd-networkd", re.compile(r"\.(?:netdev|network)\b|systemd/network")),
    ("netplan", re.compile(r"netplan|\.yaml$")),
    ("networkmanager", re.compile(r"\.nmconnection$|system-connections")),
    ("corosync", re.compile(r"corosync\.conf")),
    ("cman", re.compile(r"cluster\.conf")),
    ("ifcfg", re.compile(r"\bifcfg-\w")),
    ("nmcli", re.compile(r"\bnmcli\b")),
    ("openvswitch", re.compile(r"ovs-vsctl (?:show|list)")),
)
_BY_LINE = (
    ("linux-ifupdown", re.compile(r"^\s*(?:auto \S+$|iface [\w.:-]+(?: inet6? \w+)?$|allow-hotplug )")),
    ("systemd-networkd", re.compile(r"^\s*\[(?:Match|NetDev)\]$")),
    ("netplan", re.compile(r"^network:$")),
    ("networkmanager", re.compile(r"^\s*\[connection\]$")),
    (
        "corosync",
        re.compile(r"^\s*(?:totem|nodelist|quorum|compatibility|aisexec|logging)\b ?:? ?(?:\{|whitetank)"),
    ),
    ("cman", re.compile(r"^\s*<cluster\s|^\s*<\?xml")),
    ("ifcfg", re.compile(r"^(?:DEVICE|ONBOOT|STARTMODE|BOOTPROTO|TYPE)=")),
    ("nmcli", re.compile(r"^(?:connection\.id|GENERAL\.DEVICE): |^[\w.@-]+: (?:dis)?connected(?: to |$)")),
    ("openvswitch", re.compile(r'^\s*(?:_uuid +: |Bridge "?[\w.-]+"?$)|^[0-9a-f]{8}-[0-9a-f-]{27}$')),
)


@dataclass(slots=True, kw_only=True)
class Part:
    """Consecutive input lines from one host in one file format.

    ``kind`` is the format, or empty if the format is unknown. ``extends`` names the interface of a drop-in
    file for netplan.
    """

    kind: str
    host: str
    extends: str = ""
    lines: list[Line] = field(default_factory=list)


def split_host_files(coverage: LineCoverage, kind: str) -> Iterator[Part]:
    """Split the input into host configuration files, omitting prompts and headings.

    ``kind`` is the format of the first file.
    """
    part = Part(kind=kind, host="")
    for line in coverage.lines:
        named = _named(line.text, part)
        if named is None:
            kind = kind_of_line(line.text) or part.kind
            if kind != part.kind:
                yield part
                part = Part(kind=kind, host=part.host)
            part.lines.append(line)
            continue
        typed = parse_prompt(line.text)
        if typed is None or _is_read_only(typed.command) or _is_heredoc(typed.command):
            coverage.mark_irrelevant(line)
        else:
            coverage.mark_not_understood(line, UNKNOWN_COMMAND)
            coverage.limit_quote(line, COMMAND_WORDS)
        drop_in = _NETPLAN_DROP_IN.search(line.text)
        if named != (part.kind, part.host) or drop_in or part.extends:
            yield part
            part = Part(kind=named[0], host=named[1], extends=drop_in["interface"] if drop_in else "")
    yield part


def _named(text: str, part: Part) -> tuple[str, str] | None:
    """Return the file format and host name that a prompt or heading indicates, or None for any other line."""
    if not text or text[0].isspace() or len(text) > 400:
        return None
    typed = parse_prompt(text)
    if typed is not None and (_SHOWS.match(typed.command) or shell_host(text)):
        return kind_of_name(typed.command) or (
            part.kind if not typed.command else ""
        ), typed.host or part.host
    if text == _WRITTEN:
        return "", part.host
    if (name := _WRITES.match(text) or _NAME.match(text)) is not None and (
        kind := kind_of_name(name["name"])
    ):
        return kind, part.host
    is_yaml_key = part.kind == "netplan" and text.endswith(":")
    if not is_yaml_key and (host := host_heading(text)):
        return part.kind, host
    return None


def shell_host(text: str) -> str:
    """Return the host name in a shell prompt, or an empty string for any other line."""
    typed = parse_prompt(text)
    return typed.host if typed is not None and ("@" in text or _SHOWS.match(typed.command)) else ""


def host_heading(text: str) -> str:
    """Return the name in a heading such as ``=== n1 ===``, or an empty string for any other line."""
    host = _HOST.match(text)
    name = "" if host is None else host["framed"] or host["said"] or host["bare"]
    return "" if name and kind_of_name(name) else name


def starts_host_file(text: str) -> bool:
    """Return whether an unindented line is characteristic of a host's file, or is a heading that names it."""
    if not text or text[0].isspace():
        return False
    if (name := _NAME.match(text)) is not None and kind_of_name(name["name"]):
        return True
    return text.startswith("source /etc/network/") or bool(kind_of_line(text))


def _is_read_only(command: str) -> bool:
    return _READ_ONLY.fullmatch(re.sub(r" ?2>(?:&1| ?/dev/null)", "", command)) is not None


def _is_heredoc(command: str) -> bool:
    """Return whether a command writes the following lines to a known configuration file."""
    written = _WRITES.match(command)
    return written is not None and bool(kind_of_name(written["name"]))


def kind_of_line(text: str) -> str:
    """Return the format of which a line is characteristic, or an empty string."""
    return next((kind for kind, form in _BY_LINE if form.match(text)), "")


def kind_of_name(name: str) -> str:
    """Return the format that a file name or a command indicates, or an empty string."""
    return next((kind for kind, form in _BY_NAME if form.search(name)), "")
