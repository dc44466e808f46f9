"""Detect timelines whose result would depend on traffic that crosses a faulty MLAG peer link.

An MLAG port-channel is simulated on one peer. Frames on a member of the other peer therefore skip the peer
link, which matters once that link is faulty and a member link is faulty too.
"""

from _mcast.assumptions import AssumptionCode
from ..resolve.device_names import chassis_of
from ..resolve.names import ErrorCollector, Loc
from ..topology.aggregates import AggregateMember
from ..topology.links import Cable
from ..topology.network import PlannedNetwork

_Pair = frozenset[str]


class PeerLinkFaults:
    """Tracks the faults of peer links and MLAG members, and reports each pair of switches that has both."""

    def __init__(self, network: PlannedNetwork, errors: ErrorCollector) -> None:
        self._errors = errors
        self._live: dict[str, _Pair] = {}
        """The pair of switches of each adapter on a live MLAG port."""
        self.use_network(network)
        down = (host.name for host in network.hosts if not host.up) if self._live else ()
        self._member_faults = {self._live[name] for name in down if name in self._live}
        """The pairs that have a faulty member."""
        self._link_faults: dict[_Pair, Loc] = {}
        self._reported: set[_Pair] = set()

    def use_network(self, network: PlannedNetwork) -> None:
        """Read the live MLAG ports of the network that is in force from now on."""
        self._live.clear()
        for port in network.wiring.live_ports:
            if len(pair := frozenset(member.switch for member in port.members)) > 1:
                self._live |= dict.fromkeys((member.host for member in port.members), pair)

    def add(self, link: Cable, member: AggregateMember | None, loc: Loc) -> None:
        """Record a step that takes down or impairs a link, or the ``member`` of a bond."""
        devices = frozenset(chassis_of(end.device) for end in link)
        if adapters := devices & self._live.keys():
            self._member_faults.add(self._live[min(adapters)])
        elif member is not None and (pairs := mlag_pairs(member)):
            self._member_faults.update(pairs)
        else:
            self._link_faults.setdefault(devices, loc)
        for pair in (self._member_faults & self._link_faults.keys()) - self._reported:
            self._reported.add(pair)
            self._report(pair)

    def _report(self, pair: _Pair) -> None:
        loc = self._link_faults[pair]
        problem = f"the peer link of {' and '.join(sorted(pair))} and an MLAG member are both faulty"
        reason = f"{problem}, but the frames on the remaining member bypass the peer link"
        self._errors.assume(loc, AssumptionCode.MLAG_PEER_LINK, reason)


def mlag_pairs(member: AggregateMember) -> list[_Pair]:
    """Return the pairs of switches over which the members of a bond are spread."""
    owners = [{name.partition(":")[0] for name in names} for names in member.aggregate.member_names]
    return [frozenset(owners[0] ^ other) for other in owners[1:] if len(owners[0] ^ other) == 2]
