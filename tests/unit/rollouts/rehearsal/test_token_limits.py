"""The limits on corosync's token in the scenario of a rehearsal."""

from pathlib import Path

import pytest

from _mcast.scenario.cluster_config.read import read
from _mcast_site.replica.kernel_state.daemon_files import COROSYNC
from _mcast_site.replica.plans import plan_of
from _mcast_site.rollouts.rehearsal.multicast_timers import MulticastTimers
from _mcast_site.rollouts.rehearsal.network import RehearsalNetwork
from _mcast_site.rollouts.rehearsal.scenario import RehearsalScenario
from _mcast_site.rollouts.rehearsal.schedule import schedule
from _mcast_site.rollouts.rehearsal.token_limits import FEWER_ROTATIONS, PACED_TOKEN
from support.sites.generated_sites import Site, parser_for, perform_all
from support.sites.multicast_sites import WITHOUT_QUERIER, with_querier, with_rule

pytestmark = pytest.mark.slow


def sections_of(folder, site, *, is_virtual=True):
    return scenario_of(folder, site, is_virtual=is_virtual).sections


def scenario_of(folder, site, *, is_virtual=True):
    parser = parser_for(folder, site)
    network = RehearsalNetwork([parser.old])
    slots = schedule(
        parser.old, perform_all(parser, "wait 5s"), MulticastTimers(network), ends_with_restarts=False
    )
    return RehearsalScenario(slots, network, fences=False, is_virtual=is_virtual)


def with_totem_setting(line):
    return Site(files={"corosync.conf": Site().corosync_conf.replace("totem {", f"totem {{\n{line}")})


@pytest.mark.parametrize(
    ("site", "rotations"),
    [
        (Site(), 8),
        (with_totem_setting("seqno_unchanged_const: 40"), 40),
        (with_totem_setting("miss_count_const: 10"), None),
        (with_totem_setting("fail_recv_const: 50"), None),
        (with_rule(Site(), "-A INPUT -m limit --limit 5/min -j LOG"), 8),
        (
            with_rule(
                Site(), "-A INPUT -p udp -m hashlimit --hashlimit-above 20/s --hashlimit-name a -j DROP"
            ),
            None,
        ),
    ],
)
def test_idle_rotations_are_reduced_unless_the_site_depends_on_them(tmp_path, site, rotations):
    text = sections_of(tmp_path, site)["linux_states"]["corosync-conf-1"]["files"][COROSYNC]

    assert read(text, Path("corosync.conf")).times.seqno_unchanged_const == rotations


@pytest.mark.parametrize(
    ("site", "is_virtual", "is_paced"),
    [(WITHOUT_QUERIER, True, True), (WITHOUT_QUERIER, False, False), (with_querier("ash"), True, False)],
)
def test_token_is_paced_only_for_a_broken_multicast_cluster_in_virtual_time(
    tmp_path, site, is_virtual, is_paced
):
    plan = plan_of(sections_of(tmp_path, site, is_virtual=is_virtual))

    paced = {host.owner for host in plan.hosts if any(command.argv[0] == "tc" for command in host.commands)}
    assert paced == (set(site.nodes) if is_paced else set())


@pytest.mark.parametrize(
    ("site", "expected"),
    [
        (Site(), {FEWER_ROTATIONS}),
        (with_totem_setting("miss_count_const: 10"), set()),
        (WITHOUT_QUERIER, {FEWER_ROTATIONS, PACED_TOKEN}),
    ],
)
def test_each_limit_on_the_token_is_an_assumption(tmp_path, site, expected):
    scenario = scenario_of(tmp_path, site)

    assert scenario.sections
    assert scenario.assumptions.keys() & {FEWER_ROTATIONS, PACED_TOKEN} == expected
