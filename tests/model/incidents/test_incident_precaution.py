"""The remedy that survives an inferred trigger is recommended, but is never called verified."""

import pytest

import multicast_harness as mcast
from support.sites.past_incidents import isolation, write_site

pytestmark = pytest.mark.slow


def test_recovered_cluster_without_a_trigger_gets_the_surviving_remedy(tmp_path):
    report = mcast.diagnose_case(write_site(tmp_path, isolation(20)), lab=False).report
    survivors = [remedy.text for remedy in report.incident.remedies if remedy.survives]
    assert report.incident.trigger.origin == "inferred"
    assert report.distinguish is None
    assert report.fix.text == survivors[0]
    assert not report.fix.is_verified
