"""Checks on the quality of the cluster's paths: MTUs, error counters, queues, buffers, latency and loss.

Counters are cumulative since boot, so they are evaluated as a proportion of the traffic. The threshold is ten
times higher if the cluster shows no symptoms.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence

from _mcast.net.protocols.totem.config import TOKEN_S, total_token_s
from _mcast_site.diagnosis.cause_types import FaultSite
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.findings import RuleFinding, make_finding
from _mcast_site.diagnosis.graded_findings import Graded, shell
from _mcast_site.diagnosis.incidents.types import LinkOutage
from _mcast_site.diagnosis.rule_types import Weight
from _mcast_site.facts.cluster import ClusterSeen, TotemSettings
from _mcast_site.facts.event_kinds import EventKind
from _mcast_site.facts.hosts import (
    BacklogCounters,
    ConfiguredInterface,
    CorosyncSettings,
    ErrorKind,
    InterfaceCounters,
    KnetLink,
    LinkMode,
    Queue,
    UdpCounters,
    UdpSocket,
)
from _mcast_site.facts.names import join_names
from _mcast_site.facts.observation import Fact
from _mcast_site.facts.probes import Pinged
from _mcast_site.facts.traffic import COROSYNC_PORT, MAX_KNET_OVERHEAD
from ..corosync.log_findings import cite, events_of, find_flapping_carriers
from .host_paths import ClusterPath, cluster_paths, ring_paths
from .host_state import HostFacts, host_states

_MIN_COUNT = 20
_HIGH_SHARE = 0.01
_LOW_SHARE = 0.001
_MANY_WITHOUT_TOTAL = 1000
_INITIAL_KNET_MTU = {4: 576, 6: 1280}
"""The initial packet size of kronosnet before path MTU discovery, by IP version."""
_DEFAULT_NETMTU = 1500
_STALLED_PROBES = 3
_NOTICEABLE_LATENCY_S = 0.05
_NEAR_PEAK = 0.95
_MIN_LOST_PONGS = 5
_PONG_LOSS = 0.1
_AFTER_ONE_OUTAGE = 2
_RECOMMENDED_BUFFER = 8388608


def counter_weight(case: FactIndex, count: int, total: int | None) -> Weight | None:
    """Return the evidence weight of ``count`` lost and ``total`` delivered packets, or None if too few."""
    if count < _MIN_COUNT:
        return None
    if total is None:
        return Weight.SUGGESTS if count >= _MANY_WITHOUT_TOTAL else None
    share = count / (count + total)
    if share >= _HIGH_SHARE:
        return Weight.POINTS
    return Weight.SUGGESTS if share >= _LOW_SHARE and case.has_symptoms else None


def find_mtu_differences(case: FactIndex) -> Iterator[Graded]:
    """Find ring interfaces whose MTU differs from their peers' MTU or exceeds the MTU of a lower device."""
    subnets: dict[object, list[ClusterPath]] = {}
    for path in ring_paths(case):
        if path.stack[0].mtu is not None:
            subnets.setdefault((path.link, path.prefix and path.prefix.network), []).append(path)
            yield from _narrow_layers(path)
    for paths in subnets.values():
        counts = Counter(path.stack[0].mtu or 0 for path in paths)
        usual = max(counts, key=lambda mtu: (counts[mtu], mtu == 1500, mtu))
        if (configured := _agreed_mtu(paths)) in counts:
            usual = configured
        peers = [path for path in paths if path.stack[0].mtu == usual]
        # Only kronosnet adapts its packets to the MTU. Those of the other transports may fit every interface.
        is_fixed = case.traffic.transport in {"udp", "udpu"} and bool(case.all(TotemSettings))
        is_harmless = is_fixed and netmtu(case) <= min(counts) and not case.traffic.flows
        weight = Weight.SUGGESTS if is_harmless else Weight.PROVES
        for path in paths if case.has_symptoms or not is_harmless else ():
            top = path.stack[0]
            if top.mtu != usual:
                names = join_names(peer.host.label for peer in peers)
                text = (
                    f"{top.name} on {path.host.label} has an MTU of {top.mtu}, but {path.purpose} has "
                    f"{usual} on {names}"
                )
                facts = (top, *(peer.stack[0] for peer in peers))
                yield weight, _wrong_mtu(path, text, facts, top.name, usual)


def _agreed_mtu(paths: list[ClusterPath]) -> int:
    """Return the MTU that the files of all hosts specify for their ring interfaces, or else 0."""
    mtus = set()
    for path in paths:
        configured = {fact.name: fact.mtu for fact in path.host.all(ConfiguredInterface)}
        mtus.add(configured.get(path.stack[0].name) or 0)
    return mtus.pop() if len(mtus) == 1 else 0


def netmtu(case: FactIndex) -> int:
    """Return the size of the largest packets that corosync's UDP transports send."""
    return max((settings.mtu or 0 for settings in case.all(TotemSettings)), default=0) or _DEFAULT_NETMTU


def _narrow_layers(path: ClusterPath) -> Iterator[Graded]:
    top = path.stack[0]
    for layer in path.stack[1:]:
        if top.mtu is not None and layer.mtu is not None and layer.mtu < top.mtu:
            text = (
                f"{layer.name} on {path.host.label} has an MTU of {layer.mtu}, but {top.name} above it has "
                f"{top.mtu}"
            )
            yield Weight.PROVES, _wrong_mtu(path, text, (top, layer), layer.name, top.mtu)


def _wrong_mtu(path: ClusterPath, text: str, facts: tuple[Fact, ...], name: str, mtu: int) -> RuleFinding:
    own = path.host.interfaces[name]
    raised = [layer for layer in reversed(path.host.stack(own)) if layer is own or (layer.mtu or mtu) < mtu]
    # A host in a routed mesh has the same address on each of its cards, and any of them can have the fault.
    for other in path.host.interfaces.values():
        has_address = path.prefix is not None and str(path.prefix) in (other.addresses or ())
        if own is path.stack[0] and other is not own and has_address and other.mtu == own.mtu:
            raised.append(other)
    return RuleFinding(
        text=text,
        facts=facts,
        site=path.site(name),
        title=text,
        command=_full_size_ping(path, max(mtu, own.mtu or 0)),
        at=f"on {path.host.label}",
        remedy=f"set the MTU of {name} on {path.host.label} to {mtu}, also in the network configuration",
        commands=tuple(shell("ip link set {} mtu {}", layer.name, mtu) for layer in raised),
        undo=tuple(shell("ip link set {} mtu {}", layer.name, layer.mtu) for layer in reversed(raised)),
    )


def _full_size_ping(path: ClusterPath, mtu: int, target: object = None) -> str:
    headers = 48 if path.prefix is not None and path.prefix.version == 6 else 28
    peer = target or next((peer.address for peer in path.peers if peer.address), "PEER")
    return shell("ping -c 3 -M do -s {} {}", mtu - headers, peer)


def find_small_path_mtus(case: FactIndex) -> Iterator[Graded]:
    """Find kronosnet links within a subnet whose path MTU is far below the MTU of both interfaces."""
    paths = {(path.host.name, path.link): path for path in ring_paths(case)}
    narrow: list[tuple[KnetLink, Weight]] = []
    for status in case.all(KnetLink):
        path = paths.get((status.where, status.link))
        if path is not None and status.connected and (weight := _path_mtu_weight(case, path, status, paths)):
            narrow.append((status, weight))
    sites = _common_ends(case, [status for status, _ in narrow])
    for (status, weight), site in zip(narrow, sites, strict=True):
        path = paths[status.where, status.link]
        mtu, peer = path.stack[0].mtu or 0, case.traffic.node(status.peer)
        ends = f"from {path.host.label} to {case.traffic.name_of(status.peer)}"
        yield (
            weight,
            RuleFinding(
                text=(
                    f"kronosnet sends at most {status.mtu} bytes {ends} on link {status.link}, although "
                    f"{path.stack[0].name} has an MTU of {mtu}"
                ),
                facts=(status, path.stack[0]),
                site=site,
                title=(
                    f"the path {ends} on link {status.link} does not carry packets of the interface MTU, "
                    f"{mtu} bytes"
                ),
                command=_full_size_ping(path, mtu, peer and peer.address(status.link)),
                at=f"on {path.host.label}",
                remedy=(
                    f"raise the MTU of the switch ports {ends} to at least {mtu}, or lower the MTU on all "
                    "nodes"
                ),
            ),
        )


def _path_mtu_weight(
    case: FactIndex, path: ClusterPath, status: KnetLink, paths: dict[tuple[str, str], ClusterPath]
) -> Weight | None:
    name = case.traffic.name_of(status.peer)
    peer = next((peer for peer in path.peers if peer.name == name), None)
    far = paths.get((name, path.link))
    mtu = min(filter(None, (layer.mtu for layer in (*path.stack, *(far.stack if far else ())))), default=0)
    is_fixed = numeric_setting(path.host, "totem.knet_mtu") not in {None, 0}
    if path.prefix is None or peer is None or peer.address is None or peer.address not in path.prefix.network:
        return None  # A routed path may have a smaller MTU by design.
    if is_fixed or not status.mtu or status.mtu + MAX_KNET_OVERHEAD >= mtu:
        return None
    if status.mtu > _INITIAL_KNET_MTU[path.prefix.version]:
        if lost_pongs(status) or (status.times_up or 0) > _AFTER_ONE_OUTAGE:
            return Weight.SUGGESTS  # Discovery also settles on a smaller size if its probes are lost.
        return Weight.POINTS
    # Discovery needs a single probe if the path carries the interface MTU.
    return Weight.POINTS if status.times_up == 1 and (status.mtu_probes or 0) >= _STALLED_PROBES else None


def _common_ends(case: FactIndex, links: Sequence[KnetLink]) -> list[FaultSite]:
    """Return the fault locations for several links: their common node, or else both ends of each link."""
    ends = [(link.where, case.traffic.name_of(link.peer)) for link in links]
    shared = set.intersection(*map(set, ends)) if ends else set()
    if len(shared) == 1:
        return [FaultSite(host=min(shared), link=link.link) for link in links]
    return [
        FaultSite(host=min(pair), peer=max(pair), link=link.link)
        for link, pair in zip(links, ends, strict=True)
    ]


def numeric_setting(host: HostFacts, key: str) -> int | None:
    """Return the value of a numeric corosync setting on a host, or None if the setting is absent."""
    values = (dict(config.settings).get(key, "") for config in host.all(CorosyncSettings))
    return next((int(value) for value in values if value.isdecimal()), None)


def _used_interfaces(case: FactIndex) -> Iterator[tuple[HostFacts, dict[str, FaultSite] | None]]:
    """Yield each host with a map from its cluster interfaces to their sites, or None if they are unknown."""
    for host in case.derived(host_states).values():
        paths = [path for path in case.derived(cluster_paths) if path.host is host]
        sites = {layer.name: path.site(layer.name) for path in reversed(paths) for layer in path.stack}
        yield host, sites if paths else None


def find_interface_errors(case: FactIndex) -> Iterator[Graded]:
    """Find cluster interfaces that have non-zero error or missed-frame counters, or run in half duplex."""
    for host, sites in _used_interfaces(case):
        totals = {
            (c.interface, "rx"): c.received for c in host.all(InterfaceCounters) if c.received is not None
        }
        totals |= {(c.interface, "tx"): c.sent for c in host.all(InterfaceCounters) if c.sent is not None}
        problems: list[tuple[Weight | None, InterfaceCounters | LinkMode, str, ErrorKind]] = [
            (Weight.POINTS, mode, "runs in half duplex", ErrorKind.COLLISION)
            for mode in host.all(LinkMode)
            if mode.half_duplex and (mode.detected or (mode.detected is None and mode.speed_mbit))
        ]
        for counters in host.all(InterfaceCounters):
            for name, count in counters.errors:
                total = totals.get((counters.interface, "tx" if "tx" in name else "rx"))
                share = "" if total is None else f" against {total} packets"
                weight, kind = counter_weight(case, count, total), counters.error_kind(name)
                problems.append((weight, counters, f"counts {count} {name}{share}", kind))
        for weight, fact, problem, kind in problems:
            if weight is not None and (sites is None or fact.interface in sites):
                yield (
                    weight if sites else min(weight, Weight.SUGGESTS),
                    RuleFinding(
                        text=f"{fact.interface} on {host.label} {problem}",
                        facts=(fact,),
                        site=sites[fact.interface]
                        if sites
                        else FaultSite(host=host.name, interface=fact.interface),
                        title=f"{fact.interface} on {host.label} loses frames",
                        command=shell("ip -s -s link show {}; ethtool {}", fact.interface, fact.interface),
                        at=f"on {host.label}, twice",
                        remedy=_error_remedy(fact.interface, kind),
                    ),
                )


def damaged_frames(case: FactIndex) -> dict[str, tuple[str, ...]]:
    """Return the cluster interfaces of each node that received a significant number of damaged frames."""
    found: dict[str, set[str]] = {}
    for host, sites in _used_interfaces(case):
        used = [counters for counters in host.all(InterfaceCounters) if counters.interface in (sites or ())]
        totals = {counters.interface: counters.received for counters in used if counters.received is not None}
        for counters in used:
            if counter_weight(case, counters.damaged, totals.get(counters.interface)):
                found.setdefault(case.traffic.name_of(host.name), set()).add(counters.interface)
    return {node: tuple(sorted(names)) for node, names in found.items()}


def _error_remedy(name: str, kind: ErrorKind) -> str:
    if kind is ErrorKind.COLLISION:
        return f"enable auto-negotiation on {name} and on its switch port"
    if kind is ErrorKind.OVERRUN:
        return (
            f"enlarge the receive ring with `{shell('ethtool -G {} rx 4096', name)}`, and reduce the load "
            f"on {name}"
        )
    return f"replace the cable or the transceiver of {name}, or move it to another switch port"


def _queues(case: FactIndex) -> Iterator[tuple[HostFacts, Queue, FaultSite, bool]]:
    """Yield the queues that the cluster may use, with their sites and whether they are on a known path."""
    for host, sites in _used_interfaces(case):
        for queue in host.all(Queue):
            if sites is None or queue.interface in sites:
                site = (
                    sites[queue.interface] if sites else FaultSite(host=host.name, interface=queue.interface)
                )
                yield host, queue, site, sites is not None


def _queue_finding(host: HostFacts, queue: Queue, site: FaultSite, problem: str) -> RuleFinding:
    text = f"the {queue.kind} qdisc of {queue.interface} on {host.label} {problem}"
    is_ingress = queue.kind in {"ingress", "clsact"}
    remove = shell("tc qdisc del dev {} {}", queue.interface, queue.kind if is_ingress else "root")
    return RuleFinding(
        text=text,
        facts=(queue,),
        site=site,
        title=text,
        command=shell("tc -s qdisc show dev {}", queue.interface),
        at=f"on {host.label}, twice",
        tells="the output shows the settings of the qdisc, and whether its drop counter is still rising",
        remedy=(
            f"remove the limit or filter with `{remove}`, or give corosync a link that carries no "
            "other traffic"
            if queue.kind != "netem"
            else f"remove the emulated impairment with `{remove}`"
        ),
    )


def find_queue_drops(case: FactIndex) -> Iterator[Graded]:
    """Find queueing disciplines on a path that drop packets."""
    for host, queue, site, is_used in _queues(case):
        weight = counter_weight(case, queue.drops, queue.packets)
        problem = f"has dropped {queue.drops} of {queue.drops + queue.packets} packets"
        if queue.loss >= _LOW_SHARE:
            weight, problem = Weight.PROVES, f"is set to lose {queue.loss:.1%} of the packets"
        elif not case.has_symptoms:
            continue  # A shaper drops the packets of bulk flows by design.
        yield weight if is_used else weight and Weight.SUGGESTS, _queue_finding(host, queue, site, problem)


def token_timeout_s(case: FactIndex, host: HostFacts) -> float:
    """Return the token timeout that corosync reports, or else the timeout that its settings give."""
    for config in host.all(CorosyncSettings):
        if config.token_ms:
            return config.token_ms / 1000
    token_ms, coefficient_ms = (
        numeric_setting(host, f"totem.{key}") for key in ("token", "token_coefficient")
    )
    coefficient_s = None if coefficient_ms is None else coefficient_ms / 1000
    return total_token_s(token_ms / 1000 if token_ms else TOKEN_S, coefficient_s, len(case.traffic.nodes))


def latency_weight(case: FactIndex, host: HostFacts, round_trip_s: float) -> Weight | None:
    """Return the evidence weight of a round-trip time, relative to the token timeout.

    Corosync retransmits the token after a quarter of the timeout.
    """
    token_s = token_timeout_s(case, host)
    if round_trip_s >= token_s / 4:
        return Weight.PROVES
    if round_trip_s >= token_s / 20:
        return Weight.POINTS
    return Weight.SUGGESTS if round_trip_s >= _NOTICEABLE_LATENCY_S and case.has_symptoms else None


def find_added_delay(case: FactIndex) -> Iterator[Graded]:
    """Find netem queues on a path whose delay is significant."""
    for host, queue, site, is_used in _queues(case):
        weight = latency_weight(case, host, queue.delay_s)
        finding = _queue_finding(host, queue, site, f"delays packets by {queue.delay_s * 1000:.0f} ms")
        yield weight if is_used else weight and Weight.SUGGESTS, finding


def find_high_latency(case: FactIndex) -> Iterator[Graded]:
    """Find kronosnet links whose mean latency, or else whose peak latency, is close to the token timeout."""
    hosts = case.derived(host_states)
    slow: list[tuple[KnetLink, Weight]] = []
    for link in case.all(KnetLink):
        weight = latency_weight(case, hosts[link.where], link.mean_latency_s or 0)
        if (
            weight is None
            and case.has_symptoms
            and (link.max_latency_s or 0) >= token_timeout_s(case, hosts[link.where]) / 4
        ):
            weight = Weight.FITS
        if weight is not None and _is_skewed(link):
            weight = Weight.POINTS if weight is Weight.PROVES else min(weight, Weight.SUGGESTS)
        slow += [] if weight is None else [(link, weight)]
    for (link, weight), site in zip(slow, _common_ends(case, [link for link, _ in slow]), strict=True):
        host, peer = hosts[link.where], case.traffic.node(link.peer)
        mean, peak = (f"{(value or 0) * 1000:.0f} ms" for value in (link.mean_latency_s, link.max_latency_s))
        ends = f"from {host.label} to {case.traffic.name_of(link.peer)}"
        between = (
            f"between {site.host} and {site.peer}"
            if site.peer and site.host
            else f"of {site.host or host.label}"
        )
        yield (
            weight,
            RuleFinding(
                text=(
                    f"the round-trip time {ends} on link {link.link} is {mean} on average and {peak} at "
                    f"most, and the token timeout is {token_timeout_s(case, host):g} s"
                ),
                facts=(link,),
                site=site,
                title=f"the latency {between} on link {link.link} is too high for the token timeout",
                command=shell("ping -c 20 {}", (peer and peer.address(link.link)) or "PEER"),
                at=f"on {host.label}",
            ),
        )


def _is_skewed(link: KnetLink) -> bool:
    """Return whether pings that were queued during an outage may have inflated a link's mean latency.

    After a single outage, such a mean falls away from its peak, whereas a real delay keeps it there.
    """
    is_falling = (link.mean_latency_s or 0) < _NEAR_PEAK * (link.max_latency_s or 0)
    outages = (link.times_up or 1) - 1
    return link.connected is False or outages > 1 or (outages == 1 and is_falling)


def find_lost_heartbeats(case: FactIndex) -> Iterator[Graded]:
    """Find connected kronosnet links on which many pings were not answered.

    The pings that the peer sent serve as the reference, because both counts stop while the peer is down.
    """
    lossy = _lossy_links(case)
    for link, site in zip(lossy, _common_ends(case, lossy), strict=True):
        ends = f"from {link.where or 'the host'} to {case.traffic.name_of(link.peer)}"
        text = f"about {lost_pongs(link):.0%} of the kronosnet pings {ends} on link {link.link} were lost"
        yield (
            Weight.PROVES if case.has_symptoms else Weight.SUGGESTS,
            RuleFinding(text=text, facts=(link,), site=site),
        )


def find_lost_pings(case: FactIndex) -> Iterator[Graded]:
    """Find runs of ping or mtr in which some, but not all, of the requests were lost."""
    for run in case.all(Pinged):
        lost = run.sent - run.received
        if run.received and lost > 0 and lost >= _HIGH_SHARE * run.sent:
            # The last request is often still in flight when the user ends the run.
            weight = Weight.POINTS if lost > 1 else Weight.SUGGESTS if case.has_symptoms else None
            text = f"{lost} of {run.sent} pings to {run.peer} were lost"
            yield weight, RuleFinding(text=text, facts=(run,))


def find_steady_loss(case: FactIndex) -> RuleFinding | None:
    """Detect lost kronosnet pings while the peer's pings still arrived, which rules out an outage."""
    lossy = _lossy_links(case)
    return make_finding("kronosnet pings were lost while those of the peer arrived", lossy)


def find_outages_with_carrier(case: FactIndex) -> Iterator[RuleFinding | None]:
    """Find nodes that kept their carrier while their links to different peers failed at different times."""
    if any(find_flapping_carriers(case)):
        return
    downs = [
        event for incident in case.timeline.current for event in events_of(incident, EventKind.LINK_DOWN)
    ]
    outages = [o for incident in case.timeline.current for o in incident.outages if o.link is not None]
    for path in ring_paths(case):
        name = path.host.name
        on_link = [outage for outage in outages if str(outage.link) == path.link]
        cards = [card for card in path.stack if not path.host.lower(card)]
        is_measured = bool(cards) and all(card.carrier_changes is not None for card in cards)
        if is_measured and all(name in (o.node, o.peer) for o in on_link) and _are_scattered(on_link):
            yield make_finding(
                f"link {path.link} of {name} failed briefly towards different peers at different times, and "
                "its carrier did not flap",
                cite([event for event in downs if str(event.link) == path.link]),
                site=FaultSite(host=name, link=path.link),
                command=shell("ping -c 200 -i 0.2 {}", path.address),
                at="on another node",
                tells="scattered losses indicate a lossy path, and long gaps indicate a link that goes down",
            )


def _are_scattered(outages: Sequence[LinkOutage]) -> bool:
    """Return whether several pairs of nodes lost contact, and one pair recovered before another failed."""
    ends: dict[frozenset[str], float] = {}
    starts: dict[frozenset[str], float] = {}
    for outage in outages:
        pair = frozenset((outage.node, outage.peer))
        if outage.start_s is not None:
            starts[pair] = min(starts.get(pair, outage.start_s), outage.start_s)
        if outage.end_s is not None:
            ends[pair] = min(ends.get(pair, outage.end_s), outage.end_s)
    return len(ends) > 1 and bool(starts) and min(ends.values()) <= max(starts.values())


def _lossy_links(case: FactIndex) -> list[KnetLink]:
    """Return the connected links that lost pings, unless a flapping carrier accounts for the loss."""
    sites = (finding.site for finding in find_flapping_carriers(case) if finding)
    flapping = {(site.host, site.link) for site in sites if site}
    return [
        link
        for link in case.all(KnetLink)
        if link.connected
        and lost_pongs(link)
        and flapping.isdisjoint((end, link.link) for end in (link.where, case.traffic.name_of(link.peer)))
    ]


def lost_pongs(link: KnetLink) -> float:
    """Return the fraction of unanswered pings, or 0 if it is insignificant.

    A single outage in one direction leaves the same counts as steady loss, so such a link is ignored.
    """
    if link.times_up == _AFTER_ONE_OUTAGE:
        return 0.0
    expected = min(link.pings_received or 0, link.pings_sent or 0)
    lost = expected - (expected if link.pongs_received is None else link.pongs_received)
    return lost / expected if lost >= max(_MIN_LOST_PONGS, _PONG_LOSS * expected) else 0.0


def find_buffer_overflows(case: FactIndex) -> Iterator[Graded]:
    """Find receive buffer overflows. If corosync's sockets have drop counters, use only those counters."""
    ports = {link.port for link in case.traffic.links} or {COROSYNC_PORT}
    for host in case.derived(host_states).values():
        counted = [socket for socket in host.all(UdpSocket) if socket.drops is not None]
        own = [s for s in counted if s.program == "corosync" or (not s.program and s.port in ports)]
        totals = host.all(UdpCounters)
        received = sum(total.received or 0 for total in totals) if totals else None
        for socket in {
            (s.address, s.port): s for s in reversed(own or ([] if case.traffic.has_cluster else counted))
        }.values():
            weight = counter_weight(case, socket.drops or 0, received)
            if own and case.has_symptoms and (socket.drops or 0) >= _MIN_COUNT:
                weight = (
                    Weight.PROVES
                    if weight is Weight.POINTS
                    else weight or (None if totals else Weight.SUGGESTS)
                )
            program = "corosync" if own else socket.program or "a program"
            text = (
                f"the socket of {program} on {host.label} (UDP port {socket.port}) has dropped "
                f"{socket.drops} datagrams"
            )
            yield weight, _overflow(host, text, (socket, *totals), program)
        is_healthy = bool(host.all(ClusterSeen)) and not case.has_symptoms
        for total in () if own or is_healthy else totals:
            weight = counter_weight(case, total.overflows, total.received)
            of = "" if total.received is None else f" of {total.overflows + total.received}"
            text = (
                f"{host.label} has dropped {total.overflows}{of} UDP datagrams because a receive buffer "
                "was full"
            )
            yield (
                weight and (Weight.SUGGESTS if case.traffic.has_cluster else weight),
                _overflow(host, text, (total,), "a program"),
            )


def large_buffers(host: HostFacts, socket: UdpSocket | None) -> tuple[Fact, ...]:
    """Return the facts that show a receive buffer of at least the recommended size.

    The socket's own size takes precedence over the kernel settings, because corosync overrides their limit.
    """
    for other in host.all(UdpSocket):
        if socket and other.buffer and (other.address, other.port) == (socket.address, socket.port):
            return (other,) if other.buffer >= _RECOMMENDED_BUFFER else ()
    settings = [host.setting("rmem_max"), host.setting("rmem_default")]
    large = tuple(setting for setting in settings if setting and setting.value >= _RECOMMENDED_BUFFER)
    return large if len(large) == len(settings) else ()


def _overflow(host: HostFacts, text: str, facts: tuple[Fact, ...], program: str) -> RuleFinding:
    is_large = large_buffers(host, facts[0] if isinstance(facts[0], UdpSocket) else None)
    remedy = f"reduce the traffic or the load on {host.label}; its buffers already have the recommended size"
    return RuleFinding(
        text=text,
        facts=facts,
        site=FaultSite(host=host.name),
        title=f"the receive buffer of {program} on {host.label} overflows",
        at=f"on {host.label}, twice",
        remedy=remedy if is_large else "",
    )


def find_backlog_drops(case: FactIndex) -> Iterator[Graded]:
    """Find hosts whose CPUs drop packets before the network stack processes them."""
    for backlog in case.all(BacklogCounters) if case.has_symptoms else ():
        weight = counter_weight(case, backlog.drops, backlog.processed)
        yield (
            Weight.FITS if weight is Weight.POINTS else None,
            RuleFinding(
                text=f"on {backlog.where or 'the host'}, {backlog.describe()}",
                facts=(backlog,),
                site=FaultSite(host=backlog.where),
                command="cat /proc/net/softnet_stat",
                tells="the second column counts the dropped packets of each CPU",
                remedy="raise net.core.netdev_max_backlog",
            ),
        )
