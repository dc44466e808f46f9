"""``mcast listen``: command line, output and exit codes.

Events are printed on stdout as they occur, followed by the summary. Progress goes to stderr. The command
sends no packets. It uses only the standard library, so that it runs on hosts with nothing else installed.
"""

from __future__ import annotations

import argparse
import gc
import json
import os
import re
import signal
import sys
from collections.abc import Iterator, Sequence
from difflib import get_close_matches
from ipaddress import ip_address
from pathlib import Path
from typing import NoReturn

from _mcast.errors import ExitCode, HarnessError
from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.listening import data, formatting
from _mcast.net.protocols.listening.events import Event
from _mcast.net.protocols.listening.listener import ALL_PROTOCOLS, Listener
from _mcast.net.protocols.listening.summary import ListenerSummary
from _mcast.net.sockets.interfaces import LocalInterface, interfaces
from _mcast.net.sockets.platform import require_linux
from _mcast.net.wire.membership import Address
from ..diagnosis.cause_types import Cause
from ..diagnosis.diagnose import diagnose
from ..diagnosis.listener_facts import facts_from_summary
from .listening import CaptureFile, ListenOptions, LiveInterface, Source
from .runner import write

DEFAULT_DURATION_S = 130.0
"""The default listening time, slightly longer than the query interval of 125 s (RFC 9776 section 8.2)."""
MAX_DURATION_S = 86400.0
MAX_CAUSES = 3
MAX_EVENTS = 10_000
"""The maximum number of events to print, so that a flood of forged reports cannot fill a disk."""

_DURATION = re.compile(r"([0-9]+(?:\.[0-9]+)?)(ms|s|m|h)")
_UNITS = {"ms": 0.001, "s": 1.0, "m": 60.0, "h": 3600.0}
_DESCRIPTION = """Monitor IGMP, MLD and multicast traffic on an interface. Report the querier, the members
of each group, and the groups that are flooded to this host. The command sends no packets and joins no
groups. It requires packet capture privileges (root or CAP_NET_RAW)."""
_EXAMPLES = """\
examples:
  mcast listen eth0                           listen for 130 s, just over the 125 s query interval
  mcast listen eth0 --count 1                 stop at the first query, or after 130 s
  mcast listen eth0 --for 10m --group 239.192.3.20
  mcast listen eth0 -4 --json | jq .querier_heard
  mcast listen --read switch-port.pcap        analyse a capture file (pcap, Ethernet)

exit codes:
  0  a querier was detected
  1  no querier was detected
  2  interrupted; the summary covers the time up to the interruption
  4  usage error or invalid capture file
  6  cannot listen on this host: capture privileges are missing, or the interface is down
"""


class UsageError(HarnessError):
    """Raised for an invalid command line. The message names the option."""

    exit_code = ExitCode.BAD_INPUT


class _Parser(argparse.ArgumentParser):
    def error(self, message: str) -> NoReturn:
        raise UsageError(f"{self.prog}: {message}; see {self.prog} --help for usage")


def main(arguments: Sequence[str] | None = None) -> int:
    """Run the command and return its exit code. ``arguments`` defaults to the process's arguments."""
    gc.enable()  # `mcast` disables it for short commands
    try:
        return run(parser().parse_args(arguments))
    except BrokenPipeError:  # the reader closed the pipe; avoid another error at exit
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
        return ExitCode.INTERRUPTED
    except SystemExit as ended:  # --help
        return ended.code if isinstance(ended.code, int) else ExitCode.PASSED
    except HarnessError as error:
        write(str(error), error=True)
        return error.exit_code


def run(options: argparse.Namespace) -> int:
    """Run the command with parsed options. Raises HarnessError."""
    source = _source(options)
    listener = Listener(own=source.own(), groups=options.groups, protocols=_protocols(options))
    printer = Printer(wants_json=options.json, verbose=options.verbose > 0)
    request = ListenOptions(for_s=options.for_s, count=options.count, progress=not options.quiet)
    before = signal.signal(signal.SIGTERM, signal.default_int_handler)  # like Ctrl-C: print the summary
    try:
        interrupted, summary = source.listen(listener, request, printer.event)
    finally:
        signal.signal(signal.SIGTERM, before)
    printer.finish(summary, source.name)
    if interrupted:
        return ExitCode.INTERRUPTED
    return ExitCode.PASSED if summary.saw_querier else ExitCode.FAILED


def _source(options: argparse.Namespace) -> Source:
    if options.read is not None:
        if options.interface is not None:
            raise UsageError(
                f"--read cannot be combined with an interface; remove the argument {options.interface}"
            )
        return CaptureFile(options.read)
    require_linux("listening on an interface", "capture with tcpdump or Wireshark, then use --read FILE")
    if options.interface is None:
        raise UsageError(f"specify an interface or --read FILE; {_list_interfaces(interfaces())}")
    every = interfaces()
    for interface in every:
        if interface.name == options.interface:
            return LiveInterface(interface, every)
    close = get_close_matches(options.interface, [candidate.name for candidate in every], n=1)
    hint = f'did you mean "{close[0]}"? ' if close else ""
    raise UsageError(f'unknown interface "{options.interface}"; {hint}{_list_interfaces(every)}')


def _list_interfaces(every: tuple[LocalInterface, ...]) -> str:
    return f"available interfaces: {', '.join(interface.name for interface in every)}"


def _protocols(options: argparse.Namespace) -> tuple[Dialect, ...]:
    """Return the membership protocols (IGMP, MLD) to listen for.

    The options ``-4`` and ``-6`` take precedence. Without them, the address families of the given groups
    decide. The default is both protocols.
    """
    if options.protocol is not None:
        other = [group for group in options.groups if Dialect.of(group) is not options.protocol]
        if other:
            raise UsageError(
                f"--group {other[0]} is not an {options.protocol.name} group; it does not match the "
                "selected IP version"
            )
        return (options.protocol,)
    named = {Dialect.of(group) for group in options.groups}
    return tuple(dialect for dialect in ALL_PROTOCOLS if dialect in named) or ALL_PROTOCOLS


class Printer:
    """Writes events and the summary to stdout."""

    def __init__(self, *, wants_json: bool, verbose: bool) -> None:
        self._wants_json = wants_json
        self._verbose = verbose
        self._events = 0

    def event(self, event: Event) -> None:
        """Write an event unless the output options filter it out."""
        if self._wants_json:
            if self._verbose and self._count_event():
                write(json.dumps(data.event_to_data(event)))
        elif (self._verbose or not formatting.is_routine(event)) and self._count_event():
            write(formatting.event_line(event))

    def finish(self, summary: ListenerSummary, where: str) -> None:
        """Print the summary of the listening session and the fault causes that match the observations."""
        causes = diagnose(facts_from_summary(summary, where))[:MAX_CAUSES]
        if self._wants_json:
            document = {
                "where": where,
                **data.summary_to_data(summary),
                "causes": [_as_data(cause) for cause in causes],
            }
            write(json.dumps(document))
        else:
            gap = ("",) if self._events else ()
            write("\n".join((*gap, *formatting.summary_lines(summary, where), *_cause_lines(causes))))

    def _count_event(self) -> bool:
        self._events += 1
        if self._events == MAX_EVENTS + 1:
            message = f"more than {MAX_EVENTS} events; further events appear only in the summary"
            write(message, error=True)
        return self._events <= MAX_EVENTS


def _as_data(cause: Cause) -> dict[str, object]:
    return {
        "cause": cause.key,
        "title": cause.title,
        "score": cause.score,
        "evidence": [evidence.text for evidence in cause.supports],
        "against": [evidence.text for evidence in cause.against],
        "remedy": cause.kind.remedy,
    }


def _cause_lines(causes: tuple[Cause, ...]) -> Iterator[str]:
    if causes:
        yield "possible causes if multicast is lost or flooded:"
    for cause in causes:
        yield f"    {cause.title}: {'; '.join(evidence.text for evidence in cause.supports)}"
        yield f"        fix: {cause.kind.remedy}"


# --- the command line -------------------------------------------------------------------------------------


def parser() -> argparse.ArgumentParser:
    """Build the argument parser."""
    parser = _Parser(
        prog="mcast listen",
        description=_DESCRIPTION,
        epilog=_EXAMPLES,
        formatter_class=argparse.RawDescriptionHelpFormatter,
        allow_abbrev=False,
    )
    parser.add_argument("interface", metavar="IFACE", nargs="?", help="the interface to listen on")
    parser.add_argument(
        "--for",
        "--duration",
        dest="for_s",
        metavar="DURATION",
        type=_duration,
        default=DEFAULT_DURATION_S,
        help="how long to listen, for example 250ms, 130s, 10m or 1h (default: 130s, maximum: 24h)",
    )
    parser.add_argument("--count", metavar="N", type=_count, help="stop after receiving N general queries")
    parser.add_argument(
        "--group",
        dest="groups",
        metavar="G",
        type=_group,
        action="append",
        default=[],
        help="show only this group and the queries that apply to it; can be repeated",
    )
    family = parser.add_mutually_exclusive_group()
    family.add_argument(
        "-4", dest="protocol", action="store_const", const=Dialect.IGMP, help="show only IPv4 (IGMP)"
    )
    family.add_argument(
        "-6", dest="protocol", action="store_const", const=Dialect.MLD, help="show only IPv6 (MLD)"
    )
    parser.add_argument(
        "--read",
        metavar="FILE",
        type=Path,
        help="read frames from a capture file (pcap, Ethernet) instead of an interface",
    )
    parser.add_argument(
        "--json",
        action="store_true",
        help="print the summary as a JSON object; with -v, also print one JSON line per event",
    )
    parser.add_argument(
        "-v",
        "--verbose",
        action="count",
        default=0,
        help="also show membership renewals and link-local groups",
    )
    parser.add_argument("-q", "--quiet", action="store_true", help="do not print progress on stderr")
    return parser


def _duration(text: str) -> float:
    match = _DURATION.fullmatch(text)
    if match is None:
        raise argparse.ArgumentTypeError(
            f'"{text[:40]}" is not a valid duration; use a value such as 250ms, 130s, 10m or 1h'
        )
    found = float(match[1]) * _UNITS[match[2]]
    if not 0 < found <= MAX_DURATION_S:
        raise argparse.ArgumentTypeError(
            f'"{text[:40]}" is out of range; the duration must be greater than 0 and at most 24h'
        )
    return found


def _count(text: str) -> int:
    if not re.fullmatch(r"[1-9][0-9]{0,8}", text):
        raise argparse.ArgumentTypeError(
            f'"{text[:40]}" is not a valid query count; use an integer of 1 or more'
        )
    return int(text)


def _group(text: str) -> Address:
    try:
        address = ip_address(text)
    except ValueError:
        raise argparse.ArgumentTypeError(f'"{text[:60]}" is not a valid IP address') from None
    if not address.is_multicast:
        groups = "use an address in 224.0.0.0/4 or ff00::/8"
        raise argparse.ArgumentTypeError(f"{address} is not a multicast group; {groups}")
    return address
