"""Predict the state of a collected host after commands that change only its running kernel.

A fix consists of such commands if the host's files are already correct. It stores them in two files, which
have the paths ``LIVE_NETWORK`` and ``LIVE_FIREWALL`` but are never installed on the host.
"""

import shlex
from collections.abc import Callable, Iterable, Sequence
from dataclasses import replace
from ipaddress import ip_interface

from _mcast.config.linux_commands import parse_command
from ..diagnosis.topics.hosts.host_state import HostFacts
from ..facts.host_multicast import KernelSetting
from ..facts.hosts import BridgeVlans, Interface, Route, RouteTable, RoutingRule
from ..model.firewall import RuleLine, parse_rule_lines
from ..model.hosts import BRIDGE_PORT
from ..model.openings import parse_insertion
from ..model.scripts.kernel_commands import KernelCommand, Subject, Verb, parse_kernel_command
from ..model.scripts.startup_lines import StartupLine
from .bundles import InputFileError

LIVE_NETWORK, LIVE_FIREWALL = "/running-network.commands", "/running-firewall.commands"
_FLAGS = {"multicast": ("MULTICAST", "on"), "arp": ("NOARP", "off")}
"""The flag of each option of an interface, and the value that sets it."""
_RAW_CHAINS = ("PREROUTING", "OUTPUT")
_ENTRIES = frozenset({Subject.NEIGHBOUR, Subject.QDISC, Subject.FILTER, Subject.FDB})


def parse_live_commands(lines: Iterable[str]) -> tuple[KernelCommand, ...]:
    """Parse commands for the running network. Raises InputFileError for one that a lab must not run."""
    commands = []
    for line in lines:
        try:
            commands.append(parse_kernel_command(parse_command(line).argv))
        except ValueError as error:
            raise unknown_effect(line) from error
    return tuple(commands)


def is_unmodelled(command: KernelCommand) -> bool:
    """Return whether a live command corrects state that a lab takes directly from the archive."""
    match command.subject:
        case Subject.SYSCTL | Subject.RULE:
            return command.verb in {Verb.ADD, Verb.DELETE}
        case Subject.ROUTE:
            return command.kind != "unicast" or command.table != "main"
        case Subject.LINK:
            is_flag = bool(command.settings) and command.settings.keys() <= _FLAGS.keys()
            return is_flag or command.kind == BRIDGE_PORT
        case Subject.FIREWALL:
            is_ebtables = command.chain is not None and command.chain.tool == "ebtables"
            return is_ebtables and command.verb is Verb.INSERT and command.target == "ACCEPT"
        case _:
            return command.subject in _ENTRIES and command.verb is Verb.DELETE


def is_covered(hook: StartupLine | None, live_commands: Iterable[KernelCommand]) -> bool:
    """Return whether a hook only changes the entries and settings that some live commands change."""
    if hook is None or not hook.commands or not hook.is_complete:
        return False
    repairs = list(filter(is_unmodelled, live_commands))
    for command in hook.commands:
        concerned = [live for live in repairs if live.is_same_entry(command) or live.reverts(command)]
        if not concerned or len(command.settings) > 1:
            return False
    return True


class LiveNetwork:
    """The network of a host while commands change it. ``undo`` holds the commands that revert the
    modelled changes.
    """

    def __init__(self, recorded: HostFacts) -> None:
        self._recorded = recorded
        self._links = dict(recorded.interfaces)
        self._vlans = dict(recorded.vlans)
        self._tables = recorded.all(RouteTable)
        self._rules = recorded.all(RoutingRule)
        self._sysctls = list(recorded.all(KernelSetting))
        self.undo: list[str] = []

    @property
    def state(self) -> HostFacts:
        """The current state, with the facts that the importer uses."""
        facts = (*self._links.values(), *self._vlans.values(), *self._tables, *self._rules)
        return HostFacts(self._recorded.name, (*facts, *self._sysctls))

    def run(self, commands: Iterable[KernelCommand]) -> None:
        """Apply some commands. Raises InputFileError for a command whose effect is unknown."""
        for command in commands:
            try:
                undo = self._apply(command)
            except (KeyError, ValueError) as error:
                raise unknown_effect(command) from error
            if not is_unmodelled(command):
                self.undo[:0] = undo

    def _apply(self, command: KernelCommand) -> list[str]:
        """Apply one command, and return its undo commands, as each handler does."""
        match command.subject, command.verb:
            case Subject.LINK, Verb.ADD if command.action == "set":
                undo: list[str] = []
                for key, value in command.settings.items():
                    undo += self._set_option(command, key, value)
                return undo
            case Subject.ADDRESS, Verb.ADD | Verb.DELETE:
                return self._change_address(command.verb, command.target, command.interface)
            case Subject.ROUTE, Verb.ADD | Verb.DELETE if command.network and command.network.version == 4:
                return self._change_route(command)
            case Subject.VLAN, Verb.ADD if ("pvid" in command.argv) == ("untagged" in command.argv):
                first, _, last = command.target.partition("-")
                return self._add_vlans(command.interface, first, last, untagging="pvid" in command.argv)
            case Subject.RULE, Verb.DELETE:
                (rule,) = (rule for rule in self._rules if rule.priority == int(command.options["priority"]))
                self._rules.remove(rule)
            case Subject.RULE, Verb.ADD:
                priority, prefix = int(command.options["priority"]), str(command.network)
                self._rules.append(
                    RoutingRule(priority=priority, action="lookup", table=command.table, destination=prefix)
                )
            case Subject.SYSCTL, Verb.ADD:
                self._set_sysctl(command)
            case _ if not is_unmodelled(command):
                raise unknown_effect(command)
        return []

    def _set_sysctl(self, command: KernelCommand) -> None:
        *_, scope, name = command.target.split("/")
        for index, setting in enumerate(self._sysctls):
            if setting.name == name and setting.interface in {"", scope}:
                self._sysctls[index] = replace(setting, value=int(command.settings[command.target]))

    def _set_option(self, command: KernelCommand, key: str, value: str) -> list[str]:
        name, link = command.interface, self._links[command.interface]
        if command.kind == "bridge" and key.startswith("mcast_"):
            self._links[name] = replace(link, options={**link.options, key: value})
            return [f"ip link set dev {name} type bridge {key} {link.options[key]}"]
        if command.kind == BRIDGE_PORT:
            listed = "forwarding" if (key, value) == ("state", "3") else value
            self._links[name] = replace(link, port_options={**link.port_options, key: listed})
            return []
        if key in _FLAGS and is_unmodelled(command):
            flag, enabling = _FLAGS[key]
            flags = tuple(other for other in link.flags if other != flag)
            self._links[name] = replace(link, flags=(*flags, flag) if value == enabling else flags)
            return []
        handlers: dict[str, Callable[[str, str], list[str]]] = {
            "mtu": self._set_mtu,
            "master": self._set_master,
            "admin": self._set_state,
        }
        return handlers[key](name, value)

    def _set_mtu(self, name: str, mtu: str) -> list[str]:
        link = self._links[name]
        members = self.state.members(link) if link.kind == "bond" else []
        for changed in (link, *members):
            self._links[changed.name] = replace(changed, mtu=int(mtu))
        return [f"ip link set dev {name} mtu {link.mtu}"]

    def _set_master(self, name: str, master_name: str) -> list[str]:
        link, master = self._links[name], self._links[master_name]
        self._links[name] = replace(link, master=master_name)
        if master.vlan_filtering:  # A new port has only the default VLAN.
            self._vlans[name] = BridgeVlans(interface=name, vlans=())
            self._add_vlans(name, master.options.get("vlan_default_pvid", "1"), "", untagging=True)
        undo = [f"ip link set dev {name} " + (f"master {link.master}" if link.master else "nomaster")]
        if link.is_working:
            undo += self._set_state(name, "up")
        return undo

    def _set_state(self, name: str, state: str) -> list[str]:
        link, enables = self._links[name], state == "up"
        flags = tuple(flag for flag in link.flags if flag != "UP")
        self._links[name] = replace(link, flags=(*flags, "UP") if enables else flags)
        if self._links[name].is_working:
            self._restore_carriers(link)
        if link.is_enabled == enables:
            return []
        if enables:
            for address in link.addresses or ():
                self._add_subnet(address, name)
        return [f"ip link set dev {name} {'down' if enables else 'up'}"]

    def _restore_carriers(self, lower: Interface) -> None:
        """Give a carrier to the interfaces above a working interface, and let its bridge forward again."""
        link = self._links[lower.name]
        flags = tuple(flag for flag in link.flags if flag not in {"NO-CARRIER", "M-DOWN"})
        options = {key: value for key, value in link.port_options.items() if key != "state"}
        self._links[link.name] = replace(link, flags=flags, port_options=options)
        for upper in list(self._links.values()):
            is_above = upper.name == link.master or (upper.kind == "vlan" and upper.parent == link.name)
            if is_above and upper.is_enabled and not upper.is_working:
                self._restore_carriers(upper)

    def _change_address(self, verb: Verb, address: str, name: str) -> list[str]:
        link = self._links[name]
        addresses = list(link.addresses or ())
        if verb is Verb.ADD:
            addresses.append(address)
            self._add_subnet(address, name)
        else:
            addresses.remove(address)
            subnet = ip_interface(address).network
            if all(ip_interface(other).network != subnet for other in addresses):
                self._remove_routes(Route(destination=str(subnet), interfaces=(name,)))
        self._links[name] = replace(link, addresses=tuple(addresses))
        return [f"ip address {'del' if verb is Verb.ADD else 'add'} {address} dev {name}"]

    def _change_route(self, command: KernelCommand) -> list[str]:
        route = Route(
            destination=str(command.network),
            kind=command.kind,
            interfaces=(command.interface,) if command.interface else (),
            gateway=command.options.get("via", ""),
            table=command.table,
            metric=int(command.options.get("metric", 0)),
        )
        if command.verb is Verb.ADD:
            self._add_route(route)
        elif not self._remove_routes(route):
            raise KeyError(command.target)
        return [shlex.join(("ip", "route", "del" if command.verb is Verb.ADD else "add", *command.arguments))]

    def _add_subnet(self, address: str, name: str) -> None:
        self._add_route(Route(destination=str(ip_interface(address).network), interfaces=(name,)))

    def _add_route(self, route: Route) -> None:
        self._tables.append(RouteTable(routes=(route,)))

    def _remove_routes(self, selector: Route) -> bool:
        """Remove the routes that ``ip route del`` would select. Return False if there are none."""
        before = self._tables
        self._tables = []
        for table in before:
            routes = tuple(route for route in table.routes if not _is_selected(route, selector))
            self._tables.append(replace(table, routes=routes))
        return self._tables != before

    def _add_vlans(self, name: str, first: str, last: str, *, untagging: bool) -> list[str]:
        port, added = self._vlans[name], (int(first), int(last or first))
        changed = replace(port, vlans=tuple(sorted({*port.vlans, added})))
        if untagging:
            changed = replace(changed, pvid=int(first), untagged=(*port.untagged, added))
        self._vlans[name] = changed
        undo = [f"bridge vlan del dev {name} vid {first}" + (f"-{last}" if last else "")]
        if untagging and port.pvid:
            undo.append(f"bridge vlan add dev {name} vid {port.pvid} pvid untagged")
        return undo


def _is_selected(route: Route, selector: Route) -> bool:
    if (route.destination, route.kind, route.table) != (selector.destination, selector.kind, selector.table):
        return False
    has_next_hop = selector.gateway in {"", route.gateway} and selector.interfaces in {(), route.interfaces}
    return has_next_hop and selector.metric in {0, route.metric}


def unknown_effect(command: KernelCommand | str) -> InputFileError:
    """Return the error for a live command that cannot be applied to the recorded state."""
    return InputFileError(f"the effect of `{command}` on the recorded state is unknown")


def with_inserted_rule(text: str, command: str) -> str | None:
    """Return a rule file or a listing with the rule that a command inserts, or None if it lacks the chain.

    Raises InputFileError for any other firewall command.
    """
    try:
        insertion = parse_insertion(shlex.split(command))
    except (IndexError, TypeError, ValueError) as error:
        raise unknown_effect(command) from error
    if insertion is None:
        raise unknown_effect(command)
    address, added = insertion
    tool, family, table, chain = address
    lines = text.split("\n")
    own = [
        rule for rule in parse_rule_lines(tool, lines) if rule.place == (family or rule.family, table, chain)
    ]
    if own:
        return "\n".join(insert_first(lines, own, address.file_line(added)))
    if tool in {"iptables", "ip6tables"} and table == "raw" and chain in _RAW_CHAINS and "*raw" not in lines:
        # iptables creates a built-in table when it is first used.
        declarations = [f":{name} ACCEPT [0:0]" for name in _RAW_CHAINS]
        return "\n".join((*text.splitlines(), "*raw", *declarations, address.file_line(added), "COMMIT", ""))
    return None


def insert_first(lines: Sequence[str], chain: Sequence[RuleLine], added: str) -> list[str]:
    """Insert a rule before the other rules of a chain, given its rules and its declaration."""
    rules = [rule for rule in chain if rule.is_rule]
    model = lines[(rules or chain)[0].line - 1]
    indentation = model[: len(model) - len(model.lstrip())]
    position = rules[0].line - 1 if rules else chain[0].line
    # iptables-restore expects the declarations of all chains before the rules.
    while not rules and position < len(lines) and lines[position].lstrip().startswith((":", "policy")):
        position += 1
    return [*lines[:position], indentation + added, *lines[position:]]
