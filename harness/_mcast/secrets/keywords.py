"""The keywords and formats that identify a secret, and the functions that hide a part of a line."""

from __future__ import annotations

import re
from functools import lru_cache

HIDDEN = "<hidden>"
MAX_FILE_LINE = 4000
WORD = re.compile(r"[A-Za-z][A-Za-z0-9_.-]*")
_WORD_PARTS = re.compile(r"[A-Z]?[a-z0-9]+|[A-Z0-9]+(?![a-z])")
_SECRET_SUBSTRING = re.compile(
    r"passw|passphrase|passcode|secret|communit|credential|cipher|plaintext|encrypted|authkey|privkey|apikey"
    r"|sharedkey|privatekey|keystring|authtoken|accesstoken|apitoken",
    re.IGNORECASE,
)
SECRET_PART = re.compile(
    r"pass|pwd|pw|psk|pin|key\d?|keys|md5|sha\d*|hmac|hash|cak|ckn|auth|authen[a-z]*|bearer|authorization"
    r"|certificate|cert|wep|license|licence|credentials"
    r"|pmk|sak|kek|msk|ppk|pac|wpa\d?|otp|totp|seed|salt|nonce|creds?|pkcs\d*|keychain|keyring|keytab|hexkey"
)
_FREE_TEXT = re.compile(
    r"desc|descr|descri|descrip|descript|descripti|descriptio|description|comments?|remark|alias|port-name"
    r"|banner|motd|location|contact|sys-info|note|message|announcement|annotate|log-prefix|on-event",
    re.IGNORECASE,
)
HARMLESS_WORDS = frozenset(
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
POSITIONAL = re.compile(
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
_URL_REST = re.compile(r"(?<=://)\S+")
_TOKEN = re.compile(r"(token[\"']?\s*[=:]\s*)(?![\"']?\d+\b)\S{8,}", re.IGNORECASE)
_HASH = re.compile(r"\$[0-9a-z]{1,8}\$\S+|%[\^$@+][%$@#]\S+|\b(?:ssh-(?:rsa|dss|ed25519)|ecdsa-sha2-\S+)\s.*")
_ENCODED = re.compile(r"[A-Za-z0-9+/]{32,}={0,2}|\b(?:[0-9A-F]{8} ){2,}[0-9A-F]{2,8}\b")
_IDENTIFIERS = (
    (r"/dev/disk/by-id/(?:scsi-|wwn-|dm-uuid-mpath-|nvme-eui\.)", r"(?:0x)?[0-9a-f]{16,33}", ""),
    (r"\berror\w*\"?: ?\"?", r"[A-Z]{2,8}\d{3,7}", ": "),
    (r"\b(?:notice|warning|error): ", r"\w{1,24}", r"_(?:start|stop|monitor|promote|demote)_\d+[: \[]"),
    (r"\bResult of [a-z]+ operation for ", r"\w{1,24}", " on "),
)
"""The preceding text, the form and the following text of a disk ID, an error code and a resource name."""
_MAX_CONTEXT = 50
_NOTHING = re.compile(r"[\s{};:=\"'\\]*")
_SEPARATOR = re.compile(r"[\"']?(?:\s*[=:]\s*|\s+)")


def is_keyword(word: re.Match[str]) -> bool:
    """Return whether a word introduces a secret or free text in its line."""
    if word[0] == "MSK" and _TIME_OF_DAY.search(word.string, 0, word.start()):
        return False  # This is the Moscow time zone, not a master session key.
    if word[0].lower() in _COMMAND_ONLY:
        is_assigned = word.string.startswith("=", word.end())
        return is_assigned or _FREE_TEXT_COMMAND.match(word.string, 0, word.start()) is not None
    return is_always_keyword(word[0])


@lru_cache(maxsize=4096)
def is_always_keyword(word: str) -> bool:
    """Return whether a word introduces a secret or free text wherever it appears."""
    text = word.rstrip(".-")
    if text.lower() in HARMLESS_WORDS | _COMMAND_ONLY or _HARMLESS_CONTEXT.fullmatch(text[:100]):
        return False
    if _SECRET_SUBSTRING.search(text) or _FREE_TEXT.fullmatch(text):
        return True
    return any(SECRET_PART.fullmatch(part.lower()) for part in _WORD_PARTS.findall(text))


def hide_from(line: str, position: int) -> str:
    """Hide the rest of a line, unless it consists of punctuation."""
    if _NOTHING.fullmatch(line, position):
        return line
    separator = _SEPARATOR.match(line, position)
    return f"{line[:position]}{separator[0] if separator else ' '}{HIDDEN}"


def hide_whole(line: str) -> str:
    """Hide all of a line except its indentation."""
    return line[: len(line) - len(line.lstrip())] + HIDDEN if line.strip() else line


def hide_embedded(line: str) -> str:
    """Hide the secrets that have a recognisable format: credentials in URLs, tokens and hashes."""
    return _HASH.sub(HIDDEN, _TOKEN.sub(rf"\1{HIDDEN}", _URL_REST.sub(_hide_in_url, line)))


def _hide_in_url(match: re.Match[str]) -> str:
    _, at, location = match[0].rpartition("@")
    path, mark, query = location.partition("?")
    quote = query[-1:] if query.endswith(("'", '"')) else ""
    return (f"{HIDDEN}@" if at else "") + path + (f"?{HIDDEN}{quote}" if mark else "")


def is_identifier(match: re.Match[str]) -> bool:
    """Return whether a token that looks like a key is in a position that only an identifier can have."""
    before = match.string[max(0, match.start() - _MAX_CONTEXT) : match.start()]
    after = match.string[match.end() : match.end() + _MAX_CONTEXT]
    for prefix, form, suffix in _IDENTIFIERS:
        if re.fullmatch(form, match[0]) and re.search(f"{prefix}$", before) and re.match(suffix, after):
            return True
    return False


def hide_encoded(line: str) -> str:
    """Hide the Base64 and hexadecimal strings in a line."""
    return _ENCODED.sub(_hide_if_encoded, line)


def _hide_if_encoded(match: re.Match[str]) -> str:
    """Replace a matched Base64 or hexadecimal string with a placeholder, unless it is a file path."""
    text = match[0]
    is_path = text.count("/") >= 3 and text == text.lower()
    return text if is_path or is_identifier(match) else HIDDEN
