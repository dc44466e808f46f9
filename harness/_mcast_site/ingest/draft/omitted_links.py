"""Reports the corosync links that an imported scenario lacks."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.config.cluster import ClusterConfig, LinkMode, Transport
from _mcast.verdict.counterexamples import as_counterexample
from ..file_parser import InputFile
from .model import Draft


def with_omitted_links(draft: Draft, file: InputFile | None) -> Draft:
    """Return a draft with an assumption for each knet link of the cluster's ``file`` that it lacks."""
    if not draft.cluster or file is None or file.cluster is None:
        return draft
    omitted = _omitted_links(draft, file.cluster, file.member.name)
    return replace(draft, assumptions=(*draft.assumptions, *omitted))


def _omitted_links(draft: Draft, cluster: ClusterConfig, file: str) -> Iterator[Assumption]:
    """Yield the assumptions about the links of a cluster configuration.

    A standby link adds only redundancy. If corosync depends on the link while all links are up, a pass has
    tested another path than the real one, so the assumption withholds it.
    """
    if cluster.transport is not Transport.KNET:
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
