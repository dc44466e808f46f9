"""Parse the command line of omping 0.0.5, including its limits on values, which ``-F`` overrides.

All errors are collected and reported together. The address argument that belongs to an interface of this host
is the local address, and all other addresses are peers.
"""

from __future__ import annotations

import argparse
import math
import socket
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from difflib import get_close_matches
from enum import Enum
from ipaddress import IPv4Address, IPv6Address, ip_address
from typing import NoReturn, TypeVar

from _mcast.net.addresses import try_parse
from _mcast.net.protocols.probes.omping_config import (
    DEFAULT_HOPS,
    DEFAULT_PERIOD_S,
    DEFAULT_PORT,
    OmpingConfig,
    OmpingRole,
    Peer,
    TransportMethod,
)
from _mcast.net.sockets.groups import InterfaceSelector
from _mcast.net.sockets.local_addresses import OwnAddress
from _mcast.net.wire.membership import Address

_HELP = """Test unicast and multicast connectivity between hosts. Run it on every host with the same
list of addresses.

This command interoperates with omping 0.0.5 and uses the same output format. One of the addresses must
belong to this host. If it is the only address, only this host is tested. Each host reports the replies
that it received. The final lines give the probable cause of any loss; use -qq to omit them.
"""
_EXAMPLES = """examples:
  omping 10.0.0.1 10.0.0.2 10.0.0.3                     run on all three hosts, until Ctrl-C
  omping -c 10000 -i 0.001 -F -q 10.0.0.1 10.0.0.2      send a ten-second burst
  omping -c 600 -i 1 -q 10.0.0.1 10.0.0.2               run for ten minutes to detect membership expiry
  omping -m 239.192.1.1 -T 30 node1 node2               test a different group for 30 s
  omping -M ssm node1 node2                             use source-specific multicast
  omping -VV node1 node2                                print the version of each peer

Ctrl-C stops the test and prints the summary. A third Ctrl-C exits immediately.
SIGUSR1 prints the summary without stopping the test.

exit codes:
  0  the test finished, with or without loss
  1  usage error, or a socket could not be opened
  2  an error occurred while receiving
"""
_MIN_BUFFER_BYTES = 2048
_MAX_S = (2**31 - 1) / 1000
_COUNT_LIMIT = float(2**64 - 1)
_CHOICES = TypeVar("_CHOICES", bound=Enum)


class UsageError(Exception):
    """Raised for an invalid command line. The message contains one error per line.

    If ``usage`` is true, the usage text should be printed as well.
    """

    def __init__(self, problems: Sequence[str], *, usage: bool = True) -> None:
        super().__init__("\n".join(problems))
        self.usage = usage


@dataclass(frozen=True, slots=True, kw_only=True)
class Arguments:
    """A validated command line, before name resolution. ``version`` is 0 if no IP version was requested."""

    hosts: tuple[str, ...]
    version: int
    group: str | None
    port: int
    period_s: float
    count: int | None
    timeout_s: float | None
    hops: int
    mode: TransportMethod
    role: OmpingRole
    wait_s: float | None
    rate_s: float | None
    quiet: int
    averages: bool
    finds_duplicates: bool
    ends_alone: bool
    buffer: int | None
    verbose: bool
    json: bool
    shows_version: bool


class _Parser(argparse.ArgumentParser):
    def error(self, message: str) -> NoReturn:
        raise UsageError([message])


def parser() -> argparse.ArgumentParser:
    """Return the parser for the option syntax. ``parse_arguments`` validates the values."""
    made = _Parser(
        prog="omping",
        description=_HELP,
        epilog=_EXAMPLES,
        formatter_class=argparse.RawDescriptionHelpFormatter,
        allow_abbrev=False,
    )
    add = made.add_argument
    add("hosts", nargs="*", metavar="ADDRESS", help="addresses or names of all hosts, including this host")
    add("-4", dest="v4", action="store_true", help="use IPv4")
    add("-6", dest="v6", action="store_true", help="use IPv6")
    add(
        "-c",
        dest="count",
        metavar="N",
        help="number of queries to send to each peer; no queries are sent to a peer that never responds",
    )
    add(
        "-i",
        dest="period",
        metavar="S",
        help="interval between queries in seconds (default: 1; less than 1 requires -F, and 0 requires -FF)",
    )
    add(
        "-T",
        dest="timeout",
        metavar="S",
        help="exit after S seconds, regardless of how many replies were received",
    )
    add(
        "-M",
        dest="mode",
        metavar="MODE",
        help="transport: asm (any-source multicast), ssm (source-specific multicast) or ipbc (broadcast)",
    )
    add(
        "-m",
        dest="group",
        metavar="GROUP",
        help="multicast group (default: 232.43.211.234, or ff3e::4321:1234 for IPv6)",
    )
    add(
        "-p",
        dest="port",
        metavar="PORT",
        help="UDP port, which must be the same on all hosts (default: 4321)",
    )
    add(
        "-t",
        dest="hops",
        metavar="TTL",
        help="TTL of outgoing packets (default: 64; a lower value requires -F)",
    )
    add(
        "-O",
        dest="role",
        metavar="ROLE",
        help="operating mode: normal, or client (send queries but do not reply to them)",
    )
    add(
        "-q",
        dest="quiet",
        action="count",
        default=0,
        help="do not print a line for each reply; with -qq, print only the summary",
    )
    add(
        "-C",
        dest="averages",
        action="store_true",
        help="print the mean round-trip time and the loss with each reply",
    )
    add("-D", dest="duplicates", action="store_true", help="disable duplicate detection")
    add("-E", dest="stays", action="store_true", help="keep running after all peers have finished")
    add(
        "-F",
        dest="force",
        action="count",
        default=0,
        help="allow option values that are not recommended; use -FF to allow -i 0",
    )
    add(
        "-r",
        dest="rate",
        metavar="S",
        help="reply to each peer at most once every S seconds (default: same as -i; 0 disables the limit)",
    )
    add(
        "-w",
        dest="wait",
        metavar="S",
        help="before exiting, keep sending stop messages to peers for S seconds (-1: until Ctrl-C)",
    )
    add("-R", dest="receive", metavar="BYTES", help="socket receive buffer size in bytes (minimum: 2048)")
    add(
        "-S",
        dest="send",
        metavar="BYTES",
        help="socket send buffer size in bytes; the larger of -R and -S is used for both buffers",
    )
    add(
        "-V",
        dest="versions",
        action="count",
        default=0,
        help="print the version; with -VV, print the version of each peer",
    )
    add(
        "-v", dest="verbose", action="count", default=0, help="print more detailed messages on standard error"
    )
    add(
        "--json",
        action="store_true",
        help="print the result as a JSON object on exit, and send the text output to standard error",
    )
    return made


def parse_arguments(words: Sequence[str]) -> Arguments:
    """Parse a command line. Raises UsageError with all errors. Exits for ``--help``, as argparse does."""
    found = parser().parse_intermixed_args(_join_negative_wait(words))
    errors = list[str]()
    read = _OptionParser(found, errors)
    period_s = read.seconds("period", "-i", DEFAULT_PERIOD_S)
    hops = read.whole("hops", "-t", 1, 255) or DEFAULT_HOPS
    if not found.force and period_s < DEFAULT_PERIOD_S:
        errors.append(f"-i {found.period}: an interval below 1 s requires -F")
    elif found.force == 1 and period_s == 0:
        errors.append(f"-i {found.period}: an interval below 1 ms requires -FF")
    if not found.force and hops < DEFAULT_HOPS:
        errors.append(f"-t {hops}: a TTL below {DEFAULT_HOPS} requires -F")
    mode = read.choice("mode", "-M", TransportMethod, TransportMethod.ASM)
    if found.v4 and found.v6:
        errors.append("-4 and -6 are mutually exclusive")
    if mode is TransportMethod.IPBC and found.v6:
        errors.append("-M ipbc cannot be used with -6, because IPv6 has no broadcast")
    if not found.hosts and found.versions != 1:
        errors.append("no address specified; at least the address of this host is required")
    role = read.choice("role", "-O", OmpingRole, OmpingRole.NORMAL)
    made = Arguments(
        hosts=tuple(found.hosts),
        version=6 if found.v6 else 4 if found.v4 or mode is TransportMethod.IPBC else 0,
        group=found.group,
        port=read.whole("port", "-p", 1, 65535) or DEFAULT_PORT,
        period_s=period_s,
        count=read.count(),
        timeout_s=read.seconds("timeout", "-T", 0.0) or None,
        hops=hops,
        mode=mode,
        role=OmpingRole.VERSIONS if found.versions > 1 else role,
        wait_s=read.wait(),
        rate_s=None if found.rate is None else read.seconds("rate", "-r", 0.0),
        quiet=found.quiet,
        averages=found.averages,
        finds_duplicates=not found.duplicates,
        ends_alone=not found.stays,
        buffer=max(read.buffer("receive", "-R"), read.buffer("send", "-S")) or None,
        verbose=found.verbose > 0,
        json=found.json,
        shows_version=found.versions == 1,
    )
    if errors:
        raise UsageError(errors)
    return made


def _join_negative_wait(words: Sequence[str]) -> list[str]:
    """Merge the ``-w`` option and a following negative value into one argument.

    Because the options -4 and -6 exist, argparse would otherwise parse the negative value as an option.
    """
    joined = list[str]()
    for word in words:
        if joined and joined[-1] == "-w" and word.startswith("-"):
            joined[-1] += word
        else:
            joined.append(word)
    return joined


class _OptionParser:
    """Parses option values and collects the errors."""

    def __init__(self, found: argparse.Namespace, errors: list[str]) -> None:
        self._found = found
        self._errors = errors

    def _number(self, name: str, option: str, fits: Callable[[float], bool], wanted: str) -> float | None:
        text = getattr(self._found, name)
        if text is None:
            return None
        number = try_parse(float, text)
        if number is not None and not math.isnan(number) and fits(number):
            return number
        self._errors.append(f"{option} {text}: expected {wanted}")
        return None

    def seconds(self, name: str, option: str, default: float) -> float:
        """Parse a number of seconds, truncated to milliseconds."""
        number = self._number(name, option, lambda value: 0 <= value <= _MAX_S, "a number of seconds")
        return default if number is None else math.floor(number * 1000) / 1000

    def wait(self) -> float | None:
        """Parse the value of the ``-w`` option.

        Return infinity if omping should wait until it is interrupted.
        """
        if self._found.wait == "-1":
            return math.inf
        return None if self._found.wait is None else self.seconds("wait", "-w", 0.0)

    def whole(self, name: str, option: str, least: int, most: int) -> int | None:
        """Parse an integer within a range."""
        number = self._number(
            name,
            option,
            lambda value: least <= value <= most and value == int(value),
            f"an integer from {least} to {most}",
        )
        return None if number is None else int(number)

    def count(self) -> int | None:
        """Parse the request count of the ``-c`` option, which may use scientific notation such as 1e4."""
        number = self._number("count", "-c", lambda value: 1 <= value < _COUNT_LIMIT, "a count of at least 1")
        return None if number is None else int(number)

    def buffer(self, name: str, option: str) -> int:
        """Parse a buffer size. Return 0 if none was given."""
        return self.whole(name, option, _MIN_BUFFER_BYTES, 2**31 - 1) or 0

    def choice(self, name: str, option: str, choices: type[_CHOICES], default: _CHOICES) -> _CHOICES:
        """Parse an option whose value must be a member of an enum.

        ``OmpingRole.VERSIONS`` is not accepted as a value.
        """
        text = getattr(self._found, name)
        words = {str(choice.value): choice for choice in choices if choice is not OmpingRole.VERSIONS}
        if text is None or text in words:
            return default if text is None else words[text]
        close = get_close_matches(text, words, n=1)
        hint = f"; did you mean {close[0]}?" if close else ""
        self._errors.append(f"{option} {text}: expected one of {', '.join(words)}{hint}")
        return default


# --- address resolution -------------------------------------------------------------------------------------


def build_config(
    asked: Arguments, own: Sequence[OwnAddress], pid: int
) -> tuple[OmpingConfig, InterfaceSelector]:
    """Build the omping configuration from the command line, and return it with the interface to use.

    The function resolves the host names and identifies the local address. Raises UsageError if a name is
    unknown, the addresses are incompatible, or no address is local.
    """
    found = [(name, _resolve(name, asked.version)) for name in asked.hosts]
    version = asked.version or _version(asked.group, found, own)
    peers = dict[Address, Peer]()
    for name, addresses in found:
        address = next((address for address in addresses if address.version == version), None)
        if address is None:
            raise UsageError([f"{name} has no IPv{version} address"], usage=False)
        if address.is_loopback:
            raise UsageError([f"{name} is a loopback address, which cannot be tested"], usage=False)
        peers.setdefault(address, Peer(name=name, address=address))
    local = next(
        (own_address for address in peers for own_address in own if own_address.address == address), None
    )
    if local is None:
        raise UsageError(["none of the specified addresses belongs to this host"], usage=False)
    others = tuple(peer for peer in peers.values() if peer.address != local.address)
    config = OmpingConfig(
        local=local.address,
        peers=others or tuple(peers.values()),
        group=_group(asked, version, local),
        port=asked.port,
        period_s=asked.period_s,
        count=asked.count,
        timeout_s=asked.timeout_s,
        hops=asked.hops,
        mode=asked.mode,
        role=asked.role,
        wait_s=asked.wait_s,
        rate_s=asked.rate_s,
        quiet=asked.quiet,
        averages=asked.averages,
        finds_duplicates=asked.finds_duplicates,
        ends_alone=asked.ends_alone,
        verbose=asked.verbose,
        buffer=asked.buffer,
        pid=pid,
    )
    return config, InterfaceSelector(index=local.index, address=local.address)


def _resolve(name: str, version: int) -> tuple[Address, ...]:
    family = {4: socket.AF_INET, 6: socket.AF_INET6}.get(version, socket.AF_UNSPEC)
    try:
        found = socket.getaddrinfo(name, None, family, socket.SOCK_DGRAM)
    except OSError as error:
        raise UsageError([f"{name}: {error.strerror or error}"], usage=False) from error
    return tuple(ip_address(str(entry[4][0]).partition("%")[0]) for entry in found)


def _version(
    group: str | None, found: Sequence[tuple[str, tuple[Address, ...]]], own: Sequence[OwnAddress]
) -> int:
    """Return the IP version that omping should use.

    This is the version of the multicast group or, if no group is given, a version that all hosts support. If
    both versions are possible, IPv6 is preferred when this host supports it, as in the original omping.
    """
    if group is not None:
        return _read_address(group).version
    common = [
        version
        for version in (6, 4)
        if all(any(address.version == version for address in addresses) for _, addresses in found)
    ]
    here = {own_address.address for own_address in own}
    reachable = [
        version
        for version in common
        if any(
            address in here for _, addresses in found for address in addresses if address.version == version
        )
    ]
    if not common:
        raise UsageError(["the addresses must be either all IPv4 or all IPv6"], usage=False)
    return (reachable or common)[0]


def _group(args: Arguments, version: int, local: OwnAddress) -> Address | None:
    group = None if args.group is None else _read_address(args.group)
    if args.mode is TransportMethod.IPBC:
        if local.broadcast is None:
            raise UsageError(
                [f"the interface with address {local.address} has no broadcast address"], usage=False
            )
        if group not in (None, local.broadcast):
            raise UsageError([f"-m {group}: expected this host's broadcast address, {local.broadcast}"])
        return local.broadcast
    if group is not None and not group.is_multicast:
        raise UsageError([f"-m {group}: not a multicast address"], usage=False)
    if group is not None and group.version != version:
        raise UsageError(
            [f"-m {group}: expected an IPv{version} address to match the selected IP version"], usage=False
        )
    return group


def _read_address(text: str) -> IPv4Address | IPv6Address:
    try:
        return ip_address(text)
    except ValueError as error:
        raise UsageError([f"-m {text}: not a valid IP address"]) from error
