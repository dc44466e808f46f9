"""Assumptions about rare modes of Linux bridges, bonds and hosts that the plan does not reproduce."""

from collections.abc import Iterator

from ..assumptions import Assumption, AssumptionCode
from ..scenario.loader import LoadedVariant
from ..scenario.sections.bonds import BondMode
from .resolve.device_names import chassis_of
from .resolve.names import Names
from .snooping_settings import snooping_configurations
from .topology.native_trees import linux_bridges_with_stp
from .types.bonds import PlanBond
from .types.model import Cast, ExpectQueries, Plan, PlanStream
from .workloads.probe_replies import all_reply_streams

_TREE_QUERIES = (
    "a real Linux bridge such as {} restarts its queries with each BPDU from the root; a lab reproduces this "
    'only with "native: on", and the model only if "spanning_tree" follows the "stp" timers'
)
_BALANCED_MULTICAST = (
    "the balance-alb bond of {} is assumed to send multicast and MLD on its active member, but Linux uses "
    "all members, which can duplicate datagrams and move memberships to a standby member"
)
_OTHER_PATH = (
    "the {mode} bond of {owner} is assumed to use only its active member, but Linux also sends through the "
    "switches of the other members, whose paths this step can affect"
)


def kernel_assumptions(variant: LoadedVariant, plan: Plan, names: Names) -> Iterator[Assumption]:
    """Yield the assumptions about Linux devices whose real behaviour can reverse a verdict."""
    multicast = [item for item in (*plan.streams, *all_reply_streams(plan)) if item.cast is Cast.MULTICAST]
    if not plan.native_trees:
        with_stp = linux_bridges_with_stp(variant.scenario.network, names, plan.switches)
        yield from _tree_queries(plan, with_stp, has_multicast=bool(multicast))
    for bond in plan.bonds:
        if bond.options.mode == BondMode.BALANCE_ALB:
            yield from _balanced_multicast(plan, bond, multicast)
        if bond.options.mode in {BondMode.BALANCE_TLB, BondMode.BALANCE_ALB}:
            yield from _standby_paths(plan, bond)


def _tree_queries(plan: Plan, with_stp: set[str], *, has_multicast: bool) -> Iterator[Assumption]:
    """Yield an assumption for each querying Linux bridge that takes part in a computed spanning tree."""
    counts_queries = any(isinstance(item, ExpectQueries) for item in plan.expectations)
    if not counts_queries and not (has_multicast and plan.actions):
        return
    in_tree = with_stp & {chassis_of(device) for link in plan.links for device, _ in (link.a, link.b)}
    in_tree.update(chassis_of(end.device) for action in plan.actions for end in action.blocked_ends)
    for name, config in snooping_configurations(plan):
        if config.is_linux_bridge and config.effective_querier() and chassis_of(name) in in_tree:
            yield AssumptionCode.RANDOM_OUTCOME.assumption(
                file=str(plan.file), reason=_TREE_QUERIES.format(chassis_of(name)), cause="bridge-timer"
            )


def _balanced_multicast(plan: Plan, bond: PlanBond, multicast: list[PlanStream]) -> Iterator[Assumption]:
    """Yield the assumptions about the multicast that a balance-alb bond sends on its standby members.

    The driver exempts only broadcasts and IGMP (bond_xmit_alb_slave_get).
    """
    is_bridge = any(switch.name == bond.end.device for switch in plan.switches)
    for stream in multicast:
        reports = stream.group.version == 6 and bond.end.device in stream.receivers
        if is_bridge or reports or bond.end.device in stream.senders:
            reason = _BALANCED_MULTICAST.format(bond.owner)
            yield AssumptionCode.HOST_BOND.assumption(file=str(plan.file), reason=reason)


def _standby_paths(plan: Plan, bond: PlanBond) -> Iterator[Assumption]:
    """Yield an assumption for the first step that can affect the paths of a bond's standby members."""
    switches = {link.b[0] for link in plan.links if link.a[0] == bond.far_end.device}
    if len(switches) < 2:
        return
    transit = {link.a for link in plan.links if not plan.switch(link.a[0]).is_bond}
    transit |= {link.b for link in plan.links if link.a in transit}
    for action in plan.actions:
        ends = (*action.ends, *action.blocked_ends, *(entry.end for entry in action.impaired))
        if action.partitions or any((end.device, end.port) in transit for end in ends):
            reason = _OTHER_PATH.format(mode=bond.options.mode, owner=bond.owner)
            yield AssumptionCode.HOST_BOND.assumption(file=str(plan.file), line=action.line, reason=reason)
            break
