"""Nodes that run a program each, on a network of virtual time: every datagram takes 1 ms, some are lost."""

import heapq
import math
from itertools import count
from operator import attrgetter

from _mcast.net.protocols.probes.program import Endpoint, IncomingDatagram, JoinRequest, ProbeExited, Transmit

DELAY_S = 0.001


class Node:
    """One program, and what it did."""

    def __init__(self, program, address, *, port=None, hops=64):
        self.program = program
        self.address = address
        self.hops = hops
        self.wanted = program.sockets
        self.port = self.wanted.port or port
        self.effects = []
        self.joined = set()
        self.status: int | None = None
        self.runs = False
        self.deadline_s = math.inf

    def update_deadline(self):
        at_s = self.program.next_deadline()
        self.deadline_s = math.inf if at_s is None else at_s

    def of(self, kind):
        return [effect for effect in self.effects if isinstance(effect, kind)]


class Network:
    """Carries datagrams between nodes; ``lose(sender, receiver, to, payload, at_s)`` says which are lost.

    ``damage`` may change what each receiver gets.
    """

    def __init__(self, nodes, lose=lambda *_: False, copies=lambda *_: 1, hops_lost=0):
        self.now = 0.0
        self.nodes = nodes
        self.lose = lose
        self.copies = copies
        self.damage = bytes
        self.hops_lost = hops_lost
        self.sent = []
        self._order = count()
        self._queue = []

    def start(self, *nodes):
        for node in nodes or self.nodes:
            node.runs = True
            self.do(node, node.program.start(self.now, node.port))

    def do(self, node, effects):
        for effect in effects:
            node.effects.append(effect)
            match effect:
                case Transmit():
                    self.sent.append((self.now, node, effect))
                    self._carry(node, effect.payload, effect.to)
                case JoinRequest():
                    node.joined.add((effect.group, effect.source))
                case ProbeExited():
                    node.status = effect.status
                    node.runs = False
        node.update_deadline()

    def at(self, at_s, what):
        heapq.heappush(self._queue, (at_s, next(self._order), what))

    def _carry(self, sender, payload, to):
        source = Endpoint(address=sender.address, port=sender.port)
        for node in self.nodes:
            by_group = self._hears(node, sender, to)
            if not by_group and (node.address, node.port) != (to.address, to.port):
                continue
            if self.lose(sender, node, to, payload, self.now):
                continue
            hops = sender.hops - self.hops_lost
            datagram = IncomingDatagram(
                payload=self.damage(payload), sender=source, by_group=by_group, hops=hops
            )
            for _ in range(self.copies(sender, node, to, payload, self.now)):
                self.at(self.now + DELAY_S, lambda node=node, datagram=datagram: self._give(node, datagram))

    @staticmethod
    def _hears(node, sender, to):
        wanted = node.wanted
        group_port = node.port if wanted.group_port is None else wanted.group_port
        if (wanted.group, group_port) != (to.address, to.port) or (node is sender and not wanted.loop):
            return False
        source = sender.address
        return wanted.broadcast or not node.joined.isdisjoint({(to.address, None), (to.address, source)})

    def _give(self, node, datagram):
        if node.runs:
            self.do(node, node.program.receive(datagram, self.now))

    def run(self, until_s):
        """Let everything happen up to a moment."""
        for node in self.nodes:
            node.update_deadline()  # a test may have called the program directly
        while True:
            ticked = min(self.nodes, key=attrgetter("deadline_s"))
            tick_s = ticked.deadline_s
            next_s = min(tick_s, self._queue[0][0] if self._queue else math.inf)
            if next_s > until_s:
                self.now = until_s
                return
            self.now = max(self.now, next_s)
            if self._queue and self._queue[0][0] <= tick_s:
                heapq.heappop(self._queue)[2]()
            elif ticked.runs:
                self.do(ticked, ticked.program.tick(self.now))
