"""Removal of secrets from logs and from the output of commands."""

from __future__ import annotations

import re

from .keywords import HIDDEN, MAX_FILE_LINE, hide_embedded, hide_from, is_always_keyword

LOG_HEADER = re.compile(r"(?:[A-Z][a-z]{2} +\d+ [\d:.]+|\d[\w:.+-]{18,32}) \S+ (?=\S+: )")
"""Matches the timestamp and host name of a log line. A host name may look like a keyword."""
_LOG_HINTS = (
    "pass", "secret", "psk", "pwd", "key", "credential", "communit", "bearer", "authorization", "token=",
    "token:", "token\"", "-token", "://", "iscsi:", "ipmitool", "fence_", "snmp", "mysql", "curl", "$",
    "identified ",
)  # fmt: skip
_LOG_SECRET = re.compile(
    r"(?:passw(?:or)?d|passphrase|secret|auth_pass|\bpsk|credentials?|\bbearer)[\w-]{0,30}+(?! from [\d.]{7})"
    r"|(?<![a-z\d/])(?:pass|pwd|(?:api|auth|access|private|shared)?key|community|authorization)(?=[\"']?\s*[=:])"
    r"|\s--[\w-]{0,30}(?:pass|key|token|community)\b|=iscsi(?=:\S{1,500}@)"
    r"|\bidentified (?:with \S+ (?:by|as)|by)(?= ['\"])"
    r"|\b(?:ipmitool|sshpass|snmp(?:bulk)?(?:walk|get|set|trap)|mysql\w{0,9}|curl|fence_\w{1,30})(?=\s+-)",
    re.IGNORECASE,
)
_PROGRAM = r"""(?P<program>[\w./+-]{1,200}+)(?=['"]?[ \t]+\S)"""
_ANNOUNCEMENT = r"(?:command(?: ?line)?|cmd(?:line)?|script|exec[\w-]{0,12}|running)"
_SYSTEMD = r"\bsystemd(?:\[\d+\])?: "
_TRANSIENT_UNIT = r"(?:run-\S+ - (?:\[systemd-run\] )?|(?:\S+ - )?(?=/))"
_COMMAND_LINES = tuple(
    re.compile(pattern)
    for pattern in (
        # A program after a backtick, or a path after another quotation mark. An assertion quotes C code.
        rf"""(?<![\w./])(?:(?<!: Assertion )`|['"](?=\.?/[\w./+-]+[ \t])){_PROGRAM}""",
        # A program after a word that announces it, as in "command: x", "Executing x" or "script 'x'".
        rf"""\b(?i:{_ANNOUNCEMENT}(?:[:=] ?['"]?| ?['"(])|executing ){_PROGRAM}""",
        # A path in a directory of programs, or with the suffix of a script.
        rf"(?<![\w./+-])(?=[\w./+-]{{0,200}}(?:/(?:s?bin|libexec)/|\.(?:sh|py|pl)\b)){_PROGRAM}",
        # Any word before an option. The score -INFINITY and error names such as -EBUSY are not options.
        rf"(?<![\w./+-]){_PROGRAM}(?='? '?--?(?!INFINITY|E[A-Z]{{2,14}}\b)[A-Za-z])",
        # The description of a transient unit, which is the command line that systemd-run was given.
        rf"{_SYSTEMD}(?:Failed to )?[A-Z]?[a-z]+ {_TRANSIENT_UNIT}{_PROGRAM}",
        # The text that systemd rejects in a unit file or an environment file, often a part of a password.
        rf"{_SYSTEMD}\[?/\S+:\d+[:\]](?: [A-Za-z]+,?){{1,3}}:?(?= )",
        rf"{_SYSTEMD}(?:\S+ )?Ignoring invalid environment(?: assignment)?(?= )",
        # The arguments of a process in a record of the audit system.
        r"\b(?:proctitle|argc)(?==)",
    )
)
"""The ways to recognise a program with arguments in a log message. Any argument may be a secret."""
_SCRIPT_RESULT = re.compile(r"`? (?:now returning|returned|exited with status) \d+$")
_XML_VALUE = re.compile(r"""(\bvalue=)(?:"[^"]*"|'[^']*'|\S+)""")
_JSON_STRING = re.compile(r'"([\w-]{1,60})": ?"(?:[^"\\]|\\.)*+"')
_TEXT_ALIAS = re.compile(r"(?m)^(\s+alias |.*? macsec .*?\bkey ).+")
_QUOTED = r'"(?:[^"\\\n]|\\.)*+"'
_SHELL_WORD = r"""(?:"(?:[^"\\\n]|\\.)*+"?|'[^'\n]*+'?|\\.|[^\s"'])++"""
"""Matches one argument of a command. A quotation that is not closed extends to the end of the line."""
_PAYLOAD_OPTION = r"--(?:hex(?:-s?t?r?i?n?g?)?|stri?n?g?|string-hex)(?:=|[ \t]+(?:! +)?)"
"""Matches the options of the string match in iptables and ebtables. iptables accepts abbreviations."""
_HIDDEN_PAYLOAD = re.compile(rf'{_PAYLOAD_OPTION}"{HIDDEN}"')
_RULE_TEXT = re.compile(
    rf"(?P<option>{_PAYLOAD_OPTION}|--(?:comment|(?:nf|u)?log-prefix)(?:=|[ \t]+)){_SHELL_WORD}"
    r"|(?P<keyword>\bcomment[ \t]++(?!-|(?:bucketsize|skbinfo|forceadd|initval)\b)"
    r"""|(?<= )prefix +(?=")|(?<= log )prefix=(?=["'])|\bSTRING match +!?(?="))"""
    rf"(?:{_QUOTED}|'[^'\n]*+'|\S+)"
    rf"|(?P<remark>(?<=[^\n]) # |(?<=\S)[ \t]++#(?=[^\d\n])).+|{_QUOTED}"
)
"""Matches a comment, a payload pattern or a log prefix. Other strings are matched to skip their content.

In the declaration of an IP set, ``comment`` is a flag that other options can follow.
"""


def redact_output(text: str) -> str:
    """Hide the passwords and keys in a log or in command output. The remaining text is unchanged."""
    lowered = text.lower().replace("passive", "")  # a frequent word in the messages of knet
    hints = [hint for hint in _LOG_HINTS if hint in lowered]
    if not hints:
        return text
    has_hint = re.compile("|".join(map(re.escape, hints))).search
    lines = zip(text.split("\n"), lowered.split("\n"), strict=True)
    return "\n".join(_redact_output_line(line) if has_hint(lower) else line for line, lower in lines)


def redact_log(text: str) -> str:
    """Like ``redact_output``, but also hide the arguments of the command lines that log messages quote."""
    return redact_output("\n".join(map(hide_logged_arguments, text.split("\n"))))


def hide_logged_arguments(line: str) -> str:
    """Hide the text after the first program in a log message, except for the exit status of a script."""
    header = LOG_HEADER.match(line)
    start = header.end() if header else 0
    ends = [match.end() for pattern in _COMMAND_LINES if (match := pattern.search(line, start))]
    if not ends:
        return line
    kept, rest = line[: min(ends)], line[min(ends) :]
    result = _SCRIPT_RESULT.search(rest)
    return f"{kept} {HIDDEN}{result[0] if result else ''}"


def _redact_output_line(line: str) -> str:
    if len(line) > MAX_FILE_LINE:
        line = f"{line[:MAX_FILE_LINE].rpartition(' ')[0]} {HIDDEN}"
    line = hide_embedded(line)
    header = LOG_HEADER.match(line)
    match = _LOG_SECRET.search(line, header.end() if header else 0)
    if match is None or not any(map(str.isalnum, line[match.end() :])):
        return line
    return _XML_VALUE.sub(rf"\1{HIDDEN}", hide_from(line, match.end()))


def redact_links(text: str) -> str:
    """Hide the interface aliases and keys in the JSON or text output of iproute2."""

    def hide(match: re.Match[str]) -> str:
        is_secret = match[1] == "ifalias" or is_always_keyword(match[1])
        return f'"{match[1]}":"{HIDDEN}"' if is_secret else match[0]

    return _JSON_STRING.sub(hide, text) if text.startswith("[") else _TEXT_ALIAS.sub(rf"\1{HIDDEN}", text)


def redact_rules(text: str) -> str:
    """Hide the comments, payload patterns and log prefixes in firewall rules. The rest is unchanged."""

    def hide(match: re.Match[str]) -> str:
        if start := match["option"] or match["keyword"]:
            return f'{start}"{HIDDEN}"'
        return f" # {HIDDEN}" if match["remark"] else match[0]

    return _RULE_TEXT.sub(hide, text)


def has_hidden_payload(rule: str) -> bool:
    """Return whether a redacted rule has lost a payload pattern, so that it no longer has the same effect."""
    return _HIDDEN_PAYLOAD.search(rule) is not None
