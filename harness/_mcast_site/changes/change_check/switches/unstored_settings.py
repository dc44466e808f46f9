"""Evaluate the changed switch statements that the device model does not store, by the table of effects."""

from collections.abc import Callable, Collection, Iterator
from functools import cached_property
from ipaddress import IPv4Network
from itertools import chain

from _mcast.assumptions import AssumptionTopic
from _mcast_site.ingest.configs.base.classify import (
    breaks_any,
    defined_names,
    is_negated,
    referring_lines,
    rule_for,
    virtual_address,
)
from _mcast_site.ingest.configs.base.line_coverage import Clause
from _mcast_site.ingest.configs.base.line_rules import Effect, Impact, Rule
from _mcast_site.ingest.configs.base.line_scope import ports_of
from _mcast_site.ingest.configs.base.notes import NoteCode
from _mcast_site.ingest.configs.base.setting_effects.filters import SINGLE_MIRROR_PORT
from _mcast_site.ingest.configs.base.setting_effects.links import (
    DYNAMIC_LACP,
    INGRESS_FILTERING,
    UNTAGGED_FRAMES_ONLY,
)
from _mcast_site.ingest.configs.base.setting_effects.routing import CONVERGENCE
from _mcast_site.ingest.configs.switches.junos_lags import device_count, read_lag_count
from _mcast_site.model.switch_settings.features import WHOLE_SWITCH, FeatureList, ListKind
from ..line_diff import NO_PATH_REMOVED, EndangeredNeed, SettingChange, Unverified
from ..losses import Finding
from .access_lists import OutboundLists
from .bpdu_guards import BpduGuards
from .change import SwitchChange
from .idle_subjects import disabled_subjects, idle_subjects
from .port_settings import has_generous_limit
from .retired_networks import RetiredNetworks
from .route_changes import RouteChanges
from .routeros_filters import is_filter_rule
from .routeros_items import is_firewall_rule, list_name, list_users, without_kept_properties
from .routeros_scripts import RouterOsScripts

_HARMFUL_IF_CHANGED = frozenset({Effect.INTERRUPTS, Effect.ROUTES})
_HARMFUL_IF_ADDED = _HARMFUL_IF_CHANGED | {Effect.RESTRICTS, Effect.LIMITS, Effect.FILTERS_BPDUS}
_HARMFUL_IF_REMOVED = _HARMFUL_IF_CHANGED | {Effect.ENABLES, Effect.RUNS_SPANNING_TREE}
_HARMFUL_IF_NARROWED = _HARMFUL_IF_REMOVED | {Effect.SERVES}
_FOR_HOST_PORTS = frozenset({Effect.MARKS_EDGE, Effect.BLOCKS_BPDUS, Effect.STOPS_NEGOTIATION})
"""The effects that are harmless on a port to a host, but may block a port to a switch."""
_ALLOWS_LOOP = frozenset({Effect.FILTERS_BPDUS, Effect.RUNS_SPANNING_TREE})
_SAFE_ROUTING = frozenset({Effect.TUNES, Effect.ENABLES, Effect.RESTRICTS})
"""The effects of routing statements that can be accepted even if the traffic of a VLAN is routed."""
_NO_BPDUS = "the hosts on access ports are assumed to send no BPDUs"


class UnstoredSettings:
    """Decides for each changed statement whether its effect can remove a path.

    ``underlay`` returns the networks on which VXLAN tunnels may depend.
    """

    def __init__(self, switch: SwitchChange, underlay: Callable[[], Collection[IPv4Network]]) -> None:
        self._switch = switch
        self._routes = RouteChanges(switch, underlay)
        self._retired = RetiredNetworks(switch)
        self._guards = BpduGuards(switch)
        self._outbound = OutboundLists(switch)
        changes = [change for change in switch.pair.changes if not change.setting.is_stored]
        self._changes = without_kept_properties(changes)

    def findings(self) -> Iterator[Finding]:
        """Yield the statements that remove a path or may remove one, and the others as assumptions."""
        for change in self._changes:
            if is_filter_rule(change):
                continue  # ``routeros_firewall_findings`` evaluates these rules.
            rule = rule_for(change.setting.clause)
            if self._is_irrelevant(change, rule):
                continue
            finding = self._finding(change, rule)
            if type(finding) is Unverified:
                finding = self._outbound.possible_drop(change) or finding
            yield finding

    def _finding(self, change: SettingChange, rule: Rule | None) -> Finding:
        """Evaluate one statement. The special cases take precedence over the table of effects."""
        if self._is_harmless(change):
            return change.unverified(NO_PATH_REMOVED).out_of_scope()
        if self._breaks_other_feature(change):
            doubt = change.unverified("another setting of the switch stops working after this change")
            return EndangeredNeed.instead_of(doubt, "revert this line, or replace the dependent setting")
        side_effect = self._side_effect(change)
        if side_effect:
            return change.unverified(side_effect)
        if rule is not None:
            finding = self._service_finding(change, rule)
            if finding is not None:
                return finding
        return self._effect_finding(change, rule)

    def _is_harmless(self, change: SettingChange) -> bool:
        """Return whether a statement cannot remove a path, whatever its rule in the table of effects is."""
        return (
            self._configures_new_object(change)
            or self._is_harmless_script(change)
            or self._is_harmless_list_entry(change)
            or self._keeps_all_lags(change)
            or self._only_marks(change)
            or self._follows_from_port_mode(change)
            or self._is_generous_limit(change)
            or self._lists_same_vlans_in_use(change)
            or self._moves_with_address(change)
            or self._retired.explains(change)
            or self._becomes_block(change)
        )

    def _becomes_block(self, change: SettingChange) -> bool:
        """Return whether a removed Junos statement, such as ``rstp;``, remains as the header of a block."""
        return change.kind == "removed" and str(change.setting.clause) in self._switch.new.scopes.blocks

    def _moves_with_address(self, change: SettingChange) -> bool:
        """Return whether a removed statement of an interface follows all its addresses to another VLAN."""
        switch, setting = self._switch, change.setting
        if change.kind != "removed" or not setting.clause.context:
            return False
        targets = set()
        for address, interface in switch.old_addresses.items():
            if interface.vlan is not None and interface.subject in setting.subjects:
                targets.add(switch.new_addresses.get(address, interface).subject)
        if not targets or not targets.isdisjoint(setting.subjects):
            return False
        for clause, subjects in switch.pair.new.coverage.unstored_statements():
            if (clause.context[1:], clause.text) == (setting.clause.context[1:], setting.clause.text):
                targets.difference_update(subjects)
        return not targets

    def _lists_same_vlans_in_use(self, change: SettingChange) -> bool:
        """Return whether the VLAN list of a global feature only follows the deletion or creation of VLANs."""
        switch, entry, rule = self._switch, self._list_of(change), rule_for(change.setting.clause)
        if rule is None or entry is None or entry.kind is not ListKind.INSPECTED_VLANS:
            return False
        before, after = (device.scopes.inspected_vlans(entry.feature) for device in (switch.old, switch.new))
        deleted = switch.old.vlans.keys() - switch.new.vlans.keys() - set(switch.pair.new.device.named)
        created = switch.new.vlans.keys() - switch.old.vlans.keys()
        # The trusted ports already serve other VLANs. ARP inspection would also drop static addresses.
        may_extend = bool(before) and rule.effect is Effect.LIMITS
        tolerated = created if may_extend else set()
        return before != after and before - after <= deleted and after - before <= tolerated

    def _list_of(self, change: SettingChange) -> FeatureList | None:
        return self._switch.version(change).scopes.lists.get(str(change.setting.clause))

    def _is_generous_limit(self, change: SettingChange) -> bool:
        """Return whether a statement sets a multicast bandwidth that ``port_findings`` accepts."""
        port = self._switch.new_ports.get(change.setting.port)
        if change.kind != "added" or port is None or port.storm_control is None:
            return False
        sets_limit = port.lines.get("storm_control") == change.setting.line.number
        only_drops_excess = port.storm_control.rate_bps is not None
        return sets_limit and only_drops_excess and has_generous_limit(self._switch, port)

    def _follows_from_port_mode(self, change: SettingChange) -> bool:
        """Return whether the new mode of a port, which the model evaluates, makes a statement redundant."""
        port = self._switch.new_ports.get(change.setting.port)
        if port is None:
            return False
        rule = rule_for(change.setting.clause)
        if rule is INGRESS_FILTERING:
            # A port is always a member of the VLAN that its untagged frames enter.
            coverage = self._switch.pair.new.coverage
            untagged_only = Clause(context=change.setting.clause.context, text=UNTAGGED_FRAMES_ONLY)
            return port.mode == "access" and any(
                untagged_only in coverage.clauses(line) for line in coverage.lines
            )
        if rule is DYNAMIC_LACP and change.kind == "removed" and port.lag:
            return self._switch.new_lag_or_port(port).lacp == "active"
        return False

    def _only_marks(self, change: SettingChange) -> bool:
        """Return whether a statement applies a policy that drops nothing, or defines a new part of it."""
        setting = change.setting
        if change.kind != "added" or setting.impact is not Impact.ON_CHANGE or not setting.subjects:
            return False
        if setting.code is NoteCode.MARKING_POLICY:
            return True
        marked_ports: set[str] = set()
        for other in self._changes:
            if other.kind == "added" and other.setting.code is NoteCode.MARKING_POLICY:
                marked_ports.update(other.setting.subjects)
        names = defined_names(setting.clause)
        if not names or not marked_ports.issuperset(setting.subjects):
            return False
        old = self._switch.pair.old
        is_referenced = any(referring_lines(old.coverage, name) for name in names)
        return not is_referenced and old.device.scopes.defined_names.isdisjoint(names)

    def _keeps_all_lags(self, change: SettingChange) -> bool:
        """Return whether a ``device-count`` of Junos is replaced by a higher or a sufficient value."""
        count = device_count(change.setting.clause)
        if count is None:
            return False
        new = read_lag_count(self._switch.new, self._switch.pair.new.coverage)
        return new is not None and new.limit >= min(count, new.sufficient)

    def _side_effect(self, change: SettingChange) -> str:
        """Return how a statement can harm another setting or device, or an empty string."""
        if change.kind == "added" and self._takes_address(change):
            return "another device has this address"
        names = defined_names(change.setting.clause)
        if change.kind == "removed" and not self._switch.new.scopes.nat_names.isdisjoint(names):
            return "this list selects traffic for NAT, so other packets may be translated"
        return ""

    def _service_finding(self, change: SettingChange, rule: Rule) -> Finding | None:
        """Evaluate a static route or a withdrawn service. Return None if the table of effects decides."""
        if rule.effect is Effect.SERVES:
            if risk := self._routes.risk(change):
                return risk
            if self._routes.is_unrelated(change):
                return change.routed(affects_cluster=False)
        if self._is_withdrawn(change, rule):
            return change.unverified("a route or service is removed, and hosts may depend on it")
        return None

    def _effect_finding(self, change: SettingChange, rule: Rule | None) -> Finding:
        """Evaluate a statement by its rule in the table of effects. Without a rule, it may be harmful."""
        interrupts = rule is not None and rule.effect is Effect.INTERRUPTS
        if _concerns_routing(change, rule) and not interrupts:
            return change.routed(affects_cluster=self._may_remove_route(change, rule))
        if rule is None:
            return change.unverified()
        if self._may_remove_path(change, rule):
            reason = "" if change.setting.note else rule.reason
            if rule.effect is Effect.BLOCKS_BPDUS and _is_turned_on(change):
                remedy = "guard only access ports, and trunks whose description names a node"
                return EndangeredNeed.instead_of(change.unverified(reason), remedy)
            if self._distrusts_uplink(change):
                return EndangeredNeed.instead_of(change.unverified(reason), "keep trusting the uplink")
            return change.unverified(reason)
        adds_guard = rule.effect is Effect.BLOCKS_BPDUS and _is_turned_on(change)
        assumption = _NO_BPDUS if adds_guard else NO_PATH_REMOVED
        return change.unverified(assumption).out_of_scope()

    def _distrusts_uplink(self, change: SettingChange) -> bool:
        """Return whether a possible link to a switch is no longer trusted by a feature that stays enabled."""
        entry = self._list_of(change)
        if entry is None or entry.kind is not ListKind.TRUSTED_PORTS or _is_turned_on(change):
            return False
        is_enabled = bool(self._switch.new.scopes.inspected_vlans(entry.feature))
        return is_enabled and any(map(self._guards.may_lead_to_switch, change.setting.subjects))

    def _is_irrelevant(self, change: SettingChange, rule: Rule | None) -> bool:
        """Return whether a statement cannot affect the traffic that the switch forwards today."""
        setting = change.setting
        if rule is not None:
            if rule.impact is Impact.NONE and setting.impact is Impact.NONE:
                return True
            if change.kind == "moved" and not _is_filter(change, rule):
                return True  # only the order of filters matters
        subjects = self._subjects(change, rule)
        if not subjects:
            return False  # The statement applies to the whole switch.
        if subjects.issubset(self._disabled):
            return True
        # An idle port can still close a loop, and an unknown statement may have any effect.
        is_known = bool(setting.note) or rule is not None or (setting.is_used and change.kind == "removed")
        may_allow_loop = rule is not None and rule.effect in _ALLOWS_LOOP
        return is_known and not may_allow_loop and subjects.issubset(self._idle)

    def _subjects(self, change: SettingChange, rule: Rule | None) -> set[str]:
        """Return the ports and VLANs to which the effect of a statement is confined, if there are any."""
        setting = change.setting
        if setting.subjects or rule is None:
            return set(setting.subjects)
        # Some global statements concern only the ports that they name.
        if rule.impact is Impact.ON_CHANGE or rule is SINGLE_MIRROR_PORT:
            return ports_of(self._switch.old, setting.clause, ())
        return set()

    def _configures_new_object(self, change: SettingChange) -> bool:
        """Return whether a statement belongs to an object that the old configuration does not mention."""
        owners = self._switch.new.scopes.owners.get(str(change.setting.clause), set())
        return change.kind == "added" and not owners <= self._switch.old.scopes.objects

    def _takes_address(self, change: SettingChange) -> bool:
        """Return whether a virtual gateway gets the address of a host, a next hop or a server."""
        address = virtual_address(change.setting.clause)
        if not address:
            return False
        return address in self._switch.new.routing.peers or address in self._switch.inventory.host_addresses

    def _is_harmless_script(self, change: SettingChange) -> bool:
        """Return whether a statement belongs to a RouterOS script that cannot remove a path."""
        if self._switch.old.platform != "routeros":
            return False
        old_scripts, new_scripts = self._scripts
        scripts = old_scripts if change.kind == "removed" else new_scripts
        return scripts.is_harmless(change.setting.clause)

    def _may_remove_route(self, change: SettingChange, rule: Rule | None) -> bool:
        """Return whether a routing statement can remove a path that is being checked."""
        inventory = self._switch.inventory
        if not inventory.is_routed and inventory.only_vlan is not None:
            return False  # The traffic within the selected VLAN crosses no router.
        if rule is None:
            return True
        is_safe_if_routed = rule.effect in _SAFE_ROUTING and rule is not CONVERGENCE
        if inventory.is_routed and not is_safe_if_routed:
            return True
        return self._may_remove_path(change, rule)

    def _is_harmless_list_entry(self, change: SettingChange) -> bool:
        """Return whether a RouterOS list gains or loses an entry in a way that all its users tolerate.

        An additional entry extends each rule that refers to the list, like an additional rule of that kind.
        """
        pair = self._switch.pair
        version = pair.old if change.kind == "removed" else pair.new
        name = list_name(version.coverage, change.setting)
        if name is None:
            return False
        for clause, is_excluded in list_users(pair.old, name):
            rule = rule_for(clause)
            # A rule that excludes the list matches more traffic if the list loses an entry.
            is_extended = _is_turned_on(change) != is_excluded
            harmful_effects = _HARMFUL_IF_ADDED if is_extended else _HARMFUL_IF_NARROWED
            if rule is None or rule.effect in harmful_effects:
                return False
        return True

    def _may_remove_path(self, change: SettingChange, rule: Rule) -> bool:
        """Return whether adding, removing or moving a statement can remove a path, given its rule."""
        effect = rule.effect
        # A statement without an effect gets here only if another one depends on it. For example, a RADIUS
        # server has an impact if ports authenticate.
        if change.kind == "moved" or effect is Effect.NONE:
            return True
        if effect is Effect.RUNS_SPANNING_TREE and self._is_replaced(change, rule):
            return False  # Another variant of the spanning tree takes over.
        if effect is Effect.ENABLES and change.kind == "removed" and self._is_extended(change):
            return False
        if _is_turned_on(change):
            return self._is_harmful_addition(change, rule)
        return self._is_harmful_removal(change, rule)

    def _is_harmful_addition(self, change: SettingChange, rule: Rule) -> bool:
        if rule.effect in _FOR_HOST_PORTS:
            return self._guards.may_block_switch(change, rule.effect)
        return rule.effect in _HARMFUL_IF_ADDED or self._is_harmful_list_entry(change, rule)

    def _is_harmful_removal(self, change: SettingChange, rule: Rule) -> bool:
        if rule.effect is Effect.LIMITS:
            # A feature that loses only some of its statements can become stricter.
            return self._remains(change, rule)
        return rule.effect in _HARMFUL_IF_REMOVED

    def _is_harmful_list_entry(self, change: SettingChange, rule: Rule) -> bool:
        """Return whether an added statement extends a list in which a permit entry can remove a path."""
        names = set(defined_names(change.setting.clause))
        old, new = self._switch.old.scopes, self._switch.new.scopes
        if rule.impact is Impact.ROUTING:
            return bool(names & new.denied_names)
        # The first entry of a list brings the implicit deny with it.
        return bool(names) and names.isdisjoint(old.defined_names - new.matched_names)

    def _is_replaced(self, change: SettingChange, rule: Rule) -> bool:
        """Return whether the change adds another statement of the same rule to the same block."""
        context = change.setting.clause.context
        if not context:
            return False
        for candidate in self._changes:
            clause = candidate.setting.clause
            if candidate.kind != "added" or is_negated(clause):
                continue
            if clause.context == context and rule_for(clause) is rule:
                return True
        return False

    def _is_extended(self, change: SettingChange) -> bool:
        """Return whether a removed statement with a list of VLANs or VTEPs is replaced by a longer list."""
        old = self._list_of(change)
        if old is None or old.kind is ListKind.TRUSTED_PORTS:
            return False
        for other in filter(_is_turned_on, self._changes):
            new = self._list_of(other) if other.setting.port == change.setting.port else None
            if new is not None and new.feature == old.feature and old.members <= new.members:
                return True
        return False

    def _is_withdrawn(self, change: SettingChange, rule: Rule) -> bool:
        """Return whether a route, a routing session or a service is removed or gets another value.

        The files do not show whether a new relay, gateway or neighbour works. The exceptions are a longer
        list, and a static route that keeps its next hops.
        """
        provides_routes = rule.impact is Impact.ROUTING and rule.effect is Effect.ENABLES
        is_service = rule.effect is Effect.SERVES or provides_routes
        if not is_service or _is_turned_on(change):
            return False
        if route := self._routes.route_of(change):
            return self._routes.is_withdrawn(route.destination)
        return not self._is_extended(change)

    def _breaks_other_feature(self, change: SettingChange) -> bool:
        """Return whether a change stops a statement of the new configuration from working."""
        coverage = self._switch.pair.new.coverage
        remaining = chain.from_iterable(map(coverage.clauses, coverage.lines))
        return breaks_any(change.setting.clause, remaining, is_turned_on=_is_turned_on(change))

    def _remains(self, change: SettingChange, rule: Rule) -> bool:
        """Return whether other statements of a feature remain on the same ports."""
        subjects = change.setting.subjects or (WHOLE_SWITCH,)
        return any((rule, subject) in self._new_statements for subject in subjects)

    @cached_property
    def _scripts(self) -> tuple[RouterOsScripts, RouterOsScripts]:
        return RouterOsScripts(self._switch.pair.old), RouterOsScripts(self._switch.pair.new)

    @cached_property
    def _new_statements(self) -> set[tuple[Rule | None, str]]:
        """The rule of each statement that is turned on after the change, with each of its ports."""
        active = set()
        for clause, subjects in self._switch.pair.new.coverage.unstored_statements():
            if is_negated(clause):
                continue
            rule = rule_for(clause)
            places = subjects or (WHOLE_SWITCH,)
            for place in places:
                active.add((rule, place))
        return active

    @cached_property
    def _disabled(self) -> set[str]:
        return disabled_subjects(self._switch)

    @cached_property
    def _idle(self) -> set[str]:
        """The ports, interfaces and VLANs that carry no traffic before or after the change."""
        return self._disabled | idle_subjects(self._switch)


def _is_filter(change: SettingChange, rule: Rule) -> bool:
    """Return whether a statement is an entry of a list that filters or rewrites forwarded traffic."""
    is_forwarding_rule = is_firewall_rule(change.setting.clause) and rule.effect is not Effect.TUNES
    return is_forwarding_rule or rule.topic is AssumptionTopic.MULTICAST_CONTROL


def _concerns_routing(change: SettingChange, rule: Rule | None) -> bool:
    """Return whether a statement affects only routing, by itself or through the statement that uses it."""
    if rule is not None and rule.impact in {Impact.ROUTING, Impact.ON_CHANGE}:
        return rule.impact is Impact.ROUTING
    return change.setting.impact is Impact.ROUTING


def _is_turned_on(change: SettingChange) -> bool:
    """Return whether a change adds a statement, or removes its negation such as ``no ip routing``."""
    if change.kind == "removed":
        return is_negated(change.setting.clause)
    return not is_negated(change.setting.clause)
