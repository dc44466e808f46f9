"""A written scenario has the reported cause, only the settings that this cause needs, and all assumptions."""

from dataclasses import replace
from pathlib import Path

import pytest
import yaml

import multicast_harness as mcast
from _mcast.assumptions import AssumptionCode
from _mcast.cli import execute
from _mcast.errors import ExitCode
from _mcast.plan.build import build, build_all
from _mcast.scenario.source import parse, to_data
from _mcast.testing.scenario_check import FailedCheckError
from _mcast_site.case import run, scenario_writer
from _mcast_site.case.regression import NoScenarioError
from _mcast_site.case.shrinking.check import observe_behaviour
from _mcast_site.diagnosis.topics.hosts.link_directions import Delivery, LinkDirection
from _mcast_site.health.observation import observe
from support.sites.collected_sites import write_site
from support.sites.symptom_sites import Evidence, Fault, switch_file, write_case

pytestmark = pytest.mark.slow

EXAMPLE = Path(__file__).parents[3] / "examples/querier"
SSH, DROP = "-A INPUT -p tcp --dport 22 -j ACCEPT", "-A INPUT -p udp --dport 5405 -j DROP"


def diagnose(*paths):
    return mcast.diagnose_case(list(paths), lab=False, within_s=600)


def firewall(*rules):
    text = "\n".join(("*filter", ":INPUT ACCEPT [0:0]", *rules, "COMMIT\n"))
    return {"iptables-save -c": text, "/etc/iptables/rules.v4": text}


def test_example_is_short_passes_and_keeps_the_guessed_transport(tmp_path):
    file = tmp_path / "case.scenario.yaml"
    file.write_text(diagnose(EXAMPLE / "old", EXAMPLE / "omping.txt").as_scenario())
    scenario, _, entries = file.read_text().partition("# For strict mode")
    assert len(scenario.splitlines()) <= 60
    assert "code: profile-value" in entries  # only a run adds this assumption
    assert execute(["predict", str(file)]) is ExitCode.PASSED
    for plan in build_all(file):
        codes = [entry.code for entry in plan.assumptions]
        assert codes.count(AssumptionCode.TRANSPORT) == 1


def test_only_the_responsible_rule_remains_and_the_control_needs_it(tmp_path):
    site = write_site(tmp_path, [(1, 2), (3,)], {1: firewall(SSH), 3: firewall(SSH, DROP)})
    text = diagnose(site).as_scenario()
    assert DROP in text
    assert SSH not in text

    sections = to_data(parse(text, Path("case.scenario.yaml")))
    assert observe_behaviour(sections).drops
    del sections["network"]["nodes"]["n3"]["firewall"]
    sections["variants"]["fault"]["expect"] = sections["variants"]["fix"]["expect"]
    with pytest.raises(FailedCheckError):
        observe_behaviour(sections)


def test_whole_site_is_written_with_a_warning_if_shrinking_crashes(tmp_path, monkeypatch, capsys):
    monkeypatch.setattr(scenario_writer, "shrink_network", lambda *_: {}["state"])
    site, file = (
        write_site(tmp_path / "site", [(1, 2), (3,)], {3: firewall(SSH, DROP)}),
        tmp_path / "a.scenario.yaml",
    )
    assert execute(["diagnose", str(site), "--no-lab", "--write-scenario", str(file)]) is ExitCode.FAILED
    assert "KeyError" in capsys.readouterr().err
    assert SSH in file.read_text()
    assert execute(["predict", str(file)]) is ExitCode.PASSED


def test_wrong_vlan_has_a_scenario_although_one_direction_still_arrives(tmp_path, monkeypatch):
    lost = LinkDirection(0, "n1", "n3")
    directions = {lost: Delivery.NONE, lost.reverse(): Delivery.ALL}
    monkeypatch.setattr(run, "observe", lambda facts: replace(observe(facts), directions=directions))
    (tmp_path / "sw1.cfg").write_text(switch_file(Fault("wrong-vlan", 3)))
    case = diagnose(write_site(tmp_path, [(1, 2), (3,)]))
    assert (case.report.reproduction.status, case.report.fix.is_verified) == ("partly-reproduced", False)
    assert list(yaml.safe_load(case.as_scenario(shrink=False))["variants"]) == ["fault", "fix"]


def test_missing_querier_is_reproduced_by_snooping_and_not_by_a_filter(tmp_path):
    fault, provider = Fault("no-querier"), Fault("provider")
    folder = write_case(tmp_path / "querier", fault, Evidence(fault))
    (folder / "sw1.cfg").unlink()
    case = diagnose(folder)
    assert case.report.causes[0].key == "snooping-without-querier"
    assert AssumptionCode.SNOOPING_STATE in {entry.code for entry in case.report.assumptions}
    # The control of the querier must last until the memberships expire.
    (file := tmp_path / "case.scenario.yaml").write_text(case.as_scenario(shrink=False))
    fix = mcast.load_scenario(file, "fix")
    assert (fix.fixes, build(fix).tools[0].transport) == ("fault", "udp")
    assert [control.state for control in mcast.predict(fix).outcome.review.controls] == ["violated"]

    filtered = diagnose(write_case(tmp_path / "provider", provider, Evidence(provider)))
    assert filtered.simulation.filtered is not None
    with pytest.raises(NoScenarioError):
        replace(filtered, reading=case.reading).as_scenario()
