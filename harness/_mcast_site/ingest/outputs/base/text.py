"""Splitting of pasted text into lines, and detection of prompts and headings."""

import re
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from functools import lru_cache

from .terminal_cleanup import displayed_lines

_ROUTEROS = re.compile(r"^\[[\w.+-]+@(?P<host>[^\]\s]+)\] ?(?P<command>/?.*)$")
_SHELL = re.compile(r"^\[?[\w.-]+@(?P<host>[\w-]+)[^#$>%]{0,120}[#$>%] ?(?P<command>.*)$")
_SUSE = re.compile(r"^(?P<host>[A-Za-z][\w.-]*):? ?[~/][\w./~-]* ?[#$>] ?(?P<command>.*)$")
_IOS_XR = re.compile(r"^RP/\d/\w+/CPU\d:(?P<host>[\w.-]+)(?:\([\w-]+\))?# ?(?P<command>.*)$")
_FASTPATH = re.compile(
    r"^\((?P<host>[A-Za-z][\w. -]{0,40})\) ?(?:\([\w /.-]{1,40}\) ?)?[#>] ?(?P<command>.*)$"
)
_SWITCH = re.compile(r"^(?P<host>[A-Za-z][\w.-]*)(?:\([\w/ .-]*\))?[#>] ?(?P<command>.*)$")
_COMWARE = re.compile(
    r"^[<\[][~*]?(?P<host>[A-Za-z][\w.~-]*)[>\]] ?"
    r"(?P<command>(?:display|dis|ping|screen|sys(?:tem-view)?)\b.*)$"
)
_BARE = re.compile(
    r"^(?:(?:(?P<host>[A-Za-z][\w-]*) ?)?[$#>%]|(?:ba|z)?sh-[\d.]+[$#]|/\S* [$#]) ?"
    r"(?P<command>(?:sudo )?(?:/\S*/)?"
    r"(?:omping|mcast|asmping|ssmping|mcfirst|tcpdump|bridge|ip|brctl|ip6?tables(?:-save|-legacy|-nft)*|nft"
    r"|ping|firewall-cmd|ufw|pve-firewall|ovs-\w+|show|display|cat|grep|sysctl|netstat|journalctl|dmesg|tail|less"
    r"|ethtool|ss|tc|nstat|mtr|arp|getent|pvecm|corosync[\w-]*|systemctl|pcs|crm_mon)(?: .*)?)$"
)
_COMMAND_WITHOUT_PROMPT = re.compile(
    r"^(?P<command>(?:sudo )?"
    r"(?:(?:omping|asmping|ssmping|mcfirst|tcpdump|ip6?tables|journalctl|netstat|sysctl) -\w"
    r"|(?:corosync-(?:cfgtool|quorumtool|cmapctl|qdevice-tool)|ethtool|ss|tc|nstat|mtr) --?\w|pvecm "
    r"(?:status|nodes)(?:$| \|)|systemctl status [\w.-]+(?:$| [|-])|pcs status$"
    r"|mcast (?:omping|asmping|ssmping|mcfirst|listen) |(?:sh|show|display) (?:ip |ipv6 )?(?:igmp|mld)\b"
    r"|(?:ip|bridge) (?:-\S+ )*(?:maddr|mdb|fdb|link|addr|route)\b|cat /\S|nft list ).*)$"
)
"""Matches a command line without a prompt, as often quoted in emails."""
_ENVIRONMENT = re.compile(r"^\([\w. -]{1,40}\) (?=\S+@)")
"""Matches the prefix that Python virtual environments and conda add to a shell prompt."""
_HEADING = re.compile(
    r"^[#=*\[<> -]*(?:(?:on|node|host|from|output of) )?(?P<host>[A-Za-z0-9][\w.-]*)[\]:>#=* -]*$",
    re.IGNORECASE,
)
_NO_HOST = re.compile(
    r"after|again|before|cluster|code|config|configuration|edit|error|false|firewall|first|hello|here|hi|hosts"
    r"|iptables|logs?|multicast|network|no|nodes?|none|now|off|ok|omping|on|output|question|quote|regards"
    r"|results?|second|setup|status|summary|tcpdump|test|thanks|then|true|update|vlan|yes",
    re.IGNORECASE,
)
"""Matches words that often appear alone on a line, as a heading or as output, but are not host names."""
_NO_PROMPT = re.compile(r"^(?:\s|\d[^@]*$|$|\S+ +[A-Z]+ +(?:\S+ )?<[A-Z_,-]+>$)")
"""Matches non-prompt lines: ``ip -br link`` output, and lines whose first character rules out a prompt."""
_MAX_PROMPT_LENGTH = 400


@dataclass(frozen=True, slots=True, kw_only=True)
class Line:
    """A line and its 1-based number, without control characters or trailing whitespace."""

    number: int
    text: str


@dataclass(frozen=True, slots=True, kw_only=True)
class Prompt:
    """The host name in a CLI prompt and the command typed at that prompt. Either field may be empty."""

    host: str
    command: str


def numbered_lines(text: str) -> tuple[Line, ...]:
    """Split pasted text into numbered lines, as a terminal would have displayed them (see
    ``displayed_lines``).
    """
    return tuple(Line(number=number, text=row) for number, row in enumerate(displayed_lines(text), start=1))


def split_before[Item](
    items: Iterable[Item], starts_group: Callable[[Item, list[Item]], object]
) -> Iterator[list[Item]]:
    """Split items into consecutive groups. ``starts_group`` receives an item and the group before it."""
    group: list[Item] = []
    for item in items:
        if group and starts_group(item, group):
            yield group
            group = []
        group.append(item)
    if group:
        yield group


def parse_prompt(text: str) -> Prompt | None:
    """Parse a shell or switch prompt at the start of a line. Return None if the line has no prompt."""
    if len(text) > _MAX_PROMPT_LENGTH or _NO_PROMPT.match(text) is not None:
        return None
    return _match_prompt(text)


@lru_cache(maxsize=4096)  # several parsers look for prompts in the same lines
def _match_prompt(text: str) -> Prompt | None:
    text = _ENVIRONMENT.sub("", text)
    for form in (
        _ROUTEROS,
        _IOS_XR,
        _FASTPATH,
        _SHELL,
        _SUSE,
        _COMWARE,
        _SWITCH,
        _BARE,
        _COMMAND_WITHOUT_PROMPT,
    ):
        match = form.match(text)
        if match is not None:
            return Prompt(host=match.groupdict().get("host") or "", command=match["command"].strip(" >"))
    return None


def parse_heading(text: str) -> str:
    """Return the host named by a heading such as ``n1:`` or ``=== n1 ===``, or an empty string."""
    match = _HEADING.match(text) if len(text) <= _MAX_PROMPT_LENGTH else None
    if match is None or _NO_HOST.fullmatch(match["host"]) is not None:
        return ""
    return match["host"]
