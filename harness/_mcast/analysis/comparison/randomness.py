"""Sources of randomness in a plan: links that lose, corrupt or duplicate frames, or are rate-limited.

Datagrams that cross such a link are compared by loss ratio instead of individually. If queries or reports
cross the link, the snooping tables behind the link are random too. A table entry is excluded from the
comparison if members or a querier are on the other side of the link.
"""

import math
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace

from _mcast.plan.fragmented_flows import fragmented_flows
from _mcast.plan.resolve.reachability import adjacency_lists, breadth_first_search
from _mcast.plan.snooping_settings import snooping_configurations
from _mcast.plan.topology.links import Cable, link_cable
from _mcast.plan.types.impairment import FrameKind, Impairment, kinds_of
from _mcast.plan.types.model import Cast, End, ImpairedEnd, Plan, PlanStream
from ..explanation.subject import HEADER_BYTES

_SIGMAS = 5.0
"""The number of standard deviations by which the loss counts of two runs may differ.

The standard deviation is that of the difference of two binomial variables. The probability of exceeding the
threshold by chance is 1 in 1.7 million.
"""
_LARGEST_CONTROL = 64
"""The size in bytes of an IGMP or MLD packet that lists one or two groups."""
_CONTROL = frozenset(FrameKind) - {FrameKind.UNICAST}


@dataclass(frozen=True, slots=True, kw_only=True)
class RandomImpairments:
    """The interfaces that have random impairments, grouped by their effect on datagrams and
    snooping tables.
    """

    lossy: tuple[ImpairedEnd, ...]
    doubling: frozenset[End]
    control: frozenset[End]

    def loses(self, stream: PlanStream, ends: Iterable[End]) -> bool:
        """Return whether any of the given egress interfaces randomly drops a stream's datagrams."""
        way = frozenset(ends)
        return any(
            impaired.end in way
            and any(
                _is_lossy(impairment) and _concerns(impairment, stream) for impairment in impaired.impairments
            )
            for impaired in self.lossy
        )

    def doubles(self, ends: Iterable[End]) -> bool:
        """Return whether any of the given egress interfaces randomly duplicates frames."""
        return any(end in self.doubling for end in ends)


def find_random_impairments(plan: Plan) -> RandomImpairments:
    """Collect the link impairments of a plan that have random effects.

    The result includes the impairments that apply from the start and the impairments that timeline steps add.
    """
    ends = tuple(plan.impaired_ever)
    ends += tuple(_across_vxlans(plan, (*ends, *_towards_storm_control(plan))))
    ends += tuple(_reordering_fragments(plan, ends))
    lossy = (
        impaired for impaired in ends if any(_is_lossy(impairment) for impairment in impaired.impairments)
    )
    return RandomImpairments(
        lossy=(*lossy, *_towards_storm_control(plan)),
        doubling=frozenset(
            impaired.end
            for impaired in ends
            if any(impairment.duplicate for impairment in impaired.impairments)
        ),
        control=frozenset(
            impaired.end
            for impaired in ends
            if any(_hits_control(impairment) for impairment in impaired.impairments)
        ),
    )


def _reordering_fragments(plan: Plan, ends: Iterable[ImpairedEnd]) -> Iterator[ImpairedEnd]:
    """Yield the interfaces that count as lossy for fragments, because reassembly depends on their order."""
    if any(fragmented_flows(plan)):
        some = Impairment(loss=0.5, larger_than=min(host.mtu for host in plan.hosts))
        for impaired in ends:
            if any(item.jitter_s or item.reorder or item.duplicate for item in impaired.impairments):
                yield ImpairedEnd(end=impaired.end, impairments=(some,))


def _across_vxlans(plan: Plan, ends: Iterable[ImpairedEnd]) -> Iterator[ImpairedEnd]:
    """Yield the ports of all VXLANs with the impairments of the underlay, for any kind of inner packet."""
    underlay: list[Impairment] = []
    for impaired in ends:
        if plan.is_in_underlay(impaired.end.device):
            underlay += (replace(item, kind=FrameKind.ALL, larger_than=None) for item in impaired.impairments)
    for vxlan in plan.vxlans:
        for port in vxlan.hosts:
            yield ImpairedEnd(end=End(device=vxlan.name, port=port), impairments=tuple(underlay))


def _towards_storm_control(plan: Plan) -> Iterator[ImpairedEnd]:
    """Yield the interfaces that send to a switch port with storm control.

    These interfaces count as lossy, because it is random which frames storm control drops.
    """
    some = Impairment(kind=FrameKind.MULTICAST, loss=0.5)
    for switch in plan.switches:
        later = (action.behaviour for action in plan.actions if action.target == switch.name)
        settings = [config for behaviour in (switch.behaviour, *later) for config in behaviour.values()]
        limited = {limit.port for config in settings for limit in config.storm_control}
        for port in switch.ports:
            if port.name in limited:
                yield ImpairedEnd(end=End(device=port.peer, port=port.peer_port), impairments=(some,))


def _is_lossy(impairment: Impairment) -> bool:
    return 0 < impairment.effective_loss < 1 or bool(impairment.rate_bit_s)


def _hits_control(impairment: Impairment) -> bool:
    small = impairment.larger_than is None or impairment.larger_than < _LARGEST_CONTROL
    return _is_lossy(impairment) and impairment.kind in _CONTROL and small


def _concerns(impairment: Impairment, stream: PlanStream) -> bool:
    to = FrameKind.MULTICAST if stream.cast is Cast.MULTICAST else FrameKind.UNICAST
    size = stream.size + HEADER_BYTES[stream.group.version]
    return impairment.kind in kinds_of(to, stream.ttl) and (
        impairment.larger_than is None or size > impairment.larger_than
    )


def bound(total: int, missing: int, slack: float, run_length: int = 1) -> float:
    """Return the number of datagrams by which two runs may differ.

    Each run sent ``total`` datagrams, and together they lost ``missing``. ``slack`` is the number of
    datagrams that timing alone can account for. Losses in runs of ``run_length`` datagrams vary more.
    """
    share = missing / (2 * total)
    return _SIGMAS * math.sqrt(2 * run_length * total * share * (1 - share)) + slack + run_length


class LossyLinkSides:
    """The devices on either side of each link that randomly loses queries and reports."""

    def __init__(self, plan: Plan, chances: RandomImpairments) -> None:
        self._cables = tuple(_cables(plan))
        self._ports = {
            (switch.name, port.name): port.peer for switch in plan.switches for port in switch.ports
        }
        self._queriers = {
            name for name, config in snooping_configurations(plan) if config.querier is not None
        }
        self._queriers.update(host.name for host in plan.querying_hosts)
        self._beyond = tuple(
            (cable, self._joined(cable[1].device, cut=cable))
            for cable in self._cables
            if any(end in chances.control for end in cable)
        )

    def is_random(self, device: str, port: str) -> bool:
        """Return whether a snooping table entry depends on a link that randomly loses queries and reports.

        ``device`` and ``port`` identify the entry. An empty port name selects the device's querier entry.
        """
        return any(self._depends(device, port, cable, far) for cable, far in self._beyond)

    def _depends(self, device: str, port: str, cable: Cable, far: frozenset[str]) -> bool:
        if End(device=device, port=port) in cable:
            return True
        here = device in far
        behind = self._ports.get((device, port))
        if behind is not None and (behind in far) != here:
            return True
        if behind is not None and {end.device for end in cable} & self._joined(behind, without=device):
            return True
        return any((asker in far) != here for asker in self._queriers)

    def _joined(self, device: str, *, cut: Cable | None = None, without: str = "") -> frozenset[str]:
        """Return the devices reachable from ``device`` with link ``cut`` or device ``without`` removed."""
        links = [(a.device, b.device) for a, b in self._cables if (a, b) != cut]
        neighbours = adjacency_lists(link for link in links if without not in link)
        return frozenset(breadth_first_search(device, neighbours.__getitem__))


def _cables(plan: Plan) -> Iterator[Cable]:
    for host in plan.hosts:
        yield End(device=host.switch, port=host.port), End(device=host.name, port="eth0")
    yield from map(link_cable, plan.links)
