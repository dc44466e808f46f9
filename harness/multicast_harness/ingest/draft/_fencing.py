"""Guess the fencing policy of an imported cluster. The policy is not part of corosync.conf."""

from __future__ import annotations

from collections.abc import Sequence

from multicast_harness.assumptions import Assumption, AssumptionKind
from multicast_harness.ingest.configs.read import Configuration
from multicast_harness.scenario.cluster_config.model import ClusterConfig, Program


def guess_fencing(
    cluster: ClusterConfig | None, files: Sequence[Configuration]
) -> tuple[str, tuple[Assumption, ...]]:
    """Return the name of the most likely fencing policy, and the assumption that records the guess.

    The name is empty unless the cluster has a corosync.conf.
    """
    source = next((found.ledger.source for found in files if found.device.cluster is not None), None)
    if cluster is None or source is None or cluster.program is not Program.COROSYNC:
        return "", ()
    has_proxmox_bridge = any(name.startswith("vmbr") for found in files for name in found.device.bridges)
    policy, reason = "pacemaker", "Pacemaker is assumed to fence nodes, because nothing indicates Proxmox VE"
    if has_proxmox_bridge or cluster.version is not None:
        sign = "a host has a vmbr bridge" if has_proxmox_bridge else "the file sets config_version"
        policy, reason = "proxmox", f"Proxmox HA is assumed to be active on every node, because {sign}"
    return policy, (Assumption(kind=AssumptionKind.GUESS, file=source, reason=reason),)
