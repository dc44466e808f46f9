"""Accumulate the link impairments from a scenario's network section and timeline in chronological order.

The state of a link end is the list of impairments applied to its outgoing frames. Each action carries the
complete state of the link ends that it changes, so backends do not need to keep any history.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import filterfalse

from _mcast.scenario.sections import links as written
from _mcast.scenario.sections.network import Link, Network
from _mcast.scenario.sections.timeline import Step
from ..resolve.device_names import chassis_of, interface_name, owner_of
from ..resolve.names import ErrorCollector, Loc, Names
from ..types.devices import MemberState
from ..types.impairment import QUEUE_BYTES, FrameKind, Impairment, OneCable
from ..types.model import End, ImpairedEnd, PlanHost, PlanLink
from .aggregates import Aggregates
from .bonds import PlannedBond

Cable = tuple[End, End]
"""The two ends of a link. A link that carries several VLANs has a separate pair of ends for each VLAN."""


def resolve(impairment: written.Frames) -> Impairment:
    """Convert an impairment in the scenario file to its representation in the plan.

    A "silence" step becomes 100% loss of the selected frames.
    """
    kind = FrameKind.ALL if impairment.only is None else FrameKind(impairment.only.value)
    if not isinstance(impairment, written.Impairment):
        return Impairment(kind=kind, larger_than=impairment.larger_than, loss=1.0)
    return Impairment(
        kind=kind,
        larger_than=impairment.larger_than,
        loss=impairment.loss or 0.0,
        loss_burst=impairment.burst or 0,
        delay_s=impairment.delay or 0.0,
        jitter_s=impairment.jitter or 0.0,
        reorder=impairment.reorder or 0.0,
        corrupt=impairment.corrupt or 0.0,
        duplicate=impairment.duplicate or 0.0,
        rate_bit_s=impairment.rate or 0.0,
        queue_bytes=impairment.queue or QUEUE_BYTES,
        priority=impairment.priority,
    )


def host_cables(hosts: Iterable[PlanHost], bonds: Sequence[PlannedBond]) -> tuple[Cable, ...]:
    """Return the links of all hosts, each with the host's end first.

    For a host with a bond, the result contains the bond's member links.
    """
    bonded = {bond.host for bond in bonds}
    own = (host.cable for host in hosts if host.name not in bonded)
    return (*own, *(link_cable(link) for bond in bonds for link in bond.links))


def link_cable(link: PlanLink) -> Cable:
    """Return both ends of a link between switches, in file order."""
    return (End(device=link.a[0], port=link.a[1]), End(device=link.b[0], port=link.b[1]))


def physical(lane: Cable) -> Cable:
    """Return the physical link between two switches, given the logical link for one of its VLANs."""
    here, there = (End(device=chassis_of(end.device), port=end.port) for end in lane)
    return here, there


def describe_link(lanes: Sequence[Cable], labels: Mapping[End, str] | None = None) -> str:
    """Describe a link, e.g. ``n1 - sw1:p1``. A trunk with several VLANs is described by its chassis.

    ``labels`` holds the configured names of ports, which replace the planned names.
    """
    cable = lanes[0] if len(lanes) == 1 else physical(lanes[0])
    ports = [(labels or {}).get(end, end.port) for end in lanes[0]]
    ends = zip(cable, ports, strict=True)
    return " - ".join(end.device if end.port == "eth0" else f"{end.device}:{port}" for end, port in ends)


# --- initial impairments ------------------------------------------------------------------------------------


def impaired_at_start(
    network: Network,
    names: Names,
    hosts: Sequence[PlanHost],
    links: Sequence[tuple[PlanLink, Loc]],
    bonds: Sequence[PlannedBond],
    errors: ErrorCollector,
) -> tuple[ImpairedEnd, ...]:
    """Return the initial impairments of the outgoing frames at each link end.

    Validation errors are added to ``errors``.
    """
    found = _ImpairmentCollector(names, errors)
    for loc, name, impair in _host_impairments(network):
        if impair:
            mine = set(names.several.get(name, (name,)))
            cables = [cable for cable in host_cables(hosts, bonds) if owner_of(cable[0].device) in mine]
            found.add(cables, impair, (*loc, "impair"))
    if isinstance(network.links, tuple):
        for index, link in enumerate(network.links):
            if isinstance(link, Link) and link.impair:
                loc = ("network", "links", index)
                cables = [link_cable(planned) for planned, planned_loc in links if planned_loc == loc]
                found.add(cables, link.impair, (*loc, "impair"))
    return found.ends()


def _host_impairments(network: Network) -> Iterator[tuple[Loc, str, written.CableImpairments]]:
    """Yield the link impairments that the scenario file specifies for hosts.

    Each interface of a multihomed host may have separate impairments.
    """
    for section, hosts in (("nodes", network.nodes), ("routers", network.routers)):
        for name, host in hosts.items():
            loc: Loc = ("network", section, name)
            yield loc, name, host.impair
            for nic, plugged in (host.nics or {}).items():
                yield (*loc, "nics", nic), interface_name(name, nic), plugged.impair


class _ImpairmentCollector:
    """Collects impairments by link end."""

    def __init__(self, names: Names, errors: ErrorCollector) -> None:
        self._names = names
        self._errors = errors
        self._ends: dict[End, list[Impairment]] = {}

    def add(
        self,
        cables: Sequence[Cable],
        impair: written.CableImpairment | tuple[written.CableImpairment, ...],
        loc: Loc,
    ) -> None:
        several = isinstance(impair, tuple)
        for index, impairment in enumerate(impair if isinstance(impair, tuple) else (impair,)):
            here = (*loc, index) if several else loc
            for end in self._senders(cables, impairment.from_, (*here, "from")):
                self._ends.setdefault(end, []).append(resolve(impairment))

    def _senders(self, cables: Sequence[Cable], sender: str | None, loc: Loc) -> tuple[End, ...]:
        """Return the link ends whose outgoing frames are impaired.

        These are the ends that belong to the device ``sender``, or both ends of each link if ``sender`` is
        None.
        """
        ends = [end for cable in cables for end in cable]
        if sender is None or not ends:
            return tuple(ends)
        meant = {sender, *self._names.several.get(sender, ())}
        found = tuple(
            end for end in ends if meant & {end.device, chassis_of(end.device), owner_of(end.device)}
        )
        if not found:
            there = " and ".join(dict.fromkeys(end.device for end in ends[:2]))
            self._errors.add(loc, f'"{sender}" is not an end of this link; its ends are {there}')
        return found

    def ends(self) -> tuple[ImpairedEnd, ...]:
        return tuple(ImpairedEnd(end=end, impairments=tuple(all_)) for end, all_ in self._ends.items())


# --- impairments on the timeline ----------------------------------------------------------------------------


@dataclass(frozen=True, slots=True, kw_only=True)
class ActiveImpairment:
    """An impairment that currently applies to a link end.

    ``silence`` is true if a "silence" step added the impairment, in which case a "restore" step removes it.
    """

    impairment: Impairment
    silence: bool
    cable: str = ""
    """The name of the bond member link that the impairment applies to.

    An empty string means that the impairment applies to the whole link.
    """
    unplugged: bool = False
    """Whether the impairment simulates a bond's member link being down."""
    is_storm: bool = False
    """Whether the impairment lasts as long as a broadcast storm."""
    is_for_vlan: bool = False
    """Whether the step has named one VLAN of the link. LACPDUs belong to no VLAN."""

    @property
    def is_repairable(self) -> bool:
        """Whether a "repair" step can remove the impairment."""
        return not (self.unplugged or self.is_storm)

    @property
    def is_mute(self) -> bool:
        """Whether the impairment drops all frames, including LACPDUs."""
        impairment = self.impairment
        is_unfiltered = impairment.kind is FrameKind.ALL and impairment.larger_than is None
        return impairment.effective_loss == 1 and is_unfiltered

    def is_ended_by(self, restored: Impairment, cable: str) -> bool:
        """Return whether a "restore" step for the given frames removes this impairment.

        Only impairments added by a "silence" step are removed. A "restore" step that selects all frames
        removes every such impairment.
        """
        every = restored.kind is FrameKind.ALL and restored.larger_than is None
        return self.silence and cable in {"", self.cable} and (every or self.impairment == restored)


class Impairments:
    """Tracks the impairments of every link end along the timeline.

    In all methods, the ``cable`` argument names one member link of a bond. An empty string selects the whole
    link.
    """

    def __init__(self, start: Iterable[ImpairedEnd], aggregates: Aggregates) -> None:
        self._aggregates = aggregates
        self._held: dict[End, tuple[ActiveImpairment, ...]] = {
            initial.end: tuple(ActiveImpairment(impairment=i, silence=False) for i in initial.impairments)
            for initial in start
        }
        self.holding = {initial.end for initial in start if any(i.holds_frames for i in initial.impairments)}
        """The link ends that have needed a frame relay at any time."""

    def held(self, end: End) -> tuple[ActiveImpairment, ...]:
        """Return the impairments of a link end."""
        return self._held.get(end, ())

    def hold(self, end: End, held: Iterable[ActiveImpairment]) -> None:
        """Add the impairments that a link end takes over from an earlier state of the network."""
        for active in held:
            self._added((end,), active)

    def impair(self, ends: Iterable[End], impairment: Impairment, cable: str = "") -> tuple[ImpairedEnd, ...]:
        """Add an impairment to the given link ends."""
        return self._added(tuple(ends), ActiveImpairment(impairment=impairment, silence=False, cable=cable))

    def silence(self, ends: Iterable[End], silence: Impairment, cable: str = "") -> tuple[ImpairedEnd, ...]:
        """Drop the selected frames at the given link ends until ``restore`` is called.

        Repeating the call for the same frames has no effect.
        """
        ends = tuple(ends)
        self.restore(ends, silence, cable)
        return self._added(ends, ActiveImpairment(impairment=silence, silence=True, cable=cable))

    def limit_to_vlan(self, ends: Iterable[End]) -> None:
        """Record that the latest impairment of some link ends applies only to their VLAN."""
        for end in ends:
            *earlier, latest = self._held[end]
            self._held[end] = (*earlier, replace(latest, is_for_vlan=True))

    def restore(self, ends: Iterable[End], silence: Impairment, cable: str = "") -> tuple[ImpairedEnd, ...]:
        """Stop dropping the selected frames at the given link ends, undoing a "silence" step.

        Selecting all frames undoes every "silence" step at those ends.
        """
        return self._removed(ends, lambda active: active.is_ended_by(silence, cable))

    def silent(self, ends: Iterable[End], silence: Impairment, cable: str = "") -> bool:
        """Return whether ``restore`` would undo a "silence" step at any of the given link ends."""
        return any(active.is_ended_by(silence, cable) for end in ends for active in self._held.get(end, ()))

    def mute(self, ends: Iterable[End], cable: str) -> bool:
        """Return whether a bond's member link drops all frames at any of the given link ends."""
        return any(
            active.is_mute and not active.is_for_vlan and active.cable in {"", cable}
            for end in ends
            for active in self._held.get(end, ())
        )

    def set_link(self, ends: Iterable[End], cable: str, *, up: bool) -> tuple[ImpairedEnd, ...]:
        """Bring a member link up or down. A link that is down drops all frames."""
        ends = tuple(ends)
        gone = ActiveImpairment(impairment=Impairment(loss=1.0), silence=False, cable=cable, unplugged=True)
        for end in ends:
            self._held[end] = tuple(active for active in self._held.get(end, ()) if active != gone)
        return self.again(ends) if up else self._added(ends, gone)

    def set_storm(self, ends: tuple[End, ...], effect: Impairment | None) -> tuple[ImpairedEnd, ...]:
        """Set the effect of a broadcast storm on link ends, or remove it if ``effect`` is None."""
        for end in ends:
            self._held[end] = tuple(active for active in self._held.get(end, ()) if not active.is_storm)
        if effect is None:
            return self.again(ends)
        return self._added(ends, ActiveImpairment(impairment=effect, silence=False, is_storm=True))

    def impaired(self, ends: Iterable[End], cable: str = "") -> bool:
        """Return whether any of the given link ends has an impairment."""
        held = (active for end in ends for active in self._held.get(end, ()))
        return any(cable in {"", active.cable} and active.is_repairable for active in held)

    def repair(self, ends: Iterable[End], cable: str = "") -> tuple[ImpairedEnd, ...]:
        """Remove all impairments from the given link ends. A member link that is down stays down."""
        return self._removed(ends, lambda active: active.is_repairable and cable in {"", active.cable})

    def again(self, ends: Iterable[End]) -> tuple[ImpairedEnd, ...]:
        """Recompute the impairments of the given link ends after a bond's active member links
        have changed.
        """
        return tuple(self._set_state(end, self._held.get(end, ())) for end in ends)

    def relayed(self, cables: Iterable[Cable]) -> tuple[Cable, ...]:
        """Return the links that need a frame relay because at some point they delay frames.

        Links that only ever drop frames are not included.
        """
        return tuple(cable for cable in cables if self.holding.intersection(cable))

    def _added(self, ends: tuple[End, ...], new: ActiveImpairment) -> tuple[ImpairedEnd, ...]:
        if new.cable or new.impairment.holds_frames:
            self.holding.update(ends)
        return tuple(self._set_state(end, (*self._held.get(end, ()), new)) for end in ends)

    def _removed(
        self, ends: Iterable[End], matches: Callable[[ActiveImpairment], bool]
    ) -> tuple[ImpairedEnd, ...]:
        return tuple(self._set_state(end, tuple(filterfalse(matches, self.held(end)))) for end in ends)

    def _set_state(self, end: End, held: tuple[ActiveImpairment, ...]) -> ImpairedEnd:
        self._held[end] = held
        return ImpairedEnd(
            end=end,
            impairments=tuple(self._effective(end, held)),
            members=tuple(self._member_states(end, held)),
        )

    def _member_states(self, end: End, held: Sequence[ActiveImpairment]) -> Iterator[MemberState]:
        for member in self._aggregates.members_at(end):
            if not member.aggregate.is_bond:
                return
            policy = member.aggregate.written.xmit_hash_policy
            every_frame = OneCable(name=member.name, number=0, count=1, policy=policy)
            is_up, impairments = True, []
            for active in held:
                if active.cable != member.cable:
                    continue
                if active.unplugged:
                    is_up = False
                elif active.impairment.holds_frames:  # the selector gives the member its own queue
                    impairments.append(replace(active.impairment, cable=every_frame))
                else:
                    impairments.append(active.impairment)
            yield MemberState(is_up=is_up, impairments=tuple(impairments))

    def _effective(self, end: End, held: Iterable[ActiveImpairment]) -> Iterator[Impairment]:
        """Yield the impairments that currently take effect at a link end.

        An impairment of a bond's member link applies only to the frames that the bond currently sends over
        that link.
        """
        for active in held:
            if not active.cable:
                yield active.impairment
            elif (share := self._aggregates.share(end, active.cable)) is not None:
                yield replace(active.impairment, cable=share)
        for share in self._aggregates.expired(end):
            self.holding.add(end)
            yield Impairment(loss=1.0, cable=share)
        if (igmp_loss := self._aggregates.igmp_loss(end)) is not None:
            yield igmp_loss


def expand_flap(step: Step, at_s: float) -> tuple[tuple[float, Step], ...]:
    """Expand a link flap step into timed link-down and link-up steps.

    Any other step is returned unchanged.
    """
    flap = step.flap
    if flap is None:
        return ((at_s, step),)
    found: list[tuple[float, Step]] = []
    for time in range(flap.times):
        down_s = at_s + time * (flap.down + flap.up)
        for moment_s, key in ((down_s, "link_down"), (down_s + flap.down, "link_up")):
            name = step.name if not found else None
            part = step.model_copy(update={"flap": None, "name": name, key: flap.link})
            found.append((round(moment_s, 9), part))
    return tuple(found)
