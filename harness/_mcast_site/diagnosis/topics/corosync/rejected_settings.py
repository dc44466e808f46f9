"""Detect settings in corosync.conf that would prevent corosync from starting."""

from __future__ import annotations

from collections.abc import Iterator

from _mcast_site.diagnosis.cause_types import FaultSite
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.findings import RuleFinding
from _mcast_site.diagnosis.graded_findings import Graded
from _mcast_site.diagnosis.rule_types import Weight
from _mcast_site.facts.traffic import CorosyncVersion, RejectedSetting


def find_rejected_settings(case: FactIndex) -> Iterator[Graded]:
    """Find the settings that corosync 3 rejects, unless the cluster appears to run corosync 2.

    If the version is unknown, a working cluster that does not use kronosnet is assumed to run corosync 2.
    """
    majors = {version.major for version in case.all(CorosyncVersion)}
    is_new = case.traffic.transport == "knet" or max(majors, default=0) >= 3
    for setting in case.all(RejectedSetting):
        is_certain = is_new or setting.needs_knet
        if not is_certain and (majors or case.is_healthy):
            continue
        name = "corosync" if is_certain else "corosync 3"
        text = f"{name} would not start with this corosync.conf, because {setting.rule}"
        yield (
            Weight.PROVES if is_certain else Weight.SUGGESTS,
            RuleFinding(text=text, facts=(setting,), site=FaultSite(host=setting.where), title=text),
        )
