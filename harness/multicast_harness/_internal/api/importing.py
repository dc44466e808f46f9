"""Create a scenario from switch, host and cluster configurations."""

from __future__ import annotations

import os
from collections.abc import Iterable
from pathlib import Path

from multicast_harness._internal.api.scenarios import FilePath, store_scenario
from multicast_harness._internal.errors import ArgumentError, ScenarioError
from multicast_harness._internal.ingest.bundles import InputFileError
from multicast_harness._internal.ingest.configs.read import PLATFORMS
from multicast_harness._internal.ingest.draft.measured_profiles import assign_profiles
from multicast_harness._internal.ingest.draft.model import Draft
from multicast_harness._internal.ingest.draft.progress import named_switches
from multicast_harness._internal.ingest.draft.reimport.updates import (
    _has_multihomed_node,
    _node_vlans,
    _ports_in,
    vlans_in,
)
from multicast_harness._internal.ingest.draft.text import scenario_text
from multicast_harness._internal.ingest.file_parser import FileStatus
from multicast_harness._internal.ingest.load import Site, load_site
from multicast_harness._internal.scenario.loader import LoadedVariant, examine
from multicast_harness._internal.scenario.source import closest
from multicast_harness._internal.workflows.planned.origin import with_origin
from multicast_harness._internal.workflows.valid_draft import (
    ValidDraft,
    draft_site,
    valid_draft,
    with_profiles,
)


def import_configurations(
    files: Iterable[FilePath] | Path,
    *,
    vlan: int | None = None,
    platform: str = "",
    path: FilePath | None = None,
    profile: Iterable[FilePath] | FilePath = (),
) -> LoadedVariant:
    """Create a scenario from configuration files, folders and archives, as ``mcast import`` does.

    ``vlan`` and ``platform`` override the automatic detection. The scenario is written to ``path``, which
    must not exist, or to a temporary file. Results list the guesses and the ignored input as assumptions.
    ``profile`` lists measured profiles as ``[SWITCH=]FILE``. Raises HarnessError if a file cannot be read or
    is not a configuration.
    """
    if path is not None and Path(path).exists():
        raise ArgumentError("path", f"{os.fspath(path)} exists; use mcast import -o to update a scenario")
    paths = [files] if isinstance(files, str | Path) else list(files)
    names = tuple(str(Path(file)) for file in paths)
    listed = [profile] if isinstance(profile, str | os.PathLike) else profile
    options = [os.fspath(option) for option in listed]
    folder = None if path is None else Path(path).parent
    text = imported_text(names, vlan=vlan, platform=platform, profile=options, folder=folder)
    return store_scenario(text, None, path)


def imported_text(
    files: tuple[str, ...],
    *,
    vlan: int | None,
    platform: str = "",
    profile: Iterable[str] = (),
    folder: Path | None = None,
) -> str:
    """Import configuration files and return the text of a scenario in ``folder``. Raises HarnessError."""
    site = read_inputs(files, platform, profile)
    unsupported = site.with_status(FileStatus.UNSUPPORTED)
    if unsupported and (site.unknown or not site.devices):
        raise InputFileError(f"{unsupported[0].name}: {unsupported[0].problem}")
    if site.unknown or not site.devices:
        names = ", ".join([file.name for file in site.unknown] or files) or "no files"
        raise InputFileError(
            f"{names}: configuration format not recognised; use mcast import --platform to specify it"
        )
    valid = valid_network(site, vlan, folder)
    return with_origin(scenario_text(valid.draft, (), max_speed=valid.speed), site.checksums, folder)


def read_inputs(files: tuple[str, ...], platform: str, profile: Iterable[str] = ()) -> Site:
    """Parse the input files. Raises InputFileError, ScenarioError or ArgumentError."""
    known = [candidate.name for candidate in PLATFORMS]
    if platform and platform not in known:
        raise ArgumentError("platform", f"unknown platform {platform!r}{closest(platform, known)}")
    site = load_site(files, platform)
    site.reject_scenarios()
    site.check()
    site.measured = assign_profiles(profile, site.switches)
    return site


def valid_network(site: Site, vlan: int | None, folder: Path | None, before: str = "") -> ValidDraft:
    """Return a valid draft for a scenario in ``folder``, or for a scenario in any folder if it is None.

    For a re-import, ``before`` is the existing scenario's text. Raises HarnessError.
    """
    valid = valid_draft(draft_network(site, vlan, before), site.devices)
    measured = {**assign_profiles(_profiles_in(before, folder, site), site.switches), **site.measured}
    return with_profiles(valid, measured, folder)


def _profiles_in(text: str, folder: Path | None, site: Site) -> list[str]:
    """Return the measured profiles that an existing scenario keeps using, as ``SWITCH=FILE``."""
    if not text or folder is None:
        return []
    try:
        variant = examine(folder / "existing.scenario.yaml", text=text)[0].variants[0]
    except ScenarioError:  # the re-import reports the errors
        return []
    names = named_switches(site.switches).keys() - site.measured.keys()
    return [
        f"{name}={folder / switch.profile}"
        for name, switch in variant.scenario.network.switches.items()
        if name in names and switch.profile in variant.profiles and variant.profiles[switch.profile].platform
    ]


def draft_network(site: Site, vlan: int | None, before: str = "", *, only_link: int | None = None) -> Draft:
    """Draft a network from a site. For a re-import, ``before`` is the existing scenario's text."""
    drafted = draft_site(
        site, vlan, site.assumptions, also=vlans_in(before), ports=_ports_in(before), only_link=only_link
    )
    if before and any(node.nics for node in drafted.nodes) and not _has_multihomed_node(before):
        # A re-import does not add interfaces. The planner reports the links that the scenario lacks.
        return draft_network(site, vlan, before, only_link=0)
    chosen = _node_vlans(before)
    expected = {drafted.vlan, *(node.vlan for node in drafted.nodes), *(link.vlan for link in drafted.links)}
    if vlan is None and drafted.is_vlan_guessed and len(chosen) == 1 and not chosen & expected:
        return draft_network(site, chosen.pop(), before)  # the user has corrected the guess
    return drafted
