"""The traffic of a plan: streams with their senders, receivers and timing."""

import math
from dataclasses import dataclass, replace
from enum import Enum

from _mcast.net.protocols.firewall.frames import EPHEMERAL_PORT
from _mcast.net.protocols.firewall.packet import UDP
from _mcast.net.wire.membership import Address
from .devices import PlanHost
from .optional import optional

ROUNDING = 1e-6
"""The tolerance for floating-point rounding errors, as a fraction of a stream's period."""
_UNICAST_TTL = 64
"""The default TTL or hop limit of unicast packets on Linux.

See net.ipv4.ip_default_ttl and net.ipv6.conf.all.hop_limit.
"""


class Cast(Enum):
    """The addressing mode of a stream."""

    MULTICAST = "multicast"
    UNICAST = "unicast"


@dataclass(frozen=True, slots=True, kw_only=True)
class PlanStream:
    """A stream of datagrams. Each sender transmits every ``period_s`` seconds, starting at ``start_s``.

    In each period, a MULTICAST stream sends one datagram to ``group``. The ``receivers`` are the hosts that
    join at the start, either for any source or, if ``source_specific`` is true, for each sender. A UNICAST
    stream sends one datagram to each of ``receivers`` except the sender.

    ``watchers`` are the hosts that are not group members for the whole run. Datagrams of the stream that
    reach a watcher's interface are also recorded. ``number`` identifies the stream on the wire. Several
    streams can share a ``name``: a mesh has two streams, and traffic to several groups has one stream per
    group.
    """

    name: str
    number: int
    cast: Cast
    group: Address
    port: int
    source_specific: bool = False
    senders: tuple[str, ...]
    receivers: tuple[str, ...]
    watchers: tuple[str, ...] = ()
    period_s: float
    size: int
    ttl: int
    start_s: float
    stop_s: float
    source_port: int = optional(0)
    """The UDP source port of the stream's datagrams in the simulator.

    A value of 0 selects an ephemeral port.
    """
    protocol: int = optional(UDP)
    """The IP protocol. If it is not UDP, ``port`` is 0, and eight zero bytes replace the UDP header."""
    burst: int = optional(1)
    """The number of datagrams that each sender transmits back to back in each period."""

    @property
    def rate_per_s(self) -> float:
        """The mean number of datagrams that each sender transmits per second."""
        return self.burst / self.period_s

    @property
    def is_udp(self) -> bool:
        """Whether the datagrams are sent as UDP, and therefore have ports."""
        return self.protocol == UDP

    @property
    def hops(self) -> int:
        """The TTL or hop limit of the datagrams. ``ttl`` applies only to multicast."""
        return self.ttl if self.cast is Cast.MULTICAST else _UNICAST_TTL

    @property
    def is_host_local(self) -> bool:
        """Whether the datagrams never leave the sender, as with IPv4 multicast at TTL 0 on Linux 6.18."""
        return self.cast is Cast.MULTICAST and self.group.version == 4 and self.ttl == 0

    def exceeds_source_limit(self, host: PlanHost) -> bool:
        """Return whether a host's socket cannot join all other senders. IPv6 has a system-wide limit."""
        if not self.source_specific or self.group.version != 4:
            return False
        return sum(sender != host.name for sender in self.senders) > host.most_sources

    def sequence_at(self, at_s: float) -> int:
        """Return the number of datagrams that each sender has sent before ``at_s``."""
        lasted_s = min(at_s, self.stop_s) - self.start_s
        return self.burst * max(0, math.ceil(lasted_s / self.period_s - ROUNDING))

    def sent_at(self, sequence: int) -> float:
        """Return the time at which datagram ``sequence`` (zero-based) is due."""
        return self.start_s + sequence // self.burst * self.period_s


def with_reply_ports(stream: PlanStream) -> PlanStream:
    """Return a stream with its source and destination ports swapped."""
    return replace(stream, port=stream.source_port or EPHEMERAL_PORT, source_port=stream.port)
