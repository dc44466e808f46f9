"""Split the placeholder switch of a site without switch configurations, to fit the groups in its logs."""

from typing import Any

from _mcast.scenario.source import Data
from _mcast.testing.scenario_data import scenario_sections
from _mcast.testing.trial import Edit
from .network import ReplayNetwork
from .outcome import IncidentOutcome


def with_link_between_groups(network: ReplayNetwork, logged: IncidentOutcome) -> ReplayNetwork:
    """Return a network in which two groups of nodes that lost each other are on two switches.

    The network is unchanged if its switches are known, or if a single node's link can explain the losses.
    """
    switches = network.inventory.switches
    if network.site.switches or len(switches) != 1 or not logged.witnesses:
        return network
    witness = min(logged.witnesses)
    lost = {node for loss in logged.losses if witness in loss.nodes for node in loss.nodes} - {witness}
    if not 1 < len(lost) < len(network.cluster.hosts) - 1:
        return network
    old, new = switches[0], f"{switches[0]}-far"
    written: Any = scenario_sections(network.audited.variant)["network"]
    moved = {device for node in lost for wire in network.wires_of(node) for device in wire.ends}
    edits: list[Edit] = [(("network", "switches", new), written["switches"][old])]
    direct = [node for node in sorted(lost) if written["nodes"].get(node, {}).get("on") == old]
    edits += ((("network", "nodes", node, "on"), new) for node in direct)
    links: list[Data] = [[old, new]]
    for switch, other in written.get("links", ()):
        links.append([new if switch == old and other in moved else switch, other])
    edits.append((("network", "links"), links))
    return network.revised(edits)
