"""Find the guests in the input whose bridge or VLAN a change removes."""

from __future__ import annotations

from collections.abc import Iterator

from multicast_harness._internal.changes.needs.end_state.guest_vlans import GuestPaths
from multicast_harness._internal.ingest.guest_files import GuestDevice, read_guest_devices
from multicast_harness._internal.ingest.load import Site
from multicast_harness._internal.site.names import match_device_name
from ..needs_check import NeedsCheck
from ..rejections import Rejection


def guest_rejections(needs: NeedsCheck, new_site: Site) -> Iterator[Rejection]:
    """Yield a fault for each device of a guest in NEW that would work in OLD, but not in NEW."""
    nodes = sorted(needs.old.running.keys() & needs.new.running.keys())
    paths: dict[frozenset[int], tuple[GuestPaths, GuestPaths]] = {}
    for device in read_guest_devices(new_site.inputs):
        owner = match_device_name(device.node, nodes)
        for node in [owner] if owner else nodes:
            tags: frozenset[int] = frozenset()
            for state in (needs.old, needs.new):
                for attachment in state.hosts[node].tracer.from_guest(device.bridge, device.tags):
                    tags = tags.union(attachment.tags)
            if tags not in paths:
                paths[tags] = GuestPaths(needs.old, tags), GuestPaths(needs.new, tags)
            if problem := _problem(device, node, *paths[tags]):
                network = f"VLAN {device.tags[0]} on {device.bridge}" if device.tags else device.bridge
                reason = f"guest {device.guest} uses {network}, but {problem}"
                yield Rejection.at("Guests", reason, device.file, device.line)
                break


def _problem(device: GuestDevice, node: str, old: GuestPaths, new: GuestPaths) -> str:
    old_host, new_host = old.state.hosts[node], new.state.hosts[node]
    if device.bridge in old_host.device.bridges and device.bridge not in new_host.device.bridges:
        return f"{node} no longer has that bridge"
    old_attachments = old_host.tracer.from_guest(device.bridge, device.tags)
    new_attachments = new_host.tracer.from_guest(device.bridge, device.tags)
    before, after = old.reach(node, old_attachments), new.reach(node, new_attachments)
    if after is None or (before is not None and not before.segments):
        return ""
    if not after.segments:
        place = next(iter(after.dropping_ports), node)
        return f"{place} no longer forwards its frames"
    if before is not None and old.has_exit(before.segments) and not new.has_exit(after.segments):
        return "that network no longer reaches a router or an uplink"
    return ""
