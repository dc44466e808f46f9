"""Apply a fix for a scenario to the files that the scenario was imported from.

The import names these files in comments at the end of the scenario, each with a checksum.
"""

import json
import os
import re
from collections.abc import Mapping, Sequence
from dataclasses import replace
from pathlib import Path

from _mcast.assumptions import AssumptionCode
from _mcast.errors import HarnessError
from _mcast.plan.types.model import Plan
from _mcast.scenario.cluster_config.old_versions import has_current_default_token
from _mcast.scenario.loader import LoadedVariant
from _mcast.scenario.sections.tools import CorosyncUse
from _mcast.scenario.source.decoding import decode
from _mcast.scenario.topology import display_path
from _mcast.terminal import replace_unprintable
from _mcast_site.model.changes import SiteChange, SwitchCommands
from _mcast_site.model.host_settings.tools import TOOL_CHOICES
from _mcast_site.site_options import NO_FENCING, SiteOptions
lazy from _mcast_site.ingest.draft.hosts.uplinks import uplink_at
lazy from _mcast_site.ingest.host_systems import guess_policy
lazy from _mcast_site.ingest.load import Site
lazy from ..needs.cablings.search import Cablings
lazy from .apply import apply_change, load_unchanged

_NAME = r'"(?:[^"\\\x00-\x1f]|\\["\\]|\\u[0-9a-f]{4})*"'
_LINE = re.compile(rf"^# input (?P<checksum>[0-9a-f]{{8}}): (?P<name>{_NAME})\r?\n", re.MULTILINE)
_PLATFORM = re.compile(r"^# input platform: (?P<name>[\w-]+)\r?\n", re.MULTILINE)
_TOOL = re.compile(
    rf"^# input network tool: (?P<name>{'|'.join(map(re.escape, TOOL_CHOICES))})\r?\n", re.MULTILINE
)
_NO_ORIGIN = "the scenario names no original configuration files, as it would after mcast import -o"


def with_origin(text: str, checksums: Mapping[str, str], folder: Path | None, options: SiteOptions) -> str:
    """Record the inputs of an import in a scenario, relative to the scenario's folder if that is known."""
    text = without_origin(text)
    ending = "\r\n" if text.endswith("\r\n") else "\n"
    lines = [text.removesuffix(ending)]
    if options.platform:
        lines.append(f"# input platform: {options.platform}")
    if options.network_tool:
        lines.append(f"# input network tool: {options.network_tool}")
    for argument, checksum in checksums.items():
        path = Path(argument).absolute()
        name = path if folder is None else Path(os.path.relpath(path, folder.resolve()))
        lines.append(f"# input {checksum}: {json.dumps(name.as_posix())}")
    return ending.join(lines) + ending


def without_origin(text: str) -> str:
    """Remove the record of the inputs from the text of a scenario."""
    return _PLATFORM.sub("", _TOOL.sub("", _LINE.sub("", text)))


def apply_to_origin(
    changes: Sequence[SiteChange], variant: LoadedVariant, fencing: str | None = None
) -> list[SiteChange]:
    """Test and complete some changes. Without the original files, each change gives the reason.

    The changes get the site options that the scenario shows. ``fencing`` replaces its fencing policy.
    """
    text = _read_text(variant.file)
    recorded = _recorded_inputs(text, variant.file)
    if not recorded or all(change.is_manual for change in changes):
        return [change if change.is_manual else _not_applied(change, _NO_ORIGIN) for change in changes]
    options = _recorded_options(text, variant)
    try:
        site = load_unchanged(recorded, options)
    except HarnessError as error:
        return [_not_applied(change, replace_unprintable(str(error))) for change in changes]
    guessed_policy, _ = guess_policy(site)
    site.options = replace(options, fencing=fencing or _chosen_policy(variant, guessed_policy))
    return [apply_change(change, site) for change in changes]


def has_unknown_switch(variant: LoadedVariant) -> bool:
    """Return whether a trunk in the original files may lead to a switch that a scenario lacks.

    A scenario without original files describes its whole network. Return True if the files have changed.
    """
    try:
        site = _original_site(variant)
        if site is None:
            return False
        return Cablings((site, site), None, (), ()).versions.states[0].switching.has_unknown_switch
    except HarnessError:
        return True


def may_run_old_corosync(variant: LoadedVariant) -> bool:
    """Return whether a scenario was imported from files that do not show corosync 3.1 or later."""
    try:
        site = _original_site(variant)
        if site is None:
            return False
        releases = site.corosync_releases
    except HarnessError:
        return True
    return not releases or not all(map(has_current_default_token, releases))


def member_names(variant: LoadedVariant, plan: Plan) -> dict[str, str]:
    """Map each bond member of an imported scenario, such as ``n1-vmbr0:eno2``, to its node and its card."""
    try:
        site = _original_site(variant)
    except HarnessError:
        return {}
    if site is None:
        return {}
    names = {}
    for host in plan.hosts:
        uplink = uplink_at(site.hosts, str(host.address))
        if uplink is None or uplink.bond is None:
            continue
        chassis = plan.switch(host.switch).chassis
        owner = chassis if chassis.startswith(f"{host.owner}-") else host.name
        # A scenario numbers the members of a bond in the order of the configuration.
        for number, card in enumerate(uplink.bond.members, start=1):
            names[f"{owner}:eno{number}"] = f"{host.owner}:{card}"
    return names


def _original_site(variant: LoadedVariant) -> Site | None:
    """Load the files that a scenario was imported from, or return None if it names none.

    Raises HarnessError if they have changed.
    """
    text = _read_text(variant.file)
    recorded = _recorded_inputs(text, variant.file)
    return load_unchanged(recorded, _recorded_options(text, variant)) if recorded else None


def _recorded_options(text: str, variant: LoadedVariant) -> SiteOptions:
    platform, tool = _PLATFORM.search(text), _TOOL.search(text)
    return SiteOptions(
        platform=platform["name"] if platform else "",
        network_tool=tool["name"] if tool else "",
        profile=measured_profiles(variant),
    )


def measured_profiles(variant: LoadedVariant) -> tuple[str, ...]:
    """Return the measured profiles that a scenario uses, as ``SWITCH=FILE``."""
    options = []
    for name, switch in variant.scenario.network.switches.items():
        if switch.profile in variant.profiles and variant.profiles[switch.profile].platform:
            options.append(f"{name}={variant.file.parent / switch.profile}")
    return tuple(options)


def fencing_policy(variant: LoadedVariant) -> str | None:
    """Return the fencing policy of a scenario's cluster or ``NO_FENCING``. Return None without a cluster."""
    for use in variant.scenario.traffic.values():
        if isinstance(use, CorosyncUse):
            return NO_FENCING if use.fencing is None else use.fencing.policy
    return None


def _chosen_policy(variant: LoadedVariant, guessed: str) -> str | None:
    """Return the fencing policy of a scenario, or None if it is still the importer's guess."""
    policy = fencing_policy(variant)
    codes = {entry.as_assumption().code for entry in variant.scenario.assumptions or ()}
    is_marked_as_guess = not guessed or AssumptionCode.FENCING_POLICY in codes
    return None if is_marked_as_guess and policy == (guessed or NO_FENCING) else policy


def _read_text(scenario: Path) -> str:
    try:
        return decode(scenario.read_bytes(), "replace") if scenario.is_file() else ""
    except OSError:
        return ""


def _recorded_inputs(text: str, scenario: Path) -> dict[str, str]:
    """Return the checksum of each input of a scenario, by its path."""
    recorded = {}
    for line in _LINE.finditer(text):
        path = Path(os.path.normpath(scenario.resolve().parent / json.loads(line["name"])))
        recorded[display_path(path).as_posix()] = line["checksum"]
    return recorded


def _not_applied(change: SiteChange, reason: str) -> SiteChange:
    edits = [
        replace(each, reason=reason) if isinstance(each, SwitchCommands) else each for each in change.edits
    ]
    return replace(change, edits=tuple(edits), problems=(*change.problems, reason))
