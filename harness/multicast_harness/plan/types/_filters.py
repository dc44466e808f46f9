"""The frame filters of a switch as plain data: ACLs, port isolation and the firewall of a bridge."""

from __future__ import annotations

from dataclasses import dataclass
from enum import Enum

from multicast_harness.net.protocols.firewall.conditions import RangeCondition


class FilterKind(Enum):
    """The setting that a filter implements. The values are used in the text form of a plan."""

    ACL_IN = "inbound ACL"
    ACL_OUT = "outbound ACL"
    SVI_IN = "inbound SVI ACL"
    SVI_OUT = "outbound SVI ACL"
    PROTECTED = "protected ports"
    PRIVATE_VLAN = "private VLAN"
    FIREWALL = "bridge firewall"


@dataclass(frozen=True, slots=True, kw_only=True)
class FilterRule:
    """An ACL entry or firewall rule, which matches the packets that meet all of its conditions.

    The conditions are neither negated nor masked. Unless there are none, one of them selects an IP version.
    ``line`` is the source line of the rule, if it has one. The implicit deny of an ACL has no ``text``.
    """

    conditions: tuple[RangeCondition, ...] = ()
    drops: bool = True
    text: str = ""
    line: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class SwitchFilter:
    """A stateless filter in one broadcast domain. The first matching rule decides, and other frames pass.

    The ports determine where the filter applies:

    - With only ``ingress``, to frames received on these ports, before snooping processes them.
    - With only ``egress``, to frames sent on these ports. If there are ``senders``, it applies only to the
      frames that these devices originate. Otherwise it applies to all frames except the switch's own.
    - With both, to frames forwarded from an ingress port to an egress port, after snooping.

    ``name`` is the name of the ACL, or a description of the private VLAN. ``line`` is the source line of the
    setting, unless each port has its own.
    """

    kind: FilterKind
    ingress: tuple[str, ...] = ()
    egress: tuple[str, ...] = ()
    senders: tuple[str, ...] = ()
    rules: tuple[FilterRule, ...] = (FilterRule(),)
    name: str = ""
    line: str = ""

    def __str__(self) -> str:
        """Return e.g. ``inbound ACL SERVERS on p1, p2``."""
        ports = ", ".join(dict.fromkeys((*self.ingress, *self.egress)))
        return " ".join(part for part in (self.kind.value, self.name, "on", ports) if part)
