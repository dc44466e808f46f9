"""Facts about queriers, snooping and the group tables of switches."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from enum import Enum
from typing import ClassVar

from .observation import Fact


class Family(Enum):
    """The membership protocol: IGMP for IPv4, MLD for IPv6."""

    IGMP = "IGMP"
    MLD = "MLD"


@dataclass(frozen=True, slots=True, kw_only=True)
class QuerierSeen(Fact):
    """The fact that a querier is present.

    ``own`` means that the querier is the device ``where`` itself. ``port`` is the port on which the queries
    arrive, or empty. ``address`` is empty if the switch reports only the port. ``after_losing`` counts the
    queries that the querier sent after losing the querier election.
    """

    subject: ClassVar[str] = "queriers"
    unevaluated: ClassVar[Mapping[str, str]] = {
        "since_s": "querier uptime and expiry",
        "expires_s": "querier uptime and expiry",
    }

    family: Family
    address: str
    vlan: str = ""
    port: str = ""
    version: int | None = None
    own: bool = False
    interval_s: float | None = None
    since_s: float | None = None
    expires_s: float | None = None
    after_losing: int = 0

    def describe(self) -> str:
        """Return the querier's address, version and query interval."""
        known = f"the querier{in_vlan(self.vlan)} is {self.address}"
        parts = [
            f"{self.family.value}: {known if self.address else f'there is a querier{in_vlan(self.vlan)}'}"
        ]
        if self.own:
            parts[0] += " (this device)"
        elif self.port:
            parts[0] += f" (via port {self.port})"
        if self.version is not None:
            parts.append(f"version {self.version}")
        if self.interval_s is not None:
            parts.append(f"query interval {self.interval_s:g} s")
        if self.after_losing > 1:
            parts.append("keeps sending queries after losing the querier election")
        return ", ".join(parts)

    @property
    def is_abnormal(self) -> bool:
        """Whether the querier ignores the result of the election."""
        return self.after_losing > 1


@dataclass(frozen=True, slots=True, kw_only=True)
class NoQuerier(Fact):
    """An observation that no querier is present.

    Either a switch knows of no querier, or no query was received for ``heard_for_s`` seconds. ``configured``
    means that the switch nevertheless has a querier configured.
    """

    subject: ClassVar[str] = "queriers"
    is_always_abnormal: ClassVar[bool] = True

    family: Family
    vlan: str = ""
    heard_for_s: float | None = None
    configured: bool = False

    def describe(self) -> str:
        """Name the protocol and the VLAN that have no querier."""
        duration = f" detected for {self.heard_for_s:.0f} s" if self.heard_for_s is not None else ""
        return f"{self.family.value}: no querier{duration}{in_vlan(self.vlan)}"


@dataclass(frozen=True, slots=True, kw_only=True)
class Snooping(Fact):
    """A switch's snooping state and settings. None means that a value is unknown.

    ``querier`` means that the switch's own querier is enabled. That querier sends from ``querier_address``,
    unless ``elected`` is False because another querier won the election. ``linux`` marks a Linux bridge,
    which floods while it knows of no querier. ``drops_unregistered`` means that traffic for groups without
    members is either dropped or forwarded only to router ports.

    ``version`` is the newest report version that the switch supports. ``router_port_s`` is the router port
    timeout. ``address`` is the switch's address in the VLAN, including the prefix length.
    """

    subject: ClassVar[str] = "snooping and querier settings"
    unevaluated: ClassVar[Mapping[str, str]] = {
        "querier_address": "the configured querier address",
        "elected": "the querier election state",
        "drops_unregistered": "the handling of unregistered groups",
    }

    family: Family
    on: bool | None
    vlan: str = ""
    querier: bool | None = None
    querier_address: str = ""
    elected: bool | None = None
    membership_s: float | None = None
    query_interval_s: float | None = None
    response_s: float | None = None
    drops_unregistered: bool | None = None
    linux: bool = False
    table_limit: int | None = None
    zero_source: bool = False
    version: int | None = None
    router_port_s: float | None = None
    address: str = ""
    floods: bool | None = None
    """Whether the switch reports that it currently floods all multicast in the VLAN."""
    is_router: bool = False
    """Whether a routed interface sends the queries, which it does even if snooping is disabled."""
    is_default: bool = field(default=False, repr=False, compare=False)
    """Whether the settings are the defaults of a configuration without a line about IGMP."""

    def describe(self) -> str:
        """List the known settings."""
        state = "" if self.on is None else "on" if self.on else "off"
        parts = [f"{self.family.value} snooping {state}{in_vlan(self.vlan)}"]
        if self.querier is not None:
            parts.append(f"local querier {'on' if self.querier else 'off'}")
            parts[-1] += f" ({self.querier_address})" if self.querier_address else ""
        if self.on is None:
            parts = [f"{self.family.value}: {parts[-1]}{in_vlan(self.vlan)}"]
        if self.querier and self.elected is False:
            parts.append("not elected")
        if self.membership_s is not None:
            parts.append(f"membership timeout {self.membership_s:g} s")
        if self.router_port_s is not None:
            parts.append(f"router port timeout {self.router_port_s:g} s")
        if self.version is not None:
            parts.append(f"supports up to version {self.version}")
        if self.query_interval_s is not None:
            parts.append(f"query interval {self.query_interval_s:g} s")
        if self.floods:
            parts.append("floods all multicast")
        if self.drops_unregistered:
            parts.append("drops unregistered multicast")
        return ", ".join(parts)


@dataclass(frozen=True, slots=True, kw_only=True)
class FailedQuerierHook(Fact):
    """A hook in the stanza of ``interface`` that fails to enable a querier. ``reason`` is a clause."""

    interface: str
    reason: str

    def describe(self) -> str:
        """Describe the hook and the reason for its failure."""
        return f"the querier line of {self.interface} has no effect, because {self.reason}"


@dataclass(frozen=True, slots=True, kw_only=True)
class Members(Fact):
    """The fact that a group has members on the listed switch ports.

    If ``source`` is set, the members receive traffic only from that source.
    """

    open_subject: ClassVar[str] = "whether the group tables contain every member"
    unevaluated: ClassVar[Mapping[str, str]] = {"ports": open_subject, "source": open_subject}

    group: str
    ports: tuple[str, ...]
    vlan: str = ""
    source: str = ""

    def describe(self) -> str:
        """List the group's member ports."""
        group = f"({self.source}, {self.group})" if self.source else self.group
        return f"{group} has members on {', '.join(self.ports) or 'an unknown port'}{in_vlan(self.vlan)}"


@dataclass(frozen=True, slots=True, kw_only=True)
class RouterPorts(Fact):
    """The ports on which a switch has detected a router or querier. The list may be empty."""

    subject: ClassVar[str] = "router ports"

    ports: tuple[str, ...]
    family: Family | None = None
    vlan: str = ""

    def describe(self) -> str:
        """List the router ports."""
        label = "MLD router ports" if self.family is Family.MLD else "router ports"
        return f"{label}: {', '.join(self.ports) or 'none'}{in_vlan(self.vlan)}"


@dataclass(frozen=True, slots=True, kw_only=True)
class TaggedBridge(Fact):
    """A snooping Linux bridge that carries tagged VLANs but shares one querier state between them.

    ``vlans`` lists the tagged VLANs. ``own`` lists the tagged VLANs in which the host has an IP address on a
    VLAN interface of the bridge.
    """

    subject: ClassVar[str] = "queriers of bridges with tagged VLANs"

    vlans: str
    own: tuple[str, ...]
    querier: bool = False

    def describe(self) -> str:
        """List the host's tagged VLANs."""
        return f"one querier state for all VLANs, including the host's VLAN {', '.join(self.own)}"


@dataclass(frozen=True, slots=True, kw_only=True)
class TableOverflow(Fact):
    """A switch's group table overflowed. A Linux bridge then disables snooping."""

    subject: ClassVar[str] = "group table overflows"
    is_always_abnormal: ClassVar[bool] = True

    limit: int | None = None
    interface: str = ""

    def describe(self) -> str:
        """Name the table and its limit."""
        text = f"the group table of {self.interface or 'the switch'} was full"
        return text + (f" ({self.limit} groups)" if self.limit else "")


def in_vlan(vlan: str) -> str:
    """Return the phrase that names a VLAN in a sentence, or an empty string if the VLAN is unknown."""
    return f" in VLAN {vlan}" if vlan else ""
