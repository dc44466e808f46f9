"""Removal of secrets from the log messages of arbitrary programs.

The cluster's daemons log known messages, so ``redact_log`` suffices for them. The whole journal also holds
the commands of users and the output of applications, so this filter hides anything doubtful.

Quoted absolute paths, IPv4 addresses, the names of interfaces and units, and fields such as ``msg`` and
``error`` remain. The text that systemd rejects in a unit or an environment file is hidden.
"""

from __future__ import annotations

import re

from .keywords import HIDDEN, hide_from, hide_whole
from .lines import redact_lines
from .outputs import LOG_HEADER, redact_log

_PROGRAM = re.compile(r"[\w./@()-]+(?:\[\d+\])?: ")
_RECORDS_INPUT = re.compile(
    r"(?:^|\s)(?:-?(?:ba|z|k)?sh|snoopy|audit|audisp\S*|ansible\S*|history)(?:\[\d+\])?:(?= )"
)
"""Matches the programs that record shell input or the arguments of processes."""
_SUDO_FIELDS = re.compile(r"\b(?:TTY|PWD)=.{0,2000}? ; (?=COMMAND=)")
"""Matches the directory and the environment that sudo logs before a command."""
_COMMAND = re.compile(
    r"\b(?:CMD(?:END|OUT)? \(|COMMAND=) *(?:[\w./+-]++(?!=))?|\bENV(?==)|\(command continued\)"
    r"|\b(?:(?:r[au]n|execute) command|(?:execute|spawning)(?= /)) [\w./+-]++(?= )|\barg[sv](?=[:=])"
    r"|\]: \++ [\w./+-]++(?![\w./+-])|: line \d+(?=: .*: command not found)"
)
"""Matches the start of a command that cron, sudo, a shell or an application logs, including its program."""
_USER_NAME = re.compile(
    r"(?i:((?:invalid|illegal|unknown|failed for) user |\b(?:r?user|logname)=|failed \[user: "
    r"|FAILED LOGIN .{0,80}? FOR ))(?!<hidden>)(?:.{1,100}?(?= from \S+ port )|\S+)"
)
"""Matches the name in a failed login, where users sometimes type their password."""
_URL_PATH = re.compile(r"(://[^\s/]+/)\S+")
"""Matches the path of a URL, which is the credential of a webhook."""
_DATA_SOURCE = re.compile(r"(\w:)\S{1,200}(?=@(?:tcp|unix)\()")
"""Matches the password in the data source name of a MySQL client."""
_ASSIGNMENT = re.compile(r"""(\b(?!COMMAND=)[A-Z][A-Z0-9_]{2,60}=)(?:"[^"]*"|'[^']*'|\S+)""")
_TOKEN = re.compile(
    r"(?i:((?:api|access|auth|session|refresh|with|using|invalid|expired|bad)[ _-]?token\b|cookie[:=])).+"
)
_KNOWN_PROGRAM = re.compile(
    r"(?:^|\s)(?:kernel|corosync[\w-]*|pmxcfs|pve-(?:ha-...|firewall)|pvestatd|watchdog(?:-mux)?|sbd|fenced"
    r"|pacemaker[\w-]*|crmd|pengine|stonith-ng|cib|attrd|lrmd|dlm_controld|[Kk]eepalived\w*"
    r"|NetworkManager|systemd-networkd|dhclient|dhcpcd|networking|if(?:up|down|reload))(?:$|[ \[:])"
)
"""Matches the programs of the cluster and the network, which quote the names of nodes, states and devices."""
_KNOWN_FORMAT = re.compile(r"\s*\[ *\d+\.\d+\] |[^\[]{0,40}\[[A-Z]{2,6} *\] ")
"""Matches the lines of dmesg and of corosync's own log file, which name no program."""
_QUOTED = re.compile(r"""(?<![^\W_])(?P<open>\\?"|'|[`\u2018\u201c\u00ab])|\b[bu](?P<literal>['"])""")
"""Matches an opening quotation mark, as opposed to an apostrophe."""
_CLOSING_MARKS = {"`": "`'", "\u2018": "\u2019", "\u201c": "\u201d", "\u00ab": "\u00bb"}
_HARMLESS_VALUE = re.compile(
    r"(?:/[a-z\d_.@-]+){2,}/?|\d{1,3}(?:\.\d{1,3}){3}(?:[/:]\d{1,5})?"
    r"|(?:en[ops]|eth|bond|vmbr|br|ib|vlan)\d{1,4}(?:[a-z]{1,2}\d{1,3}){0,3}(?:\.\d{1,4})?"
    r"|[a-z][a-z\d@.-]*\.(?:service|socket|mount|timer|target|conf)|<hidden>|"
)
"""Matches the quoted paths, addresses, interfaces and units that an error needs to be understood."""
_MESSAGE_FIELD = re.compile(
    r"""(?:\b(?:msg|message|err|error\w*|level|time)(?:=|": ?)|: Failed with result )$"""
)
"""Matches the text before a quoted value that is the message itself, as in JSON and logfmt."""
_FIELD_NAME = re.compile(r'(?:(?<=[{,])|(?<=[{,] ))"[\w.@-]{1,40}":')
_NUMBER = re.compile(r"\b\d+\b")
_MAX_HEADER = 120


def redact_journal(text: str) -> str:
    """Hide the secrets and the command arguments in the log lines of any program. Line numbers are kept.

    Quoted values are hidden too, unless the program belongs to the cluster or the network.
    """
    lines = []
    # The filter is slow, and a large journal mostly repeats a few messages with other numbers.
    harmless: set[str] = set()
    for line in text.split("\n"):
        shape = _NUMBER.sub(lambda number: "0" * len(number[0]), line)
        redacted = line if shape in harmless else _redact_line(line)
        if redacted == line:
            harmless.add(shape)
        lines.append(redacted)
    return "\n".join(lines)


def _redact_line(line: str) -> str:
    if line.startswith((" ", "\t")):
        return hide_whole(line)  # The keyword for a secret may be on the first line of the message.
    line = _SUDO_FIELDS.sub("", line)
    if match := _RECORDS_INPUT.search(line) or _COMMAND.search(line):
        line = hide_from(line, match.end())
    line = redact_log(line)
    # The names of the host and the program can look like secrets, and the parsers need them.
    header = LOG_HEADER.match(line)
    program = header and _PROGRAM.match(line, header.end())
    start = program.end() if program else 0
    message = line[start:]
    for pattern in (_USER_NAME, _URL_PATH, _DATA_SOURCE, _ASSIGNMENT):
        message = pattern.sub(rf"\1{HIDDEN}", message)
    message = _TOKEN.sub(rf"\1 {HIDDEN}", message)
    message = redact_lines([message])[0]
    if program:
        is_known = _KNOWN_PROGRAM.match(program[0])
    else:
        is_known = _KNOWN_FORMAT.match(line) or _KNOWN_PROGRAM.search(line[:_MAX_HEADER].partition(": ")[0])
    return line[:start] + (message if is_known else _hide_quoted(message))


def _hide_quoted(message: str) -> str:
    """Hide the quoted values in a message. A quotation that is not closed extends to the end of the line."""
    parts = []
    position = 0
    while opening := _QUOTED.search(message, position):
        if name := _FIELD_NAME.match(message, opening.start()):
            parts.append(message[position : name.end()])
            position = name.end()
            continue
        closing = _find_closing(message, opening["open"] or opening["literal"], opening.end())
        end = closing.start() if closing else len(message)
        value = message[opening.end() : end]
        if _MESSAGE_FIELD.search(message[: opening.start()]):
            value = _hide_quoted(value)
        elif not _HARMLESS_VALUE.fullmatch(value):
            value = HIDDEN
        parts += (message[position : opening.end()], value, closing[0] if closing else "")
        position = closing.end() if closing else end
    return "".join(parts) + message[position:]


def _find_closing(message: str, mark: str, start: int) -> re.Match[str] | None:
    """Find the mark that closes a quotation. If quotations are nested, as in SQL, that is the last mark."""
    marks = f"[{_CLOSING_MARKS[mark]}]" if mark in _CLOSING_MARKS else re.escape(mark)
    closings = list(re.compile(rf"(?<![\\\s=(,]){marks}(?=[\s)\]}};:,.@]|$)").finditer(message, start))
    if not closings:
        return None
    is_nested = re.search(rf"(?<!\\){marks}", message[start : closings[0].start()])
    return closings[-1] if is_nested else closings[0]
