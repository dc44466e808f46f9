"""The filters of a switch: ACLs, protected ports, private VLANs and the FORWARD chain of a bridge."""

from __future__ import annotations

from collections.abc import Mapping

from multicast_harness.plan.resolve.names import ErrorCollector
from multicast_harness.plan.settings._switch_entry import SwitchEntry
from multicast_harness.plan.types.devices import PlanSwitch


def apply_port_filters(
    switches: tuple[PlanSwitch, ...], entries: Mapping[str, SwitchEntry], errors: ErrorCollector
) -> tuple[PlanSwitch, ...]:
    """Return the broadcast domains with their filters. ``entries`` is keyed by chassis."""
    for entry in entries.values():
        written = entry.written
        used = [(key,) for key in ("acls", "forward_firewall") if getattr(written, key)]
        filters = [
            ("ports", name, key)
            for name, port in written.ports.items()
            for key in ("protected", "promiscuous", "acl_in", "acl_out")
            if getattr(port, key)
        ]
        filters += [
            ("vlans", str(number), key)
            for number, vlan in (written.vlans or {}).items()
            for key in ("private", "acl_in", "acl_out")
            if getattr(vlan, key)
        ]
        for loc in (*used, *filters):
            errors.add((*entry.loc, *loc), f'"{loc[-1]}" is not supported; remove the key')
    return switches
