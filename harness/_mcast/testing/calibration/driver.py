"""Run a calibration on interfaces that are cabled to a switch."""

import time
from collections.abc import Callable, Mapping

from _mcast.engine.netns.external.ports import ExternalPort, receive_frames
from _mcast.engine.netns.external.survey import Survey
from _mcast.errors import HarnessError
from .procedure import Procedure

_PROGRESS_INTERVAL_S = 1.0


def run_procedure(
    procedure: Procedure,
    ports: Mapping[str, ExternalPort],
    *,
    survey: Survey,
    on_progress: Callable[[], None],
) -> None:
    """Run a calibration to its end.

    The survey of the pre-flight check continues until the first query, and raises ArgumentError as soon as it
    rejects another host.

    The run stops early if a port loses its carrier or this host loses a frame, because either could look like
    a reaction of the switch. The observations then contain only the results from before that fault.
    """
    bench, seen = procedure.bench, procedure.observations
    carrier_changes = {name: port.carrier_changes() for name, port in ports.items()}
    bench.now = time.monotonic()
    listening_from_s = bench.now - survey.listened_s
    for resume_s in procedure.run():
        is_listening = seen.querying_from_s is None
        for send in bench.outbox:
            ports[send.port].send(send.frame)
        bench.outbox.clear()
        while True:
            wait_s = min(resume_s - time.monotonic(), _PROGRESS_INTERVAL_S)
            for frame in receive_frames(ports.values(), wait_s):
                if is_listening:
                    survey.observe(frame)
                if not frame.vlan:
                    bench.receive(frame.port, frame.data, frame.at_s)
            if is_listening:
                survey.listened_s = time.monotonic() - listening_from_s
                survey.check()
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
    except HarnessError, OSError:
        return f"{port.name} no longer exists"
    return ", ".join(f"{count} frames on {port.name} {loss}" for loss, count in port.losses().items())
