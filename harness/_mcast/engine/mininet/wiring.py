"""Build a lab's network with Mininet, in a helper process that always exits with the lab.

The helper runs inside the lab's user and network namespaces, with separate PID and mount namespaces and a
private /tmp. It passes the file descriptors of the nodes' namespaces to the lab. The lab then enters these
namespaces in the same way as it does without Mininet.
"""

import json
import os
import socket
import subprocess
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import asdict
from pathlib import Path

from _mcast.errors import HostRefusedError, LabError
from ..netns.links.cabling import RELAY, LinkEndpoint
from ..netns.links.descriptor_fabric import DescriptorFabric
from ..netns.links.relayed_links import RelayedLinks
from ..netns.links.wiring import BRIDGE
from ..netns.linux.namespaces import inside, quiet_namespace
from ..netns.linux.sockets import INTERFACE_INDEX
from ..netns.linux.tools import PATH
from .installed import interpreter

LIMIT_S = 60.0
"""The time limit, in seconds, for Mininet to create one node or link, or to start all switches.

Each of these operations takes about 0.1 s on a busy host.
"""
_EXIT_TIMEOUT_S = 10.0
_ISOLATION_COMMAND = (
    "setpriv",
    "--pdeathsig",
    "KILL",
    "unshare",
    "--mount",
    "--pid",
    "--fork",
    "--kill-child",
    "--mount-proc",
)
_PYTHON_VARIABLES = ("HOME", "LD_LIBRARY_PATH", "PYTHONHOME", "PYTHONPATH", "PYTHONUSERBASE")
_BUILDER = Path(__file__).with_name("builder.py")
_READY, _GOES_ON = b".", b"+"  # must match the helper script
_MAX_MESSAGE_BYTES = 4096
_HINT = "run mcast doctor to find out what is missing, or use --backend netns, which does not need Mininet"


def _environment() -> dict[str, str]:
    """Return the variables with which the interpreter finds Mininet, and no others.

    Mininet controls each node through an interactive bash, whose output variables such as PS0 would change.
    """
    inherited = {name: os.environ[name] for name in _PYTHON_VARIABLES if name in os.environ}
    return inherited | {"PATH": PATH, "LC_ALL": "C", "TERM": "dumb", "INPUTRC": os.devnull, "HISTFILE": ""}


class MininetWiring(DescriptorFabric):
    """Builds a lab's network with Mininet from the switch, host and link specifications."""

    _process: subprocess.Popen[str] | None = None
    _maker: socket.socket | None = None

    def build(self) -> None:
        """Create all namespaces, bridges and links."""
        self._maker = self._start()
        self._maker.settimeout(LIMIT_S)
        switches = {switch.name for switch in self._switches}
        for name, fd in self._created_nodes(self._maker):
            if name == RELAY:
                self._cut = RelayedLinks(fd, self._cabling.inner)
            else:
                (self._switch_fds if name in switches else self._host_fds)[name] = fd
            if name not in self._host_fds:
                with inside(fd):
                    quiet_namespace()
        for host in self._hosts:
            if host.node:
                self._host_fds[host.name] = os.dup(self._host_fds[host.node])
        self._maker.send(_READY)
        for _ in self._created_nodes(self._maker):
            pass
        self._stack_devices(self._hosts)

    def close(self) -> None:
        """Release all resources and wait until every process that Mininet started has been killed."""
        if self._maker is not None:
            self._maker.close()
        if self._process is not None:
            with suppress(subprocess.TimeoutExpired):
                self._process.wait(_EXIT_TIMEOUT_S)
            self._process.kill()
            self._process.wait()
        self._maker = self._process = None
        super().close()

    def _start(self) -> socket.socket:
        """Start the Mininet helper process and send it the network description."""
        ours, theirs = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        with theirs:
            self._process = subprocess.Popen(  # noqa: S603  known programs from a fixed PATH
                (*_ISOLATION_COMMAND, interpreter(), str(_BUILDER), str(theirs.fileno())),
                pass_fds=(theirs.fileno(),),
                env=_environment(),
                stdin=subprocess.PIPE,
                text=True,
            )
        assert self._process.stdin is not None
        with suppress(BrokenPipeError), self._process.stdin as pipe:  # an early exit shows on the socket
            pipe.write(self._network())
        return ours

    def _created_nodes(self, maker: socket.socket) -> Iterator[tuple[str, int]]:
        """Yield the name and namespace of each node that Mininet creates, until the helper process sends
        READY.
        """
        count = 0
        while True:
            try:
                message, fds, _, _ = socket.recv_fds(maker, _MAX_MESSAGE_BYTES, 1, socket.MSG_CMSG_CLOEXEC)
            except TimeoutError as error:
                raise LabError(
                    f"timed out after {LIMIT_S:g} s waiting for Mininet, which had created {count} nodes"
                ) from error
            if fds:
                count += 1
                yield message.decode(), fds[0]
            elif message == _READY:
                return
            elif message != _GOES_ON:
                reason = (
                    message.decode(errors="replace") or "its process exited; see the lab's log for its output"
                )
                raise HostRefusedError(f"Mininet failed to create the network: {reason}", _HINT)

    def _network(self) -> str:
        """Return the network description for the Mininet helper process as JSON.

        Interfaces that share a network namespace are assigned to the node that owns the namespace.
        """
        nodes = {host.name: host.node or host.name for host in self._hosts}

        def end(plug: LinkEndpoint) -> dict[str, object]:
            return {"node": nodes.get(plug.device, plug.device), **asdict(plug)}

        relay = (RELAY,) if self._cabling.inner else ()
        return json.dumps(
            {
                "switches": {
                    switch.name: {
                        "name": BRIDGE,
                        "index": INTERFACE_INDEX,
                        "mac": switch.mac,
                        "mtu": switch.mtu,
                    }
                    if switch.bridged
                    else None
                    for switch in self._switches
                },
                "hosts": [*(host.name for host in self._hosts if not host.node), *relay],
                "relay": relay,
                "cables": [(end(cable.near), end(cable.far)) for cable in self._cabling.cables],
            }
        )
