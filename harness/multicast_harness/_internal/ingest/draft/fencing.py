"""Guess the fencing policy of an imported cluster. The policy is not part of corosync.conf."""

from __future__ import annotations

from collections.abc import Sequence

from multicast_harness._internal.assumptions import Assumption, AssumptionCode
from multicast_harness._internal.site.cluster import ClusterConfig, Program
from ..configs.read import Configuration

_OTHER_NETWORK_TOOLS = frozenset({"netplan", "systemd-networkd", "networkmanager", "nmcli", "ifcfg"})


def guess_fencing(
    cluster: ClusterConfig | None, files: Sequence[Configuration]
) -> tuple[str, tuple[Assumption, ...]]:
    """Return the name of the most likely fencing policy, and the assumption that records the guess.

    The name is empty unless the cluster has a corosync.conf.
    """
    source = next((found.ledger.source for found in files if found.device.cluster is not None), None)
    if cluster is None or source is None or cluster.program is not Program.COROSYNC:
        return "", ()
    has_bridge = has_proxmox_bridge(files)
    policy, sign = "pacemaker", "nothing indicates Proxmox VE"
    if has_bridge:
        policy, sign = "proxmox", "a host has a vmbr bridge, as in Proxmox VE"
    elif cluster.version is not None and not _has_other_network_tool(files):
        policy, sign = "proxmox", "the file sets config_version, as Proxmox VE does"
    reason = f"the fencing policy is assumed to be {policy}, because {sign}"
    guess = AssumptionCode.FENCING_POLICY.assumption(file=source, reason=reason)
    return policy, (guess.with_parameters(evidence="strong") if has_bridge else guess,)


def _has_other_network_tool(files: Sequence[Configuration]) -> bool:
    """Return whether a host has the files of a network tool that Proxmox VE does not support."""
    return any(found.device.platform in _OTHER_NETWORK_TOOLS for found in files)


def has_proxmox_bridge(files: Sequence[Configuration]) -> bool:
    """Return whether a host has a bridge with one of the names that Proxmox VE uses."""
    return any(name.startswith("vmbr") for found in files for name in found.device.bridges)
