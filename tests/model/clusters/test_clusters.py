"""Clusters from a scenario file to a verdict, by the model: what is judged, and what is a mistake."""

import textwrap

import pytest

from _mcast.analysis.observations.model import HostDisturbance
from _mcast.analysis.verdicts.judge import judge
from _mcast.analysis.verdicts.model import Status
from _mcast.engine.runner.predict import predict
from _mcast.errors import ScenarioError
from _mcast.plan.build import build_all

SCENARIO = """\
scenario: a cluster
source: none
speed: 100
duration: 60s
network:
  switches: {{sw1: {{profile: juniper-ex, querier: on}}}}
  nodes: {{n: {{count: 3, on: sw1}}}}
traffic:
  ring: {{corosync: all, messages: 10/s{more}}}
  fast: {{omping: all, count: 5}}
timeline:
  - {{at: 20s, silence: {{from: n3, to: sw1, only: multicast}}}}
expect:
"""


@pytest.fixture
def planned(tmp_path):
    def plan(*expected, more=""):
        file = tmp_path / "cluster.scenario.yaml"
        lines = "".join(f"  - {{{one}}}\n" for one in expected)
        file.write_text(SCENARIO.format(more=more) + lines, encoding="utf-8")
        (found,) = build_all(file)
        return found

    return plan


def test_met_expectations_pass_and_unmet_expectations_fail(planned):
    plan = planned(
        "cluster: ring, at: 10s, ring: whole, quorate: all",
        "cluster: ring, at: 55s, ring: {n1: n2, n2: n1, n3: n3}, quorate: [n1, n2]",
        "cluster: ring, at: 55s, ring: whole",
        "cluster: ring, at: 55s, quorate: all",
        "cluster: ring, at: 55s, since: 10s, new_rings: 0",
    )
    verdicts = predict(plan).outcome.verdicts
    passed, failed = Status.PASSED, Status.FAILED
    assert [one.status for one in verdicts] == [passed, passed, failed, failed, failed]
    assert verdicts[2].expected == "ring at 55.0 s: all 3 nodes are in one ring"
    assert verdicts[2].got == "ring at 55.0 s: n1 and n2 form one ring; n3 is alone in a ring"
    assert verdicts[3].got == "ring at 55.0 s: quorate: n1 n2"
    assert verdicts[2].conclusion.endswith(" is split at 55.0 s.")
    assert verdicts[3].conclusion.endswith(" has quorum only on n1 and n2 at 55.0 s.")
    assert verdicts[4].conclusion.endswith(" new rings between 10.0 s and 55.0 s.")
    assert (verdicts[2].first_wrong.sender, verdicts[2].first_wrong.receiver) == ("n3", "n1")
    assert "The link n3 - sw1:p3 drops all multicast, starting at 20.0 s (line 12)" in verdicts[2].cause


@pytest.mark.slow
@pytest.mark.parametrize(
    ("expected", "late_s", "status"),
    [
        ("ring: whole", 3.0, Status.FAILED),  # three nodes wait 3.65 s for the token
        ("ring: whole", 4.0, Status.INCONCLUSIVE),
        ("quorate: all", 4.0, Status.INCONCLUSIVE),
        ("ring: {n1: none, n2: none, n3: none}", 4.0, Status.FAILED),  # no lateness brings nodes together
    ],
)
def test_host_delay_above_token_timeout_makes_failure_inconclusive(planned, expected, late_s, status):
    found = predict(planned(f"cluster: ring, at: 55s, {expected}"))
    *records, ended = found.records
    late = HostDisturbance(at_s=30.0, what="late", late_s=late_s)
    (verdict,) = judge(found.outcome.plan, (*records, late, ended))
    assert verdict.status is status
    assert ("the corosync token timeout of 3.65 s" in verdict.machine) is (status is Status.INCONCLUSIVE)


def test_a_late_node_joins_the_ring(planned):
    plan = planned(
        "cluster: ring, at: 5s, ring: {n1: n2}, quorate: [n1, n2]",
        "cluster: ring, at: 15s, ring: whole",
        more=", starts: {n3: 8s}",
    )
    assert {one.status for one in predict(plan).outcome.verdicts} == {Status.PASSED}


@pytest.mark.parametrize(
    ("setting", "cause"),
    [
        ("port: 5407", "n2 runs corosync on port 5407, but n1 sends to port 5405"),
        (
            "cluster_name: other",
            ("n2 runs corosync with the group 239.192.13.121, but n1 sends to 239.192.51.208"),
        ),
        ("transport: udpu", "n2 never joins 239.192.51.208"),
    ],
)
def test_cause_names_mismatched_node_configuration(planned, setting, cause):
    plan = planned("cluster: ring, at: 15s, ring: whole", more=f", except: {{n2: {{{setting}}}}}")
    (verdict,) = predict(plan).outcome.verdicts
    assert cause in verdict.cause


@pytest.mark.parametrize(
    ("votes", "quorate"),
    [
        ("", "[n1, n2]"),
        (", votes: {n3: 3}", "n3"),
        (", expected_votes: 5", "none"),
        (", votes: {n1: 0}", "none"),
    ],
)
def test_votes_determine_quorate_partition(planned, votes, quorate):
    plan = planned(f"cluster: ring, at: 55s, quorate: {quorate}", more=votes)
    (verdict,) = predict(plan).outcome.verdicts
    assert verdict.status is Status.PASSED, verdict.got


@pytest.mark.parametrize(
    ("expected", "more", "message"),
    [
        ("cluster: fast, at: 5s, ring: whole", "", "fast runs omping, which does not form a cluster"),
        ("cluster: ring, at: 5s, ring: {n9: all}", "", 'unknown node "n9"'),
        ("cluster: ring, at: 5s, since: 5s, new_rings: 0", "", "must be earlier than"),
        ("cluster: ring, at: 5s", "", "checks nothing"),
        (
            "cluster: ring, at: 5s, ring: whole",
            ', config: "totem {"',
            "line 1 of the cluster configuration: the section totem",
        ),
        ("cluster: ring, at: 5s, ring: whole", ", except: {n9: {port: 5407}}", 'unknown node "n9"'),
        ("cluster: ring, at: 5s, ring: whole", ", votes: {n9: 2}", 'unknown node "n9"'),
    ],
)
def test_invalid_cluster_scenarios_are_rejected(planned, expected, more, message):
    with pytest.raises(ScenarioError, match=message):
        planned(expected, more=more)


def test_corosync_config_supplies_settings_omitted_from_scenario(planned):
    config = textwrap.dedent(
        """\
        totem {\\n version: 2\\n cluster_name: pve\\n transport: udpu\\n netmtu: 1400\\n tokn: 5000\\n}
        """
    ).strip()
    plan = planned("cluster: ring, at: 5s, ring: whole", more=f', port: 5410, config: "{config}"')
    ring = plan.tools[0]
    assert (ring.cluster_name, ring.transport.value, ring.net_mtu, ring.port) == ("pve", "udpu", 1400, 5410)
    assert [one.message for one in plan.warnings if "tokn" in one.message] == [
        (
            "line 6 of the cluster configuration: corosync ignores the "
            'unknown key tokn in totem; did you mean "token"?'
        )
    ]
