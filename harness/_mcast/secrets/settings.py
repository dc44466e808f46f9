"""Removal of secrets and comments from configuration files that consist of named settings."""

from __future__ import annotations

import re

from .keywords import (
    HARMLESS_WORDS,
    HIDDEN,
    MAX_FILE_LINE,
    POSITIONAL,
    WORD,
    hide_embedded,
    hide_encoded,
    hide_from,
    hide_whole,
    is_always_keyword,
)

_PUBLIC_SETTINGS = frozenset({"auth_type", "hairpin", "keyfile", "crypto_model", *HARMLESS_WORDS})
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


def redact_settings(text: str) -> str:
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
            result.append(hide_from(line, key.end()) if key else hide_whole(line))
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


def _hide_comment(line: str) -> str:
    match = _FILE_COMMENT.search(line)
    return line if match is None else hide_from(line, match.end())


def _open_quote(value: str) -> str:
    """Return the opening quotation mark of a value that continues on the next line."""
    match = re.match(r"""\s*[=:]\s*(["'])""", value)
    return match[1] if match and match[1] not in value[match.end() :] else ""


def _secret_start(line: str) -> int | None:
    """Return the position in a configuration line after which a secret may follow."""
    line = line[:MAX_FILE_LINE]
    if _NAMING_SETTING.match(line) and len(line) < MAX_FILE_LINE:
        return None
    starts = [match.end() for pattern in (_SECRET_SETTING, POSITIONAL) if (match := pattern.search(line))]
    for word in WORD.finditer(line):
        name = word[0].rpartition(".")[2]
        if name.lower() in _PUBLIC_SETTINGS and not line[: word.start()].strip():
            return None
        if is_always_keyword(name):
            suffix = _SETTING_TYPE.match(line, word.end())
            starts.append((suffix or word).end())
            break
    return min(starts, default=MAX_FILE_LINE if len(line) == MAX_FILE_LINE else None)


def _hide_setting(line: str, start: int | None) -> str:
    """Hide the rest of a line from ``start``, and close any quotes and brackets that this leaves open."""
    if start is not None and (hidden := hide_from(line, start)) != line:
        kept = hidden.removesuffix(HIDDEN)
        closers = "".join(quote for quote in "'\"" if kept.count(quote) % 2)
        opened = re.findall(r"[{[]", re.sub(r"\{[^{}]*\}|\[[^][]*\]", "", kept))
        line = hidden + closers + "".join("}" if bracket == "{" else "]" for bracket in reversed(opened))
    line = hide_embedded(line)
    return line if _NAMING_SETTING.match(line) else hide_encoded(line)
