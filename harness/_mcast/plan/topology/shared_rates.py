"""Extend the rate limit of a node's VLAN interface to the other interfaces on the same physical link."""

from collections.abc import Iterable
from dataclasses import replace

from ..types.impairment import Impairment, physical_link
from ..types.live_ports import address_only_interfaces
from ..types.model import End, ImpairedEnd, Plan


def with_shared_rates(plan: Plan) -> Plan:
    """Return a plan in which a rate limit on a node's link applies to all VLANs of that link."""
    if not any(impairment.rate_bit_s for end in plan.impaired_ever for impairment in end.impairments):
        return plan
    without_adapter = address_only_interfaces(plan.live_ports)
    cables = [host.cable for host in plan.hosts if host.name not in without_adapter]
    directions: dict[tuple[str, ...], list[End]] = {}
    for cable in cables:
        for near, far in (cable, cable[::-1]):
            link = physical_link((near.device, near.port), (far.device, far.port))
            directions.setdefault(link, []).append(near)
    siblings = {end: ends for ends in directions.values() if len(ends) > 1 for end in ends}
    if not siblings:
        return plan
    limits = _SharedLimits(siblings)
    impaired = limits.apply(plan.impaired)
    actions = tuple(replace(action, impaired=limits.apply(action.impaired)) for action in plan.actions)
    added = (cable for cable in cables if limits.limited.intersection(cable))
    relayed = tuple(dict.fromkeys((*plan.relayed, *added)))
    return replace(plan, impaired=impaired, actions=actions, relayed=relayed)


class _SharedLimits:
    """Tracks the impairments that the scenario specifies for each link end."""

    def __init__(self, siblings: dict[End, list[End]]) -> None:
        self._siblings = siblings
        self._own: dict[End, tuple[Impairment, ...]] = {}
        self.limited: set[End] = set()
        """The link ends that have taken over a rate limit."""

    def apply(self, changed: Iterable[ImpairedEnd]) -> tuple[ImpairedEnd, ...]:
        """Return the new state of the changed link ends, and of the ends whose limits depend on them."""
        entries = {impaired.end: impaired for impaired in changed}
        own = {end: impaired.impairments for end, impaired in entries.items()}
        affected = dict.fromkeys(own)
        for end, impairments in own.items():
            if any(impairment.rate_bit_s for impairment in (*impairments, *self._own.get(end, ()))):
                affected |= dict.fromkeys(self._siblings.get(end, ()))
        self._own |= own
        states = (entries.get(end, ImpairedEnd(end=end, impairments=())) for end in affected)
        return tuple(replace(state, impairments=self._effective(state.end)) for state in states)

    def _effective(self, end: End) -> tuple[Impairment, ...]:
        found = list(self._own.get(end, ()))
        for sibling in self._siblings.get(end, ()):
            for impairment in self._own.get(sibling, ()):
                if impairment.rate_bit_s and impairment.rate_limit not in (item.rate_limit for item in found):
                    found.append(impairment.rate_limit)
                    self.limited.add(end)
        return tuple(found)
