"""Compare the SDN zones and VNets, from which Proxmox VE generates the guest bridges of all nodes."""

import re
from collections.abc import Collection, Iterator, Mapping
from typing import NamedTuple

from _mcast_site.ingest.bundles.file_sets import NetworkFiles, includes_file
from _mcast_site.ingest.bundles.service_files import etc_path
from _mcast_site.ingest.configs.linux.proxmox.sdn import SdnFile, Section, parse_sdn_file, rejected_vnets
from _mcast_site.ingest.guest_files import GuestDevice, read_guest_devices
from _mcast_site.ingest.host_systems import INTERFACES
from _mcast_site.ingest.load import Site
from _mcast_site.model.hosts import HostInterface
from _mcast_site.model.names import match_device_name
from _mcast_site.model.vlan_ranges import vlans
from ..blame import Culprit
from ..line_diff import Unverified
from ..losses import ConnectivityLoss, Finding
from .proxmox_inputs import (
    ProxmoxFile,
    changed_problems,
    culprit_at,
    nearest_files,
    proxmox_files,
    unverified_at,
)

_ZONES, _VNETS = "zones.cfg", "vnets.cfg"
_LABELS = frozenset({"alias", "ipam", "dns", "dnszone", "reversedns"})
_ATTACHMENT = frozenset({"zone", "bridge", "tag"})
_LISTS = frozenset({"nodes", "peers"})
_GENERATED = f"{INTERFACES}.d/sdn"
_UNKNOWN = "this SDN setting is not evaluated"


def sdn_findings(old: Site, new: Site) -> Iterator[Finding]:
    """Yield the losses and the unverified lines in zones.cfg and vnets.cfg."""
    old_files = proxmox_files(old)
    before, after = _parse(old_files), _parse(proxmox_files(new))
    used_zones = {section.value("zone") for section in _sections(old)}
    has_vnets = any(file.kind == _VNETS for file in old_files.values())
    host_interfaces: list[HostInterface] = []
    for host in old.hosts:
        host_interfaces += host.device.network.interfaces.values()

    yield from _unloaded_vnets(old, new)
    for key in before | after:
        old_file, new_file = before.get(key, SdnFile()), after.get(key, SdnFile())
        yield from changed_problems(old_file.problems, new_file.problems)
        for name in new_file.sections | old_file.sections:
            old_section, new_section = old_file.sections.get(name), new_file.sections.get(name)
            if old_section is None:
                yield from _new_section(new_file.sections[name], host_interfaces)
            elif new_section is not None:
                yield from _compare(old_section, new_section)
            else:
                has_guests = old_section.kind == "vnet" or name in used_zones
                yield from _removed_section(old_section, has_guests=has_guests, has_vnets=has_vnets)


def _unloaded_vnets(old: Site, new: Site) -> Iterator[Unverified]:
    """Yield the interfaces files that do not load the generated VNets, unless OLD has the same fault."""
    uses = _vnet_uses(new)
    if not uses:
        return
    known = _files_without_sdn(old) if uses <= _vnet_uses(old) else {}
    for node, file in _files_without_sdn(new).items():
        if node not in known:
            reason = f"no source line includes {_GENERATED}, so this node has no VNets"
            remedy = f'add "source {INTERFACES}.d/*" to the interfaces file of each node'
            yield Unverified(file=file, reason=reason, remedy=remedy, needs_input=True)


def _vnet_uses(site: Site) -> set[tuple[str, str]]:
    """Return the name of each VNet, alone and with each of its guests."""
    names = {section.name for section in _sections(site) if section.kind == "vnet"}
    devices = read_guest_devices(site.inputs)
    return {(name, "") for name in names} | {
        (each.bridge, each.guest) for each in devices if each.bridge in names
    }


def _files_without_sdn(site: Site) -> dict[str, str]:
    """Return the interfaces file of each node that does not include the generated file."""
    names = [node.name for node in site.cluster.nodes] if site.cluster else []
    nodes = [file for file in site.files if match_device_name(file.member.host, names)]
    files = {}
    for file in nodes or site.files:  # Other hosts, such as a storage server, have no VNets.
        for part in file.member.parts if isinstance(file.member, NetworkFiles) else [file.member]:
            if etc_path(part) == INTERFACES and not includes_file(part.text(), INTERFACES, _GENERATED):
                files[part.host] = part.name
    return files


def _removed_section(section: Section, *, has_guests: bool, has_vnets: bool) -> Iterator[Finding]:
    """Yield the finding for a removed VNet or zone. Only vnets.cfg shows whether a zone is in use."""
    culprit = culprit_at(section.title, "removed")
    if has_guests:
        yield _loss(section, culprit)
    elif not has_vnets:
        yield unverified_at(culprit, f"the input lacks {_VNETS}")


def vnet_devices(site: Site, nodes: Collection[str]) -> Iterator[GuestDevice]:
    """Yield each VNet of a VLAN zone on each of its nodes, as a tagged device on the zone's bridge."""
    sections = _sections(site)
    zones = {section.name: section for section in sections if section.kind == "vlan"}
    for vnet in sections:
        zone = zones.get(vnet.value("zone"))
        if zone is None:
            continue
        title = culprit_at(vnet.title, "")
        for node in nodes:
            if not zone.value("nodes") or node in re.split(r"[,;\s]+", zone.value("nodes")):
                yield GuestDevice(
                    guest="",
                    node=node,
                    bridge=zone.value("bridge"),
                    tags=vlans(vnet.value("tag")) or (),
                    file=title.file,
                    line=title.line,
                    name=vnet.name,
                    options={},
                )


class VxlanZone(NamedTuple):
    """The tunnels of a zone. ``mtu`` is 0 if Proxmox VE derives it from the interfaces."""

    title: Culprit
    peers: list[str]
    nodes: list[str]
    port: int
    mtu: int


def vxlan_zones(site: Site) -> dict[str, VxlanZone]:
    """Return the VXLAN zones by their names."""
    zones = {}
    for section in _sections(site):
        if section.kind == "vxlan":
            zones[section.name] = VxlanZone(
                title=culprit_at(section.title, ""),
                peers=re.split(r"[,;\s]+", section.value("peers")),
                nodes=re.findall(r"[^,;\s]+", section.value("nodes")),
                port=_number(section.value("vxlan-port")) or 4789,
                mtu=_number(section.value("mtu")),
            )
    return zones


def _number(text: str) -> int:
    return int(text) if re.fullmatch(r"\d{1,5}", text) else 0


def vnet_vlans(site: Site) -> set[tuple[str, int]]:
    """Return the bridge and the outer VLAN of each VNet."""
    sections = _sections(site)
    zones = {section.name: section for section in sections if section.kind != "vnet"}
    bridge_vlans: set[tuple[str, int]] = set()
    for vnet in sections:
        zone = zones.get(vnet.value("zone"))
        if zone is None:
            continue
        # In a QinQ zone, the zone has the outer tag.
        outer_tag = zone.value("tag") or vnet.value("tag")
        for vlan in vlans(outer_tag) or ():
            bridge_vlans.add((zone.value("bridge"), vlan))
    return bridge_vlans


def _sections(site: Site) -> list[Section]:
    sections: list[Section] = []
    for file in _parse(proxmox_files(site)).values():
        sections += file.sections.values()
    return sections


def _parse(files: Mapping[str, ProxmoxFile]) -> dict[str, SdnFile]:
    """Parse zones.cfg and vnets.cfg, and validate each vnets.cfg against the nearest zones.cfg."""
    parsed = {}
    for key, file in files.items():
        if file.kind in {_ZONES, _VNETS}:
            parsed[key] = parse_sdn_file(file.member.name, file.member.lines(), has_vnets=file.kind == _VNETS)
    for key, contents in parsed.items():
        if files[key].kind == _VNETS:
            zone_files = nearest_files(files, _ZONES, key)
            zones = parsed[zone_files[0]].sections if zone_files else None
            contents.problems += rejected_vnets(contents.sections, zones)
    return parsed


def _new_section(section: Section, host_interfaces: Collection[HostInterface]) -> Iterator[Finding]:
    """Yield a finding if an added VNet or zone is not evaluated, or may collide with a node's interface."""
    interface_names = {interface.name for interface in host_interfaces}
    host_vlans = {str(interface.vlan) for interface in host_interfaces if interface.addresses}
    title = culprit_at(section.title, "added")
    if section.kind == "evpn":
        yield unverified_at(title, _UNKNOWN)
    elif section.kind == "vnet" and section.name in interface_names:
        yield unverified_at(title, "a node already has an interface of this name")
    elif section.value("tag") in host_vlans:
        _, tag_line = section.properties["tag"]
        yield unverified_at(culprit_at(tag_line, "added"), "the bridge may take this VLAN from a node")


def _compare(old: Section, new: Section) -> Iterator[Finding]:
    """Yield the findings for the changed properties of a VNet or zone."""
    if old.kind != new.kind:
        yield _loss(old, culprit_at(new.title, "added"))
    for key, (_, source) in (old.properties | new.properties).items():
        is_in_both = key in old.properties and key in new.properties
        is_kept = is_in_both and old.value(key) == new.value(key)
        if is_kept or key in _LABELS:
            continue
        culprit = culprit_at(source, "added" if key in new.properties else "removed")
        if _cuts_off_guests(key, old.value(key), new.value(key)):
            yield _loss(old, culprit)
        elif key not in _LISTS:
            yield unverified_at(culprit, _UNKNOWN)


def _loss(section: Section, culprit: Culprit) -> ConnectivityLoss:
    return ConnectivityLoss(
        device="sdn",
        port=section.name,
        vlans=vlans(section.value("tag")) or (),
        reason=f"the guests of {section} lose their network",
        responsible=(culprit,),
    )


def _cuts_off_guests(key: str, old: str, new: str) -> bool:
    """Return whether a changed property takes the network from some guests. A missing value is empty."""
    if key == "mtu":
        return bool(old and new) and int(new) < int(old)
    if key in _LISTS:
        # A zone without a list of nodes exists on all nodes.
        if key == "nodes" and not new:
            return False
        before = set(re.split(r"[,;\s]+", old))
        after = set(re.split(r"[,;\s]+", new))
        removed_entries = before - after
        return bool(removed_entries)
    return key in _ATTACHMENT
