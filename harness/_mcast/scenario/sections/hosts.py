"""Scenario models for emulated hosts and forged packets.

A node with ``host`` runs the harness's own IGMP and MLD state machines, with the specified faults. Other
nodes use the kernel, which neither sends faulty reports nor ignores unusual queries. The protocol of a forged
packet is determined by its addresses.
"""

from collections.abc import Iterator
from typing import Annotated, Literal, Self

from pydantic import BeforeValidator, Field, model_validator

from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.host_config import IgnoredQuery
from _mcast.net.wire.membership import Address
from ..fields import (
    AnyAddress,
    AnyAddresses,
    DeviceName,
    Duration,
    Group,
    Length,
    Mac,
    OnOff,
    TimeExpression,
    one_or_more_of,
)
from ..strict import Strict
from ..values import parse_words

IgnoredQueries = Annotated[
    tuple[IgnoredQuery, ...],
    BeforeValidator(parse_words),
    one_or_more_of(*(kind.value for kind in IgnoredQuery)),
]


class EmulatedHost(Strict):
    """An emulated IGMP and MLD host that replaces the node's kernel implementation.

    ``host: {}`` is a host without faults.
    """

    version: Literal[1, 2, 3] | None = Field(
        None, description="The highest IGMP version that the host supports. Defaults to 3."
    )
    mld_version: Literal[1, 2] | None = Field(
        None,
        description=(
            "The highest MLD version that the host supports. Defaults to the MLD equivalent of its IGMP "
            "version."
        ),
    )
    reports: OnOff = Field(True, description="If off, the host never sends membership reports.")
    answers_queries: OnOff = Field(
        True, description="If off, the host sends reports when it joins but does not respond to queries."
    )
    leaves: OnOff = Field(True, description="If off, the host leaves groups without sending a leave message.")
    reports_to: Group | None = Field(
        None,
        description=(
            "An incorrect destination address for the host's reports. An IPv4 address applies to IGMP, "
            "and an IPv6 address to MLD."
        ),
    )
    router_alert: OnOff = Field(True, description="If off, the host's messages have no Router Alert option.")
    ttl: int = Field(1, ge=0, le=255, description="The TTL of the host's messages. The correct value is 1.")
    extra_delay: Duration = Field(
        0.0, description="A delay that is added to the random delay of each response to a query."
    )
    ignores_queries: IgnoredQueries = Field(
        (), description="The kinds of query that the host treats as forged and ignores."
    )

    @model_validator(mode="after")
    def _reject_ineffective_keys(self) -> Self:
        """Reject settings that have no effect because another setting of the emulated host disables them.

        Ignoring such a setting silently would mislead the user.
        """
        silent = {"version", "mld_version", "answers_queries", "leaves", "reports_to", "router_alert", "ttl"}
        answers = {"extra_delay", "ignores_queries"}
        for off, idle in (("reports", silent | answers), ("answers_queries", answers)):
            if not getattr(self, off) and (found := sorted(idle & self.model_fields_set)):
                message = f'setting {" and ".join(found)} has no effect with "{off}: off"'
                raise ValueError(message)
        return self


class ForgedPacket(Strict):
    """The settings common to all forged packets. Omitted settings default to the node's own values."""

    source: AnyAddress | None = Field(
        None, description="The source IP address. Defaults to the node's address."
    )
    mac: Mac | None = Field(None, description="The source MAC address of the frame.")

    @property
    def dialect(self) -> Dialect:
        """The protocol of the forged packet: MLD if any of its addresses is IPv6, and IGMP otherwise."""
        return Dialect.MLD if any(address.version == 6 for address in self.addresses()) else Dialect.IGMP

    def addresses(self) -> Iterator[Address]:
        """Yield every address specified for the packet."""
        if self.source is not None:
            yield self.source

    @model_validator(mode="after")
    def _check_address_family(self) -> Self:
        named = tuple(self.addresses())
        for address in named[1:]:
            if address.version != named[0].version:
                message = (
                    f"a packet cannot mix IPv4 and IPv6 addresses, but this one has {named[0]} and {address}"
                )
                raise ValueError(message)
        return self


class ForgedHello(ForgedPacket):
    """A PIM hello, which makes switches treat the sender's port as a router port."""

    hold: Duration = Field(
        105.0, description="The hold time (RFC 7761 section 4.9.2). 0 makes the hello a goodbye message."
    )


class ForgedFrame(ForgedPacket):
    """The settings common to all forged IGMP and MLD messages."""

    destination: AnyAddress | None = Field(
        None, description="The destination address. Defaults to the address that the RFCs specify."
    )
    ttl: int = Field(1, ge=0, le=255, description="The TTL or hop limit. The correct value is 1.")
    router_alert: OnOff = Field(True, description="If off, the packet has no Router Alert option.")
    version: Literal[1, 2, 3] | None = Field(
        None,
        description=(
            "The IGMP or MLD version. The addresses determine the protocol. Defaults to 2 for IGMP and 1 "
            "for MLD."
        ),
    )

    @property
    def spoken_version(self) -> int:
        """The IGMP or MLD version of the forged message, with the default applied if no version
        is specified.
        """
        return self.dialect.leaves_version if self.version is None else self.version

    @property
    def has_records(self) -> bool:
        """Whether the forged message uses IGMPv3 or MLDv2, which have group records with source lists."""
        return self.spoken_version == self.dialect.records_version

    def addresses(self) -> Iterator[Address]:
        """Yield every address specified for the packet."""
        yield from super().addresses()
        if self.destination is not None:
            yield self.destination

    @model_validator(mode="after")
    def _check_version_exists(self) -> Self:
        if self.spoken_version > self.dialect.records_version:
            message = f"{self.dialect.name} version {self.version} does not exist"
            raise ValueError(message)
        return self


class ForgedQuery(ForgedFrame):
    """A general query, a query for a ``group``, or a query for specific ``sources`` of a group."""

    protocol: Literal["igmp", "mld"] | None = Field(
        None,
        description=(
            "The protocol of a general query that specifies no address. Otherwise, the addresses "
            "determine the protocol."
        ),
    )
    max_response: Length = Field(
        10.0, description="The maximum response time, within which hosts must respond."
    )
    group: Group | None = Field(
        None, description="The group to query. If omitted, the query is a general query."
    )
    sources: AnyAddresses = Field(
        (), description="The sources to query for the group (IGMPv3 and MLDv2 only)."
    )

    @property
    def dialect(self) -> Dialect:
        """The query's protocol."""
        return super().dialect if self.protocol is None else Dialect(self.protocol)

    def addresses(self) -> Iterator[Address]:
        """Yield every address specified for the packet."""
        yield from () if self.group is None else (self.group,)
        yield from self.sources
        yield from super().addresses()

    @model_validator(mode="after")
    def _check_version_support(self) -> Self:
        for address in self.addresses():
            if not self.dialect.matches_family(address):
                other = f"{self.dialect.name} requires IPv{10 - address.version}"
                message = f"{address} is an IPv{address.version} address, but {other}"
                raise ValueError(message)
        if self.sources and not (self.has_records and self.group is not None):
            message = f"a query with sources requires version {self.dialect.records_version} and a group"
            raise ValueError(message)
        if self.group is not None and self.spoken_version < self.dialect.leaves_version:
            raise ValueError("IGMPv1 has no group-specific queries; remove the group")
        return self


class ForgedReport(ForgedFrame):
    """A membership report for a group. In IGMPv3 and MLDv2, it has a ``record`` type and ``sources``."""

    group: Group = Field(description="The group to report.")
    sources: AnyAddresses = Field((), description="The sources of the group record (IGMPv3 and MLDv2 only).")
    record: Literal["is-include", "is-exclude", "to-include", "to-exclude", "allow", "block"] | None = Field(
        None,
        description=(
            "The type of the group record (IGMPv3 and MLDv2 only). Defaults to allow if there are sources, "
            "and otherwise to to-exclude."
        ),
    )

    def addresses(self) -> Iterator[Address]:
        """Yield every address specified for the packet."""
        yield self.group
        yield from self.sources
        yield from super().addresses()

    @model_validator(mode="after")
    def _check_version_support(self) -> Self:
        if (self.sources or self.record) and not self.has_records:
            content = "sources" if self.sources else "a record type"
            message = f"a report with {content} requires version {self.dialect.records_version}"
            raise ValueError(message)
        return self


class ForgedLeave(ForgedFrame):
    """A leave message for a group. In IGMPv3 and MLDv2, it is a group record with no sources."""

    group: Group = Field(description="The group to leave.")

    def addresses(self) -> Iterator[Address]:
        """Yield every address specified for the packet."""
        yield self.group
        yield from super().addresses()

    @model_validator(mode="after")
    def _check_version_support(self) -> Self:
        if self.spoken_version < self.dialect.leaves_version:
            raise ValueError("IGMPv1 has no leave message")
        return self


MESSAGES = ("query", "report", "leave", "pim_hello")


class Forge(Strict):
    """A forged packet that a node sends directly, bypassing its network stack.

    The packet is sent once, or repeatedly if ``every`` sets an interval.
    """

    node: DeviceName = Field(description="The node or router that sends the packet.")
    query: ForgedQuery | None = Field(
        None, description="Send a query, as a querier would. {} is an IGMP general query."
    )
    report: ForgedReport | None = Field(
        None, description="Send a membership report, as a group member would."
    )
    leave: ForgedLeave | None = Field(None, description="Send a leave message, as a departing member would.")
    pim_hello: ForgedHello | None = Field(None, description="Send a PIM hello, as a PIM router would.")
    every: Length | None = Field(None, description="The interval between repetitions.")
    times: int | None = Field(
        None, ge=1, le=10_000, description="The number of packets to send, including the first."
    )
    until: TimeExpression | None = Field(
        None, description="The time at which the repetition ends. No packet is sent at or after this time."
    )

    @property
    def message(self) -> str:
        """The scenario key that selects the type of the forged packet, such as "query" or "report"."""
        return next(key for key in MESSAGES if getattr(self, key) is not None)

    @property
    def packet(self) -> ForgedPacket:
        """The packet to send."""
        packet: ForgedPacket = getattr(self, self.message)
        return packet

    @model_validator(mode="after")
    def _check_packet_and_repetition(self) -> Self:
        found = [key for key in MESSAGES if getattr(self, key) is not None]
        if len(found) != 1:
            problem = (
                f"a forge step sends exactly one packet, but this step has {' and '.join(found)}"
                if found
                else "this forge step specifies no packet"
            )
            message = (
                f'{problem}; specify one of "query: {{}}", "report" (with a group), "leave" (with a group) '
                f'or "pim_hello: {{}}"'
            )
            raise ValueError(message)
        if (self.every is None) is not (self.times is None and self.until is None):
            raise ValueError('incomplete repetition: "every" must be combined with either "times" or "until"')
        if self.times is not None and self.until is not None:
            raise ValueError('"times" and "until" both limit the repetition; use only one of them')
        return self
