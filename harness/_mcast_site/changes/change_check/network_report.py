"""The text and the JSON of one simulated network in the report of ``mcast check-change``."""

from collections.abc import Iterator, Sequence
from dataclasses import asdict

from _mcast.algorithms import group_by
from _mcast.reporting.text.data import fencing_data
from _mcast.scenario.source.duration import text as seconds
from ..needs.delivery_check import DeliveryLoss, DeliveryResult, Pair
from .cluster_check import ClusterComparison
from .comparison import DeliveryDifference, NetworkComparison
from .formatting import format_transition
from .needs_check import NeedsComparison
from .network_models import SimulatedNetwork


def format_subtitle(network: SimulatedNetwork, cluster: SimulatedNetwork) -> str:
    """Return the subtitle for an additional simulation of the VLAN that carries the network ``cluster``."""
    if network.is_ipv6:
        return "IPv6 multicast"
    nodes = {host.name for host in cluster.sample.hosts}
    subtitle = "the other hosts in this VLAN, using generic traffic"
    if any(host.name in nodes for host in network.sample.hosts):
        return f"the nodes together with {subtitle}"
    return subtitle


def comparison_lines(comparison: NetworkComparison) -> Iterator[str]:
    """Describe the results of one simulated network."""
    yield from _scope_lines(comparison.network)
    harmless_restarts = []
    for difference in comparison.differences:
        differs = difference.worse or difference.better or difference.brief
        if difference.planned.restarted and not differs:
            harmless_restarts.append(difference.planned.restarted)
        else:
            yield from _difference_lines(difference)
    yield from _limitation_lines(comparison)
    if len(harmless_restarts) == 1:
        yield f"after a restart of {harmless_restarts[0]}: no difference"
    elif harmless_restarts:
        yield f"after a restart of any of {len(harmless_restarts)} switches: no difference"
    is_interrupted = any(result.gaps for result in comparison.transition)
    if is_interrupted or not comparison.worse:
        yield from format_transition(comparison.transition)


def _scope_lines(network: SimulatedNetwork) -> Iterator[str]:
    """Describe the traffic, the VLAN and the hosts that were simulated."""
    if network.planned.workload.transport:
        yield f"traffic: {network.planned.workload}"
    if len(network.vlans) > 1:
        yield f"these VLANs are equivalent, so only VLAN {network.vlans[0]} was simulated"
    sampled_count = len(network.today.draft.nodes)
    if sampled_count < network.sample.host_count:
        yield f"{sampled_count} hosts represent all {network.sample.host_count}"


def _limitation_lines(comparison: NetworkComparison) -> Iterator[str]:
    """Describe the losses that a simulation does not count as regressions."""
    if comparison.is_blind:
        yield "the model predicts multicast loss both before and after the change"
    without_restart = comparison.differences[0]
    today, planned = without_restart.today, without_restart.planned
    newly_disconnected = planned.unicast_losses.keys() - today.unicast_losses.keys()
    if newly_disconnected and not comparison.network.evaluates_connectivity:
        yield "the pairs that are disconnected count as lost connectivity"


def _difference_lines(difference: DeliveryDifference) -> Iterator[str]:
    today, planned = difference.today, difference.planned
    when = f"after a restart of {planned.restarted}" if planned.restarted else "over one hour"
    total = len(today.pairs)
    before = f"{_count_lossless_pairs(today)} of {total}"
    after = f"{_count_lossless_pairs(planned)} of {total}"
    yield f"{when}: {after} host pairs have no loss (today: {before})"
    yield from _lines_by_cause(difference.worse, label="worse", verb="lost")
    yield from _lines_by_cause(difference.better, label="better", verb="lost today")
    if difference.brief:
        longest = max(loss.lasts_s for loss in difference.brief.values())
        yield f"  note: {format_pairs(list(difference.brief))}, briefly lost for up to {seconds(longest)}"


def _count_lossless_pairs(result: DeliveryResult) -> int:
    return len(set(result.pairs) - result.losses.keys() - result.unicast_losses.keys())


def _lines_by_cause(losses: dict[Pair, DeliveryLoss], *, label: str, verb: str) -> Iterator[str]:
    """Describe the pairs that have the same cause together, with the times of the first pair."""
    for cause, pairs in group_by(losses, lambda pair: losses[pair].why).items():
        loss = losses[pairs[0]]
        period = f"for {seconds(loss.lasts_s)}, starting at {seconds(round(loss.at_s, 1))}"
        yield f"  {label}: {format_pairs(pairs)}, {verb} {period}"
        if cause:
            yield f"    {cause}"


def format_pairs(pairs: Sequence[Pair]) -> str:
    """Format a single sender/receiver pair as ``n1 -> n2``, or several pairs as a count with one example."""
    (sender, receiver), *more = pairs
    return f"{len(pairs)} pairs, such as {sender} -> {receiver}" if more else f"{sender} -> {receiver}"


def cluster_data(
    cluster: ClusterComparison | None, needs: NeedsComparison | None
) -> dict[str, object] | None:
    """Return the results for corosync as a JSON object, or None. They include the lost redundant paths."""
    cluster = cluster or ClusterComparison()
    worse = list(cluster.worse)
    if needs is not None:
        for path in needs.corosync_paths:
            is_lost = path.before and path.is_worse and path.is_certain and not path.works
            if is_lost and not path.latest.is_outage:
                worse.append(str(path))
    return {"worse": worse, "remarks": list(cluster.remarks)} if worse or cluster.remarks else None


def comparison_data(comparison: NetworkComparison) -> dict[str, object]:
    """Return the results of one simulated network as a JSON object."""
    worse, brief, better = [], [], []
    for difference in comparison.differences:
        restarted = difference.planned.restarted or None
        worse += _loss_data(difference.worse, restarted)
        brief += _loss_data(difference.brief, restarted)
        better += _loss_data(difference.better, restarted)
    return {
        "vlans": list(comparison.network.vlans),
        "cluster": comparison.network.is_cluster,
        "fencing": None if comparison.fencing is None else fencing_data(comparison.fencing),
        "traffic": str(comparison.network.planned.workload),
        "responsible": [asdict(line) for line in comparison.responsible],
        "worse": worse,
        "brief": brief,
        "tolerated": [],  # Earlier releases have this key.
        "better": better,
    }


def _loss_data(losses: dict[Pair, DeliveryLoss], restarted: str | None) -> list[dict[str, object]]:
    entries: list[dict[str, object]] = []
    for (sender, receiver), loss in losses.items():
        details = {"at_s": loss.at_s, "lasts_s": loss.lasts_s, "why": loss.why}
        entries.append({"sender": sender, "receiver": receiver, "restarted": restarted, **details})
    return entries
