"""A site contains the routes of its hosts, the networks of Ceph and the addresses of keepalived."""

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast.secrets import FILE_FORMATS
from _mcast_site.ingest.configs.linux.ceph import parse_ceph
from _mcast_site.ingest.configs.read import read
from _mcast_site.ingest.load import load_site
from tests.unit.ingest.cluster_files import CLUSTER

INTERFACES = "auto e0\niface e0 inet static\n address 10.1.0.1/24\n"
KEYFILE = "[connection]\nid=e0\ntype=ethernet\n[ipv4]\nmethod=manual\n"
DEFAULT, STATIC = "0.0.0.0/0 10.1.0.254 e0", "10.9.0.0/16 10.1.0.9 e0"


def site_with(folder, files):
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text, encoding="utf-8")
    return load_site([folder])


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        (
            (
                f"{INTERFACES} gateway 10.1.0.254\n metric 5\n"
                " post-up ip route add 10.9.0.0/16 via 10.1.0.9\n"
                " up ip route add 10.8.0.0/16 via 10.1.0.9 table 7\n"
                " up ip route add blackhole 10.7.0.0/16\n"
            ),
            [f"{DEFAULT} 5", f"{STATIC} 0"],
        ),
        (
            (
                f"{KEYFILE}address1=10.1.0.1/24,10.1.0.254\nroute1=10.9.0.0/16,10.1.0.9,7\n"
                "route2=10.8.0.0/16,10.1.0.9\nroute2_options=table=7\n"
            ),
            [f"{DEFAULT} 100", f"{STATIC} 7"],
        ),
        (f"{KEYFILE}address1=10.1.0.1/24,10.1.0.254\nnever-default=true\n", []),
        (
            (
                "connection.id: e0\nconnection.type: ethernet\nipv4.gateway: 10.1.0.254\n"
                "ipv4.route-metric: 3\n"
                "ipv4.routes: { ip = 10.9.0.0/16, nh = 10.1.0.9, mt = 7 }\n"
            ),
            [f"{DEFAULT} 3", f"{STATIC} 7"],
        ),
        ("DEVICE=e0\nONBOOT=yes\nIPADDR=10.1.0.1\nPREFIX=24\nGATEWAY=10.1.0.254\n", [f"{DEFAULT} 0"]),
        ("DEVICE=e0\nONBOOT=yes\nGATEWAY=10.1.0.254\nDEFROUTE=no\n", []),
        (
            (
                "network:\n  ethernets:\n    e0:\n      gateway4: 10.1.0.254\n"
                "      routes:\n        - {to: 10.9.0.0/16, via: 10.1.0.9, metric: 7}\n"
            ),
            [f"{DEFAULT} 0", f"{STATIC} 7"],
        ),
        (
            (
                "[Match]\nName=e0\n[Network]\nGateway=10.1.0.254\n"
                "[Route]\nDestination=10.9.0.0/16\nGateway=10.1.0.9\n"
            ),
            [f"{DEFAULT} 0", f"{STATIC} 0"],
        ),
    ],
)
def test_host_parsers_store_the_routes_of_the_main_table(text, expected):
    routes = read(text).device.routes
    assert [f"{r.destination} {r.gateway} {r.interface} {r.metric}" for r in routes] == expected
    assert all(route.line for route in routes)


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("mon host = 10.0.0.1:6790, m2 # old", {"10.0.0.1": (6790,), "10.0.0.2": (3300, 6789)}),
        (
            "mon_host = [v2:10.0.0.1:3301/0,v1:10.0.0.1] v2:m2",
            {"10.0.0.1": (3301, 6789), "10.0.0.2": (3300,)},
        ),
        ("mon-host = [v2:[fd00::1]:3300],[fd00::2]:6789", {"fd00::1": (3300,), "fd00::2": (6789,)}),
        ("mon_host = fd00::1 \\\n [fd00::2]", {"fd00::1": (3300, 6789), "fd00::2": (3300, 6789)}),
        ("[mon.a]\nmon addr = 10.0.0.1:6789\n[osd.1]\npublic_addr = 10.0.0.7", {"10.0.0.1": (6789,)}),
    ],
)
def test_ceph_monitors_are_parsed_in_every_form(text, expected):
    config = parse_ceph("ceph.conf", ["[global]", *text.split("\n")], {"m2": "10.0.0.2"})
    assert {str(address): ports for address, ports in config.monitors} == expected
    assert not config.assumptions


def test_ceph_file_is_recognised_and_keeps_no_secret(tmp_path):
    text = "[global]\npublic network = 10.0.0.5/24, 10.1.0.0/24\nms_bind_port_max = 7000\n"
    text += "mon_host = m9\nkey = hush\n"
    site = site_with(tmp_path, {"ceph.conf": text})
    assert (list(map(str, site.ceph.public_networks)), site.ceph.ports) == (
        ["10.0.0.0/24", "10.1.0.0/24"],
        (6800, 7000),
    )
    assert [entry.line for entry in site.ceph.assumptions] == [4]
    assert "hush" not in repr(site.ceph)
    assert not site.assumptions
    assert site.outputs().is_recognised
    assert {site.ceph} == {parse_ceph("other", text.split("\n"), {})}


def test_collected_ceph_file_keeps_only_its_network_settings():
    text = (
        "[global]\nmon host = [v2:10.0.0.1:3300] \\\n 10.0.0.2 # hush\nrgw_ldap_secret = hush\nkey = hush\n"
    )
    collected = FILE_FORMATS["/etc/ceph/ceph.conf"](text)
    assert "hush" not in collected
    assert parse_ceph("", collected.split("\n"), {}) == parse_ceph("", text.split("\n"), {})


def test_virtual_addresses_belong_to_their_hosts(tmp_path):
    text = "vrrp_instance a {\n interface e0\n unicast_peer {\n 10.1.0.2\n }\n"
    text += " virtual_ipaddress {\n 10.1.0.9/24\n }\n}\n"
    (found,) = site_with(tmp_path, {"n1/etc/keepalived/keepalived.conf": text}).virtual_addresses
    assert (found.host, found.interface, str(found.address), str(*found.peers)) == (
        "n1",
        "e0",
        "10.1.0.9",
        "10.1.0.2",
    )


@pytest.mark.parametrize(
    ("more", "is_fault"),
    [
        ("", True),
        ("source /etc/network/interfaces.d/*\n", True),
        ("source /etc/network/bonds\n", False),
        ("iface e1 inet dhcp\n", False),
        ("iface e1 inet static\n address 10.2.0.1/24\n", False),
    ],
)
def test_link_address_that_the_files_of_its_node_lack_is_a_fault(tmp_path, more, is_fault):
    site = site_with(tmp_path, {"corosync.conf": CLUSTER, "n1/etc/network/interfaces": INTERFACES + more})
    assert (AssumptionCode.NODE_FAULT in {entry.code for entry in site.assumptions}) is is_fault
