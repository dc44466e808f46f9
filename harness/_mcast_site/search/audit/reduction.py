"""Reduce a scenario to its network and one cluster."""

from collections.abc import Sequence

from _mcast.assumptions import AssumptionCode
from _mcast.errors import ExitCode, HarnessError
from _mcast.scenario.loader import LoadedVariant
from _mcast.scenario.sections.tools import CorosyncUse
from _mcast.scenario.source import Data, closest
from _mcast.search.failures.network import AuditedNetwork, plan_network
from _mcast.testing.trial import Edit, edited, fencing_section
from _mcast_site.site_options import NO_FENCING


class AuditError(HarnessError):
    """Raised when a scenario does not identify one cluster to audit."""

    exit_code = ExitCode.BAD_INPUT


def read_site(
    variant: LoadedVariant, cluster: str | None = None, fencing: str | None = None
) -> AuditedNetwork:
    """Reduce a scenario to its network and the named cluster, which defaults to the only cluster.

    ``fencing`` replaces the cluster's fencing policy. Raises AuditError or ScenarioError.
    """
    traffic = variant.scenario.traffic
    name = _choose([name for name, use in traffic.items() if isinstance(use, CorosyncUse)], cluster, variant)
    edits: list[Edit] = [((key,), None) for key in ("timeline", "expect", "duration", "role", "quirk")]
    edits += [(("traffic", other), None) for other in traffic if other != name]
    edits += [(("traffic", name, key), None) for key in ("start", "stop", "starts")]
    written = variant.scenario.assumptions or ()
    kept = [
        entry
        for entry in written
        if not (fencing and entry.as_assumption().code is AssumptionCode.FENCING_POLICY)
    ]
    if len(kept) < len(written):
        edits.append((("assumptions",), [dict[str, Data](entry.as_assumption().as_data()) for entry in kept]))
    site = plan_network(edited(variant, edits), name)
    policy = site.cluster.fencing
    if not fencing or (policy is not None and policy.kind.value == fencing):
        return site
    section = None if fencing == NO_FENCING else fencing_section(fencing, site.cluster.device_sync_timeout_s)
    return plan_network(edited(site.variant, [(("traffic", name, "fencing"), section)]), name)


def _choose(clusters: Sequence[str], wanted: str | None, variant: LoadedVariant) -> str:
    if not clusters:
        raise AuditError(
            "there is no corosync cluster to audit; pass a corosync.conf with the configurations, or add an "
            'entry such as "ring: {corosync: all}" to the traffic of the scenario'
        )
    if wanted is None and len(clusters) > 1:
        raise AuditError(
            f"{variant.file} has several clusters; select one with --cluster: {', '.join(clusters)}"
        )
    if wanted is not None and wanted not in clusters:
        hint = closest(wanted, clusters) or f"; available: {', '.join(clusters)}"
        raise AuditError(f'unknown cluster "{wanted}"{hint}')
    return wanted or clusters[0]
