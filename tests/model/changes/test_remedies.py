"""``check-change --require-healthy`` tells each multicast remedy from its mistaken version."""

import pytest

from multicast_harness import check_change
from support.changes.remedies import REMEDIES

pytestmark = [pytest.mark.slow, pytest.mark.parametrize("remedy", REMEDIES, ids=lambda remedy: remedy.name)]


def quorum_health(report):
    needs = {need["name"]: need for need in report.as_data()["needs"]}
    return needs["quorum"]["before"], needs["quorum"]["after"]


def test_remedy_heals_the_broken_cluster(remedy, tmp_path):
    old, new = remedy.write(remedy.correct, tmp_path)

    report = check_change(old, new, require_healthy=True, accept=remedy.precautions, lab=False)

    assert report.status == "passed", report.verdict
    assert quorum_health(report) == ("broken", "healthy")


def test_mistaken_remedy_fails(remedy, tmp_path):
    old, new = remedy.write(remedy.mistaken, tmp_path, with_probe=True)

    report = check_change(old, new, require_healthy=True, lab=False)

    assert report.status == "failed", report.verdict
    assert quorum_health(report) == ("broken", "broken")


def test_mistaken_remedy_fails_without_evidence_too(remedy, tmp_path):
    old, new = remedy.write(remedy.mistaken, tmp_path)

    report = check_change(old, new, require_healthy=True, lab=False)

    assert report.status == "failed", report.verdict
