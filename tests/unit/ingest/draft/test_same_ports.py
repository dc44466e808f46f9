"""The importer, the replica and the rehearsal select the same switch ports for the links of a cluster."""

from pathlib import Path

import pytest

from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.changes.needs.cablings.search import Cablings
from _mcast_site.changes.needs.delivery import Health
from _mcast_site.changes.needs.state import link_addresses
from _mcast_site.changes.needs.versions import resolve_versions
from _mcast_site.ingest.load import load_site
from _mcast_site.ingest.site_network.wiring import STAND_IN, Card
from _mcast_site.ingest.valid_draft import draft_site
from _mcast_site.model.cards.uplinks import kernel_mode
from _mcast_site.replica.application import Application
from _mcast_site.replica.cabling import find_cabling
from _mcast_site.replica.kernel_state.model import HostState, RecordedInterface
from _mcast_site.replica.segments import find_segments

ROOT = Path(__file__).parents[4]
SITES = (
    "support/layouts/centos-multicast",
    "support/layouts/lacp-mikrotik",
    "support/layouts/netplan-aruba",
    "support/layouts/ovs-procurve",
    "support/layouts/pve3-cman",
    "support/layouts/pve5-multicast",
    "support/layouts/qdevice-netgear",
    "support/layouts/rhel-juniper",
    "support/layouts/two-links-catalyst",
    "examples/rollout/running",
    "tests/golden/drafts/bridges-on-bonds",
)
CARD = "auto eno1\niface eno1 inet static\n address 10.40.0.11/24\n"
TWO_CARDS = CARD + "auto eno2\niface eno2 inet static\n address 10.41.0.11/24\n"
BOND = "auto bond0\niface bond0 inet static\n address 10.40.0.11/24\n bond-slaves eno1 eno2\n bond-mode {}\n"
LACP = "channel-group 1 mode active"


def imported_ports(site):
    """Return the ports of each node in the importer's draft."""
    ports = {}
    for interface, cables in draft_site(site, None, ()).cabling.node_cables.items():
        node = interface.partition(".")[0]
        ports.setdefault(node, set()).update((cable.switch, cable.port) for cable in cables)
    return ports


def rehearsed_ports(state):
    """Return the ports of the cards below each node's cluster addresses."""
    ports = {node: set() for node in state.running}
    for node, config in state.running.items():
        host = state.hosts[node]
        for address in link_addresses(config, node).values():
            for way in host.exits[host.find(address).interface]:
                cables = (state.cables[Card(node, name)] for name in way.uplink.cards)
                ports[node].update((cable.switch, cable.port) for cable in cables if cable.port)
    return ports


def recorded(host):
    """Return the state that an archive of a configured host would show."""
    interfaces = []
    for name, interface in host.tracer.interfaces.items():
        bond = host.device.lags.get(name)
        interfaces.append(
            RecordedInterface(
                name=name,
                kind=interface.kind,
                lower=tuple(lower.name for lower in host.device.network.lower(interface)),
                vlan=interface.vlan,
                addresses=tuple(own.value for own in host.addresses if own.interface == name),
                bond_mode=kernel_mode(bond) if bond else "",
            )
        )
    return HostState(name=host.name, interfaces=tuple(each for each in interfaces if each.name != "lo"))


def replica_ports(site, state):
    """Return the ports of each node in the replica of a diagnosis."""
    hosts = [recorded(state.hosts[node]) for node in state.running]
    addresses = {node: link_addresses(config, node) for node, config in state.running.items()}
    application = Application(name="corosync", addresses=addresses, paths=())
    cabling = find_cabling(site, hosts, application, find_segments(hosts, addresses))
    ports = {node: set() for node in addresses}
    for card, cable in cabling.layout.cables.items():
        if cable.port:
            ports[card.host].add((cable.switch, cable.port))
    return ports


def common_ports(site):
    """Return the ports of each node, and require that all three commands select them."""
    state = resolve_versions([site, site]).states[0]
    ports = rehearsed_ports(state)
    assert imported_ports(site) == ports
    assert replica_ports(site, state) == ports
    return ports


@pytest.fixture
def site_with(tmp_path):
    """Load a site of two nodes. Each port is a description, an access VLAN and optional further lines."""

    def load(ports, interfaces, links=1, vlan_name="corosync"):
        lines = ["version 15.2", "hostname sw1", "vlan 40", f" name {vlan_name}", "vlan 41"]
        for number, (description, vlan, *settings) in enumerate(ports, 1):
            lines += [f"interface GigabitEthernet1/0/{number}", f" description {description}"]
            lines += (f" {line}" for line in (f"switchport access vlan {vlan}", *settings))
        if any(LACP in port for port in ports):
            lines += ["interface Port-channel1", " switchport access vlan 40"]
        (tmp_path / "sw1.cfg").write_text("\n".join([*lines, ""]))
        nodes = ""
        for n in (1, 2):
            rings = "".join(f"ring{link}_addr: 10.4{link}.0.1{n}\n" for link in range(links))
            nodes += f"node {{\nname: n{n}\nnodeid: {n}\n{rings}}}\n"
            if interfaces:
                (tmp_path / f"n{n}.interfaces").write_text(interfaces.replace(".11/", f".1{n}/"))
        cluster = f"totem {{\nversion: 2\ncluster_name: c\ntransport: knet\n}}\nnodelist {{\n{nodes}}}\n"
        (tmp_path / "corosync.conf").write_text(cluster + "quorum {\nprovider: corosync_votequorum\n}\n")
        return load_site([tmp_path])

    return load


@pytest.mark.slow
@pytest.mark.parametrize("folder", SITES)
def test_all_commands_select_the_same_ports_on_a_bundled_site(folder):
    files = [path for path in (ROOT / folder).iterdir() if not path.name.endswith(".scenario.yaml")]
    assert any(common_ports(load_site(files)).values())


@pytest.mark.parametrize(
    ("ports", "interfaces", "expected"),
    [
        pytest.param([("n1", 41), ("n1", 40)], CARD, {2}, id="VLAN of the cluster"),
        pytest.param([("n1", 40), ("n1 eno1", 41)], CARD, {2}, id="named card in the wrong VLAN"),
        pytest.param([("dr-n1", 40), ("n1", 40)], CARD, {2}, id="doubtful port"),
        pytest.param([("n1", 41), ("rack4-n1", 40), ("n2", 40)], CARD, {2}, id="doubtful fit"),
        pytest.param([("n1", 40, "shutdown"), ("n1", 40)], None, {2}, id="shut port"),
        pytest.param([("n1", 41), ("n2", 40)], TWO_CARDS, {1}, id="only port, in the wrong VLAN"),
        pytest.param([("n1", 40), ("n1", 41)], BOND.format("active-backup"), {1, 2}, id="wrong standby port"),
        pytest.param(
            [("n1", 40), ("n1", 40, LACP), ("rack 4", 40, LACP)],
            BOND.format("802.3ad"),
            {2, 3},
            id="LAG member without the name",
        ),
    ],
)
def test_all_commands_select_the_same_ports_among_several(site_with, ports, interfaces, expected):
    selected = common_ports(site_with(ports, interfaces))["n1"]
    assert selected == {("sw1", f"GigabitEthernet1/0/{number}") for number in expected}


@pytest.mark.parametrize("interfaces", [TWO_CARDS, None])
def test_link_labels_are_ignored_if_the_descriptions_count_from_one(site_with, interfaces):
    site = site_with([("n1 ring1", 40), ("n1 ring2", 41)], interfaces, links=2)
    cables = resolve_versions([site, site]).states[0].cables
    ports = [cable.port for card, cable in sorted(cables.items()) if card.host == "n1"]
    imported = draft_site(site, None, ()).cabling.node_cables
    assert ports == [imported[name][0].port for name in ("n1", "n1.link1")]
    assert ports == ["GigabitEthernet1/0/1", "GigabitEthernet1/0/2"]


@pytest.mark.parametrize(
    ("interfaces", "links", "vlan_name", "switch"),
    [
        pytest.param(CARD, 1, "corosync", "sw1", id="named VLAN"),
        pytest.param(CARD, 1, "office", STAND_IN, id="no evidence"),
        pytest.param(TWO_CARDS, 2, "corosync", STAND_IN, id="name that may refer to either link"),
        pytest.param(BOND.format("broadcast").replace(" eno2", ""), 1, "corosync", STAND_IN, id="mesh"),
    ],
)
def test_unicast_cluster_without_known_ports_uses_the_switch_that_has_its_vlan(
    site_with, interfaces, links, vlan_name, switch
):
    site = site_with([("rack 4", 40)], interfaces, links, vlan_name)
    cable = resolve_versions([site, site]).states[0].cables[Card("n1", "eno1")]
    assert (cable.switch, cable.is_guess) == (switch, True)


GUEST_BRIDGE = "auto vmbr1\niface vmbr1 inet manual\n bridge-ports eno2\n"
GUEST_BOND = "auto bond1\niface bond1 inet manual\n bond-slaves eno2 eno3\n bond-mode active-backup\n"
WRONG_VLAN = [("n1", 41), ("n1", 41)]


@pytest.mark.parametrize(
    ("interfaces", "peer_vlans", "is_described"),
    [
        pytest.param(CARD, [40], True, id="no other card"),
        pytest.param(CARD + GUEST_BRIDGE, [40], True, id="one card for guests"),
        pytest.param(CARD + GUEST_BOND, [40, 41, 41], False, id="both ports can belong to a bond"),
        pytest.param(CARD + GUEST_BOND, [40, 41], True, id="peer with as many ports"),
    ],
)
def test_further_port_is_assumed_only_if_other_cards_can_use_all_described_ports(
    site_with, interfaces, peer_vlans, is_described
):
    site = site_with([*WRONG_VLAN, *(("n2", vlan) for vlan in peer_vlans)], interfaces)
    card = Card("n1", "eno1")
    cable = resolve_versions([site, site], assumed={card: None}).states[0].cables[card]
    assert (bool(cable.port), cable.is_guess) == (is_described, True)


def test_node_whose_described_ports_are_all_in_the_wrong_vlan_is_not_healthy(site_with):
    site = site_with([("n2", 40), *WRONG_VLAN], CARD + GUEST_BRIDGE)
    assert Assessment(Cablings([site, site]).old).needs["link0"].health is Health.BROKEN


def test_importer_uses_a_described_port_in_the_wrong_vlan_for_a_further_link(site_with):
    ports = [("n2", 40), ("n2", 41), ("n1", 40), ("n1", 1)]
    site = site_with(ports, TWO_CARDS, links=2)
    assert common_ports(site)["n1"] == {("sw1", "GigabitEthernet1/0/3"), ("sw1", "GigabitEthernet1/0/4")}


def test_all_commands_connect_the_members_of_a_bond_to_the_same_ports(site_with):
    site = site_with([("n1", 40), ("n1", 40)], BOND.format("active-backup") + " bond-primary eno2\n")
    cables = resolve_versions([site, site]).states[0].cables
    ends = tuple(
        (cables[card].switch, cables[card].port) for card in (Card("n1", "eno1"), Card("n1", "eno2"))
    )
    assert ends == draft_site(site, None, ()).nodes[0].ends
    assert ends == (("sw1", "GigabitEthernet1/0/1"), ("sw1", "GigabitEthernet1/0/2"))
