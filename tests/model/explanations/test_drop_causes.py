"""Each mechanism with which the harness drops a datagram appears in the cause of the failure."""

import re

import pytest

from _mcast.analysis.verdicts.judge import judge
from _mcast.analysis.verdicts.model import Status
from _mcast.engine.model.limits import refusals
from _mcast.scenario.sections.links import Impair
from _mcast.scenario.sections.network import Link, Nodes, Router
from _mcast.scenario.sections.switch_ports import SwitchPort
from _mcast.scenario.sections.switches import Switch, Vlan
from _mcast.scenario.sections.timeline import Step
from _mcast.scenario.sections.vxlans import Vxlan
from support.scenarios.drop_mechanisms import CASES, FORMS, MECHANISMS, scenario_text
from support.scenarios.predicted import plan_of, records_of

OTHER_KEYS = {
    "describe the network or select a part of it": """
        address address6 at count emulated endpoints from group image init lines members mlag mlag_peer mode
        name nics on port ports profile promiscuous real svi svi_unit tagged to vlan_aware vni lacp lacp_rate
        default_route member_of priority
    """,
    "end a fault or add a receiver": """
        add_address boot heal interface_up join link_up power_on repair restore resume start_querier
        start_mld_querier static_groups router_ports
    """,
    "drop a datagram only through the snooping and routing tables": """
        any_source_in_ssm floods_link_groups forwarding group_queries igmp_max_msf igmp_version
        last_member_count last_member_interval learn_router_from_pim leave lookup mld mld_querier mld_version
        newest_version on_topology_change proxy querier relay_records_to relay_reports_to report_suppression
        router_port_interval source_filtering stop_mld_querier stop_querier topology_change_queries
        vlan_snooping
    """,
    "drop a datagram only through the state of a link": "portfast restart_node starts stp",
    "concern programs instead of the network": """
        install kill_program move_address pause_program reload_corosync restart_corosync restart_program
        resume_program signal_program start_corosync start_program stop_corosync stop_program
    """,
}
"""The scenario keys that need no row in ``MECHANISMS``, by reason."""


def test_each_scenario_key_has_a_mechanism_or_a_reason():
    keys = set()
    for section in (Impair, Link, Nodes, Router, Step, Switch, SwitchPort, Vlan, Vxlan):
        keys.update(field.alias or name for name, field in section.model_fields.items())
    listed = " ".join((*(mechanism.keys for mechanism in MECHANISMS.values()), *OTHER_KEYS.values()))
    assert keys == set(listed.split()), "add a row to MECHANISMS for each new key that can drop a datagram"


@pytest.mark.parametrize("form", FORMS)
def test_datagrams_arrive_without_a_mechanism(tmp_path, form):
    plan = plan_of(tmp_path, scenario_text(form))
    assert [verdict.status for verdict in judge(plan, records_of(plan))] == [Status.PASSED]


@pytest.mark.slow
@pytest.mark.parametrize(("name", "form"), CASES)
def test_model_names_the_mechanism_or_a_lab(tmp_path, name, form):
    mechanism = MECHANISMS[name]
    plan = plan_of(tmp_path, scenario_text(form, mechanism.change))
    if form in mechanism.needs_lab:
        assert "run the scenario in a lab" in refusals(plan)[0]
        return
    assert not refusals(plan)
    (verdict,) = judge(plan, records_of(plan))
    assert verdict.status is Status.FAILED
    assert re.search(mechanism.cause, verdict.cause)
    assert "unknown" not in verdict.cause
