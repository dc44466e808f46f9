"""``mcast run``: build, run and evaluate labs concurrently."""

import shlex
from dataclasses import replace
from pathlib import Path

import click

from _mcast.api.inspecting import inspector_for
from _mcast.engine.common.real_switch import RealSwitch
from _mcast.engine.lab_choice import describe_real_time, start_kernels, with_chosen_lab
from _mcast.engine.runner import backends
from _mcast.engine.runner.events import Event, Finished, LabLeftRunning, Listener, ignore
from _mcast.engine.runner.folder import DEFAULT_PARENT
from _mcast.engine.runner.outcome import Outcome
from _mcast.engine.runner.program_checks import ALLOW_OPTION
from _mcast.engine.runner.real_switch import attach_real_switch, check_one_configuration
from _mcast.engine.runner.request import RunRequest
from _mcast.engine.runner.session import order_backends
from _mcast.errors import ExitCode
from _mcast.net.sockets.termination_signals import signals_blocked
from _mcast.output import JUNIT, PAGE, check_output, write_output
from _mcast.review.assess import Audit
from _mcast.review.runs import Runs
from _mcast.site_tools import declared_advice
lazy from _mcast.engine.netns.external.attachment import plan_preflight
lazy from _mcast.engine.netns.external.ports import open_ports
lazy from _mcast.reporting.html.report import report_for_outcomes
lazy from _mcast.testing.sharding.partition import Shard
from ..shared import common
from ..shared.assumption_options import alternatives_option, no_cache_option
from ..shared.host_control_option import host_control_option
from ..shared.kernel_option import backend_option, kernel_option
from ..shared.other_hosts import allow_other_hosts_option, can_prompt, confirmation
from ..shared.progress import ProgressLine
from ..shared.results import Results
from ..shared.selection import (
    Overrides,
    capture,
    check_backend_exists,
    plans,
    resolve_captures,
    variants,
    warn,
)
from ..shared.value_types import Duration
from .run_records import RunBookkeeper, parse_shard_option
lazy from .junit import write_junit

_EXAMPLES = """Run each variant in a lab, and check which hosts received multicast from which senders, and
when.

Variants run in parallel, as many at a time as this host's CPU cores can handle without scheduling delays.

\b
Examples:
  mcast run scenarios/
  mcast run lost.scenario.yaml::as-shipped --pcap sw1:p3
  mcast run lost.scenario.yaml --variant querier-on --seed 7 --hold
  mcast run lost.scenario.yaml --compare model
  mcast run lost.scenario.yaml --kernel 6.12
  mcast run lost.scenario.yaml::as-shipped --real-switch sw1:n1=eth1,n2=eth2,n3=eth3
  mcast run scenarios/ --html report.html
  mcast run scenarios/ --shard 3/10                  run shard 3 of 10; see mcast report merge
"""


@click.command(name="run", help=_EXAMPLES)
@click.argument("files", metavar="FILE[::VARIANT]...", nargs=-1, required=True)
@common.variant_option()
@backend_option(backends.AUTO)
@kernel_option
@click.option(
    "--compare",
    metavar="BACKEND",
    default="",
    help="Also run each variant on this backend, and fail if the results differ. "
    "One of the two backends must be the model.",
)
@common.seed_option()
@common.speed_option()
@click.option("--hold", is_flag=True, help="Keep the lab running after the run, until you press Ctrl-C.")
@click.option(
    "--pcap",
    "ports",
    metavar="SWITCH:PORT",
    multiple=True,
    help="Capture the traffic on this port. Can be repeated.",
)
@common.folder_option(default=DEFAULT_PARENT, show_default=True)
@common.html_option()
@common.junit_option()
@click.option(
    "--shard",
    metavar="NUMBER/TOTAL",
    callback=parse_shard_option,
    help="Split the runs into TOTAL shards of similar duration, one per CI job, and run shard NUMBER.",
)
@click.option(
    "--durations",
    type=click.Path(dir_okay=False, path_type=Path),
    metavar="FILE",
    help="File of previous run durations. It is read with --shard, and written without --shard.",
)
@common.json_option(help="Print a JSON object, or a list of objects.")
@click.option("--jobs", type=click.IntRange(1), help="Maximum number of labs to run in parallel.")
@common.quiet_option(help="Print no progress, and only the results that did not pass.")
@click.option(
    "--allow-programs",
    is_flag=True,
    help="Run the programs and images that the scenario files list, with your permissions.",
)
@host_control_option
@click.option("--no-retry", is_flag=True, help="Do not retry a run that delays on this host have disturbed.")
@click.option(
    "--real-switch",
    metavar="SWITCH:PORT=INTERFACE,...",
    help="Send the traffic through a real switch, in real time. PORT is a port or the host on that port. "
    "The entry switch-mac=ADDRESS names a MAC address of the switch itself.",
)
@click.option(
    "--listen-first",
    type=Duration(),
    help="Time to listen for other hosts on the real switch before each run.",
)
@allow_other_hosts_option
@common.strict_option()
@common.all_option()
@alternatives_option
@no_cache_option
def command(  # noqa: PLR0913, PLR0917  one parameter for each option
    files: tuple[str, ...],
    names: tuple[str, ...],
    backend: str | None,
    compare: str,
    seed: int | None,
    speed: float | None,
    hold: bool,
    ports: tuple[str, ...],
    folder: Path,
    html: Path | None,
    shard: Shard | None,
    durations: Path | None,
    wants_json: bool,
    jobs: int | None,
    strict: bool = False,
    show_all: bool = False,
    junit: Path | None = None,
    allow_programs: bool = False,
    allow_host_control: bool = False,
    no_retry: bool = False,
    alternatives: int | None = None,
    no_cache: bool = False,
    real_switch: str | None = None,
    listen_first: float | None = None,
    allow_other_hosts: bool = False,
) -> ExitCode:
    """Run the selected variants."""
    quiet = common.is_quiet()
    _check_reports(html, junit)
    check_backend_exists(backend)
    check_backend_exists(compare or None, "--compare")
    lab, other, leads = _backend_pair(backend, compare) if compare else (backend, "", False)
    if compare and hold:
        raise click.UsageError(
            "--hold cannot be combined with --compare, because a comparison needs a finished run"
        )
    captures = tuple(capture(text) for text in ports)
    coverage = RunBookkeeper(folder, durations, shard, compare=compare, strict=strict)
    selected = {f"{variant.file}::{variant.name}": variant for variant in variants(files, names)}
    found = plans(tuple(selected.values()), Overrides(seed=seed, speed=speed))
    if not found:
        return ExitCode.NOTHING
    chosen = coverage.select_for_shard(dict(zip(selected, found, strict=True)), backend)
    results = Results(
        wants_json=wants_json,
        quiet=quiet,
        given=_replay_options(
            ports, folder, {"--no-retry": no_retry, "--allow-host-control": allow_host_control}
        ),
        compare=other,
        strict=strict,
        all_assumptions=show_all,
    )
    if lab and backends.is_simulated(lab):
        _reject_lab_options(lab, hold=hold, captures=bool(captures))
    if hold and len(chosen) > 1:
        raise click.UsageError(
            f"--hold needs a single variant, but {len(chosen)} are selected; select one with FILE::VARIANT"
        )
    requests = {
        key: RunRequest(
            plan=plan,
            backend=backends.requested(lab, plan),
            parent=coverage.folder,
            captures=resolve_captures(plan, captures),
            hold=hold,
            compare=other,
            compare_leads=leads,
            allow_programs=allow_programs,
            allow_host_control=allow_host_control,
            retry=not no_retry,
            inspector=inspector_for(plan),
            variant=selected[key],
            explains_fault=results.shows_passes,
        )
        for key, plan in chosen.items()
    }
    if real_switch is not None:
        switch = RealSwitch.parse(real_switch, allow_other_hosts=allow_other_hosts, listen_s=listen_first)
        requests = _with_real_switch(requests, switch)
    start_kernels(list(requests.values()))
    if not quiet:
        _announce_real_time(list(requests.values()), files, allow_programs=allow_programs)
        warn(chosen.values())
    requests = {key: with_chosen_lab(request) for key, request in requests.items()}
    line = ProgressLine(total=len(requests))

    def listen(event: Event) -> None:
        line.listen(event)
        coverage.listen(event)
        if isinstance(event, LabLeftRunning):
            results.report_held(event)

    audit = Audit(strict=strict, alternatives=alternatives, uses_cache=not no_cache)
    runs = Runs(jobs=jobs, listen=listen, audit=audit)
    ended = _run(requests, runs, line, results, coverage.listen if audit.is_requested else ignore)
    coverage.close()
    _write_page(html, results)
    if junit is not None:
        write_junit(results.outcomes, backend, junit)
    return ended if chosen else ExitCode.PASSED


def _check_reports(html: Path | None, junit: Path | None) -> None:
    """Raise HostError before any run starts if a report cannot be written."""
    for option, file, kind in (("--html", html, PAGE), ("--junit", junit, JUNIT)):
        if file is not None:
            check_output(file, kind, option=option)


def _announce_real_time(requests: list[RunRequest], files: tuple[str, ...], *, allow_programs: bool) -> None:
    options = ("--backend", backends.AUTO, *([ALLOW_OPTION] if allow_programs else []))
    if note := describe_real_time(requests, lambda _: shlex.join(("mcast", "run", *options, *files))):
        click.echo(note, err=True)


def _with_real_switch(requests: dict[str, RunRequest], switch: RealSwitch) -> dict[str, RunRequest]:
    """Add a real switch to the runs, after checking all of them. Raises HarnessError.

    A lab's process has no terminal, so this process looks for other hosts too if it can prompt the user.
    """
    check_one_configuration((request.plan for request in requests.values()), switch.name)
    requests = {key: with_chosen_lab(replace(value, real_switch=switch)) for key, value in requests.items()}
    plans = [attach_real_switch(request).plan for request in requests.values()]
    if plans and can_prompt() and not switch.allow_other_hosts:
        backends.create(backends.NETNS).check_host()
        names = tuple(switch.interfaces.values())
        click.echo(f"listening for other hosts on {', '.join(names)}", err=True)
        preflight = plan_preflight(plans[0], replace(switch, listen_s=None), confirmation(allowed=False))
        with open_ports(names, preflight.check):
            switch = replace(switch, allow_other_hosts=preflight.survey.is_confirmed)
    return {key: replace(request, real_switch=switch) for key, request in requests.items()}


def _write_page(html: Path | None, results: Results) -> None:
    """Write the HTML report, if one was requested."""
    if html is not None:
        write_output(html, report_for_outcomes(results.outcomes, declared_advice), PAGE, option="--html")
        click.echo(f"report: {html}", err=True)


def _replay_options(ports: tuple[str, ...], folder: Path, flags: dict[str, bool]) -> tuple[str, ...]:
    """Return the extra options that a command needs to reproduce a run, including the flags that are set."""
    found = tuple(word for port in ports for word in ("--pcap", port))
    found += tuple(flag for flag, is_set in flags.items() if is_set)
    return found if folder == DEFAULT_PARENT else (*found, "--folder", str(folder))


def _backend_pair(backend: str | None, compare: str) -> tuple[str | None, str, bool]:
    """Decide in which process each of two compared backends runs.

    Return the backend that runs in a worker process, the other backend, and whether the other backend is the
    primary backend. None stands for the lab of each scenario. Raises UsageError if the two backends cannot be
    compared.
    """
    with common.as_bad_parameter(ValueError, "--compare"):
        lab, other, leads = order_backends(backend or backends.AUTO, compare)
    return (lab if leads else backend), other, leads


def _reject_lab_options(backend: str, *, hold: bool, captures: bool) -> None:
    """Raise UsageError if an option that requires a lab was given."""
    for option, given in (("--hold", hold), ("--pcap", captures)):
        if given:
            raise click.UsageError(
                f"{option} requires a lab, but the {backend} backend does not build one; "
                f"use --backend {backends.NETNS}"
            )


def _run(
    requests: dict[str, RunRequest],
    runs: Runs,
    line: ProgressLine,
    results: Results,
    on_audited: Listener,
) -> ExitCode:
    """Execute all requested runs and print their results in command-line order.

    ``on_audited`` receives the final outcome of each run. On Ctrl-C, the labs are torn down and the
    unfinished runs are reported.
    """
    waiting = list(requests)
    finished: dict[str, Outcome] = {}
    with runs:
        try:
            with signals_blocked():  # every run must have an outcome after an interrupt
                for key, request in requests.items():
                    runs.submit(key, request)
            while waiting:
                # Audit the runs as they end, so that the search for alternatives overlaps the other labs.
                key = runs.wait_for_any([key for key in waiting if key not in finished])
                finished[key] = runs.wait(key)
                on_audited(Finished(key=key, outcome=finished[key]))
                while waiting and waiting[0] in finished:
                    line.clear()
                    results.add(finished.pop(waiting.pop(0)))
        except KeyboardInterrupt:
            line.clear()
            click.echo("tearing down", err=True)
    for key in waiting:
        results.add(finished.get(key) or runs.wait(key))
    if slowdown := runs.describe_slowdown():
        click.echo(f"note: {slowdown}", err=True)
    return results.finish()
