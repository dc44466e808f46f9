"""Apply the firewall rules and the native commands of a scenario to the hosts of a lab."""

import re
import socket
import time
from collections.abc import Sequence
from functools import partial

from _mcast.config.linux_commands import LinuxCommand
from _mcast.engine.common.guest import is_guest_kernel
from _mcast.errors import RuleRejectedError
from _mcast.plan.types.devices import HostCommand
from _mcast.plan.types.model import End, Plan, PlanHost
from ..links.fabric import Fabric
from ..linux.interfaces import find_address, is_up
from ..linux.namespaces import inside
from .commands import CommandResult, RunVsctl, run_commands
from .host_vswitch import HostVswitch, disable_checksum_offload

_MISSING_FEATURE = re.compile(
    r"unknown device type|(?:kind|name) is unknown|not supported|not found|missing kernel module"
    r"|table does not exist|no such file or directory|cannot open (?:netlink socket|session)|failed to load",
    re.IGNORECASE,
)
"""Matches the messages with which the kernel and the tools can report a feature that the kernel lacks."""
_LOOPBACK_UP = HostCommand(("ip", "link", "set", "lo", "up"))
_LOST_WITH_LINK = ("address", "route", "neighbour", "neighbor", "nexthop")
_READY_LIMIT_S = 3.0
"""The time allowed for a carrier to reach stacked interfaces, and for duplicate address detection."""
_POLL_S = 0.01


def set_up(host: PlanHost, run_vsctl: RunVsctl | None = None) -> None:
    """Run a host's commands, and then load its firewall, in the current thread's network namespace.

    Raises RuleRejectedError if a command fails.
    """
    if host.commands or not host.managed:
        apply_commands(host.name, (_LOOPBACK_UP, *host.commands), run_vsctl)
    rules = [HostCommand((rule.tool, *rule.arguments), rule.text) for rule in host.firewall]
    apply_commands(f"firewall of {host.name}", rules)


def apply_commands(subject: str, commands: Sequence[HostCommand], run_vsctl: RunVsctl | None = None) -> None:
    """Run commands in the current thread's network namespace. Raises RuleRejectedError if one fails."""
    for command, result in zip(commands, run_commands(commands, run_vsctl), strict=True):
        if not result.error:
            continue
        message = " / ".join(line.strip() for line in result.error.splitlines() if line.strip())
        fix = "correct the command"
        if _MISSING_FEATURE.search(message) and not is_guest_kernel():
            fix += ", or use --backend virtual if this host's kernel lacks the feature (see mcast doctor)"
        place = f"{command.line}: " if command.line else ""
        raise RuleRejectedError(f"{place}{subject}: {command} failed: {message}; fix: {fix}")


class HostStates:
    """Applies the commands and firewalls of a lab's hosts, and remembers the commands for a restart."""

    def __init__(self, plan: Plan, fabric: Fabric) -> None:
        self._plan = plan
        self._fabric = fabric
        self._history = {
            host.name: list(host.commands) for host in plan.hosts if host.has_linux_state and not host.node
        }
        self.booted_adapters = {
            End(device=host.switch, port=host.port): host for host in plan.hosts if host.init
        }
        """The adapter behind each port whose node brings it up itself, at some time during its boot."""
        self._vswitches: dict[str, HostVswitch] = {}

    @property
    def processes(self) -> list[int]:
        """The process IDs of the hosts' Open vSwitch daemons."""
        return [process for vswitch in self._vswitches.values() for process in vswitch.daemons.processes]

    def close(self) -> None:
        """Kill the hosts' Open vSwitch daemons."""
        while self._vswitches:
            self._vswitches.popitem()[1].daemons.close()

    def has_commands(self, host: PlanHost) -> bool:
        """Return whether the state of an interface can differ from the plan."""
        return host.owner in self._history

    def commands_of(self, name: str) -> Sequence[HostCommand]:
        """Return the commands that a host has run since it booted."""
        return self._history.get(name, ())

    def is_changed(self, name: str) -> bool:
        """Return whether a timeline step has run commands on a host."""
        return len(self._history.get(name, ())) > len(self._plan.host(name).commands)

    def set_up(self) -> None:
        """Apply the initial state, and wait for the interfaces. Raises RuleRejectedError."""
        for host in self._plan.hosts:
            if not host.node and (host.firewall or host.has_linux_state):
                with inside(self._fabric.host_fd(host.name)):
                    set_up(host, partial(self._run_vsctl, host.name))
                    self._check_adapters(host.name)
        # A missing carrier can be the fault that the scenario describes, so the timeout is not an error.
        waiting = [host for host in self._plan.hosts if host.has_linux_state and host.up]
        deadline_s = time.monotonic() + _READY_LIMIT_S
        while (waiting := list(filter(self._is_starting, waiting))) and time.monotonic() < deadline_s:
            time.sleep(_POLL_S)

    def set_up_again(self, name: str) -> None:
        """Apply the initial state in the new namespace of a host that boots. Raises RuleRejectedError.

        The commands of steps at time 0 are part of the initial state. Later commands are forgotten.
        """
        host = self._plan.host(name)
        initial: list[HostCommand] = []
        for action in self._plan.actions:
            if action.target == name and action.at_s == 0 and host.init is None:
                initial += action.commands
        if name in self._history:
            self._history[name] = [*host.commands, *initial]
        if name in self._vswitches:
            self._vswitches.pop(name).daemons.close()
        run_vsctl = partial(self._run_vsctl, name)
        with inside(self._fabric.host_fd(name)):
            if self._vswitches:
                disable_checksum_offload()
            set_up(host, run_vsctl)
            apply_commands(name, (_LOOPBACK_UP, *initial) if initial else (), run_vsctl)

    def change(self, name: str, commands: Sequence[HostCommand]) -> None:
        """Run the commands of a timeline step. Raises RuleRejectedError."""
        first = () if name in self._history else (_LOOPBACK_UP,)
        self._history.setdefault(name, []).extend(commands)
        with inside(self._fabric.host_fd(name)):
            apply_commands(name, (*first, *commands), partial(self._run_vsctl, name))
            if self._plan.host(name).init is None:  # udev may have renamed the adapters of a booted node.
                self._check_adapters(name)

    def is_up(self, host: PlanHost) -> bool:
        """Return False if the commands of a host have left an adapter down."""
        with inside(self._fabric.host_fd(host.name)):
            return not self.has_commands(host) or is_up(host.interface)

    def restore_routes(self, host: PlanHost) -> None:
        """Repeat the commands for the addresses, routes and neighbours that are lost when a link goes down.

        The commands fail for the entries that still exist, so errors are ignored.
        """
        repeated = []
        for command in self._history.get(host.owner, ()):
            name = next((word for word in command.argv[1:] if not word.startswith("-")), "")
            if command.argv[0] == "ip" and any(kind.startswith(name) for kind in _LOST_WITH_LINK):
                repeated.append(command)
        with inside(self._fabric.host_fd(host.name)):
            run_commands(repeated)

    def _run_vsctl(self, name: str, command: LinuxCommand) -> CommandResult:
        """Run an ``ovs-vsctl`` command on a host. The first such command starts the host's daemons."""
        if not self._vswitches:
            for host in self._plan.hosts:  # Any host may send frames that the daemon forwards.
                with inside(self._fabric.host_fd(host.name)):
                    disable_checksum_offload()
        if name not in self._vswitches:
            self._vswitches[name] = HostVswitch(name, self._fabric.host_fd(name))
            self._vswitches[name].start()
        return self._vswitches[name].run(command)

    def _is_starting(self, host: PlanHost) -> bool:
        is_blocked = bool(self._plan.native_trees)  # a port that gains its carrier listens and learns first
        if self.is_up(host) and not is_blocked and not self._fabric.forwards(host.switch, host.port):
            return True
        with inside(self._fabric.host_fd(host.name)):
            return any(find_address(address)[1] for address in host.ip_addresses)

    def _check_adapters(self, name: str) -> None:
        """Raise RuleRejectedError if an adapter, which the lab controls by name, no longer exists."""
        names = {interface for _, interface in socket.if_nameindex()}
        for host in self._plan.interfaces_of(name):
            if host.interface not in names:
                raise RuleRejectedError(
                    f"the commands of {name} rename or delete {host.interface}; fix: specify the final name "
                    'under "nics"'
                )
