"""The data model of a platform file, which lists the procedures for each configuration change and cites their
sources.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from enum import StrEnum
from typing import Annotated, Any, ClassVar

from pydantic import BeforeValidator, ConfigDict


class Kind(StrEnum):
    """A kind of configuration change, such as enabling snooping.

    The value is the name used in platform files.
    """

    SNOOPING_ON = "snooping on"
    SNOOPING_OFF = "snooping off"
    ALL_SNOOPING_ON = "snooping on everywhere"
    ALL_SNOOPING_OFF = "snooping off everywhere"
    QUERIER_ON = "querier on"
    QUERIER_OFF = "querier off"
    QUERIER_ADDRESS = "querier address"
    QUERIER_VERSION = "querier version"
    QUERIER_INTERVAL = "querier interval"
    QUERIER_MAX_RESPONSE = "querier max response"
    NEWEST_VERSION = "newest version read"
    ROUTER_PORT = "router port"
    HOST_ROUTER_PORT = "host router port"
    STATIC_GROUP = "static group"
    UNREGISTERED_FLOODED = "unregistered flooded"
    UNREGISTERED_RESTRICTED = "unregistered restricted"
    FAST_LEAVE_ON = "fast leave on"
    FAST_LEAVE_OFF = "fast leave off"
    MTU = "mtu"
    PORT_MTU = "port mtu"
    STORM_CONTROL = "storm control"
    STORM_CONTROL_OFF = "storm control off"
    ALL_VLANS = "all vlans on trunk"
    SOME_VLANS = "some vlans on trunk"
    MORE_VLANS = "more vlans on trunk"
    PORT_ENABLED = "port enabled"
    PORT_UNPROTECTED = "port unprotected"
    ACCESS_VLAN = "access vlan"
    NATIVE_VLAN = "native vlan"
    TRUNK_MODE = "trunk mode"
    LAG_MODE = "lag mode"
    VLAN_CREATED = "vlan created"
    VLAN_ACTIVE = "vlan active"
    VLAN_INTERFACE_CREATED = "vlan interface created"
    VLAN_INTERFACE_ENABLED = "vlan interface enabled"
    VLAN_SNOOPING_ON = "vlan snooping on"
    ACL_ENTRY = "acl entry"
    ACL_REMOVED = "acl removed"
    MLD_SNOOPING_ON = "mld snooping on"
    MLD_SNOOPING_OFF = "mld snooping off"
    MLD_QUERIER_ON = "mld querier on"
    MLD_QUERIER_OFF = "mld querier off"
    RP_FILTER = "loose reverse path filter"
    INTERFACE = "interface for multicast"
    HOST_VERSION = "igmp version of host"
    FIREWALL = "firewall rule"
    NFT_RULE = "nft rule"
    MEMBERSHIPS = "memberships of a socket"
    LACP_RATE = "lacp rate"
    UPDELAY = "updelay"
    NETMTU = "netmtu"
    TTL = "ttl"
    TRANSPORT = "transport"
    MULTICAST_ADDRESS = "multicast address"
    ONE_CONFIGURATION = "one configuration"
    CLUSTER_TIMERS = "cluster timers"
    CLUSTER_LINKS = "cluster links"
    LINK_MODE = "link mode"
    QUORUM_RULES = "quorum rules"
    QUORUM_DEVICE = "quorum device"
    FENCE_DELAY = "fence delay"


_PAIRS = (
    (Kind.SNOOPING_ON, Kind.SNOOPING_OFF),
    (Kind.ALL_SNOOPING_ON, Kind.ALL_SNOOPING_OFF),
    (Kind.QUERIER_ON, Kind.QUERIER_OFF),
    (Kind.UNREGISTERED_FLOODED, Kind.UNREGISTERED_RESTRICTED),
    (Kind.FAST_LEAVE_ON, Kind.FAST_LEAVE_OFF),
    (Kind.STORM_CONTROL, Kind.STORM_CONTROL_OFF),
    (Kind.ALL_VLANS, Kind.SOME_VLANS),
    (Kind.MLD_SNOOPING_ON, Kind.MLD_SNOOPING_OFF),
    (Kind.MLD_QUERIER_ON, Kind.MLD_QUERIER_OFF),
)
OPPOSITE = dict(_PAIRS) | {off: on for on, off in _PAIRS}
"""Maps each configuration change that enables or disables a feature to the opposite change."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Procedure:
    """A method for making a change, either with commands (``lines``) or in a web interface (``clicks``).

    A procedure has exactly one of these two fields, and ``undo`` reverts it. ``source`` is a key of the
    platform's ``sources``, and ``verified`` is true if the procedure was checked against that document.
    ``watch`` contains caveats for the administrator.

    ``keep`` holds the configuration file lines that are needed if the commands do not survive a reboot.
    ``proof`` is the command that verifies the change, and ``shows`` is the text to look for in its output.
    ``ports_only`` marks a command that implements a per-port setting but not its switch-wide counterpart.
    """

    __pydantic_config__: ClassVar[ConfigDict] = ConfigDict(extra="forbid", str_strip_whitespace=True)

    undo: str
    proof: str
    source: str
    verified: bool
    lines: str = ""
    clicks: str = ""
    keep: str = ""
    shows: str = ""
    watch: str = ""
    ports_only: bool = False

    def inverted(self) -> Procedure:
        """Return the procedure that reverses this change, by swapping its commands and its undo commands.

        ``keep``, ``shows`` and ``watch`` are cleared because they apply only to the original change.
        """
        return replace(
            self,
            lines=self.undo if self.lines else "",
            clicks=self.undo if self.clicks else "",
            undo=self.lines or self.clicks,
            keep="",
            shows="",
            watch="",
        )


def _listed(value: Any) -> Any:
    return value if isinstance(value, list | tuple) else (value,)


@dataclass(frozen=True, slots=True, kw_only=True)
class Platform:
    """The configuration command templates for a platform.

    ``name`` is the name of the file, and ``title`` is the display name. ``profiles`` lists the switch
    profiles that use this platform, and ``versions`` lists the IGMP versions that its querier supports.
    ``typed`` specifies where to enter the commands, such as the configuration mode. ``save`` is the command
    that saves the running configuration, if the platform needs one. ``show`` maps each kind of section, such
    as ``interface``, to the command that prints the configuration of the section ``{name}``.

    ``changes`` maps each kind of change, such as ``querier on``, to one or more procedures. ``sources`` maps
    short names to documents, each of which at least one procedure must cite. ``kept_in`` is the configuration
    file to which the ``keep`` lines must be added.

    ``of_vlans`` is true if the commands are for switches with VLANs and a separate file covers switches
    without VLANs. ``snoops_first`` is true if the querier can be configured only after snooping is enabled.
    ``no_querier`` explains why the platform has no querier. ``mtu_header`` is the number of bytes that the
    platform's MTU setting counts in addition to the IP packet. ``mtu_on_members`` is true if a LAG has no
    MTU command, so that its members must be configured instead.
    """

    __pydantic_config__: ClassVar[ConfigDict] = ConfigDict(extra="forbid", str_strip_whitespace=True)

    name: str
    title: str
    profiles: tuple[str, ...]
    typed: str
    versions: tuple[int, ...]
    sources: Mapping[str, str]
    changes: Mapping[Kind, Annotated[tuple[Procedure, ...], BeforeValidator(_listed)]]
    save: str = ""
    show: Mapping[str, str] = field(default_factory=dict)
    kept_in: str = ""
    of_vlans: bool = False
    snoops_first: bool = False
    no_querier: str = ""
    mtu_header: int = 0
    mtu_on_members: bool = False

    def ways(self, kind: Kind) -> tuple[Procedure, ...]:
        """Return the platform's procedures for a kind of configuration change, with verified procedures
        first.

        If the platform defines only the opposite change, the procedures for the opposite change are reversed
        and returned.
        """
        found = self.changes.get(kind)
        if found is None and kind in OPPOSITE:
            found = tuple(way.inverted() for way in self.changes.get(OPPOSITE[kind], ()))
        return tuple(sorted(found or (), key=lambda way: not way.verified))
