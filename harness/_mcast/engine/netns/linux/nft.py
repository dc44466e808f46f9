"""Encode nftables rules, sets and netlink messages without using the ``nft`` program.

This module is generic. Its callers build the tables for switch forwarding and for dropping frames. Constants
and layouts follow include/uapi/linux/netfilter/nf_tables.h. pyroute2 could also encode these messages, but
would load its sockets and asyncio into every lab.

A rule is a tuple of expressions that use the registers from 1 upwards. An interface name takes 16 octets, so
a value concatenated to it starts at register 2.
"""

import struct
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from enum import IntEnum

from _mcast.net.sockets.rtnetlink import ATTRIBUTE, HEADER
from .netlink import NLM_F_APPEND, NLM_F_CREATE, NLM_F_DUMP, NLM_F_EXCL, encode_request

NFPROTO_INET = 1
NFPROTO_NETDEV = 5
NFPROTO_BRIDGE = 7
"""The number of the nftables bridge table family (linux/netfilter.h)."""
DROP = 0
ACCEPT = 1
_GOTO = -4
_SUBSYSTEM = 10
"""The nfnetlink subsystem number of nftables (NFNL_SUBSYS_NFTABLES in linux/netfilter/nfnetlink.h)."""
_NFGENMSG = struct.Struct("=B3x")
"""The address family, which follows the netlink header."""
_LIST_ELEM = 1
_TABLE_OWNER = 2
_VERDICT = 2
"""The netlink attribute number of an nftables verdict (NFTA_DATA_VERDICT)."""
_BYTEORDER_HTON = 1
_NG_RANDOM = 1
_LOOKUP_INVERTED = 1
_LIMIT_INVERTED = 1
_HOUR_S = 3600
_ELEMENTS_A_MESSAGE = 1000
"""The maximum number of nftables set elements in one netlink message.

An attribute holds at most 65535 octets, and an element with a long key takes 60 octets.
"""

Value = int | str | bytes | None
Expression = bytes
Rule = tuple[Expression, ...]


class _Message(IntEnum):
    NEW_TABLE = 0
    DEL_TABLE = 2
    NEW_CHAIN = 3
    NEW_RULE = 6
    GET_RULE = 7
    DEL_RULE = 8
    NEW_SET = 9
    NEW_ELEMENTS = 12
    DEL_ELEMENTS = 14


class Regs(IntEnum):
    """The nftables registers: the 16-octet registers, and the 4-octet registers that alias the
    same memory.
    """

    NFT_REG_VERDICT = 0
    NFT_REG_1 = 1
    NFT_REG_2 = 2
    NFT_REG_3 = 3
    NFT_REG32_05 = 13


class Cmp(IntEnum):
    """Operators for comparing a register with a value."""

    NFT_CMP_EQ = 0
    NFT_CMP_NEQ = 1
    NFT_CMP_LT = 2
    NFT_CMP_LTE = 3
    NFT_CMP_GT = 4
    NFT_CMP_GTE = 5


class Meta(IntEnum):
    """The keys of the nftables ``meta`` expression, which loads packet metadata."""

    NFT_META_LEN = 0
    NFT_META_PROTOCOL = 1
    NFT_META_MARK = 3
    NFT_META_IIFNAME = 6
    NFT_META_OIFNAME = 7
    NFT_META_L4PROTO = 16
    NFT_META_PKTTYPE = 19


class Hook(IntEnum):
    """The netfilter hooks to which a chain can be attached.

    Each address family numbers its hooks separately.
    """

    PREROUTING = 0
    FORWARD = 2
    OUTPUT = 3
    NETDEV_INGRESS = 0
    NETDEV_EGRESS = 1


@dataclass(frozen=True, slots=True, kw_only=True)
class SetKind:
    """The definition of an nftables set.

    ``key_type`` and ``byte_order`` affect only how nft(8) prints the keys.
    """

    name: str
    key_length: int
    key_type: int
    byte_order: int = 0


class Base(IntEnum):
    """The header that a payload offset is relative to (NFT_PAYLOAD_*)."""

    LINK = 0
    NETWORK = 1
    TRANSPORT = 2


# --- attributes -------------------------------------------------------------------------------------------


def attribute(number: int, value: int | str | bytes) -> bytes:
    """Encode a netlink attribute.

    The value is a 32-bit integer, which is encoded in network byte order, a string, or raw bytes such as
    nested attributes.
    """
    if isinstance(value, int):
        value = struct.pack(">I", value & 0xFFFFFFFF)
    elif isinstance(value, str):
        value = value.encode() + b"\0"
    return ATTRIBUTE.pack(ATTRIBUTE.size + len(value), number) + value + bytes(-len(value) % 4)


def attributes(*values: Value) -> bytes:
    """Encode values as attributes numbered from 1, omitting any that are None."""
    return b"".join(attribute(number, item) for number, item in enumerate(values, 1) if item is not None)


# --- expressions and rules --------------------------------------------------------------------------------


def expression(name: str, *values: Value) -> Expression:
    """Encode an nftables expression from its name and its attribute values.

    The values must be given in the order of their attribute numbers.
    """
    return attribute(_LIST_ELEM, attributes(name, attributes(*values)))


def value(data: bytes) -> bytes:
    """Encode bytes as the data of an expression."""
    return attributes(data)


def meta(key: Meta) -> Expression:
    """Return an nftables expression that loads packet metadata, such as the protocol, length or interface."""
    return expression("meta", Regs.NFT_REG_1, key)


def payload(field: tuple[int, int], register: Regs = Regs.NFT_REG_1, base: Base = Base.NETWORK) -> Expression:
    """Return an nftables expression that loads a field of the packet into a register.

    ``field`` is an (offset, length) pair in octets. The offset is relative to the header that ``base``
    selects.
    """
    offset, length = field
    return expression("payload", register, base, offset, length)


def compare(data: bytes, op: Cmp = Cmp.NFT_CMP_EQ) -> Expression:
    """Return an nftables expression that compares register 1 with ``data`` using the operator ``op``.

    ``data`` must be in network byte order.
    """
    return expression("cmp", Regs.NFT_REG_1, op, value(data))


def mask(data: bytes) -> Expression:
    """Apply a bitwise AND with ``data`` to register 1."""
    registers = Regs.NFT_REG_1, Regs.NFT_REG_1
    return expression("bitwise", *registers, len(data), value(data), value(bytes(len(data))))


def to_network_order() -> Expression:
    """Return an nftables expression that converts register 1 to network byte order.

    The conversion is needed before a result of ``meta`` or ``random_below`` is compared.
    """
    return expression("byteorder", Regs.NFT_REG_1, Regs.NFT_REG_1, _BYTEORDER_HTON, 4, 4)


def compare_number(number: int, op: Cmp) -> Expression:
    """Like ``compare``, but for a 32-bit number."""
    return compare(struct.pack("!I", number), op)


def exceeds(key: Meta, limit: int) -> Rule:
    """Return nftables expressions that match if a packet's length or mark is greater than ``limit``."""
    return meta(key), to_network_order(), compare_number(limit, Cmp.NFT_CMP_GT)


def random_below(limit: int) -> Expression:
    """Return an nftables expression that loads a random number from 0 to ``limit`` (exclusive).

    The kernel's random number generator cannot be seeded.
    """
    return expression("numgen", Regs.NFT_REG_1, limit, _NG_RANDOM, 0)


def in_set(name: str, *, inverted: bool = False) -> Expression:
    """Return an nftables expression that matches if the named set contains the key that starts at register 1.

    The set must be in the same table as the rule. With ``inverted``, the expression matches if the set does
    not contain the key.
    """
    flags = _LOOKUP_INVERTED if inverted else None
    return expression("lookup", name, Regs.NFT_REG_1, None, None, flags)


def faster_than(rate_per_s: float, burst: int) -> Expression:
    """Return an nftables expression that matches packets above a rate limit, after allowing a burst of
    ``burst`` packets.
    """
    whole = rate_per_s == int(rate_per_s)
    rate, unit_s = (round(rate_per_s), 1) if whole else (round(rate_per_s * _HOUR_S), _HOUR_S)
    long = struct.Struct(">Q").pack
    return expression("limit", long(rate), long(unit_s), burst, None, _LIMIT_INVERTED)


def verdict(code: int) -> Expression:
    """Return an nftables expression that ends the chain with the verdict DROP or ACCEPT."""
    return expression("immediate", Regs.NFT_REG_VERDICT, attribute(_VERDICT, attributes(code)))


def send_by(device: int) -> Rule:
    """Return nftables expressions that end the chain by forwarding the packet to another interface.

    ``device`` is the interface index. The sender's system call still succeeds. These expressions are valid
    only on hooks of the netdev family.
    """
    return (
        expression("immediate", Regs.NFT_REG_1, value(struct.pack("=I", device))),
        expression("fwd", Regs.NFT_REG_1),
    )


def go_to(chain: str) -> Expression:
    """Return an nftables ``goto`` expression, which continues in another chain without returning.

    The hook's default policy applies to packets that match no rule in that chain.
    """
    return expression("immediate", Regs.NFT_REG_VERDICT, attribute(_VERDICT, attributes(_GOTO, chain)))


# --- messages ---------------------------------------------------------------------------------------------


def message(kind: int, family: int, body: bytes, flags: int = 0) -> bytes:
    """Encode one nftables message. NLM_F_REQUEST is always set."""
    return encode_request(_SUBSYSTEM << 8 | kind, flags, _NFGENMSG.pack(family) + body)


def new_table(family: int, name: str, *, owned: bool = False) -> bytes:
    """Return the netlink message that creates an nftables table.

    The kernel rejects the message with EEXIST if the table already exists. An ``owned`` table belongs to the
    netlink socket that creates it, and the kernel deletes the table when that socket is closed.
    """
    body = attributes(name, _TABLE_OWNER if owned else None)
    return message(_Message.NEW_TABLE, family, body, NLM_F_CREATE | NLM_F_EXCL)


def destroy_table(family: int, name: str) -> tuple[bytes, bytes]:
    """Return the netlink messages that delete an nftables table if it exists."""
    return message(_Message.NEW_TABLE, family, attributes(name), NLM_F_CREATE), del_table(family, name)


def del_table(family: int, name: str) -> bytes:
    """Return the netlink message that deletes an nftables table and its contents.

    The kernel rejects the message with ENOENT if the table does not exist.
    """
    return message(_Message.DEL_TABLE, family, attributes(name))


def new_chain(
    family: int,
    table: str,
    name: str,
    hook: Hook | None = None,
    priority: int = 0,
    device: str | None = None,
) -> bytes:
    """Return the netlink message that creates an nftables chain.

    If ``hook`` is given, the chain is a base chain with an accept policy.
    """
    called: tuple[Value, ...] = ()
    if hook is not None:
        called = (attributes(hook, priority, device), ACCEPT, None, "filter")
    body = attributes(table, None, name, *called)
    return message(_Message.NEW_CHAIN, family, body, NLM_F_CREATE | NLM_F_EXCL)


def new_rule(family: int, table: str, chain: str, rule: Rule) -> bytes:
    """Return the message that appends a rule to a chain."""
    body = attributes(table, chain, None, b"".join(rule))
    return message(_Message.NEW_RULE, family, body, NLM_F_CREATE | NLM_F_APPEND)


def egress_table(name: str, device: str, rules: Iterable[Rule], *, owned: bool = False) -> list[bytes]:
    """Return the messages that create a table with rules for the frames that an interface sends."""
    return [
        new_table(NFPROTO_NETDEV, name, owned=owned),
        new_chain(NFPROTO_NETDEV, name, "egress", Hook.NETDEV_EGRESS, 0, device),
        *(new_rule(NFPROTO_NETDEV, name, "egress", rule) for rule in rules),
    ]


def get_rules(table: str) -> bytes:
    """Return the message that dumps the rules of the tables with a given name in all families."""
    return message(_Message.GET_RULE, 0, attributes(table), NLM_F_DUMP)


def rule_bodies(dump: Iterable[bytes]) -> bytes:
    """Return a dump of rules without the message headers, which differ in every dump."""
    return b"".join(rule[HEADER.size + _NFGENMSG.size :] for rule in dump)


def flush_chain(family: int, table: str, chain: str) -> bytes:
    """Return the message that removes all rules from a chain."""
    return message(_Message.DEL_RULE, family, attributes(table, chain))


def new_set(family: int, table: str, number: int, kind: SetKind) -> bytes:
    """Return the message that creates a set. ``number`` identifies the set within the transaction."""
    # Only nft(8) reads the last attribute, to print elements. It holds the byte order as a TLV.
    printed = struct.pack("=BBI", 0, 4, kind.byte_order)
    key = 0, kind.key_type, kind.key_length
    body = attributes(table, kind.name, *key, *(None,) * 4, number, None, None, printed)
    return message(_Message.NEW_SET, family, body, NLM_F_CREATE | NLM_F_EXCL)


class Elements:
    """Builds the netlink messages that add or delete elements of one nftables set.

    Each element is produced by copying a pre-encoded template.
    """

    def __init__(self, family: int, table: str, kind: SetKind, *, add: bool) -> None:
        key = bytes(kind.key_length)
        element = attribute(_LIST_ELEM, attributes(value(key)))
        type_, flags = (_Message.NEW_ELEMENTS, NLM_F_CREATE) if add else (_Message.DEL_ELEMENTS, 0)
        self._head = message(type_, family, attributes(table, kind.name, b""), flags)
        self._padding = bytes(-kind.key_length % 4)
        self._element = element[: len(element) - len(key) - len(self._padding)]

    def messages(self, keys: Sequence[bytes]) -> list[bytes]:
        """Return the netlink messages that add or delete the set elements with the given keys.

        The list is empty if there are no keys.
        """
        found = []
        between = self._padding + self._element
        for first in range(0, len(keys), _ELEMENTS_A_MESSAGE):
            body = self._element + between.join(keys[first : first + _ELEMENTS_A_MESSAGE]) + self._padding
            message = bytearray(self._head + body)
            struct.pack_into("=I", message, 0, len(message))
            # The list's own header is the four octets before the first element.
            struct.pack_into("=H", message, len(self._head) - 4, len(body) + 4)
            found.append(bytes(message))
        return found
