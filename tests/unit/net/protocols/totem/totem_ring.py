"""Totem nodes on a network in virtual time, whose losses a test decides."""

import heapq
from collections import defaultdict
from itertools import count

from _mcast.net.protocols.totem.config import TotemConfig
from _mcast.net.protocols.totem.effects import Delivered, Gathering, RingInstalled, SendToAll, SendToNode
from _mcast.net.protocols.totem.node import TotemNode
from _mcast.net.wire import totem

HOP_S = 0.0002


def everything(sender, receiver, to_all):
    return True


class Cluster:
    """Nodes 1 to ``size``. ``passes(sender, receiver, to_all)`` says what the network lets through."""

    def __init__(self, size, **settings):
        config = settings.pop("config", None) or TotemConfig.for_cluster(size, **settings)
        self.nodes = {number: TotemNode(number, config) for number in range(1, size + 1)}
        self.now = 0.0
        self.passes = everything
        self.said = defaultdict(list)
        self.sent = 0
        self._events = []
        self._order = count()
        self._running = set()

    def start(self, *numbers, every_s=0.0):
        for index, number in enumerate(numbers or self.nodes):
            self.at(self.now + index * every_s, self._start, number)

    def _start(self, number):
        self._running.add(number)
        self.carry_out(number, self.nodes[number].start(self.now))

    def stop(self, number):
        """The node's process is gone."""
        self._running.discard(number)

    def load(self, every_s, until_s, numbers=()):
        """Let each node send a message now and then."""
        for number in numbers or self.nodes:
            steps = round((until_s - self.now) / every_s)
            for step in range(steps):
                moment = self.now + step * every_s + number * every_s / (len(self.nodes) + 1)
                self.at(moment, self.send, number, f"{number}.{step}".encode())

    def send(self, number, data):
        self.carry_out(number, self.nodes[number].send(data, self.now))

    def at(self, moment, what, *arguments):
        heapq.heappush(self._events, (moment, next(self._order), what, arguments))

    def run_until(self, end_s):
        while True:
            due = [
                (node.next_deadline(), number)
                for number, node in self.nodes.items()
                if number in self._running
            ]
            timer = min(((at_s, number) for at_s, number in due if at_s is not None), default=(end_s + 1, 0))
            event = self._events[0][0] if self._events else end_s + 1
            if min(timer[0], event) > end_s:
                break
            if event <= timer[0]:
                self.now, _, what, arguments = heapq.heappop(self._events)
                what(*arguments)
            else:
                self.now = max(self.now, timer[0])
                self.carry_out(timer[1], self.nodes[timer[1]].tick(self.now))
        self.now = end_s

    def carry_out(self, number, effects):
        for effect in effects:
            match effect:
                case SendToAll():
                    for other in self.nodes:
                        if other != number:
                            self._carry(number, other, effect.message, to_all=True)
                case SendToNode():
                    self._carry(number, effect.node, effect.message, to_all=False)
                case _:
                    self.said[number].append((round(self.now, 4), effect))

    def _carry(self, sender, receiver, message, *, to_all):
        self.sent += 1
        if self.passes(sender, receiver, to_all):
            self.at(self.now + HOP_S, self._arrive, receiver, totem.pack(message))

    def _arrive(self, receiver, data):
        if receiver in self._running:
            self.carry_out(receiver, self.nodes[receiver].receive(totem.parse(data), self.now))

    def members(self):
        return {
            number: node.members if node.state.value == "operational" else None
            for number, node in self.nodes.items()
        }

    def rings(self, number):
        return [(at_s, one) for at_s, one in self.said[number] if isinstance(one, RingInstalled)]

    def delivered(self, number):
        return [one.data for _, one in self.said[number] if isinstance(one, Delivered)]

    def gathered(self, number):
        return [(at_s, one.why) for at_s, one in self.said[number] if isinstance(one, Gathering)]
