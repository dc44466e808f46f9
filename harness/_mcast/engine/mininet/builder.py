"""The helper process in which Mininet builds a lab's network.

Usage: ``python FILE DESCRIPTOR <network.json``

This file is a standalone script that any Python with Mininet can run. A separate process is needed because
Mininet exits when a dependency is missing, and raises system-wide limits. The helper is the init process of a
PID namespace, so every process that Mininet starts exits with the helper.

The script sends the name and network namespace of each node over the socket DESCRIPTOR, followed by READY.
After receiving a reply, it creates the links, sending GOES_ON before each link, starts the switches and sends
READY again. It then waits until the lab closes the socket. If Mininet fails, the error message is sent
instead of READY.
"""

from __future__ import annotations

import json
import os
import socket
import subprocess
import sys
from pathlib import Path
from typing import Any

from mininet.link import Link
from mininet.log import setLogLevel
from mininet.net import Mininet
from mininet.node import Host, Node, Switch

READY, GOES_ON = b".", b"+"
_MAX_MESSAGE_BYTES = 4096
_TMP = Path("/tmp").resolve()  # noqa: S108


class RefusedError(Exception):
    """Raised when a command on a Mininet node fails. The exception carries the command's output.

    The commands print nothing on success, so any output indicates an error.
    """


class Cable(Link):  # type: ignore[misc]  # Mininet is untyped
    """A Mininet link that is a veth pair with the interface indexes and MTUs from the plan.

    Each node brings up its own end of the link.
    """

    def __init__(self, near: Node, far: Node, *, plugs: list[dict[str, Any]], **options: Any) -> None:
        self._ends = [plug["veth"] for plug in plugs]
        for number, (end, plug) in enumerate(zip(self._ends, plugs, strict=True), 1):
            own = {"up": None, "plug": plug}
            options |= {f"intfName{number}": end["name"], f"addr{number}": end["mac"], f"params{number}": own}
        Link.__init__(self, near, far, **options)

    def makeIntfPair(self, _1: str, _2: str, _3: str, _4: str, near: Node, far: Node, **_: Any) -> None:  # noqa: N802
        """Create the interfaces at both ends of a link. Mininet calls this method."""
        ends = ["name {name} index {index} address {mac} mtu {mtu}".format(**end) for end in self._ends]
        _run(near, f"ip link add {ends[0]} type veth peer {ends[1]} netns {far.pid}")


class Bridge(Switch):  # type: ignore[misc]
    """A switch in its own namespace, with a kernel bridge on which the lab installs a data plane.

    If ``bridge`` is None, only the ports are created, and a userspace program forwards between them.
    """

    def __init__(self, name: str, *, bridge: dict[str, Any] | None, **options: Any) -> None:
        self._bridge = bridge
        Switch.__init__(self, name, **{**options, "inNamespace": True, "dpid": "1"})

    def start(self, _controllers: object) -> None:
        """Create the bridge and attach the ports."""
        if self._bridge is not None:
            bridge = "name {name} index {index} address {mac} mtu {mtu}".format(**self._bridge)
            _run(self, f"ip link add {bridge} type bridge mcast_snooping 0")
            _run(self, f"ip link set {self._bridge['name']} up")
        master = "" if self._bridge is None else f" master {self._bridge['name']}"
        set_up(self, master)


def set_up(node: Node, settings: str = "") -> None:
    """Bring each of a Mininet node's interfaces up or down, as the plan specifies."""
    for interface in node.intfList():
        up = "up" if interface.params["plug"]["up"] else "down"
        _run(node, f"ip link set {interface.name}{settings} {up}")


def _run(node: Node, command: str) -> None:
    if output := node.cmd(command).strip():
        raise RefusedError(f"{node.name}: {command}: {output}")


def _send_namespace(lab: socket.socket, node: Node) -> None:
    namespace = os.open(f"/proc/{node.pid}/ns/net", os.O_RDONLY)
    socket.send_fds(lab, [node.name.encode()], [namespace])
    os.close(namespace)


def _mount(*arguments: str) -> None:
    subprocess.run(("mount", *arguments), check=True)  # noqa: S603,S607


def _hide_shared_tmp() -> None:
    """Give Mininet a private /tmp, but keep the folders from which this interpreter imports its modules."""
    folders = {Path(entry).resolve() for entry in (sys.base_prefix, *sys.path) if Path(entry).is_dir()}
    os.chdir(_TMP)  # relative paths continue to refer to the hidden folder
    _mount("-t", "tmpfs", "tmpfs", str(_TMP))
    for folder in sorted(folders):
        if _TMP in folder.parents and not folder.exists():
            folder.mkdir(parents=True)
            _mount("--no-canonicalize", "--rbind", f"./{folder.relative_to(_TMP)}", str(folder))
    os.chdir("/")


def main(lab: socket.socket, network: dict[str, Any]) -> None:
    """Build the network and keep it until the lab exits."""
    _hide_shared_tmp()
    setLogLevel("warning")
    Mininet.inited = True  # otherwise it raises system-wide limits (util.fixLimits)
    net = Mininet(controller=None)
    for name, bridge in network["switches"].items():
        _send_namespace(lab, net.addSwitch(name, cls=Bridge, bridge=bridge))
    for name in network["hosts"]:
        _send_namespace(lab, net.addHost(name, cls=Host, ip=None, lo="down"))
    lab.send(READY)
    if not lab.recv(1):
        return
    for near, far in network["cables"]:
        lab.send(GOES_ON)
        net.addLink(near["node"], far["node"], cls=Cable, plugs=[near, far])
    net.start()
    for name in network["relay"]:
        set_up(net[name])
    lab.send(READY)
    lab.recv(1)


if __name__ == "__main__":
    with socket.socket(fileno=int(sys.argv[1])) as _lab:
        try:
            main(_lab, json.load(sys.stdin))
        except Exception as _error:  # noqa: BLE001  Mininet raises nothing more specific
            _lab.send(f"{type(_error).__name__}: {_error}".encode()[:_MAX_MESSAGE_BYTES])
