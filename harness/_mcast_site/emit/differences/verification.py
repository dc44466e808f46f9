"""Applies commands to a configuration line by line, and compares the result with the intended version."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from functools import lru_cache

from _mcast_site.ingest.configs.read import Configuration
from _mcast_site.ingest.outputs.base.text import Line
from _mcast_site.ingest.tickets.editor import Command, Editor
from _mcast_site.model.devices import Device, Feature, Port, RoutedInterface, Settings
from _mcast_site.model.switchports import switchports
from .model import Script, Setting, ShownSection, Version
from .versions import CACHE_SIZE, State, dialect_of, join_lines, parse_text, version_of


@dataclass(frozen=True, slots=True, kw_only=True)
class Applied:
    """The text of a configuration after some commands, with its secrets. ``problems`` holds clauses."""

    text: str
    problems: tuple[str, ...] = ()


def apply_commands(configuration: Configuration, commands: Sequence[str]) -> Applied:
    """Apply commands to a configuration of a supported platform. An uncertain effect is a problem."""
    return _apply(configuration.coverage.lines, version_of(configuration), commands)


def verify_commands(
    old: Configuration,
    commands: Sequence[str],
    undo: Sequence[str] | None = None,
    new: Configuration | None = None,
) -> Applied:
    """Apply commands, and check that the result is ``new`` and that ``undo`` restores ``old``."""
    start = version_of(old)
    applied = _apply(old.coverage.lines, start if new is None else version_of(new), commands)
    problems = list(applied.problems)
    result = parse_text(applied.text, old)
    if new is not None and (mismatch := find_mismatch(start, result, version_of(new))):
        problems.append(f"the commands do not lead to the new settings of {mismatch}")
    if undo is not None:
        reverted = _apply(result.coverage.lines, start, undo)
        problems += reverted.problems
        if mismatch := find_mismatch(version_of(result), parse_text(reverted.text, old), start):
            problems.append(f"the undo commands do not restore the settings of {mismatch}")
    return replace(applied, problems=tuple(dict.fromkeys(problems)))


def replay(old: Version, new: Version, commands: Sequence[str]) -> str:
    """Return the reason why commands do not lead from one version to another, or an empty string."""
    applied = _apply(old.numbered(), new, commands)
    if applied.problems:
        return applied.problems[0]
    if mismatch := find_mismatch(old, parse_text(applied.text, new), new):
        return f"they would not lead to the intended settings of {mismatch}"
    return ""


def _apply(lines: Sequence[Line], other: Version, commands: Sequence[str]) -> Applied:
    dialect = dialect_of(other)
    editor = dialect.open(lines, other.numbered())
    for _ in _enter(editor, commands):
        pass
    editor.finish()
    problems = []
    for command, reason in editor.problems.items():
        text = command.text.strip()
        name = "a command" if dialect.obstacle((text,)) else f'"{text}"'
        problems.append(f"the effect of {name} is uncertain: {reason}")
    if not editor.is_live:
        problems.append("the commands do not end with a commit")
    return Applied(text=join_lines(editor.all_lines()), problems=tuple(problems))


def _enter(editor: Editor, commands: Sequence[str]) -> Iterator[int]:
    """Enter commands, and yield the index of each command after which the device runs the editor's lines."""
    for index, text in enumerate(commands):
        if text.strip():
            editor.execute(Command(file="", line=index + 1, text=text, device=""))
            if editor.is_live:
                yield index


def intermediate_configurations(
    old: State, new: State, script: Script
) -> Iterator[tuple[str, Configuration]]:
    """Yield each state that differs from the previous state and from ``new`` for the parser.

    Each state follows the command that leads to it, which is an empty string if it is not printed.
    """
    start, end = version_of(old), version_of(new)
    editor = dialect_of(start).open(start.numbered(), end.numbered())
    text, device = join_lines(editor.lines()), start.device
    for index in _enter(editor, script.entered):
        previous, text = text, join_lines(editor.lines())
        if text == previous:
            continue
        configuration = parse_text(text, end)
        if device_mismatch(configuration.device, device) and device_mismatch(
            configuration.device, end.device
        ):
            yield "".join(script.lines[index : index + 1]).strip(), configuration
        device = configuration.device


@lru_cache(maxsize=CACHE_SIZE)
def sections_of(version: Version) -> dict[ShownSection, list[Setting]]:
    """Return the settings of a version that are not defaults."""
    dialect = dialect_of(version)
    return dialect.sections(dialect.open(version.numbered()))


def find_mismatch(start: Version, result: Configuration, intended: Version) -> str:
    """Name a part in which the result of some commands is not the intended version, or return ""."""
    before, actual, wanted = sections_of(start), sections_of(version_of(result)), sections_of(intended)
    for section in {**actual, **wanted}:
        own = wanted.get(section, [])
        # A device saves either a line or its negation, but the editor cannot know which one is the default.
        cancelled = {_negation(setting) for setting in before.get(section, ()) if setting not in own}
        found = [setting for setting in actual.get(section, ()) if setting in own or setting not in cancelled]
        if found != own:
            name = (section.name.strip("^$"),)
            is_hidden = not name[0] or dialect_of(intended).obstacle(name)
            return "a part of the configuration" if is_hidden else f'"{_title(section)}"'
    if not device_mismatch(result.device, intended.device):
        return ""
    # A device does not save a command that restores a default, but the parser would record it.
    saved = parse_text(join_lines(version_of(result).lines), intended)
    return device_mismatch(saved.device, intended.device)


def _title(section: ShownSection) -> str:
    name = section.name.strip("^$")
    return name if section.kind in {"section", "lines"} else f"{section.kind} {name}"


def _negation(setting: Setting) -> Setting:
    text = setting[-1]
    return *setting[:-1], text.removeprefix("no ") if text.startswith("no ") else f"no {text}"


def device_mismatch(first: Device, second: Device) -> str:
    """Name a part of the model of forwarding in which two parsed devices differ, or return ""."""
    names = [*first.ports, *second.ports]
    own, other = _forwarding(first, names), _forwarding(second, names)
    return next((name for name in {**own, **other} if own.get(name) != other.get(name)), "")


def _forwarding(device: Device, ports: Sequence[str]) -> dict[str, object]:
    """Return the settings that the needs and the labs use, by the name of their part."""
    parts: dict[str, object] = {
        "the MTU": device.mtu,
        "the spanning tree": (device.tree, device.vlan_trees),
        "MLAG": device.mlag_domain,
    }
    # A configuration omits the ports that have the factory settings.
    omitted = {name: Port(name=name) for name in ports if name not in device.lags}
    resolved = switchports(replace(device, ports=omitted | device.ports))
    for name, port in resolved.items():
        settings = _sorted_lists(port.settings)
        parts[name] = replace(
            port, description="", members=sorted(port.members), speed=None, settings=settings
        )
    for name, interface in device.routed.items():
        if interface.vlan is not None or replace(interface, description="") != RoutedInterface(name=name):
            parts[f"the interface {name}"] = replace(interface, description="")
    filtered: list[Port | RoutedInterface] = [*resolved.values(), *device.routed.values()]
    for each in filtered:
        for name in filter(None, (each.acl_in, each.acl_out)):
            parts[f"the access list {name}"] = device.acls.get(name)
    for number, vlan in device.vlans.items():
        if number != 1 or vlan.is_down:
            parts[f"VLAN {number}"] = replace(vlan, name="", tagged=[], untagged=[])
    for name, bridge in device.bridges.items():
        parts[f"the bridge {name}"] = replace(
            bridge,
            ports=[],
            port_options={},
            snooping=bridge.snooping.as_default,
            querier=bridge.querier.as_default,
        )
    for protocol, groups in (("IGMP", device), ("MLD", device.mld)):
        parts[f"{protocol} snooping"] = _effective(groups.snooping), sorted(map(repr, groups.static_groups))
        parts[f"the {protocol} querier"] = _effective(groups.querier)
    return parts


def _sorted_lists(settings: Settings) -> Settings:
    """Sort the values that list trunk groups or router ports, which follow the order of the lines."""
    ordered = dict(settings)
    for key in ordered.keys() & {"trunk_groups", "router_ports"}:
        ordered[key] = " ".join(sorted(str(ordered[key]).replace(",", " ").split()))
    return ordered


def _effective(feature: Feature) -> Feature:
    """Return a feature without the settings of VLANs that only repeat the global settings."""
    inherited = Feature(state=feature.state.as_default, settings=_sorted_lists(feature.settings))
    vlans = {}
    for vlan in feature.vlans:
        own = feature.in_vlan(vlan)
        own = replace(own, state=own.state.as_default, settings=_sorted_lists(own.settings))
        if own != inherited:
            vlans[vlan] = own
    return replace(inherited, vlans=vlans)
