"""The types and patterns that classify switch statements. The table of rules is in ``setting_effects``."""

import re
from dataclasses import dataclass
from enum import Enum, auto
from functools import cached_property

from _mcast.assumptions import AssumptionTopic


class Impact(Enum):
    """The possible effect of a statement on cluster traffic."""

    NONE = auto()
    """The statement cannot affect forwarding."""
    ROUTING = auto()
    """The statement affects only traffic between subnets."""
    ON_CHANGE = auto()
    """The statement does not filter traffic on a working network, but changing the statement can take a link
    down.
    """
    UNMODELLED = auto()
    """The statement can cause traffic to be dropped, and the simulation does not model this effect."""


class Effect(Enum):
    """The possible effect of adding or removing a statement. A negated statement counts as a removal."""

    NONE = auto()
    """The statement does not concern forwarding."""
    TUNES = auto()
    """The statement adjusts forwarding, but neither adding it nor removing it can remove a path."""
    ROUTES = auto()
    """Both adding and removing the statement can remove a path between subnets."""
    SERVES = auto()
    """The statement provides a route or a service. Removing it without a replacement can cut hosts off."""
    ENABLES = auto()
    """Adding the statement cannot remove a path, but removing it can."""
    RESTRICTS = auto()
    """Adding the statement can remove a path, but removing it cannot."""
    LIMITS = auto()
    """Like ``RESTRICTS``, but removing only some of a feature's statements can make it stricter."""
    INTERRUPTS = auto()
    """Both adding and removing the statement can remove a path."""
    MARKS_EDGE = auto()
    """The statement declares an edge port, to which the switch's default BPDU guard or filter applies."""
    BLOCKS_BPDUS = auto()
    """The statement disables or blocks a port that receives a BPDU."""
    STOPS_NEGOTIATION = auto()
    """The statement stops a port from negotiating its trunk mode, on which only another switch may rely."""
    FILTERS_BPDUS = auto()
    """The statement turns the spanning tree off on a port or a switch, which allows a loop."""
    RUNS_SPANNING_TREE = auto()
    """The statement turns the spanning tree on. Removing it allows a loop."""


class TrafficSelector(Enum):
    """The properties by which a statement that the model lacks may select the traffic that it drops."""

    ANY = auto()
    SENDER = auto()
    """Only the port, the VLAN and the addresses of the connected host count."""
    FRAME = auto()
    """Only the port, the VLAN and the size of a frame count."""
    UNTAGGED = auto()
    """Only untagged frames are affected."""
    IPV6 = auto()
    """Only IPv6 packets are affected."""
    MULTICAST = auto()
    """The statement cannot drop unicast traffic on a path that the model traces."""


@dataclass(frozen=True, eq=False)
class Rule:
    """A group of related configuration statements and their possible effect on traffic.

    ``impact`` applies while the statement is present, and ``effect`` applies when it is added or removed.
    ``reason`` is displayed next to each matching line.
    """

    impact: Impact
    effect: Effect
    reason: str
    patterns: tuple[str, ...]
    topic: AssumptionTopic | None = None
    selector: TrafficSelector = TrafficSelector.ANY

    @cached_property
    def pattern(self) -> re.Pattern[str]:
        """Return all of the rule's patterns combined into one regular expression."""
        return re.compile(rf"(?:{'|'.join(self.patterns)})(?![\w-])", re.IGNORECASE)


AUTHENTICATION_SERVERS = re.compile(r"aaa|radius|domain|access ", re.IGNORECASE)
"""Matches AAA and RADIUS statements.

These statements determine whether a port forwards traffic, but only on a switch that uses port
authentication.
"""

DEFINITION = re.compile(
    r"(?:(?:ip |ipv6 |mac )?access-list(?: (?:standard|extended|ip|ipv6|mac))?|ip(?:v6)? prefix-list"
    r"|acl(?: (?:ipv6|number|name|basic|advanced|mac))*|route-map|route-policy|ip igmp profile"
    r"|object-group \S+|time-range"
    r"|(?:class|policy)-map(?: type \S+)?(?: match-\S+)?|class (?:ip|ipv6|mac)|policy|table-map"
    r"|traffic (?:classifier|behavior|policy)|qos policy|template"
    r"|firewall(?: family \S+)? (?:filter|policer)|policy-options \S+)"
    r' "?(?P<name>[^\s"]+)"?(?: name (?P<alias>\S+))?',
    re.IGNORECASE,
)
"""Matches the definition of a named object, such as an access list.

Such an object has no effect until another statement refers to it.
"""

INDEPENDENT_OBJECTS = tuple(
    re.compile(rf"{pattern}(?!\S)", re.IGNORECASE)
    for pattern in (
        r"(router bgp|mlag configuration|vpc domain)()",
        r"(router (?:ospf\S*|isis)) (\S+)",
        r"(protocols) (bgp|ospf3?|isis)",
        r"(routing-instances) (\S+)(?! (?:interface|vlans|bridge-domains) )",  # these can move existing hosts
        r"(?:router bgp|(?:routing-instances \S+ )?protocols bgp) (?:\S+ )*?(neighbor) (?:interface )?(\S+)",
        r"(?:routing-instances \S+ )?protocols bgp (group) (\S+)",
        r"(?:router bgp \S+ |ip(?:v6)? route )?(vrf) (?:(?:definition|context|instance) )?(\S+)",
        r"(?:no )?(ip routing vrf) (\S+)",
        r"interface (nve|vxlan) ?(\d+)",
        r"(?:ip(?:v6)? |policy-options )?(route-map|prefix-list|peer-filter|policy-statement) (\S+)",
        r"(route-map \S+) permit (?:seq )?(\d+)(?:$| match)",
        r"(/routing bgp) (?:connection|peer) .* name=(\S+)",
        r"(/caps-man|/interface wi(?:fi|fiwave2|reless))(?!.*default-name=).* name=(\S+)",
    )
)
"""Patterns for the statements of objects such as a BGP neighbour or a VRF, with groups for kind and name.

The settings of such an object affect only the object itself, so they cannot remove a path if it is new.
"""

REFERENCE = re.compile(
    r"access|acl|filter|polic|class|match|group|profile|map|list|apply|boundary|traffic|template|permit|deny",
    re.IGNORECASE,
)
"""Matches a statement that may refer to a named object, such as an access list.

Without this check, "vlan 10" would be taken as a reference to access list 10.
"""

BUILT_IN = re.compile(r"copp|cpp|control-plane|^default", re.IGNORECASE)
"""Matches the names of built-in policies, which a switch applies even if no statement refers to them."""
