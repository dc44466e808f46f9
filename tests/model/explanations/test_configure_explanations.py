"""Explanations and reports describe the network of their time, and cite the responsible changed settings."""

import re

import pytest
import yaml

from _mcast import cli
from _mcast.analysis.explanation.changed_settings import CITATION_PREFIX
from _mcast.analysis.explanation.model import HopKind
from _mcast.analysis.explanation.trace import explain
from _mcast.analysis.observations.history import History
from _mcast.engine.runner.predict import predict
from _mcast.errors import ExitCode
from _mcast.reporting.diagram.layout import lay_out
from _mcast.reporting.timeline.builder import build_timeline
from _mcast.reporting.timeline.model import TimelineEventKind
from _mcast_site.api.fixing import find_fix
from support.scenarios.random_causes import cause_of, compare_losses
from support.scenarios.random_changes import generate, plan_from

NETWORK = """
switches:
  sw1:
    profile: juniper-ex
    querier: true
    mtu: 9000
    vlans: [10, 20]
    acls:
      NOUDP: [{action: deny, protocol: udp}, {action: permit}]
      NOIGMP: [{action: deny, protocol: igmp}, {action: permit}]
    ports:
      Gi1: {vlan: 10}
      Gi3: {vlan: 10}
      Po1: {mode: trunk, vlans: "10,20", members: [Te1, Te2], lacp: active}
  sw2:
    profile: juniper-ex
    mtu: 9000
    vlans: [10, 20]
    ports:
      Gi2: {vlan: 10}
      Gi4: {vlan: 20}
      Gi5: {vlan: 10}
      Po1: {mode: trunk, vlans: "10,20", members: [Te1, Te2], lacp: passive}
links: [["sw1:Te1", "sw2:Te1"], ["sw1:Te2", "sw2:Te2"]]
nodes:
  n1: {"on": "sw1:Gi1", mtu: 9000}
  n2: {"on": "sw2:Gi2", mtu: 9000}
  n3: {"on": "sw1:Gi3", mtu: 9000}
"""
STREAM = {"group": "239.1.1.1", "rate": "0.2/s", "senders": ["n1"], "receivers": ["n2"], "size": 4000}
DELIVERED = {"deliver": "data", "from": "10s", "until": "390s", "result": "all"}
MOVE_TO_VLAN_20 = "switches: {sw2: {ports: {Gi2: {vlan: 20}}}}"


def configure(at_s, changes):
    return {"at": f"{at_s}s", "configure": yaml.safe_load(changes)}


def scenario(*timeline, **sections):
    return {
        "scenario": "Changes",
        "source": "a test",
        "speed": 1,
        "duration": "400s",
        "network": yaml.safe_load(NETWORK),
        "traffic": {"data": STREAM},
        "timeline": list(timeline),
        "expect": [DELIVERED],
    } | sections


def trace(content, at_s=380):
    plan = plan_from(content)
    return explain(History(predict(plan).records, plan), plan.streams[0], "n1", "n2", at_s)


def cited(text):
    """Return the device and the key of each setting that a text cites."""
    found = set()
    for citation in re.findall(rf"{re.escape(CITATION_PREFIX)}.*?\): (.*?\))\]", text):
        found.update(" ".join(setting.split()[:2]).rstrip(":") for setting in citation.split("; "))
    return found


@pytest.mark.slow
@pytest.mark.parametrize(
    ("changes", "kind", "settings"),
    [
        (MOVE_TO_VLAN_20, HopKind.CABLE, {"sw2 ports.Gi2.vlan"}),
        ("nodes: {n2: {'on': 'sw2:Gi4'}}", HopKind.CABLE, {"n2 on"}),
        ("switches: {sw1: {ports: {Po1: {vlans: 20}}}}", HopKind.CABLE, {"sw1 ports.Po1.vlans"}),
        ("switches: {sw1: {ports: {Po1: {lacp: passive}}}}", HopKind.CABLE, {"sw1 ports.Po1.lacp"}),
        ("switches: {sw1: {ports: {Gi1: {state: down}}}}", HopKind.CABLE, {"sw1 ports.Gi1.state"}),
        ("switches: {sw2: {vlans: {10: {state: suspended}}}}", HopKind.CABLE, {"sw2 vlans.10.state"}),
        ("switches: {sw1: {ports: {Po1: {mtu: 1500}}}}", HopKind.CABLE, {"sw1 ports.Po1.mtu"}),
        ("switches: {sw2: {mtu: 1500}}", HopKind.CABLE, {"sw2 mtu"}),
        ("links: []", HopKind.CABLE, {"links replaced"}),
        ("switches: {sw1: {ports: {Gi1: {acl_in: NOUDP}}}}", HopKind.SWITCH, {"sw1 ports.Gi1.acl_in"}),
        ("switches: {sw1: {ports: {Po1: {acl_in: NOIGMP}}}}", HopKind.SWITCH, {"sw1 ports.Po1.acl_in"}),
        ("switches: {sw1: {querier: false}}", HopKind.SWITCH, {"sw1 querier"}),
        (
            "switches: {sw1: {ports: {Gi1: {protected: true}, Po1: {protected: true}}}}",
            HopKind.SWITCH,
            {"sw1 ports.Gi1.protected", "sw1 ports.Po1.protected"},
        ),
    ],
)
def test_cause_cites_only_the_responsible_settings(changes, kind, settings):
    step = configure(60, changes)
    switches = step["configure"].setdefault("switches", {})
    switches.setdefault("sw1", {}).setdefault("ports", {})["Gi3"] = {
        "vlan": 20,
        "mtu": 1400,
        "protected": True,
    }
    later = configure(70, "switches: {sw1: {fast_leave: true}, sw2: {ports: {Gi5: {state: down}}}}")
    found = trace(scenario(step, later))
    assert found.delivered is False
    assert found.stopped_at.kind is kind
    assert cited(found.summary) == settings
    assert ".bond" not in repr(found)


def test_each_datagram_is_traced_in_the_network_of_its_time():
    back = configure(120, "switches: {sw2: {ports: {Gi2: {vlan: 10}}}}")
    content = scenario(configure(60, MOVE_TO_VLAN_20), back)
    before, during, after = (trace(content, at_s) for at_s in (50, 100, 380))
    assert (before.passes, during.passes, after.passes) == (True, False, True)
    assert [hop.device for hop in after.hops] == [hop.device for hop in before.hops]
    assert cited(before.summary) == cited(after.summary) == set()


def test_citation_names_the_line_in_the_switch_configuration():
    step = configure(60, "switches: {sw2: {ports: {Gi2: {vlan: 20, lines: {vlan: 'new.cfg:31'}}}}}")
    assert "ports.Gi2.vlan: 10 -> 20 (new.cfg:31)" in trace(scenario(step)).summary


def test_link_that_was_unplugged_before_a_change_is_not_blamed_on_the_change():
    both = "switches: {sw1: {ports: {Gi1: {vlan: 20}}}, sw2: {ports: {Gi2: {vlan: 20}}}}"
    found = trace(scenario({"at": "30s", "link_down": "n1"}, configure(60, both)))
    assert (found.stopped_at.kind, found.stopped_at.device) == (HopKind.CABLE, "n1")
    assert "30.0 s" in found.summary
    assert cited(found.summary) == set()


@pytest.mark.parametrize("transport", ["knet", "udpu"])
def test_cluster_split_cites_the_changed_setting(transport):
    traffic = {"ring": {"corosync": "all", "transport": transport}}
    expect = [{"cluster": "ring", "at": "55s", "ring": "whole"}]
    content = scenario(configure(30, MOVE_TO_VLAN_20), traffic=traffic, expect=expect, duration="60s")
    [verdict] = predict(plan_from(content)).outcome.verdicts
    assert cited(verdict.cause) == {"sw2 ports.Gi2.vlan"}


@pytest.mark.parametrize("seed", [3, *(pytest.param(seed, marks=pytest.mark.slow) for seed in (6, 8, 12))])
def test_random_changes_have_the_causes_of_their_states_alone(seed):
    losses = list(compare_losses(generate(seed, changes=1 if seed in {3, 6} else 2, bonds=seed == 8)))
    assert any(loss.is_new for loss in losses)
    assert all(cause_of(loss.found)[0] != "unknown" for loss in losses)
    known = [loss for loss in losses if cause_of(loss.alone)[0] != "unknown"]
    assert [loss.found.summary for loss in known if not loss.has_same_cause] == []
    assert [loss.found.summary for loss in losses if loss.is_new and not loss.is_cited] == []


def test_assumptions_include_the_defaults_of_a_switch_that_only_a_later_state_uses():
    content = scenario(configure(20, "switches: {sw1: {querier: false}, sw2: {snooping: null}}"))
    content["network"]["switches"]["sw1"]["snooping"] = False
    content["network"]["switches"]["sw2"]["snooping"] = False
    unchanged = predict(plan_from(content | {"timeline": []})).outcome.assumptions
    changed = predict(plan_from(content)).outcome.assumptions
    assert "unregistered: router-ports" in {assumption.text for assumption in changed}
    assert unchanged == ()


def test_timeline_shows_a_step_as_one_event_for_each_changed_switch():
    both = "switches: {sw1: {ports: {Gi3: {vlan: 20}}}, sw2: {ports: {Gi2: {vlan: 20}}}}"
    plan = plan_from(scenario(configure(60, both)))
    prediction = predict(plan)
    events = build_timeline(plan, prediction.records, prediction.outcome.verdicts).events
    assert [(event.at_s, event.lane) for event in events if event.kind is TimelineEventKind.STEP] == [
        (60, "sw1"),
        (60, "sw2"),
    ]
    assert [event.text for event in events if " down" in event.text or ".bond" in event.text] == []


def test_diagram_shows_the_cables_of_one_configuration():
    plan = plan_from(scenario(configure(60, "nodes: {n3: {'on': 'sw2:Gi5'}}")))
    for at_s, switch in ((0, "sw1"), (60, "sw2")):
        diagram = lay_out(plan, at_s=at_s)
        assert [{line.a, line.b} for line in diagram.lines if "n3" in {line.a, line.b}] == [{switch, "n3"}]
        assert "60.0 s" in diagram.configuration


@pytest.fixture
def file(tmp_path):
    path = tmp_path / "moved.scenario.yaml"
    path.write_text(yaml.safe_dump(scenario(configure(60, MOVE_TO_VLAN_20))))
    return path


def test_fix_search_does_not_start_on_a_network_that_changes(file):
    result = find_fix(file)
    assert (result.found.judged, result.found.fixes) == (0, ())
    assert any("configure" in note for note in result.notes)


def test_fault_search_rejects_a_configure_step(file, capsys):
    content = scenario(configure(60, "switches: {sw1: {ports: {Gi3: {vlan: 20}}}}"))
    file.write_text(yaml.safe_dump(content))
    assert cli.execute(["search", str(file)]) is ExitCode.BAD_INPUT
    assert "configure" in capsys.readouterr().err


def test_emit_warns_that_it_omits_configure_steps(file, capsys):
    assert cli.execute(["emit", str(file)]) is ExitCode.PASSED
    assert "configure steps" in capsys.readouterr().err


def test_draw_selects_the_configuration_by_time(file, tmp_path):
    output = tmp_path / "network.svg"
    assert cli.execute(["draw", str(file), "--at", "90s", "-o", str(output)]) is ExitCode.PASSED
    assert "from 60.0 s" in output.read_text()
