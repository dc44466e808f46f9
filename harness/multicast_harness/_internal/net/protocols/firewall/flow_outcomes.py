"""Evaluates a packet of a known flow against a host's ruleset, with the context that a bundle provides.

The context consists of the host's addresses, its IP sets, and the bridge that forwards the packet. Rate
limits and random matches are evaluated for the best case and the worst case.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from ipaddress import ip_network

from multicast_harness._internal.net.protocols.firewall.bridged import BRIDGED_HOOKS
from multicast_harness._internal.net.protocols.firewall.conditions import Field
from multicast_harness._internal.net.protocols.firewall.outcomes import (
    _HOOKS,
    PacketOutcome,
    _is_match,
    _Walk,
    assumed_match,
)
from multicast_harness._internal.net.protocols.firewall.packet import Direction, OwnAddress, Packet, State
from multicast_harness._internal.net.protocols.firewall.rules import (
    Action,
    Chain,
    FirewallRule,
    PacketState,
    Ruleset,
)
from multicast_harness._internal.net.wire.membership import Address

_SET = re.compile(r"(! )?--match-set (\S+) (\S+)")
_TCP_FLAGS = re.compile(r"(! )?(?:--tcp-flags (\S+) (\S+)|--syn\b)")
_ALL_FLAGS = "FIN,SYN,RST,PSH,ACK,URG"
_RATE_MATCHES = ("-m limit", "-m hashlimit", "limit")
_RANDOM_MATCHES = ("-m statistic", "numgen", "meta random")
_SOURCE_NAT = ("-j SNAT", "-j MASQUERADE", "snat", "masquerade")
_ABOVE = re.compile(r"-above |\brate over ")


class IpSet:
    """An IP set. Its entries are in ``ipset save`` format and are parsed on first use."""

    def __init__(self, entries: Sequence[str]) -> None:
        self._entries = entries

    @cached_property
    def _networks(self) -> dict[tuple[int, int, int], bool] | None:
        found: dict[tuple[int, int, int], bool] = {}
        for entry in self._entries:
            try:
                network = ip_network(entry.partition(" ")[0], strict=False)
            except ValueError:
                return None
            host_bits = network.max_prefixlen - network.prefixlen
            found[network.version, host_bits, int(network.network_address) >> host_bits] = (
                "nomatch" not in entry
            )
        return found

    def contains(self, address: Address) -> bool | None:
        """Return whether the set contains an address, or None if the set does not store addresses.

        The most specific entry takes precedence, and may be an exception (``nomatch``).
        """
        if (networks := self._networks) is None:
            return None
        keys = ((address.version, bits, int(address) >> bits) for bits in range(address.max_prefixlen + 1))
        return next((networks[key] for key in keys if key in networks), False)


@dataclass(frozen=True, slots=True, kw_only=True)
class FlowContext:
    """The host addresses, IP sets and options that are needed to evaluate firewall rules for a packet.

    ``sets`` maps the name of each IP set to its contents. If ``is_bridged`` is true, the packet's interface
    is a bridge that forwards the packet. ``is_worst_case`` assumes that every rate limit is exceeded and that
    every random match has the unfavourable result.
    """

    own: tuple[OwnAddress, ...] = ()
    sets: Mapping[str, IpSet] = field(default_factory=dict)
    is_bridged: bool = False
    is_worst_case: bool = False


@dataclass(frozen=True, slots=True, kw_only=True)
class FlowOutcome(PacketOutcome):
    """The result of evaluating a packet against a ruleset.

    ``chain`` is the base chain that drops the packet, and ``limit`` is the last rate limit or random match.
    ``translation`` is the rule that rewrites the source address of an accepted packet.
    """

    translation: str = ""
    chain: str = ""
    limit: str = ""


def flow_outcome(ruleset: Ruleset, packet: Packet, direction: Direction, context: FlowContext) -> FlowOutcome:
    """Evaluate a packet against a ruleset. Raises TooManyRulesError."""
    walk = _FlowWalk(packet, direction, context)
    result = FlowOutcome(passes=True)
    for hook in BRIDGED_HOOKS if context.is_bridged else _HOOKS[direction]:
        for chain, chains in ruleset.base_chains(packet.version, hook):
            passes, drops = walk.pass_base(chain, chains)
            if not passes:
                return FlowOutcome(passes=False, by=drops or "", chain=chain.name, limit=walk.limit)
            if drops and result.passes:
                result = FlowOutcome(passes=None, by=drops, chain=chain.name)
    return replace(result, translation=walk.translation, limit=walk.limit)


@dataclass(frozen=True, slots=True, kw_only=True)
class BlockingChain:
    """A base chain that drops a packet, or may drop it. ``by`` is the responsible rule or policy."""

    family: str
    table: str
    name: str
    by: str
    is_certain: bool


def blocking_chains(
    ruleset: Ruleset, packet: Packet, direction: Direction, context: FlowContext
) -> Iterator[BlockingChain]:
    """Yield each base chain that would drop a packet if the earlier chains accepted it.

    Raises TooManyRulesError.
    """
    walk = _FlowWalk(packet, direction, context)
    for hook in BRIDGED_HOOKS if context.is_bridged else _HOOKS[direction]:
        for chain, chains in ruleset.base_chains(packet.version, hook):
            passes, drops = walk.pass_base(chain, chains)
            if drops:
                family, table = ruleset.table_of(chains)
                yield BlockingChain(
                    family=family, table=table, name=chain.name, by=drops, is_certain=not passes
                )


class _FlowWalk(_Walk):
    """A ruleset traversal that uses a ``FlowContext`` to evaluate otherwise unknown matches."""

    def __init__(self, packet: Packet, direction: Direction, context: FlowContext) -> None:
        super().__init__(packet, direction)
        self._passage = PacketState(direction, packet, context.own)
        self._packet = packet
        self._context = context
        self.limit = ""
        self.translation = ""

    def pass_base(self, chain: Chain, chains: dict[str, Chain]) -> tuple[bool, str | None]:
        """Evaluate a base chain. For a bridged packet, the bridge is the input and the output interface."""
        if self._context.is_bridged:
            bridge = self._packet.interface
            self._passage.values[Field.IN_INTERFACE] = "" if chain.hook == "postrouting" else bridge
            self._passage.values[Field.OUT_INTERFACE] = "" if chain.hook == "prerouting" else bridge
        return super().pass_base(chain, chains)

    def _act(self, rule: FirewallRule, chains: dict[str, Chain], *, sure: bool) -> tuple[bool, bool]:
        if sure and any(word.startswith(_SOURCE_NAT) for word in rule.unsupported):
            self.translation = self.translation or rule.text
        return super()._act(rule, chains, sure=sure)

    def _matches(self, rule: FirewallRule) -> bool | None:
        known = []
        for condition in rule.conditions:
            known.append(
                self._holds(condition) if self._uncertain_fields else self._passage.matches(condition)
            )
            if known[-1] is False:
                return False
        if not self._has_tcp_flags(rule.text):
            return False
        known += [self._unsupported(word, rule) for word in rule.unsupported if _is_match(word, rule)]
        return False if False in known else None if None in known else True

    def _has_tcp_flags(self, text: str) -> bool:
        """Evaluate iptables TCP flag matches, assuming a SYN for a new connection and an ACK otherwise."""
        flags = {"SYN"} if self._packet.tracked_state is State.NEW else {"ACK"}
        for negated, mask, wanted in _TCP_FLAGS.findall(text):
            examined = set((mask or "FIN,SYN,RST,ACK").replace("ALL", _ALL_FLAGS).split(","))
            required = set((wanted or "SYN").replace("ALL", _ALL_FLAGS).split(",")) - {"NONE"}
            if (flags & examined == required) is bool(negated):
                return False
        return True

    def _unsupported(self, word: str, rule: FirewallRule) -> bool | None:
        if word.startswith(_RATE_MATCHES + _RANDOM_MATCHES) and rule.action is not Action.NOTHING:
            return self._by_rate_or_chance(word, rule)
        if word.startswith("-m set") and (member := self._in_sets(rule.text)) is not None:
            return member
        if word.startswith("-m physdev") and self._context.is_bridged:
            is_port_specific = re.search(r"--physdev-(?:in|out) ", rule.text) is not None
            return False if is_port_specific else "! --physdev-is-" not in rule.text
        if word.startswith("tcp flags"):
            # nft rules that drop by TCP flags are assumed to target only malformed segments.
            return rule.action is not Action.DROP
        return assumed_match(word, rule.text)

    def _by_rate_or_chance(self, word: str, rule: FirewallRule) -> bool:
        self.limit = rule.text
        if word.startswith(_RANDOM_MATCHES):
            matches_in_worst_case = rule.action not in (Action.ACCEPT, Action.RETURN)
        else:
            matches_in_worst_case = _ABOVE.search(rule.text) is not None
        return matches_in_worst_case is self._context.is_worst_case

    def _in_sets(self, text: str) -> bool | None:
        """Evaluate the ``--match-set`` options of a rule. Return None unless they refer to address sets."""
        results = []
        for negated, name, side in _SET.findall(text):
            if name not in self._context.sets or side not in {"src", "dst"}:
                return None
            address = self._packet.source if side == "src" else self._packet.destination
            if (is_member := self._context.sets[name].contains(address)) is None:
                return None
            results.append(is_member is not bool(negated))
        return all(results) if results else None
