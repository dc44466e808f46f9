"""Races in Linux bridges and bonds, which a real kernel can decide differently from the model."""

from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.model import Igmp, TableUpdate
from _mcast.net.protocols.causes import CauseKind
from _mcast.net.protocols.dialect import Dialect
from _mcast.plan.types.model import Action, ActionKind, Plan
from ..defaults.vendor_defaults import Domain, Evaluated

_REPEAT_S = 10.0
"""The longest time until a host repeats an unsolicited IGMPv2 or MLDv1 report."""
NEGOTIATION_MARGIN_S = 0.5
"""The time by which the duration of an LACP negotiation varies."""


def depends_on_bridge_race(plan: Plan, evaluated: Evaluated, domain: Domain) -> bool:
    """Return whether a race after a step decides when a Linux bridge queries, or learns a member."""
    bridges = {name for name, switch in domain.switches.items() if switch.configs[0].is_linux_bridge}
    queriers = {name for name in bridges if domain.switches[name].queriers}
    # The first bridge that queries silences the others. If their queries cross, all of them can yield.
    if len(queriers) > 1 and domain.saw(ActionKind.LINK_UP):
        return True
    if domain.dialect is not Dialect.MLD:
        return False
    for action in domain.actions:
        effect_s = 0.0
        if action.target in bridges and _stops_snooping(action):
            # The bridge leaves ff02::6a unless its last report was suppressed, which triggers a query.
            others = (item for name in queriers - {action.target} for item in domain.switches[name].queriers)
            effect_s = max((querier.membership_interval_s for querier in others), default=0.0)
        elif action.kind is ActionKind.RESTART_NODE and action.target in evaluated.receivers:
            # An MLDv1 host reports at once, possibly before the bridge has noticed the carrier.
            host = plan.host(action.target)
            if host.switch in bridges and host.forced_version.get(Dialect.MLD) == 1:
                effect_s = _REPEAT_S
        if effect_s and evaluated.from_s < action.at_s + effect_s:
            return True
    return False


def _stops_snooping(action: Action) -> bool:
    config = action.behaviour.get(Dialect.MLD)
    return action.kind is ActionKind.RESTART_SWITCH or (config is not None and not config.snooping)


def may_omit_older_member(history: History, evaluated: Evaluated, domain: Domain) -> bool:
    """Return whether a Linux bridge has a member without sources and a member with sources in one group.

    The kernel forwards a listed source from a separate entry. A port that joins with an older report is added
    to that entry only when a later report lists a new source (br_multicast_sg_add_exclude_ports).
    A port that accepts all sources can list one too, which the records do not show. If that source ages out,
    the port excludes it for as long as older reports arrive.
    """
    has_older_querier = any(querier.version < domain.dialect.records_version for querier in domain.queriers)
    if not (has_older_querier or domain.mixes_versions):
        return False
    groups = set(map(str, domain.groups))
    with_sources = {str(stream.group) for stream in history.plan.streams if stream.source_specific}
    for name, switch in domain.switches.items():
        if not (switch.on_path and switch.configs[0].is_linux_bridge):
            continue
        filters: dict[str, dict[str, str]] = {group: {} for group in groups}
        for event in history.switches.until(name, evaluated.until_s):
            if not isinstance(event, TableUpdate) or event.group not in groups:
                continue
            if domain.mixes_versions and event.cause.kind is CauseKind.SOURCE_AGED:
                return True
            ports = filters[event.group]
            may_be_listed = bool(ports) and event.group in with_sources and switch.configs[0].source_filtering
            if may_be_listed and event.at_s > 0 and event.port not in ports and not event.filter:
                return True
            ports[event.port] = event.filter
            if not event.present:
                del ports[event.port]
            if any(ports.values()) and not all(ports.values()):
                return True
    return False


def depends_on_bond_return(
    history: History, evaluated: Evaluated, domain: Domain, *, needs_loss: bool
) -> bool:
    """Return whether a query or report can cross an aggregated bond just as the bond starts to work again."""
    if not any(switch.snoops for switch in domain.switches.values()):
        return False
    bonds = [bond for bond in history.plan.bonds if bond.partner is not None]
    static = {bond.end.device for bond in bonds if not bond.options.runs_lacp} & evaluated.receivers
    for action in domain.actions:
        # The bond has no member until its monitor has run, so it loses the node's first report.
        is_restart = action.kind is ActionKind.RESTART_NODE and action.target in static
        if is_restart and evaluated.from_s < action.at_s + _REPEAT_S:
            return True
        block = action.block
        if action.kind is not ActionKind.SILENCE or block is None or not block.is_only_negotiation:
            continue
        if needs_loss and domain.dialect is Dialect.MLD and domain.withheld:
            return True  # The reports that the new carrier triggers can pass before LACP has converged.
        assert block.until_s is not None
        for event in history.switches.until(block.ends[0].device, block.until_s + NEGOTIATION_MARGIN_S):
            is_query = isinstance(event, Igmp) and event.what == "query" and not event.sent
            if is_query and event.at_s > block.until_s - NEGOTIATION_MARGIN_S:
                return True
    return False
