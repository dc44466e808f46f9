"""Propose the model's fix, and the remedies that the rules supply for the diagnosed causes."""

from collections.abc import Iterator, Sequence
from dataclasses import replace

from _mcast.assumptions import Assumption
from _mcast.verdict import Claim, Context, decide
from ..diagnosis.cause_types import Cause
from ..diagnosis.fact_index import FactIndex
from ..diagnosis.topics.firewall.firewall_advice import advise
from ..diagnosis.topics.firewall.flows import HostFlow, filtered_flows
from ..diagnosis.topics.hosts.identities import STATIC_STATES, find_mac_owner
from ..diagnosis.topics.ports.status_findings import failed_ports
from ..emit.port_recovery import enable_commands, recovery_commands
from ..facts.disable_reasons import DISABLE_REASONS
from ..facts.host_filters import HostFilter
from ..facts.hosts import Interface, KeyFingerprint, Neighbour
from ..facts.names import join_names
from ..facts.switch_state import PortState
from ..ingest.cluster_inputs.auth_keys import key_source
from ..model.changes import (
    START_COROSYNC,
    AddressRemoval,
    HostCommands,
    KeyCopy,
    ManualEdit,
    SiteChange,
    SiteEdit,
)
from ..model.openings import FRONT_END_PROGRAMS
from ..search.fix.model import CandidateChange
from .filtered_network import FILTERED_KEY
from .presentation.content import CaseFix, FixStep
from .proposals import Proposal, group_by_nodes
from .reading import Reading
from .repair import Repair
from .simulation import Simulation

_NOT_REPRODUCED = (
    "this fix removes a failure that the model predicts, but was not tested on an observed symptom"
)
_DIRECT_RULE = (
    "in the model, a rule that accepts this traffic removes the failure; the firewall's front end would "
    "discard such a rule, so this fix changes the front end instead"
)


def causes_to_fix(reading: Reading) -> list[Cause]:
    """Return the first cause and the other probable faults.

    A corosync that has stopped beside another fault is omitted, because every fix ends by starting it.
    """
    if not reading.faults:
        return []
    first = reading.faults[0]
    causes = [first, *(cause for cause in reading.assessment.faults if cause != first)]
    return [cause for cause in causes if cause.commands != (START_COROSYNC,)] or causes


def diagnosed_proposals(reading: Reading, simulation: Simulation) -> list[Proposal]:
    """Return the model's fix if it removes a diagnosed cause, and the remedy of each cause, best first."""
    causes, repair = causes_to_fix(reading), simulation.repair
    nodes = [node.name for node in reading.assessment.traffic.nodes]
    repaired = [cause for cause in causes if repair is not None and repair.removes(cause.key)]
    commands = [_host_commands(cause, reading) for cause in causes]
    is_managed = bool(repaired) and repaired == causes[:1] and _uses_front_end(commands[0])
    proposals = []
    for cause, edits in zip(causes, commands, strict=True):
        remedy = _key_remedy(cause, reading) or _duplicate_remedy(cause, reading) or _remedy(cause, edits)
        remedy = replace(remedy, steps=remedy.steps or tuple(port_steps(cause, reading.facts)))
        moves: tuple[CandidateChange, ...] = ()
        if repair is not None and is_managed and cause in repaired:
            remedy, moves = replace(remedy, notes=(_DIRECT_RULE,)), repair.changes
        elif simulation.filtered is not None and cause.key == FILTERED_KEY:
            moves = (simulation.filtered.unicast,)
        proposals.append(Proposal(fix=remedy, causes=(cause,), moves=moves))
    if repair is None or not repaired or is_managed:
        return proposals

    fix = _modelled_fix(repair, repaired, simulation)
    clauses = group_by_nodes((change.text for change in repair.changes), nodes)
    is_verified = fix.is_verified and causes[0] in repaired
    fix = replace(fix, text=", and ".join(clauses) or fix.text, is_verified=is_verified)
    modelled = Proposal(fix=fix, causes=tuple(repaired), moves=repair.changes)
    # A setting of corosync changes every node, whereas the remedy corrects the host that is at fault.
    has_remedy = all(commands[causes.index(cause)] for cause in repaired)
    return [*proposals, modelled] if repair.only_adapts_cluster and has_remedy else [modelled, *proposals]


def port_steps(cause: Cause, facts: FactIndex) -> Iterator[FixStep]:
    """Yield the commands that enable the ports of a cause, if their switches show them as disabled."""
    for failed in facts.derived(failed_ports):
        platform, port = failed.switch.platform, failed.port.port
        if failed.port.site not in cause.sites:
            continue
        if failed.state is PortState.ERROR_DISABLED:
            reason = next(
                (report.reason for report in failed.reports if report.reason in DISABLE_REASONS), ""
            )
            commands = recovery_commands(platform, port, reason)
        elif failed.state is PortState.SHUT_DOWN:
            commands = enable_commands(platform, port)
        else:
            continue
        yield FixStep(device=failed.switch.name, text=f"enable {port}", commands=commands)


def _modelled_fix(repair: Repair, repaired: Sequence[Cause], simulation: Simulation) -> CaseFix:
    """Return the model's fix, with a note for each doubt that prevents its verification."""
    fix = repair.fix
    doubts: list[Assumption | str] = []
    if not simulation.reproduction.is_reproduced:
        doubts.append(_NOT_REPRODUCED)
    doubts += simulation.assumptions
    decision = decide((), doubts, Context(Claim.DIAGNOSIS))
    return replace(
        fix,
        is_verified=fix.is_verified and decision.is_passed,
        notes=(*map(_describe_doubt, decision.doubts), *fix.notes),
        remaining=(*fix.remaining, *_unrepaired_hosts(repair, repaired)),
    )


def _describe_doubt(doubt: Assumption | str) -> str:
    if isinstance(doubt, Assumption):
        return f"the fix is not verified, because it depends on an assumption: {doubt.reason}"
    return doubt


def _host_commands(cause: Cause, reading: Reading) -> list[HostCommands]:
    """Return the commands that remove a cause on each of its hosts, as far as the rules know them."""
    by_host = {host: (commands, undo) for host, commands, undo in cause.host_commands}
    # A rule supplies no commands for a filter that several hosts have, because it names no single site.
    flows: dict[str, list[HostFlow]] = {}
    if cause.key.startswith("host-firewall-"):
        for evidence in cause.supports:
            for fact in evidence.facts:
                if isinstance(fact, HostFilter) and fact.where and fact.where not in by_host:
                    flows.setdefault(fact.where, []).extend(filtered_flows(reading.facts, fact))
    for host, blocked in flows.items():
        advice = advise(reading.facts, host, blocked)
        by_host[host] = advice.commands, advice.undo
    edits = [
        HostCommands(device=host, commands=commands, undo=undo) for host, (commands, undo) in by_host.items()
    ]
    return [edit for edit in edits if edit.commands]


def _uses_front_end(edits: Sequence[HostCommands]) -> bool:
    """Return whether some commands change a firewall front end, whose rules the model edits directly."""
    return any(command.split()[0] in FRONT_END_PROGRAMS for edit in edits for command in edit.commands)


def _unrepaired_hosts(repair: Repair, causes: Sequence[Cause]) -> Iterator[str]:
    """Name the hosts that have a fault which the model's fix removes only on other hosts."""
    for cause in causes:
        changed = {site.host for keys, sites in repair.causes if cause.key in keys for site in sites}
        # A change on a switch can repair a fault that the evidence locates at any of its hosts.
        if changed and "" not in changed:
            yield from _on_other_hosts(cause, changed)


def _key_remedy(cause: Cause, reading: Reading) -> CaseFix | None:
    """Return the copies of the usual key, or None unless a cause is a differing key."""
    hosts: set[str] = set()
    for evidence in cause.supports:
        # The evidence lists the differing key first, and then the keys of the majority.
        hosts.update(fact.where for fact in evidence.facts[:1] if isinstance(fact, KeyFingerprint))
    members = reading.material.inputs.members
    copies = [KeyCopy(device=host, source=key_source(members, host)) for host in sorted(hosts)]
    if not copies or not all(copy.source for copy in copies):
        return None
    clauses = (f"copy corosync's authkey from {copy.source} to {copy.device}" for copy in copies)
    text = f"{join_names(clauses)}, and restart corosync there"
    return CaseFix(text=text, is_verified=False, change=SiteChange(edits=tuple(copies)))


def _duplicate_remedy(cause: Cause, reading: Reading) -> CaseFix | None:
    """Return the removal of ring addresses from foreign devices, or None if a cause concerns the nodes."""
    if cause.key != "duplicate-address":
        return None
    clauses: dict[AddressRemoval, str] = {}
    for evidence in cause.supports:
        match evidence.facts:
            case (Neighbour() as entry, Interface() as rightful, *_) if entry.state not in STATIC_STATES:
                owner = find_mac_owner(reading.facts, entry.mac)
            case _:
                return None
        if owner is not None and not owner.guest:
            return None
        removal = AddressRemoval(device=rightful.where, address=entry.address, mac=entry.mac)
        device = "the other device" if owner is None else owner.describe()
        clauses[removal] = f"remove {entry.address} from {device}, whose MAC address is {entry.mac}"
    change = SiteChange(edits=tuple(clauses))
    return CaseFix(text=", and ".join(clauses.values()), is_verified=False, change=change)


def _remedy(cause: Cause, on_hosts: Sequence[HostCommands]) -> CaseFix:
    """Return the general remedy of a cause, with the commands that its rules supply."""
    text = cause.kind.remedy
    commands = on_hosts[0].commands if on_hosts else cause.commands
    if not commands:
        manual = ManualEdit(device="", text=text)
        return CaseFix(text=text, is_verified=False, change=SiteChange(edits=(manual,)))
    summary, _, details = text.partition(": ")
    if commands[0] in details:  # The steps list the commands.
        text = summary
    edits: list[SiteEdit] = list(on_hosts)
    steps = [FixStep.on_host(edit, text) for edit in on_hosts]
    if not on_hosts:
        device = next(iter(cause.devices), "")
        edits.append(ManualEdit(device=device, text=text))
        steps.append(FixStep(device=device, text=text, commands=cause.commands, undo=cause.undo))
    return CaseFix(
        change=SiteChange(edits=tuple(edits)),
        text=text,
        is_verified=False,
        steps=tuple(steps),
        remaining=tuple(_on_other_hosts(cause, {step.device for step in steps})),
    )


def _on_other_hosts(cause: Cause, changed: set[str]) -> Iterator[str]:
    if hosts := [site.host for site in cause.sites if site.host and site.host not in changed]:
        yield f"the same fault ({cause.key}) on {join_names(dict.fromkeys(hosts))}"
