"""Compile the firewall of a node from the files and listings of all its tools."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import lru_cache, partial
from ipaddress import IPv4Interface, IPv6Interface, ip_interface

from _mcast.algorithms import group_by
from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.config.cluster import ClusterConfig, Transport
from _mcast.net.protocols.firewall.packet import OwnAddress
from _mcast.net.protocols.firewall.packet_state import IpSet
from _mcast.net.protocols.firewall.pasted import iptables_tables, parse_rules
from _mcast.net.protocols.firewall.rules import UnsupportedRuleError
from _mcast.net.protocols.firewall.ruleset import Ruleset
from _mcast_site.model.devices import Device
from _mcast_site.model.firewall import Table
from _mcast_site.model.names import match_device_name
from ..configs.linux.compiled_rules import TOOLS, CompiledFirewall, CompiledRule
from ..configs.linux.firewalld import compile_firewalld
from ..configs.linux.firewalld_files import ConfigFile
from ..configs.linux.proxmox.files import FirewallFile, FirewallScope, LineProblem, parse_firewall_file
from ..configs.linux.proxmox.firewall import USES_NFTABLES, Node, compile_firewall, is_enabled
from ..draft.firewall.rule_texts import UNSUPPORTED_RULE
from ..draft.nodes import node_name
from ..draft.progress import quote
from ..service_inputs import firewalld_guess, problem_assumption, profile_zones
from .files import FIREWALLD, PROXMOX, FirewallFiles
from .firewall import Decision, Filter, NodeFirewall
from .loading import lab_rules

_NO_CLUSTER_FILE = "the input has no cluster.fw, which turns the firewall on and can add rules"


def compile_node_firewall(
    shared: FirewallFiles | None,
    own: FirewallFiles | None,
    *,
    node: str,
    host: Device | None,
    cluster: ClusterConfig | None,
    management: IPv4Interface | IPv6Interface | None,
    may_have_host_file: bool = False,
    assumes_multicast: bool = False,
) -> NodeFirewall:
    """Return the firewall of a node. ``shared`` and ``own`` may come from different sites.

    ``management`` is the address to which the node's name resolves. ``may_have_host_file`` is true if the
    input may lack the node's host.fw. ``assumes_multicast`` gives an unknown cluster the default rules for
    corosync's multicast. Equal input returns the same object.
    """
    if own is not None and own.replaces_shared:
        shared = None
    facts = None
    if shared is not None or (own is not None and own.proxmox is not None):
        facts = _proxmox_node(node, cluster, management)
        facts = replace(facts, uses_multicast=True) if assumes_multicast else facts
    zones = profile_zones(host)
    addresses = None
    if host is not None:
        texts = (text for link in host.network.interfaces.values() for text in link.addresses or ())
        addresses = tuple(text for text in texts if "/" in text)
    # Equal files can have different names, which the decisions contain.
    names = tuple(files.files for files in (shared, own) if files)
    zone_items = None if zones is None else tuple(zones.items())
    return _compile(shared, own, facts, zone_items, addresses, names, may_have_host_file=may_have_host_file)


def _proxmox_node(name: str, cluster: ClusterConfig | None, management: OwnAddress | None) -> Node:
    subnet = management.network if management else None
    if cluster is None:
        return Node(subnet=subnet, rings=None)
    members = {node_name((member.name, member.address)): member for member in cluster.nodes}
    own = members.get(name) or members.get(match_device_name(name, members))
    local = dict(own.addresses) if own else {}
    rings: list[tuple[str, str]] = []
    for peer in (member for member in cluster.nodes if member is not own):
        rings += ((local[link], address) for link, address in peer.addresses if link in local)
    uses_multicast = cluster.is_transport_set and cluster.transport is Transport.UDP
    return Node(subnet=subnet, rings=tuple(rings), uses_multicast=uses_multicast)


@lru_cache(maxsize=512)
def _compile(
    shared: FirewallFiles | None,
    own: FirewallFiles | None,
    node: Node | None,
    zones: tuple[tuple[str, str], ...] | None,
    addresses: tuple[str, ...] | None,
    _names: object,
    *,
    may_have_host_file: bool,
) -> NodeFirewall:
    builder = _Builder(may_have_host_file=may_have_host_file)
    if node is not None:
        builder.add_proxmox(shared.proxmox if shared else None, own.proxmox if own else None, node)
    if own is not None:
        builder.add_own(own, None if zones is None else dict(zones))
    tables, ipsets = (own.tables, dict(own.ipsets)) if own else ((), {})
    return NodeFirewall(
        filters=builder.filters,
        lab_rules=partial(lab_rules, builder.compiled, tables, ipsets),
        assumptions=builder.assumptions,
        gaps=builder.gaps,
        addresses=None if addresses is None else tuple(map(ip_interface, addresses)),
    )


@lru_cache(maxsize=128)
def _parse_proxmox(
    file: ConfigFile, scope: FirewallScope, cluster_file: ConfigFile | None = None
) -> FirewallFile:
    cluster = _parse_proxmox(cluster_file, FirewallScope.CLUSTER) if cluster_file else None
    return parse_firewall_file(file.name, file.text.split("\n"), scope, cluster)


class _Builder:
    def __init__(self, *, may_have_host_file: bool) -> None:
        self._may_have_host_file = may_have_host_file
        self.filters: list[Filter] = []
        self.compiled: dict[str, CompiledFirewall] = {}
        self.assumptions: list[Assumption] = []
        self.gaps: list[Assumption] = []

    def add_proxmox(self, cluster_file: ConfigFile | None, host_file: ConfigFile | None, node: Node) -> None:
        cluster = _parse_proxmox(cluster_file, FirewallScope.CLUSTER) if cluster_file else None
        own = (
            _parse_proxmox(host_file, FirewallScope.HOST, cluster_file)
            if host_file
            else FirewallFile(FirewallScope.HOST)
        )
        if not is_enabled(cluster, own, by_default=True):
            return
        source = next(file.name for file in (cluster_file, host_file) if file)
        for file in filter(None, (cluster, own)):
            for problem in file.problems:
                is_gap = not problem.is_skipped and not _is_rule(problem, file)
                (self.gaps if is_gap else self.assumptions).append(problem_assumption(problem))
        if host_file and own.selects_nftables:
            self._assume(host_file.name, USES_NFTABLES)
        if cluster is None:
            self._assume(source, _NO_CLUSTER_FILE)
        rules = {version: compile_firewall(cluster, own, version, node) for version in TOOLS}
        doubt = Decision(None, _NO_CLUSTER_FILE, source) if cluster is None else None
        if self._may_have_host_file:
            doubt = Decision(None, "the input lacks its host.fw, which may accept the packet", source)
        self._add_compiled(PROXMOX, CompiledFirewall(rules=rules), source, doubt)

    def add_own(self, own: FirewallFiles, zones: dict[str, str] | None) -> None:
        self.assumptions += own.assumptions
        self.gaps += own.gaps
        if own.firewalld:
            firewall = compile_firewalld(own.firewalld, zones)
            self.assumptions += (
                *map(problem_assumption, firewall.problems),
                firewalld_guess(own.firewalld, zones),
            )
            self._add_compiled(FIREWALLD, firewall, own.firewalld[0].name)
        for tables in group_by(own.tables, lambda table: (table.tool, table.is_legacy)).values():
            self._add_tables(tables, {name: IpSet(entries) for name, entries in own.ipsets})

    def _assume(self, file: str, reason: str) -> None:
        self.assumptions.append(AssumptionCode.FIREWALL_INPUT.assumption(file=file, reason=reason))

    def _add_compiled(
        self, tool: str, firewall: CompiledFirewall, source: str, doubt: Decision | None = None
    ) -> None:
        self.compiled[tool] = firewall
        for version, program in TOOLS.items():
            rules = firewall.rules[version]
            ruleset = Ruleset(iptables_tables(program, (rule.text() for rule in rules)))
            explain = partial(_explain_compiled, tool, source, rules)
            self.filters.append(Filter(ruleset=ruleset, explain=explain, doubt=doubt))

    def _add_tables(self, tables: Sequence[Table], sets: dict[str, IpSet]) -> None:
        """Add the tables of one tool. They are parsed together, because a script can extend a table."""
        lines = list(_lines(tables))
        try:
            parsed = parse_rules(tables[0].tool, (text for text, _, _ in lines))
        except UnsupportedRuleError:
            reason = "these rules could not be parsed"
            self.gaps.append(
                AssumptionCode.FIREWALL_NOT_PARSED.assumption(file=tables[0].source, reason=reason)
            )
            return
        for problem in parsed.problems:
            _, file, line = lines[problem.line - 1]
            reason = f"the rule was not understood; {quote(problem.reason)}"
            self.assumptions.append(
                AssumptionCode.FIREWALL_NOT_PARSED.assumption(file=file, line=line, reason=reason)
            )
        tool = f"{tables[0].tool}-legacy" if tables[0].is_legacy else tables[0].tool
        self.filters.append(
            Filter(ruleset=Ruleset(parsed.tables), explain=partial(_explain, lines), sets=sets, tool=tool)
        )


def _is_rule(problem: LineProblem, file: FirewallFile) -> bool:
    """Return whether a line is stored as a rule, whose unknown conditions concern only some packets."""
    return any(
        source == problem.source for rules in (file.rules, *file.groups.values()) for _, source in rules
    )


def _lines(tables: Sequence[Table]) -> Iterator[tuple[str, str, int]]:
    for table in tables:
        for rule in table.rules:
            yield rule.text.removeprefix(UNSUPPORTED_RULE).strip(), table.source, rule.line


def _explain(lines: Sequence[tuple[str, str, int]], number: int) -> Decision:
    text, file, line = lines[max(number, 1) - 1]
    return Decision(False, f'"{quote(text)}" drops the packet', file, line)


def _explain_compiled(tool: str, source: str, rules: Sequence[CompiledRule], number: int) -> Decision:
    rule = rules[number - 1]
    origin = next((line for line in rule.origins if line.file), None)
    if origin is None or rule.is_policy:
        reason = f"no rule of {tool} accepts the packet"
    elif not origin.text:
        reason = f"a file of {tool} is invalid"
    else:
        reason = f'"{quote(origin.text)}" drops the packet'
    return Decision(False, reason, origin.file if origin else source, origin.line if origin else 0)
