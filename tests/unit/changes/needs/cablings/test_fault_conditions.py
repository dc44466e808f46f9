"""The conditions under which OLD has the fault that its logs and command output show."""

from dataclasses import replace

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast_site.changes.needs.cablings.fault_conditions import choose_conditions, with_conditions
from _mcast_site.changes.needs.cablings.search import Cablings
from _mcast_site.changes.needs.cablings.stated_multicast import lost_connections
from _mcast_site.model.changes import NO_CONDITIONS, FaultConditions, UnknownNetwork
from _mcast_site.site_options import MULTICAST_LOST
from support.sites.editing import sub, write
from support.tables import row
from tests.unit.changes.needs.cablings.partial_cabling import (
    NO_SWITCH,
    UNKNOWN_N3,
    cabling_file,
    cablings_of,
    logged_loss,
    observed,
    spare,
    with_statement,
)
from tests.unit.changes.needs.three_nodes import transport, trunk

FORWARDS, SNOOPS, QUERIES, DROPS = UnknownNetwork
UDP = transport("udp")
TO_KNET = sub("corosync.conf", "transport: udp", "transport: knet")
AT_EXPIRY, EARLY = logged_loss(260), logged_loss(40)
"""A membership that no query refreshes lasts 260 s."""
QUERY = write(
    "capture.txt",
    "root@n1:~# tcpdump -ni eno1 igmp\n10:06:00.000000 IP 10.0.10.1 > 224.0.0.1: igmp query v2\n",
)


@pytest.mark.parametrize(
    ("old", "new", "network"),
    [
        row("the loss began when the memberships expired", [NO_SWITCH, AT_EXPIRY], [], SNOOPS),
        row("it began earlier", [NO_SWITCH, EARLY], [], FORWARDS),
        row("the cluster has recovered", [NO_SWITCH, AT_EXPIRY, observed("123")], [], FORWARDS),
        row("unicast avoids the loss, whatever its cause", [NO_SWITCH, AT_EXPIRY], [TO_KNET], FORWARDS),
    ],
)
def test_unknown_switch_is_assumed_to_snoop_if_the_logs_show_an_expiry(shared_cluster, old, new, network):
    versions, site = shared_cluster.versions([UDP, *old], new), shared_cluster.site([UDP, *old])
    assert choose_conditions(versions, site, NO_CONDITIONS).network is network


@pytest.mark.parametrize(
    ("rings", "loses_multicast"),
    [row("each node is alone", "1 2 3", True), row("the ring is whole", "123", False)],
)
def test_unverified_default_is_replaced_to_explain_the_output(shared_cluster, rings, loses_multicast):
    cablings = cablings_of(shared_cluster, [UDP, observed(rings)])
    assert (cablings.old.setting.conditions.default is not None) is loses_multicast
    assert bool(lost_connections(cablings.old)) is loses_multicast


@pytest.mark.parametrize(
    ("network", "evidence", "new", "multicast", "withholds_pass"),
    [
        row("nothing shows snooping", SNOOPS, [], [], None, True),
        row("an expiry shows it", SNOOPS, [AT_EXPIRY], [], None, False),
        row("an earlier loss does not", SNOOPS, [EARLY], [], None, True),
        row("a captured query does", QUERIES, [AT_EXPIRY, QUERY], [], None, False),
        row("nothing shows that only multicast is dropped", DROPS, [AT_EXPIRY, QUERY], [], None, True),
        row("unicast avoids a stated loss", DROPS, [], [TO_KNET], MULTICAST_LOST, False),
    ],
)
def test_assumed_network_withholds_a_pass_unless_the_evidence_supports_it(
    shared_cluster, network, evidence, new, multicast, withholds_pass
):
    old = [UDP, NO_SWITCH, *evidence]
    versions, site = shared_cluster.versions(old, new), with_statement(shared_cluster.site(old), multicast)
    conditions = FaultConditions(network=network)

    result = with_conditions(versions, site, conditions)

    assumption, *others = result.assumptions
    assert (assumption.code, assumption.file) == (AssumptionCode.SNOOPING_STATE, site.arguments[0])
    assert ("reversed_by" in dict(assumption.parameters)) is withholds_pass
    assert tuple(others) == versions.assumptions
    assert [state.setting.conditions for state in result.states] == [conditions, conditions]


def test_assumption_about_a_site_without_arguments_names_no_file(shared_cluster):
    old = [UDP, NO_SWITCH]
    site = replace(shared_cluster.site(old), arguments=())
    result = with_conditions(shared_cluster.versions(old), site, FaultConditions(network=SNOOPS))
    assert result.assumptions[0].file == ""


def test_diagnosed_snooping_applies_while_any_node_is_on_a_missing_switch(shared_cluster):
    edits = [UDP, UNKNOWN_N3, spare(40, *trunk("10")), cabling_file("n3,eno1,other,1")]
    site, diagnosed = shared_cluster.site(edits), FaultConditions(network=SNOOPS)
    cablings = Cablings([site, replace(site, conditions=diagnosed)])
    assert cablings.old.setting.conditions == diagnosed
