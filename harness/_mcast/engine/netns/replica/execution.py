"""Build the network of a trial in a lab's process, and run its stages. No state is left behind."""

import re
import socket
from collections.abc import Mapping, Sequence
from contextlib import ExitStack, closing, suppress
from copy import deepcopy
from dataclasses import replace
from functools import partial
from ipaddress import ip_address

from _mcast.config.linux_commands import HANDLE, LinuxCommand, command
from _mcast.net.sockets.groups import FAMILIES
from _mcast.net.sockets.loop import Loop
from _mcast.net.wire.membership import Address
from ..hosts.commands import run_commands
from ..lab_part import LabContext
from ..linux.interfaces import find_address
from ..linux.namespaces import inside
from ..network.devices import Devices
from ..recording.clock import Clock
from ..workloads.path_probes import Probes
from .keepalived import Daemons
from .trial import Observation, Trial

_PRINTED_HANDLE = re.compile(r"^(?:insert|add) rule .*# handle (\d+)$", re.MULTILINE)
_DISCARD_PORT = 9
_HEAD_START_S = 0.1
_LINK_UP_S = 0.15
"""The time that bonds and bridges need to notice the carrier of their ports."""


def run_trial(trial: Trial, _lab_loop: Loop) -> list[Observation]:
    """Return an observation for each stage that has a time limit. Raises LabError or HostError."""
    with ExitStack() as stack:
        # The timers of the switches must end with the trial, so it does not use the loop of the lab.
        loop = stack.enter_context(closing(Loop()))
        clock = Clock(speed=trial.plan.speed)
        devices = stack.enter_context(closing(Devices(LabContext(trial.plan, loop, clock, lambda _: None))))
        restore_errors: dict[tuple[str, int], str] = {}
        devices.on_build = partial(_restore, trial, devices, restore_errors)
        devices.build()
        devices.start()
        clock.start()
        devices.impair(trial.plan.impaired)
        namespaces = devices.namespaces()
        observer: Probes | Daemons
        if trial.daemon is None:
            observer = Probes(trial.paths, namespaces, loop, trial.warm_up_s, trial.burst)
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
                    routes=_routes(trial, namespaces),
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
        replace(path, destination=path.receiver_address, protocol=socket.IPPROTO_UDP, port=_DISCARD_PORT)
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


def _restore(trial: Trial, devices: Devices, errors: dict[tuple[str, int], str]) -> None:
    for host in trial.hosts:
        with devices.enter_host(host.name):
            for index, result in enumerate(run_commands(host.commands)):
                if result.error:
                    errors[host.name, index] = result.error


def _routes(trial: Trial, namespaces: Mapping[str, int]) -> dict[tuple[str, Address], str]:
    """Return the interface from which each host would send to its addresses. Connecting sends no packet."""
    routes = {}
    for host in trial.hosts:
        for address in host.lookups:
            with (
                suppress(OSError),
                inside(namespaces[host.name]),
                socket.socket(FAMILIES[address.version], socket.SOCK_DGRAM) as sock,
            ):
                sock.connect((str(address), _DISCARD_PORT))
                source = ip_address(sock.getsockname()[0].partition("%")[0])
                routes[host.name, address] = socket.if_indextoname(find_address(source)[0])
    return routes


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
