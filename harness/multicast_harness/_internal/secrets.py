"""Removal of secrets from configuration and log lines before they are quoted.

The rules fail safe. A keyword that can introduce a secret hides the rest of its line, because the position
of the secret differs between platforms. Descriptions, comments and banners are hidden too, because
administrators write passwords there. Host names, addresses and interface names are not secrets and remain.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from functools import lru_cache

HIDDEN = "<hidden>"
_MAX_LENGTH = 1000
"""The maximum number of characters that are kept from a line.

The rest of a longer line is redacted, which bounds the running time of the regular expressions.
"""
_MAX_READABLE_TOKEN = 28

_WORD = re.compile(r"[A-Za-z][A-Za-z0-9_.-]*")
_WORD_PARTS = re.compile(r"[A-Z]?[a-z0-9]+|[A-Z0-9]+(?![a-z])")
_SECRET_SUBSTRING = re.compile(
    r"passw|passphrase|passcode|secret|communit|credential|cipher|plaintext|encrypted|authkey|privkey|apikey"
    r"|sharedkey|privatekey|keystring|authtoken|accesstoken|apitoken",
    re.IGNORECASE,
)
_SECRET_PART = re.compile(
    r"pass|pwd|pw|psk|pin|key\d?|keys|md5|sha\d*|hmac|hash|cak|ckn|auth|authen[a-z]*|bearer|authorization"
    r"|certificate|cert|wep|license|licence|credentials"
    r"|pmk|sak|kek|msk|ppk|pac|wpa\d?|otp|totp|seed|salt|nonce|creds?|pkcs\d*|keychain|keyring|keytab|hexkey"
)
_FREE_TEXT = re.compile(
    r"desc|descr|descri|descrip|descript|descripti|descriptio|description|comments?|remark|alias|port-name"
    r"|banner|motd|location|contact|sys-info|note|message|announcement|annotate|log-prefix|on-event",
    re.IGNORECASE,
)
_HARMLESS_WORDS = frozenset(
    {"crypto_cipher", "crypto_hash", "xmit_hash_policy", "transmit-hash-policy", "transmithashpolicy"}
)
_HARMLESS_CONTEXT = re.compile(
    r"(?:bond|xmit|mcast|multicast|lacp|lag|load-balance|bridge)[_-].*hash.*|.*hash[_-]"
    r"(?:max|elasticity|policy)"
    r"|pass-?through|allow-pass",
    re.IGNORECASE,
)
_COMMAND_ONLY = frozenset({"message", "note", "location", "contact"})
"""Keywords that introduce free text to redact, but only in a configuration command.

The same words are common in log messages, where they do not trigger redaction.
"""
_FREE_TEXT_COMMAND = re.compile(r"\s*(?:$|(?:set|snmp\S*|lldp|system|/system)\s)")
_TIME_OF_DAY = re.compile(r"\d:\d\d:[\d.]+ $")

_POSITIONAL = re.compile(
    r"(?:\bsnmp(?:-server|-agent|v3)?\s+(?:host|target-host|targetaddress|params|trap-group|trap-receiver"
    r"|user|usm-user|v3-host|notify|mib)|\bsnmptrap|\btrap-group|\bsecurity-?name|\btrap-receiver"
    r"|\bsnmp(?:bulk)?(?:walk|get|set|trap)|\bsshpass|\bipmitool|\bchpasswd|\bhtpasswd|\bcom2sec6?"
    r"|\bsyscon\s+address|\bppp\s+[cp]h?ap|\bsnmp[\w-]*\s+(?:com[a-z]*|hos?)|^\s*en[a-z]*\s+(?:sec|pas)[a-z]*"
    r"|^\s*usern[a-z]*|\bcreateUser|\btrap2?sink|\b(?:standby|vrrp|hsrp|glbp)\s+\d+\s+(?:peer\s+)?text"
    r"|^\s*name(?!\s*[=:])|^\s*header\s+[a-z]+|^\s*user(?:name)?|^\s*local-user|\s--?(?:user|u)(?=\s+\S+:)"
    r"|\bcts\s+(?:sxp\s+connection\s+peer\s+\S+|device-id)|\besp\s+\d+|\bipsec\s+spi|\bkey-?octet-string"
    r"|/snmp\s+community\s+(?:add|set))(?=\s)",
    re.IGNORECASE,
)
"""Matches commands that take a secret as a positional argument, with no keyword before the secret."""
_COMMENT = re.compile(r"^\s*(?:[#!;]+|//)|\s(?:#+|!(?! --?[a-z])|;;;)(?=\s)|\s#(?=[^\d\s])|/\*|<!--")
_ATTACHED = re.compile(r"\s-[pP](?=[^\s-])|^\s*(?:shared|private|exec_[\w-]+)(?=:)")
"""Matches the start of a secret that is not separated from its keyword by a space.

This covers a password attached to a command-line option, netplan's WireGuard keys and corosync's heuristics.
"""
_URL_CREDENTIALS = re.compile(r"(?<=://)[^\s/]*(?::\S*)?(?=@)")
_URL_QUERY = re.compile(r"(://[^\s?]{1,2000}\?)[^\s\"']+")
_TOKEN = re.compile(r"(token[\"']?\s*[=:]\s*)(?![\"']?\d+\b)[^\s]+", re.IGNORECASE)
_HASH = re.compile(r"\$[0-9a-z]{1,8}\$\S+|%[\^$@+][%$@#]\S+|\b(?:ssh-(?:rsa|dss|ed25519)|ecdsa-sha2-\S+)\s.*")
_ENCODED = re.compile(r"[A-Za-z0-9+/]{32,}={0,2}|\b(?:[0-9A-F]{8} ){2,}[0-9A-F]{2,8}\b")
_LONG_TOKEN = re.compile(r"[A-Za-z0-9][A-Za-z0-9+!$%^&*?~]{9,}")
_READABLE_TOKEN = re.compile(
    r"(?:[a-z]*(?:[A-Z][a-z]{2,}){0,4}[A-Z]{0,2}|[A-Z]+)\d{1,3}"
    r"|(?i:(?:vlan|vlanif|interface|channel|ethernet|aggregation)\d{1,4})"
    r"|(?:en[ops]|ib[ps]|eth|bond|vmbr|fw(?:br|pr|ln)|tap|veth)\d{1,5}"
    r"(?:[a-z]{1,2}\d{1,3}){0,4}|enx[0-9a-f]{12}"
    r"|\d+(?i:[kmgt]?(?:bps|bits?|b|pps|base[a-z]{0,3}\d?)|[mun]?s(?:ec)?|bytes)|0x[0-9a-fA-F]{8}"
    r"|(?i:[a-z]{0,8}(?:ipv[46]|ip6|v[1-6]|dot1[a-z]|l[23]|layer[23]\+[34])[a-z]{0,12})"
)
"""Matches long alphanumeric tokens that are harmless and must not be redacted as possible keys.

These tokens are numbered names, interface names, quantities and protocol terms.
"""
_DEVICE_NAME = re.compile(r"\s*(?:(?:set system )?host-?name|sysname|switchname|name:|ring\d_addr:) \S+$")
_ASSIGNED_VALUE = re.compile(r"""=(?:"(?:[^"\\]|\\.)*"|'[^']*'|<hidden>)(?=[\s/>]|$)""")
_NOTHING = re.compile(r"[\s{};:=\"'\\]*")
_SEPARATOR = re.compile(r"[\"']?(?:\s*[=:]\s*|\s+)")
_XML_ELEMENT = re.compile(r"\s*<[A-Za-z?]")
_XML_TEXT_ATTRIBUTE = re.compile(
    r"""(\s(?!(?:name|addr|transport|interface|agent|encoding|\w*mode)=)[\w:.-]+=)"""
    r"""(?!["'](?:[\d.]{0,15}|yes|no|on|off)["'])(?:"[^"]*"|'[^']*')"""
)
"""Matches an XML attribute whose value may be free text, such as the options of a fence agent."""

_ROUTEROS_COMMAND = re.compile(r"\s*(?:add|set)\s")
_ROUTEROS_ATTRIBUTE = re.compile(r"(?<![\w-])([a-z][a-z0-9-]*)=")
_COMMUNITY_ATTRIBUTE = re.compile(
    r"name|address(?:es)?|(?:read|write)-access|security|disabled|default|comment|numbers"
    r"|(?:authentication|encryption)-\w+"
)
_ROUTEROS_SECRET_MENU = re.compile(
    r"\s*/(?:snmp|user|radius|certificate|ppp[ /]secret|system[ /](?:script|scheduler|note))\b"
)
_BANNER = re.compile(
    r"\s*(?:banner(?:\s+(?:motd|login|exec|incoming|slip-ppp|prompt-timeout|config-save))?"
    r"|header\s+(?:motd|login|legal|shell|incoming)(?:\s+information)?|set\s+clibanner)(?=\s|$)\s*(.*)"
)
_BANNER_SWITCH = re.compile(r"(?:enable|disable|acknowledge\w*|require-enter-key|file\s.*)\s*")
_BLOCKS = (("-----BEGIN", "-----END"), ("---- BEGIN", "---- END"), ("<!--", "-->"), ("/*", "*/"))
_OPEN_QUOTE = re.compile(r'[\s=]"(?:[^"\\]|\\.)*\\?$')
_QUOTE = re.compile(r'(?<!\\)"')
_PLAIN_ARGUMENT = re.compile(r"--[\w-]{1,40}|\.{0,2}/[\w./-]+")
"""Matches the name of a long option or a file path, neither of which is a secret."""
_STRUCTURE = re.compile(r"[\s!#{}\[\];]*|\s*(?:exit|end|quit|return|EOF|\[\w+\]|/[\w/-]+|</?\w+/?>)\s*")


def redact(line: str, *, has_comments: bool = True) -> str:
    """Return a line with its passwords, keys, hashes, SNMP communities and free text hidden.

    Some secrets can be recognised only from the lines above them. Use ``redact_lines`` if the whole file is
    available. ``has_comments`` is false for a program's output, in which # does not start a comment.
    """
    if "\n" in line:
        return "\n".join(redact_lines(line.split("\n")))
    if len(line) > _MAX_LENGTH:
        whole_words = line[: _MAX_LENGTH - len(HIDDEN)].rpartition(" ")[0]
        line = f"{whole_words} {HIDDEN}"
    if _LOG_HEADER.match(line):
        line = _hide_arguments(line)
    line = _URL_QUERY.sub(rf"\1{HIDDEN}", _URL_CREDENTIALS.sub(HIDDEN, line))
    line = _hide_after_keywords(_hide_routeros_values(line))
    if _XML_ELEMENT.match(line):
        line = _XML_TEXT_ATTRIBUTE.sub(rf"\1{HIDDEN}", line)
    for pattern in (_POSITIONAL, _ATTACHED, _COMMENT) if has_comments else (_POSITIONAL, _ATTACHED):
        if (match := pattern.search(line)) is not None:
            line = _hide_from(line, match.end())
    line = _HASH.sub(HIDDEN, _TOKEN.sub(rf"\1{HIDDEN}", line))
    return _ENCODED.sub(_hide_if_encoded, line)


def redact_command(arguments: Iterable[str]) -> list[str]:
    """Return a program's command line with its secrets hidden.

    Each argument is redacted like a configuration line. The argument that follows a secret keyword, such as
    ``--password``, is hidden entirely.
    """
    redacted = []
    is_secret = False
    for argument in arguments:
        is_option = argument.startswith("-")
        if is_secret:
            redacted.append(HIDDEN)
        elif is_option and (name := argument.partition("="))[1] and _names_secret(name[0]):
            redacted.append(f"{name[0]}={HIDDEN}")
        else:
            redacted.append(argument if _PLAIN_ARGUMENT.fullmatch(argument) else redact(f" {argument}")[1:])
        is_secret = not is_secret and is_option and "=" not in argument and _names_secret(argument)
    return redacted


def _names_secret(option: str) -> bool:
    return "token" in option.lower() or any(map(_is_keyword, _WORD.finditer(option)))


def redact_lines(lines: Iterable[str]) -> list[str]:
    """Return one redacted line for each line of a file.

    Unlike ``redact``, this also hides banners, certificates and other values that span several lines. It
    hides long tokens of letters and digits too, because they may be the key of an unknown command.
    """
    original = list(lines)
    redacted = [redact(line.replace("\n", " ")) for line in original]
    hidden = {*_delimited(original, redacted), *_dependent(original, redacted)}
    return [
        _hide_whole(line) if index in hidden else _hide_opaque_tokens(redacted[index])
        for index, line in enumerate(original)
    ]


def _hide_opaque_tokens(line: str) -> str:
    return line if _DEVICE_NAME.match(line) else _LONG_TOKEN.sub(_hide_if_opaque, line)


def _hide_if_opaque(match: re.Match[str]) -> str:
    token = match[0]
    if not any(map(str.isdigit, token)) or not any(map(str.isalpha, token)):
        return token
    is_hexadecimal = re.fullmatch(r"[0-9A-Fa-f]+", token) is not None
    is_readable = len(token) <= _MAX_READABLE_TOKEN and _READABLE_TOKEN.fullmatch(token) is not None
    return token if is_readable and not is_hexadecimal else HIDDEN


def _delimited(lines: Sequence[str], redacted: Sequence[str]) -> Iterator[int]:
    """Yield the indexes of the lines inside banners, PEM blocks, block comments and open quotes."""
    closing = ""
    for index, line in enumerate(lines):
        if not closing:
            closing = _closing_delimiter(line, is_secret=line != redacted[index])
            continue
        yield index
        if _QUOTE.search(line) if closing == '"' else closing in line:
            closing = ""


def _closing_delimiter(line: str, *, is_secret: bool) -> str:
    """Return the closing delimiter of a multi-line value that starts on the given line.

    Return an empty string if the line does not start a multi-line value.
    """
    if (banner := _BANNER.match(line)) is not None:
        text = banner[1].strip()
        if not text:
            return "EOF"  # Arista EOS
        if _BANNER_SWITCH.fullmatch(text):
            return ""
        delimiter = "^C" if text.startswith("^C") else text[0]
        return "" if delimiter in text[len(delimiter) :] else delimiter
    for opening, closing in _BLOCKS:
        before, found, after = line.rpartition(opening)
        is_glob = opening == "/*" and before[-1:].strip() != ""
        if found and closing not in after and not is_glob:
            return closing
    is_open = is_secret and len(_QUOTE.findall(line)) % 2 == 1 and _OPEN_QUOTE.search(line[-_MAX_LENGTH:])
    return '"' if is_open and not _COMMENT.match(line) else ""


def _dependent(lines: Sequence[str], redacted: Sequence[str]) -> Iterator[int]:
    """Yield the indexes of the configuration lines that must be redacted because of the preceding lines.

    Such a line either continues a line that contains a secret, or belongs to a section of secrets.
    """
    section_indent: int | None = None
    in_secret_menu = continues = may_wrap = False
    for index, line in enumerate(lines):
        if not line.strip():
            continue
        indent = len(line) - len(line.lstrip())
        if section_indent is not None and indent <= section_indent:
            section_indent = None
        if is_menu := line.startswith("/"):
            in_secret_menu = _ROUTEROS_SECRET_MENU.match(line) is not None
        is_wrapped = may_wrap and indent == 0 and len(line.split()) == 1
        is_hidden = continues or is_wrapped or section_indent is not None or (in_secret_menu and not is_menu)
        if is_hidden and not _STRUCTURE.fullmatch(line):
            yield index
        has_keyword = not _COMMENT.match(line) and any(map(_is_keyword, _WORD.finditer(line)))
        continues = line.rstrip().endswith("\\") and (is_hidden or has_keyword or line != redacted[index])
        may_wrap = has_keyword or is_wrapped or _POSITIONAL.search(line) is not None
        if section_indent is None and has_keyword and _starts_section(line):
            section_indent = indent


def _starts_section(line: str) -> bool:
    """Return whether a line with a secret keyword opens an indented block that may contain the secret."""
    words = line.split()
    return line.rstrip()[-1] in "{[:|>-" or any(_SECRET_PART.fullmatch(word) for word in words[:4])


def _hide_whole(line: str) -> str:
    return line[: len(line) - len(line.lstrip())] + HIDDEN if line.strip() else line


def _hide_routeros_values(line: str) -> str:
    """Redact scripts and possible SNMP community names in a RouterOS command.

    The ``name=`` attribute is redacted if the command could belong to the ``/snmp community`` menu.
    """
    if not _ROUTEROS_COMMAND.match(line) and not line.startswith("/"):
        return line
    attributes = list(_ROUTEROS_ATTRIBUTE.finditer(line))
    is_community = line[0] != "/" and all(_COMMUNITY_ATTRIBUTE.fullmatch(match[1]) for match in attributes)
    for match in attributes:
        if match[1] == "source" or (is_community and match[1] == "name"):
            return _hide_from(line, match.end(1))
    return line


def _hide_after_keywords(line: str) -> str:
    """Redact the values that follow secret keywords in a configuration line.

    If the keyword is assigned a quoted value, only that value is redacted. Otherwise, the rest of the line is
    redacted.
    """
    kept: list[str] = []
    position = 0
    for word in _WORD.finditer(line):
        if word.start() < position or not _is_keyword(word):
            continue
        value = _ASSIGNED_VALUE.match(line, word.end())
        if value is None or not line[: word.start()].strip():
            return "".join(kept) + _hide_from(line[position:], word.end() - position)
        kept.append(f"{line[position : word.end()]}={HIDDEN}")
        position = value.end()
    return "".join(kept) + line[position:]


def _is_keyword(word: re.Match[str]) -> bool:
    if word[0] == "MSK" and _TIME_OF_DAY.search(word.string, 0, word.start()):
        return False  # This is the Moscow time zone, not a master session key.
    if word[0].lower() in _COMMAND_ONLY:
        is_assigned = word.string.startswith("=", word.end())
        return is_assigned or _FREE_TEXT_COMMAND.match(word.string, 0, word.start()) is not None
    return _is_always_keyword(word[0])


@lru_cache(maxsize=4096)
def _is_always_keyword(word: str) -> bool:
    text = word.rstrip(".-")
    if text.lower() in _HARMLESS_WORDS | _COMMAND_ONLY or _HARMLESS_CONTEXT.fullmatch(text[:100]):
        return False
    if _SECRET_SUBSTRING.search(text) or _FREE_TEXT.fullmatch(text):
        return True
    return any(_SECRET_PART.fullmatch(part.lower()) for part in _WORD_PARTS.findall(text))


def _hide_from(line: str, position: int) -> str:
    if _NOTHING.fullmatch(line, position):
        return line
    separator = _SEPARATOR.match(line, position)
    return f"{line[:position]}{separator[0] if separator else ' '}{HIDDEN}"


def _hide_if_encoded(match: re.Match[str]) -> str:
    """Replace a matched Base64 or hexadecimal string with a placeholder, unless it is a file path."""
    text = match[0]
    is_path = text.count("/") >= 3 and text == text.lower()
    return text if is_path else HIDDEN


# --- Whole files that are parsed later ---------------------------------------------------------------------
#
# The functions above prepare single lines for display, and hide anything doubtful. The functions below
# prepare the content of an archive. They keep names, numbers, syntax and line numbers intact.

_MAX_FILE_LINE = 4000
_PUBLIC_SETTINGS = frozenset({"auth_type", "hairpin", "keyfile", "crypto_model", *_HARMLESS_WORDS})
_SETTING_TYPE = re.compile(r" \((?:str|bin|[iu]\d+|flt|dbl)\)(?= =)")
"""Matches the type that corosync-cmapctl prints between a key and its value."""
_FILE_COMMENT = re.compile(r"""^[ \t]*[#!;]+|\s#+|#++(?![^"']{0,4000}["'])|\s!(?=\s+[A-Za-z]{4})""")
"""Matches the start of a comment. A ``#`` that follows other text directly counts unless it may be quoted."""
_SECRET_SETTING = re.compile(
    r"\bexec_[\w.-]++(?: \(str\))?|\b(?:private|shared)(?=[\"']?:)"
    r"|\s-[pP](?!udp|tcp|icmp|igmp|vrrp)(?=[^\s-])"
    r"|^\s*(?:wpa|wireless)[-_][\w-]++"
    r"""|(?:`|\$\(|=["']?(?=/)|: ["']?(?=/))[\w./+-]++(?=[ \t]+\S)"""
)
"""Matches the name of a setting or an option whose value may be a secret, or a program with arguments."""
_NAMING_SETTING = re.compile(r"\s*(?:name|cluster_name|ring\d_addr|host|id|interface-name)\s*[:=]\s*\S+\s*$")
_YAML_KEY = re.compile(r"\s*(?:- )?[a-z-]+:(?=\s|$)")
_YAML_SECTION = re.compile(r"\s*(?:- )?[\w\"'-]+:\s*(?:[|>][\d+-]*|[\[{][^\]}]*)?\s*")
_INI_SECTION = re.compile(r"\[[\w -]+\]")
_LOG_HEADER = re.compile(r"(?:[A-Z][a-z]{2} +\d+ [\d:.]+|\d[\w:.+-]{18,32}) \S+ (?=\S+: )")
"""Matches the timestamp and host name of a log line. A host name may look like a keyword."""
_LOG_HINTS = (
    "pass", "secret", "psk", "pwd", "key", "credential", "communit", "bearer", "authorization", "token=",
    "token:", "token\"", "-token", "://", "iscsi:", "ipmitool", "fence_", "snmp", "mysql", "curl", "$",
)  # fmt: skip
_LOG_SECRET = re.compile(
    r"(?:passw(?:or)?d|passphrase|secret|auth_pass|\bpsk|credentials?|\bbearer)[\w-]{0,30}+(?! from [\d.]{7})"
    r"|(?<![a-z\d/])(?:pass|pwd|(?:api|auth|access|private|shared)?key|community|authorization)(?=[\"']?\s*[=:])"
    r"|\s--[\w-]{0,30}(?:pass|key|token|community)\b|=iscsi(?=:\S{1,500}@)"
    r"|\b(?:ipmitool|sshpass|snmp(?:bulk)?(?:walk|get|set|trap)|mysql\w{0,9}|curl|fence_\w{1,30})(?=\s+-)",
    re.IGNORECASE,
)
_PROGRAM = r"""(?P<program>[\w./+-]{1,200}+)(?=['"]?[ \t]+\S)"""
_ANNOUNCEMENT = r"(?:command(?: ?line)?|cmd(?:line)?|script|exec[\w-]{0,12}|running)"
_COMMAND_LINES = tuple(
    re.compile(pattern)
    for pattern in (
        # A program after a backtick, or a path after another quotation mark.
        rf"""(?<![\w./])(?:`|['"](?=\.?/[\w./+-]+[ \t])){_PROGRAM}""",
        # A program after a word that announces it, as in "command: x", "Executing x" or "script 'x'".
        rf"""\b(?i:{_ANNOUNCEMENT}(?:[:=] ?['"]?| ?['"(])|executing ){_PROGRAM}""",
        # A path in a directory of programs, or with the suffix of a script.
        rf"(?<![\w./+-])(?=[\w./+-]{{0,200}}(?:/(?:s?bin|libexec)/|\.(?:sh|py|pl)\b)){_PROGRAM}",
        # Any word before an option. The score -INFINITY and error names such as -EBUSY are not options.
        rf"(?<![\w./+-]){_PROGRAM}(?='? '?--?(?!INFINITY|E[A-Z]{{2,14}}\b)[A-Za-z])",
    )
)
"""The ways to recognise a program with arguments in a log message. Any argument may be a secret."""
_SCRIPT_RESULT = re.compile(r"`? (?:now returning|returned|exited with status) \d+$")
_URL_REST = re.compile(r"(?<=://)\S+")
_LOG_TOKEN = re.compile(r"(token[\"']?\s*[=:]\s*)(?![\"']?\d+\b)\S{8,}", re.IGNORECASE)
_XML_VALUE = re.compile(r"""(\bvalue=)(?:"[^"]*"|'[^']*'|\S+)""")
_JSON_STRING = re.compile(r'"([\w-]{1,60})": ?"(?:[^"\\]|\\.)*+"')
_TEXT_ALIAS = re.compile(r"(?m)^(\s+alias |.*? macsec .*?\bkey ).+")
_QUOTED = r'"(?:[^"\\\n]|\\.)*+"'
_RULE_TEXT = re.compile(
    r"(?P<option>\bcomment (?!--|(?:bucketsize|skbinfo|forceadd|initval)\b)|--(?:hex-)?string )"
    rf"(?:{_QUOTED}|\S+)|(?P<remark>(?<=[^\n]) # ).+|{_QUOTED}"
)
"""Matches a comment or a payload pattern. Other strings are matched so that their content is skipped.

In the declaration of an IP set, ``comment`` is a flag that other options can follow.
"""


def _hide_comment(line: str) -> str:
    match = _FILE_COMMENT.search(line)
    return line if match is None else _hide_from(line, match.end())


def scrub_configuration(text: str) -> str:
    """Hide the secrets and comments in a Linux configuration file or in the output of corosync-cmapctl."""
    result = []
    section_indent: int | None = None
    closing = ""
    is_continued = in_secret_section = False
    for line in text.split("\n"):
        content = line.strip()
        if not closing and not is_continued and _INI_SECTION.fullmatch(content):
            in_secret_section = "secret" in content
            result.append(line)
            continue
        indent = len(line) - len(line.lstrip())
        if content and section_indent is not None and indent <= section_indent:
            section_indent = None
        if closing or is_continued or section_indent is not None:
            key = None if closing or is_continued else _YAML_KEY.match(line)
            result.append(_hide_from(line, key.end()) if key else _hide_whole(line))
            is_continued = content.endswith("\\")
            closing = "" if closing in line else closing
            continue
        setting = _hide_comment(line)
        start = max(setting.find("="), 0) if in_secret_section else _secret_start(setting)
        result.append(_hide_setting(setting, start))
        if "-----BEGIN" in line and "-----END" not in line:
            closing = "-----END"
        elif start is not None:
            is_continued = content.endswith("\\")
            section_indent = indent if _YAML_SECTION.fullmatch(_FILE_COMMENT.split(line)[0]) else None
            closing = _open_quote(line[start:])
    return "\n".join(result)


def _open_quote(value: str) -> str:
    """Return the opening quotation mark of a value that continues on the next line."""
    match = re.match(r"""\s*[=:]\s*(["'])""", value)
    return match[1] if match and match[1] not in value[match.end() :] else ""


def _secret_start(line: str) -> int | None:
    """Return the position in a configuration line after which a secret may follow."""
    line = line[:_MAX_FILE_LINE]
    if _NAMING_SETTING.match(line) and len(line) < _MAX_FILE_LINE:
        return None
    starts = [match.end() for pattern in (_SECRET_SETTING, _POSITIONAL) if (match := pattern.search(line))]
    for word in _WORD.finditer(line):
        name = word[0].rpartition(".")[2]
        if name.lower() in _PUBLIC_SETTINGS and not line[: word.start()].strip():
            return None
        if _is_always_keyword(name):
            suffix = _SETTING_TYPE.match(line, word.end())
            starts.append((suffix or word).end())
            break
    return min(starts, default=_MAX_FILE_LINE if len(line) == _MAX_FILE_LINE else None)


def _hide_setting(line: str, start: int | None) -> str:
    """Hide the rest of a line from ``start``, and close any quotes and brackets that this leaves open."""
    if start is not None and (hidden := _hide_from(line, start)) != line:
        kept = hidden.removesuffix(HIDDEN)
        closers = "".join(quote for quote in "'\"" if kept.count(quote) % 2)
        opened = re.findall(r"[{[]", re.sub(r"\{[^{}]*\}|\[[^][]*\]", "", kept))
        line = hidden + closers + "".join("}" if bracket == "{" else "]" for bracket in reversed(opened))
    line = _hide_embedded(line)
    return line if _NAMING_SETTING.match(line) else _ENCODED.sub(_hide_if_encoded, line)


def _hide_embedded(line: str) -> str:
    """Hide the secrets that have a recognisable format: credentials in URLs, tokens and hashes."""
    return _HASH.sub(HIDDEN, _LOG_TOKEN.sub(rf"\1{HIDDEN}", _URL_REST.sub(_hide_in_url, line)))


def _hide_in_url(match: re.Match[str]) -> str:
    _, at, location = match[0].rpartition("@")
    path, mark, query = location.partition("?")
    quote = query[-1:] if query.endswith(("'", '"')) else ""
    return (f"{HIDDEN}@" if at else "") + path + (f"?{HIDDEN}{quote}" if mark else "")


def scrub_log(text: str) -> str:
    """Hide the passwords and keys in a log or in command output. The remaining text is unchanged."""
    lowered = text.lower().replace("passive", "")  # a frequent word in the messages of knet
    hints = [hint for hint in _LOG_HINTS if hint in lowered]
    if not hints:
        return text
    has_hint = re.compile("|".join(map(re.escape, hints))).search
    lines = zip(text.split("\n"), lowered.split("\n"), strict=True)
    return "\n".join(_scrub_log_line(line) if has_hint(lower) else line for line, lower in lines)


def scrub_messages(text: str) -> str:
    """Like ``scrub_log``, but also hide the arguments of the command lines that log messages quote."""
    return scrub_log("\n".join(map(_hide_arguments, text.split("\n"))))


def _hide_arguments(line: str) -> str:
    """Hide the text after the first program in a log message, except for the exit status of a script."""
    header = _LOG_HEADER.match(line)
    start = header.end() if header else 0
    ends = [match.end() for pattern in _COMMAND_LINES if (match := pattern.search(line, start))]
    if not ends:
        return line
    kept, rest = line[: min(ends)], line[min(ends) :]
    result = _SCRIPT_RESULT.search(rest)
    return f"{kept} {HIDDEN}{result[0] if result else ''}"


def _scrub_log_line(line: str) -> str:
    if len(line) > _MAX_FILE_LINE:
        line = f"{line[:_MAX_FILE_LINE].rpartition(' ')[0]} {HIDDEN}"
    line = _hide_embedded(line)
    header = _LOG_HEADER.match(line)
    match = _LOG_SECRET.search(line, header.end() if header else 0)
    if match is None or not any(map(str.isalnum, line[match.end() :])):
        return line
    return _XML_VALUE.sub(rf"\1{HIDDEN}", _hide_from(line, match.end()))


def scrub_interfaces(text: str) -> str:
    """Hide the interface aliases and keys in the JSON or text output of iproute2."""

    def hide(match: re.Match[str]) -> str:
        is_secret = match[1] == "ifalias" or _is_always_keyword(match[1])
        return f'"{match[1]}":"{HIDDEN}"' if is_secret else match[0]

    return _JSON_STRING.sub(hide, text) if text.startswith("[") else _TEXT_ALIAS.sub(rf"\1{HIDDEN}", text)


def scrub_firewall(text: str) -> str:
    """Hide the comments and payload patterns in firewall rules, without changing the rest of a rule."""

    def hide(match: re.Match[str]) -> str:
        if match["option"]:
            return f'{match["option"]}"{HIDDEN}"'
        return f" # {HIDDEN}" if match["remark"] else match[0]

    return _RULE_TEXT.sub(hide, text)
