"""With udp and udpu, a ring of one depends on the firewall rules for the loopback interface."""

import pytest

from _mcast.analysis.verdicts.judge import judge
from _mcast.analysis.verdicts.model import Status
from _mcast.engine.model.limits import refusals
from support.scenarios.own_token_cases import FIREWALLS, scenario_text
from support.scenarios.predicted import plan_of, records_of


@pytest.mark.parametrize("transport", ["udp", "udpu", "knet"])
@pytest.mark.parametrize("firewall", FIREWALLS)
def test_survivor_forms_a_ring_only_if_its_own_packets_pass(tmp_path, firewall, transport):
    rules, working = FIREWALLS[firewall]
    plan = plan_of(tmp_path, scenario_text(firewall, transport))
    _, alone = judge(plan, records_of(plan))
    assert alone.status is (Status.PASSED if transport in working else Status.FAILED)
    assert (rules[-1] in alone.cause) is (transport not in working)


@pytest.mark.parametrize(("transport", "is_rejected"), [("udpu", True), ("knet", False)])
def test_unsupported_loopback_rule_is_rejected_if_the_token_meets_it(tmp_path, transport, is_rejected):
    text = scenario_text("output-dropped", transport).replace("-o lo", "-o lo -m u32 --u32 0=0")
    assert bool(refusals(plan_of(tmp_path, text))) is is_rejected
