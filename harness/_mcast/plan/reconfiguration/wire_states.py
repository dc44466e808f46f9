"""Remember what timeline steps have done to the physical links, so that it outlasts ``configure`` steps."""

from collections.abc import Iterable, Sequence
from dataclasses import replace

from ..topology.aggregates import Aggregates
from ..topology.links import ActiveImpairment, Impairments
from ..topology.network import PlannedNetwork
from ..topology.wires import Wire, WireKey
from ..types.devices import End

_Held = tuple[ActiveImpairment, ...]
_WireEnd = tuple[WireKey, int]
"""A physical link and one of its sides."""
_MEMBER = "member"
"""The value of ``ActiveImpairment.cable`` while an impairment of a single member link is stored."""


class PlugStates:
    """Tracks which physical links are unplugged, and which shutdowns a ``link_up`` step has overridden."""

    def __init__(self) -> None:
        self._unplugged: set[WireKey] = set()
        self._unplugged_together: set[WireKey] = set()
        """The links that went down in a step for their whole port-channel."""
        self._enabled: set[WireKey] = set()
        """The links that are up although a port is configured to be shut down."""
        self._written: dict[WireKey, bool] = {}

    def read_state(self, wire: Wire, *, is_plugged: bool | None) -> None:
        """Follow the configuration. ``is_plugged`` is None if a fault hides the link's configured state."""
        if not wire.is_shut:
            self._enabled.discard(wire.key)
        if is_plugged is not None and self._written.get(wire.key, True) != is_plugged:
            self._written[wire.key] = is_plugged
            (self._unplugged.discard if is_plugged else self._unplugged.add)(wire.key)

    def is_unplugged(self, wire: Wire) -> bool:
        """Return whether a link is unplugged."""
        return wire.key in self._unplugged

    def is_shut(self, wire: Wire) -> bool:
        """Return whether a shutdown keeps a link down."""
        return wire.is_shut and wire.key not in self._enabled

    def set_plugged(self, wires: Sequence[Wire], *, up: bool) -> None:
        """Record a link step. ``link_up`` overrides a shutdown only if it has nothing to plug in."""
        (self._plug if up else self._unplug)(wires)

    def _unplug(self, wires: Sequence[Wire]) -> None:
        keys = {wire.key for wire in wires}
        if len(keys) > 1:
            self._unplugged_together |= keys - self._unplugged
        else:
            self._unplugged_together -= keys
        self._unplugged |= keys

    def _plug(self, wires: Sequence[Wire]) -> None:
        keys = {wire.key for wire in wires}
        if keys.isdisjoint(self._unplugged):
            self._enabled.update(wire.key for wire in wires if wire.is_shut and wire.lanes)
        # A member that went down on its own stays down when its port-channel returns.
        self._unplugged -= (keys & self._unplugged_together) or keys
        self._unplugged_together -= keys


class ImpairmentStore:
    """Carries impairments from the links of one state to those of the next.

    An impairment of all VLANs of a link belongs to the physical link, so it also applies to new VLANs.
    """

    def __init__(self) -> None:
        self._of_wires: dict[_WireEnd, _Held] = {}
        self._of_ends: dict[End, _Held] = {}
        """The impairments of single VLANs, and the effects of broadcast storms."""
        self._written: dict[_WireEnd, _Held] = {}

    def read_state(self, network: PlannedNetwork) -> None:
        """Follow the ``impair`` settings of a state, where they differ from those of earlier states."""
        written = {entry.end: entry.impairments for entry in network.impaired}
        for wire in network.wiring.wires:
            if not wire.lanes:
                continue
            for side, end in enumerate(wire.lanes[0]):
                new = tuple(ActiveImpairment(impairment=item, silence=False) for item in written.get(end, ()))
                old = self._written.get((wire.key, side), ())
                if new != old:
                    others = _without(self._of_wires.get((wire.key, side), ()), old)
                    self._of_wires[wire.key, side] = (*new, *others)
                    self._written[wire.key, side] = new

    def save(self, wires: Iterable[Wire], impairments: Impairments, aggregates: Aggregates) -> None:
        """Store the impairments of the state that ends."""
        for wire in wires:
            if not wire.lanes:
                continue
            member = aggregates.member_at(wire.lanes[0][0], wire.position)
            cables = {"", member.cable} if member else {""}
            for side in (0, 1):
                held = {lane[side]: impairments.held(lane[side]) for lane in wire.lanes}
                common = _common([_of_whole_link(own) for own in held.values()])
                self._of_wires[wire.key, side] = tuple(
                    replace(item, cable=_MEMBER if item.cable else "")
                    for item in common
                    if item.cable in cables
                )
                for end, own in held.items():
                    self._of_ends[end] = tuple(item for item in _without(own, common) if not item.cable)

    def restore(self, wires: Sequence[Wire], impairments: Impairments, aggregates: Aggregates) -> None:
        """Give the impairments to the links of the state that begins."""
        sharing: dict[tuple[End, int], list[Wire]] = {}
        for wire in wires:
            for lane in wire.lanes:
                for side, end in enumerate(lane):
                    sharing.setdefault((end, side), []).append(wire)
        held: dict[End, _Held] = {}
        for (end, side), members in sharing.items():
            stored = [self._of_wires.get((wire.key, side), ()) for wire in members]
            whole = tuple(item for item in _common(stored) if not item.cable)
            found = list(whole)
            for wire, own in zip(members, stored, strict=True):
                member = aggregates.member_at(end, wire.position)
                found += (
                    replace(item, cable=member.cable if member else "") for item in _without(own, whole)
                )
            held[end] = (*held.get(end, ()), *found)
        for end, own in held.items():
            impairments.hold(end, (*own, *self._of_ends.get(end, ())))


def _common(groups: Sequence[_Held]) -> _Held:
    """Return the impairments that all groups contain."""
    common = groups[0]
    for group in groups[1:]:
        common = _without(common, _without(common, group))
    return common


def _without(held: _Held, removed: Iterable[ActiveImpairment]) -> _Held:
    """Remove one occurrence of each impairment. Equal impairments add up, so each of them counts."""
    remaining = list(held)
    for item in removed:
        if item in remaining:
            remaining.remove(item)
    return tuple(remaining)


def _of_whole_link(held: _Held) -> _Held:
    return tuple(item for item in held if item.is_repairable and not item.is_for_vlan)
