"""Choose the fix of a case, so that it covers every diagnosed cause and every need that can be restored."""

from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import replace

from _mcast.errors import HarnessError
from _mcast.text import join_names
from ..changes.needs.delivery import Health
from ..changes.needs.running_state import with_daemons
from ..changes.planned.blocked_needs import open_blocked_needs
from ..changes.planned.description import describe_patches
from ..diagnosis.cause_types import Cause, Level
from ..diagnosis.causes import MODELLED_CAUSES
from ..diagnosis.topics.simulation import UNCLASSIFIED, ModelFinding
from ..facts.hosts import Interface
from ..health.observation import observe
from ..ingest.live_commands import LIVE_NETWORK
from ..ingest.load import Site
from ..model.changes import (
    START_COROSYNC,
    AddressRemoval,
    FilePatch,
    HostCommands,
    Hunk,
    KeyCopy,
    SwitchCommands,
)
from . import configured_faults, multicast_fixes, peer_fix
from .change import propose, with_tested_steps
from .presentation.content import CaseFix, FixStep
from .proposals import ChosenFix, Proposal, describe_nodes, group_by_nodes
from .ranking import Ranking, Selection
from .reading import Reading
from .recommendation import causes_to_fix
from .simulation import Simulation
from .site_needs import SiteNeeds, describe_needs
from .translations import remaining_translations

_FIRST_LINK = "link0"
_IMPAIRS_NEED = "according to the files, this fix impairs other traffic; rehearse it to see which"


def create_ranking(site: Site, reading: Reading, *, may_search: bool) -> Ranking:
    """Return the ranking for a site. It evaluates the needs only if a search is allowed and possible."""
    if may_search:
        symptom = observe(reading.facts)
        isolated = [node for node, view in symptom.views.items() if view.count == 1 and not symptom.is_past]
        with suppress(HarnessError):  # There is no cluster, or the model has already reported the error.
            site.check()
            return Ranking(site, SiteNeeds(site, reading.facts.all(Interface), isolated))
    return Ranking(site, None)


def choose_fix(
    diagnosed: Sequence[Proposal],
    ranking: Ranking,
    reading: Reading,
    simulation: Simulation,
    others: Sequence[Proposal] = (),
) -> tuple[ChosenFix | None, list[ModelFinding]]:
    """Return the fix, and the faults that the files have according to the parts of the fix.

    ``diagnosed`` holds the proposals for the diagnosed causes, starting with those that were tested.
    The ``others`` are used only if they restore a need.
    """
    causes = causes_to_fix(reading)
    if ranking.needs is not None:
        diagnosed = peer_fix.with_usual_copies(diagnosed, ranking.site, reading)
        diagnosed = [*multicast_fixes.corrected_querier_hooks(ranking.needs, causes), *diagnosed]
    diagnosed = [*diagnosed, *peer_fix.name_proposals(causes, ranking.site)]
    selection = _search(diagnosed, others, ranking, reading, simulation)
    for_first = [proposal for proposal in diagnosed if causes and causes[0] in proposal.causes]
    is_open = bool(for_first) and not _covers(selection, causes[0], ranking)
    if is_open and (for_first[0].fix.is_verified or not selection.effect.diagnosed):
        # The first cause is more important than a fix that can be written.
        selection = _with_all_commands(for_first[0], selection, diagnosed, ranking)
    if not selection.parts:
        return None, []
    selection = _as_verified_proposal(selection, diagnosed, ranking)
    completed = _with_blocked_needs(selection, ranking)
    fix = _describe(completed, selection.parts, causes, ranking)
    translations = remaining_translations(fix.change, reading, ranking.site)
    fix = replace(fix, remaining=(*fix.remaining, *translations))
    if for_first and for_first[0].fix.is_verified and not fix.is_verified:
        fix = _with_manual_alternative(fix, for_first[0], ranking)
    findings = list(_implied_faults(selection, fix, ranking))
    if ranking.needs is None or fix.change.is_manual:
        fix = _with_start_advice(fix, reading, causes)
    else:
        fix = _with_starts(fix, ranking.needs, ranking.site)
    chosen = ChosenFix(report=fix, parts=completed.parts)
    return multicast_fixes.with_unknown_querier(chosen, diagnosed, simulation), findings


def _with_manual_alternative(fix: CaseFix, verified: Proposal, ranking: Ranking) -> CaseFix:
    """Add a note if a verified fix was passed over because it cannot be written."""
    obstacles = ranking.evaluate([verified]).change.obstacles
    if not obstacles or fix.change.obstacles:
        return fix
    note = f"the {verified.fix.tested_in} has verified another fix, which cannot be written: {obstacles[0]}"
    return replace(fix, notes=(note, *fix.notes))


def _with_blocked_needs(selection: Selection, ranking: Ranking) -> Selection:
    """Add firewall rules for the other needs that a rule still blocks after corosync is exempt from it."""
    effect = selection.effect
    if ranking.needs is None or effect.end is None or not (effect.blocked or effect.unmet):
        return selection
    titles, edits = [], []
    for title, edit in open_blocked_needs(ranking.needs.site, ranking.needs.state, effect.end):
        if edit.device in selection.devices or edit.lasting_path:
            titles.append(title)
            edits.append(edit)
    if not edits:
        return selection
    text = f"allow {join_names(list(dict.fromkeys(titles)))}, which the same firewall rule blocks"
    steps = tuple(FixStep.on_host(edit, text) for edit in edits)
    fix = replace(propose(text, edits).fix, steps=steps)
    completed = ranking.evaluate((*selection.parts, Proposal(fix=fix)))
    return completed if completed.effect.restored > effect.restored else selection


def _as_verified_proposal(selection: Selection, diagnosed: Sequence[Proposal], ranking: Ranking) -> Selection:
    """Replace the parts of a selection with a verified proposal that results in the same edits, if any."""
    if len(selection.parts) == 1 and selection.parts[0].fix.is_verified:
        return selection
    edits = selection.change.edits
    for proposal in diagnosed:
        if proposal.fix.is_verified:
            verified = ranking.evaluate([proposal])
            own = verified.change.edits
            if len(own) == len(edits) and all(edit in edits for edit in own):
                return verified
    return selection


def _search(
    diagnosed: Sequence[Proposal],
    others: Sequence[Proposal],
    ranking: Ranking,
    reading: Reading,
    simulation: Simulation,
) -> Selection:
    """Return the best selection that can be written. Slow searches and workarounds are tried last."""
    needs = ranking.needs
    if needs is None:
        return _add_remedies(Selection(), diagnosed, ranking)
    proposals = [*diagnosed, *others]
    if needs.unmet:
        proposals += configured_faults.host_proposals(needs, reading)
        proposals += configured_faults.trunk_proposals(reading)
        proposals += peer_fix.peer_proposals(needs)
    selection = ranking.extend(_live_repair(diagnosed, ranking), proposals)
    selection = ranking.extend(_add_remedies(selection, diagnosed, ranking), proposals)
    further = configured_faults.further_proposals(needs, simulation, reading)
    while ranking.leaves_needs(selection) and (proposal := next(further, None)):
        selection = ranking.extend(selection, [proposal])

    open_causes = [cause for cause in causes_to_fix(reading) if not _covers(selection, cause, ranking)]
    for querier in multicast_fixes.switch_queriers(needs, open_causes, simulation):
        if (extended := ranking.evaluate((*selection.parts, querier))).is_usable:
            return extended
    for workaround in multicast_fixes.workarounds(needs, open_causes, diagnosed):
        extended = ranking.evaluate(
            (*selection.parts, multicast_fixes.with_preferred_fix(workaround, diagnosed))
        )
        if extended.is_usable and not any(need.name == _FIRST_LINK for need in extended.effect.unmet):
            return extended
    return selection


def _live_repair(diagnosed: Sequence[Proposal], ranking: Ranking) -> Selection:
    """Return the replica's fix if it corrects the running state, or else an empty selection.

    The needs are evaluated on the files, so they would prefer a smaller fix that leaves such a fault.
    """
    tested = ranking.evaluate([proposal for proposal in diagnosed if proposal.fix.tested_in == "replica"])
    is_live = any(isinstance(edit, FilePatch) and edit.path == LIVE_NETWORK for edit in tested.change.edits)
    return tested if is_live and tested.is_usable else Selection()


def _add_remedies(selection: Selection, remedies: Sequence[Proposal], ranking: Ranking) -> Selection:
    """Add a remedy for each cause that a selection leaves, even if the needs do not show its effect."""
    for remedy in remedies:
        is_redundant = bool(remedy.causes) and all(_claims(selection, cause) for cause in remedy.causes)
        if is_redundant or remedy.fix.change.is_manual:
            continue
        own = ranking.evaluate([remedy]).effect.diagnosed
        if own and own <= selection.effect.diagnosed:
            continue
        extended = ranking.evaluate((*selection.parts, remedy))
        is_covered = bool(remedy.causes) and all(_covers(selection, each, ranking) for each in remedy.causes)
        # Another change has removed the cause, unless this remedy concerns a further file.
        if extended.is_usable and not (is_covered and _targets(extended) == _targets(selection)):
            selection = extended
    return selection


def _targets(selection: Selection) -> set[object]:
    """Return the files that a selection edits, and its edits of keys and of foreign devices."""
    targets: set[object] = set()
    for edit in selection.change.edits:
        if isinstance(edit, FilePatch | SwitchCommands):
            targets.add(edit.file)
        elif isinstance(edit, KeyCopy | AddressRemoval):
            targets.add(edit)
    return targets


def _claims(selection: Selection, cause: Cause) -> bool:
    """Return whether a part of a selection is meant to remove a cause."""
    return any(cause in part.causes for part in selection.parts)


def _covers(selection: Selection, cause: Cause, ranking: Ranking) -> bool:
    """Return whether a selection is meant to remove a cause, or restores the needs that the cause breaks."""
    if _claims(selection, cause):
        return True
    if not selection.effect.diagnosed:
        return False
    if any(edit.device in cause.devices for edit in selection.change.edits):
        return True
    is_shown_by_needs = cause.key in MODELLED_CAUSES or cause.kind.level is not Level.CAUSE or not cause.sites
    return is_shown_by_needs and not ranking.leaves_needs(selection)


def _with_all_commands(
    first: Proposal, selection: Selection, diagnosed: Sequence[Proposal], ranking: Ranking
) -> Selection:
    """Put the proposal for the first cause in front, and add the commands for the other causes.

    A verified proposal stays alone, because it is verified only in that form.
    """
    if first.fix.is_verified:
        return ranking.evaluate([first])
    parts = [first, *selection.parts]
    for proposal in diagnosed:
        is_open = not any(cause in part.causes for part in parts for cause in proposal.causes)
        if is_open and proposal.fix.steps:
            parts.append(proposal)
    return ranking.evaluate(parts)


def _describe(
    selection: Selection, repairs: Sequence[Proposal], causes: Sequence[Cause], ranking: Ranking
) -> CaseFix:
    """Return a selection as one fix.

    It is verified only if a simulation has run all its ``repairs``, and it leaves no need broken or impaired.
    Any further part only accepts other traffic than corosync's, so the needs suffice to evaluate it.
    """
    fixes = [part.fix for part in selection.parts]
    steps: list[FixStep] = []
    notes: list[str] = []
    remaining: list[str] = []
    for fix in fixes:
        steps += fix.steps
        notes += fix.notes
        remaining += fix.remaining
    for cause in causes:
        is_listed = any(text.endswith(cause.kind.remedy) for text in remaining)
        if not is_listed and not _covers(selection, cause, ranking):
            remaining.append(f"{cause.title}; to fix it, {cause.kind.remedy}")
    if len(repairs) > 1:
        notes += (
            f"the {fix.tested_in} has verified only this part: {fix.text}" for fix in fixes if fix.is_verified
        )
    broken = [need for need in selection.effect.unmet if need.health is Health.BROKEN]
    if ranking.needs is not None and selection.effect.diagnosed:
        if not all(part.causes for part in repairs):
            notes.append(_describe_restored(selection, ranking.needs))
        remaining += (describe_needs([need]) for need in broken)
    for need in selection.effect.blocked:
        advice = f"if this is intended, use --ignore-need {need.name}"
        notes.append(f"even after this fix, {describe_needs([need])}; {advice}")
        broken.append(need)
    if selection.effect.impairs_need:
        notes.append(_IMPAIRS_NEED)
    meets_needs = not selection.effect.impairs_need and all(need.is_guess for need in broken)
    nodes = list(ranking.needs.state.files) if ranking.needs else []
    clauses = [_clause(part, ranking) for part in selection.parts]
    combined = CaseFix(
        text="; also ".join(group_by_nodes(clauses, nodes)),
        is_verified=len(repairs) == 1 and fixes[0].is_verified and meets_needs,
        tested_in=fixes[0].tested_in,
        steps=tuple(steps),
        notes=tuple(dict.fromkeys(notes)),
        remaining=tuple(dict.fromkeys(remaining)),
    )
    return with_tested_steps(combined, selection.change)


def _clause(part: Proposal, ranking: Ranking) -> str:
    """Describe a part of a fix. If its commands have become a patch, describe the settings of that patch."""
    if not all(isinstance(edit, HostCommands) for edit in part.fix.change.edits):
        return part.fix.text
    applied = ranking.evaluate([part]).change
    summaries = [edit.summary for edit in applied.edits if isinstance(edit, HostCommands)]
    if summaries and all(summaries):
        return ", and ".join(summaries)
    match applied.edits:
        # The fix corrects one line. For example, the addition of an address replaces a mistyped address.
        case (HostCommands(), FilePatch(hunks=(Hunk(removed=(_,)),)) as patch):
            return f"{describe_patches([patch])} on {patch.device}"
    return part.fix.text


def _describe_restored(selection: Selection, needs: SiteNeeds) -> str:
    failure = describe_needs(needs.improved_by(selection.effect))
    return f"according to the files, {failure}; this no longer applies after the change"


def _implied_faults(selection: Selection, fix: CaseFix, ranking: Ranking) -> Iterator[ModelFinding]:
    """Yield the faults that the parts of a fix correct at their origin."""
    for part in selection.parts:
        if ranking.needs is not None and selection.effect.diagnosed and not part.causes:
            yield ModelFinding(
                cause=UNCLASSIFIED,
                text=_describe_restored(selection, ranking.needs),
                is_confirmed=False,
                sites=(part.origin,) if part.origin else (),
                remedy=fix.text,
            )
        else:
            yield from (finding for finding in part.findings if finding.text)


def _with_start_advice(fix: CaseFix, reading: Reading, covered: Sequence[Cause]) -> CaseFix:
    """Add the start of a stopped corosync to the text of a fix that has no such step."""
    for cause in reading.assessment.faults:
        if cause.commands == (START_COROSYNC,) and cause not in covered:
            nodes = join_names(cause.devices) or "the stopped node"
            return replace(fix, text=f"{fix.text}; then run `{START_COROSYNC}` on {nodes}")
    return fix


def _with_starts(fix: CaseFix, needs: SiteNeeds, site: Site) -> CaseFix:
    """Add the start of corosync on the nodes on which it has stopped."""
    if not site.stopped_hosts:
        return fix
    state = needs.state
    started = {step.device for step in fix.steps if START_COROSYNC in step.commands}
    running = with_daemons(state, site).running
    stopped = [node for node in state.files if node not in running and node not in started]
    if not stopped:
        return fix
    edits = [HostCommands(device=node, commands=(START_COROSYNC,)) for node in stopped]
    steps = [FixStep.on_host(edit, "start corosync") for edit in edits]
    return replace(
        fix,
        text=f"{fix.text}; then start corosync on {describe_nodes(stopped, state.files)}",
        steps=(*fix.steps, *steps),
        change=replace(fix.change, edits=(*fix.change.edits, *edits)),
    )
