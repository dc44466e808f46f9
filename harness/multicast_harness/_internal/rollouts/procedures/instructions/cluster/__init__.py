"""The instructions for the steps that change, start or stop the cluster software."""

from multicast_harness._internal.rollouts.procedures.instructions.cluster.checks import (
    health_blocks,
    health_checks,
)
from multicast_harness._internal.rollouts.procedures.instructions.cluster.firewall_service import (
    with_firewall_stopped,
)
from multicast_harness._internal.rollouts.procedures.instructions.cluster.shared_file import with_write_waits
from multicast_harness._internal.rollouts.procedures.instructions.cluster.writer import cluster_instructions

__all__ = [
    "cluster_instructions",
    "health_blocks",
    "health_checks",
    "with_firewall_stopped",
    "with_write_waits",
]
