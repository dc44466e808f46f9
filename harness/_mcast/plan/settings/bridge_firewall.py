"""Convert the firewall rules of a host with a Linux bridge to filters for the packets that the bridge
forwards.

The kernel passes a bridged frame to the IP firewall only if the frame is untagged at both the ingress and the
egress port, unless ``bridge-nf-filter-vlan-tagged`` is set. Packets to and from the host itself do not count
as forwarded.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from ipaddress import IPv4Network, IPv6Network
from itertools import product

from _mcast.assumptions import AssumptionCode
from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.firewall.bridged import (
    BridgePath,
    FlatRule,
    Flattener,
    bridged_rules,
    distinguishes_fragments,
    port_patterns,
)
from _mcast.net.protocols.firewall.conditions import Field, NameCondition
from _mcast.net.protocols.firewall.loading import load_doubts, load_ruleset
from _mcast.net.protocols.firewall.outcomes import BRIDGED_HOOKS
from _mcast.net.protocols.firewall.packet import ConntrackState
from _mcast.net.protocols.firewall.rules import TooManyRulesError
from _mcast.net.protocols.firewall.ruleset import Ruleset
from _mcast.scenario.profiles import DataPlane
from _mcast.scenario.sections.firewall import ForwardFirewall
from _mcast.secrets import redact
from ..resolve.names import ErrorCollector
from ..types.devices import PeerKind, PlanHost, PlanSwitch, Port
from ..types.filters import FilterKind, FilterRule, SwitchFilter
from .bridge_fragments import BridgePorts, fragment_limits
from .firewall import read_firewall
from .switch_entry import SwitchEntry

_Chains = tuple[tuple[str, SwitchFilter], ...]
"""The base chains that drop bridged packets, each with its hook, and as a filter without ports."""
_ACCEPT = FilterRule(drops=False)


def plan_bridge_firewalls(
    switches: Sequence[PlanSwitch],
    entries: Mapping[str, SwitchEntry],
    errors: ErrorCollector,
    hosts: Sequence[PlanHost],
    sources: Sequence[IPv4Network | IPv6Network],
) -> dict[str, PlanSwitch]:
    """Return the broadcast domains that have a ``forward_firewall`` setting with their filters, keyed by
    name. ``sources`` lists the addresses from which hosts can send, apart from the bridge's own subnet.
    """
    nodes = {_node_of(port) for switch in switches for port in switch.ports}
    firewalls: dict[str, _Firewall | None] = {}
    found = {}
    for switch in switches:
        entry = entries.get(switch.chassis)
        if entry is None or entry.written.forward_firewall is None or switch.is_bond:
            continue
        if switch.chassis not in firewalls:
            firewalls[switch.chassis] = _load(switch, entry, entry.written.forward_firewall, nodes, errors)
        if (firewall := firewalls[switch.chassis]) is not None:
            filters = (*firewall.filters(switch, sources), *firewall.limit_filters(switch, switches, hosts))
            found[switch.name] = replace(switch, filters=filters, reassembles=firewall.tracked_versions)
    return found


def _node_of(port: Port) -> str:
    """Return the name of the node that is connected to a switch port, without any interface suffix.

    Return an empty string if the port is connected to another switch.
    """
    return "" if port.peer_kind is PeerKind.SWITCH else port.peer.partition(".")[0]


def _load(
    switch: PlanSwitch, entry: SwitchEntry, written: ForwardFirewall, nodes: set[str], errors: ErrorCollector
) -> _Firewall | None:
    """Load the firewall rules that apply to the packets that a Linux bridge forwards.

    Return None if the firewall configuration is invalid.
    """
    loc, known_errors = (*entry.loc, "forward_firewall"), len(errors)
    if switch.platform is not DataPlane.LINUX_BRIDGE:
        errors.add(
            loc, f'{switch.chassis} is not a Linux bridge, so it has no FORWARD chain; use "acls" instead'
        )
    if written.host is not None and written.host not in nodes:
        errors.add((*loc, "host"), f'there is no node "{written.host}"; name the host that has this bridge')
    commands = read_firewall(written, loc, errors)[0]
    ruleset, problems = load_ruleset(commands)
    for problem in problems:
        errors.add(loc, f"{problem}; correct or remove the rule")
    if len(errors) > known_errors:
        return None
    # Even a lab only evaluates these rules, so no real tool rejects them.
    interfaces = {written.interface or switch.chassis, *(port.label for port in switch.ports)}
    for doubt in load_doubts(commands, interfaces):
        reason = f"the firewall rules of {switch.chassis} are assumed to load, but {redact(doubt)}"
        errors.assume(loc, AssumptionCode.RULES_NOT_LOADED, reason)
    return _Firewall(switch.chassis, entry, written, ruleset, errors)


class _Firewall:
    """The parsed firewall rules of one Linux bridge. The rules apply to all VLANs of the bridge."""

    def __init__(
        self,
        bridge: str,
        entry: SwitchEntry,
        written: ForwardFirewall,
        ruleset: Ruleset,
        errors: ErrorCollector,
    ) -> None:
        self.tracked_versions = tuple(filter(ruleset.uses_conntrack, (4, 6)))
        self._bridge = bridge
        self._written = written
        self._mtu = entry.written.mtu
        self._ruleset = ruleset
        self._errors = errors
        self._loc = (*entry.loc, "forward_firewall")
        self._line = entry.written.lines.get("forward_firewall") or errors.scenario_line(self._loc)
        self._interface = written.interface or _interface_name(bridge, ruleset)
        self._patterns = port_patterns(ruleset)
        self._chains: dict[BridgePath, _Chains] = {}
        self._assumed: set[str] = set()

    def filters(
        self, switch: PlanSwitch, senders: Sequence[IPv4Network | IPv6Network]
    ) -> Iterator[SwitchFilter]:
        """Yield the packet filters that implement a Linux bridge's firewall in one broadcast domain."""
        groups: dict[tuple[bool, ...], list[Port]] = {}
        for port in filter(self._is_filtered, switch.ports):
            key = [pattern.holds(port.label) for pattern in self._patterns]
            groups.setdefault((bool(key and port.label), *key), []).append(port)
        subnet = IPv4Network((switch.address, switch.querier_ready[Dialect.IGMP].prefix_length), strict=False)
        found: dict[SwitchFilter, None] = {}
        for sources, targets in product(groups.values(), repeat=2):
            ingress, egress = (tuple(port.name for port in ports) for ports in (sources, targets))
            path = BridgePath(
                bridge=self._interface,
                broadcast=subnet.broadcast_address,
                ingress=sources[0].label,
                egress=targets[0].label,
                sources=(subnet, *senders),
            )
            for hook, chain in self._flatten(path):
                exits = () if hook == "prerouting" else egress
                if exits != ingress or len(ingress) > 1:
                    found[replace(chain, ingress=ingress, egress=exits, line=self._line)] = None
        yield from found

    def limit_filters(
        self, switch: PlanSwitch, switches: Sequence[PlanSwitch], hosts: Sequence[PlanHost]
    ) -> Iterator[SwitchFilter]:
        """Yield the filters for the fragments that the bridge does not forward unchanged."""
        filtered = list(filter(self._is_filtered, switch.ports))
        unfiltered = [port for port in switch.ports if not (self._is_filtered(port) or self._is_host(port))]
        bridge = BridgePorts(switch=switch, filtered=filtered, unfiltered=unfiltered, mtu=self._mtu)
        for egress, limit in fragment_limits(bridge, self.tracked_versions, switches, hosts):
            yield SwitchFilter(
                kind=FilterKind.FRAGMENTS,
                ingress=tuple(port.name for port in filtered),
                egress=tuple(port.name for port in egress),
                rules=(),
                line=self._line,
                limit=limit,
            )

    def _is_filtered(self, port: Port) -> bool:
        return not self._is_host(port) and (self._written.filter_tagged or not port.tagged)

    def _is_host(self, port: Port) -> bool:
        """Return whether a simulated bridge port represents the bridge's own interface, which connects the
        bridge to its host.
        """
        node, host = _node_of(port), self._written.host
        if not node or port.label:
            return False
        return self._bridge.startswith(f"{node}-") if host is None else node == host

    def _flatten(self, path: BridgePath) -> _Chains:
        if path in self._chains:
            return self._chains[path]
        new = Flattener(path)
        try:
            self._chains[path] = self._base_chains(path, new)
            replies = self._base_chains(path, Flattener(path, ConntrackState.ESTABLISHED))
        except TooManyRulesError:
            self._chains[path] = replies = ()
            self._assume("is too large to evaluate, and is assumed to accept all bridged packets")
        for text in new.skipped:
            self._assume(f'has a rule that cannot be evaluated and is ignored: "{_quote(text)}"')
        if new.guessed:
            self._assume("matches on bridge port names, and unnamed ports are assumed not to match")
        if replies != self._chains[path]:
            self._assume("tracks connections, but unicast replies are evaluated like new connections")
        return self._chains[path]

    def _base_chains(self, path: BridgePath, flattener: Flattener) -> _Chains:
        found, older_kernel = [], Flattener(path, on_older_kernel=True)
        for version, hook in product((4, 6), BRIDGED_HOOKS):
            for base, chains in self._ruleset.base_chains(version, hook):
                rules = _filter_rules(flattener.flatten(version, base, chains))
                item = SwitchFilter(kind=FilterKind.FIREWALL, rules=rules)
                if distinguishes_fragments(self._ruleset, version):
                    later = _filter_rules(flattener.flatten(version, base, chains, later=True))
                    older = _filter_rules(older_kernel.flatten(version, base, chains, later=True))
                    unnamed = () if older == later else (*(replace(rule, text="") for rule in older), _ACCEPT)
                    item = replace(item, fragment_rules=(*later, _ACCEPT), older_fragment_rules=unnamed)
                if rules or item.fragment_rules[:-1] or item.older_fragment_rules:
                    found.append((hook, item))
        return tuple(found)

    def _assume(self, predicate: str) -> None:
        if predicate not in self._assumed:
            self._assumed.add(predicate)
            reason = f"the firewall of {self._bridge} {predicate}"
            self._errors.assume(self._loc, AssumptionCode.FIREWALL_RULE, reason, line=self._line)


def _filter_rules(rules: Iterable[FlatRule]) -> tuple[FilterRule, ...]:
    return tuple(
        FilterRule(conditions=rule.conditions, drops=rule.drops, text=_quote(rule.text)) for rule in rules
    )


def _quote(rule: str) -> str:
    """Redact secrets from a firewall rule so that the rule can be quoted in output.

    Exclamation marks in the rule are treated as negations and not as the start of a comment.
    """
    return " ! ".join(map(redact, rule.replace("'!'", "!").split(" ! ")))


def _interface_name(bridge: str, ruleset: Ruleset) -> str:
    """Return the Linux interface name of a bridge whose scenario name has the form ``vmbr0`` or
    ``HOST-vmbr0``.

    Both the host name and the interface name may contain hyphens, so the function prefers the longest suffix
    that a firewall rule uses as an interface name.
    """
    mentioned = {
        name
        for rule in bridged_rules(ruleset)
        for condition in rule.conditions
        if isinstance(condition, NameCondition)
        and condition.field in (Field.IN_INTERFACE, Field.OUT_INTERFACE)
        for name in condition.names
    }
    parts = bridge.split("-")
    endings = ("-".join(parts[index:]) for index in range(len(parts)))
    return next((ending for ending in endings if ending in mentioned), parts[-1])
