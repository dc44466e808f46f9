"""Find the states of a rollout in which running hosts lose their Ceph storage."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import replace
from functools import lru_cache

from multicast_harness._internal.changes.needs.assessment import Assessment, NeedResult
from multicast_harness._internal.changes.needs.delivery import Health
from multicast_harness._internal.changes.needs.state import SiteState
from .assessments import assessment_of
from .steps import StepTransition


def is_storage_need(name: str) -> bool:
    """Return whether the name of a need stands for a part of Ceph."""
    return name.startswith("ceph-")


@lru_cache(maxsize=128)
def storage_needs(state: SiteState) -> dict[str, NeedResult]:
    """Return the storage needs of all members that have power. Stopping corosync does not stop the guests."""
    if state.ceph is None:
        return {}
    omitted = {*state.running, *state.off, *state.setting.temporary_nodes}
    stopped = {node: config for node, config in state.files.items() if node not in omitted}
    assessment = assessment_of(state)
    if stopped:
        setting = replace(state.setting, simulates_snooping=False)
        assessment = Assessment(replace(state, running={**state.running, **stopped}, setting=setting))
    return {name: need for name, need in assessment.needs.items() if is_storage_need(name)}


def newly_broken(initial: Mapping[str, NeedResult], needs: Mapping[str, NeedResult]) -> list[NeedResult]:
    """Return the needs that are broken, and worse than before the rollout."""
    broken = [need for need in needs.values() if need.health is Health.BROKEN]
    return [need for need in broken if need.is_worse_than(initial.get(need.name))]


def loses_storage(start: SiteState, transitions: Iterable[StepTransition]) -> bool:
    """Return whether a storage need stays broken after any of some steps."""
    return any(newly_broken(storage_needs(start), storage_needs(each.after)) for each in transitions)
