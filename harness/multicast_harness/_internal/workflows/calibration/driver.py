"""Run a calibration on interfaces that are cabled to a switch."""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping

from multicast_harness._internal.engine.netns.external.ports import ExternalPort, receive_frames
from multicast_harness._internal.engine.netns.external.survey import (
    ALLOW_OTHER_HOSTS,
    Survey,
    evaluate_frames,
)
from multicast_harness._internal.errors import ArgumentError, HarnessError
from multicast_harness._internal.net.sockets.packet import Frame
from multicast_harness._internal.net.wire.ethernet import MAC_LENGTH
from multicast_harness._internal.workflows.calibration.procedure import Procedure, Stage

_PROGRESS_INTERVAL_S = 1.0
_MAX_SURVEYED_FRAMES = 10_000


def run_procedure(
    procedure: Procedure,
    ports: Mapping[str, ExternalPort],
    *,
    confirm: Callable[[Survey], bool],
    on_progress: Callable[[], None],
) -> None:
    """Run a calibration to its end.

    The first stage listens for much longer than ``open_ports`` does. If it reveals other hosts, ``confirm``
    decides whether queries may be sent, and ArgumentError is raised if they may not.

    The run stops early if a port loses its carrier or this host loses a frame, because either could look like
    a reaction of the switch. The observations then contain only the results from before that fault.
    """
    bench, seen = procedure.bench, procedure.observations
    own_macs = {port.mac for port in ports.values()}
    foreign: list[Frame] = []
    is_listening = True
    carrier_changes = {name: port.carrier_changes() for name, port in ports.items()}
    bench.now = started_s = time.monotonic()
    for resume_s in procedure.run():
        if is_listening and procedure.stage is not Stage.LISTENING:
            is_listening = False
            _confirm_hosts(evaluate_frames(foreign, own_macs, round(bench.now - started_s)), confirm)
            for port in ports.values():
                port.losses()  # no experiment needs the frames that were lost during the prompt
        for send in bench.outbox:
            ports[send.port].send(send.frame)
        bench.outbox.clear()
        while True:
            wait_s = min(resume_s - time.monotonic(), _PROGRESS_INTERVAL_S)
            for frame in receive_frames(ports.values(), wait_s):
                is_foreign = frame.data[MAC_LENGTH : 2 * MAC_LENGTH] not in own_macs
                if is_listening and is_foreign and len(foreign) < _MAX_SURVEYED_FRAMES:
                    foreign.append(frame)
                if not frame.vlan:
                    bench.receive(frame.port, frame.data, frame.at_s)
            bench.now = time.monotonic()
            on_progress()
            for name, port in ports.items():
                if fault := _fault(port, carrier_changes[name]):
                    seen.problems.append(f"stopped while {procedure.stage.value}: {fault}")
                    return
            if bench.now >= resume_s:
                break


def _fault(port: ExternalPort, carrier_changes: int) -> str:
    """Describe a port's fault, or return an empty string. ``carrier_changes`` is the count before the run."""
    try:
        if port.carrier_changes() != carrier_changes:
            return f"{port.name} lost its carrier"
    except (HarnessError, OSError):
        return f"{port.name} no longer exists"
    return ", ".join(f"{count} frames on {port.name} {loss}" for loss, count in port.losses().items())


def _confirm_hosts(survey: Survey, confirm: Callable[[Survey], bool]) -> None:
    if survey.other_hosts and not confirm(survey):
        remedy = f"use a VLAN without other hosts, or accept the risk with {ALLOW_OTHER_HOSTS}"
        raise ArgumentError("interfaces", f"{survey.describe()}; queries could disturb them; {remedy}")
