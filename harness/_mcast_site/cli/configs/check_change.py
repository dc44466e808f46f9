"""``mcast check-change``: check a configuration change before it is rolled out."""

import json
from functools import partial
from pathlib import Path
from typing import Any

import click

from _mcast.cli.shared import common
from _mcast.cli.shared.assumption_options import alternatives_option
from _mcast.cli.shared.bundled import InputPath
from _mcast.cli.shared.prediction_options import PredictionOptions, prediction_options
from _mcast.cli.shared.progress import ProgressLine, announce
from _mcast.engine.runner.events import PhaseEntered
from _mcast.engine.runner.sensitivity import alternatives_limit
from _mcast.errors import ExitCode
from _mcast.image_sources import SYNTAX as IMAGE_SYNTAX
from _mcast.output import JUNIT, MARKDOWN, PAGE
from _mcast.terminal import fit_terminal
lazy from _mcast.cli.shared import notices
lazy from _mcast_site.api.changes import check_change  # slow, so the first message precedes it
lazy from _mcast_site.changes.change_check.report import ChangeReport
from .change_options import (
    ReportFile,
    change_options,
    check_reports,
    usage_errors,
    warn_of_unused_acceptances,
)
lazy from . import change_formats as formats

_HELP = """Check whether a configuration change makes any host lose traffic within its VLAN.

OLD and NEW are single files, or folders or archives that contain the files of all devices. NEW can also be a
ticket with configuration commands for Cisco IOS, NX-OS, Arista EOS, Junos or RouterOS.

The command compares the reachability between all ports that may carry a host, in every VLAN, and simulates
multicast for one hour with the cluster's own transport, group, port and packet size. A failure names the
responsible lines. A change whose effect is unknown is listed as not evaluated. Brief loss while the change is
applied is reported, and fails the check only if a node would be fenced. Changed token, kronosnet and quorum
settings are tried against single failures. Changed firewall rules are also loaded with the installed nft or
iptables in a namespace.

If the input has a corosync.conf, the report also lists the needs of the cluster before and after the change:
quorum, each corosync link, the quorum device, SSH, the management API, Ceph and virtual addresses. To find a
safe order for the change, use mcast rehearse.

\b
Examples:
  mcast check-change running/ planned/
  mcast check-change sw1.cfg sw1-new.cfg
  mcast check-change sw1.cfg ticket.txt
  mcast check-change running/ --commands sw1=change.txt --rollback-commands undo.txt
  mcast check-change --require-healthy --flow tcp:10.0.60.5:3260 running/ planned/
  mcast check-change --boot --allow-programs running/ planned/
  mcast check-change --only-vlan 44 running/ planned/
  mcast check-change --markdown comment.md --junit report.xml running/ planned/
  mcast check-change --accept planned/sw1.cfg:14 running/ planned/

\b
Exit codes:
  0  passed: no host loses more traffic than before the change
  1  failed: a host loses more traffic, or a need of the cluster gets worse,
     or a new file is invalid, or a step or the rollback fails its check
  7  unverified: nothing failed, but a doubt remains, such as a change with an unknown effect
"""


@click.command(name="check-change", help=_HELP)
@click.argument("old", type=InputPath(exists=True, path_type=Path))
@click.argument("new", type=InputPath(exists=True, path_type=Path), required=False)
@click.option(
    "--commands",
    metavar="[DEVICE=]FILE",
    multiple=True,
    help="Apply the commands in FILE to OLD, instead of reading NEW. Can be repeated.",
)
@click.option(
    "--each-step/--final-state-only",
    "--steps",
    "steps",
    default=True,
    help="Check the state after each command or commit of a ticket (the default), or only after the last.",
)
@click.option(
    "--rollback-commands",
    "--rollback",
    "rollback",
    metavar="[DEVICE=]FILE",
    multiple=True,
    help="Check that the commands in FILE undo the change. Can be repeated.",
)
@click.option("--only-vlan", "--vlan", "vlan", type=click.IntRange(1, 4094), help="Check only this VLAN.")
@change_options
@click.option("--require-healthy", is_flag=True, help="Also fail if a need is still degraded or broken.")
@click.option(
    "--lab/--no-lab",
    default=None,
    help="--lab tests unverified changes to collected hosts in replicas of the cluster. "
    "--no-lab does not even load changed firewall rules in a namespace.",
)
@click.option("--image", metavar="SOURCE", default="", help=f"Use this image for --boot: {IMAGE_SYNTAX}.")
@click.option(
    "--allow-programs", is_flag=True, help="Let --boot run the hosts' files, with your permissions."
)
@common.write_scenario_option(help="Save the test of --boot as a scenario, which pytest can run.")
@alternatives_option
@prediction_options
def command(  # noqa: PLR0913  one parameter for each option that the command itself handles
    *,
    predicting: PredictionOptions,
    alternatives: int | None,
    scenario: Path | None,
    platform: str | None,
    network_tool: str | None,
    show_all: bool,
    wants_json: bool,
    markdown: Path | None,
    junit: Path | None,
    html: Path | None,
    **options: Any,
) -> ExitCode:
    """Compare the old and new configuration files, simulate the differences and print the result."""
    if options["new"] is None and not options["commands"]:
        raise click.UsageError("Missing argument 'NEW' or option '--commands'.")
    announce("check-change: reading the configurations")
    outputs = _outputs(markdown, junit, html)
    if options["lab"] or options["boot"]:
        notices.note_missing_kernel(notices.REPLICA_LIMITS)
    if options["strict"]:
        alternatives = alternatives_limit(alternatives, strict=True)
    progress = ProgressLine()

    def on_progress(step: str) -> None:
        progress.listen(PhaseEntered(key="check-change", phase=step, real_s=0.0))

    with progress, usage_errors(), predicting.campaign() as campaign:
        report = check_change(
            **options,
            write_scenario=scenario,
            platform=platform or "",
            network_tool=network_tool or "",
            alternatives=alternatives or 0,
            executor=campaign,
            on_progress=on_progress,
            on_inputs=partial(check_reports, outputs),
        )
    warn_of_unused_acceptances(report.unmatched, report.unmatched_losses)
    if wants_json:
        click.echo(json.dumps(report.as_data(), indent=2))
    else:
        click.echo(fit_terminal("\n".join(report.lines(show_all=show_all))))
    for output in outputs:
        output.write(report)
    return report.exit_code


def _outputs(markdown: Path | None, junit: Path | None, html: Path | None) -> list[ReportFile[ChangeReport]]:
    """Return the report files that the user requested with ``--markdown``, ``--junit`` and ``--html``."""
    if not (markdown or junit or html):
        return []
    choices = (
        ("--markdown", markdown, MARKDOWN, formats.format_markdown),
        ("--junit", junit, JUNIT, formats.format_junit),
        ("--html", html, PAGE, formats.format_html),
    )
    return [ReportFile(option, path, kind, write) for option, path, kind, write in choices if path]
