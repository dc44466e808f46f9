"""``mcast capture``: print or save the traffic on an interface of a persistent lab."""

import os
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from typing import BinaryIO

import click

from _mcast.engine.control import capturing, client, local_exec
from _mcast.errors import HostError, write_error
from _mcast.files import replacing
from _mcast.net.wire.pcap import SIGNATURE
from _mcast.output import OutputKind, check_output
from ..shared.common import as_bad_parameter
from ..shared.lab_options import lab_option

_EXAMPLES = """Capture traffic in both directions on a node's interface or a switch port, until you press
Ctrl-C.

\b
Examples:
  mcast capture n1                                       print tcpdump-style lines
  mcast capture sw1:p3 --write port.pcap
  mcast capture sw1:p3 --write - | wireshark -k -i -
"""
_KIND = OutputKind(name="packet capture written by mcast", starts=(SIGNATURE,), checksum_line=b"")
_PCAP_HEADER_SIZE = 24


@click.command(name="capture", help=_EXAMPLES)
@lab_option
@click.argument("place", metavar="NODE|SWITCH:PORT")
@click.option("-w", "--write", metavar="FILE", help="Write a pcap file. Use - for standard output.")
@click.option("-c", "--count", type=click.IntRange(1), help="Stop after this many frames.")
def command(lab: str | None, place: str, write: str | None, count: int | None) -> None:
    """Capture traffic. Exit with 0 if the capture was ended by Ctrl-C rather than by an error."""
    device, port, namespaces = client.resolve_capture_point(client.select_lab(lab), place)
    act = partial(capturing.capture_for_user, device, port, count, pcap=write is not None)
    if write == "-" and sys.stdout.isatty():
        raise click.BadParameter(
            "cannot write binary capture data to a terminal; pipe it into a program or specify a file",
            param_hint="--write",
        )
    if write is None or write == "-":
        raise SystemExit(local_exec.run(namespaces, act))
    raise SystemExit(_capture_to(Path(write), partial(local_exec.run, namespaces, act)))


def _capture_to(path: Path, capture: Callable[[], int]) -> int:
    """Run a capture with a file as its standard output, and return its exit code. Raises BadParameter.

    A new file grows while the capture runs. An existing file is replaced when the capture ends, unless the
    capture failed before it wrote a frame.
    """
    with as_bad_parameter(HostError, "--write"):
        check_output(path, _KIND, option="--write")
    try:
        is_new = not path.exists()
        with path.open("wb") if is_new else replacing(path) as file:
            with _as_stdout(file):
                code = capture()
            if code != 0 and not is_new and os.fstat(file.fileno()).st_size <= _PCAP_HEADER_SIZE:
                raise SystemExit(code)
        if code != 0 and is_new and path.stat().st_size < _PCAP_HEADER_SIZE:
            path.unlink()
    except OSError as error:
        raise click.BadParameter(str(write_error(path, error, option="")), param_hint="--write") from error
    return code


@contextmanager
def _as_stdout(file: BinaryIO) -> Iterator[None]:
    before = os.dup(1)
    os.dup2(file.fileno(), 1)
    try:
        yield
    finally:
        os.dup2(before, 1)
        os.close(before)
