"""A check of a runbook that would fail in the rehearsed state withholds the pass."""

from dataclasses import replace

import pytest
from multicast_harness import rehearse
from multicast_harness._internal.assumptions import AssumptionCode
from multicast_harness._internal.errors import ExitCode
from multicast_harness._internal.health.symptom import View
from multicast_harness._internal.rollouts.procedures.instructions.model import CommandBlock, Instructions
from multicast_harness._internal.rollouts.procedures.instructions.requirements import QueryRequirement
from multicast_harness._internal.rollouts.rehearsal.check_results import failing_checks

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
    return len(list(failing_checks(instructions or step.instructions, result, is_last=True)))


def test_checks_of_a_complete_change_hold(sound):
    assert sound.safe_runbook is not None
    assert not has_failing_check(sound)


def test_large_ping_fails_if_only_one_network_tool_raises_the_port_of_a_bridge(tmp_path):
    rehearsal = raise_mtu(tmp_path, " mtu 9000")
    assert has_failing_check(rehearsal)
    assert rehearsal.exit_code is not ExitCode.PASSED


@pytest.mark.parametrize(
    ("members", "is_quorate", "failures"), [("n1 n2 n3", True, 0), ("n1 n2", True, 1), ("n1 n2 n3", False, 1)]
)
def test_votes_are_compared_with_the_lab(sound, members, is_quorate, failures):
    view = View(members=frozenset(members.split()), is_quorate=is_quorate)
    assert count_failures(sound.runbook.steps[-1], views={"n1": view}) == failures


def test_check_on_a_node_without_power_fails(sound):
    step = sound.runbook.steps[-1]
    slot = step.result.slot
    after = replace(slot.transition.after, off=frozenset({"n2"}))
    assert count_failures(step, slot=replace(slot, transition=replace(slot.transition, after=after)))


@pytest.mark.parametrize(
    ("source", "age_s", "failures"), [("10.0.0.9", 100, 0), ("10.0.0.9", 200, 1), ("10.0.0.8", 100, 1)]
)
def test_query_must_be_recent_and_come_from_the_new_querier(sound, source, age_s, failures):
    step = sound.runbook.steps[-1]
    query = QueryRequirement(interface="vmbr0", limit_s=135, replaced=("10.0.0.8",))
    checks = Instructions(checks=(CommandBlock(devices=("n1",), lines=("true",), requirements=(query,)),))
    sent_s = step.result.slot.check_s - age_s
    assert count_failures(step, checks, last_queries_s={source: sent_s}) == failures
