"""``mcast kernel``: build and list kernels for the ``virtual`` backend."""

import time
from pathlib import Path

import click

from _mcast.engine.kernels import building, cache
from _mcast.errors import ExitCode
from _mcast.net.sockets.platform import cores
from ..shared import common
from ..shared.command_group import SuggestingGroup
from ..shared.progress import ProgressLine

_HELP = """Build and list kernels for labs in virtual time (--backend virtual).

These kernels run Linux as an ordinary process (User-Mode Linux). The kernel's clock skips ahead to the next
event, so a scenario runs with its real timer values and host load does not affect the result. The kernels
require Linux on x86-64, but no special privileges. If you have installed the kernel wheel, the harness uses
its kernel, and you need not build one.

\b
Examples:
  mcast kernel build                              use the distribution's linux-source package
  mcast kernel build --source linux-6.12.tar.xz   build an additional kernel
  mcast kernel list
"""


@click.group(name="kernel", cls=SuggestingGroup, help=_HELP)
def command() -> None:
    """Manage User-Mode Linux kernels."""


@command.command(name="build")
@click.option(
    "--source",
    type=click.Path(exists=True, path_type=Path),
    help="Kernel source archive or folder. Defaults to the newest source in /usr/src.",
)
@click.option(
    "--jobs", type=click.IntRange(1), help="Number of parallel compile jobs. Defaults to one per core."
)
@common.quiet_option()
def build(source: Path | None, jobs: int | None) -> ExitCode:
    """Build a kernel and store it in your cache. This takes about 20 CPU-minutes.

    If build tools or the kernel source are missing, the command names the packages to install.
    """
    began_s = time.monotonic()
    with ProgressLine() as line:
        kernel = building.build(source, jobs or cores(), line.set_activity)
    click.echo(f"built Linux {kernel.release} in {time.monotonic() - began_s:.0f} s: {kernel.path}")
    return ExitCode.PASSED


@command.command(name="list")
def show() -> ExitCode:
    """List the kernels in your cache and in the kernel wheel, newest first."""
    found = cache.kernels()
    if mismatch := cache.describe_mismatch():
        click.echo(f"note: {mismatch}", err=True)
    if not found:
        click.echo(f"no kernel is available; {cache.REMEDY}", err=True)
        return ExitCode.NOTHING
    for kernel in found:
        click.echo(f"{kernel.release}  {kernel.path}")
    return ExitCode.PASSED
