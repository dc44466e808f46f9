"""Validate a draft scenario, so that every file that ``mcast import`` writes passes ``mcast check``.

If the scenario language or the lab rejects a value, the value is omitted and the omission is recorded as an
assumption in the draft.
"""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Literal

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.engine.netns.network import device_limits
from _mcast.engine.runner import backends
from _mcast.engine.runner.limit_locations import problem
from _mcast.errors import ArgumentError, Problem, ScenarioError
from _mcast.plan.build import build_all
from _mcast.scenario.source import Data
from _mcast.testing.trial import fencing_section
from ..site_options import NO_FENCING
from .configs.read import Configuration
from .draft import network
from .draft.measured_profiles import MeasuredSwitch, with_measured_profiles
from .draft.model import Draft, DraftCabling
from .draft.redaction import redact_draft
from .draft.reimport.yaml_edit import paths_at
from .draft.repair import fit_to_scenario, locate, remove_invalid_values
from .draft.text import scenario_text
from .ha_status import read_ha_status
from .host_systems import stack_signs
from .load import Site

_SPEEDS = (100, 50, 30, 20, 10, 5, 2, 1)
_MAX_ROUNDS = 30


@dataclass(frozen=True, slots=True, kw_only=True)
class ValidDraft:
    """A validated draft scenario with secrets removed, and the highest speed at which a lab can run it."""

    draft: Draft
    speed: int
    absent_nodes: tuple[str, ...] = ()
    """The nodes that a diagnosis has found to be switched off."""
    own_configs: tuple[tuple[str, str], ...] = ()
    """Each node whose cluster configuration differs from the usual one, with its text without secrets."""


def draft_site(
    site: Site,
    vlan: int | None,
    assumptions: Sequence[Assumption],
    *,
    also: Iterable[int] = (),
    ports: Iterable[tuple[str, str]] = (),
    only_link: Literal[0] | None = None,
    nodes: tuple[tuple[str, str], ...] = (),
) -> Draft:
    """Call ``network.draft`` for a site, and add ``assumptions``, its unknown files and its fencing.

    ``nodes`` holds the name and the address of each host of a draft that omits the site's cluster.
    """
    cluster = None if nodes else site.cluster
    drafted = network.draft(
        site.devices,
        cluster,
        cluster.text if cluster else "",
        vlan,
        site.evidence,
        also,
        cabling=DraftCabling(nodes=nodes),
        ports=ports,
        only_link=only_link,
        signs=stack_signs(site),
    )
    if site.options.fencing is not None and drafted.cluster:
        guesses = tuple(
            entry for entry in drafted.assumptions if entry.code is not AssumptionCode.FENCING_POLICY
        )
        section = specified_fencing(site)
        policy = site.options.fencing if section else ""
        drafted = replace(drafted, fencing=policy, specified_fencing=section, assumptions=guesses)
    if drafted.fencing == "proxmox":
        names = [node.name for node in drafted.nodes]
        drafted = replace(drafted, armed_nodes=read_ha_status(site.inputs, names).armed_nodes(names))
    unknown = (file.assumption for file in site.unknown)
    assumptions = (*drafted.assumptions, *unknown, *assumptions)
    return replace(drafted, assumptions=assumptions, remarks=(*site.notes, *drafted.remarks))


def specified_fencing(site: Site) -> dict[str, Data] | None:
    """Return the ``fencing`` section for the policy that the user specified, or None if there is none."""
    policy = site.options.fencing
    if policy is None or policy == NO_FENCING or site.cluster is None:
        return None
    return fencing_section(policy, site.cluster.quorum.device_sync_timeout_s)


def valid_draft(draft: Draft, configurations: Sequence[Configuration]) -> ValidDraft:
    """Return a draft that passes ``mcast check``. Raises ScenarioError with positions in the input files."""
    draft = fit_to_scenario(redact_draft(draft, configurations), configurations)
    if not validate_text(scenario_text(draft, ())):
        return ValidDraft(draft=draft, speed=_SPEEDS[0])
    for _ in range(_MAX_ROUNDS):
        text = scenario_text(draft, (), max_speed=_SPEEDS[-1])
        problems = validate_text(text)
        if not problems:
            speeds = (
                speed for speed in _SPEEDS if not validate_text(scenario_text(draft, (), max_speed=speed))
            )
            return ValidDraft(draft=draft, speed=next(speeds))
        if draft.servers and not draft.needs_system_tool and _blocks_built_in_device(text):
            draft = replace(draft, needs_system_tool=True)
            continue
        paths = list(paths_at(text, ((item.line, item.column) for item in problems)))
        repaired = remove_invalid_values(
            draft, dict(zip(paths, (item.message for item in problems), strict=True)), configurations
        )
        if repaired == draft:
            break
        draft = repaired
    errors = []
    for path, item in zip(paths, problems, strict=True):
        file, line = locate(draft, path, configurations, item.message)
        message = f"cannot create a valid scenario from this input: {item.message}"
        errors.append(Problem(file=Path(file), line=line or 1, column=1, message=message))
    raise ScenarioError(tuple(errors))


def with_profiles(
    valid: ValidDraft, measured: Mapping[str, MeasuredSwitch], folder: Path | None = None
) -> ValidDraft:
    """Apply measured profiles, with paths relative to ``folder`` if it is given. Raises ArgumentError."""
    if not measured:
        return valid
    text = scenario_text(with_measured_profiles(valid.draft, measured), (), max_speed=valid.speed)
    if problems := validate_text(text):
        raise ArgumentError(
            "profile", f"the measured profile does not fit the configuration: {problems[0].message}"
        )
    return replace(valid, draft=with_measured_profiles(valid.draft, measured, folder))


def _blocks_built_in_device(text: str) -> bool:
    """Return whether the firewalls of a scenario admit only the installed quorum device."""
    try:
        plans = build_all(Path("draft.scenario.yaml"), text=text)
    except ScenarioError:
        return False
    return any(any(device_limits.refusals(plan)) for plan in plans)


def validate_text(text: str, beside: Path | None = None) -> tuple[Problem, ...]:
    """Return the errors that ``mcast check`` would report for the text of a scenario.

    Relative paths in the text are resolved from the folder that contains the file ``beside``, and errors are
    attributed to that file.
    """
    try:
        plans = build_all(beside or Path("draft.scenario.yaml"), text=text)
    except ScenarioError as error:
        return error.problems
    backend = backends.create(backends.NETNS)
    return tuple(problem(plan, refusal, text) for plan in plans for refusal in backend.refusals(plan))
