"""The addresses that a host may get from a file whose settings the model does not read."""

from ipaddress import ip_address

import pytest

from _mcast_site.changes.needs.start_state.unread_addresses import find_unread_addresses
from support.sites.editing import write
from support.tables import row
from tests.unit.changes.needs.three_nodes import INTERFACES, NODES, interfaces

CEPH = write(
    "ceph.conf",
    "[global]\npublic_network = 10.0.50.0/24\nmon_host = 10.0.50.1 10.0.50.2 10.0.50.9\n"
    "[mon.n1]\npublic_addr = 10.0.50.1\n"
    "[mon.n2]\npublic_addr = 10.0.50.2\n"
    "[mon.witness]\npublic_addr = 10.0.50.9\n",
)


def frr(host: str, address: str):
    return write(f"{host}/etc/frr/frr.conf", f"hostname {host}\ninterface lo\n ip address {address}/32\n")


ROUTER = write(interfaces("router"), INTERFACES.format(9))
ROUTED = [frr("n2", "10.0.50.2"), frr("n3", "10.0.50.3"), frr("router", "10.0.50.254"), ROUTER]
MONITORS = {"10.0.50.1": "n1 ceph.conf", "10.0.50.2": "n2 ceph.conf"}


@pytest.mark.parametrize(
    ("edits", "owned", "expected"),
    [
        row("the site has only network files", [], [], {}),
        row("ceph.conf names the nodes with monitors", [CEPH], ["10.0.10.11"], MONITORS),
        row("the files show the first monitor, so they would show the others", [CEPH], ["10.0.50.1"], {}),
        row("the files show the second monitor", [CEPH], ["10.0.50.2"], {}),
        row("FRR assigns addresses", ROUTED, [], {"10.0.50.2": "n2 frr.conf", "10.0.50.3": "n3 frr.conf"}),
        row(
            "the file that assigns an address is cited instead of ceph.conf",
            [CEPH, ROUTED[0]],
            [],
            {"10.0.50.1": "n1 ceph.conf", "10.0.50.2": "n2 frr.conf"},
        ),
    ],
)
def test_address_is_attributed_to_a_node_and_a_file(cached_cluster, edits, owned, expected):
    found = find_unread_addresses(cached_cluster.site(edits), NODES, set(map(ip_address, owned)))
    described = {}
    for address, unread in found.items():
        described[str(address)] = f"{unread.host} {unread.file.rpartition('/')[2]}"
    assert described == expected
