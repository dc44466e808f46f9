"""Parse one rule of a Proxmox VE firewall, with the validation that pve-firewall 6.0 applies to it."""

import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field, replace
from ipaddress import ip_address, ip_network

from .names import ICMP_NAMES, MACROS, PROTOCOL_NUMBERS, SERVICE_PORTS, Service

NAME = r"[A-Za-z][\w-]+"
"""Matches the name of an alias, an IP set or a security group."""
LOG_LEVEL = "emerg|alert|crit|err|warning|notice|info|debug|nolog"
ADDRESS = r"(?:(?:(?:0|[1-9]\d*)\.){3}(?:0|[1-9]\d*)|[\da-fA-F]*:[\da-fA-F:.]+)"
ALIAS = re.compile(rf"(?:(?P<scope>dc|guest)/)?(?P<name>{NAME})", re.ASCII)
_IP_SET = re.compile(rf"\+(?:(?P<scope>dc|guest|sdn)/)?(?P<name>{NAME})", re.ASCII)
_START = re.compile(
    r"(?P<direction>\S+)\s+(?:(?P<macro>\S+)\((?=\w+\)))?(?P<action>\S+?)(?(macro)\))(?:\s+|$)"
)
_OPTION = re.compile(r"(?:-(?P<short>[ip])|--?(?P<long>proto|[sd]port|source|dest|log|icmp-type)) (\S+)\s*")
_INTERFACE = re.compile(r"[a-z]\w{1,20}(?:[:.]\d+)?", re.IGNORECASE | re.ASCII)
_PORTS = re.compile(r"(?P<first>[0-9]+)(?::(?P<last>[0-9]+))?")
_ICMP_VERSIONS = {"icmp": 4, "icmpv6": 6, "ipv6-icmp": 6}
_WITH_PORTS = frozenset({"tcp", "udp", "udplite", "dccp", "sctp", "6", "17", "136", "33", "132"})
_MAX_PORTS, _MAX_PORT, _MAX_ICMP_TYPE, _MAX_INTERFACE_LENGTH = 15, 65535, 255, 15


class SkippedLineError(Exception):
    """Raised for a line that Proxmox VE logs and skips. The message is the reason.

    A reason quotes only validated tokens, because an invalid line can contain anything, including a secret.
    """


class UnsupportedLineError(Exception):
    """Raised for a line that Proxmox VE accepts, but whose effect is unknown. The message is the reason."""


@dataclass(frozen=True, slots=True)
class Reference:
    """The name of an alias or an IP set. ``scope`` is "dc", "guest", "sdn" or empty."""

    scope: str
    name: str
    is_set: bool = False


Endpoint = Reference | tuple[str, ...]
"""The source or destination of a rule. A tuple holds addresses, prefixes or one range, and may be empty."""
Resolver = Callable[[Reference], int | None]
"""Raises SkippedLineError for an undefined name, and returns the IP version of an alias."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Rule:
    """A valid rule. If ``direction`` is "group", ``action`` is the name of a security group.

    ``services`` has an entry for each IP version to which the rule applies. Their protocols, ports and ICMP
    types are numeric. The log level is not stored, because it has no effect on packets.
    """

    direction: str
    action: str
    interface: str = ""
    source: Endpoint = ()
    destination: Endpoint = ()
    services: Mapping[int, list[Service]] = field(default_factory=dict)
    unsupported: str = ""
    """The reason why the rule has further conditions that are unknown, if it has any."""


def parse_rule(text: str, resolve: Resolver) -> Rule:
    """Parse a rule without its comment. Raises SkippedLineError if the rule is invalid."""
    start = _START.match(text)
    if start is None:
        raise SkippedLineError("a rule needs a direction and an action")
    direction, action, options = start["direction"].lower(), start["action"], _options(text[start.end() :])
    if direction == "group":
        if start["macro"] or options.keys() - {"i"}:
            raise SkippedLineError("a rule for a security group can only have the option -i")
    elif action not in {"ACCEPT", "DROP", "REJECT"} or (direction, action) == ("forward", "REJECT"):
        raise SkippedLineError("the action is invalid")
    interface = options.get("i", "")
    if interface and not _INTERFACE.fullmatch(interface):
        raise SkippedLineError("the interface name is invalid")
    rule = Rule(direction=direction, action=action, interface=interface)
    try:
        return _with_conditions(rule, start["macro"], options, resolve)
    except UnsupportedLineError as error:
        services = [Service(str(PROTOCOL_NUMBERS.get(options.get("proto", "")) or ""))]
        return replace(rule, services={4: services, 6: services}, unsupported=str(error))


def _with_conditions(rule: Rule, macro: str | None, options: Mapping[str, str], resolve: Resolver) -> Rule:
    source, source_version = _endpoint(options.get("source", ""), resolve)
    destination, destination_version = _endpoint(options.get("dest", ""), resolve)
    versions = {source_version, destination_version, _ICMP_VERSIONS.get(options.get("proto", ""))}
    if versions >= {4, 6}:
        raise SkippedLineError("the rule mixes IPv4 and IPv6")
    services = {}
    for version in sorted(filter(None, versions)) or (4, 6):
        services[version] = [_numeric(service) for service in _services(macro, options, version)]
    if len(rule.interface) > _MAX_INTERFACE_LENGTH:
        raise UnsupportedLineError("iptables rejects such a long interface name, unless it is an altname")
    return replace(rule, source=source, destination=destination, services=services)


def _options(text: str) -> dict[str, str]:
    """Parse the options of a rule. Exactly one space separates an option from its value."""
    options = {}
    while text:
        match = _OPTION.match(text)
        if match is None:
            raise SkippedLineError(
                "an option is unknown, or is not followed by exactly one space and a value"
            )
        key = "proto" if match["short"] == "p" else match["short"] or match["long"]
        if key == "log" and not re.fullmatch(LOG_LEVEL, match[3]):
            raise SkippedLineError(f"the log level must be one of {LOG_LEVEL.replace('|', ', ')}")
        options[key], text = match[3], text[match.end() :]
    # Proxmox VE treats the value 0 as missing, except as the ICMP type of an echo reply.
    is_icmp = options.get("proto") in _ICMP_VERSIONS
    kept = {"dport", "icmp-type"} if is_icmp else set()
    return {key: value for key, value in options.items() if value != "0" or key in kept}


def _endpoint(value: str, resolve: Resolver) -> tuple[Endpoint, int | None]:
    """Parse a source or a destination, and return it with its IP version."""
    if not value:
        return (), None
    if match := _IP_SET.fullmatch(value) or ALIAS.fullmatch(value):
        # All names are defined in lower case, but only aliases are looked up that way.
        is_set = value.startswith("+")
        reference = Reference(
            match["scope"] or "", match["name"] if is_set else match["name"].lower(), is_set
        )
        return reference, resolve(reference)
    entries = tuple(value.split(","))
    if len(entries) > 1 and "-" in value:
        raise SkippedLineError("a list may contain only addresses and prefixes")
    versions = {_version(entry) for entry in entries}
    if len(versions) > 1:
        raise SkippedLineError("the list mixes IPv4 and IPv6 addresses")
    return entries, versions.pop()


def _version(entry: str) -> int:
    """Validate an address, a prefix or a range, and return its IP version."""
    try:
        if re.fullmatch(rf"{ADDRESS}-{ADDRESS}", entry):
            first, last = map(ip_address, entry.split("-"))
            if first.version == last.version and int(first) <= int(last):
                return first.version
        elif re.fullmatch(rf"{ADDRESS}(?:/(?:0|[1-9]\d*))?", entry):
            network = ip_network(entry, strict=False)
            if network.network_address != ip_address(entry.partition("/")[0]):
                raise SkippedLineError(f"{entry} has host bits set; the prefix is {network}")
            return network.version
        elif re.fullmatch(r"\d[\d./-]*", entry):
            raise UnsupportedLineError(f'Proxmox VE and iptables may interpret "{entry}" differently')
    except ValueError:
        pass
    raise SkippedLineError("the source or destination is not an address, a prefix or a range")


def _services(macro: str | None, options: Mapping[str, str], version: int) -> list[Service]:
    """Combine the protocol and ports of a rule with those of its macro."""
    own = Service(*(options.get(key, "") for key in Service._fields))
    is_icmp = own.proto in _ICMP_VERSIONS
    if (own.sport or (own.dport and not is_icmp)) and own.proto not in _WITH_PORTS:
        raise SkippedLineError("ports need a protocol that has ports, such as -p tcp")
    if own.proto == "ipv6-icmp" and own.dport:
        raise SkippedLineError("the protocol ipv6-icmp needs -icmp-type instead of -dport")
    if name := options.get("icmp-type"):
        if not is_icmp or own.dport or name not in ICMP_NAMES[version]:
            raise SkippedLineError("-icmp-type needs an ICMP protocol, the name of a type, and no -dport")
        own = own._replace(dport=name)
    if macro is None:
        return [own]
    if macro.lower() not in MACROS[6]:
        raise SkippedLineError("the macro is unknown")
    services = []
    for template in MACROS[version].get(macro.lower(), ()):
        pairs = list(zip(template, own, strict=True))
        if any(fixed and given and fixed != given for fixed, given in pairs):
            raise SkippedLineError(f"the rule contradicts the protocol or the ports of the macro {macro}")
        services.append(Service(*(fixed or given for fixed, given in pairs)))
    return services


def _numeric(service: Service) -> Service:
    """Validate a service, and replace its names with numbers."""
    numbers = {str(number): number for number in PROTOCOL_NUMBERS.values()} | PROTOCOL_NUMBERS | {"": 0}
    if service.proto not in numbers:
        raise SkippedLineError("the protocol is not in /etc/protocols")
    protocol = str(numbers[service.proto] or "")
    if service.proto not in _ICMP_VERSIONS:
        return Service(protocol, _ports(service.dport, service.proto), _ports(service.sport, service.proto))
    kind = ICMP_NAMES[_ICMP_VERSIONS[service.proto]].get(service.dport)
    if (
        kind is None
        and service.dport
        and not (service.dport.isdecimal() and int(service.dport) <= _MAX_ICMP_TYPE)
    ):
        raise SkippedLineError("the value of -dport is not an ICMP type")
    return Service(protocol, kind or service.dport)


def _ports(value: str, protocol: str) -> str:
    """Validate a list of ports, ranges and service names, and return it without names."""
    entries = value.split(",") if value else []
    count, names = 0, []
    for entry in entries:
        if match := _PORTS.fullmatch(entry):
            count += 2 if match["last"] else 1
            if not int(match["first"]) <= int(match["last"] or match["first"]) <= _MAX_PORT:
                raise SkippedLineError(f"{entry} is not a valid port or range")
        elif re.fullmatch(r"[a-z][a-z0-9_-]*", entry):
            names.append(entry)
        else:
            raise SkippedLineError("a port must be a number, a range such as 80:90, or a service")
    if count > _MAX_PORTS:
        raise SkippedLineError(f"the list has more than {_MAX_PORTS} ports, where a range counts as two")
    if any(f"{name}/{protocol}" not in SERVICE_PORTS for name in names):
        raise UnsupportedLineError("the port of this service depends on /etc/services")
    if count + len(names) > _MAX_PORTS or re.search(r"\b0\d", value):
        raise UnsupportedLineError("iptables may reject these ports or read them as octal numbers")
    return ",".join(SERVICE_PORTS.get(f"{entry}/{protocol}", entry) for entry in entries)
