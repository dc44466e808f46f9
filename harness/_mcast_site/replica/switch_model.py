"""Build the switches of a replica, and a model in which the planner can evaluate their ports.

The planner cannot tell which tags a restored host sends. The model therefore has ordinary nodes on the same
ports. It serves to validate the switches, to list their suspects and to derive the commands of a fix.
"""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from _mcast.assumptions import Assumption
from _mcast.scenario.loader import LoadedVariant, load
from _mcast.scenario.variant_merging import BASE
from _mcast.testing.scenario_data import dump_scenario, scenario_sections
from ..ingest.draft.model import Draft, DraftLink, DraftNode, DraftSwitch
from ..ingest.draft.text import scenario_text
from ..ingest.load import Site
from ..ingest.site_network.assumptions import guessed_links, guessed_ports, ignored_settings
from ..ingest.site_network.builder import SiteNetwork, build_network
from ..ingest.site_network.hosts import Bundling
from ..ingest.site_network.wiring import Card
from ..ingest.valid_draft import valid_draft, with_profiles
from ..model.devices import STANDARD_MTU
from .cabling import Endpoint, ReplicaCabling

End = tuple[str, str]
"""A switch and one of its ports."""
_FILE = Path("replica.scenario.yaml")
_BOND_MODES = {Bundling.LACP: "802.3ad", Bundling.STATIC: "balance-xor", Bundling.NONE: "active-backup"}


@dataclass(frozen=True, slots=True, kw_only=True)
class SwitchModel:
    """The site's switches in a replica.

    ``network`` is a scenario's network section without the nodes. ``ports`` holds the port of each card, such
    as ``sw1:Gi1/0/1``, which is a matching port if the real one is unknown. ``variant`` is the model.
    """

    cabling: ReplicaCabling
    network: Mapping[str, Any]
    ports: Mapping[Card, str]
    variant: LoadedVariant
    assumptions: tuple[Assumption, ...]

    @property
    def has_lacp(self) -> bool:
        """Whether a card is known to be connected to a port-channel that negotiates with LACP."""
        return any(self.settings(card).get("lacp") in {"active", "passive"} for card in self.ports)

    def real_port(self, card: Card) -> End | None:
        """Return the port of a card, or None if the port is unknown."""
        cable = self.cabling.layout.cables.get(card)
        if cable is None or not cable.port:
            return None
        return cable.switch, cable.port

    def settings(self, card: Card) -> dict[str, Any]:
        """Return the settings of a card's real port, together with those of its port-channel."""
        end = self.real_port(card)
        if end is None:
            return {}
        switch, name = end
        ports = self.network["switches"][switch]["ports"]
        group = self.cabling.layout.switches[switch].group(name).name
        return {**ports.get(group, {}), **ports.get(name, {})}

    def is_configured(self, end: End) -> bool:
        """Return whether a port or port-channel of the model exists on the real switch."""
        switch, port = end
        if port in self.cabling.layout.switches[switch].ports:
            return True
        return any(self.real_port(card) == end for card in self.ports)


def model_switches(site: Site, cabling: ReplicaCabling) -> SwitchModel:
    """Return the switches without the values that a lab rejects. Raises HarnessError."""
    network = build_network(cabling.layout)
    validated = valid_draft(_draft(cabling, network), site.devices)
    draft = with_profiles(validated, site.measured).draft
    # Writing the draft and loading it again yields its settings in the form of a scenario.
    loaded = load(_FILE, text=scenario_text(draft, (), max_speed=1)).variant(BASE)
    modelled: Any = scenario_sections(loaded)["network"]
    section = {
        "spanning_tree": modelled.get("spanning_tree"),
        "switches": modelled.get("switches"),
        "links": network.links,
    }
    if any(endpoint.address.version == 6 for endpoint in cabling.endpoints):
        # The planner evaluates the MLD settings only if a node uses IPv6.
        modelled["nodes"][draft.nodes[0].name]["mld_version"] = 2
    scenario = {"scenario": "A replica", "source": "mcast diagnose", "duration": "1s", "network": modelled}
    return SwitchModel(
        cabling=cabling,
        network=section,
        ports=network.ports,
        variant=load(_FILE, text=dump_scenario(scenario)).variant(BASE),
        assumptions=_without_host_assumptions(draft, site, cabling),
    )


def _without_host_assumptions(draft: Draft, site: Site, cabling: ReplicaCabling) -> tuple[Assumption, ...]:
    """Return the assumptions of a draft, except those that cite the configuration of a host.

    The replica restores the hosts itself, so a value that was removed from a modelled node does not matter.
    """
    switch_files = {switch.configuration.coverage.source for switch in cabling.layout.switches.values()}
    device_files = {configuration.coverage.source for configuration in site.devices}
    host_files = device_files - switch_files
    return tuple(entry for entry in draft.assumptions if entry.file not in host_files)


def _draft(cabling: ReplicaCabling, network: SiteNetwork) -> Draft:
    """Return the draft of the model. Its VLAN and its subnet are those of the application's first link."""
    switches = []
    for name, entry in network.switches.items():
        title = cabling.layout.switches[name].configuration.platform.title
        switches.append(DraftSwitch(name=name, title=title, settings=_with_tuples(entry)))
    links = []
    for link in network.links:
        near_end, far_end = link
        near, near_port = _split(near_end)
        far, far_port = _split(far_end)
        # The builder has already decided whether the links form a loop.
        links.append(
            DraftLink(between=(near, far), ports=(near_port, far_port), is_bundled=not network.has_loop)
        )
    first = min(cabling.endpoints, key=lambda endpoint: endpoint.link)
    return Draft(
        vlan=cabling.vlans[first.link],
        why_vlan="",
        subnet=str(first.address.network) if first.address.version == 4 else "",
        switches=tuple(switches),
        nodes=tuple(_nodes(cabling, network)),
        links=tuple(links),
        cluster="",
        tests_failover=False,
        assumptions=tuple(_assumptions(cabling, network)),
    )


def _nodes(cabling: ReplicaCabling, network: SiteNetwork) -> Iterator[DraftNode]:
    """Yield a node for each physical host, with one interface for each of its uplinks and VLAN tags."""
    interfaces: dict[str, dict[object, DraftNode]] = {}
    for endpoint in sorted(cabling.endpoints, key=lambda endpoint: endpoint.link):
        of_host = interfaces.setdefault(endpoint.host, {})
        # Several links or guests can share an uplink and a tag. The first of them defines the interface.
        key = (endpoint.uplink, endpoint.tag)
        if key not in of_host:
            of_host[key] = replace(_interface(endpoint, network), nic=f"eth{len(of_host)}")
    for of_host in interfaces.values():
        first, *others = of_host.values()
        yield replace(first, nics=tuple(others))


def _interface(endpoint: Endpoint, network: SiteNetwork) -> DraftNode:
    """Return the interface of the model that has the ports, the tag and the address of an endpoint."""
    ports = tuple(network.ports[card] for card in endpoint.cards)
    switch, port = _split(ports[0])
    interface = DraftNode(
        name=endpoint.host,
        on=switch,
        port=port,
        vlan=endpoint.tag or None,
        tagged=bool(endpoint.tag),
        mtu=None if endpoint.mtu == STANDARD_MTU else endpoint.mtu,
    )
    if len(ports) > 1:
        interface = replace(interface, bond={"mode": _BOND_MODES[endpoint.uplink.bundling], "on": ports})
    if endpoint.address.version == 4:
        address = endpoint.address
        interface = replace(interface, address=str(address.ip), prefix_length=address.network.prefixlen)
    return interface


def _assumptions(cabling: ReplicaCabling, network: SiteNetwork) -> Iterator[Assumption]:
    """Yield the settings that the model ignores, and the ports and links that it has guessed."""
    layout = cabling.layout
    used_switches = [cable.switch for cable in layout.cables.values()]
    source = layout.switches[used_switches[0]].configuration.coverage.source
    distinct_vlans = dict.fromkeys(cabling.vlans.values())
    yield from ignored_settings(layout, network, distinct_vlans)
    yield from network.assumptions
    yield from guessed_ports(layout.cables, source)
    spans_several_switches = len(set(used_switches)) > 1
    if spans_several_switches:
        yield from guessed_links(layout.links, source)


def _split(end: str) -> End:
    switch, _, port = end.partition(":")
    return switch, port


def _with_tuples(value: Any) -> Any:
    """Return a value of the builder in the immutable form that a draft requires."""
    if isinstance(value, Mapping):
        return {key: _with_tuples(item) for key, item in value.items()}
    if isinstance(value, list):
        return tuple(map(_with_tuples, value))
    return value
