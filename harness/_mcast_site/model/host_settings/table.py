"""The options of Linux bonds, bridges and bridge ports, with one row for each.

The rows follow the kernel (Documentation/networking/bonding.rst and ip-link(8)). The parsers take their
spellings from them, and ``benchmarks/agreement/host_tools.py`` compares them with the real network tools. A
line with any other option is not understood, unless a parser knows that it is harmless.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from enum import Enum, auto

from .tools import ANY_IFUPDOWN, IFUPDOWN2, Tool

BOND_MODES = ("balance-rr", "active-backup", "balance-xor", "broadcast", "lacp", "balance-tlb", "balance-alb")
"""The modes in the order of their numbers. As on switches, 802.3ad is called ``lacp``."""
ARP_MODES = BOND_MODES[:4]
"""The modes that can use the ARP monitor. In the other modes, the kernel enables the MII monitor."""
_STANDBY_MODES = ("active-backup", "balance-tlb", "balance-alb")
_ROUTER_TYPES = ("disabled", "auto", "permanent", "temporary")


class ValueType(Enum):
    """The type of an option's stored value."""

    NUMBER = auto()
    MILLISECONDS = auto()
    SECONDS = auto()
    """The kernel counts these times in hundredths of a second."""
    FLAG = auto()
    CHOICE = auto()
    INTERFACE = auto()
    ADDRESSES = auto()


class SafeChange(Enum):
    """The changes to an option that need no simulation."""

    NONE = auto()
    ANY = auto()
    FROM_DEFAULT = auto()
    OFF = auto()
    NOT_SLOWER = auto()
    NOT_SLOWER_NOR_OFF = auto()
    NOT_SOONER = auto()
    NOT_FEWER = auto()
    NOT_MORE = auto()


@dataclass(frozen=True, slots=True)
class Option:
    """The row of one option. ``default`` is the kernel's default, in the notation of iproute2.

    ``keyword`` is the name of a bridge option in iproute2, and ``ifupdown`` its name after ``bridge-``. Bond
    options have the kernel's names there. A spelling is empty if the format lacks the option.
    """

    type: ValueType
    default: str
    keyword: str = ""
    ifupdown: str = ""
    networkd: str = ""
    netplan: str = ""
    choices: tuple[str, ...] = ()
    """The values in the order of their numbers."""
    maximum: int | None = None
    modes: tuple[str, ...] = BOND_MODES
    """The bonding modes in which the option has an effect."""
    is_rejected_in_other_modes: bool = False
    requires: str = ""
    """The option without which this option has no effect."""
    ignored_by: tuple[Tool, ...] = ()
    tool_modes: Mapping[Tool, tuple[str, ...]] = field(default_factory=dict)
    """The tools that apply the option in only some of its modes."""
    strict_tools: tuple[Tool, ...] = ()
    """The tools that may leave the bond incomplete if the mode or a missing option prevents any effect."""
    sends_default: tuple[Tool, ...] = ()
    """The tools that pass even an explicit default to the kernel in a mode that rejects the option."""
    needs_multiple: tuple[Tool, ...] = ()
    """The tools that reject a delay which is not a multiple of ``miimon``. The kernel rounds it down."""
    uncompared: tuple[Tool, ...] = ()
    """The tools that have the option only in later releases than the compared one."""
    unsupported_values: Mapping[Tool, tuple[str, ...]] = field(default_factory=dict)
    """The values that the compared release of a tool ignores."""
    safe: SafeChange = SafeChange.NONE
    risk: str = ""
    """The possible effect of any other change."""

    def is_ignored(self, tools: tuple[Tool, ...], mode: str) -> bool:
        """Return whether the tools of a host are known, and none of them applies the option of a bond."""
        for tool in tools:
            if tool not in self.ignored_by and mode in self.tool_modes.get(tool, BOND_MODES):
                return False
        return bool(tools)


_NUMBER, _MILLISECONDS, _SECONDS = ValueType.NUMBER, ValueType.MILLISECONDS, ValueType.SECONDS
_FLAG, _CHOICE = ValueType.FLAG, ValueType.CHOICE
_DAEMONS = (Tool.NETWORKD, Tool.NETWORK_MANAGER)
_ARP_OF_IFUPDOWN2 = {Tool.IFUPDOWN2_3_0: (), Tool.IFUPDOWN2_3_9: ("balance-rr", "balance-xor")}

BOND_OPTIONS: Mapping[str, Option] = {
    "miimon": Option(
        _MILLISECONDS,
        "0",
        networkd="MIIMonitorSec",
        netplan="mii-monitor-interval",
        safe=SafeChange.NOT_SLOWER_NOR_OFF,
        risk="with slow or no link monitoring, the bond keeps using a failed member",
    ),
    "updelay": Option(
        _MILLISECONDS,
        "0",
        networkd="UpDelaySec",
        netplan="up-delay",
        requires="miimon",
        strict_tools=(*_DAEMONS, *IFUPDOWN2),
        safe=SafeChange.NOT_SOONER,
        risk="the bond uses a recovered member sooner, possibly before its switch port forwards",
    ),
    "downdelay": Option(
        _MILLISECONDS,
        "0",
        networkd="DownDelaySec",
        netplan="down-delay",
        requires="miimon",
        strict_tools=(*_DAEMONS, *IFUPDOWN2),
        safe=SafeChange.NOT_SLOWER,
        risk="the bond keeps using a failed member for longer",
    ),
    "arp_interval": Option(
        _MILLISECONDS,
        "0",
        networkd="ARPIntervalSec",
        netplan="arp-interval",
        modes=ARP_MODES,
        is_rejected_in_other_modes=True,
        tool_modes=_ARP_OF_IFUPDOWN2,
        strict_tools=_DAEMONS,
    ),
    "arp_ip_target": Option(
        ValueType.ADDRESSES,
        "",
        networkd="ARPIPTargets",
        netplan="arp-ip-targets",
        modes=ARP_MODES,
        requires="arp_interval",
        tool_modes=_ARP_OF_IFUPDOWN2,
        strict_tools=(Tool.NETWORK_MANAGER,),
    ),
    "arp_validate": Option(
        _CHOICE,
        "none",
        networkd="ARPValidate",
        netplan="arp-validate",
        sends_default=(Tool.NETWORKD,),
        unsupported_values={Tool.NETWORKD: ("filter", "filter_active", "filter_backup")},
        choices=("none", "active", "backup", "all", "filter", "filter_active", "filter_backup"),
        modes=ARP_MODES,
        is_rejected_in_other_modes=True,
        requires="arp_interval",
        ignored_by=IFUPDOWN2,
        strict_tools=_DAEMONS,
    ),
    "arp_all_targets": Option(
        _CHOICE,
        "any",
        networkd="ARPAllTargets",
        netplan="arp-all-targets",
        choices=("any", "all"),
        modes=ARP_MODES,
        requires="arp_interval",
        ignored_by=ANY_IFUPDOWN,
    ),
    "arp_missed_max": Option(
        _NUMBER,
        "2",
        networkd="ARPMissedMax",
        maximum=255,
        modes=ARP_MODES,
        is_rejected_in_other_modes=True,
        requires="arp_interval",
        ignored_by=ANY_IFUPDOWN,
        uncompared=_DAEMONS,
    ),
    # A change to the next two options is evaluated together with the delays of the switch ports.
    "primary": Option(
        ValueType.INTERFACE,
        "",
        netplan="primary",
        modes=_STANDBY_MODES,
        is_rejected_in_other_modes=True,
        strict_tools=_DAEMONS,
        safe=SafeChange.ANY,
    ),
    "primary_reselect": Option(
        _CHOICE,
        "always",
        networkd="PrimaryReselectPolicy",
        netplan="primary-reselect-policy",
        choices=("always", "better", "failure"),
        modes=_STANDBY_MODES,
        requires="primary",
        safe=SafeChange.ANY,
    ),
    "fail_over_mac": Option(
        _CHOICE,
        "none",
        networkd="FailOverMACPolicy",
        netplan="fail-over-mac-policy",
        choices=("none", "active", "follow"),
        modes=("active-backup",),
        ignored_by=IFUPDOWN2,
    ),
    "num_grat_arp": Option(
        _NUMBER,
        "1",
        networkd="GratuitousARP",
        netplan="gratuitous-arp",
        unsupported_values={Tool.NETWORK_MANAGER: ("0",)},
        maximum=255,
        modes=_STANDBY_MODES,
        safe=SafeChange.NOT_FEWER,
        risk="the bond sends fewer gratuitous ARPs after a failover",
    ),
    "ad_select": Option(
        _CHOICE,
        "stable",
        networkd="AdSelect",
        netplan="ad-select",
        choices=("stable", "bandwidth", "count"),
        modes=("lacp",),
        ignored_by=IFUPDOWN2,
    ),
    "xmit_hash_policy": Option(
        _CHOICE,
        "layer2",
        networkd="TransmitHashPolicy",
        netplan="transmit-hash-policy",
        unsupported_values=dict.fromkeys((Tool.NETWORKD, Tool.IFUPDOWN2_3_0), ("vlan+srcmac",)),
        choices=("layer2", "layer3+4", "layer2+3", "encap2+3", "encap3+4", "vlan+srcmac"),
        modes=("balance-xor", "lacp", "balance-tlb", "balance-alb"),
        safe=SafeChange.ANY,
    ),
    "lacp_rate": Option(
        _CHOICE,
        "slow",
        networkd="LACPTransmitRate",
        netplan="lacp-rate",
        choices=("slow", "fast"),
        modes=("lacp",),
        is_rejected_in_other_modes=True,
        strict_tools=(Tool.NETWORK_MANAGER,),
        safe=SafeChange.FROM_DEFAULT,
        risk="the bond keeps using a silent member for 90 s instead of 3 s",
    ),
    "min_links": Option(
        _NUMBER,
        "0",
        networkd="MinLinks",
        netplan="min-links",
        modes=("lacp",),
        ignored_by=(Tool.IFUPDOWN,),
        safe=SafeChange.NOT_MORE,
        risk="the bond goes down if it has too few members",
    ),
    "resend_igmp": Option(
        _NUMBER,
        "1",
        networkd="ResendIGMP",
        netplan="resend-igmp",
        maximum=255,
        modes=("balance-rr", *_STANDBY_MODES),
        ignored_by=ANY_IFUPDOWN,
        safe=SafeChange.NOT_FEWER,
        risk="the bond sends fewer membership reports after a failover",
    ),
    "peer_notif_delay": Option(
        _MILLISECONDS,
        "0",
        networkd="PeerNotifyDelaySec",
        needs_multiple=(Tool.NETWORK_MANAGER,),
        modes=_STANDBY_MODES,
        requires="miimon",
        ignored_by=ANY_IFUPDOWN,
        strict_tools=(Tool.NETWORK_MANAGER,),
        uncompared=(Tool.NETWORKD,),
    ),
    "lp_interval": Option(
        _NUMBER,
        "1",
        networkd="LearnPacketIntervalSec",
        netplan="learn-packet-interval",
        modes=("balance-tlb", "balance-alb"),
        ignored_by=(*ANY_IFUPDOWN, Tool.NETWORKD),
    ),
}

BRIDGE_OPTIONS: Mapping[str, Option] = {
    "snooping": Option(
        _FLAG,
        "1",
        "mcast_snooping",
        "mcsnoop",
        "MulticastSnooping",
        safe=SafeChange.OFF,
        risk="the bridge may drop multicast if the VLAN has no querier",
    ),
    "vlan_snooping": Option(_FLAG, "0", "mcast_vlan_snooping", ignored_by=(Tool.NETWORK_MANAGER,)),
    "querier": Option(
        _FLAG,
        "0",
        "mcast_querier",
        "mcquerier",
        "MulticastQuerier",
        risk="the querier election changes in VLANs that are not simulated",
    ),
    "query_use_ifaddr": Option(_FLAG, "0", "mcast_query_use_ifaddr", "mcqifaddr"),
    "router": Option(_CHOICE, "1", "mcast_router", "mcrouter", choices=_ROUTER_TYPES),
    "igmp_version": Option(
        _NUMBER,
        "2",
        "mcast_igmp_version",
        "igmp-version",
        "MulticastIGMPVersion",
        ignored_by=(Tool.NETWORK_MANAGER,),
    ),
    "mld_version": Option(
        _NUMBER, "1", "mcast_mld_version", "mld-version", ignored_by=(Tool.NETWORK_MANAGER,)
    ),
    "hash_max": Option(_NUMBER, "4096", "mcast_hash_max", "hashmax"),
    "last_member_count": Option(_NUMBER, "2", "mcast_last_member_count", "mclmc"),
    "startup_count": Option(_NUMBER, "2", "mcast_startup_query_count", "mcsqc"),
    "last_member_interval": Option(_SECONDS, "100", "mcast_last_member_interval", "mclmi"),
    "membership_interval": Option(_SECONDS, "26000", "mcast_membership_interval", "mcmi"),
    "other_querier_interval": Option(_SECONDS, "25500", "mcast_querier_interval", "mcqpi"),
    "query_interval": Option(_SECONDS, "12500", "mcast_query_interval", "mcqi"),
    "max_response": Option(_SECONDS, "1000", "mcast_query_response_interval", "mcqri"),
    "startup_interval": Option(_SECONDS, "3125", "mcast_startup_query_interval", "mcsqi"),
}
"""The multicast options of a bridge. The original ifupdown ignores all of these, and those of the ports."""

PORT_OPTIONS: Mapping[str, Option] = {
    "router": Option(_CHOICE, "1", "mcast_router", "portmcrouter", "MulticastRouter", choices=_ROUTER_TYPES),
    "fast_leave": Option(_FLAG, "off", "mcast_fast_leave", "portmcfl", "FastLeave"),
    "flood_unknown": Option(_FLAG, "on", "mcast_flood", "multicast-flood", "MulticastFlood"),
    "multicast_to_unicast": Option(_FLAG, "off", "mcast_to_unicast", networkd="MulticastToUnicast"),
}

FAILOVER_OPTIONS = frozenset(BOND_OPTIONS) - {"primary", "xmit_hash_policy", "lacp_rate"}
"""The options that take effect when a member link loses or regains its carrier."""
