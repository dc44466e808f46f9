"""Convert the differences between old and new switch settings to steps, ordered to avoid traffic loss.

Steps that make a switch forward more traffic come first. Next come the querier's version and timers, and then
the step that enables the querier. Steps that restrict traffic come last, because a switch that snoops before
any query is sent has empty tables. The steps are undone in reverse order.
"""

from collections.abc import Mapping
from dataclasses import dataclass, replace
from ipaddress import IPv4Network

from ..model.devices import STANDARD_MTU
from .changes import NO_ADDRESS, Change, Defaults, changes_between
from .model import OPPOSITE, ChangeKind, Platform, Procedure
from .settings import ScenarioSetting, Settings, Value
from .substitution import (
    ANY_ADDRESS,
    TemplateValues,
    is_port_number,
    quote_name,
    template_fields,
    template_values,
)

_TOGGLES: dict[str, tuple[ChangeKind, ChangeKind]] = {
    "snooping": (ChangeKind.SNOOPING_ON, ChangeKind.SNOOPING_OFF),
    "querier": (ChangeKind.QUERIER_ON, ChangeKind.QUERIER_OFF),
    "fast_leave": (ChangeKind.FAST_LEAVE_ON, ChangeKind.FAST_LEAVE_OFF),
    "fast_leave_ports": (ChangeKind.FAST_LEAVE_ON, ChangeKind.FAST_LEAVE_OFF),
    "no_unregistered_ports": (ChangeKind.UNREGISTERED_RESTRICTED, ChangeKind.UNREGISTERED_FLOODED),
    "mld.snooping": (ChangeKind.MLD_SNOOPING_ON, ChangeKind.MLD_SNOOPING_OFF),
    "mld.querier": (ChangeKind.MLD_QUERIER_ON, ChangeKind.MLD_QUERIER_OFF),
}
_VALUES: dict[str, ChangeKind] = {
    "newest_version": ChangeKind.NEWEST_VERSION,
    "querier.version": ChangeKind.QUERIER_VERSION,
    "querier.query_interval": ChangeKind.QUERIER_INTERVAL,
    "querier.max_response": ChangeKind.QUERIER_MAX_RESPONSE,
    "querier.address": ChangeKind.QUERIER_ADDRESS,
    "router_ports": ChangeKind.ROUTER_PORT,
    "host_router_port": ChangeKind.HOST_ROUTER_PORT,
    "static_groups": ChangeKind.STATIC_GROUP,
    "mtu": ChangeKind.MTU,
    "trunk": ChangeKind.SOME_VLANS,
    "vlan_snooping": ChangeKind.VLAN_SNOOPING_ON,
}
_PER_PORT = frozenset({"fast_leave_ports", "no_unregistered_ports"})
"""The switch settings that must be applied with per-port commands.

A switch-wide command would affect other ports too.
"""
_EVERYWHERE = {
    ChangeKind.SNOOPING_ON: ChangeKind.ALL_SNOOPING_ON,
    ChangeKind.SNOOPING_OFF: ChangeKind.ALL_SNOOPING_OFF,
}
_WORDS = {
    "router_ports": "router port",
    "static_groups": "static group",
    "fast_leave_ports": "fast leave",
    "mtu": "MTU",
    "vlan_snooping": "per-VLAN snooping",
}
_PROBABLY_DEFAULT = (
    "this value is assumed to be the default; run the verification command first, and skip this step and its "
    "undo command if the value is already set"
)
_FIRST, _SNOOPING, _BEFORE, _QUERIER, _LAST = range(5)
_STAGES: dict[ChangeKind | None, int] = {
    ChangeKind.SNOOPING_OFF: _FIRST,
    ChangeKind.ALL_SNOOPING_OFF: _FIRST,
    ChangeKind.UNREGISTERED_FLOODED: _FIRST,
    ChangeKind.STORM_CONTROL_OFF: _FIRST,
    ChangeKind.FAST_LEAVE_OFF: _FIRST,
    ChangeKind.MTU: _FIRST,
    ChangeKind.PORT_MTU: _FIRST,
    ChangeKind.ALL_VLANS: _FIRST,
    ChangeKind.MORE_VLANS: _FIRST,
    ChangeKind.VLAN_SNOOPING_ON: _FIRST,
    ChangeKind.VLAN_INTERFACE_CREATED: _FIRST,
    ChangeKind.ROUTER_PORT: _BEFORE,
    ChangeKind.HOST_ROUTER_PORT: _BEFORE,
    ChangeKind.STATIC_GROUP: _BEFORE,
    ChangeKind.QUERIER_ADDRESS: _BEFORE,
    ChangeKind.NEWEST_VERSION: _BEFORE,
    ChangeKind.QUERIER_VERSION: _BEFORE,
    ChangeKind.QUERIER_INTERVAL: _BEFORE,
    ChangeKind.QUERIER_MAX_RESPONSE: _BEFORE,
    ChangeKind.QUERIER_ON: _QUERIER,
    ChangeKind.MLD_QUERIER_ON: _QUERIER,
}


@dataclass(frozen=True, slots=True, kw_only=True)
class ChangeStep:
    """One configuration change on a device, with the commands that apply it.

    ``names`` explains the upper-case placeholders in the commands. ``others`` holds alternative procedures
    for the same change.
    """

    what: str
    kind: ChangeKind | None
    lines: tuple[str, ...]
    undo: tuple[str, ...]
    by_clicks: bool
    keep: tuple[str, ...]
    proof: str
    shows: str
    watch: str
    source: str
    verified: bool
    names: dict[str, str]
    vlan: int | None = None
    others: tuple[ChangeStep, ...] = ()

    @property
    def verification(self) -> str:
        """The command that verifies the step, with the text that its output must contain."""
        return f'{self.proof} (look for "{self.shows}")' if self.shows else self.proof


@dataclass(frozen=True, slots=True, kw_only=True)
class Steps:
    """The steps for one switch. ``without`` lists the changes that have no known command, with the reason."""

    steps: tuple[ChangeStep, ...]
    without: tuple[str, ...]

    @property
    def is_verified(self) -> bool:
        """Whether commands are known for every configuration change, and all of those commands
        are verified.
        """
        return not self.without and all(step.verified for step in self.steps)


@dataclass(frozen=True, slots=True, kw_only=True)
class _SwitchInfo:
    """The facts about a switch that are needed to generate commands, such as its VLANs and subnet."""

    vlans: tuple[int, ...]
    names: Mapping[int, str]
    subnet: IPv4Network | None
    mtu_header: int
    bridge: str
    units: Mapping[int, int]

    def filling(self, setting: ScenarioSetting, value: Value | None, address: str) -> TemplateValues:
        name = "" if setting.vlan is None else self.names.get(setting.vlan, "")
        return template_values(
            setting,
            value,
            address=address,
            subnet=self.subnet,
            vlan_name=name,
            mtu_header=self.mtu_header,
            bridge=self.bridge,
            unit=self.units.get(setting.vlan or 0),
        )


def steps_between(  # noqa: PLR0913  the optional ones are keywords
    platform: Platform,
    before: Settings,
    after: Settings,
    *,
    vlans: tuple[int, ...] = (),
    names: Mapping[int, str] | None = None,
    subnet: IPv4Network | None = None,
    bridge: str = "",
    defaults: Defaults | None = None,
    units: Mapping[int, int] | None = None,
) -> Steps:
    """Return the steps that change the settings ``before`` to ``after``.

    ``vlans`` are the VLANs of the switch, and ``names`` are their names on the switch. ``bridge`` is the
    name of a Linux bridge on its host, if known. ``defaults`` holds the values of omitted settings; without
    it, every added or removed setting counts as a change. ``units`` maps the VLANs that have a routed
    interface to its number.
    """
    about = _SwitchInfo(
        vlans=vlans,
        names=names or {},
        subnet=subnet,
        mtu_header=platform.mtu_header,
        bridge=bridge,
        units=units or {},
    )
    steps: list[ChangeStep] = []
    without: list[str] = []
    for change in changes_between(before, after, defaults or {}):
        if platform.snoops_first and _is_idle(change, after):
            continue
        made = _steps_for(platform, change, before, after, about)
        if not made:
            without.append(_no_command_reason(platform, change))
        for step in made:
            opposite = next((earlier for earlier in steps if _undoes(step, earlier)), None)
            if opposite is not None:
                without.append(
                    f"{step.what}: not possible, because this setting applies to all VLANs on this platform "
                    f"and conflicts with {opposite.what}"
                )
            elif all(step.lines != earlier.lines for earlier in steps):
                steps.append(step)
    steps = [step for step in steps if not any(_is_part(step, other) for other in steps)]
    steps.sort(key=lambda step: _stage(step.kind, platform))
    return Steps(steps=tuple(steps), without=tuple(dict.fromkeys(without)))


def _is_part(step: ChangeStep, other: ChangeStep) -> bool:
    """Return whether ``step`` is redundant because ``other`` already includes all of its commands.

    For example, the step that enables a querier may also set the querier's address.
    """
    return step.vlan == other.vlan and set(step.lines) < set(other.lines)


def _undoes(step: ChangeStep, other: ChangeStep) -> bool:
    """Return whether a configuration step undoes the step for another VLAN.

    This happens if the platform can apply the setting only to the whole switch.
    """
    return step.lines == other.undo and step.vlan != other.vlan


def _is_idle(change: Change, after: Settings) -> bool:
    """Return whether a change disables a querier that is inactive anyway because snooping is off."""
    vlan = change.setting.vlan
    snoops = after.get(ScenarioSetting(key="snooping", vlan=vlan), after.get(ScenarioSetting(key="snooping")))
    return change.setting.key == "querier" and change.new is False and snoops is False


def _stage(kind: ChangeKind | None, platform: Platform) -> int:
    if platform.snoops_first and kind in {
        ChangeKind.SNOOPING_ON,
        ChangeKind.ALL_SNOOPING_ON,
        ChangeKind.MLD_SNOOPING_ON,
    }:
        return _SNOOPING
    return _STAGES.get(kind, _LAST)


# --- one change ---------------------------------------------------------------------------------------------


def _steps_for(
    platform: Platform, change: Change, before: Settings, after: Settings, about: _SwitchInfo
) -> tuple[ChangeStep, ...]:
    """Return the configuration steps that apply a changed setting.

    The result is a single step, or one step per VLAN if the platform has no switch-wide command. If the
    commands name a routed interface that does not exist, a further step creates it. Return an empty tuple if
    no command is known.
    """
    setting = change.setting
    value = change.new if change.new is not None else change.old
    assert value is not None
    kind = _kind(setting, value)
    if kind is None:
        return ()
    if (
        kind is ChangeKind.MTU
        and setting.is_named
        and platform.ways(ChangeKind.PORT_MTU)
        and _has_port_mtus(before)
    ):
        kind = ChangeKind.PORT_MTU
    is_whole = setting.key == "snooping" and setting.vlan is None
    if is_whole and (about.vlans or not platform.ways(kind)) and platform.ways(_EVERYWHERE[kind]):
        kind = _EVERYWHERE[kind]
    elif is_whole and about.vlans:
        changes = [
            replace(change, setting=ScenarioSetting(key="snooping", vlan=vlan)) for vlan in about.vlans
        ]
        return tuple(
            step
            for vlan_change in changes
            for step in _steps_for(platform, vlan_change, before, after, about)
        )
    more = _missing_vlans(change, about.vlans)
    if more and (adding := platform.ways(ChangeKind.MORE_VLANS)):
        return (
            build_step(
                platform,
                adding,
                template_values(setting, more),
                ChangeKind.MORE_VLANS,
                describe_setting(setting, more),
            ),
        )
    ways = _ways_for(platform, kind, change, about)
    if not ways or _is_unknown_version(platform, change):
        return ()
    if change.new is None:
        kind = _reverse_kind(kind)
    address = ScenarioSetting(key="querier.address", vlan=setting.vlan)
    if kind is ChangeKind.QUERIER_OFF or (kind is ChangeKind.QUERIER_ON and address in before):
        ways = tuple(map(_without_interface_address, ways))
    within = before if change.new is None or kind is ChangeKind.QUERIER_OFF else after
    values = about.filling(setting, value, str(within.get(address, "")))
    made = build_step(platform, ways, values, kind, describe_setting(change.setting, change.new))
    if made.lines == made.undo:  # The command cannot express the difference between the two values.
        return ()
    if change.is_redundant:
        made = replace(made, watch="; ".join(filter(None, (_PROBABLY_DEFAULT, made.watch))))
    steps = [made]
    needs_interface = "unit" in template_fields(ways[0].lines) and change.new not in {None, False}
    if needs_interface and setting.vlan is not None and setting.vlan not in about.units:
        created, what = (
            ChangeKind.VLAN_INTERFACE_CREATED,
            f"create the routed interface of VLAN {setting.vlan}",
        )
        steps.insert(0, build_step(platform, platform.ways(created), values, created, what))
    return tuple(replace(step, vlan=setting.vlan) for step in steps)


def _has_port_mtus(settings: Settings) -> bool:
    """Return whether a switch has different MTUs, which shows that its model supports an MTU per port."""
    sizes = {value for setting, value in settings.items() if setting.key == "mtu"}
    return len(sizes) > 1


def _ways_for(
    platform: Platform, kind: ChangeKind, change: Change, about: _SwitchInfo
) -> tuple[Procedure, ...]:
    """Return the procedures that apply a change, each with the undo commands that restore the old value."""
    setting, (old, new) = change.setting, change.effective
    if change.new is None and setting.key in _PER_PORT:
        return _ways(platform, _reverse_kind(kind), setting)
    ways = _ways(platform, kind, setting)
    inverted = tuple(way.inverted() for way in ways)
    if setting.key == "unregistered" and old != new and None not in {old, new} and "flood" not in {old, new}:
        return ()  # No platform has separate commands for "drop" and "router-ports".
    if kind is ChangeKind.MTU and ways and "mtu" not in template_fields(ways[0].lines + ways[0].clicks):
        # The command only enables jumbo frames.
        was_jumbo, is_jumbo = (int(mtu or STANDARD_MTU) > STANDARD_MTU for mtu in (old, new))
        return () if was_jumbo == is_jumbo else ways if is_jumbo else inverted
    if change.new is None:
        return inverted
    if kind is ChangeKind.STORM_CONTROL and change.old is not None and change.old is not False:
        return tuple(replace(way, undo=way.lines.replace("{limit}", "{limit_before}")) for way in ways)
    if change.old not in {None, NO_ADDRESS} and setting.key in _VALUES:
        ways = tuple(_with_undo(way, about.filling(setting, change.old, str(change.old))) for way in ways)
    return ways


def _without_interface_address(way: Procedure) -> Procedure:
    """Remove the lines that set or remove the address of the VLAN interface, which contain a subnet mask."""

    def other_lines(text: str) -> str:
        return "\n".join(line for line in text.splitlines() if not template_fields(line) & {"mask", "prefix"})

    return replace(way, lines=other_lines(way.lines), undo=other_lines(way.undo))


def _missing_vlans(change: Change, vlans: tuple[int, ...]) -> str:
    """Return the VLANs that must be added to a trunk, as a comma-separated string.

    Only the additions are listed, because a real trunk may also carry VLANs that the scenario omits.
    """
    if change.setting.key != "trunk" or change.new is not None:
        return ""
    before = str(change.old).split(",")
    return ",".join(str(vlan) for vlan in vlans if str(vlan) not in before)


def _is_unknown_version(platform: Platform, change: Change) -> bool:
    """Return whether a change sets a querier version that the platform does not support."""
    return change.setting.key == "querier.version" and change.new not in {None, *platform.versions}


def _kind(setting: ScenarioSetting, value: Value) -> ChangeKind | None:
    if setting.key in _TOGGLES:
        return _TOGGLES[setting.key][0 if value else 1]
    if setting.key == "unregistered":
        return ChangeKind.UNREGISTERED_FLOODED if value == "flood" else ChangeKind.UNREGISTERED_RESTRICTED
    if setting.key == "storm_control":
        return ChangeKind.STORM_CONTROL_OFF if value is False else ChangeKind.STORM_CONTROL
    return _VALUES.get(setting.key)


def _ways(platform: Platform, kind: ChangeKind, setting: ScenarioSetting) -> tuple[Procedure, ...]:
    """Return a platform's procedures for a kind of configuration change.

    If the platform has no separate command for the querier's address, use the command that enables the
    querier, provided that this command accepts an address.
    """
    found = platform.ways(kind)
    if kind is ChangeKind.QUERIER_ADDRESS and not found:
        return tuple(
            way
            for way in platform.ways(ChangeKind.QUERIER_ON)
            if "address" in template_fields(way.lines + way.clicks)
        )
    if setting.key in _PER_PORT:
        return tuple(way for way in found if "port" in template_fields(way.lines))
    return tuple(way for way in found if not way.ports_only)


def _reverse_kind(kind: ChangeKind) -> ChangeKind:
    """Return the opposite kind of configuration change, such as "snooping off" for "snooping on".

    The opposite kind determines the sort position of a step that reverts a setting.
    """
    return OPPOSITE.get(kind, kind)


def _with_undo(way: Procedure, old: TemplateValues) -> Procedure:
    """Return a copy of a procedure whose undo commands restore the setting's previous value."""
    return replace(way, undo=old.fill(way.lines or way.clicks))


def build_step(
    platform: Platform, ways: tuple[Procedure, ...], values: TemplateValues, kind: ChangeKind, what: str
) -> ChangeStep:
    """Build a configuration step from the first of several procedures. The others become alternatives."""
    first, *others = (_step(platform, way, values, kind, what) for way in ways)
    return replace(first, others=tuple(others))


def _step(
    platform: Platform, way: Procedure, values: TemplateValues, kind: ChangeKind, what: str
) -> ChangeStep:
    texts = (way.lines, way.clicks, way.undo, way.keep, way.proof, way.shows, way.watch)
    lines, clicks, undo, keep, proof, shows, watch = map(values.fill, texts)
    return ChangeStep(
        what=what,
        kind=kind,
        lines=tuple((lines or clicks).splitlines()),
        undo=tuple(undo.splitlines()),
        by_clicks=bool(clicks),
        keep=tuple(keep.splitlines()),
        proof=proof,
        shows=shows,
        watch=watch,
        source=platform.sources[way.source],
        verified=way.verified,
        names=values.explain_placeholders(texts),
    )


# --- words --------------------------------------------------------------------------------------------------


def describe_setting(setting: ScenarioSetting, value: Value | None) -> str:
    """Describe a setting, for example ``querier version 3 in VLAN 44``. A value of None is the default."""
    if setting.key == "trunk":
        several = "s" if "," in str(value) else ""
        which = "all VLANs" if value is None else f"VLAN{several} {value}"
        return f"{which} on the trunk to {quote_name(setting.port)}"
    name = _WORDS.get(setting.key, setting.key.replace(".", " ").replace("_", " ").replace("mld", "MLD"))
    parts = [name, setting.group]
    match value:
        case None:
            parts.append("removed" if setting.port else "reset to the default")
        case str() if value == ANY_ADDRESS:
            pass
        case bool():
            parts.append("" if setting.port else "on" if value else "off")
        case float():
            parts.append("" if setting.port else f"{value:g} s")
        case _:
            parts.append(str(value))
    parts += [
        f"on {_port_name(setting)}" if setting.port else "",
        f"in VLAN {setting.vlan}" if setting.vlan else "",
    ]
    return " ".join(part for part in parts if part)


def _port_name(setting: ScenarioSetting) -> str:
    """Describe a port, which the scenario identifies by its name, its number or its neighbour."""
    port = quote_name(setting.port)
    return f"port {port}" if setting.is_named or is_port_number(setting.port) else f"the port to {port}"


def _no_command_reason(platform: Platform, change: Change) -> str:
    description = describe_setting(change.setting, change.new)
    if change.setting.key.startswith("querier") and platform.no_querier:
        return f"{description}: {platform.no_querier}"
    if _is_unknown_version(platform, change):
        known = " or ".join(f"IGMPv{version}" for version in platform.versions)
        return f"{description}: this platform's querier supports only {known}"
    return f"no command is known for {description}"
