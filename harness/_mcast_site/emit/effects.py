"""Looks up what a changed statement does to a running switch, in the tables of effects in ``platforms/``."""

import re
from collections.abc import Collection, Iterable
from functools import cache

from ..ingest.configs.base.classify import rule_for
from ..ingest.configs.base.line_coverage import Clause
from ..ingest.configs.base.setting_effects.links import LINK_SETTINGS, SPANNING_TREE_SETTINGS
from ..ingest.configs.read import PLATFORMS, Configuration
from ..model.devices import Device
from . import data
from .ios_releases import major_release
from .model import Platform, SwitchEffect

_PREFIX = re.compile(r"^(?:no|undo|default(?! mtu)|deactivate) ")
_NEED_A_ROW = (*LINK_SETTINGS, *SPANNING_TREE_SETTINGS)
"""The parser's rules for statements that may restart a port, whatever their lasting effect is."""


def platform_of(device: Device) -> Platform | None:
    """Return the platform file for a parsed switch, or None if there is none."""
    return _platform_named(device.platform)


@cache
def _platform_named(name: str) -> Platform | None:
    profiles = (platform.profile for platform in PLATFORMS if platform.name == name)
    return data.platform_for_profile(next(profiles, ""))


class EffectTable:
    """The rows that apply to one switch. ``lines`` holds the text of its configuration."""

    def __init__(self, device: Device, lines: Iterable[str]) -> None:
        self._device = device
        self._lines = [line.strip() for line in lines]
        platform = platform_of(device)
        self._own_rows = [row for row in (platform.effects if platform else ()) if self._applies(row)]
        # A row for one kind of block is more specific than the rows for all blocks.
        self._shared_rows = sorted(
            filter(self._applies, data.shared_effects()), key=lambda row: not row.within
        )

    @classmethod
    def of(cls, configuration: Configuration) -> EffectTable:
        """Return the table for a parsed configuration."""
        return cls(configuration.device, (line.text for line in configuration.coverage.lines))

    def rows(self, clause: Clause, subjects: Collection[str] = ()) -> list[SwitchEffect]:
        """Return the rows for a statement that configures some ports and VLANs.

        The list is empty if the effect of changing the statement is unknown.
        """
        matching = [row for row in self._own_rows if _matches(row, clause)]
        rows = [row for row in matching if not row.only_on_mlag or self._has_mlag_port(subjects)]
        for row in self._shared_rows:
            if _matches(row, clause):
                return [*rows, row]
        return rows

    def _applies(self, row: SwitchEffect) -> bool:
        if row.before_release and major_release(self._device) >= row.before_release:
            return False
        if row.unless and self._has_line(row.unless):
            return False
        return not row.when or self._has_line(row.when)

    def _has_line(self, pattern: str) -> bool:
        compiled = _compiled((pattern,))
        return any(compiled.match(line) for line in self._lines)

    def _has_mlag_port(self, names: Collection[str]) -> bool:
        for lag in self._device.lags.values():
            if lag.mlag is not None and not {lag.name, *lag.members}.isdisjoint(names):
                return True
        return False


def _matches(row: SwitchEffect, clause: Clause) -> bool:
    if row.classified:
        rule = rule_for(clause)
        return rule is not None and rule not in _NEED_A_ROW
    if row.within and not (clause.context and re.fullmatch(row.within, clause.context[0], re.IGNORECASE)):
        return False
    return _compiled(row.matches).match(_PREFIX.sub("", clause.text)) is not None


@cache
def _compiled(patterns: tuple[str, ...]) -> re.Pattern[str]:
    return re.compile(rf"(?:{'|'.join(patterns)})(?![\w-])", re.IGNORECASE)
