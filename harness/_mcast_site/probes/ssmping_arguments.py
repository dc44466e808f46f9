"""Parse the command lines of ssmpingd, ssmping, asmping and mcfirst.

The options are those of ssmping 0.9.1, plus ``--json``. All errors are reported together. Addresses may be
given as names and in any order, since the group is recognised by its multicast address.
"""

from __future__ import annotations

import argparse
import socket
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from difflib import get_close_matches
from ipaddress import ip_address
from typing import NoReturn

import multicast_harness
from _mcast.net.sockets.groups import InterfaceSelector, sockaddr
from _mcast.net.wire.membership import Address
from _mcast.net.wire.ssmping import MAX_SIZE, SERVER_VERSION

EXIT_ERROR = 1
_FAMILIES = {None: socket.AF_UNSPEC, 4: socket.AF_INET, 6: socket.AF_INET6}
_MAX_PORT = 65535


class CommandError(Exception):
    """Raised when a probe tool cannot start. The message contains one error per line.

    If ``usage`` is not empty, that text is printed after the errors.
    """

    def __init__(self, *problems: str, usage: str = "") -> None:
        super().__init__("\n".join(problems))
        self.usage = usage


@dataclass(frozen=True, slots=True, kw_only=True)
class HostAddress:
    """An address and its interface index. The index is 0 unless a scope is given, as in ``fe80::1%eth0``."""

    address: Address
    index: int = 0


@dataclass(frozen=True, slots=True, kw_only=True)
class Arguments:
    """A validated command line of an ssmping tool, before name resolution.

    Options that the tool does not support are None.
    """

    names: tuple[str, ...]
    version: int | None
    via: InterfaceSelector
    count: int | None
    size: int | None
    time_s: float | None
    port: int | None
    wants_version: bool
    rates_only: bool
    json: bool


@dataclass(frozen=True, slots=True, kw_only=True)
class CommandSyntax:
    """The syntax of a tool's command line: its getopt option letters, positional arguments and help."""

    tool: str
    options: str
    usages: tuple[str, ...]
    names: tuple[int, ...]
    """The allowed numbers of positional arguments."""
    about: str
    examples: str


_JSON = "[ --json ]"
_PING_OPTIONS = "[ -46v ] [ -I interface ] [ -c count ] [ -s size ]"
_FIRST_OPTIONS = "[ -46vr ] [ -I interface ] [ -c count ] [ -t time ]"
_SERVER_NOTE = "The destination must be running ssmpingd (either the original or mcast ssmpingd)."
_PING_CODES = (
    "exit codes:\n"
    "  0  a multicast reply was received\n"
    "  1  no multicast reply was received, the arguments are invalid, or a socket could not be opened"
)

SSMPINGD = CommandSyntax(
    tool="ssmpingd",
    options="",
    usages=(_JSON,),
    names=(0,),
    about="Reply to ssmping and asmping requests on UDP port 4321 of all addresses, until Ctrl-C.\n\n"
    "A reply is larger than its request only if the client uses -s or -v. Such replies are limited to\n"
    "one per second for each client, and to one megabyte per second in total.",
    examples="examples:\n"
    "  ssmpingd                                  run on host A\n"
    "  asmping 224.0.2.1 ip_of_A                 then run on host B\n\n"
    "exit codes:\n  0  interrupted\n  1  usage error, or the port is already in use",
)
SSMPING = CommandSyntax(
    tool="ssmping",
    options="46vIcs",
    usages=(f"{_PING_OPTIONS} {_JSON} destination",),
    names=(1,),
    about="Ping a host once per second. The host replies by unicast and by source-specific multicast.\n"
    f"{_SERVER_NOTE}",
    examples="examples:\n"
    "  ssmping 10.0.0.1                          run until Ctrl-C\n"
    "  ssmping -c 10 --json node1\n"
    "  ssmping -I eth1 -s 1000 10.0.0.1          join on eth1 and request 1000-byte replies\n\n"
    f"{_PING_CODES}",
)
ASMPING = CommandSyntax(
    tool="asmping",
    options="46vIcs",
    usages=(f"{_PING_OPTIONS} {_JSON} group destination", f"{_PING_OPTIONS} {_JSON} destination group"),
    names=(2,),
    about=f"Ping a host once per second. The host replies by unicast and by any-source multicast.\n"
    f"{_SERVER_NOTE}\n"
    "The last octet of the group is replaced with 234 (for IPv6, the last 32 bits with 4321:1234).",
    examples="examples:\n"
    "  asmping 224.0.2.1 10.0.0.1                run until Ctrl-C\n"
    "  asmping -c 300 239.192.1.1 node1          run for five minutes, so that most memberships expire\n"
    "  asmping -6 -I eth0 ff15::1 node1\n\n"
    f"{_PING_CODES}",
)
MCFIRST = CommandSyntax(
    tool="mcfirst",
    options="46vrIct",
    usages=(f"{_FIRST_OPTIONS} {_JSON} [source] group port", f"{_FIRST_OPTIONS} {_JSON} group [source] port"),
    names=(2, 3),
    about="Join a multicast group and print the datagrams received. No datagrams are sent.\n"
    "Unless -c or -t is given, mcfirst exits after the first datagram.",
    examples="examples:\n"
    "  mcfirst 239.192.3.20 5405                 wait indefinitely for the first datagram\n"
    "  mcfirst -t 5 239.192.3.20 5405            print all datagrams for 5 s\n"
    "  mcfirst -r -c 1000 239.192.3.20 10.0.0.1 5405   join one source and print only the rates\n\n"
    "exit codes:\n"
    "  0  a datagram was received\n"
    "  1  no datagram was received, the arguments are invalid, or a socket could not be opened",
)


class _Parser(argparse.ArgumentParser):
    def __init__(self, form: CommandSyntax) -> None:
        super().__init__(
            prog=form.tool,
            usage="\n       ".join(f"{form.tool} {usage}" for usage in form.usages),
            description=form.about,
            epilog=form.examples,
            formatter_class=argparse.RawDescriptionHelpFormatter,
            allow_abbrev=False,
        )

    def error(self, message: str) -> NoReturn:
        raise CommandError(message)


_OPTIONS = {
    "4": {"action": "store_true", "help": "use IPv4"},
    "6": {"action": "store_true", "help": "use IPv6"},
    "v": {"action": "store_true", "help": "request the server's version (has no effect in mcfirst)"},
    "r": {"action": "store_true", "help": "print only the rates, not a line for each datagram"},
    "I": {"metavar": "interface", "help": "the interface on which to join the group"},
    "c": {
        "metavar": "count",
        "help": "exit after sending this many requests (mcfirst: after receiving this many datagrams)",
    },
    "s": {"metavar": "size", "help": "size of the replies in bytes"},
    "t": {"metavar": "time", "help": "exit after this many seconds"},
}


def _parser(form: CommandSyntax) -> argparse.ArgumentParser:
    made = _Parser(form)
    made.add_argument("names", nargs="*", help=argparse.SUPPRESS)
    for letter, settings in _OPTIONS.items():
        if letter in form.options:
            made.add_argument(f"-{letter}", dest=letter, **settings)  # type: ignore[arg-type]
    made.add_argument(
        "--json",
        action="store_true",
        help="print the result as a JSON object, and send the text output to standard error",
    )
    return made


def usage(form: CommandSyntax) -> str:
    """Return the usage text in the format of ssmping."""
    version = SERVER_VERSION.decode().partition(" [")[0]
    head = f"{form.tool} version {version} (implemented by mcast {multicast_harness.__version__})"
    return "\n".join((head, "", "Usage:", "\nor\n".join(f"{form.tool} {usage}" for usage in form.usages)))


def parse_arguments(form: CommandSyntax, words: Sequence[str]) -> Arguments:
    """Parse a command line. Raises CommandError with all errors. Exits for ``--help``, as argparse does."""
    parser = _parser(form)
    try:
        found, unknown = parser.parse_known_intermixed_args(list(words))
    except CommandError as error:
        raise CommandError(str(error), usage=usage(form)) from None
    known = ["--json", "--help", *(f"-{letter}" for letter in form.options)]
    errors = [_unknown(word, known) for word in unknown]
    names = list[str](found.names)
    if len(names) not in form.names and not unknown:
        wanted = " or ".join(map(str, form.names))
        errors.append(f"expected {wanted} {'argument' if wanted == '1' else 'arguments'}, got {len(names)}")
    given = vars(found)
    count = _positive(given.get("c"), "Count must be positive", errors)
    size = _positive(given.get("s"), "Invalid size", errors, most=MAX_SIZE)
    time_s = _positive(given.get("t"), "Invalid time to run", errors)
    port = None
    if form is MCFIRST and len(names) in form.names:
        port = _port(names.pop(), errors)
    index = _index(given.get("I"), errors)
    if errors:
        raise CommandError(*errors, usage=usage(form))
    return Arguments(
        names=tuple(names),
        version=6 if given.get("6") else 4 if given.get("4") else None,
        via=InterfaceSelector(index=index),
        count=count,
        size=size,
        time_s=None if time_s is None else float(time_s),
        port=port,
        wants_version=given.get("v", False),
        rates_only=given.get("r", False),
        json=found.json,
    )


def _unknown(word: str, known: Sequence[str]) -> str:
    close = get_close_matches(word, known, n=1)
    return f"unknown option {word}{f'; did you mean {close[0]}?' if close else ''}"


def _positive(text: str | None, message: str, errors: list[str], most: int | None = None) -> int | None:
    if text is None:
        return None
    if not text.isascii() or not text.isdigit() or int(text) == 0 or (most is not None and int(text) > most):
        errors.append(f"{message}: {text}" if most is None else f"{message}: {text} (1 to {most})")
        return None
    return int(text)


def _port(text: str, errors: list[str]) -> int | None:
    try:
        port = int(text) if text.isdigit() else socket.getservbyname(text, "udp")
    except OSError:
        port = 0
    if not 0 < port <= _MAX_PORT:
        errors.append(f"invalid port {text}: expected a number from 1 to {_MAX_PORT} or a UDP service name")
        return None
    return port


def _index(name: str | None, errors: list[str]) -> int:
    if name is None:
        return 0
    try:
        return socket.if_nametoindex(name)
    except OSError:
        have = [interface for _, interface in socket.if_nameindex()]
        close = get_close_matches(name, have, n=1) or have
        errors.append(f"Unknown interface {name}; available interfaces include {', '.join(close)}")
        return 0


# --- addresses --------------------------------------------------------------------------------------------


def resolve_host(name: str, version: int | None) -> HostAddress:
    """Resolve a host. Raises CommandError if the lookup fails or the address is multicast."""
    host = next(_lookup(name, version))
    if host.address.is_multicast:
        raise CommandError("Argument must be a unicast address", f"Failed to create socket for {name}")
    return host


def resolve_group(name: str, version: int | None) -> Address:
    """Resolve a group. Raises CommandError if the lookup fails or the address is unicast."""
    found = next(_lookup(name, version))
    if not found.address.is_multicast:
        raise CommandError("Argument must be a multicast address", f"Failed to create socket for {name}")
    return found.address


def resolve_host_and_group(names: Sequence[str], version: int | None) -> tuple[HostAddress, Address]:
    """Resolve a host and a group of the same IP version, given in either order. Raises CommandError."""
    first, second = names
    problem: CommandError | None = None
    for candidate in _lookup(first, version):
        try:
            other = next(_lookup(second, candidate.address.version))
        except CommandError as error:
            problem = error
            continue
        if candidate.address.is_multicast == other.address.is_multicast:
            kind = "multicast" if candidate.address.is_multicast else "unicast"
            both = f"Both addresses cannot be {kind} addresses"
            raise CommandError(both, f"Failed to create socket for {first} {second}")
        return (other, candidate.address) if candidate.address.is_multicast else (candidate, other.address)
    assert problem is not None, "a successful lookup returns at least one address"
    raise problem


def _lookup(name: str, version: int | None) -> Iterator[HostAddress]:
    """Yield the addresses of a name in order of preference. Raises CommandError if there are none."""
    try:
        found = socket.getaddrinfo(name, None, _FAMILIES[version], socket.SOCK_DGRAM)
    except (OSError, UnicodeError) as error:
        reason = error.strerror if isinstance(error, OSError) else "invalid host name"
        of = "" if version is None else f" (IPv{version})"
        problem = f"getaddrinfo failed: {reason}"
        raise CommandError(problem, f"Failed to create socket for {name}{of}") from None
    for _, _, _, _, address in found:
        yield HostAddress(
            address=ip_address(str(address[0]).partition("%")[0]),
            index=int(address[3]) if len(address) == 4 else 0,
        )


def source_address(host: HostAddress, port: int) -> Address:
    """Return the source address that this host uses to reach ``host``.

    Raises OSError if there is no route.
    """
    family = _FAMILIES[host.address.version]
    with socket.socket(family, socket.SOCK_DGRAM | socket.SOCK_CLOEXEC) as sock:
        sock.connect(sockaddr(host.address, port, host.index))
        return ip_address(sock.getsockname()[0].partition("%")[0])
