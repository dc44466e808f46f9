"""Parse the error messages of ``nft -f`` and ``iptables-restore``."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace

from _mcast.config.rule_files import LoadError, Requirement

_NFT_ERROR = re.compile(r"^\S*:(\d+):(\d+)-(\d+): Error: (.*)", re.MULTILINE)
_XTABLES_LINE = re.compile(r"\s*(?:Error occurred at line: |expected at line |\bline )(\d+)(?: failed)?:?")
_XTABLES_PREFIX = re.compile(r"^ip6?tables\S*(?: v\S+ \(\w+\))?:")
_MISSING_NAME = re.compile(r"""Set (\S+) doesn't|Chain '(\S+)'|-owner" option: "(\S+)"|`(\S+)'""")
_SET_OPTION = re.compile(r" --match-set (\S+)")
_UNRESOLVED = re.compile(r"Could not resolve|host/network .* not found|invalid port/service")
_NAME = re.compile(r"[a-zA-Z_][\w.-]*")
_REQUIREMENTS = {
    Requirement.INTERFACE: re.compile(r"Interface does not exist"),
    Requirement.IP_SET: re.compile(r"Set \S+ doesn't exist"),
    Requirement.OTHER: re.compile(
        r"does not exist|No such file or directory|unknown identifier|not supported|No chain/target/match"
        r"""|RULE_\w+ failed|"--[ug]id-owner"|devgroup name|conntrack label|Message too long"""
    ),
}
"""Matches the messages that another host may not print: it can have other kernel modules, users or files."""


def parse_errors(tool: str, output: str, lines: Sequence[str]) -> list[LoadError]:
    """Return the errors in the output of a tool that has failed to load ``lines``."""
    errors = list(_nft_errors(output, lines) if tool == "nft" else _xtables_errors(output, lines))
    return errors or [_create_error(0, " ".join(output.split()), "")]


def _nft_errors(output: str, lines: Sequence[str]) -> Iterator[LoadError]:
    for match in _NFT_ERROR.finditer(output):
        number, first, last = (int(value) for value in match.groups()[:3])
        number = min(number, len(lines))
        # The columns count bytes.
        subject = lines[number - 1].encode()[first - 1 : last].decode(errors="replace")
        yield _create_error(number, match[4], subject.strip('"'))


def _xtables_errors(output: str, lines: Sequence[str]) -> Iterator[LoadError]:
    text = " ".join(output.partition("\nTry `")[0].split())
    place = _XTABLES_LINE.search(text)
    if place is None:
        return
    number = min(int(place[1]), len(lines))
    remainder = " is missing" if "expected at" in place[0] else ""
    message = _XTABLES_PREFIX.sub("", text.replace(place[0], remainder)).strip() or "the line is invalid"
    name = _MISSING_NAME.search(message)
    subject = next(filter(None, name.groups())) if name else lines[number - 1]
    if lines[number - 1] == "COMMIT":
        # A missing chain is detected only at the end of its table.
        users = (index for index, line in enumerate(lines, 1) if subject in line.split()[2:])
        number = next(users, number)
    error = _create_error(number, message, subject)
    yield error
    if error.requirement is Requirement.IP_SET:
        # The tool stops at its first error. A host can have hundreds of sets, and they are all missing here.
        for index, line in enumerate(lines[number:], number + 1):
            for other in _SET_OPTION.findall(line):
                yield replace(error, line=index, message=f"Set {other} doesn't exist.", subject=other)


def _create_error(line: int, message: str, subject: str) -> LoadError:
    requirement = next((kind for kind, pattern in _REQUIREMENTS.items() if pattern.search(message)), None)
    if _UNRESOLVED.search(message):
        # The tools also try to resolve a malformed address or port as a name.
        requirement = Requirement.OTHER if _NAME.fullmatch(subject) else None
    if not line:
        requirement = Requirement.OTHER
    return LoadError(line=line, message=message, subject=subject, requirement=requirement)
