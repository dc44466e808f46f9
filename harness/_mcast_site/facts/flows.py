"""Facts that show which multicast flows are in use, and where their datagrams go."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import ClassVar

from ..model.flows import Flow
from .observation import Fact


@dataclass(frozen=True, slots=True, kw_only=True)
class FlowSpecified(Fact):
    """A flow that the user specified."""

    flow: Flow

    def describe(self) -> str:
        """Describe the flow."""
        return self.flow.describe()


@dataclass(frozen=True, slots=True, kw_only=True)
class EmptyCapture(Fact):
    """A capture without packets. ``selectors`` holds the addresses and ports in the capture's filter."""

    is_always_abnormal: ClassVar[bool] = True

    interface: str
    selectors: tuple[str, ...] = ()

    def describe(self) -> str:
        """Name the interface."""
        return f"captured no packets{f' on {self.interface}' if self.interface else ''}"


@dataclass(frozen=True, slots=True, kw_only=True)
class MembershipList(Fact):
    """A listing of a host's memberships as (group, interface) pairs, including the link-local groups."""

    entries: tuple[tuple[str, str], ...] = field(repr=False)

    def describe(self) -> str:
        """Name the listed interfaces."""
        return f"lists the memberships of {', '.join(dict.fromkeys(name for _, name in self.entries))}"


@dataclass(frozen=True, slots=True, kw_only=True)
class MulticastRoute(Fact):
    """An entry of the kernel's multicast forwarding cache.

    ``source`` is empty if the entry applies to any source or the address is masked. ``incoming`` is empty if
    the entry is unresolved, which means that datagrams arrive but no daemon has installed a route.
    ``outgoing`` holds each outgoing interface with its TTL threshold.
    """

    subject: ClassVar[str] = "multicast routes"

    group: str
    source: str
    incoming: str
    outgoing: tuple[tuple[str, int], ...] = ()

    @property
    def is_usable(self) -> bool:
        """Whether the route forwards datagrams to another interface."""
        return any(name != self.incoming for name, _ in self.outgoing)

    def describe(self) -> str:
        """Describe the route and its interfaces."""
        traffic = f"{self.group} from {self.source or 'any source'}"
        if not self.incoming:
            return f"has no multicast route for {traffic}"
        targets = ", ".join(name for name, _ in self.outgoing) or "no interface"
        return f"forwards {traffic} on {self.incoming} to {targets}"
