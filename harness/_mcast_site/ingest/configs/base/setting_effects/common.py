"""The constructors and the parts of patterns that several topics share."""

from _mcast.assumptions import AssumptionTopic
from ..line_rules import Effect, Impact, Rule, TrafficSelector

JUNOS_PORT = r"interfaces (?:interface-range )?\S+"
JUNOS_UNIT = rf"{JUNOS_PORT} unit \S+"
JUNOS_OPTIONS = rf"{JUNOS_PORT} (?:gig|fast|aggregated-)?ether-options"
JUNOS_ANY = r"(?:interfaces|vlans|protocols|\S+-options) (?:\S+ )*"
JUNOS_VRF = r"(?:routing-instances \S+ )?"
ROUTEROS_BRIDGE = r"/interface bridge(?: port)?"
JUNOS_STP = r"protocols (?:stp|rstp|mstp|vstp(?: vlan \S+)?)"
STP = r"(?:spanning-tree|stp)"
STP_SCOPE = rf"{STP}(?: (?:vlan(?:-id)?|mst|instance|ethernet))?(?: [\w/,-]*\d[\w/,-]*)?"
"""Matches the start of a spanning tree statement, with its optional list of VLANs, instances or ports."""
MLAG_DOMAIN = r"(?:mlag configuration|vpc domain \d+|vsx|vlt[- ]domain \d+)"
VTEP = r"interface (?:nve|vxlan) ?\d+"
GATEWAY_GROUP = rf"(?:standby|hsrp|vrrp|vrrp-group|{JUNOS_UNIT} family \S+ address \S+ vrrp\S*)(?: \d+)?"
ROUTING_PROTOCOL = rf"(?:router (?:bgp|ospf\S*|isis)|{JUNOS_VRF}protocols (?:bgp|ospf3?|isis))"


def irrelevant(reason: str, *patterns: str) -> Rule:
    """Return a rule for statements that cannot affect forwarding."""
    return Rule(Impact.NONE, Effect.NONE, reason, patterns)


def routing(effect: Effect, *patterns: str) -> Rule:
    """Return a rule for statements that affect only routed traffic."""
    return Rule(Impact.ROUTING, effect, "routing between subnets is not modelled", patterns)


def setting(effect: Effect, reason: str, *patterns: str) -> Rule:
    """Return a rule for statements that drop no traffic on a working network."""
    return Rule(Impact.ON_CHANGE, effect, reason, patterns)


def failover(effect: Effect, feature: str, *patterns: str) -> Rule:
    """Return a rule for statements with which a failure or a recovery takes another course than the model."""
    reason = f"{feature} takes effect during a failure or a recovery, and is not modelled"
    return Rule(Impact.ON_CHANGE, effect, reason, patterns, AssumptionTopic.FAILOVER)


def unmodelled(
    effect: Effect,
    feature: str,
    *patterns: str,
    topic: AssumptionTopic | None = None,
    selector: TrafficSelector = TrafficSelector.ANY,
) -> Rule:
    """Return a rule for statements that may drop traffic on a working network."""
    return Rule(Impact.UNMODELLED, effect, f"{feature} is not modelled", patterns, topic, selector)
