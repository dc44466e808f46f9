"""The state machine of one Totem node. It takes messages and timestamps and returns ordered effects.

    GATHER       The node proposes a membership in join messages until all proposed members agree.
    COMMIT       The lowest member has sent a commit token around the new ring.
    RECOVERY     After the commit token's second rotation, nodes exchange the old ring's messages.
    OPERATIONAL  The token circulates, and its holder may send.

A lost token, a foreign message or a join message returns the node to GATHER. The behaviour follows corosync
3.1 (exec/totemsrp.c) even where the Totem papers differ: a node that misses messages detects this itself and
leaves. Messages that a node sends to all nodes are also looped back to it immediately. The state machine uses
no I/O or clock.
"""

from __future__ import annotations

import math
from collections import deque
from dataclasses import replace
from enum import Enum
from typing import assert_never

from _mcast.net.wire.totem import (
    CommitToken,
    HoldCancel,
    Join,
    MergeDetect,
    Message,
    Multicast,
    OldState,
    RingId,
    Token,
)
from .config import TotemConfig
from .effects import (
    Delivered,
    Effect,
    Gathering,
    GatherReason,
    Reopen,
    RetransmitRequested,
    RingInstalled,
    SendToAll,
    SendToNode,
)
from .flow import FlowControl
from .gather import Gather
from .messages import MessageLog
from .pace import Pace
from .packing import Packer
from .recovery import Recovery, add_old_state
from .repair import Repair

_FROM_OTHERS = frozenset({GatherReason.JOIN, GatherReason.MERGE, GatherReason.FOREIGN_MESSAGE})
_RING_STEP = 4
"""The amount added to the highest known ring sequence number to obtain the number of a new ring."""


class State(Enum):
    """The membership state of a node."""

    GATHER = "gather"
    COMMIT = "commit"
    RECOVERY = "recovery"
    OPERATIONAL = "operational"


class _Timer(Enum):
    JOIN = "join"
    CONSENSUS = "consensus"
    TOKEN = "token"  # noqa: S105  not a password
    RETRANSMIT = "retransmit"
    HOLD = "hold"
    PAUSE = "pause"
    MERGE = "merge"

    __hash__ = object.__hash__
    """Hash enum members by identity, which is faster than hashing their names."""


class TotemNode:
    """The state machine of one Totem node.

    If ``synchronises`` is true, each new ring holds the application's messages back until ``resume``.
    ``packer`` turns the application's messages into Totem messages. Without it, they are sent unchanged.
    """

    def __init__(
        self,
        node: int,
        config: TotemConfig,
        *,
        synchronises: bool = False,
        packer: Packer | None = None,
    ) -> None:
        self.node = node
        self.state = State.GATHER
        self.members: tuple[int, ...] = ()
        """The members of the most recently formed ring."""
        self.ring = self._old_ring = RingId(node, 1)
        self._config = config
        self._highest_ring = self.ring.sequence
        self._gather = Gather(node, config.id_of)
        self._flow = FlowControl(config)
        self._log = MessageLog()
        self.delivered_up_to = 0
        """The sequence number of the last message of the current ring that the node has delivered."""
        self._recovery: Recovery | None = None
        self._commit: CommitToken | None = None
        self._next = node
        self._waiting: deque[bytes] | Packer = deque() if packer is None else packer
        self._urgent: deque[bytes] = deque()
        self._synchronises = self.is_paused = synchronises
        self._sent = 0
        self._token: Token | CommitToken | None = None
        self._repair = Repair(node, config)
        self._pace = Pace(config, 1, is_representative=True)
        self._timers: dict[_Timer, float] = {}
        self._suspended_join_s: float | None = None
        self._effects: list[Effect] = []
        self._own: deque[Message] = deque()

    # --- driver interface -----------------------------------------------------------------------------------

    def start(self, now: float) -> list[Effect]:
        """Start looking for other nodes."""
        self._enter_gather(GatherReason.STARTED, now)
        return self._take_effects(now)

    def send(self, data: bytes, now: float) -> list[Effect]:
        """Queue a message for delivery to all nodes of the ring, including the local node."""
        self._waiting.append(data)
        if not self.is_paused:
            self._cancel_hold()
        return self._take_effects(now)

    def send_urgent(self, data: bytes, now: float) -> list[Effect]:
        """Queue an internal corosync message. It is sent before application messages, even during a pause."""
        self._urgent.append(data)
        self._cancel_hold()
        return self._take_effects(now)

    def resume(self, now: float) -> list[Effect]:
        """Resume sending application messages after the ring has been synchronised."""
        self.is_paused = False
        if self._waiting:
            self._cancel_hold()
        return self._take_effects(now)

    def leave(self, now: float) -> list[Effect]:
        """Announce that the node is leaving, as corosync does when it is stopped."""
        nodes = frozenset(self._gather.nodes - {self.node})
        failed = frozenset(self._gather.failed | {self.node})
        goodbye = Join(
            sender=self.node, nodes=nodes, failed=failed, ring_sequence=self.ring.sequence, leaving=True
        )
        self._timers.clear()
        self._effects.append(SendToAll(message=goodbye))
        return self._take_effects(now)

    def interface_changed(self, now: float) -> list[Effect]:
        """Look for a new ring, because the node's interface has gone down or come up."""
        self._enter_gather(GatherReason.INTERFACE_CHANGED, now)
        return self._take_effects(now)

    def receive(self, message: Message, now: float) -> list[Effect]:
        """Process a message received from the network."""
        self._handle(message, now)
        return self._take_effects(now) if self._effects or self._own else []

    def tick(self, now: float) -> list[Effect]:
        """Process expired timers."""
        for timer in sorted(self._timers, key=lambda timer_kind: self._timers[timer_kind]):
            if self._timers.get(timer, now + 1) <= now:
                del self._timers[timer]
                self._on_timer(timer, now)
        return self._take_effects(now)

    def next_deadline(self) -> float | None:
        """Return the time at which ``tick`` must next be called, or None if no timer is running."""
        return min(self._timers.values()) if self._timers else None

    @property
    def is_up_to_date(self) -> bool:
        """Whether the node is in a ring, has nothing to send and has delivered all known messages."""
        if (
            self.state is not State.OPERATIONAL
            or self._waiting
            or self._urgent
            or not isinstance(self._token, Token)
        ):
            return False
        return self._token.sequence <= self.delivered_up_to == self._log.highest

    @property
    def keeps_token(self) -> bool:
        """Whether the node is the representative of its ring and will forward the token later."""
        return _Timer.HOLD in self._timers or _Timer.PAUSE in self._timers

    def shift(self, by_s: float) -> None:
        """Postpone all timers by ``by_s`` seconds, to account for a skipped period of steady state."""
        self._timers = {timer: due_s + by_s for timer, due_s in self._timers.items()}
        self._pace.shift(by_s)

    def suspend_joins(self) -> None:
        """Stop repeating the join message, because no node reacts to it."""
        self._suspended_join_s = self._timers.pop(_Timer.JOIN, self._suspended_join_s)

    def resume_joins(self, now: float) -> None:
        """Resume sending periodic join messages on their original schedule."""
        due_s, self._suspended_join_s = self._suspended_join_s, None
        if due_s is not None and self.state is State.GATHER:
            self._timers.setdefault(_Timer.JOIN, max(due_s, now + (due_s - now) % self._config.join_s))

    def _take_effects(self, now: float) -> list[Effect]:
        """Process the messages that the node sent to itself, then return and clear the pending effects."""
        while self._own:
            self._handle(self._own.popleft(), now)
        effects, self._effects = self._effects, []
        return effects

    def _handle(self, message: Message, now: float) -> None:
        match message:
            case Multicast():
                self._on_multicast(message, now)
            case Token():
                self._on_token(message, now)
            case Join():
                self._on_join(message, now)
            case MergeDetect():
                if message.ring != self.ring:
                    self._on_foreign_node(message.sender, GatherReason.MERGE, now)
            case CommitToken():
                self._on_commit_token(message, now)
            case HoldCancel():
                if message.ring == self.ring and _Timer.PAUSE not in self._timers:
                    self._pace.cancel_hold()
                    if self.ring.representative == self.node and self.state is not State.GATHER:
                        self._timers[_Timer.HOLD] = now + self._config.hop_s
            case _:
                assert_never(message)

    def _on_timer(self, timer: _Timer, now: float) -> None:
        match timer:
            case _Timer.JOIN:
                self._send_join(now)
            case _Timer.CONSENSUS:
                self._consensus_expired(now)
            case _Timer.TOKEN:
                self._token_lost(now)
            case _Timer.RETRANSMIT:
                self._retransmit_token(now)
            case _Timer.HOLD:
                self._forward_token(self._token)
            case _Timer.PAUSE:
                assert isinstance(self._token, Token)
                self._pace.end_pause(self._token)
                self._forward_token(self._token)
            case _Timer.MERGE:
                if self.state is State.OPERATIONAL and self.ring.representative == self.node:
                    self._effects.append(SendToAll(message=MergeDetect(sender=self.node, ring=self.ring)))
            case _:
                assert_never(timer)

    # --- looking for a ring ---------------------------------------------------------------------------------

    def _enter_gather(self, why: GatherReason, now: float) -> None:
        answers_others = self.state is State.GATHER and why in _FROM_OTHERS
        self.state = State.GATHER
        self._recovery = None
        self._gather.nodes.add(self.node)
        self._gather.begin()
        due_s = self._timers.get(_Timer.JOIN, math.inf)
        late_s = self._config.lateness_s() if self._gather.nodes.difference(self.members) else 0.0
        self._timers = {_Timer.CONSENSUS: now + self._config.consensus_s + late_s}
        self._effects.append(Gathering(why=why))
        if answers_others and self._config.join_pause_s:
            self._timers[_Timer.JOIN] = min(due_s, now + self._config.join_pause_s)
        else:
            self._send_join(now)

    def _send_join(self, now: float) -> None:
        wanted, failed = frozenset(self._gather.nodes), frozenset(self._gather.failed)
        self._to_all(Join(sender=self.node, nodes=wanted, failed=failed, ring_sequence=self.ring.sequence))
        self._timers[_Timer.JOIN] = now + self._config.join_s

    def _consensus_expired(self, now: float) -> None:
        if self._gather.is_agreed:  # only the representative's commit token is missing
            self._gather.begin()
            self._effects.append(Gathering(why=GatherReason.CONSENSUS_EXPIRED))
            self._timers[_Timer.TOKEN] = now + self._config.token_s
        else:
            self._gather.fail_unresponsive()
            self._enter_gather(GatherReason.CONSENSUS_EXPIRED, now)

    def _token_lost(self, now: float) -> None:
        if self.state is State.GATHER:
            self._consensus_expired(now)
            self._enter_gather(GatherReason.CONSENSUS_EXPIRED, now)
        elif self.state is State.OPERATIONAL:
            self._effects.append(Reopen())
            self._enter_gather(GatherReason.TOKEN_LOST, now)
        else:
            self._enter_gather(GatherReason.TOKEN_LOST_WHILE_FORMING, now)

    def _on_foreign_node(self, sender: int, why: GatherReason, now: float) -> None:
        """Handle a message that reveals the existence of a node outside the current ring."""
        new = sender not in self._gather.nodes
        if self.state is State.OPERATIONAL or (self.state is State.GATHER and new):
            self._gather.nodes.add(sender)
            self._enter_gather(why, now)

    def _on_join(self, join: Join, now: float) -> None:
        self._highest_ring = max(self._highest_ring, join.ring_sequence)
        match self.state:
            case State.OPERATIONAL:
                outdated = join.sender in self.members and join.ring_sequence < self.ring.sequence
                if self.node not in join.failed and not outdated:
                    self._merge_join(join, now)
            case State.GATHER:
                self._merge_join(join, now)
            case State.COMMIT | State.RECOVERY:
                nodes = () if self._commit is None else self._commit.nodes
                if join.sender in nodes and join.ring_sequence >= self.ring.sequence:
                    self._merge_join(join, now)
                    self._enter_gather(GatherReason.JOIN, now)

    def _merge_join(self, join: Join, now: float) -> None:
        gather = self._gather
        if gather.matches(join):
            if not join.leaving:
                gather.agree(join.sender)
            if gather.is_agreed and gather.misses_messages:
                gather.misses_messages = False
                gather.restart((self.node,))
                self._propose(now)
            elif gather.is_agreed and gather.proposed[:1] == (self.node,):
                self._propose(now)
        elif gather.learn(join, frozenset(self.members)):
            self._enter_gather(GatherReason.JOIN, now)
        if self.state is State.OPERATIONAL:
            self._enter_gather(GatherReason.JOIN, now)

    # --- forming a ring -------------------------------------------------------------------------------------

    def _propose(self, now: float) -> None:
        """Propose a new ring by sending a commit token to the nodes that agreed on the membership.

        Only the ring's representative does this.
        """
        nodes = self._gather.proposed
        ring = RingId(self.node, self._highest_ring + _RING_STEP)
        states = (OldState(),) * len(nodes)
        self._enter_commit(
            CommitToken(sender=self.node, ring=ring, rotation=0, nodes=nodes, states=states, visited=0), now
        )

    def _on_commit_token(self, token: CommitToken, now: float) -> None:
        match self.state:
            case State.GATHER:
                newer = token.ring.sequence > self.ring.sequence
                if token.nodes == self._gather.proposed and newer and token.visited < len(token.nodes):
                    self._enter_commit(token, now)
            case State.COMMIT:
                if token.ring == self.ring and token.visited == len(token.nodes):
                    self._enter_recovery(token, now)
            case State.RECOVERY:
                if self.node == self.ring.representative and self._recovery is not None:
                    self._send_first_token(self._recovery, now)
            case State.OPERATIONAL:
                pass  # a late duplicate

    def _enter_commit(self, token: CommitToken, now: float) -> None:
        """Enter the COMMIT state: record this node's old ring state in the commit token, and forward the
        token.
        """
        self.state = State.COMMIT
        self.ring = token.ring
        self._highest_ring = token.ring.sequence
        at = token.nodes.index(self.node)
        self._next = token.nodes[(at + 1) % len(token.nodes)]
        self._flow.reset()
        self._commit = add_old_state(token, self._old_ring, self._log, self.delivered_up_to)
        self._timers = {}
        self._pass_commit_token(self._commit, now)

    def _pass_commit_token(self, token: CommitToken, now: float) -> None:
        self._token = replace(token, sender=self.node, rotation=token.rotation + 1)
        self._forward_token(self._token)
        self._wait_for_token(now)

    def _enter_recovery(self, token: CommitToken, now: float) -> None:
        """Enter the Totem RECOVERY state.

        By now, the commit token has visited every node and holds each node's state from its old ring.
        """
        self.state = State.RECOVERY
        self._commit = token
        self._recovery = Recovery(token, self._old_ring, self.members, self._log)
        self._repair = Repair(self.node, self._config)
        is_representative = self.ring.representative == self.node
        self._pace = Pace(self._config, len(token.nodes), is_representative=is_representative)
        self._pass_commit_token(token, now)

    def _send_first_token(self, recovery: Recovery, now: float) -> None:
        if recovery.has_begun:
            return  # a duplicate commit token
        token = Token(
            sender=self.node,
            ring=self.ring,
            sequence=0,
            rotation=0,
            all_received_up_to=-1,
            held_back_by=self.node,
            recovering=recovery.begin(),
        )
        self._token = token
        self._forward_token(token)
        self._wait_for_token(now)

    def _enter_operational(self, recovery: Recovery) -> None:
        """Enter the OPERATIONAL state: deliver the old ring's remaining messages, then announce the new
        membership.
        """
        recovery.restore_messages(self._log)
        self._deliver(self._log.highest)
        self._deliver(self._log.highest, of=recovery.from_old_ring)
        members = recovery.nodes
        self.state = State.OPERATIONAL
        self.members = members
        self._gather.restart(members)
        self._log = recovery.log
        self.delivered_up_to = self._log.complete_up_to
        self._log.release(self.delivered_up_to)
        self._old_ring = self.ring
        self._recovery = None
        self.is_paused = self._synchronises
        self._effects.append(RingInstalled(ring=self.ring, members=members))

    # --- in a ring ------------------------------------------------------------------------------------------

    def _on_token(self, received: Token, now: float) -> None:
        if self.state not in (State.OPERATIONAL, State.RECOVERY):
            return
        if received.ring != self.ring or not self._pace.is_new(received):
            return  # from another ring, or a duplicate
        log = self._log if self._recovery is None else self._recovery.log
        if received.sequence > log.limit:
            return
        token = received.copy()
        self._count_visit(token, now)
        if self._recovery is None:
            log.release(min(token.all_received_up_to, self._repair.last_received, self.delivered_up_to))
        if token.retransmit:
            self._effects.append(RetransmitRequested())
        allowed = self._flow.allowed(token, self._backlog())
        again = self._repair.retransmit(token, log, allowed, self._pace.visits)
        self._effects += [SendToAll(message=message) for message in again]
        allowed -= len(again)
        if token.sequence > log.limit - allowed - self._config.window:
            allowed = 0
        if new := self._send_waiting(token, log, allowed):
            self._timers.pop(_Timer.MERGE, None)
            self._pace.sent(token, now)
        self._flow.count(token, len(again) + new)
        if self._repair.has_failed(token, log, self._pace.visits):
            self._gather.misses_messages = True
            self._gather.failed.add(self.node)
            self._enter_gather(GatherReason.FAILED_TO_RECEIVE, now)
            return
        if self._recovery is not None:
            self._pace.expect_work()
            if self._recovery.is_over(token):
                self._enter_operational(self._recovery)
        self._pass_token(token, now)
        if self.state is State.OPERATIONAL:
            self._deliver(self._log.highest)

    def _count_visit(self, token: Token, now: float) -> None:
        if self._pace.arrive(token, now):
            self._timers.setdefault(_Timer.MERGE, now + self._config.merge_s)
        else:
            self._timers.pop(_Timer.MERGE, None)
        self._timers.pop(_Timer.HOLD, None)
        self._timers.pop(_Timer.PAUSE, None)

    def _pass_token(self, token: Token, now: float) -> None:
        """Forward the token, unless this node is the representative and keeps the token for a while."""
        token.sender = self.node
        self._token = token
        self._wait_for_token(now)
        if self.ring.representative != self.node:
            self._forward_token(token)
        elif self._pace.is_held:
            self._timers[_Timer.HOLD] = now + self._config.hold_s
        elif pause_s := self._pace.begin_pause(token, is_stalled=self._repair.is_stalled):
            self._timers[_Timer.PAUSE] = now + pause_s
        else:
            self._forward_token(token)

    def _backlog(self) -> int:
        if self._recovery is not None:
            return len(self._recovery.waiting)
        return len(self._urgent) + (0 if self.is_paused else len(self._waiting))

    def _send_waiting(self, token: Token, log: MessageLog, allowed: int) -> int:
        recovery = self._recovery
        count = min(allowed, self._backlog())
        for _ in range(count):
            waiting = (self._urgent or self._waiting) if recovery is None else recovery.waiting
            token.sequence += 1
            self._sent += 1
            message = Multicast(
                sender=self.node,
                ring=self.ring,
                sequence=token.sequence,
                number=self._sent,
                data=waiting.popleft(),
                encapsulated=recovery is not None,
            )
            log.add(message)
            self._effects.append(SendToAll(message=message))
        return count

    def _on_multicast(self, message: Multicast, now: float) -> None:
        if message.ring != self.ring:
            self._on_foreign_node(message.sender, GatherReason.FOREIGN_MESSAGE, now)
            return
        self._pace.message_s = now
        if self._recovery is not None:
            if message.encapsulated:  # other messages are requested again once the new ring is formed
                self._recovery.log.add(message)
        elif not message.encapsulated:
            self._log.add(message)
            if self.state is State.OPERATIONAL:
                self._deliver(self._log.highest)

    def _deliver(self, up_to: int, of: frozenset[int] | None = None) -> None:
        """Deliver messages in sequence order, stopping at the first missing message.

        If ``of`` is given, skip missing messages and deliver only the messages from the nodes in ``of``.
        """
        while self.delivered_up_to < up_to:
            message = self._log.get(self.delivered_up_to + 1)
            if message is None and of is None:
                return
            self.delivered_up_to += 1
            if message is not None and (of is None or message.sender in of):
                self._effects.append(Delivered(sender=message.sender, data=message.data))

    # --- sending --------------------------------------------------------------------------------------------

    def use_local_loop(self, *, is_used: bool) -> None:
        """Handle the node's own token and joins internally, as udpu does while its interface is down."""
        self._config = replace(self._config, transmits_own_token=not is_used, transmits_own_joins=not is_used)

    def _cancel_hold(self) -> None:
        if self._pace.is_held:
            self._to_all(HoldCancel(sender=self.node, ring=self.ring))

    def _to_all(self, message: Message) -> None:
        if self._config.transmits_own_joins and isinstance(message, Join):
            self._effects.append(SendToNode(node=self.node, message=message))
        else:
            self._own.append(message)
        self._effects.append(SendToAll(message=message))

    def _forward_token(self, token: Token | CommitToken | None) -> None:
        if token is None:
            return
        if self._next == self.node and not self._config.transmits_own_token:
            self._own.append(token)
        else:
            self._effects.append(SendToNode(node=self._next, message=token))

    def _retransmit_token(self, now: float) -> None:
        if self.state is not State.GATHER:
            self._forward_token(None if _Timer.PAUSE in self._timers else self._token)
            self._timers[_Timer.RETRANSMIT] = now + self._config.retransmit_s

    def _wait_for_token(self, now: float) -> None:
        self._timers[_Timer.TOKEN] = now + self._config.token_s
        self._timers[_Timer.RETRANSMIT] = now + self._config.retransmit_s
