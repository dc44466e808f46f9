"""Classification rules for kernel messages.

The formats follow the logging calls of Linux 5.10, 6.1 and 6.12, and the older wording of the bonding driver.
"""

import re

from _mcast_site.facts.event_kinds import NO_ACTIVE_MEMBER, EventKind
from .rules import ALARM, ALARM_WORDS, Handling, routine, rule, warning

GUEST_INTERFACE = re.compile(r"tap|veth|fw(?:br|pr|ln)|vnet|docker|virbr|cali|lxc|br-[0-9a-f]{12}|wl")
"""Matches the names of interfaces that do not carry cluster traffic, such as guest interfaces."""

_WORDS = (
    "hang",
    "adapter",
    "link ",
    "carrier o",
    "slave",
    "interface",
    "802.3ad",
    "bpdu",
    "topology",
    "lost",
    "own address",
    "table ",
    "bad checksum",
    "duplicate",
    "dead loop",
    "sfp",
    "module type",
    "temperature",
    "malicious",
    "killed process",
    "lockup",
    "stall",
    "starved",
    "blocked for",
    "panic",
    "linux version",
    "softdog",
    "kill process",
    "bond",
    "team",
    "compromised",
    "throttling",
    "suspend entry",
    "unstable",
    "oops",
    "did not stop",
    *ALARM_WORDS,
)
_KEYWORD = re.compile("|".join(map(re.escape, _WORDS)))

_NAME = r"(?!ata\d)(?P<interface>[A-Za-z][\w.@-]{0,14})"
_BUS = r"(?:[0-9a-f:.]{7,14}|virtio\d+|[\d:.-]+|[0-9a-f-]{36})"
_ADAPTER = rf"(?P<driver>\w{{2,16}}) {_BUS}"
_DEVICE = rf"(?:[\w-]+ \S+ |\w+: (?:\S+ )??)?{_NAME}(?:: (?:\w+: (?:\S+ )??)?| (?=NIC ))"
"""Matches the driver, bus address and interface name with which drivers start their messages."""
_FUNCTION = rf"(?:bnx2x: )?\[\w+:\d+\({_NAME}\)\]"
"""Matches the prefix of the bnx2x and qede drivers."""
_DRIVER = (
    r"(?:e1000e?|igb(?:vf)?|igc|ixgbe(?:vf)?|i40e(?:vf)?|iavf|ice|bnx2x?|bnxt_en|tg3|mlx[45]_(?:core|en)"
    r"|be2net|qede?|qlcnic|enic|cxgb4|sfc|nfp|ionic|r81\d\d|atlantic|ena|vmxnet3|virtio_net|hv_netvsc)"
)
_NETWORK_SOURCE = (
    rf"(?:(?:{_DRIVER} {_BUS} |\w{{2,16}} {_BUS}(?<!:) (?=e[nmt]|nic|ib))(?<!: ){_NAME}: "
    rf"|{_DRIVER}(?: {_BUS})?: |\[qede?_\w+:\d+\()"
)
"""Matches the start of any message of a network driver."""
_BOND = rf"(?:bonding: )?{_NAME}: (?:\(slave \S+\): )?"
_ANY_BOND = rf"(?=bond|team\d|\S+: \(slave ){_BOND}"
_HANG = (
    r"(?i:Detected (?:Hardware|Tx) Unit Hang|tx[ _](?:timeout|hang|stuck)\b|transmit time(?:d out| out)"
    r"|initiating reset due to tx timeout|NETDEV WATCHDOG|PCIe link lost|Adapter removed)"
)
_LINK = r"(?i:(?:NIC )?(?:Copper |SerDes )?Link (?:is )?{0}\b|carrier {1}$)"
_DOWN, _UP = _LINK.format("Down", "off"), _LINK.format("Up", "on")
_SPEED_CHANGE = rf"{_ADAPTER} {_NAME}: atlantic: link change old "
"""The atlantic driver reports its carrier only as a change of speed, in which 0 means no link."""

_SETTING = (
    r"(?:(?:entered|left) \w+ mode|renamed from|Flow control is|EEE is|FEC autoneg|(?i:changing MTU)"
    r"|(?:registered|removed) PHC|detected SFP\+: |Setting MAC|Multiqueue)"
)

_ADAPTERS = (
    # Pause frames cause the first message, and the second concerns only PTP.
    *rule(EventKind.NETWORK_ERROR, rf"{_NETWORK_SOURCE}Fake Tx hang", detail="a storm of pause frames"),
    *warning("a network driver", rf"{_NETWORK_SOURCE}.*(?i:timestamp)"),
    *rule(EventKind.ADAPTER_HANG, rf"NETDEV WATCHDOG: {_NAME} \((?P<driver>\w{{1,16}})\)", detail="{driver}"),
    *rule(
        EventKind.ADAPTER_HANG,
        rf"{_ADAPTER}:? {_NAME}: .{{0,40}}?{_HANG}",
        rf"(?P<driver>{_DRIVER}) {_BUS}: {_HANG}",
        detail="{driver}",
    ),
    *rule(EventKind.ADAPTER_HANG, rf"{_DEVICE}{_HANG}", rf"{_FUNCTION}.*(?<!GRC )(?:timeout|panic|is stuck)"),
    # Intel's drivers also reset an adapter to discard its queue after a loss of carrier.
    *rule(EventKind.ADAPTER_RESET, rf"{_DEVICE}(?:Reset adapter|initiating reset to clear Tx work)"),
    *rule(
        EventKind.CARRIER_LOST,
        rf"{_DEVICE}{_DOWN}",
        rf"{_FUNCTION}{_DOWN}",
        rf"{_SPEED_CHANGE}[1-9]\d* new 0\b",
    ),
    *rule(EventKind.CARRIER_UP, rf"{_DEVICE}{_UP}", rf"{_FUNCTION}{_UP}", rf"{_SPEED_CHANGE}0 new [1-9]"),
    *rule(
        EventKind.NETWORK_ERROR,
        rf"{_NETWORK_SOURCE}.*(?i:overheated|high temperature|temperature .*(?:exceeds|above|reached))",
        detail="the adapter overheated",
    ),
    *rule(
        EventKind.NETWORK_ERROR,
        rf"{_NETWORK_SOURCE}.*(?:(?:unsupported|Unqualified) (?:SFP|module type))",
        detail="unsupported transceiver",
    ),
    *rule(
        EventKind.NETWORK_ERROR,
        rf"{_NETWORK_SOURCE}.*(?:firmware (?:fatal|hang)|health compromised|(?<!-)(?i:fatal error))",
        rf"{_NETWORK_SOURCE}.*(?:Malicious Driver|PCIe Bus Error: severity=Uncorrect)",
        detail="hardware or firmware failure",
    ),
    *warning("a network driver", rf"{_NETWORK_SOURCE}.*(?:PCIe Bus Error|error status/mask|AER:)"),
    *rule(EventKind.NETWORK_ERROR, rf"{_NETWORK_SOURCE}.*{ALARM}", rf"{_DEVICE}hw csum failure"),
    *routine(rf"{_NETWORK_SOURCE}.*{_SETTING}"),
    # The journal shows no severity, and drivers log little during normal operation.
    *warning("a network driver", _NETWORK_SOURCE),
)

_BONDS = (
    *rule(
        EventKind.CARRIER_LOST,
        rf"\S+: \(slave {_NAME}\): (?:link status definitely down|(?:backup )?interface is now down)",
        rf"(?:bonding: )?\S+: link status definitely down for interface {_NAME}",
        rf"(?:bonding: )?\S+: (?:backup )?interface {_NAME} is now down",
    ),
    *rule(
        EventKind.CARRIER_UP,
        rf"\S+: \(slave {_NAME}\): (?:link status definitely up|interface is now up)",
        rf"(?:bonding: )?\S+: link status definitely up for interface {_NAME}(?<!\.)",
        rf"{_BOND}(?:first )?active interface up",
    ),
    *rule(EventKind.BOND_FAILOVER, rf"{_BOND}making interface (?:\S+ )?the new active one"),
    *rule(
        EventKind.BOND_FAILOVER, rf"{_BOND}now running without any active interface", detail=NO_ACTIVE_MEMBER
    ),
    *rule(EventKind.BOND_ERROR, rf"{_BOND}Warning: No 802\.3ad response", detail="no LACP partner"),
    *rule(
        EventKind.BOND_ERROR,
        rf"{_BOND}.{{0,10}}An illegal loopback",
        detail="its LACP frames are looped back",
    ),
    *rule(
        EventKind.BOND_ERROR,
        rf"{_BOND}.*did not find a suitable aggregator",
        detail="no aggregator for a member",
    ),
    *rule(
        EventKind.BOND_ERROR, rf"{_BOND}no route to (?:arp_ip|ns_ip6)_target", detail="no route to its target"
    ),
    *warning(
        "a bond", r"\S+: (?:\(slave \S+\): )?(?:failed to get link speed|link status (?:down|up again))"
    ),
    *rule(EventKind.NETWORK_ERROR, rf"{_ANY_BOND}.*{ALARM}"),
    *routine(
        rf"{_ANY_BOND}(?:Enslaving|Releas|Removing|Adding slave|Destroying|[Ss]etting|link status up, "
        r"|(?:entered|left) \w+ mode|port \d)"
    ),
    *warning("a bond", _ANY_BOND),
)

_NETWORK_STACK = (
    *rule(EventKind.BRIDGE_LOOP, rf"\S+: received packet on {_NAME} with own address as source"),
    *rule(
        EventKind.BAD_CHECKSUM,
        r"UDP: bad checksum\. From (?P<sender>[\d.]{7,15}):\d+ to [\d.]+:(?P<port>\d{1,5})",
        detail="from {sender} to port {port}",
    ),
    *rule(EventKind.CONNTRACK_FULL, r"(?:(?:nf|ip)_conntrack: )+table full"),
    *rule(EventKind.NEIGHBOUR_OVERFLOW, r"(?:\w+: )*[Nn]eighbou?r table overflow"),
    *rule(
        EventKind.NETWORK_ERROR,
        rf"(?:IPv6: )?{_NAME}: IPv6 duplicate address",
        detail="duplicate IPv6 address",
    ),
    *rule(EventKind.NETWORK_ERROR, rf"Dead loop on virtual device {_NAME}", detail="routing loop"),
    *rule(
        EventKind.NETWORK_ERROR,
        rf"\S+: port \d+\({_NAME}\) (?:neighbor \S+ lost|tried to become root port)",
        rf"\S+: BPDU received on blocked port \d+\({_NAME}\)",
        detail="spanning tree",
    ),
    *warning("a bridge", r"\S+: (?:topology change detected|port \d+\S+ received tcn bpdu)"),
)

_CLUSTER_PROCESS = r"(?:corosync|pmxcfs|sbd|watchdog-mux)"
_HOST = (
    *rule(
        EventKind.EXITED,
        r".{0,60}Kill(?:ed)? process \d+,? (?:UID \d+, )?\(corosync\)",
        detail="out of memory",
    ),
    *rule(EventKind.EXITED, r"corosync\[\d+\]: segfault at", detail="signal 11"),
    *rule(EventKind.OUT_OF_MEMORY, r"(?:Out of memory(?: \(\w+\))?: )?Killed process \d+"),
    *rule(EventKind.LOCKUP, r"(?:\w+ )?(?:watchdog: )?BUG: soft lockup", detail="soft lockup"),
    *rule(EventKind.LOCKUP, r".{0,40}Watchdog detected hard LOCKUP", detail="hard lockup"),
    *rule(EventKind.LOCKUP, r"BUG: workqueue lockup", detail="workqueue lockup"),
    *rule(
        EventKind.LOCKUP,
        r"(?:rcu: )?(?:INFO: rcu_\w+ (?:self-)?detected (?:expedited )?stall|rcu_\w+ kthread starved)",
        detail="RCU stall",
    ),
    *rule(
        EventKind.LOCKUP,
        rf"INFO: task (?P<name>{_CLUSTER_PROCESS}):\d+ blocked for more",
        detail="{name} was blocked",
    ),
    *rule(EventKind.WATCHDOG_EXPIRED, r"softdog: Initiating (?:system reboot|panic)"),
    *rule(EventKind.PANIC, r"Kernel panic - not syncing"),
    *rule(EventKind.BOOT, r"Linux version \d", detail="kernel"),
    *rule(
        Handling.UNEXPLAINED,
        r"PM: suspend entry|Oops: |BUG: (?:kernel NULL pointer|unable to handle)|kernel BUG at ",
    ),
    # systemd leaves the watchdog running during every reboot.
    *routine(r"(?:watchdog:? )?watchdog\d+: watchdog did not stop"),
    *warning(
        "the kernel's scheduler",
        r"INFO: task .* blocked for more|sched: RT throttling|clocksource: .*unstable",
    ),
    *warning("the kernel", rf".*(?:{ALARM}|Killed process|segfault at)"),
)

RULES = (*_ADAPTERS, *_BONDS, *_NETWORK_STACK, *_HOST)
_FROM_DRIVER = re.compile(_NETWORK_SOURCE)


def may_match(text: str) -> bool:
    """Return whether any rule can match a message. This is much faster than trying the rules."""
    if text.startswith("audit") or " OUT=" in text:
        return False
    return bool(_KEYWORD.search(text.lower()) or _FROM_DRIVER.match(text))
