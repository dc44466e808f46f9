"""The planned form of a corosync cluster.

The nodes form a Totem ring, and an application sends messages to all nodes in the ring.
"""

from collections.abc import Mapping
from dataclasses import dataclass, replace
from ipaddress import IPv4Address
from typing import ClassVar, Self

from _mcast.config.cluster import KnetLink, Times, Transport
from _mcast.config.corosync_flows import default_port, message_flow, token_flow
from _mcast.net.protocols.ha_manager import ROUND_S
from _mcast.net.protocols.probes.cast import AnswerCast
from _mcast.net.protocols.totem.config import TOKEN_COEFFICIENT_S, TOKEN_S, TotemConfig
from _mcast.net.wire.membership import Address
from _mcast.net.wire.totem import MULTICAST_HEADER
from _mcast.scenario.source.duration import text as seconds
lazy from _mcast.scenario.sections.tools import CorosyncUse
from ..types.fencing import BOOT_S, STARTUP_GRACE_S, FencingKind, FencingPolicy
from ..types.model import PlanStream
from ..types.optional import optional
from ..types.routing import stays_on_link
from ..types.streams import Cast as StreamCast
from .corosync_fields import CorosyncFields, NodeConfiguration
from .probe_replies import build_reply_streams
lazy from ..types.tool_use import Use
lazy from . import corosync_files, corosync_settings

_ROTATION_S = 1.0
_HOP_REAL_S = 0.001
"""The minimum real time, in seconds, for passing the token from one node to the next in a lab.

The hosts of a lab share one process, which can pass about a thousand tokens per second.
"""
_MIN_HOP_S = 0.05
"""The minimum time, in seconds, for which a simulated corosync node holds the token.

A faster token rotation would add CPU load without changing the results.
"""
_BROADCAST = IPv4Address("255.255.255.255")
TOKEN_BYTES = 72
"""The approximate size of a token without retransmission requests."""
_PACKING = 10
"""The number of framing bytes that precede an application message inside a Totem packet."""
_MIN_MESSAGES_PER_S = 0.5
"""The lowest message rate at which stalls can be measured precisely enough to predict watchdog expiry."""


@dataclass(frozen=True, slots=True, kw_only=True)
class PlanCorosync(CorosyncFields):
    """A corosync cluster running on ``hosts``.

    ``differing`` holds the complete configuration of each node that is configured differently from the rest.
    """

    program: ClassVar[str] = "corosync"

    differing: tuple[tuple[str, PlanCorosync], ...]
    fencing: FencingPolicy | None = optional(None)  # noqa: RUF009  it returns a field

    @classmethod
    def planned(cls, use: Use[CorosyncUse]) -> Self:
        """Plan the cluster from its scenario entry, collecting validation errors."""
        common = cls(**use.common, **corosync_settings.cluster_settings(use), differing=())
        common = replace(common, fencing=_planned_fencing(use, common.hosts))
        differing = {
            name: replace(common, **own) for name, own in corosync_settings.node_settings(use, common)
        }
        files = corosync_files.read_node_files(use, common)
        common = replace(common, file_ids=tuple((name, file.node_id) for name, file in files.items()))
        configurations = corosync_files.read_configurations(use, common, files)
        if files and len(files) == len(common.hosts):
            common = replace(common, **corosync_files.shared_settings(use, common, files, configurations))
        for name, file in files.items():
            own = replace(common, **file.settings(common))
            if own != common or name in differing:
                differing[name] = own
        names = corosync_files.read_ring_names(use, common, files)
        return replace(
            common, differing=tuple(differing.items()), configurations=configurations, resolved_names=names
        )

    @property
    def fencing_conflict(self) -> str:
        """The reason why the fencing software cannot work with a node's quorum device, or an empty string."""
        return "" if self.fencing is None else self.fencing.describe_distrust(self.device_sync_timeout_s)

    @property
    def device_sync_timeout_s(self) -> float:
        """The longest ``sync_timeout`` of the nodes' quorum devices, or 0 if there is no device."""
        devices = (self.on(node).quorum.device for node in self.hosts)
        return max((device.sync_timeout_s for device in devices if device is not None), default=0.0)

    @property
    def installed_fencing(self) -> FencingPolicy | None:
        """The fencing policy, if a lab runs its software."""
        return self.fencing if self.fencing is not None and self.fencing.is_installed else None

    def port_of(self, link: KnetLink) -> int:
        """Return the UDP port of a link."""
        return self.port if link.number == 0 else link.port or default_port(link.number)

    @property
    def helpers(self) -> tuple[str, ...]:
        """The host that runs qnetd, unless it is a node of the cluster."""
        return (self.qnetd_host,) if self.qnetd_host and self.qnetd_host not in self.hosts else ()

    def on(self, host: str) -> PlanCorosync:
        """Return the cluster configuration that applies on the given node."""
        return dict(self.differing).get(host, self)

    def with_configurations(self, running: Mapping[str, NodeConfiguration]) -> PlanCorosync:
        """Return the cluster with the transports, links and quorum devices of the given nodes' files."""
        nodes = {host: self.on(host) for host in self.hosts}
        ends: dict[tuple[int, str], str] = {}
        for link in self.knet.links:
            for host, interface in zip(self.hosts, self.endpoints(link), strict=True):
                ends[link.number, host] = interface
        for host, found in running.items():
            nodes[host] = replace(
                nodes[host], transport=found.transport, knet=found.knet, quorum=found.quorum
            )
            for link, interface in zip(found.knet.links, found.interfaces, strict=True):
                ends[link.number, host] = interface or ends.get((link.number, host), host)

        def with_links(cluster: PlanCorosync, links: tuple[KnetLink, ...]) -> PlanCorosync:
            link_hosts = []
            for link in links:
                link_hosts.append(tuple(ends.get((link.number, host), host) for host in self.hosts))  # noqa: PERF401
            return replace(cluster, knet=replace(cluster.knet, links=links), link_hosts=tuple(link_hosts))

        links = {link.number: link for own in nodes.values() for link in own.knet.links}
        return replace(
            with_links(self, tuple(links[number] for number in sorted(links))),
            differing=tuple((host, with_links(own, own.knet.links)) for host, own in nodes.items()),
        )

    @property
    def config_version(self) -> int:
        """The value of ``totem.config_version`` in the embedded corosync.conf, or 0 if it is not set."""
        version = dict(self.verbatim).get("totem.config_version", "")
        return int(version) if version.isdecimal() else 0

    def is_outdated(self, host: str) -> bool:
        """Return whether a node's config_version is lower than another node's.

        Corosync exits with status 1 on such a node if it joins the other node when it starts.
        """
        return 0 < self.on(host).config_version < max(self.on(name).config_version for name in self.hosts)

    @property
    def ports(self) -> tuple[tuple[str, int], ...]:
        """The (host, UDP port) pairs that corosync uses.

        Kronosnet uses one port for each link. With the other transports, each node receives on its configured
        port and sends messages from ``source_port``.
        """
        return tuple(pair for index, name in enumerate(self.hosts) for pair in self.on(name)._ports(index))

    def _ports(self, index: int) -> tuple[tuple[str, int], ...]:
        if self.transport is Transport.KNET:
            return tuple((self.endpoints(link)[index], self.port_of(link)) for link in self.knet.links)
        interface = self.endpoints(self.knet.links[0])[index]
        return (interface, self.port), (interface, self.source_port)

    @property
    def source_port(self) -> int:
        """The UDP source port of the messages on the first link."""
        return message_flow(self.transport, self.port).source_port

    @property
    def token_source_port(self) -> int:
        """The UDP source port of the token on the first link."""
        return token_flow(self.transport, self.port).source_port

    @property
    def uses_knet(self) -> bool:
        """Whether the transport is kronosnet."""
        return self.transport is Transport.KNET

    @property
    def transmits_own_token(self) -> bool:
        """Whether a ring of one sends its token to its own address. Kronosnet loops it back internally."""
        return self.transport is not Transport.KNET

    def is_quorate(self, members: tuple[str, ...]) -> bool:
        """Return whether a ring has quorum, i.e. more than half of the expected votes (votequorum(5))."""
        votes = sum(votes for host, votes in zip(self.hosts, self.votes, strict=True) if host in members)
        return votes >= (1 if self.two_node else self.expected_votes // 2 + 1)

    def not_heard(self, sender: str, receiver: str) -> str:
        """Describe the corosync setting that prevents ``receiver`` from receiving messages from ``sender``.

        The text is meant to follow the receiver's name, as in "runs corosync on port ...". Return an empty
        string if the two nodes' settings are compatible.
        """
        here, there = self.on(receiver), self.on(sender)
        if here.port != there.port:
            return f"runs corosync on port {here.port}, but {sender} sends to port {there.port}"
        if here.destination and there.destination and here.destination != there.destination:
            return (
                f"runs corosync with the group {here.destination}, but {sender} sends to {there.destination}"
            )
        if there.transport is not here.transport:
            return (
                f"runs corosync with the {here.transport.value} transport, but {sender} uses "
                f"{there.transport.value}"
            )
        return "" if self.uses_knet else self.describe_wrong_name(sender, receiver, self.knet.links[0])

    @property
    def token_s(self) -> float:
        """The shortest token timeout of any node."""
        return min(self._timers(self.on(host).times).token_s for host in self.hosts)

    def consensus_s(self, host: str) -> float:
        """Return a node's consensus timeout."""
        return self._timers(self.on(host).times).consensus_s

    @staticmethod
    def hop_s(speed: float) -> float:
        """Return how long each node of the built-in corosync model holds the token, in scenario seconds."""
        return max(_HOP_REAL_S * speed, _MIN_HOP_S)

    def _timers(self, times: Times) -> TotemConfig:
        token_s = TOKEN_S if times.token_s is None else times.token_s
        coefficient_s = times.token_coefficient_s
        return TotemConfig.for_cluster(
            len(self.hosts),
            token_s=token_s,
            token_coefficient_s=TOKEN_COEFFICIENT_S if coefficient_s is None else coefficient_s,
            consensus_s=times.consensus_s,
        )

    @property
    def period_s(self) -> float:
        """The interval between a node's messages."""
        return self.message_s

    @property
    def uneven_s(self) -> float:
        """The maximum jitter in the send times of messages, in seconds.

        A node must wait for the token before sending, and the token rotates several times per second.
        """
        return _ROTATION_S

    @property
    def waits_s(self) -> float:
        """The time that corosync waits before exiting.

        This is zero, because a stopped node announces that it is leaving and exits immediately.
        """
        return 0.0

    @property
    def heard_group(self) -> Address:
        """The cluster's multicast group, which is derived from the cluster name unless it is configured."""
        return self.group

    @property
    def casts(self) -> tuple[AnswerCast, ...]:
        """The addressing mode of corosync's messages.

        The udp transport uses multicast or broadcast. The other transports send a unicast copy to each node.
        """
        if self.broadcast:
            return (AnswerCast.BROADCAST,)
        return (AnswerCast.MULTICAST if self.transport.needs_multicast else AnswerCast.UNICAST,)

    @property
    def destination(self) -> Address | None:
        """The multicast or broadcast address of messages for all nodes, or None if they are unicast."""
        if self.broadcast:
            return _BROADCAST
        return self.group if self.transport.needs_multicast else None

    def answers(self) -> tuple[PlanStream, ...]:
        """Return the streams of messages between the nodes.

        Broadcasts are represented as a multicast stream whose group is the broadcast address.
        """
        size = self.size + MULTICAST_HEADER + _PACKING
        tool = replace(self, broadcast=False, group=_BROADCAST) if self.broadcast else self
        return build_reply_streams(
            tool, senders=self.hosts, port=self.port, source_port=self.source_port, size=size, hops=self.hops
        )

    @property
    def has_fixed_scope(self) -> bool:
        """Whether the group is a link-local IPv6 group, which corosync binds on the interface with index 2.

        See totemip_totemip_to_sockaddr_convert in corosync's exec/totemip.c.
        """
        return self.transport.needs_multicast and self.group.version == 6 and stays_on_link(self.group)

    @property
    def largest_payload(self) -> int:
        """The payload of a full packet. Kronosnet divides messages itself, so IP fragments none of them."""
        return 0 if self.transport is Transport.KNET else self.net_mtu - MULTICAST_HEADER

    def first_payload(self, host: str, size: int) -> int:
        """Return the size of the first of the packets into which Totem divides a message."""
        return min(size, self.on(host).largest_payload or size)

    def related_packets(
        self, stream: PlanStream, sender: str, receiver: str
    ) -> tuple[tuple[PlanStream, str, str], ...]:
        """Return the messages in the opposite direction, and the token in both directions."""
        token = replace(stream, cast=StreamCast.UNICAST, source_port=self.token_source_port, size=TOKEN_BYTES)
        return (stream, receiver, sender), (token, sender, receiver), (token, receiver, sender)

    def settings(self) -> tuple[str, ...]:
        """Return a short description of each corosync setting, for the text form of a plan."""
        to = (f"group {self.destination}",) if self.destination else ()
        return (
            f"cluster {self.cluster_name}",
            self.transport.value,
            *to,
            f"port {self.port}",
            f"netmtu {self.net_mtu}",
            *(() if self.times.token_s is None else (f"token {seconds(self.times.token_s)}",)),
            f"a message of {self.size} bytes every {seconds(self.message_s)}",
            *(f"{host}: {_differences(self, config)}" for host, config in self.differing),
            *(f"{host} starts at {seconds(at_s)}" for host, at_s in self.starts),
        )


def _differences(common: PlanCorosync, own: PlanCorosync) -> str:
    """Describe how a node's configuration differs from the common configuration."""
    pairs = {
        own.transport.value: common.transport.value,
        f"group {own.group}": f"group {common.group}",
        f"cipher {own.knet.cipher}": f"cipher {common.knet.cipher}",
        f"hash {own.knet.hash}": f"hash {common.knet.hash}",
        f"port {own.port}": f"port {common.port}",
        f"ttl {own.hops}": f"ttl {common.hops}",
        f"netmtu {own.net_mtu}": f"netmtu {common.net_mtu}",
    }
    return " ".join(here for here, there in pairs.items() if here != there) or "different timers"


# Plan the fencing policy of a corosync cluster.


def _planned_fencing(use: Use[CorosyncUse], hosts: tuple[str, ...]) -> FencingPolicy | None:
    """Return the fencing policy of a cluster, or None if it has none. Collect validation errors."""
    written = use.written.fencing
    if written is None:
        return None
    kind = FencingKind(written.policy)
    if use.written.messages < _MIN_MESSAGES_PER_S:
        use.mistake("messages", 'this rate is too low to time a stalled ring; use "messages: 1/s" or more')
    if kind is FencingKind.PROXMOX and written.watchdog is not None and written.watchdog <= 2 * ROUND_S:
        use.mistake(
            "fencing",
            f"the Proxmox watchdog is fed only every {ROUND_S:g} s; "
            f"use a timeout of more than {2 * ROUND_S:g} s",
        )
    if written.tool == "system" and use.written.tool != "system":
        use.mistake(
            "fencing", 'fencing software needs the installed corosync; add "tool: system" to the cluster'
        )
    nodes = None
    if written.nodes is not None:
        loc = ("traffic", use.common["name"], "fencing", "nodes")
        nodes = use.names.who(written.nodes, loc, use.errors, everyone=hosts)
    delays = written.delay or {}
    for name in (*(nodes or ()), *delays):
        if name not in hosts:
            use.mistake("fencing", f"{name} is not a node of this cluster; use {', '.join(hosts)}")
    return FencingPolicy(
        kind=kind,
        watchdog_s=written.watchdog,
        nodes=nodes,
        delays=tuple(delays.items()),
        startup_grace_s=written.startup_grace or STARTUP_GRACE_S,
        is_installed=written.tool == "system",
        action=written.action or "reboot",
        boot_s=written.boot_time or BOOT_S,
        power_wait_s=written.power_wait or 0.0,
    )
