"""``fix`` changes cluster settings, but never to hide a fault or to permit split brain."""

from pathlib import Path

import pytest

from _mcast.engine.batch.coordinator import Batch
from _mcast.plan.build import build
from _mcast.scenario.loader import load
from _mcast_site.emit.cluster_steps import cluster_steps
from _mcast_site.search.fix.cluster_candidates import setting_changes
from _mcast_site.search.fix.cluster_guard import ClusterGuard
from _mcast_site.search.fix.search import apply_changes, find_fixes, is_healthy

SCENARIOS = Path(__file__).parents[4] / "scenarios" / "fencing"
SCENARIO = """\
scenario: A node is cut off
source: this test
duration: 40s
network:
  switches: {{sw1: {{profile: class-d}}}}
  nodes: {{n: {{count: {count}, on: sw1}}, arbiter: {{on: sw1}}}}
traffic: {{ring: {{corosync: n, transport: knet, {keys}}}}}
timeline: [{{at: 25s, silence: {{between: [n2, sw1]}}}}]
expect: [{{cluster: ring, at: 38s, ring: whole}}]
"""


def variant_of(folder, count=3, keys=""):
    path = folder / "cut.scenario.yaml"
    path.write_text(SCENARIO.format(count=count, keys=keys), "utf-8")
    return load(path).variants[0]


@pytest.mark.slow
def test_a_second_link_is_offered_with_its_edits_before_a_longer_token():
    fault, fixed = load(SCENARIOS / "short-outage-with-pacemaker.scenario.yaml").variants
    found = find_fixes(fault, build(fault), expect=fixed, within_s=600)
    assert [move.text for move in found.fixes[0].moves] == ["add link 1 on eth1 to ring"]
    tokens = [fix for fix in found.fixes if "token" in fix.moves[0].text]
    assert tokens and all(fix.risk > found.fixes[0].risk and "stalls" in fix.cost for fix in tokens)
    (step,) = cluster_steps(build(fault), found.fixes[0].plan, "ring")
    assert "ring1_addr: 10.77.1.3" in map(str.strip, step.lines)
    assert "# remove ring1_addr" in map(str.strip, step.undo)


def test_a_token_that_only_postpones_the_split_is_rejected(tmp_path):
    variant = variant_of(tmp_path)
    longer = next(move for move in setting_changes(build(variant)) if move.text.endswith("10 s"))
    after = build(apply_changes(variant, [longer]))
    assert is_healthy(after, Batch())
    assert "postponed" in ClusterGuard(build(variant), Batch()).objection(after)


@pytest.mark.parametrize(
    ("count", "keys"),
    [
        (2, "two_node: on"),
        (3, "expected_votes: 5"),
        (3, "two_node: on, expected_votes: 1, token: 20s, consensus: 30s"),
        (4, "last_man_standing: on, wait_for_all: on, size: 4000"),
        (3, "links: [{ping_interval: 1s, ping_timeout: 9s}]"),
    ],
)
def test_no_candidate_weakens_quorum_and_each_has_an_edit(tmp_path, count, keys):
    variant = variant_of(tmp_path, count, keys)
    before = build(variant)
    (old,) = before.tools
    for move in setting_changes(before):
        after = build(apply_changes(variant, [move]))
        (new,) = after.tools
        assert new.two_node <= old.two_node and new.expected_votes >= old.expected_votes
        assert new.quorum.wait_for_all is not False
        assert all(step.lines != step.undo for step in cluster_steps(before, after, "ring"))
        assert any(cluster_steps(before, after, "ring")), move.text
