"""Recognises the text around the commands of a ticket: list markers, prompts, headings, prose and output."""

import re
from collections.abc import Collection
from dataclasses import dataclass

from ..outputs.base.text import Prompt, parse_prompt
from .cisco_syntax import is_known_command
from .status import TicketLineStatus

# --- commands -----------------------------------------------------------------------------------------------

_CHANGE = (
    r"no (?:ip|ipv6|vlan \d+|int\w* \S*\d\S*|sw\w*|shut\w*|spanning-tree|channel-group|feature|mtu|lacp|vpc)"
    r"|(?:switchport|sw) (?:mode|acc|tr|voice|block|prot|port-sec)\w*|default (?:int\w*|vlan) \S*\d\S*"
    r"|spanning-tree (?:mode|vlan|port|bpdu|guard|cost)\S*|(?:channel-group|mtu) \d+|storm-control \S+ level"
    r"|ip(?:v6)? (?:igmp|mld|pim|access-group|access-list|(?:address|route) \d)\S*"
    r"|(?:set|del|delete|deactivate|activate|edit|rename|insert|wildcard range \w+) (?:int\w*|vlans|protocols"
    r"|firewall|system|chassis|groups|unit|disable|\w+-options|[gx]e-\S+)"
    r"|/(?:int|ip|system|routing)[\w/-]*|(?:add|set|remove|disable|enable) (?:\[ ?find|(?:\S+ )?[\w-]+=)\S*"
    r"|(?:disable|remove) (?:ether|q?sfp|bond|bridge|vlan)\S*\d"
)
_COMMAND = re.compile(
    rf"(?:{_CHANGE})(?![\w-])|(?:shut(?:down)?|vlan \d[\d, -]*|int\w* (?:range .*|[a-z-]+ ?\d\S*)"
    r"|conf(?:ig(?:ure)?)?(?: t\w*| private| exclusive)?|commit(?: \S+)?|reload)(?: +[!#].*)?$",
    re.IGNORECASE,
)
"""Matches the start of a line that has the syntax of a command on one of the platforms."""
_EMBEDDED = re.compile(
    rf"(?<![\w/.-])(?:{_CHANGE}|[Ss]hut(?:down)?(?! \w+ (?:is|was|are)\b))(?![\w-])|^No (?:ip|vlan|shut)"
)
_OTHER_COMMAND = re.compile(
    r"(?:set|delete|(?:de)?activate|edit|rename|insert|add|remove|disable|enable|unset) [a-z\d\[]"
    r"|(?:top|up|quit|commit|rollback|print)$|/\w*(?:[ /]|$)|:[a-z]|\.\.|\[edit\b|\{[\w:-]+\}|\^[DZ]$"
)
_FREE_TEXT = re.compile(
    r"(?:\d+ )?(?:desc\w*|remark|annotate|snmp-server|access-list|neighbor \S+ description) ", re.IGNORECASE
)
TYPED = re.compile(
    r"(?:\S+[#>] ?)?(?:conf(?:ig(?:ure)?)?(?: t\w*| session.*| private| exclusive)?|wr(?:ite)?(?: mem\w*)?"
    r"|commit.*|system-view)$|\S+\(config|copy run|(?:int|sw|shut|no shut|no int\w*|default int\w*)\b"
    r"|no vlan \d|interface range |switchport trunk allowed vlan (?:remove|except)"
    r"|(?:delete|edit|activate|rename|insert|wildcard) |(?:/[\w /-]+[ /])?(?:remove|disable|enable) [\w\[]"
    r"(?!ecret|assword)",
    re.IGNORECASE,
)
"""Matches a line that a user types, and that a device does not save."""
HEADER = re.compile(
    r"(?:set )?version \d|Current configuration|! ?Command: show|## Last c|# .* by RouterOS|!RANCID"
)
"""Matches a line that a device prints at the start of its configuration."""
BANNER = re.compile(r"(?i:banner) (?:motd|login|exec|incoming|slip-ppp|prompt-timeout) ?(\^C|\S?)(.*)")
SHOW = re.compile(r"(?:do |run )?sh(?:ow?)?(?: |$)(?<!^sh)|(?:/[/>\w -]*)?\b(?:print|export)\b(?![=\"])")
SHOWS_SETTINGS = re.compile(r"\b(?:run|conf|start)\w*\b(?! show)|export|display set")


def is_command(text: str) -> bool:
    """Return whether a line has the syntax of a command that may affect traffic."""
    return _COMMAND.match(text) is not None and not text.endswith(("{", ";"))


def starts_with_keyword(text: str) -> bool:
    """Return whether a line starts like a command, even if the remainder is unknown."""
    return bool(is_command(text) or _OTHER_COMMAND.match(text) or is_known_command(text))


def contains_command(text: str) -> bool:
    """Return whether a command appears anywhere in a line."""
    return _EMBEDDED.search(text) is not None or any(map(is_command, re.findall(r"`([^`]+)`", text)))


# --- prefixes -----------------------------------------------------------------------------------------------

_TIMESTAMP = re.compile(
    r"\s*[\[(*]?(?:\d{2,4}[-/.]\d\d[-/.]\d{2,4}[ T_]|(?:[A-Z][a-z]{2} +){1,2}\d+ (?:\d{4} )?)?"
    r"\d\d?:\d\d(?::\d\d(?:[.,:]\d+)?)?(?:Z| ?[+-]\d\d:?\d\d| [A-Z]{2,4})?(?:[\])]:? ?|:? (?:- )?)"
)
_MARKER = re.compile(
    r"(?:(?:[-*+\u00b7\u2022\u2023\u25aa\u25e6]|\(?(?:\d+(?:\.\d+)?|[a-z])[.)]|\d+\.\d+) (?:\[[ xX]\] )?"
    r"|(?i:step) \d+[.:)]? (?:- )?|\d+ (?= *(?:no |conf|int|sw|shut|vlan|set |delete |end$|exit$|wr|/))"
    r"|[-+](?=[a-z]{2}))"
)
_MARKER_WIDTH = 3
"""The indentation that replaces any list marker, so that item 10 is not indented further than item 9."""
_EMPHASIS = re.compile(r"(`|\*\*)([^`*]+)\1")
_SUBMODE = re.compile(r"\(config-[^)]*\)(?= ?#)")
_MODE_PROMPT = re.compile(r"\(config\) ?# ?(.*)")
_COMMENT = re.compile(r"[!#]|//|/\*|[-=*_~]{3,}")


@dataclass(frozen=True, slots=True, kw_only=True)
class Item:
    """A line without its timestamp, its list marker and its indentation."""

    text: str
    indent: int
    marker: str


def split_prefix(line: str) -> Item:
    """Remove the timestamp, the list marker and the Markdown emphasis from a line."""
    if timestamp := _TIMESTAMP.match(line):
        line = line[timestamp.end() :]
    text, marker = line.lstrip(), ""
    indent = len(line) - len(text)
    if match := _MARKER.match(text):
        marker, rest = match[0].strip(), text[match.end() :]
        text = rest.lstrip()
        indent += _MARKER_WIDTH + len(rest) - len(text)
    emphasis = _EMPHASIS.fullmatch(text)
    return Item(text=emphasis[2].strip() if emphasis else text, indent=indent, marker=marker)


def is_comment(text: str) -> bool:
    """Return whether a line starts with a comment character."""
    return _COMMENT.match(text) is not None


def split_prompt(text: str, devices: Collection[str]) -> Prompt | None:
    """Parse the prompt of a switch. The command is indented if the prompt shows a mode.

    The host is empty if the prompt does not show it. Return None if the line has no prompt.
    """
    indent = " " * bool(_SUBMODE.search(text))
    text = re.sub(r" ?<SAFE>", ">", _SUBMODE.sub("(config)", text), count=1)
    if bare := _MODE_PROMPT.fullmatch(text):
        return Prompt(host="", command=indent + bare[1])
    label, separator, command = text.partition(": ")
    if separator and label.lower() in devices and is_command(command.strip()):
        return Prompt(host=label, command=command.strip())
    prompt = None if is_comment(text) else parse_prompt(text)
    if prompt is None or not prompt.host or prompt.command.startswith("ssh "):
        return None
    if re.match(r"\w+#\d+(?! (?:permit|deny|remark))\b", text):
        return None  # "CHG#1042" is a ticket number
    # An absolute RouterOS command does not depend on the menu in the prompt.
    return Prompt(host=prompt.host, command=indent + re.sub(r"^/[\w /-]*> *(?=/|$)", "", prompt.command))


# --- headings -----------------------------------------------------------------------------------------------

_DECORATION = "!#=*:<>[]_~/- \t"
_NUMBERING = re.compile(r"(?:(?:step|part|phase) )?\d+(?:\.\d+)*(?:[.:)]| -)? +", re.IGNORECASE)
_NAME = r"\w(?:[\w.-]*\w)?"
_DEVICE_HEADING = re.compile(
    r"(?:(?:now|then|next|first|finally),? )?(?:(?:commands|config\w*|changes?|run|apply) (?=on |for ))?"
    r"(?P<label>(?:(?:on|for|device|switch|host|ssh|log ?in ?to|connect to):? )*)(?:[\w.-]+@)?"
    rf"(?P<names>(?:both|all) switches|{_NAME}(?:(?:, ?| and | & ){_NAME})*)"
    r"(?: \(.*\)| config\w*| commands|,? (?:run|enter|apply))?",
    re.IGNORECASE,
)
_PARTS = r"(?: (?:plan|steps?|procedure|commands|section|script|instructions|config|configuration))*(?: \d+)?"
_ROLLBACK = r"(?:roll[ -]?back|back[ -]?out|fall[ -]?back|revert|undo)"
_SECTION_HEADINGS = {
    TicketLineStatus.ROLLBACK_HEADING: re.compile(
        rf"(?:(?P<before>{_NAME})(?::| -)? )??(?:to )?{_ROLLBACK}(?: this| the change)?{_PARTS}"
        rf"(?: (?:for |on |- )?(?P<after>{_NAME}))??(?:,? if (?:needed|required|necessary)|, (?:enter|run))?"
        r"(?: \((?:only )?(?:if|in case) .*\))?",
        re.IGNORECASE,
    ),
    TicketLineStatus.CHANGE_HEADING: re.compile(
        rf"(?:(?P<before>{_NAME})(?::| -)? )??(?:change|implementation|roll[ -]?out|deployment){_PARTS}"
        rf"(?: (?:for |on |- )(?P<after>{_NAME}))?",
        re.IGNORECASE,
    ),
}


@dataclass(frozen=True, slots=True, kw_only=True)
class DeviceHeading:
    """A line that has the form of a device heading. ``style`` is the line without the names."""

    names: list[str]
    style: str
    has_label: bool


def title_of(text: str) -> str:
    """Return a line without the decoration and the number of a heading."""
    title = text.strip(_DECORATION)
    numbering = _NUMBERING.match(title)
    return " ".join((title[numbering.end() :] if numbering else title).replace("**", "").split())


def parse_section_heading(text: str, devices: Collection[str]) -> tuple[TicketLineStatus, str] | None:
    """Parse the heading of a change or a rollback, and return its status and its device, which may be empty.

    A heading contains nothing but its keyword and a device, so a comment that mentions a rollback is not one.
    """
    if text[0].islower() and not text.endswith(":"):  # "rollback" is also a Junos command
        return None
    for status, pattern in _SECTION_HEADINGS.items():
        if match := pattern.fullmatch(title_of(text)):
            device = (match["before"] or match["after"] or "").lower()
            return (status, device) if not device or device in devices else None
    return None


def parse_device_heading(text: str) -> DeviceHeading | None:
    """Parse a line such as ``! sw1``, ``On sw1 and sw2:`` or ``! sw1: add the VLAN``."""
    text = re.sub(r"^(?:\S+ ?)?[$#>] ?(?=ssh )", "", text)
    match = _DEVICE_HEADING.fullmatch(title_of(text))
    if match is None and is_comment(text):
        match = _DEVICE_HEADING.fullmatch(title_of(text).partition(": ")[0])
    if match is None:
        return None
    has_label = bool(match["label"]) and (text.endswith(":") or text.startswith("ssh "))
    names = re.split(r", ?| and | & ", match["names"])
    return DeviceHeading(names=names, style=text.replace(match["names"], ""), has_label=has_label)


# --- prose and output ---------------------------------------------------------------------------------------

_SENTENCE = re.compile(
    r"[A-Z][A-Za-z]*(?:\b.*[.,:!?]|(?:[ -]\w+){0,2}: .*|(?:[ -][A-Za-z]+){0,2}|.* (?:to|and|on|for|from) .*)"
    r"|[A-Z]+[-#]?\d+\b.*|[^\w\s].*"
)
"""Matches a sentence, a field such as "Risk: low", a title, or a line that starts with a symbol."""
_GRAMMAR = re.compile(
    r"^[A-Z].*\b(?:an?|is|are|was|will|this|these|of|with|should|must|if|it|be|has|have|that)\b(?![-/=])"
    r"|(?<![\w=-])(?i:the|please|we|you)(?![\w=-])"
)
_INSTRUCTION = re.compile(
    r"(?i:^(?:(?:please|also|then|now|next|finally|afterwards),? )*(?:remove|delete|disable|move|prune|unplug"
    r"|change|set) )|\bvlan \d|\bint(?:erface)? \S*\d"
)
_REQUEST = re.compile(r"(?i:\b(?:please|kindly|should|must|needs?|to be|(?:can|could|would|will) you)\b)")
_STATEMENT = re.compile(
    r"(?i:\b(?:is|are|was|were|has|have|had|does|stays?|remains?|uses|carries|connects|runs|goes)\b"
    r"|^(?:affected|background|context|impact|reason|risk|scope|subject|title)[\w ]*:)"
)
"""Matches a verb or a field name which shows that a clause describes the network."""
_OBSERVATION = re.compile(
    r"(?i:\W*(?:(?:please|also|then|now|next|first|finally|afterwards),? )*"
    r"(?:check|verify|confirm|test|ping|monitor|watch|see|note|keep|leave|do not|don't|never)\b)"
)
_CLAUSE_END = re.compile(r"[.;!?](?:\s|$)|,? (?:and )?then |, (?:and|but) ")
_OBJECT = re.compile(
    r"(?i:\b(?:vlans?|port|ether(?:net)?|eth|po|port-channel|ae) ?(\d+)\b(?!/)"
    r"|(?:[a-z]-?|\b(?:port|int|interface|down|disable|remove|move|unplug) )(\d+(?:/\d+)+)"
    r"|\b(\d+) (?:off|from|on|to) the (?:uplink|trunk))"
)
REPETITION = re.compile(
    r"\W*(?:(?:please|then|now|and) )*(?:repeat|(?:(?:do|apply|make|run) )?(?:the )?same)\b.* (?:on|for) ",
    re.IGNORECASE,
)
"""Matches a request to enter the same commands on another device."""
RESPONSE = re.compile(
    r"(?:Enter(?:ing)?|Exiting|Building) configuration|\[OK\]|commit complete|configuration check succeeds"
    r"|Copy complete|\[#+\] 100%|\[Safe Mode \w+\]|(?:\S+ ){0,5}%[A-Z_\d]+(?:-\w+)?-\d-[A-Z_\d]+:"
    r"|Destination filename|Compressed configuration|load complete|(?:fpc|re|node)\d+:$"
)
REJECTION = re.compile(
    r"% ?[A-Za-z]|\^$|(?i:(?:syntax )?error\b[:,. ]|command rejected|failure:|unknown command|bad command)"
    r"|expected end of command|no such item|input does not match"
)


def has_grammar(text: str) -> bool:
    """Return whether a line has words, outside quotation marks, that only a sentence contains."""
    return _GRAMMAR.search(re.sub(r'"[^"]*"', "", text)) is not None


def is_prose(text: str) -> bool:
    """Return whether a line is addressed to a reader instead of a device."""
    if _FREE_TEXT.match(text):
        return False
    if has_grammar(text):
        return not (text[0].islower() and is_command(text))
    return _SENTENCE.fullmatch(text) is not None and not starts_with_keyword(text)


def instruction_objects(text: str) -> set[str]:
    """Return the numbers of the VLANs and ports that a sentence may tell the reader to change.

    No list of verbs covers all requests, so every clause counts unless it is known to be something else.
    """
    clauses = [text] if _INSTRUCTION.search(text) else filter(_may_request_change, _CLAUSE_END.split(text))
    return {"".join(groups) for clause in clauses for groups in _OBJECT.findall(clause)}


def _may_request_change(clause: str) -> bool:
    if _OBSERVATION.match(clause):
        return False
    return _REQUEST.search(clause) is not None or _STATEMENT.search(clause) is None
