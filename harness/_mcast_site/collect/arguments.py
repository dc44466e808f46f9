"""The command line of ``mcast collect``."""

from __future__ import annotations

import argparse
import re
import shlex
from collections.abc import Sequence
from pathlib import Path
from typing import NoReturn

from _mcast.errors import ArgumentError
from _mcast.platform_names import resolve_platform
from .switches import SWITCHES

DEFAULT_TIMEOUT_S = 300.0
_MAX_NODES = 128
_MAX_LOG_MB = 32
_UNITS_S = {"s": 1, "m": 60, "h": 3600, "d": 86400}
_DESCRIPTION = """\
Collect the network state, cluster status and recent logs of a node into an archive for mcast diagnose.

The command changes nothing on the node, removes passwords and keys, and lists whatever it could not
read. Run it as root to include the firewall, the cluster status and the logs. With --ssh, it collects
from several nodes at once. These nodes need only Python 3.6 or newer, and nothing is stored on them."""
_EXAMPLES = """\
examples:
  mcast collect                                   collect from this node
  mcast collect --ssh root@n1 root@n2 root@n3 -o case/
  mcast collect --ssh n1 n2 n3 --sudo --since 30d
  mcast collect --ssh n1 n2 n3 --listen --omping  also test multicast between the nodes
  mcast collect --ssh n1 n2 --ssh-command 'ssh -J bastion -p 2222'
  mcast collect --switch cisco-ios                print the commands to run on a switch

exit codes:
  0  an archive was written for every node, and its path was printed
  1  at least one node has no archive, or its connection was lost
  2  interrupted
  4  usage error
  6  this host is not Linux, has no ssh, or cannot write the archive
"""


class _Parser(argparse.ArgumentParser):
    def error(self, message: str) -> NoReturn:
        raise ArgumentError("arguments", f"{self.prog}: {message}; see {self.prog} --help for usage")


def parse_arguments(words: Sequence[str] | None) -> argparse.Namespace:
    """Parse and check the command line. Raises ArgumentError, and SystemExit after printing the help."""
    parser = _build_parser()
    arguments = parser.parse_args(words)
    arguments.ssh = list(dict.fromkeys(arguments.ssh))
    if len(arguments.ssh) > _MAX_NODES:
        parser.error(f"--ssh accepts at most {_MAX_NODES} nodes")
    if arguments.switch and (arguments.ssh or arguments.listen_s or arguments.omping_s):
        parser.error("--switch only prints commands and cannot be combined with --ssh or a probe")
    if arguments.ssh and arguments.name:
        parser.error("--name cannot be combined with --ssh")
    for option in ("sudo", "ssh_command", "timeout_s"):
        if getattr(arguments, option) and not arguments.ssh:
            parser.error(f"--{option.removesuffix('_s').replace('_', '-')} requires --ssh")
    if arguments.interfaces and not arguments.listen_s:
        parser.error("--interface requires --listen")
    arguments.ssh_command = arguments.ssh_command or ["ssh"]
    return arguments


def _build_parser() -> argparse.ArgumentParser:
    parser = _Parser(
        prog="mcast collect",
        description=_DESCRIPTION,
        epilog=_EXAMPLES,
        formatter_class=argparse.RawDescriptionHelpFormatter,
        allow_abbrev=False,
    )
    parser.add_argument(
        "-o",
        "--output",
        dest="folder",
        metavar="DIR",
        type=Path,
        default=Path(),
        help="the folder for the archives (default: the current folder)",
    )
    parser.add_argument(
        "--since",
        dest="since_s",
        metavar="DURATION",
        type=_duration,
        default="7d",
        help="the period that the logs cover, for example 90m, 12h or 30d (default: 7d)",
    )
    parser.add_argument(
        "--max-log-size",
        dest="max_log_mb",
        metavar="MB",
        type=_megabytes,
        default=8,
        help=f"keep the most recent MB megabytes of each log (default: 8, maximum: {_MAX_LOG_MB})",
    )
    parser.add_argument("--name", type=_host, help="the node's name in the archive (default: its host name)")
    parser.add_argument("-q", "--quiet", action="store_true", help="do not print progress on stderr")
    parser.add_argument(
        "--switch",
        "--platform",
        metavar="PLATFORM",
        choices=SWITCHES,
        type=lambda name: resolve_platform(name, SWITCHES),
        help=f"collect nothing, and print the commands to run on a switch: {', '.join(SWITCHES)}",
    )
    _add_remote_options(parser)
    _add_probe_options(parser)
    return parser


def _add_remote_options(parser: argparse.ArgumentParser) -> None:
    group = parser.add_argument_group("other nodes")
    group.add_argument(
        "--ssh",
        metavar="NODE",
        nargs="+",
        action="extend",
        type=_host,
        default=[],
        help="collect from these nodes instead of this host; each is HOST, USER@HOST or an SSH alias",
    )
    group.add_argument("--sudo", action="store_true", help="use sudo on the nodes; it must need no password")
    group.add_argument(
        "--ssh-command",
        metavar="COMMAND",
        type=_command,
        help="the SSH client and its options (default: ssh)",
    )
    group.add_argument(
        "--timeout",
        dest="timeout_s",
        metavar="DURATION",
        type=_duration,
        help="the time limit for each node (default: 5m plus the duration of the probes)",
    )


def _add_probe_options(parser: argparse.ArgumentParser) -> None:
    group = parser.add_argument_group("probes (these need Python 3.11 or newer on the node)")
    group.add_argument(
        "--listen",
        dest="listen_s",
        metavar="DURATION",
        nargs="?",
        type=_probe_duration,
        const=130,
        default=0,
        help="add a passive summary of queries, reports and multicast traffic on the cluster's interfaces, "
        "without payloads (default: 130s)",
    )
    group.add_argument(
        "--interface",
        dest="interfaces",
        metavar="IFACE",
        action="append",
        type=_host,
        default=[],
        help="listen on this interface instead; can be repeated",
    )
    group.add_argument(
        "--omping",
        dest="omping_s",
        metavar="DURATION",
        nargs="?",
        type=_probe_duration,
        const=600,
        default=0,
        help="add an omping run between the --ssh nodes, or else between the nodes in corosync.conf, which "
        "must all run it at once; this sends packets (default: 10m, which detects a missing querier)",
    )


def _duration(text: str) -> float:
    match = re.fullmatch(r"([0-9]{1,6}(?:\.[0-9]{1,3})?)([smhd])", text)
    seconds = float(match[1]) * _UNITS_S[match[2]] if match else 0.0
    if not 0 < seconds <= 3650 * _UNITS_S["d"]:
        raise argparse.ArgumentTypeError(
            f'"{text[:40]}" is not a valid duration; use a value such as 30s, 10m, 12h or 7d'
        )
    return seconds


def _probe_duration(text: str) -> float:
    seconds = _duration(text)
    if seconds > _UNITS_S["d"]:
        raise argparse.ArgumentTypeError(f'"{text}" is too long; a probe can run for at most 24h')
    return seconds


def _megabytes(text: str) -> int:
    if not re.fullmatch(r"[0-9]{1,3}", text) or not 1 <= int(text) <= _MAX_LOG_MB:
        raise argparse.ArgumentTypeError(f'"{text[:40]}" is not an integer from 1 to {_MAX_LOG_MB}')
    return int(text)


def _host(text: str) -> str:
    """Validate an SSH destination, so that it cannot be interpreted as an option or as shell syntax."""
    if not re.fullmatch(r"[\w\[][\w.:%@/\[\]+-]{0,254}", text) or "@-" in text:
        raise argparse.ArgumentTypeError(f"{text[:60]!r} is not a valid name")
    return text


def _command(text: str) -> list[str]:
    try:
        words = shlex.split(text)
    except ValueError as error:
        raise argparse.ArgumentTypeError(f"the command is not valid: {error}") from None
    if not words or words[0].startswith("-"):
        raise argparse.ArgumentTypeError("the command must start with a program, as in 'ssh -p 2222'")
    return words
