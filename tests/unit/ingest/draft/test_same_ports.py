"""The importer and ``Wiring`` select the same switch ports for the links of a cluster."""

from pathlib import Path

import pytest
from multicast_harness._internal.ingest.draft.site_network.wiring import Card
from multicast_harness._internal.ingest.load import load_site
from multicast_harness._internal.workflows.rollout.needs.state import link_addresses
from multicast_harness._internal.workflows.rollout.needs.versions import resolve_versions
from multicast_harness._internal.workflows.valid_draft import draft_site

LAYOUTS = Path(__file__).parents[4] / "benchmarks" / "layouts"
WITH_SWITCHES = (
    "centos-multicast",
    "lacp-mikrotik",
    "netplan-aruba",
    "ovs-procurve",
    "pve3-cman",
    "pve5-multicast",
    "qdevice-netgear",
    "rhel-juniper",
    "two-links-catalyst",
)


def imported_ends(site):
    """Return the ports of the draft's nodes and host bridges."""
    draft = draft_site(site, None, ())
    bridges = [switch for switch in draft.switches if switch.settings["profile"] in {"linux-bridge", "ovs"}]
    ends = [end for node in draft.nodes for interface in node.interfaces for end in interface.ends]
    for bridge in bridges:
        ends += bridge.ends
        ends += (end for link in draft.links if bridge.name in link.between for end in link.ends)
    return ends


def wired_ends(state):
    """Return the ports of the cards below the nodes' cluster addresses."""
    ends = []
    for node, config in state.running.items():
        host = state.hosts[node]
        for address in link_addresses(config, node).values():
            for way in host.exits[host.find(address or host.named_address).interface]:
                cables = (state.cables[Card(node, name)] for name in way.uplink.cards)
                ends += ((cable.switch, cable.port) for cable in cables)
    return ends


@pytest.mark.slow
@pytest.mark.parametrize("layout", WITH_SWITCHES)
def test_importer_and_wiring_select_the_same_ports(layout):
    site = load_site([LAYOUTS / layout])
    state = resolve_versions([site, site]).states[0]

    def groups(ends):
        physical = [(switch, port) for switch, port in ends if port and switch in state.switches]
        return {(switch, state.switches[switch].group(port).name) for switch, port in physical}

    assert groups(imported_ends(site)) == groups(wired_ends(state)) != set()
