"""Perform the interruptions of switch commands in a lab, and report the lengths that are assumed for them."""

import math
from collections.abc import Iterator, Sequence

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.config.tree_timers import port_delay_s
from _mcast.testing.scenario_data import Section
from _mcast_site.changes.change_check.cluster_needs.old_token import (
    for_old_release,
    may_have_old_token,
    with_old_token,
)
from _mcast_site.changes.change_check.line_diff import Unverified
from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.changes.needs.end_state.limits import root_timers_assumption
from _mcast_site.changes.needs.state import SiteState
from _mcast_site.emit.model import SWITCH_RESTART_S, OutageScope, SwitchEffect
from _mcast_site.ingest.load import Site
from _mcast_site.ingest.site_network.switches import SiteSwitch
from _mcast_site.ingest.site_network.wiring import SwitchLink
from _mcast_site.model.port_trees import PortTree, longest_root_delay_s, port_tree, trunk_trees
from _mcast_site.replica.plans import SOURCE
from ..procedures.ordering.assessments import assessment_of
from ..procedures.ordering.switch_effects import End, ends_of, switch_outages
from ..procedures.ordering.transients import LINK_RESTART_S, spare_time_s
from .network import RehearsalNetwork
from .schedule import Slot

_TimedStep = tuple[float, Section]


def outage_steps(network: RehearsalNetwork, before: SiteState, after: SiteState) -> Iterator[_TimedStep]:
    """Yield the timeline actions for the switch commands of a step, each after its offset in seconds.

    The cards that restart at the start of the step are omitted, because ``restarts_link`` includes them.
    """
    outages = switch_outages(before, after)
    for name in dict.fromkeys(outages.reloading):
        yield 0.0, {"power_off": name}
        yield SWITCH_RESTART_S, {"power_on": name}

    stopped_s: dict[End, float] = {}
    for key, stopped in outages.stopped.items():
        port = after.switching.ports[key]
        for card in port.cards:
            yield from _silence([f"{card.host}.{card.name}", after.cables[card].switch], stopped.until_s)
        if not port.cards:
            stopped_s |= dict.fromkeys(ends_of(port), stopped.until_s)
    for card in after.switching.port_of:
        cable = after.cables[card]
        for at_s in sorted(outages.restarts.get((cable.switch, cable.port), set()) - {0.0}):
            yield from _restart(network.link(card), at_s)

    for link in after.layout().links:
        for at_s in sorted({at_s for end in link.ends for at_s in outages.restarts.get(end, ())}):
            yield from _restart(_link_name(link), at_s)
        if until_s := max(stopped_s.get(end, 0.0) for end in link.ends):
            yield from _silence(_link_name(link), until_s)


def _link_name(link: SwitchLink) -> list[str]:
    return [f"{switch}:{port}" if port else switch for switch, port in link.ends]


def _restart(link: object, at_s: float) -> Iterator[_TimedStep]:
    yield at_s, {"link_down": link}
    yield at_s + LINK_RESTART_S, {"link_up": link}


def _silence(ends: list[str], until_s: float) -> Iterator[_TimedStep]:
    # The carrier stays up, so that a bond does not notice the interruption.
    yield 0.0, {"silence": {"between": ends}}
    yield until_s, {"restore": {"between": ends}}


def length_assumptions(slots: Sequence[Slot]) -> Iterator[Assumption]:
    """Yield the assumed length of each interruption, and the longest that the cluster survives."""
    if blocking := [slot.transition.after for slot in slots if _has_assumed_delay(slot)]:
        yield root_timers_assumption(blocking, SOURCE, regains_carrier=True)
    spare_by_row: dict[tuple[str, SwitchEffect], float] = {}
    for slot in slots:
        yield from _unconfirmed_trees(slot)
        before, after = slot.transition.before, slot.transition.after
        for name, row in switch_outages(before, after).rows:
            switch = after.switches[name]
            latest = next(reversed(list(switch.parts.values())), switch.configuration)
            key = latest.coverage.source, row
            spare_by_row[key] = min(_spare_s(slot), spare_by_row.get(key, math.inf))
    for (file, row), spare_s in spare_by_row.items():
        if row.interrupts is OutageScope.TREE:
            continue  # The timers of the spanning tree determine this length.
        longest_s = max(0.0, math.floor(10 * (row.length_s + spare_s)) / 10) if spare_s < math.inf else None
        if longest_s is None:
            limit = "quorum does not depend on this length"
        else:
            limit = f"the model predicts that quorum holds for at most {longest_s:g} s"
        yield AssumptionCode.INTERRUPTION_LENGTH.assumption(
            file=file,
            reason=f"{row.interruption}; {limit}",
            assumed_s=f"{row.length_s:g}",
            survived_s="any" if longest_s is None else f"{longest_s:g}",
        )


def token_doubts(site: Site, slots: Sequence[Slot]) -> Iterator[Unverified]:
    """Yield the steps that keep quorum only with the default token timeout of corosync 3.1 and later."""
    for slot in slots:
        after = slot.transition.after
        if not slot.phases or not may_have_old_token(site, after):
            continue
        usual, shorter = after.config, with_old_token(after).config
        if 0 < _spare_s(slot) <= usual.token_s + usual.consensus_s - shorter.token_s - shorter.consensus_s:
            reason = f'a node may lose quorum during "{slot.transition.step.text}"'
            yield for_old_release(Unverified(file="", reason=reason, needs_input=True))


def _unconfirmed_trees(slot: Slot) -> Iterator[Assumption]:
    """Yield an assumption for each restarting port that avoids its forward delay by an unconfirmed default.

    It withholds the pass if the whole cluster would lose quorum without that default.
    """
    for phase in slot.phases:
        ports = list(_ports_with_unconfirmed_tree(phase.state))
        if not ports:
            continue
        spare_s = math.inf if Assessment(phase.state).membership.quorate else _spare_s(slot)
        others = trunk_trees(
            (switch.device for switch in phase.state.switches.values()), phase.state.setting.vlans
        )
        has_unknown_switch = phase.state.switching.has_unknown_switch
        for switch, tree in ports:
            behaviour = "detect edge ports" if tree.runs else "run no spanning tree"
            assumption = AssumptionCode.SWITCH_PORT.assumption(
                file=switch.configuration.coverage.source,
                reason=f"{switch.name} is assumed to {behaviour} by default, so its links return quickly",
            )
            root_delay_s = longest_root_delay_s(tree, others, has_unknown_switch=has_unknown_switch)
            if spare_s < port_delay_s(root_delay_s):
                assumption = assumption.with_parameters(reversed_by="forward-delay")
            yield assumption


def _ports_with_unconfirmed_tree(state: SiteState) -> Iterator[tuple[SiteSwitch, PortTree]]:
    """Yield the switch and the settings of each restarting port that may block for longer than assumed."""
    for card in sorted(state.outage.cards):
        cable = state.cables[card]
        switch = state.switches.get(cable.switch)
        if switch is None or not cable.port:
            continue
        tree = port_tree(switch.device, switch.group(cable.port), state.setting.vlans)
        if tree.may_block_longer:
            yield switch, tree


def _has_assumed_delay(slot: Slot) -> bool:
    """Return whether a port blocks during a step, for a time that an unknown root bridge may set."""
    switching = slot.transition.after.switching
    blocked = {key for phase in slot.phases for key, _ in phase.state.outage.blocked}
    return any(switching.has_assumed_delay(port) for key, port in switching.ports.items() if key in blocked)


def _spare_s(slot: Slot) -> float:
    """Return how much longer the interruptions of a step could last without a loss of quorum."""
    before, after = slot.transition.before, slot.transition.after
    quorate = assessment_of(before).membership.quorate & assessment_of(after).membership.quorate
    spare_s = math.inf
    for phase in slot.phases:
        if not Assessment(phase.state).membership.quorate.issuperset(quorate):
            spare_s = min(spare_s, spare_time_s(phase, after))
    return spare_s
