"""Reports the corosync links that an imported scenario lacks."""

from collections.abc import Iterator

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.config.cluster import ClusterConfig, LinkMode, Transport
from _mcast.verdict.counterexamples import as_counterexample
from .model import Draft


def omitted_links(draft: Draft, cluster: ClusterConfig, file: str) -> Iterator[Assumption]:
    """Yield an assumption for each knet link that a draft lacks.

    A standby link adds only redundancy. If corosync depends on the link while all links are up, a pass has
    tested another path than the real one, so the assumption withholds it.
    """
    if not draft.cluster or cluster.transport is not Transport.KNET:
        return
    links, mode = cluster.knet.links, cluster.knet.link_mode
    preferred = max(links, key=lambda link: (link.priority, -link.number))
    for link in links[1:]:  # The first link always runs on the nodes' first interfaces.
        if link.number in draft.cluster_links:
            continue
        reason = f"link {link.number} is left out; an import needs IPv4 addresses on it and on the first link"
        assumption = AssumptionCode.CLUSTER_SETTING.assumption(file=file, reason=reason)
        is_used = mode is LinkMode.ROUND_ROBIN or (mode is LinkMode.PASSIVE and link is preferred)
        yield as_counterexample(assumption) if is_used else assumption
