"""``mcast rehearse`` tells each multicast remedy from its mistaken version, starting from the broken site."""

import shutil

import pytest

from multicast_harness import rehearse
from support.changes.remedies import REMEDIES

pytestmark = [
    pytest.mark.lab,
    pytest.mark.slow,
    pytest.mark.usefixtures("kernel"),
    pytest.mark.skipif(
        not shutil.which("corosync", path="/usr/sbin"),
        reason="corosync is not installed; fix: sudo .ci/install corosync",
    ),
    pytest.mark.parametrize("remedy", REMEDIES, ids=lambda remedy: remedy.name),
    # CI rehearses one remedy of each family. tests/model/changes/test_remedies.py predicts all of them.
    pytest.mark.sweep(1, per=lambda case: case["remedy"].name.partition("-")[0]),
]


def quorum_health(result):
    states = {title: (before, after) for title, before, after in result.need_states}
    return states["quorum"]


def test_remedy_heals_the_broken_cluster(remedy, tmp_path):
    old, new = remedy.write(remedy.correct, tmp_path)

    result = rehearse(old, new, step=remedy.steps)

    assert result.status == "passed", result.verdict
    assert result.as_data()["runbook"]["is_rehearsed"]
    assert quorum_health(result) == ("broken", "healthy")


def test_mistaken_remedy_fails(remedy, tmp_path):
    old, new = remedy.write(remedy.mistaken, tmp_path, with_probe=True)

    result = rehearse(old, new, step=remedy.steps)

    assert result.status == "failed", result.verdict
    assert result.as_data()["runbook"]["is_rehearsed"]
    assert quorum_health(result) == ("broken", "broken")
