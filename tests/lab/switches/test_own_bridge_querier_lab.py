"""The kernel drops the queries that a bridge sends from its host's address, as the model does."""

import pytest

from multicast_harness import run_scenario
from support.scenarios.own_bridge_querier import MEASURED, write_scenario

pytestmark = [pytest.mark.lab, pytest.mark.usefixtures("kernel")]


@pytest.mark.parametrize("case", ["own-address", "host-is-router"])
def test_host_needs_a_router_port_if_its_bridge_queries_from_its_address(tmp_path, case):
    outcome = run_scenario(write_scenario(tmp_path, *MEASURED[case]), backend="virtual", folder=tmp_path)

    assert [verdict.status.value for verdict in outcome.verdicts] == ["passed", "passed"]
