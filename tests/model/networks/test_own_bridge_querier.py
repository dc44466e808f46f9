"""The host of a Linux bridge drops the queries that the bridge sends from the host's own address."""

import pytest

from _mcast.analysis.explanation import explain
from _mcast.cli import execute
from multicast_harness import run_scenario
from support.scenarios.own_bridge_querier import MEASURED, OWN_ADDRESS, write_scenario
from support.scenarios.predicted import history_of, plan_of


@pytest.mark.parametrize("case", MEASURED)
def test_host_membership_depends_on_the_query_source(tmp_path, case):
    outcome = run_scenario(write_scenario(tmp_path, *MEASURED[case]), backend="model", folder=tmp_path)

    assert [verdict.status.value for verdict in outcome.verdicts] == ["passed", "passed"]


def test_explanation_names_the_martian_source(tmp_path):
    plan = plan_of(tmp_path, write_scenario(tmp_path, OWN_ADDRESS, "all").read_text())

    explanation = explain(history_of(plan), plan.streams[0], "guest", "pve", 298)

    assert any("martian" in reason for hop in explanation.hops for reason in hop.because)


def test_fix_makes_the_bridge_interface_a_router_port(tmp_path, capsys):
    execute(["fix", str(write_scenario(tmp_path, OWN_ADDRESS, "all")), "--no-lab"])

    assert "type bridge mcast_router 2" in capsys.readouterr().out
