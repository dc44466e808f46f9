"""Detect timeline steps that have no effect because a querier or link is already in the requested state."""

from collections.abc import Iterable
from functools import cached_property

from _mcast.net.protocols.dialect import Dialect
from ..resolve.names import DoubtfulWarning, Loc
from ..settings.firewall import PlanWarning
from ..topology.links import Cable, describe_link, link_cable
from ..topology.network import PlannedNetwork
from ..types.impairment import format_bandwidth, without_redundant_limits
from ..types.model import End, ImpairedEnd


class NoOpDetector:
    """Detects timeline steps that have no effect on a querier or link. Steps must be given in time order."""

    def __init__(self, network: PlannedNetwork) -> None:
        self._found: list[PlanWarning] = []
        self._effective: set[Loc] = set()
        """The file locations of the timeline steps that had an effect in at least one VLAN of a switch."""
        self._network = network

    @cached_property
    def _runs(self) -> dict[tuple[str, Dialect], bool]:
        """Whether each host's querier is running, keyed by host name and protocol.

        The mapping is built lazily, because a network may have 100,000 hosts.
        """
        return {
            (host.name, dialect): querier.on
            for host in self._network.hosts
            for dialect, querier in host.querier.items()
        }

    @cached_property
    def _plugged(self) -> dict[frozenset[End], bool]:
        hosts = {frozenset(host.cable): host.up for host in self._network.hosts}
        links = {frozenset(link_cable(link)): link.up or link.blocked for link in self._network.links}
        bonded = {frozenset(link_cable(link)): link.up for bond in self._network.bonds for link in bond.links}
        return hosts | links | bonded

    @property
    def warnings(self) -> tuple[PlanWarning, ...]:
        """A warning for each step that has no effect."""
        return tuple(warning for warning in self._found if warning[0] not in self._effective)

    def warn(self, loc: Loc, text: str) -> None:
        """Add another warning about a step."""
        self._found.append((loc, text))

    def is_plugged(self, lane: Cable) -> bool:
        """Return whether a link is enabled, regardless of whether its ends have power."""
        return self._plugged.get(frozenset(lane), True)

    def set_plugged(self, ends: frozenset[End], *, up: bool) -> None:
        """Record the state that a link has after a ``configure`` step."""
        self._plugged[ends] = up

    def runs_querier(self, host: str, dialect: Dialect) -> bool | None:
        """Return whether a host's querier is running, or None if the host has no querier."""
        return self._runs.get((host, dialect)) if host in self._querying_hosts else None

    @cached_property
    def _querying_hosts(self) -> frozenset[str]:
        return frozenset(host.name for host in self._network.hosts if host.querier)

    def querier(self, name: str, dialect: Dialect, loc: Loc, *, on: bool, switch: bool | None) -> None:
        """Record that a timeline step starts or stops a querier.

        If the device is a switch, the ``switch`` argument specifies whether the querier was already running.
        If the device is a host, the argument is None.
        """
        key = (name, dialect)
        ran = self._runs.get(key) if switch is None else switch
        if ran is on:
            label = "MLD querier" if dialect is Dialect.MLD else "querier"
            self._found.append(
                _no_effect(loc, f"the {label} of {name}", "on" if on else "off", is_fault=not on)
            )
        else:
            self._effective.add(loc)
        self._runs[key] = on

    def cable(self, lanes: Iterable[Cable], loc: Loc, *, up: bool) -> None:
        """Record that a link goes up or down in all of its VLANs."""
        found = tuple(lanes)
        if all(self._plugged.get(frozenset(lane)) is up for lane in found):
            link = f"the link {describe_link(found, self._network.labels())}"
            self._found.append(_no_effect(loc, link, "up" if up else "down", is_fault=not up))
        self._plugged.update((frozenset(lane), up) for lane in found)

    def rate(self, rate_bit_s: float, ends: Iterable[ImpairedEnd], loc: Loc) -> None:
        """Record that a step adds a rate limit to some link ends, which ``ends`` describes afterwards."""
        lower: list[float] = []
        for end in ends:
            limits = [item for item in without_redundant_limits(end.impairments) if item.rate_bit_s]
            if any(item.rate_bit_s == rate_bit_s for item in limits):
                return
            added = {item.frames for item in end.impairments if item.rate_bit_s == rate_bit_s}
            lower += (item.rate_bit_s for item in limits if item.frames in added)
        if lower:
            self.warn(
                loc,
                f"this rate has no effect: the link is already limited to {format_bandwidth(max(lower))} at "
                'that time, and the lowest rate applies; add a "repair" step before this step',
            )


def _no_effect(loc: Loc, subject: str, state: str, *, is_fault: bool) -> PlanWarning:
    message = f"this step has no effect: {subject} is already {state} at that time"
    # A pass means little if the fault that it was meant to survive never happened.
    return DoubtfulWarning(loc, message) if is_fault else (loc, message)
