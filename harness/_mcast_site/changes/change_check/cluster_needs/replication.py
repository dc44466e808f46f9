"""Require that the nodes keep the connections for migrations and for DRBD that their files configure."""

from collections.abc import Iterator
from dataclasses import replace
from ipaddress import IPv4Network
from itertools import permutations

from _mcast.net.wire.membership import Address
from _mcast_site.changes.needs.assessment import Assessment, severity
from _mcast_site.changes.needs.delivery import Connection, ConnectionOutcome, Health
from _mcast_site.changes.needs.end_state.subnets import configured_nodes
from _mcast_site.changes.needs.state import parse_address
from _mcast_site.ingest.address_references import has_insecure_migration, migration_network, setting_files
from _mcast_site.ingest.load import Site
from _mcast_site.ingest.storage_files import read_drbd_endpoints
from ..line_diff import FaultyLine, Unverified
from ..needs_check import NeedsCheck

_Endpoints = list[tuple[Address | None, int]]
_FIRST_DATA_PORT = 60000
_FURTHER_DATA_PORTS = (60001, 60049)
"""Samples of the ports that an insecure migration uses if the first port is taken."""


def replication_findings(needs: NeedsCheck, old: Site, new: Site) -> Iterator[Unverified]:
    """Yield a finding if an unchanged migration network or a DRBD resource gets worse."""
    old_networks = set(map(migration_network, setting_files(old.inputs)))
    insecure = next(filter(has_insecure_migration, setting_files(new.inputs)), None)
    if insecure is not None:
        network = migration_network(insecure)
        before, after = _data_transfer(needs.before, network), _data_transfer(needs.after, network)
        yield from regression_findings(insecure.name, "insecure migration", before, after)
    seen: set[object] = set()
    for member in setting_files(new.inputs):
        network = migration_network(member)
        if network is not None and network in old_networks - seen:
            seen.add(network)
            before, after = _migration(needs.before, network), _migration(needs.after, network)
            yield from regression_findings(member.name, "the migration network", before, after)
        for resource in map(tuple, read_drbd_endpoints(member)):
            if resource not in seen:
                seen.add(resource)
                endpoints = [(parse_address(address), port) for address, port in resource]
                before, after = _mesh(needs.before, endpoints), _mesh(needs.after, endpoints)
                yield from regression_findings(member.name, "DRBD replication", before, after)


def regression_findings(
    file: str, title: str, before: ConnectionOutcome, after: ConnectionOutcome
) -> Iterator[Unverified]:
    """Yield a fault or a doubt if the connections that a file configures stop working."""
    if after.health.rank > max(before.health.rank, Health.DEGRADED.rank):
        kind = FaultyLine if after.health is Health.BROKEN and not after.is_guess else Unverified
        yield kind(file=file, reason=f"{title} is {after.health}: {after.reason}", needs_input=True)


def _data_transfer(assessment: Assessment, network: IPv4Network | None) -> ConnectionOutcome:
    """Trace the ports of insecure migrations. Only the first port is certainly needed."""
    outcomes = [_migration(assessment, network, _FIRST_DATA_PORT)]
    for port in _FURTHER_DATA_PORTS:
        outcome = _migration(assessment, network, port)
        outcomes.append(
            replace(outcome, health=Health.UNKNOWN) if outcome.health is Health.BROKEN else outcome
        )
    return max(outcomes, key=severity)


def _migration(assessment: Assessment, network: IPv4Network | None, port: int = 22) -> ConnectionOutcome:
    """Trace a port between the nodes. Without a network, they use their management addresses."""
    if network is None:
        ssh = next((need.connections for need in assessment.catalogue if need.name == "ssh"), ())
        outcomes = [assessment.outcome(replace(connection, port=port)) for connection in ssh]
        return max(outcomes, key=severity, default=ConnectionOutcome())
    endpoints: _Endpoints = []
    for host in configured_nodes(assessment.state):
        addresses = {own.value.ip for own in host.addresses if own.value.ip in network}
        if len(addresses) != 1:
            reason = f"{host.name} needs exactly one address in {network}"
            return ConnectionOutcome(Health.BROKEN, reason, is_guess=host.has_unknown_address)
        endpoints.append((addresses.pop(), port))
    return _mesh(assessment, endpoints)


def _mesh(assessment: Assessment, endpoints: _Endpoints) -> ConnectionOutcome:
    """Return the worst outcome of the TCP connections between those endpoints that are on different nodes."""
    state, outcomes = assessment.state, [ConnectionOutcome()]
    for (source, _), (destination, port) in permutations(endpoints, 2):
        if source is None or destination is None:
            continue
        sender, receiver = state.owner_of(source), state.owner_of(destination)
        if sender != receiver and sender in state.running and receiver in state.running:
            connection = Connection(
                sender=sender, receiver=receiver, source=source, destination=destination, port=port
            )
            outcomes.append(assessment.outcome(connection))
    return max(outcomes, key=severity)
