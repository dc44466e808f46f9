"""Evaluate the changes to hosts and to the cluster configuration, and name the responsible lines."""

import re
from collections import Counter
from collections.abc import Collection, Hashable, Iterator, Mapping, Sequence
from dataclasses import asdict, replace
from functools import partial

from _mcast.assumptions import AssumptionCode
from _mcast_site.changes.needs.evidence import current_card_names
from _mcast_site.changes.needs.running_state import recorded_interfaces, unplugged_cards
from _mcast_site.ingest.bundles.file_sets import INCLUDE, NetworkFiles
from _mcast_site.ingest.configs.base.line_rules import Effect, Impact, Rule
from _mcast_site.ingest.configs.base.notes import NoteCode
from _mcast_site.ingest.configs.linux.links import vlan_list
from _mcast_site.ingest.configs.linux.option_effects import rule_for
from _mcast_site.ingest.configs.linux.static_routes import sets_only_gateway
from _mcast_site.ingest.configs.read import Configuration
from _mcast_site.ingest.draft.hosts.uplinks import ipv4_addresses, possible_host_names, uplink
from _mcast_site.ingest.draft.progress import quote
from _mcast_site.ingest.draft.redaction import redacted_lines
from _mcast_site.ingest.file_parser import InputFile
from _mcast_site.ingest.load import Site
from _mcast_site.ingest.outputs.base.text import Line
from _mcast_site.ingest.site_network.wiring import Card
from _mcast_site.model.devices import Device
from _mcast_site.model.names import match_device_name
from _mcast_site.model.port_index import member_vlans
from _mcast_site.model.switchports import switchports
from ..blame import Blame, Culprit
from ..cluster_check import ClusterComparison
from ..host_ports import HostPorts
from ..inputs.snapshot_files import UNNAMED_HOST
from ..inventory import Inventory, names_any
from ..line_diff import NO_PATH_REMOVED, EndangeredNeed, FaultyLine, SettingChange, ToolDependence, Unverified
from ..losses import ConnectivityLoss, Finding, MovedGateway, ReplacedGateway
from ..pairing import DevicePair, files_by_configuration
from ..site import switch_pairs
from ..switches.link_aggregation import VPC_PLATFORM
from .addressing import parse_interface_address, without_prefix
from .cluster_lines import unverified_cluster_lines
from .combinations import VLAN_MTU
from .differences import HostDifference, Severity, Surroundings
from .firewalld import firewalld_findings, is_compared_zone
from .hook_failures import skippable_hooks
from .name_resolution import name_findings
from .proxmox_firewall import proxmox_firewall_findings
from .proxmox_inputs import proxmox_files
from .proxmox_sdn import sdn_findings, vnet_vlans
from .setting_effects import REMEDIES
from .state import HostComparison
from .validation import changed_tool_doubts, new_invalid_options

_MAX_PARSES = 60
"""The limit on the partly reverted files that are parsed to find the lines behind one difference."""
_HARMFUL = {
    "added": {Effect.RESTRICTS, Effect.INTERRUPTS},
    "removed": {Effect.ENABLES, Effect.SERVES, Effect.INTERRUPTS},
    "moved": {Effect.RESTRICTS, Effect.INTERRUPTS},
}
"""The effects with which each kind of change can remove a path."""
_INCLUDED = "the included files are not part of the input, and are assumed to change no existing interface"


def host_findings(
    pairs: Sequence[DevicePair],
    sites: tuple[Site, Site],
    inventory: Inventory,
    *,
    has_workload: bool,
    cluster: ClusterComparison | None,
    matched_bonds: Collection[tuple[str, str]],
    successors: Mapping[Card, str],
) -> Iterator[Finding]:
    """Yield the losses, the unverified changes and the assumptions for all devices except switches.

    ``sites`` holds the old and the new input. ``has_workload`` is true if both versions were simulated with
    the cluster's real traffic, and ``cluster`` is the result of simulating corosync itself. ``matched_bonds``
    holds the file and the name of each new bond whose switch ports are known to match it.
    ``successors`` holds the cards that replace other cards on equivalent switch ports.
    """
    old_site, new_site = sites
    yield from proxmox_firewall_findings(old_site, new_site)
    yield from firewalld_findings(old_site, new_site)
    yield from sdn_findings(old_site, new_site)
    yield from name_findings(old_site, new_site)

    file_of = files_by_configuration((*old_site.files, *new_site.files))
    firewall_words = _firewall_words(new_site)
    vnets = vnet_vlans(new_site)
    packet_limits = _packet_limits(pairs, inventory)
    is_routed = inventory.is_routed and not inventory.is_on_link
    for pair in pairs:
        is_switch = bool(pair.old.platform.profile)
        if pair.new.device.hooks and not pair.is_removed:
            yield from skippable_hooks(pair.old.device, pair.new.device, file_of[id(pair.new)])
        if is_switch or pair.old is pair.new:
            continue
        host_changes, cluster_changes = _split_changes(pair, new_site)
        yield from unverified_cluster_lines(
            pair.old, pair.new, cluster_changes, has_workload=has_workload, cluster=cluster
        )
        name = next(iter(possible_host_names(pair.old)), UNNAMED_HOST)
        recorded = recorded_interfaces(name, old_site).values()
        surroundings = replace(
            _surroundings(name, pair, pairs, inventory),
            firewall_words=firewall_words,
            card_names=current_card_names(name, old_site),
            recorded_addresses={interface.name: interface.addresses or () for interface in recorded},
            unplugged_cards=unplugged_cards(name, old_site),
            relabelled_cards=set(_relabelled_cards(name, pairs)),
            replaced_cards={card.name: new for card, new in successors.items() if card.host == name},
            vnets=vnets,
            packet_limits=packet_limits,
            matched_bonds={bond for source, bond in matched_bonds if source == pair.new.coverage.source},
        )
        host = _HostChange(pair, old=file_of[id(pair.old)], new=file_of[id(pair.new)])
        yield from host.findings(host_changes, surroundings, is_routed=is_routed)


def _relabelled_cards(host: str, pairs: Sequence[DevicePair]) -> Iterator[tuple[str, str]]:
    """Yield each word that is replaced in the description of a host's switch port, with its replacement."""
    for pair in pairs:
        for name, port in pair.old.device.ports.items():
            before = re.findall(r"[^\W_]+", port.description)
            after = re.findall(r"[^\W_]+", pair.new.device.ports.get(name, port).description)
            if before != after and len(before) == len(after) and names_any(port.description, [host]):
                yield from zip(before, after, strict=True)


def _firewall_words(site: Site) -> set[str]:
    """Return the words in a site's firewall rules and Proxmox VE files. Any word may name an interface."""
    lines: list[str] = []
    for file in site.files:
        for table in file.evidence.rules:
            lines += table.lines
    for proxmox_file in proxmox_files(site).values():
        lines += proxmox_file.member.lines()

    words: set[str] = set()
    for line in lines:
        words.update(re.split(r"[^\w.+*-]", line))
    return words


def _split_changes(pair: DevicePair, new_site: Site) -> tuple[list[SettingChange], list[SettingChange]]:
    """Return the changes to the interfaces of a host, and the changes to the cluster configuration."""
    # A pasted session can contain both the interfaces of a host and the cluster configuration.
    old, new = pair.old.device, pair.new.device
    interfaces = {*old.network.interfaces, *new.network.interfaces}
    has_cluster = bool(old.cluster or new.cluster)
    host_changes, cluster_changes = [], []
    for change in pair.changes:
        if is_compared_zone(change, pair, new_site):
            continue
        if has_cluster and interfaces.isdisjoint(change.setting.subjects):
            cluster_changes.append(change)
        else:
            host_changes.append(change)
    return host_changes, cluster_changes


def _surroundings(
    host: str, pair: DevicePair, pairs: Sequence[DevicePair], inventory: Inventory
) -> Surroundings:
    """Collect the facts about the other devices and the switch ports of one host."""
    other_devices = [other.new.device for other in pairs if other is not pair]
    switches = [other.new.device for other in pairs if other.new.platform.profile]

    # Without switches or a cluster configuration, the simulated network is invented.
    has_cluster = any(other.old.device.cluster for other in pairs)
    is_real = bool(switches) or has_cluster
    simulated_bridges: set[str] = set()
    if is_real and inventory.cluster_uses_multicast:
        simulated_bridges = _cluster_bridges(pair.old, inventory)

    ports = HostPorts(pair.old, inventory)
    return Surroundings(
        host=host,
        taken=_taken_addresses(host, other_devices, inventory),
        simulated_bridges=simulated_bridges,
        carried_vlans=ports.carried_vlans,
        disabled_cards=ports.disabled_cards,
        port_delays_s=ports.port_delays_s,
        routers=_routers(switches),
        old_routers=_routers([other.old.device for other in pairs if other.old.platform.profile]),
        has_cluster=has_cluster,
    )


def _routers(switches: Sequence[Device]) -> dict[str, set[tuple[str, str]]]:
    routers: dict[str, set[tuple[str, str]]] = {}
    for switch in switches:
        for name, address in ipv4_addresses(switch):
            interface = switch.routed.get(name)
            if interface is not None and not (interface.is_down or interface.acl_in):
                for text in (str(address), *interface.virtual_addresses):
                    routers.setdefault(without_prefix(text), set()).add((switch.host, interface.vrf))
    return routers


def _cluster_bridges(host: Configuration, inventory: Inventory) -> set[str]:
    """Return the bridges of a host that carry the cluster's traffic."""
    bridges = set()
    for node in inventory.cluster.nodes:
        node_uplink = uplink((host,), node.name, node.address, inventory.cluster.subnet)
        if node_uplink is not None and node_uplink.bridge is not None:
            bridges.add(node_uplink.bridge.name)
    return bridges


def _packet_limits(pairs: Sequence[DevicePair], inventory: Inventory) -> dict[int, set[int]]:
    """Return the VLANs of the ports that have each maximum packet size."""
    limits: dict[int, set[int]] = {}
    for switch_name, pair in switch_pairs(pairs).items():
        switch = pair.new.device
        resolved = switchports(switch)
        for name, port in switch.ports.items():
            group = resolved.get(port.lag) or resolved.get(name, port)
            if port.is_down or (group.is_peer_link and switch.platform == VPC_PLATFORM):
                continue
            vlans = member_vlans(group).difference(inventory.idle_trunks.get((switch_name, name), ()))
            limits.setdefault(switch.max_packet_size(port), set()).update(vlans)
    return limits


def _taken_addresses(host: str, other_devices: Sequence[Device], inventory: Inventory) -> set[str]:
    """Return the addresses of the other devices, and of the cluster's nodes other than ``host``."""
    taken: set[str] = set()
    for device in other_devices:
        taken.update(str(address.ip) for _, address in ipv4_addresses(device))
        for interface in device.network.interfaces.values():
            if interface.addresses:
                taken.update(without_prefix(address) for address in interface.addresses)
    nodes = inventory.cluster.nodes
    own_node = match_device_name(host, [node.name for node in nodes])
    for node in nodes:
        if node.name != own_node and not node.has_made_up_address:
            taken.add(node.address)
    return taken


class _HostChange:
    """The old and new configuration of one host, with the files that contain them."""

    def __init__(self, pair: DevicePair, old: InputFile, new: InputFile) -> None:
        self._pair, self._old, self._new = pair, old, new
        self._blame = Blame([old], [replace(new, name=old.name)])

    def findings(
        self, changes: Sequence[SettingChange], site: Surroundings, *, is_routed: bool
    ) -> Iterator[Finding]:
        """Yield the differences in the host's state, and the ``changes`` that the state does not reflect."""
        comparison = HostComparison(self._pair.old, self._pair.new, site)
        for difference in dict.fromkeys(comparison.differences()):
            for reported in self._report(difference, site):
                yield self._as_replaced_gateway(reported) if difference.subject == "routes" else reported

        for doubt in changed_tool_doubts(self._pair.old.device, self._pair.new.device):
            yield ToolDependence(
                file=str(self._new.path),
                interface=doubt.interface,
                reason=doubt.reason,
                code=doubt.code,
                needs_input=True,
            )

        _, pasted_output = self._pair.outputs
        for line, option in new_invalid_options(self._pair.old, self._pair.new):
            if line.number in pasted_output:
                continue
            reason = f"the value of {option} is invalid, so the option or the whole file may be rejected"
            yield self._unverified_line(line, reason)

        keeps_routers = self._keeps_routers(site)
        for change in self._unresolved(changes, comparison):
            if self._removes_recorded_address(change, site):
                continue
            finding = self._line_finding(change, changes, is_routed=is_routed)
            if keeps_routers and isinstance(finding, Unverified) and self._sets_stored_gateway(change):
                finding = MovedGateway(**asdict(finding), host_file=self._pair.new.coverage.source)
            elif self._sets_stored_gateway(change):
                finding = self._as_replaced_gateway(finding)
            yield finding

    def _as_replaced_gateway(self, finding: Finding) -> Finding:
        """Mark a doubt about the routes if they keep everything but their gateways."""
        old, new = self._pair.old, self._pair.new
        old_routes = [(route.destination, route.metric, route.source) for route in old.device.routes]
        new_routes = [(route.destination, route.metric, route.source) for route in new.device.routes]
        keeps_others = old.device.other_routes == new.device.other_routes
        is_multipath = any(route.other_gateways for route in (*old.device.routes, *new.device.routes))
        if type(finding) is Unverified and old_routes == new_routes and keeps_others and not is_multipath:
            return ReplacedGateway(**asdict(finding), host_file=new.coverage.source)
        return finding

    def _removes_recorded_address(self, change: SettingChange, site: Surroundings) -> bool:
        """Return whether a removed line lacks a prefix length, but an archive confirms the compared state."""
        if change.kind != "removed" or change.setting.code is not NoteCode.MISSING_PREFIX:
            return False
        for name in change.setting.subjects:
            interface = self._pair.old.device.network.interfaces.get(name)
            if interface is None or not interface.addresses:
                return False
            recorded = set(map(parse_interface_address, site.recorded_addresses.get(name, ())))
            if not recorded.issuperset(map(parse_interface_address, interface.addresses)):
                return False
        return bool(change.setting.subjects)

    def _keeps_routers(self, site: Surroundings) -> bool:
        """Return whether each route keeps its destination, its metric and its router."""
        old_routes, new_routes = self._pair.old.device.routes, self._pair.new.device.routes
        if len(old_routes) != len(new_routes):
            return False
        for old, new in zip(old_routes, new_routes, strict=True):
            if (old.destination, old.metric) != (new.destination, new.metric):
                return False
            if old.gateway != new.gateway and not site.is_same_router(str(old.gateway), str(new.gateway)):
                return False
        return True

    def _sets_stored_gateway(self, change: SettingChange) -> bool:
        """Return whether a changed line only sets the gateway of a route in the main table."""
        version = self._pair.old if change.kind == "removed" else self._pair.new
        line = change.setting.line
        # A route of netplan or networkd may start with its destination, on the previous line.
        routes = [route for route in version.device.routes if route.line in {line.number - 1, line.number}]
        return any(sets_only_gateway(line.text, route) for route in routes)

    def _line_finding(
        self, change: SettingChange, changes: Sequence[SettingChange], *, is_routed: bool
    ) -> Finding:
        """Classify a changed line that the state does not reflect, by the parser's rule for that line."""
        finding = change.unverified("this value is not understood" if change.setting.is_used else "")
        version = self._old if change.kind == "removed" else self._new
        file, line = version.member.locate(finding.line)
        finding = replace(finding, file=file, line=line)

        rule = self._rule(change)
        if rule is not None:
            if self._may_remove_path(change, rule, changes):
                return replace(finding, reason=rule.reason)
            return replace(finding, reason=NO_PATH_REMOVED).out_of_scope()
        if change.setting.impact is Impact.ROUTING:
            finding = replace(finding, reason="traffic between subnets is not checked")
            return finding if is_routed else finding.out_of_scope()
        if change.kind == "added" and INCLUDE.match(change.text):
            return replace(finding, reason=_INCLUDED).out_of_scope()
        return finding

    def _rule(self, change: SettingChange) -> Rule | None:
        """Return the rule that the parser has applied to a changed line, if any."""
        version = self._pair.old if change.kind == "removed" else self._pair.new
        if not version.coverage.clauses(change.setting.line):
            return None
        rule = rule_for(change.setting.clause.text)
        if rule is None:
            return None
        # A gateway or a metric is evaluated as part of its route.
        is_route = change.setting.impact is Impact.ROUTING
        is_routing_rule = rule.impact is Impact.ROUTING
        return rule if is_route == is_routing_rule else None

    def _may_remove_path(self, change: SettingChange, rule: Rule, changes: Sequence[SettingChange]) -> bool:
        """Return whether a changed line has an effect that can remove a path, according to its rule."""
        removes_service = change.kind == "removed" and rule.effect is Effect.SERVES
        if not removes_service:
            return rule.effect in _HARMFUL[change.kind]
        # A service that is added again on the same interfaces may only have a new name.
        for other in changes:
            is_same_service = other.kind == "added" and self._rule(other) is rule
            if is_same_service and other.setting.subjects == change.setting.subjects:
                return False
        return True

    def _report(self, difference: HostDifference, site: Surroundings) -> Iterator[Finding]:
        """Convert a difference to findings. If it names no lines, find them by reverting the changes."""
        if difference.severity is Severity.ASSUMED:
            code = AssumptionCode.CHANGE_OUT_OF_SCOPE
            yield code.assumption(file=str(self._new.path), reason=difference.reason)
        elif difference.lines:
            for line in difference.lines:
                yield self._unverified_line(line, difference.reason)
        elif difference.severity is Severity.LOSS:
            is_about_address = "/" in difference.subject  # Only an address has a prefix length.
            yield ConnectivityLoss(
                device=site.host,
                port=difference.interface,
                vlans=difference.vlans,
                reason=difference.reason,
                responsible=self._culprits(difference, site),
                address=difference.subject if is_about_address else "",
            )
        else:
            yield from self._unverified_culprits(difference, site)

    def _unverified_line(self, line: Line, reason: str) -> Unverified:
        """Report a line of the new configuration at its place in the user's files."""
        file, number = self._new.member.locate(line.number)
        text = quote(redacted_lines(self._pair.new.coverage).get(line.number, line.text))
        return Unverified(file=file, line=number, text=text, reason=reason)

    def _unverified_culprits(self, difference: HostDifference, site: Surroundings) -> Iterator[Unverified]:
        """Report the lines that cause a difference, or the whole file if no line can be singled out."""
        whole_file = Culprit(file=str(self._new.path), line=0, change="")
        remedy = REMEDIES.get(difference.subject, "") if site.has_cluster else ""
        kind: type[Unverified] = EndangeredNeed if remedy else Unverified
        if difference.subject == VLAN_MTU and site.has_cluster:
            kind = FaultyLine  # The files of a node are complete, so no other file raises the parent's MTU.
        for culprit in self._culprits(difference, site) or [whole_file]:
            yield kind(
                file=culprit.file,
                line=culprit.line,
                change="added" if culprit.change == "changed" else culprit.change,
                text=culprit.text,
                reason=difference.reason,
                is_lost_redundancy=difference.severity is Severity.LOST_REDUNDANCY,
                needs_input=difference.needs_input,
                remedy=remedy,
            )

    def _culprits(self, difference: HostDifference, site: Surroundings) -> tuple[Culprit, ...]:
        """Return the changed lines whose reversal removes a difference."""
        return self._blame.find(
            is_repaired=partial(self._is_repaired, difference, site),
            is_involved=lambda _file: True,
            max_trials=_MAX_PARSES,
        )

    def _is_repaired(
        self, difference: HostDifference, site: Surroundings, files: Sequence[InputFile]
    ) -> bool:
        """Return whether a partly reverted version of the host no longer has a difference."""
        configurations: list[Configuration] = []
        for file in files:
            configurations += file.configurations
        if len(configurations) != 1:
            return False
        remaining = HostComparison(self._pair.old, configurations[0], site).differences()
        return not any(map(difference.is_like, remaining))

    def _unresolved(
        self, changes: Sequence[SettingChange], comparison: HostComparison
    ) -> Iterator[SettingChange]:
        """Yield the changed lines whose effect the resolved state does not show."""
        illegible = {*_illegible(self._pair.old.device), *_illegible(self._pair.new.device)}
        resolved_includes = self._resolved_includes()
        only_renamed = _only_renamed(changes, comparison.renamed)
        moved_unused = [change for change in changes if change.kind == "moved" and not change.setting.is_used]
        for change in changes:
            setting = change.setting
            if change.kind == "moved":
                # The order of unmodelled lines, such as commands, matters only if several of them move.
                is_harmless = setting.impact is not Impact.UNMODELLED or len(moved_unused) == 1
            elif _identity(change, comparison.renamed) in only_renamed:
                is_harmless = True
            elif change.text in resolved_includes:
                is_harmless = True  # The state contains the included files.
            elif setting.impact is Impact.ON_CHANGE or self._rule(change) is not None:
                # The state does not contain this setting, but an unused interface cannot lose traffic.
                is_harmless = bool(setting.subjects) and comparison.in_use.isdisjoint(setting.subjects)
            else:
                # The state contains the setting, unless its value could not be parsed.
                is_harmless = setting.is_used and illegible.isdisjoint(setting.subjects)
            if not is_harmless:
                yield change

    def _resolved_includes(self) -> set[str]:
        """Return the include lines of both versions whose files are part of the input."""
        texts: set[str] = set()
        for file in (self._old, self._new):
            if isinstance(file.member, NetworkFiles):
                texts.update(include.text for include in file.member.includes)
        return texts


def _identity(change: SettingChange, renamed: Mapping[str, str]) -> Hashable:
    """Return a key that a setting keeps if its interface is renamed. ``renamed`` holds the new names."""
    clause = change.setting.clause
    context = tuple(renamed.get(name, name) for name in clause.context)
    return clause.text, change.setting.impact, context


def _only_renamed(changes: Sequence[SettingChange], renamed: Mapping[str, str]) -> set[Hashable]:
    """Return the keys of the settings that are added as often as they are removed, as after a renaming."""
    surplus: Counter[Hashable] = Counter()
    for change in changes:
        if change.kind == "added":
            surplus[_identity(change, renamed)] += 1
        elif change.kind == "removed":
            surplus[_identity(change, renamed)] -= 1
    return {key for key, count in surplus.items() if count == 0}


def _illegible(device: Device) -> Iterator[str]:
    """Yield the interfaces with an address or a VLAN list that is invalid or is a placeholder."""
    for name, interface in device.network.interfaces.items():
        if interface.addresses and "masked" in interface.addresses:
            yield name
    vlan_lists = {name: str(bridge.settings.get("vlans", "")) for name, bridge in device.bridges.items()}
    for name, port in (device.ports | device.lags).items():
        # The list includes the port's PVID, which may be 0 although that is not a VLAN.
        vlan_lists[name] = port.allowed.removeprefix("0,")
    for name, text in vlan_lists.items():
        if text and vlan_list(text) is None:
            yield name
