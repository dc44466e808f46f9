"""The traffic with which a change is simulated. The ports and sizes follow corosync.conf(5)."""

import pytest

from _mcast.plan.build import build
from _mcast.plan.types.model import Cast
from _mcast.testing.trial import trial_scenario
from _mcast_site.changes.needs.workload import IPV6_WORKLOAD, Workload, unicast_transport, workload_of
from support.sites.editing import sub
from support.tables import row
from tests.unit.changes.needs.multicast_sites import IPV6, UDP
from tests.unit.changes.needs.three_nodes import NODES, totem, transport

UDPU = transport("udpu")
GENERIC = Workload()
RING = totem("interface {\nringnumber: 0\nmcastaddr: 239.1.1.1\nmcastport: 6000\n}")
TTL = sub("corosync.conf", "^mcastport.*", r"\g<0>\nttl: 4")
BROADCAST = totem("interface {\nringnumber: 0\nbroadcast: yes\n}")
JUMBO = totem("netmtu: 9000")


@pytest.mark.parametrize(
    ("edits", "expected"),
    [
        row(
            "udp uses its group, port and TTL",
            [UDP, RING, TTL],
            Workload(transport="udp", group="239.1.1.1", port=6000, packet=1500, ttl=4),
        ),
        row(
            "udpu ignores the group",
            [UDPU, RING],
            Workload(transport="udpu", is_multicast=False, port=6000, packet=1500),
        ),
        row(
            "netmtu sets the size", [UDPU, JUMBO], Workload(transport="udpu", is_multicast=False, packet=9000)
        ),
        row("kronosnet adapts to a small MTU", [JUMBO], Workload(transport="knet", is_multicast=False)),
        row("broadcast needs no snooping", [UDP, BROADCAST], Workload(is_multicast=False)),
        row(
            "an IPv6 group is replaced",
            [UDP, IPV6, totem("interface {\nringnumber: 0\nmcastaddr: ff15::1\n}")],
            GENERIC,
        ),
    ],
)
def test_workload_of_a_cluster(cached_cluster, edits, expected):
    assert workload_of(cached_cluster.site(edits).cluster) == expected


def test_group_is_derived_from_the_name_of_the_cluster(cached_cluster):
    # The hash of "lab" is (108 * 2 + 97) * 2 + 98 = 724. Corosync appends 724 // 256 and 724 % 255.
    assert workload_of(cached_cluster.site([UDP]).cluster).group == "239.192.2.214"


def test_site_without_a_cluster_gets_generic_multicast():
    assert workload_of(None) == GENERIC
    assert (GENERIC.is_multicast, GENERIC.is_ipv6, IPV6_WORKLOAD.is_ipv6) == (True, False, True)


@pytest.mark.parametrize(
    ("workload", "text"),
    [
        row("generic", GENERIC, f"generic traffic: multicast to {GENERIC.group},"),
        row("unicast", Workload(transport="udpu", is_multicast=False), "corosync over udpu: unicast,"),
    ],
)
def test_description_names_the_transport_and_the_destination(workload, text):
    assert str(workload).startswith(text)


def streams(workload: Workload, unicast_only=()):
    network = "network: {switches: {sw: {}}, nodes: {n1: {on: sw}, n2: {on: sw}, n3: {on: sw}}}"
    scenario = trial_scenario(network, {"corosync": workload.traffic(NODES)}, [], duration_s=60, speed=100)
    return workload.apply(build(scenario), unicast_only).streams


def test_udp_sends_full_messages_to_the_group_from_the_port_below():
    messages, token = streams(Workload(transport="udp", port=6000, packet=1500))
    assert (messages.cast, token.cast) == (Cast.MULTICAST, Cast.UNICAST)
    assert (messages.source_port, messages.port) == (token.source_port, token.port) == (5999, 6000)
    assert messages.size == 1472


def test_kronosnet_sends_from_the_port_on_which_it_receives():
    messages, token = streams(Workload(transport="knet", is_multicast=False, port=6000))
    assert messages.cast is Cast.UNICAST
    assert messages.number != token.number
    assert (messages.source_port, messages.port) == (token.source_port, token.port) == (6000, 6000)


def test_udpu_sends_its_messages_from_an_ephemeral_port():
    messages, token = streams(Workload(transport="udpu", is_multicast=False, port=6000))
    assert messages.source_port >= 32768
    assert token.source_port == 6000


def test_host_outside_the_cluster_exchanges_only_unicast():
    messages, token = streams(GENERIC, unicast_only={"n2"})
    assert messages.senders == messages.receivers == ("n1", "n3")
    assert token.senders == NODES


@pytest.mark.parametrize(
    ("versions", "expected"),
    [
        row("no cluster", [], ""),
        row("the last version names the transport", [[UDPU], []], "knet"),
        row("OLD needs multicast", [[UDP], [UDPU]], ""),
        row("NEW needs multicast", [[UDPU], [UDP]], ""),
    ],
)
def test_unicast_transport_of_a_change(cached_cluster, versions, expected):
    assert unicast_transport([cached_cluster.site(edits).cluster for edits in versions]) == expected
