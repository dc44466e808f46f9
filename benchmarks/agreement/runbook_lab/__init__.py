"""A cluster whose nodes are configured by the real tools, in a kernel that runs in virtual time.

The package uses only the standard library, and shares no code with the product. ``machine`` runs on the host.
All other modules run in the init process of the guest kernel, which sees the host's files read-only.
"""

REAL_PROGRAMS = (
    "ifupdown2, NetworkManager, netplan with systemd-networkd, iptables, nft, firewalld, corosync, "
    "corosync-qdevice, corosync-qnetd, pcs and Pacemaker"
)
STAND_INS = (
    "systemctl and udevadm; Proxmox VE's pmxcfs, pvecm, ha-manager, HA services, watchdog and "
    "pve-firewall; the switches, which are Linux bridges without spanning tree"
)


class LabError(Exception):
    """The lab could not be built, or was asked for something that it does not support."""
