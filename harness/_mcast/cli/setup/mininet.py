"""``mcast mininet``: show how to use the harness's switches and topologies in Mininet."""

import shlex
import shutil
import sys
from importlib.util import find_spec
from pathlib import Path

import click

from _mcast.errors import ExitCode, HostError
from _mcast.net.sockets.platform import require_linux

_CUSTOM = Path(__file__).parents[2] / "engine" / "mininet_addon" / "custom.py"
_EXAMPLES = """Print the path of the file that adds a snooping switch for every profile to Mininet, and an
example command.

The first line of output is the path to pass to "mn --custom". The second line is a ready-to-run command that
builds two switches on which multicast stops after 260 s, and runs a test that demonstrates the fault. Mininet
must be installed.

\b
Examples:
  mcast mininet
  sudo mn --custom $(mcast mininet | head -1) --topo star,3,9 --switch cisco-catalyst
  mcast run --backend mininet mine.scenario.yaml       run a scenario in a network built by Mininet
"""
_OPTIONS = ("--topo", "two-switches,8", "--switch", "juniper-ex,speed=100", "--test", "mcast")


@click.command(name="mininet", help=_EXAMPLES)
def command() -> ExitCode:
    """Print the path of the file for Mininet's ``--custom`` option, and an example command line."""
    require_linux("Mininet")
    if find_spec("mininet") is None:
        missing = f"the mininet package is not installed for {sys.executable}"
        raise HostError(
            missing,
            "run apt-get install mininet, then pip install mininet in the same Python environment as mcast",
        )
    beside = Path(sys.executable).with_name("mn")
    mn = str(beside) if beside.exists() else shutil.which("mn")
    if mn is None or shutil.which("mnexec") is None:
        raise HostError("Mininet's mn or mnexec program is not installed", "apt-get install mininet")
    run = () if beside.exists() else (sys.executable,)
    click.echo(_CUSTOM)
    click.echo(shlex.join(("sudo", *run, mn, "--custom", str(_CUSTOM), *_OPTIONS)))
    return ExitCode.PASSED
