"""Decide whether a cluster runs Proxmox VE, and guess its fencing policy. corosync.conf states neither."""

from collections.abc import Collection, Sequence
from enum import Enum

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.config.cluster import ClusterConfig, Program
from ..configs.read import Configuration

_OTHER_NETWORK_TOOLS = frozenset({"netplan", "systemd-networkd", "networkmanager", "nmcli", "ifcfg"})


class StackSign(Enum):
    """A piece of evidence for or against Proxmox VE. The first member that applies to a site decides."""

    PROXMOX_SPECIFIED = "you specified it"
    OTHER_SPECIFIED = "you specified a policy other than that of Proxmox VE"
    PROXMOX_ABSENT = "Proxmox VE is not installed"
    PROXMOX_FILES = "a host has files of Proxmox VE"
    PACEMAKER_FILES = "a host has files of Pacemaker"
    BRIDGE_NAME = "a host has a vmbr bridge, as in Proxmox VE"
    OTHER_HOSTS = "the hosts are not configured like those of Proxmox VE"
    """The hosts have no fencing, or use a network tool that Proxmox VE does not support."""
    CONFIG_VERSION = "the file sets config_version, as Proxmox VE does"
    NONE = "nothing indicates Proxmox VE"

    @property
    def proves_proxmox(self) -> bool:
        """Whether the sign leaves no practical doubt that the nodes run Proxmox VE."""
        return self in {StackSign.PROXMOX_SPECIFIED, StackSign.PROXMOX_FILES, StackSign.BRIDGE_NAME}

    @property
    def is_proxmox(self) -> bool:
        """Whether the nodes are treated as nodes of Proxmox VE."""
        return self.proves_proxmox or self is StackSign.CONFIG_VERSION


def identify_stack(
    cluster: ClusterConfig | None, files: Sequence[Configuration], signs: Collection[StackSign] = ()
) -> StackSign:
    """Return the sign that decides whether a site runs Proxmox VE.

    ``signs`` lists the evidence outside the configurations, which ``host_systems.stack_signs`` finds.
    """
    present = {*signs, StackSign.NONE}
    for found in files:
        if any(name.startswith("vmbr") for name in found.device.bridges):
            present.add(StackSign.BRIDGE_NAME)
    # Every cluster.conf of cman has a version.
    if cluster is not None and cluster.program is Program.COROSYNC and cluster.version is not None:
        has_other_tool = any(found.device.platform in _OTHER_NETWORK_TOOLS for found in files)
        present.add(StackSign.OTHER_HOSTS if has_other_tool else StackSign.CONFIG_VERSION)
    return next(sign for sign in StackSign if sign in present)


def guess_fencing(
    cluster: ClusterConfig | None, files: Sequence[Configuration], signs: Collection[StackSign] = ()
) -> tuple[str, tuple[Assumption, ...]]:
    """Return the name of the most likely fencing policy, and the assumption that records the guess.

    The name is empty unless the cluster has a corosync.conf.
    """
    source = next((found.coverage.source for found in files if found.device.cluster is not None), None)
    if cluster is None or source is None or cluster.program is not Program.COROSYNC:
        return "", ()
    sign = identify_stack(cluster, files, signs)
    policy = "proxmox" if sign.is_proxmox else "pacemaker"
    reason = f"the fencing policy is assumed to be {policy}, because {sign.value}"
    guess = AssumptionCode.FENCING_POLICY.assumption(file=source, reason=reason)
    if sign.proves_proxmox:
        guess = guess.with_parameters(evidence="strong")
    return policy, (guess,)
