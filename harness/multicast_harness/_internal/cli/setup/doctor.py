"""``mcast doctor``: check the host's capabilities and suggest a fix for each missing capability."""

from __future__ import annotations

import json
from dataclasses import asdict

import click

from multicast_harness._internal.engine.host_checks import Finding, run_host_checks
from multicast_harness._internal.engine.kernels.support import require_supported_host
from multicast_harness._internal.errors import ExitCode, HostError

_LABS_SUPPORTED = "labs can run on this host"
_LABS_UNSUPPORTED = "labs cannot run on this host; mcast predict gives the same results without a lab"
_VIRTUAL_HINT = "alternatively, build a kernel with mcast kernel build and use --backend virtual"
_EXAMPLES = """Check whether labs can run on this host. Every feature that labs need is tested in temporary
network namespaces.

Each check marked "NO" shows how to fix the problem and which features it affects. The exit code is 0 if labs
can run on this host, and 6 if they cannot.

\b
Examples:
  mcast doctor
  mcast doctor --json | jq '.[] | select(.ok | not)'
"""


@click.command(name="doctor", help=_EXAMPLES)
@click.option("--json", "wants_json", is_flag=True, help="Print the result as a JSON list.")
def command(wants_json: bool) -> ExitCode:
    """Check this host."""
    found = run_host_checks()
    if wants_json:
        click.echo(json.dumps([asdict(finding) for finding in found], indent=2))
    else:
        for finding in found:
            click.echo(_format_finding(finding))
    able = all(finding.ok for finding in found if finding.needed)
    if not wants_json:
        click.echo(_LABS_SUPPORTED if able else _alternatives())
    return ExitCode.PASSED if able else ExitCode.HOST_CANNOT


def _alternatives() -> str:
    """Return a message that lists the alternatives for a host that cannot run labs.

    The virtual-time backend is suggested only on hosts that support it.
    """
    try:
        require_supported_host()
    except HostError:
        return _LABS_UNSUPPORTED
    return f"{_LABS_UNSUPPORTED}\n{_VIRTUAL_HINT}"


def _format_finding(finding: Finding) -> str:
    if finding.ok:
        return f"yes  {finding.name}: {finding.detail}"
    return (
        f"NO   {finding.name}: {finding.detail}\n"
        f"       fix: {finding.cure}\n"
        f"       impact: {finding.cost}"
    )  # fmt: skip
