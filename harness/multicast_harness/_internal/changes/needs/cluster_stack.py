"""Correct the guess about a cluster's software with the programs that the collector has found missing."""

from __future__ import annotations

from multicast_harness._internal.assumptions import Assumption, AssumptionCode
from multicast_harness._internal.ingest.draft.fencing import guess_fencing
from multicast_harness._internal.ingest.load import Site


def guess_policy(site: Site) -> tuple[str, tuple[Assumption, ...]]:
    """Like ``guess_fencing``, but never guess Proxmox VE for nodes that lack it. Its runbook would fail."""
    policy, assumptions = guess_fencing(site.cluster, site.devices)
    if policy != "proxmox" or not lacks(site, "pvecm status", "cat /etc/pve/corosync.conf"):
        return policy, assumptions
    reason = "the fencing policy is assumed to be pacemaker, because Proxmox VE is not installed"
    return "pacemaker", (AssumptionCode.FENCING_POLICY.assumption(file=assumptions[0].file, reason=reason),)


def lacks(site: Site, *commands: str) -> bool:
    """Return whether all archives of a site record some commands or files as absent."""
    snapshots = site.inputs.snapshots
    return bool(snapshots) and all(snapshot.absent.issuperset(commands) for snapshot in snapshots)
