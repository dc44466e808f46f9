"""Relates the firewall files of Proxmox VE to the rules that a node has loaded.

pve-firewall compiles ``cluster.fw``, ``host.fw`` and the files of the guests into iptables rules. If
``host.fw`` specifies ``nftables: 1``, proxmox-firewall compiles them into nftables rules instead. Only the
loaded rules are evaluated, so the files matter only if the snapshot does not list those rules.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.secrets import redact
from ..configs.linux.proxmox.files import FirewallFile, FirewallScope, parse_firewall_file
from .model import Inputs, Member, Snapshot, Unread

_FILE = re.compile(
    r"/etc/(?:pve/.*\.fw|firewalld/.+|iptables/rules\.v[46]|sysconfig/ip6?tables|(?:sysconfig/)?nftables\.conf"
    r"|nftables(?:\.d)?/.+|ufw/before6?\.rules)"
)
"""Matches the files from which any firewall is loaded. The listed rules take precedence over them."""
_LOADERS = {
    r"/firewalld/": "firewall-cmd",
    r"/ufw/": "ufw",
    r"/nftables(?:\.conf$|\.d/|/)": "nft ",
    r"/(?:rules\.v4|iptables)$": "iptables",
    r"/(?:rules\.v6|ip6tables)$": "ip6tables",
}
"""The start of the command that lists the rules of each kind of file."""
_COMPILED = re.compile(r":PVEFW-INPUT |table inet proxmox-firewall ")
_NOT_LOADED = "the firewall is enabled, but its rules are not loaded on this node, so they are not evaluated"


def check_firewall_files(part: Inputs) -> Inputs:
    """Move the firewall files of a snapshot to the unparsed files, and report if their rules are missing."""
    if not part.snapshots:
        return part
    files = [member for member in part.members if _FILE.fullmatch(member.path)]
    members = tuple(member for member in part.members if member not in files)
    in_use = (member for member in files if not _is_unused(member, part.snapshots[0]))
    part = replace(part, members=members, unparsed=(*part.unparsed, *in_use))
    cluster = _parse(part.unparsed, FirewallScope.CLUSTER, None)
    host = _parse(part.unparsed, FirewallScope.HOST, cluster)
    part = replace(part, guesses=(*part.guesses, *_skipped_lines(cluster, host)))
    if cluster.option("enable") != "1":
        return part
    listings = [member for member in members if member.command.startswith(("iptables", "nft"))]
    if any(_COMPILED.match(line) for listing in listings for line in listing.lines()):
        return part
    tool = "nft" if host.selects_nftables else "iptables"
    snapshot = part.snapshots[0]
    commands = (*(listing.command for listing in listings), *snapshot.absent)
    if any(command.startswith(tool) for command in commands):
        guess = AssumptionCode.FIREWALL_INPUT.assumption(file=cluster.lines[0].file, reason=_NOT_LOADED)
        return replace(part, guesses=(*part.guesses, guess))
    name = "nftables" if tool == "nft" else tool
    reason = f"this node uses the {name} firewall, but the input does not list its rules"
    gap = Unread(name=snapshot.name, reason=reason, status="skipped", host=snapshot.host)
    return replace(part, unread=(*part.unread, gap))


def _is_unused(file: Member, snapshot: Snapshot) -> bool:
    """Return whether the collector found the tool that would load a file to be inactive.

    Distributions install default files, even if the service that loads them is disabled.
    """
    tools = [tool for pattern, tool in _LOADERS.items() if re.search(pattern, file.path)]
    if not tools:
        return False
    return any(command.startswith(tools[0]) for command in snapshot.absent)


def _parse(files: Sequence[Member], scope: FirewallScope, cluster: FirewallFile | None) -> FirewallFile:
    """Parse cluster.fw or host.fw. A missing file is empty."""
    for member in files:
        if member.path.endswith(f"/{scope.value}.fw"):
            return parse_firewall_file(member.name, member.lines(), scope, cluster)
    return FirewallFile(scope)


def _skipped_lines(cluster: FirewallFile, host: FirewallFile) -> Iterator[Assumption]:
    """Yield the lines that explain why the loaded rules differ from the files."""
    for problem in (*cluster.problems, *host.problems) if cluster.lines else ():
        if problem.is_skipped:
            source = problem.source
            yield AssumptionCode.FIREWALL_NOT_PARSED.assumption(
                file=source.file, line=source.line, text=redact(source.text), reason=str(problem)
            )
