"""The doubt about a change that the model finds harmless, but that depends on a port which it lacks."""

from dataclasses import replace

import pytest

from _mcast_site.changes.needs.cablings.doubts import CablingDoubt, Evaluation, find_cabling_doubt
from _mcast_site.changes.needs.cablings.search import Cablings
from support.sites.editing import append, sub, write
from support.tables import row
from tests.unit.changes.needs.cablings.partial_cabling import (
    EMPTY_SECOND_SWITCH,
    NATIVE_TRUNK,
    NO_SWITCH,
    ONE_CARD,
    UNKNOWN_N3,
    UNKNOWN_TRUNK,
    add_interface,
    cabling_file,
    cablings_of,
    describe,
    spare,
    without_port,
    without_power,
)
from tests.unit.changes.needs.three_nodes import (
    JUMBO_HOSTS,
    N3_ON_SECOND_SWITCH,
    NO_GATEWAY_INTERFACE,
    QUORUM_DEVICE,
    SECOND_LINK,
    WITHOUT_N3,
    access,
    add_to_card,
    add_to_port,
    bond,
    combined,
    interfaces,
    port,
    remove,
    set_port,
    switch,
    tagged,
    totem,
    transport,
    trunk,
)

HARMLESS = Evaluation(is_harmful=False, ranks={})
UDP = transport("udp")
SPARE = spare(40, *access(10))
FEEDER = spare(40, *trunk("10,20"))
SHUT_SPARE = add_to_port(40, "shutdown")
NO_PORT = combined(UNKNOWN_N3, without_port(13))
JUMBO_SWITCHES = sub("sw*.cfg", "system mtu 1500", "system mtu 9000")
OTHER_UDP_PORT = totem("interface {\nlinknumber: 0\nmcastport: 5415\n}")
NEW_ADDRESS = combined(
    sub(interfaces("n3"), "10.0.10.13", "10.0.10.33"), sub("corosync.conf", "10.13", "10.33")
)
ON_OTHER_SWITCH = cabling_file("n3,eno1,other,1")
ACTIVE_BACKUP = bond("active-backup")


def find_doubt(cablings, states=None) -> CablingDoubt | None:
    """Return the doubt about a change that is harmless with every cabling that the model can evaluate."""
    return find_cabling_doubt(cablings, states or cablings.versions.states, lambda _: HARMLESS)


def assert_asks(doubt: CablingDoubt | None, question: str | None) -> None:
    if question is None:
        assert doubt is None
    else:
        assert doubt is not None
        assert question in doubt.reason


def tag_all(vlan: int):
    return sub(interfaces("n?"), r"eno1\b", f"eno1.{vlan}")


def second_link_through(name: str):
    """Add a corosync link on a further interface of each node."""
    edits = [add_interface(f"n{node}", name, f"10.0.30.1{node}/24") for node in (1, 2, 3)]
    return combined(*edits, SECOND_LINK, sub("corosync.conf", "10.0.20.", "10.0.30."))


@pytest.mark.parametrize(
    ("old", "new", "question"),
    [
        row("the address of a multicast cluster", [NO_SWITCH, UDP], [NEW_ADDRESS], None),
        row("the address of a cluster with jumbo frames", [NO_SWITCH, JUMBO_HOSTS], [NEW_ADDRESS], None),
        row(
            "a tag is removed",
            [NO_SWITCH, tag_all(30)],
            [sub(interfaces("n?"), r"eno1\.30", "eno1")],
            "needs untagged frames",
        ),
        row("a second link uses an idle card of a missing switch", [NO_SWITCH], [SECOND_LINK], None),
        row("it may be behind a trunk", [UNKNOWN_N3, FEEDER], [SECOND_LINK], "eno2 of n3"),
        row(
            "the VLAN interface keeps the standard MTU",
            [NO_SWITCH, tag_all(30), add_to_card("n?", r"eno1\.30", "mtu 1400")],
            [
                sub(interfaces("n?"), "mtu 1400", "mtu 1500"),
                append(interfaces("n?"), "auto eno1\niface eno1 inet manual\n mtu 9000\n"),
            ],
            None,
        ),
        row(
            "a card appears only in NEW",
            [ONE_CARD, without_port("2.")],
            [second_link_through("eno3.30")],
            "eno3 of n1",
        ),
        row("a new server gets a port that suits it", [], [QUORUM_DEVICE, without_port(9)], None),
        row("the port of a second link is certainly in the input", [UNKNOWN_N3], [SECOND_LINK], None),
    ],
)
def test_new_traffic_is_doubted_if_an_unknown_port_often_rejects_it(shared_cluster, old, new, question):
    assert_asks(find_doubt(cablings_of(shared_cluster, old, new)), question)


def test_joining_node_gives_up_no_card(shared_cluster):
    old, new = shared_cluster.site([WITHOUT_N3, NO_SWITCH]), shared_cluster.site([NO_SWITCH])
    assert find_doubt(Cablings([old, new])) is None


@pytest.mark.parametrize(
    ("old", "remedy"),
    [
        row("the input has no switch", [NO_SWITCH], "add the configuration of the switch"),
        row(
            "a cabling file names the switch",
            [NO_PORT, ON_OTHER_SWITCH],
            "add the configuration of the switch",
        ),
        row("the port may be in the input", [NO_PORT], "cables.csv"),
    ],
)
def test_remedy_names_the_missing_input(shared_cluster, old, remedy):
    assert remedy in find_doubt(cablings_of(shared_cluster, old, [UDP])).remedy


@pytest.mark.parametrize(
    ("old", "leaves_known_port"),
    [row("a described port", [], True), row("an unknown port", [NO_SWITCH], False)],
)
def test_mistyped_card_name_may_leave_a_known_port(shared_cluster, old, leaves_known_port):
    doubt = find_doubt(
        cablings_of(shared_cluster, [SECOND_LINK, *old], [sub(interfaces("n3"), "eno2", "eno7")])
    )
    assert doubt.leaves_known_port is leaves_known_port


BACKUP_ON_MISSING_SWITCH = [
    ACTIVE_BACKUP,
    N3_ON_SECOND_SWITCH,
    cabling_file("n3,eno2,other,1"),
    sub("sw2.cfg", r"^interface GigabitEthernet1/0/23\n( .*\n)*", ""),
]


@pytest.mark.parametrize(
    ("steps", "question"),
    [
        row("a node restarts", [["n2"]], None),
        row("it restarts after a node", [["n2"], [], ["sw2"]], "needs a failover"),
    ],
)
def test_failover_to_an_unknown_port_is_doubted(shared_cluster, steps, question):
    cablings = cablings_of(shared_cluster, BACKUP_ON_MISSING_SWITCH)
    states = [cablings.old, *(without_power(cablings.old, *devices) for devices in steps)]
    assert_asks(find_doubt(cablings, states), question)


@pytest.mark.parametrize(
    ("old", "new", "is_doubted"),
    [
        row("jumbo frames", [UNKNOWN_TRUNK, JUMBO_SWITCHES], [JUMBO_HOSTS], True),
        row("another UDP port", [UNKNOWN_TRUNK], [OTHER_UDP_PORT], False),
        row(
            "the trunk is known",
            [N3_ON_SECOND_SWITCH, without_port(21), JUMBO_SWITCHES],
            [JUMBO_HOSTS],
            False,
        ),
        row(
            "only the far end of the trunk is unknown",
            [
                N3_ON_SECOND_SWITCH,
                describe("sw Gi1/0/48", "trunk", file="sw2.cfg"),
                describe("sw2 Gi1/0/48", "sw2"),
                spare(47, *trunk("10,20"), file="sw2.cfg"),
                JUMBO_SWITCHES,
            ],
            [JUMBO_HOSTS],
            True,
        ),
        row(
            "the link to an unmanaged switch",
            [NO_PORT, without_port(23), cabling_file("n3,eno1,unmanaged,1"), JUMBO_SWITCHES],
            [JUMBO_HOSTS],
            False,
        ),
        row(
            "the matching port of a server",
            [UNKNOWN_N3, without_port(23)],
            [QUORUM_DEVICE, without_port(9)],
            False,
        ),
    ],
)
def test_new_traffic_is_doubted_on_an_unknown_link_between_switches(shared_cluster, old, new, is_doubted):
    doubt = find_doubt(cablings_of(shared_cluster, old, new))
    assert_asks(doubt, "leads to the other switch" if is_doubted else None)


IDLE_SWITCH = combined(EMPTY_SECOND_SWITCH, describe("sw2? Gi1/0/48", "trunk", file="sw*.cfg"))
NAMED_TWICE = combined(describe(r"n3 eno\d", "n3"), set_port(23, *access(10)))
THIRD_SWITCH = write("sw3.cfg", switch("sw3", port(47, "trunk", *trunk("10,20"))))
SHUT_TRUNK = add_to_port(48, "shutdown")


@pytest.mark.parametrize(
    ("old", "new", "question"),
    [
        row(
            "it loses a VLAN that only the last node tags",
            [
                UNKNOWN_TRUNK,
                add_interface("n3", "eno2.30", "10.0.30.13/24"),
                set_port("(?:23|48)", *trunk("10,20,30"), file="sw2.cfg"),
            ],
            [set_port(48, *trunk("10,20"), file="sw2.cfg")],
            "another switch",
        ),
        row(
            "the port names a node",
            [UNKNOWN_TRUNK, spare(40, *trunk("10"), description="n2")],
            [SHUT_SPARE],
            None,
        ),
        row("unicast stays on one switch", [IDLE_SWITCH], [SHUT_TRUNK], None),
        row("the querier may be on the other switch", [IDLE_SWITCH, UDP], [SHUT_TRUNK], "another switch"),
        row(
            "a node without files may use the port",
            [remove("n3"), NAMED_TWICE],
            [add_to_port(23, "shutdown")],
            "does n3 use it",
        ),
        row(
            "that node has a certain port",
            [remove("n3"), describe("n3 eno1", "n3 corosync"), describe("n3 eno2", "n3 mgmt")],
            [add_to_port(23, "shutdown")],
            None,
        ),
        row(
            "the port of a missing switch names another node",
            [NO_PORT, ON_OTHER_SWITCH, spare(40, *trunk("10"), description="n2")],
            [SHUT_SPARE],
            None,
        ),
        row(
            "the trunk of a third switch",
            [UNKNOWN_TRUNK, THIRD_SWITCH],
            [set_port(47, "shutdown", file="sw3.cfg")],
            "another switch",
        ),
        row(
            "the links of the port's switch are known",
            [N3_ON_SECOND_SWITCH, THIRD_SWITCH, FEEDER],
            [SHUT_SPARE],
            None,
        ),
        row(
            "the alternatives cover a node with files",
            [ONE_CARD, NAMED_TWICE],
            [add_to_port(23, "shutdown")],
            None,
        ),
    ],
)
def test_restricted_spare_port_may_be_an_uplink(shared_cluster, old, new, question):
    assert_asks(find_doubt(cablings_of(shared_cluster, old, new)), question)


@pytest.mark.parametrize(
    ("cables", "remedy"),
    [
        row("the port may lead to the switch", [], "cables.csv"),
        row("it is stated to", ["sw,Gi1/0/40,other,48"], "add the configuration of the switch"),
    ],
)
def test_remedy_for_the_uplink_of_a_missing_switch(shared_cluster, cables, remedy):
    old = [NO_PORT, FEEDER, cabling_file("n3,eno1,other,1", *cables)]
    assert remedy in find_doubt(cablings_of(shared_cluster, old, [SHUT_SPARE])).remedy


SHUT_BOTH = add_to_port("(?:13|40)", "shutdown")


@pytest.mark.parametrize(
    ("old", "new", "is_doubted"),
    [
        row("the chosen port has the same change", [SPARE], [SHUT_BOTH], False),
        row(
            "a bond would not notice that change",
            [ACTIVE_BACKUP, SPARE],
            [add_to_port("(?:[12]3|40)", "shutdown")],
            True,
        ),
        row("a node without files may have a bond", [remove("n3"), SPARE], [SHUT_BOTH], True),
        row("the port names another node", [spare(40, *trunk("10"), description="n2")], [SHUT_SPARE], False),
        row("an access port cannot feed a tagged card", [tagged(10), SPARE], [SHUT_SPARE], False),
        row("a trunk can", [ONE_CARD, tagged(10), spare(40, *NATIVE_TRUNK)], [SHUT_SPARE], True),
        row(
            "only the second card may be behind the port",
            [SPARE, spare(41, *trunk("20"))],
            [add_to_port(41, "shutdown")],
            True,
        ),
        row(
            "a node without files uses the VLAN of its peers",
            [remove("n3"), SPARE, spare(41, *trunk("30"))],
            [add_to_port(41, "shutdown")],
            False,
        ),
    ],
)
def test_restricted_spare_port_may_feed_the_switch_of_a_node(shared_cluster, old, new, is_doubted):
    doubt = find_doubt(cablings_of(shared_cluster, [UNKNOWN_N3, *old], new))
    assert_asks(doubt, "does it lead to n3?" if is_doubted else None)


ONLY_A_TRUNK = [
    without_port("[12]."),
    NO_GATEWAY_INTERFACE,
    spare(40, *trunk("30"), "switchport trunk native vlan 99"),
]


@pytest.mark.parametrize(
    ("old", "is_doubted"),
    [
        row("the files show untagged cards", [], False),
        row("nodes without files may use any tag", [remove("n?")], True),
    ],
)
def test_trunk_may_feed_nodes_whose_vlan_is_unknown(shared_cluster, old, is_doubted):
    doubt = find_doubt(cablings_of(shared_cluster, [*ONLY_A_TRUNK, *old], [SHUT_SPARE]))
    assert_asks(doubt, "does it lead to n1?" if is_doubted else None)


@pytest.mark.parametrize(
    ("old", "question"),
    [
        row(
            "it may feed the switch of a node",
            [UNKNOWN_N3, spare(1, *trunk("10"), file="sw2.cfg")],
            "lead to n3",
        ),
        row(
            "a stated missing switch is linked in the model",
            [NO_PORT, ON_OTHER_SWITCH, without_port(23), ONE_CARD, spare(1, *trunk("10"), file="sw2.cfg")],
            None,
        ),
    ],
)
def test_restart_of_a_switch_with_a_spare_trunk(shared_cluster, old, question):
    cablings = cablings_of(shared_cluster, [EMPTY_SECOND_SWITCH, *old])
    assert_asks(find_doubt(cablings, [cablings.old, without_power(cablings.old, "sw2")]), question)


def test_later_step_lets_some_nodes_send_multicast(shared_cluster):
    sites = [shared_cluster.site([NO_SWITCH, *edits]) for edits in ([], [OTHER_UDP_PORT], [UDP])]
    cablings = Cablings(sites)
    old, harmless, last = cablings.versions.states
    mixed = replace(old, running={**old.running, "n2": last.config, "n3": last.config})
    assert_asks(find_doubt(cablings, [old, harmless, mixed]), "needs multicast")
