"""The cause of a stalled ring names the hop that drops corosync's large packets."""

import pytest

from _mcast.analysis.explanation import explain
from _mcast.analysis.verdicts.judge import judge
from _mcast.analysis.verdicts.model import Status
from support.scenarios.predicted import history_of, plan_of, records_of
from support.scenarios.stalled_rings import FAULTS, scenario_text

CASES = [("ipv6-fragments", "udp"), ("ipv6-fragments", "udpu")]
for name in ("mtu", "jumbo", "black-hole", "length"):
    CASES += ((name, transport) for transport in ("udp", "udpu", "knet"))


@pytest.mark.parametrize(("name", "transport"), CASES)
def test_each_failure_names_the_fault(tmp_path, name, transport):
    fault, blamed = FAULTS[name]
    plan = plan_of(tmp_path, scenario_text(fault, transport))

    for verdict in judge(plan, records_of(plan)):
        assert verdict.status is Status.FAILED
        assert blamed in verdict.explanation.stopped_at.why
        assert verdict.cause.startswith(verdict.explanation.stopped_at.cause)


@pytest.mark.parametrize(
    "settings",
    [
        {"trunk": {"mtu": 1400}, "ring": {"netmtu": 1300, "size": 3000}},
        {"mtu": 9000, "trunk": {"mtu": 4000}, "ring": {"netmtu": 8000}},
    ],
    ids=["divided-messages", "unused-netmtu"],
)
def test_mtu_is_not_blamed_while_the_packets_fit(tmp_path, settings):
    history = history_of(plan_of(tmp_path, scenario_text(settings, "udpu")))
    (stream,) = history.plan.tools[0].answers()

    for at_s in range(17):
        assert explain(history, stream, "n1", "n3", at_s).passes
