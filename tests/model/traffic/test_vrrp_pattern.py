"""The keepalived pattern is IP protocol 112 to firewalls, ACLs and explanations."""

import pytest

from _mcast.analysis.verdicts.model import Status
from _mcast.engine.model.limits import _firewalls
from _mcast.engine.runner.predict import predict
from _mcast.plan.build import build, build_all
from _mcast.scenario.loader import load
from _mcast_site.search.fix.candidates import candidate_changes
from support.scenarios.filter_cases import VRRP_SCENARIO


@pytest.fixture
def planned(tmp_path):
    def plan(text):
        file = tmp_path / "vrrp.scenario.yaml"
        file.write_text(text, encoding="utf-8")
        (found,) = build_all(file)
        return found

    return plan


def test_filters_match_the_protocol(planned):
    assert {verdict.status for verdict in predict(planned(VRRP_SCENARIO)).outcome.verdicts} == {Status.PASSED}


@pytest.mark.parametrize(("node", "cause"), [("rule-udp", "-P INPUT DROP"), ("acl-udp", "ACL UDP")])
def test_a_failure_names_the_filter(planned, node, cause):
    text = f"{VRRP_SCENARIO}  - {{deliver: four, senders: master, to: {node}, result: all}}\n"
    verdict = predict(planned(text)).outcome.verdicts[-1]
    assert verdict.status is Status.FAILED
    assert cause in verdict.cause


def test_an_unsupported_vrrp_rule_matters_only_with_vrrp_traffic(planned):
    text = VRRP_SCENARIO.replace("-p 112", "-p 112 -m u32 --u32 0=0")
    assert "-m u32" in next(_firewalls(planned(text)))
    without_vrrp = text.replace('group: "ff02::12", ', "").replace("pattern: keepalived", "group: 239.1.1.1")
    assert not list(_firewalls(planned(without_vrrp)))


def test_fix_prefers_the_vrrp_protocol_to_all_multicast(tmp_path):
    file = tmp_path / "vrrp.scenario.yaml"
    file.write_text(VRRP_SCENARIO, encoding="utf-8")
    (variant,) = load(file).variants
    changes = candidate_changes(variant, build(variant))
    texts = [change.text for change in changes]
    narrow, broad = (f"allow {traffic} in the firewall of rule-udp" for traffic in ("VRRP", "multicast"))
    assert texts.index(narrow) < texts.index(broad)
