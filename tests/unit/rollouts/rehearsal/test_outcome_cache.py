"""The outcomes that the states of a rollout share equal those that each state would trace by itself."""

from dataclasses import replace

import pytest

from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.rollouts.procedures.ordering.transients import list_phases
from support.sites.generated_sites import Site, Uplink, parser_for, perform_all

DUPLICATE_ADDRESS = "auto eno1.30\niface eno1.30 inet static\n address 10.0.0.1/24"
SWITCH_ADDRESS = "interface Vlan20\n ip address 10.0.0.1 255.255.255.0"
DROP_SSH = "*filter\n:INPUT ACCEPT [0:0]\n-A INPUT -p tcp --dport 22 -j DROP\nCOMMIT\n"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("changes", "step"),
    [
        pytest.param({"uplinks": (Uplink(allowed="1"), Uplink())}, "apply ash", id="trunk"),
        pytest.param({"switch_lines": {"fir": SWITCH_ADDRESS}}, "apply fir", id="address-of-switch"),
        pytest.param({"bridge_lines": {"n3": DUPLICATE_ADDRESS}}, "apply n3", id="address-of-third-host"),
        pytest.param({"bridge_lines": {"n2": " mtu 9000"}}, "apply n2", id="host"),
        pytest.param({"files": {"n2/etc/iptables/rules.v4": DROP_SSH}}, "apply n2", id="firewall"),
        pytest.param({}, "power off fir", id="carrier"),
    ],
)
def test_reused_outcomes_follow_a_change(tmp_path, changes, step):
    old = Site(bridge=True)
    parser = parser_for(tmp_path, old, replace(old, **changes))
    initial_needs = Assessment(parser.old).needs
    (transition,) = perform_all(parser, step)

    assert Assessment(transition.after).needs != initial_needs
    phase_states = [phase.state for phase in list_phases(transition)]
    for state in (*phase_states, transition.after):
        # A copy of the setting has an empty cache.
        uncached = replace(state, setting=replace(state.setting))
        assert Assessment(state).needs == Assessment(uncached).needs
