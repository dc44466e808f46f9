"""The frame filters of a switch as plain data: ACLs, port isolation and the firewall of a bridge."""

from dataclasses import dataclass
from enum import Enum

from _mcast.net.protocols.firewall.conditions import RangeCondition
lazy from _mcast.net.protocols.firewall.packet import Packet
from .optional import optional


class FilterKind(Enum):
    """The setting that a filter implements. The values are used in the text form of a plan."""

    ACL_IN = "inbound ACL"
    ACL_OUT = "outbound ACL"
    SVI_IN = "inbound SVI ACL"
    SVI_OUT = "outbound SVI ACL"
    PROTECTED = "protected ports"
    PRIVATE_VLAN = "private VLAN"
    FIREWALL = "bridge firewall"
    FRAGMENTS = "limit for fragments"


@dataclass(frozen=True, slots=True, kw_only=True)
class FilterRule:
    """An ACL entry or firewall rule. A packet matches the rule if it meets all of the rule's conditions.

    The conditions use neither negation nor masks. If the rule has any conditions, one condition selects the
    IP version. ``line`` is the rule's source line, if known. ``text`` is empty for the implicit deny of an
    ACL.
    """

    conditions: tuple[RangeCondition, ...] = ()
    drops: bool = True
    text: str = ""
    line: str = ""


class LimitEffect(Enum):
    """The effect of br_netfilter on a fragmented datagram. The model and the labs implement only the drop."""

    DROPPED = "dropped"
    UNTAGGED = "untagged"
    """Linux 6.1 sends the fragments without their VLAN tag, but Linux 7.3 keeps the tag."""
    DIVIDED = "divided"
    """The bridge divides the fragments, which would otherwise exceed the MTU of the egress port."""


@dataclass(frozen=True, slots=True, kw_only=True)
class FragmentLimit:
    """The fragmented datagrams that a bridge with a firewall does not forward unchanged.

    The limit affects a datagram of one of the IP ``versions`` that exceeds both sizes, which are in bytes.
    """

    versions: tuple[int, ...]
    fragment_size: int = 0
    datagram_size: int = 0
    effect: LimitEffect = LimitEffect.DROPPED

    def causes(self, effect: LimitEffect, packet: Packet) -> bool:
        """Return whether the limit has the given effect on a datagram."""
        if effect is not self.effect or not packet.fragments or packet.version not in self.versions:
            return False
        return packet.fragments[0] > self.fragment_size and packet.size > self.datagram_size


@dataclass(frozen=True, slots=True, kw_only=True)
class SwitchFilter:
    """A stateless packet filter in one broadcast domain.

    The first matching rule determines whether a frame is dropped. Frames that match no rule pass. The port
    fields determine which frames are filtered:

    - If only ``ingress`` is set, frames received on those ports are filtered before snooping.
    - If only ``egress`` is set, frames sent on those ports are filtered, except for frames that the switch
      originates. If ``senders`` is also set, only frames that originate from those devices are filtered.
    - If both are set, frames forwarded from an ingress port to an egress port are filtered after snooping.

    ``name`` is the name of the ACL, or a description of the private VLAN. ``line`` is the source line of the
    setting, unless the setting has a separate line for each port.
    """

    kind: FilterKind
    ingress: tuple[str, ...] = ()
    egress: tuple[str, ...] = ()
    senders: tuple[str, ...] = ()
    rules: tuple[FilterRule, ...] = (FilterRule(),)
    name: str = ""
    line: str = ""
    mlag_port: str = optional("")
    """The port that has the ACL, such as ``Po1 of swb``, if the other MLAG peer filters differently.

    The ACL applies to the whole port-channel while one of ``members`` is up.
    """
    members: tuple[int, ...] = optional(())
    """The positions of the member links of ``mlag_port``."""
    fragment_rules: tuple[FilterRule, ...] = optional(())
    """The rules that replace ``rules`` for all fragments of a datagram except the first.

    Only a bridge firewall without connection tracking has them. The last rule accepts every fragment.
    """
    older_fragment_rules: tuple[FilterRule, ...] = optional(())
    """The ``fragment_rules`` on Linux 6.1 to 6.18, without their texts, if they differ."""
    limit: FragmentLimit | None = optional(None)  # noqa: RUF009  declares a field
    """The limit of a ``FRAGMENTS`` filter, which has no rules."""

    def __str__(self) -> str:
        """Describe the filter, e.g. ``inbound ACL SERVERS on p1, p2``."""
        ports = ", ".join(dict.fromkeys((*self.ingress, *self.egress)))
        return " ".join(part for part in (self.kind.value, self.name, "on", ports) if part)
