"""The commands, suspects and assumptions for recorded hosts. The fixtures follow iproute2 6.1."""

import json
from ipaddress import ip_address

import pytest

from _mcast_site.ingest.bundles import open_inputs
from _mcast_site.ingest.bundles.limits import InputFileError
from _mcast_site.replica.kernel_state.hosts import Snapshots
from support.sites.recorded_interfaces import PORT, RULES, UP, bonded, bridged, link, plain


def macvlan(mode):
    return {"ip -d address": link("eno1") + link("mv@eno1", f"macvlan mode {mode}", address="10.0.0.1N/24")}


@pytest.fixture
def read(tmp_path):
    """Read one sosreport per argument. An N in an address stands for the number of the host."""

    def read_reports(*reports):
        for number, outputs in enumerate(reports, 1):
            folder = tmp_path / f"sosreport-n{number}-2026-01-05-abcdefg/sos_commands/networking"
            folder.mkdir(parents=True)
            for command, text in outputs.items():
                numbered = text.replace(":0N:", f":0{number}:").replace(".1N", f".1{number}")
                (folder / command.replace(" ", "_")).write_text(numbered)
        addresses = {f"n{number}": [ip_address(f"10.0.0.1{number}")] for number in range(1, len(reports) + 1)}
        return Snapshots(open_inputs([tmp_path])).compare(addresses or {})

    return read_reports


def steps(host):
    return [str(command) for command in host.state.commands]


def resets(host):
    return ["; ".join(map(str, suspect.reset.commands)) for suspect in host.suspects]


def quoted(host):
    return [assumption.text for assumption in host.state.assumptions if assumption.text]


def test_vlan_on_a_bond_is_restored_with_the_active_member_first(read):
    (host,) = read(bonded())
    assert [step for step in steps(host) if " add " in step or "master" in step] == [
        "ip link add name bond0 type bond mode active-backup miimon 100",
        "ip link add link bond0 name v type vlan id 30",
        "ip link set dev eno2 master bond0",
        "ip link set dev eno1 master bond0",
        "ip address add 10.0.0.11/24 dev v",
    ]
    assert {each.name: each.lower for each in host.state.interfaces if each.kind} == {
        "bond0": ("eno1", "eno2"),
        "v": ("bond0",),
    }


def test_healthy_hosts_of_different_designs_have_no_suspects(read):
    hosts = read(bonded(), bridged(), plain(), bonded("ens1", "ens2"))
    assert [(resets(host), quoted(host)) for host in hosts] == [([], [])] * 4


@pytest.mark.parametrize(
    ("faulty", "healthy", "reset"),
    [
        (plain(address=""), plain("ens19"), "ip address add 10.0.0.11/24 dev eno1"),
        (
            plain(address="10.0.0.11/30"),
            plain("ens19"),
            "ip address add 10.0.0.11/24 dev eno1; ip address del 10.0.0.11/30 dev eno1",
        ),
        (plain(flags="BROADCAST,MULTICAST"), plain(), "ip link set dev eno1 up"),
        (plain(flags=f"NOARP,{UP}"), plain(), "ip link set dev eno1 arp on"),
        (plain(mtu=1400), plain("ens19", mtu=9000), "ip link set dev eno1 mtu 9000"),
        (bonded(mtu=1400), bonded("a", "b"), "ip link set dev bond0 mtu 1500; ip link set dev v mtu 1500"),
        (bonded(master=""), bonded("a", "b"), "ip link set dev eno2 down; ip link set dev eno2 master bond0"),
        (plain(mtu="1500 protodown on"), plain(), "ip link set dev eno1 protodown off"),
        (
            {"ip -d address": link("eno1", address="10.0.0.1N/24") + link("mv@eno1", "macvlan mode bridge")},
            plain(),
            "ip link del dev mv",
        ),
        (macvlan("source"), macvlan("bridge"), "ip link set dev mv type macvlan mode bridge"),
        (bridged("eno1  1 PVID Egress Untagged\n"), bridged(), "bridge vlan add dev eno1 vid 30-40"),
        (bridged("eno1  30-40\n"), bridged(), "bridge vlan add dev eno1 vid 1 pvid untagged"),
        (
            plain() | {"ip -4 rule list": RULES.replace("32766:\tfrom all lookup main\n", "")},
            plain() | {"ip -4 rule list": RULES},
            "ip rule add priority 32766 from all lookup main",
        ),
        (
            plain() | {"sysctl -a": "net.ipv4.conf.eno1.arp_ignore = 8\n"},
            plain() | {"sysctl -a": "net.ipv4.conf.eno1.arp_ignore = 0\n"},
            "sysctl -w net.ipv4.conf.eno1.arp_ignore=0",
        ),
    ],
)
@pytest.mark.parametrize("peers", [1, 2])
def test_only_the_changed_host_has_a_suspect(read, faulty, healthy, reset, peers):
    hosts = read(faulty, *[healthy] * peers)
    assert [resets(host) for host in hosts] == [[reset], *[[]] * peers]


def test_wrong_vlan_id_is_reset_by_creating_the_interface_again(read):
    (suspect,) = read(bonded(vlan=31), bonded(), bonded())[0].suspects
    assert list(map(str, suspect.reset.commands)) == [
        "ip link del dev v",
        "ip link add link bond0 name v type vlan id 30",
        "ip link set dev v up",
        "ip address add 10.0.0.11/24 dev v",
    ]
    assert "ip link add link bond0 name v type vlan id 31" in map(str, suspect.reset.undo)


def test_address_on_another_interface_is_moved_to_the_interface_of_the_peers(read):
    moved = {"ip -d address": link("eno1") + link("eno2", address="10.0.0.1N/24")}
    assert [resets(host) for host in read(moved, plain(), plain())] == [
        ["ip address add 10.0.0.11/24 dev eno1; ip address del 10.0.0.11/24 dev eno2"],
        [],
        [],
    ]


def test_deleted_bond_is_created_with_its_members_and_its_vlan(read):
    adapters = {"ip -d address": link("a") + link("b")}
    (reset,) = resets(read(adapters, bonded(), bonded())[0])
    assert [step for step in reset.split("; ") if not step.endswith(" up")] == [
        "ip link set dev a down",
        "ip link set dev b down",
        "ip link add name bond0 type bond mode active-backup miimon 100",
        "ip link add link bond0 name v type vlan id 30",
        "ip link set dev b master bond0",
        "ip link set dev a master bond0",
        "ip address add 10.0.0.11/24 dev v",
    ]


def test_deleted_bridge_is_created_with_the_vlans_of_its_port(read):
    assert [reset.split("; ") for reset in resets(read(plain("a", address=""), bridged(), bridged())[0])] == [
        [
            "ip link add name vmbr0 type bridge",
            "ip link set dev a master vmbr0",
            "ip link set dev vmbr0 type bridge vlan_filtering 1",
            "ip link set dev vmbr0 up",
            "bridge vlan add dev a vid 30-40",
            "ip address add 10.0.0.11/24 dev vmbr0",
        ]
    ]


def test_missing_carrier_is_reset_by_connecting_the_adapter(read):
    host = read(plain(flags="NO-CARRIER,BROADCAST,MULTICAST,UP"), plain())[0]
    assert [suspect.reset.connects for suspect in host.suspects] == [("eno1",)]
    assert not host.state.interfaces[0].has_carrier


def test_suspects_that_no_peer_has_come_first(read):
    shared = "net.ipv4.conf.all.arp_announce = 2\n"
    host = read(
        plain() | {"sysctl -a": f"net.ipv4.ip_default_ttl = 1\n{shared}"}, plain() | {"sysctl -a": shared}
    )[0]
    assert [(suspect.quote, suspect.line) for suspect in host.suspects] == [
        ("net.ipv4.ip_default_ttl = 1", 1),
        ("net.ipv4.conf.all.arp_announce = 2", 2),
    ]


def test_default_route_is_not_a_suspect_but_a_route_into_the_subnet_is(read):
    routes = (
        "default via 10.0.0.1 dev eno1\n"
        "10.0.0.0/24 dev eno1 proto kernel scope link src 10.0.0.1N\n"
        "local 10.0.0.1N dev eno1 table local proto kernel scope host src 10.0.0.1N\n"
    )
    listing = "ip route show table all"
    hosts = read(
        plain() | {listing: f"{routes}10.0.0.12 via 10.0.0.1 dev eno1\n"}, plain() | {listing: routes}
    )
    assert [resets(host) for host in hosts] == [["ip route del 10.0.0.12/32 via 10.0.0.1 dev eno1"], []]
    assert hosts[0].state.gateways == (ip_address("10.0.0.1"),)


def test_ipv6_routes_of_an_old_kernel_are_recognised_as_derived(read):
    routes = (
        "fd00::/64 dev eno1 proto kernel metric 256\n"
        "default via fd00::1 dev eno1 metric 1024\n"
        "unreachable default dev lo table unspec proto kernel metric 4294967295 error -101\n"
        "local fd00::11 dev lo table local proto none metric 0\n"
        "ff00::/8 dev eno1 table local metric 256\n"
    )
    (host,) = read(plain(address="fd00::11/64") | {"ip route show table all": routes})
    assert [step for step in steps(host) if " route " in step] == [
        "ip -6 route add default via fd00::1 dev eno1 metric 1024"
    ]


def test_guest_interfaces_are_left_out(read):
    guests = link("tap100i0", "tun type tap", PORT, master="vmbr0") + link(
        "veth1a2b3c@if7", "veth", PORT, master="vmbr0"
    )
    (host,) = read(bridged(guests=guests))
    assert [interface.name for interface in host.state.interfaces] == ["eno1", "vmbr0"]


@pytest.mark.parametrize(
    ("outputs", "text"),
    [
        (bonded(mode="802.3ad"), "bond0: bond"),
        ({"ip -d address": link("br-ex", "openvswitch", address="10.0.0.11/24")}, "br-ex: openvswitch"),
        ({"ip -d address": link("br0", "bridge new_option 3", address="10.0.0.11/24")}, "br0: new_option 3"),
        (plain() | {"sysctl -a": "net.core.rmem_max = 4096\n"}, "net.core.rmem_max = 4096"),
        (
            plain() | {"ip -4 rule list": f"{RULES}5:\tfrom all lookup storage\n"},
            "5: from all lookup storage",
        ),
        (
            plain() | {"tc -s qdisc show": "qdisc tbf 1: dev eno1 root refcnt 2 file ../../x\n"},
            "tc qdisc add dev eno1 root handle 1: tbf file ../../x",
        ),
    ],
)
def test_state_that_is_not_restored_is_an_assumption(read, outputs, text):
    (host,) = read(outputs)
    assert quoted(host) == [text]
    assert not any("../" in step or "new_option" in step for step in steps(host))


def test_tc_filters_are_converted_to_commands(read):
    filters = (
        "filter protocol ip pref 7 u32 chain 0 \n"
        "filter protocol ip pref 7 u32 chain 0 fh 800: ht divisor 1 \n"
        "filter protocol ip pref 7 u32 chain 0 fh 800::800 order 2048 key ht 800 bkt 0 terminal flowid"
        " not_in_hw\n  match 0a000000/ff000000 at 12\n"
        "\taction order 1: gact action drop\n\t random type none pass val 0\n\t index 1 ref 1 bind 1\n"
        "\tAction statistics:\n\tSent 0 bytes 0 pkt (dropped 0, overlimits 0 requeues 0) \n"
        "\tbacklog 0b 0p requeues 0\n"
    )
    qdisc = "qdisc ingress ffff: dev eno1 parent ffff:fff1 ---------------- \n"
    (host,) = read(plain() | {"tc -s qdisc show": qdisc, "tc -s filter show dev eno1 ingress": filters})
    selector = "u32 match u32 0x0a000000 0xff000000 at 12"
    assert steps(host)[-2:] == [
        "tc qdisc add dev eno1 ingress",
        f"tc filter add dev eno1 ingress protocol ip pref 7 {selector} action drop",
    ]
    assert resets(host) == ["tc filter del dev eno1 ingress protocol ip pref 7"]


def write_archive(folder, outputs):
    items = []
    for number, (command, text) in enumerate(outputs.items()):
        (folder / f"state/{number}").parent.mkdir(exist_ok=True)
        (folder / f"state/{number}").write_text(text)
        items.append({"path": f"state/{number}", "command": command, "status": "ok"})
    manifest = {"format": "mcast-collect", "version": 1, "host": "n1", "items": items}
    (folder / "manifest.json").write_text(json.dumps(manifest))
    return open_inputs([folder])


@pytest.mark.parametrize(("errors", "is_restored"), [(0, False), (7, True)])
def test_ipsec_policy_is_restored_only_if_it_lacks_an_association(tmp_path, errors, is_restored):
    policy = (
        "src 10.0.0.11/32 dst 10.0.0.12/32\n\tdir out priority 0\n\ttmpl src 0.0.0.0 dst 0.0.0.0 proto esp\n"
    )
    outputs = plain(address="10.0.0.11/24", mac="02:00:00:00:01:01") | {
        "ip xfrm policy": policy,
        "cat /proc/net/xfrm_stat": f"XfrmOutNoStates \t{errors}\n",
    }
    (host,) = Snapshots(write_archive(tmp_path, outputs)).compare({})
    assert any("xfrm" in step for step in steps(host)) is is_restored
    assert len(quoted(host)) == 1


@pytest.mark.parametrize(
    "text", ["", "[{", "7", "[7]", '[{"ifname": ["x"], "mtu": {}}]', "[" * 5000], ids=range(6)
)
def test_corrupt_link_listing_is_rejected_with_a_message(tmp_path, text):
    inputs = write_archive(tmp_path, {"ip -j -d -s -s link show": text, "ip -j address show": text})
    with pytest.raises(InputFileError, match=r"the list of interfaces .* is missing or corrupt"):
        Snapshots(inputs).compare({})


def test_token_bucket_without_latency_is_restored_with_a_limit(read):
    qdisc = "qdisc tbf 1: dev eno1 root refcnt 2 rate 64bit burst 1500b lat 0us \n"
    (host,) = read(plain() | {"tc -s qdisc show": qdisc})
    assert steps(host)[-1] == "tc qdisc add dev eno1 root handle 1: tbf rate 64bit burst 1500b limit 1500b"
