"""Compare the firewalls of Proxmox VE nodes and guests before and after a change.

With ``nftables: 1``, a node has the default rules of proxmox-firewall, which is assumed to parse the files
like pve-firewall. Both firewalls are assumed to filter every guest interface.
"""

import posixpath
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cache, cached_property
from ipaddress import ip_address
from itertools import permutations
from pathlib import PurePath
from typing import NamedTuple

from _mcast.assumptions import AssumptionCode
from _mcast.config.cluster import ClusterConfig, ClusterNode, Transport
from _mcast.config.corosync_flows import link_flows, link_port
from _mcast.net.protocols.firewall.packet import UDP, Direction, Packet
from _mcast.net.protocols.firewall.pasted import iptables_tables
from _mcast.net.protocols.firewall.ruleset import Ruleset
from _mcast.net.wire.membership import Address
from _mcast_site.ingest.configs.linux.compiled_rules import TOOLS, CompiledFirewall, CompiledRule
from _mcast_site.ingest.configs.linux.proxmox.files import (
    FirewallFile,
    FirewallScope,
    LineProblem,
    parse_firewall_file,
)
from _mcast_site.ingest.configs.linux.proxmox.firewall import (
    USES_NFTABLES,
    compile_firewall,
    compile_nftables_guest,
    is_enabled,
    uncompiled_settings,
)
from _mcast_site.ingest.draft.hosts.uplinks import uplink_at
from _mcast_site.ingest.file_parser import digest_of
from _mcast_site.ingest.load import Site
from ..blame import Culprit
from ..losses import ConnectivityLoss, Finding
from .compiled_firewalls import changed_rules, responsible_line, unverified_change
from .proxmox_inputs import changed_problems, nearest_files, proxmox_files

_LOCAL_RULES = ("-A INPUT -i lo -j ACCEPT",)
"""pve-firewall accepts a node's connections to itself before any rule of the files."""
_CLUSTER, _HOST = "cluster.fw", "host.fw"
_MISSING = ""
"""The key of a file that the input lacks."""


class _Subject(NamedTuple):
    """The keys of the files from which the firewall of a node, guest or VNet results. A key may be empty."""

    own_file: str
    cluster: str
    scope: FirewallScope = FirewallScope.HOST

    @property
    def files(self) -> tuple[str, str]:
        return self.own_file, self.cluster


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


class _Firewall(CompiledFirewall):
    """One version of the firewall of a node, guest or VNet. ``own_file`` is None if it has no files."""

    def __init__(
        self,
        cluster: FirewallFile | None,
        own_file: FirewallFile | None,
        *,
        is_on_by_default: bool,
        is_nftables_guest: bool,
    ) -> None:
        super().__init__()
        self.lines = {}
        for file in (own_file, cluster):
            if file is not None:
                self.lines.update(dict.fromkeys(file.lines))
        self.is_enabled = own_file is not None and is_enabled(cluster, own_file, by_default=is_on_by_default)
        if own_file is not None and self.is_enabled:
            compile_rules = compile_nftables_guest if is_nftables_guest else compile_firewall
            self.rules = {version: compile_rules(cluster, own_file, version) for version in TOOLS}
            self.settings = uncompiled_settings(cluster, own_file)

    @cached_property
    def _rulesets(self) -> dict[int, tuple[Ruleset, dict[str, CompiledRule]]]:
        """The rules that are known for the cluster's traffic, also by their text, for each IP version."""
        rulesets = {}
        for version, rules in self.rules.items():
            rules_by_text: dict[str, CompiledRule] = {}
            for rule in rules:
                if rule.is_known:
                    rules_by_text.setdefault(rule.text(for_cluster=True), rule)
            rulesets[version] = Ruleset(iptables_tables(TOOLS[version], rules_by_text)), rules_by_text
        return rulesets

    def decide(self, direction: Direction, packet: Packet) -> tuple[bool | None, CompiledRule | None]:
        """Return whether a first packet passes, or None if this is unknown, and the deciding rule."""
        ruleset, rules_by_text = self._rulesets[packet.version]
        verdict = ruleset.evaluate(direction, packet)
        _tool, _, rule_text = verdict.by.partition(" ")
        deciding_rule = rules_by_text.get(rule_text)
        if verdict.passes:
            return verdict.passes, deciding_rule
        # The packet may still pass if an earlier rule, which could not be evaluated, accepts it.
        for rule in self.rules[packet.version]:
            if rule is deciding_rule:
                break
            is_undecided = not rule.is_known or (rule.interface and not packet.interface)
            may_accept = rule.accepts is not False and rule.direction == direction.value
            if is_undecided and may_accept:
                return None, deciding_rule
        return verdict.passes, deciding_rule


class _FirewallVersion:
    """The firewall files of OLD or NEW, each of which is parsed once and only if it is needed."""

    def __init__(self, site: Site) -> None:
        self.files = proxmox_files(site)
        self.parse, self.firewall = cache(self._parse), cache(self._firewall)

    def own_file(self, subject: _Subject) -> FirewallFile | None:
        return self.parse(subject.own_file, subject.scope, subject.cluster)

    def cluster_file(self, subject: _Subject) -> FirewallFile | None:
        return self.parse(subject.cluster, FirewallScope.CLUSTER, _MISSING)

    def _parse(self, key: str, scope: FirewallScope, cluster: str) -> FirewallFile | None:
        """Parse a file, or return None if the input lacks it. ``cluster`` is the key of its cluster.fw."""
        if key not in self.files:
            return None
        member = self.files[key].member
        cluster_file = self.parse(cluster, FirewallScope.CLUSTER, _MISSING)
        return parse_firewall_file(member.name, member.lines(), scope, cluster_file)

    def _firewall(
        self, subject: _Subject, *, is_on_by_default: bool = True, is_nftables_guest: bool = False
    ) -> _Firewall:
        """Compile a firewall. A node without a host.fw still has the rules of cluster.fw."""
        cluster = self.cluster_file(subject)
        own_file = self.own_file(subject)
        if own_file is None and cluster is not None and subject.scope is FirewallScope.HOST:
            own_file = FirewallFile(FirewallScope.HOST)
        return _Firewall(
            cluster, own_file, is_on_by_default=is_on_by_default, is_nftables_guest=is_nftables_guest
        )


def proxmox_firewall_findings(old: Site, new: Site) -> list[Finding]:
    """Return the losses, the unverified lines and the assumptions for the firewall files."""
    change = _FirewallComparison(old, new)
    findings = (*change.node_findings(), *change.guest_findings())
    return list(dict.fromkeys(findings))


class _FirewallComparison:
    def __init__(self, old: Site, new: Site) -> None:
        self._old, self._new = old, new
        self._hosts = [host.device for host in (*old.hosts, *new.hosts)]
        self._before, self._after = _FirewallVersion(old), _FirewallVersion(new)
        self._files = self._before.files | self._after.files
        self._changed = {key for key in self._files if self._is_changed(key)}

    def _is_changed(self, key: str) -> bool:
        old, new = self._before.files.get(key), self._after.files.get(key)
        if old is None or new is None:
            return True
        digest = digest_of(new.member)
        # An unreadable file has no digest.
        return not digest or digest != digest_of(old.member)

    def _keys(self, kind: str) -> list[str]:
        return [key for key, file in self._files.items() if file.kind == kind]

    def _node_subjects(self, node: str) -> Iterator[_Subject]:
        """Yield the firewalls that a node may have. A file that belongs to no known node applies to all."""
        host_files = self._owned_by(node, _HOST)
        if not host_files:
            host_files = self._owned_by(node="", kind=_HOST) or [_MISSING]
        own_cluster_files = self._owned_by(node, _CLUSTER)
        for host_file in host_files:
            cluster_files = own_cluster_files or self._nearest_cluster_files(host_file)
            for cluster_file in cluster_files:
                yield _Subject(own_file=host_file, cluster=cluster_file)

    def _nearest_cluster_files(self, key: str) -> list[str]:
        return nearest_files(self._files, _CLUSTER, key) or [_MISSING]

    def _owned_by(self, node: str, kind: str) -> list[str]:
        return [key for key in self._keys(kind) if self._files[key].node == node]

    def node_findings(self) -> Iterator[Finding]:
        """Trace the cluster's connections through the nodes' firewalls, and compare all changed rules."""
        owners = [self._files[key].node for key in (*self._keys(_CLUSTER), *self._keys(_HOST))]
        if not owners:
            return
        old_flows = _flows(self._old)
        new_flows = _flows(self._new) if old_flows else {}  # A new cluster has no traffic to lose.
        # The connections of a node are traced through the first firewall that it may have.
        traced = {flow.node: next(self._node_subjects(flow.node)) for flow in new_flows}
        findings = list(self._trace_flows(old_flows, new_flows, traced))
        findings += self._compare_node_rules([*traced, *owners])
        yield from _without_repeated_losses(findings)

    def _trace_flows(
        self,
        old_flows: Mapping[_Flow, Packet],
        new_flows: Mapping[_Flow, Packet],
        traced: Mapping[str, _Subject],
    ) -> Iterator[Finding]:
        """Yield the connections of the cluster that the ``traced`` firewall of a node starts to drop."""
        before = {node: self._before.firewall(subject) for node, subject in traced.items()}
        after = {node: self._after.firewall(subject) for node, subject in traced.items()}
        cluster = self._new.cluster
        is_knet = cluster is not None and cluster.transport is Transport.KNET
        return _blocked_flows(old_flows, new_flows, before, after, is_knet=is_knet)

    def _compare_node_rules(self, nodes: Sequence[str]) -> Iterator[Finding]:
        """Compare the rules of each changed firewall that some nodes may have."""
        has_cluster = self._new.cluster is not None
        for subject, node in self._first_nodes(nodes).items():
            if self._changed.isdisjoint(subject.files):
                continue
            old, new = self._before.firewall(subject), self._after.firewall(subject)
            yield from self._file_findings(subject)
            name = node or "the nodes"
            yield from changed_rules(
                name, old, new, has_cluster=has_cluster, hosts=self._hosts, first_rules=_LOCAL_RULES
            )

    def _first_nodes(self, nodes: Sequence[str]) -> dict[_Subject, str]:
        """Return each firewall that some nodes may have, with the first node that may have it."""
        first_nodes: dict[_Subject, str] = {}
        for node in nodes:
            for subject in self._node_subjects(node):
                first_nodes.setdefault(subject, node)
        return first_nodes

    def guest_findings(self) -> Iterator[Finding]:
        """Compare the firewalls of guests, which also depend on the groups and IP sets of the cluster."""
        for key in self._keys(kind=""):  # The files of guests and VNets have no standard name.
            is_vnet = posixpath.dirname(f"/{key}").endswith("/sdn/firewall")
            scope = FirewallScope.VNET if is_vnet else FirewallScope.GUEST
            for cluster_file in self._nearest_cluster_files(key):
                subject = _Subject(own_file=key, cluster=cluster_file, scope=scope)
                if not self._changed.isdisjoint(subject.files):
                    yield from self._compare_guest(subject)

    def _compare_guest(self, subject: _Subject) -> Iterator[Finding]:
        # A file with an arbitrary name may be a fragment, whose firewall is turned on elsewhere.
        files = (self._before.own_file(subject), self._after.own_file(subject))
        has_enable_option = any("enable" in file.options for file in files if file is not None)
        is_fragment = self._is_guessed(subject) and not has_enable_option
        yield from self._file_findings(subject)
        # A guest can migrate to any node, so its rules must work with each daemon.
        host_files = [
            self._after.parse(key, FirewallScope.HOST, subject.cluster) for key in self._keys(_HOST)
        ]
        variants = [False]
        if any(map(_selects_nftables, host_files)):
            name = self._files[subject.own_file].member.name
            yield AssumptionCode.FIREWALL_INPUT.assumption(file=name, reason=USES_NFTABLES)
            if subject.scope is FirewallScope.GUEST:
                variants.append(True)
        for is_nftables in variants:
            old = self._before.firewall(subject, is_on_by_default=is_fragment, is_nftables_guest=is_nftables)
            new = self._after.firewall(subject, is_on_by_default=is_fragment, is_nftables_guest=is_nftables)
            yield from changed_rules(PurePath(subject.own_file).stem, old, new, has_cluster=False)

    def _is_guessed(self, subject: _Subject) -> bool:
        """Return whether a file is taken for that of a guest, although its name is not a guest's number."""
        return subject.scope is FirewallScope.GUEST and not PurePath(subject.own_file).stem.isdecimal()

    def _file_findings(self, subject: _Subject) -> Iterator[Finding]:
        """Yield the invalid lines of a firewall's files, and the guesses about these files."""
        old_file, new_file = self._before.own_file(subject), self._after.own_file(subject)
        old_shared, new_shared = self._before.cluster_file(subject), self._after.cluster_file(subject)
        # The nftables firewall has another parser, which may accept other lines than pve-firewall.
        uses_nftables = _selects_nftables(old_file) or _selects_nftables(new_file)
        is_certain = not (uses_nftables or self._is_guessed(subject))
        yield from changed_problems(_problems(old_file), _problems(new_file), is_certain=is_certain)
        yield from changed_problems(
            _problems(old_shared), _problems(new_shared), is_certain=not uses_nftables
        )

        for key in subject.files:
            if key not in self._changed:
                continue
            name = self._files[key].member.name
            if guess := self._guessed_role(key, subject):
                yield AssumptionCode.FIREWALL_INPUT.assumption(file=name, reason=guess)
            if uses_nftables:
                yield AssumptionCode.FIREWALL_INPUT.assumption(file=name, reason=USES_NFTABLES)

    def _guessed_role(self, key: str, subject: _Subject) -> str:
        """Describe the role that is assumed for a file with an unusual name, or return an empty string."""
        file = self._files[key]
        path = file.member.path or file.member.name
        has_standard_name = f"/{path}".endswith(f"/{file.kind}")
        if file.kind and not has_standard_name:
            return f"this file is assumed to be {file.kind}, because of its name"
        if not file.kind and self._is_guessed(subject):
            return "this file is assumed to belong to a guest, although its name is not a guest's number"
        return ""


def _selects_nftables(file: FirewallFile | None) -> bool:
    return file is not None and file.selects_nftables


def _problems(file: FirewallFile | None) -> Sequence[LineProblem]:
    return () if file is None else file.problems


def _without_repeated_losses(findings: Sequence[Finding]) -> Iterator[Finding]:
    """Report a file that applies to several nodes once, except for the nodes that are cut off."""
    reported: set[tuple[str, int]] = set()
    for finding in findings:
        if isinstance(finding, ConnectivityLoss):
            lines = {(culprit.file, culprit.line) for culprit in finding.responsible}
            is_about_rules = bool(finding.port)  # The loss of a node that is cut off names no port.
            if is_about_rules and lines.issubset(reported):
                continue
            reported |= lines
        yield finding


def _flows(site: Site) -> dict[_Flow, Packet]:
    """Return the first packet of each connection of the cluster, as each of its ends sees it."""
    cluster = site.cluster
    if cluster is None:
        return {}
    interfaces = {}
    for node in cluster.nodes:
        for _, address in node.addresses:
            uplink = uplink_at(site.hosts, address)
            interfaces[address] = uplink.interface if uplink else ""

    flows: dict[_Flow, Packet] = {}
    for sender, receiver in permutations(cluster.nodes, 2):
        flows |= _flows_between(cluster, sender, receiver, interfaces)
    return flows


def _flows_between(
    cluster: ClusterConfig, sender: ClusterNode, receiver: ClusterNode, interfaces: Mapping[str, str]
) -> dict[_Flow, Packet]:
    """Return the connections from one node to another. ``interfaces`` holds the interface of each address."""
    sender_name = sender.name or sender.address
    receiver_name = receiver.name or receiver.address
    targets_by_link = dict(receiver.addresses)
    flows = {}
    for link, source in sender.addresses:
        target = targets_by_link.get(link, "")
        try:
            source_ip, target_ip = ip_address(source), ip_address(target)
        except ValueError:
            continue  # One end is a host name, or the receiver lacks this link.
        for purpose, packet in _packets(cluster, link, source_ip, target_ip):
            outgoing = _Flow(sender=sender_name, receiver=receiver_name, purpose=purpose)
            incoming = replace(outgoing, direction=Direction.IN)
            flows[outgoing] = replace(packet, interface=interfaces[source])
            flows[incoming] = replace(packet, interface=interfaces[target])
    return flows


def _packets(
    cluster: ClusterConfig, link: int, source: Address, target: Address
) -> Iterator[tuple[str, Packet]]:
    """Yield the purpose and the first packet of each connection on a link."""
    for flow in link_flows(cluster.transport, link_port(cluster, link)):
        packet = Packet(
            protocol=UDP,
            source=source,
            destination=target,
            source_port=flow.source_port,
            destination_port=flow.port,
        )
        if flow.is_ephemeral:
            yield f"the messages of corosync link {link}", packet
        elif not flow.is_multicast:
            yield f"corosync link {link}", packet
        elif cluster.group:
            yield "corosync multicast", replace(packet, destination=cluster.group)


def _blocked_flows(
    old_flows: Mapping[_Flow, Packet],
    flows: Mapping[_Flow, Packet],
    before: Mapping[str, _Firewall],
    after: Mapping[str, _Firewall],
    *,
    is_knet: bool,
) -> Iterator[Finding]:
    """Yield the connections between the nodes that a firewall starts to drop."""
    blocked_purposes: dict[tuple[str, Culprit], list[str]] = {}
    for flow, packet in flows.items():
        old_firewall, new_firewall = before[flow.node], after[flow.node]
        passes, new_rule = new_firewall.decide(flow.direction, packet)
        has_same_lines = list(new_firewall.lines) == list(old_firewall.lines)
        is_unchanged = has_same_lines and old_flows.get(flow) == packet
        if passes or is_unchanged:
            continue
        old_rule = None
        if flow in old_flows:
            passed, old_rule = old_firewall.decide(flow.direction, old_flows[flow])
            if passed is False:
                continue  # The connection was already dropped before the change.
        elif is_knet and _relies_on_replies(flow, flows, old_firewall, after):
            continue  # The needs report the dependence of a new node or link on connection tracking.

        culprit = _blocking_line(old_rule, new_rule, old_firewall, new_firewall)
        cited = replace(culprit, change="") if has_same_lines else culprit
        # Both ends of a kronosnet link send from the link's port. Conntrack therefore accepts each packet as
        # a reply, unless neither end may send.
        if is_knet and packet.protocol == UDP and _may_either_end_send(flow, flows, after):
            yield unverified_change(cited, f"{flow.purpose} passes only if conntrack treats it as a reply")
        elif passes is None:
            reason = f"{flow.purpose} is dropped, unless an unresolved rule accepts it"
            yield unverified_change(cited, reason)
        else:
            blocked_purposes.setdefault((flow.node, culprit), []).append(flow.purpose)
    for (node, culprit), purposes in blocked_purposes.items():
        distinct_purposes = ", ".join(dict.fromkeys(purposes))
        reason = f"the firewall of {node} drops traffic between the nodes: {distinct_purposes}"
        yield ConnectivityLoss(device=node, reason=reason, responsible=(culprit,))


def _relies_on_replies(
    flow: _Flow, flows: Mapping[_Flow, Packet], old_firewall: _Firewall, after: Mapping[str, _Firewall]
) -> bool:
    """Return whether a connection meets only the existing input policy, and both of its ends may send.

    The default rules of pve-firewall open only the port of link 0, so all other links normally work this way.
    """
    for firewall in (old_firewall, after[flow.node]):
        _, rule = firewall.decide(flow.direction, flows[flow])
        if rule is None or not rule.is_policy:
            return False
    return all(_sending_verdicts(flow, flows, after))


def _blocking_line(
    old_rule: CompiledRule | None, new_rule: CompiledRule | None, old: _Firewall, new: _Firewall
) -> Culprit:
    """Return the line that blocks a packet, given the rules that decide on it before and after the change."""
    new_origins = new_rule.origins if new_rule else ()
    if old_rule is not None:
        is_old_rule_removed = new.first_missing(old_rule.origins) is not None
        is_new_rule_added = old.first_missing(new_origins) is not None
        # If the dropping rule already existed, the removal of the accepting rule is responsible.
        if is_old_rule_removed and not is_new_rule_added:
            return responsible_line(old_rule.origins, "removed", old, new)
    return responsible_line(new_origins, "added", old, new)


def _may_either_end_send(
    flow: _Flow, flows: Mapping[_Flow, Packet], firewalls: Mapping[str, _Firewall]
) -> bool:
    """Return whether the firewall at one end of a connection, or at both ends, may pass outgoing packets."""
    return any(passes is not False for passes in _sending_verdicts(flow, flows, firewalls))


def _sending_verdicts(
    flow: _Flow, flows: Mapping[_Flow, Packet], firewalls: Mapping[str, _Firewall]
) -> Iterator[bool | None]:
    """Yield whether each end of a connection passes its outgoing packets, or None if this is unknown."""
    forward = _Flow(flow.sender, flow.receiver, flow.purpose)
    backward = _Flow(flow.receiver, flow.sender, flow.purpose)
    for outgoing in (forward, backward):
        if outgoing in flows:
            passes, _ = firewalls[outgoing.node].decide(Direction.OUT, flows[outgoing])
            yield passes
