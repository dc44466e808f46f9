"""The steps of a rollout, and the search for a safe order, with the model."""

from pathlib import Path

import pytest

from _mcast_site.changes.change_check.inputs.snapshot_files import read_snapshots
from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.changes.needs.versions import resolve_versions
from _mcast_site.rollouts.procedures.ordering.procedures import (
    find_rollback,
    with_full_stop,
    with_temporary_link,
)
from _mcast_site.rollouts.procedures.ordering.search import Goal, OrderSearch
from _mcast_site.rollouts.procedures.ordering.steps import perform
from _mcast_site.rollouts.procedures.ordering.syntax import InvalidStepError, StepParser, split_step
from support.changes.procedures.development import PROCEDURES

EXAMPLE = Path(__file__).parents[4] / "examples/rollout"


def parser_for(old, new):
    return StepParser(*resolve_versions(read_snapshots(old, new, lambda _: None)).states)


@pytest.fixture(scope="module")
def parser():
    """The example, in which the only corosync link moves to another VLAN."""
    return parser_for(EXAMPLE / "running", EXAMPLE / "planned")


def state_after(parser, *lines):
    state = parser.old
    for line in lines:
        for step in parser.parse(split_step(line), state):
            state = perform(state, step).after
    return state


@pytest.mark.parametrize(
    ("lines", "quorate"),
    [
        (["apply elm additions"], "hv1 hv2 hv3"),
        (["apply elm for hv1"], "hv2 hv3"),
        (
            ["1. apply elm for hv1 + apply hv1 network  # together", "- apply elm for hv2 + apply hv2"],
            "hv1 hv2",
        ),
        (["apply elm"], ""),
        (["apply elm hv1, hv2, hv3"], "hv1 hv2 hv3"),
        (["apply elm", "revert elm"], "hv1 hv2 hv3"),
        (["power off elm"], ""),
        (["restart elm for 30s"], "hv1 hv2 hv3"),
        (["stop corosync on hv3"], "hv1 hv2"),
        (["stop corosync on hv2 hv3"], ""),
    ],
)
def test_steps_determine_the_quorum(parser, lines, quorate):
    assert Assessment(state_after(parser, *lines)).membership.quorate == set(quorate.split())


@pytest.mark.parametrize(
    "line",
    [
        "aply elm",
        "apply elk",
        "apply hv1 for elm",
        "wait 2h",
        "wait soon",
        "start corosync on hv1",
        "apply 'elm",
        "apply elm +",
    ],
)
def test_invalid_step_is_rejected(parser, line):
    with pytest.raises(InvalidStepError):
        state_after(parser, line)


def test_only_link_cannot_move_in_any_order(parser):
    assert OrderSearch(parser, Goal.of(parser.new)).run(parser.old).harm


def test_temporary_link_keeps_quorum_and_is_removed(parser):
    procedure = next(with_temporary_link(parser, parser.old, Goal.of(parser.new)))

    assert all(Assessment(each.after).membership.is_whole for each in procedure.transitions)
    configs = [each.after.running["hv1"] for each in procedure.transitions]
    assert [len(config.knet.links) for config in (configs[0], configs[-1])] == [2, 1]
    assert sorted({config.version for config in configs}) == [5, 6]


def test_full_stop_reaches_the_new_state(parser):
    goal = Goal.of(parser.new)
    transitions = with_full_stop(parser, parser.old, goal).transitions

    assert not transitions[0].after.running
    assert OrderSearch(parser, goal).pending(transitions[-1].after) == []


def test_rollback_restores_the_old_state(parser):
    back = find_rollback(parser, state_after(parser, "apply elm additions", "power off oak"))

    assert [each.step.text for each in back.transitions] == ["power on oak", "revert elm"]


@pytest.mark.slow
def test_printed_order_is_valid_input(tmp_path):
    procedure = next(each for each in PROCEDURES if each.name == "jumbo-frames")
    procedure.write(procedure.correct, tmp_path)
    parser = parser_for(tmp_path / "old", tmp_path / "new")
    search = OrderSearch(parser, Goal.of(parser.new))

    order = search.run(parser.old)

    texts = [each.step.text for each in order.transitions]
    assert not order.harm
    assert texts[0].startswith("apply tor-a"), "the switch must accept large frames before a host sends them"
    assert search.pending(state_after(parser, *texts)) == []


@pytest.mark.parametrize(
    ("line", "explicit"),
    [
        ("apply all network", "apply hv1 hv2 hv3 network"),
        ("apply all", "apply hv1 hv2 hv3"),
        ("apply elm for all", "apply elm for hv1 hv2 hv3"),
        ("restart all", "restart hv1 hv2 hv3"),
        ("restart elm + restart oak", "restart elm oak"),
    ],
)
def test_short_forms_equal_their_explicit_forms(parser, line, explicit):
    steps, expected = (parser.parse(split_step(text), parser.old) for text in (line, explicit))

    assert [(step.operations, step.hold_s) for step in steps] == [(s.operations, s.hold_s) for s in expected]


def test_simultaneous_restarts_end_after_their_own_durations(parser):
    steps = parser.parse(split_step("restart elm for 5m + restart oak for 2m"), parser.old)

    assert [(step.text, step.hold_s) for step in steps] == [
        ("power off elm oak", 120),
        ("power on oak", 180),
        ("power on elm", 0),
    ]
