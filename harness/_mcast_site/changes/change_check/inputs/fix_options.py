"""Store the site options in a written fix, and combine them with those that the user specifies later."""

import os
import shlex
from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path
from typing import Any

from _mcast.scenario.profiles.loader import inheritance_chain
from _mcast_site.ingest.bundles import Member
from _mcast_site.ingest.bundles.content import from_disk
from _mcast_site.ingest.draft.measured_profiles import format_option, split_option
from _mcast_site.site_options import SiteOptions

PROFILES = "mcast-profiles"
"""The subfolder of a fix that holds the copies of the measured profiles."""
_SINGLE = ("platform", "network_tool", "fencing", "image", "multicast")
_REPEATED = ("profile", "flows", "ignore_needs")
"""The stored options. The cluster's VLAN is not stored, because a rehearsal evaluates all VLANs."""


def options_as_data(options: SiteOptions) -> dict[str, object]:
    """Return the options that a fix stores, as JSON-compatible data."""
    return {name: getattr(options, name) for name in options.specified if name in (*_SINGLE, *_REPEATED)}


def options_from_data(data: Mapping[str, Any]) -> SiteOptions:
    """Parse the result of ``options_as_data``. Raises ValueError for an unknown key or an invalid value."""
    values: dict[str, Any] = {}
    for name, value in data.items():
        if name in _SINGLE and isinstance(value, str):
            values[name] = value
        elif name in _REPEATED and isinstance(value, list) and all(isinstance(item, str) for item in value):
            values[name] = tuple(value)
        else:
            raise ValueError(name)
    return SiteOptions(**values)


def copy_profiles(options: SiteOptions) -> tuple[SiteOptions, dict[str, str]]:
    """Return options that refer to copies of their profiles, and the text of each copy by its path in a fix.

    The files that a profile inherits from are copied too, and keep their positions relative to it. Raises
    ScenarioError and InputFileError.
    """
    originals: list[Path] = []
    for option in options.profile:
        originals += map(_absolute, inheritance_chain(split_option(option)[1]))
    if not originals:
        return options, {}
    root = os.path.commonpath([path.parent for path in originals])

    def copy_of(path: Path) -> Path:
        return PROFILES / _absolute(path).relative_to(root)

    texts = {}
    for path in originals:
        texts[copy_of(path).as_posix()] = Member(name=path.as_posix(), opener=from_disk(path)).text()
    copied = [format_option(switch, copy_of(path)) for switch, path in map(split_option, options.profile)]
    return replace(options, profile=tuple(copied)), texts


def _absolute(path: Path) -> Path:
    return Path(os.path.abspath(path))  # noqa: PTH100  A link keeps its name, which must match the profile's.


def combine_options(given: SiteOptions, stored: SiteOptions, folder: Path) -> tuple[SiteOptions, list[str]]:
    """Complete the given options with those of the fix in a folder. Also return the notes for the report."""
    located = [format_option(switch, folder / path) for switch, path in map(split_option, stored.profile)]
    stored = replace(stored, profile=tuple(located))
    combined = given
    used: list[str] = []
    overridden: list[str] = []
    for name in stored.specified:
        if name not in given.specified:
            combined = replace(combined, **{name: getattr(stored, name)})
            used += stored.arguments(name)
        elif getattr(given, name) != getattr(stored, name):
            overridden += stored.arguments(name)
    notes = []
    if used:
        notes.append(f"Options from the written fix: {shlex.join(used)}")
    if overridden:
        notes.append(f"Options of the written fix that yours replace: {shlex.join(overridden)}")
    return combined, notes
