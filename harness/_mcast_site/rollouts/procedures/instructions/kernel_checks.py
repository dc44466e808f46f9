"""The commands that test whether the running kernel has the changed settings of a host's network."""

from collections.abc import Iterable, Iterator
from dataclasses import replace

from _mcast_site.ingest.site_network.hosts import Host
from _mcast_site.model.host_settings.interfaces import ActiveInterface
from _mcast_site.model.hosts import HostRoute
from _mcast_site.model.vlan_ranges import MAX_VLAN_ID, vlans
from ..ordering.kernel_state import NetworkChange, has_new_mtu
from .files import quote
from .model import ShellFunction
from .shell import define

_HAS = ShellFunction(
    usage="has TEXT COMMAND...: test whether the output of a command contains some words.",
    source=r"""has() { text=$1; shift; { echo; "$@"; } 2>&1 | tr -s '\t\n",[]' ' ' | grep -qF " $text "; }""",
)
_TEST_FUNCTIONS = {
    "shows": ShellFunction(
        usage="shows TEXT COMMAND...: fail unless the output contains the words.",
        source="""shows() { has "$@" || { shift; echo "$* does not show $text" >&2; false; }; }""",
        calls=(_HAS,),
    ),
    "lacks": ShellFunction(
        usage="lacks TEXT COMMAND...: fail if the output contains the words.",
        source="""lacks() { if has "$@"; then shift; echo "$* still shows $text" >&2; false; fi; }""",
        calls=(_HAS,),
    ),
}
_MAX_VLAN_CHECKS = 6


def shows(text: str, command: str) -> str:
    """Return a check that fails unless the output of a command contains some words."""
    return f"shows {quote(text)} {command}"


def lacks(text: str, command: str) -> str:
    """Return a check that fails if the output of a command contains some words."""
    return f"lacks {quote(text)} {command}"


def with_functions(checks: Iterable[str]) -> list[str]:
    """Return some checks, after the definitions of the shell functions that they use."""
    lines = list(checks)
    first_words = {line.partition(" ")[0] for line in lines}
    functions = [function for name, function in _TEST_FUNCTIONS.items() if name in first_words]
    return [*define(*functions), *lines]


def kernel_checks(change: NetworkChange) -> Iterator[str]:
    """Yield a check for each setting that differs between two versions of a host."""
    for interface in change.removed:
        yield from _removal_checks(change, interface)
    interrupted = change.with_upper_vlans(change.restarted_bonds)
    for name in change.new:
        yield from _interface_checks(change, name, is_interrupted=name in interrupted)


def _removal_checks(change: NetworkChange, interface: ActiveInterface) -> Iterator[str]:
    """Yield the checks that a virtual interface is gone, or that a card has lost its settings."""
    if interface.is_ovs:
        yield lacks(interface.name, "ovs-vsctl show")
    elif interface.is_virtual:  # The listing of any existing device contains "mtu".
        yield lacks("mtu", f"ip link show dev {quote(interface.name)}")
    else:
        unconfigured = ActiveInterface(name=interface.name)
        yield from _link_checks(change, interface, unconfigured)
        yield from _address_checks(interface, unconfigured)


def _interface_checks(change: NetworkChange, name: str, *, is_interrupted: bool) -> Iterator[str]:
    """Yield the checks for an interface that exists after the change."""
    old, new = change.previous(name), change.new[name]
    if is_interrupted:
        # The kernel drops the routes of an interface that goes down, so the unchanged ones are checked too.
        removed_routes = tuple(route for route in old.routes if route not in new.routes)
        old = replace(old, routes=removed_routes)
    is_ovs_bond = new.is_ovs and new.kind == "bond"
    if not is_ovs_bond:  # Such a bond is not a device of the kernel.
        yield from _link_checks(change, old, new)
        yield from _option_checks(change, new)
        yield from _address_checks(old, new)
    yield from _vlan_checks(change, name)
    yield from _ovs_master_checks(change, old, new)
    yield from _ovs_column_checks(old, new)


def route_words(route: HostRoute) -> str:
    """Return the next hop of a route as ``ip route`` prints it."""
    gateway = f"via {route.gateway} " if route.gateway else ""
    return f"{gateway}dev {route.interface}"


def _link_checks(change: NetworkChange, old: ActiveInterface, new: ActiveInterface) -> Iterator[str]:
    """Yield the checks that a new interface exists, and the checks for a changed MTU or master."""
    command = f"ip -d link show dev {quote(new.name)}"
    has_new_kind = old.kind != new.kind
    has_address_or_master = bool(new.addresses or new.master)
    if has_new_kind and new.kind == "vlan":
        yield shows(f"{new.name}@{new.parent}:", command)
        yield shows(f"id {new.vlan}", command)
    elif has_new_kind and new.is_virtual:
        yield shows(new.kind, command)
    elif new.name not in change.old and not has_address_or_master:
        # No other check would show that this new card is up.
        yield shows("mtu", f"ip link show dev {quote(new.name)} up")

    if has_new_mtu(old, new):
        yield shows(f"mtu {new.mtu}", command)
    if new.master == old.master:
        return
    if not new.master:
        yield lacks("master", command)
    elif not change.has_ovs_master(new):
        yield shows(f"master {new.master}", command)


def _option_checks(change: NetworkChange, interface: ActiveInterface) -> Iterator[str]:
    options = change.changed_options(interface.name) | change.changed_port_options(interface.name)
    for key, value in options.items():
        yield shows(f"{key} {value}", f"ip -d link show dev {quote(interface.name)}")


def _address_checks(old: ActiveInterface, new: ActiveInterface) -> Iterator[str]:
    """Yield a check for each address and route that an interface gains or loses."""
    command = f"ip address show dev {quote(new.name)}"
    for address in new.addresses:
        if address not in old.addresses:
            yield shows(address, f"{command} up")
    for address in old.addresses:
        if address not in new.addresses:
            yield lacks(address, command)

    for route in new.routes:
        if route not in old.routes:
            yield shows(route_words(route), _route_listing(route))
    # The checks do not see the metric, so a route that changes only its metric does not count as lost.
    remaining_routes = {(route.destination, route.gateway) for route in new.routes}
    for route in old.routes:
        if (route.destination, route.gateway) not in remaining_routes:
            yield lacks(route_words(route), _route_listing(route))


def _route_listing(route: HostRoute) -> str:
    return f"ip -{route.destination.version} route show exact {route.destination}"


def _vlan_checks(change: NetworkChange, name: str) -> Iterator[str]:
    """Yield checks for the first VLAN of each range that a port of a Linux bridge gains or loses."""
    samples = _first_vlans_of_ranges(change)
    new_words = _port_vlans(change.after, name, samples)
    if new_words is None or change.has_ovs_master(change.new[name]):
        return
    old_words = _port_vlans(change.before, name, samples) or {}
    all_vlans = sorted({*old_words, *new_words})
    changed_vlans = [vlan for vlan in all_vlans if old_words.get(vlan) != new_words.get(vlan)]
    for vlan in changed_vlans[:_MAX_VLAN_CHECKS]:
        command = f"bridge vlan show dev {quote(name)} vid {vlan}"
        if vlan not in new_words:
            yield lacks(str(vlan), command)
            continue
        yield shows(new_words[vlan], command)
        # The number alone would also match if the VLAN were still untagged.
        was_untagged = old_words.get(vlan, "").endswith("PVID")
        if was_untagged:
            yield lacks("PVID", command)


def _first_vlans_of_ranges(change: NetworkChange) -> list[int]:
    """Return the VLANs at which a range begins in either version of a host, in ascending order."""
    bounds = change.before.tracer.vlan_bounds() | change.after.tracer.vlan_bounds()
    valid_bounds = [vlan for vlan in bounds if 1 <= vlan <= MAX_VLAN_ID]
    return sorted(valid_bounds)


def _port_vlans(host: Host, name: str, samples: list[int]) -> dict[int, str] | None:
    """Return the words that ``bridge vlan`` prints for each VLAN, or None if the port does not filter."""
    interface = host.tracer.interfaces.get(name)
    if interface is None:
        return None
    bridge = host.device.bridges.get(interface.master)
    if bridge is None or not bridge.vlan_aware:
        return None
    untagged, tagged = host.tracer.bridge_vlans(bridge.name, name, samples)
    words = {vlan: str(vlan) for vlan in tagged}
    if untagged is not None:
        words[untagged] = f"{untagged} PVID"
    return words


def _ovs_master_checks(change: NetworkChange, old: ActiveInterface, new: ActiveInterface) -> Iterator[str]:
    """Yield the check that an interface has joined a bond or a bridge of Open vSwitch, if it does."""
    if new.master == old.master or not change.has_ovs_master(new):
        return
    master = change.new[new.master]
    if master.kind == "bond":
        yield shows(f"{new.name}:", f"ovs-appctl bond/show {quote(master.name)}")
    else:
        yield shows(new.master, f"ovs-vsctl port-to-br {quote(new.name)}")


def _ovs_column_checks(old: ActiveInterface, new: ActiveInterface) -> Iterator[str]:
    """Yield the checks for the changed columns of an interface in Open vSwitch."""
    for table, column in sorted({*old.columns, *new.columns}):
        old_words = _column_words(column, old.columns.get((table, column), ""))
        new_words = _column_words(column, new.columns.get((table, column), ""))
        command = f"ovs-vsctl --if-exists get {table} {quote(new.name)} {column}"
        gained_words = sorted(new_words - old_words)
        lost_words = sorted(old_words - new_words)
        for word in gained_words[:_MAX_VLAN_CHECKS]:
            yield shows(word, command)
        # A new single value proves that the old value is gone, but a list or an empty column does not.
        if column == "trunks" or not new_words:
            for word in lost_words[:_MAX_VLAN_CHECKS]:
                yield lacks(word, command)


def _column_words(column: str, value: str) -> set[str]:
    """Return the words with which ovs-vsctl prints a value. It lists each VLAN of a range."""
    if not value:
        return set()
    if column != "trunks":
        return {value}
    numbers = vlans(value) or ()
    return {str(number) for number in numbers}
