"""The audit of Proxmox VE clusters in which some watchdogs are not armed."""

from pathlib import Path

import pytest

from _mcast.analysis.verdicts.model import Status
from _mcast.scenario.loader import load
from _mcast.scenario.variant_merging import BASE
from _mcast_site.ingest.draft.text import scenario_text
from _mcast_site.ingest.load import load_site
from _mcast_site.ingest.valid_draft import draft_site
from _mcast_site.search.audit.reduction import read_site
from _mcast_site.search.audit.run import audit
from tests.recordings import extract

pytestmark = pytest.mark.slow

SCENARIO = """\
scenario: Idle nodes
source: this test
network: {switches: {sw: {profile: class-d}}, nodes: {n: {count: 3, on: sw}}}
traffic: {ring: {corosync: all, transport: knet, fencing: {policy: proxmox, nodes: [n1, n3]}}}
"""


def variant_of(text):
    return load(Path("site.scenario.yaml"), text=text).variant(BASE)


def test_collected_status_selects_the_armed_nodes(tmp_path):
    site = load_site([extract("proxmox", tmp_path, "healthy-idle-node")])

    variant = variant_of(scenario_text(draft_site(site, None, ()), ()))

    assert read_site(variant).cluster.fencing.nodes == ("pve1", "pve3")


def test_idle_node_loses_quorum_without_being_fenced_and_the_failure_still_counts():
    trials = audit(variant_of(SCENARIO)).trials

    isolations = {trial.impact.without_quorum: trial for trial in trials if trial.impact is not None}
    armed, idle = isolations["n1",], isolations["n2",]
    assert (armed.impact.fenced, armed.impact.idle_at_risk) == (("n1",), ())
    assert (idle.impact.fenced, idle.impact.idle_at_risk) == ((), ("n2",))
    assert idle.status is Status.FAILED
