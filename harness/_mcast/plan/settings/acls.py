"""Convert the IPv4 ACLs of switch ports and VLAN interfaces (SVIs) to the packet filters of a plan.

A port ACL filters every IPv4 packet, except that an outbound ACL does not apply to packets that the switch
originates. An SVI ACL filters only traffic to and from the switch itself. In the simulation, this means the
IGMP traffic of the switch's querier.
"""

from collections.abc import Iterator, Mapping
from dataclasses import replace
from ipaddress import IPv4Address, IPv4Network

from _mcast.assumptions import AssumptionCode
from _mcast.config.acl_conditions import match_conditions
from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.firewall.conditions import Field, RangeCondition, exactly
from _mcast.net.protocols.firewall.packet import IGMP, UDP
from _mcast.net.protocols.firewall.packet_sets import PROTOCOL_NUMBERS
from _mcast.net.wire.ipv4 import ANY_ADDRESS
from _mcast.scenario.sections.port_filters import AclEntry
from ..resolve.names import ErrorCollector, Loc
from ..types.devices import PlanSwitch
from ..types.filtering import dropping_rule, query_packet, report_packet
from ..types.filters import FilterKind, FilterRule, SwitchFilter
from .switch_entry import MlagPorts, SwitchEntry

_IPV4 = exactly(Field.VERSION, 4)
_ONLY_IGMP = exactly(Field.PROTOCOL, IGMP)
_PROTOCOL_NAMES = {number: name for name, number in PROTOCOL_NUMBERS.items()}
_SAMPLE_GROUP = IPv4Address("239.192.0.1")
_FIRST_EPHEMERAL, _LAST_EPHEMERAL = 32768, 60999
_FILTERS_BEFORE_SNOOPING = ("dell-n",)
"""The vendor profiles on which port ACLs are applied before IGMP snooping.

According to the vendor's manual, port ACLs take priority over the handling of control traffic (N-Series
User's Guide, "ACLs").
"""
_EXEMPTS_OWN_PACKETS = ("cisco-catalyst", "dell-n")
"""The vendor profiles on which outbound ACLs do not apply to packets that the switch originates.

See the Catalyst 2960 Consolidated Platform Configuration Guide 15.2(4)E and the N-Series User's Guide.
"""


class AclPlanner:
    """Converts the ACLs of all switches in a scenario to packet filters.

    Each ACL is converted only once, and each resulting assumption is recorded only once.
    """

    def __init__(
        self, entries: Mapping[str, SwitchEntry], mlag_ports: MlagPorts, errors: ErrorCollector
    ) -> None:
        self._entries = entries
        self._mlag_ports = mlag_ports
        self._errors = errors
        self._rules: dict[tuple[Loc, str], tuple[FilterRule, ...]] = {}
        self._assumed: set[str] = set()

    def filters(self, switch: PlanSwitch, entry: SwitchEntry) -> Iterator[SwitchFilter]:
        """Yield the filters for the ACLs that apply in a broadcast domain."""
        yield from self._port_filters(switch, entry, "acl_in")
        yield from self._port_filters(switch, entry, "acl_out")
        if entry.written.acls:
            yield from self._svi_filters(switch, entry)

    def _port_filters(self, switch: PlanSwitch, entry: SwitchEntry, key: str) -> Iterator[SwitchFilter]:
        users: dict[str, list[str]] = {}
        for port in switch.ports:
            members = self._mlag_ports.get((switch.name, port.name), ())
            if len({self._effect(*member, key) for member in members}) > 1:
                yield from self._peer_filters(switch, port.name, key)
            elif name := getattr(entry.port(port.label), key, None):
                users.setdefault(name, []).append(port.name)
        for name, ports in users.items():
            yield self._port_filter(switch, entry, key, name, tuple(ports))

    def _effect(self, chassis: str, label: str, key: str) -> tuple[FilterRule, ...]:
        """Return the rules of a port's ACL without their texts and lines."""
        entry = self._entries[chassis]
        name = getattr(entry.port(label), key)
        rules = self._convert(entry, name) if name else ()
        return tuple(replace(rule, text="", line="") for rule in rules)

    def _peer_filters(self, switch: PlanSwitch, port: str, key: str) -> Iterator[SwitchFilter]:
        """Yield the ACL that each MLAG peer has on a port-channel."""
        members = self._mlag_ports[switch.name, port]
        for chassis, label in dict.fromkeys(members):
            entry = self._entries[chassis]
            if name := getattr(entry.port(label), key):
                yield replace(
                    self._port_filter(switch, entry, key, name, (port,)),
                    mlag_port=f"{label} of {chassis}",
                    members=tuple(index for index, member in enumerate(members) if member[0] == chassis),
                )

    def _port_filter(
        self, switch: PlanSwitch, entry: SwitchEntry, key: str, name: str, ports: tuple[str, ...]
    ) -> SwitchFilter:
        rules = self._convert(entry, name)
        denial = _igmp_denial(rules, switch.address) if switch.snoops(_SAMPLE_GROUP) else None
        if denial is not None and switch.profile not in _FILTERS_BEFORE_SNOOPING:
            self._assume(
                (*entry.loc, "acls", name),
                denial.line,
                f"ACL {name} on {switch.chassis} denies IGMP and is assumed to filter the messages that "
                "snooping processes; some platforms exempt them from port ACLs",
            )
        if key == "acl_in":
            return SwitchFilter(kind=FilterKind.ACL_IN, ingress=ports, rules=rules, name=name)
        return SwitchFilter(kind=FilterKind.ACL_OUT, egress=ports, rules=rules, name=name)

    def _svi_filters(self, switch: PlanSwitch, entry: SwitchEntry) -> Iterator[SwitchFilter]:
        vlan = None if switch.vlan is None else (entry.written.vlans or {}).get(switch.vlan)
        if vlan is None or vlan.svi == "down" or not switch.ports:
            return
        loc = (*entry.loc, "vlans", str(switch.vlan))
        ports = tuple(port.name for port in switch.ports)
        place = f"VLAN {switch.vlan} of {switch.chassis}"
        if (name := vlan.acl_in) is not None:
            rules = _for_igmp(self._convert(entry, name))
            line = vlan.lines.get("acl_in") or self._errors.scenario_line((*loc, "acl_in"))
            is_querier = switch.behaviour[Dialect.IGMP].querier is not None
            if _igmp_denial(rules, switch.address) is not None:
                effect = (
                    "is assumed to drop the messages before snooping sees them, as the switch is the querier"
                    if is_querier
                    else "is assumed not to affect snooping, as the switch is not the querier"
                )
                reason = f"ACL {name} on {place} denies IGMP and {effect}; platforms differ in this"
                self._assume(loc, line, reason)
            if is_querier:
                yield SwitchFilter(kind=FilterKind.SVI_IN, ingress=ports, rules=rules, name=name, line=line)
        if (name := vlan.acl_out) is not None and switch.profile not in _EXEMPTS_OWN_PACKETS:
            rules = _for_igmp(self._convert(entry, name))
            line = vlan.lines.get("acl_out") or self._errors.scenario_line((*loc, "acl_out"))
            if _igmp_denial(rules, switch.address) is not None:
                reason = f"ACL {name} on {place} denies IGMP and is assumed to drop the switch's own queries"
                self._assume(loc, line, f"{reason}; some platforms exempt their own packets")
            yield SwitchFilter(
                kind=FilterKind.SVI_OUT,
                egress=ports,
                senders=(switch.name,),
                rules=rules,
                name=name,
                line=line,
            )

    def _convert(self, entry: SwitchEntry, name: str) -> tuple[FilterRule, ...]:
        if (entry.loc, name) not in self._rules:
            loc = (*entry.loc, "acls", name)
            items = enumerate(entry.written.acls[name])
            rules = [self._rule(item, name, (*loc, index)) for index, item in items]
            self._rules[entry.loc, name] = (*rules, FilterRule(conditions=(_IPV4,)))
        return self._rules[entry.loc, name]

    def _rule(self, item: AclEntry, name: str, loc: Loc) -> FilterRule:
        conditions = match_conditions(
            item.protocol, item.source, item.source_ports, item.destination, item.destination_ports
        )
        words = [
            item.action,
            "ip" if item.protocol is None else _PROTOCOL_NAMES.get(item.protocol, str(item.protocol)),
        ]
        for prefix, ports in ((item.source, item.source_ports), (item.destination, item.destination_ports)):
            words.append(_format_prefix(prefix))
            if ports:
                words += (
                    "port",
                    ",".join(f"{low}-{high}" if low < high else str(low) for low, high in ports),
                )
        line = item.line or self._errors.scenario_line(loc)
        if item.protocol == UDP and any(
            _FIRST_EPHEMERAL < low <= _LAST_EPHEMERAL or _FIRST_EPHEMERAL <= high < _LAST_EPHEMERAL
            for low, high in item.source_ports
        ):
            reason = (
                f"ACL {name} matches only some ephemeral source ports, from which senders choose at random"
            )
            self._assume(loc, line, reason, AssumptionCode.ACL_MATCH)
        return FilterRule(
            conditions=(_IPV4, *conditions), drops=item.action == "deny", text=" ".join(words), line=line
        )

    def _assume(
        self, loc: Loc, line: str, reason: str, code: AssumptionCode = AssumptionCode.ACL_DEFAULT
    ) -> None:
        if reason not in self._assumed:
            self._assumed.add(reason)
            self._errors.assume(loc, code, reason, line=line)


def _format_prefix(prefix: IPv4Network) -> str:
    return "any" if prefix == ANY_ADDRESS else str(prefix).removesuffix("/32")


def _for_igmp(rules: tuple[FilterRule, ...]) -> tuple[FilterRule, ...]:
    """Return a copy of an ACL's rules that applies only to IGMP and permits all other packets."""
    other = FilterRule(
        conditions=(_IPV4, RangeCondition(field=Field.PROTOCOL, ranges=((0, IGMP - 1), (IGMP + 1, 0xFF)))),
        drops=False,
    )
    return (other, *rules)


def _igmp_denial(rules: tuple[FilterRule, ...], neighbour: IPv4Address) -> FilterRule | None:
    """Return an ACL rule that blocks IGMP, or None if there is no such rule.

    The rule either denies IGMP explicitly, or denies a typical query or report from a host in the local
    subnet.
    """
    samples = (
        query_packet(neighbour),
        report_packet(neighbour, _SAMPLE_GROUP, records=False),
        report_packet(neighbour, _SAMPLE_GROUP, records=True),
    )
    found = [dropping_rule(rules, packet) for packet in samples]
    found += (rule for rule in rules if rule.drops and _ONLY_IGMP in rule.conditions)
    return next((rule for rule in found if rule is not None), None)
