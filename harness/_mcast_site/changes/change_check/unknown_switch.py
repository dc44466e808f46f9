"""Simulate a change on a site whose switch configurations are not in the input.

The placeholder switch floods multicast, so that its invented snooping causes no failure. A second simulation,
in which it snoops, shows whether the result depends on that choice.
"""

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import replace

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.engine.batch.coordinator import Batch
from _mcast_site.ingest.configs.read import Configuration
from ..needs.cluster_versions import cluster_source
from .comparison import NetworkComparison, compare
from .network_models import SimulatedNetwork

_MISSING_INPUT = "add the configurations of the switches"


def compare_on_unknown_switch(
    network: SimulatedNetwork,
    campaign: Batch,
    on_progress: Callable[[str], None],
    cluster: Mapping[str, object] | None,
) -> NetworkComparison:
    """Like ``compare``, but for a network whose switch is a placeholder."""
    if not (network.today.workload.is_multicast or network.planned.workload.is_multicast):
        return compare(network, campaign, on_progress, cluster)
    flooded = replace(
        network,
        today=network.today.without_invented_snooping(),
        planned=network.planned.without_invented_snooping(),
        is_flooded=True,
    )
    comparison = compare(flooded, campaign, on_progress, cluster)
    if comparison.worse:
        return comparison
    snooped = compare(network, campaign, on_progress, cluster)
    risk = ""
    if snooped.worse:
        risk = f"multicast is lost after the change if the switch snoops; {_MISSING_INPUT}"
    elif snooped.fences_node and not comparison.fences_node:
        risk = f"a node is fenced during the change if the switch snoops; {_MISSING_INPUT}"
    lost_only_with_snooping = _failing_pairs(snooped) - _failing_pairs(comparison)
    return replace(comparison, needs_flooding=bool(lost_only_with_snooping), snooping_risk=risk)


def _failing_pairs(comparison: NetworkComparison) -> set[tuple[str, str]]:
    """Return the pairs that lose multicast after the change, even without a switch restart."""
    without_restart = comparison.differences[0]
    return set(without_restart.planned.losses)


def flooding_assumptions(
    comparisons: Sequence[NetworkComparison], files: Sequence[Configuration]
) -> Iterator[Assumption]:
    """Yield an assumption if multicast arrives only as long as the unknown switch does not snoop."""
    if any(comparison.needs_flooding for comparison in comparisons):
        source = cluster_source(files) or files[0].coverage.source
        reason = (
            "the result relies on the switch not snooping, or on a querier whose queries the hosts answer; "
            f"{_MISSING_INPUT}"
        )
        yield AssumptionCode.SNOOPING_STATE.assumption(file=source, reason=reason)
