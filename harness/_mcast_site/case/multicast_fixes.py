"""Propose fixes for lost multicast: a querier on a switch or on the nodes, and a unicast transport."""

from collections.abc import Collection, Iterator, Sequence
from contextlib import suppress
from dataclasses import replace

from _mcast.reporting.diagram.model import GUESSED_PROFILE
from ..changes.needs.lost_multicast import shows_lost_multicast
from ..changes.needs.state import SiteState, link_addresses
from ..changes.planned.files import NoPatchError, PlannedFiles
from ..changes.planned.unicast import change_transport, unicast_transports
from ..diagnosis.cause_types import Cause, FaultSite, Level
from ..diagnosis.ranking import cited_facts
from ..diagnosis.topics.simulation import QUERIER_CAUSES
from ..facts.snooping import FailedQuerierHook
from ..ingest.draft.hosts.uplinks import uplink_at
from ..model.changes import HostCommands
from ..search.fix.model import CandidateChange, Risk
from .change import propose
from .filtered_network import FILTERED_KEY
from .presentation.content import FixStep
from .proposals import ChosenFix, Proposal, describe_nodes
from .repair import untested_queriers
from .simulation import Simulation
from .site_needs import SiteNeeds

_ON_SWITCHES = (*QUERIER_CAUSES, "port-filters-igmp", "port-filters-multicast")
_NO_QUERIER = ("snooping-without-querier", "querier-in-other-vlan")
_HYPOTHESIS = "replica-hypothesis"
_QUERIER_OPTIONS = (("mcast_router", 2, 1), ("mcast_query_use_ifaddr", 1, 0), ("mcast_querier", 1, 0))
"""Each option, its new value and its default. A host ignores its own queries, so it needs mcast_router."""
_FLOODS = (
    "the model delivers this multicast without a querier, so it cannot test the fix; "
    "if the fault persists, change corosync to a unicast transport"
)
_RESTART = "nodes with different transports cannot communicate until corosync has restarted on all of them"


def switch_queriers(needs: SiteNeeds, causes: Sequence[Cause], simulation: Simulation) -> Iterator[Proposal]:
    """Yield a querier on each switch, if only the evidence shows that the cluster needs one."""
    lacking = tuple(cause for cause in causes if cause.key in _NO_QUERIER and not cause.doubtful)
    if not lacking or needs.unmet or simulation.forecast is None:
        return
    for repair in untested_queriers(simulation.forecast):
        fix = replace(repair.fix, is_verified=False, notes=(_FLOODS, *repair.fix.notes))
        yield Proposal(fix=fix, causes=lacking)


def corrected_querier_hooks(needs: SiteNeeds, causes: Sequence[Cause]) -> Iterator[Proposal]:
    """Yield the querier that some nodes were meant to have. Its patch replaces their failing hooks."""
    text = "replace the failing line with a querier on the bridge"
    for cause in causes:
        hosts = sorted({fact.where for fact in cited_facts(cause) if isinstance(fact, FailedQuerierHook)})
        for proposal in _bridge_queriers(needs.state, hosts, text):
            yield replace(proposal, causes=(cause,), origin=FaultSite(host=hosts[0]))


def workarounds(
    needs: SiteNeeds, causes: Sequence[Cause], diagnosed: Sequence[Proposal] = ()
) -> Iterator[Proposal]:
    """Yield the workarounds for those of some causes that stop multicast in the network, best first.

    Another transport stops the whole cluster. It is therefore not offered if the model has shown that one of
    the ``diagnosed`` proposals repairs a switch, even if the user has to make that change manually.
    """
    state = needs.state
    # A symptom or a hypothesis counts only if the archives show that nothing but multicast is lost.
    is_observed = shows_lost_multicast(state, needs.site)
    avoided = []
    for cause in causes:
        is_vague = cause.kind.level is not Level.CAUSE or cause.key == _HYPOTHESIS
        if cause.key in (*_ON_SWITCHES, FILTERED_KEY) or (is_vague and is_observed):
            avoided.append(cause)
    if not avoided or not state.config.transport.needs_multicast:
        return
    proposals: list[Proposal] = []
    if needs.unmet:  # Otherwise, the needs cannot show whether a querier helps.
        proposals += _bridge_queriers(state, state.files, "enable the querier of the bridge")
    on_switches = [cause for cause in avoided if cause.key in _ON_SWITCHES]
    has_repair = any(each.moves and cause in each.causes for each in diagnosed for cause in on_switches)
    if not has_repair and (needs.unmet or is_observed or avoided[0].key == FILTERED_KEY):
        proposals += _transports(needs)
    for proposal in proposals:
        yield replace(proposal, causes=tuple(avoided))


def with_preferred_fix(workaround: Proposal, diagnosed: Sequence[Proposal]) -> Proposal:
    """Add a note about the change to a switch that would make a workaround unnecessary, if there is one."""
    on_switches = [cause for cause in workaround.causes if cause.key in _ON_SWITCHES]
    for proposal in diagnosed:
        if any(cause in proposal.causes for cause in on_switches):
            commands = "; ".join(line.strip() for step in proposal.fix.steps for line in step.commands)
            note = f"this fix is a workaround; if you can configure the switch, {proposal.fix.text} instead"
            notes = (f"{note} ({commands})" if commands else note, *workaround.fix.notes)
            return replace(workaround, fix=replace(workaround.fix, notes=notes))
    return workaround


def with_unknown_querier(fix: ChosenFix, diagnosed: Sequence[Proposal], simulation: Simulation) -> ChosenFix:
    """Prefer a querier on an unknown switch that is assumed to snoop. Another transport remains a workaround.

    The querier cannot be written as files, but a scenario can enable it on the switch's placeholder.
    """
    (part, *others), plan = fix.parts, simulation.plan
    if others or plan is None or simulation.snooped is None:
        return fix
    switches = dict.fromkeys(switch.chassis for switch in plan.switches if switch.profile == GUESSED_PROFILE)
    changes = tuple((("network", "switches", name, "querier"), "on") for name in switches)
    move = CandidateChange(text="enable a querier", risk=Risk.NONE, changes=changes)
    for proposal in diagnosed:
        is_querier = any(cause.key in _NO_QUERIER and cause in part.causes for cause in proposal.causes)
        if is_querier and proposal is part and fix.change.is_manual:
            return replace(fix, parts=(replace(part, moves=(move,)),))
        if is_querier and part.changes_transport:
            note = f"if you cannot configure the switch, {part.fix.text}; --write-fix writes that workaround"
            report = replace(proposal.fix, notes=(note,), remaining=fix.report.remaining)
            return ChosenFix(report=report, parts=(replace(proposal, moves=(move,)),), workaround=fix.change)
    return fix


def _bridge_queriers(state: SiteState, nodes: Collection[str], text: str) -> Iterator[Proposal]:
    """Yield a querier on the bridge below the ring address of each of some nodes."""
    edits = []
    for node, config in state.files.items():
        configuration, address = state.hosts[node].configuration, link_addresses(config, node).get(0)
        uplink = uplink_at([configuration], str(address)) if configuration and address else None
        if node in nodes and uplink is not None and uplink.bridge is not None:
            start = f"ip link set dev {uplink.bridge.name} type bridge"
            # A bridge sends no queries while its snooping is disabled.
            commands, undo = [f"{start} mcast_snooping 1"], []
            for option, value, default in _QUERIER_OPTIONS:
                commands.append(f"{start} {option} {value}")
                undo.append(f"{start} {option} {default}")
            edits.append(HostCommands(device=node, commands=tuple(commands), undo=tuple(reversed(undo))))
    if not edits:
        return
    proposal = propose(f"{text} on {describe_nodes([edit.device for edit in edits], state.files)}", edits)
    steps = (FixStep.on_host(edit, text) for edit in edits)
    yield replace(proposal, fix=replace(proposal.fix, steps=tuple(steps)))


def _transports(needs: SiteNeeds) -> Iterator[Proposal]:
    state = needs.state
    for transport in unicast_transports(needs.site, state.config):
        files = PlannedFiles(needs.site)
        with suppress(NoPatchError):
            change_transport(files, state.config, transport)
            nodes = describe_nodes(state.files, state.files)
            proposal = propose(
                f"change corosync to the unicast transport {transport} on {nodes}", files.patches()
            )
            yield replace(proposal, fix=replace(proposal.fix, notes=(_RESTART,)), changes_transport=True)
