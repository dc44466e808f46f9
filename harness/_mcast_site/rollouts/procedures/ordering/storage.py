"""Find the states of a rollout in which running hosts lose their storage."""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from functools import lru_cache

from _mcast.net.wire.membership import Address
from _mcast_site.changes.change_check.cluster_needs import storage_paths, storage_servers
from _mcast_site.changes.needs.assessment import Assessment, NeedResult
from _mcast_site.changes.needs.delivery import Connection, ConnectionOutcome, Health
from _mcast_site.changes.needs.end_state.gateways import Gateways
from _mcast_site.changes.needs.end_state.subnets import Subnets, configured_nodes
from _mcast_site.changes.needs.state import SiteState
from .assessments import assessment_of
from .steps import StepTransition


@lru_cache(maxsize=128)
def storage_needs(start: SiteState, state: SiteState) -> dict[str, NeedResult]:
    """Return the needs of Ceph, and the unreachable storage servers, in a state that follows ``start``."""
    needs = list(_with_all_members(state).needs.values()) if state.ceph else []
    if state.setting.storage_servers:
        needs += _server_results(_with_all_members(start), _with_all_members(state))
    return {need.name: need for need in needs if need.is_storage}


@lru_cache(maxsize=16)
def _with_all_members(state: SiteState) -> Assessment:
    """Assess all members that have power. Stopping corosync does not stop the guests."""
    omitted = {*state.running, *state.off, *state.setting.temporary_nodes}
    stopped = {node: config for node, config in state.files.items() if node not in omitted}
    if not stopped:
        return assessment_of(state)
    return Assessment(replace(state.without_snooping(), running={**state.running, **stopped}))


def _server_results(before: Assessment, after: Assessment) -> Iterator[NeedResult]:
    """Yield a result for each server that a node cannot reach. An unresolved server may be in any subnet."""
    old, nodes = before.state, [host.name for host in configured_nodes(after.state)]
    for server in dict.fromkeys(each._replace(file="", line=0) for each in old.setting.storage_servers):
        reasons = {}
        for node in nodes:
            if node not in old.running or not storage_servers.is_client(node, server):
                continue
            known = storage_servers.server_connection(old, node, server)
            for address in [known.destination] if known else storage_paths.sample_addresses(old, node):
                connection = Connection(sender=node, receiver="", destination=address, port=server.port)
                for part, outcome in _outcomes(before, after, connection).items():
                    if outcome.health is Health.BROKEN:
                        reasons[node, f"{address} {part}"] = outcome.reason
        if reasons:
            (node, _), reason = next(iter(reasons.items()))
            yield NeedResult(
                name=f"storage:{server.name}:{server.host}:{','.join(server.nodes)}",
                title=f"storage {server.name}",
                health=Health.BROKEN,
                reason=f"{node} may not reach {server.host}: {reason}",
                pairs=dict.fromkeys(reasons, Health.BROKEN),
                is_storage=True,
            )


def _outcomes(before: Assessment, after: Assessment, connection: Connection) -> dict[str, ConnectionOutcome]:
    """Return the state of each part of the path to a server."""
    host, address = after.state.hosts[connection.sender], connection.destination
    hop, owner = host.next_hop(address), after.state.owner_of(address)
    if owner in after.state.off:
        return {"server": ConnectionOutcome(Health.BROKEN, f"{owner} is off")}
    if problem := storage_paths.lost_path(before, after, connection):
        return {"path": ConnectionOutcome(Health.BROKEN, problem)}
    if hop is None or owner == host.name:
        return {}
    filters = ConnectionOutcome(storage_paths.filter_health(after, connection), "a filter blocks the port")
    outcomes = {"filter": filters, **_subnet_outcomes(before, after, host.name, hop.source, owner)}
    if hop.address != address:
        outcomes["gateway"] = Gateways(before, after).evaluate(host, hop.interface, hop.address)
    return outcomes


@lru_cache(maxsize=256)  # Most servers share a subnet.
def _subnet_outcomes(
    before: Assessment, after: Assessment, node: str, source: Address, owner: str
) -> dict[str, ConnectionOutcome]:
    """Trace the neighbours of an address. Of two nodes that lose each other, either may lose the server."""
    host = after.state.hosts[node]
    if (own := host.find(source)) is None:
        return {}
    outcomes = {"port": after.tracer.entrance(host, own.interface).failure}
    for peer in Subnets(before, after).connections(host, own):
        if peer.receiver in after.state.running or peer.receiver == owner:
            outcomes[peer.receiver] = after.tracer.reach(peer)
    return outcomes


def newly_broken(initial: Mapping[str, NeedResult], needs: Mapping[str, NeedResult]) -> list[NeedResult]:
    """Return the needs that are broken, and worse than before the rollout."""
    broken = [need for need in needs.values() if need.health is Health.BROKEN]
    return [need for need in broken if need.is_worse_than(initial.get(need.name))]


def loses_storage(start: SiteState, transitions: Iterable[StepTransition]) -> bool:
    """Return whether a storage need stays broken after any of some steps."""
    initial = storage_needs(start, start)
    return any(newly_broken(initial, storage_needs(start, each.after)) for each in transitions)
