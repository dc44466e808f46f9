"""Find the switch ports that may lead to devices which are not in the input, such as a router."""

from collections.abc import Iterable, Iterator, Sequence
from functools import cached_property
from typing import NamedTuple

from _mcast.config.link_rules import Segment
from _mcast_site.model.descriptions import (
    SPARE,
    is_storage_server,
    is_upstream,
    may_be_upstream_switch,
    may_describe_other_device,
)
from _mcast_site.model.port_index import carried_vlans
from ..state import SiteState
from ..switching import ActivePort

_NEARLY_ALL_VLANS = 4000


class EdgePort(NamedTuple):
    """A port or LAG, and the tag with which the devices behind it use a broadcast domain."""

    port: ActivePort
    tag: int | None

    def segments(self, state: SiteState) -> list[Segment]:
        """Return the segments that these devices enter in a state, if they keep their cables and tag."""
        ports = state.switching.enabled_ports(self.port.members)
        segments = [port.segment(self.tag) for port in ports]
        return [segment for segment in segments if segment is not None]


class EdgePorts:
    """The enabled ports of one state whose far ends are unknown.

    With ``trusts_descriptions``, a port is excluded if its description names a node or marks it as spare.
    """

    def __init__(self, state: SiteState, *, trusts_descriptions: bool = True) -> None:
        self._state, self._trusts_descriptions = state, trusts_descriptions

    def reached_from(self, segments: Iterable[Segment]) -> list[EdgePort]:
        """Return the ports in the broadcast domains of some segments."""
        reached = []
        for segment in sorted(self._state.switching.domain(segments)):
            for port in self._ports:
                tag = port.tag(segment.vlan)
                if port.segment(tag) == segment:
                    reached.append(EdgePort(port, tag))
        return reached

    def upstream(self, edges: Sequence[EdgePort]) -> list[EdgePort]:
        """Select the ports that this state describes as leading to a router or to the rest of the network."""
        return [edge for edge in edges if self._is_upstream(edge.port)]

    def may_be_uplink(self, edge: EdgePort) -> bool:
        """Return whether a trunk is described as leading to a switch that may be nearer to the router."""
        return edge.tag is not None and any(map(may_be_upstream_switch, self._descriptions(edge.port)))

    def to_storage(self, edges: Sequence[EdgePort]) -> list[EdgePort]:
        """Select the ports that this state describes as leading to a storage server."""
        return [edge for edge in edges if any(map(is_storage_server, self._descriptions(edge.port)))]

    def indicates_device(self, edge: EdgePort) -> bool:
        """Return False for a spare port, and for an uplink or undescribed trunk that tags every VLAN."""
        descriptions = self._descriptions(edge.port)
        if all(map(SPARE.match, descriptions)):
            return False
        switch, name = edge.port.members[0]
        carries_all = len(carried_vlans(self._state.switches[switch].group(name))) >= _NEARLY_ALL_VLANS
        if edge.tag is None or not carries_all or self.to_storage([edge]):
            return True
        return any(map(str.strip, descriptions)) and not self._is_upstream(edge.port)

    def _is_upstream(self, port: ActivePort) -> bool:
        return any(map(is_upstream, self._descriptions(port)))

    def _descriptions(self, port: ActivePort) -> list[str]:
        return [self._description(switch, name) for switch, name in port.members]

    def _description(self, switch_name: str, port: str) -> str:
        switch = self._state.switches.get(switch_name)
        if switch is None:
            return ""
        return f"{switch.port(port).description} {switch.group(port).description}"

    @cached_property
    def _ports(self) -> list[ActivePort]:
        state = self._state
        known = {state.switching.key_of(switch, port) for switch, port in self._known_ends()}
        ends = []
        for switch in state.switches.values():
            for name, port in switch.ports.items():
                if port.members or state.switching.key_of(switch.name, name) in known:
                    continue
                description = self._description(switch.name, name) if self._trusts_descriptions else ""
                if may_describe_other_device(description, state.setting.nodes):
                    ends.append((switch.name, name))
        return state.switching.enabled_ports(ends)

    def _known_ends(self) -> Iterator[tuple[str, str]]:
        """Yield the ports that lead to a host, or to a port of another switch that bridges its frames."""
        state = self._state
        for card, cable in state.cables.items():
            is_router = card.host in state.hosts and state.hosts[card.host].is_router
            if cable.port and cable.switch in state.switches and not is_router:
                yield cable.switch, cable.port
        for link in state.setting.links:
            ends = [(switch, port) for switch, port in link.ends if port and switch in state.switches]
            if all(carried_vlans(state.switches[switch].group(port)) for switch, port in ends):
                yield from ends
