"""Make the effect of ``ip`` and ``bridge`` commands permanent in a host's network files.

No file format has a writer. Instead, small text edits are tried until the parser finds the wanted setting and
no other difference.
"""

from collections.abc import Callable, Iterable, Mapping, Sequence
from functools import partial
from ipaddress import ip_address, ip_interface

from _mcast_site.emit.site_change import BOND
from _mcast_site.ingest.bundles import Member
from _mcast_site.ingest.bundles.file_sets import NetworkFiles, join_network_files
from _mcast_site.ingest.configs.read import Configuration, read
from _mcast_site.ingest.draft.hosts.uplinks import is_host, uplink
from _mcast_site.ingest.host_inputs import network_files
from _mcast_site.ingest.load import Site
from _mcast_site.model.attachments import inherited_mtu
from _mcast_site.model.changes import HostCommands, ManualEdit
from _mcast_site.model.devices import STANDARD_MTU
from _mcast_site.model.host_settings.tools import Tool
from ..needs.running_state import failed_profiles, recorded_interfaces
from . import network_edits as edits
from .files import NoPatchError, PlannedFiles, unknown_lines
from .network_settings import DHCP, PRESENT, Argv, Key, Settings, editable_settings, wanted_settings

_Proposals = Callable[[str], Iterable[str]]
"""A function that takes the text of a file, and returns edited versions of it."""
_ORDER = ("parent", "master", "address", "route")
"""The settings that others depend on, in order. The VLAN ID is last, because it can rename an interface."""


def patch_network(files: PlannedFiles, host: str, commands: Sequence[Argv], undo: Sequence[Argv]) -> Settings:
    """Edit the network files of a host, so that they produce the effect of commands. Raises NoPatchError.

    Return the settings that had to be changed.
    """
    wanted = wanted_settings(commands, undo)
    editor = _NetworkEditor(files, host)
    for key, value in list(wanted.items()):
        if key.name != "address" or not value:
            continue
        if key.interface in failed_profiles(editor.parsed.device, recorded_interfaces(host, files.site)):
            wanted[key._replace(item=DHCP)] = ""  # The next timeout would remove the address again.
    before = editor.implicit_bridge_mtus()
    changed: Settings = {}

    def require(key: Key) -> None:
        if editor.has(key, wanted[key]):
            return
        if not editor.set(key, wanted):
            raise NoPatchError(f"{key} must be changed manually in the network files of {host}")
        changed[key] = wanted[key]

    for key in sorted(wanted, key=lambda key: _rank(key, wanted[key])):
        require(key)
    # In the kernel, a bridge follows the MTU of its ports. ifupdown2 resets it unless the file specifies it.
    for key, mtu in editor.implicit_bridge_mtus().items():
        if key not in wanted and mtu > before.get(key, mtu):
            wanted[key] = str(mtu)
            require(key)
    return changed


def with_bond_name(edit: HostCommands, site: Site) -> HostCommands | ManualEdit:
    """Replace the placeholder for the bond below a node's cluster addresses, unless that bond is unknown."""
    if not any(BOND in command.split() for command in edit.commands):
        return edit
    nodes = {node.name: node for node in site.cluster.nodes} if site.cluster else {}
    # The bond may belong to the node's bridge, which the importer names HOST-BRIDGE.
    owners = [name for name in nodes if f"{edit.device}-".startswith(f"{name}-")]
    host, names = max(owners, key=len, default=edit.device), set()
    addresses = []
    if owners:
        addresses = [nodes[host].address, *dict(nodes[host].links).values()]
    for address in addresses:
        way = uplink(site.hosts, host, address, "")
        if way and way.bond and not way.host.device.network.interfaces[way.bond.name].is_ovs_bond:
            names.add(way.bond.name)
    if len(names) != 1:
        return ManualEdit(device=host, text=f"set {edit.commands[0].partition(' type bond ')[2]} on the bond")
    name = names.pop()
    commands, undo = (
        tuple(line.replace(BOND, name) for line in lines) for lines in (edit.commands, edit.undo)
    )
    return HostCommands(device=host, commands=commands, undo=undo)


def _rank(key: Key, value: str) -> tuple[int, bool]:
    """Return a sort key. An addition precedes a removal, so that it can replace the removed entry."""
    position = _ORDER.index(key.name) if key.name in _ORDER else len(_ORDER) + (key.name == "id")
    return position, not value


def host_network_files(files: PlannedFiles, host: str) -> list[Member]:
    """Return the files that configure the interfaces of a host."""
    members = files.of_host(host)
    if found := network_files(members):
        return found
    for member in members:
        is_separate = not (member.command or member.snapshot or isinstance(member, NetworkFiles))
        if is_separate and any(map(is_host, files.site.parser.file(member).configurations)):
            found.append(member)
    return found


def configured_network(files: PlannedFiles, host: str) -> Configuration:
    """Return the parsed network files of a host. Raises NoPatchError."""
    return _NetworkEditor(files, host).parsed


class _NetworkEditor:
    """The network files of one host, and the settings that their current texts specify."""

    def __init__(self, files: PlannedFiles, host: str) -> None:
        self._files, self._host = files, host
        self._members = host_network_files(files, host)
        parsed = self._parse({}) if self._members else None
        if parsed is None:
            raise NoPatchError(f"the input has no network files of {host}")
        self.parsed = parsed
        self._settings = editable_settings(parsed.device)

    def has(self, key: Key, value: str) -> bool:
        """Return whether the files already produce a setting."""
        if key.name != "mtu":
            return self._settings.get(key, "") == value
        if key in self.implicit_bridge_mtus() and value != str(STANDARD_MTU):
            return False
        return str(inherited_mtu(self.parsed.device, key.interface)) == value

    def implicit_bridge_mtus(self) -> dict[Key, int]:
        """Return the MTU that each Linux bridge without an MTU of its own can take from its ports."""
        device, mtus = self.parsed.device, {}
        for name, bridge in device.bridges.items():
            key = Key(name, "mtu")
            if not bridge.kind and key not in self._settings:
                ports = (inherited_mtu(device, port) for port in bridge.ports)
                mtus[key] = min(ports, default=STANDARD_MTU)
        return mtus

    def set(self, key: Key, wanted: Settings) -> bool:
        """Change one of the wanted settings. Return False if no edit achieves that."""
        value = wanted[key]
        if key.name == "parent":
            return self._create_vlan(key.interface, value, wanted[Key(key.interface, "id")])
        if key.item == DHCP:
            return self._try(edits.without_dhcp, {key: ""})
        if key.name in {"address", "route"} and not value:
            return self._remove(key)
        if key.name == "address":
            return self._set_address(key, wanted)
        if key.name == "route":
            return self._set_route(key)
        return self._set_option(key, value)

    def _remove(self, key: Key) -> bool:
        word = key.item.split()[-1].partition("/")[0]
        if not self._try(partial(edits.removals, word=word), {key: ""}):
            return False
        is_last_address = key.name == "address" and all(other[:2] != key[:2] for other in self._settings)
        if is_last_address and Tool.IFUPDOWN in self.parsed.device.tooling.candidates:
            # Unlike ifupdown2, ifupdown does not start a static interface that has no address.
            self._try(partial(edits.manual_method, interface=key.interface), {})
        return True

    def _set_option(self, key: Key, value: str) -> bool:
        if self._try(partial(edits.corrections, key=key, value=value), {key: value}):
            return True
        if key.name == "id" and self._rename_vlan(key.interface, value):
            return True
        return self._add(key, key, value)

    def _add(self, key: Key, place: Key, value: str) -> bool:
        """Add a line for ``key`` to the definition of the interface that ``place`` names."""
        platform = self.parsed.platform.name
        return self._try(partial(edits.additions, platform=platform, key=place, value=value), {key: value})

    def _create_vlan(self, name: str, parent: str, vlan: str) -> bool:
        def append(text: str) -> list[str]:
            return [edits.new_vlan_interface(text, name, parent, vlan)]

        expected = {Key(name, "parent"): parent, Key(name, "id"): vlan}
        return "ifupdown" in self.parsed.platform.name and self._try(append, expected)

    def _rename_vlan(self, name: str, vlan: str) -> bool:
        """Change the VLAN ID at the end of an interface's name, in all files."""
        current = self._settings.get(Key(name, "id"), "")
        if not current or not name.endswith(current):
            return False
        renamed = name.removesuffix(current) + vlan
        expected = dict.fromkeys(self._settings, "")
        for key, value in self._settings.items():
            new_key = Key(*(edits.rename_interface(part, name, renamed) for part in key))
            expected[new_key] = renamed if value == name else value
        expected[Key(renamed, "id")] = vlan
        texts = {
            each: edits.rename_interface(self._files.text(each), name, renamed) for each in self._members
        }
        return self._adopt(texts, expected)

    def _set_address(self, key: Key, wanted: Settings) -> bool:
        old = self._replaced_address(key, wanted)
        if old is None:
            return self._add(key, key, PRESENT)
        # The address and its prefix length can be on different lines, so they change one after the other.
        before, after = ip_interface(old.item), ip_interface(key.item)
        between = key._replace(item=f"{after.ip}/{before.network.prefixlen}")
        new_address = partial(edits.replacements, old=str(before.ip), new=str(after.ip))
        if between != old and not self._try(new_address, {old: "", between: PRESENT}):
            return False
        new_prefix = partial(edits.prefix_edits, old=between.item, new=key.item)
        return between == key or self._try(new_prefix, {between: "", key: PRESENT})

    def _replaced_address(self, key: Key, wanted: Settings) -> Key | None:
        """Return the address that a new address corrects, or None if the new address is an additional one."""
        static = [other for other in self._settings if other[:2] == key[:2] and "/" in other.item]
        same_family = [other for other in static if (":" in other.item) == (":" in key.item)]
        for other in same_family:
            if wanted.get(other) == "" or ip_interface(other.item).ip == ip_interface(key.item).ip:
                return other
        # The only address of the interface is taken to be mistyped, unless the cluster uses it.
        cluster = self._files.site.cluster
        used: set[str] = set()
        for node in cluster.nodes if cluster else ():
            used.update((node.address, *dict(node.links).values()))
        if len(same_family) == 1 and same_family[0].item.partition("/")[0] not in used:
            return same_family[0]
        return None

    def _set_route(self, key: Key) -> bool:
        destination, _, target = key.item.partition(" ")
        for other in self._settings:
            if other.name == "route" and other.item.startswith(f"{destination} "):
                proposals = partial(edits.replacements, old=other.item.split()[1], new=target)
                return self._try(proposals, {other: "", key: PRESENT})
        return self._add(key, key._replace(interface=self._interface_towards(target)), PRESENT)

    def _interface_towards(self, target: str) -> str:
        """Return the interface that reaches a gateway. ``target`` may also be the name of the interface."""
        if target in self.parsed.device.network.interfaces:
            return target
        for key in self._settings:
            is_address = key.name == "address" and "/" in key.item
            if is_address and ip_address(target) in ip_interface(key.item).network:
                return key.interface
        return ""

    def _try(self, proposals: _Proposals, expected: Settings) -> bool:
        """Adopt the first proposal for any file that makes exactly the expected changes."""
        for member in self._members:
            for text in proposals(self._files.text(member)):
                if self._adopt({member: text}, expected):
                    return True
        return False

    def _adopt(self, texts: Mapping[Member, str], expected: Settings) -> bool:
        parsed = self._parse(texts)
        # The parser stores a route within a local subnet, but flags its line because a scenario lacks it.
        new_routes = sum(key.name == "route" and value == PRESENT for key, value in expected.items())
        if parsed is None or unknown_lines(parsed) > unknown_lines(self.parsed) + new_routes:
            return False
        settings, intended = editable_settings(parsed.device), self._settings | expected
        for key in settings.keys() | intended.keys():
            if settings.get(key, "") != intended.get(key, "") and not _is_shared(key, expected):
                return False
        for member, text in texts.items():
            self._files.update(member, text, self._host)
        self.parsed, self._settings = parsed, settings
        return True

    def _parse(self, texts: Mapping[Member, str]) -> Configuration | None:
        members = [each.with_text(texts.get(each) or self._files.text(each)) for each in self._members]
        return read(
            join_network_files("", members).text(), network_tool=self._files.site.options.network_tool
        )


def _is_shared(key: Key, expected: Settings) -> bool:
    """Return whether a setting may follow an expected one, because ports share the VLANs of their bridge."""
    if key in expected or key.name not in {"vid", "pvid"}:
        return False
    if key.name == "pvid" and Key(key.interface, "id") in expected:
        return True  # The tag of an internal port of Open vSwitch is also its untagged VLAN.
    return any(other[1:] == key[1:] or other.name in {"master", "vlan_filtering"} for other in expected)
