"""``mcast calibrate``: measure a switch from outside, and write its profile."""

import json
import math
import os
import re
import signal
from collections.abc import Iterator, Mapping
from contextlib import contextmanager, suppress
from datetime import datetime
from ipaddress import IPv4Network
from pathlib import Path
from random import Random

import click

from _mcast.engine.common.real_switch import parse_switch_mac
from _mcast.engine.netns.external.survey import CONVERGENCE_S, Survey
from _mcast.errors import ArgumentError, ExitCode, HostError
from _mcast.net.sockets.platform import require_linux
from _mcast.output import OverwriteError, check_output, write_output
from _mcast.scenario import profiles
from _mcast.testing.calibration.bench import DEFAULT_NETWORK, Bench
from _mcast.testing.calibration.inference import LINK_LOCAL, Finding, infer
from _mcast.testing.calibration.procedure import MAX_TIMER_S, Procedure
from _mcast.testing.calibration.profile_file import Measurement, differs, format_profile
lazy from _mcast.engine.netns.external.ports import open_ports
lazy from _mcast.engine.netns.external.preflight import Preflight
lazy from _mcast.testing.calibration.driver import run_procedure
from ..shared import common
from ..shared.other_hosts import allow_other_hosts_option, confirmation
from ..shared.progress import ProgressLine, announce
from ..shared.value_types import Duration
from .profiles import describe_value, load_profile

_HELP = """Measure how a switch handles multicast, and write a profile for it.

Cable three or four interfaces without addresses to access ports of a VLAN that has no other ports. Enable
snooping in that VLAN, and disable its querier unless you want to measure the querier. The command sends
queries, reports and test traffic, and needs root. With standard timers it takes 12 to 20 minutes. Ctrl-C ends
it early and keeps the values that have been measured.

\b
Examples:
  mcast calibrate eth1 eth2 eth3 --base juniper-ex --model EX4200 --firmware 15.1R7
  mcast calibrate eth1 eth2 eth3 --model GS728TP --firmware 6.0.9 -o sw1.profile.yaml
  mcast calibrate eth1 eth2 eth3 --base sw1.profile.yaml --own-querier \\
      --model GS728TP --firmware 6.0.9 -o sw1-querier.profile.yaml

\b
Exit codes:
  0 the profile was written   2 interrupted   4 invalid command line, or other hosts are present
  6 missing privileges, or wrong cabling   7 some experiments were inconclusive
"""
_MIN_TIMER_S = 10.0
_MAX_PREFIX_LENGTH = 29


def _label(_context: click.Context, _parameter: click.Parameter, text: str) -> str:
    if not text.strip() or not text.isprintable():
        raise click.BadParameter("expected one line of text")
    return text.strip()


def _subnet(text: str) -> IPv4Network:
    network = IPv4Network(text)
    if network.prefixlen > _MAX_PREFIX_LENGTH or network.is_multicast or network.is_loopback:
        raise ValueError("expected a unicast subnet with at least six host addresses")
    return network


@click.command(name="calibrate", help=_HELP)
@click.argument("interfaces", metavar="INTERFACE INTERFACE INTERFACE [INTERFACE]", nargs=-1)
@click.option("--model", required=True, callback=_label, help="The switch's product name, such as EX4200.")
@click.option("--firmware", required=True, callback=_label, help="The switch's firmware, for the profile.")
@click.option(
    "--base",
    metavar="PROFILE",
    default="rfc-4541",
    show_default=True,
    help="The profile to compare with, which also supplies the values that are not measured.",
)
@common.output_option(help=f"The file to write. The default is MODEL{profiles.SUFFIX}.")
@click.option("--overwrite", is_flag=True, help="Replace the output file if it exists.")
@click.option("--own-querier", is_flag=True, help="State that any queries come from the switch itself.")
@click.option(
    "--max-timer",
    type=Duration(_MIN_TIMER_S),
    default=f"{MAX_TIMER_S:g}s",
    show_default=True,
    help="The longest timer to wait for. The run takes up to four times as long.",
)
@click.option(
    "--subnet",
    type=_subnet,
    metavar="CIDR",
    default=str(DEFAULT_NETWORK),
    show_default=True,
    help="Use the last four host addresses of this subnet as source addresses.",
)
@click.option(
    "--switch-mac",
    "switch_macs",
    type=parse_switch_mac,
    metavar="ADDRESS",
    multiple=True,
    help="A MAC address of the switch itself, which does not count as another host. Can be repeated.",
)
@allow_other_hosts_option
@common.json_option(help="Print the results as a JSON object.")
@common.quiet_option()
def command(  # noqa: PLR0913  one parameter per option
    *,
    interfaces: tuple[str, ...],
    model: str,
    firmware: str,
    base: str,
    output: Path | None,
    overwrite: bool,
    own_querier: bool,
    max_timer: float,
    subnet: IPv4Network,
    switch_macs: tuple[bytes, ...],
    allow_other_hosts: bool,
    wants_json: bool,
) -> ExitCode:
    """Calibrate a switch, write its profile and print the findings."""
    if len(interfaces) not in {3, 4}:
        raise click.UsageError(f"expected three or four interfaces, got {len(interfaces)}")
    require_linux("mcast calibrate", "run it on a Linux host that is cabled to the switch")
    base_profile = load_profile(base)
    stem = re.sub(r"[^a-z0-9]+", "-", model.lower()).strip("-") or "switch"
    path = output or Path(stem + profiles.SUFFIX)
    _check_output(path, base, overwrite=overwrite)

    procedure, exit_code = _calibrate(
        interfaces, subnet, max_timer, switch_macs, allow_other_hosts=allow_other_hosts
    )
    findings = infer(procedure.observations, base_profile, own_querier=own_querier)
    measurement = Measurement(
        name=path.name.removesuffix(profiles.SUFFIX),
        base=os.path.relpath(base, path.parent) if profiles.is_file(base) else base_profile.name,
        day=datetime.now().astimezone().date(),
        model=model,
        firmware=firmware,
    )
    text = format_profile(findings, base_profile, measurement)
    problems = procedure.observations.problems
    if text is not None:
        text = "".join(f"# Warning: {' '.join(problem.split())}\n" for problem in problems) + text
        try:
            _check_output(path, base, overwrite=overwrite)
            write_output(path, text, option="-o")
        except HostError:
            click.echo(f"the profile could not be written; its contents are:\n{text}", err=True)
            raise

    if exit_code is ExitCode.PASSED and (problems or any(finding.is_lost for finding in findings.values())):
        exit_code = ExitCode.UNVERIFIED
    written = None if text is None else str(path)
    if wants_json:
        summary = {"profile": written, "base": base, "model": model, "firmware": firmware}
        summary["date"] = str(measurement.day)
        details = {"complete": procedure.is_finished, "problems": problems}
        click.echo(json.dumps(summary | details | {"settings": _as_json(findings, base_profile)}, indent=2))
    else:
        click.echo("\n".join(_report(findings, base_profile, problems, written)))
    return exit_code


def _check_output(path: Path, base: str, *, overwrite: bool) -> None:
    if not profiles.is_file(path.name) or path.name == profiles.SUFFIX:
        raise click.BadParameter(f"expected a file name such as sw1{profiles.SUFFIX}", param_hint="-o")
    check_output(path, inputs=[Path(base)], option="-o")
    if path.exists() and not overwrite:
        raise OverwriteError(f"{path} already exists", "choose another name with -o, or add --overwrite")
    if not os.access(path.parent, os.W_OK):
        raise HostError(f"the folder of {path} is not writable", "choose another file with -o")


@contextmanager
def _interrupted_by_signals() -> Iterator[None]:
    """Treat a termination or a lost terminal like Ctrl-C, unless the signal is ignored, as under nohup."""
    previous = {number: signal.getsignal(number) for number in (signal.SIGTERM, signal.SIGHUP)}
    for number, handler in previous.items():
        if handler is not signal.SIG_IGN:
            signal.signal(number, signal.default_int_handler)
    try:
        yield
    finally:
        for number, handler in previous.items():
            signal.signal(number, handler)


def _calibrate(
    interfaces: tuple[str, ...],
    subnet: IPv4Network,
    max_timer_s: float,
    switch_macs: tuple[bytes, ...],
    *,
    allow_other_hosts: bool,
) -> tuple[Procedure, ExitCode]:
    """Run a calibration. Return it even if it was stopped early, together with the exit code for the stop."""
    line = ProgressLine()

    def confirm(survey: Survey) -> bool:
        line.clear()
        return confirmation(allow_other_hosts)(survey)

    def show_progress() -> None:
        line.set_activity(f"about {math.ceil(procedure.remaining_s / 60)} min left; {procedure.stage.value}")

    survey = Survey(confirm, switch_macs)
    preflight = Preflight(vlans=[interfaces], survey=survey)
    announce(f"waiting up to {CONVERGENCE_S:g} s for the ports to forward, then listening")
    with _interrupted_by_signals(), open_ports(interfaces, preflight.check) as ports:
        click.echo(survey.describe(), err=True)
        macs = {name: port.mac for name, port in ports.items()}
        procedure = Procedure(Bench(macs, Random(), subnet), max_timer_s)  # noqa: S311  only selects groups
        exit_code, message = ExitCode.PASSED, ""
        try:
            run_procedure(procedure, ports, survey=survey, on_progress=show_progress)
        except KeyboardInterrupt, click.Abort:
            exit_code, message = ExitCode.INTERRUPTED, "interrupted"
        except ArgumentError as error:
            exit_code, message = error.exit_code, str(error)
    procedure.observations.has_other_hosts |= bool(survey.other_hosts)
    with suppress(OSError):  # the terminal may be gone, but the results must still be written
        line.clear()
        if message:
            click.echo(message, err=True)
    return procedure, exit_code


def _measured(findings: Mapping[str, Finding]) -> dict[str, Finding]:
    return {setting: finding for setting, finding in findings.items() if finding.measured}


def _report(
    findings: Mapping[str, Finding], base: profiles.Profile, problems: list[str], written: str | None
) -> Iterator[str]:
    settings = [origin.setting for origin in base.provenance]
    measured = _measured(findings)
    width = max(map(len, settings))
    values, differences, doubts = [], [], []
    for setting in dict.fromkeys([*settings, *findings]):
        finding = findings.get(setting)
        if finding is None:
            continue
        shown = finding.note if finding.value is None else describe_value(setting, finding.value)
        if finding.measured:
            values.append(f"{setting:{width}}  {shown}")
        else:
            doubts.append(f"{setting:{width}}  {finding.note}")
        if differs(finding, base):
            before = describe_value(setting, base.value_of(setting))
            status = base.source_of(setting).verification_status
            estimate = "" if finding.measured else " (not measured)"
            differences.append(
                f"{setting:{width}}  {shown}{estimate} instead of {before} (base value: {status})"
            )
    warnings = list(problems)
    if "snooping" in measured and not measured["snooping"].value:
        warnings.append("snooping is off in this VLAN; enable it to measure the other values")
    if LINK_LOCAL in measured and not measured[LINK_LOCAL].value:
        warnings.append("the switch does not flood 224.0.0.x, but predictions assume that every switch does")
    sections = {
        "measured": values,
        "not determined": doubts,
        f"differences from {base.name}": differences or (["none"] if values else []),
        "warnings": warnings,
    }
    for heading, lines in sections.items():
        if lines:
            yield from (f"{heading}:", *(f"  {line}" for line in lines), "")
    if written is None:
        yield "no value was measured, so no profile was written"
    else:
        count = len(measured.keys() & settings)
        yield f"wrote {written}: {count} of {len(settings)} values are measured; see mcast profiles {written}"


def _as_json(findings: Mapping[str, Finding], base: profiles.Profile) -> dict[str, object]:
    """Return the findings, and the settings without a finding. Times are in seconds."""
    expected = {origin.setting: base.value_of(origin.setting) for origin in base.provenance}
    data: dict[str, object] = {}
    for setting in dict.fromkeys([*expected, *findings]):
        finding = findings.get(setting) or Finding(setting=setting, value=None, measured=False)
        data[setting] = {
            "value": finding.value,
            "measured": finding.measured,
            "lost": finding.is_lost,
            "note": finding.note or None,
            "base_value": expected.get(setting),
            "differs": differs(finding, base),
        }
    return data
