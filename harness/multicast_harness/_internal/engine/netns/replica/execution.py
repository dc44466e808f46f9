"""Run a trial in new namespaces of a lab's process. A trial leaves no state behind."""

from __future__ import annotations

import os
import re
from collections.abc import Mapping, Sequence
from contextlib import ExitStack, closing
from copy import deepcopy
from dataclasses import replace
from socket import IPPROTO_UDP

from multicast_harness._internal.engine.netns.hosts.commands import run_commands
from multicast_harness._internal.engine.netns.linux.namespaces import (
    create_namespace,
    inside,
    quiet_namespace,
)
from multicast_harness._internal.engine.netns.replica.daemons import Daemons
from multicast_harness._internal.engine.netns.replica.probes import Probes
from multicast_harness._internal.engine.netns.replica.trial import Observation, Trial
from multicast_harness._internal.errors import LabError
from multicast_harness._internal.net.sockets.loop import Loop
from multicast_harness._internal.site.linux_commands import HANDLE, LinuxCommand, command

_PRINTED_HANDLE = re.compile(r"^(?:insert|add) rule .*# handle (\d+)$", re.MULTILINE)
_SWITCH_MTU = 65535
_DISCARD_PORT = 9
_HEAD_START_S = 0.1
_LINK_UP_S = 0.15
"""The time that bonds and bridges need to notice the carrier of their ports."""


def run_trial(trial: Trial, loop: Loop) -> list[Observation]:
    """Return an observation for each stage that has a time limit. Raises LabError or HostError."""
    with ExitStack() as stack:
        namespaces = {host.name: _new_namespace(stack) for host in trial.hosts}
        with inside(_new_namespace(stack)):
            quiet_namespace()
            _build_switches(trial, namespaces)
        restore_errors = _restore(trial, namespaces)
        observer: Probes | Daemons
        if trial.daemon is None:
            observer = Probes(trial.paths, namespaces, loop, trial.warm_up_s)
        else:
            files = {host.name: host.files for host in trial.hosts}
            observer = Daemons(trial.daemon, files, namespaces, loop)
        stack.enter_context(closing(observer))
        handles: dict[str, list[str]] = {name: [] for name in namespaces}
        stage_errors: list[str] = []
        observations: list[Observation] = []
        for stage in trial.stages:
            for name, commands in stage.commands.items():
                with inside(namespaces[name]):
                    stage_errors += _run_as_printed(name, commands, handles[name])
            if stage.limit_s:
                loop.run_until(loop.now() + _LINK_UP_S)
                if trial.first_sender and not observations:
                    _send_first(trial, namespaces, loop)
                observation = Observation(
                    is_healthy=observer.observe(stage.limit_s),
                    lost=observer.lost if isinstance(observer, Probes) else frozenset(),
                    daemons=deepcopy(observer.states) if isinstance(observer, Daemons) else {},
                    restore_errors=restore_errors,
                    stage_errors=tuple(stage_errors),
                )
                observations.append(observation)
        return observations


def _send_first(trial: Trial, namespaces: Mapping[str, int], loop: Loop) -> None:
    """Let a host send first, as if it had lost its neighbour entries and tracked connections.

    Its peers still know its link-layer addresses, so it does not learn theirs from their requests. They
    resolve the addresses with packets to another port, which leaves the paths without tracked connections.
    """
    inbound = [
        replace(path, destination=path.receiver_address, protocol=IPPROTO_UDP, port=_DISCARD_PORT)
        for path in trial.paths
        if path.receiver == trial.first_sender
    ]
    with closing(Probes(inbound, namespaces, loop, 0.0)) as probes:
        probes.observe(_HEAD_START_S)
    with inside(namespaces[trial.first_sender]):
        run_commands([command("ip", "neighbour", "flush", "all")])
    outbound = [path for path in trial.paths if path.sender == trial.first_sender]
    with closing(Probes(outbound, namespaces, loop, 0.0)) as probes:
        probes.observe(_HEAD_START_S)


def _build_switches(trial: Trial, namespaces: Mapping[str, int]) -> None:
    """Create the switches in the current namespace, and connect the adapters of the hosts to them."""
    adapters = [(host.name, adapter) for host in trial.hosts for adapter in host.adapters]
    commands = [
        command("ip", "link", "add", "name", switch, "up", "type", "bridge", "mcast_snooping", 0)
        for switch in dict.fromkeys(adapter.switch for _, adapter in adapters)
    ]
    for number, (host, adapter) in enumerate(adapters):
        state = "up" if adapter.has_carrier else "down"
        port = ("name", f"port{number}", state, "mtu", _SWITCH_MTU, "master", adapter.switch)
        peer = ("name", adapter.name, "mtu", 1500, "netns", f"/proc/{_own_id()}/fd/{namespaces[host]}")
        commands.append(command("ip", "link", "add", *port, "type", "veth", "peer", *peer))
    commands += trial.switch_commands
    for attempted, result in zip(commands, run_commands(commands), strict=True):
        if result.error:
            raise LabError(f"cannot build the switches of the replica: {attempted}: {result.error}")


def _restore(trial: Trial, namespaces: Mapping[str, int]) -> dict[tuple[str, int], str]:
    errors = {}
    for host in trial.hosts:
        with inside(namespaces[host.name]):
            for index, result in enumerate(run_commands(host.commands)):
                if result.error:
                    errors[host.name, index] = result.error
    return errors


def _own_id() -> str:
    """Return the ID of this process in /proc, which can belong to an outer PID namespace."""
    return os.readlink("/proc/self")  # noqa: PTH115  the target is needed as text


def _new_namespace(stack: ExitStack) -> int:
    namespace = create_namespace()
    stack.callback(os.close, namespace)
    return namespace


def _run_as_printed(host: str, commands: Sequence[LinuxCommand], handles: list[str]) -> list[str]:
    """Run commands, and describe those that fail.

    ``handles`` collects the rule handles that the commands print, for the placeholders of undo commands,
    which run in reverse order.
    """
    completed = []
    for printed in commands:
        argv = [handles.pop() if word == HANDLE and handles else word for word in printed.argv]
        completed.append(replace(printed, argv=tuple(argv)))
    errors = []
    for printed, result in zip(commands, run_commands(completed), strict=True):
        handles += _PRINTED_HANDLE.findall(result.output)
        if result.error:
            errors.append(f"`{printed}` failed on {host}: {result.error.splitlines()[0]}")
    return errors
