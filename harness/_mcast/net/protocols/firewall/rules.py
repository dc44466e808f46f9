"""Tables, chains and rules as the kernel stores them. ``ruleset`` evaluates them.

iptables, ip6tables and nft share one representation, because Debian's iptables also writes to nftables.
The iptables priorities come from linux/netfilter_ipv4.h.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator
from dataclasses import dataclass, field
from enum import Enum, auto
from functools import lru_cache
from ipaddress import ip_address

from .conditions import AnyOf, Condition, Field, MatchKind, UnknownMatch
from .packet import ICMP, ICMPV6, IGMP, INTERFACE, UDP, Direction

CONNTRACK_PRIORITY = -200
"""The hook priority of connection tracking (NF_IP_PRI_CONNTRACK)."""
FIRST_HOOKS = ("prerouting", "output")
MAX_RULES = 200_000
"""Maximum number of rules evaluated per packet. Repeated jumps between chains can take exponential time."""
HOOKS = {Direction.IN: ("prerouting", "input"), Direction.OUT: ("output", "postrouting")}
LOCAL_HOOKS = (*HOOKS[Direction.IN], *HOOKS[Direction.OUT])
IP_HOOKS = (*LOCAL_HOOKS, "forward")
IP_FAMILIES = {4: frozenset({"ip", "inet"}), 6: frozenset({"ip6", "inet"})}
SIMULATED_PROTOCOLS = (ICMP, IGMP, UDP, ICMPV6)


class UnsupportedRuleError(Exception):
    """Raised when a firewall command cannot be evaluated.

    The message is a phrase such as ``cannot evaluate "-m u32" in ...``.
    """


class TooManyRulesError(Exception):
    """Raised when evaluating a packet exceeds the rule limit because chains jump to each other too often."""


class RuleAction(Enum):
    """The action that a rule applies to a matching packet."""

    ACCEPT = "accept"
    DROP = "drop"
    RETURN = "return"
    JUMP = "jump"
    GOTO = "goto"
    NOTHING = "nothing"
    """The rule only counts or logs, and evaluation continues with the next rule."""
    NO_TRACKING = "no tracking"
    SET_MARK = "set mark"
    UNKNOWN = "unknown"


_MODIFIED = {RuleAction.SET_MARK: frozenset({Field.MARK}), RuleAction.NO_TRACKING: frozenset({Field.STATE})}


class UnmodelledEffect(Enum):
    """The possible effect of a target or statement that is not modelled."""

    MODIFIES = auto()
    """It changes the packet or its metadata, and evaluation continues."""
    RECORDS = auto()
    """It stores state that the rules for later packets can test, and evaluation continues."""
    TRANSLATES = auto()
    """It rewrites addresses or ports, and accepts the packet."""
    DECIDES = auto()
    """It may issue any verdict."""


@dataclass(frozen=True, slots=True, kw_only=True)
class UnknownAction:
    """A target or statement that is not modelled. Messages call it ``name``.

    ``fields`` lists the modelled fields that it may change. ``source`` is the new source address of a
    translation, if the rule specifies a single address.
    """

    name: str
    tokens: tuple[str, ...]
    effect: UnmodelledEffect
    fields: frozenset[Field] = frozenset()
    source: str = ""

    def replaces_source(self, address: str) -> bool:
        """Return whether the action certainly gives a packet from an address another source."""
        try:
            ends = [ip_address(end) for end in self.source.split("-")]
            own = ip_address(address)
        except ValueError:  # The rule specifies neither an address nor a range.
            return False
        return own.version == ends[0].version and not int(ends[0]) <= int(own) <= int(ends[-1])


def without_ports(target: str) -> str:
    """Return the address or the range in the target of a NAT rule, such as ``[fd00::1]:5405``."""
    if target.startswith("["):
        return target.rpartition("]")[0].replace("[", "").replace("]", "")
    is_ipv6 = target.count(":") > 1
    return target if is_ipv6 else target.partition(":")[0]


@dataclass(frozen=True, slots=True, kw_only=True)
class FirewallRule:
    """A firewall rule. Its original ``text`` serves only for quoting.

    ``target`` is the chain to jump to, ``mark`` is the value and mask for SET_MARK, and ``unknown_action``
    describes the action UNKNOWN. ``comment`` and ``remarks``, which holds the options for logging and for
    rejection messages, have no effect on whether packets pass. ``line`` is the number of the rule's first
    line in the text that was parsed, if it is known.
    """

    text: str
    conditions: tuple[Condition, ...] = ()
    unknown_matches: tuple[UnknownMatch, ...] = ()
    changing: tuple[tuple[Condition, str], ...] = ()
    """The conditions that test a set whose members change at run time, each with the set's declaration."""
    action: RuleAction = RuleAction.NOTHING
    target: str = ""
    mark: tuple[int, int] = (0, 0)
    unknown_action: UnknownAction | None = None
    comment: str = ""
    remarks: tuple[str, ...] = ()
    problem: str = ""
    """The reason why the real tool may reject the rule."""
    line: int = field(default=0, compare=False)

    @property
    def rejects(self) -> bool:
        """Whether the rule answers the packets that it drops with an ICMP error or a TCP reset."""
        return self.action is RuleAction.DROP and not {"REJECT", "reject"}.isdisjoint(self.remarks)

    @property
    def unsupported(self) -> tuple[str, ...]:
        """The names of the matches and of the action that cannot be evaluated."""
        parts = (*self.unknown_matches, self.unknown_action)
        return tuple(dict.fromkeys(part.name for part in parts if part is not None))

    @property
    def effect(self) -> UnmodelledEffect | None:
        """The effect of the rule's unknown action, if it has such an action."""
        return None if self.unknown_action is None else self.unknown_action.effect

    @property
    def matches(self) -> tuple[object, ...]:
        """The fields that determine which packets the rule matches."""
        return self.conditions, self.unknown_matches, self.changing

    @property
    def behaviour(self) -> tuple[object, ...]:
        """The fields that determine the rule's effect on packets."""
        return self.matches, self.action, self.target, self.mark, self.unknown_action

    @property
    def content(self) -> tuple[object, ...]:
        """The fields that are compared when a firewall rule is deleted by repeating its specification."""
        return self.behaviour, self.comment, self.remarks

    @property
    def is_relevant(self) -> bool:
        """Whether the firewall rule can affect any packet in a simulated network.

        The rule must be able to match such a packet, and must do more than count or log.
        """
        return self.can_affect(SIMULATED_PROTOCOLS)

    def can_affect(self, protocols: tuple[int | str, ...], interface: str = INTERFACE) -> bool:
        """Return whether the firewall rule can affect a packet of one of the IP protocols on an interface."""
        return (
            self.action is not RuleAction.NOTHING
            and self.can_match(Field.PROTOCOL, protocols)
            and self.can_match(Field.IN_INTERFACE, (interface,))
            and self.can_match(Field.OUT_INTERFACE, (interface,))
        )

    def can_match(self, tested: Field, values: Collection[int | str]) -> bool:
        """Return whether the rule's conditions on a packet field allow one of the given values."""
        return all(
            isinstance(condition, AnyOf) or condition.field is not tested or any(map(condition.holds, values))
            for condition in self.conditions
        )


@dataclass(slots=True, kw_only=True)
class Chain:
    """A chain of firewall rules. Only base chains have a ``hook``.

    Among base chains with equal priority, the most recently created chain (highest ``born``) runs first.
    """

    name: str
    hook: str = ""
    priority: int = 0
    born: int = 0
    devices: tuple[str, ...] = ()
    """The interfaces of an ingress or egress hook."""
    is_dormant: bool = False
    translates: bool = False
    """Whether the chain has the type nat."""
    accepts: bool = True
    """Whether the chain's default policy is to accept. ``policy_text`` is the command that set the policy."""
    policy_text: str = ""
    policy_line: int = 0
    rules: list[FirewallRule] = field(default_factory=list)

    @property
    def precedes_conntrack(self) -> bool:
        """Whether this base chain runs before connection tracking, and therefore sees no connection state."""
        return self.hook in FIRST_HOOKS and self.priority <= CONNTRACK_PRIORITY

    @property
    def policy(self) -> FirewallRule:
        """The default policy, as a rule without conditions."""
        text = self.policy_text or ("" if self.accepts else f"the policy of {self.name}")
        return _policy_rule(text, self.policy_line, accepts=self.accepts)


@lru_cache(maxsize=256)
def _policy_rule(text: str, line: int, *, accepts: bool) -> FirewallRule:
    return FirewallRule(text=text, action=RuleAction.ACCEPT if accepts else RuleAction.DROP, line=line)


Tables = dict[tuple[str, str], dict[str, Chain]]
"""Maps (family, table name) to that table's chains by name."""


@dataclass(frozen=True, slots=True, kw_only=True)
class FirewallVerdict:
    """Whether a packet passes the firewall, and the text of the rule or policy that determined the verdict.

    ``by`` is empty if no rule or policy applied. If the verdict depends on an unknown match, ``is_certain``
    is false and the packet is assumed to pass.
    """

    passes: bool
    by: str = ""
    is_certain: bool = True
    rule: FirewallRule | None = field(default=None, compare=False, repr=False)
    """The rule or policy that drops the packet or may drop it."""


def modified_fields(rule: FirewallRule) -> frozenset[Field]:
    """Return the packet fields that a rule may change before the next rule tests them."""
    if rule.unknown_action is not None:
        return rule.unknown_action.fields
    return _MODIFIED.get(rule.action, frozenset())


def loops(tables: Tables) -> Iterator[FirewallRule]:
    """Yield the jump rules that close a loop between chains. iptables and nft reject such loops."""
    for chains in tables.values():
        finished: set[str] = set()
        for start, chain in chains.items():
            path = {} if start in finished else {start: iter(chain.rules)}
            while path:
                rule = next(path[next(reversed(path))], None)
                if rule is None:
                    finished.add(path.popitem()[0])
                elif rule.target in path:
                    yield rule
                elif rule.target in chains and rule.target not in finished:
                    path[rule.target] = iter(chains[rule.target].rules)


def inert_chains(chains: dict[str, Chain]) -> set[str]:
    """Return the names of the chains that return every packet unchanged, such as ufw's logging chains."""
    names = set()
    for name, chain in chains.items():
        if not chain.hook and all(map(_is_inert, chain.rules)):
            names.add(name)
    return names


def _is_inert(rule: FirewallRule) -> bool:
    # Any unknown match other than a rate limit may record state, as "recent" does.
    only_limits = all(match.kind is MatchKind.RATE for match in rule.unknown_matches)
    return rule.action in {RuleAction.NOTHING, RuleAction.RETURN} and only_limits


def reachable_rules(
    chain: Chain, chains: dict[str, Chain], seen: set[int], applies: Callable[[FirewallRule], bool]
) -> Iterator[FirewallRule]:
    """Yield the rules that ``applies`` selects in a chain and in the chains to which those rules jump."""
    if id(chain) in seen:
        return
    seen.add(id(chain))
    for rule in chain.rules:
        if applies(rule):
            yield rule
            if rule.action in (RuleAction.JUMP, RuleAction.GOTO) and rule.target in chains:
                yield from reachable_rules(chains[rule.target], chains, seen, applies)
