"""Rules for the messages of network managers, backups and migrations.

These activities are normal, so they never form an incident, but they can trigger one. The formats are those
of systemd and systemd-networkd, NetworkManager, dhclient, dhcpcd, Avahi, ntpd and Proxmox VE.
"""

from _mcast_site.facts.event_kinds import DHCP_FAILED, LEASE_LOST, NETWORKING_OFF, EventKind
from .rules import MessageRule, rule

_INTERFACE = r"(?P<interface>[\w.-]{1,15})"
_ADDRESS = r"(?P<address>(?!fe80:|169\.254\.|127\.)[0-9a-f]{1,4}[.:][0-9a-f.:]{2,43})"

_NETWORK_UNITS = {
    "networking": "Raise network interfaces|Network initialization",
    "network": "LSB: Bring up/down networking",
    "NetworkManager": "Network Manager",
    "systemd-networkd": "Network Service|Network Configuration",
    "wicked": "wicked managed network interfaces",
    "openvswitch-switch": "Open vSwitch",
    "ovs-vswitchd": "Open vSwitch Forwarding Unit",
}
"""The units that configure interfaces, with their descriptions. Older systemd logs no unit name."""

_COPIES_DATA = r"(?i:backup|vzdump|borg|restic|rsnapshot|rsync|rclone|duplicity|syncoid|replicat)"
_TRANSFER_UNIT = (
    # Neither the daemons of backup programs nor the local copy of the package database transfer data.
    rf"(?!.*(?i:dpkg|server|daemon|proxy|\.timer|\.mount|rsync\.service|replication runner)).*{_COPIES_DATA}"
)
_TASK = r"task UPID:[^:]+:(?:[^:]+:){3}"
_TASK_TYPES = {
    "backup": "vzdump",
    "migration": "qmigrate|vzmigrate|migrateall|qmmove|move_volume",
    "restore": "qmrestore|vzrestore",
}


def _unit_rules() -> tuple[MessageRule, ...]:
    rules: list[MessageRule] = []
    for name, description in _NETWORK_UNITS.items():
        unit = rf"(?:{name}\.service\b|(?:{description})\.*$)"
        rules += rule(
            EventKind.NETWORK_STOPPED, rf"(?:Stopping|Stopped|Reloading) {unit}", detail=f"{name}.service"
        )
        rules += rule(
            EventKind.NETWORK_STARTED, rf"(?:Started|Finished|Reloaded) {unit}", detail=f"{name}.service"
        )
    rules += rule(EventKind.TRANSFER_STARTED, rf"Start(?:ing|ed) {_TRANSFER_UNIT}", detail="backup")
    rules += rule(
        EventKind.TRANSFER_ENDED,
        rf"(?:Finished|Stopped|Failed to start) {_TRANSFER_UNIT}",
        rf"{_TRANSFER_UNIT}\S*\.service: (?:Succeeded|Deactivated successfully|Failed with result)",
        detail="backup",
    )
    return tuple(rules)


def _task_rules() -> tuple[MessageRule, ...]:
    """Return the rules for the tasks of Proxmox VE. Whichever program starts a task also logs it.

    A migration writes its destination only to the log of its task, and a replication job is not a task.
    """
    rules: list[MessageRule] = []
    for name, types in _TASK_TYPES.items():
        rules += rule(EventKind.TRANSFER_STARTED, rf"<\S+> starting {_TASK}(?:{types}):", detail=name)
        rules += rule(EventKind.TRANSFER_ENDED, rf"<\S+> end {_TASK}(?:{types}):", detail=name)
    reload = f"{_TASK}srvreload:networking:"
    return (
        *rules,
        *rule(EventKind.NETWORK_STOPPED, rf"<\S+> starting {reload}", detail="networking.service"),
        *rule(EventKind.NETWORK_STARTED, rf"<\S+> end {reload}", detail="networking.service"),
        *rule(
            EventKind.TRANSFER_STARTED,
            r"INFO: (?:starting new backup job|Starting Backup of VM)",
            detail="backup",
        ),
        *rule(
            EventKind.TRANSFER_ENDED,
            r"(?:INFO|ERROR): (?:Backup job (?:finished|failed)|Finished Backup of VM)",
            r"ERROR: Backup of VM \d+ failed",
            detail="backup",
        ),
    )


_DEVICE = rf"(?:<\w+> +)?(?:\[[\d.]+\] )?(?:device )?\({_INTERFACE}\): "
_STATE = rf"{_DEVICE}(?:device )?state change: "
_NETWORK_MANAGER = (
    *rule(EventKind.CARRIER_LOST, rf"{_STATE}activated -> unavailable \(reason 'carrier-changed'"),
    *rule(EventKind.CARRIER_UP, rf"{_DEVICE}(?:carrier: )?link connected"),
    *rule(EventKind.ADDRESS_REMOVED, rf"{_STATE}\S+ -> failed \(reason 'ip-config-", detail=DHCP_FAILED),
    *rule(EventKind.NETWORK_STOPPED, rf"{_STATE}activated -> \S+ \(reason 'sleeping'", detail=NETWORKING_OFF),
    *rule(
        EventKind.NETWORK_STOPPED,
        rf"{_STATE}activated -> (?:deactivating|disconnected|unmanaged)",
        detail="NetworkManager",
    ),
    *rule(EventKind.NETWORK_STARTED, rf"{_STATE}\S+ -> activated", detail="NetworkManager"),
)
_NETWORKD = (
    *rule(EventKind.CARRIER_LOST, rf"{_INTERFACE}: Lost carrier"),
    *rule(EventKind.CARRIER_UP, rf"{_INTERFACE}: Gained carrier"),
    *rule(EventKind.ADDRESS_REMOVED, rf"{_INTERFACE}: DHCP lease lost", detail=LEASE_LOST),
    *rule(EventKind.ADDRESS_ADDED, rf"{_INTERFACE}: DHCPv4 address {_ADDRESS}/", detail="{address}"),
    *rule(
        EventKind.NETWORK_STOPPED,
        rf"{_INTERFACE}: (?:Link DOWN|Reconfiguring with )",
        detail="systemd-networkd",
    ),
    *rule(EventKind.NETWORK_STARTED, rf"{_INTERFACE}: (?:Link UP|Configured)", detail="systemd-networkd"),
)
_DHCP_CLIENTS = (
    *rule(
        EventKind.ADDRESS_REMOVED,
        rf"DHCPRELEASE of {_ADDRESS} on {_INTERFACE} ",
        rf"{_INTERFACE}: deleting IP address {_ADDRESS}/",
        detail="{address}",
    ),
    *rule(
        EventKind.ADDRESS_REMOVED,
        rf"DHCPRELEASE on {_INTERFACE} ",
        rf"{_INTERFACE}: DHCP lease expired$",
        detail=LEASE_LOST,
    ),
    *rule(
        EventKind.ADDRESS_ADDED,
        rf"bound to {_ADDRESS} ",
        rf"{_INTERFACE}: leased {_ADDRESS} ",
        detail="{address}",
    ),
)
_ADDRESS_OBSERVERS = (
    *rule(
        EventKind.ADDRESS_REMOVED,
        rf"Withdrawing address record for {_ADDRESS} on {_INTERFACE}\.$",
        rf"Deleting interface #\d+ {_INTERFACE}, {_ADDRESS}#",
        detail="{address}",
    ),
    *rule(
        EventKind.ADDRESS_ADDED,
        rf"Registering new address record for {_ADDRESS} on {_INTERFACE}\.(?:IPv[46]|\*)",
        rf"Listen normally on \d+ {_INTERFACE} \[?{_ADDRESS}\]?:123",
        detail="{address}",
    ),
)
_CRON = rule(EventKind.TRANSFER_STARTED, rf"\(\S+\) CMD \( *\S*{_COPIES_DATA}", detail="backup")

ACTIVITY_RULES: dict[str, tuple[MessageRule, ...]] = {
    "systemd": _unit_rules(),
    "NetworkManager": _NETWORK_MANAGER,
    "systemd-networkd": _NETWORKD,
    **dict.fromkeys(("dhclient", "dhcpcd"), _DHCP_CLIENTS),
    **dict.fromkeys(("avahi-daemon", "ntpd"), _ADDRESS_OBSERVERS),
    **dict.fromkeys(("CRON", "CROND"), _CRON),
    "sudo": rule(EventKind.NETWORK_STOPPED, r".* COMMAND=\S*/(?P<name>ifreload|ifdown)\b", detail="{name}"),
    **dict.fromkeys(
        ("vzdump", "pvescheduler", "pvedaemon", "pvesh", "pve-ha-lrm", "qm", "pct"), _task_rules()
    ),
}
"""The rules for each program."""
