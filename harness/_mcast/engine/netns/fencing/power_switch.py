"""The lab's end of the fence agent: a socket on each node that accepts requests to switch the power."""

import socket
from collections.abc import Callable
from contextlib import suppress
from functools import partial

from _mcast.engine.node_programs import fence_agent
from _mcast.net.sockets.loop import Loop
from _mcast.plan.types.fencing import POWER_SWITCH_S, ResetCause
from ..linux.namespaces import inside
from .node_resets import NodeResets


class PowerSwitch:
    """Serves the requests of fence agents.

    A request takes effect after a delay, even if the requesting node has been reset in the meantime. Two
    nodes can therefore fence each other.
    """

    def __init__(self, resets: NodeResets, loop: Loop) -> None:
        self._resets = resets
        self._loop = loop
        self._sockets: dict[str, socket.socket] = {}

    def listen(self, node: str, namespace: int) -> None:
        """Accept requests in a node's network namespace, instead of its previous namespace."""
        self._stop_listening(node)
        with inside(namespace):
            sock = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM | socket.SOCK_NONBLOCK)
        self._sockets[node] = sock
        sock.bind(fence_agent.ADDRESS)
        self._loop.watch(sock.fileno(), partial(self._receive, node, sock))

    def close(self) -> None:
        """Close all sockets."""
        for node in tuple(self._sockets):
            self._stop_listening(node)

    def _stop_listening(self, node: str) -> None:
        if (sock := self._sockets.pop(node, None)) is not None:
            self._loop.unwatch_and_close(sock)

    def _receive(self, by: str, sock: socket.socket) -> None:
        request, sender = sock.recvfrom(fence_agent.MESSAGE_SIZE)
        operation, _, node = request.decode(errors="replace").partition(" ")

        def reply(answer: str, status: str = fence_agent.OK) -> None:
            with suppress(OSError, TypeError):  # the agent has been killed, or has no address
                sock.sendto(f"{status} {answer}".encode(), sender)

        nodes = " ".join(self._resets.nodes)
        if operation == fence_agent.PANIC:
            self._resets.reset(by, ResetCause.PANIC)
        elif operation not in fence_agent.OPERATIONS:
            reply(f"unknown action {operation!r}; use {', '.join(fence_agent.OPERATIONS)}", fence_agent.ERROR)
        elif operation in {"list", "monitor"}:
            reply(nodes)
        elif node not in self._resets.nodes:
            reply(f"unknown node {node!r}; use one of: {nodes}", fence_agent.ERROR)
        elif operation == "status":
            reply("on" if self._resets.has_power(node) else "off")
        else:
            switch = partial(self._switch, operation, node, by, reply)
            self._loop.call_at(self._loop.now() + POWER_SWITCH_S, switch)

    def _switch(self, operation: str, node: str, by: str, reply: Callable[..., None]) -> None:
        if not self._resets.is_enabled:
            reply("the scenario has ended", fence_agent.ERROR)
            return
        if operation == "on":
            self._resets.power_on(node)
        else:
            self._resets.reset(node, ResetCause.FENCE_AGENT, by=by, boots=operation == "reboot")
        reply("")
