"""The ports of the services that a cluster needs, but that the simulation does not use."""

CLUSTER_TCP_PORTS = frozenset(
    (
        5403, 21064, 2224, 3121,  # corosync-qnetd, DLM, pcsd, Pacemaker Remote
        22, 8006,  # Proxmox VE nodes use SSH and the API between each other
        85, 8007,  # pvedaemon and Proxmox Backup Server
        111, 2049, 3260, 3300, 6789,  # NFS, iSCSI and the Ceph monitors
        139, 445, 4420, 20048, 24007,  # CIFS, NVMe over TCP, the NFS mount daemon and GlusterFS
        53, 88, 389, 636,  # name resolution and authentication
        3366, 3367, 3370, 3371,  # LINSTOR
        *range(6800, 7569),  # the other Ceph daemons
        *range(7788, 7800),  # DRBD
        16509, 16514, *range(49152, 49216), *range(60000, 60051),  # live migration of guests
    )
)  # fmt: skip
CLUSTER_UDP_PORTS = (53, 111, 123, 161, 500, 623, 2049, 4500, 4789, 6081, 51820)
"""DNS, NFS, NTP, fence devices and tunnels."""
CLIENT_PORTS = (32768, 60999)
"""The default range of ephemeral ports on Linux."""
