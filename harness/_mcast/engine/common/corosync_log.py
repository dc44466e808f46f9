"""Parse the output of an installed corosync that runs on a lab host.

Rings, link states and packet sizes come from corosync's log. The script that runs corosync adds the state
that votequorum reports, and the messages of its test application.
"""

import re
from collections import defaultdict
from collections.abc import Iterable
from dataclasses import dataclass
from ipaddress import ip_address

from _mcast.config import corosync_messages as messages
from _mcast.config.cluster import Transport
from _mcast.net.protocols.knet.events import MtuChanged
from _mcast.net.protocols.probes.output_lines import OmpingParser, ProbeEvent
from _mcast.net.protocols.probes.program import Event, JoinRequest, RequestSentToAll
from _mcast.net.protocols.quorum.service import QuorumChanged
from _mcast.net.protocols.totem.effects import GatherReason
from _mcast.net.protocols.totem.program import RingLost
from _mcast.net.wire.membership import Address
from _mcast.plan.workloads.corosync import PlanCorosync
from ..node_programs.corosync_reload import RELOAD_NOT_SENT
from ..node_programs.fencing_software import READY
from .daemon_messages import DaemonMessages

FAILED_TO_START = "corosync: failed to start"
"""The line that the script prints if corosync exits before it accepts a client."""
_START_FAILED = re.compile(r"^(?P<program>[\w-]+): failed to start$")
_QUORUM = re.compile(r"^votequorum: quorate=(?P<quorate>yes|no) votes=(?P<votes>\d+) expected=(?P<all>\d+)$")
_HOST = re.compile(r"^application: host (?P<name>\S+) id=(?P<id>\d+)$")
_PEERS = re.compile(r"^application: peers (?P<addresses>[0-9a-f.: ]+)$")
_SENDING = re.compile(r"^application: sending seq=(?P<number>\d+)$")
_DAEMON_EXITED = re.compile(r"^(?P<program>[\w-]+): exited status=(?P<status>-?\d+)$")
_RELOAD = re.compile(r"Config reload requested by node")
_RELOAD_FAILED = re.compile(
    r"(?:Unable to reload config file|Cannot configure new interface definitions"
    r"|(?:Crypto c|C)onfiguration is not valid|Crypto reconfiguration is not supported"
    r"|Error making new config live).*"
)
"""The messages with which ``message_handler_req_exec_cfg_reload_config`` in exec/cfg.c gives up."""
_SETTING_REJECTED = re.compile(
    r"(?:Modified entry '|[Nn]ew config has different |configuration error: |knet_link_set_config failed).*"
)
_RACE = re.compile(r"\borf_token_rtr: Assertion `range < QUEUE_RTR_ITEMS_SIZE_MAX' failed")
"""The failed assertion that results from a race in corosync's udp transport.

Corosync reads its multicast socket before it processes a token. If it receives a join message on that socket
during recovery, it restores the old ring's sequence numbers. It then applies the new ring's token to those
numbers (``message_handler_orf_token`` in exec/totemsrp.c). A lab triggers the race by starting all nodes at
once.
"""
_LOST = {
    messages.TOKEN_LOST: GatherReason.TOKEN_LOST,
    messages.RECEIVE_FAILED: GatherReason.FAILED_TO_RECEIVE,
    messages.INTERFACE_DOWN: GatherReason.INTERFACE_CHANGED,
}
"""The log messages that explain why corosync left a ring. They appear even if debug logging is off."""


@dataclass(frozen=True, slots=True, kw_only=True)
class RingLogged(Event):
    """An event for a corosync log message that says that the node joined a new ring.

    ``members`` contains the host names of the ring's members.
    """

    ring: str
    members: tuple[str, ...]


@dataclass(frozen=True, slots=True, kw_only=True)
class LinkLogged(Event):
    """An event for a log message reporting that the kronosnet link to the host ``peer`` is up or down."""

    peer: str
    link: int
    up: bool


@dataclass(frozen=True, slots=True, kw_only=True)
class PauseLogged(Event):
    """An event for a log message in which corosync reports that it could not run."""

    duration_s: float
    message: str


@dataclass(frozen=True, slots=True, kw_only=True)
class StartAborted(Event):
    """An event for a corosync daemon that aborted because of a race, before it had joined a complete ring."""


@dataclass(frozen=True, slots=True, kw_only=True)
class DaemonExited(Event):
    """An event for a daemon, such as corosync-qdevice, that exited while corosync kept running."""

    program: str
    status: int
    message: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class FencingStarted(Event):
    """An event for fencing software that has taken effect."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ReloadLogged(Event):
    """An event for a log message reporting that corosync begins to reread its file."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ReloadRejected(Event):
    """An event for an error in a reload. The fields are those of ``ClusterReloadRejected``."""

    message: str
    is_fatal: bool
    was_received: bool = True


@dataclass(frozen=True, slots=True, kw_only=True)
class ReloadNoted(Event):
    """An event for an error in a reload that the report shows."""

    message: str


@dataclass(frozen=True, slots=True, kw_only=True)
class StartFailed(Event):
    """An event for a daemon that does not start. ``message`` is its last message."""

    message: str
    program: str = "corosync"


def reject_request(reason: str) -> tuple[Event, ...]:
    """Return the events for a reload request that did not reach corosync."""
    return ReloadRejected(message=reason, is_fatal=True, was_received=False), ReloadNoted(message=reason)


class CorosyncLines:
    """Parses the output of one node."""

    def __init__(self, tool: PlanCorosync) -> None:
        self._tool = tool
        self._ids = tool.installed_ids
        self._hosts = tool.hosts_by_id
        """The host that has each node ID. A duplicate ID stands for this host, or else for the first host."""
        self._peers: tuple[Address, ...] = ()
        self._group = tool.group if tool.transport.needs_multicast and not tool.broadcast else None
        self._application = OmpingParser()
        self._members: set[int] = set()
        self._own_id: int | None = None
        self._down_links: defaultdict[int, set[int | None]] = defaultdict(lambda: {None})
        """The links to each node ID that are down. None stands for all links, as at the start."""
        self._links_seen_up: defaultdict[int, set[int]] = defaultdict(set)
        self._is_reloading = False
        """Whether corosync has received a reload request, and the last reload has not failed."""
        self._is_noted = False
        self._is_in_ring = False
        self._messages = DaemonMessages()
        self._may_race = tool.transport is Transport.UDP
        """Whether an abort would be attributed to starting all nodes at once, rather than to the scenario."""

    def feed(self, line: str) -> Iterable[ProbeEvent | Event]:
        """Parse a line and return its events."""
        self._messages.feed(line)
        if found := _START_FAILED.match(line):
            program = found["program"]
            return (StartFailed(program=program, message=self._messages.reason_of(program)),)
        if events := self._parse_reload(line):
            return events
        event = self._parse_status(line) or self._parse_link(line) or self._parse_log(line)
        event = event or self._parse_initial_quorum(line)
        return self._application.feed(line) if event is None else (event,)

    def close(self) -> Iterable[ProbeEvent]:
        """Signal the end of the corosync log and return the remaining events.

        The result is always empty, because this parser does not buffer events.
        """
        return ()

    def _parse_reload(self, line: str) -> tuple[Event, ...]:
        if line.startswith(RELOAD_NOT_SENT):
            return reject_request(line)
        if _RELOAD.search(line):
            self._is_reloading, self._is_noted = True, False
            return (ReloadLogged(),)
        if not self._is_reloading or not (
            found := _RELOAD_FAILED.search(line) or _SETTING_REJECTED.search(line)
        ):
            return ()
        rejection = ReloadRejected(message=found[0].strip(), is_fatal=found.re is _RELOAD_FAILED)
        self._is_reloading = not rejection.is_fatal
        if self._is_noted:  # corosync can log one message for each address in the node list
            return (rejection,)
        self._is_noted = True
        return rejection, ReloadNoted(message=rejection.message)

    def _parse_status(self, line: str) -> Event | None:
        if found := _SENDING.match(line):
            return RequestSentToAll(peers=self._peers, sequence=int(found["number"]))
        if found := _HOST.match(line):
            self._own_id = int(found["id"])
            self._hosts[self._own_id] = found["name"]
        if found := _PEERS.match(line):
            self._peers = tuple(map(ip_address, found["addresses"].split()))
        if found := _DAEMON_EXITED.match(line):
            message = self._messages.reason_of(found["program"])
            return DaemonExited(program=found["program"], status=int(found["status"]), message=message)
        if line == READY:
            return FencingStarted()
        if found := _QUORUM.match(line):
            votes, expected = int(found["votes"]), int(found["all"])
            return QuorumChanged(quorate=found["quorate"] == "yes", votes=votes, expected_votes=expected)
        return None

    def _parse_link(self, line: str) -> LinkLogged | None:
        found = (
            messages.LINK_UP.search(line)
            or messages.LINK_DOWN.search(line)
            or messages.MTU_RESET.search(line)
        )
        if found is None:
            return None
        peer_id, link = int(found["peer"]), int(found["link"])
        if peer_id not in self._hosts:
            return None
        down, seen_up = self._down_links[peer_id], self._links_seen_up[peer_id]
        if found.re is messages.MTU_RESET:
            # Corosync resets its loopback link at the start, possibly before the script prints the node's ID.
            is_loopback = self._own_id in {None, peer_id}
            if is_loopback or not messages.is_link_recovery(link, down=down, seen_up=seen_up):
                return None
        is_up = found.re is not messages.LINK_DOWN
        if is_up:
            down -= {link, None}
            seen_up.add(link)
        else:
            down.add(link)
        return LinkLogged(peer=self._hosts[peer_id], link=link, up=is_up)

    def _parse_log(self, line: str) -> Event | None:
        if found := messages.MEMBERSHIP.search(line):
            self._members -= set(map(int, (found["left"] or "").split()))
            self._members |= set(map(int, (found["joined"] or "").split()))
            hosts = {self._hosts.get(node) for node in self._members}
            members = tuple(host for host in self._ids if host in hosts)
            self._may_race &= len(members) < len(self._ids)
            self._is_in_ring = True
            return RingLogged(ring=found["ring"], members=members)
        if self._may_race and _RACE.search(line):
            return StartAborted()
        if found := messages.NOT_SCHEDULED.search(line) or messages.PAUSE_DETECTED.search(line):
            return PauseLogged(duration_s=int(found["ms"]) / 1000, message=line[found.start() :].strip())
        if found := messages.DATA_MTU.search(line):
            return MtuChanged(size=int(found["size"]))
        if self._group is not None and messages.INTERFACE_UP.search(line):
            return JoinRequest(group=self._group)
        return self._parse_loss(line)

    def _parse_initial_quorum(self, line: str) -> QuorumChanged | None:
        """Parse the quorum that a node's own votes give it before its first ring.

        The script cannot report this, because corosync accepts no client until a ring has synchronised.
        """
        if self._members or not messages.QUORUM_GAINED.search(line):
            return None
        host = self._hosts.get(self._own_id or 0, self._tool.hosts[0])
        own = self._tool.on(host)
        votes = dict(zip(own.hosts, own.votes, strict=True))[host]
        return QuorumChanged(quorate=True, votes=votes, expected_votes=own.expected_votes)

    def _parse_loss(self, line: str) -> RingLost | None:
        why = next((why for pattern, why in _LOST.items() if pattern.search(line)), None)
        if why is None or (why is GatherReason.INTERFACE_CHANGED and not self._is_in_ring):
            return None
        self._is_in_ring = False
        return RingLost(why=why)
