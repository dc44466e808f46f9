"""``mcast explain``: trace a datagram hop by hop, using a prediction or the records of a run."""

from __future__ import annotations

import json
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

import click

from multicast_harness.analysis.explanation import explain, lines
from multicast_harness.analysis.observations.history import History
from multicast_harness.analysis.observations.model import Record, Started
from multicast_harness.analysis.observations.record import read
from multicast_harness.cli.shared.selection import Overrides, plans, split, variants
from multicast_harness.engine.runner import backends, plan_file
from multicast_harness.engine.runner.dispatch import observe
from multicast_harness.engine.runner.folder import PLAN, check_folder
from multicast_harness.errors import ExitCode
from multicast_harness.plan.types.model import Cast, Plan, PlanStream
from multicast_harness.plan.workloads.probe_replies import all_reply_streams
from multicast_harness.reporting.text import explanation_data
from multicast_harness.scenario.source import closest
from multicast_harness.scenario.source.duration import parse
from multicast_harness.scenario.source.duration import text as seconds

_LISTED = 8
"""The maximum number of streams to list when the user has to choose a stream."""
_EXAMPLES = """Trace a datagram hop by hop, and explain why each hop did or did not forward it.

The command traces the last datagram that was due at or before --at, using the tables that each switch had at
that time. Without --run, it first predicts the scenario, or runs it in a lab if you pass --backend netns.

Each hop is marked "ok" (forwards the datagram), "STOP" (does not forward it), "LOSS" (forwards it only
sometimes) or "--" (never reached). The exit code is 0 for every explanation, whether or not the datagram
arrived.

\b
Examples:
  mcast explain lost.scenario.yaml::as-shipped --from n1 --to n3 --at 300s
  mcast explain lost.scenario.yaml::as-shipped --from n1 --to n3 --group 239.192.3.20 --json
  mcast explain --run .harness/lost-as-shipped-netns-1 --from n1 --to guest1
"""


@dataclass(frozen=True, slots=True, kw_only=True)
class _RecordedRun:
    """A completed run: its plan, its records, and the name of the backend that produced the records."""

    plan: Plan
    records: tuple[Record, ...]
    backend: str


@click.command(name="explain", help=_EXAMPLES)
@click.argument("file", metavar="[FILE[::VARIANT]]", required=False)
@click.option("--from", "sender", metavar="HOST", required=True, help="The sending host.")
@click.option("--to", "receiver", metavar="HOST", required=True, help="The receiving host.")
@click.option("--group", metavar="ADDRESS", help="The multicast group. Required only if there are several.")
@click.option("--stream", metavar="NAME", help="Name of the stream or probe tool in the scenario.")
@click.option("--unicast", is_flag=True, help="Explain the unicast datagrams of a mesh or a probe tool.")
@click.option("--at", metavar="TIME", help="Time to explain, such as 300s. Defaults to the end of the run.")
@click.option(
    "--backend",
    default=backends.MODEL,
    show_default=True,
    help="Backend that runs the scenario: model or netns.",
)
@click.option("--seed", type=int, help="Override the scenario's random seed.")
@click.option(
    "--run", "folder", type=click.Path(exists=True, file_okay=False, path_type=Path),
    help="Explain the run in this folder.",
)  # fmt: skip
@click.option("--json", "wants_json", is_flag=True, help="Print the result as JSON.")
def command(  # noqa: PLR0913, PLR0917  one parameter for each option
    file: str | None,
    sender: str,
    receiver: str,
    group: str | None,
    stream: str | None,
    unicast: bool,
    at: str | None,
    backend: str,
    seed: int | None,
    folder: Path | None,
    wants_json: bool,
) -> ExitCode:
    """Explain why one datagram was or was not delivered."""
    if not backends.is_known(backend):
        raise click.BadParameter(str(backends.UnknownBackendError(backend)), param_hint="--backend")
    plan = _plan(file, folder, seed)
    _check_host(plan, sender, "--from")
    _check_host(plan, receiver, "--to")
    if sender == receiver:
        raise click.UsageError(f"--from and --to are both {sender}; specify two different hosts")
    selected_stream = _stream(plan, sender, group, stream, Cast.UNICAST if unicast else Cast.MULTICAST)
    at_s = _parse_time(plan, at)
    seen = _load_run(plan, folder) if folder is not None else _run_plan(plan, backend)
    found = explain(History(seen.records, seen.plan), selected_stream, sender, receiver, at_s)
    if wants_json:
        head = {"name": plan.name, "file": str(plan.file), "variant": plan.variant}
        data = {**head, "backend": seen.backend, "seed": plan.seed, **explanation_data(found)}
        click.echo(json.dumps(data, indent=2))
    else:
        click.echo(f"{plan.file}::{plan.variant} [{seen.backend} seed={plan.seed}]")
        click.echo("\n".join(lines(found)))
    return ExitCode.PASSED


# --- the run to explain -------------------------------------------------------------------------------------


def _plan(file: str | None, folder: Path | None, seed: int | None) -> Plan:
    if folder is None:
        if file is None:
            raise click.UsageError("nothing to explain; specify a scenario file, or a run folder with --run")
        return _planned(file, seed)
    check_folder(folder)
    plan = plan_file.load(folder / PLAN)
    if file is not None:
        path, variant = split(file)
        if path.name != plan.file.name or variant not in {None, plan.variant}:
            raise click.UsageError(f"--run {folder} is a run of {plan.name}, not of {file}")
    return plan


def _planned(file: str, seed: int | None) -> Plan:
    found = plans(variants((file,), ()), Overrides(seed=seed))
    if len(found) != 1:
        path, _ = split(file)
        several = ", ".join(plan.variant for plan in found) or "none"
        example = f"; select one, for example {found[0].file}::{found[0].variant}" if found else ""
        raise click.UsageError(f"{path} has {len(found)} variants ({several}){example}")
    return found[0]


def _run_plan(plan: Plan, backend: str) -> _RecordedRun:
    """Run a plan on a backend and collect its records."""
    return _RecordedRun(plan=plan, records=observe(plan, backend), backend=backend)


def _load_run(plan: Plan, folder: Path) -> _RecordedRun:
    records = tuple(read(folder))
    started = next((record for record in records if isinstance(record, Started)), None)
    return _RecordedRun(plan=plan, records=records, backend=started.backend if started else "")


# --- hosts, stream and time ---------------------------------------------------------------------------------


def _check_host(plan: Plan, name: str, option: str) -> None:
    hosts = [host.name for host in plan.hosts]
    if name in hosts:
        return
    if any(name in {switch.name, switch.chassis} for switch in plan.switches):
        raise click.BadParameter(
            f"{name} is a switch, but the sender and the receiver must be hosts", param_hint=option
        )
    raise click.BadParameter(f"unknown host {name!r}{closest(name, hosts)}", param_hint=option)


def _stream(plan: Plan, sender: str, group: str | None, name: str | None, cast: Cast) -> PlanStream:
    """Return the stream that the command-line options select.

    If several streams match, prefer a stream that ``sender`` sends.
    """
    streams = [stream for stream in (*plan.streams, *all_reply_streams(plan)) if stream.cast is cast]
    if not streams:
        raise click.UsageError(f"{plan.name} has no {cast.value} streams")
    if name is not None:
        known = [stream.name for stream in streams]
        if name not in known:
            message = f"unknown stream {name!r}{closest(name, known)}"
            raise click.BadParameter(message, param_hint="--stream")
        streams = [stream for stream in streams if stream.name == name]
    if group is not None:
        groups = [str(stream.group) for stream in streams]
        if group not in groups:
            message = f"no stream is sent to {group!r}{closest(group, groups) or _listed(streams)}"
            raise click.BadParameter(message, param_hint="--group")
        streams = [stream for stream in streams if str(stream.group) == group]
    own = [stream for stream in streams if sender in stream.senders] or streams
    if len(own) > 1:
        if len({stream.name for stream in own}) == 1:
            name = own[0].name
            raise click.UsageError(f"{name} is sent to several groups; select one with --group{_listed(own)}")
        raise click.UsageError(f"{sender} sends several streams; select one with --stream{_listed(own)}")
    return own[0]


def _listed(streams: Sequence[PlanStream]) -> str:
    shown = ", ".join(f"{stream.name} to {stream.group}" for stream in streams[:_LISTED])
    return f" ({shown}{', ...' * (len(streams) > _LISTED)})"


def _parse_time(plan: Plan, at: str | None) -> float:
    if at is None:
        return plan.duration_s
    try:
        at_s = parse(at)
    except ValueError as error:
        raise click.BadParameter(str(error), param_hint="--at") from error
    if at_s > plan.duration_s:
        message = f"{at} is after the end of the scenario ({seconds(plan.duration_s)})"
        raise click.BadParameter(message, param_hint="--at")
    return at_s
