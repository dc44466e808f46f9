"""Evaluate the needs that the user has added to a diagnosis with ``--flow``."""

from __future__ import annotations

from multicast_harness._internal.assumptions import Assumption, AssumptionCode
from multicast_harness._internal.case.simulation import MODEL
from multicast_harness._internal.case.site_needs import SiteNeeds, describe_needs
from multicast_harness._internal.changes.needs.cluster_versions import NoClusterError
from multicast_harness._internal.errors import ArgumentError
from multicast_harness._internal.ingest.load import Site


def doubt_unmet_flows(site: Site) -> list[Assumption]:
    """Return a doubt for each added need that the files do not meet. Raises ArgumentError.

    No rule examines such a flow, so the diagnosis would otherwise report that it has found no fault.
    """
    try:
        needs = SiteNeeds(site)
    except NoClusterError as error:
        raise ArgumentError("flows", f"the needs of the cluster are unknown, because {error}") from error
    doubts = []
    for flow in needs.state.setting.flows:
        if flow.text in needs.unmet:
            reason = f"according to the files, {describe_needs([needs.unmet[flow.text]])}"
            doubts.append(AssumptionCode.NOT_SIMULATED.assumption(file=MODEL, reason=reason))
    return doubts
