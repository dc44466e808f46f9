"""Find lines of pasted output that may report a problem that no parser has recorded.

A parser accepts many lines without extracting anything from them, and ``find_symptom`` examines those lines.
``unknown_gaps`` examines the lines that no parser accepted, and treats each line as relevant unless a rule
exempts it.
"""

import re
from collections.abc import Container, Iterable, Iterator

from _mcast_site.facts.gaps import Gap, GapKind
from _mcast_site.facts.observation import Place
from .log_lines import is_log_line, is_routine
from .text import Line

UNKNOWN_MESSAGE = "no diagnostic rule explains this log message"
NOT_UNDERSTOOD = "the line was not recognised and may be relevant"
_ERROR = "the line reports an error"
_MAX_LENGTH = 4000

_ALARM = re.compile(
    r"\b(?:\w*errors?|errno|warn(?! limit)|warning|fail(?:ed|ures?|s)?|fatal|crit(?:ical)?"
    r"|denied|refused|rejected"
    r"|unreachable|unable|cannot|can't|could not|invalid|timed out|no such|no route|not (?:found|permitted)"
    r"|err-?disabled?|fenc(?:ed|ing)|panic|exception|HEALTH_(?:WARN|ERR))\b",
    re.IGNORECASE,
)
_ZERO_COUNTER = re.compile(
    r"\b(?:errors?|failed|failures?|invalid)\b[\w ]{0,30}?[ :=.]+0\b|\b0 [\w ]{0,30}(?:errors?|failed)\b"
    r"|\berrors: No known data errors\b",
    re.IGNORECASE,
)
_PROSE = re.compile(
    r"\b(?:[Ww]e|I|[Oo]ur|[Mm]y|[Yy]our?|Hi|Hello|Dear|[Tt]hanks?|[Rr]egards|Cheers|[Pp]lease|[Hh]ere"
    r"|says?|shows|wrote|attached|output)(?:[ ,:.!']|$)"
)
_STATE = re.compile(
    r"\b(?:Quorate|Quorum|Nodes|(?:Expected|Total) votes|Ring ID|Current DC|Online|OFFLINE|Active|MII Status"
    r"|Link detected) ?: *(?:\d|\[ |(?i:yes|no|none|up|down|(?:in)?active)\b)"
    r"|\b(?:UNCLEAN|OFFLINE|FAULTY|NO-CARRIER|FAULT STATE|state DOWN)\b|\bnodeid:? +\d+:\s+\w*connected"
    r"|(?i:\b(?:activity blocked|(?:not |in|non-?)quorate|quorate\W{1,3}no\b|split.brain"
    r"|(?:no|without|lost|los(?:es?|ing)|loss of) (?:the |its |their )?quorum|quorum (?:is |was )?lost"
    r"|(?:is|are|as|goes|went|stays?|remains?) (?:still |now )?(?:offline|down|disconnected|inactive|stopped)"
    r"|keeps? (?:on )?(?:rebooting|restarting|flapping|dropping))\b)"
    r"|(?<![\d.])[1-9][\d.]{0,6}% (?:packet )?loss"
)
"""Matches a status field, or a statement that the cluster is degraded, embedded in other text."""
_QUOTES_STATE = "the text mentions the cluster's state, which is evaluated only in unmodified command output"
_SENTENCE = re.compile(r"[^\W\d][^=\[\]{}<>|]*")
_COMMENT = re.compile(r"\s*[#!]+ *\w+ \w")
_HARMLESS = re.compile(
    r"\s*#|\s*!|-- (?:Logs begin|Journal begins|No entries|Boot \w+ --)|[=*-]{2,} [\w .:/-]+ [=*-]{2,}$"
    r"|\s*(?:Building configuration|Current configuration|Last login:)"
    r"|\s*(?:flush ruleset;?$|ct state |(?:destination|port)-unreachable,?$)"
)
"""Matches lines that never indicate a problem.

These are comments, headings, informational messages from journalctl or a terminal session, the command
with which an nft script starts, and the parts of such a script that name an error.
"""
_HARMLESS_COMMAND = re.compile(
    r"(?:sudo )?(?:hostname|uname|date|uptime|whoami|pveversion|lsb_release|cat /etc/(?:os-release|hostname)"
    r"|corosync -v|sh(?:ow?)? (?:ver|clock)\w*|display version)(?: |$)"
)
_RESOURCE_COMMAND = re.compile(
    r"(?:sudo )?(?:df|du|free|lsblk|lscpu|lsmem|findmnt|[lp]vs|vgs|zpool|zfs|ceph|smartctl)(?: [^;&]*)?$"
)
"""Matches the commands that report on a host's memory and storage."""

_FIREWALL_SECTIONS = ("iptables", "iptables -L", "nft list ruleset", "firewall-cmd --list-all", "ufw status")
_BY_SECTION = {
    "corosync-cfgtool -s": (
        (r"link enabled:0\s+link connected:0", "the link is disabled"),
        (r"status\s*= (?!.*(?:no faults|FAULTY|OK$|[0-7nd?]+$))\S", "the ring status is abnormal"),
    ),
    "omping": ((r"server told us to stop", "the peer ended the test"),),
    "ping": ((r"^From |^ping: |\(DUP!\)", "ping reports an error or a duplicate"),),
    "tcpdump": (
        (r"^[1-9]\d* packets? dropped by", "the capture is incomplete"),
        (r"\bbad igmp cksum|\bbad icmp6 cksum|\bbad cksum [1-9a-f]", "the packet has an invalid checksum"),
        (r"need to frag|packet too big|time exceeded", "the capture contains an ICMP error"),
    ),
    "mcast listen": (
        (r"although there was a query|; aged out at ", "a member did not renew its membership"),
        (r"do two devices use|it sent no query for|use different versions", "the querier behaves abnormally"),
        (r"^    its query | whose report ", "the message is malformed"),
        (r"^damaged:$|^not in this summary:$", "some frames could not be evaluated"),
        (r"sent only group-specific queries", "the querier sent no general query"),
    ),
}
_SYMPTOMS = {
    name: tuple((re.compile(pattern), reason) for pattern, reason in rules)
    for name, rules in _BY_SECTION.items()
}
_FORWARDING_FEATURE = re.compile(
    r"(?i)\b(?:flood|drop|discard|filter|(?:fast|immediate|prompt).leave).{0,80}\b(?:on|enabled?|true|yes)$"
)
_INTERFACE_DOWN = re.compile(r"\bline protocol is down\b")
_UNSCANNED = frozenset(
    {*_FIREWALL_SECTIONS, "sysctl", "corosync-cmapctl", "crm_mon -X", "crm_mon", "JSON of bridge or ip"}
    | {"ssmping or asmping", "omping", "mcast listen", "ip link", "JSON of mctl or FRRouting"}
)
"""The output formats that are not scanned for words such as "error".

In these formats, such words appear in names, keys, headings or conclusions and do not indicate a problem.
"""


def find_symptom(section: str, text: str) -> str:
    """Describe the problem that a recognised line of command output reports.

    Return an empty string if the line reports no problem.
    """
    if "log of " in section:
        return ""  # The log parsers account for each of their lines.
    for pattern, reason in _SYMPTOMS.get(section, ()):
        if pattern.search(text):
            return reason
    if _INTERFACE_DOWN.search(text):
        return "the interface is down"
    if section != "tcpdump" and is_log_line(text) and not is_routine(text):
        return UNKNOWN_MESSAGE
    return _ERROR if section not in _UNSCANNED and is_alarming(text) else ""


def affects_forwarding(text: str) -> bool:
    """Return whether a line of switch output shows that a flooding, dropping or filtering feature is on."""
    return _FORWARDING_FEATURE.search(text[:_MAX_LENGTH]) is not None


def is_alarming(text: str) -> bool:
    """Return whether a line reports an error, and is not just an error counter that is zero."""
    text = text[:_MAX_LENGTH]
    return _ALARM.search(text) is not None and _ALARM.search(_ZERO_COUNTER.sub("", text)) is not None


def mentions_state(text: str) -> bool:
    """Return whether a text contains a status field, or states that the cluster is degraded."""
    return _STATE.search(text) is not None


def is_prose(text: str) -> bool:
    """Return whether a line is ordinary prose from the message that surrounds the pasted output.

    A sentence that quotes an error does not count as prose.
    """
    is_sentence = _SENTENCE.fullmatch(text) is not None and _PROSE.search(text) is not None
    return is_sentence and not is_alarming(text) and not is_log_line(text)


def is_harmless_command(command: str) -> bool:
    """Return whether the output of a command is irrelevant to the network."""
    return _HARMLESS_COMMAND.match(command) is not None


def is_resource_command(command: str) -> bool:
    """Return whether a command reports on memory or storage, so that only its errors are relevant."""
    return _RESOURCE_COMMAND.match(command) is not None


def unknown_gaps(lines: Iterable[Line], source: str, incidental: Container[int]) -> Iterator[Gap]:
    """Yield a ``Gap``, a note of input that the diagnosis cannot explain, for each unrecognised line that may
    matter.

    ``incidental`` contains the numbers of the lines that are relevant only if they report an error. These
    lines are additional fields of recognised switch output, and the output of commands unrelated to the
    network.
    """
    for line in lines:
        at = Place(source=source, line=line.number)
        if is_log_line(line.text):
            if not is_routine(line.text):
                yield Gap(kind=GapKind.UNEXPLAINED, reason=UNKNOWN_MESSAGE, at=at)
        elif is_routine(line.text):
            continue
        elif (is_sentence := is_prose(line.text)) or _HARMLESS.match(line.text):
            if mentions_state(line.text):
                yield Gap(kind=GapKind.NOT_UNDERSTOOD, reason=_QUOTES_STATE, at=at)
            elif is_sentence or _COMMENT.match(line.text):
                yield Gap(kind=GapKind.SKIPPED, reason="the text was not evaluated", at=at)
        elif is_alarming(line.text):
            yield Gap(kind=GapKind.UNEXPLAINED, reason=_ERROR, at=at)
        elif line.number in incidental:
            yield Gap(kind=GapKind.NOT_CHECKED, reason="unrecognised lines", at=at)
        else:
            yield Gap(kind=GapKind.NOT_UNDERSTOOD, reason=NOT_UNDERSTOOD, at=at)
