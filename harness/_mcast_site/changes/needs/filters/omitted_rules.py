"""Find the firewall rules that a scenario or the trace omits, although they may affect corosync's traffic."""

from collections.abc import Iterator, Sequence
from dataclasses import replace

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.net.protocols.firewall.packet import IGMP
from _mcast_site.ingest.draft.firewall.node_rules import imported_lines, link_layer_doubts
from _mcast_site.ingest.load import Site
from _mcast_site.model.firewall import Table
from ..assessment import Assessment
from ..catalogue import corosync_needs
from ..delivery import Connection, ConnectionOutcome
from ..state import SiteState
from .host_nat import with_nat


def link_layer_rules(site: Site, state: SiteState, evaluated: Sequence[Table] = ()) -> Iterator[Assumption]:
    """Yield the link-layer rules that may match corosync's packets, except in the ``evaluated`` tables."""
    protocols: set[int] = set()
    ports: set[int] = set()
    for connection in _connections(state):
        protocols.update((connection.protocol, IGMP) if connection.group else (connection.protocol,))
        ports.update((connection.port, connection.source_port))
    return link_layer_doubts(site.evidence.rules, evaluated, protocols, ports)


def omitted_rules(site: Site, state: SiteState) -> Iterator[Assumption]:
    """Yield the rules that may drop or translate corosync's packets, but that an imported scenario lacks."""
    doubts = list(link_layer_rules(site, state))
    yield from doubts
    known = {(doubt.file, doubt.line) for doubt in doubts}
    firewalls = {}
    for name, files in state.firewalls.items():
        if files is not None:
            known.update(place for table in files.tables for place in imported_lines(table))
            firewalls[name] = replace(files, firewalld=())  # The scenario has their translation.
    tracer = Assessment(replace(state, firewalls=firewalls)).tracer
    for connection in _connections(state):
        # The trace stops at the first fault, whose fix would leave a translation in place.
        translation = with_nat(ConnectionOutcome(), connection, state.hosts, state.firewall)
        for outcome in (tracer.evaluate(connection), translation):
            if outcome.place and outcome.place not in known:
                known.add(outcome.place)
                file, line = outcome.place
                reason = f"the scenario omits this rule, but {outcome.reason}"
                yield AssumptionCode.FIREWALL_RULE.assumption(file=file, line=line, reason=reason)


def _connections(state: SiteState) -> list[Connection]:
    return [connection for need in corosync_needs(state) for connection in need.connections]
