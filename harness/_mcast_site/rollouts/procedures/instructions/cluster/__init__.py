"""The instructions for the steps that change, start or stop the cluster software."""

from .checks import health_blocks, health_checks
from .firewall_service import with_firewall_stopped
from .shared_file import with_write_waits
from .writer import cluster_instructions

__all__ = [
    "cluster_instructions",
    "health_blocks",
    "health_checks",
    "with_firewall_stopped",
    "with_write_waits",
]
