"""Switch configuration: a vendor profile, overridden by the settings in the scenario file.

Settings are cumulative: each change applies to the previous configuration. Omitted settings come from the
profile, except for querier timers that are derived from timers set in the file (see ``update_derived``).
Routers have no profile, so their queriers default to RFC 9776 section 8.
"""

from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, replace
from enum import Enum
from ipaddress import IPv4Address
from typing import Any

from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.effects import Unregistered
from _mcast.net.protocols.host_config import IgnoredQuery
from _mcast.net.protocols.port_groups import RefusedGroups, StaticGroup
from _mcast.net.protocols.querier_config import QuerierConfig
from _mcast.net.protocols.querier_times import update_derived
from _mcast.net.protocols.snooping_config import (
    FloodUntil,
    GroupLimit,
    HeaderCheck,
    Lookup,
    RelayTo,
    SnoopingConfig,
    TopologyChange,
)
from _mcast.net.protocols.storm_control import PortLimit
from _mcast.net.wire.membership import Address
from _mcast.scenario.profiles import DataPlane, PlatformQuirks, Profile
from _mcast.scenario.profiles.model import GROUP_LIMITS
from _mcast.scenario.sections.queriers import MldQuerier, Querier, QuerierTimes
from _mcast.scenario.sections.switches import MldSettings, SwitchSettings
from _mcast.scenario.source.duration import text as duration_text
from ..resolve.addresses import mac_bytes

Settings = SwitchSettings | MldSettings
"""The IGMP or MLD settings in a scenario file."""
NO_ADDRESS = IPv4Address("0.0.0.0")  # noqa: S104  a query source address, never bound to a socket

_QUERIER_FIELDS = {
    "address": "address",
    "version": "version",
    "query_interval": "query_interval_s",
    "max_response": "max_response_s",
    "robustness": "robustness",
    "startup_interval": "startup_interval_s",
    "startup_count": "startup_count",
    "other_querier_interval": "other_querier_interval_s",
    "start_delay": "start_delay_s",
    "yields": "yields",
    "router_alert": "router_alert",
    "ignores_queries": "ignores",
}
_SWITCH_FIELDS = {
    "snooping": "snooping",
    "newest_version": "newest_version",
    "fast_leave": "fast_leave",
    "membership_interval": "membership_interval_s",
    "router_port_interval": "router_port_interval_s",
    "last_member_interval": "last_member_interval_s",
    "last_member_count": "last_member_count",
    "source_filtering": "source_filtering",
    "report_suppression": "report_suppression",
    "any_source_in_ssm": "any_source_in_ssm",
    "floods_link_groups": "floods_link_groups",
    "learn_router_from_pim": "learn_router_from_pim",
    "group_queries": "group_queries",
    "most_groups": "most_groups",
    "most_groups_per_port": "most_groups_per_port",
    "topology_change_queries": "topology_change_queries",
}
"""Maps switch setting keys in the scenario file to the fields of the snooping configuration."""
_CHOICES: dict[str, type[Enum]] = {
    "lookup": Lookup,
    "above_most_groups": GroupLimit,
    "relay_reports_to": RelayTo,
    "relay_records_to": RelayTo,
    "on_topology_change": TopologyChange,
}
"""Maps each switch setting that has a fixed set of choices to the enum of those choices.

The scenario key is also the name of the configuration field.
"""
_PROFILE_FIELDS = (
    "unregistered",
    "flood_until",
    "membership_interval_s",
    "router_port_interval_s",
    "last_member_interval_s",
    "last_member_count",
    "fast_leave",
    "learn_router_from_zero",
    "learn_router_from_pim",
    "relay_reports_to",
    "relay_records_to",
    "report_suppression",
    "querier_needs_address",
    "querier_yields_to_router_port",
    "lookup",
    "source_filtering",
    "newest_version",
    "floods_link_groups",
    "any_source_in_ssm",
    "most_groups",
    "most_groups_per_port",
    "above_most_groups",
    "checks",
    "on_topology_change",
    "topology_change_queries",
)
"""The fields that are copied from a vendor profile to the snooping configuration under the same name."""
_MEASURED_QUIRKS: dict[PlatformQuirks, dict[str, bool]] = {
    PlatformQuirks.LINUX_BRIDGE: {
        "elected_querier_only": True,
        "every_record_joins": True,
        "ignore_older_hosts": True,
        "leave_without_querier": True,
        "floods_reports": True,
        "ignores_hold_time": True,
        "remembers_querier": True,
        "mld_needs_alert": True,
        "spared_all_floods": True,
    },
    PlatformQuirks.OPEN_VSWITCH: {
        "every_record_joins": True,
        "ignore_older_hosts": True,
        "no_members_on_router_ports": True,
        "ages_in_turn": True,
        "one_list_of_routers": True,
        "keep_on_link_down": True,
    },
    PlatformQuirks.NONE: {},
}
"""The behaviours measured on real switch implementations, such as the Linux bridge, that their profiles do
not describe.

See docs/internals/kernel-quirks.md.
"""
_SHARED_WITH_QUERIER = ("last_member_interval_s", "last_member_count")
"""Switch settings that also apply to the switch's querier."""
ONE_VERSION_COMMAND = frozenset({"comware", "comware-5", "huawei"})
"""The platforms on which one command sets both the snooping version and the querier version."""


@dataclass(frozen=True, slots=True, kw_only=True)
class NamedPorts:
    """The per-port settings of a switch, with port references resolved to port names.

    A field is None if the scenario does not specify that setting.
    """

    router_ports: tuple[str, ...] | None = None
    fast_leave_ports: tuple[str, ...] | None = None
    no_unregistered_ports: tuple[str, ...] | None = None
    static_groups: tuple[StaticGroup, ...] | None = None
    refused_groups: tuple[RefusedGroups, ...] | None = None
    storm_control: tuple[PortLimit, ...] | None = None

    def among(self, ports: Collection[str]) -> NamedPorts:
        """Return a copy of the per-port settings that is restricted to ``ports``, such as the ports of one
        VLAN.

        Unset fields stay None.
        """
        static, refused, storm = self.static_groups, self.refused_groups, self.storm_control
        return NamedPorts(
            router_ports=_restrict_to(self.router_ports, ports),
            fast_leave_ports=_restrict_to(self.fast_leave_ports, ports),
            no_unregistered_ports=_restrict_to(self.no_unregistered_ports, ports),
            static_groups=None if static is None else tuple(entry for entry in static if entry.port in ports),
            refused_groups=None
            if refused is None
            else tuple(entry for entry in refused if entry.port in ports),
            storm_control=None if storm is None else tuple(limit for limit in storm if limit.port in ports),
        )

    def fields(self) -> dict[str, Any]:
        """Return the per-port settings that are specified, keyed by configuration field name."""
        found = {
            "static_router_ports": self.router_ports,
            "fast_leave_ports": _as_set(self.fast_leave_ports),
            "no_unregistered_ports": _as_set(self.no_unregistered_ports),
            "static_groups": self.static_groups,
            "refused_groups": self.refused_groups,
            "storm_control": self.storm_control,
        }
        return {field: value for field, value in found.items() if value is not None}

    def words(self) -> Iterator[str]:
        """Yield a description of each specified per-port setting, for use in the text of a timeline step."""
        if self.router_ports is not None:
            yield f"static router ports {', '.join(self.router_ports) or 'none'}"
        if self.fast_leave_ports is not None:
            yield f"fast leave on {', '.join(self.fast_leave_ports) or 'no ports'}"
        if self.no_unregistered_ports is not None:
            yield f"unregistered groups blocked on {', '.join(self.no_unregistered_ports) or 'no ports'}"
        if self.static_groups is not None:
            yield f"static groups {describe_port_groups(self.static_groups) or 'none'}"
        if self.refused_groups is not None:
            yield f"blocked groups {describe_port_groups(self.refused_groups) or 'none'}"
        if self.storm_control is not None:
            yield f"storm control {describe_rate_limits(self.storm_control) or 'off'}"


def _as_set(names: tuple[str, ...] | None) -> frozenset[str] | None:
    return None if names is None else frozenset(names)


def _restrict_to(names: tuple[str, ...] | None, ports: Collection[str]) -> tuple[str, ...] | None:
    return None if names is None else tuple(name for name in names if name in ports)


@dataclass(frozen=True, slots=True, kw_only=True)
class SwitchConfiguration:
    """A switch's snooping configuration, and the querier settings that a "start querier" step would use.

    ``linux_bridge`` is true for a Linux bridge, which couples settings that are independent on other
    switches. The bridge filters by source if and only if it runs IGMPv3 or MLDv2, and its router port timeout
    equals the Other Querier Present Interval. ``fixed`` names the querier fields that the scenario file or
    the platform sets explicitly, and that are therefore not derived from other fields.
    """

    behaviour: SnoopingConfig
    ready: QuerierConfig
    linux_bridge: bool = False
    fixed: frozenset[str] = frozenset()
    shares_version: bool = False
    """Whether setting either the snooping version or the querier version also sets the other."""

    def with_querier(self, on: bool) -> SwitchConfiguration:
        """Return a copy of the switch configuration with the querier started or stopped."""
        return replace(self, behaviour=replace(self.behaviour, querier=self.ready if on else None))

    def in_subnet(self, prefix_length: int) -> SwitchConfiguration:
        """Return a copy of the switch configuration with the querier's prefix length set to
        ``prefix_length``.

        The querier uses the prefix length to recognise addresses in its own subnet.
        """
        ready = replace(self.ready, prefix_length=prefix_length)
        return replace(self, ready=ready).with_querier(self.behaviour.querier is not None)

    def with_sources(self, on: bool) -> SwitchConfiguration:
        """Return a copy of the configuration with source filtering enabled or disabled.

        The querier's protocol version is adjusted to match.
        """
        records = self.ready.dialect.records_version
        ready = replace(self.ready, version=records if on else min(self.ready.version, records - 1))
        behaviour = replace(self.behaviour, source_filtering=on)
        return replace(self, behaviour=behaviour, ready=ready).with_querier(behaviour.querier is not None)


def factory_defaults(
    profile: Profile, *, mac: str, address: IPv4Address, root: bool = False
) -> SwitchConfiguration:
    """Return a switch's factory default configuration. ``root`` is true for the spanning tree root."""
    defaults = profile.querier_defaults
    ready = profile.querier_config(
        address=NO_ADDRESS if profile.queries_from_zero else address, mac=mac_bytes(mac)
    )
    shipped: dict[str, Any] = {name: getattr(profile, name) for name in _PROFILE_FIELDS}
    shipped |= _MEASURED_QUIRKS[profile.habits]
    if profile.on_topology_change is TopologyChange.SOLICIT_AT_ROOT:
        shipped["on_topology_change"] = TopologyChange.SOLICIT if root else TopologyChange.FLOOD
    behaviour = SnoopingConfig(
        snooping=profile.snooping,
        zero_is_querier=defaults.zero_address_wins,
        other_querier_interval_s=defaults.other_querier_interval_s,
        querier=ready if profile.querier else None,
        mac=mac_bytes(mac),
        **shipped,
    )
    return SwitchConfiguration(
        behaviour=behaviour,
        ready=ready,
        fixed=profile.fixed,
        linux_bridge=profile.data_plane is DataPlane.LINUX_BRIDGE,
        shares_version=not ONE_VERSION_COMMAND.isdisjoint((profile.name, profile.platform, *profile.bases())),
    )


def apply_settings(
    configured: SwitchConfiguration, settings: Settings, ports: NamedPorts
) -> SwitchConfiguration:
    """Return the switch configuration with ``settings`` applied.

    ``ports`` holds the per-port settings with resolved port names. Raises ValueError with a user-facing
    message if the timers cannot be encoded in a query of the configured protocol version.
    """
    fields: dict[str, Any] = _given(settings, _SWITCH_FIELDS)
    if settings.unregistered is not None:
        # An explicitly configured rule always applies, whether or not a querier is known.
        fields |= {
            "unregistered": Unregistered(settings.unregistered.value),
            "flood_until": FloodUntil.NEVER,
        }
    for key, choices in _CHOICES.items():
        if getattr(settings, key) is not None:
            fields[key] = choices(getattr(settings, key))
    if settings.checks is not None:
        fields["checks"] = tuple(HeaderCheck(word) for word in settings.checks)
    fields |= ports.fields()
    of_querier = {name: fields[name] for name in _SHARED_WITH_QUERIER if name in fields}
    if isinstance(settings.querier, QuerierTimes):
        of_querier |= _querier_fields(settings.querier)
    if configured.linux_bridge and "router_port_interval_s" in fields:
        of_querier.setdefault("other_querier_interval_s", fields["router_port_interval_s"])
    newest = fields.get("newest_version", configured.behaviour.newest_version)
    if configured.shares_version and "newest_version" in fields:
        of_querier.setdefault("version", newest)
        configured = replace(configured, shares_version=False)
    elif configured.shares_version:
        newest = fields["newest_version"] = max(newest, of_querier.get("version", newest))
    if of_querier.get("version", configured.ready.version) > newest:
        of_querier["version"] = _supported_version(of_querier, newest, configured.ready.dialect)
    fixed = configured.fixed | of_querier.keys()
    ready = update_derived(configured.ready, replace(configured.ready, **of_querier), fixed)
    fields["last_member_count"] = ready.last_member_count
    fields["other_querier_interval_s"] = ready.other_querier_interval_s
    if configured.linux_bridge:
        fields["router_port_interval_s"] = ready.other_querier_interval_s
    runs = configured.behaviour.querier is not None if settings.querier is None else bool(settings.querier)
    after = replace(configured, behaviour=replace(configured.behaviour, **fields), ready=ready, fixed=fixed)
    filters = _new_source_filtering(after, settings)
    return (after if filters is None else after.with_sources(filters)).with_querier(runs)


def _supported_version(of_querier: Mapping[str, Any], newest: int, dialect: Dialect) -> int:
    """Return the query version for a switch that supports protocol versions up to ``newest``.

    Raises ValueError if the scenario file specifies a later querier version.
    """
    if "version" in of_querier:
        message = (
            "the querier version is too high: the switch supports only versions up to "
            f"{dialect.name}v{newest}"
        )
        raise ValueError(message)
    return newest


def _new_source_filtering(configured: SwitchConfiguration, settings: Settings) -> bool | None:
    """Return whether a Linux bridge filters by source once ``settings`` are applied.

    Return None if source filtering is unchanged. The ``source_filtering`` setting also selects the protocol
    version, unless ``settings`` specifies a version too.
    """
    if not configured.linux_bridge:
        return None
    if isinstance(settings.querier, Querier | MldQuerier) and settings.querier.version is not None:
        return settings.querier.version == configured.ready.dialect.records_version
    return settings.source_filtering


def router_querier(
    setting: Querier | MldQuerier | bool,
    *,
    mac: str,
    address: Address,
    prefix_length: int,
    dialect: Dialect = Dialect.IGMP,
) -> QuerierConfig:
    """Return a router's querier configuration.

    Raises ValueError with a user-facing message if the querier settings are invalid.
    """
    given = {} if isinstance(setting, bool) else _querier_fields(setting)
    plain = QuerierConfig(dialect=dialect, address=address, mac=mac_bytes(mac), prefix_length=prefix_length)
    return update_derived(plain, replace(plain, **given), given.keys())


def _querier_fields(settings: QuerierTimes) -> dict[str, Any]:
    """Return the querier settings that the scenario file specifies, keyed by ``QuerierConfig`` field name."""
    given = _given(settings, _QUERIER_FIELDS)
    if "ignores" in given:
        given["ignores"] = tuple(IgnoredQuery(word) for word in given["ignores"])
    return given


def _given(settings: Settings | QuerierTimes, names: dict[str, str]) -> dict[str, Any]:
    """Return the settings that the scenario file specifies, keyed by configuration field name.

    ``names`` maps the keys in the scenario file to those field names.
    """
    pairs = ((field, getattr(settings, key)) for key, field in names.items())
    return {field: value for field, value in pairs if value is not None}


def describe_settings(settings: Settings, ports: NamedPorts) -> str:
    """Describe a configuration change, e.g. ``querier off, membership interval 60 s``."""
    plain = (*_SWITCH_FIELDS, *_CHOICES, "checks")
    words = [_setting(key, getattr(settings, key)) for key in plain if getattr(settings, key) is not None]
    if settings.unregistered is not None:
        words.append(f"unregistered groups: {settings.unregistered.value}")
    words += ports.words()
    match settings.querier:
        case bool():
            words.append(_setting("querier", settings.querier))
        case QuerierTimes():
            given = ((key, getattr(settings.querier, key)) for key in _QUERIER_FIELDS)
            times = ", ".join(_setting(key, value) for key, value in given if value is not None)
            words.append(f"querier on ({times})" if times else "querier on")
        case None:
            pass
    return ", ".join(words)


def describe_port_groups(groups: tuple[StaticGroup, ...] | tuple[RefusedGroups, ...]) -> str:
    """Describe the static or filtered groups of switch ports.

    An example is ``239.1.1.1 on p1 p2, 239.2.0.0 to 239.2.255.255 on p3``.
    """
    found: dict[str, list[str]] = {}
    for entry in groups:
        found.setdefault(entry.groups, []).append(entry.port)
    return ", ".join(f"{named} on {' '.join(ports)}" for named, ports in found.items())


def describe_rate_limits(limits: tuple[PortLimit, ...]) -> str:
    """Describe per-port ingress multicast rate limits, e.g. ``500/s on p1 p2, 100/s on p3``."""
    found: dict[float, list[str]] = {}
    for limit in limits:
        found.setdefault(limit.rate_per_s, []).append(limit.port)
    return ", ".join(f"{rate:g}/s on {' '.join(ports)}" for rate, ports in found.items())


def _setting(key: str, value: object) -> str:
    name = key.replace("_", " ")
    match value:
        case bool():
            return f"{name} {'on' if value else 'off'}"
        case float():
            return f"{name} {duration_text(value)}"
        case tuple():
            return f"{name} {', '.join(map(str, value)) or 'none'}"
        case 0 if key in GROUP_LIMITS:
            return f"{name} unlimited"
        case _:
            return f"{name} {value}"
