"""Turns configurations, and switches in the middle of a rollout, into versions that a dialect can compare."""

from collections.abc import Sequence
from copy import deepcopy
from dataclasses import dataclass, field, replace
from functools import cache, lru_cache
from pkgutil import resolve_name
from typing import Any

from _mcast_site.ingest.configs.read import Configuration, read
from _mcast_site.ingest.configs.switches.port_model import keep_default_state, wrongly_assumed_down
from _mcast_site.ingest.outputs.base.text import Line
from _mcast_site.ingest.site_network.switches import SiteSwitch
from _mcast_site.ingest.switch_state import with_reported_mtu
from .model import CommandDialect, EditorLine, Version

State = Configuration | SiteSwitch
_JUNOS = ("junos:JunosDialect", "junos", "juniper-els")
_DIALECTS = {
    "cisco-ios": ("cisco:CiscoDialect", "cisco-ios", "cisco-ios"),
    "cisco-nxos": ("cisco:CiscoDialect", "cisco-nxos", "cisco-nxos"),
    "arista-eos": ("cisco:CiscoDialect", "arista-eos", "arista-eos"),
    "junos": _JUNOS,
    "junos-els": _JUNOS,
    "routeros": ("routeros:RouterOsDialect", "routeros", "mikrotik"),
}
"""The class of each platform's dialect, which is imported on first use, and its arguments."""
CACHE_SIZE = 128
_cached_read = lru_cache(maxsize=8)(read)  # writing and verifying commands produce the same texts repeatedly


@dataclass(frozen=True, slots=True)
class _Key:
    """Identifies a state by its configurations, which cannot be hashed. It keeps their identities valid."""

    identities: tuple[object, ...]
    switch: SiteSwitch = field(compare=False)


def supports(*states: State) -> bool:
    """Return whether commands can be written for a platform. Several states must have the same dialect."""
    dialects = {_DIALECTS.get(state.device.platform) for state in states}
    return len(dialects) == 1 and None not in dialects


def dialect_of(version: Version | State) -> CommandDialect[Any]:
    """Return the dialect of a supported platform."""
    return _create_dialect(*_DIALECTS[version.device.platform])


@cache
def _create_dialect(class_name: str, *arguments: str) -> CommandDialect[Any]:
    dialect: CommandDialect[Any] = resolve_name(f"{__package__}.{class_name}")(*arguments)
    return dialect


def parse_text(text: str, like: Configuration | Version) -> Configuration:
    """Parse a text with the platform and the file name of another configuration."""
    source = like.source if isinstance(like, Version) else like.coverage.source
    configuration = _cached_read(text, source, like.device.platform)
    assert configuration is not None
    if wrongly_assumed_down(configuration.device, like.device):
        configuration = replace(configuration, device=deepcopy(configuration.device))  # The cache shares it.
        keep_default_state(configuration.device, like.device)
    # The output of a command may have shown a default MTU that is not part of the text.
    if like.device.is_mtu_reported:
        return with_reported_mtu(configuration, like.device.packet)
    return configuration


def join_lines(lines: Sequence[tuple[str, *tuple[object, ...]]]) -> str:
    """Return the text of the lines of an editor or a version."""
    return "".join(f"{line[0]}\n" for line in lines)


def version_of(state: State) -> Version:
    """Return the version that a switch runs. Equal states return the same object."""
    switch = state if isinstance(state, SiteSwitch) else SiteSwitch(name="", configuration=state)
    base = switch.configuration
    parts = sorted((subject, id(source)) for subject, source in switch.parts.items() if source is not base)
    return _cached_version(_Key((id(base), *parts), switch))


@lru_cache(maxsize=CACHE_SIZE)
def _cached_version(key: _Key) -> Version:
    switch = key.switch
    if len(key.identities) == 1:
        return _load(switch.configuration)
    version = version_of(switch.configuration)
    for source in {id(source): source for source in switch.parts.values()}.values():
        if source is not switch.configuration and supports(source, switch):
            subjects = {subject for subject, own in switch.parts.items() if own is source}
            lines = dialect_of(version).combine(version, version_of(source), subjects)
            version = replace(version, lines=tuple(lines), source=source.coverage.source)
    return replace(version, device=switch.device)


def _load(configuration: Configuration) -> Version:
    dialect, coverage = dialect_of(configuration), configuration.coverage

    def locate(text: str, number: int) -> EditorLine:
        return EditorLine(
            text, f"{coverage.source}:{number}", coverage.subjects(Line(number=number, text=text))
        )

    editor = dialect.open(coverage.lines)
    dialect.normalise(editor, configuration)
    return Version(
        lines=tuple(locate(text, entry.origin) for text, entry in editor.lines()),
        device=configuration.device,
        source=coverage.source,
        free_text=tuple(locate(entry.text.strip(), entry.origin) for entry in editor.free_text),
    )
