"""Faults on the path of the cluster's traffic, injected into the captured state of a healthy cluster.

The capture comes from three nodes with corosync 3.1.7 on Linux 6.1. Link 0 uses vmbr0.20 on a VLAN-aware
bridge above the bond of eth0 and eth1, and link 1 uses eth2. The interface eth3 is unused and down.
"""

from dataclasses import replace

import pytest

from _mcast_site.diagnosis.diagnose import diagnose
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.review.summary import review
from _mcast_site.facts import hosts as h
from _mcast_site.facts.cluster import ClusterLink, ClusterSeen, Totem, TotemLogged, TotemSettings
from _mcast_site.facts.host_multicast import ReversePathDrops
from _mcast_site.facts.traffic import ClusterLayout
from _mcast_site.ingest.outputs.read import read
from tests.unit.diagnosis.captured_hosts import AT, DETOUR, HEALTHY, STRICT, add, change, cut, paste, route

NO_CARRIER = ("NO-CARRIER", "BROADCAST", "MULTICAST", "UP")


def link(name, **values):
    return change(h.Interface, {"name": name}, **values)


def setting(key, value):
    def apply(facts):
        (config,) = (fact for fact in facts if isinstance(fact, h.CorosyncSettings) and fact.where == "n2")
        settings = tuple(sorted((dict(config.settings) | {key: value}).items()))
        return change(h.CorosyncSettings, {}, settings=settings)(facts)

    return apply


def stop(facts):
    status = (ClusterLink, ClusterSeen, h.KnetLink, h.UdpSocket)
    kept = [fact for fact in facts if fact.where != "n2" or not isinstance(fact, status)]
    return paste("corosync-cfgtool -s\nCould not initialize corosync configuration API error 2")(kept)


def bond(*members, aggregator=None):
    return change(
        h.Bond, {}, members=tuple(h.BondMember(**member) for member in members), aggregator=aggregator
    )


def diagnosed(*changes):
    facts = HEALTHY
    for apply in changes:
        facts = apply(facts)
    causes = diagnose(facts)
    return [cause for cause in causes if cause.kind.fault], review(facts, causes)


OTHER_VLAN = (
    link("vmbr0.20", vlan=21),
    change(h.BridgeVlans, {"interface": "vmbr0"}, vlans=((1, 1), (21, 21))),
)
WRONG_MAC = {"mac": "02:00:00:00:00:99"}
FAULTS = {
    "down": ("interface-down", "eth2", "ip link set eth2 up", cut("1"), link("eth2", flags=())),
    "both members": (
        "interface-down",
        "eth0",
        "",
        cut("0"),
        *(link(name, flags=NO_CARRIER) for name in ("eth0", "eth1", "bond0", "vmbr0", "vmbr0.20")),
    ),
    "no address": (
        "address-missing",
        "eth2",
        "ip address add 10.78.0.2/24 dev eth2",
        cut("1"),
        link("eth2", addresses=()),
    ),
    "prefix": (
        "address-missing",
        "eth2",
        "ip address del 10.78.0.2/32 dev eth2; ip address add 10.78.0.2/24 dev eth2",
        cut("1"),
        link("eth2", addresses=("10.78.0.2/32",)),
    ),
    "other address": (
        "address-missing",
        "eth2",
        "",
        cut("1"),
        change(ClusterLink, {"link": "1"}, address="10.78.0.9"),
    ),
    "no route": (
        "no-route",
        "vmbr0.20",
        "ip route add 10.77.0.0/24 dev vmbr0.20",
        cut("0"),
        change(h.RouteTable, {}, routes=()),
    ),
    "blackhole": (
        "no-route",
        "eth2",
        "ip route del blackhole 10.78.0.1/32",
        cut("1"),
        route(destination="10.78.0.1/32", kind="blackhole"),
    ),
    "rule": (
        "no-route",
        "eth2",
        "ip rule del priority 9 from 10.78.0.2/32 to all prohibit",
        cut("1"),
        paste("ip rule\n9:\tfrom 10.78.0.2 prohibit"),
    ),
    "detour": ("no-route", "eth2", "ip route del 10.78.0.0/25 dev vmbr0.20", cut("1"), DETOUR),
    "rp_filter": ("host-ignores", "eth2", "ip route del 10.78.0.0/25 dev vmbr0.20", cut("1"), DETOUR, STRICT),
    "address of a peer": (
        "duplicate-address",
        "eth2",
        "ip address del 10.78.0.1/24 dev eth2",
        link("eth2", addresses=("10.78.0.2/24", "10.78.0.1/24")),
    ),
    "foreign device": (
        "duplicate-address",
        "eth2",
        "",
        cut("1"),
        change(h.Neighbour, {"where": "n1", "address": "10.78.0.2"}, **WRONG_MAC),
    ),
    "static neighbour": (
        "duplicate-address",
        "eth2",
        "ip neigh del 10.78.0.1 dev eth2",
        cut("1"),
        change(h.Neighbour, {"address": "10.78.0.1"}, state="PERMANENT", **WRONG_MAC),
    ),
    "VLAN ID": ("vlan-mismatch", "vmbr0.20", "", cut("0"), *OTHER_VLAN),
    "uplink lacks VLAN": (
        "bridge-port-blocked",
        "bond0",
        "bridge vlan add dev bond0 vid 20",
        cut("0"),
        change(h.BridgeVlans, {"interface": "bond0"}, vlans=((1, 1),)),
    ),
    "bridge lacks VLAN": (
        "bridge-port-blocked",
        "vmbr0",
        "bridge vlan add dev vmbr0 vid 20 self",
        cut("0"),
        change(h.BridgeVlans, {"interface": "vmbr0"}, vlans=((1, 1),)),
    ),
    "blocking": (
        "bridge-port-blocked",
        "bond0",
        "",
        cut("0"),
        change(h.BridgePort, {}, state="blocking"),
        link("vmbr0", flags=NO_CARRIER),
        link("vmbr0.20", flags=NO_CARRIER),
    ),
    "no uplink": (
        "bridge-port-blocked",
        "vmbr0",
        "",
        cut("0"),
        link("bond0", master=""),
        link("vmbr0", flags=NO_CARRIER),
        link("vmbr0.20", flags=NO_CARRIER),
    ),
    "one member": (
        "bond-degraded",
        "bond0",
        "",
        link("eth1", flags=NO_CARRIER),
        bond({"name": "eth0", "is_up": True}, {"name": "eth1", "is_up": False}),
    ),
    "no partner": ("bond-degraded", "bond0", "", bond({"name": "eth0", "is_up": True, "has_partner": False})),
    "MTU of a node": ("mtu-mismatch", "eth2", "ip link set eth2 mtu 1500", link("eth2", mtu=1400)),
    "MTU of a layer": (
        "mtu-mismatch",
        "eth1",
        "ip link set eth1 mtu 1500",
        link("eth1", mtu=1400),
        change(h.KnetLink, {"link": "0"}, mtu=1300),
    ),
    "path MTU": ("mtu-mismatch", "", "", change(h.KnetLink, {"link": "1"}, mtu=1146)),
    "CRC errors": (
        "interface-errors",
        "eth0",
        "",
        change(h.InterfaceCounters, {"interface": "eth0"}, received=9000, errors=(("rx_crc_errors", 800),)),
    ),
    "half duplex": (
        "interface-errors",
        "eth2",
        "",
        paste("ethtool eth2\nSettings for eth2:\n\tSpeed: 100Mb/s\n\tDuplex: Half\n\tLink detected: yes"),
    ),
    "queue": (
        "interface-errors",
        "eth2",
        "",
        cut("1"),
        add(h.Queue(interface="eth2", kind="tbf", packets=90, drops=60)),
    ),
    "latency": ("high-latency", "", "", change(h.KnetLink, {"link": "0"}, mean_latency_s=1.2)),
    "socket": (
        "receive-buffer-overflow",
        "",
        "",
        change(h.UdpSocket, {"port": 5405}, drops=500),
        change(h.UdpCounters, {}, overflows=500),
    ),
    "port": ("config-mismatch", "", "", cut("0"), setting("totem.interface.0.mcastport", "5415")),
    "old version": ("config-mismatch", "", "", stop, setting("totem.config_version", "2")),
    "cipher": ("crypto-mismatch", "", "", cut("0"), cut("1"), setting("totem.secauth", "on")),
    "stopped": ("corosync-stopped", "", "systemctl start corosync", cut("0"), cut("1"), stop),
    "name": (
        "on-loopback",
        "",
        "",
        cut("0"),
        cut("1"),
        lambda facts: [
            replace(fact, settings=(*fact.settings, ("node.2.ring0_addr", "n2")))
            if isinstance(fact, h.CorosyncSettings)
            else fact
            for fact in facts
        ],
        paste("cat /etc/hosts\n127.0.1.1 n2"),
    ),
    "qdevice": (
        "qdevice-no-vote",
        "",
        "systemctl enable --now corosync-qdevice",
        add(h.QuorumDevice(votes=False, is_running=False)),
    ),
}
HARMLESS = {
    "as captured": (),
    "port of a guest": (
        add(h.Interface(name="tap100i0", flags=NO_CARRIER, master="vmbr0", mtu=1400, addresses=())),
    ),
    "unused bond": (
        add(h.Interface(name="bond7", kind="bond", flags=NO_CARRIER, addresses=())),
        add(h.Bond(interface="bond7", mode="802.3ad", members=(h.BondMember(name="eth3", is_up=False),))),
    ),
    "errors off the path": (
        change(h.InterfaceCounters, {"interface": "eth3"}, errors=(("rx_errors", 9000),)),
    ),
    "few errors": (
        change(h.InterfaceCounters, {"interface": "eth0"}, received=10**8, errors=(("rx_errors", 900),)),
    ),
    "discards": (change(h.InterfaceCounters, {"interface": "eth0"}, discards=(("rx_dropped", 9000),)),),
    "buffer of another program": (change(h.UdpCounters, {}, overflows=9000),),
    "translated VLAN": OTHER_VLAN,
    "detour that works": (DETOUR,),
    "strict rp_filter": (STRICT, add(ReversePathDrops(packets=12))),
    "isolated uplink": (change(h.BridgePort, {}, isolated=True),),
    "stale neighbour": (change(h.Neighbour, {"address": "10.78.0.1"}, state="STALE", **WRONG_MAC),),
    "explicit defaults": (
        setting("totem.interface.1.mcastport", "5406"),
        setting("totem.crypto_hash", "none"),
    ),
    "unused key": (add(h.KeyFingerprint(digest="aa"), h.KeyFingerprint(digest="bb")),),
    "own name on loopback": (paste("cat /etc/hosts\n127.0.1.1 n2"),),
    "discovery has just begun": (change(h.KnetLink, {}, mtu=522, mtu_probes=1),),
    "past outage": (change(h.KnetLink, {}, times_up=2, pings_sent=40, pings_received=40, pongs_received=25),),
    "late peer": (change(h.KnetLink, {}, pings_sent=5000),),
    "one slow ping": (change(h.KnetLink, {}, max_latency_s=1.5),),
}


@pytest.mark.parametrize("name", FAULTS)
def test_a_fault_is_the_only_probable_cause_and_is_located(name):
    key, interface, command, *changes = FAULTS[name]
    causes, _ = diagnosed(*changes)
    assert [cause.key for cause in causes if cause.certainty == "probable"] == [key]
    assert (causes[0].key, causes[0].sites[0].host, causes[0].sites[0].interface) == (key, "n2", interface)
    assert "; ".join(causes[0].commands) == command
    assert bool(causes[0].undo) == bool(command)


def test_loopback_address_of_a_ring_name_counts_on_a_later_line():
    *changes, _ = FAULTS["name"][3:]
    causes, _ = diagnosed(*changes, paste("cat /etc/hosts\n192.0.2.7 n2\n127.0.1.1 n2"))
    assert causes[0].key == "on-loopback"


@pytest.mark.parametrize("name", HARMLESS)
def test_harmless_state_raises_no_alarm(name):
    causes, scope = diagnosed(*HARMLESS[name])
    assert (causes, scope.unexplained) == ([], ())


def test_locked_uplink_of_a_working_cluster_is_unexplained_but_not_a_cause():
    causes, scope = diagnosed(change(h.BridgePort, {}, locked=True))
    assert causes == []
    assert any("locked" in gap.reason for gap in scope.unexplained)


def test_a_disconnected_link_alone_blames_no_host_setting():
    causes, _ = diagnosed(cut("0"), STRICT)
    assert {cause.key for cause in causes} <= {"link-down", "path-loses"}


def test_corosync_is_not_reported_stopped_when_permission_is_denied():
    causes, scope = diagnosed(stop, add(h.CorosyncUnreachable(is_denied=True)))
    assert "corosync-stopped" not in {cause.key for cause in causes}
    assert any("as root" in gap.reason for gap in scope.unexplained)


def test_missing_qdevice_vote_in_losing_partition_is_not_a_fault():
    alone = change(ClusterSeen, {}, count=1, members=("n2",), quorate=False)
    causes, _ = diagnosed(cut("0"), cut("1"), alone, add(h.QuorumDevice(votes=False, is_connected=True)))
    assert "qdevice-no-vote" not in {cause.key for cause in causes}


def test_a_dead_port_is_unexplained_if_the_ring_address_is_unknown():
    facts = read("2: eth0: <NO-CARRIER,BROADCAST,MULTICAST,UP> mtu 1500 master br0 state DOWN\n").facts
    assert [gap.reason for gap in review(facts, diagnose(facts)).unexplained] == [
        "a bridge or bond port has no carrier"
    ]


@pytest.mark.parametrize(
    ("text", "key"),
    [
        ("HOST: a  Loss%  Snt  Last\n 1.|-- gw  84.0%  50  0.1\n 2.|-- b  10.0%  50  1.7\n", "path-loses"),
        ("HOST: a  Loss%  Snt  Last\n 1.|-- gw  84.0%  50  0.1\n 2.|-- b  0.0%  50  1.7\n", None),
        (
            "".join(
                f"root@n{n}:~# corosync -v\nCorosync Cluster Engine, version '{n}.1.0'\n" for n in (2, 3)
            ),
            "config-mismatch",
        ),
        ("Udp:\n    8000 packets received\n    1900 receive buffer errors\n", "receive-buffer-overflow"),
        ("Udp:\n    8000000 packets received\n    19 receive buffer errors\n", None),
        (
            "omping: Cannot send message: Network is unreachable\n",
            "no-route",
        ),
        ("Nodeid  Votes  Qdevice Name\n1  1  A,NV,NMW a (local)\n2  1  A,NV,NMW b\n", "qdevice-no-vote"),
    ],
)
def test_pasted_fragments_give_expected_cause(text, key):
    reading = read(text)
    assert not reading.unknown
    assert next((cause.key for cause in diagnose(reading.facts) if cause.kind.fault), None) == key


def test_steady_loss_is_detected_from_ping_counters_of_both_ends():
    lossy = change(h.KnetLink, {"link": "0"}, pings_sent=900, pings_received=100, pongs_received=70)
    causes, _ = diagnosed(lossy)
    assert [(cause.key, cause.devices) for cause in causes] == [("path-loses", ("n2",))]


def test_a_file_that_the_daemon_has_not_loaded_is_reported():
    _, scope = diagnosed(add(h.CorosyncSettings(settings=(("totem.config_version", "2"),), is_running=True)))
    assert ["config_version" in gap.reason for gap in scope.unexplained] == [True]


def test_interface_names_are_quoted_in_commands():
    causes, _ = diagnosed(cut("1"), change(h.Interface, {"name": "eth2"}, name="a;b", flags=()))
    assert causes[0].commands == ("ip link set 'a;b' up",)


def probable(causes):
    return [cause.key for cause in causes if cause.certainty == "probable"]


def test_daemon_returning_try_again_is_running_but_unverified():
    def busy(facts):
        kept = [fact for fact in stop(facts) if not isinstance(fact, h.CorosyncUnreachable)]
        return paste("corosync-cfgtool -s\nCould not initialize corosync configuration API error 6")(kept)

    causes, scope = diagnosed(busy)
    assert "corosync-stopped" not in {cause.key for cause in causes}
    assert any("did not answer" in gap.reason for gap in scope.unexplained)


@pytest.mark.parametrize(("mtu", "expected"), [(4000, []), (1400, ["mtu-mismatch"])])
def test_mtu_difference_is_a_fault_with_udpu_only_if_its_packets_do_not_fit(mtu, expected):
    def udpu(facts):
        kept = [fact for fact in facts if not isinstance(fact, h.KnetLink | ClusterLink)]
        return [replace(fact, transport="udpu") if isinstance(fact, TotemSettings) else fact for fact in kept]

    causes, _ = diagnosed(udpu, change(h.Interface, {"where": "n1", "name": "eth2"}, mtu=mtu))
    assert [cause.key for cause in causes if cause.kind.fault] == expected


def test_a_stopped_daemon_is_only_possible_beside_a_proven_fault():
    causes, _ = diagnosed(stop, change(h.Interface, {"where": "n1", "name": "eth2"}, mtu=1400))
    assert probable(causes) == ["mtu-mismatch"]
    assert causes[1].commands == ("systemctl start corosync",)


@pytest.mark.parametrize(
    ("times_up", "peak_s", "expected"), [(2, 1.2, ["high-latency"]), (2, 1.5, []), (5, 1.2, [])]
)
def test_latency_that_outages_may_have_inflated_is_not_probable(times_up, peak_s, expected):
    slow = change(h.KnetLink, {"link": "0"}, mean_latency_s=1.2, max_latency_s=peak_s, times_up=times_up)
    causes, _ = diagnosed(slow)
    assert (causes[0].key, probable(causes)) == ("high-latency", expected)


def test_a_small_path_mtu_after_repeated_outages_is_not_probable():
    causes, _ = diagnosed(change(h.KnetLink, {"link": "1"}, mtu=1146, times_up=4))
    assert (causes[0].key, probable(causes)) == ("mtu-mismatch", [])


def test_a_device_that_lost_its_server_on_one_node_is_a_symptom_of_an_unknown_fault():
    lost = add(h.QuorumDevice(is_connected=False))
    causes, _ = diagnosed(lost, lambda facts: [*facts, h.QuorumDevice(where="n1", at=AT, votes=True)])
    assert ([cause.key for cause in causes], probable(causes)) == (["qdevice-no-vote"], [])
    assert not FactIndex(lost(HEALTHY)).is_healthy


def test_a_rejecting_route_is_found_although_udpu_keeps_the_membership():
    def udpu(facts):
        kept = [fact for fact in facts if not isinstance(fact, h.KnetLink | ClusterLink)]
        return [replace(fact, transport="udpu") if isinstance(fact, TotemSettings) else fact for fact in kept]

    def one_link(facts):
        return [
            replace(fact, nodes=tuple(replace(node, addresses=node.addresses[:1]) for node in fact.nodes))
            if isinstance(fact, ClusterLayout)
            else fact
            for fact in facts
        ]

    changes = (udpu, one_link, route(destination="10.77.0.1/32", kind="unreachable"))
    assert diagnosed(*changes)[0] == []
    causes, _ = diagnosed(*changes, add(TotemLogged(what=Totem.RETRANSMITS, times=40)))
    assert probable(causes) == ["no-route"]


@pytest.mark.parametrize(("later_s", "key"), [(20, "path-loses"), (0, "link-flapping")])
def test_outages_without_carrier_changes_make_no_cause_probable(later_s, key):
    lines = [
        (start + delay + lasted, f"{part}: host: {peer} link: 1 is {state}")
        for start in (0, 30)
        for peer, delay in ((1, 0), (3, later_s))
        for lasted, part, state in ((0, "link", "down"), (3, "rx", "up"))
    ]
    log = "".join(f"2025-03-03T12:00:{s:02}+00:00 n2 corosync[7]: [KNET  ] {t}\n" for s, t in sorted(lines))
    causes, _ = diagnosed(cut("1"), link("eth2", carrier_changes=2), lambda facts: [*facts, *read(log).facts])
    assert (causes[0].key, probable(causes)) == (key, [])


@pytest.mark.parametrize(("address", "is_blamed"), [("10.78.0.2/24", False), ("10.79.0.2/24", True)])
def test_route_through_another_card_is_correct_if_that_card_has_the_ring_address(address, is_blamed):
    card = link("eth0", addresses=(address,))
    causes, _ = diagnosed(
        cut("1"),
        card,
        route(destination="10.78.0.1/32", interfaces=("eth0",)),
        route(destination="10.78.0.3/32", interfaces=("eth2",)),
    )
    assert any(cause.key == "no-route" for cause in causes) is is_blamed


def test_small_mtu_of_an_unused_bond_member_is_a_risk():
    causes = diagnose(link("eth1", mtu=1400)(HEALTHY))
    assert [cause.key for cause in causes if cause.is_risk] == ["mtu-mismatch"]
    assert not any(cause.kind.fault for cause in causes)


@pytest.mark.parametrize("lengths", [(24, 32), (32, 24)])
def test_ring_address_with_a_second_prefix_length_is_not_blamed(lengths):
    addresses = tuple(f"10.78.0.2/{length}" for length in lengths)
    causes, _ = diagnosed(cut("1"), link("eth2", addresses=addresses))
    assert "address-missing" not in {cause.key for cause in causes}
