"""The names of the cluster stacks that a site can run."""

PROXMOX, PACEMAKER, COROSYNC = "proxmox", "pacemaker", "corosync"
"""The cluster stacks."""
