"""``mcast up``: build a scenario's network as a persistent lab."""

import shlex
from dataclasses import replace

import click

from _mcast.engine.control import addresses
from _mcast.engine.lab_choice import resolve_backend
from _mcast.engine.runner import backends
from _mcast.engine.runner.keep_running import name_of
from _mcast.engine.runner.persistent_labs import LabRequest, start_lab
from _mcast.errors import ExitCode
from _mcast.name_matching import format_names
from _mcast.plan.live_steps import LiveScenario, all_link_ends
from _mcast.plan.types.model import Plan
from _mcast.scenario.loader import LoadedVariant
lazy from _mcast.plan.workloads.cluster_pace import sustainable_speed
from ..shared import common
from ..shared.heartbeat import HEARTBEAT
from ..shared.host_control_option import host_control_option
from ..shared.kernel_option import kernel_option
from ..shared.lab_options import usage_hints
from ..shared.progress import ProgressLine
from ..shared.selection import check_backend, variants

_EXAMPLES = """Build a scenario's network as a persistent lab for interactive use.

All receivers have joined their groups, but no streams are running and the timeline does not run
automatically. Use `mcast traffic` to start streams and `mcast set` to apply timeline steps. The lab runs
until you stop it with `mcast down`, which removes it completely.

\b
Examples:
  mcast up lost.scenario.yaml::as-shipped
  mcast up lost.scenario.yaml::as-shipped --speed 1     run in real time, to test your own programs
  mcast up lost.scenario.yaml::as-shipped --attached    stop the lab with Ctrl-C
  mcast up lost.scenario.yaml::as-shipped --backend virtual    if the host does not allow namespaces
"""


@click.command(name="up", help=_EXAMPLES)
@click.argument("file", metavar="FILE[::VARIANT]")
@click.option("--name", help="Name of the lab. Defaults to the name of the scenario file.")
@common.speed_option()
@click.option("--delays", is_flag=True, help="Build links that can delay frames as well as drop them.")
@click.option(
    "--backend",
    help=f"Backend that builds the lab. Defaults to the scenario's backend key, or to {backends.NETNS}.",
)
@kernel_option
@click.option(
    "--attached",
    is_flag=True,
    help="Stay in the foreground, and stop the lab on Ctrl-C or when the terminal closes.",
)
@click.option("--allow-programs", is_flag=True, help="Use the scenario's images, with your permissions.")
@host_control_option
@common.quiet_option()
def command(
    file: str,
    name: str | None,
    speed: float | None,
    delays: bool,
    backend: str | None,
    attached: bool,
    allow_host_control: bool = False,
    allow_programs: bool = False,
) -> ExitCode:
    """Build a lab and print usage hints."""
    if backend is not None:
        check_backend(backend)
    if name is not None and addresses.as_name(name) != name:
        raise click.BadParameter(
            "a lab name may contain only letters, digits, hyphens, underscores and dots", param_hint="--name"
        )
    variant = _only(variants((file,), ()))
    scenario = LiveScenario(variant=variant, at_rest=True)
    plan = _with_delay_relays(scenario.plan(), variant, delays=delays)
    if speed is not None:
        plan = replace(plan, speed=speed)
    if (slower := sustainable_speed(plan)) < plan.speed:
        click.echo(
            f"the cluster's nodes cannot keep up with speed {plan.speed:g}; using {slower:g}", err=True
        )
        plan = replace(plan, speed=slower)
    request = LabRequest(
        scenario=scenario,
        plan=plan,
        # A persistent lab follows the host's clock, so virtual time would not be faster.
        backend=resolve_backend(
            backends.requested(backend, plan, backends.NETNS), [plan], prefer=backends.NETNS
        ),
        name=name or name_of(plan),
        named=name is not None,
        attached=attached,
        allow_host_control=allow_host_control,
        allow_programs=allow_programs,
    )
    with ProgressLine() as line:
        lab = start_lab(request, line.listen)
    for error in lab.boot_errors:
        click.echo(f"warning: {error}", err=True)
    click.echo(_summary(lab.name, plan, variant))
    if attached:
        click.echo("Press Ctrl-C to stop the lab.", err=True)
        with HEARTBEAT.muted():
            lab.wait()
    return ExitCode.PASSED


def _only(found: tuple[LoadedVariant, ...]) -> LoadedVariant:
    if len(found) != 1:
        known = format_names(f"{variant.file}::{variant.name}" for variant in found)
        raise click.UsageError(f"a lab can run only one variant; specify one of: {known}")
    return found[0]


def _with_delay_relays(plan: Plan, variant: LoadedVariant, *, delays: bool) -> Plan:
    """Return a copy of the plan with packet relays on its links, so that link delays can be added later.

    If ``delays`` is true, every link gets a relay. Otherwise, a link gets a relay only if a timeline step
    adds a delay to that link.
    """
    if delays:
        return replace(plan, relayed=all_link_ends(plan))
    whole = LiveScenario(variant=variant, at_rest=False).plan()
    return replace(plan, relayed=whole.relayed)


def _summary(lab: str, plan: Plan, variant: LoadedVariant) -> str:
    """Return a summary of the lab, suggested commands, and the scenario's timeline steps."""
    nodes = tuple(host.name for host in plan.nodes if not host.node)
    switches = tuple(dict.fromkeys(switch.chassis for switch in plan.switches if not switch.is_bond))
    lines = [f"{lab} is up: {format_names(nodes)} on {format_names(switches)}", usage_hints(lab, nodes)]
    steps = [
        variant.text(("timeline", number), leave_out=frozenset({"at", "name"}))
        for number in range(len(variant.scenario.timeline))
    ]
    if steps:
        lines += [
            "to apply the scenario's timeline steps, run:",
            *(f"  mcast set {shlex.quote(step)}" for step in dict.fromkeys(steps)),
        ]
    if plan.speed != 1:
        lines.append(
            f"lab time runs at {plan.speed:g} times real time; use --speed 1 to test your own programs"
        )
    return "\n".join(lines)
