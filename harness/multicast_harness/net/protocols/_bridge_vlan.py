"""One VLAN of a Linux bridge that has a single multicast context for all VLANs (``mcast_vlan_snooping 0``).

Such a bridge has one querier election, one "querier present" state and one set of router ports. Memberships
are separate for each VLAN, unless the bridge is not VLAN-aware. Its own queries are never tagged, so they do
not enter a VLAN through a port on which that VLAN is tagged (net/bridge/br_multicast.c).

Each VLAN keeps a replica of the shared state. The driver passes the messages that ``take_shared`` returns to
``observe`` of all other VLANs, and processes the timers of all VLANs together. Because the VLANs also have
the same settings, the replicas stay identical.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass, replace

from multicast_harness.net.protocols.causes import Cause, CauseKind
from multicast_harness.net.protocols.effects import Effect, ForwardingMode, MessageSeen, Send, TableChange
from multicast_harness.net.protocols.frame_classification import FrameClassification
from multicast_harness.net.protocols.querier import Querier
from multicast_harness.net.protocols.snooping import SnoopingSwitch
from multicast_harness.net.protocols.snooping_config import SnoopingConfig, TopologyChange
from multicast_harness.net.wire import membership
from multicast_harness.net.wire.membership import Address

_TOGGLED = Cause(kind=CauseKind.VLAN_SNOOPING_CHANGED)
_CAUSED_BY_MESSAGE = frozenset({CauseKind.QUERY, CauseKind.PIM_HELLO, CauseKind.REPORT, CauseKind.FAST_LEAVE})


@dataclass(frozen=True, slots=True, kw_only=True)
class SharedMessage:
    """A frame that was accepted in ``vlan`` and affects the other VLANs. ``parsed`` is None for PIM."""

    vlan: int
    port: str
    frame: bytes
    parsed: membership.ControlFrame | None


class BridgeVlan(SnoopingSwitch):
    """A snooping switch for one VLAN, which shares its state while ``config.vlan_snooping`` is false.

    ``tagged`` lists the ports on which the VLAN is tagged. A port has the same name in all VLANs.
    """

    def __init__(
        self,
        config: SnoopingConfig,
        ports: Sequence[str],
        *,
        vlan: int,
        tagged: Collection[str],
        vlan_aware: bool = True,
    ) -> None:
        super().__init__(config, ports)
        self._vlan = vlan
        self._tagged = frozenset(tagged)
        self._vlan_aware = vlan_aware
        self._outbox: list[SharedMessage] = []
        self._observed_vlan = 0
        """The other VLAN whose message is being processed, or 0."""
        self._querier_vlan = 0
        """The other VLAN in which the elected querier's last query arrived, or 0."""
        self._last_query: tuple[str, Address, float] | None = None
        """The port, source and time of the last general query that all VLANs have processed."""

    def is_due(self, now: float) -> bool:
        """Return whether a timer has expired."""
        due_s = self.next_deadline()
        return due_s is not None and due_s <= now

    def take_shared(self) -> list[SharedMessage]:
        """Return the messages received since the last call that the other VLANs must observe."""
        messages, self._outbox = self._outbox, []
        return messages

    def observe(self, message: SharedMessage, now: float) -> list[Effect]:
        """Update the shared state for a message of another VLAN, without logging or relaying the message."""
        port, parsed = message.port, message.parsed
        if self._config.vlan_snooping or not self._on:
            return []
        self._observed_vlan = message.vlan
        if parsed is None:
            effects = super()._receive_pim(port, message.frame, now)
        elif isinstance(parsed.message, membership.Query):
            effects = self._learn_from_query(port, parsed, parsed.message, now)
        elif port in self._port_names:
            effects = _without_relay(super()._learn(port, message.frame, parsed, now), message.frame)
        else:
            effects = []
        self._observed_vlan = 0
        return [_attribute(effect, message.vlan) for effect in effects]

    def reconfigure(self, config: SnoopingConfig, now: float) -> list[Effect]:
        """Change the configuration. Changing ``vlan_snooping`` clears the tables and forgets the querier."""
        if config.vlan_snooping == self._config.vlan_snooping:
            return super().reconfigure(config, now)
        effects = self._flush(_TOGGLED)
        self._config = self._checked(config)
        self._on = config.snooping
        self._update_port_lists()
        return [*effects, *self._learning.configure(config, _TOGGLED), *self._open(now, _TOGGLED)]

    def refresh_classified(self, meaning: FrameClassification, now: float) -> Sequence[str] | None:
        """Use the fast path only if the other VLANs do not have to observe reports."""
        return super().refresh_classified(meaning, now) if self._vlan_aware else None

    def _learn(self, port: str, frame: bytes, read: membership.ControlFrame, now: float) -> list[Effect]:
        message = read.message
        is_general = isinstance(message, membership.Query) and message.group is None
        if self._affects_other_vlans(port, read.source, now) if is_general else not self._vlan_aware:
            self._share(port, frame, read)
        return super()._learn(port, frame, read, now)

    def _affects_other_vlans(self, port: str, source: Address, now: float) -> bool:
        """Return whether a general query changes the shared state.

        A switch queries in all of its VLANs at once. Skipping the queries that lose the election or repeat
        the previous one keeps the cost linear in the number of VLANs.
        """
        config = self._config
        if config.report_suppression or config.on_topology_change is not TopologyChange.NOTHING:
            return True  # these features count every query
        return self._election.accepts(source, now) and self._last_query != (port, source, now)

    def _receive_pim(self, port: str, frame: bytes, now: float) -> list[Effect]:
        self._share(port, frame, None)
        return super()._receive_pim(port, frame, now)

    def _share(self, port: str, frame: bytes, parsed: membership.ControlFrame | None) -> None:
        if not self._config.vlan_snooping:
            self._outbox.append(SharedMessage(vlan=self._vlan, port=port, frame=frame, parsed=parsed))

    def _learn_from_query(
        self, port: str, read: membership.ControlFrame, query: membership.Query, now: float
    ) -> list[Effect]:
        if query.group is None and self._election.accepts(read.source, now):
            self._querier_vlan = self._observed_vlan
            self._last_query = (port, read.source, now)
            if self._election.won and not self._config.vlan_snooping:
                # The kernel floods again whenever a query starts its other querier timer.
                self._forwarding.repeat_grace_period()
        return super()._learn_from_query(port, read, query, now)

    def _update_mode(self, now: float, response_s: float | None = None) -> list[Effect]:
        effects = super()._update_mode(now, response_s)
        if not self._querier_vlan or self._election.won:
            return effects
        return [
            replace(effect, cause=replace(effect.cause, vlan=self._querier_vlan))
            if isinstance(effect, ForwardingMode) and effect.cause.kind is CauseKind.QUERIER_KNOWN
            else effect
            for effect in effects
        ]

    def _update_port_lists(self) -> None:
        self._last_query = None  # after a change of links or settings, the same query has an effect again
        super()._update_port_lists()

    def _flush(self, cause: Cause, *, remember: bool = False) -> list[Effect]:
        self._last_query = None
        return super()._flush(cause, remember=remember)

    def _unreachable_ports(self) -> frozenset[str]:
        """Return the ports through which the bridge's own frames do not enter this VLAN."""
        return frozenset() if self._config.vlan_snooping else self._tagged

    def _use_querier(self, querier: Querier | None) -> None:
        if querier is not None:
            querier.unreachable_ports = self._unreachable_ports()
        super()._use_querier(querier)

    def _originate(
        self, message: membership.Query | membership.Leave, source: Address, ports: Sequence[str]
    ) -> list[Effect]:
        unreachable = self._unreachable_ports()
        return super()._originate(message, source, [port for port in ports if port not in unreachable])


def _without_relay(effects: Iterable[Effect], frame: bytes) -> list[Effect]:
    """Remove the log entry and the relayed copies of a received frame."""
    return [
        effect
        for effect in effects
        if not (isinstance(effect, Send) and effect.frame == frame)
        and not (isinstance(effect, MessageSeen) and not effect.sent)
    ]


def _attribute(effect: Effect, vlan: int) -> Effect:
    """Add the VLAN of the message that caused a table change to the change's cause."""
    if isinstance(effect, TableChange) and effect.cause.kind in _CAUSED_BY_MESSAGE:
        return replace(effect, cause=replace(effect.cause, vlan=vlan))
    return effect
