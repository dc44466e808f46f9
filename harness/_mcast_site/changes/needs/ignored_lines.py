"""List the lines of a site's switches and hosts that the needs and the labs ignore, with their scopes."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from ipaddress import IPv4Network, IPv6Network, ip_network

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.net.protocols.firewall.loading import load_ruleset
from _mcast.net.protocols.firewall.ruleset import Ruleset
from _mcast.plan.types.devices import FirewallCommand
from _mcast.secrets.files import is_hook
from _mcast_site.ingest.configs.base.line_rules import Effect, TrafficSelector
from _mcast_site.ingest.configs.base.line_scope import LineScope, line_scope
from _mcast_site.ingest.configs.base.notes import NoteCode
from _mcast_site.ingest.configs.base.setting_effects.failures import AGGRESSIVE_UDLD
from _mcast_site.ingest.configs.base.setting_effects.filters import ACCESS_MAP, MLAG
from _mcast_site.ingest.configs.hooks import hooks_by_line
from _mcast_site.ingest.configs.linux import option_effects
from _mcast_site.ingest.configs.read import Configuration
from _mcast_site.ingest.draft.hosts.settings import filtering_settings
from _mcast_site.ingest.draft.hosts.unparsed_lines import unparsed_lines
from _mcast_site.ingest.draft.progress import quote
from _mcast_site.ingest.draft.switches.assumptions import failover_lines
from _mcast_site.ingest.load import Site
from _mcast_site.ingest.outputs.base.text import Line
from _mcast_site.ingest.site_network.assumptions import ignored_settings
from _mcast_site.ingest.site_network.builder import build_network
from _mcast_site.ingest.site_network.switches import SiteSwitch
from _mcast_site.model.devices import VlanFilter
from _mcast_site.model.scripts.kernel_commands import KernelCommand, Subject
from .evidence import has_settled_hooks
from .hooks.effects import hook_effects, keeps_paths
from .state import SiteState

_SELECTORS = {
    AssumptionCode.SWITCH_SETTING: TrafficSelector.ANY,
    AssumptionCode.SWITCH_PORT: TrafficSelector.ANY,
    AssumptionCode.LINE_NOT_PARSED: TrafficSelector.ANY,
    AssumptionCode.MULTICAST_SETTING: TrafficSelector.MULTICAST,
    AssumptionCode.MULTICAST_LINE_NOT_PARSED: TrafficSelector.MULTICAST,
}
"""The codes of ignored switch lines, and the selector of each unless its rule has a narrower one."""


@dataclass(frozen=True, slots=True, kw_only=True)
class IgnoredLine:
    """An ignored line of a device. ``is_failover`` is true if it takes effect only when a link is lost.

    ``vlan_filter`` is the access list that the line applies to a VLAN, if all of its entries are known.
    ``ruleset`` holds the firewall rule that the hook of a host adds to a built-in chain. ``sources`` holds
    the prefixes to which a routing rule is limited, if any.
    """

    assumption: Assumption
    scope: LineScope
    selector: TrafficSelector = TrafficSelector.ANY
    is_failover: bool = False
    vlan_filter: VlanFilter | None = None
    ruleset: Ruleset | None = None
    sources: tuple[IPv4Network | IPv6Network, ...] = ()


class IgnoredLines:
    """The ignored lines in all ``versions`` of a site, from which the states of a rollout are combined.

    ``old`` is the input of the first version.
    """

    def __init__(self, versions: Sequence[SiteState], old: Site) -> None:
        self._by_file: dict[int, list[IgnoredLine]] = {}
        """The lines of each configuration, by its identity."""
        self._versions = versions  # They keep the configurations alive, so that the identities stay valid.
        for state in versions:
            self._add_switches(state)
            for name, host in state.hosts.items():
                if host.configuration is not None:
                    has_zones = _has_firewalld_files(state, name)
                    effects = hook_effects(versions[0].hosts.get(name, host), old)
                    inert = {command for command, subjects in effects.items() if not subjects}
                    lines = list(_host_lines(host.configuration, inert, has_zones=has_zones))
                    if lines and has_settled_hooks(name, old):
                        lines = [_limited_to_stanza(line, host.configuration) for line in lines]
                    self._by_file.setdefault(id(host.configuration), lines)

    def __bool__(self) -> bool:
        return any(self._by_file.values())

    def _add_switches(self, state: SiteState) -> None:
        layout = state.layout()
        by_source: dict[str, dict[Assumption, None]] = {}
        for assumption in ignored_settings(layout, build_network(layout), sorted(layout.vlans)):
            by_source.setdefault(assumption.file, {})[assumption] = None
        for name, switch in state.switches.items():
            configuration = switch.configuration
            assumptions = list(by_source.get(configuration.coverage.source, ()))
            lines = self._by_file.setdefault(id(configuration), [])
            for line in _switch_lines(switch, assumptions, is_paired=name in layout.mlag_peers):
                if line not in lines:
                    lines.append(line)

    def of_configuration(self, configuration: Configuration | None) -> list[IgnoredLine]:
        """Return the ignored lines of one version of a device. A stand-in has no configuration."""
        return self._by_file.get(id(configuration), [])

    def of_switch(self, switch: SiteSwitch, subjects: Sequence[str]) -> Iterator[IgnoredLine]:
        """Yield the lines that apply to the whole switch, or to any of some ports and VLANs."""
        for line in self.of_configuration(switch.configuration):
            if not line.scope.subjects:
                yield line
        for subject in subjects:
            for line in self.of_configuration(switch.source(subject)):
                if subject in line.scope.subjects:
                    yield line


def _switch_lines(
    switch: SiteSwitch, assumptions: Sequence[Assumption], *, is_paired: bool
) -> Iterator[IgnoredLine]:
    """Yield the ignored lines of a switch. ``is_paired`` is true if its MLAG peer is in the input."""
    configuration = switch.configuration
    device, coverage = configuration.device, configuration.coverage
    for assumption in (*assumptions, *_routed_filters(configuration, assumptions)):
        line = Line(number=assumption.line, text="")
        if assumption.code not in _SELECTORS or coverage.note_code(line) is NoteCode.PARTIAL_WILDCARD:
            continue
        if assumption.parameter("subject") == "trunk-like":
            continue
        scope = line_scope(device, coverage, line)
        if coverage.note_code(line) is NoteCode.REFERENCED_OBJECT or scope.rule is ACCESS_MAP:
            continue  # The line that applies a list, a map or a policy stands for its definition.
        if scope.rule is MLAG and is_paired:
            continue  # The model has the pair, and the other settings of its domain drop no traffic.
        selector = _SELECTORS[assumption.code]
        if scope.rule is not None and scope.rule.selector is not TrafficSelector.ANY:
            selector = scope.rule.selector
        vlan_filter = device.vlan_filters.get(assumption.line)
        if vlan_filter is not None and vlan_filter.is_partial:
            vlan_filter = None
        yield IgnoredLine(assumption=assumption, scope=scope, selector=selector, vlan_filter=vlan_filter)
    for line, assumption in failover_lines(configuration, switch.name):
        scope = line_scope(device, coverage, line)
        if scope.rule is not AGGRESSIVE_UDLD:  # A step takes links down, but never leaves them silent.
            yield IgnoredLine(assumption=assumption, scope=scope, is_failover=True)


def _routed_filters(configuration: Configuration, listed: Sequence[Assumption]) -> Iterator[Assumption]:
    """Yield the access lists of the VLANs' IP interfaces, which the stand-in for the router lacks."""
    coverage = configuration.coverage
    unlisted = configuration.device.vlan_filters.keys() - {assumption.line for assumption in listed}
    for line in coverage.lines:
        if line.number in unlisted and configuration.device.vlan_filters[line.number].routed:
            yield AssumptionCode.SWITCH_SETTING.assumption(
                file=coverage.source,
                line=line.number,
                text=quote(line.text),
                reason="the filtering of routed traffic is not modelled",
            )


def _host_lines(
    configuration: Configuration, inert: set[KernelCommand], *, has_zones: bool
) -> Iterator[IgnoredLine]:
    """Yield the ignored lines of a host. ``has_zones`` is true if its firewalld zones are in the input.

    ``inert`` holds the calls of the scripts that change no network state.
    """
    hooks = hooks_by_line(configuration)
    for line, assumption in unparsed_lines(configuration.coverage):
        command = hooks[line.number].only_command if line.number in hooks else None
        subject = assumption.parameter("subject")
        if subject == "stock-include" or (subject == "zone" and has_zones):
            continue
        if line.number in configuration.device.rejected:
            continue  # The route lookup evaluates this line.
        commands = hooks[line.number].commands if line.number in hooks else ()
        if keeps_paths(command) or (commands and inert.issuperset(commands)):
            continue
        rules = [option_effects.rule_for(clause.text) for clause in configuration.coverage.clauses(line)]
        if rules and all(rule is not None and rule.effect is Effect.TUNES for rule in rules):
            continue  # Such a setting cannot remove a path.
        scope = LineScope(subjects=frozenset(configuration.coverage.subjects(line)))
        prefixes = configuration.device.rule_sources.get(line.number, ())
        sources = tuple(map(ip_network, prefixes)) if all(prefixes) else ()
        yield IgnoredLine(
            assumption=assumption,
            scope=scope,
            selector=TrafficSelector.IPV6 if _sets_ipv6_sysctl(command) else TrafficSelector.ANY,
            ruleset=_hook_ruleset(command),
            sources=sources,
        )
    for interface, selector, assumption in filtering_settings(configuration):
        scope = LineScope(subjects=frozenset({interface}))
        yield IgnoredLine(assumption=assumption, scope=scope, selector=selector)


def _sets_ipv6_sysctl(command: KernelCommand | None) -> bool:
    """Return whether a command sets an IPv6 parameter of an interface, which cannot affect IPv4."""
    if command is None or command.subject is not Subject.SYSCTL:
        return False
    return command.target.startswith(("net/ipv6/conf/", "net/ipv6/neigh/"))


def _limited_to_stanza(ignored: IgnoredLine, configuration: Configuration) -> IgnoredLine:
    """Limit a hook that has already run to its own interface, for which a step may run it again."""
    if ignored.scope.subjects or ignored.ruleset is not None:
        return ignored
    for line in configuration.coverage.lines:
        if line.number == ignored.assumption.line and is_hook(line.text):
            interface = stanza_of(configuration, line)
            # The stanza of the loopback is the usual place for commands that concern the whole host.
            if interface is not None and interface != "lo":
                return replace(ignored, scope=LineScope(subjects=frozenset({interface})))
    return ignored


def stanza_of(configuration: Configuration, line: Line) -> str | None:
    """Return the interface whose stanza contains a line, or None if no stanza does.

    The parser gives an unknown hook no subject.
    """
    coverage = configuration.coverage
    for earlier in reversed(coverage.lines):
        begins_stanza = earlier.text.split()[:1] == ["iface"]
        if begins_stanza and earlier.number < line.number:
            interfaces = coverage.subjects(earlier)
            return interfaces[0] if interfaces else None
    return None


def _hook_ruleset(command: KernelCommand | None) -> Ruleset | None:
    """Return the rule of a hook as a rule set, or None if the line is not a rule that loads by itself."""
    if command is None or command.argv[0] not in {"iptables", "ip6tables"}:
        return None
    ruleset, problems = load_ruleset([FirewallCommand(tool=command.argv[0], arguments=command.argv[1:])])
    return None if problems else ruleset


def _has_firewalld_files(state: SiteState, host: str) -> bool:
    files = state.firewalls.get(host)
    return files is not None and bool(files.firewalld)
