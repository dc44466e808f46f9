"""The control process of a switch in plain Mininet.

Usage: ``python -m _mcast.engine.mininet_addon.control SETTINGS``, where SETTINGS is JSON
for ``single_switch_plan``.

The process runs in the switch's network namespace, which contains the ports. It creates the bridge and drives
it with the same code that a lab uses for the profile. It prints ``ready`` on standard output, logs table
changes on standard error, and exits when standard input is closed.
"""

import json
import socket
import sys
from collections.abc import Sequence
from dataclasses import replace
from functools import partial
from typing import Any

from _mcast.analysis.observations.model import Mode, Record, TableUpdate
from _mcast.analysis.observations.phrases import change
from _mcast.engine.mininet_addon.command_line import plan_of
from _mcast.engine.netns.links.descriptor_fabric import DescriptorFabric
from _mcast.engine.netns.links.wiring import BRIDGE, HostSpec, LinkSpec, SwitchSpec
from _mcast.engine.netns.linux import link_states, messages
from _mcast.engine.netns.linux.link_states import OperState
from _mcast.engine.netns.linux.namespaces import current_namespace, quiet_namespace
from _mcast.engine.netns.linux.netlink import NetlinkSocket
from _mcast.engine.netns.linux.sockets import INTERFACE_INDEX
from _mcast.engine.netns.network.devices import Devices
from _mcast.engine.netns.recording.clock import Clock
from _mcast.errors import HarnessError
from _mcast.net.sockets.loop import Loop
from _mcast.plan.types.model import Plan
from ..netns.lab_part import LabContext

_POLL_INTERVAL_S = 0.05


class ExistingFabric(DescriptorFabric):
    """A lab network that consists of a single switch in this process's namespace.

    Mininet has already created the switch's ports.
    """

    def __init__(
        self,
        switches: Sequence[SwitchSpec],
        hosts: Sequence[HostSpec],
        links: Sequence[LinkSpec],
        *,
        ports: Sequence[str],
    ) -> None:
        super().__init__(switches, hosts, links)
        self._indexes = {port: socket.if_nametoindex(port) for port in ports}

    def build(self) -> None:
        """Create the bridge and attach the ports to it."""
        (switch,) = self._switches
        self._switch_fds[switch.name] = current_namespace()
        quiet_namespace()
        bridge: tuple[bytes, ...] = ()
        if switch.bridged:
            off = {"mcast_snooping": 0}
            bridge = (messages.new_bridge(INTERFACE_INDEX, BRIDGE, switch.mac, switch.mtu, off),)
        master = INTERFACE_INDEX if bridge else 0
        ports = (messages.set_link(index, up=True, master=master) for index in self._indexes.values())
        with NetlinkSocket() as netlink:
            netlink.request((*bridge, *ports), f"create the bridge of {switch.name}")

    def port_index(self, switch: str, port: str) -> int:
        """Return the interface index of a port. Raises KeyError if the port does not exist."""
        del switch
        return self._indexes[port]


def single_switch_plan(asked: dict[str, Any]) -> Plan:
    """Return a plan that contains only the switch described by ``asked``, with Mininet's port names."""
    name, ports = f"sw{asked['number']}", asked["ports"]
    settings = {"profile": asked["profile"], **asked["settings"]}
    switches = {"sw": {"count": asked["number"], **settings}}  # addresses depend on the number
    network = {"switches": switches, "nodes": {"n": {"count": max(1, len(ports)), "on": name}}}
    plan = plan_of(speed=asked["speed"], network=network)
    switch = plan.switch(name)
    renamed = tuple(replace(port, name=new) for port, new in zip(switch.ports, ports, strict=False))
    own = replace(switch, name=asked["name"], chassis=asked["name"], ports=renamed)
    return replace(plan, switches=(own,), hosts=(), links=())


class SwitchController:
    """Runs one switch in plain Mininet, and notifies the switch when a port gains or loses carrier."""

    def __init__(self, plan: Plan) -> None:
        (self._switch,) = plan.switches
        self._loop = Loop()
        self._clock = Clock(speed=plan.speed)
        ports = [port.name for port in self._switch.ports]
        self._devices = Devices(
            LabContext(plan, self._loop, self._clock, _log_record), partial(ExistingFabric, ports=ports)
        )
        self._up = dict.fromkeys(ports, True)
        self._netlink = NetlinkSocket()

    def run(self) -> None:
        """Run the switch until standard input is closed."""
        self._devices.build()
        self._clock.start()
        self._devices.start()
        self._loop.watch(sys.stdin.fileno(), self._end)
        print("ready", flush=True)  # noqa: T201  Mininet waits for it
        self._poll_carriers()
        self._loop.run_until(float("inf"))

    def _poll_carriers(self) -> None:
        for state in map(link_states.link_state, self._netlink.dump(link_states.get_links())):
            up = state.oper_state is OperState.UP
            if state.name in self._up and up != self._up[state.name]:
                self._up[state.name] = up
                self._devices.switch(self._switch.name).port_changed(state.name, up=up)
        self._loop.call_at(self._loop.now() + _POLL_INTERVAL_S, self._poll_carriers)

    def _end(self) -> None:
        self._devices.close()
        sys.exit(0)


def _log_record(record: Record) -> None:
    if isinstance(record, TableUpdate | Mode):
        print(change(record), file=sys.stderr, flush=True)  # noqa: T201  the switch's log


if __name__ == "__main__":
    try:
        SwitchController(single_switch_plan(json.loads(sys.argv[1]))).run()
    except HarnessError as _error:
        print(_error, file=sys.stderr)  # noqa: T201
        sys.exit(int(_error.exit_code))
