"""Find the path between two devices, preferring links that are up.

A loop-free network has exactly one path between any two devices, and the spanning tree reduces a ring to a
single path. If the only path includes a link that is blocked or down, that path is still returned so that the
explanation can point out the link.
"""

from collections import deque

from _mcast.plan.types.model import End
from .network_state import DirectedLink, NetworkState


def path_between(network: NetworkState, start: str, goal: str, at_s: float) -> tuple[DirectedLink, ...]:
    """Return the links on the path from device ``start`` to device ``goal``, in order.

    The result is empty if the devices are not connected or are the same switch. If there are several paths,
    return the first path with the fewest links that are down or blocked.
    """
    first = () if start in network.switches else (_out_of(network, start),)
    last = () if goal in network.switches else (_reversed(_out_of(network, goal)),)
    begin = first[0].far.device if first else start
    end = last[0].near.device if last else goal
    between = _between(network, begin, end, at_s)
    return () if between is None else (*first, *between, *last)


def own_links(network: NetworkState, sender: str, receiver: str) -> tuple[DirectedLink, DirectedLink]:
    """Return the link from the sender to its switch, and the link to the receiver from its switch."""
    return _out_of(network, sender), _reversed(_out_of(network, receiver))


def _out_of(network: NetworkState, host: str) -> DirectedLink:
    return DirectedLink(near=End(device=host, port="eth0"), far=network.edge(host))


def _reversed(cable: DirectedLink) -> DirectedLink:
    return DirectedLink(near=cable.far, far=cable.near)


def reverse_path(cables: tuple[DirectedLink, ...]) -> tuple[DirectedLink, ...]:
    """Return the path in the reverse direction."""
    return tuple(_reversed(cable) for cable in reversed(cables))


def _between(network: NetworkState, start: str, goal: str, at_s: float) -> tuple[DirectedLink, ...] | None:
    """Return the shortest of the paths between two switches with the fewest links that are down or blocked.

    Return None if there is no path. Standby member links of a bond are never used, even if other links have
    failed.
    """
    came_by: dict[str, DirectedLink | None] = {}
    reached: deque[tuple[str, DirectedLink | None]] = deque([(start, None)])
    later: list[tuple[str, DirectedLink | None]] = []
    while reached or later:
        if not reached:
            reached, later = deque(later), []
        here, by = reached.popleft()
        if here in came_by:
            continue
        came_by[here] = by
        if here == goal:
            break
        for cable in network.exits[here]:
            if cable.far.device not in came_by and not network.is_standby_link(cable, at_s):
                (later if network.down(cable, at_s) else reached).append((cable.far.device, cable))
    if goal not in came_by:
        return None
    found: list[DirectedLink] = []
    cable_in = came_by[goal]
    while cable_in is not None:
        found.append(cable_in)
        cable_in = came_by[cable_in.near.device]
    return tuple(reversed(found))
