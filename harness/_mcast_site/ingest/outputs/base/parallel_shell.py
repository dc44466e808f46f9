"""Split pdsh and clush output by host. These tools label each line or block with a host name."""

import re
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from itertools import groupby

from .output_format import Block
from .text import Line, parse_heading, parse_prompt

_PREFIX = re.compile(r" {0,8}(?!clush:)(?P<host>[A-Za-z][\w.-]{0,252}|\d+(?:\.\d+){3}):(?: |$)")
_BANNER = re.compile(r"-{15,16}\n(?P<host>[A-Za-z0-9][\w.-]*)\n-{15,16}")
"""Matches the heading that ``clush -b`` and dshbak print above the output of a single host."""
_RULE = "-" * 15
_SHELL = re.compile(
    r"(?:sudo )?(?:pdsh|clush)(?: -[wxglfutR] ?\S+| -[abBLS]+)* (?P<quote>['\"]?)(?P<command>\w[^'\";&|]*)"
    r"(?P=quote)(?:\| ?dshbak(?: -c)?)?"
)

_Label = tuple[Line, str]
"""A line without its prefix, and the host that printed it."""


def split_by_host(
    lines: Sequence[Line], starts_output: Callable[[str], bool], excluded: re.Pattern[str]
) -> list[Block]:
    """Return one block for each host and command, with the prefixes removed and the line numbers preserved.

    A host prefix is indistinguishable from a field name. It is therefore treated as a host name only after a
    pdsh or clush command, or if one of the prefixed lines starts a known output format. Lines that match
    ``excluded`` are omitted.
    """
    blocks: list[Block] = []
    command = ""
    for is_output, group in groupby(lines, lambda line: parse_prompt(line.text) is None):
        part = list(group)
        if not is_output:
            typed = parse_prompt(part[-1].text)
            shell = _SHELL.fullmatch(typed.command) if typed else None
            command = shell["command"].strip() if shell else ""
            continue
        part = [line for line in part if not excluded.match(line.text)]
        hosts: dict[str, list[Line]] = {}
        for line, host in list(_prefixed(part, starts_output, is_expected=bool(command))) or _headed(part):
            hosts.setdefault(host if host[0].isdigit() else host.partition(".")[0], []).append(line)
        blocks += (
            Block(lines=tuple(own), source="", host=host, command=command) for host, own in hosts.items()
        )
    return blocks


def _prefixed(
    lines: Sequence[Line], starts_output: Callable[[str], bool], *, is_expected: bool
) -> Iterator[_Label]:
    matches = ((line, _PREFIX.match(line.text)) for line in lines)
    for _, group in groupby(matches, lambda pair: pair[1] is None):
        run = [(line, line.text[match.end() :], match["host"]) for line, match in group if match]
        counts = Counter(host for _, _, host in run)
        if is_expected or any(
            counts[host] > 1 and parse_heading(host) and starts_output(rest) and not starts_output(line.text)
            for line, rest, host in run
        ):
            yield from ((replace(line, text=rest), host) for line, rest, host in run)
        is_expected = is_expected and bool(run)


def _headed(lines: Sequence[Line]) -> Iterator[_Label]:
    host, banner_end = "", 0
    for at, line in enumerate(lines):
        heading = [following.text for following in lines[at : at + 3]] if line.text.startswith(_RULE) else []
        if at >= banner_end and heading[2:] == [line.text] and len(line.text) <= len(_RULE) + 1:
            banner = _BANNER.fullmatch("\n".join(heading))
            host, banner_end = banner["host"] if banner else "", at + 3
        if host:
            yield replace(line, text="") if at < banner_end else line, host
