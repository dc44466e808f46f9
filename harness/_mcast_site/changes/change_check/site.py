"""The configurations of all devices at a site, either before or after a configuration change.

This module also applies the indirect effects of a change, such as ports that BPDU guard disables.
"""

import re
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace

from _mcast.config.cluster import ClusterConfig
from _mcast_site.ingest.cluster_inputs.config_copies import choose_cluster
from _mcast_site.ingest.configs.read import Configuration
from _mcast_site.ingest.draft.evidence import Evidence
from _mcast_site.ingest.draft.measured_profiles import MeasuredSwitch, with_flooding, with_measured_profiles
from _mcast_site.ingest.draft.model import Draft, DraftNode
from _mcast_site.ingest.draft.network import draft
from _mcast_site.ingest.draft.progress import named_switches
from _mcast_site.ingest.draft.redaction import redact_draft
from _mcast_site.ingest.draft.repair import fit_to_scenario
from _mcast_site.ingest.file_parser import InputFile
from _mcast_site.ingest.load import Site
from _mcast_site.model.devices import Device, Port, Vlan
from _mcast_site.model.neighbours import DiscoveredNeighbour, discover_links
from _mcast_site.model.switch_settings.features import WHOLE_SWITCH
from .pairing import DevicePair

_LISTS_ALL_PORTS = frozenset({"junos", "junos-els", "routeros"})
"""The platforms on which a port forwards nothing unless the configuration mentions it."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Deployment:
    """The configurations of all devices at a site, either before or after a configuration change.

    ``outages`` maps a (switch, VLAN) pair to the reason why ports or VLANs were taken out of service. A VLAN
    of None stands for all VLANs.
    """

    switches: Mapping[str, Configuration]
    hosts: Sequence[Configuration]
    cluster: ClusterConfig | None
    evidence: Evidence
    outages: Mapping[tuple[str, int | None], str] = field(default_factory=dict)
    measured: Mapping[str, MeasuredSwitch] = field(default_factory=dict)
    flooded_vlans: frozenset[int] = frozenset()
    """The VLANs that the switches flood while they have no querier, whatever their profiles specify."""
    earlier_cluster: ClusterConfig | None = None
    """The cluster configuration before the change, if the change removes or replaces the first link."""

    @property
    def devices(self) -> dict[str, Device]:
        """The parsed switches by name."""
        return {name: configuration.device for name, configuration in self.switches.items()}

    def with_filters_of(self, other: Deployment) -> Deployment:
        """Return a copy of the site's configurations that uses the access lists and IGMP filters from
        ``other``.
        """
        switches = {}
        for name, configuration in self.switches.items():
            device = _with_filters(configuration.device, other.switches[name].device)
            switches[name] = replace(configuration, device=device)
        return replace(self, switches=switches)

    def draft(self, vlan: int | None, cabled: Draft | None = None, hosts: Sequence[DraftNode] = ()) -> Draft:
        """Build a draft scenario of the cluster's network from the site's configurations.

        If ``cabled`` is given, the links of that earlier draft are reused. ``hosts`` lists additional hosts
        to include.
        """
        cluster = self.earlier_cluster or self.cluster  # Both sites must have the same first link.
        configurations = [*self.switches.values(), *self.hosts]
        raw = draft(
            configurations,
            cluster,
            cluster.text if cluster else "",
            vlan,
            self.evidence,
            cabling=None if cabled is None else cabled.cabling,
            hosts=hosts,
            network_only=True,
            only_link=0,
        )
        redacted = redact_draft(raw, configurations)
        valid = fit_to_scenario(redacted, configurations)
        settings = {switch.name: switch.settings for switch in valid.switches}
        settings = with_flooding(settings, self.switches, self.flooded_vlans)
        switches = tuple(replace(switch, settings=settings[switch.name]) for switch in valid.switches)
        return with_measured_profiles(replace(valid, switches=switches), self.measured)


def _with_filters(device: Device, source: Device) -> Device:
    """Return a copy of a switch that has the access lists and IGMP filters of ``source``."""
    if device is source:
        return device
    routed = {}
    for name, interface in device.routed.items():
        unfiltered = replace(interface, acl_in="", acl_out="")
        filters = source.routed.get(name, unfiltered)
        routed[name] = replace(interface, acl_in=filters.acl_in, acl_out=filters.acl_out)
    return replace(
        device,
        acls=source.acls,
        ports={name: _port_with_filters(port, source) for name, port in device.ports.items()},
        lags={name: _port_with_filters(lag, source) for name, lag in device.lags.items()},
        routed=routed,
    )


def _port_with_filters(port: Port, source: Device) -> Port:
    source_port = source.ports.get(port.name) or source.lags.get(port.name) or Port(name=port.name)
    return replace(
        port,
        acl_in=source_port.acl_in,
        acl_out=source_port.acl_out,
        refused_groups=source_port.refused_groups,
    )


def switch_pairs(devices: Iterable[DevicePair]) -> dict[str, DevicePair]:
    """Return the old and new configurations of each switch, keyed by the switch's old name."""
    switches = [pair for pair in devices if pair.old.platform.profile]
    names = named_switches(pair.old for pair in switches)
    return dict(zip(names, switches, strict=True))


def current_site(devices: Sequence[DevicePair], old: Site, new: Sequence[InputFile]) -> Deployment:
    """Return the configurations of all devices before the configuration change.

    Neighbour tables in the new files also apply to ports for which the old files list no neighbour.
    """
    hosts = [pair.old for pair in devices if not pair.old.platform.profile]
    identified = old.identify(hosts, _cluster(old.files), _evidence(old.files, new))
    switches = {name: pair.old for name, pair in switch_pairs(devices).items()}
    return Deployment(
        switches=switches,
        hosts=identified.devices,
        cluster=identified.cluster,
        evidence=identified.evidence,
        measured=old.measured,
    )


def planned_site(
    devices: Sequence[DevicePair],
    old: Sequence[InputFile],
    new: Sequence[InputFile],
    links: Iterable[tuple[tuple[str, str], ...]],
    loaded: Site,
) -> Deployment:
    """Return the configurations of all devices after the configuration change.

    ``links`` holds the (switch, port) pairs at both ends of each link. ``loaded`` is the site from which the
    ``new`` files are derived.
    """
    pairs = switch_pairs(devices)
    disabled, outages = _indirect_outages(pairs, links)
    switches = {name: _with_old_ports(name, pair, disabled[name]) for name, pair in pairs.items()}
    hosts = [pair.new for pair in devices if not pair.old.platform.profile]
    evidence = _evidence(new, old)

    # A cluster that exists only after the change has no traffic to lose.
    old_cluster = _cluster(old)
    new_cluster = None
    if old_cluster is not None:
        new_cluster = _cluster(new) or old_cluster
    identified = loaded.identify(hosts, new_cluster, evidence)

    # If the change removes or replaces the first link, both sites are drafted with the old first link.
    earlier_cluster = None
    if _has_other_first_link(old_cluster, identified.cluster):
        earlier_cluster = loaded.identify(hosts, old_cluster, evidence).cluster
    return Deployment(
        switches=_without_moved_neighbours(switches, old, evidence),
        hosts=identified.devices,
        cluster=identified.cluster,
        evidence=identified.evidence,
        outages=outages,
        measured=loaded.measured,
        earlier_cluster=earlier_cluster,
    )


def _has_other_first_link(old: ClusterConfig | None, new: ClusterConfig | None) -> bool:
    if old is None or new is None:
        return False
    return old.knet.links[0].number != new.knet.links[0].number


def _indirect_outages(
    pairs: Mapping[str, DevicePair], links: Iterable[tuple[tuple[str, str], ...]]
) -> tuple[dict[str, set[str]], dict[tuple[str, int | None], str]]:
    """Return the ports of each switch that a change disables indirectly, and ``Deployment.outages``."""
    disabled: dict[str, set[str]] = {name: set() for name in pairs}
    outages: dict[tuple[str, int | None], str] = {}
    for first, second in links:
        for (switch, port), (neighbour, _) in ((first, second), (second, first)):
            if switch not in pairs or neighbour not in pairs:
                continue
            if _trips_bpdu_guard(pairs[switch], port, pairs[neighbour]):
                disabled[switch].add(port)
                reason = f"BPDU guard disables {port} on {switch} when {neighbour} sends a BPDU"
                outages[switch, None] = reason
    for name, pair in pairs.items():
        for vlan in _deleted_vlans(pair):
            outages[name, vlan] = f"VLAN {vlan} no longer exists on {name}"
        if pair.is_removed:
            disabled[name] = {*pair.old.device.ports, *pair.old.device.lags}
            outages[name, None] = (
                f"{name} has no configuration after the change, because its file is missing or empty"
            )
    return disabled, outages


def _cluster(files: Sequence[InputFile]) -> ClusterConfig | None:
    chosen = choose_cluster(files)
    return chosen.cluster if chosen else None


def _evidence(files: Sequence[InputFile], others: Sequence[InputFile]) -> Evidence:
    """Collect the neighbour table entries and firewall rules from ``files``.

    Neighbour entries from ``others`` are added unless they conflict with an entry from ``files``.
    """
    own = _merged_evidence(files)
    claimed: set[tuple[str, ...]] = set()
    for neighbour in own.neighbours:
        claimed |= _claimed_ends(neighbour)
    for neighbour in _merged_evidence(others).neighbours:
        if claimed.isdisjoint(_claimed_ends(neighbour)):
            own.neighbours.append(neighbour)
    return Evidence(neighbours=own.neighbours, rules=own.rules)


def _merged_evidence(files: Sequence[InputFile]) -> Evidence:
    evidence = Evidence()
    for file in files:
        evidence.add(file.evidence)
    return evidence


def _claimed_ends(neighbour: DiscoveredNeighbour) -> set[tuple[str, ...]]:
    """Return a key for each end of a cable. Two table entries conflict if they share a key."""
    # A table that does not name its device is identified by its file name.
    owner = neighbour.host or re.split(r"[/\\]", neighbour.source)[-1]
    near_end = ("port", owner, neighbour.port)
    far_end = ("neighbour", neighbour.name, neighbour.far_port or owner)
    return {near_end, far_end}


def _without_moved_neighbours(
    switches: dict[str, Configuration], old: Sequence[InputFile], evidence: Evidence
) -> dict[str, Configuration]:
    """Return the switches without the description of each port whose neighbour has moved.

    Only a new neighbour table shows such a move.
    """
    switches = dict(switches)
    current = {(entry.host, entry.port, entry.name) for entry in evidence.neighbours}
    earlier = _merged_evidence(old).neighbours
    moved = [entry for entry in earlier if (entry.host, entry.port, entry.name) not in current]
    devices = {name: configuration.device for name, configuration in switches.items()}
    for cable in discover_links(devices, moved, {}).cables:
        configuration, port = switches[cable.here.name], cable.here.port
        if port is None or port.name not in configuration.device.ports:
            continue
        ports = configuration.device.ports | {port.name: replace(port, description="")}
        switches[cable.here.name] = replace(configuration, device=replace(configuration.device, ports=ports))
    return switches


def _trips_bpdu_guard(pair: DevicePair, port: str, neighbour: DevicePair) -> bool:
    """Whether a change enables BPDU guard on a link to a switch that runs a spanning tree."""
    if pair.old is pair.new:
        return False
    port_and_lag = {port}
    if port in pair.new.device.ports:
        port_and_lag.add(pair.new.device.ports[port].lag)
    newly_guarded = pair.new.device.scopes.bpdu_guards - pair.old.device.scopes.bpdu_guards - {WHOLE_SWITCH}
    if port_and_lag.isdisjoint(newly_guarded):
        return False
    return not neighbour.new.device.scopes.silent_ports


def _deleted_vlans(pair: DevicePair) -> list[int]:
    """Return the VLANs that a switch's old configuration declares and its new configuration omits.

    A VLAN is included only if the new configuration alone does not show whether the VLAN exists.
    """
    return [vlan for vlan in pair.old.device.vlans if pair.new.device.has_vlan(vlan) is None]


def _with_old_ports(name: str, pair: DevicePair, disabled: Collection[str]) -> Configuration:
    """Return a switch's new configuration under the switch's old name, with removed ports filled in.

    Renamed ports and LAGs keep their old names. A port that is no longer configured gets default settings. A
    LAG or VLAN that is no longer configured is marked as down.
    """
    if pair.old is pair.new and not disabled:
        return pair.new
    old = pair.old.device
    new = _renamed(pair.new.device, pair.old_names)
    # A port or LAG that has become a routed interface is not missing.
    old_ports = [port for port in old.ports if port not in new.routed]
    old_lags = [lag for lag in old.lags if lag not in new.routed]
    is_default_down = new.platform in _LISTS_ALL_PORTS
    default_ports = {port: Port(name=port, is_down=is_default_down) for port in old_ports}
    default_lags = {lag: Port(name=lag, is_down=True) for lag in old_lags}
    deleted_vlans = {vlan: Vlan(number=vlan, is_down=True) for vlan in _deleted_vlans(pair)}

    device = replace(
        new,
        host=old.host or name,
        ports=_shut_down(default_ports | new.ports, disabled),
        lags=_shut_down(default_lags | new.lags, disabled),
        vlans=new.vlans | deleted_vlans,
    )
    return replace(pair.new, device=device)


def _shut_down(ports: dict[str, Port], names: Collection[str]) -> dict[str, Port]:
    """Return a copy of some ports in which those with the given names are down."""
    return ports | {name: replace(ports[name], is_down=True) for name in names if name in ports}


def _renamed(device: Device, names: Mapping[str, str]) -> Device:
    """Return a copy of a switch in which the ports and LAGs have other names."""
    if not names:
        return device

    def rename(name: str) -> str:
        return names.get(name, name)

    def rename_ports(ports: Mapping[str, Port]) -> dict[str, Port]:
        renamed = {}
        for name, port in ports.items():
            members = [rename(member) for member in port.members]
            renamed[rename(name)] = replace(port, name=rename(name), lag=rename(port.lag), members=members)
        return renamed

    routed = {}
    for name, interface in device.routed.items():
        routed[rename(name)] = replace(interface, name=rename(name), parent=rename(interface.parent))
    bridges = {}
    for name, bridge in device.bridges.items():
        bridges[name] = replace(bridge, ports=[rename(port) for port in bridge.ports])
    return replace(
        device,
        ports=rename_ports(device.ports),
        lags=rename_ports(device.lags),
        routed=routed,
        bridges=bridges,
    )
