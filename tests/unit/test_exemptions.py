"""An exemption or an acceptance applies to an assumption only while its condition holds."""

import pytest

from _mcast.assumptions import AssumptionCode as Code
from _mcast.verdict import Claim, Context, decide
from _mcast.verdict.acceptance import narrowest_entries, unaccepted, used_entries

AUDIT, DIAGNOSIS, CHANGE = Context(Claim.AUDIT), Context(Claim.DIAGNOSIS), Context(Claim.CHANGE)
UNICAST_AUDIT = Context(Claim.AUDIT, uses_multicast=False)


def assumed(code, **parameters):
    return code.assumption(file="a.cfg", reason="any wording", **parameters)


@pytest.mark.parametrize(
    ("code", "context", "harmless", "harmful"),
    [
        (Code.LINE_NOT_PARSED, AUDIT, {"subject": "stock-include"}, {}),
        (Code.SWITCH_PORT, AUDIT, {"bound": "upper"}, {}),
        (Code.FENCING_POLICY, AUDIT, {"evidence": "strong"}, {}),
        (Code.SWITCH_SETTING, UNICAST_AUDIT, {"subject": "mlag-domain"}, {}),
        (Code.PERMANENT_NEIGHBOURS, AUDIT, {"cause": "path-change"}, {"cause": "arp-flux"}),
        (Code.COROSYNC_VERSION, DIAGNOSIS, {}, {"subject": "transport"}),
        (Code.USUAL_TOOL, AUDIT, {}, {"reversed_by": "ifupdown"}),
    ],
)
def test_exemption_depends_on_the_parameters(code, context, harmless, harmful):
    assert decide([], [assumed(code, **harmless)], context).is_passed
    assert not decide([], [assumed(code, **harmful)], context).is_passed


@pytest.mark.parametrize(
    ("assumption", "harmless", "harmful"),
    [
        (assumed(Code.FENCING_POLICY), Context(Claim.AUDIT, depends_on_policy=False), AUDIT),
        (assumed(Code.MLAG_PORT), UNICAST_AUDIT, AUDIT),
        (assumed(Code.COROSYNC_VERSION, subject="token-default"), DIAGNOSIS, CHANGE),
        (assumed(Code.USUAL_TOOL, subject="multicast"), UNICAST_AUDIT, AUDIT),
        (assumed(Code.USUAL_TOOL, subject="multicast"), CHANGE, AUDIT),
    ],
)
def test_exemption_depends_on_the_context(assumption, harmless, harmful):
    assert decide([], [assumption], harmless).is_passed
    assert not decide([], [assumption], harmful).is_passed


@pytest.mark.parametrize("failures", [[], ["lost"]])
def test_exempt_assumption_does_not_hide_a_later_doubt(failures):
    decision = decide(failures, [assumed(Code.BOND_HASH), "inconclusive"], AUDIT)
    assert decision.doubts == ("inconclusive",)
    assert (decision.is_passed, decision.is_failed) == (False, bool(failures))


@pytest.mark.parametrize(
    ("code", "changes"),
    [
        (Code.SUBNET, {}),
        (Code.MTU, {"node": "n2"}),
        (Code.MTU, {"subject": "eth1"}),
        (Code.MTU, {"text": "b"}),
    ],
)
def test_narrowest_acceptance_does_not_accept_a_similar_assumption(code, changes):
    parameters = {"node": "n1", "subject": "eth0", "text": "a"}
    reviewed, similar = assumed(Code.MTU, **parameters), assumed(code, **parameters | changes)
    (entry,) = narrowest_entries([reviewed], "reviewed")
    assert unaccepted([reviewed, similar], [entry]) == (similar,)
    assert used_entries([reviewed, similar], [entry]) == (entry,)
    assert used_entries([similar], [entry]) == ()
