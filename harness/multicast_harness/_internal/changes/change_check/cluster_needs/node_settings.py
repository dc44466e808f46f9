"""Evaluate the host settings whose effect is certain once the node's other files and its ports are known."""

from __future__ import annotations

from collections.abc import Iterator

from multicast_harness._internal.changes.needs.end_state.subnets import configured_nodes
from multicast_harness._internal.changes.needs.state import parse_address
from multicast_harness._internal.ingest.site_network.hosts import Host
from multicast_harness._internal.site.host_settings.defaults import resolve_bond
from ..line_diff import FaultyLine
from ..needs_check import NeedsCheck


def node_faults(needs: NeedsCheck) -> Iterator[FaultyLine]:
    """Yield the faults that a change gives to an existing or a new node."""
    old_hosts = {host.name: host for host in configured_nodes(needs.old)}
    for host in configured_nodes(needs.new):
        assert host.configuration is not None
        known = set(_bond_problems(old_hosts[host.name])) if host.name in old_hosts else set()
        problems = [problem for problem in _bond_problems(host) if problem not in known]
        if host.name not in needs.old.running:
            problems += _name_problems(host)
        for problem in problems:
            yield FaultyLine(file=host.configuration.ledger.source, reason=problem)


def _bond_problems(host: Host) -> Iterator[str]:
    for bond in host.device.lags.values():
        minimum = resolve_bond(host.device, bond).get("min_links")
        if (
            bond.bundling in {"lacp", "802.3ad"}
            and isinstance(minimum, int)
            and minimum > len(bond.members) > 0
        ):
            yield f"{bond.name} of {host.name} needs {minimum} links, but has only {len(bond.members)}"


def _name_problems(host: Host) -> Iterator[str]:
    address = parse_address(host.names.get(host.name, ""))
    if address and not address.is_loopback and not host.find(address) and not host.has_unknown_address:
        yield f"{host.name} resolves its own name to {address}, which is not one of its addresses"
