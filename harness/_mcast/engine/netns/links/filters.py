"""Implements the ACLs, port isolation and bridge firewalls of lab switches as nftables rules.

A filter for a single port runs on the netdev egress hook of the interface that sends the frame. An ingress
filter therefore runs at the other end of the port's link. This is necessary because the packet sockets of
emulated switches and Open vSwitch receive a frame before any hook on the ingress port runs. A filter that
matches both an ingress port and an egress port runs on the bridge's forward hook.

A bridge whose firewall tracks connections reassembles the fragments from its filtered ports. Its firewall
therefore decides about fragments at the bridge's own hooks, which see whole datagrams.
"""

from collections.abc import Callable, Iterable, Iterator, Sequence
from itertools import count, product

from _mcast.net.protocols.firewall.conditions import Field, RangeCondition
from _mcast.net.wire.ipv6 import PROTOCOL_FRAGMENT
from _mcast.plan.types.filtering import LinkFilter, link_filters
from _mcast.plan.types.filters import FilterKind, FilterRule, LimitEffect, SwitchFilter
from _mcast.plan.types.model import End, Plan, PlanSwitch
from ..linux import error_hints, matches, nft
from ..linux.messages import name_field
from ..linux.netlink import NETLINK_NETFILTER, NetlinkSocket
from ..linux.nft import Base, Cmp, Expression, Hook, Meta, Rule
from .bridge_reassembly import prepare_bridge
from .fabric import Fabric
from .losses import drop_action
from .wiring import HOST_BRIDGE_PORT

_PRIORITY = -10
_ADDRESS_TYPES = {4: 7, 16: 8, 6: 9}
_TYPE_IFNAME = 41
"""The nftables data type IDs for IPv4, IPv6 and MAC addresses, keyed by length, and for interface names.

nft(8) uses these IDs to print the keys of a set.
"""
_ACCEPT: Rule = (nft.verdict(nft.ACCEPT),)
_TRANSPORT = {
    Field.SOURCE_PORT: (0, 2),
    Field.DESTINATION_PORT: (2, 2),
    Field.MESSAGE_TYPE: (0, 1),
    Field.MESSAGE_CODE: (1, 1),
}
_NETWORK = {
    4: {
        Field.PROTOCOL: matches.IPV4_PROTOCOL,
        Field.SOURCE: matches.IPV4_SOURCE,
        Field.DESTINATION: matches.IPV4_DESTINATION,
        Field.HOPS: (8, 1),
    },
    6: {Field.SOURCE: matches.IPV6_SOURCE, Field.DESTINATION: matches.IPV6_DESTINATION, Field.HOPS: (7, 1)},
}
_FRAGMENT_OFFSET: Rule = (nft.payload((6, 2)), nft.mask(b"\x1f\xff"))
_FIRST_FRAGMENT: Rule = (*_FRAGMENT_OFFSET, nft.compare(bytes(2)))
_NOT_ZERO = nft.compare(bytes(2), Cmp.NFT_CMP_NEQ)
_FRAGMENT_HEADER: Rule = (nft.payload((6, 1)), nft.compare(bytes((PROTOCOL_FRAGMENT,))))
_LATER_FRAGMENT: dict[int, Rule] = {
    4: (*matches.IPV4, *_FRAGMENT_OFFSET, _NOT_ZERO),
    6: (*matches.IPV6, *_FRAGMENT_HEADER, nft.payload((42, 2)), nft.mask(b"\xff\xf8"), _NOT_ZERO),
}
_ANY_FRAGMENT: dict[int, Rule] = {
    4: (*matches.IPV4, nft.payload((6, 2)), nft.mask(b"\x3f\xff"), _NOT_ZERO),
    6: (*matches.IPV6, *_FRAGMENT_HEADER),
}
_BEFORE_REASSEMBLY, _AFTER_REASSEMBLY = -250, 10
"""The priorities of the prerouting chains around the hooks of br_netfilter and nf_conntrack_bridge."""
_MARK_WITH_LENGTH: Rule = (
    nft.meta(Meta.NFT_META_LEN),
    nft.expression("meta", None, Meta.NFT_META_MARK, nft.Regs.NFT_REG_1),
)
"""Stores the size of a fragment. A reassembled datagram inherits the mark of its first fragment."""
_LOAD_CONNECTION_STATE = nft.expression("ct", nft.Regs.NFT_REG_1, 0)
_UNTRACKED: Rule = (nft.expression("notrack"),)


class InstalledTables:
    """The filter tables in a lab's namespaces, which are given as file descriptors.

    Each table belongs to a socket that stays open, so "nft flush ruleset" on a host does not remove it.
    The names of the tables start with ``prefix``.
    """

    def __init__(self, prefix: str) -> None:
        self._prefix = prefix
        self._generations = count(1)
        self._sockets: dict[int, NetlinkSocket] = {}
        self._installed: list[FilterTable] = []

    def next_name(self) -> str:
        """Return the name for the tables of the next call to ``replace``."""
        return f"{self._prefix}{next(self._generations)}"

    def socket(self, namespace: int) -> NetlinkSocket:
        """Return the socket that owns the tables in a namespace."""
        if namespace not in self._sockets:
            self._sockets[namespace] = NetlinkSocket(NETLINK_NETFILTER, namespace=namespace)
        return self._sockets[namespace]

    def replace(self, tables: Iterable[FilterTable], purpose: str) -> None:
        """Replace all tables. ``purpose`` appears in errors.

        The tables of a namespace change in one transaction. If they exceed its size limit, the old tables are
        deleted last, so a frame that both the old and the new tables drop never passes.
        """
        previous, self._installed = self._installed, list(tables)
        batches: dict[int, list[bytes]] = {}
        for table in self._installed:
            batches.setdefault(table.namespace, []).extend(table.messages)
        for table in previous:
            batches.setdefault(table.namespace, []).append(table.removal)
        needs = {table.namespace: table.needs for table in (*previous, *self._installed)}
        for namespace, batch in batches.items():
            socket = self.socket(namespace)
            for portion in socket.portions(batch):
                socket.transaction(portion, purpose, needs=needs[namespace])

    def close(self, *namespaces: int) -> None:
        """Remove the tables in the given namespaces, or in all namespaces if none is given."""
        for namespace in self._sockets.keys() & (namespaces or self._sockets):
            self._sockets.pop(namespace).close()
        self._installed = [table for table in self._installed if table.namespace in self._sockets]


def filter_tables(
    plan: Plan,
    fabric: Fabric,
    is_unnoticed: Callable[[End], bool],
    name: str,
    *,
    is_logged: Callable[[End], bool] = lambda _: False,
) -> Iterator[FilterTable]:
    """Yield the nftables tables, all called ``name``, for the packet filters of all lab switches.

    ``is_unnoticed`` returns whether drops at a link end must be hidden from the sender.
    """
    switches = {switch.name: switch for switch in plan.switches}
    on_port = {host for vxlan in plan.vxlans for host in vxlan.on_port}
    tables: dict[str, FilterTable] = {}
    for end, filters in link_filters(plan).items():
        switch = switches.get(end.device)
        if switch is None:
            host = plan.host(end.device)
            owner, namespace = host.owner, fabric.host_fd(host.name)
            device = HOST_BRIDGE_PORT[0] if host.name in on_port else host.interface
        else:
            namespace, device = fabric.vlan_interface(switch.name, end.port)
            owner = f"namespace {namespace}"  # the VLANs of a real bridge share one
        if owner not in tables:
            tables[owner] = FilterTable(
                namespace,
                nft.NFPROTO_NETDEV,
                *drop_action(unnoticed=is_unnoticed(end), logged=is_logged(end)),
                name,
            )
        for item in filters:
            tables[owner].add_link_filter(device, item)
    yield from tables.values()
    for switch in plan.switches:
        yield from _bridge_tables(switch, fabric, name, plan.speed)


def _bridge_tables(switch: PlanSwitch, fabric: Fabric, name: str, speed: float) -> Iterator[FilterTable]:
    """Yield the tables for the hooks of a switch's bridge, and enable the reassembly that they need."""
    filters = [item for item in switch.filters if item.ingress and (item.egress or _sees_datagrams(item))]
    if not filters:
        return
    namespace, dropped = fabric.switch_fd(switch.name), (nft.verdict(nft.DROP),)
    table = FilterTable(namespace, nft.NFPROTO_BRIDGE, dropped, error_hints.DATA_PLANE, name)
    for item in filters:
        table.add_bridge_filter(item)
    yield table
    ports = {port for item in filters if item.limit or _sees_datagrams(item) for port in item.ingress}
    if switch.reassembles and ports:
        table.select_fragments(ports, switch.reassembles)
        family = prepare_bridge(fabric, switch, speed)
        tracking = FilterTable(namespace, family, dropped, error_hints.REASSEMBLY, f"{name}-tracking")
        tracking.track_connections()
        yield tracking


def _sees_datagrams(item: SwitchFilter) -> bool:
    """Return whether a filter treats all fragments of a datagram alike."""
    return item.kind is FilterKind.FIREWALL and not item.fragment_rules


class FilterTable:
    """The nftables table that holds the switch filters for one address family in one network namespace.

    Each filter has a separate base chain, so a frame passes only if every filter accepts it.
    """

    def __init__(self, namespace: int, family: int, dropped: Rule, needs: str, name: str) -> None:
        self._name = name
        self.namespace = namespace
        self._family = family
        self._dropped = dropped
        self.needs = needs
        self.messages = [nft.new_table(family, name, owned=True)]
        self.removal = nft.del_table(family, name)
        self._sets: dict[frozenset[bytes], str] = {}
        self._chains: dict[int, str] = {}
        """The name of the nftables chain for each list of filter rules, keyed by the list's ``id``.

        Several ports can share one rule list, and then also share its chain.
        """

    def add_link_filter(self, device: str, item: LinkFilter) -> None:
        """Add an nftables filter for the frames that an interface sends."""
        source = nft.payload(matches.MAC_SOURCE, base=Base.LINK)
        selection: Rule = (source, self.lookup(item.only)) if item.only else ()
        if item.exempt:
            selection += (source, nft.compare(item.exempt, Cmp.NFT_CMP_NEQ))
        fragments = _ANY_FRAGMENT.values() if _sees_datagrams(item.planned) else ()
        self._attach_filter(selection, item.planned, Hook.NETDEV_EGRESS, device, exempt=fragments)

    def add_bridge_filter(self, item: SwitchFilter) -> None:
        """Add an nftables filter for the frames that the bridge receives, or forwards between some ports."""
        selection = self._select_ports(Meta.NFT_META_IIFNAME, item.ingress)
        if not item.egress:
            self.attach([selection], item.rules, Hook.PREROUTING, priority=_AFTER_REASSEMBLY)
            return
        selection += self._select_ports(Meta.NFT_META_OIFNAME, item.egress)
        if item.limit is None:
            self._attach_filter(selection, item, Hook.FORWARD)
        elif item.limit.effect is LimitEffect.DROPPED:
            selection += nft.exceeds(Meta.NFT_META_MARK, item.limit.fragment_size)
            selection += nft.exceeds(Meta.NFT_META_LEN, item.limit.datagram_size)
            self._append(self._new_base_chain(Hook.FORWARD), [(*selection, *self._dropped)])

    def select_fragments(self, ports: Iterable[str], versions: Iterable[int]) -> None:
        """Restrict the bridge's connection tracking to the fragments from some ports, and mark them."""
        selection = self._select_ports(Meta.NFT_META_IIFNAME, ports)
        rules = [(*selection, *_ANY_FRAGMENT[version], *_MARK_WITH_LENGTH, *_ACCEPT) for version in versions]
        self._append(self._new_base_chain(Hook.PREROUTING, _BEFORE_REASSEMBLY), (*rules, _UNTRACKED))

    def track_connections(self) -> None:
        """Enable connection tracking. The kernel runs it while any rule needs it, even an unused rule."""
        self._new_chain("tracking", [(_LOAD_CONNECTION_STATE,)])

    def _select_ports(self, key: Meta, ports: Iterable[str]) -> Rule:
        return nft.meta(key), self.lookup(frozenset(map(name_field, ports)), names=True)

    def _attach_filter(
        self,
        selection: Rule,
        item: SwitchFilter,
        hook: Hook,
        device: str | None = None,
        *,
        exempt: Iterable[Rule] = (),
    ) -> None:
        later = list(_LATER_FRAGMENT.values()) if item.fragment_rules else []
        self.attach([selection], item.rules, hook, device, exempt=(*exempt, *later))
        if later:
            self.attach([(*selection, *match) for match in later], item.fragment_rules, hook, device)

    def _new_base_chain(self, hook: Hook, priority: int = _PRIORITY, device: str | None = None) -> str:
        name = f"hook{len(self.messages)}"
        self.messages.append(nft.new_chain(self._family, self._name, name, hook, priority, device))
        return name

    def _new_chain(self, name: str, rules: Iterable[Rule]) -> str:
        self.messages.append(nft.new_chain(self._family, self._name, name))
        self._append(name, rules)
        return name

    def lookup(self, keys: frozenset[bytes], *, names: bool = False) -> Expression:
        """Return an expression that matches the given addresses of one family, or interface ``names``."""
        if keys not in self._sets:
            key_type = _TYPE_IFNAME if names else _ADDRESS_TYPES[len(min(keys))]
            name = self._sets[keys] = f"set{len(self._sets)}"
            kind = nft.SetKind(name=name, key_length=len(min(keys)), key_type=key_type)
            self.messages.append(nft.new_set(self._family, self._name, len(self._sets), kind))
            self.messages += nft.Elements(self._family, self._name, kind, add=True).messages(sorted(keys))
        return nft.in_set(self._sets[keys])

    def attach(
        self,
        selections: Iterable[Rule],
        rules: Sequence[FilterRule],
        hook: Hook,
        device: str | None = None,
        *,
        exempt: Iterable[Rule] = (),
        priority: int = _PRIORITY,
    ) -> None:
        """Apply ``rules`` to the frames at a hook that match one of ``selections`` and none of ``exempt``."""
        if id(rules) not in self._chains:
            encoded = (part for rule in rules for part in _encode(rule, self._dropped))
            self._chains[id(rules)] = self._new_chain(f"rules{len(self._chains)}", encoded)
        base = self._new_base_chain(hook, priority, device)
        self._append(base, ((*condition, *_ACCEPT) for condition in exempt))
        self._append(base, ((*selection, nft.go_to(self._chains[id(rules)])) for selection in selections))

    def _append(self, chain: str, rules: Iterable[Rule]) -> None:
        self.messages += (nft.new_rule(self._family, self._name, chain, rule) for rule in rules)


def _encode(rule: FilterRule, dropped: Rule) -> Iterator[Rule]:
    """Translate a switch filter rule into nftables rules, one for each combination of the value ranges that
    it matches.

    Non-initial fragments have no port numbers. As in a switch ACL, a rule that matches on port numbers
    can permit such fragments but never denies them. The first fragment therefore determines whether a
    datagram is delivered.
    """
    action = dropped if rule.drops else _ACCEPT
    if not rule.conditions:
        yield action
        return
    version = next(item.ranges[0][0] for item in rule.conditions if item.field is Field.VERSION)
    network = [_comparisons(item, version) for item in rule.conditions if item.field not in _TRANSPORT]
    transport = [_comparisons(item, version) for item in rule.conditions if item.field in _TRANSPORT]
    may_be_fragment = bool(transport) and version == 4
    for header in product(*network):
        start = sum(header, ())
        for ports in product(*transport):
            yield (*start, *(_FIRST_FRAGMENT if may_be_fragment else ()), *sum(ports, ()), *action)
        if transport and not rule.drops:
            yield (*start, *_LATER_FRAGMENT[version], *action)


def _comparisons(condition: RangeCondition, version: int) -> list[Rule]:
    """Translate one condition of a filter rule into a list of nftables matches.

    A packet satisfies the condition if it satisfies any match in the list.
    """
    field = condition.field
    if field is Field.VERSION:
        return [matches.IPV4 if version == 4 else matches.IPV6]
    if field in _TRANSPORT:
        load, length = nft.payload(_TRANSPORT[field], base=Base.TRANSPORT), _TRANSPORT[field][1]
    elif field in _NETWORK[version]:
        load, length = nft.payload(_NETWORK[version][field]), _NETWORK[version][field][1]
    else:  # the upper-layer protocol of an IPv6 packet follows its extension headers
        load, length = nft.meta(Meta.NFT_META_L4PROTO), 1
    return [
        (
            load,
            nft.compare(low.to_bytes(length, "big"), Cmp.NFT_CMP_GTE),
            nft.compare(high.to_bytes(length, "big"), Cmp.NFT_CMP_LTE),
        )
        for low, high in condition.ranges
    ]
