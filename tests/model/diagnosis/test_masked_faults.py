"""If one fault produces the whole symptom, the scenario contains the other fault too, or is not written."""

import json
from dataclasses import replace
from pathlib import Path

import pytest

from _mcast.plan.build import build
from _mcast.scenario.loader import load
from _mcast.testing.scenario_data import scenario_sections
from _mcast.testing.trial import TimedBatch, TimeLimitError, edited
from _mcast_site.case import choice, simulation
from _mcast_site.case.change import propose
from _mcast_site.case.presentation.content import ReproductionStatus
from _mcast_site.case.regression import NoScenarioError
from _mcast_site.model.changes import HostCommands
from _mcast_site.search.fix.search import is_healthy
from multicast_harness import diagnose_case
from support.sites.collected_sites import NO_CARRIER, NODES, corosync_conf, listings, write_site
from support.sites.symptom_sites import Fault, switch_file

pytestmark = pytest.mark.slow

AMPLE_S = 3600
CONFIG, ROUTES = "/etc/corosync/corosync.conf", "ip route show table all"
RULES = "*filter\n:INPUT ACCEPT [0:0]\n-A INPUT -p udp --dport 5405 -j DROP\nCOMMIT\n"
ENCRYPTED = corosync_conf().replace("cipher: none", "cipher: aes256").replace("hash: none", "hash: sha256")
BLACKHOLE = {ROUTES: listings(3)[ROUTES] + "blackhole 10.0.0.1\n"}


def other_port(transport="knet"):
    interface = " version: 2\n interface {\n  mcastport: 5415\n }\n"
    return {CONFIG: corosync_conf(transport).replace(" version: 2\n", interface)}


def other_key():
    nodes = {}
    for number, digit in zip(NODES, "aab", strict=True):
        identity = {"host": f"n{number}", "processes": [], "boot_id": "", "authkey_fingerprint": digit * 8}
        nodes[number] = {CONFIG: ENCRYPTED, "mcast collect": json.dumps(identity)}
    return nodes


def diagnose(folder, first, overrides):
    """Diagnose a site in which the fault ``first`` is sufficient to isolate n3."""
    if first == "firewall":
        firewall = {"iptables-save -c": RULES, "/etc/iptables/rules.v4": RULES}
        overrides = overrides | {3: overrides.get(3, {}) | firewall}
    else:
        (folder / "sw1.cfg").write_text(switch_file(Fault("wrong-vlan", 3)))
    return diagnose_case([write_site(folder, [(1, 2), (3,)], overrides)], lab=False, within_s=AMPLE_S)


def passes(variant):
    return is_healthy(build(variant), TimedBatch(AMPLE_S, lambda _: None))


@pytest.mark.parametrize("first", ["firewall", "vlan"])
def test_fix_variant_needs_both_parts_of_the_fix(tmp_path, first):
    case = diagnose(tmp_path, first, {3: other_port()})
    assert case.report.reproduction.status is ReproductionStatus.PARTLY_REPRODUCED
    scenario = load(Path("case.scenario.yaml"), text=case.as_scenario(shrink=False))
    fault, fix = scenario_sections(scenario.variant("fault")), scenario.variant("fix")
    assert passes(fix)
    for section in ("network", "traffic"):
        assert not passes(edited(fix, [((section,), fault[section])]))


@pytest.mark.parametrize(
    "second",
    [other_key(), {3: BLACKHOLE}, {3: listings(3, NO_CARRIER)}, {3: other_port() | BLACKHOLE}],
    ids=["key", "route", "carrier", "port and route"],
)
def test_fault_outside_the_model_prevents_the_scenario_and_the_verification(tmp_path, second):
    case = diagnose(tmp_path, "firewall", second)
    assert case.report.reproduction.status is ReproductionStatus.PARTLY_REPRODUCED
    assert not case.report.fix.is_verified
    with pytest.raises(NoScenarioError):
        case.as_scenario(shrink=False)


def test_single_fault_is_verified_and_has_a_scenario_only_for_its_own_fix(tmp_path):
    case = diagnose(tmp_path, "vlan", {})
    assert case.report.fix.is_verified
    assert case.as_scenario(shrink=False)

    (part,) = case.fix.parts
    sysctl = HostCommands(device="n1", commands=("sysctl -w net.ipv4.conf.all.arp_ignore=0",))
    incomplete = replace(part, fix=replace(part.fix, remaining=("the same fault on n1",)))
    combined = replace(part, fix=replace(part.fix, tested_in="replica"), causes=part.causes * 2)
    for parts in ((part, propose("answer ARP requests", [sysctl])), (incomplete,), (combined,)):
        with pytest.raises(NoScenarioError):
            replace(case, fix=replace(case.fix, parts=parts)).as_scenario(shrink=False)


def test_summary_names_another_device_before_a_second_effect_of_one_access_list(tmp_path):
    access_list = "ip access-list extended LOCAL\n permit ip 10.0.0.0 0.0.0.255 10.0.0.0 0.0.0.255\n!\n"
    switch = switch_file(Fault("none")).replace("n1 eth1\n", "n1 eth1\n ip access-group LOCAL in\n")
    (tmp_path / "sw1.cfg").write_text(switch.replace("end\n", f"{access_list}end\n"))
    write_site(tmp_path, [(1, 2), (3,)], {3: other_port("udp")}, "udp")
    cause = diagnose_case([tmp_path], lab=False, within_s=0).report.summary.cause
    assert cause.count("LOCAL") == 1
    assert "5415" in cause


def test_missing_scenario_names_the_option_if_the_search_for_a_fix_timed_out(tmp_path, monkeypatch):
    def time_out(*_):
        raise TimeLimitError

    monkeypatch.setattr(simulation, "find_repair", time_out)
    monkeypatch.setattr(choice, "choose_fix", lambda *_: (None, ()))  # The rules know a fix for this fault.
    with pytest.raises(NoScenarioError, match="--within"):
        diagnose(tmp_path, "vlan", {}).as_scenario(shrink=False)
