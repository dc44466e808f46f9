"""The data plane of an emulated switch: an nftables table in the bridge family, programmed over netlink.

``DataPlane`` turns a kernel bridge with ``mcast_snooping 0`` into a forwarding engine. Sets of members,
registered groups and router ports determine which multicast traffic leaves each port, using the rules from
``rules_of``. The control plane makes all decisions and programs these sets.

IGMP frames are trapped: a capture socket on the port receives them, and they are dropped before they reach
the bridge. The same applies to MLD if the switch supports MLD. ARP, unicast, broadcast and link-local groups
are always forwarded, as is IPv6 on a switch without MLD support.
"""

from collections.abc import Iterable, Mapping, Sequence
from functools import cache

from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.effects import FilterMode, SourceFilter, Unregistered
from _mcast.net.protocols.membership import Entry
from _mcast.net.protocols.snooping_config import PLAIN_FORWARDING, ForwardingSettings, Lookup
from _mcast.net.protocols.storm_control import PortLimit
from ..linux import error_hints
from ..linux.messages import name_field
from ..linux.netlink import NETLINK_NETFILTER, NetlinkSocket
from ..linux.nft import (
    DROP,
    NFPROTO_BRIDGE,
    Elements,
    Hook,
    Meta,
    Rule,
    compare,
    flush_chain,
    go_to,
    meta,
    new_chain,
    new_rule,
    new_set,
    new_table,
    verdict,
)
from .forwarding import (
    LAYERS,
    LayerForwarding,
    SetKey,
    SetName,
    keys_of,
    layer_of,
    rules_of,
    sets_of,
    storm_rules,
)

TABLE = "asic"
TRAP = "trap"
STORM = "storm"
EGRESS_ACL = "egress_acl"
Uses = dict[SetKey, int]
"""Maps each nftables set key to its reference count, or to a change in that count."""

_TRAP_PRIORITY = -300
_EGRESS_PRIORITY = -5
"""With br_netfilter, IP packets skip a chain of priority 0."""
_SETS = {kind.name: kind for layer in LAYERS.values() for kind in sets_of(layer)}
_REFUSED = frozenset(layer.name(SetName.REFUSED) for layer in LAYERS.values())
_REGISTERED = frozenset(
    layer.name(kind) for layer in LAYERS.values() for kind in (SetName.GROUPS, SetName.GROUP_MACS)
)


_STORM_CHAIN = new_chain(NFPROTO_BRIDGE, TABLE, STORM, Hook.PREROUTING, _TRAP_PRIORITY + 1)


def _rule(chain: str, rule: Rule) -> bytes:
    return new_rule(NFPROTO_BRIDGE, TABLE, chain, rule)


@cache
def _installation(dialects: tuple[Dialect, ...]) -> tuple[bytes, ...]:
    """Return the netlink messages that create the nftables table of a new switch.

    The IPv4 and IPv6 chains are initially empty, so the switch forwards all traffic.
    """
    layers = [LAYERS[dialect] for dialect in dialects]
    sets = [kind for layer in layers for kind in sets_of(layer)]
    messages = [
        new_table(NFPROTO_BRIDGE, TABLE),
        *(new_set(NFPROTO_BRIDGE, TABLE, number, kind) for number, kind in enumerate(sets, 1)),
        new_chain(NFPROTO_BRIDGE, TABLE, TRAP, Hook.PREROUTING, _TRAP_PRIORITY),
        new_chain(NFPROTO_BRIDGE, TABLE, EGRESS_ACL, Hook.FORWARD, _EGRESS_PRIORITY),
    ]
    for layer in layers:
        messages += [_rule(TRAP, (*condition, verdict(DROP))) for condition in layer.traps]
        messages.append(new_chain(NFPROTO_BRIDGE, TABLE, layer.chain))
        of_layer = (meta(Meta.NFT_META_PROTOCOL), compare(layer.ethertype))
        messages.append(_rule(EGRESS_ACL, (*of_layer, go_to(layer.chain))))
    return tuple(messages)


@cache
def _rules(dialect: Dialect, mode: LayerForwarding) -> tuple[bytes, ...]:
    """Return the netlink messages that replace the forwarding rules for IPv4 (IGMP) or IPv6 (MLD)."""
    layer = LAYERS[dialect]
    flush = flush_chain(NFPROTO_BRIDGE, TABLE, layer.chain)
    return (flush, *(_rule(layer.chain, rule) for rule in rules_of(layer, mode)))


@cache
def _elements(set_name: str, *, add: bool) -> Elements:
    return Elements(NFPROTO_BRIDGE, TABLE, _SETS[set_name], add=add)


class DataPlane:
    """The forwarding engine of one emulated switch, whose namespace is given by a file descriptor.

    The object remembers the state that it has written to the kernel, so repeating a change is harmless and
    costs nothing.
    """

    def __init__(self, namespace: int) -> None:
        self._socket = NetlinkSocket(NETLINK_NETFILTER, namespace=namespace)
        self._modes = dict.fromkeys(Dialect, LayerForwarding())
        self._members: dict[Entry, SourceFilter] = {}
        self._routers: dict[tuple[Dialect, str], None] = {}
        self._controls_storms = False
        self._uses: Uses = {}
        """For each nftables set key that is installed in the kernel, the number of snooping entries that need
        the key.
        """

    def install(self, dialects: tuple[Dialect, ...] = (Dialect.IGMP,)) -> None:
        """Create the switch's nftables table, sets, chains and trap rules in one transaction.

        The trap rules keep messages of the given protocols (IGMP, MLD) away from the bridge in every
        forwarding mode. All other traffic is forwarded until ``set_mode`` is called.
        """
        self._socket.transaction(
            _installation(dialects), "install the switch data plane", needs=error_hints.DATA_PLANE
        )

    def set_mode(
        self,
        dialect: Dialect,
        *,
        snooping: bool,
        unregistered: Unregistered,
        settings: ForwardingSettings = PLAIN_FORWARDING,
    ) -> None:
        """Replace the forwarding rules for IGMP or MLD, and update the nftables sets if the new mode requires
        different keys.

        The protocol must have been passed to ``install``. Raises RefusedError.
        """
        mode = LayerForwarding(snooping=snooping, unregistered=unregistered, settings=settings)
        before, layer = self._modes[dialect], LAYERS[dialect]
        change: Uses = {}
        if _key_format(before.settings) != _key_format(settings):
            for entry, sources in self._members.items():
                if layer_of(entry[0]) is layer:
                    _count(change, keys_of(entry, sources, before), -1)
                    _count(change, keys_of(entry, sources, mode), 1)
        self._write(change, _rules(dialect, mode))
        self._modes[dialect] = mode
        self._note(change)

    def control_storms(self, limits: Iterable[PortLimit], *, speed: float = 1.0) -> None:
        """Replace the storm control limits on incoming multicast. Raises RefusedError.

        The limits are rates in scenario time. IGMP and MLD frames that are trapped to the control plane do
        not count towards a limit.
        """
        messages = [] if self._controls_storms else [_STORM_CHAIN]
        messages.append(flush_chain(NFPROTO_BRIDGE, TABLE, STORM))
        messages += (_rule(STORM, rule) for rule in storm_rules(limits, speed))
        self._socket.transaction(messages, "configure storm control")
        self._controls_storms = True

    def apply(
        self,
        members: Mapping[Entry, SourceFilter | None] | None = None,
        routers: Mapping[tuple[Dialect, str], bool] | None = None,
    ) -> None:
        """Update the given memberships and router ports in the data plane, and leave all other entries
        unchanged.

        ``members`` maps (group, port) to the source filter for that port, or to None to remove the
        membership. ``routers`` maps (dialect, port) to whether the port is a router port for that protocol.
        Raises RefusedError.
        """
        wanted = {entry: _non_empty(sources) for entry, sources in (members or {}).items()}
        lines = routers or {}
        change = self._change_of_members(wanted)
        for (dialect, port), present in lines.items():
            if present != ((dialect, port) in self._routers):
                key = (LAYERS[dialect].name(SetName.ROUTERS), name_field(port))
                _count(change, (key,), 1 if present else -1)
        self._write(change)
        self._note(change)
        self._members |= {entry: sources for entry, sources in wanted.items() if sources is not None}
        for entry in [entry for entry, sources in wanted.items() if sources is None]:
            self._members.pop(entry, None)
        self._routers |= dict.fromkeys(line for line, present in lines.items() if present)
        for line in [line for line, present in lines.items() if not present]:
            self._routers.pop(line, None)

    def _change_of_members(self, wanted: Mapping[Entry, SourceFilter | None]) -> Uses:
        """Return how the given membership changes would alter the reference count of each
        nftables set key.
        """
        change: Uses = {}
        for entry, sources in wanted.items():
            known = self._members.get(entry)
            if known is sources or known == sources:
                continue
            mode = self._modes[layer_of(entry[0]).dialect]
            if known is not None:
                _count(change, keys_of(entry, known, mode), -1)
            if sources is not None:
                _count(change, keys_of(entry, sources, mode), 1)
        return change

    def _write(self, change: Uses, rules: Sequence[bytes] = ()) -> None:
        """Write changes to the nftables sets, and any new rules, to the kernel in one transaction.

        A transaction that exceeds the kernel's size limit is split into several transactions. These are
        ordered so that traffic which is forwarded both before and after the change is never dropped in
        between.
        """
        more, less = self._messages(change)
        portions = self._socket.portions((*more, *rules, *less))
        if len(portions) > 1:
            portions = [part for some in (more, rules, less) for part in self._socket.portions(some)]
        for portion in portions:
            self._socket.transaction(portion, "update the switch forwarding tables")

    def _messages(self, change: Uses) -> tuple[list[bytes], list[bytes]]:
        """Return the netlink messages that update the nftables sets, as two lists.

        The messages in the first list allow additional traffic, and the messages in the second list restrict
        traffic. A group is registered after its members are added, and unregistered before its members are
        removed.
        """
        more: dict[tuple[str, bool], list[bytes]] = {}
        fewer: dict[tuple[str, bool], list[bytes]] = {}
        for (name, key), count in change.items():
            before = self._uses.get((name, key), 0)
            add = not before
            if add != bool(before + count):
                continue
            opens = add != (name in _REFUSED)
            (more if opens else fewer).setdefault((name, add), []).append(key)

        def messages(some: dict[tuple[str, bool], list[bytes]], *, registered_first: bool) -> list[bytes]:
            order = sorted(some, key=lambda which: (which[0] in _REGISTERED) != registered_first)
            return [
                message
                for name, add in order
                for message in _elements(name, add=add).messages(some[name, add])
            ]

        return messages(more, registered_first=False), messages(fewer, registered_first=True)

    def _note(self, change: Uses) -> None:
        for key, count in change.items():
            if after := self._uses.get(key, 0) + count:
                self._uses[key] = after
            else:
                self._uses.pop(key, None)

    def close(self) -> None:
        """Close the socket. The rules remain until the namespace is destroyed."""
        self._socket.close()


def _key_format(settings: ForwardingSettings) -> tuple[Lookup, bool]:
    """Return the forwarding settings that determine the format of the keys in the nftables sets."""
    return settings.lookup, settings.source_filtering


def _count(uses: Uses, keys: Iterable[SetKey], number: int) -> None:
    for key in keys:
        uses[key] = uses.get(key, 0) + number


def _non_empty(sources: SourceFilter | None) -> SourceFilter | None:
    """Return the source filter, or None if the filter accepts no sources.

    A filter that accepts no sources is equivalent to not being a member (RFC 9776 section 4.2.13).
    """
    if sources is None or sources.sources or sources.mode is FilterMode.EXCLUDE:
        return sources
    return None
