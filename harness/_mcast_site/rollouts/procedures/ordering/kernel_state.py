"""Compare the interfaces that two versions of a host bring up, in the vocabulary of iproute2."""

from collections.abc import Mapping
from dataclasses import dataclass
from functools import cached_property
from typing import NamedTuple

from _mcast.secrets import HIDDEN, redact_rules
from _mcast_site.changes.change_check.line_diff import SettingChange, changed_settings
from _mcast_site.changes.needs.ignored_lines import stanza_of
from _mcast_site.ingest.configs.hooks import hooks_by_line
from _mcast_site.ingest.live_commands import is_covered
from _mcast_site.ingest.outputs.base.text import Line
from _mcast_site.ingest.site_network.hosts import Host
from _mcast_site.model.host_settings.defaults import KERNEL_DEFAULTS
from _mcast_site.model.host_settings.interfaces import ActiveInterface
from _mcast_site.model.host_settings.options import ARP_MONITOR
from _mcast_site.model.hosts import BRIDGE_PORT
from _mcast_site.model.scripts.kernel_commands import KernelCommand, Subject, Verb
from _mcast_site.model.scripts.startup_lines import is_sysctl_file, parse_startup_file

BOND_RESTART_DEFAULTS = {
    option: KERNEL_DEFAULTS["bond"][option] for option in ("lacp_rate", "xmit_hash_policy", "min_links")
}
"""The options for which ifupdown2 takes a Linux bond down, as it does for its mode, with their defaults."""
BOND_RESTART_OPTIONS = frozenset({"mode", *BOND_RESTART_DEFAULTS})


class RuleCommands(NamedTuple):
    """The commands that add, find and delete a rule. nft cannot find or delete a rule by its text."""

    add: str
    check: str = ""
    delete: str = ""


@dataclass(frozen=True, eq=False)
class NetworkChange:
    """Two versions of a host, with the active interfaces of each. Lower interfaces come first."""

    before: Host
    after: Host

    @cached_property
    def old(self) -> dict[str, ActiveInterface]:
        """The interfaces before the change."""
        return _in_start_order(self.before)

    @cached_property
    def new(self) -> dict[str, ActiveInterface]:
        """The interfaces after the change."""
        return _in_start_order(self.after)

    @cached_property
    def removed(self) -> list[ActiveInterface]:
        """The interfaces that are no longer configured. Upper interfaces come first."""
        return [interface for interface in reversed(self.old.values()) if interface.name not in self.new]

    @cached_property
    def recreated(self) -> set[str]:
        """The interfaces that the kernel cannot change in place, and the VLAN interfaces on top of them."""
        names = set()
        for name, new in self.new.items():
            old = self.old.get(name)
            if old is None or not old.is_virtual:
                continue
            if _fixed_attributes(old) != _fixed_attributes(new):
                names.add(name)
        return self.with_upper_vlans(names)

    @cached_property
    def restarted_bonds(self) -> set[str]:
        """The bonds that must go down for the change."""
        names = set()
        for name in self.old.keys() & self.new.keys():
            if self.new[name].kind != "bond":
                continue
            if any(option in BOND_RESTART_OPTIONS for option in self.changed_options(name)):
                names.add(name)
        return names

    @cached_property
    def opaque(self) -> set[str]:
        """The interfaces with a change that only the host's own network tool can apply."""
        with_unknown_lines = self._interfaces_with_unknown_lines()
        names = set()
        for name in self.old.keys() & self.new.keys():
            old, new = self.old[name], self.new[name]
            has_change_without_command = old.other != new.other or old.columns != new.columns
            if name in with_unknown_lines or has_change_without_command:
                names.add(name)
        return names

    @cached_property
    def _changed_settings(self) -> list[tuple[Host, SettingChange]]:
        """The changed settings, each with the version of the host that contains its line."""
        if not (self.before.configuration and self.after.configuration):
            return []
        changes = changed_settings(self.before.configuration, self.after.configuration)
        return [(self.before if change.kind == "removed" else self.after, change) for change in changes]

    def _interfaces_with_unknown_lines(self) -> set[str]:
        """Return the interfaces with a changed line that the parser does not use, such as a hook."""
        names: set[str] = set()
        for host, change in self._changed_settings:
            setting = change.setting
            is_route = any(route.line == setting.line.number for route in host.routes)
            has_failed = change.kind == "removed" and setting.line.number in host.device.ineffective_hooks
            if setting.is_used or is_route or has_failed:
                continue
            if self._is_live_hook(host, setting.line):
                continue
            if change.kind != "moved" and _hook_rule(host, setting.line, change.kind):
                continue
            if setting.subjects:
                names.add(setting.subjects[0])
                continue
            assert host.configuration is not None
            interface = stanza_of(host.configuration, setting.line)
            if interface is not None:
                names.add(interface)
        return names

    @property
    def _live_commands(self) -> tuple[KernelCommand, ...]:
        return (*self.before.live_commands, *self.after.live_commands)

    def _is_live_hook(self, host: Host, line: Line) -> bool:
        return is_covered(hooks_by_line(host.configuration).get(line.number), self._live_commands)

    @cached_property
    def needs_no_reload(self) -> bool:
        """Whether the live commands already have the effect of every changed line."""
        if not (self._live_commands and self.before.configuration and self.after.configuration):
            return False
        return all(self._is_live_hook(host, change.setting.line) for host, change in self._changed_settings)

    def only_stores_live_values(self, path: str) -> bool:
        """Return whether a path is that of a sysctl file in which only the live commands' settings differ."""
        targets = {command.target for command in self._live_commands if command.subject is Subject.SYSCTL}
        if not targets or not is_sysctl_file(path):
            return False
        versions = []
        for host in (self.before, self.after):
            text = next((file.text for file in host.files if file.path == path), "")
            own = {
                line.number for line in parse_startup_file(path, text) if line.commands[0].target in targets
            }
            versions.append([line for number, line in enumerate(text.splitlines(), 1) if number not in own])
        return versions[0] == versions[1]

    def hook_rules(self, kind: str) -> list[RuleCommands]:
        """Return the rules of the "added" or "removed" hooks that need no restart."""
        rules: list[RuleCommands] = []
        active = self.old if kind == "removed" else self.new
        for host, change in self._changed_settings:
            assert host.configuration is not None
            line = change.setting.line
            rule = _hook_rule(host, line, kind) if change.kind == kind else None
            if rule is not None and stanza_of(host.configuration, line) in active:
                rules.append(rule)
        return rules

    def with_upper_vlans(self, names: set[str]) -> set[str]:
        """Return some interfaces, and the VLAN interfaces that would disappear together with them."""
        affected = set(names)
        for name, interface in self.new.items():
            if interface.parent in affected and self.new[interface.parent].is_virtual:
                affected.add(name)
        return affected

    def previous(self, name: str) -> ActiveInterface:
        """Return the old state of an interface, which is unconfigured if the change creates it."""
        if name in self.old and name not in self.recreated:
            return self.old[name]
        return ActiveInterface(name=name)

    def changed_options(self, name: str) -> dict[str, str]:
        """Return the new value of each changed option of a bond or a bridge, apart from the ARP monitor."""
        interface = self.new[name]
        defaults = KERNEL_DEFAULTS.get(interface.kind, {})
        changed = _changed(self.previous(name).options, interface.options, defaults)
        return {key: value for key, value in changed.items() if key not in ARP_MONITOR}

    def changed_port_options(self, name: str) -> dict[str, str]:
        """Return the new value of each changed option that an interface has as a bridge port."""
        old, new = self.previous(name), self.new[name]
        # A port that joins another bridge starts with the default options.
        old_options = old.port_options if old.master == new.master else {}
        return _changed(old_options, new.port_options, KERNEL_DEFAULTS[BRIDGE_PORT])

    def is_changed(self, name: str) -> bool:
        """Return whether any setting of an interface changes."""
        return self.new[name] != self.previous(name) or name in self.opaque

    def is_live_bridge(self, name: str) -> bool:
        """Return whether a bridge has changed options, all of which ``ip`` can set."""
        if self.new[name].kind != "bridge" or not self.changed_options(name):
            return False
        return name not in self.opaque

    def is_bond_member(self, interface: ActiveInterface) -> bool:
        """Return whether the master of an interface is a bond after the change."""
        return interface.master in self.new and self.new[interface.master].kind == "bond"

    def has_ovs_master(self, interface: ActiveInterface) -> bool:
        """Return whether an interface is a port or a bond member of Open vSwitch in either version."""
        for interfaces in (self.old, self.new):
            master = interfaces.get(interface.master)
            if master is not None and master.is_ovs:
                return True
        return False


def _hook_rule(host: Host, line: Line, kind: str) -> RuleCommands | None:
    """Return the commands for an "added" or "removed" hook that only adds a firewall rule, or else None.

    The result is also None if the rule could block other traffic unless it precedes that of a later hook.
    """
    hooks = hooks_by_line(host.configuration)
    command = hooks[line.number].only_command if line.number in hooks else None
    if command is None or command.chain is None or command.verb not in {Verb.ADD, Verb.INSERT}:
        return None
    may_have_secret = HIDDEN in redact_rules(line.text)
    if command.argv[0] not in {"iptables", "ip6tables", "nft"} or may_have_secret:
        return None
    is_exception = command.verb is Verb.INSERT and command.target == "ACCEPT"
    if kind == "added" and not is_exception:
        for number, hook in hooks.items():
            if number > line.number and any(later.subject is Subject.FIREWALL for later in hook.commands):
                return None
    if command.chain.tool == "nft":
        return RuleCommands(add=str(command))
    check, delete = (str(command.chain.xtables(option, *command.arguments)) for option in ("-C", "-D"))
    return RuleCommands(add=str(command), check=check, delete=delete)


def _fixed_attributes(interface: ActiveInterface) -> tuple[object, ...]:
    """Return the attributes that can be set only when an interface is created."""
    return interface.kind, interface.is_ovs, interface.parent, interface.vlan


def has_new_mtu(old: ActiveInterface, new: ActiveInterface) -> bool:
    """Return whether the MTU of a device changes. The tools disagree about a bridge that specifies none."""
    if new.is_ovs and new.kind == "bond":
        return False
    is_mtu_certain = new.kind != "bridge" or new.has_own_mtu or old.has_own_mtu
    return is_mtu_certain and new.mtu != old.mtu


def _changed(old: Mapping[str, str], new: Mapping[str, str], defaults: Mapping[str, str]) -> dict[str, str]:
    """Return the new value of each option that differs. A missing option has its default value, if any."""
    changed = {}
    for key in sorted({*old, *new}):
        default = defaults.get(key, "")
        new_value = new.get(key, default)
        if new_value and new_value != old.get(key, default):
            changed[key] = new_value
    return changed


def _in_start_order(host: Host) -> dict[str, ActiveInterface]:
    """Return the interfaces that a host brings up. Each follows the interfaces below it."""
    ordered: dict[str, ActiveInterface] = {}
    skipped = {"lo", *host.down}
    visited: set[str] = set()

    def add_with_lower_interfaces(name: str) -> None:
        if name in skipped or name in visited:
            return
        visited.add(name)
        for lower in host.device.network.lower(host.tracer.interfaces[name]):
            add_with_lower_interfaces(lower.name)
        ordered[name] = host.interface(name)

    started = _started_at_boot(host)
    for name in host.tracer.interfaces:
        if name in started:
            add_with_lower_interfaces(name)
    return ordered


def _started_at_boot(host: Host) -> set[str]:
    """Return the interfaces that the network tool of a host starts by itself."""
    uses_ifupdown = host.configuration is not None and "ifupdown" in host.configuration.platform.name
    if not uses_ifupdown:
        return set(host.tracer.interfaces)
    # ifupdown starts only the stanzas that are marked to start, but an address shows that an interface is up.
    with_address = {address.interface for address in host.addresses}
    return started_interfaces(host) | with_address


def started_interfaces(host: Host, start_class: str = "") -> set[str]:
    """Return the interfaces that ifupdown starts in one class or in any, with the interfaces below them."""
    network = host.device.network
    names: set[str] = set()
    for name, classes in host.device.start_classes.items():
        if start_class and start_class not in classes:
            continue
        if name in network.interfaces:
            stack = network.stack(network.interfaces[name])
            names.update(lower.name for lower in stack)
    return names
