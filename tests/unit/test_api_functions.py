"""The functions of the Python API return results, raise HarnessError, and print nothing."""

from ipaddress import IPv4Address
from pathlib import Path

import networkx
import pytest

import multicast_harness as mcast

SCENARIOS = Path(__file__).parents[2] / "scenarios"
DATA = {
    "network": {"switches": {"sw1": {"profile": "juniper-ex"}}, "nodes": {"n": {"count": 2, "on": "sw1"}}},
    "traffic": {"totem": {"group": IPv4Address("239.192.3.20"), "rate": "1/s"}},
    "duration": "400s",
    "expect": [{"deliver": "totem", "result": "all"}],
    "variants": {"no-querier": {}, "querier": {"network": {"switches": {"sw1": {"querier": True}}}}},
}
SWITCH = """\
hostname sw1
vlan 44
 name cluster
ip igmp snooping querier
interface GigabitEthernet0/1
 description n1
 switchport access vlan 44
interface GigabitEthernet0/2
 description n2
 switchport access vlan 44
interface Vlan44
 ip address 10.0.44.254 255.255.255.0
"""


@pytest.fixture(autouse=True)
def silence(capfd):
    yield
    assert capfd.readouterr() == ("", "")


def test_a_scenario_from_data_is_predicted_and_explained():
    faulty = mcast.predict(mcast.scenario_from_data(DATA, variant="no-querier"))
    fixed = mcast.predict(mcast.scenario_from_data(DATA, variant="querier"), seed=7)
    assert (faulty.outcome.exit_code, fixed.outcome.exit_code) == (1, 0)
    assert fixed.outcome.plan.seed == 7
    assert mcast.explain(faulty, "n1", "n2", at=100).delivered
    assert mcast.explain(faulty, "n1", "n2", at="6m").stopped_at.device == "sw1"


def test_error_in_python_data_names_its_keys():
    timeline = [{"at": "1s", "power_off": "sw1"}, {"at": "2s", "power_onn": "sw1"}]
    with pytest.raises(mcast.ScenarioError) as raised:
        mcast.scenario_from_data({"network": DATA["network"], "timeline": timeline})
    assert raised.value.problems[0].message.endswith("(near data['timeline'][1]['power_onn'])")


def test_a_run_folder_is_explained(tmp_path):
    path = tmp_path / "kept.scenario.yaml"
    mcast.scenario_from_data(DATA, variant="querier", path=path)
    outcome = mcast.run_scenario(f"{path}::no-querier", backend="model", folder=tmp_path / "runs")
    assert outcome.exit_code is mcast.ExitCode.FAILED
    assert mcast.explain(outcome.folder, "n1", "n2").delivered is False


@pytest.mark.parametrize(
    ("call", "message"),
    [
        (lambda: mcast.scenario_from_data(DATA), "select one of: no-querier, querier"),
        (lambda: mcast.scenario_from_data(DATA, variant="querir"), 'did you mean "querier"'),
        (lambda: mcast.scenario_from_data({"network": {"nodes": {1, 2}}}), "has the type set"),
        (lambda: mcast.scenario_from_data({**DATA, "sped": 2}), 'did you mean "speed"'),
        (lambda: mcast.load_scenario("missing.scenario.yaml"), "cannot read the file"),
        (lambda: mcast.check_change("missing", "missing"), "missing does not exist"),
        (lambda: mcast.from_networkx(networkx.path_graph(["a", "b"])), "the attribute kind of 'a'"),
    ],
)
def test_invalid_input_raises_a_harness_error(call, message):
    with pytest.raises(mcast.HarnessError, match=message):
        call()


def test_a_change_is_checked(tmp_path):
    old, new = tmp_path / "old.cfg", tmp_path / "new.cfg"
    old.write_text(SWITCH, encoding="utf-8")
    new.write_text(SWITCH.replace(" description n2\n", " description n2\n shutdown\n"), encoding="utf-8")
    report = mcast.check_change(old, str(new))
    assert report.exit_code is mcast.ExitCode.FAILED
    assert [line.text.strip() for line in report.responsible] == ["shutdown"]


def test_a_fix_is_found():
    result = mcast.find_fix(mcast.scenario_from_data(DATA, variant="no-querier"))
    assert result.exit_code(strict=False) is mcast.ExitCode.PASSED
    assert mcast.predict(result.found.fixes[0].plan).outcome.exit_code is mcast.ExitCode.PASSED
    assert "igmp" in "\n".join(result.instructions)
    assert set(mcast.to_networkx(result.plan)) == {"sw1", "n1", "n2"}
    with pytest.raises(mcast.ArgumentError, match="this plan differs from"):
        mcast.audit(result.found.fixes[0].plan)


def test_configurations_are_imported_with_their_assumptions(tmp_path):
    switch = tmp_path / "sw1.cfg"
    switch.write_text(f"{SWITCH}ip igmp snooping of-the-future\n", encoding="utf-8")
    outcome = mcast.predict(mcast.import_configurations([switch], vlan=44)).outcome
    assert [host.name for host in outcome.plan.hosts] == ["n1", "n2"]
    assert SWITCH.count("\n") + 1 in [item.line for item in outcome.assumptions if "sw1.cfg" in item.file]
    with pytest.raises(mcast.ArgumentError, match="exists"):
        mcast.import_configurations([switch], path=switch)


@pytest.mark.slow
def test_an_audit_finds_the_only_switch():
    cluster = {"ring": {"corosync": "all", "transport": "udpu"}}
    scenario = mcast.scenario_from_data({"network": DATA["network"], "traffic": cluster, "duration": "10s"})
    result = mcast.audit(scenario)
    assert result.exit_code is mcast.ExitCode.FAILED
    assert ("sw1",) in [trial.failure.devices for finding in result.findings for trial in finding.trials]


def test_a_graph_becomes_a_network():
    graph = networkx.Graph([("sw1", "sw2", {"mtu": 1400}), ("n1", "sw1"), ("n2", "sw1"), ("n2", "sw2")])
    networkx.set_node_attributes(
        graph, {"sw1": "switch", "sw2": "switch", "n1": "node", "n2": "node"}, "kind"
    )
    assert mcast.from_networkx(graph) == {
        "links": [{"between": ["sw1", "sw2"], "mtu": 1400}],
        "switches": {"sw1": {}, "sw2": {}},
        "nodes": {"n1": {"on": "sw1"}, "n2": {"nics": {"eth0": {"on": "sw1"}, "eth1": {"on": "sw2"}}}},
    }


def network_of(variant):
    plan = mcast.build(variant)
    hosts = {(host.name, host.switch, host.address, host.mtu, host.firewall) for host in plan.hosts}
    switches = {(switch.name, switch.profile, switch.mtu, len(switch.ports)) for switch in plan.switches}
    return hosts, switches, sorted(sorted((link.a[0], link.b[0])) for link in plan.links)


@pytest.mark.parametrize(
    "file", sorted(SCENARIOS.glob("*/*.scenario.yaml"))[::15], ids=lambda file: file.name
)
def test_a_network_survives_the_conversion_or_is_rejected(file):
    variant = mcast.load(file).variants[0]
    try:
        graph = mcast.to_networkx(variant)
    except mcast.ArgumentError:
        assert any(key in variant.text(("network",)) for key in ("bond", "ports"))
        return
    data = {"network": mcast.from_networkx(graph), "duration": "1h"}
    assert network_of(mcast.scenario_from_data(data)) == network_of(variant)
