"""Find the firewall rules that a scenario or the trace omits, although they may affect the needed traffic.

An omitted rule is evaluated without the path and the imported drops, because it would outlast their fix.
"""

from collections.abc import Iterator
from dataclasses import replace
from functools import partial
from ipaddress import IPv4Address, IPv4Interface, IPv4Network
from itertools import islice, product

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.net.protocols.firewall.conditions import Field
from _mcast.net.protocols.firewall.names import TCP_FLAGS
from _mcast.net.protocols.firewall.packet import IGMP, INTERFACE, UDP, Direction, Packet
from _mcast.net.protocols.firewall.packet_state import ACK, SYN
from _mcast.plan.types.filtering import report_packet
from _mcast_site.facts.traffic import COROSYNC_PORT
from _mcast_site.ingest.draft.addresses import configured_addresses
from _mcast_site.ingest.draft.firewall.node_rules import (
    Traffic,
    imported_lines,
    link_layer_doubts,
    stream_doubts,
    to_ports,
    with_only_omitted_drops,
)
from _mcast_site.ingest.draft.model import Draft, DraftNode
from _mcast_site.ingest.draft.text import STREAM_GROUP
from _mcast_site.ingest.load import Site
from _mcast_site.ingest.node_firewalls.compiler import compile_node_firewall
from _mcast_site.ingest.node_firewalls.files import FirewallFiles
from _mcast_site.ingest.node_firewalls.firewall import Decision, NodeFirewall
from _mcast_site.ingest.node_firewalls.selection import SiteFirewalls
from ..assessment import Assessment
from ..catalogue import corosync_connections
from ..delivery import CLIENT_PORT, ConnectionOutcome
from ..packets import SMALL_PACKET
from ..state import SiteState
from .host_nat import with_nat

_TCP_FLAGS = {SYN, SYN | ACK, ACK, ACK | TCP_FLAGS["psh"], ACK | TCP_FLAGS["fin"]}
"""The flags of the segments of a working connection."""
_GROUP, _UNKNOWN_ADDRESS = IPv4Address(STREAM_GROUP), "192.0.2.1"


def corosync_traffic(assessment: Assessment) -> Traffic:
    """Return corosync's packets. Their addresses are left open, because those of the queriers are unknown."""
    protocols: set[int] = set()
    ports: set[int] = set()
    for connection in corosync_connections(assessment.state):
        protocols.update((connection.protocol, IGMP) if connection.group else (connection.protocol,))
        ports.update((connection.port, connection.source_port))
    return [to_ports(protocols, ports)]


def needed_traffic(assessment: Assessment) -> Traffic:
    """Return the requests and the replies of all needs that have a path."""
    traffic = []
    for packet in {route.packet for each in assessment.connections for route in assessment.routes(each)}:
        fields = to_ports({packet.protocol}, {packet.destination_port or 0})
        fields |= {Field.SOURCE: {int(packet.source)}, Field.DESTINATION: {int(packet.destination)}}
        traffic.append(fields | {Field.SOURCE_PORT: {packet.source_port or 0}, Field.TCP_FLAGS: _TCP_FLAGS})
    return traffic


def omitted_rules(site: Site, state: SiteState) -> Iterator[Assumption]:
    """Yield the rules that may drop or translate corosync's packets, but that an imported scenario lacks."""
    doubts = list(link_layer_doubts(site.evidence.rules, (), corosync_traffic(Assessment(state))))
    yield from doubts
    known = {(doubt.file, doubt.line) for doubt in doubts}
    for files in filter(None, state.firewalls.values()):
        known.update(place for table in files.tables for place in imported_lines(table))
    outcomes = [
        with_nat(ConnectionOutcome(), each, state.hosts, state.firewall)
        for each in corosync_connections(state)
    ]
    for shared, own in SiteFirewalls(site, list(state.hosts)).alternatives():
        firewalls = {name: _omitted_part(files) for name, files in own.items()}
        tracer = Assessment(replace(state, firewalls=firewalls, shared_firewall=shared)).tracer
        outcomes += map(tracer.evaluate_firewalls, corosync_connections(state))
    for outcome in outcomes:
        if outcome.place and outcome.place not in known:
            known.add(outcome.place)
            yield _omission(*outcome.place, outcome.reason)


def unselected_rules(site: Site, assessment: Assessment) -> Iterator[Assumption]:
    """Yield the rules of the pasted, unassigned or differing .fw files that may block a need."""
    state = assessment.state
    for shared, own in islice(SiteFirewalls(site, list(state.hosts)).alternatives(), 1, None):
        tracer = Assessment(replace(state, firewalls=own, shared_firewall=shared)).tracer
        for connection in assessment.connections:
            place = tracer.evaluate_firewalls(connection).place
            if place and place != assessment.tracer.evaluate_firewalls(connection).place:
                reason = "this rule may block the cluster's traffic; save the file in the folder of its node"
                yield AssumptionCode.FIREWALL_RULE.assumption(file=place[0], line=place[1], reason=reason)


def omitted_stream_rules(site: Site, draft: Draft) -> Iterator[Assumption]:
    """Like ``omitted_rules``, but for the stream that replaces corosync's multicast in a draft."""
    yield from stream_doubts(site.evidence.rules)
    # A subnet without a configured address is a guess from the address of a querier.
    configured = (address for found in site.devices for address in configured_addresses(found.device))
    subnet = IPv4Network(draft.subnet or "0.0.0.0/0")
    is_known = any(IPv4Interface(address).ip in subnet for address in configured)
    alternatives = SiteFirewalls(site, [node.name for node in draft.nodes]).alternatives()
    for (shared, own), node, sender in product(alternatives, draft.nodes, draft.nodes):
        compiled = partial(
            compile_node_firewall, shared, node=node.name, host=None, cluster=None, management=None
        )
        omitted = compiled(_omitted_part(own[node.name]), assumes_multicast=True)
        whole = compiled(own[node.name], assumes_multicast=True)
        source = IPv4Address(sender.address or _UNKNOWN_ADDRESS)
        drops = partial(_stream_drops, node=node, is_sender=sender is node)
        found = drops(omitted, [source])
        if sender.has_made_up_address or not sender.address:
            others = [each for each in whole.distinct_sources() if each in subnet or not is_known]
            # An imported rule counts too, unless the scenario already shows a fault of this firewall.
            found += drops(omitted if drops(whole, [source]) else whole, others)
        for decision in found:
            reason = f"the firewall of {node.name} may drop the stream: {decision.reason}"
            yield _omission(decision.file, decision.line, reason)


def _stream_drops(
    firewall: NodeFirewall, sources: list[IPv4Address], *, node: DraftNode, is_sender: bool
) -> list[Decision]:
    """Return the decisions against the datagrams from some sources, and against a sender's reports."""
    packets = [
        Packet(protocol=UDP, source=source, destination=_GROUP, size=SMALL_PACKET) for source in sources
    ]
    packets = [replace(each, source_port=CLIENT_PORT, destination_port=COROSYNC_PORT) for each in packets]
    packets += (report_packet(source, _GROUP, records=False) for source in sources if is_sender)
    direction = Direction.OUT if is_sender else Direction.IN
    interface = node.renamed_interfaces.get(INTERFACE, INTERFACE)
    decisions = (firewall.decide(direction, replace(packet, interface=interface)) for packet in packets)
    return [decision for decision in decisions if not decision.passes]


def _omitted_part(files: FirewallFiles | None) -> FirewallFiles | None:
    """Return a firewall without the drops that a scenario has, which include those of firewalld."""
    if files is None:
        return None
    tables = tuple(filter(None, map(with_only_omitted_drops, files.tables)))
    # The cache of compiled firewalls compares only the contents.
    return replace(files, firewalld=(), tables=tables, contents=(*files.contents, ("omitted part", "")))


def _omission(file: str, line: int, effect: str) -> Assumption:
    reason = f"the scenario does not reproduce the effect of this rule: {effect}"
    return AssumptionCode.FIREWALL_RULE.assumption(file=file, line=line, reason=reason)
