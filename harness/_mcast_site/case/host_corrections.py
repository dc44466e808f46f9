"""Propose corrections to the network files of a node that disagrees with corosync.conf or with its peers."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass

from _mcast.net.wire.membership import Address
from _mcast.secrets import HIDDEN
from ..changes.needs.card_names import with_card_names
from ..changes.needs.end_state.subnets import configured_nodes
from ..changes.needs.state import SiteState, link_addresses
from ..changes.planned.files import PlannedFiles
from ..changes.planned.firewalls import is_firewall_file
from ..changes.planned.network import host_network_files
from ..diagnosis.cause_types import FaultSite
from ..ingest.site_network.hosts import Host, OwnAddress
from ..model.ceph import CephConfig
from ..model.changes import HostCommands
from ..model.host_settings.interfaces import bond_options
from .attribution import SIZE_CAUSES, VLAN_CAUSES, Keys

_ADDRESS_CAUSES = ("address-missing",)
_PREFIX, _VLAN, _MTU, _MODE = "prefix length", "VLAN ID", "MTU", "bond mode"
_SETTINGS: dict[str, tuple[Keys, str]] = {
    _PREFIX: (_ADDRESS_CAUSES, "ip address add {address}/{value} dev {name}"),
    _VLAN: (VLAN_CAUSES, "ip link set dev {name} type vlan id {value}"),
    _MTU: (SIZE_CAUSES, "ip link set dev {name} mtu {value}"),
    _MODE: (("lag-mode-mismatch",), "ip link set dev {name} type bond mode {value}"),
}
"""For each setting, the causes that a wrong value produces, and the notation that ``apply_change`` reads."""


@dataclass(frozen=True, slots=True, kw_only=True)
class HostCorrection:
    """A suspect setting. ``edit`` specifies the new value for the file editor, and is not meant to be run."""

    keys: Keys
    site: FaultSite
    problem: str
    remedy: str
    edit: HostCommands


def host_corrections(state: SiteState) -> list[HostCorrection]:
    """Return the corrections for the interfaces that corosync and Ceph use. A difference may be harmless."""
    hosts = configured_nodes(state)
    links: dict[int, dict[Host, Address]] = {}
    for host in hosts:
        for number, address in link_addresses(state.config, host.name).items():
            if address is not None:
                links.setdefault(number, {})[host] = address
    found: list[HostCorrection] = []
    for link in links.values():
        present = {host: own for host, address in link.items() if (own := host.find(address))}
        found += _differences(present)
        for host, address in link.items():
            if present and host not in present:
                found += _address_corrections(host, address, present)
    if state.ceph:
        found += _ceph_differences(hosts, state.ceph)
    return list(dict.fromkeys(found))


def rename_cards(files: PlannedFiles, host: str, names: Mapping[str, str]) -> None:
    """Replace the former names of some cards in the network and firewall files of their host."""
    members = host_network_files(files, host)
    for member in files.of_host(host):
        path = member.device_path
        is_shared = path.startswith("/etc/pve/firewall/")  # The other nodes may still use the former names.
        if (is_firewall_file(path) or path.endswith("/keepalived.conf")) and not is_shared:
            members.append(member)
    for member in members:
        old_lines = files.text(member).split("\n")
        # A patch cannot contain a line of which the collector has hidden a part.
        lines = [line if HIDDEN in line else with_card_names(line, names) for line in old_lines]
        if lines != old_lines:
            files.update(member, "\n".join(lines), host)


def _ceph_differences(hosts: Sequence[Host], ceph: CephConfig) -> Iterator[HostCorrection]:
    for network in (*ceph.public_networks, *ceph.cluster_networks):
        users: dict[Host, OwnAddress] = {}
        for host in hosts:
            for own in host.addresses:
                if own.value.ip in network:
                    users.setdefault(host, own)
        yield from _differences(users)


def _address_corrections(
    host: Host, address: Address, peers: Mapping[Host, OwnAddress]
) -> Iterator[HostCorrection]:
    """Yield a correction for each address of a host that may be a mistyped ring address."""
    peer, model = next(iter(peers.items()))
    wanted = f"{address}/{model.value.network.prefixlen}"
    for own in host.addresses:
        is_in_subnet = own.value.ip in model.value.network
        # An address in another subnet of the peer has its own purpose, and must stay.
        has_other_use = any(own.value.ip in other.value.network for other in peer.addresses)
        is_counterpart = own.interface == model.interface and not has_other_use
        if own.value.version == address.version and (is_in_subnet or is_counterpart):
            place = f"{own.interface} on {host.name}"
            commands = (
                f"ip address del {own.value} dev {own.interface}",
                f"ip address add {wanted} dev {own.interface}",
            )
            yield HostCorrection(
                keys=_ADDRESS_CAUSES,
                site=FaultSite(host=host.name, interface=own.interface),
                problem=f"{place} has the address {own.value.ip}, but the node list specifies {address}",
                remedy=f"change the address of {place} to {wanted}",
                edit=HostCommands(device=host.name, commands=commands),
            )


def _differences(addresses: Mapping[Host, OwnAddress]) -> Iterator[HostCorrection]:
    """Yield a correction for each setting in which one host differs, and on which all its peers agree."""
    settings = {host: _path_settings(host, own) for host, own in addresses.items()}
    for host, own in addresses.items():
        for setting, (keys, template) in _SETTINGS.items():
            layers = settings[host][setting]
            usual = _common_values([settings[peer][setting] for peer in addresses if peer is not host])
            if len(usual) != len(layers):
                continue
            changes = {name: new for name, new in zip(layers, usual, strict=True) if layers[name] != new}
            if not changes:
                continue
            commands = (
                template.format(name=name, value=value, address=own.value.ip)
                for name, value in changes.items()
            )
            name, value = next(reversed(changes.items()))
            yield HostCorrection(
                keys=keys,
                site=FaultSite(host=host.name, interface=name),
                problem=f"{name} on {host.name} has the {setting} {layers[name]}, but its peers have {value}",
                remedy=f"change the {setting} of {' and '.join(changes)} on {host.name} to {value}",
                edit=HostCommands(device=host.name, commands=tuple(commands)),
            )


def _common_values(peers: Sequence[Mapping[str, object]]) -> tuple[object, ...]:
    """Return the values of a setting if all peers have the same values, and otherwise an empty tuple."""
    values = {tuple(layers.values()) for layers in peers}
    return values.pop() if len(values) == 1 else ()


def _path_settings(host: Host, own: OwnAddress) -> dict[str, dict[str, object]]:
    """Return each setting's values by interface, from the network card up to the address."""
    found: dict[str, dict[str, object]] = {setting: {} for setting in _SETTINGS}
    found[_PREFIX][own.interface] = own.value.network.prefixlen
    for path in host.exits[own.interface][:1]:
        for name in reversed(host.devices_on(path.layers)):
            found[_MTU][name] = host.tracer.mtu(name)
            if vlan := host.tracer.interfaces[name].vlan:
                found[_VLAN][name] = vlan
            if name in host.device.lags:
                found[_MODE][name] = bond_options(host.device, host.device.lags[name])["mode"]
    return found
