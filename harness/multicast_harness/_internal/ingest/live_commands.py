"""Predict the state of a collected host after commands that change only its running kernel.

A fix consists of such commands if the host's files are already correct. It stores them in two files, which
have the paths ``LIVE_NETWORK`` and ``LIVE_FIREWALL`` but are never installed on the host.
"""

from __future__ import annotations

import re
import shlex
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import replace
from ipaddress import ip_interface, ip_network
from itertools import pairwise

from ..diagnosis.topics.hosts.host_state import HostState
from ..facts import KernelSetting
from ..facts.hosts import BridgeVlans, Interface, Neighbour, Route, RouteTable, RoutingRule
from ..site.firewall import RuleLine, parse_rule_lines
from ..site.host_files import HostFile, deleted_neighbour_entries
from ..site.openings import parse_insertion
from .bundles import InputFileError
from .configs.linux.added_entries import is_neighbour_hook

LIVE_NETWORK, LIVE_FIREWALL = "/running-network.commands", "/running-firewall.commands"
_WORD = r"[\w.:/-]+"
_LINK = rf"ip link set (?:dev )?({_WORD})"
_ADDRESS = rf"ip(?: -6)? address (add|del) ({_WORD}) (?:(?:brd|broadcast) [\d.+]+ )?dev ({_WORD})"
_REJECTING = "blackhole|unreachable|prohibit"
_DELETION = re.compile(rf"ip (?:rule del|route del (?:{_REJECTING})) ")
_ROUTE = rf"ip route (add|prepend|replace|del) (?:(unicast|{_REJECTING}) )?({_WORD})((?: {_WORD})*)"
_RULE = rf"ip rule del (?:priority|pref) (\d+)((?: {_WORD})*)"
_NEIGHBOUR = rf"ip neigh(?:bour)? del(?:ete)? ({_WORD}) dev ({_WORD})"
_VLAN = rf"bridge vlan add dev ({_WORD}) vid (\d+)(?:-(\d+))?( pvid untagged)?"


class LiveNetwork:
    """The network of a host while commands change it. ``undo`` holds the commands that revert them all."""

    def __init__(self, recorded: HostState) -> None:
        self._recorded = recorded
        self._links = dict(recorded.interfaces)
        self._vlans = dict(recorded.vlans)
        self._tables = recorded.all(RouteTable)
        self._rules = recorded.all(RoutingRule)
        self.undo: list[str] = []

    @property
    def state(self) -> HostState:
        """The current state, with the facts that the importer uses."""
        facts = (*self._links.values(), *self._vlans.values(), *self._tables, *self._rules)
        return HostState(self._recorded.name, (*facts, *self._recorded.all(KernelSetting)))

    def run(self, commands: Iterable[str]) -> None:
        """Apply some commands. Raises InputFileError for a command whose effect is unknown."""
        for command in commands:
            try:
                self.undo[:0] = self._apply(command)
            except (KeyError, ValueError) as error:
                raise _unknown_effect(command) from error

    def _apply(self, command: str) -> list[str]:
        """Apply one command, and return its undo commands, as each handler does."""
        handlers: dict[str, Callable[..., list[str]]] = {
            rf"{_LINK} mtu (\d+)": self._set_mtu,
            rf"{_LINK} master ({_WORD})( up)?": self._set_master,
            rf"{_LINK} (up|down)": self._set_state,
            _ADDRESS: self._change_address,
            _ROUTE: self._change_route,
            _RULE: self._delete_rule,
            _NEIGHBOUR: self._delete_neighbour,
            _VLAN: self._add_vlans,
        }
        for pattern, handler in handlers.items():
            if match := re.fullmatch(pattern, command):
                return handler(*match.groups(default=""))
        raise _unknown_effect(command)

    def _set_mtu(self, name: str, mtu: str) -> list[str]:
        link = self._links[name]
        members = self.state.members(link) if link.kind == "bond" else []
        for changed in (link, *members):
            self._links[changed.name] = replace(changed, mtu=int(mtu))
        return [f"ip link set dev {name} mtu {link.mtu}"]

    def _set_master(self, name: str, master_name: str, enabling: str) -> list[str]:
        link, master = self._links[name], self._links[master_name]
        self._links[name] = replace(link, master=master_name)
        if master.vlan_filtering:  # A new port has only the default VLAN.
            self._vlans[name] = BridgeVlans(interface=name, vlans=())
            self._add_vlans(name, master.options.get("vlan_default_pvid", "1"), "", "pvid")
        undo = [f"ip link set dev {name} " + (f"master {link.master}" if link.master else "nomaster")]
        if enabling or link.is_working:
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

    def _change_address(self, verb: str, address: str, name: str) -> list[str]:
        link = self._links[name]
        addresses = list(link.addresses or ())
        if verb == "add":
            addresses.append(address)
            self._add_subnet(address, name)
        else:
            addresses.remove(address)
            subnet = ip_interface(address).network
            if all(ip_interface(other).network != subnet for other in addresses):
                self._remove_routes(Route(destination=str(subnet), interfaces=(name,)))
        self._links[name] = replace(link, addresses=tuple(addresses))
        return [f"ip address {'del' if verb == 'add' else 'add'} {address} dev {name}"]

    def _change_route(self, verb: str, kind: str, target: str, rest: str) -> list[str]:
        options = dict(pairwise(rest.split()))
        route = Route(
            destination=str(ip_network("0.0.0.0/0" if target == "default" else target)),
            kind=kind or "unicast",
            interfaces=(options["dev"],) if "dev" in options else (),
            gateway=options.get("via", ""),
            table=options.get("table", "main"),
            metric=int(options.get("metric", 0)),
        )
        if verb != "del":
            self._add_route(route)
        elif not self._remove_routes(route):
            raise KeyError(target)
        return [f"ip route {'add' if verb == 'del' else 'del'} {route.kind} {target}{rest}"]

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

    def _delete_rule(self, priority: str, rest: str) -> list[str]:
        (rule,) = (rule for rule in self._rules if rule.priority == int(priority))
        self._rules.remove(rule)
        return [f"ip rule add priority {priority}{rest}"]

    def _delete_neighbour(self, address: str, name: str) -> list[str]:
        for entry in self._recorded.all(Neighbour):
            state = entry.state.lower()
            is_static = state in {"permanent", "noarp"} and re.fullmatch(_WORD, entry.mac)
            if is_static and (entry.address, entry.interface) == (address, name):
                return [f"ip neighbour replace {address} dev {name} lladdr {entry.mac} nud {state}"]
        raise KeyError(address)

    def _add_vlans(self, name: str, first: str, last: str, untagging: str) -> list[str]:
        port, added = self._vlans[name], (int(first), int(last or first))
        changed = replace(port, vlans=tuple(sorted({*port.vlans, added})))
        if untagging:
            changed = replace(changed, pvid=int(first), untagged=(*port.untagged, added))
        self._vlans[name] = changed
        undo = [f"bridge vlan del dev {name} vid {first}" + (f"-{last}" if last else "")]
        if untagging and port.pvid:
            undo.append(f"bridge vlan add dev {name} vid {port.pvid} pvid untagged")
        return undo


def routing_deletions(files: Iterable[HostFile]) -> Iterator[str]:
    """Yield the live commands that delete a rule or a rejecting route, which a parsed host lacks."""
    for file in files:
        if file.path == LIVE_NETWORK:
            yield from filter(_DELETION.match, file.settings)


def deleted_neighbour(command: str) -> str:
    """Return the address whose neighbour entry a command deletes, or an empty string for another command."""
    match = re.fullmatch(_NEIGHBOUR, command)
    return match[1] if match else ""


def reverts_hook(files: Iterable[HostFile], line: str) -> bool:
    """Return whether a live command deletes the neighbour entry that a hook adds."""
    return any(is_neighbour_hook(line, address) for address, *_ in deleted_neighbour_entries(files))


def _is_selected(route: Route, selector: Route) -> bool:
    if (route.destination, route.kind, route.table) != (selector.destination, selector.kind, selector.table):
        return False
    has_next_hop = selector.gateway in {"", route.gateway} and selector.interfaces in {(), route.interfaces}
    return has_next_hop and selector.metric in {0, route.metric}


def _unknown_effect(command: str) -> InputFileError:
    return InputFileError(f"the effect of `{command}` on the recorded state is unknown")


def with_inserted_rule(text: str, command: str) -> str | None:
    """Return a rule file or a listing with the rule that a command inserts, or None if it lacks the chain.

    Raises InputFileError for any other firewall command.
    """
    try:
        insertion = parse_insertion(shlex.split(command))
    except (IndexError, TypeError, ValueError) as error:
        raise _unknown_effect(command) from error
    if insertion is None:
        raise _unknown_effect(command)
    address, added = insertion
    tool, family, table, chain = address
    lines = text.split("\n")
    own = [
        rule for rule in parse_rule_lines(tool, lines) if rule.place == (family or rule.family, table, chain)
    ]
    return "\n".join(insert_first(lines, own, address.file_line(added))) if own else None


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
