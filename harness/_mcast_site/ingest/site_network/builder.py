"""Transcribe the switches and cables of a site into the network of a scenario.

The builder copies settings and never evaluates them: the planner decides which ports forward. A card or a
link whose port is unknown gets a matching port, which accepts whatever its peer sends.
"""

from collections import Counter
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast_site.model.devices import Device
from _mcast_site.model.port_index import PortIndex, untagged_vlan
from _mcast_site.model.port_vlans import DEFAULT_VLAN
from ..configs.switches.routeros_vlans import with_only_bridge
from ..draft.model import DraftLink, forms_loop
from ..draft.switches.connected import ConnectedSwitches
from ..draft.switches.spanning_tree import LOOP_REASON, TreeTranscriber
from .hosts import Bundling, PhysicalUplink
from .switches import SiteSwitch
from .wiring import STAND_IN, Cable, Card, SwitchLink, lag_bundling

MAX_MTU = 16000
"""The MTU of a matching port, which exceeds that of any Ethernet card."""
_STAND_IN_PROFILE = "rfc-4541"
_Entry = dict[str, Any]
_End = tuple[str, str]


@dataclass(frozen=True, slots=True, kw_only=True)
class SiteLayout:
    """The switches of a site and their cables. The network is built for the ``vlans`` only.

    ``uplinks`` holds the bond or single card that each card in use belongs to. ``cables`` may also list
    cards that are not in use.
    """

    switches: Mapping[str, SiteSwitch]
    cables: Mapping[Card, Cable]
    uplinks: Mapping[Card, PhysicalUplink]
    links: Sequence[SwitchLink]
    mlag_peers: Mapping[str, str]
    vlans: Collection[int]
    multicast_cards: Collection[Card] = ()
    """The cards that carry the cluster's multicast."""

    def device(self, name: str) -> Device:
        """Return a switch with the multicast settings of the bridge that connects the cluster."""
        switch = self.switches[name]
        bridges = set()
        for card in self.multicast_cards:
            cable = self.cables.get(card)
            if cable is not None and cable.switch == name and cable.port:
                bridges.add(switch.group(cable.port).bridge)
        if len(bridges) != 1:
            return switch.device
        # The other bridges still connect their ports.
        return replace(with_only_bridge(switch.device, bridges.pop()), bridges=switch.device.bridges)


@dataclass(slots=True, kw_only=True)
class SiteNetwork:
    """The ``switches`` and ``links`` of a scenario, and the port of each card, such as ``sw1:Gi1/0/1``."""

    switches: dict[str, _Entry] = field(default_factory=dict)
    links: list[list[str]] = field(default_factory=list)
    ports: dict[Card, str] = field(default_factory=dict)
    has_loop: bool = False
    """Whether the scenario needs a spanning tree."""
    assumptions: list[Assumption] = field(default_factory=list)
    connected: ConnectedSwitches | None = None
    """The input of the transcription, which lists the ports in use."""


def build_network(layout: SiteLayout) -> SiteNetwork:
    """Return the network of a layout. It includes the stand-in switch if any cable leads to it."""
    return _Builder(layout).build()


class _Builder:
    def __init__(self, layout: SiteLayout) -> None:
        self._layout = layout
        ports = {name: switch.ports for name, switch in layout.switches.items()}
        self._index = PortIndex({name: layout.device(name) for name in layout.switches}, ports)
        self._network = SiteNetwork()
        self._connected: dict[str, dict[str, None]] = {name: {} for name in layout.switches}
        self._taken: set[_End] = set()
        self._matching_ports: dict[str, dict[str, _Entry]] = {}
        self._peer_bundling: dict[_End, Bundling] = {}
        """The link aggregation of the device at the far end of each port or LAG."""

    def build(self) -> SiteNetwork:
        layout, network = self._layout, self._network
        links = self._connect_switches()
        # Two cards can claim one port, for example after a card has been renamed. The card in use gets it.
        for card in sorted(layout.cables, key=lambda card: card not in layout.uplinks):
            self._connect_card(card, layout.cables[card])
        self._transcribe([link for link in links if STAND_IN not in link.between])
        if STAND_IN in self._matching_ports:
            network.switches[STAND_IN] = stand_in_switch(layout.vlans)
        for switch, ports in self._matching_ports.items():
            entry = network.switches[switch]
            entry["ports"] = {**entry.get("ports", {}), **ports}
        network.has_loop = forms_loop(links)
        return network

    # --- cables ---------------------------------------------------------------------------------------------

    def _connect_card(self, card: Card, cable: Cable) -> None:
        uplink = self._layout.uplinks.get(card)
        bundling = Bundling.NONE if uplink is None else uplink.bundling
        if cable.port and (cable.switch, cable.port) not in self._taken:
            self._use_port(cable.switch, cable.port, bundling)
            self._network.ports[card] = f"{cable.switch}:{cable.port}"
            return
        name = f"to-{card.host}-{card.name}"
        if cable.port:
            self._matching_ports.setdefault(cable.switch, {})[name] = {"state": "down"}
        else:
            lag = f"lag-{card.host}-{uplink.name}" if uplink is not None else ""
            self._add_matching_port((cable.switch, name), cable.vlan, bundling, lag)
        self._network.ports[card] = f"{cable.switch}:{name}"

    def _connect_switches(self) -> list[DraftLink]:
        """Add the links between the switches, and return them with their known ports."""
        links = []
        bundled: set[object] = set()
        for link in self._layout.links:
            near, far = link.ends
            self._network.links.append([self._link_end(near, far), self._link_end(far, near)])
            groups = {self._bundle(*end) for end in link.ends if end[1]}
            is_bundled = not bundled.isdisjoint(groups)
            links.append(DraftLink(between=(near[0], far[0]), ports=(near[1], far[1]), is_bundled=is_bundled))
            bundled |= groups
        return links

    def _link_end(self, end: _End, peer: _End) -> str:
        switch, port = end
        bundling = Bundling.NONE
        native: int | None = DEFAULT_VLAN
        if peer[1]:
            peer_port = self._index.group(*peer)
            bundling, native = lag_bundling(peer_port), untagged_vlan(peer_port)
        if port:
            self._use_port(switch, port, bundling)
            return f"{switch}:{port}"
        name = f"to-{peer[0]}-{len(self._network.links) + 1}"
        lag = f"lag-{peer[0]}-{self._index.group(*peer).name}"
        self._add_matching_port((switch, name), native, bundling, lag)
        return f"{switch}:{name}"

    def _bundle(self, switch: str, port: str) -> object:
        """Return a value that is equal for the members of a LAG, also across an MLAG pair."""
        group, peer = self._index.group(switch, port), self._layout.mlag_peers.get(switch)
        if group.mlag is not None and peer:
            return frozenset((switch, peer)), group.mlag
        return switch, group.name

    def _use_port(self, switch: str, port: str, peer_bundling: Bundling) -> None:
        group = self._index.group(switch, port).name
        self._taken.add((switch, port))
        self._connected[switch][group] = None
        self._peer_bundling[switch, group] = peer_bundling

    def _add_matching_port(self, end: _End, native: int | None, bundling: Bundling, lag: str) -> None:
        """Add a trunk for all VLANs. If the peer aggregates its links, the port is a member of ``lag``."""
        switch, name = end
        ports = self._matching_ports.setdefault(switch, {})
        trunk: _Entry = {"mode": "trunk", "native": native or "none", "mtu": MAX_MTU, "portfast": True}
        if bundling is Bundling.NONE:
            ports[name] = trunk
            return
        if bundling is Bundling.LACP:
            trunk |= {"lacp": "active", "lacp_rate": "fast"}
        ports.setdefault(lag, trunk | {"members": []})["members"].append(name)

    # --- switches -------------------------------------------------------------------------------------------

    def _transcribe(self, links: Sequence[DraftLink]) -> None:
        layout = self._layout
        sources = {}
        for name, switch in layout.switches.items():
            sources[name] = {subject: part.coverage.source for subject, part in switch.parts.items()}
        connected = ConnectedSwitches(
            configurations={name: switch.configuration for name, switch in layout.switches.items()},
            index=self._index,
            connected=self._connected,
            links=links,
            mlag_peers=layout.mlag_peers,
            has_unnamed_ports=False,
            sources=sources,
        )
        self._network.connected = connected
        trees = TreeTranscriber(connected, layout.vlans)
        for name, switch in layout.switches.items():
            # A suspended VLAN is transcribed with its state.
            vlans = [vlan for vlan in layout.vlans if vlan in switch.device.vlans or switch.has_vlan(vlan)]
            entry = _editable(
                trees.entry(name, vlans, self._connected[name], switch.device.max_packet_size())
            )
            self._complete_lags(name, entry)
            if peer := layout.mlag_peers.get(name):
                entry["mlag_peer"] = peer
            self._network.switches[name] = entry
        _remove_shared_addresses(self._network.switches.values())
        if loop := trees.unprotected_loop():
            source = layout.switches[loop[0].between[0]].configuration.coverage.source
            self._network.assumptions.append(
                AssumptionCode.SWITCH_PORT.assumption(file=source, reason=LOOP_REASON)
            )

    def _complete_lags(self, switch: str, entry: _Entry) -> None:
        """Give each LAG whose configuration does not specify a mode the mode of its peer."""
        for name in self._connected[switch]:
            port = self._index.port(switch, name)
            if port.members and not port.lacp and self._peer_bundling[switch, name] is not Bundling.STATIC:
                entry["ports"][name]["lacp"] = "active"


def stand_in_switch(vlans: Collection[int]) -> _Entry:
    """Return a switch that forwards every frame, so that it cannot be the cause of a failure."""
    return {
        "profile": _STAND_IN_PROFILE,
        "snooping": False,
        "mld": {"snooping": False},
        "mtu": MAX_MTU,
        "vlans": {str(vlan): {} for vlan in sorted(vlans)},
    }


def _remove_shared_addresses(switches: Collection[_Entry]) -> None:
    """Remove the addresses that several switches have, such as anycast gateways, as a scenario requires."""
    vlans = [vlan for switch in switches for vlan in switch["vlans"].values()]
    counts = Counter(vlan.get("address") for vlan in vlans)
    for vlan in vlans:
        if counts[vlan.get("address")] > 1:
            vlan.pop("address", None)


def _editable(value: Any) -> Any:
    """Return a copy of a transcribed value that consists of dictionaries and lists."""
    if isinstance(value, Mapping):
        return {key: _editable(item) for key, item in value.items()}
    if isinstance(value, tuple):
        return [_editable(item) for item in value]
    return value
