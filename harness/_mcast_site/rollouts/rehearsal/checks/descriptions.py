"""Describe in words what a check of a runbook tests, and what it must print."""

from collections.abc import Iterator, Mapping

from _mcast.text import count
from _mcast_site.changes.needs.assessment import NeedResult
from _mcast_site.changes.needs.catalogue import QUORUM
from _mcast_site.model.devices import STANDARD_MTU
from _mcast_site.rollouts.procedures.instructions import requirements
from _mcast_site.rollouts.procedures.instructions.model import CommandBlock, CommandKind


def describe_check(block: CommandBlock, needs: Mapping[str, NeedResult]) -> Iterator[str]:
    """Yield the lines that introduce a block. A block that tests nothing has none."""
    if block.kind is CommandKind.MANUAL:  # It consists of sentences already.
        return
    facts = list(dict.fromkeys(_fact(requirement, needs) for requirement in block.requirements))
    if len(facts) == 1:
        yield f"This tests that {facts[0]}."
    elif facts:
        yield "This tests that:"
        yield from (f"  - {fact}" for fact in facts)
    if facts and block.kind is CommandKind.SHELL:
        yield "It must print OK." if block.body else "It must exit with status 0."


def _fact(required: requirements.Requirement, needs: Mapping[str, NeedResult]) -> str:  # noqa: PLR0911  one for each kind
    match required:
        case requirements.VotesRequirement():
            quorum = "quorum and " if required.needs_quorum else ""
            return f"{required.command} shows {quorum}at least {count(required.total, 'vote')}"
        case requirements.PingRequirement():
            size = f" with an MTU of {required.mtu}" if required.mtu > STANDARD_MTU else ""
            return f"{required.peer} is reachable at {required.address}{size}"
        case requirements.QueryRequirement():
            return f"{required.interface} receives IGMP queries"
        case requirements.NeedRequirement(name=name):
            title = needs[name].title if name in needs else name
            return "the cluster delivers messages" if name == QUORUM else f"{title} works"
        case requirements.CardRequirement():
            return f"{required.name} is {'an active' if required.must_forward else 'a working'} bond member"
        case requirements.PortRequirement():
            return f"{required.title} {'forwards frames' if required.must_forward else 'is up'}"
        case requirements.SnoopingRequirement():
            return f"the switch knows {required.group or 'a querier'} in VLAN {required.vlan}"
        case requirements.DaemonRequirement():
            return "corosync runs with its configuration" if required.is_running else "corosync has stopped"
        case requirements.ReadBackRequirement():
            return "the change has taken effect"
