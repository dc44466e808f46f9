"""Scenario models for expectations about delivery, recovery, queries and device state."""

from collections.abc import Mapping
from enum import StrEnum
from typing import Annotated, Any, ClassVar, Literal, Self

from pydantic import BeforeValidator, Discriminator, Field, Tag, model_validator

from _mcast.net.protocols.dialect import Dialect
from ..fields import (
    AlsoAccepts,
    Audience,
    Between,
    DeviceName,
    Duration,
    ExpectedQuerier,
    ExpectedQuerier6,
    Group,
    HostSelection,
    Length,
    Name,
    Share,
    SwitchName,
    TimeExpression,
)
from ..groups import Groups
from ..source import closest
from ..strict import Strict
from ..values import check_bounds
from .connections import Connects
from .fencing import PauseSetting
from .program_expectations import Exits, NeverPrints, Prints
from .window import Window


class Loss(Strict):
    """Upper and lower bounds on the percentage of datagrams that are lost."""

    at_most: Share | None = Field(None, description="The maximum loss for each sender-receiver pair.")
    at_least: Share | None = Field(None, description="The minimum loss for each sender-receiver pair.")

    @model_validator(mode="after")
    def _check_bounds(self) -> Self:
        check_bounds(self.at_least, self.at_most, 'add "at_most: 1%", "at_least: 99%" or both')
        return self


class Outcome(StrEnum):
    """Either all datagrams are delivered, or none are."""

    ALL = "all"
    NONE = "none"


class Matrix(Strict):
    """The exact set of receivers for each sender. Senders that are not listed are not checked."""

    matrix: dict[str, HostSelection] = Field(
        description=(
            "For each sender, the nodes that must receive its datagrams. Other nodes must not receive them."
        )
    )


class LossResult(Strict):
    """An expected percentage of lost datagrams."""

    loss: Loss = Field(description="The bounds on the loss of each sender-receiver pair.")


def _read_outcome(value: Any) -> Any:
    if isinstance(value, str) and value in set(Outcome):
        return value
    hint = closest(value, set(Outcome)) if isinstance(value, str) else ""
    given = f'"{value}"' if isinstance(value, str | int | float) else "this value"
    results = "all, none, {loss: {at_most: 1%}} or {matrix: {n1: all}}"
    msg = f"{given} is not a valid result; use {results}{hint}"
    raise ValueError(msg)


def _result_kind(value: Any) -> str:
    if not isinstance(value, dict):
        return "matrix" if isinstance(value, Matrix) else "loss" if isinstance(value, LossResult) else "word"
    return next((kind for kind in ("matrix", "loss") if kind in value), "word")


Result = Annotated[
    Annotated[Outcome, BeforeValidator(_read_outcome), Tag("word")]
    | Annotated[LossResult, Tag("loss")]
    | Annotated[Matrix, Tag("matrix")],
    Discriminator(_result_kind),
]


_BY = "For a mesh, whether to check its multicast or its unicast traffic."
_TO = "The receivers to check: members (when the datagram is sent), non-members, router-ports, or names."
_GROUPS = "For a stream with several groups, the groups to check, such as 239.1.1.21-239.1.1.33."
_SENDERS = 'The senders whose datagrams are checked. "all" means every sender of the stream.'


class Bounds(Strict):
    """Lower and upper bounds on an integer. A plain number sets both bounds."""

    at_least: int | None = Field(None, ge=0, description="The minimum value.")
    at_most: int | None = Field(None, ge=0, description="The maximum value.")

    @model_validator(mode="before")
    @classmethod
    def _expand_number(cls, value: Any) -> Any:
        is_number = isinstance(value, int) and not isinstance(value, bool)
        return {"at_least": value, "at_most": value} if is_number else value

    @model_validator(mode="after")
    def _check_bounds(self) -> Self:
        check_bounds(self.at_least, self.at_most, 'use a number, or add "at_most: 3", "at_least: 1" or both')
        return self


IntegerBounds = Annotated[Bounds, AlsoAccepts({"type": "integer", "minimum": 0}, listed_first=True)]
"""An integer, or bounds on an integer."""


class DelayLimits(Strict):
    """Lower and upper bounds on a latency or a jitter."""

    at_most: Length | None = Field(None, description="The maximum, such as 5ms or 200us.")
    at_least: Length | None = Field(None, description="The minimum.")
    percentile: float | None = Field(
        None, gt=0, le=100, description="Check only this percentile of each pair's datagrams, such as 99."
    )

    @model_validator(mode="before")
    @classmethod
    def _require_mapping(cls, value: Any) -> Any:
        if isinstance(value, str | int | float):
            raise ValueError('expected bounds, such as "{at_most: 5ms}"')
        return value

    @model_validator(mode="after")
    def _check_bounds(self) -> Self:
        check_bounds(self.at_least, self.at_most, 'add "at_most: 5ms", "at_least: 1ms" or both')
        return self


class Deliver(Window):
    """Expect nodes to receive, or not to receive, a stream during a time window."""

    deliver: Name = Field(description="The name of the stream or mesh.")
    by: Literal["multicast", "unicast"] = Field("multicast", description=_BY)
    groups: Groups | None = Field(None, description=_GROUPS)
    to: Audience = Field(("members",), description=_TO)
    senders: HostSelection = Field(("all",), description=_SENDERS)
    result: Result = Field(
        description=(
            "The expected delivery: all, none, bounds on the loss, or a matrix of senders and receivers."
        )
    )
    duplicates: IntegerBounds | None = Field(
        None, description="The number of surplus copies of a sender's datagrams that each receiver gets."
    )
    latency: DelayLimits | None = Field(None, description="The one-way delay of each datagram.")
    jitter: DelayLimits | None = Field(
        None, description="The highest latency of each sender-receiver pair minus its lowest (RFC 5481)."
    )
    reordered: IntegerBounds | None = Field(
        None, description="The number of a sender's datagrams that arrive after a later one (RFC 4737)."
    )

    @model_validator(mode="after")
    def _require_arrivals(self) -> Self:
        for key in ("latency", "jitter", "reordered"):
            if self.result is Outcome.NONE and getattr(self, key) is not None:
                raise ValueError(f'"{key}" cannot be measured with "result: none"; remove one of them')
        return self


class Stops(Window):
    """Expect delivery to work, stop between two times, and not resume within the time window."""

    stops: Name = Field(description="The name of the stream or mesh.")
    by: Literal["multicast", "unicast"] = Field("multicast", description=_BY)
    groups: Groups | None = Field(None, description=_GROUPS)
    to: Audience = Field(("members",), description=_TO)
    senders: HostSelection = Field(("all",), description=_SENDERS)
    between: Between = Field(
        description="The last datagram that is delivered must have been sent between these two times."
    )


class Heals(Window):
    """Expect delivery to recover no later than ``within`` after a given time.

    Delivery must then remain complete until the end of the time window.
    """

    heals: Name = Field(description="The name of the stream or mesh.")
    by: Literal["multicast", "unicast"] = Field("multicast", description=_BY)
    groups: Groups | None = Field(None, description=_GROUPS)
    to: Audience = Field(("members",), description=_TO)
    senders: HostSelection = Field(("all",), description=_SENDERS)
    within: Duration = Field(
        description=(
            "The time allowed for recovery, from the start of the window. Every datagram that is sent later "
            "must be delivered."
        )
    )

    @model_validator(mode="after")
    def _require_start(self) -> Self:
        if self.opens is None:
            raise ValueError('missing key "after", which sets the time from which recovery is measured')
        return self


class Silence(Window):
    """Expect the longest reception gap of a stream to be within bounds.

    A gap is a period in which a receiver gets no datagram of the stream from any sender.
    """

    elsewhere: ClassVar[Mapping[str, str]] = {
        **Window.elsewhere,
        "result": 'a silence expectation takes bounds, such as "at_most: 2s"',
        "node": 'use "to" instead',
    }

    silence: Name = Field(description="The name of the stream or mesh.")
    by: Literal["multicast", "unicast"] = Field("multicast", description=_BY)
    groups: Groups | None = Field(None, description=_GROUPS)
    to: Audience = Field(("members",), description=_TO)
    senders: HostSelection = Field(("all",), description=_SENDERS)
    at_most: Length | None = Field(None, description="No receiver may have a gap longer than this.")
    at_least: Length | None = Field(
        None, description="Every receiver must have at least one gap of this length or longer."
    )

    @model_validator(mode="after")
    def _check_bounds(self) -> Self:
        check_bounds(self.at_least, self.at_most, 'add "at_most: 2s", "at_least: 10s" or both')
        return self


class Load(Window):
    """Expect the percentage of other nodes' multicast traffic that reaches non-members to be
    within bounds.
    """

    load: Audience = Field(description="The nodes to check: non-members, router-ports, members, or names.")
    stream: Name | None = Field(None, description="The stream to check. Defaults to all streams combined.")
    at_most: Share | None = Field(None, description="The maximum percentage.")
    at_least: Share | None = Field(None, description="The minimum percentage.")

    @model_validator(mode="after")
    def _check_bounds(self) -> Self:
        check_bounds(self.at_least, self.at_most, 'add "at_most: 1%", "at_least: 99%" or both')
        return self


class SwitchState(Strict):
    """The expected tables of a switch at a given time. If the switch has VLANs, name one VLAN (sw1.20)."""

    switch: SwitchName = Field(description="The switch (sw1) or one of its VLANs (sw1.20).")
    at: TimeExpression = Field(description="The time at which the tables are checked.")
    groups: dict[Group, HostSelection] | None = Field(
        None,
        description=(
            "The expected members of each group, given as ports (p3) or as the neighbours on those ports "
            "(n3, sw2)."
        ),
    )
    router_ports: HostSelection | None = Field(
        None,
        description=(
            'The expected router ports, given as ports or as the neighbours on those ports, or "none".'
        ),
    )
    querier: ExpectedQuerier | None = Field(
        None, description='The expected address of the IGMP querier, or "none".'
    )
    mld_router_ports: HostSelection | None = Field(None, description="Like router_ports, but for IPv6.")
    mld_querier: ExpectedQuerier6 | None = Field(
        None, description='The expected link-local address of the MLD querier, or "none".'
    )
    why: str | None = Field(None, description="An explanation to show in the report.")

    @model_validator(mode="after")
    def _require_a_check(self) -> Self:
        groups = self.groups or None
        judged = (groups, self.router_ports, self.querier, self.mld_router_ports, self.mld_querier)
        if all(value is None for value in judged):
            raise ValueError("this expectation checks nothing; add groups, router_ports or querier")
        return self


class RouterState(Strict):
    """The querier that a router, or a node with a querier, is expected to recognise at a given time."""

    elsewhere: ClassVar[Mapping[str, str]] = {
        "router_ports": 'router ports can only be checked on a switch, so use "switch" instead of "router"',
        "groups": 'group tables can only be checked on a switch, so use "switch" instead of "router"',
    }

    router: DeviceName = Field(description="A router, or a node that has a querier.")
    at: TimeExpression = Field(description="The time at which the state is checked.")
    querier: ExpectedQuerier | None = Field(
        None,
        description=(
            'The expected address of the IGMP querier, which may be the device\'s own address, or "none".'
        ),
    )
    mld_querier: ExpectedQuerier6 | None = Field(
        None, description='The expected link-local address of the MLD querier, or "none".'
    )
    why: str | None = Field(None, description="An explanation to show in the report.")

    @model_validator(mode="after")
    def _require_a_check(self) -> Self:
        if self.querier is None and self.mld_querier is None:
            raise ValueError("this expectation checks nothing; add querier or mld_querier")
        return self


class Queries(Window):
    """The number of queries that hosts are expected to receive during a time window."""

    elsewhere: ClassVar[Mapping[str, str]] = {
        **Window.elsewhere,
        "at": 'queries are counted over a time window, so use "from" and "until"',
        "to": 'list the receiving hosts under "queries" instead',
        "senders": 'use "source" instead',
        "result": 'use "count: 0" or "count: {at_least: 2}" instead',
    }

    queries: HostSelection = Field(
        description="The nodes and routers that receive the queries. Each is checked separately."
    )
    count: IntegerBounds = Field(description="The expected number of queries, such as 3 or {at_least: 2}.")
    version: Literal[1, 2, 3] | None = Field(None, description="Count only queries of this protocol version.")
    source: str | None = Field(
        None, description="Count only queries from this device, given by name or address."
    )
    group: Group | None = Field(
        None, description="Count the queries for this group. By default, general queries are counted."
    )
    protocol: Literal["igmp", "mld"] | None = Field(
        None,
        description=(
            "The protocol of the queries. Defaults to the group's protocol, or to igmp if no group is given."
        ),
    )

    @property
    def dialect(self) -> Dialect:
        """The protocol of the queries to count."""
        if self.protocol is not None:
            return Dialect(self.protocol)
        return Dialect.IGMP if self.group is None else Dialect.of(self.group)

    @model_validator(mode="after")
    def _check_protocol(self) -> Self:
        dialect = self.dialect
        if self.group is not None and not dialect.matches_family(self.group):
            raise ValueError(
                f"{self.group} is an IPv{self.group.version} group, so it cannot be used with {dialect.name}"
            )
        if self.version is not None and self.version > dialect.records_version:
            raise ValueError(f"{dialect.name} version {self.version} does not exist")
        return self


class Reports(Strict):
    """The expected final statistics of a probe tool.

    ``to`` selects the nodes that report the statistics, and ``senders`` selects the peers that the statistics
    describe.
    """

    elsewhere: ClassVar[Mapping[str, str]] = {
        "result": 'to check a tool\'s report, use a key such as "loss: {at_most: 1%}"',
        "from": 'a tool\'s report covers its whole run, so set "start" and "stop" under "traffic" instead',
        "from_": 'a tool\'s report covers its whole run, so set "start" and "stop" under "traffic" instead',
        "after": 'a tool\'s report covers its whole run, so set "start" and "stop" under "traffic" instead',
        "until": 'a tool\'s report covers its whole run, so set "start" and "stop" under "traffic" instead',
        "between": 'use "last: [250s, 270s]" instead',
        "status": 'use "exit" instead',
    }

    reports: Name = Field(description="The name of the tool, as defined under traffic.")
    by: Literal["multicast", "unicast", "broadcast"] = Field(
        "multicast", description="How the responses were sent."
    )
    to: HostSelection = Field(
        ("all",),
        description='The nodes whose reports are checked. "all" means every node that runs the tool.',
    )
    senders: HostSelection = Field(
        ("all",),
        description='The nodes whose responses are checked. "all" means every node that the tool queries.',
    )
    loss: Loss | None = Field(
        None,
        description=(
            "The percentage of requests without a response, including requests before the first response."
        ),
    )
    duplicates: IntegerBounds | None = Field(None, description="The number of duplicate responses.")
    first: IntegerBounds | None = Field(
        None,
        description="The sequence number of the first response. 1 means that no earlier response was lost.",
    )
    last: Between | None = Field(None, description="The last response must arrive between these two times.")
    distance: IntegerBounds | None = Field(None, description="The number of hops between the two nodes.")
    size: IntegerBounds | None = Field(
        None, description="The UDP payload size of the largest response, in bytes."
    )
    exit: int | None = Field(None, ge=-64, le=255, description="The tool's exit status.")
    why: str | None = Field(None, description="An explanation to show in the report.")

    @model_validator(mode="after")
    def _require_a_check(self) -> Self:
        judged = (self.loss, self.duplicates, self.first, self.last, self.distance, self.size, self.exit)
        if all(value is None for value in judged):
            raise ValueError(
                "this expectation checks nothing; add loss, first, last, distance, size, duplicates or exit"
            )
        return self


class ClusterState(Window):
    """The expected state and outages of a cluster, either at a given time or throughout a period."""

    elsewhere: ClassVar[Mapping[str, str]] = {
        "from_": 'use "from" instead',
        "members": 'use "ring" instead, with whole, split, or the members that each node sees',
        "deliver": 'to check message loss, add a separate "reports" expectation for the cluster',
        "fencing": 'use "fenced" here, and set "fencing" on the cluster under traffic',
    }

    cluster: Name = Field(description="The name of the cluster, as defined under traffic.")
    at: TimeExpression | None = Field(None, description="The time at which the state is checked.")
    from_: TimeExpression | None = Field(
        None, alias="from", description="The start of a period throughout which the state must hold."
    )
    ring: Literal["whole", "split"] | dict[str, HostSelection] | None = Field(
        None,
        description=(
            "The expected membership: whole (all nodes are in one ring), split (anything else), or the "
            "ring members that each node sees."
        ),
    )
    quorate: HostSelection | None = Field(None, description="The nodes that have quorum.")
    links: Literal["up", "down"] | None = Field(
        None,
        description=(
            "The expected state of the kronosnet links between the running nodes: up (every link is up) or "
            "down (at least one link is down)."
        ),
    )
    device_vote: Literal["all", "missing"] | None = Field(
        None, description="Whether all running nodes have the vote of the quorum device, or one lacks it."
    )
    since: TimeExpression | None = Field(
        None, description='With "at", the time from which new_rings, longest_pause and fenced apply.'
    )
    new_rings: IntegerBounds | None = Field(
        None,
        description='The number of times that any node changed its ring after "from" or "since".',
    )
    longest_pause: PauseSetting | None = Field(
        None, description="The longest time for which a node may deliver no messages, or bounds on that time."
    )
    fenced: HostSelection | None = Field(
        None, description='The nodes that the cluster\'s fencing policy resets, or "none".'
    )

    @model_validator(mode="after")
    def _check_times(self) -> Self:
        if self.at is not None and (self.opens is not None or self.until is not None):
            raise ValueError('"at" checks one time, and "from" and "until" check a period; use only one form')
        if self.at is None and self.since is not None:
            raise ValueError('"since" requires "at"; to check a period, use "from" instead of "since"')
        if self.at is None and self.opens is None:
            raise ValueError('missing key "at" or "from"; add "at" for one time, or "from" for a period')
        return self

    @model_validator(mode="after")
    def _require_a_check(self) -> Self:
        has_window = any(value is not None for value in (self.new_rings, self.longest_pause, self.fenced))
        states = self.ring or None, self.quorate, self.links, self.device_vote
        if all(value is None for value in states) and not has_window:
            raise ValueError(
                "this expectation checks nothing; add ring, quorate, links, device_vote, new_rings, "
                "longest_pause or fenced"
            )
        if self.since is None and self.opens is None and self.new_rings is not None:
            raise ValueError('"new_rings" requires "since", the time from which rings are counted')
        if self.since is not None and not has_window:
            raise ValueError(
                '"since" has no effect here; add new_rings, longest_pause or fenced, or use "from" and '
                '"until" to require the state throughout a period'
            )
        return self


class Found(Strict):
    """The peers that the nodes of a cluster are expected to discover within a given time of starting."""

    elsewhere: ClassVar[Mapping[str, str]] = {
        "at": 'use "within: 5s" instead, which is measured from the time that the node starts',
        "to": 'use "by" instead',
        "senders": 'use "others" instead',
    }

    found: Name = Field(description="The name of the cluster, as defined under traffic.")
    by: HostSelection = Field(("all",), description="The nodes that perform the discovery.")
    others: HostSelection = Field(
        ("all",), description='The peers that each of these nodes must have discovered, or "none".'
    )
    within: Duration = Field(
        5.0, description="The time allowed for discovery, counted from when both nodes have started."
    )
    why: str | None = Field(None, description="An explanation to show in the report.")


EXPECTATIONS = (
    "deliver",
    "stops",
    "heals",
    "silence",
    "load",
    "switch",
    "router",
    "queries",
    "reports",
    "cluster",
    "connects",
    "found",
    "prints",
    "never_prints",
    "exits",
)


def _expectation_kind(value: Any) -> str | None:
    if isinstance(value, dict):
        return next((kind for kind in EXPECTATIONS if kind in value), "unknown")
    return type(value).__name__.lower().removesuffix("state").replace("never", "never_")


Expectation = Annotated[
    Annotated[Deliver, Tag("deliver")]
    | Annotated[Stops, Tag("stops")]
    | Annotated[Heals, Tag("heals")]
    | Annotated[Load, Tag("load")]
    | Annotated[Silence, Tag("silence")]
    | Annotated[SwitchState, Tag("switch")]
    | Annotated[RouterState, Tag("router")]
    | Annotated[Queries, Tag("queries")]
    | Annotated[Reports, Tag("reports")]
    | Annotated[ClusterState, Tag("cluster")]
    | Annotated[Connects, Tag("connects")]
    | Annotated[Found, Tag("found")]
    | Annotated[Prints, Tag("prints")]
    | Annotated[NeverPrints, Tag("never_prints")]
    | Annotated[Exits, Tag("exits")],
    Discriminator(_expectation_kind),
]
