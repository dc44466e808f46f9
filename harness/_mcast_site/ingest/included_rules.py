"""Find the collected files that the main file of nftables includes."""

import re
from collections.abc import Iterator, Sequence
from pathlib import PurePosixPath

from .bundles import Member

INCLUDED_FILE = re.compile(r"/etc/nftables(?:\.d)?/[^/]+")
"""Matches the files that may be only a part of a rule set, and must therefore never be loaded alone."""
_TOP_LEVEL_INCLUDE = re.compile(r'^include\s+"(/[^"]+)"', re.MULTILINE)


def included_files(members: Sequence[Member]) -> Iterator[Member]:
    """Yield the files of one host that its nftables.conf includes by their absolute paths."""
    patterns: list[str] = []
    for member in members:
        if member.path in {"/etc/nftables.conf", "/etc/sysconfig/nftables.conf"}:
            patterns += _TOP_LEVEL_INCLUDE.findall(member.text())
    for member in members:
        if INCLUDED_FILE.fullmatch(member.path) and any(map(PurePosixPath(member.path).match, patterns)):
            yield member
