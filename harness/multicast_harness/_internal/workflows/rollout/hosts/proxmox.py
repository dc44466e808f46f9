"""Compare the firewall files and the SDN zones and VNets of Proxmox VE before and after a change."""

from __future__ import annotations

import posixpath
import re
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import asdict, dataclass, replace
from ipaddress import IPv4Address
from itertools import permutations, takewhile
from pathlib import PurePath

from multicast_harness._internal.assumptions import Assumption
from multicast_harness._internal.ingest.bundles import Member
from multicast_harness._internal.ingest.configs.linux.proxmox_firewall import (
    CompiledRule,
    SourceLine,
    compile_firewall,
    compile_guest_firewall,
)
from multicast_harness._internal.ingest.draft.evidence import HostRules
from multicast_harness._internal.ingest.draft.hosts.uplinks import uplink_at
from multicast_harness._internal.ingest.draft.progress import quote
from multicast_harness._internal.ingest.load import Site
from multicast_harness._internal.net.protocols.firewall.packet import UDP, Direction, Packet
from multicast_harness._internal.net.protocols.firewall.pasted import iptables_tables
from multicast_harness._internal.net.protocols.firewall.rules import Ruleset
from multicast_harness._internal.site.cluster import ClusterConfig, Transport
from multicast_harness._internal.site.vlan_ranges import vlans
from multicast_harness._internal.workflows.rollout.blame import Culprit
from multicast_harness._internal.workflows.rollout.hosts.firewall_lines import firewall_findings
from multicast_harness._internal.workflows.rollout.line_diff import Unverified
from multicast_harness._internal.workflows.rollout.losses import ConnectivityLoss
from multicast_harness._internal.workflows.rollout.snapshot_files import file_key
from multicast_harness._internal.workflows.rollout.unevaluated import PROXMOX_FILE

Finding = ConnectivityLoss | Unverified | Assumption
_Sections = dict[tuple[str, str], dict[str, SourceLine]]
"""The lines of each SDN zone or VNet by key, with the title under "". The host and the name identify it."""

_FIREWALLS = ("cluster.fw", "host.fw")
_INTERFACE = re.compile(r" -[io] ")
_TCP, _NODE_PORTS, _CLIENT_PORT = 6, {22: "SSH", 8006: "the Proxmox VE API"}, 49152
_SDN_TITLE = re.compile(r"(?P<type>\w+): ?(?P<name>\w+)")
_PLAIN_SDN_TYPES = frozenset({"vnet", "simple", "vlan", "qinq", "vxlan"})
_SDN_LABELS = frozenset({"alias", "ipam", "dns", "dnszone", "reversedns"})
_SDN_ATTACHMENT = frozenset({"", "zone", "bridge", "tag"})
_UNKNOWN_SDN = "this SDN setting is not evaluated"
_SDN_LISTS = frozenset({"nodes", "peers"})


def proxmox_findings(old: Site, new: Site) -> Iterator[Finding]:
    """Yield the losses, the unverified lines and the assumptions for the files of Proxmox VE."""
    if _files(old, *_FIREWALLS) or _files(new, *_FIREWALLS):
        yield from dict.fromkeys(_firewall_findings(old, new))
    yield from dict.fromkeys(_guest_findings(old, new))
    yield from _sdn_findings(old, new)


def _files(site: Site, *kinds: str) -> list[tuple[str, Member]]:
    """Return the files with certain names, each with the name of its node, which may be empty.

    If there are several files of a kind and their nodes are unknown, their folders stand for the nodes.
    """
    members = (*site.inputs.members, *site.inputs.unparsed)
    matches = [(member, m) for member in members if (m := PROXMOX_FILE.search(member.path or member.name))]
    counts = Counter(match["kind"] for _, match in matches)
    found = []
    for member, match in matches:
        if match["kind"] in kinds:
            folder = posixpath.dirname(member.name.removeprefix(f"{site.arguments[0]}/"))
            found.append(
                (match["node"] or member.host or (folder if counts[match["kind"]] > 1 else ""), member)
            )
    return found


def _lines(member: Member) -> list[SourceLine]:
    texts = (" ".join(text.partition("#")[0].split()) for text in member.lines())
    return [SourceLine(member.name, number, text) for number, text in enumerate(texts, start=1) if text]


def _culprit(line: SourceLine, change: str) -> Culprit:
    return Culprit(file=line.file, line=line.line, change=change, text=quote(line.text))


def _unverified(culprit: Culprit, reason: str) -> Unverified:
    return Unverified(**asdict(culprit), reason=reason)


# --- the firewall -------------------------------------------------------------------------------------------


@dataclass(frozen=True, slots=True)
class _Flow:
    """A connection between two nodes, at the firewall of its sender (OUT) or of its receiver (IN)."""

    sender: str
    receiver: str
    purpose: str
    direction: Direction = Direction.OUT

    @property
    def node(self) -> str:
        return self.sender if self.direction is Direction.OUT else self.receiver


class _Firewall:
    """The compiled rules of one node or guest, and the lines of its files."""

    def __init__(self, rules: Sequence[CompiledRule], lines: Sequence[SourceLine]) -> None:
        self.rules, self.lines = rules, lines
        self.keys = {line.key for line in lines}
        tables = iptables_tables("iptables", (rule.text for rule in self.rules))
        self.unresolved: list[CompiledRule] = []
        for chain in (chain for chains in tables.values() for chain in chains.values()):
            self.unresolved += (self.rules[r.line - 1] for r in chain.rules if r.unsupported and r.line)
            chain.rules = [rule for rule in chain.rules if not rule.unsupported]
        self._ruleset = Ruleset(tables)

    def decide(self, direction: Direction, packet: Packet) -> tuple[bool | None, CompiledRule | None]:
        """Return whether a first packet passes, or None if this is unknown, and the deciding rule."""
        verdict = self._ruleset.evaluate(direction, packet)
        deciding = next((rule for rule in self.rules if verdict.by.endswith(rule.text)), None)
        for rule in takewhile(lambda rule: rule is not deciding, () if verdict.passes else self.rules):
            is_open = rule in self.unresolved or (not packet.interface and _INTERFACE.search(rule.text))
            if is_open and rule.text.endswith("ACCEPT"):
                return None, deciding
        return verdict.passes, deciding

    def listing(self, host: str, source: str, version: int) -> HostRules:
        """Return the rules of one IP version. The line number of each rule is its index in ``rules``."""
        rules = {
            number: rule.restricted_text
            for number, rule in enumerate(self.rules)
            if rule.version in {version, None}
        }
        start = ("*filter", ":INPUT ACCEPT", ":OUTPUT ACCEPT")
        return HostRules(
            host=host,
            tool="iptables" if version == 4 else "ip6tables",
            source=source,
            lines=(*start, *rules.values(), "COMMIT"),
            numbers=(*(0 for _ in start), *rules, 0),
        )

    def changed_line(self, rule: CompiledRule | None, other: _Firewall) -> SourceLine | None:
        """Return the line behind a rule that another version of the files does not contain."""
        return next((line for line in (rule.origins if rule else ()) if line.key not in other.keys), None)


def _node_firewall(site: Site, node: str) -> _Firewall:
    """Compile the firewall of a node. A file that belongs to no known node applies to every node."""
    clusters, hosts = _files(site, "cluster.fw"), _files(site, "host.fw")
    cluster = dict(clusters).get(node) or next((member for _, member in clusters), None)
    lines = [line for owner, member in hosts if owner in {node, ""} for line in _lines(member)]
    shared = _lines(cluster) if cluster else None
    return _Firewall(compile_firewall(shared, lines) if cluster or lines else [], (*lines, *(shared or ())))


def _flows(site: Site) -> dict[_Flow, Packet]:
    """Return the first packet of each IPv4 connection of the cluster, as each of its ends sees it."""
    cluster, flows = site.cluster, {}
    if cluster is None:
        return {}
    addresses = (address for node in cluster.nodes for _, address in node.addresses)
    interfaces = {address: way.interface for address in addresses if (way := uplink_at(site.hosts, address))}
    for sender, receiver in permutations(cluster.nodes, 2):
        for link, source in sender.addresses:
            target = dict(receiver.addresses).get(link, "")
            with suppress(ValueError):  # a host name or an IPv6 address
                for purpose, packet in _packets(cluster, link, IPv4Address(source), IPv4Address(target)):
                    flow = _Flow(sender.name or sender.address, receiver.name or receiver.address, purpose)
                    flows[flow] = replace(packet, interface=interfaces.get(source, ""))
                    flows[replace(flow, direction=Direction.IN)] = replace(
                        packet, interface=interfaces.get(target, "")
                    )
    return flows


def _packets(
    cluster: ClusterConfig, link: int, source: IPv4Address, target: IPv4Address
) -> Iterator[tuple[str, Packet]]:
    port = cluster.port
    if cluster.transport is Transport.KNET:
        port = next((found.port for found in cluster.knet.links if found.number == link), None) or port + link
    token = Packet(protocol=UDP, source=source, destination=target, source_port=port, destination_port=port)
    yield f"corosync link {link}", token
    if cluster.transport.needs_multicast and cluster.group:
        yield "corosync multicast", replace(token, destination=cluster.group, source_port=port - 1)
    for number, name in _NODE_PORTS.items() if link == 0 else ():
        yield name, replace(token, protocol=_TCP, source_port=_CLIENT_PORT, destination_port=number)


def _firewall_findings(old: Site, new: Site) -> Iterator[Finding]:
    old_flows, flows = _flows(old), _flows(new)
    members = dict.fromkeys(flow.sender for flow in flows)
    nodes = members | dict.fromkeys(owner for site in (old, new) for owner, _ in _files(site, *_FIREWALLS))
    before, after = ({node: _node_firewall(site, node) for node in nodes} for site in (old, new))
    is_knet = new.cluster is not None and new.cluster.transport is Transport.KNET
    blocked: dict[tuple[str, Culprit], dict[str, None]] = {}
    for flow, packet in flows.items():
        was, now = before[flow.node], after[flow.node]
        passes, rule = now.decide(flow.direction, packet)
        if passes or rule is None or not old_flows:
            continue
        passed, old_rule = was.decide(flow.direction, old_flows[flow]) if flow in old_flows else (True, None)
        if passed is False or (now.keys == was.keys and passed is None):
            continue
        added, removed = now.changed_line(rule, was), was.changed_line(old_rule, now)
        culprit = _culprit(
            added or removed or rule.origins[0], "removed" if removed and not added else "added"
        )
        # Both ends of a kronosnet link send from the link's port. Conntrack therefore accepts each packet as
        # a reply, unless neither end may send.
        pair = flow.sender, flow.receiver
        ends = (_Flow(sender, receiver, flow.purpose) for sender, receiver in (pair, pair[::-1]))
        may_send = any(after[end.node].decide(Direction.OUT, flows[end])[0] is not False for end in ends)
        if is_knet and packet.protocol == UDP and may_send:
            yield _unverified(culprit, f"{flow.purpose} passes only if conntrack treats it as a reply")
        elif passes is None:
            yield _unverified(culprit, f"{flow.purpose} is dropped, unless an unresolved rule accepts it")
        else:
            blocked.setdefault((flow.node, culprit), {})[flow.purpose] = None
    for (node, culprit), purposes in blocked.items():
        reason = f"the firewall of {node} drops traffic between the nodes: {', '.join(purposes)}"
        yield ConnectivityLoss(device=node, reason=reason, responsible=(culprit,))
    addresses = sorted({str(packet.source) for packet in flows.values()}) if new.cluster else None
    reported = {(culprit.file, culprit.line) for _, culprit in blocked}
    has_interfaces = all(packet.interface for packet in flows.values())
    for node, firewall in after.items():
        is_simulated = node in members or (bool(members) and not node)
        is_simulated &= has_interfaces or not any(_INTERFACE.search(rule.text) for rule in firewall.rules)
        is_simulated &= not any(rule.text.endswith("DROP") for rule in firewall.unresolved)
        name = node or "the nodes"
        for found in _changed_rules(name, before[node], firewall, addresses, is_simulated=is_simulated):
            # A file that applies to several nodes is reported once.
            lines = (
                {(c.file, c.line) for c in found.responsible} if isinstance(found, ConnectivityLoss) else None
            )
            if lines is None or not lines <= reported:
                reported |= lines or set()
                yield found


def _guest_findings(old: Site, new: Site) -> Iterator[Finding]:
    """Compare the firewalls of guests, which also depend on the groups and IP sets of the cluster."""
    before, after = _guest_files(old), _guest_files(new)
    for name in before | after:
        sides = []
        for site, files in ((old, before), (new, after)):
            cluster = next((_lines(member) for _, member in _files(site, "cluster.fw")), None)
            lines = _lines(files[name]) if name in files else []
            rules = compile_guest_firewall(cluster, lines, is_enabled=not PurePath(name).stem.isdecimal())
            sides.append(_Firewall(rules if lines else [], (*lines, *(cluster or ()))))
        yield from _changed_rules(PurePath(name).stem, sides[0], sides[1], None, is_simulated=False)


def _guest_files(site: Site) -> dict[str, Member]:
    members = (*site.inputs.members, *site.inputs.unparsed)
    matches = ((member, PROXMOX_FILE.search(member.path or member.name)) for member in members)
    return {file_key(site, member.name): member for member, match in matches if match and match["guest"]}


def _changed_rules(
    name: str, old: _Firewall, new: _Firewall, nodes: Sequence[str] | None, *, is_simulated: bool
) -> Iterator[Finding]:
    """Compare the compiled rules like those of any other firewall, and name the lines behind them."""
    sides = {"removed": (old, new), "added": (new, old)}
    reported: set[tuple[Culprit, type]] = set()

    def locate(side: str, number: int, version: int) -> Culprit | None:
        """Return the line behind a compiled rule, or None if the rule is irrelevant."""
        firewall, other = sides[side]
        rule = firewall.rules[number]
        line = firewall.changed_line(rule, other)
        # A rule without a verdict whose line remains in its file disappears only with a disabled firewall.
        if (version == 6 and rule.version != 6) or (
            line is None and side == "removed" and " -j " not in rule.text
        ):
            return None
        if line is not None:
            return _culprit(line, side)
        # Another line has changed the rule or its position, as an alias can for a default rule.
        added = next((line for line in new.lines if line.key not in old.keys), None)
        line = added or next(iter(rule.origins), None)
        return None if line is None else _culprit(line, "added" if added else "changed")

    for version in (4, 6):
        before, after = ([firewall.listing(name, side, version)] for side, (firewall, _) in sides.items())
        for found in firewall_findings(before, after, nodes, is_simulated=is_simulated):
            places = found.responsible if isinstance(found, ConnectivityLoss) else (found,)
            located = dict.fromkeys(
                filter(None, (locate(place.file, place.line, version) for place in places))
            )
            culprits = tuple(culprit for culprit in located if (culprit, type(found)) not in reported)
            reported.update((culprit, type(found)) for culprit in culprits)
            if culprits and isinstance(found, ConnectivityLoss):
                yield replace(found, responsible=culprits)
            elif culprits and isinstance(found, Unverified):
                change = culprits[0].change.replace("changed", "moved")
                yield _unverified(replace(culprits[0], change=change), found.reason)
            elif culprits and isinstance(found, Assumption):
                yield replace(found, file=culprits[0].file, line=culprits[0].line, text=culprits[0].text)


# --- SDN ----------------------------------------------------------------------------------------------------


def _sections(site: Site) -> _Sections:
    """Parse zones.cfg and vnets.cfg. A line that precedes the first title forms a section by itself."""
    sections: _Sections = {}
    for host, member in _files(site, "zones.cfg", "vnets.cfg"):
        current = None
        for line in _lines(member):
            if title := _SDN_TITLE.fullmatch(line.text):
                name = f"{'VNet' if title['type'] == 'vnet' else 'zone'} {title['name']}"
                current = sections[host, name] = {"": line}
            elif current is None:
                sections[host, line.text] = {"?": line}
            else:
                current[line.text.split()[0]] = line
    return sections


def _sdn_findings(old: Site, new: Site) -> Iterator[Finding]:
    """Compare the zones and VNets, from which Proxmox VE generates the guest bridges of all nodes."""
    before, after = _sections(old), _sections(new)
    interfaces = (found for host in old.hosts for found in host.device.network.interfaces.values())
    host_vlans = {f"tag {found.vlan}" for found in interfaces if found.addresses}
    used_zones = {section["zone"].text for section in before.values() if "zone" in section}
    for host, name in before | after:
        was, now = before.get((host, name), {}), after.get((host, name), {})
        is_empty_zone = name.startswith("zone ") and name not in used_zones
        if not was:
            for key, line in now.items():
                if key == "?" or (not key and line.text.partition(":")[0] not in _PLAIN_SDN_TYPES):
                    yield _unverified(_culprit(line, "added"), _UNKNOWN_SDN)
                elif line.text in host_vlans:
                    yield _unverified(_culprit(line, "added"), "the bridge may take this VLAN from a node")
        elif now or not is_empty_zone:
            yield from _compare_section(name, was, now)


def _compare_section(
    name: str, old: Mapping[str, SourceLine], new: Mapping[str, SourceLine]
) -> Iterator[Finding]:
    """Compare an existing zone or VNet. If the section is removed, only its first line is reported."""
    before, after = (
        {key: line.text.removeprefix(key).strip() for key, line in side.items()} for side in (old, new)
    )
    for key in {**old, **new} if new else list(old)[:1]:
        was, now = before.get(key, ""), after.get(key, "")
        if was == now or key in _SDN_LABELS:
            continue
        culprit = _culprit(new[key], "added") if key in new else _culprit(old[key], "removed")
        if _cuts_off_guests(key, was, now):
            yield ConnectivityLoss(
                device="sdn",
                port=name.split()[1],
                vlans=vlans(before.get("tag", "")) or (),
                reason=f"the guests of {name} lose their network",
                responsible=(culprit,),
            )
        elif key not in _SDN_LISTS:
            yield _unverified(culprit, _UNKNOWN_SDN)


def _cuts_off_guests(key: str, old: str, new: str) -> bool:
    if key == "mtu":
        return old.isdecimal() and new.isdecimal() and int(new) < int(old)
    if key in _SDN_LISTS:
        # A zone without a list of nodes exists on all nodes.
        before, after = (set(re.split("[,; ]+", text)) for text in (old, new))
        return not before <= after and (key, new) != ("nodes", "")
    return key in _SDN_ATTACHMENT
