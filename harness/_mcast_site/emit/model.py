"""The data model of a platform file, which lists the procedures for each configuration change and cites their
sources.
"""

from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from enum import StrEnum
from typing import Annotated, Any, ClassVar

from pydantic import BeforeValidator, ConfigDict


class ChangeKind(StrEnum):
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
    (ChangeKind.SNOOPING_ON, ChangeKind.SNOOPING_OFF),
    (ChangeKind.ALL_SNOOPING_ON, ChangeKind.ALL_SNOOPING_OFF),
    (ChangeKind.QUERIER_ON, ChangeKind.QUERIER_OFF),
    (ChangeKind.UNREGISTERED_FLOODED, ChangeKind.UNREGISTERED_RESTRICTED),
    (ChangeKind.FAST_LEAVE_ON, ChangeKind.FAST_LEAVE_OFF),
    (ChangeKind.STORM_CONTROL, ChangeKind.STORM_CONTROL_OFF),
    (ChangeKind.ALL_VLANS, ChangeKind.SOME_VLANS),
    (ChangeKind.MLD_SNOOPING_ON, ChangeKind.MLD_SNOOPING_OFF),
    (ChangeKind.MLD_QUERIER_ON, ChangeKind.MLD_QUERIER_OFF),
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


class OutageScope(StrEnum):
    """The part of a switch that stops forwarding while a setting changes."""

    LINK = "link"
    """The port loses its carrier, and so do all members of a LAG."""
    ALL_LINKS = "all links"
    BRIDGE = "bridge"
    """All ports of the bridge stop forwarding, but keep their carrier."""
    TREE = "tree"
    """The spanning tree starts again, so that all ports except the edge ports block."""
    SWITCH = "switch"
    """The setting takes effect only when the switch has saved it and restarted."""


BRIEF_INTERRUPTION_S = 2.0
SWITCH_RESTART_S = 180.0
"""The assumed lengths of the interruptions, for which no vendor's document gives a figure."""
_INTERRUPTIONS = {
    OutageScope.LINK: "restarts the link",
    OutageScope.ALL_LINKS: "restarts all links of the switch",
    OutageScope.BRIDGE: "stops all ports of the bridge",
    OutageScope.TREE: "restarts the spanning tree",
    OutageScope.SWITCH: "needs a restart of the switch",
}


@dataclass(frozen=True, slots=True, kw_only=True)
class SwitchEffect:
    """A row of the table of effects, which describes what a switch does while a ``setting`` changes.

    The patterns in ``matches`` apply to the start of a statement without its negation, and ``within`` to the
    whole header of its block. A ``classified`` row matches the statements for which the parser has a rule.
    The row applies only if a line of the configuration matches ``when``, if no line matches ``unless``, and
    if the switch is not known to run ``before_release`` or a later release.

    ``precondition`` is a clause for the operator, and ``is_unmet`` is true if the row applies only where it
    does not hold. With ``needs_shutdown``, the commands meet it by shutting the port down. ``checks`` holds
    keys of the platform's ``checks``. ``changes`` names the command templates that change the setting.
    """

    __pydantic_config__: ClassVar[ConfigDict] = ConfigDict(extra="forbid", str_strip_whitespace=True)

    setting: str
    source: str
    verified: bool = False
    matches: tuple[str, ...] = ()
    within: str = ""
    classified: bool = False
    when: str = ""
    unless: str = ""
    before_release: int = 0
    only_on_mlag: bool = False
    interrupts: OutageScope | None = None
    only_if_modelled: bool = False
    """Whether the spanning tree restarts only on the ports whose parsed settings show a new tree."""
    precondition: str = ""
    is_unmet: bool = False
    needs_shutdown: bool = False
    checks: tuple[str, ...] = ()
    in_configuration: bool = True
    changes: tuple[ChangeKind, ...] = ()

    @property
    def length_s(self) -> float:
        """The assumed length of the interruption, without the delays of LACP and the spanning tree."""
        return SWITCH_RESTART_S if self.interrupts is OutageScope.SWITCH else BRIEF_INTERRUPTION_S

    @property
    def interruption(self) -> str:
        """A clause that describes the interruption, or an empty string if there is none."""
        if self.interrupts is None:
            return ""
        effect = f"changing {self.setting} {_INTERRUPTIONS[self.interrupts]}"
        if self.interrupts is OutageScope.TREE:
            return f"{effect}, so that all ports except the edge ports block"
        return f"{effect}, which is assumed to take {self.length_s:g} s"


@dataclass(frozen=True, slots=True, kw_only=True)
class StateCheck:
    """A command that prints operational state, with the texts that its output must and must not contain.

    ``verified`` is true if these texts were compared with the real output in ``source``.
    """

    __pydantic_config__: ClassVar[ConfigDict] = ConfigDict(extra="forbid", str_strip_whitespace=True)

    command: str
    source: str
    verified: bool = False
    expected: tuple[str, ...] = ()
    unexpected: tuple[str, ...] = ()
    note: str = ""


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

    ``effects`` holds the platform's own rows of the table of effects, and ``checks`` the commands that these
    rows and the shared rows refer to.
    """

    __pydantic_config__: ClassVar[ConfigDict] = ConfigDict(extra="forbid", str_strip_whitespace=True)

    name: str
    title: str
    profiles: tuple[str, ...]
    typed: str
    versions: tuple[int, ...]
    sources: Mapping[str, str]
    changes: Mapping[ChangeKind, Annotated[tuple[Procedure, ...], BeforeValidator(_listed)]]
    save: str = ""
    show: Mapping[str, str] = field(default_factory=dict)
    kept_in: str = ""
    of_vlans: bool = False
    snoops_first: bool = False
    no_querier: str = ""
    mtu_header: int = 0
    mtu_on_members: bool = False
    effects: tuple[SwitchEffect, ...] = ()
    checks: Mapping[str, StateCheck] = field(default_factory=dict)

    def ways(self, kind: ChangeKind) -> tuple[Procedure, ...]:
        """Return the platform's procedures for a kind of configuration change, with verified procedures
        first.

        If the platform defines only the opposite change, the procedures for the opposite change are reversed
        and returned. The caveats of each procedure begin with its interruptions and preconditions.
        """
        found = self.changes.get(kind)
        if found is None and kind in OPPOSITE:
            found = tuple(way.inverted() for way in self.changes.get(OPPOSITE[kind], ()))
        caveats: list[str] = []
        for row in self.effects:
            if kind in row.changes:
                caveats += (row.interruption, row.precondition)
        ways = [replace(way, watch="; ".join(filter(None, (*caveats, way.watch)))) for way in found or ()]
        return tuple(sorted(ways, key=lambda way: not way.verified))
