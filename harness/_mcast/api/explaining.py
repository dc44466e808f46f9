"""Explain why a datagram was or was not delivered, from a prediction or from the records of a run."""

from collections.abc import Sequence
from pathlib import Path

from ..analysis.explanation import Explanation, trace
from ..analysis.explanation.programs.losses import explain_flow
from ..analysis.observations.history import History
from ..analysis.observations.model import Record
from ..analysis.observations.multicast import Channel
from ..analysis.observations.record import read
from ..engine.lab_choice import resolve_backend
from ..engine.runner import backends, plan_file
from ..engine.runner.folder import PLAN, check_folder
from ..engine.runner.outcome import Outcome
from ..engine.runner.predict import Prediction
from ..errors import ArgumentError
from ..plan.types.model import Cast, Plan, PlanStream
from ..plan.workloads.probe_replies import all_reply_streams
from ..review.runs import observe
from ..scenario.loader import LoadedVariant
from ..scenario.source import closest
from ..scenario.source.duration import parse
from ..scenario.source.duration import text as seconds
from ..text import abbreviate
from .inspecting import inspector_for
from .scenarios import Source, check_backend, plan_of

_LISTED = 8
"""The maximum number of streams to list when the user has to choose a stream."""


def explain(
    source: Source | Prediction | Outcome,
    sender: str,
    receiver: str,
    at: float | str | None = None,
    *,
    group: str | None = None,
    stream: str | None = None,
    unicast: bool = False,
) -> Explanation:
    """Trace the last datagram from ``sender`` to ``receiver`` that was due at or before ``at``.

    ``source`` is a prediction, the outcome of a run, a run folder, or a scenario to predict. ``at`` is a
    number of seconds or a duration such as "5m", and defaults to the end of the run. Raises HarnessError.
    """
    recorded: Path | tuple[Record, ...] | None = None
    if isinstance(source, Prediction):
        plan, recorded = source.outcome.plan, source.records or None
    elif isinstance(source, Outcome):
        plan, recorded = source.plan, source.folder
    elif not isinstance(source, Plan | LoadedVariant) and Path(source).is_dir():
        check_folder(recorded := Path(source))
        plan = plan_file.load(recorded / PLAN)
    else:
        plan = plan_of(source)
    return explain_run(plan, recorded, sender, receiver, at=at, group=group, stream=stream, unicast=unicast)[
        0
    ]


def explain_run(  # noqa: PLR0913  one parameter for each option of the command
    plan: Plan,
    recorded: Path | tuple[Record, ...] | None,
    sender: str,
    receiver: str,
    *,
    at: float | str | None,
    group: str | None,
    stream: str | None,
    unicast: bool,
    backend: str = backends.MODEL,
) -> tuple[Explanation, str]:
    """Return the explanation and the name of the backend that produced the records.

    ``recorded`` is a run folder or the records themselves. If it is None, the plan runs on ``backend``
    after the arguments have been checked.
    """
    check_backend(backend)
    _check_host(plan, sender, "sender")
    _check_host(plan, receiver, "receiver")
    if sender == receiver:
        raise ArgumentError(
            "receiver", f"the sender and the receiver are both {sender}; specify two different hosts"
        )
    group, cast = group and str(group), Cast.UNICAST if unicast else Cast.MULTICAST
    at_s = _parse_time(plan, at)
    if recorded is None:
        _stream(plan, sender, group, stream, cast)
        recorded = observe(plan, resolve_backend(backend, [plan]), inspector_for(plan))
    history = History(read(recorded) if isinstance(recorded, Path) else recorded, plan)
    ran_on = history.started.backend if history.started else ""
    if not unicast and (channel := _channel(history, sender, group, stream)):
        return _explain_program(history, channel, sender, receiver, at_s), ran_on
    return trace.explain(history, _stream(plan, sender, group, stream, cast), sender, receiver, at_s), ran_on


def _channel(history: History, sender: str, group: str | None, name: str | None) -> Channel | None:
    """Return the destination of a program that the arguments select, or None if they refer to a stream."""
    plan = history.plan
    log = history.multicast.get(plan.host(sender).owner)
    streams = [
        stream for stream in (*plan.streams, *all_reply_streams(plan)) if stream.cast is Cast.MULTICAST
    ]
    for stream in streams:
        is_selected = group in {None, str(stream.group)} and name in {None, stream.name}
        if is_selected and sender in stream.senders and history.flow(stream.number, sender).sent:
            return None
    if log is None:
        return None
    channels = [each for each in log.sent if group in {None, each.group} and name in {None, str(each)}]
    if len(channels) == 1 or ((plan.streams or plan.tools) and not channels):
        return next(iter(channels), None)
    if not log.sent:
        raise ArgumentError("sender", f"no multicast left {sender} during the run")
    known = abbreviate([f'"{each}"' for each in log.sent], _LISTED)
    raise ArgumentError("stream", f"select one of the flows of {sender} with stream= ({known})")


def _explain_program(
    history: History, channel: Channel, sender: str, receiver: str, at_s: float
) -> Explanation:
    sender, receiver = (history.plan.host(name).owner for name in (sender, receiver))
    if receiver not in history.multicast:
        raise ArgumentError(
            "receiver", f"{receiver} ran no program, so the lab did not observe its multicast"
        )
    if (found := explain_flow(history, channel, sender, receiver, at_s)) is None:
        raise ArgumentError("at", f"{sender} had sent nothing to {channel} by {seconds(at_s)}")
    return found


def _check_host(plan: Plan, name: str, parameter: str) -> None:
    hosts = [host.name for host in plan.hosts]
    if name in hosts:
        return
    if any(name in {switch.name, switch.chassis} for switch in plan.switches):
        raise ArgumentError(parameter, f"{name} is a switch, but the sender and the receiver must be hosts")
    raise ArgumentError(parameter, f"unknown host {name!r}{closest(name, hosts)}")


def _stream(plan: Plan, sender: str, group: str | None, name: str | None, cast: Cast) -> PlanStream:
    """Return the stream that the arguments select.

    If several streams match, prefer a stream that ``sender`` sends.
    """
    streams = [stream for stream in (*plan.streams, *all_reply_streams(plan)) if stream.cast is cast]
    if not streams:
        raise ArgumentError("stream", f"{plan.name} has no {cast.value} streams")
    if name is not None:
        known = [stream.name for stream in streams]
        if name not in known:
            message = f"unknown stream {name!r}{closest(name, known)}"
            raise ArgumentError("stream", message)
        streams = [stream for stream in streams if stream.name == name]
    if group is not None:
        groups = [str(stream.group) for stream in streams]
        if group not in groups:
            message = f"no stream is sent to {group!r}{closest(group, groups) or _listed(streams)}"
            raise ArgumentError("group", message)
        streams = [stream for stream in streams if str(stream.group) == group]
    own = [stream for stream in streams if sender in stream.senders] or streams
    if len(own) > 1:
        if len({stream.name for stream in own}) == 1:
            name = own[0].name
            raise ArgumentError(
                "group", f"{name} is sent to several groups; select one with group={_listed(own)}"
            )
        raise ArgumentError(
            "stream", f"{sender} sends several streams; select one with stream={_listed(own)}"
        )
    return own[0]


def _listed(streams: Sequence[PlanStream]) -> str:
    shown = ", ".join(f"{stream.name} to {stream.group}" for stream in streams[:_LISTED])
    return f" ({shown}{', ...' * (len(streams) > _LISTED)})"


def _parse_time(plan: Plan, at: float | str | None) -> float:
    if at is None:
        return plan.duration_s
    try:
        at_s = parse(at if isinstance(at, str) else f"{at:f}s")
    except ValueError as error:
        raise ArgumentError("at", str(error)) from error
    if at_s > plan.duration_s:
        message = f"{seconds(at_s)} is after the end of the scenario ({seconds(plan.duration_s)})"
        raise ArgumentError("at", message)
    return at_s
