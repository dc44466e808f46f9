"""A part of the benchmark that compares the end states of ``check-change`` and ``rehearse``."""

from dataclasses import replace
from random import Random

import pytest

from _mcast_site.changes.change_check.losses import PossibleLoss
from _mcast_site.rollouts.rehearsal import end_state
from benchmarks.agreement.end_states import compare, list_cases, main

pytestmark = pytest.mark.slow


@pytest.mark.parametrize(
    "name",
    [
        "procedure/move-heartbeat-vlan/mistaken",
        "procedure/remove-node/correct",
        "remedy/iptables-igmp/mistaken",
        "rollout/mikrotik-jumbo-frames",
        "address/8",
        "layout/26",
    ],
)
def test_both_commands_report_the_same_findings(tmp_path, name):
    list_cases()[name](tmp_path)

    result = compare(tmp_path / "old", tmp_path / "new", Random(name))

    assert result.differences == []
    assert not any(isinstance(doubt, PossibleLoss) for doubt in result.left_to_lab)


def test_benchmark_fails_if_the_rehearsal_omits_findings(monkeypatch):
    monkeypatch.setattr(end_state, "check_loading", lambda result, *_: replace(result, needs=None))

    assert main(["address/8"]) == 1
