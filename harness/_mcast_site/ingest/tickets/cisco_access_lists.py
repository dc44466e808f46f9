"""The entries of access lists on Cisco IOS, NX-OS and Arista EOS, and their sequence numbers."""

import re

from .editor import Entry

RULE = re.compile(r"(?:\d+ )?(?:permit|deny|remark|evaluate|dynamic|sequence)(?= |$)|\d+$")
"""Matches an entry of a list or its number, as opposed to a setting such as ``statistics per-entry``."""
NUMBERED_RULE = re.compile(r"access-list (?P<number>\d+) (?P<rule>(?:permit|deny|remark|dynamic) .*)")
"""Matches an entry of a numbered list in the global notation of IOS."""
RESEQUENCE = {
    "cisco-ios": re.compile(r"(?P<family>ip) access-list resequence (?P<name>\S+) (?P<numbers>\d+ \d+)"),
    "cisco-nxos": re.compile(r"resequence (?P<family>\S+) access-list (?P<name>\S+) (?P<numbers>\d+ \d+)"),
}
"""The global commands that renumber a list. EOS has a command within the list instead."""
_STANDARD_NUMBERS = (range(1, 100), range(1300, 2000))
_EXTENDED_NUMBERS = (range(100, 200), range(2000, 2700))


def is_access_list(header: str) -> bool:
    """Return whether a line opens the block of an access list."""
    return header.split()[1:2] == ["access-list"]


def numbered_header(number: str) -> str:
    """Return the command that edits a numbered list, or an empty string if it is not an IPv4 list."""
    if any(int(number) in numbers for numbers in _STANDARD_NUMBERS):
        return f"ip access-list standard {number}"
    if any(int(number) in numbers for numbers in _EXTENDED_NUMBERS):
        return f"ip access-list extended {number}"
    return ""


def split_sequence(text: str) -> tuple[int, str]:
    """Split an access list rule into its sequence number, which is 0 if absent, and the rest."""
    first, _, rest = text.partition(" ")
    return (int(first), rest) if first.isdecimal() and len(first) <= 10 else (0, text)


def is_remark(text: str) -> bool:
    """Return whether an entry of a list is a remark."""
    return split_sequence(text)[1].startswith("remark")


def sequenced_entries(entries: list[Entry], platform: str) -> list[Entry]:
    """Return the entries that have a sequence number of their own. On IOS, a remark has none."""
    rules = [entry for entry in entries if RULE.match(entry.text)]
    if platform == "cisco-ios":
        return [entry for entry in rules if not is_remark(entry.text)]
    return rules
