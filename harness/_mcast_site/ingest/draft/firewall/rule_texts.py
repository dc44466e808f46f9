"""Converts firewall listings to the rules that a scenario stores: ``iptables-save`` or nft format.

Comments and counters are removed. ``iptables -L`` omits interfaces without ``-v``, so a rule that accepts
everything is then assumed to apply to lo, which is usually the case. ``ebtables -L`` listings, Proxmox VE
``.fw`` files and the status of ufw and firewalld are recognised only so that the scenario can report them.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import lru_cache
from itertools import takewhile, zip_longest

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast_site.ingest.outputs.base.text import Line
from _mcast_site.ingest.outputs.firewall.iptables_listing import HIDDEN_INTERFACE, LISTING_START
from _mcast_site.ingest.outputs.firewall.listings import (
    NFT_COMMAND,
    NFT_START,
    SAVED_START,
    implied_tool,
    is_nft,
    leading_output,
    parse_listings,
)
from _mcast_site.ingest.outputs.firewall.nft_scripts import table_lines
from _mcast_site.model.firewall import ListedRule, Listing
from ..evidence import HostRules, ParsedListing, lines_from

PROXMOX = "pve-firewall"
UNSUPPORTED_RULE = "# unsupported rule:"
"""The prefix that comments out a firewall rule that cannot be converted."""
_LEGACY_WARNING = "# Warning: iptables-legacy tables present"
_SECTION = r"\[(?:OPTIONS|RULES|ALIASES|IPSET [\w-]+|group [\w-]+)\]"
_ADDRESS = r"[\da-fA-F]*[.:][\da-fA-F.:/]+"
_GUEST_COMMAND = re.compile(r"cat (?:\S*/)?\d+\.fw")
_ZONE = r"[\w-]+ \((?:default, )?active\)$"
_UNEVALUATED = {
    "ebtables": (r"Bridge table: \w+$", r"Bridge (?:table|chain): |(?:\d+\. )?-[-\w]+ |$"),
    PROXMOX: (
        _SECTION,
        (
            rf"\s*(?:{_SECTION}|#|$|\w+: ?\S|\|?(?:IN|OUT|FORWARD|GROUP) |(?:[\w-]+\s+|!)?{_ADDRESS}(?:\s|$)"
            r"|!?(?:dc|guest)/[\w-]+|!?[\w-]+\s*(?:#|$))"
        ),
    ),
    "ufw": (r"Status: active$", r"[A-Z][a-z ]+: |\s*(?:To|--) |.* (?:ALLOW|DENY|REJECT|LIMIT) |$"),
    "firewalld": (_ZONE, rf"{_ZONE}|  [a-z -]+:|\s+rule |$"),
}
"""The patterns for the first line and for all lines of the input that a scenario cannot use, by tool."""
BEGINS = re.compile(
    rf"{SAVED_START}|^{_LEGACY_WARNING}|^-P [A-Z]+ (?:ACCEPT|DROP)|{LISTING_START}|{NFT_START}|{NFT_COMMAND}"
    + "".join(f"|^{start}" for start, _ in _UNEVALUATED.values())
)
"""Matches the first line of a firewall listing."""
_COUNTERS = re.compile(r"^\[\d+:\d+\] | \[\d+:\d+\]$|(?<=\bcounter) packets \d+ bytes \d+")
_COMMENT = re.compile(r' (?:-m comment --comment|comment) (?:"(?:[^"\\]|\\.)*"|[^\s"]+)')
_UNKNOWN_MATCH = re.compile(r" -m other ")
_NOT_SENT = re.compile(r"(?<! !) -p (?:tcp|icmp|6|1) ")


def read(lines: Sequence[Line], first: int, host: str, source: str, command: str = "") -> ParsedListing:
    """Parse the firewall output that starts at index ``first``. ``command`` printed that output."""
    if tool := next(
        (tool for tool, (start, _) in _UNEVALUATED.items() if re.match(start, lines[first].text)), ""
    ):
        taken = list(
            takewhile(lambda line: re.match(_UNEVALUATED[tool][1], line.text), lines_from(lines, first))
        )
        used = [line for line in taken if line.text.strip()[:1] not in {"", "#", "|"}]
        # Proxmox VE skips an option that has a comment, so its lines keep the comment marker.
        texts = tuple("".join(line.text.partition("#")[: 1 + (tool == PROXMOX)]).strip() for line in used)
        parsed = reading(len(taken), used, texts, host, source, tool)
        is_of_guest = _GUEST_COMMAND.fullmatch(command) is not None
        return replace(parsed, rules=[replace(rules, is_of_guest=is_of_guest) for rules in parsed.rules])
    taken = leading_output(lines_from(lines, first))
    arranged = table_lines(taken, lines[:first]) if is_nft(lines[first].text) else taken
    rules: list[HostRules] = []
    listings = list(parse_listings(arranged, command, source))
    assumptions = tuple(_assumptions(taken, listings, source))
    for listing in listings:
        saved = list(_saved(listing, is_converted=lines[first].text.startswith("Chain")))
        rules.append(
            HostRules(
                host=host,
                tool=listing.tool,
                source=source,
                lines=tuple(line.text for line in saved),
                numbers=tuple(line.number for line in saved),
                assumptions=() if rules else assumptions,
                is_legacy=listing.is_legacy,
            )
        )
    numbers = frozenset(line.number for line in taken if line.text.strip()[:1] not in {"", "#"})
    return ParsedListing(length=len(taken), used=numbers, rules=rules)


def _saved(listing: Listing, *, is_converted: bool) -> Iterator[Line]:
    """Yield the lines of a listing in the format that ``iptables-restore`` or ``nft -f`` reads."""
    rules = listing.rules
    if is_converted:
        # iptables -L prints each chain with its rules, but a chain must be declared before any jump to it.
        rules = tuple(sorted(rules, key=lambda rule: (rule.text == "COMMIT", rule.text.startswith("-A"))))
    for rule in rules:
        text = without_comment(_COUNTERS.sub("", rule.text.expandtabs(4))).replace(HIDDEN_INTERFACE, "-i lo")
        if declared := re.fullmatch(r"-[PN] (\S+)(?: (\S+))?", text):
            text = f":{declared[1]} {declared[2] or '-'}"
        if text.strip()[:1] not in {"", "#"}:
            yield Line(
                number=rule.line, text=f"{UNSUPPORTED_RULE} {text}" if _UNKNOWN_MATCH.search(text) else text
            )


def _assumptions(lines: Sequence[Line], listings: Sequence[Listing], source: str) -> Iterator[Assumption]:
    """Yield an assumption for each line that hides rules or could not be converted exactly."""
    converted = {
        rule.line: rule.text for listing in listings for rule in listing.rules if rule.text != "COMMIT"
    }
    is_listed = lines[0].text.startswith("Chain")
    can_drop = is_listed and any(re.search(r"\b(?:DROP|REJECT)\b", line.text) for line in lines)
    for line in lines:
        rule = converted.get(line.number, "")
        is_unknown = not rule or (_UNKNOWN_MATCH.search(rule) and not _NOT_SENT.search(rule))
        if line.text.startswith(_LEGACY_WARNING):
            reason = "the host also has iptables-legacy rules, which this output does not show"
            yield AssumptionCode.FIREWALL_NOT_PARSED.assumption(file=source, line=line.number, reason=reason)
        elif is_listed and line.text and is_unknown:
            reason = "this rule was not understood and is left out; use the output of iptables-save"
            yield AssumptionCode.FIREWALL_NOT_PARSED.assumption(file=source, line=line.number, reason=reason)
        elif rule == "#" and can_drop and "pkts" not in line.text:
            can_drop = False  # one assumption covers the whole listing
            reason = "iptables -L without -v omits interfaces, so they are guessed; use iptables-save"
            yield AssumptionCode.FIREWALL_INPUT.assumption(file=source, line=line.number, reason=reason)


@lru_cache(maxsize=64)
def listing_of(rules: HostRules) -> Listing:
    """Return a host's rules as a listing, whose tables are parsed only once."""
    lines = (ListedRule(text=text, line=line or 0) for text, line in zip_longest(rules.lines, rules.numbers))
    return Listing(tool=rules.tool, rules=tuple(lines), source=rules.source, is_legacy=rules.is_legacy)


def without_comment(rule: str) -> str:
    """Return a firewall rule without its comment."""
    return _COMMENT.sub("", rule)


def reading(
    length: int, used: Sequence[Line], texts: tuple[str, ...], host: str, source: str, tool: str = ""
) -> ParsedListing:
    """Build the ``ParsedListing`` for a listing of firewall rules.

    If ``tool`` is empty, the addresses in the rules determine whether it is iptables or ip6tables.
    """
    tool = tool or implied_tool(texts)
    numbers = tuple(line.number for line in used)
    rules = HostRules(host=host, tool=tool, source=source, lines=texts, numbers=numbers)
    return ParsedListing(length=length, used=frozenset(line.number for line in used), rules=(rules,))
