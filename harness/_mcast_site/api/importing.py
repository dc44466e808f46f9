"""Create a scenario from switch, host and cluster configurations."""

import os
from collections.abc import Iterable, Iterator
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from typing import Literal

from _mcast.api.scenarios import FilePath, store_scenario
from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.errors import ArgumentError, ScenarioError
from _mcast.scenario.loader import LoadedVariant, examine
from _mcast.verdict.counterexamples import as_counterexample
from ..changes.planned.origin import fencing_policy, measured_profiles, with_origin
from ..ingest.bundles import InputFileError
from ..ingest.cluster_inputs.config_copies import choose_cluster
from ..ingest.draft.measured_profiles import assign_profiles, split_option
from ..ingest.draft.model import Draft
from ..ingest.draft.omitted_links import omitted_links
from ..ingest.draft.progress import named_switches
from ..ingest.draft.reimport.updates import has_multihomed_node, read_node_vlans, read_used_ports, vlans_in
from ..ingest.draft.text import scenario_text
from ..ingest.draft.withheld_verdicts import mark_withheld_verdicts
from ..ingest.file_parser import FileStatus
from ..ingest.load import Site, load_site
from ..ingest.valid_draft import ValidDraft, draft_site, valid_draft, with_profiles
from ..site_options import NO_OPTIONS, SiteOptions
from .site_options import parse_site_options
lazy from ..changes.needs.catalogue import NeedKind, corosync_needs
lazy from ..changes.needs.cluster_versions import NoClusterError
lazy from ..changes.needs.filters.omitted_rules import omitted_rules, omitted_stream_rules
lazy from ..changes.needs.versions import resolve_versions


def import_configurations(
    files: Iterable[FilePath] | Path,
    *,
    vlan: int | None = None,
    platform: str = "",
    network_tool: str = "",
    path: FilePath | None = None,
    profile: Iterable[FilePath] | FilePath = (),
    fencing: str | None = None,
) -> LoadedVariant:
    """Create a scenario from configuration files, folders and archives, as ``mcast import`` does.

    ``vlan``, ``platform``, ``network_tool``, ``profile`` and ``fencing`` are site options. The scenario is
    written to ``path``, which must not exist, or to a temporary file.

    Results list the guesses and the ignored input as assumptions. Raises HarnessError if a file cannot be
    read or is not a configuration.
    """
    if path is not None and Path(path).exists():
        raise ArgumentError("path", f"{os.fspath(path)} exists; use mcast import -o to update a scenario")
    paths = [files] if isinstance(files, str | Path) else list(files)
    names = tuple(str(Path(file)) for file in paths)
    options = parse_site_options(
        platform=platform, network_tool=network_tool, vlan=vlan, profile=profile, fencing=fencing
    )
    folder = None if path is None else Path(path).parent
    text = imported_text(names, options, folder)
    return store_scenario(text, None, path)


def imported_text(
    files: tuple[str, ...], options: SiteOptions = NO_OPTIONS, folder: Path | None = None
) -> str:
    """Import configuration files and return the text of a scenario in ``folder``. Raises HarnessError."""
    site = read_inputs(files, options)
    unsupported = site.with_status(FileStatus.UNSUPPORTED)
    if unsupported and (site.unknown or not site.devices):
        raise InputFileError(f"{unsupported[0].name}: {unsupported[0].problem}")
    if site.unknown or not site.devices:
        names = ", ".join([file.name for file in site.unknown] or files) or "no files"
        raise InputFileError(
            f"{names}: configuration format not recognised; use mcast import --platform to specify it"
        )
    valid = valid_network(site, folder)
    return with_origin(scenario_text(valid.draft, (), max_speed=valid.speed), site.checksums, folder, options)


def read_inputs(files: tuple[str, ...], options: SiteOptions = NO_OPTIONS) -> Site:
    """Parse the input files. Raises InputFileError, ScenarioError or ArgumentError."""
    site = load_site(files, options)
    site.reject_scenarios()
    site.check()
    site.measured = assign_profiles(options.profile, site.switches)
    return site


def valid_network(site: Site, folder: Path | None, before: str = "") -> ValidDraft:
    """Return a valid draft for a scenario in ``folder``, or for a scenario in any folder if it is None.

    For a re-import, ``before`` is the existing scenario's text. Raises HarnessError.
    """
    valid = valid_draft(draft_network(site, site.options.vlan, before), site.devices)
    drafted, chosen = valid.draft, choose_cluster(site.files)
    if chosen is not None and chosen.cluster is not None:
        omitted = omitted_links(drafted, chosen.cluster, chosen.member.name)
        drafted = replace(drafted, assumptions=(*drafted.assumptions, *omitted))
    valid = replace(valid, draft=mark_withheld_verdicts(_with_omitted_rules(drafted, site), site.devices))
    existing = _load_existing(before, folder)
    if existing is None:
        return with_profiles(valid, site.measured, folder)
    policy = fencing_policy(existing)
    if policy and site.options.fencing not in {None, policy}:
        message = (
            f"the scenario has the policy {policy}, which a re-import keeps; edit it or use another name"
        )
        raise ArgumentError("fencing", message)
    names = named_switches(site.switches).keys() - site.measured.keys()
    kept = [option for option in measured_profiles(existing) if split_option(option)[0] in names]
    return with_profiles(valid, assign_profiles(kept, site.switches) | dict(site.measured), folder)


def _with_omitted_rules(draft: Draft, site: Site) -> Draft:
    """Withhold the pass for each omitted firewall rule that may affect the scenario's traffic."""
    if not site.evidence.rules:
        return draft
    found = _find_omitted_rules(draft, site)
    rules = {(rule.code, rule.file, rule.line): as_counterexample(rule) for rule in found}
    others = (item for item in draft.assumptions if (item.code, item.file, item.line) not in rules)
    return replace(draft, assumptions=(*others, *rules.values()))


def _find_omitted_rules(draft: Draft, site: Site) -> Iterator[Assumption]:
    state = None
    with suppress(NoClusterError):
        state = resolve_versions([site, site]).states[0] if draft.cluster else None
    if state is None:
        yield from omitted_stream_rules(site, draft)
        return
    yield from omitted_rules(site, state)
    if any(need.faults for need in corosync_needs(state) if need.kind is NeedKind.LINK):
        # Without the addresses of a link, the trace cannot show that any omitted rule is harmless.
        yield from (item for item in draft.assumptions if item.code is AssumptionCode.FIREWALL_RULE)


def _load_existing(text: str, folder: Path | None) -> LoadedVariant | None:
    """Return the scenario that a re-import updates, or None if there is no valid one."""
    if not text or folder is None:
        return None
    try:
        return examine(folder / "existing.scenario.yaml", text=text)[0].variants[0]
    except ScenarioError:  # the re-import reports the errors
        return None


def draft_network(
    site: Site, vlan: int | None, before: str = "", *, only_link: Literal[0] | None = None
) -> Draft:
    """Draft a network from a site. For a re-import, ``before`` is the existing scenario's text."""
    drafted = draft_site(
        site,
        vlan,
        site.assumptions,
        also=vlans_in(before),
        ports=read_used_ports(before),
        only_link=only_link,
    )
    if before and any(node.nics for node in drafted.nodes) and not has_multihomed_node(before):
        # A re-import does not add interfaces. The planner reports the links that the scenario lacks.
        return draft_network(site, vlan, before, only_link=0)
    chosen = read_node_vlans(before)
    expected = {drafted.vlan, *(node.vlan for node in drafted.nodes), *(link.vlan for link in drafted.links)}
    if vlan is None and drafted.is_vlan_guessed and len(chosen) == 1 and not chosen & expected:
        return draft_network(site, chosen.pop(), before)  # the user has corrected the guess
    return drafted
