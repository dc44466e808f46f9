"""Syntax parser for Cisco-style configurations, in which indentation defines the blocks.

A line that starts with ``!`` or ``#`` is a comment and does not end a block. A banner extends to its
delimiter and a certificate to ``quit``. If pasted text has lost all its indentation, the lines after an
``interface`` line belong to that interface, up to ``exit`` or the next top-level command.
"""

import re
from collections.abc import Callable, Iterable, Iterator, Sequence

from _mcast_site.ingest.outputs.base.text import Line, parse_prompt
from ..base.line_coverage import LineCoverage
from .clauses import Statement, record

_BANNER = re.compile(
    r"^\s*(?:set )?banner\s+(?:(?:motd|login|exec|incoming|prompt-timeout|lcd)(?:\s+|$))?(?P<mark>\S.*)?$"
)
_CERTIFICATE = re.compile(r"^\s*certificate (?:self-signed |ca )?\S+")
_NO_SETTING = re.compile(
    r"^(?:Building configuration|Current configuration|Running configuration|end$|exit$|[-*=]{5,}$)"
)
_BEGINS = re.compile(
    r"^(?:int(?:erface)?|vlan|router|line|vrf|ip access-list|hostname|class-map|policy-map|route-map"
    r"|template|port-profile|define|spanning-tree|ntp|snmp-server|logging|username|aaa|radius|tacacs"
    r"|(?:ip igmp|ipv6 mld) snooping vlan|ip routing"
    r"|monitor session|ip (?:arp inspection|dhcp snooping) vlan|mac address-table|vtp|system)\b"
)
_WITHIN = re.compile(
    r"(?!.* default$)(?:switchport(?! default)|description|shutdown$|channel-group|mtu|speed|duplex|name"
    r"|ip address|vrf (?:forwarding|member)|logging event|storm-control"
    r"|spanning-tree (?:portfast|bpdu\w+|guard|link-type|cost|port-priority|port type))(?: |$)"
)
"""Matches commands that belong to the preceding interface or VLAN, even if they are not indented."""
_BLOCKS = frozenset({"interface", "vlan", "template", "port-profile"})
_LEAF = re.compile(
    r"(?:description|name|shutdown|switchport|mtu|ip address|router-id|maximum-paths|network|redistribute|rd"
    r"|route-target|neighbor \S+ (?!remote-as)\S+)\b"
)
"""Matches a nested statement that never opens a block. Templates often produce irregular indentation."""
_TRAILING_COMMENT = re.compile(
    r"(?i)^(\s*(?:int|sw|vlan|(?:no )?shut|channel-group|mtu|ip (?:route|address)|neighbor|network)"
    r"[^!]*?)\s+!.*"
)
_EXEC_COMMANDS = ("show", "sh ", "conf", "end", "exit", "wr", "term", "copy run", "do sh", "logout")
_SUBMODE_PROMPT = re.compile(r"^\S*\((?:config|conf)-[\w/-]+\) ?#")
"""Matches a sub-mode prompt. A command typed at this prompt belongs to the preceding block."""
_COMMANDS = {
    "": (
        "channel-group",
        "default",
        "description",
        "interface",
        "ip",
        "ipv6",
        "no",
        "shutdown",
        "spanning-tree",
        "switchport",
        "vlan",
    ),
    "switchport": ("access", "mode", "nonegotiate", "port-security", "trunk", "voice"),
    "mode": ("access", "trunk"),
    "access": ("vlan",),
    "trunk": ("allowed", "encapsulation", "native"),
    "allowed": ("vlan",),
    "native": ("vlan",),
    "ip": ("address", "igmp", "pim", "route", "routing"),
    "igmp": ("snooping", "version"),
    "snooping": ("querier", "vlan"),
}
"""Maps a command keyword to the keywords that can follow it, for expanding abbreviations."""
_SHORT = frozenset(("int", "sw", "swi", "switch", "desc", "des", "shut", "chan", "channel"))
_SHORT |= {"inter", "interface", "switchport", "description", "shutdown", "span", "vlan"}
"""The first keywords of the Cisco-style commands that may be abbreviated or capitalised.

Abbreviations occur only in commands that were typed by hand.
"""


def statements(coverage: LineCoverage) -> tuple[Statement, ...]:
    """Parse a Cisco-style configuration and return its top-level statements with their nested statements."""
    kept = tuple(_settings(coverage))
    flat = not any(line.text[:1].isspace() for line in kept)
    found: list[Statement] = []
    above: list[tuple[int, Statement]] = []
    exits = [line.number for line in reversed(coverage.lines) if flat and line.text.strip() == "exit"]
    for line in kept:
        while exits and exits[-1] < line.number:
            exits.pop()
            above.clear()
        statement = parse_statement(line)
        indent = len(line.text) - len(line.text.lstrip())
        if not indent and above and above[0][0] == 0 and above[0][1].words[0] in _BLOCKS:
            text = " ".join(statement.words)
            is_global = _BEGINS.match(text) and not statement.is_no
            indent = int(bool(_WITHIN.match(text)) or (flat and not is_global))
        nest(found, above, statement, indent)
    record(coverage, found)
    return tuple(found)


def nest(found: list[Statement], above: list[tuple[int, Statement]], one: Statement, indent: int) -> None:
    """Add a statement as a child of the most recent statement with less indentation.

    ``above`` is the stack of open blocks.
    """
    while above and above[-1][0] >= indent:
        above.pop()
    (above[-1][1].children if above else found).append(one)
    if not above or not _LEAF.match(" ".join(one.words)):
        above.append((indent, one))


def walk_statements(found: Iterable[Statement]) -> Iterator[Statement]:
    """Yield the statements and all their descendants, depth first."""
    for statement in found:
        yield statement
        yield from walk_statements(statement.children)


def parse_statement(line: Line) -> Statement:
    """Split a non-empty line into its words, and expand abbreviated keywords."""
    words = tuple(line.text.split())
    first, *rest = (word.lower() for word in words[words[0] == "no" and len(words) > 1 :])
    is_stack_member = first == "switch" and "".join(rest[:1]).isdecimal()
    is_short = (first in _SHORT and not is_stack_member) or (first, *rest[:1]) in {("ip", "add"), ("sh",)}
    if is_short:
        words = _expand_abbreviations(words)
    is_no = words[0] == "no" and len(words) > 1
    is_default = words[0] == "default" and len(words) > 1
    return Statement(line=line, words=words[is_no or is_default :], is_no=is_no, is_default=is_default)


def free_text_lines(lines: Sequence[Line]) -> list[Line]:
    """Return the lines of banners and certificates, which are not statements."""
    found: list[Line] = []
    for _ in _settings(LineCoverage(source="", lines=lines), found.append):
        pass
    return found


def _settings(
    coverage: LineCoverage, on_free_text: Callable[[Line], None] = lambda _: None
) -> Iterator[Line]:
    """Yield the configuration lines that may contain a setting, and mark all other lines as irrelevant."""
    skip_until = 0
    unterminated: set[str] = set()
    for index, line in enumerate(coverage.lines):
        text = line.text
        if index < skip_until:
            on_free_text(line)
            coverage.mark_irrelevant(line)
        elif not text.strip():
            continue
        elif text.lstrip()[0] in "!#" or _NO_SETTING.match(text.strip()) or text in {"en", "enable"}:
            coverage.mark_irrelevant(line)
        elif (banner := _BANNER.match(text)) is not None or _CERTIFICATE.match(text):
            on_free_text(line)
            coverage.mark_irrelevant(line)
            mark = "quit" if banner is None else banner_delimiter(banner["mark"]) if banner["mark"] else "EOF"
            if mark and mark not in unterminated:
                following = range(index + 1, len(coverage.lines))
                skip_until = next((end + 1 for end in following if mark in coverage.lines[end].text), 0)
            if mark and skip_until <= index:
                unterminated.add(mark)
                if banner is not None:
                    coverage.mark_not_understood(
                        line,
                        "the banner is not terminated, so the lines after it may be treated as banner text",
                    )
        else:
            typed = parse_prompt(text)
            if typed is None:
                yield Line(number=line.number, text=_TRAILING_COMMENT.sub(r"\1", text))
            elif typed.command and not typed.command.startswith(_EXEC_COMMANDS):
                command = " ".join(_expand_abbreviations(tuple(typed.command.split())))
                is_within = _SUBMODE_PROMPT.match(text) and not _BEGINS.match(command)
                yield Line(number=line.number, text=f" {command}" if is_within else command)
            else:
                coverage.mark_irrelevant(line)


def _expand_abbreviations(words: tuple[str, ...]) -> tuple[str, ...]:
    """Expand abbreviated keywords, for example ``sw mo tr`` to ``switchport mode trunk``."""
    found: list[str] = []
    known = _COMMANDS.get("", ())
    for word in words:
        meant = [keyword for keyword in known if keyword.startswith(word.lower())]
        found.append(meant[0] if len(meant) == 1 and word not in known else word)
        known = _COMMANDS.get("" if found == ["no"] else found[-1], ()) if known else ()
    return tuple(found)


def banner_delimiter(text: str) -> str:
    """Return the delimiter that closes a banner: ``^C``, or otherwise the first character of the banner text.

    Return an empty string if the banner ends on the same line.
    """
    mark = text[:2] if text.startswith("^C") else text[:1]
    return "" if not mark or mark in text[len(mark) :] else mark
