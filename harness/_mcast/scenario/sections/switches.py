"""Scenario models for switches and their IGMP, MLD and VLAN settings."""

from collections.abc import Mapping
from enum import StrEnum
from typing import Annotated, ClassVar, Literal, Self, get_args

from pydantic import BeforeValidator, Field, field_validator, model_validator

from ..fields import (
    VLANS,
    Address,
    Count,
    DeviceName,
    Duration,
    Group,
    Length,
    Mtu,
    Names,
    OnOff,
    VlanKey,
    one_or_more_of,
)
from ..group_ranges import Groups
from ..profiles.loader import MAX_GROUPS, load
from ..storm_control import StormControl
from ..strict import Strict
from ..values import parse_words
from .bonds import Bond
from .firewall import ForwardFirewall
from .port_filters import AclEntry, PrivateVlan
from .queriers import MldQuerierSetting, QuerierSetting
from .switch_ports import AclName, PortName, SourceLines, SwitchPort, check_members
from .switch_tree import SwitchTree, TreeMode

MAX_SWITCHES = 9999
"""The maximum number of switches. A port's MAC address has four decimal digits for the switch number."""
MAX_PORTS = 9999
"""The highest port number on a switch. A port's MAC address can hold at most four digits of the number."""
_PER_VLAN_KEYS = frozenset({"static_groups"})
"""The settings that may differ per VLAN even on a Linux bridge whose VLANs share their snooping state."""
_MAX_NAMED_PORTS = 5000
_LINES = "The configuration line (alder.cfg:12) of each key, which reports cite."


class UnregisteredRule(StrEnum):
    """How a snooping switch forwards traffic for a group that has no members."""

    FLOOD = "flood"
    ROUTER_PORTS = "router-ports"
    DROP = "drop"


HeaderCheckWord = Literal["router-alert", "hops", "traffic-class", "destination"]
HeaderChecks = Annotated[
    tuple[HeaderCheckWord, ...], BeforeValidator(parse_words), one_or_more_of(*get_args(HeaderCheckWord))
]
RelayToWord = Literal["router-ports", "all"]


class SnoopingSettings(Strict):
    """Snooping settings, configured separately for IGMP and MLD. Defaults come from the profile."""

    snooping: OnOff | None = Field(
        None,
        description=(
            "Whether snooping is enabled, so that a group's traffic is forwarded only to its members."
        ),
    )
    newest_version: int | None = Field(
        None,
        ge=1,
        le=3,
        description=(
            "The highest protocol version that the switch parses. Messages of later versions are flooded "
            "to every port without being parsed."
        ),
    )
    fast_leave: OnOff | None = Field(
        None,
        description="Enable fast leave on all ports: a leave message ends the port's membership immediately.",
    )
    router_ports: Names | None = Field(
        None,
        description=(
            "The static multicast router ports, given as port names (p3) or as the neighbours on those "
            "ports (n1, sw2)."
        ),
    )
    unregistered: UnregisteredRule | None = Field(
        None,
        description=(
            "How groups without members are forwarded. An explicit setting always applies, even before a "
            "querier is known."
        ),
    )
    membership_interval: Duration | None = Field(
        None, description="How long a membership lasts after a report. With 0, it never expires."
    )
    router_port_interval: Duration | None = Field(
        None, description="How long a port remains a router port after a query. With 0, it never expires."
    )
    last_member_interval: Length | None = Field(
        None, description="The interval between the queries that follow a leave message."
    )
    last_member_count: int | None = Field(
        None,
        ge=1,
        le=10,
        description="The number of queries that follow a leave message. Defaults to the querier's "
        "robustness. A Linux bridge sends only the first.",
    )
    fast_leave_ports: Names | None = Field(
        None,
        description=(
            "The ports on which a leave message ends the membership immediately. Ports are named as in "
            "router_ports."
        ),
    )
    no_unregistered_ports: Names | None = Field(
        None,
        description="The ports that are excluded when groups without members are flooded. Ports are named "
        "as in router_ports. A Linux bridge floods no multicast to them, not even queries.",
    )
    static_groups: dict[Group, Names] | None = Field(
        None,
        description="For each group, the ports that always receive it, regardless of membership reports.",
    )
    refused_groups: dict[Groups, Names] | None = Field(
        None,
        description=(
            "For each group or range (239.192.0.0/16), the ports on which its membership reports are ignored."
        ),
    )
    lookup: Literal["ip", "mac"] | None = Field(
        None,
        description=(
            "The address used for forwarding lookups. With mac, groups that map to the same MAC address "
            "share their members (RFC 1112 section 6.4)."
        ),
    )
    source_filtering: OnOff | None = Field(
        None,
        description="Whether forwarding uses the source lists of IGMPv3 and MLDv2. If off, it depends only "
        'on the group. A Linux bridge filters whenever it uses these versions, so "on" selects them.',
    )
    floods_link_groups: OnOff | None = Field(
        None,
        description=(
            "If on, all link-local IPv6 groups are flooded to every port. If off, only ff02::1 is flooded."
        ),
    )
    any_source_in_ssm: OnOff | None = Field(
        None, description="If off, joins without sources are ignored in 232.0.0.0/8 and ff3x::/32 (RFC 4604)."
    )
    most_groups: int | None = Field(
        None,
        ge=0,
        le=MAX_GROUPS,
        description="The maximum number of groups on the whole switch, or 0 for no limit. A Linux bridge "
        "also counts each source, and covers IGMP, MLD and all VLANs together.",
    )
    most_groups_per_port: int | None = Field(
        None, ge=0, le=MAX_GROUPS, description="The maximum number of groups per port, or 0 for no limit."
    )
    above_most_groups: Literal["refuse", "snooping-off", "all-to-port"] | None = Field(
        None,
        description=(
            'The behaviour when a group limit is exceeded. "refuse" adds no more groups, "snooping-off" '
            'floods all multicast, and "all-to-port" forwards every group to a port that exceeds '
            "most_groups_per_port."
        ),
    )
    checks: HeaderChecks | None = Field(
        None,
        description=(
            "The header checks for reports, leaves and queries. Messages that fail a check are dropped. "
            "Use [] for no checks."
        ),
    )
    learn_router_from_pim: OnOff | None = Field(
        None, description="Whether a port that receives a PIM hello becomes a router port."
    )
    group_queries: OnOff | None = Field(
        None,
        description=(
            "If off, the switch does not forward the group-specific queries that a querier sends after a "
            "leave message."
        ),
    )
    relay_reports_to: RelayToWord | None = Field(
        None, description="The ports to which IGMPv1, IGMPv2 and MLDv1 reports are forwarded."
    )
    relay_records_to: RelayToWord | None = Field(
        None, description="The ports to which IGMPv3 and MLDv2 reports and leave messages are forwarded."
    )
    report_suppression: OnOff | None = Field(
        None,
        description=(
            "Whether only one report per group is forwarded for each query (IGMPv1, IGMPv2 and MLDv1)."
        ),
    )
    on_topology_change: Literal["nothing", "flush", "flood", "query", "solicit"] | None = Field(
        None,
        description=(
            'The action after a spanning tree topology change. "flush" removes the learned groups and router '
            'ports. "solicit" floods and also solicits a query.'
        ),
    )
    topology_change_queries: int | None = Field(
        None,
        ge=1,
        le=10,
        description="The number of queries after which the flooding caused by a topology change ends.",
    )


class MldSettings(SnoopingSettings):
    """The IPv6 (MLD) settings of a switch, independent of its IPv4 settings (RFC 4541 section 3)."""

    newest_version: int | None = Field(
        None,
        ge=1,
        le=2,
        description=(
            "The highest MLD version that the switch parses. Messages of later versions are flooded to "
            "every port without being parsed."
        ),
    )
    querier: MldQuerierSetting | None = Field(
        None, description="The MLD querier: on, off, or its settings. Defaults to off."
    )


class SwitchSettings(SnoopingSettings):
    """Switch settings that can be set initially or changed during a run. Defaults come from the profile."""

    elsewhere: ClassVar[Mapping[str, str]] = {
        "mld_querier": 'for a switch, use "mld: {querier: on}"',
        "mld_snooping": 'use "mld: {snooping: on}" instead',
        "host": 'this setting belongs on a node, or under "forward_firewall" to name the host of a bridge',
        "firewall": "this setting belongs on a node, not on a switch",
        "impair": "set impairments on the affected node or link instead",
        "port_mtu": "set it on the node or router that is connected to the port",
        "igmp_version": '"igmp_version" is a node setting; for a switch, use "querier: {version: 2}"',
    }
    querier: QuerierSetting | None = Field(None, description="The IGMP querier: on, off, or its settings.")
    storm_control: StormControl | None = Field(
        None,
        description="The multicast packets per second accepted on each port, or on the named ports. Excess "
        "packets are dropped. IGMP and MLD are exempt, except at 0/s.",
    )
    mld: MldSettings | None = Field(
        None,
        description=(
            "The IPv6 (MLD) settings. A Linux bridge shares its settings between IPv4 and IPv6, and "
            "accepts only querier settings here."
        ),
    )

    @property
    def context_keys(self) -> list[str]:
        """The given keys that a Linux bridge can set for one VLAN only with ``vlan_snooping: on``."""
        given = self.model_fields_set - _PER_VLAN_KEYS
        if self.mld is not None and self.mld.model_fields_set <= _PER_VLAN_KEYS:
            given -= {"mld"}
        return [key for key in SwitchSettings.model_fields if key in given and getattr(self, key) is not None]


class Vlan(SwitchSettings):
    """One VLAN of a switch. Its settings override the switch-wide settings."""

    elsewhere: ClassVar[Mapping[str, str]] = {
        **SwitchSettings.elsewhere,
        **dict.fromkeys(
            (
                "profile",
                "emulated",
                "count",
                "mtu",
                "vlans",
                "vlan_snooping",
                "vlan_aware",
                "bond",
                "ports",
                "acls",
            ),
            "this setting applies to the whole switch, not to one VLAN",
        ),
    }
    name: str | None = Field(
        None,
        min_length=1,
        description="The VLAN's name on the switch, used in the commands that mcast emit prints.",
    )
    svi_unit: int | None = Field(
        None,
        ge=0,
        description="The number of the VLAN's routed interface, such as 10 for vlan.10 or ve 10, used in the "
        "commands that mcast emit prints.",
    )
    address: Address | None = Field(
        None, description="The switch's address in this VLAN, used as the source address of queries."
    )
    state: Literal["active", "suspended"] = Field(
        "active", description="The state of the VLAN. A suspended VLAN forwards no frames."
    )
    svi: Literal["up", "down"] = Field(
        "up", description="The state of the VLAN interface. If down, the switch has no address in this VLAN."
    )
    acl_in: AclName | None = Field(None, description="The ACL for packets to the switch itself in this VLAN.")
    acl_out: AclName | None = Field(
        None, description="The ACL for packets from the switch itself in this VLAN."
    )
    private: PrivateVlan | None = Field(None, description="Make this VLAN a secondary private VLAN.")
    lines: SourceLines = Field(default_factory=dict, description=_LINES)


Vlans = Annotated[dict[VlanKey, Vlan], *VLANS]


class Switch(SwitchSettings):
    """A switch, or ``count`` identical switches. For example, sw with count 3 creates sw1, sw2 and sw3.

    These settings apply to all of the switch's VLANs. Each VLAN snoops, queries and forwards independently.
    """

    profile: str = Field(
        "linux-bridge",
        description=(
            "The profile that defines the switch's behaviour: a vendor platform, linux-bridge, or your "
            "own file (./my.profile.yaml)."
        ),
    )
    emulated: OnOff = Field(
        False,
        description=(
            "For linux-bridge, ovs and ovs-strict, use the emulated switch instead of the real "
            "implementation."
        ),
    )
    count: Count | None = Field(
        None,
        ge=1,
        le=MAX_SWITCHES,
        description=(
            "The number of identical switches. For example, sw with count 3 creates sw1, sw2 and sw3. A "
            'division is rounded up: "100 / 47" gives enough switches for 100 nodes at 47 nodes per switch.'
        ),
    )
    vlans: Vlans | None = Field(
        None,
        description=(
            "The VLANs with their settings, or a list of VLAN IDs. By default, the switch has no VLANs."
        ),
    )
    vlan_snooping: OnOff | None = Field(
        None,
        description=(
            "If on, each VLAN of a Linux bridge snoops independently. If off, all VLANs share one querier "
            "state. Defaults to off, as in the kernel, unless a VLAN has its own snooping settings."
        ),
    )
    vlan_aware: OnOff = Field(
        True, description="If off, the bridge does not filter VLANs, and passes tagged frames unchanged."
    )
    address: Address | None = Field(None, description="The source address of the switch's queries.")
    mtu: Mtu | None = Field(None, description="The MTU of all ports on the switch.")
    bond: Bond | None = Field(
        None,
        description=(
            "A bond of several links to other switches that acts as one port, such as the uplink of a "
            "hypervisor's bridge."
        ),
    )

    ports: dict[PortName, SwitchPort] = Field(
        default_factory=dict,
        max_length=_MAX_NAMED_PORTS,
        description="The ports and port-channels, keyed by the names that the configuration uses.",
    )
    stp: SwitchTree | None = Field(
        None, description="The spanning tree settings, which determine how long ports block after link-up."
    )
    mlag_peer: DeviceName | None = Field(None, description="The other switch of an MLAG or vPC pair.")
    acls: dict[str, tuple[AclEntry, ...]] = Field(
        default_factory=dict, description="The IPv4 access control lists (ACLs), keyed by name."
    )
    forward_firewall: ForwardFirewall | None = Field(
        None,
        description="Firewall rules whose FORWARD chain filters the IP packets that a Linux bridge forwards.",
    )
    real: OnOff = Field(
        False,
        description=(
            "If on, a lab runs only if the option --real-switch maps the ports of this switch to interfaces "
            "that are cabled to a real switch. The model uses the profile instead."
        ),
    )
    lines: SourceLines = Field(default_factory=dict, description=_LINES)

    @field_validator("ports")
    @classmethod
    def _check_ports(cls, ports: dict[str, SwitchPort]) -> dict[str, SwitchPort]:
        check_members(ports)
        return ports

    @model_validator(mode="after")
    def _check_references(self) -> Self:
        vlans = self.vlans or {}
        users: list[tuple[str, SwitchPort | Vlan]] = [*self.ports.items()]
        users += ((f"VLAN {number}", vlan) for number, vlan in vlans.items())
        for name, user in users:
            for acl in (user.acl_in, user.acl_out):
                if acl is not None and acl not in self.acls:
                    raise ValueError(f'{name} uses the unknown ACL "{acl}"; define it under "acls"')
        for number, vlan in vlans.items():
            primary = None if vlan.private is None else vlan.private.primary
            if primary is not None and (primary not in vlans or vlans[primary].private is not None):
                raise ValueError(
                    f'VLAN {number} has an invalid primary VLAN; list VLAN {primary} under "vlans", without '
                    '"private"'
                )
        for name, port in self.ports.items():
            if port.mlag is not None and self.mlag_peer is None:
                raise ValueError(f'{name} has an MLAG number, but the switch has no peer; add "mlag_peer"')
            if not self.vlan_aware and {"mode", "vlan"} & port.model_fields_set:
                raise ValueError(
                    f'{name} cannot have VLAN settings with "vlan_aware: off", because every port passes all '
                    "tags; remove them"
                )
        if self.vlan_snooping and not self.vlan_aware:
            raise ValueError('"vlan_snooping: on" requires a VLAN-aware bridge; remove "vlan_aware: off"')
        return self

    @property
    def shares_querier(self) -> bool:
        """Whether all VLANs share one querier state, which is the default of a Linux bridge.

        A snooping setting for a single VLAN implies ``vlan_snooping: on``. So does an imported port on a
        bridge with one VLAN, because stored imports omit the key only for a bridge on a VLAN interface.
        """
        if self.vlan_snooping is not None or not self.vlan_aware:
            return not self.vlan_snooping
        vlans = (self.vlans or {}).values()
        if len(vlans) == 1 and any(port.lines for port in self.ports.values()):
            return False
        is_linux = self.profile.startswith("linux-") and self.is_software_bridge
        return is_linux and not any(vlan.context_keys for vlan in vlans)

    @property
    def lacks_vlan_snooping(self) -> bool:
        """Whether ``vlan_snooping`` is off, either explicitly or by default on a bridge that lists VLANs."""
        return self.vlan_snooping is False or (bool(self.vlans) and self.shares_querier)

    @property
    def is_software_bridge(self) -> bool:
        """Whether the profile is a built-in profile of a Linux bridge or Open vSwitch."""
        try:
            return load(self.profile).is_software_bridge
        except ValueError:  # a custom profile, or an unknown name that the planner reports
            return False

    @property
    def lacks_edge_ports(self) -> bool:
        """Whether the switch runs the STP of Linux or Open vSwitch, which ignores ``portfast``."""
        return self.stp is not None and self.stp.mode is TreeMode.STP and self.is_software_bridge

    def is_edge_port(self, port: SwitchPort | None = None) -> bool:
        """Return whether a port that leads to a host forwards as soon as its link is up."""
        if self.lacks_edge_ports:
            return False
        if port is not None and port.portfast is not None:
            return port.portfast
        return self.stp is None or self.stp.portfast

    def groups_refused_on(self, port: str) -> tuple[str, ...]:
        """Return the groups whose reports the switch ignores on a named port."""
        return tuple(groups for groups, ports in (self.refused_groups or {}).items() if port in ports)
