"""The physical links of a network, which keep their identity when ``configure`` steps change their VLANs."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from ..types.devices import End
from .port_channels import AnyEnd, LogicalLink
from .switch_ends import HostEnd

WireKey = tuple[str, ...]


@dataclass(frozen=True, slots=True, kw_only=True)
class Wire:
    """A physical link in one state of the network. All pairs are in the same order in every state.

    The key of a host's link contains only the host's end, so the link keeps its state when it is moved.
    """

    key: WireKey
    devices: tuple[str, str]
    ports: tuple[str, str]
    """The physical ports, such as ``sw1:Gi1``. For a member of a port-channel, this is the member."""
    channels: tuple[str, str]
    """The logical ports, such as ``sw1:Po1``."""
    lanes: tuple[tuple[End, End], ...]
    """The planned links, one per VLAN. A member of a port-channel has the links of the port-channel."""
    position: int
    """The index among the members of the logical link that are in use."""
    is_shut: bool
    """Whether the switch port at either end is shut down."""
    standby_member: str
    """The name of the interface, if the link is a member of an active-backup bond."""

    @property
    def host(self) -> str:
        """The host interface at the first end, or an empty string for a link between switches."""
        return self.devices[0] if len(self.key) == 1 else ""

    def has_name(self, names: Sequence[str]) -> bool:
        """Return whether the names in a timeline step, in either order, refer to the ends of this link."""
        ends = [{self.devices[side], self.ports[side], self.channels[side]} for side in (0, 1)]
        for ordered in (ends, ends[::-1]):
            if all(name in end for name, end in zip(names, ordered, strict=False)):
                return True
        return False


def list_wires(
    link: LogicalLink, lanes: Sequence[tuple[End, End]], numbered: tuple[str, str]
) -> Iterator[Wire]:
    """Yield the physical links of a logical link. ``numbered`` names its ends if they are unnamed ports."""
    standby = link.link.standby_member
    for pair in link.all_members or link.members:
        position = next((index for index, member in enumerate(link.members) if member is pair), None)
        near = _names(pair[0], numbered[0], standby)
        far = _names(pair[1], numbered[1], "")
        own = () if position is None else tuple(lanes)
        if isinstance(pair[0], HostEnd):
            key: WireKey = (near[1],)
        else:
            if far[1] < near[1]:
                near, far, own = far, near, tuple((b, a) for a, b in own)
            key = (near[1], far[1])
        switch_ends = [end for end in pair if not isinstance(end, HostEnd)]
        yield Wire(
            key=key,
            devices=(near[0], far[0]),
            ports=(near[1], far[1]),
            channels=(near[2], far[2]),
            lanes=own,
            position=position or 0,
            is_shut=any(end.shutdown(end.member) for end in switch_ends),
            standby_member=standby,
        )


def _names(end: AnyEnd, numbered: str, standby_member: str) -> tuple[str, str, str]:
    """Return the names of the device, the physical port and the logical port at one end of a link."""
    if isinstance(end, HostEnd):
        return end.name, f"{end.name}:{standby_member or end.member or 'eth0'}", end.name
    switch, channel = end.chassis.name, end.name or numbered
    return switch, f"{switch}:{standby_member or end.member or channel}", f"{switch}:{channel}"
