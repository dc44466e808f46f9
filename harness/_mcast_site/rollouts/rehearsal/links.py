"""The desired interfaces and routes of a Linux host, and the commands that lead from one set to another."""

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from itertools import chain

from _mcast.config.linux_commands import LinuxCommand, command
from _mcast_site.ingest.site_network.hosts import WHOLE_HOST, RecordedFault
from _mcast_site.model.host_settings.defaults import KERNEL_DEFAULTS
from _mcast_site.model.host_settings.options import BOND_DELAYS
from _mcast_site.model.hosts import BRIDGE_PORT
from .vswitch_table import VswitchTable, vswitch_additions, vswitch_removals

VETH_PEER = "peer"
"""The kind of the second end of a veth pair, which is created and deleted together with the first end."""
Options = Mapping[str, str]
"""Settings by the keywords of iproute2. A missing setting has the kernel's default value."""

_FLAG_DEFAULTS = {"multicast": "on", "allmulticast": "off"}
_QUERIER = "mcast_querier"


@dataclass(frozen=True, slots=True, kw_only=True)
class ReplicaLink:
    """An interface. An empty ``kind`` stands for an adapter, which the lab creates.

    ``identity`` holds the arguments of ``ip link add`` that cannot be changed later, and ``options`` holds
    those that can. ``flags`` apply to any kind of interface, and ``port_options`` apply to a bridge port.
    ``untagged`` and ``tagged`` are the VLANs of a bridge port, or of a bridge itself. ``vlan_options`` holds
    the multicast settings of a bridge in each VLAN, and ``groups`` holds the static groups of a bridge port,
    each with its VLAN or None.
    """

    kind: str = ""
    parent: str = ""
    identity: tuple[str, ...] = ()
    options: Options = field(default_factory=dict)
    flags: Options = field(default_factory=dict)
    port_options: Options = field(default_factory=dict)
    vlan_options: Mapping[int, Options] = field(default_factory=dict)
    groups: tuple[tuple[str, int | None], ...] = ()
    master: str = ""
    mtu: int | None = None
    is_up: bool = True
    addresses: tuple[str, ...] = ()
    untagged: int | None = None
    tagged: frozenset[int] = frozenset()

    @property
    def vlans(self) -> dict[int, bool]:
        """Maps each VLAN to whether it is the untagged one."""
        vlans = dict.fromkeys(sorted(self.tagged), False)
        if self.untagged:
            vlans[self.untagged] = True
        return vlans


@dataclass(frozen=True, slots=True, kw_only=True)
class LinkTable:
    """The network configuration of a host.

    ``links`` holds the kernel's interfaces, each after its parent. ``routes`` holds the arguments of the
    ``ip route`` commands. ``setup`` holds the commands that run once when an interface is first used, and
    those that run once for the whole host under an empty name. ``faults`` holds the recorded faults that
    a fix corrects, and ``repaired`` those that it has corrected so far.
    ``neighbours`` holds the arguments of ``ip neighbour``.
    """

    links: Mapping[str, ReplicaLink] = field(default_factory=dict)
    routes: tuple[tuple[str, ...], ...] = ()
    setup: Mapping[str, Sequence[LinuxCommand]] = field(default_factory=dict)
    faults: tuple[RecordedFault, ...] = ()
    repaired: tuple[RecordedFault, ...] = ()
    neighbours: tuple[tuple[str, ...], ...] = ()
    vswitch: VswitchTable = field(default_factory=VswitchTable)

    def with_links_down(self, names: Collection[str]) -> LinkTable:
        """Return the table with some interfaces down, and without the routes that use them."""
        links = dict(self.links)
        for name in links.keys() & names:
            links[name] = replace(links[name], is_up=False)
        routes = []
        for arguments in self.routes:
            uses_down_link = any(word in names for word in arguments)
            if not uses_down_link:
                routes.append(arguments)
        return replace(self, links=links, routes=tuple(routes))


_UNUSED = ReplicaLink(is_up=False)


def reconcile(old: LinkTable, new: LinkTable) -> list[LinuxCommand]:
    """Return the commands that turn one table into another, and that leave unchanged interfaces alone."""
    if old == new:
        return []
    return list(_Reconciler(old, new).commands())


class _Reconciler:
    def __init__(self, old: LinkTable, new: LinkTable) -> None:
        self._old, self._new = old, new
        self._deleted = _links_to_delete(old, new)
        # An adapter cannot be deleted, so it is reset if the new table lacks it.
        unused_adapters = {name: _UNUSED for name, link in old.links.items() if not link.kind}
        self._targets = {**unused_adapters, **new.links}

    def commands(self) -> Iterator[LinuxCommand]:
        if WHOLE_HOST not in self._old.setup:  # The commands for the whole host have not run yet.
            yield from self._new.setup.get(WHOLE_HOST, ())
        yield from self._removals()

        # Each stage covers all interfaces, so that a master exists before any port is attached to it.
        changed = {name: link for name, link in self._targets.items() if self._is_changed(name)}
        stages = (
            self._release,
            self._create,
            self._attach,
            self._configure,
            self._configure_port,
            self._start_queriers,
        )
        for stage in stages:
            for name, link in changed.items():
                yield from stage(name, link)
        yield from vswitch_additions(self._old.vswitch, self._new.vswitch, self._deleted)

        # A route is lost when its interface goes down or loses its address.
        for route in self._new.routes:
            yield command("ip", "route", "replace", *route)
        for entry in self._new.neighbours:
            yield command("ip", "neighbour", "replace", *entry)
        yield from self._faults()

    def _faults(self) -> Iterator[LinuxCommand]:
        """Create the recorded faults, and then apply or revert their repairs."""
        for fault in self._new.faults:
            if fault not in self._old.faults:
                yield from fault.setup
        for fault in self._new.faults:
            was_repaired, is_repaired = fault in self._old.repaired, fault in self._new.repaired
            if is_repaired and not was_repaired:
                yield command(*fault.repair.argv)
            elif was_repaired and not is_repaired:
                yield from fault.undo

    def _removals(self) -> Iterator[LinuxCommand]:
        """Delete the obsolete routes and interfaces, from the top down."""
        for route in self._old.routes:
            if route not in self._new.routes:
                yield command("ip", "route", "del", *route)
        for entry in self._old.neighbours:
            if entry not in self._new.neighbours:
                # Unlike a deletion, this also succeeds if the entry has disappeared with its link.
                yield command("ip", "neighbour", "flush", "to", *entry[:3], "nud", "all")
        yield from vswitch_removals(self._old.vswitch, self._new.vswitch, self._deleted)
        for name in reversed(self._deleted):
            if self._old.links[name].kind != VETH_PEER:
                yield command("ip", "link", "del", name)

    def _current(self, name: str) -> ReplicaLink | None:
        """Return an interface as it was, or None if it must be created."""
        if name in self._deleted:
            return None
        if name in self._old.links:
            return self._old.links[name]
        is_adapter = not self._targets[name].kind
        return _UNUSED if is_adapter else None

    def _keeps_master(self, name: str) -> bool:
        current = self._current(name)
        if current is None or current.master in self._deleted:
            return False
        return current.master == self._targets[name].master

    def _is_changed(self, name: str) -> bool:
        """Return whether an interface needs any command."""
        link = self._targets[name]
        if self._current(name) != link or not self._keeps_master(name):
            return True
        # The kernel lowers the MTU of a VLAN interface together with that of its parent.
        if link.kind == "vlan" and link.parent in self._targets:
            return self._is_changed(link.parent)
        return False

    def _release(self, name: str, link: ReplicaLink) -> Iterator[LinuxCommand]:
        """Take the obsolete addresses, static groups and master from an interface that continues to exist."""
        current = self._current(name)
        if current is None:
            return
        for address in current.addresses:
            if address not in link.addresses:
                yield command("ip", "address", "del", address, "dev", name)
        if self._keeps_master(name):
            for group, vlan in current.groups:
                if (group, vlan) not in link.groups:
                    yield _group_command("del", name, link, group, vlan)
        elif current.master and current.master not in self._deleted:
            yield command("ip", "link", "set", name, "nomaster")

    def _create(self, name: str, link: ReplicaLink) -> Iterator[LinuxCommand]:
        if self._current(name) is None and link.kind != VETH_PEER:
            parent = ("link", link.parent) if link.parent else ()
            yield command("ip", "link", "add", *parent, "name", name, "type", link.kind, *link.identity)
        is_first_use = name in self._deleted or name not in self._old.links
        if is_first_use:
            yield from self._new.setup.get(name, ())

    def _attach(self, name: str, link: ReplicaLink) -> Iterator[LinuxCommand]:
        if link.master and not self._keeps_master(name):
            if self._is_bond_member(link):  # A bond accepts only interfaces that are down.
                yield command("ip", "link", "set", name, "down")
            yield command("ip", "link", "set", name, "master", link.master)

    def _configure(self, name: str, link: ReplicaLink) -> Iterator[LinuxCommand]:
        """Apply the options, flags, MTU, VLANs and addresses of an interface."""
        current = self._current_or_default(name)
        if options := _options_to_set(current, link):
            yield command("ip", "link", "set", name, "type", link.kind, *_words(options))

        flags = _changes(current.flags, link.flags, _FLAG_DEFAULTS)
        if link.mtu and not self._is_bond_member(link):  # A member follows the MTU of its bond.
            flags["mtu"] = str(link.mtu)
        state = "up" if link.is_up else "down"
        yield command("ip", "link", "set", name, *_words(flags), state)
        yield from self._configure_vlans(name, link, current)
        for address in link.addresses:
            yield _address_command(name, address)

    def _current_or_default(self, name: str) -> ReplicaLink:
        """Return an interface as it was. An interface that has just been created has the default settings."""
        return self._current(name) or ReplicaLink()

    def _is_bond_member(self, link: ReplicaLink) -> bool:
        return bool(link.master) and self._targets[link.master].kind == "bond"

    def _configure_vlans(self, name: str, link: ReplicaLink, current: ReplicaLink) -> Iterator[LinuxCommand]:
        """Delete the obsolete VLANs of a bridge or its port, and add those that are new or change tagging."""
        is_bridge = link.kind == "bridge"
        place = ("dev", name, "self") if is_bridge else ("dev", name)
        # A port loses its VLANs when it leaves its bridge.
        keeps_vlans = is_bridge or self._keeps_master(name)
        old_vlans = current.vlans if keeps_vlans else {}
        for vlan in old_vlans:
            if vlan not in link.vlans:
                yield command("bridge", "vlan", "del", "vid", vlan, *place)
        for vlan, is_untagged in link.vlans.items():
            is_unchanged = vlan in old_vlans and old_vlans[vlan] == is_untagged
            if not is_unchanged:
                flags = ("pvid", "untagged") if is_untagged else ()
                yield command("bridge", "vlan", "add", "vid", vlan, *flags, *place)

    def _configure_port(self, name: str, link: ReplicaLink) -> Iterator[LinuxCommand]:
        """Apply the settings of a bridge port. A new port starts with the default values."""
        if not link.master:
            return
        current = self._old.links[name] if self._keeps_master(name) else ReplicaLink()
        options = _changes(current.port_options, link.port_options, KERNEL_DEFAULTS[BRIDGE_PORT])
        if options:
            yield command("ip", "link", "set", name, "type", BRIDGE_PORT, *_words(options))
        for group, vlan in link.groups:
            if (group, vlan) not in current.groups:
                yield _group_command("add", name, link, group, vlan)

    def _start_queriers(self, name: str, link: ReplicaLink) -> Iterator[LinuxCommand]:
        """Enable the queriers of a bridge, and apply the other multicast settings of its VLANs.

        A querier starts last, because its first query may use an address of the bridge.
        """
        current = self._current_or_default(name)
        had_querier = current.options.get(_QUERIER) == "1"
        has_querier = link.options.get(_QUERIER) == "1"
        if has_querier and not had_querier:
            yield command("ip", "link", "set", name, "type", "bridge", _QUERIER, 1)
        for vlan, new_options in link.vlan_options.items():
            old_options = current.vlan_options.get(vlan, {})
            options = _changes(old_options, new_options, KERNEL_DEFAULTS["bridge"])
            if options:
                yield command("bridge", "vlan", "global", "set", "vid", vlan, "dev", name, *_words(options))


def _links_to_delete(old: LinkTable, new: LinkTable) -> list[str]:
    """Return the virtual interfaces that disappear or must be created again, each after its parent."""
    deleted: list[str] = []
    for name, link in old.links.items():
        is_adapter = not link.kind
        if is_adapter:
            continue
        can_stay = name in new.links and _can_change_in_place(link, new.links[name])
        if not can_stay or link.parent in deleted:
            deleted.append(name)
    return deleted


def _options_to_set(current: ReplicaLink, target: ReplicaLink) -> dict[str, str]:
    """Return the changed options of a bond or a bridge, except those that cannot be set at this point."""
    options = _changes(current.options, target.options, KERNEL_DEFAULTS.get(target.kind, {}))
    if options.get(_QUERIER) == "1":
        del options[_QUERIER]  # The querier starts in a later stage, when the bridge has its addresses.
    if target.options.get("miimon") in {None, "0"}:  # The kernel then rejects the delays.
        for delay in BOND_DELAYS:
            options.pop(delay, None)
    return options


def _address_command(name: str, address: str) -> LinuxCommand:
    words = ["ip", "address", "replace", address, "dev", name]
    if ":" in address:  # Duplicate address detection would delay the use of an IPv6 address.
        words.append("nodad")
    return command(*words)


def _can_change_in_place(old: ReplicaLink, new: ReplicaLink) -> bool:
    return old.kind == new.kind and old.parent == new.parent and old.identity == new.identity


def _changes(old: Options, new: Options, defaults: Options) -> dict[str, str]:
    """Return the settings that differ. A removed setting returns to its default, if it has one."""
    target = {}
    for key in old:
        if defaults.get(key):
            target[key] = defaults[key]
    target.update(new)
    return {key: value for key, value in target.items() if value != old.get(key)}


def _words(options: Options) -> list[str]:
    return list(chain.from_iterable(options.items()))


def _group_command(action: str, name: str, link: ReplicaLink, group: str, vlan: int | None) -> LinuxCommand:
    words = ["bridge", "mdb", action, "dev", link.master, "port", name, "grp", group, "permanent"]
    if vlan is None:
        return command(*words)
    return command(*words, "vid", vlan)
