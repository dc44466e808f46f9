"""Restores routes and routing rules.

The kernel derives some routes from the addresses. A replica lets it do so, because a later change to an
address or a link then has the same effect as on the host. The other routes are added around the derived
routes, and the derived routes that the host lacks are deleted.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from ipaddress import IPv4Address, IPv4Network, IPv6Address, IPv6Network, ip_address, ip_network

from _mcast.config.linux_commands import LinuxCommand, command
from _mcast.net.addresses import try_parse
from _mcast_site.ingest.outputs.hosts.iproute2.routes import (
    REJECTING,
    ROUTE_STATES,
    ROUTE_SYNTAX,
    ROUTES,
    RULE_SYNTAX,
    RULES,
    RouteRecord,
)
from .link_listing import LinkAddress, ListedLink
from .links import Links
from .listings import Recording, Row, StateEntry, option_words
from .model import RestoreStep, StateClass

_SELECTORS = ("from", "tos", "via", "dev", "table", "metric")
_ATTRIBUTES = ("proto", "scope", "src", "onlink", "mtu", "advmss", "hoplimit")
_RESTRICTIONS = frozenset({"table", "tos", "from", "hoplimit", "mtu"})
"""The options with which a route applies only to some packets, or limits them."""
_KNOWN_ROUTE_KEYS = re.compile(
    "|".join([*_SELECTORS, *_ATTRIBUTES, *ROUTE_STATES, "pref|expires|error|nhid|realms?"])
    + "|window|rtt|rttvar|rto_min|ssthresh|cwnd|init[cr]wnd|reordering|quickack|congctl|features"
)
"""Matches the options that are restored, and those that only concern TCP or the route's lifetime."""
_PROTOCOLS = re.compile(r"kernel|boot|static|ra|dhcp|\d+")
_IPV6_MULTICAST = ip_network("ff00::/8")
_RULE_KEYS = (
    "not",
    "from",
    "to",
    "tos",
    "dscp",
    "fwmark",
    "iif",
    "oif",
    "uidrange",
    "ipproto",
    "sport",
    "dport",
    "lookup",
    "suppress_prefixlength",
    "suppress_ifgroup",
    "goto",
    "nop",
    *REJECTING,
)
_KNOWN_RULE_KEYS = re.compile("|".join([*_RULE_KEYS, "proto|realms"]))
_DEFAULT_RULES = {"0": "local", "32766": "main", "32767": "default"}
_MAX_ROUTES = 5000
_FIRST_SPARE_TABLE = 100_000


@dataclass(frozen=True, slots=True, kw_only=True)
class Route:
    """A route. ``nexthops`` holds the arguments for the next hops of a multipath route."""

    type: str = "unicast"
    destination: IPv4Network | IPv6Network
    options: dict[str, str]
    nexthops: tuple[str, ...] = ()
    row: Row = field(compare=False)

    @property
    def key(self) -> tuple[object, ...]:
        """The fields that routes have in common if only their order decides between them."""
        selectors = [self.options.get(name) for name in ("table", "metric", "tos", "from")]
        return (self.destination, *selectors)

    @property
    def gateways(self) -> list[IPv4Address | IPv6Address]:
        """The addresses of the next hops."""
        text = " ".join(["via", self.options.get("via", ""), *self.nexthops])
        addresses = [try_parse(ip_address, gateway) for gateway in re.findall(r"via (?:inet6? )?(\S+)", text)]
        return [address for address in addresses if address is not None]

    @property
    def is_plain(self) -> bool:
        """Whether the route is a unicast route in the main table that does not restrict packets."""
        return self.type == "unicast" and _RESTRICTIONS.isdisjoint(self.options)

    def command(self, verb: str, *extra: str) -> LinuxCommand:
        """Return an ``ip route`` command. A deletion contains only the options that identify the route."""
        keys = _SELECTORS if verb == "del" else _SELECTORS + _ATTRIBUTES
        words = []
        for word in option_words(self.options, keys, ROUTE_SYNTAX.flags):
            words += word.split()  # A value can have several words, such as "inet6 fe80::1".
        target = [] if self.type == "unicast" else [self.type]
        target.append(str(self.destination) if self.destination.prefixlen else "default")
        return command(*_ip(self.destination.version), "route", verb, *target, *words, *extra, *self.nexthops)


@dataclass(slots=True)
class Routing:
    """The routes and rules of a host."""

    routes: list[Route] = field(default_factory=list)
    derived: list[Route] = field(default_factory=list)
    """The routes that the kernel derives from the host's addresses, whether or not the host has them."""
    rules: list[StateEntry] = field(default_factory=list)
    deleted_rules: list[StateEntry] = field(default_factory=list)
    tables: dict[str, str] = field(default_factory=dict)
    spare_tables: dict[str, str] = field(default_factory=dict)
    """The number that the replica uses for each table name whose real number is unknown."""

    @property
    def deleted(self) -> list[Route]:
        """The derived routes that the host does not have."""
        return [route for route in self.derived if route not in self.routes]


def _ip(version: int) -> tuple[str, ...]:
    return ("ip", "-6") if version == 6 else ("ip",)


def read_routing(recording: Recording, links: Links) -> Routing:
    """Parse the routes and rules of both address families."""
    routing = Routing(tables=_table_numbers(recording))
    # The first listing can have both families. A separate listing of IPv6 routes takes precedence.
    general = recording.records(ROUTES, r"ip(?: -j)? route show table all", "routes") or []
    ipv6 = recording.records(ROUTES, r"ip(?: -j)? -6 route show table all")
    for route in _convert_routes(recording, general, links, is_ipv6=False):
        is_superseded = ipv6 is not None and route.destination.version == 6
        if not is_superseded:
            _store_route(recording, routing, route)
    for route in _convert_routes(recording, ipv6 or [], links, is_ipv6=True):
        _store_route(recording, routing, route)

    # With an incomplete listing, derived routes would seem to have been deleted.
    is_truncated = len(general) > _MAX_ROUTES or len(ipv6 or ()) > _MAX_ROUTES
    if general and not is_truncated:
        _, first_row = general[0]
        for link in links.values():
            routing.derived += _derived_routes(link, links, first_row)
    has_ipv6 = any(route.destination.version == 6 for route in routing.derived)
    _read_rules(recording, routing, version=4, subject="routing rules")
    _read_rules(recording, routing, version=6, subject="IPv6 rules" if has_ipv6 else "")
    return routing


def _store_route(recording: Recording, routing: Routing, route: Route) -> None:
    """Append a route to ``routing``, with a number in place of the name of its table."""
    if "table" in route.options:
        route.options["table"] = _table_number(recording, routing, route.options["table"], route.row)
    routing.routes.append(route)


def _table_numbers(recording: Recording) -> dict[str, str]:
    """Return the number of each routing table that the host's rt_tables files name."""
    numbers: dict[str, str] = {}
    for member in recording.find(r"cat /etc/iproute2/rt_tables.*"):
        for row in recording.read(member) or ():
            if match := re.match(r"([0-9]{1,10}) (\S+)", str(row)):
                number, name = match.groups()
                numbers.setdefault(name, number)
    return numbers


def _convert_routes(
    recording: Recording, records: list[tuple[RouteRecord, Row]], links: Links, *, is_ipv6: bool
) -> Iterator[Route]:
    """Yield the routes of one listing that the replica restores, up to the limit."""
    if len(records) > _MAX_ROUTES:
        _, first_omitted = records[_MAX_ROUTES]
        recording.note(first_omitted, f"the replica has only the {_MAX_ROUTES} routes before this one")
    for record, row in records[:_MAX_ROUTES]:
        route = _route(recording, record, row, links, is_ipv6=is_ipv6)
        if route is not None:
            yield route


def _table_number(recording: Recording, routing: Routing, name: str, row: Row) -> str:
    """Return the number of a table, because the lab's machine knows only the names of the default tables.

    A table whose number is unknown gets a spare number, which is stored in ``routing``.
    """
    if name.isdecimal() or name in _DEFAULT_RULES.values():
        return name
    if name not in routing.tables:
        number = str(_FIRST_SPARE_TABLE + len(routing.spare_tables))
        routing.tables[name] = number
        routing.spare_tables[name] = number
        recording.note(
            row, f"the number of table {name} is unknown, so the replica uses {number}", effect="none"
        )
    return routing.tables[name]


def _route(
    recording: Recording, record: RouteRecord, row: Row, links: Links, *, is_ipv6: bool
) -> Route | None:
    """Convert a route. Return None if the replica does not need it, or cannot have it."""
    destination = try_parse(ip_network, record.prefix(is_ipv6=is_ipv6))
    if destination is None:
        recording.note(row, "the replica does not have this unreadable route")
        return None
    kind, options = _normalise_route(record, destination, links)
    if _is_automatic(kind, destination, options):
        return None

    scope = {"destination": str(destination), "table": options.get("table", "main")}
    hops = (options, *record.nexthops)
    devices = {hop["dev"] for hop in hops if "dev" in hop}
    if not devices.issubset(links):
        if destination != _IPV6_MULTICAST:
            recording.note(row, "the replica has neither this route nor its interface", **scope)
        return None
    recording.note_unknown(row.quoting(record.destination), options, _KNOWN_ROUTE_KEYS, **scope)
    if not _PROTOCOLS.fullmatch(options.get("proto", "boot")):  # The lab's machine may not know the name.
        del options["proto"]
    restored = {key: options[key] for key in _SELECTORS + _ATTRIBUTES if key in options}
    nexthops = _nexthop_words(record)
    return Route(type=kind, destination=destination, options=restored, nexthops=nexthops, row=row)


def _normalise_route(
    record: RouteRecord, destination: IPv4Network | IPv6Network, links: Links
) -> tuple[str, dict[str, str]]:
    """Return the type and the options of a route, in a form that does not depend on the kernel version."""
    kind = record.type
    options = dict(record.options)
    # Older kernels list the IPv6 multicast routes without a type, and the local routes on lo.
    if destination == _IPV6_MULTICAST and options.get("table") == "local":
        kind = "multicast"
        options["proto"] = "kernel"
    elif kind == "local" and options.get("proto") in {"none", "unspec"}:
        options["dev"] = _interface_with_address(destination, links)
        options["proto"] = "kernel"
    if kind in REJECTING:  # Such a route sends no packets, so it needs no interface.
        options.pop("dev", None)
    return kind, options


def _interface_with_address(network: IPv4Network | IPv6Network, links: Links) -> str:
    """Return the name of the first interface that has an address in a network, or else "lo"."""
    for link in links.values():
        if any(address.value.ip in network for address in link.addresses):
            return link.name
    return "lo"


def _nexthop_words(record: RouteRecord) -> tuple[str, ...]:
    """Return the arguments for the next hops of a multipath route, without their status flags."""
    words = []
    for hop in record.nexthops:
        words.append("nexthop")
        words += [word for word in ROUTE_SYNTAX.words(hop) if word not in ROUTE_STATES]
    return tuple(words)


def _is_automatic(kind: str, destination: IPv4Network | IPv6Network, options: dict[str, str]) -> bool:
    """Return whether the kernel creates a route that is not compared with the addresses."""
    if options.get("table") == "unspec" or "cache" in options:
        return True
    if options.get("proto") != "kernel":
        return False
    is_loopback = destination.is_loopback or options.get("dev") == "lo"
    is_ipv6_link_local = destination.version == 6 and destination.is_link_local
    return is_loopback or is_ipv6_link_local or kind in {"broadcast", "anycast"}


def _derived_routes(link: ListedLink, links: Links, row: Row) -> list[Route]:
    """Return the local, connected and multicast routes that the kernel derives from a link's addresses."""
    if link.name == "lo":
        return []
    routes: list[Route] = []
    # The first IPv4 address in a subnet is the primary one, and is the source of all routes for that subnet.
    primaries: dict[IPv4Network | IPv6Network, LinkAddress] = {}
    for address in link.routable:
        subnet = address.subnet.network
        if subnet.version == 4:
            primary = primaries.setdefault(subnet, address)
            derived = _ipv4_routes(link, links, address, primary, row)
        else:
            derived = _ipv6_routes(link, links, address, row)
        for route in derived:
            if route not in routes:  # Several addresses can lead to the same route.
                routes.append(route)
    return routes


def _kernel_route_options(link: ListedLink, links: Links) -> tuple[dict[str, str], dict[str, str]]:
    """Return the options that all connected routes of an interface share, and those of its local routes."""
    connected = {"dev": link.name, "proto": "kernel"}
    vrf = link if link.kind == "vrf" else links.get(link.master)
    if vrf and vrf.kind == "vrf":  # The table of a VRF replaces both the main and the local table.
        in_vrf = connected | {"table": vrf.data.get("table", "")}
        return in_vrf, in_vrf
    return connected, connected | {"table": "local"}


def _ipv4_routes(
    link: ListedLink, links: Links, address: LinkAddress, primary: LinkAddress, row: Row
) -> Iterator[Route]:
    """Yield the local route of an IPv4 address, and the route to its subnet if it is the ``primary`` one."""
    connected, local = _kernel_route_options(link, links)
    subnet = address.subnet.network
    host_prefix = ip_network(address.value.ip)
    source = {"src": str(primary.value.ip)}
    yield Route(type="local", destination=host_prefix, options=local | source | {"scope": "host"}, row=row)

    has_prefix_route = link.is_up and "noprefixroute" not in address.options
    if has_prefix_route and address is primary and subnet != host_prefix:
        options = connected | source
        if "metric" in address.options:
            options["metric"] = address.options["metric"]
        yield Route(destination=subnet, options=options | {"scope": "link"}, row=row)


def _ipv6_routes(link: ListedLink, links: Links, address: LinkAddress, row: Row) -> Iterator[Route]:
    """Yield the route to the subnet of an IPv6 address, its local route and the multicast route."""
    if "dadfailed" in address.options or not link.is_up:
        return
    connected, local = _kernel_route_options(link, links)
    if "noprefixroute" not in address.options:
        metric = address.options.get("metric", "256")
        yield Route(destination=address.subnet.network, options=connected | {"metric": metric}, row=row)
    if "tentative" not in address.options:
        host_prefix = ip_network(address.value.ip)
        yield Route(type="local", destination=host_prefix, options=local | {"metric": "0"}, row=row)
        yield Route(type="multicast", destination=_IPV6_MULTICAST, options=local | {"metric": "256"}, row=row)


def route_groups(routing: Routing) -> dict[tuple[object, ...], list[Route]]:
    """Group the recorded routes by their key, in their recorded order."""
    groups: dict[tuple[object, ...], list[Route]] = {}
    for route in routing.routes:
        # The kernel adds this route to every interface that has a link-local address.
        is_ipv6_multicast = route.destination == _IPV6_MULTICAST and route.type == "multicast"
        if not is_ipv6_multicast or route in routing.derived:
            groups.setdefault(route.key, []).append(route)
    return groups


def routing_steps(routing: Routing) -> Iterator[RestoreStep]:
    """Yield the steps that restore the routes in their recorded order, and then the rules."""
    groups = route_groups(routing)
    # The removals follow the additions. A gateway must be reachable when its route is added, even if the
    # host has lost the route to it since.
    removals = []
    for route in routing.deleted:
        group = groups.get(route.key, [])
        is_replaced = len(group) == 1 and group[0] not in routing.derived
        if is_replaced:  # One command removes the derived route and adds the other, so the group is done.
            replacement = group[0]
            del groups[route.key]
            removals.append(replacement.row.step(replacement.command("replace")))
        else:
            removals.append(route.row.step(route.command("del", "proto", "kernel")))
    steps: list[RestoreStep] = []
    # The routes without a gateway come first.
    for group in sorted(groups.values(), key=lambda routes: any(route.gateways for route in routes)):
        steps += _group_steps(group, routing.derived)
    steps += removals
    steps += [rule.row.step(rule.delete[0]) for rule in routing.deleted_rules]
    steps += [rule.row.step(rule.add[0]) for rule in routing.rules]
    # Each address family needs a process of its own. An IPv4 route can have an IPv6 gateway.
    ipv4_first = sorted(steps, key=lambda step: "-6" in step.command.argv)
    return iter(ipv4_first)


def _group_steps(group: list[Route], derived: list[Route]) -> Iterator[RestoreStep]:
    """Yield the steps that put routes with one key in their recorded order. ``derived`` routes exist."""
    # The first derived route stays in place. The other routes are added before and after it.
    derived_indexes = [index for index, route in enumerate(group) if route in derived]
    anchor_index = derived_indexes[0] if derived_indexes else 0
    before_anchor, from_anchor = group[:anchor_index], group[anchor_index:]
    for route in reversed(before_anchor):
        yield route.row.step(route.command("prepend"))
    in_kernel_order = [route for route in derived if route in group]
    if from_anchor == in_kernel_order:  # The kernel creates the remaining routes in the right order.
        return
    first, *others = from_anchor
    if first not in derived:
        yield first.row.step(first.command("add"))
    for route in others:
        if route in derived:  # A route can only be moved by deleting it and adding it again.
            yield route.row.step(route.command("del", "proto", "kernel"))
        yield route.row.step(route.command("append"))


def _rule(version: int, priority: str, options: dict[str, str], row: Row) -> StateEntry:
    """Return the entry that adds and deletes a routing rule."""
    words = ["priority", priority, *option_words(options, _RULE_KEYS, RULE_SYNTAX.flags)]
    add = command(*_ip(version), "rule", "add", *words)
    delete = command(*_ip(version), "rule", "del", *words)
    return StateEntry(
        state_class=StateClass.RULE, noun=f"IPv{version} routing rule", row=row, add=(add,), delete=(delete,)
    )


def _read_rules(recording: Recording, routing: Routing, version: int, subject: str) -> None:
    """Store the rules that a new namespace does not have, and the default rules that the host has lost."""
    family = "(?: -4)?" if version == 4 else " -6"
    records = recording.records(RULES, rf"ip(?: -j)?{family} rule(?: show| list)?", subject)
    if not records:
        return
    rules = []
    for record, row in records:
        options = record.options
        if "l3mdev" in options:  # The kernel adds the rule for VRFs by itself.
            continue
        only_priority = row.quoting(*row.words[:1])
        recording.note_unknown(only_priority, options, _KNOWN_RULE_KEYS)
        if "lookup" in options:
            options["lookup"] = _table_number(recording, routing, options["lookup"], row)
        rules.append(_rule(version, record.priority, options, row))
    _, first_row = records[0]
    _store_rules(routing, rules, version, first_row)


def _store_rules(routing: Routing, rules: Sequence[StateEntry], version: int, first_row: Row) -> None:
    """Store the recorded rules other than the default rules, and the default rules that are missing."""
    additional = list(rules)
    for priority, table in _DEFAULT_RULES.items():
        default_row = first_row.quoting(f"{priority}:", "from", "all", "lookup", table)
        default = _rule(version, priority, {"from": "all", "lookup": table}, default_row)
        recorded = [rule for rule in additional if rule.add == default.add]
        is_expected = version == 4 or table != "default"  # IPv6 has no rule for the table "default".
        if recorded:
            additional.remove(recorded[0])  # A new namespace already has this rule.
        elif is_expected:
            routing.deleted_rules.append(default)
    routing.rules += additional
