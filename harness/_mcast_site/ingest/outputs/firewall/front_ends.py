"""Parsers for the status of the firewall front ends firewalld, ufw and pve-firewall.

The rules come from ``firewall-cmd --list-all`` and ``ufw status``. Neither program accepts IGMP by default.
The zones of firewalld(5) reject everything that is not listed, and ufw's before.rules accept no multicast
except mDNS and UPnP.
"""

import re
from collections.abc import Iterable

from _mcast_site.facts.firewall import FirewallRules, FirewallZone
from _mcast_site.facts.gaps import GapKind
from _mcast_site.facts.host_filters import Filtered
from _mcast_site.facts.snooping import Family
from _mcast_site.model.firewall import ListedRule, Listing
from ..base.output_format import ParseContext, define_format
from ..base.text import Line
from .firewalls import default_filters
from .translation import translate_ufw, translate_zones

_DENY_RULE = "deny rules in firewalld and ufw, which are evaluated only for traffic that the input shows"
_PROXMOX = r"^Status: (?P<setting>enabled|disabled)/(?P<daemon>\w+)(?P<pending> \(pending changes\))?$"
_ZONE = re.compile(r"^(?P<name>[\w-]+)(?: \((?:default|active|, )+\))?$")
_ENTRY = re.compile(r"^  (?P<key>[a-z-]+(?: [a-z]+)?): ?(?P<value>.*)$")


def _zones(context: ParseContext) -> None:
    """Parse the firewalld zones in ``firewall-cmd --list-all`` output.

    Rich rules continue on separate lines.
    """
    zones: list[tuple[str, Line, dict[str, str]]] = []
    key = ""
    for line in context.block.lines:
        if entry := _ENTRY.match(line.text):
            key = entry["key"]
            if zones:
                zones[-1][2][key] = entry["value"].strip()
        elif zones and key == "rich rules" and line.text.startswith(("\t", "   ")):
            zones[-1][2][key] += line.text
            if re.search(r"\b(?:drop|reject)\b", line.text):
                context.report(line, _DENY_RULE, GapKind.IF_TRAFFIC_UNKNOWN)
        elif begun := _ZONE.match(line.text):
            zones.append((begun["name"], line, {}))
        elif line.text:
            continue
        if line.text:
            context.at(line)
    known = [zone for zone in zones if "target" in zone[2]]
    defined = tuple(
        FirewallZone(
            name=name,
            interfaces=tuple(values.get("interfaces", "").split()),
            settings=frozenset(item for item in values.items() if item[0] != "interfaces"),
        )
        for name, _, values in known
    )
    known = [zone for zone in known if "(" in zone[1].text] or known  # --list-all-zones adds unused zones
    for version in (4, 6) if known else ():
        _keep(context, known[0][1], "firewalld", version, translate_zones(known, version), zones=defined)


def _keep(
    context: ParseContext,
    line: Line,
    tool: str,
    version: int,
    rules: Iterable[ListedRule],
    *,
    zones: tuple[FirewallZone, ...] = (),
) -> None:
    # The front ends do not list their built-in rules for ICMPv6, so these packets are assumed to pass.
    built_in = [f"-A {chain} -p ipv6-icmp -j ACCEPT" for chain in ("INPUT", "OUTPUT") if version == 6]
    start = (ListedRule(text=text, line=line.number) for text in ("*filter", *built_in))
    listing = Listing(tool="iptables" if version == 4 else "ip6tables", rules=(*start, *rules))
    fact = FirewallRules(
        where=context.block.host,
        at=context.at(line),
        tool=tool,
        version=version,
        listing=listing,
        zones=zones,
    )
    if version == 4:
        context.facts += default_filters(context, fact, Family.IGMP, skipped=(Filtered.PROBE,))
    context.facts.append(fact)


_UFW = r"^Status: (?:in)?active$"
_DEFAULT = re.compile(r"^Default: \w+ \(incoming\)")
_ROW = re.compile(
    r"^(?:\[ *\d+\] )?(?P<to>\S.*?) {2,}(?P<does>ALLOW|DENY|REJECT|LIMIT)(?: IN| OUT| FWD)? +(?P<of>\S.*)$"
)


def _ufw(context: ParseContext) -> None:
    """Parse the rule table of ``ufw status``. Packets that match no rule get the default policy."""
    first = context.block.lines[0]
    rows: list[tuple[re.Match[str], Line]] = []
    for line in context.block.lines:
        if match := _ROW.match(line.text):
            rows.append((match, line))
            if match["does"] in {"DENY", "REJECT"} and "/tcp" not in match["to"]:
                context.report(line, _DENY_RULE, GapKind.IF_TRAFFIC_UNKNOWN)
        elif _DEFAULT.match(line.text):
            first = line
        elif not re.match(rf"{_UFW}|^(?:Logging|New profiles): |^To +Action +From$|^-+ +-+ +-+$", line.text):
            continue
        context.at(line)
    if context.block.lines[0].text != "Status: active":
        return
    for version in (4, 6):
        _keep(context, first, "ufw", version, translate_ufw(rows, first, version))


def _proxmox_status(context: ParseContext) -> None:
    """Parse ``pve-firewall status``, which shows no rules."""
    for line in context.block.lines:
        if (status := re.match(_PROXMOX, line.text)) is None:
            continue
        if status["pending"] or (status["setting"] == "enabled" and status["daemon"] != "running"):
            context.report(line, "the active rules of pve-firewall may differ from its configuration")
        elif status["setting"] == "enabled":
            context.report(
                line, "any rules of pve-firewall that the input does not list", GapKind.NOT_CHECKED
            )
        else:
            context.at(line)


FORMATS = (
    define_format(
        "firewall-cmd --list-all",
        r"^[\w-]+ \((?:default|active|, )+\)$|^  target: \S+$",
        _zones,
        command=r"firewall-cmd --list-all-zones$",  # The first zone is usually inactive and has a bare name.
        signature=r"\bfirewall-cmd\b|^\s*(?:target|interfaces|sources|services|ports|rich rules):",
    ),
    define_format("ufw status", _UFW, _ufw),
    define_format("pve-firewall status", _PROXMOX, _proxmox_status),
)
