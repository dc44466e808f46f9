"""The kernel settings and routing rules that the hosts of a rehearsal take from their archives."""

import json

import pytest

from _mcast_site.changes.needs.versions import resolve_versions
from _mcast_site.ingest.load import load_site
from _mcast_site.rollouts.procedures.recorded_state import with_recorded_state
from _mcast_site.rollouts.rehearsal.host_links import host_table
from _mcast_site.rollouts.rehearsal.links import LinkTable, reconcile
from support.sites.rehearsed_hosts import parse_host, stanza

COROSYNC = """\
totem {
  version: 2
  cluster_name: test
}
nodelist {
  node {
    name: n1
    nodeid: 1
    ring0_addr: 10.0.0.1
  }
}
"""
LINK = {"ifindex": 2, "ifname": "eno1", "flags": ["UP", "LOWER_UP"], "mtu": 1500, "link_type": "ether"}
ADDRESS = {"family": "inet", "local": "10.0.0.1", "prefixlen": 24, "scope": "global"}
OUTPUTS = {
    "ip -j -d -s -s link show": json.dumps([LINK]),
    "ip -j address show": json.dumps([LINK | {"addr_info": [ADDRESS]}]),
    "ip route show table all": "default via 10.0.0.254 dev eno1 table 100\n",
    "ip rule show": (
        "0:\tfrom all lookup local\n99:\tfrom 10.0.0.1 lookup 100\n"
        "32766:\tfrom all lookup main\n32767:\tfrom all lookup default\n"
    ),
    "sysctl -a": "net.ipv4.conf.all.rp_filter = 1\nnet.ipv4.conf.eno1.arp_ignore = 2\n",
}
ROUTE = "0.0.0.0/0 via 10.0.0.254 dev eno1 table 100"


def write_archive(folder, address, outputs):
    files = {
        "/etc/corosync/corosync.conf": COROSYNC,
        "/etc/network/interfaces": stanza("lo") + stanza("eno1", address=address),
    }
    items = []
    for key, contents in (("file", files), ("command", outputs)):
        for name, text in contents.items():
            path = f"files{name}" if key == "file" else f"commands/{len(items)}"
            items.append({"path": path, key: name, "status": "ok"})
            (folder / path).parent.mkdir(parents=True, exist_ok=True)
            (folder / path).write_text(text)
    manifest = {"format": "mcast-collect", "version": 1, "host": "n1", "items": items}
    (folder / "manifest.json").write_text(json.dumps(manifest))
    return load_site([folder])


@pytest.fixture
def tables(tmp_path):
    """Return a function that builds n1 in OLD, and in a NEW with another subnet."""

    def build(outputs):
        old = write_archive(tmp_path / "old", "10.0.0.1/24", outputs)
        new = write_archive(tmp_path / "new", "10.0.1.1/24", {})
        versions = with_recorded_state(resolve_versions([old, new]), old)
        return [host_table(state.hosts["n1"], ()) for state in versions.states]

    return build


def test_bridge_without_ports_keeps_its_position_among_equal_routes():
    text = stanza("vmbr9", "bridge-ports none", address="10.0.0.9/24") + stanza("eno1", address="10.0.0.1/24")
    assert list(host_table(parse_host(text), ()).links) == ["vmbr9", "eno1"]


def test_recorded_state_is_applied_once_and_routes_leave_with_their_subnet(tables):
    old, new = tables(OUTPUTS)
    recorded = {
        "sysctl -w net.ipv4.conf.all.rp_filter=1",
        "sysctl -w net.ipv4.conf.eno1.arp_ignore=2",
        "ip rule add priority 99 from 10.0.0.1 lookup 100",
        f"ip route replace {ROUTE}",
    }

    start, change = (set(map(str, reconcile(*pair))) for pair in ((LinkTable(), old), (old, new)))

    assert recorded <= start
    assert recorded.isdisjoint(change)
    assert f"ip route del {ROUTE}" in change


def test_archive_without_listings_adds_nothing(tables):
    old, _ = tables({})
    assert not old.setup
