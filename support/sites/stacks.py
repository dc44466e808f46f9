"""The names of the cluster stacks that a site can run."""

from __future__ import annotations

PROXMOX, PACEMAKER, COROSYNC = "proxmox", "pacemaker", "corosync"
"""The cluster stacks."""
