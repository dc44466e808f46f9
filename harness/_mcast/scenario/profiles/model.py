"""The data model for the multicast behaviour of a switch platform.

All vendors share one class, and each platform has its own data file. Times are in seconds. Every setting
records its source, and whether the value was verified in that source, recalled or assumed, or inherited from
another profile. Reports therefore never present a guess as a fact. The protocol state machines implement the
behaviour that these settings control.
"""

from collections import Counter
from collections.abc import Mapping
from dataclasses import dataclass, field
from enum import Enum

from _mcast.net.protocols.effects import Unregistered
from _mcast.net.protocols.querier_config import QuerierConfig
from _mcast.net.protocols.snooping_config import (
    FloodUntil,
    GroupLimit,
    HeaderCheck,
    Lookup,
    RelayTo,
    TopologyChange,
)
from _mcast.net.wire.membership import Address

Value = bool | int | float | str | tuple[str, ...]
"""The value of a profile setting. A choice is represented by the keyword used in the profile file."""
TIMEOUTS = frozenset({"membership_interval", "router_port_interval"})
"""The settings for which 0 means that snooping entries never expire."""
GROUP_LIMITS = frozenset({"most_groups", "most_groups_per_port"})
"""The settings that limit the number of groups, where 0 means unlimited."""
DERIVED = {
    "last_member_count": "last_member_count",
    "querier_defaults.startup_interval": "startup_interval_s",
    "querier_defaults.startup_count": "startup_count",
    "querier_defaults.other_querier_interval": "other_querier_interval_s",
}
"""Maps each derived profile setting to its field in the querier configuration.

A derived setting is one that RFC 9776 section 8 computes from other settings.
"""


class BehaviourClass(Enum):
    """How a snooping platform treats cluster traffic when there is no querier.

    - A floods until it detects a querier or a router port, so multicast keeps working.
    - B floods unregistered groups. A single switch works, but nothing passes between two switches until the
      local entries age out.
    - C forwards unregistered groups only to router ports, or drops them. Multicast works until the entries
      age out, and then stops.
    - D has snooping disabled by default and floods everything.
    """

    A = "A"
    B = "B"
    C = "C"
    D = "D"


class DataPlane(Enum):
    """The implementation of a switch in a lab: native if one is available, and emulated otherwise.

    LINUX_BRIDGE is the kernel bridge with its built-in snooping. OPENVSWITCH is the Open vSwitch daemon.
    """

    LINUX_BRIDGE = "linux-bridge"
    OPENVSWITCH = "openvswitch"
    EMULATED = "emulated"

    @property
    def words(self) -> str:
        """The display label for a switch implementation: "native" or "emulated"."""
        return "emulated" if self is DataPlane.EMULATED else "native"


class PlatformQuirks(Enum):
    """The measured quirks of a platform, beyond its settings (docs/internals/kernel-quirks.md)."""

    NONE = "none"
    LINUX_BRIDGE = "linux-bridge"
    OPEN_VSWITCH = "open-vswitch"


@dataclass(frozen=True, slots=True, kw_only=True)
class Provenance:
    """The source of the value of one profile setting.

    ``verified`` means that the value was read in the cited source or measured, rather than recalled.
    ``fixed`` applies to values that the RFCs derive from other settings, and means that the platform keeps
    the value when those settings change. ``inherited_from`` names the base profile that provides the value,
    if the profile's own file omits it. An inherited value does not count as verified for this platform.
    """

    setting: str
    source: str
    verified: bool
    fixed: bool = False
    inherited_from: str = ""
    measured: str = ""
    """The date on which the value was measured on the user's switch, or an empty string."""
    file: str = field(default="", compare=False)
    """The profile file that contains the value. A built-in profile is shown as ``profiles/NAME.yaml``."""
    line: int = field(default=0, compare=False)

    @property
    def verification_status(self) -> str:
        """A label for the confidence in the value: measured, verified, not verified, or inherited."""
        if self.inherited_from:
            return f"inherited from {self.inherited_from}"
        if self.measured:
            return f"measured on {self.measured}"
        return "verified" if self.verified else "not verified"


@dataclass(frozen=True, slots=True, kw_only=True)
class QuerierDefaults:
    """The default settings of a platform's querier, which apply once the querier is enabled.

    The timers are defined in RFC 2236 section 8. ``zero_address_wins`` means that the querier loses the
    election to a query from 0.0.0.0, the numerically lowest address. ``start_delay_s`` is how long the
    querier listens before sending its first query.
    """

    version: int
    query_interval_s: float
    max_response_s: float
    robustness: int
    startup_interval_s: float
    startup_count: int
    other_querier_interval_s: float
    zero_address_wins: bool
    start_delay_s: float


@dataclass(frozen=True, slots=True, kw_only=True)
class Profile:
    """A platform's default settings. See ``SnoopingConfig`` for the meaning of each setting.

    ``snooping``, ``mld_snooping`` and ``querier`` specify whether those features are enabled by default. The
    other settings apply to both protocols when snooping is enabled. An interval of 0 never expires, and a
    limit of 0 means no limit.
    """

    name: str
    title: str
    vendor: str
    about: str
    behaviour_class: BehaviourClass
    data_plane: DataPlane
    habits: PlatformQuirks
    snooping: bool
    mld_snooping: bool
    querier: bool
    querier_needs_address: bool
    querier_yields_to_router_port: bool
    unregistered: Unregistered
    flood_until: FloodUntil
    membership_interval_s: float
    last_member_interval_s: float
    last_member_count: int
    fast_leave: bool
    lookup: Lookup
    source_filtering: bool
    any_source_in_ssm: bool
    most_groups: int
    most_groups_per_port: int
    above_most_groups: GroupLimit
    checks: tuple[HeaderCheck, ...]
    router_port_interval_s: float
    learn_router_from_zero: bool
    learn_router_from_pim: bool
    relay_reports_to: RelayTo
    relay_records_to: RelayTo
    report_suppression: bool
    on_topology_change: TopologyChange
    topology_change_queries: int
    querier_defaults: QuerierDefaults
    provenance: tuple[Provenance, ...]
    floods_link_groups: bool = False
    queries_from_zero: bool = False
    """Whether the switch's querier uses 0.0.0.0 as its source address, even if the switch has an
    IP address.
    """
    newest_version: int = 3
    """The newest supported IGMP version. The equivalent MLD version is derived from it."""
    platform: str = ""
    """The built-in profile that a measured profile refines. Empty if the profile has no measurements.

    Measured values describe a switch as it was configured, whereas the built-in profile has the factory
    defaults.
    """

    @property
    def is_software_bridge(self) -> bool:
        """Whether the platform is a Linux bridge or Open vSwitch, even if a lab emulates it."""
        return self.vendor in {"Linux", "Open vSwitch"}

    def doubts(self) -> tuple[str, ...]:
        """Return the file keys of all settings that have not been verified for this platform."""
        return (*self.unverified(), *self.inherited())

    def unverified(self) -> tuple[str, ...]:
        """Return the settings whose values are recalled or assumed."""
        return tuple(
            origin.setting for origin in self.provenance if not (origin.verified or origin.inherited_from)
        )

    def inherited(self) -> tuple[str, ...]:
        """Return the settings that were not researched for this platform and are inherited from a base
        profile.
        """
        return tuple(origin.setting for origin in self.provenance if origin.inherited_from)

    def bases(self) -> Mapping[str, int]:
        """Return the number of values inherited from each base profile."""
        return Counter(origin.inherited_from for origin in self.provenance if origin.inherited_from)

    @property
    def fixed(self) -> frozenset[str]:
        """The querier settings that keep a fixed value on this platform, although the RFCs derive them from
        other settings.
        """
        return frozenset(DERIVED[origin.setting] for origin in self.provenance if origin.fixed)

    def querier_config(self, *, address: Address, mac: bytes) -> QuerierConfig:
        """Return the default querier configuration.

        Raises ValueError if the querier's version cannot encode the values.
        """
        defaults = self.querier_defaults
        return QuerierConfig(
            address=address,
            mac=mac,
            version=defaults.version,
            query_interval_s=defaults.query_interval_s,
            max_response_s=defaults.max_response_s,
            robustness=defaults.robustness,
            startup_interval_s=defaults.startup_interval_s,
            startup_count=defaults.startup_count,
            other_querier_interval_s=defaults.other_querier_interval_s,
            last_member_interval_s=self.last_member_interval_s,
            last_member_count=self.last_member_count,
            zero_address_wins=defaults.zero_address_wins,
            start_delay_s=defaults.start_delay_s,
        )

    def value_of(self, setting: str) -> Value:
        """Return the value of a setting, given its key in the file.

        Times are floats in seconds, and no other value is a float. Choices are returned as their keywords,
        and lists as tuples. Raises KeyError if the setting does not exist.
        """
        self.source_of(setting)
        section, _, name = setting.rpartition(".")
        holder = self.querier_defaults if section else self
        value: bool | int | float | Enum | tuple[Enum, ...] = getattr(
            holder, name if hasattr(holder, name) else f"{name}_s"
        )
        match value:
            case Enum():
                return str(value.value)
            case tuple():
                return tuple(str(choice.value) for choice in value)
            case _:
                return value

    def source_of(self, setting: str) -> Provenance:
        """Return the provenance of a setting, given its key in the file. Raises KeyError if it is unknown."""
        for origin in self.provenance:
            if origin.setting == setting:
                return origin
        raise KeyError(setting)
