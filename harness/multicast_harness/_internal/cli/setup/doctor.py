"""``mcast doctor``: check the host's capabilities and suggest a fix for each missing capability."""

from __future__ import annotations

import json
from dataclasses import asdict

import click

from multicast_harness._internal.engine.host_checks import Finding, run_host_checks
from multicast_harness._internal.engine.readiness import assess_uses
from multicast_harness._internal.errors import ExitCode
from ..shared import common

_LABS_SUPPORTED = "labs can run on this host"
_LABS_UNSUPPORTED = "labs cannot run on this host; mcast predict gives the same results without a lab"
_EXAMPLES = """Check whether labs can run on this host. Every feature that labs need is tested in temporary
network namespaces.

Each check marked "NO" shows how to fix the problem and which features it affects. The last three entries
state whether this host is ready for scenarios in CI, for reproducing faults and for validating fixes.
The exit code is 0 if labs can run in this host's own kernel, and 6 if they cannot.

\b
Examples:
  mcast doctor
  mcast doctor --json | jq '.[] | select(.ok | not)'
"""


@click.command(name="doctor", help=_EXAMPLES)
@common.json_option(help="Print the result as a JSON list.")
def command(wants_json: bool) -> ExitCode:
    """Check this host."""
    checks = run_host_checks()
    uses = assess_uses(checks)
    can_run_labs = all(finding.ok for finding in checks if finding.needed)
    if wants_json:
        click.echo(json.dumps([asdict(finding) for finding in (*checks, *uses)], indent=2))
    else:
        click.echo("\n".join(map(_format_finding, checks)))
        click.echo(_LABS_SUPPORTED if can_run_labs else _LABS_UNSUPPORTED)
        click.echo("\nReadiness for each use:")
        click.echo("\n".join(map(_format_finding, uses)))
    return ExitCode.PASSED if can_run_labs else ExitCode.HOST_CANNOT


def _format_finding(finding: Finding) -> str:
    if finding.ok:
        return f"yes  {finding.name}: {finding.detail}"
    return (
        f"NO   {finding.name}: {finding.detail}\n"
        f"       fix: {finding.cure}\n"
        f"       impact: {finding.cost}"
    )  # fmt: skip
