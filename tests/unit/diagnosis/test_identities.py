"""Renamed adapters and the owners of MAC addresses are identified by evidence, and never by position."""

import io

import pytest

from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.topics.hosts.identities import find_mac_owner, renamed_adapters
from _mcast_site.facts.hosts import ConfiguredInterface, Interface, Neighbour
from _mcast_site.ingest.outputs.log_stream import read_log
from _mcast_site.ingest.outputs.read import read

FIRST, SECOND, GUEST = "02:00:00:00:03:01", "02:00:00:00:03:02", "bc:24:11:00:00:15"
ADDRESS = "10.0.0.3"


def card(name, mac=FIRST, **fields):
    return Interface(where="n3", name=name, mac=mac, **fields)


def kernel_log(*messages):
    text = "".join(f"2024-05-01T10:00:00+0000 n3 kernel: {message}\n" for message in messages)
    return read_log(io.BytesIO(text.encode()), "kernel.log", host="n3").facts


def renamed(members, *facts):
    kind = "bridge" if len(members) == 1 else "bond"
    master = ConfiguredInterface(
        where="n3", name="top0", kind=kind, members=members, addresses=(f"{ADDRESS}/24",)
    )
    found = renamed_adapters(FactIndex((master, *facts)))
    return {each.old_name: each.adapter.name for each in found.get("n3", ())}


@pytest.mark.parametrize(
    ("old_name", "adapter", "evidence"),
    [
        pytest.param("eno2", card("eno2np1", SECOND), (), id="port name added"),
        pytest.param("ens1f1np1", card("ens1f1", SECOND), (), id="port name removed"),
        pytest.param("enp3s0", card("enp3s0f0", SECOND), (), id="function added"),
        pytest.param("enp3s0f1", card("eno9", SECOND, altnames=("enp3s0f1np1",)), (), id="bus in altname"),
        pytest.param("lan", card("eno9", SECOND, altnames=("lan",)), (), id="altname"),
        pytest.param("enx020000000302", card("eno9", SECOND), (), id="MAC address in the name"),
        pytest.param("eno2", card("eno9", SECOND, kind="veth", altnames=("eno2",)), (), id="container"),
        pytest.param(
            "eno2",
            card("eno9", SECOND),
            (Neighbour(where="n1", address=ADDRESS, interface="eno2", state="STALE", mac=SECOND),),
            id="neighbour table",
        ),
        pytest.param("eno2", card("eno9", SECOND), kernel_log("eno9: renamed from eno2"), id="logged name"),
        pytest.param(
            "eno2",
            card("eno9", SECOND),
            kernel_log(
                "igb 0000:03:00.1 eno2: renamed from eth1",
                "igb 0000:03:00.0 eno8: renamed from eth1",
                "igb 0000:03:00.1 eno9: renamed from eth0",
            ),
            id="logged bus address",
        ),
    ],
)
def test_evidence_selects_the_second_of_two_unused_adapters(old_name, adapter, evidence):
    assert renamed((old_name,), card("eno8"), adapter, *evidence) == {old_name: adapter.name}


@pytest.mark.parametrize(
    ("members", "facts"),
    [
        pytest.param(("enp3s0",), (card("enp4s0"),), id="other bus"),
        pytest.param(("eno1",), (card("eno10"),), id="common prefix"),
        pytest.param(("enp3s0f1",), (card("enp3s0f0np0"),), id="other function"),
        pytest.param(("enp3s0",), (card("enp3s0np0"), card("enp3s0np1", SECOND)), id="two ports"),
        pytest.param(("eno1",), (card("eno1np0", master="vmbr9"),), id="in use"),
        pytest.param(("eno1",), (card("eno1"), card("eno1np0", SECOND)), id="not missing"),
        pytest.param(
            ("eno1", "eno2"),
            (card("eno8"), Neighbour(where="n1", address=ADDRESS, interface="a", state="STALE", mac=FIRST)),
            id="address of a bond",
        ),
    ],
)
def test_adapter_is_not_identified_without_unique_evidence(members, facts):
    assert renamed(members, *facts) == {}


def owner(table, *facts):
    entries = read(table, "fdb.txt", host="n3", command="bridge fdb show").facts
    found = find_mac_owner(FactIndex((*entries, *facts)), GUEST)
    return None if found is None else (found.host, found.interface, found.guest)


@pytest.mark.parametrize(
    ("port", "guest"),
    [("veth115i0", "container 115"), ("tap100i1", "virtual machine 100"), ("vnet3", "a guest")],
)
def test_mac_address_leads_to_the_guest_port_and_not_to_a_firewall_link(port, guest):
    table = f"{GUEST} dev fwln111i0 master fwbr111i0\n{GUEST} dev {port} master vmbr0\n"
    assert owner(table) == ("n3", port, guest)


@pytest.mark.parametrize("ports", [("eno1",), ("fwln111i0",), ("tap100i0", "tap101i0")])
def test_mac_address_has_no_owner_behind_an_uplink_or_on_two_guest_ports(ports):
    assert owner("".join(f"{GUEST} dev {port} master vmbr0\n" for port in ports)) is None


def test_mac_address_of_a_host_belongs_to_the_bridge_above_its_card():
    assert owner("", card("eno1", GUEST, master="vmbr0"), card("vmbr0", GUEST)) == ("n3", "vmbr0", "")


def cisco_table(switch, *entries):
    rows = [f"  10    {bytes.fromhex(mac.replace(':', '')).hex('.', 2)}    {rest}\n" for mac, rest in entries]
    return f"{switch}#show mac address-table\nVlan    Mac Address       Type        Ports\n{''.join(rows)}"


@pytest.mark.parametrize(
    ("table", "port"),
    [
        (cisco_table("sw1", (GUEST, "DYNAMIC     Gi1/0/7")), "Gi1/0/7"),
        (cisco_table("sw1", (GUEST, "dynamic  0   F   F   Eth1/7")), "Eth1/7"),
        (
            f"Ethernet switching table : 1 entries, 1 learned\n  lan  {GUEST}  D  -  ge-0/0/7.0  0  0\n",
            "ge-0/0/7",
        ),
        (f" #   MAC-ADDRESS  VID ON-INTERFACE  BRIDGE\n 0   D   {GUEST.upper()}  10 ether7  lan\n", "ether7"),
    ],
)
def test_mac_address_leads_to_a_switch_port(table, port):
    output = read(table, "table.txt", host="sw1")
    assert not output.unknown
    assert owner("", *output.facts)[:2] == ("sw1", port)


def test_guest_precedes_an_edge_port_which_precedes_an_uplink():
    tables = cisco_table("core", (GUEST, "DYNAMIC  Po1"), (FIRST, "DYNAMIC  Po1"))
    tables += cisco_table("edge", (GUEST, "DYNAMIC  Gi0/7"), (GUEST, "STATIC  CPU"))
    facts = read(tables, "tables.txt").facts
    assert owner("", *facts)[:2] == ("edge", "Gi0/7")
    assert owner(f"{GUEST} dev tap100i0 master vmbr0\n", *facts)[:2] == ("n3", "tap100i0")
