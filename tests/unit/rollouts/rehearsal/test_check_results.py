"""A check of a runbook that would fail in the rehearsed state withholds the pass."""

from dataclasses import replace
from ipaddress import ip_address
from unittest.mock import create_autospec

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast.errors import ExitCode
from _mcast.plan.types.live_ports import PortStatus
from _mcast_site.changes.needs.delivery import Health
from _mcast_site.rollouts.procedures.instructions.model import CommandBlock, Instructions
from _mcast_site.rollouts.procedures.instructions.requirements import (
    COROSYNC_RUNS,
    CardRequirement,
    NeedRequirement,
    PingRequirement,
    PortRequirement,
    QueryRequirement,
    SnoopingRequirement,
    VotesRequirement,
)
from _mcast_site.rollouts.procedures.instructions.steps import step_instructions
from _mcast_site.rollouts.rehearsal.checks.results import failing_checks
from _mcast_site.rollouts.rehearsal.step_records import StepRecords
from multicast_harness import rehearse
from support.sites.generated_sites import Site
from support.sites.multicast_sites import ON_ASH

pytestmark = pytest.mark.slow

JUMBO_PORT = "iface eno1 inet manual\n mtu 9000"
SITE = Site(nodes=ON_ASH, bridge=True, switch_lines={"ash": "system mtu jumbo 9000"})


def raise_mtu(folder, lines):
    """Predict the change that gives n3 some lines, although its peers already use jumbo frames."""
    peers = dict.fromkeys(("n1", "n2"), f" mtu 9000\n{JUMBO_PORT}")
    old = replace(SITE, bridge_lines=peers).write(folder / "old")
    new = replace(SITE, bridge_lines={**peers, "n3": lines}).write(folder / "new")
    # A bridge called vmbr0 would show that the hosts use ifupdown2.
    for file in folder.glob("*/*/etc/network/interfaces"):
        file.write_text(file.read_text().replace("vmbr0", "br0"))
    return rehearse(old, new, lab=False)


def has_failing_check(rehearsal):
    return any(entry.code is AssumptionCode.UNMET_PRECONDITION for entry in rehearsal.assumptions)


@pytest.fixture(scope="module")
def sound(tmp_path_factory):
    return raise_mtu(tmp_path_factory.mktemp("site"), f" mtu 9000\n{JUMBO_PORT}")


def count_failures(step, instructions=None, **observed):
    result = replace(step.result, **observed)
    return len(list(failing_checks(instructions or step.instructions, result)))


def test_checks_of_a_complete_change_hold(sound):
    assert sound.safe_runbook is not None
    assert not has_failing_check(sound)


def test_large_ping_fails_if_only_one_network_tool_raises_the_port_of_a_bridge(tmp_path):
    rehearsal = raise_mtu(tmp_path, " mtu 9000")
    assert has_failing_check(rehearsal)
    assert rehearsal.exit_code is not ExitCode.PASSED


def lab_records(**results):
    """Return the records of a healthy lab, apart from the given results."""
    healthy = {
        "members": ("n1", "n2", "n3"),
        "is_quorate": True,
        "has_exited": False,
        "has_rejected_reload": False,
        "is_lost": False,
        "link_states": {PortStatus.FORWARDING},
        "query_sources": {"10.0.0.9"},
        "has_querier": True,
        "has_group": True,
    }
    records = create_autospec(StepRecords, instance=True)
    for method, result in (healthy | results).items():
        getattr(records, method).return_value = result
    return records


def check_of(requirement):
    return Instructions(checks=(CommandBlock(devices=("n1",), lines=("true",)).requiring(requirement),))


VOTES = VotesRequirement(node_votes=3, total=3, needs_quorum=True, command="corosync-quorumtool -s")
QUERY = QueryRequirement(interface="br0", limit_s=5, replaced=("10.0.0.8",))


@pytest.mark.parametrize(
    ("requirement", "fault"),
    [
        (VOTES, {"members": ("n1", "n2")}),
        (VOTES, {"is_quorate": False}),
        (QUERY, {"query_sources": set()}),
        (QUERY, {"query_sources": {"10.0.0.8"}}),
        (PingRequirement(peer="n2", address=ip_address("10.0.0.2"), mtu=9000), {"is_lost": True}),
        (CardRequirement(name="eno1", must_forward=False), {"link_states": {PortStatus.DOWN}}),
        (CardRequirement(name="eno1", must_forward=True), {"link_states": {PortStatus.NEGOTIATING}}),
        (SnoopingRequirement(vlan=20), {"has_querier": False}),
        (SnoopingRequirement(vlan=20, group="239.192.0.1"), {"has_group": False}),
        (COROSYNC_RUNS, {"has_exited": True}),
        (COROSYNC_RUNS, {"has_rejected_reload": True}),
    ],
)
def test_requirement_is_evaluated_in_the_records_of_the_lab(sound, requirement, fault):
    step = sound.runbook.steps[-1]
    assert count_failures(step, check_of(requirement), records=lab_records()) == 0
    assert count_failures(step, check_of(requirement), records=lab_records(**fault)) == 1


def test_votes_are_evaluated_in_the_model_without_a_lab(sound):
    step = sound.runbook.steps[-1]
    assert count_failures(step, check_of(VOTES)) == 0
    assert count_failures(step, check_of(replace(VOTES, node_votes=4))) == 1


def test_blocked_port_fails_only_a_check_that_it_forwards(sound):
    step = sound.runbook.steps[-1]
    port = next(port for port in step.result.slot.transition.after.switching.ports.values() if port.cards)
    is_up = PortRequirement(port=port.key, title=port.title, must_forward=False)
    blocked = lab_records(link_states={PortStatus.BLOCKING})
    assert count_failures(step, check_of(is_up), records=blocked) == 0
    assert count_failures(step, check_of(replace(is_up, must_forward=True)), records=blocked) == 1


def test_check_of_a_broken_link_fails(sound):
    step, check = sound.runbook.steps[-1], check_of(NeedRequirement(name="link0"))
    broken = replace(step.result.needs["link0"], health=Health.BROKEN)
    assert count_failures(step, check) == 0
    assert count_failures(step, check, needs={"link0": broken}) == 1


def test_unfinished_repair_demands_no_quorum_of_unstable_nodes(sound):
    step = sound.runbook.steps[-1]
    relaxed = step_instructions(step.result.slot.transition, unstable=frozenset({"n1", "n2", "n3"}))
    split = lab_records(members=(), is_quorate=False)
    assert count_failures(step, records=split)
    assert not count_failures(step, relaxed, records=split)


def test_check_without_a_requirement_is_rejected():
    with pytest.raises(ValueError, match="no requirement"):
        Instructions(checks=(CommandBlock(devices=("n1",), lines=("true",)),))


def test_check_on_a_node_without_power_fails(sound):
    step = sound.runbook.steps[-1]
    slot = step.result.slot
    after = replace(slot.transition.after, off=frozenset({"n2"}))
    assert count_failures(step, slot=replace(slot, transition=replace(slot.transition, after=after)))


def test_read_back_checks_are_disclosed_without_withholding_the_pass(sound):
    assert AssumptionCode.READ_BACK_CHECK in {entry.code for entry in sound.assumptions}
    assert AssumptionCode.READ_BACK_CHECK not in {doubt.code for doubt in sound.open_doubts}
