"""Track which links lose their carrier because a device at one end has no power.

An aggregated bond is modelled as one logical link to the switch of its first member. If the members are
connected to two switches (MLAG) and the first switch is powered off, its logical link and its peer link stay
up. The first switch then forwards the bond's traffic on behalf of its peer.
"""

from collections.abc import Iterable, Iterator, Sequence

from ..resolve.device_names import chassis_of, owner_of
from ..topology.aggregates import Aggregate, AggregateMember
from ..topology.links import Cable, physical
from ..types.live_ports import LivePort
from ..types.model import End


class LinkPower:
    """The power state of a network's devices, and its effect on links and on the member links of bonds."""

    def __init__(
        self,
        lanes: Sequence[Cable],
        aggregates: Sequence[Aggregate],
        switches: Sequence[str],
        live_ports: Sequence[LivePort] = (),
    ) -> None:
        self._live_ports = live_ports
        self._lanes = lanes
        self._aggregates = aggregates
        self._switches = switches
        self._off: set[str] = set()
        self._dead: set[End] = set()
        self._unplugged: set[tuple[str, str]] = set()
        """The member links that a timeline step has taken down, as pairs of bond and interface."""

    def for_links(
        self, lanes: Sequence[Cable], aggregates: Sequence[Aggregate], live_ports: Sequence[LivePort]
    ) -> LinkPower:
        """Return a tracker for other links between the same devices. The devices that are off stay off."""
        other = LinkPower(lanes, aggregates, self._switches, live_ports)
        other.switch(self._off, on=False)
        return other

    def are_on(self, devices: Iterable[str]) -> bool:
        """Return whether all the given hosts and switches have power."""
        return self._off.isdisjoint(devices)

    def switch(self, devices: Iterable[str], *, on: bool) -> None:
        """Record that devices have gained or lost power."""
        (self._off.difference_update if on else self._off.update)(devices)

    def plug(self, member: AggregateMember, *, up: bool) -> None:
        """Record that a timeline step has brought a member link up or down."""
        (self._unplugged.discard if up else self._unplugged.add)((member.aggregate.host, member.cable))

    def is_unplugged(self, member: AggregateMember) -> bool:
        """Return whether a timeline step has taken a member link down."""
        return (member.aggregate.host, member.cable) in self._unplugged

    def has_power(self, lane: Cable) -> bool:
        """Return whether a link had power at both ends when ``update`` was last called."""
        return lane[0] not in self._dead

    def affects(self, aggregate: Aggregate) -> bool:
        """Return whether any member link of a bond ends on a device that is off."""
        return any(self._off & self._devices(member) for member in aggregate.members)

    def update(self) -> Iterator[tuple[tuple[Cable, ...], bool]]:
        """Yield (per-VLAN links, new state) for each physical link that has gained or lost power."""
        alive = {end: bool(self._usable(bond)) for bond in self._aggregates for end in bond.ends}
        peer_links = {frozenset((off, peer)) for off in self._off for peer in self.stands_in_for(off)}
        changed: dict[tuple[Cable, bool], list[Cable]] = {}
        for lane in self._lanes:
            devices = frozenset(map(_device, lane))
            up = devices in peer_links or alive.get(lane[0], not devices & self._off)
            if up is not self.has_power(lane):
                (self._dead.difference_update if up else self._dead.update)(lane)
                changed.setdefault((physical(lane), up), []).append(lane)
        for (_, up), lanes in changed.items():
            yield tuple(lanes), up

    def members(self) -> Iterator[tuple[AggregateMember, bool]]:
        """Yield (member link, whether it should be up) for every bond that still has a usable member."""
        for aggregate in self._aggregates:
            if usable := self._usable(aggregate):
                yield from ((member, member in usable) for member in aggregate.members)

    def stands_in_for(self, switch: str) -> tuple[str, ...]:
        """Return the running MLAG peers whose bond members are simulated on the powered-off ``switch``."""
        peers: set[str] = set()
        for aggregate in self._aggregates:
            logical = set(map(_device, aggregate.ends))
            if switch in logical:
                peers.update(*(self._devices(member) - logical for member in self._usable(aggregate)))
        return tuple(sorted((peers - {switch}) | self.live_peers_of(switch)))

    def live_peers_of(self, switch: str) -> set[str]:
        """Return the running MLAG peers with a member of a live port that forwards through ``switch``."""
        peers: set[str] = set()
        for port in self._live_ports:
            if port.members[0].switch == switch:
                peers.update(member.switch for member in port.members)
        return peers - self._off - {switch}

    def _usable(self, aggregate: Aggregate) -> list[AggregateMember]:
        return [
            member
            for member in aggregate.members
            if (aggregate.host, member.cable) not in self._unplugged and not self._off & self._devices(member)
        ]

    def _devices(self, member: AggregateMember) -> set[str]:
        """Return the devices at the two physical ends of a member link."""
        aggregate = member.aggregate
        near, far = map(_device, aggregate.ends[:2])
        named = {chassis_of(name.partition(":")[0]) for name in member.names}
        switches = named.intersection(self._switches)
        hosts = {near, far}.difference(self._switches)
        return switches | hosts if len(switches | hosts) > 1 else {near, far}


def _device(end: End) -> str:
    return chassis_of(owner_of(end.device))
