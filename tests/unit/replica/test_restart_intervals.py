"""The test of a fix leaves each restarted node the time that its timeouts need."""

from itertools import pairwise

import pytest

from _mcast.config.linux_commands import parse_command
from _mcast_site.replica.cluster_scenario import FIX, ClusterScenario, Onset
from _mcast_site.replica.kernel_state.model import DeviceChange
from _mcast_site.replica.plans import plan_of
from tests.unit.replica.recorded_sites import corosync_conf, host, replica_of


@pytest.mark.parametrize("token_ms", [3000, 10000, 30000])
def test_restarts_are_further_apart_than_a_membership_change(token_ms):
    replica = replica_of(*(host(n, conf=corosync_conf(f"token: {token_ms}")) for n in (1, 2, 3)))
    scenario = ClusterScenario(replica, Onset(), is_installed=True)
    restarts_s = sorted({action.at_s for action in plan_of(scenario.sections(()), FIX).actions})
    assert len(restarts_s) == 3
    for start_s, end_s in pairwise([*restarts_s, scenario.restarted_s - scenario.stable_s]):
        assert end_s - start_s > 2.2 * token_ms / 1000


@pytest.mark.parametrize(("transport", "restarted"), [("udp", ["n2"]), ("knet", [])])
def test_multicast_node_restarts_after_its_interface_is_created_again(transport, restarted):
    replica = replica_of(*(host(n, conf=corosync_conf(f"transport: {transport}")) for n in (1, 2, 3)))
    lines = (
        "ip link del dev vlan2",
        "ip link add link eth0 name vlan2 type vlan id 20",
        "ip address add 10.0.0.2/24 dev vlan2",
    )
    fix = [("n2", DeviceChange(commands=tuple(map(parse_command, lines))))]
    sections = ClusterScenario(replica, Onset(), is_installed=True).sections(fix, restarts=False)
    steps = sections["variants"][FIX]["timeline"]
    assert [step["restart_corosync"] for step in steps if "restart_corosync" in step] == restarted
