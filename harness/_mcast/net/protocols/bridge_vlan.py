"""Models one VLAN of a Linux bridge whose VLANs share one multicast context (``mcast_vlan_snooping 0``).

Such a bridge has one querier election, one "querier present" state and one set of router ports. Memberships
are separate for each VLAN, unless the bridge is not VLAN-aware. The bridge sends its own queries untagged, so
these queries do not enter a VLAN through a port on which that VLAN is tagged (net/bridge/br_multicast.c).

Each VLAN object keeps a replica of the shared state. The caller collects messages from each VLAN with
``take_shared``, passes them to the ``observe`` method of all other VLANs, and processes the timers of all
VLANs together. Because the VLANs also have the same settings, the replicas stay identical.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass, replace

from ..wire import membership
from ..wire.membership import Address
from .causes import CauseKind, TableChangeCause
from .effects import Effect, ForwardingMode, MessageSeen, Send, TableChange
from .frame_classification import FrameClassification
from .querier import Querier
from .snooping import SnoopingSwitch
from .snooping_config import SnoopingConfig, TopologyChange

_TOGGLED = TableChangeCause(kind=CauseKind.VLAN_SNOOPING_CHANGED)
_CAUSED_BY_MESSAGE = frozenset({CauseKind.QUERY, CauseKind.PIM_HELLO, CauseKind.REPORT, CauseKind.FAST_LEAVE})


@dataclass(frozen=True, slots=True, kw_only=True)
class SharedMessage:
    """A control frame that a Linux bridge accepted in one VLAN and that also affects the bridge's other
    VLANs.

    ``vlan`` is the VLAN in which the frame arrived. ``parsed`` is None for a PIM frame.
    """

    vlan: int
    port: str
    frame: bytes
    parsed: membership.ControlFrame | None


class BridgeVlan(SnoopingSwitch):
    """The snooping state machine for one VLAN of a Linux bridge.

    While ``config.vlan_snooping`` is false, the querier and router port state is shared with the bridge's
    other VLANs. ``tagged`` lists the ports on which the VLAN is tagged. A port has the same name in all
    VLANs.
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
        """The VLAN ID of the message being processed, if that message arrived in another VLAN of the bridge.

        Otherwise, the value is 0.
        """
        self._querier_vlan = 0
        """The ID of the VLAN in which the elected querier's last query arrived.

        The value is 0 unless that query arrived in another VLAN of the bridge.
        """
        self._last_query: tuple[str, Address, float] | None = None
        """The port, source and time of the last general query that all VLANs have processed."""

    def is_due(self, now: float) -> bool:
        """Return whether a timer has expired."""
        due_s = self.next_deadline()
        return due_s is not None and due_s <= now

    def take_shared(self) -> list[SharedMessage]:
        """Return and clear the queue of received messages that must be passed to the bridge's other VLANs."""
        messages, self._outbox = self._outbox, []
        return messages

    def observe(self, message: SharedMessage, now: float) -> list[Effect]:
        """Apply a message that arrived in another VLAN to this VLAN's copy of the bridge-wide snooping state.

        The message is neither logged nor forwarded.
        """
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
        """Refresh memberships from an already classified report, using the fast path.

        Return None if the report needs full processing. This is always the case on a bridge that is not
        VLAN-aware, because the bridge's other VLANs must also process the report.
        """
        return super().refresh_classified(meaning, now) if self._vlan_aware else None

    def _learn(self, port: str, frame: bytes, read: membership.ControlFrame, now: float) -> list[Effect]:
        message = read.message
        is_general = isinstance(message, membership.Query) and message.group is None
        if self._affects_other_vlans(port, read.source, now) if is_general else not self._vlan_aware:
            self._share(port, frame, read)
        return super()._learn(port, frame, read, now)

    def _affects_other_vlans(self, port: str, source: Address, now: float) -> bool:
        """Return whether a general query changes the snooping state that all VLANs of the bridge share.

        A switch sends queries in all of its VLANs at once. Queries that lose the election or repeat the
        previous query are skipped, which keeps the cost linear in the number of VLANs.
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

    def _flush(self, cause: TableChangeCause, *, remember: bool = False) -> list[Effect]:
        self._last_query = None
        return super()._flush(cause, remember=remember)

    def _unreachable_ports(self) -> frozenset[str]:
        """Return the ports on which frames that the bridge itself sends cannot reach this VLAN.

        Without per-VLAN snooping, the bridge sends its frames untagged, so they miss the VLAN on every tagged
        port.
        """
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
    """Filter a list of state machine actions, removing those that log or forward the given received frame."""
    return [
        effect
        for effect in effects
        if not (isinstance(effect, Send) and effect.frame == frame)
        and not (isinstance(effect, MessageSeen) and not effect.sent)
    ]


def _attribute(effect: Effect, vlan: int) -> Effect:
    """Return a state machine action with the given VLAN ID recorded in its cause.

    Only snooping table changes that were caused by a received message are modified.
    """
    if isinstance(effect, TableChange) and effect.cause.kind in _CAUSED_BY_MESSAGE:
        return replace(effect, cause=replace(effect.cause, vlan=vlan))
    return effect
