"""Evaluate the needs that the user has added to a diagnosis with ``--flow``."""

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.errors import ArgumentError
from ..changes.needs.cluster_versions import NoClusterError
from ..ingest.load import Site
from .simulation import MODEL
from .site_needs import SiteNeeds, describe_needs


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
