"""Scenario models for probe tools, which an engineer runs to diagnose a network."""

from collections.abc import Mapping
from ipaddress import IPv4Address, IPv6Address
from pathlib import Path
from typing import Annotated, Any, ClassVar, Literal, get_args

from pydantic import Field, Tag

from _mcast.errors import ScenarioError
from ..dscp import Dscp
from ..fields import DeviceName, Duration, Group, HostSelection, Length, Moment, OnOff, Rate, TimeExpression
from ..patterns import Patterned, shape_of
from ..strict import Strict
from .cluster_options import KnetKeys, QuorumKeys
from .fencing import FencingSetting
lazy from ..cluster_config.cmap import ip_version_of
lazy from ..cluster_config.read import read

_STARTS = "The start times of nodes that do not start with the others."
_COMMON_HINTS = {
    "rate": 'for a tool, use "interval: 1s"',
    "senders": 'set "senders" in the "reports" expectation instead',
}


class ToolUse(Strict):
    """The settings common to all tools."""

    tool: Literal["native", "system"] = Field(
        "native",
        description=(
            "The implementation to run in a lab: the harness's own (native) or the installed program "
            "(system)."
        ),
    )
    start: TimeExpression = Field(Moment(), description="The time at which the tool starts.")
    stop: TimeExpression | None = Field(
        None,
        description=(
            "The time at which the tool is interrupted. By default, it runs until it exits or the "
            "scenario ends."
        ),
    )

    @property
    def ip_version(self) -> int:
        """The IP version of the tool's group, or the ``version`` setting if it has no group."""
        group: IPv4Address | IPv6Address | None = getattr(self, "group", None)
        version: int = getattr(self, "version", 4)
        return version if group is None else group.version


class OmpingUse(ToolUse):
    """Run omping on each of the listed nodes. The nodes query each other."""

    elsewhere: ClassVar[Mapping[str, str]] = {
        **_COMMON_HINTS,
        "rate": 'for omping, use "interval: 1s"',
        "nodes": 'list the nodes under "omping" instead',
        "server": "omping has no server, because every node replies to the others",
        "size": "omping has a fixed message size",
    }

    omping: HostSelection = Field(description="The nodes that run omping.")
    group: Group | None = Field(
        None,
        description=(
            "The multicast group. Defaults to omping's default group, 232.43.211.234 or ff3e::4321:1234."
        ),
    )
    version: Literal[4, 6] = Field(4, description="The IP version, used if no group is given.")
    port: int = Field(4321, ge=1, le=65535, description="The UDP port.")
    count: int | None = Field(
        None, ge=1, le=1_000_000, description="The number of queries that each node sends to each other node."
    )
    interval: Length = Field(1.0, description="The interval between queries to the same node.")
    timeout: Length | None = Field(None, description="The tool exits after this time, whatever the result.")
    ttl: int = Field(64, ge=1, le=255, description="The TTL or hop limit.")
    mode: Literal["asm", "ssm", "ipbc"] = Field(
        "asm",
        description=(
            'The multicast mode. "asm" joins the group for any source, "ssm" joins it with each node as a '
            'source, and "ipbc" responds by broadcast.'
        ),
    )


class _SsmpingClient(ToolUse):
    """The settings common to ssmping and asmping."""

    elsewhere: ClassVar[Mapping[str, str]] = {
        **_COMMON_HINTS,
        "interval": "ssmping and asmping always send one request per second",
        "port": "ssmpingd always uses port 4321",
        "ttl": "ssmping and asmping always use a TTL of 64",
    }

    server: DeviceName = Field(description="The node that runs ssmpingd.")
    count: int | None = Field(
        None, ge=1, le=1_000_000, description="The number of requests that each client sends."
    )
    size: int | None = Field(
        None,
        ge=1,
        le=65535,
        description="The requested response size in bytes. The client sees at most 1024 bytes.",
    )


class SsmpingUse(_SsmpingClient):
    """Run ssmping on the listed nodes.

    Each node queries the server and accepts multicast only from the server.
    """

    elsewhere: ClassVar[Mapping[str, str]] = {
        **_SsmpingClient.elsewhere,
        "group": "ssmping always uses the group 232.43.211.234; use asmping to choose a different group",
    }

    ssmping: HostSelection = Field(description="The client nodes that run ssmping.")
    version: Literal[4, 6] = Field(4, description="The IP version.")


class AsmpingUse(_SsmpingClient):
    """Run asmping on the listed nodes. Each node queries the server and joins a group for any source."""

    asmping: HostSelection = Field(description="The client nodes that run asmping.")
    group: Group = Field(
        description=(
            "The multicast group. Its last octet is replaced by 234. For IPv6, its last 32 bits are "
            "replaced by 4321:1234."
        )
    )


class McfirstUse(ToolUse):
    """Run mcfirst on the listed nodes. Each node listens to a group and sends no requests."""

    elsewhere: ClassVar[Mapping[str, str]] = {
        **_COMMON_HINTS,
        "server": 'mcfirst only listens and has no server; use "source: n1" to receive from a single node',
        "interval": "mcfirst does not send any packets",
    }

    mcfirst: HostSelection = Field(description="The nodes that run mcfirst.")
    group: Group = Field(description="The multicast group to listen to.")
    port: int = Field(ge=1, le=65535, description="The UDP port.")
    source: DeviceName | None = Field(None, description="Count only datagrams from this node.")
    count: int | None = Field(
        None,
        ge=1,
        le=1_000_000,
        description="The number of datagrams to wait for. Defaults to 1 if no timeout is set.",
    )
    timeout: Length | None = Field(
        None, description="The tool exits after this time, whatever it has received."
    )


class CorosyncSettings(KnetKeys):
    """The ring settings of a corosync.conf. Each node can have different settings."""

    cluster_name: str = Field(
        "harness",
        min_length=1,
        max_length=255,
        description="The cluster name, from which the multicast group is derived.",
    )
    transport: Literal["udp", "udpu", "knet"] = Field(
        "udp", description="The transport: multicast (udp), or a unicast copy for each node (udpu and knet)."
    )
    group: Group | None = Field(
        None, description="The mcastaddr setting. Defaults to the group derived from the cluster name."
    )
    broadcast: OnOff = Field(
        False, description="Whether the udp transport uses broadcast instead of multicast."
    )
    port: int = Field(5405, ge=2, le=65535, description="The mcastport setting.")
    ttl: int = Field(1, ge=0, le=255, description="The TTL or hop limit.")
    netmtu: int = Field(
        1500, ge=256, le=65000, description="The size of the largest IP packet that corosync sends."
    )
    token: Length | None = Field(
        None, description="The token timeout. Defaults to 3 s, plus 0.65 s for each node beyond two."
    )
    token_coefficient: Duration | None = Field(
        None,
        description=(
            "The time that each node beyond two adds to the token timeout. Defaults to 650 ms, or to 0 if "
            "token is set in the scenario."
        ),
    )
    consensus: Length | None = Field(None, description="The consensus timeout. Defaults to 1.2 x token.")
    config: str | None = Field(
        None,
        max_length=1_000_000,
        description=(
            "The unmodified contents of a corosync.conf or cluster.conf. Keys set in the scenario take "
            "precedence."
        ),
    )


class CorosyncUse(ToolUse, QuorumKeys, CorosyncSettings):
    """Run corosync on the listed nodes.

    The nodes form a ring, and an application on each node sends messages to all nodes.
    """

    elsewhere: ClassVar[Mapping[str, str]] = {
        **_COMMON_HINTS,
        "rate": 'for a cluster, use "messages: 2/s"',
        "interval": 'for a cluster, use "messages: 2/s"',
        "nodes": 'list the nodes under "corosync" instead',
        "name": 'use "cluster_name" instead',
        "mcastaddr": 'use "group" instead',
        "mcastport": 'use "port" instead',
        "ip_dscp": 'use "dscp" instead',
        "except_": 'use "except" instead',
    }

    corosync: HostSelection = Field(description="The nodes that run corosync, in the order of their IDs.")
    version: Literal[4, 6] = Field(
        4, description="The IP version, used if no group is given. By default, it follows the config."
    )
    messages: Rate = Field(2.0, description="The rate at which each node's application sends messages.")
    size: int = Field(
        200, ge=4, le=65000, description="The message size in bytes. Large messages are fragmented."
    )
    dscp: Dscp = Field(0, description="The DSCP of the ring's packets, as a number or a name such as cs6.")
    two_node: bool = Field(
        False, description="Whether one node of a two-node cluster remains quorate on its own."
    )
    votes: dict[DeviceName, int] = Field(
        {}, description="The number of votes of each node that does not have exactly one vote."
    )
    expected_votes: int | None = Field(
        None, ge=1, description="The expected number of votes. Defaults to the sum of all nodes' votes."
    )
    starts: dict[DeviceName, Length] = Field({}, description=_STARTS)
    fencing: FencingSetting | None = Field(
        None, description="The software that fences nodes: proxmox, pacemaker or sbd, with optional timers."
    )
    except_: dict[DeviceName, CorosyncSettings] = Field(
        {}, alias="except", description="Settings that are overridden on individual nodes."
    )

    @property
    def ip_version(self) -> int:
        """The IP version of the cluster. A group overrides ``version``, which overrides the node list."""
        if self.group is not None or self.config is None:
            return super().ip_version
        try:
            config = read(self.config, Path("config"))
        except ScenarioError:  # The planner reports the error with its location.
            return self.version
        if isinstance(config.group, IPv6Address):
            return 6
        uses_group = config.group is not None and config.transport.needs_multicast
        if uses_group or "version" in self.model_fields_set:
            return self.version
        return ip_version_of(config)


class DiscoveryUse(ToolUse, Patterned):
    """Peer discovery: each node sends a request to a group when it starts, and peers respond by unicast."""

    elsewhere: ClassVar[Mapping[str, str]] = {
        **_COMMON_HINTS,
        "nodes": 'list the nodes under "discovery" instead',
        "senders": 'every node both sends and answers requests, so list the nodes under "discovery" instead',
        "receivers": (
            'every node both sends and answers requests, so list the nodes under "discovery" instead'
        ),
    }

    discovery: HostSelection = Field(("all",), description="The nodes that take part in the discovery.")
    group: Group = Field(description="The IPv4 or IPv6 group to which requests are sent.")
    port: int = Field(ge=1, le=65535, description="The UDP port.")
    ttl: int = Field(1, ge=1, le=255, description="The TTL or hop limit.")
    interval: Length = Field(1.0, description="The interval between a node's requests.")
    count: int | None = Field(
        None,
        ge=1,
        le=1_000_000,
        description=(
            "The number of requests that each node sends. By default, a node sends requests for as long "
            "as it runs."
        ),
    )
    size: int = Field(200, ge=12, le=65000, description="The UDP payload size in bytes.")
    starts: dict[DeviceName, Length] = Field({}, description=_STARTS)


AnyToolUse = (
    Annotated[OmpingUse, Tag("omping")]
    | Annotated[SsmpingUse, Tag("ssmping")]
    | Annotated[AsmpingUse, Tag("asmping")]
    | Annotated[McfirstUse, Tag("mcfirst")]
    | Annotated[CorosyncUse, Tag("corosync")]
    | Annotated[DiscoveryUse, Tag("discovery")]
)
"""The union of all tools, each tagged with the key that identifies it."""
_KEYS: dict[type, str] = {use: tag.tag for use, tag in map(get_args, get_args(AnyToolUse))}


def tool_of(value: Any) -> str | None:
    """Return the tool that a raw or parsed traffic entry uses, or None for other traffic."""
    if isinstance(value, dict):
        shape = shape_of(value)
        return next((key for key in _KEYS.values() if key in value or key == shape), None)
    return _KEYS.get(type(value))
