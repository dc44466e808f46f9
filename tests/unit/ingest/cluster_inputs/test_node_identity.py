"""The precedence of names over addresses when the nodes are matched with the collected hosts."""

import pytest

from _mcast_site.ingest.load import load_site
from support.sites.pasted_sessions import write


def load(folder, node, addresses):
    """Load a cluster of n2 and one further node. ``addresses`` has the address of each collected host."""
    nodes = f"node {{\n{node}\nnodeid: 1\n}}\nnode {{\nname: n2\nring0_addr: 10.0.0.2\nnodeid: 2\n}}\n"
    config = f"totem {{\nversion: 2\ncluster_name: c\n}}\nnodelist {{\n{nodes}}}\n"
    for host, address in addresses.items():
        files = {
            "hostname": f"{host}\n",
            "sos_commands/corosync/corosync-quorumtool_-s": "",
            "etc/hosts": "10.0.0.1 ring-a\n",
            "etc/corosync/corosync.conf": config,
            "etc/network/interfaces": f"auto eth0\niface eth0 inet static\n address {address}/24\n",
        }
        write(folder / f"sosreport-{host}", files)
    return load_site([folder])


@pytest.mark.parametrize(
    ("node", "owners", "name"),
    [
        pytest.param("name: n1\nring0_addr: ring-a", ["alpha"], "n1", id="configured name"),
        pytest.param("ring0_addr: ring-a", ["alpha"], "ring-a", id="host name as the address"),
        pytest.param("ring0_addr: 10.0.0.1", ["alpha"], "alpha", id="only owner of the address"),
        pytest.param("ring0_addr: 10.0.0.1", ["alpha", "beta"], "", id="several owners"),
    ],
)
def test_node_is_named_by_precedence(tmp_path, node, owners, name):
    first = load(tmp_path, node, dict.fromkeys(owners, "10.0.0.1")).cluster.nodes[0]
    assert (first.name, first.address) == (name, "10.0.0.1")


@pytest.mark.parametrize(
    ("addresses", "names"),
    [
        pytest.param({"alpha": "10.0.0.1"}, ["n1"], id="address without a matching name"),
        pytest.param({"n2": "10.0.0.1"}, ["n2"], id="name before the address"),
        pytest.param({"alpha": "10.0.0.1", "n1": "10.0.0.9"}, ["alpha", "n1"], id="node is already taken"),
    ],
)
def test_host_is_matched_by_address_only_if_no_name_matches(tmp_path, addresses, names):
    site = load(tmp_path, "name: n1\nring0_addr: 10.0.0.1", addresses)
    assert sorted(host.device.host for host in site.hosts) == names
