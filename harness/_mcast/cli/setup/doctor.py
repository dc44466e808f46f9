"""``mcast doctor``: check the host's capabilities and suggest a fix for each missing capability."""

import json
from collections.abc import Iterator, Sequence
from dataclasses import asdict

import click

from _mcast.algorithms import group_by
from _mcast.engine.host_checks import Finding, run_host_checks
from _mcast.engine.readiness import assess_uses
from _mcast.errors import ExitCode
from ..shared import common

_LABS_UNSUPPORTED = "Labs cannot run in this host's own kernel; mcast predict needs no lab."
_EXAMPLES = """Check whether this host is ready for scenarios in CI, for reproducing faults, for validating
fixes and for booted nodes. Every feature that labs need is tested in temporary network namespaces.

Each failed check is marked "NO", and shows how to fix the problem and which features it affects.
The exit code is 0 if labs can run in this host's own kernel, and 6 if they cannot.

\b
Examples:
  mcast doctor
  mcast doctor --json | jq '.[] | select(.ok | not)'
"""


@click.command(name="doctor", help=_EXAMPLES)
@common.json_option(help="Print the result as a JSON list.")
@click.option("--all", "show_all", is_flag=True, help="Also list the checks that pass.")
def command(wants_json: bool, show_all: bool = False) -> ExitCode:
    """Check this host."""
    checks = run_host_checks()
    uses = assess_uses(checks)
    can_run_labs = all(finding.ok for finding in checks if finding.needed)
    if wants_json:
        click.echo(json.dumps([asdict(finding) for finding in (*checks, *uses)], indent=2))
    else:
        click.echo("\n".join(_format_uses(uses)))
        if not can_run_labs:
            click.echo(_LABS_UNSUPPORTED)
        click.echo("\n" + "\n".join(_format_checks(checks, show_all=show_all)))
    return ExitCode.PASSED if can_run_labs else ExitCode.HOST_CANNOT


def _format_uses(uses: Sequence[Finding]) -> Iterator[str]:
    """Yield the readiness for each use. The remedies appear only once, with the failed checks."""
    width = max(len(use.name) for use in uses)
    yield "Readiness for each use:"
    for use in uses:
        yield f"  {use.name:{width}}  {use.detail}"
        if not use.ok:
            yield f"  {'':{width}}  ({use.cost})"


def _format_checks(checks: Sequence[Finding], *, show_all: bool) -> Iterator[str]:
    """Yield the failed checks, with each impact once, and then list or count the others."""
    by_impact = group_by((check for check in checks if not check.ok), lambda check: check.cost)
    for impact, failed in by_impact.items():
        for check in failed:
            yield f"NO   {check.name}: {check.detail}"
            yield f"       fix: {check.cure}"
        yield f"       impact{' of each' if len(failed) > 1 else ''}: {impact}"
    passed = [check for check in checks if check.ok]
    if show_all:
        yield from (f"yes  {check.name}: {check.detail}" for check in passed)
    else:
        yield f"{len(passed)} of {len(checks)} checks passed; use --all to list them"
