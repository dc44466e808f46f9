"""The effects of snooping on the predicted needs of a multicast cluster, and the orders that repair it."""

from dataclasses import replace

import pytest

from _mcast_site.changes.change_check.inputs.snapshot_files import read_snapshots
from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.changes.needs.delivery import Health
from _mcast_site.changes.needs.versions import resolve_versions
from _mcast_site.ingest.draft.measured_profiles import assign_profiles
from _mcast_site.rollouts.procedures.ordering.search import Goal, OrderSearch
from support.sites.generated_sites import harmful_steps, parser_for, perform_all
from support.sites.multicast_sites import ON_ASH, WITHOUT_QUERIER, with_querier, with_rule

BRIDGE_QUERIER = " bridge-mcquerier 1\n bridge-mcqifaddr 1"
BRIDGE_AS_ROUTER = f"{BRIDGE_QUERIER}\n bridge-mcrouter 2"


def find_order(parser):
    order = OrderSearch(parser, Goal.of(parser.new)).run(parser.old)
    assert not order.harm
    assert Assessment(order.transitions[-1].after).membership.is_whole
    return [transition.step.text for transition in order.transitions]


@pytest.mark.parametrize(
    ("site", "health"),
    [
        (WITHOUT_QUERIER, Health.BROKEN),
        (with_querier("fir"), Health.HEALTHY),
        (with_querier("fir", vlan=30), Health.BROKEN),
        (replace(WITHOUT_QUERIER, transport="udpu"), Health.HEALTHY),
        (replace(WITHOUT_QUERIER, bridge=True, bridge_lines={"n1": BRIDGE_QUERIER}), Health.BROKEN),
        (replace(WITHOUT_QUERIER, bridge=True, bridge_lines={"n1": BRIDGE_AS_ROUTER}), Health.HEALTHY),
        (with_rule(with_querier("fir"), "-A OUTPUT -p igmp -j DROP"), Health.BROKEN),
        (with_rule(with_querier("fir"), "-A INPUT -p igmp ! -s 10.0.0.200 -j DROP"), Health.HEALTHY),
    ],
)
def test_link_and_quorum_depend_on_queries_and_reports(tmp_path, site, health):
    needs = Assessment(parser_for(tmp_path, site).old).needs

    assert (needs["link0"].health, needs["quorum"].health) == (health, health)


@pytest.mark.slow
def test_link_depends_on_the_measured_profile_of_a_switch(tmp_path):
    profile = tmp_path / "lab.profile.yaml"
    profile.write_text(
        "name: lab\ninherits: cisco-catalyst\nsources: {bench: {date: 2026-01-05, model: X, firmware: 1.0}}\n"
        "membership_interval: {value: 20s, source: bench, verified: true}\n"
    )
    folder = with_querier("fir").write(tmp_path / "site")
    sites = read_snapshots(folder, folder)
    sites[0].measured = assign_profiles([str(profile)], sites[0].switches)

    assert Assessment(resolve_versions(sites).states[0]).needs["link0"].health is Health.BROKEN


def test_dropped_queries_are_attributed_to_the_firewall_rule(tmp_path):
    site = with_rule(with_querier("fir"), "-A INPUT -p igmp -j DROP")

    link = Assessment(parser_for(tmp_path, site).old).needs["link0"]

    assert link.health is Health.BROKEN
    assert link.place[0].endswith("rules.v4")
    assert link.place[1] == 4


def test_switch_that_is_not_in_the_input_does_not_snoop(tmp_path):
    parser = parser_for(tmp_path, with_rule(WITHOUT_QUERIER, "-A INPUT -p igmp -j DROP"), has_switches=False)

    assert Assessment(parser.old).needs["link0"].health is Health.HEALTHY


def test_new_querier_is_added_before_the_old_one_is_removed(tmp_path):
    parser = parser_for(tmp_path, with_querier("ash"), with_querier("fir"))

    assert harmful_steps(perform_all(parser, "apply ash", "apply fir")) == [1]
    assert find_order(parser) == ["apply fir", "apply ash"]


@pytest.mark.parametrize(
    ("line", "health", "harmful"),
    [
        ("restart fir for 60s", Health.DEGRADED, []),
        ("restart fir for 6m", Health.BROKEN, [1]),
        ("power off fir", Health.BROKEN, [1]),
    ],
)
def test_only_querier_may_be_off_while_the_memberships_last(tmp_path, line, health, harmful):
    transitions = perform_all(parser_for(tmp_path, with_querier("fir")), line)

    assert Assessment(transitions[0].after).needs["link0"].health is health
    assert harmful_steps(transitions) == harmful


def test_firewalls_of_a_broken_cluster_are_repaired_in_one_step(tmp_path):
    site = with_querier("fir")
    old, new = (with_rule(site, f"-A INPUT -p igmp -j {target}") for target in ("DROP", "ACCEPT"))

    assert find_order(parser_for(tmp_path, old, new)) == [f"apply {' '.join(ON_ASH)} firewall"]


def test_cluster_without_quorum_moves_to_udpu_with_local_copies(tmp_path):
    old = replace(WITHOUT_QUERIER, bridge=True)

    order = find_order(parser_for(tmp_path, old, replace(old, transport="udpu", version=2)))

    restarts = [f"restart corosync on {node}" for node in ON_ASH]
    assert order == ["apply corosync.conf on n1 n2 n3", *restarts, "apply corosync.conf"]
