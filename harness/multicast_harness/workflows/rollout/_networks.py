"""The networks that a change must be simulated on: the cluster, and the other hosts of every changed VLAN."""

from __future__ import annotations

from collections import Counter
from collections.abc import Hashable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cached_property

from multicast_harness.ingest.configs.base.model import Port
from multicast_harness.ingest.configs.read import Configuration
from multicast_harness.ingest.draft._port_usage import Interface, interfaces
from multicast_harness.ingest.draft.evidence import Evidence, Neighbour
from multicast_harness.ingest.draft.model import Draft, ScenarioValue
from multicast_harness.ingest.draft.names import match_device_name, to_scenario_name
from multicast_harness.ingest.draft.network import draft
from multicast_harness.ingest.draft.text import network_text
from multicast_harness.workflows.rollout._inventory import Inventory, names_any
from multicast_harness.workflows.rollout._switch_differences import multicast_settings

MAX_HOSTS_PER_SWITCH = 3
"""Outside the cluster, this many ports per switch are sampled to represent the hosts of a VLAN."""

_Endpoint = tuple[str, Interface]


@dataclass(frozen=True, slots=True, kw_only=True)
class Network:
    """One network before and after the change. It represents all ``vlans``, which have equal settings."""

    vlans: tuple[int, ...]
    today: Draft
    planned: Draft
    is_cluster: bool = False

    @property
    def is_changed(self) -> bool:
        """Whether the change alters the modelled network."""
        return network_text(self.today) != network_text(self.planned)

    @property
    def loses_querier(self) -> bool:
        """Whether the change removes the last querier."""
        return _has_querier(self.today) and not _has_querier(self.planned)


def _has_querier(network: Draft) -> bool:
    for switch in network.switches:
        vlans = switch.settings.get("vlans")
        settings = vlans.get(str(network.vlan)) if isinstance(vlans, Mapping) else switch.settings
        if isinstance(settings, Mapping) and settings.get("querier"):
            return True
    return False


def flooded(network: Network) -> Network:
    """Return a network without snooping or firewalls, in which multicast reaches whatever unicast reaches."""

    def without_snooping(settings: Mapping[str, ScenarioValue]) -> Mapping[str, ScenarioValue]:
        kept = {key: value for key, value in settings.items() if key in {"profile", "mtu"}}
        vlans = settings.get("vlans")
        if isinstance(vlans, Mapping):
            return kept | {"vlans": {vlan: {"snooping": False} for vlan in vlans}}
        return kept | {"snooping": False}

    def flood(side: Draft) -> Draft:
        switches = tuple(
            replace(switch, settings=without_snooping(switch.settings)) for switch in side.switches
        )
        return replace(
            side, switches=switches, nodes=tuple(replace(node, firewall={}) for node in side.nodes)
        )

    return replace(network, today=flood(network.today), planned=flood(network.planned))


class OtherVlans:
    """Drafts the networks of the hosts that are not cluster nodes."""

    def __init__(
        self,
        inventory: Inventory,
        planned: Mapping[str, Configuration],
        neighbours: Sequence[Neighbour],
    ) -> None:
        self._inventory = inventory
        self._sides = (inventory.switches, planned)
        self._ports = [
            {name: interfaces(found.device) for name, found in side.items()} for side in self._sides
        ]
        between_switches = [
            found for found in neighbours if match_device_name(found.name, inventory.switches)
        ]
        self._evidence = Evidence(neighbours=between_switches)

    @cached_property
    def changed(self) -> list[tuple[tuple[int, ...], list[_Endpoint]]]:
        """The changed VLANs with a sample of their hosts' ports. VLANs that are alike share an entry."""
        alike: dict[Hashable, tuple[list[int], list[_Endpoint]]] = {}
        for vlan, endpoints in sorted(self._inventory.endpoints.items()):
            is_cluster = vlan == self._inventory.cluster_vlan
            if len(endpoints) < 2 or (is_cluster and not self._has_other_hosts(endpoints)):
                continue
            sample = self._sample(vlan, endpoints)
            before, after = (self._state(side, vlan, sample) for side in (0, 1))
            if before != after:
                key = _without_subnet(before), _without_subnet(after), is_cluster
                alike.setdefault(key, ([], sample))[0].append(vlan)
        return [(tuple(vlans), sample) for vlans, sample in alike.values()]

    def network(self, vlans: tuple[int, ...], sample: Sequence[_Endpoint]) -> Network:
        """Draft the first of some VLANs, with one host on each sampled port."""
        names = _host_names(sample, self._inventory.switches)
        today, planned = (
            draft(list(self._with_hosts(side, vlans[0], sample, names)), None, "", vlans[0], self._evidence)
            for side in (0, 1)
        )
        return Network(vlans=vlans, today=today, planned=planned)

    def _has_other_hosts(self, endpoints: Sequence[_Endpoint]) -> bool:
        """Whether the cluster's VLAN has hosts that the simulation of the cluster does not represent."""
        names = [node.name for node in self._inventory.cluster.nodes]
        with_nodes = [switch for switch, port in endpoints if self._leads_to(switch, port, names)]
        if not self._inventory.cluster_uses_multicast:
            return len(endpoints) > max(len(with_nodes), len(names))
        return any(switch not in with_nodes for switch, _ in endpoints)

    def _leads_to(self, switch: str, interface: Interface, names: Sequence[str]) -> bool:
        seen = self._inventory.cables.at(switch, interface.port)
        return any(name in names for name in seen) or names_any(interface.port.description, names)

    def _sample(self, vlan: int, endpoints: Sequence[_Endpoint]) -> list[_Endpoint]:
        """Choose a few ports of each switch, preferring those that leave the VLAN and those with a name."""
        counts: Counter[str] = Counter()
        sample = []
        for switch, port in sorted(
            endpoints, key=lambda e: (self._stays(vlan, *e), not e[1].port.description)
        ):
            counts[switch] += 1
            if counts[switch] <= MAX_HOSTS_PER_SWITCH:
                sample.append((switch, port))
        return sample

    def _stays(self, vlan: int, switch: str, old: Interface) -> bool:
        """Whether a host is still in the VLAN. Only a described access port is known to have one."""
        new = self._ports[1][switch].get(old.port.name)
        is_known = bool(old.port.description) and not old.is_trunk
        return not is_known or (new is not None and new.is_up and new.forwards(vlan))

    def _state(self, side: int, vlan: int, sample: Sequence[_Endpoint]) -> tuple[tuple[str, object], ...]:
        """Return everything that the draft of a VLAN depends on."""
        state: list[tuple[str, object]] = []
        for switch, configuration in self._sides[side].items():
            settings = multicast_settings(configuration.device, vlan)
            state.extend((f"{switch} {key}", value) for key, value in sorted(settings.items()))
        for switch, name in sorted(self._inventory.link_ports):
            port = self._ports[side][switch].get(name)
            state.append((f"{switch} {name}", port is not None and port.forwards(vlan)))
        state.extend((f"{s} {port.port.name}", side == 0 or self._stays(vlan, s, port)) for s, port in sample)
        return tuple(state)

    def _with_hosts(
        self, side: int, vlan: int, sample: Sequence[_Endpoint], names: Sequence[str]
    ) -> Iterator[Configuration]:
        """Yield the switches with only their links and the sampled ports, which become access ports."""
        for switch, configuration in self._sides[side].items():
            device = configuration.device
            links = {name for owner, name in self._inventory.link_ports if owner == switch}
            ports = {name: port for name, port in device.ports.items() if name in links or port.lag in links}
            for (owner, old), host in zip(sample, names, strict=True):
                if owner == switch and (side == 0 or self._stays(vlan, owner, old)):
                    ports[old.port.name] = Port(
                        name=old.port.name, mode="access", vlan=vlan, description=host
                    )
            lags = {name: lag for name, lag in device.lags.items() if name in links}
            yield replace(configuration, device=replace(device, host=switch, ports=ports, lags=lags))


def _without_subnet(state: Sequence[tuple[str, object]]) -> Hashable:
    """Reduce addresses to their last octet, which decides a querier election within one subnet."""
    return tuple(
        (key, str(value).rpartition(".")[2] if key.endswith("address") else value) for key, value in state
    )


def _host_names(sample: Sequence[_Endpoint], switches: Mapping[str, object]) -> list[str]:
    """Name each host after the first word of its port's description, or after the port."""
    described = [
        to_scenario_name("".join(port.port.description.split()[:1]).replace(".", "-")) for _, port in sample
    ]
    counts = Counter(name.lower() for name in (*described, *switches))
    return [
        name
        if name and counts[name.lower()] == 1
        else to_scenario_name(f"{switch}-{port.port.name}".replace(".", "-"))
        for name, (switch, port) in zip(described, sample, strict=True)
    ]
