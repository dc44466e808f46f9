"""The commands with which each network tool takes the kernel from one configuration to the next.

No tool applies every change when it reloads its files, so ``ip`` commands do the remainder. All commands can
be repeated after an interrupted attempt.
"""

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import assert_never

from _mcast_site.ingest.site_network.hosts import Host
from _mcast_site.model.devices import STANDARD_MTU
from _mcast_site.model.host_settings.interfaces import ActiveInterface
from _mcast_site.model.hosts import BRIDGE_PORT, HostRoute
from ..ordering.kernel_state import (
    BOND_RESTART_DEFAULTS,
    BOND_RESTART_OPTIONS,
    NetworkChange,
    has_new_mtu,
    started_interfaces,
)
from ..ordering.restarts import NetworkTool, Restarts
from .files import quote

_IF_PRESENT = "2>/dev/null || true"
_SETTLING = "sleep 3  # networkd configures the links in the background"
_NETWORKD_RESTART = "systemctl restart systemd-networkd"
"""After a mere reload, networkd creates a deleted device again with its old parameters."""
_PROFILE_ORDER = ("bridge", "bond", "")
"""A port needs its master, and all other kinds of interface need their parent."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Activation:
    """The commands that precede the installation of the files, and those that follow it.

    ``probe`` fails unless the host uses the tool.
    """

    probe: str
    before: list[str] = field(default_factory=list)
    after: list[str]


def activate(tool: NetworkTool, restarts: Restarts) -> Activation:
    """Return the commands of a tool. They take down no interface that ``restarts`` does not list."""
    match tool:
        case NetworkTool.IFUPDOWN2:
            return _ifupdown2(restarts.change)
        case NetworkTool.IFUPDOWN | NetworkTool.NETWORK_SCRIPTS:
            # Both ifupdown and ifupdown2 have this option, but Red Hat's scripts do not.
            ifdown = "ifdown --force" if tool is NetworkTool.IFUPDOWN else "ifdown"
            return _restart_and_adjust(restarts, ifdown)
        case NetworkTool.NETWORK_MANAGER:
            return _network_manager(restarts)
        case NetworkTool.WICKED:
            return _reload(restarts, probe="command -v wicked", reload=["wicked ifreload all"])
        case NetworkTool.NETPLAN:
            return _netplan(restarts)
        case NetworkTool.NETWORKD:
            reload = _NETWORKD_RESTART if restarts.certain else "networkctl reload"
            return _reload(restarts, probe="systemctl is-active systemd-networkd", reload=[reload, _SETTLING])
        case _:
            assert_never(tool)


def _ifupdown2(change: NetworkChange) -> Activation:
    """Reload the files. The builds of ifupdown2 disagree about a changed VLAN, so delete it first."""
    lines = list(_deletions(change, change.recreated))
    lines += _bridge_memberships(change)
    lines += _withdrawals(change, change.old)
    lines.append("ifreload -a")
    # The reload skips the interfaces that have no "auto" line.
    automatic = started_interfaces(change.after, "auto")
    for name, interface in change.new.items():
        is_skipped_by_reload = interface.is_declared and name not in automatic
        if is_skipped_by_reload and change.is_changed(name):
            lines.append(f"ifup {quote(name)}")
    lines += _link_settings(change)
    lines += _hook_rules(change)
    lines += _shutdowns(change)
    return Activation(probe="command -v ifreload", after=lines)


def _hook_rules(change: NetworkChange) -> Iterator[str]:
    """Yield the commands that add and delete the firewall rules of the changed hooks."""
    added, removed = change.hook_rules("added"), change.hook_rules("removed")
    for rule in added:
        yield f"{rule.check} 2>/dev/null || {rule.add}" if rule.check else rule.add
    for rule in removed:
        has_moved = any(rule.check == other.check for other in added)
        if rule.delete and not has_moved:
            yield f"{rule.delete} {_IF_PRESENT}"


def _bridge_memberships(change: NetworkChange) -> Iterator[str]:
    """Yield the commands that take a bridge out of the VLANs that ifupdown2 added for removed interfaces."""
    remaining_vlans = {(new.parent, new.vlan) for new in change.new.values()}
    for old in change.old.values():
        bridge = change.after.device.bridges.get(old.parent)
        if bridge is None or not bridge.vlan_aware:
            continue
        if (old.parent, old.vlan) in remaining_vlans:
            continue
        untagged, _ = change.after.tracer.bridge_vlans(bridge.name, bridge.name, ())
        if old.vlan != untagged:  # The bridge itself still uses its untagged VLAN.
            yield f"bridge vlan delete dev {quote(bridge.name)} vid {old.vlan} self {_IF_PRESENT}"


def _netplan(restarts: Restarts) -> Activation:
    """Apply the files of netplan, which neither removes nor changes an existing virtual device."""
    reload = ["netplan apply", _SETTLING]
    if restarts.certain:
        reload.insert(0, f"if systemctl -q is-active systemd-networkd; then {_NETWORKD_RESTART}; fi")
    commands = _reload(restarts, probe="command -v netplan", reload=reload)
    # An invalid file must stop the step before any address is withdrawn.
    return replace(commands, after=["netplan generate", *commands.after])


def _network_manager(restarts: Restarts) -> Activation:
    """Reapply each changed profile, or activate it again if NetworkManager cannot change it in place."""
    change = restarts.change
    profiles = _profile_paths(change.after)
    with_profile = [interface for interface in change.new.values() if interface.name in profiles]
    with_profile.sort(key=_profile_rank)
    kept_running = [interface for interface in with_profile if interface.name not in restarts.certain]

    lines = ["nmcli connection reload", *_deactivations(change, profiles), *_bond_resets(change)]
    for interface in with_profile:
        lines += _profile_updates(interface, profiles[interface.name], restarts)
    lines += _reattachments(kept_running, profiles, restarts)
    running_names = [interface.name for interface in kept_running]
    live_bridges = [name for name in running_names if change.is_live_bridge(name)]
    lines += _link_settings(change, complete=live_bridges)
    return Activation(probe="nmcli general status", after=lines)


def _profile_updates(interface: ActiveInterface, profile: str, restarts: Restarts) -> Iterator[str]:
    """Yield the commands that make an interface follow its profile, if the profile has changed."""
    change, name = restarts.change, interface.name
    reapply = f"nmcli device reapply {quote(name)}"
    if name in restarts.certain:
        yield _profile_activation(profile)
    elif change.is_live_bridge(name):
        # Older versions cannot reapply these options, and a new activation would detach the guests.
        yield f"{reapply} {_IF_PRESENT}"
        yield from _removals(change.previous(name), interface)
        yield from _additions(change.previous(name), interface)
    elif name in restarts.edited:
        if name in restarts.interrupted:
            yield f"{reapply} || {_profile_activation(profile)}"
        else:  # No interruption was rehearsed, so a failure must stop the block.
            yield reapply


def _reattachments(
    interfaces: Sequence[ActiveInterface], profiles: Mapping[str, str], restarts: Restarts
) -> list[str]:
    """Return the commands that activate each interface which does not return with its master or parent."""
    commands = []
    for interface in interfaces:
        if return_test := _return_test(interface, restarts):
            activation = _profile_activation(profiles[interface.name])
            commands.append(f"{return_test} || {activation}")
    if not commands:
        return []
    return ["sleep 2  # ports and VLANs usually return by themselves", *commands]


def _profile_activation(profile: str) -> str:
    return f"nmcli connection up filename {profile}"


def _profile_paths(host: Host) -> dict[str, str]:
    """Return the quoted path of the first file that configures each interface."""
    paths: dict[str, str] = {}
    for file in host.files:
        if file.interface:
            paths.setdefault(file.interface, quote(file.path))
    return paths


def _deactivations(change: NetworkChange, profiles: Mapping[str, str]) -> Iterator[str]:
    """Yield the commands that remove the interfaces which disappear or which NetworkManager creates again."""
    for interface in change.removed:
        if interface.name in profiles:  # The profile still exists, but no longer starts by itself.
            yield f"nmcli connection down filename {profiles[interface.name]} {_IF_PRESENT}"
    yield from _deletions(change, rebuilt=())
    for name in sorted(change.recreated):
        yield f"nmcli device delete {quote(name)} {_IF_PRESENT}"


def _return_test(interface: ActiveInterface, restarts: Restarts) -> str:
    """Return a test that an interface is back after its master or parent has restarted, if either does."""
    name = quote(interface.name)
    if interface.master in restarts.interrupted or interface.master in restarts.certain:
        master_words = quote(f" master {interface.master} ")
        return f"ip link show dev {name} | grep -qF {master_words}"
    if interface.parent in restarts.interrupted:
        return f"ip link show dev {name} up | grep -q ."
    return ""


def _bond_resets(change: NetworkChange) -> Iterator[str]:
    """Yield the commands that restore the default options of bonds, which a new activation leaves alone."""
    surviving_bonds = change.restarted_bonds - change.recreated
    for name in sorted(surviving_bonds):
        changed_options = change.changed_options(name)
        resets = {}
        for option, default in BOND_RESTART_DEFAULTS.items():
            returns_to_default = changed_options.get(option) == default
            if returns_to_default:
                resets[option] = default
        # The kernel accepts an LACP rate only in that mode.
        if change.old[name].options["mode"] != "802.3ad":
            resets.pop("lacp_rate", None)
        if resets:
            yield f"ip link set dev {quote(name)} down"
            yield f"ip link set dev {quote(name)} type bond {_words(resets)} {_IF_PRESENT}"


def guest_guards(change: NetworkChange) -> Iterator[str]:
    """Yield the commands that fail if a bridge that the change deletes has a port that no file lists."""
    for bridge in change.old.values():
        if bridge.kind != "bridge" or not _is_deleted(change, bridge.name):
            continue
        message = f"move the guests on these ports away from {bridge.name} first"
        yield "# Stop if a bridge to be removed has a port that no file lists."
        yield f"if {_guest_port_listing(change, bridge)}; then"
        yield f"  echo {quote(message)} >&2; false"
        yield "fi"


def _guest_port_listing(change: NetworkChange, bridge: ActiveInterface) -> str:
    """Return a command that prints the ports of a bridge that no file lists, and fails if there are none."""
    if bridge.is_ovs:
        listing = f"ovs-vsctl list-ports {quote(bridge.name)}"
    else:
        listing = f"ip -br link show master {quote(bridge.name)} 2>/dev/null | sed 's/[@ ].*//'"
    configured_ports = [port.name for port in change.old.values() if port.master == bridge.name]
    if not configured_ports:
        configured_ports = [""]  # grep needs at least one pattern, and the empty one matches no port.
    patterns = " ".join(f"-e {quote(port)}" for port in configured_ports)
    return f"{listing} | grep -vxF {patterns}"


def _is_deleted(change: NetworkChange, name: str) -> bool:
    """Return whether a virtual interface disappears, even if it is then created again."""
    return name not in change.new or name in change.recreated


def _profile_rank(interface: ActiveInterface) -> int:
    if interface.kind in _PROFILE_ORDER:
        return _PROFILE_ORDER.index(interface.kind)
    return len(_PROFILE_ORDER)


def _reload(restarts: Restarts, probe: str, reload: Sequence[str]) -> Activation:
    """Return the activation for a tool that only creates virtual devices, and does not change them."""
    change, rebuilt = restarts.change, restarts.certain
    virtual_devices = [name for name, interface in change.old.items() if interface.kind]
    surviving_devices = [name for name in virtual_devices if name not in rebuilt]
    removed_names = [interface.name for interface in change.removed]

    lines = list(_deletions(change, rebuilt))
    lines += _withdrawals(change, change.new)
    lines += reload
    # The daemon would restore the settings of a card for as long as it manages the card.
    lines += _withdrawals(change, removed_names)
    lines += _link_settings(change, complete=surviving_devices)
    lines += _shutdowns(change)
    return Activation(probe=probe, after=lines)


def _restart_and_adjust(restarts: Restarts, ifdown: str) -> Activation:
    """Restart only the interfaces that need it, because ifdown cuts the link and detaches all guests."""
    change, started = restarts.change, restarts.certain
    # ifdown needs the old files, so it runs before they are replaced.
    before = list(_stops(change, started, ifdown))

    after = list(_deletions(change, rebuilt=change.recreated | change.restarted_bonds))
    after += _withdrawals(change, change.old)
    after += _starts(change, started)
    after += _adjustments(change, started)
    after += _hook_rules(change)
    after += _shutdowns(change)
    return Activation(probe="command -v ifup", before=before, after=after)


def _stops(change: NetworkChange, started: Collection[str], ifdown: str) -> Iterator[str]:
    """Yield the commands that take down the restarting and the removed interfaces, from the top down."""
    for name, interface in reversed(change.old.items()):
        must_stop = name in started or name not in change.new
        if must_stop and interface.is_declared:
            yield f"{ifdown} {quote(name)} || true"


def _adjustments(change: NetworkChange, started: Collection[str]) -> Iterator[str]:
    """Yield the ``ip`` commands that change the interfaces which keep running."""
    for port in change.new.values():
        if _needs_attachment(change, port, started):
            yield from _attachment(change, port)
    kept_running = [name for name in change.new if name not in started]
    yield from _link_settings(change, complete=kept_running)
    for name in kept_running:
        yield from _additions(change.old[name], change.new[name])


def _starts(change: NetworkChange, started: Collection[str]) -> Iterator[str]:
    """Yield the commands that bring up some interfaces with ifupdown or the network scripts."""
    # A bond comes first, because some versions start it again together with each member.
    linux_bonds_first = sorted(change.new.values(), key=lambda each: each.kind != "bond" or each.is_ovs)
    for interface in linux_bonds_first:
        if interface.name not in started:
            continue
        if interface.is_declared:
            yield f"ifup {quote(interface.name)}"
        elif interface.kind == "vlan":  # ifup knows only the interfaces that have a stanza.
            link = f"link {quote(interface.parent)} name {quote(interface.name)} up"
            yield f"ip link add {link} type vlan id {interface.vlan} {_IF_PRESENT}"


def _needs_attachment(change: NetworkChange, port: ActiveInterface, started: Collection[str]) -> bool:
    """Return whether ``ip`` must add a port to its master. A master that starts adds its ports itself."""
    has_linux_master = bool(port.master) and not change.has_ovs_master(port)
    if not has_linux_master or port.master in started:
        return False
    has_new_master = port.master != change.previous(port.name).master
    return has_new_master or port.name in started


def _attachment(change: NetworkChange, port: ActiveInterface) -> Iterator[str]:
    """Yield the commands that add a port to a master which keeps running."""
    device = f"ip link set dev {quote(port.name)}"
    if change.is_bond_member(port):
        yield f"{device} down"
    yield f"{device} master {quote(port.master)}"
    yield f"{device} up"
    if port.port_options:
        yield f"{device} type {BRIDGE_PORT} {_words(port.port_options)}"


# --- commands of iproute2 -----------------------------------------------------------------------------------


def _deletions(change: NetworkChange, rebuilt: Collection[str]) -> Iterator[str]:
    """Yield the commands that delete the removed and the ``rebuilt`` interfaces, from the top down."""
    for interface in reversed(change.old.values()):
        must_go = interface.name in rebuilt or interface.name not in change.new
        if must_go and interface.is_virtual:
            yield f"ip link delete dev {quote(interface.name)} {_IF_PRESENT}"


def _withdrawals(change: NetworkChange, names: Collection[str]) -> Iterator[str]:
    """Yield the commands that take the old routes, addresses and masters from some interfaces."""
    for name, old in change.old.items():
        if name not in names:
            continue
        if old.kind and _is_deleted(change, name):
            continue  # The settings disappear with the device.
        unconfigured = ActiveInterface(name=name)
        new = change.new.get(name, unconfigured)
        yield from _removals(old, new)
        leaves_master = bool(old.master) and old.master != new.master
        if leaves_master and not change.has_ovs_master(old):
            yield f"ip link set dev {quote(name)} nomaster {_IF_PRESENT}"


def _shutdowns(change: NetworkChange) -> Iterator[str]:
    """Yield the commands that disable each card which loses its configuration, unless it is in use."""
    for interface in change.removed:
        is_card = not interface.kind
        if is_card:
            name = quote(interface.name)
            yield f"ls /sys/class/net/{name} | grep -q ^upper_ || ip link set dev {name} down"


def _removals(old: ActiveInterface, new: ActiveInterface) -> Iterator[str]:
    for route in old.routes:
        if route not in new.routes:
            yield f"ip route delete {_route(route)} {_IF_PRESENT}"
    for address in old.addresses:
        if address not in new.addresses:
            yield f"ip address delete {address} dev {quote(old.name)} {_IF_PRESENT}"


def _additions(old: ActiveInterface, new: ActiveInterface) -> Iterator[str]:
    # The kernel may have removed further addresses and routes together with an old address.
    loses_address = any(address not in new.addresses for address in old.addresses)
    for address in new.addresses:
        if loses_address or address not in old.addresses:
            yield f"ip address replace {address} dev {quote(new.name)}"
    for route in new.routes:
        if loses_address or route not in old.routes:
            yield f"ip route replace {_route(route)}"


def _route(route: HostRoute) -> str:
    return " ".join(map(quote, route.arguments))


def _link_settings(change: NetworkChange, complete: Collection[str] = ()) -> Iterator[str]:
    """Yield the commands that set the changed MTUs and options.

    A tool applies the values in its files, but may leave the old value if a line is removed. Therefore only
    the values that return to their defaults are set, except on the interfaces in ``complete``.
    """
    for interface in change.removed:
        is_card = not interface.kind
        if is_card and interface.mtu != STANDARD_MTU:
            yield f"ip link set dev {quote(interface.name)} mtu {STANDARD_MTU}"
    for name in change.new:
        if name in change.old and name not in change.recreated:
            yield from _settings_of_link(change, name, is_complete=name in complete)


def _settings_of_link(change: NetworkChange, name: str, *, is_complete: bool) -> Iterator[str]:
    """Yield the commands for an existing interface. ``is_complete`` includes the values in its files."""
    interface = change.new[name]
    device = f"ip link set dev {quote(name)}"
    # The members of a Linux bond follow its MTU.
    follows_bond = change.is_bond_member(interface) and not change.has_ovs_master(interface)
    tool_sets_mtu = interface.has_own_mtu and not is_complete
    if has_new_mtu(change.old[name], interface) and not tool_sets_mtu and not follows_bond:
        yield f"{device} mtu {interface.mtu}"

    options = _options_to_set(change.changed_options(name), interface.options, is_complete=is_complete)
    if options:
        yield f"{device} type {interface.kind} {_words(options)}"
    port_options = _options_to_set(
        change.changed_port_options(name), interface.port_options, is_complete=is_complete
    )
    if port_options:
        yield f"{device} type {BRIDGE_PORT} {_words(port_options)}"


def _options_to_set(
    changed: Mapping[str, str], specified: Collection[str], *, is_complete: bool
) -> dict[str, str]:
    """Return the changed options that ``ip`` can set on a running interface, and that no tool sets."""
    options = {}
    for key in sorted(changed):
        is_set_by_tool = key in specified and not is_complete
        if key not in BOND_RESTART_OPTIONS and not is_set_by_tool:
            options[key] = changed[key]
    return options


def _words(options: Mapping[str, str]) -> str:
    return " ".join(f"{key} {quote(value)}" for key, value in options.items())
